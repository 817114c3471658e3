//! Next month's file, a corrected name, and a file that a suggestion asked for.

use dela_protocol::api::DatasetView;
use dela_protocol::dcat::Resource;

use super::fixture::{Node, empty_node};
use super::get;
use super::requests::{assert_contains_all, text_between};
use super::share::{Browser, hidden_field};
use super::short_form::submit;
use super::specifications::publish_specification;

/// Returns one row for the first day of each of these months of 2025.
fn visits(months: core::ops::RangeInclusive<u32>) -> String {
    let rows = months.map(|month| format!("2025-{month:02}-01;Pool;{}\n", 300 + month));
    format!("Day;Place;Visits\n{}", rows.collect::<Vec<_>>().concat())
}

/// Saves the agency's details, and applies them to its datasets.
async fn save_details(node: &Node, clerk: &Browser<'_>, fields: &[(&str, &str)]) {
    clerk.follow(&clerk.send_files("/share/setup", fields, &[]).await).await;
    node.app.own_details.as_ref().unwrap().update_datasets(&node.publisher).await.unwrap();
}

/// Signs in, and gives the agency an e-mail address and the misspelt name "Porvby kommun".
async fn named(node: &Node) -> Browser<'_> {
    let clerk = Browser::sign_in(node).await;
    save_details(node, &clerk, &[("name", "Porvby kommun"), ("email", "a@provby.example")]).await;
    clerk
}

/// Publishes a file as a new dataset, with some of the form's fields changed.
async fn publish(clerk: &Browser<'_>, name: &str, file: &str, changes: &[(&str, &str)]) -> String {
    let form = clerk.follow(&clerk.begin_with_file("", name, file).await).await.text();
    let preview = submit(clerk, &form, changes).await;
    let [draft, shown] = ["draft", "shown"].map(|name| hidden_field(&preview, name));
    let done = clerk.post("/share/dataset/publish", &[("draft", &draft), ("shown", &shown)]).await;
    text_between(done.header("location"), "id=", "&").to_owned()
}

/// Drops a file on the first page, takes it for an update, and accepts it.
pub(super) async fn update(clerk: &Browser<'_>, name: &str, file: &str, replaces: &str) {
    let question = clerk.follow(&clerk.begin_with_file("", name, file).await).await.text();
    answer_and_accept(clerk, &question, replaces).await;
}

/// Answers that the file replaces the named one, or that it is a further part if the name is empty,
/// and publishes it.
pub(super) async fn answer_and_accept(clerk: &Browser<'_>, question: &str, replaces: &str) {
    let (button, value) = match replaces {
        "" => ("joins", hidden_field(question, "joins")),
        name => ("replaces", name.to_owned()),
    };
    assert_contains_all(question, &[&format!("name=\"{button}\" value=\"{value}\"")]);
    let [draft, dataset] = ["draft", "dataset"].map(|name| hidden_field(question, name));
    let answer = [("draft", &*draft), ("dataset", &dataset), (button, &value)];
    let review = clerk.follow(&clerk.post("/share/files/update", &answer).await).await.text();
    let shown = hidden_field(&review, "shown");
    let done = clerk.post("/share/files/share", &[("dataset", &dataset), ("shown", &shown)]).await;
    assert_contains_all(done.header("location"), &["done=shared"]);
}

async fn described(node: &Node, id: &str) -> Resource {
    get(node, &format!("/api/v1/datasets/{id}")).await.json::<DatasetView>().resource
}

/// Returns a dataset's title and the last day of its period.
async fn title_and_end(node: &Node, id: &str) -> [String; 2] {
    let mut resource = described(node, id).await;
    [resource.title.remove(0).text, resource.temporal.remove(0).end.unwrap()]
}

#[tokio::test]
async fn the_title_and_the_period_follow_next_months_file() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "visits oct 2025.csv", &visits(1..=10), &[]).await;
    update(&clerk, "visits nov 2025.csv", &visits(1..=11), "visits oct 2025.csv").await;
    assert_eq!(title_and_end(&node, &id).await, ["Visits nov 2025", "2025-11-01"]);

    // December comes as a further part, with rows for its first 11 days.
    let december = visits(1..=11).replace("-01;", ";").replace("2025-", "2025-12-");
    update(&clerk, "visits dec 2025.csv", &december, "").await;
    assert_eq!(title_and_end(&node, &id).await, ["Visits 2025", "2025-12-11"]);

    clerk
        .post("/share/files/take-back", &[("dataset", &id), ("name", "visits dec 2025.csv")])
        .await;
    assert_eq!(title_and_end(&node, &id).await, ["Visits nov 2025", "2025-11-01"]);
}

