//! Combined tables: their rows and sources, how they follow changes, and what they leave on disk.

use core::time::Duration;
use std::path::{Path, PathBuf};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_core::combined::CombinedSettings;
use dela_core::files::cache::FileCache;
use dela_files::Files;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::EntityId;
use dela_protocol::pieces::{Leaves, PieceQuestion};
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};

use super::damaged_tables::replace_silently;
use super::fixture::{Node, empty_node};
use super::mcp::{call_tool, has_note};
use super::requests::{expect_json, get_with_headers};
use super::{Answer, assert_contains, assert_lacks, get, send, send_as_operator};

mod batches;
mod gaps;
mod quoted;
mod responses;
mod short;
mod sums;

const IRI: &str = "https://spec.example/ledger";
const CONFORMS_TO_SPECIFICATION: &str = "; dct:conformsTo <https://spec.example/ledger>";
const CC0: &str = "; dct:license <http://creativecommons.org/publicdomain/zero/1.0/>";

const JANUARY_A1_A2: &str = "id;datum;leverantör;belopp\nA1;2025-01-02;Skolmat AB;10,50\n\
    A2;2025-01-20;Taxi AB;4,00\n";
const FEBRUARY_A3: &str = "id;datum;leverantör;belopp\nA3;2025-02-03;Skolmat AB;1,25\n";
const LEDGER_N1: &str = "ID,Datum,Leverantör,Belopp\nN1,2025-01-05,Skolmat AB,100.00\n";
const REMOTE_F1: &str = "id;datum;leverantör;belopp\nF1;2025-01-09;Taxi AB;9,00\n";

/// The names of the two publishers' datasets.
const SYDBY: &str = "south";
const NORRBY: &str = "north";

/// The work of building combined tables.
#[derive(Debug, PartialEq, Eq)]
struct Work {
    files_read: u64,
    merges: u64,
}

/// A node with a specification.
struct Ledgers {
    node: Node,
    id: String,
}

/// Describes a dataset and its publisher. `more` has further properties, each after a semicolon.
fn dataset_turtle(name: &str, publisher: &str, more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> .\n\
         <https://data.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         dct:title \"{name}\"@sv ; dct:publisher <https://data.example/{name}/publisher> {more} .\n\
         <https://data.example/{name}/publisher> <http://xmlns.com/foaf/0.1/name> \"{publisher}\" ."
    )
}

/// Publishes a specification of ledgers, and returns its id.
pub(super) async fn add_specification(node: &Node, iri: &str) -> String {
    let fields =
        [("id", "string"), ("datum", "date"), ("leverantör", "string"), ("belopp", "number")];
    let fields = fields.map(|(name, kind)| json!({ "name": name, "type": kind }));
    let schema = json!({ "fields": fields, "primaryKey": "id" });
    let new = json!({ "title": "Supplier ledger", "iris": [iri], "schema": schema }).to_string();
    let added =
        send_as_operator(node, "POST", "/api/v1/specifications", "application/json", &new).await;
    expect_json(&added)["id"].as_str().unwrap().to_owned()
}

impl Ledgers {
    async fn new() -> Self {
        let node = empty_node();
        Self { id: add_specification(&node, IRI).await, node }
    }

    /// Starts with two publishers: Sydby with two months, and Norrby with one file.
    async fn with_sydby_and_norrby() -> Self {
        let ledgers = Self::new().await;
        ledgers.add_member(SYDBY, "Sydby").await;
        ledgers.add_member(NORRBY, "Norrby").await;
        ledgers.upload(SYDBY, "2025-01.csv", JANUARY_A1_A2).await;
        ledgers.upload(SYDBY, "2025-02.csv", FEBRUARY_A3).await;
        ledgers.upload(NORRBY, "ledger.csv", LEDGER_N1).await;
        ledgers
    }

    /// Publishes a dataset that follows the specification and has an open licence.
    async fn add_member(&self, dataset: &str, publisher: &str) {
        self.publish_dataset(dataset, publisher, &format!("{CONFORMS_TO_SPECIFICATION} {CC0}"))
            .await;
    }

    /// Marks a member of the table as not public.
    async fn restrict(&self, dataset: &str, publisher: &str) {
        let rights = "<http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
        let properties = format!("{CONFORMS_TO_SPECIFICATION} ; dct:accessRights {rights}");
        self.publish_dataset(dataset, publisher, &properties).await;
    }

    async fn withdraw(&self, dataset: &str) {
        self.delete(&self.dataset_path(dataset)).await;
    }

