//! Bulk listing of the whole index, in batches ordered by id.
//!
//! Invariant: a batch is complete. An unreadable record ends the batch with an error; only entries
//! that have just been withdrawn are skipped.

use dela_catalogue::shared_files;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Record;
use dela_protocol::time::Timestamp;
use dela_search::{Part, Query};

use super::agencies::description;
use super::datasets::{dataset_kind, search_error, with_harvested_kinds};
use super::{Index, IndexError, SearchRequest};

/// The maximum number of changes that are scanned for a `since` filter. Sweden has 630 a day. A
/// client that is further behind receives all entries, which include the changed ones.
const CHANGES_SCANNED_MAX: usize = 100_000;

/// The batch size for reading the change log.
const CHANGES_PER_STEP: usize = 1_000;

/// The maximum size of the descriptions in a batch, not counting the last one. Four concurrent
/// batches fit the memory of a small machine, and 500 ordinary descriptions take a quarter of one.
const PART_BYTES_MAX: usize = 8 * 1024 * 1024;

/// A request for one batch of a listing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ListRequest {
    /// The search to match. Its order and cursor are ignored.
    pub search: SearchRequest,
    /// Selects the entries that changed on this node at or after this time. The result may include
    /// others, but never omits one.
    pub since: Option<Timestamp>,
    /// The id after which the batch starts.
    pub after: Option<EntityId>,
    /// The number of further entries to skip.
    pub skip: usize,
}

/// A published entry with its description.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// Its id.
    pub id: EntityId,
    /// Its kind.
    pub kind: DatasetKind,
    /// The agency that signed it.
    pub agency: AgencyId,
    /// When it was signed.
    pub signed_at: Timestamp,
    /// Its description.
    pub description: Description,
}

/// An entry's id, kind and signing time.
pub type SignedEntry = (EntityId, DatasetKind, Timestamp);

/// One batch of a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listing {
    /// The total number of matches.
    pub total: u64,
    /// The entries in this batch.
    pub entries: Vec<Listed>,
    /// The cursor for the next batch, if there is one.
    pub next: Option<EntityId>,
}

/// The version of the index, for use as a cache key. Responses stay the same until it changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct State {
    /// The store's identifier.
    pub origin: u64,
    /// The newest change in the store.
    pub stored: u64,
    /// The newest change in the search index.
    pub searchable: u64,
    /// When the newest change was stored.
    pub changed_at: Option<Timestamp>,
}

impl State {
    /// Returns when the search results last changed, or `None` while the search index lags behind
    /// the store and so is about to change.
    pub fn searchable_since(&self) -> Option<Timestamp> {
        if self.searchable >= self.stored { self.changed_at } else { None }
    }
}

impl Index {
    /// Returns the current version of the index. Call this before building a response to cache, so
    /// that a concurrent change invalidates it.
    pub fn now(&self) -> Result<State, IndexError> {
        let reader = &self.parts.reader;
        Ok(State {
            origin: reader.origin(),
            searchable: self.parts.indexer.indexed().change,
            stored: reader.last_change()?,
            changed_at: reader.changed_at()?,
        })
    }

    /// Returns one batch of a listing. A client that follows `next` sees every entry that exists
    /// throughout exactly once, despite concurrent changes.
    pub fn list(&self, request: &ListRequest) -> Result<Listing, IndexError> {
        self.demand_searchable()?;
        let mut query = self.query(&request.search)?;
        query.filters = with_harvested_kinds(query.filters);

        let changed = match request.since {
            Some(since) => self.changed_since(since)?,
            None => None,
        };
        let part = Part {
            among: changed.as_deref(),
            after: request.after,
            skip: request.skip,
            limit: query.limit,
        };
        let matches = self.parts.search.list(&query, part).map_err(search_error)?;

        let mut entries = Vec::with_capacity(matches.ids.len());
        let mut bytes = 0_usize;
        let mut last_id = None;
        let mut has_more = matches.more;
        for id in matches.ids {
            if bytes > PART_BYTES_MAX {
                has_more = true;
                break;
            }
            last_id = Some(id);
            // The search index may still have an entry that was just withdrawn.
            let Some(record) = self.parts.reader.newest(&id)? else { continue };
            let Some(kind) = dataset_kind(record.kind()) else { continue };
            let Some(description) = description(&record)? else { continue };
            bytes = bytes.saturating_add(record.bytes().len());
            let agency = record.agency();
            let signed_at = record.issued_at();
            entries.push(Listed { id, kind, agency, signed_at, description });
        }

        let next = if has_more { last_id } else { None };
        Ok(Listing { total: matches.total, entries, next })
    }

    /// Returns the same as [`Self::signed_at`], with the time of an entry's newest edition if that
    /// is later.
    pub fn changed_at(
        &self,
        skip: usize,
        limit: usize,
    ) -> Result<(u64, Vec<SignedEntry>), IndexError> {
        self.dated(skip, limit, |record| {
            let files = self.public_files(&record.agency(), &record.entity())?;
            // Most entries have no files, and their descriptions need not be decoded.
            let description = if files.is_empty() { None } else { description(record)? };
            let Some(description) = description else { return Ok(record.issued_at()) };
            Ok(shared_files::changed_at(record.issued_at(), &Resource::of(&description), &files))
        })
    }

    pub(super) fn dated(
        &self,
        skip: usize,
        limit: usize,
        time_of: impl Fn(&Record) -> Result<Timestamp, IndexError>,
    ) -> Result<(u64, Vec<SignedEntry>), IndexError> {
        self.demand_searchable()?;
        let part = Part { among: None, after: None, skip, limit };
        let matches = self.parts.search.list(&Query::default(), part).map_err(search_error)?;
        let mut entries = Vec::with_capacity(matches.ids.len());
        for id in matches.ids {
            let Some(record) = self.parts.reader.newest(&id)? else { continue };
            let Some(kind) = dataset_kind(record.kind()) else { continue };
            entries.push((id, kind, time_of(&record)?));
        }
        Ok((matches.total, entries))
    }

    /// Returns the sorted ids of the entities that changed since a time. Returns `None` if the log
    /// does not reach back that far, or has too many changes to scan.
    fn changed_since(&self, since: Timestamp) -> Result<Option<Vec<EntityId>>, IndexError> {
        let reader = &self.parts.reader;
        let first = reader.first_change_since(since)?;
        let may_be_pruned = first > 1 && first <= reader.first_change()?;
        if may_be_pruned {
            return Ok(None);
        }

        let mut changed = Vec::new();
        let mut through = first.saturating_sub(1);
        loop {
            let changes = reader.changes_after(through, CHANGES_PER_STEP)?;
            changed.extend(changes.iter().map(|change| change.entity));
            let Some(last) = changes.last() else { break };
            if changed.len() > CHANGES_SCANNED_MAX {
                return Ok(None);
            }
            through = last.number;
        }

        changed.sort_unstable();
        changed.dedup();
        Ok(Some(changed))
    }
}
