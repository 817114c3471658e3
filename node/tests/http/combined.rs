//! Combined tables: their rows and sources, how they follow changes, and what they leave on disk.

use core::time::Duration;
use std::path::PathBuf;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_core::combined::CombinedSettings;
use dela_core::files::cache::FileCache;
use dela_files::Files;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::pieces::{Leaves, PieceQuestion};
use serde_json::{Value, json};
use tokio::sync::{mpsc, watch};

use super::damaged_tables::replace_silently;
use super::fixture::{Node, empty_node};
use super::requests::expect_json;
use super::{Answer, get, send, send_as_operator};

mod batches;
mod gaps;
mod responses;
mod short;
mod sums;

const IRI: &str = "https://spec.example/ledger";
const JOINS: &str = "; dct:conformsTo <https://spec.example/ledger>";
const CC0: &str = "; dct:license <http://creativecommons.org/publicdomain/zero/1.0/>";

const JANUARY: &str = "id;datum;leverantör;belopp\nA1;2025-01-02;Skolmat AB;10,50\n\
    A2;2025-01-20;Taxi AB;4,00\n";
const FEBRUARY: &str = "id;datum;leverantör;belopp\nA3;2025-02-03;Skolmat AB;1,25\n";
const NORTH: &str = "ID,Datum,Leverantör,Belopp\nN1,2025-01-05,Skolmat AB,100.00\n";

/// A node with a specification.
struct Ledgers {
    node: Node,
    id: String,
}

