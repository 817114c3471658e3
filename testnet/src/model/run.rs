//! One run: applies each operation to the nodes and to the model.

use super::checks;
use super::links::Links;
use super::mirror::Mirror;
use super::operation::{Kind, Operation, Sequence};
use super::reports::Reports;
use super::state::{Disk, Model};
use super::system::{Outcome, Settings, Step, System};

/// The nodes of a run, and their model.
#[derive(Debug)]
pub struct Run {
    pub system: System,
    pub model: Model,
    /// One client for each node. Releases up to 0.3.0 cannot be mirrored, and get none.
    pub mirrors: Vec<Mirror>,
    /// The URLs that the nodes have handed out. Releases up to 0.5.0 have no lasting ones.
    pub links: Option<Links>,
    /// The reports on the month that has ended. Releases up to 0.5.0 rewrite them.
    pub reports: Option<Reports>,
    /// The operations so far, including one that has failed.
    pub performed: Vec<Operation>,
}

impl Run {
    /// Starts the nodes that a sequence needs.
    pub fn start(settings: &Settings, sequence: &Sequence) -> anyhow::Result<Self> {
        let model = Model::new(sequence.topology);
        let needs_mounts = sequence.operations.iter().any(|operation| operation.kind.mounts());
        let system = System::start(settings, model.nodes.len(), needs_mounts)?;
        let has_events = system.apis[0].get("/api/v1/events/batch")?.status != 404;
        let mirrors = if has_events {
            system.apis.iter().map(|_| Mirror::default()).collect()
        } else {
            Vec::new()
        };
        let openapi = String::from_utf8(system.apis[0].get("/api/v1/openapi.json")?.body)?;
        let links = openapi.contains("citation_url").then(Links::default);
        let reports = openapi.contains("left_members").then(Reports::default);
        Ok(Self { system, model, mirrors, links, reports, performed: Vec::new() })
    }

    /// Performs an operation. It is skipped if the model does not allow it, as after a refused upload.
    pub fn step(&mut self, operation: Operation) -> anyhow::Result<()> {
        checks::follow_restored_jobs(&self.system, &mut self.model)?;
        if !self.model.allows(operation) {
            return Ok(());
        }
        self.performed.push(operation);
        let settles = operation.kind == Kind::Settle || operation.kind.settles_first();
        if settles {
            checks::settle(&self.system, &mut self.model)?;
        }
        self.update_mirrors(settles)?;
        if let Some(reports) = &mut self.reports {
            if settles {
                reports.check(&self.system, &self.model)?;
            }
            reports.follow(operation);
        }

        let mut after = self.model.clone();
        after.apply(operation);
        match self.system.perform(Step { operation, before: &self.model, after: &after })? {
            Outcome::Acknowledged => self.model = after,
            Outcome::Refused => self.model.editions = after.editions,
        }

        // The model does not know what a snapshot has of the other agencies' data.
        if matches!(operation.kind, Kind::RollBack | Kind::SnapshotMemory) {
            checks::settle(&self.system, &mut self.model)?;
        }
        self.visit_links()
    }

    /// Checks the URLs so far, and collects those of the tables that have changed.
    fn visit_links(&mut self) -> anyhow::Result<()> {
        let Some(links) = &mut self.links else { return Ok(()) };
        links.follow(&self.model);
        checks::check_links(&self.system, &self.model, links)?;
        links.collect(&self.system, &self.model)
    }

    /// Lets the clients follow before every operation, so that a later event hides no missing one.
    fn update_mirrors(&mut self, is_settled: bool) -> anyhow::Result<()> {
        let clients = self.mirrors.iter_mut().zip(&self.system.apis).zip(&self.model.nodes);
        for ((mirror, api), node) in clients.filter(|(_, node)| node.is_running()) {
            // On a full disk, the search index cannot follow, so the node refuses a listing.
            if is_settled && node.disk != Disk::Full {
                self.system.wait(|| mirror.check(api))?;
            } else {
                // The node may be unavailable now. The next check reports an error that lasts.
                mirror.follow(api).ok();
            }
        }
        Ok(())
    }

    /// Checks the invariants. Then frees all disks and starts all nodes, and checks them again.
    pub fn finish(&mut self) -> anyhow::Result<()> {
        let settle = Operation::new(Kind::Settle, [0; 3]);
        if self.performed.last() != Some(&settle) {
            self.step(settle)?;
        }
        if self.model.is_calm() {
            return Ok(());
        }
        for node in 0..self.model.nodes.len() {
            self.step(Operation::new(Kind::FreeDisk, [node, 0, 0]))?;
            self.step(Operation::new(Kind::Start, [node, 0, 0]))?;
        }
        self.step(settle)
    }
}
