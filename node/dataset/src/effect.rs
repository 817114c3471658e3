//! The work that an event leaves for the node.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;
use dela_protocol::removal::Removal;
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{FileKey, State};

mod stored;

/// A place for the bytes of an edition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Place {
    /// Among the agency's public files. Other datasets may use the same bytes there.
    Shared,
    /// Among the dataset's held editions.
    Held,
    /// In the entry of the trash with this id.
    Trash(String),
}

/// An output of [`apply`](crate::apply). Performing one twice does no harm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum Effect {
    /// Store the bytes that came with the event.
    Store { hash: FileId, place: Place },
    /// Sign removals and retractions, which were made at this time.
    SignRemovals {
        #[serde(with = "stored::removals")]
        removals: Vec<Removal>,
        #[serde(with = "stored::retractions")]
        retractions: Vec<Retraction>,
        at: Timestamp,
    },
    /// Sign the state's public files as the dataset's list.
    SignList,
    /// Copy an edition into an entry of the trash, from the place that it is leaving.
    CopyToTrash { hash: FileId, entry: String },
    /// Delete bytes.
    Delete { hash: FileId, place: Place },
    /// Erase from a file's contract what it has learnt, and perhaps its confirmed schemas.
    ForgetContent { file: FileKey, with_schemas: bool },
    /// Delete the contract of a file that the state no longer has.
    DeleteContract { file: FileKey },
}

impl Effect {
    /// Returns whether the event has not happened until this is done. All other effects are cleanup.
    pub(crate) const fn is_decisive(&self) -> bool {
        matches!(self, Self::Store { .. } | Self::SignRemovals { .. } | Self::SignList)
    }

    /// Returns whether cleanup is still wanted, after any later events.
    pub(crate) fn is_wanted(&self, state: &State) -> bool {
        match self {
            Self::CopyToTrash { hash, entry } => state.keeps(*hash, &Place::Trash(entry.clone())),
            Self::Delete { hash, place } => !state.keeps(*hash, place),
            Self::DeleteContract { file } => state.file_by_key(*file).is_none(),
            _ => true,
        }
    }
}

impl State {
    /// Returns whether the state needs some bytes in a place.
    pub fn keeps(&self, hash: FileId, place: &Place) -> bool {
        match place {
            Place::Shared => self.files.iter().any(|file| file.edition(hash).is_some()),
            Place::Held => self.holds().any(|(_, hold)| hold.is_stored && hold.hash == hash),
            Place::Trash(id) => self.trash_entry(id).is_some_and(|entry| entry.has(hash)),
        }
    }

    /// Returns all the bytes that it needs, with their places.
    pub fn places(&self) -> BTreeSet<(FileId, Place)> {
        let shared = self.public_hashes().into_iter().map(|hash| (hash, Place::Shared));
        let held = self.holds().filter(|(_, hold)| hold.is_stored);
        let held = held.map(|(_, hold)| (hold.hash, Place::Held));
        let trashed = self.trash.iter().flat_map(|entry| {
            entry.editions.iter().map(|edition| (edition.hash, Place::Trash(entry.id.clone())))
        });
        shared.chain(held).chain(trashed).collect()
    }
}

/// Returns the cleanup that takes the disk from one state to the next. Deriving it here means that no
/// event can forget to keep or to delete an edition.
pub(crate) fn cleanup_between(before: &State, after: &State) -> Vec<Effect> {
    let mut needed_before = before.places();
    let needed_after = after.places();
    let mut effects = Vec::new();

    for (hash, place) in &needed_after - &needed_before {
        if let Place::Trash(entry) = place {
            effects.push(Effect::CopyToTrash { hash, entry });
            // It may have come straight from a record that the state did not know.
            needed_before.insert((hash, Place::Shared));
        }
    }
    for (hash, place) in needed_before.difference(&needed_after) {
        effects.push(Effect::Delete { hash: *hash, place: place.clone() });
    }

    let remaining_keys: BTreeSet<FileKey> = after.files.iter().map(|file| file.key).collect();
    for file in before.files.iter().filter(|file| !remaining_keys.contains(&file.key)) {
        effects.push(Effect::DeleteContract { file: file.key });
    }
    effects
}
