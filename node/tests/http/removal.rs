//! Removing files: one edition, personal data, later uploads of the same bytes, and paused links.

use core::time::Duration;
use dela_core::ops::backup::BackupReceipt;

use axum::http::StatusCode;
use dela_node::clock::now;
use dela_protocol::api::{DatasetView, PausedLinkList, Problem, TrashList};
use dela_protocol::edition::Editions;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::removal::Removal;
use dela_protocol::time::Timestamp;

use super::fixture::{Node, agency_from_seed, empty_node};
use super::requests::{file_id, put_csv, request_as_operator};
use super::share::Browser;
use super::site::Site;
use super::{get, send_as_operator};

const WRONG: &str = "Månad;Kommentar\n2026-01;Öppet\n2026-02;Vaktmästaren sjukskriven\n";
const RIGHT: &str = "Månad;Kommentar\n2026-01;Öppet\n2026-02;Stängt\n";

async fn publish(node: &Node, name: &str, more: &str) -> EntityId {
    let iri = format!("https://data.example.org/{name}");
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         <{iri}> a dcat:Dataset ; <http://purl.org/dc/terms/title> \"{name}\"@sv {more} .\n"
    );
    let answer =
        send_as_operator(node, "POST", "/api/v1/imports?add_only", "text/turtle", &turtle).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    EntityId::of(&node.own, &iri)
}

async fn remove(node: &Node, dataset: EntityId, query: &str) {
    let answer =
        request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{dataset}/files?{query}"))
            .await;
    assert_eq!(answer.status, StatusCode::NO_CONTENT, "{}", answer.text());
}

async fn withdraw(node: &Node, dataset: EntityId) {
    let answer =
        request_as_operator(node, "DELETE", &format!("/api/v1/datasets/{dataset}?reason=Fel"))
            .await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
}

/// Returns the hashes of all editions of a dataset's files.
async fn editions(node: &Node, dataset: EntityId) -> Vec<FileId> {
    let view: DatasetView = get(node, &format!("/api/v1/datasets/{dataset}")).await.json();
    view.files.iter().flat_map(|file| &file.editions).map(|edition| edition.file).collect()
}

async fn trashed(node: &Node) -> usize {
    request_as_operator(node, "GET", "/api/v1/trash").await.json::<TrashList>().files.len()
}

/// Restores `x.csv` from the trash.
async fn restore(node: &Node) -> StatusCode {
    request_as_operator(node, "POST", "/api/v1/trash/x.csv/restore").await.status
}

#[tokio::test]
async fn an_ordinary_removal_spares_other_copies_and_a_later_upload() {
    let node = empty_node();
    let first = publish(&node, "a", "").await;
    let second = publish(&node, "b", "").await;
    for (dataset, name) in [(second, "x.csv"), (first, "copy.csv"), (first, "x.csv")] {
        put_csv(&node, &dataset, name, RIGHT).await;
    }
    for _ in 0..2 {
        remove(&node, first, "name=x.csv").await;
        assert_eq!(get(&node, &format!("/dataset/{first}/file/copy.csv")).await.text(), RIGHT);
        assert_eq!(editions(&node, first).await.len() + editions(&node, second).await.len(), 2);
        put_csv(&node, &first, "x.csv", RIGHT).await;
        assert_eq!(get(&node, &format!("/dataset/{first}/file/x.csv")).await.text(), RIGHT);
    }
    assert!(!node.publisher.is_removed_as_personal_data(&file_id(RIGHT)));
}

