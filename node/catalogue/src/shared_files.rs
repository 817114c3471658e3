//! A dataset's effective distributions and modification date, derived from its description and its
//! shared files.
//!
//! Search, quality scores, statistics, feeds and the CKAN and CSV exports all use this view.
//!
//! Invariants:
//! - The view is derived and never written back, so signed descriptions stay as published.
//! - A file that was read from a distribution's link is that distribution, and is not added again.
//! - Reading a link for the first time does not modify the dataset. A later edition does.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_protocol::dcat::{Distribution, Resource, Text};
use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::time::Timestamp;

use crate::links::links;
use crate::vocabulary::{self, Format};

/// The most recent change to a dataset's files.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileChange {
    /// The name of the file.
    pub name: String,
    /// When the edition was published, according to the agency.
    pub at: Timestamp,
    /// Whether the edition replaced an earlier one. Otherwise the file was added.
    pub is_new_edition: bool,
}

/// Returns a dataset with a distribution for each uploaded file, and with the date of its newest
/// edition as `modified` if that is later than the stated date.
///
/// The files' URLs are relative placeholders. Use [`with_files_at`] if they will be shown.
pub fn with_files<'a>(resource: &'a Resource, files: &[DataFile]) -> Cow<'a, Resource> {
    with_files_at(resource, files, |file| format!("/file/{}", file.name))
}

/// Returns the same as [`with_files`], with the URL that `url_of` returns for each file.
pub fn with_files_at<'a>(
    resource: &'a Resource,
    files: &[DataFile],
    url_of: impl Fn(&DataFile) -> String,
) -> Cow<'a, Resource> {
    if files.is_empty() {
        return Cow::Borrowed(resource);
    }

    let licence = only_licence(resource);
    let added = uploaded(resource, files)
        .map(|(file, edition)| file_distribution(&file.name, edition, url_of(file), licence));
    let mut effective = resource.clone();
    effective.distribution.extend(added);

    if let Some(change) = last_change(resource, files) {
        let is_later = |stated: &&str| vocabulary::moment(stated) > Some(change.at);
        let stated = vocabulary::changed(resource).filter(is_later);
        effective.modified = Some(stated.map_or_else(|| change.at.to_string(), str::to_owned));
    }
    Cow::Owned(effective)
}

/// Returns the most recent upload or new edition among a dataset's files.
pub fn last_change(resource: &Resource, files: &[DataFile]) -> Option<FileChange> {
    let linked = linked_names(resource, files);
    let changes = files.iter().filter_map(|file| {
        let is_new_edition = file.editions.len() > 1;
        let at = file.newest()?.issued_at;
        // Reading a link for the first time is not a change.
        let is_change = is_new_edition || !linked.contains(&file.name);
        is_change.then(|| FileChange { name: file.name.clone(), at, is_new_edition })
    });
    changes.max_by_key(|change| change.at)
}

/// Returns when a dataset's description or files last changed. `signed_at` is the time at which the
/// description was signed.
pub fn changed_at(signed_at: Timestamp, resource: &Resource, files: &[DataFile]) -> Timestamp {
    last_change(resource, files).map_or(signed_at, |change| change.at.max(signed_at))
}

/// Returns the format of a file: by its extension if that is a known format, and otherwise by its
/// media type.
///
/// The media type comes second because it is the uploader's guess. Browsers on Windows send CSV
/// files as `application/vnd.ms-excel`, and PC-Axis files have no registered type.
pub fn format(name: &str, media_type: &str) -> Format {
    let is_known = |format: &Format| !["", vocabulary::OTHER].contains(&format.key.as_str());
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension).to_uppercase();
    // Both MapInfo and tab-separated files end in `.tab`.
    let by_name = vocabulary::format(if extension == "TAB" { "" } else { &extension });
    let by_type = vocabulary::format(media_type);
    if is_known(&by_name) || (!is_known(&by_type) && !by_name.key.is_empty()) {
        by_name
    } else {
        by_type
    }
}

/// Returns the files that were not read from a link, with their newest editions. [`with_files`]
/// appends their distributions in this order.
pub(crate) fn uploaded<'a>(
    resource: &Resource,
    files: &'a [DataFile],
) -> impl Iterator<Item = (&'a DataFile, &'a Edition)> + use<'a> {
    let linked = linked_names(resource, files);
    let uploaded = files.iter().filter(move |file| !linked.contains(&file.name));
    uploaded.filter_map(|file| Some((file, file.newest()?)))
}

/// Returns the names that files get if they are read from the dataset's links.
fn linked_names(resource: &Resource, files: &[DataFile]) -> BTreeSet<String> {
    // Most datasets have no files, and some have thousands of links.
    if files.is_empty() {
        return BTreeSet::new();
    }
    links(resource).into_iter().map(|link| link.file_name).collect()
}

/// Returns the dataset's licence. If it has several, it is unknown which one applies to a file.
fn only_licence(resource: &Resource) -> Option<&String> {
    let stated = resource.distribution.iter().flat_map(|distribution| &distribution.license);
    let mut licences = resource.license.iter().chain(stated);
    licences.next().filter(|first| licences.all(|other| other == *first))
}

