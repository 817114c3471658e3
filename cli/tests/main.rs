//! Integration tests of the output and exit codes of `dela`, against a mock node.

#![expect(clippy::unwrap_used, reason = "a test should fail if its setup does")]

mod aliases;
#[cfg(target_os = "linux")]
mod confirming;
mod conformance;
mod errors;
mod findings;
mod getting;
mod leaving;
mod node;
mod output;
mod reference;
mod replicas;
mod rows;
mod stories;
mod token;
mod trash;
mod unknown;
mod uploads;
