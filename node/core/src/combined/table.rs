//! A combined table, with its sources and everything that it lacks.
//!
//! Invariant: nothing in it depends on the node or on the time, apart from the files and records
//! that the node could not get, or has not merged yet.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use dela_catalogue::municipalities::{self, Municipality};
use dela_catalogue::organisation::Organisation;
use dela_files::Draft;
use dela_protocol::api::{CombinedEdition, CombinedSources, DataOrigin, MissingRows};
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::basis::{DayRange, Tally};
use dela_tables::combine::{EqualRows, Profile};
use dela_tables::specification::Report;
use dela_tables::{Chart, PARTIAL_TABLE, Sentence, TableFile, Warning};

use super::doubts::Doubt;
use super::folder::SealedFile;
use super::multi_file::OwnColumns;
use crate::basis::Coverage;
use crate::basis::messages::sentence;
use crate::query::calendar::{Calendar, DatedPart};
use crate::query::gaps::Gap;
use crate::query::specifications::{Participant, Specification};

/// The rows of all datasets that follow a specification.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct CombinedTable {
    /// The specification.
    pub specification: Arc<Specification>,
    /// The rows.
    pub table: TableFile,
    /// The hash of the definition and the included editions. Equal versions have equal rows.
    pub version: String,
    /// Set while a newer version is being built: changes since this time may be missing.
    pub as_of: Option<Timestamp>,
    /// The included tables, in the order of their rows.
    pub sources: Vec<IncludedFile>,
    /// The datasets and files whose rows are not included.
    pub missing: Vec<MissingData>,
    /// The records that the node lacks. They may add datasets or replace editions.
    pub gaps: Vec<Gap>,
    /// A sentence about them, which is also in the warning that the table is partial.
    pub gap_message: Option<Sentence>,
    /// The files and tables that are left out without loss.
    pub skipped: Vec<SkippedFile>,
    /// The warnings about the whole table. A query gets those that concern its rows.
    pub warnings: Vec<Warning>,
    /// The days of each publisher.
    pub(crate) coverage: BTreeMap<String, Coverage>,
    /// Set for a multi-file table.
    pub(super) own_columns: Option<Arc<OwnColumns>>,
    /// Its default chart, once that is computed.
    pub(super) chart: OnceLock<Option<Chart>>,
    /// The columns that follow its calendar, once they are found.
    pub(super) period_columns: OnceLock<Vec<String>>,
    pub(super) doubts: Vec<Doubt>,
    /// The skipped files whose cells differ from those of the file that is taken in their place.
    pub(super) differing: Vec<SkippedFile>,
    pub(super) file: SealedFile,
    pub(super) sources_json: OnceLock<String>,
    pub(super) short_sources_json: OnceLock<String>,
    /// The tally of all its rows.
    pub(super) tally: Arc<Tally>,
    pub(super) fingerprint: OnceLock<blake3::Hash>,
}

/// A table of a file whose rows are in a combined table.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct IncludedFile {
    /// Its dataset.
    pub participant: Participant,
    /// The name of the file.
    pub file: String,
    /// The index of the table in the file.
    pub table: usize,
    /// The hash of the edition.
    pub edition: FileId,
    /// The size of the edition.
    pub bytes: u64,
    /// The time at which the edition was published.
    pub issued_at: Timestamp,
    /// How the table follows the specification.
    pub report: Arc<Report>,
    /// The number of its rows that are marked as duplicates.
    pub duplicates: u64,
    /// The calendar of the table that its file is a part of, if the publisher has stated one.
    pub(super) calendar: Option<Arc<Calendar>>,
    pub(super) equal_rows: EqualRows,
    pub(super) profile: Arc<Profile>,
}

/// A dataset that follows the specification, or one of its files, whose rows are not included.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct MissingData {
    /// The dataset.
    pub participant: Participant,
    /// The name of the file, unless the whole dataset is missing.
    pub file: Option<String>,
    /// The reason.
    pub reason: Absence,
}

