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
    values: Vec<(usize, u64)>,
    /// For each segment, the map from its ordinals to the global ones.
    of_segments: Vec<Vec<usize>>,
    /// Each segment's column. They are cached because opening them took a tenth of a query's time.
    columns: Vec<Option<StrColumn>>,
    /// Each segment's value combinations, by which hits are counted.
    combinations: Vec<Arc<Combinations>>,
}

impl Numbering {
    fn of(
        term: Term,
        searcher: &Searcher,
        combined: &mut CombinationCache,
    ) -> tantivy::Result<Self> {
        let readers = searcher.segment_readers();
        let columns = readers.iter().map(|segment| segment.fast_fields().str(term.name()));
        let columns: Vec<Option<StrColumn>> = columns.collect::<tantivy::Result<_>>()?;

        let mut streams = Vec::new();
        for (segment, column) in columns.iter().enumerate() {
            let Some(column) = column else { continue };
            let mut stream = column.dictionary().stream()?;
            if stream.advance() {
                streams.push((segment, stream));
            }
        }

        // The segments' sorted dictionaries are merged, so that a value has one number in all of
        // them. `of_segments` maps each segment's ordinals to those numbers.
        let mut values = Vec::new();
        let mut of_segments = vec![Vec::new(); readers.len()];
        let mut least = Vec::new();
        while let Some(key) = streams.iter().map(|(_, stream)| stream.key()).min() {
            least.clear();
            least.extend_from_slice(key);
            let mut is_new = true;
            streams.retain_mut(|(segment, stream)| {
                if stream.key() != least {
                    return true;
                }
                if core::mem::take(&mut is_new) {
                    values.push((*segment, stream.term_ord()));
                }
                if let Some(numbers) = of_segments.get_mut(*segment) {
                    numbers.push(values.len() - 1);
                }
                stream.advance()
            });
        }
        drop(streams);

        let combinations = readers.iter().zip(&columns).map(|(segment, column)| {
            let Some(column) = column else { return Arc::default() };
            let cached = combined.entry((segment.segment_id(), term));
            Arc::clone(cached.or_insert_with(|| Arc::new(Combinations::of(column.ords()))))
        });
        Ok(Self { values, of_segments, combinations: combinations.collect(), columns })
    }

    fn column(&self, segment: usize) -> Option<&StrColumn> {
        self.columns.get(segment)?.as_ref()
    }

