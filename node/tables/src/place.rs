//! Locates the rows of a table as points and outlines in WGS 84.
//!
//! Coordinates are detected from column names and value ranges, or read from a geometry column
//! (GeoJSON or well-known text).
//!
//! Invariants: a row is placed only if both of its coordinates are valid in the same system. Shapes
//! are simplified to the vertices that are visible on the map.

use crate::column::Column;
use crate::kind::Kind;
use crate::table::Table;

/// The most bytes of geometries that are read: each municipality's borders in every detail.
const GEOMETRY_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Into how many parts the longer side of a map is divided: corners nearer to each other are
/// one.
const DETAIL: f64 = 700.0;

/// A longitude and a latitude, in degrees.
pub type Position = (f64, f64);

/// Where rows are.
#[derive(Debug, Clone, PartialEq)]
pub struct Places<'t> {
    /// The column that names them.
    pub title: Option<&'t Column>,
    /// Rows that are at a point.
    pub points: Vec<(u32, Position)>,
    /// Lines and borders, and the rows that have them.
    pub outlines: Vec<(u32, Vec<Position>)>,
    /// The corner in the south-west of all of them.
    pub least: Position,
    /// The corner in the north-east.
    pub greatest: Position,
    /// How many rows have a place.
    pub rows: usize,
}

/// How coordinates are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum System {
    /// Degrees, in WGS 84 or what hardly differs from it.
    Degrees,
    /// Metres in the projection of Swedish maps.
    Sweref99Tm,
}

impl System {
    /// Finds the system in which a pair is possible.
    fn of(north: f64, east: f64) -> Option<Self> {
        if (6_100_000.0..=7_700_000.0).contains(&north) && (200_000.0..=950_000.0).contains(&east) {
            Some(Self::Sweref99Tm)
        } else if north.abs() <= 90.0 && east.abs() <= 180.0 && (north != 0.0 || east != 0.0) {
            Some(Self::Degrees)
        } else {
            None
        }
    }

    fn position(self, north: f64, east: f64) -> Position {
        match self {
            Self::Degrees => (east, north),
            Self::Sweref99Tm => from_sweref99_tm(north, east),
        }
    }
}

/// Returns longitude and latitude of a point in SWEREF 99 TM, after the formulas that
/// Lantmäteriet publishes for Gauss-Krüger's projection, on the ellipsoid GRS 80.
fn from_sweref99_tm(north: f64, east: f64) -> Position {
    const AXIS: f64 = 6_378_137.0;
    const FLATTENING: f64 = 1.0 / 298.257_222_101;
    const SCALE: f64 = 0.9996;
    const MERIDIAN: f64 = 15.0;
    const FALSE_EASTING: f64 = 500_000.0;
    let n = FLATTENING / (2.0 - FLATTENING);
    let (n2, n3, n4) = (n.powi(2), n.powi(3), n.powi(4));
    let radius = AXIS / (1.0 + n) * (1.0 + n2 / 4.0 + n4 / 64.0);
    let (xi, eta) = (north / (SCALE * radius), (east - FALSE_EASTING) / (SCALE * radius));
    let terms = [
        n / 2.0 - 2.0 * n2 / 3.0 + 37.0 * n3 / 96.0 - n4 / 360.0,
        n2 / 48.0 + n3 / 15.0 - 437.0 * n4 / 1_440.0,
        17.0 * n3 / 480.0 - 37.0 * n4 / 840.0,
        4_397.0 * n4 / 161_280.0,
    ];
    let (mut up, mut across) = (xi, eta);
    for (term, times) in terms.into_iter().zip([2.0, 4.0, 6.0, 8.0]) {
        up -= term * (times * xi).sin() * (times * eta).cosh();
        across -= term * (times * xi).cos() * (times * eta).sinh();
    }
    let conformal = (up.sin() / across.cosh()).asin();
    let longitude = (across.sinh() / up.cos()).atan();
    let e2 = FLATTENING * (2.0 - FLATTENING);
    let (e4, e6, e8) = (e2.powi(2), e2.powi(3), e2.powi(4));
    let sine = conformal.sin();
    let latitude = conformal
        + sine
            * conformal.cos()
            * (e2 + e4 + e6 + e8 - (7.0 * e4 + 17.0 * e6 + 30.0 * e8) / 6.0 * sine.powi(2)
                + (224.0 * e6 + 889.0 * e8) / 120.0 * sine.powi(4)
                - 4_279.0 * e8 / 1_260.0 * sine.powi(6));
    (MERIDIAN + longitude.to_degrees(), latitude.to_degrees())
}

