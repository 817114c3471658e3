//! Finds the packages and resources that CKAN does not show to the public.
//!
//! A dump or an API response that was made with a login contains them.
//!
//! Invariant: a value of `private` or `state` that is not known to mean "public" hides the entry.

use super::super::json::{Kind, Value};
use crate::rdf::Remark;

/// The strings that mean "no" in a boolean field.
const FALSE: [&str; 9] = ["", "false", "f", "no", "n", "off", "0", "none", "null"];

/// Prefixes of the words for a published entry. DKAN imitates CKAN's API with words such as
/// `"private": "Published"` and `"state": "Active"`, in the language of the site.
const PUBLISHED: [&str; 5] = ["publi", "activ", "actif", "aktiv", "veröffentlicht"];

/// Why an entry is not public.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Hidden {
    Private,
    Draft,
    Deleted,
}

/// Returns why a package, resource, tag, group or extra is not public, if it is not.
pub(super) fn hidden(entry: &Value) -> Option<Hidden> {
    let by_fields = entry.members().iter().filter_map(|(name, value)| by_field(name, value));

    let extras = entry.get("extras");
    let listed_extras = extras
        .map_or_default(Value::items)
        .iter()
        .filter(|extra| extra.text_of("state") != Some("deleted"))
        .filter_map(|extra| {
            let name = extra.text_of("key").or_else(|| extra.text_of("name"))?;
            Some((name, extra.get("value")?))
        });
    // Older dumps have the extras as an object.
    let members = extras.map_or_default(Value::members).iter();
    let keyed_extras = members.map(|(name, value)| (name.as_str(), value));
    let by_extras =
        listed_extras.chain(keyed_extras).filter_map(|(name, value)| by_extra(name, value));

    by_fields.chain(by_extras).next()
}

fn by_field(name: &str, value: &Value) -> Option<Hidden> {
    let word = lower_case_scalar(value);
    let is_published = PUBLISHED.iter().any(|start| word.starts_with(start));
    match name {
        "private" if !is_published && !FALSE.contains(&word.as_str()) => Some(Hidden::Private),
        "state" if !is_published && !word.is_empty() && word != "deleted" => Some(Hidden::Draft),
        _ => by_extra(name, value),
    }
}

/// Extras are free text (`state` may be a region), so only unambiguous values count.
fn by_extra(name: &str, value: &Value) -> Option<Hidden> {
    match (name, lower_case_scalar(value).as_str()) {
        ("private", "true" | "t" | "yes" | "y" | "ja" | "on" | "1") | ("capacity", "private") => {
            Some(Hidden::Private)
        }
        ("state" | "publishing_status", "draft") => Some(Hidden::Draft),
        ("state", "deleted") => Some(Hidden::Deleted),
        _ => None,
    }
}

/// Returns a scalar in lower case. Search indexes wrap single values in a list.
fn lower_case_scalar(value: &Value) -> String {
    match &value.kind {
        Kind::Null | Kind::Object(_) => String::new(),
        Kind::Bool(value) => value.to_string(),
        Kind::Number(text) | Kind::Text(text) => text.trim().to_lowercase(),
        Kind::List(items) => items.first().map_or_default(lower_case_scalar),
    }
}

/// Counts the entries that were left out. It keeps no names, because reports are shown to others.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct LeftOut {
    private: u64,
    drafts: u64,
    deleted: u64,
    resources: u64,
}

impl LeftOut {
    pub(super) fn add_package(&mut self, reason: Hidden) {
        match reason {
            Hidden::Private => self.private += 1,
            Hidden::Draft => self.drafts += 1,
            Hidden::Deleted => self.deleted += 1,
        }
    }

    pub(super) fn add_resource(&mut self) {
        self.resources += 1;
    }

    pub(super) fn remark(&self) -> Option<Remark> {
        let Self { private, drafts, deleted, resources } = *self;
        (*self != Self::default())
            .then(|| Remark::not_public([private, drafts, deleted, resources]))
    }
}
