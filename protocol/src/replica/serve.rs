//! Request handlers that serve peers.
//!
//! Invariant: only complete catalogues are served. While this node is fetching an agency's
//! catalogue it has neither the old set nor the new one, and responds that it is not ready. The one
//! exception is a catalogue from which removals have dropped records, whose pages are still served.

use super::removals::missing_records;
use super::{Event, Output, Replica, membership, reconcile};
use crate::catalogue::Catalogue;
use crate::fork::Fork;
use crate::head::Head;
use crate::id::{AgencyId, NodeId};
use crate::limits::{AGENCIES_WITHOUT_BUCKETS_MAX, PAGE_BYTES, POSITIONS_PER_MAP_MAX};
use crate::record::{Position, Record};
use crate::store::Store;
use crate::wire::{AgencyHead, Page, Request, Response, Summary};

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
            Request::Heads { agencies } => Response::Heads(self.heads_of(agencies)),
            Request::Since { agency, after } => self.since(agency, *after)?,
            Request::Map { agency, after } => self.positions(agency, *after)?,
            Request::Records { agency, positions } => self.records(agency, positions)?,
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
        let known = self.catalogues.iter().filter(|held| self.is_compared(&held.id()));
        let known = known.filter(|known| known.head.is_some() || known.claimed.is_some()).count();
        if known <= AGENCIES_WITHOUT_BUCKETS_MAX {
            Response::Summaries(self.summaries(|_| true))
        } else {
            Response::Buckets(self.buckets())
        }
    }

    /// Summarises the newest head of each agency in the wanted buckets, and the losing head of any
    /// open fork. An agency's bucket is the first byte of its id.
    fn summaries(&self, wanted: impl Fn(u8) -> bool) -> Vec<Summary> {
        let requested = self.catalogues.iter().filter(|held| {
            let [bucket, ..] = *held.id().as_bytes();
            wanted(bucket) && self.is_compared(&held.id())
        });

        let mut summaries = Vec::new();
        for held in requested {
            let (complete, claimed) = self.counted_heads(held);
            let newest = claimed.or(complete);
            let losing_head = self.open_fork(held).map(Fork::loser);
            for head in newest.into_iter().chain(losing_head) {
                summaries.push(reconcile::summary(&held.id(), head));
            }
        }
        summaries
    }

    /// Returns each agency's held head, its claimed head, so that nobody can hide it, and its fork
    /// proof. The list is cut off at the size of a response, and the requester then requests the
    /// rest.
    fn heads_of(&self, agencies: &[AgencyId]) -> Vec<AgencyHead> {
        let mut bytes = 0;
        let counted = agencies.iter().filter(|agency| self.is_compared(agency));
        let catalogues = counted.filter_map(|agency| self.catalogues.get(agency));
        let heads = catalogues.flat_map(|catalogue| {
            let fork = self.open_fork(catalogue);
            let (held, claimed) = self.counted_heads(catalogue);
            let known = held.into_iter().chain(claimed);
            let mut heads: Vec<&Head> =
                known.chain(fork.into_iter().flat_map(Fork::heads)).collect();
            heads.dedup();
            // Only an agency's first head carries its key statements.
            let mut statements = catalogue.agency.statements().to_vec();
            heads.into_iter().map(move |head| AgencyHead {
                statements: core::mem::take(&mut statements),
                head: head.bytes().to_vec(),
            })
        });

        let length = |entry: &AgencyHead| {
            entry.head.len()
                + entry.statements.iter().map(|statement| statement.len() + 8).sum::<usize>()
        };
        heads
            .take_while(|entry| {
                bytes += length(entry) + 16;
                bytes <= PAGE_BYTES
            })
            .collect()
    }

    /// Returns an agency's head if its catalogue is complete and may be served.
    fn servable_head(&self, agency: &AgencyId) -> Option<&Head> {
        self.head_if(agency, Catalogue::fulfils)
    }

    /// Returns an agency's head if its catalogue may be served, and `is_ready` for that.
    fn head_if(&self, agency: &AgencyId, is_ready: fn(&Catalogue, &Head) -> bool) -> Option<&Head> {
        let is_served = self.is_compared(agency) && !self.is_blocked(agency);
        if !is_served {
            return None;
        }

        let catalogue = self.catalogues.get(agency)?;
        let (counted, _) = self.counted_heads(catalogue);
        let head = catalogue.head.as_ref().filter(|head| Some(*head) == counted);
        head.filter(|head| is_ready(catalogue, head))
    }

    fn since(&self, agency: &AgencyId, after: Position) -> Result<Response, S::Error> {
        // An agency that has lost its data needs the rest before it can replace dropped records. The
        // requester then starts a repair, and gives no strike because that is declined.
        let head = self.head_if(agency, |catalogue, head| {
            catalogue.fulfils(head)
                || missing_records(catalogue, head).is_some_and(|count| count > 0)
        });
        let Some(head) = head else { return Ok(Response::NotReady) };

        let records = self.store.records_after(agency, after, PAGE_BYTES)?;
        let more = match records.last() {
            Some(last) => !self.store.records_after(agency, last.position(), 0)?.is_empty(),
            None => false,
        };
        Ok(Response::Page(Page { head: head.bytes().to_vec(), records: bytes(&records), more }))
    }

    fn positions(&self, agency: &AgencyId, after: Position) -> Result<Response, S::Error> {
        let Some(head) = self.servable_head(agency) else { return Ok(Response::NotReady) };
        let mut positions = self.store.positions_after(agency, after, POSITIONS_PER_MAP_MAX + 1)?;
        let more = positions.len() > POSITIONS_PER_MAP_MAX;
        positions.truncate(POSITIONS_PER_MAP_MAX);
        Ok(Response::Map { head: head.bytes().to_vec(), positions, more })
    }

    fn records(&self, agency: &AgencyId, positions: &[Position]) -> Result<Response, S::Error> {
        let Some(head) = self.servable_head(agency) else { return Ok(Response::NotReady) };
        let mut records: Vec<Record> = Vec::new();
        let mut total = 0;
        for position in positions {
            if let Some(record) = self.store.record(agency, *position)? {
                total += record.bytes().len();
                // The first record is sent whatever its size, so that the peer makes progress.
                if total > PAGE_BYTES && !records.is_empty() {
                    break;
                }
                records.push(record);
            }
        }
        Ok(Response::Records { head: head.bytes().to_vec(), records: bytes(&records) })
    }
}

fn bytes(records: &[Record]) -> Vec<Vec<u8>> {
    records.iter().map(|record| record.bytes().to_vec()).collect()
}
