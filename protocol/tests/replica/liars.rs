//! Tests with dishonest peers that send invalid data or withhold records.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::Federation;
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{AgencyId, HeadId};
use dela_protocol::limits::{RECORDS_PER_AGENCY_MAX, REPAIRS_PER_PEER_MAX};
use dela_protocol::record::{Position, Record};
use dela_protocol::replica::{Input, Output, Replica};
use dela_protocol::store::{Batch, MemoryStore, Store as _};
use dela_protocol::wire::{Request, Response};

use super::harness::{Cluster, LUFT, SKOG, VATTEN, agency_id, node_id, stranger, test_agency};
use super::inspect::Inspect as _;
use super::messages::{last_page, map_of_positions, page_promising_more, requested_records};
use crate::agencies::{START, TestAgency, corrupt_signature, datasets, federation, position};

/// Returns three records of SKOG at the positions 1 to 3, and their head at position 9.
fn head_with_three_records_of_skog() -> (Head, Vec<Record>) {
    let skog = test_agency(SKOG);
    let records = skog.sign_datasets_at(1..=3);
    (skog.sign_head(position(9), &records), records)
}

fn with_bad_signature(record: &Record) -> Record {
    Record::decode(corrupt_signature(record.bytes())).unwrap()
}

impl Cluster {
    /// Returns LUFT after the stranger has announced a head of SKOG. LUFT waits for the first page.
    fn where_luft_fetches_from_stranger(head: &Head) -> Self {
        let mut cluster = Self::of_luft_and_a_stranger();
        cluster.as_stranger().gossip_to(LUFT, &test_agency(SKOG).head_only_announcement(head));
        cluster
    }

    /// Checks that LUFT has given the stranger one strike, stored nothing and not retried at once.
    #[track_caller]
    fn assert_page_was_dropped_with_strike(&self, reason: &str) {
        assert_eq!(self.strikes_given_by(LUFT), [(stranger(), reason.to_owned())]);
        assert_eq!(self[LUFT].records_of(SKOG), []);
        assert_eq!(self.pending_requests(), [], "LUFT retried at once");
    }
}

#[test]
fn a_page_out_of_order_is_blamed() {
    let (head, mut records) = head_with_three_records_of_skog();
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    records.swap(0, 1);
    cluster.stranger_responds(last_page(&head, &records));

    cluster.assert_page_was_dropped_with_strike("a page whose records are not in order");
}

#[test]
fn a_page_with_two_records_about_one_dataset_is_blamed() {
    let (head, _) = head_with_three_records_of_skog();
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
    let first = test_agency(SKOG).sign_dataset(position(1), "1", "Skog");
    let second = test_agency(SKOG).sign_dataset(position(4), "1", "Skog igen");

    cluster.stranger_responds(last_page(&head, &[first, second]));

    cluster.assert_page_was_dropped_with_strike("two records about one entity");
}

#[test]
fn an_empty_page_that_promises_more_is_blamed() {
    let (head, _) = head_with_three_records_of_skog();
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    cluster.stranger_responds(page_promising_more(&head, &[]));

    cluster.assert_page_was_dropped_with_strike("an empty page that promises more");
}

#[test]
fn a_record_that_is_not_before_its_head_is_blamed() {
    let (head, _) = head_with_three_records_of_skog();
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
    let record = test_agency(SKOG).sign_dataset(head.position(), "1", "Skog");

    cluster.stranger_responds(last_page(&head, &[record]));

    cluster.assert_page_was_dropped_with_strike("a record that stands after its head");
}

#[test]
fn a_record_of_another_agency_in_a_page_is_blamed() {
    let (head, _) = head_with_three_records_of_skog();
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
    let foreign = TestAgency::new(77).sign_dataset(position(1), "1", "Skog");

    cluster.stranger_responds(last_page(&head, &[foreign]));

    cluster.assert_page_was_dropped_with_strike("a record of another agency than was asked for");
}

