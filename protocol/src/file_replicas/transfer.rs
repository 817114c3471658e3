//! The download of one file from several nodes at once, as a state machine without I/O.
//!
//! Each source is first probed with a request for the piece hashes. Those that have them are
//! holders, and share the requests for pieces. A piece that is overdue is requested from another
//! holder as well, and the loser of that race is then used only as a reserve.
//!
//! Invariants:
//! - A piece counts only if it matches the signed hash and has its length under the signed size.
//! - A source that sends wrong bytes gets no further request.
//! - A transfer fails only after every source was tried, so one honest holder is enough.

use core::time::Duration;
use std::collections::BTreeSet;

use crate::id::{FileId, NodeId};
use crate::pieces::{self, Leaves, PIECE_BYTES, PIECES_MAX, PieceQuestion};
use crate::time::Timestamp;

mod source;
#[cfg(test)]
mod tests;
mod verifier;

use source::{Source, State};
use verifier::Verdict;
pub use verifier::{Checked, Verifier};

/// The maximum number of requests in flight to one node. A connection carries eight streams of the
/// file protocol.
pub const IN_FLIGHT_MAX: usize = 6;

/// How far beyond the first missing piece requests may go. This bounds the pieces in memory, and
/// prioritises the start of the file for clients that read it while it arrives.
pub const WINDOW_PIECES: u32 = 32;

/// The number of probes that start together at first: the publisher and the best-placed holders.
const PROBES_AT_FIRST: usize = 3;

/// The number of probes that start together once many have found nothing.
const PROBES_AT_ONCE_MAX: usize = 16;

/// The maximum number of unanswered probes, each of which may be a connection attempt.
const PROBES_PENDING_MAX: usize = 64;

/// How long a probe delays the next ones.
const PROBE_PATIENCE: Duration = Duration::from_secs(1);

/// The number of holders that a transfer looks for: the publisher and three replicas.
const HOLDERS_WANTED: usize = 4;

/// The number of sources among which it looks for them. Later ones are probed only if these fail.
const LIKELY_SOURCES: usize = 8;

/// The pause before all sources are tried again, after an interruption.
const ROUND_PAUSE: Duration = Duration::from_secs(2);

/// The effect of a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Received {
    /// The source has the right piece hashes.
    Leaves,
    /// A verified piece that was missing. The caller stores it.
    Piece(u32),
    /// Nothing new: the source lacks the file, or the piece has arrived already.
    Nothing,
    /// Bytes that contradict the signed hash. The source is dropped.
    Wrong,
}

/// The state of a transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Progress {
    /// Pieces are missing, and a source may still deliver them.
    Running,
    /// Every piece has been verified.
    Complete,
    /// No source delivers the missing pieces.
    Failed,
}

/// A bug that the simulator plants, to show that its checks find it.
#[cfg(feature = "sim")]
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Flaw {
    /// The first wrong response ends the transfer.
    GivesUpOnLiar,
    /// Any bytes are accepted as a piece.
    SkipsVerification,
}

/// The download of one file.
///
/// Call [`Self::requests`] at the start, after every response and at [`Self::next_wake`].
#[derive(Debug)]
pub struct Transfer {
    verifier: Verifier,
    sources: Vec<Source>,
    count: u32,
    first_missing: u32,
    /// The verified pieces after the first missing one.
    ahead: BTreeSet<u32>,
    /// Whether a piece has arrived since all sources were last untried.
    has_advanced: bool,
    paused_until: Timestamp,
    probed_at: Timestamp,
    now: Timestamp,
    #[cfg(feature = "sim")]
    gives_up_on_liar: bool,
}

/// The key of a pending request for the piece hashes, where other requests have a piece's number.
const PROBE: Option<u32> = None;

impl Transfer {
    /// Starts the download of a file with a signed hash and size. The likeliest sources come first.
    pub fn new(file: FileId, bytes: u64, mut sources: Vec<NodeId>, now: Timestamp) -> Self {
        let count = pieces::count(bytes);
        let mut seen = BTreeSet::new();
        sources.retain(|node| seen.insert(*node));
        if count > PIECES_MAX {
            // Without sources, the transfer of a file that is too large fails at once.
            sources.clear();
        }
        Self {
            verifier: Verifier::new(file, bytes),
            sources: sources.into_iter().map(Source::new).collect(),
            count: u32::try_from(count).unwrap_or(u32::MAX),
            first_missing: 0,
            ahead: BTreeSet::new(),
            has_advanced: false,
            paused_until: now,
            probed_at: now,
            now,
            #[cfg(feature = "sim")]
            gives_up_on_liar: false,
        }
    }

    /// Plants a bug.
    #[cfg(feature = "sim")]
    pub fn plant(&mut self, flaw: Flaw) {
        match flaw {
            Flaw::GivesUpOnLiar => self.gives_up_on_liar = true,
            Flaw::SkipsVerification => self.verifier.accepts_anything = true,
        }
    }

