//! Federation governance with seven real processes, driven by the operators' commands. Five
//! agencies found the federation, admit one applicant and reject another, replace a key, revoke a
//! stolen key and amend the council. All nodes must agree after each step.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::time::{Duration, Instant};

use dela_cli::SearchQuery;
use dela_node::network::{Network, NetworkConfig, NetworkEvent};
use dela_protocol::agency::{Agency, Signer};
use dela_protocol::api::{
    CouncilReport, InvitationText, KeyChange, MotionProgress, NewFederation, StandingView, Voted,
};
use dela_protocol::dcat::term;
use dela_protocol::description::{self, Description, Object};
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::{HeadId, MotionId};
use dela_protocol::key::SecretKey;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::set_digest::SetDigest;
use dela_protocol::time::Timestamp;
use dela_protocol::wire::Announcement;

use crate::nodes::{Node, start_open_federation, start_separate_nodes, start_single_node};
use crate::outcome::{assert_contains, assert_contains_all, assert_lacks};

const FEDERATION_NAME: &str = "Öppna data i norr";

fn publish_with_dela(node: &Node, title: &str) {
    node.dela(&["publish", "--title", &format!("{title}@sv"), "--description", "Påhittat.@sv"]);
}

/// Waits until each of these nodes has caught up, and has exactly `count` datasets.
#[track_caller]
fn wait_for_datasets_at<'a>(nodes: impl IntoIterator<Item = &'a Node>, count: u64) {
    for node in nodes {
        node.wait_until_caught_up_with_datasets(count);
    }
}

#[test]
fn seven_agencies_found_admit_refuse_rotate_revoke_and_amend() {
    let all: [Node; 7] = start_separate_nodes();
    let [founders @ .., admitted, refused] = &all;
    all.iter().for_each(assert_is_alone_in_its_federation);
    let imported = founders[0].import_sample_catalogue().datasets;
    wait_for_datasets_at([&founders[0]], imported);

    let invitation = found_federation(founders, imported);

    // No other node stores an applicant's records.
    for applicant in [admitted, refused] {
        applicant.join(&invitation);
        applicant.wait_until_may_publish();
        publish_with_dela(applicant, "Före medlemskapet");
    }
    for founder in founders {
        founder.wait_for_applications(2);
    }
    wait_for_datasets_at(founders, imported);

    admit_with_three_votes(&all, admitted);
    wait_for_datasets_at(founders.iter().chain([admitted]), imported + 1);
    refuse_with_three_votes(&all, refused);

    rotate_key(&founders[2]);
    publish_with_dela(&founders[2], "Med den nya nyckeln");
    wait_for_datasets_at(founders.iter().chain([admitted]), imported + 2);
    founders[2].kill_and_relaunch();
    founders[2].wait_for_peers();
    wait_for_datasets_at([&founders[2]], imported + 2);

    // A revoked agency's records stay, but no new ones count, even if they are backdated.
    revoke_stolen_key(&all, admitted);
    publish_with_dela(admitted, "Efter uteslutningen");
    announce_backdated_dataset_titled_stulet(admitted, founders);
    publish_with_dela(&founders[3], "Strax därefter");
    wait_for_datasets_at(founders, imported + 3);

    amend_to_remove_fifth_seat(&all, refused);
    publish_with_dela(admitted, "Efter stadgan");
    publish_with_dela(&founders[1], "Framtid");
    wait_for_datasets_at(founders, imported + 4);
    for founder in founders {
        founder.run_dela(&["search", "stulet"]).expect_failure();
        assert_contains_all(
            &founder.dela(&["search", "medlemskapet"]),
            &["Före medlemskapet", &admitted.name],
        );
    }
}

fn assert_is_alone_in_its_federation(node: &Node) {
    let report: CouncilReport = node.dela_json(&["federation"]);
    assert!(report.is_founded);
    assert!(report.own.is_member);
    assert_eq!(report.members.len(), 1);
}

