//! The Dela node: the `delad` daemon, and the facade over the crates that it is built from.
//!
//! [`Node::start`] wires the record store, the search index, the network, the core services and
//! the HTTP server together and returns a handle. `delad` and the testnet both use it.

mod allocator;
pub mod daemon;
mod deprecated;
mod facade;
#[cfg(feature = "fuzz")]
pub mod fuzz;
pub mod node;
pub mod subprocess;
mod systemd;

pub use allocator::tune_allocator;
pub use dela_core::config::{Config, FullConfig};
pub use dela_os::VERSION;
#[doc(hidden)]
pub use deprecated::root::*;
pub use facade::*;
pub use node::{Node, StartError};
