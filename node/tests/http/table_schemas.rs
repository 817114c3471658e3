//! Signed table schemas through the API: proposing, correcting, carrying over and withdrawing.

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{ColumnOutline, Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::record::{Record, RecordKind, Statement};
use dela_protocol::table_schema::FileSchemas;
use serde_json::{Value, json};

use super::fixture::{Node, TOKEN, empty_node};
use super::requests::{dataset_id, expect_json, try_put_csv};
use super::{Answer, get, send, send_as_operator};

const AMBIGUOUS: &str = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
const NEXT_MONTH: &str = "Plats,Halt\nÅviken,\"1,750\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";

async fn describe(node: &Node, name: &str, more: &str) {
    let turtle = format!(
        "<https://data.example.org/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         <http://purl.org/dc/terms/title> \"{name}\"@sv {more} ."
    );
    expect_json(&send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await);
}

/// A node whose dataset `bad` has `file` as `prover.csv`, and the report of the upload.
async fn sharing(file: &str) -> (Node, Value) {
    let node = empty_node();
    describe(&node, "bad", "").await;
    let report = expect_json(&put(&node, "name=prover.csv", file).await);
    (node, report)
}

fn path(node: &Node, rest: &str) -> String {
    format!("/api/v1/datasets/{}/{rest}", dataset_id(node, "bad"))
}

async fn put(node: &Node, query: &str, file: &str) -> Answer {
    try_put_csv(node, &dataset_id(node, "bad"), query, file).await
}

/// Returns the JSON at a path below the dataset `bad`.
async fn read(node: &Node, rest: &str) -> Value {
    expect_json(&get(node, &path(node, rest)).await)
}

/// Sends a schema for the dataset `bad`.
async fn set(node: &Node, query: &str, schema: &Value) -> Answer {
    let path = path(node, &format!("schema?{query}"));
    send_as_operator(node, "PUT", &path, "application/json", &schema.to_string()).await
}

/// Returns a schema by which "1,250" is 1.25.
fn decimal_comma() -> Value {
    json!({ "fields": [
        { "name": "Plats", "type": "string" },
        { "name": "Halt", "type": "number", "decimalChar": ",", "dela:unit": "mg/l" },
    ] })
}

fn codes(warnings: &Value, field: &str) -> Vec<String> {
    let warnings = warnings.as_array().map_or(&[][..], Vec::as_slice);
    warnings.iter().map(|warning| warning[field].as_str().unwrap().to_owned()).collect()
}

/// Returns the newest record with the schemas of the named file.
fn record(node: &Node, name: &str) -> Record {
    let entity = EntityId::of(&node.own, &FileSchemas::iri(&dataset_id(node, "bad"), name));
    node.index.reader().newest(&entity).unwrap().unwrap()
}

/// Sends a complete resumable upload, and returns its id.
async fn upload(node: &Node, content: &str) -> String {
    let tus = |request: axum::http::request::Builder| {
        request.header("authorization", format!("Bearer {TOKEN}")).header("tus-resumable", "1.0.0")
    };
    let begin = tus(Request::post("/api/v1/uploads")).header("upload-length", content.len());
    let begun = send(&node.router, begin.body(Body::empty()).unwrap()).await;
    let patch = tus(Request::patch(begun.header("location")))
        .header("upload-offset", 0)
        .header("content-type", "application/offset+octet-stream");
    let sent = send(&node.router, patch.body(Body::from(content.to_owned())).unwrap()).await;
    assert_eq!(sent.status, StatusCode::NO_CONTENT);
    begun.header("location").rsplit('/').next().unwrap().to_owned()
}

#[tokio::test]
async fn a_doubt_is_reported_wherever_the_table_is_until_a_schema_settles_it() {
    let (node, report) = sharing(AMBIGUOUS).await;
    assert_eq!(codes(&report["warnings"], "rule"), ["ambiguous-number"]);
    assert_eq!(report["schemas"][0], read(&node, "schema").await);
    let rows = read(&node, "rows").await;
    assert_eq!(
        (&rows["rows"][0]["Halt"], &rows["schema_status"]),
        (&json!("1,250"), &json!("inferred"))
    );
    assert_eq!(codes(&rows["warnings"], "code"), ["ambiguous-number"]);
    let csv = get(&node, &path(&node, "rows?_format=csv")).await;
    assert_eq!(csv.header("x-table-warnings"), "ambiguous-number");
    let listed = read(&node, "files").await;
    assert_eq!(codes(&listed["files"][0]["warnings"], "rule"), ["ambiguous-number"]);

    expect_json(&set(&node, "dry_run=true", &decimal_comma()).await);
    assert_eq!(read(&node, "rows").await, rows, "a dry run changes nothing");
    let corrected = expect_json(&set(&node, "", &decimal_comma()).await);
    assert_eq!((&corrected["is_new"], &corrected["warnings"]), (&json!(false), &Value::Null));
    let rows = read(&node, "rows").await;
    assert_eq!(
        (&rows["rows"][0]["Halt"], &rows["schema_status"]),
        (&json!(1.25), &json!("confirmed"))
    );
    assert_eq!(rows["warnings"], json!([]));
    let view: DatasetView = get(&node, path(&node, "").trim_end_matches('/')).await.json();
    let [edition] = view.files[0].editions.as_slice() else { panic!("{:?}", view.files) };
    assert_eq!(edition.tables[0].columns[1].unit, "mg/l", "the signed outline follows");
}

#[tokio::test]
async fn a_confirmed_schema_carries_over_and_survives_the_same_bytes() {
    let (node, _) = sharing(AMBIGUOUS).await;
    expect_json(&set(&node, "", &decimal_comma()).await);
    let signed = record(&node, "prover.csv");
    expect_json(&put(&node, "name=prover.csv", AMBIGUOUS).await);
    assert_eq!(record(&node, "prover.csv"), signed);

    let report = expect_json(&put(&node, "name=prover.csv", NEXT_MONTH).await);
    let counts = json!({ "added": 1, "removed": 0, "changed": 1, "unchanged": 1 });
    assert_eq!((&report["warnings"], &report["difference"]["counts"]), (&Value::Null, &counts));
    assert_eq!(read(&node, "rows").await["rows"][2]["Halt"], 3.125);
    assert_eq!(read(&node, "changes").await["difference"], report["difference"]);
    let listed = read(&node, "files").await;
    let [new, old] = listed["files"][0]["editions"].as_array().unwrap().as_slice() else {
        panic!()
    };
    assert_eq!((&new["changes"]["since"], &new["changes"]["added"]), (&old["file"], &json!(1)));
    let old = old["file"].as_str().unwrap();
    assert_eq!(read(&node, &format!("rows?_edition={old}")).await["rows"][0]["Halt"], 1.25);
}

#[tokio::test]
async fn a_file_that_no_longer_fits_gets_a_warning_and_no_chart() {
    let (node, _) = sharing(AMBIGUOUS).await;
    expect_json(&set(&node, "", &decimal_comma()).await);
    let report =
        expect_json(&put(&node, "name=prover.csv", "Skola;Elever\nBok;300\nEk;200\n").await);
    assert_eq!(codes(&report["warnings"], "rule")[0], "schema-misfit");
    let rows = read(&node, "rows").await;
    assert_eq!(
        (&rows["rows"][0]["Elever"], &rows["schema_status"]),
        (&json!(300), &json!("inferred"))
    );
    assert_eq!(codes(&rows["warnings"], "code")[0], "schema-misfit");
    let signed = record(&node, "prover.csv").file_schemas().unwrap();
    let signed: Value = serde_json::from_str(&signed.editions[0].1).unwrap();
    assert_eq!(
        (&signed["chart"], &signed["tables"][0]["chart"]["show"]),
        (&Value::Null, &json!("none"))
    );

    expect_json(&put(&node, "name=prover.csv", NEXT_MONTH).await);
    assert_eq!(read(&node, "rows").await["schema_status"], "confirmed", "the next one fits again");
}

#[tokio::test]
async fn a_supplied_schema_that_does_not_fit_changes_nothing() {
    let (node, _) = sharing(AMBIGUOUS).await;
    let signed = record(&node, "prover.csv");
    let other = json!({ "fields": [{ "name": "Skola" }, { "name": "Halt" }] });
    let refused = set(&node, "", &other).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(refused.text().contains("Skola"), "{}", refused.text());
    assert_eq!(set(&node, "", &json!({ "name": "x" })).await.status, StatusCode::BAD_REQUEST);
    assert_eq!(set(&node, "_table=1", &decimal_comma()).await.status, StatusCode::BAD_REQUEST);
    let query = format!("name=prover.csv&schema={}", upload(&node, &other.to_string()).await);
    assert_eq!(put(&node, &query, NEXT_MONTH).await.status, StatusCode::UNPROCESSABLE_ENTITY);
    let anonymous = Request::put(path(&node, "schema")).body(decimal_comma().to_string().into());
    assert_eq!(send(&node.router, anonymous.unwrap()).await.status, StatusCode::UNAUTHORIZED);
    assert_eq!(record(&node, "prover.csv"), signed);
}

#[tokio::test]
async fn a_file_without_a_dataset_is_previewed_and_published_with_a_schema() {
    let node = empty_node();
    let preview = expect_json(
        &send_as_operator(&node, "POST", "/api/v1/previews?name=a.csv", "text/csv", AMBIGUOUS)
            .await,
    );
    assert_eq!(codes(&preview["warnings"], "rule"), ["ambiguous-number"]);
    assert_eq!(preview["schemas"][0]["fields"][1]["name"], "Halt");
    assert_eq!(node.files_in("files"), 0);

    let file = upload(&node, AMBIGUOUS).await;
    let schema = upload(&node, &decimal_comma().to_string()).await;
    let dataset = json!({ "title": [{ "text": "Bad" }], "description": [{ "text": "Prover" }] });
    let path = format!("/api/v1/datasets?name=a.csv&upload={file}&schema={schema}");
    let published = expect_json(
        &send_as_operator(&node, "POST", &path, "application/json", &dataset.to_string()).await,
    );
    let rows = format!("/api/v1/datasets/{}/rows", published["id"].as_str().unwrap());
    assert_eq!(expect_json(&get(&node, &rows).await)["rows"][1]["Halt"], 2.5);
}

#[tokio::test]
async fn a_file_without_a_table_says_why() {
    let (node, report) = sharing("%PDF-1.7").await;
    let reason = report["no_table"].as_str().unwrap();
    assert_eq!(read(&node, "files").await["files"][0]["no_table"], reason);
    let rows = get(&node, &path(&node, "rows")).await;
    assert_eq!(rows.status, StatusCode::NOT_FOUND);
    assert!(rows.text().contains(reason), "{}", rows.text());
}

#[tokio::test]
async fn two_datasets_with_the_same_bytes_each_get_their_own_reading() {
    let (node, _) = sharing(AMBIGUOUS).await;
    expect_json(&set(&node, "", &decimal_comma()).await);
    describe(&node, "annat", "").await;
    let other = format!("/api/v1/datasets/{}", dataset_id(&node, "annat"));
    expect_json(
        &send_as_operator(
            &node,
            "POST",
            &format!("{other}/files?name=b.csv"),
            "text/csv",
            AMBIGUOUS,
        )
        .await,
    );
    for _ in 0..2 {
        assert_eq!(read(&node, "rows").await["rows"][0]["Halt"], 1.25);
        assert_eq!(
            expect_json(&get(&node, &format!("{other}/rows")).await)["rows"][0]["Halt"],
            "1,250"
        );
    }
}

#[tokio::test]
async fn a_file_replaces_one_with_another_name_and_its_citation_still_works() {
    let (node, _) = sharing(AMBIGUOUS).await;
    expect_json(&set(&node, "", &decimal_comma()).await);
    let listed = read(&node, "files").await;
    let citation = listed["files"][0]["editions"][0]["citation"].as_str().unwrap();
    let cited = &citation[citation.find("/dataset/").unwrap()..];
    let missing = put(&node, "name=dec.csv&replaces=nov.csv", NEXT_MONTH).await;
    assert_eq!(missing.status, StatusCode::NOT_FOUND);
    // The same request may be repeated, although the old name has gone.
    for _ in 0..2 {
        expect_json(&put(&node, "name=dec.csv&replaces=prover.csv", NEXT_MONTH).await);
    }
    assert_eq!(codes(&read(&node, "files").await["files"], "name"), ["dec.csv"]);
    assert_eq!(read(&node, "rows?_file=prover.csv").await["rows"][0]["Halt"], 1.75);
    assert_eq!(get(&node, cited).await.text(), AMBIGUOUS);
    assert_eq!(record(&node, "prover.csv").kind(), RecordKind::Withdrawal);
    assert_eq!(
        expect_json(&send_as_operator(&node, "GET", "/api/v1/trash", "text/plain", "").await)["files"],
        json!([])
    );

    expect_json(&put(&node, "name=annat.csv", AMBIGUOUS).await);
    let taken = put(&node, "name=annat.csv&replaces=dec.csv", NEXT_MONTH).await;
    assert_eq!(taken.status, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn a_schema_goes_with_its_edition_and_comes_back_from_the_trash() {
    let (node, first) = sharing(AMBIGUOUS).await;
    expect_json(&set(&node, "", &decimal_comma()).await);
    expect_json(&put(&node, "name=prover.csv", NEXT_MONTH).await);
    let first = first["edition"]["file"].as_str().unwrap();
    let remove = path(&node, &format!("files?name=prover.csv&edition={first}"));
    assert_eq!(
        send_as_operator(&node, "DELETE", &remove, "text/plain", "").await.status,
        StatusCode::NO_CONTENT
    );
    assert_eq!(record(&node, "prover.csv").file_schemas().unwrap().editions.len(), 1);

    let restricted = "; <http://purl.org/dc/terms/accessRights> \
        <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    describe(&node, "bad", restricted).await;
    assert_eq!(record(&node, "prover.csv").kind(), RecordKind::Withdrawal);
    let events = get(&node, "/api/v1/events/latest").await.text();
    assert!(events.contains("example.org/bad") && !events.contains("urn:dela:"), "{events}");
    describe(&node, "bad", &restricted.replace("NON_PUBLIC", "PUBLIC")).await;
    expect_json(
        &send_as_operator(
            &node,
            "POST",
            "/api/v1/trash/prover.csv/restore",
            "application/json",
            "",
        )
        .await,
    );
    assert_eq!(read(&node, "rows").await["rows"][0]["Halt"], 1.75);
}

/// Shares a file as release 0.1.0 did: with these outlines, and without a schema.
/// Each outline is a table's column names and its first row.
async fn shared_by_release(file: &str, outlines: &[(&[&str], &[&str])]) -> Node {
    let (node, _) = sharing(file).await;
    let dataset = dataset_id(&node, "bad");
    let mut files =
        get(&node, &format!("/api/v1/datasets/{dataset}")).await.json::<DatasetView>().files;
    let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect::<Vec<_>>();
    let outlines = outlines.iter().map(|(names, first)| {
        let columns =
            texts(names).into_iter().map(|name| ColumnOutline { name, ..Default::default() });
        TableOutline {
            columns: columns.collect(),
            first_rows: vec![texts(first)],
            ..Default::default()
        }
    });
    files[0].editions[0].tables = outlines.collect();
    let no_schema = Statement::withdraw(&FileSchemas::iri(&dataset, "prover.csv"), "");
    node.world().publish(true, &[no_schema, Editions { dataset, files }.statement()]);
    node
}

#[tokio::test]
async fn an_edition_of_the_release_keeps_its_column_names_until_a_schema_is_confirmed() {
    let file = "region;2024\nProvby;1200\nHavsvik;800\nTallmark;300\n";
    // The release read the header as a row of data.
    let node = shared_by_release(file, &[(&["column_1", "column_2"], &["region", "2024"])]).await;
    // Uploading the same bytes again changes nothing.
    for _ in 0..2 {
        let rows = read(&node, "rows?column_1=Provby").await;
        assert_eq!(rows["rows"], json!([{ "column_1": "Provby", "column_2": 1200 }]));
        assert_eq!(rows["warnings"][0]["code"], "read-differently");
        assert!(rows["warnings"][0]["message"]["en"].as_str().unwrap().contains("region, 2024"));
        expect_json(&put(&node, "name=prover.csv", file).await);
    }
    assert_eq!(read(&node, "files").await["files"][0]["warnings"][0]["rule"], "read-differently");
    let page = get(&node, &format!("/dataset/{}", dataset_id(&node, "bad"))).await.text();
    assert!(!page.contains("<figure"), "{page}");

    let schema = json!({ "fields": [{ "name": "region" }, { "name": "2024", "type": "integer" }] });
    expect_json(&set(&node, "", &schema).await);
    let rows = read(&node, "rows").await;
    assert_eq!((&rows["total"], &rows["warnings"]), (&json!(3), &json!([])));
}

#[tokio::test]
async fn an_edition_of_the_release_keeps_its_table_order() {
    let file = r#"{"orter": [{"ort": "A"}, {"ort": "B"}, {"ort": "C"}], "prov": [{"halt": 1}, {"halt": 2}]}"#;
    let node = empty_node();
    describe(&node, "bad", "").await;
    expect_json(
        &send_as_operator(
            &node,
            "POST",
            &path(&node, "files?name=a.json"),
            "application/json",
            file,
        )
        .await,
    );
    assert_eq!(read(&node, "rows").await["columns"][0]["name"], "ort");

    // The release signed only the second list, which therefore stays first.
    let node = shared_by_release(file, &[(&["halt"], &["1"])]).await;
    assert_eq!(read(&node, "rows").await["columns"][0]["name"], "halt");
    assert_eq!(read(&node, "rows?_table=1").await["columns"][0]["name"], "ort");
}

#[tokio::test]
async fn a_signed_table_that_is_no_longer_detected_keeps_its_place_until_a_schema_is_confirmed() {
    let signed: [(&[&str], &[&str]); 2] = [(&["Läs", "mig"], &[]), (&["Plats", "Halt"], &[])];
    let node = shared_by_release(AMBIGUOUS, &signed).await;
    let first = read(&node, "rows").await;
    assert_eq!((&first["total"], &first["columns"][1]["name"]), (&json!(0), &json!("mig")));
    assert_eq!(codes(&first["warnings"], "code"), ["read-differently"]);
    assert_eq!(read(&node, "rows?_table=1").await["total"], 2);
    expect_json(&set(&node, "", &decimal_comma()).await);
    assert_eq!(read(&node, "rows").await["rows"][0]["Halt"], 1.25);
}

#[tokio::test]
async fn an_earlier_editions_notes_do_not_cut_rows_off_a_later_one() {
    let first = "Plats;Halt\nA;1,5\nB;2\nC;4\n\nKälla: Provby kommun\nUppdaterad i maj\n";
    let (node, _) = sharing(first).await;
    expect_json(&set(&node, "", &read(&node, "schema").await).await);
    let later = "Plats;Halt\nA;1,5\nB;2\nC;4\nD;8\nE;16\n";
    let report = expect_json(&put(&node, "name=prover.csv", later).await);
    assert_eq!(codes(&report["warnings"], "rule")[0], "schema-misfit");
    assert_eq!(report["difference"]["counts"]["added"], 2);
    let rows = read(&node, "rows").await;
    assert_eq!(
        (&rows["rows"][4]["Halt"], &rows["schema_status"]),
        (&json!(16), &json!("inferred"))
    );
}
