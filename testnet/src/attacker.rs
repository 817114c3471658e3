//! A hostile peer for the flood scenario. It uses libp2p with Dela's protocol names, and sends
//! arbitrary data as fast as the link allows.
//!
//! The node's network layer respects the limits under test, so this module uses libp2p directly,
//! with a codec that writes raw bytes.
//!
//! Invariant: messages described as well formed are built with the protocol's own types, so that an
//! attack is never rejected because of a mistake in the test.

use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use dela_protocol::id::{AgencyId, Digest, FederationId};
use dela_protocol::limits::ANNOUNCEMENT_BYTES_MAX;
use dela_protocol::record::Position;
use dela_protocol::wire::{PROTOCOL, Request, TOPIC};
use futures::StreamExt as _;
use libp2p::gossipsub::{self, IdentTopic, MessageId};
use libp2p::request_response::{self, Message, ProtocolSupport};
use libp2p::swarm::{NetworkBehaviour, SwarmEvent};
use libp2p::{Multiaddr, PeerId, StreamProtocol, Swarm, SwarmBuilder, identity, noise, tcp, yamux};

use crate::chance::Chance;

mod forgery;
#[path = "../../node/tests/network/raw_codec.rs"]
mod raw_codec;

use forgery::Forger;
use raw_codec::RawCodec;

/// A kind of attack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attack {
    /// Announces an endless series of new agencies, with valid signatures.
    Announcements,
    /// Sends announcements with invalid signatures.
    Forgeries,
    /// Sends random bytes, as gossip and as requests.
    Garbage,
    /// Sends a random mix of valid sync requests.
    Questions,
    /// Requests large responses and never reads them.
    Deafness,
    /// Connects and disconnects, with a new key each time.
    Churn,
}

/// The totals of a finished attack.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Done {
    /// The number of messages handed to the connection.
    pub messages: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// The number of responses received.
    pub answers: u64,
    /// The number of connections established.
    pub connections: u64,
    /// The number of connections that the victim closed or refused.
    pub ended: u64,
}

#[derive(Debug, Default)]
struct Counts {
    messages: AtomicU64,
    bytes: AtomicU64,
    answers: AtomicU64,
    connections: AtomicU64,
    ended: AtomicU64,
}

impl Counts {
    fn add(count: &AtomicU64, number: usize) {
        count.fetch_add(u64::try_from(number).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    fn sent(&self, bytes: usize) {
        Self::add(&self.messages, 1);
        Self::add(&self.bytes, bytes);
    }
}

/// The node to attack.
#[derive(Debug, Clone)]
pub struct Victim {
    /// The multiaddress at which it listens.
    pub address: String,
    /// Its federation.
    pub federation: FederationId,
    /// An agency whose records it stores.
    pub agency: AgencyId,
}

/// A running attack, on its own thread.
#[derive(Debug)]
pub struct Attacker {
    stop: Arc<AtomicBool>,
    counts: Arc<Counts>,
    thread: JoinHandle<anyhow::Result<()>>,
}

impl Attacker {
    /// Starts an attack.
    pub fn start(attack: Attack, victim: Victim, chance: Chance) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let counts = Arc::new(Counts::default());
        let thread_stop = Arc::clone(&stop);
        let thread_counts = Arc::clone(&counts);
        let thread = thread::spawn(move || {
            // The connections run on worker threads, while this thread generates messages.
            let mut runtime = tokio::runtime::Builder::new_multi_thread();
            let runtime = runtime.worker_threads(2).enable_all().build()?;
            let mut attack_loop =
                AttackLoop { attack, victim, chance, counts: thread_counts, stop: thread_stop };
            runtime.block_on(attack_loop.run())
        });
        Self { stop, counts, thread }
    }

    /// Stops the attack, and returns its totals.
    pub fn stop(self) -> anyhow::Result<Done> {
        self.stop.store(true, Ordering::Relaxed);
        self.thread.join().map_err(|_| anyhow!("an attacker thread panicked"))??;
        let load = |count: &AtomicU64| count.load(Ordering::Relaxed);
        Ok(Done {
            messages: load(&self.counts.messages),
            bytes: load(&self.counts.bytes),
            answers: load(&self.counts.answers),
            connections: load(&self.counts.connections),
            ended: load(&self.counts.ended),
        })
    }
}

#[derive(NetworkBehaviour)]
struct Behaviour {
    gossip: gossipsub::Behaviour,
    sync: request_response::Behaviour<RawCodec>,
}

/// The size of the largest gossip message that a node accepts.
const GOSSIP_BYTES_MAX: usize = ANNOUNCEMENT_BYTES_MAX + 4 * 1024;

/// The number of messages queued between two polls of the swarm. It is small, so that the messages
/// counted as sent have really left.
const BURST: usize = 32;

/// The maximum number of outstanding requests on all streams, which is more than a node serves at
/// once.
const REQUESTS_MAX: usize = 256;

/// How long an attacker waits for a connection before it retries.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the attacker keeps a connection that the victim does not close.
const CONNECTION_TIME: Duration = Duration::from_secs(30);

/// The number of identities that connect in parallel in the churn attack.
const KEYS: usize = 32;

struct AttackLoop {
    attack: Attack,
    victim: Victim,
    chance: Chance,
    counts: Arc<Counts>,
    stop: Arc<AtomicBool>,
}

impl AttackLoop {
    async fn run(&mut self) -> anyhow::Result<()> {
        while !self.stop.load(Ordering::Relaxed) {
            if self.attack == Attack::Churn {
                self.connect_and_close().await?;
            } else {
                self.connect_and_send().await?;
            }
        }
        Ok(())
    }