/// A file or table that repeats included rows, or that is not a table of the specification's kind.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SkippedFile {
    /// Its dataset.
    pub participant: Participant,
    /// The name of the file.
    pub file: String,
    /// The index of the table, if the file has several and only this one is meant.
    pub table: Option<usize>,
    /// The included file that has the same rows, if that is the reason.
    pub same_as: Option<String>,
}

/// The reason why rows are not in a combined table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Absence {
    /// The dataset shares no file with a table. It may link to its data.
    NoFile,
    /// The dataset is not public, or its agency's files are not served.
    NotPublic,
    /// No node that has the file can be reached.
    Unreachable,
    /// The node is still fetching or reading the file.
    Pending,
    /// The file, or a member of an archive, cannot be read as a table.
    Unreadable,
    /// Too few of the file's columns are those of the specification.
    OtherColumns,
    /// The file exceeds a limit of the combined table, or the node has no room for it.
    TooLarge,
    /// The file is included, but states that it has only some of its source's rows.
    PartialTable,
    /// The dataset shares some files, but only links to this one.
    LinkedOnly,
    /// A removal has erased the dataset's list of files, and the new one has not arrived.
    NoFileList,
    /// The node's disk is too full to fetch or read the file.
    LowDisk,
}

impl Absence {
    /// Returns its name in the API.
    pub const fn code(self) -> &'static str {
        match self {
            Self::NoFile => "no-file",
            Self::NotPublic => "not-public",
            Self::Unreachable => "unreachable",
            Self::Pending => "pending",
            Self::Unreadable => "unreadable",
            Self::OtherColumns => "other-columns",
            Self::TooLarge => "too-large",
            Self::PartialTable => PARTIAL_TABLE,
            Self::LinkedOnly => "linked-only",
            Self::NoFileList => "no-file-list",
            Self::LowDisk => "low-disk",
        }
    }

    /// Returns whether it makes a table partial: rows are publicly shared, but not included.
    pub const fn makes_partial(self) -> bool {
        !matches!(self, Self::NoFile | Self::NotPublic | Self::LinkedOnly)
    }

    /// Returns whether it ends without any change to the file.
    pub const fn is_temporary(self) -> bool {
        matches!(self, Self::Pending | Self::Unreachable | Self::NoFileList | Self::LowDisk)
    }

    /// Returns the reason as a sentence for display.
    pub fn message(self) -> Sentence {
        let (swedish, english) = match self {
            Self::NoFile => (
                "Datamängden har ingen publicerad fil med en tabell.",
                "The dataset shares no file with a table.",
            ),
            Self::LinkedOnly => (
                "Datamängden har minst en tabell som bara är länkad.",
                "The dataset has at least one table that is only linked.",
            ),
            Self::NoFileList => (
                "Datamängdens filer har ändrats, och den nya listan över dem har inte kommit hit.",
                "The dataset's files have changed, and the new list of them has not arrived here.",
            ),
            Self::LowDisk => (
                "Webbplatsen har för lite lagringsutrymme för filen just nu.",
                "This site has too little disk space for the file at the moment.",
            ),
            Self::NotPublic => ("Datamängden är inte offentlig.", "The dataset is not public."),
            Self::Unreachable => {
                ("Filen går inte att hämta just nu.", "The file cannot be fetched at the moment.")
            }
            Self::Pending => (
                "Filen håller på att hämtas eller läsas.",
                "The file is still being fetched or read.",
            ),
            Self::Unreadable => (
                "Filen, eller en del av den, går inte att läsa som en tabell.",
                "The file, or a part of it, cannot be read as a table.",
            ),
            Self::OtherColumns => (
                "Filens kolumner stämmer inte med specifikationen.",
                "The file's columns do not match the specification.",
            ),
            Self::TooLarge => (
                "Filen får inte plats i den gemensamma tabellen, helt eller delvis.",
                "The file, or a part of it, does not fit in the combined table.",
            ),
            Self::PartialTable => (
                "Filen är med, men är bara en sida av ett svar från ett API. Övriga rader saknas.",
                "The file is included, but is only one page of a response from an API. The other \
                 rows are missing.",
            ),
        };
        sentence(swedish, english)
    }
}

