//! Maps formats to the two vocabularies that DCAT-AP expects: the file types of the EU's
//! Publications Office, and IANA media types.
//!
//! Invariant: every returned term exists in its vocabulary. A format without a term gets none,
//! rather than an approximate one.

use super::{comparable_iri, format};
use crate::rdf::MEDIA_TYPES;

const FILE_TYPE: &str = "http://publications.europa.eu/resource/authority/file-type/";

/// A format by its key, its code among the file types, and its media type if it
/// has one that is registered.
struct Known(&'static str, &'static str, Option<&'static str>);

const KNOWN: &[Known] = &[
    Known("7Z", "7Z", None),
    Known("Atom", "ATOM", Some("application/atom+xml")),
    Known("CSV", "CSV", Some("text/csv")),
    Known("DOC", "DOC", Some("application/msword")),
    Known(
        "DOCX",
        "DOCX",
        Some("application/vnd.openxmlformats-officedocument.wordprocessingml.document"),
    ),
    Known("DWG", "DWG", Some("image/vnd.dwg")),
    Known("DXF", "DXF", Some("image/vnd.dxf")),
    Known("FileGDB", "GDB", None),
    Known("GIF", "GIF", Some("image/gif")),
    Known("GML", "GML", Some("application/gml+xml")),
    Known("GTFS", "GTFS", None),
    Known("GZIP", "GZIP", Some("application/gzip")),
    Known("GeoJSON", "GEOJSON", Some("application/geo+json")),
    Known("GeoPackage", "GPKG", Some("application/geopackage+sqlite3")),
    Known("GeoTIFF", "GEOTIFF", Some("image/tiff")),
    Known("HTML", "HTML", Some("text/html")),
    Known("JPEG", "JPEG", Some("image/jpeg")),
    Known("JSON", "JSON", Some("application/json")),
    Known("JSON-LD", "JSON_LD", Some("application/ld+json")),
    Known("KML", "KML", Some("application/vnd.google-earth.kml+xml")),
    Known("KMZ", "KMZ", Some("application/vnd.google-earth.kmz")),
    Known("LAS", "LAS", Some("application/vnd.las")),
    Known("LAZ", "LAZ", Some("application/vnd.laszip")),
    Known("N-Quads", "RDF_N_QUADS", Some("application/n-quads")),
    Known("N-Triples", "RDF_N_TRIPLES", Some("application/n-triples")),
    Known("NetCDF", "NETCDF", None),
    Known("ODS", "ODS", Some("application/vnd.oasis.opendocument.spreadsheet")),
    Known("ODT", "ODT", Some("application/vnd.oasis.opendocument.text")),
    Known("PDF", "PDF", Some("application/pdf")),
    Known("PNG", "PNG", Some("image/png")),
    Known("Parquet", "PARQUET", Some("application/vnd.apache.parquet")),
    Known("RDF/XML", "RDF_XML", Some("application/rdf+xml")),
    Known("RSS", "RSS", None),
    Known("SPARQL", "SPARQLQ", None),
    Known("SVG", "SVG", Some("image/svg+xml")),
    Known("Shapefile", "SHP", Some("application/vnd.shp")),
    Known("TAR", "TAR", None),
    Known("TIFF", "TIFF", Some("image/tiff")),
    Known("TSV", "TSV", Some("text/tab-separated-values")),
    Known("TXT", "TXT", Some("text/plain")),
    Known("TriG", "RDF_TRIG", Some("application/trig")),
    Known("Turtle", "RDF_TURTLE", Some("text/turtle")),
    Known("WCS", "WCS_SRVC", None),
    Known("WFS", "WFS_SRVC", None),
    Known("WMS", "WMS_SRVC", None),
    Known("WMTS", "WMTS_SRVC", None),
    Known("XLS", "XLS", Some("application/vnd.ms-excel")),
    Known(
        "XLSX",
        "XLSX",
        Some("application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
    ),
    Known("XML", "XML", Some("application/xml")),
    Known("ZIP", "ZIP", Some("application/zip")),
    Known("iCalendar", "ICS", Some("text/calendar")),
];

/// IANA's top-level media types.
const KINDS: [&str; 10] = [
    "application",
    "audio",
    "font",
    "haptics",
    "image",
    "message",
    "model",
    "multipart",
    "text",
    "video",
];

/// Returns the EU's file type for a format that was published as `raw`, as an
/// IRI. One that is already a file type is returned as it is, known here or not.
pub fn file_type(raw: &str) -> Option<String> {
    let raw = raw.trim();
    if is_file_type(raw) {
        return Some(raw.to_owned());
    }
    known_format(raw).map(|Known(_, code, _)| format!("{FILE_TYPE}{code}"))
}

/// Returns the IANA IRI for a format that was published as `raw`: the media type that it names, or
/// else that of its format.
pub fn media_type(raw: &str) -> Option<String> {
    registered_media_type(raw)
        .or_else(|| {
            known_format(raw).and_then(|Known(.., media_type)| media_type.map(str::to_owned))
        })
        .map(|name| format!("{MEDIA_TYPES}{name}"))
}

fn is_file_type(raw: &str) -> bool {
    raw.strip_prefix(FILE_TYPE).is_some_and(|code| !code.is_empty())
}

fn known_format(raw: &str) -> Option<&'static Known> {
    let key = format(raw).key;
    KNOWN.iter().find(|Known(known, ..)| *known == key)
}

/// Parses a media type, given by name or as an IANA IRI. Unregistered types, which begin with `x-`
/// or `x.`, give `None`.
fn registered_media_type(raw: &str) -> Option<String> {
    let bare = comparable_iri(raw);
    let name = bare.strip_prefix("iana.org/assignments/media-types/").unwrap_or(&bare);
    let name = name.split(';').next().unwrap_or_default().trim();
    let (kind, subtype) = name.split_once('/')?;
    let is_name_character = |c: char| c.is_ascii_alphanumeric() || "!#$&-^_.+".contains(c);
    let is_registered = KINDS.contains(&kind)
        && subtype.starts_with(|c: char| c.is_ascii_alphanumeric())
        && subtype.chars().all(is_name_character)
        && !subtype.starts_with("x-")
        && !subtype.starts_with("x.");
    is_registered.then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_of_writing_a_format_leads_to_both_vocabularies() {
        let eu_iri = "http://publications.europa.eu/resource/authority/file-type/CSV";
        let iana_iri = "https://www.iana.org/assignments/media-types/text/csv";

        for spelling in [
            "text/csv",
            "CSV",
            "text/csv; charset=utf-8",
            "http://www.iana.org/assignments/media-types/text/csv",
            eu_iri,
        ] {
            assert_eq!(file_type(spelling).as_deref(), Some(eu_iri), "{spelling}");
            assert_eq!(media_type(spelling).as_deref(), Some(iana_iri), "{spelling}");
        }
    }

    #[test]
    fn a_format_without_a_term_gets_none() {
        assert_eq!(file_type("Hålkort"), None);
        assert_eq!(media_type("application/x-hålkort"), None);
        assert_eq!(media_type("http://example.org/format"), None);
    }

    #[test]
    fn a_format_in_only_one_vocabulary_keeps_its_term_there() {
        let only_in_eu = format!("{FILE_TYPE}FMX4");
        assert_eq!(file_type(&only_in_eu), Some(only_in_eu.clone()));
        assert_eq!(media_type(&only_in_eu), None);

        let only_in_iana = "application/cbor";
        assert_eq!(file_type(only_in_iana), None);
        assert!(media_type(only_in_iana).is_some());
    }

    #[test]
    fn the_keys_are_those_of_formats() {
        for Known(key, _, media_type) in KNOWN {
            assert_eq!(format(key).key, *key);
            assert!(
                media_type.is_none_or(|name| registered_media_type(name).as_deref() == Some(name)),
                "{key}"
            );
        }
    }
}
