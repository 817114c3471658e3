//! Counts the replica service's state for the health checks, the metrics and the overview, so that
//! all three agree.

use core::time::Duration;

use dela_protocol::file_replicas::{FileStatus, Shortfall};
use dela_protocol::id::AgencyId;
use dela_protocol::limits::REPLICAS_TARGET;
use dela_protocol::time::Timestamp;

use crate::ops::health::replicas::CONFIRMED_WITHIN_DAYS;
use crate::replicas::Replicas;
use crate::telemetry::replicas::ReplicaFigures;

pub(super) fn count(items: usize) -> u64 {
    u64::try_from(items).unwrap_or(u64::MAX)
}

/// Returns why a file has too few verified holders, if it has.
pub(super) fn shortfall_of(status: &FileStatus) -> Option<Shortfall> {
    let is_short = status.holders.len() < REPLICAS_TARGET;
    is_short.then(|| status.shortfall.unwrap_or(Shortfall::InProgress))
}

/// Returns the current figures of the node whose agency is `own`.
pub fn figures(replicas: &Replicas, own: &AgencyId, now: Timestamp) -> ReplicaFigures {
    let files = replicas.own_files();
    let removals = replicas.removals();
    let usage = replicas.usage();
    let counters = replicas.counters();
    let offers = replicas.offers();

    let shortfalls = Shortfall::ALL.into_iter().map(|shortfall| {
        let short = files.iter().filter(|file| shortfall_of(&file.status) == Some(shortfall));
        (shortfall, count(short.count()))
    });
    let usable_offers = offers
        .iter()
        .filter(|(agency, offer)| *agency != own && offer.accepts(own) && !offers.is_leaf(agency));

    let without_replica = files.iter().filter(|file| file.status.holders.is_empty());
    let reasons_without_replica = without_replica.clone().filter_map(|file| file.status.shortfall);
    let lacks_room = [Shortfall::NoRoom, Shortfall::Declined, Shortfall::TooFewOffers];

    let unconfirmed = removals.iter().filter(|removal| removal.is_unconfirmed());
    let waiting = removals.iter().filter(|removal| removal.is_waiting);
    let confirmation_time = Duration::from_secs(CONFIRMED_WITHIN_DAYS * 24 * 60 * 60);
    let overdue = waiting.filter(|removal| now.since(removal.removed_at) > confirmation_time);

    ReplicaFigures {
        offers: count(usable_offers.count()),
        own_files: count(files.len()),
        shortfalls: shortfalls.filter(|(_, files)| *files > 0).collect(),
        without_replica: count(without_replica.count()),
        single_copies: count(
            reasons_without_replica
                .clone()
                .filter(|reason| *reason != Shortfall::InProgress)
                .count(),
        ),
        without_room: count(
            reasons_without_replica.filter(|reason| lacks_room.contains(reason)).count(),
        ),
        room_bytes: usage.room_bytes,
        used_bytes: usage.used_bytes,
        held: usage.files,
        waiting: usage.waiting,
        leaving: count(replicas.copies().iter().filter(|copy| copy.is_leaving).count()),
        is_disk_full: usage.is_disk_full,
        unconfirmed_removals: count(unconfirmed.count()),
        overdue_removals: count(overdue.count()),
        erasure_failure: replicas.erasure_failure(),
        audits_passed: counters.audits_passed,
        audits_failed: counters.audits_failed,
        stored: counters.stored_files,
        deleted: counters.deleted_files,
        damaged: counters.damaged_files,
    }
}
