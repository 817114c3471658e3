//! Computes the content of a map of rows: its view, its markers and shapes, and the outliers beyond
//! it.
//!
//! Invariant: the result is small, although up to a million positions are read for it.

use dela_tables::{Locator, PlotCounts, Query, QueryError, RowLabel};

use super::MapState;
use super::basemap::{self, Accuracy};
use super::clusters::{self, Cluster, Spot};
use super::path::{Line, Path};
use super::view::{Area, Point, SIZE, View, ZOOM_MAX, project};

/// The margin around the places of a fitted view, in pixels.
const MARGIN: f64 = 28.0;

/// The closest fitted views: of one place, of a few, and of many. The first two keep towns in view.
const FIT_ZOOM_MAX: [f64; 3] = [9.5, 12.0, 17.0];

/// The same with streets, which give a close view something to go by.
const STREETS_FIT_ZOOM_MAX: [f64; 3] = [15.0, 16.0, 17.0];

/// The most places that are few: their shapes get a marker.
const FEW: usize = 30;

/// The most markers, and the most bytes of their links. Fewer are drawn for a long query.
const MARKERS_MAX: usize = 45;
const MARKERS_BYTES_MAX: usize = 20_000;

/// The bytes of a marker without the query.
const MARKER_BYTES: usize = 400;

/// The most strays that are listed.
const STRAYS_MAX: usize = 10;

/// The most places that are listed in place of a town's map.
const LISTED_MAX: usize = 40;

/// The most small dots that show how the places of clusters are spread: 9 kB.
const SPECKS_MAX: usize = 900;

/// The most vertices of lines, and of polygons: 20 kB.
const VERTICES_MAX: usize = 4_000;

/// A shape that is smaller than this many pixels is drawn as a point.
const SHAPE_PIXELS_MIN: f64 = 3.0;

/// The content of a map of rows.
#[derive(Debug, Default)]
pub(crate) struct MapData {
    pub(super) counts: PlotCounts,
    /// The number of distinct points, and of rows with lines or polygons.
    pub(super) places: usize,
    /// How many of the places are outside the view.
    pub(super) outside: usize,
    /// `None` if no row has a place.
    pub(super) view: Option<View>,
    /// Whether the visitor chose the view.
    pub(super) is_chosen: bool,
    /// The view that shows every place.
    pub(super) whole: Option<View>,
    pub(super) markers: Vec<Marker>,
    /// The markers to the left and right of the view, which only a wide screen shows.
    pub(super) sides: [Vec<Marker>; 2],
    /// How many of the places are outside those sides too.
    pub(super) outside_sides: usize,
    pub(super) specks: Vec<Point>,
    pub(super) polygons: Path,
    pub(super) lines: Path,
    /// The first places outside a fitted view.
    pub(super) strays: Vec<Marker>,
    /// The first places that have a name, if the fitted view is too close for the coasts.
    pub(super) listed: Vec<Marker>,
    /// The coloured municipalities, in place of rows.
    pub(super) regions: Option<super::regions::Regions>,
    /// The sentence with the filters.
    pub(crate) selection: Option<String>,
    /// The position in the table of the row that the visitor has tapped.
    pub(super) place: Option<u32>,
    /// The titles and the values of that row.
    pub(crate) card: Vec<(String, String)>,
}

/// A place or a cluster.
#[derive(Debug)]
pub(super) struct Marker {
    pub(super) pixel: Point,
    pub(super) places: usize,
    pub(super) target: Target,
}

/// The destination of a marker's link.
#[derive(Debug)]
pub(super) enum Target {
    Closer(View),
    Rows {
        /// The name of the first row, with the number of others if they are named differently.
        name: String,
        first: u32,
        rows: usize,
        filters: Vec<(String, String)>,
    },
}

/// The lines and rings of one row.
struct Shape {
    row: u32,
    parts: Vec<Line>,
    area: Area,
}

impl Shape {
    /// Joins consecutive outlines of the same row into one shape.
    fn from_outlines(outlines: Vec<(u32, Vec<Point>)>) -> Vec<Self> {
        let mut shapes: Vec<Self> = Vec::new();
        for (row, positions) in outlines {
            let Some(line) = Line::new(positions.into_iter().map(project).collect()) else {
                continue;
            };
            match shapes.last_mut().filter(|shape| shape.row == row) {
                Some(shape) => {
                    shape.area = shape.area.union(line.area);
                    shape.parts.push(line);
                }
                None => shapes.push(Self { row, area: line.area, parts: vec![line] }),
            }
        }
        shapes
    }

