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
    Hits, Matching, Query, Search, SearchError, ValueMatch, filtered, query_parser, spelling,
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

    /// Like [`Self::page_of`], for hits that all have every word.
    fn page_of_full_matches(
        &self,
        query: &Query,
        found: Option<Box<dyn Clause>>,
        searcher: &Searcher,
    ) -> Result<Hits, SearchError> {
        let hits = self.page_of(query, found, searcher)?;
        Ok(Hits { with_all_words: hits.total, ..hits })
    }

    fn match_all_words(&self, query: &Query, searcher: &Searcher) -> Result<Findings, SearchError> {
        let inner = &self.inner;
        let mut found = query_parser::query(&query.words, &inner.fields)?;
        let mut values = RankedValues::default();
        let question = if inner.values.is_empty() { None } else { self.expand(query, searcher)? };
        if let Some(question) = question
            && question.corrections.corrected.is_none()
            && let Some(with_values) = question.values.any(&inner.fields)
        {
            let both = BooleanQuery::intersection(vec![with_values, question.clauses.as_typed]);
            let mut any: Vec<Box<dyn Clause>> = found.into_iter().collect();
            any.push(Box::new(ConstScoreQuery::new(Box::new(both), 0.0)));
            found = Some(Box::new(BooleanQuery::union(any)));
            values = question.values;
        }

        let mut hits = self.page_of_full_matches(query, found, searcher)?;
        // A word that is only in a cell is spelt right.
        if hits.total > 0 || values.any(&inner.fields).is_some() {
            return Ok(Findings::new(hits, &values, WordNotices::default()));
        }

        let corrections =
            inner.check_damage(spelling::check(&query.words, searcher, &inner.fields))?;
        if let Some(meant) = corrections.corrected {
            hits = self.page_of_full_matches(
                query,
                query_parser::query(&meant, &inner.fields)?,
                searcher,
            )?;
            hits.corrected = (hits.total > 0).then_some(meant);
        }
        let words =
            WordNotices { unmatched: corrections.unknown, suggested: corrections.suggested };
        Ok(Findings::new(hits, &values, words))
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
        let page = |rivals: Option<&dyn Clause>| {
            let hits = inner.check_damage(ranking.hits(rivals, is_by_relevance))?;
            self.page_of(query, Some(Box::new(hits)), searcher)
        };
        // The cut ignores the filters, so that choosing a facet's value gives the hits that it counted.
        let mut hits = page(None)?;
        if hits.total == 0 && !query.filters.is_empty() {
            hits = page(Some(&filtered(&AllQuery, &query.filters, &inner.fields)))?;
        }

        if !is_by_relevance {
            let with_all_words =
                filtered(&*question.clauses.as_typed, &query.filters, &inner.fields);
            hits.with_all_words =
                inner.check_damage(searcher.search(&with_all_words, &Count))? as u64;
        }
        hits.corrected = if hits.total > 0 { question.corrections.corrected } else { None };
        let mut unmatched: Vec<String> = Vec::new();
        for word in ranking.unmatched().filter_map(|index| question.topic.get(index)) {
            if !unmatched.contains(word) {
                unmatched.push(word.clone());
            }
        }
        let words = WordNotices { unmatched, suggested: question.corrections.suggested };
        Ok(Findings::new(hits, &question.values, words))
    }
}
