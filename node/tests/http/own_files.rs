//! The agency's own files: they are deleted only on request, never served damaged, and never
//! shared for a restricted dataset.

use std::fs;
use std::path::Path;

use axum::http::StatusCode;
use dela_core::files::cache::FileCache;
use dela_files::Files;
use dela_node::command::Command;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_protocol::api::{
    DatasetFiles, EditionReport, Extended, HealthState, ImportFiles, ImportReport, Problem,
    PublishReport, Source, SourceFiles, SourceReport, TrashList, UploadNotices,
};
use dela_protocol::edition::Editions;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;
use serde_json::json;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::fixture::{Node, empty_node, node_with_catalogues};
use super::requests::{
    NON_PUBLIC, PUBLIC, assert_contains, assert_contains_all, assert_lacks, assert_status,
    dataset_id, dataset_view, download_edition, download_file, expect_json, file_id, get_page,
    health_check, post_turtle, problem_hint, put_csv, put_editions, remove_file,
    request_as_operator, restore_from_trash, send_json, stored_path, trashed_files, try_put_csv,
    try_remove_file, turtle_of, turtle_with,
};
use super::share::{Browser, bicycle_form_with, hidden_field};
use super::site::Site;
use super::specifications::sign_as_other_agency;
use super::{Answer, find_dataset_id, get};

const BEACHES: &str = "bad";
const SCHOOLS: &str = "skolor";

const OLD_EDITION: &str = "Plats;Halt\nÅviken;1\nAlsjön;2\n";
const NEW_EDITION: &str = "Plats;Halt\nÅviken;3\nAlsjön;4\n";
const IDENTITY_NUMBERS: &str = "Namn;Personnummer\nEva Provperson;19121212-1212\n";

type Imported = Extended<ImportReport, ImportFiles>;
type Uploaded = Extended<EditionReport, UploadNotices>;

/// Imports a catalogue in the place of the agency's own.
async fn import_catalogue(node: &Node, catalogue: &str) -> Imported {
    import_with_options(node, "", catalogue).await
}

async fn import_with_options(node: &Node, options: &str, catalogue: &str) -> Imported {
    let answer = post_turtle(node, &format!("/api/v1/imports?{options}"), catalogue).await;
    assert_status(&answer, StatusCode::OK);
    answer.json()
}

/// Starts a node with the datasets [`BEACHES`] and [`SCHOOLS`], and uploads these editions of
/// a file to the former, whose id it returns.
async fn beaches_with_file(name: &str, editions: &[&str]) -> (Node, EntityId) {
    let node = empty_node();
    import_catalogue(&node, &(turtle_of(BEACHES) + &turtle_of(SCHOOLS))).await;
    let beaches = dataset_id(&node, BEACHES);
    put_editions(&node, &beaches, name, editions).await;
    (node, beaches)
}

/// Returns how a report names a dataset with one file.
fn dataset_and_file(node: &Node, dataset: &str, file: &str) -> DatasetFiles {
    DatasetFiles::new(dataset_id(node, dataset), dataset.to_owned(), vec![file.to_owned()])
}

async fn try_withdraw(node: &Node, dataset: &EntityId) -> Answer {
    request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{dataset}")).await
}

async fn withdraw_all_datasets(node: &Node) {
    request_as_operator(node, "POST", "/api/v1/withdrawals").await;
}

async fn get_rows(node: &Node, dataset: &EntityId) -> Answer {
    get(node, &format!("/api/v1/datasets/{dataset}/rows")).await
}

/// Returns a file cache, and the receiver of its requests to peers.
fn cache_with_silent_peers(node: &Node) -> (FileCache, mpsc::Receiver<Command>) {
    let (commands, requests) = mpsc::channel(8);
    let copies = Files::copies(node.dir.path()).unwrap();
    (FileCache::new(copies, node.index.clone(), Readers::in_this_process(), commands), requests)
}

