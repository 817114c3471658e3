//! The real nodes of a run, and the operations on them.
//!
//! Invariant: the nodes are unmodified programs. Faults come from outside: from the file system, from
//! signals, from libfaketime and from a seccomp filter.

mod api;
mod backups;
mod catalogues;
mod clock;
mod community;
mod council;
mod jobs;
mod listings;
pub mod machine;
mod publishing;
mod rehearsals;
mod snapshots;
mod storage;
mod tokens;

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use dela_demo::web_server::WebServer;

pub use self::api::{Api, Response, items, text};
pub use self::catalogues::{TITLE_WORD, title};
pub use self::listings::{LISTED_FILES, is_portal};
use self::machine::Volume;
use super::edition::EditionId;
use super::operation::{Kind, NODES, Operation};
use super::state::{Disk, Model, Store};
use crate::cluster::Cluster;
use crate::sample::Sample;

const AGENCIES: [&str; NODES.len()] = ["Aby kommun", "Beby kommun", "Ceby kommun"];

/// The longest pause between two attempts of a wait.
const PAUSE_MAX: Duration = Duration::from_secs(3);

/// The settings that all runs of a command share.
#[derive(Debug, Clone)]
pub struct Settings {
    /// `delad` or `dela-testnet`.
    pub program: PathBuf,
    /// The timeout for each condition.
    pub patience: Duration,
}

/// The result of an operation that did not fail.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    Acknowledged,
    /// The node refused it for lack of disk space.
    Refused,
}

/// An operation, and the model before and after it.
#[derive(Debug, Clone, Copy)]
pub struct Step<'a> {
    pub operation: Operation,
    pub before: &'a Model,
    pub after: &'a Model,
}

/// The nodes, and the ids that they have assigned.
#[derive(Debug)]
pub struct System {
    // The fields are dropped in this order: the processes, their volumes, and the folder of both.
    cluster: Cluster,
    /// The process in each snapshot with memory, by its node.
    frozen: BTreeMap<usize, snapshots::FrozenNode>,
    store_volumes: BTreeMap<usize, Volume>,
    _disks: Vec<Volume>,
    folder: tempfile::TempDir,
    /// The server of the catalogues and the listed files.
    site: WebServer,
    settings: Settings,
    /// How far ahead of the machine's clock the right time is.
    elapsed: Duration,
    pub apis: Vec<Api>,
    pub agencies: Vec<String>,
    /// The specification's first id, which must keep working after every handover.
    pub specification: String,
    /// The specification that the listed datasets follow, once there is one.
    pub listed_specification: String,
    /// The ids of the listed datasets, by their node and their index.
    pub listings: BTreeMap<(usize, usize), String>,
    /// The id of each dataset, by its node and its index.
    pub datasets: BTreeMap<(usize, usize), String>,
    /// The path of each submission's page, by its serial number.
    pub submissions: BTreeMap<usize, String>,
    /// The secret of every named token so far, by its node and its serial number.
    pub tokens: BTreeMap<(usize, usize), String>,
    /// The month that `next-month` has ended.
    pub last_month: String,
    /// The edition that each PNG was first served for, by the picture's hash.
    pub pictures: RefCell<HashMap<blake3::Hash, EditionId>>,
}

impl System {
    /// Starts a federation of `count` nodes. With `has_small_disks`, each gets a volume of its own.
    pub fn start(settings: &Settings, count: usize, has_small_disks: bool) -> anyhow::Result<Self> {
        let folder = tempfile::Builder::new().prefix("dela-model-").tempdir()?;
        let mut disks = Vec::new();
        let mut samples = Vec::new();
        for (node, agency) in NODES.into_iter().zip(AGENCIES).take(count) {
            if has_small_disks {
                disks.push(Volume::mount(&folder.path().join(node))?);
            }
            let folder = format!("{node}/data");
            samples.push(Sample { name: agency.to_owned(), folder, catalogue: None, files: &[] });
        }

        let mut cluster = Cluster::prepare(&settings.program, samples, Some(folder.path()))?;
        for (member, node) in cluster.members.iter_mut().zip(NODES) {
            let exports = folder.path().join(format!("{node}-exports"));
            fs::create_dir(&exports)?;
            member.federation = None;
            member.peers.clear();
            member.log_file = Some(folder.path().join(format!("{node}.log")));
            member.other_settings = vec![
                "source_networks = [\"127.0.0.1\"]".to_owned(),
                "link_networks = [\"127.0.0.1\"]".to_owned(),
                "jobs.settle_seconds = 0".to_owned(),
                // The second node treats every combined table as a large one.
                format!("combined.batch_rows = {}", if node == NODES[1] { 0 } else { 50_000 }),
                format!("jobs.folders.exports = '{}'", exports.display()),
            ];
        }

        let apis = cluster.members.iter().zip(NODES);
        let mut system = Self {
            apis: apis.map(|(member, node)| Api::new(node, member, settings.patience)).collect(),
            cluster,
            frozen: BTreeMap::new(),
            tokens: BTreeMap::new(),
            store_volumes: BTreeMap::new(),
            _disks: disks,
            folder,
            site: WebServer::start(0)?,
            settings: settings.clone(),
            elapsed: Duration::ZERO,
            agencies: Vec::new(),
            specification: String::new(),
            listed_specification: String::new(),
            listings: BTreeMap::new(),
            datasets: BTreeMap::new(),
            submissions: BTreeMap::new(),
            last_month: String::new(),
            pictures: RefCell::default(),
        };
        system.found_federation()?;
        Ok(system)
    }

