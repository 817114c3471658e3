//! Old and concurrent motions, and applications, with real nodes and the operators' commands.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_protocol::api::{CouncilReport, NewFederation, NewMotion, StandingView};
use dela_protocol::limits::MOTIONS_PER_SEAT_MAX;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample::Sample;
use dela_testnet::{national, sample};
use serde_json::Value;

use crate::nodes::{Node, nodes_of};
use crate::outcome::{Outcome, PROGRAM, assert_contains, assert_contains_all, assert_lacks};

/// Starts a council in which every node but the last has a seat. The last one has applied.
fn start_seats_and_applicant<const N: usize>() -> [Node; N] {
    start_council(sample::agencies(N), None)
}

fn start_seats_and_applicant_with_one_vote_to_admit<const N: usize>() -> [Node; N] {
    start_council(sample::agencies(N), Some(1))
}

fn start_council<const N: usize>(agencies: Vec<Sample>, admit: Option<u16>) -> [Node; N] {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), agencies).unwrap();
    cluster.start_all().unwrap();
    let terms = NewFederation { admit, ..NewFederation::named("Prov") };
    let invitation = national::found(&mut cluster, N - 1, terms).unwrap();

    let nodes: [Node; N] = nodes_of(cluster);
    let (applicant, seats) = nodes.split_last().unwrap();
    applicant.wait_until("a start", || true);
    applicant.client.join(&invitation).unwrap();
    for seat in seats {
        seat.member().peers = nodes.iter().map(|node| node.peer_address.clone()).collect();
        seat.wait_for_applications(1);
    }
    nodes
}

impl Node {
    fn run_federation_command(&self, command: &str) -> Outcome {
        self.run_dela(&Vec::from_iter(
            ["--json", "federation"].into_iter().chain(command.split(' ')),
        ))
    }

    /// Runs a subcommand of `dela federation`, and returns the id of the motion, if it names one.
    #[track_caller]
    fn federation_command(&self, command: &str) -> String {
        let printed = self.run_federation_command(command).expect_success().stdout;
        let result: Value = serde_json::from_str(&printed).unwrap();
        result["motion"]["id"].as_str().unwrap_or_default().to_owned()
    }

    /// Runs a subcommand of `dela federation` that must fail, and returns its output.
    #[track_caller]
    fn federation_error(&self, command: &str) -> String {
        self.run_federation_command(command).expect_failure().all_output()
    }

    #[track_caller]
    fn wait_for_outcome(&self, motion: &str, outcome: &str) {
        self.wait_until(outcome, || {
            self.client.council().unwrap().extension::<Value>()["outcomes"][motion] == outcome
        });
    }

    /// Votes in favour, once the seat has received the motion.
    #[track_caller]
    fn vote_for(&self, motion: &str) {
        self.wait_for_outcome(motion, "open");
        self.federation_command(&format!("vote {motion}"));
    }

    /// Votes with a flag, once the seat has received the motion.
    #[track_caller]
    fn vote_with(&self, motion: &str, flag: &str) {
        self.wait_for_outcome(motion, "open");
        self.federation_command(&format!("vote {motion} {flag}"));
    }

    fn council(&self) -> CouncilReport {
        self.wait_for_council("the council", |_| true)
    }

    fn standing_of(&self, agency: &str) -> StandingView {
        let members = self.council().members;
        members.iter().find(|member| member.agency.to_string() == agency).unwrap().standing
    }
}

/// Returns an agency's id, also while its node restarts after a move.
fn agency_id_of(node: &Node) -> String {
    node.wait_for_status("the node to answer", |_| true).agency.to_string()
}

fn awaits_no_vote(council: &CouncilReport) -> bool {
    council.motions.iter().all(|motion| motion.awaited.is_empty())
}

#[test]
fn a_late_vote_ends_no_decision_and_a_closed_motion_takes_no_vote() {
    let [first, second, third, applicant] = start_seats_and_applicant();
    let applicant_id = agency_id_of(&applicant);
    assert_rejected_motion_takes_no_vote([&first, &second, &third]);

    let amendment = first.federation_command("amend --purpose Två");
    let rival_amendment = second.federation_command("amend --purpose Fyra");
    let admission = first.federation_command(&format!("admit {applicant_id}"));
    second.wait_for_outcome(&admission, "open");
    let second_proposal = second.federation_command(&format!("admit {applicant_id}"));
    assert_eq!(second_proposal, admission, "a second proposal is a vote");
    let suspension = second.federation_command(&format!("suspend {applicant_id}"));

    // The oldest motion passes last.
    third.vote_for(&amendment);

    for node in [&first, &second, &third, &applicant] {
        node.wait_for_outcome(&amendment, "passed");
        node.wait_for_outcome(&admission, "passed");
        node.wait_for_outcome(&rival_amendment, "superseded");
        node.wait_for_outcome(&suspension, "expired");
        assert_eq!(node.standing_of(&applicant_id), StandingView::Member);
    }
    assert_lacks(&first.doctor_json(), "council-");
}

