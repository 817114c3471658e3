//! The address book file, which is replaced atomically.
//!
//! The first line holds the format name and the BLAKE3 hash of the rest, which is JSON. If the file
//! is unreadable, the address book starts empty, which only costs the time to rediscover the other
//! nodes.
//!
//! Invariant: reads have a size limit, and node records from the file are verified by their
//! signatures like any others.

use std::io;
use std::path::Path;

use data_encoding::HEXLOWER;
use dela_os::data_folder::ADDRESS_BOOK;
use dela_os::state_file::{StateFile, StateFileError};
use dela_protocol::id::{FederationId, NodeId};
use dela_protocol::limits::{NODE_RECORD_BYTES_MAX, NODES_MAX};
use dela_protocol::node_record::NodeRecord;
use dela_protocol::time::Timestamp;
use libp2p::PeerId;
use serde::{Deserialize, Serialize};

use super::{AddressBook, BookEntry, OBSERVED_MAX, address};

const BOOK: StateFile<Vec<SavedNode>> = StateFile::declared(ADDRESS_BOOK).limited_to(BYTES_MAX);

/// The size limit of the file: a full book, in which each node has the largest record in
/// hexadecimal and 2 KiB of other fields.
const BYTES_MAX: u64 = (NODES_MAX * (2 * NODE_RECORD_BYTES_MAX + 2048)) as u64;

/// A failure to read the address book file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FileError {
    #[error(transparent)]
    Unreadable(#[from] StateFileError),
    #[error("it lists more than {NODES_MAX} nodes")]
    TooMany,
}

/// One node's entry in the file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SavedNode {
    node: NodeId,
    /// The signed record in hexadecimal, or empty if there is none.
    record: String,
    places: Vec<String>,
    reached_at: Option<Timestamp>,
    failed_at: Option<Timestamp>,
    failures: u32,
}

impl SavedNode {
    fn new(peer: &PeerId, entry: &BookEntry) -> Option<Self> {
        Some(Self {
            node: address::node_of(peer)?,
            record: entry.record().map_or_default(|record| HEXLOWER.encode(record.bytes())),
            places: entry.observed.iter().map(ToString::to_string).collect(),
            reached_at: entry.reached_at,
            failed_at: entry.failed_at,
            failures: entry.failures,
        })
    }

    /// Returns the record, if the node has signed it for this federation.
    fn verified_record(&self, federation: &FederationId) -> Option<NodeRecord> {
        let bytes = HEXLOWER.decode(self.record.as_bytes()).unwrap_or_default();
        let record = NodeRecord::decode(bytes).ok()?;
        (record.node() == self.node && record.verify(federation).is_ok()).then_some(record)
    }
}

/// Returns the number of nodes in the file, or 0 if it is missing.
pub(crate) fn count(path: &Path) -> Result<usize, FileError> {
    Ok(read(path)?.len())
}

fn read(path: &Path) -> Result<Vec<SavedNode>, FileError> {
    let nodes = match BOOK.peek(path) {
        Err(StateFileError::System(error)) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        result => result?,
    };
    if nodes.len() > NODES_MAX {
        return Err(FileError::TooMany);
    }
    Ok(nodes)
}

impl AddressBook {
    /// Loads the file at `path`. Expired and failing entries are loaded too, because a node that
    /// has been offline for long has no better ones.
    pub(crate) fn load(&mut self, path: &Path, federation: &FederationId) -> Result<(), FileError> {
        for saved in read(path)? {
            let Some(peer) = address::peer_of(&saved.node) else { continue };
            if peer == self.own {
                continue;
            }

            let usable = address::parse_all(&saved.places)
                .into_iter()
                .filter(|address| self.is_usable(&peer, address));
            let entry = BookEntry {
                observed: usable.take(OBSERVED_MAX).collect(),
                reached_at: saved.reached_at,
                failed_at: saved.failed_at,
                failures: saved.failures,
                ..BookEntry::default()
            };
            self.entries.entry(peer).or_insert(entry).update_group();

            // An entry with an invalid record is still loaded, without the record.
            if let Some(record) = saved.verified_record(federation) {
                let addresses = address::parse_all(record.addresses());
                self.set_record(peer, record, &addresses);
            }
        }

        self.revision += 1;
        Ok(())
    }

    /// Serialises the book for its file.
    pub(crate) fn text(&self) -> String {
        let nodes: Vec<SavedNode> =
            self.entries.iter().filter_map(|(peer, entry)| SavedNode::new(peer, entry)).collect();
        String::from_utf8_lossy(&BOOK.encode(&nodes).unwrap_or_default()).into_owned()
    }
}
