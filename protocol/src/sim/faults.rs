//! The fault schedule of a run, derived from the seed.

use core::time::Duration;

use super::node::Loss;
use super::{Happening, Simulation, millis};

/// The kinds, frequencies and durations of the faults in a run.
#[derive(Debug, Clone)]
pub struct Faults {
    /// How many replicas there are, each with an agency of its own.
    pub replicas: usize,
    /// How many of 1,000 replicas are dishonest, at most a third.
    pub dishonest_per_mille: u64,
    /// How many of 1,000 messages are lost.
    pub loss_per_mille: u64,
    /// How many of 1,000 messages arrive twice.
    pub duplication_per_mille: u64,
    /// How many of 1,000 messages are held up for longer than a request may
    /// take.
    pub delay_per_mille: u64,
    /// The maximum normal latency. Each message takes a random time up to this, so messages
    /// overtake each other.
    pub latency_max: Duration,
    /// How often the network splits in two, over the whole chaos.
    pub partitions: u64,
    /// How often a link fails in one direction.
    pub deafnesses: u64,
    /// How often a replica crashes, losing what was not flushed.
    pub crashes: u64,
    /// How many crashes come right after a publication was acknowledged, before any other node has
    /// received it.
    pub sudden_crashes: u64,
    /// How many crashes also lose the disk, all but the high-water mark.
    pub disk_losses: u64,
    /// How many crashes lose everything but the keys.
    pub total_losses: u64,
    /// How many crashes end with an old backup being restored.
    pub old_copies: u64,
    /// How often a disk is full for a while.
    pub full_disks: u64,
    /// The maximum clock skew. Each clock is off by a random amount.
    pub skew_max: Duration,
    /// How often a clock jumps ahead, by up to [`skew_max`](Self::skew_max).
    pub clock_jumps: u64,
    /// How many of 1,000 runs skip a quarter of a year in the middle, so that withdrawals are
    /// pruned while some nodes are offline.
    pub ages_per_mille: u64,
    /// How often an agency publishes.
    pub publications: u64,
    /// How long the chaos lasts.
    pub chaos: Duration,
    /// The maximum duration of healing.
    pub healing: Duration,
}

impl Default for Faults {
    /// Twelve replicas, a third of them dishonest, with 20% message loss and every other kind of
    /// fault. They must heal within two reconciliation periods.
    fn default() -> Self {
        Self {
            replicas: 12,
            dishonest_per_mille: 333,
            loss_per_mille: 200,
            duplication_per_mille: 50,
            delay_per_mille: 10,
            latency_max: Duration::from_millis(500),
            partitions: 3,
            deafnesses: 3,
            crashes: 4,
            sudden_crashes: 2,
            disk_losses: 1,
            total_losses: 1,
            old_copies: 1,
            full_disks: 2,
            skew_max: Duration::from_secs(4 * 60 * 60),
            clock_jumps: 2,
            ages_per_mille: 500,
            publications: 60,
            chaos: Duration::from_secs(240),
            healing: Duration::from_secs(150),
        }
    }
}

impl Faults {
    /// Returns the default faults, without dishonest replicas.
    pub fn honest() -> Self {
        Self { dishonest_per_mille: 0, ..Self::default() }
    }

    /// Returns how many of the replicas are dishonest: the last ones.
    pub fn dishonest(&self) -> usize {
        let replicas = u64::try_from(self.replicas).unwrap_or(u64::MAX);
        let count = (replicas.saturating_mul(self.dishonest_per_mille) + 500) / 1000;
        usize::try_from(count).unwrap_or(usize::MAX).min(self.replicas / 3)
    }
}

impl Simulation {
    /// Draws the times and targets of all faults.
    pub(super) fn plan(&mut self) {
        let chaos = millis(self.faults.chaos);
        self.plan_publications(chaos);
        self.plan_crashes(chaos);
        self.plan_network_faults(chaos);
        self.plan_full_disks(chaos);
        self.plan_clock_faults(chaos);

        for node in self.faults.replicas - self.faults.dishonest()..self.faults.replicas {
            self.schedule(Duration::from_secs(1), Happening::Lie { node });
        }
    }

