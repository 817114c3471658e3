//! Reports the requested files that cannot be served, so that their owner can repair them.

use std::fmt;
use std::path::PathBuf;
use std::sync::OnceLock;

use dela_protocol::id::FileId;

use crate::Files;

type Callback = Box<dyn Fn(&FileId) + Send + Sync>;

/// The function that is called when a requested file is not intact.
#[derive(Default)]
pub(crate) struct FaultObserver(OnceLock<Callback>);

impl FaultObserver {
    pub(crate) fn notify(&self, file: &FileId) {
        if let Some(callback) = self.0.get() {
            callback(file);
        }
    }
}

impl fmt::Debug for FaultObserver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FaultObserver").finish_non_exhaustive()
    }
}

impl Files {
    /// Calls `callback` whenever a requested file or piece is not intact. That includes requests
    /// for files that were never stored here. Only the first callback is kept.
    pub fn on_fault(&self, callback: impl Fn(&FileId) + Send + Sync + 'static) {
        self.verdicts.observer.0.get_or_init(|| Box::new(callback));
    }

    /// Like [`Self::find`], for a file that was requested: its absence counts as a fault.
    pub fn find_requested(&self, file: &FileId) -> Option<PathBuf> {
        let path = self.find(file);
        if path.is_none() {
            self.verdicts.observer.notify(file);
        }
        path
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::sync::mpsc;

    use dela_protocol::pieces::PieceQuestion;

    use super::*;

    fn store_that_reports_faults() -> (tempfile::TempDir, Files, mpsc::Receiver<FileId>) {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let (sender, faults) = mpsc::channel();
        files.on_fault(move |file| sender.send(*file).unwrap());
        (folder, files, faults)
    }

    #[test]
    fn a_request_for_pieces_of_a_damaged_or_missing_file_is_reported() {
        let (_folder, files, faults) = store_that_reports_faults();
        let damaged = FileId::from_bytes([1; 32]);
        let missing = FileId::from_bytes([2; 32]);
        fs::write(files.path_of(&damaged), "other bytes").unwrap();

        for file in [damaged, missing] {
            let piece_hashes = files.answer(&PieceQuestion::Leaves(file));
            assert_eq!(piece_hashes, None);
            assert_eq!(faults.try_recv(), Ok(file));

            let first_piece = files.piece(&file, 0);
            assert!(first_piece.is_err());
            assert_eq!(faults.try_recv(), Ok(file));
        }
    }

    #[test]
    fn a_request_for_a_whole_file_that_is_missing_is_reported() {
        let (_folder, files, faults) = store_that_reports_faults();
        let missing = FileId::from_bytes([2; 32]);

        let path = files.find_requested(&missing);

        assert_eq!(path, None);
        assert_eq!(faults.try_recv(), Ok(missing));
    }
}
