//! Client methods that read and write notes.

use dela_protocol::api::{NewNote, NoteList, NoteReport, NoteView};
use ureq::http::Method;

use super::{ApiResult, Client, flag_parameter};

impl Client {
    /// `GET /api/v1/notes`: lists the notes that match the query parameters.
    pub fn notes(&self, query: &[(&str, &str)]) -> ApiResult<NoteList> {
        self.get(&["notes"], query)
    }

    /// `GET /api/v1/notes/{id}`: returns one note with its answers.
    pub fn note(&self, id: &str) -> ApiResult<NoteView> {
        self.get(&["notes", id], &[])
    }

    /// `POST /api/v1/notes`: publishes a note, or previews it in a dry run.
    pub fn write_note(&self, note: &NewNote, dry_run: bool) -> ApiResult<NoteReport> {
        self.call_with(
            Method::POST,
            &["notes"],
            flag_parameter("dry_run", dry_run).as_slice(),
            note,
        )
    }
}