/// Returns the names and ids of a dataset, as the API lists them.
pub fn origin(participant: &Participant) -> DataOrigin {
    let Participant { named, agency_name, publisher, .. } = participant;
    let mut origin = DataOrigin::new(publisher, agency_name, named.agency, named.dataset);
    origin.listed = participant.is_listed;
    origin.attached = participant.is_attached;
    origin
}

impl IncludedFile {
    /// Returns the first and the last day of its rows.
    pub(super) fn days(&self) -> Option<DayRange> {
        Some(self.profile.dated.first()?.days.hull(self.profile.dated.last()?.days))
    }

    /// Returns the period that its publisher has stated.
    pub(super) fn stated_part(&self) -> Option<&DatedPart> {
        self.calendar.as_ref()?.part(&self.file)
    }

    pub(super) fn is_snapshot(&self) -> bool {
        self.calendar.as_ref().is_some_and(|calendar| calendar.has_snapshots)
    }

    /// Returns whether one calendar has the periods of both.
    pub(super) fn shares_calendar(&self, other: &Self) -> bool {
        let calendars = self.calendar.as_ref().zip(other.calendar.as_ref());
        calendars.is_some_and(|(own, other)| Arc::ptr_eq(own, other))
            && self.stated_part().is_some()
            && other.stated_part().is_some()
    }

    pub(crate) fn publisher(&self) -> &str {
        &self.participant.publisher
    }

    /// Returns whether its rows are single transactions, which are not equal by chance.
    pub(super) fn has_transactions(&self) -> bool {
        self.report.period.is_some() && self.report.mapping.matched.len() > 3
    }

    /// Returns it as the API lists it.
    pub fn view(&self) -> CombinedEdition {
        let origin = origin(&self.participant);
        let mut view = CombinedEdition::new(origin, &self.file, self.edition, self.issued_at);
        view.table = self.table as u64;
        view.rows = self.report.rows;
        view.licences.clone_from(&self.participant.licences);
        view
    }
}

impl MissingData {
    /// Returns it as the API lists it.
    pub fn view(&self) -> MissingRows {
        let origin = origin(&self.participant);
        let reason = self.reason;
        let mut view = MissingRows::new(origin, reason.code(), reason.message().english);
        view.file.clone_from(&self.file);
        view.partial = reason.makes_partial();
        view
    }
}

impl CombinedTable {
    /// Returns whether rows that are publicly shared are not included, or may not be.
    pub fn is_partial(&self) -> bool {
        !self.gaps.is_empty() || self.missing.iter().any(|missing| missing.reason.makes_partial())
    }

    /// Returns whether something is missing for this reason.
    pub fn lacks(&self, reason: Absence) -> bool {
        self.missing.iter().any(|missing| missing.reason == reason)
    }

    /// Returns the licences of the included datasets, in order.
    pub fn licences(&self) -> Vec<String> {
        let all = self.sources.iter().flat_map(|source| &source.participant.licences);
        all.collect::<BTreeSet<_>>().into_iter().cloned().collect()
    }

    /// Returns the number of publishers that have rows in the table.
    pub fn publishers(&self) -> usize {
        let all = self.sources.iter().map(|source| &source.participant.publisher);
        all.collect::<BTreeSet<_>>().len()
    }

