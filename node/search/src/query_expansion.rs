//! Query expansion for natural-language searches: adds synonyms, translations, the parts of
//! compounds, places and cell values, and allows partial matches.
//!
//! Titles rarely use the searcher's words: "hur många bor i Umeå" should find "Folkmängd efter
//! region". Each word is therefore also searched by its catalogue synonyms, and if few entries
//! match all the words, those that match most of them follow.
//!
//! Invariants:
//! - An entry has all words only if it has each of them itself. A synonym, a part of a compound or
//!   a table by region does not count. Such entries are always hits, and rank first.
//! - A place ranks the entries on the topic. An entry that has only the place follows them.
//!
//! Queries from programs use [`query_parser::query`], which requires every word.

use tantivy::collector::Count;
use tantivy::query::{BooleanQuery, BoostQuery, ConstScoreQuery, Occur, Query, TermQuery};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{Searcher, Term};

use crate::analysis::Analysis;
use crate::counted::Counted;
use crate::dismax::{Alternative, BlockDisMax};
use crate::places::Place;
use crate::query_parser::{Builder, ENDING_CHARS_MIN, EXACT_BOOST, KEYWORD_BOOST, TITLE_BOOST};
use crate::schema::Fields;
use crate::synonyms::{Forms, Kinship, Synonym, Synonyms};
use crate::value_index::ValueIndex;
use crate::value_ranking::RankedValues;
use crate::vocabulary::{Vocabulary, Word};
use crate::{SearchError, analysis, compounds, places, query_parser, spelling};

/// With this many hits, entries that lack a word are left out.
pub(crate) const ENOUGH: u64 = 20;

/// The bonus of an entry that has all words. No other entry can score this much.
pub(crate) const ALL_WORDS: f32 = 16_384.0;

/// The score for matching a word at all, so that two middling words outrank a rare one.
const MATCH_BONUS: f32 = 10.0;

/// The weight of a synonym if titles have the word itself, if they do not, and if it means the
/// same. Rare words weigh much, so with more a rare synonym would outrank the typed word.
const SYNONYM_WITH_WORD: f32 = 0.4;
const SYNONYM_WITHOUT_WORD: f32 = 0.9;
const SYNONYM_EXACT: f32 = 0.8;

/// The score of a Swedish translation within a compound, before its weight.
const TRANSLATION_WITHIN: f32 = 8.0;

/// Shorter words of a question are not corrected, because too many words are near them.
const CORRECTED_CHARS_MIN: usize = 6;

/// The shortest start of a word before a vowel that inflection has removed.
const ROOT_CHARS_MIN: usize = 3;

type Clause = Box<dyn Query>;

/// The clauses of an expanded query.
pub(crate) struct ExpandedQuery {
    /// The words that name the topic, each with its alternatives.
    topics: Counted,
    place: Option<PlaceClauses>,
    /// Every word, without alternatives.
    as_typed: Counted,
    /// The datasets with a value that the question names. They are hits whatever else they lack.
    named: Option<Clause>,
    pub(crate) values: RankedValues,
    /// The question as it was searched for, if a word was misspelt.
    pub(crate) corrected: Option<String>,
}

/// The places in a question that also has a topic.
struct PlaceClauses {
    /// The entries that are from or about one of them.
    local: BlockDisMax,
    /// Those, and the entries about a wider area.
    covering: Counted,
}

impl ExpandedQuery {
    /// Expands a query. Returns `None` if it has no words.
    pub(crate) fn read(
        typed: &str,
        searcher: &Searcher,
        fields: &Fields,
        values: &ValueIndex,
    ) -> Result<Option<Self>, SearchError> {
        // This also enforces the limits on its length.
        if query_parser::query(typed, fields)?.is_none() {
            return Ok(None);
        }
        let vocabulary = Vocabulary { searcher, fields, analysis: Analysis::new() };
        let question = QueryExpander { vocabulary, builder: Builder::new(fields) }
            .question(&analysis::composed(typed), values);
        question.map(Some).map_err(|error| SearchError::Engine(error.to_string()))
    }

    /// Returns the strictest level. Each level has the hits of those above it.
    pub(crate) fn levels(&self) -> usize {
        self.topics.len() + if self.place.is_some() { 2 } else { 0 }
    }

    /// Returns the query for the entries that have all words.
    pub(crate) fn with_all_words(&self) -> Clause {
        Box::new(ConstScoreQuery::new(self.as_typed.at_least(1), ALL_WORDS))
    }

