//! Integration tests of the protocol: scenarios, seeded simulations, properties and golden bytes.

#![expect(clippy::unwrap_used, reason = "a failure should end the test")]

mod agencies;
#[cfg(feature = "sim")]
mod chartered;
#[cfg(feature = "sim")]
mod convergence;
#[cfg(feature = "sim")]
mod council;
mod federation;
#[cfg(feature = "sim")]
mod file_replicas;
#[cfg(feature = "fuzz")]
mod fuzz;
mod golden;
mod properties;
mod replica;
