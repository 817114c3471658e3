//! Tests of publishing on an agency's own replica, and of its propagation to others.

use core::time::Duration;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::Federation;
use dela_protocol::limits::{EPOCH_GAP, RECORDS_PER_AGENCY_MAX, RECOVERY_SETTLE};
use dela_protocol::record::Position;
use dela_protocol::replica::{Event, Input, Output, PublishError, Published, Replica};
use dela_protocol::store::{Batch, HighWater, MemoryStore, Store as _};
use dela_protocol::time::Timestamp;

use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::{
    DAY, START, TestAgency, dataset, datasets, federation, position, withdrawal,
};

/// Opens LUFT's replica outside a cluster.
fn open_luft(store: MemoryStore, now: Timestamp) -> Replica<MemoryStore> {
    let TestAgency { agency, signer } = test_agency(LUFT);
    Replica::open(store, Federation::open(federation()), Some((agency, signer)), 7, now).unwrap()
}

#[test]
fn an_unchanged_statement_is_not_signed_again() {
    let mut cluster = Cluster::connected(2);
    let statements = vec![dataset("luft", "Luft"), dataset("buller", "Buller")];
    let first_position = cluster.publish(LUFT, statements.clone());
    cluster.deliver_all();
    cluster.clear_log();

    let repeated = cluster.try_publish(LUFT, statements).unwrap();

    assert_eq!(repeated, Published { position: first_position, signed: 0, unchanged: 2 });
    assert!(cluster.log.is_empty(), "nothing is sent");
}

#[test]
fn the_withdrawal_of_an_unknown_dataset_is_not_signed() {
    let mut cluster = Cluster::connected(2);
    let position_before = cluster.publish(LUFT, vec![dataset("luft", "Luft")]);

    let published = cluster.try_publish(LUFT, vec![withdrawal("finns-inte")]).unwrap();

    assert_eq!(published.signed, 0);
    assert_eq!(published.position, position_before);
}

#[test]
fn the_last_statement_about_a_dataset_wins() {
    let mut cluster = Cluster::disconnected(1);

    cluster.publish(LUFT, vec![dataset("luft", "Ett"), dataset("luft", "Två")]);

    let stored = cluster[LUFT].datasets_of(LUFT);
    assert_eq!(stored.len(), 1);
    assert_eq!(stored[0].body(), dataset("luft", "Två").body);
}

#[test]
fn a_withdrawal_wins_over_a_peer_with_the_old_record() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    cluster.take_offline(VATTEN);
    cluster.publish(LUFT, vec![withdrawal("luft")]);
    cluster.deliver_all();
    assert_eq!(cluster[VATTEN].titles_of(LUFT), ["Luft"]);

    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    for node in [LUFT, SKOG, VATTEN] {
        assert_eq!(cluster[node].datasets_of(LUFT), []);
        assert_eq!(cluster[node].records_of(LUFT).len(), 1, "the withdrawal is kept");
    }
    assert!(cluster.has_converged());
}

#[test]
fn a_late_node_catches_up_in_one_round() {
    let mut cluster = Cluster::disconnected(4);
    cluster.connect(LUFT, SKOG);
    cluster.connect(SKOG, VATTEN);
    cluster.connect(VATTEN, LUFT);
    for agency in [LUFT, SKOG, VATTEN] {
        cluster.publish(agency, datasets(5, "Data"));
    }
    cluster.deliver_all();

    cluster.connect(BERG, SKOG);
    cluster.deliver_all();

    for agency in [LUFT, SKOG, VATTEN] {
        assert_eq!(cluster[BERG].datasets_of(agency).len(), 5);
    }
    assert!(cluster.has_converged());
    assert_eq!(cluster.now, START, "no time has passed");
}

#[test]
fn a_crash_after_positions_were_reserved_only_leaves_a_gap() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();

    cluster.restart_after(LUFT, |store| {
        let mark = store.high_water().unwrap();
        store.set_high_water(HighWater { reserved: position(50), ..mark }).unwrap();
        store.crash();
    });
    assert!(!cluster[LUFT].is_recovering());

    cluster.connect(LUFT, SKOG);
    let published = cluster.publish(LUFT, vec![dataset("luft", "Luft igen")]);
    cluster.deliver_all();
    assert_eq!(published, position(52), "the record takes 51, and its head 52");
    assert!(cluster.has_converged());
}

