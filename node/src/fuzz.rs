//! Fuzz targets for the node's untrusted input, one function per parser. The targets for catalogue
//! files are in [`dela_catalogue::fuzz`].
//!
//! The network, HTTP, job and search targets are defined in those modules, because they call
//! private code.
//!
//! Invariant: a target panics only if a parser violates one of its guarantees.

pub use dela_catalogue::fuzz::Target;
#[doc(hidden)]
#[deprecated(note = "moved to `dela_catalogue::fuzz`")]
pub use dela_catalogue::fuzz::{
    ckan, data_json, dataset, feed, json_ld, n_quads, n_triples, rdf_xml, trig, turtle,
};
#[doc(hidden)]
pub use dela_core::jobs::fuzz::job;
pub use dela_http::fuzz::http_query;
#[doc(hidden)]
pub use dela_http::fuzz::mcp;
pub use dela_p2p::fuzz::{addresses, frame};
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
pub use dela_search::fuzz::search;
use dela_search::fuzz::search_document;
pub use dela_web::fuzz::http_headers;

/// Every function here by its name, which is also the name of its fuzzer and of
/// its corpus.
pub const TARGETS: &[Target] = &[
    ("addresses", addresses),
    ("export", export),
    ("frame", frame),
    ("http_headers", http_headers),
    ("http_query", http_query),
    ("job", job),
    ("mcp", mcp),
    ("search", search),
];

/// A description as another node sends it: what holds when it is written, and it
/// can be searched.
pub fn export(data: &[u8]) {
    dela_catalogue::fuzz::export(data);
    let Ok(description) = Description::decode(data) else { return };
    search_document(Resource::of(&description));
}
