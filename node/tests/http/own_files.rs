//! The agency's own files: they are deleted only on request, never served damaged, and never
//! shared for a restricted dataset.

use std::fs;
use std::path::PathBuf;

use axum::http::StatusCode;
use dela_core::files::cache::FileCache;
use dela_files::Files;
use dela_node::http::router;
use dela_node::reader::Readers;
use dela_protocol::api::{
    DatasetFiles, DatasetView, EditionReport, Extended, HealthCheck, HealthChecks, HealthState,
    ImportFiles, ImportReport, Problem, PublishReport, Source, SourceFiles, SourceReport,
    TrashList, TrashedFile, UploadNotices,
};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use tokio::sync::mpsc;

use super::fixture::{Node, empty_node};
use super::requests::{dataset_id, file_id, request_as_operator, try_put_csv};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::site::Site;
use super::{Answer, get, send_as_operator};

const FIRST: &str = "Plats;Halt\nÅviken;1\nAlsjön;2\n";
const SECOND: &str = "Plats;Halt\nÅviken;3\nAlsjön;4\n";
const PERSONAL: &str = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
const NON_PUBLIC: &str = "; <http://purl.org/dc/terms/accessRights> \
    <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
const PUBLIC: &str = "; <http://purl.org/dc/terms/accessRights> \
    <http://publications.europa.eu/resource/authority/access-right/PUBLIC>";

type Imported = Extended<ImportReport, ImportFiles>;
type Uploaded = Extended<EditionReport, UploadNotices>;

/// Describes a dataset in Turtle, with further properties.
fn turtle(name: &str, more: &str) -> String {
    format!(
        "<https://data.example.org/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         <http://purl.org/dc/terms/title> \"{name}\"@sv {more} .\n"
    )
}

async fn import(node: &Node, query: &str, catalogue: &str) -> Imported {
    let path = format!("/api/v1/imports?{query}");
    let answer = send_as_operator(node, "POST", &path, "text/turtle", catalogue).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.json()
}

async fn put(node: &Node, dataset: &str, query: &str, file: &str) -> Answer {
    try_put_csv(node, &dataset_id(node, dataset), query, file).await
}

/// A node with the datasets `bad` and `skolor`, where `bad` has two editions of `prover.csv`.
async fn with_file() -> Node {
    let node = empty_node();
    import(&node, "", &(turtle("bad", "") + &turtle("skolor", ""))).await;
    for edition in [FIRST, SECOND] {
        assert_eq!(put(&node, "bad", "name=prover.csv", edition).await.status, StatusCode::OK);
    }
    node
}

async fn download(node: &Node, query: &str) -> Answer {
    get(node, &format!("/dataset/{}/file/prover.csv{query}", dataset_id(node, "bad"))).await
}

async fn view(node: &Node, dataset: &str) -> DatasetView {
    get(node, &format!("/api/v1/datasets/{}", dataset_id(node, dataset))).await.json()
}

async fn trash(node: &Node) -> Vec<TrashedFile> {
    request_as_operator(node, "GET", "/api/v1/trash").await.json::<TrashList>().files
}

async fn check(node: &Node, name: &str) -> HealthCheck {
    let checks =
        request_as_operator(node, "GET", "/api/v1/health").await.json::<HealthChecks>().checks;
    checks.into_iter().find(|check| check.part == name).unwrap()
}

/// Returns the path at which the node stores a file with this content.
fn stored(node: &Node, bytes: &str) -> PathBuf {
    node.dir.path().join("files").join(file_id(bytes).to_string())
}

/// Returns how a report names the dataset `bad` with its file.
fn named(node: &Node) -> Vec<DatasetFiles> {
    vec![DatasetFiles::new(
        dataset_id(node, "bad"),
        "bad".to_owned(),
        vec!["prover.csv".to_owned()],
    )]
}

