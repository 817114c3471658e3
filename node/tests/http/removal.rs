//! Removing files: one edition, personal data, later uploads of the same bytes, and paused links.

use core::time::Duration;
use std::sync::Arc;

use axum::http::StatusCode;
use dela_core::ops::backup::BackupReceipt;
use dela_node::clock::now;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_protocol::api::{PausedLinkList, Problem};
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::retraction::Retraction;
use dela_protocol::removal::{Removal, RemovalSet};
use dela_protocol::time::Timestamp;
use serde_json::json;

use super::fixture::{Node, agency_from_seed, empty_node};
use super::held::held_editions;
use super::requests::{
    NON_PUBLIC, assert_contains, assert_lacks, assert_status, dataset_id, dataset_view,
    download_edition, download_file, file_id, post_turtle, put_csv, put_editions, remove_edition,
    remove_file, request_as_operator, restore_from_trash, send_json, stored_path, trashed_files,
    try_put_csv, turtle_with,
};
use super::share::Browser;
use super::site::Site;
use super::specifications::sign_as_own_agency;

/// A table with personal data that no check detects: a caretaker's sick leave.
const SENSITIVE: &str = "Månad;Kommentar\n2026-01;Öppet\n2026-02;Vaktmästaren sjukskriven\n";
const HARMLESS: &str = "Månad;Kommentar\n2026-01;Öppet\n2026-02;Stängt\n";

/// The number of editions that a file keeps.
const EDITIONS_MAX: usize = 12;
const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// The seed of the keys of the fixture's own agency.
const OWN_AGENCY_SEED: u8 = 1;

async fn publish_dataset(node: &Node, name: &str) -> EntityId {
    publish_dataset_with(node, name, &[]).await
}

async fn publish_dataset_with(node: &Node, name: &str, properties: &[&str]) -> EntityId {
    let turtle =
        format!("@prefix dcat: <http://www.w3.org/ns/dcat#> .\n{}", turtle_with(name, properties));
    assert_status(&post_turtle(node, "/api/v1/imports?add_only", &turtle).await, StatusCode::OK);
    dataset_id(node, name)
}

/// Withdraws a dataset, which moves its files to the trash.
async fn withdraw_to_trash(node: &Node, dataset: &EntityId) {
    let path = format!("/api/v1/datasets/{dataset}?reason=Fel");
    assert_status(&request_as_operator(node, "DELETE", &path).await, StatusCode::OK);
}

async fn remove_as_personal_data(node: &Node, dataset: &EntityId, name: &str) {
    remove_file(node, dataset, &format!("{name}&personal_data=true")).await;
}

/// Returns the hashes of all editions of a dataset's files, the newest of each file first.
async fn edition_ids(node: &Node, dataset: &EntityId) -> Vec<FileId> {
    let view = dataset_view(node, dataset).await;
    view.files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect()
}

/// Uploads as many new editions as a file keeps, so that all its earlier ones expire.
async fn put_enough_editions_to_expire_the_rest(node: &Node, dataset: &EntityId, name: &str) {
    for number in 0..EDITIONS_MAX {
        put_csv(node, dataset, name, &format!("{HARMLESS}2026-03;Rum {number}\n")).await;
    }
}

/// Shares a long table, and then uploads a much shorter one, which the guard holds for review.
async fn put_file_with_held_edition(node: &Node, dataset: &EntityId, name: &str) {
    put_csv(node, dataset, name, &format!("{HARMLESS}{}", "2026-03;Öppet\n".repeat(50))).await;
    try_put_csv(node, dataset, &format!("name={name}&guard=true"), HARMLESS).await;
    assert_eq!(held_editions(node).await.len(), 1);
}

/// Returns a dataset's list of files as it is now, of which another node may keep a copy.
async fn copy_of_file_list(node: &Node, dataset: &EntityId) -> Editions {
    Editions { dataset: *dataset, files: dataset_view(node, dataset).await.files }
}

