//! Tests that council decisions apply to the data that nodes store, accept, serve and forward.

use core::time::Duration;

use dela_protocol::federation::charter::Guests;
use dela_protocol::federation::decision::{Decision, Disposition};
use dela_protocol::federation::{Federation, Standing, certificate};
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, FederationId, HeadId};
use dela_protocol::limits::CERTIFICATE_LIFETIME;
use dela_protocol::record::{Position, Record};
use dela_protocol::replica::{Input, PublishError, Verdict};
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::wire::membership::{Answer, Introduction, Question};
use dela_protocol::wire::{Request, Response};

use super::council::{FOUNDERS, card, federation_of_three_founders};
use super::harness::{
    A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, agency_id, node_id, stranger, test_agency,
};
use super::inspect::Inspect as _;
use super::messages::page_request;
use crate::agencies::{START, dataset, datasets, federation, position};

#[test]
fn only_the_records_of_admitted_agencies_are_stored() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Read);

    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.publish(BERG, vec![dataset("berg", "Berg")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[BERG].titles_of(LUFT), ["Luft"], "a guest may read");
    for member in FOUNDERS {
        assert_eq!(cluster[member].records_of(BERG), []);
        assert_eq!(cluster[member].complete_head_of(BERG), None);
    }

    cluster.council_admits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        assert_eq!(cluster[member].shown_count_of(BERG), 1, "node {member}");
    }
    assert!(cluster.has_converged());
    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn where_guests_may_only_apply_a_stranger_learns_the_charter_and_no_record() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Apply);

    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[BERG].records_of(LUFT), []);
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["Luft"]);

    cluster.council_admits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[BERG].titles_of(LUFT), ["Luft"]);
    assert!(cluster.has_converged());
}

#[test]
fn a_newcomer_learns_the_members_from_the_federation_id_alone() {
    let founded = federation_of_three_founders(Guests::Read);
    let founding_acts = founded.acts();
    assert_eq!(founding_acts.len(), 4, "the charter and three votes");
    let mut cluster = Cluster::disconnected_in(2, Federation::chartered(founded.id()));
    cluster.submit_acts(LUFT, &founding_acts);
    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);

    // SKOG knows only the federation's id.
    cluster.connect_all();
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].federation().members().count(), 3);
    assert_eq!(cluster[SKOG].titles_of(LUFT), ["Luft"]);

    cluster.restart_after_losing_records(SKOG);
    assert!(cluster[SKOG].federation().charter().is_some(), "the acts are stored separately");
}

#[test]
fn purged_is_gone_everywhere_and_stays_gone() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();

    cluster.council_revokes(BERG, Disposition::Purge);
    cluster.publish(BERG, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);

    for member in FOUNDERS {
        assert_eq!(cluster[member].records_of(BERG), []);
        assert_eq!(cluster[member].complete_head_of(BERG), None);
        cluster.restart(member);
        assert_eq!(cluster[member].records_of(BERG), []);
    }
    assert!(cluster.has_converged());
    cluster.assert_nobody_gave_a_strike();
}

/// Adds the council's acts that `source` has and `store` lacks, and nothing else.
fn copy_new_acts(source: &MemoryStore, store: &mut MemoryStore) {
    let known = store.acts().unwrap();
    let mut new = source.acts().unwrap();
    new.retain(|act| !known.contains(act));
    store.add_acts(&new).unwrap();
}

#[test]
fn a_purge_that_was_interrupted_is_finished_at_the_next_start() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    let mut interrupted = cluster.copy_store_of(VATTEN);
    cluster.council_revokes(BERG, Disposition::Purge);
    cluster.run_for(A_FEW_MINUTES);

    // The copy gets the decision but keeps the record, as if the node had stopped in between.
    copy_new_acts(cluster[VATTEN].store(), &mut interrupted);
    assert_eq!(interrupted.positions(&agency_id(BERG)).unwrap().len(), 1);
    cluster.restart_with_store(VATTEN, interrupted);

    assert_eq!(cluster[VATTEN].store().positions(&agency_id(BERG)).unwrap(), []);
}

