//! Corrects likely slips in the words that match nothing, and suggests more distant words.
//!
//! A word is compared with the indexed words and with their prefixes, because many Swedish words occur
//! only in compounds.
//!
//! Invariant: a word that matches something is never changed.

use std::collections::BTreeMap;

use tantivy::query::{EnableScoring, FuzzyTermQuery};
use tantivy::schema::Field;
use tantivy::{Searcher, TERMINATED, Term};

use crate::analysis::Analysis;
use crate::schema::Fields;
use crate::{analysis, query_parser};

/// The minimum length of a word that is looked up. Shorter words have too many near neighbours.
const CHARS_MIN: usize = 4;

/// The minimum length of a word that is corrected, when it is alone and when it is among others. Shorter
/// ones are often right, and a question still matches without one of its words.
const ALONE_CHARS_MIN: usize = 5;
const AMONG_OTHERS_CHARS_MIN: usize = 6;

/// From this length, another first letter is more likely a slip than another word.
const FIRST_LETTER_CHARS_MIN: usize = 8;

/// From this length a word at an edit distance of two is suggested.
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
const WORDS_MAX: usize = 6;

/// How many candidates are read from a segment, in alphabetical order. There are seldom more than
/// ten.
const NEAR_MAX: usize = 200;

/// The changes to the spelling of a query.
#[derive(Debug, Default)]
pub(crate) struct Corrections {
    /// The query without its likely slips, if it has any.
    pub(crate) corrected: Option<String>,
    /// The query with the nearest word for each unknown one, if that goes further.
    pub(crate) suggested: Option<String>,
    /// The unknown words that were not corrected.
    pub(crate) unknown: Vec<String>,
}

/// Collects the words of a query, with their corrections.
pub(crate) struct Speller<'a> {
    searcher: &'a Searcher,
    fields: &'a Fields,
    lookups: usize,
    /// Each word as it was typed, as it is searched for, and as it is suggested.
    words: Vec<[String; 3]>,
    unknown: Vec<String>,
}

impl<'a> Speller<'a> {
    pub(crate) const fn new(searcher: &'a Searcher, fields: &'a Fields) -> Self {
        Self { searcher, fields, lookups: 0, words: Vec::new(), unknown: Vec::new() }
    }

    /// Adds a word that needs no correction, and returns it.
    pub(crate) fn keep(&mut self, word: &str) -> String {
        self.words.push([word; 3].map(str::to_owned));
        word.to_owned()
    }

    /// Adds a word that matches nothing, and returns the word to search for.
    pub(crate) fn correct(&mut self, word: &str, is_alone: bool) -> tantivy::Result<String> {
        let nearest = self.nearest(word)?;
        let length = word.chars().count();
        let is_long = length >= if is_alone { ALONE_CHARS_MIN } else { AMONG_OTHERS_CHARS_MIN };
        let slip = nearest.iter().find(|(near, edits)| {
            *edits == 1 && (is_long || is_swap(word, near)) && is_likely_slip(word, near)
        });

        let searched = slip.map_or(word, |(near, _)| near);
        let suggested = slip.or(nearest.first()).map_or(word, |(near, _)| near);
        if slip.is_none() {
            self.unknown.push(word.to_owned());
        }
        self.words.push([word, searched, suggested].map(str::to_owned));
        Ok(searched.to_owned())
    }

    pub(crate) fn finish(self) -> Corrections {
        // Each word has three versions: as typed, as searched for, and as suggested.
        let query = |version: usize| {
            let words = self.words.iter().filter_map(|word| word.get(version).map(String::as_str));
            words.collect::<Vec<_>>().join(" ")
        };
        let [typed, searched, suggested] = [0, 1, 2].map(query);
        Corrections {
            suggested: (suggested != searched).then_some(suggested),
            corrected: (searched != typed).then_some(searched),
            unknown: self.unknown,
        }
    }

