//! Parses geometries from GeoJSON and well-known text, and writes them as RFC 7946 requires.
//!
//! Invariants: a shape has at least one vertex, and all are in WGS 84. Its rings are closed, and
//! run anticlockwise around an area and clockwise around a hole.

use std::io::{self, Write as _};

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::Position;

mod wkb;

/// How deep collections of geometries may be nested. RFC 7946 advises against any nesting.
const DEPTH_MAX: usize = 4;

/// Converts a pair of numbers, in the order of the text, to a position.
type ToDegrees<'a> = &'a dyn Fn(Position) -> Option<Position>;

/// A position with an optional height.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
#[serde(try_from = "Vec<f64>")]
pub(crate) struct Vertex {
    pub(crate) position: Position,
    height: Option<f64>,
}

impl TryFrom<Vec<f64>> for Vertex {
    type Error = &'static str;

    fn try_from(numbers: Vec<f64>) -> Result<Self, Self::Error> {
        match *numbers.as_slice() {
            [x, y, ..] => Ok(Self { position: (x, y), height: numbers.get(2).copied() }),
            _ => Err("a position needs two numbers"),
        }
    }
}

/// A geometry, named as in GeoJSON.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Shape {
    Point(Vertex),
    MultiPoint(Vec<Vertex>),
    LineString(Vec<Vertex>),
    MultiLineString(Vec<Vec<Vertex>>),
    Polygon(Vec<Vec<Vertex>>),
    MultiPolygon(Vec<Vec<Vec<Vertex>>>),
    GeometryCollection(Vec<Self>),
}

#[derive(Deserialize)]
struct Object<'a> {
    #[serde(rename = "type")]
    kind: String,
    #[serde(borrow)]
    coordinates: Option<&'a RawValue>,
    #[serde(borrow, default)]
    geometries: Vec<&'a RawValue>,
}

impl Shape {
    /// Returns the first two numbers of a geometry, without parsing the rest.
    pub(super) fn first_position(text: &str) -> Option<Position> {
        let start = if text.trim_start().starts_with('{') { "\"coordinates\"" } else { "(" };
        let words = text.split_once(start)?.1.split(|mark: char| {
            mark.is_whitespace() || matches!(mark, '[' | ']' | '(' | ')' | ',' | ':')
        });
        let mut numbers = words.filter_map(|word| word.parse().ok());
        Some((numbers.next()?, numbers.next()?))
    }

    /// Parses a geometry. Returns `None` if it is malformed or empty, or a vertex has no position.
    pub(super) fn parse(text: &str, to_degrees: ToDegrees<'_>) -> Option<Self> {
        let text = text.trim();
        let mut shape = if text.starts_with('{') {
            Self::from_json(text, 0)?
        } else {
            Self::from_wkt(text.rsplit(';').next()?, 0)?
        };
        shape.normalise(to_degrees)?;
        Some(shape)
    }

    fn from_json(text: &str, depth: usize) -> Option<Self> {
        let object: Object<'_> = serde_json::from_str(text).ok()?;
        if object.kind == "GeometryCollection" && depth < DEPTH_MAX {
            let parts = object.geometries.iter().map(|part| Self::from_json(part.get(), depth + 1));
            return parts.collect::<Option<_>>().map(Self::GeometryCollection);
        }
        Self::from_coordinates(&object.kind.to_ascii_uppercase(), object.coordinates?.get())
    }

    fn from_coordinates(kind: &str, json: &str) -> Option<Self> {
        fn parse<T: DeserializeOwned>(json: &str) -> Option<T> {
            serde_json::from_str(json).ok()
        }
        match kind {
            "POINT" => parse(json).map(Self::Point),
            "MULTIPOINT" => parse(json).map(Self::MultiPoint),
            "LINESTRING" => parse(json).map(Self::LineString),
            "MULTILINESTRING" => parse(json).map(Self::MultiLineString),
            "POLYGON" => parse(json).map(Self::Polygon),
            "MULTIPOLYGON" => parse(json).map(Self::MultiPolygon),
            _ => None,
        }
    }

