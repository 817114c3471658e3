//! What other members have said to this agency: notices, questions to everybody, and answers.

use core::time::Duration;

use dela_os::clock::now;
use dela_protocol::api::{NoteSummary, SubjectKind};
use dela_protocol::dcat::Text;
use dela_protocol::note::NoteKind;

use super::{Action, EQUAL_WEIGHT, Suggestion, order_fairly};
use crate::ops::health::Localiser;
use crate::ops::problems::{day, quoted};
use crate::query::{Index, IndexError, NotesRequest};

/// How long a question or an answer stays, unless it is dismissed.
const SHOWN_FOR: Duration = Duration::from_secs(60 * 24 * 60 * 60);

/// The number of newest questions and answers that are examined.
const EXAMINED_MAX: usize = 20;

/// The weight of a notice from a member with a seat on the council.
const SEAT_WEIGHT: usize = 10;

/// Returns each member's notices in turn, those of the council's seats first.
pub(super) fn notices(index: &Index, say: Localiser) -> Result<Vec<Suggestion>, IndexError> {
    let council = index.live_federation();
    let seats = council.charter().map(|charter| charter.statement().seats.as_slice());

    let mut weighted = Vec::new();
    for notice in index.notices()? {
        let Ok(author) = notice.agency.parse() else { continue };
        let has_seat = seats.unwrap_or_default().iter().any(|seat| seat.agency == author);
        let from = format!("{} {}.", say.of("Från", "From"), quoted(&notice.agency_name));
        // A corrected notice returns, even if the earlier one was dismissed.
        let version = blake3::hash(format!("{} {}", notice.day, notice.text).as_bytes()).to_hex();
        let suggestion = Suggestion::new(
            format!("notice-{}-{version:.8}", notice.id),
            Action::Attend,
            format!("{}: {}", notice.day, notice.title),
            format!("{} {from}", notice.text).trim_start().to_owned(),
        );
        weighted.push((author, if has_seat { SEAT_WEIGHT } else { EQUAL_WEIGHT }, suggestion));
    }
    Ok(order_fairly(weighted.into_iter()))
}

/// Returns the other members' unanswered questions that are put to no agency in particular.
pub(super) fn questions(index: &Index, say: Localiser) -> Result<Vec<Suggestion>, IndexError> {
    let request = NotesRequest::newest(&[NoteKind::Question], EXAMINED_MAX).unanswered();
    let mut notes = index.notes(&request)?.notes;
    notes.retain(|note| {
        is_recent_from_other_member(index, note)
            && note.subjects.iter().all(|subject| subject.kind != SubjectKind::Agency)
    });

    Ok(order_fairly(notes.iter().map(|note| {
        let asker = quoted(&note.agency_name);
        let since = day(note.signed_at);
        let reason = say.of(
            format!("{asker} frågade alla medlemmar {since}."),
            format!("{asker} asked all members on {since}."),
        );
        let title = quoted_title(&note.note.title, say);
        let id = format!("question-{}", note.id);
        (note.agency, EQUAL_WEIGHT, Suggestion::new(id, Action::Reply(note.id), title, reason))
    })))
}

/// Returns the other members' answers to this agency's questions and requests.
pub(super) fn answers(index: &Index, say: Localiser) -> Result<Vec<Suggestion>, IndexError> {
    let asked = own_answered_notes(index)?;
    if asked.is_empty() {
        return Ok(Vec::new());
    }

    let iris = asked.iter().map(|question| question.note.iri.clone());
    let request = NotesRequest::newest(&[NoteKind::Answer], EXAMINED_MAX).about(iris);
    let mut answers = index.notes(&request)?.notes;
    answers.retain(|answer| is_recent_from_other_member(index, answer));

    Ok(order_fairly(answers.iter().filter_map(|answer| {
        let question =
            asked.iter().find(|question| answer.note.about.contains(&question.note.iri))?;
        let by = quoted(&answer.agency_name);
        let on = day(answer.signed_at);
        let reason = say.of(format!("{by} svarade {on}."), format!("{by} answered on {on}."));
        let title = quoted_title(&question.note.title, say);
        let id = format!("answer-{}", answer.id);
        Some((
            answer.agency,
            EQUAL_WEIGHT,
            Suggestion::new(id, Action::Read(question.id), title, reason),
        ))
    })))
}

/// Returns those of this agency's newest questions and requests that have an answer.
fn own_answered_notes(index: &Index) -> Result<Vec<NoteSummary>, IndexError> {
    let has_published = index.head_of(&index.own()).is_some();
    if !has_published {
        return Ok(Vec::new());
    }

    let kinds = [NoteKind::Question, NoteKind::Request];
    let request = NotesRequest::newest(&kinds, EXAMINED_MAX).signed_by(&index.own());
    let mut notes = index.notes(&request)?.notes;
    notes.retain(|note| note.answer_count > 0);
    Ok(notes)
}

fn is_recent_from_other_member(index: &Index, note: &NoteSummary) -> bool {
    note.agency != index.own() && now().since(note.signed_at) <= SHOWN_FOR
}

fn quoted_title(texts: &[Text], say: Localiser) -> String {
    quoted(Text::in_languages(texts, &say.0.preferred()).unwrap_or_default())
}