    fn plan_publications(&mut self, chaos: u64) {
        // The first publications are followed by a sudden crash of their honest node.
        for number in 0..self.faults.publications {
            let is_sudden = number < self.faults.sudden_crashes;
            let node = self.index(if is_sudden { self.honest } else { self.nodes.len() });
            let start_millis = self.below(if is_sudden { chaos * 9 / 10 } else { chaos });
            let publish = Happening::Publish { node, then_crash: is_sudden };
            self.schedule_in_millis(start_millis, publish);
            if is_sudden {
                let downtime_millis = self.below(chaos / 10);
                self.schedule_in_millis(
                    start_millis + downtime_millis,
                    Happening::Restart { node },
                );
            }
        }
    }

    fn plan_network_faults(&mut self, chaos: u64) {
        for _ in 0..self.faults.partitions {
            let start_millis = self.below(chaos * 3 / 4);
            let side = (0..self.nodes.len()).map(|_| self.below(2) == 0).collect();
            let duration_millis = self.below(chaos / 4);
            self.schedule_in_millis(start_millis, Happening::Split { side });
            self.schedule_in_millis(start_millis + duration_millis, Happening::Join);
        }

        for _ in 0..self.faults.deafnesses {
            let start_millis = self.below(chaos * 3 / 4);
            let duration_millis = self.below(chaos / 4);
            let node = self.index(self.nodes.len());
            let other = self.index(self.nodes.len());
            let is_deaf_to_all = self.below(2) == 0;
            let to = if is_deaf_to_all { None } else { Some(other) };
            self.schedule_in_millis(start_millis, Happening::Deaf { node, to });
            self.schedule_in_millis(start_millis + duration_millis, Happening::Hear { node });
        }
    }

    fn plan_full_disks(&mut self, chaos: u64) {
        for _ in 0..self.faults.full_disks {
            let node = self.index(self.nodes.len());
            let start_millis = self.below(chaos * 3 / 4);
            let duration_millis = self.below(chaos / 6);
            // Vary which write fails first, so that it can be in the middle of an operation.
            let writes_left = u32::try_from(self.below(4)).unwrap_or(0);
            let full = Happening::Full { node, writes_left };
            let publish = || Happening::Publish { node, then_crash: false };
            self.schedule_in_millis(start_millis, full);
            self.schedule_in_millis(start_millis, publish());
            self.schedule_in_millis(start_millis + duration_millis, Happening::Freed { node });
            self.schedule_in_millis(start_millis + duration_millis + 30_000, publish());
        }
    }

    fn plan_clock_faults(&mut self, chaos: u64) {
        for _ in 0..self.faults.clock_jumps {
            let node = self.index(self.nodes.len());
            let start_millis = self.below(chaos);
            let by = self.below(millis(self.faults.skew_max));
            self.schedule_in_millis(start_millis, Happening::Jump { node, by });
        }

        if self.below(1000) < self.faults.ages_per_mille {
            let start_millis = chaos / 4 + self.below(chaos / 2);
            self.schedule_in_millis(start_millis, Happening::Ages);
        }
    }

    fn plan_crashes(&mut self, chaos: u64) {
        let losses = [
            (Loss::Unflushed, self.faults.crashes),
            (Loss::Disk, self.faults.disk_losses),
            (Loss::Everything, self.faults.total_losses),
            (Loss::OldCopy, self.faults.old_copies),
        ];
        for (loss, count) in losses {
            for _ in 0..count {
                // A crash comes in the first nine tenths of the chaos phase, and the node is down
                // for up to a fifth of the phase's length.
                let node = self.index(self.nodes.len());
                let start_millis = self.below(chaos * 9 / 10);
                let downtime_millis = self.below(chaos / 5);
                if loss == Loss::OldCopy {
                    let copied = self.below(start_millis.max(1));
                    self.schedule_in_millis(copied, Happening::Copy { node });
                }
                self.schedule_in_millis(start_millis, Happening::Crash { node, loss });
                self.schedule_in_millis(
                    start_millis + downtime_millis,
                    Happening::Restart { node },
                );
            }
        }
    }
}
