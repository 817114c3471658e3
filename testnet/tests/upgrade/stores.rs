//! The files, holds, rules, trash and jobs of each release, after their import into one state.
//!
//! Each fixture's `shown.json` has the responses of release 0.5.0 for its data folder.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use dela_protocol::time::Timestamp;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;
use serde_json::Value;

use super::{PROGRAM, start_from, unpack};

const RELEASES: [&str; 6] = ["7a183b7", "a148f8ce", "0.3.0", "0.4.0", "0.5.0", "872b1d75"];
// Earlier releases wrote these folders, and the import deletes them.
const OLD_FOLDERS: [&str; 4] = ["manifests", "guards", "redactions", "expired"];

fn fixture(release: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures").join(release)
}

/// The address of a node, and its operator's token.
struct Node {
    url: String,
    token: String,
}

impl Node {
    fn of(cluster: &Cluster) -> Self {
        let member = &cluster.members[0];
        Self {
            url: member.http.clone(),
            token: fs::read_to_string(member.data.join("token")).unwrap(),
        }
    }

    /// Returns the JSON at `path`, or the error as a string, which then shows up as a difference.
    fn get(&self, path: &str) -> Value {
        let request = ureq::get(format!("{}{path}", self.url));
        match request.header("Authorization", format!("Bearer {}", self.token.trim())).call() {
            Ok(mut response) => serde_json::from_reader(response.body_mut().as_reader()).unwrap(),
            Err(error) => Value::String(error.to_string()),
        }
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

/// Waits until a node shows all that 0.5.0 did.
fn expect_as_before(cluster: &mut Cluster, release: &str, is_backup: bool) {
    let shown = fs::read(fixture(release).join("shown.json")).unwrap();
    let mut shown: BTreeMap<String, Value> = serde_json::from_slice(&shown).unwrap();
    assert!(shown.len() > 3, "{release}");

    // The jobs wait after a restore, and otherwise run by themselves once they are due.
    let jobs = shown.get("/api/v1/jobs").and_then(|list| list["jobs"].as_array());
    let mut times = jobs.into_iter().flatten().map(|job| job["next_at"].clone());
    let is_due = times.any(|at| {
        serde_json::from_value::<Timestamp>(at).is_ok_and(|at| at <= dela_os::clock::now())
    });
    if is_backup || is_due {
        shown.remove("/api/v1/jobs");
    }

    cluster.wait_for(0, "its start", |_| true).unwrap();
    let node = Node::of(cluster);
    // A contract learns only from tables that this release has read.
    for path in shown.keys().filter(|path| path.contains("/contract?name=")) {
        node.get(path.replace("/contract?name=", "/rows?_file=").trim_end_matches("&language=en"));
    }

    let differences =
        || shown.iter().find_map(|(path, expected)| difference(expected, &node.get(path), path));
    let waited = cluster.wait_for(0, "the earlier responses", |_| differences().is_none());
    assert!(waited.is_ok(), "{release}: {:?}", differences());
}

#[test]
fn every_data_folder_shows_the_same_files_holds_rules_trash_and_jobs() {
    for release in RELEASES {
        let mut cluster = start_from(&fixture(release), false).unwrap();
        expect_as_before(&mut cluster, release, false);
        for folder in OLD_FOLDERS {
            assert!(!cluster.members[0].data.join(folder).exists(), "{release}: {folder}");
        }
    }
}

#[test]
fn a_backup_with_every_store_shows_the_same() {
    let mut cluster = start_from(&fixture("872b1d75"), true).unwrap();
    expect_as_before(&mut cluster, "872b1d75", true);
}

#[test]
fn an_import_that_is_interrupted_anywhere_ends_with_the_same_states() {
    // Runs the import, and returns the resulting files of all datasets and jobs.
    let import = |data: &Path| {
        dela_core::publish::import_old_stores(data, None).unwrap();
        let mut all = BTreeMap::new();
        for folder in ["datasets", "jobs"] {
            for entry in fs::read_dir(data.join(folder)).unwrap().map(Result::unwrap) {
                all.insert((folder, entry.file_name()), fs::read_to_string(entry.path()).unwrap());
            }
        }
        all
    };
    let unpacked = || {
        let data = tempfile::tempdir().unwrap();
        unpack(&fixture("872b1d75").join("data.tar.gz"), data.path());
        data
    };

    let whole = unpacked();
    let expected = import(whole.path());
    // The fixture has 28 datasets and 9 jobs.
    assert!(expected.len() > 30);
    assert_eq!(import(whole.path()), expected, "a second import changes nothing");

    // First the states are written, then the jobs, and then the old files are deleted.
    let written: Vec<_> = expected.iter().collect();
    // An interruption is simulated by the number of new files written and of old folders deleted.
    let cuts = (0..=written.len()).step_by(4).map(|count| (count, 0));
    for (count, deleted) in
        cuts.chain((0..=OLD_FOLDERS.len()).map(|deleted| (written.len(), deleted)))
    {
        let data = unpacked();
        fs::create_dir(data.path().join("datasets")).unwrap();
        for ((folder, name), content) in &written[..count] {
            fs::write(data.path().join(folder).join(name), content).unwrap();
        }
        for folder in &OLD_FOLDERS[..deleted] {
            fs::remove_dir_all(data.path().join(folder)).unwrap();
        }
        assert!(
            import(data.path()) == expected,
            "{count} files written, {deleted} folders deleted"
        );
    }
}

#[test]
fn the_first_run_of_a_job_publishes_nothing_for_an_unchanged_source() {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    let export = tempfile::tempdir().unwrap();
    // The copies get new modification times, because a job holds a changed file that is older than
    // the one it published.
    for entry in fs::read_dir(fixture("872b1d75").join("input/export")).unwrap().map(Result::unwrap)
    {
        fs::write(export.path().join(entry.file_name()), fs::read(entry.path()).unwrap()).unwrap();
    }

    let member = &mut cluster.members[0];
    unpack(&fixture("872b1d75").join("data.tar.gz"), &member.data);
    let folder = export.path().display();
    member
        .other_settings
        .push(format!("jobs = {{ settle_seconds = 0, folders = {{ export = '{folder}' }} }}"));
    cluster.start_all().unwrap();
    // Two of the fixture's 28 datasets are withdrawn.
    cluster.wait_for(0, "the datasets", |status| status.datasets == 26).unwrap();
    let node = Node::of(&cluster);

    for (job, expected) in [
        ("53511a5b7714", "unchanged"),
        ("be45f2b38bd3", "unchanged"),
        // Its source has lost most rows.
        ("020e281bf28d", "held"),
        // Its source also lost most rows, but a person accepted that hold.
        ("855176089a91", "unchanged"),
        // A person has uploaded a correction since the last run.
        ("f191e8e53077", "held"),
        // Its file was moved to the trash, which stopped the job.
        ("f812ee22b1dd", "failed"),
        // Its file has another name, so it failed in 0.5.0. A person's edition is public.
        ("5ccb818fde05", "held"),
        ("851ce93ed8eb", "unchanged"),
        ("0f0bbd5f0541", "unchanged"),
    ] {
        let path = format!("/api/v1/jobs/{job}");
        let dataset = node.get(&path)["definition"]["dataset"].as_str().unwrap().to_owned();
        let files = || node.get(&format!("/api/v1/datasets/{dataset}"))["files"].take();
        let before = files();

        crate::governing::run_dela(&cluster, 0, &["job", "run", job]);
        assert_eq!(node.get(&path)["last_run"]["outcome"], expected, "{job}");
        assert_eq!(files(), before, "{job}");
    }
}
