//! Tests of fetching announced records.

use core::time::Duration;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::limits::{CHECKED_AT_ONCE_MAX, PULLS_MAX, RECORD_BYTES_MAX, REPAIR_BYTES_MAX};
use dela_protocol::replica::{Input, Verdict};
use dela_protocol::store::{Batch, MemoryStore, Store as _};
use dela_protocol::wire::{Request, Response};

use super::harness::{Cluster, LUFT, SKOG, VATTEN, agency_id, node_id, stranger, test_agency};
use super::inspect::Inspect as _;
use super::messages::{
    is_page_request, last_page, map_of_positions, page_request, requested_records,
};
use crate::agencies::{
    DAY, START, TestAgency, dataset, datasets, position, statement_of_unknown_kind,
};

/// Returns an agency's catalogue as the store has it.
fn stored_catalogue(store: &MemoryStore, agency: usize) -> Catalogue {
    let mut catalogues = store.catalogues().unwrap().into_iter();
    catalogues.find(|catalogue| catalogue.id() == agency_id(agency)).unwrap()
}

#[test]
fn a_fetched_catalogue_is_complete_and_verified_in_the_store() {
    // A page up to the limit is verified inline, and a larger one in batches.
    for count in [CHECKED_AT_ONCE_MAX, CHECKED_AT_ONCE_MAX + 1, 300] {
        let mut cluster = Cluster::disconnected(2);
        cluster.publish(LUFT, datasets(count, "Luft"));

        cluster.connect(LUFT, SKOG);
        cluster.run_for(Duration::from_secs(5));

        assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), count);
        let fetched = stored_catalogue(cluster[SKOG].store(), LUFT);
        assert!(fetched.is_complete(), "{count} records");
        assert!(fetched.is_checked(), "{count} records");
    }
}

#[test]
fn records_announced_by_a_departed_peer_are_fetched_from_another() {
    let mut cluster = Cluster::connected(3);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    cluster.take_offline(VATTEN);
    cluster.publish(LUFT, datasets(100, "Luft"));
    cluster.deliver_all();

    // VATTEN hears of the 100 new datasets from the stranger, and requests them there.
    let announcement = test_agency(LUFT).head_only_announcement(&cluster[LUFT].head_of(LUFT));
    cluster.connect_stranger_to(VATTEN);
    assert_eq!(cluster.as_stranger().gossip_to(VATTEN, &announcement), Verdict::Accept);
    assert!(matches!(cluster.pending_requests()[..], [Request::Since { .. }]));

    // The stranger leaves without a response, and SKOG is the only source left.
    cluster.connect(VATTEN, SKOG);
    cluster.drop_messages_in_flight();
    cluster.handle(VATTEN, Input::Disconnected(stranger()));
    cluster.run_for(Duration::from_secs(1));
    assert_eq!(cluster[VATTEN].datasets_of(LUFT).len(), 101);
}

/// Answers LUFT's requests for a page with `NotReady`, and returns how long it waits after each.
///
/// Stops after `count_max` responses, or once a wait is so long that a round comes first.
fn measure_waits_after_not_ready(cluster: &mut Cluster, count_max: usize) -> Vec<Duration> {
    let mut waits = Vec::new();
    while waits.len() < count_max && !cluster.requests_to_stranger.is_empty() {
        cluster.stranger_responds(Response::NotReady);
        assert_eq!(cluster.pending_requests(), [], "LUFT retried at once");
        assert!(cluster[LUFT].wake_at() > cluster.now);
        waits.push(cluster[LUFT].wake_at().since(cluster.now));

        cluster.skip_to_next_wake_of(LUFT);
        cluster.requests_to_stranger.retain(|pending| is_page_request(&pending.request));
    }
    waits
}

#[test]
fn a_source_that_is_not_ready_is_retried_with_backoff() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let head = skog.sign_head(position(2), &[skog.sign_dataset(position(1), "skog", "Skog")]);
    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&head));

    let responses_max = 12;
    let waits = measure_waits_after_not_ready(&mut cluster, responses_max);

    assert!(waits.len() > 5, "{waits:?}");
    assert!(waits[0] < Duration::from_secs(1), "{waits:?}");
    assert!(waits.is_sorted(), "{waits:?}");
}

