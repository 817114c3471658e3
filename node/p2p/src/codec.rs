//! The wire framing: each stream carries one request frame and one response frame.
//!
//! A frame consists of a compression flag (one byte), the payload's length, its decompressed length
//! (both 32 bits, big-endian), and the payload. Messages are encoded and decoded in the connection
//! tasks, so neither compression nor CBOR blocks the driver.
//!
//! Invariants: a frame never takes more memory than the bytes received plus its allowed
//! decompressed size. Only a piece that this node requested is allocated before it arrives. A frame
//! that exceeds its limits is reported as [`Malformed`], which counts against the sender, and never
//! as an I/O error, which can happen to any peer.

use core::fmt::Display;
use core::marker::PhantomData;
use std::io;

use dela_protocol::hubs::RoleMessage;
use dela_protocol::id::FederationId;
use dela_protocol::limits::{
    MESSAGE_BYTES_MAX, NODE_MESSAGE_BYTES_MAX, NODES_REQUEST_BYTES_MAX, PRESENCE_BYTES_MAX,
    REMOVAL_MESSAGE_BYTES_MAX, ROLE_MESSAGE_BYTES_MAX,
};
use dela_protocol::node_record::NodeRecord;
use dela_protocol::node_wire::{NodesRequest, NodesResponse};
use dela_protocol::presence::Presence;
use dela_protocol::wire::{Request, Response};
use dela_protocol::{file_replicas, pieces, removal};
use futures::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use libp2p::{StreamProtocol, request_response};

/// The size limit of a request. 4,096 positions take 61 KB and 256 agency ids 9 KB; the rest is for
/// future kinds. It is far below the limit for responses, because anyone can send requests.
pub(crate) const REQUEST_BYTES_MAX: usize = 256 * 1024;

/// Smaller frames are not compressed, since they fit in one packet anyway.
const COMPRESS_FROM: usize = 1024;

/// zstd's fastest level: a page of descriptions shrinks to a quarter at
/// hundreds of megabytes per second; higher levels cost more than they save.
const COMPRESSION_LEVEL: i32 = 1;

const PLAIN: u8 = 0;
const ZSTD: u8 = 1;
const HEADER_BYTES: usize = 9;

/// A protocol violation by a peer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Malformed {
    #[error("a frame of {bytes} bytes exceeds the limit of {bytes_max}")]
    TooLarge { bytes: usize, bytes_max: usize },
    #[error("a frame has the unknown kind {0}")]
    Kind(u8),
    #[error("a frame does not decompress to its declared {0} bytes")]
    Unpack(usize),
    #[error("a message cannot be decoded: {0}")]
    Message(String),
}

impl From<Malformed> for io::Error {
    fn from(malformed: Malformed) -> Self {
        Self::new(io::ErrorKind::InvalidData, malformed)
    }
}

/// Returns the peer's protocol violation, if that caused the error.
pub(crate) fn protocol_violation(error: &io::Error) -> Option<&Malformed> {
    error.get_ref()?.downcast_ref()
}

/// The start of a frame.
#[derive(Debug, Clone, Copy)]
struct Header {
    kind: u8,
    body_bytes: usize,
    payload_bytes: usize,
}

impl Header {
    /// Returns the header for a payload, and for its compressed form if there is one.
    fn new(payload_bytes: usize, packed: Option<&[u8]>) -> Self {
        let (kind, body_bytes) = packed.map_or((PLAIN, payload_bytes), |body| (ZSTD, body.len()));
        Self { kind, body_bytes, payload_bytes }
    }

    fn encode(self) -> Vec<u8> {
        let length = |bytes: usize| u32::try_from(bytes).unwrap_or(u32::MAX).to_be_bytes();
        let mut header = vec![self.kind];
        header.extend(length(self.body_bytes));
        header.extend(length(self.payload_bytes));
        header
    }

