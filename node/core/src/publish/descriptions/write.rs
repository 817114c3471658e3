//! Writes the description of one entry, for the API, the command line and the form.
//!
//! Invariants:
//! - A change is merged with the published description under the publishing lock.
//! - Fields lift a restriction only by stating other access rights.
//! - A new dataset never replaces another dataset that has the same title.
//! - Repeating a request with a file undoes no later edit.
//! - The report lists every value that was removed.

use std::collections::BTreeSet;
use std::io;

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::compose::ComposeError;
use dela_catalogue::compose::changes;
use dela_catalogue::compose::patch::Editor;
use dela_catalogue::language::Language;
use dela_catalogue::vocabulary::{self, is_restricted};
use dela_dataset::Event;
use dela_protocol::api::{
    ChangeKind, DatasetPatch, DescriptionChanges, EditionReport, Extended, Finding, NewDataset,
    NewDatasetDetails, PropertyValue, PublishReport,
};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::record::{RecordKind, Statement};

use super::{identity_numbers, losses, messages, other_publisher, plan};
use crate::publish::community::specifications::with_conforms_to;
use crate::publish::transaction::ends_files;
use crate::publish::{
    CommitError, EditionPlan, Precondition, PublishError, Publisher, refuse_errors, refused,
    refused_form, title_of,
};
use crate::query::{DatasetName, dataset_kind, description};

/// A change to the description of an entry.
#[derive(Debug)]
pub enum EntryChange {
    /// A whole description, which replaces the published one.
    Replace(RecordKind, Description),
    /// The fields of a new or an existing dataset.
    Fields(Box<DatasetFields>),
    /// A change to some fields of an existing dataset.
    Patch(EntityId, Box<DatasetPatch>),
}

impl EntryChange {
    /// Returns a hash of the fields that come with a file, which identifies a repeated request.
    fn fields_hash(&self) -> io::Result<Option<String>> {
        match self {
            Self::Fields(fields) if fields.file.is_some() => {
                let json = serde_json::to_vec(&(&fields.dataset, &fields.details))?;
                Ok(Some(blake3::hash(&json).to_string()))
            }
            _ => Ok(None),
        }
    }

    fn entry_id(&self, agency: &AgencyId) -> EntityId {
        match self {
            Self::Replace(_, description) => EntityId::of(agency, description.iri()),
            Self::Fields(fields) => fields.id,
            Self::Patch(id, _) => *id,
        }
    }
}

/// The validated fields of a dataset.
#[derive(Debug)]
pub struct DatasetFields {
    /// The id of the dataset.
    pub id: EntityId,
    /// Whether it was published when the fields were validated.
    pub exists: bool,
    /// The IRIs of its specifications. If there are none, it keeps those that it has.
    pub conforms_to: Vec<String>,
    /// The file that comes with the fields. Omitted fields then keep their values.
    pub file: Option<FileId>,
    /// Whether that file would replace a table with which it has no column in common.
    is_other_table: bool,
    dataset: NewDataset,
    details: NewDatasetDetails,
    /// The description that a new dataset would get.
    composed: Description,
}

/// The options of a write.
#[derive(Debug, Clone, Default)]
pub struct WriteOptions {
    /// The validation profile, and the language of the findings.
    pub check: CheckOptions,
    /// Whether a validation error refuses the write.
    pub strict: bool,
    /// Whether to report the changes without publishing them.
    pub dry_run: bool,
    /// The condition that the published entry must meet.
    pub precondition: Precondition,
    /// Whether the description was filled in from the file, and follows later editions.
    pub follows_files: bool,
}

/// The result of a write.
#[derive(Debug)]
pub struct WrittenEntry {
    /// The report, with the changed values.
    pub report: Extended<PublishReport, DescriptionChanges>,
    /// The version of the entry afterwards, unless it does not exist.
    pub version: Option<String>,
}

/// The entry that results from a change.
struct Resolved {
    kind: RecordKind,
    description: Description,
    /// Whether repeated fields were left out because they would undo an edit.
    keeps_edit: bool,
}

