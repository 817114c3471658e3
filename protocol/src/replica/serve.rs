//! Request handlers that serve peers.
//!
//! Invariant: only complete catalogues are served. While this node is fetching an agency's
//! catalogue it has neither the old set nor the new one, and responds that it is not ready. The one
//! exception is a catalogue from which removals have dropped records, whose pages are still served.

use super::reconcile::{bucket_of, summary};
use super::removals::missing_records;
use super::{Event, Output, Replica, membership};
use crate::catalogue::Catalogue;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::{AgencyId, NodeId};
use crate::limits::{AGENCIES_WITHOUT_BUCKETS_MAX, PAGE_BYTES, POSITIONS_PER_MAP_MAX};
use crate::record::{Position, Record};
use crate::store::Store;
use crate::wire::{AgencyHead, Page, Request, Response, Summary};

/// An allowance for the encoding of one byte string in a list.
pub(super) const ITEM_OVERHEAD_BYTES: usize = 8;

/// An allowance for the encoding of one head in a list, apart from its key statements.
const HEAD_OVERHEAD_BYTES: usize = 16;

impl<S: Store> Replica<S> {
    pub(super) fn on_request(
        &mut self,
        from: NodeId,
        token: u64,
        request: &Request,
    ) -> Result<(), S::Error> {
        let response = match request {
            // Membership requests precede the access check, because they carry the certificate.
            Request::Membership(question) => {
                Response::Membership(self.serve_membership(from, question))
            }
            _ if !self.may_read(&from) => membership::denied(),
            Request::Status { root } => {
                if *root == self.known() {
                    Response::Same
                } else {
                    // The peer may also have heads that this node lacks.
                    self.begin_round(from);
                    self.mismatch_response()
                }
            }
            Request::Summaries { buckets } => {
                Response::Summaries(self.summaries(|bucket| buckets.contains(&bucket)))
            }
            Request::Heads { agencies } => Response::Heads(self.requested_heads(agencies)),
            Request::Since { agency, after } => self.serve_page(agency, *after)?,
            Request::Map { agency, after } => self.serve_map(agency, *after)?,
            Request::Records { agency, positions } => self.serve_records(agency, positions)?,
        };

        self.accounts.note_served(from, request, &response, self.now);
        let records = response.records().len();
        self.outputs.push(Output::Respond { token, response });
        if records > 0 {
            self.outputs.push(Output::Event(Event::Served { peer: from, records }));
        }
        Ok(())
    }

    fn mismatch_response(&self) -> Response {
        let agency_count =
            self.compared_catalogues().filter(|catalogue| catalogue.has_known_head()).count();
        if agency_count <= AGENCIES_WITHOUT_BUCKETS_MAX {
            Response::Summaries(self.summaries(|_| true))
        } else {
            Response::Buckets(self.bucket_digests())
        }
    }

    /// Summarises the newest head of each agency in the wanted buckets, and the losing head of any
    /// open fork.
    fn summaries(&self, is_bucket_wanted: impl Fn(u8) -> bool) -> Vec<Summary> {
        let mut summaries = Vec::new();
        for catalogue in self.catalogues.iter() {
            let agency = catalogue.id();
            if !is_bucket_wanted(bucket_of(&agency)) || !self.is_in_digests(&agency) {
                continue;
            }

            let advertised = self.advertised_heads(catalogue);
            let newest_head = advertised.claimed.or(advertised.held);
            let losing_head = self.open_fork(catalogue).map(Fork::loser);
            for head in newest_head.into_iter().chain(losing_head) {
                summaries.push(summary(&agency, head));
            }
        }
        summaries
    }

    /// Returns each agency's held head, its claimed head, so that nobody can hide it, and its fork
    /// proof. The list is cut off at the size of a response, and the requester then requests the
    /// rest.
    fn requested_heads(&self, agencies: &[AgencyId]) -> Vec<AgencyHead> {
        let compared = agencies.iter().filter(|agency| self.is_in_digests(agency));
        let catalogues = compared.filter_map(|agency| self.catalogues.get(agency));
        take_page(catalogues.flat_map(|catalogue| self.head_entries(catalogue)), encoded_size)
    }

    /// Returns one agency's entries in a response with heads.
    fn head_entries<'a>(&'a self, catalogue: &'a Catalogue) -> impl Iterator<Item = AgencyHead> {
        let advertised = self.advertised_heads(catalogue);
        let fork_heads = self.open_fork(catalogue).into_iter().flat_map(Fork::heads);
        let mut heads: Vec<&Head> =
            advertised.held.into_iter().chain(advertised.claimed).chain(fork_heads).collect();
        heads.dedup();

