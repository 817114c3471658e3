//! A fast disjunction-max query, which scores a word by the best of its alternative matches.
//!
//! Invariant: hits and scores equal those of the engine's `DisjunctionMaxQuery`. That query makes
//! three dynamic calls per alternative and entry, and a word has fourteen alternatives. This one
//! reads each alternative's entries a block at a time, in index order.

use std::sync::Arc;

use tantivy::fieldnorm::FieldNormReader;
use tantivy::postings::{BlockSegmentPostings, TermInfo};
use tantivy::query::{
    Bm25Weight, ConstScorer, EmptyScorer, EnableScoring, Explanation, Query, Scorer, Weight,
};
use tantivy::schema::{Field, IndexRecordOption};
use tantivy::{DocId, DocSet, Score, SegmentReader, TERMINATED, TantivyError, Term};

use crate::bits::Bits;

/// The weight of the alternatives other than the best, so that a word that matches in two fields
/// scores a little more than in one.
const TIE_BREAKER: Score = 0.1;

/// How many consecutive entries are scored together. The window takes 16 kB per word.
const WINDOW: DocId = 2_048;

/// How many hits of an alternative are read at a time: one of the engine's posting blocks.
const BLOCK: usize = 128;

/// One way in which a word can match.
#[derive(Debug)]
pub(crate) enum Alternative {
    /// A term of a field with frequencies, scored by BM25 times this boost.
    Term(Term, Score),
    /// Any term with this prefix, with a constant score.
    Beginning(Term, Score),
    /// Any of these terms or prefixes, with a constant score. This is several times faster than
    /// BM25.
    Present(Vec<(Term, Reach)>, Score),
    /// A query that computes its own scores.
    Scored(Box<dyn Query>),
}

/// Whether a term matches exactly or as a prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    Exact,
    Prefix,
}

impl Alternative {
    pub(crate) fn term(field: Field, text: &str, boost: Score) -> Self {
        Self::Term(Term::from_field_text(field, text), boost)
    }

    pub(crate) fn prefix(field: Field, text: &str, score: Score) -> Self {
        Self::Beginning(Term::from_field_text(field, text), score)
    }

    /// The engine's `TermSetQuery` finds the same, but compiles an automaton for every search.
    pub(crate) fn any_of(terms: impl IntoIterator<Item = Term>, score: Score) -> Self {
        Self::Present(terms.into_iter().map(|term| (term, Reach::Exact)).collect(), score)
    }

    fn to_weight(&self, scoring: EnableScoring<'_>) -> tantivy::Result<AlternativeWeight> {
        Ok(match self {
            Self::Term(term, boost) => {
                let bm25 = match scoring {
                    EnableScoring::Enabled { statistics_provider, .. } => {
                        Bm25Weight::for_terms(statistics_provider, core::slice::from_ref(term))?
                    }
                    // The scores are unused, so any weight works.
                    EnableScoring::Disabled { .. } => Bm25Weight::for_one_term(1, 1, 1.0),
                };
                AlternativeWeight::Term(term.clone(), bm25, *boost)
            }
            Self::Beginning(term, score) => {
                AlternativeWeight::Constant(vec![(term.clone(), Reach::Prefix)], *score)
            }
            Self::Present(terms, score) => AlternativeWeight::Constant(terms.clone(), *score),
            Self::Scored(query) => AlternativeWeight::Scored(query.weight(scoring)?),
        })
    }
}

/// A query that matches if any of its alternatives does.
#[derive(Debug, Clone)]
pub(crate) struct BlockDisMax {
    alternatives: Arc<[Alternative]>,
}

impl BlockDisMax {
    pub(crate) fn of(alternatives: impl IntoIterator<Item = Alternative>) -> Self {
        Self { alternatives: alternatives.into_iter().collect() }
    }
}

impl Query for BlockDisMax {
    fn weight(&self, scoring: EnableScoring<'_>) -> tantivy::Result<Box<dyn Weight>> {
        let alternatives =
            self.alternatives.iter().map(|alternative| alternative.to_weight(scoring));
        Ok(Box::new(BlockDisMaxWeight {
            alternatives: alternatives.collect::<tantivy::Result<_>>()?,
        }))
    }
}

