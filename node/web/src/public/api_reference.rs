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
        .find_map(|(kind, name)| entry(&kind, &name));

    let shown = request.show(app, move |index, frame| {
        if let Some((title, entry)) = entry {
            let main = html! {
                div.wide.api lang="en" {
                    p { a href=(frame.path("/api")) { "HTTP API" } }
                    h1 { (title) }
                    (entry)
                }
            };
            return Ok(frame.around(&title, &html! {}, &main));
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
        Ok(frame.around("HTTP API", &html! {}, &main))
    });
    shown.await
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or_default(Vec::as_slice)
}

fn fields(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// Shows a description, with its paragraphs and its code spans.
fn prose(description: &Value) -> Html {
    html! {
        @for paragraph in text(description).split("\n\n").filter(|paragraph| !paragraph.is_empty()) {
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
    fields(&document["paths"]).flat_map(|(path, methods)| {
        fields(methods).map(move |(method, described)| {
            (format!("{} {path}", method.to_uppercase()), described)
        })
    })
}

fn summary(operation: &Value) -> String {
    text(&operation["summary"]).replace('`', "")
}

/// Returns the title and the content of one operation or type.
fn entry(kind: &str, name: &str) -> Option<(String, Html)> {
    match kind {
        "operation" => {
            let (route, found) =
                operations(&DOCUMENT).find(|(_, described)| described["operationId"] == name)?;
            Some((summary(found), operation(&route, found)))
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
    for (route, described) in operations(document) {
        let id = text(&described["operationId"]);
        by_tag.entry(text(&described["tags"][0])).or_default().push(html! {
            li id={ "op-" (id) } {
                a href={ "/api?operation=" (id) } { code { (route) } } " " (summary(described))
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
            @for (name, _) in fields(&document["components"]["schemas"]) {
                li id={ "type-" (name) } { a href={ "/api?type=" (name) } { (name) } }
            }
        }
    }
}

fn operation(route: &str, operation: &Value) -> Html {
    let parameters = items(&operation["parameters"]);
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
                            code { (text(&parameter["name"])) } " " (type_name(&parameter["schema"]))
                            ", in the " (text(&parameter["in"]))
                            @if parameter["required"] == true { ", required" }
                        }
                        dd { (prose(&parameter["description"])) }
                    }
                }
            }
            @if let Some(body) = operation.get("requestBody") { h2 { "Request body" } (content(body)) }
            h2 { "Responses" }
            dl {
                @for (status, response) in fields(&operation["responses"]) {
                    dt { code { (status) } }
                    dd { (content(response)) }
                }
            }
        }
    }
}

fn content(body: &Value) -> Html {
    html! {
        (prose(&body["description"]))
        @for (media_type, content) in fields(&body["content"]) {
            p { code { (media_type) } ": " (type_name(&content["schema"])) }
        }
    }
}

fn alternatives(schema: &Value) -> Vec<&Value> {
    items(&schema["oneOf"]).iter().chain(items(&schema["anyOf"])).collect()
}

/// Shows the fields of a type, or else its values.
fn definition(schema: &Value) -> Html {
    let is_required =
        |name: &str| items(&schema["required"]).iter().any(|required| required == name);
    html! {
        @if fields(&schema["properties"]).next().is_some() {
            dl {
                @for (name, field) in fields(&schema["properties"]) {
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
    let words = |list: &Value| {
        let words = items(list).iter().map(|word| word.to_string().replace('"', ""));
        words.collect::<Vec<_>>().join(" | ")
    };
    html! {
        @if let Some((_, name)) = text(&schema["$ref"]).rsplit_once('/') {
            a href={ "/api?type=" (name) } { (name) }
        } @else if let Some(item) = schema.get("items") {
            "list of " (type_name(item))
        } @else if schema["additionalProperties"].is_object() {
            "map of " (type_name(&schema["additionalProperties"]))
        } @else if let Some(values) = schema.get("enum") {
            (words(values))
        } @else if schema["format"] == "binary" {
            "bytes"
        } @else {
            // `type` is either a string or a list of strings, so one of these two is empty.
            (text(&schema["type"])) (words(&schema["type"]))
            @for (index, alternative) in alternatives(schema).into_iter().enumerate() {
                @if index > 0 { " | " } (type_name(alternative))
            }
        }
    }
}