#[tokio::test]
async fn personal_data_is_removed_from_every_dataset_and_the_trash_in_one_action() {
    let node = empty_node();
    let mut datasets = Vec::new();
    for name in ["a", "b", "c"] {
        let dataset = publish(&node, name, "").await;
        put_csv(&node, &dataset, &format!("{name}.csv"), WRONG).await;
        datasets.push(dataset);
    }
    put_csv(&node, &datasets[1], "b.csv", RIGHT).await;
    // The wrong bytes are now current in `a`, an earlier edition in `b`, and in the trash for `c`.
    withdraw(&node, datasets[2]).await;
    assert_eq!(trashed(&node).await, 1);

    let browser = Browser::sign_in(&node).await;
    let id = datasets[0].to_string();
    let page = browser.get(&format!("/share/files?lang=en&dataset={id}")).await.text();
    assert!(page.contains("Delete personal data"), "{page}");
    let fields = [("dataset", id.as_str()), ("name", "a.csv"), ("personal_data", "yes")];
    let done = browser.post("/share/files/take-back?lang=en", &fields).await;
    assert!(browser.follow(&done).await.text().contains("data protection officer"));

    assert_eq!(editions(&node, datasets[0]).await, []);
    assert_eq!(editions(&node, datasets[1]).await, [file_id(RIGHT)]);
    assert_eq!(trashed(&node).await, 0);
    assert!(!node.dir.path().join("files").join(file_id(WRONG).to_string()).exists());
    assert!(node.publisher.is_removed_as_personal_data(&file_id(WRONG)));
    assert!(!node.publisher.is_removed_as_personal_data(&file_id(RIGHT)));
}

#[tokio::test]
async fn staff_can_withdraw_one_edition_and_erase_the_file_of_a_withdrawn_dataset() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    for content in [WRONG, RIGHT] {
        put_csv(&node, &dataset, "x.csv", content).await;
    }
    let browser = Browser::sign_in(&node).await;
    let id = dataset.to_string();
    let page = browser.get(&format!("/share/files?lang=en&dataset={id}")).await.text();
    let wrong = file_id(WRONG).to_string();
    assert!(page.contains(&format!("name=\"edition\" value=\"{wrong}\"")), "{page}");
    let fields = [("dataset", id.as_str()), ("name", "x.csv"), ("edition", &wrong)];
    browser.post("/share/files/take-back?lang=en", &fields).await;
    assert_eq!((editions(&node, dataset).await, trashed(&node).await), (vec![file_id(RIGHT)], 1));

    withdraw(&node, dataset).await;
    remove(&node, dataset, "name=x.csv").await;
    assert_eq!((trashed(&node).await, node.files_in("files")), (0, 0));
}

#[tokio::test]
async fn the_link_of_a_removed_file_fetches_nothing_until_it_is_resumed() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/x.csv", "text/csv", WRONG);
    let link = format!("; dcat:distribution [ dcat:downloadURL <{}> ]", site.address("/x.csv"));
    let dataset = publish(&node, "a", &link).await;
    let check = async |day: u64| {
        let begin = Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap();
        // 27 hours is longer than the interval of a link that is checked daily.
        let at = begin.after(Duration::from_secs(day * 27 * 60 * 60));
        node.link_reader.links().turn(true, at).unwrap();
        while node.link_reader.step(at).await.is_none() {}
    };
    check(0).await;
    remove(&node, dataset, "name=127.0.0.1_x.csv").await;

    site.serve("/x.csv", "text/csv", RIGHT);
    check(1).await;
    assert_eq!((site.asked("/x.csv"), editions(&node, dataset).await), (1, vec![]));
    let paused: PausedLinkList =
        request_as_operator(&node, "GET", "/api/v1/links/paused").await.json();
    assert_eq!(paused.links.len(), 1);
    let browser = Browser::sign_in(&node).await;
    let page = browser.get(&format!("/share/files?lang=en&dataset={dataset}")).await.text();
    assert!(page.contains("Resume the link"), "{page}");

    let resumed =
        request_as_operator(&node, "POST", &format!("/api/v1/datasets/{dataset}/links/resume"))
            .await;
    assert_eq!(resumed.json::<PausedLinkList>(), paused);
    check(2).await;
    assert_eq!(editions(&node, dataset).await, [file_id(RIGHT)]);
}

