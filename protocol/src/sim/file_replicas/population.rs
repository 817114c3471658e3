//! The agencies and files that a run starts with.
//!
//! A file has a few KiB, and takes 12 or 16 KiB of room. Most rooms have space for a few replicas
//! and no small copy, and some for a few small copies, so that every limit is reached. One run in
//! eight also has a file of several pieces.

use core::time::Duration;
use std::rc::Rc;

use super::chance::Chance;
use super::content::Content;
use super::node::Node;
use super::{AGENCIES, DAY, HOUR, Happening, Lie, MINUTE, Simulation};
use crate::file_replicas::{Rules, Timing};
use crate::id::FileId;
use crate::pieces::PIECE_BYTES;

const KIB: u64 = 1024;

/// A room in which every file fits.
const ROOMY_BYTES: u64 = 64 * KIB * KIB;

/// The number of agencies that join during the run.
const NEWCOMERS: usize = 3;

/// The number of honest agencies that publish files from the start.
const PUBLISHERS: usize = 4;

/// Creates the nodes. Every third one is dishonest.
pub(super) fn nodes(chance: &mut Chance) -> Vec<Node> {
    // In some federations nearly every room is too small, so that targets cannot be met.
    let roomy_per_mille = chance.pick(&[0, 30, 60, 60]).unwrap_or(0);
    let everyone_per_mille = chance.pick(&[150, 900, 900, 1000]).unwrap_or(0);
    (0..AGENCIES)
        .map(|index| {
            // Every third node lies, and the liars take the kinds of lie in turn.
            let lie = (index % 3 == 2).then(|| Lie::ALL[index / 3 % Lie::ALL.len()]);
            let room_bytes = if lie.is_some() || chance.per_mille(roomy_per_mille) {
                ROOMY_BYTES
            } else if chance.per_mille(80) {
                0
            } else if chance.per_mille(2 * roomy_per_mille) {
                chance.between(500 * KIB, 1200 * KIB)
            } else {
                chance.between(40 * KIB, 200 * KIB)
            };
            let is_for_everyone = lie.is_some() || chance.per_mille(everyone_per_mille);
            Node::new(chance, lie, Rules { room_bytes, is_for_everyone, ..Rules::default() })
        })
        .collect()
}

/// Chooses the intervals. Hourly probes would be most of a run's work, so few runs have them.
pub(super) fn timing(chance: &mut Chance) -> Timing {
    let probe_every = Duration::from_millis(if chance.per_mille(50) { HOUR } else { 8 * HOUR });
    Timing { probe_every, ..Timing::default() }
}

impl Simulation {
    /// Publishes the first offers and datasets, and starts the founders within a few minutes.
    pub(super) fn found_federation(&mut self) {
        let founders = AGENCIES - NEWCOMERS;
        for node in 0..founders {
            self.nodes[node].is_member = true;
            self.schedule_within(10 * MINUTE, Happening::Start { node });
        }

        let honest: Vec<usize> =
            (0..founders).filter(|index| self.nodes[*index].is_honest()).collect();
        self.start_routines(&honest);

        // One run in eight has a file of several pieces, and four nodes with room for it.
        let has_large_file = self.seed.is_multiple_of(8);
        if has_large_file {
            for node in honest.iter().rev().take(4) {
                self.nodes[*node].rules =
                    Rules { room_bytes: ROOMY_BYTES, is_for_everyone: true, ..Rules::default() };
            }
        }
        self.publish_offers();
        self.publish_first_datasets(&honest, has_large_file);
        self.schedule(HOUR, Happening::Visit);
    }

    /// Starts each honest node's daily upkeep, and prepares the lies that need it.
    fn start_routines(&mut self, honest: &[usize]) {
        for node in 0..AGENCIES {
            match self.nodes[node].lie {
                Some(Lie::Impersonate) => {
                    let victim = self.chance.pick(honest).unwrap_or(0);
                    self.nodes[node].offered_id = self.nodes[victim].id;
                }
                Some(Lie::Push) => self.schedule_within(DAY, Happening::Push { node }),
                Some(_) => {}
                None => self.schedule_within(DAY, Happening::Upkeep { node }),
            }
        }
    }

    fn publish_first_datasets(&mut self, honest: &[usize], has_large_file: bool) {
        for publisher in honest.iter().take(PUBLISHERS) {
            for _ in 0..self.chance.between(1, 2) {
                let editions = (0..self.chance.between(1, 2)).map(|_| self.random_file()).collect();
                self.add_dataset(*publisher, editions);
            }
        }

        if has_large_file {
            let length = self.chance.between(PIECE_BYTES + 1, 2 * PIECE_BYTES + 9 * KIB);
            let file = self.new_file(length);
            self.add_dataset(honest[0], vec![file]);
        }
        if let Some(pusher) = self.nodes.iter().position(|node| node.lie == Some(Lie::Push)) {
            let editions = (0..2).map(|_| self.new_file(3 * KIB)).collect();
            self.add_dataset(pusher, editions);
        }
    }

    /// Returns a new small file or, sometimes, one that has been published before.
    pub(super) fn random_file(&mut self) -> FileId {
        if self.chance.per_mille(80) {
            let small = self.contents.values().filter(|content| content.pieces() == 1);
            let small: Vec<FileId> = small.map(|content| content.id).collect();
            if let Some(file) = self.chance.pick(&small) {
                return file;
            }
        }
        let length = match self.chance.below(12) {
            0 => self.chance.between(32, KIB),
            1 => self.chance.between(1, 4) * KIB,
            _ => self.chance.between(KIB + 32, 6 * KIB),
        };
        // A last chunk of a byte or two could be guessed, which would make a forgery true.
        self.new_file(if (1..16).contains(&(length % KIB)) { length + 16 } else { length })
    }

    fn new_file(&mut self, length: u64) -> FileId {
        let content = Content::new(&self.chance.bytes(), length);
        let file = content.id;
        self.contents.insert(file, Rc::new(content));
        file
    }
}
