//! Checks that nothing is lost, and that nothing has replaced a person's choice.

use super::Check;
use crate::model::edition::{Edition, EditionId, markers};
use crate::model::operation::NODES;
use crate::model::state::{Access, File, Held, Job, Source, Token};
use crate::model::system::{is_portal, items};
use crate::model::violation::Invariant;

impl Check<'_> {
    pub(super) fn own_files(self) -> anyhow::Result<()> {
        let datasets = self.model.nodes[self.node].catalogue.datasets.iter().enumerate();
        for (index, dataset) in datasets {
            for file in &dataset.files {
                for id in &file.trashed {
                    self.lists("/api/v1/trash", *id, Edition::hash)?;
                }
                if dataset.is_closed() {
                    file.editions
                        .iter()
                        .try_for_each(|id| self.lists("/api/v1/trash", *id, Edition::hash))?;
                } else {
                    self.serves(self.node, index, file)?;
                }
            }
        }
        Ok(())
    }

    pub(super) fn other_files(self) -> anyhow::Result<()> {
        let publishers = (0..self.model.nodes.len()).filter(|publisher| {
            *publisher != self.node && self.is_current(*publisher) && self.model.is_calm()
        });
        for publisher in publishers {
            let datasets = self.model.nodes[publisher].catalogue.datasets.iter().enumerate();
            for (index, dataset) in datasets.filter(|(_, data)| data.access == Access::Public) {
                dataset.files.iter().try_for_each(|file| self.serves(publisher, index, file))?;
            }
        }
        Ok(())
    }

    /// Checks that the old URL of a dataset that was handed over leads to its successor's files.
    pub(super) fn redirects(self) -> anyhow::Result<()> {
        if !self.model.is_calm() {
            return Ok(());
        }

        for &(former, index) in self.system.datasets.keys() {
            let dataset = |node: usize| &self.model.nodes[node].catalogue.datasets[index];
            let mut publisher = former;
            while dataset(publisher).access == Access::HandedOver && self.has_records(publisher) {
                publisher = self.model.successor(publisher);
            }
            if publisher != former
                && self.is_current(publisher)
                && dataset(publisher).access == Access::Public
            {
                dataset(publisher)
                    .files
                    .iter()
                    .try_for_each(|file| self.serves(former, index, file))?;
            }
        }
        Ok(())
    }

    /// Checks that a file's name gives its newest edition, and that each hash gives its edition.
    fn serves(self, publisher: usize, dataset: usize, file: &File) -> anyhow::Result<()> {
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
                let is_overwritten = publisher == self.node
                    && agency.local.job.is_some()
                    && agency.exports.iter().flatten().any(|export| served.contains(export));
                let invariant =
                    if is_overwritten { Invariant::LastWord } else { Invariant::NothingLost };
                let is_right = response.body == self.model.editions[*edition].text().as_bytes();
                invariant.require(is_right, || format!("edition {edition} is due, but {response}"))
            })?;
        }
        Ok(())
    }

    /// Checks the held edition, the job, the source and the submissions.
    pub(super) fn local_state(self) -> anyhow::Result<()> {
        let local = &self.model.nodes[self.node].local;
        if let Some(Held::Waiting(edition)) = local.held {
            self.lists("/api/v1/held", edition, Edition::held_hash)?;
        }
        if local.job.is_some_and(|job| job != Job::Damaged) {
            self.has_one("jobs")?;
        }
        if local.source == Some(Source::Intact) {
            self.has_one("sources")?;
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
    pub(super) fn tokens(self) -> anyhow::Result<()> {
        let current = self.model.nodes[self.node].local.token;
        for (&(node, serial), secret) in
            self.system.tokens.range((self.node, 0)..(self.node + 1, 0))
        {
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

    fn lists(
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

    fn has_one(self, name: &str) -> anyhow::Result<()> {
        self.system.wait(|| {
            let list = self.system.apis[self.node].read(&format!("/api/v1/{name}"))?;
            let count = items(&list[name]).iter().filter(|one| !is_portal(one)).count();
            Invariant::NothingLost
                .require(count == 1, || format!("{} has {count} {name}", NODES[self.node]))
        })
    }
}