#[tokio::test]
async fn a_web_page_is_no_csv_file_even_without_a_predecessor() {
    const PAGE: &str = "<!DOCTYPE html><html><body><form>Logga in</form></body></html>";
    const EXPORT: &str = "<html><table><tr><th>Ort</th><th>Antal</th></tr>\
                          <tr><td>Aby</td><td>1</td></tr><tr><td>Beby</td><td>2</td></tr></table>";
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", RIGHT).await;
    remove(&node, dataset, "name=x.csv").await;

    let path = format!("/api/v1/datasets/{dataset}/files?name=x.csv");
    let problem: Problem = send_as_operator(&node, "POST", &path, "text/csv", PAGE).await.json();
    assert_eq!((problem.status, &*problem.findings[0].rule), (422, "failed-export"));
    assert_eq!(editions(&node, dataset).await, []);

    // The page is accepted on request, and under its own extension. So is an HTML table.
    put_csv(&node, &dataset, "x.csv&anyway=true", PAGE).await;
    put_csv(&node, &dataset, "guide.html", PAGE).await;
    put_csv(&node, &dataset, "export.xls", EXPORT).await;
}

#[tokio::test]
async fn a_removal_covers_earlier_names_but_not_the_files_that_have_them_now() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "first.csv", WRONG).await;
    put_csv(&node, &dataset, "second.csv&replaces=first.csv", &format!("{WRONG}2026-03;Öppet\n"))
        .await;
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{dataset}")).await.json();
    let first_issue = view.files[0].editions[1].issued_at;
    put_csv(&node, &dataset, "first.csv", RIGHT).await;

    remove(&node, dataset, "name=second.csv&personal_data=true").await;
    let set = node.index.reader().removals().of(&node.own).unwrap();
    for name in ["first.csv", "second.csv"] {
        assert_eq!(set.retracting(dataset, name, first_issue).count(), 1, "{name}");
    }
    assert_eq!(get(&node, &format!("/dataset/{dataset}/file/first.csv")).await.text(), RIGHT);

    // A file that takes the removed name keeps its older editions.
    put_csv(&node, &dataset, "second.csv&replaces=first.csv", &format!("{RIGHT}2026-03;Öppet\n"))
        .await;
    assert_eq!(editions(&node, dataset).await.len(), 2);
}

#[tokio::test]
async fn an_ordinary_removal_spares_an_earlier_file_of_that_name_in_the_trash() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    withdraw(&node, dataset).await;
    publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", RIGHT).await;
    remove(&node, dataset, "name=x.csv").await;
    assert_eq!(trashed(&node).await, 1);

    let restored =
        send_as_operator(&node, "POST", "/api/v1/trash/x.csv/restore", "application/json", "{}")
            .await;
    assert_eq!(restored.status, StatusCode::OK, "{}", restored.text());
    assert_eq!(editions(&node, dataset).await, [file_id(WRONG)]);
}

#[tokio::test]
async fn removing_a_file_deletes_its_held_edition_but_removing_one_edition_does_not() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    let later: Vec<_> = (3..=9).map(|month| format!("2026-0{month};Öppet\n")).collect();
    let long = format!("{RIGHT}{}", later.concat());
    for content in [WRONG, &long] {
        put_csv(&node, &dataset, "x.csv", content).await;
    }
    // The guard holds this edition, which has far fewer rows.
    let path = format!("/api/v1/datasets/{dataset}/files?name=x.csv&guard=true");
    send_as_operator(&node, "POST", &path, "text/csv", RIGHT).await;
    remove(&node, dataset, &format!("name=x.csv&edition={}", file_id(WRONG))).await;
    assert_eq!(super::held::held_editions(&node).await.len(), 1);
    remove(&node, dataset, "name=x.csv").await;
    assert_eq!(super::held::held_editions(&node).await.len(), 0);
}

const YEAR: Duration = Duration::from_secs(365 * 24 * 60 * 60);

async fn view(node: &Node, dataset: EntityId) -> DatasetView {
    get(node, &format!("/api/v1/datasets/{dataset}")).await.json()
}

/// Shares a long table as `x.csv`, and then has a much shorter one held.
async fn hold_edition(node: &Node, dataset: EntityId) {
    put_csv(node, &dataset, "x.csv", &format!("{RIGHT}{}", "2026-03;Öppet\n".repeat(50))).await;
    let path = format!("/api/v1/datasets/{dataset}/files?name=x.csv&guard=true");
    send_as_operator(node, "POST", &path, "text/csv", RIGHT).await;
    assert_eq!(super::held::held_editions(node).await.len(), 1);
}

