//! Link checking and fetching, from a distribution's URL to a table that every node serves. The
//! tests cover how a web server's responses change from day to day, and how the node reports that.

mod downloads;
mod failures;
mod statistics;
mod succession;

use core::time::Duration;

use dela_node::links::LinkReader;
use dela_protocol::api::{
    DatasetView, ImportReport, IndicatorShare, Link, LinkList, LinkState, QualityReport,
};
use dela_protocol::edition::{Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node, impatient_node};
use super::held::sample_table;
use super::requests::{assert_contains_all, expect_json, get_page, put_csv, request_as_operator};
use super::site::Site;
use super::{find_dataset_id, get, send_as_operator};

const JSON: &str = "application/json";
const CSV: &str = "text/csv";
const HOUR: Duration = Duration::from_secs(60 * 60);
/// Longer than the interval of any link that is checked daily.
const DAY: Duration = Duration::from_secs(27 * 60 * 60);
const ONE_SAMPLE: &str = "Badplats;E. coli\nÅviken;15\n";

fn table_with_rows(rows: u64) -> String {
    sample_table(rows, 0)
}

/// Publishes the dataset "Badvatten" with distributions at these URLs.
async fn publish_links(node: &Node, addresses: &[String]) -> ImportReport {
    let distributions = addresses.iter().map(|address| format!("[ dcat:accessURL <{address}> ]"));
    let distributions: Vec<String> = distributions.collect();
    let with = if addresses.is_empty() { "" } else { "; dcat:distribution" };
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         <https://data.example.org/bad> a dcat:Dataset ; <http://purl.org/dc/terms/title> \
         \"Badvatten\"@sv {with} {} .\n",
        distributions.join(", ")
    );
    let answer = send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

/// Like [`publish_links`], for paths on a mock site.
async fn publish_links_to(node: &Node, site: &Site, paths: &[&str]) -> ImportReport {
    publish_links(node, &paths.iter().map(|path| site.address(path)).collect::<Vec<_>>()).await
}

async fn set_fetching(node: &Node, is_on: bool) {
    let body = json!({ "is_on": is_on }).to_string();
    let answer = send_as_operator(node, "PUT", "/api/v1/links", JSON, &body).await;
    assert_eq!(answer.json::<LinkList>().is_on, is_on);
}

/// Turns link fetching on, which also makes every link due.
async fn turn_fetching_on(node: &Node) {
    set_fetching(node, true).await;
}

async fn turn_fetching_off(node: &Node) {
    set_fetching(node, false).await;
}

/// Returns the time of the link checks on this day. The first check is on day 0.
fn day(number: u32) -> Timestamp {
    Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap().after(DAY * number)
}

/// Runs every link check that is due at this time.
async fn check_links(node: &Node, time: Timestamp) {
    check_links_with(&node.link_reader, time).await;
}

async fn check_links_with(reader: &LinkReader, time: Timestamp) {
    while reader.step(time).await.is_none() {}
}

/// Returns a link reader as after a restart, with room for every file.
fn restarted_link_reader(node: &Node) -> LinkReader {
    node.links_again(1 << 30)
}

async fn listed_links(node: &Node) -> Vec<Link> {
    request_as_operator(node, "GET", "/api/v1/links").await.json::<LinkList>().links
}

async fn link_ending_with(node: &Node, end: &str) -> Link {
    listed_links(node).await.into_iter().find(|link| link.address.ends_with(end)).unwrap()
}

async fn link_states(node: &Node) -> Vec<LinkState> {
    listed_links(node).await.iter().map(|link| link.state).collect()
}

async fn dataset_id(node: &Node) -> EntityId {
    find_dataset_id(node, "Badvatten").await.parse().unwrap()
}

async fn dataset_view(node: &Node) -> DatasetView {
    get(node, &format!("/api/v1/datasets/{}", dataset_id(node).await)).await.json()
}

async fn dataset_page(node: &Node, language: &str) -> String {
    get_page(node, &format!("/dataset/{}?lang={language}", dataset_id(node).await)).await
}

async fn shared_file_names(node: &Node) -> Vec<String> {
    dataset_view(node).await.files.into_iter().map(|file| file.name).collect()
}

/// Returns the number of editions of the dataset's first file.
async fn edition_count(node: &Node) -> usize {
    dataset_view(node).await.files[0].editions.len()
}

/// Returns the outline of the table in the dataset's first file.
async fn shared_table(node: &Node) -> TableOutline {
    let files = dataset_view(node).await.files;
    let links = listed_links(node).await;
    let file = files.first().unwrap_or_else(|| panic!("nothing is shared: {links:?}"));
    file.editions[0].tables[0].clone()
}

