//! Publishing notes: comments on data, signed as statements of the agency.
//!
//! Invariant: the author is first shown similar notes and datasets, and a note never replaces a
//! record of another kind.

use dela_catalogue::calendar::Day;
use dela_catalogue::check::CheckOptions;
use dela_catalogue::compose::{self, ComposeError};
use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::api::{Extended, NewNote, NoteReport, NoteWarnings};
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::note::Note;
use dela_protocol::record::{RecordKind, Statement};

use crate::publish::descriptions::{identity_numbers, plan};
use crate::publish::{PublishError, Publisher, refused, refused_form};
use crate::query::{DatasetName, Index, IndexError};

/// The report of a note, with its warnings.
pub type NoteOutcome = Extended<NoteReport, NoteWarnings>;

/// Why a note was not published.
#[doc(hidden)]
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NoteError {
    /// Its fields are invalid.
    #[error(transparent)]
    Form(#[from] ComposeError),
    /// Any other failure.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<IndexError> for NoteError {
    fn from(error: IndexError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<NoteError> for PublishError {
    fn from(error: NoteError) -> Self {
        match error {
            NoteError::Form(error) => refused_form(&error),
            NoteError::Publish(error) => error,
        }
    }
}

impl Publisher {
    /// Publishes a note, or with `dry_run` only reports the result. The report lists similar notes
    /// and datasets.
    pub async fn note_with_warnings(
        &self,
        new: NewNote,
        dry_run: bool,
    ) -> Result<NoteOutcome, PublishError> {
        Ok(self.publish_note(new, dry_run).await?)
    }

    /// Like [`Self::note_with_warnings`], with an error that identifies an invalid field.
    #[doc(hidden)]
    pub async fn publish_note(
        &self,
        new: NewNote,
        dry_run: bool,
    ) -> Result<NoteOutcome, NoteError> {
        let (mut report, description) =
            self.blocking(move |this| Ok(plan_note(new, &this.index))).await??;
        let mut note_warnings = NoteWarnings::default();
        if dry_run && identity_numbers::property_with_number(&description).is_some() {
            note_warnings
                .warnings
                .push(identity_numbers::left_out(&description, Language::English));
        }
        if !dry_run && report.change.is_some() {
            let options = CheckOptions::default();
            let published = self.publish_entry(RecordKind::Note, description, options, None);
            report.change = Box::pin(published).await.map_err(PublishError::from)?.change;
        }
        Ok(Extended { base: report, more: note_warnings })
    }

    /// Withdraws one of the agency's notes, and its own answers to it, which may quote it.
    #[doc(hidden)]
    pub async fn withdraw_note(&self, id: EntityId) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let find_note = move |this: &Self| {
            this.index.await_search()?;
            Ok(this.index.note(&DatasetName::Id(id))?)
        };
        let thread = self.blocking(find_note).await?;

        let agency = self.index.own();
        if thread.summary.agency != agency {
            return Err(PublishError::NotOwn(id));
        }

        let own_answers = thread.answers.iter().filter(|answer| answer.agency == agency);
        let notes = own_answers.chain([&thread.summary]);
        let withdrawals = notes.map(|summary| Statement::withdraw(&summary.note.iri, "")).collect();
        locked.send(withdrawals).await.map(drop)
    }
}

/// Composes a note, and returns its description with a report that lists similar notes and
/// datasets.
pub(super) fn plan_note(
    mut new: NewNote,
    index: &Index,
) -> Result<(NoteReport, Description), NoteError> {
    new.about = index.subjects_named(&new.about, new.kind)?;
    new.dataset =
        new.dataset.iter().map(|name| index.subject_named(name)).collect::<Result<_, _>>()?;

    let agency = index.own();
    let mut note = compose::note(&new, &agency)?;
    let id = EntityId::of(&agency, &note.iri);
    let published = index.reader().newest(&id).map_err(IndexError::from)?;
    let published = published.filter(|record| record.kind() != RecordKind::Withdrawal);
    if published.as_ref().is_some_and(|record| record.kind() != RecordKind::Note) {
        return Err(refused(
            format!("{} is not a note", note.iri),
            "omit `iri`, or give the IRI of one of the agency's notes",
        )
        .into());
    }

    // An edited note keeps its date.
    let earlier_note = published.and_then(|record| Note::of(&record.description().ok()??));
    note.created = match earlier_note {
        Some(earlier_note) => earlier_note.created,
        None => Some(Day::of(now()).to_string()),
    };

    let description = note.describe().map_err(ComposeError::from)?;
    let statement = Statement::describe(RecordKind::Note, &description);
    let change = plan::change(&statement, index)?;
    let (similar, datasets) = index.resembling(&note)?;
    Ok((NoteReport { id, note, change, similar, datasets }, description))
}
