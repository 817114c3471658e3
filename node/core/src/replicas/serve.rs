//! Answers peers: pieces of files, audits, and questions about removals.
//!
//! Invariants:
//! - A piece or a proof is sent only if the store lists its file at that moment.
//! - Nothing is sent that does not verify, because a wrong proof voids all of a holder's audits.
//! - `Removed` is sent only if the node has the removal, none of the file's bytes, and has erased
//!   the records with its rows.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use dela_files::{Files, is_damage};
use dela_os::clock::now;
use dela_p2p::{FileService, RelayedPiece};
use dela_protocol::bucket::Bucket;
use dela_protocol::edition::Editions;
use dela_protocol::federation::Standing;
use dela_protocol::file_replicas::wire::{Answer, Challenge, Question, Reply};
use dela_protocol::file_replicas::{FileKey, Proof};
use dela_protocol::id::{AgencyId, FileId, NodeId};
use dela_protocol::pieces::{self, PIECE_BYTES, PieceQuestion};
use dela_protocol::record::{Position, RecordKind};
use dela_protocol::time::Timestamp;
use dela_store::{FileList, Urgency};
use parking_lot::Mutex;

use super::{Shared, State, listings};
use crate::files::availability::servable_editions;
use crate::files::cache::DatasetRef;
use crate::publish::storage::own_files::hashes;

/// The bytes that one peer's questions may read at once, and in each [`BUDGET_PERIOD`]. That is a
/// full audit of large files each second, or all of the default room in three minutes.
const BUDGET_BYTES: u64 = 256 * 1024 * 1024;

/// See [`BUDGET_BYTES`].
const BUDGET_PERIOD: Duration = Duration::from_secs(4);

/// The least that a file in a question costs, for the lookups in the store and on the disk.
const LOOKUP_BYTES: u64 = 32 * 1024;

/// The longest wait for the budget. Only concurrent questions from one peer exceed it.
const DELAY_MAX: Duration = Duration::from_millis(1_500);

/// How long an audit waits for the planner's first step, which follows the loading of the listings.
/// After that, it gets no replies.
const STARTUP_WAIT: Duration = Duration::from_secs(10);

/// The disk work that each peer has recently caused. A peer is forgotten within seconds.
#[derive(Debug, Default)]
pub(super) struct AuditBudgets(Mutex<BTreeMap<NodeId, Bucket>>);

impl AuditBudgets {
    /// Charges a peer, and returns how long it must wait. Returns `None` if that is too long.
    fn charge(&self, node: NodeId, bytes: u64, now: Timestamp) -> Option<Duration> {
        let mut buckets = self.0.lock();
        buckets.retain(|_, bucket| !bucket.is_full(now));
        let full = Bucket::new(BUDGET_BYTES, BUDGET_BYTES, BUDGET_PERIOD);
        let bucket = buckets.entry(node).or_insert(full);
        let delay = bucket.ready_at(bytes, now).since(now);
        if delay > DELAY_MAX {
            return None;
        }
        bucket.charge(bytes, now);
        Some(delay)
    }
}

/// The network's view of the replica service.
pub(super) struct PeerService(pub(super) Arc<Shared>);

impl fmt::Debug for PeerService {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PeerService").finish_non_exhaustive()
    }
}

impl FileService for PeerService {
    fn piece(&self, question: &PieceQuestion) -> Option<Vec<u8>> {
        let (PieceQuestion::Leaves(file) | PieceQuestion::Piece(file, _)) = question;
        let shared = &*self.0;
        let read_from = |place: Place| {
            let files = shared.files(place);
            files.find_requested(file)?;
            if !shared.may_serve(place, file) {
                return None;
            }
            match files.read_verified(question) {
                Ok(bytes) => bytes,
                Err(error) => {
                    shared.start_repair(place, file, &error);
                    None
                }
            }
        };
        Place::ALL.into_iter().find_map(read_from)
    }

    fn relay(&self, from: NodeId, question: PieceQuestion) -> Option<RelayedPiece> {
        // The peer may have heard of the file in the same announcement as this node.
        listings::refresh_for_peer(&self.0);
        super::relay::start(&self.0, from, question)
    }

