//! Evaluates clauses once, for several queries that require different numbers of them.
//!
//! Invariant: hits and scores are those of a Boolean query with a minimum of matching clauses. It takes
//! five bytes for each indexed entry, however many clauses there are.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tantivy::index::SegmentId;
use tantivy::query::{EnableScoring, Explanation, Query, Scorer, Weight};
use tantivy::{DocId, DocSet, Score, Searcher, SegmentReader, TERMINATED};

/// A query for the entries that match at least `required` clauses. Its clones share their work.
#[derive(Clone)]
pub(crate) struct Counted {
    clauses: Arc<[Box<dyn Weight>]>,
    segments: Arc<Mutex<HashMap<SegmentId, Arc<Matches>>>>,
    required: u8,
}

/// How many clauses each entry of a segment matches, and the sum of their scores.
struct Matches {
    counts: Vec<u8>,
    scores: Vec<Score>,
    total: u32,
}

impl Counted {
    pub(crate) fn new(clauses: &[Box<dyn Query>], searcher: &Searcher) -> tantivy::Result<Self> {
        let scoring = EnableScoring::enabled_from_searcher(searcher);
        let clauses = clauses.iter().map(|it| it.weight(scoring)).collect::<Result<_, _>>()?;
        Ok(Self { clauses, segments: Arc::default(), required: 1 })
    }

    pub(crate) fn len(&self) -> usize {
        self.clauses.len()
    }

    pub(crate) fn at_least(&self, required: usize) -> Box<dyn Query> {
        Box::new(Self { required: required.max(1).try_into().unwrap_or(u8::MAX), ..self.clone() })
    }

    fn matches(&self, segment: &SegmentReader) -> tantivy::Result<Arc<Matches>> {
        if let Some(known) = self.segments.lock().get(&segment.segment_id()) {
            return Ok(Arc::clone(known));
        }
        let entries = segment.max_doc() as usize;
        let mut all = Matches { counts: vec![0; entries], scores: vec![0.0; entries], total: 0 };
        for clause in &*self.clauses {
            clause.for_each(segment, &mut |doc, score| {
                let slots = all.counts.get_mut(doc as usize).zip(all.scores.get_mut(doc as usize));
                if let Some((count, sum)) = slots {
                    all.total += u32::from(*count == 0);
                    (*count, *sum) = (count.saturating_add(1), *sum + score);
                }
            })?;
        }
        let all = Arc::new(all);
        self.segments.lock().insert(segment.segment_id(), Arc::clone(&all));
        Ok(all)
    }
}

impl core::fmt::Debug for Counted {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "{} of {} clauses", self.required, self.len())
    }
}

impl Query for Counted {
    fn weight(&self, _: EnableScoring<'_>) -> tantivy::Result<Box<dyn Weight>> {
        Ok(Box::new(self.clone()))
    }
}

impl Weight for Counted {
    fn scorer(&self, segment: &SegmentReader, boost: Score) -> tantivy::Result<Box<dyn Scorer>> {
        let mut scorer = CountedScorer {
            matches: self.matches(segment)?,
            required: self.required,
            boost,
            doc: 0,
        };
        scorer.seek(0);
        Ok(Box::new(scorer))
    }

    fn explain(&self, segment: &SegmentReader, doc: DocId) -> tantivy::Result<Explanation> {
        crate::dismax::explain(self, segment, doc)
    }
}

struct CountedScorer {
    matches: Arc<Matches>,
    required: u8,
    boost: Score,
    doc: DocId,
}

impl DocSet for CountedScorer {
    fn advance(&mut self) -> DocId {
        self.seek(self.doc + 1)
    }

    fn seek(&mut self, target: DocId) -> DocId {
        let first = target.max(self.doc);
        let counts = self.matches.counts.get(first as usize..).unwrap_or_default();
        let is_hit = |count: &u8| *count >= self.required;
        // Without an early exit, a chunk is tested with vector instructions.
        let has_hit = |chunk: &[u8; 16]| chunk.iter().fold(false, |any, it| any | is_hit(it));
        let empty = 16 * counts.as_chunks().0.iter().take_while(|it| !has_hit(it)).count();
        let passed = counts.iter().skip(empty).position(is_hit).map(|it| empty + it);
        self.doc = passed.and_then(|it| u32::try_from(it).ok()).map_or(TERMINATED, |it| first + it);
        self.doc
    }

    fn doc(&self) -> DocId {
        self.doc
    }

    fn size_hint(&self) -> u32 {
        self.matches.total
    }
}

impl Scorer for CountedScorer {
    fn score(&mut self) -> Score {
        self.matches.scores.get(self.doc as usize).map_or(0.0, |score| score * self.boost)
    }
}
