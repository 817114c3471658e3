//! Passes signed removals and retractions between nodes.
//!
//! A node compares its removals with each peer when they connect, and again after every change. It
//! does not rely on the catalogues, so this also works for a suspended or former member.
//!
//! Invariant: removals are accepted from any peer, but only for agencies that the node knows, and
//! are sent in response only to peers that may read and to the agency's own node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use dela_p2p::{Network, RemovalRequest, RemovalService};
use dela_protocol::id::{AgencyId, Digest, NodeId};
use dela_protocol::removal::wire::{Bundle, Kind, Message};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use tokio_util::sync::DropGuard;

use super::listings::signed_offer;
use super::runner::connected;
use crate::control::command;
use crate::query::Index;
use crate::tasks::{Backoff, Tasks, spawn_blocking};

/// How often the node checks for new peers and changes, and the shortest time between two
/// comparisons with one peer.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// How often removals are compared when nothing changes.
const COMPARE_EVERY: Duration = Duration::from_secs(30 * 60);

/// The first wait after a comparison that was not completed. It doubles up to [`COMPARE_EVERY`],
/// because a node of release 0.2.0 never responds, and one of 0.3.0 not about retractions.
const RETRY_MIN: Duration = Duration::from_secs(5);

/// The most signatures that one comparison checks: a second of CPU time. The rest is retried.
const SIGNATURES_MAX: usize = 20_000;

#[derive(Debug)]
struct Exchange {
    index: Index,
    requests: mpsc::Sender<RemovalRequest>,
}

/// Starts to exchange removals with all peers, until shutdown.
pub fn start(index: &Index, network: &mut Network, tasks: &Tasks) {
    let exchange =
        Arc::new(Exchange { index: index.clone(), requests: network.removal_requests() });
    network.serve_removals(Arc::<Exchange>::clone(&exchange));
    tasks.spawn_cancellable("removal exchange", exchange.follow_peers(tasks.clone()));
}

/// Sends a message to a node. Returns `None` if there is no response.
pub(super) async fn ask(
    requests: &mpsc::Sender<RemovalRequest>,
    node: NodeId,
    kind: Kind,
    message: Message,
) -> Option<Message> {
    command::request(requests, |reply| RemovalRequest { node, kind, message, reply }).await
}

impl RemovalService for Exchange {
    fn respond(&self, from: NodeId, kind: Kind, request: &Message, may_read: bool) -> Message {
        let removals = self.index.reader().removals();
        // A request without a bundle asks for the digests of all agencies.
        let Some((agency, their_bundle)) = &request.bundle else {
            if !may_read {
                return Message::new(Vec::new(), None);
            }
            return Message::new(removals.digests(kind).into_iter().collect(), None);
        };

        let is_accepted = self.merge(kind, agency, their_bundle);
        let Some(set) = removals.of(agency) else { return Message::default() };
        // A digest in the response tells the sender that its bundle was accepted.
        let mut digests = Vec::new();
        if is_accepted && let Some(digest) = set.digest_of(kind) {
            digests.push((*agency, digest));
        }

        // A suspended member that has restored a backup may not read, but needs its own removals.
        let offer = signed_offer(&self.index, agency).ok().flatten();
        let is_from_publisher = offer.is_some_and(|offer| offer.node == from);
        if !may_read && !is_from_publisher {
            return Message::new(digests, None);
        }
        let our_bundle = set.bundle_of(kind);
        let differs = our_bundle != *their_bundle;
        Message::new(digests, differs.then_some((*agency, our_bundle)))
    }
}

impl Exchange {
    /// Keeps the removals in a bundle. Returns whether they were accepted. Blocks.
    fn merge(&self, kind: Kind, agency: &AgencyId, bundle: &Bundle) -> bool {
        let reader = self.index.reader();
        let is_own = *agency == self.index.own();
        let Some(known) = reader.catalogue(agency) else { return false };
        if bundle.removals.is_empty() || !(is_own || reader.removals().has_room()) {
            return false;
        }

        let merged = reader.removals().change(&known.agency, |set| {
            set.rekey(&known.agency, is_own);
            set.merge_kind(kind, bundle, is_own)
        });
        merged.inspect_err(|error| tracing::debug!(%agency, %error, "refused removals")).is_ok()
    }

