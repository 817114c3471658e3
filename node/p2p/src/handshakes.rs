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

/// A transport whose incoming connections are bounded while they are made.
pub(crate) struct Handshakes<T> {
    inner: Boxed<T>,
    making: PendingHandshakes,
}

/// The connections in the making, the oldest first.
struct PendingHandshakes {
    all: VecDeque<Handshake>,
    count_max: usize,
}

struct Handshake {
    network: Option<u64>,
    abort: AbortHandle,
    /// Gone with the handshake.
    alive: Weak<()>,
}

impl<T> Handshakes<T> {
    /// Bounds the connections that are made through a transport.
    pub(crate) fn bounded(inner: Boxed<T>, count_max: usize) -> Self {
        Self { inner, making: PendingHandshakes { all: VecDeque::new(), count_max } }
    }
}

impl PendingHandshakes {
    /// Takes one in that comes from a network, and has another give way if there are
    /// too many.
    fn begin<F: Future>(
        &mut self,
        network: Option<u64>,
        handshake: F,
    ) -> Abortable<HandshakeGuard<F>> {
        self.all.retain(|one| one.alive.strong_count() > 0);
        if self.all.len() >= self.count_max {
            self.give_way();
        }
        let alive = Arc::new(());
        let (abort, registration) = AbortHandle::new_pair();
        self.all.push_back(Handshake { network, abort, alive: Arc::downgrade(&alive) });
        Abortable::new(
            HandshakeGuard { handshake: Box::pin(handshake), _alive: alive },
            registration,
        )
    }

    fn give_way(&mut self) {
        let mut counts: BTreeMap<Option<u64>, usize> = BTreeMap::new();
        for one in &self.all {
            *counts.entry(one.network).or_default() += 1;
        }
        let most = counts.into_iter().max_by_key(|(_, count)| *count).map(|(network, _)| network);
        let oldest = self.all.iter().position(|one| Some(one.network) == most);
        if let Some(oldest) = oldest.and_then(|oldest| self.all.remove(oldest)) {
            oldest.abort.abort();
        }
    }
}

/// A handshake that is known to go on as long as this is there.
struct HandshakeGuard<F> {
    handshake: Pin<Box<F>>,
    _alive: Arc<()>,
}

impl<F: Future> Future for HandshakeGuard<F> {
    type Output = F::Output;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        self.handshake.poll_unpin(context)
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
        let Self { inner, making } = &mut *self;
        Pin::new(inner).poll(context).map(|event| {
            let network = match &event {
                TransportEvent::Incoming { send_back_addr, .. } => address::network(send_back_addr),
                _ => None,
            };
            event.map_upgrade(|upgrade| {
                making.begin(network, upgrade).map(|made| made.unwrap_or_else(gave_way)).boxed()
            })
        })
    }
}

fn gave_way<T>(_: Aborted) -> io::Result<T> {
    Err(io::Error::new(io::ErrorKind::TimedOut, "too many pending handshakes"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_of_the_largest_network_gives_way() {
        let mut making = PendingHandshakes { all: VecDeque::new(), count_max: 3 };
        let begin = |making: &mut PendingHandshakes, network| {
            making.begin(Some(network), futures::future::pending::<()>())
        };
        let alone = begin(&mut making, 1);
        let first = begin(&mut making, 2);
        let second = begin(&mut making, 2);
        let third = begin(&mut making, 2);
        let gave_way = [&alone, &first, &second, &third].map(Abortable::is_aborted);
        assert_eq!(gave_way, [false, true, false, false]);
        // One that was made makes room without anybody having to go.
        drop(third);
        let fourth = begin(&mut making, 3);
        let gave_way = [&alone, &second, &fourth].map(Abortable::is_aborted);
        assert_eq!(gave_way, [false; 3]);
    }
}