#[test]
fn hidden_records_are_kept_but_not_shown_even_after_a_restart() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();

    cluster.council_revokes(BERG, Disposition::Hide);
    cluster.run_for(A_FEW_MINUTES);

    for member in FOUNDERS {
        assert_eq!(cluster[member].datasets_of(BERG).len(), 1, "node {member}");
        assert_eq!(cluster[member].shown_count_of(BERG), 0, "node {member}");

        cluster.restart(member);
        assert_eq!(cluster[member].datasets_of(BERG).len(), 1, "node {member}");
        assert_eq!(cluster[member].shown_count_of(BERG), 0, "node {member}");
    }
}

#[test]
fn hidden_records_are_withheld_until_readmission() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.council_revokes(BERG, Disposition::Hide);
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        cluster.restart(member);
    }
    cluster.connect_all();

    let response = cluster.as_node(SKOG).send_request_to(LUFT, page_request(BERG, Position::START));
    assert_eq!(response, Response::NotReady);

    cluster.council_readmits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        assert_eq!(cluster[member].shown_count_of(BERG), 1, "node {member}");
    }
    assert!(cluster.has_converged());
}

/// Returns a cluster in which SKOG has stored 200 datasets of the member BERG. They are too many to be
/// verified immediately, and the results of their verification are held back.
fn cluster_where_skog_is_still_verifying_berg() -> Cluster {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Read);
    cluster.council_admits(BERG);
    let agency = agency_id(BERG);
    cluster.council_decides(Decision::Quota {
        agency,
        generation: 1,
        serial: 1,
        records_max: 1000,
    });

    cluster.delay_verification();
    cluster.publish(BERG, datasets(200, "D"));
    cluster.deliver_all();
    assert_eq!(cluster[SKOG].datasets_of(BERG).len(), 200);
    assert_eq!(cluster[SKOG].shown_count_of(BERG), 0);
    cluster
}

#[test]
fn late_verification_results_do_not_show_hidden_records() {
    let mut cluster = cluster_where_skog_is_still_verifying_berg();

    cluster.council_revokes(BERG, Disposition::Hide);
    cluster.finish_verification();

    assert_eq!(cluster[SKOG].shown_count_of(BERG), 0);
}

#[test]
fn late_verification_results_do_not_undo_a_purge() {
    let mut cluster = cluster_where_skog_is_still_verifying_berg();

    cluster.council_revokes(BERG, Disposition::Purge);
    cluster.finish_verification();

    assert_eq!(cluster[SKOG].shown_count_of(BERG), 0);
    let verified_up_to = cluster[SKOG].catalogue_of(BERG).checked;
    assert_eq!(verified_up_to, Position::START, "records that return are verified again");
}

#[test]
fn a_readmitted_agency_returns_with_a_previously_known_head() {
    for disposition in [Disposition::Hide, Disposition::Purge, Disposition::Keep] {
        let mut cluster = Cluster::with_one_dataset_of_member_berg();
        let older_head = cluster[LUFT].complete_head_of(BERG);
        cluster.publish(BERG, vec![dataset("dal", "Dal")]);
        cluster.run_for(A_FEW_MINUTES);
        // With `Keep`, the council pins the older of the two heads.
        cluster.council_revokes_at_head(BERG, disposition, older_head);
        cluster.run_for(A_FEW_MINUTES);

        cluster.council_readmits(BERG);
        cluster.run_for(A_FEW_MINUTES);

        for member in FOUNDERS {
            assert_eq!(cluster[member].shown_count_of(BERG), 2, "{member} after {disposition:?}");
        }
        assert!(cluster.has_converged());
    }
}

#[test]
fn a_revoked_member_that_keeps_publishing_offers_nothing_beyond_its_pinned_head() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.council_revokes(BERG, Disposition::Keep);

    cluster.publish(BERG, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);

    assert!(cluster.has_converged());
    for member in FOUNDERS {
        assert_eq!(cluster[member].known(), cluster[BERG].known(), "they would compare for ever");
    }
    let response = cluster.as_node(SKOG).send_request_to(BERG, page_request(BERG, Position::START));
    assert_eq!(response, Response::NotReady);
}

