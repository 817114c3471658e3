//! Splits a Swedish compound into two parts that the catalogue knows, and searches for those.
//!
//! The last part is the head of the compound and the first modifies it: `leverantörs` + `fakturor`.
//! A part is known if a title has it as a word or within a compound, or if it has synonyms.
//!
//! Invariant: a word that occurs in titles is matched by a single part only if that part is long.

use tantivy::query::{BooleanQuery, Query};

use crate::dismax::{Alternative, BlockDisMax};
use crate::query_parser::{ENDING_CHARS_MIN, TITLE_BOOST};
use crate::synonyms::{Forms, Synonyms};
use crate::vocabulary::Vocabulary;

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

/// The weights of the parts in a title, relative to a whole word.
const FIRST: f32 = 0.3;
const LAST: f32 = 0.5;

/// The score of a part within another compound, and the bonus for both parts.
const WITHIN: f32 = 4.0;
const BOTH: f32 = 8.0;

/// Returns the alternatives that match a word by its parts.
pub(crate) fn ways(
    word: &str,
    (is_title_word, has_synonyms): (bool, bool),
    vocabulary: &mut Vocabulary<'_>,
) -> tantivy::Result<Vec<Alternative>> {
    let Some((first, last)) = split(word, vocabulary)? else { return Ok(Vec::new()) };
    let title_words = vocabulary.fields.title_words;
    let is_specific = first.chars().count() >= SPECIFIC_CHARS_MIN;
    if is_title_word || vocabulary.has_prefix(title_words, word)? {
        let way = is_specific.then(|| Alternative::beginning(title_words, first, FIRST));
        return Ok(way.into_iter().collect());
    }
    let (subject, thing) = (first_part(first, vocabulary), last_part(last, vocabulary));
    let both: Vec<Box<dyn Query>> =
        vec![Box::new(subject.clone()), Box::new(thing.clone().plus(BOTH))];
    let mut ways: Vec<Box<dyn Query>> = vec![Box::new(BooleanQuery::intersection(both))];
    // A synonym is a better guess than one part alone: `lekplatser` must not find `badplatser`.
    if last.chars().count() >= SURE_LAST_CHARS_MIN && !has_synonyms {
        ways.push(Box::new(thing));
    }
    if is_specific || !has_synonyms {
        ways.push(Box::new(subject));
    }
    Ok(ways.into_iter().map(Alternative::Scored).collect())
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
    let (mut best, mut best_rank) = (None, 0);
    for (at, _) in word.char_indices().take(length - LAST_CHARS_MIN + 1).skip(FIRST_CHARS_MIN) {
        let (first, last) = word.split_at(at);
        let bare = first.strip_suffix('s').filter(|it| it.chars().count() >= FIRST_CHARS_MIN);
        let first = bare.unwrap_or(first);
        let (title_words, letters) = (vocabulary.fields.title_words, first.chars().count());
        let is_word = is_known(first, vocabulary)?;
        let begins = letters >= PREFIX_CHARS_MIN && vocabulary.has_prefix(title_words, first)?;
        let is_last_word = is_known(last, vocabulary)?;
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
            (best, best_rank) = (Some((first, last)), rank);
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

fn first_part(part: &str, vocabulary: &mut Vocabulary<'_>) -> BlockDisMax {
    let (fields, mut ways) = (vocabulary.fields, Vec::new());
    let stem = vocabulary.analysis.swedish(part);
    ways.extend(stem.map(|it| Alternative::term(fields.title.swedish, &it, TITLE_BOOST * FIRST)));
    let score = if part.chars().count() >= PREFIX_CHARS_MIN { WITHIN } else { WITHIN * FIRST };
    ways.push(Alternative::beginning(fields.title_words, part, score));
    BlockDisMax::of(ways)
}

fn last_part(part: &str, vocabulary: &mut Vocabulary<'_>) -> BlockDisMax {
    let (fields, mut ways) = (vocabulary.fields, Vec::new());
    let stem = vocabulary.analysis.swedish(part);
    ways.extend(stem.map(|it| Alternative::term(fields.title.swedish, &it, TITLE_BOOST * LAST)));
    let ending = ending(part, vocabulary);
    ways.extend(ending.map(|it| Alternative::beginning(fields.endings, &it, WITHIN)));
    let forms = [Forms::of(part, &mut vocabulary.analysis)];
    for other in Synonyms::known().meant(&forms).into_iter().flatten() {
        if let [only] = other.words.as_slice() {
            let stem = vocabulary.analysis.swedish(only);
            ways.extend(stem.map(|it| Alternative::term(fields.title.swedish, &it, LAST)));
        }
    }
    BlockDisMax::of(ways)
}
