//! Hostile peers that use libp2p and Dela's protocol names but violate the protocol.

use dela_node::network::{Network, NetworkEvent};
use dela_protocol::id::{FederationId, NodeId};
use dela_protocol::limits::MESSAGE_BYTES_MAX;
use dela_protocol::wire::{PROTOCOL, Response};
use futures::StreamExt as _;
use libp2p::core::Transport as _;
use libp2p::core::transport::MemoryTransport;
use libp2p::core::upgrade::Version;
use libp2p::request_response::{self, Message, ProtocolSupport};
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId, StreamProtocol, Swarm, identity, noise, swarm, yamux};
use tokio::time::timeout;

use super::events::FailedRequest;
use super::raw_codec::RawCodec;
use super::{PATIENCE, incompressible_bytes, memory_config, start_listening, status_request};

/// The kinds of frame.
pub(super) const PLAIN: u8 = 0;
const COMPRESSED: u8 = 1;

pub(super) type Hostile = Swarm<request_response::Behaviour<RawCodec>>;

/// Starts a hostile peer on the sync protocol, and connects it.
async fn connect_hostile_peer(network: &mut Network, address: &str) -> Hostile {
    connect_hostile_peer_on(network, address, PROTOCOL).await
}

/// Starts a hostile peer on this protocol, and connects it.
pub(super) async fn connect_hostile_peer_on(
    network: &mut Network,
    address: &str,
    protocol: &str,
) -> Hostile {
    let key = identity::Keypair::ed25519_from_bytes([66; 32]).unwrap();
    let transport = MemoryTransport::new()
        .upgrade(Version::V1Lazy)
        .authenticate(noise::Config::new(&key).unwrap())
        .multiplex(yamux::Config::default())
        .boxed();

    let name = format!("{protocol}/{}", FederationId::open("test"));
    let behaviour = request_response::Behaviour::new(
        [(StreamProtocol::try_from_owned(name).unwrap(), ProtocolSupport::Full)],
        request_response::Config::default(),
    );
    let config = swarm::Config::with_tokio_executor().with_idle_connection_timeout(PATIENCE);
    let mut hostile = Swarm::new(transport, behaviour, key.public().to_peer_id(), config);

    hostile.dial(address.parse::<Multiaddr>().unwrap()).unwrap();
    let connected = async {
        loop {
            tokio::select! {
                _ = hostile.select_next_some() => {}
                event = network.next() => {
                    if let NetworkEvent::Connected { .. } = event {
                        return;
                    }
                }
            }
        }
    };
    timeout(PATIENCE, connected).await.unwrap();
    hostile
}

/// Polls a network and a hostile peer, which responds to every request with `answer`, until `found`
/// returns a value for an event.
async fn run_against<T>(
    network: &mut Network,
    hostile: &mut Hostile,
    answer: &[u8],
    mut found: impl FnMut(NetworkEvent) -> Option<T>,
) -> T {
    let search = async {
        loop {
            tokio::select! {
                event = network.next() => {
                    if let Some(found) = found(event) {
                        return found;
                    }
                }
                event = hostile.select_next_some() => {
                    if let SwarmEvent::Behaviour(request_response::Event::Message {
                        message: Message::Request { channel, .. }, ..
                    }) = event {
                        hostile.behaviour_mut().send_response(channel, answer.to_vec()).unwrap();
                    }
                }
            }
        }
    };
    timeout(PATIENCE, search).await.expect("the expected event arrives in time")
}

/// Builds a frame: its kind, the length of the body, the claimed length after decompression, and
/// the body.
pub(super) fn frame(kind: u8, body: &[u8], payload_bytes: usize) -> Vec<u8> {
    let mut frame = vec![kind];
    frame.extend(u32::try_from(body.len()).unwrap().to_be_bytes());
    frame.extend(u32::try_from(payload_bytes).unwrap().to_be_bytes());
    frame.extend(body);
    frame
}

