//! Cursor pagination of search results.
//!
//! Invariant: hits have a total order (sort key, then id), and a page holds the hits that follow a
//! cursor in that order. Paging therefore never repeats or skips a hit while the index is
//! unchanged, and a deep page costs the same as the first.

use std::collections::BinaryHeap;

use data_encoding::BASE64URL_NOPAD;
use dela_protocol::api::Sort;
use dela_protocol::id::{AgencyId, EntityId};
use tantivy::collector::{Collector, SegmentCollector};
use tantivy::columnar::{Column, StrColumn, TermOrdHit};
use tantivy::{DocId, Score, SegmentOrdinal, SegmentReader};

use crate::collecting::{IdColumns, first_ordinal, keep_smallest, text_at};
use crate::ranking::ALL_WORDS;
use crate::{SearchError, Term};

/// The length limit for a cursor, which holds a title's sort key, an id and a query fingerprint.
const CURSOR_CHARS_MAX: usize = 512;

/// The first byte of a cursor. The second is unused, and zero in new cursors.
const VERSION: u8 = 2;

/// The share by which the score of the site's own entries is raised. Scores that are this close
/// differ mostly by the length of the texts.
const HOME_ADVANTAGE: f32 = 0.1;

/// A position in the order of hits.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct SortPosition {
    /// The sort key, as bytes that compare in the order of the hits.
    key: Vec<u8>,
    id: (u64, u64),
}

impl SortPosition {
    /// Encodes this position as a cursor, with the query's fingerprint.
    pub(crate) fn cursor(&self, fingerprint: u64) -> String {
        let mut bytes = vec![VERSION, 0];
        bytes.extend(fingerprint.to_be_bytes());
        bytes.extend(self.id.0.to_be_bytes());
        bytes.extend(self.id.1.to_be_bytes());
        bytes.extend(&self.key);
        BASE64URL_NOPAD.encode(&bytes)
    }

    /// Decodes a cursor. Fails if it belongs to another query.
    pub(crate) fn read(cursor: &str, fingerprint: u64) -> Result<Self, SearchError> {
        let bytes = decode_base64(cursor)?;
        let (&[version, _unused], rest) =
            bytes.split_first_chunk().ok_or(SearchError::BadCursor)?;
        let (cursor_fingerprint, rest) = split_off_u64(rest)?;
        let (id_high, rest) = split_off_u64(rest)?;
        let (id_low, key) = split_off_u64(rest)?;

        if version != VERSION || cursor_fingerprint != fingerprint {
            return Err(SearchError::BadCursor);
        }
        Ok(Self { key: key.to_vec(), id: (id_high, id_low) })
    }

    /// Returns the id of the hit at this position.
    pub(crate) fn entity(&self) -> EntityId {
        crate::schema::join_id(self.id)
    }

    #[cfg(test)]
    fn of(key: &[u8], id: &EntityId) -> Self {
        Self { key: key.to_vec(), id: crate::schema::split_id(id) }
    }
}

/// Returns the number at the start of a cursor's bytes, and the bytes after it.
fn split_off_u64(bytes: &[u8]) -> Result<(u64, &[u8]), SearchError> {
    let (number, rest) = bytes.split_first_chunk().ok_or(SearchError::BadCursor)?;
    Ok((u64::from_be_bytes(*number), rest))
}

fn decode_base64(cursor: &str) -> Result<Vec<u8>, SearchError> {
    if cursor.len() > CURSOR_CHARS_MAX {
        return Err(SearchError::BadCursor);
    }
    BASE64URL_NOPAD.decode(cursor.as_bytes()).map_err(|_| SearchError::BadCursor)
}

/// Collects the hits that follow a position, and counts all hits.
pub(crate) struct Page {
    pub(crate) sort: Sort,
    /// The agency whose entries come first among equally relevant ones.
    pub(crate) home: Option<AgencyId>,
    pub(crate) after: Option<SortPosition>,
    /// How many hits to return.
    pub(crate) limit: usize,
}

/// The result of the [`Page`] collector.
pub(crate) struct CollectedPage {
    /// The total number of hits, including those before the cursor.
    pub(crate) total: u64,
    /// How many of them have the bonus for all words. Only a page by relevance has scores.
    pub(crate) with_all_words: u64,
    /// The hits of the page, in order.
    pub(crate) positions: Vec<SortPosition>,
}

impl Page {
    /// Returns a segment's column of agencies and the ordinal of the home agency, if it is there.
    fn home_in(&self, segment: &SegmentReader) -> tantivy::Result<Option<(StrColumn, u64)>> {
        let Some(home) = self.home else { return Ok(None) };
        let Some(column) = segment.fast_fields().str(Term::Agency.name())? else { return Ok(None) };
        let ordinal = column.dictionary().term_ord(home.to_string())?;
        Ok(ordinal.map(|ordinal| (column, ordinal)))
    }
}

impl Collector for Page {
    type Fruit = CollectedPage;
    type Child = PageOfSegment;

    fn for_segment(
        &self,
        _: SegmentOrdinal,
        segment: &SegmentReader,
    ) -> tantivy::Result<PageOfSegment> {
        let columns = segment.fast_fields();
        let order = match self.sort {
            Sort::Relevance => Order::Score(self.home_in(segment)?),
            Sort::Modified => Order::Modified(columns.u64("modified")?),
            Sort::Title => Order::Title(columns.str("title_key")?),
        };
        Ok(PageOfSegment {
            after: self.after.as_ref().map(|position| order.threshold(position)).transpose()?,
            order,
            ids: IdColumns::open(segment)?,
            limit: self.limit,
            total: 0,
            with_all_words: 0,
            best: BinaryHeap::new(),
        })
    }