    /// Creates a swarm with a new key, and dials the victim.
    fn swarm(&mut self) -> anyhow::Result<Swarm<Behaviour>> {
        let federation = self.victim.federation;
        let key = identity::Keypair::ed25519_from_bytes(self.chance.bytes(32))?;
        let deaf = self.attack == Attack::Deafness;
        let name = StreamProtocol::try_from_owned(format!("{PROTOCOL}/{federation}"))?;
        let mut swarm = SwarmBuilder::with_existing_identity(key)
            .with_tokio()
            .with_tcp(
                tcp::Config::default().nodelay(true),
                noise::Config::new,
                yamux::Config::default,
            )?
            .with_behaviour(|_| behaviour(deaf, name))?
            .with_swarm_config(|config| config.with_idle_connection_timeout(CONNECTION_TIME))
            .build();
        swarm.behaviour_mut().gossip.subscribe(&topic(&federation))?;
        swarm.dial(self.victim.address.parse::<Multiaddr>()?)?;
        Ok(swarm)
    }

    /// Connects with many keys in parallel, and closes each connection as soon as it is
    /// established.
    async fn connect_and_close(&mut self) -> anyhow::Result<()> {
        let swarms: Result<Vec<_>, _> = (0..KEYS).map(|_| self.swarm()).collect();
        let visits = swarms?.into_iter().map(|mut swarm| async move {
            let connected = async {
                loop {
                    match swarm.select_next_some().await {
                        SwarmEvent::ConnectionEstablished { .. } => return true,
                        SwarmEvent::OutgoingConnectionError { .. } => return false,
                        _ => {}
                    }
                }
            };
            tokio::time::timeout(CONNECT_TIMEOUT, connected).await.unwrap_or(false)
        });
        for connected in futures::future::join_all(visits).await {
            let count = if connected { &self.counts.connections } else { &self.counts.ended };
            Counts::add(count, 1);
        }
        Ok(())
    }

    /// Connects with a new key and sends messages until the victim closes the connection or it
    /// times out.
    async fn connect_and_send(&mut self) -> anyhow::Result<()> {
        let mut swarm = self.swarm()?;
        let begun = Instant::now();
        let mut peer = None;
        let mut outstanding_requests = 0_usize;
        let mut forger = Forger::new(self.victim.federation, self.chance.number());

        while !self.stop.load(Ordering::Relaxed) {
            let (time_limit, connected) = match peer {
                Some(_) => (CONNECTION_TIME, true),
                None => (CONNECT_TIMEOUT, false),
            };
            if begun.elapsed() > time_limit {
                break;
            }

            tokio::select! {
                biased;
                event = swarm.select_next_some() => match event {
                    SwarmEvent::ConnectionEstablished { peer_id, .. } => {
                        Counts::add(&self.counts.connections, 1);
                        peer = Some(peer_id);
                    }
                    SwarmEvent::ConnectionClosed { .. }
                    | SwarmEvent::OutgoingConnectionError { .. } => {
                        Counts::add(&self.counts.ended, 1);
                        break;
                    }
                    SwarmEvent::Behaviour(BehaviourEvent::Sync(event)) => {
                        let completed = self.count_completed(&event);
                        outstanding_requests = outstanding_requests.saturating_sub(completed);
                    }
                    _ => {}
                },
                () = tokio::task::yield_now(), if connected => {
                    let Some(peer) = peer else { continue };
                    let sent = self.send(&mut swarm, peer, &mut forger, &mut outstanding_requests)?;
                    if sent == 0 {
                        tokio::time::sleep(Duration::from_millis(1)).await;
                    }
                }
                () = tokio::time::sleep(Duration::from_millis(100)), if !connected => {}
            }
        }
        Ok(())
    }

