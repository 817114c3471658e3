//! Dishonest (Byzantine) peers. Each runs a real replica and tampers with its messages.
//!
//! They collude, so all of them can use anything that one has seen. They cannot forge other
//! agencies' signatures.

#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "all other messages, including future ones, are left unchanged"
)]

mod forgery;
mod tampering;

use core::time::Duration;

use oorandom::Rand64;

use super::loot::Loot;
use super::network::Message;
use super::node::{Loss, Node};
use super::tally::Lie;
use super::{Happening, Run, Simulation};
use crate::id::{FederationId, NodeId, hash};
use crate::replica::Input;
use crate::wire::{Gossip, Request, Response};

use forgery::Forger;
pub(super) use forgery::stolen;
use tampering::{TamperedResponse, tamper};

/// The shared state of all dishonest peers.
#[derive(Debug)]
pub(super) struct Liars {
    pub(super) chance: Rand64,
    pub(super) federation: FederationId,
    pub(super) loot: Loot,
}

/// Lies that cannot be proved, because they look like loss, delay or a different state.
const UNPROVABLE: &[Lie] = &[
    Lie::WithholdHeads,
    Lie::WithholdRecords,
    Lie::TruncatePage,
    Lie::ReplayHead,
    Lie::ReplayAnnouncement,
    Lie::Resurrect,
    Lie::FalseMap,
    Lie::Boast,
    Lie::SlowLoris,
    Lie::FloodRequests,
    Lie::FloodAnnouncements,
    Lie::Equivocate,
    Lie::CommitToForged,
];

/// Lies that expose the sender.
const PROVABLE: &[Lie] = &[
    Lie::EndlessPages,
    Lie::Graft,
    Lie::Forge,
    Lie::FastForward,
    Lie::WrongAnswer,
    Lie::Garbage,
    Lie::FlipBit,
    Lie::Oversize,
];

/// Lies that are sent unsolicited.
const SPONTANEOUS: &[Lie] = &[
    Lie::ReplayAnnouncement,
    Lie::Equivocate,
    Lie::Graft,
    Lie::Forge,
    Lie::FastForward,
    Lie::Garbage,
    Lie::Oversize,
    Lie::FloodAnnouncements,
    Lie::FloodRequests,
];

/// The number of messages in a flood. It is enough to show that nothing relies on there being few,
/// and small enough to run thousands of seeds.
const FLOOD: usize = 12;

/// The kind of a lie among the events of a trace.
const LIE_IN_TRACE: u8 = 4;

impl Liars {
    pub(super) fn new(seed: u64, federation: FederationId) -> Self {
        // Use a separate generator, so that lies do not affect other random choices.
        Self { chance: Rand64::new(u128::from(seed) << 64 | 1), federation, loot: Loot::default() }
    }

    /// Draws a node's repertoire of lies. One node in three also uses provable lies, and is soon
    /// banned.
    pub(super) fn draw_lies(&mut self, has_twin: bool) -> Vec<Lie> {
        let is_reckless = below(&mut self.chance, 3) == 0;
        let mut lies: Vec<Lie> =
            UNPROVABLE.iter().filter(|_| below(&mut self.chance, 3) > 0).copied().collect();
        if is_reckless {
            lies.extend(PROVABLE.iter().filter(|_| below(&mut self.chance, 2) > 0));
            lies.push(Lie::NewName);
        }
        if (has_twin || lies.is_empty()) && !lies.contains(&Lie::Equivocate) {
            lies.push(Lie::Equivocate);
        }
        lies
    }

    fn pick(&mut self, lies: &[Lie]) -> Option<Lie> {
        lies.get(below(&mut self.chance, lies.len())).copied()
    }
}

impl Simulation {
    /// Lets a dishonest node collect the data in an input, and filter out anything that contradicts
    /// its own story. An honest node's input is returned unchanged.
    pub(super) fn intercept(&mut self, index: usize, input: Input) -> Option<Input> {
        let Some(node) = self.nodes.get(index).filter(|node| !node.is_honest()) else {
            return Some(input);
        };
        match &input {
            Input::Announced { bytes, .. } => self.liars.loot.announced(bytes),
            Input::Answered { response, .. } => self.liars.loot.answered(response),
            _ => {}
        }
        if node.has_twin { filter_own_agency(node, input) } else { Some(input) }
    }

    /// Draws whether a node withholds gossip that it should forward.
    pub(super) fn withholds_gossip(&mut self, from: usize, to: usize) -> bool {
        let Some(node) = self.nodes.get(from) else { return false };
        let withholds = self.is_withholding_hub(from)
            || (node.lies.contains(&Lie::WithholdHeads) && below(&mut self.liars.chance, 2) == 0);
        if withholds {
            self.count_lie(from, to, Lie::WithholdHeads);
        }
        withholds
    }