#[test]
fn a_kept_catalogue_has_what_was_published_during_the_vote_and_nothing_later() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Read);
    cluster.council_admits(BERG);
    cluster.publish(BERG, vec![dataset("berg", "Berg"), dataset("dal", "Dal")]);
    cluster.run_for(A_FEW_MINUTES);
    let head_in_motion = cluster[LUFT].complete_head_of(BERG);

    // BERG publishes before the motion passes, while its mover is offline.
    cluster.take_offline(LUFT);
    cluster.publish(BERG, vec![dataset("mer", "Mer"), dataset("dal", "Ändrad")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[VATTEN].datasets_of(BERG).len(), 3);
    cluster.bring_online(LUFT);
    cluster.deliver_all();
    let before_decision = cluster[BERG].datasets_of(BERG);

    cluster.council_revokes_at_head(BERG, Disposition::Keep, head_in_motion);
    cluster.publish(BERG, vec![dataset("sedan", "Sedan")]);
    cluster.run_for(A_FEW_MINUTES);

    // Two seats renew the decision with the later head, which they have in full.
    for seat in [SKOG, VATTEN] {
        cluster.renew_pin_of(BERG, seat);
        cluster.run_for(A_FEW_MINUTES);
    }

    // Even a node that starts from nothing gets exactly those records.
    cluster.restart_after_losing_records(VATTEN);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(A_FEW_MINUTES);
    for member in FOUNDERS {
        assert_eq!(cluster[member].datasets_of(BERG), before_decision, "node {member}");
    }
}

#[test]
fn only_a_head_from_before_the_revocation_counts_as_left_out_of_the_pin() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    let pinned = cluster[LUFT].complete_head_of(BERG);
    cluster.publish(BERG, vec![dataset("sist", "Sist")]);
    cluster.run_for(A_FEW_MINUTES);
    let before_revocation = cluster[BERG].head_of(BERG);

    cluster.council_revokes_at_head(BERG, Disposition::Keep, pinned);
    cluster.run_for(A_FEW_MINUTES);
    cluster.publish(BERG, vec![dataset("sedan", "Sedan")]);
    let after_revocation = cluster[BERG].head_of(BERG);

    assert!(cluster[LUFT].federation().is_left_out(&before_revocation));
    assert!(!cluster[LUFT].federation().is_left_out(&after_revocation));
}

#[test]
fn a_newcomer_gets_a_pinned_catalogue() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.council_revokes(BERG, Disposition::Keep);
    cluster.take_offline(BERG);

    // Without its records, VATTEN is a newcomer.
    cluster.restart_after_losing_records(VATTEN);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 1);
    assert_eq!(cluster[VATTEN].head_of(BERG), cluster[LUFT].head_of(BERG));
}

#[test]
fn a_newcomer_gets_a_catalogue_pinned_after_a_key_rotation() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.rotate_key_of(BERG);
    cluster.publish(BERG, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.council_revokes(BERG, Disposition::Keep);
    cluster.take_offline(BERG);

    // Without its records, VATTEN is a newcomer.
    cluster.restart_after_losing_records(VATTEN);
    cluster.connect(VATTEN, LUFT);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 2);
    assert_eq!(cluster[VATTEN].head_of(BERG), cluster[LUFT].head_of(BERG));
}

#[test]
fn suspended_is_frozen_and_goes_on_when_it_is_admitted_again() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();

    cluster.council_suspends(BERG);
    cluster.publish(BERG, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].shown_count_of(BERG), 1);

    cluster.council_readmits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].shown_count_of(BERG), 2);
    assert!(cluster.has_converged());
}

#[test]
fn a_key_that_was_replaced_during_a_suspension_is_accepted_after_the_readmission() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Apply);
    cluster.council_admits(BERG);
    cluster.publish(BERG, vec![dataset("berg", "Berg")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.council_suspends(BERG);

    // On each new connection, BERG introduces itself with its new key.
    cluster.rotate_key_of(BERG);
    for member in FOUNDERS {
        cluster.reconnect(BERG, member);
    }
    cluster.run_for(A_FEW_MINUTES);
    assert!(!cluster[LUFT].is_member(&node_id(BERG)));

    cluster.council_readmits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    assert!(cluster[LUFT].is_member(&node_id(BERG)));
}

#[test]
fn a_member_publishes_no_more_than_the_council_lets_it() {
    // The charter's quota is 4 records.
    let mut cluster = Cluster::of_three_members(Guests::Read);
    let refused = cluster.try_publish(LUFT, datasets(5, "D"));
    assert!(matches!(refused, Err(PublishError::TooMany { records: 5, records_max: 4 })));

    cluster.publish(LUFT, datasets(4, "D"));
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 4);

    let agency = agency_id(LUFT);
    cluster.council_decides(Decision::Quota { agency, generation: 0, serial: 1, records_max: 6 });
    cluster.publish(LUFT, datasets(6, "D"));
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 6);
}

