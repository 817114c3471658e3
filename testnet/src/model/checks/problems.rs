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
    fn reasons_to_need_person(self) -> Vec<(&'static str, &'static str)> {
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

    pub(super) fn check_problems(self) -> anyhow::Result<()> {
        let agency = &self.model.nodes[self.node];
        let node = NODES[self.node];
        let needs = self.reasons_to_need_person();
        let may_count_upload_twice =
            self.model.listing.has_upload && self.model.listing.involved.contains(&self.node);
        let has_healthy_job = matches!(agency.local.job, None | Some(Job::Active));
        let may_have_problem = agency.may_need_person
            || may_count_upload_twice
            || agency.store == Store::Separate
            || !has_healthy_job;
        let needs_nobody = needs.is_empty() && self.model.is_calm() && !may_have_problem;
        self.system.wait(|| {
            let problems = self.relevant_problems()?;
            for (need, id_prefix) in &needs {
                let is_reported =
                    problems.iter().any(|problem| text(&problem["id"]).starts_with(id_prefix));
                Invariant::NoFalseGreen
                    .require(is_reported, || format!("{node} has no problem although {need}"))?;
            }
            match problems.iter().find(|problem| needs_nobody && problem["state"] == "bad") {
                Some(problem) => Err(Invariant::NoFalseGreen
                    .violated(format!("{node} needs nobody, but has the problem {problem}"))),
                None => Ok(()),
            }
        })
    }
}
