//! Harvesting: scheduled imports of remote catalogues.

pub mod identify;
pub mod source;