/// Returns the removals that the node's own agency has made.
fn own_removals(node: &Node) -> Arc<RemovalSet> {
    node.index.reader().removals().of(&node.own).unwrap()
}

/// Deletes a file as personal data in the web UI, and returns the page that follows.
async fn delete_personal_data_on_page(
    browser: &Browser<'_>,
    dataset: &EntityId,
    name: &str,
) -> String {
    let fields = [("dataset", &*dataset.to_string()), ("name", name), ("personal_data", "yes")];
    browser.submit("/share/files/take-back?lang=en", &fields).await
}

#[tokio::test]
async fn an_ordinary_removal_spares_other_copies_and_a_later_upload() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    let other_dataset = publish_dataset(&node, "b").await;
    put_csv(&node, &other_dataset, "x.csv", HARMLESS).await;
    put_csv(&node, &dataset, "copy.csv", HARMLESS).await;
    put_csv(&node, &dataset, "x.csv", HARMLESS).await;

    // The second round removes the file that the first has uploaded again.
    for _ in 0..2 {
        remove_file(&node, &dataset, "x.csv").await;
        assert_eq!(download_file(&node, &dataset, "copy.csv").await.text(), HARMLESS);
        assert_eq!(edition_ids(&node, &dataset).await.len(), 1);
        assert_eq!(edition_ids(&node, &other_dataset).await.len(), 1);

        put_csv(&node, &dataset, "x.csv", HARMLESS).await;
        assert_eq!(download_file(&node, &dataset, "x.csv").await.text(), HARMLESS);
    }

    assert!(!node.publisher.is_removed_as_personal_data(&file_id(HARMLESS)));
}

#[tokio::test]
async fn personal_data_is_removed_from_every_dataset_and_the_trash_in_one_action() {
    let node = empty_node();
    let as_current_edition = publish_dataset(&node, "a").await;
    put_csv(&node, &as_current_edition, "a.csv", SENSITIVE).await;
    let as_earlier_edition = publish_dataset(&node, "b").await;
    put_editions(&node, &as_earlier_edition, "b.csv", &[SENSITIVE, HARMLESS]).await;
    let in_trash = publish_dataset(&node, "c").await;
    put_csv(&node, &in_trash, "c.csv", SENSITIVE).await;
    withdraw_to_trash(&node, &in_trash).await;
    assert_eq!(trashed_files(&node).await.len(), 1);

    let browser = Browser::sign_in(&node).await;
    let page = browser.page(&format!("/share/files?lang=en&dataset={as_current_edition}")).await;
    assert_contains(&page, "Delete personal data");
    let confirmation = delete_personal_data_on_page(&browser, &as_current_edition, "a.csv").await;
    assert_contains(&confirmation, "data protection officer");

    assert_eq!(edition_ids(&node, &as_current_edition).await, []);
    assert_eq!(edition_ids(&node, &as_earlier_edition).await, [file_id(HARMLESS)]);
    assert_eq!(trashed_files(&node).await, []);
    assert!(!stored_path(&node, SENSITIVE).exists());
    assert!(node.publisher.is_removed_as_personal_data(&file_id(SENSITIVE)));
    assert!(!node.publisher.is_removed_as_personal_data(&file_id(HARMLESS)));
}

#[tokio::test]
async fn an_edition_that_staff_take_back_stays_in_the_trash_until_its_file_is_removed() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_editions(&node, &dataset, "x.csv", &[SENSITIVE, HARMLESS]).await;
    let earlier_edition = file_id(SENSITIVE).to_string();
    let browser = Browser::sign_in(&node).await;

    let page = browser.page(&format!("/share/files?lang=en&dataset={dataset}")).await;
    assert_contains(&page, &format!("name=\"edition\" value=\"{earlier_edition}\""));

    let id = dataset.to_string();
    let fields = [("dataset", id.as_str()), ("name", "x.csv"), ("edition", &earlier_edition)];
    browser.post("/share/files/take-back?lang=en", &fields).await;
    assert_eq!(edition_ids(&node, &dataset).await, [file_id(HARMLESS)]);
    assert_eq!(trashed_files(&node).await.len(), 1);

    // The file can be removed even after its dataset has been withdrawn.
    withdraw_to_trash(&node, &dataset).await;
    remove_file(&node, &dataset, "x.csv").await;
    assert_eq!(trashed_files(&node).await, []);
    assert_eq!(node.files_in("files"), 0);
}

