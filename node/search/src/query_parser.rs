//! Builds a search query from the text that a user typed.
//!
//! Invariant: any text is a valid query. There is no query syntax: quotes, colons and brackets
//! separate words like other punctuation.
//!
//! Every word must match, in any order, in one of these ways:
//!
//! - as a Swedish or English stem;
//! - as the prefix of an unstemmed word, so that `väg` finds `vägnät`;
//! - as the suffix of a long word in a title or keyword, so that `kvalitet` finds `luftkvalitet`.
//!
//! A word typed without diacritics (`forskola`) also matches the word with them. The reverse does
//! not match, or at least ranks lower. Stop words only affect ranking. A dataset's exact id, IRI or
//! identifier also finds it, and so does its publisher's organisation number.

use core::ops::Bound;

use dela_catalogue::vocabulary::names::organisation_number;
use dela_protocol::id::EntityId;
use tantivy::Term;
use tantivy::query::{
    BooleanQuery, BoostQuery, ConstScoreQuery, EmptyQuery, Occur, PhraseQuery, Query, RangeQuery,
    TermQuery,
};
use tantivy::schema::{Field, IndexRecordOption};

use crate::analysis::Analysis;
use crate::dismax::{Alternative, BlockDisMax, Reach};
use crate::schema::{Fields, exact_key};
use crate::{SearchError, analysis};

/// The length limit for a query, which leaves room for a URL.
pub(crate) const QUERY_BYTES_MAX: usize = 8 * 1024;

/// The maximum number of words in a query. Each costs a dozen lookups.
pub(crate) const WORDS_MAX: usize = 32;

/// The minimum length for prefix matching. A single letter would match too many words.
pub(crate) const PREFIX_CHARS_MIN: usize = 2;

/// A stem of this length replaces the word in prefix matching, so that `vägar` finds `vägnät`.
pub(crate) const STEM_CHARS_MIN: usize = 3;

/// The minimum stem length for suffix matching. Shorter stems coincide with grammatical endings,
/// such as `-het`.
pub(crate) const ENDING_CHARS_MIN: usize = 4;

/// A shorter word does not count as present in a longer one that begins with it: `bor` is not in
/// `border`.
const PRESENT_CHARS_MIN: usize = 4;

const EXACT_BOOST: f32 = 50.0;
const TITLE_BOOST: f32 = 4.0;
const KEYWORD_BOOST: f32 = 2.0;
const NAME_BOOST: f32 = 2.0;
/// The weight of a match that only succeeds without diacritics.
const FOLDED_BOOST: f32 = 0.3;
const TITLE_PREFIX: f32 = 1.5;
const NAME_PREFIX: f32 = 1.0;
const BODY_PREFIX: f32 = 0.3;
const ENDING: f32 = 0.8;

type Clause = Box<dyn Query>;

/// Builds the query for a user's text. Returns `None` if it has no words.
pub(crate) fn query(words: &str, fields: &Fields) -> Result<Option<Clause>, SearchError> {
    if words.len() > QUERY_BYTES_MAX {
        return Err(SearchError::TooLong { bytes: words.len() });
    }

    let typed = analysis::compose_diacritics(words);
    let mut builder = Builder::new(fields);
    let mut required: Vec<Clause> = Vec::new();
    let mut optional: Vec<Clause> = Vec::new();
    let mut word_count = 0;

    for chunk in typed.split_whitespace() {
        let chunk_words = builder.analysis.words(chunk);
        word_count += chunk_words.len().max(1);
        if word_count > WORDS_MAX {
            return Err(SearchError::TooManyWords);
        }
        let is_stop_word = matches!(&chunk_words[..], [word] if builder.is_stop_word(word));
        match builder.chunk_query(chunk, &chunk_words) {
            Some(clause) if is_stop_word => optional.push(clause),
            Some(clause) => required.push(clause),
            None => {}
        }
    }

    // If there are only stop words, they are the search terms.
    if required.is_empty() {
        required = core::mem::take(&mut optional);
    }
    if required.is_empty() {
        return Ok(None);
    }

    let required = required.into_iter().map(|clause| (Occur::Must, clause));
    let optional = optional.into_iter().map(|clause| (Occur::Should, clause));
    let with_all_words: Clause = Box::new(BooleanQuery::new(required.chain(optional).collect()));
    // Case numbers have spaces: `KS 2026/17`.
    if typed.trim().contains(' ') && typed.contains(|c: char| c.is_ascii_digit()) {
        let by_identifier = named_by(exact_terms(&typed, fields), EXACT_BOOST);
        return Ok(Some(Box::new(BooleanQuery::union(vec![with_all_words, by_identifier]))));
    }
    Ok(Some(with_all_words))
}