/// Connects a new peer to LUFT, which announces a new agency's head without its record.
fn announce_catalogue_from_new_peer(cluster: &mut Cluster, number: usize) {
    let peer = node_id(100 + number);
    let agency = TestAgency::new(150 + u8::try_from(number).unwrap());
    let head = agency.sign_head(position(2), &[agency.sign_dataset(position(1), "a", "A")]);
    cluster.handle(LUFT, Input::Connected(peer));
    cluster.as_peer(peer).gossip_to(LUFT, &agency.head_only_announcement(&head));
}

#[test]
fn a_catalogue_that_waits_for_a_fetch_slot_does_not_keep_the_replica_awake() {
    let mut cluster = Cluster::disconnected(1);
    let slots = PULLS_MAX;
    for number in 0..=slots {
        announce_catalogue_from_new_peer(&mut cluster, number);
    }
    let requests = cluster.page_requests_sent_by(LUFT);
    assert_eq!(requests.len(), slots, "the last catalogue is queued");

    // The queued catalogue takes over the slot, so the first one cannot be retried when it is due.
    cluster.handle(LUFT, Input::Answered { id: requests[0], response: Response::NotReady });
    assert_eq!(cluster.page_requests_sent_by(LUFT).len(), slots + 1);

    cluster.skip_to_next_wake_of(LUFT);
    assert!(cluster[LUFT].wake_at() > cluster.now, "LUFT would spin");
}

#[test]
fn a_head_that_arrives_during_a_repair_is_fetched_afterwards() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let records = skog.sign_datasets_at([1, 2, 4].into_iter());
    let older = skog.sign_head(position(3), &records[..2]);
    let newer = skog.sign_head_after(&older, position(5), &records);

    // The page lacks the first record, which starts a repair.
    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&older));
    cluster.stranger_responds(last_page(&older, &records[1..2]));

    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&newer));
    cluster.stranger_responds(map_of_positions(&older, &records[..2]));
    cluster.stranger_responds(requested_records(&older, &records[..1]));
    assert_eq!(cluster[LUFT].head_of(SKOG), older, "the repair has finished");
    assert_eq!(cluster[LUFT].behind(), 1);

    cluster.advance_clock(Duration::from_secs(1));
    cluster.wake(LUFT);
    let requests = cluster.pending_requests();
    assert!(matches!(requests[..], [Request::Since { .. }]), "{requests:?}");
}

#[test]
fn a_peer_that_shows_a_head_from_the_future_is_waited_for_and_not_blamed() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let records = [skog.sign_dataset(position(1), "a", "A")];
    let current = skog.sign_head(position(2), &records);
    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&current));

    // A head is trusted at most one day ahead of the local clock.
    let from_the_future = skog.sign_commitment(&Commitment {
        issued_at: cluster.now.after(2 * DAY),
        ..skog.commitment(position(3), current.id(), &records)
    });
    cluster.stranger_responds(last_page(&from_the_future, &records));

    cluster.assert_nobody_gave_a_strike();
    assert_eq!(cluster.pending_requests(), [], "LUFT retried at once");
}

/// Drops all but the last record of a page, and claims that no more follow.
fn keep_only_last_record_of_page(mut response: Response) -> Response {
    if let Response::Page(page) = &mut response {
        page.records = page.records.split_off(page.records.len() - 1);
        page.more = false;
    }
    response
}

#[test]
fn a_gap_larger_than_the_repair_buffer_is_repaired() {
    let mut cluster = Cluster::connected(2);
    let envelope_bytes = 2048;
    let body_bytes = RECORD_BYTES_MAX - envelope_bytes;
    let records_in_buffer = REPAIR_BYTES_MAX / body_bytes;
    let statements = (0..records_in_buffer + 3)
        .map(|number| statement_of_unknown_kind(&number.to_string(), body_bytes));

    cluster.publish(LUFT, statements.collect());
    // SKOG gets one record in a page, and must get all the others by repair.
    cluster.alter_responses_of(LUFT, |response| Some(keep_only_last_record_of_page(response)));
    cluster.deliver_all();

    assert_eq!(cluster[SKOG].records_of(LUFT), cluster[LUFT].records_of(LUFT));
    assert!(cluster.has_converged());
    assert_eq!(cluster.strikes_given_by(SKOG), []);
}