#[tokio::test]
async fn an_import_withdraws_a_dataset_with_uploaded_files_only_on_request() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let without_beaches = turtle_of(SCHOOLS);
    let affected = [dataset_and_file(&node, BEACHES, "prover.csv")];

    let ordinary = import_catalogue(&node, &without_beaches).await;
    assert_eq!(ordinary.withdrawn, 0);
    assert_eq!(ordinary.more.kept_for_files, affected);
    assert!(ordinary.warnings[0].message.contains("prover.csv"), "older clients show warnings");
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);

    let dry_run = import_with_options(&node, "withdraw_files&dry_run", &without_beaches).await;
    assert_eq!(dry_run.withdrawn, 1);
    assert_eq!(dry_run.more.trashed_files, affected);
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);

    let requested = import_with_options(&node, "withdraw_files", &without_beaches).await;
    assert_eq!(requested.withdrawn, 1);
    assert_eq!(requested.more.trashed_files, affected);
    assert_status(&download_file(&node, &beaches, "prover.csv").await, StatusCode::GONE);
    let trash = trashed_files(&node).await;
    assert_eq!(trash[0].editions, [file_id(NEW_EDITION), file_id(OLD_EDITION)]);
}

#[tokio::test]
async fn an_add_only_import_withdraws_nothing() {
    let (node, _) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;

    let added = import_with_options(&node, "add_only", &turtle_of("parker")).await;
    assert_eq!(added.created, 1);
    assert_eq!(added.withdrawn, 0);

    // One page of a longer catalogue can only be imported in this way.
    let first_page = turtle_of("leder")
        + "<https://data.example.org/?page=1> a <http://www.w3.org/ns/hydra/core#PagedCollection> ; \
           <http://www.w3.org/ns/hydra/core#nextPage> \"https://data.example.org/?page=2\" .";
    let refused = post_turtle(&node, "/api/v1/imports", &first_page).await;
    assert_contains(&problem_hint(&refused), "--add-only");

    let paged = import_with_options(&node, "add_only", &first_page).await;
    assert_eq!(paged.created, 1);
    assert_eq!(paged.withdrawn, 0);
    assert_eq!(paged.warnings[0].rule, "one-page");

    // The fixture's dataset of schools was in neither import.
    let schools = dataset_id(&node, SCHOOLS);
    assert_eq!(dataset_view(&node, &schools).await.summary.id, schools);
}

/// Adds a source without a grace period, and returns its path in the API.
async fn add_source(node: &Node, address: &str) -> String {
    let new = json!({ "address": address, "grace_hours": 0 });
    let source: Source = send_json(node, "POST", "/api/v1/sources", &new).await.json();
    format!("/api/v1/sources/{}", source.id)
}

async fn harvest(node: &Node, source: &str) -> Extended<SourceReport, ImportFiles> {
    request_as_operator(node, "POST", &format!("{source}/run")).await.json()
}

async fn harvest_withdrawing_files(
    node: &Node,
    source: &str,
) -> Extended<SourceReport, ImportFiles> {
    request_as_operator(node, "POST", &format!("{source}/run?withdraw_files")).await.json()
}

async fn datasets_kept_for_files(node: &Node, source: &str) -> Vec<DatasetFiles> {
    request_as_operator(node, "GET", source).await.json::<SourceFiles>().kept_for_files
}

#[tokio::test]
async fn a_source_keeps_a_dataset_with_uploaded_files_until_its_withdrawal_is_confirmed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", "text/turtle", turtle_of(BEACHES) + &turtle_of(SCHOOLS));
    let source = add_source(&node, &site.address("/dcat")).await;
    harvest(&node, &source).await;
    let beaches = dataset_id(&node, BEACHES);
    put_csv(&node, &beaches, "prover.csv", OLD_EDITION).await;
    let affected = [dataset_and_file(&node, BEACHES, "prover.csv")];

    // The source drops the dataset, and repeated harvests still keep it.
    site.serve("/dcat", "text/turtle", turtle_of(SCHOOLS));
    for _ in 0..2 {
        let report = harvest(&node, &source).await;
        assert_eq!(report.run.withdrawn, 0);
        assert_eq!(report.more.kept_for_files, affected);
        assert_eq!(report.source.waiting, None);
    }
    assert_eq!(datasets_kept_for_files(&node, &source).await, affected);
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), OLD_EDITION);

    let confirmed = harvest_withdrawing_files(&node, &source).await;
    assert_eq!(confirmed.run.withdrawn, 1);
    assert_eq!(confirmed.more.trashed_files, affected);
    assert_eq!(datasets_kept_for_files(&node, &source).await, []);
    assert_eq!(trashed_files(&node).await.len(), 1);
}

async fn assert_only_staff_can_read_the_trash(node: &Node, name: &str, content: &str) {
    let file = format!("/api/v1/trash/{name}");
    assert_status(&get(node, "/api/v1/trash").await, StatusCode::UNAUTHORIZED);
    assert_status(&get(node, &file).await, StatusCode::UNAUTHORIZED);
    assert_eq!(request_as_operator(node, "GET", &file).await.text(), content);
}

