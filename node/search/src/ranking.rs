//! Ranks the entries that match a question, and cuts off the weak tail.
//!
//! A word scores by the best of its forms, such as its stem or a synonym. An entry scores the sum of its
//! words.
//!
//! Invariants:
//! - Entries that have all words are always hits, and rank first.
//! - An entry with the rarest word is cut off only by better entries that have that word too.
//! - Entries that have only common words are left unscored only if none of them can be a hit. See Turtle
//!   and Flood, "Query evaluation: strategies and optimizations" (1995).

use std::collections::HashMap;
use std::sync::Arc;

use tantivy::index::SegmentId;
use tantivy::query::{EnableScoring, Explanation, Query, Scorer, Weight};
use tantivy::{DocId, DocSet, Score, Searcher, SegmentReader, TERMINATED};

use crate::bits::Bits;
use crate::bm25f::{Bm25f, segments};
use crate::clauses::{Clauses, FoundWord, SCORE_MIN};
use crate::shortlist::{Entry, Shortlist, add_weighted};

/// The bonus of an entry that has all words. No other entry scores this much.
pub(crate) const ALL_WORDS: Score = 1_024.0;

/// An entry with less than this share of the best score is in the weak tail.
const SHARE_OF_BEST_MIN: Score = 0.5;

/// This many of the best entries are hits however weak they are, so that a reader has a page to judge.
const FIRST_PAGE: usize = 10;

/// How one entry matches.
#[derive(Debug, Clone, Copy)]
struct Candidate {
    entry: Entry,
    score: Score,
    has_rarest_word: bool,
    has_all_words: bool,
}

/// The entries that match one question.
pub(crate) struct Ranking<'a> {
    index: Bm25f<'a>,
    words: Vec<FoundWord<'a>>,
    place: FoundWord<'a>,
    is_one_name: bool,
    with_rarest_word: Bits,
    with_all_words: Bits,
}

impl<'a> Ranking<'a> {
    pub(crate) fn new(clauses: &'a Clauses, index: Bm25f<'a>) -> tantivy::Result<Self> {
        let words = clauses.words.iter().map(|word| FoundWord::new(word, &index));
        let words = words.collect::<tantivy::Result<Vec<_>>>()?;
        let matched = words.iter().filter(|word| !word.is_unmatched());
        let rarest =
            matched.map(|word| &word.with_first_form).min_by_key(|entries| entries.count());
        Ok(Self {
            place: FoundWord::place(&clauses.place, &index)?,
            is_one_name: clauses.is_one_name,
            with_rarest_word: rarest.cloned().unwrap_or_default(),
            with_all_words: index.entries_of(&index.run_query(&*clauses.as_typed)?),
            words,
            index,
        })
    }

    /// Returns the indexes of the words that no entry matches in any form.
    pub(crate) fn unmatched(&self) -> impl Iterator<Item = usize> {
        self.words.iter().enumerate().filter(|(_, it)| it.is_unmatched()).map(|(index, _)| index)
    }

    /// Returns the entries that are good enough beside the best of `rivals`, or of all entries.
    /// `fills_page` adds the weak ones that belong to the first page.
    pub(crate) fn hits(
        &self,
        rivals: Option<&dyn Query>,
        fills_page: bool,
    ) -> tantivy::Result<RankedHits> {
        let rivals = match rivals {
            Some(query) => Some(self.index.entries_of(&self.index.run_query(query)?)),
            None => None,
        };
        let cut_for = |candidates: &[Candidate]| {
            let is_rival = |candidate: &&Candidate| {
                rivals.as_ref().is_none_or(|rivals| rivals.contains(candidate.entry))
            };
            Cut::among(candidates.iter().filter(is_rival), fills_page)
        };

        // If most entries must be scored anyway, a first attempt would save nothing.
        let (likely, all) = self.likely_and_all_entries();
        if likely.count() < all.count() / 2 {
            let candidates = self.score(&likely)?;
            let cut = cut_for(&candidates);
            let common_scores = self.words.iter().map(FoundWord::common_score_max);
            // The other entries need no scores if even the best of them would be cut off.
            let unscored_max = common_scores.fold(SCORE_MIN, Score::max);
            if cut.excludes_score(unscored_max) {
                return Ok(RankedHits::new(&candidates, &cut, self.index.searcher));
            }
        }
        let candidates = self.score(&all)?;
        Ok(RankedHits::new(&candidates, &cut_for(&candidates), self.index.searcher))
    }

    /// Returns the entries that are likely to be hits, and all that match. An unlikely entry has only the
    /// place, or only the common forms of one word.
    fn likely_and_all_entries(&self) -> (Bits, Bits) {
        let mut likely = self.with_all_words.clone();
        likely.union_with(&self.with_rarest_word);
        let mut all = self.place.with_any_form.clone();
        for word in &self.words {
            // So far, `all` has the entries with the place or with an earlier word.
            let mut with_two_matches = word.with_any_form.clone();
            with_two_matches.intersect_with(&all);
            likely.union_with(&with_two_matches);
            likely.union_with(&word.with_rare_form);
            all.union_with(&word.with_any_form);
        }
        all.union_with(&likely);
        (likely, all)
    }

