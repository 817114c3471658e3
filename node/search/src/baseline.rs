//! The benchmark baseline for search: plain tantivy, which `dela-testnet bench` compares Dela with.
//!
//! Invariant: the baseline gets the same documents, fields and settings as Dela's index, so the
//! difference is Dela's own work: following the change log, deleting replaced documents, matching
//! alternative word forms, pagination and facet counts.

use tantivy::aggregation::agg_req::Aggregations;
use tantivy::aggregation::{AggContextParams, AggregationCollector};
use tantivy::collector::{Count, TopDocs};
use tantivy::query::QueryParser;
use tantivy::{IndexReader, TantivyDocument};

use crate::schema::DocumentBuilder;
use crate::writer::MEMORY_BYTES;
use crate::{Document, Search, SearchError, Term, analysis};

/// How many values of each facet are returned, the same as in Dela's search.
const FACET_VALUES: usize = 50;

/// Direct access to the tantivy index behind a [`Search`].
pub struct Baseline {
    search: Search,
    reader: IndexReader,
    parser: QueryParser,
    facets: Aggregations,
}

/// Documents converted to tantivy's format.
pub struct Prepared(Vec<TantivyDocument>);

impl core::fmt::Debug for Baseline {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Bare").field("search", &self.search).finish_non_exhaustive()
    }
}

impl core::fmt::Debug for Prepared {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_tuple("Prepared").field(&self.0.len()).finish()
    }
}

impl Baseline {
    /// Creates a baseline that searches the committed state of `search`.
    pub fn of(search: &Search) -> Result<Self, SearchError> {
        let inner = &search.inner;
        let fields = inner.fields;
        let weighted_fields = [fields.title, fields.keyword, fields.body];
        let stem_fields = weighted_fields.iter().flat_map(|field| [field.swedish, field.english]);
        let word_fields =
            stem_fields.chain([fields.title_words, fields.name_words, fields.body_words]);
        let mut parser =
            QueryParser::new(inner.index.schema(), word_fields.collect(), analysis::analyzers());
        parser.set_conjunction_by_default();

        let terms: serde_json::Map<_, _> = Term::FACETS
            .iter()
            .map(|facet| {
                let name = facet.name();
                let terms = serde_json::json!({ "field": name, "size": FACET_VALUES });
                (name.to_owned(), serde_json::json!({ "terms": terms }))
            })
            .collect();
        let facets = serde_json::from_value(terms.into())
            .map_err(|error| SearchError::Engine(error.to_string()))?;
        Ok(Self { search: search.clone(), reader: inner.reader.clone(), parser, facets })
    }

    /// Collects the top hits, the total and the facets with tantivy's own collectors, and returns
    /// the total.
    pub fn query(&self, words: &str, limit: usize) -> Result<usize, SearchError> {
        let query = self.parser.parse_query(words);
        let query = query.map_err(|error| SearchError::Engine(error.to_string()))?;
        let top_hits = TopDocs::with_limit(limit).order_by_score();
        let context = AggContextParams::default();
        let facets = AggregationCollector::from_aggs(self.facets.clone(), context);
        let collected = self.reader.searcher().search(&query, &(top_hits, Count, facets));
        let (_, count, _) = self.search.inner.check_damage(collected)?;
        Ok(count)
    }

    /// Converts documents to tantivy's format.
    pub fn prepare(&self, documents: &[Document]) -> Prepared {
        let mut builder = DocumentBuilder::verbatim(self.search.inner.fields);
        Prepared(documents.iter().map(|document| builder.fill(document, false)).collect())
    }

    /// Indexes documents with tantivy's own analyzers, commits, and waits for the merges.
    pub fn index(&self, prepared: Prepared) -> Result<(), SearchError> {
        let inner = &self.search.inner;
        let mut index = inner.index.clone();
        index.set_tokenizers(analysis::analyzers());
        let writer = index.writer_with_num_threads(1, MEMORY_BYTES);
        let mut writer = inner.check_damage(writer)?;
        for document in prepared.0 {
            inner.check_damage(writer.add_document(document))?;
        }
        inner.check_damage(writer.commit())?;
        inner.check_damage(writer.wait_merging_threads())?;
        inner.check_damage(inner.reader.reload())
    }
}
