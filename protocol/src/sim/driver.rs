//! The driver for simulated nodes, which turns events into replica inputs and executes the outputs.

use core::time::Duration;

use super::disk::Disk;
use super::network::Message;
use super::node::{CatalogueHistory, Loss, State, complete_at, records_of};
use super::tally::Fault;
use super::{Happening, Run, Simulation, Violation};
use crate::id::{NodeId, hash};
use crate::replica::{Check, Event, Input, Output, Replica, Verdict};
use crate::time::Timestamp;
use crate::wire::{Request, Response};

/// How long a request may take before it counts as failed.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// How long gossip is remembered, so that it is validated only once.
const SEEN: Duration = Duration::from_secs(5 * 60);

/// The state of a request while it is being served.
#[derive(Debug)]
pub(super) struct Serving {
    pub(super) to: usize,
    start: u64,
    id: u64,
    /// The request, if the responder is dishonest.
    question: Option<Request>,
}

impl Simulation {
    pub(super) fn deliver(&mut self, from: usize, to: usize, message: Message) -> Run {
        if !self.are_linked(from, to) {
            return Ok(());
        }
        match message {
            Message::Gossip { bytes } => self.deliver_gossip(from, to, &bytes),
            Message::Request { start, id, bytes } => {
                self.deliver_request(from, to, start, id, &bytes)
            }
            Message::Response { start, id, bytes } => {
                // A response to a request from before a restart is dropped.
                let is_same_run = self.nodes.get(to).is_some_and(|node| node.starts == start);
                if is_same_run { self.deliver_response(from, to, id, &bytes) } else { Ok(()) }
            }
        }
    }

    fn deliver_request(
        &mut self,
        from: usize,
        to: usize,
        start: u64,
        id: u64,
        bytes: &[u8],
    ) -> Run {
        let peer = self.node_id(from);
        let request = match Request::decode(bytes) {
            Ok(request) => request,
            Err(error) => {
                return self
                    .handle_input(to, Input::Misbehaved { peer, reason: error.to_string() });
            }
        };

        self.next_serving += 1;
        let token = self.next_serving;
        // A dishonest node needs the request later, to tamper with its response.
        let question = (!self.is_honest(to)).then(|| request.clone());
        self.serving.insert(token, Serving { to: from, start, id, question });
        self.handle_input(to, Input::Requested { from: peer, token, request })
    }

    fn deliver_response(&mut self, from: usize, to: usize, id: u64, bytes: &[u8]) -> Run {
        let Ok(response) = Response::decode(bytes) else {
            return self.handle_input(to, Input::Failed { id, malformed: true });
        };
        if let Response::Same | Response::Summaries(_) | Response::Heads(_) = response {
            self.note_heads_shown(from, to);
        }
        self.note_answer_received(to, id);
        self.handle_input(to, Input::Answered { id, response })
    }

    fn deliver_gossip(&mut self, from: usize, to: usize, bytes: &[u8]) -> Run {
        let now = self.now;
        let sender = self.node_id(from);
        let Some(node) = self.nodes.get_mut(to) else { return Ok(()) };
        let last_seen = node.seen.insert(hash("gossip", &[bytes]), now);
        let is_duplicate = last_seen.is_some_and(|seen_at| now.since(seen_at) < SEEN);
        if is_duplicate {
            return Ok(());
        }

        node.next_token += 1;
        let token = node.next_token;
        node.judging.insert(token, (from, bytes.to_vec()));
        self.handle_input(to, Input::Announced { from: sender, token, bytes: bytes.to_vec() })
    }

    /// Passes an input to a replica that is up, and performs its outputs.
    pub(super) fn handle_input(&mut self, index: usize, input: Input) -> Run {
        // A flush copies the store, which is slow with hundreds of agencies.
        let inputs_per_flush = if self.hubs.is_some() { 2_000 } else { 10 };
        let flushes = self.below(inputs_per_flush) == 0;
        let now = self.local_time(index);
        let Some(input) = self.intercept(index, input) else { return Ok(()) };
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let State::Up(replica) = &mut node.state else { return Ok(()) };
        let result = replica.handle(input, now);
        let flushed = if flushes { replica.flush() } else { Ok(()) };
        let (Ok(outputs), Ok(())) = (result, flushed) else { return self.fail(index) };
        self.perform_outputs(index, outputs)?;
        self.check_step(index)
    }