/// An [`Alternative`] bound to the statistics of one searcher.
enum AlternativeWeight {
    Term(Term, Bm25Weight, Score),
    Constant(Vec<(Term, Reach)>, Score),
    Scored(Box<dyn Weight>),
}

impl AlternativeWeight {
    fn open(
        &self,
        segment: &SegmentReader,
        boost: Score,
    ) -> tantivy::Result<Option<AlternativeScorer>> {
        Ok(Some(match self {
            Self::Term(term, bm25, term_boost) => {
                let index = segment.inverted_index(term.field())?;
                let postings = index.read_block_postings(term, IndexRecordOption::WithFreqs)?;
                let Some(postings) = postings else { return Ok(None) };
                let lengths = segment.get_fieldnorms_reader(term.field())?;
                AlternativeScorer::Term(
                    Box::new(postings),
                    lengths,
                    bm25.boost_by(boost * term_boost),
                )
            }
            Self::Constant(terms, score) => {
                let Some(hits) = docs_with_any_term(terms, segment)? else { return Ok(None) };
                AlternativeScorer::Constant(hits, boost * score)
            }
            Self::Scored(weight) => AlternativeScorer::Scored(weight.scorer(segment, boost)?),
        }))
    }
}

/// Returns the entries that have any of these terms, or `None` if the segment has none of the
/// terms.
fn docs_with_any_term(
    wanted: &[(Term, Reach)],
    segment: &SegmentReader,
) -> tantivy::Result<Option<Bits>> {
    let mut hits = None;
    for (term, reach) in wanted {
        for_each_block(segment, term, *reach, IndexRecordOption::Basic, |docs, _| {
            let hits = hits.get_or_insert_with(|| Bits::with_capacity(segment.max_doc()));
            hits.extend(docs.iter().copied());
        })?;
    }
    Ok(hits)
}

/// Visits the postings of a term, or of all terms that begin with it, a block at a time. `visit` gets the
/// entries, and their frequencies if `record` asks for them and the field has them.
pub(crate) fn for_each_block(
    segment: &SegmentReader,
    term: &Term,
    reach: Reach,
    record: IndexRecordOption,
    mut visit: impl FnMut(&[DocId], &[u32]),
) -> tantivy::Result<()> {
    let index = segment.inverted_index(term.field())?;
    let mut visit_postings = |info: &TermInfo| {
        let mut postings = index.read_block_postings_from_terminfo(info, record)?;
        while !postings.docs().is_empty() {
            visit(postings.docs(), postings.freqs());
            postings.advance();
        }
        Ok(())
    };

    let bytes = term.serialized_value_bytes();
    if reach == Reach::Exact {
        return index.terms().get(bytes)?.iter().try_for_each(visit_postings);
    }

    // The dictionary is sorted, so the terms with this prefix are consecutive.
    let mut terms = index.terms().range().ge(bytes).into_stream()?;
    while let Some((_, info)) = terms.next().filter(|(key, _)| key.starts_with(bytes)) {
        visit_postings(info)?;
    }
    Ok(())
}

struct BlockDisMaxWeight {
    alternatives: Vec<AlternativeWeight>,
}

impl Weight for BlockDisMaxWeight {
    fn for_each(
        &self,
        segment: &SegmentReader,
        visit: &mut dyn FnMut(DocId, Score),
    ) -> tantivy::Result<()> {
        let mut scorer = self.scorer(segment, 1.0)?;

        // Reading whole windows saves three dynamic calls for each hit.
        if let Some(windowed) = scorer.downcast_mut::<BlockDisMaxScorer>() {
            while windowed.doc != TERMINATED {
                for offset in windowed.hits.iter_from(0) {
                    visit(windowed.window_start + offset, windowed.score_at(offset));
                }
                windowed.seek(windowed.window_start + WINDOW);
            }
            return Ok(());
        }

        while scorer.doc() != TERMINATED {
            visit(scorer.doc(), scorer.score());
            scorer.advance();
        }
        Ok(())
    }

