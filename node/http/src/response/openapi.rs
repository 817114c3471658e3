//! The responses that several operations share, for the OpenAPI document.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use utoipa::openapi::{Content, ObjectBuilder, Ref, RefOr, Response, ResponseBuilder, Schema};
use utoipa::{IntoResponses, PartialSchema as _, ToSchema};

use super::workbook;

type Responses = BTreeMap<String, RefOr<Response>>;

/// The media type of any binary body. Generators of clients know no other.
pub(crate) const BYTES: &str = "application/octet-stream";

const PARQUET: &str = "application/vnd.apache.parquet";

/// Describes the response with a status, whose body has one of `media_types`.
fn response(status: u16, description: &str, media_types: &[&str]) -> (String, RefOr<Response>) {
    let mut response = ResponseBuilder::new().description(description);
    for media_type in media_types {
        let schema: RefOr<Schema> = match *media_type {
            BYTES | PARQUET | workbook::MEDIA_TYPE => Vec::<u8>::schema(),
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
            response(200, "The table", &[PARQUET, BYTES]),
            response(206, "The requested range of the whole table as Parquet", &[PARQUET, BYTES]),
            response(304, "The result matches `If-None-Match`", &[]),
        ])
    }
}

/// A table as a workbook.
pub(crate) struct WorkbookTable;

impl IntoResponses for WorkbookTable {
    fn responses() -> Responses {
        let mut responses = NotModified::responses();
        responses.extend([response(200, "The matching rows", &[workbook::MEDIA_TYPE, BYTES])]);
        responses
    }
}

fn text_table(media_type: &str) -> Responses {
    let mut responses = NotModified::responses();
    responses.extend([
        response(200, "The matching rows", &[media_type]),
        response(206, "The requested range of them", &[media_type]),
    ]);
    responses
}

/// A table as CSV.
pub(crate) struct CsvTable;

impl IntoResponses for CsvTable {
    fn responses() -> Responses {
        text_table("text/csv")
    }
}

/// A table as `GeoJSON`.
pub(crate) struct GeoJsonTable;

impl IntoResponses for GeoJsonTable {
    fn responses() -> Responses {
        text_table("application/geo+json")
    }
}

/// The result of a table query, in any format. `Page` is its JSON body.
pub(crate) struct MatchingRows<Page>(PhantomData<Page>);

impl<Page: ToSchema> IntoResponses for MatchingRows<Page> {
    fn responses() -> Responses {
        let media_types = [
            "application/json",
            "text/csv",
            "application/geo+json",
            "application/x-ndjson",
            PARQUET,
            workbook::MEDIA_TYPE,
        ];
        let (status, mut rows) = response(200, "The matching rows", &media_types);
        if let RefOr::T(rows) = &mut rows {
            let page = Content::new(Some(Ref::from_schema_name(Page::name())));
            rows.content.insert("application/json".to_owned(), page.into());
        }
        let mut responses = ParquetTable::responses();
        responses.insert(status, rows);
        // A body here would become part of the type of every JSON result in TypeScript.
        responses.extend([response(206, "A range of a Parquet file, as at `rows.parquet`", &[])]);
        responses
    }
}