#[tokio::test]
async fn the_files_of_a_withdrawn_dataset_wait_in_the_trash_and_are_restored_with_it() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let before = dataset_view(&node, &beaches).await;

    let withdrawal: PublishReport = try_withdraw(&node, &beaches).await.json();
    assert_eq!(withdrawal.warnings[0].rule, "files-trashed");
    assert_eq!(node.files_in("files"), 0, "nothing in the trash is served to peers");
    let trash = trashed_files(&node).await;
    assert_eq!(trash[0].name.as_deref(), Some("prover.csv"));
    assert_eq!(trash[0].reason, "withdrawn");
    assert_eq!(health_check(&node, "trash").await.state, HealthState::Warning);
    assert_only_staff_can_read_the_trash(&node, "prover.csv", NEW_EDITION).await;

    let restored = restore_from_trash(&node, "prover.csv").await;
    assert_status(&restored, StatusCode::OK);
    let after = dataset_view(&node, &beaches).await;
    assert_eq!(after.resource, before.resource);
    assert_eq!(after.files, before.files);
    let earlier = download_edition(&node, &beaches, "prover.csv", file_id(OLD_EDITION)).await;
    assert_eq!(earlier.text(), OLD_EDITION);
    assert_eq!(trashed_files(&node).await, []);
    assert_eq!(health_check(&node, "trash").await.state, HealthState::Good);
}

#[tokio::test]
async fn a_restored_file_does_not_replace_a_newer_one() {
    // The file goes to the trash, and the dataset returns with another file of that name.
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    withdraw_all_datasets(&node).await;
    import_catalogue(&node, &turtle_of(BEACHES)).await;
    put_csv(&node, &beaches, "prover.csv", "Plats;Halt\nÅviken;9\n").await;

    let refused = restore_from_trash(&node, "prover.csv").await;
    assert_status(&refused, StatusCode::CONFLICT);

    let under_another_name = "/api/v1/trash/prover.csv/restore?name=gamla.csv";
    request_as_operator(&node, "POST", under_another_name).await;
    assert_eq!(dataset_view(&node, &beaches).await.files.len(), 2);
}

#[tokio::test]
async fn a_file_and_its_copy_in_the_trash_are_each_deleted_only_on_request() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let schools = dataset_id(&node, SCHOOLS);
    put_csv(&node, &schools, "kopia.csv", NEW_EDITION).await;

    // The copy goes to the trash, and the original stays.
    try_withdraw(&node, &schools).await;
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);

    // The original is deleted, and the copy stays.
    remove_file(&node, &beaches, "prover.csv").await;
    assert_eq!(node.files_in("files"), 0);
    let trash = trashed_files(&node).await;
    assert_eq!(trash.len(), 1);
    assert_eq!(trash[0].name.as_deref(), Some("kopia.csv"));
    let copy = request_as_operator(&node, "GET", "/api/v1/trash/kopia.csv").await;
    assert_eq!(copy.text(), NEW_EDITION);

    let emptied: TrashList = request_as_operator(&node, "DELETE", "/api/v1/trash").await.json();
    assert_eq!(emptied.files.len(), 1);
    assert_eq!(node.files_in("trash"), 0);
}

#[tokio::test]
async fn editions_past_the_limit_expire_without_filling_the_trash() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;

    let editions_max = 12;
    for number in 0..editions_max {
        put_csv(&node, &beaches, "prover.csv", &format!("Plats;Halt\nA;{number}\n")).await;
    }

    assert!(!stored_path(&node, OLD_EDITION).exists());
    assert_eq!(trashed_files(&node).await, []);
}

async fn assert_neither_file_nor_rows_are_served(node: &Node, dataset: &EntityId, name: &str) {
    for answer in [download_file(node, dataset, name).await, get_rows(node, dataset).await] {
        assert_status(&answer, StatusCode::SERVICE_UNAVAILABLE);
        assert_contains(&answer.json::<Problem>().detail, "missing or damaged");
    }
}

async fn assert_health_and_metrics_report_damage(node: &Node, name: &str) {
    let check = health_check(node, "files").await;
    assert_eq!(check.state, HealthState::Bad);
    assert_contains(&check.message, name);
    assert_contains(&get_page(node, "/metrics").await, "dela_health{part=\"files\"} 3");
}

