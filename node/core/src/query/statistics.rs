//! Statistics about the catalogues and their use.
//!
//! `figures` defines each figure, and `census` counts it for today. `history` has this node's daily
//! counts, while `summaries` and `usage` read the monthly ones that agencies have signed.
//! `finished_months` keeps those after their records are gone.

pub(crate) mod census;
pub(super) mod churn;
pub mod daily;
pub(crate) mod figures;
pub(crate) mod finished_months;
pub mod history;
pub(super) mod insight;
pub(crate) mod members;
pub(crate) mod months;
pub(crate) mod organisations;
pub(crate) mod reuses;
pub(crate) mod summaries;
pub(super) mod usage;