    /// Performs an operation that the model allows.
    pub fn perform(&mut self, step: Step<'_>) -> anyhow::Result<Outcome> {
        let Operation { kind, node, .. } = step.operation;
        match kind {
            Kind::Settle => {}
            Kind::Publish
            | Kind::Edit
            | Kind::Restrict
            | Kind::Withdraw
            | Kind::Reopen
            | Kind::ReopenWhole => self.change_dataset(step)?,
            Kind::Upload | Kind::Rename | Kind::Expire => return self.upload(step),
            Kind::Patch => self.patch(step)?,
            Kind::Join | Kind::Date | Kind::Split => self.group_files(step)?,
            Kind::HandOver => self.hand_over(step)?,
            Kind::HandOverSpecification => {
                self.hand_over_specification(step.before.author, step.after.author)?;
            }
            Kind::PostNotice | Kind::WithdrawNotice => self.change_notice(step)?,
            Kind::Nightly => return self.run_script(step),
            Kind::UploadPage => self.upload_page(step)?,
            Kind::Redact | Kind::MaskMore => self.redact(step)?,
            Kind::Keep | Kind::StopKeeping => self.change_kept_edition(step)?,
            Kind::Revert => self.revert(step)?,
            Kind::Remove | Kind::Trash | Kind::Erase | Kind::EraseEdition => self.remove(step)?,
            Kind::EraseTrashed => self.erase_trashed(step)?,
            Kind::Untrash => self.undo_removal(step)?,
            Kind::EmptyTrash => self.empty_trash(node)?,
            Kind::Run
            | Kind::RunShort
            | Kind::RunDoubled
            | Kind::RunPrivate
            | Kind::RunMissing
            | Kind::Repoint => {
                self.run_job(step)?;
            }
            Kind::Accept | Kind::Discard => self.review_held_edition(step)?,
            Kind::Harvest => self.harvest(step)?,
            Kind::DropSource => self.drop_source(node)?,
            Kind::Ask => self.submit_question(step)?,
            Kind::List
            | Kind::Unlist
            | Kind::OwnerJoins
            | Kind::OwnerUploads
            | Kind::ChangeIris
            | Kind::OwnerRemoves
            | Kind::Confirm
            | Kind::Claim => self.change_listing(step)?,
            Kind::BackUp => self.back_up(step)?,
            Kind::BackUpDuringRun => self.back_up_during_run(step)?,
            Kind::Restore => self.restore(step)?,
            Kind::Rehearse => self.rehearse(step)?,
            Kind::Snapshot => self.take_snapshot(node)?,
            Kind::SnapshotMemory => self.take_snapshot_with_memory(step)?,
            Kind::RollBack => self.roll_back(step)?,
            Kind::AddToken | Kind::RevokeToken | Kind::EnableToken => self.change_token(step)?,
            _ => self.perform_on_node(step)?,
        }
        Ok(Outcome::Acknowledged)
    }

    /// Performs an operation on a node's process, membership, disk or clock.
    fn perform_on_node(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let Operation { kind, node, .. } = step.operation;
        match kind {
            Kind::Stop => self.stop(node, step.before),
            Kind::Kill => self.cluster.members[node].kill(),
            Kind::Start => self.launch(node, step.after),
            Kind::Suspend | Kind::Readmit | Kind::Revoke | Kind::Resign | Kind::Rejoin => {
                self.change_standing(step)
            }
            Kind::Move => self.move_away(node),
            Kind::RenameAgency => self.rename_agency(step),
            Kind::Rotate => self.rotate(node),
            Kind::LowDisk | Kind::FullDisk | Kind::FreeDisk => self.change_disk(step),
            Kind::SeparateStore
            | Kind::NoSwap
            | Kind::DamageCaches
            | Kind::DamageJob
            | Kind::DamageHeld
            | Kind::DamageSource => self.change_data_folder(step),
            Kind::DamageState => self.damage_state(step),
            Kind::NextHour | Kind::NextMonth | Kind::CloseMonth => self.let_time_pass(step),
            Kind::WrongMonth | Kind::WrongYear | Kind::BackUpAhead => {
                self.run_with_wrong_clock(step)
            }
            _ => bail!("{kind} is not implemented"),
        }
    }

