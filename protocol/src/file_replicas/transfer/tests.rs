//! Runs transfers against scripted sources, in simulated time.

use std::collections::BTreeMap;

use super::*;

const PIECE: usize = 1024 * 1024;

/// How a source behaves. Times are in milliseconds.
#[derive(Debug, Clone, Copy)]
enum Peer {
    /// Sends each piece after this time.
    Honest(u64),
    Lacking,
    /// Never responds.
    Silent,
    /// Sends the piece hashes, and then never responds.
    Stalling,
    WrongLeaves,
    WrongPieces,
    /// Sends only the piece hashes.
    Boasting,
    /// Is unreachable between these times.
    Away(u64, u64),
}

struct Run {
    content: Vec<u8>,
    leaves: Leaves,
    peers: Vec<Peer>,
    transfer: Transfer,
    now: u64,
    requests: Vec<(usize, PieceQuestion)>,
    /// The source of each accepted piece.
    delivered: BTreeMap<u32, usize>,
    liars: BTreeSet<usize>,
}

fn node(index: usize) -> NodeId {
    NodeId::from_bytes([u8::try_from(index).unwrap(); 32])
}

impl Run {
    fn new(length: usize, peers: &[Peer]) -> Self {
        Self::signed_as(length, length, peers)
    }

    /// Prepares the transfer of `length` bytes, whose publisher has signed the size as `signed`.
    fn signed_as(length: usize, signed: usize, peers: &[Peer]) -> Self {
        let mut content = vec![0; length];
        blake3::Hasher::new().finalize_xof().fill(&mut content);
        let mut leaves = Leaves::default();
        content.chunks(PIECE).for_each(|piece| leaves.push(piece));
        if content.is_empty() {
            leaves.push(&[]);
        }
        let file = FileId::from_bytes(*blake3::hash(&content).as_bytes());
        let bytes = u64::try_from(signed).unwrap();
        let sources = (0..peers.len()).map(node);
        let transfer = Transfer::new(file, bytes, sources.collect(), Timestamp::default());
        let (requests, delivered, liars) = Default::default();
        let peers = peers.to_vec();
        Self { content, leaves, peers, transfer, now: 0, requests, delivered, liars }
    }

    fn truth(&self, question: PieceQuestion) -> Vec<u8> {
        match question {
            PieceQuestion::Leaves(_) => self.leaves.bytes(),
            PieceQuestion::Piece(_, number) => {
                let mut pieces = self.content.chunks(PIECE);
                pieces.nth(usize::try_from(number).unwrap()).unwrap_or_default().to_vec()
            }
        }
    }

    /// Returns the milliseconds until a source responds, or `None` if it never does.
    fn delay(&self, index: usize, question: PieceQuestion) -> Option<u64> {
        match (self.peers[index], question) {
            (Peer::Silent, _) | (Peer::Stalling, PieceQuestion::Piece(..)) => None,
            (Peer::Honest(delay), PieceQuestion::Piece(..)) => Some(delay),
            _ => Some(10),
        }
    }

    fn answer(&self, index: usize, question: PieceQuestion) -> Option<Vec<u8>> {
        let mut answer = self.truth(question);
        match (self.peers[index], question) {
            (Peer::Lacking, _) | (Peer::Boasting, PieceQuestion::Piece(..)) => return None,
            (Peer::Away(from, to), _) if (from..to).contains(&self.now) => return None,
            (Peer::WrongLeaves, PieceQuestion::Leaves(_))
            | (Peer::WrongPieces, PieceQuestion::Piece(..)) => answer[0] ^= 1,
            _ => {}
        }
        Some(answer)
    }

    /// Runs to the end, and checks the limits on the way.
    fn finish(&mut self) -> Progress {
        let mut due = BTreeMap::new();
        loop {
            for (to, question) in self.transfer.requests(Timestamp::from_millis(self.now)) {
                let index = usize::from(to.as_bytes()[0]);
                assert!(!self.liars.contains(&index), "a liar gets no request");
                if let PieceQuestion::Piece(_, number) = question {
                    assert!(number < self.transfer.first_missing + WINDOW_PIECES);
                }
                if let Some(delay) = self.delay(index, question) {
                    due.insert((self.now + delay, self.requests.len()), (index, question));
                }
                assert!(due.values().filter(|(to, _)| *to == index).count() <= IN_FLIGHT_MAX);
                self.requests.push((index, question));
            }
            if self.transfer.progress() != Progress::Running {
                return self.transfer.progress();
            }
            let wake = self.transfer.next_wake().expect("a running transfer has a timer");
            self.now = wake.as_millis();
            if let Some(next) = due.first_entry().filter(|next| next.key().0 <= self.now) {
                self.now = next.key().0;
                let (index, question) = next.remove();
                self.deliver(index, question);
            }
        }
    }

