//! Doubts about a new edition, and the editions that wait for a person because of them.
//!
//! `concerns` and `content_kind` find the doubts, `guards` has each dataset's settings, and `held`
//! keeps an edition until it is accepted or discarded.

pub(super) mod concerns;
pub(crate) mod content_kind;
pub(super) mod guards;
pub(super) mod held;
