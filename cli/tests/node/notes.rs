//! The mock node's responses about notes.

use dela_protocol::api::{ChangeKind, NewNote, NoteList, NoteReport, NoteSummary, NoteView};
use dela_protocol::id::EntityId;
use dela_protocol::note::{Note, NoteKind, RequestState};

use super::{CannedResponse, agency, at, text};

pub(super) fn answer(path: &str, body: &[u8]) -> CannedResponse {
    match path {
        "GET /api/v1/notes" => CannedResponse::json(&NoteList {
            total: None,
            notes: vec![data_request().summary],
            next: None,
        }),
        "POST /api/v1/notes" => CannedResponse::json(&note_report(body)),
        _ => CannedResponse::json(&data_request()),
    }
}

/// Returns a data request with one answer.
fn data_request() -> NoteView {
    let request = Note {
        title: vec![text("Cykelplatser på tågen", "sv")],
        text: vec![text("Jag pendlar med lastcykel.", "sv")],
        creator: Some("En pendlare".to_owned()),
        ..Note::new("urn:x:wish", NoteKind::Request)
    };
    let summary = NoteSummary {
        id: EntityId::from_bytes([0x55; 16]),
        note: request,
        agency: agency(1).id,
        agency_name: agency(1).name,
        signed_at: at(),
        subjects: Vec::new(),
        answered_with: Vec::new(),
        answer_count: 1,
        joined_count: 0,
        state: Some(RequestState::Planned),
    };
    let answer = Note {
        text: vec![text("Efter sommaren.", "sv")],
        state: Some(RequestState::Planned),
        ..Note::new("urn:x:answer", NoteKind::Answer)
    };
    let answers = vec![NoteSummary { note: answer, state: None, ..summary.clone() }];
    NoteView { summary, answers, joined: Vec::new() }
}

/// Returns the report on a new note, which lists one similar note.
fn note_report(body: &[u8]) -> NoteReport {
    let new: NewNote = serde_json::from_slice(body).unwrap();
    NoteReport {
        id: EntityId::from_bytes([0x66; 16]),
        note: Note { title: new.title, text: new.text, ..Note::new("urn:x:new", new.kind) },
        change: Some(ChangeKind::Created),
        similar: vec![data_request().summary],
        datasets: Vec::new(),
    }
}
