//! The released HTTP API is still described, and has not grown where that breaks old clients.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{RELEASES, assert_unbroken, snapshot};
use crate::nodes::start_single_node;

/// Keywords that hold prose, limits or permissions, all of which may change.
const FREE_TO_CHANGE: [&str; 12] = [
    "description",
    "summary",
    "title",
    "example",
    "examples",
    "tags",
    "security",
    "deprecated",
    "minimum",
    "maximum",
    "maxItems",
    "maxLength",
];

/// A leaf of a description: the keys that lead to it, and its value.
type Fact = (String, String);

fn collect(value: &Value, path: &str, facts: &mut BTreeSet<Fact>) {
    match value {
        Value::Object(fields) => {
            // Under `properties` the keys are field names, and one may be called `title`.
            let are_names = path.ends_with(" properties");
            for (key, inner) in fields {
                if are_names || !FREE_TO_CHANGE.contains(&key.as_str()) {
                    let path = format!("{path} {key}");
                    facts.insert((path.clone(), String::new()));
                    collect(inner, &path, facts);
                }
            }
        }
        // Order does not matter: parameters are told apart by name, alternatives by their tag.
        Value::Array(elements) => {
            for inner in elements {
                let name = inner.get("name").or(inner.pointer("/properties/kind/enum/0"));
                match name.and_then(Value::as_str) {
                    Some(name) => collect(inner, &format!("{path} {name}"), facts),
                    None => collect(inner, path, facts),
                }
            }
        }
        leaf => drop(facts.insert((path.to_owned(), leaf.to_string()))),
    }
}

fn facts(description: &Value) -> BTreeSet<Fact> {
    let mut facts = BTreeSet::new();
    collect(&description["paths"], "paths", &mut facts);
    collect(&description["components"]["schemas"], "schemas", &mut facts);
    collect(&description["components"]["responses"], "shared responses", &mut facts);
    facts
}

/// Returns the path prefixes of the schemas that are reachable from facts under `keyword`.
fn reachable(facts: &BTreeSet<Fact>, keyword: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    loop {
        let before = found.len();
        for (path, value) in facts {
            if let Some(name) = value.strip_prefix("\"#/components/schemas/")
                && is_within(path, keyword, &found)
            {
                found.insert(format!("schemas {} ", name.trim_end_matches('"')));
            }
        }
        if found.len() == before {
            return found;
        }
    }
}

/// Returns whether a fact lies under `keyword` in an operation, or in one of these schemas.
fn is_within(path: &str, keyword: &str, schemas: &BTreeSet<String>) -> bool {
    (!path.starts_with("schemas ") && path.contains(keyword))
        || schemas.iter().any(|schema| path.starts_with(schema))
}

/// Returns each difference that would break a program written against `released`.
fn breaking_changes(released: &Value, current: &Value) -> Vec<String> {
    let old = facts(released);
    let new = facts(current);
    let responses = reachable(&old, " responses ");
    let requests = reachable(&old, " requestBody ");
    let in_response = |path: &str| is_within(path, " responses ", &responses);
    let existed = |path: &str| old.contains(&(path.to_owned(), String::new()));

    let mut changes = Vec::new();
    for (path, value) in old.difference(&new) {
        if NEVER_EMPTY.iter().any(|parameter| *path == format!("paths {parameter} allowEmptyValue"))
        {
            continue;
        }
        // A request may come to require less.
        if in_response(path)
            || !path.ends_with(" required")
            || path.ends_with(" properties required")
        {
            changes.push(format!("removed: {path} {value}"));
        }
    }

    for (path, value) in new.difference(&old) {
        let (parent, key) = path.rsplit_once(' ').unwrap_or_default();
        let owner = parent.strip_suffix(" properties").unwrap_or_default();
        let is_closed =
            old.contains(&(format!("{owner} additionalProperties"), "false".to_owned()));
        let operation = path.split_once(" parameters ").map(|(operation, _)| operation);

        if key == "enum" && existed(path) && in_response(path) {
            changes.push(format!("new value in a response enum: {path} {value}"));
        } else if is_closed && in_response(path) {
            changes.push(format!("new field in a response that allows none: {path}"));
        } else if key == "required" && value == "true" && operation.is_some_and(existed) {
            changes.push(format!("newly required parameter: {parent}"));
        } else if key == "required"
            && value.starts_with('"')
            && existed(parent)
            && is_within(path, " requestBody ", &requests)
        {
            changes.push(format!("newly required field in a request: {parent} {value}"));
        }
    }
    changes
}

/// The operations whose released ids were duplicates, which is invalid, with their current ids.
const RENAMED_OPERATIONS: [(&str, &str, &str); 5] = [
    ("/api/v1/hidden", "get", "list_hidden"),
    ("/api/v1/insight/agencies", "get", "list_agency_statistics"),
    ("/api/v1/sources", "post", "add_source"),
    ("/api/v1/tokens", "get", "list_tokens"),
    ("/api/v1/tokens", "post", "add_token"),
];

