//! Full-text search over the catalogues. This is the only crate that uses tantivy.
//!
//! Invariant: the search index is derived from the store and can be rebuilt from it. An index that
//! is damaged or has another version is therefore emptied instead of repaired, and the indexer
//! starts again from change 0.

use std::fs;
use std::panic;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use dela_protocol::api::{DatasetKind, Facet, Sort};
use dela_protocol::dcat::Resource;
use dela_protocol::edition::TableOutline;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::Note;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;
use tantivy::collector::Count;
use tantivy::directory::error::OpenReadError;
use tantivy::query::{AllQuery, BooleanQuery, Occur, Query as Clause};
use tantivy::{Index, IndexReader, ReloadPolicy, Searcher, TantivyError};

mod aggregation;
mod analysis;
pub mod baseline;
mod bits;
mod bm25f;
mod breakdown;
mod clauses;
mod collecting;
mod combinations;
mod compounds;
mod condition;
mod dismax;
mod facets;
#[doc(hidden)]
pub mod facts;
mod filter_values;
#[cfg(feature = "fuzz")]
pub mod fuzz;
mod highlight;
pub mod indexer;
mod listing;
mod matching;
mod pagination;
mod places;
#[doc(hidden)]
pub mod plain_bm25;
mod query_expansion;
mod query_parser;
mod ranking;
mod refinement;
mod schema;
mod segment_cache;
mod selection;
mod shortlist;
mod sort_keys;
mod spelling;
mod synonyms;
mod term;
mod token_cache;
mod value_index;
mod value_ranking;
mod vocabulary;
mod word_forms;
mod writer;

pub use aggregation::{Tallies, Tally};
pub use breakdown::{Division, Values};
pub use condition::Condition;
use dela_catalogue::quality::Marks;
use facets::Facets;
pub use filter_values::Unmatched;
pub use highlight::Highlighter;
pub use listing::{Listing, Part};
#[doc(hidden)]
pub use matching::{Findings, WordNotices};
use pagination::{CollectedPage, Page, SortPosition};
pub use refinement::{Refinement, SortKey, created_at};
use schema::Fields;
pub use schema::{kind_name, publishers_of};
pub use selection::{Key, Order, Selected, Selection};
pub use term::{DUPLICATE, Filter, Filters, LISTED_BY, Term, kind_words, note_words};
pub use value_index::{FileValues, ValueIndex, ValueMatch};
pub use writer::Writer;

/// The maximum number of hits on a page, which CKAN clients request.
pub const LIMIT_MAX: usize = 1_000;

/// The maximum number of values in a filter, and the maximum length of each.
const FILTER_VALUES_MAX: usize = 200;
const FILTER_BYTES_MAX: usize = 1_024;

/// The search index.
#[derive(Clone)]
pub struct Search {
    inner: Arc<Inner>,
}

struct Inner {
    dir: PathBuf,
    index: Index,
    reader: IndexReader,
    fields: Fields,
    /// Cached statistics per agency.
    tallies: aggregation::CachedTallies,
    facts: facts::CachedFacts,
    /// Cached counts by licence, format and theme.
    divisions: Mutex<breakdown::CachedBreakdowns>,
    /// Cached global ordinals of facet values.
    numberings: facets::NumberingCache,
    /// Cached facet counts of searches without words.
    browsed: facets::BrowseCountCache,
    field_lengths: bm25f::FieldLengthCache,
    values: ValueIndex,
    /// The agency whose entries come first among equally good hits.
    home: OnceLock<AgencyId>,
}

