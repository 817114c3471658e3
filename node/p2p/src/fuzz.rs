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
use crate::codec::{Body, Framed, Malformed, blame};
use crate::{TransportKind, address};

/// The header of a frame: its kind and two lengths.
const HEADER_BYTES: usize = 9;

const PLAIN: u8 = 0;
const ZSTD: u8 = 1;

/// Runs a future that only does in-memory I/O.
fn now<T>(future: impl Future<Output = T>) -> T {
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
    read_both::<Request, Response>(data);
    if let Some((promised, packed)) = data.split_first_chunk() {
        read_both::<Request, Response>(&framed(ZSTD, u32::from_be_bytes(*promised), packed));
    }
    let length = u32::try_from(data.len()).unwrap_or(u32::MAX);
    read_both::<Request, Response>(&framed(PLAIN, length, data));
}

/// Reads the bytes as a request `Q` and as a response `A`. Whatever is accepted must be within its
/// size limit and survive a round trip.
fn read_both<Q, A>(bytes: &[u8])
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
        Err(error) if blame(&error).is_some() => {}
        Err(error) => assert_truncated(bytes, &error),
    }
}

fn read<B: Body>(bytes: &[u8]) -> io::Result<B> {
    now(B::read(&mut Cursor::new(bytes), &FederationId::open("fuzz")))
}

fn assert_round_trip<M: Framed + Clone + PartialEq + Debug>(message: &M) {
    assert!(message.encode().len() <= M::BYTES_MAX);
    let mut io = Cursor::new(Vec::new());
    let sent = now(message.clone().write(&mut io));
    assert!(sent.is_ok(), "a message that was read cannot be sent: {sent:?}");
    let again = read::<M>(&io.into_inner());
    assert!(again.as_ref().is_ok_and(|again| again == message), "{again:?}");
}

/// Checks that an error which blames no peer was caused by a truncated frame.
fn assert_truncated(bytes: &[u8], error: &io::Error) {
    assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof, "{error}");
    let Some((header, body)) = bytes.split_at_checked(HEADER_BYTES) else { return };
    let promised = header.get(1..).and_then(|lengths| lengths.first_chunk());
    let promised = promised.map(|length| u64::from(u32::from_be_bytes(*length)));
    let came = u64::try_from(body.len()).ok();
    assert!(came < promised, "a whole frame called cut short");
}

/// Decodes the input as a node record exchange, both as a raw frame and as a payload, and parses it
/// as an address.
pub fn addresses(data: &[u8]) {
    read_both::<NodesRequest, NodesResponse>(data);
    let length = u32::try_from(data.len()).unwrap_or(u32::MAX);
    read_both::<NodesRequest, NodesResponse>(&framed(PLAIN, length, data));

    let Ok(text) = core::str::from_utf8(data) else { return };
    for kind in [TransportKind::Tcp, TransportKind::Memory] {
        for purpose in [Purpose::Listen, Purpose::Dial, Purpose::External] {
            match address::parse(text, purpose, kind) {
                Ok(address) => {
                    assert!(address::has_form(&address, kind));
                    check_address(address);
                }
                Err(error) => assert!(error.to_string().len() < 4096, "{error}"),
            }
        }
    }
}

fn check_address(address: Multiaddr) {
    let whole = address.clone();
    address::reach(&address);
    address::group(&address);
    address::socket(&address);
    let (place, peer) = address::split(address);
    if let Some(peer) = peer {
        assert_eq!(place.with(Protocol::P2p(peer)), whole);
        if let Some(node) = address::node_of(&peer) {
            assert_eq!(address::peer_of(&node), Some(peer), "a node of two names");
        }
    }
}
