//! Follows the pagination of an LDES feed, which uses the TREE vocabulary.

use std::collections::{BTreeSet, VecDeque};

use super::error::unreadable;
use crate::fetch::Document;
use crate::import::reader::feed::Feed;
use crate::import::reader::{self, Page};
use crate::rdf::Format;

use super::pages::rebased;
use super::{HarvestError, Session};

/// The `Accept` header for a feed, which needs a format with named graphs.
pub(super) const ACCEPT: &str = "application/trig, application/ld+json;q=0.9";

/// How many pages without members may follow each other in a single chain. The inner pages of a
/// tree have no members, but they branch. A feed with one page a day can be idle for a year.
const EMPTY_PAGES_MAX: u32 = 400;

/// Reads all pages of a feed, given the first.
pub(super) fn follow(session: &mut Session<'_>, first: Document) -> Result<Page, HarvestError> {
    let requested = first.address.clone();
    let mut feed = Feed::default();
    let mut seen = BTreeSet::from([without_fragment(&requested)]);
    let mut queue = VecDeque::new();
    let mut document = first;
    let mut page_index = 0;
    let mut empty_pages = 0;

    loop {
        let to_error = |error| unreadable(&document.address, error);
        let format = format(&document);
        let page = reader::named(&document.body, format, &document.address).map_err(to_error)?;
        for link in feed.add(&page, page_index).map_err(to_error)? {
            let next = rebased(&link, &document.address, &requested)?;
            if seen.insert(without_fragment(&next)) {
                queue.push_back(next);
            }
        }

        page_index += 1;
        // The inner pages of a tree have no members, but they branch. Only a single chain counts.
        let is_single_chain = queue.len() == 1;
        let is_empty =
            is_single_chain && page.graph.find(&["https://w3id.org/tree#member"]).is_empty();
        empty_pages = if is_empty { empty_pages + 1 } else { 0 };
        if empty_pages > EMPTY_PAGES_MAX {
            return Err(HarvestError::Answer {
                address: requested,
                what: format!("is a feed with more than {EMPTY_PAGES_MAX} empty pages in a row"),
                hint: "ask the feed's operator to remove the relation from its last page",
            });
        }

        let Some(next) = queue.pop_front() else { break };
        document = session.document(&next, ACCEPT)?;
    }
    feed.finish().map_err(|error| unreadable(&requested, error))
}

/// Returns the format of a page.
pub(super) fn format(document: &Document) -> Format {
    match Format::sniff(&document.body) {
        format @ (Format::JsonLd | Format::NQuads) => format,
        _ => Format::TriG,
    }
}

/// Returns a URL without its fragment.
fn without_fragment(address: &str) -> String {
    address.split('#').next().unwrap_or_default().to_owned()
}
