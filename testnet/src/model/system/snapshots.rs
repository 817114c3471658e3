//! Snapshots of a node's machine, with and without its memory.
//!
//! A snapshot with memory is a frozen process. The node's later life runs in a second process, on a
//! copy of the data folder, until the first one continues.

use std::path::Path;
use std::process::Command;
use std::{fs, mem};

use anyhow::Context as _;

use super::{Api, Step, System, machine};
use crate::cluster::{Cluster, Member};
use crate::model::operation::NODES;
use crate::model::state::{HUB, SavedAs};
use crate::sample::Sample;

/// A process that is not part of the federation now. Dropping it ends the process and deletes its data.
#[derive(Debug)]
pub(super) struct FrozenNode(Member);

impl Drop for FrozenNode {
    fn drop(&mut self) {
        if let Err(error) = self.0.kill().and_then(|()| self.0.wipe_all_but(&[])) {
            crate::say(&format!("could not delete a snapshot: {error:#}"));
        }
    }
}

impl System {
    pub(super) fn take_snapshot(&self, node: usize) -> anyhow::Result<()> {
        self.freeze_and_copy(node, &self.path_outside_disk(node, "snapshot"))?;
        self.cluster.members[node].resume()
    }

    pub(super) fn take_snapshot_with_memory(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.frozen.remove(&node);
        let mut other = FrozenNode(self.prepare_twin(node, step.after.serial)?);
        self.freeze_and_copy(node, &other.0.data)?;
        self.swap_process(node, &mut other);
        self.frozen.insert(node, other);

        // The hub would otherwise keep its connection to the frozen process until that times out.
        self.stop(HUB, step.before)?;
        self.launch(HUB, step.after)?;
        self.launch(node, step.after)?;
        self.wait_until_ready(HUB)?;
        self.wait_until_ready(node)
    }

    pub(super) fn roll_back(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.wait_for_replicas(step)?;
        self.cluster.members[node].kill()?;

        if step.before.nodes[node].saved_as == SavedAs::SnapshotWithMemory {
            let mut frozen = self.frozen.remove(&node).context("there is no snapshot")?;
            self.swap_process(node, &mut frozen);
            self.cluster.members[node].resume()?;
        } else {
            replace_folder(self.data(node), &self.path_outside_disk(node, "snapshot"))?;
            self.launch(node, step.after)?;
        }
        self.continue_after_going_back(step)
    }

    fn freeze_and_copy(&self, node: usize, copy: &Path) -> anyhow::Result<()> {
        self.wait_until_ready(node)?;
        self.cluster.members[node].pause()?;
        replace_folder(copy, self.data(node))?;
        // Unlike a copy, a snapshot leaves no sign in the folder.
        Ok(fs::remove_file(copy.join("provenance"))?)
    }

    /// Returns a leaf with the settings of `node`, but with another data folder and port.
    fn prepare_twin(&self, node: usize, serial: usize) -> anyhow::Result<Member> {
        let original = &self.cluster.members[node];
        let sample =
            Sample { folder: format!("{}/data-{serial}", NODES[node]), ..original.sample.clone() };
        let mut cluster =
            Cluster::prepare(&self.settings.program, vec![sample], Some(self.folder.path()))?;

        let mut twin = cluster.members.remove(0);
        twin.federation = None;
        twin.p2p.clear();
        twin.log_file.clone_from(&original.log_file);
        twin.other_settings.clone_from(&original.other_settings);
        Ok(twin)
    }

    fn swap_process(&mut self, node: usize, other: &mut FrozenNode) {
        let member = &mut self.cluster.members[node];
        mem::swap(member, &mut other.0);
        self.apis[node] = Api::new(NODES[node], member, self.settings.patience);
    }
}

fn replace_folder(folder: &Path, source: &Path) -> anyhow::Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    machine::run(Command::new("cp").arg("-a").arg(source).arg(folder))
}
