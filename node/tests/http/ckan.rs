//! CKAN's Action API, called as CKAN clients call it.

use std::collections::BTreeSet;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use serde_json::{Value, from_value, json};

use super::fixture::{Node, node_with_catalogues, node_without_search};
use super::requests::request_with_headers;
use super::{Answer, get, send};

/// Calls an action with GET, and returns its result.
pub(super) async fn ckan_result(node: &Node, path: &str) -> Value {
    let answer = get(node, &format!("/api/3/action/{path}")).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
    assert_eq!(answer.header("content-type"), "application/json;charset=utf-8");
    let mut body: Value = answer.json();
    assert_eq!(body["success"], true);
    assert!(body["help"].as_str().unwrap().contains("/api/3/action/help_show?name="));
    body["result"].take()
}

/// Posts a JSON body.
pub(super) async fn post_json(node: &Node, path: &str, body: &Value) -> Answer {
    let request = Request::post(path).header(header::CONTENT_TYPE, "application/json");
    send(&node.router, request.body(Body::from(body.to_string())).unwrap()).await
}

/// Returns the id of a dataset's first resource.
pub(super) async fn first_resource_id(node: &Node, dataset: &str) -> String {
    let package = ckan_result(node, &format!("package_show?id={dataset}")).await;
    package["resources"][0]["id"].as_str().unwrap().to_owned()
}