    /// Returns the point for its marker: in the middle of its largest part.
    fn anchor(&self) -> Point {
        let largest =
            self.parts.iter().max_by(|a, b| a.area.longer_side().total_cmp(&b.area.longer_side()));
        let Some(part) = largest else { return self.area.least };

        // The centre of a bent line's box may be far from the line itself.
        if part.points.len() >= 3 && !part.is_ring() {
            part.points.get(part.points.len() / 2).copied().unwrap_or(self.area.least)
        } else {
            part.area.centre()
        }
    }
}

impl MapData {
    /// Returns whether any row has a place.
    pub(crate) const fn has_view(&self) -> bool {
        self.view.is_some()
    }

    /// Returns the view, unless it is the fitted one.
    pub(super) fn chosen_view(&self) -> Option<View> {
        if self.is_chosen { self.view } else { None }
    }

    pub(super) fn new(
        locator: &Locator<'_>,
        query: &Query,
        state: &MapState,
    ) -> Result<Self, QueryError> {
        let plot = locator.plot(query)?;
        let mut points = plot.points;
        let shapes = Shape::from_outlines(plot.outlines);
        for (_, position) in &mut points {
            *position = project(*position);
        }
        let spots: Vec<Point> = clusters::distinct_spots(&mut points).map(|spot| spot.at).collect();

        let zoom_limits = if state.has_streets { STREETS_FIT_ZOOM_MAX } else { FIT_ZOOM_MAX };
        let (whole, fitted) = fitted_views(&spots, &shapes, zoom_limits).unzip();
        let mut data = Self {
            counts: plot.counts,
            places: spots.len() + shapes.len(),
            view: fitted.map(|fitted| state.view.unwrap_or(fitted)),
            is_chosen: state.view.is_some(),
            whole,
            place: state.place,
            ..Self::default()
        };

        let Some(view) = data.view else { return Ok(data) };
        let count_outside = |area: Area| {
            spots.iter().filter(|at| !area.contains(**at)).count()
                + shapes.iter().filter(|shape| !area.intersects(shape.area)).count()
        };
        data.outside = count_outside(view.area());
        data.outside_sides = count_outside(view.with_sides().area());
        data.add_shapes(&view.with_sides(), &shapes, &mut points);

        // Each marker's link repeats the query, so a long query leaves room for fewer markers.
        let markers_max = MARKERS_MAX.min(MARKERS_BYTES_MAX / (MARKER_BYTES + state.query_bytes));
        data.add_markers(locator, &view, &mut points, markers_max)?;
        if data.outside > data.outside_sides {
            data.add_side_markers(locator, &view, &mut points, markers_max.div_ceil(5))?;
        }

        // Places outside the automatic view are listed, so that they are not overlooked.
        if !data.is_chosen && data.outside > 0 {
            data.add_strays(locator, &view, &mut points, STRAYS_MAX.min(markers_max))?;
        }

        // The base map is too coarse to show at this zoom, so the places are also listed by name.
        if !data.is_chosen && shapes.is_empty() && basemap::accuracy(&view) == Accuracy::Hidden {
            data.add_named_places(locator, &view, &mut points, LISTED_MAX.min(markers_max))?;
        }
        Ok(data)
    }

    fn add_markers(
        &mut self,
        locator: &Locator<'_>,
        view: &View,
        points: &mut [(u32, Point)],
        count_max: usize,
    ) -> Result<(), QueryError> {
        let cells = clusters::grid_cells(view, clusters::distinct_spots(points));
        let merged = clusters::merge_cells(&cells, count_max);
        // If clusters had to be merged, small dots still show where their places are.
        if merged.len() < cells.len() && cells.len() <= SPECKS_MAX {
            self.specks = cells.iter().map(|cell| cell.pixel).collect();
        }
        let markers = merged.iter().map(|cluster| cluster_marker(locator, view, cluster));
        self.markers = markers.collect::<Result<_, _>>()?;
        Ok(())
    }

    fn add_side_markers(
        &mut self,
        locator: &Locator<'_>,
        view: &View,
        points: &mut [(u32, Point)],
        count_max: usize,
    ) -> Result<(), QueryError> {
        // The sides are the strips that extend the map to the left and right on wide screens.
        for (side, markers) in view.sides().iter().zip(&mut self.sides) {
            let cells = clusters::grid_cells(side, clusters::distinct_spots(points));
            for cluster in clusters::merge_cells(&cells, count_max) {
                markers.push(cluster_marker(locator, side, &cluster)?);
            }
        }
        Ok(())
    }

    fn add_strays(
        &mut self,
        locator: &Locator<'_>,
        view: &View,
        points: &mut [(u32, Point)],
        count_max: usize,
    ) -> Result<(), QueryError> {
        let area = view.area();
        let outside_view = clusters::distinct_spots(points).filter(|spot| !area.contains(spot.at));
        for spot in outside_view.take(count_max) {
            let target = rows_target(locator, &[spot])?;
            self.strays.push(Marker { pixel: view.pixel(spot.at), places: 1, target });
        }
        Ok(())
    }