    fn answer(&self, from: NodeId, question: Question) -> Answer {
        let shared = &*self.0;
        let Some(delay) = shared.budgets.charge(from, shared.bytes_to_read(&question), now())
        else {
            // An answer without replies counts as none, and the peer asks again later.
            return Answer { agency: shared.own, replies: Vec::new() };
        };
        std::thread::sleep(delay);

        let replies = match question {
            Question::Audit(challenges) => shared.audit(&from, &challenges),
            Question::Removal { agency, position, files } => {
                shared.confirm_removal(&agency, position, &files)
            }
        };
        Answer { agency: shared.own, replies }
    }
}

/// A folder of files.
#[derive(Debug, Clone, Copy)]
enum Place {
    Own,
    Replicas,
    Cache,
}

impl Place {
    const ALL: [Self; 3] = [Self::Own, Self::Replicas, Self::Cache];
}

/// Builds the proof of a chunk. Fails if the stored piece is missing or damaged.
fn verified_proof(files: &Files, file: &FileId, bytes: u64, chunk: u32) -> io::Result<Proof> {
    let piece = files.piece(file, Proof::piece_of(chunk))?;
    piece
        .and_then(|piece| Proof::build(&piece.leaves, bytes, chunk, &piece.bytes))
        .filter(|proof| proof.verify(file, bytes, chunk))
        .ok_or_else(|| io::Error::from(io::ErrorKind::InvalidData))
}

/// Decides whether the records with the rows of an agency's removed files are erased on this node.
struct ErasureCheck<'a> {
    shared: &'a Shared,
    agency: &'a AgencyId,
    /// A position of the agency's catalogue that no longer lists the files.
    position: Position,
    has_reached_position: bool,
    /// A node that blocks the publisher has none of its catalogue, and deletes all its files.
    is_out: bool,
    /// The result of [`Shared::frozen_editions`], once it is needed.
    frozen: OnceCell<Option<(Position, BTreeSet<FileId>)>>,
}

impl<'a> ErasureCheck<'a> {
    fn new(shared: &'a Shared, agency: &'a AgencyId, position: Position) -> Self {
        let has_reached_position =
            shared.index.reader().catalogue(agency).is_some_and(|catalogue| {
                let head = catalogue.head.as_ref();
                catalogue.is_checked() && head.is_some_and(|head| head.position() >= position)
            });
        let is_out = listings::is_out(&shared.index, agency);
        Self { shared, agency, position, has_reached_position, is_out, frozen: OnceCell::new() }
    }

    fn is_erased(&self, file: &FileId) -> bool {
        let reader = self.shared.index.reader();
        // A suspended member's signed removal arrives without its records.
        let has_signed_removal = reader.removals().is_removed(self.agency, file);
        let has_catalogue = reader.catalogue(self.agency).is_some();
        let are_old_records_gone = || self.are_old_records_gone(has_catalogue);

        let pending_erasure = reader.removals().urgency_of(self.agency, file);
        match pending_erasure {
            None => has_signed_removal || are_old_records_gone() || self.is_unlisted_for_good(file),
            // The day's rewrite may have come between the new record and the signed removal.
            // The position of an agency that is out says nothing about that.
            Some(Urgency::Routine) => !self.is_out && are_old_records_gone(),
            Some(_) => false,
        }
    }

    /// Removals are confirmed in order, so one of personal data must not wait behind one that waits
    /// for the next day's rewrite.
    fn hasten_personal_data(&self, files: &[FileId]) {
        let removals = self.shared.index.reader().removals();
        if self.has_reached_position && !self.is_out {
            for file in files.iter().skip_while(|file| self.is_erased(file)) {
                removals.hasten(self.agency, file);
            }
        }
    }

    fn are_old_records_gone(&self, has_catalogue: bool) -> bool {
        let removals = self.shared.index.reader().removals();
        if self.is_out {
            !has_catalogue || removals.require_erased(self.agency, Position::START)
        } else {
            self.has_reached_position && removals.require_erased(self.agency, self.position)
        }
    }

    /// No later record of a suspended member arrives, so its catalogue here is the last word.
    fn is_unlisted_for_good(&self, file: &FileId) -> bool {
        let frozen = self.frozen.get_or_init(|| self.shared.frozen_editions(self.agency));
        let Some((position, listed)) = frozen else { return false };
        let removals = self.shared.index.reader().removals();
        !listed.contains(file) && removals.require_erased(self.agency, *position)
    }
}

