//! Checks the arguments of a tool call against the tool's JSON Schema.
//!
//! Invariant: an unknown or invalid argument is rejected with its path and a hint, never ignored.
//! Ignoring it would return a plausible result for a different query.
//!
//! Models often write a value in a slightly different shape. If it has only one reading, it is
//! converted: `5` for `"5"` and a list for its only item, both also in reverse, a name for
//! `{"column": name}`, a list in `value` for `values`, and `null` for an omitted argument.

use rmcp::model::{JsonObject, Tool};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::reply::ToolError;
use crate::error::ApiError;
use crate::request::shown;

/// Returns the schema of an object that has no other properties than these.
pub(super) fn object_schema(required: &[&str], properties: Value) -> Value {
    let mut schema = json!({ "type": "object", "additionalProperties": false });
    schema["properties"] = properties;
    if !required.is_empty() {
        schema["required"] = json!(required);
    }
    schema
}

/// Returns the schema of a string.
pub(super) fn string_schema(description: &str) -> Value {
    json!({ "type": "string", "description": description })
}

/// Returns the schema of an index or an offset.
pub(super) fn index_schema(description: &str) -> Value {
    json!({ "type": "integer", "minimum": 0, "description": description })
}

/// Validates the arguments of a call, and converts them to the tool's own type.
pub(super) fn parse<T: DeserializeOwned>(
    tool: &Tool,
    arguments: JsonObject,
) -> Result<T, ToolError> {
    let valid = conform_object(arguments, &tool.schema_as_json_value(), "")?;
    serde_json::from_value(valid).map_err(|error| ApiError::internal(&error).into())
}

/// Validates a value against its schema. Near misses are converted, such as a number for a string
/// or one item for a list.
fn conform(value: Value, schema: &Value, path: &str) -> Result<Value, ToolError> {
    let invalid = |expected: &str| {
        let hint = schema["description"].as_str().unwrap_or("see the tool's input schema");
        ToolError::invalid(format!("{path} must be {expected}"), hint)
    };
    match (schema["type"].as_str().unwrap_or_default(), value) {
        ("object", Value::Object(arguments)) => conform_object(arguments, schema, path),
        // A bare name stands for an object whose only required field is `column`.
        ("object", name @ Value::String(_)) if schema["required"] == json!(["column"]) => {
            conform(json!({ "column": name }), schema, path)
        }
        // A list of one object stands for that object, and below, a single item for a list.
        ("object", Value::Array(mut items)) if items.len() == 1 => {
            conform(items.swap_remove(0), schema, path)
        }
        ("array", Value::Array(items)) => {
            if let Some(max) = schema["maxItems"].as_u64()
                && items.len() as u64 > max
            {
                return Err(invalid(&format!("a list of at most {max} items")));
            }
            let items = items.into_iter().enumerate();
            items
                .map(|(index, item)| conform(item, &schema["items"], &format!("{path}[{index}]")))
                .collect()
        }
        ("array", item) => conform(Value::Array(vec![item]), schema, path),
        ("string", scalar @ (Value::Number(_) | Value::Bool(_))) => {
            conform(scalar.to_string().into(), schema, path)
        }
        ("string", text @ Value::String(_)) => match schema["enum"].as_array() {
            Some(words) if !words.contains(&text) => {
                let words: Vec<&str> = words.iter().filter_map(Value::as_str).collect();
                Err(invalid(&format!("one of {}", words.join(", "))))
            }
            _ => Ok(text),
        },
        ("integer", value) => {
            let min = schema["minimum"].as_u64().unwrap_or_default();
            let max = schema["maximum"].as_u64().unwrap_or_else(|| u32::MAX.into());
            match value.as_u64().or_else(|| value.as_str()?.parse().ok()) {
                Some(number) if (min..=max).contains(&number) => Ok(Value::from(number)),
                _ => Err(invalid(&format!("an integer from {min} to {max}"))),
            }
        }
        ("boolean", value) => {
            let flag = value.as_bool().or_else(|| value.as_str()?.parse().ok());
            flag.map(Value::from).ok_or_else(|| invalid("true or false"))
        }
        ("object", _) => Err(invalid("one object")),
        _ => Err(invalid("a string")),
    }
}

