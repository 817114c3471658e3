//! The HTTP listener: connection limits, idle timeouts and graceful shutdown.
//!
//! Invariant: idle connections cannot block new clients. At the connection limit, the connection
//! that has waited longest for its client is closed.

use core::future::Future as _;
use core::pin::Pin;
use core::task::{Context, Poll};
use core::time::Duration;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use axum::Router;
use axum::extract::connect_info::Connected;
use axum::serve::{IncomingStream, Listener};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpListener, UnixListener};
use tokio::time::{Instant, Sleep};
use tokio_util::sync::{CancellationToken, WaitForCancellationFutureOwned};

pub(crate) use self::transport::{Remote, SOCKET_PEER};
use self::transport::{SocketListener, Transport};
use crate::limits::Client;

mod transport;

/// The maximum number of open connections: half of the 2,048 file descriptors that a service
/// commonly gets, which leaves the rest for the store.
const CONNECTIONS_MAX: usize = 1_024;

/// The maximum number of connections of one client. A browser opens six, and many people may share
/// one IP address.
const CONNECTIONS_PER_CLIENT_MAX: usize = 512;

/// The idle timeout: how long a client may take to send a whole request, or to accept the next part
/// of a response.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The lowest average rate at which a client must read a [`Paced`] response: 260 kbit/s. It may
/// fall behind by [`WAIT_MAX`].
const PACE_BYTES_PER_SECOND: u32 = 32 * 1024;

/// The time that requests in progress get to finish at shutdown.
const STOP_WITHIN: Duration = Duration::from_secs(10);

/// Serves `app` on `listener` until `stop` is cancelled. Requests in progress then have ten seconds
/// to finish.
pub async fn serve(listener: TcpListener, app: Router, stop: CancellationToken) -> io::Result<()> {
    serve_on(listener, app, stop).await
}

/// Like [`serve`], on a Unix socket. `own_user` is the id of the user who runs the node.
pub async fn serve_socket(
    listener: UnixListener,
    own_user: u32,
    app: Router,
    stop: CancellationToken,
) -> io::Result<()> {
    serve_on(SocketListener { listener, own_user }, app, stop).await
}

async fn serve_on(
    listener: impl Transport,
    app: Router,
    stop: CancellationToken,
) -> io::Result<()> {
    let listener = LimitedListener { listener, open: Arc::default(), stop: stop.clone() };
    let service = app.into_make_service_with_connect_info::<Peer>();
    let stopping = stop.clone();
    let serving = axum::serve(listener, service)
        .with_graceful_shutdown(async move { stopping.cancelled().await });

    let overdue = async {
        stop.cancelled().await;
        tokio::time::sleep(STOP_WITHIN).await;
    };
    tokio::select! {
        served = serving => served,
        () = overdue => {
            tracing::warn!("shutdown timed out with requests still in progress");
            Ok(())
        }
    }
}

/// The other end and the activity of a connection.
#[derive(Debug, Clone)]
pub(crate) struct Peer {
    pub(crate) remote: Remote,
    pub(crate) activity: Arc<Activity>,
}

/// Marks a response that holds a scarce permit until its last byte, and so has a minimum rate.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Paced;

/// How far a client is behind the minimum rate. Only the time spent waiting for it counts.
#[derive(Debug, Default)]
struct Lag {
    behind: Duration,
    blocked_since: Option<Instant>,
}

impl Lag {
    /// Notes that a write must wait, and returns whether the client is too far behind.
    fn block(&mut self, now: Instant) -> bool {
        self.blocked_since.get_or_insert(now);
        self.behind > WAIT_MAX
    }

    /// Notes a write. A client that is ahead saves no time for later.
    fn advance(&mut self, bytes: usize, now: Instant) {
        let waited = self.blocked_since.take().map_or_default(|since| now - since);
        let earned = Duration::from_secs(bytes as u64) / PACE_BYTES_PER_SECOND;
        self.behind = (self.behind + waited).saturating_sub(earned);
    }
}

