//! Parsing of CKAN action arguments from a query string, a form or a JSON object.
//!
//! Clients encode values in many ways, such as numbers as strings and lists as JSON inside a
//! string. This module converts them to the types that the actions need.

use axum::body::Bytes;
use axum::http::HeaderMap;
use serde_json::{Map, Value};

use crate::ckan_query::failure::Failure;
use crate::request::{media_type, shown};

/// The maximum number of arguments. No CKAN action has more than about twenty.
const ARGUMENTS_MAX: usize = 256;

/// The arguments of an action.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Arguments(Map<String, Value>);

impl Arguments {
    /// Reads the arguments in the query string and in the body. CKAN ignores one of the two; here
    /// both count, and they must not contradict each other.
    pub(super) fn read(headers: &HeaderMap, query: &str, body: &Bytes) -> Result<Self, Failure> {
        let Self(mut arguments) = Self::of_pairs(query.as_bytes())?;
        let Self(in_body) = Self::of_body(headers, body)?;
        for (name, value) in in_body {
            if arguments.get(&name).is_some_and(|in_url| as_text(in_url) != as_text(&value)) {
                return Err(Failure::BadRequest(format!(
                    "{} has different values in the URL and in the body",
                    shown(&name)
                )));
            }
            arguments.insert(name, value);
        }
        Ok(Self(arguments))
    }

    fn of_body(headers: &HeaderMap, body: &Bytes) -> Result<Self, Failure> {
        let is_form = media_type(headers) == Some("application/x-www-form-urlencoded");
        // Many clients send JSON with the media type of a form.
        let looks_like_json = body.trim_ascii_start().starts_with(b"{");
        if body.is_empty() || (is_form && !looks_like_json) {
            return Self::of_pairs(body);
        }
        let invalid = |why: &str| Err(Failure::BadRequest(format!("JSON Error: {why}")));
        if media_type(headers).is_some_and(|found| found.starts_with("multipart/")) {
            return invalid("multipart forms are not supported; send JSON");
        }
        match serde_json::from_slice(body) {
            Ok(Value::Object(object)) => Ok(Self(object)),
            Ok(_) => invalid("the data decoded from JSON needs to be a dictionary"),
            Err(error) => invalid(&format!("Error decoding JSON data. Error: {error}")),
        }
    }

    /// Reads a query string or a form.
    pub(super) fn of_pairs(encoded: &[u8]) -> Result<Self, Failure> {
        let mut arguments = Map::new();
        for (number, (name, value)) in form_urlencoded::parse(encoded).enumerate() {
            if number >= ARGUMENTS_MAX {
                return Err(Failure::BadRequest(format!("more than {ARGUMENTS_MAX} arguments")));
            }
            let value = Value::String(value.into_owned());
            // A repeated name becomes a list of its values.
            match arguments.get_mut(&*name) {
                None => drop(arguments.insert(name.into_owned(), value)),
                Some(Value::Array(values)) => values.push(value),
                Some(first) => *first = Value::Array(vec![first.take(), value]),
            }
        }
        Ok(Self(arguments))
    }

