//! Publishes a message from the public, in the words that staff have chosen.
//!
//! Invariants:
//! - Nothing with a sign of personal data is published until a person has confirmed it.
//! - The message and its answer are signed together, or not at all.

use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::NewNote;
use dela_protocol::dcat::Text;
use dela_protocol::id::EntityId;
use dela_protocol::note::{NoteKind, RequestState};
use dela_protocol::record::{RecordKind, Statement};
use dela_tables::contract::has_contact_details;
use dela_tables::has_identity_number;

use super::inbox::{Inbox, LetterId, Outcome, Received, Submission};
use super::notes::{NoteError, plan_note};
use crate::publish::{Publisher, refused};
use crate::query::{DatasetName, Index, IndexError};

/// A sign of personal data in a text. Names and addresses are not recognised.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PersonalData {
    /// A personal identity number.
    IdentityNumber,
    /// An e-mail address or a telephone number.
    ContactDetails,
}

impl PersonalData {
    /// Returns the signs in the texts of a note.
    pub fn in_note(note: &NewNote) -> Vec<Self> {
        let texts = note.title.iter().chain(&note.text).map(|translation| &translation.text);
        let texts = texts.chain(&note.creator).chain(&note.cost).chain(&note.page);
        Self::find(&texts.map(String::as_str).collect::<Vec<_>>())
    }

    /// Returns the signs in any of these texts.
    pub fn find(texts: &[&str]) -> Vec<Self> {
        let signs = [
            texts.iter().any(|text| has_identity_number(text)).then_some(Self::IdentityNumber),
            texts.iter().any(|text| has_contact_details(text)).then_some(Self::ContactDetails),
        ];
        signs.into_iter().flatten().collect()
    }
}

/// A message as it is to be published.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PublicMessage {
    /// The sender's text, as staff have edited it.
    pub letter: Submission,
    /// The agency's answer, which may be empty.
    pub answer: String,
    /// The status that the answer gives a request.
    pub state: Option<RequestState>,
    /// Whether a message without a subject is put to all members, and not to this agency.
    pub asks_all: bool,
    /// Whether a person has confirmed that its signs of personal data may be public.
    pub is_confirmed: bool,
}

impl PublicMessage {
    /// Creates one that is addressed to this agency.
    pub const fn new(letter: Submission, answer: String) -> Self {
        Self { letter, answer, state: None, asks_all: false, is_confirmed: false }
    }

    /// Returns the signs of personal data in all that would be published.
    pub fn personal_data(&self) -> Vec<PersonalData> {
        let Submission { title, text, creator, page, .. } = &self.letter;
        PersonalData::find(&[title, text, creator, page, &self.answer])
    }

    /// Returns whether it expects an answer, and names nothing that has an owner.
    pub fn is_unaddressed(&self) -> bool {
        self.letter.about.is_empty() && self.letter.kind != NoteKind::Use
    }

    fn in_language(&self, text: &str) -> Vec<Text> {
        vec![Text { text: text.to_owned(), language: Some(self.letter.language.clone()) }]
    }

    /// Returns the id of its note, and the statements of the note and its answer. Reads the disk.
    fn note_statements(
        &self,
        publisher: &Publisher,
    ) -> Result<(EntityId, Vec<Statement>), NoteError> {
        let index = &publisher.index;
        let is_for_this_agency = self.is_unaddressed() && !self.asks_all;
        let addressee = is_for_this_agency.then(|| profile_iri(&index.own()));
        let note = NewNote {
            title: self.in_language(&self.letter.title),
            text: self.in_language(&self.letter.text),
            creator: Some(self.letter.creator.clone()),
            page: vec![self.letter.page.clone()],
            about: self.letter.about.iter().cloned().chain(addressee).collect(),
            ..NewNote::new(self.letter.kind)
        };
        let (report, description) = plan_note(note, index)?;
        let mut statements = vec![Statement::describe(RecordKind::Note, &description)];

        let has_answer = !self.answer.is_empty() || self.state.is_some();
        if self.letter.kind != NoteKind::Use && has_answer {
            let answer = NewNote {
                text: self.in_language(&self.answer),
                about: vec![report.note.iri],
                state: self.state,
                ..NewNote::new(NoteKind::Answer)
            };
            let (_, answer_description) = plan_note(answer, index)?;
            statements.push(Statement::describe(RecordKind::Note, &answer_description));
        }
        Ok((report.id, statements))
    }
}

impl Received {
    /// Returns whether it is published, and has not been taken down. Reads the disk.
    #[doc(hidden)]
    pub fn is_public(&self, index: &Index) -> Result<bool, IndexError> {
        let Some(Outcome::Published(note)) = self.outcome else { return Ok(false) };
        match index.note(&DatasetName::Id(note)) {
            Ok(_) => Ok(true),
            Err(IndexError::NotFound(_) | IndexError::Withdrawn { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }
}

impl Publisher {
    /// Publishes a message of the inbox, and returns the id of its note. Returns `None`, and
    /// publishes nothing, if it has signs of personal data that nobody has confirmed.
    #[doc(hidden)]
    pub async fn publish_message(
        &self,
        inbox: Inbox,
        id: LetterId,
        message: PublicMessage,
    ) -> Result<Option<EntityId>, NoteError> {
        if !message.is_confirmed && !message.personal_data().is_empty() {
            return Ok(None);
        }

        let locked = self.lock_for_publishing().await?;
        let received = inbox.find(&id);
        // The check is made under the lock, so that two clerks cannot both publish the message.
        let is_handled = move |this: &Self| match received {
            Some(received) => Ok(received.is_public(&this.index)?),
            None => Ok(true),
        };
        if self.blocking(is_handled).await? {
            return Err(
                refused("the message has already been handled", "open the inbox again").into()
            );
        }

        let (note, statements) =
            self.blocking(move |this| Ok(message.note_statements(this))).await??;
        locked.send(statements).await?;
        self.blocking(move |_| Ok(inbox.settle(&id, Outcome::Published(note), now())?)).await?;
        Ok(Some(note))
    }
}
