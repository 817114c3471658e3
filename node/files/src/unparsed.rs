//! Stores and scrubs files that are never parsed: the replicas of other agencies' files.
//!
//! The modification time of a file's piece hashes records when the file was last verified, so the
//! scrubbing schedule survives a restart.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::SystemTime;

use dela_os::atomic_file;
use dela_protocol::id::FileId;
use dela_protocol::pieces::Leaves;

use crate::{Files, NOTE, PIECES, hash_pieces, is_damage, with_suffix};

impl Files {
    /// Moves a verified and synced file from `source` into the folder, durably.
    pub fn keep_unparsed(&self, file: &FileId, source: &Path, leaves: &Leaves) -> io::Result<()> {
        let path = self.path_of(file);
        atomic_file::replace(&with_suffix(&path, PIECES), &leaves.bytes())?;
        fs::rename(source, &path)?;
        self.verdicts.forget(file);
        atomic_file::sync_folder(&self.folder)
    }

    /// Returns the note of a file. It is empty if there is none.
    pub fn note_of(&self, file: &FileId) -> io::Result<String> {
        match fs::read(with_suffix(&self.path_of(file), NOTE)) {
            Err(error) if is_damage(&error) => Ok(String::new()),
            read => Ok(String::from_utf8_lossy(&read?).into_owned()),
        }
    }

    /// Returns when a file was stored or last scrubbed.
    pub fn verified_at(&self, file: &FileId) -> Option<SystemTime> {
        with_suffix(&self.path_of(file), PIECES).metadata().and_then(|it| it.modified()).ok()
    }

    /// Hashes a whole file, and returns whether it is intact. If it is, its piece hashes are
    /// repaired where necessary, and the time is recorded.
    pub fn scrub(&self, file: &FileId) -> io::Result<bool> {
        let path = self.path_of(file);
        let leaves = match self.open_stored(file).and_then(|opened| hash_pieces(&opened)) {
            Ok((hash, leaves)) if hash == *file => leaves,
            Err(error) if !is_damage(&error) => return Err(error),
            Ok(_) | Err(_) => return Ok(false),
        };

        // The modification time of the piece hashes records when the file was last verified.
        let leaves_path = with_suffix(&path, PIECES);
        let are_stored_leaves_intact = self.leaves(file).is_ok();
        if are_stored_leaves_intact {
            File::options().write(true).open(leaves_path)?.set_modified(SystemTime::now())?;
        } else if path.is_file() {
            atomic_file::replace(&leaves_path, &leaves.bytes())?;
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Condition;

    const PIECE_LENGTH: usize = 1024 * 1024;

    fn store_two_and_a_half_pieces(files: &Files) -> (FileId, Vec<u8>) {
        let bytes: Vec<u8> = (0..=250).cycle().take(5 * PIECE_LENGTH / 2).collect();
        let draft = files.draft();
        fs::write(draft.path(), &bytes).unwrap();
        let received = Files::received(draft).unwrap();
        files.keep_unparsed(&received.file, received.draft.path(), received.leaves()).unwrap();
        (received.file, bytes)
    }

    #[test]
    fn a_replica_is_intact_without_tables() {
        let folder = tempfile::tempdir().unwrap();
        let (file, bytes) = store_two_and_a_half_pieces(&Files::replicas(folder.path()).unwrap());

        let restarted = Files::replicas(folder.path()).unwrap();

        assert_eq!(restarted.condition(&file), Condition::Intact);
        let last_piece = restarted.piece(&file, 2).unwrap().unwrap();
        assert_eq!(last_piece.bytes, bytes[2 * PIECE_LENGTH..]);
        assert!(restarted.piece(&file, 3).unwrap().is_none());
    }

    #[test]
    fn a_damaged_piece_is_never_returned() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::replicas(folder.path()).unwrap();
        let (file, mut bytes) = store_two_and_a_half_pieces(&files);

        let in_second_piece = PIECE_LENGTH + 7;
        bytes[in_second_piece] ^= 1;
        fs::write(files.path_of(&file), bytes).unwrap();

        assert!(files.piece(&file, 0).unwrap().is_some());
        assert!(is_damage(&files.piece(&file, 1).unwrap_err()));
        let is_intact = files.scrub(&file).unwrap();
        assert!(!is_intact);
    }

    #[test]
    fn scrubbing_repairs_the_piece_hashes() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::replicas(folder.path()).unwrap();
        let (file, _) = store_two_and_a_half_pieces(&files);
        let three_wrong_hashes = [7; 96];
        fs::write(with_suffix(&files.path_of(&file), PIECES), three_wrong_hashes).unwrap();
        assert!(is_damage(&files.piece(&file, 0).unwrap_err()));

        let is_intact = files.scrub(&file).unwrap();

        assert!(is_intact);
        assert!(files.piece(&file, 0).unwrap().is_some());
    }

    #[test]
    fn scrubbing_records_its_time_on_the_piece_hashes() {
        let folder = tempfile::tempdir().unwrap();
        let files = Files::replicas(folder.path()).unwrap();
        let (file, _) = store_two_and_a_half_pieces(&files);
        let hashes = File::options().write(true).open(with_suffix(&files.path_of(&file), PIECES));
        hashes.unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();

        let is_intact = files.scrub(&file).unwrap();

        assert!(is_intact);
        assert!(files.verified_at(&file).unwrap() > SystemTime::UNIX_EPOCH);
    }
}
