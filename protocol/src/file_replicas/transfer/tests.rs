//! Runs transfers against scripted sources, in simulated time.

use std::collections::BTreeMap;

use super::*;

const PIECE: usize = 1024 * 1024;

/// How a source behaves.
#[derive(Debug, Clone, Copy)]
enum Peer {
    /// Sends each piece after a delay.
    Honest {
        delay_ms: u64,
    },
    Lacking,
    /// Never responds.
    Silent,
    /// Sends the piece hashes, and then never responds.
    Stalling,
    WrongHashes,
    WrongPieces,
    /// Sends only the piece hashes.
    OnlyHashes,
    /// Is unreachable between these times.
    Away {
        from_ms: u64,
        until_ms: u64,
    },
}

const FAST: Peer = Peer::Honest { delay_ms: 10 };

struct Download {
    content: Vec<u8>,
    leaves: Leaves,
    peers: Vec<Peer>,
    transfer: Transfer,
    elapsed_ms: u64,
    requests: Vec<(usize, PieceQuestion)>,
    /// The source of each accepted piece.
    delivered: BTreeMap<u32, usize>,
    liars: BTreeSet<usize>,
}

fn node(index: usize) -> NodeId {
    NodeId::from_bytes([u8::try_from(index).unwrap(); 32])
}

impl Download {
    fn new(length: usize, peers: &[Peer]) -> Self {
        Self::with_signed_size(length, length, peers)
    }

    /// Prepares the transfer of `length` bytes, whose publisher has signed the size as `signed`.
    fn with_signed_size(length: usize, signed: usize, peers: &[Peer]) -> Self {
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
        Self { content, leaves, peers, transfer, elapsed_ms: 0, requests, delivered, liars }
    }

    fn true_response(&self, question: PieceQuestion) -> Vec<u8> {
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
            (Peer::Honest { delay_ms }, PieceQuestion::Piece(..)) => Some(delay_ms),
            _ => Some(10),
        }
    }

    fn answer(&self, index: usize, question: PieceQuestion) -> Option<Vec<u8>> {
        let mut answer = self.true_response(question);
        match (self.peers[index], question) {
            (Peer::Lacking, _) | (Peer::OnlyHashes, PieceQuestion::Piece(..)) => return None,
            (Peer::Away { from_ms, until_ms }, _)
                if (from_ms..until_ms).contains(&self.elapsed_ms) =>
            {
                return None;
            }
            (Peer::WrongHashes, PieceQuestion::Leaves(_))
            | (Peer::WrongPieces, PieceQuestion::Piece(..)) => answer[0] ^= 1,
            _ => {}
        }
        Some(answer)
    }

    /// Runs to the end, and checks the limits on the way.
    fn run_to_the_end(&mut self) -> Progress {
        let mut due = BTreeMap::new();
        loop {
            for (to, question) in self.transfer.requests(Timestamp::from_millis(self.elapsed_ms)) {
                let index = usize::from(to.as_bytes()[0]);
                assert!(!self.liars.contains(&index), "a liar gets no request");
                if let PieceQuestion::Piece(_, number) = question {
                    assert!(number < self.transfer.first_missing + WINDOW_PIECES);
                }
                if let Some(delay) = self.delay(index, question) {
                    due.insert((self.elapsed_ms + delay, self.requests.len()), (index, question));
                }
                assert!(due.values().filter(|(to, _)| *to == index).count() <= IN_FLIGHT_MAX);
                self.requests.push((index, question));
            }
            if self.transfer.progress() != Progress::Running {
                return self.transfer.progress();
            }
            let wake = self.transfer.next_wake().expect("a running transfer has a timer");
            self.elapsed_ms = wake.as_millis();
            if let Some(next) = due.first_entry().filter(|next| next.key().0 <= self.elapsed_ms) {
                self.elapsed_ms = next.key().0;
                let (index, question) = next.remove();
                self.deliver(index, question);
            }
        }
    }

    fn deliver(&mut self, index: usize, question: PieceQuestion) {
        let answer = self.answer(index, question);
        let now = Timestamp::from_millis(self.elapsed_ms);
        match self.transfer.on_answer(node(index), &question, answer.as_deref(), now) {
            Received::Piece(number) => {
                assert!(
                    answer == Some(self.true_response(question)),
                    "only true bytes are accepted"
                );
                assert_eq!(self.delivered.insert(number, index), None, "and only once");
            }
            Received::Wrong => {
                self.liars.insert(index);
            }
            Received::Leaves | Received::Nothing => {}
        }
    }

    /// Passes the transfer a piece that an earlier attempt has left on the disk.
    fn resume_with_piece(&mut self, number: u32, bytes: &[u8]) {
        let verifier = self.transfer.verifier();
        self.transfer.resume(verifier.check(&self.question_for_piece(number), Some(bytes)));
    }

    fn question_for_piece(&self, number: u32) -> PieceQuestion {
        PieceQuestion::Piece(self.transfer.verifier.file, number)
    }

    fn true_piece(&self, number: u32) -> Vec<u8> {
        self.true_response(self.question_for_piece(number))
    }

    fn pieces_from_source(&self, index: usize) -> usize {
        self.delivered.values().filter(|from| **from == index).count()
    }

    fn requests_to_source(&self, index: usize) -> usize {
        self.requests.iter().filter(|(to, _)| *to == index).count()
    }
}