    /// Returns a dishonest node's response and its delay, or `None` if it does not respond.
    pub(super) fn answer_falsely(
        &mut self,
        from: usize,
        to: usize,
        question: &Request,
        response: &Response,
    ) -> Option<(Vec<u8>, Duration)> {
        if self.is_withholding_hub(from) {
            let is_status = matches!(question, Request::Status { .. });
            let evasion = if is_status { Response::Same } else { Response::NotReady };
            return Some((evasion.encode(), Duration::ZERO));
        }

        let truth = (response.encode(), Duration::ZERO);
        let Some(node) = self.nodes.get(from) else { return Some(truth) };
        // Half of the responses are true.
        if below(&mut self.liars.chance, 2) == 0 {
            return Some(truth);
        }

        // A lie may not apply to this request, so up to three are tried.
        for _ in 0..3 {
            let Some(lie) = self.liars.pick(&node.lies) else { break };
            let victim = self.nodes.get(below(&mut self.liars.chance, self.honest))?;
            let Liars { chance, loot, federation } = &mut self.liars;
            let forger = Forger { node, victim, federation, now: self.now, ages: self.ages };
            let Some(tampered) = tamper(lie, chance, loot, &forger, question, response) else {
                continue;
            };
            self.count_lie(from, to, lie);
            return match tampered {
                TamperedResponse::Response(response) => Some((response.encode(), Duration::ZERO)),
                TamperedResponse::Bytes(bytes) => Some((bytes, Duration::ZERO)),
                TamperedResponse::Late(delay) => Some((response.encode(), delay)),
                TamperedResponse::Never => None,
            };
        }
        Some(truth)
    }

    /// Makes a dishonest node send an unsolicited lie, and schedules the next.
    pub(super) fn lie(&mut self, index: usize) -> Run {
        let pace = if self.hubs.is_some() { 30 } else { 1 };
        let wait = pace * (1000 + self.liars.chance.rand_range(0..3000));
        self.schedule_in_millis(wait, Happening::Lie { node: index });
        self.restart_with_new_id(index)?;

        if self.uses_stolen_key()
            && let Some(bytes) = self.steal(index)
        {
            self.send_lie(index, Lie::StolenKey, &[Message::Gossip { bytes: bytes.into() }]);
        }

        if let Some((lie, messages)) = self.invent_lie(index) {
            self.send_lie(index, lie, &messages);
        }
        Ok(())
    }

    /// Picks one of a running node's spontaneous lies and a victim, and returns the lie's messages.
    fn invent_lie(&mut self, index: usize) -> Option<(Lie, Vec<Message>)> {
        let node = self.nodes.get(index).filter(|node| node.is_up())?;
        let spontaneous: Vec<Lie> =
            node.lies.iter().filter(|lie| SPONTANEOUS.contains(lie)).copied().collect();
        let lie = self.liars.pick(&spontaneous)?;
        let victim = self.nodes.get(below(&mut self.liars.chance, self.honest))?;

        // Dishonest agencies sign nothing new during healing, so that convergence on their
        // catalogues can be checked.
        let signs_new_head = matches!(lie, Lie::Equivocate | Lie::FastForward);
        if signs_new_head && !self.chaotic {
            return None;
        }

        let Liars { chance, loot, federation } = &mut self.liars;
        let forger = Forger { node, victim, federation, now: self.now, ages: self.ages };
        let announcement = |bytes: Vec<u8>| Message::Gossip { bytes: bytes.into() };
        let request = |bytes: Vec<u8>| Message::Request {
            start: node.starts,
            id: u64::MAX,
            bytes: bytes.into(),
        };

        let messages: Vec<Message> = match lie {
            Lie::FloodRequests => {
                (0..FLOOD).map(|_| request(forger.question(chance, loot).encode())).collect()
            }
            Lie::FloodAnnouncements if self.chaotic => {
                forger.heartbeats(FLOOD).into_iter().map(announcement).collect()
            }
            Lie::FloodAnnouncements => {
                let replay = |_| Forger::replay(chance, loot).map(announcement);
                (0..FLOOD).filter_map(replay).collect()
            }
            Lie::ReplayAnnouncement => {
                Forger::replay(chance, loot).map(announcement).into_iter().collect()
            }
            Lie::Equivocate => forger.equivocate(chance).map(announcement).into_iter().collect(),
            Lie::FastForward => forger.fast_forward(chance).map(announcement).into_iter().collect(),
            Lie::Graft => forger.graft(chance, loot).map(announcement).into_iter().collect(),
            Lie::Forge => forger.forge(chance, loot).map(announcement).into_iter().collect(),
            Lie::Garbage => vec![announcement(noise(chance, 300)), request(noise(chance, 60))],
            Lie::Oversize => vec![announcement(vec![0x83; 20_000]), request(forger.too_many())],
            _ => return None,
        };
        Some((lie, messages))
    }