#[test]
fn an_agency_that_lost_its_records_cannot_publish_until_its_catalogue_is_back() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("buller", "Buller")]);
    cluster.deliver_all();

    cluster.restart_after_losing_records(LUFT);
    assert!(cluster[LUFT].is_recovering());
    let refused = cluster.try_publish(LUFT, vec![dataset("luft", "Luft igen")]);
    assert!(matches!(refused, Err(PublishError::Recovering)));

    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();
    assert!(cluster[LUFT].is_recovering(), "other peers may yet know more");

    cluster.run_for(RECOVERY_SETTLE);
    let has_recovered =
        cluster.events_of(LUFT).any(|event| matches!(event, Event::Recovered { restated: 0, .. }));
    assert!(has_recovered);
    assert_eq!(cluster[LUFT].titles_of(LUFT), ["Buller", "Luft"]);
}

#[test]
fn a_recovered_agency_continues_in_a_new_epoch() {
    let mut cluster = Cluster::connected(2);
    let before = cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("buller", "Buller")]);
    cluster.deliver_all();
    cluster.restart_after_losing_records(LUFT);
    cluster.connect(LUFT, SKOG);
    cluster.run_for(RECOVERY_SETTLE);

    let after = cluster.publish(LUFT, vec![dataset("luft", "Luft igen")]);
    cluster.deliver_all();

    assert_eq!(after.epoch, 1);
    assert!(after.seq > before.seq + EPOCH_GAP);
    cluster.assert_converged_on_titles_of(LUFT, &["Buller", "Luft igen"]);

    cluster.restart_after_crash(LUFT);
    assert!(!cluster[LUFT].is_recovering(), "the next start finds nothing missing");
}

#[test]
fn an_operator_can_end_a_recovery_without_the_lost_records() {
    let mut cluster = Cluster::disconnected(2);
    let lost = cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.restart_after_losing_records(LUFT);
    assert!(cluster[LUFT].is_recovering());

    cluster[LUFT].begin_anew().unwrap();
    let published = cluster.publish(LUFT, vec![dataset("buller", "Buller")]);
    assert_eq!(published.epoch, 1);
    assert!(published.seq > lost.seq + EPOCH_GAP);

    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();
    cluster.assert_converged_on_titles_of(LUFT, &["Buller"]);
}

#[test]
fn a_lost_high_water_mark_is_rebuilt_from_the_agencys_own_catalogue() {
    let mut cluster = Cluster::connected(2);
    let last = cluster.publish(LUFT, vec![dataset("luft", "Luft"), dataset("buller", "Buller")]);
    cluster.deliver_all();

    cluster.restart_after(LUFT, |store| store.set_high_water(HighWater::default()).unwrap());
    let mark = cluster[LUFT].store().high_water().unwrap();
    assert_eq!(mark, HighWater { reserved: last, published: last });

    // The rebuilt mark reveals a later loss of the records, so no position is used twice.
    cluster.restart_after_losing_records(LUFT);
    assert!(cluster[LUFT].is_recovering());
    cluster.connect(LUFT, SKOG);
    cluster.run_for(RECOVERY_SETTLE);
    let next = cluster.publish(LUFT, vec![dataset("luft", "Luft igen")]);
    cluster.deliver_all();
    assert!(next > last);
    assert!(cluster.has_converged());
}

#[test]
fn a_day_without_changes_ends_with_a_new_head_over_the_same_set() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    let before = cluster[SKOG].head_of(LUFT);

    cluster.run_for(DAY + Duration::from_secs(1));

    let after = cluster[SKOG].head_of(LUFT);
    assert!(after.position() > before.position());
    assert_eq!(after.commitment().digest, before.commitment().digest);
    assert_eq!(after.commitment().previous, before.id());
    assert!(cluster.has_converged());
}

