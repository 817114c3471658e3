//! Ranks the entries that match a question, and cuts off the weak tail.
//!
//! A word scores by the best of its forms, such as its stem or a synonym. An entry scores the sum of its
//! words.
//!
//! Invariants:
//! - Entries that have all words are always hits, and rank first.
//! - No form counts as rarer than the word itself, so a rare synonym does not outrank the typed word.
//! - An entry with the rarest word is cut off only by better entries that have that word too.

use std::collections::HashMap;
use std::sync::Arc;

use tantivy::index::SegmentId;
use tantivy::query::{EnableScoring, Explanation, Query, Scorer, Weight};
use tantivy::{DocId, DocSet, Score, Searcher, SegmentReader, TERMINATED, Term};

use crate::bm25f::{Bm25f, Entry, Matches, segments};
use crate::dismax::Reach;

/// The bonus of an entry that has all words. No other entry scores this much.
pub(crate) const ALL_WORDS: Score = 1_024.0;

/// An entry with less than this share of the best score is in the weak tail.
const SHARE_OF_BEST_MIN: Score = 0.5;

/// This many of the best entries are hits however weak they are, so that a reader has a page to judge.
const FIRST_PAGE: usize = 10;

/// How much a related form gains from being rarer than the commonest of them. They stand for the same
/// word, so `inhabitants` should hardly outrank `population`.
const OWN_RARITY: Score = 0.25;

/// The score of an entry that matches without any weight, as by its place alone.
const LEAST: Score = 1e-3;

/// The terms by which a word is indexed.
pub(crate) type Terms = Vec<(Term, Reach)>;

/// One way in which a word can match.
#[derive(Debug)]
pub(crate) enum Form {
    /// Text that has all these words, with a weight of at most 1.
    Text(Vec<Terms>, Score),
    /// The hits of a query, whose scores are the strengths of their matches.
    Fixed(Box<dyn Query>),
}

impl Form {
    pub(crate) fn word(terms: Terms, weight: Score) -> Self {
        Self::Text(vec![terms], weight)
    }

    fn matches(&self, index: &mut Bm25f<'_>) -> tantivy::Result<Matches> {
        let (words, weight) = match self {
            Self::Fixed(query) => return index.of_query(&**query),
            Self::Text(words, weight) => (words, weight),
        };
        let Some((first, others)) = words.split_first() else { return Ok(Vec::new()) };

        let mut matches = index.of_terms(first)?;
        for terms in others {
            let other: HashMap<Entry, Score> = index.of_terms(terms)?.into_iter().collect();
            matches.retain_mut(|(entry, strength)| {
                other.get(entry).inspect(|it| *strength = strength.min(**it)).is_some()
            });
        }
        for (_, strength) in &mut matches {
            *strength *= weight;
        }
        Ok(matches)
    }
}

/// The ways in which one word of a question can match.
pub(crate) struct WordForms {
    /// The word as it is typed. The first form is the whole word, in any inflection.
    pub(crate) typed: Vec<Form>,
    /// Its synonyms and parts, and the values, places and identifiers that it names.
    pub(crate) related: Vec<Form>,
}

/// The clauses that a ranking is made from.
pub(crate) struct Clauses {
    /// The words of the topic.
    pub(crate) words: Vec<WordForms>,
    /// The entries from or about the question's place, and those about a wider area.
    pub(crate) place: Option<[Box<dyn Query>; 2]>,
    /// The entries that have all words as they were typed.
    pub(crate) as_typed: Box<dyn Query>,
    /// Whether the words are one name, such as `GTFS-RT`, of which a part is no match.
    pub(crate) is_one_name: bool,
}

/// How one entry matches.
#[derive(Debug, Clone, Copy, Default)]
struct Candidate {
    score: Score,
    /// The last word that it matches, counted from 1, and that word's share of the score.
    last_word: u8,
    of_last_word: Score,
    words: u8,
    has_rarest_word: bool,
    has_all_words: bool,
}

