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
async fn first_of(mut confirmations: mpsc::Receiver<Confirmation>) -> Confirmation {
    timeout(CARRIED_WITHIN, confirmations.recv()).await.ok().flatten().unwrap_or_default()
}

impl Network {
    /// Sends a question about removals directly to its node, and through hubs if that fails.
    pub(crate) fn ask_to_confirm(&mut self, request: ReplicaRequest) {
        let (direct, answer) = oneshot::channel();
        let outgoing = Outgoing::Replicas(request.question.clone(), direct);
        self.outbox.push(&request.node, outgoing, Instant::now());
        self.outbox.open_questions.push(Box::pin(async move {
            let Ok(answer) = answer.await else { return Some(request) };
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
            // The holder may use other hubs than this node.
            inquiry.is_for_all_hubs = true;
            hubs = vec![hubs.swap_remove(self.rng.below(hubs.len()))];
        }

        let confirmations = self.send_inquiry(&inquiry, &hubs);
        let federation = self.federation;
        self.outbox.open_questions.push(Box::pin(async move {
            let answer = inquiry.answer_in(&first_of(confirmations).await, &federation)?;
            reply.send(answer).ok();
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

        // A hub passes the inquiry to the holder if it is connected, or else to the other hubs. The
        // flag is cleared, so that they do not pass it to further hubs.
        let is_for_all_hubs = core::mem::take(&mut inquiry.is_for_all_hubs);
        let holder = address::peer_of(&inquiry.holder);
        let mut nodes = if self.role.is_leaf() {
            Vec::new()
        } else if holder.is_some_and(|holder| self.links.contains_key(&holder)) {
            vec![inquiry.holder]
        } else if is_for_all_hubs {
            self.connected_hubs()
        } else {
            Vec::new()
        };
        nodes.retain(|node| *node != from);

        let confirmations = self.send_inquiry(&inquiry, &nodes);
        ServiceResponse::Carried(Box::pin(first_of(confirmations)))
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
