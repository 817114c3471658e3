//! CKAN's searches by date, area, resource and tag, and the check of every action's parameters.

use serde_json::{Value, json};

use super::ckan::{ckan_result, item_count, post_json, url_encode};
use super::combined::field_of_each;
use super::file_distributions::publish_dataset;
use super::fixture::{Node, node_with_catalogues};
use super::get;
use super::requests::put_csv;

/// Publishes a dataset that is tagged `karta`, with an issue date and an area, and returns its id.
async fn publish_map(node: &Node, title: &str, issued: &str, area: &str) -> String {
    let properties = format!(
        "dct:issued \"{issued}\" ; dcat:keyword \"karta\" ; dct:spatial [ dcat:bbox \"{area}\" ]"
    );
    publish_dataset(node, title, &properties).await
}

/// Publishes a dataset that is tagged `karta`, without a date or an area, and returns its id.
async fn publish_bare_map(node: &Node, title: &str) -> String {
    publish_dataset(node, title, "dcat:keyword \"karta\"").await
}

const NORTHERN_SQUARE: &str = "POLYGON((19 63, 21 63, 21 65, 19 65, 19 63))";
const SOUTHERN_POINT: &str = "POINT(13 55.5)";

/// Returns a node with three maps, and the id of the one without a date.
async fn node_with_maps() -> (Node, String) {
    let node = node_with_catalogues();
    publish_map(&node, "norr", "2020-03-01", NORTHERN_SQUARE).await;
    publish_map(&node, "syd", "2024-02-29", SOUTHERN_POINT).await;
    let id = publish_bare_map(&node, "utan").await;
    (node, id)
}

async fn map_titles(node: &Node, query: &str) -> Vec<String> {
    let found = ckan_result(node, &format!("package_search?fq=tags:karta&{query}")).await;
    assert_eq!(found["count"], item_count(&found["results"]));
    field_of_each(&found["results"], "title")
}

#[tokio::test]
async fn packages_are_sorted_and_filtered_by_their_creation() {
    let node = node_with_catalogues();
    publish_map(&node, "norr", "2020-03-01", NORTHERN_SQUARE).await;
    publish_map(&node, "syd", "2024-02-29", SOUTHERN_POINT).await;
    // An undated map counts as created at its signing, 2026-01-01T08:00:00Z, despite a later upload.
    let undated = publish_bare_map(&node, "utan").await;
    put_csv(&node, &undated, "a.csv", "Plats;Halt\nNorr;1\n").await;

    let newest_first = map_titles(&node, "sort=metadata_created+desc").await;
    assert_eq!(newest_first, ["utan", "syd", "norr"]);
    let oldest_first = map_titles(&node, "sort=score+desc,metadata_created+asc").await;
    assert_eq!(oldest_first, ["norr", "syd", "utan"]);

    for (range, expected) in [
        ("[* TO *]", vec!["norr", "syd", "utan"]),
        ("[2020-03-31T00:00:00Z/MONTH TO 2025-01-01T00:00:00Z]", vec!["norr", "syd"]),
        ("{2020-03-01T00:00:00Z TO 2024-03-31T00:00:00Z-1MONTH]", vec!["syd"]),
        ("[2026-01-01T08:00:00Z TO 2026-01-01T08:00:00Z]", vec!["utan"]),
        ("[NOW/DAY+1YEAR TO *]", vec![]),
    ] {
        let filter = url_encode(&format!("type:dataset AND metadata_created:{range}"));
        let titles = map_titles(&node, &format!("sort=name+asc&fq={filter}")).await;
        assert_eq!(titles, expected, "{range}");
    }

    let last_century = url_encode("metadata_modified:[NOW-100YEARS/YEAR TO NOW+1MONTH]");
    assert_eq!(map_titles(&node, &format!("fq={last_century}")).await.len(), 3);
}

