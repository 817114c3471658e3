//! Passes the shared file of a link that left a description on to the link that took its place.
//!
//! Invariant: a file continues its history under a new link only if the pair is unambiguous.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::entry::{DeclaredLink, LinkEntry};

/// The file of an earlier link, which stays shared until its successor has delivered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FormerFile {
    pub(crate) name: String,
    /// Whether the new link's file is its next edition. Otherwise it moves to the trash.
    pub(crate) continues: bool,
}

/// The properties by which links are paired, from the strongest to none at all.
const KEYS: [fn(&DeclaredLink) -> &str; 5] = [
    |link| &link.address,
    |link| &link.file_name,
    |link| link.address.splitn(4, '/').nth(3).unwrap_or_default(),
    |link| link.address.rsplit('/').next().unwrap_or_default(),
    |_| "",
];

/// Gives the files of `gone` links to the `new` links of the same datasets.
pub(super) fn hand_over(gone: &[LinkEntry], new: &mut [LinkEntry]) {
    let mut unpaired: Vec<&LinkEntry> =
        gone.iter().filter(|entry| entry.file().is_some()).collect();
    for key in KEYS {
        unpaired = pair_by(key, Pairing::OneToOne, unpaired, new);
    }
    // The rest are paired in any order, and their files do not continue their history.
    pair_by(|_| "", Pairing::Any, unpaired, new);
}

/// Which links are paired among those of a dataset that have the same key.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pairing {
    OneToOne,
    Any,
}

/// The links of one dataset that have the same key.
#[derive(Default)]
struct Group<'g, 'n> {
    gone: Vec<&'g LinkEntry>,
    new: Vec<&'n mut LinkEntry>,
}

/// Pairs the links that have the same dataset and key. Returns the `gone` links that get no successor.
fn pair_by<'g>(
    key: fn(&DeclaredLink) -> &str,
    pairing: Pairing,
    gone: Vec<&'g LinkEntry>,
    new: &mut [LinkEntry],
) -> Vec<&'g LinkEntry> {
    let group_key = |entry: &LinkEntry| (entry.wanted.dataset, key(&entry.wanted).to_owned());
    let mut groups: BTreeMap<_, Group<'_, '_>> = BTreeMap::new();
    for entry in gone {
        groups.entry(group_key(entry)).or_default().gone.push(entry);
    }
    for entry in new.iter_mut().filter(|entry| can_take_file(entry)) {
        groups.entry(group_key(entry)).or_default().new.push(entry);
    }

    let mut unpaired = Vec::new();
    for mut group in groups.into_values() {
        let is_one_to_one = group.gone.len() == 1 && group.new.len() == 1;
        if is_one_to_one || pairing == Pairing::Any {
            for successor in group.new {
                let Some(predecessor) = group.gone.pop() else { break };
                pass_file(predecessor, successor, pairing);
            }
        }
        unpaired.append(&mut group.gone);
    }
    unpaired
}

fn can_take_file(entry: &LinkEntry) -> bool {
    entry.is_checked() && !entry.wanted.is_beside_mark && entry.former.is_none()
}

fn pass_file(predecessor: &LinkEntry, successor: &mut LinkEntry, pairing: Pairing) {
    successor.bytes = predecessor.bytes;
    successor.former = predecessor.file().map(|file| FormerFile {
        continues: file.continues && pairing == Pairing::OneToOne,
        ..file
    });
}