#[tokio::test]
async fn an_import_keeps_and_names_a_dataset_with_uploaded_files() {
    let node = with_file().await;
    let report = import(&node, "", &turtle("skolor", "")).await;
    assert_eq!((report.withdrawn, &report.more.kept_for_files), (0, &named(&node)));
    assert!(report.warnings[0].message.contains("prover.csv"), "older clients show warnings");
    assert_eq!(download(&node, "").await.text(), SECOND);

    let dry = import(&node, "withdraw_files&dry_run", &turtle("skolor", "")).await;
    assert_eq!((dry.withdrawn, &dry.more.trashed_files), (1, &named(&node)));
    assert_eq!(download(&node, "").await.text(), SECOND);

    let report = import(&node, "withdraw_files", &turtle("skolor", "")).await;
    assert_eq!((report.withdrawn, &report.more.trashed_files), (1, &named(&node)));
    assert_eq!(download(&node, "").await.status, StatusCode::GONE);
    assert_eq!(trash(&node).await[0].editions, [file_id(SECOND), file_id(FIRST)]);
}

#[tokio::test]
async fn an_add_only_import_withdraws_nothing() {
    let node = with_file().await;
    let report = import(&node, "add_only", &turtle("parker", "")).await;
    assert_eq!((report.created, report.withdrawn), (1, 0));

    // The input is only the first page of a catalogue, which needs `add_only`.
    let page = turtle("leder", "")
        + "<https://data.example.org/?page=1> a <http://www.w3.org/ns/hydra/core#PagedCollection> ; \
           <http://www.w3.org/ns/hydra/core#nextPage> \"https://data.example.org/?page=2\" .";
    let refused = send_as_operator(&node, "POST", "/api/v1/imports", "text/turtle", &page).await;
    assert!(refused.json::<Problem>().hint.unwrap().contains("--add-only"));
    let report = import(&node, "add_only", &page).await;
    assert_eq!((report.created, report.withdrawn, &*report.warnings[0].rule), (1, 0, "one-page"));
    assert_eq!(view(&node, "skolor").await.summary.id, dataset_id(&node, "skolor"));
}

#[tokio::test]
async fn a_source_keeps_a_dataset_with_uploaded_files_until_its_withdrawal_is_confirmed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/dcat", "text/turtle", turtle("bad", "") + &turtle("skolor", ""));
    let body = format!(r#"{{"address": "{}", "grace_hours": 0}}"#, site.address("/dcat"));
    let source: Source =
        send_as_operator(&node, "POST", "/api/v1/sources", "application/json", &body).await.json();
    let source = format!("/api/v1/sources/{}", source.id);
    request_as_operator(&node, "POST", &format!("{source}/run")).await;
    put(&node, "bad", "name=prover.csv", FIRST).await;

    site.serve("/dcat", "text/turtle", turtle("skolor", ""));
    for _ in 0..2 {
        let run: Extended<SourceReport, ImportFiles> =
            request_as_operator(&node, "POST", &format!("{source}/run")).await.json();
        assert_eq!((run.run.withdrawn, &run.more.kept_for_files), (0, &named(&node)));
        assert_eq!(run.source.waiting, None);
    }
    let files: SourceFiles = request_as_operator(&node, "GET", &source).await.json();
    assert_eq!(files.kept_for_files, named(&node));
    assert_eq!(download(&node, "").await.text(), FIRST);

    let run: Extended<SourceReport, ImportFiles> =
        request_as_operator(&node, "POST", &format!("{source}/run?withdraw_files")).await.json();
    assert_eq!((run.run.withdrawn, &run.more.trashed_files), (1, &named(&node)));
    assert_eq!(
        request_as_operator(&node, "GET", &source).await.json::<SourceFiles>().kept_for_files,
        []
    );
    assert_eq!(trash(&node).await.len(), 1);
}

