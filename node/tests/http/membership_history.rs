//! What stays when a member leaves: finished reports, its counts, and others' campaigns.

use dela_protocol::agency::profile_iri;
use dela_protocol::api::CampaignProgress;
use dela_protocol::counts::{Counts, DatasetCounts, Uses};
use dela_protocol::federation::Act;
use dela_protocol::federation::card::Card;
use dela_protocol::federation::decision::{Decision, Motion, MotionStatement, Vote};
use dela_protocol::handover::Handover;
use dela_protocol::id::{Digest, EntityId, FederationId};
use dela_protocol::key::SecretKey;
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::council::{agency_card, deliver_act, node_with_only_seat};
use super::file_distributions::publish_dataset;
use super::fixture::{Node, agency_profile, council_key, node_with_catalogues};
use super::network::{
    MonthFigures, announce_campaign, figure_value, network_report, report_figure,
};
use super::notes::{note, other_agency_signs, with_subjects};
use super::requests::{
    assert_contains_all, expect_json, get_page, request_as_operator, text_between,
};
use super::specifications::{
    IRI, publish_specification, sign_as_other_agency, specification_body, specification_definition,
};
use super::{get, send_as_operator};

const OTHER_NAME: &str = "Myndigheten för älvar";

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
    fn with_member_since_october() -> Self {
        let (node, id) = node_with_only_seat();
        let key = SecretKey::from_bytes(&[9; 32]);
        // 3 is the seed of the fixture's other agency.
        let card = agency_card(3, OTHER_NAME, id, &key);
        let statement = MotionStatement {
            charter: node.index.live().borrow().council.charter().unwrap().id(),
            decision: Decision::Admit { card: card.clone(), generation: 1 },
            reason: String::new(),
            issued_at: noon("2026-10-05"),
        };
        deliver_act(&node, &Act::Motion(Motion::sign(&council_key(), &id, &statement).unwrap()));
        Self { node, id, card, key }
    }

    fn own_agency_reports_datasets(&self, month: &str, datasets: u32) {
        self.node.world().publish(true, &[MonthFigures { datasets, open: 0 }.summary_of(month)]);
    }

    fn other_agency_reports_datasets(&self, month: &str, datasets: u32) {
        sign_as_other_agency(&self.node, &[MonthFigures { datasets, open: 0 }.summary_of(month)]);
    }

    fn other_resigns_in_november(&self) {
        let vote =
            Vote::sign(&self.key, &self.id, self.card.resignation(), true, noon("2026-11-12"));
        deliver_act(&self.node, &Act::Vote(vote));
        assert!(self.node.index.has_left(&self.node.other));
    }

    async fn problems(&self) -> String {
        request_as_operator(&self.node, "GET", "/api/v1/problems?language=en").await.text()
    }
}

async fn post_json(node: &Node, path: &str, body: &Value) -> Value {
    expect_json(&send_as_operator(node, "POST", path, "application/json", &body.to_string()).await)
}

#[tokio::test]
async fn a_members_resignation_changes_only_the_reports_from_that_month() {
    let network = Network::with_member_since_october();
    network.own_agency_reports_datasets("2026-10", 2);
    network.other_agency_reports_datasets("2026-10", 5);
    let october = network_report(&network.node, "2026-10").await;
    assert_eq!(figure_value(&october, "members"), Some(2));
    assert_eq!(figure_value(&october, "datasets"), Some(2 + 5));
    assert_eq!(october.new_members, [OTHER_NAME]);

    network.other_resigns_in_november();

    assert_eq!(network_report(&network.node, "2026-10").await, october);
    let october_by_member =
        get_page(&network.node, "/report/datasets?period=2026-10&lang=en").await;
    let leavers_row = text_between(&october_by_member, OTHER_NAME, "</tr>");
    assert_contains_all(leavers_row, &[">5<"]);

    let november = network_report(&network.node, "2026-11").await;
    assert_eq!(november.left_members, [OTHER_NAME]);
    assert_eq!(report_figure(&november, "members").change, Some(-1));
    assert_contains_all(&november.summary.join(" "), &[&format!("{OTHER_NAME} left the network.")]);
}

