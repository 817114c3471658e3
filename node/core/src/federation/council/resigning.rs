//! Resigning from the federation, which needs only the agency's own signature.
//!
//! Invariant: an agency with a council seat first proposes a charter without that seat, and the
//! proposal counts as its vote. The remaining seats can therefore still reach decisions, even if
//! the charter requires unanimity.

use dela_protocol::api::{NewMotion, NewResignation, Resignation};
use dela_protocol::federation::charter::Charter;
use dela_protocol::federation::decision::Vote;
use dela_protocol::federation::{Act, Federation, Member, Standing};
use dela_protocol::id::{AgencyId, MotionId};
use dela_protocol::time::Timestamp;

use super::impact::preview;
use super::{Council, CouncilError, report};

impl Council {
    /// Previews the agency's resignation.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`Self::resign`].
    pub fn foresee_resignation(
        &self,
        new: NewResignation,
        now: Timestamp,
    ) -> Result<Resignation, CouncilError> {
        let (amendment, acts) = self.sign_resignation(new, now)?;
        self.resigned(amendment, &acts)
    }

    /// Ends the agency's membership immediately, without a vote.
    ///
    /// # Errors
    ///
    /// Fails if the agency is not a member or is the only one, or if it holds the only seat and
    /// `anyway` is not set.
    pub async fn resign(
        &self,
        new: NewResignation,
        now: Timestamp,
    ) -> Result<Resignation, CouncilError> {
        let _turn = self.acting.lock().await;
        let (amendment, acts) = self.sign_resignation(new, now)?;
        let resigned = self.resigned(amendment, &acts)?;
        self.take(&acts).await?;
        Ok(resigned)
    }

    /// Signs the resignation. If the agency has a seat, first signs an amendment that removes it.
    fn sign_resignation(
        &self,
        new: NewResignation,
        now: Timestamp,
    ) -> Result<(Option<MotionId>, Vec<Act>), CouncilError> {
        let federation = self.index.live_federation();
        let own = self.index.own();
        let key = self.council_key();
        if federation.is_open() {
            return Err(CouncilError::Open);
        }

        let is_listed =
            |member: &&Member| matches!(member.standing, Standing::Member | Standing::Suspended);
        let member = federation.member(&own).filter(is_listed);
        let member =
            member.ok_or(CouncilError::NothingToLeave("this node's agency is not a member"))?;
        if !federation.members().any(|(id, member)| *id != own && is_listed(&member)) {
            return Err(CouncilError::NothingToLeave("the federation has no other members"));
        }
        if member.card.statement().council_key != key.public() {
            return Err(CouncilError::OtherKey);
        }

        let charter_with_own_seat =
            federation.charter().filter(|charter| charter.seat(&key.public()).is_some());
        let (amendment, mut acts) = match charter_with_own_seat {
            None => (None, Vec::new()),
            Some(charter) => match remaining_seats(&federation, charter, &own) {
                seats if seats.is_empty() && !new.anyway => return Err(CouncilError::LastSeat),
                seats if seats.is_empty() => (None, Vec::new()),
                seats => {
                    let (motion, acts) =
                        self.sign_motion(seat_amendment(seats, None, new.anyway, ""), now)?;
                    (Some(motion), acts)
                }
            },
        };

        // A resignation is the agency's own vote for a subject that is derived from its card.
        let subject = member.card.resignation();
        acts.push(Act::Vote(Vote::sign(&key, &federation.id(), subject, true, now)));
        Ok((amendment, acts))
    }

    /// Describes the result of a resignation, by applying its acts to a copy of the federation.
    fn resigned(
        &self,
        amendment: Option<MotionId>,
        acts: &[Act],
    ) -> Result<Resignation, CouncilError> {
        let federation = preview(&self.index.live_federation(), acts)?;
        Ok(Resignation {
            agency: self.index.own(),
            name: self.own_name(),
            datasets: self.datasets_of_own(),
            amendment: report::voted(&federation, amendment).motion,
        })
    }
}

/// Returns the ids of the other seated agencies that have not resigned.
fn remaining_seats(federation: &Federation, charter: &Charter, own: &AgencyId) -> Vec<String> {
    let stays = |agency: &AgencyId| {
        let member = federation.member(agency);
        agency != own && member.is_some_and(|one| one.standing != Standing::Resigned)
    };
    let seats = charter.statement().seats.iter().map(|seat| seat.agency);
    seats.filter(stays).map(|agency| agency.to_string()).collect()
}

/// Returns an amendment that leaves only these seats on the council, and may rename the federation.
pub(super) fn seat_amendment(
    seats: Vec<String>,
    name: Option<String>,
    anyway: bool,
    reason: &str,
) -> NewMotion {
    NewMotion::Amend {
        seats: Some(seats),
        name,
        purpose: None,
        admit: None,
        revoke: None,
        amend: None,
        anyway,
        guests_read: None,
        reason: reason.to_owned(),
    }
}
