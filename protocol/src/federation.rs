//! Federation membership, computed from the council's signed decisions.
//!
//! The [charter] defines a council. Its seats propose [decisions](decision) and vote on them, and
//! every node counts the votes itself. There is no central authority that could be queried, shut
//! down or bribed.
//!
//! # Invariants
//!
//! - The same acts give the same result on every node, in any order of arrival. The result does not
//!   depend on clocks, ordering or a majority of nodes.
//! - The chain of charters starts with the charter whose hash is the federation id. Each charter
//!   takes effect with enough votes from both the previous council and its own. A charter in effect
//!   is never replaced by a rival with the same number. Creating a rival requires at least a third
//!   of the seats to vote twice, or the keys of a replaced council.
//! - A decision is in force if enough seats of its council voted for it, unless it lapsed when that
//!   council was replaced (`succession`). Before a federation adopts the lasting rules, every
//!   decision lapses that the next charter does not list.
//! - Among the decisions about a member, the highest generation wins. Within a generation,
//!   revocation beats suspension, which beats admission.
//! - An agency resigns with a single vote, its own, to retract the card under which it is a member.
//!   Nobody else can prevent this or do it on its behalf. Only a new card, which only the agency
//!   can sign, makes it a member again. Its council seat, with that seat's motions and votes, is
//!   governed by the charter and is not affected.

pub(crate) mod act;
pub mod card;
pub mod certificate;
pub mod charter;
pub mod decision;
mod flaw;
pub(crate) mod keeping;
mod listing;
mod outcome;
mod prevailing;
mod proposing;
mod routine;
mod seat_keys;
mod signing;
pub(crate) mod succession;
mod tally;

use std::collections::{BTreeMap, BTreeSet};

use act::AnyAct;
pub use act::{Act, ActKey};
use card::Card;
use charter::{Charter, CharterError, Guests};
use decision::{Decision, DecisionError, Disposition, Motion, Vote};
#[cfg(feature = "sim")]
pub use flaw::Flaw;
#[cfg(not(feature = "sim"))]
use flaw::Flaw;
#[cfg(feature = "sim")]
pub use flaw::RuleFlaw;
#[cfg(not(feature = "sim"))]
use flaw::RuleFlaw;
#[doc(hidden)]
pub use outcome::Outcome;
use prevailing::{Prevailing, prevailing};
#[doc(hidden)]
pub use proposing::ProposalError;
#[doc(hidden)]
pub use signing::Objection;
use succession::Closing;
pub use tally::{MotionState, Progress};

use crate::codec::CodecError;
use crate::head::Head;
use crate::id::{AgencyId, CharterId, Digest, FederationId, MotionId};
use crate::limits::CHARTERS_MAX;
use crate::time::Timestamp;

/// Why an act is invalid in this federation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FederationError {
    /// The act cannot be decoded.
    #[error("an act of the council that cannot be read: {0}")]
    Codec(#[from] CodecError),
    /// The charter is invalid.
    #[error(transparent)]
    Charter(#[from] CharterError),
    /// The first charter of another federation.
    #[error("the first charter of another federation")]
    OtherFederation,
    /// The motion or vote is invalid.
    #[error(transparent)]
    Decision(#[from] DecisionError),
    /// The act is signed by a key that holds no seat.
    #[error("a motion or vote by a key that has no seat on the council it names")]
    NoSeat,
    /// The proposed charter is not a successor of the one that it would replace.
    #[error("a motion for a charter that does not follow from the present one")]
    OutOfPlace,
    /// An open federation has no council.
    #[error("an act of a council, in an open federation, which has none")]
    Open,
    /// The act is of a kind that only a later version can read.
    #[error("an act of a kind that only a later version knows")]
    Later,
}

impl FederationError {
    /// Returns whether the act is from a later version, which is not the sender's fault.
    fn is_from_later_version(&self) -> bool {
        matches!(self, Self::Later | Self::Decision(DecisionError::Later))
    }
}

/// The outcome of adding an act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ActOutcome {
    /// It was stored.
    New,
    /// It was already known.
    Known,
    /// It cannot be checked yet, because it refers to an unknown charter or motion.
    Deferred,
    /// It is obsolete: its council was replaced, and the next charter does not carry it over.
    Obsolete,
}

/// The council's decisions about an agency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The agency's card.
    pub card: Card,
    /// The number of times it has been admitted, which is 0 for a founder.
    pub generation: u32,
    /// Its current standing.
    pub standing: Standing,
    /// Its quota of records.
    pub records_max: u64,
    /// The decision that gave it this standing, or `None` for a founder and after a resignation.
    pub by: Option<MotionId>,
}

