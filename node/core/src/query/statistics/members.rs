//! Who was a member in each month.
//!
//! Invariant: in a federation with a council, that follows from its acts alone. It does not change
//! when a leaver's records are deleted.

use core::ops::RangeInclusive;
use std::collections::BTreeMap;

use dela_catalogue::vocabulary::names;
use dela_protocol::federation::decision::Decision;
use dela_protocol::federation::{Federation, MotionState, Progress, Standing};
use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;

use super::months::Month;
use crate::query::{Index, IndexError};

/// The shortest id prefix, which is what tables show.
const ID_DIGITS_MIN: usize = 8;

/// A present or former member.
#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) id: AgencyId,
    pub(crate) name: String,
    /// Oldest first. There are several if it has left and returned.
    terms: Vec<Term>,
}

/// An unbroken time of membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Term {
    joined: Month,
    /// The month in which it resigned or was removed.
    left: Option<Month>,
}

/// An act that begins or ends a membership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Joins,
    Leaves,
}

impl Member {
    /// Returns whether it was a member at the end of a month.
    pub(crate) fn belonged_in(&self, month: Month) -> bool {
        let covers =
            |term: &Term| term.joined <= month && term.left.is_none_or(|left| month < left);
        self.terms.iter().any(covers)
    }

    pub(crate) fn joined_within(&self, months: &RangeInclusive<Month>) -> bool {
        self.terms.iter().any(|term| months.contains(&term.joined))
    }

    pub(crate) fn left_within(&self, months: &RangeInclusive<Month>) -> bool {
        self.terms.iter().filter_map(|term| term.left).any(|left| months.contains(&left))
    }

    /// Returns the month in which its present membership began, unless it has left.
    pub(crate) fn member_since(&self) -> Option<Month> {
        self.terms.last().filter(|term| term.left.is_none()).map(|term| term.joined)
    }
}

impl Index {
    /// Returns whether an agency has resigned or been removed. A suspended one is still a member.
    #[doc(hidden)]
    pub fn has_left(&self, agency: &AgencyId) -> bool {
        self.live_federation().member(agency).is_some_and(|member| is_gone(&member.standing))
    }

    /// Returns all present and former members, by name. No date is later than `now`.
    pub(crate) fn members(&self, now: Timestamp) -> Result<Vec<Member>, IndexError> {
        let council = self.live_federation();
        let mut members = if council.charter().is_some() {
            self.admitted_members(&council, now)?
        } else {
            self.members_without_council(now)?
        };
        members.sort_by_cached_key(|member| (member.name.to_lowercase(), member.id));
        Ok(members)
    }

    /// Like [`Self::agency_named`], and also finds a former member by its name or an id prefix.
    #[doc(hidden)]
    pub fn present_or_former_member(
        &self,
        name: &str,
        now: Timestamp,
    ) -> Result<AgencyId, IndexError> {
        let unknown = match self.agency_named(name) {
            Err(error @ IndexError::NoAgency(_)) => error,
            found => return found,
        };

        let wanted = names::fold(name);
        let digits = name.to_ascii_lowercase();
        let mut members = self.members(now)?;
        members.retain(|member| {
            let has_id =
                digits.len() >= ID_DIGITS_MIN && member.id.to_string().starts_with(&digits);
            has_id || names::fold(&member.name) == wanted
        });
        match members.as_slice() {
            [only] if self.has_left(&only.id) => Ok(only.id),
            _ => Err(unknown),
        }
    }

    /// Returns the present members that this node does not block, by name.
    pub(crate) fn current_members(&self, now: Timestamp) -> Result<Vec<Member>, IndexError> {
        let policy = self.policy();
        let mut members = self.members(now)?;
        members.retain(|member| member.member_since().is_some() && !policy.blocks(&member.id));
        Ok(members)
    }

    fn admitted_members(
        &self,
        council: &Federation,
        now: Timestamp,
    ) -> Result<Vec<Member>, IndexError> {
        let mut steps = membership_steps(council);
        let mut members = Vec::new();
        for (id, admitted) in council.members() {
            let profile = match self.shown_catalogue(id) {
                Some(catalogue) => Some(self.profile_of(&catalogue)?),
                None => None,
            };
            let name = match profile {
                Some(profile) if !profile.names.is_empty() => profile.name,
                _ => admitted.card.statement().name.clone(),
            };
            let steps = steps.remove(id).unwrap_or_default();
            let terms = terms_from_steps(steps, is_gone(&admitted.standing), now);
            members.push(Member { id: *id, name, terms });
        }
        Ok(members)
    }

    /// In an open federation, every agency has been a member since its keys were made.
    fn members_without_council(&self, now: Timestamp) -> Result<Vec<Member>, IndexError> {
        let mut members = Vec::new();
        for catalogue in self.catalogues() {
            let created = catalogue.agency.history().next().map_or(now, |(keys, _)| keys.issued_at);
            members.push(Member {
                id: catalogue.id(),
                name: self.profile_of(&catalogue)?.name,
                terms: vec![Term { joined: Month::of(created.min(now)), left: None }],
            });
        }
        Ok(members)
    }
}