#[tokio::test]
async fn a_damaged_or_lost_file_is_unavailable_until_an_upload_repairs_it() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let change_a_digit = |path: &Path| fs::write(path, NEW_EDITION.replace('3', "7")).unwrap();
    let truncate = |path: &Path| fs::write(path, "").unwrap();
    let delete = |path: &Path| fs::remove_file(path).unwrap();

    for damage in [change_a_digit, truncate, delete] {
        assert_eq!(health_check(&node, "files").await.state, HealthState::Good);
        assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);

        damage(&stored_path(&node, NEW_EDITION));
        assert_neither_file_nor_rows_are_served(&node, &beaches, "prover.csv").await;
        assert_health_and_metrics_report_damage(&node, "prover.csv").await;

        let upload: Uploaded = put_csv(&node, &beaches, "prover.csv", NEW_EDITION).await.json();
        assert!(upload.more.repaired);
        assert!(!upload.is_new);
        assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);
    }
}

#[tokio::test]
async fn a_file_that_is_repaired_while_a_visitor_waits_for_peers_is_served() {
    let (mut node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let (cache, mut peer_requests) = cache_with_silent_peers(&node);
    node.router = router(node.app.clone().with_file_cache(cache));
    fs::remove_file(stored_path(&node, NEW_EDITION)).unwrap();

    let repair_during_first_request = async {
        let first_request = peer_requests.recv().await;
        put_csv(&node, &beaches, "prover.csv", NEW_EDITION).await;
        // Every request is dropped unanswered, so the download from peers fails.
        drop(first_request);
        while peer_requests.recv().await.is_some() {}
    };
    let download = tokio::select! {
        download = download_file(&node, &beaches, "prover.csv") => download,
        () = repair_during_first_request => unreachable!("the cache holds the sender"),
    };

    assert_status(&download, StatusCode::OK);
    assert_eq!(download.text(), NEW_EDITION);
}

/// Starts the task that fetches lost files back, and returns the receiver of its requests to peers.
fn start_fetching_lost_files(node: &Node) -> mpsc::Receiver<Command> {
    let (cache, peer_requests) = cache_with_silent_peers(node);
    tokio::spawn(node.publisher.clone().tidy_with(cache, CancellationToken::new()));
    peer_requests
}

#[tokio::test]
async fn a_dataset_is_not_taken_away_while_its_only_copy_is_being_fetched_back() {
    let node = node_with_catalogues();
    import_with_options(&node, "add_only", &turtle_of(BEACHES)).await;
    let beaches = dataset_id(&node, BEACHES);
    put_csv(&node, &beaches, "prover.csv", OLD_EDITION).await;
    fs::remove_file(stored_path(&node, OLD_EDITION)).unwrap();
    let mut peer_requests = start_fetching_lost_files(&node);
    let _unanswered_request = peer_requests.recv().await;

    let path = format!("/api/v1/datasets/{beaches}?reason=Fel");
    let withdrawal = request_as_operator(&node, "DELETE", &path).await;
    let restricted = turtle_with(BEACHES, &[NON_PUBLIC]);
    let restriction = post_turtle(&node, "/api/v1/imports?add_only", &restricted).await;
    for refused in [withdrawal, restriction] {
        assert_status(&refused, StatusCode::SERVICE_UNAVAILABLE);
        assert_contains(&refused.text(), "only copy");
    }

    // An upload repairs the file, and the withdrawal then works.
    put_csv(&node, &beaches, "prover.csv", OLD_EDITION).await;
    let retried = request_as_operator(&node, "DELETE", &path).await;
    assert_status(&retried, StatusCode::OK);
    assert_eq!(trashed_files(&node).await.len(), 1);
}

#[tokio::test]
async fn a_restriction_or_withdrawal_warns_of_lost_editions_that_cannot_reach_the_trash() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    fs::remove_file(stored_path(&node, OLD_EDITION)).unwrap();

    let restricted = turtle_with(BEACHES, &[NON_PUBLIC]);
    let restriction = import_with_options(&node, "add_only&dry_run", &restricted).await;
    assert_contains(&format!("{:?}", restriction.warnings), "editions-missing");

    let path = format!("/api/v1/datasets/{beaches}?reason=Fel");
    let withdrawal = request_as_operator(&node, "DELETE", &path).await;
    assert_contains(&withdrawal.text(), "editions-missing");
}

