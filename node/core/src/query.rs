//! The query layer: combines the store, the search index and the driver's status into API response
//! bodies.
//!
//! Invariants:
//! - Only signed data are returned. Every record in the store passed strict verification on
//!   arrival, and is returned unchanged.
//! - A partial search index is never used. While it is being rebuilt, queries that need it fail
//!   with [`IndexError::Rebuilding`].
//! - A search finds the writes that this node has acknowledged. [`Index::await_own_writes`] waits
//!   for them, within a limit.
//! - This module uses no types from the HTTP server, the storage engine or the search engine.

use core::sync::atomic::{AtomicU64, Ordering};
use core::time::Duration;
use std::sync::{Arc, OnceLock};

use dela_catalogue::calendar::Day;
use dela_catalogue::organisation::Organisation;
use dela_os::clock::SteadyClock;
use dela_protocol::CodecError;
use dela_protocol::api::{
    HiddenEntry, KnownNode, NodeList, NodeState, PeerList, RecoveryStatus, Sought, SourcesStatus,
    Status, Trouble, TroubleKind,
};
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Position;
use dela_protocol::time::Timestamp;
use dela_search::indexer::Notifier;
use dela_search::{Search, SearchError};
use dela_store::{Reader, StoreError};
use parking_lot::Mutex;
use tokio::sync::watch;

use self::statistics::{census, finished_months, reuses, summaries, usage};
use crate::control::answer_wait::AnswerWait;
use crate::control::status::DriverStatus;
use crate::erased::Erased;
use crate::links::Links;
use crate::membership::Membership;
use crate::query::hidden::Hidden;
use crate::query::statistics::history::History;
use crate::telemetry::Counts;

mod agencies;
pub mod calendar;
mod campaigns;
mod change_times;
pub mod citation;
#[doc(hidden)]
pub mod contacts;
mod dataset_cache;
mod datasets;
pub(crate) mod deadline;
mod dependants;
mod edition_prefix;
mod entries;
mod events;
mod federation;
mod feed;
pub mod file_groups;
pub mod gaps;
mod handovers;
pub mod hidden;
mod listing;
#[doc(hidden)]
pub mod listings;
mod names;
mod notes;
mod notices;
pub(crate) mod opportunities;
mod quality;
mod record_cache;
mod relations;
mod released;
mod roles;
pub mod rowstore;
mod search_source;
pub mod silent_members;
pub mod similar_files;
pub mod specifications;
mod start_page;
pub mod statistics;
#[doc(hidden)]
pub mod upload_names;
mod versioned_cache;
mod visible;
mod withheld;

pub use agencies::{AgencyRequest, Overview, Profile};
pub(crate) use agencies::{decoded, description, profile_in};
pub(crate) use datasets::dataset_kind;
pub use datasets::{DatasetName, Described, SearchRequest};
pub use entries::{Agency, Entries, Entry, Visited};
pub use events::Events;
pub use feed::{Activity, Done, Reach};
pub use listing::{ListRequest, Listed, Listing, SignedEntry, State};
pub use notes::NotesRequest;
pub use search_source::SearchSource;
pub use start_page::{AgencyNews, News, StartPage};
pub use statistics::usage::UsageTotals;
pub(crate) use versioned_cache::{VersionedCache, get_or_try_insert};
pub use visible::VisibleReader;

/// How long an answer waits for the search index, which usually follows within half a second.
const SEARCH_WAIT: Duration = Duration::from_secs(3);

/// The components of an [`Index`].
#[derive(Debug)]
pub struct IndexParts {
    /// The agency that this node publishes for.
    pub own: AgencyId,
    /// The federation that this node belongs to.
    pub federation: Membership,
    /// The store, without hidden entries.
    pub reader: VisibleReader,
    /// The search index.
    pub search: Search,
    /// The progress of the search indexer.
    pub indexer: Notifier,
    /// The driver's status.
    pub live: watch::Receiver<DriverStatus>,
    /// The nodes in the address book.
    pub known: watch::Receiver<Arc<Vec<KnownNode>>>,
    /// The daily statistics.
    pub history: History,
    /// The results of checking the links of this agency's datasets.
    pub links: Links,
    /// When the node started.
    pub started_at: Timestamp,
}

/// The read side of the node. Clones share their state.
///
/// Its methods may read from the disk, so call them only where blocking is allowed.
#[derive(Debug, Clone)]
pub struct Index {
    parts: Erased<IndexParts>,
    caches: Erased<Caches>,
    clock: SteadyClock,
}

