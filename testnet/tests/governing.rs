//! Federation governance with seven real processes, driven by the operators' commands. Five
//! agencies found the federation, admit one applicant and reject another, replace a key, revoke a
//! stolen key and amend the council. All nodes must agree after each step.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use dela_cli::{Client, SearchQuery};
use dela_node::network::{Network, NetworkConfig, NetworkEvent};
use dela_protocol::agency::{Agency, Signer};
use dela_protocol::api::{
    CouncilReport, InvitationText, KeyChange, MotionProgress, NewFederation, StandingView, Status,
    Voted,
};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::head::{Commitment, Head};
use dela_protocol::id::HeadId;
use dela_protocol::key::SecretKey;
use dela_protocol::record::{Position, Record, RecordKind, Statement};
use dela_protocol::set_digest::SetDigest;
use dela_protocol::time::Timestamp;
use dela_protocol::wire::Announcement;
use dela_testnet::cluster::Cluster;
use dela_testnet::{sample, up};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");
const FOUNDERS: usize = 5;
const SIXTH: usize = 5;
const SEVENTH: usize = 6;

/// Runs `dela` against one node as its operator. Returns whether it succeeded, its stdout and its
/// stderr.
pub(crate) fn run_dela(
    cluster: &Cluster,
    index: usize,
    arguments: &[&str],
) -> (bool, String, String) {
    let member = &cluster.members[index];
    // Detach from the test runner's terminal, where `dela` would prompt for confirmation.
    let detach: &[&str] = if cfg!(target_os = "linux") { &["setsid", "-w"] } else { &[] };
    let output = Command::new("env")
        .args(detach)
        .args([PROGRAM, "client", "--", "--node", &member.http])
        .args(arguments)
        .env("DELA_TOKEN_FILE", member.data.join("token"))
        .output()
        .unwrap();
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).unwrap();
    (output.status.success(), text(&output.stdout), text(&output.stderr))
}

/// Waits until every node has all that the others have published. The root in a status can be older.
pub(crate) fn replicate(cluster: &mut Cluster) {
    let clients: Vec<Client> = cluster.members.iter().map(|it| it.client.clone()).collect();
    for publisher in &clients {
        let agency = publisher.status().unwrap().value.agency.to_string();
        let head = |client: &Client| client.agency(&agency).ok()?.value.head;
        let has_arrived = |_: &Status| {
            clients.iter().all(|it| head(it).is_some_and(|it| Some(it) == head(publisher)))
        };
        cluster.wait_for(0, "replication", has_arrived).unwrap();
    }
    cluster.wait_for_agreement(0).unwrap();
}

/// Runs `dela`, which must succeed, and returns its stdout.
pub(crate) fn dela(cluster: &Cluster, index: usize, arguments: &[&str]) -> String {
    let (is_done, printed, stderr_text) = run_dela(cluster, index, arguments);
    assert!(is_done, "dela {}: {printed}{stderr_text}", arguments.join(" "));
    printed
}

/// Runs `dela --json`, which must succeed, and parses its output.
pub(crate) fn read<T: serde::de::DeserializeOwned>(
    cluster: &Cluster,
    index: usize,
    arguments: &[&str],
) -> T {
    let printed = dela(cluster, index, &[&["--json"], arguments].concat());
    serde_json::from_str(&printed).unwrap()
}

/// Starts seven nodes, each in a federation of its own.
fn alone() -> Cluster {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(7)).unwrap();
    for index in 0..cluster.members.len() {
        cluster.launch(index).unwrap();
        cluster.wait_for(index, "the node to answer", |_| true).unwrap();
        let report: CouncilReport = read(&cluster, index, &["federation"]);
        assert!(report.is_founded && report.own.is_member && report.members.len() == 1);
    }
    cluster
}

/// Founds a federation of five, whose charter only the first has signed so far. Returns the
/// invitation.
fn founded(cluster: &mut Cluster) -> String {
    let mut found = vec!["federation", "found", "--name", "Öppna data i norr"];
    let mut cards = Vec::new();
    for index in 1..FOUNDERS {
        let card = cluster.members[index].data.join("card");
        fs::write(&card, dela(cluster, index, &["federation", "card", "--to-found"])).unwrap();
        cards.push(card.to_str().unwrap().to_owned());
    }
    found.extend(cards.iter().map(String::as_str));
    let printed = dela(cluster, 0, &found);
    assert!(printed.contains("now belongs to Öppna data i norr"), "{printed}");
    let invited: InvitationText = read(cluster, 0, &["federation", "invite"]);
    assert_eq!((&*invited.name, invited.peers.len()), ("Öppna data i norr", 1));
    invited.invitation
}

