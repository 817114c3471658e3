//! The faults of the chaos phase. They prefer publishers and holders, where they matter most.

use core::time::Duration;

use super::catalogue::{Catalogue, News};
use super::node::Node;
use super::{CHAOS, DAY, Fault, HOUR, Happening, MINUTE, Run, SECOND, START, Simulation};
use crate::file_replicas::{Role, Scope};
use crate::id::FileId;

/// The maximum number of times that each fault is injected in a run. The other faults result from
/// these.
const PLAN: &[(Fault, u64)] = &[
    (Fault::Disconnection, 10),
    (Fault::Restart, 8),
    (Fault::ShortAbsence, 12),
    (Fault::LongAbsence, 8),
    (Fault::Arrival, 3),
    (Fault::Departure, 5),
    (Fault::PublisherDeath, 2),
    (Fault::Expulsion, 1),
    (Fault::FullDisk, 12),
    (Fault::LoweredRoom, 2),
    (Fault::Exclusion, 4),
    (Fault::Pin, 2),
    (Fault::BitRot, 12),
    (Fault::DiskLoss, 5),
    (Fault::Publication, 5),
    (Fault::Removal, 5),
];

impl Simulation {
    pub(super) fn plan_faults(&mut self) {
        for (fault, most) in PLAN {
            for _ in 0..self.chance.between(most / 3, *most) {
                // Some faults strike during the first placement.
                let span = if self.chance.per_mille(100) { 20 * MINUTE } else { CHAOS };
                self.schedule_within(span, Happening::Fault(*fault));
            }
        }
    }

    pub(super) fn pick_node(&mut self, is_suitable: impl Fn(&Node) -> bool) -> Option<usize> {
        let all = 0..self.nodes.len();
        let suitable: Vec<usize> = all.filter(|at| is_suitable(&self.nodes[*at])).collect();
        self.chance.pick(&suitable)
    }

    fn pick_victim(&mut self, fault: Fault) -> Option<usize> {
        let is_running = |node: &Node| node.is_up && !node.is_expelled;
        let is_publisher = |node: &Node| node.is_sound() && node.is_up && !node.own.is_empty();
        let is_holder = |node: &Node| {
            node.is_sound()
                && node.is_up
                && node.copies.values().any(|role| *role != Role::SmallCopy)
        };
        if fault == Fault::LoweredRoom
            && let Some(node) = self.last_holder()
        {
            return Some(node);
        }
        // Most faults hit a holder. A fifth hit a publisher, and some kinds can hit any running node.
        match (fault, self.chance.below(10)) {
            (Fault::Arrival, _) => self.pick_node(|node| !node.is_member),
            (Fault::PublisherDeath | Fault::Publication | Fault::Removal, _) | (_, 0..=1) => {
                self.pick_node(is_publisher)
            }
            (Fault::ShortAbsence | Fault::LongAbsence | Fault::Departure, 2..=3)
            | (Fault::Expulsion, 2..=5) => self.pick_node(is_running),
            (Fault::FullDisk | Fault::Pin, _) => {
                self.pick_node(|node| node.is_sound() && node.is_up)
            }
            _ => self.pick_node(is_holder),
        }
    }

    /// Returns a running node that has the last honest copy of another agency's file.
    fn last_holder(&self) -> Option<usize> {
        self.listed_files().iter().find_map(|key| {
            let holders: Vec<usize> = self.holders(&key.file).collect();
            let [last] = holders[..] else { return None };
            (self.nodes[last].is_up && self.nodes[last].copies.contains_key(key)).then_some(last)
        })
    }

    pub(super) fn inject(&mut self, fault: Fault) -> Run {
        let Some(node) = self.pick_victim(fault) else { return Ok(()) };
        self.note(node, || format!("suffers: {fault}"));
        if fault != Fault::FullDisk {
            self.tally.fault(fault);
        }

        match fault {
            Fault::Disconnection => self.disconnect(node),
            Fault::Restart => self.interrupt(node, SECOND, MINUTE),
            Fault::ShortAbsence => self.interrupt(node, MINUTE, 20 * HOUR),
            Fault::LongAbsence => self.interrupt(node, DAY + HOUR, 3 * DAY),
            Fault::Arrival => {
                self.nodes[node].is_member = true;
                self.publish_offers();
                return self.start(node);
            }
            Fault::Departure | Fault::PublisherDeath => {
                self.nodes[node].is_dead = true;
                self.stop(node);
            }
            Fault::Expulsion => {
                self.nodes[node].is_expelled = true;
                self.publish_offers();
                self.schedule(4 * HOUR, Happening::Stop { node });
            }
            Fault::FullDisk => {
                let duration = self.chance.between(HOUR, 2 * DAY);
                let end = START.after(Duration::from_millis(CHAOS));
                self.nodes[node].disk_full_until = self.after(duration).min(end);
            }
            Fault::LoweredRoom | Fault::Exclusion | Fault::Pin => {
                return self.change_rules(node, fault);
            }
            Fault::BitRot => self.rot(node),
            Fault::DiskLoss => self.lose_disk(node),
            Fault::Publication | Fault::Removal => return self.change_dataset(node, fault),
            Fault::Loss | Fault::LateRemoval => {}
        }
        Ok(())
    }

