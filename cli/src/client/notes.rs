//! Client methods that read and write notes.

use dela_protocol::api::{NewNote, NoteList, NoteReport, NoteView};
use ureq::http::Method;

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/notes`: lists the notes that match the query parameters.
    pub fn notes(&self, query: &[(&str, &str)]) -> Result<Answer<NoteList>, ClientError> {
        self.get(&["notes"], query)
    }

    /// `GET /api/v1/notes/{id}`: returns one note with its answers.
    pub fn note(&self, id: &str) -> Result<Answer<NoteView>, ClientError> {
        self.get(&["notes", id], &[])
    }

    /// `POST /api/v1/notes`: publishes a note, or previews it in a dry run.
    pub fn write_note(
        &self,
        note: &NewNote,
        dry_run: bool,
    ) -> Result<Answer<NoteReport>, ClientError> {
        let dry_run: &[_] = if dry_run { &[("dry_run", "true")] } else { &[] };
        self.with_the_token(Method::POST, &["notes"], dry_run, Some(note))
    }
}
