//! The HTTP server: the APIs, feeds and operations endpoints, built on axum.
//!
//! The public modules are the shared layer that the web UI (`dela-web`) also builds on. The
//! interfaces (`api`, `compat`, `mcp` and `feeds`) are private, and none imports another.
//!
//! Each resource has its own file, and each handler carries its own OpenAPI annotation. Handlers
//! call [`Index`](dela_core::query::Index) and [`Publisher`](dela_core::publish::Publisher), and do
//! not depend on how data is stored, searched or replicated.
//!
//! Invariants:
//! - No axum type is used outside the HTTP layer.
//! - Every error response is a problem with a hint.
//! - Connections, work, time and memory are limited, both per client and in total (`limits`).

pub mod access;
mod api;
pub mod app;
mod ckan_query;
mod compat;
mod connection;
pub mod error;
mod feeds;
#[cfg(feature = "fuzz")]
pub mod fuzz;
pub mod inventory;
pub mod limits;
mod mcp;
pub mod middleware;
pub mod paths;
pub mod public_url;
pub mod rdf;
pub mod request;
pub mod response;
mod router;
pub mod search;
pub mod session;
pub mod tables;
pub mod url;

pub use access::{Access, ClientAddress};
pub use app::{App, AppState, SignIns};
pub use connection::{serve, serve_socket};
pub use router::{WebUi, api_description, router};
