//! A TCP proxy between two nodes that adds latency and sometimes drops the connection, like a slow
//! or unreliable link.
//!
//! Invariant: as with TCP, bytes arrive in order and unchanged, or the connection ends. The queue
//! is limited, so a fast sender gets backpressure.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use anyhow::Context as _;

use crate::chance::Chance;
use crate::cluster::POLL;

/// The size of one read, which is a fraction of a socket buffer.
const CHUNK_BYTES: usize = 16 * 1024;

/// The maximum number of queued chunks in one direction. That is a megabyte, which a 40 Mbit/s link
/// carries in 200 ms.
const CHUNKS_MAX: usize = 64;

/// The read timeout, after which a thread checks whether the proxy has been dropped.
const READ_TIMEOUT: Duration = Duration::from_millis(200);

/// The latency and failure rate of a link.
#[derive(Debug, Clone, Copy)]
pub struct Weather {
    /// The minimum and maximum delay of a chunk.
    pub delay: (Duration, Duration),
    /// On average, one in this many chunks drops the connection instead of arriving. 0 disables
    /// drops.
    pub cut_one_in: u64,
}

/// A listener that forwards its connections to one node.
#[derive(Debug)]
pub struct Proxy {
    at: SocketAddr,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    to: SocketAddr,
    weather: Weather,
    ended: AtomicBool,
    connections: AtomicU64,
    cuts: AtomicU64,
    bytes: AtomicU64,
}

impl Proxy {
    /// Starts forwarding connections to `to`.
    pub fn start(to: SocketAddr, weather: Weather, mut chance: Chance) -> anyhow::Result<Self> {
        let listener =
            TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).context("could not start a proxy")?;
        listener.set_nonblocking(true)?;
        let at = listener.local_addr()?;
        let shared = Arc::new(Shared {
            to,
            weather,
            ended: AtomicBool::new(false),
            connections: AtomicU64::new(0),
            cuts: AtomicU64::new(0),
            bytes: AtomicU64::new(0),
        });
        let thread_shared = Arc::clone(&shared);
        thread::spawn(move || {
            while !thread_shared.ended.load(Ordering::Relaxed) {
                match listener.accept() {
                    Ok((stream, _)) => forward(&stream, &thread_shared, &mut chance),
                    Err(_) => sleep(POLL),
                }
            }
        });
        Ok(Self { at, shared })
    }

    /// Returns the proxy's multiaddress.
    pub fn address(&self) -> String {
        format!("/ip4/{}/tcp/{}", self.at.ip(), self.at.port())
    }

    /// Returns the numbers of forwarded connections, dropped connections and forwarded bytes.
    pub fn counts(&self) -> (u64, u64, u64) {
        let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
        (load(&self.shared.connections), load(&self.shared.cuts), load(&self.shared.bytes))
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.shared.ended.store(true, Ordering::Relaxed);
    }
}

/// Forwards one connection, with a reader thread and a writer thread for each direction.
fn forward(dialler: &TcpStream, shared: &Arc<Shared>, chance: &mut Chance) {
    let Ok(target) = TcpStream::connect(shared.to) else {
        // The target is down. Close at once, so that the dialler notices as it would without the
        // proxy.
        dialler.shutdown(Shutdown::Both).ok();
        return;
    };
    shared.connections.fetch_add(1, Ordering::Relaxed);
    for (from, to) in [(dialler, &target), (&target, dialler)] {
        let (Ok(from), Ok(to)) = (from.try_clone(), to.try_clone()) else { return };
        let (sender, receiver) = sync_channel(CHUNKS_MAX);
        let reader_shared = Arc::clone(shared);
        let chance = Chance::new(chance.number());
        thread::spawn(move || read_chunks(from, &sender, &reader_shared, chance));
        thread::spawn(move || write_chunks(to, &receiver));
    }
}

