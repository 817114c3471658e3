//! Spelling correction ("did you mean") for queries without results.
//!
//! Only words with no matches are replaced, so a query that has results is never changed. Each is
//! replaced by the nearest indexed word or word prefix, because many Swedish words occur only in
//! compounds.

use std::collections::BTreeMap;

use tantivy::collector::Count;
use tantivy::query::FuzzyTermQuery;
use tantivy::schema::Field;
use tantivy::{Searcher, Term};

use crate::analysis::Analysis;
use crate::schema::Fields;
use crate::{analysis, query_parser};

/// The minimum length of a corrected word. Shorter words have too many near neighbours.
const CHARS_MIN: usize = 4;

/// From this length an edit distance of two is allowed, and below it only one.
const TWO_ERRORS_CHARS_MIN: usize = 7;

/// The minimum length for comparing a word with prefixes. Shorter words are near too many prefixes.
const BEGINNING_CHARS_MIN: usize = 7;

/// The maximum edit distance to a prefix. With two, every compound of a common word would be near
/// some other.
const BEGINNING_ERRORS_MAX: u8 = 1;

/// The maximum length of a corrected word. Comparisons get more expensive with length, and a longer
/// word is unlikely to have only two errors.
const CHARS_MAX: usize = 40;

/// How many words of a query are looked up. Each lookup traverses the whole term dictionary, and a
/// query with more unknown words is probably in another language.
const WORDS_MAX: usize = 4;

/// How many candidates are read from a segment, in alphabetical order. There are seldom more than
/// ten.
const NEAR_MAX: usize = 200;