    /// Returns the indexed words and prefixes near a word, each with its edit distance, the best first.
    fn nearest(&mut self, word: &str) -> tantivy::Result<Vec<(String, u8)>> {
        let length = word.chars().count();
        if !(CHARS_MIN..=CHARS_MAX).contains(&length)
            || word.contains(|c: char| c.is_ascii_digit())
            || self.lookups == WORDS_MAX
        {
            return Ok(Vec::new());
        }
        self.lookups += 1;

        let near = |edits, scope| -> tantivy::Result<Vec<(String, u8)>> {
            let words = near(word, edits, scope, self.searcher, self.fields)?;
            Ok(words.into_iter().map(|word| (word, edits)).collect())
        };
        let mut nearest = near(1, MatchScope::Whole)?;
        if length >= BEGINNING_CHARS_MIN
            && !nearest.iter().any(|(near, _)| is_likely_slip(word, near))
        {
            nearest.extend(near(BEGINNING_ERRORS_MAX, MatchScope::Beginning)?);
        }
        if length >= TWO_ERRORS_CHARS_MIN && nearest.is_empty() {
            nearest = near(2, MatchScope::Whole)?;
        }
        Ok(nearest)
    }
}

/// Returns whether a word is likely a slip for one that is a single edit away. People seldom get the first
/// letter wrong, whereas many words differ only there, as `obehörig` and `behörig` do.
fn is_likely_slip(typed: &str, near: &str) -> bool {
    let mut letters = typed.chars();
    let first = letters.next();
    let rest = letters.as_str();
    let is_first_replaced = near.chars().skip(1).eq(rest.chars());
    first == near.chars().next()
        || is_swap(typed, near)
        || near.ends_with(typed)
        || (is_first_replaced && typed.chars().count() >= FIRST_LETTER_CHARS_MIN)
}

/// Returns whether two words have the same letters.
fn is_swap(typed: &str, near: &str) -> bool {
    let [typed, near] = [typed, near].map(|word| {
        let mut letters: Vec<char> = word.chars().collect();
        letters.sort_unstable();
        letters
    });
    typed == near
}

/// Checks the spelling of a query whose every word must match.
pub(crate) fn check(
    typed: &str,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Corrections> {
    let mut speller = Speller::new(searcher, fields);
    let mut analysis = Analysis::new();
    for word in analysis.words(&analysis::composed(typed)) {
        // Stop words need not match. Any other word is needed, as if it were alone.
        let is_stop_word = analysis.swedish(&word).is_none() || analysis.english(&word).is_none();
        if is_stop_word || has_hits(&word, searcher, fields)? {
            speller.keep(&word);
        } else {
            speller.correct(&word, true)?;
        }
    }
    Ok(speller.finish())
}

/// Returns whether a word matches any entry. One that cannot be searched for counts as matching.
pub(crate) fn has_hits(word: &str, searcher: &Searcher, fields: &Fields) -> tantivy::Result<bool> {
    let Ok(Some(query)) = query_parser::query(word, fields) else { return Ok(true) };
    let weight = query.weight(EnableScoring::disabled_from_searcher(searcher))?;
    for segment in searcher.segment_readers() {
        let mut hits = weight.scorer(segment, 1.0)?;
        while hits.doc() != TERMINATED {
            if !segment.is_deleted(hits.doc()) {
                return Ok(true);
            }
            hits.advance();
        }
    }
    Ok(false)
}

/// Whether a word is compared with whole indexed words or with their prefixes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum MatchScope {
    Whole,
    Beginning,
}

/// Returns the words or prefixes within an edit distance of `errors`, the most frequent first.
fn near(
    word: &str,
    errors: u8,
    compared: MatchScope,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Vec<String>> {
    let mut near = BTreeMap::new();
    for field in [fields.title_words, fields.name_words, fields.body_words] {
        collect(word, errors, compared, field, searcher, &mut near)?;
    }
    // Words are also indexed without diacritics, so on a tie prefer the form with them. Further
    // ties go to the alphabetically first, which keeps the result deterministic.
    let mut near = Vec::from_iter(near);
    near.sort_by_key(|(word, entries)| (core::cmp::Reverse(*entries), word.is_ascii()));
    Ok(near.into_iter().map(|(word, _)| word).collect())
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

    let mut earlier_row: Vec<usize> = Vec::new();
    let mut previous_row: Vec<usize> = (0..=word.len()).collect();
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
                if is_swapped { at(&earlier_row, place.checked_sub(1)) } else { usize::MAX / 2 };
            let costs = [
                at(&previous_row, Some(place)) + usize::from(*typed != letter),
                at(&previous_row, Some(place + 1)) + 1,
                at(&row, Some(place)) + 1,
                swapped + 1,
            ];
            row.push(costs.into_iter().min().unwrap_or(usize::MAX / 2));
        }

        best = best.min((at(&row, Some(word.len())), length));
        earlier_row = previous_row;
        previous_row = row;
        last = Some(letter);
    }

    let (_, best_length) = best;
    longer.chars().take(best_length).collect()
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