#[test]
fn files_of_any_length_arrive_with_their_piece_hashes() {
    for length in [0, 1, PIECE, PIECE + 1, 3 * PIECE + 5] {
        let mut download = Download::new(length, &[FAST]);

        let progress = download.run_to_the_end();

        assert_eq!(progress, Progress::Complete);
        assert_eq!(download.transfer.verified_bytes(), u64::try_from(length).unwrap());
        assert_eq!(download.transfer.leaves(), Some(&download.leaves));
        assert_eq!(download.transfer.next_wake(), None);
    }
}

#[test]
fn holders_share_the_work_and_unlikely_sources_are_left_alone() {
    let mut peers = vec![Peer::Honest { delay_ms: 100 }; 3];
    peers.resize(100, Peer::Lacking);
    let pieces = 48;
    let mut download = Download::new(pieces * PIECE, &peers);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    for holder in 0..3 {
        assert!(download.pieces_from_source(holder) >= pieces / 4, "{:?}", download.delivered);
    }
    // Each piece is requested once, and each of the likely sources gets one probe.
    assert_eq!(download.requests.len(), pieces + LIKELY_SOURCES);
}

#[test]
fn one_honest_holder_behind_a_hundred_bad_ones_is_enough() {
    use Peer::{Lacking, OnlyHashes, Silent, Stalling, WrongHashes, WrongPieces};
    let bad_kinds = [Lacking, Silent, Stalling, WrongHashes, WrongPieces, OnlyHashes];
    let mut crowds: Vec<Vec<Peer>> = bad_kinds.iter().map(|kind| vec![*kind; 100]).collect();
    let mixed_crowd = bad_kinds.into_iter().cycle().take(100).collect();
    crowds.push(mixed_crowd);

    for mut peers in crowds {
        peers.push(FAST);
        for length in [100, 2 * PIECE + 1] {
            let progress = Download::new(length, &peers).run_to_the_end();
            assert_eq!(progress, Progress::Complete, "{:?}", &peers[..2]);
        }
    }
}

#[test]
fn a_transfer_fails_only_after_every_source_was_tried() {
    let bad = [Peer::Lacking, Peer::Silent, Peer::Stalling, Peer::WrongPieces, Peer::OnlyHashes];
    let peers = bad.repeat(10);
    let mut download = Download::new(2 * PIECE, &peers);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Failed);
    for source in 0..peers.len() {
        assert!(download.requests_to_source(source) > 0, "source {source}");
    }
}

#[test]
fn a_transfer_without_sources_fails() {
    assert_eq!(Download::new(1, &[]).run_to_the_end(), Progress::Failed);
}

#[test]
fn a_transfer_fails_quickly_if_no_source_has_the_file() {
    let mut download = Download::new(1, &[Peer::Lacking; 200]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Failed);
    assert!(download.elapsed_ms < 500, "{} ms", download.elapsed_ms);
}

