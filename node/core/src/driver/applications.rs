//! Keeps the applications for membership in a file, so that they survive a restart.
//!
//! Invariant: a failure never stops the node. Peers and the applicants have the cards too.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_os::data_folder;
use dela_os::state_file::StateFile;
use dela_protocol::limits::{APPLICATIONS_MAX, CARD_BYTES_MAX};
use dela_protocol::time::Timestamp;

use super::Driver;
use crate::membership::{card_from_text, card_to_text};

const APPLICATIONS: StateFile<Vec<(String, Timestamp)>> =
    StateFile::declared("applications").limited_to((2 * APPLICATIONS_MAX * CARD_BYTES_MAX) as u64);

impl Driver {
    fn applications_file(&self) -> PathBuf {
        self.reader.removals().data_folder().join(data_folder::APPLICATIONS)
    }

    pub(super) fn load_applications(&mut self) {
        let stored = APPLICATIONS.load(&self.applications_file()).unwrap_or_default();
        let cards = stored.iter().filter_map(|(text, at)| Some((card_from_text(text).ok()?, *at)));
        self.replica.restore_applications(cards);
    }

    /// Updates the snapshot of the applications, and stores it if they have changed.
    pub(super) fn update_applications(&mut self) {
        let snapshot = self.applications.iter().map(|(card, since)| (card, *since));
        if self.replica.applications().eq(snapshot) {
            return;
        }
        let current =
            self.replica.applications().map(|(card, since)| (card.clone(), since)).collect();
        self.applications = Arc::new(current);
        self.failures.has_unsaved_applications = self.save_applications().is_err();
    }

    pub(super) fn save_applications(&self) -> io::Result<()> {
        let texts: Vec<_> =
            self.applications.iter().map(|(card, at)| (card_to_text(card), *at)).collect();
        APPLICATIONS.write(&self.applications_file(), &texts)
    }
}
