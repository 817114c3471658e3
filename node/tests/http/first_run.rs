//! The first run of a node in the web UI: the guide, the agency's details, and invitations.

use axum::http::StatusCode;
use dela_node::belonging::card_to_text;
use dela_protocol::api::{AgencySummary, InvitationText};

use super::council::{agency_card, council_report, found_federation, post_to_council};
use super::fixture::{OWN, council_key, empty_node, node_with_catalogues, node_with_config};
use super::share::Browser;
use super::{get, send_as_operator};

const SETUP: &str = "/share/setup?lang=en";
const PASTE: &str = "/share/federation/invitation?lang=en";
const LOGO: &str = r#"<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>"#;

/// Returns which steps the overview shows as done, or `None` if it has no guide.
async fn steps(browser: &Browser<'_>) -> Option<[bool; 3]> {
    let page = browser.get("/share?lang=en").await.text();
    let is_done = |step: &str| page.contains(&format!(r#"id="step-{step}" data-done="true""#));
    page.contains(r#"id="first-steps""#).then(|| ["agency", "data", "federation"].map(is_done))
}

#[tokio::test]
async fn the_guide_follows_the_node_until_all_steps_are_done() {
    let (node, id) = found_federation(empty_node(), "Älvars kommun");
    let browser = Browser::sign_in(&node).await;
    assert_eq!(steps(&browser).await, Some([false; 3]));
    send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", OWN).await;
    assert_eq!(steps(&browser).await, Some([false, true, false]));

    let fields = [
        ("guide", "yes"),
        ("name", " Havsviks  kommun "),
        ("number", "16 999999 – 9999"),
        ("email", "data@havsvik.example"),
        ("kind", "LocalAuthority"),
    ];
    let saved = browser.send_files(SETUP, &fields, &[("logo", LOGO)]).await;
    assert_eq!(saved.header("location"), "/share?done=details&lang=en");
    assert_eq!(steps(&browser).await, Some([true, true, false]));
    let about = get(&node, "/about?lang=en").await.text();
    for shown in ["Open data from Havsviks kommun", "data@havsvik.example", "/logo?v="] {
        assert!(about.contains(shown), "{shown}: {about}");
    }
    let logo = get(&node, "/logo").await;
    assert!(logo.text() == LOGO && logo.header("content-security-policy").contains("sandbox"));
    let agency: AgencySummary = get(&node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    assert_eq!(agency.name, "Havsviks kommun");
    assert_eq!(agency.profile.unwrap().organisation_number.as_deref(), Some("9999999999"));
    let report = council_report(&node).await;
    let member = &report.members[0];
    let charter = report.charter.as_ref().unwrap();
    assert_eq!([&member.name, &charter.name, &charter.seats[0].name], ["Havsviks kommun"; 3]);
    assert_eq!(member.organisation_number, "999999-9999");

    // A second member completes the last step, which ends the guide.
    let applicant = agency_card(3, "Ekby", id, &council_key());
    node.hears_of(applicant.clone());
    let overview = browser.get("/share?lang=en").await.text();
    assert!(overview.contains("waiting for an answer: 1"), "{overview}");
    let admit = format!(r#"{{"kind": "admit", "card": "{}"}}"#, card_to_text(&applicant));
    assert_eq!(
        post_to_council(&node, "/api/v1/federation/motions", &admit).await.0,
        StatusCode::CREATED
    );
    assert_eq!(steps(&browser).await, None);

    browser.send_files(SETUP, &[("remove-logo", "yes")], &[]).await;
    assert_eq!(get(&node, "/logo").await.status, StatusCode::NOT_FOUND);
    assert!(browser.get(SETUP).await.text().contains(r#"value="data@havsvik.example""#));
}

#[tokio::test]
async fn refused_details_are_explained_and_kept_and_a_setting_wins() {
    let node =
        node_with_config(|config| config.base.site.email = Some("it@havsvik.example".to_owned()));
    let browser = Browser::sign_in(&node).await;
    let page = browser.get(SETUP).await.text();
    assert!(
        page.contains("<code>site.email</code>") && !page.contains(r#"name="email""#),
        "{page}"
    );

    // A logo may have at most 200 kB.
    let large = format!("<svg>{}</svg>", " ".repeat(300 * 1024));
    for (field, logo, message) in [
        (("number", "999999-9998"), LOGO, "not a valid organisation number"),
        (("email", "annan@havsvik.example"), LOGO, "settings decide this value"),
        (("domain", ""), "%PDF-1.7", "not an image"),
        (("domain", ""), large.as_str(), "larger than 200 kB"),
    ] {
        let fields = [("name", "Havsvik <AB>"), field];
        let refused = browser.send_files(SETUP, &fields, &[("logo", logo)]).await;
        let page = refused.text();
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{page}");
        assert!(page.contains(message) && page.contains("Havsvik &lt;AB&gt;"), "{message}: {page}");
        assert_eq!(page.contains("choose the logo again"), logo == LOGO);
    }
    let unnamed = browser.send_files("/share/setup?lang=sv", &[("name", " ")], &[]).await.text();
    assert!(unnamed.contains("Skriv organisationens namn"), "{unnamed}");
    assert_eq!(get(&node, "/logo").await.status, StatusCode::NOT_FOUND);
    // The last step counts as done, because the fixture is already in a federation.
    assert_eq!(steps(&browser).await, Some([false, false, true]), "nothing was saved");

    browser.post("/share/setup/dismiss", &[]).await;
    assert_eq!(steps(&browser).await, None);
}

#[tokio::test]
async fn a_node_in_use_has_no_guide_and_joins_by_a_pasted_email() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    assert_eq!(steps(&browser).await, None);

    let own: InvitationText = get(&node, "/api/v1/federation/invitation").await.json();
    let page = browser.get("/share/federation/invite?lang=en").await.text();
    for shown in [own.invitation.replace('&', "&amp;").as_str(), "mailto:?subject=", "<svg"] {
        assert!(page.contains(shown), "{shown}: {page}");
    }
    // The fixture's own address has no valid peer id, so the invitation leaves it out.
    assert!(page.contains("The invitation has no address"), "{page}");
    for (text, message) in [
        ("Hello <Anna>", "contains no invitation"),
        ("dela:annan?peer=/ip4/127.0", "has been cut off"),
        (own.invitation.as_str(), "already belongs to"),
    ] {
        let refused = browser.post(PASTE, &[("invitation", text)]).await;
        let page = refused.text();
        let kept = text.replace('&', "&amp;").replace('<', "&lt;");
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{page}");
        assert!(page.contains(message) && page.contains(kept.trim_end_matches('>')), "{page}");
    }

    // The email has quoted the invitation and broken it across two lines.
    let email = "Hello,\r\n> $ dela federation join ‘dela:annan?name=Norr&peer=/ip4/127.0.\r\n\
                 > 0.1/tcp/4801’\r\nAnna";
    let checked = browser.post(PASTE, &[("invitation", email)]).await;
    assert!(!checked.header("location").contains("Anna"), "{}", checked.header("location"));
    let page = browser.follow(&checked).await.text();
    assert!(page.contains("Join the federation Norr?"), "{page}");
    assert!(page.contains("same computer as yours"), "{page}");
    let moving = browser.post("/share/federation/join?lang=en", &[("invitation", email)]).await;
    assert_eq!(moving.status, StatusCode::ACCEPTED, "the fixture does not restart");
    let destination = std::fs::read_to_string(node.dir.path().join("moving")).unwrap();
    assert_eq!(destination, "annan\n/ip4/127.0.0.1/tcp/4801\n");
}

#[tokio::test]
async fn staff_set_a_welcome_a_legible_colour_and_the_map_tiles() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let tiles = ("tiles", "https://tiles.havsvik.example/{z}/{x}/{y}.png");
    let name = ("name", "Havsvik");
    let credit = ("attribution", "© Havsvik");
    // The first colour is too light, the second is no colour, and the tiles lack an attribution.
    for fields in [[name, ("accent", "#ffff99")], [name, ("accent", "red; }")], [name, tiles]] {
        let refused = browser.send_files(SETUP, &fields, &[]).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{fields:?}");
    }
    let fields = [name, ("accent", "#8a1538"), tiles, credit, ("welcome", "Hej <alla>!")];
    browser.follow(&browser.send_files(SETUP, &fields, &[]).await).await;
    assert!(get(&node, "/style.css").await.text().contains("#8a1538"));
    assert!(get(&node, "/").await.text().contains("Hej &lt;alla&gt;!"));
    let privacy = get(&node, "/privacy").await;
    let asked = get(&node, "/privacy?_streets=on").await;
    assert!(asked.header("content-security-policy").contains("https://tiles.havsvik.example"));
    assert!(privacy.text().contains("tiles.havsvik.example"));
}
