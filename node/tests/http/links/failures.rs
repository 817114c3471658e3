//! Links that deliver an error, a part or nothing, with a successful status.

use dela_catalogue::language::Language;
use dela_os::clock::now;
use oorandom::Rand32;

use super::*;
use crate::http::Answer;
use crate::http::held::{held_editions, only_held_edition};
use crate::http::notices::Program as WebhookReceiver;

const ERROR_DOCUMENT: &str = r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#;
const LOGIN_PAGE: &str = "<!DOCTYPE html>\n<title>Logga in</title>";

/// Returns the response of the table API.
async fn served_table(node: &Node) -> Value {
    get(node, &format!("/api/v1/datasets/{}/rows", dataset_id(node).await)).await.json()
}

/// Returns a node that has fetched `content` from `path` on day 0.
async fn node_with_fetched_link(path: &str, content: &str) -> (Node, Site) {
    let node = empty_node();
    let site = Site::start();
    site.serve(path, CSV, content);
    publish_links_to(&node, &site, &[path]).await;
    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;
    (node, site)
}

async fn try_accept_held_edition(node: &Node) -> Answer {
    let (path, _) = only_held_edition(node).await;
    request_as_operator(node, "POST", &format!("{path}/accept")).await
}

async fn discard_held_edition(node: &Node) {
    let (path, _) = only_held_edition(node).await;
    request_as_operator(node, "DELETE", &path).await;
}

async fn rule_of_held_edition(node: &Node) -> String {
    only_held_edition(node).await.1
}

#[tokio::test]
async fn an_error_document_is_not_shared_as_a_first_edition() {
    let (node, _site) = node_with_fetched_link("/lekplatser.geojson", ERROR_DOCUMENT).await;

    assert!(shared_file_names(&node).await.is_empty());
    let link = listed_links(&node).await.remove(0);
    assert_eq!(link.state, LinkState::Failing);
    assert_contains_all(&link.reason.unwrap(), &["an error message instead of data"]);
}

#[tokio::test]
async fn a_link_follows_its_file_to_a_new_name_unless_a_person_changes_the_rows() {
    let (node, site) = node_with_fetched_link("/a.csv", &table_with_rows(50)).await;

    upload_by_hand(&node, "b.csv&replaces=127.0.0.1_a.csv", &table_with_rows(50)).await;
    site.serve("/a.csv", CSV, table_with_rows(51));
    check_links(&node, day(1)).await;
    assert_eq!(shared_file_names(&node).await, ["b.csv"]);
    assert_eq!(served_table(&node).await["total"], 51);

    let persons_own_rows = sample_table(52, 1);
    upload_by_hand(&node, "c.csv&replaces=b.csv", &persons_own_rows).await;
    site.serve("/a.csv", CSV, table_with_rows(53));
    for number in [3, 5] {
        check_links(&node, day(number)).await;
        assert_eq!(link_states(&node).await, [LinkState::ByHand]);
        assert_eq!(shared_file_names(&node).await, ["c.csv"]);
        // Turning fetching on again does not change that.
        turn_fetching_on(&node).await;
    }
}

#[tokio::test]
async fn a_link_is_fetched_again_after_its_held_edition_is_discarded_or_accepted() {
    let (node, site) = node_with_fetched_link("/a.csv", &table_with_rows(50)).await;
    site.serve("/a.csv", CSV, table_with_rows(10));
    check_links(&node, day(1)).await;
    assert_eq!(link_states(&node).await, [LinkState::Sensitive], "the shrunk file is held");

    discard_held_edition(&node).await;
    assert_eq!(link_states(&node).await, [LinkState::Shared]);

    // The next check holds the same edition again.
    check_links(&node, day(2)).await;
    expect_json(&try_accept_held_edition(&node).await);
    assert_eq!(served_table(&node).await["total"], 10);

    site.serve("/a.csv", CSV, table_with_rows(11));
    check_links(&node, now().after(DAY)).await;
    assert_eq!(served_table(&node).await["total"], 11);
    let uploads = node.publisher.own_files().uploaded(&dataset_id(&node).await).unwrap();
    assert!(uploads.is_empty(), "accepting an edition does not make it an upload");
}

#[tokio::test]
async fn a_failed_export_stays_held_until_its_link_is_removed() {
    let (node, site) = node_with_fetched_link("/a.csv", &table_with_rows(50)).await;
    site.serve("/a.csv", CSV, LOGIN_PAGE);
    check_links(&node, day(1)).await;
    assert_eq!(rule_of_held_edition(&node).await, "failed-export");

    let accepted_without_force = try_accept_held_edition(&node).await;
    assert_eq!(accepted_without_force.status, 422);

    publish_links(&node, &[]).await;
    check_links(&node, day(1)).await;
    assert_eq!(node.files_in("held"), 0);
}

