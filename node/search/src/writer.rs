//! The search index writer.
//!
//! Invariants:
//! - A commit stores the documents together with the position reached in the change log, so
//!   indexing resumes from exactly that position after a crash.
//! - A failed write ends the writer. The engine has lost the pending changes by then, but would
//!   accept another commit, whose position would skip them for good.

use core::fmt;

use dela_protocol::id::EntityId;
use tantivy::indexer::LogMergePolicy;
use tantivy::{IndexWriter, Searcher, SegmentMeta, TantivyError, Term};

use crate::facts::Derived;
use crate::schema::DocumentBuilder;
use crate::{Document, Search, SearchError, schema};

/// The memory budget for unwritten documents, which is allocated as needed. A full budget makes a
/// segment of about 25,000 entries, so all of Sweden's data is indexed without a merge.
pub(crate) const MEMORY_BYTES: usize = 45_000_000;

/// How many segments of similar size are merged at once while catching up, instead of the usual
/// eight. Two million entries are then merged once instead of twice, and searches stay usable
/// meanwhile.
const SEGMENTS_WHILE_BEHIND: usize = 32;

/// Segments up to this size count as equally small. With the engine's default of 10,000, every
/// seventh single change would merge that many entries again.
const SMALL_SEGMENT_MAX: u32 = 1_000;

/// The index writer. Only one can exist at a time.
pub struct Writer {
    search: Search,
    /// `None` after a failed write.
    engine: Option<IndexWriter>,
    builder: DocumentBuilder,
    known_ids: IdBloomFilter,
    is_behind: bool,
    progress: Progress,
}

/// The ids that may be in the index: a Bloom filter, whose hashes are the halves of an id.
///
/// Deleting an id makes the engine search every segment, and most added ids are new, so the filter
/// saves that work. Saturating the filter only loses the saving.
struct IdBloomFilter(Vec<u8>);

impl IdBloomFilter {
    /// With two million ids, the false positive rate is one in twenty.
    const BYTES: usize = 2 * 1024 * 1024;

    fn of(searcher: &Searcher) -> tantivy::Result<Self> {
        let mut known_ids = Self(vec![0; Self::BYTES]);
        for segment in searcher.segment_readers() {
            for name in ["id_high", "id_low"] {
                segment.fast_fields().u64(name)?.values.iter().for_each(|half| known_ids.set(half));
            }
        }
        Ok(known_ids)
    }

    fn byte_and_bit(half: u64) -> (usize, u8) {
        (usize::try_from(half / 8 % Self::BYTES as u64).unwrap_or(0), 1 << (half % 8))
    }

    fn set(&mut self, half: u64) {
        let (byte, bit) = Self::byte_and_bit(half);
        if let Some(byte) = self.0.get_mut(byte) {
            *byte |= bit;
        }
    }

    fn add(&mut self, id: &EntityId) {
        let (high, low) = schema::split_id(id);
        self.set(high);
        self.set(low);
    }

    fn may_have(&self, id: &EntityId) -> bool {
        let places = <[u64; 2]>::from(schema::split_id(id)).map(Self::byte_and_bit);
        places.iter().all(|(byte, bit)| self.0.get(*byte).is_none_or(|byte| byte & bit != 0))
    }
}

/// The id of a change log and the position in it, stored as the payload of each commit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Progress {
    origin: u64,
    cursor: u64,
}

impl Progress {
    fn payload(self) -> String {
        format!("{:016x} {}", self.origin, self.cursor)
    }

    fn read(payload: &str) -> Option<Self> {
        let (origin, cursor) = payload.split_once(' ')?;
        let origin = u64::from_str_radix(origin, 16).ok()?;
        Some(Self { origin, cursor: cursor.parse().ok()? })
    }
}

impl fmt::Debug for Writer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Writer").field("progress", &self.progress).finish_non_exhaustive()
    }
}

