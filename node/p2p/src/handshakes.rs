//! Limits pending inbound handshakes, so that idle connections cannot block new peers.
//!
//! Invariant: the number of concurrent handshakes is limited. When another arrives at the limit,
//! the oldest one from the network with the most handshakes is aborted. An honest node completes
//! its handshake before it becomes the oldest.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures::FutureExt as _;
use futures::future::{AbortHandle, Abortable, Aborted, BoxFuture};
use libp2p::core::transport::{Boxed, DialOpts, ListenerId, TransportError, TransportEvent};
use libp2p::{Multiaddr, Transport};

use crate::address;

/// A transport wrapper that limits the number of pending inbound handshakes.
pub(crate) struct Handshakes<T> {
    inner: Boxed<T>,
    pending: PendingHandshakes,
}

/// The pending handshakes, oldest first.
struct PendingHandshakes {
    all: VecDeque<Handshake>,
    count_max: usize,
}

struct Handshake {
    network: Option<u64>,
    abort: AbortHandle,
    /// Expires when the handshake's future is dropped.
    alive: Weak<()>,
}

impl<T> Handshakes<T> {
    /// Wraps a transport, allowing at most `count_max` pending handshakes.
    pub(crate) fn bounded(inner: Boxed<T>, count_max: usize) -> Self {
        Self { inner, pending: PendingHandshakes { all: VecDeque::new(), count_max } }
    }
}

impl PendingHandshakes {
    /// Registers a handshake from a subnet, and aborts another if the limit is reached.
    fn begin<F: Future>(
        &mut self,
        network: Option<u64>,
        handshake: F,
    ) -> Abortable<impl Future<Output = F::Output> + use<F>> {
        self.all.retain(|pending| pending.alive.strong_count() > 0);
        if self.all.len() >= self.count_max {
            self.abort_oldest();
        }

        // The future owns this token, so its entry expires when it completes or is dropped.
        let alive = Arc::new(());
        let (abort, registration) = AbortHandle::new_pair();
        self.all.push_back(Handshake { network, abort, alive: Arc::downgrade(&alive) });
        let guarded = async move {
            let output = handshake.await;
            drop(alive);
            output
        };
        Abortable::new(guarded, registration)
    }

    /// Aborts the oldest handshake from the network that has the most.
    fn abort_oldest(&mut self) {
        let mut counts: BTreeMap<Option<u64>, usize> = BTreeMap::new();
        for pending in &self.all {
            *counts.entry(pending.network).or_default() += 1;
        }
        let Some((busiest_network, _)) = counts.into_iter().max_by_key(|(_, count)| *count) else {
            return;
        };

        // The queue is in order of arrival.
        let oldest_index = self.all.iter().position(|pending| pending.network == busiest_network);
        if let Some(oldest) = oldest_index.and_then(|index| self.all.remove(index)) {
            oldest.abort.abort();
        }
    }
}

impl<T: Send + 'static> Transport for Handshakes<T> {
    type Output = T;
    type Error = io::Error;
    type ListenerUpgrade = BoxFuture<'static, io::Result<T>>;
    type Dial = <Boxed<T> as Transport>::Dial;

    fn listen_on(
        &mut self,
        id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        self.inner.listen_on(id, address)
    }

    fn remove_listener(&mut self, id: ListenerId) -> bool {
        self.inner.remove_listener(id)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        self.inner.dial(address, options)
    }

    fn poll(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        let Self { inner, pending } = &mut *self;
        Pin::new(inner).poll(context).map(|event| {
            let network = match &event {
                TransportEvent::Incoming { send_back_addr, .. } => {
                    address::subnet_id(send_back_addr)
                }
                _ => None,
            };
            event.map_upgrade(|upgrade| {
                let abortable = pending.begin(network, upgrade);
                abortable.map(|result| result.unwrap_or_else(abort_error)).boxed()
            })
        })
    }
}

fn abort_error<T>(_: Aborted) -> io::Result<T> {
    Err(io::Error::new(io::ErrorKind::TimedOut, "too many pending handshakes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_of_the_largest_network_gives_way() {
        let mut pending = PendingHandshakes { all: VecDeque::new(), count_max: 3 };
        let mut begin_from_network =
            |network| pending.begin(Some(network), futures::future::pending::<()>());

        let alone = begin_from_network(1);
        let oldest_of_crowd = begin_from_network(2);
        let second_of_crowd = begin_from_network(2);
        let over_the_limit = begin_from_network(2);
        assert!(oldest_of_crowd.is_aborted());
        for survivor in [&alone, &second_of_crowd, &over_the_limit] {
            assert!(!survivor.is_aborted());
        }

        // A finished handshake frees its slot.
        drop(over_the_limit);
        let newcomer = begin_from_network(3);
        for survivor in [&alone, &second_of_crowd, &newcomer] {
            assert!(!survivor.is_aborted());
        }
    }
}
