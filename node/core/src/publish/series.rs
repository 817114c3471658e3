//! Finds the series of a file: the dataset's other files whose checks and redaction rules it shares.
//!
//! Invariant: protection needs no statement, and does not depend on who submits the file.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::NewJob;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use glob::Pattern;

use super::grouping::{MATCHING, Membership};
use super::{EditionOptions, PublishError, Publisher, refused};
use crate::query::Index;
use crate::query::file_groups::{FileGroups, MultiFileTable};
use crate::query::similar_files::{Appearance, by_look, like_files};
use crate::query::specifications::DatasetKey;

/// The facts by which a file is placed in a series.
#[derive(Debug)]
pub(crate) struct Candidate {
    name: String,
    membership: Option<Membership>,
    /// The previous file of its folder.
    follows: Option<String>,
    /// `None` if it has no table, or has not been read.
    appearance: Option<Appearance>,
}

impl Candidate {
    pub(crate) fn new(options: &EditionOptions, appearance: Option<Appearance>) -> Self {
        Self {
            name: options.file.replaces.as_ref().unwrap_or(&options.name).clone(),
            membership: options.membership.clone(),
            follows: options.series.clone(),
            appearance,
        }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns whether a job has taken it from a folder.
    pub(crate) const fn is_from_folder(&self) -> bool {
        self.follows.is_some()
    }

    /// Returns the files of the multi-file table that it is, or will be, a part of.
    pub(crate) fn stated_table(&self, groups: &FileGroups<'_>) -> Vec<String> {
        let table = match &self.membership {
            Some(Membership::PartOf(other)) if groups.file(other).is_some() => {
                return groups.joined_with(other);
            }
            Some(Membership::PartOf(table)) => groups.table(table),
            Some(Membership::Separate) => None,
            None if groups.grouping().is_decided(&self.name) => groups.table_of(&self.name),
            None => {
                let matches = |pattern: &String| {
                    Pattern::new(pattern).is_ok_and(|glob| glob.matches_with(&self.name, MATCHING))
                };
                let mut tables = groups.grouping().tables.iter();
                let stated = tables.find(|table| table.patterns.iter().any(matches));
                stated.and_then(|stated| groups.table(&stated.name))
            }
        };
        table.map_or_default(|table| table.files)
    }
}

/// Returns the other files of a candidate's series, its predecessor first. They are those of its
/// multi-file table, or else the previous file of its folder and the files like it. Reads the disk.
pub(crate) fn series_of<'a>(
    index: &Index,
    dataset: EntityId,
    files: &'a [DataFile],
    candidate: &Candidate,
) -> Result<Vec<&'a DataFile>, PublishError> {
    let groups = index.groups_among(DatasetKey { agency: index.own(), dataset }, files)?;
    let is_other = |file: &&DataFile| file.name != candidate.name;

    // A dataset lists its files in the order of their addition.
    let table_files = BTreeSet::from_iter(candidate.stated_table(&groups));
    let parts =
        files.iter().rev().filter(|file| table_files.contains(&file.name) && file.has_table());
    let mut series: Vec<_> = parts.filter(is_other).collect();
    if !series.is_empty() {
        return Ok(series);
    }

    // Without a table, the series is the previous file of its folder and the files like it.
    let predecessor = candidate.follows.as_ref().and_then(|name| groups.file(name));
    let mut similar = Vec::new();
    if let Some(appearance) = &candidate.appearance {
        let comparable = index.with_headings(dataset, files.to_vec(), appearance)?;
        similar.extend(
            like_files(appearance, &comparable).iter().filter_map(|file| groups.file(&file.name)),
        );
    }
    similar.retain(|file| predecessor.is_none_or(|predecessor| predecessor.name != file.name));
    series.extend(predecessor.into_iter().chain(similar).filter(is_other));
    Ok(series)
}

/// The files that a request about checks or rules is for.
#[derive(Debug, Clone)]
pub enum Scope {
    /// One file, which may not be shared yet.
    File(String),
    /// All files of a series.
    Series(Series),
}

/// The shared files of a series.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Series {
    /// Their names, in the order of their addition.
    pub files: Vec<String>,
    /// Whether a job publishes them from a folder.
    pub is_folder: bool,
}

impl Scope {
    /// Returns the names of its files.
    pub fn files(&self) -> &[String] {
        match self {
            Self::File(name) => core::slice::from_ref(name),
            Self::Series(series) => &series.files,
        }
    }
}

/// Resolves a name among a dataset's files, as [`SeriesFinder::scope`] does.
pub async fn scope(
    publisher: &Publisher,
    dataset: EntityId,
    name: Option<String>,
    folder_files: Vec<String>,
) -> Result<Scope, PublishError> {
    let resolve = move |this: &Publisher| {
        let files = this.own_files.signed(&dataset)?;
        SeriesFinder::new(&this.index, dataset, &files, &folder_files)?.scope(name)
    };
    publisher.blocking(resolve).await
}

