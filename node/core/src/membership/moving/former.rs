//! The federations that a node has left, whose nodes may still hold its agency's files.

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::data_folder::{self, damage};
use dela_os::state_file::StateFile;
use dela_p2p::NetworkConfig;
use dela_protocol::api::FormerFederation;
use dela_protocol::id::{FederationId, FileId};
use dela_protocol::removal::{Removal, RemovalSet};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::membership::CurrentFederation;

/// The file in `elsewhere/<id>` that records the departure.
pub(super) const FILE_NAME: &str = "departure";

const DEPARTURE: StateFile<Departure> = StateFile::declared("elsewhere/*/departure");

/// Release 0.2.0 wrote none, so every field may be unknown.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Departure {
    name: Option<String>,
    peers: Vec<String>,
    left_at: Option<Timestamp>,
    /// The time of the newest removal that a node there has accepted.
    delivered: Option<Timestamp>,
}

/// A federation that the node has left.
#[derive(Debug, Clone)]
pub(crate) struct LeftFederation {
    pub(crate) id: FederationId,
    pub(crate) folder: PathBuf,
    departure: Departure,
}

/// Records in the folder of a federation that the node leaves it now.
pub(super) fn record(folder: &Path, from: &CurrentFederation) -> io::Result<()> {
    let departure = Departure {
        name: Some(from.federation.to_string()),
        peers: from.peers.clone(),
        left_at: Some(dela_os::clock::now()),
        delivered: None,
    };
    DEPARTURE.write(&folder.join(FILE_NAME), &departure)
}

impl LeftFederation {
    /// Lists them. Reads the disk.
    pub(crate) fn all(data: &Path) -> Vec<Self> {
        let entries = fs::read_dir(data.join(data_folder::ELSEWHERE)).into_iter().flatten();
        let left = entries.flatten().filter_map(|entry| {
            let id = entry.file_name().to_str()?.parse().ok()?;
            let folder = entry.path();
            let departure = DEPARTURE.load(&folder.join(FILE_NAME));
            // A restored folder has no store. One that is prepared for a founding has none of these.
            let was_left = departure.is_some()
                || damage::is_set_aside(&folder.join(FILE_NAME))
                || folder.join(data_folder::ADDRESS_BOOK).exists()
                || folder.join(data_folder::STORE).is_dir();
            was_left.then(|| Self { id, folder, departure: departure.unwrap_or_default() })
        });
        left.collect()
    }

    /// Returns the settings of a node with the key `secret` that only dials this federation.
    pub(crate) fn network(&self, secret: [u8; 32]) -> NetworkConfig {
        NetworkConfig {
            book: Some(self.folder.join(data_folder::ADDRESS_BOOK)),
            peers: self.departure.peers.clone(),
            ..NetworkConfig::new(secret, self.id)
        }
    }

    /// Returns the removals of editions from before the move, if the federation had other nodes.
    fn may_hold<'a>(&self, set: &'a RemovalSet) -> impl Iterator<Item = &'a Removal> + use<'a> {
        let had_peers = self.network([0; 32]).knows_others();
        let left_at = self.departure.left_at;
        set.removals()
            .filter(move |removal| had_peers && left_at.is_none_or(|at| removal.through <= at))
    }

    /// Returns the removals that must still reach this federation.
    pub(crate) fn undelivered(&self, set: &RemovalSet) -> Vec<Removal> {
        let is_new = |removal: &&Removal| Some(removal.removed_at) > self.departure.delivered;
        self.may_hold(set).filter(is_new).copied().collect()
    }

    /// Records that a node there has accepted all removals in `set`.
    pub(crate) fn mark_delivered(mut self, set: &RemovalSet) -> io::Result<()> {
        self.departure.delivered = set.removals().map(|removal| removal.removed_at).max();
        DEPARTURE.write(&self.folder.join(FILE_NAME), &self.departure)
    }

    /// Describes the federation, if it may hold one of these removed editions.
    pub(crate) fn view(&self, set: &RemovalSet, files: &[FileId]) -> Option<FormerFederation> {
        let removals = self.may_hold(set).filter(|removal| files.contains(&removal.file));
        let newest = removals.map(|removal| removal.removed_at).max()?;
        Some(FormerFederation::new(self.name(), Some(newest) <= self.departure.delivered))
    }

    /// Returns the time of the move, if it was recorded.
    pub(crate) const fn left_at(&self) -> Option<Timestamp> {
        self.departure.left_at
    }

    /// Returns the name of an open federation, or else its id.
    pub(crate) fn name(&self) -> String {
        self.departure.name.clone().unwrap_or_else(|| self.id.to_string())
    }
}
