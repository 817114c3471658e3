//! Brings the agency's card and profile up to date when its details change.
//!
//! Invariant: the member list and the charter change only by the council's motions. The node makes
//! them itself only if its agency has the council's only seat, so that they need no other vote.

use dela_protocol::api::NewMotion;
use dela_protocol::federation::Standing;
use dela_protocol::federation::card::Card;
use dela_protocol::record::Statement;
use dela_protocol::time::Timestamp;

use super::resigning::seat_amendment;
use super::{CardTexts, Council, CouncilError};
use crate::control::command::Command;
use crate::query::Index;

/// The public reason of the motions. It has both languages, because it is signed once.
pub(super) const REASON: &str = "Nya uppgifter om organisationen / Updated agency details"; // typos: svenska

impl Council {
    /// Returns whether the member list shows other details than the agency has now.
    pub fn has_outdated_card(&self) -> bool {
        let federation = self.index.live_federation();
        let Some(member) = federation.member(&self.index.own()) else { return false };
        let listed = member.card.statement();
        let keys = self.keys();
        let number = keys.card.organisation_number.as_deref().unwrap_or_default();
        let domain = keys.card.domain.as_deref().unwrap_or_default();

        let has_changed = listed.name != keys.name()
            || listed.council_key != keys.council.public()
            || listed.organisation_number != number
            || listed.domain != domain;
        member.standing == Standing::Member && has_changed
    }

    /// Returns whether the member list has a council key that this node lacks.
    pub(crate) fn has_unlisted_key(&self) -> bool {
        let federation = self.index.live_federation();
        federation.member(&self.index.own()).is_some_and(|member| {
            member.standing == Standing::Member
                && member.card.statement().council_key != self.council_key().public()
        })
    }

    pub(in crate::federation) const fn index(&self) -> &Index {
        &self.index
    }

    /// Sets the details for the cards that are signed from now on. Returns a new application if
    /// they have changed while the agency is waiting to be admitted.
    pub(in crate::federation) fn set_card(
        &self,
        texts: CardTexts,
        now: Timestamp,
    ) -> Result<Option<Card>, CouncilError> {
        let federation = self.index.live_federation();
        let mut keys = self.keys();
        let is_unchanged = keys.card == texts;
        keys.card = texts;
        let is_applicant = !federation.is_open() && federation.member(&self.index.own()).is_none();
        if is_unchanged || !is_applicant {
            return Ok(None);
        }
        Ok(Some(keys.card(federation.id(), now)?))
    }

    /// Publishes the agency's profile, and returns whether the node was able to.
    pub(in crate::federation) async fn publish_profile(&self, profile: Statement) -> bool {
        let statements = vec![profile];
        matches!(self.request(|reply| Command::Publish { statements, reply }).await, Ok(Ok(_)))
    }

    /// Updates the agency's entry in the member list and its seat, if it has the only seat. A
    /// federation that is named after the agency follows its name.
    pub(in crate::federation) async fn renew_card(
        &self,
        now: Timestamp,
    ) -> Result<(), CouncilError> {
        let federation = self.index.live_federation();
        let own_agency = self.index.own();
        let (Some(charter), Some(member)) = (federation.charter(), federation.member(&own_agency))
        else {
            return Ok(());
        };
        let charter = charter.statement();
        let [seat] = charter.seats.as_slice() else { return Ok(()) };

        // A node that is still recovering may not know the council's latest decisions.
        let is_current = self.index.driver_status().recovery.is_none();
        if seat.agency != own_agency || member.standing != Standing::Member || !is_current {
            return Ok(());
        }

        if self.has_outdated_card() {
            let to_found = false;
            let card = Some(self.card(to_found, now)?);
            let admit = NewMotion::Admit { agency: None, card, reason: REASON.to_owned() };
            self.move_motion(admit, now).await?;
        }

        let name = self.own_name();
        if seat.name != name {
            // A federation that is named after the agency follows its name.
            let federation_name = (charter.name == seat.name).then_some(name);
            let is_forced = false;
            let amend =
                seat_amendment(vec![own_agency.to_string()], federation_name, is_forced, REASON);
            self.move_motion(amend, now).await?;
        }
        Ok(())
    }
}