    fn scorer(&self, segment: &SegmentReader, boost: Score) -> tantivy::Result<Box<dyn Scorer>> {
        let mut sources = Vec::new();
        for alternative in &self.alternatives {
            if let Some(source) = alternative.open(segment, boost)? {
                sources.push((source, Block::new()));
            }
        }

        let Some(size) = sources.iter().map(|(source, _)| source.size()).max() else {
            return Ok(Box::new(EmptyScorer));
        };
        // A single alternative with a constant score needs no merging.
        if let [(AlternativeScorer::Constant(bits, score), _)] = sources.as_mut_slice() {
            let mut members = Members { bits: core::mem::take(bits), size, doc: 0 };
            members.seek(0);
            return Ok(Box::new(ConstScorer::new(members, *score)));
        }

        let mut scorer = BlockDisMaxScorer {
            sources,
            size,
            window_start: 0,
            hits: Bits::with_capacity(WINDOW),
            scores: vec![(0.0, 0.0); WINDOW as usize],
            doc: 0,
        };
        scorer.move_window(0);
        Ok(Box::new(scorer))
    }

    fn explain(&self, segment: &SegmentReader, doc: DocId) -> tantivy::Result<Explanation> {
        explain(self, segment, doc)
    }
}

/// Returns a hit's score as its whole explanation.
pub(crate) fn explain(
    weight: &dyn Weight,
    segment: &SegmentReader,
    doc: DocId,
) -> tantivy::Result<Explanation> {
    let mut scorer = weight.scorer(segment, 1.0)?;
    if scorer.seek(doc) != doc {
        return Err(TantivyError::InvalidArgument(format!("entry {doc} is no hit")));
    }
    Ok(Explanation::new("the score", scorer.score()))
}

/// The members of a bit set.
struct Members {
    bits: Bits,
    size: u32,
    doc: DocId,
}

impl DocSet for Members {
    fn advance(&mut self) -> DocId {
        self.seek(self.doc + 1)
    }

    fn seek(&mut self, target: DocId) -> DocId {
        self.doc = self.bits.iter_from(target.max(self.doc)).next().unwrap_or(TERMINATED);
        self.doc
    }

    fn doc(&self) -> DocId {
        self.doc
    }

    fn size_hint(&self) -> u32 {
        self.size
    }
}

/// An [`Alternative`] in one segment.
enum AlternativeScorer {
    Term(Box<BlockSegmentPostings>, FieldNormReader, Bm25Weight),
    Constant(Bits, Score),
    Scored(Box<dyn Scorer>),
}

/// The hits last read from an alternative, in order. The first ones may already be in the window.
type Block = Vec<(DocId, Score)>;

impl AlternativeScorer {
    fn size(&self) -> u32 {
        match self {
            Self::Term(postings, ..) => postings.doc_freq(),
            Self::Constant(hits, _) => hits.count(),
            Self::Scored(scorer) => scorer.size_hint(),
        }
    }

    /// Appends the next hits from `target` on, or nothing at the end. `target` must be after all
    /// hits returned so far.
    fn read(&mut self, target: DocId, block: &mut Block) {
        match self {
            Self::Term(postings, lengths, bm25) => {
                let skipped_count = postings.seek(target);
                let postings = postings.docs().iter().zip(postings.freqs()).skip(skipped_count);
                let scored = postings.map(|(doc, frequency)| {
                    (*doc, bm25.score(lengths.fieldnorm_id(*doc), *frequency))
                });
                block.extend(scored);
            }
            Self::Constant(hits, score) => {
                block.extend(hits.iter_from(target).take(BLOCK).map(|doc| (doc, *score)));
            }
            Self::Scored(scorer) => {
                if scorer.doc() < target {
                    scorer.seek(target);
                }
                while scorer.doc() != TERMINATED && block.len() < BLOCK {
                    block.push((scorer.doc(), scorer.score()));
                    scorer.advance();
                }
            }
        }
    }
}