impl DatasetFields {
    /// Returns the description that results from these fields and the published one.
    fn merged(&self, published: Option<&Description>) -> Result<Description, PublishError> {
        let details = &self.details;
        let non_blank =
            |value: &Option<String>| value.clone().filter(|text| !text.trim().is_empty());
        let mut patch = DatasetPatch::default();
        patch.access_rights = non_blank(&details.access_rights);
        patch.frequency = non_blank(&details.frequency);
        // Without a file, the given specifications replace the published ones.
        if self.file.is_none() && !self.conforms_to.is_empty() {
            patch.conforms_to = Some(Vec::new());
        }

        let edited = edit(published.unwrap_or(&self.composed), |editor| {
            // With a file, omitted fields keep their values. Without one, they are cleared.
            match (published, self.file) {
                (None, _) => {}
                (Some(_), Some(_)) => editor.state(&self.dataset)?,
                (Some(_), None) => editor.restate(&self.dataset)?,
            }
            editor.take_publisher(&self.composed, details.publisher.is_some());
            editor.apply(&patch)
        });
        with_conforms_to(edited?, &self.conforms_to)
    }
}

fn share_a_text(old: &[Text], new: &[Text]) -> bool {
    new.iter().any(|new| old.iter().any(|old| old.text == new.text))
}

/// Returns whether a dataset has a new one's description and licence, as after the same request.
fn is_described_alike(old: &Resource, new: &Resource) -> bool {
    let old_licences = vocabulary::licences_of(old);
    let has_licence = vocabulary::licences_of(new).iter().all(|licence| {
        old_licences.is_empty() || old_licences.iter().any(|known| known.key == licence.key)
    });
    has_licence && share_a_text(&old.description, &new.description)
}

/// Reports a new edition of an existing dataset among its added values.
fn added_edition(report: &EditionReport) -> PropertyValue {
    let mut added = PropertyValue::default();
    "file".clone_into(&mut added.property);
    added.value = format!("{}, edition {}", report.name, report.edition.file);
    added
}

/// Returns how a description differs from the published one, with the warnings about what it loses.
fn compare(
    id: EntityId,
    before: Option<&Description>,
    after: &Description,
    is_patch: bool,
    language: Language,
) -> (DescriptionChanges, Vec<Finding>) {
    let Some(before) = before else { return (DescriptionChanges::default(), Vec::new()) };
    let changes = changes::between(before, after);
    let reduced = losses::reduced_entry(id, before, after, &changes);
    let reduced = reduced.filter(|entry| entry.lifts_restriction || !is_patch);
    (changes, losses::warnings(reduced.as_slice(), language))
}

