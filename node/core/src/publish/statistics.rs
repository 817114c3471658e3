//! Signs the agency's monthly figures. `query::statistics` counts and reads them.

pub(super) mod summaries;
pub(super) mod usage;
