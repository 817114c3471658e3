//! Upgrade tests: this version opens a data folder from every released version.
//!
//! The folders belong to a fictional agency with two live datasets and one withdrawn dataset. In
//! the folder called `files`, the agency also shares a file, harvests a source and fetches its
//! links. The keys are test keys with no value. Both folders have store format 1, which c4f586b
//! also wrote. The README in each folder of `fixtures/` describes the data of a later release.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::nodes::{Node, prepare_open_federation, prepare_single_node};
use crate::outcome::{assert_contains, assert_contains_all, assert_lacks, run};

mod release_0_6_0;
mod stores;

/// The folder of the fixture of release 0.1.0.
pub(crate) const RELEASE_0_1_0: &str = "7a183b7";

/// Returns the path of a file that a release has written. The folder's README lists its contents.
pub(crate) fn fixture(release: &str, name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(release).join(name)
}

/// Returns a file that was uploaded to a release's node.
fn uploaded_input(release: &str, name: &str) -> Vec<u8> {
    fs::read(fixture(release, "input").join(name)).unwrap()
}

/// Unpacks an archived data folder.
fn unpack(archive: &Path, to: &Path) {
    run(Command::new("tar").arg("-xzf").arg(archive).arg("-C").arg(to)).expect_success();
}

/// Returns a stopped node with a release's data folder.
pub(crate) fn prepare_node_from_data_folder(release: &str) -> Node {
    let node = prepare_single_node();
    unpack(&fixture(release, "data.tar.gz"), &node.data);
    node
}

#[derive(Clone, Copy, PartialEq)]
enum Source {
    DataFolder,
    Backup,
}

/// Starts a node on a release's data folder, or on its restored backup.
fn launch_from(release: &str, source: Source) -> Node {
    if source == Source::DataFolder {
        let node = prepare_node_from_data_folder(release);
        node.launch();
        return node;
    }

    let node = prepare_single_node();
    node.delad(&["restore", fixture(release, "backup.tar").to_str().unwrap()]);
    // The fixture's federation has no other node here to recover from.
    node.launch_with_arguments("--reset-catalogue");
    node.wait_until_may_publish();
    node.dela(&["resume"]);
    node
}

fn has_set_store_aside(node: &Node) -> bool {
    let mut entries = fs::read_dir(&node.data).expect("the data folder is there").flatten();
    entries.any(|entry| entry.file_name().to_string_lossy().contains(".damaged-"))
}

/// Returns the folder with the archived data folders of store format 1.
fn format_1_archives() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/folders")
}

fn zero_page_of_database(node: &Node, page: usize) {
    const PAGE_BYTES: usize = 4 * 1024;
    let path = node.data.join("store/db");
    let mut bytes = fs::read(&path).unwrap();
    bytes[page * PAGE_BYTES..(page + 1) * PAGE_BYTES].fill(0);
    fs::write(&path, bytes).unwrap();
}

#[test]
fn a_store_that_crashes_on_opening_is_set_aside_and_the_node_starts() {
    let mut stores_set_aside = 0;

    for page in 0..3 {
        let node = prepare_single_node();
        unpack(&format_1_archives().join("0.1.0.tar.gz"), &node.data);
        zero_page_of_database(&node, page);

        node.start();

        stores_set_aside += usize::from(has_set_store_aside(&node));
    }

    // The node must start every time, but only some of the damage has to be fatal to the store.
    assert!(stores_set_aside > 0, "the damage did no harm");
}

#[test]
fn the_data_folder_of_every_version_opens_and_accepts_new_records() {
    let archives: Vec<_> = fs::read_dir(format_1_archives()).unwrap().map(Result::unwrap).collect();
    assert!(!archives.is_empty());

    for archive in archives {
        let [upgraded, peer] = prepare_open_federation();
        unpack(&archive.path(), &upgraded.data);
        let identity = fs::read(upgraded.data.join("inception.cose")).unwrap();
        let has_files = upgraded.data.join("files").exists();
        for node in [&upgraded, &peer] {
            node.member().federation = Some("uppgradering".to_owned());
            node.launch();
        }

        // Each archive has two live datasets, in a log of more than eight positions.
        let position = upgraded.wait_until_all_agree_on_datasets(2)[0].position.unwrap();
        assert_eq!(position.epoch, 0, "the agency continues its old log");
        assert!(position.seq > 8, "{position:?}");
        for node in [&upgraded, &peer] {
            let playgrounds = find_verified_dataset(node, "Lekplatser");
            if has_files {
                assert_serves_newest_edition_of_playgrounds(node, &playgrounds);
            }
        }

        upgraded.publish("Pulkabackar");
        upgraded.wait_until_all_agree_on_datasets(3);
        assert_eq!(fs::read(upgraded.data.join("inception.cose")).unwrap(), identity);
        assert!(!has_set_store_aside(&upgraded));
        assert_migration_is_logged_once_across_a_restart(&upgraded);
    }
}

