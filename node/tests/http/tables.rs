//! Table queries through the APIs that RowStore and CKAN clients use.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, Problem, SearchPage};
use serde_json::{Value, json};

use super::fixture::{Node, node_with_catalogues};
use super::{Answer, get, send, send_as_operator};

const SAMPLES: &str = "Badplats;År;E. coli\nÅviken;2025;1 200\nAlsjön;2026;15\nÅsjön;2026;\n";

/// An API as EntryScape describes it when it has generated the API from a file.
const API: &str = r#"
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

const ROWSTORE: &str = "0f1d2c3b-5a69-4788-96a5-b4c3d2e1f001";

/// Publishes the dataset with files of these names, and returns its id.
async fn shared(node: &Node, names: &[&str]) -> String {
    let turtle = API.replace("ROWSTORE", ROWSTORE);
    let published =
        send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await;
    assert_eq!(published.status, StatusCode::OK, "{}", published.text());
    let id = published.json::<Value>()["id"].as_str().unwrap().to_owned();
    for name in names {
        let path = format!("/api/v1/datasets/{id}/files?name={name}");
        let shared = send_as_operator(node, "POST", &path, "text/csv", SAMPLES).await;
        assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    }
    id
}

async fn results(node: &Node, path: &str) -> Value {
    let answer = get(node, path).await;
    assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
    answer.json()
}

#[tokio::test]
async fn a_rowstore_is_queried_by_the_id_in_a_distributions_url() {
    let node = node_with_catalogues();
    let id = shared(&node, &["prover.csv"]).await;
    let path = format!("/rowstore/dataset/{ROWSTORE}");

    let all = results(&node, &path).await;
    assert_eq!(
        all["results"][0],
        json!({ "badplats": "Åviken", "år": "2025", "e. coli": "1 200" }),
        "names in lower case, values to the letter"
    );
    assert_eq!(all["results"][2]["e. coli"], "");
    assert_eq!(
        (&all["resultCount"], &all["limit"], &all["offset"]),
        (&json!(3), &json!(100), &json!(0))
    );
    assert!(all["queryTime"].is_u64() && all.get("next").is_none(), "{all}");

    // The filters are a year, a pattern with a year, a substring, an incomplete name, an empty
    // cell, and a pattern with word boundaries.
    for (query, expected) in [
        ("%C3%85r=2026", 2),
        ("badplats=%5E%C3%85&%C3%A5r=2025", 1),
        ("badplats=~s", 2),
        ("badplats=%C3%85vik", 0),
        ("e.+coli=", 1),
        ("%C3%A5r=%5Cb(2025%7C2026)%5Cb", 3),
    ] {
        for path in [format!("{path}?{query}"), format!("/rowstore/dataset/{id}/json?{query}")] {
            assert_eq!(results(&node, &path).await["resultCount"], expected, "{path}");
        }
    }

    let mut next = Some(format!("{path}/json?_limit=2&badplats=~."));
    let mut seen = 0;
    while let Some(path) = next {
        let page = results(&node, &path).await;
        seen += page["results"].as_array().unwrap().len();
        let address = page["next"].as_str().map(str::to_owned);
        next = address.map(|address| address[address.find("/rowstore").unwrap()..].to_owned());
    }
    assert_eq!(seen, 3);

    let called = get(&node, &format!("{path}?_callback=cb")).await;
    assert!(called.text().starts_with("/**/cb({"), "{}", called.text());
}

#[tokio::test]
async fn a_rowstore_describes_its_table() {
    let node = node_with_catalogues();
    let id = shared(&node, &["prover.csv"]).await;
    let path = format!("/rowstore/dataset/{ROWSTORE}");
    let info = results(&node, &format!("{path}/info")).await;
    assert_eq!(info["columnnames"], json!(["badplats", "år", "e. coli"]));
    assert_eq!((&info["rowcount"], &info["status"]), (&json!(3), &json!(3)));
    let swagger = results(&node, &format!("{path}/swagger")).await;
    let get_it = &swagger["paths"][format!("/dataset/{ROWSTORE}")]["get"];
    assert_eq!(
        (&swagger["basePath"], &get_it["parameters"][1]["name"]),
        (&"/rowstore".into(), &"år".into())
    );
    let browser = Request::get(&path).header("accept", "text/html,*/*;q=0.8");
    let page = send(&node.router, browser.body(Body::empty()).unwrap()).await;
    assert_eq!(page.status, StatusCode::SEE_OTHER);
    assert_eq!(page.header("location"), format!("/dataset/{id}/table?_file=prover.csv"));
}