/// The activity on a connection, which determines whether it is idle.
#[derive(Debug)]
pub(crate) struct Activity {
    client: Client,
    begun: Instant,
    /// The number of requests in progress.
    working: AtomicUsize,
    /// The number of those requests that are waiting for more of their body.
    waiting: AtomicUsize,
    /// The number of [`Paced`] responses that are being sent.
    paced: AtomicUsize,
    /// The time of the last progress, in milliseconds after `begun`.
    progress_at_millis: AtomicU64,
    /// Closes the connection when it is cancelled.
    end: CancellationToken,
}

/// Keeps one of a connection's counters incremented until it is dropped.
pub(crate) struct ActivityGuard {
    activity: Arc<Activity>,
    counter: fn(&Activity) -> &AtomicUsize,
}

impl Drop for ActivityGuard {
    fn drop(&mut self) {
        self.activity.record_progress();
        (self.counter)(&self.activity).fetch_sub(1, Ordering::Relaxed);
    }
}

impl Activity {
    fn new(client: Client) -> Self {
        Self {
            client,
            begun: Instant::now(),
            working: AtomicUsize::new(0),
            waiting: AtomicUsize::new(0),
            paced: AtomicUsize::new(0),
            progress_at_millis: AtomicU64::new(0),
            end: CancellationToken::new(),
        }
    }

    /// Marks a request as in progress.
    pub(crate) fn work(self: &Arc<Self>) -> ActivityGuard {
        self.track(|activity| &activity.working)
    }

    /// Marks a request as waiting for the client.
    pub(crate) fn wait(self: &Arc<Self>) -> ActivityGuard {
        self.track(|activity| &activity.waiting)
    }

    /// Marks a [`Paced`] response as being sent.
    pub(crate) fn pace(self: &Arc<Self>) -> ActivityGuard {
        self.track(|activity| &activity.paced)
    }

    fn track(self: &Arc<Self>, counter: fn(&Self) -> &AtomicUsize) -> ActivityGuard {
        counter(self).fetch_add(1, Ordering::Relaxed);
        ActivityGuard { activity: Arc::clone(self), counter }
    }

    /// Records progress, which restarts the idle timeout.
    fn record_progress(&self) {
        let at = u64::try_from(self.begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.progress_at_millis.store(at, Ordering::Relaxed);
    }

    /// Returns the time since which the connection has been idle, or `None` while the node is
    /// working on a request.
    fn idle_since(&self) -> Option<Instant> {
        let working = self.working.load(Ordering::Relaxed);
        let waiting = self.waiting.load(Ordering::Relaxed);
        let progress_at_millis =
            Duration::from_millis(self.progress_at_millis.load(Ordering::Relaxed));
        (working <= waiting).then(|| self.begun + progress_at_millis)
    }
}

/// The open connections.
#[derive(Debug, Default)]
struct OpenConnections {
    next: u64,
    connections: BTreeMap<u64, Arc<Activity>>,
}

type SharedConnections = Arc<Mutex<OpenConnections>>;

impl OpenConnections {
    /// Registers a connection and returns its number. At a limit, an idle connection is closed
    /// first; if there is none, this returns `None`.
    fn add(&mut self, activity: &Arc<Activity>) -> Option<u64> {
        let client = activity.client;
        let client_connections =
            self.connections.values().filter(|open| open.client == client).count();
        if client_connections >= CONNECTIONS_PER_CLIENT_MAX {
            self.evict_idlest(|open| open.client == client)?;
        } else if self.connections.len() >= CONNECTIONS_MAX {
            self.evict_idlest(|_| true)?;
        }
        let number = self.next;
        self.next += 1;
        self.connections.insert(number, Arc::clone(activity));
        Some(number)
    }

    /// Closes the connection that has been idle longest, among those that `is_candidate` selects.
    fn evict_idlest(&mut self, is_candidate: impl Fn(&Activity) -> bool) -> Option<()> {
        let waiting = self.connections.iter().filter(|(_, open)| is_candidate(open));
        let waiting = waiting.filter_map(|(number, open)| Some((open.idle_since()?, *number)));
        let (_, longest) = waiting.min()?;
        self.connections.remove(&longest)?.end.cancel();
        Some(())
    }
}

/// A listener that enforces the connection limits.
struct LimitedListener<T> {
    listener: T,
    open: SharedConnections,
    stop: CancellationToken,
}

impl<T: Transport> Listener for LimitedListener<T> {
    type Io = Connection<T::Stream>;
    type Addr = Remote;