/// Replaces the words without matches by the nearest indexed words. Returns `None` if nothing was
/// replaced.
pub(crate) fn corrected(
    typed: &str,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Option<String>> {
    let (mut compared, mut replaced) = (0, false);
    let mut chunks = Vec::new();
    let mut analysis = Analysis::new();
    for chunk in analysis::composed(typed).split_whitespace() {
        let mut parts = Vec::new();
        for word in analysis.words(chunk) {
            let known = has_hits(&word, searcher, fields)?;
            let nearest = if known || compared == WORDS_MAX {
                None
            } else {
                compared += 1;
                nearest(&word, searcher, fields)?
            };
            replaced |= nearest.is_some();
            parts.push(nearest.unwrap_or(word));
        }
        chunks.push(parts.join(" "));
    }
    Ok(replaced.then(|| chunks.join(" ")))
}

/// Returns whether a word matches any entry. One that cannot be searched for counts as matching.
pub(crate) fn has_hits(word: &str, searcher: &Searcher, fields: &Fields) -> tantivy::Result<bool> {
    let Ok(Some(query)) = query_parser::query(word, fields) else { return Ok(true) };
    Ok(searcher.search(&*query, &Count)? > 0)
}

/// Returns the indexed word nearest to `word`, or a word prefix if no whole word is as near. Ties
/// go to the one that most entries have.
pub(crate) fn nearest(
    word: &str,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Option<String>> {
    let length = word.chars().count();
    if !(CHARS_MIN..=CHARS_MAX).contains(&length) || word.chars().any(|c| c.is_ascii_digit()) {
        return Ok(None);
    }
    let errors_max = if length < TWO_ERRORS_CHARS_MIN { 1 } else { 2 };
    for errors in 1..=errors_max {
        let whole = near(word, errors, MatchScope::Whole, searcher, fields)?;
        if whole.is_some() {
            return Ok(whole);
        }
        if length >= BEGINNING_CHARS_MIN && errors <= BEGINNING_ERRORS_MAX {
            let beginning = near(word, errors, MatchScope::Beginning, searcher, fields)?;
            if beginning.is_some() {
                return Ok(beginning);
            }
        }
    }
    Ok(None)
}

/// Whether a word is compared with whole indexed words or with their prefixes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MatchScope {
    Whole,
    Beginning,
}

/// Returns the most frequent word or prefix within an edit distance of `errors`.
fn near(
    word: &str,
    errors: u8,
    compared: MatchScope,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Option<String>> {
    let mut near = BTreeMap::new();
    for field in [fields.title_words, fields.name_words, fields.body_words] {
        collect(word, errors, compared, field, searcher, &mut near)?;
    }
    // Words are also indexed without diacritics, so on a tie prefer the form with them. Further
    // ties go to the alphabetically first, which keeps the result deterministic.
    let rank = |(word, entries): &(String, u64)| (*entries, !word.is_ascii());
    Ok(near.into_iter().rev().max_by_key(rank).map(|(word, _)| word))
}

/// Adds a field's near words or prefixes to `near`, with their document frequencies.
fn collect(
    word: &str,
    errors: u8,
    compared: MatchScope,
    field: Field,
    searcher: &Searcher,
    near: &mut BTreeMap<String, u64>,
) -> tantivy::Result<()> {
    let term = Term::from_field_text(field, word);
    let query = match compared {
        MatchScope::Whole => FuzzyTermQuery::new(term, errors, true),
        MatchScope::Beginning => FuzzyTermQuery::new_prefix(term, errors, true),
    };
    for segment in searcher.segment_readers() {
        let index = segment.inverted_index(field)?;
        let mut found = index.terms().search(query.automaton()?).into_stream()?;
        for _ in 0..NEAR_MAX {
            if !found.advance() {
                break;
            }
            let Ok(found_word) = core::str::from_utf8(found.key()) else { continue };
            let found_word = match compared {
                MatchScope::Whole => found_word.to_owned(),
                MatchScope::Beginning => nearest_beginning(word, found_word),
            };
            *near.entry(found_word).or_default() += u64::from(found.value().doc_freq);
        }
    }
    Ok(())
}

/// Returns the prefix of `longer` that is nearest to `word`. Ties go to the shortest, whose matches
/// include those of the others.
///
/// As in the engine, a substitution, insertion, deletion or transposition counts as one edit.
fn nearest_beginning(word: &str, longer: &str) -> String {
    let word: Vec<char> = word.chars().collect();
    let at = |row: &[usize], place: Option<usize>| {
        place.and_then(|place| row.get(place)).copied().unwrap_or(usize::MAX / 2)
    };
    let mut rows = (Vec::new(), (0..=word.len()).collect::<Vec<usize>>());
    let mut best = (word.len(), 0);
    let mut last = None;
    // A prefix that is longer by more than the allowed edits cannot be nearer.
    let longest = word.len() + usize::from(BEGINNING_ERRORS_MAX);
    for (length, letter) in (1..).zip(longer.chars().take(longest)) {
        let mut row = vec![length];
        for (place, typed) in word.iter().enumerate() {
            let is_swapped = last == Some(*typed)
                && place.checked_sub(1).and_then(|place| word.get(place)) == Some(&letter);
            let swapped =
                if is_swapped { at(&rows.0, place.checked_sub(1)) } else { usize::MAX / 2 };
            let ways = [
                at(&rows.1, Some(place)) + usize::from(*typed != letter),
                at(&rows.1, Some(place + 1)) + 1,
                at(&row, Some(place)) + 1,
                swapped + 1,
            ];
            row.push(ways.into_iter().min().unwrap_or(usize::MAX / 2));
        }
        best = best.min((at(&row, Some(word.len())), length));
        rows = (rows.1, row);
        last = Some(letter);
    }
    longer.chars().take(best.1).collect()
}

#[cfg(test)]
mod tests {
    use super::nearest_beginning;

    #[test]
    fn the_nearest_beginning_of_a_compound_is_found() {
        for (typed, longer, expected) in [
            ("arbetslshet", "arbetslöshetsstatistik", "arbetslöshet"),
            ("arbetslöhset", "arbetslöshetsstatistik", "arbetslöshet"),
            ("arbetslööshet", "arbetslöshetsstatistik", "arbetslöshet"),
            ("arbetsläshet", "arbetslöshetsstatistik", "arbetslöshet"),
            ("arbetslöshetx", "arbetslöshetsstatistik", "arbetslöshet"),
            ("arbetslöshet", "arbetslöshet", "arbetslöshet"),
        ] {
            assert_eq!(nearest_beginning(typed, longer), expected, "{typed}");
        }
    }
}