fn file_distribution(
    name: &str,
    edition: &Edition,
    url: String,
    licence: Option<&String>,
) -> Distribution {
    let Format { key, label } = format(name, &edition.media_type);
    let media_type = if vocabulary::format(&edition.media_type).key == key {
        Some(edition.media_type.clone())
    } else {
        vocabulary::media_type(&key)
    };
    let label = if label.is_empty() { edition.media_type.clone() } else { label };
    Distribution {
        iri: Some(url.clone()),
        title: vec![Text { text: name.to_owned(), language: None }],
        access_url: vec![url.clone()],
        download_url: vec![url],
        format: vec![vocabulary::file_type(&key).unwrap_or(label)],
        media_type: vec![media_type.unwrap_or_else(|| "application/octet-stream".to_owned())],
        license: licence.cloned().into_iter().collect(),
        byte_size: Some(edition.bytes.to_string()),
        modified: Some(edition.issued_at.to_string()),
        ..Distribution::default()
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::{FileId, Sha256};

    use super::*;

    fn file_with_editions(name: &str, media_type: &str, days: &[&str]) -> DataFile {
        let edition = |day: &&str| Edition {
            file: FileId::from_bytes([1; 32]),
            sha256: Sha256::from_bytes([1; 32]),
            bytes: 12,
            media_type: media_type.to_owned(),
            issued_at: vocabulary::moment(day).unwrap(),
            tables: Vec::new(),
        };
        DataFile { name: name.to_owned(), editions: days.iter().map(edition).collect() }
    }

    #[test]
    fn a_file_has_one_format_whatever_media_type_it_was_sent_with() {
        for (name, media_type, expected) in [
            ("a.csv", "text/csv", "CSV"),
            ("a.CSV", "application/vnd.ms-excel", "CSV"),
            ("a.xlsx", "application/octet-stream", "XLSX"),
            ("a.px", "text/plain", "PC-Axis"),
            ("a.geojson", "application/json", "GeoJSON"),
            ("a.gpkg", "application/octet-stream", "GeoPackage"),
            ("a.tab", "text/tab-separated-values", "TSV"),
            ("a 1.2", "text/csv", "CSV"),
            ("a", "application/pdf", "PDF"),
            ("a.qqq", "application/octet-stream", vocabulary::OTHER),
        ] {
            let files = [file_with_editions(name, media_type, &["2026-03-01"])];

            let formats = vocabulary::formats_of(&with_files(&Resource::default(), &files));

            let keys: Vec<&str> = formats.iter().map(|format| format.key.as_str()).collect();
            assert_eq!(keys, [expected], "{name}");
        }
    }

    #[test]
    fn the_modification_date_is_the_later_of_the_stated_date_and_the_newest_edition() {
        let files = [file_with_editions("a.csv", "text/csv", &["2026-03-01"])];

        for (stated, expected) in [
            (None, "2026-03-01T00:00:00Z"),
            (Some("2025"), "2026-03-01T00:00:00Z"),
            (Some("2026-04-01"), "2026-04-01"),
        ] {
            let dataset = Resource { modified: stated.map(str::to_owned), ..Resource::default() };
            assert_eq!(with_files(&dataset, &files).modified.as_deref(), Some(expected));
        }
    }

    fn dataset_that_links_to(url: &str) -> Resource {
        let link = Distribution { access_url: vec![url.to_owned()], ..Distribution::default() };
        Resource { distribution: vec![link], ..Resource::default() }
    }

    #[test]
    fn the_first_edition_of_a_linked_file_changes_nothing() {
        let dataset = dataset_that_links_to("https://aby.example/a.csv");
        let linked_file = file_with_editions("aby.example_a.csv", "text/csv", &["2026-03-01"]);

        assert_eq!(*with_files(&dataset, &[linked_file]), dataset);
    }

    #[test]
    fn a_later_edition_of_a_linked_file_is_a_change_but_no_new_distribution() {
        let dataset = dataset_that_links_to("https://aby.example/a.csv");
        let files =
            [file_with_editions("aby.example_a.csv", "text/csv", &["2026-04-01", "2026-03-01"])];

        let effective = with_files(&dataset, &files);

        assert_eq!(effective.distribution, dataset.distribution);
        assert_eq!(effective.modified.as_deref(), Some("2026-04-01T00:00:00Z"));
    }

    #[test]
    fn a_file_has_the_licence_of_its_dataset_only_if_there_is_exactly_one() {
        let files = [file_with_editions("a.csv", "text/csv", &["2026-03-01"])];
        let one_licence =
            Resource { license: vec!["urn:a".into(), "urn:a".into()], ..Resource::default() };
        let two_licences =
            Resource { license: vec!["urn:a".into(), "urn:b".into()], ..Resource::default() };

        assert_eq!(with_files(&one_licence, &files).distribution[0].license, ["urn:a"]);
        assert!(with_files(&two_licences, &files).distribution[0].license.is_empty());
    }
}