#[test]
fn a_forged_record_in_a_page_is_dropped_and_a_peer_that_repeats_it_is_blamed() {
    let (head, mut records) = head_with_three_records_of_skog();
    records[0] = with_bad_signature(&records[0]);
    let (forged, authentic) = records.split_at(1);
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    cluster.stranger_responds(last_page(&head, &records));
    assert_eq!(cluster[LUFT].records_of(SKOG), authentic);
    assert_eq!(cluster.strikes_given_by(LUFT), [], "the head might commit to the bad record");

    // LUFT repairs the gap and gets the forged record again. It then compares the other records.
    cluster.stranger_responds(map_of_positions(&head, &records));
    cluster.stranger_responds(requested_records(&head, forged));
    cluster.stranger_responds(requested_records(&head, authentic));

    let reason = "a set that does not have the digest its agency signed";
    assert_eq!(cluster.strikes_given_by(LUFT), [(stranger(), reason.to_owned())]);
    assert_eq!(cluster[LUFT].records_of(SKOG), authentic);
    assert_eq!(cluster[LUFT].complete_head_of(SKOG), None);
}

fn send_all_in_one_page(cluster: &mut Cluster, head: &Head, records: &[Record]) {
    cluster.stranger_responds(last_page(head, records));
}

fn send_first_two_by_repair(cluster: &mut Cluster, head: &Head, records: &[Record]) {
    cluster.stranger_responds(last_page(head, &records[2..]));
    cluster.stranger_responds(map_of_positions(head, records));
    cluster.stranger_responds(requested_records(head, &records[..2]));
}

/// Returns the positions of SKOG's records that LUFT has stored but does not show.
fn quarantined_positions(cluster: &Cluster) -> Vec<Position> {
    let skog = agency_id(SKOG);
    let is_hidden =
        |record: &Record| cluster[LUFT].store().shown(&skog, &record.entity()).is_none();
    let records = cluster[LUFT].records_of(SKOG).into_iter();
    records.filter(is_hidden).map(|record| record.position()).collect()
}

#[test]
fn a_committed_record_with_a_bad_signature_is_quarantined_on_every_path() {
    // Up to 64 records are verified inline, and more in batches.
    for count in [3, 200] {
        let skog = test_agency(SKOG);
        let mut records = skog.sign_datasets_at(1..=count);
        records[1] = with_bad_signature(&records[1]);
        let head = skog.sign_head(position(900), &records);

        for send_records in [send_all_in_one_page, send_first_two_by_repair] {
            let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
            send_records(&mut cluster, &head, &records);

            assert_eq!(cluster[LUFT].records_of(SKOG), records);
            assert_eq!(cluster[LUFT].head_of(SKOG), head);
            assert_eq!(quarantined_positions(&cluster), [records[1].position()]);
            cluster.assert_nobody_gave_a_strike();
        }
    }
}

#[test]
fn a_large_page_of_forged_records_is_discarded() {
    let skog = test_agency(SKOG);
    let records = skog.sign_datasets_at(1..=200);
    let head = skog.sign_head(position(900), &records);
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    let forged: Vec<Record> = records.iter().map(with_bad_signature).collect();
    cluster.stranger_responds(page_promising_more(&head, &forged));

    assert_eq!(cluster[LUFT].records_of(SKOG), []);
    let next_request = cluster.pending_requests().pop();
    assert!(matches!(next_request, Some(Request::Since { .. })));
}

/// Removes the record at position 2 from a page or from the records of a repair.
fn omit_second_record(mut response: Response) -> Response {
    let is_kept =
        |bytes: &Vec<u8>| Record::decode(bytes.clone()).unwrap().position() != position(2);
    match &mut response {
        Response::Page(page) => page.records.retain(is_kept),
        Response::Records { records, .. } => records.retain(is_kept),
        _ => {}
    }
    response
}

fn omit_second_record_from_maps_too(mut response: Response) -> Response {
    if let Response::Map { positions, .. } = &mut response {
        positions.retain(|listed| *listed != position(2));
    }
    omit_second_record(response)
}

#[test]
fn a_peer_that_withholds_records_is_blamed_and_another_supplies_them() {
    for lie in [omit_second_record, omit_second_record_from_maps_too] {
        let mut cluster = Cluster::connected(3);
        cluster.take_offline(VATTEN);
        cluster.publish(LUFT, datasets(5, "Luft"));
        cluster.deliver_all();

        cluster.alter_responses_of(SKOG, move |response| Some(lie(response)));
        cluster.connect(VATTEN, SKOG);
        cluster.deliver_all();
        assert_eq!(cluster[VATTEN].records_of(LUFT).len(), 4);
        assert_eq!(cluster[VATTEN].complete_head_of(LUFT), None);
        assert_eq!(cluster.peers_blamed_by(VATTEN), [node_id(SKOG)]);

        cluster.connect(VATTEN, LUFT);
        cluster.run_for(Duration::from_secs(90));
        assert_eq!(cluster[VATTEN].records_of(LUFT), cluster[LUFT].records_of(LUFT));
        assert!(cluster.has_converged());
        assert_eq!(cluster.peers_blamed_by(VATTEN), [node_id(SKOG)]);
    }
}