/// Founds a federation, to which the first founder's datasets move. Returns the invitation.
fn found_federation(founders: &[Node], datasets: u64) -> String {
    let (first, others) = founders.split_first().unwrap();
    let entries_before = first.search("").total;

    let invitation = propose_charter(first, others);
    assert_first_search_after_move_has(first, entries_before);
    for founder in others {
        founder.join(&invitation);
        founder.wait_for_council("the charter to come", |report| report.charter.is_some());
        founder.dela(&["federation", "vote", "charter"]);
    }

    for founder in founders {
        founder.wait_for_council("the founding", |report| {
            report.is_founded && report.members.len() == founders.len()
        });
        founder.wait_until_caught_up_with_datasets(datasets);
        founder.wait_until_may_publish();
    }
    invitation
}

/// Signs a charter with seats for all founders. Returns the invitation.
fn propose_charter(first: &Node, others: &[Node]) -> String {
    let card_file = |(number, founder): (usize, &Node)| {
        let card = founder.dela(&["federation", "card", "--to-found"]);
        founder.write_work_file(&format!("card-{number}"), card)
    };
    let cards: Vec<String> = others.iter().enumerate().map(card_file).collect();
    let mut found = vec!["federation", "found", "--name", FEDERATION_NAME];
    found.extend(cards.iter().map(String::as_str));

    assert_contains(&first.dela(&found), "now belongs to Öppna data i norr");

    let invited: InvitationText = first.dela_json(&["federation", "invite"]);
    assert_eq!(invited.name, FEDERATION_NAME);
    assert_eq!(invited.peers.len(), 1);
    invited.invitation
}

/// Waits until a node that has moved serves searches, and checks that its first result is complete.
fn assert_first_search_after_move_has(node: &Node, entries: u64) {
    node.wait_until("the node to be searched where it has moved", || {
        let Ok(page) = node.client.search(&SearchQuery::default()) else { return false };
        assert_eq!(page.value.total, entries);
        true
    });
}

/// Makes a motion, for which the mover has then voted.
fn propose(mover: &Node, motion: &[&str]) -> MotionId {
    let moved: Voted = mover.dela_json(&[&["federation"], motion].concat());
    moved.motion.unwrap().id
}

/// Casts each seat's vote with these flags, as soon as it has received the motion.
fn vote<'a>(seats: impl IntoIterator<Item = &'a Node>, motion: MotionId, flags: &[&str]) {
    for seat in seats {
        seat.wait_for_council("the motion to come", |report| {
            report.motions.iter().any(|known| known.id == motion)
        });
        seat.dela(&[&["federation", "vote", &motion.to_string()[..8]], flags].concat());
    }
}

/// Waits until every node reports this progress of a motion, and checks that all reports agree.
fn assert_all_count(nodes: &[Node], motion: MotionId, progress: MotionProgress) {
    for node in nodes {
        node.wait_for_council("the votes to come", |report| {
            report.motions.iter().any(|known| known.id == motion && known.progress == progress)
        });
    }

    let first = shared_part_of_council_report(&nodes[0]);
    for node in &nodes[1..] {
        assert_eq!(shared_part_of_council_report(node), first, "{} counts otherwise", node.name);
    }
}

fn shared_part_of_council_report(node: &Node) -> String {
    let CouncilReport { federation, charter, members, motions, rivals, .. } =
        node.dela_json(&["federation"]);
    assert!(rivals.is_empty());
    serde_json::to_string(&(federation, charter, members, motions)).unwrap()
}

fn admit_with_three_votes(all: &[Node], applicant: &Node) {
    let motion = propose(&all[0], &["admit", &applicant.name, "--reason", "De har ansökt"]);
    vote(&all[1..=2], motion, &[]);
    assert_all_count(all, motion, MotionProgress::Passed);
}

fn refuse_with_three_votes(all: &[Node], applicant: &Node) {
    let motion = propose(&all[0], &["admit", &applicant.name]);
    vote(&all[1..=3], motion, &["--against"]);
    assert_all_count(all, motion, MotionProgress::Refused);
}

fn rotate_key(node: &Node) {
    let changed: KeyChange = node.dela_json(&["federation", "rotate"]);
    assert_eq!(changed.key_index, 1);
}