    async fn accept(&mut self) -> (Self::Io, Remote) {
        loop {
            let (stream, remote) = tokio::select! {
                biased;
                // axum notices the stop later, and would close a new connection without a response.
                // In the socket's queue, it waits for the node to restart after a move.
                () = self.stop.cancelled() => core::future::pending().await,
                accepted = self.listener.next_connection() => accepted,
            };
            let address = remote.address;
            let activity = Arc::new(Activity::new(Client::at(address.ip())));
            let Some(number) = self.open.lock().add(&activity) else {
                tracing::debug!(%address, "rejected a connection: all open connections are busy");
                continue;
            };

            let connection = Connection {
                stream,
                ended: Box::pin(activity.end.clone().cancelled_owned()),
                activity,
                idle_timer: Box::pin(tokio::time::sleep(WAIT_MAX)),
                lag: Lag::default(),
                number,
                open: Arc::clone(&self.open),
            };
            return (connection, remote);
        }
    }

    /// Fails, because a Unix socket has no such address. Serving does not need it.
    fn local_addr(&self) -> io::Result<Remote> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

impl<T: Transport> Connected<IncomingStream<'_, LimitedListener<T>>> for Peer {
    fn connect_info(stream: IncomingStream<'_, LimitedListener<T>>) -> Self {
        Self { remote: *stream.remote_addr(), activity: Arc::clone(&stream.io().activity) }
    }
}

/// A connection that closes when it has been idle too long, or is evicted for a new one.
struct Connection<S> {
    stream: S,
    activity: Arc<Activity>,
    ended: Pin<Box<WaitForCancellationFutureOwned>>,
    idle_timer: Pin<Box<Sleep>>,
    lag: Lag,
    number: u64,
    open: SharedConnections,
}

impl<S> Drop for Connection<S> {
    fn drop(&mut self) {
        self.open.lock().connections.remove(&self.number);
    }
}

impl<S> Connection<S> {
    /// Fails if the connection has been evicted or has timed out.
    fn check_alive(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if self.ended.as_mut().poll(context).is_ready() {
            return Err(io::ErrorKind::ConnectionAborted.into());
        }

        // Progress does not move the timer, so it is checked and set again when it fires.
        while self.idle_timer.as_mut().poll(context).is_ready() {
            let until = match self.activity.idle_since() {
                Some(since) if since.elapsed() >= WAIT_MAX => {
                    return Err(io::ErrorKind::TimedOut.into());
                }
                Some(since) => since + WAIT_MAX,
                None => Instant::now() + WAIT_MAX,
            };
            self.idle_timer.as_mut().reset(until);
        }
        Ok(())
    }

