//! What stays when a member leaves: finished reports, its counts, and others' campaigns.

use dela_protocol::agency::profile_iri;
use dela_protocol::api::{CampaignProgress, NetworkReport};
use dela_protocol::counts::{Counts, DatasetCounts, Uses};
use dela_protocol::federation::Act;
use dela_protocol::federation::card::Card;
use dela_protocol::federation::decision::{Decision, Motion, MotionStatement, Vote};
use dela_protocol::handover::Handover;
use dela_protocol::id::{Digest, EntityId, FederationId};
use dela_protocol::key::SecretKey;
use dela_protocol::note::{Note, NoteKind};
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::council::{agency_card, deliver_act, node_with_only_seat};
use super::file_distributions::publish_dataset;
use super::fixture::{Node, agency_profile, council_key, node_with_catalogues};
use super::network::{announce_campaign, monthly_summary, network_report, report_figure};
use super::notes::{note, sign_notes};
use super::requests::{assert_contains_all, expect_json, get_page, text_between};
use super::specifications::{
    IRI, publish_specification, sign_as_other_agency, specification_body, specification_definition,
};
use super::{get, send_as_operator};

const OTHER: &str = "Myndigheten för älvar";

fn noon(day: &str) -> Timestamp {
    Timestamp::parse_rfc3339(&format!("{day}T12:00:00Z")).unwrap()
}

/// A federation that was founded in September 2026, and admitted the other agency in October.
struct Network {
    node: Node,
    id: FederationId,
    card: Card,
    /// The other agency's council key.
    key: SecretKey,
}

impl Network {
    fn new() -> Self {
        let (node, id) = node_with_only_seat();
        let key = SecretKey::from_bytes(&[9; 32]);
        // 3 is the seed of the fixture's other agency.
        let card = agency_card(3, OTHER, id, &key);
        let statement = MotionStatement {
            charter: node.index.live().borrow().council.charter().unwrap().id(),
            decision: Decision::Admit { card: card.clone(), generation: 1 },
            reason: String::new(),
            issued_at: noon("2026-10-05"),
        };
        deliver_act(&node, &Act::Motion(Motion::sign(&council_key(), &id, &statement).unwrap()));
        Self { node, id, card, key }
    }

    /// Lets both agencies sign October's summary. They have 2 and 5 datasets.
    fn sign_october(&self) {
        self.node.world().publish(true, &[monthly_summary("2026-10", 2, 0)]);
        sign_as_other_agency(&self.node, &[monthly_summary("2026-10", 5, 0)]);
    }

    /// Lets the other agency resign in November.
    fn other_resigns(&self) {
        let vote =
            Vote::sign(&self.key, &self.id, self.card.resignation(), true, noon("2026-11-12"));
        deliver_act(&self.node, &Act::Vote(vote));
        assert!(self.node.index.has_left(&self.node.other));
    }

    async fn problems(&self) -> String {
        send_as_operator(&self.node, "GET", "/api/v1/problems?language=en", "", "").await.text()
    }
}

fn values(report: &NetworkReport, names: [&str; 2]) -> [Option<u64>; 2] {
    names.map(|name| report_figure(report, name).value)
}

#[tokio::test]
async fn a_finished_report_stays_when_a_member_leaves_and_the_next_one_names_it() {
    let network = Network::new();
    network.sign_october();
    let october = network_report(&network.node, "2026-10").await;
    assert_eq!(values(&october, ["members", "datasets"]), [Some(2), Some(7)]);
    assert_eq!(october.new_members, [OTHER]);

    network.other_resigns();
    assert_eq!(network_report(&network.node, "2026-10").await, october);
    let november = network_report(&network.node, "2026-11").await;
    assert_eq!(november.left_members, [OTHER]);
    assert_eq!(report_figure(&november, "members").change, Some(-1));
    assert_contains_all(&november.summary.join(" "), &["Myndigheten för älvar left the network."]);

    let by_member = get_page(&network.node, "/report/datasets?period=2026-10&lang=en").await;
    assert_contains_all(text_between(&by_member, OTHER, "</tr>"), &[">5<"]);
}

