//! Checks that a node has a problem if it needs a person, and no urgent one otherwise.

use serde_json::Value;

use super::Check;
use crate::model::operation::NODES;
use crate::model::state::{Held, Job, Standing, Store};
use crate::model::system::{items, text};
use crate::model::violation::Invariant;

/// The kinds of problems that every run has: no agency has a contact address, the federation has one
/// hub and one seat, and time passes without backups.
/// Its files all look alike.
const BACKGROUND: [&str; 5] = ["export", "hubs", "council", "backup", "like-files"];

impl Check<'_> {
    pub(super) fn relevant_problems(self) -> anyhow::Result<Vec<Value>> {
        let list = self.system.apis[self.node].read("/api/v1/problems?language=en")?;
        let problems = items(&list["problems"]).iter();
        Ok(problems
            .filter(|problem| !BACKGROUND.contains(&text(&problem["kind"])))
            .cloned()
            .collect())
    }

    /// Returns each reason why a person is needed, with the start of its problem's id.
    fn needs(self) -> Vec<(&'static str, &'static str)> {
        let agency = &self.model.nodes[self.node];
        let job = agency.local.job;
        let is_excluded = matches!(agency.standing, Standing::Suspended | Standing::Revoked)
            && !agency.has_resigned;
        let needs = [
            (matches!(agency.local.held, Some(Held::Waiting(_))), "an edition is held", "edition"),
            (job == Some(Job::Failing), "its job fails", "job"),
            (matches!(job, Some(Job::Behind { is_due: true, .. })), "its job is outdated", ""),
            (agency.is_damaged(), "a state file is damaged", ""),
            (!self.has_space(), "its disk is nearly full", "health-disk"),
            (is_excluded, "it is suspended or revoked", "membership"),
            (
                self.model.is_calm() && self.model.has_claim(self.node),
                "a member publishes its listings",
                "listing",
            ),
        ];
        needs.into_iter().filter_map(|(applies, need, id)| applies.then_some((need, id))).collect()
    }

    pub(super) fn problems(self) -> anyhow::Result<()> {
        let agency = &self.model.nodes[self.node];
        let node = NODES[self.node];
        let needs = self.needs();
        let is_well = needs.is_empty()
            && self.model.is_calm()
            && !agency.may_need_person
            && !(self.model.listing.has_upload && self.model.listing.involved.contains(&self.node))
            && agency.store != Store::Separate
            && matches!(agency.local.job, None | Some(Job::Active));
        self.system.wait(|| {
            let problems = self.relevant_problems()?;
            for (need, id) in &needs {
                let is_reported = problems.iter().any(|found| text(&found["id"]).starts_with(id));
                Invariant::NoFalseGreen
                    .require(is_reported, || format!("{node} has no problem although {need}"))?;
            }
            match problems.iter().find(|problem| is_well && problem["state"] == "bad") {
                Some(problem) => Err(Invariant::NoFalseGreen
                    .violated(format!("{node} needs nobody, but has the problem {problem}"))),
                None => Ok(()),
            }
        })
    }
}
