//! The fields that are nested in JSON values, and their paths, such as `plats.adress`.
//!
//! Invariant: the keys of an object that is keyed by ids are data, and so are in no path.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;

use super::raw::{self, Members};
use crate::limits::{COLUMNS_MAX, JSON_DEPTH_MAX};

/// The step of a path that stands for any id.
const ANY_ID: &str = "*";

/// Objects with this many different keys may be keyed by names or codes, which do not look like ids.
const VARIED_KEYS_MIN: usize = 12;

/// They are, if no single object has more than one in this many of the keys.
const KEYS_PER_WIDEST: usize = 3;

/// Such an object can also be one large map. No record has this many fields in one object.
const FIELDS_MAX: usize = 200;

/// The fields of some values. The items of an array count as the array's own value.
#[derive(Debug, Default)]
pub(crate) struct NestedFields {
    root: Field,
    /// The number of fields, which is at most [`COLUMNS_MAX`].
    count: usize,
}

#[derive(Debug, Default)]
pub(in crate::read) struct Field {
    children: BTreeMap<String, Field>,
    /// How many of the keys in its objects look like ids, and how many do not.
    id_keys: usize,
    named_keys: usize,
    /// The most keys in one object.
    widest: usize,
    has_geometry: bool,
}

/// Returns whether a key looks like a number, a date, a UUID, a URL or an e-mail address.
fn is_id(key: &str) -> bool {
    key.starts_with(|letter: char| letter.is_ascii_digit())
        || key.bytes().filter(u8::is_ascii_digit).count() >= 3
        || key.contains("://")
        || key
            .split_once('@')
            .is_some_and(|(name, host)| !name.is_empty() && !host.starts_with("odata"))
}

fn is_geometry(object: &Members<'_>) -> bool {
    object.find("type").is_some()
        && object.find("coordinates").or(object.find("geometries")).is_some()
}

impl NestedFields {
    /// Adds the fields of a cell, if it is a JSON object or array.
    pub(crate) fn add_cell(&mut self, text: &str) {
        if text.starts_with(['{', '['])
            && let Ok(value) = serde_json::from_str::<&RawValue>(text)
        {
            self.root.add(value, 0, &mut self.count);
        }
    }

    /// Adds the fields in a row's cells, each below the name of its column.
    pub(in crate::read) fn add_row(&mut self, row: &Members<'_>) {
        for (name, value) in row.entries.iter().filter(|(_, value)| value.get().starts_with('{')) {
            if let Some(column) = self.root.child_mut(name, &mut self.count) {
                column.add(value, 1, &mut self.count);
            }
        }
    }

    /// Returns the field of a column that [`Self::add_row`] has seen.
    pub(in crate::read) fn column(&self, name: &str) -> Option<&Field> {
        self.root.child(name)
    }

    /// Returns the path of every field.
    pub(crate) fn paths(&self) -> BTreeSet<String> {
        let mut paths = BTreeSet::new();
        self.root.list_paths("", &mut paths);
        paths
    }
}

impl Field {
    fn add(&mut self, value: &RawValue, depth: usize, count: &mut usize) {
        if depth >= JSON_DEPTH_MAX {
            return;
        }
        for item in raw::items(value).into_iter().flatten() {
            self.add(item, depth + 1, count);
        }
        let Some(object) = Members::of(value) else { return };
        if is_geometry(&object) {
            self.has_geometry = true;
            return;
        }

        self.widest = self.widest.max(object.entries.len());
        for (key, inner) in &object.entries {
            let name = if is_id(key) {
                self.id_keys += 1;
                ANY_ID
            } else {
                self.named_keys += 1;
                key
            };
            if self.children.len() <= FIELDS_MAX || self.children.contains_key(name) {
                let Some(child) = self.child_mut(name, count) else { continue };
                child.add(inner, depth + 1, count);
            }
        }
    }

    fn child_mut(&mut self, name: &str, count: &mut usize) -> Option<&mut Self> {
        if !self.children.contains_key(name) && *count < COLUMNS_MAX {
            *count += 1;
            self.children.insert(name.to_owned(), Self::default());
        }
        self.children.get_mut(name)
    }

    pub(in crate::read) fn child(&self, name: &str) -> Option<&Self> {
        self.children.get(if self.children.contains_key(name) || !is_id(name) {
            name
        } else {
            ANY_ID
        })
    }

    fn is_keyed_by_ids(&self) -> bool {
        let keys = self.children.len();
        self.id_keys > self.named_keys
            || keys > FIELDS_MAX
            || keys >= VARIED_KEYS_MIN && keys > self.widest * KEYS_PER_WIDEST
    }

    pub(in crate::read) fn has_fields(&self) -> bool {
        !self.children.is_empty()
    }

    /// Returns whether its values are objects whose fields can be columns.
    pub(in crate::read) fn is_record(&self) -> bool {
        self.has_fields() && !self.has_geometry && !self.is_keyed_by_ids()
    }

    fn list_paths(&self, prefix: &str, paths: &mut BTreeSet<String>) {
        let is_keyed = self.is_keyed_by_ids();
        for (key, child) in &self.children {
            let path = format!("{prefix}{}", if is_keyed { ANY_ID } else { key });
            child.list_paths(&format!("{path}."), paths);
            paths.insert(path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(cells: impl IntoIterator<Item = impl AsRef<str>>) -> String {
        let mut fields = NestedFields::default();
        for cell in cells {
            fields.add_cell(cell.as_ref());
        }
        Vec::from_iter(fields.paths()).join(" ")
    }

    #[test]
    fn fields_are_found_in_objects_and_arrays() {
        let cells = [r#"{"gata": "A", "läge": {"x": 1}}"#, r#"[{"bild": []}]"#, "[1]", "{trasig"];
        assert_eq!(paths(cells), "bild gata läge läge.x");
        assert_eq!(paths([r#"{"type": "Point", "coordinates": [1, 2]}"#]), "");
    }

    #[test]
    fn ids_and_varied_names_are_no_fields() {
        let ids = [r#"{"1001": {"pris": 1}, "2025-01-01": {"pris": 2}, "abc": {"moms": 3}}"#];
        assert_eq!(paths(ids), "* *.moms *.pris");
        let names = ('a'..='z').map(|letter| format!(r#"{{"{letter}": {{"antal": 1}}}}"#));
        assert_eq!(paths(names), "* *.antal");
    }
}
