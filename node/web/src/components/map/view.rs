//! The part of the world that a map shows, in Web Mercator.
//!
//! A point of the world runs from (0, 0) in the north-west to (1, 1) in the south-east. Pixels are
//! those of a phone: on a wider screen distances grow, but texts and markers keep their size.

use core::f64::consts::{PI, TAU};

use dela_tables::Position;

/// The size of a map of rows, which fills a screen of 390 pixels.
pub(super) const SIZE: (f64, f64) = (350.0, 400.0);

/// How much a wide screen adds to each side of that map, as a part of its width.
pub(super) const SIDE: f64 = 0.4;

/// The closest zoom level, where a marker is about a metre wide.
pub(super) const ZOOM_MAX: f64 = 21.0;

/// The width of the world at zoom level 0, and of a tile.
pub(super) const TILE_PIXELS: f64 = 256.0;

/// The latitude at which the projection is cut, which makes the world square.
const LATITUDE_MAX: f64 = 85.051;

const EQUATOR_KILOMETRES: f64 = 40_075.0;

/// A point of the world, or of a map in pixels.
pub(super) type Point = (f64, f64);

/// Projects a position.
pub(super) fn project((longitude, latitude): Position) -> Point {
    let latitude = latitude.clamp(-LATITUDE_MAX, LATITUDE_MAX).to_radians();
    (longitude / 360.0 + 0.5, 0.5 - latitude.tan().asinh() / TAU)
}

/// Rounds a number of pixels or tiles.
#[expect(clippy::cast_possible_truncation, reason = "the cast saturates, and maps are small")]
pub(super) fn round_to_i32(number: f64) -> i32 {
    number.round() as i32
}

/// A box of points.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Area {
    pub(super) least: Point,
    pub(super) greatest: Point,
}

impl Area {
    pub(super) const fn at(point: Point) -> Self {
        Self { least: point, greatest: point }
    }

    pub(super) fn around(points: impl IntoIterator<Item = Point>) -> Option<Self> {
        points.into_iter().map(Self::at).reduce(Self::union)
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self {
            least: (self.least.0.min(other.least.0), self.least.1.min(other.least.1)),
            greatest: (
                self.greatest.0.max(other.greatest.0),
                self.greatest.1.max(other.greatest.1),
            ),
        }
    }

    pub(super) fn widened(self, margin: f64) -> Self {
        Self {
            least: (self.least.0 - margin, self.least.1 - margin),
            greatest: (self.greatest.0 + margin, self.greatest.1 + margin),
        }
    }

    pub(super) fn centre(self) -> Point {
        (self.least.0.midpoint(self.greatest.0), self.least.1.midpoint(self.greatest.1))
    }

    pub(super) fn size(self) -> (f64, f64) {
        (self.greatest.0 - self.least.0, self.greatest.1 - self.least.1)
    }

    /// Returns the length of its longer side.
    pub(super) fn longer_side(self) -> f64 {
        self.size().0.max(self.size().1)
    }

    pub(super) fn intersects(self, other: Self) -> bool {
        self.least.0 <= other.greatest.0
            && other.least.0 <= self.greatest.0
            && self.least.1 <= other.greatest.1
            && other.least.1 <= self.greatest.1
    }

    pub(super) fn contains(self, point: Point) -> bool {
        self.intersects(Self::at(point))
    }
}

/// A centre and a zoom level, as tile servers count them.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct View {
    pub(super) centre: Point,
    pub(super) zoom: f64,
    /// The width and height, in pixels.
    pub(super) size: (f64, f64),
    /// The width of the world, in pixels.
    pub(super) scale: f64,
}

impl View {
    pub(super) fn new((x, y): Point, zoom: f64, size: (f64, f64)) -> Self {
        let zoom = zoom.clamp(0.0, ZOOM_MAX);
        let centre = (x.clamp(0.0, 1.0), y.clamp(0.0, 1.0));
        Self { centre, zoom, size, scale: TILE_PIXELS * zoom.exp2() }
    }

