#![warn(clippy::wildcard_enum_match_arm, clippy::indexing_slicing)]
//! The Dela protocol: signed records, heads, replication and the bodies of the HTTP API. The crate
//! is pure: it uses no I/O, clock, randomness or threads.
//!
//! # Overview
//!
//! An [agency] is identified by the hash of its inception statement. It publishes
//! [records](record). Each record is a `COSE_Sign1` that carries the complete [description] of one
//! entity, such as a dataset, and has a position in the agency's single-writer sequence. After each
//! change the agency signs a [head], which commits to everything that it currently publishes
//! through a [digest](set_digest) whose update cost does not grow with the set.
//!
//! A [replica] keeps the live records of all agencies in a [store]. New heads arrive by gossip,
//! together with their records if those are small. The replica detects missed updates by comparing
//! a single digest of all heads with a random peer, and then requests the agency's records since
//! its last known position ([wire]). A [catalogue] is complete when the stored records have exactly
//! the digest that its head commits to, regardless of which peer sent them.
//!
//! # Invariants
//!
//! - Every signature covers the type of the signed object and the federation.
//! - Signed bytes are stored, hashed and forwarded exactly as received.
//! - All untrusted input is subject to [limits].
//! - [`dcat`] only reads and never writes back, so signed data stays as published.
//! - [`api`] is the contract with clients. No other module depends on HTTP.

pub mod agency;
pub mod api;
pub mod bucket;
#[doc(hidden)]
pub mod campaign;
pub mod catalogue;
pub(crate) mod codec;
pub(crate) mod cose;
pub mod counts;
pub mod dcat;
mod deprecated;
pub mod description;
pub mod edition;
pub mod federation;
#[doc(hidden)]
pub mod file_grouping;
pub mod file_replicas;
pub mod fork;
#[cfg(feature = "fuzz")]
pub mod fuzz;
#[doc(hidden)]
pub mod handover;
pub mod head;
#[doc(hidden)]
pub mod hubs;
pub mod id;
pub mod key;
pub mod limits;
#[doc(hidden)]
pub mod listing;
pub mod node_record;
pub mod node_wire;
pub mod note;
#[doc(hidden)]
pub mod notice;
pub mod pieces;
pub mod presence;
pub mod record;
#[doc(hidden)]
pub mod removal;
pub mod replica;
pub mod set_digest;
#[cfg(feature = "sim")]
pub mod sim;
pub mod specification;
pub mod store;
#[doc(hidden)]
pub mod summary;
#[doc(hidden)]
pub mod table_details;
pub mod table_schema;
pub mod time;
pub mod wire;
pub use codec::CodecError;