struct BlockDisMaxScorer {
    sources: Vec<(AlternativeScorer, Block)>,
    size: u32,
    /// The first entry of the window.
    window_start: DocId,
    /// The hits, as offsets in the window.
    hits: Bits,
    /// The best score and the sum of all scores, for each offset.
    scores: Vec<(Score, Score)>,
    doc: DocId,
}

impl BlockDisMaxScorer {
    fn score_at(&self, offset: DocId) -> Score {
        let scores = self.scores.get(offset as usize);
        scores.map_or(0.0, |(best, sum)| best + (sum - best) * TIE_BREAKER)
    }

    /// Moves to the first hit from `target` on, and scores the window that starts there.
    fn move_window(&mut self, target: DocId) {
        // Each source skips to `target`, and is dropped if it has no more hits.
        self.sources.retain_mut(|(source, block)| {
            block.drain(..block.partition_point(|(doc, _)| *doc < target));
            if block.is_empty() {
                source.read(target, block);
            }
            !block.is_empty()
        });

        let next_hits = self.sources.iter().filter_map(|(_, block)| block.first());
        self.window_start = next_hits.map(|(doc, _)| *doc).min().unwrap_or(TERMINATED);
        self.doc = self.window_start;
        self.score_window();
    }

    /// Adds up the scores of all sources for the entries of the window.
    fn score_window(&mut self) {
        let window_start = self.window_start;
        let hits = &mut self.hits;
        let scores = self.scores.as_mut_slice();
        hits.clear();
        scores.fill((0.0, 0.0));

        for (source, block) in &mut self.sources {
            while let Some(&(last_doc, _)) = block.last() {
                for (doc, score) in &*block {
                    let offset = doc - window_start;
                    // `scores` ends where the window does.
                    let Some((best, sum)) = scores.get_mut(offset as usize) else { break };
                    *best = if *score > *best { *score } else { *best };
                    *sum += score;
                    hits.insert(offset);
                }

                // A block that reaches beyond the window is kept for the next one.
                if last_doc >= window_start + WINDOW {
                    break;
                }
                block.clear();
                source.read(last_doc + 1, block);
            }
        }
    }
}

impl DocSet for BlockDisMaxScorer {
    fn advance(&mut self) -> DocId {
        self.seek((self.doc + 1).min(TERMINATED))
    }

    fn seek(&mut self, target: DocId) -> DocId {
        if target <= self.doc {
            return self.doc;
        }
        let next_in_window = self.hits.iter_from(target - self.window_start).next();
        match next_in_window {
            Some(offset) => self.doc = self.window_start + offset,
            None => self.move_window(target.max(self.window_start + WINDOW).min(TERMINATED)),
        }
        self.doc
    }

    fn doc(&self) -> DocId {
        self.doc
    }

    fn size_hint(&self) -> u32 {
        self.size
    }
}

impl Scorer for BlockDisMaxScorer {
    fn score(&mut self) -> Score {
        self.score_at(self.doc - self.window_start)
    }
}

#[cfg(test)]
mod tests {
    use tantivy::query::{
        BoostQuery, ConstScoreQuery, DisjunctionMaxQuery, TermQuery, TermSetQuery,
    };
    use tantivy::schema::{Schema, TEXT};
    use tantivy::{Index, Searcher, doc};

    use super::*;
    use crate::query_parser::filter_by_prefix;

    /// An entry contains each divisor of its number as a word. This gives terms that occur
    /// everywhere, in whole blocks, in one block, at window edges and far apart.
    const DIVISORS: [DocId; 8] = [1, 3, 17, 64, 701, WINDOW - 1, WINDOW, 2 * WINDOW + 1];

