//! The first step to a signed edition: reads a file, and returns a plan with all its findings.
//!
//! Invariant: preparing changes nothing. Uploads, dry runs, the web UI, links and held editions
//! differ only in their [`Submitter`], which determines how findings are handled.

use dela_catalogue::language::Language;
use dela_files::Received;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::Sentence;
use dela_tables::contract::Profile;
use dela_tables::redaction::is_redacted;
use dela_tables::schema::{Status, TableSchema};

use crate::publish::community::specifications::Joining;
use crate::publish::grouping::Membership;
use crate::publish::review::comparison::Comparison;
use crate::publish::review::concerns::{self, Shape};
use crate::publish::review::content_kind::ContentKind;
use crate::publish::{
    Concern, ConcernKind, FileOptions, Precondition, PublishError, Publisher, ReadFile,
    RedactionChange,
};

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
    pub(crate) const fn is_unattended(self) -> bool {
        matches!(self, Self::Link | Self::Job)
    }
}

/// The options for an edition.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options")]
pub struct EditionOptions {
    /// One of the agency's datasets, or `None` for one that is yet to be published.
    pub dataset: Option<EntityId>,
    /// The name of the file.
    pub name: String,
    /// Its media type, according to its sender.
    pub media_type: Option<String>,
    /// Its schemas, and the file that it replaces.
    pub file: FileOptions,
    /// The layout and types that its source declares. A confirmed schema adds meaning to them.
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
    /// Whether it was fetched from a link that anybody can read.
    pub is_public_link: bool,
    /// Whether a job fetched it, even if a person reviews it.
    pub is_from_job: bool,
    /// The job's own last edition. If another is public, this one needs a review.
    pub succeeds: Option<FileId>,
    /// A reason to review it, whatever it contains.
    pub review: Option<Concern>,
    /// A change to its file's redaction rules.
    pub redaction: Option<RedactionChange>,
    /// Another file of the dataset, whose schema, contract and redaction rules a new file starts from.
    pub series: Option<String>,
    /// Whether it is a part of a multi-file table. Without this, a file stays where it is.
    pub membership: Option<Membership>,
    /// The condition that the published file must meet.
    pub precondition: Precondition,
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
            is_public_link: false,
            is_from_job: submitter == Submitter::Job,
            succeeds: None,
            review: None,
            redaction: None,
            series: None,
            membership: None,
            precondition: Precondition::default(),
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
    pub(crate) profile: Profile,
    pub(crate) comparison: Box<Comparison>,
    /// Whether the bytes are those of the file's held edition.
    pub(crate) is_held: bool,
    /// Whether the bytes are not already public as an edition of the file.
    pub(crate) is_submitted: bool,
    /// Whether the bytes were fetched from a link.
    pub(crate) is_linked: bool,
}

impl EditionPlan {
    /// Returns the concerns other than privacy findings, which are in the file's contents.
    pub fn concerns(&self) -> Vec<Concern> {
        if let Some(misfit) = self.redaction_misfit() {
            // The other concerns are about an empty file.
            return concerns::failure(self.content)
                .into_iter()
                .chain([concerns::redaction(misfit)])
                .collect();
        }
        let mut concerns = [self.redaction_doubts(), self.comparison.concerns.clone()].concat();
        // A failed export also lacks rows and columns, so those concerns are redundant.
        if self.has(ConcernKind::FailedExport) {
            concerns.retain(|concern| concern.kind != ConcernKind::SharpChange);
        }
        concerns
    }

    /// Returns the language of its findings.
    pub const fn language(&self) -> Language {
        self.options.language
    }

    /// Returns the reason that the file could not be redacted. Such a plan is never signed.
    pub fn redaction_misfit(&self) -> Option<&Sentence> {
        self.file.redacted()?.report.misfit.as_ref()
    }

    pub(crate) fn redaction_doubts(&self) -> Vec<Concern> {
        let Some(redacted) = self.file.redacted() else { return Vec::new() };
        let of_link = (self.options.submitter == Submitter::Link).then(concerns::redacted_link);
        redacted.report.doubts.iter().map(concerns::redaction).chain(of_link).collect()
    }

    pub(crate) fn has(&self, kind: ConcernKind) -> bool {
        self.comparison.concerns.iter().any(|concern| concern.kind == kind)
    }
}

