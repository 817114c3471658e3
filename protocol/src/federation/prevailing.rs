//! Precedence rules that determine an agency's status from the council's decisions and the agency's
//! own statements.
//!
//! Invariant: these rules exist only here. Both membership and the decisions that the next charter
//! must carry over to preserve it are derived from the same result, so they cannot disagree.

use std::collections::BTreeMap;

use super::card::Card;
use super::decision::{Decision, Disposition, Motion};
use super::{Member, Standing};
use crate::id::{AgencyId, MotionId};

/// How hard a decision is on a member. Of two in one generation the harder counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    Suspended,
    RecordsKept,
    RecordsHidden,
    RecordsDeleted,
}

/// What makes one decision against a member go before another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Precedence {
    generation: u32,
    severity: Severity,
    /// Between equals it must be the same one everywhere.
    motion: MotionId,
}

/// How much an agency may publish, by the newest decision about that.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Quota {
    serial: u32,
    records_max: u64,
    motion: MotionId,
}

/// Decisions about one agency that are in force, each the last of its kind.
#[derive(Debug, Default)]
pub(super) struct Prevailing<'a> {
    /// As whom it was admitted; `None` if it never was.
    card: Option<&'a Card>,
    /// How often it was admitted.
    generation: u32,
    /// The decision that did; `None` for a founder.
    admission: Option<MotionId>,
    /// What has suspended or revoked it since.
    ending: Option<(Precedence, &'a Motion)>,
    quota: Option<Quota>,
    /// Whether it took back the card by which it was admitted last.
    has_resigned: bool,
}

/// Returns what prevails for each agency that decisions are about, of those in force;
/// `resigned` tells whether an agency took back a card.
pub(super) fn prevailing<'a>(
    founders: &'a [Card],
    in_force: &[&'a Motion],
    resigned: impl Fn(&Card) -> bool,
) -> BTreeMap<AgencyId, Prevailing<'a>> {
    let founded =
        |card: &'a Card| (card.id(), Prevailing { card: Some(card), ..Prevailing::default() });
    let mut agencies: BTreeMap<AgencyId, Prevailing<'_>> = founders.iter().map(founded).collect();
    // Admissions first: what else was decided is about one of them.
    for motion in in_force {
        if let Decision::Admit { card, generation } = &motion.statement().decision {
            agencies.entry(card.id()).or_default().admit(card, *generation, motion.id());
        }
    }
    for motion in in_force {
        if let Some(agency) = motion.statement().decision.agency() {
            agencies.entry(agency).or_default().weigh(motion);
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
            (self.card, self.generation, self.admission) = (Some(card), generation, Some(by));
        }
    }

    /// Weighs a decision about who was admitted, in whatever order they come.
    fn weigh(&mut self, motion: &'a Motion) {
        match &motion.statement().decision {
            Decision::Suspend { generation, .. } => {
                self.end(*generation, Severity::Suspended, motion);
            }
            Decision::Revoke { generation, disposition, .. } => {
                let severity = match disposition {
                    Disposition::Keep => Severity::RecordsKept,
                    Disposition::Hide => Severity::RecordsHidden,
                    Disposition::Purge => Severity::RecordsDeleted,
                };
                self.end(*generation, severity, motion);
            }
            Decision::Quota { generation, serial, records_max, .. } => {
                let (serial, records_max) = (*serial, *records_max);
                if *generation == self.generation {
                    let quota = Quota { serial, records_max, motion: motion.id() };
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

    /// Returns the decisions that make the agency what it is; none of one that was never
    /// admitted.
    pub(super) fn decisions(&self) -> impl Iterator<Item = MotionId> {
        let ending = self.ending.map(|(_, motion)| motion.id());
        let quota = self.quota.map(|quota| quota.motion);
        let all = [self.admission, ending, quota];
        all.into_iter().flatten().filter(|_| self.card.is_some())
    }

    /// Returns the member that it is or was, where all may publish `records_max`
    /// records of whom nothing else was decided; `None` if it was never admitted.
    pub(super) fn member(&self, records_max: u64) -> Option<Member> {
        let decided = self.ending.map_or(Standing::Member, |(_, motion)| standing(motion));
        // What the council has said of the records of who was put out stays: whoever finds
        // the keys of an agency that is no more must not undo it.
        let (standing, by) = match (decided, self.has_resigned) {
            (Standing::Member | Standing::Suspended, true) => (Standing::Resigned, None),
            (decided, _) => {
                (decided, self.ending.map(|(_, motion)| motion.id()).or(self.admission))
            }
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

fn standing(ending: &Motion) -> Standing {
    match &ending.statement().decision {
        Decision::Revoke { disposition, last_head, successor, .. } => Standing::Revoked {
            disposition: *disposition,
            last_head: last_head.clone(),
            successor: *successor,
        },
        Decision::Suspend { .. }
        | Decision::Admit { .. }
        | Decision::Quota { .. }
        | Decision::Amend(_) => Standing::Suspended,
    }
}
