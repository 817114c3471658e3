//! Facet counts: the number of hits per agency, theme, licence and so on.
//!
//! A facet's counts ignore the filter on that same facet, so users can see the result of choosing
//! another value. All facets are counted in one pass over the text matches. A document that passes
//! all filters counts in every facet, and one that fails exactly one filter counts in that filter's
//! facet only.

use core::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_protocol::api::{Facet, FacetValue};
use parking_lot::Mutex;
use tantivy::collector::{Collector, SegmentCollector};
use tantivy::columnar::{Column, StrColumn};
use tantivy::index::SegmentId;
use tantivy::query::{EnableScoring, Query};
use tantivy::{DocId, Score, Searcher, SegmentOrdinal, SegmentReader};

use crate::combinations::Combinations;
use crate::segment_cache::SegmentCache;
use crate::term::{TABLE, YES};
use crate::{Filter, Filters, Term};

/// How many values of a facet are returned: more than fit next to a list of hits, and the number
/// that CKAN clients expect.
pub(crate) const VALUES_MAX: usize = 50;

/// How many hits are counted in a batch, column by column, which the engine reads faster.
const BATCH_HITS: usize = 512;

/// How many filter sets have their counts cached: enough for the unfiltered list and the first
/// clicks from it. Each takes eight bytes per value and segment.
const BROWSED_MAX: usize = 8;

/// Global ordinals for the values of a term, in sorted order. The engine's ordinals are only valid
/// within a segment.
#[derive(Debug)]
pub(crate) struct Numbering {
    /// For each global ordinal, the first segment that has the value, and its ordinal there.
    values: Vec<ValueLocation>,
    /// For each segment, the map from its ordinals to the global ones.
    global_ordinals: Vec<Vec<usize>>,
    /// Each segment's column. They are cached because opening them took a tenth of a query's time.
    columns: Vec<Option<StrColumn>>,
    /// Each segment's value combinations, by which hits are counted.
    combinations: Vec<Arc<Combinations>>,
}

/// Where a value can be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ValueLocation {
    segment: usize,
    /// Its ordinal in that segment.
    ordinal: u64,
}

/// The fields of a [`Numbering`] that come from the segments' dictionaries.
struct MergedDictionaries {
    values: Vec<ValueLocation>,
    global_ordinals: Vec<Vec<usize>>,
}

/// Merges the segments' sorted dictionaries, so that a value has one ordinal in all of them.
fn merge_dictionaries(columns: &[Option<StrColumn>]) -> tantivy::Result<MergedDictionaries> {
    let mut streams = Vec::new();
    for (segment, column) in columns.iter().enumerate() {
        let Some(column) = column else { continue };
        let mut stream = column.dictionary().stream()?;
        if stream.advance() {
            streams.push((segment, stream));
        }
    }

    let mut values = Vec::new();
    let mut global_ordinals = vec![Vec::new(); columns.len()];
    let mut smallest_key = Vec::new();
    while let Some(key) = streams.iter().map(|(_, stream)| stream.key()).min() {
        smallest_key.clear();
        smallest_key.extend_from_slice(key);
        let global_ordinal = values.len();

        // Each stream with that key advances, and is dropped at its end.
        streams.retain_mut(|(segment, stream)| {
            if stream.key() != smallest_key {
                return true;
            }
            let is_first_with_key = values.len() == global_ordinal;
            if is_first_with_key {
                values.push(ValueLocation { segment: *segment, ordinal: stream.term_ord() });
            }
            if let Some(ordinals) = global_ordinals.get_mut(*segment) {
                ordinals.push(global_ordinal);
            }
            stream.advance()
        });
    }
    Ok(MergedDictionaries { values, global_ordinals })
}