#[tokio::test]
async fn an_invalid_rowstore_request_is_refused_with_a_hint() {
    let node = node_with_catalogues();
    let path = format!("/rowstore/dataset/{ROWSTORE}");
    assert_eq!(get(&node, &path).await.status, StatusCode::NOT_FOUND);
    shared(&node, &["a.csv", "b.csv"]).await;
    let several = get(&node, &path).await;
    assert_eq!(several.status, StatusCode::CONFLICT, "{}", several.text());
    assert!(several.json::<Problem>().hint.unwrap().contains("a.csv, b.csv"));
    assert_eq!(get(&node, &format!("{path}?_file=b.csv")).await.status, StatusCode::OK);
    // This is the name of the file that the API was generated from.
    shared(&node, &["badvattenprover.csv"]).await;
    assert_eq!(get(&node, &path).await.status, StatusCode::OK);
    for (query, hint) in
        [("ort=x", "badplats, år"), ("_limit=x", "_limit=100"), ("_callback=a(b)", "name")]
    {
        let refused = get(&node, &format!("{path}?{query}")).await;
        assert_eq!(refused.status, StatusCode::BAD_REQUEST, "{query}");
        assert!(refused.json::<Problem>().hint.unwrap().contains(hint), "{}", refused.text());
    }
    assert_eq!(get(&node, &format!("{path}/xml")).await.status, StatusCode::NOT_FOUND);
    for rest in ["/export?badplats=x", "/export?_limit=1", "?_sort=ort"] {
        assert_eq!(get(&node, &format!("{path}{rest}")).await.status, 400, "{rest}");
    }
}

#[tokio::test]
async fn a_rowstore_exports_sorts_and_lists_aliases() {
    let node = node_with_catalogues();
    shared(&node, &["prover.csv"]).await;
    let path = format!("/rowstore/dataset/{ROWSTORE}");
    let rows = results(&node, &path).await["results"].take();
    assert_eq!(results(&node, &format!("{path}/export")).await, rows);
    let export = async |accept: &str| {
        let request = Request::get(format!("{path}/export")).header("accept", accept);
        send(&node.router, request.body(Body::empty()).unwrap()).await
    };
    for accept in ["text/csv", "text/csv, */*", "application/json;q=0.5, text/*"] {
        let csv = export(accept).await;
        let lines = "badplats,år,e. coli\r\nÅviken,2025,1 200\r\nAlsjön,2026,15\r\nÅsjön,2026,\r\n";
        assert_eq!(csv.text(), lines, "{accept}");
        assert!(csv.header("content-disposition").ends_with(&format!("{ROWSTORE}.csv")));
    }
    for accept in ["*/*", "application/json, text/csv;q=0.9", "text/csv;q=0"] {
        assert_eq!(export(accept).await.json::<Value>(), rows, "{accept}");
    }

    let sorted = results(&node, &format!("{path}?_sort=Badplats,desc")).await;
    assert_eq!(sorted["results"], json!([rows[0], rows[2], rows[1]]));
    assert_eq!(results(&node, &format!("{path}/aliases")).await, json!([]));
    assert_eq!(get(&node, &format!("{path}/aliases?_callback=cb")).await.text(), "/**/cb([]);");

    // An id that is not a UUID is an alias.
    let turtle = API.replace("ROWSTORE", "badvatten");
    send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await;
    assert_eq!(results(&node, "/rowstore/dataset/badvatten/aliases").await, json!(["badvatten"]));
}

async fn search(node: &Node, body: &Value) -> Answer {
    let request = Request::post("/api/3/action/datastore_search");
    let request = request.header("content-type", "application/json");
    send(&node.router, request.body(Body::from(body.to_string())).unwrap()).await
}

