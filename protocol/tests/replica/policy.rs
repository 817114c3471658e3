//! Tests of a node's local policy. The node does not store, show, serve or forward a blocked
//! agency's records, and other nodes are unaffected.

use core::time::Duration;
use std::collections::BTreeSet;

use dela_protocol::federation::charter::Guests;
use dela_protocol::federation::decision::Disposition;
use dela_protocol::id::AgencyId;
use dela_protocol::record::Position;
use dela_protocol::replica::{Output, Policy, PolicyError, Verdict};
use dela_protocol::wire::{Request, Response};

use super::harness::{A_FEW_MINUTES, BERG, Cluster, LUFT, SKOG, VATTEN, agency_id, test_agency};
use super::inspect::Inspect as _;
use super::messages::page_request;
use crate::agencies::{dataset, datasets};

fn allow_only(agency: usize) -> Policy {
    Policy { blocked: BTreeSet::new(), allowed: Some([agency_id(agency)].into()) }
}

/// Returns the agency whose records or positions a request is for.
fn fetched_agency(request: &Request) -> Option<AgencyId> {
    match request {
        Request::Since { agency, .. }
        | Request::Map { agency, .. }
        | Request::Records { agency, .. } => Some(*agency),
        _ => None,
    }
}

impl Cluster {
    /// Returns three nodes in an open federation, which have each other's one dataset.
    fn of_three_with_one_dataset_each() -> Self {
        let mut cluster = Self::connected(3);
        for (agency, name) in [(LUFT, "luft"), (SKOG, "skog"), (VATTEN, "vatten")] {
            cluster.publish(agency, vec![dataset(name, name)]);
        }
        cluster.run_for(A_FEW_MINUTES);
        assert!(cluster.has_converged());
        cluster
    }

    /// Returns the verdicts of all nodes on the gossip that they have received.
    fn gossip_verdicts(&self) -> Vec<Verdict> {
        let verdicts = self.log.iter().filter_map(|(_, output)| match output {
            Output::Judge { verdict, .. } => Some(*verdict),
            _ => None,
        });
        verdicts.collect()
    }
}

#[test]
fn blocking_deletes_an_agencys_records_at_once() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();

    cluster.set_block_list(SKOG, &[LUFT]);

    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert_eq!(cluster[SKOG].complete_head_of(LUFT), None);
}

#[test]
fn a_blocked_agency_is_not_served() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);
    let agency = agency_id(LUFT);
    let record = &cluster[LUFT].records_of(LUFT)[0];

    for request in [
        Request::Since { agency, after: Position::START },
        Request::Map { agency, after: Position::START },
        Request::Records { agency, positions: vec![record.position()] },
    ] {
        assert_eq!(cluster.as_node(VATTEN).send_request_to(SKOG, request), Response::NotReady);
    }
}

#[test]
fn unblocking_fetches_all_of_an_agencys_records_at_once() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);
    cluster.publish(LUFT, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert_eq!(cluster[VATTEN].datasets_of(LUFT).len(), 2);

    cluster.set_block_list(SKOG, &[]);

    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 2);
    assert!(cluster.has_converged());
}

#[test]
fn nodes_that_block_different_agencies_still_agree_about_all_others() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);
    cluster.set_block_list(VATTEN, &[SKOG]);
    cluster.run_for(A_FEW_MINUTES);
    assert!(cluster.has_converged(), "a blocked catalogue counts by its head");

    cluster.publish(LUFT, vec![dataset("mer", "Mer")]);
    cluster.publish(VATTEN, vec![dataset("flod", "Flod")]);
    cluster.run_for(A_FEW_MINUTES);

    assert!(cluster.has_converged());
    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert_eq!(cluster[SKOG].datasets_of(VATTEN).len(), 2);
    assert_eq!(cluster[VATTEN].records_of(SKOG), []);
    assert_eq!(cluster[VATTEN].datasets_of(LUFT).len(), 2);
    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn a_block_causes_no_extra_messages() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    let before = cluster.count_messages_during(Duration::from_mins(20));

    cluster.set_block_list(SKOG, &[LUFT]);
    cluster.publish(LUFT, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    let after = cluster.count_messages_during(Duration::from_mins(20));

    // Rounds are at random times, so the count may vary by a quarter.
    assert!(after <= before + before / 4, "{before} messages before, {after} after");
    for request in cluster.requests_sent_by(SKOG) {
        assert_ne!(fetched_agency(request), Some(agency_id(LUFT)));
    }
}

