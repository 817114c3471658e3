//! Prefetching of small changes, based only on a peer's summary.
//!
//! When a summary shows that an agency is slightly ahead, the page of changes is requested
//! directly. The page includes the head, and the agency's key statements are already known, so
//! requesting the head first would transfer both needlessly.
//!
//! Invariant: summaries are unsigned, so a prefetch never starts or delays a regular fetch. If the
//! response does not match the summary, the replica requests the peer's heads as it would without a
//! prefetch.

use super::Replica;
use super::reconcile::Purpose;
use crate::catalogue::Catalogue;
use crate::head::Head;
use crate::id::{AgencyId, NodeId};
use crate::limits::{PROMISED_POSITIONS_MAX, PULLS_MAX, RECONCILE_INTERVAL_MIN};
use crate::record::Position;
use crate::store::Store;
use crate::wire::{Page, Request};

/// A small change that a peer has advertised in a summary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Prefetch {
    pub(super) agency: AgencyId,
    /// The position of the held head. `until` is that of the advertised head.
    after: Position,
    until: Position,
}

impl<S: Store> Replica<S> {
    /// Returns a prefetch if the advertised head is slightly ahead of a complete one. A difference
    /// of one position is a head without records, and those are cheaper to request in bulk.
    pub(super) fn plan_prefetch(
        &self,
        catalogue: &Catalogue,
        key_index: u32,
        until: Position,
    ) -> Option<Prefetch> {
        let agency = catalogue.id();
        let is_own = self.own_agency() == Some(agency);
        let is_refused = self.is_short_of_room || self.is_blocked(&agency);
        if is_own || is_refused || catalogue.claimed.is_some() {
            return None;
        }

        let held_head = catalogue.head.as_ref()?;
        let after = held_head.position();
        let continues_held_head = held_head.key_index() == key_index && after.epoch == until.epoch;
        let positions_ahead = until.seq.saturating_sub(after.seq);
        // The head itself takes one position, so a change with records takes at least two.
        let is_small_change = (2..=PROMISED_POSITIONS_MAX).contains(&positions_ahead);
        (continues_held_head && is_small_change).then_some(Prefetch { agency, after, until })
    }

    /// Sends a peer's pending prefetch requests, up to the concurrency limits. If none of its
    /// prefetches is in flight to free a slot, requests the heads of the rest instead.
    pub(super) fn send_prefetches(&mut self, peer: NodeId) {
        while let Some(prefetch) = self.next_prefetch(peer) {
            let Prefetch { agency, after, until } = prefetch;
            match self.expected_position(agency) {
                Some(position) if position >= until => {
                    // Do not fetch the same records from every peer. The other peer may be lying,
                    // so compare with this one again soon, and then request its heads regardless.
                    self.request_heads_next_round(peer);
                    self.plan_round(peer, self.now.after(RECONCILE_INTERVAL_MIN));
                }
                Some(position) if position == after => {
                    let request = Request::Since { agency, after };
                    self.send_request(peer, Purpose::Prefetch(prefetch), request);
                }
                Some(_) | None => return self.fall_back_to_heads(peer, Some(agency)),
            }
        }
    }

    /// Takes a peer's next prefetch, unless a concurrency limit is reached.
    fn next_prefetch(&mut self, peer: NodeId) -> Option<Prefetch> {
        let state = self.peers.get(&peer)?;
        if state.has_request_slot() && self.prefetches_in_flight().count() < PULLS_MAX {
            return self.peers.get_mut(&peer)?.prefetches.pop();
        }

        // Only the response to one of this peer's prefetches would resume the rest.
        let is_stalled =
            !state.prefetches.is_empty() && self.prefetches_in_flight().all(|(to, _)| to != peer);
        if is_stalled {
            self.fall_back_to_heads(peer, None);
        }
        None
    }

    fn prefetches_in_flight(&self) -> impl Iterator<Item = (NodeId, Prefetch)> {
        self.pending.values().filter_map(|(to, purpose)| {
            let Purpose::Prefetch(prefetch) = purpose else { return None };
            Some((*to, *prefetch))
        })
    }

    /// Returns the position that an agency's catalogue reaches with the prefetch in flight, or else
    /// its cursor. Returns `None` if only a regular fetch is under way.
    fn expected_position(&self, agency: AgencyId) -> Option<Position> {
        let in_flight = self.prefetches_in_flight().find(|(_, prefetch)| prefetch.agency == agency);
        if let Some((_, prefetch)) = in_flight {
            return Some(prefetch.until);
        }
        let catalogue = self.catalogues.get(&agency)?;
        catalogue.claimed.is_none().then_some(catalogue.cursor)
    }

    /// Makes the next round with a peer request heads instead of prefetching.
    pub(super) fn request_heads_next_round(&mut self, peer: NodeId) {
        if let Some(state) = self.peers.get_mut(&peer) {
            state.requests_heads_next = true;
        }
    }

    /// Handles a prefetched page. Its head is processed like any other, and its records as part of
    /// the fetch that this head starts.
    pub(super) fn on_prefetched_page(
        &mut self,
        peer: NodeId,
        Prefetch { agency, after, until }: Prefetch,
        page: Page,
    ) -> Result<(), S::Error> {
        let was_fetching = self.fetches.get(&agency).is_some();
        let held_id_before = self.catalogues.held_head(&agency).map(Head::id);
        let head = match self.read_head(peer, agency, page.head.clone()) {
            Ok(head) => head,
            Err(reason) => {
                self.blame(peer, reason);
                return Ok(());
            }
        };

        let has_started_fetch = !was_fetching && self.fetches.get(&agency).is_some();
        let has_new_held_head = self.catalogues.held_head(&agency).map(Head::id) != held_id_before;
        if has_started_fetch {
            self.mark_found_by_round(agency);
            if self.may_fetch_at(&agency) <= self.now {
                self.on_page(peer, agency, after, page)?;
            }
        } else if has_new_held_head {
            // The head needed no records, so there is no fetch whose end would pass it on.
            self.begin_rounds();
        }

        let matches_summary = head.is_some_and(|head| head.position() >= until);
        if matches_summary {
            self.send_prefetches(peer);
        } else {
            self.fall_back_to_heads(peer, Some(agency));
        }
        Ok(())
    }

    /// Abandons a peer's pending prefetches, and requests their heads and that of `agency` instead.
    pub(super) fn fall_back_to_heads(&mut self, peer: NodeId, agency: Option<AgencyId>) {
        let Some(state) = self.peers.get_mut(&peer) else { return };
        let prefetches = state.prefetches.drain(..).map(|prefetch| prefetch.agency);
        state.wanted.extend(prefetches.chain(agency));
        // If a request for heads is in flight, the rest are requested after its response.
        if !self.pending.values().any(|request| *request == (peer, Purpose::Heads)) {
            self.request_heads(peer);
        }
    }
}