fn conform_object(
    mut arguments: JsonObject,
    schema: &Value,
    path: &str,
) -> Result<Value, ToolError> {
    let path_of = |name: &str| match path {
        "" => shown(name),
        _ => format!("{path}.{}", shown(name)),
    };

    let properties = &schema["properties"];
    // A list that is given as `value` is accepted as `values`.
    let lacks_values =
        properties.get("values").is_some() && arguments.get("values").is_none_or(Value::is_null);
    if lacks_values && let Some(value @ Value::Array(_)) = arguments.get_mut("value") {
        let list = value.take();
        arguments.insert("values".to_owned(), list);
    }

    let mut valid = JsonObject::new();
    for (name, value) in arguments {
        let Some(property) = properties.get(&name) else {
            let known = properties.as_object().into_iter().flat_map(JsonObject::keys);
            let known: Vec<&str> = known.map(String::as_str).collect();
            let hint = format!("the accepted names are {}", known.join(", "));
            return Err(ToolError::invalid(format!("{} is not an argument", path_of(&name)), hint));
        };
        if !value.is_null() {
            let value = conform(value, property, &path_of(&name))?;
            valid.insert(name, value);
        }
    }

    let mut required =
        schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    if let Some(name) = required.find(|name| !valid.contains_key(*name)) {
        let hint = properties[name]["description"].as_str().unwrap_or("add it");
        return Err(ToolError::invalid(format!("{} is missing", path_of(name)), hint));
    }
    Ok(valid.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn conform_to_example_schema(arguments: Value) -> Result<Value, String> {
        let order = json!({
            "column": { "type": "string" },
            "way": { "type": "string", "enum": ["asc", "desc"] },
        });
        let properties = json!({
            "id": { "type": "string" },
            "limit": { "type": "integer", "minimum": 1, "maximum": 20 },
            "all": { "type": "boolean" },
            "sort": { "type": "array", "maxItems": 2, "items": object_schema(&["column"], order) },
        });
        conform(arguments, &object_schema(&["id"], properties), "").map_err(|error| {
            let result = error.into_result().structured_content.unwrap();
            result["error"].as_str().unwrap().to_owned()
        })
    }

    #[test]
    fn a_value_with_one_reading_is_converted() {
        assert_eq!(
            conform_to_example_schema(
                json!({ "id": 2025, "limit": "20", "all": "true", "sort": "År" })
            ),
            Ok(json!({ "id": "2025", "limit": 20, "all": true, "sort": [{ "column": "År" }] }))
        );
        assert_eq!(
            conform_to_example_schema(json!({ "id": "a", "limit": null })),
            Ok(json!({ "id": "a" }))
        );
    }

    #[test]
    fn an_invalid_argument_is_named_by_its_path() {
        for (arguments, error) in [
            (json!({}), "id is missing"),
            (json!({ "dataset": "a" }), "dataset is not an argument"),
            (json!({ "id": ["a"] }), "id must be a string"),
            (json!({ "id": "a", "limit": 21 }), "limit must be an integer from 1 to 20"),
            (json!({ "id": "a", "limit": -1 }), "limit must be an integer from 1 to 20"),
            (json!({ "id": "a", "all": 1 }), "all must be true or false"),
            (json!({ "id": "a", "sort": [1] }), "sort[0] must be one object"),
            (
                json!({ "id": "a", "sort": ["a", "b", "c"] }),
                "sort must be a list of at most 2 items",
            ),
            (json!({ "id": "a", "sort": ["a", { "by": "b" }] }), "sort[1].by is not an argument"),
            (json!({ "id": "a", "sort": { "way": "up" } }), "sort[0].way must be one of asc, desc"),
        ] {
            assert_eq!(conform_to_example_schema(arguments), Err(error.to_owned()));
        }
    }
}
