//! Signs and submits this seat's motions, votes and withdrawals.
//!
//! Invariants: success means that the node keeps every act. The seat never votes for a motion that
//! has closed, and votes in favour only after the node has fetched the council's acts from a peer.

use std::time::Duration;

use dela_protocol::api::{NewMotion, NewVote, Voted};
use dela_protocol::federation::charter::Charter;
use dela_protocol::federation::decision::{Decision, Motion, Vote};
use dela_protocol::federation::{
    Act, Federation, MotionState, Objection, Outcome, Progress, ProposalError,
};
use dela_protocol::id::{AgencyId, MotionId};
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::{ADMISSIONS_PER_SEAT_MAX, MOTIONS_PER_SEAT_MAX};
use dela_protocol::time::Timestamp;

use super::impact::preview;
use super::{Council, CouncilError, charter_with_seat, find_by_prefix, report};
use crate::control::command::{Command, CommandRefused};

/// How long a vote waits for the node to synchronise with a peer.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(20);

impl Council {
    /// Proposes a motion, and returns its state. If another seat has proposed the same thing,
    /// this is a vote for that motion.
    pub async fn move_motion(&self, new: NewMotion, now: Timestamp) -> Result<Voted, CouncilError> {
        if matches!(new, NewMotion::Amend { anyway: false, .. }) {
            self.ensure_current().await?;
        }
        if self.may_lack_acts() {
            // A motion that another seat has made becomes a vote, and it may have closed since.
            let (_, trial_acts) = self.sign_motion(new.clone(), now)?;
            if let [Act::Vote(_)] = trial_acts[..] {
                self.ensure_has_acts().await?;
            }
        }

        let _turn = self.acting.lock().await;
        let (motion, acts) = self.sign_motion(new, now)?;
        self.submit_all_or_none(&acts).await?;
        Ok(self.voted(Some(motion)))
    }

    /// Votes on a motion, or for the first charter.
    pub async fn vote(&self, new: NewVote, now: Timestamp) -> Result<Voted, CouncilError> {
        let federation = self.index.live_federation();
        let is_amendment =
            find_motion(&federation, &new.motion).is_ok_and(|state| state.needed_of_next.is_some());
        if new.is_for && !new.anyway && find_motion(&federation, &new.motion).is_ok() {
            // The vote is signed on trial first, because an invalid one is refused without a peer.
            self.sign_vote(&new, now)?;
            if is_amendment {
                self.ensure_current().await?;
            } else {
                self.ensure_has_acts().await?;
            }
        }
        let _turn = self.acting.lock().await;
        let (motion, act) = self.sign_vote(&new, now)?;
        self.submit_all_or_none(&[act]).await?;
        Ok(self.voted(motion))
    }

    /// Withdraws an open motion of this seat, by voting against it.
    #[doc(hidden)]
    pub async fn withdraw(&self, motion: &str, now: Timestamp) -> Result<Voted, CouncilError> {
        let _turn = self.acting.lock().await;
        let federation = self.index.live_federation();
        let key = self.council_key();
        let id = find_motion(&federation, motion)?.motion.id();
        ensure_open(&federation, id)?;
        if !self.has_moved(&id) {
            return Err(refused(
                "only the seat that proposed a motion can withdraw it; vote against it instead",
            ));
        }
        self.submit_all_or_none(&[Act::Vote(Vote::sign(&key, &federation.id(), id, false, now))])
            .await?;
        Ok(self.voted(Some(id)))
    }

    /// Returns whether this seat proposed a motion.
    #[doc(hidden)]
    pub fn has_moved(&self, motion: &MotionId) -> bool {
        let key = self.council_key().public();
        self.index
            .live_federation()
            .motion(motion)
            .is_some_and(|state| *state.motion.mover() == key)
    }

