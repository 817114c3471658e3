//! The requests and responses that tests send in the name of a peer.

use dela_protocol::head::Head;
use dela_protocol::id::Digest;
use dela_protocol::record::{Position, Record};
use dela_protocol::wire::{Page, Request, Response};

use super::harness::agency_id;
use crate::agencies::encode_records;

/// Returns the request for the records of an agency after a position.
pub(crate) fn page_request(agency: usize, after: Position) -> Request {
    Request::Since { agency: agency_id(agency), after }
}

pub(crate) fn is_page_request(request: &Request) -> bool {
    matches!(request, Request::Since { .. })
}

/// Returns a status request that makes its receiver start a round with the sender.
pub(crate) fn status_with_unknown_root() -> Request {
    Request::Status { root: Digest::from_bytes([1; 32]) }
}

/// Returns a page which claims that no records follow it.
pub(crate) fn last_page(head: &Head, records: &[Record]) -> Response {
    let head = head.bytes().to_vec();
    Response::Page(Page { head, records: encode_records(records), more: false })
}

pub(crate) fn page_promising_more(head: &Head, records: &[Record]) -> Response {
    let head = head.bytes().to_vec();
    Response::Page(Page { head, records: encode_records(records), more: true })
}

/// Returns the first response of a repair: a complete map with the positions of these records.
pub(crate) fn map_of_positions(head: &Head, records: &[Record]) -> Response {
    let positions = records.iter().map(Record::position).collect();
    Response::Map { head: head.bytes().to_vec(), positions, more: false }
}

/// Returns the response to a repair's request for single records.
pub(crate) fn requested_records(head: &Head, records: &[Record]) -> Response {
    Response::Records { head: head.bytes().to_vec(), records: encode_records(records) }
}
