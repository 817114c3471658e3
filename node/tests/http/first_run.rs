//! The first run of a node in the web UI: the guide, the agency's details, and invitations.

use axum::http::StatusCode;
use dela_protocol::api::{AgencySummary, InvitationText};

use super::council::{card_of_ekby, council_report, found_federation, motion_to_admit, propose};
use super::fixture::{Node, OWN, empty_node, node_with_catalogues, node_with_config};
use super::requests::assert_contains_all;
use super::share::Browser;
use super::{Answer, assert_contains, assert_lacks, get, import_turtle};

const SETUP: &str = "/share/setup?lang=en";
const PASTE: &str = "/share/federation/invitation?lang=en";
const LOGO: &str = r#"<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>"#;

/// Returns the steps that the overview shows as done, or `None` if it has no guide.
async fn steps_done(browser: &Browser<'_>) -> Option<Vec<&'static str>> {
    let page = browser.get("/share?lang=en").await.text();
    let is_done = |step: &&str| page.contains(&format!(r#"id="step-{step}" data-done="true""#));
    let done = ["agency", "data", "federation"].into_iter().filter(is_done).collect();
    page.contains(r#"id="first-steps""#).then_some(done)
}

async fn save_setup(browser: &Browser<'_>, fields: &[(&str, &str)]) -> Answer {
    browser.send_files(SETUP, fields, &[]).await
}

async fn save_setup_with_logo(
    browser: &Browser<'_>,
    fields: &[(&str, &str)],
    logo: &str,
) -> Answer {
    browser.send_files(SETUP, fields, &[("logo", logo)]).await
}

#[tokio::test]
async fn the_guide_follows_the_node_until_all_steps_are_done() {
    let (node, federation) = found_federation(empty_node(), "Älvars kommun");
    let browser = Browser::sign_in(&node).await;
    assert_eq!(steps_done(&browser).await, Some(vec![]));

    import_turtle(&node, OWN).await;
    assert_eq!(steps_done(&browser).await, Some(vec!["data"]));

    save_details_of_havsvik(&browser).await;
    assert_eq!(steps_done(&browser).await, Some(vec!["agency", "data"]));
    assert_the_site_shows_havsvik(&node).await;
    assert_the_federation_knows_havsvik(&node).await;

    // A second member completes the last step, which ends the guide.
    let applicant = card_of_ekby(federation);
    node.hears_of(applicant.clone());
    assert_contains(&browser.get("/share?lang=en").await.text(), "waiting for an answer: 1");
    propose(&node, &motion_to_admit(&applicant)).await;
    assert_eq!(steps_done(&browser).await, None);

    assert_removing_the_logo_keeps_the_other_details(&node, &browser).await;
}

async fn save_details_of_havsvik(browser: &Browser<'_>) {
    let fields = [
        ("guide", "yes"),
        ("name", " Havsviks  kommun "),
        ("number", "16 999999 – 9999"),
        ("email", "data@havsvik.example"),
        ("kind", "LocalAuthority"),
    ];
    let saved = save_setup_with_logo(browser, &fields, LOGO).await;
    assert_eq!(saved.header("location"), "/share?done=details&lang=en");
}

async fn assert_the_site_shows_havsvik(node: &Node) {
    let about = get(node, "/about?lang=en").await.text();
    assert_contains_all(
        &about,
        &["Open data from Havsviks kommun", "data@havsvik.example", "/logo?v="],
    );

    let logo = get(node, "/logo").await;
    assert_eq!(logo.text(), LOGO);
    assert_contains(logo.header("content-security-policy"), "sandbox");
}

async fn assert_the_federation_knows_havsvik(node: &Node) {
    let agency: AgencySummary = get(node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    assert_eq!(agency.name, "Havsviks kommun");
    assert_eq!(agency.profile.unwrap().organisation_number.as_deref(), Some("9999999999"));

    let report = council_report(node).await;
    assert_eq!(report.members[0].name, "Havsviks kommun");
    assert_eq!(report.members[0].organisation_number, "999999-9999");
    let charter = report.charter.unwrap();
    assert_eq!(charter.name, "Havsviks kommun");
    assert_eq!(charter.seats[0].name, "Havsviks kommun");
}

async fn assert_removing_the_logo_keeps_the_other_details(node: &Node, browser: &Browser<'_>) {
    save_setup(browser, &[("remove-logo", "yes")]).await;

    assert_eq!(get(node, "/logo").await.status, StatusCode::NOT_FOUND);
    assert_contains(&browser.get(SETUP).await.text(), r#"value="data@havsvik.example""#);
}

#[tokio::test]
async fn invalid_details_are_explained_and_not_saved() {
    let node =
        node_with_config(|config| config.base.site.email = Some("it@havsvik.example".to_owned()));
    let browser = Browser::sign_in(&node).await;
    let large_logo = format!("<svg>{}</svg>", " ".repeat(300 * 1024));
    assert_the_form_has_no_field_for_the_configured_email(&browser).await;

    for (field, logo, message) in [
        (("number", "999999-9998"), LOGO, "not a valid organisation number"),
        (("email", "annan@havsvik.example"), LOGO, "settings decide this value"),
        (("domain", ""), "%PDF-1.7", "not an image"),
        (("domain", ""), large_logo.as_str(), "larger than 200 kB"),
    ] {
        let refused =
            save_setup_with_logo(&browser, &[("name", "Havsvik <AB>"), field], logo).await;

        let form = refused.text();
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{form}");
        assert_contains_all(&form, &[message, "Havsvik &lt;AB&gt;"]);
        let is_logo_valid = logo == LOGO;
        assert_eq!(form.contains("choose the logo again"), is_logo_valid);
    }
    let unnamed = browser.send_files("/share/setup?lang=sv", &[("name", " ")], &[]).await;
    assert_contains(&unnamed.text(), "Skriv organisationens namn");

    // The only finished step is the fixture's federation, so the guide stays until it is dismissed.
    assert_eq!(get(&node, "/logo").await.status, StatusCode::NOT_FOUND);
    assert_eq!(steps_done(&browser).await, Some(vec!["federation"]));
    browser.post("/share/setup/dismiss", &[]).await;
    assert_eq!(steps_done(&browser).await, None);
}

async fn assert_the_form_has_no_field_for_the_configured_email(browser: &Browser<'_>) {
    let form = browser.get(SETUP).await.text();
    assert_contains(&form, "<code>site.email</code>");
    assert_lacks(&form, r#"name="email""#);
}

#[tokio::test]
async fn a_node_in_use_has_no_guide_and_joins_by_a_pasted_email() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    assert_eq!(steps_done(&browser).await, None);

    let own: InvitationText = get(&node, "/api/v1/federation/invitation").await.json();
    assert_the_invite_page_offers(&browser, &own.invitation).await;
    assert_unusable_invitations_are_explained(&browser, &own.invitation).await;

    // The email has quoted the invitation and broken it across two lines.
    let email = "Hello,\r\n> $ dela federation join ‘dela:annan?name=Norr&peer=/ip4/127.0.\r\n\
                 > 0.1/tcp/4801’\r\nAnna";
    let pasted = browser.post(PASTE, &[("invitation", email)]).await;
    assert_lacks(pasted.header("location"), "Anna");
    let question = browser.follow(&pasted).await.text();
    assert_contains_all(&question, &["Join the federation Norr?", "same computer as yours"]);

    let confirmed = browser.post("/share/federation/join?lang=en", &[("invitation", email)]).await;
    assert_eq!(confirmed.status, StatusCode::ACCEPTED, "the fixture does not restart");
    let destination = std::fs::read_to_string(node.dir.path().join("moving")).unwrap();
    assert_eq!(destination, "annan\n/ip4/127.0.0.1/tcp/4801\n");
}

async fn assert_the_invite_page_offers(browser: &Browser<'_>, invitation: &str) {
    let page = browser.get("/share/federation/invite?lang=en").await.text();
    assert_contains_all(&page, &[&invitation.replace('&', "&amp;"), "mailto:?subject=", "<svg"]);
    // The fixture's own address has no valid peer id, so the invitation leaves it out.
    assert_contains(&page, "The invitation has no address");
}

async fn assert_unusable_invitations_are_explained(browser: &Browser<'_>, own_invitation: &str) {
    for (text, message) in [
        ("Hello <Anna>", "contains no invitation"),
        ("dela:annan?peer=/ip4/127.0", "has been cut off"),
        (own_invitation, "already belongs to"),
    ] {
        let refused = browser.post(PASTE, &[("invitation", text)]).await;

        let form = refused.text();
        let escaped = text.replace('&', "&amp;").replace('<', "&lt;");
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{form}");
        assert_contains_all(&form, &[message, escaped.trim_end_matches('>')]);
    }
}

#[tokio::test]
async fn staff_can_save_only_a_valid_appearance() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let name = ("name", "Havsvik");
    let tiles = ("tiles", "https://tiles.havsvik.example/{z}/{x}/{y}.png");

    for (field, fault) in [
        (("accent", "#ffff99"), "too light"),
        (("accent", "red; }"), "no colour"),
        (tiles, "no attribution"),
    ] {
        let refused = save_setup(&browser, &[name, field]).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{fault}");
    }

    let valid = [
        name,
        ("accent", "#8a1538"),
        tiles,
        ("attribution", "© Havsvik"),
        ("welcome", "Hej <alla>!"),
    ];
    let saved = save_setup(&browser, &valid).await;
    browser.follow(&saved).await;

    assert_contains(&get(&node, "/style.css").await.text(), "#8a1538");
    assert_contains(&get(&node, "/").await.text(), "Hej &lt;alla&gt;!");
    assert_contains(&get(&node, "/privacy").await.text(), "tiles.havsvik.example");
    let with_street_map = get(&node, "/privacy?_streets=on").await;
    assert_contains(
        with_street_map.header("content-security-policy"),
        "https://tiles.havsvik.example",
    );
}
