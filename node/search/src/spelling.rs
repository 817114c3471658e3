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
    words: Vec<SpelledWord>,
    unknown: Vec<String>,
}

/// A word as it was typed, as it is searched for, and as it is suggested.
struct SpelledWord {
    typed: String,
    searched: String,
    suggested: String,
}

impl SpelledWord {
    fn new(typed: &str, searched: &str, suggested: &str) -> Self {
        Self {
            typed: typed.to_owned(),
            searched: searched.to_owned(),
            suggested: suggested.to_owned(),
        }
    }
}

impl<'a> Speller<'a> {
    pub(crate) const fn new(searcher: &'a Searcher, fields: &'a Fields) -> Self {
        Self { searcher, fields, lookups: 0, words: Vec::new(), unknown: Vec::new() }
    }

    /// Adds a word that needs no correction, and returns it.
    pub(crate) fn keep(&mut self, word: &str) -> String {
        self.words.push(SpelledWord::new(word, word, word));
        word.to_owned()
    }

    /// Adds a word that matches nothing, and returns the word to search for.
    pub(crate) fn correct(&mut self, word: &str, is_alone: bool) -> tantivy::Result<String> {
        let nearest = self.nearest(word)?;

        // Only a likely slip is corrected. A more distant word is merely suggested.
        let length_min = if is_alone { ALONE_CHARS_MIN } else { AMONG_OTHERS_CHARS_MIN };
        let is_long = word.chars().count() >= length_min;
        let may_correct_to =
            |near: &str| (is_long || has_same_letters(word, near)) && is_likely_slip(word, near);
        let slip = nearest.iter().find(|(near, edits)| *edits == 1 && may_correct_to(near));

        let searched = slip.map_or(word, |(near, _)| near);
        let suggested = slip.or(nearest.first()).map_or(word, |(near, _)| near);
        if slip.is_none() {
            self.unknown.push(word.to_owned());
        }
        self.words.push(SpelledWord::new(word, searched, suggested));
        Ok(searched.to_owned())
    }

    pub(crate) fn finish(self) -> Corrections {
        let join = |version: fn(&SpelledWord) -> &str| {
            self.words.iter().map(version).collect::<Vec<_>>().join(" ")
        };
        let typed = join(|word| &word.typed);
        let searched = join(|word| &word.searched);
        let suggested = join(|word| &word.suggested);

        Corrections {
            suggested: (suggested != searched).then_some(suggested),
            corrected: (searched != typed).then_some(searched),
            unknown: self.unknown,
        }
    }

    /// Returns the indexed words and prefixes near a word, each with its edit distance, the best first.
    fn nearest(&mut self, word: &str) -> tantivy::Result<Vec<(String, u8)>> {
        let length = word.chars().count();
        let is_correctable = (CHARS_MIN..=CHARS_MAX).contains(&length)
            && !word.contains(|c: char| c.is_ascii_digit());
        if !is_correctable || self.lookups == WORDS_MAX {
            return Ok(Vec::new());
        }
        self.lookups += 1;

        let within_edits = |edits, scope| -> tantivy::Result<Vec<(String, u8)>> {
            let words = near_words(word, edits, scope, self.searcher, self.fields)?;
            Ok(words.into_iter().map(|word| (word, edits)).collect())
        };

        // The search widens only while nothing good is found: to prefixes, then to two edits.
        let mut nearest = within_edits(1, MatchScope::Whole)?;
        let has_likely_slip = nearest.iter().any(|(near, _)| is_likely_slip(word, near));
        if length >= BEGINNING_CHARS_MIN && !has_likely_slip {
            nearest.extend(within_edits(BEGINNING_ERRORS_MAX, MatchScope::Beginning)?);
        }
        if length >= TWO_ERRORS_CHARS_MIN && nearest.is_empty() {
            nearest = within_edits(2, MatchScope::Whole)?;
        }
        Ok(nearest)
    }
}

/// Returns whether a word is likely a slip for one that is a single edit away. People seldom get the first
/// letter wrong, whereas many words differ only there, as `obehörig` and `behörig` do.
fn is_likely_slip(typed: &str, near: &str) -> bool {
    // People seldom get the first letter wrong, whereas many words differ only there.
    let has_same_first_letter = typed.chars().next() == near.chars().next();
    let is_first_letter_missing = near.ends_with(typed);
    let is_first_letter_replaced = near.chars().skip(1).eq(typed.chars().skip(1));
    let is_long = typed.chars().count() >= FIRST_LETTER_CHARS_MIN;

    has_same_first_letter
        || has_same_letters(typed, near)
        || is_first_letter_missing
        || (is_first_letter_replaced && is_long)
}