/// The state that an [`Index`] derives from its parts, and keeps between queries.
#[derive(Debug, Default)]
struct Caches {
    topology: OnceLock<watch::Receiver<Arc<dela_p2p::Topology>>>,
    lacks_acts: watch::Sender<bool>,
    answer_wait: AnswerWait,
    /// The time of the last search that could find values in tables.
    values_sought_at: Mutex<Option<std::time::Instant>>,
    progress: Mutex<IndexingProgress>,
    /// The last change of the latest write that no client waited for.
    background_change: AtomicU64,
    arrivals: Mutex<gaps::Arrivals>,
    latest_changes: Mutex<feed::LatestChanges>,
    news: VersionedCache<State, Day, Arc<News>>,
    profiles: agencies::AgencyCache<Profile>,
    organisations: agencies::AgencyCache<Organisation>,
    usage_totals: Mutex<usage::CachedTotals>,
    failed_searches: VersionedCache<State, Day, Arc<Vec<Sought>>>,
    unanswered: VersionedCache<State, AgencyId, Vec<Timestamp>>,
    opportunities: VersionedCache<(State, usize), (), Arc<opportunities::Opportunities>>,
    directory: specifications::Directory,
    candidates: specifications::Candidates,
    campaigns: campaigns::Cache,
    claims: listings::claims::Cache,
    listed_publishers: listings::Counted,
    census: census::Cache,
    summaries: Mutex<summaries::Cache>,
    finished_months: finished_months::Cache,
    reuses: reuses::Cache,
    contacts: agencies::AgencyCache<Option<String>>,
    notices: notices::Cache,
    copied_entries: specifications::population::Cache,
}

/// The search indexer's progress at the last readiness check.
#[derive(Debug, Default)]
struct IndexingProgress {
    /// The number of the last change that had been indexed.
    indexed: u64,
    /// The change that must be indexed for the node to be ready: the store's last change at the
    /// first check, or at the start of the latest rebuild.
    wanted: Option<u64>,
}

/// The reason that a query failed.
#[derive(Debug, thiserror::Error)]
pub enum IndexError {
    /// The search index is being rebuilt.
    #[error("the search index is being built: {behind} changes remain")]
    Rebuilding {
        /// How many changes remain.
        behind: u64,
    },
    /// The node has been restored, and does not know which of its files have been taken down.
    #[error(
        "the node has been restored, and serves its agency's files when they have been checked"
    )]
    Withheld,
    /// The node has lost its own catalogue and is waiting to fetch it from peers.
    #[error("the node is recovering its own catalogue and other lost data: {reason}")]
    Recovering {
        /// The condition that it is waiting for.
        reason: String,
    },
    /// The node's clock differs too much from those of its peers.
    #[error("{0}")]
    OutOfStep(String),
    /// The entry is not a dataset, so it has no quality score.
    #[error("{0} is not a dataset, and only datasets are scored")]
    NotScored(EntityId),
    /// No entry has that name.
    #[error("there is no dataset {0}")]
    NotFound(String),
    /// No note has that name.
    #[error("there is no note {0}")]
    NoNote(String),
    /// No agency has that name.
    #[error("there is no agency {0}")]
    NoAgency(String),
    /// The entry's agency has withdrawn it.
    #[error("{iri} was withdrawn at {at}{}", reason_after(.reason))]
    Withdrawn {
        /// Its IRI.
        iri: String,
        /// When it was withdrawn.
        at: Timestamp,
        /// The reason that the agency gave.
        reason: String,
    },
    /// The operator of this node has hidden the entry.
    #[error("{iri} has been hidden on this node since {at}: {reason}")]
    Hidden {
        /// Its IRI.
        iri: String,
        /// When it was hidden.
        at: Timestamp,
        /// The reason that the operator gave.
        reason: String,
    },
    /// The entry to unhide is not hidden.
    #[error("no entry with that name is hidden on this node")]
    NotHidden,
    /// Several entries match an id prefix or an IRI.
    #[error(
        "{name} is ambiguous: it matches {}",
        ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    )]
    Ambiguous {
        /// The requested name.
        name: String,
        /// The first few matches.
        ids: Vec<EntityId>,
    },
    /// The name is not an id, an id prefix or an IRI.
    #[error("{0} is not a dataset id, id prefix or IRI")]
    BadName(String),
    /// The search exceeds a limit on its length, words or filters.
    #[error("{0}")]
    BadSearch(String),
    /// The page cursor is invalid.
    #[error("`after` is not a valid page cursor")]
    BadCursor,
    /// The cursor points to changes that have been pruned from the change log.
    #[error("the changes after {after} are no longer in the change log; the oldest is {oldest}")]
    CursorTooOld {
        /// The cursor.
        after: u64,
        /// The oldest change in the log.
        oldest: u64,
    },
    /// The cursor is not from this change log, for example because the store has been recreated.
    #[error(
        "this node has no event {after}: the number is from another node, or from before a \
         restore; the newest is {newest}"
    )]
    CursorUnknown {
        /// The cursor.
        after: u64,
        /// The newest change.
        newest: u64,
    },
    /// The head that commits to the record has not arrived yet.
    #[error("the head that commits to {0} has not arrived yet")]
    Unproven(EntityId),
    /// This node has never held the agency's complete catalogue.
    #[error("the catalogue of {0} is still being fetched")]
    Incomplete(AgencyId),
    /// A record in the store cannot be read.
    #[error("a stored record about {entity} cannot be read: {source}")]
    Unreadable {
        /// The record's entity.
        entity: EntityId,
        /// The decoding error.
        source: CodecError,
    },
    /// The store failed.
    #[error(transparent)]
    Storage(#[from] StoreError),
    /// The search index failed.
    #[error(transparent)]
    Search(SearchError),
}