fn revoke_stolen_key(all: &[Node], victim: &Node) {
    let revoke = ["revoke", &victim.name, "--records", "keep", "--reason", "Nyckeln är stulen"];
    let motion = propose(&all[0], &revoke);
    vote([&all[1], &all[3], &all[4]], motion, &[]);
    assert_all_count(all, motion, MotionProgress::Passed);
}

/// Amends the council to remove one seat, which then cannot propose to admit an applicant.
fn amend_to_remove_fifth_seat(all: &[Node], applicant: &Node) {
    let (seats, former_seat) = (&all[..4], &all[4]);
    let mut amend = vec!["amend"];
    for seat in seats {
        amend.extend(["--seat", &seat.name]);
    }

    let motion = propose(&seats[0], &amend);
    vote(&seats[1..], motion, &[]);
    assert_all_count(all, motion, MotionProgress::Passed);

    for node in all {
        node.wait_for_council("the second charter", |report| {
            let revoked =
                report.members.iter().filter(|member| member.standing == StandingView::Revoked);
            report.charter.as_ref().is_some_and(|charter| charter.number == 2)
                && revoked.count() == 1
        });
    }
    assert_contains(&former_seat.dela_error(&["federation", "admit", &applicant.name]), "no seat");
    assert_contains(&former_seat.dela(&["federation", "audit"]), "Nyckeln är stulen");
}

/// Acts as a thief who has an agency's key, and announces to every founder a record that is
/// dated before the revocation.
fn announce_backdated_dataset_titled_stulet(victim: &Node, founders: &[Node]) {
    let folder = &victim.data;
    let secret = |name: &str| {
        let text = fs::read_to_string(folder.join(name)).unwrap();
        let bytes = data_encoding::HEXLOWER.decode(text.trim().as_bytes()).unwrap();
        SecretKey::from_bytes(&bytes.try_into().unwrap())
    };

    let report: CouncilReport = founders[0].dela_json(&["federation"]);
    let federation = report.federation.id;
    let agency = Agency::open(vec![fs::read(folder.join("inception.cose")).unwrap()]).unwrap();
    let signer = Signer::new(&agency, secret("agency.key")).unwrap();

    let before = Timestamp::from_millis(1_700_000_000_000);
    let later = |seq| Position { epoch: 0, seq };
    let iri = "https://prov.example/stulet";
    let subject = description::Node::Iri(iri.to_owned());
    let class = Object::Iri(term::DCAT_CLASS_DATASET.to_owned());
    let title = Object::plain("Stulet");
    let triples = [
        (subject.clone(), term::RDF_TYPE.to_owned(), class),
        (subject, term::DCTERMS_TITLE.to_owned(), title),
    ];
    let description = Description::new(iri, triples).unwrap();
    let statement = Statement::describe(RecordKind::Dataset, &description);
    let record = Record::sign(&signer, &federation, later(1_000), &statement, before);

    let mut set = SetDigest::empty();
    set.add(&record.id());
    let commitment = Commitment {
        position: later(1_001),
        floor: 0,
        live_count: 1,
        withdrawal_count: 0,
        bytes: u64::try_from(record.bytes().len()).unwrap(),
        digest: set.digest(),
        previous: HeadId::NONE,
        issued_at: before,
        heartbeat_by: before,
    };
    let head = Head::sign(&signer, &federation, &commitment);

    let announcement = Announcement {
        statements: agency.statements().to_vec(),
        head: head.bytes().to_vec(),
        records: vec![record.bytes().to_vec()],
    };

    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let peers = founders.iter().map(|founder| founder.peer_address.clone()).collect();
        let config = NetworkConfig { peers, ..NetworkConfig::new([66; 32], federation) };
        let mut thief = Network::start(config).unwrap();
        let mut connected = 0;
        while connected < founders.len() {
            if let NetworkEvent::Connected { .. } = thief.next().await {
                connected += 1;
            }
        }

        // Gossip can be sent only once the peers' subscriptions have arrived.
        while !thief.announce(announcement.encode()) {
            let turn = tokio::time::timeout(Duration::from_millis(50), thief.next());
            drop(turn.await);
        }
        thief.shutdown().await;
    });
}

