//! Parses a JSON request body. An error names the field, and shows a right value for it.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::error::{ApiError, ApiResult, HINT_API, Kind, shown};

const TEXT: &str = r#""Badplatser", or {"text": "Badplatser", "language": "sv"}"#;

/// A right value for the fields whose type does not show one.
const EXAMPLES: [(&str, &str); 14] = [
    ("title", TEXT),
    ("description", TEXT),
    ("text", TEXT),
    ("keyword", r#"["bad", "vatten"]"#),
    ("add_keyword", r#"["bad", "vatten"]"#),
    ("remove_keyword", r#"["bad", "vatten"]"#),
    ("theme", r#"["ENVI"]"#),
    ("licence", r#""CC0-1.0""#),
    ("frequency", r#""monthly""#),
    ("access_rights", r#""public""#),
    ("distribution", r#"[{"access_url": "https://data.example.org/bad.csv"}]"#),
    ("add_distribution", r#"[{"access_url": "https://data.example.org/bad.csv"}]"#),
    ("role", r#""publish""#),
    ("until", r#""2030-12-31""#),
];

/// A right value for other fields, by the words in which serde names the type that it expected.
const EXAMPLES_BY_TYPE: [(&str, &str); 6] = [
    ("expected a string", r#""text""#),
    ("expected a boolean", "true"),
    ("expected u", "10"),
    ("expected a sequence", "[…]"),
    ("expected a map", "{…}"),
    ("expected struct", "{…}"),
];

/// Parses a JSON object. Invalid syntax gets status 400, and JSON of the wrong shape gets 422.
pub fn json<T: DeserializeOwned>(bytes: &[u8]) -> ApiResult<T> {
    // PowerShell and Notepad begin a file with a byte order mark.
    let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    // serde would also accept an array for a struct, and give its missing fields their defaults.
    let first_byte = bytes.trim_ascii_start().first();
    let starts_other_json_value =
        first_byte.is_some_and(|byte| b"[\"0123456789-tfn".contains(byte));
    if starts_other_json_value {
        return Err(ApiError::new(
            Kind::BadContent,
            "the request body is not a JSON object",
            HINT_API,
        ));
    }

    let mut reader = serde_json::Deserializer::from_slice(bytes);
    let value = serde_path_to_error::deserialize(&mut reader)
        .map_err(|error| parse_error(&error.path().to_string(), error.inner()))?;
    reader.end().map_err(|error| parse_error("", &error))?;
    Ok(value)
}

/// Returns whether a body is a JSON object that is not JSON-LD. It may have invalid syntax.
pub(crate) fn is_plain_object(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_start_matches('\u{feff}').trim_start();
    let Ok(fields) = serde_json::from_str::<Map<String, Value>>(text) else {
        // TriG can begin with a brace too.
        let begins_with_key =
            text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with(['"', '\'']));
        let has_json_ld_keyword = text.contains("\"@");
        return begins_with_key && !has_json_ld_keyword;
    };
    let is_json_ld_key = |name: &String| name.starts_with('@') || name.contains(':');
    !fields.keys().any(is_json_ld_key)
}

/// `path` leads to the value that could not be read, such as `distribution[0].format`.
fn parse_error(path: &str, error: &serde_json::Error) -> ApiError {
    let line = u64::try_from(error.line()).ok();
    let reason = error.to_string();
    if !error.is_data() {
        let hint = r#"put names and texts in double quotes, as in {"title": "Badplatser"}"#;
        return ApiError::new(Kind::BadRequest, format!("invalid JSON: {reason}"), hint)
            .at_line(line);
    }

    let path = path.trim_matches('.');
    let is_unknown_field = reason.starts_with("unknown field");
    let detail = if path.is_empty() || is_unknown_field {
        format!("invalid JSON: {reason}")
    } else {
        format!("invalid JSON in the field `{}`: {reason}", shown(path))
    };
    let hint = if is_unknown_field { None } else { example_hint(path, &reason) };
    ApiError::new(Kind::BadContent, detail, hint.as_deref().unwrap_or(HINT_API)).at_line(line)
}

/// Returns a hint with a valid value for the field at `path`, chosen by its name or else by its type.
fn example_hint(path: &str, reason: &str) -> Option<String> {
    let top_level_field = match path.split(['.', '[']).next() {
        Some(name) if !name.is_empty() => name,
        // The path of a missing field is empty, so its name comes from serde's message.
        _ => reason.strip_prefix("missing field `")?.split('`').next()?,
    };

    let hint =
        |name: &str, example: &str| format!("a right value for `{}` is {example}", shown(name));
    if let Some((name, example)) = EXAMPLES.iter().find(|(name, _)| *name == top_level_field) {
        return Some(hint(name, example));
    }
    let (_, example) = EXAMPLES_BY_TYPE.iter().find(|(expected, _)| reason.contains(expected))?;
    Some(hint(path, example))
}