/// Searches for a title, checks the first hit, and returns its id.
fn find_verified_dataset(node: &Node, title: &str) -> String {
    let found = node.search(&title.to_lowercase()).datasets.remove(0);
    assert_eq!(found.title[0].text, title);
    assert!(found.verified, "{title}");
    found.id.to_string()
}

fn assert_serves_newest_edition_of_playgrounds(node: &Node, dataset: &str) {
    let page = node.client.rows(dataset, &[]).unwrap().value;
    assert_eq!(page.total, 2);
    assert_eq!(page.columns.len(), 3);
    // The first edition has 2 in this cell.
    assert_eq!(page.rows[1]["Gungor"].get().trim_matches('"'), "3");
}

fn assert_migration_is_logged_once_across_a_restart(node: &Node) {
    node.stop();
    node.start();
    let log = node.log();
    assert_eq!(log.matches("migrating the store from format 1").count(), 1, "{log}");
}

#[test]
fn the_data_folder_of_7a183b7_opens_whole() {
    // The fixture's README lists these ids.
    let agency = "91ff39dd4f6f9f263909c9f719e94e0fbdc18a4a6ba555e255cadd8c9c83febd";
    let playgrounds = "70fa419aa1eb543bb7a7ff6d048babeb";
    let beaches = "64b62a00825f0603b153336ddaf3143e";
    let pumps = "6009e330c170cbee14fbfa935c941e79";
    let note_id = "36cec4f8cf141a2e7120864ab919e513";

    let node = launch_from(RELEASE_0_1_0, Source::DataFolder);

    let status = node.wait_until_all_agree_on_datasets(3).remove(0);
    assert_eq!(status.agency.to_string(), agency);
    assert_eq!(status.position.unwrap().epoch, 0);
    assert_eq!(find_verified_dataset(&node, "Lekplatser"), playgrounds);
    assert_eq!(find_verified_dataset(&node, "Badplatser"), beaches);
    assert_eq!(find_verified_dataset(&node, "Pumpstationer"), pumps);

    assert_files_are_served_as_uploaded(&node, playgrounds, beaches);
    assert_tables_are_rebuilt_with_their_signed_columns(&node, playgrounds);
    let note = node.client.note(note_id).unwrap().value.summary.note;
    assert_eq!(note.text[0].text, "Parkförvaltningen räknade dem på en dag.");

    node.publish("Pulkabackar");
    assert!(!has_set_store_aside(&node));
    // This release already wrote the current store format.
    assert_lacks(&node.log(), "migrating");
}

/// The earlier edition of `lekplatser.csv` in release 0.1.0.
const FIRST_PLAYGROUNDS: &str = "216670fc32ac971cc3a6a979c32a83e6425ba473624e1f0703a50ae8252bbb47";

fn assert_files_are_served_as_uploaded(node: &Node, playgrounds: &str, beaches: &str) {
    for (path, input) in [
        (format!("{playgrounds}/file/lekplatser.csv"), "second/lekplatser.csv"),
        (
            format!("{playgrounds}/file/lekplatser.csv?edition={FIRST_PLAYGROUNDS}"),
            "first/lekplatser.csv",
        ),
        (format!("{beaches}/file/badregler.txt"), "badregler.txt"),
    ] {
        let served = node.try_get(&format!("/dataset/{path}")).unwrap();
        assert_eq!(served, uploaded_input(RELEASE_0_1_0, input), "{path}");
    }
}

fn assert_tables_are_rebuilt_with_their_signed_columns(node: &Node, playgrounds: &str) {
    let files = node.client.dataset(playgrounds).unwrap().value.files;
    let signed = files[0].editions[0].tables[0].columns.iter();
    let signed: Vec<_> = signed.map(|column| (column.name.clone(), column.kind.clone())).collect();

    for (edition, rows) in [(&[][..], 3), (&[("_edition", FIRST_PLAYGROUNDS)], 2)] {
        let page = node.client.rows(playgrounds, edition).unwrap().value;
        let columns: Vec<_> =
            page.columns.into_iter().map(|column| (column.name, column.kind)).collect();
        assert_eq!(page.total, rows);
        assert_eq!(columns, signed);
    }
}

const RELEASE_0_2_0: &str = "a148f8ce";

