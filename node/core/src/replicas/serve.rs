//! Answers peers: pieces of files, audits, and questions about removals.
//!
//! Invariants:
//! - A piece or a proof is sent only if the store lists its file at that moment.
//! - Nothing is sent that does not verify, because a wrong proof voids all of a holder's audits.
//! - `Removed` is sent only if the node has the removal, none of the file's bytes, and has erased
//!   the records with its rows.

use std::cell::LazyCell;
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
        let delay = Some(bucket.ready_at(bytes, now).since(now)).filter(|it| *it <= DELAY_MAX)?;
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
        let read = |place: Place| {
            let files = shared.files(place);
            files.find_requested(file)?;
            if !shared.may_serve(place, file) {
                return None;
            }
            match files.read_verified(question) {
                Ok(bytes) => bytes,
                Err(error) => {
                    shared.report(place, file, &error);
                    None
                }
            }
        };
        Place::ALL.into_iter().find_map(read)
    }

    fn relay(&self, from: NodeId, question: PieceQuestion) -> Option<RelayedPiece> {
        // The peer may have heard of the file in the same announcement as this node.
        listings::refresh_for_peer(&self.0);
        super::relay::start(&self.0, from, question)
    }

    fn answer(&self, from: NodeId, question: Question) -> Answer {
        let shared = &*self.0;
        let Some(delay) = shared.budgets.charge(from, shared.cost(&question), now()) else {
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
            Err(error) => self.report(Place::Replicas, &key.file, &error),
        }
    }

    /// Starts the repair of a file that could not be read.
    fn report(&self, place: Place, file: &FileId, error: &io::Error) {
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
    fn cost(&self, question: &Question) -> u64 {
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
        let proof = self.files(place).piece(&key.file, Proof::piece_of(*chunk)).and_then(|piece| {
            let proof =
                piece.and_then(|piece| Proof::build(&piece.leaves, bytes, *chunk, &piece.bytes));
            let proof = proof.filter(|proof| proof.verify(&key.file, bytes, *chunk));
            proof.ok_or_else(|| io::Error::from(io::ErrorKind::InvalidData))
        });
        match proof {
            Ok(proof) => Reply::Proof(proof),
            Err(error) => {
                self.report(place, &key.file, &error);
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

    /// Replies for each removed file. `Unlisted` also means that the deletion is not done yet.
    fn confirm_removal(
        &self,
        agency: &AgencyId,
        position: Position,
        files: &[FileId],
    ) -> Vec<Reply> {
        let has_removal = self.index.reader().catalogue(agency).is_some_and(|catalogue| {
            let head = catalogue.head.as_ref();
            catalogue.is_checked() && head.is_some_and(|head| head.position() >= position)
        });

        // A node that blocks the publisher has none of its catalogue, and deletes all its files.
        let is_out = listings::is_out(&self.index, agency);
        let removals = self.index.reader().removals();
        // No later record of a suspended member arrives, so its catalogue here is the last word.
        let frozen = LazyCell::new(|| self.frozen_editions(agency));
        let is_unlisted_for_good = |file: &FileId| {
            frozen.as_ref().is_some_and(|(position, listed)| {
                !listed.contains(file) && removals.require_erased(agency, *position)
            })
        };

        let is_erased = |file: &FileId| {
            // A suspended member's signed removal arrives without its records.
            let is_signed = removals.is_removed(agency, file);
            let is_unknown = self.index.reader().catalogue(agency).is_none();
            let position = if is_out { Position::START } else { position };
            let is_replaced = || {
                (is_out && is_unknown)
                    || ((has_removal || is_out) && removals.require_erased(agency, position))
            };
            match removals.urgency_of(agency, file) {
                None => is_signed || is_replaced() || is_unlisted_for_good(file),
                // The day's rewrite may have come between the new record and the signed removal.
                // The position of an agency that is out says nothing about that.
                Some(Urgency::Routine) => !is_out && is_replaced(),
                Some(_) => false,
            }
        };

        // Another publisher of the same bytes, such as a successor, has the rows in its records too.
        let has_rows_elsewhere = |file: &FileId| {
            let mut others = removals.marked().into_keys().filter(|other| other != agency);
            let is_listed = self.state().planner.keys_of(*file).any(|key| key.agency != *agency);
            is_listed || others.any(|other| removals.urgency_of(&other, file).is_some())
        };

        listings::refresh_for_peer(self);
        // A download moves from there into its folder, so the downloads are read first.
        let Ok(partials) = self.storage.partials() else {
            return vec![Reply::Unlisted; files.len()];
        };
        let partials: BTreeSet<FileId> =
            partials.iter().filter(|(.., bytes)| *bytes > 0).map(|(_, key, _)| key.file).collect();

        let reply = |file: &FileId| {
            let listing = self.state().planner.listing(&FileKey { file: *file, agency: *agency });
            let places =
                Place::ALL.into_iter().filter(|place| self.files(*place).find(file).is_some());
            let places: Vec<Place> = places.collect();
            if listing.is_some() || partials.contains(file) || !is_erased(file) {
                Reply::Unlisted
            } else if places.is_empty() {
                if has_rows_elsewhere(file) { Reply::Kept } else { Reply::Removed }
            } else if places.iter().any(|place| self.may_serve(*place, file)) {
                Reply::Kept
            } else {
                Reply::Unlisted
            }
        };
        files.iter().map(reply).collect()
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
