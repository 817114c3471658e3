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
use dela_protocol::id::{AgencyId, NodeId};
use dela_protocol::removal::wire::{Bundle, Kind, Message};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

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
        let Some((agency, theirs)) = &request.bundle else {
            if !may_read {
                return Message::new(Vec::new(), None);
            }
            return Message::new(removals.digests(kind).into_iter().collect(), None);
        };

        let is_accepted = self.merge(kind, agency, theirs);
        let Some(set) = removals.of(agency) else { return Message::default() };
        let digest =
            if is_accepted { set.digest_of(kind).map(|digest| (*agency, digest)) } else { None };

        // A suspended member that has restored a backup may not read, but needs its own removals.
        let offer = signed_offer(&self.index, agency).ok().flatten();
        let may_read = may_read || offer.is_some_and(|offer| offer.node == from);
        let ours = may_read.then(|| set.bundle_of(kind)).filter(|ours| ours != theirs);
        Message::new(Vec::from_iter(digest), ours.map(|ours| (*agency, ours)))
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
        let mut guards = BTreeMap::new();
        let mut seen = None;
        loop {
            let (peers, state) = {
                let live = live.borrow();
                // Removals that were refused may be accepted now, or a peer may be allowed to read.
                let revision = self.index.reader().removals().revision();
                (connected(&live), (revision, live.catalogues, live.council.digest()))
            };
            if seen.replace(state) != Some(state) {
                news.send_replace(());
            }

            guards.retain(|(node, since), _| peers.get(node) == Some(since));
            for (node, since) in peers {
                guards.entry((node, since)).or_insert_with(|| {
                    let gone = tasks.token().child_token();
                    let task = Arc::clone(&self).follow(node, news.subscribe());
                    let task = gone.clone().run_until_cancelled_owned(task);
                    tasks.spawn_cancellable("removal exchange with a peer", task);
                    gone.drop_guard()
                });
            }
            sleep(CHECK_EVERY).await;
        }
    }

    async fn follow(self: Arc<Self>, node: NodeId, mut news: watch::Receiver<()>) {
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

    /// Exchanges the bundles that differ. Returns `None` if that was not completed.
    async fn compare(self: &Arc<Self>, node: NodeId, kind: Kind) -> Option<()> {
        let theirs = ask(&self.requests, node, kind, Message::default()).await?.digests;
        let reader = self.index.reader();
        let theirs = BTreeMap::from_iter(theirs);
        let ours = reader.removals().digests(kind);
        let mut agencies: BTreeSet<AgencyId> = ours.keys().chain(theirs.keys()).copied().collect();
        agencies.retain(|id| ours.get(id) != theirs.get(id) && reader.catalogue(id).is_some());
        // A peer shows no digests to a node that may not read.
        if theirs.is_empty() {
            agencies.insert(self.index.own());
        }

        let mut signatures = 0;
        for agency in agencies {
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
