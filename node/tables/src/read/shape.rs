//! Reads a shapefile as a table: its attributes, and its shapes as GeoJSON.
//!
//! Invariant: the shape and the attributes in a row have the same record number.

mod dbf;

use std::io::Cursor;

use shapefile::record::traits::HasXY;
use shapefile::{Point, PointM, PointZ, PolygonRing, ReadableShape as _, Shape};

use super::geometry::{self, GEOJSON_GROWTH, System, list, object};
use crate::limits::HOLE_SEARCHES_MAX;
use crate::model::column::Heading;
use crate::model::grid::{Grid, GridBudget};
use crate::model::table::Table;
use crate::text::sentence::{Refusal, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The first bytes of a `.shp` file.
pub(super) const SIGNATURE: &[u8] = b"\0\0\x27\x0a";

const HEADER_BYTES: usize = 100;

/// Reads a `.shp` file with the files of the same name: attributes, projection and encoding.
pub(crate) fn read(
    shp: &[u8],
    dbf: Option<&[u8]>,
    prj: Option<&[u8]>,
    cpg: Option<&[u8]>,
) -> Result<Table, Refusal> {
    let shapes = split_records(shp).ok_or_else(|| damaged("shp"))?;
    let attributes = match dbf {
        Some(bytes) => dbf::File::open(bytes).ok_or_else(|| damaged("dbf"))?,
        None => dbf::File::default(),
    };
    if dbf.is_some() && attributes.records.len() != shapes.len() {
        return Err(mismatch(shapes.len(), attributes.records.len()));
    }

    let non_ascii = attributes.non_ascii_text();
    let (text, detected_encoding) = attributes.decode(&non_ascii, cpg);
    let mut decoded_lines = text.split('\n');
    let mut headings = attributes.headings(&mut decoded_lines);
    let is_name_taken = headings.iter().any(|heading| heading.name == geometry::COLUMN);
    let name = if is_name_taken { geometry::OTHER_COLUMN } else { geometry::COLUMN };
    headings.push(Heading { name: name.to_owned(), ..Heading::default() });

    let bytes = shp.len().saturating_add(dbf.map_or(0, <[u8]>::len));
    let mut grid = Grid::new(GridBudget::of(bytes.saturating_mul(GEOJSON_GROWTH)));
    let mut geometries_left_out = 0;
    for (index, record) in shapes.into_iter().enumerate() {
        let Some(mut cells) = attributes.cells(index, &mut decoded_lines) else { continue };
        let geometry = geojson(&parse_record(record).ok_or_else(|| damaged("shp"))?);
        geometries_left_out += usize::from(geometry.is_none());
        cells.push(geometry.unwrap_or_default());
        if !grid.add(cells.iter().map(String::as_str).enumerate()) {
            break;
        }
    }

    let mut table = Table::declared(grid, headings);
    if let Some(detected_encoding) = detected_encoding {
        detected_encoding.record_in(&mut table);
    }
    let prj = prj.map(String::from_utf8_lossy).filter(|prj| !is_blank(prj));
    let system = prj.map(|prj| System::from_wkt(prj.trim_start_matches('\u{feff}')));
    system.unwrap_or(System::Degrees).record_in(&mut table);
    warn_of_gaps(&mut table, dbf.is_some(), geometries_left_out);
    attributes.warn_of_unread_fields(&mut table);
    Ok(table)
}

fn warn_of_gaps(table: &mut Table, has_attributes: bool, unwritten: usize) {
    if !has_attributes {
        let message = say(
            "Filen med attribut (.dbf) saknas, så bara geometrierna visas.",
            "The attribute file (.dbf) is missing, so only the geometries are shown.",
        );
        table.warn(Warning::from_code(WarningCode::ValuesLeftOut, message));
    }
    if unwritten > 0 {
        let message = sentence!(
            "{unwritten} av geometrierna är 3D-ytor eller ogiltiga och visas inte.",
            "{unwritten} of the geometries are 3D surfaces or invalid, and are not shown."
        );
        table.warn(Warning::from_code(WarningCode::ValuesLeftOut, message));
    }
}

/// Splits a `.shp` file into the contents of its records.
fn split_records(shp: &[u8]) -> Option<Vec<&[u8]>> {
    const FILE_LENGTH_AT: usize = 24;
    const RECORD_LENGTH_AT: usize = 4;
    const RECORD_HEADER_BYTES: usize = 8;
    // Lengths are counted in 16-bit words.
    let length_at = |bytes: &[u8], offset: usize| {
        let words = u32::from_be_bytes(*bytes.get(offset..)?.first_chunk()?);
        usize::try_from(words).ok()?.checked_mul(2)
    };
    let mut rest = shp.get(HEADER_BYTES..length_at(shp, FILE_LENGTH_AT)?)?;
    let mut records = Vec::new();
    while !rest.is_empty() {
        let length = length_at(rest, RECORD_LENGTH_AT)?;
        let (record, after) = rest.get(RECORD_HEADER_BYTES..)?.split_at_checked(length)?;
        records.push(record);
        rest = after;
    }
    shp.starts_with(SIGNATURE).then_some(records)
}

/// Parses one record. Its counts are checked first, because the crate reserves memory by them.
fn parse_record(record: &[u8]) -> Option<Shape> {
    /// The first count follows the shape type and the bounding box.
    const COUNTS_AT: usize = 36;
    let checked_count = |index: usize| {
        let count = u32::from_le_bytes(*record.get(COUNTS_AT + 4 * index..)?.first_chunk()?);
        usize::try_from(count).ok().filter(|count| *count <= record.len())
    };
    let shape_type = record.first()?;
    match shape_type {
        // A multipoint counts its points.
        8 | 18 | 28 => _ = checked_count(0)?,
        // Lines, polygons and patches count their parts and points, and say where each part begins.
        3 | 5 | 13 | 15 | 23 | 25 | 31 => {
            let parts = checked_count(0)?;
            for index in 1..=parts + 1 {
                checked_count(index)?;
            }
        }
        _ => {}
    }
    Shape::read_from(&mut Cursor::new(record), i32::try_from(record.len()).ok()?).ok()
}

/// A point of any shape type. Measures are left out, because GeoJSON has no place for them.
trait Vertex: HasXY {
    fn height(&self) -> Option<f64> {
        None
    }

    fn json(&self) -> Option<String> {
        geometry::position(self.x(), self.y(), self.height())
    }
}

impl Vertex for Point {}
impl Vertex for PointM {}
impl Vertex for PointZ {
    fn height(&self) -> Option<f64> {
        Some(self.z)
    }
}

/// Formats a shape. Returns `None` if GeoJSON cannot express it.
fn geojson(shape: &Shape) -> Option<String> {
    match shape {
        Shape::NullShape => Some(String::new()),
        Shape::Point(point) => Some(object("Point", &point.json()?)),
        Shape::PointM(point) => Some(object("Point", &point.json()?)),
        Shape::PointZ(point) => Some(object("Point", &point.json()?)),
        Shape::Multipoint(shape) => Some(object("MultiPoint", &path(shape.points())?)),
        Shape::MultipointM(shape) => Some(object("MultiPoint", &path(shape.points())?)),
        Shape::MultipointZ(shape) => Some(object("MultiPoint", &path(shape.points())?)),
        Shape::Polyline(shape) => lines(shape.parts()),
        Shape::PolylineM(shape) => lines(shape.parts()),
        Shape::PolylineZ(shape) => lines(shape.parts()),
        Shape::Polygon(shape) => polygons(shape.rings()),
        Shape::PolygonM(shape) => polygons(shape.rings()),
        Shape::PolygonZ(shape) => polygons(shape.rings()),
        Shape::Multipatch(_) => None,
    }
}

fn path(points: &[impl Vertex]) -> Option<String> {
    list(points.iter().map(Vertex::json))
}

fn lines(parts: &[Vec<impl Vertex>]) -> Option<String> {
    Some(match parts {
        [line] => object("LineString", &path(line)?),
        _ => object("MultiLineString", &list(parts.iter().map(|line| path(line)))?),
    })
}

fn polygons(rings: &[PolygonRing<impl Vertex>]) -> Option<String> {
    let polygons = group_rings(rings);
    let mut texts = polygons.iter().map(|rings| list(rings.iter().map(|ring| path(ring))));
    Some(match polygons.len() {
        1 => object("Polygon", &texts.next()??),
        _ => object("MultiPolygon", &list(texts)?),
    })
}

/// Puts each hole after the innermost outer ring that contains it. A shapefile may have its rings
/// in any order. If the search finds none or takes too long, the preceding outer ring is used.
fn group_rings<P: Vertex>(rings: &[PolygonRing<P>]) -> Vec<Vec<&[P]>> {
    let mut polygons = Vec::new();
    let mut holes = Vec::new();
    for ring in rings {
        match ring {
            PolygonRing::Outer(points) => polygons.push(vec![points.as_slice()]),
            PolygonRing::Inner(points) => holes.push((polygons.len().saturating_sub(1), points)),
        }
    }

    let outers: Vec<&[P]> = polygons.iter().flatten().copied().collect();
    let searches_max = if outers.len() > 1 { HOLE_SEARCHES_MAX } else { 0 };
    for (number, (preceding_outer, hole)) in holes.into_iter().enumerate() {
        let innermost = if number < searches_max { innermost_around(&outers, hole) } else { None };
        match polygons.get_mut(innermost.unwrap_or(preceding_outer)) {
            Some(polygon) if !outers.is_empty() => polygon.push(hole),
            // Some programs write outer rings anticlockwise.
            _ => polygons.push(vec![hole]),
        }
    }
    polygons
}

/// Returns the index of the innermost ring that contains a hole.
fn innermost_around<P: Vertex>(outers: &[&[P]], hole: &[P]) -> Option<usize> {
    let mut innermost: Option<(usize, &[P])> = None;
    for (index, outer) in outers.iter().enumerate().filter(|(_, outer)| contains(outer, hole)) {
        if innermost.is_none_or(|(_, so_far)| contains(so_far, outer)) {
            innermost = Some((index, outer));
        }
    }
    innermost.map(|(index, _)| index)
}

/// Returns whether a ring contains the middle of another ring's first edge.
fn contains<P: Vertex>(ring: &[P], other: &[P]) -> bool {
    let [first, second, ..] = other else { return false };
    let x = first.x().midpoint(second.x());
    let y = first.y().midpoint(second.y());
    // A ray from a point inside a ring crosses an odd number of its edges.
    let crosses = |(a, b): &(&P, &P)| {
        (a.y() > y) != (b.y() > y) && x < a.x() + (y - a.y()) / (b.y() - a.y()) * (b.x() - a.x())
    };
    ring.iter().zip(ring.iter().skip(1)).filter(crosses).count() % 2 == 1
}

fn export_again() -> crate::text::sentence::Sentence {
    say("Exportera kartlagret på nytt.", "export the layer again")
}

fn damaged(extension: &str) -> Refusal {
    let message = sentence!(
        "Shapefilens .{extension}-fil är skadad eller avkortad.",
        "the .{extension} file of the shapefile is damaged or cut off"
    );
    Refusal::with_hint(message, export_again())
}

fn mismatch(shapes: usize, records: usize) -> Refusal {
    let message = sentence!(
        "Shapefilen har {shapes} geometrier men {records} rader med attribut.",
        "the shapefile has {shapes} geometries but {records} rows of attributes"
    );
    Refusal::with_hint(message, export_again())
}
