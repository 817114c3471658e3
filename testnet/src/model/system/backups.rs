//! Backups and restores, with `delad`'s commands.

use std::fs;
use std::io::Read as _;
use std::process::{Output, Stdio};

use anyhow::{Context as _, ensure};

use super::{Step, System, require_success};
use crate::chance::Chance;
use crate::model::edition::{REDACTED, Shape, markers};
use crate::model::operation::NODES;
use crate::model::state::{Access, HUB, Store};
use crate::model::violation::Invariant;

/// The size of a file that keeps a backup waiting for its reader: several times a pipe's buffer.
const ATTACHMENT_BYTES: usize = 400_000;

/// The file with the warnings of a node's latest backup.
const MESSAGES: &str = "backup.log";

impl System {
    /// Fails unless a restore or a verification has succeeded, or has found only the damage of which
    /// the backup itself warned.
    pub(super) fn require_restored(&self, node: usize, output: &Output) -> anyhow::Result<()> {
        let warnings =
            fs::read_to_string(self.path_outside_disk(node, MESSAGES)).unwrap_or_default();
        let is_expected = output.status.code() == Some(1) && warnings.contains("no intact copy");
        let findings = String::from_utf8_lossy(&output.stdout).into_owned();
        if is_expected { Ok(()) } else { require_success(output).context(findings) }
    }

    pub(super) fn back_up(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let path = self.path_outside_disk(node, "backup.tar");
        self.wait_until_ready(node)?;
        let output = self.run_delad(node, &["backup", &path.to_string_lossy()])?;
        let messages = String::from_utf8_lossy(&output.stderr);
        if output.status.success() {
            fs::write(self.path_outside_disk(node, MESSAGES), &output.stderr)?;
        }
        if step.before.nodes[node].is_damaged() {
            let is_reported = !output.status.success() || messages.contains("damaged");
            return Invariant::NoFalseGreen
                .require(is_reported, || format!("a backup ignores damaged state: {messages}"));
        }
        require_success(&output)?;
        let verified = self.run_delad(node, &["backup", "--verify", &path.to_string_lossy()])?;
        self.require_restored(node, &verified)?;

        let mut saved_editions = markers(&fs::read(path)?).into_iter();
        let private_edition = saved_editions.find(|edition| {
            *edition == REDACTED || step.before.editions[*edition].shape == Shape::Private
        });
        Invariant::NothingPrivate.require(private_edition.is_none(), || {
            format!("the backup of {} has a file that is stopped or unredacted", NODES[node])
        })
    }

    /// Runs the job while a backup waits for its reader, as if it were writing large files.
    pub(super) fn back_up_during_run(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let path = format!("{}/files?name=attachment.bin", self.dataset_path(step));
        let attachment = Chance::new(node as u64).bytes(ATTACHMENT_BYTES);
        self.apis[node]
            .send_patiently("POST", &path, "application/octet-stream", &attachment)?
            .json()?;
        let mut command = self.cluster.members[node].command(&self.settings.program);
        command.args(["backup", "-"]).stdin(Stdio::null());
        let mut backup = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let mut archive = vec![0; ATTACHMENT_BYTES / 4];
        let first_read = backup.stdout.as_mut().context("no pipe")?.read_exact(&mut archive);
        // The request returns when the run has ended, or after two seconds if the backup delays it.
        let job_path = self.request_run(step);
        let output = backup.wait_with_output()?;
        require_success(&output)?;
        first_read?;
        fs::write(self.path_outside_disk(node, MESSAGES), &output.stderr)?;
        archive.extend(output.stdout);
        fs::write(self.path_outside_disk(node, "backup.tar"), archive)?;
        self.finish_run(step, &job_path?)
    }

    pub(super) fn restore(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.wait_for_replicas(step)?;
        self.cluster.members[node].kill()?;
        let path = self.path_outside_disk(node, "backup.tar");
        let path = path.to_string_lossy();

        // A store on a volume of its own is lost with the disk. Otherwise the folder is still there.
        if self.store_volumes.remove(&node).is_some() {
            fs::remove_dir_all(self.data(node))?;
        }
        self.require_restored(node, &self.run_delad(node, &["restore", "--replace", &path])?)?;
        for entry in fs::read_dir(self.data(node))? {
            let entry = entry?;
            if entry.file_name().to_string_lossy().starts_with("before-restore-") {
                fs::remove_dir_all(entry.path())?;
            }
        }
        self.launch(node, step.after)?;
        self.continue_after_going_back(step)
    }

    /// Waits until the node says that it has gone back in time, and has its catalogue again.
    pub(super) fn continue_after_going_back(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.wait(|| {
            let problems = self.apis[node].read("/api/v1/problems")?.to_string();
            Invariant::NoFalseGreen.require(problems.contains("restore-went-back"), || {
                format!("{} does not say that it has gone back in time", NODES[node])
            })
        })?;
        self.wait_until_ready(node)?;

        let local = &step.after.nodes[node].local;
        // An operator with nothing to check clears the flag. Jobs and sources are left waiting.
        // A node that has lost its folder serves no files until then.
        let has_lost_folder = step.before.nodes[node].store == Store::Separate;
        if has_lost_folder || (local.job.is_none() && local.source.is_none()) {
            self.apis[node].change("POST", "/api/v1/resume", &serde_json::Value::Null)?;
        }
        self.wait_for_schedule(node)
    }

    /// Waits until the hub holds a leaf's public files, so that the leaf's disk can be lost.
    pub(super) fn wait_for_replicas(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        if node == HUB || step.before.is_alone(node) {
            return Ok(());
        }

        let path = format!("/api/v1/replicas/copies?agency={}&limit=100", self.agencies[node]);
        let datasets = step.before.nodes[node].catalogue.datasets.iter();
        let public = datasets.filter(|dataset| dataset.access == Access::Public);
        for edition in public.flat_map(|dataset| &dataset.files).flat_map(|file| &file.editions) {
            let hash = step.before.editions[*edition].hash();
            self.wait(|| {
                let copies = self.apis[HUB].read(&path)?.to_string();
                ensure!(copies.contains(&hash), "the hub has no replica of edition {edition}");
                Ok(())
            })?;
        }
        Ok(())
    }
}
