//! Traffic counters per peer. They cover all bytes inside the encrypted connection: requests,
//! responses, gossip and pings.
//!
//! The counters wrap the streams, because gossip's own control traffic is not visible anywhere
//! else.
//!
//! Invariants: counting never blocks, and the number of connections limits the size of the table,
//! since a peer's counters are removed when its last connection closes.

use std::collections::BTreeMap;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures::{AsyncRead, AsyncWrite};
use libp2p::PeerId;
use libp2p::core::muxing::{StreamMuxer, StreamMuxerEvent};
use parking_lot::Mutex;

/// Byte counts in both directions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Bytes {
    /// From the peer.
    pub received: u64,
    /// To the peer.
    pub sent: u64,
}

#[derive(Debug, Default)]
struct Counters {
    received: AtomicU64,
    sent: AtomicU64,
}

impl Counters {
    fn read(&self) -> Bytes {
        Bytes {
            received: self.received.load(Ordering::Relaxed),
            sent: self.sent.load(Ordering::Relaxed),
        }
    }
}

/// The counters of all peers. Cloning shares them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Traffic {
    peers: Arc<Mutex<BTreeMap<PeerId, Weak<Counters>>>>,
    total: Arc<Counters>,
}

impl Traffic {
    /// Wraps a connection with `peer`, so that its traffic is counted.
    pub(crate) fn count<M>(&self, peer: PeerId, inner: M) -> MeteredIo<M> {
        let mut peers = self.peers.lock();
        peers.retain(|_, counters| counters.strong_count() > 0);
        let known = peers.get(&peer).and_then(Weak::upgrade);
        let counters = known.unwrap_or_default();
        peers.insert(peer, Arc::downgrade(&counters));
        MeteredIo {
            inner,
            counters: StreamCounters { peer: counters, total: Arc::clone(&self.total) },
        }
    }

    /// Returns the traffic with a peer since it connected.
    pub(crate) fn of(&self, peer: &PeerId) -> Bytes {
        let peers = self.peers.lock();
        peers.get(peer).and_then(Weak::upgrade).map_or_default(|counter| counter.read())
    }

    /// Returns the traffic with all peers, including disconnected ones.
    pub(crate) fn total(&self) -> Bytes {
        self.total.read()
    }
}

#[derive(Debug, Clone)]
struct StreamCounters {
    peer: Arc<Counters>,
    total: Arc<Counters>,
}

impl StreamCounters {
    fn received(&self, bytes: usize) {
        for counters in [&self.peer, &self.total] {
            counters.received.fetch_add(count(bytes), Ordering::Relaxed);
        }
    }

    fn sent(&self, bytes: usize) {
        for counters in [&self.peer, &self.total] {
            counters.sent.fetch_add(count(bytes), Ordering::Relaxed);
        }
    }
}

fn count(bytes: usize) -> u64 {
    u64::try_from(bytes).unwrap_or(u64::MAX)
}

/// A connection, or a stream of one, whose bytes are counted.
#[derive(Debug)]
pub(crate) struct MeteredIo<T> {
    inner: T,
    counters: StreamCounters,
}

impl<M> StreamMuxer for MeteredIo<M>
where
    M: StreamMuxer + Unpin,
    M::Substream: Unpin,
{
    type Substream = MeteredIo<M::Substream>;
    type Error = M::Error;

    fn poll_inbound(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<Self::Substream, Self::Error>> {
        let counters = self.counters.clone();
        let stream = Pin::new(&mut self.inner).poll_inbound(cx);
        stream.map_ok(|inner| MeteredIo { inner, counters })
    }

    fn poll_outbound(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<Self::Substream, Self::Error>> {
        let counters = self.counters.clone();
        let stream = Pin::new(&mut self.inner).poll_outbound(cx);
        stream.map_ok(|inner| MeteredIo { inner, counters })
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Pin::new(&mut self.inner).poll_close(cx)
    }

    fn poll(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Result<StreamMuxerEvent, Self::Error>> {
        Pin::new(&mut self.inner).poll(cx)
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for MeteredIo<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let read = Pin::new(&mut self.inner).poll_read(cx, buffer);
        if let Poll::Ready(Ok(bytes)) = read {
            self.counters.received(bytes);
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for MeteredIo<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.inner).poll_write(cx, buffer);
        if let Poll::Ready(Ok(bytes)) = written {
            self.counters.sent(bytes);
        }
        written
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use futures::executor::block_on;
    use futures::io::Cursor;
    use futures::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    #[test]
    fn bytes_are_counted_by_peer_and_forgotten_with_its_last_connection() {
        let traffic = Traffic::default();
        let peer = PeerId::random();
        let other_peer = PeerId::random();
        let mut first_connection = traffic.count(peer, Cursor::new(vec![0_u8; 10]));
        let mut second_connection = traffic.count(peer, Cursor::new(vec![0_u8; 10]));

        block_on(first_connection.read_exact(&mut [0; 4])).unwrap();
        block_on(second_connection.write_all(&[1; 3])).unwrap();
        assert_eq!(traffic.of(&peer), Bytes { received: 4, sent: 3 });
        assert_eq!(traffic.of(&other_peer), Bytes::default());

        drop((first_connection, second_connection));
        assert_eq!(traffic.of(&peer), Bytes::default());

        // The next connection removes the entry of the departed peer, but its bytes stay in the total.
        drop(traffic.count(other_peer, Cursor::new(Vec::<u8>::new())));
        assert_eq!(traffic.peers.lock().len(), 1);
        assert_eq!(traffic.total(), Bytes { received: 4, sent: 3 });
    }
}