/// Why a search was refused or failed.
#[derive(Debug, thiserror::Error)]
pub enum SearchError {
    /// The query text exceeds the length limit.
    #[error("the query is {bytes} bytes long, but the limit is {}", query_parser::QUERY_BYTES_MAX)]
    TooLong {
        /// Its length.
        bytes: usize,
    },
    /// The query has too many words that must all match.
    #[error("the query has more than {} words", query_parser::WORDS_MAX)]
    TooManyWords,
    /// A filter has too many values, or one that is too long.
    #[error(
        "a filter on {facet} exceeds the limit of {FILTER_VALUES_MAX} values of \
         {FILTER_BYTES_MAX} bytes each"
    )]
    FilterTooLarge {
        /// The facet.
        facet: &'static str,
    },
    /// The cursor is malformed or belongs to another query.
    #[error("the cursor does not belong to this query: request the first page without a cursor")]
    BadCursor,
    /// Another writer holds the index's lock.
    #[error("the search index in {} is being written to by another process", dir.display())]
    InUse {
        /// The folder.
        dir: PathBuf,
    },
    /// The index is corrupt.
    #[error(
        "the search index in {} is damaged ({what}): restart delad to rebuild it",
        dir.display()
    )]
    Damaged {
        /// The folder.
        dir: PathBuf,
        /// A description of the damage.
        what: String,
    },
    /// A file operation failed.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The operating system's error.
        source: std::io::Error,
    },
    /// The search engine failed.
    #[error("the search engine failed: {0}")]
    Engine(String),
}

/// A catalogue entry to be indexed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    /// Its id.
    pub id: EntityId,
    /// The publishing agency.
    pub agency: AgencyId,
    /// The kind of entry.
    pub kind: DatasetKind,
    /// Its DCAT properties, with its uploaded files as distributions.
    pub resource: Resource,
    /// The agency's name.
    pub agency_name: String,
    /// Its stated modification date, or else the time of signing.
    pub modified: String,
    /// The metadata quality criteria that it meets.
    pub marks: Marks,
    /// When its record was signed or, if that is later, when its files last changed.
    pub signed_at: Timestamp,
    /// The tables in its files, which are found by their titles and columns.
    pub tables: Vec<TableOutline>,
    /// The note's content, if the entry is a note.
    pub note: Option<Note>,
}

/// A search request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Query {
    /// The user's text. Any text is valid.
    pub words: String,
    /// Which of the words must match.
    pub matching: Matching,
    /// The filters.
    pub filters: Filters,
    /// The sort order.
    pub sort: Sort,
    /// The page size, at most [`LIMIT_MAX`].
    pub limit: usize,
    /// The cursor: `next` from the previous page.
    pub after: Option<String>,
    /// Whether to count facets.
    pub facets: bool,
}

/// Which words of a search a hit must have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Matching {
    /// All of them, as programs expect.
    #[default]
    All,
    /// Any of them or their synonyms, if the hit scores well enough. This suits natural-language queries.
    Most,
}

/// One page of search results.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hits {
    /// The total number of hits.
    pub total: u64,
    /// How many of them have all words, and not only synonyms. By relevance, they come first.
    pub with_all_words: u64,
    /// The hits of this page.
    pub ids: Vec<EntityId>,
    /// The facet counts. Each facet ignores its own filter. Agencies are labelled by id, because
    /// the index does not know their names.
    pub facets: Vec<Facet>,
    /// The cursor for the next page, if there is one.
    pub next: Option<String>,
    /// The corrected query that was used because the typed words matched nothing.
    pub corrected: Option<String>,
}

impl core::fmt::Debug for Search {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Search").field("dir", &self.inner.dir).finish_non_exhaustive()
    }
}

impl Search {
    /// Opens or creates the index in `dir`. An index that is damaged or has another version is
    /// replaced by an empty one.
    pub fn open(dir: &Path) -> Result<Self, SearchError> {
        if fs::read_to_string(dir.join(VERSION_FILE)).ok() == Some(version()) {
            match open_existing(dir) {
                Ok(search) => return Ok(search),
                Err(SearchError::Damaged { what, .. }) => {
                    tracing::warn!(what, "the search index is damaged; rebuilding it");
                }
                Err(error) => return Err(error),
            }
        }
        create_empty(dir)
    }

    /// Returns the writer. Only one can exist at a time.
    pub fn writer(&self) -> Result<Writer, SearchError> {
        Writer::new(self.clone())
    }

    /// Returns how many documents there are.
    pub fn len(&self) -> u64 {
        self.inner.reader.searcher().num_docs()
    }

    /// Returns whether there are no documents.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the index of cell values, which is empty until the caller fills it.
    pub fn values(&self) -> &ValueIndex {
        &self.inner.values
    }

    /// Puts an agency's own entries first among the equally good hits of people's questions.
    #[doc(hidden)]
    pub fn prefer(&self, agency: AgencyId) {
        self.inner.home.get_or_init(|| agency);
    }