#[tokio::test]
async fn a_typed_value_stays_and_a_meaningless_name_becomes_no_title() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "visits.csv", &visits(1..=10), &[("period_end", "2025-12-31")]).await;
    update(&clerk, "export (3).csv", &visits(1..=11), "visits.csv").await;
    assert_eq!(title_and_end(&node, &id).await, ["Visits", "2025-12-31"]);
}

#[tokio::test]
async fn corrected_details_reach_the_datasets_that_were_given_the_former_ones() {
    let node = empty_node();
    let clerk = named(&node).await;
    let own = publish(&clerk, "visits.csv", &visits(1..=10), &[]).await;
    let typed = [("publisher_name", "Provbolaget AB"), ("contact_email", "ab@provby.example")];
    let other = publish(&clerk, "parks.csv", "Park;Trees\nNorth;4\nSouth;9\n", &typed).await;
    let before = described(&node, &other).await;
    let details =
        [("name", "Provby kommun"), ("number", "999999-9999"), ("email", "b@provby.example")];
    save_details(&node, &clerk, &details).await;

    let turtle = get(&node, &format!("/dataset/{own}.ttl")).await.text();
    assert_contains_all(&turtle, &["Provby kommun", "9999999999", "b@provby.example"]);
    assert!(!turtle.contains("Porvby") && !turtle.contains("a@provby"), "{turtle}");
    assert_eq!(described(&node, &other).await, before);
}

#[tokio::test]
async fn a_file_for_a_suggestion_goes_straight_to_the_mapping() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let clerk = named(&node).await;
    let page = clerk.get(&format!("/share/suggestions/start?id={specification}")).await.text();
    let action = text_between(&page, "multipart/form-data\" action=\"", "\"").replace("&amp;", "&");
    let sent = clerk.send_files(&action, &[("draft", "")], &[("file", &visits(1..=3))]).await;
    assert_contains_all(sent.header("location"), &["/share/files/specification?", &specification]);
}

async fn newest_file(node: &Node, id: &str) -> dela_protocol::edition::DataFile {
    get(node, &format!("/api/v1/datasets/{id}")).await.json::<DatasetView>().files.remove(0)
}

#[tokio::test]
async fn an_earlier_edition_comes_back_with_its_name_title_and_period() {
    // The earlier edition is made current, or the newest is removed.
    for (path, place) in [("/share/files/current", 1), ("/share/files/take-back", 0)] {
        let node = empty_node();
        let clerk = named(&node).await;
        let id = publish(&clerk, "visits oct.csv", &visits(1..=10), &[]).await;
        update(&clerk, "visits nov.csv", &visits(1..=11), "visits oct.csv").await;
        let edition = newest_file(&node, &id).await.editions[place].file.to_string();
        let fields = [("dataset", &*id), ("name", "visits nov.csv"), ("edition", &edition)];
        clerk.follow(&clerk.post(path, &fields).await).await;
        assert_eq!(newest_file(&node, &id).await.name, "visits oct.csv", "{path}");
        assert_eq!(title_and_end(&node, &id).await, ["Visits oct", "2025-10-01"], "{path}");
    }
}

#[tokio::test]
async fn a_title_keeps_no_period_that_its_file_has_lost() {
    let node = empty_node();
    let clerk = named(&node).await;
    let mut former = "PM10 Q1 2025.csv";
    let id = publish(&clerk, former, &visits(1..=8), &[]).await;
    for (name, months, title) in [
        ("PM10 Q1 2025 corrected.csv", 9, "PM10 Q1 2025"),
        ("PM10 Q2 2025.csv", 10, "PM10 Q2 2025"),
        ("export.csv", 11, "PM10"),
    ] {
        update(&clerk, name, &visits(1..=months), former).await;
        assert_eq!(title_and_end(&node, &id).await[0], title);
        former = name;
    }
}