    /// Sends each message to some neighbours.
    fn send_lie(&mut self, from: usize, lie: Lie, messages: &[Message]) {
        for message in messages {
            for to in self.neighbours(from) {
                if below(&mut self.liars.chance, 2) == 0 {
                    self.count_lie(from, to, lie);
                    self.send(from, to, message);
                }
            }
        }
    }

    /// Adds a record with an invalid signature to a dishonest agency's set, and signs a head for
    /// that set.
    pub(super) fn commit_to_forged(&mut self, index: usize) -> Run {
        let uses_lie = self
            .nodes
            .get(index)
            .is_some_and(|node| node.is_up() && node.lies.contains(&Lie::CommitToForged));
        if !uses_lie || below(&mut self.liars.chance, 3) > 0 {
            return Ok(());
        }

        let federation = self.federation;
        let now = self.local_time(index);
        let Some(signer) = self.nodes.get(index).map(|node| node.signer.clone()) else {
            return Ok(());
        };
        let mut is_done = false;
        self.go_down(index, |disk| {
            is_done = forgery::put_forged(disk, &signer, &federation, now).is_ok();
        })?;

        if is_done {
            self.count_lie(index, index, Lie::CommitToForged);
        }
        self.start(index)
    }

    /// Restarts a node with a new identity once all its running honest neighbours have banned it.
    fn restart_with_new_id(&mut self, index: usize) -> Run {
        let Some(node) = self.nodes.get(index) else { return Ok(()) };
        if !node.lies.contains(&Lie::NewName) || !node.is_up() {
            return Ok(());
        }
        let honest_neighbours: Vec<usize> =
            self.linked(index).into_iter().filter(|other| self.is_honest(*other)).collect();
        let has_banned_it = |other: &usize| self.is_up(*other) && !self.are_linked(index, *other);
        if honest_neighbours.is_empty() || !honest_neighbours.iter().all(has_banned_it) {
            return Ok(());
        }

        self.crash(index, Loss::Unflushed)?;
        self.count_lie(index, index, Lie::NewName);
        if let Some(node) = self.nodes.get_mut(index) {
            let number = u64::try_from(index).unwrap_or(0).to_be_bytes();
            let name = hash("simulated alias", &[&number, &node.starts.to_be_bytes()]);
            node.id = NodeId::from_bytes(name);
        }
        self.start(index)
    }

    fn count_lie(&mut self, from: usize, to: usize, lie: Lie) {
        self.tally.lie(lie);
        let numbers = [from as u64, to as u64, 0];
        self.trace.happened(self.now, LIE_IN_TRACE, numbers, lie.to_string().as_bytes());
        self.note(|| format!("{from}: LIE to {to}: {lie}"));
    }
}

/// Filters a node's own agency out of an input, so that it continues its own chain while its twin
/// publishes another.
fn filter_own_agency(node: &Node, input: Input) -> Option<Input> {
    let own = node.agency.id();
    let is_own = |head: &[u8]| {
        crate::head::Head::decode(head.to_vec()).is_ok_and(|head| head.agency() == own)
    };
    let announces_own = |bytes: &[u8]| match Gossip::decode(bytes) {
        Ok(Gossip::Announcement(announcement)) => is_own(&announcement.head),
        Ok(Gossip::Fork(proof)) => proof.heads.iter().any(|head| is_own(head)),
        Ok(Gossip::Acts(_) | Gossip::Application(_)) | Err(_) => false,
    };

    match input {
        Input::Announced { bytes, .. } if announces_own(&bytes) => None,
        Input::Answered { id, response: Response::Heads(mut heads) } => {
            heads.retain(|entry| !is_own(&entry.head));
            Some(Input::Answered { id, response: Response::Heads(heads) })
        }
        Input::Answered { id, response: Response::Summaries(mut summaries) } => {
            summaries.retain(|crate::wire::Summary(agency, ..)| *agency != own);
            Some(Input::Answered { id, response: Response::Summaries(summaries) })
        }
        other => Some(other),
    }
}

/// Returns a random number below `bound`, or zero if `bound` is zero.
pub(super) fn below(chance: &mut Rand64, bound: usize) -> usize {
    let bound = u64::try_from(bound).unwrap_or(u64::MAX).max(1);
    usize::try_from(chance.rand_range(0..bound)).unwrap_or(0)
}

/// Returns random bytes.
fn noise(chance: &mut Rand64, length_max: usize) -> Vec<u8> {
    let length = below(chance, length_max);
    (0..length).map(|_| u8::try_from(below(chance, 256)).unwrap_or(0)).collect()
}
