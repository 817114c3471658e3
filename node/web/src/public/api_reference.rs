//! The page `/api`: the OpenAPI document in readable form, with examples from this node's data.
//!
//! The reference is in English, like the document that it is rendered from.

mod examples;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::response::Response;
use dela_http::app::App;
use maud::{Html, html};
use serde_json::Value;

use crate::PageRequest;

static DOCUMENT: LazyLock<Value> =
    LazyLock::new(|| serde_json::to_value(dela_http::api_description()).unwrap_or_default());

/// Serves the overview, or the entry that `operation` or `type` names.
pub(crate) async fn page(app: App, request: PageRequest) -> Response {
    let has_sql = app.sql.check_available().is_ok();
    let entry = form_urlencoded::parse(request.query.as_bytes())
        .find_map(|(kind, name)| find_entry(&kind, &name));

    let rendering = request.show(app, move |index, frame| {
        if let Some((title, entry)) = entry {
            let main = html! {
                div.wide.api lang="en" {
                    p { a href=(frame.path("/api")) { "HTTP API" } }
                    h1 { (title) }
                    (entry)
                }
            };
            return Ok(frame.in_layout(&title, &html! {}, &main));
        }

        let main = html! {
            div.wide.api lang="en" {
                h1 { "HTTP API" }
                p.lede {
                    "Programs can search, query and publish through this API. To generate a client, "
                    "use the " a href="/api/v1/openapi.json" { "OpenAPI document" } "."
                }
                (examples::section(index, frame, has_sql))
                (reference(&DOCUMENT))
            }
        };
        Ok(frame.in_layout("HTTP API", &html! {}, &main))
    });
    rendering.await
}