    pub(super) fn perform_outputs(&mut self, index: usize, outputs: Vec<Output>) -> Run {
        for output in outputs {
            self.note(|| format!("{index}: {}", describe(&output)));
            match output {
                Output::Announce(bytes) => self.flood(index, None, &bytes),
                Output::Judge { token, verdict } => {
                    let node = self.nodes.get_mut(index);
                    let judged = node.and_then(|node| node.judging.remove(&token));
                    if let (Some((from, bytes)), Verdict::Accept) = (judged, verdict) {
                        self.check_forwarded(index, &bytes)?;
                        self.flood(index, Some(from), &bytes);
                    }
                }
                Output::Request { to, id, request } => self.request(index, to, id, &request),
                Output::Respond { token, response } => self.respond(index, token, &response)?,
                Output::Verify { id, checks } => self.verify(index, id, &checks)?,
                Output::Event(event) => self.on_event(index, event)?,
            }
        }
        self.schedule_wake(index);
        Ok(())
    }

    /// Verifies signatures. Half of the time the result is delayed, as if by another thread.
    fn verify(&mut self, index: usize, id: u64, checks: &[Check]) -> Run {
        let holds: Vec<bool> = checks.iter().map(Check::holds).collect();
        if self.below(2) == 0 {
            return self.handle_input(index, Input::Verified { id, holds });
        }
        let start = self.nodes.get(index).map_or(0, |node| node.starts);
        let delay = Duration::from_millis(self.below(2000));
        self.schedule(delay, Happening::Verified { node: index, start, id, holds });
        Ok(())
    }

    fn on_event(&mut self, index: usize, event: Event) -> Run {
        match event {
            Event::Blamed { peer, reason } => self.strike(index, peer, &reason),
            Event::CutOff { peer } => self.cut_off(index, peer),
            Event::Throttled { peer, .. } => {
                self.throttled(index, peer);
                Ok(())
            }
            Event::Forked { agency, .. } => self.on_fork_reported(index, agency),
            Event::Decided { .. } => {
                self.forget_ended(index);
                Ok(())
            }
            Event::Changed { agency, from: Some(peer), .. } => {
                self.note_delivery(index, agency, peer);
                Ok(())
            }
            Event::Recovered { .. } => {
                self.note_recovery(index);
                Ok(())
            }
            Event::Changed { .. }
            | Event::Completed { .. }
            | Event::Reconciled { .. }
            | Event::Served { .. }
            | Event::Verified { .. }
            | Event::Recovering { .. }
            | Event::Rescued { .. }
            | Event::Applied { .. }
            | Event::KeyChanged { .. } => Ok(()),
        }
    }

    /// Records that a node gave a peer a strike.
    fn strike(&mut self, index: usize, peer: NodeId, reason: &str) -> Run {
        if !self.is_honest(index) {
            return Ok(());
        }
        let Some(other) = self.index_of(peer) else { return Ok(()) };
        if self.is_honest(other) {
            let what = format!("{index} blamed {other} for {reason}");
            return Err(self.failure(Violation::HonestBlamed, &what));
        }
        self.tally.blames += 1;
        Ok(())
    }

    /// Closes the link to a peer that a node has banned.
    fn cut_off(&mut self, index: usize, peer: NodeId) -> Run {
        let Some(other) = self.index_of(peer) else { return Ok(()) };
        if self.is_honest(index) && self.is_honest(other) {
            let what = format!("{index} cut off {other}");
            return Err(self.failure(Violation::HonestBlamed, &what));
        }
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        if node.cut.insert(peer) {
            self.tally.cut_offs += u64::from(self.is_honest(index));
            let own = self.node_id(index);
            // Disconnect immediately after the current outputs, as the real driver does.
            self.schedule(Duration::ZERO, Happening::Gone { node: index, peer });
            self.schedule(Duration::ZERO, Happening::Gone { node: other, peer: own });
        }
        Ok(())
    }

    /// Records that a node has throttled a peer.
    fn throttled(&mut self, index: usize, peer: NodeId) {
        if !self.is_honest(index) {
            return;
        }
        let Some(other) = self.index_of(peer) else { return };
        if self.is_honest(other) {
            self.tally.honest_throttled += 1;
        } else {
            self.tally.throttled += 1;
        }
    }