    /// Returns up to `most` of the most frequent values, with their counts.
    fn most_frequent(&self, counts: &[u64], most: usize) -> tantivy::Result<Vec<(String, u64)>> {
        let counted = counts.iter().zip(&self.values).enumerate();
        let counted = counted.filter(|(_, (count, _))| **count > 0);
        // Ties are broken by ordinal, which is the order of the values.
        let mut best: Vec<_> =
            counted.map(|(number, (count, place))| (Reverse(*count), number, *place)).collect();
        if best.len() > most {
            best.select_nth_unstable(most);
            best.truncate(most);
        }
        best.sort_unstable();

        // The engine reads values fastest in ordinal order.
        let mut places: Vec<_> =
            best.iter().enumerate().map(|(rank, (.., place))| (*place, rank)).collect();
        places.sort_unstable();
        let mut named: Vec<_> =
            best.into_iter().map(|(Reverse(count), ..)| (String::new(), count)).collect();

        for of_segment in places.chunk_by(|((one, _), _), ((other, _), _)| one == other) {
            let Some(((segment, _), _)) = of_segment.first() else { continue };
            let Some(column) = self.column(*segment) else { continue };
            let mut ranks = of_segment.iter().map(|(_, rank)| *rank);
            let numbers: Vec<u64> = of_segment.iter().map(|((_, number), _)| *number).collect();
            column.dictionary().sorted_ords_to_term_cb(&numbers, |value| {
                if let Some((name, _)) = ranks.next().and_then(|rank| named.get_mut(rank)) {
                    *name = String::from_utf8_lossy(value).into_owned();
                }
            })?;
        }
        Ok(named)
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
    combined: CombinationCache,
}

/// The value combinations of each segment, cached for as long as the segment exists.
type CombinationCache = BTreeMap<(SegmentId, Term), Arc<Combinations>>;

impl NumberingCache {
    fn of(&self, term: Term, searcher: &Searcher) -> tantivy::Result<Arc<Numbering>> {
        let generation = searcher.generation().generation_id();
        let mut cached = self.0.lock();
        let State { generation: cached_generation, numberings, combined } = &mut *cached;
        // The numberings span all segments, so they end with the searcher's generation. The
        // combinations last as long as their segment.
        if *cached_generation != generation {
            numberings.clear();
            combined.retain(|(id, _), _| searcher.generation().segments().contains_key(id));
            *cached_generation = generation;
        }
        if let Some(numbering) = numberings.get(&term) {
            return Ok(Arc::clone(numbering));
        }
        let numbering = Arc::new(Numbering::of(term, searcher, combined)?);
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

    /// Returns up to `most` of the most frequent values of each term, with their counts.
    pub(crate) fn most_frequent(
        &self,
        counts: &Counts,
        most: usize,
    ) -> tantivy::Result<Vec<Vec<(String, u64)>>> {
        let each = self.terms.iter().zip(counts);
        each.map(|((_, numbering), counts)| numbering.most_frequent(counts, most)).collect()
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
        let previous = {
            let entries = self.0.lock();
            entries.iter().find(|(key, _)| key == filters).map(|(_, cached)| Arc::clone(cached))
        };

        let weight = query.weight(EnableScoring::disabled_from_searcher(searcher))?;
        let cached = previous.unwrap_or_default();
        let segments = cached.values(searcher, |ordinal, segment| {
            let (_, counts) = facets.collect_segment(&*weight, ordinal, segment)?;
            Ok(counts)
        })?;
        let numbered = (0..).zip(segments.into_iter().map(Arc::unwrap_or_clone));
        let counts = facets.merge_fruits(numbered.collect());

        // The most recently used filters are first, and the last are evicted.
        let mut entries = self.0.lock();
        entries.retain(|(key, _)| key != filters);
        entries.push_front((filters.clone(), cached));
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
        let is_narrowed = columns.iter().any(|column| column.allowed.is_some());
        Ok(FacetsOfSegment { ordinal, columns, is_narrowed, hits: Vec::new() })
    }

    fn requires_scoring(&self) -> bool {
        false
    }

    fn merge_fruits(&self, segments: Vec<SegmentCounts>) -> tantivy::Result<Counts> {
        let numberings = || self.terms.iter().map(|(_, numbering)| numbering);
        let mut totals: Counts =
            numberings().map(|numbering| vec![0; numbering.values.len()]).collect();
        for (ordinal, counted) in segments {
            let segment = usize::try_from(ordinal).unwrap_or(usize::MAX);
            for ((sums, numbering), counts) in totals.iter_mut().zip(numberings()).zip(counted) {
                let numbers = numbering.of_segments.get(segment).into_iter().flatten();
                for (number, count) in numbers.zip(counts) {
                    if let Some(sum) = sums.get_mut(*number) {
                        *sum += count;
                    }
                }
            }
        }
        Ok(totals)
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
        let mut others = Vec::new();
        for hit in hits {
            let number = self.combinations.number(*hit);
            match number.and_then(|number| self.by_combination.get_mut(number)) {
                Some(count) => *count += 1,
                None => others.push(*hit),
            }
        }
        self.count_by_value(&others);
    }

    fn count_by_value(&mut self, hits: &[DocId]) {
        let Some(column) = &self.column else { return };
        let [mut having, mut rows] = [(); 2].map(|()| Vec::with_capacity(hits.len()));
        column.row_ids_for_docs(hits, &mut having, &mut rows);
        let mut values = vec![0; rows.len()];
        column.values.get_vals(&rows, &mut values);
        add(&mut self.by_value, &values, 1);
    }

    /// Returns the hit counts by term ordinal.
    fn into_counts(mut self) -> Vec<u64> {
        let counted = self.combinations.values().iter().zip(self.by_combination);
        for (values, hits) in counted.filter(|(_, hits)| *hits > 0) {
            add(&mut self.by_value, values, hits);
        }
        self.by_value
    }
}

/// Adds `hits` to the count of each of these values.
fn add(counts: &mut [u64], values: &[u64], hits: u64) {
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
    is_narrowed: bool,
    /// The batch of hits that are not yet counted.
    hits: Vec<DocId>,
}

impl FacetsOfSegment {
    fn count(&mut self) {
        if self.is_narrowed {
            // A facet ignores its own filter, so it also counts the hits that only it rejects.
            let mut rejected = vec![Vec::new(); self.columns.len()];
            self.hits.retain(|hit| {
                let columns = self.columns.iter().zip(&mut rejected);
                let mut rejecting = columns.filter(|(column, _)| !column.passes_filter(*hit));
                let Some((_, rejected_hits)) = rejecting.next() else { return true };
                if rejecting.next().is_none() {
                    rejected_hits.push(*hit);
                }
                false
            });
            for (column, hits) in self.columns.iter_mut().zip(rejected) {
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
pub(crate) fn counted(filters: &Filters) -> Vec<(Term, &[String])> {
    let terms = Term::FACETS.into_iter().map(|term| (term, filters.of(term)));
    terms.chain([(Term::Api, filters.table())]).collect()
}

/// Converts the counts of the terms that [`counted`] returned to API facets.
pub(crate) fn facets(counts: Vec<Vec<(String, u64)>>) -> Vec<Facet> {
    let facet = |(filter, counts): (Filter, Vec<(String, u64)>)| {
        let values = counts.into_iter().filter_map(|(value, count)| {
            // Two facets share one field, and each takes its own value.
            let value = match filter {
                Filter::HasTable if value != TABLE => return None,
                Filter::HasTable => YES.to_owned(),
                Filter::Term(Term::Api) if value == TABLE => return None,
                Filter::Term(_) => value,
            };
            Some(FacetValue { label: filter.label(&value, Language::English), value, count })
        });
        Facet { name: filter.name().to_owned(), values: values.collect() }
    };
    let filters = Term::FACETS.into_iter().map(Filter::Term).chain([Filter::HasTable]);
    filters.zip(counts).map(facet).collect()
}