fn assert_rejected_motion_takes_no_vote([first, second, third]: [&Node; 3]) {
    let motion = first.federation_command("amend --purpose Ett");
    second.vote_with(&motion, "--against");
    third.vote_with(&motion, "--against");
    first.wait_for_outcome(&motion, "rejected");
    third.wait_for_outcome(&motion, "rejected");

    assert_contains(&third.federation_error(&format!("vote {motion} --force")), "rejected");
}

#[test]
fn the_admission_threshold_neither_silences_nor_readmits_and_the_effect_is_shown() {
    let [first, second, applicant] = start_seats_and_applicant_with_one_vote_to_admit();
    let member = agency_id_of(&applicant);
    first.federation_command("admit --all");
    assert_contains(&first.doctor_json(), "council-fragile");

    // One vote does not silence a member.
    let quota = first.federation_command(&format!("quota {member} 0"));
    second.wait_for_outcome(&quota, "open");
    assert_contains(&second.federation_error(&format!("withdraw {quota}")), "only the seat");

    assert_revocation_supersedes_open_suspension([&first, &second], &member);

    // One vote does not readmit a revoked member.
    let readmission = second.federation_command(&format!("admit {member}"));
    first.wait_for_outcome(&readmission, "open");
    assert_eq!(first.standing_of(&member), StandingView::Revoked);

    assert_seat_at_its_limit_must_withdraw_a_motion([&first, &second], &member);
}

fn assert_revocation_supersedes_open_suspension([first, second]: [&Node; 2], member: &str) {
    let suspension = first.federation_command(&format!("suspend {member}"));
    let revoke = format!("revoke {member} --records purge");
    let revocation = first.federation_command(&revoke);
    second.wait_for_outcome(&revocation, "open");

    let second_proposal = second.federation_command(&revoke);

    assert_eq!(second_proposal, revocation);
    first.wait_for_outcome(&suspension, "superseded");
    assert_contains(&second.federation_error(&format!("vote {suspension}")), "superseded");
}

/// The first seat already has one open motion.
fn assert_seat_at_its_limit_must_withdraw_a_motion([first, second]: [&Node; 2], member: &str) {
    let mut last = String::new();
    for number in 1..MOTIONS_PER_SEAT_MAX {
        let quota = NewMotion::Quota {
            agency: member.to_owned(),
            records_max: 100 + number as u64,
            reason: String::new(),
        };
        last = first.client.move_motion(&quota).unwrap().value.motion.unwrap().id.to_string();
    }
    let one_more = format!("quota {member} 99");
    assert_contains(&first.federation_error(&one_more), "federation withdraw");

    first.federation_command(&format!("withdraw {last}"));
    let next = first.federation_command(&one_more);
    second.wait_for_outcome(&last, "withdrawn");
    second.wait_for_outcome(&next, "open");
}

#[test]
fn an_application_survives_restarts_and_two_proposals_of_it_become_one_decision() {
    let [first, second, applicant] = start_seats_and_applicant();
    let admit = format!("admit {}", agency_id_of(&applicant));
    for node in [&applicant, &second, &first] {
        node.stop();
    }

    // The second seat loses the application, and can get it back only from the first.
    std::fs::remove_file(second.data.join("applications")).unwrap();
    for seat in [&first, &second] {
        seat.launch();
        seat.wait_for_applications(1);
    }

    second.stop();
    let first_proposal = first.federation_command(&admit);
    first.stop();
    second.start();
    let second_proposal = second.federation_command(&admit);
    assert_ne!(second_proposal, first_proposal);

    first.launch();
    let council = first.wait_for_members(3);
    assert!(council.applications.is_empty());
    assert!(awaits_no_vote(&council));
}

#[test]
fn an_applicant_with_the_name_of_a_member_is_admitted_only_by_its_id() {
    let mut agencies = sample::agencies(2);
    agencies[1].name = agencies[0].name.to_uppercase();
    let [seat, namesake] = start_council(agencies, None);
    let namesake_id = agency_id_of(&namesake);

    let bulk_admission = seat.run_dela(&["federation", "admit", "--all"]);
    assert_contains(&bulk_admission.stderr, "held back");
    assert_eq!(seat.council().members.len(), 1);

    seat.federation_command(&format!("admit {namesake_id}"));
    assert_eq!(seat.standing_of(&namesake_id), StandingView::Member);
}

/// Publishes a dataset with the file `prov.bin`, and returns its id once every node has it.
fn share_and_replicate(node: &Node, title: &str, content: &[u8]) -> String {
    node.wait_until_may_publish();
    let dataset = national::share(&node.client, title, content).unwrap();
    node.wait_until_all_is_replicated();
    dataset
}