/// Checks every link on a day that is counted from the first check.
async fn check_links_on_day(node: &Node, day: u64) {
    let first_check = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
    // 27 hours is longer than the interval of a link that is checked daily.
    let time = first_check.after(Duration::from_secs(day * 27 * 60 * 60));
    node.link_reader.links().turn(true, time).unwrap();
    while node.link_reader.step(time).await.is_none() {}
}

#[tokio::test]
async fn the_link_of_a_removed_file_fetches_nothing_until_it_is_resumed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/x.csv", "text/csv", SENSITIVE);
    let link = format!("dcat:distribution [ dcat:downloadURL <{}> ]", site.address("/x.csv"));
    let dataset = publish_dataset_with(&node, "a", &[&link]).await;
    check_links_on_day(&node, 0).await;
    let fetched_file = "127.0.0.1_x.csv";
    remove_file(&node, &dataset, fetched_file).await;

    site.serve("/x.csv", "text/csv", HARMLESS);
    check_links_on_day(&node, 1).await;
    assert_eq!(site.asked("/x.csv"), 1, "only the first check fetched the file");
    assert_eq!(edition_ids(&node, &dataset).await, []);

    let paused: PausedLinkList =
        request_as_operator(&node, "GET", "/api/v1/links/paused").await.json();
    assert_eq!(paused.links.len(), 1);
    let browser = Browser::sign_in(&node).await;
    let page = browser.page(&format!("/share/files?lang=en&dataset={dataset}")).await;
    assert_contains(&page, "Resume the link");

    let resume = format!("/api/v1/datasets/{dataset}/links/resume");
    let resumed: PausedLinkList = request_as_operator(&node, "POST", &resume).await.json();
    assert_eq!(resumed, paused);
    check_links_on_day(&node, 2).await;
    assert_eq!(edition_ids(&node, &dataset).await, [file_id(HARMLESS)]);
}

#[tokio::test]
async fn a_web_page_is_refused_as_a_csv_file_even_when_no_edition_precedes_it() {
    let login_page = "<!DOCTYPE html><html><body><form>Logga in</form></body></html>";
    let html_table = "<html><table><tr><th>Ort</th><th>Antal</th></tr>\
                      <tr><td>Aby</td><td>1</td></tr><tr><td>Beby</td><td>2</td></tr></table>";
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", HARMLESS).await;
    remove_file(&node, &dataset, "x.csv").await;

    let problem: Problem = try_put_csv(&node, &dataset, "name=x.csv", login_page).await.json();
    assert_eq!(problem.status, 422);
    assert_eq!(problem.findings[0].rule, "failed-export");
    assert_eq!(edition_ids(&node, &dataset).await, []);

    for (query, content) in [
        ("name=x.csv&anyway=true", login_page),
        ("name=guide.html", login_page),
        ("name=export.xls", html_table),
    ] {
        let accepted = try_put_csv(&node, &dataset, query, content).await;
        assert_status(&accepted, StatusCode::OK);
    }
}