    fn from_wkt(text: &str, depth: usize) -> Option<Self> {
        let (head, body) = text.trim().strip_suffix(')')?.split_once('(')?;
        let head = head.trim().to_ascii_uppercase();
        let kind = head.trim_end_matches([' ', 'Z', 'M']);
        if kind == "GEOMETRYCOLLECTION" && depth < DEPTH_MAX {
            let parts = split_outside_brackets(body).filter(|part| part.contains('('));
            let parts = parts.map(|part| Self::from_wkt(part, depth + 1));
            return parts.collect::<Option<_>>().map(Self::GeometryCollection);
        }

        // The third number of `POINT M` is a measure, not a height.
        let dimensions = if head.ends_with('M') && !head.ends_with("ZM") { 2 } else { 3 };
        let json = match kind {
            "POINT" => wkt_to_json(body, dimensions)?,
            "MULTIPOINT" => {
                format!("[{}]", wkt_to_json(&body.replace(['(', ')'], ""), dimensions)?)
            }
            _ => format!("[{}]", wkt_to_json(body, dimensions)?),
        };
        Self::from_coordinates(kind, &json)
    }

    /// Converts the vertices, and repairs the rings.
    fn normalise(&mut self, to_degrees: ToDegrees<'_>) -> Option<()> {
        match self {
            Self::Point(vertex) => vertex.convert(to_degrees),
            Self::MultiPoint(vertices) => {
                each_of_some(vertices, |vertex| vertex.convert(to_degrees))
            }
            Self::LineString(line) => convert_line(line, to_degrees),
            Self::MultiLineString(lines) => {
                each_of_some(lines, |line| convert_line(line, to_degrees))
            }
            Self::Polygon(rings) => convert_polygon(rings, to_degrees),
            Self::MultiPolygon(polygons) => {
                each_of_some(polygons, |rings| convert_polygon(rings, to_degrees))
            }
            Self::GeometryCollection(parts) => {
                each_of_some(parts, |part| part.normalise(to_degrees))
            }
        }
    }

    /// Calls `visit` with each point, line and ring.
    pub(super) fn each_part(&self, visit: &mut dyn FnMut(&[Vertex])) {
        match self {
            Self::Point(vertex) => visit(&[*vertex]),
            Self::MultiPoint(vertices) => vertices.chunks(1).for_each(visit),
            Self::LineString(line) => visit(line),
            Self::MultiLineString(lines) | Self::Polygon(lines) => {
                lines.iter().map(Vec::as_slice).for_each(visit);
            }
            Self::MultiPolygon(all) => all.iter().flatten().map(Vec::as_slice).for_each(visit),
            Self::GeometryCollection(parts) => {
                for part in parts {
                    part.each_part(visit);
                }
            }
        }
    }

    pub(crate) const fn point(position: Position) -> Self {
        Self::Point(Vertex { position, height: None })
    }

    /// Returns it as ISO well-known binary, with heights if all its vertices have one.
    pub(crate) fn to_wkb(&self) -> Vec<u8> {
        let mut wkb = wkb::Writer { bytes: Vec::new(), has_heights: true };
        self.each_part(&mut |part| {
            wkb.has_heights &= part.iter().all(|vertex| vertex.height.is_some());
        });
        wkb.shape(self);
        wkb.bytes
    }

    /// Writes it as a GeoJSON geometry.
    pub(crate) fn write_json(&self, out: &mut Vec<u8>) -> io::Result<()> {
        let write_line =
            |line: &Vec<Vertex>, out: &mut Vec<u8>| write_list(line, out, Vertex::write_json);
        let write_lines =
            |lines: &Vec<Vec<Vertex>>, out: &mut Vec<u8>| write_list(lines, out, write_line);
        let (kind, member) = match self {
            Self::Point(_) => ("Point", "coordinates"),
            Self::MultiPoint(_) => ("MultiPoint", "coordinates"),
            Self::LineString(_) => ("LineString", "coordinates"),
            Self::MultiLineString(_) => ("MultiLineString", "coordinates"),
            Self::Polygon(_) => ("Polygon", "coordinates"),
            Self::MultiPolygon(_) => ("MultiPolygon", "coordinates"),
            Self::GeometryCollection(_) => ("GeometryCollection", "geometries"),
        };

        write!(out, r#"{{"type":"{kind}","{member}":"#)?;
        match self {
            Self::Point(vertex) => vertex.write_json(out),
            Self::MultiPoint(vertices) | Self::LineString(vertices) => write_line(vertices, out),
            Self::MultiLineString(rings) | Self::Polygon(rings) => write_lines(rings, out),
            Self::MultiPolygon(polygons) => write_list(polygons, out, write_lines),
            Self::GeometryCollection(parts) => write_list(parts, out, Self::write_json),
        }?;
        out.write_all(b"}")
    }
}

impl Vertex {
    /// Eight decimals of a degree are a millimetre.
    fn rounded(&self) -> [f64; 2] {
        [self.position.0, self.position.1].map(|coordinate| (coordinate * 1e8).round() / 1e8)
    }