/// Describes a dataset and its publisher. `more` has further properties, each after a semicolon.
fn turtle(name: &str, publisher: &str, more: &str) -> String {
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
    async fn with_files() -> Self {
        let ledgers = Self::new().await;
        ledgers.describe("south", "Sydby", &format!("{JOINS} {CC0}")).await;
        ledgers.describe("north", "Norrby", &format!("{JOINS} {CC0}")).await;
        ledgers.put("south", "2025-01.csv", JANUARY).await;
        ledgers.put("south", "2025-02.csv", FEBRUARY).await;
        ledgers.put("north", "ledger.csv", NORTH).await;
        ledgers
    }

    fn dataset(&self, name: &str) -> EntityId {
        EntityId::of(&self.node.own, &format!("https://data.example/{name}"))
    }

    /// Publishes a dataset of the own agency. `JOINS` in `more` makes it part of the combined
    /// table.
    async fn describe(&self, name: &str, publisher: &str, more: &str) {
        let turtle = turtle(name, publisher, more);
        expect_json(
            &send_as_operator(&self.node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await,
        );
    }

    async fn put(&self, dataset: &str, name: &str, content: impl Into<Body>) {
        let path = format!("/api/v1/datasets/{}/files?name={name}", self.dataset(dataset));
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

    /// Returns the ids of all rows.
    async fn ids(&self) -> Vec<String> {
        field_of_each(&expect_json(&self.get("rows").await)["rows"], "id")
    }

    /// Returns the numbers of files read and of merges.
    fn work(&self) -> (u64, u64) {
        let figures = self.node.app.combiner().figures();
        (figures.parts_made, figures.merges)
    }

    /// Replaces the service with a new one on the same folder.
    fn restart(&mut self, settings: CombinedSettings) {
        self.node.app = self.node.app.clone().with_combined_settings(settings);
        self.node.router = router(self.node.app.clone());
    }

    /// Returns the combined table's files of one kind: `part` for the rows of one source file,
    /// `table` for their merge, or `export`.
    fn stored(&self, extension: &str) -> Vec<PathBuf> {
        let folder = self.node.dir.path().join("combined").join(&self.id);
        let paths = std::fs::read_dir(folder).into_iter().flatten().map(|it| it.unwrap().path());
        paths.filter(|path| path.extension().is_some_and(|it| it == extension)).collect()
    }
}

/// Returns one text field of each item in a list.
pub(super) fn field_of_each(list: &Value, field: &str) -> Vec<String> {
    let all = list.as_array().unwrap().iter();
    all.map(|one| one[field].as_str().unwrap_or_default().to_owned()).collect()
}

/// Waits for background work, which sends no event.
async fn until(is_done: impl Fn() -> bool) {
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
    let ledgers = Ledgers::with_files().await;
    // This dataset follows the specification, but has no file.
    ledgers.describe("linked", "Länkby", JOINS).await;
    let answer = ledgers.get("rows").await;
    let page = expect_json(&answer);
    assert_eq!(field_of_each(&page["rows"], "id"), ["N1", "A1", "A2", "A3"]);
    assert_eq!(
        field_of_each(&page["editions"], "file"),
        ["ledger.csv", "2025-01.csv", "2025-02.csv"]
    );
    assert_eq!(page["rows"][0]["source_edition"], page["editions"][0]["edition"]);
    assert_eq!((&page["partial"], &page["licences"]), (&json!(false), &json!(["CC0-1.0"])));
    assert_eq!(field_of_each(&page["missing"], "reason"), ["no-file"]);
    assert_eq!(answer.header("x-table-version"), page["version"]);
    assert_eq!(answer.header("x-table-licences"), "CC0-1.0");
    assert_eq!(answer.header("x-table-warnings"), "not-shared");
    assert!(answer.header("link").ends_with("/coverage>; rel=\"describedby\""));
    assert!(answer.header("access-control-expose-headers").contains("x-table-partial"));

    let sums = ledgers.get("rows?source_publisher__groupby&belopp__sum&_format=csv&_complete=true");
    assert_eq!(
        sums.await.text(),
        "source_publisher,belopp__sum\r\nNorrby,100.00\r\nSydby,15.75\r\n"
    );
    assert_eq!(ledgers.get("rows?_file=a.csv").await.status, StatusCode::BAD_REQUEST);
    let coverage = expect_json(&ledgers.get("coverage").await);
    assert_eq!((&coverage["rows"], &coverage["publishers"]), (&json!(4), &json!(2)));
    assert_eq!(coverage["editions"][1]["report"]["period"], json!(["2025-01-02", "2025-01-20"]));
}

#[tokio::test]
async fn a_new_edition_costs_one_reading_and_ends_the_paging_of_the_old_version() {
    let ledgers = Ledgers::with_files().await;
    let next =
        expect_json(&ledgers.get("rows?_limit=3").await)["next"].as_str().unwrap().to_owned();
    assert_eq!(field_of_each(&expect_json(&get(&ledgers.node, &next).await)["rows"], "id"), ["A3"]);
    assert_eq!(ledgers.work(), (3, 1));

    ledgers.describe("other", "Sydby", "").await;
    ledgers.put("other", "ledger.csv", NORTH).await;
    ledgers.describe("north", "Norrby", &format!("{JOINS} ; dct:description \"Ny\"")).await;
    assert_eq!(ledgers.ids().await.len(), 4);
    assert_eq!(ledgers.work(), (3, 1), "changes that leave the rows alone cost nothing");

    // A new edition is read alone, and then merged with the parts that exist.
    ledgers.put("north", "ledger.csv", format!("{NORTH}N2,2025-01-06,Taxi AB,7.00\n")).await;
    assert_eq!(ledgers.ids().await, ["N1", "N2", "A1", "A2", "A3"]);
    assert_eq!(ledgers.work(), (4, 2));
    assert_eq!(get(&ledgers.node, &next).await.status, StatusCode::GONE);

    // The table also follows a change without any request.
    ledgers.put("north", "ledger.csv", NORTH).await;
    until(|| ledgers.work() == (5, 3)).await;
}

#[tokio::test]
async fn withdrawn_restricted_and_hidden_rows_are_gone_at_once() {
    let ledgers = Ledgers::with_files().await;
    assert_eq!(ledgers.get("rows.parquet").await.status, StatusCode::OK);
    assert_eq!(ledgers.stored("export").len(), 1);
    let south = ledgers.dataset("south");
    let north = ledgers.dataset("north");

    // A removed file takes its part and the outdated export with it.
    ledgers.delete(&format!("/api/v1/datasets/{south}/files?name=2025-02.csv")).await;
    assert_eq!(ledgers.ids().await, ["N1", "A1", "A2"]);
    let counts = || ["part", "table", "export"].map(|kind| ledgers.stored(kind).len());
    assert_eq!(counts(), [2, 1, 0]);

    // The operator hides a dataset, and then shows it again.
    let hidden = format!("/api/v1/hidden/{south}");
    expect_json(
        &send_as_operator(
            &ledgers.node,
            "PUT",
            &hidden,
            "application/json",
            r#"{"reason": "Test"}"#,
        )
        .await,
    );
    assert_eq!(ledgers.ids().await, ["N1"]);
    assert!(!ledgers.get("coverage").await.text().contains("Sydby"));
    ledgers.delete(&hidden).await;

    // Restricted rows do not belong in the table, so it is not partial without them.
    let rights = "<http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    ledgers.describe("south", "Sydby", &format!("{JOINS} ; dct:accessRights {rights}")).await;
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!(
        (field_of_each(&page["rows"], "id"), &page["partial"]),
        (vec!["N1".to_owned()], &json!(false))
    );
    assert_eq!(field_of_each(&page["missing"], "reason"), ["not-public"]);

    // The last public dataset is withdrawn, and then the specification.
    ledgers.delete(&format!("/api/v1/datasets/{north}")).await;
    until(|| ledgers.stored("part").is_empty()).await;
    assert_eq!(ledgers.ids().await, [""; 0]);

    ledgers.delete(&format!("/api/v1/specifications/{}", ledgers.id)).await;
    assert_eq!(ledgers.get("rows").await.status, StatusCode::GONE);
    until(|| ledgers.node.files_in("combined") == 0).await;
}

#[tokio::test]
async fn a_restart_reads_nothing_again_and_a_damaged_part_is_remade() {
    let mut ledgers = Ledgers::with_files().await;
    let before = ledgers.get("rows").await.body;
    ledgers.restart(CombinedSettings::default());
    assert_eq!((ledgers.get("rows").await.body, ledgers.work()), (before.clone(), (0, 0)));

    // One of the three parts and the merged table are damaged, and only those are rebuilt.
    for path in [ledgers.stored("part").remove(0), ledgers.stored("table").remove(0)] {
        let mut bytes = std::fs::read(&path).unwrap();
        bytes[40] ^= 1;
        bytes.push(0);
        std::fs::write(path, bytes).unwrap();
    }
    assert_eq!((ledgers.get("rows").await.body, ledgers.work()), (before, (1, 1)));
}

#[tokio::test]
async fn silent_damage_to_a_part_or_a_table_gives_the_right_sum_or_an_error() {
    let ledgers = Ledgers::with_files().await;
    let query = "rows?id__groupby&belopp__sum";
    let sound = expect_json(&ledgers.get(query).await);
    let damage = |kind| {
        let paths = ledgers.stored(kind);
        assert!(paths.iter().any(|path| replace_silently(path, "N1", "A1")));
    };
    for kinds in [&["table"][..], &["part", "table"]] {
        kinds.iter().copied().for_each(damage);
        // The first query would be answered from the cache.
        let query = &format!("{query}&_limit={}", 10 + kinds.len());
        // The request that finds the damage fails, and the next one gets a rebuilt table.
        assert_eq!(ledgers.get(query).await.status, StatusCode::SERVICE_UNAVAILABLE);
        assert_eq!(expect_json(&ledgers.get(query).await), sound);
    }
    assert_eq!(ledgers.work(), (4, 3), "only the damaged files are rebuilt");

    let parquet = ledgers.get("rows.parquet").await.body;
    assert!(replace_silently(&ledgers.stored("export")[0], "Norrby", "Vorrby"));
    assert_eq!(ledgers.get("rows.parquet").await.body, parquet);
}

#[tokio::test]
async fn a_page_of_an_api_makes_the_table_partial_unless_a_whole_file_replaces_it() {
    let ledgers = Ledgers::new().await;
    ledgers.describe("south", "Sydby", &format!("{JOINS} {CC0}")).await;
    let row =
        json!({ "id": "A1", "datum": "2025-01-02", "leverantör": "Skolmat AB", "belopp": 10.5 });
    ledgers.put("south", "a.json", json!({ "resultCount": 2, "results": [row] }).to_string()).await;
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!((&page["partial"], &page["total"]), (&json!(true), &json!(1)));
    assert_eq!(field_of_each(&page["missing"], "reason"), ["partial-table"]);
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::CONFLICT);
    assert!(ledgers.get("coverage").await.text().contains("1 of 2 rows"));

    ledgers.put("south", "a.csv", JANUARY).await;
    assert_eq!(expect_json(&ledgers.get("rows?_complete=true").await)["total"], 2);
}

#[tokio::test]
async fn rows_that_were_withdrawn_while_the_node_was_down_are_deleted_at_the_start() {
    let mut ledgers = Ledgers::with_files().await;
    ledgers.ids().await;

    // The stored files are saved, and put back after the withdrawal, as if the node had missed it.
    let folder = ledgers.node.dir.path().join("combined");
    let saved = tempfile::tempdir().unwrap();
    let files = [ledgers.stored("part"), ledgers.stored("table")].concat();
    for file in &files {
        std::fs::copy(file, saved.path().join(file.file_name().unwrap())).unwrap();
    }

    ledgers.delete(&format!("/api/v1/datasets/{}", ledgers.dataset("south"))).await;
    assert_eq!(ledgers.ids().await, ["N1"]);
    for file in &files {
        let name = file.file_name().unwrap();
        std::fs::copy(saved.path().join(name), folder.join(&ledgers.id).join(name)).unwrap();
    }

    ledgers.restart(CombinedSettings::default());
    ledgers.node.app.combiner().start();
    // Only Norrby's part is still valid.
    until(|| files.iter().filter(|file| file.exists()).count() == 1).await;
    assert_eq!((ledgers.stored("part").len(), ledgers.work()), (1, (0, 0)));
}

#[tokio::test]
async fn one_representation_counts_with_all_its_parts() {
    let ledgers = Ledgers::with_files().await;
    let south = ledgers.dataset("south");
    // The workbook and `year.csv` repeat Sydby's months, `konton.csv` is an unrelated table, and
    // `ledger.tsv` is Norrby's file with one amount changed.
    let path = format!("/api/v1/datasets/{south}/rows?_file=2025-01.csv&_format=xlsx");
    ledgers.put("south", "januari.xlsx", get(&ledgers.node, &path).await.body).await;
    ledgers.put("south", "year.csv", format!("{JANUARY}A3;2025-02-03;Skolmat AB;1,25\n")).await;
    ledgers.put("south", "konton.csv", "konto;namn\n4010;Mat\n4020;Resor\n").await;
    ledgers.put("north", "ledger.tsv", NORTH.replace(',', "\t").replace("100", "101")).await;

    assert_eq!(ledgers.ids().await, ["N1", "A1", "A2", "A3"]);
    let coverage = expect_json(&ledgers.get("coverage").await);
    assert_eq!(
        field_of_each(&coverage["skipped"], "file"),
        ["ledger.tsv", "januari.xlsx", "year.csv", "januari.xlsx", "konton.csv"]
    );
    assert_eq!(
        field_of_each(&coverage["skipped"], "same_as"),
        ["ledger.csv", "2025-01.csv", "2025-01.csv", "", ""]
    );
    assert_eq!(coverage["skipped"][3]["table"], 1, "the workbook's sheet about its source");
    assert_eq!(field_of_each(&coverage["warnings"], "code"), ["representations-differ"]);
    assert_eq!(coverage["partial"], false);

    // A month with other headings cannot be read, so it is missing rather than skipped.
    ledgers.put("south", "2025-03.csv", "nr;dag;namn;kr\nA4;2025-03-01;Taxi AB;3\n").await;
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!(
        (&page["partial"], field_of_each(&page["missing"], "reason")),
        (&json!(true), vec!["other-columns".to_owned()])
    );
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
    ledgers.describe("south", "Sydby", &format!("{JOINS} {CC0}")).await;
    let archive = zip_archive(&[("01.csv", JANUARY.as_bytes()), ("02.csv", [0; 64].as_slice())]);
    ledgers.put("south", "2025.zip", archive).await;
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!(field_of_each(&page["rows"], "id"), ["A1", "A2"]);
    assert_eq!(field_of_each(&page["missing"], "reason"), ["unreadable"]);
    assert_eq!(page["partial"], true);
}

#[tokio::test]
async fn a_sum_over_overlapping_files_has_a_warning() {
    let ledgers = Ledgers::with_files().await;
    // Invoice A2 is also in Sydby's January file.
    ledgers
        .put("south", "extra.csv", "id;datum;leverantör;belopp\nA2;2025-01-20;Taxi AB;4,00\n")
        .await;
    for query in [
        "",
        "belopp__sum&source_publisher=Norrby",
        "belopp__sum&source_publisher=Sydby",
        "belopp__sum&_format=csv",
    ] {
        let answer = ledgers.get(&format!("rows?{query}")).await;
        let codes: Vec<&str> = answer.header("x-table-warnings").split(", ").collect();
        for code in ["duplicates", "overlapping-periods"] {
            assert_eq!(codes.contains(&code), !query.contains("Norrby"), "{query}: {codes:?}");
        }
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
    const FAR: &str = "id;datum;leverantör;belopp\nF1;2025-01-09;Taxi AB;9,00\n";
    let mut ledgers = Ledgers::with_files().await;
    let elsewhere = Ledgers::with_files().await;
    let has_file = attach_peer(&mut ledgers.node, FAR);

    // A second node only supplies the list of editions, which the other agency then signs.
    elsewhere.put("north", "ledger.csv", FAR).await;
    let path = format!("/api/v1/datasets/{}", elsewhere.dataset("north"));
    let files = get(&elsewhere.node, &path).await.json::<DatasetView>().files;
    let dataset = EntityId::of(&ledgers.node.other, "https://data.example/far");
    {
        let mut world = ledgers.node.world();
        world.other_publishes(&turtle("far", "Bortby", JOINS));
        world.publish(false, &[Editions { dataset, files }.statement()]);
    }

    // The peer does not have the file yet, so only the four local rows are there.
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!((&page["partial"], &page["total"]), (&json!(true), &json!(4)));
    assert_eq!(field_of_each(&page["missing"], "reason"), ["unreachable"]);
    for format in ["csv", "jsonl", "parquet", "xlsx"] {
        let answer = ledgers.get(&format!("rows?_format={format}")).await;
        assert_eq!(answer.header("x-table-partial"), "true");
        let name = answer.header("content-disposition");
        assert!(name.ends_with(&format!("supplier-ledger-partial.{format}")), "{name}");
    }
    let parquet = ledgers.get("rows.parquet").await.body;
    assert!(String::from_utf8_lossy(&parquet).contains("\"reason\":\"unreachable\""));
    assert_eq!(ledgers.get("rows?_complete=true").await.status, StatusCode::SERVICE_UNAVAILABLE);

    has_file.send_replace(true);
    until(|| ledgers.work() == (4, 2)).await;
    assert_eq!(expect_json(&ledgers.get("rows?_complete=true").await)["total"], 5);

    // Neither the peer nor the cache has the file any longer.
    has_file.send_replace(false);
    for entry in std::fs::read_dir(ledgers.node.dir.path().join("copies")).unwrap() {
        std::fs::remove_file(entry.unwrap().path()).unwrap();
    }
    ledgers.restart(CombinedSettings::default());
    assert_eq!(
        expect_json(&ledgers.get("rows?_complete=true").await)["total"],
        5,
        "the part is enough"
    );
}

#[tokio::test]
async fn the_bytes_do_not_depend_on_the_node_or_on_its_state() {
    let one = Ledgers::with_files().await;
    // The second node gets the same files in another order, and builds a table in between.
    let other = Ledgers::new().await;
    other.describe("north", "Norrby", &format!("{JOINS} {CC0}")).await;
    other.put("north", "ledger.csv", NORTH).await;
    other.ids().await;
    other.describe("south", "Sydby", &format!("{JOINS} {CC0}")).await;
    other.put("south", "2025-02.csv", FEBRUARY).await;
    other.put("south", "2025-01.csv", JANUARY).await;
    let first = one.get("rows?_format=csv").await;
    let second = other.get("rows?_format=csv").await;
    assert_eq!(first.text(), second.text());
    assert_eq!(first.header("x-table-version"), second.header("x-table-version"));

    // Neither the host name nor a shortened id changes the bytes.
    for query in ["_limit=1", "_format=parquet", "_format=xlsx"] {
        let path = format!("/api/v1/specifications/{}/rows?{query}", &one.id[..8]);
        let request = Request::get(path).header("host", "data.example.org").body(Body::empty());
        let by_other_name = send(&one.node.router, request.unwrap()).await;
        assert_eq!(by_other_name.body, one.get(&format!("rows?{query}")).await.body, "{query}");
    }

    let path = format!("/api/v1/specifications/{}/rows.parquet", one.id);
    let request = Request::get(path).header("range", "bytes=0-3").body(Body::empty());
    let range = send(&one.node.router, request.unwrap()).await;
    assert_eq!((range.status, range.text().as_str()), (StatusCode::PARTIAL_CONTENT, "PAR1"));
}

#[tokio::test]
async fn files_without_room_make_the_table_partial() {
    let mut ledgers = Ledgers::with_files().await;
    let mut settings = CombinedSettings::default();
    settings.room_bytes = 0;
    ledgers.restart(settings);
    let page = expect_json(&ledgers.get("rows").await);
    assert_eq!((&page["partial"], &page["total"]), (&json!(true), &json!(0)));
    assert_eq!(field_of_each(&page["missing"], "reason"), ["too-large"; 3]);
}

#[tokio::test]
async fn a_full_room_evicts_the_other_table_which_is_rebuilt_on_request() {
    const OTHER: &str = "https://spec.example/other";
    let measured = Ledgers::with_files().await;
    measured.ids().await;
    let bytes = |kind: &str| -> u64 {
        measured.stored(kind).iter().map(|path| path.metadata().unwrap().len()).sum()
    };
    let mut ledgers = Ledgers::with_files().await;
    let mut settings = CombinedSettings::default();
    // This holds one table and the parts of another, but not the merge of those.
    settings.room_bytes = 2 * bytes("part") + bytes("table");
    let first = ledgers.id.clone();
    let second = add_specification(&ledgers.node, OTHER).await;
    for (name, publisher) in [("south", "Sydby"), ("north", "Norrby")] {
        ledgers.describe(name, publisher, &format!("{JOINS}, <{OTHER}> {CC0}")).await;
    }
    ledgers.restart(settings);

    for (requested, evicted) in [(&first, &second), (&second, &first), (&first, &second)] {
        ledgers.id.clone_from(requested);
        assert_eq!(ledgers.ids().await, ["N1", "A1", "A2", "A3"]);
        assert!(!ledgers.node.dir.path().join("combined").join(evicted).exists());
        assert!(ledgers.node.app.combiner().figures().bytes <= settings.room_bytes);
    }
    // Each of the three requests has read three files and merged them.
    assert_eq!(ledgers.work(), (9, 3));
}

#[tokio::test]
async fn an_assistant_finds_describes_and_sums_a_combined_table() {
    use super::mcp::{call_tool, has_note};

    let ledgers = Ledgers::with_files().await;
    // Uddaby's file has other columns, which makes the table partial.
    ledgers.describe("odd", "Uddaby", JOINS).await;
    ledgers.put("odd", "a.csv", "konto;namn\n4010;Mat\n4020;Resor\n").await;
    let node = &ledgers.node;
    let found = call_tool(node, "search_specifications", json!({ "query": "ledger" })).await;
    let hit = &found["untrusted_data"]["specifications"][0];
    assert_eq!((&hit["id"], &hit["datasets"]), (&json!(ledgers.id), &json!(3)));
    let described =
        call_tool(node, "get_specification", json!({ "specification": hit["page_url"] })).await;
    assert_eq!(described["untrusted_data"]["table"]["columns"][0]["name"], "source_publisher");
    let arguments = json!({
        "specification": IRI,
        "group_by": "source_publisher",
        "aggregates": [{ "function": "sum", "column": "belopp" }],
    });
    let sums = call_tool(node, "query_combined_table", arguments).await;
    let data = &sums["untrusted_data"];
    assert_eq!(data["rows"], json!([["Norrby", "100.00"], ["Sydby", "15.75"]]));
    assert_eq!(data["source"]["missing"][0]["publisher"], "Uddaby");
    assert!(has_note(&sums, "is partial") && has_note(&described, "is partial"), "{sums}");
}