#[test]
fn a_newcomer_does_not_fetch_a_catalogue_that_exceeds_a_lowered_quota() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    let agency = agency_id(LUFT);
    let raised = Decision::Quota { agency, generation: 0, serial: 1, records_max: 6 };
    let lowered = Decision::Quota { agency, generation: 0, serial: 2, records_max: 3 };
    cluster.council_decides(raised);
    cluster.publish(LUFT, datasets(6, "D"));
    cluster.run_for(A_FEW_MINUTES);
    cluster.take_offline(LUFT);

    // Without its records, VATTEN is a newcomer.
    cluster.restart_after_losing_records(VATTEN);
    cluster.connect(VATTEN, SKOG);
    cluster.council_decides_without_luft(lowered);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[VATTEN].datasets_of(LUFT), []);
    let throttled = cluster[VATTEN].throttled_agencies();
    assert_eq!(throttled.len(), 1);
    assert_eq!(throttled[0].agency, agency);
    assert_eq!(throttled[0].quota.to_string(), "the agency has 6 records, but its quota is 3");
}

/// Connects the stranger to LUFT, and answers LUFT's greeting without a certificate.
fn connect_stranger_without_certificate(cluster: &mut Cluster) {
    cluster.handle(LUFT, Input::Connected(stranger()));
    let greeting = cluster.pending_requests().pop();
    assert!(matches!(greeting, Some(Request::Membership(Question::Hello(_)))));
    cluster.stranger_responds(Response::Membership(Answer::Hello(Introduction::default())));
}

/// Returns the request with which an agency applies to a federation.
fn application_of(agency: usize, federation: FederationId) -> Request {
    Request::Membership(Question::Apply { card: card(agency, federation).bytes().to_vec() })
}

impl Cluster {
    fn applicants_known_to(&self, index: usize) -> Vec<AgencyId> {
        self[index].applications().map(|(card, _)| card.id()).collect()
    }
}

#[test]
fn a_non_member_exchanges_no_gossip_and_applies_only_for_itself() {
    let mut cluster = Cluster::of_three_members(Guests::Apply);
    connect_stranger_without_certificate(&mut cluster);
    cluster.publish(SKOG, vec![dataset("skog", "Skog")]);
    cluster.deliver_all();

    let authentic = test_agency(SKOG).head_only_announcement(&cluster[SKOG].head_of(SKOG));
    assert_eq!(cluster.as_stranger().gossip_to(LUFT, &authentic), Verdict::Ignore);

    let application = application_of(BERG, cluster.federation_id());
    cluster.as_stranger().send_request_to(LUFT, application);
    assert_eq!(cluster.applicants_known_to(LUFT), [], "the stranger has not proved to be BERG");
}

#[test]
fn an_application_reaches_all_members_and_is_gone_with_the_admission() {
    let mut cluster = Cluster::disconnected_in(4, federation_of_three_founders(Guests::Read));
    let bergs_card = card(BERG, cluster.federation_id());
    cluster[BERG].apply_with(bergs_card);

    cluster.connect(LUFT, SKOG);
    cluster.connect(SKOG, VATTEN);
    cluster.connect(BERG, VATTEN);
    cluster.deliver_all();
    for member in FOUNDERS {
        assert_eq!(cluster.applicants_known_to(member), [agency_id(BERG)], "node {member}");
    }

    cluster.council_admits(BERG);
    cluster.run_for(A_FEW_MINUTES);
    for node in [LUFT, SKOG, VATTEN, BERG] {
        assert_eq!(cluster.applicants_known_to(node), [], "node {node}");
        let berg = cluster[node].federation().member(&agency_id(BERG)).unwrap();
        assert_eq!(berg.standing, Standing::Member);
    }
}

#[test]
fn objects_made_for_another_federation_are_refused() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    let other_federation = federation();
    let skog = test_agency(SKOG);
    let commitment = skog.commitment(position(2), HeadId::NONE, &[]);
    let foreign_head = Head::sign(&skog.signer, &other_federation, &commitment);

    let announcement = skog.head_only_announcement(&foreign_head);
    assert_eq!(cluster.as_node(VATTEN).gossip_to(LUFT, &announcement), Verdict::Reject);

    cluster.as_node(SKOG).send_request_to(LUFT, application_of(BERG, other_federation));
    assert_eq!(cluster.applicants_known_to(LUFT), []);
}

