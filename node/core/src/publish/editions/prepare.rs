//! The first step to a signed edition: reads a file, and returns a plan with all its findings.
//!
//! Invariant: preparing changes nothing. Uploads, dry runs, the web UI, links and held editions
//! differ only in their [`Submitter`], which determines how findings are handled.

use dela_catalogue::language::Language;
use dela_dataset::{Hold, Origin, State, Supplier};
use dela_files::Received;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, FileId};
use dela_tables::Sentence;
use dela_tables::contract::Profile;
use dela_tables::redaction::is_redacted;
use dela_tables::schema::{Status, TableSchema};

use crate::publish::community::specifications::Joining;
use crate::publish::grouping::Membership;
use crate::publish::periods::PeriodAnswer;
use crate::publish::review::concerns::{self, Shape};
use crate::publish::review::content_kind::ContentKind;
use crate::publish::review::findings::{self, Finding, Submission};
use crate::publish::review::held::HoldDetails;
use crate::publish::review::history::History;
use crate::publish::review::verdict::Doubt;
use crate::publish::{
    Concern, FileOptions, Precondition, PublishError, Publisher, ReadFile, RedactionChange, Review,
    refused,
};
use crate::query::calendar::period_label;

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
    /// The link checker, for another organisation's dataset. Nobody reviews its file.
    ListedLink,
}

impl Submitter {
    pub(crate) const fn is_unattended(self) -> bool {
        matches!(self, Self::Link | Self::ListedLink | Self::Job)
    }

    pub(crate) const fn is_link(self) -> bool {
        matches!(self, Self::Link | Self::ListedLink)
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
    /// Whether a person reviews it as the first file of a job.
    pub is_from_job: bool,
    /// The job or link that sends it, if one does.
    pub origin: Origin,
    /// A reason to review it, whatever it contains.
    pub review: Option<Concern>,
    /// The concerns that a reviewer has seen. Any other holds the edition again.
    pub accepted: Option<Vec<Concern>>,
    /// A change to its file's redaction rules.
    pub redaction: Option<RedactionChange>,
    /// For a job that publishes every file of a folder: the previous file, or `*` if there is none.
    pub series: Option<String>,
    /// Another file of the dataset, whose confirmed schema a new file is read by.
    pub schema_from: Option<String>,
    /// Whether it is a part of a multi-file table. Without this, a file stays where it is.
    pub membership: Option<Membership>,
    /// Its period in that table. Without this, it gets the one that its dates or its name show.
    pub period: PeriodAnswer,
    /// Each column of that table that has a new heading in it, with that heading.
    pub same_columns: Vec<(String, String)>,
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
            is_from_job: false,
            origin: Origin::Upload,
            review: None,
            accepted: None,
            redaction: None,
            series: None,
            schema_from: None,
            membership: None,
            period: PeriodAnswer::default(),
            same_columns: Vec::new(),
            precondition: Precondition::default(),
            dry_run: false,
            language,
        }
    }

    /// Takes over the options that a held edition came with, unless new ones are given.
    fn continue_hold(&mut self, state: &State, hold: &Hold) -> Result<(), PublishError> {
        let details = HoldDetails::of(hold)?;
        self.is_paged |= details.is_paged;
        if self.same_columns.is_empty() {
            self.same_columns = details.same_columns;
        }
        if matches!(self.submitter, Submitter::Person | Submitter::Reviewer) {
            self.review = details.review;
        }

        let closed_file = state.closed_file(hold).filter(|file| file.is_public());
        let part_of_closed_file = closed_file.map(|file| Membership::PartOf(file.name.clone()));
        self.membership = self.membership.take().or(part_of_closed_file).or(details.membership);
        // A closed period whose file is gone is a part of no table.
        if hold.closed_from.is_none() || closed_file.is_some() {
            self.period.period = self.period.period.or(details.period);
        }
        Ok(())
    }
}

