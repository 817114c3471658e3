//! A run with hubs and leaves: the hubs form a mesh, and each leaf has the two links that its
//! [`HubChoice`] gives it. A third of the hubs are dishonest. Two of those withhold everything while
//! they claim to be in step, and the others lie like any dishonest node.
//!
//! Every agency publishes. Beside the usual invariants, a leaf with one honest hub must miss
//! nothing before any rotation, and all honest nodes must agree after a bounded number of them.

use core::time::Duration;
use std::collections::BTreeMap;

use super::node::Node;
use super::{Agencies, Failure, Faults, Happening, Run, Simulation, Violation, millis};
use crate::hubs::{HubChoice, OVERDUE_AFTER};
use crate::id::{AgencyId, HeadId, NodeId};
use crate::replica::Replica;

/// The number of catalogues that a leaf must obtain in one period of healing.
const AGENCIES_PER_HEALING: usize = 300;

/// The hubs, and each leaf's choice among them.
#[derive(Debug)]
pub(super) struct Hubs {
    hubs: Vec<usize>,
    leaves: BTreeMap<usize, HubChoice>,
}

impl Simulation {
    /// Prepares a run with hubs and at least twelve agencies. Messages are lost, nodes crash and the
    /// network splits, but no disk is lost.
    #[doc(hidden)]
    pub fn with_hubs(seed: u64, agencies: usize) -> Self {
        let faults = Faults {
            replicas: agencies.max(12),
            loss_per_mille: 20,
            delay_per_mille: 1,
            partitions: 1,
            disk_losses: 0,
            total_losses: 0,
            old_copies: 0,
            full_disks: 0,
            skew_max: Duration::from_secs(5),
            ages_per_mille: 0,
            chaos: Duration::from_secs(30),
            ..Faults::default()
        };
        let mut run = Self::new(seed, faults);

        let dishonest_hubs = if agencies > 500 { 3 } else { 2 };
        // The honest nodes have the lowest numbers, so this gives two honest hubs for each liar.
        let hubs: Vec<usize> =
            (0..2 * dishonest_hubs).chain(run.honest..run.honest + dishonest_hubs).collect();
        let leaves = (0..run.nodes.len()).filter(|index| !hubs.contains(index));
        let choice = |index| {
            HubChoice::new(&[&seed.to_be_bytes()[..], run.node_id(index).as_bytes()].concat())
        };
        let leaves = leaves.map(|index| (index, choice(index))).collect();
        run.hubs = Some(Hubs { hubs, leaves });

        for node in 0..run.nodes.len() {
            let publish_after = Duration::from_millis(run.below(millis(run.faults.chaos)));
            run.schedule(publish_after, Happening::Publish { node, then_crash: false });
        }
        run
    }

    /// Runs with at most this many rotations. Returns the number of honest leaves that began
    /// without an honest hub, and the number of rotations until all agreed.
    ///
    /// # Errors
    ///
    /// The first violated invariant.
    #[doc(hidden)]
    pub fn run_with_hubs(&mut self, rotations_max: usize) -> Result<(usize, usize), Failure> {
        self.link_hubs()?;
        (0..self.nodes.len()).try_for_each(|node| self.start(node))?;
        self.run_until(self.now.after(self.faults.chaos), None)?;
        self.heal()?;
        self.run_until(self.now.after(self.faults.healing), None)?;

        let has_honest_hub =
            |index: &usize| self.linked(*index).iter().any(|hub| self.is_honest(*hub));
        let served: Vec<usize> = (0..self.honest).filter(has_honest_hub).collect();
        // A hub with many leaves gets some records late, by when those leaves have backed off.
        for _ in 1..self.nodes.len().div_ceil(AGENCIES_PER_HEALING) {
            if self.check_served(&served).is_err() {
                self.run_until(self.now.after(self.faults.healing), None)?;
            }
        }
        self.check_served(&served)?;

        let mut rotations = 0;
        while rotations < rotations_max && self.common_root().is_none() {
            // Nothing happens in the rest of a rotation's period, so it is skipped.
            self.rotate_hubs();
            self.link_hubs()?;
            self.run_until(self.now.after(self.faults.healing), None)?;
            rotations += 1;
        }

        self.check_agreement(Agencies::Honest)?;
        self.check_offers()?;
        Ok((self.honest - served.len(), rotations))
    }

    fn link_hubs(&mut self) -> Run {
        let hub_indices = self.hub_indices();
        let available: Vec<NodeId> = hub_indices.keys().copied().collect();
        let Some(Hubs { hubs, leaves }) = &mut self.hubs else { return Ok(()) };

        // The hubs form a full mesh.
        let mut links = Vec::new();
        for hub in hubs.iter().copied() {
            links.extend(hubs.iter().filter(|other| hub < **other).map(|other| (hub, *other)));
        }
        for (leaf, choice) in leaves {
            for hub in choice.choose(&available) {
                links.extend(hub_indices.get(&hub).map(|hub_index| (*leaf, *hub_index)));
            }
        }
        self.relink(&links)
    }

    /// Makes every leaf choose another hub, which takes effect when the links are next made.
    fn rotate_hubs(&mut self) {
        let available: Vec<NodeId> = self.hub_indices().into_keys().collect();
        for choice in self.hubs.iter_mut().flat_map(|hubs| hubs.leaves.values_mut()) {
            choice.rotate(&available);
        }
    }

    fn hub_indices(&self) -> BTreeMap<NodeId, usize> {
        let indices = self.hubs.iter().flat_map(|hubs| &hubs.hubs);
        indices.map(|index| (self.node_id(*index), *index)).collect()
    }

    /// Fails unless these nodes hold the same heads of each other's agencies.
    fn check_served(&self, served: &[usize]) -> Run {
        let nodes = || served.iter().filter_map(|index| self.nodes.get(*index));
        let heads_held_by = |node: &Node| -> BTreeMap<AgencyId, HeadId> {
            let held = node.replica().into_iter().flat_map(Replica::catalogues);
            held.filter_map(|catalogue| Some((catalogue.id(), catalogue.head.as_ref()?.id())))
                .collect()
        };

        let own_heads: Vec<_> = nodes()
            .filter_map(|node| heads_held_by(node).remove_entry(&node.agency.id()))
            .collect();

        for (index, held) in served.iter().zip(nodes().map(heads_held_by)) {
            let missing = own_heads.iter().find(|(agency, head)| held.get(agency) != Some(head));
            if let Some((agency, _)) = missing {
                let what =
                    format!("{index} has an honest hub, but lacks the head of {}", agency.short());
                return Err(self.failure(Violation::Diverged, &what));
            }
        }
        Ok(())
    }

    pub(super) fn is_withholding_hub(&self, index: usize) -> bool {
        self.hubs.is_some() && (self.honest..self.honest + 2).contains(&index)
    }

    /// Lets a leaf prefer a hub that has delivered an overdue head, as the real driver does.
    pub(super) fn note_delivery(&mut self, index: usize, agency: AgencyId, peer: NodeId) {
        let now = self.local_time(index);
        let head_age = self.replica_at(index).and_then(|replica| replica.head_age(&agency, now));
        let is_overdue = head_age.is_some_and(|age| age >= OVERDUE_AFTER);
        if self.chaotic || !is_overdue {
            return;
        }
        if let Some(choice) = self.hubs.as_mut().and_then(|hubs| hubs.leaves.get_mut(&index)) {
            choice.prefer(peer);
        }
    }
}
