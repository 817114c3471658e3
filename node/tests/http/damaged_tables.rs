//! Damaged, missing and outdated stored tables: no wrong figure is served, and they are rebuilt.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_files::{CheckedFile, Condition, Files};
use dela_protocol::api::DatasetView;
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use tower::ServiceExt as _;

use super::combined::attach_peer;
use super::fixture::{Node, empty_node};
use super::requests::file_id;
use super::{get, send_as_operator};

const IRI: &str = "https://data.example/grants";
const GRANTS: &str = "forening;belopp\nEken;1357913\nAsken;200\nLinden;30\n";
const SUM: &str = "belopp__sum\r\n1358143\r\n";

/// Replaces a text in place and keeps the time of modification, as a failing disk does. Returns
/// whether the file had the text.
pub(super) fn replace_silently(path: &Path, old: &str, new: &str) -> bool {
    let bytes = fs::read(path).unwrap();
    let file = File::options().write(true).open(path).unwrap();
    let modified = file.metadata().unwrap().modified().unwrap();
    let mut is_found = false;
    for (at, _) in (0..).zip(bytes.windows(old.len())).filter(|(_, it)| *it == old.as_bytes()) {
        file.write_all_at(new.as_bytes(), at).unwrap();
        is_found = true;
    }
    file.set_modified(modified).unwrap();
    is_found
}

fn turtle() -> String {
    format!(
        "<{IRI}> a <http://www.w3.org/ns/dcat#Dataset> ; <http://purl.org/dc/terms/title> \"Stöd\"@sv ."
    )
}

/// Returns a node that shares a file, and the path of its dataset.
pub(super) async fn sharing(name: &str, file: &str) -> (Node, String) {
    let node = empty_node();
    send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", &turtle()).await;
    let dataset = format!("/api/v1/datasets/{}", EntityId::of(&node.own, IRI));
    let shared =
        send_as_operator(&node, "POST", &format!("{dataset}/files?name={name}"), "text/csv", file)
            .await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    (node, dataset)
}

fn stored_file(node: &Node, folder: &str, extension: &str) -> PathBuf {
    let paths = fs::read_dir(node.dir.path().join(folder)).unwrap().map(|it| it.unwrap().path());
    let mut paths = paths.filter(|path| path.extension().is_some_and(|it| it == extension));
    paths.next().unwrap()
}

/// Checks that the sum is right after at most one error, and that the tables are intact again.
async fn assert_recovers(node: &Node, dataset: &str, tables: &Path) {
    let sum = format!("{dataset}/rows?belopp__sum&_format=csv");
    let first = get(node, &sum).await;
    let is_refused = first.status == StatusCode::SERVICE_UNAVAILABLE;
    assert!(is_refused || first.text() == SUM, "{}", first.text());
    assert_eq!(get(node, &sum).await.text(), SUM);
    CheckedFile::open(tables).unwrap().verify().unwrap();
}

/// Damages the stored tables in `folder` in three ways: a changed digit, truncation and deletion.
async fn assert_survives_damage(node: &Node, dataset: &str, folder: &str) {
    assert_eq!(get(node, &format!("{dataset}/rows?belopp__sum&_format=csv")).await.text(), SUM);
    let tables = stored_file(node, folder, "tables");
    assert!(replace_silently(&tables, "1357913", "9357913"));
    assert_recovers(node, dataset, &tables).await;
    File::options().write(true).open(&tables).unwrap().set_len(100).unwrap();
    assert_recovers(node, dataset, &tables).await;
    fs::remove_file(&tables).unwrap();
    assert_recovers(node, dataset, &tables).await;
}

#[tokio::test]
async fn the_agencys_own_table_is_rebuilt_after_damage() {
    let (node, dataset) = sharing("stod.csv", GRANTS).await;
    assert_survives_damage(&node, &dataset, "files").await;
}

#[tokio::test]
async fn a_cached_table_is_rebuilt_after_damage() {
    let (origin, dataset_at_origin) = sharing("stod.csv", GRANTS).await;
    let files = get(&origin, &dataset_at_origin).await.json::<DatasetView>().files;

    // A second node knows the file as another agency's, and can fetch it from a peer.
    let mut node = empty_node();
    let peer_has_file = attach_peer(&mut node, GRANTS);
    peer_has_file.send_replace(true);
    let dataset = EntityId::of(&node.other, IRI);
    node.world().other_publishes(&turtle());
    node.world().publish_as_other(&[Editions { dataset, files }.statement()]);

    assert_survives_damage(&node, &format!("/api/v1/datasets/{dataset}"), "copies").await;
}

#[tokio::test]
async fn stored_tables_without_checksums_are_no_fault_but_are_never_queried() {
    let three_rows = "forening;belopp\nEken;1357913\nAsken;200\nLinden;30\n";
    let (node, dataset) = sharing("stod.csv", three_rows).await;
    let stored_tables = stored_file(&node, "files", "tables");
    cut_off_checksums(&stored_tables);
    let is_corrupted = replace_silently(&stored_tables, "1357913", "9357913");
    assert!(is_corrupted);

    let files = Files::own(node.dir.path()).unwrap();
    let file = file_id(three_rows);
    assert_eq!(files.condition(&file), Condition::Intact);
    assert_eq!(files.contents(&file).unwrap().tables[0].rows, 3);

    let sum = get(&node, &format!("{dataset}/rows?belopp__sum&_format=csv")).await;
    assert_eq!(sum.text(), "belopp__sum\r\n1358143\r\n");
}

fn cut_off_checksums(path: &Path) {
    let content_bytes = CheckedFile::open(path).unwrap().content_bytes();
    File::options().write(true).open(path).unwrap().set_len(content_bytes).unwrap();
}

/// Returns a table of random letters, which keep its export large in spite of compression.
fn incompressible_table() -> String {
    let mut table = String::from("a;b\n");
    for row in 0..300 {
        let mut noise = [0; 4_000];
        blake3::Hasher::new().update(row.to_string().as_bytes()).finalize_xof().fill(&mut noise);
        let letters = noise.iter().flat_map(|byte| [b'a' + byte / 16, b'a' + byte % 16]);
        writeln!(table, "{row};{}", letters.map(char::from).collect::<String>()).unwrap();
    }
    table
}

fn corrupt_stored_export(node: &Node) {
    assert!(replace_silently(&stored_file(node, "exports", "export"), "stod.csv", "stad.csv"));
}

#[tokio::test]
async fn a_small_damaged_export_is_rewritten_before_it_is_sent() {
    let (node, dataset) = sharing("stod.csv", GRANTS).await;
    let export = format!("{dataset}/rows.parquet");
    let original = get(&node, &export).await.body;

    corrupt_stored_export(&node);

    assert_eq!(get(&node, &export).await.body, original);
    assert_eq!(get(&node, &export).await.body, original, "the stored export is intact again");
}

#[tokio::test]
async fn a_large_damaged_export_is_aborted_and_then_rewritten() {
    let (node, dataset) = sharing("stod.csv", &incompressible_table()).await;
    let export = format!("{dataset}/rows.parquet");
    let original = get(&node, &export).await.body;
    corrupt_stored_export(&node);

    let request = Request::get(&export).body(Body::empty()).unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    let download = axum::body::to_bytes(response.into_body(), usize::MAX).await;
    assert!(download.is_err());

    let retried = get(&node, &export).await.body;
    assert!(retried == original, "the export is written again");
}
