//! Links to PxWeb servers: their routes, limits and languages, and the closing of version 1.

use core::pin::Pin;

use super::*;
use crate::http::pxweb::{PxWeb, TABLE as VERSION_1_PATH, TABLE_2 as VERSION_2_PATH};

/// The mock table has four regions and two sexes.
const CELLS_PER_YEAR: u64 = 4 * 2;

/// The index of the table's column for the year.
const YEAR_COLUMN: usize = 2;

/// The settings of a mock PxWeb server, whose table begins in the year 2000.
struct Statistics {
    years: usize,
    cells_per_request: usize,
}

impl Statistics {
    fn serve(self) -> PxWeb {
        PxWeb::start(self.years, self.cells_per_request)
    }
}

fn serve_small_table() -> PxWeb {
    Statistics { years: 3, cells_per_request: 1_000 }.serve()
}

/// Returns the number of requests for the table's data.
fn data_requests(server: &PxWeb) -> usize {
    server.questions().len()
}

/// Publishes a link to a path on the server, and checks it on day 0.
fn node_with_checked_link(
    server: &PxWeb,
    path: &str,
) -> Pin<Box<impl Future<Output = Node> + use<>>> {
    let address = format!("{}{path}", server.url);
    Box::pin(async move {
        let node = empty_node();
        publish_links(&node, &[address]).await;
        turn_fetching_on(&node).await;
        check_links(&node, day(0)).await;
        node
    })
}

/// Returns the first link to a PxWeb server that has closed version 1, or null.
async fn closed_link(node: &Node) -> Value {
    let list: Value = request_as_operator(node, "GET", "/api/v1/links").await.json();
    list["closed_pxweb_links"][0].clone()
}

/// Returns the state of the health check for links, if there is one.
async fn link_health(node: &Node) -> Option<Value> {
    let report: Value = request_as_operator(node, "GET", "/api/v1/health").await.json();
    let check = report["checks"].as_array().unwrap().iter().find(|it| it["part"] == "links");
    check.map(|check| check["state"].clone())
}

#[tokio::test]
async fn a_table_is_read_from_a_server_of_version_2() {
    let server = Statistics { years: 500, cells_per_request: 1_000 }.serve();

    let node = node_with_checked_link(&server, &format!("{VERSION_2_PATH}?lang=sv")).await;

    assert_eq!(shared_file_names(&node).await, ["127.0.0.1_TAB1.px"]);
    let table = shared_table(&node).await;
    assert_eq!(table.rows, 500 * CELLS_PER_YEAR);
    assert_eq!(table.columns.len(), 4);
    assert_eq!(table.columns[YEAR_COLUMN].description, "Tid: 2000–2499, alla 500");
    let example_request = format!("{}{VERSION_2_PATH}/data?outputFormat=csv", server.url);
    assert_contains_all(&dataset_page(&node, "sv").await, &[&example_request]);
}

async fn assert_pages_declare_the_newest_8_years_as_a_part(node: &Node) {
    let dataset = dataset_page(node, "sv").await;
    let table = get_page(node, &format!("/dataset/{}/table?lang=sv", dataset_id(node).await)).await;
    for page in [&dataset, &table] {
        assert_contains_all(page, &["En del av tabellen", "år (de senaste 8 av 500)"]);
    }

    let example_query = r#"{"code": "Tid", "selection": {"filter": "item", "values": ["2499"]}}"#;
    assert_contains_all(&dataset, &[&example_query.replace('"', "&quot;")]);
}

async fn assert_unchanged_table_is_fetched_weekly_and_not_signed(node: &Node, server: &PxWeb) {
    let publications_before = publication_count(node);

    check_links(node, day(1)).await;
    assert_eq!(data_requests(server), 1);

    check_links(node, day(8)).await;
    assert_eq!(data_requests(server), 2);
    assert_eq!(publication_count(node), publications_before);
}

async fn assert_rate_limit_only_delays_a_new_year(node: &Node, server: &PxWeb) {
    server.next_year();

    // The server accepts only one more request.
    server.set_patience(1);
    check_links(node, day(10)).await;
    assert_eq!(link_states(node).await, [LinkState::Shared]);

    server.set_patience(100);
    check_links(node, day(10).after(HOUR * 2)).await;
    let table = shared_table(node).await;
    assert_eq!(table.columns[YEAR_COLUMN].description, "Tid: 2493–2500, de senaste 8 av 501");
}

#[tokio::test]
async fn only_the_newest_years_are_read_if_the_whole_table_takes_too_many_requests() {
    let server = Statistics { years: 500, cells_per_request: 64 }.serve();

    let node = node_with_checked_link(&server, VERSION_1_PATH).await;

    assert_eq!(data_requests(&server), 1, "{:?}", listed_links(&node).await);
    assert_eq!(shared_file_names(&node).await, ["127.0.0.1_Folkmangd.px"]);
    let table = shared_table(&node).await;
    assert_eq!(table.rows, 64);
    assert_eq!(table.columns.len(), 4);
    assert_eq!(table.columns[YEAR_COLUMN].description, "Tid: 2492–2499, de senaste 8 av 500");

    assert_pages_declare_the_newest_8_years_as_a_part(&node).await;
    assert_unchanged_table_is_fetched_weekly_and_not_signed(&node, &server).await;
    assert_rate_limit_only_delays_a_new_year(&node, &server).await;
}