pub(super) fn url_encode(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Returns the titles that match a query and a filter, sorted by title.
async fn titles(node: &Node, q: &str, fq: &str) -> Vec<String> {
    let path =
        format!("package_search?q={}&fq={}&sort=title_string+asc", url_encode(q), url_encode(fq));
    let found = ckan_result(node, &path).await;
    let results = found["results"].as_array().unwrap();
    assert_eq!(found["count"], results.len());
    results.iter().map(|package| package["title"].as_str().unwrap().to_owned()).collect()
}

const AIR: &str = "Luftkvalitet i realtid";
const BATHS: &str = "Badplatser </script><b>norr</b>";
const JOINED: &str = "Luft, sammanställd";
const FLOWS: &str = "Vattenflöden";
const ALL: [&str; 4] = [BATHS, JOINED, AIR, FLOWS];

#[tokio::test]
async fn a_package_has_every_field_and_is_found_by_each_of_its_ids() {
    let node = node_with_catalogues();

    let found = ckan_result(&node, "package_search?q=luftkvalitet").await;
    let air = &found["results"][0];
    insta::with_settings!({ omit_expression => true, snapshot_path => "../snapshots" }, {
        insta::assert_snapshot!("ckan_package", serde_json::to_string_pretty(air).unwrap());
    });

    let iri_of_baths = json!("https://data.sjovik.example/bad");
    assert_eq!(show_by_id(&node, "package_show", &air["id"]).await["title"], AIR);
    assert_eq!(show_by_id(&node, "package_show", &air["name"]).await["title"], AIR);
    assert_eq!(show_by_id(&node, "package_show", &iri_of_baths).await["title"], BATHS);

    assert_eq!(air["num_resources"], 1, "the distribution with a javascript: URL is left out");
    let resource = &air["resources"][0];
    assert_eq!(show_by_id(&node, "resource_show", &resource["id"]).await, *resource);
}

async fn show_by_id(node: &Node, action: &str, id: &Value) -> Value {
    ckan_result(node, &format!("{action}?id={}", url_encode(id.as_str().unwrap()))).await
}

/// Returns the number of items in a JSON array.
pub(super) fn item_count(list: &Value) -> usize {
    list.as_array().unwrap().len()
}

#[tokio::test]
async fn queries_and_filters_select_the_matching_packages() {
    let node = node_with_catalogues();

    assert_queries_select_by_words(&node).await;
    assert_filters_select_by_organization(&node).await;
    assert_filters_select_by_field(&node).await;
    assert_filters_select_by_modification_time(&node).await;
    assert_a_package_is_selected_by_its_name_or_id(&node).await;
}

async fn assert_queries_select_by_words(node: &Node) {
    for (query, expected) in [
        ("", &ALL[..]),
        ("*:*", &ALL),
        ("luft", &[JOINED, AIR]),
        ("luftkvalitet OR vattenflöden", &[AIR, FLOWS]),
        ("luft AND NOT sammanställd", &[AIR]),
        ("luft -sammanställd", &[AIR]),
        ("\"partiklar timme\"", &[AIR]),
        ("\"timme partiklar\"", &[]),
        ("title:luft*", &[JOINED, AIR]),
        ("title:(vattenflöden OR badplatser)", &[BATHS, FLOWS]),
        ("halter och partiklar", &[AIR]),
        ("\"luft", &[JOINED, AIR]),
    ] {
        assert_eq!(titles(node, query, "").await, expected, "{query}");
    }
}

/// `BATHS` and `AIR` belong to the node's own agency.
async fn assert_filters_select_by_organization(node: &Node) {
    let names: Vec<String> = from_value(ckan_result(node, "organization_list").await).unwrap();
    let own = names.iter().find(|name| name.starts_with("sjoviks-kommun")).unwrap();

    for (filter, expected) in [
        (format!("organization:{own}"), &[BATHS, AIR][..]),
        (format!("-organization:{own}"), &[JOINED, FLOWS]),
        (format!("organization:{own} AND tags:luft"), &[AIR]),
        ("organization:nobody".to_owned(), &[]),
        ("organization:sjov*".to_owned(), &[BATHS, AIR]),
        (format!("owner_org:{}", node.own), &[BATHS, AIR]),
    ] {
        assert_eq!(titles(node, "", &filter).await, expected, "{filter}");
    }
}

async fn assert_filters_select_by_field(node: &Node) {
    for (filter, expected) in [
        ("groups:envi", &[BATHS, AIR, FLOWS][..]),
        ("(groups:econ OR groups:envi)", &[BATHS, AIR, FLOWS]),
        ("groups:(econ OR heal)", &[]),
        ("NOT groups:*", &[JOINED]),
        ("tags:\"miljö\"", &[AIR]),
        ("res_format:CSV", &[AIR]),
        ("res_format:(csv OR geojson)", &[AIR, FLOWS]),
        ("license_id:cc-zero", &[AIR]),
        ("license_id:cc-by", &[FLOWS]),
        ("license_id:notspecified", &[BATHS, JOINED]),
        ("+capacity:public +state:(active OR draft) +type:dataset", &ALL),
        ("type:harvest", &[]),
    ] {
        assert_eq!(titles(node, "", filter).await, expected, "{filter}");
    }
}

/// All packages were signed at 2026-01-01T08:00:00Z.
async fn assert_filters_select_by_modification_time(node: &Node) {
    for (filter, expected) in [
        ("metadata_modified:[2026-01-01T08:00:00Z TO *]", &ALL[..]),
        ("metadata_modified:{2026-01-01T08:00:00Z TO *]", &[]),
        ("metadata_modified:[* TO 2026-01-01T08:00:00Z}", &[]),
        ("metadata_modified:[* TO *]", &ALL),
        ("metadata_modified:[2025-12-31T00:00:00Z TO NOW]", &ALL),
    ] {
        assert_eq!(titles(node, "", filter).await, expected, "{filter}");
    }
}

async fn assert_a_package_is_selected_by_its_name_or_id(node: &Node) {
    let first_name = &ckan_result(node, "package_list?limit=1").await[0];
    let package = show_by_id(node, "package_show", first_name).await;
    let name = first_name.as_str().unwrap();
    let id = package["id"].as_str().unwrap();

    assert_eq!(titles(node, "", &format!("name:{name}")).await, [BATHS]);
    assert_eq!(titles(node, &format!("id:{id}"), "").await, [BATHS]);
}

/// Reads the fixture's four packages on pages of one, and returns one field of each.
async fn page_through_packages(node: &Node, sort: &str, field: &str) -> Vec<String> {
    let mut values = Vec::new();
    loop {
        let body = json!({ "start": values.len(), "rows": 1, "sort": sort });
        let page: Value = post_json(node, "/api/action/package_search", &body).await.json();
        assert_eq!(page["result"]["count"], 4);
        let packages = page["result"]["results"].as_array().unwrap();
        let Some(package) = packages.first() else { return values };
        values.push(package[field].to_string());
    }
}

#[tokio::test]
async fn paging_by_offset_returns_every_package_in_order() {
    let node = node_with_catalogues();
    let packages = 4;

    let ascending_ids = page_through_packages(&node, "id asc", "id").await;
    assert!(ascending_ids.is_sorted_by(|earlier, later| earlier < later));
    let descending_ids = page_through_packages(&node, "id desc", "id").await;
    assert!(descending_ids.iter().rev().is_sorted());
    assert!(page_through_packages(&node, "name asc", "name").await.is_sorted());

    let sorts = [
        "id asc",
        "id desc",
        "name asc",
        "title_string desc",
        "metadata_modified desc",
        "score desc, name desc",
    ];
    for sort in sorts {
        let ids = page_through_packages(&node, sort, "id").await;
        assert_eq!(BTreeSet::from_iter(ids).len(), packages, "{sort}");
    }

    let past_the_end = ckan_result(&node, "package_search?start=99999999999&rows=1000").await;
    assert_eq!(past_the_end["count"], packages);
    assert_eq!(past_the_end["results"], json!([]));
    assert_eq!(ckan_result(&node, "package_search?rows=0").await["results"], json!([]));
}

#[tokio::test]
async fn facets_count_the_hits() {
    // Two agencies have two datasets each. Three have the theme `envi`, and two have no licence.
    let node = node_with_catalogues();
    let fields = url_encode(r#"["groups","organization","tags","res_format","license_id"]"#);

    let search = format!("package_search?rows=0&facet.field={fields}&facet.limit=2");
    let found = ckan_result(&node, &search).await;

    assert_eq!(found["facets"]["groups"], json!({ "envi": 3 }));
    assert_eq!(found["facets"]["license_id"]["notspecified"], 2);
    let detailed = &found["search_facets"];
    let envi = json!({ "name": "envi", "display_name": "Miljö", "count": 3 });
    assert_eq!(detailed["groups"]["title"], "groups");
    assert_eq!(detailed["groups"]["items"], json!([envi]));
    assert_eq!(detailed["organization"]["items"][0]["count"], 2);
    assert_eq!(item_count(&detailed["tags"]["items"]), 2, "facet.limit cuts the list");

    let turned_off = ckan_result(&node, "package_search?facet=false&facet.field=tags").await;
    assert_eq!(turned_off["facets"], json!({}));
}

#[tokio::test]
async fn the_catalogue_can_be_browsed_through_ckans_lists() {
    let node = node_with_catalogues();

    assert_packages_are_listed_in_pages(&node).await;
    assert_organizations_are_listed_and_shown(&node).await;
    assert_themes_are_listed_as_groups(&node).await;
    assert_tags_and_licences_are_listed(&node).await;
    assert_packages_and_formats_are_autocompleted(&node).await;
    assert_the_site_describes_itself(&node).await;
}

async fn assert_packages_are_listed_in_pages(node: &Node) {
    let all = ckan_result(node, "package_list").await;
    assert_eq!(item_count(&all), 4, "no service, no catalogue");

    let by_offset = ckan_result(node, "package_list?limit=2&offset=3").await;
    assert_eq!(item_count(&by_offset), 1);
    let by_page = ckan_result(node, "current_package_list_with_resources?limit=3&page=2").await;
    assert_eq!(item_count(&by_page), 1);
}

async fn assert_organizations_are_listed_and_shown(node: &Node) {
    let listed = &ckan_result(node, "organization_list?all_fields=true").await[1];
    assert_eq!(listed["title"], "Sjöviks kommun");
    assert_eq!(listed["package_count"], 2);

    let id = listed["id"].as_str().unwrap();
    let by_id =
        ckan_result(node, &format!("organization_show?id={id}&include_datasets=True")).await;
    assert_eq!(item_count(&by_id["packages"]), 2);
    assert_eq!(by_id["name"], listed["name"]);

    let by_name = show_by_id(node, "organization_show", &listed["name"]).await;
    assert_eq!(by_name["id"], id);
}

async fn assert_themes_are_listed_as_groups(node: &Node) {
    let groups = ckan_result(node, "group_list?all_fields=true").await;
    let envi = groups.as_array().unwrap().iter().find(|group| group["name"] == "envi").unwrap();
    assert_eq!(envi["display_name"], "Miljö");
    assert_eq!(envi["package_count"], 3);

    // CKAN creates a group only if its id is a UUID, and then refers to it by that id.
    assert_eq!(envi["id"], "a06828a5-588f-4980-8150-6318bc31c144");
    assert_eq!(show_by_id(node, "group_show", &envi["id"]).await["title"], "Miljö");
    assert_eq!(show_by_id(node, "group_show", &envi["name"]).await["title"], "Miljö");
}

async fn assert_tags_and_licences_are_listed(node: &Node) {
    assert_eq!(ckan_result(node, "tag_list").await, json!(["air", "luft", "miljö"]));
    assert_eq!(ckan_result(node, "tag_list?query=LU").await, json!(["luft"]));
    assert_eq!(ckan_result(node, "tag_show?id=luft").await["name"], "luft");

    let licences = ckan_result(node, "license_list").await;
    assert!(licences.as_array().unwrap().iter().any(|licence| licence["id"] == "cc-zero"));
}

async fn assert_packages_and_formats_are_autocompleted(node: &Node) {
    assert_eq!(item_count(&ckan_result(node, "package_autocomplete?q=luft").await), 2);
    assert_eq!(ckan_result(node, "format_autocomplete?q=cs").await, json!(["csv"]));
}

async fn assert_the_site_describes_itself(node: &Node) {
    assert_eq!(ckan_result(node, "site_read").await, true);
    assert_eq!(ckan_result(node, "status_show").await["ckan_version"], "2.11.5");
    assert!(ckan_result(node, "help_show?name=package_search").await.is_string());
    assert_eq!(get(node, "/api/3/").await.text(), "{\"version\": 3}");
    let description: Value = get(node, "/api/3/openapi.json").await.json();
    assert_eq!(description["openapi"], "3.1.0");
}

#[tokio::test]
async fn errors_are_those_of_ckan() {
    let node = node_with_catalogues();

    let unknown = get(&node, "/api/3/action/frobnicate").await;
    assert_eq!(unknown.status, StatusCode::BAD_REQUEST);
    assert_eq!(unknown.json::<Value>(), json!("Bad request: Action name not known: frobnicate"));

    for (path, status, kind) in [
        ("package_create", 403, "Authorization Error"),
        ("package_show?id=nobody", 404, "Not Found Error"),
        ("package_show?id=00000000-0000-0000-0000-000000000000", 404, "Not Found Error"),
        ("package_show", 409, "Validation Error"),
        ("organization_show?id=nobody", 404, "Not Found Error"),
        ("group_show?id=nobody", 404, "Not Found Error"),
        ("resource_show?id=nobody", 404, "Not Found Error"),
        ("tag_show?id=nobody", 404, "Not Found Error"),
        ("package_search?rows=x", 409, "Validation Error"),
        ("package_search?rows=-1", 409, "Validation Error"),
        ("package_search?q=title:(", 400, "Search Query Error"),
        ("package_search?fq=luft%20AND", 400, "Search Query Error"),
        ("package_search?fq=nothing:x", 400, "Search Query Error"),
        ("package_search?fq=metadata_modified:[igar%20TO%20*]", 400, "Search Query Error"),
        ("package_search?sort=luft", 400, "Search Query Error"),
        ("package_search?mm=1", 400, "Search Query Error"),
        ("package_search?facet.field=luft", 400, "Search Query Error"),
    ] {
        let answer = get(&node, &format!("/api/3/action/{path}")).await;
        assert_eq!(answer.status.as_u16(), status, "{path}: {}", answer.text());
        let body: Value = answer.json();
        assert_eq!(body["success"], false, "{path}");
        assert_eq!(body["error"]["__type"], kind, "{path}: {body}");
    }

    let too_costly =
        ["luft OR ".repeat(80) + "luft", "title:a* ".repeat(80), "tags:a* ".repeat(80)];
    for query in too_costly {
        let answer = post_json(&node, "/api/action/package_search", &json!({ "q": query })).await;
        assert_eq!(answer.status, StatusCode::BAD_REQUEST, "{query}");
    }
}

#[tokio::test]
async fn a_search_fails_as_in_ckan_while_the_index_is_behind() {
    let unindexed_datasets = 2_000;
    let node = node_without_search(unindexed_datasets);

    let answer = get(&node, "/api/3/action/package_search").await;

    assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "never an emptied index");
    assert!(!answer.header("retry-after").is_empty());
    assert_eq!(answer.json::<Value>()["error"]["__type"], "Search Error");
}

#[tokio::test]
async fn other_sites_may_call_actions_in_every_form() {
    let node = node_with_catalogues();
    let search = "/api/3/action/package_search";

    let posted = post_json(&node, search, &json!({ "q": "luft" })).await;
    assert_eq!(posted.header("access-control-allow-origin"), "*");
    assert_eq!(posted.json::<Value>()["result"]["count"], 2);

    let wants_to_post = [("access-control-request-method", "POST")];
    let preflight = request_with_headers(&node, "OPTIONS", search, &wants_to_post).await;
    assert_eq!(preflight.status, StatusCode::NO_CONTENT);
    assert_eq!(preflight.header("access-control-allow-origin"), "*");
    let mut allowed_headers = preflight.header("access-control-allow-headers").split(',');
    assert_eq!(allowed_headers.next(), Some("content-type"));

    let head = request_with_headers(&node, "HEAD", search, &[]).await;
    assert_eq!(head.status, StatusCode::OK);

    assert_jsonp_accepts_only_a_plain_callback_name(&node).await;
}

async fn assert_jsonp_accepts_only_a_plain_callback_name(node: &Node) {
    let plain = get(node, "/api/3/action/site_read?callback=jQuery1_2").await;
    assert!(plain.header("content-type").starts_with("application/javascript"));
    assert!(plain.text().starts_with("/**/jQuery1_2({"), "{}", plain.text());
    assert_eq!(plain.header("x-content-type-options"), "nosniff");

    let script = get(node, "/api/3/action/site_read?callback=alert(1)").await;
    assert_eq!(script.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn the_body_of_a_refused_action_is_read_so_that_the_connection_stays_open() {
    let node = node_with_catalogues();
    let (report_read, was_read) = std::sync::mpsc::channel();
    let body = Body::from_stream(futures::stream::once(async move {
        report_read.send(()).map(|()| r#"{"name":"x"}"#)
    }));
    let request = Request::post("/api/3/action/package_create").body(body).unwrap();

    let answer = send(&node.router, request).await;

    assert_eq!(answer.status, StatusCode::FORBIDDEN);
    assert!(was_read.try_recv().is_ok());
}