impl Shared {
    fn files(&self, place: Place) -> &Files {
        match place {
            Place::Own => self.publisher.files(),
            Place::Replicas => self.storage.files(),
            Place::Cache => self.cache.files(),
        }
    }

    /// Returns whether the store lists a file now. The planner only supplies the dataset.
    pub(super) fn is_servable(&self, key: &FileKey) -> bool {
        let listing = self.state().planner.listing(key);
        let named = listing.map(|(dataset, _)| DatasetRef { agency: key.agency, dataset });
        let files = named.and_then(|named| servable_editions(&self.index, named));
        files.is_some_and(|files| hashes(&files).contains(&key.file))
    }

    fn may_serve(&self, place: Place, file: &FileId) -> bool {
        let is_listed_by = |agency: AgencyId| self.is_servable(&FileKey { file: *file, agency });
        match place {
            Place::Own => {
                listings::refresh_own(self);
                is_listed_by(self.own)
            }
            Place::Replicas => {
                if !self.followers.is_loaded() {
                    listings::refresh(self);
                }
                let is_allowed = self.state().planner.may_serve(file);
                is_allowed
                    && self.storage.note(file).unwrap_or_default().into_keys().any(is_listed_by)
            }
            Place::Cache => self.cache.may_serve(file),
        }
    }

    /// Audits this node's own replica with a random piece, as a peer would. Blocks.
    pub(super) fn audit_own_copy(&self, key: &FileKey) {
        let files = self.files(Place::Replicas);
        let count = pieces::count(files.length(&key.file)).max(1);
        let number = getrandom::u64().unwrap_or_default() % count;
        match files.piece(&key.file, u32::try_from(number).unwrap_or_default()) {
            Ok(Some(_)) => self.state().planner.checked(key, now()),
            Ok(None) => {}
            Err(error) => self.start_repair(Place::Replicas, &key.file, &error),
        }
    }

    /// Starts the repair of a file that could not be read.
    fn start_repair(&self, place: Place, file: &FileId, error: &io::Error) {
        tracing::debug!(%file, ?place, %error, "cannot read a file for a peer");
        if !is_damage(error) {
            return;
        }
        match place {
            // The check records the damage, and is cached.
            Place::Own | Place::Cache => {
                self.files(place).condition(file);
            }
            Place::Replicas => {
                self.state().suspects.insert(*file);
                self.suspicion.notify_one();
            }
        }
    }

    /// Returns the bytes that the answer to a question may read.
    fn bytes_to_read(&self, question: &Question) -> u64 {
        match question {
            Question::Audit(challenges) => {
                let state = self.state();
                let size = |key: &FileKey| state.planner.listing(key).map_or(0, |(_, bytes)| bytes);
                challenges
                    .iter()
                    .map(|challenge| size(&challenge.key).clamp(LOOKUP_BYTES, PIECE_BYTES))
                    .sum()
            }
            Question::Removal { files, .. } => files.iter().map(|_| LOOKUP_BYTES).sum(),
        }
    }

    /// Replies to a peer's challenges. Returns no replies if the planner has not taken its first
    /// step within `STARTUP_WAIT`.
    fn audit(&self, from: &NodeId, challenges: &[Challenge]) -> Vec<Reply> {
        if challenges.is_empty() {
            return Vec::new();
        }
        listings::refresh_for_peer(self);

        let is_starting = |state: &mut State| !state.has_stepped;
        let mut state = self.state();
        self.first_step.wait_while_for(&mut state, is_starting, STARTUP_WAIT);
        if !state.has_stepped {
            return Vec::new();
        }
        drop(state);

        let reply = |challenge: &Challenge| {
            let decided = self.state().planner.reply(from, challenge, now());
            decided.unwrap_or_else(|| self.prove(challenge))
        };
        let replies = challenges.iter().map(reply).collect();
        self.wake.notify_one();
        replies
    }

    /// Proves a chunk from the one piece that contains it.
    fn prove(&self, Challenge { key, chunk, .. }: &Challenge) -> Reply {
        let listing = self.state().planner.listing(key);
        let Some((_, bytes)) = listing else { return Reply::Unlisted };
        if !self.is_servable(key) {
            return Reply::Unlisted;
        }
        if *chunk >= Proof::chunks(bytes) {
            return Reply::Absent;
        }

        let place = if key.agency == self.own { Place::Own } else { Place::Replicas };
        match verified_proof(self.files(place), &key.file, bytes, *chunk) {
            Ok(proof) => Reply::Proof(proof),
            Err(error) => {
                self.start_repair(place, &key.file, &error);
                Reply::Absent
            }
        }
    }