/// An edition that is ready to be committed.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct EditionPlan {
    /// The file, as it was read.
    pub file: ReadFile,
    /// The specifications that its dataset joins, and further warnings for the report.
    pub joining: Joining,
    pub(crate) options: EditionOptions,
    pub(crate) content: ContentKind,
    pub(crate) profile: Profile,
    pub(crate) history: Box<History>,
    pub(crate) findings: Vec<Finding>,
    /// The concern that comes from its job's history, and not from its content.
    pub(crate) interruption: Option<Concern>,
    /// Whether the bytes are those of the file's held edition.
    pub(crate) is_held: bool,
    /// Whether that is the last edition of a closed period.
    pub(crate) is_closed_period: bool,
    /// Whether the bytes are not already public as an edition of the file.
    pub(crate) is_submitted: bool,
    /// Whether the bytes were fetched from a link.
    pub(crate) is_linked: bool,
    /// The other parts of its table, whose corrected schemas are signed in the same publication.
    pub(crate) other_parts: Vec<Self>,
}

impl EditionPlan {
    /// Returns whether it is read for a person to look at: in a dry run, or as a held edition.
    pub const fn is_preview(&self) -> bool {
        self.options.dry_run || self.options.dataset.is_none() || self.options.accepted.is_some()
    }

    /// Returns the language of its findings.
    pub const fn language(&self) -> Language {
        self.options.language
    }

    /// Returns the reason that the file could not be redacted. Such a plan is never signed.
    pub fn redaction_misfit(&self) -> Option<&Sentence> {
        self.file.redacted()?.report.misfit.as_ref()
    }

    /// Returns the period that it would have in its table, if that has a calendar.
    pub fn period(&self) -> Option<String> {
        Some(period_label(self.history.dating.part.as_ref()?.period))
    }

    /// Returns the hash of the edition that it would replace.
    pub fn replaced_edition(&self) -> Option<FileId> {
        self.history.public.as_ref().map(|public| public.edition.file)
    }

    /// Returns whether it would replace a table with which it has no column in common.
    pub(crate) fn replaces_other_table(&self, files: &[DataFile]) -> bool {
        let new = Shape::of(&self.file);
        let newest =
            files.iter().find(|file| file.name == self.file.name).and_then(DataFile::newest);
        let Some(newest) = newest else { return false };
        if newest.file == self.file.edition.file {
            return false;
        }

        let old = Shape { outlines: &newest.tables, schemas: &[] };
        old.has_rows() && new.has_rows() && !new.has_any_column(&old.columns(0))
    }

    /// Finds its findings, by the present state of its dataset. Reads the disk.
    pub(crate) fn check(
        &mut self,
        review: &Review,
        dataset: Option<EntityId>,
    ) -> Result<(), PublishError> {
        if let Some(dataset) = dataset {
            *self.history = review.history(dataset, self)?;
        }
        let submission = Submission {
            file: &self.file,
            content: self.content,
            profile: &self.profile,
            specifications: &self.joining.specifications,
            is_submitted: self.is_submitted,
            has_schema: self.options.file.schemas.is_some(),
            is_declared: self.options.declared.is_some(),
            is_public_link: self.options.is_public_link,
        };
        self.findings = findings::find(submission, &self.history);

        // These come from the file's source, and not from its content.
        self.interruption = self.find_interruption();
        let interruption = self.interruption.clone().map(|concern| Doubt::Change.because(concern));
        // A misfit of the redaction rules stays the first finding, since nobody can override it.
        if self.redaction_misfit().is_some() {
            self.findings.extend(interruption);
        } else {
            self.findings.splice(..0, interruption);
            if self.is_linked && self.file.redacted.is_some() {
                self.findings.push(Doubt::MissedRows.because(concerns::redacted_link()));
            }
        }
        Ok(())
    }

    /// Returns a concern if a job's edition could undo a person's change.
    fn find_interruption(&self) -> Option<Concern> {
        if !self.is_submitted || self.history.is_same_as(&self.file.edition) {
            return None;
        }
        self.options.review.clone().or_else(|| self.history.is_overruled.then(concerns::overruled))
    }
}

/// Whether the submitted bytes are those of a held edition, and of what kind.
#[derive(Default)]
struct HoldStatus {
    is_held: bool,
    is_from_link: bool,
    is_closed_period: bool,
}

