//! Upgrade tests: this version opens a data folder from every released version.
//!
//! The folders belong to a fictional agency with two live datasets and one withdrawn dataset. In
//! the folder called `files`, the agency also shares a file, harvests a source and fetches its
//! links. The keys are test keys with no value. Both folders have store format 1, which c4f586b
//! also wrote. The README in each folder of `fixtures/` describes the data of a later release.

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use dela_cli::{PublishOptions, SearchQuery};
use dela_protocol::api::{NewDataset, Status};
use dela_protocol::dcat::Text;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;

mod stores;

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

/// Unpacks an archived data folder.
pub(crate) fn unpack(folder: &Path, to: &Path) {
    let unpacked = Command::new("tar").arg("-xzf").arg(folder).arg("-C").arg(to).status();
    assert!(unpacked.is_ok_and(|status| status.success()), "{}", folder.display());
}

/// Returns whether a store was moved aside as damaged.
fn has_set_aside(data: &Path) -> bool {
    let mut entries = fs::read_dir(data).expect("the data folder is there").flatten();
    entries.any(|entry| entry.file_name().to_string_lossy().contains(".damaged-"))
}

#[test]
fn a_store_that_crashes_on_opening_is_set_aside_and_the_node_starts() {
    const PAGE: usize = 4 * 1024;
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/folders/0.1.0.tar.gz");
    let mut set_aside = 0;
    // Each round zeroes one of the store's first three pages. The node must start every time, but
    // only some of the damage has to be fatal to the store.
    for page in 0..3 {
        let sample = sample::agencies(1);
        let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample).unwrap();
        let data = cluster.members[0].data.clone();
        unpack(&folder, &data);
        let path = data.join("store/db");
        let mut bytes = fs::read(&path).unwrap();
        bytes[page * PAGE..(page + 1) * PAGE].fill(0);
        fs::write(&path, bytes).unwrap();

        cluster.start_all().unwrap();
        cluster.wait_for(0, "the node to answer", |_| true).unwrap();
        set_aside += usize::from(has_set_aside(&data));
    }
    assert!(set_aside > 0, "the damage did no harm");
}

#[test]
fn the_data_folder_of_every_version_opens_and_accepts_new_records() {
    let folders = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/folders");
    let folders: Vec<PathBuf> =
        fs::read_dir(folders).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert!(!folders.is_empty());
    for folder in folders {
        let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
        for member in &mut cluster.members {
            member.federation = Some("uppgradering".to_owned());
        }
        let data = cluster.members[0].data.clone();
        unpack(&folder, &data);
        let inception = fs::read(data.join("inception.cose")).unwrap();

        // Check before the start, because a starting node creates this folder.
        let has_files = data.join("files").exists();
        cluster.start_all().unwrap();

        // The other node replicates everything from this one.
        // Both agree on the folder's two live datasets.
        let statuses = cluster.wait_for_agreement(2).unwrap();
        let position = statuses[0].position.unwrap();
        // The agency continues its old log, instead of starting a new epoch.
        assert!((position.epoch, position.seq > 8) == (0, true), "{position:?}");
        let query = SearchQuery { words: "lekplatser".to_owned(), ..SearchQuery::default() };
        for member in &cluster.members {
            let found = member.client.search(&query).unwrap().value;
            assert_eq!(found.datasets[0].title[0].text, "Lekplatser", "{}", folder.display());
            assert!(found.datasets[0].verified);
            if has_files {
                // The newest edition is served, and the other node fetches it.
                let id = found.datasets[0].id.to_string();
                let page = member.client.rows(&id, &[]).unwrap().value;
                // The file has 2 rows and 3 columns. Its second row has 2 under "Gungor" in the
                // first edition, and 3 in the newest.
                assert_eq!((page.total, page.columns.len()), (2, 3));
                assert_eq!(page.rows[1]["Gungor"].get().trim_matches('"'), "3");
            }
        }

        // The agency can publish a third dataset, and keeps its id, which is the hash of
        // `inception.cose`.
        let text =
            |text: &str| vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }];
        let dataset = NewDataset {
            title: text("Pulkabackar"),
            description: text("Var det går att åka pulka."),
            ..NewDataset::default()
        };
        cluster.members[0].client.publish(&dataset, PublishOptions::default()).unwrap();
        cluster.wait_for_agreement(3).unwrap();
        assert_eq!(fs::read(data.join("inception.cose")).unwrap(), inception);
        assert!(!has_set_aside(&data));

        // The migration is logged once, not at every start.
        cluster.members[0].stop().unwrap();
        cluster.start_all().unwrap();
        cluster.wait_for(0, "the node to answer", |_| true).unwrap();
        let log = fs::read_to_string(cluster.members[0].log()).unwrap();
        assert_eq!(log.matches("migrating the store from format 1").count(), 1, "{log}");
    }
}