#[tokio::test]
async fn removing_an_edition_from_a_fast_clock_does_not_misdate_later_uploads() {
    let node = empty_node();
    let daily = "; <http://purl.org/dc/terms/accrualPeriodicity> \
                 <http://publications.europa.eu/resource/authority/frequency/DAILY>";
    let dataset = publish(&node, "a", daily).await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    let mut files = view(&node, dataset).await.files;
    files[0].editions[0].issued_at = now().after(YEAR);
    node.world().publish(true, &[Editions { dataset, files }.statement()]);
    assert!(
        request_as_operator(&node, "GET", "/api/v1/problems")
            .await
            .text()
            .contains("dated in the future")
    );

    remove(&node, dataset, "name=x.csv&personal_data=true").await;
    put_csv(&node, &dataset, "x.csv", RIGHT).await;
    assert_eq!(editions(&node, dataset).await, [file_id(RIGHT)]);
    assert!(view(&node, dataset).await.files[0].editions[0].issued_at <= now());
}

#[tokio::test]
async fn a_removal_from_a_fast_clock_counts_as_earlier_than_what_follows_it() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "y.csv", WRONG).await;
    let edition = view(&node, dataset).await.files.remove(0).editions.remove(0);

    // An earlier removal is dated a year ahead. 1 is the seed of the node's own agency.
    let mut misdated = Removal::new(dataset, "x.csv", &edition, now().after(YEAR));
    misdated.is_personal_data = true;
    let removals = node.index.reader().removals();
    removals.change(&agency_from_seed(1).0, |set| set.add_own(misdated));

    hold_edition(&node, dataset).await;
    remove(&node, dataset, "name=y.csv").await;
    assert_eq!(super::held::held_editions(&node).await.len(), 1);
    let set = removals.of(&node.own).unwrap();
    assert!(set.removals().any(|removal| removal.removed_at > misdated.removed_at));

    let other = publish(&node, "b", "").await;
    put_csv(&node, &other, "z.csv&anyway=true", WRONG).await;
    withdraw(&node, other).await;
    remove(&node, dataset, "name=x.csv").await;
    assert_eq!(trashed(&node).await, 1, "a person has shared these bytes since");
}

#[tokio::test]
async fn removing_a_file_deletes_the_edition_that_is_held_under_its_earlier_name() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    hold_edition(&node, dataset).await;
    put_csv(&node, &dataset, "y.csv&replaces=x.csv", WRONG).await;
    remove(&node, dataset, "name=y.csv&personal_data=true").await;
    assert_eq!(super::held::held_editions(&node).await.len(), 0);
}

#[tokio::test]
async fn a_revert_at_the_limit_on_editions_deletes_none() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    // A file has at most 12 editions.
    for number in 0..12 {
        put_csv(&node, &dataset, "x.csv", &format!("{RIGHT}2026-03;Rum {number}\n")).await;
    }
    let mut expected = editions(&node, dataset).await;
    expected.swap(0, 1);
    let path =
        format!("/api/v1/datasets/{dataset}/files/current?name=x.csv&edition={}", expected[0]);
    assert_eq!(request_as_operator(&node, "POST", &path).await.status, StatusCode::OK);
    assert_eq!(editions(&node, dataset).await, expected);
}

#[tokio::test]
async fn removing_one_edition_covers_it_in_a_list_from_before_a_rename() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    // This is the list of files that another node may still have.
    let mut outdated = Editions { dataset, files: view(&node, dataset).await.files };
    put_csv(&node, &dataset, "y.csv&replaces=x.csv", RIGHT).await;
    remove(&node, dataset, &format!("name=y.csv&edition={}", file_id(WRONG))).await;
    node.index.reader().removals().of(&node.own).unwrap().strip(&mut outdated);
    assert_eq!(outdated.files, []);
    assert_eq!(editions(&node, dataset).await, [file_id(RIGHT)]);
}

