//! Tests federation governance using only the web UI: one agency joins with an invitation, the
//! other admits it, and both end up on the council.

use std::path::Path;

use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

use super::driver::{Browser, DESK};
use crate::nodes::{Node, nodes_of, start_separate_nodes};
use crate::outcome::{PROGRAM, assert_contains, assert_contains_all};

const FEDERATION_PAGE: &str = "/share/federation?lang=sv";

/// Opens a page, expands its folded sections, and checks it with axe-core.
fn open_accessible_page(browser: &Browser, node: &Node, path: &str) {
    browser.open(node, path);
    browser.run("document.querySelectorAll('details').forEach((one) => { one.open = true })", &[]);
    browser.assert_accessible();
}

/// Starts an action, and confirms it on the page that shows its consequences.
fn submit_and_confirm(browser: &Browser, action: &str) {
    let button = format!("form[action^='/share/federation/{action}'] button");
    browser.follow(&button);
    browser.assert_has("input[type=hidden][name=secret]");
    browser.follow(&button);
}

#[test]
fn two_agencies_form_a_federation_in_the_web_ui() {
    let [founder, newcomer] = start_separate_nodes();
    let browser = Browser::launch(DESK);

    let invitation = read_invitation(&browser, &founder);
    apply_with(&browser, &newcomer, &invitation);
    newcomer.wait_for_council("the charter", |council| {
        council.charter.is_some() && !council.own.is_member
    });
    founder.wait_for_applications(1);

    admit_the_applicant(&browser, &founder, &newcomer.name);
    newcomer.wait_for_council("membership", |council| council.own.is_member);

    // The current council votes by making the motion, and the proposed council must vote too.
    propose_a_seat_for_every_member(&browser, &founder);
    newcomer
        .wait_for_council("the admission and the amendment", |council| council.motions.len() == 2);
    vote_for_the_open_motion(&browser, &newcomer);
    wait_for_seat_under_second_charter(&founder);
    wait_for_seat_under_second_charter(&newcomer);

    open_accessible_page(&browser, &newcomer, "/federation/council?lang=sv");
    browser.assert_shows("main", "2 av 2 platser");
    browser.assert_console_is_empty();
}

fn read_invitation(browser: &Browser, node: &Node) -> String {
    browser.sign_in(node);
    open_accessible_page(browser, node, "/share/federation/invite?lang=sv");
    let invitation = browser.text("#invitation-text");
    assert!(invitation.starts_with("dela:"), "{invitation}");
    browser.assert_has(".square svg");
    invitation
}

fn apply_with(browser: &Browser, node: &Node, invitation: &str) {
    browser.sign_in(node);
    open_accessible_page(browser, node, FEDERATION_PAGE);
    browser.type_into("#invitation", &format!("$ dela federation join '{invitation}'"));
    browser.follow("#check-invitation");
    browser.follow("#confirm");

    // The restarted node responds, and the session has survived.
    browser.assert_shows("p.done", "har bytt nätverk");
    browser.assert_has("#own-application");
}

fn admit_the_applicant(browser: &Browser, seat: &Node, name: &str) {
    open_accessible_page(browser, seat, "/federation/council?lang=en");
    browser.assert_shows("#applicants", name);
    open_accessible_page(browser, seat, "/share?lang=sv");
    browser.assert_has("#applications-waiting");

    open_accessible_page(browser, seat, FEDERATION_PAGE);
    browser.type_into(
        "form[action^='/share/federation/admit'] input[name=reason]",
        "Vi har talats vid",
    );
    submit_and_confirm(browser, "admit");
    browser.assert_shows("p.done", "är nu medlem");
}

fn propose_a_seat_for_every_member(browser: &Browser, seat: &Node) {
    open_accessible_page(browser, seat, FEDERATION_PAGE);
    browser.run(
        "document.querySelectorAll('input[name=seat]').forEach((it) => { it.checked = true })",
        &[],
    );
    submit_and_confirm(browser, "amend");
}

fn vote_for_the_open_motion(browser: &Browser, node: &Node) {
    open_accessible_page(browser, node, FEDERATION_PAGE);
    browser.assert_shows("#own-standing", "röstar ni också om");
    browser.assert_shows(".motion", "väntar på röster");
    submit_and_confirm(browser, "vote");
    browser.assert_has("p.done");
}

fn wait_for_seat_under_second_charter(node: &Node) {
    node.wait_for_council("the second charter", |council| {
        council.own.has_seat && council.charter.as_ref().is_some_and(|charter| charter.number == 2)
    });
}

fn start_four_nodes_where_the_third_has_the_name_of_the_first() -> [Node; 4] {
    let mut agencies = sample::agencies(4);
    let taken_name = agencies[0].name.clone();
    agencies[2].name = taken_name;
    let nodes = nodes_of(Cluster::prepare_alone(Path::new(PROGRAM), agencies).unwrap());
    nodes.iter().for_each(Node::start);
    nodes
}

#[test]
fn one_form_admits_all_applicants_that_its_confirmation_lists() {
    let nodes = start_four_nodes_where_the_third_has_the_name_of_the_first();
    let [seat, early, namesake, late] = &nodes;
    let [seat_id, early_id, namesake_id, late_id] = nodes.each_ref().map(Node::agency);
    let invitation = seat.invitation();
    early.client.join(&invitation).unwrap();
    namesake.client.join(&invitation).unwrap();
    seat.wait_for_applications(2);
    let browser = Browser::launch(DESK);
    browser.sign_in(seat);

    open_accessible_page(&browser, seat, FEDERATION_PAGE);
    browser.follow("#admit-all");
    let confirmation = browser.text("main");
    assert_contains(&confirmation, &early_id.to_string());
    assert_contains_all(&confirmation, &["Antas inte nu", &namesake_id.short()]);
    assert_eq!(confirmation.matches("samma namn").count(), 1, "{confirmation}");

    late.client.join(&invitation).unwrap();
    seat.wait_for_applications(3);
    browser.follow("#confirm");

    let members = seat.client.council().unwrap().value.members;
    let is_member = |agency| members.iter().any(|member| member.agency == agency);
    assert!(is_member(seat_id));
    assert!(is_member(early_id));
    assert!(!is_member(namesake_id));
    assert!(!is_member(late_id));
}