impl Writer {
    pub(crate) fn new(search: Search) -> Result<Self, SearchError> {
        let inner = &search.inner;
        let engine = inner.index.writer_with_num_threads(1, MEMORY_BYTES);
        let engine = Some(inner.check_damage(engine)?);
        let payload = inner.check_damage(inner.index.load_metas())?.payload;
        let progress = payload.as_deref().and_then(Progress::read).unwrap_or_default();
        let builder = DocumentBuilder::new(inner.fields);
        inner.check_damage(inner.reader.reload())?;
        let known_ids = inner.check_damage(IdBloomFilter::of(&inner.reader.searcher()))?;
        let mut writer = Self { search, engine, builder, known_ids, is_behind: false, progress };
        writer.set_behind(false);
        Ok(writer)
    }

    /// Returns whether a write has failed. All further writes then fail until [`Self::reopen`].
    pub(crate) const fn has_failed(&self) -> bool {
        self.engine.is_none()
    }

    /// Starts again from the last commit. The caller must repeat all changes after it.
    pub(crate) fn reopen(&mut self) -> Result<(), SearchError> {
        self.engine = None;
        *self = Self::new(self.search.clone())?;
        // The files of the failed commit take space, and have names that the next one needs.
        self.write(|engine| engine.garbage_collect_files().wait()).map(drop)
    }

    /// Runs an operation of the engine, and drops the engine if it fails.
    fn write<T>(
        &mut self,
        operation: impl FnOnce(&mut IndexWriter) -> tantivy::Result<T>,
    ) -> Result<T, SearchError> {
        let result = self.engine.as_mut().ok_or_else(earlier_failure).and_then(operation);
        if result.is_err() {
            self.engine = None;
        }
        self.search.inner.check_damage(result)
    }

    /// Returns the change log position of the last commit, or 0 if the index is empty or was never
    /// complete.
    pub fn cursor(&self) -> u64 {
        self.progress.cursor
    }

    /// Returns the number of searchable entries.
    pub fn entries(&self) -> u64 {
        self.search.len()
    }

    /// Sets the id of the change log to follow, and returns the position reached in it. An index
    /// that was built from another log is cleared at once.
    pub fn follow(&mut self, origin: u64) -> Result<u64, SearchError> {
        if self.progress.origin != origin {
            self.clear()?;
            self.progress.origin = origin;
            self.commit(0)?;
        }
        Ok(self.progress.cursor)
    }

    /// Adds a document, replacing any with the same id.
    pub fn put(&mut self, document: &Document) -> Result<(), SearchError> {
        self.put_conforming(document, &[])
    }

    /// Like [`Self::put`], with the keys by which [`Search::conforming`] finds the dataset.
    pub fn put_conforming(
        &mut self,
        document: &Document,
        keys: &[String],
    ) -> Result<(), SearchError> {
        self.put_derived(document, &Derived::new(keys.to_vec(), None))
    }

    pub(crate) fn put_derived(
        &mut self,
        document: &Document,
        derived: &Derived,
    ) -> Result<(), SearchError> {
        self.remove(&document.id);
        self.known_ids.add(&document.id);

        let mut index_document = if derived.is_duplicate {
            self.builder.build_duplicate(&document.id)
        } else {
            self.builder.fill(document, derived.is_listed)
        };

        if let Some(at) = derived.overdue_at {
            index_document.add_u64(self.search.inner.fields.overdue, at.as_millis());
        }
        for key in &derived.specifications {
            let field = self.search.inner.fields.specification;
            index_document.add_bytes(field, &schema::specification_key(key));
        }
        self.write(|engine| engine.add_document(index_document)).map(drop)
    }

    /// Removes the document with this id, if there is one.
    pub fn remove(&mut self, id: &EntityId) {
        let field = self.search.inner.fields.id;
        if let Some(engine) = self.engine.as_ref()
            && self.known_ids.may_have(id)
        {
            engine.delete_term(Term::from_field_bytes(field, id.as_bytes()));
        }
    }

    /// Sets whether the indexer is catching up. Merges are then deferred until the first commit
    /// after it has caught up.
    pub fn set_behind(&mut self, is_behind: bool) {
        let mut policy = LogMergePolicy::default();
        policy.set_min_layer_size(SMALL_SEGMENT_MAX);
        if is_behind {
            policy.set_min_num_segments(SEGMENTS_WHILE_BEHIND);
        }
        if let Some(engine) = &self.engine {
            engine.set_merge_policy(Box::new(policy));
        }
        self.is_behind = is_behind;
    }

