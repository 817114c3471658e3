//! The invariants that make decisions final, checked with the ledger's own count.

use std::collections::BTreeSet;

use super::lasting::in_force;
use super::ledger::{MemberState, Supporters, expected, severity};
use super::{Run, Simulation};
use crate::federation::charter::Charter;
use crate::federation::decision::{Decision, Motion};
use crate::federation::keeping::RENEWAL;
use crate::id::MotionId;

/// Returns the generation, standing and quota that these decisions give a founder or member.
fn state_after(decisions: &[&Motion]) -> MemberState {
    expected(None, decisions, u64::MAX, &Supporters::new())
}

impl Simulation {
    /// Returns the number of a council's honest seats that have signed for a motion.
    fn honest_support(&self, motion: &Motion, council: &Charter) -> usize {
        let honest = council.statement().seats.iter().filter(|seat| self.is_honest(&seat.key));
        honest.filter(|seat| self.ledger.supports(motion, &seat.key)).count()
    }

    pub(super) fn check_finality(&self) -> Run {
        let Some(lasting) = &self.lasting else { return Ok(()) };
        let node = self.node(0);
        let decided = in_force(node);

        for (agency, _) in node.members() {
            let motions = self.ledger.motions().values();
            let about_agency =
                motions.filter(|motion| motion.statement().decision.agency() == Some(*agency));
            let (renamings, others): (Vec<&Motion>, Vec<&Motion>) =
                about_agency.partition(|motion| lasting.renamings.contains(&motion.id()));
            self.check_renamings(&renamings, &others, &decided)?;

            for (council, _) in node.charters() {
                let mut honestly_decided = [others.as_slice(), &renamings].concat();
                honestly_decided.retain(|motion| self.has_honest_quorum(motion, council));
                self.check_order(&honestly_decided)?;
            }
        }
        node.charters().try_for_each(|(council, _)| self.check_one_successor(council))
    }

    /// Checks that no new card in force changes the standing or the quota that the other motions give.
    fn check_renamings(
        &self,
        renamings: &[&Motion],
        others: &[&Motion],
        decided: &BTreeSet<MotionId>,
    ) -> Run {
        let is_decided = |motion: &&Motion| decided.contains(&motion.id());
        let others_in_force: Vec<&Motion> = others.iter().copied().filter(is_decided).collect();

        for renaming in renamings.iter().copied().filter(is_decided) {
            let (_, severity, quota) =
                state_after(&[others_in_force.as_slice(), &[renaming]].concat());
            let (_, severity_without, quota_without) = state_after(&others_in_force);
            let is_same = severity == severity_without && quota == quota_without;
            self.require(
                is_same,
                &format!("a new card changes nothing else: {}", renaming.id().short()),
                0,
            )?;
        }
        Ok(())
    }

    /// Returns whether the honest seats of `council` alone have passed a person's motion.
    fn has_honest_quorum(&self, motion: &Motion, council: &Charter) -> bool {
        let statement = motion.statement();
        if statement.reason == RENEWAL || statement.charter != council.id() {
            return false;
        }
        self.honest_support(motion, council) >= self.ledger.needed(&statement.decision, council)
    }

    /// Checks that of two decisions by honest seats, the older does not undo the newer.
    fn check_order(&self, decided: &[&Motion]) -> Run {
        for old in decided {
            for new in decided {
                if old.statement().issued_at < new.statement().issued_at && self.undoes(old, new) {
                    let what = format!(
                        "no late vote reverses a decision: {} and {}",
                        old.id().short(),
                        new.id().short()
                    );
                    return self.require(false, &what, 0);
                }
            }
        }
        Ok(())
    }

    /// Returns whether `new` loses its effect if `old` is in force too.
    fn undoes(&self, old: &Motion, new: &Motion) -> bool {
        use Decision::{Admit, Quota, Revoke, Suspend};
        let (_, severity_alone, _) = state_after(&[new]);
        let (_, severity_together, _) = state_after(&[old, new]);

        match (&old.statement().decision, &new.statement().decision) {
            (_, Suspend { .. }) => severity_together == severity::NONE,
            (_, Revoke { .. }) => severity_together != severity_alone,
            // Between two cards of one generation, the greater id wins.
            (Admit { generation, card }, Admit { generation: new_generation, card: new_card }) => {
                generation == new_generation
                    && old.id() > new.id()
                    && !card.has_same_details(new_card)
            }
            (_, Admit { .. }) => {
                severity_together != severity_alone && !self.node(0).is_new_card(new)
            }
            (
                Quota { generation, serial, records_max, .. },
                Quota {
                    generation: new_generation, serial: new_serial, records_max: new_max, ..
                },
            ) => {
                let old_prevails = (serial, records_max) > (new_serial, new_max);
                generation == new_generation && records_max != new_max && old_prevails
            }
            _ => false,
        }
    }

    /// Checks that the dishonest seats could not pass two successors, however they voted later.
    fn check_one_successor(&self, council: &Charter) -> Run {
        let could_approve = |motion: &Motion, charter: &Charter| {
            let terms = charter.statement();
            let dishonest = terms.seats.iter().filter(|seat| self.is_dishonest(&seat.key)).count();
            self.honest_support(motion, charter) + dishonest >= usize::from(terms.thresholds.amend)
        };
        let could_pass = |motion: &&Motion| {
            let Decision::Amend(next) = &motion.statement().decision else { return false };
            motion.statement().charter == council.id()
                && could_approve(motion, council)
                && could_approve(motion, next)
        };
        let successors = self.ledger.motions().values().filter(could_pass).count();
        self.require(successors <= 1, "a minority cannot split the federation", 0)
    }
}
