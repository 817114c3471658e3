//! Imports and validates a file or URL in one step, returning its statements and findings.
//!
//! The request and the result are serialisable, so this can run in a sandboxed process where a
//! malicious file can do no harm.

use dela_protocol::api::{
    Change, ChangeKind, CheckReport, DatasetKind, Finding, ImportReport, Severity, SourceKind,
};
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Statement};
use serde::{Deserialize, Serialize};

use crate::check::{self, CheckOptions};
use crate::export::Profile;
use crate::fetch::{Fetch, FetchError, NoWeb, Validators};
use crate::import::{
    self, Entry, Form, HarvestError, HarvestOptions, ImportError, ImportOptions, Imported,
};
use crate::inventory;
use crate::language::{Language, words};
use crate::links::{self, LeadsTo};
use crate::rdf::Annotations;

/// The maximum number of findings that a report lists.
const LISTED_MAX: usize = 1_000;

/// The most names of private entries in one reading, which take 10 MB. A package has up to three.
/// Further entries count as missing.
const PRIVATE_MAX: usize = 100_000;

/// The rule of the warning that the source did not deliver all its entries.
pub(crate) const RULE_INCOMPLETE: &str = "source-incomplete";

/// The rule of the warning about an entry that cannot be a record.
const RULE_SKIPPED: &str = "entry-skipped";

/// A request to read a catalogue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// The agency that owns the catalogue, under which missing IRIs are generated.
    pub agency: AgencyId,
    /// The location of the catalogue.
    pub place: Place,
    /// The language of warnings and findings.
    pub language: Language,
    /// The profile to validate against, or `None` to skip validation.
    pub check: Option<Profile>,
    /// Whether to return the statements, and not only the reports.
    pub is_wanted: bool,
}

/// The location of a catalogue.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// A file that is passed with the task.
    File {
        /// Its format. It is detected from the content if this is `None` or the wrong RDF syntax.
        form: Option<Form>,
        /// The base for relative IRIs.
        base: Option<String>,
        /// Whether to treat it as the whole catalogue, even if it is marked as one page of several.
        is_whole: bool,
    },
    /// A URL, which may lead to several documents.
    Address {
        /// The URL of the first document.
        address: String,
        /// The kind of source.
        kind: SourceKind,
        /// The validators of the previous response.
        known: Option<Validators>,
    },
}

/// The result of reading a catalogue. The default is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reading {
    /// One statement for each entity, sorted by IRI.
    pub statements: Vec<Statement>,
    /// The reports about the catalogue.
    pub account: Account,
}

/// The reports about a catalogue that was read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Its format and counts. Its changes have ids but no names. The withdrawals are the entries
    /// that the source marks as not public, and the others are those that it does not describe whole.
    pub report: ImportReport,
    /// The validation report, if one was requested.
    pub check: Option<CheckReport>,
    /// The validators for the next conditional request.
    pub validators: Validators,
}

/// The rule of the warning that an inventory has hidden rows, which are skipped.
pub(crate) const RULE_HIDDEN_ROWS: &str = "inventory-hidden-rows";

impl Account {
    /// Returns whether the source failed to deliver some of its entries. The others can be
    /// published, but nothing may be withdrawn because it is missing.
    pub fn is_incomplete(&self) -> bool {
        let rules = [RULE_INCOMPLETE, RULE_HIDDEN_ROWS];
        self.report.warnings.iter().any(|warning| rules.contains(&warning.rule.as_str()))
    }

    /// Returns the entries that the source marks as not public. It may also have a public entry
    /// with the same id.
    #[doc(hidden)]
    pub fn private(&self) -> impl Iterator<Item = EntityId> {
        self.changes(ChangeKind::Withdrawn)
    }

    /// Returns the entries that the source still names, but that could not be read whole.
    #[doc(hidden)]
    pub fn unread(&self) -> impl Iterator<Item = EntityId> {
        self.changes(ChangeKind::Changed)
    }

    fn changes(&self, kind: ChangeKind) -> impl Iterator<Item = EntityId> {
        self.report.changes.iter().filter(move |entry| entry.change == kind).map(|entry| entry.id)
    }

    /// Fails if an entry was left out because it cannot be a record.
    #[doc(hidden)]
    pub fn require_all_entries(&self) -> Result<(), Unreadable> {
        let skipped = self.report.warnings.iter().find(|warning| warning.rule == RULE_SKIPPED);
        let Some(Finding { message, remedy, .. }) = skipped.cloned() else { return Ok(()) };
        Err(Unreadable {
            message,
            line: None,
            hint: remedy,
            may_pass: false,
            retry_after: None,
            is_refused: false,
        })
    }

    /// Adds entries that the source marks as not public.
    #[doc(hidden)]
    pub fn add_private(&mut self, ids: impl IntoIterator<Item = EntityId>) {
        self.add_changes(ChangeKind::Withdrawn, ids);
    }