/// The scores of all entries for one question.
pub(crate) struct Ranking {
    candidates: Vec<Candidate>,
    /// The words that no entry matches in any form, by their indexes.
    pub(crate) unmatched: Vec<usize>,
}

impl Ranking {
    pub(crate) fn new(clauses: &Clauses, index: &mut Bm25f<'_>) -> tantivy::Result<Self> {
        let mut ranking =
            Self { candidates: vec![Candidate::default(); index.entries()], unmatched: Vec::new() };
        let mut rarest: Option<Matches> = None;
        for (number, forms) in (1..=u8::MAX).zip(&clauses.words) {
            match ranking.add_word(number, forms, index)? {
                None => ranking.unmatched.push(usize::from(number - 1)),
                Some(matches)
                    if rarest.as_ref().is_none_or(|other| matches.len() < other.len()) =>
                {
                    rarest = Some(matches);
                }
                Some(_) => {}
            }
        }
        ranking
            .update(&rarest.unwrap_or_default(), |candidate, _| candidate.has_rarest_word = true);

        if clauses.is_one_name {
            let partial = ranking
                .candidates
                .iter_mut()
                .filter(|it| usize::from(it.words) < clauses.words.len());
            partial.for_each(|candidate| *candidate = Candidate::default());
        }
        if let Some([local, wider]) = &clauses.place {
            ranking.add_place(&index.of_query(&**local)?, &index.of_query(&**wider)?, index);
        }
        ranking.update(&index.of_query(&*clauses.as_typed)?, |candidate, _| {
            candidate.has_all_words = true;
        });
        Ok(ranking)
    }

    fn update(&mut self, matches: &Matches, mut change: impl FnMut(&mut Candidate, Score)) {
        for (entry, strength) in matches {
            if let Some(candidate) = self.candidates.get_mut(*entry) {
                change(candidate, *strength);
            }
        }
    }

    /// Adds a word's scores. Returns the matches of its first form that has any.
    fn add_word(
        &mut self,
        number: u8,
        word: &WordForms,
        index: &mut Bm25f<'_>,
    ) -> tantivy::Result<Option<Matches>> {
        let mut find = |forms: &[Form]| -> tantivy::Result<Vec<Matches>> {
            forms.iter().map(|form| form.matches(index)).collect()
        };
        let typed = find(&word.typed)?;
        let related = find(&word.related)?;

        let with_word = typed.first().map_or(0, Vec::len);
        let rarity_of = |matches: &Matches| index.rarity(matches.len().max(with_word));
        let mut add = |matches: &Matches, rarity: Score| {
            self.update(matches, |candidate, strength| {
                candidate.raise(number, (rarity * strength).max(LEAST));
            });
        };
        for matches in &typed {
            add(matches, rarity_of(matches));
        }
        let commonest = related.iter().map(rarity_of).fold(Score::MAX, Score::min);
        for matches in &related {
            add(matches, commonest + (rarity_of(matches) - commonest) * OWN_RARITY);
        }
        Ok(typed.into_iter().chain(related).find(|matches| !matches.is_empty()))
    }

    /// A place ranks the entries on the topic. An entry that has only the place follows them.
    fn add_place(&mut self, local: &Matches, wider: &Matches, index: &Bm25f<'_>) {
        let rarity = index.rarity(local.len());
        for matches in [local, wider] {
            self.update(matches, |candidate, strength| {
                if candidate.words > 0 {
                    candidate.raise(u8::MAX, rarity * strength);
                }
            });
        }
        self.update(local, |candidate, _| candidate.score = candidate.score.max(LEAST / 2.0));
    }

