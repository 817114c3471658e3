//! Licences and formats as an agency published them, for filters that name one exactly.
//!
//! Facets count all unknown licences and formats under one key, `other`. A filter can still
//! select one of them by its published spelling.

use std::collections::BTreeSet;

use super::{OTHER, format, licence, licence_iri, unknown_label};

/// The vocabularies whose IRIs end in a format's name.
pub(super) const FORMAT_VOCABULARIES: [&str; 2] =
    ["/authority/file-type/", "/assignments/media-types/"];

/// Returns the filter values, other than its key, that select the licence published as `raw`:
/// the text itself, and the text on one line and shortened.
pub fn licence_spellings(raw: &str) -> BTreeSet<String> {
    without_key([raw.trim().to_owned(), unknown_label(raw)], &licence(raw).key)
}

/// Returns the filter values, other than its key, that select the format published as `raw`:
/// the text itself, its short name and its label.
pub fn format_spellings(raw: &str) -> BTreeSet<String> {
    let known = format(raw);
    without_key([raw.trim().to_owned(), format_name(raw), known.label], &known.key)
}

/// Returns the filter value for a licence that has no key of its own.
pub fn unknown_licence(raw: &str) -> Option<String> {
    (licence(raw).key == OTHER && licence_iri(raw).is_none()).then(|| unknown_label(raw))
}

/// Returns the filter value for a format that has no key of its own.
pub fn unknown_format(raw: &str) -> Option<String> {
    let is_unknown = ["", OTHER].contains(&format(raw).key.as_str());
    (is_unknown && !raw.trim().eq_ignore_ascii_case(OTHER)).then(|| format_name(raw))
}

fn format_name(raw: &str) -> String {
    let name = FORMAT_VOCABULARIES.iter().find_map(|path| raw.split_once(path));
    unknown_label(name.map_or(raw, |(_, name)| name))
}

fn without_key(spellings: impl IntoIterator<Item = String>, key: &str) -> BTreeSet<String> {
    spellings.into_iter().filter(|spelling| !spelling.is_empty() && spelling != key).collect()
}