/// Returns the number of entries in a node's search, or `None` if the search fails.
fn found(client: &Client) -> Option<u64> {
    client.search(&SearchQuery::default()).ok().map(|page| page.value.total)
}

/// Waits until a node that has moved serves searches, and checks that its first result is complete.
fn assert_complete_after_move(cluster: &mut Cluster, index: usize, before: u64) {
    let client = cluster.members[index].client.clone();
    let answers = |_: &Status| {
        let after = found(&client);
        assert!(after.is_none_or(|after| after == before), "node {index} has a part: {after:?}");
        after.is_some()
    };
    cluster.wait_for(index, "the node to be searched where it has moved", answers).unwrap();
}

pub(crate) fn join(cluster: &Cluster, index: usize, invitation: &str) {
    let printed = dela(cluster, index, &["federation", "join", invitation]);
    assert!(printed.contains("the node now belongs to"), "{printed}");
}

/// Waits until the council report of each of the first `nodes` nodes satisfies `wanted`.
fn all(cluster: &mut Cluster, nodes: usize, what: &str, wanted: impl Fn(&CouncilReport) -> bool) {
    for index in 0..nodes {
        cluster.wait_for_council(index, what, &wanted).unwrap();
    }
}

/// Returns the parts of a node's council report that must be the same on every node.
fn agreed(cluster: &Cluster, index: usize) -> String {
    let CouncilReport { federation, charter, members, motions, rivals, .. } =
        read(cluster, index, &["federation"]);
    assert!(rivals.is_empty());
    serde_json::to_string(&(federation, charter, members, motions)).unwrap()
}

/// Makes a motion on the first node, and casts each vote as soon as the voter has received it.
/// Returns the motion's id.
fn decide(cluster: &mut Cluster, motion: &[&str], votes: &[(usize, bool)]) -> String {
    let moved: Voted = read(cluster, 0, &[&["federation"], motion].concat());
    let id = moved.motion.unwrap().id;
    let text = id.to_string();
    for (index, is_for) in votes {
        let knows = |report: &CouncilReport| report.motions.iter().any(|one| one.id == id);
        cluster.wait_for_council(*index, "the motion to come", knows).unwrap();
        let how: &[&str] = if *is_for { &[] } else { &["--against"] };
        dela(cluster, *index, &[&["federation", "vote", &text[..8]], how].concat());
    }
    text
}

fn progress(report: &CouncilReport, motion: &str) -> Option<MotionProgress> {
    report.motions.iter().find(|one| one.id.to_string() == motion).map(|one| one.progress)
}

/// Waits until every node reports this progress of a motion, and checks that all reports agree.
fn ended(cluster: &mut Cluster, motion: &str, how: MotionProgress) {
    let nodes = cluster.members.len();
    all(cluster, nodes, "the votes to come", |report| progress(report, motion) == Some(how));
    let first = agreed(cluster, 0);
    for index in 1..nodes {
        assert_eq!(agreed(cluster, index), first, "node {index} counts otherwise");
    }
}

pub(crate) fn name(cluster: &Cluster, index: usize) -> String {
    cluster.members[index].sample.name.clone()
}

fn publish(cluster: &Cluster, index: usize, title: &str) {
    let title = format!("{title}@sv");
    dela(cluster, index, &["publish", "--title", &title, "--description", "Påhittat.@sv"]);
}

/// Waits until restarted nodes may sign, which requires a peer to confirm that it has none of their
/// records that they lack.
fn confirmed(cluster: &mut Cluster, nodes: &[usize]) {
    for index in nodes {
        let may_sign = |status: &Status| status.recovery.is_none();
        cluster.wait_for(*index, "the catalogue to be confirmed", may_sign).unwrap();
    }
}

