//! The metrics of replicas.
//!
//! Invariant: the only label is the reason for a shortfall, which has a fixed set of values.

use dela_protocol::file_replicas::Shortfall;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use super::Label;
use super::samples::{Sample, SampledMetrics, register};

/// The state of replicas in numbers. Each edition counts as a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ReplicaFigures {
    /// The other agencies that offer space for all of this agency's files.
    pub offers: u64,
    /// The files that this agency shares.
    pub own_files: u64,
    /// The number of those that are below the target, for each reason that has any.
    pub shortfalls: Vec<(Shortfall, u64)>,
    /// The agency's files that have no verified holder.
    pub without_replica: u64,
    /// Those of them that no other agency is copying.
    pub single_copies: u64,
    /// Those of them for which no agency has or offers room.
    pub without_room: u64,
    /// The space that this node offers.
    pub room_bytes: u64,
    /// The space that its copies use.
    pub used_bytes: u64,
    /// The copies that it holds.
    pub held: u64,
    /// The copies that it has yet to fetch.
    pub waiting: u64,
    /// The copies that wait for other agencies to take them over.
    pub leaving: u64,
    /// Whether a full disk stops it from storing more.
    pub is_disk_full: bool,
    /// The removals that some agency has not confirmed.
    pub unconfirmed_removals: u64,
    /// Those of them that should have been confirmed by now.
    pub overdue_removals: u64,
    /// Why this node keeps failing to store or erase removals, if it does.
    pub erasure_failure: Option<String>,
    /// The audits that other nodes passed.
    pub audits_passed: u64,
    /// The audits that other nodes failed.
    pub audits_failed: u64,
    /// The copies stored since the start.
    pub stored: u64,
    /// The copies deleted since the start.
    pub deleted: u64,
    /// The copies found damaged or missing since the start.
    pub damaged: u64,
}

impl ReplicaFigures {
    /// Returns the number of the agency's files that are below the target.
    pub fn below_target(&self) -> u64 {
        self.shortfalls.iter().map(|(_, files)| files).sum()
    }

    fn gauges(&self) -> [Sample; 11] {
        [
            ("own_files", "Editions of files that this agency shares", self.own_files),
            (
                "files_without_replica",
                "This agency's editions that no other agency is verified to hold",
                self.without_replica,
            ),
            (
                "replica_offers",
                "Other agencies that offer space for all of this agency's files",
                self.offers,
            ),
            ("replica_room_bytes", "Space offered for other agencies' files", self.room_bytes),
            ("replica_used_bytes", "Space used by other agencies' files", self.used_bytes),
            ("replicas_held", "Copies held for other agencies", self.held),
            ("replicas_waiting", "Copies that this node has yet to fetch", self.waiting),
            ("replicas_leaving", "Copies kept until other agencies take them over", self.leaving),
            (
                "replica_disk_full",
                "1 if a full disk stops this node from storing more copies",
                u64::from(self.is_disk_full),
            ),
            (
                "removals_unconfirmed",
                "Removed editions whose deletion some agency has not confirmed",
                self.unconfirmed_removals,
            ),
            (
                "removals_overdue",
                "Unconfirmed removals that are more than a week old",
                self.overdue_removals,
            ),
        ]
    }

    fn counters(&self) -> [Sample; 5] {
        [
            ("replica_audits_passed", "Audits that other nodes passed", self.audits_passed),
            ("replica_audits_failed", "Audits that other nodes failed", self.audits_failed),
            ("replicas_stored", "Copies fetched and stored for other agencies", self.stored),
            ("replicas_deleted", "Copies deleted on removal, exclusion or handover", self.deleted),
            ("replicas_damaged", "Copies found damaged or missing on this node", self.damaged),
        ]
    }
}

/// The registered metrics.
#[derive(Debug, Clone)]
pub(super) struct ReplicaMetrics {
    sampled: SampledMetrics,
    below_target: Family<Label, Gauge>,
}

impl ReplicaMetrics {
    /// Registers the metrics, all at zero.
    pub(super) fn register(registry: &mut Registry) -> Self {
        let zero = ReplicaFigures::default();
        let sampled = SampledMetrics::register(registry, &zero.gauges(), &zero.counters());

        let help = "This agency's editions with fewer than three verified holders, by reason";
        let below_target = register(registry, "files_below_target", help);
        let metrics = Self { sampled, below_target };
        metrics.set(&zero);
        metrics
    }

    pub(super) fn set(&self, figures: &ReplicaFigures) {
        let signed = |value: u64| i64::try_from(value).unwrap_or(i64::MAX);
        self.sampled.set(&figures.gauges(), &figures.counters());
        for shortfall in Shortfall::ALL {
            let files = figures.shortfalls.iter().find(|(known, _)| *known == shortfall);
            let gauge = self.below_target.get_or_create(&[("reason", shortfall.word().to_owned())]);
            gauge.set(files.map_or(0, |(_, files)| signed(*files)));
        }
    }
}