#[tokio::test]
async fn the_files_of_a_withdrawn_dataset_wait_in_the_trash_and_are_restored_with_it() {
    let node = with_file().await;
    let before = view(&node, "bad").await;
    let path = format!("/api/v1/datasets/{}", dataset_id(&node, "bad"));
    let report: PublishReport = request_as_operator(&node, "DELETE", &path).await.json();
    assert_eq!(report.warnings[0].rule, "files-trashed");
    assert_eq!(node.files_in("files"), 0, "nothing in the trash is served to peers");
    let trashed = trash(&node).await.remove(0);
    assert_eq!((trashed.name.as_deref(), &*trashed.reason), (Some("prover.csv"), "withdrawn"));
    assert_eq!(check(&node, "trash").await.state, HealthState::Warning);
    for path in ["/api/v1/trash", "/api/v1/trash/prover.csv"] {
        assert_eq!(get(&node, path).await.status, StatusCode::UNAUTHORIZED);
    }
    assert_eq!(request_as_operator(&node, "GET", "/api/v1/trash/prover.csv").await.text(), SECOND);

    let restored = request_as_operator(&node, "POST", "/api/v1/trash/prover.csv/restore").await;
    assert_eq!(restored.status, StatusCode::OK, "{}", restored.text());
    let after = view(&node, "bad").await;
    assert_eq!((after.resource, after.files), (before.resource, before.files));
    assert_eq!(download(&node, &format!("?edition={}", file_id(FIRST))).await.text(), FIRST);
    assert_eq!(trash(&node).await, []);
    assert_eq!(check(&node, "trash").await.state, HealthState::Good);
}

#[tokio::test]
async fn a_restored_file_does_not_replace_a_newer_one() {
    let node = with_file().await;
    // This withdraws every dataset, and moves the files to the trash.
    request_as_operator(&node, "POST", "/api/v1/withdrawals").await;
    import(&node, "", &turtle("bad", "")).await;
    put(&node, "bad", "name=prover.csv", "Plats;Halt\nÅviken;9\n").await;
    let refused = request_as_operator(&node, "POST", "/api/v1/trash/prover.csv/restore").await;
    assert_eq!(refused.status, StatusCode::CONFLICT);
    request_as_operator(&node, "POST", "/api/v1/trash/prover.csv/restore?name=gamla.csv").await;
    assert_eq!(view(&node, "bad").await.files.len(), 2);
}

#[tokio::test]
async fn only_a_take_back_or_emptying_the_trash_deletes() {
    let node = with_file().await;
    // The same bytes in another dataset are a file of their own.
    put(&node, "skolor", "name=kopia.csv", SECOND).await;
    request_as_operator(
        &node,
        "DELETE",
        &format!("/api/v1/datasets/{}", dataset_id(&node, "skolor")),
    )
    .await;
    assert_eq!(download(&node, "").await.text(), SECOND);
    let files = format!("/api/v1/datasets/{}/files?name=prover.csv", dataset_id(&node, "bad"));
    assert_eq!(request_as_operator(&node, "DELETE", &files).await.status, StatusCode::NO_CONTENT);
    assert_eq!(node.files_in("files"), 0);
    let names: Vec<_> = trash(&node).await.into_iter().map(|file| file.name.unwrap()).collect();
    assert_eq!(names, ["kopia.csv"]);
    assert_eq!(request_as_operator(&node, "GET", "/api/v1/trash/kopia.csv").await.text(), SECOND);

    assert_eq!(
        request_as_operator(&node, "DELETE", "/api/v1/trash").await.json::<TrashList>().files.len(),
        1
    );
    assert_eq!(node.files_in("trash"), 0);
}

#[tokio::test]
async fn editions_past_the_limit_expire_without_filling_the_trash() {
    let node = with_file().await;
    // A file has at most 12 editions, so these push out the first two.
    for number in 0..12 {
        put(&node, "bad", "name=prover.csv", &format!("Plats;Halt\nA;{number}\n")).await;
    }
    assert!(!stored(&node, FIRST).exists());
    assert_eq!(trash(&node).await, []);
}