/// Returns the terms of the entries that a text is the id, IRI, identifier or publisher's
/// organisation number of.
pub(crate) fn exact_terms(text: &str, fields: &Fields) -> Vec<Term> {
    let exact = |name: &str| Term::from_field_bytes(fields.exact, &exact_key(name));
    let mut terms = vec![exact(text)];
    terms.extend(organisation_number(text).filter(|it| it != text).as_deref().map(exact));
    let id = text.trim().parse::<EntityId>();
    terms.extend(id.map(|id| Term::from_field_bytes(fields.id, id.as_bytes())));
    terms
}

/// Returns the query for entries with one of the [`exact_terms`], which all get one score.
pub(crate) fn named_by(terms: Vec<Term>, score: f32) -> Clause {
    Box::new(ConstScoreQuery::new(Box::new(BooleanQuery::new_multiterms_query(terms)), score))
}

/// Returns the query for entries with any of these terms, which all get one score.
pub(crate) fn any_of(terms: impl IntoIterator<Item = Term>, score: f32) -> Clause {
    best_of([Alternative::any_of(terms, score)])
}

/// Returns the query for words that must all occur in the title.
pub(crate) fn title(text: &str, fields: &Fields) -> Result<Clause, SearchError> {
    let mut builder = Builder::new(fields);
    let words = builder.split_within_limits(text)?;
    let words = words.iter().map(|word| builder.title_word(word)).collect();
    Ok(Box::new(BooleanQuery::intersection(words)))
}

/// Returns the query for an unstemmed phrase.
pub(crate) fn phrase(text: &str, in_title: bool, fields: &Fields) -> Result<Clause, SearchError> {
    let words = Builder::new(fields).split_within_limits(text)?;

    let mut alternatives = Vec::new();
    for (field, boost) in unstemmed_fields(in_title, fields) {
        match words.as_slice() {
            [] => {}
            [word] => alternatives.push(Alternative::term(field, word, boost)),
            _ => {
                let terms = words.iter().map(|word| Term::from_field_text(field, word)).collect();
                let boosted = BoostQuery::new(Box::new(PhraseQuery::new(terms)), boost);
                alternatives.push(Alternative::Scored(Box::new(boosted)));
            }
        }
    }
    Ok(best_of(alternatives))
}

/// Returns the query for a word prefix of any length.
pub(crate) fn beginning(
    text: &str,
    in_title: bool,
    fields: &Fields,
) -> Result<Clause, SearchError> {
    let mut words = Builder::new(fields).split_within_limits(text)?;
    let Some(last_word) = words.pop() else { return Ok(Box::new(EmptyQuery)) };
    // `luft-kval*` is two words, of which only the last is a prefix.
    let mut clauses: Vec<Clause> = Vec::new();
    for word in &words {
        clauses.push(phrase(word, in_title, fields)?);
    }
    let alternatives = unstemmed_fields(in_title, fields)
        .map(|(field, boost)| Alternative::prefix(field, &last_word, boost));
    clauses.push(best_of(alternatives));
    Ok(Box::new(BooleanQuery::intersection(clauses)))
}

/// Returns the fields with unstemmed words, each with its boost.
fn unstemmed_fields(in_title: bool, fields: &Fields) -> impl Iterator<Item = (Field, f32)> {
    let title = (fields.title_words, TITLE_BOOST);
    let others = [(fields.name_words, NAME_BOOST), (fields.body_words, 1.0)];
    core::iter::once(title).chain(others.into_iter().filter(move |_| !in_title))
}