    /// Runs a search. A word that matches nothing is corrected, if it is a likely slip.
    pub fn query(&self, query: &Query) -> Result<Hits, SearchError> {
        self.query_with_values(query).map(|(hits, _)| hits)
    }

    /// Like [`Self::query`], and also returns the cell values that match, in the order of the hits.
    pub fn query_with_values(&self, query: &Query) -> Result<(Hits, Vec<ValueMatch>), SearchError> {
        self.find(query).map(|found| (found.hits, found.values))
    }

    /// Returns how many entries match all filters.
    pub fn count(&self, filters: &Filters) -> Result<u64, SearchError> {
        let inner = &self.inner;
        let clauses = filters.terms().map(|(term, values)| {
            (Occur::Must, query_parser::filter_by_values(inner.fields.filtered_by(term), values))
        });
        let found = BooleanQuery::new(clauses.collect());
        let count = inner.check_damage(inner.reader.searcher().search(&found, &Count))?;
        Ok(u64::try_from(count).unwrap_or(u64::MAX))
    }

    /// Returns one page of the hits of `word_query`, or of all entries if it is `None`.
    fn collect_page(
        &self,
        query: &Query,
        word_query: Option<&dyn Clause>,
        searcher: &Searcher,
    ) -> Result<Hits, SearchError> {
        let inner = &self.inner;
        let sort = match query.sort {
            // Without words, all hits have the same relevance.
            Sort::Relevance if word_query.is_none() => Sort::Modified,
            sort => sort,
        };
        let fingerprint = query.fingerprint();
        let after = query.after.as_deref().map(|cursor| SortPosition::read(cursor, fingerprint));
        let limit = query.limit.min(LIMIT_MAX);
        let home = if query.matching == Matching::Most { inner.home.get().copied() } else { None };
        // One extra hit shows whether there is a next page.
        let page = Page { sort, home, after: after.transpose()?, limit: limit + 1 };

        let (collected, facets) = if query.facets {
            inner.check_damage(self.search_with_facets(
                word_query,
                &query.filters,
                page,
                searcher,
            ))?
        } else {
            let hit_query =
                with_filters(word_query.unwrap_or(&AllQuery), &query.filters, &inner.fields);
            (inner.check_damage(searcher.search(&hit_query, &page))?, Vec::new())
        };
        Ok(page_to_hits(collected, limit, fingerprint, facets))
    }

    /// Collects a page of hits, and counts the facets.
    fn search_with_facets(
        &self,
        word_query: Option<&dyn Clause>,
        filters: &Filters,
        page: Page,
        searcher: &Searcher,
    ) -> tantivy::Result<(CollectedPage, Vec<Facet>)> {
        let inner = &self.inner;
        let has_words = word_query.is_some();
        let word_query = word_query.unwrap_or(&AllQuery);
        let hit_query = with_filters(word_query, filters, &inner.fields);

        // Facets know only keys, so the query applies the filters that name a published spelling.
        let spelled_terms = terms_filtered_by_spelling(filters, searcher, &inner.fields)?;
        let key_filters = spelled_terms.iter().copied().fold(filters.clone(), Filters::without);
        let counted_terms = facets::counted_terms(&key_filters);
        let has_facet_filter = counted_terms.iter().any(|(_, filter)| !filter.is_empty());
        let collectors = (page, Facets::new(counted_terms, &inner.numberings, searcher)?);
        let (page, facets) = &collectors;

        let (collected, counts) = if has_words && !has_facet_filter {
            // The facets count exactly the hits, so one pass serves both.
            searcher.search(&hit_query, &collectors)?
        } else {
            let other_filters = without_facet_filters(filters, &spelled_terms);
            let facet_query = with_filters(word_query, &other_filters, &inner.fields);
            let collected = searcher.search(&hit_query, page)?;
            let is_cacheable = !has_words && spelled_terms.is_empty();
            let counts = if is_cacheable {
                inner.browsed.count(filters, &facet_query, facets, searcher)?
            } else {
                searcher.search(&facet_query, facets)?
            };
            (collected, counts)
        };

        let most_frequent = facets.most_frequent(&counts, facets::VALUES_MAX)?;
        Ok((collected, facets::to_api_facets(most_frequent)))
    }
}

