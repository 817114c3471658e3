//! The services of a node, grouped by subsystem. This crate knows nothing about HTTP.
//!
//! Imports between the subsystems run one way; ARCHITECTURE.md lists the order.

pub mod basis;
pub mod carry_over;
pub mod combined;
pub mod config;
pub mod control;
pub mod driver;
pub mod erased;
pub mod federation;
pub mod fetch;
pub mod files;
pub mod harvest;
pub mod identity;
#[doc(hidden)]
pub mod jobs;
pub mod links;
pub mod membership;
pub mod oidc;
pub mod ops;
pub mod policy;
pub mod publish;
pub mod query;
pub mod replicas;
pub mod reports;
#[doc(hidden)]
pub mod resume;
pub mod sandbox;
pub mod site;
pub mod tables;
pub mod tasks;
pub mod telemetry;
pub mod usage;
pub mod values;