    /// Returns the position of a suspended member's catalogue, and all editions that its stored
    /// lists have. Returns `None` for another agency, or if the store cannot be read.
    fn frozen_editions(&self, agency: &AgencyId) -> Option<(Position, BTreeSet<FileId>)> {
        let council = self.index.live_federation();
        if council.member(agency)?.standing != Standing::Suspended {
            return None;
        }

        let reader = self.index.reader();
        let catalogue = reader.catalogue(agency).filter(|catalogue| catalogue.is_checked())?;
        let mut listed = BTreeSet::new();
        for record in reader.records_of_kind(agency, RecordKind::Editions) {
            listed.extend(hashes(&Editions::decode(record.ok()?.body()).ok()?.files));
        }
        for (_, dataset) in reader.remainders().ok()?.iter().filter(|(owner, _)| owner == agency) {
            if let Some(FileList::Remainder(editions, _)) =
                reader.file_list(agency, dataset).ok()?
            {
                listed.extend(hashes(&editions.files));
            }
        }
        Some((catalogue.head.as_ref()?.position(), listed))
    }

    /// Replies for each removed file.
    fn confirm_removal(
        &self,
        agency: &AgencyId,
        position: Position,
        files: &[FileId],
    ) -> Vec<Reply> {
        let erasure = ErasureCheck::new(self, agency, position);
        erasure.hasten_personal_data(files);
        listings::refresh_for_peer(self);
        // A download moves from there into its folder, so the downloads are read first.
        let Ok(partials) = self.storage.partials() else {
            return vec![Reply::Unlisted; files.len()];
        };
        let downloading: BTreeSet<FileId> =
            partials.iter().filter(|(.., bytes)| *bytes > 0).map(|(_, key, _)| key.file).collect();

        let reply = |file: &FileId| {
            let key = FileKey { file: *file, agency: *agency };
            let is_listed = self.state().planner.listing(&key).is_some();
            let places_with_bytes: Vec<Place> = Place::ALL
                .into_iter()
                .filter(|place| self.files(*place).find(file).is_some())
                .collect();
            // `Unlisted` also means that the deletion is not done yet.
            if is_listed || downloading.contains(file) || !erasure.is_erased(file) {
                Reply::Unlisted
            } else if places_with_bytes.is_empty() {
                if self.has_rows_from_others(&key) { Reply::Kept } else { Reply::Removed }
            } else if places_with_bytes.iter().any(|place| self.may_serve(*place, file)) {
                Reply::Kept
            } else {
                Reply::Unlisted
            }
        };
        files.iter().map(reply).collect()
    }

    /// Another publisher of the same bytes, such as a successor, has the rows in its records too.
    fn has_rows_from_others(&self, FileKey { file, agency }: &FileKey) -> bool {
        let removals = self.index.reader().removals();
        let mut others_erasing = removals.marked().into_keys().filter(|other| other != agency);
        let is_listed_by_other =
            self.state().planner.keys_of(*file).any(|key| key.agency != *agency);
        is_listed_by_other
            || others_erasing.any(|other| removals.urgency_of(&other, file).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_delayed_and_then_refused_while_others_are_not() {
        let budgets = AuditBudgets::default();
        let now = Timestamp::from_millis(1_000_000);
        let [greedy, other] = [1, 2].map(|byte| NodeId::from_bytes([byte; 32]));
        // A budget holds four such audits, and regains one each second.
        let audit_bytes = 64 * PIECE_BYTES;
        let delay_of_audit = |peer, time| budgets.charge(peer, audit_bytes, time);

        for _ in 0..4 {
            assert_eq!(delay_of_audit(greedy, now), Some(Duration::ZERO));
        }
        assert_eq!(delay_of_audit(greedy, now), Some(Duration::from_secs(1)));
        assert_eq!(delay_of_audit(greedy, now), None, "it is refused");
        assert_eq!(delay_of_audit(other, now), Some(Duration::ZERO));

        let later = now.after(BUDGET_PERIOD * 2);
        assert_eq!(delay_of_audit(greedy, later), Some(Duration::ZERO));
        assert_eq!(budgets.0.lock().len(), 1, "the idle peer is forgotten");
    }
}