#[tokio::test]
async fn a_bounding_box_finds_the_packages_that_it_intersects() {
    // "norr" covers 19–21 °E and 63–65 °N, and "syd" is a point at 13 °E, 55.5 °N.
    let (node, _) = node_with_maps().await;

    for (west_south_east_north, expected) in [
        ("10,55,25,70", vec!["norr", "syd"]),
        ("20,64,20.1,64.1", vec!["norr"]),
        ("21,65,30,70", vec!["norr"]),
        ("12,55,14,56", vec!["syd"]),
        ("12,63,14,65", vec![]),
        // Longitudes wrap around, so 372 is 12.
        ("372,55,374,56", vec!["syd"]),
        // This box crosses the antimeridian.
        ("170,-90,15,90", vec!["syd"]),
        ("-400,-90,400,90", vec!["norr", "syd"]),
    ] {
        let query = format!("sort=name+asc&ext_bbox={west_south_east_north}");
        assert_eq!(map_titles(&node, &query).await, expected, "{query}");
    }

    let around_syd = json!({ "extras": { "ext_bbox": [12, 55, 14, 56] }, "facet.field": ["tags"] });
    let found: Value = post_json(&node, "/api/action/package_search", &around_syd).await.json();
    assert_eq!(found["result"]["facets"]["tags"], json!({ "karta": 1 }));
}

#[tokio::test]
async fn resources_are_found_by_parts_of_their_fields() {
    let (node, dataset) = node_with_maps().await;
    for name in ["kartblad-b.csv", "kartblad-c.csv", "kartblad-a.csv"] {
        put_csv(&node, &dataset, name, "Plats;Halt\nNorr;1\n").await;
    }
    let search = "resource_search?query=url:KARTBLAD&query=format:cs";

    let all = ckan_result(&node, search).await;
    assert_eq!(all["count"], 3);
    assert_eq!(all["results"][0]["datastore_active"], true);

    let second = ckan_result(&node, &format!("{search}&offset=1&limit=1")).await;
    assert_eq!(second["count"], 3);
    assert_eq!(second["results"], json!([all["results"][1]]));

    let last_by_url = ckan_result(&node, &format!("{search}&order_by=url&offset=2")).await;
    let urls = field_of_each(&last_by_url["results"], "url");
    assert_eq!(urls.len(), 1);
    assert!(urls[0].ends_with("-c.csv"), "{urls:?}");

    let unmatched = ckan_result(&node, &format!("{search}&query=name:saknas")).await;
    assert_eq!(unmatched, json!({ "count": 0, "results": [] }));

    // The fixture's distribution "Timvärden" has this size.
    let by_size = ckan_result(&node, "resource_search?query=size:1234567").await;
    assert_eq!(field_of_each(&by_size["results"], "name"), ["Timvärden"]);
}

#[tokio::test]
async fn actions_honour_their_optional_parameters() {
    let node = node_with_catalogues();

    assert_tag_actions_honour_query_and_offset(&node).await;
    assert_group_actions_honour_limit_and_sort(&node).await;
    assert_mincount_zero_lists_facets_without_hits(&node).await;
    assert_the_field_list_knows_every_field(&node).await;
}

/// The fixture's tags are "air", "luft" and "miljö".
async fn assert_tag_actions_honour_query_and_offset(node: &Node) {
    let tags = ckan_result(node, "tag_search?query=I&offset=1").await;
    assert_eq!(tags["count"], 2);
    assert_eq!(field_of_each(&tags["results"], "name"), ["miljö"]);

    assert_eq!(ckan_result(node, "tag_search?query=i&vocabulary_id=x").await["count"], 0);
    assert_eq!(ckan_result(node, "tag_autocomplete?q=i&offset=1").await, json!(["miljö"]));
}