/// Connects the stranger to LUFT, introduces it as a node of SKOG with this certificate, and returns
/// the response to its request for SKOG's records. Then it leaves, and its strikes expire.
fn request_records_posing_as_skog(cluster: &mut Cluster, certificate: Vec<u8>) -> Response {
    cluster.handle(LUFT, Input::Connected(stranger()));
    let statements = test_agency(SKOG).key_statements();
    let hello = Question::Hello(Introduction { statements, certificate });
    cluster.as_stranger().send_request_to(LUFT, Request::Membership(hello));
    let response = cluster.as_stranger().send_request_to(LUFT, page_request(SKOG, Position::START));

    cluster.handle(LUFT, Input::Disconnected(stranger()));
    cluster.advance_clock(Duration::from_hours(3));
    response
}

#[test]
fn a_hello_with_an_invalid_certificate_grants_no_access() {
    let mut cluster = Cluster::of_three_members(Guests::Apply);
    cluster.publish(SKOG, vec![dataset("skog", "Skog")]);
    cluster.run_for(A_FEW_MINUTES);
    cluster.advance_clock(CERTIFICATE_LIFETIME * 2);

    let here = cluster.federation_id();
    let elsewhere = federation();
    let now = cluster.now;
    let skog = test_agency(SKOG).signer;
    let berg = test_agency(BERG).signer;
    for (defect, certificate) in [
        ("of another node", certificate::sign(&skog, &here, node_id(SKOG), now)),
        ("of another federation", certificate::sign(&skog, &elsewhere, stranger(), now)),
        ("of another agency", certificate::sign(&berg, &here, stranger(), now)),
        ("that has expired", certificate::sign(&skog, &here, stranger(), START)),
        ("that is garbage", vec![1, 2, 3]),
    ] {
        let response = request_records_posing_as_skog(&mut cluster, certificate);

        assert!(
            matches!(response, Response::Membership(Answer::Denied) | Response::NotReady),
            "a certificate {defect} was accepted: {response:?}"
        );
    }
}

#[test]
fn a_guest_that_may_only_apply_is_denied_every_request_about_catalogues() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Apply);
    cluster.handle(LUFT, Input::Connected(stranger()));
    let agency = agency_id(LUFT);
    let record = &cluster[LUFT].records_of(LUFT)[0];

    for request in [
        Request::Status { root: cluster[LUFT].known() },
        Request::Summaries { buckets: (0..=u8::MAX).collect() },
        Request::Heads { agencies: vec![agency] },
        Request::Since { agency, after: Position::START },
        Request::Map { agency, after: Position::START },
        Request::Records { agency, positions: vec![record.position()] },
    ] {
        let response = cluster.as_stranger().send_request_to(LUFT, request.clone());
        assert_eq!(response, Response::Membership(Answer::Denied), "{request:?}");
    }
}

#[test]
fn a_guest_that_may_only_apply_can_still_compare_the_councils_acts() {
    let mut cluster = Cluster::with_one_dataset_of_member_luft(Guests::Apply);
    cluster.handle(LUFT, Input::Connected(stranger()));
    let question = Question::Acts { digest: cluster[LUFT].federation().digest() };

    let response = cluster.as_stranger().send_request_to(LUFT, Request::Membership(question));

    assert_eq!(response, Response::Membership(Answer::Noted));
}

#[test]
fn a_head_or_record_made_for_another_charter_of_the_same_founders_is_refused() {
    let mut cluster = Cluster::of_three_members(Guests::Read);
    let here = cluster.federation_id();
    let elsewhere = federation_of_three_founders(Guests::Apply).id();
    assert_ne!(elsewhere, here);
    let skog = test_agency(SKOG);
    let statement = dataset("skog", "Skog");
    let foreign_records = [Record::sign(&skog.signer, &elsewhere, position(1), &statement, START)];
    let commitment = skog.commitment(position(2), HeadId::NONE, &foreign_records);

    for federation_of_head in [elsewhere, here] {
        let head = Head::sign(&skog.signer, &federation_of_head, &commitment);
        let announcement = skog.announcement(&head, &foreign_records);

        assert_eq!(cluster.as_node(VATTEN).gossip_to(LUFT, &announcement), Verdict::Reject);
        assert_eq!(cluster[LUFT].records_of(SKOG), []);
        assert_eq!(cluster[LUFT].complete_head_of(SKOG), None);
    }
}
