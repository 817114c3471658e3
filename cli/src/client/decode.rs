//! Decodes responses that contain enum values or fields added by a later version.
//!
//! The API's types are shared with the node, which must stay strict about requests, and their
//! enums are exhaustive. So the JSON is adapted instead of the types: unknown fields are
//! removed, and an unknown value is replaced by a placeholder and reported.
//!
//! Invariant: every replaced value is reported, and any other mismatch is still an error.

use std::collections::BTreeSet;

use serde::de::DeserializeOwned;
use serde_json::{Error, Value};

/// The most places in a response's schema that may need adapting. Each costs a few more decoding
/// passes; the largest response type has a dozen enum fields.
const REPAIRS_MAX: usize = 64;

/// An enum's placeholder is the first of these values that it has, or else its first value. They
/// are the cautious choices: none implies that something is healthy, confirmed or decided.
const PLACEHOLDERS: [&str; 12] = [
    "unknown",
    "unchecked",
    "impaired",
    "stale",
    "failing",
    "failed",
    "suspended",
    "changed",
    "open",
    "seen",
    "error",
    "read",
];

/// An enum value in a response that this version does not know.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct UnknownValue {
    /// Its position in the response, as a JSON pointer: `/agencies/3/state`.
    pub pointer: String,
    /// The value that the node sent.
    pub value: String,
}

/// Decodes `json`, and also returns the unknown enum values that were replaced by placeholders.
pub(super) fn decode<T: DeserializeOwned>(json: &str) -> Result<(T, Vec<UnknownValue>), Error> {
    let mut last_error = match serde_json::from_str(json) {
        Ok(value) => return Ok((value, Vec::new())),
        Err(error) => error,
    };
    let is_repairable = Mismatch::from_error(&last_error).is_some();
    if !is_repairable {
        return Err(last_error);
    }

    // serde stops at the first unknown field or variant, so each attempt repairs one.
    let mut document: Value = serde_json::from_str(json)?;
    let mut unknown_values = Vec::new();
    for _ in 0..=REPAIRS_MAX {
        match T::deserialize(&document) {
            Ok(value) => return Ok((value, unknown_values)),
            Err(error) => last_error = error,
        }
        let Some(mismatch) = Mismatch::from_error(&last_error) else { break };
        let Some(path) = mismatch.locate::<T>(&document) else { break };
        mismatch.repair(&mut document, &path, &mut unknown_values);
    }
    Err(last_error)
}

/// One step from a JSON value to a value inside it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Field(String),
    /// Every element of an array: they all have the same type.
    Elements,
}

/// An enum value or field name that serde rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Mismatch {
    is_field_name: bool,
    found: String,
    expected: Vec<String>,
}

impl Mismatch {
    /// Parses serde's message, which is the only form in which it gives these details.
    fn from_error(error: &Error) -> Option<Self> {
        // The message has the form "unknown variant `found`, expected one of `a`, `b`".
        let message = error.to_string();
        let (is_field_name, details) = match message.strip_prefix("unknown field `") {
            Some(details) => (true, details),
            None => (false, message.strip_prefix("unknown variant `")?),
        };
        let (found, expected_list) = details.rsplit_once("`, expected ")?;
        let names_in_backticks = expected_list.split('`').skip(1).step_by(2);
        let expected = names_in_backticks.map(str::to_owned).collect();
        Some(Self { is_field_name, found: found.to_owned(), expected })
    }

    /// Returns the path of the rejected value, or of the object with the rejected field.
    ///
    /// serde gives no position inside flattened structs, and the same text may also be a title.
    fn locate<T: DeserializeOwned>(&self, document: &Value) -> Option<Vec<Step>> {
        let mut candidates = BTreeSet::new();
        self.find_candidates(document, &mut Vec::new(), &mut candidates);

        // Each candidate is marked in turn: at the right one, the error repeats the mark.
        let marked = Self { found: format!("{}\0", self.found), ..self.clone() };
        for path in candidates.into_iter().take(REPAIRS_MAX) {
            let mut probe = document.clone();
            visit(&mut probe, &path, "", &mut |value, _| self.mark(value, &marked.found));
            if let Err(error) = T::deserialize(&probe)
                && Self::from_error(&error).as_ref() == Some(&marked)
            {
                return Some(path);
            }
        }
        None
    }

    /// Collects the paths at which the unknown name occurs. All elements of an array share one
    /// path.
    fn find_candidates(
        &self,
        value: &Value,
        path: &mut Vec<Step>,
        candidates: &mut BTreeSet<Vec<Step>>,
    ) {
        if self.occurs_in(value) {
            candidates.insert(path.clone());
        }

        let mut descend = |step: Step, child: &Value| {
            path.push(step);
            self.find_candidates(child, path, candidates);
            path.pop();
        };
        match value {
            Value::Object(fields) => {
                for (name, child) in fields {
                    descend(Step::Field(name.clone()), child);
                }
            }
            Value::Array(elements) => {
                for child in elements {
                    descend(Step::Elements, child);
                }
            }
            _ => {}
        }
    }

    fn occurs_in(&self, value: &Value) -> bool {
        if self.is_field_name { value.get(&self.found).is_some() } else { *value == *self.found }
    }

    /// Replaces the unknown name with `mark`, whether it is the value itself or the name of a
    /// field.
    fn mark(&self, value: &mut Value, marker: &str) {
        if !self.occurs_in(value) {
            return;
        }
        if let Value::Object(fields) = value {
            // The object is rebuilt, so that the renamed field keeps its position.
            for (name, child) in std::mem::take(fields) {
                let name = if name == self.found { marker.to_owned() } else { name };
                fields.insert(name, child);
            }
        } else {
            *value = marker.into();
        }
    }

    /// Adapts everything at `path`, so that a long list needs only one more pass.
    fn repair(&self, document: &mut Value, path: &[Step], unknown_values: &mut Vec<UnknownValue>) {
        let placeholder = self.placeholder();
        visit(document, path, "", &mut |value, pointer| match value {
            Value::Object(fields) if self.is_field_name => {
                fields.retain(|name, _| self.is_expected(name));
            }
            Value::String(variant) if !self.is_field_name && !self.is_expected(variant) => {
                let original = std::mem::replace(variant, placeholder.to_owned());
                unknown_values.push(UnknownValue { pointer: pointer.to_owned(), value: original });
            }
            _ => {}
        });
    }

    fn is_expected(&self, name: &str) -> bool {
        self.expected.iter().any(|expected| expected == name)
    }

    fn placeholder(&self) -> &str {
        let cautious_choice = PLACEHOLDERS.into_iter().find(|name| self.is_expected(name));
        cautious_choice.or(self.expected.first().map(String::as_str)).unwrap_or_default()
    }
}

/// Calls `action` with every value at `path` and its JSON pointer.
fn visit(
    value: &mut Value,
    path: &[Step],
    pointer: &str,
    action: &mut impl FnMut(&mut Value, &str),
) {
    match path.split_first() {
        None => action(value, pointer),
        Some((Step::Field(name), remaining_path)) => {
            if let Some(child) = value.get_mut(name) {
                // A JSON pointer escapes these two characters (RFC 6901).
                let escaped_name = name.replace('~', "~0").replace('/', "~1");
                visit(child, remaining_path, &format!("{pointer}/{escaped_name}"), action);
            }
        }
        Some((Step::Elements, remaining_path)) => {
            let Some(elements) = value.as_array_mut() else { return };
            for (index, child) in elements.iter_mut().enumerate() {
                visit(child, remaining_path, &format!("{pointer}/{index}"), action);
            }
        }
    }
}