    fn dataset_path(&self, dataset: &str) -> String {
        format!("/api/v1/datasets/{}", self.dataset_id(dataset))
    }

    /// Queries the rows of one dataset, outside the combined table.
    async fn query_dataset(&self, dataset: &str, query: &str) -> Answer {
        get(&self.node, &format!("{}/rows?{query}", self.dataset_path(dataset))).await
    }

    /// Sends a JSON body to a path below a dataset. The status must be 200.
    async fn patch_dataset(&self, dataset: &str, subpath: &str, body: &Value) {
        let path = format!("{}/{subpath}", self.dataset_path(dataset));
        let body = body.to_string();
        expect_json(&send_as_operator(&self.node, "PATCH", &path, "application/json", &body).await);
    }

    async fn files_of(&self, dataset: &str) -> Vec<DataFile> {
        get(&self.node, &self.dataset_path(dataset)).await.json::<DatasetView>().files
    }

    /// Publishes the dataset of Bortby, a member of the table at the other agency.
    fn add_remote_member(&self) {
        let turtle = dataset_turtle("far", "Bortby", CONFORMS_TO_SPECIFICATION);
        self.node.world().other_publishes(&turtle);
    }

    fn remote_dataset_id(&self) -> EntityId {
        EntityId::of(&self.node.other, "https://data.example/far")
    }

    /// Makes the other agency sign this list of files for Bortby's dataset.
    fn announce_remote_files(&self, files: Vec<DataFile>) {
        let list = Editions { dataset: self.remote_dataset_id(), files };
        self.node.world().publish_as_other(&[list.statement()]);
    }

    fn dataset_id(&self, name: &str) -> EntityId {
        EntityId::of(&self.node.own, &format!("https://data.example/{name}"))
    }

    /// Publishes a dataset of the own agency. `CONFORMS_TO_SPECIFICATION` in `more` makes it part of the combined
    /// table.
    async fn publish_dataset(&self, name: &str, publisher: &str, more: &str) {
        let turtle = dataset_turtle(name, publisher, more);
        expect_json(
            &send_as_operator(&self.node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await,
        );
    }

    async fn upload(&self, dataset: &str, name: &str, content: impl Into<Body>) {
        let path = format!("/api/v1/datasets/{}/files?name={name}", self.dataset_id(dataset));
        let token = format!("Bearer {}", super::TOKEN);
        let request = Request::post(path).header("authorization", token).body(content.into());
        expect_json(&send(&self.node.router, request.unwrap()).await);
    }

    async fn delete(&self, path: &str) {
        let answer = send_as_operator(&self.node, "DELETE", path, "text/plain", "").await;
        assert!(answer.status.is_success(), "{}", answer.text());
    }

    async fn get(&self, rest: &str) -> Answer {
        get(&self.node, &format!("/api/v1/specifications/{}/{rest}", self.id)).await
    }

    /// Requests a resource of the specification as JSON. The status must be 200.
    async fn get_json(&self, resource: &str) -> Value {
        expect_json(&self.get(resource).await)
    }

    /// Returns the ids of all rows.
    async fn row_ids(&self) -> Vec<String> {
        field_of_each(&self.get_json("rows").await["rows"], "id")
    }

    /// Builds the combined table, which the first request for its rows does.
    async fn build_table(&self) {
        self.get_json("rows").await;
    }

    /// Returns the work done since the last restart.
    fn work_done(&self) -> Work {
        let figures = self.node.app.combiner().figures();
        Work { files_read: figures.parts_made, merges: figures.merges }
    }

    fn bytes_in_use(&self) -> u64 {
        self.node.app.combiner().figures().bytes
    }

    fn stored_bytes(&self, extension: &str) -> u64 {
        self.stored_files(extension).iter().map(|path| path.metadata().unwrap().len()).sum()
    }

    /// Silently replaces a text in the first stored file of this kind that has it.
    fn corrupt_stored(&self, extension: &str, old: &str, new: &str) {
        assert!(self.stored_files(extension).iter().any(|path| replace_silently(path, old, new)));
    }

    fn restart(&mut self) {
        self.restart_with(|_| ());
    }

    /// Replaces the service with a new one on the same folder.
    fn restart_with(&mut self, change: impl FnOnce(&mut CombinedSettings)) {
        let mut settings = CombinedSettings::default();
        change(&mut settings);
        self.node.app = self.node.app.clone().with_combined_settings(settings);
        self.node.router = router(self.node.app.clone());
    }

    /// Returns the combined table's files of one kind: `part` for the rows of one source file,
    /// `table` for their merge, or `export`.
    fn stored_files(&self, extension: &str) -> Vec<PathBuf> {
        let folder = self.node.dir.path().join("combined").join(&self.id);
        let paths = std::fs::read_dir(folder).into_iter().flatten().map(|it| it.unwrap().path());
        paths.filter(|path| path.extension().is_some_and(|it| it == extension)).collect()
    }
}

/// Returns one text field of each item in a list.
pub(super) fn field_of_each(list: &Value, field: &str) -> Vec<String> {
    let items = list.as_array().unwrap().iter();
    items.map(|item| item[field].as_str().unwrap_or_default().to_owned()).collect()
}

pub(super) fn warning_codes(result: &Value) -> Vec<String> {
    field_of_each(&result["warnings"], "code")
}

/// Returns the reason for each source that a combined table lacks.
fn missing_reasons(result: &Value) -> Vec<String> {
    field_of_each(&result["missing"], "reason")
}

/// Waits for background work, which sends no event.
async fn wait_until(is_done: impl Fn() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(20));
    let done = async {
        while !is_done() {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), done).await.unwrap();
}

