//! Records which objects in a command's responses had an unknown enum value, so that the output
//! shows the node's value and not the placeholder.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde::Serialize;
use serde_json::Value;

use super::decode::UnknownValue;

/// The unknown values of one command. Clones share the same list.
#[derive(Debug, Clone, Default)]
pub(crate) struct UnknownValueLog(Arc<Mutex<Vec<LoggedValue>>>);

#[derive(Debug)]
struct LoggedValue {
    /// The decoded object that holds the placeholder.
    object: Value,
    field: String,
    value: String,
}

impl UnknownValueLog {
    /// Records the unknown values of a decoded response.
    pub(crate) fn record(&self, response: &impl Serialize, unknown_values: Vec<UnknownValue>) {
        if unknown_values.is_empty() {
            return;
        }
        let response = serde_json::to_value(response).unwrap_or_default();
        let mut entries = self.entries();
        for UnknownValue { pointer, value } in unknown_values {
            // A JSON pointer such as `/agencies/3/state` ends with the name of the field.
            let (object_pointer, field) = pointer.rsplit_once('/').unwrap_or_default();
            let object = response.pointer(object_pointer).cloned().unwrap_or_default();
            entries.push(LoggedValue { object, field: field.to_owned(), value });
        }
    }

    /// Returns the node's value if `field` of `object` holds a placeholder.
    pub(crate) fn find(&self, object: &impl Serialize, field: &str) -> Option<String> {
        let entries = self.entries();
        if entries.is_empty() {
            return None;
        }
        let Ok(Value::Object(object_fields)) = serde_json::to_value(object) else { return None };

        // A flattened struct has only some of the fields of the JSON object it came from.
        let is_same_object = |logged: &Value| {
            object_fields.iter().all(|(name, value)| logged.get(name) == Some(value))
        };
        let newest =
            entries.iter().rfind(|entry| entry.field == field && is_same_object(&entry.object))?;
        Some(newest.value.clone())
    }

    /// Empties the log, and returns its distinct field names and values.
    pub(crate) fn take(&self) -> BTreeSet<(String, String)> {
        self.entries().drain(..).map(|entry| (entry.field, entry.value)).collect()
    }

    fn entries(&self) -> MutexGuard<'_, Vec<LoggedValue>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
