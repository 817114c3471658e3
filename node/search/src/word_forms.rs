//! The forms in which a word of a question matches: itself, inside compounds, and by its synonyms.
//!
//! Titles rarely use the searcher's words: "hur många bor i Umeå" should find "Folkmängd efter region".

use tantivy::Term;
use tantivy::schema::Field;

use crate::analysis::{self, Analysis};
use crate::clauses::{Form, Terms};
use crate::compounds;
use crate::dismax::Reach;
use crate::query_parser::{ENDING_CHARS_MIN, prefix_of};
use crate::schema::Fields;
use crate::synonyms::{Kinship, Synonym};
use crate::vocabulary::Vocabulary;

/// The weight of a match at the start or end of a longer word. A short start is in many unrelated words,
/// as the stem of `Vänern` is in `väntetid`.
const WITHIN: f32 = 0.5;
const WITHIN_IF_SHORT: f32 = 0.25;

/// The weight of a match that needs diacritics to be ignored.
const WITHOUT_DIACRITICS: f32 = 0.3;

/// The weight of a related word or a translation, if titles also have the typed word.
const BESIDE_TITLE_WORD: f32 = 0.7;

/// The shortest start of a word before a vowel that inflection has removed.
const ROOT_CHARS_MIN: usize = 3;

/// Returns the terms for a text in each of these fields.
pub(crate) fn terms(fields: &[Field], text: Option<&str>, reach: Reach) -> Terms {
    let in_field = |field: &Field| Some((Term::from_field_text(*field, text?), reach));
    fields.iter().filter_map(in_field).collect()
}

/// Returns the forms of a word as it is typed. The first is the word itself, in any inflection.
pub(crate) fn as_typed(word: &str, vocabulary: &mut Vocabulary<'_>) -> Vec<Form> {
    let Fields { title, keyword, body, title_words, name_words, body_words, endings, .. } =
        *vocabulary.fields;
    let unstemmed = [title_words, name_words, body_words];
    let swedish = vocabulary.analysis.swedish(word);
    let english = vocabulary.analysis.english(word);
    let folded = Some(vocabulary.analysis.folded(word)).filter(|folded| !folded.is_empty());

    // Stop words and the names of places have no stems in the index.
    let has_stems = swedish.is_some() && english.is_some();
    let itself = [
        terms(&[title.swedish, keyword.swedish, body.swedish], swedish.as_deref(), Reach::Itself),
        terms(&[title.english, keyword.english, body.english], english.as_deref(), Reach::Itself),
        terms(if has_stems { &unstemmed[1..2] } else { &unstemmed }, Some(word), Reach::Itself),
    ];

    let ending = swedish.as_deref().filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN);
    let prefix = prefix_of(word, swedish.as_deref());
    let within = [
        terms(
            &unstemmed,
            Some(prefix.unwrap_or(word)),
            if prefix.is_some() { Reach::Prefix } else { Reach::Itself },
        ),
        terms(&[endings], ending.map(analysis::reversed).as_deref(), Reach::Prefix),
    ];
    let is_short = prefix.is_some_and(|prefix| prefix.chars().count() < ENDING_CHARS_MIN);
    vec![
        Form::word(itself.concat(), 1.0),
        Form::word(within.concat(), if is_short { WITHIN_IF_SHORT } else { WITHIN }),
        Form::word(terms(&unstemmed, folded.as_deref(), Reach::Itself), WITHOUT_DIACRITICS),
    ]
}

/// Returns the other forms of a word: its synonyms and translations, its base form, and its parts.
pub(crate) fn related(
    word: &str,
    meant: &[&Synonym],
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Vec<Form>> {
    let is_title_word = vocabulary.is_in_titles(word)?;
    let title_words = vocabulary.fields.title_words;
    let mut forms = Vec::new();

    let base = if is_title_word { None } else { with_restored_vowel(word) };
    let has_base =
        base.as_ref().map_or(Ok(false), |base| vocabulary.has_prefix(title_words, base))?;
    forms.push(Form::word(terms(&[title_words], base.as_deref(), Reach::Prefix), 1.0));

    for other in meant {
        let is_second_choice = (is_title_word || has_base) && other.kinship != Kinship::Same;
        let weight = if is_second_choice { BESIDE_TITLE_WORD } else { 1.0 };
        forms.extend(synonym(other, weight, vocabulary));
    }
    forms.extend(compounds::forms(word, (is_title_word, !meant.is_empty()), vocabulary)?);
    Ok(forms)
}

/// Returns the forms of a synonym, which is looked for in titles and keywords. A translation into Swedish
/// is also looked for in descriptions, and at the end of compounds.
fn synonym(other: &Synonym, weight: f32, vocabulary: &mut Vocabulary<'_>) -> Vec<Form> {
    let Fields { title, keyword, body, title_words, endings, .. } = *vocabulary.fields;
    let analysis = &mut vocabulary.analysis;
    let swedish = |word: &str, analysis: &mut Analysis| {
        if other.kinship == Kinship::InEnglish { None } else { analysis.swedish(word) }
    };
    let english = |word: &str, analysis: &mut Analysis| {
        if other.kinship == Kinship::InSwedish { None } else { analysis.english(word) }
    };
    let is_translation = other.kinship == Kinship::InSwedish;
    let swedish_fields = [title.swedish, keyword.swedish, body.swedish];

    let stems = other.words.iter().map(|word| {
        // The third field is the body, which only translations search.
        let fields = if is_translation { &swedish_fields[..] } else { &swedish_fields[..2] };
        let mut word_terms = terms(fields, swedish(word, analysis).as_deref(), Reach::Itself);
        let english_stem = english(word, analysis);
        let english_fields = [title.english, keyword.english];
        word_terms.extend(terms(&english_fields, english_stem.as_deref(), Reach::Itself));
        word_terms
    });
    let mut forms = vec![Form::Text(stems.collect(), weight)];

    let is_long = |stem: &String| stem.chars().count() >= ENDING_CHARS_MIN;
    if let [only] = other.words.as_slice()
        && let Some(stem) = swedish(only, analysis).filter(is_long)
    {
        let mut within = terms(&[title_words], Some(&stem), Reach::Prefix);
        if is_translation {
            let ending = analysis.ending(only).filter(is_long);
            within.extend(terms(&[endings], ending.as_deref(), Reach::Prefix));
        }
        forms.push(Form::word(within, weight * WITHIN));
    }
    forms
}

/// Returns the base form of a Swedish word that has lost a vowel through inflection: `vatten` for
/// `vattnet`, and `cykel` for `cyklar`.
fn with_restored_vowel(word: &str) -> Option<String> {
    const ENDINGS: [&str; 8] = ["arna", "erna", "ets", "et", "en", "ar", "er", "or"];
    let bare = ENDINGS.iter().find_map(|ending| word.strip_suffix(ending))?;
    let last = bare.chars().next_back().filter(|last| "nrl".contains(*last))?;
    let begin = bare.strip_suffix(last)?;
    let is_lost = begin.chars().next_back().is_some_and(|before| !"aeiouyåäö".contains(before));
    let is_long = begin.chars().count() >= ROOT_CHARS_MIN;
    (is_lost && is_long).then(|| format!("{begin}e{last}"))
}