/// Polls without a pause, so that a request is waiting when the node restarts.
#[test]
fn every_invitation_has_the_address_of_the_node_even_right_after_a_move() {
    let node = start_single_node();
    let addresses = node.status().addresses;
    assert_eq!(addresses.len(), 1);

    let new_federation =
        node.client.found(&NewFederation::named(FEDERATION_NAME)).unwrap().value.to;

    let begun = Instant::now();
    loop {
        assert!(begun.elapsed() < Duration::from_secs(60), "the node has not moved");
        // The node closes its open connections when it stops.
        let Ok(invitation) = node.client.invitation() else { continue };
        assert_eq!(invitation.value.peers, addresses);
        if invitation.value.federation == new_federation {
            break;
        }
    }
}

/// A federation of two, in which the admitted member has imported its catalogue.
struct Admission {
    member: Node,
    founder: Node,
    invitation: String,
    datasets: u64,
}

fn admit_member_with_catalogue() -> Admission {
    let [member, founder] = start_separate_nodes();
    let datasets = member.import_sample_catalogue().datasets;
    let invitation = founder.invitation();
    member.join(&invitation);
    founder.wait_for_applications(1);
    founder.dela(&["federation", "admit", &member.name]);
    wait_for_datasets_at([&member, &founder], datasets);
    Admission { member, founder, invitation, datasets }
}

#[test]
fn an_agency_that_resigns_leaves_no_records_and_rejoins_with_a_new_card() {
    let Admission { member, founder, datasets, .. } = admit_member_with_catalogue();

    assert_contains_all(&member.dela(&["leave", "--yes"]), &["withdrawn", "is no longer a member"]);
    founder.wait_for_member_with_standing(StandingView::Resigned);
    wait_for_datasets_at([&founder], 0);

    member.kill_and_relaunch();
    member.wait_for_peers();
    member.wait_until_may_publish();
    let second_leave = member.dela(&["leave", "--yes"]);
    assert_contains(&second_leave, "0 entries withdrawn");
    assert_lacks(&second_leave, "member");

    member.import_sample_catalogue();
    assert_contains(&founder.dela_error(&["federation", "admit", &member.name]), "new agency card");
    wait_for_datasets_at([&founder], 0);

    let new_card = founder.write_work_file("card", member.dela(&["federation", "card"]));
    founder.dela(&["federation", "admit", "--card", &new_card]);
    wait_for_datasets_at([&member, &founder], datasets);
}

#[test]
fn a_node_that_goes_astray_with_its_keys_alone_loses_nothing_on_its_way_back() {
    let Admission { member, founder, invitation, datasets } = admit_member_with_catalogue();
    let keys = ["agency.key", "agency-next.key", "inception.cose", "council.key"];
    member.kill();
    member.member().wipe_all_but(&keys).unwrap();
    // Without a federation, the node founds one of its own.
    member.start();
    member.stop();

    member.delad(&["join", &invitation]);
    member.launch();
    member.wait_until_may_publish();
    publish_with_dela(&member, "Efter irrfärden");

    wait_for_datasets_at([&member, &founder], datasets + 1);
}

#[test]
fn a_node_blocks_and_unblocks_an_agency_locally() {
    let [blocked, bystander, blocker] = start_open_federation();
    let imported = blocked.import_sample_catalogue().datasets;
    publish_with_dela(&bystander, "Av den andra");
    wait_for_datasets_at([&blocked, &bystander, &blocker], imported + 1);

    let printed = blocker.dela(&["federation", "block", &blocked.name]);
    let blocked_id = printed.lines().last().unwrap();
    wait_for_datasets_at([&blocker], 1);
    publish_with_dela(&blocked, "Medan den är blockerad");
    publish_with_dela(&bystander, "Också av den andra");
    wait_for_datasets_at([&blocker], 2);
    wait_for_datasets_at([&bystander], imported + 3);

    blocker.kill_and_relaunch();
    blocker.wait_for_peers();
    wait_for_datasets_at([&blocker], 2);
    blocker.run_dela(&["search", "--agency", blocked_id]).expect_failure();

    blocker.dela(&["federation", "unblock", &blocked_id[..8]]);
    wait_for_datasets_at([&blocked, &bystander, &blocker], imported + 3);
}
