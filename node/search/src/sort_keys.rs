//! A collector that sorts hits by arbitrary keys and skips to an offset.
//!
//! Invariant: hits have a total order (sort keys, then id), so offset pagination never repeats or
//! skips a hit while the index is unchanged.

use core::cmp::Reverse;
use std::collections::BinaryHeap;

use dela_protocol::id::EntityId;
use tantivy::collector::{Collector, SegmentCollector};
use tantivy::columnar::{Column, StrColumn};
use tantivy::{DocId, Score, SegmentOrdinal, SegmentReader};

use crate::collecting::{IdColumns, first_ordinal, keep_smallest, text_at};
use crate::refinement::{CREATED, SortKey};
use crate::selection::{Key, Order};

/// Collects a page of hits from an offset, and counts all hits.
pub(crate) struct Ranking<'a> {
    /// The keys, each with whether it descends.
    pub(crate) order: &'a [(SortKey, bool)],
    pub(crate) offset: usize,
    pub(crate) limit: usize,
}

/// The collected hits, in order.
pub(crate) struct Rows {
    /// The total number of hits.
    pub(crate) total: u64,
    rows: Vec<Row>,
}

/// A hit's sort keys, comparable across segments.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    keys: Vec<DirectedKey>,
    id: DirectedKey,
}

/// A sort key in ascending or descending order. All rows use the same variant for the same key.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum DirectedKey {
    Up(Vec<u8>),
    Down(Reverse<Vec<u8>>),
}

impl DirectedKey {
    fn new(bytes: Vec<u8>, descending: bool) -> Self {
        if descending { Self::Down(Reverse(bytes)) } else { Self::Up(bytes) }
    }

    fn into_bytes(self) -> Vec<u8> {
        let (Self::Up(bytes) | Self::Down(Reverse(bytes))) = self;
        bytes
    }
}

impl Rows {
    /// Returns the ids of the hits.
    pub(crate) fn ids(self) -> Vec<EntityId> {
        let ids = self.rows.into_iter().filter_map(|row| {
            let bytes: [u8; EntityId::BYTES] = row.id.into_bytes().try_into().ok()?;
            Some(EntityId::from_bytes(bytes))
        });
        ids.collect()
    }

    /// Returns the first sort key of each hit, as text.
    pub(crate) fn first_keys(self) -> Vec<String> {
        let keys = self.rows.into_iter().filter_map(|row| {
            let key = row.keys.into_iter().next()?;
            String::from_utf8(key.into_bytes()).ok()
        });
        keys.collect()
    }
}

impl Ranking<'_> {
    /// Returns the effective sort keys. Ids are unique, so keys after the id are dropped.
    fn keys(&self) -> impl Iterator<Item = (SortKey, bool)> {
        let until_id = self.order.iter().take_while(|(key, _)| *key != SortKey::Basic(Key::Id));
        until_id.take(Order::KEYS_MAX).copied()
    }

    fn id_descends(&self) -> bool {
        self.order.contains(&(SortKey::Basic(Key::Id), true))
    }
}

impl Collector for Ranking<'_> {
    type Fruit = Rows;
    type Child = RankingOfSegment;

    fn for_segment(
        &self,
        _: SegmentOrdinal,
        segment: &SegmentReader,
    ) -> tantivy::Result<RankingOfSegment> {
        let columns = segment.fast_fields();
        let mut keys = Vec::new();
        for (key, descending) in self.keys() {
            let source = match key {
                SortKey::Created => KeySource::Number(columns.u64(CREATED)?),
                SortKey::Basic(Key::Signed) => KeySource::Number(columns.u64("signed")?),
                SortKey::Basic(Key::Package) => KeySource::Text(columns.str("package")?),
                SortKey::Basic(Key::Title) => KeySource::Text(columns.str("title_key")?),
                SortKey::Basic(Key::Score | Key::Id) => KeySource::Score,
            };
            keys.push((source, descending));
        }

        Ok(RankingOfSegment {
            keys,
            id_descends: self.id_descends(),
            ids: IdColumns::open(segment)?,
            hits_to_keep: if self.limit == 0 { 0 } else { self.offset.saturating_add(self.limit) },
            total: 0,
            best: BinaryHeap::new(),
        })
    }

    fn requires_scoring(&self) -> bool {
        self.keys().any(|(key, _)| key == SortKey::Basic(Key::Score))
    }

    fn merge_fruits(&self, segments: Vec<tantivy::Result<Rows>>) -> tantivy::Result<Rows> {
        let mut merged = Rows { total: 0, rows: Vec::new() };
        for segment in segments {
            let segment = segment?;
            merged.total += segment.total;
            merged.rows.extend(segment.rows);
        }
        merged.rows.sort_unstable();
        merged.rows = merged.rows.into_iter().skip(self.offset).take(self.limit).collect();
        Ok(merged)
    }
}