/// Reads chunks from one end, and queues each with the time at which it is due at the other.
fn read_chunks(
    mut from: TcpStream,
    sender: &SyncSender<(Instant, Vec<u8>)>,
    shared: &Shared,
    mut chance: Chance,
) {
    let mut buffer = vec![0; CHUNK_BYTES];
    // On some systems, an accepted connection inherits the listener's non-blocking mode.
    let configured =
        from.set_nonblocking(false).and_then(|()| from.set_read_timeout(Some(READ_TIMEOUT)));

    let mut last_due = Instant::now();
    while configured.is_ok() && !shared.ended.load(Ordering::Relaxed) {
        let length = match from.read(&mut buffer) {
            Ok(0) => break,
            Ok(length) => length,
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                continue;
            }
            Err(_) => break,
        };

        let cut_one_in = shared.weather.cut_one_in;
        let cuts_connection = cut_one_in > 0 && chance.below(cut_one_in) == 0;
        if cuts_connection {
            shared.cuts.fetch_add(1, Ordering::Relaxed);
            break;
        }

        let (delay_min, delay_max) = shared.weather.delay;
        last_due = last_due.max(Instant::now() + chance.time(delay_min, delay_max));
        let chunk = buffer.get(..length).unwrap_or_default().to_vec();
        if sender.send((last_due, chunk)).is_err() {
            break;
        }
        shared.bytes.fetch_add(u64::try_from(length).unwrap_or(0), Ordering::Relaxed);
    }

    from.shutdown(Shutdown::Both).ok();
}

/// Writes each queued chunk to the other end when it is due.
fn write_chunks(mut to: TcpStream, receiver: &Receiver<(Instant, Vec<u8>)>) {
    while let Ok((due, chunk)) = receiver.recv() {
        sleep(due.saturating_duration_since(Instant::now()));
        if to.write_all(&chunk).is_err() {
            break;
        }
    }
    to.shutdown(Shutdown::Both).ok();
}

#[cfg(test)]
mod tests {
    use super::*;

    fn echo() -> SocketAddr {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let at = listener.local_addr().unwrap();
        thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                thread::spawn(move || {
                    let mut buffer = [0; 1024];
                    while let Ok(read @ 1..) = stream.read(&mut buffer) {
                        if stream.write_all(&buffer[..read]).is_err() {
                            break;
                        }
                    }
                });
            }
        });
        at
    }

    fn start_proxy_to_echo_server(weather: Weather) -> Proxy {
        Proxy::start(echo(), weather, Chance::new(1)).unwrap()
    }

    /// Sends bytes through the proxy, and returns as many as come back.
    fn send_and_read_back(proxy: &Proxy, sent: &[u8]) -> Vec<u8> {
        let mut stream = TcpStream::connect(proxy.at).unwrap();
        let mut reader = stream.try_clone().unwrap();
        let mut received = vec![0; sent.len()];
        thread::scope(|scope| {
            scope.spawn(|| reader.read_exact(&mut received).unwrap());
            stream.write_all(sent).unwrap();
        });
        received
    }

    #[test]
    fn forwarded_bytes_are_delayed_but_unchanged() {
        let delay = (Duration::from_millis(30), Duration::from_millis(40));
        let proxy = start_proxy_to_echo_server(Weather { delay, cut_one_in: 0 });
        let sent = Chance::new(2).bytes(100_000);
        let begun = Instant::now();

        let received = send_and_read_back(&proxy, &sent);

        assert!(received == sent);
        assert!(begun.elapsed() >= Duration::from_millis(60), "there and back");
        let (connections, ..) = proxy.counts();
        assert_eq!(connections, 1);
    }

    #[test]
    fn a_dropped_connection_is_closed_for_the_dialler() {
        let delay = (Duration::from_millis(30), Duration::from_millis(40));
        let proxy = start_proxy_to_echo_server(Weather { delay, cut_one_in: 1 });
        let mut stream = TcpStream::connect(proxy.at).unwrap();

        stream.write_all(b"lost").unwrap();
        let bytes_read = stream.read(&mut [0; 8]).unwrap_or(0);

        assert_eq!(bytes_read, 0);
        let (_, dropped_connections, _) = proxy.counts();
        assert_eq!(dropped_connections, 1);
    }
}
