//! Normalises formats given as EU file types, media types or free text.
//!
//! Invariant: a key is the name of a format, an EU code or [`OTHER`]. It is never a URL or a name
//! that only one agency uses.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::LazyLock;

use super::names::fold;
use super::spellings::FORMAT_VOCABULARIES;
use super::{Format, OTHER, ValueCache, comparable_iri, squeezed, unknown_label, written};
use crate::language::{Language, words};
use crate::rdf::iri::is_media_type;

/// A format's key and its other spellings, reduced to letters and digits. A media type is listed by
/// its subtype.
struct Known(&'static str, &'static [&'static str]);

const KNOWN: &[Known] = &[
    Known("CSV", &["textcsv", "commaseparatedvalues"]),
    Known("TSV", &["tabseparatedvalues"]),
    Known("JSON", &["textjson", "xjson", "jsonp"]),
    Known("JSON-LD", &["ldjson", "jsonld"]),
    Known("JSON-stat", &["jsonstat", "jsonstat2", "jsonstat2json"]),
    Known("GeoJSON", &["geojson", "vndgeojson"]),
    Known("XML", &["textxml"]),
    Known("YAML", &["yml"]),
    Known("JavaScript", &["js"]),
    Known("XLS", &["vndmsexcel", "excel", "msexcel", "xexcel", "vndsealedxls"]),
    Known("XLSX", &["vndopenxmlformatsofficedocumentspreadsheetmlsheet", "excelxlsx"]),
    Known("ODS", &["vndoasisopendocumentspreadsheet"]),
    Known("DOC", &["msword", "vndmsword"]),
    Known("DOCX", &["vndopenxmlformatsofficedocumentwordprocessingmldocument"]),
    Known("ODT", &["vndoasisopendocumenttext"]),
    Known("RTF", &["richtext"]),
    Known("DBF", &["dbase", "xdbf"]),
    Known("RDFa", &[]),
    Known("SQL", &[]),
    Known("PDF", &["xpdf"]),
    Known("HTML", &["htm", "xhtml", "xhtmlxml", "htmlsimpl", "xhtmlsimpl", "webpage"]),
    Known("TXT", &["plain", "text", "textplain"]),
    Known("ZIP", &["xzipcompressed", "xzip"]),
    Known("GZIP", &["gz", "xgzip"]),
    Known("TAR", &["xtar"]),
    Known("7Z", &["x7zcompressed"]),
    Known("RDF/XML", &["rdfxml", "rdf"]),
    Known("Turtle", &["rdfturtle", "ttl", "xturtle"]),
    Known("N-Triples", &["rdfntriples", "ntriples", "nt"]),
    Known("N-Quads", &["rdfnquads", "nquads"]),
    Known("TriG", &["rdftrig", "trig"]),
    Known("SPARQL", &["sparqlq", "sparqlquery", "sparqlresultsjson", "sparqlqres"]),
    Known(
        "Shapefile",
        &["shp", "xshapefile", "esrishape", "esrishapefile", "vndshp", "shapezip", "shape"],
    ),
    Known("GeoPackage", &["gpkg", "geopackagesqlite3", "geopackagevndsqlite3"]),
    Known("GML", &["gmlxml"]),
    Known("KML", &["vndgoogleearthkmlxml", "vndgoogleearthkml"]),
    Known("KMZ", &["vndgoogleearthkmz"]),
    Known("DXF", &["vnddxf", "imagevnddxf"]),
    Known("DWG", &["vnddwg", "autocaddwg"]),
    Known("MapInfo", &["tab", "mapinfo", "mif"]),
    Known("SOSI", &["ogcsosi"]),
    Known("GPX", &["gpxxml"]),
    Known("MrSID", &["sid"]),
    Known("BMP", &["xmsbmp"]),
    Known(
        "FileGDB",
        &[
            "gdb",
            "filegdb",
            "esrifilegdb",
            "filegeodatabase",
            "esrifilgeodatabase",
            "filgeodatabase",
        ],
    ),
    Known("LAZ", &["laszip"]),
    Known("LAS", &["vndlas"]),
    Known("NetCDF", &["xnetcdf", "nc"]),
    Known("GRIB", &["grib2", "wmogrib"]),
    Known("HDF5", &["hdf", "xhdf5", "xhdf"]),
    Known("WMS", &["wmssrvc", "ogcwms", "vndogcwmsxml", "vndogcwms"]),
    Known("WMTS", &["wmtssrvc", "ogcwmts"]),
    Known("WFS", &["wfssrvc", "ogcwfs"]),
    Known("WCS", &["wcssrvc", "ogcwcs"]),
    Known("Atom", &["atomxml", "atomfeed"]),
    Known("RSS", &["rssxml", "rss20"]),
    Known("iCalendar", &["ics", "ical", "calendar", "textcalendar"]),
    Known("GTFS", &["gtfszip", "gtfsstatic"]),
    Known("GTFS-RT", &["gtfsrt", "gtfsrealtime", "xprotobufgtfsrt"]),
    Known("NeTEx", &["netexxml"]),
    Known("SIRI", &["sirixml"]),
    Known("DATEX II", &["datex2", "datexii"]),
    Known("Protobuf", &["xprotobuf", "vndgoogleprotobuf"]),
    Known("TIFF", &["tif"]),
    Known("GeoTIFF", &["geotif", "tiffgeo"]),
    Known("JPEG", &["jpg", "pjpeg"]),
    Known("PNG", &["xpng"]),
    Known("SVG", &["svgxml"]),
    Known("GIF", &[]),
    Known("MP3", &["mpeg3", "audiompeg"]),
    Known("MP4", &["mpeg4"]),
    Known("Parquet", &["vndapacheparquet", "xparquet"]),
    Known("SQLite", &["vndsqlite3", "xsqlite3"]),
    Known("PC-Axis", &["px", "pcaxis", "xpx"]),
    Known("SDMX", &["vndsdmxstructurexml", "sdmxml", "vndsdmxdatajson"]),
    Known("SAV", &["spss", "xspsssav", "xspss"]),
    Known("OpenAPI", &["vndoaiopenapijson", "vndoaiopenapi", "swagger"]),
    Known("SOAP", &["soapxml", "wsdl"]),
    Known(
        "ArcGIS",
        &["arcgisgeoservicesrestapi", "arcgisgeoservices", "arcgisrest", "esrirest", "esrirestapi"],
    ),
    Known("OGC API", &["ogcapi", "ogcapifeatures", "oapif"]),
    Known("PxWeb", &["pxwebapi"]),
    Known("API", &["rest", "restapi", "webservice", "httpapi", "webapi"]),
];

/// The formats that only services use.
const SERVICES: &[&str] = &[
    "WMS", "WMTS", "WFS", "WCS", "SPARQL", "OpenAPI", "SOAP", "API", "GTFS-RT", "SIRI", "ArcGIS",
    "OGC API", "PxWeb",
];

/// Placeholders that programs write for a missing format.
const PLACEHOLDERS: &[&str] = &[
    "undefined",
    "null",
    "none",
    "unknown",
    "na",
    "notspecified",
    "okänt",
    "ukjent",
    "octetstream",
    "binary",
    "format",
    "file",
    "data",
];

/// Spellings that mean something else inside a longer text: a `tab separated` file is not
/// `MapInfo`.
const AMBIGUOUS: &[&str] = &["tab", "rest", "text", "plain", "calendar", "nt", "nc", "sid", "js"];

pub(super) fn is_service(key: &str) -> bool {
    SERVICES.contains(&key)
}

/// Normalises a published format: an EU file type IRI, an IANA IRI, a media type or a name. A blank
/// value or a placeholder gets an empty key.
pub fn format(raw: &str) -> Format {
    thread_local! {
        static KNOWN: RefCell<ValueCache<Format>> = ValueCache::new();
    }
    KNOWN.with(|known| ValueCache::get_or_read(known, raw, parse_format))
}

fn parse_format(raw: &str) -> Format {
    let name = comparable_iri(raw);
    // A media type may have parameters, and is the end of an IANA IRI.
    let name = name.split(';').next().unwrap_or_default().trim();
    let last_segment = name.rsplit(['/', '#']).next().unwrap_or_default();
    // `x.` and `x-` mark unregistered types, and `vnd.` vendor types.
    let unprefixed =
        ["x.", "x-", "vnd."].iter().find_map(|prefix| last_segment.strip_prefix(prefix));
    let unprefixed = unprefixed.unwrap_or(last_segment);
    // `application/hal+json` is JSON.
    let suffix = last_segment.rsplit_once('+').map_or("", |(_, suffix)| suffix);

    // Try the whole name first, because `RDF/XML` is not XML.
    let spellings = [name, last_segment, unprefixed, suffix];
    let key = spellings.iter().find_map(|spelling| key_of_spelling(&squeezed(spelling)));
    match key.or_else(|| first_format_named_in(last_segment)) {
        Some(key) => format_with_key(key),
        None => unlisted_format(raw, name, unprefixed),
    }
}

fn format_with_key(key: &str) -> Format {
    Format { label: key.to_owned(), key: key.to_owned() }
}

/// Normalises a value that names none of the [`KNOWN`] formats. `name` is its comparable form, and
/// `short_name` the last part of that.
fn unlisted_format(raw: &str, name: &str, short_name: &str) -> Format {
    let written = written(raw);
    let code = written.split_once("/authority/file-type/").map(|(_, code)| code);
    if let Some(code) = code.filter(|code| is_code(code)) {
        return format_with_key(code);
    }
    if short_name.is_empty() || PLACEHOLDERS.contains(&squeezed(short_name).as_str()) {
        return format_with_key("");
    }

    if name == OTHER {
        return Format { label: format_label(OTHER, Language::Swedish), key: OTHER.to_owned() };
    }
    let is_address = written.contains("://") || name.contains('/');
    Format {
        key: OTHER.to_owned(),
        label: unknown_label(if is_address { short_name } else { &written }),
    }
}

/// Returns the key of the format that the whole text names: by name, extension, media type or IRI.
/// Unlike [`format()`], it does not look for a format inside a longer text.
pub fn format_key(typed: &str) -> Option<&'static str> {
    let name = comparable_iri(typed);
    let name = name.split(';').next().unwrap_or_default().trim();
    let name_in_iri = FORMAT_VOCABULARIES.iter().find_map(|path| Some(name.split_once(path)?.1));
    let name = name_in_iri.unwrap_or(name);

    let subtype = match name.split_once('/') {
        Some((_, subtype)) if is_media_type(name) => Some(subtype),
        _ => None,
    };
    let unregistered_subtype = subtype
        .and_then(|subtype| subtype.strip_prefix("x-").or_else(|| subtype.strip_prefix("x.")));
    let without_word_for_file = ["-fil", " fil", "-filer", " file", " files", "-format", " format"]
        .iter()
        .find_map(|word| name.strip_suffix(word));

    [Some(name), subtype, unregistered_subtype, without_word_for_file]
        .into_iter()
        .flatten()
        .find_map(|spelling| key_of_spelling(&fold(spelling)))
}

/// Returns the display name of the format with this key.
pub fn format_label(key: &str, language: Language) -> String {
    if key == OTHER {
        return words("Övriga", "Other").text(language).to_owned();
    }
    format(key).label
}

/// Returns whether text can be an EU file type code. The longest has 17 characters.
fn is_code(text: &str) -> bool {
    (1..=24).contains(&text.len()) && text.bytes().all(|c| c.is_ascii_alphanumeric() || c == b'_')
}

/// Returns the key of the format with this spelling.
fn key_of_spelling(spelling: &str) -> Option<&'static str> {
    static KEYS: LazyLock<HashMap<String, &str>> = LazyLock::new(|| {
        let mut keys = HashMap::new();
        for Known(key, spellings) in KNOWN {
            keys.extend(spellings.iter().map(|spelling| ((*spelling).to_owned(), *key)));
            keys.insert(squeezed(key), *key);
        }
        keys
    });
    KEYS.get(spelling).copied()
}