    /// Repeats an attempt until it succeeds. After the timeout, returns its last error.
    pub fn wait<T>(&self, attempt: impl FnMut() -> anyhow::Result<T>) -> anyhow::Result<T> {
        poll(self.settings.patience, attempt)
    }

    /// Changes the timeout of [`System::wait`].
    pub const fn set_patience(&mut self, patience: Duration) {
        self.settings.patience = patience;
    }

    /// Returns a node's data folder.
    pub fn data(&self, node: usize) -> &Path {
        &self.cluster.members[node].data
    }

    /// Copies the nodes' logs to a new folder that outlasts the run, and returns it.
    pub fn save_logs(&self) -> anyhow::Result<PathBuf> {
        let saved = tempfile::Builder::new().prefix("dela-model-logs-").tempdir()?.keep();
        for log in self.cluster.members.iter().map(crate::cluster::Member::log) {
            fs::copy(&log, saved.join(log.file_name().unwrap_or_default()))?;
        }
        Ok(saved)
    }

    /// Returns a path outside the node's disk.
    fn path_outside_disk(&self, node: usize, name: &str) -> PathBuf {
        self.folder.path().join(format!("{}-{name}", NODES[node]))
    }

    fn launch(&mut self, node: usize, model: &Model) -> anyhow::Result<()> {
        self.launch_at(node, model.nodes[node].store, self.elapsed)
    }

    /// Starts a node whose clock is `ahead` of the machine's, and waits until it responds.
    fn launch_at(&mut self, node: usize, store: Store, ahead: Duration) -> anyhow::Result<()> {
        let member = &mut self.cluster.members[node];
        let program = &self.settings.program;
        member.wrapper = machine::clock_wrapper(ahead)?;
        if store == Store::WithoutSwap {
            machine::without_swap(|| member.start(program))?;
        } else {
            member.start(program)?;
        }
        // Poll until the node either exits or responds.
        let exit = poll(self.settings.patience, || match member.ended() {
            Some(exit) => Ok(Some(exit)),
            None => self.apis[node].get("/api/v1/status")?.json().map(|_| None),
        })?;
        match exit {
            Some(exit) => bail!("{} did not start ({exit})\n{}", NODES[node], member.last_words()),
            None => Ok(()),
        }
    }

    fn stop(&mut self, node: usize, model: &Model) -> anyhow::Result<()> {
        let stopped = self.cluster.members[node].stop();
        // A node that cannot flush its store rightly exits with an error.
        if model.nodes[node].disk == Disk::Full { Ok(()) } else { stopped }
    }

    /// Waits until a node may publish.
    fn wait_until_ready(&self, node: usize) -> anyhow::Result<()> {
        self.wait(|| {
            let status = self.apis[node].read("/api/v1/status")?;
            // A leaf that has gone back in time hears only its hub, which is never behind here.
            if text(&status["reason"]).contains("--accept-loss") {
                let accept = "/api/v1/resume?accept_loss=true";
                self.apis[node].change("POST", accept, &serde_json::Value::Null)?;
            }
            // A node that is low on disk space is `impaired`, but still publishes.
            let is_low_on_disk =
                items(&status["troubles"]).iter().any(|alert| alert["kind"] == "disk");
            let has_ready_state = matches!(text(&status["state"]), "ready" | "catching_up");
            let is_ready = (is_low_on_disk || has_ready_state) && status["recovery"].is_null();
            ensure!(is_ready, "{} is still {}: {}", NODES[node], status["state"], status["reason"]);
            Ok(())
        })
    }

    /// Runs one of `delad`'s commands on a node's data folder.
    fn run_delad(&self, node: usize, arguments: &[&str]) -> anyhow::Result<Output> {
        let mut command = self.cluster.members[node].command(&self.settings.program);
        let output = command.args(arguments).stdin(Stdio::null()).output();
        output.context("could not run delad")
    }
}

/// Fails with a command's messages unless it has succeeded.
fn require_success(output: &Output) -> anyhow::Result<()> {
    let messages = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the command ended with {}: {messages}", output.status);
    Ok(())
}

/// Repeats an attempt until it succeeds, or `patience` runs out.
pub fn poll<T>(
    patience: Duration,
    mut attempt: impl FnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let begun = Instant::now();
    loop {
        let is_last = begun.elapsed() >= patience;
        match attempt() {
            Err(_) if !is_last => sleep(PAUSE_MAX.min(crate::cluster::POLL + begun.elapsed() / 4)),
            result => return result,
        }
    }
}
