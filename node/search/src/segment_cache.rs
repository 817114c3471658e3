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
    use tantivy::schema::{Field, INDEXED, Schema};
    use tantivy::{Index, IndexWriter, Term, doc};

    use super::*;

    /// An index, with a cache of the number of entries in each segment.
    struct CountedIndex {
        writer: IndexWriter,
        id: Field,
        cache: SegmentCache<u32>,
    }

    #[derive(Debug, PartialEq)]
    struct Entries {
        total: u32,
        /// The entries in segments whose counts were not in the cache.
        recounted: u32,
    }

    impl CountedIndex {
        fn new() -> Self {
            let mut schema = Schema::builder();
            let id = schema.add_u64_field("id", INDEXED);
            let index = Index::create_in_ram(schema.build());
            let writer = index.writer_with_num_threads(1, 15_000_000).unwrap();
            Self { writer, id, cache: SegmentCache::default() }
        }

        fn add_segment(&mut self, ids: &[u64]) {
            for id in ids {
                self.writer.add_document(doc!(self.id => *id)).unwrap();
            }
            self.writer.commit().unwrap();
        }

        fn delete(&mut self, id: u64) {
            self.writer.delete_term(Term::from_field_u64(self.id, id));
            self.writer.commit().unwrap();
        }

        fn count(&self) -> Entries {
            let searcher = self.writer.index().reader().unwrap().searcher();
            let mut recounted = 0;
            let counts = self.cache.values(&searcher, |_, segment| {
                recounted += segment.num_docs();
                Ok(segment.num_docs())
            });
            Entries { total: counts.unwrap().iter().map(|count| **count).sum(), recounted }
        }

        fn cached_segments(&self) -> usize {
            self.cache.0.lock().len()
        }
    }

    #[test]
    fn only_new_segments_and_those_with_new_deletions_are_computed() {
        let mut index = CountedIndex::new();

        index.add_segment(&[1, 2, 3]);
        assert_eq!(index.count(), Entries { total: 3, recounted: 3 });

        index.add_segment(&[4]);
        assert_eq!(index.count(), Entries { total: 4, recounted: 1 });

        index.delete(2);
        assert_eq!(index.count(), Entries { total: 3, recounted: 2 });

        // This removes the second segment altogether.
        index.delete(4);
        assert_eq!(index.count(), Entries { total: 2, recounted: 0 });
        assert_eq!(index.cached_segments(), 1);
    }
}