/// Uploads a file to the dataset. Options may follow its name.
async fn upload_by_hand(node: &Node, name: &str, content: &str) {
    put_csv(node, &dataset_id(node).await, name, content).await;
}

fn publication_count(node: &Node) -> u64 {
    node.world().commands
}

/// Makes a path respond with this status line and header, and no body.
fn serve_head(site: &Site, path: &str, status: &str, header: &str) {
    site.raw(path, format!("HTTP/1.1 {status}\r\n{header}\r\nConnection: close\r\n\r\n"), false);
}

/// Makes a path close the connection without a response.
fn serve_no_response(site: &Site, path: &str) {
    site.raw(path, "", false);
}

fn serve_body_that_never_arrives(site: &Site, path: &str) {
    site.raw(path, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
}

async fn assert_first_fetch_is_shared_as_the_links_copy(node: &Node, site: &Site) {
    let name = "127.0.0.1_prover.csv";
    assert_eq!(shared_file_names(node).await, [name]);
    assert_eq!(shared_table(node).await.first_rows, [["Åviken", "15"]]);

    let page = dataset_page(node, "sv").await;
    assert_contains_all(&page, &["Organisationen läste den här adressen", "<h3>prover.csv</h3>"]);
    let catalogue = get(node, "/datasets/dcat").await.text();
    assert!(!catalogue.contains(name), "harvesters have that distribution already: {catalogue}");

    let link = link_ending_with(node, "/prover.csv").await;
    assert_eq!(link.state, LinkState::Shared);
    assert_eq!(link.file_name.as_deref(), Some(name));
    let second_import = publish_links_to(node, site, &["/prover.csv"]).await;
    assert_eq!(second_import.unread_links, 0);
}

async fn assert_unchanged_file_is_not_signed_again(node: &Node, site: &Site) {
    let publications_before = publication_count(node);

    check_links(node, day(1)).await;

    assert_eq!(site.asked("/prover.csv"), 2);
    assert_eq!(publication_count(node), publications_before);
}

async fn assert_changing_file_gets_one_edition_a_day(
    node: &Node,
    site: &Site,
    reader: &LinkReader,
) {
    for (hour, expected_editions) in [(0, 2), (1, 2), (25, 3)] {
        let time = day(2).after(HOUR * hour);
        site.serve("/prover.csv", CSV, format!("{ONE_SAMPLE}Alsjön;{hour}\n"));

        // Turning fetching on again makes the link due at once.
        reader.links().turn(true, time).unwrap();
        check_links_with(reader, time).await;

        assert_eq!(edition_count(node).await, expected_editions, "hour {hour}");
    }
}

async fn assert_file_of_removed_link_goes_to_trash(node: &Node, reader: &LinkReader) {
    let view = dataset_view(node).await;
    let mut list_at_other_node = Editions { dataset: view.summary.id, files: view.files };

    publish_links(node, &[]).await;
    check_links_with(reader, day(4)).await;

    assert!(shared_file_names(node).await.is_empty());
    assert!(reader.links().list().links.is_empty());
    assert_eq!(node.files_in("files"), 0);
    assert_eq!(node.publisher.trash().unwrap().files[0].editions.len(), 3);

    node.index.reader().removals().of(&node.own).unwrap().strip(&mut list_at_other_node);
    assert_eq!(list_at_other_node.files, [], "it also stops at nodes that get no new records");
}

#[tokio::test]
async fn a_linked_file_is_shared_from_when_fetching_is_on_until_its_link_is_removed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", CSV, ONE_SAMPLE);

    let import = publish_links_to(&node, &site, &["/prover.csv"]).await;
    check_links(&node, day(0)).await;
    assert_eq!(import.unread_links, 1);
    assert_eq!(site.asked("/prover.csv"), 0, "fetching is off by default");

    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;
    assert_first_fetch_is_shared_as_the_links_copy(&node, &site).await;
    assert_unchanged_file_is_not_signed_again(&node, &site).await;

    let reader = restarted_link_reader(&node);
    assert_changing_file_gets_one_edition_a_day(&node, &site, &reader).await;
    assert_file_of_removed_link_goes_to_trash(&node, &reader).await;
}

