//! The node: joins the core to disk, network and HTTP.
//!
//! [`Node::start`] makes everything and returns a handle; `delad` and the
//! testnet both use it. Inside, `storage` (sled), `search` (tantivy), `network`
//! (libp2p) and `http` (axum) know nothing of each other: only [`driver`] and
//! [`node`] know them all.

mod allocator;
pub mod belonging;
pub mod calls;
pub mod clock;
pub mod command;
pub mod config;
pub mod copies;
pub mod council;
pub mod counting;
pub mod daemon;
mod deprecated;
pub mod disk;
pub mod domain;
pub mod driver;
mod durable;
pub mod fetch;
pub mod files;
pub mod folder;
#[cfg(feature = "fuzz")]
pub mod fuzz;
pub mod health;
pub mod hidden;
pub mod history;
pub mod http;
pub mod identity;
pub mod inbox;
pub mod index;
pub mod key_file;
pub mod links;
pub mod live;
pub mod network;
pub mod node;
pub mod opening;
mod own_files;
mod own_records;
pub mod policy;
pub mod publish;
pub mod reader;
mod sealed;
pub mod search;
pub mod site;
pub mod source;
pub mod storage;
pub mod subprocess;
mod supervisor;
pub mod telemetry;
pub mod tokens;
pub mod trace;
pub mod trouble;
pub mod uploads;
pub mod webhook;

pub use config::Config;
#[doc(hidden)]
pub use deprecated::root::*;
pub use node::{Node, StartError};

/// The version of this software, with the commit that it was built of.
pub const VERSION: &str = env!("VERSION_AND_COMMIT");
