//! Drafts of datasets being edited in the form, and their conversion to publishable descriptions.

use data_encoding::HEXLOWER;
use dela_catalogue::calendar::Day;
use dela_catalogue::compose::draft::{
    Draft, DraftDistribution, EditError, Existing, Fault, FieldFault, Issuer, Kept,
    PublisherFields, composed, iri_for, with_publisher,
};
use dela_catalogue::language::Language;
use dela_core::publish::community::specifications::with_conforms_to;
use dela_core::publish::descriptions::identity_numbers;
use dela_core::query::{DatasetName, Described, Index, IndexError};
use dela_core::site::Site;
use dela_http::App;
use dela_http::error::{ApiError, Kind};
use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::dcat::term;
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{EntityId, RecordId};
use dela_protocol::record::RecordKind;

use super::Workspaces as _;
use super::auth::SignedIn;
use super::sign_in::no_randomness;
use super::waiting::WaitingFile;

mod defaults;

/// How many drafts a session keeps before it evicts the oldest. Each may take 512 KiB.
const DRAFTS_MAX: usize = 4;

/// A dataset that is being filled in.
#[derive(Debug, Clone, Default)]
pub(super) struct SavedDraft {
    /// Its id within the session.
    pub(super) id: String,
    /// The values in the form.
    pub(super) draft: Draft,
    /// The published dataset that it edits, if any.
    pub(super) base: Option<BaseRevision>,
    /// The file that is shared with it.
    pub(super) file: Option<WaitingFile>,
}

/// The revision of a published dataset that a draft was opened from, to detect concurrent edits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BaseRevision {
    pub(super) id: EntityId,
    pub(super) record: RecordId,
}

/// The result of validating a draft.
pub(super) enum Outcome {
    /// The description to publish, and the fields that the form cannot edit.
    Valid(Box<Description>, ReadOnlyFields),
    /// Some fields are invalid.
    Faults(Vec<FieldFault>),
    /// Somebody else changed the dataset after the draft was opened.
    Stale,
}

/// The fields that a dataset's form cannot edit, so that findings do not link to them.
#[derive(Debug, Clone, Default)]
pub(super) struct ReadOnlyFields {
    kept: Vec<Kept>,
    /// Whether the dataset has publishers that the form cannot edit.
    has_fixed_publisher: bool,
}

impl ReadOnlyFields {
    pub(super) fn new(description: &Description, kept: Vec<Kept>) -> Self {
        Self { kept, has_fixed_publisher: PublisherFields::of(description).is_none() }
    }

    /// Returns whether a field is read-only.
    pub(super) fn has(&self, field: &str) -> bool {
        let is_contact = field.starts_with("contact_");
        let is_kept = |kept: &Kept| {
            kept.field.as_deref() == Some(field)
                || (is_contact && kept.property == term::DCAT_CONTACT_POINT)
        };
        (self.has_fixed_publisher && field.starts_with("publisher_"))
            || self.kept.iter().any(is_kept)
    }
}

/// The drafts of one session, the most recently saved last.
#[derive(Debug, Default)]
pub(super) struct SavedDrafts(Vec<SavedDraft>);

impl SavedDrafts {
    /// Saves a draft and returns its id. A draft with an unknown id gets a new, random one.
    pub(super) fn keep(&mut self, mut saved: SavedDraft) -> Result<String, getrandom::Error> {
        if !self.0.iter().any(|draft| draft.id == saved.id) || saved.id.is_empty() {
            let mut bytes = [0; 8];
            getrandom::fill(&mut bytes)?;
            saved.id = HEXLOWER.encode(&bytes);
        }

        let position = self.0.iter().position(|draft| draft.id == saved.id);
        let earlier = position.map(|position| self.0.remove(position));
        // The form does not include the file, so the one that was saved earlier is kept.
        saved.file = saved.file.or(earlier.and_then(|draft| draft.file));

        if self.0.len() >= DRAFTS_MAX {
            self.0.remove(0);
        }
        let id = saved.id.clone();
        self.0.push(saved);
        Ok(id)
    }

    pub(super) fn find(&self, id: &str) -> Option<SavedDraft> {
        self.0.iter().find(|known| known.id == id).cloned()
    }

    /// Returns the id and the file of each draft that has a file.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, &WaitingFile)> {
        self.0.iter().filter_map(|saved| Some((saved.id.as_str(), saved.file.as_ref()?)))
    }

    /// Returns the file of a draft.
    pub(super) fn file_mut(&mut self, id: &str) -> Option<&mut WaitingFile> {
        self.0.iter_mut().find(|known| known.id == id)?.file.as_mut()
    }

    pub(super) fn forget(&mut self, id: &str) {
        self.0.retain(|known| known.id != id);
    }
}