        // Only an agency's first head carries its key statements.
        let mut statements = catalogue.agency.statements().to_vec();
        heads.into_iter().map(move |head| AgencyHead {
            statements: core::mem::take(&mut statements),
            head: head.bytes().to_vec(),
        })
    }

    /// Returns an agency's head if its catalogue is complete and may be served.
    fn servable_head(&self, agency: &AgencyId) -> Option<&Head> {
        self.servable_head_if(agency, Catalogue::fulfils)
    }

    /// Returns an agency's head if its catalogue may be served, and `is_ready` for that.
    fn servable_head_if(
        &self,
        agency: &AgencyId,
        is_ready: fn(&Catalogue, &Head) -> bool,
    ) -> Option<&Head> {
        let is_served = self.is_in_digests(agency) && !self.is_blocked(agency);
        if !is_served {
            return None;
        }

        let catalogue = self.catalogues.get(agency)?;
        let head = catalogue.head.as_ref()?;
        let is_advertised = self.advertised_heads(catalogue).held == Some(head);
        (is_advertised && is_ready(catalogue, head)).then_some(head)
    }

    fn serve_page(&self, agency: &AgencyId, after: Position) -> Result<Response, S::Error> {
        let Some(head) = self.servable_head_if(agency, is_complete_except_for_dropped) else {
            return Ok(Response::NotReady);
        };

        let records = self.store.records_after(agency, after, PAGE_BYTES)?;
        let more = match records.last() {
            // The store returns one record even without room for it, if there is one.
            Some(last) => !self.store.records_after(agency, last.position(), 0)?.is_empty(),
            None => false,
        };
        Ok(Response::Page(Page {
            head: head.bytes().to_vec(),
            records: signed_bytes(&records),
            more,
        }))
    }

    fn serve_map(&self, agency: &AgencyId, after: Position) -> Result<Response, S::Error> {
        let Some(head) = self.servable_head(agency) else { return Ok(Response::NotReady) };
        let mut positions = self.store.positions_after(agency, after, POSITIONS_PER_MAP_MAX + 1)?;
        let more = positions.len() > POSITIONS_PER_MAP_MAX;
        positions.truncate(POSITIONS_PER_MAP_MAX);
        Ok(Response::Map { head: head.bytes().to_vec(), positions, more })
    }

    fn serve_records(
        &self,
        agency: &AgencyId,
        positions: &[Position],
    ) -> Result<Response, S::Error> {
        let Some(head) = self.servable_head(agency) else { return Ok(Response::NotReady) };
        let mut records: Vec<Record> = Vec::new();
        let mut total_bytes = 0;
        for position in positions {
            if let Some(record) = self.store.record(agency, *position)? {
                total_bytes += record.bytes().len();
                // The first record is sent whatever its size, so that the peer makes progress.
                if total_bytes > PAGE_BYTES && !records.is_empty() {
                    break;
                }
                records.push(record);
            }
        }
        Ok(Response::Records { head: head.bytes().to_vec(), records: signed_bytes(&records) })
    }
}

/// Returns whether a catalogue matches its head, or only lacks records that removals have dropped.
///
/// An agency that has lost its data needs the rest before it can replace dropped records. The
/// requester then starts a repair, and gives no strike because that is declined.
fn is_complete_except_for_dropped(catalogue: &Catalogue, head: &Head) -> bool {
    catalogue.fulfils(head) || missing_records(catalogue, head).is_some_and(|count| count > 0)
}

/// Collects the first items, as many as fit in a page.
pub(super) fn take_page<T>(
    items: impl Iterator<Item = T>,
    size_of: impl Fn(&T) -> usize,
) -> Vec<T> {
    let mut page = Vec::new();
    let mut total_bytes = 0;
    for item in items {
        total_bytes += size_of(&item);
        if total_bytes > PAGE_BYTES {
            break;
        }
        page.push(item);
    }
    page
}

/// Returns an upper bound on the size of an entry in a response.
fn encoded_size(entry: &AgencyHead) -> usize {
    let statement_bytes: usize =
        entry.statements.iter().map(|statement| statement.len() + ITEM_OVERHEAD_BYTES).sum();
    entry.head.len() + statement_bytes + HEAD_OVERHEAD_BYTES
}

fn signed_bytes(records: &[Record]) -> Vec<Vec<u8>> {
    records.iter().map(|record| record.bytes().to_vec()).collect()
}
