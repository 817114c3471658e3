//! The files, holds, rules, trash and jobs of each release, after their import into one state.
//!
//! Each fixture's `shown.json` has the responses of release 0.5.0 for its data folder, or of its own
//! release if that is later.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use dela_protocol::time::Timestamp;
use serde_json::Value;
use tempfile::TempDir;

use super::{Source, fixture, launch_from, prepare_node_from_data_folder, unpack};
use crate::nodes::Node;

const RELEASES: [&str; 7] = ["7a183b7", "a148f8ce", "0.3.0", "0.4.0", "0.5.0", "872b1d75", "0.6.0"];

/// The fixture that has something in every store.
const WITH_EVERY_STORE: &str = "872b1d75";

/// Earlier releases wrote these folders, and the import deletes them.
const OLD_FOLDERS: [&str; 4] = ["manifests", "guards", "redactions", "expired"];

/// Returns the JSON at `path`, or the error as a string, which then shows up as a difference.
fn get_as_operator(node: &Node, path: &str) -> Value {
    let request = ureq::get(format!("{}{path}", node.url));
    match request.header("Authorization", format!("Bearer {}", node.operator_token())).call() {
        Ok(mut response) => serde_json::from_reader(response.body_mut().as_reader()).unwrap(),
        Err(error) => Value::String(error.to_string()),
    }
}

/// Describes the first place where `found` lacks something that is `expected`.
fn difference(expected: &Value, found: &Value, path: &str) -> Option<String> {
    match (expected, found) {
        (Value::Object(fields), Value::Object(_)) => fields
            .iter()
            .find_map(|(name, value)| difference(value, &found[name], &format!("{path}.{name}"))),
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            let mut pairs = items.iter().zip(others).enumerate();
            pairs.find_map(|(at, (item, other))| difference(item, other, &format!("{path}[{at}]")))
        }
        _ => (expected != found).then(|| format!("{path}: expected {expected}, found {found}")),
    }
}

/// Waits until a node shows all that its fixture has recorded.
fn wait_for_recorded_responses(node: &Node, release: &str, source: Source) {
    let shown = fs::read(fixture(release, "shown.json")).unwrap();
    let mut shown: BTreeMap<String, Value> = serde_json::from_slice(&shown).unwrap();
    assert!(shown.len() > 3, "{release}");

    // The jobs wait after a restore, and otherwise run by themselves once they are due.
    let jobs = shown.get("/api/v1/jobs").and_then(|list| list["jobs"].as_array());
    let mut times = jobs.into_iter().flatten().map(|job| job["next_at"].clone());
    let is_due = times.any(|at| {
        serde_json::from_value::<Timestamp>(at).is_ok_and(|at| at <= dela_os::clock::now())
    });
    if source == Source::Backup || is_due {
        shown.remove("/api/v1/jobs");
    }

    node.wait_until("its start", || true);
    // A contract learns only from tables that this release has read.
    for path in shown.keys().filter(|path| path.contains("/contract?name=")) {
        let rows = path.replace("/contract?name=", "/rows?_file=");
        get_as_operator(node, rows.trim_end_matches("&language=en"));
    }

    let differences = || {
        shown
            .iter()
            .find_map(|(path, expected)| difference(expected, &get_as_operator(node, path), path))
    };
    let waited = node.try_wait_until("the earlier responses", || differences().is_none());
    assert!(waited.is_ok(), "{release}: {:?}", differences());
}

#[test]
fn every_data_folder_shows_the_same_files_holds_rules_trash_and_jobs() {
    for release in RELEASES {
        let node = launch_from(release, Source::DataFolder);

        wait_for_recorded_responses(&node, release, Source::DataFolder);
        for folder in OLD_FOLDERS {
            assert!(!node.data.join(folder).exists(), "{release}: {folder}");
        }
    }
}

#[test]
fn a_backup_with_every_store_shows_the_same() {
    let node = launch_from(WITH_EVERY_STORE, Source::Backup);

    wait_for_recorded_responses(&node, WITH_EVERY_STORE, Source::Backup);
}

fn data_folder_with_every_store() -> TempDir {
    let data = tempfile::tempdir().unwrap();
    unpack(&fixture(WITH_EVERY_STORE, "data.tar.gz"), data.path());
    data
}