/// Returns the first format that a text names: `.shp, .dbf, .prj`, `Excel-fil`, and
/// `tsvtxt`, where a program has joined a list.
fn first_format_named_in(text: &str) -> Option<&'static str> {
    let mut words = text.split(|c: char| !c.is_alphanumeric()).map(squeezed);
    words.find_map(|word| unambiguous_key(&word)).or_else(|| first_of_joined_formats(text))
}

/// Splits the names of two formats that have nothing between them, after any placeholder.
fn first_of_joined_formats(text: &str) -> Option<&'static str> {
    let letters = squeezed(text);
    let after_placeholder =
        PLACEHOLDERS.iter().find_map(|placeholder| letters.strip_prefix(placeholder));
    let names = after_placeholder.unwrap_or(&letters);
    let splits = names.char_indices().map(|(offset, _)| names.split_at(offset));
    splits
        .filter(|(_, second)| key_of_spelling(second).is_some())
        .find_map(|(first, _)| unambiguous_key(first))
}

fn unambiguous_key(word: &str) -> Option<&'static str> {
    if AMBIGUOUS.contains(&word) { None } else { key_of_spelling(word) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_of_writing_a_format_leads_to_one_key() {
        let spellings_by_key = [
            ("CSV", &["text/csv", "CSV", "csv", ".csv", "text/csv; charset=utf-8"][..]),
            ("CSV", &["http://publications.europa.eu/resource/authority/file-type/CSV"]),
            ("CSV", &["https://www.iana.org/assignments/media-types/text/csv"]),
            ("XLS", &["application/vnd.ms-excel", "Excel", "xls"]),
            ("XLSX", &["application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"]),
            ("GeoJSON", &["application/geo+json", "application/vnd.geo+json", "GEOJSON"]),
            ("JSON", &["application/json", "JSON"]),
            ("JSON-LD", &["application/ld+json", "JSON_LD"]),
            (
                "WMS",
                &[
                    "WMS",
                    "OGC:WMS",
                    "http://publications.europa.eu/resource/authority/file-type/WMS_SRVC",
                ],
            ),
            ("RDF/XML", &["application/rdf+xml", "RDF_XML"]),
            (
                "Turtle",
                &[
                    "text/turtle",
                    "http://publications.europa.eu/resource/authority/file-type/RDF_TURTLE",
                ],
            ),
            ("Shapefile", &["SHP", "application/x-shapefile", "ESRI Shapefile"]),
            ("TXT", &["text/plain"]),
            ("HTML", &["text/html", "application/xhtml+xml"]),
            ("PC-Axis", &["PX", "text/x-px"]),
            ("GTFS", &["GTFS"]),
        ];
        for (key, spellings) in spellings_by_key {
            for spelling in spellings {
                assert_eq!(format(spelling).key, key, "{spelling}");
            }
        }
    }

    #[test]
    fn the_whole_name_of_a_format_has_a_key() {
        for name in [
            "csv",
            ".CSV",
            "CSV-fil",
            "Text/CSV; charset=utf-8",
            "publications.europa.eu/resource/authority/file-type/CSV",
            "https://www.iana.org/assignments/media-types/text/csv",
        ] {
            assert_eq!(format_key(name), Some("CSV"), "{name}");
        }
        assert_eq!(format_key("application/geo+json"), Some("GeoJSON"));
    }

    #[test]
    fn a_text_that_only_contains_the_name_of_a_format_has_no_key() {
        for name in ["", "skolor", "skolor.csv", "bad/csv", "skolor&f=json"] {
            assert_eq!(format_key(name), None, "{name}");
        }
    }

    #[test]
    fn formats_from_real_catalogues_are_recognised() {
        for (raw, key) in [
            ("http://relative.invalid/application/x.yaml", "YAML"),
            ("http://relative.invalid/application/javascript", "JavaScript"),
            ("application/x-\u{ad}ogc-sosi", "SOSI"),
            ("application/x.wms", "WMS"),
            ("application/hal+json", "JSON"),
            (".shp, .dbf, .idx, .prj, shx", "Shapefile"),
            ("Undefinedtsvtxt", "TSV"),
            ("ArcGIS GeoServices REST API", "ArcGIS"),
            ("Excel-fil", "XLS"),
            ("undefined", ""),
            ("application/octet-stream", ""),
            ("http://relative.invalid/", ""),
        ] {
            assert_eq!(format(raw).key, key, "{raw}");
        }
    }

    #[test]
    fn unknown_formats_share_a_key_but_keep_their_labels() {
        let other_format = |label: &str| Format { key: OTHER.to_owned(), label: label.to_owned() };

        assert_eq!(format("Hålkort"), other_format("Hålkort"));
        assert_eq!(format("https://norrvik.example/format/hålkort"), other_format("hålkort"));
        assert_eq!(format(OTHER).key, OTHER);
        assert_eq!(format_label(OTHER, Language::English), "Other");
    }

    #[test]
    fn an_unknown_eu_file_type_keeps_its_code_as_key() {
        let iri = "http://publications.europa.eu/resource/authority/file-type/FMX4";

        assert_eq!(format(iri).key, "FMX4");
    }

    #[test]
    fn an_empty_format_has_no_key() {
        assert_eq!(format("").key, "");
    }

    #[test]
    fn keys_lead_to_themselves() {
        for Known(key, _) in KNOWN {
            assert_eq!(format(key).key, *key);
        }
    }

    #[test]
    fn no_name_of_a_format_is_given_twice() {
        let mut seen = std::collections::BTreeSet::new();
        for Known(key, aliases) in KNOWN {
            let own_name = squeezed(key);
            let other_names = aliases.iter().copied().filter(|alias| *alias != own_name);

            for name in other_names.chain([own_name.as_str()]) {
                let is_new = seen.insert(name.to_owned());
                assert!(is_new, "{name} is given twice");
            }
        }
    }
}