/// Returns one row for each of a month's first 28 days.
fn month(number: u32) -> String {
    let rows = (1..=28).map(|day| format!("2025-{number:02}-{day:02};Pool;{}\n", 300 + day));
    format!("Day;Place;Visits\n{}", rows.collect::<Vec<_>>().concat())
}

async fn download(node: &Node, id: &str, name: &str) -> String {
    get(node, &format!("/dataset/{id}/file/{}", name.replace(' ', "%20"))).await.text()
}

#[tokio::test]
async fn monthly_files_with_one_name_are_added_and_corrected_by_their_month() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "export.csv", &month(4), &[]).await;
    update(&clerk, "export.csv", &month(5), "").await;
    update(&clerk, "export.csv", &month(6), "").await;
    let corrected = month(5).replace(";304", ";305");
    update(&clerk, "export.csv", &corrected, "export 2025-05.csv").await;
    assert_eq!(download(&node, &id, "export.csv").await, month(4));
    assert_eq!(download(&node, &id, "export 2025-05.csv").await, corrected);
    assert_eq!(download(&node, &id, "export 2025-06.csv").await, month(6));
}

#[tokio::test]
async fn a_correction_is_matched_with_the_older_file_whose_name_it_extends() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "visits april.csv", &month(4), &[]).await;
    update(&clerk, "visits may.csv", &month(5), "").await;
    let corrected = month(4).replace(";304", ";305");
    update(&clerk, "visits april new.csv", &corrected, "visits april.csv").await;
    assert_eq!(download(&node, &id, "visits may.csv").await, month(5));
}

#[tokio::test]
async fn an_upload_is_on_the_to_do_list_until_it_is_published() {
    let node = empty_node();
    let clerk = named(&node).await;
    publish(&clerk, "visits april.csv", &month(4), &[]).await;
    clerk.begin_with_file("", "visits may.csv", &month(5)).await;
    assert_contains_all(
        &clerk.get("/share?lang=en").await.text(),
        &["Not published", "visits may.csv"],
    );
    let list = clerk.get("/share").await.text();
    let question = clerk
        .get(text_between(text_between(&list, "visits may.csv", "</a>"), "href=\"", "&"))
        .await;
    answer_and_accept(&clerk, &question.text(), "").await;
    assert!(!clerk.get("/share?lang=en").await.text().contains("Not published"));
}

#[tokio::test]
async fn the_contact_follows_an_address_that_is_cleared_and_set_again() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "visits.csv", &month(4), &[]).await;
    save_details(&node, &clerk, &[("name", "Provby kommun"), ("email", "")]).await;
    assert_eq!(described(&node, &id).await.contact_point, []);
    save_details(&node, &clerk, &[("name", "Provby kommun"), ("email", "b@provby.example")]).await;
    assert_eq!(described(&node, &id).await.contact_point[0].email, ["b@provby.example"]);
}

#[tokio::test]
async fn a_program_that_goes_back_still_finds_the_file_by_the_name_that_it_knows() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "oct.csv", &visits(1..=10), &[]).await;
    update(&clerk, "nov.csv", &visits(1..=11), "oct.csv").await;
    let edition = newest_file(&node, &id).await.editions[1].file;
    let path = format!("/api/v1/datasets/{id}/files/current?name=nov.csv&edition={edition}");
    assert_eq!(super::requests::request_as_operator(&node, "POST", &path).await.status, 200);
    assert_eq!(newest_file(&node, &id).await.name, "nov.csv");
    assert_eq!(download(&node, &id, "nov.csv").await, visits(1..=10));
}

/// Drops a file, answers that it is an addition, and returns its review.
async fn review_of_addition(clerk: &Browser<'_>, name: &str, file: &str) -> String {
    let question = clerk.follow(&clerk.begin_with_file("", name, file).await).await.text();
    let [draft, dataset] = ["draft", "dataset"].map(|name| hidden_field(&question, name));
    let answer = [("draft", &*draft), ("dataset", &dataset), ("replaces", "")];
    clerk.follow(&clerk.post("/share/files/update?lang=en", &answer).await).await.text()
}