#[tokio::test]
async fn a_summary_is_saved_when_it_arrives_even_if_nobody_asks_for_the_report() {
    let network = Network::with_member_since_october();
    let index = &network.node.index;
    let month = last_month();
    let saved_file = index.reader().removals().data_folder().join("finished-months").join(&month);
    let cursor_before = index.save_arrived_figures(None).unwrap();
    assert!(!saved_file.exists());

    network.other_agency_reports_datasets(&month, 5);
    let cursor_after = index.save_arrived_figures(Some(cursor_before)).unwrap();

    assert!(cursor_after > cursor_before);
    assert_contains_all(&std::fs::read_to_string(saved_file).unwrap(), &[OTHER_NAME]);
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
    let network = Network::with_member_since_october();
    network.own_agency_reports_datasets("2026-10", 2);
    network.other_agency_reports_datasets("2026-10", 5);
    // Requesting the report saves its figures.
    network_report(&network.node, "2026-10").await;

    network.other_resigns_in_november();

    let name_in_lower_case = "myndigheten+f%C3%B6r+%C3%A4lvar";
    for leaver in [name_in_lower_case, &network.node.other.short()] {
        let part = network_report(&network.node, &format!("2026-10&agency={leaver}")).await;
        assert_eq!(figure_value(&part, "datasets"), Some(5), "{leaver}");
    }
}

#[tokio::test]
async fn a_member_without_an_address_is_asked_for_one() {
    let Network { node, .. } = Network::with_member_since_october();

    let suggestions = request_as_operator(&node, "GET", "/api/v1/suggestions?language=en").await;

    assert_contains_all(&suggestions.text(), &["Enter an e-mail address"]);
}

#[tokio::test]
async fn a_finished_report_keeps_the_names_that_the_members_had() {
    let network = Network::with_member_since_october();
    network.own_agency_reports_datasets("2026-10", 2);
    network.other_agency_reports_datasets("2026-10", 5);
    let before_renaming = network_report(&network.node, "2026-10").await;

    sign_as_other_agency(&network.node, &[agency_profile(&network.node.other, "Vattenverket")]);

    assert_eq!(network_report(&network.node, "2026-10").await, before_renaming);
}

/// Signs that the own dataset with this IRI is a copy of the other agency's.
fn sign_handover_from_other_agency(node: &Node, iri: &str) {
    let digest = Digest::from_bytes([0; 32]);
    let statement = Handover::copied(iri, node.other, digest, digest).statement(&node.own);
    node.world().publish(true, &[statement]);
}

fn iri_of(node: &Node, dataset: &str) -> String {
    let record = node.index.record(&dataset.parse().unwrap()).unwrap();
    record.description().unwrap().unwrap().iri().to_owned()
}

#[tokio::test]
async fn a_population_table_that_was_handed_over_outlasts_its_first_publisher() {
    let network = Network::with_member_since_october();
    let node = &network.node;
    let own_copy = publish_dataset(node, "folk", "dct:issued \"2026\"").await;
    let iri = iri_of(node, &own_copy);
    let others_original = EntityId::of(&node.other, &iri).to_string();
    let schema =
        json!({"fields": [{"name": "a"}], "dela:population": {"dataset": others_original}});
    post_json(node, "/api/v1/specifications", &json!({"title": "Grants", "schema": schema})).await;

    network.other_resigns_in_november();
    assert_contains_all(
        &network.problems().await,
        &["The population table of “Grants” is missing"],
    );

    sign_handover_from_other_agency(node, &iri);
    let table_in_use = node.index.population_dataset(&others_original).unwrap();
    assert_eq!(table_in_use, Some(own_copy.parse().unwrap()));
    assert!(!network.problems().await.contains("population table"));
}

#[tokio::test]
async fn a_leaver_whose_summary_never_arrived_counts_as_a_member_without_figures() {
    let network = Network::with_member_since_october();
    network.own_agency_reports_datasets("2026-10", 2);
    network.other_resigns_in_november();

    let october = network_report(&network.node, "2026-10").await;

    assert_eq!(figure_value(&october, "members"), Some(2));
    assert_eq!(figure_value(&october, "datasets"), Some(2));
    assert_contains_all(&october.notes.join(" "), &["for 1 of 2", OTHER_NAME]);
}

#[tokio::test]
async fn a_summary_that_changes_after_the_report_is_marked_as_revised() {
    let network = Network::with_member_since_october();
    network.own_agency_reports_datasets("2026-10", 2);
    network.other_agency_reports_datasets("2026-10", 5);
    let original = network_report(&network.node, "2026-10").await;
    assert!(!original.summary.join(" ").contains("revised"));

    network.other_agency_reports_datasets("2026-10", 6);

    let revised = network_report(&network.node, "2026-10").await;
    assert_eq!(figure_value(&revised, "datasets"), Some(2 + 6));
    let summary = revised.summary.join(" ");
    assert_contains_all(&summary, &["2026-10 have been revised afterwards for Myndigheten"]);

    let notes_in_november = network_report(&network.node, "2026-11").await.notes.join(" ");
    assert_contains_all(&notes_in_november, &["Earlier months that have been revised: 2026-10"]);
}

