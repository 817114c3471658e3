//! Harvests a geodata catalogue through CSW 2.0.2, with `GetRecords` requests over GET.
//!
//! A page that fails is halved until the record that causes the failure is found. If a few records
//! cannot be read, the others are returned with a warning that prevents all withdrawals.
//!
//! Invariants:
//! - All requests go to the configured endpoint, whatever its capabilities say.
//! - A harvest is complete only if the distinct records received equal the number matched.

use std::collections::HashSet;

use dela_protocol::api::SourceKind;

use super::error::unreadable;
use super::{ACCEPT, HarvestError, Session};
use crate::fetch::{Document, FetchError};
use crate::import::count;
use crate::import::reader::iso::{Collection, warnings, xml};
use crate::import::reader::paging::Paging;
use crate::import::reader::{Page, csw};
use crate::import::url::Url;
use crate::rdf::{self, Annotations, Notice, ParseError};

mod address;

use address::Query;
pub use address::{is_unfiltered_geodata, with_owner};

const ACCEPT_XML: &str = "application/xml, text/xml;q=0.9, */*;q=0.1";

/// The page size of each attempt. A server that cannot sort loses records at the edges of pages,
/// so later attempts have fewer edges or other ones.
const PAGE_SIZES: [u64; 3] = [50, 200, 37];

/// The maximum number of records that may be missing from a harvest. More indicate a failing
/// server, and each costs several requests.
const MISSING_MAX: u64 = 20;

/// Harvests a source whose URL shows that it is CSW, or has an owner filter. Returns `None` for any
/// other source.
pub(super) fn by_address(
    session: &mut Session<'_>,
    source: &str,
    kind: SourceKind,
) -> Result<Option<Page>, HarvestError> {
    let (address, owners) = address::split_owners(source);
    if kind == SourceKind::Auto
        && address::is_endpoint(&address)
        && let Some(page) = harvest(session, &address, &owners)?
    {
        return Ok(Some(page));
    }

    // Only geodata can be filtered by owner, so such a source is CSW or a document of records.
    if owners.is_empty() {
        return Ok(None);
    }
    let document = match session.document(&address, ACCEPT) {
        Ok(document) => document,
        Err(error) => return after_error(session, source, error).map(Some),
    };
    if let Some(page) = by_response(session, source, &document)? {
        return Ok(Some(page));
    }
    read_document(&document, &owners).map(Some)
}

/// Harvests a source whose first response shows that it is CSW or GeoNetwork's front page.
pub(super) fn by_response(
    session: &mut Session<'_>,
    source: &str,
    document: &Document,
) -> Result<Option<Page>, HarvestError> {
    let (address, owners) = address::split_owners(source);
    if rdf::is_web_page(&document.body) {
        let Some(endpoint) = address::of_front_page(document) else { return Ok(None) };
        return harvest_geonetwork_page(session, address, &endpoint, &owners);
    }

    let is_csw = xml::root(&document.body).is_some_and(|root| match root.name.as_str() {
        "Capabilities" => root.attributes.iter().any(|(_, value)| value.contains("/cat/csw")),
        "ExceptionReport" => address::parameter(&address, "service").is_none(),
        "GetRecordsResponse" => address::parameter(&address, "request").is_some(),
        _ => false,
    });
    if is_csw { harvest(session, &address, &owners) } else { Ok(None) }
}

/// Harvests the record or the catalogue that GeoNetwork's web page at `address` shows.
fn harvest_geonetwork_page(
    session: &mut Session<'_>,
    address: String,
    endpoint: &str,
    owners: &[String],
) -> Result<Option<Page>, HarvestError> {
    // The page has its route in the fragment, such as `#/metadata/ID`.
    let route = address.split_once('#').map_or("", |(_, route)| route);
    if let Some(id) = route.strip_prefix("/metadata/") {
        let id = percent_encoding::percent_decode_str(Url::new(id).base).decode_utf8_lossy();
        let record = session.document(&address::record(endpoint, &id), ACCEPT_XML)?;
        return read_document(&record, owners).map(Some);
    }

    if route.contains('=') {
        return Err(HarvestError::Answer {
            address,
            what: "is a search in GeoNetwork's web page, which cannot be harvested".to_owned(),
            hint: "remove the part from # onwards, and select records with --owner or a CSW \
                   constraint",
        });
    }
    harvest(session, endpoint, owners)
}