#[test]
fn keep_counts_the_files_that_end_and_keeps_what_is_published_during_the_vote() {
    let [first, second, member] = start_seats_and_applicant_with_one_vote_to_admit();
    let member_id = agency_id_of(&member);
    first.federation_command(&format!("admit {member_id}"));
    member.wait_for_members(3);
    share_and_replicate(&member, "Före", b"\0fil");

    let revocation = first.federation_command(&format!("revoke {member_id} --records keep"));
    let during_the_vote = share_and_replicate(&member, "Under", b"\0mer");
    second.wait_for_outcome(&revocation, "open");
    let vote = second.run_dela(&["federation", "vote", &revocation]);
    assert_contains_all(&vote.stderr, &["unavailable: 2", "dela help handover"]);

    // The admission and the revocation are followed by a renewal that keeps the later dataset.
    for seat in [&first, &second] {
        seat.wait_for_council("the renewal", |council| {
            council.motions.len() > 2 && awaits_no_vote(council)
        });
        assert_eq!(seat.standing_of(&member_id), StandingView::Revoked);
    }
    first.wait_until_all_agree_on_datasets(2);
    let page = first.get_text(&format!("/dataset/{during_the_vote}?lang=en"));
    assert_contains(&page, "no longer a member");
}

#[test]
fn the_seat_of_a_revoked_agency_is_not_counted_on() {
    let [first, second, third, _applicant] = start_seats_and_applicant();

    let revocation =
        first.federation_command(&format!("revoke {} --records hide", agency_id_of(&third)));
    assert_lacks(&first.doctor_json(), "council-absent-seats");

    second.vote_for(&revocation);
    assert_contains(&second.doctor_json(), "council-absent-seats");
}

/// Changes an agency's domain, and returns the path of a file with its new card.
fn card_with_new_domain(node: &Node, domain: &str) -> String {
    node.dela(&["agency", "--domain", domain]);
    node.write_work_file(domain, node.client.card(false).unwrap().value.card)
}

#[test]
fn a_repeated_or_outdated_card_changes_nothing() {
    let [seat, member] = start_seats_and_applicant();
    let member_id = agency_id_of(&member);
    seat.federation_command(&format!("admit {member_id}"));
    member.wait_for_members(2);
    let admit_old_card = format!("admit --card {}", card_with_new_domain(&member, "nyby.example"));
    let admit_new_card =
        format!("admit --card {}", card_with_new_domain(&member, "storby.example"));
    seat.federation_command(&format!("suspend {member_id}"));

    seat.federation_command(&admit_new_card);

    assert_contains(&seat.federation_error(&admit_new_card), "already in force");
    assert_contains(&seat.federation_error(&admit_old_card), "newer card");
    assert_eq!(seat.standing_of(&member_id), StandingView::Suspended);
}

#[test]
fn the_copy_of_a_revoked_agency_counts_once_the_council_names_its_successor() {
    let [seat, member] = start_seats_and_applicant();
    let (successor, former) = (agency_id_of(&seat), agency_id_of(&member));
    seat.federation_command(&format!("admit {former}"));
    member.wait_for_members(2);
    share_and_replicate(&member, "Badplatser", b"\0fil");
    let take_all = ["handover", "take", "--from", &former, "--all", "--force"];
    let taken: Value = seat.dela_json(&take_all);
    let copy = taken["datasets"][0]["id"].as_str().unwrap();
    let export_of = |agency: &str| seat.get_text(&format!("/datasets/dcat?agency={agency}"));

    seat.federation_command(&format!("revoke {former} --records keep"));
    assert_contains(&export_of(&former), "Badplatser");
    assert_lacks(&export_of(&successor), "Badplatser");

    seat.federation_command(&format!("revoke {former} --records keep --successor {successor}"));
    assert_lacks(&export_of(&former), "Badplatser");
    assert_contains(&export_of(&successor), "Badplatser");

    // The successor now treats the copy as its own.
    seat.dela(&["edit", copy, "--title", "Våra Badplatser"]);
    seat.dela(&take_all);
    assert_eq!(seat.get_text(&format!("/dataset/{copy}/file/prov.bin")), "\0fil");
    seat.dela(&["withdraw", copy, "--reason", "Inaktuell"]);
    assert_lacks(&export_of(&former), "Badplatser");
    assert_lacks(&export_of(&successor), "Badplatser");
}

#[test]
fn rival_charters_are_urgent() {
    let [first, second, third, applicant] = start_seats_and_applicant();
    let north = first.federation_command("amend --name Norr");
    let south = second.federation_command("amend --name Syd");
    first.wait_for_outcome(&south, "open");
    third.wait_for_outcome(&north, "open");

    // Each amendment gets its second vote while the other seats are stopped.
    for node in [&second, &third, &applicant] {
        node.stop();
    }
    assert_contains(&first.federation_error(&format!("vote {south}")), "already voted");
    first.vote_with(&south, "--force");
    first.stop();
    third.start();
    assert_contains(&third.federation_error(&format!("vote {north}")), "not synchronised");
    third.vote_with(&north, "--force");

    first.launch();
    first.wait_for_outcome(&north, "superseded");
    first.wait_for_council("the rival charters", |council| council.rivals.len() == 2);
    assert_contains(&first.doctor_json(), "council-rivals");
}