#[test]
fn a_blocked_agency_is_advertised_but_its_gossip_is_not_forwarded() {
    // SKOG is the only link between the other two.
    let mut cluster = Cluster::disconnected(3);
    cluster.connect(LUFT, SKOG);
    cluster.connect(SKOG, VATTEN);
    cluster.deliver_all();
    cluster.set_block_list(SKOG, &[LUFT]);

    cluster.publish(LUFT, vec![dataset("luft", "Luft")]);
    cluster.deliver_all();
    assert_eq!(cluster.gossip_verdicts(), [Verdict::Ignore], "the gossip stops at SKOG");

    // VATTEN learns of the head in a round with SKOG, but can get the records only from LUFT.
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert_eq!(cluster[VATTEN].records_of(LUFT), []);
    assert_eq!(cluster[VATTEN].withheld(), [agency_id(LUFT)]);

    cluster.connect(LUFT, VATTEN);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[VATTEN].titles_of(LUFT), ["Luft"]);
    assert!(cluster.has_converged());
    cluster.assert_nobody_gave_a_strike();
}

#[test]
fn a_response_in_flight_is_dropped_after_a_block() {
    let mut cluster = Cluster::disconnected(2);
    let more_than_one_page = datasets(40, &"x".repeat(30_000));
    cluster.publish(LUFT, more_than_one_page);
    cluster.connect(LUFT, SKOG);
    while cluster.page_requests_sent_by(SKOG).is_empty() {
        assert!(cluster.deliver_one(), "SKOG never requested a page");
    }

    cluster.set_block_list(SKOG, &[LUFT]);
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert!(cluster.has_converged());
}

#[test]
fn a_block_that_is_set_again_after_a_restart_still_applies() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);

    cluster.restart(SKOG);
    cluster.set_block_list(SKOG, &[LUFT]);
    cluster.connect_all();
    cluster.run_for(A_FEW_MINUTES);

    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert!(cluster.has_converged());
}

#[test]
fn a_block_list_that_changed_while_the_node_was_down_applies_at_the_start() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);

    cluster.restart(SKOG);
    cluster.set_block_list(SKOG, &[VATTEN]);
    assert_eq!(cluster[SKOG].records_of(VATTEN), []);

    cluster.connect_all();
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 1);
    assert!(cluster.has_converged());
}

#[test]
fn an_allow_list_limits_a_node_in_an_open_federation_until_it_is_removed() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_policy(SKOG, allow_only(VATTEN));
    assert_eq!(cluster[SKOG].records_of(LUFT), []);

    cluster.publish(LUFT, vec![dataset("mer", "Mer")]);
    cluster.publish(VATTEN, vec![dataset("flod", "Flod")]);
    cluster.publish(SKOG, vec![dataset("tall", "Tall")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].records_of(LUFT), []);
    assert_eq!(cluster[SKOG].datasets_of(VATTEN).len(), 2);
    assert_eq!(cluster[SKOG].datasets_of(SKOG).len(), 2, "its own agency need not be listed");
    assert!(cluster.has_converged());

    cluster.set_policy(SKOG, Policy::default());
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].datasets_of(LUFT).len(), 2);
}

#[test]
fn a_block_overrides_the_allow_list() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.publish(VATTEN, vec![dataset("flod", "Flod")]);
    cluster.run_for(A_FEW_MINUTES);

    cluster.set_policy(SKOG, Policy { blocked: [agency_id(VATTEN)].into(), ..allow_only(VATTEN) });
    assert_eq!(cluster[SKOG].records_of(VATTEN), []);

    cluster.set_policy(SKOG, Policy::default());
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].datasets_of(VATTEN).len(), 2);
}

#[test]
fn a_policy_that_blocks_the_own_agency_is_rejected_and_changes_nothing() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);

    let blocks_itself = Policy { blocked: [agency_id(SKOG)].into(), allowed: None };
    let refused = cluster.replicas[SKOG].set_policy(blocks_itself, cluster.now);

    assert!(matches!(refused, Err(PolicyError::OwnAgency)));
    assert!(cluster[SKOG].is_blocked(&agency_id(LUFT)));
    assert_eq!(cluster[SKOG].datasets_of(SKOG).len(), 1);
}

