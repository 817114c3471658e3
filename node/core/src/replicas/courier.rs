//! Delivers the agency's removals to the federations that it has left.
//!
//! For a moment the node runs a second network that only dials, under a key of its own, with the
//! addresses that it knew there. One node that accepts the removals passes them on to the others.

use std::error::Error;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

use dela_p2p::{Network, NetworkEvent};
use dela_protocol::removal::RemovalSet;
use dela_protocol::removal::wire::Message;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::{Instant, sleep, timeout};

use super::exchange::ask;
use crate::fetch::Outbound;
use crate::identity::random_bytes;
use crate::membership::moving::former::LeftFederation;
use crate::query::Index;
use crate::tasks::Tasks;

/// How often the courier checks for new removals.
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// How long one attempt may take.
const ATTEMPT: Duration = Duration::from_secs(30);

/// The wait after the first attempt that failed. It doubles up to [`RETRY_MAX`].
const RETRY_MIN: Duration = Duration::from_secs(10);

/// The longest wait. A federation may be gone for good, or have only nodes of release 0.2.0.
const RETRY_MAX: Duration = Duration::from_secs(6 * 60 * 60);

/// The courier's copy of the address book. A network forgets the nodes that it cannot reach.
const BOOK_COPY: &str = "address-book.draft";

/// Starts the courier. Without `discover`, it dials only the nodes of the former invitation.
pub fn start(index: &Index, outbound: &Outbound, discover: bool, tasks: &Tasks) {
    tasks.spawn_cancellable("removal courier", run(index.clone(), outbound.clone(), discover));
}

async fn run(index: Index, outbound: Outbound, discover: bool) {
    let (mut tried, mut retry_at, mut retry) =
        (None::<Arc<RemovalSet>>, None::<Instant>, RETRY_MIN);
    loop {
        sleep(CHECK_EVERY).await;
        let removals = index.reader().removals();
        let signed = removals.of(&index.own()).filter(|set| !set.needs_signing(set.agency()));
        let Some(set) = signed else { continue };
        if tried.replace(Arc::clone(&set)).is_none_or(|tried| !Arc::ptr_eq(&tried, &set)) {
            retry = RETRY_MIN;
        } else if retry_at.is_none_or(|at| at > Instant::now()) {
            continue;
        }
        let mut has_failed = false;
        for left in LeftFederation::all(removals.data_folder()) {
            let federation = left.id;
            if !left.undelivered(&set).is_empty()
                && let Err(error) = Box::pin(deliver(left, &set, &outbound, discover)).await
            {
                tracing::warn!(%federation, %error, "cannot deliver removals to a former federation");
                has_failed = true;
            }
        }
        retry_at = has_failed.then(|| Instant::now() + retry);
        retry = (retry * 2).min(RETRY_MAX);
    }
}

async fn deliver(
    left: LeftFederation,
    set: &RemovalSet,
    outbound: &Outbound,
    discover: bool,
) -> Result<(), Box<dyn Error + Send + Sync>> {
    let (mut config, copy) = (left.network(random_bytes()?), left.folder.join(BOOK_COPY));
    config.book = config.book.and_then(|book| fs::copy(book, &copy).ok()).map(|_| copy.clone());
    config.discover = discover;
    let (mut network, _) = Network::start_with_policy(config, outbound.peers())?;
    let accepted = timeout(ATTEMPT, hand_over(&mut network, set)).await;
    network.shutdown().await;
    fs::remove_file(copy).ok();
    accepted.map_err(|_| "no node there has accepted them; will retry")?;
    tracing::info!(federation = %left.id, "delivered removals to a former federation");
    Ok(left.mark_delivered(set)?)
}

/// Sends the removals to every node that connects, until one has accepted them.
async fn hand_over(network: &mut Network, set: &RemovalSet) {
    let requests = network.removal_requests();
    let message = Message::new(Vec::new(), Some((set.agency().id(), set.bundle())));
    let mut responses = FuturesUnordered::new();
    loop {
        tokio::select! {
            event = network.next() => if let NetworkEvent::Connected { node, .. } = event {
                responses.push(ask(&requests, node, message.clone()));
            },
            Some(response) = responses.next() => if response.is_some_and(|it| !it.digests.is_empty()) {
                return;
            },
        }
    }
}
