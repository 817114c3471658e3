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
        self.describe_resignation(amendment, &acts)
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
        let resigned = self.describe_resignation(amendment, &acts)?;
        self.submit_all_or_none(&acts).await?;
        Ok(resigned)
    }

    /// Signs the resignation. If the agency has a seat, first signs an amendment that removes it.
    fn sign_resignation(
        &self,
        new: NewResignation,
        now: Timestamp,
    ) -> Result<(Option<MotionId>, Vec<Act>), CouncilError> {
        let federation = self.index.live_federation();
        let own_agency = self.index.own();
        let key = self.council_key();
        if federation.is_open() {
            return Err(CouncilError::Open);
        }

        let is_listed =
            |member: &Member| matches!(member.standing, Standing::Member | Standing::Suspended);
        let Some(member) = federation.member(&own_agency).filter(|member| is_listed(member)) else {
            return Err(CouncilError::NothingToLeave("this node's agency is not a member"));
        };
        let has_other_members =
            federation.members().any(|(id, other)| *id != own_agency && is_listed(other));
        if !has_other_members {
            return Err(CouncilError::NothingToLeave("the federation has no other members"));
        }
        if member.card.statement().council_key != key.public() {
            return Err(CouncilError::OtherKey);
        }

        let mut amendment = None;
        let mut acts = Vec::new();
        if let Some(charter) = federation.charter()
            && charter.seat(&key.public()).is_some()
        {
            let seats = remaining_seats(&federation, charter, &own_agency);
            if !seats.is_empty() {
                let (motion, signed) =
                    self.sign_motion(seat_amendment(seats, None, new.anyway, ""), now)?;
                amendment = Some(motion);
                acts = signed;
            } else if !new.anyway {
                return Err(CouncilError::LastSeat);
            }
        }

        // A resignation is the agency's own vote for a subject that is derived from its card.
        let subject = member.card.resignation();
        acts.push(Act::Vote(Vote::sign(&key, &federation.id(), subject, true, now)));
        Ok((amendment, acts))
    }

    /// Describes the result of a resignation, by applying its acts to a copy of the federation.
    fn describe_resignation(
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
        agency != own && member.is_some_and(|member| member.standing != Standing::Resigned)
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
