//! The responses that several operations share, for the OpenAPI document.

use std::collections::BTreeMap;

use utoipa::openapi::{Content, ObjectBuilder, RefOr, Response, ResponseBuilder, Schema};
use utoipa::{IntoResponses, PartialSchema as _};

use super::workbook;

type Responses = BTreeMap<String, RefOr<Response>>;

const PARQUET: &str = "application/vnd.apache.parquet";

/// Describes the response with a status, whose body has one of `media_types`.
fn response(status: u16, description: &str, media_types: &[&str]) -> (String, RefOr<Response>) {
    let mut response = ResponseBuilder::new().description(description);
    for media_type in media_types {
        let schema: RefOr<Schema> = match *media_type {
            PARQUET | workbook::MEDIA_TYPE => Vec::<u8>::schema(),
            json if json.ends_with("/json") || json.ends_with("+json") => {
                ObjectBuilder::new().into()
            }
            _ => String::schema(),
        };
        response = response.content(*media_type, Content::new(Some(schema)));
    }
    (status.to_string(), response.build().into())
}

/// The response to a conditional request whose copy is current.
pub(crate) struct NotModified;

impl IntoResponses for NotModified {
    fn responses() -> Responses {
        let description = "Not modified, according to `If-None-Match` or `If-Modified-Since`";
        [response(304, description, &[])].into()
    }
}

/// A catalogue in any RDF format.
pub(crate) struct RdfCatalogue;

impl IntoResponses for RdfCatalogue {
    fn responses() -> Responses {
        let media_types = [
            "application/rdf+xml",
            "text/turtle",
            "application/ld+json",
            "application/n-triples",
            "application/n-quads",
            "application/trig",
        ];
        [response(200, "The catalogue, or the requested page of it", &media_types)].into()
    }
}

/// A table as Parquet, with range requests.
pub(crate) struct ParquetTable;

impl IntoResponses for ParquetTable {
    fn responses() -> Responses {
        BTreeMap::from([
            response(200, "The table", &[PARQUET]),
            response(206, "The requested range of the whole table as Parquet", &[PARQUET]),
            response(304, "The whole table as Parquet matches `If-None-Match`", &[]),
        ])
    }
}

/// The result of a table query, in any format.
pub(crate) struct MatchingRows;

impl IntoResponses for MatchingRows {
    fn responses() -> Responses {
        let media_types = [
            "application/json",
            "text/csv",
            "application/geo+json",
            "application/x-ndjson",
            PARQUET,
            workbook::MEDIA_TYPE,
        ];
        let mut responses = ParquetTable::responses();
        responses.extend([response(200, "The matching rows", &media_types)]);
        responses
    }
}
