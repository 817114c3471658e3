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
use crate::id::{AgencyId, NodeId};
use crate::limits::{
    PROMISED_POSITIONS_MAX, PULLS_MAX, RECONCILE_INTERVAL_MIN, REQUESTS_PER_PEER_MAX,
};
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
        held: &Catalogue,
        key_index: u32,
        until: Position,
    ) -> Option<Prefetch> {
        if held.claimed.is_some() {
            return None;
        }

        let head = held.head.as_ref()?;
        let agency = held.id();
        let after = head.position();
        let is_slightly_ahead = head.key_index() == key_index
            && after.epoch == until.epoch
            && (2..=PROMISED_POSITIONS_MAX).contains(&until.seq.saturating_sub(after.seq));

        let is_wanted = !self.is_short_of_room
            && !self.is_blocked(&agency)
            && self.own_agency() != Some(agency);
        (is_slightly_ahead && is_wanted).then_some(Prefetch { agency, after, until })
    }

    /// Sends a peer's pending prefetch requests, up to the concurrency limits. If none of its
    /// prefetches is in flight to free a slot, requests the heads of the rest instead.
    pub(super) fn send_prefetches(&mut self, peer: NodeId) {
        loop {
            let in_flight = || {
                self.pending.values().filter_map(|(to, purpose)| {
                    let Purpose::Prefetch(prefetch) = purpose else { return None };
                    Some((*to, *prefetch))
                })
            };

            let Some(state) = self.peers.get_mut(&peer) else { return };
            if state.in_flight >= REQUESTS_PER_PEER_MAX || in_flight().count() >= PULLS_MAX {
                if !state.prefetches.is_empty() && in_flight().all(|(to, _)| to != peer) {
                    self.fall_back_to_heads(peer, None);
                }
                return;
            }

            let Some(prefetch) = state.prefetches.pop() else { return };
            let Prefetch { agency, after, until } = prefetch;
            let held = self.catalogues.get(&agency).filter(|held| held.claimed.is_none());
            let cursor = held.map(|held| held.cursor);
            let requested = in_flight().find(|(_, other)| other.agency == agency);
            let requested_until = requested.map(|(_, other)| other.until);
            match requested_until.or(cursor) {
                Some(reached) if reached >= until => {
                    // Do not fetch the same records from every peer. The other peer may be lying,
                    // so compare with this one again soon, and then request its heads regardless.
                    state.requests_heads_next = true;
                    self.plan_round(peer, self.now.after(RECONCILE_INTERVAL_MIN));
                }
                Some(reached) if reached == after => {
                    self.send_request(
                        peer,
                        Purpose::Prefetch(prefetch),
                        Request::Since { agency, after },
                    );
                }
                Some(_) | None => return self.fall_back_to_heads(peer, Some(agency)),
            }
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
        let held_head_id =
            |replica: &Self| Some(replica.catalogues.get(&agency)?.head.as_ref()?.id());
        let held_before = held_head_id(self);
        let head = match self.read_head(peer, agency, page.head.clone()) {
            Ok(head) => head,
            Err(reason) => {
                self.blame(peer, reason);
                return Ok(());
            }
        };

        if !was_fetching && self.fetches.get(&agency).is_some() {
            self.mark_found_by_round(agency);
            if self.may_fetch_at(&agency) <= self.now {
                self.on_page(peer, (agency, after), page)?;
            }
        } else if held_head_id(self) != held_before {
            // The head needed no records, so there is no fetch whose end would pass it on.
            self.begin_rounds();
        }

        if head.is_some_and(|head| head.position() >= until) {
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
