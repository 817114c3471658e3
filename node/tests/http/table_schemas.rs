//! Signed table schemas through the API: proposing, correcting, carrying over and withdrawing.

use axum::http::{Request, StatusCode};
use dela_protocol::edition::{ColumnOutline, Editions, TableOutline};
use dela_protocol::id::EntityId;
use dela_protocol::record::{Record, RecordKind, Statement};
use dela_protocol::table_schema::FileSchemas;
use serde_json::{Value, json};

use super::fixture::{Node, empty_node};
use super::requests::{
    NON_PUBLIC, PUBLIC, assert_contains, assert_lacks, assert_status, dataset_id, dataset_view,
    expect_json, field_of_each, file_id, get_json, get_page, post_turtle, put_csv, remove_edition,
    restore_from_trash, send_json, trashed_files, try_put_csv, try_put_file, turtle_with,
};
use super::specifications::sign_as_own_agency;
use super::uploads::upload_whole;
use super::{Answer, get, send, send_as_operator};

/// A table in which a comma may be a decimal mark or a thousands separator.
const AMBIGUOUS_COMMAS: &str = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";

/// Returns a schema for the columns `Plats` and `Halt`, by which "1,250" is 1.25 mg/l.
fn decimal_comma_schema() -> Value {
    json!({ "fields": [
        { "name": "Plats", "type": "string" },
        { "name": "Halt", "type": "number", "decimalChar": ",", "dela:unit": "mg/l" },
    ] })
}

async fn publish_description(node: &Node, name: &str, properties: &[&str]) {
    expect_json(&post_turtle(node, "/api/v1/datasets", &turtle_with(name, properties)).await);
}

/// A node with one dataset, whose name is `bad`.
struct Dataset {
    node: Node,
    id: EntityId,
}

impl Dataset {
    async fn without_files() -> Self {
        let node = empty_node();
        publish_description(&node, "bad", &[]).await;
        Self { id: dataset_id(&node, "bad"), node }
    }

    async fn with_file(name: &str, content: &str) -> Self {
        let dataset = Self::without_files().await;
        dataset.upload(name, content).await;
        dataset
    }

    /// Uploads a file under this name, which options may follow, and returns the report.
    async fn upload(&self, name: &str, content: &str) -> Value {
        put_csv(&self.node, &self.id, name, content).await.json()
    }

    async fn try_upload(&self, name: &str, content: &str) -> Answer {
        try_put_csv(&self.node, &self.id, &format!("name={name}"), content).await
    }

    fn api_path(&self, subpath: &str) -> String {
        format!("/api/v1/datasets/{}/{subpath}", self.id)
    }

    /// Returns the JSON at a path below the dataset.
    async fn get_json(&self, subpath: &str) -> Value {
        get_json(&self.node, &self.api_path(subpath)).await
    }

    /// Sends a JSON body to a path below the dataset, with the method PUT.
    async fn put_json(&self, subpath: &str, body: &Value) -> Answer {
        send_json(&self.node, "PUT", &self.api_path(subpath), body).await
    }

    /// Confirms a schema for the dataset's table, and returns the report.
    async fn confirm_schema(&self, schema: &Value) -> Value {
        expect_json(&self.put_json("schema", schema).await)
    }

    /// Returns the newest record with the schemas of the named file.
    fn schema_record(&self, name: &str) -> Record {
        let entity = EntityId::of(&self.node.own, &FileSchemas::iri(&self.id, name));
        self.node.index.reader().newest(&entity).unwrap().unwrap()
    }

    /// Returns the signed schema of the newest edition of the named file.
    fn signed_schema(&self, name: &str) -> Value {
        let schemas = self.schema_record(name).file_schemas().unwrap();
        serde_json::from_str(&schemas.editions[0].1).unwrap()
    }

    /// Shares a file as release 0.1.0 did: with these outlines of its tables, and without a schema.
    async fn from_first_release(content: &str, outlines: Vec<TableOutline>) -> Self {
        let dataset = Self::with_file("prover.csv", content).await;
        let mut files = dataset_view(&dataset.node, &dataset.id).await.files;
        files[0].editions[0].tables = outlines;
        let no_schema = Statement::withdraw(&FileSchemas::iri(&dataset.id, "prover.csv"), "");
        let editions = Editions { dataset: dataset.id, files }.statement();
        sign_as_own_agency(&dataset.node, &[no_schema, editions]);
        dataset
    }
}