#[tokio::test]
async fn a_removal_can_be_repeated_as_one_for_personal_data() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    for name in ["x.csv", "copy.csv"] {
        put_csv(&node, &dataset, name, WRONG).await;
    }
    remove(&node, dataset, "name=x.csv").await;
    remove(&node, dataset, "name=x.csv&personal_data=true").await;
    assert!(node.publisher.is_removed_as_personal_data(&file_id(WRONG)));
    assert_eq!(editions(&node, dataset).await, []);
}

#[tokio::test]
async fn the_trash_does_not_lift_a_restriction_from_after_the_file_came_there() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    withdraw(&node, dataset).await;
    let restricted = "; <http://purl.org/dc/terms/accessRights> \
                      <http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    publish(&node, "a", restricted).await;
    withdraw(&node, dataset).await;
    let answer = request_as_operator(&node, "POST", "/api/v1/trash/x.csv/restore").await;
    assert!(answer.text().contains("public"), "{}", answer.text());
    assert_eq!(trashed(&node).await, 1);
}

#[tokio::test]
async fn an_expired_edition_is_removed_as_personal_data_by_its_hash_or_with_a_copy() {
    for query in [format!("name=x.csv&edition={}", file_id(WRONG)), "name=copy.csv".to_owned()] {
        let node = empty_node();
        let dataset = publish(&node, "a", "").await;
        for name in ["x.csv", "copy.csv"] {
            put_csv(&node, &dataset, name, WRONG).await;
        }

        // Another node may still have this list. Twelve more editions make the first one expire.
        let mut outdated = Editions { dataset, files: view(&node, dataset).await.files };
        for number in 0..12 {
            put_csv(&node, &dataset, "x.csv", &format!("{RIGHT}2026-03;Rum {number}\n")).await;
        }
        remove(&node, dataset, &format!("{query}&personal_data=true")).await;
        node.index.reader().removals().of(&node.own).unwrap().strip(&mut outdated);
        assert_eq!(outdated.files, [], "{query}");
        assert_eq!(editions(&node, dataset).await.len(), 12);
    }
}

#[tokio::test]
async fn an_ordinary_removal_from_a_slow_clock_spares_an_older_file_in_the_trash() {
    use dela_protocol::removal::retraction::Retraction;

    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    withdraw(&node, dataset).await;

    // The only earlier removal is dated 1970. 1 is the seed of the node's own agency.
    let retraction = Retraction::of_file(dataset, "x.csv", now(), false);
    node.index.reader().removals().change(&agency_from_seed(1).0, |set| {
        *set = dela_protocol::removal::RemovalSet::new(agency_from_seed(1).0);
        set.retract(&[retraction], Timestamp::default());
    });
    publish(&node, "a", "").await;
    put_csv(&node, &dataset, "y.csv", RIGHT).await;
    remove(&node, dataset, "name=y.csv").await;
    assert_eq!(trashed(&node).await, 1);
}

#[tokio::test]
async fn the_trash_says_that_a_restored_file_may_lack_later_changes() {
    use dela_os::data_folder::restore_point::RestorePoint;

    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    for (backed_up_at, is_outdated) in [(Timestamp::default(), true), (now(), false)] {
        withdraw(&node, dataset).await;
        RestorePoint::record(node.dir.path(), backed_up_at).unwrap();
        let answer = request_as_operator(&node, "POST", "/api/v1/trash/x.csv/restore").await;
        assert_eq!(answer.status, StatusCode::OK);
        assert_eq!(answer.text().contains("from-backup"), is_outdated);
    }
}

#[tokio::test]
async fn personal_data_is_removed_from_copies_of_expired_editions_but_not_of_an_earlier_file() {
    for (is_replaced, copies_left) in [(false, 0), (true, 1)] {
        let node = empty_node();
        let dataset = publish(&node, "a", "").await;
        let other = publish(&node, "b", "").await;
        put_csv(&node, &dataset, "x.csv", WRONG).await;
        put_csv(&node, &other, "copy.csv", WRONG).await;
        // Twelve more editions make the first one expire.
        for number in 0..12 {
            put_csv(&node, &dataset, "x.csv", &format!("{RIGHT}2026-03;Rum {number}\n")).await;
        }
        if is_replaced {
            remove(&node, dataset, "name=x.csv").await;
            put_csv(&node, &dataset, "x.csv", RIGHT).await;
        }
        remove(&node, dataset, "name=x.csv&personal_data=true").await;
        assert_eq!(editions(&node, other).await.len(), copies_left);
    }
}