#[tokio::test]
async fn a_damaged_or_lost_file_is_reported_not_served_and_repaired_by_an_upload() {
    let damages: [fn(&PathBuf); 3] = [
        |path| fs::write(path, SECOND.replace('3', "7")).unwrap(),
        |path| fs::write(path, "").unwrap(),
        |path| fs::remove_file(path).unwrap(),
    ];
    let node = with_file().await;
    let rows = format!("/api/v1/datasets/{}/rows", dataset_id(&node, "bad"));
    for damage in damages {
        assert_eq!(check(&node, "files").await.state, HealthState::Good);
        assert_eq!(download(&node, "").await.text(), SECOND);
        damage(&stored(&node, SECOND));
        for answer in [download(&node, "").await, get(&node, &rows).await] {
            assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE);
            assert!(answer.json::<Problem>().detail.contains("missing or damaged"));
        }
        let found = check(&node, "files").await;
        assert_eq!(found.state, HealthState::Bad);
        assert!(found.message.contains("prover.csv"), "{}", found.message);
        let metrics = get(&node, "/metrics").await.text();
        assert!(metrics.contains("dela_health{part=\"files\"} 3"), "{metrics}");

        let report: Uploaded = put(&node, "bad", "name=prover.csv", SECOND).await.json();
        assert!(report.more.repaired && !report.is_new);
        assert_eq!(download(&node, "").await.text(), SECOND);
    }
}

#[tokio::test]
async fn a_file_that_is_repaired_while_a_visitor_waits_for_peers_is_served() {
    let mut node = with_file().await;
    let (commands, mut sent) = mpsc::channel(8);
    let copies = Files::copies(node.dir.path()).unwrap();
    let cache = FileCache::new(copies, node.index.clone(), Readers::in_this_process(), commands);
    node.router = router(node.app.clone().with_file_cache(cache));
    fs::remove_file(stored(&node, SECOND)).unwrap();

    let peers = async {
        let request = sent.recv().await;
        assert_eq!(put(&node, "bad", "name=prover.csv", SECOND).await.status, StatusCode::OK);
        drop(request);
        // No request is answered, so the visitor's download from peers fails.
        while sent.recv().await.is_some() {}
    };
    let answer = tokio::select! {
        answer = download(&node, "") => answer,
        () = peers => unreachable!("the cache holds the sender"),
    };
    assert_eq!((answer.status, answer.text().as_str()), (StatusCode::OK, SECOND));
}

#[tokio::test]
async fn a_dataset_is_not_taken_away_while_its_only_copy_is_being_fetched_back() {
    let node = super::fixture::node_with_catalogues();
    import(&node, "add_only", &turtle("bad", "")).await;
    assert_eq!(put(&node, "bad", "name=prover.csv", FIRST).await.status, StatusCode::OK);
    fs::remove_file(stored(&node, FIRST)).unwrap();
    let (commands, mut sent) = mpsc::channel(8);
    let copies = Files::copies(node.dir.path()).unwrap();
    let cache = FileCache::new(copies, node.index.clone(), Readers::in_this_process(), commands);
    let stop = tokio_util::sync::CancellationToken::new();
    tokio::spawn(node.publisher.clone().tidy_with(cache, stop));
    // The node has asked a peer for the lost file, and the request stays unanswered.
    let _unanswered = sent.recv().await;

    let withdrawal = format!("/api/v1/datasets/{}?reason=Fel", dataset_id(&node, "bad"));
    let restricted = turtle("bad", NON_PUBLIC);
    for answer in [
        request_as_operator(&node, "DELETE", &withdrawal).await,
        send_as_operator(&node, "POST", "/api/v1/imports?add_only", "text/turtle", &restricted)
            .await,
    ] {
        assert_eq!(answer.status, StatusCode::SERVICE_UNAVAILABLE, "{}", answer.text());
        assert!(answer.text().contains("only copy"), "{}", answer.text());
    }

    // An upload repairs the file, and the withdrawal then works.
    assert_eq!(put(&node, "bad", "name=prover.csv", FIRST).await.status, StatusCode::OK);
    assert_eq!(request_as_operator(&node, "DELETE", &withdrawal).await.status, StatusCode::OK);
    assert_eq!(
        request_as_operator(&node, "GET", "/api/v1/trash").await.json::<TrashList>().files.len(),
        1
    );
}