    /// Scores some entries, and returns them in order.
    fn score(&self, entries: &Bits) -> tantivy::Result<Vec<Candidate>> {
        let shortlist = Shortlist::new(entries);
        let mut topic_scores = shortlist.zero_scores();
        let mut lacks_part_of_name = vec![false; topic_scores.len()];
        for word in &self.words {
            let scores = word.scores(&shortlist, &self.index)?;
            add_weighted(&mut topic_scores, &scores, 1.0);
            if self.is_one_name {
                for (lacks, score) in lacks_part_of_name.iter_mut().zip(scores) {
                    *lacks |= score == 0.0;
                }
            }
        }

        // A place ranks the entries on the topic. An entry that has only the place follows them.
        let place_scores = self.place.scores(&shortlist, &self.index)?;
        let scores = topic_scores.into_iter().zip(place_scores).zip(lacks_part_of_name);
        let candidates = entries.iter_from(0).zip(scores).map(
            |(entry, ((topic_score, place_score), lacks_part))| {
                let is_on_topic = topic_score > 0.0 && !lacks_part;
                self.candidate(entry, is_on_topic, topic_score + place_score)
            },
        );
        Ok(candidates.collect())
    }

    fn candidate(&self, entry: Entry, is_on_topic: bool, total_score: Score) -> Candidate {
        let is_in_place = self.place.with_first_form.contains(entry);
        let off_topic_score = if is_in_place { SCORE_MIN / 2.0 } else { 0.0 };
        Candidate {
            entry,
            score: if is_on_topic { total_score } else { off_topic_score },
            has_rarest_word: is_on_topic && self.with_rarest_word.contains(entry),
            has_all_words: self.with_all_words.contains(entry),
        }
    }
}

impl Candidate {
    /// Returns the score by which hits are ordered.
    fn rank(&self) -> Score {
        let bonus = if self.has_all_words { ALL_WORDS } else { 0.0 };
        // This leaves room for the advantage of the node's own agency.
        bonus + self.score.min(ALL_WORDS / 2.0)
    }
}

/// The line between the hits and the weak tail.
struct Cut {
    score_min: Score,
    with_rarest_word_min: Score,
    /// The rank of the best entry after the first page. Entries that tie with it are all left out,
    /// because there may be thousands.
    rank_after_page: Score,
}

impl Cut {
    fn among<'a>(rivals: impl IntoIterator<Item = &'a Candidate>, fills_page: bool) -> Self {
        let mut best = 0.0;
        let mut best_with_rarest_word = 0.0;
        // The highest ranks so far, the lowest first.
        let mut top_ranks = [0.0; FIRST_PAGE + 1];

        for rival in rivals {
            if rival.score > best {
                best = rival.score;
            }
            if rival.has_rarest_word && rival.score > best_with_rarest_word {
                best_with_rarest_word = rival.score;
            }
            if rival.rank() > top_ranks[0] && rival.score > 0.0 {
                top_ranks[0] = rival.rank();
                top_ranks.sort_unstable_by(Score::total_cmp);
            }
        }

        Self {
            score_min: best * SHARE_OF_BEST_MIN,
            with_rarest_word_min: best_with_rarest_word * SHARE_OF_BEST_MIN,
            rank_after_page: if fills_page { top_ranks[0] } else { Score::MAX },
        }
    }

    /// Returns whether an entry with this score is cut off, if it lacks the rarest word.
    fn excludes_score(&self, score: Score) -> bool {
        score < self.score_min && score <= self.rank_after_page
    }

    fn keeps(&self, candidate: &Candidate) -> bool {
        let score_min =
            if candidate.has_rarest_word { self.with_rarest_word_min } else { self.score_min };
        candidate.has_all_words
            || candidate.rank() > self.rank_after_page
            || (candidate.score >= score_min && candidate.score > 0.0)
    }
}

/// The hits of a ranking, as a query for the snapshot that it was made in.
#[derive(Debug, Clone)]
pub(crate) struct RankedHits(Arc<HashMap<SegmentId, SegmentHits>>);

type SegmentHits = Arc<[(DocId, Score)]>;

impl RankedHits {
    fn new(candidates: &[Candidate], cut: &Cut, searcher: &Searcher) -> Self {
        let mut hits = candidates.iter().filter(|it| cut.keeps(it)).peekable();
        let by_segment = segments(searcher).map(|(first, segment)| {
            let end = first + segment.max_doc();
            let own = core::iter::from_fn(|| hits.next_if(|it| it.entry < end));
            (segment.segment_id(), own.map(|it| (it.entry - first, it.rank())).collect())
        });
        Self(Arc::new(by_segment.collect()))
    }
}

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
