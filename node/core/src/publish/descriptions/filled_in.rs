//! Keeps the values that Dela filled into a description in step with their source: the dataset's
//! files, or the agency's details.
//!
//! Invariants: a value changes only while it equals what its source gave before, so a person's own
//! value stays. A dataset that a harvest source owns is never changed.

use std::collections::BTreeSet;

use dela_catalogue::compose::draft::{Draft, Existing, PublisherFields, with_publisher};
use dela_dataset::Event;
use dela_protocol::agency::profile_iri;
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::EntityId;
use dela_protocol::record::{RecordKind, Statement};
use dela_tables::{About, Sentence};
use serde::{Deserialize, Serialize};

use super::titles::next_title;
use crate::publish::{PublishError, Publisher, refused, title_of};

/// The agency's details that new datasets start with. An unknown one is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AgencyValues {
    pub(crate) name: String,
    pub(crate) number: String,
    pub(crate) kind: String,
    pub(crate) email: String,
}

fn replace_if_equal(value: &mut String, before: &str, after: &str) {
    if value == before {
        after.clone_into(value);
    }
}

/// Gives a draft the agency's new details, if the agency is its publisher.
fn update_publisher(draft: &mut Draft, name: &str, before: &AgencyValues, after: &AgencyValues) {
    let is_published_by_agency = !name.is_empty() && (name == before.name || name == after.name);
    if is_published_by_agency && !after.name.is_empty() {
        draft.publisher_name.clone_from(&after.name);
        replace_if_equal(&mut draft.publisher_number, &before.number, &after.number);
        replace_if_equal(&mut draft.publisher_type, &before.kind, &after.kind);
    }
}

/// Gives a draft's contact the agency's new address and name, where it has the former ones.
fn update_contact(draft: &mut Draft, before: &AgencyValues, after: &AgencyValues) {
    // A contact without a name is named by its address.
    let is_nameless = draft.contact_name.is_empty() || draft.contact_name == before.email;
    let has_agency_email =
        draft.publisher_name == after.name && draft.contact_email == before.email;
    // A contact that is only the agency's address also comes and goes with that.
    let is_only_address = has_agency_email && is_nameless && draft.contact_telephone.is_empty();
    let has_both_addresses = !before.email.is_empty() && !after.email.is_empty();
    if is_only_address || has_both_addresses {
        replace_if_equal(&mut draft.contact_email, &before.email, &after.email);
        replace_if_equal(&mut draft.contact_name, &before.email, &after.email);
    }

    if !before.name.is_empty() && !after.name.is_empty() {
        replace_if_equal(&mut draft.contact_name, &before.name, &after.name);
    }
}

/// Returns what is true of two files together.
fn common_values(mut common: About, other: &About) -> About {
    let is_in_other_title = |word: &&str| other.title.split(' ').any(|shared| shared == *word);
    let shared_words: Vec<_> = common.title.split(' ').filter(is_in_other_title).collect();
    common.title = shared_words.join(" ");

    if common.description != other.description {
        common.description = Sentence::default();
    }

    common.period = match (common.period, other.period.clone()) {
        (Some((start, end)), Some((other_start, other_end))) => {
            Some((start.min(other_start), end.max(other_end)))
        }
        _ => None,
    };
    common
}

/// The hashes of the values that were filled in. A hash keeps no text of a removed file.
type FilledIn = BTreeSet<String>;

fn value_hash(field: &str, value: &str) -> String {
    blake3::hash(format!("{field}:{value}").as_bytes()).to_string()
}

fn value_hashes(about: &About) -> FilledIn {
    let (start, end) = about.period.clone().unwrap_or_default();
    let Sentence { swedish, english } = &about.description;
    let values = [
        ("title", &about.title),
        ("text", swedish),
        ("text", english),
        ("start", &start),
        ("end", &end),
    ];
    values.into_iter().map(|(field, value)| value_hash(field, value)).collect()
}

/// Updates the values that were filled in. Returns the hashes of both the old and the new ones, so
/// that they still follow if the publication fails.
fn update_filled_in_values(draft: &mut Draft, filled_in: &FilledIn, files: &About) -> FilledIn {
    let (start, end) = files.period.clone().unwrap_or_default();
    let mut hashes = FilledIn::new();
    // A dataset without a description has its title in that place.
    let repeats_title_sv = draft.description_sv == draft.title_sv;
    let repeats_title_en = draft.description_en == draft.title_en;

    let updates = [
        ("title", next_title(&draft.title_sv, &files.title), &mut draft.title_sv),
        ("title", next_title(&draft.title_en, &files.title), &mut draft.title_en),
        ("text", files.description.swedish.clone(), &mut draft.description_sv),
        ("text", files.description.english.clone(), &mut draft.description_en),
        ("start", start, &mut draft.period_start),
        ("end", end, &mut draft.period_end),
    ];
    for (field, new_value, value) in updates {
        let is_filled_in = !value.is_empty() && filled_in.contains(&value_hash(field, value));
        if !is_filled_in {
            continue;
        }

        // Both hashes are kept, so that the value still counts if the publication fails.
        hashes.extend([value_hash(field, value), value_hash(field, &new_value)]);
        if !new_value.is_empty() {
            *value = new_value;
        }
    }

    if repeats_title_sv {
        draft.description_sv.clone_from(&draft.title_sv);
    }
    if repeats_title_en {
        draft.description_en.clone_from(&draft.title_en);
    }
    hashes
}