#[tokio::test]
async fn a_withdrawal_names_the_files_whose_editions_cannot_reach_the_trash() {
    let node = with_file().await;
    fs::remove_file(stored(&node, FIRST)).unwrap();
    let planned = import(&node, "add_only&dry_run", &turtle("bad", NON_PUBLIC)).await;
    assert!(format!("{:?}", planned.warnings).contains("editions-missing"));
    let path = format!("/api/v1/datasets/{}?reason=Fel", dataset_id(&node, "bad"));
    assert!(request_as_operator(&node, "DELETE", &path).await.text().contains("editions-missing"));
}

#[tokio::test]
async fn lost_tables_are_rebuilt_from_the_file() {
    let node = with_file().await;
    fs::write(stored(&node, SECOND).with_extension("tables"), "").unwrap();
    let rows = get(&node, &format!("/api/v1/datasets/{}/rows", dataset_id(&node, "bad"))).await;
    assert_eq!(rows.json::<serde_json::Value>()["total"], 2, "{}", rows.text());
}

#[tokio::test]
async fn a_restricted_dataset_takes_no_file() {
    let node = empty_node();
    import(&node, "", &turtle("bad", NON_PUBLIC)).await;
    for query in ["name=a.csv", "name=a.csv&anyway", "name=a.csv&dry_run"] {
        let refused = put(&node, "bad", query, FIRST).await;
        assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{query}");
        assert!(refused.json::<Problem>().detail.contains("non-public"));
    }
    let browser = Browser::sign_in(&node).await;
    let refused = browser.send_file(&dataset_id(&node, "bad").to_string(), "a.csv", FIRST).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(refused.text().contains("access to this dataset is restricted"), "{}", refused.text());
    assert_eq!(node.files_in("files"), 0);
}

#[tokio::test]
async fn the_form_publishes_a_restricted_dataset_only_without_its_file() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let sent = browser.begin_with_file("", "prover.csv", FIRST).await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| *name != "access_rights");
    fields.extend([("draft", draft.as_str()), ("access_rights", "NON_PUBLIC")]);
    let sent = browser.post("/share/dataset?lang=en", &fields).await;
    let preview = browser.follow(&sent).await.text();
    assert!(
        preview.contains("The file cannot be published") && !preview.contains("id=\"publish\""),
        "{preview}"
    );

    let publish = [("draft", draft.as_str()), ("without_file", "yes")];
    let refused = browser.post("/share/dataset/publish?lang=en", &publish[..1]).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY);
    browser.post("/share/dataset/publish?lang=en", &publish).await;
    let id = super::find_dataset_id(&node, "cyklar").await;
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.json::<DatasetView>().files, []);
}

#[tokio::test]
async fn restricting_a_dataset_withdraws_its_editions_and_keeps_the_bytes() {
    let node = with_file().await;
    let report = import(&node, "add_only", &turtle("bad", NON_PUBLIC)).await;
    assert_eq!(report.more.trashed_files, named(&node));
    let editions = dela_protocol::edition::Editions::iri(&dataset_id(&node, "bad"));
    let record = node.index.reader().newest(&EntityId::of(&node.own, &editions)).unwrap().unwrap();
    assert_eq!(record.kind(), dela_protocol::record::RecordKind::Withdrawal, "for older nodes");
    assert_eq!(download(&node, "").await.status, StatusCode::NOT_FOUND);
    assert_eq!(node.files_in("files"), 0);
    assert_eq!(trash(&node).await[0].reason, "restricted");
    let restore = "/api/v1/trash/prover.csv/restore";
    assert_eq!(
        request_as_operator(&node, "POST", restore).await.status,
        StatusCode::UNPROCESSABLE_ENTITY
    );

    import(&node, "add_only", &turtle("bad", PUBLIC)).await;
    assert_eq!(view(&node, "bad").await.files, [], "only a person shares it again");
    assert_eq!(request_as_operator(&node, "POST", restore).await.status, StatusCode::OK);
    assert_eq!(download(&node, "").await.text(), SECOND);
}

