//! Compares the running nodes with the model.
//!
//! Invariant: each check is polled until it passes, so a slow machine only delays the result. The
//! checks for absent data come last, when the nodes have shown that they have caught up.

mod answers;
mod availability;
mod community;
mod links;
mod listings;
mod privacy;
mod problems;

pub(super) use self::links::check_links;
use super::state::{Disk, Job, Model, Standing};
use super::system::System;

/// One running node, and the model to compare it with.
#[derive(Debug, Clone, Copy)]
struct Check<'a> {
    system: &'a System,
    model: &'a Model,
    node: usize,
}

/// Waits until all invariants hold at every running node.
pub(super) fn settle(system: &System, model: &mut Model) -> anyhow::Result<()> {
    model.spread();
    follow_restored_jobs(system, model)?;

    let running = (0..model.nodes.len()).filter(|node| model.nodes[*node].is_running());
    let checks: Vec<Check<'_>> = running.map(|node| Check { system, model, node }).collect();
    let stages = [
        Check::redacted_cells,
        Check::own_files,
        Check::local_state,
        Check::tokens,
        Check::titles,
        Check::other_files,
        Check::redirects,
        Check::author,
        Check::notices,
        Check::combined_table,
        Check::multi_file_tables,
        Check::listings,
        Check::figures,
        Check::summary,
        Check::routes,
        Check::held_editions,
        Check::data_folder,
        // A removal that has only now arrived may have taken other rows with it.
        Check::combined_table,
        Check::confirmations,
        Check::problems,
    ];
    stages.into_iter().try_for_each(|stage| checks.iter().copied().try_for_each(stage))
}

/// Updates the model for each restored job that has chosen to publish its export.
pub(super) fn follow_restored_jobs(system: &System, model: &mut Model) -> anyhow::Result<()> {
    for node in 0..model.nodes.len() {
        let agency = &model.nodes[node];
        if let Some(Job::Behind { export, .. }) = agency.local.job
            && agency.is_running()
        {
            let path = Check { system, model, node }.file_path(node, 0, &agency.job_file().name);
            if system.apis[node].get(&path)?.body == model.editions[export].text().as_bytes() {
                model.catch_up(node);
            }
        }
    }
    Ok(())
}

impl Check<'_> {
    fn file_path(self, publisher: usize, dataset: usize, name: &str) -> String {
        format!("/dataset/{}/file/{name}", self.system.datasets[&(publisher, dataset)])
    }

    /// Returns whether this node must have a publisher's latest records.
    fn is_current(self, publisher: usize) -> bool {
        let agency = &self.model.nodes[publisher];
        publisher == self.node
            || (agency.standing == Standing::Member
                && agency.current_at.contains(&self.node)
                && self.model.nodes[self.node].is_in_federation())
    }

    /// Returns whether this node must list a publisher's datasets, even if it serves no files.
    fn has_records(self, publisher: usize) -> bool {
        let agency = &self.model.nodes[publisher];
        if agency.standing != Standing::Revoked {
            return self.is_current(publisher);
        }
        agency.is_kept
            && agency.current_at.contains(&self.node)
            && self.model.nodes[self.node].is_in_federation()
    }

    fn has_space(self) -> bool {
        self.model.nodes[self.node].disk == Disk::Ample
    }
}
