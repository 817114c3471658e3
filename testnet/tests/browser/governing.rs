//! Tests federation governance using only the web UI: one agency joins with an invitation, the
//! other admits it, and both end up on the council.

use std::path::Path;

use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

use super::accessibility::{axe, violations};
use super::driver::{Browser, DESK};
use super::site::sign_in_at;

const GOVERN: &str = "/share/federation?lang=sv";

/// Starts two nodes, each in a federation of its own.
fn alone() -> Cluster {
    let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let mut cluster = Cluster::prepare_alone(program, sample::agencies(2)).unwrap();
    for index in 0..2 {
        cluster.launch(index).unwrap();
        cluster.wait_for(index, "the node to answer", |_| true).unwrap();
    }
    cluster
}

/// Opens a page, expands its folded sections, and checks it with axe-core.
fn look(browser: &Browser, axe: &str, address: &str) {
    browser.go(address);
    browser.run("document.querySelectorAll('details').forEach((one) => { one.open = true })", &[]);
    let found = violations(browser, axe);
    assert!(found.is_empty(), "{address}: {}", found.join("\n"));
}

/// Starts an action, and confirms it on the page that shows its consequences.
fn decide(browser: &Browser, deed: &str) {
    let button = format!("form[action^='/share/federation/{deed}'] button");
    browser.follow(&button);
    assert!(browser.has("input[type=hidden][name=secret]"), "{}", browser.text("main"));
    browser.follow(&button);
}

#[test]
fn two_agencies_form_a_federation_in_the_web_ui() {
    let mut cluster = alone();
    let [first, second] = [0, 1].map(|index| cluster.members[index].http.clone());
    let axe = axe();
    let browser = Browser::of(DESK);
    let open = |address: &str| look(&browser, &axe, address);

    sign_in_at(&browser, &cluster.members[0]);
    open(&format!("{first}/share/federation/invite?lang=sv"));
    let invitation = browser.text("#invitation-text");
    assert!(invitation.starts_with("dela:") && browser.has(".square svg"), "{invitation}");

    sign_in_at(&browser, &cluster.members[1]);
    open(&format!("{second}{GOVERN}"));
    browser.type_into("#invitation", &format!("$ dela federation join '{invitation}'"));
    browser.follow("#check-invitation");
    browser.follow("#confirm");
    // The restarted node responds, and the session has survived.
    assert!(browser.text("p.done").contains("har bytt nätverk"), "{}", browser.text("main"));
    assert!(browser.has("#own-application"), "{}", browser.text("main"));
    cluster
        .wait_for_council(1, "the charter to come", |report| {
            report.charter.is_some() && !report.own.is_member
        })
        .unwrap();

    // The applicant is listed and admitted. No other vote is needed.
    cluster
        .wait_for_council(0, "the application", |report| report.applications.len() == 1)
        .unwrap();
    open(&format!("{first}/federation/council?lang=en"));
    assert!(browser.text("#applicants").contains("Tallmarkstrafiken"));
    open(&format!("{first}/share?lang=sv"));
    assert!(browser.has("#applications-waiting"), "{}", browser.text("main"));
    open(&format!("{first}{GOVERN}"));
    browser.type_into(
        "form[action^='/share/federation/admit'] input[name=reason]",
        "Vi har talats vid",
    );
    decide(&browser, "admit");
    assert!(browser.text("p.done").contains("är nu medlem"), "{}", browser.text("main"));
    cluster.wait_for_council(1, "membership", |report| report.own.is_member).unwrap();

    // The current council voted by making the motion, but the proposed council has not voted yet.
    open(&format!("{first}{GOVERN}"));
    browser.run(
        "document.querySelectorAll('input[name=seat]').forEach((it) => { it.checked = true })",
        &[],
    );
    decide(&browser, "amend");
    // The two motions are the admission and the amendment.
    cluster.wait_for_council(1, "the motion", |report| report.motions.len() == 2).unwrap();
    open(&format!("{second}{GOVERN}"));
    assert!(browser.text("#own-standing").contains("röstar ni också om"));
    assert!(browser.text(".motion").contains("väntar på röster"));
    decide(&browser, "vote");
    assert!(browser.has("p.done"), "{}", browser.text("main"));
    for index in [0, 1] {
        let is_amended = |report: &dela_protocol::api::CouncilReport| {
            report.own.has_seat && report.charter.as_ref().is_some_and(|it| it.number == 2)
        };
        cluster.wait_for_council(index, "the second charter", is_amended).unwrap();
    }
    open(&format!("{second}/federation/council?lang=sv"));
    assert!(browser.text("main").contains("2 av 2 platser"), "{}", browser.text("main"));
    assert_eq!(browser.console(), [] as [&str; 0]);
}

#[test]
fn one_form_admits_all_applicants_that_its_confirmation_lists() {
    let mut agencies = sample::agencies(4);
    // An applicant with a member's name is held back.
    agencies[2].name = agencies[0].name.clone();
    let program = Path::new(env!("CARGO_BIN_EXE_dela-testnet"));
    let mut cluster = Cluster::prepare_alone(program, agencies).unwrap();
    cluster.start_all().unwrap();
    let ids = [0, 1, 2, 3].map(|at| cluster.wait_for(at, "a start", |_| true).unwrap().agency);
    let seat = cluster.members[0].client.clone();
    let invitation = seat.invitation().unwrap().value.invitation;
    let apply = |cluster: &mut Cluster, at: usize| {
        cluster.members[at].client.join(&invitation).unwrap();
        cluster.wait_for_council(0, "an application", |it| it.applications.len() == at).unwrap();
    };
    apply(&mut cluster, 1);
    apply(&mut cluster, 2);
    let browser = Browser::of(DESK);
    sign_in_at(&browser, &cluster.members[0]);
    look(&browser, &axe(), &format!("{}{GOVERN}", cluster.members[0].http));
    browser.follow("#admit-all");
    let listed = browser.text("main");
    assert_eq!(listed.matches("samma namn").count(), 1, "{listed}");
    assert!(listed.contains("Antas inte nu") && listed.contains(&ids[2].short()), "{listed}");
    assert!(listed.contains(&ids[1].to_string()), "{listed}");

    // The last agency applies after the confirmation page was shown.
    apply(&mut cluster, 3);
    browser.follow("#confirm");
    let members = seat.council().unwrap().value.members;
    assert_eq!(ids.map(|id| members.iter().any(|it| it.agency == id)), [true, true, false, false]);
}