#[tokio::test]
async fn the_rows_of_all_publishers_are_one_table_that_names_its_sources() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.publish_dataset("linked", "Länkby", CONFORMS_TO_SPECIFICATION).await;

    let rows = ledgers.get("rows").await;

    assert_body_names_the_source_of_each_row(&rows);
    assert_headers_describe_the_table(&rows);
    assert_amounts_are_summed_by_publisher(&ledgers).await;
    assert_eq!(ledgers.get("rows?_file=a.csv").await.status, StatusCode::BAD_REQUEST);
    assert_coverage_counts_rows_and_publishers(&ledgers).await;
}

fn assert_body_names_the_source_of_each_row(rows: &Answer) {
    let page = expect_json(rows);
    assert_eq!(field_of_each(&page["rows"], "id"), ["N1", "A1", "A2", "A3"]);
    let files = field_of_each(&page["editions"], "file");
    assert_eq!(files, ["ledger.csv", "2025-01.csv", "2025-02.csv"]);
    assert_eq!(page["rows"][0]["source_edition"], page["editions"][0]["edition"]);
    assert_eq!(page["licences"], json!(["CC0-1.0"]));

    // Länkby follows the specification, but has no file.
    assert_eq!(missing_reasons(&page), ["no-file"]);
    assert_eq!(page["partial"], false);
}

fn assert_headers_describe_the_table(rows: &Answer) {
    assert_eq!(rows.header("x-table-version"), expect_json(rows)["version"]);
    assert_eq!(rows.header("x-table-licences"), "CC0-1.0");
    assert_eq!(rows.header("x-table-warnings"), "not-shared");
    assert!(rows.header("link").ends_with("/coverage>; rel=\"describedby\""));
    assert_contains(rows.header("access-control-expose-headers"), "x-table-partial");
}

async fn assert_amounts_are_summed_by_publisher(ledgers: &Ledgers) {
    let query = "rows?source_publisher__groupby&belopp__sum&_format=csv&_complete=true";
    let sums = ledgers.get(query).await.text();
    assert_eq!(sums, "source_publisher,belopp__sum\r\nNorrby,100.00\r\nSydby,15.75\r\n");
}

async fn assert_coverage_counts_rows_and_publishers(ledgers: &Ledgers) {
    let coverage = ledgers.get_json("coverage").await;
    assert_eq!(coverage["rows"], 4);
    assert_eq!(coverage["publishers"], 2);
    let january = &coverage["editions"][1];
    assert_eq!(january["report"]["period"], json!(["2025-01-02", "2025-01-20"]));
}

#[tokio::test]
async fn a_new_edition_costs_one_reading_and_ends_the_paging_of_the_old_version() {
    // The rows N1, A1, A2 and A3 come from three files.
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let first_page = ledgers.get_json("rows?_limit=3").await;
    let next_link = first_page["next"].as_str().unwrap();
    let second_page = expect_json(&get(&ledgers.node, next_link).await);
    assert_eq!(field_of_each(&second_page["rows"], "id"), ["A3"]);
    assert_eq!(ledgers.work_done(), Work { files_read: 3, merges: 1 });

    make_changes_that_leave_the_rows_alone(&ledgers).await;
    assert_eq!(ledgers.row_ids().await.len(), 4);
    assert_eq!(ledgers.work_done(), Work { files_read: 3, merges: 1 });

    let with_row_n2 = format!("{LEDGER_N1}N2,2025-01-06,Taxi AB,7.00\n");
    ledgers.upload(NORRBY, "ledger.csv", with_row_n2).await;
    assert_eq!(ledgers.row_ids().await, ["N1", "N2", "A1", "A2", "A3"]);
    assert_eq!(ledgers.work_done(), Work { files_read: 4, merges: 2 });
    assert_eq!(get(&ledgers.node, next_link).await.status, StatusCode::GONE);

    // The table also follows a change without any request.
    ledgers.upload(NORRBY, "ledger.csv", LEDGER_N1).await;
    wait_until(|| ledgers.work_done() == Work { files_read: 5, merges: 3 }).await;
}