/// Words for coordinates in the names of columns. Those of one letter stand alone.
const NORTH: [&str; 10] =
    ["lat", "latitud", "latitude", "north", "northing", "nord", "norr", "n", "y", "x"];
const EAST: [&str; 12] =
    ["lon", "lng", "long", "longitud", "longitude", "east", "easting", "ost", "öst", "e", "x", "y"];

fn is_named(column: &Column, known: &[&str]) -> bool {
    let name = column.name().trim().to_lowercase();
    let mut words = name.split(|character: char| !character.is_alphanumeric());
    words.any(|word| known.contains(&word) && (word.len() > 1 || word.len() == name.len()))
}

/// Returns whether a column has one half of places.
pub(crate) fn is_coordinate(column: &Column) -> bool {
    is_named(column, &NORTH) || is_named(column, &EAST)
}

impl Table {
    /// Returns whether the names and types of its columns allow [`Table::places`] to find any. It
    /// looks at no cells.
    pub fn may_have_places(&self) -> bool {
        let has_number = |known: &[&str]| {
            self.columns.iter().any(|column| column.kind == Kind::Number && is_named(column, known))
        };
        self.columns.iter().any(|column| column.kind == Kind::Geometry)
            || (has_number(&NORTH) && has_number(&EAST))
    }

    /// Finds where rows are; `None` where the table has no places, or all rows the same.
    pub fn places(&self, rows: &[u32]) -> Option<Places<'_>> {
        let mut places = Places {
            title: self.title_column(),
            points: Vec::new(),
            outlines: Vec::new(),
            least: (f64::MAX, f64::MAX),
            greatest: (f64::MIN, f64::MIN),
            rows: 0,
        };
        if let Some(column) = self.columns.iter().find(|column| column.kind == Kind::Geometry) {
            places.add_shapes(column, rows);
        } else {
            let (north, east, system) = self.coordinates()?;
            let [norths, easts] = [north, east].map(Column::numbers);
            for row in rows {
                let number = |column: &Column, numbers: &[f64]| {
                    numbers.get(column.code(*row as usize) as usize).copied()
                };
                let Some((n, e)) = number(north, &norths).zip(number(east, &easts)) else {
                    continue;
                };
                if System::of(n, e) == Some(system) {
                    places.add_point(*row, system.position(n, e));
                    places.rows += 1;
                }
            }
        }
        // Many rows at one place say no more on a map than in words.
        (places.rows == 1 || places.least != places.greatest)
            .then_some(places)
            .filter(|places| places.rows > 0)
    }

    /// Finds two columns that are coordinates in one system together.
    fn coordinates(&self) -> Option<(&Column, &Column, System)> {
        let named = |known: &'static [&str]| {
            let numbers = self.columns.iter().filter(|column| column.kind == Kind::Number);
            numbers.filter(move |column| is_named(column, known))
        };
        let middle = |column: &Column| column.number(column.ranked / 2);
        named(&NORTH).find_map(|north| {
            named(&EAST).filter(|east| east.key != north.key).find_map(|east| {
                let (n, e) = (middle(north)?, middle(east)?);
                let system = System::of(n, e)?;
                // x and y may be anything, unless they are where Sweden is.
                let is_clear = north.name().trim().len() > 1 && !is_named(north, &["x", "y"]);
                let is_here = (54.0..72.0).contains(&n) && (4.0..32.0).contains(&e);
                (is_clear || is_here || system == System::Sweref99Tm)
                    .then_some((north, east, system))
            })
        })
    }

    /// Finds the column that names rows: one that is called so, else the first whose words are
    /// mostly different.
    fn title_column(&self) -> Option<&Column> {
        const NAMES: [&str; 8] =
            ["namn", "name", "titel", "title", "benämning", "plats", "station_name", "navn"];
        let mut words = self.columns.iter().filter(|column| column.kind == Kind::Text);
        let is_named =
            |column: &&Column| NAMES.contains(&column.name().trim().to_lowercase().as_str());
        let named = self.columns.iter().find(is_named);
        named.or_else(|| words.find(|column| column.ranked as usize * 2 > self.rows))
    }
}