impl Numbering {
    fn of(
        term: Term,
        searcher: &Searcher,
        combination_cache: &mut CombinationCache,
    ) -> tantivy::Result<Self> {
        let readers = searcher.segment_readers();
        let columns = readers.iter().map(|segment| segment.fast_fields().str(term.name()));
        let columns: Vec<Option<StrColumn>> = columns.collect::<tantivy::Result<_>>()?;

        let MergedDictionaries { values, global_ordinals } = merge_dictionaries(&columns)?;

        let combinations = readers.iter().zip(&columns).map(|(segment, column)| {
            let Some(column) = column else { return Arc::default() };
            let cached = combination_cache.entry((segment.segment_id(), term));
            Arc::clone(cached.or_insert_with(|| Arc::new(Combinations::of(column.ords()))))
        });
        Ok(Self { values, global_ordinals, combinations: combinations.collect(), columns })
    }

    /// Adds counts by a segment's own ordinals to totals by global ordinal.
    fn add_segment_counts(&self, segment: usize, counts: &[u64], totals: &mut [u64]) {
        let Some(global_ordinals) = self.global_ordinals.get(segment) else { return };
        for (global_ordinal, count) in global_ordinals.iter().zip(counts) {
            if let Some(total) = totals.get_mut(*global_ordinal) {
                *total += count;
            }
        }
    }

    fn column(&self, segment: usize) -> Option<&StrColumn> {
        self.columns.get(segment)?.as_ref()
    }

    /// Returns up to `limit` of the most frequent values, with their counts.
    fn most_frequent(&self, counts: &[u64], limit: usize) -> tantivy::Result<Vec<(String, u64)>> {
        // Ties are broken by ordinal, which is the order of the values.
        let mut ranked = Vec::new();
        for (global_ordinal, (&count, &location)) in counts.iter().zip(&self.values).enumerate() {
            if count > 0 {
                ranked.push((Reverse(count), global_ordinal, location));
            }
        }
        if ranked.len() > limit {
            ranked.select_nth_unstable(limit);
            ranked.truncate(limit);
        }
        ranked.sort_unstable();

        let values = self.read_values(ranked.iter().map(|(.., location)| *location))?;
        let counts = ranked.iter().map(|(Reverse(count), ..)| *count);
        Ok(values.into_iter().zip(counts).collect())
    }

    /// Returns the values at these locations, in the same order.
    fn read_values(
        &self,
        locations: impl Iterator<Item = ValueLocation>,
    ) -> tantivy::Result<Vec<String>> {
        // The engine reads values fastest in ordinal order, so each remembers its slot in the
        // result.
        let mut lookups: Vec<(ValueLocation, usize)> = locations.zip(0..).collect();
        lookups.sort_unstable();
        let mut values = vec![String::new(); lookups.len()];

        for in_segment in lookups.chunk_by(|(left, _), (right, _)| left.segment == right.segment) {
            let Some((location, _)) = in_segment.first() else { continue };
            let Some(column) = self.column(location.segment) else { continue };

            let ordinals: Vec<u64> =
                in_segment.iter().map(|(location, _)| location.ordinal).collect();
            let mut slots = in_segment.iter().map(|(_, slot)| *slot);
            column.dictionary().sorted_ords_to_term_cb(&ordinals, |bytes| {
                if let Some(value) = slots.next().and_then(|slot| values.get_mut(slot)) {
                    *value = String::from_utf8_lossy(bytes).into_owned();
                }
            })?;
        }
        Ok(values)
    }
}

/// The global ordinals of the current index generation. Merging the values of all segments for each
/// query took a third of its time.
#[derive(Debug, Default)]
pub(crate) struct NumberingCache(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    generation: u64,
    numberings: BTreeMap<Term, Arc<Numbering>>,
    combination_cache: CombinationCache,
}

/// The value combinations of each segment, cached for as long as the segment exists.
type CombinationCache = BTreeMap<(SegmentId, Term), Arc<Combinations>>;

