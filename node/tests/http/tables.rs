//! Table queries through the APIs that RowStore and CKAN clients use.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use serde_json::{Value, json};

use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_status, dataset_view, expect_json, field_of_each,
    file_id, get_json, get_page, get_with_headers, post_turtle, problem_hint, put_csv,
    try_put_file,
};
use super::{Answer, find_dataset_id, get, send};

const SAMPLES: &str = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";

/// An API as EntryScape describes it when it has generated the API from a file.
const DATASET_WITH_ROWSTORE_API: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dcterms: <http://purl.org/dc/terms/> .
<https://data.sjovik.example/prover> a dcat:Dataset ; dcterms:title "Prover"@sv ;
  dcterms:description "Badvatten."@sv ;
  dcat:distribution <https://data.sjovik.example/prover/api>, <https://data.sjovik.example/prover/fil> .
<https://data.sjovik.example/prover/api> a dcat:Distribution ; dcterms:title "API"@sv ;
  dcterms:source <https://data.sjovik.example/prover/fil> ;
  dcat:accessURL <https://data.sjovik.example/rowstore/dataset/ROWSTORE> .
<https://data.sjovik.example/prover/fil> a dcat:Distribution ; dcterms:title "Badvattenprover"@sv ;
  dcat:accessURL <https://data.sjovik.example/store/1/resource/7> .
"#;

const ROWSTORE_ID: &str = "0f1d2c3b-5a69-4788-96a5-b4c3d2e1f001";

/// Publishes a dataset whose distribution has the URL of this RowStore id, and returns its id.
async fn publish_dataset_with_rowstore(node: &Node, rowstore_id: &str) -> String {
    let turtle = DATASET_WITH_ROWSTORE_API.replace("ROWSTORE", rowstore_id);
    let report = expect_json(&post_turtle(node, "/api/v1/datasets", &turtle).await);
    report["id"].as_str().unwrap().to_owned()
}

/// Starts a node with a dataset for [`ROWSTORE_ID`], and returns it with the dataset's id.
async fn node_with_dataset() -> (Node, String) {
    let node = node_with_catalogues();
    let id = publish_dataset_with_rowstore(&node, ROWSTORE_ID).await;
    (node, id)
}

/// Starts a node as [`node_with_dataset`] does, and shares one file.
async fn node_with_file(name: &str, content: &str) -> (Node, String) {
    let (node, id) = node_with_dataset().await;
    put_csv(&node, &id, name, content).await;
    (node, id)
}

/// Returns the number of rows on a page of RowStore and on all that follow it.
async fn count_rows_across_pages(node: &Node, first_page: String) -> usize {
    let mut next = Some(first_page);
    let mut count = 0;
    while let Some(path) = next {
        let page = get_json(node, &path).await;
        count += page["results"].as_array().unwrap().len();
        next = page["next"].as_str().map(|url| url[url.find("/rowstore").unwrap()..].to_owned());
    }
    count
}

#[tokio::test]
async fn a_rowstore_is_queried_by_the_id_in_a_distributions_url() {
    let table = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, dataset_id) = node_with_file("prover.csv", table).await;
    let rowstore = format!("/rowstore/dataset/{ROWSTORE_ID}");

    // Column names are in lower case, and values are exactly as in the file.
    let all = get_json(&node, &rowstore).await;
    assert_eq!(
        all["results"][0],
        json!({ "badplats": "Åviken", "år": "2025", "e. coli": "1 200" })
    );
    assert_eq!(all["results"][2]["e. coli"], "");
    assert_eq!(all["resultCount"], 3);
    assert_eq!(all["limit"], 100);
    assert_eq!(all["offset"], 0);
    assert!(all["queryTime"].is_u64(), "{all}");
    assert_eq!(all.get("next"), None);

    for (filter, matching_rows) in [
        ("%C3%85r=2026", 2),                    // År is 2026
        ("badplats=%5E%C3%85&%C3%A5r=2025", 1), // the pattern ^Å, and år is 2025
        ("badplats=~s", 2),                     // a substring
        ("badplats=%C3%85vik", 0),              // Åvik is not a whole value
        ("e.+coli=", 1),                        // an empty cell
        ("%C3%A5r=%5Cb(2025%7C2026)%5Cb", 3),   // the pattern \b(2025|2026)\b
    ] {
        for base in [&rowstore, &format!("/rowstore/dataset/{dataset_id}/json")] {
            let found = get_json(&node, &format!("{base}?{filter}")).await;
            assert_eq!(found["resultCount"], matching_rows, "{base}?{filter}");
        }
    }

    let in_pages_of_two = format!("{rowstore}/json?_limit=2&badplats=~.");
    assert_eq!(count_rows_across_pages(&node, in_pages_of_two).await, 3);

    let jsonp = get_page(&node, &format!("{rowstore}?_callback=cb")).await;
    assert!(jsonp.starts_with("/**/cb({"), "{jsonp}");
}