/// Shares a file outside the table, and changes the description of a member.
async fn make_changes_that_leave_the_rows_alone(ledgers: &Ledgers) {
    ledgers.publish_dataset("other", "Sydby", "").await;
    ledgers.upload("other", "ledger.csv", LEDGER_N1).await;
    let described = format!("{CONFORMS_TO_SPECIFICATION} ; dct:description \"Ny\"");
    ledgers.publish_dataset(NORRBY, "Norrby", &described).await;
}

#[tokio::test]
async fn rows_that_are_taken_back_are_gone_at_once() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;

    assert_a_removed_file_takes_its_rows_and_the_export_with_it(&ledgers).await;
    assert_a_hidden_dataset_is_left_out(&ledgers).await;
    assert_a_restricted_dataset_is_left_out_of_a_whole_table(&ledgers).await;

    // Norrby has the only rows that are left.
    ledgers.withdraw(NORRBY).await;
    wait_until(|| ledgers.stored_files("part").is_empty()).await;
    assert!(ledgers.row_ids().await.is_empty());

    ledgers.delete(&format!("/api/v1/specifications/{}", ledgers.id)).await;
    assert_eq!(ledgers.get("rows").await.status, StatusCode::GONE);
    wait_until(|| ledgers.node.files_in("combined") == 0).await;
}

async fn assert_a_removed_file_takes_its_rows_and_the_export_with_it(ledgers: &Ledgers) {
    assert_eq!(ledgers.get("rows.parquet").await.status, StatusCode::OK);
    assert_eq!(ledgers.stored_files("export").len(), 1);

    ledgers.delete(&format!("{}/files?name=2025-02.csv", ledgers.dataset_path(SYDBY))).await;

    assert_eq!(ledgers.row_ids().await, ["N1", "A1", "A2"]);
    assert_eq!(ledgers.stored_files("part").len(), 2);
    assert_eq!(ledgers.stored_files("table").len(), 1);
    assert_eq!(ledgers.stored_files("export").len(), 0);
}

/// Hides Sydby's dataset, and shows it again afterwards.
async fn assert_a_hidden_dataset_is_left_out(ledgers: &Ledgers) {
    let path = format!("/api/v1/hidden/{}", ledgers.dataset_id(SYDBY));
    let reason = r#"{"reason": "Test"}"#;
    expect_json(&send_as_operator(&ledgers.node, "PUT", &path, "application/json", reason).await);

    assert_eq!(ledgers.row_ids().await, ["N1"]);
    assert_lacks(&ledgers.get("coverage").await.text(), "Sydby");

    ledgers.delete(&path).await;
}

/// Restricted rows do not belong in the table, so it is not partial without them.
async fn assert_a_restricted_dataset_is_left_out_of_a_whole_table(ledgers: &Ledgers) {
    ledgers.restrict(SYDBY, "Sydby").await;

    let page = ledgers.get_json("rows").await;
    assert_eq!(field_of_each(&page["rows"], "id"), ["N1"]);
    assert_eq!(page["partial"], false);
    assert_eq!(missing_reasons(&page), ["not-public"]);
}

#[tokio::test]
async fn after_a_restart_only_damaged_files_are_rebuilt() {
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    let original_rows = ledgers.get("rows").await.body;

    ledgers.restart();
    assert_eq!(ledgers.get("rows").await.body, original_rows);
    assert_eq!(ledgers.work_done(), Work { files_read: 0, merges: 0 });

    flip_a_bit_and_append_a_byte(&ledgers.stored_files("part")[0]);
    flip_a_bit_and_append_a_byte(&ledgers.stored_files("table")[0]);
    assert_eq!(ledgers.get("rows").await.body, original_rows);
    assert_eq!(ledgers.work_done(), Work { files_read: 1, merges: 1 });
}