#[test]
fn a_head_from_a_fast_clock_is_signed_again_when_the_clock_is_right() {
    let right_time = START;
    let fast_time = right_time.after(3 * DAY);
    let mut fast_replica = open_luft(MemoryStore::default(), fast_time);
    fast_replica.publish(vec![dataset("1", "Luft")], fast_time).unwrap();

    let mut corrected = open_luft(fast_replica.into_store(), right_time);
    let outputs = corrected.handle(Input::Wake, right_time).unwrap();

    assert!(outputs.iter().any(|output| matches!(output, Output::Announce(_))), "{outputs:?}");
    assert_eq!(corrected.head_of(LUFT).commitment().issued_at, right_time);
    assert_eq!(corrected.catalogue_of(LUFT).live_count, 1);
    assert!(corrected.wake_at() > right_time, "it would sign again and again");
}

#[test]
fn a_heartbeat_is_adopted_without_requesting_records() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    cluster.clear_log();

    cluster.run_for(DAY);

    // The record is at 1, its head at 2, and the daily heartbeat at 3.
    assert_eq!(cluster[SKOG].head_of(LUFT).position(), position(3));
    assert!(cluster.page_requests_sent_by(SKOG).is_empty());
}

#[test]
fn withdrawals_are_pruned_everywhere_after_ninety_days() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B"), dataset("c", "C")]);
    cluster.deliver_all();
    cluster.take_offline(VATTEN);

    // In the end, the withdrawal of A is 92 days old, and that of B 42 days.
    cluster.publish(LUFT, vec![withdrawal("a")]);
    cluster.deliver_all();
    cluster.sleep_for(50 * DAY);
    cluster.publish(LUFT, vec![withdrawal("b")]);
    cluster.deliver_all();
    cluster.sleep_for(42 * DAY);

    let head = cluster[LUFT].head_of(LUFT).commitment();
    assert_eq!(head.live_count, 1);
    assert_eq!(head.withdrawal_count, 1);
    assert_eq!(head.floor, 5, "the pruned withdrawal followed three records and a head");
    assert_eq!(cluster[SKOG].records_of(LUFT), cluster[LUFT].records_of(LUFT));

    // VATTEN still has A and will never see its withdrawal, but must not bring it back.
    cluster.connect(VATTEN, SKOG);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[VATTEN].records_of(LUFT), cluster[LUFT].records_of(LUFT));
    cluster.assert_converged_on_titles_of(LUFT, &["C"]);
}

#[test]
fn a_withdrawal_that_is_both_superseded_and_pruned_is_removed_once() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("a", "A"), dataset("b", "B")]);
    cluster.publish(LUFT, vec![withdrawal("a"), withdrawal("b")]);
    cluster.deliver_all();

    // While VATTEN is offline, A returns and the 90 days of the withdrawals end.
    cluster.take_offline(VATTEN);
    cluster.publish(LUFT, vec![dataset("a", "A igen")]);
    cluster.deliver_all();
    cluster.sleep_for(91 * DAY);
    assert!(cluster[LUFT].head_of(LUFT).commitment().floor > 0, "LUFT has pruned");

    cluster.connect(VATTEN, SKOG);
    cluster.run_for(Duration::from_secs(90));

    assert_eq!(cluster[VATTEN].records_of(LUFT), cluster[LUFT].records_of(LUFT));
    cluster.assert_converged_on_titles_of(LUFT, &["A igen"]);
}

#[test]
fn withdrawals_count_towards_the_quota() {
    let mut full_catalogue = Catalogue::new(test_agency(LUFT).agency);
    full_catalogue.withdrawal_count = RECORDS_PER_AGENCY_MAX;
    let mut store = MemoryStore::default();
    store.commit(Batch::of(full_catalogue, START)).unwrap();
    let mut replica = open_luft(store, START);

    let refused = replica.publish(vec![dataset("luft", "Luft")], START);

    assert!(matches!(refused, Err(PublishError::TooMany { .. })));
    let reserved = replica.store().high_water().unwrap().reserved;
    assert_eq!(reserved, Position::START, "no position is used up");
}