    fn add_changes(&mut self, change: ChangeKind, ids: impl IntoIterator<Item = EntityId>) {
        let room = PRIVATE_MAX.saturating_sub(self.report.changes.len());
        self.report.changes.extend(ids.into_iter().take(room).map(|id| Change {
            change,
            kind: DatasetKind::Dataset,
            id,
            iri: String::new(),
            title: String::new(),
        }));
    }

    /// Returns the validation findings, which are empty if validation was not requested.
    pub fn findings(&self) -> &[Finding] {
        self.check.as_ref().map_or(&[], |report| &report.findings)
    }
}

/// Why a catalogue could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Unreadable {
    /// A description of the problem.
    pub message: String,
    /// The line number, if known.
    pub line: Option<u64>,
    /// Advice on fixing it, which may be empty.
    pub hint: String,
    /// Whether the error may be transient.
    pub may_pass: bool,
    /// The server's `Retry-After` delay in seconds.
    pub retry_after: Option<u64>,
    /// Whether the URL was refused as not allowed.
    pub is_refused: bool,
}

impl From<ImportError> for Unreadable {
    fn from(error: ImportError) -> Self {
        Self {
            message: error.to_string(),
            line: error.line(),
            hint: error.hint().to_owned(),
            may_pass: false,
            retry_after: None,
            is_refused: false,
        }
    }
}

impl From<HarvestError> for Unreadable {
    fn from(error: HarvestError) -> Self {
        Self {
            message: error.to_string(),
            line: error.line(),
            hint: error.hint().to_owned(),
            may_pass: error.may_pass(),
            retry_after: error.retry_after(),
            is_refused: matches!(error, HarvestError::Fetch(FetchError::Refused { .. })),
        }
    }
}

impl From<FetchError> for Unreadable {
    fn from(error: FetchError) -> Self {
        HarvestError::from(error).into()
    }
}

/// Validates a file. Its format is detected if `form` is `None`.
///
/// # Errors
///
/// Fails if the file cannot be read as a catalogue.
pub fn check(
    file: &[u8],
    form: Option<Form>,
    base: Option<&str>,
    options: CheckOptions,
) -> Result<CheckReport, Unreadable> {
    let task = Task {
        // Nothing is published, so generated IRIs need no real agency, and a single page cannot
        // cause withdrawals.
        agency: AgencyId::from_bytes([0; 32]),
        place: Place::File { form, base: base.map(str::to_owned), is_whole: true },
        language: options.language,
        check: Some(options.profile),
        is_wanted: false,
    };
    let reading = read(&task, file, &NoWeb)?;
    Ok(reading.and_then(|reading| reading.account.check).unwrap_or_default())
}

/// Reads a catalogue from `file` or through `fetch`, as the task specifies. Returns `None` if the
/// source has not changed since the previous response.
///
/// This blocks: for seconds on the largest files, and much longer on a source with many pages.
///
/// The statements of an inventory are its rows, which [`inventory::merge`] turns into datasets.
pub fn read(task: &Task, file: &[u8], fetch: &dyn Fetch) -> Result<Option<Reading>, Unreadable> {
    let reading = read_skipping(task, file, fetch)?;
    reading.iter().try_for_each(|reading| reading.account.require_all_entries())?;
    Ok(reading)
}

/// Like [`read`], but leaves out a URL's entries that cannot be records, each with a warning.
#[doc(hidden)]
pub fn read_skipping(
    task: &Task,
    file: &[u8],
    fetch: &dyn Fetch,
) -> Result<Option<Reading>, Unreadable> {
    match (read_place(task, file, fetch)?, task.check) {
        (Some(reading), profile) if !task.is_wanted && inventory::has_rows(&reading) => {
            let profile = profile.unwrap_or(CheckOptions::default().profile);
            let options = CheckOptions { profile, language: task.language };
            inventory::check_alone(&reading, options).map(Some)
        }
        (reading, _) => Ok(reading),
    }
}

fn read_place(task: &Task, file: &[u8], fetch: &dyn Fetch) -> Result<Option<Reading>, Unreadable> {
    match &task.place {
        Place::File { form, base, is_whole } => {
            let options = ImportOptions { format: *form, base: base.clone(), is_whole: *is_whole };
            if task.check.is_none() {
                // Only a check needs all descriptions at once.
                let (imported, annotations) =
                    import::read_keeping(file, &options, &task.agency, |entry| {
                        task.summarise_entry(&entry)
                    })?;
                let reading = task.build_reading(imported, None, Validators::default());
                return Ok(Some(task.annotate(reading, &annotations)));
            }
            let (imported, annotations) =
                import::read_keeping(file, &options, &task.agency, |entry| entry)?;
            let reading = task.check_and_build(imported, file, Validators::default());
            Ok(Some(task.annotate(reading, &annotations)))
        }
        Place::Address { address, kind, known } => {
            let options = HarvestOptions { kind: *kind };
            let changed =
                import::harvest_annotated(fetch, address, &options, known.as_ref(), &task.agency)?;
            Ok(changed.map(|(harvested, annotations)| {
                let reading =
                    task.check_and_build(harvested.imported, &harvested.body, harvested.validators);
                task.annotate(reading, &annotations)
            }))
        }
    }
}

