//! Carries questions about removals through hubs, to nodes that cannot be dialled. See
//! [`dela_protocol::removal::confirmation`].
//!
//! Invariants:
//! - An inquiry passes at most two hubs, and is queued only for connected peers.
//! - Only a confirmation that the holder has signed is passed on or believed.
//! - A request that fails never counts against a peer. Releases up to 0.3.0 reject the protocol.

use std::time::{Duration, Instant};

use dela_protocol::id::NodeId;
use dela_protocol::removal::confirmation::{Confirmation, Inquiry};
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use crate::answer_slots::PeerSlots;
use crate::codec::StreamCodec;
use crate::events::EventOf;
use crate::outbox::{Lane, Outgoing};
use crate::serving::{Incoming, PieceSource, ServiceResponse};
use crate::{Network, ReplicaRequest, address};

/// The maximum number of concurrent streams on a connection: four each way, and as many that are
/// closing.
pub(crate) const STREAMS_MAX: usize = 16;

/// How long a node waits for a confirmation through hubs: a third of the request timeout.
const CARRIED_WITHIN: Duration = Duration::from_secs(20);

/// The most hubs that get one inquiry: all those of a national federation.
const HUBS_MAX: usize = 12;

/// The codec of the confirmation protocol.
pub(crate) type ConfirmationsCodec = StreamCodec<Inquiry, ServiceResponse<Confirmation>>;

/// This node's questions about removals that await an answer. Each yields its request if that must
/// be repeated through hubs.
pub(crate) type OpenQuestions = FuturesUnordered<BoxFuture<'static, Option<ReplicaRequest>>>;

/// Returns the first valid confirmation, or an empty one if there is none in time.
async fn first_confirmation(mut confirmations: mpsc::Receiver<Confirmation>) -> Confirmation {
    timeout(CARRIED_WITHIN, confirmations.recv()).await.ok().flatten().unwrap_or_default()
}

impl Network {
    /// Sends a question about removals directly to its node, and through hubs if that fails.
    pub(crate) fn ask_to_confirm(&mut self, request: ReplicaRequest) {
        let (direct_reply, direct_answer) = oneshot::channel();
        let outgoing = Outgoing::Replicas(request.question.clone(), direct_reply);
        self.outbox.push(&request.node, outgoing, Instant::now());
        self.outbox.open_questions.push(Box::pin(async move {
            // Yielding the request has it repeated through hubs.
            let Ok(answer) = direct_answer.await else { return Some(request) };
            // The caller may have given up.
            request.reply.send(answer).ok();
            None
        }));
    }

    pub(crate) fn ask_through_hubs(&mut self, request: ReplicaRequest) {
        let ReplicaRequest { node, question, reply } = request;
        let mut inquiry = Inquiry::new(node, question);
        let mut hubs = self.connected_hubs();
        if self.role.is_leaf() && !hubs.is_empty() {
            // A leaf asks one random hub to ask all others, because the holder may use other hubs.
            inquiry.is_for_all_hubs = true;
            let random_hub = hubs.swap_remove(self.rng.below(hubs.len()));
            hubs = vec![random_hub];
        }

        let confirmations = self.send_inquiry(&inquiry, &hubs);
        let federation = self.federation;
        self.outbox.open_questions.push(Box::pin(async move {
            let confirmation = first_confirmation(confirmations).await;
            if let Some(answer) = inquiry.answer_in(&confirmation, &federation) {
                reply.send(answer).ok();
            }
            // There is no further way to ask, so nothing is left to repeat.
            None
        }));
    }

    fn connected_hubs(&self) -> Vec<NodeId> {
        let topology = self.topology.borrow();
        let nodes = self.links.values().map(|link| link.node);
        nodes.filter(|node| topology.host_of(node).is_some()).take(HUBS_MAX).collect()
    }

    /// Returns the channel of the valid confirmations. It closes when all nodes have responded.
    fn send_inquiry(
        &mut self,
        inquiry: &Inquiry,
        nodes: &[NodeId],
    ) -> mpsc::Receiver<Confirmation> {
        let (sender, confirmations) = mpsc::channel(1);
        for node in nodes {
            let outgoing = Outgoing::Inquiry(inquiry.clone(), sender.clone());
            self.outbox.push(node, outgoing, Instant::now());
        }
        confirmations
    }

    /// Returns the response to a peer's inquiry: this node's own answer, or one that it carries.
    pub(crate) fn respond_to_inquiry(
        &mut self,
        from: NodeId,
        mut inquiry: Inquiry,
        source: PieceSource,
        slots: PeerSlots,
    ) -> ServiceResponse<Confirmation> {
        if inquiry.holder == self.own {
            let PieceSource::Service(service) = source else {
                return ServiceResponse::Ready(Confirmation::default());
            };
            let key = self.key.clone();
            let federation = self.federation;
            let respond = move || {
                let answer = service.answer(from, inquiry.question.clone());
                inquiry.confirm(&answer, &key, &federation)
            };
            return ServiceResponse::Deferred(slots, Box::new(respond));
        }

        // The flag is cleared, so that the next hubs do not pass the inquiry to further ones.
        let is_for_all_hubs = core::mem::take(&mut inquiry.is_for_all_hubs);
        let mut next_hops = self.next_hops(inquiry.holder, is_for_all_hubs);
        next_hops.retain(|node| *node != from);

        let confirmations = self.send_inquiry(&inquiry, &next_hops);
        ServiceResponse::Carried(Box::pin(first_confirmation(confirmations)))
    }

    /// Returns the nodes to which a hub passes an inquiry: the holder if it is connected, or else the
    /// other hubs.
    fn next_hops(&self, holder: NodeId, is_for_all_hubs: bool) -> Vec<NodeId> {
        if self.role.is_leaf() {
            return Vec::new();
        }
        let is_holder_connected =
            address::peer_of(&holder).is_some_and(|peer| self.links.contains_key(&peer));
        if is_holder_connected {
            return vec![holder];
        }
        if is_for_all_hubs { self.connected_hubs() } else { Vec::new() }
    }

    pub(crate) fn on_confirmations(&mut self, event: EventOf<ConfirmationsCodec>) {
        if let Some((Outgoing::Inquiry(inquiry, sender), ServiceResponse::Ready(confirmation))) =
            self.on_lane_event(Lane::Confirmations, event, Incoming::Inquiry)
            && inquiry.answer_in(&confirmation, &self.federation).is_some()
        {
            // Another hub may have been faster.
            sender.try_send(confirmation).ok();
        }
    }
}
