//! Builds a note from form fields or command-line flags.
//!
//! Invariant: a note is never empty, and an answer names its request. The same content from the
//! same agency gets the same IRI, so submitting a note twice publishes it once.

use dela_protocol::api::NewNote;
use dela_protocol::dcat::Text;
use dela_protocol::id::AgencyId;
use dela_protocol::note::{Benefit, Note, NoteKind, RequestState};

use super::{
    ComposeError, invalid, licence_iri, non_empty, require_absolute_iri, require_texts,
    require_web_url, validate_texts,
};

/// The maximum length of a title or another single-line field.
const LINE_CHARS_MAX: usize = 200;

/// The maximum length of the text. It is a few pages, because every node stores it.
const TEXT_CHARS_MAX: usize = 10_000;

/// The maximum number of values in each list of IRIs or pages.
const NAMED_MAX: usize = 20;

/// Composes a note of `agency`. Its subjects are identified by IRIs.
pub fn note(new: &NewNote, agency: &AgencyId) -> Result<Note, ComposeError> {
    let is_answer = new.kind == NoteKind::Answer;
    let title = if is_answer {
        validate_texts("title", &new.title)?
    } else {
        require_texts("title", &new.title)?
    };
    let text = validate_texts("text", &new.text)?;

    // An answer needs a text if it declines the request or names no dataset.
    let needs_text =
        is_answer && (new.dataset.is_empty() || new.state == Some(RequestState::Declined));
    if needs_text && text.is_empty() {
        return Err(ComposeError::Missing { field: "text" });
    }
    if is_answer && new.about.is_empty() {
        return Err(ComposeError::Missing { field: "about" });
    }
    if !is_answer && let Some(state) = new.state {
        return Err(invalid(
            "state",
            state.name(),
            "allowed except in an answer to a data request",
        ));
    }

    title.iter().try_for_each(|value| check_length("title", &value.text, LINE_CHARS_MAX))?;
    text.iter().try_for_each(|value| check_length("text", &value.text, TEXT_CHARS_MAX))?;

    let mut note = Note {
        about: parse_each("about", &new.about, require_absolute_iri)?,
        dataset: parse_each("dataset", &new.dataset, require_absolute_iri)?,
        page: parse_each("page", &new.page, require_web_url)?,
        creator: optional_line("creator", new.creator.as_deref())?,
        cost: optional_line("cost", new.cost.as_deref())?,
        benefit: new.benefit.as_ref().map(benefit).transpose()?,
        state: new.state,
        code_repository: non_empty(new.code_repository.as_deref())
            .map(|address| require_web_url("code_repository", address))
            .transpose()?,
        license: non_empty(new.licence.as_deref()).map(licence_iri).transpose()?,
        title,
        text,
        ..Note::new("", new.kind)
    };
    note.iri = match non_empty(new.iri.as_deref()) {
        Some(iri) => require_absolute_iri("iri", iri)?,
        None => derive_iri(&note, agency),
    };
    Ok(note)
}

