//! The publishing service: finds the changes in an imported file or a form, and has them signed.
//!
//! Invariants:
//! - Only one publication runs at a time, from reading the published state until the driver
//!   responds, so no plan is based on state that is about to change.
//! - Unchanged entries are not signed again. Importing the same file twice sends nothing to the
//!   driver.
//! - An import that shrinks the catalogue suspiciously is rejected as a whole, so that an
//!   incomplete export cannot withdraw the entries that it omits.
//! - Validation errors block a publication only in strict mode.

use core::sync::atomic::AtomicU32;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use dela_catalogue::check::CheckOptions;
use dela_catalogue::compose::{self, ComposeError};
use dela_catalogue::export::Profile;
use dela_catalogue::import::Form;
use dela_catalogue::inventory::has_rows;
use dela_catalogue::language::Language;
use dela_catalogue::reading::{Place, Reading, Task, Unreadable};
use dela_files::Files;
use dela_os::clock::TimeBounds;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{
    ChangeKind, CheckReport, DatasetFiles, DatasetKind, Extended, Finding, ImportFiles,
    ImportReport, PublishReport,
};
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::limits::DATASET_FILES_MAX;
use dela_protocol::record::{RecordKind, Statement};
use dela_protocol::time::Timestamp;
use dela_store::StoreError;
use tokio::sync::{Mutex, mpsc, watch};
use tokio::task::JoinError;

use self::descriptions::plan::ImportPlan;
use self::descriptions::shares::SourceEntities;
use self::descriptions::{losses, messages};
use self::editions::file_warnings;
use crate::control::command::{Command, PublishRefused};
use crate::erased::Erased;
use crate::files::tables::TableReader;
use crate::files::uploads::{UploadError, Uploads};
use crate::publish::storage::own_files::OwnFiles;
use crate::query::{DatasetName, Index, IndexError};
use crate::sandbox::{ReadError, Sandbox};
use crate::tasks::{self, Tasks};

#[doc(hidden)]
pub mod backup_receipt;
pub mod community;
pub mod descriptions;
mod editions;
pub mod grouping;
mod handover;
pub(crate) mod listing;
pub mod own_records;
pub mod periods;
mod precondition;
mod redaction;
mod released;
mod restrictions;
pub(crate) mod review;
pub mod series;
mod state;
mod statistics;
pub mod storage;
mod transaction;
mod twin;

pub use community::campaigns::RunningCampaign;
pub use community::notes::NoteError;
pub use community::notes::NoteOutcome;
#[doc(hidden)]
pub use dela_dataset::ClosedPeriods;
pub use dela_dataset::GuardSettings;
#[doc(hidden)]
pub use dela_dataset::KEPT_EDITIONS_MAX;
pub use descriptions::filled_in::follow_other_file;
pub(crate) use descriptions::plan::is_marked;
pub use descriptions::plan::{ImportScope, PublishedEntries, UploadPolicy, Withdraw, title_of};
pub use descriptions::postponed::Withdrawals;
pub(crate) use descriptions::shares::ShareKind;
pub use descriptions::shares::Shares;
pub use descriptions::shrink::is_suspicious;
pub use descriptions::strict::refuse_errors;
pub use descriptions::write::{DatasetFields, EntryChange, WriteOptions, WrittenEntry};
pub use editions::commit::CommitError;
pub use editions::file_warnings::table_warning;
pub(crate) use editions::linked::{FileOwner, LinkedFile};
pub use editions::prepare::{EditionOptions, EditionPlan, EditionSource, Submitter};
pub use editions::reading::{FileOptions, ReadFile};
pub use editions::table_schema::SchemaCorrection;
pub use editions::{UploadReport, earlier_with_findings, in_language};
pub use precondition::{Precondition, dataset_version};
pub use redaction::changing::{ChangedFile, FileOutcome};
pub use redaction::exposure::Exposure;
pub use redaction::rules::SeriesRules;
pub use redaction::rules::StoredRules;
pub use redaction::{Redacted, RedactionChange, Redactor, lost_rules};
pub use released::NewEdition;
pub use review::Review;
pub use review::concerns::{Concern, ConcernKind};
pub use review::contracts::ContractTerm;
#[doc(hidden)]
pub use review::held::{Answers, Question};
pub use review::held::{HeldEdition, PendingEdition, UnreviewedChange};
pub use review::verdict::Verdict;
pub use state::import::import_old_stores;
pub(crate) use state::{DatasetState, carry_over as carry_over_states};
pub use storage::removal::{Disposal, RemovalRequest};
pub use storage::trash::{RecoverRequest, TrashError};
pub(crate) use transaction::{PublishGuard, takes_away};