    fn deliver(&mut self, index: usize, question: PieceQuestion) {
        let answer = self.answer(index, question);
        let now = Timestamp::from_millis(self.now);
        match self.transfer.on_answer(node(index), &question, answer.as_deref(), now) {
            Received::Piece(number) => {
                assert!(answer == Some(self.truth(question)), "only true bytes are accepted");
                assert_eq!(self.delivered.insert(number, index), None, "and only once");
            }
            Received::Wrong => {
                self.liars.insert(index);
            }
            Received::Leaves | Received::Nothing => {}
        }
    }

    fn pieces_from(&self, index: usize) -> usize {
        self.delivered.values().filter(|from| **from == index).count()
    }

    fn requests_to(&self, index: usize) -> usize {
        self.requests.iter().filter(|(to, _)| *to == index).count()
    }
}

#[test]
fn files_of_any_length_arrive_with_their_piece_hashes() {
    for length in [0, 1, PIECE, PIECE + 1, 3 * PIECE + 5] {
        let mut run = Run::new(length, &[Peer::Honest(10)]);
        assert_eq!(run.finish(), Progress::Complete);
        assert_eq!(run.transfer.verified_bytes(), u64::try_from(length).unwrap());
        assert_eq!(run.transfer.leaves(), Some(&run.leaves));
        assert_eq!(run.transfer.next_wake(), None);
    }
}

#[test]
fn holders_share_the_work_and_unlikely_sources_are_left_alone() {
    let mut peers = vec![Peer::Honest(100); 3];
    peers.resize(100, Peer::Lacking);
    let mut run = Run::new(48 * PIECE, &peers);
    assert_eq!(run.finish(), Progress::Complete);
    assert!((0..3).all(|index| run.pieces_from(index) >= 12), "{:?}", run.delivered);
    // Besides the pieces, each of the likely sources gets one probe.
    assert_eq!(run.requests.len(), 48 + LIKELY_SOURCES, "no piece is requested twice");
}

#[test]
fn one_honest_holder_behind_a_hundred_bad_ones_is_enough() {
    use Peer::{Boasting, Lacking, Silent, Stalling, WrongLeaves, WrongPieces};
    let bad = [Lacking, Silent, Stalling, WrongLeaves, WrongPieces, Boasting];
    for length in [100, 2 * PIECE + 1] {
        let mixed = bad.into_iter().cycle().take(100).collect();
        for mut peers in bad.map(|peer| vec![peer; 100]).into_iter().chain([mixed]) {
            peers.push(Peer::Honest(10));
            let mut run = Run::new(length, &peers);
            assert_eq!(run.finish(), Progress::Complete, "{:?}", &peers[..2]);
        }
    }
}

#[test]
fn a_transfer_fails_only_after_every_source_was_tried() {
    let bad = [Peer::Lacking, Peer::Silent, Peer::Stalling, Peer::WrongPieces, Peer::Boasting];
    let mut run = Run::new(2 * PIECE, &bad.repeat(10));
    assert_eq!(run.finish(), Progress::Failed);
    assert!((0..50).all(|index| run.requests_to(index) > 0));

    assert_eq!(Run::new(1, &[]).finish(), Progress::Failed);
    let mut run = Run::new(1, &[Peer::Lacking; 200]);
    assert_eq!(run.finish(), Progress::Failed);
    assert!(run.now < 500, "{} ms", run.now);
}

#[test]
fn liars_are_reported_and_dropped() {
    let mut run = Run::new(8 * PIECE, &[Peer::WrongPieces, Peer::WrongLeaves, Peer::Honest(10)]);
    assert_eq!(run.finish(), Progress::Complete);
    assert_eq!(run.liars, BTreeSet::from([0, 1]));
    assert_eq!(run.pieces_from(2), 8);
}