#[tokio::test]
async fn a_summary_is_kept_when_it_arrives_even_if_nobody_asks_for_the_report() {
    let network = Network::new();
    let index = &network.node.index;
    let period = last_month();
    let examined = index.save_arrived_figures(None).unwrap();
    let saved = index.reader().removals().data_folder().join("finished-months").join(&period);
    assert!(!saved.exists());

    sign_as_other_agency(&network.node, &[monthly_summary(&period, 5, 0)]);
    assert!(index.save_arrived_figures(Some(examined)).unwrap() > examined);
    assert_contains_all(&std::fs::read_to_string(saved).unwrap(), &[OTHER]);
}

/// Returns the previous month by the real clock, as `YYYY-MM`.
fn last_month() -> String {
    let today = dela_catalogue::calendar::Day::of(dela_os::clock::now()).to_string();
    let first_noon = noon(&format!("{}-01", &today[..7]));
    let day_before = Timestamp::from_millis(first_noon.as_millis() - 24 * 60 * 60 * 1000);
    dela_catalogue::calendar::Day::of(day_before).to_string()[..7].to_owned()
}

#[tokio::test]
async fn a_leavers_part_of_a_finished_report_is_found_by_its_name_or_short_id() {
    let network = Network::new();
    network.sign_october();
    network_report(&network.node, "2026-10").await;
    network.other_resigns();

    for name in ["myndigheten+f%C3%B6r+%C3%A4lvar", &network.node.other.short()] {
        let part = network_report(&network.node, &format!("2026-10&agency={name}")).await;
        assert_eq!(report_figure(&part, "datasets").value, Some(5), "{name}");
    }
}

#[tokio::test]
async fn a_member_without_an_address_is_asked_for_one() {
    let network = Network::new();
    let path = "/api/v1/suggestions?language=en";
    let suggestions = send_as_operator(&network.node, "GET", path, "", "").await.text();
    assert_contains_all(&suggestions, &["Enter an e-mail address"]);
}

#[tokio::test]
async fn a_finished_report_keeps_the_names_that_the_members_had() {
    let network = Network::new();
    network.sign_october();
    let october = network_report(&network.node, "2026-10").await;
    sign_as_other_agency(&network.node, &[agency_profile(&network.node.other, "Vattenverket")]);
    assert_eq!(network_report(&network.node, "2026-10").await, october);
}

#[tokio::test]
async fn a_population_table_that_was_handed_over_outlasts_its_first_publisher() {
    let network = Network::new();
    let node = &network.node;
    let copy = publish_dataset(node, "folk", "dct:issued \"2026\"").await;
    let iri = node
        .index
        .record(&copy.parse().unwrap())
        .unwrap()
        .description()
        .unwrap()
        .unwrap()
        .iri()
        .to_owned();
    // The specification names the other agency's dataset, of which the node has a copy.
    let original = EntityId::of(&node.other, &iri).to_string();
    let schema = json!({"fields": [{"name": "a"}], "dela:population": {"dataset": original}});
    let new = json!({"title": "Grants", "schema": schema}).to_string();
    expect_json(
        &send_as_operator(node, "POST", "/api/v1/specifications", "application/json", &new).await,
    );
    network.other_resigns();
    assert_contains_all(
        &network.problems().await,
        &["The population table of “Grants” is missing"],
    );

    let digest = Digest::from_bytes([0; 32]);
    let statement = Handover::copied(&iri, node.other, digest, digest).statement(&node.own);
    node.world().publish(true, &[statement]);
    assert_eq!(node.index.population_dataset(&original).unwrap(), copy.parse().ok());
    assert!(!network.problems().await.contains("population table"));
}

#[tokio::test]
async fn a_leaver_whose_summary_never_arrived_is_counted_and_its_figures_are_unknown() {
    let network = Network::new();
    network.node.world().publish(true, &[monthly_summary("2026-10", 2, 0)]);
    network.other_resigns();

    let october = network_report(&network.node, "2026-10").await;
    assert_eq!(values(&october, ["members", "datasets"]), [Some(2), Some(2)]);
    assert_contains_all(&october.notes.join(" "), &["for 1 of 2", OTHER]);
}