#[tokio::test]
async fn files_that_an_older_node_signed_for_a_restricted_dataset_are_not_shown() {
    let node = with_file().await;
    let files = view(&node, "bad").await.files;
    let dataset = EntityId::of(&node.other, "https://data.example.org/hemligt");
    let editions = dela_protocol::edition::Editions { dataset, files };
    node.world().other_publishes(&turtle("hemligt", NON_PUBLIC));
    node.world().publish(false, &[editions.statement()]);
    for path in [format!("/api/v1/datasets/{dataset}"), format!("/dataset/{dataset}")] {
        let text = get(&node, &path).await.text();
        assert!(text.contains("hemligt") && !text.contains("Åviken"), "{text}");
    }
    for path in [
        format!("/dataset/{dataset}/file/prover.csv"),
        format!("/api/v1/datasets/{dataset}/rows"),
        format!("/api/v1/datasets/{}/record", editions.statement().entity(&node.other)),
    ] {
        assert_eq!(get(&node, &path).await.status, StatusCode::NOT_FOUND, "{path}");
    }
}

#[tokio::test]
async fn files_from_links_follow_their_dataset_at_once_and_skip_the_trash() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", "text/csv", FIRST);
    let link = format!(
        "; <http://www.w3.org/ns/dcat#distribution> [ <http://www.w3.org/ns/dcat#accessURL> <{}> ]",
        site.address("/prover.csv")
    );
    send_as_operator(&node, "PUT", "/api/v1/links", "application/json", r#"{"is_on": true}"#).await;
    let now = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
    let files_after = async |more: &str| {
        import(&node, "", &(turtle("bad", more) + &turtle("skolor", ""))).await;
        while node.link_reader.step(now).await.is_none() {}
        view(&node, "bad").await.files.len()
    };
    assert_eq!(files_after(&link).await, 1);
    assert_eq!(files_after("").await, 0, "the clock has not moved");

    // Turning link checking on again makes the link due at once.
    node.link_reader.links().turn(true, now).unwrap();
    assert_eq!(files_after(&format!("{link} {NON_PUBLIC}")).await, 0);
    assert_eq!(site.asked("/prover.csv"), 1, "a restricted dataset's links are not read");
    node.link_reader.links().turn(true, now).unwrap();
    assert_eq!(files_after(&link).await, 0, "nobody has said that it is public");
    node.link_reader.links().turn(true, now).unwrap();
    assert_eq!(files_after(&format!("{link} {PUBLIC}")).await, 1);

    let report = import(&node, "", &turtle("skolor", "")).await;
    assert_eq!((report.withdrawn, report.more), (1, ImportFiles::default()));
    assert_eq!((node.files_in("files"), trash(&node).await.len()), (0, 0));
}

#[tokio::test]
async fn replacing_a_file_with_findings_offers_to_delete_the_old_edition() {
    let node = with_file().await;
    put(&node, "bad", "name=prover.csv&anyway", PERSONAL).await;
    let report: Uploaded = put(&node, "bad", "name=prover.csv", FIRST).await.json();
    assert_eq!(report.more.editions_with_findings, [file_id(PERSONAL)]);
    assert_eq!(report.more.warnings[0].rule, "earlier-edition-has-findings");

    let browser = Browser::sign_in(&node).await;
    let dataset = dataset_id(&node, "bad").to_string();
    let page = browser.get(&format!("/share/files?lang=en&dataset={dataset}")).await.text();
    let edition = hidden_field(&page, "edition");
    let fields = [
        ("dataset", dataset.as_str()),
        ("name", "prover.csv"),
        ("edition", &edition),
        ("erase", &hidden_field(&page, "erase")),
    ];
    let done = browser.post("/share/files/take-back?lang=en", &fields).await;
    assert!(browser.follow(&done).await.text().contains("The edition has been deleted."));
    let gone = download(&node, &format!("?edition={}", file_id(PERSONAL))).await;
    assert_eq!(gone.status, StatusCode::GONE);
    assert!(!stored(&node, PERSONAL).exists());
    assert_eq!((download(&node, "").await.text(), trash(&node).await), (FIRST.to_owned(), vec![]));
}

