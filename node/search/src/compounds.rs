//! Splits a Swedish compound into two parts that the catalogue knows, and searches for those.
//!
//! The last part is the head of the compound and the first modifies it: `leverantörs` + `fakturor`.
//! A part is known if a title has it as a word or within a compound, or if it has synonyms.
//!
//! Invariant: a word that occurs in titles is matched by a single part only if that part is long.

use crate::clauses::{Form, Terms};
use crate::dismax::Reach;
use crate::query_parser::ENDING_CHARS_MIN;
use crate::synonyms::{Forms, Synonyms};
use crate::vocabulary::Vocabulary;
use crate::word_forms::terms_in_fields;

/// The weights of a match by both parts, and by one of them alone.
const BOTH_PARTS: f32 = 0.8;
const LAST_PART: f32 = 0.4;
const FIRST_PART: f32 = 0.3;

/// The lengths of the words that are split. Each further letter costs some lookups.
const WORD_CHARS: core::ops::RangeInclusive<usize> = 7..=40;

/// The shortest first and last part.
const FIRST_CHARS_MIN: usize = 3;
const LAST_CHARS_MIN: usize = 2;

/// A shorter last part may be an inflection, so both parts must then be known.
const SURE_LAST_CHARS_MIN: usize = 4;

/// A shorter first part begins too many unrelated words to be searched for by itself.
const PREFIX_CHARS_MIN: usize = 4;

/// A first part of this length is enough to split a word whose last part is unknown.
const LONG_CHARS_MIN: usize = 5;

/// A first part of this length identifies the subject, as `leverantör` does and `vatten` does not.
const SPECIFIC_CHARS_MIN: usize = 9;

/// Returns the forms that match a word by its parts.
pub(crate) fn forms(
    word: &str,
    (is_title_word, has_synonyms): (bool, bool),
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Vec<Form>> {
    let Some((first, last)) = split(word, vocabulary)? else { return Ok(Vec::new()) };
    let title_words = vocabulary.fields.title_words;
    let first_terms = terms_in_fields(&[title_words], Some(first), Reach::Prefix);
    let is_first_specific = first.chars().count() >= SPECIFIC_CHARS_MIN;

    // A word that titles have as a whole needs its parts only if the first names the subject.
    let occurs_in_titles = is_title_word || vocabulary.has_prefix(title_words, word)?;
    if occurs_in_titles {
        let first_part = is_first_specific.then(|| Form::word(first_terms, FIRST_PART));
        return Ok(Vec::from_iter(first_part));
    }

    let last_terms = last_part_terms(last, vocabulary);
    let mut forms = vec![Form::Text(vec![first_terms.clone(), last_terms.clone()], BOTH_PARTS)];
    // A synonym is a better guess than one part alone: `lekplatser` must not find `badplatser`.
    if last.chars().count() >= SURE_LAST_CHARS_MIN && !has_synonyms {
        forms.push(Form::word(last_terms, LAST_PART));
    }
    if is_first_specific || !has_synonyms {
        forms.push(Form::word(first_terms, FIRST_PART));
    }
    Ok(forms)
}

/// Returns the best split of a word, with the linking `s` removed from the first part.
fn split<'w>(
    word: &'w str,
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Option<(&'w str, &'w str)>> {
    let length = word.chars().count();
    if !WORD_CHARS.contains(&length) || !word.chars().all(char::is_alphabetic) {
        return Ok(None);
    }

    let mut best_split = None;
    let mut best_evidence = None;
    let boundaries = word.char_indices().take(length - LAST_CHARS_MIN + 1).skip(FIRST_CHARS_MIN);
    for (boundary, _) in boundaries {
        let (first, last) = word.split_at(boundary);
        let without_linking_s =
            first.strip_suffix('s').filter(|bare| bare.chars().count() >= FIRST_CHARS_MIN);
        let first = without_linking_s.unwrap_or(first);

        let evidence = evidence_for_split(first, last, without_linking_s.is_some(), vocabulary)?;
        if evidence > best_evidence {
            best_split = Some((first, last));
            best_evidence = evidence;
        }
    }
    Ok(best_split)
}

/// What the catalogue knows of the two parts of a split, the weakest evidence first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// The first part begins a word in a title, and a linking `s` follows it.
    LinkedPrefix,
    FirstWord,
    LastWord,
    /// The first part begins a word in a title, and the last is known.
    PrefixAndLastPart,
    BothParts,
}

/// Returns the evidence that a compound consists of these parts, or `None` if it is too weak.
fn evidence_for_split(
    first: &str,
    last: &str,
    has_linking_s: bool,
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Option<Evidence>> {
    let first_length = first.chars().count();
    let first_is_word = is_known_word(first, vocabulary)?;
    let first_is_prefix = first_length >= PREFIX_CHARS_MIN
        && vocabulary.has_prefix(vocabulary.fields.title_words, first)?;
    let last_is_word = is_known_word(last, vocabulary)?;
    let last_is_known = last_is_word || ends_some_compound(last, vocabulary)?;

    if last_is_known && first_is_word {
        return Ok(Some(Evidence::BothParts));
    }
    if last_is_known && first_is_prefix {
        return Ok(Some(Evidence::PrefixAndLastPart));
    }

    // Only one part is known, and a short last part may be a mere inflection.
    if last.chars().count() < SURE_LAST_CHARS_MIN {
        return Ok(None);
    }
    let first_is_long = first_length >= LONG_CHARS_MIN;
    Ok(if last_is_word {
        Some(Evidence::LastWord)
    } else if first_is_long && first_is_word {
        Some(Evidence::FirstWord)
    } else if first_is_long && first_is_prefix && has_linking_s {
        Some(Evidence::LinkedPrefix)
    } else {
        None
    })
}

fn is_known_word(part: &str, vocabulary: &mut Vocabulary<'_>) -> tantivy::Result<bool> {
    let Some(stem) = vocabulary.analysis.swedish_stem(part) else { return Ok(false) };
    Ok(Synonyms::known().is_listed(&stem)
        || vocabulary.has_term(vocabulary.fields.title.swedish, &stem)?)
}

/// Returns the reversed stem by which a part is found at the end of compounds.
fn searchable_ending(part: &str, vocabulary: &mut Vocabulary<'_>) -> Option<String> {
    vocabulary
        .analysis
        .reversed_compound_ending(part)
        .filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN)
}

fn ends_some_compound(part: &str, vocabulary: &mut Vocabulary<'_>) -> tantivy::Result<bool> {
    let Some(ending) = searchable_ending(part, vocabulary) else { return Ok(false) };
    vocabulary.has_prefix(vocabulary.fields.endings, &ending)
}

/// Returns the terms of a last part: as a word in titles, at the end of compounds, and by its synonyms.
fn last_part_terms(part: &str, vocabulary: &mut Vocabulary<'_>) -> Terms {
    let title = [vocabulary.fields.title.swedish];
    let stem = vocabulary.analysis.swedish_stem(part);
    let mut terms = terms_in_fields(&title, stem.as_deref(), Reach::Exact);

    let ending = searchable_ending(part, vocabulary);
    terms.extend(terms_in_fields(&[vocabulary.fields.endings], ending.as_deref(), Reach::Prefix));

    let forms = [Forms::of(part, &mut vocabulary.analysis)];
    for synonym in Synonyms::known().synonyms_by_word(&forms).into_iter().flatten() {
        if let [single_word] = synonym.words.as_slice() {
            let stem = vocabulary.analysis.swedish_stem(single_word);
            terms.extend(terms_in_fields(&title, stem.as_deref(), Reach::Exact));
        }
    }
    terms
}
