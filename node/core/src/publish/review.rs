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