#[tokio::test]
async fn lost_tables_are_rebuilt_from_the_file() {
    let two_rows = NEW_EDITION;
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, two_rows]).await;

    let parsed_tables = stored_path(&node, two_rows).with_extension("tables");
    fs::write(parsed_tables, "").unwrap();

    let rows = expect_json(&get_rows(&node, &beaches).await);
    assert_eq!(rows["total"], 2, "{rows}");
}

#[tokio::test]
async fn a_restricted_dataset_takes_no_file() {
    let node = empty_node();
    import_catalogue(&node, &turtle_with(BEACHES, &[NON_PUBLIC])).await;
    let beaches = dataset_id(&node, BEACHES).to_string();

    for query in ["name=a.csv", "name=a.csv&anyway", "name=a.csv&dry_run"] {
        let by_api = try_put_csv(&node, &beaches, query, OLD_EDITION).await;
        assert_eq!(by_api.status, StatusCode::UNPROCESSABLE_ENTITY, "{query}");
        assert_contains(&by_api.json::<Problem>().detail, "non-public");
    }

    let browser = Browser::sign_in(&node).await;
    let on_page = browser.send_file(&beaches, "a.csv", OLD_EDITION).await;
    assert_status(&on_page, StatusCode::UNPROCESSABLE_ENTITY);
    assert_contains(&on_page.text(), "access to this dataset is restricted");

    assert_eq!(node.files_in("files"), 0);
}

#[tokio::test]
async fn the_form_publishes_a_restricted_dataset_only_without_its_file() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let form = browser.upload_new_file("prover.csv", OLD_EDITION).await;
    let draft = hidden_field(&form, "draft");
    let fields = bicycle_form_with(&[("draft", &draft), ("access_rights", "NON_PUBLIC")]);

    let preview = browser.submit("/share/dataset?lang=en", &fields).await;
    assert_contains(&preview, "The file cannot be published");
    assert_lacks(&preview, "id=\"publish\"");

    let publish = "/share/dataset/publish?lang=en";
    let with_file = browser.post(publish, &[("draft", &draft)]).await;
    assert_status(&with_file, StatusCode::UNPROCESSABLE_ENTITY);

    browser.post(publish, &[("draft", &draft), ("without_file", "yes")]).await;
    let bicycles = find_dataset_id(&node, "cyklar").await;
    assert_eq!(dataset_view(&node, &bicycles).await.files, []);
}

/// Returns the kind of the newest record that lists a dataset's editions.
fn kind_of_editions_record(node: &Node, dataset: &EntityId) -> RecordKind {
    let entity = EntityId::of(&node.own, &Editions::iri(dataset));
    node.index.reader().newest(&entity).unwrap().unwrap().kind()
}

#[tokio::test]
async fn the_files_of_a_restricted_dataset_wait_in_the_trash_until_it_is_public_again() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;

    let report = import_with_options(&node, "add_only", &turtle_with(BEACHES, &[NON_PUBLIC])).await;
    assert_eq!(report.more.trashed_files, [dataset_and_file(&node, BEACHES, "prover.csv")]);
    assert_eq!(kind_of_editions_record(&node, &beaches), RecordKind::Withdrawal, "for older nodes");
    assert_status(&download_file(&node, &beaches, "prover.csv").await, StatusCode::NOT_FOUND);
    assert_eq!(node.files_in("files"), 0);
    assert_eq!(trashed_files(&node).await[0].reason, "restricted");

    let while_restricted = restore_from_trash(&node, "prover.csv").await;
    assert_status(&while_restricted, StatusCode::UNPROCESSABLE_ENTITY);

    import_with_options(&node, "add_only", &turtle_with(BEACHES, &[PUBLIC])).await;
    assert_eq!(dataset_view(&node, &beaches).await.files, [], "only a person shares it again");

    let once_public = restore_from_trash(&node, "prover.csv").await;
    assert_status(&once_public, StatusCode::OK);
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);
}

