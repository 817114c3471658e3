//! Harvesting: scheduled imports of remote catalogues.

pub mod source;
