//! Building responses: conditional requests, the response cache, CSV, workbooks and downloads.

pub mod attachment;
pub mod cache;
pub mod conditional;
pub mod csv;
pub mod download;
pub(crate) mod openapi;
pub mod range;
pub(crate) mod workbook;

/// Marks a response that needs no memory permit, because it is streamed from the disk or already
/// counted in the response cache.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Accounted;