    /// Returns the entries that are good enough beside the best of `rivals`, or of all entries.
    /// `fills_page` adds the weak ones that belong to the first page.
    pub(crate) fn hits(
        &self,
        rivals: Option<&Matches>,
        fills_page: bool,
        searcher: &Searcher,
    ) -> RankedHits {
        let mut rivals: Vec<&Candidate> = match rivals {
            Some(rivals) => rivals
                .iter()
                .filter_map(|(entry, _)| self.candidates.get(*entry))
                .filter(|it| it.score > 0.0)
                .collect(),
            None => self.candidates.iter().filter(|it| it.score > 0.0).collect(),
        };
        let least = |is_rival: fn(&Candidate) -> bool| {
            let scores = rivals.iter().filter(|it| is_rival(it)).map(|it| it.score);
            scores.fold(0.0, Score::max) * SHARE_OF_BEST_MIN
        };
        let score_min = least(|_| true);
        let with_rarest_min = least(|candidate| candidate.has_rarest_word);

        // Entries that tie for the last place are all left out, because there may be thousands.
        let mut after_page = Score::MAX;
        if fills_page {
            let order = |one: &&Candidate, other: &&Candidate| other.rank().total_cmp(&one.rank());
            after_page = if rivals.len() > FIRST_PAGE {
                rivals.select_nth_unstable_by(FIRST_PAGE, order).1.rank()
            } else {
                0.0
            };
        }

        let is_hit = |candidate: &Candidate| {
            let least = if candidate.has_rarest_word { with_rarest_min } else { score_min };
            candidate.has_all_words
                || candidate.rank() > after_page
                || (candidate.score > 0.0 && candidate.score >= least)
        };
        let by_segment = segments(searcher).map(|(first, segment)| {
            let candidates = (0..segment.max_doc()).zip(self.candidates.iter().skip(first));
            let hits = candidates.filter(|(_, it)| is_hit(it)).map(|(doc, it)| (doc, it.rank()));
            (segment.segment_id(), hits.collect())
        });
        RankedHits(Arc::new(by_segment.collect()))
    }
}

impl Candidate {
    /// Keeps the best score of a word's forms.
    fn raise(&mut self, word: u8, score: Score) {
        if self.last_word != word {
            self.last_word = word;
            self.of_last_word = 0.0;
            self.words = self.words.saturating_add(1);
        }
        if score > self.of_last_word {
            self.score += score - self.of_last_word;
            self.of_last_word = score;
        }
    }

    /// Returns the score by which hits are ordered.
    fn rank(&self) -> Score {
        let bonus = if self.has_all_words { ALL_WORDS } else { 0.0 };
        // This leaves room for the advantage of the node's own agency.
        bonus + self.score.min(ALL_WORDS / 2.0)
    }
}

/// The hits of a ranking, as a query for the snapshot that it was made in.
#[derive(Debug, Clone)]
pub(crate) struct RankedHits(Arc<HashMap<SegmentId, SegmentHits>>);

type SegmentHits = Arc<[(DocId, Score)]>;

impl Query for RankedHits {
    fn weight(&self, _: EnableScoring<'_>) -> tantivy::Result<Box<dyn Weight>> {
        Ok(Box::new(self.clone()))
    }
}

impl Weight for RankedHits {
    fn scorer(&self, segment: &SegmentReader, boost: Score) -> tantivy::Result<Box<dyn Scorer>> {
        let hits = self.0.get(&segment.segment_id()).cloned().unwrap_or_default();
        Ok(Box::new(HitScorer { hits, position: 0, boost }))
    }

    fn explain(&self, segment: &SegmentReader, doc: DocId) -> tantivy::Result<Explanation> {
        crate::dismax::explain(self, segment, doc)
    }
}

struct HitScorer {
    hits: SegmentHits,
    position: usize,
    boost: Score,
}

impl DocSet for HitScorer {
    fn advance(&mut self) -> DocId {
        self.position += 1;
        self.doc()
    }

    fn doc(&self) -> DocId {
        self.hits.get(self.position).map_or(TERMINATED, |(doc, _)| *doc)
    }

    fn size_hint(&self) -> u32 {
        u32::try_from(self.hits.len()).unwrap_or(u32::MAX)
    }
}

impl Scorer for HitScorer {
    fn score(&mut self) -> Score {
        self.hits.get(self.position).map_or(0.0, |(_, score)| score * self.boost)
    }
}