/// Returns frames that no honest node sends, each with part of the expected error.
fn bad_frames_with_reasons() -> Vec<(Vec<u8>, &'static str)> {
    // This expands to 64 MiB, while its frame claims 1 KiB.
    let bomb = zstd::bulk::compress(&vec![0; 64 * 1024 * 1024], 1).unwrap();
    vec![
        (frame(COMPRESSED, &bomb, 1024), "does not decompress"),
        (frame(COMPRESSED, b"not packed at all", 1024), "does not decompress"),
        (frame(PLAIN, b"", MESSAGE_BYTES_MAX + 1), "exceeds the limit"),
        (frame(9, b"", 0), "unknown kind"),
        (frame(PLAIN, b"", 0), "cannot be decoded"),
        (frame(PLAIN, &[200, 1, 2, 3], 4), "cannot be decoded"),
        (incompressible_bytes(4096), "frame"),
    ]
}

/// Sends a request to the hostile peer, which responds with `reply`, and returns the outcome.
async fn request_with_reply(
    network: &mut Network,
    hostile: &mut Hostile,
    request_id: u64,
    reply: &[u8],
) -> Result<Response, FailedRequest> {
    network.request(node_of(hostile.local_peer_id()), request_id, status_request());
    let (id, outcome) = run_against(network, hostile, reply, |event| match event {
        NetworkEvent::Answered { id, response } => Some((id, Ok(response))),
        NetworkEvent::Failed { id, malformed, reason } => {
            Some((id, Err(FailedRequest { id, malformed, reason })))
        }
        _ => None,
    })
    .await;
    assert_eq!(id, request_id);
    outcome
}

#[tokio::test]
async fn malformed_responses_are_blamed_on_their_sender() {
    let (mut network, address) = start_listening(memory_config(1)).await;
    let mut hostile = connect_hostile_peer(&mut network, &address).await;
    let response = Response::Same.encode();

    for (request_id, (bad_frame, reason)) in (0..).zip(bad_frames_with_reasons()) {
        let outcome = request_with_reply(&mut network, &mut hostile, request_id, &bad_frame).await;
        let failure = outcome.unwrap_err();
        assert!(failure.malformed, "{failure:?}");
        assert!(failure.reason.contains(reason), "{failure:?}");
    }

    // A truncated response is not blamed, because that also happens to honest nodes.
    let mut truncated = frame(PLAIN, &response, 2);
    truncated.pop();
    let outcome = request_with_reply(&mut network, &mut hostile, 99, &truncated).await;
    assert!(!outcome.unwrap_err().malformed);

    let valid = frame(PLAIN, &response, response.len());
    let outcome = request_with_reply(&mut network, &mut hostile, 100, &valid).await;
    assert_eq!(outcome.unwrap(), Response::Same, "the connection still works");
}

/// Sends a request from the hostile peer, and returns whom the network blames for it and why.
async fn send_invalid_request(
    network: &mut Network,
    hostile: &mut Hostile,
    request: Vec<u8>,
) -> (NodeId, String) {
    let peer = *hostile.connected_peers().next().unwrap();
    hostile.behaviour_mut().send_request(&peer, request);
    run_against(network, hostile, &[], |event| match event {
        NetworkEvent::Misbehaved { node, reason } => Some((node, reason)),
        NetworkEvent::Requested { .. } => panic!("taken for a request"),
        _ => None,
    })
    .await
}

#[tokio::test]
async fn invalid_requests_are_blamed_on_their_sender() {
    let (mut network, address) = start_listening(memory_config(1)).await;
    let mut hostile = connect_hostile_peer(&mut network, &address).await;
    let mut cases = bad_frames_with_reasons();
    // A request has a lower size limit than a response.
    cases.push((frame(PLAIN, b"", 1024 * 1024), "exceeds the limit"));

    for (bad_frame, expected_reason) in cases {
        let (blamed, reason) = send_invalid_request(&mut network, &mut hostile, bad_frame).await;

        assert_eq!(blamed, node_of(hostile.local_peer_id()));
        assert!(reason.contains(expected_reason), "{reason}");
    }
}

/// Returns the node id of a peer, which is the public key inside its peer id.
pub(super) fn node_of(peer: &PeerId) -> NodeId {
    let key = identity::PublicKey::try_decode_protobuf(peer.as_ref().digest()).unwrap();
    NodeId::from_bytes(key.try_into_ed25519().unwrap().to_bytes())
}