    /// Returns the query of a level, which is the number of words that a hit must match. With a
    /// place, the top level also requires that, and at level 1 the place is enough.
    pub(crate) fn at(&self, level: usize) -> Clause {
        let mut ways = vec![match &self.place {
            None => self.on_topic(level, Occur::Should),
            Some(_) if level == self.levels() => self.on_topic(self.topics.len(), Occur::Must),
            Some(_) => self.on_topic(level.saturating_sub(1).max(1), Occur::Should),
        }];
        if let Some(place) = self.place.as_ref().filter(|_| level == 1) {
            ways.push(Box::new(ConstScoreQuery::new(Box::new(place.local.clone()), 1.0)));
        }
        if self.place.is_some() && level == self.levels() {
            // The words of a place's name may be in different fields.
            ways.push(Box::new(ConstScoreQuery::new(self.with_all_words(), 1.0)));
        }
        if let Some(named) = self.named.as_ref().filter(|_| level > 1) {
            let both = vec![named.box_clone(), self.on_topic(1, Occur::Should)];
            ways.push(Box::new(BooleanQuery::intersection(both)));
        }
        let hits = match <[Clause; 1]>::try_from(ways) {
            Ok([only]) => only,
            Err(ways) => Box::new(BlockDisMax::of(ways.into_iter().map(Alternative::Scored))),
        };
        Box::new(BooleanQuery::new(vec![
            (Occur::Must, hits),
            (Occur::Should, self.with_all_words()),
        ]))
    }

    fn on_topic(&self, required: usize, place: Occur) -> Clause {
        let words = self.topics.at_least(required);
        let Some(PlaceClauses { covering, .. }) = &self.place else { return words };
        Box::new(BooleanQuery::new(vec![(Occur::Must, words), (place, covering.at_least(1))]))
    }
}

struct QueryExpander<'a> {
    vocabulary: Vocabulary<'a>,
    builder: Builder<'a>,
}

/// The analysis of a question, from which its clauses are built.
struct Reading {
    words: Vec<Word>,
    places: Vec<Place>,
    values: RankedValues,
    /// How many words are wanted.
    wanted: usize,
    /// Whether a wanted word is outside the names of places.
    has_topic: bool,
}

