//! Query expansion for natural-language searches: adds synonyms and allows partial matches.
//!
//! Titles rarely use the searcher's words: "hur många bor i Umeå" should find "Folkmängd efter
//! region". Each word is therefore also searched by its catalogue synonyms, and if few entries
//! match all the words, those that match most of them follow.
//!
//! Invariant: entries that match more words rank first, and words as typed rank above their
//! alternatives. Queries from programs use [`query_parser::query`], which requires every word.

use tantivy::collector::Count;
use tantivy::query::{BooleanQuery, BoostQuery, Occur, Query, TermQuery};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{Searcher, Term};

use crate::analysis::Analysis;
use crate::dismax::{Alternative, BlockDisMax};
use crate::query_parser::{Builder, EXACT_BOOST, KEYWORD_BOOST, TITLE_BOOST};
use crate::schema::Fields;
use crate::synonyms::{Forms, Synonym, Synonyms};
use crate::{SearchError, analysis, query_parser, spelling};

/// With so many hits nobody misses those that lack a word.
pub(crate) const ENOUGH: u64 = 20;

/// What it counts that a word is there at all: more than how well, so that two middling
/// words go before a rare one.
const THERE: f32 = 10.0;

/// What another name counts where titles have the word itself, and where they have not.
/// Rare words weigh much, so with more a rare synonym outranks what was typed.
const MEANT_BESIDE: f32 = 0.4;
const MEANT_INSTEAD: f32 = 0.9;
const MEANT_SAME: f32 = 0.8;

/// What a place counts beside what is asked about it.
const PLACE: f32 = 0.5;

/// What a table "per region" counts for who asks about a place.
const PER_REGION: f32 = 2.0;

/// Shorter words of a question are not taken for misspelt: as many are near to them.
const CORRECTED_CHARS_MIN: usize = 6;

/// Longer words are taken apart where no title has them.
const COMPOUND_CHARS_MIN: usize = 7;
const PART_CHARS_MIN: usize = 3;

type Clause = Box<dyn Query>;

/// A question, word by word.
pub(crate) struct ExpandedQuery {
    words: Vec<Clause>,
    /// What was searched for, where a word was misspelt.
    pub(crate) corrected: Option<String>,
}

impl ExpandedQuery {
    /// Takes a question apart; `None` if it has no words.
    pub(crate) fn read(
        typed: &str,
        searcher: &Searcher,
        fields: &Fields,
    ) -> Result<Option<Self>, SearchError> {
        // Whatever is no query is none of people's either.
        if query_parser::query(typed, fields)?.is_none() {
            return Ok(None);
        }
        let mut reader = QueryExpander { searcher, fields, analysis: Analysis::new() };
        reader.question(typed).map(Some).map_err(|error| SearchError::Engine(error.to_string()))
    }

    /// Returns how many words it has.
    pub(crate) fn len(&self) -> usize {
        self.words.len()
    }

    /// Returns the query for what has so many of the words.
    pub(crate) fn with(&self, required: usize) -> BooleanQuery {
        let words = self.words.iter().map(|word| (Occur::Should, word.box_clone())).collect();
        BooleanQuery::with_minimum_required_clauses(words, required)
    }
}

struct QueryExpander<'a> {
    searcher: &'a Searcher,
    fields: &'a Fields,
    analysis: Analysis,
}

