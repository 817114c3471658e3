//! The two kinds of table that are built from several files, and the budget of each.

use core::fmt;

use dela_protocol::id::{Digest, EntityId};
use dela_protocol::removal::name_hash;

use super::CombinedSettings;
use crate::query::file_groups::MultiFileTable;

/// The tables that share their queues and their disk space.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pool {
    Specifications,
    MultiFile,
}

impl Pool {
    pub(super) const fn room_bytes(self, settings: CombinedSettings) -> u64 {
        match self {
            Self::Specifications => settings.room_bytes,
            Self::MultiFile => settings.multi_file_room_bytes,
        }
    }

    /// A dataset answers from its current files, so a multi-file table never answers from an
    /// earlier version.
    pub(super) const fn batch_rows(self, settings: CombinedSettings) -> u64 {
        match self {
            Self::Specifications => settings.batch_rows,
            Self::MultiFile => u64::MAX,
        }
    }

    /// Returns how many files are conformed at the same time. The sandbox has four workers, so
    /// neither pool waits for the other, and an upload waits for at most one file.
    pub(super) const fn reads_at_once(self) -> usize {
        match self {
            Self::Specifications => 3,
            Self::MultiFile => 1,
        }
    }

    /// Returns how many files are fetched at the same time. Few keep the queue short for visitors.
    pub(super) const fn fetches_at_once(self) -> usize {
        match self {
            Self::Specifications => 6,
            Self::MultiFile => 3,
        }
    }
}

/// Identifies a table. It is also the name of its folder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TableId {
    Specification(EntityId),
    /// A dataset, and the hash of the table's name.
    MultiFile(EntityId, Digest),
}

impl TableId {
    pub(super) fn parse(name: &str) -> Option<Self> {
        Some(match name.split_once('-') {
            None => Self::Specification(name.parse().ok()?),
            Some((dataset, table)) => Self::MultiFile(dataset.parse().ok()?, table.parse().ok()?),
        })
    }

    pub(super) const fn pool(self) -> Pool {
        match self {
            Self::Specification(_) => Pool::Specifications,
            Self::MultiFile(..) => Pool::MultiFile,
        }
    }
}

impl From<&MultiFileTable> for TableId {
    fn from(table: &MultiFileTable) -> Self {
        Self::MultiFile(table.named.dataset, name_hash(&table.name))
    }
}

impl fmt::Display for TableId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Specification(id) => id.fmt(f),
            Self::MultiFile(dataset, name) => write!(f, "{dataset}-{name}"),
        }
    }
}