    fn disconnect(&mut self, node: usize) {
        let peers: Vec<usize> = self.nodes[node].peers.iter().copied().collect();
        for peer in peers {
            self.nodes[peer].peers.remove(&node);
            self.schedule(0, Happening::Closed { node, peer });
        }
    }

    /// Stops a node, and starts it again at most a day after the end of chaos.
    fn interrupt(&mut self, node: usize, shortest: u64, longest: u64) {
        self.stop(node);
        let duration = self.chance.between(shortest, longest);
        let latest = START.after(Duration::from_millis(CHAOS + DAY + HOUR));
        self.schedule_at(self.after(duration).min(latest), Happening::Start { node });
    }

    fn rot(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        let shelf = if node.own.is_empty() { &mut node.replicas } else { &mut node.own };
        let files: Vec<FileId> = shelf.keys().copied().collect();
        let Some(file) = self.chance.pick(&files) else { return };
        let piece = self.chance.below(u64::from(self.contents[&file].pieces()));
        shelf.entry(file).and_modify(|stored| stored.damaged_piece = u32::try_from(piece).ok());
        self.note(index, || format!("has damage in {file:?}"));
    }

    /// Erases a node's catalogue and, usually, its files.
    fn lose_disk(&mut self, index: usize) {
        self.interrupt(index, MINUTE, 6 * HOUR);
        let node = &mut self.nodes[index];
        node.view = Catalogue::default();
        if self.chance.per_mille(750) {
            node.own.clear();
            node.replicas.clear();
            node.copies.clear();
        }
    }

    fn change_rules(&mut self, index: usize, fault: Fault) -> Run {
        let held: Vec<_> = self.nodes[index].copies.keys().copied().collect();
        let keys = if fault == Fault::Exclusion { held } else { self.listed_files() };
        let dataset = self.chance.pick(&keys).and_then(|key| self.catalogue.listing(key).next());
        let scope = dataset.map(|dataset| match self.chance.below(2) {
            0 => Scope::Agency(dataset.agency),
            _ => Scope::Dataset(dataset.id),
        });

        let used = self.space_of(self.nodes[index].copies.keys());
        let rules = &mut self.nodes[index].rules;
        match (fault, scope) {
            (Fault::Exclusion, Some(scope)) => {
                rules.pins.remove(&scope);
                rules.exclusions.insert(scope);
            }
            (Fault::Pin, Some(scope)) => {
                rules.exclusions.remove(&scope);
                rules.pins.insert(scope);
            }
            (Fault::LoweredRoom, _) => {
                // The room becomes 0 to 2 times the space in use, in steps of a half, but never
                // grows.
                rules.room_bytes = (used * self.chance.below(5) / 2).min(rules.room_bytes);
            }
            _ => {}
        }

        let rules = rules.clone();
        self.note(index, || format!("has {rules:?}"));
        self.nodes[index].changed_at = self.now;
        if let Some(planner) = &mut self.nodes[index].planner {
            planner.set_rules(rules);
        }

        self.publish_offers();
        self.step(index)?;
        self.receive_news(index, News::Roster)?;
        self.check_deletions(index)
    }

    /// Adds or removes an edition or a whole dataset. The publisher knows of it at once.
    fn change_dataset(&mut self, publisher: usize, fault: Fault) -> Run {
        let datasets =
            self.catalogue.datasets.iter().filter(|(_, dataset)| dataset.publisher == publisher);
        let numbers: Vec<usize> = datasets.map(|(number, _)| *number).collect();
        let Some(mut number) = self.chance.pick(&numbers) else { return Ok(()) };

        // A publication then adds a whole dataset, and a removal takes all editions.
        let concerns_whole_dataset = self.chance.per_mille(300);
        let mut editions = if concerns_whole_dataset {
            Vec::new()
        } else {
            self.catalogue.datasets[&number].editions.clone()
        };
        if fault == Fault::Publication {
            editions.push(self.random_file());
            if concerns_whole_dataset {
                number = self.catalogue.datasets.len();
            }
        } else if !editions.is_empty() {
            editions.remove(self.chance.index(editions.len()));
        }

        self.publish(number, publisher, editions);
        self.receive_news(publisher, News::Dataset(number))
    }
}