    fn flood(&mut self, from: usize, except: Option<usize>, bytes: &[u8]) {
        let now = self.now;
        if let Some(node) = self.nodes.get_mut(from) {
            node.seen.insert(hash("gossip", &[bytes]), now);
        }
        let message = Message::Gossip { bytes: bytes.into() };
        for to in self.neighbours(from) {
            if Some(to) != except && !self.withholds_gossip(from, to) {
                self.send(from, to, &message);
            }
        }
    }

    fn request(&mut self, from: usize, to: NodeId, id: u64, request: &Request) {
        let start = self.nodes.get(from).map_or(0, |node| node.starts);
        self.schedule(TIMEOUT, Happening::Timeout { node: from, start, id });
        let Some(to) = self.index_of(to) else { return };
        if self.are_linked(from, to) && !self.is_withholding_hub(from) {
            let message = Message::Request { start, id, bytes: request.encode().into() };
            self.send(from, to, &message);
        }
    }

    fn respond(&mut self, from: usize, token: u64, response: &Response) -> Run {
        let Some(Serving { to, start, id, question }) = self.serving.remove(&token) else {
            return Ok(());
        };
        self.check_answer(from, to, response)?;
        if !self.are_linked(from, to) {
            return Ok(());
        }

        if self.nodes.get(to).is_some_and(|node| node.starts == start) {
            self.note_answer_sent(from, to, id, response);
        }

        let outgoing = match question {
            None => Some((response.encode(), Duration::ZERO)),
            Some(question) => self.answer_falsely(from, to, &question, response),
        };
        if let Some((bytes, delay)) = outgoing {
            let message = Message::Response { start, id, bytes: bytes.into() };
            self.send_late(from, to, &message, delay);
        }
        Ok(())
    }

    /// Stops a node whose disk has failed, as the real driver does. It restarts a little later,
    /// when the disk may still be full.
    pub(super) fn fail(&mut self, index: usize) -> Run {
        self.note(|| format!("{index}: goes down, its disk is full"));
        // A council decision may be half applied. It is checked when the node starts again.
        self.check_writes(index)?;
        self.go_down(index, Disk::crash)?;
        let wait = 500 + self.below(10_000);
        self.schedule_in_millis(wait, Happening::Restart { node: index });
        Ok(())
    }

    pub(super) fn crash(&mut self, index: usize, loss: Loss) -> Run {
        self.note(|| format!("{index}: crash, losing {loss:?}"));
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let unflushed = node.disk().unflushed();
        let copy = node.copy.take();

        self.tally.fault(Fault::Crash);
        if unflushed > 0 {
            self.tally.fault(Fault::UnflushedLoss);
        }

        let fault = match loss {
            Loss::Unflushed => None,
            Loss::Disk => Some(Fault::DiskLoss),
            Loss::Everything => Some(Fault::TotalLoss),
            Loss::OldCopy => copy.is_some().then_some(Fault::OldCopy),
        };
        self.go_down(index, |disk| {
            disk.crash();
            match (loss, copy) {
                (Loss::Disk, _) => disk.lose(),
                (Loss::Everything, _) => disk.lose_everything(),
                (Loss::OldCopy, Some(copy)) => disk.restore(copy),
                (Loss::Unflushed | Loss::OldCopy, _) => {}
            }
        })?;

        if let Some(fault) = fault {
            self.tally.fault(fault);
            if let Some(node) = self.nodes.get_mut(index) {
                // Earlier losses since the last start still apply.
                node.lost = node.lost.max(Some(loss));
            }
            self.expect_own_copy(index);
            self.note_lost_copies();
        }
        Ok(())
    }