    /// Returns the state of the transfer.
    pub fn progress(&self) -> Progress {
        if self.first_missing == self.count {
            return Progress::Complete;
        }
        #[cfg(feature = "sim")]
        if self.gives_up_on_liar && self.sources.iter().any(|source| source.state == State::Liar) {
            return Progress::Failed;
        }
        // The spent sources get another round if this one has brought any piece.
        let has_next_round =
            self.has_advanced && self.sources.iter().any(|source| source.state == State::Spent);
        if self.is_exhausted() && !has_next_round { Progress::Failed } else { Progress::Running }
    }

    /// Returns the length of the verified start of the file.
    pub fn verified_bytes(&self) -> u64 {
        (u64::from(self.first_missing) * PIECE_BYTES).min(self.verifier.bytes)
    }

    /// Returns the verified piece hashes. Those of a file of one piece are known when it is whole.
    pub fn leaves(&self) -> Option<&Leaves> {
        self.verifier.leaves.as_deref()
    }

    /// Returns a verifier for the requests made so far, so that another thread can do the hashing.
    pub fn verifier(&self) -> Verifier {
        self.verifier.clone()
    }

    /// Returns the requests to send now.
    pub fn requests(&mut self, now: Timestamp) -> Vec<(NodeId, PieceQuestion)> {
        self.limited_requests(usize::MAX, now)
    }

    /// Like [`Self::requests`], but for at most `pieces_max` pieces. The caller decides when to
    /// call again for the others.
    pub fn limited_requests(
        &mut self,
        pieces_max: usize,
        now: Timestamp,
    ) -> Vec<(NodeId, PieceQuestion)> {
        self.now = now;
        self.sources.iter_mut().for_each(|source| source.expire(now));
        if self.progress() != Progress::Running {
            return Vec::new();
        }

        if self.is_exhausted() {
            // A broken connection must not discard the pieces that have arrived.
            for source in self.sources.iter_mut().filter(|source| source.state == State::Spent) {
                *source = Source::new(source.node);
            }
            self.has_advanced = false;
            self.paused_until = now.after(ROUND_PAUSE);
        }
        if now < self.paused_until {
            return Vec::new();
        }

        let mut requests = self.request_pieces(pieces_max);
        requests.extend(self.probe());
        requests
    }

    /// Returns when [`Self::requests`] may have more to send without any response.
    pub fn next_wake(&self) -> Option<Timestamp> {
        if self.progress() != Progress::Running {
            return None;
        }

        // A pending request can become overdue for any holder, slow, or timed out.
        let patiences = self.holders().map(Source::patience);
        let waits: BTreeSet<Duration> =
            patiences.chain([PROBE_PATIENCE, source::SLOW_FROM, source::TIMEOUT]).collect();
        let send_times = self.sources.iter().flat_map(|source| source.pending.values());
        let request_deadlines =
            send_times.flat_map(|sent_at| waits.iter().map(|wait| sent_at.after(*wait)));

        let rest_ends = self.holders().map(|holder| holder.rests_until);
        let next_slow_probe = self.probed_at.after(source::SLOW_FROM);
        let deadlines =
            request_deadlines.chain(rest_ends).chain([self.paused_until, next_slow_probe]);
        deadlines.filter(|deadline| *deadline > self.now).min()
    }

    /// Verifies and handles a response. `None`: the node lacks the file, or was not reached.
    pub fn on_answer(
        &mut self,
        node: NodeId,
        question: &PieceQuestion,
        answer: Option<&[u8]>,
        now: Timestamp,
    ) -> Received {
        let checked = self.verifier.check(question, answer);
        self.on_checked(node, checked, now)
    }

    /// Handles a response that [`Self::verifier`] has checked.
    pub fn on_checked(&mut self, node: NodeId, checked: Checked, now: Timestamp) -> Received {
        let Some(source) = self.sources.iter_mut().find(|source| source.node == node) else {
            return Received::Nothing;
        };

        let sent_at = source.pending.remove(&checked.piece);
        match checked.verdict {
            Verdict::Wrong => {
                source.retire(State::Liar);
                Received::Wrong
            }
            Verdict::Absent => {
                if sent_at.is_some() {
                    source.fail(now);
                }
                Received::Nothing
            }
            Verdict::Leaves(leaves) => {
                if source.state != State::Liar {
                    source.state = State::Holder;
                }
                self.verifier.learn(leaves);
                Received::Leaves
            }
            Verdict::Piece(number, leaves) => {
                if let Some(sent_at) = sent_at {
                    source.succeed(now.since(sent_at));
                }
                self.verifier.learn(leaves);
                if !self.insert(number) {
                    return Received::Nothing;
                }
                self.has_advanced = true;
                if let Some(sent_at) = sent_at {
                    self.settle_race(node, number, sent_at);
                }
                Received::Piece(number)
            }
        }
    }

