//! Normalises published values such as licences, formats and themes.
//!
//! Agencies spell one licence in a dozen ways. This module maps them to one key and one label for
//! search and display, and to the vocabulary term that European harvesters expect.
//!
//! Invariant: normalised values are derived and never written back. Signed descriptions stay as
//! published, and an unrecognised value keeps its original text.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::time::Timestamp;

use crate::text::{one_line, truncated};

mod access;
mod address;
pub mod ckan;
mod concepts;
pub(crate) mod dcat_us;
mod file_types;
mod formats;
mod labels;
mod licence_names;
mod licences;
pub(crate) mod marks;
pub mod names;
mod permission;
mod places;
pub mod published;
mod publisher;
mod services;
mod spellings;

pub use access::{is_restricted, is_stated_public};
pub(crate) use address::unescaped;
pub use address::{web_address, written};
pub use concepts::{
    ACCESS_RIGHTS, AVAILABILITIES, Concept, Concepts, FREQUENCIES, HIGH_VALUE_CATEGORIES,
    HIGH_VALUE_PARTS, LANGUAGES, PUBLISHER_TYPES, THEMES, language_tag, publisher_type_iri,
};
pub use file_types::{file_type, media_type};
pub use formats::{format, format_key, format_label};
pub use labels::{
    access_right, access_right_iri, availability, availability_iri, frequency, frequency_iri,
    high_value_category, high_value_iri, language, theme, theme_iri,
};
pub use licence_names::{LicenceName, is_version_of, licence_name};
pub use licences::{licence, licence_iri, licence_label};
pub use permission::Permission;
pub use places::{PLACES, place, place_iri};
pub use publisher::publisher_beside;
pub use services::{
    PxWebRoute, Service, TableAddresses, pxweb_config_address, service, table_of_version_2,
};
pub use spellings::{format_spellings, licence_spellings, unknown_format, unknown_licence};

/// The key of all unrecognised values. Separate keys for agencies' own values would flood every
/// facet.
pub const OTHER: &str = "other";

/// A licence, known or not.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Licence {
    /// The key for comparing and filtering: `CC-BY-4.0`.
    pub key: String,
    /// The display name: `CC BY 4.0`.
    pub label: String,
}

/// A data format, known or not.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Format {
    /// The key for comparing and filtering: `GeoJSON`.
    pub key: String,
    /// The display name.
    pub label: String,
}

/// Returns the licences of a dataset and its distributions, one per key. An explicit "no licence"
/// is omitted.
pub fn licences_of(resource: &Resource) -> BTreeSet<Licence> {
    let of_distributions =
        resource.distribution.iter().flat_map(|distribution| &distribution.license);
    let all = resource.license.iter().chain(of_distributions).map(|raw| licence(raw));
    let stated = all.filter(|licence| !["", "none"].contains(&licence.key.as_str()));
    let each: BTreeMap<_, _> = stated.map(|licence| (licence.key.clone(), licence)).collect();
    each.into_values().collect()
}

/// Returns the formats of a dataset's distributions, one per key.
pub fn formats_of(resource: &Resource) -> BTreeSet<Format> {
    let all = resource
        .distribution
        .iter()
        .flat_map(|distribution| distribution.format.iter().chain(&distribution.media_type));
    let stated = all.map(|raw| format(raw)).filter(|format| !format.key.is_empty());
    let each: BTreeMap<_, _> = stated.map(|format| (format.key.clone(), format)).collect();
    each.into_values().collect()
}

/// Returns the EU data themes of a dataset, each once; themes of other
/// vocabularies are left out.
pub fn themes_of(resource: &Resource) -> BTreeSet<&'static str> {
    resource.theme.iter().filter_map(|raw| published::theme(raw)).map(|theme| theme.code).collect()
}

/// Returns the EU codes of a dataset's access rights.
pub fn access_rights_of(resource: &Resource) -> BTreeSet<&'static str> {
    codes(&resource.access_rights, published::access_right)
}

/// Returns the EU codes of a dataset's update frequencies.
pub fn frequencies_of(resource: &Resource) -> BTreeSet<&'static str> {
    codes(&resource.accrual_periodicity, published::frequency)
}

/// Returns the codes of a dataset's high-value categories.
pub fn high_value_categories_of(resource: &Resource) -> BTreeSet<&'static str> {
    codes(&resource.hvd_category, published::high_value_category)
}

/// Returns the EU codes of a dataset's languages.
pub fn languages_of(resource: &Resource) -> BTreeSet<&'static str> {
    codes(&resource.language, published::language)
}

