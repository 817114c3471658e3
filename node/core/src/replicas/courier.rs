//! Delivers the agency's removals and retractions to the federations that it has left.
//!
//! For a moment the node runs a second network that only dials, under a key of its own, with the
//! addresses that it knew there. One node that accepts the removals passes them on to the others.

use std::collections::BTreeSet;
use std::error::Error;
use std::sync::Arc;
use std::time::Duration;
use std::{fs, io};

use dela_p2p::{Network, NetworkEvent, RemovalRequest};
use dela_protocol::id::NodeId;
use dela_protocol::removal::RemovalSet;
use dela_protocol::removal::wire::{Kind, Message};
use dela_store::Removals;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::exchange::ask;
use crate::fetch::Outbound;
use crate::identity::random_bytes;
use crate::membership::moving::former::LeftFederation;
use crate::publish::storage::removal::former::FormerHolder;
use crate::query::Index;
use crate::tasks::{Backoff, Tasks};

/// How often the courier checks for new removals.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// How long one attempt may take.
const ATTEMPT: Duration = Duration::from_secs(30);

/// The wait after the first attempt that failed. It doubles up to [`RETRY_MAX`].
const RETRY_MIN: Duration = Duration::from_secs(10);

/// The longest wait. A federation may be gone for good, or have only nodes of earlier releases.
const RETRY_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// The courier's copy of the address book. A network forgets the nodes that it cannot reach.
const BOOK_COPY: &str = "address-book.draft";

/// Starts the courier. Without `discover`, it dials only the nodes of the former invitation.
pub fn start(index: &Index, outbound: &Outbound, discover: bool, tasks: &Tasks) {
    tasks.spawn_cancellable(
        "removal courier",
        keep_delivering(index.clone(), outbound.clone(), discover),
    );
}

async fn keep_delivering(index: Index, outbound: Outbound, discover: bool) {
    let mut last_tried = None::<Arc<RemovalSet>>;
    let mut retry_at = None::<Instant>;
    let mut attempts: u32 = 0;
    loop {
        sleep(CHECK_EVERY).await;
        let removals = index.reader().removals();
        let signed = removals.of(&index.own()).filter(|set| !set.needs_signing(set.agency()));
        let Some(set) = signed else { continue };

        let has_changed = last_tried.is_none_or(|tried| !Arc::ptr_eq(&tried, &set));
        last_tried = Some(Arc::clone(&set));
        let is_retry_due = retry_at.is_some_and(|retry_at| retry_at <= Instant::now());
        if has_changed {
            attempts = 0;
        } else if !is_retry_due {
            continue;
        }

        let has_failed = !deliver_to_all(removals, &set, &outbound, discover).await;
        // The list of removals shows what is undelivered, and `dela doctor` when that is overdue.
        attempts = attempts.saturating_add(1);
        let pause = Backoff::new(RETRY_MIN, RETRY_MAX).pause(attempts);
        retry_at = has_failed.then(|| Instant::now() + pause);
    }
}

/// Tries every former federation that lacks something. Returns whether all have accepted.
async fn deliver_to_all(
    removals: &Removals,
    set: &RemovalSet,
    outbound: &Outbound,
    discover: bool,
) -> bool {
    let mut is_delivered = true;
    for former in FormerHolder::all(removals.data_folder(), set) {
        let federation = former.left.id;
        let lacking: BTreeSet<Kind> =
            Kind::ALL.into_iter().filter(|kind| former.lacks(*kind)).collect();
        if lacking.is_empty() {
            continue;
        }

        let delivery = Delivery { left: former.left, set, removals, lacking };
        if let Err(error) = Box::pin(delivery.attempt(outbound, discover)).await {
            tracing::warn!(%federation, %error, "cannot deliver removals to a former federation");
            is_delivered = false;
        }
    }
    is_delivered
}

/// One attempt to deliver the agency's statements to one federation.
struct Delivery<'a> {
    left: LeftFederation,
    set: &'a RemovalSet,
    removals: &'a Removals,
    /// The kinds of statements that the federation needs, and has not accepted yet.
    lacking: BTreeSet<Kind>,
}

impl Delivery<'_> {
    async fn attempt(
        mut self,
        outbound: &Outbound,
        discover: bool,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let mut config = self.left.network(random_bytes()?);
        // A network forgets the nodes that it cannot reach, so it gets a copy of the address book.
        let book_copy = self.left.folder.join(BOOK_COPY);
        let is_copied = config.book.is_some_and(|book| fs::copy(book, &book_copy).is_ok());
        config.book = is_copied.then(|| book_copy.clone());
        config.discover = discover;

        let (mut network, _) = Network::start_with_policy(config, outbound.peers())?;
        let accepted = timeout(ATTEMPT, self.hand_over(&mut network)).await;
        network.shutdown().await;
        fs::remove_file(book_copy).ok();

        accepted.map_err(|_| "no node there has accepted them; will retry")??;
        tracing::info!(federation = %self.left.id, "delivered removals to a former federation");
        Ok(())
    }

    /// Sends the statements to every node that connects, until none is lacking.
    async fn hand_over(&mut self, network: &mut Network) -> io::Result<()> {
        let requests = network.removal_requests();
        let mut responses = FuturesUnordered::new();
        while !self.lacking.is_empty() {
            tokio::select! {
                event = network.next() => if let NetworkEvent::Connected { node, .. } = event {
                    responses.push(send_all(&requests, node, self.set));
                },
                Some(accepted) = responses.next() => self.record_accepted(&accepted)?,
            }
        }
        Ok(())
    }

    fn record_accepted(&mut self, accepted: &[Kind]) -> io::Result<()> {
        if accepted.contains(&Kind::Retractions) {
            self.removals
                .change(self.set.agency(), |set| set.note_delivery(self.left.id, self.set));
        }
        if accepted.contains(&Kind::Removals) {
            self.left.clone().mark_delivered(self.set)?;
        }
        self.lacking.retain(|kind| !accepted.contains(kind));
        Ok(())
    }
}

/// Sends both kinds of statements to a node, because a bundle with a new key voids the node's copy
/// of the other kind. Returns the kinds that it has accepted.
async fn send_all(
    requests: &mpsc::Sender<RemovalRequest>,
    node: NodeId,
    set: &RemovalSet,
) -> Vec<Kind> {
    let mut accepted = Vec::new();
    for kind in Kind::ALL {
        let message = Message::new(Vec::new(), Some((set.agency().id(), set.bundle_of(kind))));
        let response = ask(requests, node, kind, message).await;
        if response.is_some_and(|response| !response.digests.is_empty()) {
            accepted.push(kind);
        }
    }
    accepted
}