/// Removes the released schemas of bodies that never matched the wire.
///
/// - Files, Parquet, workbooks, signed records and backups were lists of integers. They are bytes.
/// - Rows, SQL results, table schemas, RowStore, `data.json`, `GeoJSON`, JSON-LD and the OpenAPI
///   document itself were objects without any field.
/// - Optional fields had `default: null`, which generators read as always present.
/// - Queries for JSON could get a range of Parquet. Only `rows.parquet` describes that body now.
fn remove_corrected_schemas(value: &mut Value) {
    if value["200"]["content"].get("application/json").is_some()
        && let Some(range) = value.get_mut("206")
    {
        *range = json!({});
    }
    let Value::Object(fields) = value else { return };
    fields.retain(|key, value| key != "default" || !value.is_null());
    let contents = fields.get_mut("content").and_then(Value::as_object_mut);
    for content in contents.into_iter().flat_map(|contents| contents.values_mut()) {
        let schema = &content["schema"];
        if schema["items"]["type"] == "integer" || *schema == json!({"type": "object"}) {
            content["schema"] = json!({});
        }
    }
    fields.values_mut().for_each(remove_corrected_schemas);
}

/// The parameters that no longer take an empty value, which widened what a write deleted or published.
const NEVER_EMPTY: [&str; 7] = [
    "/api/v1/datasets/{id}/files delete parameters edition",
    "/api/v1/datasets/{id}/files delete parameters name",
    "/api/v1/datasets/{id}/links/resume post parameters name",
    "/api/v1/replicas/rules/agencies/{id} delete parameters rule",
    "/api/v1/replicas/rules/datasets/{id} delete parameters rule",
    "/api/v1/sessions delete parameters user",
    "/api/v1/trash/{id}/restore post parameters dataset",
];

/// Returns a released document, without its duplicate operation ids and its wrong schemas.
fn released_document(release: &str, name: &str) -> Value {
    let document = serde_json::from_str(&snapshot(release, name));
    let mut document: Value = document.expect("the snapshot is JSON");
    if name == "openapi.json" {
        remove_corrected_schemas(&mut document);
    }
    for (path, method, id) in RENAMED_OPERATIONS {
        if let Some(item) = document["paths"].get_mut(path) {
            item[method]["operationId"] = json!(id);
        }
    }
    document
}

#[test]
fn the_api_has_no_breaking_change() {
    let node = start_single_node();

    for (path, snapshot) in
        [("/api/v1/openapi.json", "openapi.json"), ("/api/3/openapi.json", "ckan-openapi.json")]
    {
        let current = node.get_json(path);
        for release in RELEASES {
            assert_unbroken(&breaking_changes(&released_document(release, snapshot), &current));
        }
    }
}

/// The JSON pointer to the parameters of a search. In a pointer, `~1` is a slash.
const SEARCH_PARAMETERS: &str = "/paths/~1api~1v1~1datasets/get/parameters";

/// Edits one place in the first release's document, and returns the first breaking change.
fn breaking_change_after(pointer: &str, edit: impl FnOnce(&mut Value)) -> Option<String> {
    let released = released_document(RELEASES[0], "openapi.json");
    let mut current = released.clone();
    edit(current.pointer_mut(pointer).expect("the place exists"));
    breaking_changes(&released, &current).into_iter().next()
}

fn breaking_change_after_appending(pointer: &str, added: Value) -> Option<String> {
    breaking_change_after(pointer, |list| list.as_array_mut().expect("it is a list").push(added))
}

fn breaking_change_after_new_field_in(schema: &str) -> Option<String> {
    let fields = format!("/components/schemas/{schema}/properties");
    breaking_change_after(&fields, |fields| fields["later"] = json!({"type": "string"}))
}

#[test]
fn a_removed_path_parameter_field_or_value_is_a_breaking_change() {
    // In a JSON pointer, `~1` is a slash.
    for pointer in [
        "/paths/~1api~1v1~1status",
        "/paths/~1api~1v1~1datasets/post",
        &format!("{SEARCH_PARAMETERS}/0"),
        "/components/schemas/DatasetSummary/properties/title",
        "/components/schemas/Status/required/0",
        "/components/schemas/Sort/enum/0",
    ] {
        let change = breaking_change_after(pointer, |value| *value = json!({})).expect(pointer);

        assert!(change.starts_with("removed"), "{pointer}: {change}");
    }
}

#[test]
fn a_new_field_breaks_only_a_response_that_allows_no_further_fields() {
    for closed_schema in ["NodePolicy", "HiddenList"] {
        let change = breaking_change_after_new_field_in(closed_schema).expect(closed_schema);
        assert!(change.starts_with("new field in "), "{closed_schema}: {change}");
    }

    assert_eq!(breaking_change_after_new_field_in("Status"), None);
}

#[test]
fn a_new_enum_value_breaks_only_a_response() {
    for in_response in ["/components/schemas/NodeState/enum", "/components/schemas/HealthPart/enum"]
    {
        let change =
            breaking_change_after_appending(in_response, json!("later")).expect(in_response);
        assert!(change.starts_with("new value"), "{in_response}: {change}");
    }

    let in_request = "/components/schemas/Sort/enum";
    assert_eq!(breaking_change_after_appending(in_request, json!("later")), None);
}

#[test]
fn a_request_may_gain_only_optional_input() {
    let required_fields = "/components/schemas/NewDataset/required";
    let required = json!({"name": "later", "required": true});
    let optional = json!({"name": "later", "required": false});

    let by_field = breaking_change_after_appending(required_fields, json!("iri")).unwrap();
    let by_parameter = breaking_change_after_appending(SEARCH_PARAMETERS, required).unwrap();

    assert!(by_field.starts_with("newly required field"), "{by_field}");
    assert!(by_parameter.starts_with("newly required parameter"), "{by_parameter}");
    assert_eq!(breaking_change_after_appending(SEARCH_PARAMETERS, optional), None);
}
