//! Tests of gossip announcements.

use core::time::Duration;

use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{FederationId, HeadId};
use dela_protocol::limits::{ANNOUNCEMENT_BYTES_MAX, STATEMENTS_MAX};
use dela_protocol::record::{Record, Statement};
use dela_protocol::replica::{Output, Verdict};
use dela_protocol::wire::{Announcement, Request, Response};

use super::harness::{Cluster, LUFT, SKOG, VATTEN, stranger, test_agency};
use super::inspect::Inspect as _;
use crate::agencies::{
    DAY, TestAgency, corrupt_signature, dataset, datasets, position, statement_of_unknown_kind,
    withdrawal,
};

#[test]
fn a_small_publication_spreads_without_requests() {
    let mut cluster = Cluster::connected(3);
    cluster.clear_log();

    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["Luft"]);
    assert_eq!(cluster[VATTEN].titles_of(LUFT), ["Luft"]);

    cluster.publish(LUFT, vec![withdrawal("luft"), dataset("buller", "Buller")]);
    cluster.deliver_all();
    assert_eq!(cluster[VATTEN].titles_of(LUFT), ["Buller"]);

    assert!(cluster.has_converged());
    assert!(cluster.requests_sent_by(SKOG).is_empty());
    assert!(cluster.requests_sent_by(VATTEN).is_empty());
}

#[test]
fn a_large_publication_is_announced_by_its_head_alone_and_fetched() {
    let mut cluster = Cluster::connected(2);
    cluster.clear_log();

    // A hundred records exceed the 16 KiB of an announcement.
    cluster.publish(LUFT, datasets(100, "Luft"));
    cluster.deliver_all();

    let announcement = Announcement::decode(&cluster.announcements_sent_by(LUFT)[0]).unwrap();
    assert!(announcement.records.is_empty());
    assert!(matches!(cluster.requests_sent_by(SKOG)[..], [Request::Since { .. }]));
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 100);
    assert!(cluster.has_converged());
}

#[test]
fn a_forged_record_is_rejected_and_changes_nothing() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    let root_before = cluster[SKOG].root();

    // The head is authentic, but the record beside it is signed by another agency.
    let luft = test_agency(LUFT);
    let forger = TestAgency::new(77);
    let authentic = luft.sign_dataset(position(3), "luft", "Rök");
    let forged = forger.sign_dataset(position(3), "luft", "Skit");
    let head = luft.sign_head_after(&cluster[SKOG].head_of(LUFT), position(4), &[authentic]);
    let verdict = cluster.as_stranger().gossip_to(SKOG, &luft.announcement(&head, &[forged]));

    assert_eq!(verdict, Verdict::Reject);
    assert_eq!(cluster.peers_blamed_by(SKOG), [stranger()]);
    assert_eq!(cluster[SKOG].root(), root_before);
    assert_eq!(cluster[SKOG].datasets_of(LUFT), cluster[LUFT].datasets_of(LUFT));
}

#[test]
fn a_record_whose_body_describes_another_entity_is_rejected() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let other_iri = "https://data.example.se/annat".to_owned();
    let mismatched = Statement { iri: other_iri, ..dataset("skog", "Skog") };
    let records = [skog.sign_record(position(1), &mismatched)];
    let head = skog.sign_head(position(2), &records);

    let verdict = cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&head, &records));

    assert_eq!(verdict, Verdict::Reject);
    assert_eq!(cluster[LUFT].records_of(SKOG), []);
}

#[test]
fn a_forged_head_and_one_of_another_federation_are_rejected() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let commitment = skog.commitment(position(2), HeadId::NONE, &[]);
    let by_another_agency = TestAgency::new(77).sign_commitment(&commitment);
    let corrupted = corrupt_signature(skog.sign_commitment(&commitment).bytes());
    let for_elsewhere = Head::sign(&skog.signer, &FederationId::open("elsewhere"), &commitment);

    for head in [by_another_agency.bytes(), &corrupted, for_elsewhere.bytes()] {
        let statements = skog.key_statements();
        let announcement = Announcement { statements, head: head.to_vec(), records: Vec::new() };
        assert_eq!(cluster.as_stranger().gossip_to(LUFT, &announcement.encode()), Verdict::Reject);
    }

    assert_eq!(cluster.strikes_given_by(LUFT).len(), 3);
    assert_eq!(cluster[LUFT].catalogues().count(), 1, "LUFT has only its own");
}