#[tokio::test]
async fn a_removal_to_the_trash_can_be_undone_until_it_is_erased() {
    for erasure in ["name=x.csv", "name=x.csv&personal_data=true&trash=true"] {
        let node = empty_node();
        let dataset = publish(&node, "a", "").await;
        put_csv(&node, &dataset, "x.csv", WRONG).await;
        put_csv(&node, &dataset, "x.csv", RIGHT).await;
        remove(&node, dataset, "name=x.csv&trash=true").await;
        assert_eq!((editions(&node, dataset).await, trashed(&node).await), (vec![], 1));
        assert_eq!(restore(&node).await, StatusCode::OK);
        assert_eq!(editions(&node, dataset).await, [file_id(RIGHT), file_id(WRONG)]);

        remove(&node, dataset, "name=x.csv&trash=true").await;
        remove(&node, dataset, erasure).await;
        assert_eq!(trashed(&node).await, 0, "{erasure}");
    }
}

#[tokio::test]
async fn an_edition_returns_from_the_trash_to_its_former_place() {
    for removed in [RIGHT, WRONG] {
        let node = empty_node();
        let dataset = publish(&node, "a", "").await;
        put_csv(&node, &dataset, "x.csv", WRONG).await;
        put_csv(&node, &dataset, "x.csv", RIGHT).await;
        remove(&node, dataset, &format!("name=x.csv&trash=true&edition={}", file_id(removed)))
            .await;
        assert_eq!(restore(&node).await, StatusCode::OK);
        assert_eq!(editions(&node, dataset).await, [file_id(RIGHT), file_id(WRONG)]);
        let url = format!("/dataset/{dataset}/file/x.csv?edition={}", file_id(removed));
        assert_eq!(get(&node, &url).await.text(), removed);
    }
}

#[tokio::test]
async fn uploading_a_lost_earlier_edition_only_repairs_it() {
    let node = empty_node();
    let dataset = publish(&node, "a", "").await;
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    put_csv(&node, &dataset, "x.csv", RIGHT).await;
    std::fs::remove_file(node.dir.path().join("files").join(file_id(WRONG).to_string())).unwrap();
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    assert_eq!(editions(&node, dataset).await, [file_id(RIGHT), file_id(WRONG)]);
    let earlier = format!("/dataset/{dataset}/file/x.csv?edition={}", file_id(WRONG));
    assert_eq!(get(&node, &earlier).await.text(), WRONG);
}

#[tokio::test]
async fn a_removal_of_personal_data_names_the_backups_that_may_have_them() {
    let mut node = empty_node();
    node.reopen_data_folder();
    let dataset = publish(&node, "a", "").await;
    let data = node.dir.path();
    let back_up = |name: &str, made_at| {
        let own = node.index.reader().catalogue(&node.own).unwrap();
        // A backup is made every 24 hours, and this one is deleted after 14 more.
        let mut receipt = BackupReceipt::new(data, &own.agency, made_at).every(Some(24));
        std::fs::write(data.join(name), "").unwrap();
        receipt.note_kept(&data.join(name), made_at, Some(14));
        receipt.save(data).unwrap();
    };
    back_up("before.tar", Timestamp::from_millis(1));
    put_csv(&node, &dataset, "x.csv", WRONG).await;
    back_up("after.tar", now());
    let browser = Browser::sign_in(&node).await;
    let id = dataset.to_string();
    let fields = [("dataset", id.as_str()), ("name", "x.csv"), ("personal_data", "yes")];
    let done = browser.post("/share/files/take-back?lang=en", &fields).await;
    let page = browser.follow(&done).await.text();
    assert!(
        page.contains("after.tar</code>, until about") && !page.contains("before.tar"),
        "{page}"
    );
}
