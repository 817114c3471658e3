//! Tests of rate limits and quotas for peers and agencies, and of strikes for invalid data.

use core::time::Duration;

use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::NodeId;
use dela_protocol::limits::{
    ACCOUNTS_OF_DEPARTED_MAX, ANNOUNCEMENTS_PER_PEER_BURST, BYTES_PER_AGENCY_MAX,
    HEAD_PER_AGENCY_EVERY, HEADS_PER_AGENCY_BURST, HUSHED_FOR, STRIKE_FORGIVEN_AFTER, STRIKES_MAX,
    THROTTLED_SHOWN_FOR, VAIN_CHECKS_PER_PEER_BURST, WORK_PER_PEER_BURST,
};
use dela_protocol::record::Record;
use dela_protocol::replica::{Account, Budget, Event, Input, Output, Quota, Verdict};
use dela_protocol::wire::{Request, Response};

use super::harness::{Cluster, LUFT, SKOG, VATTEN, agency_id, node_id, stranger, test_agency};
use super::inspect::Inspect as _;
use super::messages::{is_page_request, last_page, page_request, status_with_unknown_root};
use crate::agencies::{TestAgency, dataset, position};

impl Cluster {
    fn luft_gives_a_strike_to(&mut self, peer: NodeId) {
        self.handle(LUFT, Input::Misbehaved { peer, reason: "garbage".to_owned() });
    }

    /// Returns LUFT's account of the stranger.
    fn strangers_account(&self) -> &Account {
        self[LUFT].account(&stranger()).unwrap()
    }

    /// Returns the peer of each `CutOff` event of a replica.
    fn cut_offs_reported_by(&self, index: usize) -> Vec<NodeId> {
        let peers = self.events_of(index).filter_map(|event| match event {
            Event::CutOff { peer } => Some(*peer),
            _ => None,
        });
        peers.collect()
    }

    /// Returns the budget of each `Throttled` event of a replica.
    fn throttling_reported_by(&self, index: usize) -> Vec<Budget> {
        let budgets = self.events_of(index).filter_map(|event| match event {
            Event::Throttled { budget, .. } => Some(*budget),
            _ => None,
        });
        budgets.collect()
    }

    /// Makes the stranger send LUFT the same announcement `count` times.
    fn stranger_repeats_an_announcement(&mut self, count: u64) {
        let announcement = valid_announcement_of(&test_agency(SKOG));
        for _ in 0..count {
            self.as_stranger().gossip_to(LUFT, &announcement);
            self.log.retain(|(_, output)| matches!(output, Output::Event(_)));
        }
    }
}

fn valid_announcement_of(agency: &TestAgency) -> Vec<u8> {
    agency.head_only_announcement(&agency.sign_head(position(9), &[]))
}

#[test]
fn a_flood_of_announcements_is_throttled_without_blame_and_forgotten_after_a_while() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let news = valid_announcement_of(&TestAgency::new(50));
    cluster.stranger_repeats_an_announcement(ANNOUNCEMENTS_PER_PEER_BURST);
    assert_eq!(cluster.throttling_reported_by(LUFT), []);

    cluster.stranger_repeats_an_announcement(1_000);
    assert_eq!(cluster.throttling_reported_by(LUFT), [Budget::Announcements], "reported once");
    assert_eq!(cluster.strangers_account().throttled_since(cluster.now), Some(cluster.now));
    assert_eq!(cluster.strangers_account().totals().throttled, 1_000);
    assert_eq!(cluster.strangers_account().strikes(cluster.now), 0);

    // Messages over the budget are dropped unread, whether valid or not.
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &news), Verdict::Ignore);
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, b"garbage"), Verdict::Ignore);
    cluster.assert_nobody_gave_a_strike();

    cluster.advance_clock(HUSHED_FOR);
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &news), Verdict::Accept);
    cluster.advance_clock(THROTTLED_SHOWN_FOR);
    assert_eq!(cluster.strangers_account().throttled_since(cluster.now), None);
}

#[test]
fn repeating_a_known_announcement_uses_up_the_budget_of_signature_checks() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let records = skog.sign_datasets_at(1..=20);
    let announcement = skog.announcement(&skog.sign_head(position(30), &records), &records);
    // An announcement is charged one check, and one more for every 200 bytes.
    let checks_each = 1 + u64::try_from(announcement.len() / 200).unwrap();
    let repeats_in_budget = VAIN_CHECKS_PER_PEER_BURST.div_ceil(checks_each);

    // The first copy is new, and so costs nothing.
    for _ in 0..=repeats_in_budget {
        cluster.as_stranger().gossip_to(LUFT, &announcement);
    }
    assert_eq!(cluster.throttling_reported_by(LUFT), []);

    cluster.as_stranger().gossip_to(LUFT, &announcement);
    assert_eq!(cluster.throttling_reported_by(LUFT), [Budget::Checks]);

    // A second later, the budget has room again.
    cluster.advance_clock(Duration::from_secs(1));
    let newer = skog.head_only_announcement(&skog.sign_head(position(40), &records));
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &newer), Verdict::Accept);
}

