//! Reads the types of a collection in OGC API Features from its JSON Schema.

use url::Url;

use super::{FieldType, Fields};
use crate::read::collect::api::{parameter, with_parameters, with_path_end};
use crate::read::collect::document::ServerDocument;
use crate::read::collect::page::members;
use crate::read::collect::{Failure, Server, optional};
use crate::read::json::raw::{self, Members};

/// The standard parameters of a query, which a server may reject elsewhere. Others may be keys.
const QUERY_PARAMETERS: [&str; 10] = [
    "limit",
    "bbox",
    "bbox-crs",
    "datetime",
    "filter",
    "filter-lang",
    "filter-crs",
    "properties",
    "sortby",
    "skipGeometry",
];

pub(super) fn fetch(server: Server<'_>, query: &Url) -> Result<Fields, Failure> {
    let collection = with_path_end(query, &["/items", "/items.json", "/items.geojson"], "");
    let collection = with_parameters(&collection, &QUERY_PARAMETERS.map(|name| (name, "")));
    let collection =
        with_parameters(&collection, &[("f", parameter(query, "f").map_or("", |_| "json"))]);
    let url = with_path_end(&collection, &[], "/schema");
    let response = ServerDocument::fetch(server, url, "application/schema+json, application/json");
    match optional(response.and_then(|response| parse(&response))) {
        // The route is optional, and a server without it may respond with an error or a web page.
        Err(Failure::Content(_) | Failure::Request(Some(500)))
            if !offers_schema(server, collection.clone())? =>
        {
            Ok(Fields::new())
        }
        fields => Ok(fields?.unwrap_or_default()),
    }
}

fn offers_schema(server: Server<'_>, collection: Url) -> Result<bool, Failure> {
    let response = optional(ServerDocument::fetch(server, collection, "application/json"))?;
    Ok(response.is_some_and(|response| {
        let links = members(&response.text).items("links").into_iter().filter_map(Members::of);
        let mut relations = links.map(|link| link.text("rel"));
        relations.any(|name| name.ends_with("/ogc/1.0/schema") || name == "[ogc-rel:schema]")
    }))
}

fn parse(response: &ServerDocument) -> Result<Fields, Failure> {
    let schema = members(&response.text);
    if schema.find("properties").or(schema.find("$schema")).is_none() && !response.has_json_rows() {
        return Err(response.unreadable("the collection's schema"));
    }
    let properties = schema.object("properties").entries.into_iter();
    Ok(properties
        .filter_map(|(name, property)| {
            Some((name.into_owned(), field_type(&Members::of(property)?)?))
        })
        .collect())
}

fn field_type(property: &Members<'_>) -> Option<FieldType> {
    let stated = property.find("type")?;
    let names = raw::items(stated).unwrap_or_else(|| vec![stated]);
    let names: Vec<_> = names.into_iter().map(raw::text).filter(|name| name != "null").collect();
    let [name] = names.as_slice() else { return None };
    Some(match (&**name, &*property.text("format")) {
        ("string", "date-time") => FieldType::Instant,
        ("string", "") => FieldType::Text,
        ("number" | "integer", _) => FieldType::Number,
        ("object", _) => return None,
        _ => FieldType::Other,
    })
}
