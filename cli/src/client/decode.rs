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
    let mut error = match serde_json::from_str(json) {
        Ok(value) => return Ok((value, Vec::new())),
        Err(error) if Mismatch::from_error(&error).is_none() => return Err(error),
        Err(error) => error,
    };
    let mut document: Value = serde_json::from_str(json)?;
    let mut unknown = Vec::new();
    for _ in 0..=REPAIRS_MAX {
        error = match T::deserialize(&document) {
            Ok(value) => return Ok((value, unknown)),
            Err(error) => error,
        };
        let Some(mismatch) = Mismatch::from_error(&error) else { break };
        let Some(path) = mismatch.locate::<T>(&document) else { break };
        mismatch.repair(&mut document, &path, &mut unknown);
    }
    Err(error)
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
    is_field: bool,
    found: String,
    expected: Vec<String>,
}

impl Mismatch {
    /// Parses serde's message, which is the only form in which it gives these details.
    fn from_error(error: &Error) -> Option<Self> {
        let message = error.to_string();
        let (is_field, rest) = match message.strip_prefix("unknown field `") {
            Some(rest) => (true, rest),
            None => (false, message.strip_prefix("unknown variant `")?),
        };
        let (found, expected) = rest.rsplit_once("`, expected ")?;
        let expected = expected.split('`').skip(1).step_by(2).map(str::to_owned).collect();
        Some(Self { is_field, found: found.to_owned(), expected })
    }

    /// Returns the path of the rejected value, or of the object with the rejected field.
    ///
    /// serde gives no position inside flattened structs, and the same text may also be a title.
    /// So each candidate is marked in turn: at the right one, the error repeats the mark.
    fn locate<T: DeserializeOwned>(&self, document: &Value) -> Option<Vec<Step>> {
        let mut candidates = BTreeSet::new();
        self.find_candidates(document, &mut Vec::new(), &mut candidates);
        let marked = Self { found: format!("{}\0", self.found), ..self.clone() };
        candidates.into_iter().take(REPAIRS_MAX).find(|path| {
            let mut probe = document.clone();
            visit(&mut probe, path, "", &mut |value, _| self.mark(value, &marked.found));
            let error = T::deserialize(&probe).err();
            error.and_then(|error| Self::from_error(&error)).as_ref() == Some(&marked)
        })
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

        let members = value.as_object().into_iter().flatten();
        let fields = members.map(|(name, inner)| (Step::Field(name.clone()), inner));
        let elements = value.as_array().into_iter().flatten().map(|inner| (Step::Elements, inner));
        for (step, inner) in fields.chain(elements) {
            path.push(step);
            self.find_candidates(inner, path, candidates);
            path.pop();
        }
    }

    fn occurs_in(&self, value: &Value) -> bool {
        if self.is_field { value.get(&self.found).is_some() } else { *value == *self.found }
    }

    /// Replaces the unknown name with `mark`, whether it is the value itself or the name of a
    /// field.
    fn mark(&self, value: &mut Value, mark: &str) {
        if !self.occurs_in(value) {
            return;
        }
        let Value::Object(fields) = value else {
            *value = mark.into();
            return;
        };
        let rename = |name: String| if name == self.found { mark.to_owned() } else { name };
        let renamed = std::mem::take(fields).into_iter().map(|(name, inner)| (rename(name), inner));
        *fields = renamed.collect();
    }

    /// Adapts everything at `path`, so that a long list needs only one more pass.
    fn repair(&self, document: &mut Value, path: &[Step], unknown: &mut Vec<UnknownValue>) {
        let is_known = |name: &str| self.expected.iter().any(|known| known == name);
        let placeholder = PLACEHOLDERS.into_iter().find(|name| is_known(name));
        let placeholder = placeholder.or(self.expected.first().map(String::as_str));
        visit(document, path, "", &mut |value, pointer| match value {
            Value::Object(fields) if self.is_field => fields.retain(|name, _| is_known(name)),
            Value::String(text) if !self.is_field && !is_known(text) => {
                let value = std::mem::replace(text, placeholder.unwrap_or_default().to_owned());
                unknown.push(UnknownValue { pointer: pointer.to_owned(), value });
            }
            _ => {}
        });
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
        Some((Step::Field(name), rest)) => {
            if let Some(inner) = value.get_mut(name) {
                let name = name.replace('~', "~0").replace('/', "~1");
                visit(inner, rest, &format!("{pointer}/{name}"), action);
            }
        }
        Some((Step::Elements, rest)) => {
            for (index, inner) in value.as_array_mut().into_iter().flatten().enumerate() {
                visit(inner, rest, &format!("{pointer}/{index}"), action);
            }
        }
    }
}