#[tokio::test]
async fn version_1_is_read_under_any_application_name_or_route() {
    let paths =
        ["/Halsodata/api/v1/sv/A_Data/halsa.px", "/api/v1/sv/stat/RV021", "/egen/rutt/halsa.px"];

    for path in paths {
        let server = Statistics { years: 3, cells_per_request: 1_000 }.serve();
        let node = node_with_checked_link(&server, path).await;

        let table = shared_table(&node).await;
        assert_eq!(table.rows, 3 * CELLS_PER_YEAR, "{path}");
        assert_eq!(table.columns[YEAR_COLUMN].name, "år", "{path}");
    }
}

#[tokio::test]
async fn a_description_or_a_folder_is_never_shared() {
    let node = empty_node();
    let site = Site::start();
    let variables = json!([{ "code": "a", "text": "a", "values": ["1"], "valueTexts": ["1"] }]);
    site.serve("/kopia.json", JSON, json!({ "title": "t", "variables": variables }).to_string());
    let description = site.address("/kopia.json");
    let folder = format!("{}/api/v1/sv/db/BE/", serve_small_table().url);

    publish_links(&node, &[description, folder]).await;
    turn_fetching_on(&node).await;
    check_links(&node, day(0)).await;

    assert!(shared_file_names(&node).await.is_empty());
    let reason_for_description = link_ending_with(&node, ".json").await.reason.unwrap();
    assert_contains_all(&reason_for_description, &["only the description"]);
    let reason_for_folder = link_ending_with(&node, "/BE/").await.reason.unwrap();
    assert_contains_all(&reason_for_folder, &["is a folder"]);
    assert_eq!(closed_link(&node).await, Value::Null);
}

#[tokio::test]
async fn the_cell_limit_comes_from_the_servers_configuration() {
    for path in [VERSION_1_PATH, VERSION_2_PATH] {
        let server = Statistics { years: 500, cells_per_request: 2_400 }.serve();

        let node = node_with_checked_link(&server, path).await;

        assert_eq!(shared_table(&node).await.rows, 500 * CELLS_PER_YEAR, "{path}");
        assert_eq!(data_requests(&server), 2, "{path}");
    }
}

#[tokio::test]
async fn without_a_configuration_a_refusal_lowers_the_cell_limit_to_1000() {
    for path in [VERSION_1_PATH, VERSION_2_PATH] {
        let server = Statistics { years: 500, cells_per_request: 2_400 }.serve();
        server.with(|state| state.has_config = false);

        let node = node_with_checked_link(&server, path).await;

        assert_eq!(shared_table(&node).await.rows, 1_000, "{path}");
        assert_eq!(data_requests(&server), 2, "{path}");
    }
}

async fn download_rows(node: &Node) -> String {
    get_page(node, &format!("/api/v1/datasets/{}/rows?_format=csv", dataset_id(node).await)).await
}

#[tokio::test]
async fn a_table_that_takes_several_requests_has_the_same_rows() {
    for path in [VERSION_1_PATH, VERSION_2_PATH, "/api/v1/en/db/people.px"] {
        let generous_server = Statistics { years: 9, cells_per_request: 1_000 }.serve();
        let strict_server = Statistics { years: 9, cells_per_request: 12 }.serve();

        let read_at_once = node_with_checked_link(&generous_server, path).await;
        let read_in_parts = node_with_checked_link(&strict_server, path).await;

        assert_eq!(data_requests(&generous_server), 1, "{path}");
        assert_eq!(data_requests(&strict_server), 6, "{path}");
        assert_eq!(shared_table(&read_at_once).await.rows, 9 * CELLS_PER_YEAR, "{path}");
        assert_eq!(shared_table(&read_in_parts).await.rows, 9 * CELLS_PER_YEAR, "{path}");
        assert_eq!(
            download_rows(&read_at_once).await,
            download_rows(&read_in_parts).await,
            "{path}"
        );
    }
}

#[tokio::test]
async fn the_rate_limit_spans_all_tables_of_a_server() {
    let node = empty_node();
    let server = serve_small_table();
    server.with(|state| state.calls_per_second = 20);
    let two_tables = ["a", "b"].map(|name| format!("{}/api/v1/sv/db/{name}.px", server.url));
    publish_links(&node, &two_tables).await;
    turn_fetching_on(&node).await;

    // The first table takes three requests, at 50 ms each, so the second waits for 150 ms.
    for (millis, tables_fetched) in [(0, 1), (149, 1), (150, 2)] {
        check_links(&node, day(0).after(Duration::from_millis(millis))).await;
        assert_eq!(data_requests(&server), tables_fetched, "after {millis} ms");
    }

    let requests = server.with(|state| state.requests.clone());
    let config_requests = requests.iter().filter(|target| target.ends_with("?config")).count();
    assert_eq!(config_requests, 1, "{requests:?}");
}