#[test]
fn the_data_folder_of_7a183b7_opens_whole() {
    const PLAYGROUNDS: &str = "70fa419aa1eb543bb7a7ff6d048babeb";
    const BEACHES: &str = "64b62a00825f0603b153336ddaf3143e";
    const PUMPS: &str = "6009e330c170cbee14fbfa935c941e79";
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/7a183b7");
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1)).unwrap();
    unpack(&fixture.join("data.tar.gz"), &cluster.members[0].data);
    cluster.start_all().unwrap();

    // The fixture has the three datasets above, and its README lists all the ids.
    let status = cluster.wait_for_agreement(3).unwrap().remove(0);
    let agency = "91ff39dd4f6f9f263909c9f719e94e0fbdc18a4a6ba555e255cadd8c9c83febd";
    assert_eq!((status.agency.to_string().as_str(), status.position.unwrap().epoch), (agency, 0));
    let member = &cluster.members[0];

    for (id, title) in
        [(PLAYGROUNDS, "Lekplatser"), (BEACHES, "Badplatser"), (PUMPS, "Pumpstationer")]
    {
        let query = SearchQuery { words: title.to_owned(), ..SearchQuery::default() };
        let found = member.client.search(&query).unwrap().value.datasets.remove(0);
        assert_eq!((found.id.to_string().as_str(), found.verified), (id, true), "{title}");
    }

    // Each file is served as it was uploaded. `first` is the earlier edition of `lekplatser.csv`.
    let first = "216670fc32ac971cc3a6a979c32a83e6425ba473624e1f0703a50ae8252bbb47";
    for (path, input) in [
        (format!("{PLAYGROUNDS}/file/lekplatser.csv"), "second/lekplatser.csv"),
        (format!("{PLAYGROUNDS}/file/lekplatser.csv?edition={first}"), "first/lekplatser.csv"),
        (format!("{BEACHES}/file/badregler.txt"), "badregler.txt"),
    ] {
        let mut response = ureq::get(format!("{}/dataset/{path}", member.http)).call().unwrap();
        let uploaded = fs::read(fixture.join("input").join(input)).unwrap();
        assert_eq!(response.body_mut().read_to_vec().unwrap(), uploaded, "{path}");
    }

    // The stored tables are rebuilt from their files, with the columns that the release signed.
    let files = member.client.dataset(PLAYGROUNDS).unwrap().value.files;
    let signed = &files[0].editions[0].tables[0].columns;
    let signed: Vec<_> = signed.iter().map(|it| (it.name.clone(), it.kind.clone())).collect();
    // The newest edition has 3 rows, and the first has 2.
    for (edition, rows) in [(&[][..], 3), (&[("_edition", first)], 2)] {
        let page = member.client.rows(PLAYGROUNDS, edition).unwrap().value;
        let columns: Vec<_> = page.columns.into_iter().map(|it| (it.name, it.kind)).collect();
        assert_eq!((page.total, &columns), (rows, &signed));
    }

    let note = member.client.note("36cec4f8cf141a2e7120864ab919e513").unwrap().value.summary.note;
    assert_eq!(note.text[0].text, "Parkförvaltningen räknade dem på en dag.");

    let text = |text: &str| vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }];
    let dataset = NewDataset {
        title: text("Pulkabackar"),
        description: text("Var det går att åka pulka."),
        ..NewDataset::default()
    };
    member.client.publish(&dataset, PublishOptions::default()).unwrap();
    assert!(!has_set_aside(&member.data));
    // This release already wrote the current store format.
    assert!(!fs::read_to_string(member.log()).unwrap().contains("migrating"));
}

/// Starts a node on a release's data folder, or on its restored backup.
fn start_from(fixture: &Path, is_backup: bool) -> anyhow::Result<Cluster> {
    let mut cluster = Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(1))?;
    let data = cluster.members[0].data.clone();
    if is_backup {
        let mut restore = Command::new(PROGRAM);
        restore.args(["node", "--", "--data"]).arg(&data).arg("restore");
        assert!(restore.arg(fixture.join("backup.tar")).status()?.success());
        // The fixture's federation has no other node here to recover from.
        let wrapper = ["sh", "-c", "exec \"$@\" --reset-catalogue", "sh"];
        cluster.members[0].wrapper = wrapper.map(str::to_owned).to_vec();
    } else {
        unpack(&fixture.join("data.tar.gz"), &data);
    }
    cluster.start_all()?;
    Ok(cluster)
}

