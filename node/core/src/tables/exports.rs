//! The cache of results that are served with range requests.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use dela_files::{CheckedFile, Draft, Files};
use dela_protocol::id::FileId;

use super::{OpenTable, Origin};
use crate::combined::CombinedTable;

/// An export up to this size is verified whole before a response starts, so that damage costs no
/// request. A larger one is verified as it is sent.
const VERIFIED_FIRST_BYTES_MAX: u64 = 1024 * 1024;

/// The place of a table's exports, which are deleted with its rows.
#[derive(Debug, Clone)]
pub enum Exports {
    /// The folder that holds a file, and the hash of the file.
    Edition(Files, FileId),
    /// The folder of a combined table.
    Combined(Arc<CombinedTable>),
}

impl Exports {
    /// Returns the place for a table that is merged from several files.
    pub fn of_merged(table: &OpenTable) -> Option<Self> {
        match &table.origin {
            Origin::Combined(combined) => Some(Self::Combined(Arc::clone(combined))),
            Origin::MultiFile(merged) => Some(Self::Combined(Arc::clone(merged))),
            Origin::Edition(..) | Origin::Sql(_) => None,
        }
    }

    /// Opens an export, unless it must be written.
    pub fn find(&self, key: &blake3::Hash) -> Option<CheckedFile> {
        let path = match self {
            Self::Edition(files, file) => files.export(file, key),
            Self::Combined(combined) => combined.export(key),
        };
        let file = CheckedFile::open(&path?).ok()?;
        (file.content_bytes() > VERIFIED_FIRST_BYTES_MAX || file.verify().is_ok()).then_some(file)
    }

    /// Reserves a temporary file for an export.
    pub fn draft(&self, key: &blake3::Hash) -> io::Result<Draft> {
        match self {
            Self::Edition(files, file) => files.export_draft(file, key),
            Self::Combined(combined) => combined.export_draft(key),
        }
    }

    /// Stores a finished export, and returns its path.
    pub fn keep(&self, key: &blake3::Hash, draft: &Draft) -> io::Result<PathBuf> {
        match self {
            Self::Edition(files, file) => files.keep_export(file, key, draft),
            Self::Combined(combined) => combined.keep_export(key, draft),
        }
    }
}
