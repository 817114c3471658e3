//! The dishonest agencies. Each follows one script from the first day to the last.

use super::{AGENCIES, DAY, Happening, Lie, MINUTE, Simulation};
use crate::file_replicas::Proof;
use crate::file_replicas::wire::{Challenge, Reply};
use crate::id::FileId;
use crate::limits::{CHALLENGES_MAX, REPLICAS_TARGET};
use crate::pieces::PieceQuestion;
use crate::time::Timestamp;

/// The part of a file that a dishonest node has.
#[derive(Debug, Clone, Copy)]
pub(super) enum Loot {
    /// All bytes, from this time on.
    Whole(Timestamp),
    /// Only the proof of this chunk.
    Chunk(u32),
    /// Nothing any more.
    Discarded,
}

/// The answer to a request for a piece or for the leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Served {
    Right,
    /// The right answer with one bit changed.
    Wrong,
    /// A prompt answer that the node lacks the file.
    Nothing,
    /// No answer before the timeout.
    Silence,
}

impl Simulation {
    /// Returns a liar's reply to a challenge, and whether it is the true proof.
    pub(super) fn reply_dishonestly(
        &mut self,
        node: usize,
        lie: Lie,
        challenge: &Challenge,
    ) -> (Reply, bool) {
        let Challenge { key, chunk, .. } = *challenge;
        if self.nodes[node].own.contains_key(&key.file) {
            return self.true_reply(challenge);
        }
        match lie {
            Lie::Forge => {
                self.tally.lie(lie);
                let proof = self.contents[&key.file].forged_proof(chunk);
                (proof.map_or(Reply::Absent, Reply::Proof), false)
            }
            Lie::Promise => {
                self.tally.lie(lie);
                (Reply::Fetching, false)
            }
            Lie::Push | Lie::Impersonate => (Reply::Absent, false),
            Lie::Replay | Lie::Corrupt | Lie::Stall | Lie::Discard => {
                self.reply_from_loot(node, lie, challenge)
            }
        }
    }

    /// Answers for a liar that really downloads the file when it is asked to.
    fn reply_from_loot(&mut self, node: usize, lie: Lie, challenge: &Challenge) -> (Reply, bool) {
        let Challenge { key, chunk, is_wanted } = *challenge;
        let loot = self.nodes[node].loot.get(&key.file).copied();
        match loot {
            Some(Loot::Whole(downloaded_at)) if self.now < downloaded_at => {
                (Reply::Fetching, false)
            }
            Some(Loot::Whole(_)) => {
                if lie == Lie::Replay {
                    self.nodes[node].loot.insert(key.file, Loot::Chunk(chunk));
                } else if lie == Lie::Discard {
                    self.tally.lie(lie);
                    self.nodes[node].loot.insert(key.file, Loot::Discarded);
                }
                self.true_reply(challenge)
            }
            Some(Loot::Chunk(kept_chunk)) => {
                self.tally.lie(lie);
                let (reply, is_proof) =
                    self.true_reply(&Challenge { chunk: kept_chunk, ..*challenge });
                (reply, is_proof && kept_chunk == chunk)
            }
            None | Some(Loot::Discarded) if is_wanted => {
                let has_source =
                    self.nodes.iter().any(|other| other.is_up && other.intact(&key.file).is_some());
                if has_source {
                    let delay = self.chance.below(MINUTE);
                    let downloaded_at = self.after(delay);
                    self.nodes[node].loot.insert(key.file, Loot::Whole(downloaded_at));
                }
                (Reply::Fetching, false)
            }
            None | Some(Loot::Discarded) => (Reply::Absent, false),
        }
    }

    pub(super) fn serve_dishonestly(
        &mut self,
        node: usize,
        lie: Lie,
        question: &PieceQuestion,
    ) -> Served {
        let (PieceQuestion::Leaves(file) | PieceQuestion::Piece(file, _)) = question;
        if self.nodes[node].own.contains_key(file) {
            return Served::Right;
        }

        // The true leaves earn a liar the requests for pieces.
        let is_bait = matches!(question, PieceQuestion::Leaves(_)) && self.chance.per_mille(700);
        match lie {
            Lie::Corrupt | Lie::Stall if is_bait => Served::Right,
            Lie::Corrupt => {
                self.tally.lie(lie);
                Served::Wrong
            }
            Lie::Stall => {
                self.tally.lie(lie);
                Served::Silence
            }
            Lie::Forge
            | Lie::Replay
            | Lie::Promise
            | Lie::Discard
            | Lie::Push
            | Lie::Impersonate => Served::Nothing,
        }
    }

    /// Returns whether a liar has enough of a file to pass audits that no protocol can fail.
    pub(super) fn passes_audits(&self, node: usize, file: &FileId) -> bool {
        let node = &self.nodes[node];
        match node.loot.get(file) {
            Some(Loot::Whole(_)) => matches!(node.lie, Some(Lie::Corrupt | Lie::Stall)),
            Some(Loot::Chunk(_)) => Proof::chunks(self.contents[file].length()) == 1,
            Some(Loot::Discarded) | None => false,
        }
    }

    /// Asks a node to hold every listed file. During chaos, a publisher also pushes its own files
    /// on several nodes, which obey it up to its share.
    pub(super) fn push(&mut self, node: usize) {
        self.schedule(DAY, Happening::Push { node });
        if !self.nodes[node].is_up {
            return;
        }

        let agency = self.nodes[node].agency;
        let (own_files, foreign_files): (Vec<_>, Vec<_>) =
            self.listed_files().into_iter().partition(|key| key.agency == agency);
        let own_rounds = if self.is_chaos() && !own_files.is_empty() { REPLICAS_TARGET } else { 0 };

        for keys in core::iter::repeat_n(&own_files, own_rounds).chain([&foreign_files]) {
            let victim = &self.nodes[self.chance.index(AGENCIES)];
            let victim_agency = victim.agency;
            let victim_id = victim.id;
            if victim.is_up && victim.is_honest() {
                let wanted = keys.iter().take(CHALLENGES_MAX);
                let wanted = wanted.map(|key| Challenge { key: *key, chunk: 0, is_wanted: true });
                self.tally.lie(Lie::Push);
                self.ask(node, victim_agency, &victim_id, wanted.collect());
            }
        }
    }
}