    fn requires_scoring(&self) -> bool {
        self.sort == Sort::Relevance
    }

    fn merge_fruits(
        &self,
        segments: Vec<tantivy::Result<CollectedPage>>,
    ) -> tantivy::Result<CollectedPage> {
        let mut merged = CollectedPage { total: 0, with_all_words: 0, positions: Vec::new() };
        for segment in segments {
            let segment = segment?;
            merged.total += segment.total;
            merged.with_all_words += segment.with_all_words;
            merged.positions.extend(segment.positions);
        }
        merged.positions.sort_unstable();
        merged.positions.truncate(self.limit);
        Ok(merged)
    }
}

/// The source of a segment's sort keys, which are numbers that increase in the order of the hits.
enum Order {
    /// With the column of agencies, and the ordinal of the one that is preferred.
    Score(Option<(StrColumn, u64)>),
    Modified(Column<u64>),
    /// The title's term ordinal in the segment.
    Title(Option<StrColumn>),
}

impl Order {
    fn key(&self, doc: DocId, score: Score) -> u64 {
        match self {
            Self::Score(home) => {
                let is_home = home.as_ref().is_some_and(|(agencies, ordinal)| {
                    first_ordinal(Some(agencies), doc) == Some(*ordinal)
                });
                // The bonus for all words is not raised, so those hits still come first.
                let advantage = if is_home { score % ALL_WORDS * HOME_ADVANTAGE } else { 0.0 };
                // Scores are never negative, and such floats sort as their bits do. Inverting the
                // bits puts the highest first.
                !u64::from((score + advantage).max(0.0).to_bits())
            }
            Self::Modified(column) => !column.first(doc).unwrap_or(0),
            Self::Title(column) => first_ordinal(column.as_ref(), doc).unwrap_or(u64::MAX),
        }
    }

    /// Converts a cursor position to a key and id in this segment.
    fn threshold(&self, position: &SortPosition) -> tantivy::Result<Threshold> {
        let Self::Title(column) = self else {
            // A tampered cursor yields an arbitrary page, not an error.
            let key = position.key.as_slice().try_into().map_or(u64::MAX, u64::from_be_bytes);
            return Ok(Threshold { key, id: Some(position.id) });
        };
        let Some(column) = column else { return Ok(Threshold { key: u64::MAX, id: None }) };
        // The title may not occur in this segment.
        Ok(match column.dictionary().term_ord_or_next(&position.key)? {
            TermOrdHit::Exact(ord) => Threshold { key: ord, id: Some(position.id) },
            TermOrdHit::Next(ord) => Threshold { key: ord, id: None },
        })
    }

    /// Returns the key as bytes that have the same order in all segments.
    fn bytes(&self, key: u64) -> tantivy::Result<Vec<u8>> {
        let Self::Title(column) = self else { return Ok(key.to_be_bytes().to_vec()) };
        Ok(text_at(column.as_ref(), key)?.unwrap_or_default().into_bytes())
    }
}

/// A cursor's position among the hits of one segment.
#[derive(Clone, Copy)]
struct Threshold {
    key: u64,
    /// Without an id, all hits with the key come after the cursor.
    id: Option<(u64, u64)>,
}

impl Threshold {
    /// Returns whether a hit is at or before the cursor, and so on an earlier page.
    fn covers(self, key: u64, id: (u64, u64)) -> bool {
        key < self.key || (key == self.key && self.id.is_some_and(|last_id| id <= last_id))
    }
}

/// The collector for one segment.
pub(crate) struct PageOfSegment {
    order: Order,
    after: Option<Threshold>,
    ids: IdColumns,
    limit: usize,
    total: u64,
    with_all_words: u64,
    /// The best hits so far, in a heap with the worst on top.
    best: BinaryHeap<(u64, (u64, u64))>,
}

impl SegmentCollector for PageOfSegment {
    type Fruit = tantivy::Result<CollectedPage>;

    fn collect(&mut self, doc: DocId, score: Score) {
        self.total += 1;
        self.with_all_words += u64::from(score >= ALL_WORDS);

        // Reject by key first, to avoid reading the id.
        let key = self.order.key(doc, score);
        let is_full = self.best.len() >= self.limit;
        if is_full && self.best.peek().is_none_or(|(worst_key, _)| key > *worst_key) {
            return;
        }

        let id = self.ids.id(doc);
        if self.after.is_some_and(|cursor| cursor.covers(key, id)) {
            return;
        }
        keep_smallest(&mut self.best, self.limit, (key, id));
    }

    fn harvest(self) -> Self::Fruit {
        let positions = self
            .best
            .into_iter()
            .map(|(key, id)| self.order.bytes(key).map(|key| SortPosition { key, id }));
        let positions = positions.collect::<tantivy::Result<_>>()?;
        Ok(CollectedPage { total: self.total, with_all_words: self.with_all_words, positions })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_is_valid_only_for_its_own_query() {
        let own_query = 5;
        let other_query = 6;
        let id = EntityId::from_bytes([7; 16]);
        let position = SortPosition::of(b"luftkvalitet", &id);

        let cursor = position.cursor(own_query);

        assert_eq!(SortPosition::read(&cursor, own_query).unwrap(), position);
        assert_eq!(position.entity(), id);
        assert!(matches!(SortPosition::read(&cursor, other_query), Err(SearchError::BadCursor)));
    }

    #[test]
    fn a_malformed_cursor_is_refused() {
        let query = 5;
        for cursor in ["", "AQ", "å", &"A".repeat(600)] {
            assert!(matches!(SortPosition::read(cursor, query), Err(SearchError::BadCursor)));
        }
    }
}