#[tokio::test]
async fn an_added_file_is_compared_with_its_series_even_with_another_column() {
    let node = empty_node();
    let clerk = named(&node).await;
    publish(&clerk, "april.csv", &month(4), &[]).await;

    // May has an extra column, and its visits are a thousand times too many.
    let scaled = month(5).replace('\n', "000;Open\n").replace("Visits000", "Visits");
    let review = review_of_addition(&clerk, "may.csv", &scaled).await;
    assert_contains_all(text_between(&review, "role=\"alert\"", "</ul>"), &["Visits"]);

    let corrected = month(4).replace(";3", ";4");
    let review = review_of_addition(&clerk, "corrected.csv", &corrected).await;
    assert_contains_all(&review, &["rows for the same period in april.csv"]);

    // One row from April is enough for the warning.
    let review = review_of_addition(&clerk, "may.csv", &(month(5) + "2025-04-28;Pool;328\n")).await;
    assert_contains_all(&review, &["rows for the same period in april.csv"]);
}

#[tokio::test]
async fn a_correction_with_any_name_is_matched_by_its_period() {
    let node = empty_node();
    let clerk = named(&node).await;
    publish(&clerk, "visits april.csv", &month(4), &[]).await;
    update(&clerk, "visits may.csv", &month(5), "").await;
    update(&clerk, "fix.csv", &month(4).replace(";304", ";305"), "visits april.csv").await;
}

#[tokio::test]
async fn an_unpublished_file_outlasts_other_work_and_the_session_until_it_is_discarded() {
    let node = empty_node();
    let clerk = named(&node).await;
    let parks = "Park;Trees\nNorth;4\nSouth;9\n";
    let id = publish(&clerk, "april.csv", &month(4), &[]).await;
    publish(&clerk, "parks.csv", parks, &[]).await;
    review_of_addition(&clerk, "may.csv", &month(5)).await;
    update(&clerk, "parks.csv", &parks.replace('4', "5"), "parks.csv").await;
    assert_contains_all(
        &clerk.get(&format!("/share/files?dataset={id}")).await.text(),
        &["may.csv"],
    );

    let later = Browser::sign_in(&node).await;
    let list = later.get("/share?lang=en").await.text();
    assert_contains_all(&list, &["may.csv", "Choose it again"]);
    later.post("/share/files/discard", &[("upload", &hidden_field(&list, "upload"))]).await;
    assert!(!later.get("/share?lang=en").await.text().contains("Not published"));
}

#[tokio::test]
async fn a_replacement_that_also_covers_another_file_has_a_warning() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "april.csv", &month(4), &[]).await;
    update(&clerk, "may.csv", &month(5), "").await;
    let both = month(4) + month(5).split_once('\n').unwrap().1;
    clerk.send_file(&id, "may.csv", &both).await;
    let review = clerk.get(&format!("/share/files/review?lang=en&dataset={id}")).await.text();
    assert_contains_all(&review, &["rows for the same period in april.csv"]);
}

#[tokio::test]
async fn a_rule_for_one_month_is_offered_to_the_others() {
    let node = empty_node();
    let clerk = named(&node).await;
    let id = publish(&clerk, "april.csv", &month(4), &[]).await;
    update(&clerk, "may.csv", &month(5), "").await;
    let rules = r#"{"rules": [{"action": "drop-columns", "columns": ["Place"]}]}"#;
    let path = format!("/api/v1/datasets/{id}/redaction?name=april.csv");
    assert_eq!(
        super::send_as_operator(&node, "PATCH", &path, "application/json", rules).await.status,
        200
    );
    let page = format!("/share/files?lang=en&dataset={id}");
    assert_contains_all(&clerk.get(&page).await.text(), &["applies to only some of the files"]);

    let form = clerk.get(&format!("/share/files/rules?lang=en&dataset={id}&name=may.csv")).await;
    assert_contains_all(&form.text(), &["Does not apply to: may.csv", "Apply to all files"]);
    let rule = r#"{"action": "drop-columns", "columns": ["Place"]}"#;
    let fields = [("dataset", &*id), ("name", "may.csv"), ("do", "extend"), ("rule", rule)];
    clerk.post("/share/files/rules", &fields).await;
    let may = download(&node, &id, "may.csv").await;
    assert!(may.contains("2025-05-01") && !may.contains("Pool"), "{may}");
    assert!(!clerk.get(&page).await.text().contains("only some of the files"));
    assert!(!clerk.get(&format!("/api/v1/datasets/{id}/files")).await.text().contains("Pool"));
}
