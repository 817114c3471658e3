//! The first step to a signed edition: reads a file, and returns a plan with all its findings.
//!
//! Invariant: preparing changes nothing. Uploads, dry runs, the web UI, links and held editions
//! differ only in their [`Submitter`], which determines how findings are handled.

use dela_catalogue::language::Language;
use dela_files::Received;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::schema::{Status, TableSchema};

use crate::publish::community::specifications::Joining;
use crate::publish::review::concerns::{self, Intended, Shape};
use crate::publish::review::content_kind::ContentKind;
use crate::publish::review::guards::{Baseline, DoubtfulFile};
use crate::publish::{Concern, ConcernKind, FileOptions, PublishError, Publisher, ReadFile};

/// The bytes of an edition.
#[derive(Debug)]
pub enum EditionSource {
    /// Bytes that were uploaded or fetched.
    New(Received),
    /// The file's newest edition, to be read in another way.
    Current,
    /// The file's earlier edition with this hash.
    Earlier(FileId),
}

/// The kind of submitter, which determines how an edition's findings are handled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Submitter {
    /// A person at the web UI or a terminal, who must confirm every finding.
    Person,
    /// A person who has seen the edition's sharp changes, and accepts them.
    Reviewer,
    /// A program. Its sharp changes are published with a warning, unless it is guarded.
    Program {
        /// Whether a sharp change is held.
        is_guarded: bool,
    },
    /// The link checker. Every finding holds its file.
    Link,
    /// A job. Every finding holds its file, which is otherwise treated as an upload.
    Job,
}

impl Submitter {
    const fn is_unattended(self) -> bool {
        matches!(self, Self::Link | Self::Job)
    }
}

/// The options for an edition.
#[derive(Debug, Clone)]
pub struct EditionOptions {
    /// One of the agency's datasets, or `None` for one that is yet to be published.
    pub dataset: Option<EntityId>,
    /// The name of the file.
    pub name: String,
    /// Its media type, according to its sender.
    pub media_type: Option<String>,
    /// Its schemas, and the file that it replaces.
    pub file: FileOptions,
    /// The layout and types that its source declares. A confirmed schema takes precedence.
    pub declared: Option<TableSchema>,
    /// How many of the schemas it must fit. `None` if a misfit is only a warning.
    pub must_fit: Option<usize>,
    /// The IRIs or ids of specifications for the dataset to join.
    pub conforms_to: Vec<String>,
    /// The kind of submitter.
    pub submitter: Submitter,
    /// Whether the submitter overrides the findings that would refuse it.
    pub anyway: bool,
    /// Whether it came from the URL of a paged API.
    pub is_paged: bool,
    /// Whether committing only reports the result.
    pub dry_run: bool,
    /// The language of findings and warnings.
    pub language: Language,
}

impl EditionOptions {
    /// Returns the default options for a file.
    pub fn new(
        dataset: Option<EntityId>,
        name: &str,
        submitter: Submitter,
        language: Language,
    ) -> Self {
        Self {
            dataset,
            name: name.to_owned(),
            media_type: None,
            file: FileOptions::default(),
            declared: None,
            must_fit: None,
            conforms_to: Vec::new(),
            submitter,
            anyway: false,
            is_paged: false,
            dry_run: false,
            language,
        }
    }
}

/// An edition that is ready to be committed.
#[derive(Debug)]
pub struct EditionPlan {
    /// The file, as it was read.
    pub file: ReadFile,
    /// The specifications that its dataset joins, and further warnings for the report.
    pub joining: Joining,
    pub(crate) options: EditionOptions,
    pub(crate) content: ContentKind,
    pub(crate) comparison: Comparison,
    /// Whether the bytes are not already public as an edition of the file.
    pub(crate) is_submitted: bool,
    /// Whether the bytes were fetched from a link.
    pub(crate) is_linked: bool,
}

/// The result of comparing a file with its public editions.
#[derive(Debug, Clone, Default)]
pub(crate) struct Comparison {
    /// All concerns except those about privacy.
    pub(crate) concerns: Vec<Concern>,
    /// Whether the file has the bytes of the newest edition.
    pub(crate) is_same: bool,
    /// Whether the dataset's guard holds uploads.
    pub(crate) holds_uploads: bool,
    /// The state of the guard if the file is published without a review of its concerns.
    pub(crate) doubtful: Option<DoubtfulFile>,
}

