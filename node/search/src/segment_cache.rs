//! A cache of one value for each segment of the index.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tantivy::index::SegmentId;
use tantivy::{Searcher, SegmentOrdinal, SegmentReader};

/// A segment changes only through deletions, so its id and their number identify its content.
type Version = (SegmentId, u32);

/// The values of the segments that the last searcher had.
#[derive(Debug, Default)]
pub(crate) struct SegmentCache<T>(Mutex<BTreeMap<Version, Arc<T>>>);

impl<T> SegmentCache<T> {
    /// Returns the value of each segment in order, and computes those of new or changed segments.
    pub(crate) fn values(
        &self,
        searcher: &Searcher,
        mut compute: impl FnMut(SegmentOrdinal, &SegmentReader) -> tantivy::Result<T>,
    ) -> tantivy::Result<Vec<Arc<T>>> {
        let mut current = BTreeMap::new();
        let mut values = Vec::new();
        for (ordinal, segment) in (0..).zip(searcher.segment_readers()) {
            let version = (segment.segment_id(), segment.num_deleted_docs());
            let cached = self.0.lock().get(&version).cloned();
            let value = match cached {
                Some(value) => value,
                None => Arc::new(compute(ordinal, segment)?),
            };
            current.insert(version, Arc::clone(&value));
            values.push(value);
        }
        *self.0.lock() = current;
        Ok(values)
    }
}

#[cfg(test)]
mod tests {
    use tantivy::schema::{INDEXED, Schema};
    use tantivy::{Index, IndexWriter, Term, doc};

    use super::*;

    #[test]
    fn only_new_segments_and_those_with_new_deletions_are_computed() {
        let mut schema = Schema::builder();
        let id = schema.add_u64_field("id", INDEXED);
        let index = Index::create_in_ram(schema.build());
        let mut writer: IndexWriter = index.writer_with_num_threads(1, 15_000_000).unwrap();
        let cache = SegmentCache::default();
        // Returns the number of entries, and how many of them were read.
        let mut change = |added: &[u64], deleted: &[u64]| {
            for number in added {
                writer.add_document(doc!(id => *number)).unwrap();
            }
            for number in deleted {
                writer.delete_term(Term::from_field_u64(id, *number));
            }
            writer.commit().unwrap();
            let mut read = 0;
            let values = cache.values(&index.reader().unwrap().searcher(), |_, segment| {
                read += segment.num_docs();
                Ok(segment.num_docs())
            });
            (values.unwrap().iter().map(|count| **count).sum::<u32>(), read)
        };
        assert_eq!(change(&[1, 2, 3], &[]), (3, 3));
        assert_eq!(change(&[4], &[]), (4, 1));
        assert_eq!(change(&[], &[2]), (3, 2));
        assert_eq!(change(&[], &[4]), (2, 0));
        assert_eq!(cache.0.lock().len(), 1);
    }
}