/// Gives a draft the values of another file, where it still has those of the one chosen first.
#[doc(hidden)]
pub fn follow_other_file(draft: &mut Draft, before: &About, after: &About) {
    let (old_start, old_end) = before.period.clone().unwrap_or_default();
    let (new_start, new_end) = after.period.clone().unwrap_or_default();
    replace_if_equal(&mut draft.period_start, &old_start, &new_start);
    replace_if_equal(&mut draft.period_end, &old_end, &new_end);

    for title in [&mut draft.title_sv, &mut draft.title_en] {
        if !title.is_empty() {
            replace_if_equal(title, &before.title, &after.title);
        }
    }
}

impl Publisher {
    /// Returns the hashes of the values that a dataset's files give. Reads the disk.
    pub(super) fn hashes_of_file_values(&self, id: &EntityId) -> Result<FilledIn, PublishError> {
        Ok(self.about_files(&self.own_files.signed(id)?).as_ref().map_or_default(value_hashes))
    }

    /// Returns the values that some files give, unless one of them has not been read here.
    fn about_files(&self, files: &[DataFile]) -> Option<About> {
        let tables = files.iter().filter(|file| file.has_table());
        let all = tables.map(|file| Some(self.files.contents(&file.newest()?.file).ok()?.about));
        all.reduce(|all, other| Some(common_values(all?, &other?)))?
    }

    /// Returns the description that a new list of editions gives its dataset, if it changes.
    fn description_after_editions(
        &self,
        editions: &Editions,
        description: Description,
        filled_in: &FilledIn,
    ) -> Result<Option<Description>, PublishError> {
        let Some(files) = self.about_files(&editions.files) else { return Ok(None) };
        let existing = Existing::read(description);
        let mut draft = existing.draft().clone();
        let hashes = update_filled_in_values(&mut draft, filled_in, &files);
        if draft == *existing.draft() {
            return Ok(None);
        }

        // A removal must also work on a full disk, so the state is stored after the publication.
        let last_fields = self.own_files.states.read(editions.dataset).last_fields.clone();
        self.own_files.note_in_memory(
            editions.dataset,
            Event::NoteFields { last_fields, filled_in: hashes },
        )?;
        // A person's own value may contradict the new one, as a period that would end before it begins.
        Ok(existing.edited(&draft, None).ok())
    }

    /// Adds to a publication the changes that its files make to descriptions. Reads the disk.
    pub(in crate::publish) fn update_filled_in_descriptions(
        &self,
        statements: &mut Vec<Statement>,
    ) -> Result<(), PublishError> {
        let edition_lists =
            statements.iter().filter(|statement| statement.kind == RecordKind::Editions);
        let edition_lists: Vec<_> =
            edition_lists.filter_map(|list| Editions::decode(&list.body).ok()).collect();

        for editions in edition_lists {
            let id = editions.dataset;
            let filled_in = self.own_files.states.read(id).filled_in.clone();
            // A description that a harvest source owns is never changed.
            if filled_in.is_empty() || self.shares.keeper(&id).is_some() {
                continue;
            }

            let in_publication =
                statements.iter_mut().find(|statement| statement.entity(&self.index.own()) == id);
            let description = match &in_publication {
                Some(statement) => Description::decode(&statement.body).ok(),
                None => self.published_entry(&id)?.map(|(_, description)| description),
            };
            let Some(description) = description else { continue };
            let Some(updated) =
                self.description_after_editions(&editions, description, &filled_in)?
            else {
                continue;
            };

            let updated = Statement::describe(RecordKind::Dataset, &updated);
            match in_publication {
                Some(statement) => *statement = updated,
                None => statements.push(updated),
            }
        }
        Ok(())
    }

    /// Gives the agency's new details to the datasets that have its former ones.
    pub(crate) async fn follow_agency(
        &self,
        before: AgencyValues,
        after: AgencyValues,
    ) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let plan_updates = move |this: &Self| {
            let mut statements = Vec::new();
            for record in this.index.own_datasets()? {
                statements.extend(this.updated_agency_details(
                    record?.entity(),
                    &before,
                    &after,
                )?);
            }
            Ok(statements)
        };

        let statements = self.blocking(plan_updates).await?;
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(())
    }

    fn updated_agency_details(
        &self,
        id: EntityId,
        before: &AgencyValues,
        after: &AgencyValues,
    ) -> Result<Option<Statement>, PublishError> {
        let Some((_, description)) = self.published_entry(&id)? else { return Ok(None) };
        let own_iri = profile_iri(&self.index.own());
        let publisher = PublisherFields::of(&description).unwrap_or_default();
        let is_composed_here = description.iri().starts_with("urn:dela:")
            || publisher.reusable().is_some_and(|(iri, _)| iri == own_iri);
        if !is_composed_here || self.shares.keeper(&id).is_some() {
            return Ok(None);
        }

        let existing = Existing::read(description.clone());
        let mut draft = existing.draft().clone();
        publisher.fill(&mut draft);
        let unchanged = draft.clone();

        update_publisher(&mut draft, &publisher.name, before, after);
        update_contact(&mut draft, before, after);
        if draft == unchanged {
            return Ok(None);
        }
        let edited = existing
            .edited(&draft, None)
            .and_then(|edited| with_publisher(edited, &draft, &own_iri));
        let edited = edited.map_err(|error| {
            refused(format!("{}: {error}", title_of(&description)), "edit that dataset")
        })?;
        Ok(Some(Statement::describe(RecordKind::Dataset, &edited)))
    }
}