#[tokio::test]
async fn a_rowstore_describes_its_table() {
    let table = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, id) = node_with_file("prover.csv", table).await;
    let rowstore = format!("/rowstore/dataset/{ROWSTORE_ID}");

    let info = get_json(&node, &format!("{rowstore}/info")).await;
    assert_eq!(info["columnnames"], json!(["badplats", "år", "e. coli"]));
    assert_eq!(info["rowcount"], 3);
    assert_eq!(info["status"], 3, "RowStore's code for a table that is available");

    let swagger = get_json(&node, &format!("{rowstore}/swagger")).await;
    assert_eq!(swagger["basePath"], "/rowstore");
    let operation = &swagger["paths"][format!("/dataset/{ROWSTORE_ID}")]["get"];
    assert_eq!(operation["parameters"][1]["name"], "år");

    let in_browser = get_with_headers(&node, &rowstore, &[("accept", "text/html,*/*;q=0.8")]).await;
    assert_status(&in_browser, StatusCode::SEE_OTHER);
    assert_eq!(in_browser.header("location"), format!("/dataset/{id}/table?_file=prover.csv"));
}

#[tokio::test]
async fn an_ambiguous_or_invalid_rowstore_request_is_refused_with_a_hint() {
    let node = node_with_catalogues();
    let rowstore = format!("/rowstore/dataset/{ROWSTORE_ID}");
    assert_status(&get(&node, &rowstore).await, StatusCode::NOT_FOUND);

    let id = publish_dataset_with_rowstore(&node, ROWSTORE_ID).await;
    put_csv(&node, &id, "a.csv", SAMPLES).await;
    put_csv(&node, &id, "b.csv", SAMPLES).await;
    let ambiguous = get(&node, &rowstore).await;
    assert_status(&ambiguous, StatusCode::CONFLICT);
    assert_contains(&problem_hint(&ambiguous), "a.csv, b.csv");
    assert_status(&get(&node, &format!("{rowstore}?_file=b.csv")).await, StatusCode::OK);

    // The dataset's description says that the API was generated from a file with this name.
    put_csv(&node, &id, "badvattenprover.csv", SAMPLES).await;
    assert_status(&get(&node, &rowstore).await, StatusCode::OK);

    let unknown_column = ("ort=x", "badplats, år");
    let invalid_limit = ("_limit=x", "_limit=100");
    let invalid_callback = ("_callback=a(b)", "name");
    for (query, hint) in [unknown_column, invalid_limit, invalid_callback] {
        let refused = get(&node, &format!("{rowstore}?{query}")).await;
        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{query}");
        assert_contains(&problem_hint(&refused), hint);
    }

    for (unsupported, status) in
        [("/xml", 404), ("/export?badplats=x", 400), ("/export?_limit=1", 400), ("?_sort=ort", 400)]
    {
        let refused = get(&node, &format!("{rowstore}{unsupported}")).await;
        assert_eq!(refused.status, status, "{unsupported}");
    }
}