#[test]
fn a_map_that_omits_stored_records_removes_nothing() {
    let (head, records) = head_with_three_records_of_skog();
    let (first_two, third) = records.split_at(2);
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
    cluster.stranger_responds(last_page(&head, first_two));

    // In the repair, the stranger claims that the head covers only the third record.
    cluster.stranger_responds(map_of_positions(&head, third));
    cluster.stranger_responds(requested_records(&head, third));
    assert_eq!(cluster[LUFT].records_of(SKOG), first_two);

    // That does not give the head's digest, so LUFT requests the record once more.
    cluster.stranger_responds(requested_records(&head, third));
    assert_eq!(cluster[LUFT].records_of(SKOG), first_two);
    assert_eq!(cluster.strikes_given_by(LUFT).len(), 1);
}

/// Responds to all of LUFT's requests without sending a record, although the map lists one. Returns
/// how many pages LUFT has requested.
fn respond_without_records(cluster: &mut Cluster, head: &Head, listed: &[Record]) -> usize {
    let mut page_requests = 0;
    while let Some(pending) = cluster.requests_to_stranger.pop() {
        let response = match pending.request {
            Request::Since { .. } => {
                page_requests += 1;
                last_page(head, &[])
            }
            Request::Map { .. } => map_of_positions(head, listed),
            Request::Records { .. } => requested_records(head, &[]),
            _ => Response::Same,
        };
        cluster.respond_to(&pending, response);
        assert!(page_requests < 100, "LUFT retries without a pause");
    }
    page_requests
}

#[test]
fn a_persistent_liar_is_retried_with_backoff() {
    let (head, records) = head_with_three_records_of_skog();
    let listed_in_map = &records[2..];
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    let mut page_requests = 0;
    let end = cluster.now.after(Duration::from_secs(20));
    while cluster.now < end {
        page_requests += respond_without_records(&mut cluster, &head, listed_in_map);
        cluster.skip_to_next_wake_of(LUFT);
    }

    assert!(page_requests < 20, "{page_requests} requests in 20 seconds");
}

#[test]
fn a_signed_set_with_two_records_of_one_entity_is_never_complete() {
    let skog = test_agency(SKOG);
    let records =
        [skog.sign_dataset(position(1), "a", "A"), skog.sign_dataset(position(2), "a", "A2")];
    let (older, newer) = records.split_at(1);
    let head = skog.sign_head(position(3), &records);
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);

    // The newer record comes in a page, and the older one in the repair that follows.
    cluster.stranger_responds(last_page(&head, newer));
    cluster.stranger_responds(map_of_positions(&head, &records));
    cluster.stranger_responds(requested_records(&head, older));

    assert_eq!(cluster[LUFT].complete_head_of(SKOG), None);
    assert_eq!(cluster[LUFT].records_of(SKOG), newer);
}

#[test]
fn a_response_of_the_wrong_kind_is_blamed() {
    let (head, records) = head_with_three_records_of_skog();
    let empty_page = last_page(&head, &[]);
    let page = last_page(&head, &records);
    let map = map_of_positions(&head, &records);
    let single_records = requested_records(&head, &records);

    // LUFT expects a page. After an empty one it expects a map, and then single records.
    for (expected_responses, wrong_responses) in [
        (vec![], [&map, &single_records]),
        (vec![&empty_page], [&page, &single_records]),
        (vec![&empty_page, &map], [&map, &page]),
    ] {
        for wrong in wrong_responses {
            let mut cluster = Cluster::where_luft_fetches_from_stranger(&head);
            for &expected in &expected_responses {
                cluster.stranger_responds(expected.clone());
            }
            cluster.assert_nobody_gave_a_strike();

            cluster.stranger_responds(wrong.clone());

            let reason = "an answer to another question".to_owned();
            assert_eq!(cluster.strikes_given_by(LUFT), [(stranger(), reason)], "{wrong:?}");
            assert_eq!(cluster[LUFT].records_of(SKOG), []);
        }
    }
}

/// A replica that belongs to no agency, and whose store only claims to hold many records. The
/// cluster's own checks would reject such a store.
struct NearlyFullReplica(Replica<MemoryStore>);

