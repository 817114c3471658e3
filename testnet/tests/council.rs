//! Old and concurrent motions, and applications, with real nodes and the operators' commands.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::path::Path;

use dela_protocol::api::{CouncilReport, NewFederation, NewMotion, StandingView};
use dela_protocol::limits::MOTIONS_PER_SEAT_MAX;
use dela_testnet::cluster::Cluster;
use dela_testnet::{national, sample};
use serde_json::Value;

use crate::governing::{dela, replicate, run_dela};

/// A council of `seats`, and one more node that has applied.
struct Hall {
    cluster: Cluster,
    applicant: String,
}

impl Hall {
    /// Starts the nodes. `admit` is the number of votes that an admission needs, if not the
    /// default.
    fn new(seats: usize, admit: Option<u16>) -> Self {
        Self::of(sample::agencies(seats + 1), admit)
    }

    fn of(agencies: Vec<sample::Sample>, admit: Option<u16>) -> Self {
        let seats = agencies.len() - 1;
        let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
        let mut cluster = Cluster::prepare_alone(program, agencies).unwrap();
        cluster.start_all().unwrap();
        let terms = NewFederation { admit, ..NewFederation::named("Prov") };
        let invitation = national::found(&mut cluster, seats, terms).unwrap();
        let applicant = cluster.wait_for(seats, "a start", |_| true).unwrap().agency.to_string();
        cluster.members[seats].client.join(&invitation).unwrap();
        let addresses: Vec<String> = cluster.members.iter().map(|it| it.p2p.clone()).collect();
        for seat in 0..seats {
            cluster.members[seat].peers.clone_from(&addresses);
            cluster
                .wait_for_council(seat, "the application", |it| it.applications.len() == 1)
                .unwrap();
        }
        Self { cluster, applicant }
    }

    /// Runs `dela federation`, and returns the id of the motion, or the error. `D` is the applicant.
    fn run(&self, seat: usize, command: &str) -> Result<String, String> {
        let words = command.split(' ').map(|word| if word == "D" { &self.applicant } else { word });
        let words: Vec<&str> = ["--json", "federation"].into_iter().chain(words).collect();
        let (is_done, out, error) = run_dela(&self.cluster, seat, &words);
        let id = |it: Value| it["motion"]["id"].as_str().unwrap_or_default().to_owned();
        if is_done { Ok(id(serde_json::from_str(&out).unwrap())) } else { Err(out + &error) }
    }

    /// Waits until a node reports this outcome of a motion.
    fn expect(&mut self, seat: usize, motion: &str, outcome: &str) {
        let client = self.cluster.members[seat].client.clone();
        let has_it =
            |_: &_| client.council().unwrap().extension::<Value>()["outcomes"][motion] == outcome;
        self.cluster.wait_for(seat, outcome, has_it).unwrap();
    }

    /// Votes once the seat has received the motion. An empty `flag` is a plain vote in favour.
    fn vote(&mut self, seat: usize, motion: &str, flag: &str) {
        self.expect(seat, motion, "open");
        self.run(seat, format!("vote {motion} {flag}").trim()).unwrap();
    }

    fn wait(&mut self, seat: usize, holds: impl Fn(&CouncilReport) -> bool) -> CouncilReport {
        self.cluster.wait_for_council(seat, "the council", holds).unwrap()
    }

    /// Returns the applicant's standing at a node.
    fn standing(&mut self, seat: usize) -> StandingView {
        let members = self.wait(seat, |_| true).members;
        members.iter().find(|it| it.agency.to_string() == self.applicant).unwrap().standing
    }

    fn stop(&mut self, nodes: &[usize]) {
        for node in nodes {
            self.cluster.members[*node].stop().unwrap();
        }
    }

    fn doctor(&self, seat: usize) -> String {
        run_dela(&self.cluster, seat, &["doctor", "--json"]).1
    }
}

#[test]
fn a_late_vote_ends_no_decision_and_a_closed_motion_takes_no_vote() {
    let mut hall = Hall::new(3, None);
    let rejected = hall.run(0, "amend --purpose Ett").unwrap();
    hall.vote(1, &rejected, "--against");
    hall.vote(2, &rejected, "--against");
    hall.expect(0, &rejected, "rejected");
    hall.expect(2, &rejected, "rejected");
    assert!(hall.run(2, &format!("vote {rejected} --force")).unwrap_err().contains("rejected"));

    // The first amendment passes last, after a rival and two motions about the applicant.
    let stale = hall.run(0, "amend --purpose Två").unwrap();
    let competitor = hall.run(1, "amend --purpose Fyra").unwrap();
    let admission = hall.run(0, "admit D").unwrap();
    hall.expect(1, &admission, "open");
    assert_eq!(hall.run(1, "admit D").unwrap(), admission, "a second proposal is a vote");
    let unfinished = hall.run(1, "suspend D").unwrap();
    hall.vote(2, &stale, "");
    for node in 0..4 {
        for (motion, outcome) in [
            (&stale, "passed"),
            (&admission, "passed"),
            (&competitor, "superseded"),
            (&unfinished, "expired"),
        ] {
            hall.expect(node, motion, outcome);
        }
        assert_eq!(hall.standing(node), StandingView::Member);
    }
    assert!(!hall.doctor(0).contains("council-"));
}

