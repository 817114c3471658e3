//! Reads a natural-language question: finds its topic, its places, its cell values and its slips, and
//! makes the [`Clauses`] that [`crate::ranking`] scores.
//!
//! Invariant: an entry has all words only if it has each of them itself. A synonym, a part of a compound
//! or a table by region does not count.
//!
//! Queries from programs use [`query_parser::query`], which requires every word.

use tantivy::Searcher;
use tantivy::collector::Count;
use tantivy::query::{BooleanQuery, Query};

use crate::analysis::Analysis;
use crate::clauses::{Clauses, Form, WordForms};
use crate::dismax::BlockDisMax;
use crate::places::Place;
use crate::query_parser::{Builder, QUERY_BYTES_MAX, WORDS_MAX};
use crate::schema::Fields;
use crate::spelling::{Corrections, Speller};
use crate::synonyms::{Forms, Synonyms};
use crate::value_index::ValueIndex;
use crate::value_ranking::RankedValues;
use crate::vocabulary::{Vocabulary, Word};
use crate::{SearchError, analysis, places, query_parser, spelling, word_forms};

/// The strength of a match by an id, an IRI or an identifier. It outweighs any text.
const NAMED: f32 = 3.0;

type Clause = Box<dyn Query>;

/// A question that is ready to be ranked.
pub(crate) struct ExpandedQuery {
    pub(crate) clauses: Clauses,
    /// The text of each word in the clauses.
    pub(crate) topic: Vec<String>,
    pub(crate) values: RankedValues,
    pub(crate) corrections: Corrections,
}

