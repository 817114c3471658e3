//! Dataset statistics per agency: how many datasets there are, and how many meet each criterion.
//!
//! Each dataset's marks are stored in columns of the search index, so one pass over numeric columns
//! sums them for all agencies, and the totals are as current as the search. After a change, only
//! the new and changed segments are counted again.
//!
//! Invariant: the cache holds a fixed number of counters per agency and segment. Free-form values
//! are counted elsewhere.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_catalogue::quality::Rating;
use dela_protocol::api::DatasetKind;
use dela_protocol::id::AgencyId;
use parking_lot::Mutex;
use tantivy::columnar::{Column, StrColumn};
use tantivy::{DocId, SegmentReader};
use time::OffsetDateTime;

use crate::collecting::{first_ordinal, text_at};
use crate::segment_cache::SegmentCache;
use crate::{Search, SearchError, Term, schema};

/// The number of bits in a set of quality marks.
const BITS: usize = 64;

/// The last year that gets a counter. A later year is a typing error, and must not grow the cache.
const YEAR_MAX: u32 = 2_100;

/// Summed statistics of a set of datasets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tally {
    /// How many datasets there are.
    pub datasets: u64,
    /// How many distributions they have.
    pub distributions: u64,
    /// The number of data services, which are not counted as datasets.
    pub data_services: u64,
    /// The number of dataset series, which are not counted as datasets.
    pub dataset_series: u64,
    /// How many datasets state no licence.
    pub without_licence: u64,
    /// How many datasets state no format.
    pub without_format: u64,
    /// How many datasets have each bit of [`Marks::dataset`](dela_catalogue::quality::Marks).
    pub of_datasets: [u64; BITS],
    /// How many distributions have each bit.
    pub of_distributions: [u64; BITS],
    /// How many datasets have each rating, in the order of [`Rating::ALL`].
    pub ratings: [u64; Rating::ALL.len()],
    /// How many datasets have each category of high-value data, by its code.
    pub high_value: BTreeMap<String, u64>,
    /// How many datasets were last modified in each year, from 1970 to 2100.
    pub years: BTreeMap<u32, u64>,
}

impl Default for Tally {
    fn default() -> Self {
        Self {
            datasets: 0,
            distributions: 0,
            data_services: 0,
            dataset_series: 0,
            without_licence: 0,
            without_format: 0,
            of_datasets: [0; BITS],
            of_distributions: [0; BITS],
            ratings: [0; Rating::ALL.len()],
            high_value: BTreeMap::new(),
            years: BTreeMap::new(),
        }
    }
}

impl Tally {
    /// Returns how many datasets have the quality mark with this bit number.
    pub fn count(&self, bit: u32) -> u64 {
        let place = usize::try_from(bit).unwrap_or(usize::MAX);
        self.of_datasets.get(place).copied().unwrap_or_default()
    }
}

/// The statistics of each agency, and their total.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tallies {
    all: Tally,
    agencies: BTreeMap<AgencyId, Tally>,
}

impl Tallies {
    /// Returns an agency's statistics, or the total if `agency` is `None`. An agency without
    /// indexed entries has none.
    pub fn of(&self, agency: Option<&AgencyId>) -> Option<&Tally> {
        match agency {
            None => Some(&self.all),
            Some(agency) => self.agencies.get(agency),
        }
    }
}

/// The cached statistics.
#[derive(Debug, Default)]
pub(crate) struct CachedTallies {
    /// The sums, with the index generation that they were computed from.
    totals: Mutex<Option<(u64, Arc<Tallies>)>>,
    segments: SegmentCache<SegmentSums>,
}

impl Search {
    /// Returns the statistics of each agency. They are cached until the index changes.
    pub fn tallies(&self) -> Result<Arc<Tallies>, SearchError> {
        let searcher = self.inner.reader.searcher();
        let generation = searcher.generation().generation_id();

        // The lock is held during the computation, so that concurrent callers wait for its result.
        let mut cached = self.inner.tallies.totals.lock();
        if let Some((cached_generation, tallies)) = &*cached
            && *cached_generation == generation
        {
            return Ok(Arc::clone(tallies));
        }

        let segments = self.inner.tallies.segments.values(&searcher, |_, segment| {
            let mut sums = SegmentTallier::new(segment)?;
            for doc in segment.doc_ids_alive() {
                sums.add(doc);
            }
            sums.finish()
        });

        let mut tallies = Tallies::default();
        for segment in self.inner.check_damage(segments)? {
            for (agency, tally) in segment.iter() {
                tallies.all.add(tally);
                tallies.agencies.entry(*agency).or_default().add(tally);
            }
        }

        let tallies = Arc::new(tallies);
        *cached = Some((generation, Arc::clone(&tallies)));
        Ok(tallies)
    }
}

/// The sums of each agency in one segment.
type SegmentSums = Vec<(AgencyId, Tally)>;

struct SegmentTallier {
    kind: Option<StrColumn>,
    /// The segment's term ordinals for the kinds dataset, data service and series.
    kind_ordinals: [Option<u64>; 3],
    agency: Option<StrColumn>,
    licence: Option<StrColumn>,
    format: Option<StrColumn>,
    high_value: Option<StrColumn>,
    modified: Column<u64>,
    marks: Column<u64>,
    form_marks: Column<u64>,
    points: Column<u64>,
    /// The sums of each agency, by its term ordinal.
    by_agency: Vec<Option<Box<AgencySums>>>,
}

/// The sums of an agency in one segment.
#[derive(Default)]
struct AgencySums {
    tally: Tally,
    /// How many datasets have each high-value category, by its term ordinal.
    high_value: BTreeMap<u64, u64>,
}

