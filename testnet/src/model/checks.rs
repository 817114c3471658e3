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
        Check::check_redacted_cells,
        Check::check_own_files,
        Check::check_local_state,
        Check::check_tokens,
        Check::check_titles,
        Check::check_other_files,
        Check::check_redirects,
        Check::check_author,
        Check::check_notices,
        Check::check_combined_table,
        Check::check_multi_file_tables,
        Check::check_listings,
        Check::check_figures,
        Check::check_summary,
        Check::check_routes,
        Check::check_held_editions,
        Check::check_data_folder,
        // A removal that has only now arrived may have taken other rows with it.
        Check::check_combined_table,
        Check::check_confirmations,
        Check::check_problems,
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
            let check = Check { system, model, node };
            let path = check.file_path(node, 0, &agency.job_file().name);
            let served = system.apis[node].get(&path)?.body;
            let has_published_export = served == model.editions[export].text().as_bytes();
            if has_published_export {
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
    fn has_latest_records_of(self, publisher: usize) -> bool {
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
            return self.has_latest_records_of(publisher);
        }
        agency.is_kept
            && agency.current_at.contains(&self.node)
            && self.model.nodes[self.node].is_in_federation()
    }

    fn has_space(self) -> bool {
        self.model.nodes[self.node].disk == Disk::Ample
    }
}
