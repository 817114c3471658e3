//! Data files: resumable uploads, the cache of files fetched from peers, and their tables.

pub mod cache;
pub mod tables;
pub mod uploads;