/// An agency's standing in a federation.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(clippy::large_enum_variant, reason = "few of them are in memory at a time")]
pub enum Standing {
    /// It publishes, and its node is served.
    Member,
    /// It is suspended temporarily, and nothing new is accepted from it.
    Suspended,
    /// It has resigned, and its records are deleted.
    Resigned,
    /// The council has revoked its membership.
    Revoked {
        /// How its records are treated.
        disposition: Disposition,
        /// The last valid head, if its records are kept.
        last_head: Option<Head>,
        /// The agency that takes over its work.
        successor: Option<AgencyId>,
    },
}

/// How a node treats an agency's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admittance<'a> {
    /// Its heads and records are accepted.
    Full,
    /// Its stored records remain, and nothing new is accepted.
    Frozen,
    /// Its catalogue is fixed at this head.
    Pinned(&'a Head),
    /// Its stored records are kept, but neither shown nor forwarded.
    Hidden,
    /// None of its data is stored.
    None,
}

/// The state of a federation, according to the council acts that one node knows.
#[derive(Debug, Clone)]
pub struct Federation {
    id: FederationId,
    is_open: bool,
    first: Option<Charter>,
    motions: BTreeMap<MotionId, Motion>,
    votes: BTreeMap<MotionId, Ballot>,
    /// The charters that have taken effect, oldest first.
    chain: Vec<Charter>,
    /// The motions that adopted the charters after the first.
    amendments: Vec<MotionId>,
    /// The number of the charter that adopted the lasting rules.
    lasting_from: Option<u32>,
    /// The decisions that any charter in the chain lists.
    carried: BTreeSet<MotionId>,
    /// The closings, by the new charter and their signer.
    closings: BTreeMap<(CharterId, [u8; 32]), Vec<Closing>>,
    /// The cards with which recovered agencies have reclaimed their seats, oldest first.
    recovered: Vec<Card>,
    outcomes: outcome::Outcomes,
    members: BTreeMap<AgencyId, Member>,
    /// Passed motions for rival successors of one charter, which show that seats have voted twice.
    rivals: BTreeSet<MotionId>,
    digest: Digest,
    /// The digest of the charter, the motions and the votes alone, as release 0.2.0 computes it.
    pub(crate) plain_digest: Digest,
    #[cfg(feature = "sim")]
    flaw: Option<Flaw>,
    rule_flaw: Option<RuleFlaw>,
}

/// The votes on one motion, keyed by the voter and whether the vote is in favour.
type Ballot = BTreeMap<([u8; 32], bool), Vote>;

impl Federation {
    /// Returns an open federation, whose id is derived from its name ([`FederationId::open`]). It
    /// has no council, and every agency belongs to it.
    pub fn open(id: FederationId) -> Self {
        Self::new(id, true)
    }

    /// Returns a federation with a charter, of which only the id is known so far.
    pub fn chartered(id: FederationId) -> Self {
        Self::new(id, false)
    }

    fn new(id: FederationId, is_open: bool) -> Self {
        let mut federation = Self {
            id,
            is_open,
            first: None,
            motions: BTreeMap::new(),
            votes: BTreeMap::new(),
            chain: Vec::new(),
            amendments: Vec::new(),
            lasting_from: None,
            carried: BTreeSet::new(),
            closings: BTreeMap::new(),
            recovered: Vec::new(),
            outcomes: BTreeMap::new(),
            members: BTreeMap::new(),
            rivals: BTreeSet::new(),
            digest: Digest::from_bytes([0; 32]),
            plain_digest: Digest::from_bytes([0; 32]),
            #[cfg(feature = "sim")]
            flaw: None,
            rule_flaw: None,
        };
        federation.update_digests();
        federation
    }

    /// Returns its id.
    pub fn id(&self) -> FederationId {
        self.id
    }

    /// Returns whether it has no council, and every agency belongs to it.
    pub fn is_open(&self) -> bool {
        self.is_open
    }

