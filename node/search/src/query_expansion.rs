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
use crate::dismax::{Alternative, BlockDisMax};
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
        let typed = analysis::compose_diacritics(typed);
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
struct ParsedQuestion {
    words: Vec<Word>,
    places: Vec<Place>,
    values: RankedValues,
    /// How many words are wanted.
    wanted_count: usize,
    /// Whether a wanted word is outside the names of places.
    has_topic: bool,
}

/// The order in which the words of an overlong question are kept, the lowest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct WordPriority {
    is_filler: bool,
    is_unknown: bool,
    /// How many entries have the word.
    entries: u64,
    offset: usize,
}

/// The languages in which a word is a question word or a stop word.
#[derive(Clone, Copy)]
struct FillerLanguages {
    swedish: bool,
    english: bool,
}

/// One word of a question, in its context.
#[derive(Clone, Copy)]
struct WordInQuestion<'a> {
    question: &'a ParsedQuestion,
    position: usize,
    word: &'a Word,
    /// The query for the entries whose identifier it is part of.
    exact_name: Option<&'a Clause>,
}

impl WordInQuestion<'_> {
    /// Returns the place whose name it belongs to.
    fn place(&self) -> Option<&Place> {
        self.question.places.iter().find(|place| place.phrase.contains(&self.position))
    }

    /// Returns the alternatives that match it in cell values.
    fn in_cells(&self, fields: &Fields) -> Vec<Alternative> {
        self.question.values.alternatives(self.position, 1.0, fields)
    }
}