impl SavedDraft {
    /// Returns a new dataset with today's date, the agency's defaults and one empty distribution.
    /// Reads the disk.
    pub(super) fn blank(index: &Index, site: &Site) -> Result<Self, ApiError> {
        let today = Day::of(now()).to_string();
        let mut draft = Draft {
            access_rights: "PUBLIC".to_owned(),
            issued: today.clone(),
            modified: today,
            contact_email: site.email.clone().unwrap_or_default(),
            distributions: vec![DraftDistribution::default()],
            ..Draft::default()
        };
        defaults::fill(index, &mut draft)?;
        Ok(Self { draft, ..Self::default() })
    }

    /// Returns the language of the form's main fields: that of the page, unless only the other
    /// language has a title.
    pub(super) fn main_language(&self, page: Language) -> Language {
        let has_swedish_title = !self.draft.title_sv.trim().is_empty();
        let has_english_title = !self.draft.title_en.trim().is_empty();
        match (has_swedish_title, has_english_title) {
            (true, false) => Language::Swedish,
            (false, true) => Language::English,
            _ => page,
        }
    }

    /// Returns the files that the dataset will share: the published ones and the one that waits.
    pub(super) fn files(&self, index: &Index) -> Result<Vec<DataFile>, ApiError> {
        let published = self.base.map(|base| index.editions(&index.own(), &base.id)).transpose()?;
        let mut files = published.flatten().map_or_default(|editions| editions.files);
        files.extend(self.file.as_ref().map(WaitingFile::listed));
        Ok(files)
    }

    /// Returns a new draft, pre-filled from the file's own metadata. Reads the disk.
    pub(super) fn from_file(
        index: &Index,
        site: &Site,
        file: WaitingFile,
        language: Language,
    ) -> Result<Self, ApiError> {
        let mut saved = Self::blank(index, site)?;
        let draft = &mut saved.draft;
        let about = &file.read.contents.about;

        // The file takes the place of the empty distribution.
        draft.distributions.clear();
        if about.is_swedish {
            draft.languages = vec!["SWE".to_owned()];
        }

        let is_swedish = about.is_swedish || language == Language::Swedish;
        let title = if is_swedish { &mut draft.title_sv } else { &mut draft.title_en };
        title.clone_from(&about.title);
        if let Some((first, last)) = &about.period {
            draft.period_start.clone_from(first);
            draft.period_end.clone_from(last);
        }

        saved.file = Some(file);
        Ok(saved)
    }

    /// Empties a description that only repeats the title, so that the form invites a real one.
    pub(super) fn clear_repeated_titles(&mut self) {
        let Draft { title_sv, title_en, description_sv, description_en, .. } = &mut self.draft;
        for (title, description) in [(title_sv, description_sv), (title_en, description_en)] {
            if title == description {
                description.clear();
            }
        }
    }

    /// Returns the values to publish. DCAT-AP requires a description, so a dataset with files has
    /// its title in that place until the publisher writes one. Reads the disk.
    fn with_default_description(&self, index: &Index) -> Result<Draft, ApiError> {
        let mut draft = self.draft.clone();
        let lacks_description =
            draft.description_sv.trim().is_empty() && draft.description_en.trim().is_empty();
        if lacks_description && !self.files(index)?.is_empty() {
            draft.description_sv.clone_from(&draft.title_sv);
            draft.description_en.clone_from(&draft.title_en);
        }
        Ok(draft)
    }

    /// Validates the draft and builds its description. Errors refer to the fields of a form in
    /// `language`. Reads the disk.
    pub(super) fn outcome(&self, index: &Index, language: Language) -> Result<Outcome, ApiError> {
        let own = index.own();
        let language = self.main_language(language);
        let draft = &self.with_default_description(index)?;

        let mut read_only = ReadOnlyFields::default();
        let description = if let Some(base) = self.base {
            let (described, existing) = own_dataset(index, base.id)?;
            if described.record.id() != base.record {
                return Ok(Outcome::Stale);
            }
            read_only = ReadOnlyFields::new(&described.description, existing.kept(draft));
            existing.edited(draft, None)
        } else {
            Self::compose_new(index, draft)?
        };
        let description = description
            .and_then(|description| with_publisher(description, draft, &profile_iri(&own)));

        match description {
            Ok(description) => {
                if let Some(property) = identity_numbers::property_with_number(&description) {
                    let field = if property.ends_with("/title") { "title" } else { "description" };
                    let faults = vec![FieldFault::new(field, Fault::IdentityNumber)];
                    return Ok(Outcome::Faults(in_fields_of(language, faults)));
                }
                let joins = Vec::from_iter(self.file.as_ref().and_then(|file| file.joins.clone()));
                Ok(Outcome::Valid(Box::new(with_conforms_to(description, &joins)?), read_only))
            }
            Err(EditError::Fields(mut faults)) => {
                // With files, a title would have served as the description.
                if !self.files(index)?.is_empty() {
                    faults.retain(|fault| {
                        fault.field != "description" || fault.fault != Fault::Missing
                    });
                }
                Ok(Outcome::Faults(in_fields_of(language, faults)))
            }
            Err(EditError::Description(_)) => {
                let faults = vec![FieldFault::new("description", Fault::TooMuch)];
                Ok(Outcome::Faults(in_fields_of(language, faults)))
            }
            Err(error @ EditError::Unsettled(_)) => Err(ApiError::new(
                Kind::BadContent,
                error.to_string(),
                "edit it at its source, or publish it as RDF with `dela publish`",
            )),
        }
    }