impl NumberingCache {
    fn of(&self, term: Term, searcher: &Searcher) -> tantivy::Result<Arc<Numbering>> {
        let generation = searcher.generation().generation_id();
        let mut cached = self.0.lock();
        let State { generation: cached_generation, numberings, combination_cache } = &mut *cached;
        // The numberings span all segments, so they end with the searcher's generation. The
        // combinations last as long as their segment.
        if *cached_generation != generation {
            numberings.clear();
            combination_cache
                .retain(|(id, _), _| searcher.generation().segments().contains_key(id));
            *cached_generation = generation;
        }
        if let Some(numbering) = numberings.get(&term) {
            return Ok(Arc::clone(numbering));
        }
        let numbering = Arc::new(Numbering::of(term, searcher, combination_cache)?);
        numberings.insert(term, Arc::clone(&numbering));
        Ok(numbering)
    }
}

/// Counts the values of all facets.
pub(crate) struct Facets<'a> {
    /// For each counted term, the values of its filter (empty if there is none) and its ordinals.
    terms: Vec<(&'a [String], Arc<Numbering>)>,
}

/// For each term, the count of each value by ordinal.
pub(crate) type Counts = Vec<Vec<u64>>;

impl<'a> Facets<'a> {
    /// Creates a collector for the segments of `searcher`.
    pub(crate) fn new(
        terms: impl IntoIterator<Item = (Term, &'a [String])>,
        cached: &NumberingCache,
        searcher: &Searcher,
    ) -> tantivy::Result<Self> {
        let terms = terms.into_iter();
        let terms = terms.map(|(term, filter)| Ok((filter, cached.of(term, searcher)?)));
        Ok(Self { terms: terms.collect::<tantivy::Result<_>>()? })
    }

    /// Returns up to `limit` of the most frequent values of each term, with their counts.
    pub(crate) fn most_frequent(
        &self,
        counts: &Counts,
        limit: usize,
    ) -> tantivy::Result<Vec<Vec<(String, u64)>>> {
        let each = self.terms.iter().zip(counts);
        each.map(|((_, numbering), counts)| numbering.most_frequent(counts, limit)).collect()
    }
}

/// Cached facet counts for searches without words, most recently used first. Such searches match
/// most of the index.
#[derive(Debug, Default)]
pub(crate) struct BrowseCountCache(Mutex<VecDeque<(Filters, Arc<SegmentCache<Counts>>)>>);

impl BrowseCountCache {
    /// Counts the facets of the hits of `query`, which must depend only on `filters`.
    pub(crate) fn count(
        &self,
        filters: &Filters,
        query: &dyn Query,
        facets: &Facets,
        searcher: &Searcher,
    ) -> tantivy::Result<Counts> {
        let earlier_counts = {
            let entries = self.0.lock();
            entries
                .iter()
                .find(|(key, _)| key == filters)
                .map(|(_, segment_counts)| Arc::clone(segment_counts))
        };

        let weight = query.weight(EnableScoring::disabled_from_searcher(searcher))?;
        let segment_counts = earlier_counts.unwrap_or_default();
        let segments = segment_counts.values(searcher, |ordinal, segment| {
            let (_, counts) = facets.collect_segment(&*weight, ordinal, segment)?;
            Ok(counts)
        })?;
        let numbered = (0..).zip(segments.into_iter().map(Arc::unwrap_or_clone));
        let counts = facets.merge_fruits(numbered.collect());

        // The most recently used filters are first, and the last are evicted.
        let mut entries = self.0.lock();
        entries.retain(|(key, _)| key != filters);
        entries.push_front((filters.clone(), segment_counts));
        entries.truncate(BROWSED_MAX);
        counts
    }
}

impl Collector for Facets<'_> {
    type Fruit = Counts;
    type Child = FacetsOfSegment;

    fn for_segment(
        &self,
        ordinal: SegmentOrdinal,
        _: &SegmentReader,
    ) -> tantivy::Result<FacetsOfSegment> {
        let segment = usize::try_from(ordinal).unwrap_or(usize::MAX);
        let mut columns = Vec::new();
        for (filter, numbering) in &self.terms {
            columns.push(FacetCounter::of(numbering, segment, filter)?);
        }
        let has_filter = columns.iter().any(|column| column.allowed.is_some());
        Ok(FacetsOfSegment { ordinal, columns, has_filter, hits: Vec::new() })
    }