fn codes(values: &[String], find: fn(&str) -> Option<&'static Concept>) -> BTreeSet<&'static str> {
    values.iter().filter_map(|raw| find(raw)).map(|concept| concept.code).collect()
}

/// Returns whether a resource has an API: it has an endpoint, or a distribution refers to a data
/// service, has a service's URL or has a format that only services use.
pub fn has_api(resource: &Resource) -> bool {
    let is_service = |distribution: &Distribution| {
        let mut stated = distribution.format.iter().chain(&distribution.media_type);
        !distribution.access_service.is_empty()
            || stated.any(|raw| formats::is_service(&format(raw).key))
            || distribution.access_url.iter().any(|url| service(url).is_some())
    };
    !resource.endpoint_url.is_empty() || resource.distribution.iter().any(is_service)
}

/// Parses a date and time, a date, a month or a year. Returns `None` before 1970, and for
/// 1970-01-01, which programs write for a missing date.
pub fn moment(raw: &str) -> Option<Timestamp> {
    const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
    let text = raw.trim();
    ["", "Z", "T00:00:00Z", "-01T00:00:00Z", "-01-01T00:00:00Z"]
        .iter()
        .find_map(|rest| Timestamp::parse_rfc3339(&format!("{text}{rest}")))
        .filter(|moment| moment.as_millis() > DAY_MS)
}

/// Returns the modification date that the agency states: the dataset's own, or else the latest of
/// its distributions.
pub fn changed(resource: &Resource) -> Option<&str> {
    latest_date([&resource.modified]).or_else(|| {
        latest_date(resource.distribution.iter().map(|distribution| &distribution.modified))
    })
}

/// Returns the release date that the agency states: the dataset's own, or else the latest of its
/// distributions.
pub fn issued(resource: &Resource) -> Option<&str> {
    latest_date([&resource.issued]).or_else(|| {
        latest_date(resource.distribution.iter().map(|distribution| &distribution.issued))
    })
}

fn latest_date<'a>(dates: impl IntoIterator<Item = &'a Option<String>>) -> Option<&'a str> {
    let dates = dates.into_iter().flatten();
    let known = dates.filter_map(|raw| Some((moment(raw)?, raw.trim())));
    known.max_by_key(|(moment, _)| *moment).map(|(_, raw)| raw)
}

/// A per-thread cache of normalised values. Thousands of descriptions repeat the same few values,
/// and a lookup takes a fifth of the time of normalising one.
struct ValueCache<T>(HashMap<String, T, foldhash::fast::RandomState>);

/// The capacity, which exceeds the number of formats or licences that one agency uses. A full cache
/// is cleared.
const CACHED_VALUES_MAX: usize = 500;

/// The maximum length of a cached value. Longer ones are free text and rarely repeat.
const CACHED_BYTES_MAX: usize = 200;

impl<T: Clone> ValueCache<T> {
    fn new() -> RefCell<Self> {
        RefCell::new(Self(HashMap::default()))
    }

    /// Returns the cached result for `raw`, or computes it with `read`.
    fn get_or_read(cache: &RefCell<Self>, raw: &str, read: fn(&str) -> T) -> T {
        if raw.len() > CACHED_BYTES_MAX {
            return read(raw);
        }
        if let Some(cached) = cache.borrow().0.get(raw) {
            return cached.clone();
        }
        let value = read(raw);
        let cached = &mut cache.borrow_mut().0;
        if cached.len() >= CACHED_VALUES_MAX {
            cached.clear();
        }
        cached.insert(raw.to_owned(), value.clone());
        value
    }
}

/// The maximum displayed length of an unrecognised value. Some agencies publish whole paragraphs as
/// a licence, and a filter is shown on one line.
const UNKNOWN_CHARS_MAX: usize = 80;

/// Returns an unrecognised value for display: on one line and truncated.
fn unknown_label(raw: &str) -> String {
    let line = one_line(raw);
    // The ellipsis counts towards the limit.
    if line.chars().count() <= UNKNOWN_CHARS_MAX {
        line
    } else {
        truncated(&line, UNKNOWN_CHARS_MAX - 1)
    }
}

/// Normalises an IRI for comparison: in lower case, and without the scheme, `www.` and trailing
/// slashes.
fn comparable_iri(raw: &str) -> String {
    let lower = written(raw).to_lowercase();
    let rest =
        lower.strip_prefix("https://").or_else(|| lower.strip_prefix("http://")).unwrap_or(&lower);
    rest.strip_prefix("www.").unwrap_or(rest).trim_end_matches('/').to_owned()
}

/// Returns only letters and digits, in lower case: `CC_BY 4.0` is `ccby40`.
fn squeezed(raw: &str) -> String {
    raw.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dataset_modified(date: &str) -> Resource {
        Resource { modified: Some(date.to_owned()), ..Resource::default() }
    }

    #[test]
    fn a_dataset_without_a_real_date_has_the_newest_of_its_distributions() {
        let modified = |date: &str| Distribution {
            modified: Some(date.to_owned()),
            ..Distribution::default()
        };
        let dataset = Resource {
            distribution: vec![modified("2024-05"), modified("2025"), Distribution::default()],
            ..dataset_modified("1970-01-01T00:00:00Z")
        };

        assert_eq!(changed(&dataset), Some("2025"));
        assert_eq!(issued(&dataset), None);
    }

    #[test]
    fn the_unix_epoch_is_not_a_real_date() {
        assert_eq!(changed(&dataset_modified("1970-01-01T00:00:00Z")), None);
        assert_eq!(changed(&dataset_modified(" 2026-02-03 ")), Some("2026-02-03"));
    }

    #[test]
    fn unknown_values_are_shown_on_one_line() {
        assert_eq!(unknown_label("  Fri\n användning "), "Fri användning");
        let long = unknown_label(&"å".repeat(500));
        assert_eq!(long.chars().count(), UNKNOWN_CHARS_MAX);
        assert!(long.ends_with('…'));
        assert_eq!(unknown_label(&"å".repeat(UNKNOWN_CHARS_MAX)), "å".repeat(UNKNOWN_CHARS_MAX));
    }
}
