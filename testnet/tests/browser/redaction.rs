//! A steward masks the sole traders of a ledger once, and its job then runs for sixty nights.

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use dela_testnet::cluster::{Cluster, Member};
use dela_testnet::model::edition::{marker, markers, markers_in_folder};
use dela_testnet::model::system::poll;
use dela_testnet::sample;
use serde_json::Value;

use super::accessibility::{axe, check_expanded};
use super::driver::{Browser, DESK};
use super::site::{Site, sign_in};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");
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
fn ledger(night: usize) -> String {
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
fn assert_clean(bytes: &[u8]) {
    assert!(markers(bytes).is_empty() && !String::from_utf8_lossy(bytes).contains("18900101-"));
}

/// Sends a request as staff, and checks that its response has no private cell.
fn request(node: &Member, method: &str, path: &str) -> Value {
    let token = fs::read_to_string(node.data.join("token")).unwrap();
    let request = ureq::http::Request::builder().method(method).uri(format!("{}{path}", node.http));
    let request = request.header("authorization", format!("Bearer {}", token.trim()));
    let agent = ureq::Agent::config_builder().proxy(None).build().new_agent();
    let body = agent.run(request.body("").unwrap()).unwrap().body_mut().read_to_vec().unwrap();
    assert_clean(&body);
    serde_json::from_slice(&body).unwrap_or_default()
}

/// Runs a job, and returns it once the run has ended.
fn run_job(node: &Member, id: &str) -> Value {
    request(node, "POST", &format!("/api/v1/jobs/{id}/run"));
    let ended = poll(Duration::from_secs(300), || {
        let job = request(node, "GET", &format!("/api/v1/jobs/{id}"));
        anyhow::ensure!(job["state"] != "running", "the run goes on: {job}");
        Ok(job)
    });
    ended.unwrap()
}

/// Creates the job, leaves out the notes, masks the sole traders and publishes.
fn set_up(browser: &Browser, check: impl Fn() -> String) {
    browser.follow("a[href^='/share/jobs/new']");
    browser.type_into("#from", "fakturor.csv");
    browser.follow("form[action^='/share/jobs/new'] button");
    browser.wait_until("document.querySelector('#persons') !== null");
    assert!(check().contains("200"));
    browser.click("th input[value=anteckning]");
    browser.follow("main button[value=redact-identities]");
    assert_clean(check().as_bytes());
    browser.click("input[name=licence][value='CC0-1.0']");
    assert!(!browser.has("#anyway"));
    browser.follow("#publish");
}

/// Moves the mask to the renamed column, and publishes the held edition.
fn follow_new_name(browser: &Browser, check: impl Fn() -> String) {
    browser.follow("button[formaction^='/share/held/review']");
    assert_clean(check().as_bytes());
    browser.click("input[name=personal][value=leverantör]");
    browser.click("input[name=personal][value=firma]");
    browser.follow("button[value=redact-identities]");
    browser.follow("button[value=reread]");
    assert_clean(check().as_bytes());
    browser.follow("#publish");
    browser.go(&browser
        .address()
        .replace("/share/files?", "/share/files/contract?name=fakturor.csv&"));
    assert!(check().contains("firma"));
}

#[test]
fn a_ledger_is_masked_once_and_then_runs_for_sixty_nights() {
    let exports = tempfile::tempdir().unwrap();
    let export = |content: &str| fs::write(exports.path().join("fakturor.csv"), content).unwrap();
    let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    cluster.members[0].other_settings = vec![
        "jobs.settle_seconds = 0".to_owned(),
        format!("jobs.folders.ut = '{}'", exports.path().display()),
    ];
    cluster.start_connected().unwrap();
    let mut site = Site::of(cluster);
    let browser = Browser::of(DESK);
    let axe = axe();
    export(&ledger(0));
    sign_in(&browser, &site);
    set_up(&browser, || check_expanded(&browser, &axe));

    let job = request(&site.cluster.members[0], "GET", "/api/v1/jobs")["jobs"][0].take();
    let dataset = job["definition"]["dataset"].as_str().unwrap();
    let run = |node: &Member, content: &str| {
        export(content);
        run_job(node, job["id"].as_str().unwrap())
    };
    let sum = |node: &Member| {
        let result = request(node, "GET", &format!("/api/v1/datasets/{dataset}/rows?belopp__sum"));
        result["rows"][0]["belopp__sum"].to_string().trim_matches('"').parse::<usize>().unwrap()
    };
    for night in 1..=NIGHTS {
        let result = run(&site.cluster.members[0], &ledger(night));
        assert_eq!(result["state"], "published", "night {night}: {result}");
        assert_eq!(sum(&site.cluster.members[0]), amounts(night).sum::<usize>());
    }
    site.cluster.wait_for_agreement(1).unwrap();
    for node in &site.cluster.members {
        assert_eq!(sum(node), amounts(NIGHTS).sum::<usize>());
        for page in ["", "/table", "/changes", "/file/fakturor.csv"] {
            request(node, "GET", &format!("/dataset/{dataset}{page}"));
        }
    }
    assert_eq!(markers_in_folder(site.cluster.folder()), []);

    // The masked column is renamed, so the edition is held until the mask follows it.
    let own = &site.cluster.members[0];
    let renamed = |night| ledger(night).replace("leverantör", "firma");
    assert_eq!(run(own, &renamed(NIGHTS + 1))["state"], "held");
    browser.go(&format!("{}/share/held", own.http));
    follow_new_name(&browser, || {
        // The original is now both held and under review.
        let backup = own
            .command(Path::new(PROGRAM))
            .args(["backup", "-"])
            .stdin(Stdio::null())
            .output()
            .unwrap();
        assert!(
            backup.status.success() && String::from_utf8_lossy(&backup.stdout).contains("***;***")
        );
        assert_clean(&backup.stdout);
        check_expanded(&browser, &axe)
    });
    assert_eq!(run(own, &renamed(NIGHTS + 2))["state"], "published");
    assert_eq!(markers_in_folder(site.cluster.folder()), []);
}
