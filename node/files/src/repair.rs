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

    #[test]
    fn a_request_for_a_damaged_or_missing_file_is_reported() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::own(folder.path()).unwrap();
        let (sender, reported) = mpsc::channel();
        files.on_fault(move |file| sender.send(*file).unwrap());
        let [damaged, missing] = [1, 2].map(|byte| FileId::from_bytes([byte; 32]));
        fs::write(files.place(&damaged), "other bytes").unwrap();
        for file in [damaged, missing] {
            assert_eq!(files.answer(&PieceQuestion::Leaves(file)), None);
            assert_eq!(reported.try_recv(), Ok(file));
            assert!(files.piece(&file, 0).is_err());
            assert_eq!(reported.try_recv(), Ok(file));
        }
        assert_eq!(files.find_requested(&missing), None);
        assert_eq!(reported.try_recv(), Ok(missing));
    }
}