impl Places<'_> {
    /// Returns how many different places there are.
    pub fn different(&self) -> usize {
        if !self.outlines.is_empty() {
            return self.rows;
        }
        let order = |(a, b): &Position, (c, d): &Position| a.total_cmp(c).then(b.total_cmp(d));
        let mut points: Vec<Position> = self.points.iter().map(|(_, position)| *position).collect();
        points.sort_unstable_by(order);
        points.dedup();
        points.len()
    }

    fn widen(&mut self, (longitude, latitude): Position) {
        self.least = (self.least.0.min(longitude), self.least.1.min(latitude));
        self.greatest = (self.greatest.0.max(longitude), self.greatest.1.max(latitude));
    }

    fn add_point(&mut self, row: u32, position: Position) {
        self.widen(position);
        self.points.push((row, position));
    }

    /// Adds the geometries of rows: first it is found how large the map is, then which corners
    /// can be seen on it.
    fn add_shapes(&mut self, column: &Column, rows: &[u32]) {
        let mut bytes = 0;
        let texts = rows.iter().map(|row| (*row, column.value(*row as usize)));
        let texts: Vec<(u32, &str)> = texts
            .take_while(|(_, text)| {
                bytes += text.len();
                bytes <= GEOMETRY_BYTES_MAX
            })
            .collect();
        for (_, text) in &texts {
            corners(text, |_, position| self.widen(position));
        }
        let side = (self.greatest.0 - self.least.0).max(self.greatest.1 - self.least.1);
        let apart = side / DETAIL;
        for (row, text) in texts {
            let (points, outlines) = (self.points.len(), self.outlines.len());
            let is_points = is_points(text);
            let mut line: Vec<Position> = Vec::new();
            corners(text, |is_first, position| {
                if is_first && !line.is_empty() {
                    self.add_part(row, core::mem::take(&mut line));
                }
                let is_near = line.last().is_some_and(|(longitude, latitude)| {
                    (longitude - position.0).abs().max((latitude - position.1).abs()) < apart
                });
                if is_points {
                    self.points.push((row, position));
                } else if !is_near {
                    line.push(position);
                }
            });
            if !line.is_empty() {
                self.add_part(row, line);
            }
            self.rows += usize::from(self.points.len() > points || self.outlines.len() > outlines);
        }
    }

    /// Adds a part of a shape; an island too small to be seen as one is a point, unless its
    /// row has more.
    fn add_part(&mut self, row: u32, line: Vec<Position>) {
        match line.as_slice() {
            [position] if self.outlines.last().is_none_or(|(other, _)| *other != row) => {
                self.points.push((row, *position));
            }
            [_] | [] => {}
            _ => self.outlines.push((row, line)),
        }
    }
}

fn is_points(text: &str) -> bool {
    let beginning = text.split(['[', '(']).next().unwrap_or_default().to_ascii_uppercase();
    beginning.contains("POINT")
}