/// Builds the result from a page that was collected with one extra hit, which shows whether there
/// is a next page.
fn page_to_hits(page: CollectedPage, limit: usize, fingerprint: u64, facets: Vec<Facet>) -> Hits {
    let CollectedPage { total, with_all_words, mut positions } = page;
    let has_more = positions.len() > limit;
    positions.truncate(limit);
    let next =
        if has_more { positions.last().map(|position| position.cursor(fingerprint)) } else { None };
    let ids = positions.iter().map(SortPosition::entity).collect();
    Hits { total, with_all_words, ids, facets, next, corrected: None }
}

/// Returns the terms whose filter names a published spelling that is in the index.
fn terms_filtered_by_spelling(
    filters: &Filters,
    searcher: &Searcher,
    fields: &Fields,
) -> tantivy::Result<Vec<Term>> {
    let mut terms = Vec::new();
    for (term, value) in filters.pairs() {
        if let Some(field) = fields.spelling(term)
            && searcher.doc_freq(&tantivy::Term::from_field_text(field, value))? > 0
        {
            terms.push(term);
        }
    }
    Ok(terms)
}

/// Removes the filters that the facet collector applies itself, since each facet ignores its own.
fn without_facet_filters(filters: &Filters, spelled_terms: &[Term]) -> Filters {
    let facet_terms = Term::FACETS.into_iter().filter(|term| !spelled_terms.contains(term));
    facet_terms.fold(filters.clone(), Filters::without).with_table(false)
}

/// Returns the query with its filters.
fn with_filters(query: &dyn Clause, filters: &Filters, fields: &Fields) -> BooleanQuery {
    let mut clauses = vec![(Occur::Must, query.box_clone())];
    for (term, values) in filters.terms() {
        clauses
            .push((Occur::Must, query_parser::filter_by_values(fields.filtered_by(term), values)));
    }
    BooleanQuery::new(clauses)
}

/// Rejects a filter with too many values, or with one that is too long.
fn check_filter(term: Term, values: &[String]) -> Result<(), SearchError> {
    if values.len() > FILTER_VALUES_MAX || values.iter().any(|it| it.len() > FILTER_BYTES_MAX) {
        return Err(SearchError::FilterTooLarge { facet: term.name() });
    }
    Ok(())
}

impl Query {
    /// Rejects filters that exceed the size limits.
    fn check_filters(&self) -> Result<(), SearchError> {
        self.filters.terms().try_for_each(|(term, values)| check_filter(term, values))
    }

    /// Returns a hash of the query, with which a cursor from another query is detected.
    fn fingerprint(&self) -> u64 {
        let mut hasher = blake3::Hasher::new();
        // Each part has its length in front, so that different queries give different bytes.
        let mut hash_part = |text: &str| {
            hasher.update(&u64::try_from(text.len()).unwrap_or(u64::MAX).to_be_bytes());
            hasher.update(text.as_bytes());
        };

        hash_part(&self.words);
        hash_part(match self.matching {
            Matching::All => "all",
            Matching::Most => "most",
        });
        hash_part(match self.sort {
            Sort::Relevance => "relevance",
            Sort::Modified => "modified",
            Sort::Title => "title",
        });
        for (term, value) in self.filters.pairs() {
            hash_part(term.name());
            hash_part(value);
        }

        let hash = hasher.finalize();
        hash.as_bytes().first_chunk().map_or(0, |bytes| u64::from_be_bytes(*bytes))
    }
}

/// The file with the index's schema version. It is written last when an index is created, and
/// deleted when damage is detected.
const VERSION_FILE: &str = "version";

fn version() -> String {
    format!("{}\n", schema::VERSION)
}

fn open_existing(dir: &Path) -> Result<Search, SearchError> {
    panic::catch_unwind(|| open_and_check(dir)).unwrap_or_else(|_| {
        let what = "the search engine panicked while opening it".to_owned();
        Err(SearchError::Damaged { dir: dir.to_owned(), what })
    })
}

