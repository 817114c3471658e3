//! What must hold for any bytes that reach a node from outside, beside the files
//! of [`dela_catalogue::fuzz`]: one function for each reader.
//!
//! Those of the network, of HTTP and of the search are in those modules, because
//! what they call is private there.
//!
//! Invariant: a function panics only when a reader breaks a promise.

use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;

use crate::search::fuzz::search_document;

#[doc(hidden)]
pub use crate::deprecated::fuzz::*;
pub use crate::http::fuzz::{http_headers, http_query};
pub use crate::network::fuzz::{addresses, frame};
pub use crate::search::fuzz::search;
pub use dela_catalogue::fuzz::Target;

/// Every function here by its name, which is also the name of its fuzzer and of
/// its corpus.
pub const TARGETS: &[Target] = &[
    ("addresses", addresses),
    ("export", export),
    ("frame", frame),
    ("http_headers", http_headers),
    ("http_query", http_query),
    ("search", search),
];

/// A description as another node sends it: what holds when it is written, and it
/// can be searched.
pub fn export(data: &[u8]) {
    dela_catalogue::fuzz::export(data);
    let Ok(description) = Description::decode(data) else { return };
    search_document(Resource::of(&description));
}
