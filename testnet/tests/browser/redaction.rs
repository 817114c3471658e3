//! A steward masks the sole traders of a ledger once, and its job then runs for sixty nights.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use dela_testnet::model::edition::{marker, markers, markers_in_folder};
use dela_testnet::model::system::poll;
use serde_json::Value;

use super::driver::{Browser, DESK};
use crate::nodes::{Node, prepare_open_federation};
use crate::outcome::PROGRAM;

const NIGHTS: usize = 60;

/// Every third row is a sole trader's: 200 at first, and two more each night.
fn amounts(night: usize) -> impl Iterator<Item = usize> {
    (0..600 + 6 * night).map(|row| 100 + row * 37 % 900)
}

/// Returns a valid identity number of somebody born in 1890, and so of no living person.
fn identity_number(row: usize) -> String {
    let mut numbers = (0..10).map(|check| format!("18900101-{:03}{check}", row + 1));
    numbers.find(|number| dela_tables::has_identity_number(number)).unwrap()
}

/// Returns a night's export. The sole traders' names and all notes have a marker to search for.
fn ledger_of_night(night: usize) -> String {
    let rows = amounts(night).enumerate().map(|(row, amount)| {
        let supplier = match row % 3 {
            0 => format!("Berit {};{}", marker(row), identity_number(row)),
            _ => format!("Bolag {} AB;556036-0793", row % 40),
        };
        format!(
            "2025-{:02}-{:02};{supplier};{amount};ring {}\n",
            row / 84 + 1,
            row / 3 % 28 + 1,
            marker(row)
        )
    });
    format!("datum;leverantör;orgnr;belopp;anteckning\n{}", rows.collect::<String>())
}

/// Checks that the bytes have no marker and no identity number.
#[track_caller]
fn assert_no_private_cell_in(bytes: &[u8]) {
    assert!(markers(bytes).is_empty() && !String::from_utf8_lossy(bytes).contains("18900101-"));
}

/// Sends a request as staff, and checks that its response has no private cell.
fn request_as_staff(node: &Node, method: &str, path: &str) -> Value {
    let token = fs::read_to_string(node.data.join("token")).unwrap();
    let request = ureq::http::Request::builder().method(method).uri(format!("{}{path}", node.url));
    let request = request.header("authorization", format!("Bearer {}", token.trim()));
    let agent = ureq::Agent::config_builder().proxy(None).build().new_agent();
    let body = agent.run(request.body("").unwrap()).unwrap().body_mut().read_to_vec().unwrap();
    assert_no_private_cell_in(&body);
    serde_json::from_slice(&body).unwrap_or_default()
}

/// Runs a job, and returns it once the run has ended.
fn run_job(node: &Node, id: &str) -> Value {
    request_as_staff(node, "POST", &format!("/api/v1/jobs/{id}/run"));
    let ended = poll(Duration::from_secs(300), || {
        let job = request_as_staff(node, "GET", &format!("/api/v1/jobs/{id}"));
        anyhow::ensure!(job["state"] != "running", "the run goes on: {job}");
        Ok(job)
    });
    ended.unwrap()
}

/// Audits the page, and checks that it shows no private cell.
fn audit_masked_page(browser: &Browser) {
    browser.audit_page();
    assert_no_private_cell_in(browser.text("main").as_bytes());
}

/// A job that publishes the ledger from an export folder.
struct LedgerJob {
    node: Node,
    export: PathBuf,
    id: String,
    dataset: String,
}

/// Creates the job, leaves out the notes, masks the sole traders and publishes.
fn create_job_that_masks_sole_traders(browser: &Browser, node: &Node, export: &Path) -> LedgerJob {
    browser.sign_in(node);
    browser.follow("a[href^='/share/jobs/new']");
    browser.type_into("#from", "fakturor.csv");
    browser.follow("form[action^='/share/jobs/new'] button");
    browser.wait_until("document.querySelector('#persons') !== null");
    browser.audit_page_and_find("200");

    browser.click("th input[value=anteckning]");
    browser.follow("main button[value=redact-identities]");
    audit_masked_page(browser);
    browser.click("input[name=licence][value='CC0-1.0']");
    assert!(!browser.has("#anyway"));
    browser.follow("#publish");

    let job = request_as_staff(node, "GET", "/api/v1/jobs")["jobs"][0].take();
    LedgerJob {
        node: node.clone(),
        export: export.to_owned(),
        id: job["id"].as_str().unwrap().to_owned(),
        dataset: job["definition"]["dataset"].as_str().unwrap().to_owned(),
    }
}