#[tokio::test]
async fn a_rowstore_supports_export_sorting_and_aliases() {
    let table = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, _) = node_with_file("prover.csv", table).await;
    let rowstore = format!("/rowstore/dataset/{ROWSTORE_ID}");
    let export = format!("{rowstore}/export");
    let rows = get_json(&node, &rowstore).await["results"].take();

    // The export is JSON unless the client prefers CSV.
    assert_eq!(get_json(&node, &export).await, rows);
    for accept in ["*/*", "application/json, text/csv;q=0.9", "text/csv;q=0"] {
        let as_json: Value = get_with_headers(&node, &export, &[("accept", accept)]).await.json();
        assert_eq!(as_json, rows, "{accept}");
    }
    let csv = "badplats,år,e. coli\r\nÅviken,2025,1 200\r\nAlsjön,2026,15\r\nÅsjön,2026,\r\n";
    for accept in ["text/csv", "text/csv, */*", "application/json;q=0.5, text/*"] {
        let as_csv = get_with_headers(&node, &export, &[("accept", accept)]).await;
        assert_eq!(as_csv.text(), csv, "{accept}");
        assert!(as_csv.header("content-disposition").ends_with(&format!("{ROWSTORE_ID}.csv")));
    }

    let sorted = get_json(&node, &format!("{rowstore}?_sort=Badplats,desc")).await;
    assert_eq!(field_of_each(&sorted["results"], "badplats"), ["Åviken", "Åsjön", "Alsjön"]);
    assert_eq!(sorted["results"], json!([rows[0], rows[2], rows[1]]));

    // Only an id that is not a UUID is an alias.
    assert_eq!(get_json(&node, &format!("{rowstore}/aliases")).await, json!([]));
    assert_eq!(get_page(&node, &format!("{rowstore}/aliases?_callback=cb")).await, "/**/cb([]);");
    publish_dataset_with_rowstore(&node, "badvatten").await;
    assert_eq!(get_json(&node, "/rowstore/dataset/badvatten/aliases").await, json!(["badvatten"]));
}

async fn post_datastore_search(node: &Node, body: &Value) -> Answer {
    let request = Request::post("/api/3/action/datastore_search");
    let request = request.header("content-type", "application/json");
    send(&node.router, request.body(Body::from(body.to_string())).unwrap()).await
}

async fn ckan_resources(node: &Node, dataset: &str) -> Vec<Value> {
    let package = get_json(node, &format!("/api/3/action/package_show?id={dataset}")).await;
    package["result"]["resources"].as_array().unwrap().clone()
}

/// Returns the id of the only resource of a dataset that is in the DataStore.
async fn datastore_resource_id(node: &Node, dataset: &str) -> String {
    let mut resources = ckan_resources(node, dataset).await;
    resources.retain(|resource| resource["datastore_active"] == true);
    assert_eq!(resources.len(), 1, "{resources:?}");
    resources[0]["id"].as_str().unwrap().to_owned()
}

/// Searches a resource with these parameters, and returns the numbers of the rows that it finds.
async fn row_numbers_found(node: &Node, resource: &str, parameters: &Value) -> Value {
    let mut body = parameters.clone();
    body["resource_id"] = json!(resource);
    body["fields"] = json!(["_id", "Badplats"]);
    body["records_format"] = json!("lists");

    let response = expect_json(&post_datastore_search(node, &body).await);
    let records = response["result"]["records"].as_array().unwrap();
    records.iter().map(|record| record[0].clone()).collect()
}

#[tokio::test]
async fn ckans_datastore_has_the_rows_of_a_shared_file() {
    let table = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, dataset) = node_with_file("prover.csv", table).await;
    let resource = datastore_resource_id(&node, &dataset).await;
    let search = format!("/api/3/action/datastore_search?resource_id={resource}");

    let all = get_json(&node, &search).await["result"].take();
    assert_eq!(all["total"], 3);
    assert_eq!(all["fields"][0], json!({ "id": "_id", "type": "int" }));
    assert_eq!(all["fields"][3], json!({ "id": "E. coli", "type": "numeric" }));
    assert_eq!(
        all["records"][0],
        json!({ "_id": 1, "Badplats": "Åviken", "År": 2025, "E. coli": 1200 })
    );
    assert_eq!(all["records"][2]["E. coli"], Value::Null);

    for (parameters, row_numbers) in [
        (json!({ "filters": { "Badplats": ["Åviken", "Åsjön"] } }), json!([1, 3])),
        (json!({ "filters": { "År": 2026, "E. coli": null } }), json!([3])),
        (json!({ "filters": "{\"Badplats\": \"Alsjön\"}" }), json!([2])),
        (json!({ "q": "2026 sjön" }), json!([2, 3])),
        (json!({ "q": { "Badplats": "alsj" } }), json!([2])),
        (json!({ "sort": "E. coli desc, _id" }), json!([1, 2, 3])),
        (json!({ "sort": "\"Badplats\" asc" }), json!([2, 3, 1])),
        (json!({ "limit": 1, "offset": 1 }), json!([2])),
    ] {
        let found = row_numbers_found(&node, &resource, &parameters).await;
        assert_eq!(found, row_numbers, "{parameters}");
    }

    let csv_page =
        get_json(&node, &format!("{search}&records_format=csv&limit=1")).await["result"].take();
    assert_eq!(csv_page["records"], "1,Åviken,2025,1200\r\n");
    assert_eq!(csv_page["fields"][1]["id"], "Badplats");
    let next_page = get_json(&node, csv_page["_links"]["next"].as_str().unwrap()).await;
    assert_eq!(next_page["result"]["records"], "2,Alsjön,2026,15\r\n");

    let info = get_json(&node, &format!("/api/3/action/datastore_info?id={resource}")).await;
    assert_eq!(info["result"]["meta"]["count"], 3);
}