#[test]
fn a_replayed_old_head_is_ignored_without_a_strike() {
    let mut cluster = Cluster::connected(2);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.publish(LUFT, vec![dataset("luft", "Luft och buller")]);
    cluster.deliver_all();
    let root_before = cluster[SKOG].root();

    let first_announcement = cluster.announcements_sent_by(LUFT).remove(0);
    let verdict = cluster.as_stranger().gossip_to(SKOG, &first_announcement);

    assert_eq!(verdict, Verdict::Ignore);
    assert_eq!(cluster.strikes_given_by(SKOG), []);
    assert_eq!(cluster[SKOG].root(), root_before);
}

#[test]
fn records_are_applied_if_their_head_arrived_earlier() {
    let mut cluster = Cluster::disconnected(2);
    let vatten = test_agency(VATTEN);
    let records = [vatten.sign_dataset(position(1), "a", "A")];
    let head = vatten.sign_head(position(2), &records);

    let head_only = vatten.head_only_announcement(&head);
    assert_eq!(cluster.as_stranger().gossip_to(SKOG, &head_only), Verdict::Accept);
    assert_eq!(cluster[SKOG].complete_head_of(VATTEN), None);

    // The head is known, so the announcement is not forwarded, but its record is stored.
    let with_records = vatten.announcement(&head, &records);
    assert_eq!(cluster.as_stranger().gossip_to(SKOG, &with_records), Verdict::Ignore);
    assert_eq!(cluster[SKOG].complete_head_of(VATTEN), Some(head));
}

#[test]
fn records_of_an_unknown_kind_are_replicated() {
    let mut cluster = Cluster::disconnected(3);
    let body_bytes = 100;

    cluster.connect(LUFT, SKOG);
    cluster.publish(LUFT, vec![statement_of_unknown_kind("framtid", body_bytes)]);
    cluster.deliver_all();
    assert_eq!(cluster[SKOG].records_of(LUFT).len(), 1);

    cluster.disconnect(LUFT, SKOG);
    cluster.connect(SKOG, VATTEN);
    cluster.deliver_all();
    assert_eq!(cluster[VATTEN].records_of(LUFT), cluster[LUFT].records_of(LUFT));
}

#[test]
fn announcements_beyond_the_limits_are_rejected() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let head = skog.sign_head(position(2), &[]);
    let too_long = Announcement {
        statements: skog.key_statements(),
        head: head.bytes().to_vec(),
        records: vec![vec![0; ANNOUNCEMENT_BYTES_MAX]],
    };
    let too_many_statements = Announcement {
        statements: vec![vec![0; 9]; STATEMENTS_MAX + 1],
        head: head.bytes().to_vec(),
        records: Vec::new(),
    };

    for announcement in [too_long, too_many_statements] {
        assert_eq!(cluster.as_stranger().gossip_to(LUFT, &announcement.encode()), Verdict::Reject);
    }

    assert_eq!(cluster[LUFT].catalogues().count(), 1, "LUFT has only its own");
}

#[test]
fn a_head_signed_more_than_a_day_ahead_is_ignored_until_its_time() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let head = skog.sign_commitment(&Commitment {
        issued_at: cluster.now.after(DAY + Duration::from_secs(1)),
        ..skog.commitment(position(2), HeadId::NONE, &[])
    });
    let announcement = skog.head_only_announcement(&head);

    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &announcement), Verdict::Ignore);
    cluster.assert_nobody_gave_a_strike();

    cluster.advance_clock(Duration::from_secs(1));
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &announcement), Verdict::Accept);
}

#[test]
fn two_records_at_one_position_are_rejected() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let records =
        [skog.sign_dataset(position(1), "a", "A"), skog.sign_dataset(position(1), "b", "B")];
    let head = skog.sign_head(position(2), &records);

    let verdict = cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&head, &records));

    assert_eq!(verdict, Verdict::Reject);
    assert_eq!(cluster[LUFT].records_of(SKOG), []);
}