    /// Reads a header, and checks both of its lengths against `bytes_max`.
    async fn read<T: AsyncRead + Unpin + Send>(io: &mut T, bytes_max: usize) -> io::Result<Self> {
        // A header is the kind, then the length as sent and the length after decompression.
        let mut header = [0; HEADER_BYTES];
        io.read_exact(&mut header).await?;
        let [kind, lengths @ ..] = header;
        let [b0, b1, b2, b3, payload_length @ ..] = lengths;

        let body_bytes = decode_length([b0, b1, b2, b3], bytes_max)?;
        let payload_bytes = decode_length(payload_length, bytes_max)?;
        if kind > ZSTD {
            return Err(Malformed::Kind(kind).into());
        }
        Ok(Self { kind, body_bytes, payload_bytes })
    }

    /// Reads the rest of the frame, and returns its payload.
    async fn read_payload<T: AsyncRead + Unpin + Send>(self, io: &mut T) -> io::Result<Vec<u8>> {
        let Self { kind, body_bytes, payload_bytes } = self;
        // The buffer grows with the data, so that a header alone reserves no memory.
        let mut body = Vec::new();
        let count = u64::try_from(body_bytes).unwrap_or(u64::MAX);
        io.take(count).read_to_end(&mut body).await?;
        if body.len() < body_bytes {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }

        let payload = if kind == PLAIN {
            body
        } else {
            zstd::bulk::decompress(&body, payload_bytes)
                .map_err(|_| Malformed::Unpack(payload_bytes))?
        };
        if payload.len() != payload_bytes {
            return Err(Malformed::Unpack(payload_bytes).into());
        }
        Ok(payload)
    }
}

fn decode_length(big_endian: [u8; 4], bytes_max: usize) -> Result<usize, Malformed> {
    let bytes = usize::try_from(u32::from_be_bytes(big_endian)).unwrap_or(usize::MAX);
    if bytes > bytes_max {
        return Err(Malformed::TooLarge { bytes, bytes_max });
    }
    Ok(bytes)
}

fn check_length(bytes: usize, bytes_max: usize) -> io::Result<()> {
    if bytes > bytes_max {
        let problem = format!("a message of {bytes} bytes is too long to send");
        return Err(io::Error::new(io::ErrorKind::InvalidInput, problem));
    }
    Ok(())
}

/// Returns the compressed payload, if compression is worthwhile.
fn compress_if_smaller(payload: &[u8]) -> io::Result<Option<Vec<u8>>> {
    if payload.len() < COMPRESS_FROM {
        return Ok(None);
    }
    let packed = zstd::bulk::compress(payload, COMPRESSION_LEVEL)?;
    Ok((packed.len() < payload.len()).then_some(packed))
}

/// Writes `payload` as a frame, compressed if that is worthwhile.
async fn write_frame<T: AsyncWrite + Unpin + Send>(
    io: &mut T,
    payload: &[u8],
    bytes_max: usize,
) -> io::Result<()> {
    check_length(payload.len(), bytes_max)?;
    let packed = compress_if_smaller(payload)?;
    io.write_all(&Header::new(payload.len(), packed.as_deref()).encode()).await?;
    io.write_all(packed.as_deref().unwrap_or(payload)).await?;
    io.flush().await
}

/// Reads a frame whose payload has at most `bytes_max` bytes, compressed or not.
async fn read_frame<T: AsyncRead + Unpin + Send>(
    io: &mut T,
    bytes_max: usize,
) -> io::Result<Vec<u8>> {
    let header = Header::read(io, bytes_max).await?;
    header.read_payload(io).await
}

/// A frame whose payload is the byte 1 followed by data, or the byte 0 alone. Uncompressed data is
/// written and read without being copied.
#[derive(Debug)]
pub(crate) struct OptionalFrame {
    /// The header, and the flag if the frame is not compressed.
    prefix: Vec<u8>,
    body: Vec<u8>,
}

/// The first byte of the payload of an [`OptionalFrame`] that has data.
const HAS_DATA: u8 = 1;