pub(crate) struct Builder<'a> {
    fields: &'a Fields,
    analysis: Analysis,
}

impl<'a> Builder<'a> {
    pub(crate) fn new(fields: &'a Fields) -> Self {
        Self { fields, analysis: Analysis::new() }
    }

    /// Splits a text into words, and enforces the limits on length and word count.
    fn split_within_limits(&mut self, text: &str) -> Result<Vec<String>, SearchError> {
        if text.len() > QUERY_BYTES_MAX {
            return Err(SearchError::TooLong { bytes: text.len() });
        }
        let words = self.analysis.words(&analysis::compose_diacritics(text));
        if words.len() > WORDS_MAX { Err(SearchError::TooManyWords) } else { Ok(words) }
    }

    /// Returns the query for one word in the title, stemmed or unstemmed.
    fn title_word(&mut self, word: &str) -> Clause {
        let Fields { title, title_words, .. } = *self.fields;
        let mut alternatives = vec![Alternative::term(title_words, word, 1.0)];
        if let Some(stem) = self.analysis.swedish_stem(word) {
            alternatives.push(Alternative::term(title.swedish, &stem, 1.0));
        }
        if let Some(stem) = self.analysis.english_stem(word) {
            alternatives.push(Alternative::term(title.english, &stem, 1.0));
        }
        let folded = self.analysis.fold_non_ascii_words(word);
        if !folded.is_empty() {
            alternatives.push(Alternative::term(title_words, &folded, FOLDED_BOOST));
        }
        best_of(alternatives)
    }

    fn is_stop_word(&mut self, word: &str) -> bool {
        self.analysis.swedish_stem(word).is_none() || self.analysis.english_stem(word).is_none()
    }

    /// Returns the query for a whitespace-separated chunk of text, whose words are `chunk_words`.
    fn chunk_query(&mut self, chunk: &str, chunk_words: &[String]) -> Option<Clause> {
        if chunk_words.is_empty() {
            return None;
        }
        let mut alternatives = if let [single_word] = chunk_words {
            self.alternatives(single_word)
        } else {
            let words = chunk_words.iter().map(|word| best_of(self.alternatives(word))).collect();
            vec![Alternative::Scored(Box::new(BooleanQuery::intersection(words)))]
        };
        alternatives
            .push(Alternative::Scored(named_by(exact_terms(chunk, self.fields), EXACT_BOOST)));
        Some(best_of(alternatives))
    }

    /// Narrows [`Self::alternatives`] to the entries that have the word itself: in any inflection,
    /// or at the start or end of a compound. A word that is searched for alone may be unfinished.
    pub(crate) fn as_typed(&mut self, word: &str, is_alone: bool) -> Alternative {
        let Fields { title_words, name_words, body_words, endings, .. } = *self.fields;

        // Whole terms and compound endings are kept. Prefixes have stricter rules, below.
        let mut terms = Vec::new();
        for alternative in self.alternatives(word) {
            match alternative {
                Alternative::Term(term, _) => terms.push((term, Reach::Exact)),
                Alternative::Beginning(term, _) if term.field() == endings => {
                    terms.push((term, Reach::Prefix));
                }
                _ => {}
            }
        }

        let length = word.chars().count();
        // The stem of `badplatser` is the singular, whose own stem is shorter still.
        let singular = self.analysis.swedish_stem(word).filter(|stem| {
            word.starts_with(stem) && stem.ends_with('s') && stem.chars().count() >= STEM_CHARS_MIN
        });
        for field in [title_words, name_words, body_words] {
            let is_unfinished = is_alone && field == title_words && length >= PREFIX_CHARS_MIN;
            let is_prefix = length >= PRESENT_CHARS_MIN || is_unfinished;
            let reach = if is_prefix { Reach::Prefix } else { Reach::Exact };
            terms.push((Term::from_field_text(field, word), reach));
            if let Some(singular) = &singular {
                terms.push((Term::from_field_text(field, singular), Reach::Exact));
            }
        }
        Alternative::Present(terms, 0.0)
    }