/// In release 0.2.0, the combined table of the agency's two rows and its neighbour's one.
const COMBINED_VISITS: &str = "/api/v1/specifications/51d1bb4591803b02334db36c4a87223b/rows";

#[test]
fn the_data_folder_of_a148f8ce_opens_whole() {
    let node = launch_from(RELEASE_0_2_0, Source::DataFolder);

    // The agency has a dataset of two rows, and a replica of its neighbour's dataset of one row.
    node.wait_for_searchable_datasets(2);
    assert_own_data_of_0_2_0_are_there(&node);
    let combined = node.get_json(COMBINED_VISITS);
    assert_eq!(combined["total"], 3);
    assert_eq!(combined["partial"], false);

    let neighbours_file = uploaded_input(RELEASE_0_2_0, "grannens.csv");
    let served = node.try_get("/dataset/891a5c64c78c9e70290fe7724d5eab24/file/grannens.csv");
    assert_eq!(served.unwrap(), neighbours_file);
    assert!(has_replica_with(&node, &neighbours_file));
    assert!(!has_set_store_aside(&node));
}

#[test]
fn the_backup_of_a148f8ce_opens_whole() {
    let node = launch_from(RELEASE_0_2_0, Source::Backup);

    // A backup has only the agency's own dataset, of two rows.
    node.wait_for_searchable_datasets(1);
    assert_own_data_of_0_2_0_are_there(&node);
    let combined = node.get_json(COMBINED_VISITS);
    assert_eq!(combined["total"], 2);
    assert_eq!(combined["partial"], true, "the node knows that it lacks its neighbour's records");
    assert!(!has_set_store_aside(&node));
}

fn assert_own_data_of_0_2_0_are_there(node: &Node) {
    let visits = "dc395ca967349d37e91fcab16975ac9c";

    // The file was shared with a schema, and its second row is "Alsjön;45".
    let served = node.try_get(&format!("/dataset/{visits}/file/besok.csv")).unwrap();
    assert_eq!(served, uploaded_input(RELEASE_0_2_0, "besok.csv"));
    assert_eq!(
        node.get_json(&format!("/api/v1/datasets/{visits}/schema"))["dela:status"],
        "confirmed"
    );
    assert_eq!(node.get_json(&format!("/api/v1/datasets/{visits}/rows"))["rows"][1]["besok"], 45);

    // The dataset Lekplatser was withdrawn, and the operator pinned the neighbour.
    assert_eq!(
        node.download_from_trash("lekplatser.csv"),
        uploaded_input(RELEASE_0_2_0, "lekplatser.csv")
    );
    assert_contains(&node.dela(&["replicas"]), "pin   agency  19509f34");
}

fn has_replica_with(node: &Node, content: &[u8]) -> bool {
    let mut replicas = fs::read_dir(node.data.join("replicas")).unwrap().flatten();
    replicas.any(|file| fs::read(file.path()).is_ok_and(|bytes| bytes == content))
}

#[test]
fn the_data_folder_and_the_backup_of_0_3_0_open_whole() {
    for source in [Source::DataFolder, Source::Backup] {
        let node = launch_from("0.3.0", source);
        node.wait_for_searchable_datasets(1);

        // The fixture's dataset of two rows has counted towards a campaign since November 2026.
        let campaign = node.client.campaigns().unwrap().value.campaigns.remove(0);
        let participant = node.client.campaign(&campaign.id).unwrap().value.joined.remove(0);
        assert_eq!(participant.since.as_deref(), Some("2026-11"));
        assert_eq!(node.row_count(&participant.dataset.unwrap()), 2);
        assert_contains(&node.dela(&["campaign"]), "Alla delar sina besök");
        assert_reports_have_signed_summary_of_november(&node);

        // It also has a held edition, a job, one removal and a dismissed suggestion.
        assert_contains(&node.dela(&["held"]), "besok.csv");
        assert_contains(&node.dela(&["job", "list"]), "folder:ut");
        assert_eq!(fs::read_dir(node.data.join("removal-statements")).unwrap().count(), 1);
        assert!(node.data.join("dismissed-suggestions").exists());
        assert!(!has_set_store_aside(&node));
    }
}

fn assert_reports_have_signed_summary_of_november(node: &Node) {
    assert_contains(
        &node.dela(&["report", "2026-11", "--csv"]),
        "2026-11,signed,datasets,datasets,Datasets,1,,1",
    );
    assert_contains(
        &node.dela(&["report", "2026-11"]),
        "signed monthly summaries, for 1 of 1 members",
    );
    assert_contains(
        &node.dela(&["report", "--maturity"]),
        "In an open, machine-readable format: 1 of 1",
    );
}

