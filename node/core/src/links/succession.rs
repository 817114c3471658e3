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
    let mut left: Vec<&LinkEntry> = gone.iter().filter(|entry| entry.file().is_some()).collect();

    // Each round pairs the remaining links by one key. The last accepts ambiguous pairs, whose
    // files then do not continue their history.
    let rounds = KEYS.map(|key| (key, true)).into_iter().chain([(KEYS[4], false)]);
    for (key, must_be_unique) in rounds {
        let mut groups: BTreeMap<_, (Vec<&LinkEntry>, Vec<&mut LinkEntry>)> = BTreeMap::new();
        let group = |entry: &LinkEntry| (entry.wanted.dataset, key(&entry.wanted).to_owned());
        for entry in left.drain(..) {
            let (predecessors, _) = groups.entry(group(entry)).or_default();
            predecessors.push(entry);
        }

        let is_free = |entry: &LinkEntry| {
            entry.is_checked() && !entry.wanted.is_beside_mark && entry.former.is_none()
        };
        for entry in new.iter_mut().filter(|entry| is_free(entry)) {
            let (_, successors) = groups.entry(group(entry)).or_default();
            successors.push(entry);
        }

        for (mut old, successors) in groups.into_values() {
            if !must_be_unique || (old.len(), successors.len()) == (1, 1) {
                for successor in successors {
                    let Some(old) = old.pop() else { break };
                    successor.bytes = old.bytes;
                    successor.former = old.file().map(|file| FormerFile {
                        continues: file.continues && must_be_unique,
                        ..file
                    });
                }
            }
            left.append(&mut old);
        }
    }
}
