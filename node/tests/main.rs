//! Integration tests of the node's components with a real disk, network and HTTP server.

#![cfg(test)]

mod child;
#[cfg(feature = "fuzz")]
mod fuzz;
mod http;
mod network;
mod removals;
mod replicas;
mod sample;
mod search;
mod storage;