    fn to_tantivy_query(alternative: &Alternative) -> Box<dyn Query> {
        match alternative {
            Alternative::Term(term, boost) => {
                let term = TermQuery::new(term.clone(), IndexRecordOption::WithFreqs);
                Box::new(BoostQuery::new(Box::new(term), *boost))
            }
            Alternative::Beginning(term, score) => Box::new(ConstScoreQuery::new(
                filter_by_prefix(term.field(), term.value().as_str().unwrap()),
                *score,
            )),
            Alternative::Present(terms, score) => {
                let terms = TermSetQuery::new(terms.iter().map(|(term, _)| term.clone()));
                Box::new(ConstScoreQuery::new(Box::new(terms), *score))
            }
            Alternative::Scored(query) => query.box_clone(),
        }
    }

    fn index_of_divisors() -> (Searcher, Field) {
        let mut schema = Schema::builder();
        let field = schema.add_text_field("text", TEXT);
        let index = Index::create_in_ram(schema.build());
        let mut writer = index.writer_with_num_threads(1, 15_000_000).unwrap();
        for number in 1..=4 * WINDOW {
            let words = DIVISORS.iter().filter(|divisor| number.is_multiple_of(**divisor));
            let text: String =
                words.map(|word| format!("{word} ").repeat(1 + number as usize % 5)).collect();
            writer.add_document(doc!(field => text)).unwrap();
        }
        writer.commit().unwrap();
        (index.reader().unwrap().searcher(), field)
    }

    /// Returns queries in which every divisor, and the absent word "0", is each kind of alternative.
    fn sample_queries(field: Field) -> Vec<BlockDisMax> {
        let words = [&[0; 4], &DIVISORS[..], &[0; 4]].concat();
        let words: Vec<String> = words.iter().map(DocId::to_string).collect();
        let query = |words: &[String]| {
            BlockDisMax::of([
                Alternative::term(field, &words[0], 4.0),
                Alternative::prefix(field, &words[1][..1], 1.5),
                Alternative::Scored(to_tantivy_query(&Alternative::term(field, &words[2], 2.0))),
                Alternative::term(field, &words[3], 0.3),
                Alternative::any_of(
                    ["701", "6", "17"].map(|word| Term::from_field_text(field, word)),
                    0.7,
                ),
            ])
        };
        words.windows(4).map(query).collect()
    }

    fn scorer(searcher: &Searcher, query: &dyn Query) -> Box<dyn Scorer> {
        let weight = query.weight(EnableScoring::enabled_from_searcher(searcher)).unwrap();
        weight.scorer(searcher.segment_reader(0), 0.5).unwrap()
    }

    fn hits_by_tantivy(searcher: &Searcher, query: &BlockDisMax) -> Vec<(DocId, Score)> {
        let alternatives = query.alternatives.iter().map(to_tantivy_query).collect();
        let mut scorer =
            scorer(searcher, &DisjunctionMaxQuery::with_tie_breaker(alternatives, TIE_BREAKER));
        let mut hits = Vec::new();
        while scorer.doc() != TERMINATED {
            hits.push((scorer.doc(), scorer.score()));
            scorer.advance();
        }
        hits
    }

    /// Moves a scorer to its end, `distance` entries at a time, and compares every hit that it stops at.
    fn assert_seeking_finds(scorer: &mut dyn Scorer, distance: DocId, expected: &[(DocId, Score)]) {
        let mut target = 0;
        for (doc, score) in expected {
            if *doc < target {
                continue;
            }
            assert_eq!(scorer.doc(), *doc, "seeking by {distance}");
            assert!((scorer.score() - score).abs() < 1e-4, "at {doc}, seeking by {distance}");

            target = (doc + distance).min(TERMINATED);
            if distance == 1 {
                scorer.advance();
            } else {
                scorer.seek(target);
            }
        }
        assert_eq!(scorer.doc(), TERMINATED);
        assert_eq!(scorer.advance(), TERMINATED);
    }

    #[test]
    fn hits_and_scores_match_tantivy_for_any_seek_distance() {
        let (searcher, field) = index_of_divisors();

        for query in sample_queries(field) {
            let expected = hits_by_tantivy(&searcher, &query);

            for distance in DIVISORS.into_iter().chain([TERMINATED]) {
                assert_seeking_finds(&mut scorer(&searcher, &query), distance, &expected);
            }
        }
    }
}