/// The maximum number of findings and changes that a report lists. Its counts include all of them.
const LISTED_MAX: usize = 1_000;

/// The hint for an error caused by clock skew.
pub const HINT_CLOCK: &str = "correct the clock on the node's machine and keep it \
     synchronised (NTP); the node resumes automatically";

/// The hint for an error caused by a full disk.
pub const HINT_DISK: &str = "free up space on the disk that holds the data folder, or \
     move the folder to a larger disk; the node resumes automatically";

/// The reason that a publication failed.
#[derive(Debug, thiserror::Error)]
pub enum PublishError {
    /// The file cannot be read.
    #[error("{message}")]
    Import {
        /// The problem.
        message: String,
        /// The line number, if known.
        line: Option<u64>,
        /// The suggested fix, if there is one.
        hint: Option<String>,
    },
    /// A form does not describe a valid dataset or note.
    #[error("{message}")]
    Dataset {
        /// The problem.
        message: String,
        /// The suggested fix.
        hint: String,
    },
    /// The import would withdraw suspiciously many datasets.
    #[error(
        "the file has {after} {}, but {before} are published: {withdrawn} would be withdrawn",
        if *after == 1 { "dataset" } else { "datasets" }
    )]
    Shrink {
        /// The number of published datasets.
        before: u64,
        /// The number of datasets after the import.
        after: u64,
        /// The number of datasets that would be withdrawn.
        withdrawn: u64,
    },
    /// Validation found errors in strict mode.
    #[error(
        "validation found {errors} {} against {}, so nothing was published in strict mode",
        if *errors == 1 { "error" } else { "errors" },
        profile.name()
    )]
    Faulty {
        /// The number of errors.
        errors: u64,
        /// The validation profile.
        profile: Profile,
        /// The first errors.
        findings: Vec<Finding>,
    },
    /// The file does not describe exactly one entry.
    #[error("the file describes {found} entries, but exactly one is expected")]
    NotOne {
        /// The number of entries in it.
        found: usize,
    },
    /// The entry belongs to another agency.
    #[error("{0} was published by another agency")]
    NotOwn(EntityId),
    /// The file name is invalid.
    #[error("\"{0}\" is not a valid file name")]
    FileName(String),
    /// The file may contain sensitive data.
    #[error("the file may contain sensitive data and must be reviewed before it is shared")]
    Sensitive {
        /// The privacy findings.
        findings: Vec<dela_tables::Finding>,
        /// The language in which to report them.
        language: Language,
    },
    /// There is no file of that name.
    #[error("the dataset has no file \"{0}\"")]
    NoFile(String),
    /// A file fetched from a link has the same name as an uploaded file.
    #[error("a manually uploaded file already has this name")]
    OtherFile,
    /// A file was attached to an entry that is not a dataset.
    #[error("{0} is not a dataset, and only datasets can have files")]
    NoDataset(EntityId),
    /// The dataset already has the maximum number of files.
    #[error("a dataset can have at most {DATASET_FILES_MAX} files")]
    TooManyFiles,
    /// A file cannot be written or read.
    #[error("the node cannot store the file: {0}")]
    Disk(io::Error),
    /// The resumable upload is missing or incomplete.
    #[error(transparent)]
    Upload(#[from] UploadError),
    /// The parser sandbox cannot be started.
    #[error(transparent)]
    Reader(ReadError),
    /// A query failed, or the named entry does not exist.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// The driver refused the publication.
    #[error(transparent)]
    Refused(#[from] PublishRefused),
    /// The driver has stopped.
    #[error("the node is stopping")]
    Stopped,
}

/// The report of an import, with its effects on uploaded files.
pub type ImportOutcome = Extended<ImportReport, ImportFiles>;

/// The options of an import.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options")]
pub struct ImportRequest {
    /// The file's format. It is detected from the content if `None`.
    pub format: Option<Form>,
    /// The base for relative IRIs.
    pub base: Option<String>,
    /// Whether to report the changes without publishing them.
    pub dry_run: bool,
    /// Whether to accept an import that shrinks the catalogue suspiciously.
    pub allow_shrink: bool,
    /// Whether entries that are missing from the file stay published.
    pub adds_only: bool,
    /// Whether a validation error rejects the whole file.
    pub strict: bool,
    /// The validation profile, and the language of the findings.
    pub check: CheckOptions,
}

impl ImportRequest {
    fn place(&self) -> Place {
        // An add-only import withdraws nothing, so one page of several does no harm.
        let is_whole = self.allow_shrink || self.adds_only;
        Place::File { form: self.format, base: self.base.clone(), is_whole }
    }

    /// Selects the published entries that are withdrawn if `reading` lacks them.
    fn withdrawal_scope(&self, reading: &Reading, published: &PublishedEntries) -> Withdraw {
        if self.adds_only {
            Withdraw::These(BTreeSet::new())
        } else if has_rows(reading) {
            // An inventory has no rows for catalogues, services and series.
            Withdraw::These(published.datasets())
        } else {
            Withdraw::Missing
        }
    }

    /// Refuses a plan that shrinks the catalogue suspiciously, unless this request allows it.
    fn check_shrink(&self, plan: &mut ImportPlan) -> Result<(), PublishError> {
        let Err(refusal) = plan.refuse_shrink() else { return Ok(()) };
        if self.allow_shrink || self.adds_only {
            return Ok(());
        }
        if !self.dry_run {
            return Err(refusal);
        }

        // A dry run reports the refusal as its first warning.
        plan.report.warnings.extend(messages::shrink_refusal(&refusal, self.check.language));
        plan.report.warnings.rotate_right(1);
        Ok(())
    }
}

/// The write side of the node. Clones share their state.
#[derive(Debug, Clone)]
pub struct Publisher {
    index: Index,
    readers: Sandbox,
    tables: TableReader,
    files: Files,
    own_files: OwnFiles,
    uploads: Uploads,
    commands: Erased<mpsc::Sender<Command>>,
    mutex: Arc<Mutex<()>>,
    /// Whether some cleanup has failed, as on a full disk, and must be tried again.
    awaits_upkeep: watch::Sender<bool>,
    /// The month in which the earlier ones were last counted.
    counted_month: Arc<AtomicU32>,
    shares: Shares,
    review: Arc<Review>,
    redactor: Arc<Redactor>,
}

impl Publisher {
    /// Creates a publisher for the agency of `index`. It parses input in `readers`, stores uploads
    /// in `files`, and sends statements to the driver through `commands`.
    pub fn new(
        index: Index,
        readers: Sandbox,
        files: Files,
        commands: mpsc::Sender<Command>,
    ) -> Self {
        let tables = TableReader::new(readers.clone());
        let own_files = OwnFiles::new(index.clone(), files.clone());
        let uploads = Uploads::among(files.clone());

        let review = Review {
            dates: periods::DatesCache::default(),
            index: index.clone(),
            files: files.clone(),
            own_files: own_files.clone(),
            tables: tables.clone(),
        };
        let redactor = Redactor { index: index.clone(), own_files: own_files.clone() };
        Self {
            commands: Erased::new(commands),
            mutex: Arc::default(),
            awaits_upkeep: watch::Sender::new(false),
            counted_month: Arc::default(),
            shares: Shares::default(),
            index,
            readers,
            tables,
            files,
            own_files,
            uploads,
            review: Arc::new(review),
            redactor: Arc::new(redactor),
        }
    }

    /// Makes `tasks` the owner of the parsing that continues after a request has given up.
    #[doc(hidden)]
    #[must_use]
    pub fn with_tasks(mut self, tasks: &Tasks) -> Self {
        self.tables.tasks = tasks.clone();
        Arc::make_mut(&mut self.review).tables = self.tables.clone();
        self
    }

    /// Runs `work` with this publisher on a blocking thread.
    pub(crate) async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T, PublishError> + Send + 'static,
    ) -> Result<T, PublishError> {
        let this = self.clone();
        tasks::blocking(move || work(&this)).await
    }

    /// Returns the bounds of the real time, given that the system clock has shown `now`.
    pub(crate) fn time_bounds(&self, now: Timestamp) -> TimeBounds {
        self.index.clock().bounds(now)
    }

    /// Returns the service that checks new editions.
    #[doc(hidden)]
    pub fn review(&self) -> &Review {
        &self.review
    }

    /// Returns the service that keeps the redaction rules.
    #[doc(hidden)]
    pub fn redactor(&self) -> &Redactor {
        &self.redactor
    }

    pub(crate) const fn index(&self) -> &Index {
        &self.index
    }

    /// Returns the parser sandbox.
    pub fn readers(&self) -> &Sandbox {
        &self.readers
    }

    /// Returns the reader of stored files whose tables are outdated.
    pub const fn tables(&self) -> &TableReader {
        &self.tables
    }

    /// Returns the entries that harvest sources own, which imports leave unchanged.
    pub fn shares(&self) -> &Shares {
        &self.shares
    }

    /// Imports a catalogue file: publishes its new and changed entries and, unless the request only
    /// adds, withdraws those of earlier imports that it lacks. Entries that a source owns are left unchanged.
    /// `uploads` decides whether datasets with uploaded files are withdrawn.
    pub async fn import_with(
        &self,
        bytes: impl AsRef<[u8]> + Send + 'static,
        request: ImportRequest,
        uploads: UploadPolicy,
    ) -> Result<ImportOutcome, PublishError> {
        // The lock is taken before parsing, so that only one file is in memory at a time.
        let locked = self.lock_for_publishing().await?;

        let strict_profile = request.strict.then_some(request.check.profile);
        let parse_task = self.task(request.place(), request.check.language, strict_profile);
        let reading = self.readers.file(parse_task, bytes).await?;
        refuse_errors(reading.account.findings(), request.check.profile)?;

        self.import_under_lock(locked, reading.into(), &request, uploads).await
    }

    /// Returns the sandbox task that parses a catalogue for publication, and validates it if a
    /// profile is given.
    pub fn task(&self, place: Place, language: Language, check: Option<Profile>) -> Task {
        Task { agency: self.index.own(), place, language, check, is_wanted: true }
    }

    /// Parses and validates a file as an import would, without publishing anything.
    pub async fn check(
        &self,
        place: Place,
        bytes: impl AsRef<[u8]> + Send + 'static,
        options: CheckOptions,
    ) -> Result<CheckReport, PublishError> {
        let task = self.task(place, options.language, Some(options.profile));
        let reading = self.readers.file(Task { is_wanted: false, ..task }, bytes).await?;
        reading.account.check.ok_or(PublishError::Stopped)
    }

    /// Like [`Self::import_with`], for a catalogue that has already been parsed.
    pub async fn import_read_with(
        &self,
        reading: impl Into<Arc<Reading>>,
        request: &ImportRequest,
        uploads: UploadPolicy,
    ) -> Result<ImportOutcome, PublishError> {
        self.import_under_lock(self.lock_for_publishing().await?, reading.into(), request, uploads)
            .await
    }

    async fn import_under_lock(
        &self,
        locked: PublishGuard,
        reading: Arc<Reading>,
        request: &ImportRequest,
        uploads: UploadPolicy,
    ) -> Result<ImportOutcome, PublishError> {
        let language = request.check.language;
        let mut published = locked.published_entries().await?;
        let withdraw = request.withdrawal_scope(&reading, &published);

        let reading = self.merge_inventory(reading, request.check).await?;
        if request.strict {
            refuse_errors(reading.account.findings(), request.check.profile)?;
        }

        let left = self.entries_managed_by_sources().await?;
        let scope = ImportScope { left, withdraw, hold_new: false, uploads, language };
        let input = Arc::clone(&reading);
        let (published, imported) = self
            .blocking(move |this| {
                let imported = this.imported_with(&input, &published)?;
                published.keep_concerned(&input, &imported, &this.index.own());
                Ok((Arc::new(published), imported))
            })
            .await?;
        let mut planned = locked.plan(published, reading, scope, request.dry_run).await?;

        self.prepend_import_warnings(&mut planned, request).await?;
        request.check_shrink(&mut planned)?;

        if !request.dry_run {
            // This comes first, so that no crash leaves an entry that no import withdraws.
            match self.blocking(move |this| Ok(this.store_imported(&imported)?)).await {
                // Withdrawals work on a full disk, and the next import adopts its entries again.
                Err(error) if error.is_disk_full() && takes_away(&planned.statements) => {}
                stored => stored?,
            }
        }
        locked.carry_out(planned).await
    }

    /// Returns the entries that an import leaves unchanged.
    async fn entries_managed_by_sources(&self) -> Result<SourceEntities, PublishError> {
        // Listed entries are not the agency's to import, even if their source is gone.
        let marks = self.blocking(|this| Ok(this.index.own_marks()?)).await?;
        let listed = marks.entries().map(|(mark, _)| mark.entry).collect();
        Ok(self.shares.all().and(listed))
    }

    /// Puts the warnings about skipped entries, files and lost values first in a plan's report.
    async fn prepend_import_warnings(
        &self,
        plan: &mut ImportPlan,
        request: &ImportRequest,
    ) -> Result<(), PublishError> {
        let language = request.check.language;
        let trashed = plan.files.trashed_files.iter().map(|dataset| dataset.id).collect();

        let mut warnings = file_warnings::of_import(&plan.files, request.dry_run, language);
        warnings.extend(self.missing_warnings(trashed, language).await?);
        warnings.extend(losses::warnings(&plan.files.reduced, language));
        plan.report.warnings.splice(..0, warnings);

        let skipped_count = plan.left;
        if skipped_count > 0 {
            plan.report
                .warnings
                .insert(0, messages::skipped_source_entries(skipped_count, language));
        }
        Ok(())
    }

    /// Parses a file that describes one entry. With `strict`, a validation error refuses it.
    #[doc(hidden)]
    pub async fn read_entry(
        &self,
        bytes: impl AsRef<[u8]> + Send + 'static,
        place: Place,
        options: CheckOptions,
        strict: bool,
    ) -> Result<EntryChange, PublishError> {
        let strict_profile = strict.then_some(options.profile);
        let parse_task = self.task(place, options.language, strict_profile);
        let reading = self.readers.file(parse_task, bytes).await?;
        if has_rows(&reading) {
            return Err(refused(
                "the file is an inventory, and not the description of one entry",
                "use `dela import --add-only` (POST /api/v1/imports?add_only=true)",
            ));
        }

        let Reading { statements, account } = reading;
        refuse_errors(account.findings(), options.profile)?;
        let [entry] = statements.as_slice() else {
            return Err(PublishError::NotOne { found: statements.len() });
        };
        Ok(EntryChange::Replace(entry.kind, description_of(entry)))
    }

    /// Publishes one entry, together with a planned edition of a file.
    #[doc(hidden)]
    pub async fn publish_entry(
        &self,
        kind: RecordKind,
        description: Description,
        options: CheckOptions,
        plan: Option<EditionPlan>,
    ) -> Result<PublishReport, CommitError> {
        let options = WriteOptions { check: options, ..WriteOptions::default() };
        let written = self.write_entry(EntryChange::Replace(kind, description), options, plan);
        Ok(Box::pin(written).await?.report.base)
    }

    /// Withdraws one entry. Warnings are written in `language`.
    pub async fn withdraw(
        &self,
        name: DatasetName,
        reason: String,
        language: Language,
    ) -> Result<PublishReport, PublishError> {
        self.withdraw_under_lock(self.lock_for_publishing().await?, name, reason, language).await
    }

    /// Like [`Self::withdraw`], if the entry meets a precondition.
    #[doc(hidden)]
    pub async fn withdraw_if(
        &self,
        precondition: &Precondition,
        name: DatasetName,
        reason: String,
        language: Language,
    ) -> Result<PublishReport, CommitError> {
        let locked = self.lock_for_publishing().await?;
        locked.require(precondition, &name, None).await?;
        Ok(self.withdraw_under_lock(locked, name, reason, language).await?)
    }

    async fn withdraw_under_lock(
        &self,
        locked: PublishGuard,
        name: DatasetName,
        reason: String,
        language: Language,
    ) -> Result<PublishReport, PublishError> {
        let find_entry = |Self { index, .. }: &Self| Ok(index.described(&index.own_first(name)?)?);
        let described = self.blocking(find_entry).await?;
        let id = described.record.entity();
        if described.record.agency() != self.index.own() {
            return Err(PublishError::NotOwn(id));
        }

        let iri = described.description.iri();
        let trash_warnings =
            self.trash_warnings(id, &described.description, false, language).await?;

        // A listed dataset is excluded from later harvests, so its source does not bring it back.
        let is_listed =
            self.blocking(move |this| Ok(this.index.own_marks()?.publisher(&id).is_some())).await?;
        let harvest_source = if is_listed { None } else { self.shares.keeper(&id) };

        let published = locked.send(vec![Statement::withdraw(iri, &reason)]).await?;
        let source_warning =
            harvest_source.map(|source| messages::overwritten_by_source(&source, iri, language));
        Ok(PublishReport {
            id,
            iri: iri.to_owned(),
            title: title_of(&described.description),
            change: Some(ChangeKind::Withdrawn),
            warnings: source_warning.into_iter().chain(trash_warnings).collect(),
            position: published.position,
        })
    }

    /// Withdraws all of the agency's entries that no source owns, in one publication, and reports
    /// the files that move to the trash. The agency's specifications are withdrawn too, each with a
    /// warning, and so are its campaigns.
    pub async fn withdraw_all_with_files(
        &self,
        dry_run: bool,
    ) -> Result<ImportOutcome, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let published = Arc::new(locked.published_entries().await?);
        let scope = ImportScope {
            left: self.entries_managed_by_sources().await?,
            withdraw: Withdraw::Missing,
            hold_new: false,
            uploads: UploadPolicy::Withdraw,
            language: Language::English,
        };
        let mut planned = locked.plan(published, Arc::default(), scope, dry_run).await?;
        let request = ImportRequest { dry_run, ..ImportRequest::default() };
        self.prepend_import_warnings(&mut planned, &request).await?;
        let mut outcome = locked.carry_out(planned).await?;
        drop(locked);

        if !dry_run {
            self.withdraw_campaigns(None).await?;
            self.withdraw_notices().await?;
        }
        self.withdraw_specifications(&mut outcome.base).await?;
        Ok(outcome)
    }

    /// Returns the warnings about moving a dataset's uploaded files to the trash, if it has any.
    async fn trash_warnings(
        &self,
        id: EntityId,
        description: &Description,
        dry_run: bool,
        language: Language,
    ) -> Result<Vec<Finding>, PublishError> {
        let files = self.blocking(move |this| this.own_files.uploaded(&id)).await?;
        let mut warnings = Vec::new();
        if !files.is_empty() {
            let dataset = DatasetFiles::new(id, title_of(description), files);
            warnings.push(file_warnings::trashed(&dataset, dry_run, language));
        }
        warnings.extend(self.missing_warnings(vec![id], language).await?);
        Ok(warnings)
    }

    /// Fails while a restored or copied node waits for a person because of a twin. A removal needs
    /// no open gate, and would delete the twin's files too.
    pub(crate) fn refuse_while_held_for_twin(&self) -> Result<(), PublishRefused> {
        if self.index.driver_status().is_held_for_twin() {
            return self.refuse_while_recovering();
        }
        Ok(())
    }

    /// Fails while the agency's catalogue is being recovered. A plan based on an incomplete
    /// catalogue would treat entries that have yet to arrive as absent.
    pub(crate) fn refuse_while_recovering(&self) -> Result<(), PublishRefused> {
        let reason = self.index.reason_to_wait();
        reason.map_or(Ok(()), |reason| Err(PublishRefused::Recovering { reason }))
    }
}