    /// Waits until a peer has confirmed the node's state. A node that was restored from a backup
    /// does not know which amendments its seat has supported since.
    async fn ensure_current(&self) -> Result<(), CouncilError> {
        let mut live = self.index.live();
        let confirmed = live
            .wait_for(|status| status.recovery.is_none() || status.council.members().count() < 2);
        if tokio::time::timeout(CONFIRMED_WITHIN, confirmed).await.is_ok() {
            return self.ensure_has_acts().await;
        }
        let reason = "the node has not synchronised with a peer since it started, so this seat may \
                      already have voted for another amendment";
        Err(CommandRefused::NotYet(reason.to_owned()).into())
    }

    /// Returns whether other seats may have decided something that this node has not fetched.
    pub(super) fn may_lack_acts(&self) -> bool {
        let federation = self.index.live_federation();
        let mut seats =
            federation.charter().into_iter().flat_map(|charter| &charter.statement().seats);
        seats.any(|seat| seat.agency != self.index.own()) && *self.index.lacks_acts().borrow()
    }

    /// Waits until the node has fetched the council's acts from a peer.
    pub(super) async fn wait_for_acts(&self) {
        if self.may_lack_acts() {
            // The index holds the sender, so this cannot fail.
            self.index.lacks_acts().subscribe().wait_for(|lacks| !lacks).await.ok();
        }
    }

    pub(super) async fn ensure_has_acts(&self) -> Result<(), CouncilError> {
        let reason = "the node has not reached another member, so the motion may have closed; vote \
                      again when `dela peers` shows a connection";
        let waited = tokio::time::timeout(CONFIRMED_WITHIN, self.wait_for_acts()).await;
        waited.map_err(|_| CommandRefused::NotYet(reason.to_owned()).into())
    }

    /// Signs a motion. The acts have no effect until they are submitted.
    pub(super) fn sign_motion(
        &self,
        new: NewMotion,
        now: Timestamp,
    ) -> Result<(MotionId, Vec<Act>), CouncilError> {
        let federation = self.index.live_federation();
        let key = self.council_key();
        let charter = charter_with_seat(&federation, &key)?;
        let is_forced = matches!(new, NewMotion::Amend { anyway: true, .. });
        let (decision, reason) = self.decision(&federation, charter, new, now)?;
        if !dela_tables::identity_numbers(&reason).is_empty() {
            return Err(refused(
                "the public statement contains a personal identity number; remove it",
            ));
        }

        if let Decision::Amend(next) = &decision {
            self.ensure_seats_can_vote(&federation, next)?;
            let equal_motion = federation.equal_motion(&key.public(), &decision);
            if !is_forced && let Some(next) = equal_motion.and_then(proposed_charter) {
                self.ensure_nothing_ends(&federation, charter, next)?;
            }
            let competing =
                federation.competing_amendment(&key.public(), equal_motion.map(Motion::id));
            if !is_forced && let Some(other) = competing {
                return Err(CouncilError::VotedOther(other.short()));
            }
        }
        support(&federation, &key, decision, reason, now)
    }

    /// Fails if a charter would give a new seat to an agency whose listed council key is lost.
    fn ensure_seats_can_vote(
        &self,
        federation: &Federation,
        next: &Charter,
    ) -> Result<(), CouncilError> {
        let is_seated = |key| {
            federation.charter().is_some_and(|charter| federation.seat_of(charter, key).is_some())
        };
        let mut new_seats = next.statement().seats.iter().filter(|seat| !is_seated(&seat.key));
        match new_seats.find(|seat| self.index.has_lost_key(seat)) {
            None => Ok(()),
            Some(seat) => Err(refused(format!(
                "{} has new keys, and could not vote with the council key that this charter names; \
                 run `dela federation card` at its node, pass the result to `dela federation admit \
                 --card FILE`, and then propose the amendment again",
                seat.name
            ))),
        }
    }