/// Reads the corners of a geometry, each with whether a line or a ring begins with it.
fn corners(text: &str, mut found: impl FnMut(bool, Position)) {
    let is_json = text.trim_start().starts_with('{');
    let begin = if is_json { text.find("\"coordinates\"") } else { text.find('(') };
    let Some(text) = begin.and_then(|begin| text.get(begin..)) else { return };
    // The two first numbers of a position, and how many it has.
    let (mut pair, mut numbers) = ([0.0; 2], 0);
    let mut is_first = true;
    let mut rest = text;
    while let Some(at) = rest.find(|mark: char| mark.is_ascii_digit() || "-[](),\"".contains(mark))
    {
        rest = rest.get(at..).unwrap_or_default();
        let mark = rest.chars().next().unwrap_or_default();
        let mut end = 1;
        match mark {
            // Names between numbers have no coordinates.
            '"' => {
                end = rest.get(1..).and_then(|rest| rest.find('"')).map_or(rest.len(), |at| at + 2);
            }
            '0'..='9' | '-' => {
                let is_of_number = |mark: char| {
                    mark.is_ascii_digit() || matches!(mark, '.' | '-' | '+' | 'e' | 'E')
                };
                end = rest.find(|mark| !is_of_number(mark)).unwrap_or(rest.len());
                let number = rest.get(..end).and_then(|number| number.parse().ok());
                if let (Some(place), Some(number)) = (pair.get_mut(numbers), number) {
                    *place = number;
                }
                numbers += 1;
            }
            // A comma ends a position of well-known text, and stands within one of GeoJSON.
            ',' if is_json => {}
            _ => {
                let [east, north] = pair;
                if numbers > 1
                    && let Some(system) = System::of(north, east)
                {
                    found(is_first, system.position(north, east));
                    is_first = false;
                } else if mark == ']' {
                    is_first = true;
                }
                is_first |= mark == ')';
                numbers = 0;
            }
        }
        rest = rest.get(end..).unwrap_or_default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_of_the_swedish_grid_are_where_lantmateriet_has_them() {
        for (latitude, longitude, north, east) in [
            (55.0, 12.75, 6_097_106.672, 356_083.438),
            (57.0, 19.5, 6_326_392.707, 773_251.054),
            (59.0, 11.25, 6_546_096.724, 284_626.066),
            (61.0, 18.75, 6_768_593.345, 702_745.127),
            (63.0, 12.0, 6_989_134.048, 348_083.148),
            (65.0, 21.75, 7_225_449.115, 817_833.405),
            (67.0, 16.5, 7_432_168.174, 565_398.458),
            (69.0, 21.0, 7_666_089.698, 739_639.195),
        ] {
            let found = from_sweref99_tm(north, east);
            // A millimetre is 1e-8 degrees.
            assert!(
                (found.0 - longitude).abs() < 2e-8 && (found.1 - latitude).abs() < 2e-8,
                "{found:?}"
            );
        }
    }

    fn parts(text: &str) -> Vec<Vec<Position>> {
        let mut parts = Vec::new();
        corners(text, |is_first, position| {
            if is_first {
                parts.push(Vec::new());
            }
            parts.last_mut().unwrap().push(position);
        });
        parts
    }

    #[test]
    fn corners_are_read_from_either_form() {
        let square = vec![(17.0, 59.0), (18.5, 59.0), (18.5, 60.0), (17.0, 59.0)];
        let hole = vec![(17.5, 59.2), (17.6, 59.2), (17.5, 59.2)];
        for text in [
            "POLYGON((17 59, 18.5 59, 18.5 60, 17 59), (17.5 59.2, 17.6 59.2, 17.5 59.2))",
            "SRID=4326;MULTIPOLYGON Z (((17 59 1,18.5 59 1,18.5 60 1,17 59 1)),((17.5 59.2 1,17.6 59.2 1,17.5 59.2 1)))",
            r#"{"type":"Polygon","coordinates":[[[17,59],[18.5,59],[18.5,60],[17,59]],
                [[17.5,59.2,3],[17.6,59.2,3],[17.5,59.2,3]]]}"#,
        ] {
            assert_eq!(parts(text), [square.clone(), hole.clone()], "{text}");
        }
        assert_eq!(parts(r#"{"coordinates":[17.0,59],"type":"Point"}"#), [[(17.0, 59.0)]]);
        assert_eq!(parts("POINT EMPTY").len() + parts("{}").len() + parts("((((-").len(), 0);
    }
}
