//! Building responses: conditional requests, the response cache and CSV output.

pub(crate) mod cache;
pub(crate) mod conditional;
pub(crate) mod csv;