impl EditionPlan {
    /// Returns the concerns other than privacy findings, which are in the file's contents.
    pub fn concerns(&self) -> Vec<Concern> {
        let mut concerns = self.comparison.concerns.clone();
        // A failed export also lacks rows and columns, so those concerns are redundant.
        if self.has(ConcernKind::FailedExport) {
            concerns.retain(|concern| concern.kind != ConcernKind::SharpChange);
        }
        concerns
    }

    pub(crate) fn has(&self, kind: ConcernKind) -> bool {
        self.comparison.concerns.iter().any(|concern| concern.kind == kind)
    }
}

impl Publisher {
    /// Reads a file, and compares it with its public editions.
    #[doc(hidden)]
    pub async fn prepare(
        &self,
        source: EditionSource,
        options: EditionOptions,
    ) -> Result<EditionPlan, PublishError> {
        let EditionOptions { dataset, name, media_type, .. } = &options;
        if let Some(dataset) = dataset {
            self.refuse_restricted(*dataset).await?;
        }
        let published = || dataset.ok_or_else(|| PublishError::NoFile(name.clone()));
        let is_submitted = matches!(source, EditionSource::New(_));
        let file = match source {
            EditionSource::New(received) => {
                let kind = (name.as_str(), media_type.as_deref());
                Box::pin(self.read_declared(
                    received,
                    kind,
                    *dataset,
                    &options.file,
                    options.declared.clone(),
                ))
                .await?
            }
            EditionSource::Current => {
                Box::pin(self.read_shared(published()?, name, options.file.schemas.clone())).await?
            }
            EditionSource::Earlier(hash) => {
                Box::pin(self.read_earlier(published()?, name, hash)).await?
            }
        };
        self.plan(file, options, is_submitted).await
    }

    /// Plans the edition of a file that was read.
    pub(crate) async fn plan(
        &self,
        mut file: ReadFile,
        mut options: EditionOptions,
        is_submitted: bool,
    ) -> Result<EditionPlan, PublishError> {
        let names = options.conforms_to.clone();
        let joining = self.plan_joining(options.dataset, names, options.language).await?;
        self.blocking(move |this| {
            let content = ContentKind::from_file(file.received.draft.path())?;
            let hash = file.edition.file;
            let mut is_linked = options.submitter == Submitter::Link;
            if is_submitted && this.is_removed_as_personal_data(&hash) {
                file.contents.findings.insert(0, concerns::removed_before());
                // Holding such bytes would store them again.
                if options.submitter.is_unattended() {
                    let findings = file.contents.findings;
                    let language = options.language;
                    return Err(PublishError::Sensitive { findings, language });
                }
            }
            if let Some(dataset) = options.dataset {
                // Held bytes keep their origin, however they are submitted again.
                let held = this.held.find(&dataset, &file.name);
                if let Some(held) = held.filter(|held| held.edition == hash) {
                    is_linked |= held.is_linked;
                    options.is_paged |= held.is_paged;
                }
                // A new reading of a page is still a page.
                let signed = this.signed_schemas(dataset, &file.name, &hash)?;
                if let Some(message) = (Shape { outlines: &[], schemas: &signed }).partial() {
                    file.mark_partial(message.clone());
                }
            }
            if options.is_paged && matches!(content, ContentKind::Other | ContentKind::BrokenOff) {
                file.mark_partial(may_be_a_page());
            }
            file.is_uploaded &= !is_linked;
            let dataset = options.dataset;
            let comparison = Comparison::default();
            let mut plan = EditionPlan {
                file,
                joining,
                options,
                content,
                comparison,
                is_submitted,
                is_linked,
            };
            plan.comparison = this.compare_plan(&plan, dataset)?;
            Ok(plan)
        })
        .await
    }