#[test]
fn the_data_folder_and_the_backup_of_0_4_0_open_whole() {
    // The fixture's README lists these datasets.
    let (playgrounds, purchases, pupils, readings) =
        ("1b830de7", "e8b6c342", "26e8ae48", "658729c8");

    for source in [Source::DataFolder, Source::Backup] {
        let node = launch_from("0.4.0", source);
        node.wait_for_searchable_datasets(5);

        for (dataset, rows) in [(playgrounds, 2), (purchases, 2), (pupils, 2), (readings, 3_001)] {
            assert_eq!(node.row_count(dataset), rows, "{dataset}");
        }
        assert_compressed_edition_is_served(&node, readings);
        assert_private_answer_is_shown(&node);
        assert_dropped_column_has_left_a_rule_and_a_contract(&node, purchases);
        assert_uploads_in_the_web_ui_are_remembered(&node);
        // A backup has no other agency's records, and so no redirect from the former publisher.
        if source == Source::DataFolder {
            assert_url_from_before_the_handover_works(&node);
        }
        assert!(!has_set_store_aside(&node));
    }
}

fn assert_compressed_edition_is_served(node: &Node, dataset: &str) {
    let hash = "2be0cda64f1793f18df71705ef573c8a940cc39015b911a592c2bac34686bb3d";
    let edition = node.get_text(&format!("/dataset/{dataset}/file/logg.csv?edition={hash}"));
    assert_eq!(blake3::hash(edition.as_bytes()).to_string(), hash);
}

fn assert_private_answer_is_shown(node: &Node) {
    assert_contains(&node.get_text("/ask/e857a2e51d3ddb4d2d37dc3fd766cf14"), "I juni.");
}

/// The file was shared with `--drop-column Anteckning`.
fn assert_dropped_column_has_left_a_rule_and_a_contract(node: &Node, dataset: &str) {
    assert_contains(
        &node.dela(&["redact", dataset, "inkop.csv"]),
        "Leave out the column Anteckning",
    );
    assert_contains(&node.dela(&["contract", dataset, "inkop.csv"]), "(Vara, Belopp)");
}

/// `utkast.csv` was uploaded but not published, and `Besök okt.csv` was replaced with a file of
/// another name.
fn assert_uploads_in_the_web_ui_are_remembered(node: &Node) {
    let read = |name: &str| fs::read_to_string(node.data.join(name)).unwrap();
    assert_contains(&read("unpublished-files"), "utkast.csv");
    assert_contains(&read("datasets/48dd489b8622a43b0af44ed1fd11da90"), "okt.csv");
}

fn assert_url_from_before_the_handover_works(node: &Node) {
    let former_url = "/dataset/ea20986385b81c30e88d2f67b2453b20/file/lekplatser.csv";
    assert_contains(&node.get_text(former_url), "Norra;4");
}

#[test]
fn the_data_folder_and_the_backup_of_0_5_0_open_whole() {
    for source in [Source::DataFolder, Source::Backup] {
        let node = launch_from("0.5.0", source);
        node.wait_for_searchable_datasets(4);

        assert_table_of_two_redacted_files_is_there(&node);
        assert_datasets_listed_from_a_portal_are_there(&node);
        assert_contains(&node.dela(&["trash"]), "lekplatser.csv");
        // A restore disables named tokens, and so did `delad went-back` in the data folder.
        assert_contains_all(&node.dela(&["token", "list"]), &["ekonomi", "disabled"]);
        assert!(node.data.join("retired-keys").exists(), "the agency has rotated its key");
        assert!(!has_set_store_aside(&node));
    }
}

/// The files were shared without the column Note, and their six amounts add up to 137,700.
fn assert_table_of_two_redacted_files_is_there(node: &Node) {
    assert_contains(&node.dela(&["table", "Inköp"]), "ledger-*.csv");
    assert_contains(&node.dela(&["rows", "Inköp", "--sum", "Amount", "--csv"]), "137700.00");
    assert_contains(
        &node.dela(&["redact", "Inköp", "ledger-2026-02.csv"]),
        "Leave out the column Note",
    );
}

/// The agency lists two datasets for other organisations. One has the beaches of Skarvö kommun.
fn assert_datasets_listed_from_a_portal_are_there(node: &Node) {
    assert_contains(&node.dela(&["sources"]), "portal.ttl");
    assert_contains(&node.dela(&["organisations"]), "Skarvö kommun");
    assert_contains(&node.dela(&["rows", "06edce7d", "--csv"]), "Lillträsket");
    assert_contains(
        &node.dela(&["report", "2026-12", "--csv"]),
        "signed,listed,listed_datasets,Their datasets,2,,",
    );
}
