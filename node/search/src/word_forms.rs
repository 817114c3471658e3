//! The forms in which a word of a question matches: itself, inside compounds, and by its synonyms.
//!
//! Titles rarely use the searcher's words: "hur många bor i Umeå" should find "Folkmängd efter region".

use tantivy::Term;
use tantivy::schema::Field;

use crate::analysis;
use crate::clauses::{Form, Terms};
use crate::compounds;
use crate::dismax::Reach;
use crate::query_parser::{ENDING_CHARS_MIN, search_prefix};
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
pub(crate) fn terms_in_fields(fields: &[Field], text: Option<&str>, reach: Reach) -> Terms {
    let in_field = |field: &Field| Some((Term::from_field_text(*field, text?), reach));
    fields.iter().filter_map(in_field).collect()
}

/// Returns the forms of a word as it is typed. The first is the word itself, in any inflection.
pub(crate) fn as_typed(word: &str, vocabulary: &mut Vocabulary<'_>) -> Vec<Form> {
    let fields = vocabulary.fields;
    let swedish_stem = vocabulary.analysis.swedish_stem(word);
    let english_stem = vocabulary.analysis.english_stem(word);
    let folded = vocabulary.analysis.fold_non_ascii_words(word);
    let folded = (!folded.is_empty()).then_some(folded.as_str());

    let folded_terms = terms_in_fields(&unstemmed_fields(fields), folded, Reach::Exact);
    vec![
        whole_word(word, swedish_stem.as_deref(), english_stem.as_deref(), fields),
        within_compounds(word, swedish_stem.as_deref(), fields),
        Form::word(folded_terms, WITHOUT_DIACRITICS),
    ]
}

const fn unstemmed_fields(fields: &Fields) -> [Field; 3] {
    [fields.title_words, fields.name_words, fields.body_words]
}

/// Returns the form that matches a word in any inflection.
fn whole_word(
    word: &str,
    swedish_stem: Option<&str>,
    english_stem: Option<&str>,
    fields: &Fields,
) -> Form {
    let Fields { title, keyword, body, name_words, .. } = *fields;
    let swedish_fields = [title.swedish, keyword.swedish, body.swedish];
    let english_fields = [title.english, keyword.english, body.english];

    // Stop words and the names of places have no stems in the index.
    let has_stems = swedish_stem.is_some() && english_stem.is_some();
    let word_fields: &[Field] = if has_stems { &[name_words] } else { &unstemmed_fields(fields) };

    let terms = [
        terms_in_fields(&swedish_fields, swedish_stem, Reach::Exact),
        terms_in_fields(&english_fields, english_stem, Reach::Exact),
        terms_in_fields(word_fields, Some(word), Reach::Exact),
    ];
    Form::word(terms.concat(), 1.0)
}

/// Returns the form that matches a word at the start or the end of a longer one.
fn within_compounds(word: &str, swedish_stem: Option<&str>, fields: &Fields) -> Form {
    let prefix = search_prefix(word, swedish_stem);
    let mut terms = match prefix {
        Some(prefix) => terms_in_fields(&unstemmed_fields(fields), Some(prefix), Reach::Prefix),
        None => terms_in_fields(&unstemmed_fields(fields), Some(word), Reach::Exact),
    };

    // `endings` has reversed stems, so a prefix there finds the compounds that end in the word.
    let long_stem = swedish_stem.filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN);
    let reversed_stem = long_stem.map(analysis::reversed);
    terms.extend(terms_in_fields(&[fields.endings], reversed_stem.as_deref(), Reach::Prefix));

    let is_short = prefix.is_some_and(|prefix| prefix.chars().count() < ENDING_CHARS_MIN);
    Form::word(terms, if is_short { WITHIN_IF_SHORT } else { WITHIN })
}

/// Returns the other forms of a word: its synonyms and translations, its base form, and its parts.
pub(crate) fn related(
    word: &str,
    synonyms: &[&Synonym],
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Vec<Form>> {
    let is_title_word = vocabulary.is_in_titles(word)?;
    let title_words = vocabulary.fields.title_words;
    let mut forms = Vec::new();

    let base_form = if is_title_word { None } else { with_restored_vowel(word) };
    let titles_have_base_form = match &base_form {
        Some(base_form) => vocabulary.has_prefix(title_words, base_form)?,
        None => false,
    };
    forms.push(Form::word(
        terms_in_fields(&[title_words], base_form.as_deref(), Reach::Prefix),
        1.0,
    ));

    for synonym in synonyms {
        let is_second_choice =
            (is_title_word || titles_have_base_form) && synonym.kinship != Kinship::Same;
        let weight = if is_second_choice { BESIDE_TITLE_WORD } else { 1.0 };
        forms.extend(synonym_forms(synonym, weight, vocabulary));
    }

    let has_synonyms = !synonyms.is_empty();
    forms.extend(compounds::forms(word, (is_title_word, has_synonyms), vocabulary)?);
    Ok(forms)
}

/// Returns the forms of a synonym, which is looked for in titles and keywords. A translation into Swedish
/// is also looked for in descriptions, and at the end of compounds.
fn synonym_forms(synonym: &Synonym, weight: f32, vocabulary: &mut Vocabulary<'_>) -> Vec<Form> {
    let terms_by_word =
        synonym.words.iter().map(|word| synonym_terms(word, synonym.kinship, vocabulary));
    let mut forms = vec![Form::Text(terms_by_word.collect(), weight)];

    // A single Swedish word also matches inside compounds.
    let [word] = synonym.words.as_slice() else { return forms };
    if synonym.kinship == Kinship::InEnglish {
        return forms;
    }
    let is_long = |stem: &String| stem.chars().count() >= ENDING_CHARS_MIN;
    let Some(stem) = vocabulary.analysis.swedish_stem(word).filter(is_long) else { return forms };

    let Fields { title_words, endings, .. } = *vocabulary.fields;
    let mut in_compounds = terms_in_fields(&[title_words], Some(&stem), Reach::Prefix);
    if synonym.kinship == Kinship::InSwedish {
        let ending = vocabulary.analysis.reversed_compound_ending(word).filter(is_long);
        in_compounds.extend(terms_in_fields(&[endings], ending.as_deref(), Reach::Prefix));
    }
    forms.push(Form::word(in_compounds, weight * WITHIN));
    forms
}

/// Returns the stemmed terms for one word of a synonym. A translation has only those of its
/// language.
fn synonym_terms(word: &str, kinship: Kinship, vocabulary: &mut Vocabulary<'_>) -> Terms {
    let Fields { title, keyword, body, .. } = *vocabulary.fields;
    let (swedish_fields, english_fields): (&[Field], &[Field]) = match kinship {
        Kinship::Same | Kinship::Related => {
            (&[title.swedish, keyword.swedish], &[title.english, keyword.english])
        }
        Kinship::InSwedish => (&[title.swedish, keyword.swedish, body.swedish], &[]),
        Kinship::InEnglish => (&[], &[title.english, keyword.english]),
    };

    let mut terms = Terms::new();
    if !swedish_fields.is_empty() {
        let stem = vocabulary.analysis.swedish_stem(word);
        terms.extend(terms_in_fields(swedish_fields, stem.as_deref(), Reach::Exact));
    }
    if !english_fields.is_empty() {
        let stem = vocabulary.analysis.english_stem(word);
        terms.extend(terms_in_fields(english_fields, stem.as_deref(), Reach::Exact));
    }
    terms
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