/// Returns the outline of a table with these column names and this first row.
fn outline(column_names: &[&str], first_row: &[&str]) -> TableOutline {
    let column = |name: &&str| ColumnOutline { name: (*name).to_owned(), ..Default::default() };
    TableOutline {
        columns: column_names.iter().map(column).collect(),
        first_rows: vec![first_row.iter().map(|cell| (*cell).to_owned()).collect()],
        ..Default::default()
    }
}

#[tokio::test]
async fn an_ambiguous_number_has_a_warning_everywhere_until_a_schema_settles_it() {
    let dataset = Dataset::without_files().await;

    let report =
        dataset.upload("prover.csv", "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n").await;
    assert_eq!(field_of_each(&report["warnings"], "rule"), ["ambiguous-number"]);
    assert_eq!(report["schemas"][0], dataset.get_json("schema").await);
    let inferred = dataset.get_json("rows").await;
    assert_eq!(inferred["rows"][0]["Halt"], "1,250");
    assert_eq!(inferred["schema_status"], "inferred");
    assert_eq!(field_of_each(&inferred["warnings"], "code"), ["ambiguous-number"]);
    let csv = get(&dataset.node, &dataset.api_path("rows?_format=csv")).await;
    assert_eq!(csv.header("x-table-warnings"), "ambiguous-number");
    let listing = dataset.get_json("files").await;
    assert_eq!(field_of_each(&listing["files"][0]["warnings"], "rule"), ["ambiguous-number"]);

    // The schema states a decimal comma and the unit mg/l.
    expect_json(&dataset.put_json("schema?dry_run=true", &decimal_comma_schema()).await);
    assert_eq!(dataset.get_json("rows").await, inferred, "a dry run changes nothing");
    let confirmation = dataset.confirm_schema(&decimal_comma_schema()).await;
    assert_eq!(confirmation["is_new"], false);
    assert_eq!(confirmation["warnings"], Value::Null);

    let confirmed = dataset.get_json("rows").await;
    assert_eq!(confirmed["rows"][0]["Halt"], 1.25);
    assert_eq!(confirmed["schema_status"], "confirmed");
    assert_eq!(confirmed["warnings"], json!([]));
    let editions = dataset_view(&dataset.node, &dataset.id).await.files.remove(0).editions;
    assert_eq!(editions.len(), 1);
    assert_eq!(editions[0].tables[0].columns[1].unit, "mg/l", "the signed outline follows");
}

#[tokio::test]
async fn a_confirmed_schema_applies_to_later_uploads() {
    let first = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
    let second = "Plats,Halt\nÅviken,\"1,750\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";
    let dataset = Dataset::with_file("prover.csv", first).await;
    dataset.confirm_schema(&decimal_comma_schema()).await;
    let confirmed_record = dataset.schema_record("prover.csv");

    dataset.upload("prover.csv", first).await;
    assert_eq!(dataset.schema_record("prover.csv"), confirmed_record);

    let report = dataset.upload("prover.csv", second).await;
    assert_eq!(report["warnings"], Value::Null);
    let counts = json!({ "added": 1, "removed": 0, "changed": 1, "unchanged": 1 });
    assert_eq!(report["difference"]["counts"], counts);
    assert_eq!(dataset.get_json("changes").await["difference"], report["difference"]);
    assert_eq!(dataset.get_json("rows").await["rows"][2]["Halt"], 3.125);

    let listing = dataset.get_json("files").await;
    let editions = listing["files"][0]["editions"].as_array().unwrap();
    assert_eq!(editions.len(), 2);
    assert_eq!(editions[0]["changes"]["since"], editions[1]["file"]);
    assert_eq!(editions[0]["changes"]["added"], 1);
    let first_rows = dataset.get_json(&format!("rows?_edition={}", file_id(first))).await;
    assert_eq!(first_rows["rows"][0]["Halt"], 1.25);
}

/// The next edition of [`AMBIGUOUS_COMMAS`], in which the first value is "1,750".
const NEXT_MONTH: &str = "Plats,Halt\nÅviken,\"1,750\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";

