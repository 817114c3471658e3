//! Signs and submits this seat's motions, votes and withdrawals.
//!
//! Invariants: success means that the node keeps every act. The seat never votes for a motion that
//! has closed, and supports an amendment only after a peer has confirmed that the node is current.

use std::time::Duration;

use dela_protocol::api::{NewMotion, NewVote, Voted};
use dela_protocol::federation::charter::Charter;
use dela_protocol::federation::decision::{Decision, Motion, MotionStatement, Vote};
use dela_protocol::federation::{Act, Federation, MotionState, Outcome, Progress};
use dela_protocol::id::MotionId;
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::{ADMISSIONS_PER_SEAT_MAX, MOTIONS_PER_SEAT_MAX};
use dela_protocol::time::Timestamp;

use super::impact::preview;
use super::{Council, CouncilError, charter_with_seat, find_by_prefix, report};
use crate::control::command::{Command, CommandRefused};

/// How long support for an amendment waits for a peer's confirmation after a start.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(20);

impl Council {
    /// Proposes a motion, and returns its state. If another seat has proposed the same admission,
    /// this is a vote for that motion.
    pub async fn move_motion(&self, new: NewMotion, now: Timestamp) -> Result<Voted, CouncilError> {
        if matches!(new, NewMotion::Amend { anyway: false, .. }) {
            self.ensure_current().await?;
        }
        let _turn = self.acting.lock().await;
        let (motion, acts) = self.sign_motion(new, now)?;
        self.take(&acts).await?;
        Ok(self.voted(Some(motion)))
    }

    /// Votes on a motion, or for the first charter.
    pub async fn vote(&self, new: NewVote, now: Timestamp) -> Result<Voted, CouncilError> {
        let federation = self.index.live_federation();
        let is_amendment =
            find(&federation, &new.motion).is_ok_and(|it| it.needed_of_next.is_some());
        if is_amendment && new.is_for && !new.anyway {
            self.ensure_current().await?;
        }
        let _turn = self.acting.lock().await;
        let (motion, act) = self.sign_vote(&new, now)?;
        self.take(&[act]).await?;
        Ok(self.voted(motion))
    }

    /// Withdraws an open motion of this seat, by voting against it.
    #[doc(hidden)]
    pub async fn withdraw(&self, motion: &str, now: Timestamp) -> Result<Voted, CouncilError> {
        let _turn = self.acting.lock().await;
        let (federation, key) = (self.index.live_federation(), self.council_key());
        let id = find(&federation, motion)?.motion.id();
        ensure_open(&federation, id)?;
        if !self.has_moved(&id) {
            return Err(refused(
                "only the seat that proposed a motion can withdraw it; vote against it instead",
            ));
        }
        self.take(&[Act::Vote(Vote::sign(&key, &federation.id(), id, false, now))]).await?;
        Ok(self.voted(Some(id)))
    }

    /// Returns whether this seat proposed a motion.
    #[doc(hidden)]
    pub fn has_moved(&self, motion: &MotionId) -> bool {
        let key = self.council_key().public();
        self.index.live_federation().motion(motion).is_some_and(|it| *it.motion.mover() == key)
    }

    /// Waits until a peer has confirmed the node's state. A node that was restored from a backup
    /// does not know which amendments its seat has supported since.
    async fn ensure_current(&self) -> Result<(), CouncilError> {
        let mut live = self.index.live();
        let confirmed =
            live.wait_for(|it| it.recovery.is_none() || it.council.members().count() < 2);
        if tokio::time::timeout(CONFIRMED_WITHIN, confirmed).await.is_ok() {
            return Ok(());
        }
        let reason = "the node has not synchronised with a peer since it started, so this seat may \
                      already have voted for another amendment";
        Err(CommandRefused::NotYet(reason.to_owned()).into())
    }

    /// Signs a motion. The acts have no effect until they are submitted.
    pub(super) fn sign_motion(
        &self,
        new: NewMotion,
        now: Timestamp,
    ) -> Result<(MotionId, Vec<Act>), CouncilError> {
        let (federation, key) = (self.index.live_federation(), self.council_key());
        let charter = charter_with_seat(&federation, &key)?;
        if matches!(new, NewMotion::Amend { anyway: false, .. }) {
            ensure_no_competing_vote(&federation, &key.public(), None)?;
        }
        let (decision, reason) = self.decision(&federation, charter, new, now)?;
        support(&federation, &open_motions(&federation), &key, decision, reason, now)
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
        let first = federation.first_charter().ok_or(CouncilError::Unknown)?;
        let secret = self.council_key();
        let sign = |id| Act::Vote(Vote::sign(&secret, &federation.id(), id, new.is_for, now));
        let key = secret.public();
        if new.motion == "charter" {
            if !new.is_for {
                return Err(CouncilError::OnlySigned);
            }
            first.seat(&key).ok_or(CouncilError::NoSeat)?;
            return Ok((None, sign(MotionId::founding(&first.id()))));
        }
        let state = find(&federation, &new.motion)?;
        let (id, next) = (state.motion.id(), proposed(state.motion));
        let seat =
            [state.council].into_iter().chain(next).find_map(|it| federation.seat_of(it, &key));
        let agency = seat.ok_or(CouncilError::NoSeat)?.agency;
        let mut supporters = state.seats_for.iter().chain(&state.next_for);
        if !new.is_for && supporters.any(|(seat, _)| seat.agency == agency) {
            return Err(CouncilError::VotedFor);
        }
        if new.is_for && state.progress != Progress::Passed {
            ensure_open(&federation, id)?;
            if let Some(next) = next.filter(|_| !new.anyway) {
                self.ensure_nothing_ends(&federation, state.council, next)?;
                ensure_no_competing_vote(&federation, &key, Some(id))?;
            }
        }
        Ok((Some(id), sign(id)))
    }

