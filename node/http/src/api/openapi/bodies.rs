//! Describes the bodies that have no Rust type: bytes, and JSON that follows another standard.

use serde_json::{Value, json};
use utoipa::PartialSchema as _;
use utoipa::openapi::path::Operation;
use utoipa::openapi::schema::{KnownFormat, SchemaFormat, Type};
use utoipa::openapi::{Components, Content, ObjectBuilder, Ref, RefOr, Schema};

use crate::response::openapi::BYTES;

/// Returns the schema of an object that has these fields, and may have others.
fn open_object(description: &str, required: &[&str], properties: &Value) -> Value {
    json!({
        "type": "object",
        "description": description,
        "required": required,
        "properties": properties,
        "additionalProperties": true,
    })
}

fn standard_schemas() -> [(&'static str, Value); 6] {
    let text = json!({ "type": "string" });
    let count = json!({ "type": "integer" });
    let any_object = json!({ "type": "object", "additionalProperties": true });
    let object_or_null = json!({ "type": ["object", "null"], "additionalProperties": true });
    let list = |items: &Value| json!({ "type": "array", "items": items });

    let column = json!({ "name": text, "type": text, "title": text, "description": text });
    let table = json!({
        "fields": list(&open_object("A column.", &["name"], &column)),
        "missingValues": list(&text),
        "primaryKey": list(&text),
    });

    let feature = json!({ "type": text, "geometry": object_or_null, "properties": any_object });
    let features =
        json!({ "type": text, "features": list(&open_object("A row.", &["type"], &feature)) });

    let entry = json!({ "identifier": text, "title": text, "description": text });
    let catalogue =
        json!({ "conformsTo": text, "dataset": list(&open_object("A dataset.", &[], &entry)) });

    let rows = list(&json!({ "type": "object", "additionalProperties": text }));
    let page = json!({
        "results": rows, "resultCount": count, "limit": count, "offset": count,
        "next": text, "prev": text,
    });
    let forms = json!({
        "description": "A page of rows, a table's metadata, all its rows, or its aliases.",
        "anyOf": [Ref::from_schema_name("RowStorePage"), any_object, rows, list(&text)],
    });

    [
        ("TableSchema", open_object("A Table Schema.", &["fields"], &table)),
        ("FeatureCollection", open_object("Rows as GeoJSON.", &["type", "features"], &features)),
        ("DataJson", open_object("A catalogue in DCAT-US.", &["dataset"], &catalogue)),
        ("RowStorePage", open_object("A page of rows.", &["results", "resultCount"], &page)),
        ("RowStoreForm", forms),
        ("JsonDocument", open_object("A document that another standard defines.", &[], &json!({}))),
    ]
}

/// Adds the schemas that [`replace_placeholders`] refers to.
pub(super) fn add_schemas(components: &mut Components) {
    for (name, schema) in standard_schemas() {
        let schema = serde_json::from_value(schema).expect("these are valid schemas");
        components.schemas.insert(name.to_owned(), schema);
    }
}

/// Removes `default: null` from optional fields, which makes openapi-typescript require them.
pub(super) fn remove_null_defaults(components: &mut Components) {
    for schema in components.schemas.values_mut() {
        let RefOr::T(Schema::Object(object)) = schema else { continue };
        for field in object.properties.values_mut() {
            if let RefOr::T(Schema::Object(field)) = field {
                field.default.take_if(|default| default.is_null());
            }
        }
    }
}

/// Replaces the placeholders in an operation's annotation: `Vec<u8>` and `Object`.
pub(super) fn replace_placeholders(path: &str, operation: &mut Operation) {
    if let Some(RefOr::T(body)) = &mut operation.request_body {
        // These endpoints detect the format of a file, so they accept any bytes.
        if matches!(path, "/api/v1/imports" | "/api/v1/check") {
            body.content.insert(BYTES.to_owned(), Content::new(Some(Vec::<u8>::schema())).into());
        }
        for content in body.content.values_mut() {
            replace_placeholder(content, "JsonDocument");
        }
    }
    for response in operation.responses.responses.values_mut() {
        let RefOr::T(response) = response else { continue };
        for (media_type, content) in &mut response.content {
            replace_placeholder(content, response_schema_name(path, media_type));
        }
    }
}

/// Returns the name of the schema for an `Object` in a response.
fn response_schema_name(path: &str, media_type: &str) -> &'static str {
    if media_type == "application/geo+json" {
        return "FeatureCollection";
    }
    match path {
        "/api/v1/datasets/{id}/schema" | "/api/v1/specifications/{id}/schema.json" => "TableSchema",
        "/data.json" => "DataJson",
        "/rowstore/dataset/{id}" => "RowStorePage",
        "/rowstore/dataset/{id}/{form}" => "RowStoreForm",
        _ => "JsonDocument",
    }
}

/// Replaces a placeholder schema: an array stands for bytes, and an object for `object_name`.
fn replace_placeholder(content: &mut RefOr<Content>, object_name: &str) {
    let RefOr::T(Content { schema: Some(schema), .. }) = content else { return };
    match schema {
        // utoipa describes `Vec<u8>` as an array, but the body is raw bytes.
        RefOr::T(Schema::Array(_)) => {
            let format = SchemaFormat::KnownFormat(KnownFormat::Binary);
            *schema = ObjectBuilder::new().schema_type(Type::String).format(Some(format)).into();
        }
        RefOr::T(Schema::Object(object)) if object.schema_type == Type::Object.into() => {
            *schema = Ref::from_schema_name(object_name).into();
        }
        _ => {}
    }
}