impl SegmentTallier {
    fn new(segment: &SegmentReader) -> tantivy::Result<Self> {
        let columns = segment.fast_fields();
        let kind = columns.str(Term::Kind.name())?;
        // A text column stores ordinals, which differ between segments.
        let ordinal_of = |wanted: DatasetKind| -> tantivy::Result<Option<u64>> {
            let Some(column) = &kind else { return Ok(None) };
            Ok(column.dictionary().term_ord(schema::kind_name(wanted).as_bytes())?)
        };
        let kind_ordinals = [
            ordinal_of(DatasetKind::Dataset)?,
            ordinal_of(DatasetKind::DataService)?,
            ordinal_of(DatasetKind::DatasetSeries)?,
        ];

        let agency = columns.str(Term::Agency.name())?;
        let agency_count = agency.as_ref().map_or(0, |column| column.dictionary().num_terms());
        Ok(Self {
            kind,
            kind_ordinals,
            agency,
            licence: columns.str(Term::Licence.name())?,
            format: columns.str(Term::Format.name())?,
            high_value: columns.str(Term::HighValue.name())?,
            modified: columns.u64("modified")?,
            marks: columns.u64("marks")?,
            form_marks: columns.u64("form_marks")?,
            points: columns.u64("points")?,
            by_agency: core::iter::repeat_with(|| None).take(agency_count).collect(),
        })
    }

    fn add(&mut self, doc: DocId) {
        let Some(agency) = first_ordinal(self.agency.as_ref(), doc) else { return };
        let slot = usize::try_from(agency).ok().and_then(|agency| self.by_agency.get_mut(agency));
        let Some(slot) = slot else { return };
        let AgencySums { tally, high_value } = &mut **slot.get_or_insert_default();

        let kind = first_ordinal(self.kind.as_ref(), doc);
        let [is_dataset, is_service, is_series] =
            self.kind_ordinals.map(|ordinal| kind.is_some() && kind == ordinal);
        tally.data_services += u64::from(is_service);
        tally.dataset_series += u64::from(is_series);
        if !is_dataset {
            return;
        }

        tally.datasets += 1;
        tally.without_licence += u64::from(first_ordinal(self.licence.as_ref(), doc).is_none());
        tally.without_format += u64::from(first_ordinal(self.format.as_ref(), doc).is_none());
        count_bits(&mut tally.of_datasets, self.marks.first(doc).unwrap_or_default());
        for marks in self.form_marks.values_for_doc(doc) {
            tally.distributions += 1;
            count_bits(&mut tally.of_distributions, marks);
        }

        let points = self.points.first(doc).unwrap_or_default();
        let rating = Rating::of(u32::try_from(points).unwrap_or(u32::MAX));
        if let Some(index) = Rating::ALL.iter().position(|known| *known == rating)
            && let Some(count) = tally.ratings.get_mut(index)
        {
            *count += 1;
        }

        for category in self.high_value.iter().flat_map(|column| column.ords().values_for_doc(doc))
        {
            *high_value.entry(category).or_default() += 1;
        }
        if let Some(year) = self.modified.first(doc).and_then(year) {
            *tally.years.entry(year).or_default() += 1;
        }
    }

    fn finish(self) -> tantivy::Result<SegmentSums> {
        let mut by_agency = SegmentSums::new();
        for (agency_ordinal, sums) in (0..).zip(self.by_agency) {
            let Some(sums) = sums else { continue };
            let AgencySums { mut tally, high_value } = *sums;
            for (category_ordinal, count) in high_value {
                if let Some(code) = text_at(self.high_value.as_ref(), category_ordinal)? {
                    tally.high_value.insert(code, count);
                }
            }
            let agency = text_at(self.agency.as_ref(), agency_ordinal)?;
            if let Some(agency) = agency.and_then(|agency| agency.parse().ok()) {
                by_agency.push((agency, tally));
            }
        }
        Ok(by_agency)
    }
}

/// Returns the year of a Unix time. Returns `None` for 0, which marks an unreadable date, and for
/// years after [`YEAR_MAX`].
fn year(seconds: u64) -> Option<u32> {
    let seconds = i64::try_from(seconds).ok().filter(|seconds| *seconds > 0)?;
    let year = OffsetDateTime::from_unix_timestamp(seconds).ok()?.year();
    u32::try_from(year).ok().filter(|year| *year <= YEAR_MAX)
}

fn count_bits(counts: &mut [u64; BITS], bits: u64) {
    for (bit, count) in counts.iter_mut().enumerate() {
        *count += bits >> bit & 1;
    }
}

impl Tally {
    /// Adds the counts of `other`.
    fn add(&mut self, other: &Self) {
        self.datasets += other.datasets;
        self.distributions += other.distributions;
        self.data_services += other.data_services;
        self.dataset_series += other.dataset_series;
        self.without_licence += other.without_licence;
        self.without_format += other.without_format;

        let add_counts = |sums: &mut [u64], addends: &[u64]| {
            for (sum, addend) in sums.iter_mut().zip(addends) {
                *sum += addend;
            }
        };
        add_counts(&mut self.of_datasets, &other.of_datasets);
        add_counts(&mut self.of_distributions, &other.of_distributions);
        add_counts(&mut self.ratings, &other.ratings);

        for (code, count) in &other.high_value {
            *self.high_value.entry(code.clone()).or_default() += count;
        }
        for (year, count) in &other.years {
            *self.years.entry(*year).or_default() += count;
        }
    }
}