    fn requires_scoring(&self) -> bool {
        false
    }

    fn merge_fruits(&self, segments: Vec<SegmentCounts>) -> tantivy::Result<Counts> {
        let numberings = || self.terms.iter().map(|(_, numbering)| numbering);
        let mut totals_by_term: Counts =
            numberings().map(|numbering| vec![0; numbering.values.len()]).collect();

        for (ordinal, counts_by_term) in segments {
            let segment = usize::try_from(ordinal).unwrap_or(usize::MAX);
            let terms = numberings().zip(counts_by_term).zip(&mut totals_by_term);
            for ((numbering, counts), totals) in terms {
                numbering.add_segment_counts(segment, &counts, totals);
            }
        }
        Ok(totals_by_term)
    }
}

/// A segment's ordinal, and its counts by its own term ordinals.
type SegmentCounts = (SegmentOrdinal, Counts);

/// One facet in one segment.
struct FacetCounter {
    column: Option<Column<u64>>,
    combinations: Arc<Combinations>,
    /// `None` without a filter.
    allowed: Option<AllowedValues>,
    /// The hit counts by combination number.
    by_combination: Vec<u64>,
    /// The counts of the remaining hits, by term ordinal.
    by_value: Vec<u64>,
}

/// The term ordinals and combinations of a segment that pass a filter.
struct AllowedValues {
    values: BTreeSet<u64>,
    combinations: Vec<bool>,
}

impl AllowedValues {
    fn of(
        filter: &[String],
        column: Option<&StrColumn>,
        combinations: &Combinations,
    ) -> tantivy::Result<Self> {
        let mut values = BTreeSet::new();
        if let Some(column) = column {
            for value in filter {
                values.extend(column.dictionary().term_ord(value.as_bytes())?);
            }
        }

        let is_allowed = |value: &u64| values.contains(value);
        let combinations = combinations
            .values()
            .iter()
            .map(|combination| combination.iter().any(is_allowed))
            .collect();
        Ok(Self { values, combinations })
    }
}

impl FacetCounter {
    fn of(numbering: &Numbering, segment: usize, filter: &[String]) -> tantivy::Result<Self> {
        let column = numbering.column(segment);
        let combinations = numbering.combinations.get(segment).cloned().unwrap_or_default();
        let allowed = if filter.is_empty() {
            None
        } else {
            Some(AllowedValues::of(filter, column, &combinations)?)
        };
        Ok(Self {
            column: column.map(|column| column.ords().clone()),
            allowed,
            by_combination: vec![0; combinations.values().len()],
            by_value: vec![0; column.map_or(0, |column| column.num_terms())],
            combinations,
        })
    }

    fn passes_filter(&self, hit: DocId) -> bool {
        let Some(allowed) = &self.allowed else { return true };
        match self.combinations.number(hit) {
            Some(number) => allowed.combinations.get(number) == Some(&true),
            None => self.column.as_ref().is_some_and(|column| {
                column.values_for_doc(hit).any(|value| allowed.values.contains(&value))
            }),
        }
    }

    /// Counts hits by their combination of values, or value by value if that has no number.
    fn count(&mut self, hits: &[DocId]) {
        if self.by_combination.is_empty() {
            return self.count_by_value(hits);
        }
        let mut without_combination = Vec::new();
        for hit in hits {
            let number = self.combinations.number(*hit);
            match number.and_then(|number| self.by_combination.get_mut(number)) {
                Some(count) => *count += 1,
                None => without_combination.push(*hit),
            }
        }
        self.count_by_value(&without_combination);
    }

