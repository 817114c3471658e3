//! Replicas of shared files.

pub mod transfer;
