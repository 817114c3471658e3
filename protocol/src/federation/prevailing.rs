//! Precedence rules that determine an agency's status from the council's decisions and the agency's
//! own statements.
//!
//! Invariant: these rules exist only here. Both membership and the decisions that the next charter
//! must carry over to preserve it are derived from the same result, so they cannot disagree.

use core::cmp::Ordering;
use std::collections::BTreeMap;

use super::card::Card;
use super::decision::{Decision, Disposition, Motion};
use super::{Member, Standing};
use crate::id::{AgencyId, MotionId};

/// The severity of a decision against a member. Within a generation, the more severe one prevails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    Suspended,
    RecordsKept,
    RecordsHidden,
    RecordsDeleted,
}

/// The sort key that determines which decision against a member prevails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Precedence {
    generation: u32,
    severity: Severity,
    /// The tie-breaker, so that all nodes choose the same decision.
    motion: MotionId,
}

/// An agency's quota, according to the newest decision on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Quota {
    serial: u32,
    records_max: u64,
    motion: MotionId,
}

/// The prevailing decision of each kind about one agency.
#[derive(Debug, Default)]
pub(super) struct Prevailing<'a> {
    /// The card with which it was admitted, or `None` if it never was.
    card: Option<&'a Card>,
    /// The number of times it has been admitted.
    generation: u32,
    /// The motion that admitted it, or `None` for a founder.
    admission: Option<MotionId>,
    /// The suspension or revocation since then, if any.
    ending: Option<(Precedence, &'a Motion)>,
    quota: Option<Quota>,
    /// Whether it has retracted the card with which it was last admitted.
    has_resigned: bool,
}

/// Returns the prevailing decisions for each agency, out of those in force. `resigned` returns
/// whether a card has been retracted.
pub(super) fn prevailing<'a>(
    founders: &'a [Card],
    in_force: &[&'a Motion],
    resigned: impl Fn(&Card) -> bool,
) -> BTreeMap<AgencyId, Prevailing<'a>> {
    let founded =
        |card: &'a Card| (card.id(), Prevailing { card: Some(card), ..Prevailing::default() });
    let mut agencies: BTreeMap<AgencyId, Prevailing<'_>> = founders.iter().map(founded).collect();

    // Apply admissions first, because every other decision refers to one.
    for motion in in_force {
        if let Decision::Admit { card, generation } = &motion.statement().decision {
            agencies.entry(card.id()).or_default().admit(card, *generation, motion.id());
        }
    }
    for motion in in_force {
        if let Some(agency) = motion.statement().decision.agency() {
            agencies.entry(agency).or_default().apply(motion);
        }
    }

    for agency in agencies.values_mut() {
        agency.has_resigned = agency.card.is_some_and(&resigned);
    }
    agencies
}

impl<'a> Prevailing<'a> {
    fn admit(&mut self, card: &'a Card, generation: u32, by: MotionId) {
        if (self.generation, self.admission) < (generation, Some(by)) {
            self.card = Some(card);
            self.generation = generation;
            self.admission = Some(by);
        }
    }

    /// Applies a suspension, revocation or quota. The order of the calls does not matter.
    fn apply(&mut self, motion: &'a Motion) {
        match &motion.statement().decision {
            Decision::Suspend { generation, .. } => {
                self.end(*generation, Severity::Suspended, motion);
            }
            Decision::Revoke { generation, disposition, .. } => {
                self.end(*generation, severity(*disposition), motion);
            }
            Decision::Quota { generation, serial, records_max, .. } => {
                // A quota applies only to the membership for which it was decided.
                if *generation == self.generation {
                    let quota =
                        Quota { serial: *serial, records_max: *records_max, motion: motion.id() };
                    self.quota = self.quota.max(Some(quota));
                }
            }
            Decision::Admit { .. } | Decision::Amend(_) => {}
        }
    }

    fn end(&mut self, generation: u32, severity: Severity, motion: &'a Motion) {
        let precedence = Precedence { generation, severity, motion: motion.id() };
        let is_harder = self.ending.is_none_or(|(held, _)| held < precedence);
        if generation >= self.generation && is_harder {
            self.ending = Some((precedence, motion));
        }
    }

