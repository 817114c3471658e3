//! Fuzz targets for the node's untrusted input, one function per parser. The targets for catalogue
//! files are in [`dela_catalogue::fuzz`].
//!
//! The network, HTTP and search targets are defined in those modules, because they call private
//! code.
//!
//! Invariant: a target panics only if a parser violates one of its guarantees.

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