#[tokio::test]
async fn a_forbidden_or_broken_link_does_not_hold_up_the_others_of_its_host() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/robots.txt", "text/plain", "User-agent: *\nDisallow: /closed");
    site.serve("/closed.csv", CSV, ONE_SAMPLE);
    serve_head(&site, "/moved.csv", "302 Found", "Location: /closed.csv\r\nContent-Length: 0");
    site.serve("/open.csv", CSV, ONE_SAMPLE);
    serve_head(&site, "/packed.csv", "200 OK", "Content-Encoding: br\r\nContent-Length: 0");
    serve_no_response(&site, "/silent.csv");
    let expected_states = [
        ("/closed.csv", LinkState::Refused),
        ("/moved.csv", LinkState::Refused),
        ("/open.csv", LinkState::Shared),
        ("/packed.csv", LinkState::Failing),
        ("/silent.csv", LinkState::Failing),
    ];

    publish_links_to(&node, &site, &expected_states.map(|(path, _)| path)).await;
    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;

    for (path, state) in expected_states {
        let link = link_ending_with(&node, path).await;
        assert_eq!(link.state, state, "{link:?}");
    }
    assert_eq!(site.asked("/closed.csv"), 0, "robots.txt forbids it");
}

#[tokio::test]
async fn a_link_is_not_broken_because_robots_txt_gives_no_response() {
    let node = empty_node();
    let site = Site::start();
    serve_no_response(&site, "/robots.txt");
    site.serve("/a.csv", CSV, ONE_SAMPLE);
    site.serve("/b.csv", CSV, ONE_SAMPLE);
    publish_links_to(&node, &site, &["/a.csv", "/b.csv"]).await;

    // Four days of failures would otherwise make the links broken.
    turn_fetching_on(&node).await;
    for number in 0..4 {
        check_links(&node, day(number)).await;
    }

    assert_eq!(link_states(&node).await, [LinkState::Refused; 2]);
    assert_eq!(site.asked("/robots.txt"), 4);
    assert_eq!(site.asked("/a.csv"), 0);
}

async fn assert_removed_copy_returns_only_when_fetching_is_turned_on(node: &Node, site: &Site) {
    let path = format!("/api/v1/datasets/{}/files?name=127.0.0.1_a.csv", dataset_id(node).await);
    let removal = request_as_operator(node, "DELETE", &path).await;
    assert_eq!(removal.status, 204);

    site.serve("/a.csv", CSV, ONE_SAMPLE.replace("15", "17"));
    check_links(node, day(1)).await;
    assert_eq!(shared_file_names(node).await.len(), 2);

    turn_fetching_on(node).await;
    check_links(node, day(1)).await;
    assert_eq!(shared_file_names(node).await.len(), 3);
}

#[tokio::test]
async fn link_fetching_never_replaces_or_removes_an_uploaded_file() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/a.csv", CSV, ONE_SAMPLE);
    site.serve("/b.csv", CSV, ONE_SAMPLE.replace("15", "16"));
    publish_links_to(&node, &site, &["/a.csv", "/b.csv"]).await;
    // The first upload has the name that the copy of `/b.csv` would get.
    upload_by_hand(&node, "127.0.0.1_b.csv", "a;b\n1;2\n").await;
    upload_by_hand(&node, "egen.csv", "a;b\n1;3\n").await;

    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;
    assert_eq!(shared_file_names(&node).await, ["127.0.0.1_b.csv", "egen.csv", "127.0.0.1_a.csv"]);
    assert_eq!(shared_table(&node).await.first_rows, [["1", "2"]]);
    assert_eq!(listed_links(&node).await[0].state, LinkState::ByHand);

    assert_removed_copy_returns_only_when_fetching_is_turned_on(&node, &site).await;

    turn_fetching_off(&node).await;
    check_links(&node, day(1)).await;
    assert_eq!(shared_file_names(&node).await, ["127.0.0.1_b.csv", "egen.csv"]);
    assert!(listed_links(&node).await.is_empty());
}

