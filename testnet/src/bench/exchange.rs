//! Connects two replicas in memory, counting every byte that they exchange and the CPU time of the
//! serving side.
//!
//! Invariant: every message passes through the wire encoding, and the clock is frozen, so the only
//! activity is the reconciliation itself.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use anyhow::bail;
use dela_protocol::id::NodeId;
use dela_protocol::replica::{Check, Event, Input, Output, Replica};
use dela_protocol::store::Store;
use dela_protocol::time::Timestamp;
use dela_protocol::wire::{Request, Response};

use super::processor::Stopwatch;

/// The size of the frame header that the network layer adds to each message.
pub(super) const FRAME_BYTES: usize = 9;

/// The traffic category of signed heads.
pub(super) const HEADS: &str = "signed heads";

/// One of the two replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Side {
    Near,
    Far,
}

/// A message in transit.
struct Envelope {
    to: Side,
    id: u64,
    is_response: bool,
    bytes: Vec<u8>,
}

/// The traffic of an exchange, and its cost.
#[derive(Debug, Clone, Default)]
pub(super) struct Traffic {
    /// How many messages were sent.
    pub(super) messages: usize,
    /// Bytes of records.
    pub(super) records: usize,
    /// All other bytes, by category.
    pub(super) overheads: BTreeMap<&'static str, usize>,
    /// The CPU time used by the far side.
    pub(super) far_busy: Duration,
}

impl Traffic {
    /// Returns the number of bytes other than records.
    pub(super) fn overhead(&self) -> usize {
        self.overheads.values().sum()
    }

    fn add_overhead(&mut self, what: &'static str, bytes: usize) {
        *self.overheads.entry(what).or_default() += bytes;
    }

    fn count_request(&mut self, request: &Request, bytes: usize) {
        let category = match request {
            Request::Status { .. } => "roots",
            Request::Summaries { .. } => "bucket requests",
            Request::Heads { .. } => "head requests",
            Request::Since { .. } => "page requests",
            Request::Map { .. } | Request::Records { .. } => "repair requests",
            Request::Membership(_) => "membership",
        };
        self.add_overhead(category, bytes);
    }

    fn count_response(&mut self, response: &Response, bytes: usize) {
        let total_bytes = |list: &[Vec<u8>]| list.iter().map(Vec::len).sum::<usize>();
        let payload_bytes = match response {
            Response::Same | Response::NotReady => {
                self.add_overhead("roots", bytes);
                bytes
            }
            Response::Buckets(_) => {
                self.add_overhead("bucket digests", bytes);
                bytes
            }
            Response::Summaries(_) => {
                self.add_overhead("head summaries", bytes);
                bytes
            }
            Response::Heads(heads) => {
                let statements = heads.iter().map(|entry| total_bytes(&entry.statements)).sum();
                let signed = heads.iter().map(|entry| entry.head.len()).sum();
                self.add_overhead("agency statements", statements);
                self.add_overhead(HEADS, signed);
                statements + signed
            }
            Response::Page(page) => {
                let records = total_bytes(&page.records);
                self.records += records;
                self.add_overhead(HEADS, page.head.len());
                records + page.head.len()
            }
            Response::Membership(_) => {
                self.add_overhead("membership", bytes);
                bytes
            }
            Response::Map { .. } => {
                self.add_overhead("repairs", bytes);
                bytes
            }
            Response::Records { records, .. } => {
                let records = total_bytes(records);
                self.records += records;
                records
            }
        };
        self.add_overhead("envelopes", bytes.saturating_sub(payload_bytes));
    }
}

/// Two connected replicas.
pub(super) struct Pair<N, F> {
    near: Replica<N>,
    far: Replica<F>,
    now: Timestamp,
    in_transit: VecDeque<Envelope>,
    traffic: Traffic,
}

impl<N: Store, F: Store> Pair<N, F> {
    /// Pairs two replicas, with the clock frozen at `now`.
    pub(super) fn new(near: Replica<N>, far: Replica<F>, now: Timestamp) -> Self {
        Self { near, far, now, in_transit: VecDeque::new(), traffic: Traffic::default() }
    }

    /// Exchanges messages until none is left, and returns the traffic and the near and far
    /// replicas. Fails if they still differ.
    pub(super) fn reconcile(self) -> anyhow::Result<(Traffic, Replica<N>, Replica<F>)> {
        self.reconcile_with(|| Ok(()))
    }

    /// Reconciles as [`Self::reconcile`] does, and calls `after_message` after each message.
    pub(super) fn reconcile_with(
        mut self,
        mut after_message: impl FnMut() -> anyhow::Result<()>,
    ) -> anyhow::Result<(Traffic, Replica<N>, Replica<F>)> {
        self.feed(Side::Near, Input::Connected(node_id(Side::Far)))?;
        self.feed(Side::Far, Input::Connected(node_id(Side::Near)))?;
        while let Some(envelope) = self.in_transit.pop_front() {
            self.deliver(envelope)?;
            after_message()?;
        }
        if self.near.root() != self.far.root() {
            bail!("the two replicas still differ after reconciliation");
        }
        Ok((self.traffic, self.near, self.far))
    }

    fn deliver(&mut self, envelope: Envelope) -> anyhow::Result<()> {
        let Envelope { to, id, is_response, bytes } = envelope;
        let watch = Stopwatch::start();
        let input = if is_response {
            Input::Answered { id, response: Response::decode(&bytes)? }
        } else {
            let from = node_id(if to == Side::Near { Side::Far } else { Side::Near });
            Input::Requested { from, token: id, request: Request::decode(&bytes)? }
        };
        self.count_cpu_time(to, watch);
        self.feed(to, input)
    }

    fn count_cpu_time(&mut self, side: Side, watch: Stopwatch) {
        if side == Side::Far {
            self.traffic.far_busy += watch.cpu_time();
        }
    }

    /// Passes an input to one replica, and acts on its outputs.
    fn feed(&mut self, side: Side, input: Input) -> anyhow::Result<()> {
        let watch = Stopwatch::start();
        let outputs = match side {
            Side::Near => self.near.handle(input, self.now)?,
            Side::Far => self.far.handle(input, self.now)?,
        };
        self.count_cpu_time(side, watch);

        let other = if side == Side::Near { Side::Far } else { Side::Near };
        for output in outputs {
            match output {
                Output::Request { id, request, .. } => {
                    let bytes = request.encode();
                    self.traffic.count_request(&request, bytes.len() + FRAME_BYTES);
                    self.send(Envelope { to: other, id, is_response: false, bytes });
                }
                Output::Respond { token, response } => {
                    let watch = Stopwatch::start();
                    let bytes = response.encode();
                    self.count_cpu_time(side, watch);
                    self.traffic.count_response(&response, bytes.len() + FRAME_BYTES);
                    self.send(Envelope { to: other, id: token, is_response: true, bytes });
                }
                Output::Verify { id, checks } => {
                    let watch = Stopwatch::start();
                    let holds = checks.iter().map(Check::holds).collect();
                    self.count_cpu_time(side, watch);
                    self.feed(side, Input::Verified { id, holds })?;
                }
                Output::Event(Event::Blamed { reason, .. }) => {
                    bail!("a replica blamed its peer for {reason}")
                }
                Output::Event(_) | Output::Announce(_) | Output::Judge { .. } => {}
            }
        }
        Ok(())
    }

    fn send(&mut self, envelope: Envelope) {
        self.traffic.messages += 1;
        self.in_transit.push_back(envelope);
    }
}

fn node_id(side: Side) -> NodeId {
    NodeId::from_bytes([if side == Side::Near { 1 } else { 2 }; 32])
}
