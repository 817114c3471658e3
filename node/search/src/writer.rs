//! The search index writer.
//!
//! Invariant: a commit stores the documents together with the position reached in the change log,
//! so indexing resumes from exactly that position after a crash.

use core::fmt;

use dela_protocol::id::EntityId;
use tantivy::indexer::LogMergePolicy;
use tantivy::{IndexWriter, Searcher, SegmentMeta, Term};

use crate::schema::DocumentBuilder;
use crate::{Document, Search, SearchError, schema};

/// Memory for documents that are not yet written. It is taken as they come, so only while
/// very many do: a segment then has some 25,000, and all of Sweden is not merged at all.
pub(crate) const MEMORY_BYTES: usize = 45_000_000;

/// How many segments of a size are merged while more keep coming, where else it is eight: two
/// million entries are then merged once instead of twice, and searches meanwhile stay usable.
const SEGMENTS_WHILE_BEHIND: usize = 32;

/// Segments up to so many entries count as of one size. With the engine's 10,000, every seventh
/// single change would have as many entries merged again.
const SMALL_SEGMENT_MAX: u32 = 1_000;

/// Writes to the index. There is one at a time.
pub struct Writer {
    search: Search,
    engine: IndexWriter,
    filler: DocumentBuilder,
    seen: IdBloomFilter,
    is_behind: bool,
    progress: Progress,
}

/// The ids that may be in the index: a Bloom filter, whose hashes are the halves of an id.
///
/// To remove an id the engine looks for it in every segment, and most that are put are new. Who
/// fills the filter gains no more than that it does so for all.
struct IdBloomFilter(Vec<u8>);

impl IdBloomFilter {
    /// Of two million ids, one in twenty new ones then seems known.
    const BYTES: usize = 2 * 1024 * 1024;

    fn of(searcher: &Searcher) -> tantivy::Result<Self> {
        let mut seen = Self(vec![0; Self::BYTES]);
        for segment in searcher.segment_readers() {
            for name in ["id_high", "id_low"] {
                segment.fast_fields().u64(name)?.values.iter().for_each(|half| seen.set(half));
            }
        }
        Ok(seen)
    }

    fn place(half: u64) -> (usize, u8) {
        (usize::try_from(half / 8 % Self::BYTES as u64).unwrap_or(0), 1 << (half % 8))
    }

    fn set(&mut self, half: u64) {
        let (byte, bit) = Self::place(half);
        if let Some(byte) = self.0.get_mut(byte) {
            *byte |= bit;
        }
    }

    fn add(&mut self, id: &EntityId) {
        let (high, low) = schema::halves(id);
        self.set(high);
        self.set(low);
    }

    fn may_have(&self, id: &EntityId) -> bool {
        let places = <[u64; 2]>::from(schema::halves(id)).map(Self::place);
        places.iter().all(|(byte, bit)| self.0.get(*byte).is_none_or(|byte| byte & bit != 0))
    }
}