impl ExpandedQuery {
    /// Expands a query. Returns `None` if it has no words.
    pub(crate) fn read(
        typed: &str,
        searcher: &Searcher,
        fields: &Fields,
        values: &ValueIndex,
    ) -> Result<Option<Self>, SearchError> {
        if typed.len() > QUERY_BYTES_MAX {
            return Err(SearchError::TooLong { bytes: typed.len() });
        }

        let vocabulary = Vocabulary { searcher, fields, analysis: Analysis::new() };
        let mut expander = QueryExpander { vocabulary, builder: Builder::new(fields) };
        let typed = analysis::composed(typed);
        let question = match expander.vocabulary.analysis.words(&typed).len() {
            0 => return Ok(None),
            1..=WORDS_MAX => expander.question(&typed, values),
            _ => {
                expander.rarest_words(&typed).and_then(|rarest| expander.question(&rarest, values))
            }
        };
        question.map(Some).map_err(|error| SearchError::Engine(error.to_string()))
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
    /// Shortens a question to the most words that are searched for. It keeps the rarest, in their order.
    fn rarest_words(&mut self, typed: &str) -> tantivy::Result<String> {
        let mut tokens = self.vocabulary.analysis.tokens(typed);
        tokens.sort_by(|(word, _), (other, _)| word.cmp(other));
        tokens.dedup_by(|(later, _), (first, _)| later == first);

        let mut words = Vec::new();
        for (word, range) in tokens {
            let is_empty = self.emptiness(&word).contains(&true);
            let entries = self.vocabulary.frequency(&word)?;
            words.push(((is_empty, entries == 0, entries, range.start), range));
        }
        words.sort_by_key(|(rarity, _)| *rarity);
        // Question words are searched for only if there are no others.
        let with_content = words.partition_point(|((is_empty, ..), _)| !is_empty);
        words.truncate(with_content.clamp(1, WORDS_MAX));

        words.sort_by_key(|(_, range)| range.start);
        let written = words.into_iter().filter_map(|(_, range)| typed.get(range));
        Ok(written.collect::<Vec<_>>().join(" "))
    }

    fn question(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<ExpandedQuery> {
        let Vocabulary { searcher, fields, .. } = self.vocabulary;
        let reading = self.read(typed, values)?;
        let whole_name = self.named_by(typed)?;
        let mut speller = Speller::new(searcher, fields);
        let mut topic = Vec::new();
        let mut forms = Vec::new();
        let mut as_typed = Vec::new();

        let mut words = reading.words.iter().enumerate();
        for chunk in typed.split_whitespace() {
            let count = self.vocabulary.analysis.words(chunk).len();
            // An identifier among other words, unless it is a plain word or number itself.
            let own_name = if count > 1 { self.named_by(chunk)? } else { None };
            let name = whole_name.as_ref().or(own_name.as_ref());
            let mut exact = Vec::new();
            for (position, word) in words.by_ref().take(count) {
                let in_values = || reading.values.ways(position, 1.0, fields);
                let is_unknown =
                    name.is_none() && in_values().is_empty() && self.is_unknown(word)?;
                let text = if is_unknown {
                    speller.correct(&word.text, reading.wanted == 1)?
                } else {
                    speller.keep(&word.text)
                };
                if !word.is_wanted {
                    continue;
                }

                let place = reading.places.iter().find(|place| place.phrase.contains(&position));
                let mut ways = in_values();
                ways.push(match place {
                    Some(place) if reading.has_topic && place.name.contains(&position) => {
                        places::as_typed(&text, fields)
                    }
                    _ => self.builder.as_typed(&text, reading.words.len() == 1),
                });
                exact.push(BlockDisMax::of(ways));

                if place.is_none() || !reading.has_topic {
                    let mut word_forms = self.forms(&text, word, place)?;
                    word_forms.related.push(Form::Fixed(Box::new(BlockDisMax::of(in_values()))));
                    word_forms.related.extend(name.map(|name| Form::Fixed(name.box_clone())));
                    forms.push(word_forms);
                    topic.push(text);
                }
            }
            as_typed.extend(chunk_clause(exact, name));
        }

        let clauses = Clauses {
            words: forms,
            place: self.place_clauses(&reading),
            as_typed: Box::new(BooleanQuery::intersection(as_typed)),
            is_one_name: typed.split_whitespace().nth(1).is_none(),
        };
        Ok(ExpandedQuery { clauses, topic, values: reading.values, corrections: speller.finish() })
    }

    fn read(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<Reading> {
        let tokens = self.vocabulary.analysis.tokens(typed);
        let question: Vec<&str> = tokens.iter().map(|(word, _)| word.as_str()).collect();
        let forms: Vec<Forms> =
            question.iter().map(|word| Forms::of(word, &mut self.vocabulary.analysis)).collect();

        let mut words = Vec::new();
        for ((text, range), meant) in tokens.iter().zip(Synonyms::known().meant(&forms)) {
            let written = typed.get(range.clone()).unwrap_or_default();
            words.push(Word {
                text: text.clone(),
                meant,
                is_wanted: !self.is_question_word(text, &question),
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

    /// Returns the entries from or about the places of a question that also has a topic, and those about a
    /// wider area.
    fn place_clauses(&mut self, reading: &Reading) -> Vec<Form> {
        if reading.places.is_empty() || !reading.has_topic {
            return Vec::new();
        }

        let fields = self.vocabulary.fields;
        let mut local = Vec::new();
        let mut wider = Vec::new();
        for place in &reading.places {
            local.extend(place.ways(fields));
            for position in place.name.clone() {
                local.extend(reading.values.ways(position, places::RELATED, fields));
            }
            wider.extend(place.wider_ways(&mut self.vocabulary));
        }
        [local, wider].map(|ways| Form::Fixed(Box::new(BlockDisMax::of(ways)))).into()
    }

    /// Returns the query for the entries that a text names exactly, if there are any.
    fn named_by(&self, text: &str) -> tantivy::Result<Option<Clause>> {
        let Vocabulary { searcher, fields, .. } = self.vocabulary;
        let named = query_parser::named_by(query_parser::exact_terms(text, fields), NAMED);
        Ok((searcher.search(&*named, &Count)? > 0).then_some(named))
    }

    /// Returns whether a word is a question word or a stop word, in Swedish and in English.
    fn emptiness(&mut self, word: &str) -> [bool; 2] {
        let analysis = &mut self.vocabulary.analysis;
        let [swedish, english] = Synonyms::known().is_question_word(word);
        [swedish || analysis.swedish(word).is_none(), english || analysis.english(word).is_none()]
    }

    /// Returns whether a word is a question word (`hur`, `many`) or a stop word. Some English ones
    /// are Swedish nouns (`is`, `by`), so the other words determine the language.
    fn is_question_word(&mut self, word: &str, question: &[&str]) -> bool {
        match self.emptiness(word) {
            [true, _] => true,
            [false, false] => false,
            [false, true] => {
                let others: Vec<[bool; 2]> = question
                    .iter()
                    .filter(|other| **other != word)
                    .map(|other| self.emptiness(other))
                    .collect();
                let count = |wanted| others.iter().filter(|empty| **empty == wanted).count();
                count([false, true]) > count([true, false])
            }
        }
    }

    /// Returns whether a word is searched for, and neither the index nor the word lists have it.
    fn is_unknown(&mut self, word: &Word) -> tantivy::Result<bool> {
        if !word.is_wanted
            || word.is_place
            || !word.meant.is_empty()
            || self.vocabulary.frequency(&word.text)? > 0
        {
            return Ok(false);
        }
        Ok(!spelling::has_hits(&word.text, self.vocabulary.searcher, self.vocabulary.fields)?)
    }

    /// Returns the forms of a word, which is searched for as `text`.
    fn forms(
        &mut self,
        text: &str,
        word: &Word,
        place: Option<&Place>,
    ) -> tantivy::Result<WordForms> {
        let related = match place {
            Some(place) => {
                let ways =
                    [place.ways(self.vocabulary.fields), place.wider_ways(&mut self.vocabulary)];
                ways.map(|ways| Form::Fixed(Box::new(BlockDisMax::of(ways)))).into()
            }
            None => word_forms::related(text, &word.meant, &mut self.vocabulary)?,
        };
        Ok(WordForms { typed: word_forms::as_typed(text, &mut self.vocabulary), related })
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
