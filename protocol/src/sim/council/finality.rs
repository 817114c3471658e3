//! The invariants that make decisions final, checked with the ledger's own count.

use super::lasting::in_force;
use super::ledger::{MemberState, Supporters, expected};
use super::{Run, Simulation};
use crate::federation::charter::Charter;
use crate::federation::decision::{Decision, Motion};
use crate::federation::keeping::RENEWAL;

/// Returns the generation, standing and quota that these decisions give a founder or member.
fn state(decisions: &[&Motion]) -> MemberState {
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
            let about = self
                .ledger
                .motions()
                .values()
                .filter(|motion| motion.statement().decision.agency() == Some(*agency));
            let (renamings, others): (Vec<&Motion>, Vec<&Motion>) =
                about.partition(|motion| lasting.renamings.contains(&motion.id()));
            let in_force: Vec<&Motion> =
                others.iter().copied().filter(|motion| decided.contains(&motion.id())).collect();

            for renaming in renamings.iter().filter(|motion| decided.contains(&motion.id())) {
                let (_, severity, quota) = state(&[in_force.as_slice(), &[renaming]].concat());
                let (_, severity_without, quota_without) = state(&in_force);
                let is_same = severity == severity_without && quota == quota_without;
                self.require(
                    is_same,
                    &format!("a new card changes nothing else: {}", renaming.id().short()),
                    0,
                )?;
            }

            for (council, _) in node.charters() {
                let has_honest_quorum = |motion: &&Motion| {
                    motion.statement().reason != RENEWAL
                        && motion.statement().charter == council.id()
                        && self.honest_support(motion, council)
                            >= self.ledger.needed(&motion.statement().decision, council)
                };
                let motions = others.iter().chain(&renamings).copied();
                self.check_order(&motions.filter(has_honest_quorum).collect::<Vec<_>>())?;
            }
        }

        node.charters().try_for_each(|(council, _)| self.check_one_successor(council))
    }

    /// Checks that of two decisions by honest seats, the older does not undo the newer.
    fn check_order(&self, decided: &[&Motion]) -> Run {
        use Decision::{Admit, Quota, Revoke, Suspend};
        for (old, new) in decided.iter().flat_map(|old| decided.iter().map(move |new| (old, new))) {
            let (_, alone, _) = state(&[new]);
            let (_, together, _) = state(&[old, new]);
            let is_reversed = match (&old.statement().decision, &new.statement().decision) {
                (_, Suspend { .. }) => together == 0,
                (_, Revoke { .. }) => together != alone,
                (
                    Admit { generation, card },
                    Admit { generation: new_generation, card: theirs },
                ) => {
                    generation == new_generation
                        && old.id() > new.id()
                        && !card.has_same_details(theirs)
                }
                (_, Admit { .. }) => together != alone && !self.node(0).is_new_card(new),
                (
                    Quota { generation, serial, records_max, .. },
                    Quota { generation: new_generation, serial: next, records_max: theirs, .. },
                ) => {
                    generation == new_generation
                        && records_max != theirs
                        && (serial, records_max) > (next, theirs)
                }
                _ => false,
            };

            if is_reversed && old.statement().issued_at < new.statement().issued_at {
                let what = format!(
                    "no late vote reverses a decision: {} and {}",
                    old.id().short(),
                    new.id().short()
                );
                return self.require(false, &what, 0);
            }
        }
        Ok(())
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