fn reason_after(reason: &str) -> String {
    if reason.is_empty() { String::new() } else { format!(": {reason}") }
}

impl Index {
    /// Creates an index with empty caches.
    pub fn new(parts: IndexParts) -> Self {
        parts.search.prefer(parts.own);
        // The agency signs a head every day, so that is about when the node last ran.
        let head = parts.reader.catalogue(&parts.own).and_then(|own| own.head.clone());
        let last_known = head.map(|head| head.commitment().issued_at);
        let clock = SteadyClock::open(parts.reader.removals().data_folder(), last_known);
        Self { parts: Erased::new(parts), caches: Erased::default(), clock }
    }

    /// Returns the clock for work that cannot be undone.
    pub(crate) const fn clock(&self) -> &SteadyClock {
        &self.clock
    }

    /// Returns the agency that this node publishes for.
    pub fn own(&self) -> AgencyId {
        self.parts.own
    }

    /// Resolves an IRI to this agency's entry, if it has one. Several agencies may describe one
    /// IRI, but a change can only apply to this agency's entry.
    pub fn own_first(&self, name: DatasetName) -> Result<DatasetName, IndexError> {
        if let DatasetName::Iri(iri) = &name {
            let id = EntityId::of(&self.own(), iri);
            if self.parts.reader.newest(&id)?.is_some() {
                return Ok(DatasetName::Id(id));
            }
        }
        Ok(name)
    }

    /// Returns the store's reader, which also sees hidden entries, as publishing requires.
    pub fn reader(&self) -> &Reader {
        &self.parts.reader
    }

    /// Returns the state of the links of the agency's datasets.
    pub(crate) fn links(&self) -> &Links {
        &self.parts.links
    }

    /// Returns the entries that the operator has hidden.
    pub fn hidden(&self) -> &Hidden {
        self.parts.reader.hidden()
    }

    /// Fails with [`IndexError::Hidden`] if the name matches a hidden entry.
    fn ensure_visible(&self, name: &DatasetName) -> Result<(), IndexError> {
        match self.hidden().named(name).into_iter().next() {
            Some(HiddenEntry { iri, at, reason, .. }) => {
                Err(IndexError::Hidden { iri, at, reason })
            }
            None => Ok(()),
        }
    }

    /// Returns the hidden entry with this name. Fails unless there is exactly one.
    pub fn hidden_as(&self, name: &DatasetName) -> Result<HiddenEntry, IndexError> {
        let mut matching = self.hidden().named(name);
        let entry = matching.pop().ok_or(IndexError::NotHidden)?;
        if matching.is_empty() {
            return Ok(entry);
        }
        let ids = matching.iter().chain([&entry]).map(|entry| entry.id).collect();
        Err(IndexError::Ambiguous { name: entry.iri, ids })
    }

    /// Returns a receiver of the driver's status.
    pub fn live(&self) -> watch::Receiver<DriverStatus> {
        self.parts.live.clone()
    }