fn flip_a_bit_and_append_a_byte(path: &Path) {
    let mut bytes = std::fs::read(path).unwrap();
    bytes[40] ^= 1;
    bytes.push(0);
    std::fs::write(path, bytes).unwrap();
}

#[tokio::test]
async fn silent_damage_to_a_stored_file_never_gives_a_wrong_result() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let sums = "rows?id__groupby&belopp__sum";
    let right_sums = ledgers.get_json(sums).await;

    // Each new `_limit` keeps the query from being answered from the cache.
    ledgers.corrupt_stored("table", "N1", "A1");
    assert_fails_once_and_then_returns(&ledgers, &format!("{sums}&_limit=11"), &right_sums).await;

    ledgers.corrupt_stored("part", "N1", "A1");
    ledgers.corrupt_stored("table", "N1", "A1");
    assert_fails_once_and_then_returns(&ledgers, &format!("{sums}&_limit=12"), &right_sums).await;

    // The first build read three files. Since then, one part and two tables have been rebuilt.
    assert_eq!(ledgers.work_done(), Work { files_read: 3 + 1, merges: 1 + 2 });

    let right_export = ledgers.get("rows.parquet").await.body;
    ledgers.corrupt_stored("export", "Norrby", "Vorrby");
    assert_eq!(ledgers.get("rows.parquet").await.body, right_export);
}

/// The request that finds the damage fails, and the next one gets a rebuilt table.
async fn assert_fails_once_and_then_returns(ledgers: &Ledgers, resource: &str, expected: &Value) {
    assert_eq!(ledgers.get(resource).await.status, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(ledgers.get_json(resource).await, *expected);
}

#[tokio::test]
async fn a_page_of_an_api_makes_the_table_partial_unless_a_whole_file_replaces_it() {
    let ledgers = Ledgers::new().await;
    ledgers.add_member(SYDBY, "Sydby").await;
    let row =
        json!({ "id": "A1", "datum": "2025-01-02", "leverantör": "Skolmat AB", "belopp": 10.5 });
    let one_of_two_rows = json!({ "resultCount": 2, "results": [row] });

    ledgers.upload(SYDBY, "a.json", one_of_two_rows.to_string()).await;
    let table = ledgers.get_json("rows").await;
    assert_eq!(table["partial"], true);
    assert_eq!(table["total"], 1);
    assert_eq!(missing_reasons(&table), ["partial-table"]);
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::CONFLICT);
    assert_contains(&ledgers.get("coverage").await.text(), "1 of 2 rows");

    ledgers.upload(SYDBY, "a.csv", JANUARY_A1_A2).await;
    assert_eq!(ledgers.get_json("rows?_complete=true").await["total"], 2);
}

#[tokio::test]
async fn rows_that_were_withdrawn_while_the_node_was_down_are_deleted_at_the_start() {
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.build_table().await;
    let old_files = [ledgers.stored_files("part"), ledgers.stored_files("table")].concat();
    let old_contents: Vec<_> = old_files.iter().map(|path| std::fs::read(path).unwrap()).collect();

    // The old files are put back after the withdrawal, as if the node had missed it.
    ledgers.withdraw(SYDBY).await;
    assert_eq!(ledgers.row_ids().await, ["N1"]);
    for (path, content) in old_files.iter().zip(old_contents) {
        std::fs::write(path, content).unwrap();
    }

    ledgers.restart();
    ledgers.node.app.combiner().start();

    // Only the part with Norrby's rows is still valid.
    wait_until(|| old_files.iter().filter(|path| path.exists()).count() == 1).await;
    assert_eq!(ledgers.stored_files("part").len(), 1);
    assert_eq!(ledgers.work_done(), Work { files_read: 0, merges: 0 });
}