    /// Returns the charter in force, or `None` if the federation is open or its charter is not yet
    /// known.
    pub fn charter(&self) -> Option<&Charter> {
        self.chain.last()
    }

    /// Returns all charters that have been in force, oldest first, each with the motion that
    /// adopted it.
    pub fn charters(&self) -> impl Iterator<Item = (&Charter, Option<MotionId>)> {
        let by = core::iter::once(None).chain(self.amendments.iter().copied().map(Some));
        self.chain.iter().zip(by)
    }

    /// Returns all current and former members.
    pub fn members(&self) -> impl Iterator<Item = (&AgencyId, &Member)> {
        self.members.iter()
    }

    /// Returns the council's decisions about an agency.
    pub fn member(&self, agency: &AgencyId) -> Option<&Member> {
        self.members.get(agency)
    }

    /// Returns how an agency's data must be treated.
    pub fn admittance(&self, agency: &AgencyId) -> Admittance<'_> {
        if self.is_open || self.has(Flaw::AdmitAnyone) {
            return Admittance::Full;
        }
        let Some(member) = self.members.get(agency) else { return Admittance::None };
        match &member.standing {
            Standing::Member => Admittance::Full,
            Standing::Suspended => Admittance::Frozen,
            Standing::Revoked { disposition: Disposition::Hide, .. } => Admittance::Hidden,
            Standing::Resigned | Standing::Revoked { disposition: Disposition::Purge, .. } => {
                Admittance::None
            }
            Standing::Revoked { disposition: Disposition::Keep, last_head, .. } => {
                last_head.as_ref().map_or(Admittance::Frozen, Admittance::Pinned)
            }
        }
    }

    /// Returns whether a node of this agency, or of none, may read the federation's data.
    pub fn may_read(&self, agency: Option<&AgencyId>) -> bool {
        let is_member = agency.is_some_and(|agency| self.admittance(agency) == Admittance::Full);
        let reads = |charter: &Charter| charter.statement().guests == Guests::Read;
        self.is_open || is_member || self.charter().is_some_and(reads)
    }

    /// Returns the applicant that a decision refuses. A refusal is a revocation in generation 0,
    /// before the first admission, so it has no effect except to record the reason. For a founder,
    /// the same decision is a real revocation. A refusal has a higher generation if it must outrank
    /// a motion to admit the applicant.
    pub fn refused_by(&self, decision: &Decision) -> Option<AgencyId> {
        let Decision::Revoke { agency, generation, .. } = decision else { return None };
        let founders = self.first.iter().flat_map(|first| &first.statement().founders);
        let is_founder = founders.into_iter().any(|card| card.id() == *agency);
        let is_applicant = *generation == 0 || !self.members.contains_key(agency);
        (is_applicant && !is_founder).then_some(*agency)
    }

    /// Returns the newest refusal of an agency that is not a member. Returns `None` if it was never
    /// refused, or if a later charter has not carried the refusal over.
    pub fn refusal(&self, agency: &AgencyId) -> Option<&Motion> {
        if self.members.contains_key(agency) {
            return None;
        }

        let refuses = |motion: &&Motion| {
            self.refused_by(&motion.statement().decision) == Some(*agency)
                && self.is_in_force(motion)
        };
        let refusals = self.motions.values().filter(refuses);
        refusals.max_by_key(|motion| (motion.statement().issued_at, motion.id()))
    }

    /// Returns the digest of all known acts. Nodes with equal digests know the same acts.
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// Returns the passed motions for rival successors of one charter. Seats that voted for both
    /// have broken the rules.
    pub fn rivals(&self) -> &BTreeSet<MotionId> {
        &self.rivals
    }

    /// Adds council acts in any order, and returns the new ones in an order in which another node
    /// can add them. Acts of kinds that only a later version knows are skipped.
    ///
    /// # Errors
    ///
    /// Fails if an act is provably invalid, which is the sender's fault. The acts before it are
    /// kept.
    pub fn take(&mut self, acts: &[Vec<u8>]) -> Result<Vec<Act>, (Vec<Act>, FederationError)> {
        let (new, refused) = self.take_all(acts, AnyAct::decode);
        let new = new.into_iter().filter_map(AnyAct::into_plain).collect();
        match refused {
            Some(error) => Err((new, error)),
            None => Ok(new),
        }
    }

    /// Like [`Self::take`], but returns the new acts of all kinds, encoded for peers and the store.
    pub(crate) fn take_encoded(
        &mut self,
        acts: &[Vec<u8>],
    ) -> (Vec<Vec<u8>>, Option<FederationError>) {
        self.take_decoding(acts, AnyAct::decode)
    }

    /// Like [`Self::take_encoded`], with a decoder that may remember its results.
    pub(crate) fn take_decoding(
        &mut self,
        acts: &[Vec<u8>],
        decode: impl FnMut(&[u8], &FederationId) -> Result<AnyAct, FederationError>,
    ) -> (Vec<Vec<u8>>, Option<FederationError>) {
        let (new, refused) = self.take_all(acts, decode);
        (new.iter().map(|act| self.encode(act)).collect(), refused)
    }

    fn take_all(
        &mut self,
        acts: &[Vec<u8>],
        decode: impl FnMut(&[u8], &FederationId) -> Result<AnyAct, FederationError>,
    ) -> (Vec<AnyAct>, Option<FederationError>) {
        // The acts before an invalid one are kept.
        let mut new_acts = Vec::new();
        let error = self.take_until_invalid(acts, decode, &mut new_acts).err();
        let kept = if new_acts.is_empty() { new_acts } else { self.evaluate(new_acts) };
        (kept, error)
    }

    /// Takes acts in any order, and adds the new ones to `new_acts`.
    fn take_until_invalid(
        &mut self,
        acts: &[Vec<u8>],
        mut decode: impl FnMut(&[u8], &FederationId) -> Result<AnyAct, FederationError>,
        new_acts: &mut Vec<AnyAct>,
    ) -> Result<(), FederationError> {
        let mut deferred = Vec::new();
        for bytes in acts {
            match decode(bytes, &self.id) {
                Ok(act) => self.take_or_defer(act, new_acts, &mut deferred)?,
                Err(error) if error.is_from_later_version() => {}
                Err(error) => return Err(error),
            }
        }

        // Retry before evaluating: without its votes, a motion may exceed its mover's limit on
        // pending motions.
        while !deferred.is_empty() {
            let count_before = new_acts.len();
            for act in core::mem::take(&mut deferred) {
                self.take_or_defer(act, new_acts, &mut deferred)?;
            }
            if new_acts.len() == count_before {
                break;
            }
        }
        Ok(())
    }

    fn take_or_defer(
        &mut self,
        act: AnyAct,
        new: &mut Vec<AnyAct>,
        deferred: &mut Vec<AnyAct>,
    ) -> Result<(), FederationError> {
        match self.take_act(act.clone())? {
            ActOutcome::New => new.push(act),
            ActOutcome::Deferred => deferred.push(act),
            ActOutcome::Known | ActOutcome::Obsolete => {}
        }
        Ok(())
    }

    /// Returns whether the bytes are an act of a federation, with a valid signature.
    pub fn is_whole_act(bytes: &[u8], federation: &FederationId) -> bool {
        AnyAct::decode(bytes, federation).is_ok()
    }

    /// Adds stored acts, in the order in which they were first added. Invalid ones are skipped.
    pub fn take_kept(&mut self, acts: &[Vec<u8>]) {
        let federation = self.id;
        for act in acts.iter().filter_map(|bytes| AnyAct::decode(bytes, &federation).ok()) {
            drop(self.take_act(act));
        }
        self.evaluate(Vec::new());
    }

    fn take_act(&mut self, act: AnyAct) -> Result<ActOutcome, FederationError> {
        if self.is_open {
            return Err(FederationError::Open);
        }
        match act {
            AnyAct::Plain(act) => self.take_plain(act),
            AnyAct::ByRecoveredKey(act) => match self.take_plain(act) {
                // The card that gives this key its seat may not have arrived yet.
                Err(FederationError::NoSeat) => Ok(ActOutcome::Deferred),
                outcome => outcome,
            },
            AnyAct::Closing(closing) => Ok(self.take_closing(closing)),
            AnyAct::RecoveredSeat(card) => Ok(self.take_recovered_seat(card)),
        }
    }

    fn take_plain(&mut self, act: Act) -> Result<ActOutcome, FederationError> {
        let (outcome, bears_on_charters) = match act {
            Act::Charter(charter) => (self.take_charter(charter)?, true),
            Act::Motion(motion) => {
                let is_amendment = proposed_charter(&motion).is_some();
                (self.take_motion(motion)?, is_amendment)
            }
            Act::Vote(vote) => {
                let motion_id = vote.motion();
                let outcome = self.take_vote(vote)?;
                // A vote without a motion may be on the first charter.
                let motion = self.motions.get(&motion_id);
                (outcome, motion.is_none_or(|motion| proposed_charter(motion).is_some()))
            }
        };
        if outcome == ActOutcome::New && bears_on_charters {
            self.follow_charters();
        }
        Ok(outcome)
    }

    fn take_charter(&mut self, charter: Charter) -> Result<ActOutcome, FederationError> {
        if charter.federation() != self.id || charter.statement().number != 1 {
            return Err(FederationError::OtherFederation);
        }
        if self.first.is_some() {
            return Ok(ActOutcome::Known);
        }
        self.first = Some(charter);
        Ok(ActOutcome::New)
    }

    fn take_motion(&mut self, motion: Motion) -> Result<ActOutcome, FederationError> {
        if self.motions.contains_key(&motion.id()) {
            return Ok(ActOutcome::Known);
        }

        let Some(council) = self.council_of(&motion) else { return Ok(ActOutcome::Deferred) };
        if self.seat_of(council, motion.mover()).is_none() && !self.has(Flaw::CountAnyone) {
            return Err(FederationError::NoSeat);
        }

        if let Some(charter) = proposed_charter(&motion) {
            let next = charter.statement();
            let follows_council = next.previous == Some(council.id())
                && council.statement().number + 1 == next.number;
            if !follows_council {
                return Err(FederationError::OutOfPlace);
            }
        } else if self.is_left_behind(&motion) && !self.has(Flaw::CarryAll) {
            return Ok(ActOutcome::Obsolete);
        }

        self.motions.insert(motion.id(), motion);
        Ok(ActOutcome::New)
    }

    /// Returns whether a motion's council has been replaced by a charter from before the lasting rules,
    /// which did not carry the motion over.
    fn is_left_behind(&self, motion: &Motion) -> bool {
        let mut from_council =
            self.chain.iter().skip_while(|charter| charter.id() != motion.statement().charter);
        let Some(successor) = from_council.nth(1) else { return false };
        !self.has_lasting_rules(successor) && !successor.statement().carried.contains(&motion.id())
    }

    fn take_vote(&mut self, vote: Vote) -> Result<ActOutcome, FederationError> {
        // A vote is on the first charter, on a motion, or on its agency's own resignation.
        let founded_charter =
            self.first.as_ref().filter(|first| founding_subject(first) == vote.motion());
        let has_seat = match (founded_charter, self.motions.get(&vote.motion())) {
            (Some(first), _) => first.seat(vote.voter()).is_some(),
            (None, Some(motion)) => {
                // The seats of a proposed charter also vote on the amendment.
                let sits_on = |council: &Charter| self.seat_of(council, vote.voter()).is_some();
                let council = self.council_of(motion);
                let next = proposed_charter(motion);
                council.is_some_and(sits_on) || next.is_some_and(sits_on)
            }
            (None, None) if self.is_resignation(&vote) => true,
            (None, None) => return Ok(ActOutcome::Deferred),
        };
        if !has_seat && !self.has(Flaw::CountAnyone) {
            return Err(FederationError::NoSeat);
        }

        let ballot = self.votes.entry(vote.motion()).or_default();
        // A key's votes for and against are stored separately, so neither replaces the other.
        let voter_and_side = (*vote.voter().as_bytes(), vote.is_for());
        if ballot.contains_key(&voter_and_side) {
            return Ok(ActOutcome::Known);
        }
        ballot.insert(voter_and_side, vote);
        Ok(ActOutcome::New)
    }

    /// Returns whether this vote is an agency's retraction of a card with which it was admitted.
    /// Any other vote is not an error, because the card may not be known here yet.
    fn is_resignation(&self, vote: &Vote) -> bool {
        let retracts = |card: &Card| {
            let is_by_card_holder =
                card.statement().council_key == *vote.voter() || self.has(Flaw::ResignAnyone);
            is_by_card_holder && card.resignation() == vote.motion()
        };
        let admits_retracted_card =
            |motion: &Motion| motion.admitted().is_some_and(retracts) && self.is_in_force(motion);
        if !vote.is_for() {
            return false;
        }
        self.founders().iter().any(retracts) || self.motions.values().any(admits_retracted_card)
    }

    /// Returns the time that an agency states for retracting its card, or `None` if it has not. The
    /// time is informational, because nodes disagree on it if the agency signed two.
    pub fn resigned_at(&self, card: &Card) -> Option<Timestamp> {
        let ballot = self.votes.get(&card.resignation())?;
        ballot.values().next().map(Vote::issued_at)
    }

    /// Recounts all votes, and returns the new acts that are kept.
    fn evaluate(&mut self, mut new_acts: Vec<AnyAct>) -> Vec<AnyAct> {
        // Drop lapsed motions first, so that they do not count against the limit on pending ones.
        self.drop_lapsed_motions();
        self.outcomes = self.compute_outcomes();
        self.drop_surplus_motions(&new_acts);
        self.rivals = self.find_rivals();
        self.members = self.compute_members();
        self.update_digests();

        // A later act may have made an earlier one lapse.
        let is_kept = |act: &Act| match act {
            Act::Charter(_) => true,
            Act::Motion(motion) => self.motions.contains_key(&motion.id()),
            Act::Vote(vote) => self.votes.contains_key(&vote.motion()),
        };
        new_acts.retain(|act| match act {
            AnyAct::Plain(act) | AnyAct::ByRecoveredKey(act) => is_kept(act),
            AnyAct::Closing(_) | AnyAct::RecoveredSeat(_) => true,
        });
        new_acts
    }

    /// Extends the chain of charters from the one in force. A charter that has taken effect is
    /// never removed.
    fn follow_charters(&mut self) {
        if self.chain.is_empty()
            && let Some(first) = &self.first
            && self.is_founded(first)
        {
            self.chain.push(first.clone());
        }

        while self.chain.len() < CHARTERS_MAX
            && let Some(council) = self.chain.last()
        {
            let passed =
                self.motions.values().filter(|motion| self.is_approved_successor(motion, council));
            // If rival amendments have passed, the greatest id wins on every node.
            let Some(amendment) = passed.max_by_key(|motion| motion.id()) else { break };
            let Some(next) = proposed_charter(amendment).cloned() else { break };
            self.amendments.push(amendment.id());
            self.carried.extend(&next.statement().carried);
            self.chain.push(next);
        }

        let first_with_lasting_rules =
            self.chain.iter().find(|charter| charter.adopts_lasting_rules());
        self.lasting_from = first_with_lasting_rules.map(|charter| charter.statement().number);
    }

    fn is_founded(&self, first: &Charter) -> bool {
        let votes = self.votes.get(&founding_subject(first));
        first.statement().seats.iter().all(|seat| {
            votes.is_some_and(|votes| votes.contains_key(&(*seat.key.as_bytes(), true)))
        })
    }

    /// Returns whether a motion proposes a successor to `council` that both councils have approved.
    fn is_approved_successor(&self, motion: &Motion, council: &Charter) -> bool {
        motion.statement().charter == council.id()
            && proposed_charter(motion).is_some_and(|next| {
                self.is_approved_by(motion, council) && self.is_approved_by_next(motion, next)
            })
    }

    fn find_rivals(&self) -> BTreeSet<MotionId> {
        let mut passed: BTreeMap<CharterId, Vec<MotionId>> = BTreeMap::new();
        let amendments = self.motions.values().filter(|motion| proposed_charter(motion).is_some());
        for motion in amendments.filter(|motion| self.has_passed(motion)) {
            passed.entry(motion.statement().charter).or_default().push(motion.id());
        }
        passed.into_values().filter(|motions| motions.len() > 1).flatten().collect()
    }

    /// Drops the motions that a charter from before the lasting rules did not carry over. No vote
    /// can give them any effect.
    fn drop_lapsed_motions(&mut self) {
        let Some(first) = &self.first else { return };
        let mut kept = self.unlapsed_motions();
        // The founding votes arrive one by one, before anything else.
        kept.insert(founding_subject(first));
        self.motions.retain(|id, _| kept.contains(id));

        // Keep a resignation while its admission is in force. This must be the rule by which it was
        // accepted, or nodes would disagree for ever.
        let in_force = self.motions.values().filter(|motion| self.is_in_force(motion));
        let admitted_cards = in_force.filter_map(Motion::admitted);
        kept.extend(self.founders().iter().chain(admitted_cards).map(Card::resignation));
        self.votes.retain(|id, _| kept.contains(id));
    }

    /// Returns the amendments, and the other motions that no later charter has left behind.
    fn unlapsed_motions(&self) -> BTreeSet<MotionId> {
        // For each charter, the motions that its successor carried over, or `None` if none lapse.
        let mut carried_from: BTreeMap<CharterId, Option<BTreeSet<MotionId>>> = BTreeMap::new();
        for (index, charter) in self.chain.iter().enumerate() {
            let successor = self.chain.get(index + 1).filter(|next| !self.has_lasting_rules(next));
            let carried = successor.map(|next| next.statement().carried.iter().copied().collect());
            carried_from.insert(charter.id(), carried);
        }

        let mut unlapsed = BTreeSet::new();
        for motion in self.motions.values() {
            let Some(carried) = carried_from.get(&motion.statement().charter) else { continue };
            let is_carried = carried.as_ref().is_none_or(|carried| carried.contains(&motion.id()));
            if is_carried || proposed_charter(motion).is_some() || self.has(Flaw::CarryAll) {
                unlapsed.insert(motion.id());
            }
        }
        unlapsed
    }

    /// Returns the founders' cards, or none until the federation is founded.
    fn founders(&self) -> &[Card] {
        self.chain.first().map_or(&[], |first| &first.statement().founders)
    }

    /// Computes each agency's membership from the council's decisions.
    fn compute_members(&self) -> BTreeMap<AgencyId, Member> {
        let Some(charter) = self.charter() else { return BTreeMap::new() };
        let records_max = charter.statement().records_max;
        let agencies = self.prevailing().into_iter();
        agencies.filter_map(|(id, decided)| Some((id, decided.member(records_max)?))).collect()
    }

    /// Returns the prevailing decisions about each agency.
    fn prevailing(&self) -> BTreeMap<AgencyId, Prevailing<'_>> {
        let in_force: Vec<&Motion> =
            self.motions.values().filter(|motion| self.is_in_force(motion)).collect();
        prevailing(self.founders(), &in_force, |card| self.resigned_at(card).is_some())
    }

    /// Returns whether a decision about a member is in force.
    fn is_in_force(&self, motion: &Motion) -> bool {
        proposed_charter(motion).is_none() && self.has_passed(motion)
    }

    /// Returns the decisions in force that the council of `charter` made, including superseded
    /// ones.
    pub fn in_force(&self, charter: &Charter) -> Vec<MotionId> {
        let of = |motion: &&Motion| motion.statement().charter == charter.id();
        let holding = self.motions.values().filter(of).filter(|motion| self.is_in_force(motion));
        holding.map(Motion::id).collect()
    }

    /// Returns the decisions of the council of `charter` that are in force and not superseded. The
    /// next charter must carry these over to leave the membership unchanged.
    pub fn effective(&self, charter: &Charter) -> Vec<MotionId> {
        let agencies = self.prevailing();
        let lasting: BTreeSet<MotionId> =
            agencies.values().flat_map(Prevailing::decisions).collect();
        let mut ids = self.in_force(charter);
        ids.retain(|id| lasting.contains(id));
        ids
    }

    /// Returns the [effective](Self::effective) decisions that `next` does not list, because they
    /// passed after it was drafted. Without the lasting rules, they lapse if it takes effect.
    pub fn ended_by(&self, effective: &[MotionId], next: &Charter) -> Vec<&Motion> {
        let carried: BTreeSet<&MotionId> = next.statement().carried.iter().collect();
        let ends = effective.iter().filter(|id| !carried.contains(id));
        ends.filter_map(|id| self.motions.get(id)).collect()
    }
}

/// The side of a vote, as [`Vote::is_for`] returns it.
const FOR: bool = true;
const AGAINST: bool = false;

fn founding_subject(first: &Charter) -> MotionId {
    MotionId::founding(&first.id())
}

/// Returns the charter that a motion proposes, if any.
fn proposed_charter(motion: &Motion) -> Option<&Charter> {
    let Decision::Amend(charter) = &motion.statement().decision else { return None };
    Some(charter)
}