/// Returns whether two words have the same letters.
fn has_same_letters(typed: &str, near: &str) -> bool {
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
    for word in analysis.words(&analysis::compose_diacritics(typed)) {
        // Stop words need not match. Any other word is needed, as if it were alone.
        let is_stop_word =
            analysis.swedish_stem(&word).is_none() || analysis.english_stem(&word).is_none();
        if is_stop_word || has_hits(&word, searcher, fields)? {
            speller.keep(&word);
        } else {
            let is_alone = true;
            speller.correct(&word, is_alone)?;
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

/// Returns the words or prefixes within an edit distance of `edits_max`, the most frequent first.
fn near_words(
    word: &str,
    edits_max: u8,
    scope: MatchScope,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Vec<String>> {
    let mut frequencies = BTreeMap::new();
    for field in [fields.title_words, fields.name_words, fields.body_words] {
        add_near_words_in_field(word, edits_max, scope, field, searcher, &mut frequencies)?;
    }
    // Words are also indexed without diacritics, so on a tie prefer the form with them. Further
    // ties go to the alphabetically first, which keeps the result deterministic.
    let mut frequencies = Vec::from_iter(frequencies);
    frequencies.sort_by_key(|(word, entries)| (core::cmp::Reverse(*entries), word.is_ascii()));
    Ok(frequencies.into_iter().map(|(word, _)| word).collect())
}

/// Adds a field's near words or prefixes to `frequencies`, with their document frequencies.
fn add_near_words_in_field(
    word: &str,
    edits_max: u8,
    scope: MatchScope,
    field: Field,
    searcher: &Searcher,
    frequencies: &mut BTreeMap<String, u64>,
) -> tantivy::Result<()> {
    let term = Term::from_field_text(field, word);
    let swap_is_one_edit = true;
    let query = match scope {
        MatchScope::Whole => FuzzyTermQuery::new(term, edits_max, swap_is_one_edit),
        MatchScope::Beginning => FuzzyTermQuery::new_prefix(term, edits_max, swap_is_one_edit),
    };

    for segment in searcher.segment_readers() {
        let index = segment.inverted_index(field)?;
        let mut near_terms = index.terms().search(query.automaton()?).into_stream()?;
        for _ in 0..NEAR_MAX {
            if !near_terms.advance() {
                break;
            }
            let Ok(found_word) = core::str::from_utf8(near_terms.key()) else { continue };
            let found_word = match scope {
                MatchScope::Whole => found_word.to_owned(),
                MatchScope::Beginning => nearest_beginning(word, found_word),
            };
            *frequencies.entry(found_word).or_default() += u64::from(near_terms.value().doc_freq);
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
    let mut distances = EditDistances::new(&word);
    let mut best_distance = word.len();
    let mut best_length = 0;

    // A prefix that is longer by more than the allowed edits cannot be nearer.
    let length_max = word.len() + usize::from(BEGINNING_ERRORS_MAX);
    for (length, letter) in (1..).zip(longer.chars().take(length_max)) {
        let distance = distances.push(letter);
        if distance < best_distance {
            best_distance = distance;
            best_length = length;
        }
    }
    longer.chars().take(best_length).collect()
}

/// The edit distances between a word and a text that grows by one letter at a time. A row has the
/// distance from the text to each prefix of the word.
struct EditDistances<'a> {
    word: &'a [char],
    row: Vec<usize>,
    /// The row for the text without its last letter.
    previous_row: Vec<usize>,
    last_letter: Option<char>,
}

impl<'a> EditDistances<'a> {
    /// The cost of an edit that is not possible. Adding to it does not overflow.
    const IMPOSSIBLE: usize = usize::MAX / 2;

    fn new(word: &'a [char]) -> Self {
        Self { word, row: (0..=word.len()).collect(), previous_row: Vec::new(), last_letter: None }
    }

    /// Appends a letter to the text, and returns the text's distance from the whole word.
    fn push(&mut self, letter: char) -> usize {
        let cost =
            |row: &[usize], index: usize| row.get(index).copied().unwrap_or(Self::IMPOSSIBLE);

        let mut new_row = vec![cost(&self.row, 0) + 1];
        for (index, &word_letter) in self.word.iter().enumerate() {
            let substitution = cost(&self.row, index) + usize::from(word_letter != letter);
            let insertion = cost(&self.row, index + 1) + 1;
            let deletion = cost(&new_row, index) + 1;

            let is_swapped = index > 0
                && self.last_letter == Some(word_letter)
                && self.word.get(index - 1) == Some(&letter);
            let transposition =
                if is_swapped { cost(&self.previous_row, index - 1) + 1 } else { Self::IMPOSSIBLE };
            new_row.push(substitution.min(insertion).min(deletion).min(transposition));
        }

        self.previous_row = core::mem::replace(&mut self.row, new_row);
        self.last_letter = Some(letter);
        cost(&self.row, self.word.len())
    }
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