fn edit(
    description: &Description,
    change: impl FnOnce(&mut Editor<'_>) -> Result<(), ComposeError>,
) -> Result<Description, PublishError> {
    let mut editor = Editor::new(description);
    change(&mut editor).map_err(|error| refused_form(&error))?;
    let hint = "remove some values, or publish the whole description as RDF";
    editor.finish().map_err(|error| refused(error.to_string(), hint))
}

fn apply_patch(published: &Description, patch: &DatasetPatch) -> Result<Description, PublishError> {
    let clears_rights = patch.access_rights.as_ref().is_some_and(|text| text.trim().is_empty());
    if clears_rights && is_restricted(published) {
        return Err(refused(
            "an empty value does not lift the dataset's restriction",
            "to open the dataset, set `access_rights` to `public`",
        ));
    }
    edit(published, |editor| editor.apply(patch))
}

impl Publisher {
    /// Validates the fields of a dataset, and finds out which dataset they describe.
    #[doc(hidden)]
    pub async fn dataset_fields(
        &self,
        dataset: NewDataset,
        details: NewDatasetDetails,
    ) -> Result<Box<DatasetFields>, PublishError> {
        self.blocking(move |this| {
            let composed = other_publisher::compose(dataset.clone(), &details, &this.index)?;
            let id = EntityId::of(&this.index.own(), composed.iri());
            let published = this.published_entry(&id)?;
            Ok(Box::new(DatasetFields {
                id,
                exists: matches!(published, Some((RecordKind::Dataset, _))),
                conforms_to: details.conforms_to.clone(),
                file: None,
                is_other_table: false,
                dataset,
                details,
                composed,
            }))
        })
        .await
    }

    /// Changes one entry, together with a planned edition of a file.
    #[doc(hidden)]
    pub async fn write_entry(
        &self,
        mut change: EntryChange,
        options: WriteOptions,
        edition_plan: Option<EditionPlan>,
    ) -> Result<WrittenEntry, CommitError> {
        let language = options.check.language;
        let dry_run = options.dry_run;
        let id = change.entry_id(&self.index.own());
        // A patch removes only what it names, which needs no warning.
        let is_patch = matches!(change, EntryChange::Patch(..));
        let fields_hash = change.fields_hash().map_err(PublishError::from)?;

        let locked = self.lock_for_publishing().await?;
        locked.require(&options.precondition, &DatasetName::Id(id), None).await?;
        if let (EntryChange::Fields(fields), Some(edition_plan)) = (&mut change, &edition_plan) {
            let files = self.blocking(move |this| Ok(this.own_files.signed(&id)?)).await?;
            fields.is_other_table = edition_plan.replaces_other_table(&files);
        }
        self.blocking(move |this| this.refuse_listed(&id)).await?;

        let before = self.blocking(move |this| this.published_entry(&id)).await?;
        let published = before.clone();
        let is_update = options.precondition.names_a_version();
        let resolve = move |this: &Self| Ok(this.apply_change(change, published, is_update));
        let Resolved { kind, description, keeps_edit } = self.blocking(resolve).await??;
        let findings = check::description(kind, &description, options.check);
        if options.strict {
            refuse_errors(&findings, options.check.profile)?;
        }

        let (change, statement) =
            self.statement_if_changed(Statement::describe(kind, &description)).await?;

        let no_table = edition_plan.as_ref().and_then(|plan| plan.file.no_table_warning(language));
        let mut warnings = Vec::from_iter(no_table);
        if statement.as_ref().is_some_and(ends_files) {
            warnings.extend(self.trash_warnings(id, &description, dry_run, language).await?);
        }

        let earlier = before.as_ref().map(|(_, earlier)| earlier);
        let (mut changes, losses) = compare(id, earlier, &description, is_patch, language);
        warnings.extend(losses);
        changes.dry_run = dry_run;

        let validation =
            self.description_warnings(id, &description, keeps_edit, findings, language);
        warnings.extend(validation);

        if before.is_none() && !dry_run {
            self.blocking(move |this| Ok(this.forget_imported(&id)?)).await?;
        }
        let position = if let Some(mut edition_plan) = edition_plan {
            edition_plan.options.dry_run |= dry_run;
            let (report, position) = Box::pin(locked.commit(statement, id, edition_plan)).await?;
            if report.is_new && before.is_some() {
                changes.added.push(added_edition(&report));
            }
            warnings.splice(..0, report.more.warnings);
            position
        } else if !dry_run && let Some(statement) = statement {
            Some(locked.send(vec![statement]).await?.position)
        } else {
            locked.position().await?
        };
        if (fields_hash.is_some() || options.follows_files) && !dry_run {
            self.remember_fields(id, fields_hash, options.follows_files).await?;
        }

        // A new edition changes the dataset, even if its description stays the same.
        let edition_change = (!changes.added.is_empty()).then_some(ChangeKind::Changed);
        let base = PublishReport {
            id,
            iri: description.iri().to_owned(),
            title: title_of(&description),
            change: change.or(edition_change),
            warnings,
            position: position.unwrap_or_default(),
        };
        let version = self.blocking(move |this| this.versions(&id, None)).await?.into_iter().next();
        Ok(WrittenEntry { report: Extended { base, more: changes }, version })
    }

    /// Returns the warnings about the description that is written, with its validation `findings`.
    fn description_warnings(
        &self,
        id: EntityId,
        description: &Description,
        keeps_edit: bool,
        findings: Vec<Finding>,
        language: Language,
    ) -> Vec<Finding> {
        let mut warnings = Vec::new();
        if keeps_edit {
            warnings.push(messages::edit_kept(description.iri(), language));
        }
        warnings.extend(findings);
        if let Some(source) = self.shares.keeper(&id) {
            warnings.push(messages::overwritten_by_source(&source, description.iri(), language));
        }
        warnings
    }

    /// Returns what a statement would change, and the statement unless it would change nothing.
    async fn statement_if_changed(
        &self,
        statement: Statement,
    ) -> Result<(Option<ChangeKind>, Option<Statement>), PublishError> {
        let compared = statement.clone();
        let change = self
            .blocking(move |this| {
                // Signing refuses this too, but a dry run must show it.
                identity_numbers::refuse(core::slice::from_ref(&compared), &this.index)?;
                Ok(plan::change(&compared, &this.index)?)
            })
            .await?;
        Ok((change, change.is_some().then_some(statement)))
    }

    /// Stores where the fields that came with a file are from. The caller holds the publishing lock.
    async fn remember_fields(
        &self,
        id: EntityId,
        hash: Option<String>,
        follows_files: bool,
    ) -> Result<(), PublishError> {
        self.blocking(move |this| {
            let filled_in =
                if follows_files { this.hashes_of_file_values(&id)? } else { BTreeSet::new() };
            this.own_files.note(id, Event::NoteFields { last_fields: hash, filled_in })
        })
        .await
    }

    /// Returns whether the dataset's last request with fields and a file had the same fields.
    fn repeats_last_request(&self, change: &EntryChange) -> Result<bool, PublishError> {
        let Some(hash) = change.fields_hash()? else { return Ok(false) };
        Ok(self.own_files.states.read(change.entry_id(&self.index.own())).last_fields == Some(hash))
    }

    /// Returns the kind and the description of a published entry, even a hidden one. Reads the disk.
    pub(in crate::publish) fn published_entry(
        &self,
        id: &EntityId,
    ) -> Result<Option<(RecordKind, Description)>, PublishError> {
        let record = self.index.reader().newest_of(&self.index.own(), id)?;
        let Some(record) = record.filter(|record| dataset_kind(record.kind()).is_some()) else {
            return Ok(None);
        };
        Ok(description(&record)?.map(|description| (record.kind(), description)))
    }

    /// Returns the entry that results from a change. Reads the disk.
    fn apply_change(
        &self,
        change: EntryChange,
        published: Option<(RecordKind, Description)>,
        is_update: bool,
    ) -> Result<Resolved, CommitError> {
        if published.is_none() {
            self.ensure_not_handed_over(&change.entry_id(&self.index.own()))?;
        }

        let is_repeated = self.repeats_last_request(&change)?;
        let mut keeps_edit = false;
        let dataset = published.filter(|(kind, _)| *kind == RecordKind::Dataset);
        let description = match (change, dataset) {
            (EntryChange::Replace(kind, description), _) => {
                return Ok(Resolved { kind, description, keeps_edit });
            }
            (EntryChange::Patch(_, patch), Some((_, published))) => {
                apply_patch(&published, &patch)?
            }
            (EntryChange::Patch(id, _), None) => return Err(PublishError::NoDataset(id).into()),
            (EntryChange::Fields(fields), Some((_, published))) => {
                if !is_update && self.collides_with_published(&fields, &published, is_repeated)? {
                    return Err(CommitError::Taken { id: fields.id, title: title_of(&published) });
                }
                let merged = fields.merged(Some(&published))?;
                // A repeated request must not undo an edit that was made since the first one.
                keeps_edit = is_repeated && merged != published;
                if keeps_edit { published } else { merged }
            }
            // A withdrawal does not lift a restriction either.
            (EntryChange::Fields(mut fields), None) => {
                let rights = &mut fields.details.access_rights;
                if rights.as_ref().is_none_or(|text| text.trim().is_empty()) {
                    rights.clone_from(&self.own_files.states.read(fields.id).withdrawn_rights);
                }
                fields.merged(None)?
            }
        };
        Ok(Resolved { kind: RecordKind::Dataset, description, keeps_edit })
    }

    /// Returns whether a new dataset only shares its title with a published one.
    fn collides_with_published(
        &self,
        fields: &DatasetFields,
        published: &Description,
        is_repeated: bool,
    ) -> Result<bool, PublishError> {
        let has_iri = fields.dataset.iri.as_ref().is_some_and(|iri| !iri.trim().is_empty());
        if has_iri {
            return Ok(false);
        }
        let Some(file) = fields.file else {
            // Repeating a request changes nothing.
            return Ok(fields.merged(Some(published))? != *published);
        };
        let files = self.own_files.signed(&fields.id)?;
        // The same file with another description or licence corrects them.
        let is_correction =
            files.iter().filter_map(DataFile::newest).any(|newest| newest.file == file);

        let old = Resource::of(published);
        let new = Resource::of(&fields.composed);
        // A renamed dataset keeps the IRI that its first title gave it.
        let is_renamed = !share_a_text(&old.title, &new.title);
        let is_same_dataset = is_repeated || is_correction || is_described_alike(&old, &new);
        Ok(is_renamed || fields.is_other_table || !is_same_dataset)
    }
}