#[tokio::test]
async fn a_removal_covers_earlier_names_but_not_the_files_that_have_them_now() {
    // first.csv is renamed to second.csv, and an unrelated file then takes its name.
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "first.csv", SENSITIVE).await;
    let longer_sensitive = format!("{SENSITIVE}2026-03;Öppet\n");
    put_csv(&node, &dataset, "second.csv&replaces=first.csv", &longer_sensitive).await;
    let first_upload_time = dataset_view(&node, &dataset).await.files[0].editions[1].issued_at;
    put_csv(&node, &dataset, "first.csv", HARMLESS).await;

    remove_as_personal_data(&node, &dataset, "second.csv").await;

    for name in ["first.csv", "second.csv"] {
        let retractions = own_removals(&node).retracting(dataset, name, first_upload_time).count();
        assert_eq!(retractions, 1, "{name}");
    }
    assert_eq!(download_file(&node, &dataset, "first.csv").await.text(), HARMLESS);

    // The unrelated file keeps its older edition when it takes the removed name.
    let longer_harmless = format!("{HARMLESS}2026-03;Öppet\n");
    put_csv(&node, &dataset, "second.csv&replaces=first.csv", &longer_harmless).await;
    assert_eq!(edition_ids(&node, &dataset).await.len(), 2);
}

#[tokio::test]
async fn an_ordinary_removal_spares_an_earlier_file_of_that_name_in_the_trash() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    withdraw_to_trash(&node, &dataset).await;

    // The dataset returns with another file of that name, which is then removed.
    publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", HARMLESS).await;
    remove_file(&node, &dataset, "x.csv").await;

    assert_eq!(trashed_files(&node).await.len(), 1);
    let restored = send_json(&node, "POST", "/api/v1/trash/x.csv/restore", &json!({})).await;
    assert_status(&restored, StatusCode::OK);
    assert_eq!(edition_ids(&node, &dataset).await, [file_id(SENSITIVE)]);
}

#[tokio::test]
async fn removing_a_file_deletes_its_held_edition_but_removing_one_edition_does_not() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    let more_rows: Vec<_> = (3..=9).map(|month| format!("2026-0{month};Öppet\n")).collect();
    let long = format!("{HARMLESS}{}", more_rows.concat());
    put_editions(&node, &dataset, "x.csv", &[SENSITIVE, &long]).await;
    // The guard holds this edition for review, since it has far fewer rows.
    try_put_csv(&node, &dataset, "name=x.csv&guard=true", HARMLESS).await;

    remove_edition(&node, &dataset, "x.csv", file_id(SENSITIVE)).await;
    assert_eq!(held_editions(&node).await.len(), 1);

    remove_file(&node, &dataset, "x.csv").await;
    assert_eq!(held_editions(&node).await.len(), 0);
}

/// Signs a dataset's list of files again, with another date on its newest edition.
async fn redate_newest_edition(node: &Node, dataset: &EntityId, issued_at: Timestamp) {
    let mut list = copy_of_file_list(node, dataset).await;
    list.files[0].editions[0].issued_at = issued_at;
    sign_as_own_agency(node, &[list.statement()]);
}

#[tokio::test]
async fn removing_an_edition_from_a_fast_clock_does_not_misdate_later_uploads() {
    let node = empty_node();
    let daily = "<http://purl.org/dc/terms/accrualPeriodicity> \
                 <http://publications.europa.eu/resource/authority/frequency/DAILY>";
    let dataset = publish_dataset_with(&node, "a", &[daily]).await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    redate_newest_edition(&node, &dataset, now().after(YEAR)).await;
    let problems = request_as_operator(&node, "GET", "/api/v1/problems").await;
    assert_contains(&problems.text(), "dated in the future");

    remove_as_personal_data(&node, &dataset, "x.csv").await;
    put_csv(&node, &dataset, "x.csv", HARMLESS).await;

    assert_eq!(edition_ids(&node, &dataset).await, [file_id(HARMLESS)]);
    let view = dataset_view(&node, &dataset).await;
    assert!(view.files[0].editions[0].issued_at <= now());
}

