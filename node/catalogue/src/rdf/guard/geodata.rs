//! Recognises documents of geodata systems that are not RDF, in order to give a useful error.

use quick_xml::Reader;
use quick_xml::events::Event;

use super::{ParseError, line_at};
use crate::text::one_line;

const HINT_RECORDS: &str = "import it as a catalogue, without setting a format";

const HINT_MAP_SERVICE: &str = "use the URL of the metadata catalogue (CSW) that describes the \
    service, or publish a dataset with the service's URL as a link";

/// Returns an error that names the document, if it is one of these.
pub(crate) fn refuse(text: &str, base: Option<&str>) -> Result<(), ParseError> {
    let text = text.trim_start_matches('\u{feff}');
    let mut reader = Reader::from_str(text);
    let (offset, root) = loop {
        let offset = usize::try_from(reader.buffer_position()).unwrap_or(usize::MAX);
        match reader.read_event() {
            Ok(Event::Start(root) | Event::Empty(root)) => break (offset, root),
            Ok(Event::Eof) | Err(_) => return Ok(()),
            Ok(_) => {}
        }
    };

    let tag = String::from_utf8_lossy(&root);
    let (description, hint) = match root.local_name().as_ref() {
        // In Turtle, such a name in angle brackets is a relative IRI.
        _ if !text.contains("</") && !tag.contains('=') => return Ok(()),
        b"MD_Metadata" | b"MI_Metadata" | b"GetRecordsResponse" | b"GetRecordByIdResponse" => {
            ("geodata metadata (ISO 19115 or CSW), not RDF".to_owned(), HINT_RECORDS)
        }
        b"Capabilities" if tag.contains("/cat/csw") => (
            "the capabilities document of a geodata catalogue (CSW), which has no records"
                .to_owned(),
            if base.is_some() {
                "use the URL of the CSW endpoint, with the kind of source set to auto"
            } else {
                "import the URL of the CSW endpoint instead, or add it with `dela sources add`"
            },
        ),
        b"WMS_Capabilities" | b"WMT_MS_Capabilities" => {
            (map_service_description("WMS"), HINT_MAP_SERVICE)
        }
        b"WFS_Capabilities" => (map_service_description("WFS"), HINT_MAP_SERVICE),
        b"Capabilities" | b"WCS_Capabilities" => {
            (map_service_description("WMTS or WCS"), HINT_MAP_SERVICE)
        }
        b"ExceptionReport" | b"ServiceExceptionReport" => (
            format!("an exception from a geodata service: {}", exception_message(&mut reader)),
            "check the URL and its parameters, or report the message to the service's operator",
        ),
        b"metadata"
            if ["<Esri", "<dataIdInfo", "<idinfo"].iter().any(|marker| text.contains(marker)) =>
        {
            (
                "metadata in the format of Esri ArcGIS or FGDC, not ISO 19139".to_owned(),
                "export the metadata from ArcGIS as ISO 19139 or ISO 19115-3, and import that file",
            )
        }
        b"Record" if tag.contains("/cat/csw") => (
            "a CSW record in Dublin Core, not ISO 19139".to_owned(),
            "request the record with outputSchema=http://www.isotc211.org/2005/gmd",
        ),
        _ => return Ok(()),
    };
    Err(ParseError::new(
        Some(line_at(text.as_bytes(), offset)),
        format!("this is {description}"),
        hint,
    ))
}

fn map_service_description(service: &str) -> String {
    format!("the capabilities document of a map service ({service}), not a catalogue")
}

/// Returns the first message of an exception report, or else its code.
fn exception_message(reader: &mut Reader<&[u8]>) -> String {
    let mut code = None;
    loop {
        let message = match reader.read_event() {
            Ok(Event::Text(text)) => text.unescape().unwrap_or_default().into_owned(),
            Ok(Event::CData(text)) => String::from_utf8_lossy(&text).into_owned(),
            Ok(Event::Start(tag) | Event::Empty(tag)) => {
                let stated_code = tag.try_get_attribute("exceptionCode").ok().flatten();
                let stated_code = stated_code
                    .map(|attribute| String::from_utf8_lossy(&attribute.value).into_owned());
                code = code.or(stated_code);
                continue;
            }
            Ok(Event::Eof) | Err(_) => return code.unwrap_or_else(|| "no message".to_owned()),
            Ok(_) => continue,
        };
        if !message.trim().is_empty() {
            return one_line(&message);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_documents_of_geodata_systems_are_refused_by_name() {
        let cases = [
            ("<metadata xml:lang='sv'><Esri/></metadata>", "Esri ArcGIS"),
            ("<WMT_MS_Capabilities version='1.1.1'/>", "(WMS)"),
            ("<wfs:WFS_Capabilities version='2.0.0'/>", "(WFS)"),
            ("<Capabilities xmlns='http://www.opengis.net/cat/csw/2.0.2'/>", "(CSW)"),
            ("<ExceptionReport><Exception><T>No\n index</T></Exception>", "service: No index"),
            ("<ExceptionReport><E exceptionCode='Busy'/></ExceptionReport>", "service: Busy"),
        ];
        for (text, name) in cases {
            let error = refuse(text, None).unwrap_err();
            assert!(error.message.contains(name), "{error}");
        }
    }

    #[test]
    fn rdf_that_resembles_a_geodata_document_is_accepted() {
        assert_eq!(refuse("<Capabilities> a <Dataset> .", None), Ok(()));
        assert_eq!(refuse("<rdf:RDF><metadata/></rdf:RDF>", None), Ok(()));
    }
}