#[tokio::test]
async fn repeated_and_unrelated_files_are_skipped_but_an_unreadable_month_is_missing() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let january_workbook = ledgers.query_dataset(SYDBY, "_file=2025-01.csv&_format=xlsx").await;
    let both_months = format!("{JANUARY_A1_A2}A3;2025-02-03;Skolmat AB;1,25\n");
    let tsv_with_other_amount = LEDGER_N1.replace(',', "\t").replace("100", "101");
    ledgers.upload(SYDBY, "januari.xlsx", january_workbook.body).await;
    ledgers.upload(SYDBY, "year.csv", both_months).await;
    ledgers.upload(SYDBY, "konton.csv", "konto;namn\n4010;Mat\n4020;Resor\n").await;
    ledgers.upload(NORRBY, "ledger.tsv", tsv_with_other_amount).await;

    assert_eq!(ledgers.row_ids().await, ["N1", "A1", "A2", "A3"]);
    let coverage = ledgers.get_json("coverage").await;
    let skipped = &coverage["skipped"];
    let files = ["ledger.tsv", "januari.xlsx", "year.csv", "januari.xlsx", "konton.csv"];
    let originals = ["ledger.csv", "2025-01.csv", "2025-01.csv", "", ""];
    assert_eq!(field_of_each(skipped, "file"), files);
    assert_eq!(field_of_each(skipped, "same_as"), originals);
    assert_eq!(skipped[3]["table"], 1, "the workbook's second sheet describes its source");
    assert_eq!(warning_codes(&coverage), ["representations-differ"]);
    assert_eq!(coverage["partial"], false);

    assert_a_month_with_other_headings_is_missing(&ledgers).await;
}

async fn assert_a_month_with_other_headings_is_missing(ledgers: &Ledgers) {
    ledgers.upload(SYDBY, "2025-03.csv", "nr;dag;namn;kr\nA4;2025-03-01;Taxi AB;3\n").await;

    let table = ledgers.get_json("rows").await;
    assert_eq!(table["partial"], true);
    assert_eq!(missing_reasons(&table), ["other-columns"]);
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::CONFLICT);
}

/// Returns a zip file with uncompressed members.
pub(super) fn zip_archive(members: &[(&str, &[u8])]) -> Vec<u8> {
    let short = |number: usize| u16::try_from(number).unwrap().to_le_bytes();
    let long = |number: usize| u32::try_from(number).unwrap().to_le_bytes();
    let mut file = Vec::<u8>::new();
    let mut directory = Vec::<u8>::new();
    for &(name, content) in members {
        let mut crc = flate2::Crc::new();
        crc.update(content);
        let sum = crc.sum().to_le_bytes();
        let size = long(content.len());
        // The local header and the central directory share these fields: the version, empty flags,
        // method and time, the checksum, both sizes, and the lengths of the name and the extra
        // field.
        let fields: [&[u8]; 7] =
            [&[20, 0], &[0; 8], &sum, &size, &size, &short(name.len()), &[0; 2]];
        let fields = fields.concat();
        let name = name.as_bytes();
        let entry: [&[u8]; 5] = [b"PK\x01\x02\x14\0", &fields, &[0; 10], &long(file.len()), name];
        directory.extend(entry.concat());
        let member: [&[u8]; 4] = [b"PK\x03\x04", &fields, name, content];
        file.extend(member.concat());
    }
    let count = short(members.len());
    let size = long(directory.len());
    let start = long(file.len());
    let all: [&[u8]; 8] =
        [&file, &directory, b"PK\x05\x06\0\0\0\0", &count, &count, &size, &start, &[0; 2]];
    all.concat()
}

#[tokio::test]
async fn an_unreadable_member_of_an_archive_makes_the_table_partial() {
    let ledgers = Ledgers::new().await;
    ledgers.add_member(SYDBY, "Sydby").await;
    let unreadable = [0; 64];
    let archive = zip_archive(&[("01.csv", JANUARY_A1_A2.as_bytes()), ("02.csv", &unreadable)]);

    ledgers.upload(SYDBY, "2025.zip", archive).await;

    let table = ledgers.get_json("rows").await;
    assert_eq!(field_of_each(&table["rows"], "id"), ["A1", "A2"]);
    assert_eq!(missing_reasons(&table), ["unreadable"]);
    assert_eq!(table["partial"], true);
}

#[tokio::test]
async fn a_query_over_overlapping_files_has_a_warning() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    let repeats_a_january_row = "id;datum;leverantör;belopp\nA2;2025-01-20;Taxi AB;4,00\n";
    ledgers.upload(SYDBY, "extra.csv", repeats_a_january_row).await;

    for (query, is_warned) in [
        ("rows?", true),
        ("rows?belopp__sum&source_publisher=Norrby", false),
        ("rows?belopp__sum&source_publisher=Sydby", true),
        ("rows?belopp__sum&_format=csv", true),
    ] {
        let answer = ledgers.get(query).await;

        let codes: Vec<&str> = answer.header("x-table-warnings").split(", ").collect();
        assert_eq!(codes.contains(&"duplicates"), is_warned, "{query}: {codes:?}");
        assert_eq!(codes.contains(&"overlapping-periods"), is_warned, "{query}: {codes:?}");
    }
}