#[test]
fn requests_beyond_the_budget_get_not_ready_until_it_refills() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let status = Request::Status { root: cluster[LUFT].known() };
    let summaries = Request::Summaries { buckets: vec![1] };
    let heads = Request::Heads { agencies: vec![agency_id(LUFT)] };

    // Each status request costs one unit of work.
    for _ in 0..WORK_PER_PEER_BURST {
        assert_eq!(cluster.as_stranger().send_request_to(LUFT, status.clone()), Response::Same);
    }
    for request in [status.clone(), summaries, heads] {
        assert_eq!(cluster.as_stranger().send_request_to(LUFT, request), Response::NotReady);
    }

    cluster.advance_clock(Duration::from_secs(1));
    assert_eq!(cluster.as_stranger().send_request_to(LUFT, status), Response::Same);
    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn a_peer_that_answers_a_round_with_not_ready_gets_no_strike() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    // A differing root makes LUFT start a round, after the minimum interval of 2 seconds.
    cluster.as_stranger().send_request_to(LUFT, status_with_unknown_root());
    cluster.advance_clock(Duration::from_secs(2));
    cluster.wake(LUFT);

    cluster.stranger_responds(Response::NotReady);

    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn an_honest_node_that_catches_up_at_full_speed_is_not_throttled() {
    let mut cluster = Cluster::disconnected(2);
    for batch in 0..20 {
        let datasets = (0..100).map(|number| dataset(&format!("{batch}/{number}"), "Luft"));
        cluster.publish(LUFT, datasets.collect());
    }

    // No time passes, so the whole transfer is one burst.
    cluster.connect(SKOG, LUFT);
    cluster.deliver_all();

    assert_eq!(cluster[SKOG].records_of(LUFT).len(), 2_000);
    cluster.assert_nobody_gave_a_strike();
    assert_eq!(cluster.throttling_reported_by(LUFT), []);
    assert_eq!(cluster.throttling_reported_by(SKOG), []);

    let at_sender = cluster[LUFT].account(&node_id(SKOG)).unwrap().totals();
    assert_eq!(at_sender.records_sent, 2_000);
    assert_eq!(at_sender.throttled, 0);
    let at_receiver = cluster[SKOG].account(&node_id(LUFT)).unwrap().totals();
    assert_eq!(at_receiver.records_received, 2_000);
    assert_eq!(at_receiver.throttled, 0);
}

#[test]
fn the_third_strike_cuts_off_and_nothing_more_is_taken_from_the_peer() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    cluster.luft_gives_a_strike_to(stranger());
    cluster.luft_gives_a_strike_to(stranger());
    assert_eq!(cluster.cut_offs_reported_by(LUFT), []);

    cluster.luft_gives_a_strike_to(stranger());
    assert_eq!(cluster.cut_offs_reported_by(LUFT), [stranger()]);

    let announcement = valid_announcement_of(&test_agency(SKOG));
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &announcement), Verdict::Ignore);
    assert_eq!(cluster[LUFT].behind(), 0, "the announcement was not read");
    let status = Request::Status { root: cluster[LUFT].known() };
    assert_eq!(cluster.as_stranger().send_request_to(LUFT, status), Response::NotReady);
}

#[test]
fn reconnecting_does_not_clear_strikes() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    for _ in 0..STRIKES_MAX - 1 {
        cluster.luft_gives_a_strike_to(stranger());
    }

    cluster.handle(LUFT, Input::Disconnected(stranger()));
    cluster.handle(LUFT, Input::Connected(stranger()));
    cluster.luft_gives_a_strike_to(stranger());

    assert_eq!(cluster.cut_offs_reported_by(LUFT), [stranger()]);
}

#[test]
fn a_strike_after_a_cut_off_is_not_counted() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    for _ in 0..STRIKES_MAX {
        cluster.luft_gives_a_strike_to(stranger());
    }

    cluster.luft_gives_a_strike_to(stranger());

    assert_eq!(cluster.cut_offs_reported_by(LUFT), [stranger()], "reported once");
    assert_eq!(cluster[LUFT].totals().cut_offs, 1);
    assert_eq!(cluster.strangers_account().strikes(cluster.now), STRIKES_MAX);
    let cut_off = cluster[LUFT].cut_offs().next().unwrap();
    assert_eq!(cut_off.node, stranger());
    assert_eq!(cut_off.strikes.len(), 3);
}