/// Joins the sets of names that have a name in common.
fn merge_overlapping(sets: Vec<Vec<String>>) -> Vec<BTreeSet<String>> {
    let mut groups: Vec<BTreeSet<String>> = Vec::new();
    for set in sets {
        let mut joined = BTreeSet::from_iter(set);
        let overlapping: Vec<_> =
            groups.extract_if(.., |group| !group.is_disjoint(&joined)).collect();
        for group in overlapping {
            joined.extend(group);
        }
        groups.push(joined);
    }
    groups
}

/// Divides a dataset's tables into series.
#[derive(Debug)]
pub struct SeriesFinder<'a> {
    groups: FileGroups<'a>,
    /// The files of the jobs that publish every file of a folder.
    folder_files: &'a [String],
}

impl<'a> SeriesFinder<'a> {
    /// Reads the disk.
    pub fn new(
        index: &Index,
        dataset: EntityId,
        files: &'a [DataFile],
        folder_files: &'a [String],
    ) -> Result<Self, PublishError> {
        let groups = index.groups_among(DatasetKey { agency: index.own(), dataset }, files)?;
        Ok(Self { groups, folder_files })
    }

    /// Resolves the name of a file or a multi-file table, or `*` for a folder's files. Without a name,
    /// the dataset must have only one file, or only one series of several files.
    pub fn scope(&self, name: Option<String>) -> Result<Scope, PublishError> {
        let Some(name) = name else { return self.only_scope() };
        if name == NewJob::EVERY_FILE {
            return Ok(Scope::Series(Series { is_folder: true, ..self.series(self.folder_files) }));
        }
        Ok(match self.groups.find_table(&name).filter(MultiFileTable::is_stated) {
            Some(table) => Scope::Series(self.series(&table.files)),
            None => {
                Scope::File(self.groups.find_file(&name).map_or(name, |file| file.name.clone()))
            }
        })
    }

    /// Returns the dataset's only file, or else its only series of several files.
    fn only_scope(&self) -> Result<Scope, PublishError> {
        let files = self.groups.files();
        let mut multi_file_series = self.all();
        multi_file_series.retain(|series| series.files.len() > 1);
        match (files, multi_file_series.as_slice()) {
            ([], _) => Err(refused(
                "the dataset has no files",
                "share a file first; for the rules of a job, name its file, or '*' for a folder",
            )),
            ([only], _) => Ok(Scope::File(only.name.clone())),
            (_, [only]) => Ok(Scope::Series(only.clone())),
            _ => {
                let tables = self.groups.tables().map(|table| table.name);
                let names: Vec<_> =
                    tables.chain(files.iter().map(|file| file.name.clone())).collect();
                Err(refused(
                    "the dataset has several files",
                    format!("name one of {}", names.join(", ")),
                ))
            }
        }
    }

    /// Returns every series. A table that is like no other is a series of one file.
    pub fn all(&self) -> Vec<Series> {
        let groups = merge_overlapping(self.related());

        let positions: BTreeMap<_, _> =
            self.groups.files().iter().map(|file| &file.name).zip(0..).collect();
        let series = groups.into_iter().map(|names| self.series(&Vec::from_iter(names)));
        let mut all: Vec<Series> = series.filter(|series| !series.files.is_empty()).collect();
        all.sort_by_key(|series| series.files.last().and_then(|last| positions.get(last)));
        all
    }

    /// Returns the parts of the multi-file table that has a file.
    pub fn table_of(&self, name: &str) -> Option<Series> {
        self.groups.table_of(name).map(|table| self.series(&table.files))
    }

    /// Returns the sets of files that share a table or a folder, or that resemble each other.
    fn related(&self) -> Vec<Vec<String>> {
        let mut related: Vec<Vec<String>> = self.groups.tables().map(|table| table.files).collect();
        related.push(self.folder_files.to_vec());

        // Hundreds of months have only a few looks, and those are compared with each other.
        let files = self.groups.files().iter();
        let looks = by_look(files.filter_map(|file| Some((Appearance::of(file)?, &file.name))));
        for (look, names) in &looks {
            let similar = looks.iter().filter(|(other, _)| look.resembles(other));
            let similar: Vec<&String> = similar.flat_map(|(_, names)| names).copied().collect();
            if similar.is_empty() {
                related.extend(names.iter().map(|name| vec![(*name).clone()]));
            } else {
                related.push(similar.into_iter().chain(names.iter().copied()).cloned().collect());
            }
        }
        related
    }

    fn series(&self, names: &[String]) -> Series {
        let names: BTreeSet<&String> = names.iter().collect();
        let files = self.groups.files().iter();
        let files = files.filter(|file| file.has_table() && names.contains(&file.name));
        let files: Vec<_> = files.map(|file| file.name.clone()).collect();
        Series { is_folder: files.iter().any(|name| self.folder_files.contains(name)), files }
    }
}
