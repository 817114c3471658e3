//! Data files in transit: resumable uploads, and the cache of files fetched from peers.

pub mod cache;
pub mod uploads;