    /// Returns the municipalities that have no table in this one. Returns `None` unless at least
    /// half of the participating publishers are municipalities.
    pub fn absent_municipalities(&self) -> Option<Vec<&'static Municipality>> {
        let included = self.organisations();
        let mut participants = included.clone();
        for MissingData { participant, .. } in &self.missing {
            participants.insert(&participant.publisher, &participant.organisation);
        }
        let municipal_count =
            participants.values().filter_map(|publisher| publisher.municipal_code()).count();
        let is_mostly_municipal =
            !participants.is_empty() && municipal_count * 2 >= participants.len();
        if !is_mostly_municipal {
            return None;
        }

        let present: BTreeSet<&str> =
            included.into_values().filter_map(Organisation::municipal_code).collect();
        Some(municipalities::all().iter().filter(|known| !present.contains(known.code)).collect())
    }

    /// Returns the publishers of the included tables, by their names.
    pub fn organisations(&self) -> BTreeMap<&str, &Organisation> {
        self.sources.iter().map(|file| (file.publisher(), &file.participant.organisation)).collect()
    }

    /// Returns the fields that name the sources in every result.
    pub fn sources_view(&self) -> CombinedSources {
        let mut view = CombinedSources::default();
        view.partial = self.is_partial();
        view.as_of = self.as_of;
        view.version.clone_from(&self.version);
        view.editions = self.sources.iter().map(IncludedFile::view).collect();
        view.licences = self.licences();
        view.missing = self.missing.iter().map(MissingData::view).collect();
        view
    }

    /// Returns [`Self::sources_view`] as a JSON object, which is written only once.
    pub fn sources_json(&self) -> &str {
        self.sources_json.get_or_init(|| {
            serde_json::to_string(&self.sources_view()).expect("it has only texts and numbers")
        })
    }

    /// Like [`Self::sources_json`], in the [short form](CombinedSources::shortened).
    #[doc(hidden)]
    pub fn short_sources_json(&self) -> &str {
        self.short_sources_json.get_or_init(|| {
            let short = self.sources_view().shortened();
            serde_json::to_string(&short).expect("it has only texts and numbers")
        })
    }

    /// Returns a hash of everything that its results depend on.
    #[doc(hidden)]
    pub fn fingerprint(&self) -> blake3::Hash {
        *self.fingerprint.get_or_init(|| {
            let areas: Vec<_> = self
                .organisations()
                .into_values()
                .map(|organisation| organisation.area.as_ref().map(|area| &area.code))
                .collect();

            // Stated periods change the basis, but not the rows or the version.
            let periods = self.sources.iter().map(|file| {
                file.stated_part().map(|part| (part.period, part.covered, part.is_confirmed))
            });
            let calendars = self.sources.iter().map(|file| {
                file.calendar.as_ref().map(|calendar| (calendar.length, calendar.has_snapshots))
            });
            let stated_periods: Vec<_> = periods.zip(calendars).collect();
            let title = &self.specification.title;
            super::hash_of(&(self.sources_json(), title, &self.warnings, areas, stated_periods))
        })
    }

    /// Derives the warnings about the whole table, after its other fields have been set.
    pub(super) fn finish(mut self) -> Arc<Self> {
        self.warnings = match self.own_columns {
            Some(_) => self.about_all_files(),
            None => self.basis(Tally::clone(&self.tally)).warnings,
        };
        self.sources_json = OnceLock::new();
        self.short_sources_json = OnceLock::new();
        self.fingerprint = OnceLock::new();
        Arc::new(self)
    }

    /// Returns the path of the table's export with this key, if it has been written.
    pub fn export(&self, key: &blake3::Hash) -> Option<PathBuf> {
        Some(self.file.export_path(key)).filter(|path| path.is_file())
    }

    /// Returns the place to write an export to. It must have only one writer at a time.
    pub fn export_draft(&self, key: &blake3::Hash) -> io::Result<Draft> {
        Draft::beside(&self.file.export_path(key))
    }

    /// Stores a complete export in place of the oldest, and returns its path. It is deleted with the
    /// table.
    pub fn keep_export(&self, key: &blake3::Hash, draft: &Draft) -> io::Result<PathBuf> {
        self.file.keep_export(key, draft)
    }
}