#[tokio::test]
async fn a_summary_that_changes_after_the_report_is_named() {
    let network = Network::new();
    network.sign_october();
    let first = network_report(&network.node, "2026-10").await;
    assert!(!first.summary.join(" ").contains("revised"));

    sign_as_other_agency(&network.node, &[monthly_summary("2026-10", 6, 0)]);
    let second = network_report(&network.node, "2026-10").await;
    // The node's own 2 datasets are added to the revised 6.
    assert_eq!(report_figure(&second, "datasets").value, Some(8));
    assert_contains_all(
        &second.summary.join(" "),
        &["2026-10 have been revised afterwards for Myndigheten"],
    );
    let november = network_report(&network.node, "2026-11").await;
    assert_contains_all(
        &november.notes.join(" "),
        &["Earlier months that have been revised: 2026-10"],
    );
}

#[tokio::test]
async fn use_is_credited_to_the_publisher_at_whichever_node_it_was_counted() {
    let node = node_with_catalogues();
    let dataset = EntityId::of(&node.own, "https://data.sjovik.example/bad");
    let counts = Counts {
        month: "2026-10".to_owned(),
        datasets: vec![DatasetCounts { dataset, uses: Uses { opened: 17, files: 0, tables: 0 } }],
        others: Uses::default(),
        searches: Vec::new(),
    };
    // The other agency counts views of the node's own dataset, and reports a use of its data.
    sign_as_other_agency(&node, &[counts.statement()]);
    let about = vec![profile_iri(&node.own)];
    sign_notes(&node, false, &[Note { about, ..note("a", NoteKind::Use, "Badkartan") }]);

    for (agency, opened, reuses) in [(node.own, 17, 1), (node.other, 0, 0)] {
        let part = network_report(&node, &format!("2026-10&agency={agency}")).await;
        assert_eq!(values(&part, ["views", "reuses"]), [Some(opened), Some(reuses)]);
    }
}

#[tokio::test]
async fn a_revocation_and_the_agency_page_say_what_depends_on_a_member() {
    let Network { node, .. } = Network::new();
    sign_as_other_agency(
        &node,
        &[specification_body("Beaches", specification_definition()).statement(&node.other)],
    );
    let agency_page = format!("/agency/{}?lang=en", node.other);
    assert!(!get_page(&node, &agency_page).await.contains("combined table end"));

    publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;
    let expected = ["“Beaches” and its combined table end", "Other members that follow it: 1"];
    assert_contains_all(&get_page(&node, &agency_page).await, &expected);
    let motion = json!({"kind": "revoke", "agency": node.other, "disposition": "purge"});
    let path = "/api/v1/federation/motions?dry_run=true";
    let preview =
        send_as_operator(&node, "POST", path, "application/json", &motion.to_string()).await;
    assert_contains_all(&expect_json(&preview).to_string(), &expected);
}

#[tokio::test]
async fn a_campaign_that_has_lost_its_specification_goes_on_when_that_is_published_again() {
    let network = Network::new();
    let node = &network.node;
    let mut specification = specification_body("Beaches", specification_definition());
    specification.key = key_for_iri().await;
    let statement = specification.statement(&node.other);
    let former_id = statement.entity(&node.other);
    sign_as_other_agency(node, &[statement]);
    let campaign = expect_json(&announce_campaign(node, "All beaches", "2099-03").await);
    assert!(!network.problems().await.contains("All beaches"));

    network.other_resigns();
    assert_contains_all(&network.problems().await, &["“All beaches” is not shown"]);

    // The node publishes a specification with the same IRI.
    let new_id = publish_specification(node).await;
    assert!(!network.problems().await.contains("All beaches"));
    let path = format!("/api/v1/campaigns/{}", campaign["id"].as_str().unwrap());
    assert_eq!(get(node, &path).await.json::<CampaignProgress>().campaign.specification, new_id);
    let moved = get(node, &format!("/specification/{former_id}/coverage?lang=en")).await;
    assert_eq!(moved.headers["location"], format!("/specification/{new_id}/coverage?lang=en"));
}

/// Returns the key that a node derives from the specification's IRI.
async fn key_for_iri() -> [u8; 16] {
    let scratch = node_with_catalogues();
    let id = publish_specification(&scratch).await.parse().unwrap();
    scratch.index.reader().newest(&id).unwrap().unwrap().specification().unwrap().key
}