    fn convert(&mut self, to_degrees: ToDegrees<'_>) -> Option<()> {
        self.position = to_degrees(self.position)?;
        Some(())
    }

    fn write_json(&self, out: &mut Vec<u8>) -> io::Result<()> {
        let [x, y] = self.rounded();
        write!(out, "[{x},{y}")?;
        if let Some(height) = self.height {
            out.push(b',');
            serde_json::to_writer(&mut *out, &height)?;
        }
        out.write_all(b"]")
    }
}

fn write_list<T>(
    items: &[T],
    out: &mut Vec<u8>,
    write: impl Fn(&T, &mut Vec<u8>) -> io::Result<()>,
) -> io::Result<()> {
    out.push(b'[');
    for (index, item) in items.iter().enumerate() {
        if index > 0 {
            out.push(b',');
        }
        write(item, out)?;
    }
    out.write_all(b"]")
}

/// Splits well-known text at the commas that no brackets enclose.
fn split_outside_brackets(text: &str) -> impl Iterator<Item = &str> {
    let mut depth = 0_isize;
    text.split(move |mark| {
        depth += isize::from(mark == '(') - isize::from(mark == ')');
        mark == ',' && depth == 0
    })
}

/// Visits all parts of a geometry. Returns `None` if there are none, or if a visit does.
fn each_of_some<T>(parts: &mut [T], visit: impl FnMut(&mut T) -> Option<()>) -> Option<()> {
    if parts.is_empty() {
        return None;
    }
    parts.iter_mut().try_for_each(visit)
}

fn convert_line(line: &mut [Vertex], to_degrees: ToDegrees<'_>) -> Option<()> {
    each_of_some(line, |vertex| vertex.convert(to_degrees))?;
    (line.len() > 1).then_some(())
}

/// Converts and repairs the rings of a polygon. The first is its outline, and the others are holes.
fn convert_polygon(rings: &mut Vec<Vec<Vertex>>, to_degrees: ToDegrees<'_>) -> Option<()> {
    // Simplified data has holes that have shrunk to nothing.
    let mut is_outline = true;
    rings.retain(|ring| core::mem::take(&mut is_outline) || ring.len() > 3);
    if rings.is_empty() {
        return None;
    }

    for (index, ring) in rings.iter_mut().enumerate() {
        convert_line(ring, to_degrees)?;
        let is_outer = index == 0;
        repair(ring, is_outer)?;
    }
    Some(())
}

/// Rewrites the positions and brackets of well-known text as JSON, with the first `dimensions`
/// numbers of each position.
fn wkt_to_json(body: &str, dimensions: usize) -> Option<String> {
    const MARKS: [char; 3] = ['(', ')', ','];
    let mut json = String::new();
    for piece in body.split_inclusive(MARKS) {
        let words = piece.trim_end_matches(MARKS).split_whitespace().take(dimensions);
        let position: Vec<f64> = words.map(|word| word.parse().ok()).collect::<Option<_>>()?;
        if !position.is_empty() {
            json.push_str(&serde_json::to_string(&position).ok()?);
        }
        json.extend(match piece.chars().next_back() {
            Some('(') => Some('['),
            Some(')') => Some(']'),
            last => last.filter(|mark| *mark == ','),
        });
    }
    Some(json)
}

/// Closes a ring and gives it its direction. Returns `None` if it has fewer than three corners.
fn repair(ring: &mut Vec<Vertex>, is_outer: bool) -> Option<()> {
    let first = *ring.first()?;
    if ring.last() != Some(&first) {
        ring.push(first);
    }

    // The shoelace formula gives twice the area, which is positive for a clockwise ring.
    let (_, origin_y) = first.position;
    let edges = ring.iter().zip(ring.iter().skip(1)).map(|(from, to)| (from.position, to.position));
    let signed_area: f64 =
        edges.map(|((x1, y1), (x2, y2))| (x2 - x1) * (y1 + y2 - 2.0 * origin_y)).sum();
    let is_clockwise = signed_area > 0.0;
    if is_clockwise == is_outer {
        ring.reverse();
    }
    (ring.len() > 3).then_some(())
}