fn other_agency_counts_views(node: &Node, month: &str, dataset: EntityId, opened: u64) {
    let counts = Counts {
        month: month.to_owned(),
        datasets: vec![DatasetCounts { dataset, uses: Uses { opened, files: 0, tables: 0 } }],
        others: Uses::default(),
        searches: Vec::new(),
    };
    sign_as_other_agency(node, &[counts.statement()]);
}

#[tokio::test]
async fn use_is_credited_to_the_publisher_at_whichever_node_it_was_counted() {
    let node = node_with_catalogues();
    let own_dataset = EntityId::of(&node.own, "https://data.sjovik.example/bad");
    let reuse = note("a", NoteKind::Use, "Badkartan");

    other_agency_counts_views(&node, "2026-10", own_dataset, 17);
    other_agency_signs(&node, &[with_subjects(reuse, &[&profile_iri(&node.own)])]);

    let own_part = network_report(&node, &format!("2026-10&agency={}", node.own)).await;
    assert_eq!(figure_value(&own_part, "views"), Some(17));
    assert_eq!(figure_value(&own_part, "reuses"), Some(1));
    let others_part = network_report(&node, &format!("2026-10&agency={}", node.other)).await;
    assert_eq!(figure_value(&others_part, "views"), Some(0));
    assert_eq!(figure_value(&others_part, "reuses"), Some(0));
}

#[tokio::test]
async fn a_members_specification_that_others_follow_is_named_as_depending_on_it() {
    let Network { node, .. } = Network::with_member_since_october();
    let beaches = specification_body("Beaches", specification_definition());
    sign_as_other_agency(&node, &[beaches.statement(&node.other)]);
    let agency_page = format!("/agency/{}?lang=en", node.other);
    assert!(!get_page(&node, &agency_page).await.contains("combined table end"));

    publish_dataset(&node, "a", &format!("dct:conformsTo <{IRI}>")).await;

    let warning = ["“Beaches” and its combined table end", "Other members that follow it: 1"];
    assert_contains_all(&get_page(&node, &agency_page).await, &warning);
    let revocation = json!({"kind": "revoke", "agency": node.other, "disposition": "purge"});
    let preview = post_json(&node, "/api/v1/federation/motions?dry_run=true", &revocation).await;
    assert_contains_all(&preview.to_string(), &warning);
}

/// Signs the specification of [`publish_specification`] as the other agency, and returns its id.
async fn other_agency_publishes_specification(node: &Node) -> EntityId {
    let mut specification = specification_body("Beaches", specification_definition());
    specification.key = key_for_iri().await;
    let statement = specification.statement(&node.other);
    let id = statement.entity(&node.other);
    sign_as_other_agency(node, &[statement]);
    id
}

#[tokio::test]
async fn a_campaign_that_has_lost_its_specification_goes_on_when_that_is_published_again() {
    let network = Network::with_member_since_october();
    let node = &network.node;
    let former_id = other_agency_publishes_specification(node).await;
    let campaign = expect_json(&announce_campaign(node, "All beaches", "2099-03").await);
    let campaign_path = format!("/api/v1/campaigns/{}", campaign["id"].as_str().unwrap());
    assert!(!network.problems().await.contains("All beaches"));

    network.other_resigns_in_november();
    assert_contains_all(&network.problems().await, &["“All beaches” is not shown"]);

    // The node publishes a specification with the same IRI.
    let new_id = publish_specification(node).await;
    assert!(!network.problems().await.contains("All beaches"));
    let progress: CampaignProgress = get(node, &campaign_path).await.json();
    assert_eq!(progress.campaign.specification, new_id);
    let former_page = get(node, &format!("/specification/{former_id}/coverage?lang=en")).await;
    assert_eq!(former_page.header("location"), format!("/specification/{new_id}/coverage?lang=en"));
}

/// Returns the key that a node derives from the specification's IRI.
async fn key_for_iri() -> [u8; 16] {
    let scratch = node_with_catalogues();
    let id = publish_specification(&scratch).await.parse().unwrap();
    scratch.index.reader().newest(&id).unwrap().unwrap().specification().unwrap().key
}
