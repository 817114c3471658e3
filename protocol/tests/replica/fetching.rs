//! Tests of fetching announced records.

use core::time::Duration;

use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::HeadId;
use dela_protocol::limits::{CHECKED_AT_ONCE_MAX, PULLS_MAX, RECORD_BYTES_MAX, REPAIR_BYTES_MAX};
use dela_protocol::replica::{Input, Output, Verdict};
use dela_protocol::store::Store as _;
use dela_protocol::wire::{Page, Request, Response};

use super::harness::{LUFT, SKOG, Town, VATTEN, node, scribe, stranger};
use crate::agencies::{DAY, START, Scribe, at, dataset, federation, later};

#[test]
fn a_fetched_catalogue_is_complete_and_verified_in_the_store() {
    // A page up to the limit is verified inline, and a larger one in batches.
    for count in [CHECKED_AT_ONCE_MAX, CHECKED_AT_ONCE_MAX + 1, 300] {
        let mut town = Town::of(2);
        town.publish(LUFT, (0..count).map(|n| dataset(&n.to_string(), "Luft")).collect());
        town.connect(LUFT, SKOG);
        town.pass(Duration::from_secs(5));

        assert_eq!(town.live(SKOG, LUFT).len(), count);
        let stored = town.replicas[SKOG].store().catalogues().unwrap();
        let fetched = stored.iter().find(|it| it.id() == scribe(LUFT).agency.id()).unwrap();
        assert!(fetched.is_complete() && fetched.is_checked(), "{count} records");
    }
}

#[test]
fn records_announced_by_a_departed_peer_are_fetched_from_another() {
    let mut town = Town::connected(3);
    town.publish(LUFT, vec![dataset("luft", "Luft")]);
    town.settle();
    town.disconnect(VATTEN, LUFT);
    town.disconnect(VATTEN, SKOG);
    town.publish(LUFT, (0..100).map(|n| dataset(&n.to_string(), "Luft")).collect());
    town.settle();

    // VATTEN hears of the 100 new datasets from the stranger, and requests them there.
    town.stranger_connects(VATTEN);
    let alone = scribe(LUFT).announcement(&town.head(LUFT, LUFT).unwrap(), &[]);
    assert_eq!(town.announced(VATTEN, alone), Verdict::Accept);
    assert!(matches!(town.asked[..], [(VATTEN, _, Request::Since { .. })]));

    // The stranger leaves without a response, and SKOG is the only source left.
    town.connect(VATTEN, SKOG);
    town.lose_messages();
    town.handle(VATTEN, Input::Disconnected(stranger()));
    town.pass(Duration::from_secs(1));
    assert_eq!(town.live(VATTEN, LUFT).len(), 101);
}

#[test]
fn a_source_that_is_not_ready_is_retried_with_backoff() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let head = skog.head(2, HeadId::NONE, &[skog.record(1, &dataset("skog", "Skog"))]);
    town.announced(LUFT, skog.announcement(&head, &[]));
    let mut waits = Vec::new();
    for _ in 0..12 {
        town.stranger_answers(Response::NotReady);
        assert!(town.asked.is_empty(), "asked again at once");
        let wake = town.replicas[LUFT].wake_at();
        assert!(wake > town.now);
        waits.push(wake.since(town.now));
        town.now = wake;
        town.handle(LUFT, Input::Wake);
        town.asked.retain(|(_, _, request)| matches!(request, Request::Since { .. }));
        if town.asked.is_empty() {
            break; // A round came first: the wait has grown that long.
        }
    }
    assert!(waits.is_sorted() && waits.len() > 5, "{waits:?}");
    assert!(waits[0] < Duration::from_secs(1));
}

