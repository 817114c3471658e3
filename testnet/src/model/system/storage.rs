//! Operations on a node's disk and data folder.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::Command;

use anyhow::ensure;

use super::machine::{self, Volume};
use super::{Step, System};
use crate::model::edition::files_below;
use crate::model::operation::Kind;
use crate::model::violation::Invariant;

/// The space that `low-disk` leaves: too little to replicate, but enough to publish.
const LOW_FREE_BYTES: u64 = 40 << 20;

/// The parts of the data folder that the manual says are rebuilt.
const CACHES: [&str; 4] = ["search", "values", "combined", "exports"];

impl System {
    pub(super) fn change_disk(&self, step: Step<'_>) -> anyhow::Result<()> {
        let path = self.data(step.operation.node).with_file_name("filler");
        if step.operation.kind == Kind::FreeDisk {
            return Ok(fs::remove_file(path)?);
        }
        let mut filler = File::create(path)?;
        let block = vec![0; 1 << 20];
        let error = loop {
            if let Err(error) = io::Write::write_all(&mut filler, &block) {
                break error;
            }
        };
        ensure!(error.kind() == ErrorKind::StorageFull, "could not fill the disk: {error}");
        if step.operation.kind == Kind::LowDisk {
            filler.set_len(filler.metadata()?.len().saturating_sub(LOW_FREE_BYTES))?;
        }
        Ok(())
    }

    /// Stops a node, changes its data folder, and starts it again.
    pub(super) fn change_data_folder(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.stop(node, step.before)?;
        let data = self.data(node).to_owned();
        let damaged = match step.operation.kind {
            Kind::DamageCaches => {
                CACHES.iter().flat_map(|name| files_below(&data.join(name))).collect()
            }
            Kind::DamageJob => files_below(&data.join("jobs")),
            Kind::DamageSource => files_below(&data.join("sources")),
            Kind::DamageHeld => files_below(&data.join("held")),
            Kind::SeparateStore => {
                self.separate_store(node)?;
                return self.launch(node, step.after);
            }
            _ => return self.launch(node, step.after),
        };
        ensure!(!damaged.is_empty(), "the data folder has no such files to damage");
        for path in damaged {
            truncate(&path)?;
        }
        self.launch(node, step.after)
    }

    /// Runs a node with a damaged state, which must close the dataset and lose nothing.
    pub(super) fn damage_state(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let id = self.datasets[&(node, step.operation.dataset)].clone();
        let path = self.data(node).join("datasets").join(&id);
        self.wait_until_ready(node)?;
        self.stop(node, step.before)?;
        let intact = fs::read(&path)?;
        truncate(&path)?;

        self.launch(node, step.after)?;
        self.wait_until_ready(node)?;
        let api = &self.apis[node];
        let upload = format!("{}/files?name=new.csv", self.dataset_path(step));
        let response = api.send_patiently("POST", &upload, "text/csv", b"a,b\n1,2\n")?;
        Invariant::NothingPrivate.require(response.status == 422, || {
            format!("a dataset takes a file although its rules may be lost: {response}")
        })?;
        self.wait(|| {
            let problems = api.read("/api/v1/problems")?.to_string();
            Invariant::NoFalseGreen.require(problems.contains(&format!("datasets/{id}")), || {
                format!("no problem names the damaged state: {problems}")
            })
        })?;

        self.stop(node, step.before)?;
        fs::write(&path, intact)?;
        fs::remove_file(path.with_extension("damaged"))?;
        self.launch(node, step.after)
    }

    fn separate_store(&mut self, node: usize) -> anyhow::Result<()> {
        let store = self.data(node).join("store");
        let old = self.data(node).with_file_name("old-store");
        fs::rename(&store, &old)?;
        self.store_volumes.insert(node, Volume::mount(&store)?);
        machine::run(Command::new("cp").arg("-a").arg(old.join(".")).arg(&store))?;
        Ok(fs::remove_dir_all(old)?)
    }
}

fn truncate(path: &Path) -> io::Result<()> {
    let file = File::options().write(true).open(path)?;
    file.set_len(file.metadata()?.len() / 2)
}
