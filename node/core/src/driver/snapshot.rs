//! Builds the status snapshots that the driver publishes, and decides when the next one is due.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_protocol::api;
use dela_protocol::id::AgencyId;
use dela_protocol::replica::Strike;
use dela_store::StoreError;

use super::{Driver, STATUS_INTERVAL};
use crate::control::status::DriverStatus;
use crate::ops::alerts::{self, Findings};
use crate::telemetry::Counts;

/// The shortest time between two snapshots that changes trigger. A snapshot visits every agency,
/// and a busy node has thousands of changes a second.
const STATUS_INTERVAL_MIN: Duration = Duration::from_millis(20);

/// Snapshots that changes trigger take at most one part in this many of the loop's time.
const STATUS_TIME_SHARE: u32 = 50;

impl Driver {
    /// Returns the time until the next status snapshot is due.
    pub(super) fn status_due_in(&self) -> Duration {
        let pause = (self.status_took * STATUS_TIME_SHARE).max(STATUS_INTERVAL_MIN);
        let interval =
            if self.is_status_stale { pause.min(STATUS_INTERVAL) } else { STATUS_INTERVAL };
        interval.saturating_sub(self.status_sent_at.elapsed())
    }

    /// Returns a copy of a peer with its current traffic counters and strikes.
    fn with_counters(&self, peer: &api::Peer) -> api::Peer {
        let mut peer = peer.clone();
        let bytes = self.network.bytes(&peer.node);
        peer.bytes_received = bytes.received;
        peer.bytes_sent = bytes.sent;

        let Some(account) = self.replica.account(&peer.node) else { return peer };
        let totals = account.totals();
        peer.records_received = totals.records_received;
        peer.records_sent = totals.records_sent;
        peer.announcements = totals.announcements;
        peer.requests = totals.requests;
        peer.throttled = (totals.throttled > 0).then(|| api::Throttled {
            count: totals.throttled,
            since: account.throttled_since(self.clock.time),
        });
        peer.strikes = u32::try_from(account.strikes(self.clock.time)).unwrap_or(u32::MAX);
        peer.last_strikes = account.last_strikes().map(strike).collect();
        peer
    }

    fn cut_off_peers(&self) -> Vec<api::CutOff> {
        let peers = self.replica.cut_offs().map(|peer| api::CutOff {
            node: peer.node,
            at: peer.at,
            strikes: peer.strikes.iter().map(strike).collect(),
        });
        let mut cut_off: Vec<_> = peers.collect();
        cut_off.reverse();
        cut_off
    }

    fn throttled_agencies(&self) -> BTreeMap<AgencyId, api::AgencyThrottled> {
        let throttled = self.replica.throttled_agencies().into_iter().map(|entry| {
            let reason = entry.quota.to_string();
            (entry.agency, api::AgencyThrottled { reason, since: entry.since, until: entry.until })
        });
        throttled.collect()
    }

    fn traffic_counts(&self) -> Counts {
        Counts {
            replica: self.replica.totals(),
            bytes: self.network.bytes_total(),
            dropped: self.network.dropped(),
        }
    }

    /// Offers the council's newer acts to peers, and tells the network which peers are members.
    fn share_council_with_peers(&mut self) {
        self.network.current_peers().for_each(|peer| self.replica.offer_later_acts(peer));
        self.network.set_members(&self.council, |peer| self.replica.is_member(peer));
    }

    /// Updates the alerts, and sends a new status snapshot.
    pub(super) fn send_status(&mut self) -> Result<(), StoreError> {
        self.is_status_stale = false;
        let started_at = Instant::now();
        let last_change = self.reader.last_change()?;
        // A commit that only drops records, such as expired withdrawals, has no `Event::Changed`.
        if last_change != self.status_sender.borrow().last_change {
            self.search.notify();
        }

        let recovery = self.replica.recovery();
        self.answer_wait.report(self.replica.missing_answers());

        if self.council.digest() != self.replica.federation().digest() {
            self.council = Arc::new(self.replica.federation().clone());
        }
        self.update_applications();
        self.report_failures();
        self.share_council_with_peers();

        let reflection = self.network.reflection();
        let findings = Findings {
            reflection,
            room: self.disk.room(),
            turned_away: self.replica.turned_away(),
        };
        self.alerts.set_held_for_twin(self.replica.is_paused());
        self.alerts.update(&findings, self.clock.time);
        self.status_sender.send_replace(DriverStatus {
            troubles: self.alerts.list().to_vec(),
            is_out_of_step: alerts::is_out_of_step(&reflection),
            root: self.replica.root(),
            node: self.network.node_id(),
            addresses: self.network.addresses(),
            peers: self.peers.values().map(|peer| self.with_counters(peer)).collect(),
            cut_off: self.cut_off_peers(),
            throttled: self.throttled_agencies(),
            counts: self.traffic_counts(),
            behind: self.replica.behind() as u64,
            withheld: self.replica.withheld(),
            recovery,
            arrival: self.startup.arrival(),
            withholds_files: self.withholds_files,
            is_member: self.replica.belongs(),
            council: Arc::clone(&self.council),
            applications: Arc::clone(&self.applications),
            policy: Arc::clone(&self.policy),
            catalogues: self.replica.catalogues().count() as u64,
            last_change,
        });

        let lacks_acts = self.network.knows_others() && !self.replica.has_current_acts();
        self.lacks_acts.send_replace(lacks_acts);

        self.status_sent_at = Instant::now();
        self.status_took = self.status_sent_at.duration_since(started_at);
        Ok(())
    }
}

fn strike(strike: &Strike) -> api::Strike {
    api::Strike { at: strike.at, reason: strike.reason.clone() }
}
