//! The baseline for relevance: tantivy's BM25 on one field, with stop words and stemming. Any word may match.

use tantivy::collector::TopDocs;
use tantivy::query::BooleanQuery;
use tantivy::schema::{Field, IndexRecordOption, Schema, TextFieldIndexing, TextOptions};
use tantivy::{Index, Searcher, Term, doc};

use crate::writer::MEMORY_BYTES;
use crate::{SearchError, analysis};

const POSITION: &str = "position";

/// An index of texts, in memory.
pub struct PlainBm25 {
    searcher: Searcher,
    text: Field,
}

impl core::fmt::Debug for PlainBm25 {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("PlainBm25").finish_non_exhaustive()
    }
}

impl PlainBm25 {
    /// Indexes Swedish or English texts.
    pub fn new(
        texts: impl IntoIterator<Item = String>,
        is_swedish: bool,
    ) -> Result<Self, SearchError> {
        let build = || {
            let indexing = TextFieldIndexing::default()
                .set_tokenizer(if is_swedish { analysis::SWEDISH } else { analysis::ENGLISH })
                .set_index_option(IndexRecordOption::WithFreqs);
            let mut schema = Schema::builder();
            let text = schema
                .add_text_field("text", TextOptions::default().set_indexing_options(indexing));
            let position = schema.add_u64_field(POSITION, tantivy::schema::FAST);
            let mut index = Index::create_in_ram(schema.build());
            index.set_tokenizers(analysis::analyzers());

            let mut writer = index.writer_with_num_threads(1, MEMORY_BYTES)?;
            for (number, words) in (0_u64..).zip(texts) {
                writer.add_document(doc!(text => words, position => number))?;
            }
            writer.commit()?;
            Ok(Self { searcher: index.reader()?.searcher(), text })
        };
        build().map_err(|error| engine_error(&error))
    }

    /// Returns the positions of the best texts.
    pub fn best(&self, words: &str, limit: usize) -> Result<Vec<usize>, SearchError> {
        let search = || {
            let mut terms = Vec::new();
            let mut analyzer = self.searcher.index().tokenizer_for_field(self.text)?;
            analyzer
                .token_stream(words)
                .process(&mut |token| terms.push(Term::from_field_text(self.text, &token.text)));
            let query = BooleanQuery::new_multiterms_query(terms);

            let mut positions = Vec::new();
            let top_hits =
                self.searcher.search(&query, &TopDocs::with_limit(limit).order_by_score())?;
            for (_, hit) in top_hits {
                let segment = self.searcher.segment_reader(hit.segment_ord);
                let position = segment.fast_fields().u64(POSITION)?.first(hit.doc_id);
                positions.extend(position.and_then(|position| usize::try_from(position).ok()));
            }
            Ok(positions)
        };
        search().map_err(|error| engine_error(&error))
    }
}

fn engine_error(error: &tantivy::TantivyError) -> SearchError {
    SearchError::Engine(error.to_string())
}