fn as_str(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn as_array(list: &Value) -> &[Value] {
    list.as_array().map_or_default(Vec::as_slice)
}

fn object_entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// Shows a description, with its paragraphs and its code spans.
fn prose(description: &Value) -> Html {
    html! {
        @for paragraph in as_str(description).split("\n\n").filter(|paragraph| !paragraph.is_empty()) {
            p {
                @for (index, part) in paragraph.split('`').enumerate() {
                    @if index % 2 == 1 { code { (part) } } @else { (part) }
                }
            }
        }
    }
}

/// Returns each operation, after its method and path.
fn operations(document: &Value) -> impl Iterator<Item = (String, &Value)> {
    object_entries(&document["paths"]).flat_map(|(path, methods)| {
        object_entries(methods).map(move |(method, described)| {
            (format!("{} {path}", method.to_uppercase()), described)
        })
    })
}

fn summary(operation: &Value) -> String {
    as_str(&operation["summary"]).replace('`', "")
}

/// Returns the title and the content of one operation or type.
fn find_entry(kind: &str, name: &str) -> Option<(String, Html)> {
    match kind {
        "operation" => {
            let (route, operation) =
                operations(&DOCUMENT).find(|(_, candidate)| candidate["operationId"] == name)?;
            Some((summary(operation), operation_details(&route, operation)))
        }
        "type" => {
            let schema = DOCUMENT.pointer("/components/schemas")?.get(name)?;
            Some((name.to_owned(), html! { (prose(&schema["description"])) (definition(schema)) }))
        }
        _ => None,
    }
}

fn reference(document: &Value) -> Html {
    let mut by_tag: BTreeMap<&str, Vec<Html>> = BTreeMap::new();
    for (route, operation) in operations(document) {
        let id = as_str(&operation["operationId"]);
        by_tag.entry(as_str(&operation["tags"][0])).or_default().push(html! {
            li id={ "op-" (id) } {
                a href={ "/api?operation=" (id) } { code { (route) } } " " (summary(operation))
            }
        });
    }
    html! {
        h2 { "Reference" }
        (prose(&document["info"]["description"]))
        p.buttons {
            @for tag in by_tag.keys() { a.button.second.topic href={ "#tag-" (tag) } { (tag) } }
            a.button.second href="#types" { "Types" }
        }
        @for (tag, operations) in &by_tag {
            h3.topic id={ "tag-" (tag) } { (tag) }
            ul.entries { @for operation in operations { (operation) } }
        }
        h3 #types { "Types" }
        ul.entries.types {
            @for (name, _) in object_entries(&document["components"]["schemas"]) {
                li id={ "type-" (name) } { a href={ "/api?type=" (name) } { (name) } }
            }
        }
    }
}

fn operation_details(route: &str, operation: &Value) -> Html {
    let parameters = as_array(&operation["parameters"]);
    html! {
        section {
            pre.line { (route) }
            (prose(&operation["description"]))
            @if let Some(role) = operation["security"][0]["token"][0].as_str() {
                p { "It needs a token with the role " code { (role) } "." }
            }
            @if !parameters.is_empty() {
                h2 { "Parameters" }
                dl {
                    @for parameter in parameters {
                        dt {
                            code { (as_str(&parameter["name"])) } " " (type_name(&parameter["schema"]))
                            ", in the " (as_str(&parameter["in"]))
                            @if parameter["required"] == true { ", required" }
                        }
                        dd { (prose(&parameter["description"])) }
                    }
                }
            }
            @if let Some(body) = operation.get("requestBody") { h2 { "Request body" } (body_description(body)) }
            h2 { "Responses" }
            dl {
                @for (status, response) in object_entries(&operation["responses"]) {
                    dt { code { (status) } }
                    dd { (body_description(response)) }
                }
            }
        }
    }
}

fn body_description(body: &Value) -> Html {
    html! {
        (prose(&body["description"]))
        @for (media_type, content) in object_entries(&body["content"]) {
            p { code { (media_type) } ": " (type_name(&content["schema"])) }
        }
    }
}

fn alternatives(schema: &Value) -> Vec<&Value> {
    as_array(&schema["oneOf"]).iter().chain(as_array(&schema["anyOf"])).collect()
}

/// Shows the fields of a type, or else its values.
fn definition(schema: &Value) -> Html {
    let is_required =
        |name: &str| as_array(&schema["required"]).iter().any(|required| required == name);
    html! {
        @if object_entries(&schema["properties"]).next().is_some() {
            dl {
                @for (name, field) in object_entries(&schema["properties"]) {
                    dt { code { (name) } " " (type_name(field)) @if !is_required(name) { ", optional" } }
                    dd { (prose(&field["description"])) }
                }
            }
        } @else if let Some(parts) = schema["allOf"].as_array() {
            @for part in parts {
                @if part.get("$ref").is_some() { p { "All fields of " (type_name(part)) } }
                @else { (definition(part)) }
            }
        } @else if !alternatives(schema).is_empty() {
            p { "One of:" }
            ul { @for alternative in alternatives(schema) { li { (definition(alternative)) } } }
        } @else {
            p { (type_name(schema)) }
        }
    }
}

fn type_name(schema: &Value) -> Html {
    let join_values = |list: &Value| {
        let join_values = as_array(list).iter().map(|word| word.to_string().replace('"', ""));
        join_values.collect::<Vec<_>>().join(" | ")
    };
    html! {
        @if let Some((_, name)) = as_str(&schema["$ref"]).rsplit_once('/') {
            a href={ "/api?type=" (name) } { (name) }
        } @else if let Some(item) = schema.get("items") {
            "list of " (type_name(item))
        } @else if schema["additionalProperties"].is_object() {
            "map of " (type_name(&schema["additionalProperties"]))
        } @else if let Some(values) = schema.get("enum") {
            (join_values(values))
        } @else if schema["format"] == "binary" {
            "bytes"
        } @else {
            // `type` is either a string or a list of strings, so one of these two is empty.
            (as_str(&schema["type"])) (join_values(&schema["type"]))
            @for (index, alternative) in alternatives(schema).into_iter().enumerate() {
                @if index > 0 { " | " } (type_name(alternative))
            }
        }
    }
}
