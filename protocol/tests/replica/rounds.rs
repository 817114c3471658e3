//! Tests that reconciliation spreads news at once, and sends no unnecessary messages.

use dela_protocol::head::Head;
use dela_protocol::id::HeadId;
use dela_protocol::limits::{AGENCIES_WITHOUT_BUCKETS_MAX, RECONCILE_INTERVAL_MIN};
use dela_protocol::record::Position;
use dela_protocol::replica::{Event, Input, Output};
use dela_protocol::wire::{Request, Response};

use super::harness::{LUFT, SKOG, Town, VATTEN};
use crate::agencies::{Scribe, dataset, federation};

/// Returns a town with enough agencies to compare by buckets, in which Vatten was offline while
/// Luft published twice.
fn after_an_absence() -> Town {
    let mut town = Town::connected(3);
    (0..3).for_each(|index| town.stranger_connects(index));
    for number in 0..=AGENCIES_WITHOUT_BUCKETS_MAX {
        let other = Scribe::new(100 + u8::try_from(number).unwrap());
        for index in 0..3 {
            town.announced(index, other.announcement(&other.head(1, HeadId::NONE, &[]), &[]));
        }
    }
    for index in 0..3 {
        town.publish(index, vec![dataset("luft", "Luft")]);
    }
    town.settle();
    town.disconnect(VATTEN, LUFT);
    town.disconnect(VATTEN, SKOG);
    for name in ["ozon", "sot"] {
        town.publish(LUFT, vec![dataset(name, "Luft")]);
        town.settle();
    }
    town.clear_log();
    town
}

/// Returns the number of a replica's requests for summaries, heads and pages.
fn asked(town: &Town, index: usize) -> [usize; 3] {
    let count = |is: fn(&&Request) -> bool| town.requests(index).into_iter().filter(is).count();
    [
        count(|request| matches!(request, Request::Summaries { .. })),
        count(|request| matches!(request, Request::Heads { .. })),
        count(|request| matches!(request, Request::Since { .. })),
    ]
}

#[test]
fn small_changes_are_prefetched_and_the_node_ahead_requests_nothing() {
    let mut town = after_an_absence();
    town.connect(VATTEN, SKOG);
    town.settle();
    assert!(town.agrees());
    // A prefetch requests a page straight from a summary, without requesting the head first.
    assert_eq!((asked(&town, VATTEN), asked(&town, SKOG)), ([1, 0, 1], [0, 0, 0]));
    assert!(town.events(SKOG).any(|event| matches!(event, Event::Reconciled { same: false, .. })));
}

/// A heartbeat is prefetched. The first head of a new epoch is requested as a head.
#[test]
fn a_head_without_records_that_a_round_finds_is_passed_on_at_once() {
    for epoch in [0, 1] {
        let mut town = Town::connected(3);
        town.disconnect(LUFT, VATTEN);
        let other = Scribe::new(100);
        let first = other.head(1, HeadId::NONE, &[]);
        town.stranger_connects(LUFT);
        town.announced(LUFT, other.announcement(&first, &[]));
        town.pass(RECONCILE_INTERVAL_MIN * 2);

        // SKOG misses the gossip and finds the head in a round. VATTEN hears only from SKOG.
        town.disconnect(LUFT, SKOG);
        let mut commitment = first.commitment();
        commitment.position = Position { epoch, seq: 2 };
        commitment.previous = first.id();
        let next = Head::sign(&other.signer, &federation(), &commitment);
        town.announced(LUFT, other.announcement(&next, &[]));
        town.connect(LUFT, SKOG);
        town.pass(RECONCILE_INTERVAL_MIN * 3);
        let held = town.replicas[VATTEN].catalogues().find(|one| one.id() == other.agency.id());
        assert_eq!(held.unwrap().head, Some(next), "epoch {epoch}");
    }
}

#[test]
fn a_node_both_ahead_and_behind_requests_at_once() {
    let mut town = after_an_absence();
    town.publish(VATTEN, vec![dataset("vatten", "Vatten")]);
    town.connect(VATTEN, SKOG);
    town.settle();
    // Each agency began with one dataset. VATTEN has added one, and LUFT two.
    assert_eq!((town.live(SKOG, VATTEN).len(), town.live(VATTEN, LUFT).len()), (2, 3));
}

#[test]
fn a_change_advertised_by_two_peers_is_fetched_once() {
    let mut town = after_an_absence();
    town.connect(VATTEN, SKOG);
    town.connect(VATTEN, LUFT);
    town.pass(RECONCILE_INTERVAL_MIN);
    assert!(town.agrees());
    // VATTEN requests summaries from both peers, no head, and one page.
    assert_eq!(asked(&town, VATTEN), [2, 0, 1]);
}

#[test]
fn an_unanswered_prefetch_delays_another_peer_by_one_round() {
    let mut town = after_an_absence();
    town.lie(SKOG, |response| match response {
        Response::Page(_) | Response::Heads(_) => None,
        other => Some(other),
    });
    town.connect(VATTEN, SKOG);
    town.connect(VATTEN, LUFT);
    town.pass(RECONCILE_INTERVAL_MIN);
    assert_eq!(town.live(VATTEN, LUFT).len(), 3);
}

#[test]
fn a_declined_prefetch_falls_back_to_the_head() {
    let mut town = after_an_absence();
    town.lie(SKOG, |response| match response {
        Response::Page(_) => Some(Response::NotReady),
        other => Some(other),
    });
    town.connect(VATTEN, SKOG);
    town.settle();
    // VATTEN has got the head, but still lacks its records.
    assert_eq!(town.replicas[VATTEN].behind(), 1);
    assert_eq!(town.blamed(VATTEN), []);
}

#[test]
fn a_failed_prefetch_falls_back_to_the_head() {
    let mut town = after_an_absence();
    town.lie(SKOG, |response| Some(response).filter(|it| !matches!(it, Response::Page(_))));
    town.connect(VATTEN, SKOG);
    town.settle();
    let lost = town.log.iter().find_map(|(_, output)| match output {
        Output::Request { id, request: Request::Since { .. }, .. } => Some(*id),
        _ => None,
    });
    town.handle(VATTEN, Input::Failed { id: lost.unwrap(), malformed: false });
    town.pass(RECONCILE_INTERVAL_MIN);
    // VATTEN has got the head, but still lacks its records.
    assert_eq!(town.replicas[VATTEN].behind(), 1);
}