/// Shares a file, and returns the id of its resource.
async fn resource(node: &Node) -> String {
    let id = shared(node, &["prover.csv"]).await;
    let package = results(node, &format!("/api/3/action/package_show?id={id}")).await;
    let resources = package["result"]["resources"].as_array().unwrap();
    let active: Vec<_> = resources.iter().filter(|one| one["datastore_active"] == true).collect();
    assert_eq!(active.len(), 1, "{resources:?}");
    active[0]["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn ckans_datastore_has_the_rows_of_a_shared_file() {
    let node = node_with_catalogues();
    let id = resource(&node).await;
    let path = format!("/api/3/action/datastore_search?resource_id={id}");

    let all = results(&node, &path).await["result"].take();
    assert_eq!(all["fields"][0], json!({ "id": "_id", "type": "int" }));
    assert_eq!(all["fields"][3], json!({ "id": "E. coli", "type": "numeric" }));
    let first = json!({ "_id": 1, "Badplats": "Åviken", "År": 2025, "E. coli": 1200 });
    assert_eq!((&all["records"][0], &all["total"]), (&first, &json!(3)));
    assert_eq!(all["records"][2]["E. coli"], Value::Null);

    for (asked, expected) in [
        (json!({ "filters": { "Badplats": ["Åviken", "Åsjön"] } }), json!([1, 3])),
        (json!({ "filters": { "År": 2026, "E. coli": null } }), json!([3])),
        (json!({ "filters": "{\"Badplats\": \"Alsjön\"}" }), json!([2])),
        (json!({ "q": "2026 sjön" }), json!([2, 3])),
        (json!({ "q": { "Badplats": "alsj" } }), json!([2])),
        (json!({ "sort": "E. coli desc, _id" }), json!([1, 2, 3])),
        (json!({ "sort": "\"Badplats\" asc" }), json!([2, 3, 1])),
        (json!({ "limit": 1, "offset": 1 }), json!([2])),
    ] {
        let mut body = asked.clone();
        body["resource_id"] = json!(id);
        body["fields"] = json!(["_id", "Badplats"]);
        body["records_format"] = json!("lists");

        let answer = search(&node, &body).await;
        assert_eq!(answer.status, StatusCode::OK, "{asked}: {}", answer.text());
        let answer: Value = answer.json();
        let records = answer["result"]["records"].as_array().unwrap().clone();
        let ids: Vec<_> = records.iter().map(|record| record[0].clone()).collect();
        assert_eq!(json!(ids), expected, "{asked}");
    }

    let csv = results(&node, &format!("{path}&records_format=csv&limit=1")).await;
    assert_eq!(csv["result"]["records"], "1,Åviken,2025,1200\r\n");
    assert_eq!(csv["result"]["fields"][1]["id"], "Badplats");
    let next = csv["result"]["_links"]["next"].as_str().unwrap();
    assert_eq!(results(&node, next).await["result"]["records"], "2,Alsjön,2026,15\r\n");

    let info = results(&node, &format!("/api/3/action/datastore_info?id={id}")).await;
    assert_eq!(info["result"]["meta"]["count"], 3);
}

#[tokio::test]
async fn ckans_datastore_refuses_unsupported_requests() {
    let node = node_with_catalogues();
    let id = resource(&node).await;
    for asked in [
        json!({}),
        json!({ "sort": "År, Ort" }),
        json!({ "filters": { "Ort": "x" } }),
        json!({ "filters": { "_id": "first" } }),
        json!({ "filters": "x" }),
        json!({ "q": "sjö", "plain": false }),
        json!({ "records_format": "xml" }),
        json!({ "rows": 5 }),
    ] {
        let mut body = asked.clone();
        if asked != json!({}) {
            body["resource_id"] = json!(id);
        }
        let refused = search(&node, &body).await;
        assert_eq!(refused.status, StatusCode::CONFLICT, "{asked}: {}", refused.text());
        assert_eq!(refused.json::<Value>()["error"]["__type"], "Validation Error");
    }

    // The fixture's dataset only links to its files, so it has no rows.
    let page: SearchPage = get(&node, "/api/v1/datasets?q=luftkvalitet").await.json();
    let path = format!("/api/3/action/package_show?id={}", page.datasets[0].id);
    let other = results(&node, &path).await["result"]["resources"][0].take();
    assert_eq!(other["datastore_active"], false);
    let body = json!({ "resource_id": other["id"] });
    assert_eq!(search(&node, &body).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn an_older_edition_still_returns_its_own_rows() {
    let node = node_with_catalogues();
    let id = shared(&node, &["prover.csv"]).await;
    let path = format!("/api/v1/datasets/{id}/files?name=prover.csv");
    send_as_operator(&node, "POST", &path, "text/csv", "Badplats;År\nÅviken;2027\n").await;
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    let older = view.files[0].editions[1].file;
    let rows = format!("/api/v1/datasets/{id}/rows?_format=csv&_limit=1");
    assert_eq!(get(&node, &rows).await.text(), "Badplats,År\r\nÅviken,2027\r\n");
    let before = get(&node, &format!("{rows}&_edition={older}")).await;
    assert_eq!(before.text(), "Badplats,År,E. coli\r\nÅviken,2025,1200\r\n");
    assert!(before.header("link").contains(&format!("_edition={older}")));
    let page = get(&node, &format!("/dataset/{id}/table?_edition={older}")).await.text();
    assert!(page.contains("Alsjön") && page.contains(&format!("value=\"{older}\"")));
    assert_eq!(get(&node, &format!("{rows}&_edition=x")).await.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn rows_have_a_total_and_default_to_the_first_file_with_a_table() {
    let node = node_with_catalogues();
    let id = shared(&node, &["prover.csv"]).await;
    let path = format!("/api/v1/datasets/{id}/files?name=a.txt");
    send_as_operator(&node, "POST", &path, "text/plain", "").await;
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert_eq!(view.files.len(), 2);
    let path = format!("/api/v1/datasets/{id}/rows?_format=csv&_search=2026&_limit=1");
    let rows = get(&node, &path).await;
    assert_eq!(rows.header("x-total-count"), "2");
    assert_eq!(rows.text(), "Badplats,År,E. coli\r\nAlsjön,2026,15\r\n");
}

/// Shares a file with the dataset, and returns the pages and API responses that show it.
async fn drawn(node: &Node, id: &str, name: &str, csv: &str) -> Vec<String> {
    let path = format!("/api/v1/datasets/{id}/files?name={name}");
    let shared = send_as_operator(node, "POST", &path, "text/csv", csv).await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    let table = format!("/dataset/{id}/table?_file={name}");
    let forms = ["info", "swagger", "json"].map(|form| format!("/rowstore/dataset/{id}/{form}"));
    let mut paths = vec![format!("/dataset/{id}"), table.clone()];
    paths.push(format!("{table}&_after={}", usize::MAX));
    paths.push(format!("{table}&_after={}&_limit={}", usize::MAX, usize::MAX));
    paths.extend(forms.map(|form| format!("{form}?_file={name}&_offset={}", i64::MAX)));
    paths
}

#[tokio::test]
async fn no_numbers_are_too_large_or_too_small_to_be_shown() {
    let node = node_with_catalogues();
    let id = shared(&node, &[]).await;
    let extremes =
        ["-1", "0", "1", "1.0e300", "-1.0e308", "1.7e308", "5e-324", "9223372036854775807", "1e15"];
    // The column names make the values positions, amounts or years, which are drawn differently.
    for (number, heads) in
        ["ålder;antal", "år;antal", "datum;summa", "lat;lon", "kod;nr"].into_iter().enumerate()
    {
        let rows = extremes.iter().zip(extremes.iter().rev().chain(&extremes));
        let rows: Vec<String> = rows.map(|(one, other)| format!("{one};{other}\n")).collect();
        let even: Vec<String> = extremes.iter().map(|one| format!("{one};{one}\n")).collect();
        let years = "2020;1.0e308\n2021;-1.0e308\n2022;1.0e308\n";
        let days = "0001-01-01;5e-324\n9999-12-31;0\n9999-12-30;5e-324\n";
        for (kind, rows) in [&rows.concat(), &even.concat(), years, days].into_iter().enumerate() {
            let name = format!("t{number}{kind}.csv");
            for path in drawn(&node, &id, &name, &format!("{heads}\n{rows}")).await {
                let answer = get(&node, &path).await;
                assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
                assert!(answer.text().len() < 200_000, "{path}: {} bytes", answer.text().len());
            }
        }
    }
}

#[tokio::test]
async fn csv_for_spreadsheets_escapes_formulas_and_csv_for_programs_is_exact() {
    let node = node_with_catalogues();
    let id = shared(&node, &[]).await;
    let file = "Namn;=2+2;Saldo\nA;=1+1;-1,5\nB;-2,5;3\nC;@SUM(1);-4\nD;- ingen;5\n";
    let path = format!("/api/v1/datasets/{id}/files?name=a.csv");
    assert_eq!(
        send_as_operator(&node, "POST", &path, "text/csv", file).await.status,
        StatusCode::OK
    );
    let exact = "Namn,=2+2,Saldo\r\nA,=1+1,-1.5\r\nB,\"-2,5\",3\r\nC,@SUM(1),-4\r\nD,- ingen,5\r\n";
    let comma =
        "Namn,'=2+2,Saldo\r\nA,'=1+1,-1.5\r\nB,\"-2,5\",3\r\nC,'@SUM(1),-4\r\nD,'- ingen,5\r\n";
    let semicolon =
        "\u{feff}Namn;'=2+2;Saldo\r\nA;'=1+1;-1,5\r\nB;-2,5;3\r\nC;'@SUM(1);-4\r\nD;'- ingen;5\r\n";
    for (query, expected) in [
        ("_format=csv", exact),
        ("_format=csv&_escape_formulas=false", exact),
        ("_format=csv&_escape_formulas=true", comma),
        ("_format=csv-semicolon", semicolon),
    ] {
        let answer = get(&node, &format!("/api/v1/datasets/{id}/rows?{query}")).await;
        assert_eq!(answer.text(), expected, "{query}");
    }
    let page = get(&node, &format!("/dataset/{id}/table")).await.text();
    let links = page.split("href=\"").filter_map(|rest| rest.split('"').next());
    let mut downloads = Vec::new();
    for link in links.filter(|link| link.contains("/rows.csv?")) {
        downloads.push(get(&node, &link.replace("&amp;", "&")).await.text());
    }
    assert_eq!(downloads, [semicolon, comma]);
}