/// Decodes the description in a statement that the sandbox has parsed.
fn description_of(statement: &Statement) -> Description {
    Description::decode(&statement.body).expect("the descriptions in a reading have been validated")
}

/// Returns the agency as the default publisher of its datasets, or `None` if its profile has no
/// name.
fn default_publisher(index: &Index) -> Result<Option<compose::Publisher>, IndexError> {
    Ok(Some(as_publisher(index, &index.own())?).filter(|publisher| !publisher.name.is_empty()))
}

fn as_publisher(
    index: &Index,
    agency: &dela_protocol::id::AgencyId,
) -> Result<compose::Publisher, IndexError> {
    let profile = index.profile(agency)?;
    Ok(compose::Publisher {
        iri: profile_iri(agency),
        name: profile.names,
        kind: profile.agent_type,
    })
}

/// Returns the error for a request that cannot be carried out, with a hint about what to do.
pub(crate) fn refused(message: impl Into<String>, hint: impl Into<String>) -> PublishError {
    PublishError::Dataset { message: message.into(), hint: hint.into() }
}

/// Converts a form error to a [`PublishError`] whose hint names the invalid field.
pub(crate) fn refused_form(error: &ComposeError) -> PublishError {
    PublishError::Dataset {
        hint: match error.field() {
            Some(field) => format!("correct the field `{field}` and try again"),
            None => "omit details that others can look up by IRI".to_owned(),
        },
        message: error.to_string(),
    }
}

