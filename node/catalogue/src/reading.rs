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
use crate::language::Language;
use crate::links::{self, LeadsTo};
use crate::rdf::Annotations;

/// The most findings that are listed of one file; its counts are of all.
const LISTED_MAX: usize = 1_000;

/// The most names of private entries in one reading, which take 10 MB. A package has up to three.
/// Further entries count as missing.
const PRIVATE_MAX: usize = 100_000;

/// The rule of the warning that the source did not deliver all its entries.
pub(crate) const RULE_INCOMPLETE: &str = "source-incomplete";

/// What is to be read, and what is wanted of it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Task {
    /// Whose catalogue it is: who names what has no IRI.
    pub agency: AgencyId,
    /// Where it is.
    pub place: Place,
    /// In which language to say what is noticed.
    pub language: Language,
    /// By whose rules to check it, if at all.
    pub check: Option<Profile>,
    /// Whether its statements are wanted, and not only what is said of it.
    pub is_wanted: bool,
}

/// Where a catalogue is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// In a file that comes with the task.
    File {
        /// Its form; found from how it begins if none is given, or if a format of RDF
        /// is given that it has not.
        form: Option<Form>,
        /// What relative IRIs are resolved against.
        base: Option<String>,
        /// Whether it is taken for the whole catalogue although it says that it is one
        /// page of several.
        is_whole: bool,
    },
    /// On the web, in one document or in many.
    Address {
        /// The first.
        address: String,
        /// What is there.
        kind: SourceKind,
        /// What is known of the last answer.
        known: Option<Validators>,
    },
}

/// What was read; of nothing by default.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Reading {
    /// What it says of each entity, sorted by IRI, each IRI once.
    pub statements: Vec<Statement>,
    /// What is said of it.
    pub account: Account,
}

/// What is said of a catalogue that was read.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// Its format and counts. The only changes listed are the withdrawals that the source itself
    /// calls for, by marking entries as not public. They have ids but no names.
    pub report: ImportReport,
    /// What the check finds, where that was asked for.
    pub check: Option<CheckReport>,
    /// What to recognise it by next time.
    pub validators: Validators,
}

impl Account {
    /// Returns whether the source failed to deliver some of its entries. The others can be
    /// published, but nothing may be withdrawn because it is missing.
    pub fn is_incomplete(&self) -> bool {
        self.report.warnings.iter().any(|warning| warning.rule == RULE_INCOMPLETE)
    }

    /// Returns the entries that the source marks as not public. It may also have a public entry
    /// with the same id.
    #[doc(hidden)]
    pub fn private(&self) -> impl Iterator<Item = EntityId> {
        self.report.changes.iter().map(|change| change.id)
    }

    /// Adds entries that the source marks as not public.
    #[doc(hidden)]
    pub fn add_private(&mut self, ids: impl IntoIterator<Item = EntityId>) {
        let room = PRIVATE_MAX.saturating_sub(self.report.changes.len());
        self.report.changes.extend(ids.into_iter().take(room).map(|id| Change {
            change: ChangeKind::Withdrawn,
            kind: DatasetKind::Dataset,
            id,
            iri: String::new(),
            title: String::new(),
        }));
    }

    /// Returns what the check finds; nothing where none was asked for.
    pub fn findings(&self) -> &[Finding] {
        self.check.as_ref().map_or(&[], |report| &report.findings)
    }
}

/// Why nothing was read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Unreadable {
    /// What is wrong.
    pub message: String,
    /// In which line, where known.
    pub line: Option<u64>,
    /// What to do about it; may be empty.
    pub hint: String,
    /// Whether it may pass by itself.
    pub may_pass: bool,
    /// How long the server wants to be left alone, in seconds.
    pub retry_after: Option<u64>,
    /// Whether the address is one that is not asked.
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

/// Says what should be mended in a file: of the given form, or of the one it looks
/// like.
///
/// # Errors
///
/// When it cannot be read as a catalogue at all.
pub fn check(
    file: &[u8],
    form: Option<Form>,
    base: Option<&str>,
    options: CheckOptions,
) -> Result<CheckReport, Unreadable> {
    let task = Task {
        // Nothing is published: names that are made up need not be anybody's, and a
        // page of several withdraws nothing.
        agency: AgencyId::from_bytes([0; 32]),
        place: Place::File { form, base: base.map(str::to_owned), is_whole: true },
        language: options.language,
        check: Some(options.profile),
        is_wanted: false,
    };
    let reading = read(&task, file, &NoWeb)?;
    Ok(reading.and_then(|reading| reading.account.check).unwrap_or_default())
}

