//! Tests that reconciliation spreads news at once, and sends no unnecessary messages.

use dela_protocol::limits::{AGENCIES_WITHOUT_BUCKETS_MAX, RECONCILE_INTERVAL_MIN};
use dela_protocol::record::Position;
use dela_protocol::replica::{Event, Input};
use dela_protocol::wire::{Request, Response};

use super::harness::{Cluster, LUFT, SKOG, VATTEN};
use super::inspect::Inspect as _;
use crate::agencies::{TestAgency, dataset, position};

/// Returns three nodes with one dataset each, among enough agencies to compare by buckets. VATTEN is
/// offline, and has missed two more datasets of LUFT.
fn cluster_where_vatten_missed_two_of_lufts_three_datasets() -> Cluster {
    let nodes = [LUFT, SKOG, VATTEN];
    let mut cluster = Cluster::connected(3);
    for node in nodes {
        cluster.connect_stranger_to(node);
    }
    for number in 0..=AGENCIES_WITHOUT_BUCKETS_MAX {
        let other = TestAgency::new(100 + u8::try_from(number).unwrap());
        let announcement = other.head_only_announcement(&other.sign_head(position(1), &[]));
        for node in nodes {
            cluster.as_stranger().gossip_to(node, &announcement);
        }
    }
    for node in nodes {
        cluster.publish(node, vec![dataset("luft", "Luft")]);
    }
    cluster.deliver_all();

    cluster.take_offline(VATTEN);
    for name in ["ozon", "sot"] {
        cluster.publish(LUFT, vec![dataset(name, "Luft")]);
        cluster.deliver_all();
    }
    cluster.clear_log();
    cluster
}

#[derive(Debug, PartialEq)]
struct RequestCounts {
    summaries: usize,
    heads: usize,
    pages: usize,
}

impl Cluster {
    fn count_requests_of(&self, index: usize) -> RequestCounts {
        let requests = self.requests_sent_by(index);
        let count = |is_kind: fn(&&&Request) -> bool| requests.iter().filter(is_kind).count();
        RequestCounts {
            summaries: count(|request| matches!(request, Request::Summaries { .. })),
            heads: count(|request| matches!(request, Request::Heads { .. })),
            pages: count(|request| matches!(request, Request::Since { .. })),
        }
    }
}

#[test]
fn a_small_change_is_prefetched_without_requesting_its_head() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();

    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    let requests = cluster.count_requests_of(VATTEN);
    assert_eq!(requests, RequestCounts { summaries: 1, heads: 0, pages: 1 });
    assert!(cluster.has_converged());
}

#[test]
fn the_node_that_is_ahead_in_a_round_requests_nothing() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();

    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    let found_a_difference =
        cluster.events_of(SKOG).any(|event| matches!(event, Event::Reconciled { same: false, .. }));
    assert!(found_a_difference);
    assert_eq!(cluster.count_requests_of(SKOG), RequestCounts { summaries: 0, heads: 0, pages: 0 });
}

#[test]
fn a_head_without_records_that_a_round_finds_is_passed_on_at_once() {
    let heartbeat = Position { epoch: 0, seq: 2 };
    let start_of_new_epoch = Position { epoch: 1, seq: 2 };
    for next_position in [heartbeat, start_of_new_epoch] {
        // The nodes form a chain: LUFT, SKOG, VATTEN.
        let mut cluster = Cluster::connected(3);
        cluster.disconnect(LUFT, VATTEN);
        cluster.connect_stranger_to(LUFT);
        let publisher = TestAgency::new(100);
        let first = publisher.sign_head(position(1), &[]);
        cluster.as_stranger().gossip_to(LUFT, &publisher.head_only_announcement(&first));
        cluster.run_for(RECONCILE_INTERVAL_MIN * 2);

        // SKOG misses the gossip about the next head, and finds it in a round.
        let next = publisher.sign_head_after(&first, next_position, &[]);
        cluster.disconnect(LUFT, SKOG);
        cluster.as_stranger().gossip_to(LUFT, &publisher.head_only_announcement(&next));
        cluster.connect(LUFT, SKOG);
        cluster.run_for(RECONCILE_INTERVAL_MIN * 3);

        let at_vatten = cluster[VATTEN].catalogue_with_id(publisher.id()).unwrap();
        assert_eq!(at_vatten.head, Some(next), "{next_position:?}");
    }
}

#[test]
fn two_nodes_that_each_have_news_exchange_it_at_once() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();
    cluster.publish(VATTEN, vec![dataset("vatten", "Vatten")]);

    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    assert_eq!(cluster[SKOG].datasets_of(VATTEN).len(), 2, "the first one, and the new one");
    assert_eq!(cluster[VATTEN].datasets_of(LUFT).len(), 3);
}

#[test]
fn a_change_advertised_by_two_peers_is_fetched_once() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();

    cluster.connect(VATTEN, SKOG);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(RECONCILE_INTERVAL_MIN);

    let requests = cluster.count_requests_of(VATTEN);
    assert_eq!(requests, RequestCounts { summaries: 2, heads: 0, pages: 1 });
    assert!(cluster.has_converged());
}

#[test]
fn an_unanswered_prefetch_delays_fetching_from_another_peer_by_one_round() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();
    cluster.drop_responses_of(SKOG, |response| {
        matches!(response, Response::Page(_) | Response::Heads(_))
    });

    cluster.connect(VATTEN, SKOG);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(RECONCILE_INTERVAL_MIN);

    assert_eq!(cluster[VATTEN].datasets_of(LUFT).len(), 3);
}

#[test]
fn a_declined_prefetch_falls_back_to_the_head() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();
    cluster.withhold_pages_of(SKOG);

    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    assert_eq!(cluster[VATTEN].behind(), 1, "it has LUFT's head, but not its records");
    assert_eq!(cluster.strikes_given_by(VATTEN), []);
}

#[test]
fn a_failed_prefetch_falls_back_to_the_head() {
    let mut cluster = cluster_where_vatten_missed_two_of_lufts_three_datasets();
    cluster.drop_responses_of(SKOG, |response| matches!(response, Response::Page(_)));
    cluster.connect(VATTEN, SKOG);
    cluster.deliver_all();

    let prefetch = cluster.page_requests_sent_by(VATTEN)[0];
    cluster.handle(VATTEN, Input::Failed { id: prefetch, malformed: false });
    cluster.run_for(RECONCILE_INTERVAL_MIN);

    assert_eq!(cluster[VATTEN].behind(), 1, "it has LUFT's head, but not its records");
}
