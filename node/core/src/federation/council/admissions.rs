//! Supports many applicants in one action, with ordinary motions and votes.
//!
//! Invariant: only first admissions are made here. A former member or a new card needs a motion of
//! its own.

use std::collections::BTreeMap;

use dela_catalogue::vocabulary::names;
use dela_protocol::api::{Admissions, NewAdmissions};
use dela_protocol::federation::card::Card;
use dela_protocol::federation::decision::Decision;
use dela_protocol::federation::{Act, Federation, Standing};
use dela_protocol::id::{AgencyId, MotionId};
use dela_protocol::limits::APPLICATIONS_MAX;
use dela_protocol::time::Timestamp;
use futures::StreamExt as _;

use super::impact::preview;
use super::voting::{refused, support};
use super::{Council, CouncilError, charter_with_seat, find_by_prefix, report};
use crate::tasks::spawn_blocking;

/// The most domains that are checked at once. Each takes a thread for up to half a minute.
pub(super) const DOMAIN_CHECKS_MAX: usize = 16;

/// Returns the name and the organisation number on a card, without case and punctuation.
pub(super) fn identity_marks(card: &Card) -> impl Iterator<Item = String> {
    let statement = card.statement();
    [&statement.name, &statement.organisation_number]
        .into_iter()
        .map(|text| names::fold(text))
        .filter(|text| !text.is_empty())
}

/// Finds the agencies that some ids or id prefixes mean. Returns the applicants among them, and adds
/// the members to `members`.
fn find_named_applicants(
    federation: &Federation,
    applicants: &BTreeMap<AgencyId, Card>,
    texts: &[String],
    members: &mut Vec<AgencyId>,
) -> Result<Vec<AgencyId>, CouncilError> {
    let candidates: Vec<AgencyId> =
        applicants.keys().chain(federation.members().map(|(id, _)| id)).copied().collect();

    let mut named = Vec::new();
    for text in texts {
        let agency = match text.parse::<AgencyId>() {
            Ok(id) if candidates.contains(&id) => id,
            _ => find_by_prefix("applicant", text, candidates.clone())?,
        };
        match federation.member(&agency) {
            None => named.push(agency),
            Some(member) if member.standing == Standing::Member => members.push(agency),
            Some(member) => {
                let name = member.card.statement().name.clone();
                return Err(CouncilError::SoAlready(
                    name,
                    "a suspended or former member: admit it on its own",
                ));
            }
        }
    }
    Ok(named)
}

impl Council {
    /// Proposes or votes for the admission of each applicant. With `dry_run`, nothing is submitted.
    #[doc(hidden)]
    pub async fn admit(
        &self,
        new: NewAdmissions,
        dry_run: bool,
        now: Timestamp,
    ) -> Result<Admissions, CouncilError> {
        if !dry_run && self.has_open_admissions() {
            self.ensure_has_acts().await?;
        }

        let _turn = self.acting.lock().await;
        let council = self.clone();
        let (result, acts) =
            spawn_blocking(move || council.prepare_admissions(&new, now)).await??;

        if !dry_run {
            self.submit_all_or_none(&acts).await?;
        }
        Ok(result)
    }

    fn has_open_admissions(&self) -> bool {
        self.index.live_federation().open_motions().any(|motion| motion.admitted().is_some())
    }

    /// Signs the acts that support the applicants, and previews their result. Nothing is submitted.
    fn prepare_admissions(
        &self,
        new: &NewAdmissions,
        now: Timestamp,
    ) -> Result<(Admissions, Vec<Act>), CouncilError> {
        let federation = self.index.live_federation();
        let mut result = Admissions::default();
        let cards = self.select_applicants(&federation, new, &mut result)?;
        let (motion_ids, acts) = self.sign_admissions(&federation, cards, &new.reason, now)?;

        let after = preview(&federation, &acts)?;
        let states: Vec<_> = motion_ids.iter().filter_map(|id| after.motion(id)).collect();
        result.motions = report::motions(&after, &states);
        result.motions.sort_by(|motion, other| motion.name.cmp(&other.name));
        Ok((result, acts))
    }

    /// Checks the domains of these applicants or members. One without a valid domain is skipped.
    #[doc(hidden)]
    pub async fn check_domains(&self, agencies: Vec<String>, now: Timestamp) {
        let checks = futures::stream::iter(agencies).map(|agency| {
            let council = self.clone();
            spawn_blocking(move || council.check_domain(&agency, now))
        });
        checks.buffer_unordered(DOMAIN_CHECKS_MAX).count().await;
    }

