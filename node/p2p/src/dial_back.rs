//! Tests whether a peer that has dialled this node can be dialled itself.
//!
//! The test has its own transport and key, and ends as soon as the peer has proved its identity.
//! It therefore disturbs no connection, and also works with earlier releases.
//!
//! Invariants: only addresses within the peer's own scope are dialled, as for node records. The
//! tests are limited in number and rate.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use dela_outbound::Policy;
use dela_protocol::limits::NODES_MAX;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use libp2p::core::Endpoint;
use libp2p::core::transport::{DialOpts, PortUse};
use libp2p::{Multiaddr, PeerId, Transport as _, identity};

use crate::dialler::exponential_backoff;
use crate::traffic::Traffic;
use crate::transport::{self, Connections};
use crate::{Link, Network, NetworkError, TransportKind, address};

/// The most tests at once. One that meets a firewall takes ten seconds.
const RUNNING_MAX: usize = 32;

/// The most addresses that one test dials.
const ADDRESSES_MAX: usize = 4;

/// How long a result is valid.
const VALID_FOR: Duration = Duration::from_secs(60 * 60);

/// How long a failure is valid at most, if the peer is set up as a hub behind a web server.
const WEB_FAILURE_VALID_FOR: Duration = Duration::from_secs(2 * 60);

/// The shortest time between two tests of one peer, if it reconnects or has new addresses.
const REPEAT_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug)]
struct Test {
    started_at: Instant,
    addresses: Vec<Multiaddr>,
    /// The newest result, which stays while the test is repeated.
    has_reached: Option<bool>,
    /// The number of tests in a row that have failed.
    failures: u32,
}

impl Test {
    /// Returns how long its result is trusted. A failure may only mean that a service started late.
    fn valid_for(&self) -> Duration {
        if self.failures == 0 || self.addresses.is_empty() {
            return VALID_FOR;
        }
        let is_behind_web_server = self.addresses.iter().any(address::is_websocket);
        let longest = if is_behind_web_server { WEB_FAILURE_VALID_FOR } else { VALID_FOR };
        exponential_backoff(REPEAT_AFTER, self.failures).min(longest)
    }

    /// Returns whether to repeat the test, for a peer that now has this link and these addresses.
    fn is_due(&self, link: &Link, addresses: &[Multiaddr]) -> bool {
        let has_reconnected = self.started_at < link.since;
        let has_changed = has_reconnected || self.addresses != addresses;
        let interval = if has_changed { REPEAT_AFTER } else { self.valid_for() };
        self.started_at.elapsed() >= interval
    }
}

/// The running and recent tests.
pub(crate) struct DialBacks {
    transport: Connections,
    tests: BTreeMap<PeerId, Test>,
    pub(crate) running: FuturesUnordered<BoxFuture<'static, (PeerId, bool)>>,
}

impl DialBacks {
    pub(crate) fn new(kind: TransportKind, policy: &Policy) -> Result<Self, NetworkError> {
        let key = identity::Keypair::generate_ed25519();
        let transport = transport::dialling(kind, policy, &key, &Traffic::default())?;
        Ok(Self { transport, tests: BTreeMap::new(), running: FuturesUnordered::new() })
    }

    /// Returns whether the last test of a peer reached it.
    pub(crate) fn has_reached(&self, peer: &PeerId) -> Option<bool> {
        self.tests.get(peer)?.has_reached
    }

    /// Dials all of a peer's addresses at once. The previous result stands until this test ends.
    fn start(&mut self, peer: PeerId, addresses: Vec<Multiaddr>) {
        let options = DialOpts { role: Endpoint::Dialer, port_use: PortUse::New };
        let dial = |address: &Multiaddr| self.transport.dial(address.clone(), options).ok();
        let dials: FuturesUnordered<_> = addresses.iter().filter_map(dial).collect();
        let reaches_peer = dials.any(move |result| {
            let is_expected_peer = result.is_ok_and(|(remote, _)| remote == peer);
            core::future::ready(is_expected_peer)
        });
        self.running.push(reaches_peer.map(move |has_reached| (peer, has_reached)).boxed());

        // The previous result stands until this test ends.

        let has_reached = self.has_reached(&peer);
        let previous_test = self.tests.get(&peer).filter(|test| test.addresses == addresses);
        let failures = previous_test.map_or(0, |test| test.failures);
        self.tests
            .insert(peer, Test { started_at: Instant::now(), addresses, has_reached, failures });
    }
}

impl Network {
    /// Returns the addresses at which to test a peer, once they are known.
    fn addresses_to_test(&self, peer: &PeerId, link: &Link) -> Option<Vec<Multiaddr>> {
        let mut addresses = if let Some(report) = &link.role.report {
            address::parse_all(&report.addresses)
        } else {
            // An earlier release has only its node record, which needs time to arrive.
            let may_have_record = self.discover && link.since.elapsed() >= REPEAT_AFTER;
            if !link.role.is_old || !may_have_record {
                return None;
            }
            self.book.addresses_of(peer)
        };

        // A peer must not make this node dial a network that is more private than the peer's own.
        let peer_reach = address::reach(&link.address);
        addresses.retain(|address| {
            let is_dialable =
                address::is_supported(address, self.transport) && address::is_specific(address);
            is_dialable && address::reach(address) >= peer_reach
        });
        addresses.truncate(ADDRESSES_MAX);
        // Without `discover`, only configured peers are dialled.
        (self.discover || addresses.is_empty()).then_some(addresses)
    }

    /// Starts the tests that are due.
    pub(crate) fn dial_back_due(&mut self) {
        self.dial_backs.tests.retain(|peer, test| {
            test.started_at.elapsed() < 2 * VALID_FOR || self.links.contains_key(peer)
        });

        for (peer, link) in self.links.iter().filter(|(_, link)| !link.outbound) {
            let Some(addresses) = self.addresses_to_test(peer, link) else { continue };
            let DialBacks { tests, running, .. } = &self.dial_backs;
            let is_due = match tests.get(peer) {
                Some(test) => test.is_due(link, &addresses),
                None => tests.len() < NODES_MAX,
            };
            if is_due && running.len() < RUNNING_MAX {
                self.dial_backs.start(*peer, addresses);
            }
        }
    }

    pub(crate) fn on_dialled_back(&mut self, peer: PeerId, has_reached: bool) {
        if !self.links.contains_key(&peer) {
            // The peer may simply have stopped.
            return;
        }
        let Some(test) = self.dial_backs.tests.get_mut(&peer) else { return };
        test.failures = if has_reached { 0 } else { test.failures.saturating_add(1) };
        let previous_result = test.has_reached.replace(has_reached);
        if previous_result != Some(has_reached) {
            self.known_nodes.invalidate();
            self.send_role(peer);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secs_until_next_test(address: &str, failures: u32) -> u64 {
        let addresses = vec![address.parse().unwrap()];
        Test { started_at: Instant::now(), addresses, has_reached: None, failures }
            .valid_for()
            .as_secs()
    }

    #[test]
    fn a_failure_is_tested_again_soon_and_then_less_often() {
        let web = "/dns4/hub.example/tcp/443/wss";
        let tcp = "/ip4/192.0.2.1/tcp/4801";

        for (failures, web_secs, tcp_secs) in
            [(0, 3600, 3600), (1, 20, 20), (2, 40, 40), (99, 120, 3600)]
        {
            assert_eq!(secs_until_next_test(web, failures), web_secs, "{failures} failures");
            assert_eq!(secs_until_next_test(tcp, failures), tcp_secs, "{failures} failures");
        }
    }
}