#[tokio::test]
async fn a_file_that_cannot_be_shared_is_reported_only_to_its_publisher() {
    let node = impatient_node();
    let site = Site::start();
    let over_the_limit = format!("Content-Length: {}", (1_u64 << 30) + 1);
    site.serve("/sida", JSON, "<!DOCTYPE html>\n<title>Bad</title>");
    site.serve("/personer.csv", CSV, "Namn;Nummer\nAnna Ek;19121212-1212\n");
    serve_head(&site, "/stor.csv", "200 OK", &over_the_limit);
    serve_body_that_never_arrives(&site, "/seg.csv");
    let private_address = "http://10.0.0.7/inre.csv";
    let expected_states = [
        (site.address("/sida"), LinkState::Page),
        (site.address("/personer.csv"), LinkState::Sensitive),
        (site.address("/stor.csv"), LinkState::TooLarge),
        (site.address("/borta.csv"), LinkState::Failing),
        (site.address("/seg.csv"), LinkState::Failing),
        (private_address.to_owned(), LinkState::Refused),
        ("https://kartor.example/wms?service=WMS".to_owned(), LinkState::Service),
    ];

    publish_links(&node, &expected_states.clone().map(|(address, _)| address)).await;
    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;
    // A host that stalls is left alone for a while, so its other links need a second round.
    check_links(&node, day(0).after(HOUR)).await;

    for (address, state) in expected_states {
        let link = link_ending_with(&node, &address).await;
        assert_eq!(link.state, state, "{link:?}");
    }
    let refusal = link_ending_with(&node, private_address).await.reason.unwrap();
    assert_contains_all(&refusal, &["`link_networks`"]);
    assert!(shared_file_names(&node).await.is_empty());
    assert_eq!(node.files_in("files"), 0, "nothing is left of what was not shared");
    let list_without_token = get(&node, "/api/v1/links").await;
    assert_eq!(list_without_token.status, 401);
}

/// Returns the agency's score for working access URLs.
async fn link_quality(node: &Node) -> IndicatorShare {
    let path = format!("/api/v1/quality?agency={}", node.own);
    let report: QualityReport = get(node, &path).await.json();
    report.indicators.into_iter().find(|indicator| indicator.name == "access_url_status").unwrap()
}

/// Returns the time of the first failure of each link that is gone.
async fn first_failures_of_gone_links(node: &Node) -> Vec<Timestamp> {
    let gone: LinkList = request_as_operator(node, "GET", "/api/v1/links?gone=true").await.json();
    gone.links.iter().map(|link| link.failing_since.unwrap()).collect()
}

async fn assert_federations_quality_has_no_link_checks(node: &Node) {
    let report: QualityReport = get(node, "/api/v1/quality").await.json();
    for indicator in report.indicators.iter().filter(|it| it.name.ends_with("_status")) {
        assert!(!indicator.checked, "{}", indicator.name);
    }
}

#[tokio::test]
async fn a_failing_link_lowers_its_agencys_quality_from_the_third_day() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", CSV, ONE_SAMPLE);
    let never_tested = "ftp://a.example/x.csv".to_owned();
    publish_links(&node, &[site.address("/prover.csv"), site.address("/borta.csv"), never_tested])
        .await;

    let before_checks = link_quality(&node).await;
    assert!(!before_checks.checked);
    assert_eq!(before_checks.met, 3);
    assert_eq!(before_checks.total, 3);

    // `/borta.csv` counts as untested until it is gone.
    turn_fetching_on(&node).await;
    for (number, untested, gone) in [(0, 2, 0), (1, 2, 0), (2, 1, 1), (3, 1, 1)] {
        check_links(&node, day(number)).await;
        let quality = link_quality(&node).await;
        assert!(quality.checked, "day {number}");
        assert_eq!(quality.met, 1, "day {number}");
        assert_eq!(quality.untested, untested, "day {number}");
        assert_eq!(first_failures_of_gone_links(&node).await, vec![day(0); gone], "day {number}");
    }
    assert_federations_quality_has_no_link_checks(&node).await;

    site.serve("/borta.csv", CSV, ONE_SAMPLE);
    check_links(&node, day(6)).await;
    assert_eq!(listed_links(&node).await[0].state, LinkState::Shared);
    assert_eq!(link_quality(&node).await.met, 2);
}

/// Returns a table that takes over 100,000 bytes to store. Another factor gives other values.
fn table_of_multiples(factor: u32) -> String {
    let rows = (0..4_000).map(|n| format!("{n};{}\n", n * factor));
    format!("a;b\n{}", rows.collect::<String>())
}

#[tokio::test]
async fn files_stay_within_their_room() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/a.csv", CSV, table_of_multiples(3));
    site.serve("/b.csv", CSV, table_of_multiples(7));
    publish_links_to(&node, &site, &["/a.csv", "/b.csv"]).await;
    let least_bytes_per_file = 100_000;
    let room_bytes = 150_000;

    let reader = node.links_again(room_bytes);
    reader.links().turn(true, day(0)).unwrap();
    check_links_with(&reader, day(0)).await;

    let list = reader.links().list();
    let states: Vec<LinkState> = list.links.iter().map(|link| link.state).collect();
    assert_eq!(states, [LinkState::NoRoom, LinkState::Shared], "{list:#?}");
    assert!((least_bytes_per_file..room_bytes).contains(&list.bytes), "{}", list.bytes);
    assert_eq!(shared_file_names(&node).await.len(), 1);
}
