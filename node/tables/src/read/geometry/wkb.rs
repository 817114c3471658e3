//! Converts a geometry from well-known binary to GeoJSON.

use super::{list, object, position};
use crate::limits::NESTING_MAX;

/// Returns `None` for a damaged geometry, and for arcs and 3D surfaces, which GeoJSON lacks.
pub(in crate::read) fn geojson(bytes: &[u8]) -> Option<String> {
    Reader { input: bytes, is_little_endian: true, has_z: false, has_m: false }
        .geometry(NESTING_MAX)
}

/// The geometry type codes.
const POINT: u32 = 1;
const LINE_STRING: u32 = 2;
const POLYGON: u32 = 3;
const MULTI_POINT: u32 = 4;
const MULTI_LINE_STRING: u32 = 5;
const MULTI_POLYGON: u32 = 6;
const GEOMETRY_COLLECTION: u32 = 7;
const COMPOUND_CURVE: u32 = 9;
const CURVE_POLYGON: u32 = 10;
const MULTI_CURVE: u32 = 11;
const MULTI_SURFACE: u32 = 12;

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
            POINT => object("Point", &self.point()?.unwrap_or_else(|| "[]".to_owned())),
            LINE_STRING => object("LineString", &self.coordinates(LINE_STRING)?),
            POLYGON => object("Polygon", &self.coordinates(POLYGON)?),
            MULTI_POINT => object("MultiPoint", &self.parts(POINT)?),
            MULTI_LINE_STRING => object("MultiLineString", &self.parts(LINE_STRING)?),
            MULTI_POLYGON => object("MultiPolygon", &self.parts(POLYGON)?),
            GEOMETRY_COLLECTION => {
                let parts = self.list(|reader| reader.geometry(depth))?;
                format!(r#"{{"type":"GeometryCollection","geometries":{parts}}}"#)
            }
            // Programs use the types for curves also when all segments are straight.
            COMPOUND_CURVE => object("LineString", &self.line(COMPOUND_CURVE)?),
            CURVE_POLYGON => object("Polygon", &self.polygon(CURVE_POLYGON)?),
            MULTI_CURVE => object("MultiLineString", &self.members(Self::line)?),
            MULTI_SURFACE => object("MultiPolygon", &self.members(Self::polygon)?),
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

    /// Reads a line string, or a compound curve of line strings.
    fn line(&mut self, kind: u32) -> Option<String> {
        match kind {
            LINE_STRING => self.coordinates(LINE_STRING),
            COMPOUND_CURVE => self.compound_curve(),
            _ => None,
        }
    }

    fn compound_curve(&mut self) -> Option<String> {
        let mut points = Vec::new();
        let part_count = u32::from_le_bytes(self.bytes()?);
        for _ in 0..part_count {
            if self.header()? != LINE_STRING {
                return None;
            }

            // Each part begins with the last point of the part before it.
            points.pop();
            let point_count = u32::from_le_bytes(self.bytes()?);
            for _ in 0..point_count {
                points.push(self.point()?);
            }
        }
        list(points.into_iter())
    }

    /// Reads a polygon, or a curve polygon with straight rings.
    fn polygon(&mut self, kind: u32) -> Option<String> {
        match kind {
            POLYGON => self.coordinates(POLYGON),
            CURVE_POLYGON => self.members(Self::line),
            _ => None,
        }
    }

    /// Reads the byte order and the type, in the ISO or the extended form.
    fn header(&mut self) -> Option<u32> {
        self.is_little_endian = self.bytes()? == [1];
        let code = u32::from_le_bytes(self.bytes()?);

        // The extended form has flags in the three highest bits, and ISO adds thousands to the
        // type.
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
