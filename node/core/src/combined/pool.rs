//! The two kinds of table that are built from several files, and the budget of each.

use core::fmt;

use dela_protocol::id::{Digest, EntityId};
use dela_protocol::removal::name_hash;

use super::{CombinedSettings, hash_of};
use crate::query::file_groups::MultiFileTable;

/// Marks the folder of an earlier state.
const EARLIER: &str = "earlier-";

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
    /// A dataset, and a hash of an earlier state of one of its multi-file tables.
    Earlier(EntityId, Digest),
}

impl TableId {
    pub(super) fn parse(name: &str) -> Option<Self> {
        let Some((dataset, table)) = name.split_once('-') else {
            return Some(Self::Specification(name.parse().ok()?));
        };
        Some(match table.strip_prefix(EARLIER) {
            Some(state) => Self::Earlier(dataset.parse().ok()?, state.parse().ok()?),
            None => Self::MultiFile(dataset.parse().ok()?, table.parse().ok()?),
        })
    }

    pub(super) const fn is_earlier(self) -> bool {
        matches!(self, Self::Earlier(..))
    }

    /// Returns whether two tables are of one dataset, and at least one is an earlier state.
    pub(super) fn shares_parts_with(self, other: Self) -> bool {
        let dataset = |id| match id {
            Self::Specification(_) => None,
            Self::MultiFile(dataset, _) | Self::Earlier(dataset, _) => Some(dataset),
        };
        (self.is_earlier() || other.is_earlier()) && dataset(self) == dataset(other)
    }

    pub(super) const fn pool(self) -> Pool {
        match self {
            Self::Specification(_) => Pool::Specifications,
            Self::MultiFile(..) | Self::Earlier(..) => Pool::MultiFile,
        }
    }
}

impl From<&MultiFileTable> for TableId {
    fn from(table: &MultiFileTable) -> Self {
        let dataset = table.named.dataset;
        let Some(editions) = &table.earlier else {
            return Self::MultiFile(dataset, name_hash(&table.name));
        };
        let state = hash_of(&(&table.name, &table.files, editions));
        Self::Earlier(dataset, Digest::from_bytes(state.into()))
    }
}

impl fmt::Display for TableId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Specification(id) => id.fmt(f),
            Self::MultiFile(dataset, name) => write!(f, "{dataset}-{name}"),
            Self::Earlier(dataset, state) => write!(f, "{dataset}-{EARLIER}{state}"),
        }
    }
}