    /// Returns the cards of the agencies that have applied or are proposed, and were never members.
    pub(super) fn applicants(&self, federation: &Federation) -> BTreeMap<AgencyId, Card> {
        let applications = self.index.applications();
        let proposed = federation.open_motions().filter_map(|motion| motion.admitted());
        let cards = proposed.chain(applications.iter().map(|(card, _)| card));
        cards
            .filter(|card| federation.member(&card.id()).is_none())
            .map(|card| (card.id(), card.clone()))
            .collect()
    }

    /// Returns the applicants that the council has refused or voted down, or this seat opposes.
    pub(super) fn opposed(&self, federation: &Federation) -> Vec<AgencyId> {
        let key = self.council_key().public();
        let mut opposed = Vec::new();
        for state in federation.motions() {
            let has_voted_for = federation.signed_at(state.motion, &key, true).is_some();
            let has_voted_against = federation.signed_at(state.motion, &key, false).is_some();

            if let Some(card) = state.motion.admitted() {
                let possible_votes =
                    state.council.statement().seats.len() - state.seats_against.len();
                let is_voted_down = possible_votes < state.needed;
                if has_voted_against || is_voted_down {
                    opposed.push(card.id());
                }
            } else {
                // A refusal counts once it has passed, and earlier for a seat that supports it.
                let has_passed = state.seats_for.len() >= state.needed;
                if has_passed || (has_voted_for && !has_voted_against) {
                    opposed.extend(federation.refused_by(&state.motion.statement().decision));
                }
            }
        }
        opposed
    }

    /// Returns each applicant that has the name or the number of a member, a former member or another
    /// waiting applicant, with that agency.
    pub(super) fn duplicates(&self, federation: &Federation) -> BTreeMap<AgencyId, AgencyId> {
        let applicants = self.applicants(federation);
        let opposed = self.opposed(federation);
        let waiting = applicants.values().filter(|card| !opposed.contains(&card.id()));

        let mut agencies_by_mark: BTreeMap<String, Vec<AgencyId>> = BTreeMap::new();
        for card in federation.members().map(|(_, member)| &member.card).chain(waiting) {
            for mark in identity_marks(card) {
                agencies_by_mark.entry(mark).or_default().push(card.id());
            }
        }

        let duplicate_of = |card: &Card| {
            let mut with_same_mark =
                identity_marks(card).filter_map(|mark| agencies_by_mark.get(&mark)).flatten();
            with_same_mark.find(|id| **id != card.id()).copied()
        };
        applicants.values().filter_map(|card| Some((card.id(), duplicate_of(card)?))).collect()
    }

    /// Returns the applicants that a seat could mistake for another agency.
    #[doc(hidden)]
    pub fn duplicate_applicants(&self) -> Vec<AgencyId> {
        self.duplicates(&self.index.live_federation()).into_keys().collect()
    }

    /// Returns the cards of the applicants to admit. Adds existing members and suspected duplicates
    /// to `result`.
    fn select_applicants(
        &self,
        federation: &Federation,
        new: &NewAdmissions,
        result: &mut Admissions,
    ) -> Result<Vec<Card>, CouncilError> {
        charter_with_seat(federation, &self.council_key())?;
        if new.agencies.len() > APPLICATIONS_MAX || (new.agencies.is_empty() && !new.all) {
            return Err(refused(format!("name 1 to {APPLICATIONS_MAX} applicants, or set `all`")));
        }

        let mut applicants = self.applicants(federation);
        let named =
            find_named_applicants(federation, &applicants, &new.agencies, &mut result.members)?;

        // An opposed applicant, or a suspected duplicate, is admitted only if it is named.
        let opposed = self.opposed(federation);
        applicants.retain(|id, _| named.contains(id) || (new.all && !opposed.contains(id)));
        for (agency, other) in self.duplicates(federation) {
            let Some(card) = applicants.get(&agency) else { continue };
            let mut warning = format!(
                "{} ({}) has the same name or organisation number as {}",
                card.statement().name,
                agency.short(),
                other.short()
            );
            if !named.contains(&agency) {
                warning.push_str(
                    ", and is held back; ask the agency for its id, and admit it by that",
                );
                applicants.remove(&agency);
                result.held_back.push(agency);
            }
            result.warnings.push(warning);
        }
        Ok(applicants.into_values().collect())
    }

    pub(super) fn sign_admissions(
        &self,
        federation: &Federation,
        cards: Vec<Card>,
        reason: &str,
        now: Timestamp,
    ) -> Result<(Vec<MotionId>, Vec<Act>), CouncilError> {
        let key = self.council_key();
        let mut ids = Vec::new();
        let mut acts = Vec::new();
        for card in cards {
            let decision = Decision::Admit { card, generation: 1 };
            let (id, signed) = support(federation, &key, decision, reason.to_owned(), now)?;
            ids.push(id);
            acts.extend(signed);
        }
        Ok((ids, acts))
    }
}