impl NearlyFullReplica {
    fn with_room_for_one_record_of(agency: &TestAgency) -> Self {
        let mut catalogue = Catalogue::new(agency.agency.clone());
        catalogue.live_count = RECORDS_PER_AGENCY_MAX - 1;
        let mut store = MemoryStore::default();
        store.commit(Batch::of(catalogue, START)).unwrap();
        Self(Replica::open(store, Federation::open(federation()), None, 1, START).unwrap())
    }

    /// Delivers an announcement, responds to the request for a page, and returns the outputs.
    fn fetch_page(&mut self, announcement: Vec<u8>, page: Response) -> Vec<Output> {
        self.0.handle(Input::Connected(stranger()), START).unwrap();
        let announced = Input::Announced { from: stranger(), token: 1, bytes: announcement };
        let outputs = self.0.handle(announced, START).unwrap();
        let id = outputs.iter().find_map(|output| match output {
            Output::Request { id, request: Request::Since { .. }, .. } => Some(*id),
            _ => None,
        });
        self.0.handle(Input::Answered { id: id.unwrap(), response: page }, START).unwrap()
    }

    fn records_of(&self, agency: usize) -> Vec<Record> {
        self.0.records_of(agency)
    }
}

#[test]
fn a_page_beyond_the_limit_on_records_is_dropped() {
    let skog = test_agency(SKOG);
    let two_records = skog.sign_datasets_at(1..=2);
    let head = skog.sign_head(position(9), &two_records);
    let mut replica = NearlyFullReplica::with_room_for_one_record_of(&skog);

    let page = page_promising_more(&head, &two_records);
    let outputs = replica.fetch_page(skog.head_only_announcement(&head), page);

    assert_eq!(outputs, [], "the page is neither processed nor requested again at once");
    assert_eq!(replica.records_of(SKOG), []);
}

/// A node that happens to have the later record must not treat the set as complete. Other nodes could
/// never complete it, and would give a strike to the node that serves it.
#[test]
fn a_head_that_commits_to_later_records_is_never_complete() {
    let skog = test_agency(SKOG);
    let records =
        [skog.sign_dataset(position(1), "1", "Skog"), skog.sign_dataset(position(15), "2", "Skog")];
    let announced_head = skog.sign_head(position(20), &records[..1]);
    let mut cluster = Cluster::where_luft_fetches_from_stranger(&announced_head);
    cluster.stranger_responds(page_promising_more(&announced_head, &records));
    assert_eq!(cluster[LUFT].records_of(SKOG), records);

    // This head matches the stored records, but the one at position 15 lies beyond it.
    let too_early_head = skog.sign_head(position(12), &records);
    cluster.stranger_responds(last_page(&too_early_head, &[]));

    assert_eq!(cluster[LUFT].complete_head_of(SKOG), None);
    cluster.assert_nobody_gave_a_strike();
}

/// Makes the stranger announce `count` agencies, each of which claims 1,000 records.
fn announce_agencies_claiming_records(
    cluster: &mut Cluster,
    count: u8,
) -> BTreeMap<AgencyId, Head> {
    let mut heads = BTreeMap::new();
    for liar in (100..100 + count).map(TestAgency::new) {
        let empty = liar.commitment(position(9_000), HeadId::NONE, &[]);
        let head = liar.sign_commitment(&Commitment { live_count: 1_000, ..empty });
        cluster.as_stranger().gossip_to(LUFT, &liar.head_only_announcement(&head));
        heads.insert(liar.id(), head);
    }
    heads
}

/// A repair keeps the peer's map in memory until it ends.
#[test]
fn concurrent_repairs_from_one_peer_are_limited() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let heads = announce_agencies_claiming_records(&mut cluster, 20);

    let mut under_repair = BTreeSet::new();
    for _ in 0..heads.len() {
        for pending in core::mem::take(&mut cluster.requests_to_stranger) {
            match pending.request {
                // An empty page makes the catalogue need a repair.
                Request::Since { agency, .. } => {
                    cluster.respond_to(&pending, last_page(&heads[&agency], &[]));
                }
                // A repair begins with a request for a map, and without a response it never ends.
                Request::Map { agency, .. } => {
                    under_repair.insert(agency);
                }
                _ => cluster.respond_to(&pending, Response::Same),
            }
        }
    }

    assert_eq!(under_repair.len(), REPAIRS_PER_PEER_MAX);
}