/// Gives the node a cache, and a peer that has `content` while the returned flag is set.
pub(super) fn attach_peer(node: &mut Node, content: &'static str) -> watch::Sender<bool> {
    let (commands, mut sent) = mpsc::channel(8);
    let copies = Files::copies(node.dir.path()).unwrap();
    let cache = FileCache::new(copies, node.index.clone(), Readers::in_this_process(), commands);
    node.app = node.app.clone().with_file_cache(cache);
    node.router = router(node.app.clone());
    let (has_file, seen) = watch::channel(false);
    tokio::spawn(async move {
        let mut leaves = Leaves::default();
        leaves.push(content.as_bytes());
        while let Some(Command::Piece { question, reply, .. }) = sent.recv().await {
            let is_piece = matches!(question, PieceQuestion::Piece(..));
            let bytes = if is_piece { content.into() } else { leaves.bytes() };
            reply.send(seen.borrow().then_some(bytes)).ok();
        }
    });
    has_file
}

#[tokio::test]
async fn an_unreachable_file_makes_every_format_partial_until_it_arrives() {
    // Four rows are local, and a fifth is in a file of another agency.
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    let remote_files = file_list_with_content(REMOTE_F1).await;
    let peer_has_file = attach_peer(&mut ledgers.node, REMOTE_F1);
    ledgers.add_remote_member();
    ledgers.announce_remote_files(remote_files);

    let table = ledgers.get_json("rows").await;
    assert_eq!(table["partial"], true);
    assert_eq!(table["total"], 4);
    assert_eq!(missing_reasons(&table), ["unreachable"]);
    assert_every_download_is_marked_partial(&ledgers).await;
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::SERVICE_UNAVAILABLE);

    peer_has_file.send_replace(true);
    wait_until(|| ledgers.work_done() == Work { files_read: 4, merges: 2 }).await;
    assert_eq!(ledgers.get_json("rows?_complete=true").await["total"], 5);

    // Once the file has been read, the table no longer needs it.
    peer_has_file.send_replace(false);
    clear_file_cache(&ledgers.node);
    ledgers.restart();
    assert_eq!(ledgers.get_json("rows?_complete=true").await["total"], 5);
}

/// Returns a list of files whose newest edition has this content. A second node makes it.
async fn file_list_with_content(content: &'static str) -> Vec<DataFile> {
    let elsewhere = Ledgers::with_sydby_and_norrby().await;
    elsewhere.upload(NORRBY, "ledger.csv", content).await;
    elsewhere.files_of(NORRBY).await
}

async fn assert_every_download_is_marked_partial(ledgers: &Ledgers) {
    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let answer = ledgers.get(&format!("rows?_format={format}")).await;
        assert_eq!(answer.header("x-table-partial"), "true");
        let name = answer.header("content-disposition");
        assert!(name.ends_with(&format!("supplier-ledger-partial.{format}")), "{name}");
    }
    let parquet = ledgers.get("rows.parquet").await.body;
    assert_contains(&String::from_utf8_lossy(&parquet), "\"reason\":\"unreachable\"");
}

fn clear_file_cache(node: &Node) {
    for entry in std::fs::read_dir(node.dir.path().join("copies")).unwrap() {
        std::fs::remove_file(entry.unwrap().path()).unwrap();
    }
}

#[tokio::test]
async fn the_bytes_do_not_depend_on_the_node_or_on_its_state() {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    // The second node gets the same files in reverse order, and builds a table in between.
    let reversed = Ledgers::new().await;
    reversed.add_member(NORRBY, "Norrby").await;
    reversed.upload(NORRBY, "ledger.csv", LEDGER_N1).await;
    reversed.build_table().await;
    reversed.add_member(SYDBY, "Sydby").await;
    reversed.upload(SYDBY, "2025-02.csv", FEBRUARY_A3).await;
    reversed.upload(SYDBY, "2025-01.csv", JANUARY_A1_A2).await;

    let first = ledgers.get("rows?_format=csv").await;
    let second = reversed.get("rows?_format=csv").await;

    assert_eq!(first.text(), second.text());
    assert_eq!(first.header("x-table-version"), second.header("x-table-version"));
    assert_host_name_and_short_id_do_not_change_the_bytes(&ledgers).await;
    assert_parquet_is_served_in_ranges(&ledgers).await;
}