impl Publisher {
    /// Reads a file, and compares it with its contract.
    #[doc(hidden)]
    pub async fn prepare(
        &self,
        source: EditionSource,
        options: EditionOptions,
    ) -> Result<EditionPlan, PublishError> {
        let EditionOptions { dataset, name, .. } = &options;
        if let Some(dataset) = dataset {
            self.refuse_restricted(*dataset).await?;
        }
        let published = || dataset.ok_or_else(|| PublishError::NoFile(name.clone()));
        let is_submitted = matches!(source, EditionSource::New(_));
        let file = match source {
            EditionSource::New(received) => {
                Box::pin(self.read_submitted(received, &options)).await?
            }
            EditionSource::Current => Box::pin(self.read_current(published()?, &options)).await?,
            EditionSource::Earlier(hash) => {
                let rules = Box::new(self.planned_rules(&options).await?);
                ReadFile {
                    rules,
                    ..Box::pin(self.read_earlier(published()?, &options, hash)).await?
                }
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
            let content = ContentKind::from_file(file.submitted().draft.path())?;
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
            let mut is_held = false;
            let mut signed = Vec::new();
            if let Some(dataset) = options.dataset {
                // Held bytes keep their origin, however they are submitted again.
                let held = this.held.find(&dataset, &file.name);
                if let Some(held) = held.filter(|held| held.edition == file.submitted().file) {
                    is_held = true;
                    is_linked |= held.is_linked;
                    options.is_paged |= held.is_paged;
                    options.membership = options.membership.or(held.membership);
                    if matches!(options.submitter, Submitter::Person | Submitter::Reviewer) {
                        options.review = held.review;
                    }
                }
                // A new reading of a page is still a page.
                signed = this.own_files.signed_schemas(
                    dataset,
                    file.replaces.as_ref().unwrap_or(&file.name),
                    &hash,
                )?;
                if let Some(message) = (Shape { outlines: &[], schemas: &signed }).partial() {
                    file.mark_partial(message.clone());
                }
            }
            if options.is_paged && matches!(content, ContentKind::Other | ContentKind::BrokenOff) {
                file.mark_partial(may_be_a_page());
            }
            file.mark_redacted(&signed);
            // A redacted file no longer has its link's bytes, so a person publishes it as an upload.
            is_linked &= file.redacted.is_none() || options.submitter == Submitter::Link;
            file.is_uploaded &= !is_linked;
            let dataset = options.dataset;
            let comparison = Box::default();
            let mut plan = EditionPlan {
                profile: file.profile()?,
                is_held,
                file,
                joining,
                options,
                content,
                comparison,
                is_submitted,
                is_linked,
            };
            *plan.comparison = this.review.compare_plan(&plan, dataset)?;
            Ok(plan)
        })
        .await
    }

    /// Reads an earlier edition of a file, by the schemas that were confirmed or declared for it.
    async fn read_earlier(
        &self,
        dataset: EntityId,
        options: &EditionOptions,
        hash: FileId,
    ) -> Result<ReadFile, PublishError> {
        let (name, replaces) = (options.name.as_str(), options.file.replaces.clone());
        let wanted = replaces.clone().unwrap_or_else(|| name.to_owned());
        let found = self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?.into_iter();
            let mut editions =
                files.filter(|file| file.name == wanted).flat_map(|file| file.editions);
            let missing = || PublishError::NoFile(format!("{wanted}, edition {hash}"));
            let edition = editions.find(|edition| edition.file == hash).ok_or_else(missing)?;
            Ok((edition.media_type, this.own_files.signed_schemas(dataset, &wanted, &hash)?))
        });
        let (media_type, mut schemas) = found.await?;
        if !is_redacted(&schemas) {
            schemas.retain(|schema| schema.status != Status::Inferred);
        }
        let options = FileOptions { schemas: Some(schemas), replaces };
        let received = self.stored_bytes(name, hash).await?;
        let kind = (name, Some(media_type.as_str()));
        let mut file = self.read_for(received, kind, Some(dataset), &options).await?;
        file.is_uploaded = false;
        Ok(file)
    }
}

/// The warning for a table from a paged API, in a format that does not show whether more rows
/// follow.
fn may_be_a_page() -> Sentence {
    Sentence {
        swedish:
            "Tabellen kan vara ofullständig. Den är hämtad från ett API som lämnar ut raderna \
                  sidvis, och filen visar inte om det finns fler rader."
                .to_owned(),
        english: "The table may be incomplete. It comes from an API that returns one page at a \
                  time, and the file does not show whether there are more rows."
            .to_owned(),
    }
}