#[test]
fn a_second_record_at_an_occupied_position_is_not_stored_beside_the_first() {
    let mut cluster = Cluster::disconnected(1);
    let skog = test_agency(SKOG);
    let stored = [skog.sign_dataset(position(1), "a", "A")];
    let first_head = skog.sign_head(position(2), &stored);
    let verdict = cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&first_head, &stored));
    assert_eq!(verdict, Verdict::Accept);

    let clashing = skog.sign_dataset(position(1), "b", "B");
    let both = [stored[0].clone(), clashing.clone()];
    let head_over_both = skog.sign_head_after(&first_head, position(3), &both);
    cluster.as_stranger().gossip_to(LUFT, &skog.announcement(&head_over_both, &[clashing]));

    assert_eq!(cluster[LUFT].head_of(SKOG), first_head);
    assert_eq!(cluster[LUFT].records_of(SKOG), stored);
}

#[test]
fn a_head_from_a_peer_that_is_no_longer_connected_is_fetched_from_another() {
    let mut cluster = Cluster::connected(2);
    cluster.disconnect(LUFT, SKOG);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.connect(LUFT, SKOG);
    cluster.drop_messages_in_flight();

    // The stranger is not connected, so LUFT is the only source of the record.
    let announcement = test_agency(LUFT).head_only_announcement(&cluster[LUFT].head_of(LUFT));
    let verdict = cluster.as_stranger().gossip_to(SKOG, &announcement);
    cluster.deliver_all();

    assert_eq!(verdict, Verdict::Accept);
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["Luft"]);
}

/// Returns two heads at one position, over different records, each with its announcement.
fn sign_conflicting_heads(agency: &TestAgency) -> [(Head, Vec<u8>); 2] {
    let record = |seq, name, title| agency.sign_dataset(position(seq), name, title);
    let branches: [[Record; 2]; 2] =
        [[record(1, "a", "A"), record(2, "b", "B")], [record(1, "x", "X"), record(3, "b", "B2")]];
    branches.map(|records| {
        let head = agency.sign_head(position(5), &records);
        let announcement = agency.announcement(&head, &records);
        (head, announcement)
    })
}

#[test]
fn a_fork_is_reported_and_the_same_head_wins_everywhere() {
    let [(head_a, gossip_a), (head_b, gossip_b)] = sign_conflicting_heads(&test_agency(VATTEN));
    let winner = if head_a.id() > head_b.id() { head_a } else { head_b };

    for (to_luft, to_skog) in [(&gossip_a, &gossip_b), (&gossip_b, &gossip_a)] {
        let mut cluster = Cluster::disconnected(2);
        assert_eq!(cluster.as_stranger().gossip_to(LUFT, to_luft), Verdict::Accept);
        assert_eq!(cluster.as_stranger().gossip_to(SKOG, to_skog), Verdict::Accept);
        assert_ne!(cluster[LUFT].root(), cluster[SKOG].root());

        cluster.connect(LUFT, SKOG);
        cluster.run_for(Duration::from_secs(90));

        assert_eq!(cluster[LUFT].head_of(VATTEN), winner);
        assert_eq!(cluster[SKOG].head_of(VATTEN), winner);
        assert!(cluster.has_converged());
        cluster.assert_nobody_gave_a_strike();
        let reports = [LUFT, SKOG].map(|node| cluster.count_forks_reported_by(node));
        assert_eq!(reports.iter().max(), Some(&1), "it is reported, but by no node twice");
    }
}

#[test]
fn a_root_that_differs_is_answered_with_summaries() {
    let mut cluster = Cluster::connected(2);
    cluster.clear_log();
    cluster.disconnect(LUFT, SKOG);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);

    cluster.connect(LUFT, SKOG);
    cluster.deliver_all();

    let has_sent_summaries = cluster
        .outputs_of(LUFT)
        .any(|output| matches!(output, Output::Respond { response: Response::Summaries(_), .. }));
    assert!(has_sent_summaries);
    assert!(cluster.has_converged());
}