async fn assert_host_name_and_short_id_do_not_change_the_bytes(ledgers: &Ledgers) {
    for query in ["_limit=1", "_format=parquet", "_format=xlsx"] {
        let path = format!("/api/v1/specifications/{}/rows?{query}", &ledgers.id[..8]);
        let by_alias =
            get_with_headers(&ledgers.node, &path, &[("host", "data.example.org")]).await;
        assert_eq!(by_alias.body, ledgers.get(&format!("rows?{query}")).await.body, "{query}");
    }
}

async fn assert_parquet_is_served_in_ranges(ledgers: &Ledgers) {
    let path = format!("/api/v1/specifications/{}/rows.parquet", ledgers.id);
    let start = get_with_headers(&ledgers.node, &path, &[("range", "bytes=0-3")]).await;
    assert_eq!(start.status, StatusCode::PARTIAL_CONTENT);
    assert_eq!(start.text(), "PAR1");
}

#[tokio::test]
async fn files_without_room_make_the_table_partial() {
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.restart_with(|settings| settings.room_bytes = 0);

    let table = ledgers.get_json("rows").await;

    assert_eq!(table["partial"], true);
    assert_eq!(table["total"], 0);
    assert_eq!(missing_reasons(&table), ["too-large"; 3], "one for each file");
}

#[tokio::test]
async fn a_full_room_evicts_the_other_table_which_is_rebuilt_on_request() {
    let room_bytes = room_for_almost_two_tables().await;
    let mut ledgers = Ledgers::with_sydby_and_norrby().await;
    let first = ledgers.id.clone();
    let second = add_second_specification_with_the_same_members(&ledgers).await;
    ledgers.restart_with(|settings| settings.room_bytes = room_bytes);
    let folder = ledgers.node.dir.path().join("combined");

    for (requested, evicted) in [(&first, &second), (&second, &first), (&first, &second)] {
        ledgers.id.clone_from(requested);

        assert_eq!(ledgers.row_ids().await, ["N1", "A1", "A2", "A3"]);
        assert!(!folder.join(evicted).exists());
        assert!(ledgers.bytes_in_use() <= room_bytes);
    }
    // Each of the three requests has read three files and merged them.
    assert_eq!(ledgers.work_done(), Work { files_read: 9, merges: 3 });
}

/// Returns a size that holds one table and the parts of another, but not the merge of those.
async fn room_for_almost_two_tables() -> u64 {
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.build_table().await;
    2 * ledgers.stored_bytes("part") + ledgers.stored_bytes("table")
}

async fn add_second_specification_with_the_same_members(ledgers: &Ledgers) -> String {
    let iri = "https://spec.example/other";
    let id = add_specification(&ledgers.node, iri).await;
    let follows_both = format!("{CONFORMS_TO_SPECIFICATION}, <{iri}> {CC0}");
    ledgers.publish_dataset(SYDBY, "Sydby", &follows_both).await;
    ledgers.publish_dataset(NORRBY, "Norrby", &follows_both).await;
    id
}

#[tokio::test]
async fn an_assistant_goes_from_a_search_to_the_sums_of_a_partial_table() {
    // Norrby has paid 100.00 and Sydby 15.75. A third publisher's file has other columns.
    let ledgers = Ledgers::with_sydby_and_norrby().await;
    ledgers.publish_dataset("odd", "Uddaby", CONFORMS_TO_SPECIFICATION).await;
    ledgers.upload("odd", "a.csv", "konto;namn\n4010;Mat\n4020;Resor\n").await;
    let node = &ledgers.node;

    let found = call_tool(node, "search_specifications", json!({ "query": "ledger" })).await;
    let hit = &found["untrusted_data"]["specifications"][0];
    assert_eq!(hit["id"], ledgers.id);
    assert_eq!(hit["datasets"], 3);

    let by_url = json!({ "specification": hit["page_url"] });
    let described = call_tool(node, "get_specification", by_url).await;
    assert_eq!(described["untrusted_data"]["table"]["columns"][0]["name"], "source_publisher");
    assert!(has_note(&described, "is partial"), "{described}");

    let sum_by_publisher = json!({
        "specification": IRI,
        "group_by": "source_publisher",
        "aggregates": [{ "function": "sum", "column": "belopp" }],
    });
    let sums = call_tool(node, "query_combined_table", sum_by_publisher).await;
    assert_eq!(sums["untrusted_data"]["rows"], json!([["Norrby", "100.00"], ["Sydby", "15.75"]]));
    assert_eq!(sums["untrusted_data"]["source"]["missing"][0]["publisher"], "Uddaby");
    assert!(has_note(&sums, "is partial"), "{sums}");
}