    /// Returns the arguments that have a value. Forms and clients send unset ones as empty or null.
    pub(super) fn with_values(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value)).filter(|(_, value)| is_set(value))
    }

    /// Returns an argument as it was sent, if it has a value.
    pub(super) fn value(&self, name: &str) -> Option<&Value> {
        self.0.get(name).filter(|value| is_set(value))
    }

    /// Returns a text that has two names. If both are given, they must agree.
    pub(super) fn text_or_alias(
        &self,
        name: &'static str,
        alias: &'static str,
    ) -> Result<Option<String>, Failure> {
        match (self.text(name)?, self.text(alias)?) {
            (Some(by_name), Some(by_alias)) if by_name != by_alias => {
                Err(Failure::Validation(name, format!("Give either {name} or {alias}")))
            }
            (by_name, by_alias) => Ok(by_name.or(by_alias)),
        }
    }

    /// Returns a string argument. An empty string counts as absent.
    pub(super) fn text(&self, name: &'static str) -> Result<Option<String>, Failure> {
        match self.value(name) {
            Some(Value::Array(_) | Value::Object(_)) => {
                Err(Failure::Validation(name, "Must be a Unicode string value".to_owned()))
            }
            value => Ok(value.map(as_text)),
        }
    }

    /// Returns a required string argument.
    pub(super) fn required(&self, name: &'static str) -> Result<String, Failure> {
        self.text(name)?.ok_or_else(|| Failure::missing(name))
    }

    /// Returns a list argument, which may be a list, a JSON list in a string, or words separated by
    /// commas or spaces.
    pub(super) fn list(&self, name: &'static str) -> Result<Vec<String>, Failure> {
        let not_a_list = || Failure::Validation(name, "Must be a list of strings".to_owned());
        let values = match self.0.get(name) {
            None | Some(Value::Null) => return Ok(Vec::new()),
            Some(Value::Array(values)) => values.clone(),
            Some(Value::String(text)) if text.trim_start().starts_with('[') => {
                serde_json::from_str(text).map_err(|_| not_a_list())?
            }
            Some(Value::String(text)) => {
                let words = text.split([',', ' ']).filter(|word| !word.is_empty());
                return Ok(words.map(str::to_owned).collect());
            }
            Some(_) => return Err(not_a_list()),
        };
        let texts = values.into_iter().map(|value| match value {
            Value::String(text) => Ok(text),
            _ => Err(not_a_list()),
        });
        texts.collect()
    }

    /// Returns the values of a repeatable argument, without splitting them.
    pub(super) fn texts(&self, name: &'static str) -> Result<Vec<String>, Failure> {
        match self.0.get(name) {
            Some(Value::Array(_)) => self.list(name),
            Some(Value::String(text)) if text.trim_start().starts_with("[\"") => self.list(name),
            _ => Ok(self.text(name)?.into_iter().collect()),
        }
    }

    /// Returns column names, which may contain spaces, from a list or a comma-separated string.
    pub(super) fn columns(&self, name: &'static str) -> Result<Vec<String>, Failure> {
        let texts = self.texts(name)?;
        let names = texts.iter().flat_map(|text| text.split(',')).map(str::trim);
        Ok(names.filter(|name| !name.is_empty()).map(str::to_owned).collect())
    }

    /// Returns an object, which may be encoded as JSON in a string. Returns `None` for any other
    /// value.
    pub(super) fn object(&self, name: &str) -> Option<Map<String, Value>> {
        match self.0.get(name)? {
            Value::Object(object) => Some(object.clone()),
            Value::String(text) => serde_json::from_str(text).ok(),
            _ => None,
        }
    }

    /// Returns the arguments as a query string, with one of them replaced.
    pub(super) fn query_with(&self, changed: &str, value: &str) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, value) in self.with_values().filter(|(name, _)| *name != changed) {
            query.append_pair(name, &as_text(value));
        }
        query.append_pair(changed, value).finish()
    }

    /// Returns a natural number.
    pub(super) fn natural_number(&self, name: &'static str) -> Result<Option<usize>, Failure> {
        let Some(text) = self.text(name)? else { return Ok(None) };
        let number = text.trim().parse().map_err(|_| {
            let why = if text.trim().parse::<i64>().is_ok() {
                "Must be a natural number".to_owned()
            } else {
                format!("Invalid integer: {}", shown(&text))
            };
            Failure::Validation(name, why)
        });
        number.map(Some)
    }

    /// Returns a Boolean argument, in any of the spellings that CKAN accepts.
    pub(super) fn flag(&self, name: &'static str, default: bool) -> Result<bool, Failure> {
        let Some(text) = self.text(name)? else { return Ok(default) };
        match text.trim().to_ascii_lowercase().as_str() {
            "true" | "yes" | "on" | "y" | "t" | "1" => Ok(true),
            "false" | "no" | "off" | "n" | "f" | "0" => Ok(false),
            _ => {
                let why = format!("String is not true/false: {}", shown(&text));
                Err(Failure::Validation(name, why))
            }
        }
    }
}