#[test]
fn a_forged_hash_of_a_single_piece_is_not_kept() {
    // The source sends a wrong hash, but the right bytes, which match the id of the file.
    let mut run = Run::new(100, &[Peer::WrongLeaves]);
    assert_eq!(run.finish(), Progress::Complete);
    assert_eq!(run.transfer.leaves(), Some(&run.leaves));
}

#[test]
fn a_wrong_signed_size_fails_without_blaming_the_holder() {
    let two = 2 * PIECE;
    let three = 3 * PIECE;
    let sizes = [(100, 99), (100, 101), (100, two), (two, PIECE), (two, two - 1), (three, two)];
    for (length, signed) in sizes {
        let mut run = Run::signed_as(length, signed, &[Peer::Honest(10)]);
        assert_eq!(run.finish(), Progress::Failed, "{length} as {signed}");
        assert_eq!(run.liars, BTreeSet::new(), "{length} as {signed}");
    }
}

#[test]
fn the_work_of_a_slow_or_stalling_source_goes_to_another() {
    for slow in [Peer::Honest(1_500), Peer::Stalling] {
        let mut run = Run::new(48 * PIECE, &[slow, Peer::Honest(10)]);
        assert_eq!(run.finish(), Progress::Complete);
        assert_eq!(run.pieces_from(1), 48);
        assert_eq!(run.requests_to(0), 3, "a probe and its first two pieces");
        assert!(run.now < 500, "{} ms", run.now);
    }
}

#[test]
fn a_slow_source_is_kept_if_it_is_the_only_one() {
    let mut run = Run::new(4 * PIECE, &[Peer::Honest(20_000), Peer::Lacking]);
    assert_eq!(run.finish(), Progress::Complete);
    // The requests are one probe and four pieces.
    assert_eq!(run.requests_to(0), 5);
}

#[test]
fn a_reserve_takes_over_when_the_fast_source_leaves() {
    let mut run = Run::new(48 * PIECE, &[Peer::Honest(1_500), Peer::Away(275, u64::MAX)]);
    assert_eq!(run.finish(), Progress::Complete);
    assert!(run.pieces_from(0) > 2 && run.pieces_from(1) > 2, "{:?}", run.delivered);
}

#[test]
fn a_short_interruption_keeps_the_pieces() {
    let mut run = Run::new(8 * PIECE, &[Peer::Away(25, 3_000)]);
    assert_eq!(run.finish(), Progress::Complete);
    assert!(run.now > 3_000);

    // The source never returns. Two pieces arrive before it leaves.
    let mut run = Run::new(8 * PIECE, &[Peer::Away(25, u64::MAX)]);
    assert_eq!(run.finish(), Progress::Failed);
    assert_eq!(run.transfer.verified_bytes(), 2 * PIECE_BYTES);
}

#[test]
fn only_verified_pieces_of_an_earlier_attempt_are_resumed() {
    let mut run = Run::new(4 * PIECE, &[Peer::Honest(10)]);
    let (_, probe) = run.transfer.requests(Timestamp::default())[0];
    run.deliver(0, probe);
    let verifier = run.transfer.verifier();
    for (number, is_intact) in [(0, true), (1, false), (2, true)] {
        let question = PieceQuestion::Piece(verifier.file, number);
        let piece = if is_intact { run.truth(question) } else { vec![0; PIECE] };
        run.transfer.resume(verifier.check(&question, Some(&piece)));
    }
    // Only the bytes before the first missing piece are counted.
    assert_eq!(run.transfer.verified_bytes(), PIECE_BYTES);
    assert_eq!(run.finish(), Progress::Complete);
    assert_eq!(run.delivered.into_keys().collect::<Vec<_>>(), [1, 3]);
}

#[test]
fn a_limit_holds_back_pieces_but_not_probes() {
    let mut run = Run::new(4 * PIECE, &[Peer::Honest(10)]);
    let now = Timestamp::default();
    let (_, probe) = run.transfer.limited_requests(0, now)[0];
    run.deliver(0, probe);
    assert_eq!(run.transfer.limited_requests(0, now), []);
    let first = PieceQuestion::Piece(run.transfer.verifier.file, 0);
    assert_eq!(run.transfer.limited_requests(1, now), [(node(0), first)]);
}
