//! The review of new editions, and the editions that wait for a person.
//!
//! ```text
//! history(file, series) ─► findings(edition, history) ─► verdict(findings, submitter) ─► learning
//! ```
//!
//! `findings` uses an edition's `content_kind`, its `profiles` and its file's `contracts`, and
//! `concerns` has their texts. `held` keeps an edition until it is accepted or discarded.
//!
//! Invariants:
//! - The findings about an edition do not depend on its submitter.
//! - Accepting a hold accepts only the findings that it showed. A handover repeats the privacy
//!   check.
//! - A contract learns only from published editions that had no concern, or that a person has
//!   accepted.

pub(crate) mod concerns;
pub(crate) mod content_kind;
pub(super) mod contracts;
pub(super) mod findings;
pub(super) mod held;
pub(super) mod history;
mod learning;
mod profiles;
pub(super) mod verdict;

use dela_files::Files;

use super::storage::own_files::OwnFiles;
use crate::files::tables::TableReader;
use crate::query::Index;

/// Checks new editions against what has been accepted, and lists those that wait for a person. Its
/// methods use the disk, and sign nothing.
#[derive(Debug, Clone)]
pub struct Review {
    pub(super) index: Index,
    pub(super) files: Files,
    pub(super) own_files: OwnFiles,
    pub(super) tables: TableReader,
    pub(super) dates: super::periods::DatesCache,
}
