//! Attaches a statistical table's footnotes: mandatory notes as warnings, others as remarks.
//!
//! Invariant: no note is dropped or shortened silently.

use std::collections::BTreeMap;

use crate::limits::{MANDATORY_NOTE_BYTES_MAX, NOTES_MAX};
use crate::model::table::{Table, one_line};
use crate::text::sentence::{Sentence, beginning, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// How many warnings or remarks the notes may become. The rest is left for other messages.
const MESSAGES_MAX: usize = NOTES_MAX * 2 / 3;

struct Note {
    text: String,
    is_mandatory: bool,
    /// The variables, values or cells that it concerns. Empty for the whole table.
    subjects: Vec<String>,
}

/// The notes of one table. A text that concerns several subjects is kept once.
#[derive(Default)]
pub(super) struct Footnotes {
    notes: Vec<Note>,
    indices: BTreeMap<(String, bool, bool), usize>,
}

impl Footnotes {
    /// Adds a note about a subject such as `region = Provby`, or about the table if that is empty.
    pub(super) fn add(&mut self, subject: String, text: &str, is_mandatory: bool) {
        let text = one_line(text);
        if text.is_empty() {
            return;
        }
        let key = (text.clone(), is_mandatory, subject.is_empty());
        let index = *self.indices.entry(key).or_insert_with(|| {
            self.notes.push(Note { text, is_mandatory, subjects: Vec::new() });
            self.notes.len() - 1
        });
        if let Some(note) = self.notes.get_mut(index)
            && !subject.is_empty()
            && note.subjects.last() != Some(&subject)
        {
            note.subjects.push(subject);
        }
    }

    pub(super) fn record_in(self, table: &mut Table, source: &str) {
        let source = excerpt(source);
        if !source.is_empty() {
            table.note(sentence!("Källa: {source}", "Source: {source}"));
        }

        let (mandatory, others): (Vec<_>, Vec<_>) =
            self.notes.into_iter().partition(|note| note.is_mandatory);
        for note in others.iter().take(MESSAGES_MAX) {
            table.note(note_sentence(&excerpt(&note.subjects.join("; ")), &excerpt(&note.text)));
        }
        if others.len() > MESSAGES_MAX {
            table.note(further_notes(others.len() - MESSAGES_MAX));
        }

        let sentences = mandatory_sentences(&mandatory);
        // Notes share a warning if there would otherwise be too many warnings.
        for group in sentences.chunks(sentences.len().div_ceil(MESSAGES_MAX).max(1)) {
            let (swedish, english): (Vec<&str>, Vec<&str>) =
                group.iter().map(|note| (note.swedish.as_str(), note.english.as_str())).unzip();
            table.warn(Warning::from_code(
                WarningCode::MandatoryNote,
                say(swedish.join(" "), english.join(" ")),
            ));
        }
    }
}

/// Returns a sentence for each of the notes that fit their byte limit, and one that counts the
/// rest.
fn mandatory_sentences(notes: &[Note]) -> Vec<Sentence> {
    let mut bytes_left = MANDATORY_NOTE_BYTES_MAX;
    let mut sentences = Vec::new();
    for note in notes {
        if bytes_left == 0 {
            sentences.push(further_notes(notes.len() - sentences.len()));
            break;
        }
        let text = shortened(&note.text, &mut bytes_left);
        let subjects = shortened(&note.subjects.join("; "), &mut bytes_left);
        sentences.push(note_sentence(&subjects, &text));
    }
    sentences
}

/// Returns as much of a text as fits in the bytes that are left, and subtracts its length.
fn shortened(text: &str, left: &mut usize) -> String {
    let shown = beginning(text, *left);
    *left = left.saturating_sub(text.len());
    if shown.len() < text.len() { format!("{shown}…") } else { text.to_owned() }
}

fn note_sentence(subjects: &str, text: &str) -> Sentence {
    if subjects.is_empty() {
        sentence!("Anmärkning: {text}", "Note: {text}")
    } else {
        sentence!("Anmärkning om {subjects}: {text}", "Note on {subjects}: {text}")
    }
}

fn further_notes(count: usize) -> Sentence {
    sentence!(
        "Filen har {count} anmärkningar till; hämta den för att läsa dem.",
        "The file has {count} more notes; download it to read them."
    )
}