impl LedgerJob {
    /// Writes an export and runs the job. Returns the job once the run has ended.
    fn run_on(&self, content: &str) -> Value {
        fs::write(&self.export, content).unwrap();
        run_job(&self.node, &self.id)
    }

    fn sum_of_amounts_at(&self, node: &Node) -> usize {
        let path = format!("/api/v1/datasets/{}/rows?belopp__sum", self.dataset);
        let result = request_as_staff(node, "GET", &path);
        result["rows"][0]["belopp__sum"].to_string().trim_matches('"').parse().unwrap()
    }

    fn assert_no_page_has_a_private_cell_at(&self, node: &Node) {
        for page in ["", "/table", "/changes", "/file/fakturor.csv"] {
            request_as_staff(node, "GET", &format!("/dataset/{}{page}", self.dataset));
        }
    }
}

fn start_publisher_and_peer(export_folder: &Path) -> [Node; 2] {
    let [publisher, peer] = prepare_open_federation();
    publisher.member().other_settings = vec![
        "jobs.settle_seconds = 0".to_owned(),
        format!("jobs.folders.ut = '{}'", export_folder.display()),
    ];
    publisher.cluster().start_connected().unwrap();
    [publisher, peer]
}

fn assert_backup_has_only_masked_cells(node: &Node) {
    let mut delad = node.member().command(Path::new(PROGRAM));
    let backup = delad.args(["backup", "-"]).stdin(Stdio::null()).output().unwrap();
    assert!(backup.status.success());
    assert!(String::from_utf8_lossy(&backup.stdout).contains("***;***"));
    assert_no_private_cell_in(&backup.stdout);
}

/// Moves the mask to the column `firma`, and publishes the held edition. Meanwhile the original is
/// both held and under review, and no backup may have it.
fn move_mask_to_renamed_column(browser: &Browser, node: &Node) {
    browser.open(node, "/share/held");
    browser.follow("button[formaction^='/share/held/review']");
    assert_backup_has_only_masked_cells(node);
    audit_masked_page(browser);

    browser.click("input[name=personal][value=leverantör]");
    browser.click("input[name=personal][value=firma]");
    browser.follow("button[value=redact-identities]");
    browser.follow("button[value=reread]");
    assert_backup_has_only_masked_cells(node);
    audit_masked_page(browser);

    browser.follow("#publish");
    browser.visit(
        &browser.address().replace("/share/files?", "/share/files/contract?name=fakturor.csv&"),
    );
    assert_backup_has_only_masked_cells(node);
    browser.audit_page_and_find("firma");
}

#[test]
fn a_ledger_is_masked_once_and_then_runs_for_sixty_nights() {
    let exports = tempfile::tempdir().unwrap();
    let export = exports.path().join("fakturor.csv");
    fs::write(&export, ledger_of_night(0)).unwrap();
    let [publisher, peer] = start_publisher_and_peer(exports.path());
    let browser = Browser::launch(DESK);
    let job = create_job_that_masks_sole_traders(&browser, &publisher, &export);

    for night in 1..=NIGHTS {
        let run = job.run_on(&ledger_of_night(night));
        assert_eq!(run["state"], "published", "night {night}: {run}");
        assert_eq!(job.sum_of_amounts_at(&publisher), amounts(night).sum::<usize>());
    }
    publisher.wait_until_all_agree_on_datasets(1);
    for node in [&publisher, &peer] {
        assert_eq!(job.sum_of_amounts_at(node), amounts(NIGHTS).sum::<usize>());
        job.assert_no_page_has_a_private_cell_at(node);
    }
    assert_no_private_cell_on_either_disk(&publisher);

    let with_renamed_column = |night| ledger_of_night(night).replace("leverantör", "firma");
    let before_the_move = job.run_on(&with_renamed_column(NIGHTS + 1));
    assert_eq!(before_the_move["state"], "held");
    move_mask_to_renamed_column(&browser, &publisher);
    let after_the_move = job.run_on(&with_renamed_column(NIGHTS + 2));
    assert_eq!(after_the_move["state"], "published");
    assert_no_private_cell_on_either_disk(&publisher);
}

/// The work folder has the data folders of both nodes.
fn assert_no_private_cell_on_either_disk(node: &Node) {
    assert_eq!(markers_in_folder(&node.work_folder), []);
}