fn is_set(value: &Value) -> bool {
    !value.is_null() && value.as_str() != Some("")
}

/// Returns a string without quotation marks, and any other value as JSON.
pub(super) fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;
    use axum::http::header::CONTENT_TYPE;

    use super::*;

    fn posted(media_type: &'static str, query: &str, body: &'static str) -> Arguments {
        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        let body = Bytes::from_static(body.as_bytes());
        Arguments::read(&headers, query, &body).unwrap()
    }

    const JSON: &str = "application/json";
    const FORM: &str = "application/x-www-form-urlencoded";

    fn from_body(media_type: &'static str, body: &'static str) -> Arguments {
        posted(media_type, "", body)
    }

    /// Returns the field and the message of a validation error.
    fn validation_error<T: core::fmt::Debug>(result: Result<T, Failure>) -> (String, String) {
        match result {
            Err(Failure::Validation(field, message)) => (field.to_owned(), message),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn arguments_are_read_from_the_query() {
        let query = "q=a+b&fq=x&fq=y&rows=5&facet.field=[\"tags\",\"groups\"]&facet=False";

        let arguments = Arguments::read(&HeaderMap::new(), query, &Bytes::new()).unwrap();

        assert_eq!(arguments.text("q").unwrap().as_deref(), Some("a b"));
        assert_eq!(arguments.texts("fq").unwrap(), ["x", "y"]);
        assert_eq!(arguments.natural_number("rows").unwrap(), Some(5));
        assert_eq!(arguments.list("facet.field").unwrap(), ["tags", "groups"]);
        let default = true;
        assert!(!arguments.flag("facet", default).unwrap());
    }

    #[test]
    fn arguments_are_read_from_a_json_body() {
        let arguments = from_body(JSON, r#"{"rows":5,"fq_list":["a"],"x":null}"#);

        assert_eq!(arguments.natural_number("rows").unwrap(), Some(5));
        assert_eq!(arguments.texts("fq_list").unwrap(), ["a"]);
        assert_eq!(arguments.text("x").unwrap(), None);
    }

    #[test]
    fn a_post_may_have_its_arguments_anywhere_whatever_its_media_type() {
        for (media_type, query, body) in
            [(FORM, "", "q=a"), (FORM, "", r#"{"q":"a"}"#), (JSON, "q=a", "")]
        {
            let arguments = posted(media_type, query, body);
            assert_eq!(arguments.text("q").unwrap().as_deref(), Some("a"));
        }
    }

    #[test]
    fn an_invalid_number_is_explained() {
        let arguments = from_body(JSON, r#"{"rows":-1,"start":"x"}"#);

        let (_, negative) = validation_error(arguments.natural_number("rows"));
        let (_, not_a_number) = validation_error(arguments.natural_number("start"));

        assert_eq!(negative, "Must be a natural number");
        assert_eq!(not_a_number, "Invalid integer: x");
    }

    #[test]
    fn an_invalid_argument_is_named_in_the_error() {
        let arguments = from_body(JSON, r#"{"q":{},"facet":"?"}"#);

        let (text_field, _) = validation_error(arguments.text("q"));
        let (flag_field, _) = validation_error(arguments.flag("facet", true));

        assert_eq!(text_field, "q");
        assert_eq!(flag_field, "facet");
    }

    #[test]
    fn a_json_body_must_be_an_object() {
        for body in ["[1]", "{"] {
            let refused = Arguments::read(&HeaderMap::new(), "", &Bytes::from(body));
            assert!(matches!(refused, Err(Failure::BadRequest(_))), "{body}");
        }
    }
}
