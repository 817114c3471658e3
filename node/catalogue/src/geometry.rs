//! Computes the bounding box of a geometry, for drawing a small map.

use serde_json::Value;
use wkt::Wkt;
use wkt::types::{Coord, Polygon};

/// The maximum size of a geometry. A detailed municipal border has 40 kB, and only its bounding box
/// is needed.
const BYTES_MAX: usize = 256 * 1024;

/// The maximum number of WKT collections. It limits the parser's recursion.
const COLLECTIONS_MAX: usize = 8;

/// The coordinate system that puts latitude before longitude.
const LATITUDE_FIRST: &str = "/EPSG/0/4326";

/// A bounding box, in degrees.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Bounds {
    /// The minimum longitude.
    pub west: f64,
    /// The minimum latitude.
    pub south: f64,
    /// The maximum longitude.
    pub east: f64,
    /// The maximum latitude.
    pub north: f64,
}

impl Bounds {
    /// Returns the bounding box of a geometry in `GeoSPARQL`'s WKT or in `GeoJSON`. Returns `None`
    /// for other text, or if the coordinates are not degrees.
    pub fn of(text: &str) -> Option<Self> {
        let text = text.trim();
        if text.len() > BYTES_MAX {
            return None;
        }
        let mut points = Vec::new();
        if text.starts_with('{') {
            json_points(&serde_json::from_str(text).ok()?, &mut points);
        } else {
            wkt_points(text, &mut points)?;
        }
        Self::around(&points)
    }

    /// Returns the bounding box of `points`, if they are valid degrees.
    fn around(points: &[(f64, f64)]) -> Option<Self> {
        let (&(west, south), rest) = points.split_first()?;
        let mut bounds = Self { west, south, east: west, north: south };
        for (longitude, latitude) in rest {
            bounds.west = bounds.west.min(*longitude);
            bounds.east = bounds.east.max(*longitude);
            bounds.south = bounds.south.min(*latitude);
            bounds.north = bounds.north.max(*latitude);
        }

        let in_degrees = bounds.west >= -180.0
            && bounds.east <= 180.0
            && bounds.south >= -90.0
            && bounds.north <= 90.0;
        in_degrees.then_some(bounds)
    }

    /// Returns the smallest box around both.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self {
            west: self.west.min(other.west),
            south: self.south.min(other.south),
            east: self.east.max(other.east),
            north: self.north.max(other.north),
        }
    }

    /// Returns whether `other` contains this box.
    pub fn is_within(&self, other: &Self) -> bool {
        self.west >= other.west
            && self.east <= other.east
            && self.south >= other.south
            && self.north <= other.north
    }
}

/// Adds the points of a `GeoJSON` object (RFC 7946): every array that begins with
/// two numbers is a position.
fn json_points(value: &Value, points: &mut Vec<(f64, f64)>) {
    match value {
        Value::Object(members) => {
            let parts = ["geometry", "geometries", "features", "coordinates"];
            for part in parts.iter().filter_map(|name| members.get(*name)) {
                json_points(part, points);
            }
        }
        Value::Array(items) => match items.as_slice() {
            [Value::Number(longitude), Value::Number(latitude), ..] => {
                if let (Some(longitude), Some(latitude)) = (longitude.as_f64(), latitude.as_f64()) {
                    points.push((longitude, latitude));
                }
            }
            items => items.iter().for_each(|item| json_points(item, points)),
        },
        _ => {}
    }
}

/// Adds the points of a WKT geometry. `GeoSPARQL` allows the IRI of a coordinate system as a
/// prefix.
fn wkt_points(text: &str, points: &mut Vec<(f64, f64)>) -> Option<()> {
    let (coordinate_system, text) = match text.strip_prefix('<') {
        Some(rest) => rest.split_once('>')?,
        None => ("", text),
    };
    let upper = text.to_ascii_uppercase();
    if upper.matches("COLLECTION").count() > COLLECTIONS_MAX {
        return None;
    }

    let earlier_count = points.len();
    add_wkt_points(&upper.trim().parse().ok()?, points);
    if coordinate_system.ends_with(LATITUDE_FIRST) {
        for point in points.iter_mut().skip(earlier_count) {
            *point = (point.1, point.0);
        }
    }
    Some(())
}

/// Adds all points of a WKT geometry.
fn add_wkt_points(geometry: &Wkt<f64>, points: &mut Vec<(f64, f64)>) {
    let mut add_coords =
        |coords: &[Coord<f64>]| points.extend(coords.iter().map(|coord| (coord.x, coord.y)));
    match geometry {
        Wkt::Point(point) => add_coords(point.coord().map_or_default(core::slice::from_ref)),
        Wkt::LineString(line) => add_coords(line.coords()),
        Wkt::Polygon(polygon) => polygon.rings().iter().for_each(|ring| add_coords(ring.coords())),
        Wkt::MultiPoint(many) => {
            for coord in many.points().iter().filter_map(|point| point.coord()) {
                add_coords(core::slice::from_ref(coord));
            }
        }
        Wkt::MultiLineString(many) => {
            for line in many.line_strings() {
                add_coords(line.coords());
            }
        }
        Wkt::MultiPolygon(many) => {
            for ring in many.polygons().iter().flat_map(Polygon::rings) {
                add_coords(ring.coords());
            }
        }
        Wkt::GeometryCollection(many) => {
            for member in many.geometries() {
                add_wkt_points(member, points);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_box_around_a_geometry_is_found_in_every_form() {
        let expected = Bounds { west: 17.0, south: 59.0, east: 18.5, north: 60.0 };
        for text in [
            "POLYGON((17 59, 18.5 59, 18.5 60, 17 60, 17 59))",
            "polygon ((17.0 59.0,18.5 60.0,17.0 59.0))",
            "<http://www.opengis.net/def/crs/OGC/1.3/CRS84> POLYGON((17 59, 18.5 60, 17 60, 17 59))",
            "<http://www.opengis.net/def/crs/EPSG/0/4326> POLYGON((59 17, 60 18.5, 59 17))",
            "GEOMETRYCOLLECTION(POINT(17 59), LINESTRING(18 60, 18.5 59.5))",
            "MULTIPOINT((17 59), (18.5 60))",
            r#"{"type":"Polygon","coordinates":[[[17,59],[18.5,59],[18.5,60],[17,59]]]}"#,
            r#"{"type":"Feature","geometry":{"type":"MultiPoint","coordinates":[[17,59,0],[18.5,60]]}}"#,
        ] {
            assert_eq!(Bounds::of(text), Some(expected), "{text}");
        }
    }

    #[test]
    fn only_geometries_in_degrees_have_a_box() {
        for text in [
            "",
            "POINT EMPTY",
            "Norrvik",
            "POINT(674032 6580822)",
            "POLYGON((17 59",
            "<POINT(1 2)",
            "{}",
            "<gml:Envelope/>",
        ] {
            assert_eq!(Bounds::of(text), None, "{text}");
        }
    }

    #[test]
    fn a_deeply_nested_geometry_has_no_box() {
        let wkt = "GEOMETRYCOLLECTION(".repeat(10_000);
        let geojson = format!("{{\"coordinates\":{}", "[".repeat(100_000));

        assert_eq!(Bounds::of(&wkt), None);
        assert_eq!(Bounds::of(&geojson), None);
    }
}