    /// Borrows the driver's latest status. The driver cannot update it until the borrow ends.
    pub(crate) fn driver_status(&self) -> watch::Ref<'_, DriverStatus> {
        self.parts.live.borrow()
    }

    /// Returns the number of changes that have not been indexed yet.
    pub fn search_behind(&self) -> Result<u64, IndexError> {
        let last = self.parts.reader.last_change()?;
        Ok(last.saturating_sub(self.parts.indexer.indexed().change))
    }

    /// Blocks until all changes that are now in the store have been indexed. Returns `false` on
    /// timeout.
    pub fn wait_for_search(&self, within: Duration) -> Result<bool, IndexError> {
        let last = self.parts.reader.last_change()?;
        Ok(self.parts.indexer.wait_for(last, within))
    }

    /// Waits briefly for the search index, unless it is failing. Returns whether it has all changes.
    pub(crate) fn await_search(&self) -> Result<bool, IndexError> {
        let is_failing = self.parts.indexer.indexed().failure.is_some();
        self.wait_for_search(if is_failing { Duration::ZERO } else { SEARCH_WAIT })
    }

    /// Returns whether the search index has caught up with the store as it was at startup. Lag
    /// behind later changes does not count. If the index is rebuilt, this is `false` again until it
    /// has caught up with the store as it was at the start of the rebuild.
    pub fn is_ready(&self) -> Result<bool, IndexError> {
        let mut progress = self.caches.progress.lock();
        let indexed = self.parts.indexer.indexed().change;
        let is_rebuilt = indexed < progress.indexed;
        progress.indexed = indexed;

        // The target is the store's last change at the first check, or at the start of a rebuild.
        let target_change = match progress.wanted {
            Some(target_change) if !is_rebuilt => target_change,
            _ => self.parts.reader.last_change()?,
        };
        progress.wanted = Some(target_change);
        Ok(indexed >= target_change)
    }

    /// Fails while the node is recovering lost data from peers, or the search index is being
    /// rebuilt.
    pub fn demand_ready(&self) -> Result<(), IndexError> {
        self.ensure_recovered()?;
        if self.is_ready()? {
            return Ok(());
        }
        Err(IndexError::Rebuilding { behind: self.search_behind()? })
    }

    /// Waits until the node's own writes are searchable. After [`SEARCH_WAIT`], the caller uses the
    /// index as it is.
    fn await_own_writes(&self) {
        self.parts.indexer.wait_for_own_writes(SEARCH_WAIT);
    }

    /// Like [`Self::demand_ready`], and then waits for the node's own writes.
    fn demand_searchable(&self) -> Result<(), IndexError> {
        self.demand_ready()?;
        self.await_own_writes();
        Ok(())
    }

    /// Makes later searches wait for the changes that are now in the store. Call it before a write
    /// is acknowledged.
    pub(crate) fn record_own_write(&self) -> Result<(), IndexError> {
        self.parts.indexer.record_own_write(self.parts.reader.last_change()?);
        Ok(())
    }

    /// Records a write that no client waits for, such as a job's. Searches wait for it only after
    /// [`Self::acknowledge_background_writes`], because each wait forces a commit of the index.
    pub(crate) fn record_background_write(&self) -> Result<(), IndexError> {
        self.caches.background_change.fetch_max(self.parts.reader.last_change()?, Ordering::SeqCst);
        Ok(())
    }

    /// Makes later searches wait for all recorded background writes. Call it before returning the
    /// result of such a write to a client.
    pub(crate) fn acknowledge_background_writes(&self) {
        self.parts.indexer.record_own_write(self.caches.background_change.load(Ordering::SeqCst));
    }

    /// Fails while clock skew makes this node and its peers reject each other's signed messages.
    pub fn demand_in_step(&self) -> Result<(), IndexError> {
        let live = self.parts.live.borrow();
        let clock = live.troubles.iter().find(|trouble| trouble.kind == TroubleKind::Clock);
        if live.is_out_of_step
            && let Some(clock) = clock
        {
            return Err(IndexError::OutOfStep(clock.message.clone()));
        }
        Ok(())
    }

    /// Fails while the node is recovering lost data, since a missing entry may still arrive.
    pub(crate) fn ensure_recovered(&self) -> Result<(), IndexError> {
        let reason = self.driver_status().lacks_its_own();
        reason.map_or(Ok(()), |reason| Err(IndexError::Recovering { reason }))
    }

    /// Returns the node's status.
    pub fn status(&self) -> Result<Status, IndexError> {
        let live = self.parts.live.borrow().clone();
        let catalogues = self.catalogues();
        let own_catalogue = catalogues.iter().find(|catalogue| catalogue.id() == self.parts.own);
        let search_behind = self.search_behind()?;
        let (state, reason) = self.state_and_reason(&live, search_behind)?;
        Ok(Status {
            version: dela_os::VERSION.to_owned(),
            state,
            reason,
            recovery: live.recovery.map(|recovery| RecoveryStatus {
                answers: recovery.answers as u64,
                held: recovery.held,
                newest: recovery.newest,
                records: recovery.records,
                records_wanted: recovery.records_wanted,
            }),
            troubles: live.troubles,
            federation: self.federation_status(),
            node: live.node,
            addresses: live.addresses,
            agency: self.parts.own,
            agency_name: self.profile(&self.parts.own)?.name,
            root: live.root,
            agencies: catalogues.len() as u64,
            datasets: self.dataset_count()?,
            records: catalogues.iter().map(|catalogue| catalogue.live_count).sum(),
            peers: live.peers.len() as u64,
            behind: live.behind,
            search_behind,
            position: own_catalogue
                .and_then(|catalogue| catalogue.head.as_ref())
                .map(Head::position),
            sources: SourcesStatus::default(),
            started_at: self.parts.started_at,
            backed_up_at: None,
        })
    }

    fn state_and_reason(
        &self,
        live: &DriverStatus,
        search_behind: u64,
    ) -> Result<(NodeState, Option<String>), IndexError> {
        if live.is_recovering() {
            return Ok((NodeState::Recovering, self.reason_to_wait().or_else(|| live.reason())));
        }
        if let Some(reason) = live.lacks_its_own() {
            return Ok((NodeState::Recovering, Some(reason)));
        }
        if !self.is_ready()? {
            let reason = format!("the search index is being built: {search_behind} changes remain");
            return Ok((NodeState::CatchingUp, Some(reason)));
        }
        if let Some(reason) = live.reason() {
            return Ok((NodeState::Confirming, self.reason_to_wait().or(Some(reason))));
        }

        let impairs = |trouble: &&Trouble| match trouble.kind {
            TroubleKind::Disk | TroubleKind::Identity => true,
            TroubleKind::Clock => live.is_out_of_step,
            TroubleKind::Agencies => false,
        };
        if let Some(trouble) = live.troubles.iter().find(impairs) {
            return Ok((NodeState::Impaired, Some(trouble.message.clone())));
        }
        Ok((if live.behind > 0 { NodeState::CatchingUp } else { NodeState::Ready }, None))
    }

    /// Returns the position of this agency's head, or `None` if it has not published.
    pub fn own_position(&self) -> Result<Option<Position>, IndexError> {
        Ok(self.parts.reader.position_of(&self.parts.own))
    }

    /// Returns the connected peers, ordered by id.
    pub fn peers(&self) -> PeerList {
        let live = self.parts.live.borrow();
        let mut peers = live.peers.clone();
        peers.sort_by_key(|peer| peer.node);
        PeerList { peers, cut_off: live.cut_off.clone() }
    }

    /// Returns the counters for all peers together, since startup.
    pub fn counts(&self) -> Counts {
        self.parts.live.borrow().counts
    }

    /// Returns the nodes in the address book, by id.
    pub fn nodes(&self) -> NodeList {
        let known = self.parts.known.borrow().clone();
        NodeList { nodes: known.to_vec() }
    }
}

/// Returns user input for an error message: at most `chars_max` characters, and no control
/// characters.
pub(crate) fn printable(text: &str, chars_max: usize) -> String {
    text.chars().filter(|c| !c.is_control()).take(chars_max).collect()
}

/// Returns up to `limit` items that follow the agency `after`, and the cursor of the next page.
fn page_of_agencies<T>(
    mut agencies: Vec<T>,
    id: impl Fn(&T) -> AgencyId,
    after: Option<AgencyId>,
    limit: usize,
) -> Result<(Vec<T>, Option<String>), IndexError> {
    if let Some(after) = after {
        let last =
            agencies.iter().position(|agency| id(agency) == after).ok_or(IndexError::BadCursor)?;
        agencies.drain(..=last);
    }
    let has_more = agencies.len() > limit;
    agencies.truncate(limit);
    let next = if has_more { agencies.last().map(|last| id(last).to_string()) } else { None };
    Ok((agencies, next))
}