#[tokio::test]
async fn taking_back_the_newest_edition_shows_the_one_before() {
    let node = with_file().await;
    let dataset = dataset_id(&node, "bad");
    let edition = file_id(SECOND);
    let path = format!("/api/v1/datasets/{dataset}/files?name=prover.csv&edition={edition}");
    assert_eq!(request_as_operator(&node, "DELETE", &path).await.status, StatusCode::NO_CONTENT);
    let file = view(&node, "bad").await.files.remove(0);
    assert_eq!(file.editions[0].tables[0].first_rows[0], ["Åviken", "1"]);
    assert_eq!(request_as_operator(&node, "DELETE", &path).await.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_file_that_cannot_be_checked_is_shared_with_a_warning() {
    let node = with_file().await;
    let report: Uploaded = put(&node, "bad", "name=karta.pdf", "%PDF-1.7 \0\u{1}").await.json();
    assert!(report.is_new);
    assert_eq!(report.more.warnings[0].rule, "file-unchecked");
}

#[tokio::test]
async fn a_dataset_is_published_again_with_one_button() {
    let node = with_file().await;
    put(&node, "bad", "name=personer.csv&anyway", PERSONAL).await;
    request_as_operator(&node, "POST", "/api/v1/withdrawals").await;
    let dataset = trash(&node).await[0].dataset.unwrap().to_string();
    let browser = Browser::sign_in(&node).await;
    let page = browser.get("/share/trash?lang=en").await.text();
    assert!(page.contains("Publish again with all its files") && page.contains(&dataset), "{page}");

    let restore = async |anyway| {
        let fields = [("id", dataset.as_str()), ("anyway", anyway)];
        browser.follow(&browser.post("/share/trash/restore?lang=en", &fields).await).await.text()
    };
    assert!(restore("").await.contains("may contain personal identity numbers"));
    assert!(restore("yes").await.contains("published again, with all its files"));
    assert!(trash(&node).await.is_empty());
}

#[tokio::test]
async fn the_trash_is_managed_on_the_page() {
    let node = with_file().await;
    put(&node, "bad", "name=personer.csv&anyway", PERSONAL).await;
    request_as_operator(&node, "POST", "/api/v1/withdrawals").await;
    let browser = Browser::sign_in(&node).await;
    let page = browser.get("/share/trash?lang=en").await.text();
    assert!(page.contains("prover.csv") && page.contains("Its dataset was withdrawn"), "{page}");
    assert_eq!(browser.get("/share/trash/file?id=prover.csv").await.text(), SECOND);

    let files = trash(&node).await;
    let id_of = |name| &*files.iter().find(|it| it.name.as_deref() == Some(name)).unwrap().id;
    let restore = async |name| {
        let sent = browser.post("/share/trash/restore?lang=en", &[("id", id_of(name))]).await;
        browser.follow(&sent).await.text()
    };
    assert!(restore("personer.csv").await.contains("may contain personal identity numbers"));
    assert!(restore("prover.csv").await.contains("The file is published again."));
    assert_eq!(download(&node, "").await.text(), SECOND);
    let sent = browser.post("/share/trash/delete?lang=en", &[("id", id_of("personer.csv"))]).await;
    assert!(browser.follow(&sent).await.text().contains("The trash is empty."));
}