#[test]
fn liars_are_reported_and_dropped() {
    let mut download = Download::new(8 * PIECE, &[Peer::WrongPieces, Peer::WrongHashes, FAST]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    assert_eq!(download.liars, BTreeSet::from([0, 1]));
    assert_eq!(download.pieces_from_source(2), 8);
}

#[test]
fn a_forged_hash_of_a_single_piece_is_not_kept() {
    // The source sends a wrong hash, but the right bytes, which match the id of the file.
    let mut download = Download::new(100, &[Peer::WrongHashes]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    assert_eq!(download.transfer.leaves(), Some(&download.leaves));
}

#[test]
fn a_wrong_signed_size_fails_without_blaming_the_holder() {
    for (true_size, signed_size) in [
        (100, 99),
        (100, 101),
        (100, 2 * PIECE),
        (2 * PIECE, PIECE),
        (2 * PIECE, 2 * PIECE - 1),
        (3 * PIECE, 2 * PIECE),
    ] {
        let mut download = Download::with_signed_size(true_size, signed_size, &[FAST]);

        let progress = download.run_to_the_end();

        assert_eq!(progress, Progress::Failed, "{true_size} as {signed_size}");
        assert_eq!(download.liars, BTreeSet::new(), "{true_size} as {signed_size}");
    }
}

#[test]
fn the_work_of_a_slow_or_stalling_source_goes_to_another() {
    for slow in [Peer::Honest { delay_ms: 1_500 }, Peer::Stalling] {
        let mut download = Download::new(48 * PIECE, &[slow, FAST]);

        let progress = download.run_to_the_end();

        assert_eq!(progress, Progress::Complete);
        assert_eq!(download.requests_to_source(0), 3, "a probe and its first two pieces");
        assert_eq!(download.pieces_from_source(1), 48);
        assert!(download.elapsed_ms < 500, "{} ms", download.elapsed_ms);
    }
}

#[test]
fn a_slow_source_is_kept_if_it_is_the_only_one() {
    let slow = Peer::Honest { delay_ms: 20_000 };
    let mut download = Download::new(4 * PIECE, &[slow, Peer::Lacking]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    assert_eq!(download.requests_to_source(0), 5, "one probe and four pieces");
}

#[test]
fn a_slow_source_takes_over_when_the_fast_one_leaves() {
    let slow = Peer::Honest { delay_ms: 1_500 };
    let fast_until_it_leaves = Peer::Away { from_ms: 275, until_ms: u64::MAX };
    let mut download = Download::new(48 * PIECE, &[slow, fast_until_it_leaves]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    assert!(download.pieces_from_source(0) > 2, "{:?}", download.delivered);
    assert!(download.pieces_from_source(1) > 2, "{:?}", download.delivered);
}

#[test]
fn a_transfer_outlasts_a_short_interruption() {
    let mut download = Download::new(8 * PIECE, &[Peer::Away { from_ms: 25, until_ms: 3_000 }]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Complete);
    assert!(download.elapsed_ms > 3_000);
}

#[test]
fn a_failed_transfer_keeps_the_pieces_that_arrived() {
    // The probe takes 10 ms, and two pieces arrive 10 ms later.
    let mut download = Download::new(8 * PIECE, &[Peer::Away { from_ms: 25, until_ms: u64::MAX }]);

    let progress = download.run_to_the_end();

    assert_eq!(progress, Progress::Failed);
    assert_eq!(download.transfer.verified_bytes(), 2 * PIECE_BYTES);
}

#[test]
fn only_verified_pieces_of_an_earlier_attempt_are_resumed() {
    let mut download = Download::new(4 * PIECE, &[FAST]);
    let (_, probe_for_hashes) = download.transfer.requests(Timestamp::default())[0];
    download.deliver(0, probe_for_hashes);

    let damaged = vec![0; PIECE];
    download.resume_with_piece(0, &download.true_piece(0));
    download.resume_with_piece(1, &damaged);
    download.resume_with_piece(2, &download.true_piece(2));
    assert_eq!(download.transfer.verified_bytes(), PIECE_BYTES, "it counts up to the first gap");

    let progress = download.run_to_the_end();
    assert_eq!(progress, Progress::Complete);
    let downloaded_pieces: Vec<u32> = download.delivered.into_keys().collect();
    assert_eq!(downloaded_pieces, [1, 3]);
}

#[test]
fn a_limit_holds_back_pieces_but_not_probes() {
    let mut download = Download::new(4 * PIECE, &[FAST]);
    let now = Timestamp::default();
    let [no_pieces, one_piece] = [0, 1];

    let (_, probe) = download.transfer.limited_requests(no_pieces, now)[0];
    download.deliver(0, probe);

    let held_back = download.transfer.limited_requests(no_pieces, now);
    assert_eq!(held_back, []);

    let allowed = download.transfer.limited_requests(one_piece, now);
    assert_eq!(allowed, [(node(0), download.question_for_piece(0))]);
}