impl QueryExpander<'_> {
    fn question(&mut self, typed: &str) -> tantivy::Result<ExpandedQuery> {
        let typed = analysis::composed(typed);
        let chunks: Vec<(&str, Vec<String>)> = typed
            .split_whitespace()
            .map(|chunk| (chunk, self.analysis.words(chunk)))
            .filter(|(_, parts)| !parts.is_empty())
            .collect();
        let all: Vec<&str> =
            chunks.iter().flat_map(|(_, parts)| parts).map(String::as_str).collect();
        let whole_name = self.named_by(&typed, EXACT_BOOST)?;
        let is_asked: Vec<bool> = all.iter().map(|word| !self.only_asks(word, &all)).collect();
        // Nothing but words that ask: then they are what is asked for.
        let has_content = is_asked.contains(&true);
        // In a question a word may be missing, so a short one is not bent into another.
        let asked = is_asked.iter().filter(|is_asked| **is_asked).count();
        let letters_min = if asked > 1 { CORRECTED_CHARS_MIN } else { 0 };
        let forms: Vec<Forms> =
            all.iter().map(|word| Forms::of(word, &mut self.analysis)).collect();
        let mut meant = Synonyms::known().meant(&forms).into_iter();
        let mut is_asked = is_asked.into_iter();
        let (mut words, mut said, mut is_corrected) = (Vec::new(), Vec::new(), false);
        for (chunk, parts) in &chunks {
            // An identifier among other words, unless it is a plain word or number itself.
            let own_name = if parts.len() > 1 { self.named_by(chunk, THERE)? } else { None };
            let name = whole_name.as_ref().or(own_name.as_ref());
            let mut all_parts: Vec<Clause> = Vec::new();
            for word in parts {
                let meant = meant.next().unwrap_or_default();
                let is_wanted = is_asked.next().unwrap_or(true) || !has_content;
                let is_long = word.chars().count() >= letters_min;
                let may_be_misspelt = is_wanted && is_long && meant.is_empty() && name.is_none();
                let nearest = if may_be_misspelt { self.nearest(word)? } else { None };
                let word = nearest.as_deref().unwrap_or(word);
                is_corrected |= nearest.is_some();
                said.push(word.to_owned());
                if is_wanted {
                    let there = if all_parts.is_empty() { THERE } else { 0.0 };
                    all_parts.push(self.word(word, &meant, there)?);
                }
            }
            // `GTFS-RT` is one thing.
            if all_parts.len() > 1 {
                all_parts = vec![Box::new(BooleanQuery::intersection(all_parts))];
            }
            if let Some(name) = name.filter(|_| !all_parts.is_empty()) {
                all_parts.push(name.box_clone());
                all_parts = vec![Box::new(BooleanQuery::union(all_parts))];
            }
            words.extend(all_parts);
        }
        Ok(ExpandedQuery { words, corrected: is_corrected.then(|| said.join(" ")) })
    }

    /// Returns the query for the entries that a text names exactly, if there are any.
    fn named_by(&self, text: &str, score: f32) -> tantivy::Result<Option<Clause>> {
        let named = query_parser::named_by(query_parser::exact_terms(text, self.fields), score);
        Ok((self.searcher.search(&*named, &Count)? > 0).then_some(named))
    }

    /// Returns whether a word only asks (`hur`, `many`) or joins others. Some English ones
    /// are things in Swedish (`is`, `by`), so the others decide which language it is.
    fn only_asks(&mut self, word: &str, question: &[&str]) -> bool {
        let mut empty = |word: &str| {
            let [swedish, english] = Synonyms::known().only_asks(word);
            let swedish = swedish || self.analysis.swedish(word).is_none();
            [swedish, english || self.analysis.english(word).is_none()]
        };
        match empty(word) {
            [true, _] => true,
            [false, false] => false,
            [false, true] => {
                let others: Vec<[bool; 2]> = question
                    .iter()
                    .filter(|other| **other != word)
                    .map(|other| empty(other))
                    .collect();
                let count = |wanted| others.iter().filter(|empty| **empty == wanted).count();
                count([false, true]) > count([true, false])
            }
        }
    }

    /// Returns the word that was meant, where nothing has the one that was typed.
    fn nearest(&mut self, word: &str) -> tantivy::Result<Option<String>> {
        if self.is_in_titles(word)? {
            return Ok(None);
        }
        let known = match query_parser::query(word, self.fields) {
            Ok(Some(query)) => self.searcher.search(&*query, &Count)? > 0,
            Ok(None) | Err(_) => true,
        };
        if known || Synonyms::known().is_place(word) {
            return Ok(None);
        }
        spelling::nearest(word, self.searcher, self.fields)
    }

    /// Returns the query for one word: as it stands, by other names, and by its parts. That
    /// it is `there` counts the same for all words.
    fn word(&mut self, word: &str, meant: &[&Synonym], there: f32) -> tantivy::Result<Clause> {
        let mut builder = Builder::new(self.fields);
        let mut ways = builder.ways(word);
        let is_title_word = self.is_in_titles(word)?;
        for other in meant {
            self.other_name(other, is_title_word, &mut ways);
        }
        if !is_title_word {
            ways.extend(self.with_its_vowel(word));
            ways.extend(self.parts(word)?);
        }
        let is_place = Synonyms::known().is_place(word);
        if is_place {
            for table in ["region", "kommun", "län"] {
                let stem = self.analysis.swedish(table).unwrap_or_default();
                ways.push(Alternative::term(self.fields.title.swedish, &stem, PER_REGION));
            }
        }
        let boost = if is_place { PLACE } else { 1.0 };
        Ok(Box::new(BoostQuery::new(Box::new(BlockDisMax::of(ways).plus(there / boost)), boost)))
    }

    /// Adds the ways to find what a word may be called as well.
    fn other_name(&mut self, other: &Synonym, is_title_word: bool, ways: &mut Vec<Alternative>) {
        let weight = match (other.is_same, is_title_word) {
            (true, _) => MEANT_SAME,
            (false, true) => MEANT_BESIDE,
            (false, false) => MEANT_INSTEAD,
        };
        let Fields { title, keyword, title_words, .. } = *self.fields;
        let stems = |stem: fn(&mut Analysis, &str) -> Option<String>, analysis: &mut Analysis| {
            let stems: Option<Vec<String>> =
                other.words.iter().map(|word| stem(analysis, word)).collect();
            stems.unwrap_or_default()
        };
        let swedish = stems(Analysis::swedish, &mut self.analysis);
        let english = stems(Analysis::english, &mut self.analysis);
        for (field, stems, boost) in [
            (title.swedish, &swedish, TITLE_BOOST),
            (title.english, &english, TITLE_BOOST),
            (keyword.swedish, &swedish, KEYWORD_BOOST),
            (keyword.english, &english, KEYWORD_BOOST),
        ] {
            ways.extend(together(field, stems, boost * weight));
        }
        if let [only] = swedish.as_slice()
            && only.chars().count() >= query_parser::ENDING_CHARS_MIN
        {
            ways.push(Alternative::beginning(title_words, only, weight));
        }
    }

    /// Returns whether a title has a word, however inflected.
    fn is_in_titles(&mut self, word: &str) -> tantivy::Result<bool> {
        let title = self.fields.title;
        for (field, stem) in [
            (title.swedish, self.analysis.swedish(word)),
            (title.english, self.analysis.english(word)),
        ] {
            let Some(stem) = stem else { continue };
            if self.searcher.doc_freq(&Term::from_field_text(field, &stem))? > 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Swedish words lose a vowel when they are inflected: `vattnet` is `vatten`, `cyklar`
    /// is `cykel`.
    fn with_its_vowel(&self, word: &str) -> Option<Alternative> {
        const ENDINGS: [&str; 8] = ["arna", "erna", "ets", "et", "en", "ar", "er", "or"];
        let bare = ENDINGS.iter().find_map(|ending| word.strip_suffix(ending))?;
        let last = bare.chars().next_back().filter(|last| "nrl".contains(*last))?;
        let begin = bare.strip_suffix(last)?;
        let is_lost = begin.chars().next_back().is_some_and(|before| !"aeiouyåäö".contains(before));
        let is_long = begin.chars().count() >= PART_CHARS_MIN;
        (is_lost && is_long).then(|| {
            Alternative::beginning(
                self.fields.title_words,
                &format!("{begin}e{last}"),
                MEANT_INSTEAD,
            )
        })
    }

    /// Takes a compound apart that no title has, by words that titles have: the last part
    /// says what it is, the first of what.
    fn parts(&mut self, word: &str) -> tantivy::Result<Option<Alternative>> {
        if word.chars().count() < COMPOUND_CHARS_MIN {
            return Ok(None);
        }
        let splits: Vec<usize> = word.char_indices().map(|(at, _)| at).collect();
        for at in splits.into_iter().skip(PART_CHARS_MIN) {
            let (first, last) = word.split_at(at);
            if last.chars().count() <= PART_CHARS_MIN {
                return Ok(None);
            }
            if !self.is_in_titles(last)? {
                continue;
            }
            let first = first.strip_suffix('s').unwrap_or(first);
            let parts = [(last, 0.5), (first, 0.3)].into_iter().filter_map(|(part, weight)| {
                let stem = self.analysis.swedish(part)?;
                Some(boosted(self.fields.title.swedish, &stem, TITLE_BOOST * weight))
            });
            return Ok(Some(Alternative::Scored(Box::new(BooleanQuery::union(parts.collect())))));
        }
        Ok(None)
    }
}

/// Returns the way to stems that stand in one field; `None` where there are none.
fn together(field: Field, stems: &[String], boost: f32) -> Option<Alternative> {
    let count = u16::try_from(stems.len()).ok()?;
    let each = boost / f32::from(count.max(1));
    let all = stems.iter().map(|stem| boosted(field, stem, each));
    match stems {
        [] => None,
        [only] => Some(Alternative::term(field, only, each)),
        _ => Some(Alternative::Scored(Box::new(BooleanQuery::intersection(all.collect())))),
    }
}

fn boosted(field: Field, stem: &str, boost: f32) -> Clause {
    let term = TermQuery::new(Term::from_field_text(field, stem), IndexRecordOption::WithFreqs);
    Box::new(BoostQuery::new(Box::new(term), boost))
}