#[test]
fn strikes_that_come_no_faster_than_they_expire_never_cut_off() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    cluster.luft_gives_a_strike_to(stranger());

    for _ in 0..20 {
        cluster.luft_gives_a_strike_to(stranger());
        cluster.advance_clock(STRIKE_FORGIVEN_AFTER);
    }
    assert_eq!(cluster.cut_offs_reported_by(LUFT), []);
    assert_eq!(cluster.strangers_account().strikes(cluster.now), 1);
    assert_eq!(cluster.strangers_account().last_strikes().count(), 6, "the history is bounded");

    // Two more at once make three.
    cluster.luft_gives_a_strike_to(stranger());
    cluster.luft_gives_a_strike_to(stranger());
    assert_eq!(cluster.cut_offs_reported_by(LUFT), [stranger()]);
}

fn numbered_peer(number: usize) -> NodeId {
    let mut bytes = [7; 32];
    bytes[..8].copy_from_slice(&number.to_be_bytes());
    NodeId::from_bytes(bytes)
}

#[test]
fn a_peer_that_leaves_without_a_strike_keeps_no_account() {
    let mut cluster = Cluster::disconnected(1);

    cluster.handle(LUFT, Input::Connected(stranger()));
    cluster.handle(LUFT, Input::Disconnected(stranger()));

    assert!(cluster[LUFT].account(&stranger()).is_none());
}

#[test]
fn only_the_newest_accounts_of_departed_peers_are_kept_until_their_strikes_expire() {
    let mut cluster = Cluster::disconnected(1);
    let peers: Vec<NodeId> = (0..ACCOUNTS_OF_DEPARTED_MAX + 10).map(numbered_peer).collect();
    for &peer in &peers {
        cluster.handle(LUFT, Input::Connected(peer));
        cluster.luft_gives_a_strike_to(peer);
        cluster.handle(LUFT, Input::Disconnected(peer));
        cluster.advance_clock(Duration::from_millis(1));
    }

    let (ten_oldest, newest) = peers.split_at(10);
    assert!(ten_oldest.iter().all(|peer| cluster[LUFT].account(peer).is_none()));
    assert!(newest.iter().all(|peer| cluster[LUFT].account(peer).is_some()));

    // Expired accounts are cleared at the next connection.
    cluster.advance_clock(STRIKE_FORGIVEN_AFTER);
    cluster.handle(LUFT, Input::Connected(peers[0]));
    assert!(peers[1..].iter().all(|peer| cluster[LUFT].account(peer).is_none()));
}

/// Successive publications of one record each. Records take the odd positions, and their heads the
/// even ones.
struct Publications {
    records: Vec<Record>,
    heads: Vec<Head>,
    announcements: Vec<Vec<u8>>,
}

fn sign_publications_of_one_record(agency: &TestAgency, count: usize) -> Publications {
    let records = agency.sign_datasets_at((1..).step_by(2).take(count));
    let mut heads: Vec<Head> = Vec::new();
    let mut announcements = Vec::new();
    for (index, record) in records.iter().enumerate() {
        let position = record.position().next();
        let head = match heads.last() {
            Some(previous) => agency.sign_head_after(previous, position, &records[..=index]),
            None => agency.sign_head(position, &records[..=index]),
        };
        announcements.push(agency.announcement(&head, &records[index..=index]));
        heads.push(head);
    }
    Publications { records, heads, announcements }
}

#[test]
fn heads_faster_than_their_rate_are_coalesced_and_the_newest_is_not_lost() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let burst = usize::try_from(HEADS_PER_AGENCY_BURST).unwrap();
    let published = sign_publications_of_one_record(&test_agency(SKOG), burst + 10);
    let last_accepted_head = &published.heads[burst - 1];
    let newest_head = published.heads.last().unwrap();

    for announcement in &published.announcements[..burst] {
        assert_eq!(cluster.as_stranger().gossip_to(LUFT, announcement), Verdict::Accept);
    }
    for announcement in &published.announcements[burst..] {
        assert_eq!(cluster.as_stranger().gossip_to(LUFT, announcement), Verdict::Ignore);
    }
    assert_eq!(cluster[LUFT].records_of(SKOG).len(), burst);
    cluster.assert_nobody_gave_a_strike();

    // When the rate allows another head, LUFT fetches all the rest with one request.
    cluster.skip_to_next_wake_of(LUFT);
    let request = cluster.pending_requests().pop();
    assert_eq!(request, Some(page_request(SKOG, last_accepted_head.position())));
    cluster.stranger_responds(last_page(newest_head, &published.records[burst..]));

    assert_eq!(&cluster[LUFT].head_of(SKOG), newest_head);
    assert_eq!(cluster[LUFT].throttled_agencies(), []);
}

