//! The HTTP server: the API, the web UI and the operations endpoints, built on axum.
//!
//! Each resource has its own file, and each handler carries its own OpenAPI annotation. Handlers
//! call [`Index`](dela_core::query::Index) and [`Publisher`](dela_core::publish::Publisher), and do
//! not depend on how data is stored, searched or replicated.
//!
//! Invariants:
//! - No axum type is used outside the HTTP layer.
//! - Every error response is a problem with a hint.
//! - Connections, work, time and memory are limited, both per client and in total (`limits`).
//! - Every feature works without JavaScript.

mod access;
mod api;
mod app;
mod ckan_query;
mod compat;
mod connection;
mod error;
mod feeds;
#[cfg(feature = "fuzz")]
pub mod fuzz;
mod inventory;
mod limits;
mod mcp;
mod middleware;
mod paths;
mod public_url;
mod rdf;
mod request;
mod response;
mod router;
mod search;
mod session;
mod tables;
mod ui;
mod url;

pub use access::{Access, ClientAddress};
pub use app::{App, AppState, SignIns};
pub use connection::serve;
pub use router::{api_description, router};
