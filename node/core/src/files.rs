//! Data files: resumable uploads, the cache of files fetched from peers, and their tables.

pub mod cache;
mod peer_load;
pub mod tables;
pub mod uploads;