#[tokio::test]
async fn ckans_datastore_refuses_unsupported_requests() {
    // The file has no column Ort.
    let (node, dataset) = node_with_file("prover.csv", SAMPLES).await;
    let id = datastore_resource_id(&node, &dataset).await;

    for invalid in [
        json!({}),
        json!({ "resource_id": id, "sort": "År, Ort" }),
        json!({ "resource_id": id, "filters": { "Ort": "x" } }),
        json!({ "resource_id": id, "filters": { "_id": "first" } }),
        json!({ "resource_id": id, "filters": "x" }),
        json!({ "resource_id": id, "q": "sjö", "plain": false }),
        json!({ "resource_id": id, "records_format": "xml" }),
        json!({ "resource_id": id, "rows": 5 }),
    ] {
        let refused = post_datastore_search(&node, &invalid).await;
        assert_eq!(refused.status, StatusCode::CONFLICT, "{invalid}: {}", refused.text());
        assert_eq!(refused.json::<Value>()["error"]["__type"], "Validation Error");
    }

    // This dataset of the fixture only links to its files, so it has no rows.
    let with_links = find_dataset_id(&node, "luftkvalitet").await;
    let link = ckan_resources(&node, &with_links).await.remove(0);
    assert_eq!(link["datastore_active"], false);
    let without_rows = post_datastore_search(&node, &json!({ "resource_id": link["id"] })).await;
    assert_status(&without_rows, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_older_edition_still_returns_its_own_rows() {
    let older = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, id) = node_with_file("prover.csv", older).await;
    put_csv(&node, &id, "prover.csv", "Badplats;År\nÅviken;2027\n").await;
    let older_id = file_id(older);
    let first_row = format!("/api/v1/datasets/{id}/rows?_format=csv&_limit=1");

    assert_eq!(get_page(&node, &first_row).await, "Badplats,År\r\nÅviken,2027\r\n");

    let of_older = get(&node, &format!("{first_row}&_edition={older_id}")).await;
    assert_eq!(of_older.text(), "Badplats,År,E. coli\r\nÅviken,2025,1200\r\n");
    assert_contains(of_older.header("link"), &format!("_edition={older_id}"));

    let page = get_page(&node, &format!("/dataset/{id}/table?_edition={older_id}")).await;
    assert_contains_all(&page, &["Alsjön", &format!("value=\"{older_id}\"")]);

    let invalid_edition = get(&node, &format!("{first_row}&_edition=x")).await;
    assert_status(&invalid_edition, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn rows_come_from_the_first_file_that_has_a_table() {
    let table = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";
    let (node, id) = node_with_file("prover.csv", table).await;
    let without_table = "";
    try_put_file(&node, &id, "name=a.txt", "text/plain", without_table).await;
    assert_eq!(dataset_view(&node, &id).await.files.len(), 2);

    let path = format!("/api/v1/datasets/{id}/rows?_format=csv&_search=2026&_limit=1");
    let rows = get(&node, &path).await;

    assert_eq!(rows.header("x-total-count"), "2");
    assert_eq!(rows.text(), "Badplats,År,E. coli\r\nAlsjön,2026,15\r\n");
}

/// Returns the pages and API paths that show a file, some with the largest possible offsets.
fn paths_that_show(id: &str, name: &str) -> Vec<String> {
    let table = format!("/dataset/{id}/table?_file={name}");
    let forms = ["info", "swagger", "json"].map(|form| format!("/rowstore/dataset/{id}/{form}"));
    let mut paths = vec![format!("/dataset/{id}"), table.clone()];
    paths.push(format!("{table}&_after={}", usize::MAX));
    paths.push(format!("{table}&_after={}&_limit={}", usize::MAX, usize::MAX));
    paths.extend(forms.map(|form| format!("{form}?_file={name}&_offset={}", i64::MAX)));
    paths
}

/// Returns CSV rows with the values of two columns.
fn rows_of_pairs(left: &[&str], right: &[&str]) -> String {
    let rows: Vec<_> =
        left.iter().zip(right).map(|(left, right)| format!("{left};{right}\n")).collect();
    rows.concat()
}

#[tokio::test]
async fn no_numbers_are_too_large_or_too_small_to_be_shown() {
    let (node, id) = node_with_dataset().await;
    let extremes =
        ["-1", "0", "1", "1.0e300", "-1.0e308", "1.7e308", "5e-324", "9223372036854775807", "1e15"];
    let reversed: Vec<_> = extremes.into_iter().rev().collect();
    let bodies = [
        &rows_of_pairs(&extremes, &reversed),
        &rows_of_pairs(&extremes, &extremes),
        "2020;1.0e308\n2021;-1.0e308\n2022;1.0e308\n",
        "0001-01-01;5e-324\n9999-12-31;0\n9999-12-30;5e-324\n",
    ];
    // The column names make the values positions, amounts or years, which are drawn differently.
    let headers = ["ålder;antal", "år;antal", "datum;summa", "lat;lon", "kod;nr"];

    for (header_number, header) in headers.iter().enumerate() {
        for (body_number, body) in bodies.iter().enumerate() {
            let name = format!("t{header_number}{body_number}.csv");
            put_csv(&node, &id, &name, &format!("{header}\n{body}")).await;

            for path in paths_that_show(&id, &name) {
                let page = get_page(&node, &path).await;
                assert!(page.len() < 200_000, "{path}: {} bytes", page.len());
            }
        }
    }
}

/// Follows every link to a CSV download on a page, and returns the files.
async fn csv_downloads_on(node: &Node, page: &str) -> Vec<String> {
    let links = page.split("href=\"").filter_map(|rest| rest.split('"').next());
    let mut downloads = Vec::new();
    for link in links.filter(|link| link.contains("/rows.csv?")) {
        downloads.push(get_page(node, &link.replace("&amp;", "&")).await);
    }
    downloads
}

#[tokio::test]
async fn csv_for_spreadsheets_escapes_formulas_and_plain_csv_only_functions() {
    let file = "Namn;=2+2;Saldo\nA;=1+1;-1,5\nB;-2,5;3\nC;@SUM(1);-4\nD;- ingen;5\n";
    let (node, id) = node_with_file("a.csv", file).await;
    let plain =
        "Namn,'=2+2,Saldo\r\nA,'=1+1,-1.5\r\nB,\"-2,5\",3\r\nC,'@SUM(1),-4\r\nD,- ingen,5\r\n";
    let escaped =
        "Namn,'=2+2,Saldo\r\nA,'=1+1,-1.5\r\nB,\"-2,5\",3\r\nC,'@SUM(1),-4\r\nD,'- ingen,5\r\n";
    let escaped_with_semicolons =
        "\u{feff}Namn;'=2+2;Saldo\r\nA;'=1+1;-1,5\r\nB;-2,5;3\r\nC;'@SUM(1);-4\r\nD;'- ingen;5\r\n";

    for (query, expected) in [
        ("_format=csv", plain),
        ("_format=csv&_escape_formulas=false", plain),
        ("_format=csv&_escape_formulas=true", escaped),
        ("_format=csv-semicolon", escaped_with_semicolons),
    ] {
        let csv = get_page(&node, &format!("/api/v1/datasets/{id}/rows?{query}")).await;
        assert_eq!(csv, expected, "{query}");
    }

    let page = get_page(&node, &format!("/dataset/{id}/table")).await;
    assert_eq!(csv_downloads_on(&node, &page).await, [escaped_with_semicolons, escaped]);
}
