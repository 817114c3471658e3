//! Orders the values of an [unsorted](crate::model::column::Column::is_unsorted) column, for the
//! queries that need their order.
//!
//! Invariants: the order is the one that the dictionary would have had. Beside five bytes for each
//! value, only one batch of texts is in memory.

use core::hash::BuildHasher as _;
use core::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use foldhash::quality::RandomState;

use super::bits::Bits;
use super::scan::Cells;
use crate::model::column::Values;

/// The values of up to this many rows are sorted by themselves, which is quicker than all values.
const FEW_ROWS_MAX: usize = if cfg!(test) { 16 } else { 32 * 1024 };

/// The most texts that are sorted at a time. Each batch takes a pass over the dictionary.
const BATCH_MAX: BatchSize =
    BatchSize { values: if cfg!(test) { 24 } else { 1024 * 1024 }, bytes: 32 * 1024 * 1024 };

/// How many ranges of values a large dictionary is divided into. A batch has whole ranges.
const BUCKETS: usize = 128;

/// How many values are sampled for each bucket, so that buckets are about equally large.
const SAMPLED_PER_BUCKET: usize = 16;

/// The place of each code in the order of its column.
#[derive(Debug, Clone, Default)]
pub(crate) enum Ranking {
    /// The dictionary is sorted, so a code is its own place.
    #[default]
    ByCode,
    /// The places of some ascending codes, among themselves.
    Partial { codes: Vec<u32>, places: Vec<u32> },
    /// The place of each ranked code.
    Whole(Arc<Vec<u32>>),
}

impl Ranking {
    /// Returns the place of a code. Odd and missing values keep their codes, and so come last.
    #[inline]
    pub(crate) fn place(&self, code: u32) -> u32 {
        let place = match self {
            Self::ByCode => None,
            Self::Partial { codes, places } => {
                codes.binary_search(&code).ok().and_then(|index| places.get(index))
            }
            Self::Whole(places) => places.get(code as usize),
        };
        place.copied().unwrap_or(code)
    }

    /// Returns how many places are held in memory.
    pub(crate) fn len(&self) -> usize {
        match self {
            Self::ByCode => 0,
            Self::Partial { places, .. } => places.len(),
            Self::Whole(places) => places.len(),
        }
    }

    /// Replaces each code with its place.
    pub(crate) fn place_all(&self, codes: &mut [u32]) {
        if !matches!(self, Self::ByCode) {
            for code in codes {
                *code = self.place(*code);
            }
        }
    }
}

/// The ranking of the column that a stored table was last sorted by.
#[derive(Debug, Default)]
pub(crate) struct RankingCache {
    /// The index of the column, and its places. Concurrent queries wait here for one sort.
    latest: Mutex<Option<(usize, Arc<Vec<u32>>)>>,
    /// The size of the places, which can be read during a sort.
    bytes: AtomicUsize,
}

impl RankingCache {
    pub(crate) fn bytes(&self) -> usize {
        self.bytes.load(Ordering::Relaxed)
    }

    fn places_of(&self, cells: Cells<'_>) -> Arc<Vec<u32>> {
        let mut latest = self.latest.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((column, places)) = &*latest
            && *column == cells.index
        {
            return Arc::clone(places);
        }

        let places = Arc::new(cells.all_places());
        if !cells.has_failed() {
            self.bytes.store(size_of_val(places.as_slice()), Ordering::Relaxed);
            *latest = Some((cells.index, Arc::clone(&places)));
        }
        places
    }
}

/// The number and the total length of some texts.
#[derive(Debug, Clone, Copy, Default)]
struct BatchSize {
    values: usize,
    bytes: usize,
}

impl BatchSize {
    const fn plus(self, other: Self) -> Self {
        Self { values: self.values + other.values, bytes: self.bytes + other.bytes }
    }

    const fn fits(self) -> bool {
        self.values <= BATCH_MAX.values && self.bytes <= BATCH_MAX.bytes
    }
}