#[test]
fn a_fork_is_resolved_even_at_a_node_that_blocks_its_agency() {
    let mut cluster = Cluster::of_three_with_one_dataset_each();
    cluster.set_block_list(SKOG, &[LUFT]);

    // A second head at the position of LUFT's own makes a fork.
    let luft = test_agency(LUFT);
    let rival = luft.sign_head(cluster[VATTEN].head_of(LUFT).position(), &[]);
    let verdict = cluster.as_node(VATTEN).gossip_to(SKOG, &luft.head_only_announcement(&rival));
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(verdict, Verdict::Ignore);
    assert!(cluster[VATTEN].catalogue_of(LUFT).is_conflicting());
    assert_eq!(cluster[SKOG].known(), cluster[VATTEN].known());

    // LUFT's next publication ends the fork.
    cluster.publish(LUFT, vec![dataset("mer", "Mer")]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].known(), cluster[VATTEN].known());
    assert_eq!(cluster[LUFT].known(), cluster[VATTEN].known());
    assert!(cluster.has_converged());
    cluster.assert_nobody_gave_a_strike();
}

// In a federation with a charter.

#[test]
fn the_node_of_a_blocked_member_is_served_no_records() {
    for guests in [Guests::Read, Guests::Apply] {
        let mut cluster = Cluster::of_three_members(guests);
        cluster.publish(SKOG, vec![dataset("skog", "Skog")]);
        cluster.run_for(A_FEW_MINUTES);
        cluster.set_block_list(SKOG, &[LUFT]);

        let request = page_request(SKOG, Position::START);
        let to_blocked = cluster.as_node(LUFT).send_request_to(SKOG, request.clone());
        let to_other = cluster.as_node(VATTEN).send_request_to(SKOG, request);

        assert!(matches!(to_blocked, Response::Membership(_)), "{to_blocked:?}");
        assert!(matches!(to_other, Response::Page(_)), "{to_other:?}");
    }
}

#[test]
fn gossip_that_a_blocked_member_forwards_for_another_is_ignored() {
    for guests in [Guests::Read, Guests::Apply] {
        let mut cluster = Cluster::of_three_members(guests);
        cluster.publish(SKOG, vec![dataset("skog", "Skog")]);
        cluster.run_for(A_FEW_MINUTES);
        cluster.set_block_list(SKOG, &[LUFT]);
        cluster.publish(VATTEN, vec![dataset("vatten", "Vatten")]);
        cluster.drop_messages_in_flight();

        let head = cluster[VATTEN].head_of(VATTEN);
        let announcement = test_agency(VATTEN).head_only_announcement(&head);
        assert_eq!(cluster.as_node(LUFT).gossip_to(SKOG, &announcement), Verdict::Ignore);
        assert_eq!(cluster[SKOG].complete_head_of(VATTEN), None);

        cluster.run_for(A_FEW_MINUTES);
        assert!(cluster.has_converged());
        cluster.assert_nobody_gave_a_strike();
    }
}

#[test]
fn an_allow_list_is_refused_under_a_charter() {
    let mut cluster = Cluster::of_three_members_and_guest_berg(Guests::Read);

    let refused = cluster.replicas[SKOG].set_policy(allow_only(BERG), cluster.now);

    assert!(matches!(refused, Err(PolicyError::CouncilDecides)));
}

#[test]
fn a_node_can_block_a_catalogue_that_the_council_keeps() {
    let mut cluster = Cluster::with_one_dataset_of_member_berg();
    cluster.set_block_list(SKOG, &[BERG]);
    cluster.run_for(A_FEW_MINUTES);
    assert!(cluster.has_converged());

    cluster.council_revokes(BERG, Disposition::Keep);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].records_of(BERG), []);
    assert_eq!(cluster[VATTEN].shown_count_of(BERG), 1);
    assert!(cluster.has_converged(), "SKOG knows the pinned head");

    cluster.set_block_list(SKOG, &[]);
    cluster.run_for(A_FEW_MINUTES);
    assert_eq!(cluster[SKOG].shown_count_of(BERG), 1);
    assert!(cluster.has_converged());
}

#[test]
fn unblocking_does_not_restore_hidden_or_purged_records() {
    for disposition in [Disposition::Hide, Disposition::Purge] {
        let mut cluster = Cluster::with_one_dataset_of_member_berg();
        cluster.council_revokes(BERG, disposition);
        cluster.set_block_list(SKOG, &[BERG]);
        assert_eq!(cluster[SKOG].records_of(BERG), [], "a block deletes even hidden records");

        cluster.set_block_list(SKOG, &[]);
        cluster.run_for(A_FEW_MINUTES);

        assert_eq!(cluster[SKOG].records_of(BERG), []);
        assert_eq!(cluster[SKOG].complete_head_of(BERG), None);
        assert!(cluster.has_converged());
    }
}