#[tokio::test]
async fn a_part_of_an_english_table_is_declared_in_english() {
    let cells_in_8_years = 64;
    let server = Statistics { years: 500, cells_per_request: cells_in_8_years }.serve();

    let node = node_with_checked_link(&server, "/api/v1/en/db/people.px").await;

    let year = shared_table(&node).await.columns.remove(YEAR_COLUMN);
    assert_eq!(year.name, "year");
    assert_eq!(year.description, "Tid: 2492–2499, the newest 8 of 500");
    assert_contains_all(&dataset_page(&node, "en").await, &["year (the newest 8 of 500)"]);
}

#[tokio::test]
async fn a_variable_whose_values_are_omitted_from_the_metadata_is_read() {
    // The whole table has 30 regions, 2 sexes and 3 years, which makes 180 rows.
    for (cells_per_request, expected_rows, expected_description) in [
        (1_000, 180, "Region: alla 30"),
        (40, 180, "Region: alla 30"),
        (20, 20, "Region: de första 10 av fler än 10"),
    ] {
        let server = Statistics { years: 3, cells_per_request }.serve();
        server.with(|state| {
            state.regions = (0..30).map(|region| format!("R{region}")).collect();
            // The metadata omits the values of a variable that has more than this.
            state.values_max = 10;
        });

        let node = node_with_checked_link(&server, VERSION_1_PATH).await;

        let table = shared_table(&node).await;
        assert_eq!(table.rows, expected_rows);
        assert_eq!(table.columns[0].description, expected_description);
    }
}

fn close_version_1(server: &PxWeb, status: u16, body: &'static str) {
    server.with(|state| state.closed = Some((status, body)));
}

fn reopen_version_1(server: &PxWeb) {
    server.with(|state| state.closed = None);
}

fn version_2_url(server: &PxWeb) -> String {
    format!("{}{VERSION_2_PATH}?lang=sv", server.url)
}

async fn assert_no_closure_is_reported(node: &Node) {
    assert_eq!(closed_link(node).await, Value::Null);
    assert_eq!(link_health(node).await, None);
}

#[tokio::test]
async fn a_verified_version_2_url_is_offered_while_version_1_is_closed() {
    // Without `TABLEID`, the table is found by a search for its matrix.
    let cases = [(true, 404, ""), (false, 410, ""), (true, 200, "<!DOCTYPE html><p>Closed")];
    for (has_table_id, closed_status, closed_body) in cases {
        let server = serve_small_table();
        server.with(|state| state.has_table_id = has_table_id);
        let node = node_with_checked_link(&server, VERSION_1_PATH).await;
        let files_before = dataset_view(&node).await.files;
        assert_no_closure_is_reported(&node).await;

        close_version_1(&server, closed_status, closed_body);
        for number in 1..=3 {
            check_links(&node, day(number)).await;
            let link = closed_link(&node).await;
            assert_eq!(link["successor"], version_2_url(&server), "{closed_status}");
            assert_eq!(link["is_verified"], true, "{closed_status}");
        }
        assert_eq!(link_states(&node).await, [LinkState::Gone]);
        assert_eq!(link_health(&node).await, Some(json!("warning")));
        assert_eq!(dataset_view(&node).await.files, files_before, "the last edition stays");
        assert_eq!(restarted_link_reader(&node).links().closed().len(), 1);

        reopen_version_1(&server);
        check_links(&node, day(6)).await;
        assert_eq!(link_states(&node).await, [LinkState::Shared]);
        assert_no_closure_is_reported(&node).await;
    }
}

#[tokio::test]
async fn no_successor_is_offered_if_version_2_is_missing_or_has_other_contents() {
    for has_version_2 in [true, false] {
        let server = serve_small_table();
        server.with(|state| state.has_table_id = false);
        server.with(|state| state.has_version_2 = has_version_2);
        let node = node_with_checked_link(&server, VERSION_1_PATH).await;

        close_version_1(&server, 404, "");
        server.with(|state| state.contents = "Döda");
        check_links(&node, day(1)).await;

        let link = closed_link(&node).await;
        assert_eq!(link["address"], format!("{}{VERSION_1_PATH}", server.url));
        assert_eq!(link.get("successor"), None);
        assert_eq!(link_health(&node).await, None);
    }
}

#[tokio::test]
async fn a_table_that_was_never_read_is_offered_as_unverified() {
    let server = serve_small_table();
    close_version_1(&server, 404, "");

    let node = node_with_checked_link(&server, "/Stat/api/v1/sv/db/TAB1.px").await;

    let link = closed_link(&node).await;
    assert_eq!(link["successor"], version_2_url(&server));
    assert_eq!(link["is_verified"], false);
}