#[tokio::test]
async fn an_edition_that_does_not_fit_the_confirmed_schema_gets_a_warning_and_no_chart() {
    let dataset = Dataset::with_file("prover.csv", AMBIGUOUS_COMMAS).await;
    dataset.confirm_schema(&decimal_comma_schema()).await;
    let with_other_columns = "Skola;Elever\nBok;300\nEk;200\n";

    let report = dataset.upload("prover.csv", with_other_columns).await;
    assert_eq!(report["warnings"][0]["rule"], "schema-misfit");
    let rows = dataset.get_json("rows").await;
    assert_eq!(rows["rows"][0]["Elever"], 300);
    assert_eq!(rows["schema_status"], "inferred");
    assert_eq!(rows["warnings"][0]["code"], "schema-misfit");
    let signed = dataset.signed_schema("prover.csv");
    assert_eq!(signed["chart"], Value::Null);
    assert_eq!(signed["tables"][0]["chart"]["show"], "none");

    // The next edition has the confirmed columns again.
    dataset.upload("prover.csv", NEXT_MONTH).await;
    assert_eq!(dataset.get_json("rows").await["schema_status"], "confirmed");
}

#[tokio::test]
async fn a_refused_schema_changes_nothing() {
    // The file has one table, with the columns Plats and Halt.
    let dataset = Dataset::with_file("prover.csv", AMBIGUOUS_COMMAS).await;
    let record_before = dataset.schema_record("prover.csv");
    let with_unknown_column = json!({ "fields": [{ "name": "Skola" }, { "name": "Halt" }] });

    let misfit = dataset.put_json("schema", &with_unknown_column).await;
    assert_status(&misfit, StatusCode::UNPROCESSABLE_ENTITY);
    assert_contains(&misfit.text(), "Skola");

    let without_fields = dataset.put_json("schema", &json!({ "name": "x" })).await;
    assert_status(&without_fields, StatusCode::BAD_REQUEST);

    let for_second_table = dataset.put_json("schema?_table=1", &decimal_comma_schema()).await;
    assert_status(&for_second_table, StatusCode::BAD_REQUEST);

    let schema_id = upload_whole(&dataset.node, &with_unknown_column.to_string()).await;
    let with_edition =
        dataset.try_upload(&format!("prover.csv&schema={schema_id}"), NEXT_MONTH).await;
    assert_status(&with_edition, StatusCode::UNPROCESSABLE_ENTITY);

    let request =
        Request::put(dataset.api_path("schema")).body(decimal_comma_schema().to_string().into());
    let without_token = send(&dataset.node.router, request.unwrap()).await;
    assert_status(&without_token, StatusCode::UNAUTHORIZED);

    assert_eq!(dataset.schema_record("prover.csv"), record_before);
}

#[tokio::test]
async fn a_file_without_a_dataset_is_previewed_and_published_with_a_schema() {
    let node = empty_node();
    let file = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";

    let preview =
        send_as_operator(&node, "POST", "/api/v1/previews?name=a.csv", "text/csv", file).await;
    let preview = expect_json(&preview);
    assert_eq!(field_of_each(&preview["warnings"], "rule"), ["ambiguous-number"]);
    assert_eq!(preview["schemas"][0]["fields"][1]["name"], "Halt");
    assert_eq!(node.files_in("files"), 0);

    let file_upload = upload_whole(&node, file).await;
    let schema_upload = upload_whole(&node, &decimal_comma_schema().to_string()).await;
    let path = format!("/api/v1/datasets?name=a.csv&upload={file_upload}&schema={schema_upload}");
    let dataset = json!({ "title": [{ "text": "Bad" }], "description": [{ "text": "Prover" }] });
    let published = expect_json(&send_json(&node, "POST", &path, &dataset).await);

    let id = published["id"].as_str().unwrap();
    let rows = get_json(&node, &format!("/api/v1/datasets/{id}/rows")).await;
    assert_eq!(rows["rows"][1]["Halt"], 2.5);
}

#[tokio::test]
async fn a_file_without_a_table_says_why() {
    let dataset = Dataset::without_files().await;

    let report = dataset.upload("prover.csv", "%PDF-1.7").await;

    let reason = report["no_table"].as_str().unwrap();
    assert_eq!(dataset.get_json("files").await["files"][0]["no_table"], reason);
    let rows = get(&dataset.node, &dataset.api_path("rows")).await;
    assert_status(&rows, StatusCode::NOT_FOUND);
    assert_contains(&rows.text(), reason);
}