impl OptionalFrame {
    /// Encodes a frame. With `compress`, it takes a few milliseconds per MiB.
    pub(crate) fn new(data: Option<Vec<u8>>, compress: bool, bytes_max: usize) -> io::Result<Self> {
        // The payload is a flag byte followed by the data.
        let flag = if data.is_some() { HAS_DATA } else { 0 };
        let data = data.unwrap_or_default();
        let payload_bytes = data.len() + 1;
        check_length(payload_bytes, bytes_max)?;

        let compressed = if compress {
            compress_if_smaller(&[&[flag], data.as_slice()].concat())?
        } else {
            None
        };
        let mut prefix = Header::new(payload_bytes, compressed.as_deref()).encode();
        if let Some(body) = compressed {
            return Ok(Self { prefix, body });
        }
        // The flag goes with the header, so that the data need not be copied.
        prefix.push(flag);
        Ok(Self { prefix, body: data })
    }

    pub(crate) async fn write<T: AsyncWrite + Unpin + Send>(&self, io: &mut T) -> io::Result<()> {
        io.write_all(&self.prefix).await?;
        io.write_all(&self.body).await?;
        io.flush().await
    }

    /// Reads a frame that this node has requested, and returns its data.
    pub(crate) async fn read<T: AsyncRead + Unpin + Send>(
        io: &mut T,
        bytes_max: usize,
    ) -> io::Result<Option<Vec<u8>>> {
        let header = Header::read(io, bytes_max).await?;
        let Header { kind, body_bytes, payload_bytes } = header;
        // The payload is a flag byte followed by the data. If it is not compressed, the two are read
        // separately, so that the data need not be moved.
        let is_uncompressed = kind == PLAIN && body_bytes == payload_bytes;
        if is_uncompressed && payload_bytes > 0 {
            let mut flag = [0_u8];
            let mut data = vec![0; payload_bytes - 1];
            io.read_exact(&mut flag).await?;
            io.read_exact(&mut data).await?;
            return Ok((flag == [HAS_DATA]).then_some(data));
        }

        let mut payload = header.read_payload(io).await?;
        let has_data = !payload.is_empty() && payload.remove(0) == HAS_DATA;
        Ok(has_data.then_some(payload))
    }
}

/// A message that is sent as one frame.
pub(crate) trait Framed: Sized + Send {
    /// The maximum encoded size.
    const BYTES_MAX: usize;

    fn encode(&self) -> Vec<u8>;

    /// Decodes a message received in this federation.
    fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, impl Display>;
}

/// Implements [`Framed`] for messages whose decoding does not depend on the federation.
macro_rules! framed {
    ($($message:ty: $bytes_max:expr;)*) => {
        $(impl Framed for $message {
            const BYTES_MAX: usize = $bytes_max;

            fn encode(&self) -> Vec<u8> {
                self.encode()
            }

            fn decode(bytes: &[u8], _: &FederationId) -> Result<Self, impl Display> {
                Self::decode(bytes)
            }
        })*
    };
}

framed! {
    RoleMessage: ROLE_MESSAGE_BYTES_MAX;
    Request: REQUEST_BYTES_MAX;
    Response: MESSAGE_BYTES_MAX;
    NodesRequest: NODES_REQUEST_BYTES_MAX;
    Presence: PRESENCE_BYTES_MAX;
    pieces::PieceQuestion: pieces::QUESTION_BYTES_MAX;
    file_replicas::wire::Question: file_replicas::wire::QUESTION_BYTES_MAX;
    file_replicas::wire::Answer: file_replicas::wire::ANSWER_BYTES_MAX;
    removal::wire::Message: REMOVAL_MESSAGE_BYTES_MAX;
    removal::confirmation::Inquiry: removal::confirmation::INQUIRY_BYTES_MAX;
    removal::confirmation::Confirmation: removal::confirmation::CONFIRMATION_BYTES_MAX;
}

impl Framed for NodesResponse {
    const BYTES_MAX: usize = NODE_MESSAGE_BYTES_MAX;

    fn encode(&self) -> Vec<u8> {
        self.encode()
    }