#[test]
fn catalogues_that_wait_for_their_turn_do_not_keep_the_replica_awake() {
    let pulls = |town: &Town| -> Vec<u64> {
        let outputs = town.log.iter().filter_map(|(_, output)| match output {
            Output::Request { id, request: Request::Since { .. }, .. } => Some(*id),
            _ => None,
        });
        outputs.collect()
    };
    let mut town = Town::of(1);
    // Use enough peers to fill every fetch slot, and add one more catalogue.
    for number in 0..=PULLS_MAX {
        let from = node(100 + number);
        town.handle(LUFT, Input::Connected(from));
        let agency = Scribe::new(150 + u8::try_from(number).unwrap());
        let head = agency.head(2, HeadId::NONE, &[agency.record(1, &dataset("a", "A"))]);
        let bytes = agency.announcement(&head, &[]);
        town.handle(LUFT, Input::Announced { from, token: u64::MAX - 1, bytes });
    }
    let asked = pulls(&town);
    assert_eq!(asked.len(), PULLS_MAX);
    // One source is not ready, so the waiting catalogue takes its slot.
    town.handle(LUFT, Input::Answered { id: asked[0], response: Response::NotReady });
    assert_eq!(pulls(&town).len(), PULLS_MAX + 1);
    town.now = town.replicas[LUFT].wake_at();
    town.handle(LUFT, Input::Wake);
    assert!(town.replicas[LUFT].wake_at() > town.now, "awake without anything to do");
}

#[test]
fn fetching_continues_if_a_set_is_superseded_during_its_repair() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let a = skog.record(1, &dataset("a", "A"));
    let b = skog.record(2, &dataset("b", "B"));
    let c = skog.record(4, &dataset("c", "C"));
    let first = skog.head(3, HeadId::NONE, &[a.clone(), b.clone()]);
    let second = skog.head(5, first.id(), &[a.clone(), b.clone(), c]);

    // The page lacks record A, which starts a repair.
    town.announced(LUFT, skog.announcement(&first, &[]));
    let bytes = first.bytes().to_vec();
    let page = Page { head: bytes.clone(), records: vec![b.bytes().to_vec()], more: false };
    town.stranger_answers(Response::Page(page));

    // A newer head arrives before the repair has finished.
    town.announced(LUFT, skog.announcement(&second, &[]));
    let positions = vec![at(1), at(2)];
    town.stranger_answers(Response::Map { head: bytes.clone(), positions, more: false });
    let records = vec![a.bytes().to_vec()];
    town.stranger_answers(Response::Records { head: bytes, records });
    assert_eq!(town.head(LUFT, SKOG), Some(first));
    assert_eq!(town.replicas[LUFT].behind(), 1);

    town.now = town.now.after(Duration::from_secs(1));
    town.handle(LUFT, Input::Wake);
    assert!(matches!(town.asked[..], [(LUFT, _, Request::Since { .. })]), "{:?}", town.asked);
}

#[test]
fn a_peer_that_shows_a_head_from_the_future_is_waited_for_and_not_blamed() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let records = [skog.record(1, &dataset("a", "A"))];
    let head = skog.head(2, HeadId::NONE, &records);
    town.announced(LUFT, skog.announcement(&head, &[]));

    // A head is trusted at most one day ahead of the local clock.
    let issued_at = START.after(2 * DAY);
    let ahead = Commitment { issued_at, ..skog.commitment(at(3), head.id(), &records) };
    let ahead = Head::sign(&skog.signer, &federation(), &ahead).bytes().to_vec();
    let records = vec![records[0].bytes().to_vec()];
    town.stranger_answers(Response::Page(Page { head: ahead, records, more: false }));
    assert!(town.blamed(LUFT).is_empty(), "{:?}", town.blamed(LUFT));
    assert!(town.asked.is_empty(), "asked again at once");
}

#[test]
fn a_gap_larger_than_the_repair_buffer_is_repaired() {
    let mut town = Town::connected(2);
    // This leaves room in each record for its envelope.
    let each = RECORD_BYTES_MAX - 2048;
    // With the last missing record, the repair's buffer is two records over its limit.
    let count = REPAIR_BYTES_MAX / each + 3;
    let statements = |count: usize| (0..count).map(move |n| later(&n.to_string(), each)).collect();
    town.publish(LUFT, statements(count));
    // Only the last record of a page arrives, and the page claims that no more follow.
    town.lie(LUFT, |response| match response {
        Response::Page(mut page) => {
            page.records = page.records.split_off(page.records.len() - 1);
            page.more = false;
            Some(Response::Page(page))
        }
        other => Some(other),
    });
    town.settle();
    assert_eq!(town.held(SKOG, LUFT), town.held(LUFT, LUFT));
    assert!(town.agrees());
    assert!(town.blamed(SKOG).is_empty(), "{:?}", town.blamed(SKOG));
}