pub(crate) const fn is_gone(standing: &Standing) -> bool {
    matches!(standing, Standing::Resigned | Standing::Revoked { .. })
}

/// Returns each agency's admissions, revocations and resignations, with their times.
fn membership_steps(council: &Federation) -> BTreeMap<AgencyId, Vec<(Timestamp, Step)>> {
    let mut steps: BTreeMap<AgencyId, Vec<_>> = BTreeMap::new();
    let mut cards = Vec::new();
    if let Some(first) = council.first_charter() {
        let charter = first.statement();
        for card in &charter.founders {
            steps.entry(card.id()).or_default().push((charter.issued_at, Step::Joins));
            cards.push(card);
        }
    }

    for state in council.motions().iter().filter(|state| state.progress == Progress::Passed) {
        let Some(at) = passed_at(state) else { continue };
        let decision = &state.motion.statement().decision;
        match decision {
            Decision::Admit { card, .. } => {
                cards.push(card);
                // A new name or key ends no revocation.
                if !council.is_new_card(state.motion) {
                    steps.entry(card.id()).or_default().push((at, Step::Joins));
                }
            }
            Decision::Revoke { agency, .. } if council.refused_by(decision).is_none() => {
                steps.entry(*agency).or_default().push((at, Step::Leaves));
            }
            _ => {}
        }
    }

    for card in cards {
        if let Some(at) = council.resigned_at(card) {
            steps.entry(card.id()).or_default().push((at, Step::Leaves));
        }
    }
    steps
}

/// Returns the time of the vote that decided a motion.
fn passed_at(state: &MotionState<'_>) -> Option<Timestamp> {
    let mut votes: Vec<_> = state.seats_for.iter().map(|(_, cast_at)| *cast_at).collect();
    votes.sort();
    votes.get(state.needed.saturating_sub(1)).copied()
}

/// Joins an agency's steps into terms. Their signers' clocks may disagree on their order, so its
/// present standing decides how the last term ends.
fn terms_from_steps(
    mut steps: Vec<(Timestamp, Step)>,
    has_left: bool,
    now: Timestamp,
) -> Vec<Term> {
    steps.sort();
    let last_month = Month::of(steps.last().map_or(now, |(at, _)| now.min(*at)));

    // The signers' clocks may disagree on the order, so the present standing is the last step.
    let final_step = if has_left { Step::Leaves } else { Step::Joins };
    let months = steps.into_iter().map(|(at, step)| (Month::of(at.min(now)), step));

    let mut terms: Vec<Term> = Vec::new();
    for (month, step) in months.chain([(last_month, final_step)]) {
        let open_term = terms.last_mut().filter(|term| term.left.is_none());
        match (step, open_term) {
            (Step::Joins, None) => terms.push(Term { joined: month, left: None }),
            (Step::Leaves, Some(term)) => term.left = Some(month),
            (Step::Joins, Some(_)) | (Step::Leaves, None) => {}
        }
    }
    terms
}

#[cfg(test)]
mod tests {
    use super::Step::{Joins, Leaves};
    use super::*;

    /// Returns the months of 2026 at whose end an agency with these steps was a member.
    fn member_months(steps: &[(u32, Step)], has_left: bool) -> Vec<u32> {
        let month = |number: u32| Month::parse(&format!("2026-{number}")).unwrap();
        let steps = steps.iter().map(|(number, step)| (month(*number).before(1).end(), *step));
        let member = Member {
            id: AgencyId::from_bytes([1; AgencyId::BYTES]),
            name: String::new(),
            terms: terms_from_steps(steps.collect(), has_left, month(12).end()),
        };
        (1..=12).filter(|number| member.belonged_in(month(*number))).collect()
    }

    const HAS_LEFT: bool = true;
    const IS_MEMBER: bool = false;

    #[test]
    fn a_member_that_returns_was_no_member_in_between() {
        let steps = [(1, Joins), (3, Leaves), (11, Joins)];
        assert_eq!(member_months(&steps, IS_MEMBER), [1, 2, 11, 12]);
    }

    #[test]
    fn a_revocation_after_a_resignation_does_not_move_the_departure() {
        assert_eq!(member_months(&[(1, Joins), (3, Leaves), (6, Leaves)], HAS_LEFT), [1, 2]);
    }

    #[test]
    fn the_present_standing_holds_whatever_the_clocks_showed() {
        assert!(member_months(&[(5, Joins), (2, Leaves)], HAS_LEFT).is_empty());
        assert_eq!(
            member_months(&[(9, Joins), (10, Joins), (11, Leaves)], IS_MEMBER),
            [9, 10, 11, 12]
        );
    }
}
