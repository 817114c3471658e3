//! Looks into JSON values without converting their numbers or reordering their members.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

/// The members of an object, in order.
#[derive(Default)]
pub(in crate::read) struct Members<'a> {
    pub(in crate::read) entries: Vec<(Cow<'a, str>, &'a RawValue)>,
}

impl<'de: 'a, 'a> Deserialize<'de> for Members<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Object;
        impl<'de> Visitor<'de> for Object {
            type Value = Members<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut members = Vec::new();
                while let Some((Name(name), value)) = map.next_entry()? {
                    members.push((name, value));
                }
                Ok(Members { entries: members })
            }
        }
        deserializer.deserialize_map(Object)
    }
}

impl<'a> Members<'a> {
    /// Returns `None` if the value is not an object.
    pub(in crate::read) fn of(value: &'a RawValue) -> Option<Self> {
        value.get().starts_with('{').then(|| serde_json::from_str(value.get()).ok())?
    }

    pub(in crate::read) fn find(&self, name: &str) -> Option<&'a RawValue> {
        self.entries.iter().find(|(key, _)| key == name).map(|(_, value)| *value)
    }

    /// Returns a member as text, which is empty if there is none.
    pub(in crate::read) fn text(&self, name: &str) -> Cow<'a, str> {
        self.find(name).map_or(Cow::Borrowed(""), text)
    }

    /// Returns the first of several members that has a text.
    pub(in crate::read) fn first_text(&self, names: &[&str]) -> Option<Cow<'a, str>> {
        names.iter().map(|name| self.text(name)).find(|text| !text.is_empty())
    }

    /// Returns the members of a member, which are none if it is not an object.
    pub(in crate::read) fn object(&self, name: &str) -> Self {
        self.find(name).and_then(Self::of).unwrap_or_default()
    }

    /// Returns the items of a member, which are none if it is not an array.
    pub(in crate::read) fn items(&self, name: &str) -> Vec<&'a RawValue> {
        self.find(name).and_then(items).unwrap_or_default()
    }
}

/// A string, borrowed if it has no escapes.
#[derive(serde::Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

/// Returns `None` if the value is not an array.
pub(in crate::read) fn items(value: &RawValue) -> Option<Vec<&RawValue>> {
    value.get().starts_with('[').then(|| serde_json::from_str(value.get()).ok())?
}

pub(in crate::read) fn is_string(value: &RawValue) -> bool {
    value.get().starts_with('"')
}

/// Returns a value as the text of a cell: a string without its quotation marks, nothing for null,
/// and anything else as written.
pub(in crate::read) fn text(value: &RawValue) -> Cow<'_, str> {
    match value.get() {
        "null" => Cow::Borrowed(""),
        text if is_string(value) => {
            serde_json::from_str(text).map_or(Cow::Borrowed(text), |Name(text)| text)
        }
        text => Cow::Borrowed(text),
    }
}