    /// Runs one task for each connected peer.
    async fn follow_peers(self: Arc<Self>, tasks: Tasks) {
        let live = self.index.live();
        let news = watch::Sender::new(());
        let mut peer_tasks = BTreeMap::new();
        let mut last_state = None;
        loop {
            let (peers, state) = {
                let live = live.borrow();
                // Removals that were refused may be accepted now, or a peer may be allowed to read.
                let revision = self.index.reader().removals().revision();
                (connected(&live), (revision, live.catalogues, live.council.digest()))
            };
            if last_state != Some(state) {
                last_state = Some(state);
                news.send_replace(());
            }

            // Dropping its guard ends the task of a connection that has closed.
            peer_tasks.retain(|(node, connected_at), _| peers.get(node) == Some(connected_at));
            for (node, connected_at) in peers {
                peer_tasks
                    .entry((node, connected_at))
                    .or_insert_with(|| self.spawn_peer_task(node, news.subscribe(), &tasks));
            }
            sleep(CHECK_EVERY).await;
        }
    }

    /// Compares removals with one peer until the guard is dropped.
    fn spawn_peer_task(
        self: &Arc<Self>,
        node: NodeId,
        news: watch::Receiver<()>,
        tasks: &Tasks,
    ) -> DropGuard {
        let disconnected = tasks.token().child_token();
        let task = Arc::clone(self).keep_comparing(node, news);
        let task = disconnected.clone().run_until_cancelled_owned(task);
        tasks.spawn_cancellable("removal exchange with a peer", task);
        disconnected.drop_guard()
    }

    async fn keep_comparing(self: Arc<Self>, node: NodeId, mut news: watch::Receiver<()>) {
        let mut failures: u32 = 0;
        loop {
            news.mark_unchanged();
            let mut is_complete = true;
            for kind in Kind::ALL {
                is_complete &= self.compare(node, kind).await.is_some();
            }

            failures = if is_complete { 0 } else { failures.saturating_add(1) };
            let retry = Backoff::new(RETRY_MIN, COMPARE_EVERY).pause(failures);
            let wait = if is_complete { COMPARE_EVERY } else { retry };
            sleep(CHECK_EVERY).await;
            timeout(wait, news.changed()).await.ok();
        }
    }

    /// Returns the known agencies whose digests differ between this node and a peer.
    fn agencies_that_differ(
        &self,
        kind: Kind,
        theirs: &BTreeMap<AgencyId, Digest>,
    ) -> BTreeSet<AgencyId> {
        let reader = self.index.reader();
        let ours = reader.removals().digests(kind);
        let mut agencies: BTreeSet<AgencyId> = ours.keys().chain(theirs.keys()).copied().collect();
        agencies.retain(|id| ours.get(id) != theirs.get(id) && reader.catalogue(id).is_some());
        // A peer shows no digests to a node that may not read.
        if theirs.is_empty() {
            agencies.insert(self.index.own());
        }
        agencies
    }

    /// Exchanges the bundles that differ. Returns `None` if that was not completed.
    async fn compare(self: &Arc<Self>, node: NodeId, kind: Kind) -> Option<()> {
        let their_digests = ask(&self.requests, node, kind, Message::default()).await?.digests;
        let differing = self.agencies_that_differ(kind, &BTreeMap::from_iter(their_digests));

        let reader = self.index.reader();
        let mut signatures = 0;
        for agency in differing {
            let bundle = reader.removals().of(&agency).map_or_default(|set| set.bundle_of(kind));
            let request = Message::new(Vec::new(), Some((agency, bundle)));
            let response = ask(&self.requests, node, kind, request).await?;
            signatures += response.signatures();
            if signatures > SIGNATURES_MAX {
                return None;
            }
            if let Some((_, bundle)) = response.bundle {
                let exchange = Arc::clone(self);
                spawn_blocking(move || exchange.merge(kind, &agency, &bundle)).await.ok()?;
            }
        }
        Some(())
    }
}
