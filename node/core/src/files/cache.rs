//! The cache of other agencies' files. A file is downloaded on demand from any peer that has it and
//! cached within a size limit, so that its URL works on every node.
//!
//! Invariants:
//! - A file is requested by the hash that its agency signed, and each piece is verified before it
//!   is written.
//! - Concurrent requests for a file share one download.
//! - A cached file is removed when its edition is withdrawn.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use dela_files::{Draft, Files};
use dela_protocol::edition::{Edition, Editions};
use dela_protocol::federation::Admittance;
use dela_protocol::id::{AgencyId, EntityId, FileId, NodeId};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::pieces::{self, Leaves, PieceQuestion};
use futures::StreamExt as _;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::{Instant, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::peer_load::PeerLoad;
use crate::control::command::Command;
use crate::control::status::DriverStatus;
use crate::query::Index;
use crate::sandbox::Sandbox;

/// Files fetched at the same time: each has some pieces in memory.
const FETCHED_AT_ONCE: usize = 4;

/// Of these, files of one agency, whose own nodes may be slow on purpose.
const FETCHED_OF_AGENCY: usize = 2;

/// How long a download may take, plus a second for every [`BYTES_PER_SECOND`]: two hours for the
/// largest file, which is 1.2 Mbit/s.
const FETCHED_WITHIN: Duration = Duration::from_secs(60);

/// See [`FETCHED_WITHIN`].
const BYTES_PER_SECOND: u64 = 150_000;

/// How long a visitor waits for a download, which then goes on without them: a little less than
/// an HTTP request may take, so that the response can say when to retry.
pub const WAIT_MAX: Duration = Duration::from_secs(55);

/// The pause before a request is repeated, or an interrupted download resumes.
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// Pieces asked for at the same time: enough to keep a line busy over a sea.
const PIECES_AT_ONCE: usize = 4;

/// Nodes asked for one file: as many as are connected.
const ASKED_MAX: usize = 20;

/// How often all copies are looked at, for those about which nothing could be known before.
const TIDIED_EVERY: Duration = Duration::from_secs(60 * 60);

/// How long changes are left to gather after a look: they come by the thousand when a catalogue
/// arrives.
const BURST: Duration = Duration::from_secs(1);

/// How many changes are looked at one by one; after more, all copies are.
const CHANGES_MAX: usize = 1_000;

/// Why a file of another agency is not here.
#[derive(Debug, thiserror::Error)]
pub enum CacheError {
    /// Nobody has it.
    #[error("none of the {0} connected nodes has the file at the moment")]
    Nowhere(usize),
    /// The download takes longer than a visitor waits, and goes on.
    #[error("the file is still being downloaded to this node")]
    Coming,
    /// Its agency does not share it any more.
    #[error("the agency has just removed the file")]
    TakenBack,
    /// It cannot be kept.
    #[error("cannot cache the file on this node: {0}")]
    Disk(#[from] std::io::Error),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

impl CacheError {
    /// Returns the same error, for another visitor of the same download.
    fn duplicate(&self) -> Self {
        match self {
            Self::Nowhere(nodes) => Self::Nowhere(*nodes),
            Self::Coming => Self::Coming,
            Self::TakenBack => Self::TakenBack,
            Self::Disk(error) => Self::Disk(std::io::Error::new(error.kind(), error.to_string())),
            Self::Stopped => Self::Stopped,
        }
    }
}

/// Where an edition is named.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DatasetRef {
    /// Whose it is.
    pub agency: AgencyId,
    /// The dataset.
    pub dataset: EntityId,
}

/// The copies of one node. Cloning shares them.
#[derive(Debug, Clone)]
pub struct FileCache {
    files: Files,
    index: Index,
    readers: Sandbox,
    commands: mpsc::Sender<Command>,
    turns: Arc<Semaphore>,
    downloads: Arc<Mutex<BTreeMap<FileId, Download>>>,
    /// The turns of each agency of which files are being fetched.
    of_agencies: Arc<Mutex<BTreeMap<AgencyId, Arc<Semaphore>>>>,
    load: Arc<PeerLoad>,
}

/// A download in progress, which any number of visitors can wait for.
#[derive(Debug, Clone)]
struct Download {
    /// The dataset for which it was started.
    named: DatasetRef,
    outcome: watch::Receiver<Option<Result<(), CacheError>>>,
}

impl Download {
    /// Waits until it ends.
    async fn finished(&mut self) -> Result<(), CacheError> {
        let outcome = self.outcome.wait_for(Option::is_some).await;
        match outcome.as_deref() {
            Ok(Some(Ok(()))) => Ok(()),
            Ok(Some(Err(error))) => Err(error.duplicate()),
            Ok(None) | Err(_) => Err(CacheError::Stopped),
        }
    }
}

/// Keeps a file among the downloads in progress, until this is dropped.
struct DownloadGuard {
    file: FileId,
    downloads: Arc<Mutex<BTreeMap<FileId, Download>>>,
}

impl Drop for DownloadGuard {
    fn drop(&mut self) {
        self.downloads.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.file);
    }
}

/// A file as far as it has come.
struct PartialFile {
    draft: Draft,
    file: tokio::fs::File,
    pieces: u32,
}

impl FileCache {
    /// Keeps copies in `files`, of what `index` names, from the nodes behind `commands`.
    pub fn new(
        files: Files,
        index: Index,
        readers: Sandbox,
        commands: mpsc::Sender<Command>,
    ) -> Self {
        let turns = Arc::new(Semaphore::new(FETCHED_AT_ONCE));
        let (downloads, of_agencies, load) = (Arc::default(), Arc::default(), Arc::default());
        Self { files, index, readers, commands, turns, downloads, of_agencies, load }
    }

    /// Returns the files that are here.
    pub fn files(&self) -> &Files {
        &self.files
    }

    /// Fetches an edition unless it is here, or waits for the download that is in progress.
    ///
    /// The download goes on when the caller gives up, so that a later request finds the file.
    pub async fn fetch(
        &self,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<(), CacheError> {
        let until = Instant::now() + WAIT_MAX;
        loop {
            let mut download = self.join_or_start(named, name, edition);
            let outcome = timeout_at(until, download.finished()).await;
            let outcome = outcome.map_err(|_| CacheError::Coming)?;
            // Another dataset may name the same bytes, and its failure says nothing about this one.
            if outcome.is_ok() || download.named == named {
                return outcome;
            }
        }
    }

    /// Returns the download of a file, and starts it if there is none.
    fn join_or_start(&self, named: DatasetRef, name: &str, edition: &Edition) -> Download {
        let (report, outcome) = watch::channel(None);
        let download = Download { named, outcome };
        match self.downloads.lock().unwrap_or_else(PoisonError::into_inner).entry(edition.file) {
            Entry::Occupied(running) => return running.get().clone(),
            Entry::Vacant(place) => place.insert(download.clone()),
        };
        let claim = DownloadGuard { file: edition.file, downloads: Arc::clone(&self.downloads) };
        let (copies, name, edition) = (self.clone(), name.to_owned(), edition.clone());
        tokio::spawn(async move {
            let outcome = copies.download(named, &name, &edition).await;
            // First, so that a visitor who tries again starts a new download.
            drop(claim);
            report.send_replace(Some(outcome));
        });
        download
    }

    async fn download(
        &self,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<(), CacheError> {
        let turns_of_agency = self.turns_of(named.agency);
        let _turn_of_agency = turns_of_agency.acquire().await.map_err(|_| CacheError::Stopped)?;
        let turn = self.turns.acquire().await.map_err(|_| CacheError::Stopped)?;
        // Somebody else may have asked for it meanwhile.
        if self.files.find(&edition.file).is_some() {
            return Ok(());
        }
        if edition.bytes > SHARED_FILE_BYTES_MAX {
            return Err(CacheError::Disk(std::io::ErrorKind::FileTooLarge.into()));
        }
        let (files, bytes) = (self.files.clone(), edition.bytes);
        blocking(move || files.make_room(bytes)).await?;
        let draft = self.files.draft();
        let file = tokio::fs::File::create(draft.path()).await?;
        let mut coming = PartialFile { draft, file, pieces: 0 };
        let within = FETCHED_WITHIN + Duration::from_secs(edition.bytes / BYTES_PER_SECOND);
        let fetched = timeout(within, self.fetch_pieces(&named.agency, edition, &mut coming)).await;
        fetched.map_err(|_| CacheError::Nowhere(self.nodes(&named.agency).len()))??;
        coming.file.flush().await?;
        // The sandbox has its own queue, and other agencies' downloads need not wait for it.
        drop((coming.file, turn));
        self.keep(coming.draft, named, name, edition).await
    }

    /// Requests the missing pieces from each node in turn. The round is repeated if it brought any,
    /// so that a broken connection does not discard them.
    async fn fetch_pieces(
        &self,
        agency: &AgencyId,
        edition: &Edition,
        coming: &mut PartialFile,
    ) -> Result<(), CacheError> {
        loop {
            let (nodes, before) = (self.nodes(agency), coming.pieces);
            for node in &nodes {
                if self.fetch_from(*node, edition, coming).await? {
                    return Ok(());
                }
            }
            if coming.pieces == before {
                return Err(CacheError::Nowhere(nodes.len()));
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    fn turns_of(&self, agency: AgencyId) -> Arc<Semaphore> {
        let mut all = self.of_agencies.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, turns| Arc::strong_count(turns) > 1);
        let turns = all.entry(agency).or_insert_with(|| Semaphore::new(FETCHED_OF_AGENCY).into());
        Arc::clone(turns)
    }

    /// Returns the nodes that are connected: those of the agency first.
    fn nodes(&self, agency: &AgencyId) -> Vec<NodeId> {
        let known = self.index.nodes().nodes;
        let is_of_agency = |node: &NodeId| {
            known.iter().any(|known| known.node == *node && known.agency == Some(*agency))
        };
        let live = self.index.live();
        let mut connected: Vec<_> = live.borrow().peers.iter().map(|peer| peer.node).collect();
        connected.sort_by_key(|node| !is_of_agency(node));
        connected.truncate(ASKED_MAX);
        connected
    }

    /// Asks one node for what is missing; returns whether all is there then.
    async fn fetch_from(
        &self,
        node: NodeId,
        edition: &Edition,
        coming: &mut PartialFile,
    ) -> Result<bool, CacheError> {
        let file = edition.file;
        let Some(leaves) = self.ask(node, PieceQuestion::Leaves(file)).await else {
            return Ok(false);
        };
        let Some(leaves) = Leaves::read(&leaves, &file, edition.bytes) else {
            tracing::debug!(
                %node, %file,
                "a peer sent piece hashes that do not match the signed file"
            );
            return Ok(false);
        };
        let count = u32::try_from(pieces::count(edition.bytes)).unwrap_or(u32::MAX);
        let asked = futures::stream::iter(coming.pieces..count).map(|number| async move {
            let piece = self.ask(node, PieceQuestion::Piece(file, number)).await;
            piece.map(|piece| (number, piece))
        });
        let mut asked = core::pin::pin!(asked.buffered(PIECES_AT_ONCE));
        while let Some(answered) = asked.next().await {
            let is_right = |(number, piece): &(u32, Vec<u8>)| {
                leaves.has(usize::try_from(*number).unwrap_or(usize::MAX), piece, &file)
            };
            let Some((_, piece)) = answered.filter(is_right) else { return Ok(false) };
            coming.file.write_all(&piece).await?;
            coming.pieces += 1;
        }
        Ok(true)
    }

    /// Sends a request, and repeats it while the peer's rate limit may be why it is not answered.
    async fn ask(&self, node: NodeId, question: PieceQuestion) -> Option<Vec<u8>> {
        loop {
            let (reply, answer) = oneshot::channel();
            self.commands.send(Command::Piece { node, question, reply }).await.ok()?;
            if let Ok(answer) = answer.await {
                self.load.count(node, Instant::now());
                return answer;
            }
            if !self.load.may_be_limited(&node, Instant::now()) {
                return None;
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Keeps a file that has come whole.
    async fn keep(
        &self,
        draft: Draft,
        named: DatasetRef,
        name: &str,
        edition: &Edition,
    ) -> Result<(), CacheError> {
        let received = blocking(move || Files::received(draft)).await?;
        let tables = self.files.draft();
        let kind = (name, edition.media_type.as_str());
        let how = super::tables::instructions(&self.index, named, name, edition);
        let how = how.map_err(std::io::Error::other)?;
        let read = self.readers.contents_by(received.draft.path(), kind, &how, tables.path()).await;
        read.map_err(|error| std::io::Error::other(error.to_string()))?;
        let copies = self.clone();
        let is_kept = blocking(move || {
            let (files, file) = (&copies.files, received.file);
            files.note(&file, &format!("{} {}", named.agency, named.dataset))?;
            files.keep(&received, &tables)?;
            // What was heard of while it was on its way has found no copy to remove.
            if copies.is_named(&named, &file) == Some(false) {
                return files.remove(&BTreeSet::from([file])).map(|()| false);
            }
            files.shrink_to_budget(&file).map(|()| true)
        })
        .await?;
        if is_kept { Ok(()) } else { Err(CacheError::TakenBack) }
    }

    /// Removes copies whose editions were withdrawn, or whose agency was put out or blocked, as
    /// soon as that is heard of, until `stop` is cancelled.
    pub async fn tidy(self, stop: CancellationToken) {
        let (mut live, mut since) = (self.index.live(), None);
        loop {
            let now = live.borrow_and_update().clone();
            let copies = self.clone();
            let looked = blocking(move || copies.look(since)).await;
            let is_sure = looked.unwrap_or_else(|error| {
                tracing::debug!(%error, "could not check the cached files for withdrawn editions");
                false
            });
            let has_same_rules = |live: &DriverStatus| {
                Arc::ptr_eq(&live.council, &now.council) && Arc::ptr_eq(&live.policy, &now.policy)
            };
            let heard = async {
                tokio::time::sleep(BURST).await;
                let is_news = |live: &DriverStatus| {
                    live.last_change > now.last_change || !has_same_rules(live)
                };
                live.wait_for(is_news).await.map(|live| has_same_rules(&live))
            };
            since = tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(TIDIED_EVERY) => None,
                heard = heard => match heard {
                    Ok(has_same_rules) => (is_sure && has_same_rules).then_some(now.last_change),
                    Err(_) => return,
                },
            };
        }
    }

    /// Looks at the copies of what has changed since, or at all; returns whether it is known of
    /// each whether it may stay.
    fn look(&self, since: Option<u64>) -> std::io::Result<bool> {
        let changes = since.map(|since| self.index.reader().changes_after(since, CHANGES_MAX));
        let changes = changes.transpose().map_err(std::io::Error::other)?;
        let changes = changes.filter(|changes| changes.len() < CHANGES_MAX);
        let changed: Option<BTreeSet<EntityId>> =
            changes.map(|changes| changes.into_iter().map(|change| change.entity).collect());
        let (mut gone, mut is_sure) = (BTreeSet::new(), true);
        for (file, note) in self.files.notes()? {
            let named = note.split_once(' ').and_then(|(agency, dataset)| {
                Some(DatasetRef { agency: agency.parse().ok()?, dataset: dataset.parse().ok()? })
            });
            let is_named = named.map_or(Some(false), |named| {
                let editions = EntityId::of(&named.agency, &Editions::iri(&named.dataset));
                // A change of the dataset may have restricted its access.
                let is_as_it_was = changed.as_ref().is_some_and(|changed| {
                    !changed.contains(&editions) && !changed.contains(&named.dataset)
                });
                if is_as_it_was { Some(true) } else { self.is_named(&named, &file) }
            });
            is_sure &= is_named.is_some();
            if is_named == Some(false) {
                gone.insert(file);
            }
        }
        self.files.remove(&gone)?;
        Ok(is_sure)
    }

    /// Returns whether the agency shares the file still; `None` where that is not known now.
    fn is_named(&self, named: &DatasetRef, file: &FileId) -> Option<bool> {
        let is_let_in = {
            let live = self.index.live();
            let live = live.borrow();
            let admittance = live.council.admittance(&named.agency);
            !live.policy.blocks(&named.agency)
                && !matches!(admittance, Admittance::Hidden | Admittance::None)
        };
        if !is_let_in {
            return Some(false);
        }
        // A store that is filled anew knows nothing of it yet.
        self.index.whole_catalogue(&named.agency).ok()?;
        let editions = self.index.editions(&named.agency, &named.dataset).ok()?;
        let files = editions.into_iter().flat_map(|editions| editions.files);
        Some(files.flat_map(|file| file.editions).any(|edition| edition.file == *file))
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> std::io::Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .unwrap_or_else(|error| Err(std::io::Error::other(error)))
}
