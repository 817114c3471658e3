//! Finds the hits of a search's words: those with all of them, or those that answer a question.

use dela_protocol::api::Sort;
use tantivy::Searcher;
use tantivy::collector::Count;
use tantivy::query::{AllQuery, BooleanQuery, ConstScoreQuery, Query as Clause};

use crate::bm25f::Bm25f;
use crate::query_expansion::ExpandedQuery;
use crate::ranking::Ranking;
use crate::value_ranking::RankedValues;
use crate::{
    Hits, Matching, Query, Search, SearchError, ValueMatch, query_parser, spelling, with_filters,
};

/// The whole result of a search.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Findings {
    /// The page of hits.
    pub hits: Hits,
    /// The cell values that match, in the order of the hits.
    pub values: Vec<ValueMatch>,
    /// The remarks on its words.
    pub words: WordNotices,
}

/// Remarks on the words of a search.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WordNotices {
    /// The words that no entry matches, whatever the filters.
    pub unmatched: Vec<String>,
    /// Another query, with the nearest known words. They are too distant to be searched for unasked.
    pub suggested: Option<String>,
}

impl Findings {
    fn new(hits: Hits, values: &RankedValues, words: WordNotices) -> Self {
        let values = hits.ids.iter().flat_map(|id| values.of(id)).collect();
        Self { hits, values, words }
    }
}

/// Returns the words of a topic that no entry matches, each once.
fn unmatched_words(ranking: &Ranking<'_>, topic: &[String]) -> Vec<String> {
    let mut unmatched = Vec::new();
    for word in ranking.unmatched().filter_map(|index| topic.get(index)) {
        if !unmatched.contains(word) {
            unmatched.push(word.clone());
        }
    }
    unmatched
}

impl Search {
    /// Like [`Self::query`], with the matching values and the remarks on the words.
    #[doc(hidden)]
    pub fn find(&self, query: &Query) -> Result<Findings, SearchError> {
        query.check_filters()?;
        let searcher = self.inner.reader.searcher();
        match query.matching {
            Matching::All => self.match_all_words(query, &searcher),
            Matching::Most => self.answer_question(query, &searcher),
        }
    }

    fn expand(
        &self,
        query: &Query,
        searcher: &Searcher,
    ) -> Result<Option<ExpandedQuery>, SearchError> {
        ExpandedQuery::read(&query.words, searcher, &self.inner.fields, &self.inner.values)
    }

    /// Like [`Self::collect_page`], for hits that all have every word.
    fn page_of_full_matches(
        &self,
        query: &Query,
        word_query: Option<&dyn Clause>,
        searcher: &Searcher,
    ) -> Result<Hits, SearchError> {
        let hits = self.collect_page(query, word_query, searcher)?;
        Ok(Hits { with_all_words: hits.total, ..hits })
    }

    fn match_all_words(&self, query: &Query, searcher: &Searcher) -> Result<Findings, SearchError> {
        let inner = &self.inner;
        let (word_query, values) = self.query_for_text_or_cells(query, searcher)?;
        let mut hits = self.page_of_full_matches(query, word_query.as_deref(), searcher)?;
        // A word that is only in a cell is spelt right.
        if hits.total > 0 || values.datasets_query(&inner.fields).is_some() {
            return Ok(Findings::new(hits, &values, WordNotices::default()));
        }

        let corrections =
            inner.check_damage(spelling::check(&query.words, searcher, &inner.fields))?;
        if let Some(corrected) = corrections.corrected {
            let corrected_query = query_parser::query(&corrected, &inner.fields)?;
            hits = self.page_of_full_matches(query, corrected_query.as_deref(), searcher)?;
            hits.corrected = (hits.total > 0).then_some(corrected);
        }

        let notices =
            WordNotices { unmatched: corrections.unknown, suggested: corrections.suggested };
        Ok(Findings::new(hits, &values, notices))
    }

    /// Returns the query for the entries that have all words in their text or their cells, and the
    /// cell values that match.
    fn query_for_text_or_cells(
        &self,
        query: &Query,
        searcher: &Searcher,
    ) -> Result<(Option<Box<dyn Clause>>, RankedValues), SearchError> {
        let inner = &self.inner;
        let in_text = query_parser::query(&query.words, &inner.fields)?;

        let expanded = if inner.values.is_empty() { None } else { self.expand(query, searcher)? };
        // Cells count only for the words as they were typed, not for a corrected spelling.
        let Some(expanded) = expanded.filter(|expanded| expanded.corrections.corrected.is_none())
        else {
            return Ok((in_text, RankedValues::default()));
        };
        let Some(with_values) = expanded.values.datasets_query(&inner.fields) else {
            return Ok((in_text, RankedValues::default()));
        };

        let in_cells = BooleanQuery::intersection(vec![with_values, expanded.clauses.as_typed]);
        let mut alternatives: Vec<Box<dyn Clause>> = in_text.into_iter().collect();
        alternatives.push(Box::new(ConstScoreQuery::new(Box::new(in_cells), 0.0)));
        Ok((Some(Box::new(BooleanQuery::union(alternatives))), expanded.values))
    }

    fn answer_question(&self, query: &Query, searcher: &Searcher) -> Result<Findings, SearchError> {
        let inner = &self.inner;
        let Some(question) = self.expand(query, searcher)? else {
            let hits = self.page_of_full_matches(query, None, searcher)?;
            return Ok(Findings::new(hits, &RankedValues::default(), WordNotices::default()));
        };
        let index =
            inner.check_damage(Bm25f::new(searcher, &inner.fields, &inner.field_lengths))?;
        let ranking = inner.check_damage(Ranking::new(&question.clauses, index))?;

        // In any other order, weak hits would be mixed with the best ones.
        let is_by_relevance = query.sort == Sort::Relevance;
        let page_cut_against = |rivals: Option<&dyn Clause>| {
            let hits = inner.check_damage(ranking.hits(rivals, is_by_relevance))?;
            self.collect_page(query, Some(&hits), searcher)
        };
        // The cut ignores the filters, so that choosing a facet's value gives the hits that it counted.
        let mut hits = page_cut_against(None)?;
        if hits.total == 0 && !query.filters.is_empty() {
            let filtered_entries = with_filters(&AllQuery, &query.filters, &inner.fields);
            hits = page_cut_against(Some(&filtered_entries))?;
        }

        // Only a page by relevance has the scores that show which hits have all words.
        if !is_by_relevance {
            let with_all_words =
                with_filters(&*question.clauses.as_typed, &query.filters, &inner.fields);
            hits.with_all_words =
                inner.check_damage(searcher.search(&with_all_words, &Count))? as u64;
        }
        hits.corrected = if hits.total > 0 { question.corrections.corrected } else { None };

        let unmatched = unmatched_words(&ranking, &question.topic);
        let notices = WordNotices { unmatched, suggested: question.corrections.suggested };
        Ok(Findings::new(hits, &question.values, notices))
    }
}