/// Records that a file with the bytes of the dataset's newest edition was removed as personal data.
async fn record_personal_data_removal_at(
    node: &Node,
    dataset: &EntityId,
    name: &str,
    removed_at: Timestamp,
) {
    let view = dataset_view(node, dataset).await;
    let mut removal = Removal::new(*dataset, name, &view.files[0].editions[0], removed_at);
    removal.is_personal_data = true;
    let (agency, _) = agency_from_seed(OWN_AGENCY_SEED);
    node.index.reader().removals().change(&agency, |set| set.add_own(removal));
}

#[tokio::test]
async fn a_removal_from_a_fast_clock_counts_as_earlier_than_what_follows_it() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "y.csv", SENSITIVE).await;
    let next_year = now().after(YEAR);
    record_personal_data_removal_at(&node, &dataset, "x.csv", next_year).await;

    // The misdated removal spares a later held edition, and the next removal is dated after it.
    put_file_with_held_edition(&node, &dataset, "x.csv").await;
    remove_file(&node, &dataset, "y.csv").await;
    assert_eq!(held_editions(&node).await.len(), 1);
    assert!(own_removals(&node).removals().any(|removal| removal.removed_at > next_year));

    // It also spares the same bytes in the trash, if a person has knowingly shared them since.
    let other_dataset = publish_dataset(&node, "b").await;
    put_csv(&node, &other_dataset, "z.csv&anyway=true", SENSITIVE).await;
    withdraw_to_trash(&node, &other_dataset).await;
    remove_file(&node, &dataset, "x.csv").await;
    assert_eq!(trashed_files(&node).await.len(), 1);
}

#[tokio::test]
async fn removing_a_file_deletes_the_edition_that_is_held_under_its_earlier_name() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_file_with_held_edition(&node, &dataset, "x.csv").await;
    put_csv(&node, &dataset, "y.csv&replaces=x.csv", SENSITIVE).await;

    remove_as_personal_data(&node, &dataset, "y.csv").await;

    assert_eq!(held_editions(&node).await.len(), 0);
}

#[tokio::test]
async fn a_revert_at_the_limit_on_editions_deletes_none() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    for number in 0..EDITIONS_MAX {
        put_csv(&node, &dataset, "x.csv", &format!("{HARMLESS}2026-03;Rum {number}\n")).await;
    }
    let before = edition_ids(&node, &dataset).await;
    let second_newest = before[1];

    let path =
        format!("/api/v1/datasets/{dataset}/files/current?name=x.csv&edition={second_newest}");
    let revert = request_as_operator(&node, "POST", &path).await;

    assert_status(&revert, StatusCode::OK);
    let after = edition_ids(&node, &dataset).await;
    assert_eq!(after[..2], [second_newest, before[0]]);
    assert_eq!(after[2..], before[2..]);
}

#[tokio::test]
async fn removing_one_edition_covers_it_in_a_list_from_before_a_rename() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    let mut list_at_another_node = copy_of_file_list(&node, &dataset).await;
    put_csv(&node, &dataset, "y.csv&replaces=x.csv", HARMLESS).await;

    remove_edition(&node, &dataset, "y.csv", file_id(SENSITIVE)).await;
    own_removals(&node).strip(&mut list_at_another_node);

    assert_eq!(list_at_another_node.files, []);
    assert_eq!(edition_ids(&node, &dataset).await, [file_id(HARMLESS)]);
}

#[tokio::test]
async fn a_removal_can_be_repeated_as_one_for_personal_data() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    put_csv(&node, &dataset, "copy.csv", SENSITIVE).await;

    remove_file(&node, &dataset, "x.csv").await;
    remove_as_personal_data(&node, &dataset, "x.csv").await;

    assert!(node.publisher.is_removed_as_personal_data(&file_id(SENSITIVE)));
    assert_eq!(edition_ids(&node, &dataset).await, [], "the copy is removed too");
}

