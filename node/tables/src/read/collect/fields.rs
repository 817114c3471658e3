//! Reads the types that a server states for the columns of a table.
//!
//! Invariant: a description that is offered but cannot be read fails the run. If none is offered,
//! no column has a stated type.

mod csdl;
mod json_schema;
mod xsd;

use std::collections::HashMap;

use url::Url;

use super::page::members;
use super::{Api, Failure, Server};
use crate::read::json::raw::Members;

/// The distinctions between types that cells alone cannot show.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FieldType {
    Text,
    /// A number with a decimal point, which may be sent as a string.
    Number,
    /// A time with an offset from UTC.
    Instant,
    Other,
}

/// The stated types, by the names of the columns.
pub(super) type Fields = HashMap<String, FieldType>;

/// Returns the stated types for a query, given its first page and that page's URL after redirects.
pub(super) fn fetch(
    api: Api,
    server: Server<'_>,
    query: &Url,
    page_url: &str,
    page: &str,
) -> Result<Fields, Failure> {
    match api {
        Api::OData => csdl::fetch(server, page_url, &members(page)),
        Api::Wfs => xsd::fetch(server, query),
        Api::Features => json_schema::fetch(server, query).map(unless_untyped),
        Api::DataStore => Ok(unless_untyped(of_datastore(&members(page)))),
        // RowStore has only strings, and an ArcGIS layer is described before its first page.
        Api::RowStore | Api::ArcGis | Api::Linked => Ok(Fields::new()),
    }
}

/// Discards a description in which every column is text, as some servers give for untyped data.
fn unless_untyped(fields: Fields) -> Fields {
    if fields.values().all(|kind| *kind == FieldType::Text) { Fields::new() } else { fields }
}

fn of_datastore(page: &Members<'_>) -> Fields {
    let fields = page.object("result").items("fields").into_iter().filter_map(Members::of);
    let describe = |field: Members<'_>| {
        let name = field.text("id");
        let kind = match &*field.first_text(&["type"])? {
            // CKAN adds these columns itself, also to an untyped table.
            "float" | "float4" if name.split(' ').next() == Some("rank") => return None,
            _ if name.starts_with('_') => return None,
            "text" | "varchar" | "bpchar" => FieldType::Text,
            "numeric" | "float" | "float4" | "float8" | "int" | "int2" | "int4" | "int8" => {
                FieldType::Number
            }
            "timestamptz" => FieldType::Instant,
            _ => FieldType::Other,
        };
        Some((name.into_owned(), kind))
    };
    fields.filter_map(describe).collect()
}

/// Returns the types in the description of an ArcGIS layer. Its times are converted separately.
pub(super) fn of_arcgis(fields: &[Members<'_>]) -> Fields {
    let strings = fields.iter().filter(|field| field.text("type") == "esriFieldTypeString");
    strings.map(|field| (field.text("name").into_owned(), FieldType::Text)).collect()
}