/// Waits until each of these nodes has caught up, and has exactly `count` datasets.
fn datasets(cluster: &mut Cluster, nodes: &[usize], count: u64) {
    for index in nodes {
        cluster
            .wait_for(*index, "the datasets to agree", |status| {
                status.datasets == count && status.search_behind == 0 && status.behind == 0
            })
            .unwrap();
    }
}

#[test]
fn seven_agencies_found_admit_refuse_rotate_revoke_and_amend() {
    let mut cluster = alone();
    // The catalogue that the first agency published in its own federation moves with it.
    let catalogue = cluster.members[0].sample.catalogue.unwrap();
    let held = up::import(&cluster.members[0].client, catalogue).unwrap().datasets;
    datasets(&mut cluster, &[0], held);
    let before = found(&cluster.members[0].client).unwrap();
    let invitation = founded(&mut cluster);
    assert_complete_after_move(&mut cluster, 0, before);
    for index in 1..FOUNDERS {
        join(&cluster, index, &invitation);
        let has_come = |report: &CouncilReport| report.charter.is_some();
        cluster.wait_for_council(index, "the charter to come", has_come).unwrap();
        dela(&cluster, index, &["federation", "vote", "charter"]);
    }
    all(&mut cluster, FOUNDERS, "the founding", |report| {
        report.is_founded && report.members.len() == FOUNDERS
    });
    let founders = [0, 1, 2, 3, 4];
    datasets(&mut cluster, &founders, held);
    confirmed(&mut cluster, &founders);

    // Two agencies apply. No other node stores their records before they are members.
    for index in [SIXTH, SEVENTH] {
        join(&cluster, index, &invitation);
        confirmed(&mut cluster, &[index]);
        publish(&cluster, index, "Före medlemskapet");
    }
    all(&mut cluster, FOUNDERS, "two applications", |report| report.applications.len() == 2);
    let sixth = name(&cluster, SIXTH);
    let seventh = name(&cluster, SEVENTH);
    datasets(&mut cluster, &founders, held);

    // Each vote is a node's index and whether it is in favour. The mover counts as in favour.
    let admit = ["admit", &sixth, "--reason", "De har ansökt"];
    let motion = decide(&mut cluster, &admit, &[(1, true), (2, true)]);
    ended(&mut cluster, &motion, MotionProgress::Passed);
    datasets(&mut cluster, &[0, 1, 2, 3, 4, SIXTH], held + 1);
    let votes = [(1, false), (2, false), (3, false)];
    let motion = decide(&mut cluster, &["admit", &seventh], &votes);
    ended(&mut cluster, &motion, MotionProgress::Refused);

    // An agency rotates its key, keeps its identity and continues to publish.
    let changed: KeyChange = read(&cluster, 2, &["federation", "rotate"]);
    assert_eq!(changed.key_index, 1);
    publish(&cluster, 2, "Med den nya nyckeln");
    datasets(&mut cluster, &[0, 1, 3, 4, SIXTH], held + 2);
    cluster.restart(2).unwrap();
    cluster.wait_for_peers(2).unwrap();
    datasets(&mut cluster, &[2], held + 2);

    // The sixth agency's key is stolen. Its existing records stay, but no node accepts new ones,
    // even if they are backdated.
    let revoke = ["revoke", &sixth, "--records", "keep", "--reason", "Nyckeln är stulen"];
    let motion = decide(&mut cluster, &revoke, &[(1, true), (3, true), (4, true)]);
    ended(&mut cluster, &motion, MotionProgress::Passed);
    publish(&cluster, SIXTH, "Efter uteslutningen");
    backdated(&cluster);
    publish(&cluster, 3, "Strax därefter");
    datasets(&mut cluster, &founders, held + 3);

    // The revoked agency's datasets are still not counted under the new charter.
    amended(&mut cluster);
    publish(&cluster, SIXTH, "Efter stadgan");
    publish(&cluster, 1, "Framtid");
    datasets(&mut cluster, &founders, held + 4);
    for index in founders {
        let (is_found, printed, _) = run_dela(&cluster, index, &["search", "stulet"]);
        assert!(!is_found, "node {index}: {printed}");
        let found = dela(&cluster, index, &["search", "medlemskapet"]);
        assert!(found.contains("Före medlemskapet") && found.contains(&sixth), "{found}");
    }
}