/// Reads a catalogue: `file`, or what `fetch` finds. Returns nothing where what is
/// known of the last answer is still so.
///
/// Blocks until all is read: seconds for the largest files, much longer where many
/// documents are asked for.
///
/// The statements of an inventory are its rows, which [`inventory::merge`] turns into datasets.
pub fn read(task: &Task, file: &[u8], fetch: &dyn Fetch) -> Result<Option<Reading>, Unreadable> {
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
                let (read, annotations) =
                    import::read_keeping(file, &options, &task.agency, |entry| task.keep(&entry))?;
                let reading = task.tell(read, None, Validators::default());
                return Ok(Some(task.annotate(reading, &annotations)));
            }
            let (read, annotations) =
                import::read_keeping(file, &options, &task.agency, |entry| entry)?;
            let reading = task.check_and_tell(read, file, Validators::default());
            Ok(Some(task.annotate(reading, &annotations)))
        }
        Place::Address { address, kind, known } => {
            let options = HarvestOptions { kind: *kind };
            let read =
                import::harvest_annotated(fetch, address, &options, known.as_ref(), &task.agency)?;
            Ok(read.map(|(whole, annotations)| {
                let reading = task.check_and_tell(whole.imported, &whole.body, whole.validators);
                task.annotate(reading, &annotations)
            }))
        }
    }
}

/// What a reading needs of an entry.
struct Kept {
    kind: RecordKind,
    readable_links: usize,
    statement: Option<Statement>,
}

impl Task {
    /// Adds the format's name and the notices to the report and to the check.
    fn annotate(&self, mut reading: Reading, annotations: &Annotations) -> Reading {
        reading.account.add_private(import::private_ids(annotations, &self.agency));
        let Account { report, check, .. } = &mut reading.account;
        let notices = || annotations.notices().iter().map(|notice| notice.finding(self.language));
        if let Some(format) = annotations.format {
            format.clone_into(&mut report.format);
        }
        report.warnings.splice(..0, notices());
        report.warnings.truncate(LISTED_MAX);
        if let Some(check) = check {
            check.format.clone_from(&report.format);
            // They go before the other warnings, so that the limit does not hide them.
            let is_error = |finding: &Finding| finding.severity == Severity::Error;
            let errors = check.findings.partition_point(is_error);
            check.findings.splice(errors..errors, notices());
            check.findings.truncate(LISTED_MAX);
            check.warnings = import::count(check.findings.len().saturating_sub(errors));
        }
        reading
    }

    fn keep(&self, entry: &Entry) -> Kept {
        let is_wanted = self.is_wanted || inventory::is_row(entry);
        let statement = is_wanted.then(|| Statement::describe(entry.kind, &entry.description));
        Kept { kind: entry.kind, readable_links: readable_links(entry), statement }
    }

    /// Says what was read in `source`, and what a check finds where one is asked for.
    fn check_and_tell(&self, imported: Imported, source: &[u8], validators: Validators) -> Reading {
        let options = |profile| CheckOptions { profile, language: self.language };
        // Rows are checked when they have become datasets.
        let has_rows = imported.entries.iter().any(inventory::is_row);
        let report = |profile| check::report(&imported, source, options(profile));
        let check = self.check.map(|it| if has_rows { CheckReport::default() } else { report(it) });
        self.tell(imported.keeping(|entry| self.keep(&entry)), check, validators)
    }

    fn tell(
        &self,
        imported: Imported<Kept>,
        check: Option<CheckReport>,
        validators: Validators,
    ) -> Reading {
        let report = report(&imported, self.language);
        let statements = imported.entries.into_iter().filter_map(|kept| kept.statement).collect();
        Reading { statements, account: Account { report, check, validators } }
    }
}

/// Returns how many links of an entry lead to files or tables.
pub(crate) fn readable_links(entry: &Entry) -> usize {
    if entry.kind != RecordKind::Dataset {
        return 0;
    }
    let resource = Resource::of(&entry.description);
    let links = resource.distribution.iter().filter_map(links::destination);
    links.filter(|(_, leads_to)| *leads_to != LeadsTo::Service).count()
}

/// Says what a file was.
fn report(imported: &Imported<Kept>, language: Language) -> ImportReport {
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
        unread_links: import::count(imported.entries.iter().map(|kept| kept.readable_links).sum()),
        not_carried: imported.not_carried.clone(),
        warnings: noticed.map(|remark| check::noticed(remark, language)).collect(),
        ..ImportReport::default()
    }
}