async fn assert_table_is_marked_as_partial(node: &Node) {
    assert_contains_all(&served_table(node).await["warnings"].to_string(), &["partial-table"]);
}

async fn confirm_schema(node: &Node) {
    let path = format!("/api/v1/datasets/{}/schema", dataset_id(node).await);
    let schema = get(node, &path).await.text();
    expect_json(&send_as_operator(node, "PUT", &path, JSON, &schema).await);
}

#[tokio::test]
async fn an_accepted_page_of_an_api_stays_marked_as_partial() {
    let paged_api = "/collections/bad/items";
    let (node, site) = node_with_fetched_link(paged_api, &table_with_rows(10)).await;
    assert!(shared_file_names(&node).await.is_empty());
    assert_eq!(rule_of_held_edition(&node).await, "partial-table");

    try_accept_held_edition(&node).await;
    assert_table_is_marked_as_partial(&node).await;

    confirm_schema(&node).await;
    assert_table_is_marked_as_partial(&node).await;

    let next_edition = sample_table(10, 1);
    site.serve(paged_api, CSV, next_edition);
    check_links(&node, now().after(DAY)).await;
    assert!(held_editions(&node).await.is_empty());
    assert_eq!(edition_count(&node).await, 2);
    assert_table_is_marked_as_partial(&node).await;
}

/// A model of a nightly export that is broken five nights in eight.
struct FlakyExport {
    random: Rand32,
    is_broken: bool,
    /// The number of rows in the newest good export.
    good_rows: u64,
    /// The seed of the newest good export.
    good_seed: u64,
    /// A `problem` for each time that it has broken, and a `resolved` for each recovery.
    expected_messages: Vec<&'static str>,
}

impl FlakyExport {
    fn after_good_night(rows: u64, seed: u64) -> Self {
        let random = Rand32::new(seed);
        Self {
            random,
            is_broken: false,
            good_rows: rows,
            good_seed: 0,
            expected_messages: Vec::new(),
        }
    }

    fn next_content(&mut self, night: u32) -> String {
        let kind = self.random.rand_range(0..8);
        let is_broken = kind < 5;
        if is_broken != self.is_broken {
            self.expected_messages.push(if is_broken { "problem" } else { "resolved" });
        }
        self.is_broken = is_broken;

        match kind {
            0 => ERROR_DOCUMENT.to_owned(),
            1 => LOGIN_PAGE.to_owned(),
            2 => table_with_rows(0),
            3 => sample_table(self.good_rows / 2, night.into()),
            4 => String::new(),
            _ => {
                self.good_rows += u64::from(self.random.rand_range(0..3));
                self.good_seed = night.into();
                sample_table(self.good_rows, self.good_seed)
            }
        }
    }

    /// Returns `besok` in the first row of the newest good export.
    const fn good_first_value(&self) -> u64 {
        101 + self.good_seed
    }
}

/// Dispatches the pending notifications, as after a restart.
fn notify(node: &Node, webhook: &WebhookReceiver, time: Timestamp) {
    let pending = node.app.notifications(Language::English).unwrap();
    webhook.teller(node.dir.path()).dispatch(&pending, time).unwrap();
}

fn types_of_messages_about(webhook: &WebhookReceiver, file: &str) -> Vec<String> {
    let bodies = webhook.bodies().into_iter();
    let about_file = bodies.filter(|body| body["text"].as_str().unwrap().contains(file));
    about_file.map(|body| body["type"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn a_flaky_link_serves_its_newest_good_edition_and_announces_each_incident_once() {
    for seed in 1..=3 {
        let (node, site) = node_with_fetched_link("/natt.csv", &table_with_rows(40)).await;
        let mut export = FlakyExport::after_good_night(40, seed);
        let webhook = WebhookReceiver::accepting_everything();

        for night in 1..=30 {
            site.serve("/natt.csv", CSV, export.next_content(night));
            check_links_with(&restarted_link_reader(&node), day(night)).await;
            notify(&node, &webhook, day(night));

            let case = format!("seed {seed}, night {night}");
            let served = served_table(&node).await;
            assert_eq!(served["total"], export.good_rows, "{case}");
            assert_eq!(served["rows"][0]["besok"], export.good_first_value(), "{case}");
            assert_eq!(held_editions(&node).await.len(), usize::from(export.is_broken), "{case}");
            let messages = types_of_messages_about(&webhook, "natt.csv");
            assert_eq!(messages, export.expected_messages, "{case}");
        }
        assert!(export.expected_messages.len() > 6, "seed {seed} has too few incidents");
    }
}