    /// Counts a response, and returns the number of requests that the event completed.
    fn count_completed(&self, event: &request_response::Event<Vec<u8>, Vec<u8>>) -> usize {
        match event {
            request_response::Event::Message { message: Message::Response { .. }, .. } => {
                Counts::add(&self.counts.answers, 1);
                1
            }
            request_response::Event::OutboundFailure { .. } => 1,
            _ => 0,
        }
    }

    /// Sends a burst of messages, and returns how many were queued.
    fn send(
        &mut self,
        swarm: &mut Swarm<Behaviour>,
        peer: PeerId,
        forger: &mut Forger,
        outstanding_requests: &mut usize,
    ) -> anyhow::Result<usize> {
        let mut sent = 0;
        for turn in 0..BURST {
            let is_request = match self.attack {
                Attack::Questions | Attack::Deafness => true,
                Attack::Garbage => turn % 2 == 0,
                Attack::Announcements | Attack::Forgeries | Attack::Churn => false,
            };
            if is_request {
                if *outstanding_requests >= REQUESTS_MAX {
                    continue;
                }
                let frame = self.next_request()?;
                self.counts.sent(frame.len());
                swarm.behaviour_mut().sync.send_request(&peer, frame);
                *outstanding_requests += 1;
            } else {
                let bytes = match self.attack {
                    Attack::Announcements => forger.announcement(true),
                    Attack::Forgeries => forger.announcement(false),
                    _ => self.chance.bytes(1024),
                };
                let length = bytes.len();
                let topic = topic(&self.victim.federation);
                // Publishing fails while the send queue is full or no peer is subscribed.
                if swarm.behaviour_mut().gossip.publish(topic, bytes).is_err() {
                    break;
                }
                self.counts.sent(length);
            }
            sent += 1;
        }
        Ok(sent)
    }

    /// Returns a framed request, or random bytes for the garbage attack.
    fn next_request(&mut self) -> anyhow::Result<Vec<u8>> {
        let agency = self.victim.agency;
        let request = match self.attack {
            Attack::Garbage => return Ok(self.chance.bytes(256)),
            Attack::Deafness => Request::Since { agency, after: Position::START },
            _ => match self.chance.below(5) {
                0 => Request::Status { root: Digest::from_bytes(self.digest()) },
                1 => Request::Summaries { buckets: (0..=255).collect() },
                2 => Request::Heads { agencies: vec![agency; 256] },
                3 => Request::Map { agency, after: Position::START },
                _ => Request::Since { agency, after: Position::START },
            },
        };
        frame(&request.encode())
    }

    fn digest(&mut self) -> [u8; 32] {
        let mut digest = [0; 32];
        for (to, from) in digest.iter_mut().zip(self.chance.bytes(32)) {
            *to = from;
        }
        digest
    }
}

fn topic(federation: &FederationId) -> IdentTopic {
    IdentTopic::new(format!("{TOPIC}/{federation}"))
}

type BoxError = Box<dyn core::error::Error + Send + Sync>;

fn behaviour(deaf: bool, name: StreamProtocol) -> Result<Behaviour, BoxError> {
    let config = gossipsub::ConfigBuilder::default()
        .validation_mode(gossipsub::ValidationMode::Anonymous)
        // By default, all anonymous messages have the same id.
        .message_id_fn(|message| {
            let mut hasher = DefaultHasher::new();
            message.data.hash(&mut hasher);
            MessageId::new(&hasher.finish().to_be_bytes())
        })
        .max_transmit_size(GOSSIP_BYTES_MAX)
        // Send no IHAVE lists. They would exceed a node's limit, and the node would stop listening
        // to this peer.
        .gossip_lazy(0)
        .gossip_factor(0.0)
        .build()?;
    let gossip = gossipsub::Behaviour::new(gossipsub::MessageAuthenticity::Anonymous, config)?;
    let sync = request_response::Behaviour::with_codec(
        RawCodec { deaf },
        [(name, ProtocolSupport::Full)],
        request_response::Config::default()
            .with_request_timeout(CONNECTION_TIME)
            .with_max_concurrent_streams(REQUESTS_MAX),
    );
    Ok(Behaviour { gossip, sync })
}

/// Frames a message without compression.
fn frame(body: &[u8]) -> anyhow::Result<Vec<u8>> {
    let length = u32::try_from(body.len()).context("the message is too long")?.to_be_bytes();
    Ok([&[0][..], &length, &length, body].concat())
}
