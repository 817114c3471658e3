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
use super::{Federation, Standing};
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

impl Federation {
    /// Returns a decision with the generation or serial number that the seat of `key` must give it.
    #[doc(hidden)]
    pub fn ranked(&self, key: &PublicKey, mut decision: Decision) -> Decision {
        let Some(agency) = decision.agency() else { return decision };
        let rivals = self.rivals_of(key, agency);
        let severity = ending(&decision).map(|(_, severity)| severity);
        match &mut decision {
            Decision::Admit { card, generation } => *generation = self.admitting(card, &rivals),
            Decision::Suspend { generation, .. } | Decision::Revoke { generation, .. } => {
                *generation =
                    severity.map_or(0, |severity| self.expelling(agency, severity, &rivals));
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

        let mut rivals =
            decision.agency().map_or_else(Vec::new, |agency| self.rivals_of(&public, agency));
        let issued_at = (rivals.iter().map(|rival| rival.statement().issued_at))
            .filter(|time| *time < now.after(CLOCK_SKEW_MAX))
            .map(|time| time.after(Duration::from_millis(1)))
            .fold(self.motion_time(decision.agency(), now), Timestamp::max);

        // One seat must not be able to use up the ids with a motion that nobody supports.
        rivals.retain(|rival| {
            is_decided_by_id(&rival.statement().decision, &decision)
                && (self.is_bound_by(&public, rival) || leaves_room(rival.id()))
        });

        let mut statement = MotionStatement { charter, decision, reason, issued_at };
        let attempts = (0..TIMES_MAX).map(|millis| {
            statement.issued_at = issued_at.after(Duration::from_millis(millis));
            (MotionId::of(&Motion::signed_bytes(key, &self.id, &statement)), statement.issued_at)
        });
        let chosen = match rivals.iter().map(|rival| rival.id()).max() {
            Some(highest) => attempts.filter(|(id, _)| *id > highest).take(CANDIDATES).min(),
            None => attempts.into_iter().find(|(id, _)| leaves_room(*id)),
        };

        let (_, chosen_time) = chosen.ok_or(ProposalError::Outranked)?;
        statement.issued_at = chosen_time;
        Ok(Motion::sign(key, &self.id, &statement)?)
    }

    /// Returns the highest generation among the decisions in force about an agency.
    fn decided_generation(&self, agency: AgencyId) -> u32 {
        let decided = self.motions_about(agency).filter(|it| self.is_in_force(it));
        decided.filter_map(|it| it.statement().decision.standing_generation()).max().unwrap_or(0)
    }

    /// Returns the motions that a new one must prevail over. Those that skip generations count only
    /// with this seat's support, so that no other seat can use up the numbers.
    fn rivals_of(&self, key: &PublicKey, agency: AgencyId) -> Vec<&Motion> {
        let next = Some(self.decided_generation(agency).saturating_add(1));
        let counts = |it: &&Motion| {
            if self.breaks(RuleFlaw::IgnoresRivals) {
                return self.is_in_force(it);
            }
            it.statement().decision.standing_generation() <= next || self.is_bound_by(key, it)
        };
        self.motions_about(agency).filter(counts).collect()
    }

    /// Returns the generation for admitting a card.
    fn admitting(&self, card: &Card, rivals: &[&Motion]) -> u32 {
        let updated = self.member(&card.id()).filter(|member| match member.standing {
            Standing::Member => true,
            Standing::Suspended | Standing::Revoked { .. } => !member.card.has_same_entry(card),
            Standing::Resigned => false,
        });
        if let Some(member) = updated
            && !self.breaks(RuleFlaw::CardPardons)
        {
            return member.generation;
        }

        let endings = rivals.iter().filter_map(|rival| ending(&rival.statement().decision));
        let generations = endings.map(|(generation, _)| generation);
        generations.fold(self.decided_generation(card.id()), u32::max).saturating_add(1)
    }

    /// Returns the generation for a suspension or revocation.
    fn expelling(&self, agency: AgencyId, severity: Severity, rivals: &[&Motion]) -> u32 {
        let decided = self.decided_generation(agency);
        let is_harsher =
            |rival: &Motion| ending(&rival.statement().decision) > Some((decided, severity));
        if rivals.iter().any(|rival| is_harsher(rival) && self.is_in_force(rival)) {
            return decided; // Only a readmission makes a decision milder.
        }

        let needed = rivals.iter().filter_map(|rival| match ending(&rival.statement().decision) {
            Some((generation, theirs)) if theirs > severity => {
                let is_pending = severity != Severity::Suspended && !self.is_in_force(rival);
                is_pending.then(|| generation.saturating_add(1))
            }
            _ => rival.statement().decision.standing_generation(),
        });
        needed.fold(decided, u32::max)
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
