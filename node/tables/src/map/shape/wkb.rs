//! Writes shapes as little-endian well-known binary.

use super::{Shape, Vertex};

/// The geometry type codes.
const POINT: u32 = 1;
const LINE_STRING: u32 = 2;
const POLYGON: u32 = 3;
const MULTI_POINT: u32 = 4;
const MULTI_LINE_STRING: u32 = 5;
const MULTI_POLYGON: u32 = 6;
const GEOMETRY_COLLECTION: u32 = 7;

pub(super) struct Writer {
    pub(super) bytes: Vec<u8>,
    pub(super) has_heights: bool,
}

impl Writer {
    pub(super) fn shape(&mut self, shape: &Shape) {
        match shape {
            Shape::Point(vertex) => self.point(vertex),
            Shape::LineString(line) => self.line_string(line),
            Shape::Polygon(rings) => self.polygon(rings),
            Shape::MultiPoint(vertices) => self.begin(MULTI_POINT).list(vertices, Self::point),
            Shape::MultiLineString(lines) => {
                self.begin(MULTI_LINE_STRING).list(lines, |writer, line| writer.line_string(line));
            }
            Shape::MultiPolygon(polygons) => {
                self.begin(MULTI_POLYGON).list(polygons, |writer, rings| writer.polygon(rings));
            }
            Shape::GeometryCollection(parts) => {
                self.begin(GEOMETRY_COLLECTION).list(parts, Self::shape);
            }
        }
    }

    fn point(&mut self, vertex: &Vertex) {
        self.begin(POINT).vertex(vertex);
    }

    fn line_string(&mut self, line: &[Vertex]) {
        self.begin(LINE_STRING).list(line, Self::vertex);
    }

    fn begin(&mut self, kind: u32) -> &mut Self {
        self.bytes.push(1);
        self.bytes.extend((kind + 1_000 * u32::from(self.has_heights)).to_le_bytes());
        self
    }

    fn polygon(&mut self, rings: &[Vec<Vertex>]) {
        self.begin(POLYGON).list(rings, |writer, ring| writer.list(ring, Self::vertex));
    }

    fn list<T>(&mut self, items: &[T], write: fn(&mut Self, &T)) {
        self.bytes.extend(u32::try_from(items.len()).unwrap_or(u32::MAX).to_le_bytes());
        for item in items {
            write(self, item);
        }
    }

    fn vertex(&mut self, vertex: &Vertex) {
        let height = if self.has_heights { vertex.height } else { None };
        let numbers = vertex.rounded().into_iter().chain(height);
        self.bytes.extend(numbers.flat_map(f64::to_le_bytes));
    }
}
