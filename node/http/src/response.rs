//! Building responses: conditional requests, the response cache, CSV, workbooks and downloads.

pub(crate) mod attachment;
pub(crate) mod cache;
pub(crate) mod conditional;
pub(crate) mod csv;
pub(crate) mod download;
pub(crate) mod range;
pub(crate) mod workbook;

/// A mark on an answer whose bytes are counted already, because others read them too.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accounted;
