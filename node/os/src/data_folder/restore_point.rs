//! The record that a data folder has gone back to an earlier state, by a restore or a reset.
//!
//! Later backups contain it, which tells them from those that were made before.

use std::io;
use std::path::Path;

use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::clock::now;
use crate::state_file::StateFile;

/// The name of the file.
pub const RESTORED_FROM: &str = "restored-from";

const FILE: StateFile<RestorePoint> = StateFile::declared(RESTORED_FROM);

/// The period whose changes the data folder may lack.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RestorePoint {
    /// The time of the restored backup, or zero after a reset without one.
    pub state_at: Timestamp,
    /// The time of the restore or the reset.
    pub restored_at: Timestamp,
}

impl RestorePoint {
    /// Records that the folder now has the state of an earlier time.
    pub fn record(data: &Path, state_at: Timestamp) -> io::Result<()> {
        FILE.write(&data.join(RESTORED_FROM), &Self { state_at, restored_at: now() })
    }

    /// Returns the latest one.
    pub fn read(data: &Path) -> io::Result<Option<Self>> {
        Ok(FILE.read(&data.join(RESTORED_FROM))?.present())
    }
}
