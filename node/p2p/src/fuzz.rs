//! Fuzz targets for the bytes received on network streams. See `dela_node::fuzz`.

use core::fmt::Debug;
use std::io;

use dela_protocol::id::FederationId;
use dela_protocol::node_wire::{NodesRequest, NodesResponse};
use dela_protocol::wire::{Request, Response};
use futures::FutureExt as _;
use futures::io::Cursor;
use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;

use crate::address::Purpose;
use crate::codec::{Body, Framed, Malformed, protocol_violation};
use crate::{TransportKind, address};

/// The header of a frame: its kind and two lengths.
const HEADER_BYTES: usize = 9;

const PLAIN: u8 = 0;
const ZSTD: u8 = 1;

/// Runs a future that only does in-memory I/O.
fn run_in_memory<T>(future: impl Future<Output = T>) -> T {
    future.now_or_never().expect("in-memory I/O is always ready")
}

/// Builds a frame whose header declares a decompressed size of `promised`.
fn framed(kind: u8, promised: u32, body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
    [&[kind], &length.to_be_bytes()[..], &promised.to_be_bytes(), body].concat()
}

/// Decodes the input as a raw frame, as a declared length followed by a compressed body, and as the
/// payload of a frame.
pub fn frame(data: &[u8]) {
    check_request_and_response::<Request, Response>(data);
    if let Some((declared_length, compressed)) = data.split_first_chunk() {
        check_request_and_response::<Request, Response>(&framed(
            ZSTD,
            u32::from_be_bytes(*declared_length),
            compressed,
        ));
    }
    let length = u32::try_from(data.len()).unwrap_or(u32::MAX);
    check_request_and_response::<Request, Response>(&framed(PLAIN, length, data));
}

/// Reads the bytes as a request `Q` and as a response `A`. Whatever is accepted must be within its
/// size limit and survive a round trip.
fn check_request_and_response<Q, A>(bytes: &[u8])
where
    Q: Framed + Clone + PartialEq + Debug,
    A: Framed + Clone + PartialEq + Debug,
{
    match read::<Result<Q, Malformed>>(bytes) {
        Ok(Ok(request)) => assert_round_trip(&request),
        // A protocol violation, which is a valid outcome.
        Ok(Err(_)) => {}
        Err(error) => assert_truncated(bytes, &error),
    }
    match read::<A>(bytes) {
        Ok(response) => assert_round_trip(&response),
        Err(error) if protocol_violation(&error).is_some() => {}
        Err(error) => assert_truncated(bytes, &error),
    }
}

fn read<B: Body>(bytes: &[u8]) -> io::Result<B> {
    run_in_memory(B::read(&mut Cursor::new(bytes), &FederationId::open("fuzz")))
}

fn assert_round_trip<M: Framed + Clone + PartialEq + Debug>(message: &M) {
    assert!(message.encode().len() <= M::BYTES_MAX);
    let mut io = Cursor::new(Vec::new());
    let sent = run_in_memory(message.clone().write(&mut io));
    assert!(sent.is_ok(), "a message that was read cannot be sent: {sent:?}");
    let decoded = read::<M>(&io.into_inner());
    assert!(decoded.as_ref().is_ok_and(|decoded| decoded == message), "{decoded:?}");
}

/// Checks that an error which blames no peer was caused by a truncated frame.
fn assert_truncated(bytes: &[u8], error: &io::Error) {
    assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof, "{error}");
    let Some((header, body)) = bytes.split_at_checked(HEADER_BYTES) else { return };
    let [_kind, lengths @ ..] = header else { return };
    let declared_bytes = lengths.first_chunk().map(|length| u64::from(u32::from_be_bytes(*length)));
    let received_bytes = u64::try_from(body.len()).ok();
    assert!(received_bytes < declared_bytes, "a whole frame called cut short");
}

/// Decodes the input as a node record exchange, both as a raw frame and as a payload, and parses it
/// as an address.
pub fn addresses(data: &[u8]) {
    check_request_and_response::<NodesRequest, NodesResponse>(data);
    let length = u32::try_from(data.len()).unwrap_or(u32::MAX);
    check_request_and_response::<NodesRequest, NodesResponse>(&framed(PLAIN, length, data));

    let Ok(text) = core::str::from_utf8(data) else { return };
    for kind in [TransportKind::Tcp, TransportKind::Memory] {
        for purpose in [Purpose::Listen, Purpose::Dial, Purpose::External] {
            match address::parse(text, purpose, kind) {
                Ok(address) => {
                    assert!(address::is_supported(&address, kind));
                    check_address(address);
                }
                Err(error) => assert!(error.to_string().len() < 4096, "{error}"),
            }
        }
    }
}

fn check_address(address: Multiaddr) {
    let original = address.clone();
    address::reach(&address);
    address::group(&address);
    address::socket(&address);
    let (bare_address, peer) = address::split(address);
    if let Some(peer) = peer {
        assert_eq!(bare_address.with(Protocol::P2p(peer)), original);
        if let Some(node) = address::node_of(&peer) {
            assert_eq!(address::peer_of(&node), Some(peer), "a node of two names");
        }
    }
}
