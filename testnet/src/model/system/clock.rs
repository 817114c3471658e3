//! Operations on the nodes' clocks. A node gets another clock by a restart.

use std::thread::sleep;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::ensure;
use dela_protocol::time::Timestamp;
use serde_json::Value;

use super::{Step, System, items, text};
use crate::model::operation::{Kind, NODES};
use crate::model::state::{Model, Standing};
use crate::model::violation::Invariant;

const HOUR: Duration = Duration::from_secs(60 * 60);
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// How long a node runs in the wrong month. It signs a summary two minutes after its start.
const WRONG_MONTH_LASTS: Duration = Duration::from_secs(130);
/// How long a node runs in the wrong year, which is enough for the tasks of its start.
const WRONG_YEAR_LASTS: Duration = Duration::from_secs(5);

impl System {
    /// Stops all nodes, and starts them at a later time.
    pub(super) fn let_time_pass(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let nodes = 0..step.before.nodes.len();
        for node in nodes.clone().rev() {
            self.stop(node, step.before)?;
            self.write_exports(node, step.after)?;
        }
        if step.operation.kind == Kind::NextHour {
            self.elapsed += 2 * HOUR;
        } else {
            self.elapsed = self.offset_of_next_month();
            self.last_month = format!("{:.7}", date_ahead(self.elapsed.saturating_sub(15 * DAY)));
        }
        for node in nodes.clone() {
            self.launch(node, step.after)?;
        }
        for node in nodes.filter(|node| step.after.nodes[*node].standing != Standing::Revoked) {
            self.wait_until_ready(node)?;
            self.wait_for_schedule(node)?;
        }
        if step.operation.kind == Kind::CloseMonth {
            self.wait_for_summaries(step.after)?;
        }
        Ok(())
    }

    fn wait_for_summaries(&self, model: &Model) -> anyhow::Result<()> {
        let mut members: Vec<usize> = (0..model.nodes.len()).collect();
        members.retain(|node| model.nodes[*node].standing == Standing::Member);
        // A node signs only once another member has confirmed the new month, or hours after the jump.
        if members.len() < 2 {
            return Ok(());
        }

        for node in &members {
            for signer in &members {
                self.wait(|| {
                    let month = self.finished_month(*node, *signer)?;
                    ensure!(month["basis"] == "signed", "{} has no summary", NODES[*signer]);
                    Ok(())
                })?;
            }
        }
        Ok(())
    }

    /// Returns one member's figures for the month that has ended, as a node reports them.
    pub fn finished_month(&self, node: usize, member: usize) -> anyhow::Result<Value> {
        let period = &self.last_month;
        let path = format!("/api/v1/report?period={period}&agency={}", self.agencies[member]);
        let report = self.apis[node].read(&path)?;
        let month = items(&report["months"]).iter().find(|month| month["month"] == *period);
        Ok(month.cloned().unwrap_or_default())
    }

    pub(super) fn run_with_wrong_clock(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let (ahead, fault_duration) = match step.operation.kind {
            Kind::WrongMonth => (self.offset_of_next_month(), WRONG_MONTH_LASTS),
            _ => (self.elapsed + 400 * DAY, WRONG_YEAR_LASTS),
        };
        self.stop(node, step.before)?;
        self.launch_at(node, step.after.nodes[node].store, ahead)?;
        // This is the length of the fault. A correct node does nothing that could be awaited.
        sleep(fault_duration);
        // A refused backup does no harm.
        let spare_backup = self.path_outside_disk(node, "spare.tar");
        let has_backed_up = step.operation.kind == Kind::BackUpAhead
            && self.run_delad(node, &["backup", &spare_backup.to_string_lossy()])?.status.success();
        self.stop(node, step.before)?;
        self.launch(node, step.after)?;
        self.wait_until_ready(node)?;
        if has_backed_up { self.wait_for_backup_problem(node) } else { Ok(()) }
    }

    fn wait_for_backup_problem(&self, node: usize) -> anyhow::Result<()> {
        self.wait(|| {
            let list = self.apis[node].read("/api/v1/problems")?;
            let is_reported =
                items(&list["problems"]).iter().any(|found| found["kind"] == "backup");
            Invariant::NoFalseGreen
                .require(is_reported, || "a backup from the future counts as new".to_owned())
        })
    }

    /// Waits until no job or source of a node is running or due.
    pub(super) fn wait_for_schedule(&self, node: usize) -> anyhow::Result<()> {
        // A time that is further ahead than any interval came from a wrong clock, and is due too.
        let is_due = |next: &str| {
            Timestamp::parse_rfc3339(next).is_some_and(|next| {
                next <= time_ahead(self.elapsed) || next > time_ahead(self.elapsed + 14 * DAY)
            })
        };
        self.wait(|| {
            for job in items(&self.apis[node].read("/api/v1/jobs")?["jobs"]) {
                let is_busy = match text(&job["state"]) {
                    "paused" | "removed" => false,
                    state => state == "running" || is_due(text(&job["next_at"])),
                };
                ensure!(!is_busy, "a job that is due has not run: {job}");
            }
            for source in items(&self.apis[node].read("/api/v1/sources")?["sources"]) {
                let is_busy = !source["running_since"].is_null()
                    || (source["paused"] != true && is_due(text(&source["next_run_at"])));
                ensure!(!is_busy, "a source that is due has not been harvested: {source}");
            }
            Ok(())
        })
    }

    /// Returns the offset of the tenth day of a later month. From the fourth day on, changes no
    /// longer count in the month before.
    fn offset_of_next_month(&self) -> Duration {
        let mut ahead = self.elapsed + 15 * DAY;
        while !date_ahead(ahead).ends_with("-10") {
            ahead += DAY;
        }
        ahead
    }
}

fn time_ahead(ahead: Duration) -> Timestamp {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp::from_millis(0).after(now + ahead)
}

/// Returns the date at an offset from now, as in `2030-01-31`.
fn date_ahead(ahead: Duration) -> String {
    format!("{:.10}", time_ahead(ahead).to_string())
}
