//! Writes a seat's motion so that it prevails over the earlier ones, and changes nothing else.
//!
//! Every release ranks decisions by generation and severity, and then by id. A motion that must not
//! start a generation, such as a member's new card, is therefore signed with successive times until
//! its id is the highest.
//!
//! Invariant: only a first admission or a readmission starts a generation.

use core::time::Duration;

use super::card::Card;
use super::decision::{Decision, DecisionError, Motion, MotionStatement};
use super::flaw::RuleFlaw;
use super::prevailing::{Severity, ending};
use super::{Federation, Member, Standing};
use crate::id::{AgencyId, MotionId, first_eight};
use crate::key::{PublicKey, SecretKey};
use crate::limits::CLOCK_SKEW_MAX;
use crate::time::Timestamp;

/// The most times that are tried for one motion, a millisecond apart. This takes a few seconds.
const TIMES_MAX: u64 = 1 << 16;

/// The number of sufficient ids from which the lowest is chosen, to leave room for later motions.
const CANDIDATES: usize = 12;

/// Why a motion could not be written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ProposalError {
    /// No charter is in force.
    #[error("the federation is not founded yet")]
    NotFounded,
    /// The motion is invalid.
    #[error(transparent)]
    Invalid(#[from] DecisionError),
    /// No sufficient id was found.
    #[error(
        "the motion could not be made to prevail over an earlier one about the agency; try again \
         in two minutes, or suspend and readmit the agency first"
    )]
    Outranked,
}

/// Returns the earliest time after all these motions, except those that are dated in the future.
fn time_after_rivals(rivals: &[&Motion], now: Timestamp) -> Timestamp {
    let times = rivals.iter().map(|rival| rival.statement().issued_at);
    let latest = times.filter(|time| *time < now.after(CLOCK_SKEW_MAX)).max();
    latest.map_or_default(|time| time.after(Duration::from_millis(1)))
}

impl Federation {
    /// Returns a decision with the generation or serial number that the seat of `key` must give it.
    #[doc(hidden)]
    pub fn ranked(&self, key: &PublicKey, mut decision: Decision) -> Decision {
        let Some(agency) = decision.agency() else { return decision };
        let rivals = self.rivals_of(key, agency);
        let severity = ending(&decision).map(|(_, severity)| severity);
        match &mut decision {
            Decision::Admit { card, generation } => {
                *generation = self.admission_generation(card, &rivals);
            }
            Decision::Suspend { generation, .. } | Decision::Revoke { generation, .. } => {
                *generation = severity
                    .map_or(0, |severity| self.expulsion_generation(agency, severity, &rivals));
            }
            Decision::Quota { generation, serial, .. } => {
                *generation = self.member(&agency).map_or(0, |member| member.generation);
                *serial = self.next_serial(key, agency);
            }
            Decision::Amend(_) => {}
        }
        decision
    }

    /// Signs a motion for a [ranked](Self::ranked) decision.
    #[doc(hidden)]
    pub fn propose(
        &self,
        key: &SecretKey,
        decision: Decision,
        reason: String,
        now: Timestamp,
    ) -> Result<Motion, ProposalError> {
        let charter = self.charter().ok_or(ProposalError::NotFounded)?.id();
        let public = key.public();
        let rivals = decision.agency().map_or_default(|agency| self.rivals_of(&public, agency));
        let issued_at =
            time_after_rivals(&rivals, now).max(self.motion_time(decision.agency(), now));

        // Between some decisions the greater id wins. One seat must not be able to use up the ids with
        // a motion that nobody supports.
        let must_outrank = |rival: &&Motion| {
            is_decided_by_id(&rival.statement().decision, &decision)
                && (self.is_bound_by(&public, rival) || leaves_room(rival.id()))
        };
        let id_to_beat = rivals.into_iter().filter(must_outrank).map(Motion::id).max();

        let mut statement = MotionStatement { charter, decision, reason, issued_at };
        statement.issued_at = self
            .find_time_for_id(key, &mut statement, id_to_beat)
            .ok_or(ProposalError::Outranked)?;
        Ok(Motion::sign(key, &self.id, &statement)?)
    }

    /// Tries successive milliseconds as a statement's time, which changes its id. Returns one whose id is
    /// slightly above `id_to_beat`, or else one whose id leaves room for later motions.
    fn find_time_for_id(
        &self,
        key: &SecretKey,
        statement: &mut MotionStatement,
        id_to_beat: Option<MotionId>,
    ) -> Option<Timestamp> {
        let earliest = statement.issued_at;
        let mut attempts = (0..TIMES_MAX).map(|millis| {
            statement.issued_at = earliest.after(Duration::from_millis(millis));
            let id = MotionId::of(&Motion::signed_bytes(key, &self.id, statement));
            (id, statement.issued_at)
        });

        let (_, time) = match id_to_beat {
            // The lowest of several winning ids leaves the most room above it.
            Some(id_to_beat) => {
                attempts.filter(|(id, _)| *id > id_to_beat).take(CANDIDATES).min()?
            }
            None => attempts.find(|(id, _)| leaves_room(*id))?,
        };
        Some(time)
    }