    fn count_by_value(&mut self, hits: &[DocId]) {
        let Some(column) = &self.column else { return };
        let [mut hits_with_value, mut rows] = [(); 2].map(|()| Vec::with_capacity(hits.len()));
        column.row_ids_for_docs(hits, &mut hits_with_value, &mut rows);
        let mut values = vec![0; rows.len()];
        column.values.get_vals(&rows, &mut values);
        add_to_counts(&mut self.by_value, &values, 1);
    }

    /// Returns the hit counts by term ordinal.
    fn into_counts(mut self) -> Vec<u64> {
        let counted = self.combinations.values().iter().zip(self.by_combination);
        for (values, hits) in counted.filter(|(_, hits)| *hits > 0) {
            add_to_counts(&mut self.by_value, values, hits);
        }
        self.by_value
    }
}

/// Adds `hits` to the count of each of these values.
fn add_to_counts(counts: &mut [u64], values: &[u64], hits: u64) {
    for value in values {
        if let Some(count) = usize::try_from(*value).ok().and_then(|at| counts.get_mut(at)) {
            *count += hits;
        }
    }
}

/// All facets in one segment.
pub(crate) struct FacetsOfSegment {
    ordinal: SegmentOrdinal,
    columns: Vec<FacetCounter>,
    has_filter: bool,
    /// The batch of hits that are not yet counted.
    hits: Vec<DocId>,
}

impl FacetsOfSegment {
    fn count(&mut self) {
        if self.has_filter {
            // A facet ignores its own filter, so it also counts the hits that only it rejects.
            let mut near_misses_by_facet = vec![Vec::new(); self.columns.len()];
            self.hits.retain(|hit| {
                let facets = self.columns.iter().zip(&mut near_misses_by_facet);
                let mut rejecting = facets.filter(|(column, _)| !column.passes_filter(*hit));
                let Some((_, near_misses)) = rejecting.next() else { return true };

                let is_only_rejection = rejecting.next().is_none();
                if is_only_rejection {
                    near_misses.push(*hit);
                }
                false
            });
            for (column, hits) in self.columns.iter_mut().zip(near_misses_by_facet) {
                column.count(&hits);
            }
        }

        for column in &mut self.columns {
            column.count(&self.hits);
        }
        self.hits.clear();
    }
}

impl SegmentCollector for FacetsOfSegment {
    type Fruit = SegmentCounts;

    fn collect(&mut self, doc: DocId, _: Score) {
        self.hits.push(doc);
        if self.hits.len() >= BATCH_HITS {
            self.count();
        }
    }

    fn harvest(mut self) -> Self::Fruit {
        self.count();
        (self.ordinal, self.columns.into_iter().map(FacetCounter::into_counts).collect())
    }
}

/// Returns the term to count for each facet, with the facet's filter. The table facet comes last.
pub(crate) fn counted_terms(filters: &Filters) -> Vec<(Term, &[String])> {
    let terms = Term::FACETS.into_iter().map(|term| (term, filters.of(term)));
    terms.chain([(Term::Api, filters.table())]).collect()
}

/// Converts the counts of the terms that [`counted_terms`] returned to API facets.
pub(crate) fn to_api_facets(counts: Vec<Vec<(String, u64)>>) -> Vec<Facet> {
    let filters = Term::FACETS.into_iter().map(Filter::Term).chain([Filter::HasTable]);
    filters.zip(counts).map(|(filter, counts)| to_api_facet(filter, counts)).collect()
}

fn to_api_facet(filter: Filter, counts: Vec<(String, u64)>) -> Facet {
    let mut values = Vec::new();
    for (value, count) in counts {
        // The facets for tables and for APIs share one field, and each takes its own value.
        let value = match filter {
            Filter::HasTable if value != TABLE => continue,
            Filter::HasTable => YES.to_owned(),
            Filter::Term(Term::Api) if value == TABLE => continue,
            Filter::Term(_) => value,
        };
        values.push(FacetValue { label: filter.label(&value, Language::English), value, count });
    }
    Facet { name: filter.name().to_owned(), values }
}
