//! The earlier editions that stay in a table until the newest ones have been fetched and read.
//!
//! Invariant: an edition stands in only while its publisher still shares it.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use blake3::Hash;
use dela_os::clock::now;
use dela_protocol::time::Timestamp;

use super::parts::Outcome;
use super::plan::{Plan, PlannedFile};

/// Each earlier edition and the time until which it was current, by the key of the newest one.
#[derive(Debug, Default)]
pub(super) struct StandIns(HashMap<Hash, (PlannedFile, Timestamp)>);

fn is_awaited(outcomes: &HashMap<Hash, Outcome>, key: &Hash) -> bool {
    outcomes
        .get(key)
        .is_none_or(|outcome| outcome.as_ref().is_err_and(|reason| reason.is_temporary()))
}

impl StandIns {
    /// Follows a change from the plan `old` to `new`.
    pub(super) fn replan(&mut self, old: &Plan, new: &Plan, outcomes: &HashMap<Hash, Outcome>) {
        let previous_stand_ins = core::mem::take(&mut self.0).into_values();
        if old.specification.digest != new.specification.digest {
            return;
        }

        let newest_by_edition = new.newest_by_edition();
        let replaced_files = old.wanted_files().filter(|file| !new.wanted.contains(&file.key));
        let candidates = previous_stand_ins.chain(replaced_files.map(|file| (file.clone(), now())));
        for (file, mut current_until) in candidates {
            let Some(successor) = newest_by_edition.get(&(file.named.dataset, file.edition)) else {
                continue;
            };
            let has_part = outcomes.get(&file.key).is_some_and(Result::is_ok);
            if !has_part || !new.wanted.contains(&successor.key) {
                continue;
            }

            // A new schema for the same bytes has no time of its own.
            if successor.edition != file.edition {
                current_until = current_until.min(successor.issued_at);
            }
            self.0.insert(successor.key, (file, current_until));
        }
    }

    /// Forgets those that are no longer needed or usable. Returns whether there were any.
    pub(super) fn prune(&mut self, outcomes: &HashMap<Hash, Outcome>) -> bool {
        let count = self.0.len();
        self.0.retain(|newest, (file, _)| {
            is_awaited(outcomes, newest) && outcomes.contains_key(&file.key)
        });
        self.0.len() < count
    }

    /// Returns the keys of their parts.
    pub(super) fn keys(&self) -> impl Iterator<Item = Hash> {
        self.0.values().map(|(file, _)| file.key)
    }

    /// Returns the time until which all were current, if there are any.
    pub(super) fn as_of(&self) -> Option<Timestamp> {
        self.0.values().map(|(_, until)| *until).min()
    }

    /// Returns a plan with these editions in place of the newest.
    pub(super) fn apply<'p>(&self, plan: &'p Plan) -> Cow<'p, Plan> {
        if self.0.is_empty() {
            return Cow::Borrowed(plan);
        }

        let mut plan = plan.clone();
        plan.wanted.extend(self.keys());
        let files = plan
            .datasets
            .iter_mut()
            .flat_map(|(_, files)| Arc::make_mut(files).iter_mut().flatten());
        for file in files {
            if let Some((earlier, _)) = self.0.get(&file.key) {
                file.clone_from(earlier);
            }
        }
        Cow::Owned(plan)
    }
}