    /// Signs a vote, and returns it with its motion, which is `None` for the first charter.
    pub(super) fn sign_vote(
        &self,
        new: &NewVote,
        now: Timestamp,
    ) -> Result<(Option<MotionId>, Act), CouncilError> {
        let federation = self.index.live_federation();
        if federation.is_open() {
            return Err(CouncilError::Open);
        }

        let first_charter = federation.first_charter().ok_or(CouncilError::Unknown)?;
        let secret = self.council_key();
        let sign = |id| Act::Vote(Vote::sign(&secret, &federation.id(), id, new.is_for, now));
        let key = secret.public();

        if new.motion == "charter" {
            if !new.is_for {
                return Err(CouncilError::OnlySigned);
            }
            first_charter.seat(&key).ok_or(CouncilError::NoSeat)?;
            return Ok((None, sign(MotionId::founding(&first_charter.id()))));
        }

        let state = find_motion(&federation, &new.motion)?;
        let id = state.motion.id();
        let agency = voting_agency(&federation, &state, &key).ok_or(CouncilError::NoSeat)?;
        let mut supporters = state.seats_for.iter().chain(&state.next_for);
        if !new.is_for && supporters.any(|(seat, _)| seat.agency == agency) {
            return Err(CouncilError::VotedFor);
        }

        if new.is_for && state.progress != Progress::Passed {
            ensure_open(&federation, id)?;
            if !new.anyway {
                self.ensure_safe_to_support(&federation, &state, &key)?;
            }
        }
        Ok((Some(id), sign(id)))
    }

    /// Makes the checks of a vote in favour that a person can override.
    fn ensure_safe_to_support(
        &self,
        federation: &Federation,
        state: &MotionState<'_>,
        key: &PublicKey,
    ) -> Result<(), CouncilError> {
        if let Some(next) = proposed_charter(state.motion) {
            self.ensure_nothing_ends(federation, state.council, next)?;
            self.ensure_seats_can_vote(federation, next)?;
        }
        match federation.objection(key, state.motion) {
            Some(objection) => Err(objection_error(objection)),
            None => Ok(()),
        }
    }

    /// Fails if an amendment would end decisions, at all nodes or at those of an earlier release.
    fn ensure_nothing_ends(
        &self,
        federation: &Federation,
        council: &Charter,
        next: &Charter,
    ) -> Result<(), CouncilError> {
        let ends = report::decisions_ended_by(federation, &federation.effective(council), next);
        let is_lasting = federation.has_lasting_rules(next);
        if ends.is_empty() || (is_lasting && self.index.outdated_members().is_empty()) {
            return Ok(());
        }

        let named: Vec<String> =
            ends.iter().map(|ended| format!("{} {}", ended.kind, ended.name)).collect();
        let scope = if is_lasting { " (at nodes of release 0.2.0)" } else { "" };
        Err(CouncilError::Ends(named.join(", ") + scope))
    }

    /// Submits acts to the driver: all of them, or none if a motion would be dropped.
    pub(super) async fn submit_all_or_none(&self, acts: &[Act]) -> Result<(), CouncilError> {
        let after = preview(&self.index.live_federation(), acts)?;
        // A renewal travels with the deciding vote, so that no node drops records in between. If
        // it cannot be signed, the upkeep tries again and reports that.
        let renewals = self.due_renewals(&after).unwrap_or_default();
        self.submit(acts.iter().chain(&renewals).map(Act::encode).collect()).await?;
        Ok(ensure_kept(&self.index.live_federation(), acts)?)
    }

    pub(super) async fn submit(&self, acts: Vec<Vec<u8>>) -> Result<(), CouncilError> {
        Ok(self.request(|reply| Command::Act { acts, reply }).await??)
    }
}

pub(super) fn refused(reason: impl Into<String>) -> CouncilError {
    CommandRefused::Refused(reason.into()).into()
}

pub(super) fn proposed_charter(motion: &Motion) -> Option<&Charter> {
    let Decision::Amend(next) = &motion.statement().decision else { return None };
    Some(next)
}

/// Returns the agency whose seat votes on a motion with this key. The seats of a proposed charter vote
/// on the amendment too.
fn voting_agency(
    federation: &Federation,
    state: &MotionState<'_>,
    key: &PublicKey,
) -> Option<AgencyId> {
    let mut charters = [state.council].into_iter().chain(proposed_charter(state.motion));
    charters.find_map(|charter| federation.seat_of(charter, key)).map(|seat| seat.agency)
}

