//! Previews the impact of a motion or vote, so that people can review it before they decide.
//!
//! Invariant: the preview applies the act to a copy of the federation's state and uses the same
//! tally as a real vote. Nothing that is signed for a preview leaves the node.

use dela_protocol::api::{Foresight, MotionKind, MotionView, NewMotion, NewVote, Voted};
use dela_protocol::federation::{Act, Federation, MotionState};
use dela_protocol::id::{AgencyId, MotionId};
use dela_protocol::time::Timestamp;

use super::{Council, CouncilError, report};
use crate::control::command::CommandRefused;
use crate::query::IndexError;

impl Council {
    /// Previews the state of a motion if this node's seat proposed it.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`Self::move_motion`].
    pub fn foresee_motion(&self, new: NewMotion, now: Timestamp) -> Result<Voted, CouncilError> {
        let (motion, acts) = self.sign_motion(new, now)?;
        self.foresee(Some(motion), &acts)
    }

    /// Previews the state of a motion after this vote.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`Self::vote`].
    pub fn foresee_vote(&self, new: &NewVote, now: Timestamp) -> Result<Voted, CouncilError> {
        let (motion, act) = self.sign_vote(new, now)?;
        let mut voted = self.foresee(motion, &[act])?;
        if !new.is_for
            && let Some(foresight) = voted.foresight.as_mut()
        {
            foresight.loses = None;
        }
        Ok(voted)
    }

    /// Returns the name of this node's agency.
    pub fn own_name(&self) -> String {
        self.keys().name()
    }

    /// Returns the number of its agency's datasets, or `None` while that is unknown.
    pub fn datasets_of_own(&self) -> Option<u64> {
        self.datasets_of(self.index.own())
    }

    /// Returns whether this node's key has a seat on the council.
    pub(crate) fn has_seat(&self) -> bool {
        super::charter_with_seat(&self.index.live_federation(), &self.council_key()).is_ok()
    }

    /// Returns how many motions wait for the vote of this node's agency.
    pub fn awaiting_own(&self) -> usize {
        let federation = self.index.live_federation();
        let own = self.index.own();
        let waits = |state: &MotionState<'_>| state.awaited.iter().any(|seat| seat.agency == own);
        federation.motions().iter().filter(|state| waits(state)).count()
    }

    fn foresee(&self, motion: Option<MotionId>, acts: &[Act]) -> Result<Voted, CouncilError> {
        let present = self.index.live_federation();
        let federation = preview(&present, acts)?;
        let voted = self.with_refused_name(report::voted(&federation, motion));
        let foresight = Foresight {
            datasets: voted.motion.as_ref().and_then(|motion| self.datasets_of(motion.agency?)),
            loses: voted.motion.as_ref().and_then(|motion| self.agency_at_risk(&present, motion)),
        };
        Ok(Voted { foresight: Some(foresight), ..voted })
    }

    /// Returns the number of an agency's datasets on this node, or `None` while that is unknown.
    fn datasets_of(&self, agency: AgencyId) -> Option<u64> {
        match self.index.agency(&agency) {
            Ok(agency) => Some(agency.datasets),
            Err(IndexError::NoAgency(_)) => Some(0),
            Err(_) => None,
        }
    }

    /// Returns the name of the agency that a motion would cost its membership, or this agency's
    /// name if it would lose its seat. Neither can undo that alone.
    fn agency_at_risk(&self, present: &Federation, motion: &MotionView) -> Option<String> {
        match (motion.kind, &motion.charter) {
            (MotionKind::Revoke, _) => Some(motion.name.clone()),
            (MotionKind::Amend, Some(next)) => {
                let own = self.index.own();
                let seats = &present.charter()?.statement().seats;
                let seat = seats.iter().find(|seat| seat.agency == own)?;
                let stays = next.seats.iter().any(|seat| seat.agency == own);
                (!stays).then(|| seat.name.clone())
            }
            _ => None,
        }
    }
}

/// Returns a copy of a federation's state with `acts` applied.
pub(super) fn preview(present: &Federation, acts: &[Act]) -> Result<Federation, CommandRefused> {
    let mut federation = present.clone();
    let encoded: Vec<Vec<u8>> = acts.iter().map(Act::encode).collect();
    federation.take(&encoded).map_err(|(_, error)| CommandRefused::Refused(error.to_string()))?;
    super::voting::ensure_kept(&federation, acts)?;
    Ok(federation)
}