    fn add_named_places(
        &mut self,
        locator: &Locator<'_>,
        view: &View,
        points: &mut [(u32, Point)],
        count_max: usize,
    ) -> Result<(), QueryError> {
        let mut spots: Vec<Spot> = clusters::distinct_spots(points).collect();
        // The list follows the order of the table's rows.
        spots.sort_by_key(|spot| spot.ends);
        for spot in spots.into_iter().take(count_max) {
            let target = rows_target(locator, &[spot])?;
            if matches!(&target, Target::Rows { name, .. } if !name.is_empty()) {
                self.listed.push(Marker { pixel: view.pixel(spot.at), places: 1, target });
            }
        }
        Ok(())
    }

    /// Draws the shapes in view. Those that need a marker, or are outside, are added to `points`.
    fn add_shapes(&mut self, view: &View, shapes: &[Shape], points: &mut Vec<(u32, Point)>) {
        let area = view.area();
        let is_drawn = |shape: &&Shape| {
            area.intersects(shape.area) && shape.area.longer_side() * view.scale >= SHAPE_PIXELS_MIN
        };
        let drawn = || shapes.iter().filter(is_drawn);
        let parts = || drawn().flat_map(|shape| &shape.parts);
        self.polygons = Path::new(view, parts().filter(|part| part.is_ring()), VERTICES_MAX);
        self.lines = Path::new(view, parts().filter(|part| !part.is_ring()), VERTICES_MAX);

        let are_few = drawn().count() <= FEW;
        let marked = shapes.iter().filter(|shape| are_few || !is_drawn(shape));
        points.extend(marked.map(|shape| (shape.row, shape.anchor())));
    }
}

/// Returns the view of all places, and that of their bulk.
fn fitted_views(
    spots: &[Point],
    shapes: &[Shape],
    [zoom_for_one, zoom_for_few, zoom_for_many]: [f64; 3],
) -> Option<(View, View)> {
    let areas = || spots.iter().copied().map(Area::at).chain(shapes.iter().map(|shape| shape.area));
    let view_within = |bulk: Option<Area>| {
        let inside = || areas().filter(|area| bulk.is_none_or(|bulk| bulk.intersects(*area)));
        let zoom_max = match inside().count() {
            _ if !shapes.is_empty() => zoom_for_many,
            1 => zoom_for_one,
            count if count <= FEW => zoom_for_few,
            _ => zoom_for_many,
        };
        Some(View::fitting(inside().reduce(Area::union)?, SIZE, MARGIN, zoom_max))
    };

    let all_places = view_within(None)?;
    let centres: Vec<Point> = areas().map(Area::centre).collect();
    // Strays are left out only if that enlarges the map by two fifths.
    let bulk_view = view_within(clusters::bulk_area(&centres))
        .filter(|bulk_view| bulk_view.zoom >= all_places.zoom + 0.5);
    Some((all_places, bulk_view.unwrap_or(all_places)))
}

fn cluster_marker(
    locator: &Locator<'_>,
    view: &View,
    cluster: &Cluster,
) -> Result<Marker, QueryError> {
    let Cluster { pixel, area, places, .. } = *cluster;
    let target = if places > 1 && view.zoom < ZOOM_MAX {
        // More than five levels at once would lose the visitor.
        let fitted = View::fitting(area, SIZE, 2.0 * MARGIN, view.zoom + 5.0);
        let zoom = if fitted.zoom > view.zoom { fitted.zoom } else { view.zoom + 0.5 };
        Target::Closer(View::new(fitted.centre, zoom, SIZE))
    } else {
        rows_target(locator, &cluster.members)?
    };
    Ok(Marker { pixel, places, target })
}

/// Finds the name of the rows at some spots, and the filters that select them.
fn rows_target(locator: &Locator<'_>, spots: &[Spot]) -> Result<Target, QueryError> {
    let rows: usize = spots.iter().map(|spot| spot.rows).sum();
    let end_rows: Vec<u32> = spots.iter().flat_map(|spot| spot.ends).collect();
    let mut labels = locator.labels(&end_rows)?.into_iter();
    let RowLabel { mut name, mut filters, .. } = labels.next().unwrap_or_default();
    if !name.is_empty() && labels.any(|other| other.name != name) {
        name = format!("{name} +{}", rows - 1);
    }
    if rows > 1 {
        filters = locator.spot_filters(&end_rows)?;
    }
    Ok(Target::Rows { name, first: end_rows.first().copied().unwrap_or(0), rows, filters })
}