#[test]
fn the_data_folder_and_the_backup_of_a148f8ce_open_whole() {
    const VISITS: &str = "dc395ca967349d37e91fcab16975ac9c";
    const NEIGHBOURS: &str = "891a5c64c78c9e70290fe7724d5eab24";
    const SPECIFICATION: &str = "51d1bb4591803b02334db36c4a87223b";
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/a148f8ce");
    let input = |name: &str| fs::read_to_string(fixture.join("input").join(name)).unwrap();
    for is_backup in [false, true] {
        let mut cluster = start_from(&fixture, is_backup).unwrap();
        let data = cluster.members[0].data.clone();
        // A backup has no other agency's records.
        // The other agency has one dataset, which adds 1 row to this agency's 2 in the combined
        // table.
        let (datasets, rows) = if is_backup { (1, 2) } else { (2, 3) };
        let is_ready = |status: &Status| status.datasets == datasets && status.search_behind == 0;
        cluster.wait_for(0, "the datasets", is_ready).unwrap();
        let member = &cluster.members[0];
        let get = |path: &str| {
            let response = ureq::get(format!("{}{path}", member.http)).call();
            response
                .unwrap_or_else(|it| panic!("{path}: {it}"))
                .body_mut()
                .read_to_string()
                .unwrap()
        };
        let json = |path: &str| serde_json::from_str::<serde_json::Value>(&get(path)).unwrap();

        // The file was shared with a schema, and its second row is "Alsjön;45".
        assert_eq!(get(&format!("/dataset/{VISITS}/file/besok.csv")), input("besok.csv"));
        assert_eq!(json(&format!("/api/v1/datasets/{VISITS}/schema"))["dela:status"], "confirmed");
        assert_eq!(json(&format!("/api/v1/datasets/{VISITS}/rows"))["rows"][1]["besok"], 45);
        let combined = json(&format!("/api/v1/specifications/{SPECIFICATION}/rows"));
        // The restored node knows that it lacks the records of the other member.
        assert_eq!((&combined["total"], &combined["partial"]), (&rows.into(), &is_backup.into()));

        // The dataset Lekplatser was withdrawn, which moved its file to the trash.
        let mut trashed = String::new();
        member.client.trashed_file("lekplatser.csv").unwrap().read_to_string(&mut trashed).unwrap();
        assert_eq!(trashed, input("lekplatser.csv"));

        // The operator pinned the other agency, whose file the data folder has as a replica.
        let replicas = crate::governing::dela(&cluster, 0, &["replicas"]);
        assert!(replicas.contains("pin   agency  19509f34"), "{replicas}");
        if !is_backup {
            let held = get(&format!("/dataset/{NEIGHBOURS}/file/grannens.csv"));
            assert_eq!(held, input("grannens.csv"));
            let mut stored = fs::read_dir(data.join("replicas")).unwrap().flatten();
            assert!(stored.any(|file| fs::read(file.path()).is_ok_and(|it| it == held.as_bytes())));
        }
        assert!(!has_set_aside(&data));
    }
}

#[test]
fn the_data_folder_and_the_backup_of_0_3_0_open_whole() {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.3.0");
    for is_backup in [false, true] {
        let mut cluster = start_from(&fixture, is_backup).unwrap();
        cluster.wait_for(0, "the dataset", |it| it.datasets == 1 && it.search_behind == 0).unwrap();
        let member = &cluster.members[0];

        // The fixture's one dataset has 2 rows, and has counted towards its one campaign since
        // November 2026.
        let campaign = member.client.campaigns().unwrap().value.campaigns.remove(0);
        let joined = member.client.campaign(&campaign.id).unwrap().value.joined.remove(0);
        assert_eq!(joined.since.as_deref(), Some("2026-11"));
        assert_eq!(member.client.rows(&joined.dataset.unwrap(), &[]).unwrap().value.total, 2);

        // The node also signed a summary of that month, held a new edition of `besok.csv`, and has
        // a job that reads `folder:ut`.
        for (command, expected) in [
            (&["report", "2026-11", "--csv"][..], "2026-11,signed,datasets,datasets,Datasets,1,,1"),
            (&["report", "2026-11"], "signed monthly summaries, for 1 of 1 members"),
            (&["report", "--maturity"], "In an open, machine-readable format: 1 of 1"),
            (&["campaign"], "Alla delar sina besök"),
            (&["held"], "besok.csv"),
            (&["job", "list"], "folder:ut"),
        ] {
            let output = crate::governing::dela(&cluster, 0, command);
            assert!(output.contains(expected), "{output}");
        }

        // One file was removed as personal data, and one suggestion was dismissed.
        assert_eq!(fs::read_dir(member.data.join("removal-statements")).unwrap().count(), 1);
        assert!(member.data.join("dismissed-suggestions").exists() && !has_set_aside(&member.data));
    }
}