#[tokio::test]
async fn a_file_is_not_restored_if_its_dataset_was_restricted_while_it_was_in_the_trash() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    withdraw_to_trash(&node, &dataset).await;
    publish_dataset_with(&node, "a", &[NON_PUBLIC]).await;
    withdraw_to_trash(&node, &dataset).await;

    let refusal = restore_from_trash(&node, "x.csv").await;

    assert_contains(&refusal.text(), "public");
    assert_eq!(trashed_files(&node).await.len(), 1);
}

#[tokio::test]
async fn an_expired_edition_is_removed_as_personal_data_by_its_hash_or_with_a_copy() {
    let by_hash = format!("x.csv&edition={}", file_id(SENSITIVE));
    for target in [by_hash.as_str(), "copy.csv"] {
        let node = empty_node();
        let dataset = publish_dataset(&node, "a").await;
        put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
        put_csv(&node, &dataset, "copy.csv", SENSITIVE).await;
        let mut list_at_another_node = copy_of_file_list(&node, &dataset).await;
        put_enough_editions_to_expire_the_rest(&node, &dataset, "x.csv").await;

        remove_as_personal_data(&node, &dataset, target).await;
        own_removals(&node).strip(&mut list_at_another_node);

        assert_eq!(list_at_another_node.files, [], "{target}");
        assert_eq!(edition_ids(&node, &dataset).await.len(), EDITIONS_MAX, "the newer ones stay");
    }
}

/// Replaces the agency's removals with an ordinary one of this file, which is dated 1970.
fn record_ordinary_removal_in_1970(node: &Node, dataset: &EntityId, name: &str) {
    let retraction = Retraction::of_file(*dataset, name, now(), false);
    let (agency, _) = agency_from_seed(OWN_AGENCY_SEED);
    node.index.reader().removals().change(&agency, |set| {
        *set = RemovalSet::new(agency.clone());
        set.retract(&[retraction], Timestamp::default());
    });
}

#[tokio::test]
async fn an_ordinary_removal_from_a_slow_clock_spares_an_older_file_in_the_trash() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    withdraw_to_trash(&node, &dataset).await;
    record_ordinary_removal_in_1970(&node, &dataset, "x.csv");

    // The dataset returns, and an unrelated file is removed from it.
    publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "y.csv", HARMLESS).await;
    remove_file(&node, &dataset, "y.csv").await;

    assert_eq!(trashed_files(&node).await.len(), 1);
}

#[tokio::test]
async fn restoring_from_the_trash_warns_if_the_node_runs_on_a_backup_older_than_the_file() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    let before_upload = Timestamp::default();
    let after_upload = now();

    for (backup_time, expects_warning) in [(before_upload, true), (after_upload, false)] {
        withdraw_to_trash(&node, &dataset).await;
        RestorePoint::record(node.dir.path(), backup_time).unwrap();

        let restored = restore_from_trash(&node, "x.csv").await;

        assert_status(&restored, StatusCode::OK);
        assert_eq!(restored.text().contains("from-backup"), expects_warning);
    }
}

#[tokio::test]
async fn personal_data_is_removed_from_copies_of_a_files_expired_editions() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    let other_dataset = publish_dataset(&node, "b").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    put_csv(&node, &other_dataset, "copy.csv", SENSITIVE).await;
    put_enough_editions_to_expire_the_rest(&node, &dataset, "x.csv").await;

    remove_as_personal_data(&node, &dataset, "x.csv").await;

    assert_eq!(edition_ids(&node, &other_dataset).await, []);
}

#[tokio::test]
async fn a_removal_of_personal_data_spares_copies_of_an_earlier_file_with_that_name() {
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    let other_dataset = publish_dataset(&node, "b").await;
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    put_csv(&node, &other_dataset, "copy.csv", SENSITIVE).await;
    put_enough_editions_to_expire_the_rest(&node, &dataset, "x.csv").await;

    // An unrelated file takes the name.
    remove_file(&node, &dataset, "x.csv").await;
    put_csv(&node, &dataset, "x.csv", HARMLESS).await;
    remove_as_personal_data(&node, &dataset, "x.csv").await;

    assert_eq!(edition_ids(&node, &other_dataset).await, [file_id(SENSITIVE)]);
}

