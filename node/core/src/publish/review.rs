//! Doubts about a new edition, and the editions that wait for a person because of them.
//!
//! `comparison` finds the doubts, from an edition's `content_kind`, its `profiles` and its file's
//! `contracts`, and `concerns` describes them. `guards` has each dataset's settings, and `held` keeps an
//! edition until it is accepted or discarded.

pub(super) mod comparison;
pub(crate) mod concerns;
pub(crate) mod content_kind;
pub(super) mod contracts;
pub(super) mod guards;
pub(super) mod held;
mod profiles;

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
    pub(super) held: held::HeldFolder,
    pub(super) guards: guards::Guards,
}