/// Tries CSW after a first request failed: an endpoint may reject one without parameters. Returns
/// the original error if that is not the cause.
pub(super) fn after_error(
    session: &mut Session<'_>,
    source: &str,
    error: HarvestError,
) -> Result<Page, HarvestError> {
    let (address, owners) = address::split_owners(source);
    if matches!(error, HarvestError::Fetch(FetchError::Status { status: 400, .. }))
        && let Ok(Some(query)) = negotiate(session, &address)
    {
        return read_all(session, &address, &query, &owners);
    }
    Err(error)
}

/// Fails if a harvest was marked as incomplete.
pub(super) fn refuse_incomplete(
    address: &str,
    annotations: &Annotations,
) -> Result<(), HarvestError> {
    let notice = annotations.notices().iter().find(|notice| *notice.kind == warnings::INCOMPLETE);
    let Some(notice) = notice else { return Ok(()) };

    Err(HarvestError::Answer {
        address: address.to_owned(),
        what: format!("did not deliver all its records: {}", notice.detail),
        hint: "ask the catalogue's operator to repair the records or to rebuild the index",
    })
}

/// Reads one document of records with an owner filter.
fn read_document(document: &Document, owners: &[String]) -> Result<Page, HarvestError> {
    let address = document.address.clone();
    let page = csw::page(&document.body, Some(&address), owners)
        .map_err(|error| unreadable(&address, error))?;
    let Some(page) = page else {
        return Err(HarvestError::Answer {
            address,
            what: "has no geodata records (ISO 19139 or CSW) to filter by owner".to_owned(),
            hint: "use the URL of the CSW endpoint, or remove the owner filter",
        });
    };
    match (page.items(), page.paging.total) {
        (came, Some(total)) if came < total => Err(HarvestError::Half { address, came, total }),
        _ => Ok(page),
    }
}

/// Harvests an endpoint. Returns `None` if it does not respond as CSW.
fn harvest(
    session: &mut Session<'_>,
    address: &str,
    owners: &[String],
) -> Result<Option<Page>, HarvestError> {
    let query = negotiate(session, address)?;
    query.map(|query| read_all(session, address, &query, owners)).transpose()
}

/// The reason why a request gave no records.
enum Failure {
    /// The response is not from a CSW server.
    Foreign(HarvestError),
    /// The server could not produce these records, or they are malformed.
    Records(HarvestError),
    /// The page took too long or was too large, or the server is down.
    Load(HarvestError),
    /// Another request would not help.
    Fatal(HarvestError),
}

/// Requests a page. Returns its records and the number matched.
fn request_page(
    session: &mut Session<'_>,
    address: &str,
    url: &str,
) -> Result<(Vec<csw::Item>, u64), Failure> {
    let document = session.document(url, ACCEPT_XML).map_err(|error| match error {
        HarvestError::Fetch(FetchError::Status { status: 404, .. }) => Failure::Foreign(error),
        HarvestError::Fetch(FetchError::Status { status: 400 | 500, .. }) => {
            Failure::Records(error)
        }
        HarvestError::Fetch(
            FetchError::Status { status: 408 | 502 | 504, .. }
            | FetchError::Unreachable { .. }
            | FetchError::TooLong { .. },
        ) => Failure::Load(error),
        _ => Failure::Fatal(error),
    })?;

    let invalid = |error: ParseError| Failure::Records(unreadable(address, error));
    let bad_response = |what: &str| HarvestError::Answer {
        address: address.to_owned(),
        what: what.to_owned(),
        hint: "open the URL in a browser, and report the problem to the catalogue's operator",
    };

    let root = xml::root(&document.body).map(|root| root.name);
    let text = String::from_utf8_lossy(&document.body);
    let base = Some(Url::new(address).base);
    if root.as_deref() == Some("ExceptionReport") {
        rdf::refuse_geodata(&text, base).map_err(invalid)?;
    }
    if root.as_deref() != Some("GetRecordsResponse") {
        return Err(Failure::Foreign(bad_response("did not return a CSW response")));
    }

    let records = csw::records(&text, base).map_err(invalid)?;
    match records.matched {
        None => Err(Failure::Fatal(bad_response("does not state numberOfRecordsMatched"))),
        Some(1..) if records.items.is_empty() => {
            Err(Failure::Records(bad_response("reports matching records but returned none")))
        }
        Some(matched) => Ok((records.items, matched)),
    }
}

