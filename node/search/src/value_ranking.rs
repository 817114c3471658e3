//! Decides which of the values that overlap a question count, and how much.
//!
//! A name, such as `Norrviken`, outweighs any title. An ordinary word, such as `Bibliotek` in a
//! ledger's accounts, counts less than any description: a word is ordinary if it is in a title or
//! has synonyms.
//!
//! Invariant: a single ordinary word inside a longer value never matches in a longer question.

use core::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::id::EntityId;
use tantivy::Term;
use tantivy::query::Query;

use crate::dismax::Alternative;
use crate::query_parser::any_of;
use crate::schema::Fields;
use crate::value_index::{Extent, Overlap, Probe, ValueIndex, ValueMatch};
use crate::vocabulary::{Familiarity, Vocabulary, Word};

/// The strength of each word of a match, in percent. A word in a title has about 75.
const NAME: u8 = 100;
const LIKELY_NAME: u8 = 60;
const WORDS_OF_NAME: u8 = 50;
const INFLECTED_TITLE_WORD: u8 = 25;
const WORD_OF_NAME: u8 = 20;
const ORDINARY: u8 = 10;

/// A shorter word of a longer value does not match by itself.
const PART_LETTERS_MIN: usize = 3;

/// How many sets of a question's words are looked up in titles. Further ones count as ordinary.
const SETS_MAX: usize = 24;

/// How many values a hit shows, and in how many files each is listed.
const SHOWN_MAX: usize = 3;

/// The values that match a question, with their scores: by dataset, the best first.
#[derive(Debug, Default)]
pub(crate) struct RankedValues(BTreeMap<EntityId, Vec<(u8, Overlap)>>);

impl RankedValues {
    pub(crate) fn find(
        index: &ValueIndex,
        words: &[Word],
        vocabulary: &mut Vocabulary<'_>,
    ) -> tantivy::Result<Self> {
        let mut ranked = Self::default();
        if index.is_empty() {
            return Ok(ranked);
        }

        let mut overlaps = index.overlaps(&probes_for(words, vocabulary));
        // The lookups in titles are limited, so the best overlaps get them first.
        overlaps.sort_by_key(|overlap| (overlap.extent, Reverse(overlap.names.count_ones())));

        let is_alone = words.iter().filter(|word| word.is_wanted).count() == 1;
        let mut familiarities: BTreeMap<u64, Familiarity> = BTreeMap::new();
        for overlap in overlaps {
            let names = words_in_set(words, overlap.names);
            if familiarities.len() < SETS_MAX && !familiarities.contains_key(&overlap.names) {
                familiarities.insert(overlap.names, vocabulary.familiarity(&names)?);
            }
            let familiarity =
                familiarities.get(&overlap.names).copied().unwrap_or(Familiarity::Ordinary);
            if let Some(score) = score(overlap.extent, &names, familiarity, is_alone) {
                ranked.0.entry(overlap.dataset).or_default().push((score, overlap));
            }
        }

        for matches in ranked.0.values_mut() {
            matches.sort_by_key(|(score, overlap)| {
                let total_score = (u32::from(*score) + 1) * overlap.names.count_ones();
                (Reverse(total_score), overlap.extent, Reverse(overlap.rows))
            });
        }
        Ok(ranked)
    }

    /// Returns the alternatives that match the word at `position` in cell values, with strengths
    /// of at most `strength_max`.
    pub(crate) fn alternatives(
        &self,
        position: usize,
        strength_max: f32,
        fields: &Fields,
    ) -> Vec<Alternative> {
        let word_bit = if position < 64 { 1_u64 << position } else { 0 };
        let mut datasets_by_score: BTreeMap<u8, Vec<Term>> = BTreeMap::new();
        for (dataset, matches) in &self.0 {
            let scores = matches.iter().filter(|(_, overlap)| overlap.words & word_bit != 0);
            if let Some(percent) = scores.map(|(percent, _)| *percent).max() {
                datasets_by_score.entry(percent).or_default().push(id_term(dataset, fields));
            }
        }
        let to_alternative = |(percent, ids): (u8, Vec<Term>)| {
            Alternative::any_of(ids, strength_max.min(f32::from(percent) / 100.0))
        };
        datasets_by_score.into_iter().map(to_alternative).collect()
    }