/// Polls without a pause, so that a request is waiting when the node restarts.
#[test]
fn every_invitation_has_the_address_of_the_node_even_right_after_a_move() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    cluster.launch(0).unwrap();
    let addresses = cluster.wait_for(0, "the node to answer", |_| true).unwrap().addresses;
    assert_eq!(addresses.len(), 1);
    let client = &cluster.members[0].client;
    let to = client.found(&NewFederation::named("Öppna data i norr")).unwrap().value.to;
    let begun = Instant::now();
    loop {
        assert!(begun.elapsed() < Duration::from_secs(60), "the node has not moved");
        // The node closes its open connections when it stops.
        let Ok(invited) = client.invitation() else { continue };
        assert_eq!(invited.value.peers, addresses);
        if invited.value.federation == to {
            break;
        }
    }
}

/// Starts two nodes in the second one's federation, where the first has published. Returns the
/// cluster, the invitation and the number of datasets.
fn admitted() -> (Cluster, String, u64) {
    let program = Path::new(PROGRAM);
    let mut cluster = Cluster::prepare_alone(program, sample::agencies(2)).unwrap();
    for index in [0, 1] {
        cluster.launch(index).unwrap();
        cluster.wait_for(index, "the node to answer", |_| true).unwrap();
    }
    let catalogue = cluster.members[0].sample.catalogue.unwrap();
    let held = up::import(&cluster.members[0].client, catalogue).unwrap().datasets;
    let invited: InvitationText = read(&cluster, 1, &["federation", "invite"]);
    join(&cluster, 0, &invited.invitation);
    let applies = |report: &CouncilReport| report.applications.len() == 1;
    cluster.wait_for_council(1, "the application", applies).unwrap();
    let first = name(&cluster, 0);
    dela(&cluster, 1, &["federation", "admit", &first]);
    datasets(&mut cluster, &[0, 1], held);
    (cluster, invited.invitation, held)
}

#[test]
fn an_agency_that_resigns_leaves_no_records_and_rejoins_with_a_new_card() {
    let (mut cluster, _, held) = admitted();
    let printed = dela(&cluster, 0, &["leave", "--yes"]);
    assert!(
        printed.contains("withdrawn") && printed.contains("is no longer a member"),
        "{printed}"
    );
    let has_left = |report: &CouncilReport| {
        report.members.iter().any(|member| member.standing == StandingView::Resigned)
    };
    cluster.wait_for_council(1, "the resignation", has_left).unwrap();
    datasets(&mut cluster, &[1], 0);
    cluster.restart(0).unwrap();
    cluster.wait_for_peers(0).unwrap();
    confirmed(&mut cluster, &[0]);
    // Run again, it finds nothing left to do.
    let printed = dela(&cluster, 0, &["leave", "--yes"]);
    assert!(printed.contains("0 entries withdrawn") && !printed.contains("member"), "{printed}");

    // The agency has resigned with its old card, so it cannot be admitted by that one.
    let catalogue = cluster.members[0].sample.catalogue.unwrap();
    up::import(&cluster.members[0].client, catalogue).unwrap();
    let first = name(&cluster, 0);
    let (is_done, _, stderr_text) = run_dela(&cluster, 1, &["federation", "admit", &first]);
    assert!(!is_done && stderr_text.contains("new agency card"), "{stderr_text}");
    datasets(&mut cluster, &[1], 0);
    let card = cluster.members[1].data.join("card");
    fs::write(&card, dela(&cluster, 0, &["federation", "card"])).unwrap();
    dela(&cluster, 1, &["federation", "admit", "--card", card.to_str().unwrap()]);
    datasets(&mut cluster, &[0, 1], held);
}

/// A node that has only its keys is started without a federation, and so founds its own. It then
/// rejoins the old one, where its peers' copies of its records must not be withdrawn.
#[test]
fn a_node_that_goes_astray_with_its_keys_alone_loses_nothing_on_its_way_back() {
    let (mut cluster, invitation, held) = admitted();
    cluster.members[0].kill().unwrap();
    let kept = ["agency.key", "agency-next.key", "inception.cose", "council.key"];
    cluster.members[0].wipe_all_but(&kept).unwrap();
    cluster.launch(0).unwrap();
    cluster.wait_for(0, "the node to answer", |_| true).unwrap();
    cluster.members[0].stop().unwrap();
    let sent = Command::new(PROGRAM)
        .args(["node", "--", "--data"])
        .arg(&cluster.members[0].data)
        .args(["join", &invitation])
        .output()
        .unwrap();
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    cluster.launch(0).unwrap();
    confirmed(&mut cluster, &[0]);
    publish(&cluster, 0, "Efter irrfärden");
    datasets(&mut cluster, &[0, 1], held + 1);
}

