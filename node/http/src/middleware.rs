//! Middleware that runs around every handler.

pub mod audit;
pub mod auth;
pub mod caching;
pub(crate) mod compression;
pub(crate) mod cors;
mod dataset_token;
pub(crate) mod edition_prefix;
pub(crate) mod ended_citation;
pub(crate) mod gaps;
pub(crate) mod header_size;
pub(crate) mod moved;
pub(crate) mod panics;
pub mod request_context;
pub(crate) mod request_log;
pub mod security_headers;
pub mod signed_in;
pub(crate) mod staff_networks;
pub mod usage;
pub(crate) mod websocket;
