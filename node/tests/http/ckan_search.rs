//! CKAN's searches by date, area, resource and tag, and the check of every action's parameters.

use serde_json::{Value, json};

use super::ckan::{ckan_result, post_json, url_encode};
use super::file_distributions::{publish_dataset, upload_file};
use super::fixture::{Node, node_with_catalogues};
use super::get;

/// Returns a node with three datasets that are tagged `karta`, and the id of the one without a date.
async fn maps() -> (Node, String) {
    let node = node_with_catalogues();
    let place = |wkt: &str| format!("dcat:keyword \"karta\" ; dct:spatial [ dcat:bbox \"{wkt}\" ]");
    let north = place("POLYGON((19 63, 21 63, 21 65, 19 65, 19 63))");
    publish_dataset(&node, "norr", &format!("dct:issued \"2020-03-01\" ; {north}")).await;
    publish_dataset(
        &node,
        "syd",
        &format!("dct:issued \"2024-02-29\" ; {}", place("POINT(13 55.5)")),
    )
    .await;
    let id = publish_dataset(&node, "utan", "dcat:keyword \"karta\"").await;
    (node, id)
}

fn column(rows: &Value, field: &str) -> Vec<String> {
    rows.as_array().unwrap().iter().map(|row| row[field].as_str().unwrap().to_owned()).collect()
}

async fn titles(node: &Node, query: &str) -> Vec<String> {
    let found = ckan_result(node, &format!("package_search?fq=tags:karta&{query}")).await;
    assert_eq!(found["count"], found["results"].as_array().unwrap().len());
    column(&found["results"], "title")
}

#[tokio::test]
async fn packages_are_sorted_and_filtered_by_their_creation() {
    let (node, undated) = maps().await;
    // This moves metadata_modified only.
    upload_file(&node, &undated, "a.csv", "text/csv", "Plats;Halt\nNorr;1\n").await;
    // A dataset without a date counts as created when it was signed, at 2026-01-01T08:00:00Z.
    assert_eq!(titles(&node, "sort=metadata_created+desc").await, ["utan", "syd", "norr"]);
    let by_two = "sort=score+desc,metadata_created+asc";
    assert_eq!(titles(&node, by_two).await, ["norr", "syd", "utan"]);
    for (range, expected) in [
        ("[* TO *]", vec!["norr", "syd", "utan"]),
        ("[2020-03-31T00:00:00Z/MONTH TO 2025-01-01T00:00:00Z]", vec!["norr", "syd"]),
        ("{2020-03-01T00:00:00Z TO 2024-03-31T00:00:00Z-1MONTH]", vec!["syd"]),
        ("[2026-01-01T08:00:00Z TO 2026-01-01T08:00:00Z]", vec!["utan"]),
        ("[NOW/DAY+1YEAR TO *]", vec![]),
    ] {
        let filter = url_encode(&format!("type:dataset AND metadata_created:{range}"));
        assert_eq!(titles(&node, &format!("sort=name+asc&fq={filter}")).await, expected, "{range}");
    }
    let recent = url_encode("metadata_modified:[NOW-100YEARS/YEAR TO NOW+1MONTH]");
    assert_eq!(titles(&node, &format!("fq={recent}")).await.len(), 3);
}

#[tokio::test]
async fn a_bounding_box_finds_the_packages_that_it_intersects() {
    let (node, _) = maps().await;
    // A box is west, south, east and north.
    for (bbox, expected) in [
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
        assert_eq!(
            titles(&node, &format!("sort=name+asc&ext_bbox={bbox}")).await,
            expected,
            "{bbox}"
        );
    }
    let body = json!({ "extras": { "ext_bbox": [12, 55, 14, 56] }, "facet.field": ["tags"] });
    let found: Value = post_json(&node, "/api/action/package_search", &body).await.json();
    assert_eq!(found["result"]["facets"]["tags"], json!({ "karta": 1 }));
}