impl QueryExpander<'_> {
    /// Shortens a question to the most words that are searched for. It keeps the rarest, in their order.
    fn rarest_words(&mut self, typed: &str) -> tantivy::Result<String> {
        let mut tokens = self.vocabulary.analysis.tokens(typed);
        tokens.sort_by(|(word, _), (other, _)| word.cmp(other));
        tokens.dedup_by(|(later, _), (first, _)| later == first);

        let mut words = Vec::new();
        for (word, range) in tokens {
            let filler = self.filler_languages(&word);
            let entries = self.vocabulary.document_frequency(&word)?;
            let priority = WordPriority {
                is_filler: filler.swedish || filler.english,
                is_unknown: entries == 0,
                entries,
                offset: range.start,
            };
            words.push((priority, range));
        }
        words.sort_by_key(|(priority, _)| *priority);

        // Question words are searched for only if there are no others.
        let content_word_count = words.partition_point(|(priority, _)| !priority.is_filler);
        words.truncate(content_word_count.clamp(1, WORDS_MAX));

        words.sort_by_key(|(_, range)| range.start);
        let written = words.into_iter().filter_map(|(_, range)| typed.get(range));
        Ok(written.collect::<Vec<_>>().join(" "))
    }

    fn question(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<ExpandedQuery> {
        let parsed = self.parse(typed, values)?;
        let named_by_question = self.exact_name_query(typed)?;
        let mut speller = Speller::new(self.vocabulary.searcher, self.vocabulary.fields);
        let mut topic = Vec::new();
        let mut topic_forms = Vec::new();
        let mut chunks_as_typed = Vec::new();

        // A chunk between two spaces may have several words, as `GTFS-RT` does.
        let mut words = parsed.words.iter().enumerate();
        for chunk in typed.split_whitespace() {
            let word_count = self.vocabulary.analysis.words(chunk).len();
            // A chunk may be an identifier, unless it is a plain word or number.
            let named_by_chunk = if word_count > 1 { self.exact_name_query(chunk)? } else { None };
            let exact_name = named_by_question.as_ref().or(named_by_chunk.as_ref());

            let mut words_as_typed = Vec::new();
            for (position, word) in words.by_ref().take(word_count) {
                let context = WordInQuestion { question: &parsed, position, word, exact_name };
                let text = self.spell(context, &mut speller)?;
                if !word.is_wanted {
                    continue;
                }
                words_as_typed.push(self.as_typed_query(&text, context));

                // A place is the topic only in a question that has no other.
                if context.place().is_none() || !parsed.has_topic {
                    topic_forms.push(self.word_forms(&text, context)?);
                    topic.push(text);
                }
            }
            chunks_as_typed.extend(chunk_clause(words_as_typed, exact_name));
        }

        let clauses = Clauses {
            words: topic_forms,
            place: self.place_clauses(&parsed),
            as_typed: Box::new(BooleanQuery::intersection(chunks_as_typed)),
            is_one_name: typed.split_whitespace().nth(1).is_none(),
        };
        Ok(ExpandedQuery { clauses, topic, values: parsed.values, corrections: speller.finish() })
    }

    /// Returns the text to search for: the word itself, or its correction if it matches nothing.
    fn spell(
        &mut self,
        context: WordInQuestion<'_>,
        speller: &mut Speller<'_>,
    ) -> tantivy::Result<String> {
        let word = context.word;
        let is_name_or_cell_value =
            context.exact_name.is_some() || !context.in_cells(self.vocabulary.fields).is_empty();
        if is_name_or_cell_value || !self.is_unknown(word)? {
            return Ok(speller.keep(&word.text));
        }

        let is_alone = context.question.wanted_count == 1;
        speller.correct(&word.text, is_alone)
    }

    /// Returns the query for the entries that have a word itself, which is searched for as `text`.
    fn as_typed_query(&mut self, text: &str, context: WordInQuestion<'_>) -> BlockDisMax {
        let fields = self.vocabulary.fields;
        let is_place_name =
            context.place().is_some_and(|place| place.name.contains(&context.position));

        let mut alternatives = context.in_cells(fields);
        if is_place_name && context.question.has_topic {
            alternatives.push(places::as_typed(text, fields));
        } else {
            let is_alone = context.question.words.len() == 1;
            alternatives.push(self.builder.as_typed(text, is_alone));
        }
        BlockDisMax::of(alternatives)
    }

    fn parse(&mut self, typed: &str, values: &ValueIndex) -> tantivy::Result<ParsedQuestion> {
        let tokens = self.vocabulary.analysis.tokens(typed);
        let word_texts: Vec<&str> = tokens.iter().map(|(word, _)| word.as_str()).collect();
        let forms: Vec<Forms> =
            word_texts.iter().map(|word| Forms::of(word, &mut self.vocabulary.analysis)).collect();

        let mut words = Vec::new();
        for ((text, range), synonyms) in
            tokens.iter().zip(Synonyms::known().synonyms_by_word(&forms))
        {
            let written = typed.get(range.clone()).unwrap_or_default();
            words.push(Word {
                text: text.clone(),
                synonyms,
                is_wanted: !self.is_question_word(text, &word_texts),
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

        Ok(ParsedQuestion {
            values: RankedValues::find(values, &words, &mut self.vocabulary)?,
            wanted_count: words.iter().filter(|word| word.is_wanted).count(),
            has_topic: words.iter().any(|word| word.is_wanted && !word.is_place),
            words,
            places,
        })
    }

    /// Returns the entries from or about the places of a question that also has a topic, and those about a
    /// wider area.
    fn place_clauses(&mut self, parsed: &ParsedQuestion) -> Vec<Form> {
        if parsed.places.is_empty() || !parsed.has_topic {
            return Vec::new();
        }

        let fields = self.vocabulary.fields;
        let mut local = Vec::new();
        let mut wider = Vec::new();
        for place in &parsed.places {
            local.extend(place.alternatives(fields));
            for position in place.name.clone() {
                local.extend(parsed.values.alternatives(position, places::RELATED, fields));
            }
            wider.extend(place.wider_alternatives(&mut self.vocabulary));
        }
        [local, wider]
            .map(|alternatives| Form::Fixed(Box::new(BlockDisMax::of(alternatives))))
            .into()
    }

    /// Returns the query for the entries that a text names exactly, if there are any.
    fn exact_name_query(&self, text: &str) -> tantivy::Result<Option<Clause>> {
        let Vocabulary { searcher, fields, .. } = self.vocabulary;
        let named = query_parser::named_by(query_parser::exact_terms(text, fields), NAMED);
        Ok((searcher.search(&*named, &Count)? > 0).then_some(named))
    }

    /// Returns whether a word is a question word or a stop word, in Swedish and in English.
    fn filler_languages(&mut self, word: &str) -> FillerLanguages {
        let analysis = &mut self.vocabulary.analysis;
        let [swedish, english] = Synonyms::known().is_question_word(word);
        FillerLanguages {
            swedish: swedish || analysis.swedish_stem(word).is_none(),
            english: english || analysis.english_stem(word).is_none(),
        }
    }

    /// Returns whether a word is a question word (`hur`, `many`) or a stop word. Some English ones
    /// are Swedish nouns (`is`, `by`), so the other words determine the language.
    fn is_question_word(&mut self, word: &str, question: &[&str]) -> bool {
        let filler = self.filler_languages(word);
        if filler.swedish {
            return true;
        }
        if !filler.english {
            return false;
        }

        // It may be a Swedish noun, such as `is`, so the other words determine the language.
        let mut only_english_count = 0;
        let mut only_swedish_count = 0;
        for other_word in question.iter().filter(|other| **other != word) {
            let filler = self.filler_languages(other_word);
            only_english_count += usize::from(filler.english && !filler.swedish);
            only_swedish_count += usize::from(filler.swedish && !filler.english);
        }
        only_english_count > only_swedish_count
    }

    /// Returns whether a word is searched for, and neither the index nor the word lists have it.
    fn is_unknown(&mut self, word: &Word) -> tantivy::Result<bool> {
        let is_in_word_lists = word.is_place || !word.synonyms.is_empty();
        if !word.is_wanted
            || is_in_word_lists
            || self.vocabulary.document_frequency(&word.text)? > 0
        {
            return Ok(false);
        }
        Ok(!spelling::has_hits(&word.text, self.vocabulary.searcher, self.vocabulary.fields)?)
    }

    /// Returns the forms of a word, which is searched for as `text`.
    fn word_forms(
        &mut self,
        text: &str,
        context: WordInQuestion<'_>,
    ) -> tantivy::Result<WordForms> {
        let fields = self.vocabulary.fields;
        let best_of = |alternatives| Form::Fixed(Box::new(BlockDisMax::of(alternatives)));

        let mut related = match context.place() {
            Some(place) => vec![
                best_of(place.alternatives(fields)),
                best_of(place.wider_alternatives(&mut self.vocabulary)),
            ],
            None => word_forms::related(text, &context.word.synonyms, &mut self.vocabulary)?,
        };
        related.push(best_of(context.in_cells(fields)));
        related.extend(context.exact_name.map(|name| Form::Fixed(name.box_clone())));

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