#[test]
fn an_agency_beyond_the_rate_of_heads_is_not_fetched_before_its_next_head_is_due() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let burst = usize::try_from(HEADS_PER_AGENCY_BURST).unwrap();
    let published = sign_publications_of_one_record(&test_agency(SKOG), burst + 10);

    for announcement in &published.announcements {
        cluster.as_stranger().gossip_to(LUFT, announcement);
    }

    let due_at = cluster.now.after(HEAD_PER_AGENCY_EVERY);
    let throttled = cluster[LUFT].throttled_agencies()[0];
    assert_eq!(throttled.quota, Quota::Heads);
    assert_eq!(throttled.until, Some(due_at));
    assert_eq!(cluster.pending_requests(), []);
    assert_eq!(cluster[LUFT].wake_at(), due_at);
}

/// Gives LUFT one record of SKOG, and signs a later head of SKOG that claims `bytes` bytes. Returns
/// the record and that head.
fn store_one_record_and_sign_head_claiming(cluster: &mut Cluster, bytes: u64) -> (Record, Head) {
    let skog = test_agency(SKOG);
    let records = skog.sign_datasets_at([1, 3].into_iter());
    let first = skog.sign_head(position(2), &records[..1]);
    let verdict = cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&first, &records[..1]));
    assert_eq!(verdict, Verdict::Accept);

    let commitment = Commitment { bytes, ..skog.commitment(position(5), first.id(), &records) };
    (records[0].clone(), skog.sign_commitment(&commitment))
}

#[test]
fn a_head_over_the_byte_limit_is_not_fetched() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let too_many_bytes = BYTES_PER_AGENCY_MAX + 1;
    let (stored, oversized) = store_one_record_and_sign_head_claiming(&mut cluster, too_many_bytes);

    let announcement = test_agency(SKOG).head_only_announcement(&oversized);
    let verdict = cluster.as_stranger().gossip_to(LUFT, &announcement);
    cluster.run_for(Duration::from_secs(90));

    assert_eq!(verdict, Verdict::Ignore);
    cluster.assert_nobody_gave_a_strike();
    assert!(!cluster.pending_requests().iter().any(is_page_request));
    assert_eq!(cluster[LUFT].behind(), 0, "LUFT does not wait for the head");
    assert_eq!(cluster[LUFT].records_of(SKOG), [stored]);
}

#[test]
fn an_agency_over_the_byte_limit_is_throttled_until_it_shrinks() {
    let mut cluster = Cluster::of_luft_and_a_stranger();
    let skog = test_agency(SKOG);
    let too_many_bytes = BYTES_PER_AGENCY_MAX + 1;
    let (stored, oversized) = store_one_record_and_sign_head_claiming(&mut cluster, too_many_bytes);

    cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&oversized));
    cluster.run_for(Duration::from_secs(90));
    let throttled = cluster[LUFT].throttled_agencies();
    assert_eq!(throttled.len(), 1);
    assert_eq!(throttled[0].quota, Quota::Bytes(too_many_bytes));
    assert_eq!(throttled[0].until, None);

    let shrunk = skog.sign_head_after(&oversized, position(7), &[stored]);
    let verdict = cluster.as_stranger().gossip_to(LUFT, &skog.head_only_announcement(&shrunk));
    assert_eq!(verdict, Verdict::Accept);
    assert_eq!(cluster[LUFT].head_of(SKOG), shrunk);
    assert_eq!(cluster[LUFT].throttled_agencies(), []);
}

#[test]
fn an_agency_that_publishes_without_pause_reaches_everybody_in_the_end() {
    let mut cluster = Cluster::connected(3);

    // A hundred heads at once exceed the burst of 30 that nodes forward and fetch.
    for number in 0..100 {
        cluster.publish(LUFT, vec![dataset(&number.to_string(), "Luft")]);
        cluster.deliver_all();
    }
    assert!(!cluster.has_converged());

    cluster.run_for(HEAD_PER_AGENCY_EVERY * 2);
    assert!(cluster.has_converged());
    assert_eq!(cluster[VATTEN].records_of(LUFT).len(), 100);
    assert_eq!(cluster.strikes_given_by(VATTEN), []);
}