#[tokio::test]
async fn resources_are_found_by_parts_of_their_fields() {
    let (node, id) = maps().await;
    for name in ["kartblad-b.csv", "kartblad-c.csv", "kartblad-a.csv"] {
        upload_file(&node, &id, name, "text/csv", "Plats;Halt\nNorr;1\n").await;
    }
    let path = "resource_search?query=url:KARTBLAD&query=format:cs";
    let all = ckan_result(&node, path).await;
    assert_eq!((&all["count"], &all["results"][0]["datastore_active"]), (&json!(3), &json!(true)));
    let second = ckan_result(&node, &format!("{path}&offset=1&limit=1")).await;
    assert_eq!((&second["count"], &second["results"]), (&json!(3), &json!([all["results"][1]])));
    let last = ckan_result(&node, &format!("{path}&order_by=url&offset=2")).await;
    assert!(matches!(&column(&last["results"], "url")[..], [url] if url.ends_with("-c.csv")));

    // The fixture's distribution "Timvärden" has this size.
    let sized = ckan_result(&node, "resource_search?query=size:1234567").await;
    assert_eq!(column(&sized["results"], "name"), ["Timvärden"]);
    let none = ckan_result(&node, &format!("{path}&query=name:saknas")).await;
    assert_eq!(none, json!({ "count": 0, "results": [] }));
}

#[tokio::test]
async fn tags_groups_and_facets_honour_their_parameters() {
    let node = node_with_catalogues();
    // The fixture's tags are "air", "luft" and "miljö", and three of its datasets are in `envi`.
    let tags = ckan_result(&node, "tag_search?query=I&offset=1").await;
    assert_eq!(
        (&tags["count"], column(&tags["results"], "name")),
        (&json!(2), vec!["miljö".to_owned()])
    );
    assert_eq!(ckan_result(&node, "tag_search?query=i&vocabulary_id=x").await["count"], 0);
    assert_eq!(ckan_result(&node, "tag_autocomplete?q=i&offset=1").await, json!(["miljö"]));
    for (query, count) in [("id=envi", 3), ("id=envi&limit=2", 2), ("id=econ", 0)] {
        let packages = ckan_result(&node, &format!("group_package_show?{query}")).await;
        assert_eq!(column(&packages, "name").len(), count, "{query}");
    }
    assert_eq!(ckan_result(&node, "group_list?sort=package_count&limit=1").await, json!(["envi"]));
    assert_eq!(ckan_result(&node, "group_list?order_by=name+desc&limit=1").await, json!(["tran"]));
    assert_eq!(ckan_result(&node, "organization_list?type=school").await, json!([]));
    let group = ckan_result(&node, "group_show?id=envi&include_dataset_count=false").await;
    assert_eq!((group.get("package_count"), group.get("extras")), (None, Some(&json!([]))));
    let path = "package_search?q=badplatser&facet.field=tags&facet.mincount=0";
    assert_eq!(
        ckan_result(&node, path).await["facets"]["tags"],
        json!({ "air": 0, "luft": 0, "miljö": 0 })
    );

    let whole = ckan_result(&node, "package_search?q=luftkvalitet").await["results"].take();
    let names: Vec<String> = whole[0].as_object().unwrap().keys().cloned().collect();
    let path = format!("package_search?q=luftkvalitet&fl={}", names.join(","));
    assert_eq!(ckan_result(&node, &path).await["results"], whole, "fl knows every field");
}

#[tokio::test]
async fn a_parameter_is_honoured_or_rejected() {
    let node = node_with_catalogues();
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
        let answer = get(&node, &format!("/api/3/action/{path}")).await;
        assert_eq!(answer.status, status, "{path}: {}", answer.text());
        assert_eq!(answer.json::<Value>()["success"], false, "{path}");
    }

    // As ckanapi and jQuery send them.
    let usual = "include_private=True&include_drafts=False&include_datasets=False&\
                 include_password_hash=True&include_users=False&_=17&unset=";
    for action in ["package_list?", "package_search?", "group_list?", "group_show?id=envi&"] {
        let plain = ckan_result(&node, action).await;
        assert_eq!(ckan_result(&node, &format!("{action}{usual}")).await, plain, "{action}");
    }

    // The query string and the body are merged, but may not contradict each other.
    let path = "/api/action/package_search?rows=1";
    let both: Value = post_json(&node, path, &json!({ "q": "luft" })).await.json();
    assert_eq!(
        (&both["result"]["count"], column(&both["result"]["results"], "id").len()),
        (&json!(2), 1)
    );
    assert_eq!(post_json(&node, path, &json!({ "rows": 2 })).await.status, 400);
}