#[tokio::test]
async fn two_datasets_with_the_same_bytes_each_get_their_own_reading() {
    let file = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
    let confirmed = Dataset::with_file("prover.csv", file).await;
    confirmed.confirm_schema(&decimal_comma_schema()).await;
    let node = &confirmed.node;
    publish_description(node, "annat", &[]).await;
    let unconfirmed = dataset_id(node, "annat");
    put_csv(node, &unconfirmed, "b.csv", file).await;

    // The second round would show a reading that was cached for the wrong dataset.
    for _ in 0..2 {
        let with_schema = confirmed.get_json("rows").await;
        let without_schema = get_json(node, &format!("/api/v1/datasets/{unconfirmed}/rows")).await;
        assert_eq!(with_schema["rows"][0]["Halt"], 1.25);
        assert_eq!(without_schema["rows"][0]["Halt"], "1,250");
    }
}

/// Returns the path in the citation of the newest edition of the dataset's first file.
async fn cited_path(dataset: &Dataset) -> String {
    let listing = dataset.get_json("files").await;
    let citation = listing["files"][0]["editions"][0]["citation"].as_str().unwrap();
    citation[citation.find("/dataset/").unwrap()..].to_owned()
}

#[tokio::test]
async fn a_file_that_replaces_one_with_another_name_inherits_its_schema_and_citations() {
    let first = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
    let second = "Plats,Halt\nÅviken,\"1,750\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";
    let dataset = Dataset::with_file("prover.csv", first).await;
    dataset.confirm_schema(&decimal_comma_schema()).await;
    let citation = cited_path(&dataset).await;

    let of_unknown_file = dataset.try_upload("dec.csv&replaces=nov.csv", second).await;
    assert_status(&of_unknown_file, StatusCode::NOT_FOUND);

    // The same request may be repeated, although the old name has gone.
    dataset.upload("dec.csv&replaces=prover.csv", second).await;
    dataset.upload("dec.csv&replaces=prover.csv", second).await;

    assert_eq!(field_of_each(&dataset.get_json("files").await["files"], "name"), ["dec.csv"]);
    let by_old_name = dataset.get_json("rows?_file=prover.csv").await;
    assert_eq!(by_old_name["rows"][0]["Halt"], 1.75);
    assert_eq!(get_page(&dataset.node, &citation).await, first);
    assert_eq!(dataset.schema_record("prover.csv").kind(), RecordKind::Withdrawal);
    assert_eq!(trashed_files(&dataset.node).await, []);

    dataset.upload("annat.csv", first).await;
    let under_taken_name = dataset.try_upload("annat.csv&replaces=dec.csv", second).await;
    assert_status(&under_taken_name, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn a_schema_goes_with_its_edition_and_comes_back_from_the_trash() {
    let first = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
    let second = "Plats,Halt\nÅviken,\"1,750\"\nAlsjön,\"2,500\"\nEkudden,\"3,125\"\n";
    let dataset = Dataset::with_file("prover.csv", first).await;
    dataset.confirm_schema(&decimal_comma_schema()).await;
    dataset.upload("prover.csv", second).await;
    let node = &dataset.node;

    remove_edition(node, &dataset.id, "prover.csv", file_id(first)).await;
    let schemas = dataset.schema_record("prover.csv").file_schemas().unwrap();
    assert_eq!(schemas.editions.len(), 1);

    // A restriction moves the file to the trash. The events do not name the schema record.
    publish_description(node, "bad", &[NON_PUBLIC]).await;
    assert_eq!(dataset.schema_record("prover.csv").kind(), RecordKind::Withdrawal);
    let events = get_page(node, "/api/v1/events/latest").await;
    assert_contains(&events, "example.org/bad");
    assert_lacks(&events, "urn:dela:");

    publish_description(node, "bad", &[PUBLIC]).await;
    expect_json(&restore_from_trash(node, "prover.csv").await);
    assert_eq!(dataset.get_json("rows").await["rows"][0]["Halt"], 1.75);
}

#[tokio::test]
async fn an_edition_of_the_first_release_keeps_its_column_names_until_a_schema_is_confirmed() {
    let file = "region;2024\nProvby;1200\nHavsvik;800\nTallmark;300\n";
    let header_read_as_data = outline(&["column_1", "column_2"], &["region", "2024"]);
    let dataset = Dataset::from_first_release(file, vec![header_read_as_data]).await;

    // Uploading the same bytes again changes nothing.
    for _ in 0..2 {
        let rows = dataset.get_json("rows?column_1=Provby").await;
        assert_eq!(rows["rows"], json!([{ "column_1": "Provby", "column_2": 1200 }]));
        let warning = &rows["warnings"][0];
        assert_eq!(warning["code"], "read-differently");
        assert_contains(warning["message"]["en"].as_str().unwrap(), "region, 2024");
        dataset.upload("prover.csv", file).await;
    }
    let listing = dataset.get_json("files").await;
    assert_eq!(listing["files"][0]["warnings"][0]["rule"], "read-differently");
    let page = get_page(&dataset.node, &format!("/dataset/{}", dataset.id)).await;
    assert_lacks(&page, "<figure");

    let schema = json!({ "fields": [{ "name": "region" }, { "name": "2024", "type": "integer" }] });
    dataset.confirm_schema(&schema).await;
    let confirmed = dataset.get_json("rows").await;
    assert_eq!(confirmed["total"], 3);
    assert_eq!(confirmed["warnings"], json!([]));
}

const PLACES_THEN_SAMPLES: &str =
    r#"{"orter": [{"ort": "A"}, {"ort": "B"}, {"ort": "C"}], "prov": [{"halt": 1}, {"halt": 2}]}"#;

#[tokio::test]
async fn a_new_edition_has_its_list_of_places_before_its_list_of_samples() {
    let dataset = Dataset::without_files().await;

    let upload = try_put_file(
        &dataset.node,
        &dataset.id,
        "name=a.json",
        "application/json",
        PLACES_THEN_SAMPLES,
    );
    expect_json(&upload.await);

    assert_eq!(dataset.get_json("rows").await["columns"][0]["name"], "ort");
}

#[tokio::test]
async fn an_edition_of_the_first_release_keeps_its_table_order() {
    let only_samples = outline(&["halt"], &["1"]);
    let dataset = Dataset::from_first_release(PLACES_THEN_SAMPLES, vec![only_samples]).await;

    assert_eq!(dataset.get_json("rows").await["columns"][0]["name"], "halt");
    assert_eq!(dataset.get_json("rows?_table=1").await["columns"][0]["name"], "ort");
}

#[tokio::test]
async fn a_signed_table_that_is_no_longer_detected_keeps_its_place_until_a_schema_is_confirmed() {
    let file = "Plats,Halt\nÅviken,\"1,250\"\nAlsjön,\"2,500\"\n";
    let undetected = outline(&["Läs", "mig"], &[]);
    let detected = outline(&["Plats", "Halt"], &[]);
    let dataset = Dataset::from_first_release(file, vec![undetected, detected]).await;

    let first_table = dataset.get_json("rows").await;
    assert_eq!(first_table["total"], 0);
    assert_eq!(first_table["columns"][1]["name"], "mig");
    assert_eq!(field_of_each(&first_table["warnings"], "code"), ["read-differently"]);
    assert_eq!(dataset.get_json("rows?_table=1").await["total"], 2);

    dataset.confirm_schema(&decimal_comma_schema()).await;
    assert_eq!(dataset.get_json("rows").await["rows"][0]["Halt"], 1.25);
}

#[tokio::test]
async fn an_earlier_editions_notes_do_not_cut_rows_off_a_later_one() {
    let ending_in_two_notes =
        "Plats;Halt\nA;1,5\nB;2\nC;4\n\nKälla: Provby kommun\nUppdaterad i maj\n";
    let ending_in_two_new_rows = "Plats;Halt\nA;1,5\nB;2\nC;4\nD;8\nE;16\n";
    let dataset = Dataset::with_file("prover.csv", ending_in_two_notes).await;
    let inferred_schema = dataset.get_json("schema").await;
    dataset.confirm_schema(&inferred_schema).await;

    let report = dataset.upload("prover.csv", ending_in_two_new_rows).await;

    assert_eq!(report["warnings"][0]["rule"], "schema-misfit");
    assert_eq!(report["difference"]["counts"]["added"], 2);
    let rows = dataset.get_json("rows").await;
    assert_eq!(rows["rows"][4]["Halt"], 16);
    assert_eq!(rows["schema_status"], "inferred");
}