#[test]
fn the_admission_threshold_neither_silences_nor_readmits_and_the_effect_is_shown() {
    let mut hall = Hall::new(2, Some(1));
    hall.run(0, "admit --all").unwrap();
    assert!(hall.doctor(0).contains("council-fragile"));
    let quota = hall.run(0, "quota D 0").unwrap();
    hall.expect(1, &quota, "open");
    assert!(hall.run(1, &format!("withdraw {quota}")).unwrap_err().contains("only the seat"));

    // The revocation supersedes the open suspension.
    let overtaken = hall.run(0, "suspend D").unwrap();
    let revocation = hall.run(0, "revoke D --records purge").unwrap();
    hall.expect(1, &revocation, "open");
    assert_eq!(hall.run(1, "revoke D --records purge").unwrap(), revocation);
    hall.expect(0, &overtaken, "superseded");
    assert!(hall.run(1, &format!("vote {overtaken}")).unwrap_err().contains("superseded"));

    // One vote admits a newcomer, but does not readmit a revoked member.
    let readmission = hall.run(1, "admit D").unwrap();
    hall.expect(0, &readmission, "open");
    assert_eq!(hall.standing(0), StandingView::Revoked);

    // A seat at its limit of open motions must withdraw one before it can propose another.
    let client = hall.cluster.members[0].client.clone();
    let mut last = String::new();
    // The first quota is still open.
    for number in 1..MOTIONS_PER_SEAT_MAX {
        let new = NewMotion::Quota {
            agency: hall.applicant.clone(),
            records_max: 100 + number as u64,
            reason: String::new(),
        };
        last = client.move_motion(&new).unwrap().value.motion.unwrap().id.to_string();
    }
    assert!(hall.run(0, "quota D 99").unwrap_err().contains("federation withdraw"));
    hall.run(0, &format!("withdraw {last}")).unwrap();
    let next = hall.run(0, "quota D 99").unwrap();
    hall.expect(1, &last, "withdrawn");
    hall.expect(1, &next, "open");
}

#[test]
fn an_application_survives_restarts_and_two_proposals_of_it_become_one_decision() {
    let mut hall = Hall::new(2, None);
    hall.stop(&[2, 1, 0]);
    // Seat 1 loses the application, and can get it back only from seat 0.
    std::fs::remove_file(hall.cluster.members[1].data.join("applications")).unwrap();
    for seat in 0..2 {
        hall.cluster.launch(seat).unwrap();
        hall.wait(seat, |it| it.applications.len() == 1);
    }

    // Each seat proposes the admission while the other is stopped.
    hall.stop(&[1]);
    let first = hall.run(0, "admit D").unwrap();
    hall.stop(&[0]);
    hall.cluster.launch(1).unwrap();
    hall.wait(1, |_| true);
    assert_ne!(hall.run(1, "admit D").unwrap(), first);
    hall.cluster.launch(0).unwrap();
    let report = hall.wait(0, |it| it.members.len() == 3);
    assert!(
        report.applications.is_empty() && report.motions.iter().all(|it| it.awaited.is_empty())
    );
}

#[test]
fn an_applicant_with_the_name_of_a_member_is_admitted_only_by_its_id() {
    let mut agencies = sample::agencies(2);
    agencies[1].name = agencies[0].name.to_uppercase();
    let mut hall = Hall::of(agencies, None);
    let (_, _, messages) = run_dela(&hall.cluster, 0, &["federation", "admit", "--all"]);
    assert!(messages.contains("held back"), "{messages}");
    assert_eq!(hall.wait(0, |_| true).members.len(), 1);
    hall.run(0, "admit D").unwrap();
    assert_eq!(hall.standing(0), StandingView::Member);
}

#[test]
fn keep_counts_the_files_that_end_and_keeps_what_is_published_during_the_vote() {
    let mut hall = Hall::new(2, Some(1));
    hall.run(0, "admit D").unwrap();
    let member = hall.cluster.members[2].client.clone();
    hall.wait(2, |it| it.members.len() == 3);
    hall.cluster.wait_for(2, "readiness", |it| it.recovery.is_none()).unwrap();
    national::share(&member, "Före", b"\0fil").unwrap();
    replicate(&mut hall.cluster);

    let motion = hall.run(0, "revoke D --records keep").unwrap();
    let later = national::share(&member, "Under", b"\0mer").unwrap();
    replicate(&mut hall.cluster);
    hall.expect(1, &motion, "open");
    let (_, _, messages) = run_dela(&hall.cluster, 1, &["federation", "vote", &motion]);
    assert!(
        // Both files count: the one from before the motion, and the one from during the vote.
        messages.contains("unavailable: 2") && messages.contains("dela help handover"),
        "{messages}"
    );
    for seat in 0..2 {
        hall.wait(seat, |it| {
            // The admission and the revocation are followed by a renewal that keeps the later
            // dataset.
            it.motions.len() > 2 && it.motions.iter().all(|it| it.awaited.is_empty())
        });
        assert_eq!(hall.standing(seat), StandingView::Revoked);
    }
    hall.cluster.wait_for_agreement(2).unwrap();
    let page = national::get(&format!("{}/dataset/{later}?lang=en", hall.cluster.members[0].http));
    assert!(String::from_utf8(page.unwrap()).unwrap().contains("no longer a member"));
}

