//! The operations on a node's job, its exports and its held edition.

use std::fs;

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::{Step, System, items, text};
use crate::model::operation::Kind;
use crate::model::state::{Job, Model};
use crate::model::violation::Invariant;

impl System {
    /// Makes a node's exports equal to the model's.
    pub(super) fn write_exports(&self, node: usize, model: &Model) -> anyhow::Result<()> {
        let folder = self.path_outside_disk(node, "exports");
        for (number, export) in model.nodes[node].exports.iter().enumerate() {
            let path = folder.join(format!("{number}.csv"));
            let wanted = export.map(|edition| model.editions[edition].original());
            let on_disk = fs::read_to_string(&path).ok();
            if on_disk == wanted {
                continue;
            }

            match wanted {
                Some(content) => {
                    let partial = path.with_extension("part");
                    fs::write(&partial, content)?;
                    fs::rename(partial, path)?;
                }
                None => fs::remove_file(path)?,
            }
        }
        Ok(())
    }

    pub(super) fn run_job(&self, step: Step<'_>) -> anyhow::Result<()> {
        let job = self.request_run(step)?;
        self.finish_run(step, &job)
    }

    /// Writes the export, adds or resumes the job if necessary, and requests a run. Returns the job's
    /// path.
    pub(super) fn request_run(&self, step: Step<'_>) -> anyhow::Result<String> {
        let node = step.operation.node;
        let api = &self.apis[node];
        let agency = &step.after.nodes[node];
        self.wait_until_ready(node)?;
        self.write_exports(node, step.after)?;
        let from = format!("folder:exports/{}.csv", agency.exports.len() - 1);
        let job_before = step.before.nodes[node].local.job;
        if job_before.is_none() {
            let dataset = &self.datasets[&(node, 0)];
            let file = &agency.job_file().name;
            let new_job =
                json!({"dataset": dataset, "file": file, "from": from, "every_minutes": 60});
            api.change("POST", "/api/v1/jobs", &new_job)?;
        }
        let list = api.read("/api/v1/jobs")?;
        let job = items(&list["jobs"]).first().context("the job is gone")?;
        let path = format!("/api/v1/jobs/{}", text(&job["id"]));
        if job["definition"]["from"] != from {
            api.change("PATCH", &path, &json!({"from": from}))?;
        }
        if job_before.is_some_and(|state| state != Job::Active) {
            api.change("PATCH", &path, &json!({"is_paused": false}))?;
        }
        api.change("POST", &format!("{path}/run"), &Value::Null)?;
        Ok(path)
    }

    /// Waits for the end of a run. The checks then judge what it has published.
    pub(super) fn finish_run(&self, step: Step<'_>, path: &str) -> anyhow::Result<()> {
        let node = step.operation.node;
        let job = self.wait(|| {
            let job = self.apis[node].read(path)?;
            ensure!(!matches!(text(&job["state"]), "new" | "running"), "the run goes on: {job}");
            Ok(job)
        })?;
        let before = &step.before.nodes[node];
        let is_overruled = before.local.job == Some(Job::Active) && before.job_file().is_corrected;
        let may_be_held =
            before.local.may_need_review || before.local.job.is_some_and(|job| job != Job::Active);
        match (step.operation.kind, text(&job["state"])) {
            (Kind::RunShort | Kind::RunDoubled | Kind::RunPrivate | Kind::RunMissing, _) => Ok(()),
            (_, "published" | "unchanged") => Invariant::LastWord
                .require(!is_overruled, || format!("a job has replaced a person's edition: {job}")),
            (_, "held") if may_be_held => self.decide_on_held(node, "POST", "/accept"),
            _ => anyhow::bail!("a good export was not published: {job}"),
        }
    }

    pub(super) fn review_held_edition(&self, step: Step<'_>) -> anyhow::Result<()> {
        match step.operation.kind {
            Kind::Accept => self.decide_on_held(step.operation.node, "POST", "/accept"),
            _ => self.decide_on_held(step.operation.node, "DELETE", ""),
        }
    }

    fn decide_on_held(&self, node: usize, method: &str, action: &str) -> anyhow::Result<()> {
        let list = self.apis[node].read("/api/v1/held")?;
        let mut editions = items(&list["editions"]).iter();
        let held = editions.find(|edition| edition["is_published"] != true);
        let id = text(&held.context("no edition is held")?["id"]);
        self.apis[node]
            .change(method, &format!("/api/v1/held/{id}{action}"), &Value::Null)
            .map(drop)
    }
}