pub(super) fn not_proposed(error: ProposalError) -> CouncilError {
    match error {
        ProposalError::Invalid(error) => error.into(),
        other => refused(other.to_string()),
    }
}

/// Signs a seat's support for a decision: a motion, or a vote if the same one is already open.
pub(super) fn support(
    federation: &Federation,
    key: &SecretKey,
    decision: Decision,
    mut reason: String,
    now: Timestamp,
) -> Result<(MotionId, Vec<Act>), CouncilError> {
    let vote = |id| Act::Vote(Vote::sign(key, &federation.id(), id, true, now));
    charter_with_seat(federation, key)?;
    let decision = federation.ranked(&key.public(), decision);
    if let Some(motion) = federation.equal_motion(&key.public(), &decision) {
        let has_voted = federation.signed_at(motion, &key.public(), true).is_some();
        let acts = if has_voted { Vec::new() } else { vec![vote(motion.id())] };
        return Ok((motion.id(), acts));
    }

    // An admission in the member's current generation only changes its details.
    if let Decision::Admit { card, generation } = &decision
        && reason.is_empty()
        && federation.member(&card.id()).is_some_and(|member| member.generation == *generation)
    {
        super::own_card::REASON.clone_into(&mut reason);
    }

    let motion = federation.propose(key, decision, reason, now).map_err(not_proposed)?;
    let id = motion.id();
    // The motion counts as the mover's vote on the current council. A separate vote shows that its
    // seat on the new council agrees too.
    let has_next_seat =
        proposed_charter(&motion).is_some_and(|next| next.seat(&key.public()).is_some());
    let mut acts = vec![Act::Motion(motion)];
    if has_next_seat {
        acts.push(vote(id));
    }
    Ok((id, acts))
}

/// Fails if a federation that was given these acts lacks one of their motions.
pub(super) fn ensure_kept(federation: &Federation, acts: &[Act]) -> Result<(), CommandRefused> {
    let dropped = acts.iter().find_map(|act| match act {
        Act::Motion(motion) if federation.outcome(&motion.id()).is_none() => Some(motion),
        _ => None,
    });
    let Some(motion) = dropped else { return Ok(()) };
    let is_current = federation.charter().map(Charter::id) == Some(motion.statement().charter);
    Err(CommandRefused::Refused(if is_current {
        format!(
            "a seat can have at most {ADMISSIONS_PER_SEAT_MAX} open admissions and \
             {MOTIONS_PER_SEAT_MAX} other open motions; wait for the other seats' votes, or use \
             `dela federation withdraw MOTION`"
        )
    } else {
        "the charter has just changed; propose the motion again".to_owned()
    }))
}

fn find_motion<'a>(
    federation: &'a Federation,
    prefix: &str,
) -> Result<MotionState<'a>, CouncilError> {
    let ids = federation.motions().iter().map(|state| state.motion.id()).collect();
    federation.motion(&find_by_prefix("motion", prefix, ids)?).ok_or(CouncilError::NoSeat)
}

fn ensure_open(federation: &Federation, motion: MotionId) -> Result<(), CouncilError> {
    match federation.outcome(&motion).filter(|outcome| *outcome != Outcome::Open) {
        Some(outcome) => {
            Err(CouncilError::SoAlready(format!("motion {}", motion.short()), outcome.name()))
        }
        None => Ok(()),
    }
}

fn objection_error(objection: Objection) -> CouncilError {
    match objection {
        Objection::Competing(other) => CouncilError::VotedOther(other.short()),
        Objection::Opposed => refused(
            "this seat has voted against the amendment, and other seats may have relied on that; \
             ask its proposer to withdraw it and propose it again",
        ),
        Objection::OutOfOrder(other) => refused(format!(
            "this motion and the motion {} were written without knowledge of each other, so the \
             older could undo the newer; propose the decision again from this node",
            other.short()
        )),
        Objection::TwoDecisions => refused(
            "this motion would change the agency's details, and also readmit it or reset its \
             quota; propose the decision that you mean from this node, or use --force",
        ),
        _ => refused("the motion has closed"),
    }
}