#[tokio::test]
async fn files_that_an_older_node_signed_for_a_restricted_dataset_are_not_shown() {
    // Another agency lists the same file, with its preview of rows, for a restricted dataset.
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    let cell_in_file = "Åviken";
    let files = dataset_view(&node, &beaches).await.files;
    let restricted = EntityId::of(&node.other, "https://data.example.org/hemligt");
    let file_list = Editions { dataset: restricted, files }.statement();
    let file_list_id = file_list.entity(&node.other);
    node.world().other_publishes(&turtle_with("hemligt", &[NON_PUBLIC]));
    sign_as_other_agency(&node, &[file_list]);

    for path in [format!("/api/v1/datasets/{restricted}"), format!("/dataset/{restricted}")] {
        let description = get_page(&node, &path).await;
        assert_contains(&description, "hemligt");
        assert_lacks(&description, cell_in_file);
    }

    for path in [
        format!("/dataset/{restricted}/file/prover.csv"),
        format!("/api/v1/datasets/{restricted}/rows"),
        format!("/api/v1/datasets/{file_list_id}/record"),
    ] {
        assert_eq!(get(&node, &path).await.status, StatusCode::NOT_FOUND, "{path}");
    }
}

/// Returns the Turtle property of a distribution with this access URL.
fn distribution_at(url: &str) -> String {
    format!(
        "<http://www.w3.org/ns/dcat#distribution> [ <http://www.w3.org/ns/dcat#accessURL> <{url}> ]"
    )
}

/// Returns the time of every check of links in these tests.
fn link_check_time() -> Timestamp {
    Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap()
}

/// Turns link checking on again, which makes every link due at once.
fn make_links_due(node: &Node) {
    node.link_reader.links().turn(true, link_check_time()).unwrap();
}

/// Imports [`SCHOOLS`], and [`BEACHES`] with these properties, and reads the links that are due.
async fn import_beaches_and_read_links(node: &Node, properties: &[&str]) {
    import_catalogue(node, &(turtle_with(BEACHES, properties) + &turtle_of(SCHOOLS))).await;
    while node.link_reader.step(link_check_time()).await.is_none() {}
}

#[tokio::test]
async fn files_from_links_follow_their_dataset_at_once_and_use_the_trash() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", "text/csv", OLD_EDITION);
    let link = distribution_at(&site.address("/prover.csv"));
    send_json(&node, "PUT", "/api/v1/links", &json!({ "is_on": true })).await;
    let beaches = dataset_id(&node, BEACHES);
    let file_count = async || dataset_view(&node, &beaches).await.files.len();

    import_beaches_and_read_links(&node, &[&link]).await;
    assert_eq!(file_count().await, 1);

    import_beaches_and_read_links(&node, &[]).await;
    assert_eq!(file_count().await, 0, "the file goes with its link, before the next check is due");

    make_links_due(&node);
    import_beaches_and_read_links(&node, &[&link, NON_PUBLIC]).await;
    assert_eq!(file_count().await, 0);
    assert_eq!(site.asked("/prover.csv"), 1, "a restricted dataset's links are not read");

    make_links_due(&node);
    import_beaches_and_read_links(&node, &[&link]).await;
    assert_eq!(file_count().await, 0, "nobody has said that it is public");

    make_links_due(&node);
    import_beaches_and_read_links(&node, &[&link, PUBLIC]).await;
    assert_eq!(file_count().await, 1);

    let without_beaches = import_catalogue(&node, &turtle_of(SCHOOLS)).await;
    assert_eq!(without_beaches.withdrawn, 1);
    assert_eq!(without_beaches.more, ImportFiles::default());
    assert_eq!(node.files_in("files"), 0);
    let trashed = trashed_files(&node).await;
    assert!(trashed.iter().any(|file| file.reason == "withdrawn"), "{trashed:?}");
}

/// Submits the form on the page of a dataset's files that offers to delete an earlier edition.
async fn accept_offer_to_delete_edition(node: &Node, dataset: &EntityId, name: &str) -> String {
    let browser = Browser::sign_in(node).await;
    let page = browser.page(&format!("/share/files?lang=en&dataset={dataset}")).await;
    let fields = [
        ("dataset", &*dataset.to_string()),
        ("name", name),
        ("edition", &hidden_field(&page, "edition")),
        ("erase", &hidden_field(&page, "erase")),
    ];
    browser.submit("/share/files/take-back?lang=en", &fields).await
}

