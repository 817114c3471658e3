//! Building responses: conditional requests, the response cache and CSV output.

pub(crate) mod cache;
pub(crate) mod conditional;
pub(crate) mod csv;

/// A mark on an answer whose bytes are counted already, because others read them too.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accounted;