#[test]
fn the_data_folder_and_the_backup_of_0_4_0_open_whole() {
    // The hash of the first edition of `logg.csv`, which the fixture stores compressed.
    const COMPRESSED: &str = "2be0cda64f1793f18df71705ef573c8a940cc39015b911a592c2bac34686bb3d";
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.4.0");
    for is_backup in [false, true] {
        let mut cluster = start_from(&fixture, is_backup).unwrap();
        let is_ready = |status: &Status| status.datasets == 5 && status.search_behind == 0;
        cluster.wait_for(0, "the datasets", is_ready).unwrap();

        let member = &cluster.members[0];
        let get = |path: &str| {
            let mut response = ureq::get(format!("{}{path}", member.http)).call().expect(path);
            response.body_mut().read_to_string().unwrap()
        };

        // These are Lekplatser, Inköp, Elever and Mätningar in the fixture's README.
        for (dataset, rows) in
            [("1b830de7", 2), ("e8b6c342", 2), ("26e8ae48", 2), ("658729c8", 3_001)]
        {
            assert_eq!(member.client.rows(dataset, &[]).unwrap().value.total, rows, "{dataset}");
        }

        let earlier = get(&format!("/dataset/658729c8/file/logg.csv?edition={COMPRESSED}"));
        assert_eq!(blake3::hash(earlier.as_bytes()).to_string(), COMPRESSED);

        // A visitor's question was answered privately, and this page shows the answer.
        assert!(get("/ask/e857a2e51d3ddb4d2d37dc3fd766cf14").contains("I juni."));

        // The other agency handed Lekplatser over, and this URL has the dataset's former id.
        // A backup has no other agency's records, and so no redirect from the former publisher.
        if !is_backup {
            assert!(
                get("/dataset/ea20986385b81c30e88d2f67b2453b20/file/lekplatser.csv")
                    .contains("Norra;4")
            );
        }

        // The file was shared with `--drop-column Anteckning`, which gave it a rule and a contract
        // for its other two columns.
        for (command, expected) in
            [("redact", "Leave out the column Anteckning"), ("contract", "(Vara, Belopp)")]
        {
            let output = crate::governing::dela(&cluster, 0, &[command, "e8b6c342", "inkop.csv"]);
            assert!(output.contains(expected), "{output}");
        }

        // In the web UI, `utkast.csv` was uploaded but not published, and `Besök okt.csv` was
        // replaced with a file of another name.
        for (name, expected) in [
            ("unpublished-files", "utkast.csv"),
            ("datasets/48dd489b8622a43b0af44ed1fd11da90", "okt.csv"),
        ] {
            assert!(
                fs::read_to_string(member.data.join(name)).unwrap().contains(expected),
                "{name}"
            );
        }
        assert!(!has_set_aside(&member.data));
    }
}

#[test]
fn the_data_folder_and_the_backup_of_0_5_0_open_whole() {
    let fixture = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.5.0");
    for is_backup in [false, true] {
        let mut cluster = start_from(&fixture, is_backup).unwrap();
        let is_ready = |status: &Status| status.datasets == 4 && status.search_behind == 0;
        cluster.wait_for(0, "the datasets", is_ready).unwrap();

        for (command, expected) in [
            // Inköp is a table of two ledger files, which were shared without the column Note.
            // Their six amounts add up to 137,700.
            (&["table", "Inköp"][..], "ledger-*.csv"),
            (&["rows", "Inköp", "--sum", "Amount", "--csv"], "137700.00"),
            (&["redact", "Inköp", "ledger-2026-02.csv"], "Leave out the column Note"),
            (&["trash"], "lekplatser.csv"),
            // The portal is a source of two datasets that the agency lists for other organisations.
            // One of them, 06edce7d, has the beaches of Skarvö kommun.
            (&["sources"], "portal.ttl"),
            (&["organisations"], "Skarvö kommun"),
            (&["rows", "06edce7d", "--csv"], "Lillträsket"),
            // A restore disables named tokens, and so did `delad went-back` in the data folder.
            (&["token", "list"], "ekonomi"),
            (&["token", "list"], "disabled"),
            (&["report", "2026-12", "--csv"], "signed,listed,listed_datasets,Their datasets,2,,"),
        ] {
            let output = crate::governing::dela(&cluster, 0, command);
            assert!(output.contains(expected), "{output}");
        }

        // The agency has rotated its key.
        let data = &cluster.members[0].data;
        assert!(data.join("retired-keys").exists() && !has_set_aside(data));
    }
}