#[tokio::test]
async fn replacing_a_file_with_findings_offers_to_delete_the_old_edition() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    put_csv(&node, &beaches, "prover.csv&anyway", IDENTITY_NUMBERS).await;

    let replacement: Uploaded = put_csv(&node, &beaches, "prover.csv", OLD_EDITION).await.json();
    assert_eq!(replacement.more.editions_with_findings, [file_id(IDENTITY_NUMBERS)]);
    assert_eq!(replacement.more.warnings[0].rule, "earlier-edition-has-findings");

    let confirmation = accept_offer_to_delete_edition(&node, &beaches, "prover.csv").await;
    assert_contains(&confirmation, "The edition has been deleted.");

    let deleted = download_edition(&node, &beaches, "prover.csv", file_id(IDENTITY_NUMBERS)).await;
    assert_status(&deleted, StatusCode::GONE);
    assert!(!stored_path(&node, IDENTITY_NUMBERS).exists());
    assert_eq!(trashed_files(&node).await, []);
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), OLD_EDITION);
}

#[tokio::test]
async fn taking_back_the_newest_edition_shows_the_one_before() {
    let older = "Plats;Halt\nÅviken;1\nAlsjön;2\n";
    let (node, beaches) = beaches_with_file("prover.csv", &[older, NEW_EDITION]).await;
    let newest = format!("name=prover.csv&edition={}", file_id(NEW_EDITION));

    let removal = try_remove_file(&node, &beaches, &format!("{newest}&trash=false")).await;
    assert_status(&removal, StatusCode::NO_CONTENT);
    let view = dataset_view(&node, &beaches).await;
    let current = &view.files[0].editions[0];
    assert_eq!(current.tables[0].first_rows[0], ["Åviken", "1"]);

    let repeated = try_remove_file(&node, &beaches, &format!("{newest}&trash=false")).await;
    assert_status(&repeated, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_file_that_cannot_be_checked_is_shared_with_a_warning() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;

    let report: Uploaded = put_csv(&node, &beaches, "karta.pdf", "%PDF-1.7 \0\u{1}").await.json();

    assert!(report.is_new);
    assert_eq!(report.more.warnings[0].rule, "file-unchecked");
}

#[tokio::test]
async fn a_dataset_is_published_again_with_one_button() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    put_csv(&node, &beaches, "personer.csv&anyway", IDENTITY_NUMBERS).await;
    withdraw_all_datasets(&node).await;
    let id = trashed_files(&node).await[0].dataset.unwrap().to_string();
    let browser = Browser::sign_in(&node).await;

    let trash_page = browser.page("/share/trash?lang=en").await;
    assert_contains_all(&trash_page, &["Publish again with all its files", &id]);

    let restore = "/share/trash/restore?lang=en";
    let unconfirmed = browser.submit(restore, &[("id", &id), ("anyway", "")]).await;
    assert_contains(&unconfirmed, "may contain personal identity numbers");

    let confirmed = browser.submit(restore, &[("id", &id), ("anyway", "yes")]).await;
    assert_contains(&confirmed, "published again, with all its files");
    assert_eq!(trashed_files(&node).await, []);
}

async fn id_in_trash(node: &Node, name: &str) -> String {
    let trash = trashed_files(node).await;
    trash.into_iter().find(|file| file.name.as_deref() == Some(name)).unwrap().id
}

#[tokio::test]
async fn the_trash_page_restores_a_harmless_file_and_deletes_one_with_identity_numbers() {
    let (node, beaches) = beaches_with_file("prover.csv", &[OLD_EDITION, NEW_EDITION]).await;
    put_csv(&node, &beaches, "personer.csv&anyway", IDENTITY_NUMBERS).await;
    withdraw_all_datasets(&node).await;
    let harmless = id_in_trash(&node, "prover.csv").await;
    let personal = id_in_trash(&node, "personer.csv").await;
    let browser = Browser::sign_in(&node).await;

    let trash_page = browser.page("/share/trash?lang=en").await;
    assert_contains_all(&trash_page, &["prover.csv", "Its dataset was withdrawn"]);
    assert_eq!(browser.page("/share/trash/file?id=prover.csv").await, NEW_EDITION);

    let refused = browser.submit("/share/trash/restore?lang=en", &[("id", &personal)]).await;
    assert_contains(&refused, "may contain personal identity numbers");

    let restored = browser.submit("/share/trash/restore?lang=en", &[("id", &harmless)]).await;
    assert_contains(&restored, "The file is published again.");
    assert_eq!(download_file(&node, &beaches, "prover.csv").await.text(), NEW_EDITION);

    let deleted = browser.submit("/share/trash/delete?lang=en", &[("id", &personal)]).await;
    assert_contains(&deleted, "The trash is empty.");
}
