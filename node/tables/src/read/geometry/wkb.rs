//! Converts a geometry from well-known binary to GeoJSON.

use super::{list, object, position};
use crate::limits::NESTING_MAX;

/// Returns `None` for a damaged geometry, and for arcs and 3D surfaces, which GeoJSON lacks.
pub(in crate::read) fn geojson(bytes: &[u8]) -> Option<String> {
    Reader { input: bytes, is_little_endian: true, has_z: false, has_m: false }
        .geometry(NESTING_MAX)
}

struct Reader<'a> {
    input: &'a [u8],
    is_little_endian: bool,
    has_z: bool,
    has_m: bool,
}

impl Reader<'_> {
    fn geometry(&mut self, depth: usize) -> Option<String> {
        let depth = depth.checked_sub(1)?;
        Some(match self.header()? {
            // An empty point has NaN as its coordinates.
            1 => object("Point", &self.point()?.unwrap_or_else(|| "[]".to_owned())),
            2 => object("LineString", &self.coordinates(2)?),
            3 => object("Polygon", &self.coordinates(3)?),
            4 => object("MultiPoint", &self.parts(1)?),
            5 => object("MultiLineString", &self.parts(2)?),
            6 => object("MultiPolygon", &self.parts(3)?),
            7 => {
                let parts = self.list(|reader| reader.geometry(depth))?;
                format!(r#"{{"type":"GeometryCollection","geometries":{parts}}}"#)
            }
            // Programs use the types for curves also when all segments are straight.
            9 => object("LineString", &self.line(9)?),
            10 => object("Polygon", &self.polygon(10)?),
            11 => object("MultiLineString", &self.members(Self::line)?),
            12 => object("MultiPolygon", &self.members(Self::polygon)?),
            _ => return None,
        })
    }

    /// Reads a list of geometries, and passes the type of each to `member`.
    fn members(&mut self, member: fn(&mut Self, u32) -> Option<String>) -> Option<String> {
        self.list(|reader| {
            let kind = reader.header()?;
            member(reader, kind)
        })
    }

    /// Reads a line string (2), or a compound curve (9) of line strings.
    fn line(&mut self, kind: u32) -> Option<String> {
        if kind != 9 {
            return (kind == 2).then(|| self.coordinates(2))?;
        }
        let mut points = Vec::new();
        for _ in 0..u32::from_le_bytes(self.bytes()?) {
            self.header().filter(|found| *found == 2)?;
            // Each part begins with the last point of the part before it.
            points.pop();
            for _ in 0..u32::from_le_bytes(self.bytes()?) {
                points.push(self.point()?);
            }
        }
        list(points.into_iter())
    }

    /// Reads a polygon (3), or a curve polygon (10) with straight rings.
    fn polygon(&mut self, kind: u32) -> Option<String> {
        match kind {
            3 => self.coordinates(3),
            10 => self.members(Self::line),
            _ => None,
        }
    }

    /// Reads the byte order and the type, in the ISO or the extended form.
    fn header(&mut self) -> Option<u32> {
        self.is_little_endian = self.bytes()? == [1];
        let code = u32::from_le_bytes(self.bytes()?);
        let flags = code >> 29;
        let code = code & 0x1fff_ffff;
        self.has_z = flags & 4 != 0 || matches!(code / 1_000, 1 | 3);
        self.has_m = flags & 2 != 0 || matches!(code / 1_000, 2 | 3);
        let has_srid = flags & 1 != 0;
        self.input.split_off(..if has_srid { 4 } else { 0 })?;
        Some(code % 1_000)
    }

    fn parts(&mut self, kind: u32) -> Option<String> {
        self.list(|reader| {
            reader.header().filter(|found| *found == kind)?;
            reader.coordinates(kind)
        })
    }

    /// Reads a point (1), a list of points (2) or a list of rings (3).
    fn coordinates(&mut self, kind: u32) -> Option<String> {
        if kind == 1 { self.point()? } else { self.list(|reader| reader.coordinates(kind - 1)) }
    }

    fn list(&mut self, mut item: impl FnMut(&mut Self) -> Option<String>) -> Option<String> {
        let count = u32::from_le_bytes(self.bytes()?);
        list((0..count).map(|_| item(self)))
    }

    #[expect(clippy::option_option, reason = "a point can be cut off, or be whole and empty")]
    fn point(&mut self) -> Option<Option<String>> {
        let x = self.number()?;
        let y = self.number()?;
        let z = if self.has_z { Some(self.number()?) } else { None };
        self.input.split_off(..if self.has_m { 8 } else { 0 })?;
        Some(position(x, y, z))
    }

    fn number(&mut self) -> Option<f64> {
        self.bytes().map(f64::from_le_bytes)
    }

    /// Reads a number's bytes in little-endian order.
    fn bytes<const N: usize>(&mut self) -> Option<[u8; N]> {
        let mut bytes = *self.input.split_off(..N)?.first_chunk()?;
        if !self.is_little_endian {
            bytes.reverse();
        }
        Some(bytes)
    }
}