#[test]
fn a_node_blocks_and_unblocks_an_agency_locally() {
    let program = Path::new(PROGRAM);
    let mut cluster = Cluster::start(program, sample::agencies(3), None).unwrap();
    let catalogue = cluster.members[0].sample.catalogue.unwrap();
    let held = up::import(&cluster.members[0].client, catalogue).unwrap().datasets;
    publish(&cluster, 1, "Av den andra");
    datasets(&mut cluster, &[0, 1, 2], held + 1);

    // The third node blocks the first agency, and so has only the second one's datasets.
    let first = name(&cluster, 0);
    let printed = dela(&cluster, 2, &["federation", "block", &first]);
    let id = printed.lines().last().unwrap().to_owned();
    datasets(&mut cluster, &[2], 1);
    publish(&cluster, 0, "Medan den är blockerad");
    publish(&cluster, 1, "Också av den andra");
    datasets(&mut cluster, &[2], 2);
    datasets(&mut cluster, &[1], held + 3);

    cluster.restart(2).unwrap();
    cluster.wait_for_peers(2).unwrap();
    datasets(&mut cluster, &[2], 2);
    let (is_shown, _, _) = run_dela(&cluster, 2, &["search", "--agency", &id]);
    assert!(!is_shown);

    dela(&cluster, 2, &["federation", "unblock", &id[..8]]);
    datasets(&mut cluster, &[0, 1, 2], held + 3);
}

/// Acts as a thief who has the sixth agency's key, and announces to every founder a record that is
/// dated before the revocation.
fn backdated(cluster: &Cluster) {
    let folder = &cluster.members[SIXTH].data;
    let secret = |name: &str| {
        let text = fs::read_to_string(folder.join(name)).unwrap();
        let bytes = data_encoding::HEXLOWER.decode(text.trim().as_bytes()).unwrap();
        SecretKey::from_bytes(&bytes.try_into().unwrap())
    };

    let report: CouncilReport = read(cluster, 0, &["federation"]);
    let federation = report.federation.id;
    let agency = Agency::open(vec![fs::read(folder.join("inception.cose")).unwrap()]).unwrap();
    let signer = Signer::new(&agency, secret("agency.key")).unwrap();

    let before = Timestamp::from_millis(1_700_000_000_000);
    let later = |seq| Position { epoch: 0, seq };
    let iri = "https://prov.example/stulet";
    let subject = Node::Iri(iri.to_owned());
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
        let peers = cluster.members[..FOUNDERS].iter().map(|member| member.p2p.clone()).collect();
        let config = NetworkConfig { peers, ..NetworkConfig::new([66; 32], federation) };
        let mut thief = Network::start(config).unwrap();
        let mut connected = 0;
        while connected < FOUNDERS {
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

/// Amends the council to remove one seat, which then has no vote.
fn amended(cluster: &mut Cluster) {
    let names: Vec<String> = (0..4).map(|index| name(cluster, index)).collect();
    let mut amend = vec!["amend"];
    for name in &names {
        amend.extend(["--seat", name]);
    }
    let motion = decide(cluster, &amend, &[(1, true), (2, true), (3, true)]);
    ended(cluster, &motion, MotionProgress::Passed);
    all(cluster, 7, "the second charter", |report| {
        report.charter.as_ref().is_some_and(|charter| charter.number == 2)
            && report.members.iter().filter(|one| one.standing == StandingView::Revoked).count()
                == 1
    });
    let seventh = name(cluster, SEVENTH);
    let (is_done, _, stderr_text) = run_dela(cluster, 4, &["federation", "admit", &seventh]);
    assert!(!is_done && stderr_text.contains("no seat"), "{stderr_text}");
    let audit = dela(cluster, 4, &["federation", "audit"]);
    assert!(audit.contains("Nyckeln är stulen"), "{audit}");
}