    /// Returns the alternatives for one word, by field and kind of match.
    fn alternatives(&mut self, word: &str) -> Vec<Alternative> {
        let Fields { title, keyword, body, title_words, name_words, body_words, .. } = *self.fields;
        let mut alternatives = Vec::new();

        let swedish = self.analysis.swedish_stem(word);
        if let Some(stem) = &swedish {
            alternatives.push(Alternative::term(title.swedish, stem, TITLE_BOOST));
            alternatives.push(Alternative::term(keyword.swedish, stem, KEYWORD_BOOST));
            alternatives.push(Alternative::term(body.swedish, stem, 1.0));
        }
        if let Some(stem) = self.analysis.english_stem(word) {
            alternatives.push(Alternative::term(title.english, &stem, TITLE_BOOST));
            alternatives.push(Alternative::term(keyword.english, &stem, KEYWORD_BOOST));
            alternatives.push(Alternative::term(body.english, &stem, 1.0));
        }

        alternatives.push(Alternative::term(name_words, word, NAME_BOOST));
        // The folded form has no diacritics.
        let folded = self.analysis.fold_non_ascii_words(word);
        if !folded.is_empty() {
            alternatives.push(Alternative::term(title_words, &folded, TITLE_BOOST * FOLDED_BOOST));
            alternatives.push(Alternative::term(name_words, &folded, NAME_BOOST * FOLDED_BOOST));
            alternatives.push(Alternative::term(body_words, &folded, FOLDED_BOOST));
        }

        if let Some(beginning) = search_prefix(word, swedish.as_deref()) {
            alternatives.push(Alternative::prefix(title_words, beginning, TITLE_PREFIX));
            alternatives.push(Alternative::prefix(name_words, beginning, NAME_PREFIX));
            alternatives.push(Alternative::prefix(body_words, beginning, BODY_PREFIX));
        } else {
            alternatives.push(Alternative::term(title_words, word, 1.0));
            alternatives.push(Alternative::term(body_words, word, 1.0));
        }

        // `endings` has reversed stems, so a prefix there finds the compounds that end in the word.
        if let Some(stem) = swedish.filter(|stem| stem.chars().count() >= ENDING_CHARS_MIN) {
            alternatives.push(Alternative::prefix(
                self.fields.endings,
                &analysis::reversed(&stem),
                ENDING,
            ));
        }
        alternatives
    }
}

/// Returns the start by which a word finds longer ones, unless it is too short.
pub(crate) fn search_prefix<'a>(word: &'a str, swedish_stem: Option<&'a str>) -> Option<&'a str> {
    let stem = swedish_stem
        .filter(|stem| word.starts_with(stem) && stem.chars().count() >= STEM_CHARS_MIN);
    Some(stem.unwrap_or(word)).filter(|prefix| prefix.chars().count() >= PREFIX_CHARS_MIN)
}

fn best_of(alternatives: impl IntoIterator<Item = Alternative>) -> Clause {
    Box::new(BlockDisMax::of(alternatives))
}

/// Returns the filter query for terms with this prefix.
pub(crate) fn filter_by_prefix(field: Field, beginning: &str) -> Clause {
    // Terms sort by code point, so `char::MAX` ends the range.
    let end = format!("{beginning}{}", char::MAX);
    let range = RangeQuery::new(
        Bound::Included(Term::from_field_text(field, beginning)),
        Bound::Included(Term::from_field_text(field, &end)),
    );
    // A filter must not affect the ranking.
    Box::new(ConstScoreQuery::new(Box::new(range), 0.0))
}

/// Returns the query for documents with one of these values.
pub(crate) fn filter_by_values(fields: impl Iterator<Item = Field>, values: &[String]) -> Clause {
    let terms = fields
        .flat_map(|field| values.iter().map(move |value| Term::from_field_text(field, value)));
    let values =
        terms.map(|term| -> Clause { Box::new(TermQuery::new(term, IndexRecordOption::Basic)) });
    // A filter must not affect the ranking.
    Box::new(ConstScoreQuery::new(Box::new(BooleanQuery::union(values.collect())), 0.0))
}