    /// Also verifies the records' signatures, so that a forgery counts against its sender and costs
    /// the driver no time.
    fn decode(bytes: &[u8], federation: &FederationId) -> Result<Self, impl Display> {
        let response = Self::decode(bytes).map_err(|error| error.to_string())?;
        if let Self::Records { records, .. } = &response {
            for bytes in records {
                NodeRecord::decode(bytes.clone())
                    .and_then(|record| record.verify(federation))
                    .map_err(|error| error.to_string())?;
            }
        }
        Ok::<_, String>(response)
    }
}

/// The content of one direction of a stream: a request or a response.
pub(crate) trait Body: Sized + Send {
    /// Reads it from a peer in this federation.
    fn read<T: AsyncRead + Unpin + Send>(
        io: &mut T,
        federation: &FederationId,
    ) -> impl Future<Output = io::Result<Self>> + Send;

    fn write<T: AsyncWrite + Unpin + Send>(
        self,
        io: &mut T,
    ) -> impl Future<Output = io::Result<()>> + Send;
}

impl<M: Framed> Body for M {
    async fn read<T: AsyncRead + Unpin + Send>(io: &mut T, id: &FederationId) -> io::Result<Self> {
        let bytes = read_frame(io, M::BYTES_MAX).await?;
        M::decode(&bytes, id).map_err(|error| Malformed::Message(error.to_string()).into())
    }

    async fn write<T: AsyncWrite + Unpin + Send>(self, io: &mut T) -> io::Result<()> {
        write_frame(io, &self.encode(), M::BYTES_MAX).await
    }
}

/// A request or its protocol violation. libp2p silently drops errors from reading a request, so the
/// violation is passed to the swarm as a value.
impl<M: Framed> Body for Result<M, Malformed> {
    async fn read<T: AsyncRead + Unpin + Send>(io: &mut T, id: &FederationId) -> io::Result<Self> {
        match M::read(io, id).await {
            Ok(message) => Ok(Ok(message)),
            Err(error) => match protocol_violation(&error) {
                Some(malformed) => Ok(Err(malformed.clone())),
                None => Err(error),
            },
        }
    }

    async fn write<T: AsyncWrite + Unpin + Send>(self, io: &mut T) -> io::Result<()> {
        self?.write(io).await
    }
}

/// The codec of every request-response protocol, with requests `Q` and responses `A`.
pub(crate) struct StreamCodec<Q, A> {
    federation: FederationId,
    messages: PhantomData<fn() -> (Q, A)>,
}

/// The codec of the sync protocol between replicas.
pub(crate) type SyncCodec = StreamCodec<Result<Request, Malformed>, Response>;
/// The codec of the node record exchange.
pub(crate) type PeersCodec = StreamCodec<Result<NodesRequest, Malformed>, NodesResponse>;
/// The codec of the role protocol.
pub(crate) type RolesCodec = StreamCodec<RoleMessage, RoleMessage>;
/// The codec of the presence protocol.
pub(crate) type PresenceCodec = StreamCodec<Result<Presence, Malformed>, Presence>;

impl<Q, A> StreamCodec<Q, A> {
    /// Returns the codec for connections of a federation.
    pub(crate) fn new(federation: FederationId) -> Self {
        Self { federation, messages: PhantomData }
    }
}

// Deriving this would require that the messages can be cloned.
impl<Q, A> Clone for StreamCodec<Q, A> {
    fn clone(&self) -> Self {
        Self::new(self.federation)
    }
}

impl<Q: Body, A: Body> request_response::Codec for StreamCodec<Q, A> {
    type Protocol = StreamProtocol;
    type Request = Q;
    type Response = A;

    async fn read_request<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<Q>
    where
        T: AsyncRead + Unpin + Send,
    {
        Q::read(io, &self.federation).await
    }

    async fn read_response<T>(&mut self, _: &StreamProtocol, io: &mut T) -> io::Result<A>
    where
        T: AsyncRead + Unpin + Send,
    {
        A::read(io, &self.federation).await
    }

    async fn write_request<T>(&mut self, _: &StreamProtocol, io: &mut T, body: Q) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        body.write(io).await
    }

    async fn write_response<T>(&mut self, _: &StreamProtocol, io: &mut T, body: A) -> io::Result<()>
    where
        T: AsyncWrite + Unpin + Send,
    {
        body.write(io).await
    }
}