    /// Returns the decisions that determine the agency's membership, or none if it was never
    /// admitted.
    pub(super) fn decisions(&self) -> impl Iterator<Item = MotionId> {
        let ending = self.ending.map(|(_, motion)| motion.id());
        let quota = self.quota.map(|quota| quota.motion);
        let was_admitted = self.card.is_some();
        let decisions = if was_admitted { [self.admission, ending, quota] } else { [None; 3] };
        decisions.into_iter().flatten()
    }

    /// Returns the agency's current or former membership, or `None` if it was never admitted.
    /// `records_max` is the default quota.
    pub(super) fn member(&self, records_max: u64) -> Option<Member> {
        let ending = self.ending.map(|(_, motion)| motion);
        let decided_standing = ending.map_or(Standing::Member, standing_after);
        // A revocation outranks a resignation, so that someone who finds a dissolved agency's keys
        // cannot undo the council's decision about its records.
        let may_resign = matches!(decided_standing, Standing::Member | Standing::Suspended);
        let (standing, by) = if self.has_resigned && may_resign {
            (Standing::Resigned, None)
        } else {
            (decided_standing, ending.map(Motion::id).or(self.admission))
        };
        Some(Member {
            card: self.card?.clone(),
            generation: self.generation,
            standing,
            records_max: self.quota.map_or(records_max, |quota| quota.records_max),
            by,
        })
    }
}

fn standing_after(ending: &Motion) -> Standing {
    let decision = ending.statement().decision.clone();
    let Decision::Revoke { disposition, last_head, successor, .. } = decision else {
        return Standing::Suspended;
    };
    Standing::Revoked { disposition, last_head, successor }
}

const fn severity(disposition: Disposition) -> Severity {
    match disposition {
        Disposition::Keep => Severity::RecordsKept,
        Disposition::Hide => Severity::RecordsHidden,
        Disposition::Purge => Severity::RecordsDeleted,
    }
}

/// Returns the generation and the severity of a suspension or revocation.
pub(super) const fn ending(decision: &Decision) -> Option<(u32, Severity)> {
    match decision {
        Decision::Suspend { generation, .. } => Some((*generation, Severity::Suspended)),
        Decision::Revoke { generation, disposition, .. } => {
            Some((*generation, severity(*disposition)))
        }
        Decision::Admit { .. } | Decision::Quota { .. } | Decision::Amend(_) => None,
    }
}

/// Compares two decisions about one agency. The result is `Greater` if `one` takes away the effect
/// of `other`, and `Equal` if they have the same effect.
pub(super) fn compare_effect(one: &Motion, other: &Motion) -> Ordering {
    use Decision::{Admit, Quota, Revoke, Suspend};

    match (&one.statement().decision, &other.statement().decision) {
        (Admit { generation, card }, Admit { generation: other_generation, card: other_card }) => {
            // Between different cards of one generation the motion's id decides, so that all nodes
            // choose the same one.
            let tie = if card.has_same_details(other_card) {
                Ordering::Equal
            } else {
                one.id().cmp(&other.id())
            };
            generation.cmp(other_generation).then(tie)
        }
        // An admission overrides only the decisions of earlier generations.
        (
            Admit { generation, .. },
            Suspend { generation: other_generation, .. }
            | Revoke { generation: other_generation, .. }
            | Quota { generation: other_generation, .. },
        ) => generation.cmp(other_generation).then(Ordering::Less),
        (
            Quota { generation, serial, records_max, .. },
            Quota {
                generation: other_generation,
                serial: other_serial,
                records_max: other_max,
                ..
            },
        ) if generation == other_generation => {
            (serial, records_max).cmp(&(other_serial, other_max))
        }
        // Between different revocations of equal severity, the motion's id decides.
        (ours @ Revoke { .. }, theirs) if ending(ours) == ending(theirs) && ours != theirs => {
            one.id().cmp(&other.id())
        }
        // Of two expulsions, the later generation wins, and then the harsher one.
        (ours, theirs) => match (ending(ours), ending(theirs)) {
            (Some(our_ending), Some(their_ending)) => our_ending.cmp(&their_ending),
            _ => Ordering::Less,
        },
    }
}
