//! Building responses: conditional requests, the response cache, CSV, workbooks and downloads.

pub mod attachment;
pub mod cache;
pub mod conditional;
pub mod csv;
pub mod download;
pub mod range;
pub(crate) mod workbook;

/// A mark on an answer whose bytes are counted already, because others read them too.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accounted;
