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

fn stored(node: &Node, folder: &str, extension: &str) -> PathBuf {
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
    let tables = stored(node, folder, "tables");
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
    let (elsewhere, path) = sharing("stod.csv", GRANTS).await;
    let files = get(&elsewhere, &path).await.json::<DatasetView>().files;
    let mut node = empty_node();
    let has_file = attach_peer(&mut node, GRANTS);
    has_file.send_replace(true);
    let dataset = EntityId::of(&node.other, IRI);
    {
        let mut world = node.world();
        world.other_publishes(&turtle());
        world.publish(false, &[Editions { dataset, files }.statement()]);
    }
    assert_survives_damage(&node, &format!("/api/v1/datasets/{dataset}"), "copies").await;
}

#[tokio::test]
async fn tables_without_checksums_are_no_fault_and_are_never_queried() {
    let (node, dataset) = sharing("stod.csv", GRANTS).await;
    let tables = stored(&node, "files", "tables");
    let content_bytes = CheckedFile::open(&tables).unwrap().content_bytes();
    // The checksums follow the content, so this cuts them off.
    File::options().write(true).open(&tables).unwrap().set_len(content_bytes).unwrap();
    assert!(replace_silently(&tables, "1357913", "9357913"));
    let files = Files::own(node.dir.path()).unwrap();
    let file = files.all().unwrap().pop_first().unwrap();
    assert_eq!(files.condition(&file), Condition::Intact);
    assert_eq!(files.contents(&file).unwrap().tables[0].rows, 3);
    assert_eq!(get(&node, &format!("{dataset}/rows?belopp__sum&_format=csv")).await.text(), SUM);
}

#[tokio::test]
async fn a_damaged_parquet_export_is_never_sent_whole() {
    // Random letters keep the export large in spite of compression.
    let mut large = String::from("a;b\n");
    for row in 0..300 {
        let mut noise = [0; 4_000];
        blake3::Hasher::new().update(row.to_string().as_bytes()).finalize_xof().fill(&mut noise);
        let letters = noise.iter().flat_map(|byte| [b'a' + byte / 16, b'a' + byte % 16]);
        writeln!(large, "{row};{}", letters.map(char::from).collect::<String>()).unwrap();
    }

    // Damage in a small export is found before the response starts. A large one is aborted.
    for (file, is_aborted) in [(GRANTS, false), (large.as_str(), true)] {
        let (node, dataset) = sharing("stod.csv", file).await;
        let path = format!("{dataset}/rows.parquet");
        let sound = get(&node, &path).await.body;
        assert!(replace_silently(&stored(&node, "exports", "export"), "stod.csv", "stad.csv"));
        let response =
            node.router.clone().oneshot(Request::get(&path).body(Body::empty()).unwrap());
        let body = axum::body::to_bytes(response.await.unwrap().into_body(), usize::MAX).await;
        assert_eq!(body.is_err(), is_aborted);
        assert!(body.iter().all(|body| *body == sound));
        assert!(get(&node, &path).await.body == sound, "it is written again");
    }
}