    pub(super) fn go_down(&mut self, index: usize, change: impl FnOnce(&mut Disk)) -> Run {
        let others = self.neighbours(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let id = node.id;
        let agency = node.agency.id();
        let was_recovering = node.replica().is_some_and(Replica::is_recovering);
        let own_records = records_of(node.disk(), &agency);
        node.take_down(change);
        self.register.has_changed = true;

        // A recovery keeps some records only in memory, and those that it has fetched are not flushed.
        let has_lost_records = was_recovering || records_of(node.disk(), &agency) != own_records;
        if has_lost_records && self.watches.contains_key(&index) {
            self.expect_own_copy(index);
        }
        for other in others {
            self.handle_input(other, Input::Disconnected(id))?;
        }
        Ok(())
    }

    pub(super) fn start(&mut self, index: usize) -> Run {
        let seed = self.chance.rand_u64();
        let federation = self.federation_of(index);
        let now = self.local_time(index);
        let Some(node) = self.nodes.get_mut(index) else { return Ok(()) };
        let State::Down(disk) = &mut node.state else { return Ok(()) };
        let own = Some((node.agency.clone(), node.signer.clone()));

        // A publication whose very last step failed is still complete on the disk, and will be
        // served to peers.
        if let Some(complete_position) = complete_at(&disk.flushed(), &node.agency.id()) {
            node.published = node.published.max(complete_position);
        }

        let opened =
            Replica::open((**disk).clone(), federation, own, seed, now).and_then(|mut replica| {
                replica.set_retired_keys(node.retired_keys.clone())?;
                Ok(replica)
            });
        let Ok(mut replica) = opened else {
            self.note(|| format!("{index}: cannot start, its disk is full"));
            let wait = 500 + self.below(10_000);
            self.schedule_in_millis(wait, Happening::Restart { node: index });
            return Ok(());
        };

        if let Some(sabotage) = self.sabotage
            && node.is_honest()
        {
            replica.plant(sabotage);
        }
        if node.starts > 0 && node.is_honest() {
            replica.confirm();
        }
        for catalogue in replica.catalogues() {
            // It may no longer have this head's set, if it was fetching a newer one.
            node.shown.insert(catalogue.id(), CatalogueHistory::at(catalogue.head.as_ref()));
        }

        node.state = State::Up(Box::new(replica));
        node.starts += 1;
        let lost = node.lost.take();
        self.note(|| format!("{index}: start"));

        self.check_holdings(index)?;
        if let Some(loss) = lost {
            self.note_unaware_restart(index, loss);
        }
        self.introduce(index)?;
        if self.is_up(index) { self.connect_to_neighbours(index) } else { Ok(()) }
    }

    fn connect_to_neighbours(&mut self, index: usize) -> Run {
        for neighbour in self.neighbours(index) {
            self.handle_input(neighbour, Input::Connected(self.node_id(index)))?;
            self.handle_input(index, Input::Connected(self.node_id(neighbour)))?;
        }
        self.schedule_wake(index);
        Ok(())
    }

    pub(super) fn schedule_wake(&mut self, index: usize) {
        let node_time = self.local_time(index);
        let Some(replica) = self.replica_at(index) else { return };
        let wait = replica.wake_at().since(node_time).max(Duration::from_millis(1));
        let wake_at = self.now.after(wait);
        let now = self.now;

        let Some(node) = self.nodes.get_mut(index) else { return };
        let is_already_scheduled =
            node.wakes.is_some_and(|planned| now < planned && planned <= wake_at);
        if is_already_scheduled {
            return;
        }
        node.wakes = Some(wake_at);
        let start = node.starts;
        self.schedule(wait, Happening::Wake { node: index, start });
    }

    /// Returns the time by a node's own clock.
    pub(super) fn local_time(&self, index: usize) -> Timestamp {
        let skew = self.nodes.get(index).map_or(0, |node| node.skew);
        let millis = self.now.as_millis().saturating_add(self.ages);
        Timestamp::from_millis(millis.saturating_add_signed(skew))
    }
}

fn describe(output: &Output) -> String {
    match output {
        Output::Announce(bytes) => format!("announce {} bytes", bytes.len()),
        Output::Judge { verdict, .. } => format!("judge {verdict:?}"),
        Output::Request { to, id, request } => format!("ask {} #{id} {request:?}", to.short()),
        Output::Respond { response, .. } => match response {
            Response::Page(page) => format!("page of {} records", page.records.len()),
            Response::Same
            | Response::Buckets(_)
            | Response::Summaries(_)
            | Response::Heads(_)
            | Response::NotReady
            | Response::Membership(_)
            | Response::Map { .. }
            | Response::Records { .. } => format!("answer {response:?}"),
        },
        Output::Verify { checks, .. } => format!("check {} records", checks.len()),
        Output::Event(event) => format!("{event:?}"),
    }
}
