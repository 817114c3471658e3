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
use crate::word_forms::terms;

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
    let subject = terms(&[title_words], Some(first), Reach::Prefix);
    let is_specific = first.chars().count() >= SPECIFIC_CHARS_MIN;
    if is_title_word || vocabulary.has_prefix(title_words, word)? {
        return Ok(Vec::from_iter(is_specific.then(|| Form::word(subject, FIRST_PART))));
    }

    let thing = last_part(last, vocabulary);
    let mut forms = vec![Form::Text(vec![subject.clone(), thing.clone()], BOTH_PARTS)];
    // A synonym is a better guess than one part alone: `lekplatser` must not find `badplatser`.
    if last.chars().count() >= SURE_LAST_CHARS_MIN && !has_synonyms {
        forms.push(Form::word(thing, LAST_PART));
    }
    if is_specific || !has_synonyms {
        forms.push(Form::word(subject, FIRST_PART));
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

    let mut best = None;
    let mut best_rank = 0;
    for (at, _) in word.char_indices().take(length - LAST_CHARS_MIN + 1).skip(FIRST_CHARS_MIN) {
        let (first, last) = word.split_at(at);
        let bare = first.strip_suffix('s').filter(|it| it.chars().count() >= FIRST_CHARS_MIN);
        let first = bare.unwrap_or(first);

        let title_words = vocabulary.fields.title_words;
        let letters = first.chars().count();
        let is_word = is_known(first, vocabulary)?;
        let begins = letters >= PREFIX_CHARS_MIN && vocabulary.has_prefix(title_words, first)?;
        let is_last_word = is_known(last, vocabulary)?;

        // A split ranks highest if both parts are known. With only one known part, the last part
        // must be long enough. A split of rank 0 is rejected.
        let rank = match (is_word, begins, is_last_word || ends(last, vocabulary)?) {
            (true, _, true) => 5,
            (false, true, true) => 4,
            _ if last.chars().count() < SURE_LAST_CHARS_MIN => 0,
            (false, false, true) if is_last_word => 3,
            (true, _, false) if letters >= LONG_CHARS_MIN => 2,
            (false, true, false) if letters >= LONG_CHARS_MIN && bare.is_some() => 1,
            _ => 0,
        };

        if rank > best_rank {
            best = Some((first, last));
            best_rank = rank;
        }
    }
    Ok(best)
}

fn is_known(part: &str, vocabulary: &mut Vocabulary<'_>) -> tantivy::Result<bool> {
    let Some(stem) = vocabulary.analysis.swedish(part) else { return Ok(false) };
    Ok(Synonyms::known().is_listed(&stem)
        || vocabulary.has_term(vocabulary.fields.title.swedish, &stem)?)
}

/// Returns the reversed stem by which a part is found at the end of compounds.
fn ending(part: &str, vocabulary: &mut Vocabulary<'_>) -> Option<String> {
    vocabulary.analysis.ending(part).filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN)
}

fn ends(part: &str, vocabulary: &mut Vocabulary<'_>) -> tantivy::Result<bool> {
    let Some(ending) = ending(part, vocabulary) else { return Ok(false) };
    vocabulary.has_prefix(vocabulary.fields.endings, &ending)
}

/// Returns the terms of a last part: as a word in titles, at the end of compounds, and by its synonyms.
fn last_part(part: &str, vocabulary: &mut Vocabulary<'_>) -> Terms {
    let title = [vocabulary.fields.title.swedish];
    let mut all = terms(&title, vocabulary.analysis.swedish(part).as_deref(), Reach::Itself);
    all.extend(terms(
        &[vocabulary.fields.endings],
        ending(part, vocabulary).as_deref(),
        Reach::Prefix,
    ));

    let forms = [Forms::of(part, &mut vocabulary.analysis)];
    for other in Synonyms::known().meant(&forms).into_iter().flatten() {
        if let [only] = other.words.as_slice() {
            all.extend(terms(&title, vocabulary.analysis.swedish(only).as_deref(), Reach::Itself));
        }
    }
    all
}