impl QueryExpander<'_> {
    fn question(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<ExpandedQuery> {
        let (fields, reading) = (self.vocabulary.fields, self.read(typed, values)?);
        let whole_name = self.named_by(typed, EXACT_BOOST)?;
        let (mut topics, mut as_typed, mut searched) = (Vec::new(), Vec::new(), Vec::new());
        let mut words = reading.words.iter().enumerate();
        for chunk in typed.split_whitespace() {
            let count = self.vocabulary.analysis.words(chunk).len();
            // An identifier among other words, unless it is a plain word or number itself.
            let own_name = if count > 1 { self.named_by(chunk, MATCH_BONUS)? } else { None };
            let name = whole_name.as_ref().or(own_name.as_ref());
            let (mut expanded, mut exact) = (Vec::new(), Vec::new());
            for (position, word) in words.by_ref().take(count) {
                let in_values = || reading.values.ways(position, u8::MAX, fields);
                let may_be_misspelt = name.is_none() && in_values().is_empty();
                let nearest = if may_be_misspelt { self.nearest(word, &reading)? } else { None };
                let text = nearest.unwrap_or_else(|| word.text.clone());
                let place = reading.places.iter().find(|place| place.phrase.contains(&position));
                if word.is_wanted {
                    let mut ways = match place.filter(|it| it.name.contains(&position)) {
                        Some(_) if reading.has_topic => vec![places::as_typed(&text, fields)],
                        _ => vec![self.builder.as_typed(&text, reading.words.len() == 1)],
                    };
                    ways.extend(in_values());
                    exact.push(BlockDisMax::of(ways));
                }
                if word.is_wanted && (place.is_none() || !reading.has_topic) {
                    let mut ways = self.ways(&text, &word.meant, place)?;
                    ways.extend(in_values());
                    let there = if expanded.is_empty() { MATCH_BONUS } else { 0.0 };
                    expanded.push(BlockDisMax::of(ways).plus(there));
                }
                searched.push(text);
            }
            topics.extend(chunk_clause(expanded, name));
            as_typed.extend(chunk_clause(exact, name));
        }
        let is_corrected = searched.iter().ne(reading.words.iter().map(|word| &word.text));
        let searcher = self.vocabulary.searcher;
        Ok(ExpandedQuery {
            topics: Counted::new(&topics, searcher)?,
            place: self.place_clauses(&reading)?,
            as_typed: Counted::new(&[Box::new(BooleanQuery::intersection(as_typed))], searcher)?,
            named: reading.values.named(fields),
            values: reading.values,
            corrected: is_corrected.then(|| searched.join(" ")),
        })
    }

    fn read(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<Reading> {
        let tokens = self.vocabulary.analysis.tokens(typed);
        let all: Vec<&str> = tokens.iter().map(|(word, _)| word.as_str()).collect();
        let forms: Vec<Forms> =
            all.iter().map(|word| Forms::of(word, &mut self.vocabulary.analysis)).collect();
        let mut words = Vec::new();
        for ((text, range), meant) in tokens.iter().zip(Synonyms::known().meant(&forms)) {
            let written = typed.get(range.clone()).unwrap_or_default();
            words.push(Word {
                text: text.clone(),
                meant,
                is_wanted: !self.is_question_word(text, &all),
                is_capitalised: written.starts_with(char::is_uppercase),
                is_place: false,
            });
        }
        let places = places::find(&words, &self.vocabulary)?;
        // If there are only question words, they are the search terms.
        let has_content = !places.is_empty() || words.iter().any(|word| word.is_wanted);
        for (position, word) in words.iter_mut().enumerate() {
            word.is_place = places.iter().any(|place| place.phrase.contains(&position));
            word.is_wanted |= word.is_place || !has_content;
            // `in` is also a Swedish word, but not before a place.
            if word.text == "in" && places.iter().any(|place| place.phrase.start == position + 1) {
                word.is_wanted = false;
            }
        }
        Ok(Reading {
            values: RankedValues::find(values, &words, &mut self.vocabulary)?,
            wanted: words.iter().filter(|word| word.is_wanted).count(),
            has_topic: words.iter().any(|word| word.is_wanted && !word.is_place),
            words,
            places,
        })
    }

    fn place_clauses(&mut self, reading: &Reading) -> tantivy::Result<Option<PlaceClauses>> {
        if reading.places.is_empty() || !reading.has_topic {
            return Ok(None);
        }
        let fields = self.vocabulary.fields;
        let (mut local, mut wider) = (Vec::new(), Vec::new());
        for place in &reading.places {
            local.extend(place.ways(fields));
            for position in place.name.clone() {
                local.extend(reading.values.ways(position, places::RELATED, fields));
            }
            wider.extend(place.wider_ways(&mut self.vocabulary));
        }
        let local = BlockDisMax::of(local);
        wider.push(Alternative::Scored(Box::new(local.clone())));
        let covering = Box::new(BlockDisMax::of(wider).plus(MATCH_BONUS));
        Ok(Some(PlaceClauses {
            local,
            covering: Counted::new(&[covering], self.vocabulary.searcher)?,
        }))
    }

    /// Returns the query for the entries that a text names exactly, if there are any.
    fn named_by(&self, text: &str, score: f32) -> tantivy::Result<Option<Clause>> {
        let Vocabulary { searcher, fields, .. } = self.vocabulary;
        let named = query_parser::named_by(query_parser::exact_terms(text, fields), score);
        Ok((searcher.search(&*named, &Count)? > 0).then_some(named))
    }

    /// Returns whether a word is a question word (`hur`, `many`) or a stop word. Some English ones
    /// are Swedish nouns (`is`, `by`), so the other words determine the language.
    fn is_question_word(&mut self, word: &str, question: &[&str]) -> bool {
        let analysis = &mut self.vocabulary.analysis;
        let mut empty = |word: &str| {
            let [swedish, english] = Synonyms::known().is_question_word(word);
            let swedish = swedish || analysis.swedish(word).is_none();
            [swedish, english || analysis.english(word).is_none()]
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

    /// Returns the nearest indexed word, if the typed one matches nothing.
    fn nearest(&mut self, word: &Word, reading: &Reading) -> tantivy::Result<Option<String>> {
        // A query with several words still matches without one of them, so short words are not
        // corrected.
        let is_short = reading.wanted > 1 && word.text.chars().count() < CORRECTED_CHARS_MIN;
        if !word.is_wanted
            || word.is_place
            || is_short
            || !word.meant.is_empty()
            || self.vocabulary.is_in_titles(&word.text)?
        {
            return Ok(None);
        }
        let Vocabulary { searcher, fields, .. } = self.vocabulary;
        let is_known = spelling::has_hits(&word.text, searcher, fields)?;
        if is_known { Ok(None) } else { spelling::nearest(&word.text, searcher, fields) }
    }

    /// Returns the alternatives for a word: as typed, by its synonyms, and by its parts.
    fn ways(
        &mut self,
        word: &str,
        meant: &[&Synonym],
        place: Option<&Place>,
    ) -> tantivy::Result<Vec<Alternative>> {
        let mut ways = self.builder.ways(word);
        if let Some(place) = place {
            ways.extend(place.ways(self.vocabulary.fields));
            ways.extend(place.wider_ways(&mut self.vocabulary));
            return Ok(ways);
        }
        let is_title_word = self.vocabulary.is_in_titles(word)?;
        for other in meant {
            self.add_synonym(other, is_title_word, &mut ways);
        }
        if !is_title_word {
            ways.extend(self.with_restored_vowel(word));
        }
        ways.extend(compounds::ways(
            word,
            (is_title_word, !meant.is_empty()),
            &mut self.vocabulary,
        )?);
        Ok(ways)
    }

    /// Adds the alternatives for a synonym or translation of a word.
    fn add_synonym(&mut self, other: &Synonym, is_title_word: bool, ways: &mut Vec<Alternative>) {
        let weight = match (other.kinship, is_title_word) {
            (Kinship::Same, _) => SYNONYM_EXACT,
            (_, true) => SYNONYM_WITH_WORD,
            (_, false) => SYNONYM_WITHOUT_WORD,
        };
        let Fields { title, keyword, body, title_words, endings, .. } = *self.vocabulary.fields;
        let mut stems = |stem: fn(&mut Analysis, &str) -> Option<String>, unless: Kinship| {
            let stems: Option<Vec<String>> =
                other.words.iter().map(|word| stem(&mut self.vocabulary.analysis, word)).collect();
            stems.filter(|_| other.kinship != unless).unwrap_or_default()
        };
        let swedish = stems(Analysis::swedish, Kinship::InEnglish);
        let english = stems(Analysis::english, Kinship::InSwedish);
        for (field, stems, boost) in [
            (title.swedish, &swedish, TITLE_BOOST),
            (title.english, &english, TITLE_BOOST),
            (keyword.swedish, &swedish, KEYWORD_BOOST),
            (keyword.english, &english, KEYWORD_BOOST),
        ] {
            ways.extend(together(field, stems, boost * weight));
        }
        let [only] = swedish.as_slice() else { return };
        let is_long = only.chars().count() >= ENDING_CHARS_MIN;
        if other.kinship == Kinship::InSwedish {
            ways.push(Alternative::term(body.swedish, only, weight));
            if is_long {
                let score = TRANSLATION_WITHIN * weight;
                ways.push(Alternative::beginning(title_words, only, score));
                let ending = other.words.first().and_then(|it| self.vocabulary.analysis.ending(it));
                let ending = ending.filter(|it| it.chars().count() >= ENDING_CHARS_MIN);
                ways.extend(ending.map(|it| Alternative::beginning(endings, &it, score)));
            }
        } else if is_long {
            ways.push(Alternative::beginning(title_words, only, weight));
        }
    }

    /// Matches the base form of a Swedish word that has lost a vowel through inflection: `vatten`
    /// for `vattnet`, and `cykel` for `cyklar`.
    fn with_restored_vowel(&self, word: &str) -> Option<Alternative> {
        const ENDINGS: [&str; 8] = ["arna", "erna", "ets", "et", "en", "ar", "er", "or"];
        let bare = ENDINGS.iter().find_map(|ending| word.strip_suffix(ending))?;
        let last = bare.chars().next_back().filter(|last| "nrl".contains(*last))?;
        let begin = bare.strip_suffix(last)?;
        let is_lost = begin.chars().next_back().is_some_and(|before| !"aeiouyåäö".contains(before));
        let is_long = begin.chars().count() >= ROOT_CHARS_MIN;
        let field = self.vocabulary.fields.title_words;
        (is_lost && is_long).then(|| {
            Alternative::beginning(field, &format!("{begin}e{last}"), SYNONYM_WITHOUT_WORD)
        })
    }
}

/// Returns the query for the words between two spaces, as in `GTFS-RT`, or for the entries that
/// they name.
fn chunk_clause(words: Vec<BlockDisMax>, name: Option<&Clause>) -> Option<Clause> {
    let mut all: Vec<Clause> = words.into_iter().map(|word| Box::new(word) as Clause).collect();
    let all: Clause =
        if all.len() > 1 { Box::new(BooleanQuery::intersection(all)) } else { all.pop()? };
    Some(match name {
        Some(name) => Box::new(BooleanQuery::union(vec![all, name.box_clone()])),
        None => all,
    })
}

/// Returns the alternative that matches all these stems in one field, or `None` if there are none.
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