impl Cells<'_> {
    /// Returns a ranking that covers at least the values of these rows.
    pub(crate) fn ranking(&self, rows: &Bits) -> Ranking {
        if !self.column.is_unsorted {
            return Ranking::ByCode;
        }
        if rows.count() <= FEW_ROWS_MAX {
            return self.partial_ranking(rows);
        }

        Ranking::Whole(match self.ranking_cache() {
            Some(cache) => cache.places_of(*self),
            None => Arc::new(self.all_places()),
        })
    }

    fn partial_ranking(&self, rows: &Bits) -> Ranking {
        let mut codes = self.codes_at(&rows.list_from(0, FEW_ROWS_MAX));
        codes.retain(|code| *code < self.column.ranked);
        codes.sort_unstable();
        codes.dedup();

        let texts = self.values(&self.spans(&codes));
        let mut places = vec![0; codes.len()];
        for (index, place) in self.indices_in_text_order(&texts).into_iter().zip(0..) {
            if let Some(slot) = places.get_mut(index as usize) {
                *slot = place;
            }
        }
        Ranking::Partial { codes, places }
    }

    /// Returns the place of each ranked code. The batches are sorted one by one, least first.
    fn all_places(&self) -> Vec<u32> {
        let (bucket_of_code, bucket_sizes) = self.divide_into_buckets();
        let mut places = vec![0; self.column.ranked as usize];
        let mut next_place = 0..;

        for (buckets, size) in batches(&bucket_sizes) {
            let mut codes = Vec::with_capacity(size.values);
            let mut texts = Values::default();
            texts.text.reserve_exact(size.bytes);
            self.each(0..self.column.ranked, |code, text| {
                let bucket = bucket_of_code.get(code as usize).copied().unwrap_or(0);
                if buckets.contains(&usize::from(bucket)) {
                    codes.push(code);
                    texts.add(text);
                }
            });

            for (index, place) in
                self.indices_in_text_order(&texts).into_iter().zip(&mut next_place)
            {
                let code = codes.get(index as usize);
                if let Some(slot) = code.and_then(|code| places.get_mut(*code as usize)) {
                    *slot = place;
                }
            }
        }
        places
    }

    /// Returns the bucket of each ranked code, and the size of each bucket. If all values fit in
    /// one batch, they are in bucket 0 and the first list is empty.
    fn divide_into_buckets(&self) -> (Vec<u8>, Vec<BatchSize>) {
        let column_size =
            BatchSize { values: self.column.ranked as usize, bytes: self.text_bytes() };
        if column_size.fits() {
            return (Vec::new(), vec![column_size]);
        }

        let bounds = self.bucket_bounds();
        let mut bucket_of_code = Vec::with_capacity(column_size.values);
        let mut sizes = vec![BatchSize::default(); bounds.len() + 1];
        self.each(0..self.column.ranked, |_, text| {
            let is_below = |bound: &String| {
                self.column.collate(bound, text).then_with(|| bound.as_str().cmp(text)).is_lt()
            };
            let bucket = bounds.partition_point(is_below);
            bucket_of_code.push(u8::try_from(bucket).unwrap_or(u8::MAX));
            if let Some(size) = sizes.get_mut(bucket) {
                *size = size.plus(BatchSize { values: 1, bytes: text.len() });
            }
        });
        (bucket_of_code, sizes)
    }

    /// Returns the greatest value of each bucket, in order. The sample is random, so that nobody
    /// can write a file whose values all land in one bucket.
    fn bucket_bounds(&self) -> Vec<String> {
        let random = RandomState::default();
        let random_code = |draw| (random.hash_one(draw) >> 32) as u32 % self.column.ranked.max(1);
        let mut codes: Vec<u32> = (0..BUCKETS * SAMPLED_PER_BUCKET).map(random_code).collect();
        codes.sort_unstable();
        codes.dedup();

        let sample = self.values(&self.spans(&codes));
        let sorted = self.indices_in_text_order(&sample);
        let bounds = sorted.into_iter().step_by(SAMPLED_PER_BUCKET);
        bounds.map(|number| sample.text(number).to_owned()).collect()
    }

    /// Returns the numbers of some of the column's texts, in its order.
    fn indices_in_text_order(&self, texts: &Values) -> Vec<u32> {
        let mut numbers = (0..texts.len()).collect();
        self.column.sort_texts(&mut numbers, |number| texts.text(number));
        numbers
    }

    /// Calls `visit` with the first `count` values in the column's order. This takes one pass over
    /// an unsorted column.
    pub(crate) fn each_first(&self, count: usize, mut visit: impl FnMut(&str)) {
        let end = self.len().min(count.try_into().unwrap_or(u32::MAX));
        let mut start = 0;
        if self.column.is_unsorted {
            self.least_values(count).iter().for_each(|text| visit(text));
            start = self.column.ranked;
        }
        self.each(start..end, |_, text| visit(text));
    }

    /// Returns the `count` least ranked values, in order.
    fn least_values(&self, count: usize) -> Vec<String> {
        let keep_least = |texts: &mut Vec<String>| {
            texts.sort_unstable_by(|one, other| self.column.compare_cells(one, other));
            texts.truncate(count);
        };

        let mut least = Vec::new();
        // Once enough values are known, no greater one can be among the least.
        let mut bound = None::<String>;
        self.each(0..self.column.ranked, |_, text| {
            if bound.as_ref().is_some_and(|bound| self.column.collate(text, bound).is_gt()) {
                return;
            }
            least.push(text.to_owned());
            if least.len() > count.saturating_mul(2) {
                keep_least(&mut least);
                bound = least.last().cloned();
            }
        });

        keep_least(&mut least);
        least
    }
}

/// Joins consecutive buckets for as long as they fit in a batch.
fn batches(bucket_sizes: &[BatchSize]) -> Vec<(Range<usize>, BatchSize)> {
    let mut batches: Vec<(Range<usize>, BatchSize)> = Vec::new();
    for (bucket, size) in bucket_sizes.iter().copied().enumerate() {
        match batches.last_mut() {
            Some((buckets, total)) if total.plus(size).fits() => {
                buckets.end = bucket + 1;
                *total = total.plus(size);
            }
            _ => batches.push((bucket..bucket + 1, size)),
        }
    }
    batches
}

#[cfg(test)]
mod tests;