/// Finds a request that the server accepts. Returns `None` if it does not respond as CSW.
fn negotiate(session: &mut Session<'_>, address: &str) -> Result<Option<Query>, HarvestError> {
    if address::is_other_request(address) {
        return Ok(None);
    }
    let mut first_error = None;
    for query in Query::candidates(address) {
        // The first record may be broken, which does not mean that the request is wrong.
        for start in [1, 2] {
            match request_page(session, address, &query.page(start, 1)) {
                Ok(_) => return Ok(Some(query)),
                Err(Failure::Foreign(_)) if first_error.is_none() => return Ok(None),
                Err(Failure::Records(error) | Failure::Foreign(error)) => {
                    first_error.get_or_insert(error);
                }
                Err(Failure::Load(error) | Failure::Fatal(error)) => return Err(error),
            }
        }
    }
    first_error.map_or(Ok(None), Err)
}

/// One pass through all pages.
struct Pass {
    collection: Collection,
    received: HashSet<String>,
    matched: u64,
    /// The positions of the records that the server could not deliver.
    broken: Vec<u64>,
}

/// Reads all records, and starts again if the catalogue changed or the pages lost records.
fn read_all(
    session: &mut Session<'_>,
    address: &str,
    query: &Query,
    owners: &[String],
) -> Result<Page, HarvestError> {
    let mut last_pass = None;
    // A server that cannot sort loses records at the edges of pages, so each attempt has other
    // edges.
    for size in PAGE_SIZES {
        last_pass = read_once(session, address, query, owners, size)?;
        let is_complete =
            |pass: &Pass| count(pass.received.len() + pass.broken.len()) == pass.matched;
        if last_pass.as_ref().is_some_and(is_complete) {
            break;
        }
    }

    let Some(Pass { mut collection, received, matched, broken }) = last_pass else {
        return Err(HarvestError::Changing { address: address.to_owned() });
    };

    let came = count(received.len());
    if came != matched {
        if came == 0 || matched.abs_diff(came) > MISSING_MAX {
            return Err(HarvestError::Half { address: address.to_owned(), came, total: matched });
        }

        // A few missing records only give a warning, which prevents withdrawals.
        let positions = broken.iter().map(|position| format!("startPosition={position}"));
        let detail: Vec<String> =
            [format!("{came}/{matched}")].into_iter().chain(positions).collect();
        let notice = Notice::new(&warnings::INCOMPLETE, Url::new(address).base);
        collection.warn_first(notice.with(detail.join(", ")));
    }
    collection.finish(Paging::default()).map_err(|error| unreadable(address, error))
}

/// Reads all pages once. Returns `None` if the number of matching records changed meanwhile.
fn read_once(
    session: &mut Session<'_>,
    address: &str,
    query: &Query,
    owners: &[String],
    mut size_max: u64,
) -> Result<Option<Pass>, HarvestError> {
    let invalid = |error: ParseError| unreadable(address, error);
    let mut collection = Collection::new(owners).map_err(invalid)?;
    let mut received = HashSet::new();
    let mut broken = Vec::new();
    let mut total = None;
    let mut start = 1_u64;
    let mut size = size_max;

    while total.is_none_or(|total| start <= total) {
        match request_page(session, address, &query.page(start, size)) {
            Ok((items, matched)) => {
                if *total.get_or_insert(matched) != matched {
                    return Ok(None);
                }

                let received_before_page = received.len();
                for item in &items {
                    let received_before_item = received.len();
                    received.extend(item.keys.iter().cloned());
                    if received.len() > received_before_item {
                        item.add_to(&mut collection).map_err(invalid)?;
                    }
                    // `nextRecord` is often wrong, and a server may send fewer than requested.
                    start = start.saturating_add(count(item.keys.len()));
                }

                // A server that ignores `startPosition` sends the same page for ever.
                let has_nothing_new = received.len() == received_before_page;
                let plausible_start_max = count(received_before_page).saturating_mul(2) + size_max;
                if has_nothing_new && start > plausible_start_max {
                    break;
                }
                size = size.saturating_mul(2).min(size_max);
            }
            // A page that was too heavy lowers the page size for good.
            Err(Failure::Load(_)) if size > 1 => {
                size /= 2;
                size_max = size;
            }
            // A failing page is halved until the broken record is found, which is then skipped.
            Err(Failure::Records(_)) if size > 1 => size /= 2,
            Err(Failure::Records(_)) if count(broken.len()) < MISSING_MAX => {
                broken.push(start);
                start = start.saturating_add(1);
            }
            Err(
                Failure::Records(error)
                | Failure::Load(error)
                | Failure::Foreign(error)
                | Failure::Fatal(error),
            ) => return Err(error),
        }
    }
    Ok(Some(Pass { collection, received, matched: total.unwrap_or(0), broken }))
}

#[cfg(test)]
mod tests;