    /// Returns the closest view that shows an area with a margin in pixels.
    pub(super) fn fitting(area: Area, size: (f64, f64), margin: f64, zoom_max: f64) -> Self {
        let (width, height) = area.size();
        let scale = ((size.0 - 2.0 * margin) / width).min((size.1 - 2.0 * margin) / height);
        let zoom = ((scale / TILE_PIXELS).log2() * 10.0).floor() / 10.0;
        Self::new(area.centre(), zoom.min(zoom_max), size)
    }

    /// Parses `zoom,latitude,longitude`.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let numbers = text.split([',', '/']).map(|number| number.trim().parse().ok());
        let numbers: Vec<f64> = numbers.collect::<Option<_>>()?;
        let [zoom, latitude, longitude] = <[f64; 3]>::try_from(numbers).ok()?;
        ((0.0..=ZOOM_MAX).contains(&zoom) && latitude.abs() <= 90.0 && longitude.abs() <= 180.0)
            .then(|| Self::new(project((longitude, latitude)), zoom, SIZE))
    }

    /// Returns the text that [`View::parse`] reads, exact to a pixel.
    pub(super) fn parameter(&self) -> String {
        let decimals = usize::try_from(round_to_i32(self.scale.log10()) - 1).unwrap_or(0);
        let (longitude, latitude) = self.position();
        format!(
            "{},{latitude:.decimals$},{longitude:.decimals$}",
            (self.zoom * 10.0).round() / 10.0
        )
    }

    /// Returns the longitude and latitude of its centre.
    pub(super) fn position(&self) -> Position {
        let (x, y) = self.centre;
        ((x - 0.5) * 360.0, (PI - TAU * y).sinh().atan().to_degrees())
    }

    /// Returns the pixel of a point of the world.
    pub(super) fn pixel(&self, (x, y): Point) -> Point {
        let (width, height) = self.size;
        (
            (x - self.centre.0) * self.scale + width / 2.0,
            (y - self.centre.1) * self.scale + height / 2.0,
        )
    }

    /// Returns the part of the world that it shows.
    pub(super) fn area(&self) -> Area {
        let (x, y) = self.centre;
        let (width, height) = self.size;
        let across = width / 2.0 / self.scale;
        let down = height / 2.0 / self.scale;
        Area { least: (x - across, y - down), greatest: (x + across, y + down) }
    }

    /// Returns the length of a pixel at its centre, in kilometres.
    pub(super) fn pixel_kilometres(&self) -> f64 {
        EQUATOR_KILOMETRES * self.position().1.to_radians().cos() / self.scale
    }

    pub(super) fn zoomed(&self, levels: f64) -> Self {
        Self::new(self.centre, self.zoom + levels, self.size)
    }

    /// Returns the view with both its sides.
    pub(super) fn with_sides(&self) -> Self {
        Self { size: (self.size.0 * (1.0 + 2.0 * SIDE), self.size.1), ..*self }
    }

    /// Returns the views to its left and right.
    pub(super) fn sides(&self) -> [Self; 2] {
        let distance = self.area().size().0 * (0.5 + SIDE / 2.0);
        [-distance, distance].map(|offset| Self {
            centre: (self.centre.0 + offset, self.centre.1),
            size: (self.size.0 * SIDE, self.size.1),
            ..*self
        })
    }

    /// Moves it by parts of its width and height.
    pub(super) fn panned(&self, (right, down): (f64, f64)) -> Self {
        let (width, height) = self.area().size();
        Self::new(
            (self.centre.0 + right * width, self.centre.1 + down * height),
            self.zoom,
            self.size,
        )
    }
}

/// Returns a pixel as percentages of a map's size, so that it moves when the map grows.
pub(super) fn percentages((x, y): Point, (width, height): (f64, f64)) -> (String, String) {
    (format!("{:.1}%", 100.0 * x / width), format!("{:.1}%", 100.0 * y / height))
}