impl Publisher {
    /// Returns a file without the authors of its workbooks. Repeating that changes nothing, so a job or a
    /// link does it at once, and compares the result with its earlier deliveries.
    pub(crate) async fn without_authors(
        &self,
        received: Received,
    ) -> Result<Received, PublishError> {
        Ok(self.readers.remove_authors(&received).await?.unwrap_or(received))
    }

    /// Returns new bytes as they are to be read. A closed period is an edition that has been public, and
    /// is recognised by its hash.
    async fn submitted_bytes(
        &self,
        received: Received,
        dataset: Option<EntityId>,
    ) -> Result<Received, PublishError> {
        let Some(cleaned) = self.readers.remove_authors(&received).await? else {
            return Ok(received);
        };
        let Some(dataset) = dataset else { return Ok(cleaned) };

        let hash = received.file;
        let is_closed_period = self
            .blocking(move |this| Ok(this.own_files.state(dataset)?.closed_period(hash).is_some()))
            .await?;
        Ok(if is_closed_period { received } else { cleaned })
    }

    /// Reads a file, redacts it, and lists its findings.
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

        let require_dataset = || dataset.ok_or_else(|| PublishError::NoFile(name.clone()));
        let mut is_submitted = matches!(source, EditionSource::New(_));
        let file = match source {
            EditionSource::New(received) => {
                let received = Box::pin(self.submitted_bytes(received, *dataset)).await?;
                Box::pin(self.read_submitted(received, &options)).await?
            }
            EditionSource::Current => {
                Box::pin(self.read_current(require_dataset()?, &options)).await?
            }
            EditionSource::Earlier(hash) => {
                let superseded = Box::pin(self.read_superseded(require_dataset()?, &options, hash));
                if let Some(file) = superseded.await? {
                    is_submitted = true;
                    file
                } else {
                    let rules = Box::new(self.planned_rules(&options).await?);
                    let file =
                        Box::pin(self.read_earlier(require_dataset()?, &options, hash)).await?;
                    ReadFile { rules, ..file }
                }
            }
        };