/// How far a log of changes was followed.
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
        let engine = inner.check_damage(engine)?;
        let payload = inner.check_damage(inner.index.load_metas())?.payload;
        let progress = payload.as_deref().and_then(Progress::read).unwrap_or_default();
        let filler = DocumentBuilder::new(inner.fields);
        inner.check_damage(inner.reader.reload())?;
        let seen = inner.check_damage(IdBloomFilter::of(&inner.reader.searcher()))?;
        let mut writer = Self { search, engine, filler, seen, is_behind: false, progress };
        writer.set_behind(false);
        Ok(writer)
    }

    /// Returns how far the log of changes was followed at the last commit; 0 for
    /// an index that is empty or was never complete.
    pub fn cursor(&self) -> u64 {
        self.progress.cursor
    }

    /// Returns how many entries can be found.
    pub fn entries(&self) -> u64 {
        self.search.len()
    }

    /// Says which log of changes is followed from now on, by the number that
    /// names it, and returns how far it was followed; if the index was made from
    /// another log, it is cleared, and searches find nothing of it any more.
    pub fn follow(&mut self, origin: u64) -> Result<u64, SearchError> {
        if self.progress.origin != origin {
            self.clear()?;
            self.progress.origin = origin;
            self.commit(0)?;
        }
        Ok(self.progress.cursor)
    }

    /// Adds a dataset, in place of what was indexed under its id.
    pub fn put(&mut self, document: &Document) -> Result<(), SearchError> {
        self.put_conforming(document, &[])
    }

    /// Like [`Self::put`], with the keys by which [`Search::conforming`] finds the dataset.
    pub fn put_conforming(
        &mut self,
        document: &Document,
        keys: &[String],
    ) -> Result<(), SearchError> {
        self.remove(&document.id);
        self.seen.add(&document.id);
        let mut filled = self.filler.fill(document);
        for key in keys {
            let field = self.search.inner.fields.specification;
            filled.add_bytes(field, &schema::specification_key(key));
        }
        self.search.inner.check_damage(self.engine.add_document(filled)).map(drop)
    }

    /// Removes what is indexed under an id, if anything is.
    pub fn remove(&mut self, id: &EntityId) {
        let field = self.search.inner.fields.id;
        if self.seen.may_have(id) {
            self.engine.delete_term(Term::from_field_bytes(field, id.as_bytes()));
        }
    }

    /// Says whether much more is to come: then segments are left as they are for longer, and merged
    /// with the first commit after that.
    pub fn set_behind(&mut self, is_behind: bool) {
        let mut policy = LogMergePolicy::default();
        policy.set_min_layer_size(SMALL_SEGMENT_MAX);
        if is_behind {
            policy.set_min_num_segments(SEGMENTS_WHILE_BEHIND);
        }
        self.engine.set_merge_policy(Box::new(policy));
        self.is_behind = is_behind;
    }

    /// Begins the merges that were put off, and lets searches see those that have ended. Only for
    /// when all that was put is committed.
    pub fn settle(&mut self) -> Result<(), SearchError> {
        if self.is_behind {
            self.set_behind(false);
            return self.commit(self.cursor());
        }
        let inner = &self.search.inner;
        let there = inner.check_damage(inner.index.searchable_segment_ids())?;
        if there.len() < inner.reader.searcher().segment_readers().len() {
            inner.check_damage(inner.reader.reload())?;
        }
        Ok(())
    }

    /// Rewrites the segments that have deleted documents, and deletes their files. Only for when
    /// all that was put is committed. It fails while one of them is being merged anyway.
    pub(crate) fn erase_deleted(&mut self) -> tantivy::Result<()> {
        let inner = &self.search.inner;
        let segments = inner.index.searchable_segment_metas()?.into_iter();
        let ids: Vec<_> = segments.filter(SegmentMeta::has_deletes).map(|it| it.id()).collect();
        if !ids.is_empty() {
            self.engine.merge(&ids).wait()?;
        }
        inner.reader.reload()?;
        self.engine.garbage_collect_files().wait().map(drop)
    }

    /// Removes everything.
    pub fn clear(&mut self) -> Result<(), SearchError> {
        self.progress.cursor = 0;
        self.search.inner.check_damage(self.engine.delete_all_documents()).map(drop)
    }

    /// Writes what was put and removed, and that the log of changes was followed
    /// to `cursor`; searches see it when this returns.
    pub fn commit(&mut self, cursor: u64) -> Result<(), SearchError> {
        let inner = &self.search.inner;
        let progress = Progress { cursor, ..self.progress };
        let committed = self.engine.prepare_commit().and_then(|mut prepared| {
            prepared.set_payload(&progress.payload());
            prepared.commit()
        });
        inner.check_damage(committed)?;
        self.progress = progress;
        inner.check_damage(inner.reader.reload())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn merges_that_were_put_off_are_made_when_it_settles() {
        let dir = tempfile::tempdir().unwrap();
        let search = Search::open(dir.path()).unwrap();
        let segments = || search.inner.reader.searcher().segment_readers().len();
        let mut writer = search.writer().unwrap();
        writer.set_behind(true);
        for cursor in 1..=10 {
            writer.engine.add_document(tantivy::TantivyDocument::new()).unwrap();
            writer.commit(cursor).unwrap();
        }
        assert_eq!(segments(), 10);
        writer.settle().unwrap();
        // Only by giving it up can the engine be waited for.
        let other = tantivy::Index::create_in_ram(search.inner.index.schema());
        let other = other.writer_with_num_threads(1, MEMORY_BYTES).unwrap();
        core::mem::replace(&mut writer.engine, other).wait_merging_threads().unwrap();
        writer.settle().unwrap();
        assert_eq!((segments(), search.len(), writer.cursor()), (1, 10, 10));
    }

    #[test]
    fn progress_comes_back_and_nothing_else_counts() {
        let progress = Progress { origin: u64::MAX, cursor: 12 };
        assert_eq!(Progress::read(&progress.payload()), Some(progress));
        for payload in ["", "12", "x 12", "00 x"] {
            assert_eq!(Progress::read(payload), None);
        }
    }
}
