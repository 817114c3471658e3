//! The errors of `delad backup` and `delad restore`.

use std::io;
use std::path::PathBuf;

use dela_core::identity::IdentityError;
use dela_core::identity::key_file::KeyFileError;
use dela_protocol::id::AgencyId;

/// Why a backup or a restore failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BackupError {
    /// The agency's identity cannot be read.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// A key file or a passphrase is unusable.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The keys changed during every attempt to read them.
    #[error("the agency's keys are being replaced: try again in a moment")]
    Changing,
    /// The data folder has no agency to back up.
    #[error("there is no agency in {0}: specify the node's data folder with --data")]
    NoAgency(PathBuf),
    /// The data folder to restore into already has an agency.
    #[error(
        "cannot restore into {0}, which already contains an agency: choose an empty folder with \
         --data, or add --replace to set its contents aside"
    )]
    Occupied(PathBuf),
    /// A node is running on the data folder whose contents would be replaced.
    #[error("a node is running on {0}: stop it, and repeat the command")]
    Running(PathBuf),
    /// The data folder is a rehearsal.
    #[error("{0} is a rehearsal, whose backups could displace those of the real node")]
    Rehearsal(PathBuf),
    /// A folder has no backup to verify.
    #[error("{0} contains no dated backup: name the archive to verify")]
    NoBackup(PathBuf),
    /// The destination to forget is unknown.
    #[error("no backup has been made to {0}: `dela doctor` names the destinations with problems")]
    UnknownDestination(PathBuf),
    /// The program that takes the backup has failed.
    #[error("the backup was not saved, because {program} {why}")]
    Command {
        /// The program's name.
        program: String,
        /// What happened to it.
        why: String,
    },
    /// The restored files would not fit.
    #[error(
        "nothing was restored, because the disk of {path} has too little space: {} MB are needed, \
         and {} MB are free. Free some space, or use a larger disk",
        needed.div_ceil(1_000_000), free / 1_000_000
    )]
    NoRoomToRestore {
        /// The data folder, or a folder in it that is on another volume.
        path: PathBuf,
        /// The size of the files that belong there.
        needed: u64,
        /// The free bytes.
        free: u64,
    },
    /// The disk filled up while the files were written.
    #[error("the disk is full, so {0} could not be written: free some space, or use a larger disk")]
    DiskFull(PathBuf),
    /// The target exists and is not a backup.
    #[error("{0} already exists and is not a Dela backup: choose another name")]
    Taken(PathBuf),
    /// The file is a backup of another agency.
    #[error(
        "{path} is a backup of agency {owner}, but the data folder contains agency {own}; the file \
         was not changed. If the data folder was lost and created again, restore the backup with \
         `delad restore`. Otherwise choose another name"
    )]
    OtherAgency {
        /// The earlier backup.
        path: PathBuf,
        /// Its agency.
        owner: AgencyId,
        /// The agency in the data folder.
        own: AgencyId,
    },
    /// The file is a backup whose label is damaged.
    #[error(
        "{0} is a damaged backup that may belong to another agency; it was not changed. Move it \
         away, or choose another name"
    )]
    UnknownOwner(PathBuf),
    /// The file is a backup from after a key change that the data folder lacks.
    #[error(
        "{0} has newer keys than the data folder, and was not changed. Restore it with `delad \
         restore`, or choose another name"
    )]
    NewerKeys(PathBuf),
    /// The file is newer than the backup that the node was restored from.
    #[error(
        "{0} is newer than the state to which this node was restored or reset, so it may have data \
         that the node lacks; it was not changed. Restore it with `delad restore`, or move it away"
    )]
    NotRestored(PathBuf),
    /// The file is a backup with entries that the node has lost.
    #[error(
        "{path} has entries that the node lacks, or has older versions of ({count}); the file was \
         not changed. Restore it with `delad restore` to get them back, or move it away"
    )]
    NewerRecords {
        /// The earlier backup.
        path: PathBuf,
        /// The number of those entries.
        count: usize,
    },
    /// The keys are unusable, and an earlier backup would be replaced.
    #[error(
        "the agency's keys are unusable: {why}. {path} was not changed; to save the records and \
         files now, choose another file name"
    )]
    WouldLoseKeys {
        /// The earlier backup.
        path: PathBuf,
        /// The problem with the keys.
        why: String,
    },
    /// The backup was written with unusable keys.
    #[error("the backup was written, but its keys are unusable: {0}")]
    WithoutKeys(String),
    /// The records are unavailable, and an earlier backup would be replaced.
    #[error(
        "cannot read the agency's records: {why}. {path} was not changed; to save the keys and \
         files now, choose another file name"
    )]
    WouldLoseRecords {
        /// The earlier backup.
        path: PathBuf,
        /// Why the records are unavailable.
        why: String,
    },
    /// The backup was written without the records.
    #[error("the backup contains the keys and files, but not the agency's records: {0}")]
    WithoutRecords(String),
    /// A dated backup would leave too little free space.
    #[error(
        "no backup was written, because it would nearly fill the disk of {path}: {} MB are needed, \
         and {} MB are free. Free some space, or lower --keep", needed / 1_000_000, free / 1_000_000
    )]
    NoRoom {
        /// The folder.
        path: PathBuf,
        /// The size of the backup, with the space that must stay free.
        needed: u64,
        /// The free bytes.
        free: u64,
    },
    /// The file is not a backup that can be restored.
    #[error("cannot restore {path}: {why}; nothing was restored")]
    Unreadable {
        /// The file.
        path: PathBuf,
        /// The reason.
        why: String,
    },
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}
