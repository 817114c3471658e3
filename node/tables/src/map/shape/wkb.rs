//! Writes shapes as little-endian well-known binary.

use super::{Shape, Vertex};

pub(super) struct Writer {
    pub(super) bytes: Vec<u8>,
    pub(super) has_heights: bool,
}

impl Writer {
    pub(super) fn shape(&mut self, shape: &Shape) {
        // The numbers are the geometry type codes of WKB.
        match shape {
            Shape::Point(it) => self.begin(1).vertex(it),
            Shape::LineString(it) => self.begin(2).list(it, Self::vertex),
            Shape::Polygon(it) => self.polygon(it),
            Shape::MultiPoint(all) => self.begin(4).list(all, |to, it| to.begin(1).vertex(it)),
            Shape::MultiLineString(all) => {
                self.begin(5).list(all, |to, it| to.begin(2).list(it, Self::vertex));
            }
            Shape::MultiPolygon(all) => self.begin(6).list(all, |to, it| to.polygon(it)),
            Shape::GeometryCollection(all) => self.begin(7).list(all, Self::shape),
        }
    }

    fn begin(&mut self, kind: u32) -> &mut Self {
        self.bytes.push(1);
        self.bytes.extend((kind + 1_000 * u32::from(self.has_heights)).to_le_bytes());
        self
    }

    fn polygon(&mut self, rings: &[Vec<Vertex>]) {
        self.begin(3).list(rings, |to, ring| to.list(ring, Self::vertex));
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
