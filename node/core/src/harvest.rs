//! Harvesting: scheduled imports of remote catalogues, and the link checker.

pub mod link_checker;
pub(crate) mod link_fetch;
mod link_share;
pub mod source;