    /// Starts deferred merges, and makes finished ones visible to searches. All changes must be
    /// committed first.
    pub fn settle(&mut self) -> Result<(), SearchError> {
        if self.is_behind {
            self.set_behind(false);
            return self.commit(self.cursor());
        }
        let inner = &self.search.inner;
        let committed_segments = inner.check_damage(inner.index.searchable_segment_ids())?;
        let has_merged = committed_segments.len() < inner.reader.searcher().segment_readers().len();
        if has_merged {
            inner.check_damage(inner.reader.reload())?;
        }
        Ok(())
    }

    /// Rewrites the segments that have deleted documents, and deletes their files. All changes must
    /// be committed first. Fails if one of the segments is already being merged.
    pub(crate) fn erase_deleted(&mut self) -> tantivy::Result<()> {
        let inner = &self.search.inner;
        let engine = self.engine.as_mut().ok_or_else(earlier_failure)?;
        let segments = inner.index.searchable_segment_metas()?.into_iter();
        let ids: Vec<_> =
            segments.filter(SegmentMeta::has_deletes).map(|segment| segment.id()).collect();
        // A merge writes a new segment without the deleted documents.
        if !ids.is_empty() {
            engine.merge(&ids).wait()?;
        }
        inner.reader.reload()?;
        engine.garbage_collect_files().wait().map(drop)
    }

    /// Removes everything.
    pub fn clear(&mut self) -> Result<(), SearchError> {
        self.progress.cursor = 0;
        self.write(|engine| engine.delete_all_documents()).map(drop)
    }

    /// Commits the pending changes together with the log position `cursor`. They are searchable
    /// when this returns.
    pub fn commit(&mut self, cursor: u64) -> Result<(), SearchError> {
        let search = self.search.clone();
        let progress = Progress { cursor, ..self.progress };
        self.write(|engine| {
            let mut prepared = engine.prepare_commit()?;
            prepared.set_payload(&progress.payload());
            prepared.commit()?;
            search.inner.reader.reload()
        })?;
        self.progress = progress;
        Ok(())
    }
}

fn earlier_failure() -> TantivyError {
    TantivyError::SystemError("an earlier write failed, so a new writer is needed".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn segment_count(search: &Search) -> usize {
        search.inner.reader.searcher().segment_readers().len()
    }

    fn wait_for_merges(search: &Search, writer: &mut Writer) {
        // Waiting for merges consumes the engine's writer, so swap in a dummy.
        let dummy = tantivy::Index::create_in_ram(search.inner.index.schema());
        let dummy = dummy.writer_with_num_threads(1, MEMORY_BYTES).unwrap();
        writer.engine.replace(dummy).unwrap().wait_merging_threads().unwrap();
        writer.settle().unwrap();
    }

    #[test]
    fn settling_runs_the_deferred_merges() {
        let dir = tempfile::tempdir().unwrap();
        let search = Search::open(dir.path()).unwrap();
        let mut writer = search.writer().unwrap();
        writer.set_behind(true);
        for cursor in 1..=10 {
            writer.write(|engine| engine.add_document(tantivy::TantivyDocument::new())).unwrap();
            writer.commit(cursor).unwrap();
        }
        assert_eq!(segment_count(&search), 10);

        writer.settle().unwrap();
        wait_for_merges(&search, &mut writer);

        assert_eq!(segment_count(&search), 1);
        assert_eq!(search.len(), 10);
        assert_eq!(writer.cursor(), 10);
    }

    #[test]
    fn progress_round_trips_and_invalid_payloads_are_rejected() {
        let progress = Progress { origin: u64::MAX, cursor: 12 };
        assert_eq!(Progress::read(&progress.payload()), Some(progress));
        for payload in ["", "12", "x 12", "00 x"] {
            assert_eq!(Progress::read(payload), None);
        }
    }
}