    /// Returns the highest generation among the decisions in force about an agency.
    fn decided_generation(&self, agency: AgencyId) -> u32 {
        let decided = self.motions_about(agency).filter(|it| self.is_in_force(it));
        decided.filter_map(|it| it.statement().decision.standing_generation()).max().unwrap_or(0)
    }

    /// Returns the motions that a new one must prevail over. Those that skip generations count only
    /// with this seat's support, so that no other seat can use up the numbers.
    fn rivals_of(&self, key: &PublicKey, agency: AgencyId) -> Vec<&Motion> {
        let next_generation = self.decided_generation(agency).saturating_add(1);
        let is_rival = |motion: &&Motion| {
            if self.breaks(RuleFlaw::IgnoresRivals) {
                return self.is_in_force(motion);
            }
            // A motion that skips generations counts only with our support, so that no other seat can use
            // up the numbers.
            let generation = motion.statement().decision.standing_generation();
            let skips_generations =
                generation.is_some_and(|generation| generation > next_generation);
            !skips_generations || self.is_bound_by(key, motion)
        };
        self.motions_about(agency).filter(is_rival).collect()
    }

    /// Returns the generation for admitting a card.
    fn admission_generation(&self, card: &Card, rivals: &[&Motion]) -> u32 {
        // A card that only updates an agency's details stays in its generation, so it lifts no sanction.
        let is_update = |member: &Member| match member.standing {
            Standing::Member => true,
            Standing::Suspended | Standing::Revoked { .. } => !member.card.has_same_entry(card),
            Standing::Resigned => false,
        };
        if let Some(member) = self.member(&card.id())
            && is_update(member)
            && !self.breaks(RuleFlaw::CardPardons)
        {
            return member.generation;
        }

        // Any other admission begins a generation after all expulsions, passed or not.
        let endings = rivals.iter().filter_map(|rival| ending(&rival.statement().decision));
        let generations = endings.map(|(generation, _)| generation);
        generations.fold(self.decided_generation(card.id()), u32::max).saturating_add(1)
    }

    /// Returns the generation for a suspension or revocation.
    fn expulsion_generation(
        &self,
        agency: AgencyId,
        severity: Severity,
        rivals: &[&Motion],
    ) -> u32 {
        let decided_generation = self.decided_generation(agency);
        let is_harsher = |rival: &Motion| {
            ending(&rival.statement().decision) > Some((decided_generation, severity))
        };
        if rivals.iter().any(|rival| is_harsher(rival) && self.is_in_force(rival)) {
            return decided_generation; // Only a readmission makes a decision milder.
        }

        let mut generation = decided_generation;
        for rival in rivals {
            let decision = &rival.statement().decision;
            let needed = match ending(decision) {
                // A revocation overrides a harsher one that is still pending by going a generation beyond it.
                Some((rival_generation, rival_severity)) if rival_severity > severity => {
                    let overrides = severity != Severity::Suspended && !self.is_in_force(rival);
                    overrides.then(|| rival_generation.saturating_add(1))
                }
                _ => decision.standing_generation(),
            };
            generation = generation.max(needed.unwrap_or(0));
        }
        generation
    }

    fn next_serial(&self, key: &PublicKey, agency: AgencyId) -> u32 {
        let serials = self.motions_about(agency).filter_map(|motion| {
            let Decision::Quota { serial, .. } = motion.statement().decision else { return None };
            Some((serial, self.is_bound_by(key, motion)))
        });
        let mut serials: Vec<(u32, bool)> = serials.collect();
        serials.sort_unstable();

        // Another seat's motion takes one number, whichever it names.
        let mut next: u32 = 1;
        for (serial, is_binding) in serials {
            if is_binding {
                next = next.max(serial);
            }
            next = next.saturating_add(1);
        }
        next
    }
}

/// Returns whether the id decides which of two different decisions prevails.
fn is_decided_by_id(one: &Decision, other: &Decision) -> bool {
    match (one, other) {
        (
            Decision::Admit { generation, card },
            Decision::Admit { generation: of, card: theirs },
        ) => generation == of && !card.has_same_details(theirs),
        _ => ending(one).is_some() && ending(one) == ending(other) && one != other,
    }
}

/// Returns whether at least one id in 32 is higher.
fn leaves_room(id: MotionId) -> bool {
    u64::from_be_bytes(first_eight(id.as_bytes())) < u64::MAX - u64::MAX / 32
}
