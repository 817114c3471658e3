//! Fuzz targets for search queries and indexed documents. See `dela_node::fuzz`.

use data_encoding::BASE64URL_NOPAD;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::time::Timestamp;

use crate::pagination::SortPosition;
use crate::schema::DocumentBuilder;
use crate::{Document, analysis, query_parser, schema};

/// Parses the input as a query, and as a page cursor both in text and in decoded form.
pub fn search(data: &[u8]) {
    check_cursor(&BASE64URL_NOPAD.encode(data), data);
    let Ok(typed) = core::str::from_utf8(data) else { return };
    if let Ok(bytes) = BASE64URL_NOPAD.decode(data) {
        check_cursor(typed, &bytes);
    }
    let (_, fields) = schema::schema();
    if query_parser::query(typed, &fields).is_ok() {
        assert!(typed.len() <= query_parser::QUERY_BYTES_MAX);
    }
    for in_title in [false, true] {
        drop(query_parser::phrase(typed, in_title, &fields));
        drop(query_parser::beginning(typed, in_title, &fields));
    }
    drop(query_parser::title(typed, &fields));
    drop((analysis::compose_diacritics(typed), analysis::sort_key(typed)));
}

/// Checks that a valid cursor round-trips, and is rejected for another query.
fn check_cursor(text: &str, bytes: &[u8]) {
    let Some((&[_, unused_byte], rest)) = bytes.split_first_chunk() else { return };
    let Some(fingerprint) = rest.first_chunk().map(|bytes| u64::from_be_bytes(*bytes)) else {
        return;
    };
    if let Ok(position) = SortPosition::read(text, fingerprint) {
        assert_eq!(position.cursor(fingerprint) == text, unused_byte == 0);
        assert!(SortPosition::read(text, fingerprint ^ 1).is_err(), "a cursor of another query");
    }
}

/// Converts a dataset's DCAT properties to an index document.
pub fn search_document(resource: Resource) {
    let (_, fields) = schema::schema();
    let document = Document {
        id: EntityId::from_bytes([1; 16]),
        agency: AgencyId::from_bytes([1; 32]),
        kind: DatasetKind::Dataset,
        modified: resource.modified.clone().unwrap_or_default(),
        resource,
        marks: dela_catalogue::quality::Marks::default(),
        agency_name: String::new(),
        signed_at: Timestamp::default(),
        tables: Vec::new(),
        note: None,
    };
    DocumentBuilder::new(fields).fill(&document, false);
}
