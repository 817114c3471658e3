//! Integration tests of `dela-catalogue`, with realistic, malformed and malicious catalogues.

#![cfg(test)]

mod compose;
mod corpus;
#[cfg(feature = "fuzz")]
mod fuzz;
mod import;
mod input;