#[cfg(test)]
mod tests {
    use dela_protocol::key::SecretKey;
    use dela_protocol::node_record::NodeStatement;
    use dela_protocol::time::Timestamp;
    use dela_protocol::wire::Page;
    use futures::executor::block_on;
    use futures::io::Cursor;
    use request_response::Codec as _;

    use super::*;

    fn frame_of(payload: &[u8]) -> Vec<u8> {
        let mut io = Cursor::new(Vec::new());
        block_on(write_frame(&mut io, payload, MESSAGE_BYTES_MAX)).unwrap();
        io.into_inner()
    }

    fn payload_of(frame: &[u8]) -> Result<Vec<u8>, io::Error> {
        block_on(read_frame(&mut Cursor::new(frame), MESSAGE_BYTES_MAX))
    }

    fn fault_in(frame: &[u8]) -> Malformed {
        protocol_violation(&payload_of(frame).unwrap_err()).expect("the peer is to blame").clone()
    }

    /// The start of a frame, with the lengths that it claims.
    struct Header {
        kind: u8,
        body_bytes: usize,
        payload_bytes: usize,
    }

    impl Header {
        fn encode(&self) -> Vec<u8> {
            let mut frame = vec![self.kind];
            frame.extend(u32::try_from(self.body_bytes).unwrap().to_be_bytes());
            frame.extend(u32::try_from(self.payload_bytes).unwrap().to_be_bytes());
            frame
        }
    }

    fn optional_frame_of(data: Option<Vec<u8>>, compress: bool) -> Vec<u8> {
        let mut io = Cursor::new(Vec::new());
        let frame = OptionalFrame::new(data, compress, MESSAGE_BYTES_MAX).unwrap();
        block_on(frame.write(&mut io)).unwrap();
        io.into_inner()
    }

    fn optional_data_of(frame: &[u8]) -> Result<Option<Vec<u8>>, io::Error> {
        block_on(OptionalFrame::read(&mut Cursor::new(frame), MESSAGE_BYTES_MAX))
    }

    fn without_last_byte(frame: &[u8]) -> &[u8] {
        &frame[..frame.len() - 1]
    }

    #[test]
    fn frames_round_trip_and_long_ones_are_compressed() {
        for length in [0, 1, COMPRESS_FROM - 1, COMPRESS_FROM, MESSAGE_BYTES_MAX] {
            let payload: Vec<u8> = b"dcat:Dataset ".iter().copied().cycle().take(length).collect();

            let frame = frame_of(&payload);

            assert_eq!(payload_of(&frame).unwrap(), payload);
            let is_compressed = frame.len() < length;
            assert_eq!(is_compressed, length >= COMPRESS_FROM, "{length} bytes");
        }
    }

    #[test]
    fn an_optional_frame_is_an_ordinary_frame_with_a_flag() {
        let long = vec![7; 100_000];
        for (data, payload) in [
            (None, vec![0]),
            (Some(vec![]), vec![1]),
            (Some(vec![7]), vec![1, 7]),
            (Some(long.clone()), [vec![1], long].concat()),
        ] {
            assert_eq!(optional_data_of(&frame_of(&payload)).unwrap(), data);

            for compress in [false, true] {
                let frame = optional_frame_of(data.clone(), compress);
                assert_eq!(payload_of(&frame).unwrap(), payload);
                assert_eq!(optional_data_of(&frame).unwrap(), data);
                assert!(optional_data_of(without_last_byte(&frame)).is_err());
                let is_compressed = frame.len() < payload.len();
                assert_eq!(is_compressed, compress && payload.len() > COMPRESS_FROM);
            }
        }
    }

    #[test]
    fn an_empty_frame_has_no_optional_data() {
        let empty = Header { kind: PLAIN, body_bytes: 0, payload_bytes: 0 };
        assert_eq!(optional_data_of(&empty.encode()).unwrap(), None);
    }