/// Where a key comes from in one segment.
enum KeySource {
    Score,
    Number(Column<u64>),
    Text(Option<StrColumn>),
}

impl KeySource {
    /// Returns the key as a number that preserves its order within the segment.
    fn number(&self, doc: DocId, score: Score) -> u64 {
        match self {
            // Scores are never negative, and such floats sort as their bits do.
            Self::Score => u64::from(score.max(0.0).to_bits()),
            Self::Number(column) => column.first(doc).unwrap_or(0),
            Self::Text(column) => first_ordinal(column.as_ref(), doc).unwrap_or(0),
        }
    }

    /// Returns the key as bytes that have the same order in all segments.
    fn bytes(&self, number: u64) -> tantivy::Result<Vec<u8>> {
        let Self::Text(column) = self else { return Ok(number.to_be_bytes().to_vec()) };
        Ok(text_at(column.as_ref(), number)?.unwrap_or_default().into_bytes())
    }
}

/// A hit's sort key within a segment: the keys, bitwise inverted if descending, then the id.
type SegmentSortKey = ([u64; Order::KEYS_MAX], (u64, u64));

/// The collector for one segment.
pub(crate) struct RankingOfSegment {
    keys: Vec<(KeySource, bool)>,
    id_descends: bool,
    ids: IdColumns,
    /// How many of the best are kept.
    hits_to_keep: usize,
    total: u64,
    /// The best hits so far, in a heap with the worst on top.
    best: BinaryHeap<SegmentSortKey>,
}

const fn inverted_if(number: u64, is_inverted: bool) -> u64 {
    if is_inverted { !number } else { number }
}

impl RankingOfSegment {
    fn row(&self, (key_numbers, (high, low)): SegmentSortKey) -> tantivy::Result<Row> {
        let mut keys = Vec::with_capacity(self.keys.len());
        for ((source, descending), number) in self.keys.iter().zip(key_numbers) {
            let bytes = source.bytes(inverted_if(number, *descending))?;
            keys.push(DirectedKey::new(bytes, *descending));
        }
        let mut id = inverted_if(high, self.id_descends).to_be_bytes().to_vec();
        id.extend(inverted_if(low, self.id_descends).to_be_bytes());
        Ok(Row { keys, id: DirectedKey::new(id, self.id_descends) })
    }
}

impl SegmentCollector for RankingOfSegment {
    type Fruit = tantivy::Result<Rows>;

    fn collect(&mut self, doc: DocId, score: Score) {
        self.total += 1;
        if self.hits_to_keep == 0 {
            return;
        }
        let mut key_numbers = [0; Order::KEYS_MAX];
        for (number, (source, descending)) in key_numbers.iter_mut().zip(&self.keys) {
            *number = inverted_if(source.number(doc, score), *descending);
        }
        let is_full = self.best.len() >= self.hits_to_keep;
        // Reject by key first, to avoid reading the id.
        if is_full && self.best.peek().is_some_and(|(worst, _)| key_numbers > *worst) {
            return;
        }
        let (high, low) = self.ids.id(doc);
        let id = (inverted_if(high, self.id_descends), inverted_if(low, self.id_descends));
        keep_smallest(&mut self.best, self.hits_to_keep, (key_numbers, id));
    }

    fn harvest(mut self) -> Self::Fruit {
        let best = core::mem::take(&mut self.best);
        let rows = best.into_iter().map(|place| self.row(place));
        Ok(Rows { total: self.total, rows: rows.collect::<tantivy::Result<_>>()? })
    }
}
