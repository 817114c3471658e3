//! The agency's files on disk: finding, repairing and removing them, and the trash.

pub(super) mod dataset_state;
pub mod edition_files;
pub(super) mod file_recovery;
pub(super) mod file_repair;
pub(super) mod file_upkeep;
mod missing_editions;
pub mod own_files;
pub(crate) mod removal;
pub(super) mod trash;

use dela_files::Files;

use self::own_files::OwnFiles;
use super::Review;
use super::review::held::HeldFolder;
use crate::files::uploads::Uploads;
use crate::query::Index;

/// Works out what a removal, a retraction or an expiry covers, and deletes those bytes. Its methods use
/// the disk. The caller holds the publishing lock, and has the result signed.
#[derive(Debug)]
pub(crate) struct Storage {
    pub(super) index: Index,
    pub(super) files: Files,
    pub(super) own_files: OwnFiles,
    pub(super) uploads: Uploads,
    pub(super) held: HeldFolder,
    pub(super) review: Review,
}