    /// Fails if an amendment would end decisions, at all nodes or at those of an earlier release.
    fn ensure_nothing_ends(
        &self,
        federation: &Federation,
        council: &Charter,
        next: &Charter,
    ) -> Result<(), CouncilError> {
        let ends = report::ends(federation, &federation.effective(council), next);
        let is_lasting = federation.has_lasting_rules(next);
        if ends.is_empty() || (is_lasting && self.index.outdated_members().is_empty()) {
            return Ok(());
        }
        let named: Vec<String> = ends.iter().map(|it| format!("{} {}", it.kind, it.name)).collect();
        let scope = if is_lasting { " (at nodes of release 0.2.0)" } else { "" };
        Err(CouncilError::Ends(named.join(", ") + scope))
    }

    /// Submits acts to the driver: all of them, or none if a motion would be dropped.
    pub(super) async fn take(&self, acts: &[Act]) -> Result<(), CouncilError> {
        preview(&self.index.live_federation(), acts)?;
        self.submit(acts.iter().map(Act::encode).collect()).await?;
        Ok(ensure_kept(&self.index.live_federation(), acts)?)
    }

    pub(super) async fn submit(&self, acts: Vec<Vec<u8>>) -> Result<(), CouncilError> {
        Ok(self.request(|reply| Command::Act { acts, reply }).await??)
    }
}

pub(super) fn refused(reason: impl Into<String>) -> CouncilError {
    CommandRefused::Refused(reason.into()).into()
}

pub(super) fn proposed(motion: &Motion) -> Option<&Charter> {
    let Decision::Amend(next) = &motion.statement().decision else { return None };
    Some(next)
}

pub(super) fn open_motions(federation: &Federation) -> Vec<&Motion> {
    let open = federation.motions().into_iter().filter(|it| it.progress == Progress::Open);
    open.map(|state| state.motion).collect()
}

/// Returns the motion that seats gather on among those for the same admission.
pub(super) fn same_admission<'a>(open: &[&'a Motion], decision: &Decision) -> Option<&'a Motion> {
    let Decision::Admit { card, generation } = decision else { return None };
    let is_same = |motion: &&Motion| {
        let Decision::Admit { card: other, generation: of } = &motion.statement().decision else {
            return false;
        };
        of == generation && other.has_same_details(card)
    };
    open.iter().copied().filter(is_same).max_by_key(|motion| motion.id())
}

/// Signs a seat's support for a decision: a motion, or a vote if the admission is already `open`.
pub(super) fn support(
    federation: &Federation,
    open: &[&Motion],
    key: &SecretKey,
    decision: Decision,
    reason: String,
    now: Timestamp,
) -> Result<(MotionId, Vec<Act>), CouncilError> {
    let vote = |id| Act::Vote(Vote::sign(key, &federation.id(), id, true, now));
    if let Some(motion) = same_admission(open, &decision) {
        let is_new = federation.signed_at(motion, &key.public(), true).is_none();
        return Ok((motion.id(), Vec::from_iter(is_new.then(|| vote(motion.id())))));
    }
    let charter = charter_with_seat(federation, key)?.id();
    let issued_at = federation.motion_time(decision.agency(), now);
    let statement = MotionStatement { charter, decision, reason, issued_at };
    let motion = Motion::sign(key, &federation.id(), &statement)?;
    let id = motion.id();
    // The motion counts as the mover's vote on the current council. A separate vote shows that its
    // seat on the new council agrees too.
    let second = proposed(&motion).and_then(|next| next.seat(&key.public())).map(|_| vote(id));
    Ok((id, [Act::Motion(motion)].into_iter().chain(second).collect()))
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

fn find<'a>(federation: &'a Federation, prefix: &str) -> Result<MotionState<'a>, CouncilError> {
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

fn ensure_no_competing_vote(
    federation: &Federation,
    key: &PublicKey,
    meant: Option<MotionId>,
) -> Result<(), CouncilError> {
    let other = federation.competing_amendment(key, meant);
    other.map_or(Ok(()), |other| Err(CouncilError::VotedOther(other.short())))
}