/// Parses each non-empty IRI with `read`, and enforces [`NAMED_MAX`].
fn parse_each(
    field: &'static str,
    iris: &[String],
    read: fn(&'static str, &str) -> Result<String, ComposeError>,
) -> Result<Vec<String>, ComposeError> {
    if iris.len() > NAMED_MAX {
        return Err(invalid(field, &iris.len().to_string(), "within the limit of 20 values"));
    }
    iris.iter().filter_map(|iri| non_empty(Some(iri))).map(|iri| read(field, iri)).collect()
}

fn optional_line(field: &'static str, text: Option<&str>) -> Result<Option<String>, ComposeError> {
    let Some(text) = non_empty(text) else { return Ok(None) };
    check_length(field, text, LINE_CHARS_MAX)?;
    Ok(Some(text.to_owned()))
}

fn check_length(field: &'static str, text: &str, chars_max: usize) -> Result<(), ComposeError> {
    let Some((limit_offset, _)) = text.char_indices().nth(chars_max) else { return Ok(()) };

    // The error quotes only the start of the text.
    let beginning: String = text.get(..limit_offset).unwrap_or_default().chars().take(40).collect();
    let expected = match chars_max {
        LINE_CHARS_MAX => "within the limit of 200 characters",
        _ => "within the limit of 10,000 characters",
    };
    Err(invalid(field, &format!("{beginning}…"), expected))
}

fn benefit(new: &Benefit) -> Result<Benefit, ComposeError> {
    let required_line = |field, text: &str| {
        optional_line(field, Some(text))?.ok_or(ComposeError::Missing { field })
    };
    Ok(Benefit {
        value: required_line("benefit.value", &new.value)?,
        unit: required_line("benefit.unit", &new.unit)?,
        period: optional_line("benefit.period", new.period.as_deref())?,
        measured: optional_line("benefit.measured", new.measured.as_deref())?,
    })
}

/// Derives an IRI from the agency and the note's content.
fn derive_iri(note: &Note, agency: &AgencyId) -> String {
    let mut hasher = blake3::Hasher::new();
    let mut hash_part = |text: &str| {
        hasher.update(&u64::try_from(text.len()).unwrap_or(u64::MAX).to_be_bytes());
        hasher.update(text.as_bytes());
    };

    hash_part(note.kind.name());
    for Text { text, language } in note.title.iter().chain(&note.text) {
        hash_part(text);
        hash_part(language.as_deref().unwrap_or_default());
    }
    for iri in &note.about {
        hash_part(iri);
    }
    hash_part(note.state.map_or("", RequestState::name));

    let hash = hasher.finalize().to_hex();
    format!("urn:dela:{agency}:note:{}", hash.get(..32).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compose(new: &NewNote) -> Note {
        note(new, &AgencyId::from_bytes([1; 32])).unwrap()
    }

    /// Returns the field for which a note is rejected, or `None` if it is valid.
    fn rejected_field(new: &NewNote) -> Option<&'static str> {
        let error = note(new, &AgencyId::from_bytes([1; 32])).err()?;
        Some(error.field().unwrap())
    }

    fn answer_with_state(state: RequestState) -> NewNote {
        NewNote {
            about: vec!["urn:x:fråga".to_owned()],
            state: Some(state),
            dataset: vec!["urn:x:data".to_owned()],
            ..NewNote::new(NoteKind::Answer)
        }
    }

    fn swedish(text: &str) -> Vec<Text> {
        vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }]
    }

    #[test]
    fn the_title_of_a_note_is_trimmed() {
        let lesson =
            NewNote { title: swedish(" Så valde vi CC0 "), ..NewNote::new(NoteKind::Lesson) };

        assert_eq!(compose(&lesson).title, swedish("Så valde vi CC0"));
    }

    #[test]
    fn only_the_same_words_make_the_same_note() {
        let lesson =
            NewNote { title: swedish(" Så valde vi CC0 "), ..NewNote::new(NoteKind::Lesson) };
        let with_more_text = NewNote { text: swedish("Mer"), ..lesson.clone() };

        assert_eq!(compose(&lesson), compose(&lesson));
        assert_ne!(compose(&with_more_text).iri, compose(&lesson).iri);
    }

    #[test]
    fn a_refusal_needs_a_reason() {
        let without_reason = answer_with_state(RequestState::Declined);
        let with_reason = NewNote { text: swedish("Sekretess"), ..without_reason.clone() };

        assert_eq!(rejected_field(&without_reason), Some("text"));
        assert_eq!(rejected_field(&with_reason), None);
    }

    #[test]
    fn an_answer_needs_a_request() {
        let with_request = answer_with_state(RequestState::Published);
        let without_request = NewNote { about: Vec::new(), ..with_request.clone() };

        assert_eq!(rejected_field(&with_request), None);
        assert_eq!(rejected_field(&without_request), Some("about"));
    }

    #[test]
    fn a_request_cannot_have_the_state_of_an_answer() {
        let answer = answer_with_state(RequestState::Declined);
        let request = NewNote { title: swedish("Data"), kind: NoteKind::Request, ..answer };

        assert_eq!(rejected_field(&request), Some("state"));
    }

    #[test]
    fn an_invalid_note_is_rejected_by_field() {
        let valid = NewNote { title: swedish("Verktyg"), ..NewNote::new(NoteKind::Tool) };
        let long_title = NewNote { title: swedish(&"å".repeat(201)), ..valid.clone() };
        let long_text = NewNote { text: swedish(&"å".repeat(10_001)), ..valid.clone() };
        let script_link = NewNote { page: vec!["javascript:x".to_owned()], ..valid.clone() };
        let too_many_subjects = NewNote { about: vec!["bad".to_owned(); 21], ..valid.clone() };
        let no_title = NewNote { title: Vec::new(), ..valid };

        assert_eq!(rejected_field(&long_title), Some("title"));
        assert_eq!(rejected_field(&long_text), Some("text"));
        assert_eq!(rejected_field(&script_link), Some("page"));
        assert_eq!(rejected_field(&too_many_subjects), Some("about"));
        assert_eq!(rejected_field(&no_title), Some("title"));
    }
}