    /// Compares a planned edition with the public editions of its file. Reads the disk.
    pub(crate) fn compare_plan(
        &self,
        plan: &EditionPlan,
        dataset: Option<EntityId>,
    ) -> Result<Comparison, PublishError> {
        let file = &plan.file;
        let is_unattended = plan.options.submitter.is_unattended();
        let new = Shape { outlines: &file.edition.tables, schemas: file.schemas() };
        let name = file.replaces.as_ref().unwrap_or(&file.name);
        let signed = dataset.map(|dataset| self.own_files.signed(&dataset)).transpose()?;
        let signed = signed.into_iter().flatten().find(|signed| signed.name == *name);
        let mut result = Comparison::default();
        let failure = concerns::failure(plan.content).filter(|_| is_unattended);
        let failure = failure.or_else(|| concerns::misnamed_page(&file.name, &new, plan.content));
        let (Some(dataset), Some(signed), Some(newest)) =
            (dataset, &signed, signed.as_ref().and_then(|signed| signed.newest()))
        else {
            result.concerns.extend(failure.or_else(|| concerns::partial(None, &new)));
            return Ok(result);
        };
        result.is_same = newest.file == file.edition.file;
        let guard = self.guards.read(&dataset)?;
        result.holds_uploads = guard.settings.holds_uploads;
        result.doubtful = guard.doubtful.get(name).cloned();
        if result.is_same || !plan.is_submitted {
            return Ok(result);
        }
        let schemas = self.signed_schemas(dataset, name, &newest.file)?;
        let old = Shape { outlines: &newest.tables, schemas: &schemas };
        let is_replacement = file.replaces.is_some() && !is_unattended;
        let failed = || concerns::failed_export(&old, &new, plan.content, is_replacement);
        result.concerns.extend(failure.or_else(failed));
        result.concerns.extend(concerns::partial(Some(&old), &new));
        result.concerns.extend(concerns::broken_off(&new, plan.content));

        let mut baseline = result.doubtful.as_ref().and_then(|doubtful| doubtful.baseline.clone());
        let tables =
            baseline.as_ref().map(|baseline| self.baseline_tables(dataset, signed, baseline));
        let tables = tables.transpose()?.flatten();
        baseline.take_if(|_| tables.is_none());
        let before = tables.as_ref().map_or(old, |(outlines, schemas)| Shape { outlines, schemas });
        let is_stated =
            plan.options.submitter == Submitter::Person && plan.options.file.schemas.is_some();
        let intended = Intended { fewer_rows: guard.settings.may_shrink, other_columns: is_stated };
        let specifications = &plan.joining.specifications;
        result.concerns.extend(concerns::sharp_changes(&before, &new, specifications, intended));

        let is_signed = |hash: &FileId| signed.editions.iter().any(|edition| edition.file == *hash);
        let last_good = result.doubtful.take().map(|doubtful| doubtful.last_good).filter(is_signed);
        if result.concerns.iter().any(|concern| concern.kind != ConcernKind::PartialTable) {
            let rows = newest.tables.iter().map(|table| table.rows).collect();
            let first = Baseline { edition: newest.file, rows, since: file.edition.issued_at };
            result.doubtful = Some(DoubtfulFile {
                last_good: last_good.unwrap_or(newest.file),
                baseline: baseline.or(Some(first)),
            });
        }
        Ok(result)
    }

    /// Reads an earlier edition of a file, by the schemas that were confirmed for it.
    async fn read_earlier(
        &self,
        dataset: EntityId,
        name: &str,
        hash: FileId,
    ) -> Result<ReadFile, PublishError> {
        let wanted = name.to_owned();
        let found = self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?.into_iter();
            let mut editions =
                files.filter(|file| file.name == wanted).flat_map(|file| file.editions);
            let missing = || PublishError::NoFile(format!("{wanted}, edition {hash}"));
            let edition = editions.find(|edition| edition.file == hash).ok_or_else(missing)?;
            Ok((edition.media_type, this.signed_schemas(dataset, &wanted, &hash)?))
        });
        let (media_type, mut schemas) = found.await?;
        schemas.retain(|schema| schema.status == Status::Confirmed);
        let options = FileOptions { schemas: Some(schemas), replaces: None };
        let received = self.stored_bytes(name, hash).await?;
        let kind = (name, Some(media_type.as_str()));
        let mut file = self.read_for(received, kind, Some(dataset), &options).await?;
        file.is_uploaded = false;
        Ok(file)
    }
}

/// The warning for a table from a paged API, in a format that does not show whether more rows
/// follow.
fn may_be_a_page() -> dela_tables::Sentence {
    dela_tables::Sentence {
        swedish:
            "Tabellen kan vara ofullständig. Den är hämtad från ett API som lämnar ut raderna \
                  sidvis, och filen visar inte om det finns fler rader."
                .to_owned(),
        english: "The table may be incomplete. It comes from an API that returns one page at a \
                  time, and the file does not show whether there are more rows."
            .to_owned(),
    }
}
