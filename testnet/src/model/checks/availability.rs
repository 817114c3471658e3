//! Checks that nothing is lost, and that nothing has replaced a person's choice.

use super::Check;
use crate::model::edition::{Edition, EditionId, markers};
use crate::model::operation::NODES;
use crate::model::state::{Access, File, Held, Job, Source, Token};
use crate::model::system::{is_portal, items};
use crate::model::violation::Invariant;

impl Check<'_> {
    pub(super) fn check_own_files(self) -> anyhow::Result<()> {
        let datasets = self.model.nodes[self.node].catalogue.datasets.iter().enumerate();
        for (index, dataset) in datasets {
            for file in &dataset.files {
                for id in &file.trashed {
                    self.check_lists_edition("/api/v1/trash", *id, Edition::hash)?;
                }
                if dataset.is_closed() {
                    file.editions.iter().try_for_each(|id| {
                        self.check_lists_edition("/api/v1/trash", *id, Edition::hash)
                    })?;
                } else {
                    self.check_serves_file(self.node, index, file)?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn check_other_files(self) -> anyhow::Result<()> {
        let publishers = (0..self.model.nodes.len()).filter(|publisher| {
            *publisher != self.node
                && self.has_latest_records_of(*publisher)
                && self.model.is_calm()
        });
        for publisher in publishers {
            let datasets = self.model.nodes[publisher].catalogue.datasets.iter().enumerate();
            for (index, dataset) in datasets.filter(|(_, data)| data.access == Access::Public) {
                dataset
                    .files
                    .iter()
                    .try_for_each(|file| self.check_serves_file(publisher, index, file))?;
            }
        }
        Ok(())
    }

    /// Checks that the old URL of a dataset that was handed over leads to its successor's files.
    pub(super) fn check_redirects(self) -> anyhow::Result<()> {
        if !self.model.is_calm() {
            return Ok(());
        }

        for &(former, index) in self.system.datasets.keys() {
            let dataset_at = |node: usize| &self.model.nodes[node].catalogue.datasets[index];
            let mut publisher = former;
            while dataset_at(publisher).access == Access::HandedOver && self.has_records(publisher)
            {
                publisher = self.model.successor(publisher);
            }
            let was_handed_over = publisher != former;
            let is_public = dataset_at(publisher).access == Access::Public;
            if was_handed_over && is_public && self.has_latest_records_of(publisher) {
                dataset_at(publisher)
                    .files
                    .iter()
                    .try_for_each(|file| self.check_serves_file(former, index, file))?;
            }
        }
        Ok(())
    }

    /// Checks that a file's name gives its newest edition, and that each hash gives its edition.
    fn check_serves_file(
        self,
        publisher: usize,
        dataset: usize,
        file: &File,
    ) -> anyhow::Result<()> {
        let Some(newest) = file.editions.last() else { return Ok(()) };
        let path = self.file_path(publisher, dataset, &file.name);
        let by_hash = file.editions.iter().map(|edition| {
            (format!("{path}?edition={}", self.model.editions[*edition].hash()), edition)
        });
        for (path, edition) in [(path.clone(), newest)].into_iter().chain(by_hash) {
            self.system.wait(|| {
                let response = self.system.apis[self.node].get(&path)?;
                let served = markers(&response.body);
                let agency = &self.model.nodes[publisher];
                let has_own_job = publisher == self.node && agency.local.job.is_some();
                let serves_export =
                    agency.exports.iter().flatten().any(|export| served.contains(export));
                let is_overwritten = has_own_job && serves_export;
                let invariant =
                    if is_overwritten { Invariant::LastWord } else { Invariant::NothingLost };
                let is_right = response.body == self.model.editions[*edition].text().as_bytes();
                invariant.require(is_right, || format!("edition {edition} is due, but {response}"))
            })?;
        }
        Ok(())
    }

    /// Checks the held edition, the job, the source and the submissions.
    pub(super) fn check_local_state(self) -> anyhow::Result<()> {
        let local = &self.model.nodes[self.node].local;
        if let Some(Held::Waiting(edition)) = local.held {
            self.check_lists_edition("/api/v1/held", edition, Edition::held_hash)?;
        }
        if local.job.is_some_and(|job| job != Job::Damaged) {
            self.check_has_exactly_one("jobs")?;
        }
        if local.source == Some(Source::Intact) {
            self.check_has_exactly_one("sources")?;
        }
        local.submissions.iter().try_for_each(|serial| {
            self.system.wait(|| {
                let page = self.system.apis[self.node].get(&self.system.submissions[serial])?;
                Invariant::NothingLost
                    .require(page.is_success(), || format!("a submission is gone: {page}"))
            })
        })
    }

    /// Checks that the node's current token works unless it is disabled, and that no earlier one does.
    pub(super) fn check_tokens(self) -> anyhow::Result<()> {
        let current = self.model.nodes[self.node].local.token;
        let tokens_of_node = self.system.tokens.range((self.node, 0)..(self.node + 1, 0));
        for (&(node, serial), secret) in tokens_of_node {
            let is_valid = current == Some(Token { serial, is_enabled: true });
            let invariant = if is_valid { Invariant::NothingLost } else { Invariant::LastWord };
            self.system.wait(|| {
                invariant.require(self.system.accepts_token(node, secret)? == is_valid, || {
                    let verb = if is_valid { "refuses" } else { "accepts" };
                    format!("{} {verb} the token from operation {serial}", NODES[node])
                })
            })?;
        }
        Ok(())
    }

    fn check_lists_edition(
        self,
        path: &str,
        edition: EditionId,
        hash: fn(&Edition) -> String,
    ) -> anyhow::Result<()> {
        self.system.wait(|| {
            let list = self.system.apis[self.node].read(path)?.to_string();
            Invariant::NothingLost
                .require(list.contains(&hash(&self.model.editions[edition])), || {
                    format!("{path} at {} lacks edition {edition}", NODES[self.node])
                })
        })
    }

    fn check_has_exactly_one(self, list_name: &str) -> anyhow::Result<()> {
        self.system.wait(|| {
            let list = self.system.apis[self.node].read(&format!("/api/v1/{list_name}"))?;
            let count = items(&list[list_name]).iter().filter(|entry| !is_portal(entry)).count();
            Invariant::NothingLost
                .require(count == 1, || format!("{} has {count} {list_name}", NODES[self.node]))
        })
    }
}