fn open_and_check(dir: &Path) -> Result<Search, SearchError> {
    let damaged = |what: String| SearchError::Damaged { dir: dir.to_owned(), what };
    let index = Index::open_in_dir(dir).map_err(|error| damaged(error.to_string()))?;
    let broken = index.validate_checksum().map_err(|error| damaged(error.to_string()))?;
    if let Some(file) = broken.iter().next() {
        return Err(damaged(format!("{} has a wrong checksum", file.display())));
    }
    let (schema, fields) = schema::schema();
    if index.schema() != schema {
        return Err(damaged("its schema does not match its version".to_owned()));
    }
    Search::of(dir, index, fields).map_err(|error| damaged(error.to_string()))
}

/// Frees the path `dir`. The folder is deleted only if it is empty or clearly holds an index, which
/// can be rebuilt.
fn delete_index_or_move_aside(dir: &Path) -> std::io::Result<()> {
    let mut names = Vec::new();
    for entry in fs::read_dir(dir)? {
        names.push(entry?.file_name());
    }
    let is_index = names.iter().any(|name| name == "meta.json" || name == VERSION_FILE);
    if is_index || names.is_empty() {
        return fs::remove_dir_all(dir);
    }

    let mut numbered_paths = (1..1_000).map(|number| dir.with_extension(format!("aside-{number}")));
    let unused_path = numbered_paths.find(|path| !path.exists());
    let aside = unused_path.unwrap_or_else(|| dir.with_extension("aside"));
    fs::rename(dir, &aside)?;
    tracing::warn!(aside = %aside.display(), "moved aside files that are not a search index");
    Ok(())
}

/// Creates an empty index in `dir`, replacing the folder's contents.
fn create_empty(dir: &Path) -> Result<Search, SearchError> {
    let io_error = |source| SearchError::Io { path: dir.to_owned(), source };
    if dir.exists() {
        delete_index_or_move_aside(dir).map_err(io_error)?;
    }
    fs::create_dir_all(dir).map_err(io_error)?;

    let (schema, fields) = schema::schema();
    let index = Index::create_in_dir(dir, schema);
    let index = index.map_err(|error| SearchError::Engine(error.to_string()))?;
    let search = Search::of(dir, index, fields)?;
    fs::write(dir.join(VERSION_FILE), version()).map_err(io_error)?;
    Ok(search)
}

impl Search {
    fn of(dir: &Path, mut index: Index, fields: Fields) -> Result<Self, SearchError> {
        index.set_tokenizers(token_cache::tokenizers());
        // The writer reloads the reader after each commit.
        let reader = index.reader_builder().reload_policy(ReloadPolicy::Manual).try_into();
        let reader = reader.map_err(|error| SearchError::Engine(error.to_string()))?;

        let inner = Inner {
            dir: dir.to_owned(),
            index,
            reader,
            fields,
            tallies: aggregation::CachedTallies::default(),
            facts: facts::CachedFacts::default(),
            divisions: Mutex::default(),
            numberings: facets::NumberingCache::default(),
            browsed: facets::BrowseCountCache::default(),
            field_lengths: bm25f::FieldLengthCache::default(),
            values: ValueIndex::default(),
            home: OnceLock::new(),
        };
        Ok(Self { inner: Arc::new(inner) })
    }
}

impl Inner {
    /// Converts an error. If it indicates corruption, marks the index for a rebuild at the next
    /// start.
    fn check_damage<T>(&self, result: Result<T, TantivyError>) -> Result<T, SearchError> {
        result.map_err(|error| match error {
            TantivyError::LockFailure(..) => SearchError::InUse { dir: self.dir.clone() },
            TantivyError::IoError(source) => SearchError::Io {
                path: self.dir.clone(),
                source: std::io::Error::new(source.kind(), source.to_string()),
            },
            TantivyError::DataCorruption(_)
            | TantivyError::OpenReadError(
                OpenReadError::FileDoesNotExist(_) | OpenReadError::IncompatibleIndex(_),
            ) => {
                // Without its version file, the index is rebuilt at the next start.
                if let Err(error) = fs::remove_file(self.dir.join(VERSION_FILE)) {
                    tracing::error!(%error, "cannot mark the search index as damaged");
                }
                SearchError::Damaged { dir: self.dir.clone(), what: error.to_string() }
            }
            other => SearchError::Engine(other.to_string()),
        })
    }
}