        let is_renaming = matches!(options.redaction, Some(RedactionChange::Rename { .. }));
        if is_renaming && !file.rules.after.are_in_force() {
            let reason = "the file has no redaction rules in which a column could be renamed";
            return Err(refused(reason, "nothing was shared; state the rules themselves"));
        }
        self.plan(file, options, is_submitted).await
    }

    /// Plans the edition of a file that was read.
    pub(crate) async fn plan(
        &self,
        file: ReadFile,
        options: EditionOptions,
        is_submitted: bool,
    ) -> Result<EditionPlan, PublishError> {
        let specifications = options.conforms_to.clone();
        let joining = self.plan_joining(options.dataset, specifications, options.language).await?;
        self.blocking(move |this| this.build_plan(file, options, joining, is_submitted)).await
    }

    /// Does the blocking work of [`Self::plan`]. Reads the disk.
    fn build_plan(
        &self,
        mut file: ReadFile,
        mut options: EditionOptions,
        joining: Joining,
        is_submitted: bool,
    ) -> Result<EditionPlan, PublishError> {
        let content = content_kind(&file, &options)?;
        if is_submitted && self.is_removed_as_personal_data(&file.edition.file) {
            file.contents.findings.insert(0, concerns::removed_before());
            // Holding such bytes would store them again.
            if options.submitter.is_unattended() {
                let findings = file.contents.findings;
                return Err(PublishError::Sensitive { findings, language: options.language });
            }
        }

        // Held bytes keep their origin, however they are submitted again.
        let held = self.resume_hold(&file, &mut options)?;
        let is_linked = options.submitter.is_link() || held.is_from_link;

        // A new reading of a page is still a page.
        let signed_schemas = self.schemas_signed_for(options.dataset, &file)?;
        if let Some(message) = (Shape { outlines: &[], schemas: &signed_schemas }).partial() {
            file.mark_partial(message.clone());
        }
        // A job has looked for the end of its source, while a link has only its URL to go by.
        let is_unlinked_export = !is_linked && !content.is_failure();
        if options.is_paged && (content.hides_other_pages() || is_unlinked_export) {
            file.mark_partial(possible_page_warning());
        }
        file.mark_redacted(&signed_schemas);

        // A redacted file no longer has its link's bytes, so a person publishes it as an upload.
        let becomes_upload = file.redacted.is_some() && !options.submitter.is_link();
        let dataset = options.dataset;
        let mut plan = EditionPlan {
            profile: file.profile()?,
            is_held: held.is_held,
            is_closed_period: held.is_closed_period,
            file,
            joining,
            options,
            content,
            history: Box::default(),
            findings: Vec::new(),
            interruption: None,
            is_submitted,
            is_linked: is_linked && !becomes_upload,
            other_parts: Vec::new(),
        };
        plan.check(&self.review, dataset)?;
        Ok(plan)
    }

    /// Takes over the options of the hold that has a file's bytes, if there is one. Reads the disk.
    fn resume_hold(
        &self,
        file: &ReadFile,
        options: &mut EditionOptions,
    ) -> Result<HoldStatus, PublishError> {
        let Some(dataset) = options.dataset else { return Ok(HoldStatus::default()) };
        let state = self.own_files.state(dataset)?;
        let Some((_, hold)) = state.hold_named(&file.name) else {
            return Ok(HoldStatus::default());
        };
        if hold.hash != file.submitted().file {
            return Ok(HoldStatus::default());
        }

        options.continue_hold(&state, hold)?;
        Ok(HoldStatus {
            is_held: true,
            is_from_link: hold.supplier == Supplier::Link,
            is_closed_period: hold.closed_from.is_some(),
        })
    }

    /// Returns the schemas that are already signed for a file's bytes. Reads the disk.
    fn schemas_signed_for(
        &self,
        dataset: Option<EntityId>,
        file: &ReadFile,
    ) -> Result<Vec<TableSchema>, PublishError> {
        let Some(dataset) = dataset else { return Ok(Vec::new()) };
        let signed_name = file.replaces.as_ref().unwrap_or(&file.name);
        Ok(self.own_files.signed_schemas(dataset, signed_name, &file.edition.file)?)
    }

    /// Reads an earlier edition of a file, by the schemas that were confirmed or declared for it.
    async fn read_earlier(
        &self,
        dataset: EntityId,
        options: &EditionOptions,
        hash: FileId,
    ) -> Result<ReadFile, PublishError> {
        let name = options.name.as_str();
        let replaces = options.file.replaces.clone();
        let signed_name = replaces.clone().unwrap_or_else(|| name.to_owned());
        let lookup = self.blocking(move |this| {
            let files = this.own_files.signed(&dataset)?.into_iter();
            let mut editions =
                files.filter(|file| file.name == signed_name).flat_map(|file| file.editions);
            let missing = || PublishError::NoFile(format!("{signed_name}, edition {hash}"));
            let edition = editions.find(|edition| edition.file == hash).ok_or_else(missing)?;
            Ok((edition.media_type, this.own_files.signed_schemas(dataset, &signed_name, &hash)?))
        });

        let (media_type, mut schemas) = lookup.await?;
        // Inferred schemas are inferred again, unless they describe a redacted file.
        if !is_redacted(&schemas) {
            schemas.retain(|schema| schema.status != Status::Inferred);
        }
        let options = FileOptions { schemas: Some(schemas), replaces };
        let received = self.stored_bytes(name, hash).await?;
        let name_and_type = (name, Some(media_type.as_str()));
        self.read_for(received, name_and_type, Some(dataset), &options).await
    }
}

/// Recognises a submission that is an error message or was cut off. Reads the disk.
fn content_kind(file: &ReadFile, options: &EditionOptions) -> Result<ContentKind, PublishError> {
    Ok(match ContentKind::from_file(file.submitted().draft.path())? {
        // The node has written these rows itself, so none of them is an error message.
        ContentKind::BrokenOff | ContentKind::ErrorDocument if options.declared.is_some() => {
            ContentKind::Other
        }
        content => content,
    })
}

/// The warning for a table from a paged API, in a format that does not show whether more rows
/// follow.
fn possible_page_warning() -> Sentence {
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