/// The agency signed two conflicting sets. This node lacks one record of the other set, and has a
/// different record at a position that both share.
#[test]
fn a_fork_with_missing_and_differing_records_is_repaired() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let here = [skog.record(5, &dataset("x", "X2"))];
    let there = [skog.record(3, &dataset("x", "X")), skog.record(5, &dataset("y", "Y"))];
    let first = skog.head(6, HeadId::NONE, &here);
    let second = skog.head(7, HeadId::NONE, &there);
    town.announced(LUFT, skog.announcement(&first, &here));
    assert_eq!(town.head(LUFT, SKOG), Some(first));
    town.announced(LUFT, skog.announcement(&second, &[]));
    let head = second.bytes().to_vec();
    let page = Page { head: head.clone(), records: Vec::new(), more: false };
    town.stranger_answers(Response::Page(page));
    let positions = vec![at(3), at(5)];
    town.stranger_answers(Response::Map { head: head.clone(), positions, more: false });

    // The missing record is requested first, and then the one that differs.
    for number in [3, 5] {
        let asked = town.asked.last().map(|(_, _, request)| request.clone());
        let agency = skog.agency.id();
        assert_eq!(asked, Some(Request::Records { agency, positions: vec![at(number)] }));
        let record = &there[usize::from(number == 5)];
        let records = vec![record.bytes().to_vec()];
        town.stranger_answers(Response::Records { head: head.clone(), records });
    }
    assert_eq!(town.held(LUFT, SKOG), there);
    assert_eq!(town.head(LUFT, SKOG), Some(second));
    assert!(town.blamed(LUFT).is_empty(), "{:?}", town.blamed(LUFT));
}

#[test]
fn a_new_epoch_is_fetched_at_once_after_records_that_nobody_had() {
    let mut town = Town::connected(2);
    town.lie(LUFT, |it| {
        Some(if matches!(it, Response::Page(_)) { Response::NotReady } else { it })
    });
    // These are too many for an announcement.
    town.publish(LUFT, (0..200).map(|it| dataset(&it.to_string(), "Luft")).collect());
    town.pass(Duration::from_mins(10));
    assert_eq!(town.replicas[SKOG].withheld(), [scribe(LUFT).agency.id()]);

    town.lie(LUFT, Some);
    town.replicas[LUFT].confirm();
    town.replicas[LUFT].begin_anew().unwrap();
    assert_eq!(town.publish(LUFT, vec![dataset("vind", "Vind")]).epoch, 1);
    town.settle();
    // LUFT's store was intact, so the new head covers the 200 earlier datasets too.
    assert_eq!(town.live(SKOG, LUFT).len(), 201);
}

/// A node starts again from the first position when it cuts a catalogue back to a head that it cannot
/// complete. The head of the next page may then match the records that it has kept.
#[test]
fn a_page_whose_head_completes_the_catalogue_gives_no_strike() {
    let mut town = Town::of(1);
    town.stranger_connects(LUFT);
    let skog = scribe(SKOG);
    let records = [skog.record(1, &dataset("skog", "Skog"))];
    town.announced(LUFT, skog.announcement(&skog.head(2, HeadId::NONE, &records), &records));
    town.restart(LUFT, |store| {
        let stored = store.catalogues().unwrap();
        let mut catalogue = stored.into_iter().find(|it| it.id() == skog.agency.id()).unwrap();
        catalogue.head = None;
        catalogue.claimed = Some(skog.head(3, HeadId::NONE, &[]));
        catalogue.cursor = at(0);
        catalogue.checked = at(0);
        store.commit(dela_protocol::store::Batch::of(catalogue, START)).unwrap();
    });
    town.clear_log();
    town.handle(LUFT, Input::Connected(stranger()));
    assert!(
        matches!(town.asked.last(), Some((_, _, Request::Since { after, .. })) if *after == at(0))
    );

    let head = skog.head(4, skog.head(3, HeadId::NONE, &[]).id(), &records);
    let records = vec![records[0].bytes().to_vec()];
    let page = Page { head: head.bytes().to_vec(), records, more: false };
    town.stranger_answers(Response::Page(page));
    assert_eq!(town.blamed(LUFT), []);
    assert_eq!(town.head(LUFT, SKOG), Some(head));
}