    /// Composes a new dataset with the agency's usual publisher. Reads the disk.
    fn compose_new(
        index: &Index,
        draft: &Draft,
    ) -> Result<Result<Description, EditError>, ApiError> {
        let (iri, is_taken) = iri_of_new(index, draft)?;
        let issuer = defaults::issuer(index, draft)?;
        let is_publisher_unknown =
            matches!(&issuer, Issuer::Known { triples, .. } if triples.is_empty());
        // Faults in fields are collected, so that the form shows them with the two below.
        let (composition, mut faults) = match composed(draft, &issuer, iri) {
            Err(EditError::Fields(faults)) => (None, faults),
            composition => (Some(composition), Vec::new()),
        };
        if composition.is_some() && is_taken {
            faults.push(FieldFault::new("title", Fault::Taken));
        }
        if is_publisher_unknown && draft.publisher_name.trim().is_empty() {
            faults.push(FieldFault::new("publisher_name", Fault::Missing));
        }
        Ok(match composition {
            Some(composition) if faults.is_empty() => composition,
            _ => Err(EditError::Fields(faults)),
        })
    }
}

/// Assigns the faults of the title and the description to their fields in this language.
fn in_fields_of(language: Language, mut faults: Vec<FieldFault>) -> Vec<FieldFault> {
    for fault in &mut faults {
        if matches!(fault.field.as_str(), "title" | "description") {
            fault.field = format!("{}_{}", fault.field, language.tag());
        }
    }
    faults
}

/// Loads one of the agency's own datasets, with its values for the form.
pub(super) fn own_dataset(index: &Index, id: EntityId) -> Result<(Described, Existing), ApiError> {
    let described = index.described(&DatasetName::Id(id))?;
    let record = &described.record;
    if record.agency() != index.own() || record.kind() != RecordKind::Dataset {
        return Err(IndexError::NotFound(id.to_string()).into());
    }
    let existing = Existing::read(described.description.clone());
    Ok((described, existing))
}

/// Returns the IRI of a new dataset, and whether a published one has it. A withdrawn dataset keeps its
/// own IRI, under which it can return from the trash.
fn iri_of_new(index: &Index, draft: &Draft) -> Result<(String, bool), ApiError> {
    let own = index.own();
    let first = iri_for(draft, &own);
    let mut iri = first.clone();
    let mut number = 1;
    loop {
        match index.record(&DatasetName::Id(EntityId::of(&own, &iri))) {
            Ok(_) => return Ok((iri, true)),
            Err(IndexError::NotFound(_)) => return Ok((iri, false)),
            Err(IndexError::Withdrawn { .. }) => number += 1,
            Err(error) => return Err(error.into()),
        }
        iri = format!("{first}-{number}");
    }
}

/// Returns a draft from the user's session.
pub(super) fn find_draft(app: &App, signed: &SignedIn, id: &str) -> Option<SavedDraft> {
    app.with_workspace(&signed.key, |workspace| workspace.drafts.find(id)).flatten()
}

/// Saves a draft in the user's session and returns its id, or `None` if the session has ended.
pub(super) fn save_draft(
    app: &App,
    signed: &SignedIn,
    draft: SavedDraft,
) -> Result<Option<String>, ApiError> {
    let id = app.with_workspace(&signed.key, |workspace| workspace.drafts.keep(draft));
    id.transpose().map_err(no_randomness)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn draft_with_id(id: &str) -> SavedDraft {
        SavedDraft { id: id.to_owned(), ..SavedDraft::default() }
    }

    #[test]
    fn a_draft_keeps_its_id_only_if_this_session_assigned_it() {
        let mut drafts = SavedDrafts::default();

        let assigned_id = drafts.keep(draft_with_id("of somebody else")).unwrap();
        assert_ne!(assigned_id, "of somebody else");

        let id_after_edit = drafts.keep(draft_with_id(&assigned_id)).unwrap();
        assert_eq!(id_after_edit, assigned_id);
    }

    #[test]
    fn a_session_keeps_only_its_latest_drafts() {
        let mut drafts = SavedDrafts::default();
        let mut save_new = || drafts.keep(SavedDraft::default()).unwrap();

        let oldest = save_new();
        let latest: Vec<String> = (0..DRAFTS_MAX).map(|_| save_new()).collect();

        assert!(drafts.find(&oldest).is_none());
        assert!(latest.iter().all(|id| drafts.find(id).is_some()));
        assert!(drafts.find("").is_none());
    }

    #[test]
    fn a_forgotten_draft_is_not_found() {
        let mut drafts = SavedDrafts::default();
        let id = drafts.keep(SavedDraft::default()).unwrap();
        drafts.forget(&id);
        assert!(drafts.find(&id).is_none());
    }
}