/// Three of the fixture's datasets are in the group `envi`.
async fn assert_group_actions_honour_limit_and_sort(node: &Node) {
    for (query, count) in [("id=envi", 3), ("id=envi&limit=2", 2), ("id=econ", 0)] {
        let packages = ckan_result(node, &format!("group_package_show?{query}")).await;
        assert_eq!(field_of_each(&packages, "name").len(), count, "{query}");
    }
    assert_eq!(ckan_result(node, "group_list?sort=package_count&limit=1").await, json!(["envi"]));
    assert_eq!(ckan_result(node, "group_list?order_by=name+desc&limit=1").await, json!(["tran"]));
    assert_eq!(ckan_result(node, "organization_list?type=school").await, json!([]));

    let group = ckan_result(node, "group_show?id=envi&include_dataset_count=false").await;
    assert_eq!(group.get("package_count"), None);
    assert_eq!(group["extras"], json!([]));
}

async fn assert_mincount_zero_lists_facets_without_hits(node: &Node) {
    let search = "package_search?q=badplatser&facet.field=tags&facet.mincount=0";
    let found = ckan_result(node, search).await;
    assert_eq!(found["facets"]["tags"], json!({ "air": 0, "luft": 0, "miljö": 0 }));
}

async fn assert_the_field_list_knows_every_field(node: &Node) {
    let whole = ckan_result(node, "package_search?q=luftkvalitet").await;
    let fields: Vec<String> = whole["results"][0].as_object().unwrap().keys().cloned().collect();

    let search = format!("package_search?q=luftkvalitet&fl={}", fields.join(","));
    assert_eq!(ckan_result(node, &search).await["results"], whole["results"]);
}

#[tokio::test]
async fn a_parameter_is_honoured_or_rejected() {
    let node = node_with_catalogues();

    assert_unsupported_parameters_are_rejected(&node).await;
    assert_the_usual_parameters_of_clients_change_nothing(&node).await;
    assert_query_string_and_body_are_merged_unless_they_conflict(&node).await;
}

async fn assert_unsupported_parameters_are_rejected(node: &Node) {
    for (path, status) in [
        ("package_list?q=luft", 409),
        ("organization_list?all_fields=true&include_datasets=true", 409),
        ("group_list?sort=colour", 409),
        ("group_show?id=envi&include_tracking=true", 409),
        ("current_package_list_with_resources?page=2&offset=1", 409),
        ("tag_list?vocabulary_id=genre", 404),
        ("resource_search", 409),
        ("resource_search?query=csv", 409),
        ("resource_search?query=colour:red", 409),
        ("resource_search?query=format:csv&order_by=colour", 409),
        ("package_search?ext_startdate=2026-01-01", 400),
        ("package_search?ext_bbox=1,2,3", 400),
        ("package_search?ext_bbox=600000,6500000,700000,6600000", 400),
        ("package_search?extras=x", 400),
        ("package_search?fl=id,colour", 400),
        ("package_search?fq=-metadata_created:NOW", 400),
    ] {
        let answer = get(node, &format!("/api/3/action/{path}")).await;
        assert_eq!(answer.status, status, "{path}: {}", answer.text());
        assert_eq!(answer.json::<Value>()["success"], false, "{path}");
    }
}

/// These parameters are sent by ckanapi and jQuery.
async fn assert_the_usual_parameters_of_clients_change_nothing(node: &Node) {
    let usual = "include_private=True&include_drafts=False&include_datasets=False&\
                 include_password_hash=True&include_users=False&_=17&unset=";
    for action in ["package_list?", "package_search?", "group_list?", "group_show?id=envi&"] {
        let plain = ckan_result(node, action).await;
        assert_eq!(ckan_result(node, &format!("{action}{usual}")).await, plain, "{action}");
    }
}

async fn assert_query_string_and_body_are_merged_unless_they_conflict(node: &Node) {
    let path = "/api/action/package_search?rows=1";

    let merged: Value = post_json(node, path, &json!({ "q": "luft" })).await.json();
    assert_eq!(merged["result"]["count"], 2);
    assert_eq!(item_count(&merged["result"]["results"]), 1);

    let conflicting = post_json(node, path, &json!({ "rows": 2 })).await;
    assert_eq!(conflicting.status, 400);
}