    /// Returns the query for the datasets with any matching value, if there are some.
    pub(crate) fn datasets_query(&self, fields: &Fields) -> Option<Box<dyn Query>> {
        let ids: Vec<Term> = self.0.keys().map(|dataset| id_term(dataset, fields)).collect();
        (!ids.is_empty()).then(|| any_of(ids, 0.0))
    }

    /// Returns the best values of a dataset, without those that a better one makes redundant.
    pub(crate) fn of(&self, dataset: &EntityId) -> Vec<ValueMatch> {
        let matches = self.0.get(dataset).into_iter().flatten().map(|(_, overlap)| overlap);
        let mut better_matches: BTreeSet<(u64, Extent)> = BTreeSet::new();
        let not_redundant = matches.filter(|overlap| {
            let key = (overlap.names, overlap.extent);
            let is_redundant = better_matches.iter().any(|&(names, extent)| {
                let has_same_names_or_more = overlap.names & !names == 0;
                (names, extent) != key && has_same_names_or_more
            });
            if !is_redundant {
                better_matches.insert(key);
            }
            !is_redundant
        });

        // The files of one table have the same values, which must not displace the others.
        let mut files_by_value: BTreeMap<String, usize> = BTreeMap::new();
        let is_within_limits = |found: &ValueMatch| {
            if files_by_value.len() >= SHOWN_MAX && !files_by_value.contains_key(&found.value) {
                return false;
            }
            let files = files_by_value.entry(found.value.clone()).or_default();
            *files += 1;
            *files <= SHOWN_MAX
        };
        not_redundant.filter_map(Overlap::to_match).filter(is_within_limits).collect()
    }
}

fn probes_for(words: &[Word], vocabulary: &mut Vocabulary<'_>) -> Vec<Probe> {
    let probes = words.iter().enumerate().map(|(position, word)| {
        let is_last = position + 1 == words.len();
        Probe::new(&word.text, word.is_wanted, is_last, &mut vocabulary.analysis)
    });
    probes.collect()
}

/// Returns the words whose positions have a bit in `set`.
fn words_in_set(words: &[Word], set: u64) -> Vec<&Word> {
    let members = (0..u64::BITS).zip(words).filter(|(position, _)| set & (1_u64 << position) != 0);
    members.map(|(_, word)| word).collect()
}

fn id_term(dataset: &EntityId, fields: &Fields) -> Term {
    Term::from_field_bytes(fields.id, dataset.as_bytes())
}

/// Returns the score of a value that has these words of a question, or `None` if it is no match.
fn score(
    extent: Extent,
    matched_words: &[&Word],
    familiarity: Familiarity,
    is_alone: bool,
) -> Option<u8> {
    match (extent, matched_words, familiarity) {
        (Extent::Part, [word], _) => {
            let letters = word.text.chars().filter(|c| c.is_alphabetic()).count();
            let may_match =
                letters >= PART_LETTERS_MIN && word.synonyms.is_empty() && !word.is_place;
            match familiarity {
                Familiarity::Unknown => may_match.then_some(WORD_OF_NAME),
                _ => (may_match && is_alone).then_some(ORDINARY),
            }
        }
        (Extent::Part, _, Familiarity::Unknown) => Some(WORDS_OF_NAME),
        // In a sentence, a word that no title has may just as well be a verb or an adjective.
        (Extent::Exact, [word], Familiarity::Unknown) if !is_alone && !word.is_capitalised => {
            Some(LIKELY_NAME)
        }
        (Extent::Exact, _, Familiarity::Unknown) => Some(NAME),
        (Extent::Inflected, _, Familiarity::Unknown) => Some(LIKELY_NAME),
        (Extent::Exact, [_], Familiarity::Inflected) => Some(INFLECTED_TITLE_WORD),
        _ => Some(ORDINARY),
    }
}