    #[test]
    fn a_frame_longer_than_allowed_is_refused_by_its_header() {
        let too_long = MESSAGE_BYTES_MAX + 1;
        let long_body = Header { kind: PLAIN, body_bytes: too_long, payload_bytes: 1 };
        let long_payload = Header { kind: ZSTD, body_bytes: 1, payload_bytes: too_long };

        let too_large = Malformed::TooLarge { bytes: too_long, bytes_max: MESSAGE_BYTES_MAX };
        assert_eq!(fault_in(&long_body.encode()), too_large);
        assert_eq!(fault_in(&long_payload.encode()), too_large);
    }

    #[test]
    fn a_frame_of_an_unknown_kind_is_refused() {
        let header = Header { kind: 7, body_bytes: 1, payload_bytes: 1 };
        assert_eq!(fault_in(&header.encode()), Malformed::Kind(7));
    }

    #[test]
    fn a_compression_bomb_unpacks_to_no_more_than_its_header_claims() {
        let bomb = zstd::bulk::compress(&vec![0; 64 * 1024 * 1024], 1).unwrap();

        for claimed_bytes in [1, MESSAGE_BYTES_MAX] {
            let header =
                Header { kind: ZSTD, body_bytes: bomb.len(), payload_bytes: claimed_bytes };
            let frame = [header.encode(), bomb.clone()].concat();

            assert_eq!(fault_in(&frame), Malformed::Unpack(claimed_bytes));
        }
    }

    #[test]
    fn an_honest_frame_cut_short_is_nobodys_fault() {
        let frame = frame_of(b"half a page");

        let error = payload_of(without_last_byte(&frame)).unwrap_err();

        assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
        assert_eq!(protocol_violation(&error), None);
    }

    #[test]
    fn garbage_never_passes_for_a_message() {
        let mut random = oorandom::Rand32::new(1);
        for _ in 0..500 {
            let frame: Vec<u8> = (0..64).map(|_| random.rand_u32().to_be_bytes()[0]).collect();
            assert!(payload_of(&frame).is_err());
        }
    }

    #[test]
    fn requests_have_a_lower_size_limit_than_responses() {
        let mut codec = SyncCodec::new(FederationId::open("here"));
        let protocol = StreamProtocol::new("/test");
        let page = Page { head: vec![1], records: vec![vec![7; 1_500_000]], more: false };
        let payload = Response::Page(page).encode();
        let frame = frame_of(&payload);

        let as_response = block_on(codec.read_response(&protocol, &mut Cursor::new(&frame)));
        let as_request = block_on(codec.read_request(&protocol, &mut Cursor::new(&frame))).unwrap();

        assert!(as_response.is_ok());
        let too_large = Malformed::TooLarge { bytes: payload.len(), bytes_max: REQUEST_BYTES_MAX };
        assert_eq!(as_request, Err(too_large));
    }

    /// Returns the frame of a response with one node record.
    fn response_with_record_signed_for(federation: &FederationId) -> Cursor<Vec<u8>> {
        let statement = NodeStatement {
            agency: None,
            addresses: vec!["/ip4/192.0.2.1/tcp/1".to_owned()],
            issued_at: Timestamp::from_millis(1),
            expires_at: Timestamp::from_millis(2),
        };
        let record =
            NodeRecord::sign(&SecretKey::from_bytes(&[1; 32]), federation, &statement).unwrap();
        let records = vec![record.bytes().to_vec()];
        Cursor::new(frame_of(&NodesResponse::Records { records, more: false }.encode()))
    }

    #[test]
    fn a_node_record_is_read_only_if_it_is_signed_for_this_federation() {
        let here = FederationId::open("here");
        let mut codec = PeersCodec::new(here);
        let protocol = StreamProtocol::new("/test");
        let mut own = response_with_record_signed_for(&here);
        let mut foreign = response_with_record_signed_for(&FederationId::open("elsewhere"));

        assert!(block_on(codec.read_response(&protocol, &mut own)).is_ok());

        let error = block_on(codec.read_response(&protocol, &mut foreign)).unwrap_err();
        let fault = protocol_violation(&error).expect("the peer is to blame").to_string();
        assert!(fault.contains("the signature does not match"), "{fault}");
    }
}
