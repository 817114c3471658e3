//! The parts that the collectors share: access to a segment's columns, and a top-k heap.

use std::collections::BinaryHeap;

use tantivy::columnar::{Column, StrColumn};
use tantivy::{DocId, SegmentReader};

/// The columns with the two halves of each entry's id.
pub(crate) struct IdColumns([Column<u64>; 2]);

impl IdColumns {
    pub(crate) fn open(segment: &SegmentReader) -> tantivy::Result<Self> {
        let columns = segment.fast_fields();
        Ok(Self([columns.u64("id_high")?, columns.u64("id_low")?]))
    }

    pub(crate) fn id(&self, doc: DocId) -> (u64, u64) {
        let [high, low] = &self.0;
        (high.first(doc).unwrap_or(0), low.first(doc).unwrap_or(0))
    }
}

/// Adds an item to a max-heap that keeps only the `limit` smallest.
pub(crate) fn keep_smallest<T: Ord>(heap: &mut BinaryHeap<T>, limit: usize, item: T) {
    if heap.len() < limit {
        heap.push(item);
    } else if let Some(mut largest) = heap.peek_mut()
        && item < *largest
    {
        *largest = item;
    }
}

/// Returns the term ordinal of an entry's first value.
pub(crate) fn first_ordinal(column: Option<&StrColumn>, doc: DocId) -> Option<u64> {
    column?.ords().first(doc)
}

/// Returns the value with this term ordinal.
pub(crate) fn text_at(column: Option<&StrColumn>, ordinal: u64) -> tantivy::Result<Option<String>> {
    let Some(column) = column else { return Ok(None) };
    let mut text = String::new();
    Ok(column.ord_to_str(ordinal, &mut text)?.then_some(text))
}