#[test]
fn a_repair_across_a_fork_requests_the_missing_record_and_then_the_differing_one() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let request_for = |seq| Request::Records { agency: skog.id(), positions: vec![position(seq)] };
    let old_records = [skog.sign_dataset(position(5), "x", "X2")];
    let old_head = skog.sign_head(position(6), &old_records);
    cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&old_head, &old_records));
    assert_eq!(cluster[LUFT].head_of(SKOG), old_head);

    // The other branch has a record at position 3, and a different one at position 5.
    let new_records =
        [skog.sign_dataset(position(3), "x", "X"), skog.sign_dataset(position(5), "y", "Y")];
    let new_head = skog.sign_head(position(7), &new_records);
    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&new_head));
    cluster.stranger_responds(last_page(&new_head, &[]));
    cluster.stranger_responds(map_of_positions(&new_head, &new_records));

    assert_eq!(cluster.pending_requests().last(), Some(&request_for(3)));
    cluster.stranger_responds(requested_records(&new_head, &new_records[..1]));
    assert_eq!(cluster.pending_requests().last(), Some(&request_for(5)));
    cluster.stranger_responds(requested_records(&new_head, &new_records[1..]));

    assert_eq!(cluster[LUFT].records_of(SKOG), new_records);
    assert_eq!(cluster[LUFT].head_of(SKOG), new_head);
    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn a_new_epoch_is_fetched_at_once_despite_the_backoff_for_withheld_records() {
    let mut cluster = Cluster::connected(2);
    cluster.withhold_pages_of(LUFT);
    let too_many_for_gossip = datasets(200, "Luft");
    cluster.publish(LUFT, too_many_for_gossip);
    cluster.run_for(Duration::from_mins(10));
    assert_eq!(cluster[SKOG].withheld(), [agency_id(LUFT)]);

    // LUFT begins a new epoch, and keeps its 200 datasets.
    cluster.restore_responses_of(LUFT);
    cluster.require_confirmation(LUFT);
    cluster[LUFT].begin_anew().unwrap();
    let published = cluster.publish(LUFT, vec![dataset("vind", "Vind")]);
    cluster.deliver_all();

    assert_eq!(published.epoch, 1);
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 201);
}

/// Makes a store keep the records of a head's agency, but fetch that head from the first position.
/// A node does this when it cuts a catalogue back to a head that it cannot complete.
fn rewind_fetch_to_the_start(store: &mut MemoryStore, agency: usize, wanted: &Head) {
    let mut catalogue = stored_catalogue(store, agency);
    catalogue.head = None;
    catalogue.claimed = Some(wanted.clone());
    catalogue.cursor = position(0);
    catalogue.checked = position(0);
    store.commit(Batch::of(catalogue, START)).unwrap();
}

#[test]
fn a_refetched_page_whose_head_matches_the_stored_records_gives_no_strike() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let records = [skog.sign_dataset(position(1), "skog", "Skog")];
    let first_head = skog.sign_head(position(2), &records);
    let empty_head = skog.sign_head(position(3), &[]);
    let newest_head = skog.sign_head_after(&empty_head, position(4), &records);
    cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&first_head, &records));

    cluster.restart_after(LUFT, |store| rewind_fetch_to_the_start(store, SKOG, &empty_head));
    cluster.clear_log();
    cluster.handle(LUFT, Input::Connected(stranger()));
    assert_eq!(cluster.pending_requests().last(), Some(&page_request(SKOG, position(0))));

    cluster.stranger_responds(last_page(&newest_head, &records));
    cluster.assert_nobody_gave_a_strike();
    assert_eq!(cluster[LUFT].head_of(SKOG), newest_head);
}