#[tokio::test]
async fn a_removal_to_the_trash_can_be_undone_until_it_is_erased() {
    // Personal data is erased even if the request asks for the trash.
    for erasure in ["x.csv", "x.csv&personal_data=true&trash=true"] {
        let node = empty_node();
        let dataset = publish_dataset(&node, "a").await;
        put_editions(&node, &dataset, "x.csv", &[SENSITIVE, HARMLESS]).await;

        remove_file(&node, &dataset, "x.csv&trash=true").await;
        assert_eq!(edition_ids(&node, &dataset).await, []);
        assert_eq!(trashed_files(&node).await.len(), 1);

        let restored = restore_from_trash(&node, "x.csv").await;
        assert_status(&restored, StatusCode::OK);
        assert_eq!(edition_ids(&node, &dataset).await, [file_id(HARMLESS), file_id(SENSITIVE)]);

        remove_file(&node, &dataset, "x.csv&trash=true").await;
        remove_file(&node, &dataset, erasure).await;
        assert_eq!(trashed_files(&node).await, [], "{erasure}");
    }
}

#[tokio::test]
async fn an_edition_returns_from_the_trash_to_its_former_place() {
    let older = SENSITIVE;
    let newer = HARMLESS;
    for content in [newer, older] {
        let node = empty_node();
        let dataset = publish_dataset(&node, "a").await;
        put_editions(&node, &dataset, "x.csv", &[older, newer]).await;
        let edition = file_id(content);
        remove_edition(&node, &dataset, "x.csv&trash=true", edition).await;

        let restored = restore_from_trash(&node, "x.csv").await;

        assert_status(&restored, StatusCode::OK);
        assert_eq!(edition_ids(&node, &dataset).await, [file_id(newer), file_id(older)]);
        assert_eq!(download_edition(&node, &dataset, "x.csv", edition).await.text(), content);
    }
}

#[tokio::test]
async fn uploading_a_lost_earlier_edition_repairs_it_without_making_it_current() {
    let older = SENSITIVE;
    let newer = HARMLESS;
    let node = empty_node();
    let dataset = publish_dataset(&node, "a").await;
    put_editions(&node, &dataset, "x.csv", &[older, newer]).await;
    std::fs::remove_file(stored_path(&node, older)).unwrap();

    put_csv(&node, &dataset, "x.csv", older).await;

    assert_eq!(edition_ids(&node, &dataset).await, [file_id(newer), file_id(older)]);
    assert_eq!(download_edition(&node, &dataset, "x.csv", file_id(older)).await.text(), older);
}

/// Records a backup in a daily series, which is deleted after 14 more.
fn record_backup(node: &Node, name: &str, made_at: Timestamp) {
    let data = node.dir.path();
    let own = node.index.reader().catalogue(&node.own).unwrap();
    let mut receipt = BackupReceipt::new(data, &own.agency, made_at).every(Some(24));
    std::fs::write(data.join(name), "").unwrap();
    receipt.note_kept(&data.join(name), made_at, Some(14));
    receipt.save(data).unwrap();
}

#[tokio::test]
async fn a_removal_of_personal_data_names_the_backups_that_may_have_them() {
    let mut node = empty_node();
    node.reopen_data_folder();
    let dataset = publish_dataset(&node, "a").await;
    record_backup(&node, "before.tar", Timestamp::from_millis(1));
    put_csv(&node, &dataset, "x.csv", SENSITIVE).await;
    record_backup(&node, "after.tar", now());
    let browser = Browser::sign_in(&node).await;

    let confirmation = delete_personal_data_on_page(&browser, &dataset, "x.csv").await;

    assert_contains(&confirmation, "after.tar</code>, until about");
    assert_lacks(&confirmation, "before.tar");
}