#[test]
fn the_seat_of_a_revoked_agency_is_not_counted_on() {
    let mut hall = Hall::new(3, None);
    let agency = hall.wait(2, |_| true).own.agency;
    let motion = hall.run(0, &format!("revoke {agency} --records hide")).unwrap();
    assert!(!hall.doctor(0).contains("council-absent-seats"));
    hall.vote(1, &motion, "");
    assert!(hall.doctor(1).contains("council-absent-seats"));
}

#[test]
fn a_repeated_or_outdated_card_changes_nothing() {
    let mut hall = Hall::new(1, None);
    hall.run(0, "admit D").unwrap();
    hall.wait(1, |it| it.members.len() == 2);
    // Each change of the domain gives a newer card.
    let [old, new] = ["nyby", "storby"].map(|name| {
        dela(&hall.cluster, 1, &["agency", "--domain", &format!("{name}.example")]);
        let path = hall.cluster.folder().join(name);
        std::fs::write(&path, hall.cluster.members[1].client.card(false).unwrap().value.card)
            .unwrap();
        format!("admit --card {}", path.display())
    });
    hall.run(0, "suspend D").unwrap();
    hall.run(0, &new).unwrap();
    assert!(hall.run(0, &new).unwrap_err().contains("already in force"));
    assert!(hall.run(0, &old).unwrap_err().contains("newer card"));
    assert_eq!(hall.standing(0), StandingView::Suspended);
}

#[test]
fn the_copy_of_a_revoked_agency_counts_once_the_council_names_its_successor() {
    let mut hall = Hall::new(1, None);
    hall.run(0, "admit D").unwrap();
    let own = hall.wait(0, |_| true).own.agency.to_string();
    hall.wait(1, |it| it.members.len() == 2);
    hall.cluster.wait_for(1, "readiness", |it| it.recovery.is_none()).unwrap();
    national::share(&hall.cluster.members[1].client, "Badplatser", b"\0fil").unwrap();
    replicate(&mut hall.cluster);
    let take = ["--json", "handover", "take", "--from", &hall.applicant, "--all", "--force"];
    let report: Value = serde_json::from_str(&dela(&hall.cluster, 0, &take)).unwrap();
    let id = report["datasets"][0]["id"].as_str().unwrap();
    let read = |path: String| {
        String::from_utf8(
            national::get(&format!("{}{path}", hall.cluster.members[0].http)).unwrap(),
        )
        .unwrap()
    };
    // Returns whether the dataset is in the export of the revoked agency, and of the successor.
    let exports = || {
        [&hall.applicant, &own]
            .map(|it| read(format!("/datasets/dcat?agency={it}")).contains("Badplatser"))
    };

    hall.run(0, "revoke D --records keep").unwrap();
    assert_eq!(exports(), [true, false]);
    hall.run(0, &format!("revoke D --records keep --successor {own}")).unwrap();
    assert_eq!(exports(), [false, true]);

    dela(&hall.cluster, 0, &["edit", id, "--title", "Våra Badplatser"]);
    dela(&hall.cluster, 0, &take);
    assert_eq!(read(format!("/dataset/{id}/file/prov.bin")), "\0fil");
    dela(&hall.cluster, 0, &["withdraw", id, "--reason", "Inaktuell"]);
    assert_eq!(exports(), [false, false]);
}

#[test]
fn rival_charters_are_urgent() {
    let mut hall = Hall::new(3, None);
    let north = hall.run(0, "amend --name Norr").unwrap();
    let south = hall.run(1, "amend --name Syd").unwrap();
    hall.expect(0, &south, "open");
    hall.expect(2, &north, "open");

    // Each amendment gets its second vote while the other seats are stopped.
    hall.stop(&[1, 2, 3]);
    assert!(hall.run(0, &format!("vote {south}")).unwrap_err().contains("already voted"));
    hall.vote(0, &south, "--force");
    hall.stop(&[0]);
    hall.cluster.launch(2).unwrap();
    hall.wait(2, |_| true);
    assert!(hall.run(2, &format!("vote {north}")).unwrap_err().contains("not synchronised"));
    hall.vote(2, &north, "--force");

    hall.cluster.launch(0).unwrap();
    hall.expect(0, &north, "superseded");
    hall.wait(0, |it| it.rivals.len() == 2);
    assert!(hall.doctor(0).contains("council-rivals"));
}