    /// Records the outcome of a write, and fails if the client is too slow.
    fn record_write(
        &mut self,
        context: &mut Context<'_>,
        written: Poll<io::Result<usize>>,
    ) -> Poll<io::Result<usize>> {
        // A paced response ends if its client falls too far behind the minimum rate.
        let is_paced = self.activity.paced.load(Ordering::Relaxed) > 0;
        match &written {
            _ if !is_paced => self.lag = Lag::default(),
            Poll::Ready(Ok(bytes)) => self.lag.advance(*bytes, Instant::now()),
            Poll::Ready(Err(_)) => {}
            Poll::Pending => {
                let is_too_far_behind = self.lag.block(Instant::now());
                if is_too_far_behind {
                    return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
                }
            }
        }

        if written.is_ready() {
            self.activity.record_progress();
            return written;
        }
        match self.check_alive(context) {
            Ok(()) => Poll::Pending,
            Err(error) => Poll::Ready(Err(error)),
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Connection<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        // The timeout also applies when data has arrived, so that a client cannot hold the
        // connection by sending one byte at a time.
        if let Err(error) = self.check_alive(context) {
            return Poll::Ready(Err(error));
        }
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Connection<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(context, bytes);
        self.record_write(context, written)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(context, slices);
        self.record_write(context, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpStream;

    use super::*;

    fn connection_from(address: &str) -> Arc<Activity> {
        Arc::new(Activity::new(Client::at(address.parse().unwrap())))
    }

    /// Adds a connection a millisecond after the previous one, and returns whether it was admitted.
    async fn add_later(open: &mut OpenConnections, connection: &Arc<Activity>) -> bool {
        tokio::time::advance(Duration::from_millis(1)).await;
        open.add(connection).is_some()
    }

    #[tokio::test(start_paused = true)]
    async fn the_longest_idle_connection_is_closed_and_busy_ones_stay() {
        let mut open = OpenConnections::default();
        let busy = connection_from("192.0.2.1");
        let _request = busy.work();
        open.add(&busy).unwrap();

        // With the busy one, the client has eleven connections too many.
        let idle: Vec<_> =
            (0..CONNECTIONS_PER_CLIENT_MAX + 10).map(|_| connection_from("192.0.2.1")).collect();
        for connection in &idle {
            assert!(add_later(&mut open, connection).await);
        }
        assert_eq!(open.connections.len(), CONNECTIONS_PER_CLIENT_MAX);
        let oldest_closed = idle.iter().take_while(|connection| connection.end.is_cancelled());
        assert_eq!(oldest_closed.count(), 11);
        assert!(!busy.end.is_cancelled());

        // Other clients are admitted, up to the total limit.
        let of_other_client = connection_from("192.0.2.2");
        open.add(&of_other_client).unwrap();
        for number in 0..2_000 {
            let address = core::net::Ipv4Addr::from_bits(number).to_string();
            add_later(&mut open, &connection_from(&address)).await;
        }
        assert_eq!(open.connections.len(), CONNECTIONS_MAX);
        assert!(!busy.end.is_cancelled());
    }

    #[tokio::test(start_paused = true)]
    async fn a_stopping_server_leaves_new_connections_in_the_queue() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let client = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let mut server =
            LimitedListener { listener, open: Arc::default(), stop: CancellationToken::new() };

        server.stop.cancel();
        let accepted = tokio::time::timeout(STOP_WITHIN, server.accept()).await;
        assert!(accepted.is_err());

        let (_, queued_peer) = server.listener.accept().await.unwrap();
        assert_eq!(queued_peer, client.local_addr().unwrap());
    }

    /// Returns after how many reads a client is disconnected that starts with a gibibyte at once.
    /// Each further read takes 30 seconds, and the node then needs 50 to produce more.
    fn reads_until_closed_after_fast_start(bytes_per_read: usize) -> Option<usize> {
        let mut lag = Lag::default();
        let mut now = Instant::now();
        lag.advance(1 << 30, now);
        (0..100).position(|_| {
            let is_closed = lag.block(now);
            lag.advance(bytes_per_read, now + Duration::from_secs(30));
            now += Duration::from_secs(80);
            is_closed
        })
    }

    #[test]
    fn a_client_below_the_minimum_rate_falls_behind_even_after_a_fast_start() {
        // A read takes 30 seconds, and a client may be up to 60 seconds behind.
        let (half_rate, minimum_rate) = (16 * 1024, 32 * 1024);

        assert_eq!(reads_until_closed_after_fast_start(1), Some(3));
        assert_eq!(reads_until_closed_after_fast_start(30 * half_rate), Some(5));
        assert_eq!(reads_until_closed_after_fast_start(30 * minimum_rate), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_is_idle_unless_the_node_is_working_on_its_request() {
        let connection = connection_from("192.0.2.1");
        let is_idle = || connection.idle_since().is_some();
        assert!(is_idle());

        let request = connection.work();
        assert!(!is_idle());

        let waiting_for_client = connection.wait();
        assert!(is_idle());
        drop(waiting_for_client);
        assert!(!is_idle());

        tokio::time::advance(Duration::from_secs(5)).await;
        drop(request);
        let idle_for = connection.idle_since().unwrap().elapsed();
        assert!(idle_for < Duration::from_millis(2), "it counts from the end of the request");
    }
}