    /// Counts a piece from an earlier attempt, if [`Self::verifier`] found it valid. Pieces of a
    /// longer file can be checked once the first [`Received::Leaves`] has arrived.
    pub fn resume(&mut self, checked: Checked) {
        if let Verdict::Piece(number, leaves) = checked.verdict {
            self.verifier.learn(leaves);
            self.insert(number);
        }
    }

    fn is_exhausted(&self) -> bool {
        self.sources.iter().all(|source| matches!(source.state, State::Spent | State::Liar))
    }

    fn holders(&self) -> impl Iterator<Item = &Source> {
        self.sources.iter().filter(|source| source.state == State::Holder)
    }

    /// Records a verified piece, and returns whether it was missing.
    fn insert(&mut self, number: u32) -> bool {
        let is_new = number >= self.first_missing && self.ahead.insert(number);
        while self.ahead.remove(&self.first_missing) {
            self.first_missing += 1;
        }
        is_new
    }

    /// Demotes to reserves the holders that got the request before `winner` and have not responded.
    fn settle_race(&mut self, winner: NodeId, number: u32, winner_asked_at: Timestamp) {
        let mut has_overtaken = false;
        for source in &mut self.sources {
            if source.pending.get(&Some(number)).is_some_and(|asked_at| *asked_at < winner_asked_at)
            {
                source.is_reserve = true;
                has_overtaken = true;
            }
        }
        if has_overtaken
            && let Some(source) = self.sources.iter_mut().find(|source| source.node == winner)
        {
            source.is_reserve = false;
        }
    }

    /// Assigns missing and overdue pieces, the earliest first, each to the least busy holder.
    fn request_pieces(&mut self, pieces_max: usize) -> Vec<(NodeId, PieceQuestion)> {
        let now = self.now;
        let mut requests = Vec::new();
        let mut holders: Vec<_> =
            self.sources.iter_mut().filter(|source| source.state == State::Holder).collect();
        // A reserve is a holder that another has overtaken. It gets new pieces only if every holder
        // is a reserve or is resting after a failure.
        let needs_reserves =
            holders.iter().all(|holder| holder.is_reserve || holder.rests_until > now);
        let window_end = self.first_missing.saturating_add(WINDOW_PIECES).min(self.count);

        for number in (self.first_missing..window_end).filter(|number| !self.ahead.contains(number))
        {
            if requests.len() == pieces_max {
                break;
            }
            let piece = Some(number);
            let last_sent =
                holders.iter().filter_map(|holder| holder.pending.get(&piece)).max().copied();
            let may_take = |holder: &Source| match last_sent {
                None => needs_reserves || !holder.is_reserve,
                // A piece that is overdue at one holder is also requested from another.
                Some(sent_at) => {
                    now.since(sent_at) >= holder.patience() && !holder.pending.contains_key(&piece)
                }
            };

            let free = holders.iter_mut().filter(|holder| holder.has_room(now) && may_take(holder));
            let least_busy = free.min_by_key(|holder| (holder.is_reserve, holder.pending.len()));
            if let Some(holder) = least_busy {
                holder.pending.insert(piece, now);
                requests.push((holder.node, PieceQuestion::Piece(self.verifier.file, number)));
            }
        }
        requests
    }

    /// Requests the piece hashes from untried sources, which shows whether they have the file.
    fn probe(&mut self) -> Vec<(NodeId, PieceQuestion)> {
        let wanted = self.probes_wanted();
        let mut requests = Vec::new();
        for source in
            self.sources.iter_mut().filter(|source| source.state == State::Untried).take(wanted)
        {
            source.state = State::Probed;
            source.pending.insert(PROBE, self.now);
            self.probed_at = self.now;
            requests.push((source.node, PieceQuestion::Leaves(self.verifier.file)));
        }
        requests
    }

    /// Returns how many more sources to probe now.
    fn probes_wanted(&self) -> usize {
        let now = self.now;
        let probe_times = || self.sources.iter().filter_map(|source| source.pending.get(&PROBE));
        let recent_probes =
            probe_times().filter(|sent_at| now.since(**sent_at) < PROBE_PATIENCE).count();
        let tried = self.sources.iter().filter(|source| source.state != State::Untried).count();

        let wanted = if self.holders().all(|holder| holder.is_doubtful(now)) {
            // There is no reliable holder yet, so the search widens as more sources are tried.
            let at_once = (PROBES_AT_FIRST + tried / 2).min(PROBES_AT_ONCE_MAX);
            at_once.saturating_sub(recent_probes)
        } else if self.holders().all(|holder| holder.is_slow(now)) {
            // The slow link may be this node's own, so the search continues at a slow pace.
            usize::from(now.since(self.probed_at) >= source::SLOW_FROM)
        } else if self.count > 1 {
            // A file of several pieces is faster from several holders, if the likely sources have it.
            let lacking_holders =
                HOLDERS_WANTED.saturating_sub(self.holders().count() + recent_probes);
            lacking_holders.min(LIKELY_SOURCES.saturating_sub(tried))
        } else {
            0
        };
        wanted.min(PROBES_PENDING_MAX.saturating_sub(probe_times().count()))
    }
}
