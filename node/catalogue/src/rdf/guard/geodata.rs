//! Recognises geospatial metadata that is not DCAT, in order to give a useful error.
//!
//! ISO 19139, ISO 19115-3 and CSW responses are XML but not RDF. Most geospatial catalogues run
//! `GeoNetwork`, which serves the same metadata as DCAT at another URL, so the hint gives that URL.

use quick_xml::Reader;
use quick_xml::events::Event;

use super::{ParseError, line_at};

/// The elements that such files begin with, and what they are.
const ROOTS: [(&[u8], &str); 7] = [
    (b"MD_Metadata", "geospatial metadata (ISO 19115)"),
    (b"MI_Metadata", "geospatial metadata (ISO 19115)"),
    (b"GetRecordsResponse", "a response from a geospatial catalogue service (CSW)"),
    (b"GetRecordByIdResponse", "a response from a geospatial catalogue service (CSW)"),
    (b"Capabilities", "the capabilities document of a map service"),
    (b"WMS_Capabilities", "the capabilities document of a map service"),
    (b"WFS_Capabilities", "the capabilities document of a map service"),
];

/// What stands in every address of `GeoNetwork`, after its own.
const SERVICES: &str = "/srv/";

/// Refuses them, and says what to give instead.
pub(super) fn refuse(text: &str, base: Option<&str>) -> Result<(), ParseError> {
    let mut reader = Reader::from_str(text);
    let (at, what) = loop {
        let at = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
        match reader.read_event() {
            Ok(Event::Start(root) | Event::Empty(root)) => {
                let name = root.local_name();
                match ROOTS.iter().find(|(known, _)| *known == name.as_ref()) {
                    Some((_, what)) => break (at, what),
                    None => return Ok(()),
                }
            }
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(_) => {}
        }
    };
    let hint = match base.and_then(server).or_else(|| server(text)) {
        Some(server) => format!(
            "GeoNetwork also serves this metadata as DCAT: use {server}/srv/eng/rdf.search or, \
             from version 4, {server}/api/collections/main/items?f=dcat (import the URL, because \
             a saved response has only the first page)"
        ),
        None => "ask the operator for the URL of a DCAT-AP or GeoDCAT-AP export; GeoNetwork \
            serves one at /srv/eng/rdf.search or, from version 4, at \
            /api/collections/main/items?f=dcat (import the URL, because a saved response has only \
            the first page)"
            .to_owned(),
    };
    let line = line_at(text.as_bytes(), at);
    Err(ParseError::new(Some(line), format!("this is {what}, not DCAT"), hint))
}

/// Finds the first address of a `GeoNetwork` in a text, up to where its services
/// begin.
fn server(text: &str) -> Option<&str> {
    /// Longer than any address of a server.
    const ADDRESS_BYTES_MAX: usize = 256;
    text.match_indices(SERVICES).find_map(|(end, _)| {
        let before = text.get(end.saturating_sub(ADDRESS_BYTES_MAX)..end)?;
        let start = before.rfind("http")?;
        let address = before.get(start..)?;
        let host = address.strip_prefix("https://").or_else(|| address.strip_prefix("http://"))?;
        let is_part = |one: char| one.is_ascii_alphanumeric() || "-._~:/".contains(one);
        (!host.is_empty() && host.chars().all(is_part)).then_some(address)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANSWER: &str = "<?xml version=\"1.0\"?>\n<csw:GetRecordsResponse \
        xmlns:csw=\"http://www.opengis.net/cat/csw/2.0.2\">";

    fn hint(text: &str, base: Option<&str>) -> String {
        let error = refuse(text, base).unwrap_err();
        assert_eq!(error.line, Some(2));
        error.hint
    }

    #[test]
    fn a_catalogue_of_maps_is_told_where_its_dcat_is() {
        let linked = format!("{ANSWER}<a>see https://kartor.example/geo/srv/swe/main.home</a>");
        let here = "https://kartor.example/geo/srv/eng/rdf.search";
        assert!(hint(&linked, None).contains(here));
        assert!(hint(ANSWER, Some("https://kartor.example/geo/srv/eng/csw?x=1")).contains(here));
        assert!(hint(ANSWER, None).starts_with("ask the operator"));
        assert!(refuse("<rdf:RDF><a>https://x.example/srv/</a></rdf:RDF>", None).is_ok());
    }
}