/// The data that a reading retains for each entry.
struct EntrySummary {
    kind: RecordKind,
    readable_links: usize,
    statement: Option<Statement>,
}

impl Task {
    /// Adds the format's name and the notices to the report and to the check.
    fn annotate(&self, mut reading: Reading, annotations: &Annotations) -> Reading {
        self.add_absent_entries(&mut reading.account, annotations);

        let Account { report, check, .. } = &mut reading.account;
        let notices = || annotations.notices().iter().map(|notice| notice.finding(self.language));
        if let Some(format) = annotations.format {
            format.clone_into(&mut report.format);
        }
        let skipped = annotations.skipped.iter().map(|error| self.skipped_entry_finding(error));
        report.warnings.splice(..0, skipped.take(LISTED_MAX / 10).chain(notices()));
        report.warnings.truncate(LISTED_MAX);

        if let Some(check) = check {
            check.format.clone_from(&report.format);
            // The notices precede the other warnings, so that the limit does not hide them.
            let is_error = |finding: &Finding| finding.severity == Severity::Error;
            let error_count = check.findings.partition_point(is_error);
            check.findings.splice(error_count..error_count, notices());
            check.findings.truncate(LISTED_MAX);
            check.warnings = import::count(check.findings.len().saturating_sub(error_count));
        }
        reading
    }

    /// Lists the entries that the source marks as not public, and those that were not read whole.
    fn add_absent_entries(&self, account: &mut Account, annotations: &Annotations) {
        account.add_private(import::private_ids(annotations, &self.agency));
        let skipped = annotations.skipped.iter().filter_map(ImportError::entry);
        let unread = skipped.chain(annotations.undescribed.iter().map(String::as_str));
        account.add_changes(ChangeKind::Changed, unread.map(|iri| EntityId::of(&self.agency, iri)));
    }

    fn skipped_entry_finding(&self, error: &ImportError) -> Finding {
        let why = words(
            "Posten hoppas över. En tidigare version av den ligger kvar.",
            "The entry is skipped. Any earlier version of it stays.",
        );
        Finding {
            severity: Severity::Warning,
            rule: RULE_SKIPPED.to_owned(),
            subject: crate::rdf::shown(error.entry().unwrap_or_default()).into_owned(),
            path: None,
            line: None,
            message: error.to_string(),
            why: why.text(self.language).to_owned(),
            remedy: error.hint().to_owned(),
        }
    }

    fn summarise_entry(&self, entry: &Entry) -> EntrySummary {
        let is_wanted = self.is_wanted || inventory::is_row(entry);
        let statement = is_wanted.then(|| Statement::describe(entry.kind, &entry.description));
        EntrySummary { kind: entry.kind, readable_links: readable_links(entry), statement }
    }

    /// Builds the reading of an import from `source`, and validates it if the task requests that.
    fn check_and_build(
        &self,
        imported: Imported,
        source: &[u8],
        validators: Validators,
    ) -> Reading {
        let has_rows = imported.entries.iter().any(inventory::is_row);
        let check = match self.check {
            None => None,
            // Rows are checked when they have become datasets.
            Some(_) if has_rows => Some(CheckReport::default()),
            Some(profile) => Some(check::report(
                &imported,
                source,
                CheckOptions { profile, language: self.language },
            )),
        };
        self.build_reading(
            imported.keeping(|entry| self.summarise_entry(&entry)),
            check,
            validators,
        )
    }

    fn build_reading(
        &self,
        imported: Imported<EntrySummary>,
        check: Option<CheckReport>,
        validators: Validators,
    ) -> Reading {
        let report = import_report(&imported, self.language);
        let statements =
            imported.entries.into_iter().filter_map(|summary| summary.statement).collect();
        Reading { statements, account: Account { report, check, validators } }
    }
}

/// Returns how many links of an entry lead to files or tables.
pub(crate) fn readable_links(entry: &Entry) -> usize {
    if entry.kind != RecordKind::Dataset {
        return 0;
    }
    let resource = Resource::of(&entry.description);
    let links = resource.distribution.iter().flat_map(links::destinations);
    links.filter(|(_, leads_to)| *leads_to != LeadsTo::Service).count()
}

/// Summarises an import's format, counts and warnings.
fn import_report(imported: &Imported<EntrySummary>, language: Language) -> ImportReport {
    let count = |kind| {
        let entries = imported.entries.iter().filter(|entry| entry.kind == kind);
        import::count(entries.count())
    };
    let noticed = imported.warnings.iter().take(LISTED_MAX);
    ImportReport {
        format: imported.format.name().to_owned(),
        triples: imported.triples,
        datasets: count(RecordKind::Dataset),
        data_services: count(RecordKind::DataService),
        dataset_series: count(RecordKind::DatasetSeries),
        catalogues: count(RecordKind::Catalogue),
        distributions: imported.distributions,
        unread_links: import::count(
            imported.entries.iter().map(|summary| summary.readable_links).sum(),
        ),
        not_carried: imported.not_carried.clone(),
        warnings: noticed.map(|remark| check::noticed(remark, language)).collect(),
        ..ImportReport::default()
    }
}