impl From<io::Error> for PublishError {
    fn from(error: io::Error) -> Self {
        Self::Disk(error)
    }
}

impl From<StoreError> for PublishError {
    fn from(error: StoreError) -> Self {
        Self::Index(error.into())
    }
}

/// A blocking task panicked or the runtime is shutting down. Either way, the node is stopping.
impl From<JoinError> for PublishError {
    fn from(_: JoinError) -> Self {
        Self::Stopped
    }
}

impl From<ReadError> for PublishError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Unreadable(Unreadable { message, line, hint, .. }) => {
                Self::Import { message, line, hint: Some(hint).filter(|hint| !hint.is_empty()) }
            }
            ReadError::Stopped => Self::Stopped,
            ReadError::NotStarted(error) if error.kind() == io::ErrorKind::StorageFull => {
                Self::Disk(error)
            }
            ReadError::NotStarted(_) => Self::Reader(error),
        }
    }
}

/// Runs blocking work on the blocking thread pool.
pub async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, PublishError> + Send + 'static,
) -> Result<T, PublishError> {
    tasks::blocking(work).await
}

/// Returns the API's kind for an entry in a plan.
fn api_kind(kind: RecordKind) -> DatasetKind {
    crate::query::dataset_kind(kind).unwrap_or(DatasetKind::Dataset)
}