/// Runs the import, and returns the files of all datasets and jobs in the order of their writing,
/// each with its path below the data folder.
fn import_old_stores(data: &Path) -> Vec<(PathBuf, String)> {
    dela_core::publish::import_old_stores(data, None).unwrap();
    let mut files = Vec::new();
    for folder in ["datasets", "jobs"] {
        for entry in fs::read_dir(data.join(folder)).unwrap().map(Result::unwrap) {
            let content = fs::read_to_string(entry.path()).unwrap();
            files.push((Path::new(folder).join(entry.file_name()), content));
        }
    }
    files.sort();
    files
}

/// Returns a data folder as an import leaves it that has written and deleted only these.
fn interrupted_import(written: &[(PathBuf, String)], deleted: &[&str]) -> TempDir {
    let data = data_folder_with_every_store();
    fs::create_dir(data.path().join("datasets")).unwrap();
    for (path, content) in written {
        fs::write(data.path().join(path), content).unwrap();
    }
    for folder in deleted {
        fs::remove_dir_all(data.path().join(folder)).unwrap();
    }
    data
}

#[test]
fn an_import_that_is_interrupted_anywhere_ends_with_the_same_states() {
    let uninterrupted = data_folder_with_every_store();
    let files = import_old_stores(uninterrupted.path());
    assert!(files.len() > 30, "the fixture has 28 datasets and 9 jobs");
    assert_eq!(import_old_stores(uninterrupted.path()), files, "a second import changes nothing");

    // An import first writes the new files, and then deletes the old folders.
    for written in (0..=files.len()).step_by(4) {
        let data = interrupted_import(&files[..written], &[]);
        assert!(import_old_stores(data.path()) == files, "{written} files written");
    }
    for deleted in 0..=OLD_FOLDERS.len() {
        let data = interrupted_import(&files, &OLD_FOLDERS[..deleted]);
        assert!(import_old_stores(data.path()) == files, "{deleted} folders deleted");
    }
}

/// Gives the node's jobs a copy of the fixture's source folder.
fn provide_export_folder(node: &Node) {
    let export = node.work_folder.join("export");
    fs::create_dir(&export).unwrap();
    // The copies get new modification times, because a job holds a changed file that is older than
    // the one it published.
    for entry in
        fs::read_dir(fixture(WITH_EVERY_STORE, "input/export")).unwrap().map(Result::unwrap)
    {
        fs::write(export.join(entry.file_name()), fs::read(entry.path()).unwrap()).unwrap();
    }

    let folder = export.display();
    let setting = format!("jobs = {{ settle_seconds = 0, folders = {{ export = '{folder}' }} }}");
    node.member().other_settings.push(setting);
}

fn job_view(node: &Node, job: &str) -> Value {
    get_as_operator(node, &format!("/api/v1/jobs/{job}"))
}

fn files_of_jobs_dataset(node: &Node, job: &str) -> Value {
    let dataset = job_view(node, job)["definition"]["dataset"].as_str().unwrap().to_owned();
    get_as_operator(node, &format!("/api/v1/datasets/{dataset}"))["files"].take()
}

#[test]
fn the_first_run_of_a_job_publishes_nothing_for_an_unchanged_source() {
    let node = prepare_node_from_data_folder(WITH_EVERY_STORE);
    provide_export_folder(&node);
    node.launch();
    node.wait_for_status("the fixture's live datasets", |status| status.datasets == 26);

    for (job, outcome, history) in [
        ("53511a5b7714", "unchanged", "its source is as it was"),
        ("be45f2b38bd3", "unchanged", "its source is as it was"),
        ("020e281bf28d", "held", "its source has lost most rows"),
        ("855176089a91", "unchanged", "a person accepted that its source lost most rows"),
        ("f191e8e53077", "held", "a person has uploaded a correction since the last run"),
        ("f812ee22b1dd", "failed", "its file was moved to the trash"),
        ("5ccb818fde05", "held", "its file was renamed, and a person's edition is public"),
        ("851ce93ed8eb", "unchanged", "its source is as it was"),
        ("0f0bbd5f0541", "unchanged", "its source is as it was"),
    ] {
        let files_before = files_of_jobs_dataset(&node, job);

        node.run_dela(&["job", "run", job]);

        assert_eq!(job_view(&node, job)["last_run"]["outcome"], outcome, "{job}: {history}");
        assert_eq!(files_of_jobs_dataset(&node, job), files_before, "{job}");
    }
}
