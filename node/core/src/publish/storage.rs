//! The agency's files on disk: finding, repairing and removing them, and the trash.

pub mod edition_files;
pub(super) mod file_recovery;
pub(super) mod file_repair;
pub(super) mod file_upkeep;
mod missing_editions;
pub mod own_files;
pub(crate) mod removal;
pub(super) mod trash;
