//! Next month's file, a corrected name, and a file that a suggestion asked for.

use axum::http::StatusCode;
use dela_protocol::dcat::Resource;
use dela_protocol::edition::DataFile;
use serde_json::json;

use super::Answer;
use super::fixture::{Node, empty_node};
use super::requests::{
    assert_contains, assert_contains_all, assert_contains_none, assert_lacks, assert_status,
    dataset_view, download_file, file_id, get_page, request_as_operator, send_json, text_between,
};
use super::share::{Browser, hidden_field};
use super::short_form::submit_dataset_form;
use super::specifications::publish_specification;

/// Returns one row for the first day of each of these months of 2025.
fn visits_in_months(months: core::ops::RangeInclusive<u32>) -> String {
    let rows = months.map(|month| format!("2025-{month:02}-01;Pool;{}\n", 300 + month));
    format!("Day;Place;Visits\n{}", rows.collect::<Vec<_>>().concat())
}

/// Saves the agency's details, and applies them to its datasets.
async fn save_details(node: &Node, clerk: &Browser<'_>, fields: &[(&str, &str)]) {
    clerk.follow(&clerk.send_files("/share/setup", fields, &[]).await).await;
    node.app.own_details.as_ref().unwrap().update_datasets(&node.publisher).await.unwrap();
}

/// Signs in, and gives the agency an e-mail address and the misspelt name "Porvby kommun".
async fn clerk_of_set_up_agency(node: &Node) -> Browser<'_> {
    let clerk = Browser::sign_in(node).await;
    save_details(node, &clerk, &[("name", "Porvby kommun"), ("email", "a@provby.example")]).await;
    clerk
}

/// Publishes a file as a new dataset, with some of the form's fields changed.
async fn publish_with_fields(
    clerk: &Browser<'_>,
    name: &str,
    file: &str,
    changes: &[(&str, &str)],
) -> String {
    let form = clerk.upload_new_file(name, file).await;
    let preview = submit_dataset_form(clerk, &form, changes).await;
    let [draft, shown] = ["draft", "shown"].map(|name| hidden_field(&preview, name));
    let done = clerk.post("/share/dataset/publish", &[("draft", &draft), ("shown", &shown)]).await;
    text_between(done.header("location"), "id=", "&").to_owned()
}

/// Drops a file on the first page, takes it for an update, and accepts it.
pub(super) async fn update(clerk: &Browser<'_>, name: &str, file: &str, replaces: &str) {
    let question = clerk.upload_new_file(name, file).await;
    answer_and_accept(clerk, &question, replaces).await;
}

/// Answers that the file replaces the named one, or that it is a further part if the name is empty,
/// and publishes it.
async fn answer_and_accept(clerk: &Browser<'_>, question: &str, replaces: &str) {
    let (button, value) = match replaces {
        "" => ("joins", hidden_field(question, "joins")),
        name => ("replaces", name.to_owned()),
    };
    assert_contains_all(question, &[&format!("name=\"{button}\" value=\"{value}\"")]);
    let [draft, dataset] = ["draft", "dataset"].map(|name| hidden_field(question, name));
    let answer = [("draft", &*draft), ("dataset", &dataset), (button, &value)];
    let review = clerk.submit("/share/files/update", &answer).await;
    let shown = hidden_field(&review, "shown");
    let done = clerk.post("/share/files/share", &[("dataset", &dataset), ("shown", &shown)]).await;
    assert_contains_all(done.header("location"), &["done=shared"]);
}

async fn publish_new_dataset(clerk: &Browser<'_>, name: &str, file: &str) -> String {
    publish_with_fields(clerk, name, file, &[]).await
}

/// Publishes a file in the place of the one named `replaced`, which the node must have proposed.
async fn publish_in_place_of(clerk: &Browser<'_>, replaced: &str, name: &str, file: &str) {
    update(clerk, name, file, replaced).await;
}

/// Publishes a file as a further part of the dataset's table.
async fn publish_further_part(clerk: &Browser<'_>, name: &str, file: &str) {
    update(clerk, name, file, "").await;
}

async fn accept_as_further_part(clerk: &Browser<'_>, question: &str) {
    answer_and_accept(clerk, question, "").await;
}

/// Drops a file, answers that it is an addition, and returns its review.
async fn review_as_addition(clerk: &Browser<'_>, name: &str, file: &str) -> String {
    let question = clerk.upload_new_file(name, file).await;
    let [draft, dataset] = ["draft", "dataset"].map(|name| hidden_field(&question, name));
    let answer = [("draft", &*draft), ("dataset", &dataset), ("replaces", "")];
    clerk.submit("/share/files/update?lang=en", &answer).await
}

const APRIL: u32 = 4;
const MAY: u32 = 5;
const JUNE: u32 = 6;

/// Returns one row for each of the first 28 days of a month of 2025, with 301 to 328 visits.
fn daily_visits(month: u32) -> String {
    let rows = (1..=28).map(|day| format!("2025-{month:02}-{day:02};Pool;{}\n", 300 + day));
    format!("Day;Place;Visits\n{}", rows.collect::<Vec<_>>().concat())
}

/// Returns [`daily_visits`] with one number changed.
fn corrected_daily_visits(month: u32) -> String {
    daily_visits(month).replace(";304", ";305")
}

async fn description_of(node: &Node, id: &str) -> Resource {
    dataset_view(node, &id).await.resource
}

/// Returns a dataset's title and the last day of its period.
async fn title_and_period_end(node: &Node, id: &str) -> [String; 2] {
    let mut resource = description_of(node, id).await;
    [resource.title.remove(0).text, resource.temporal.remove(0).end.unwrap()]
}

async fn first_file(node: &Node, id: &str) -> DataFile {
    dataset_view(node, &id).await.files.remove(0)
}

#[tokio::test]
async fn the_title_and_the_period_follow_next_months_file() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "visits oct 2025.csv", &visits_in_months(1..=10)).await;

    let until_november = visits_in_months(1..=11);
    publish_in_place_of(&clerk, "visits oct 2025.csv", "visits nov 2025.csv", &until_november)
        .await;
    assert_eq!(title_and_period_end(&node, &id).await, ["Visits nov 2025", "2025-11-01"]);

    // The eleven rows get the dates 1 to 11 December.
    let december = until_november.replace("-01;", ";").replace("2025-", "2025-12-");
    publish_further_part(&clerk, "visits dec 2025.csv", &december).await;
    assert_eq!(title_and_period_end(&node, &id).await, ["Visits 2025", "2025-12-11"]);

    let december_file = [("dataset", id.as_str()), ("name", "visits dec 2025.csv")];
    clerk.post("/share/files/take-back", &december_file).await;
    assert_eq!(title_and_period_end(&node, &id).await, ["Visits nov 2025", "2025-11-01"]);
}

#[tokio::test]
async fn a_file_with_a_meaningless_name_changes_neither_the_title_nor_a_typed_period() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let typed = [("period_end", "2025-12-31")];
    let id = publish_with_fields(&clerk, "visits.csv", &visits_in_months(1..=10), &typed).await;

    publish_in_place_of(&clerk, "visits.csv", "export (3).csv", &visits_in_months(1..=11)).await;

    assert_eq!(title_and_period_end(&node, &id).await, ["Visits", "2025-12-31"]);
}

#[tokio::test]
async fn corrected_agency_details_reach_only_the_datasets_that_had_the_former_ones() {
    // The agency starts as "Porvby kommun", with the address a@provby.example.
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let with_defaults = publish_new_dataset(&clerk, "visits.csv", &visits_in_months(1..=10)).await;
    let company = [("publisher_name", "Provbolaget AB"), ("contact_email", "ab@provby.example")];
    let parks = "Park;Trees\nNorth;4\nSouth;9\n";
    let of_company = publish_with_fields(&clerk, "parks.csv", parks, &company).await;
    let of_company_before = description_of(&node, &of_company).await;

    let corrected =
        [("name", "Provby kommun"), ("number", "999999-9999"), ("email", "b@provby.example")];
    save_details(&node, &clerk, &corrected).await;

    let turtle = get_page(&node, &format!("/dataset/{with_defaults}.ttl")).await;
    assert_contains_all(&turtle, &["Provby kommun", "9999999999", "b@provby.example"]);
    assert_contains_none(&turtle, &["Porvby", "a@provby"]);
    assert_eq!(description_of(&node, &of_company).await, of_company_before);
}

/// Sends a file with the upload form of a page.
async fn upload_with_form_on(clerk: &Browser<'_>, page: &str, file: &str) -> Answer {
    let action = text_between(page, "multipart/form-data\" action=\"", "\"").replace("&amp;", "&");
    clerk.send_files(&action, &[("draft", "")], &[("file", file)]).await
}

#[tokio::test]
async fn a_file_for_a_suggested_specification_goes_straight_to_its_mapping_page() {
    let node = empty_node();
    let specification = publish_specification(&node).await;
    let clerk = clerk_of_set_up_agency(&node).await;
    let suggestion = clerk.page(&format!("/share/suggestions/start?id={specification}")).await;

    let sent = upload_with_form_on(&clerk, &suggestion, &visits_in_months(1..=3)).await;

    assert_contains_all(sent.header("location"), &["/share/files/specification?", &specification]);
}

#[tokio::test]
async fn an_earlier_edition_comes_back_with_its_name_title_and_period() {
    let october = visits_in_months(1..=10);
    let november = visits_in_months(1..=11);
    let make_october_current = ("/share/files/current", file_id(&october));
    let take_back_november = ("/share/files/take-back", file_id(&november));

    for (action, edition) in [make_october_current, take_back_november] {
        let node = empty_node();
        let clerk = clerk_of_set_up_agency(&node).await;
        let id = publish_new_dataset(&clerk, "visits oct.csv", &october).await;
        publish_in_place_of(&clerk, "visits oct.csv", "visits nov.csv", &november).await;

        let edition = edition.to_string();
        let fields = [("dataset", id.as_str()), ("name", "visits nov.csv"), ("edition", &edition)];
        clerk.submit(action, &fields).await;

        assert_eq!(first_file(&node, &id).await.name, "visits oct.csv", "{action}");
        assert_eq!(
            title_and_period_end(&node, &id).await,
            ["Visits oct", "2025-10-01"],
            "{action}"
        );
    }
}

#[tokio::test]
async fn a_title_names_a_period_only_while_its_file_name_does() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let mut previous_name = "PM10 Q1 2025.csv";
    let id = publish_new_dataset(&clerk, previous_name, &visits_in_months(1..=8)).await;

    for (name, months, expected_title) in [
        ("PM10 Q1 2025 corrected.csv", 1..=9, "PM10 Q1 2025"),
        ("PM10 Q2 2025.csv", 1..=10, "PM10 Q2 2025"),
        ("export.csv", 1..=11, "PM10"),
    ] {
        publish_in_place_of(&clerk, previous_name, name, &visits_in_months(months)).await;
        assert_eq!(description_of(&node, &id).await.title[0].text, expected_title);
        previous_name = name;
    }
}

#[tokio::test]
async fn monthly_files_with_one_name_are_told_apart_by_their_month() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "export.csv", &daily_visits(APRIL)).await;

    publish_further_part(&clerk, "export.csv", &daily_visits(MAY)).await;
    publish_further_part(&clerk, "export.csv", &daily_visits(JUNE)).await;
    let corrected_may = corrected_daily_visits(MAY);
    publish_in_place_of(&clerk, "export 2025-05.csv", "export.csv", &corrected_may).await;

    assert_eq!(download_file(&node, &id, "export.csv").await.text(), daily_visits(APRIL));
    assert_eq!(download_file(&node, &id, "export 2025-05.csv").await.text(), corrected_may);
    assert_eq!(download_file(&node, &id, "export 2025-06.csv").await.text(), daily_visits(JUNE));
}

#[tokio::test]
async fn a_correction_is_matched_with_the_older_file_whose_name_it_extends() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "visits april.csv", &daily_visits(APRIL)).await;
    publish_further_part(&clerk, "visits may.csv", &daily_visits(MAY)).await;

    let question =
        clerk.upload_new_file("visits april new.csv", &corrected_daily_visits(APRIL)).await;
    assert_contains(&question, "name=\"replaces\" value=\"visits april.csv\"");

    answer_and_accept(&clerk, &question, "visits april.csv").await;
    assert_eq!(download_file(&node, &id, "visits may.csv").await.text(), daily_visits(MAY));
}

/// Follows the link of an unpublished file on the to-do list.
async fn resume_from_to_do_list(clerk: &Browser<'_>, name: &str) -> String {
    let list = clerk.page("/share").await;
    let item = text_between(&list, name, "</a>");
    clerk.page(text_between(item, "href=\"", "&")).await
}

#[tokio::test]
async fn an_upload_is_on_the_to_do_list_until_it_is_published() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    publish_new_dataset(&clerk, "visits april.csv", &daily_visits(APRIL)).await;

    clerk.upload_new_file("visits may.csv", &daily_visits(MAY)).await;
    assert_contains_all(&clerk.page("/share?lang=en").await, &["Not published", "visits may.csv"]);

    let question = resume_from_to_do_list(&clerk, "visits may.csv").await;
    accept_as_further_part(&clerk, &question).await;
    assert_lacks(&clerk.page("/share?lang=en").await, "Not published");
}

#[tokio::test]
async fn the_contact_follows_an_address_that_is_cleared_and_set_again() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "visits.csv", &daily_visits(APRIL)).await;

    save_details(&node, &clerk, &[("name", "Provby kommun"), ("email", "")]).await;
    assert_eq!(description_of(&node, &id).await.contact_point, []);

    save_details(&node, &clerk, &[("name", "Provby kommun"), ("email", "b@provby.example")]).await;
    assert_eq!(description_of(&node, &id).await.contact_point[0].email, ["b@provby.example"]);
}

#[tokio::test]
async fn a_revert_through_the_api_keeps_the_files_current_name() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let october = visits_in_months(1..=10);
    let id = publish_new_dataset(&clerk, "oct.csv", &october).await;
    publish_in_place_of(&clerk, "oct.csv", "nov.csv", &visits_in_months(1..=11)).await;

    let edition = file_id(&october);
    let path = format!("/api/v1/datasets/{id}/files/current?name=nov.csv&edition={edition}");
    let revert = request_as_operator(&node, "POST", &path).await;

    assert_status(&revert, StatusCode::OK);
    assert_eq!(first_file(&node, &id).await.name, "nov.csv");
    assert_eq!(download_file(&node, &id, "nov.csv").await.text(), october);
}

/// Returns a table of visits with a further column, and with numbers that are 1,000 times as high.
fn with_extra_column_and_thousandfold_visits(table: &str) -> String {
    table.replace('\n', "000;Open\n").replace("Visits000", "Visits")
}

#[tokio::test]
async fn an_added_file_gets_a_warning_if_its_values_or_its_period_clash_with_its_series() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    publish_new_dataset(&clerk, "april.csv", &daily_visits(APRIL)).await;

    let inflated_may = with_extra_column_and_thousandfold_visits(&daily_visits(MAY));
    let review = review_as_addition(&clerk, "may.csv", &inflated_may).await;
    let alert = text_between(&review, "role=\"alert\"", "</ul>");
    assert_contains(alert, "Visits");

    let april_with_other_numbers = daily_visits(APRIL).replace(";3", ";4");
    let may_with_one_april_row = daily_visits(MAY) + "2025-04-28;Pool;328\n";
    for (name, overlapping) in
        [("corrected.csv", april_with_other_numbers), ("may.csv", may_with_one_april_row)]
    {
        let review = review_as_addition(&clerk, name, &overlapping).await;
        assert_contains(&review, "rows for the same period in april.csv");
    }
}

#[tokio::test]
async fn a_correction_with_any_name_is_matched_by_its_period() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    publish_new_dataset(&clerk, "visits april.csv", &daily_visits(APRIL)).await;
    publish_further_part(&clerk, "visits may.csv", &daily_visits(MAY)).await;

    let question = clerk.upload_new_file("fix.csv", &corrected_daily_visits(APRIL)).await;

    assert_contains(&question, "name=\"replaces\" value=\"visits april.csv\"");
    answer_and_accept(&clerk, &question, "visits april.csv").await;
}

#[tokio::test]
async fn an_unpublished_file_outlasts_other_work_and_the_session_until_it_is_discarded() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let parks = "Park;Trees\nNorth;4\nSouth;9\n";
    let visits = publish_new_dataset(&clerk, "april.csv", &daily_visits(APRIL)).await;
    publish_new_dataset(&clerk, "parks.csv", parks).await;

    // The clerk leaves May in review, and updates the other dataset.
    review_as_addition(&clerk, "may.csv", &daily_visits(MAY)).await;
    publish_in_place_of(&clerk, "parks.csv", "parks.csv", &parks.replace('4', "5")).await;
    assert_contains(&clerk.page(&format!("/share/files?dataset={visits}")).await, "may.csv");

    let new_session = Browser::sign_in(&node).await;
    let to_do_list = new_session.page("/share?lang=en").await;
    assert_contains_all(&to_do_list, &["may.csv", "Choose it again"]);

    let upload = hidden_field(&to_do_list, "upload");
    new_session.post("/share/files/discard", &[("upload", &upload)]).await;
    assert_lacks(&new_session.page("/share?lang=en").await, "Not published");
}

#[tokio::test]
async fn a_replacement_that_also_covers_another_file_has_a_warning() {
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "april.csv", &daily_visits(APRIL)).await;
    let may = daily_visits(MAY);
    publish_further_part(&clerk, "may.csv", &may).await;

    let (_header, may_rows) = may.split_once('\n').unwrap();
    let april_and_may = daily_visits(APRIL) + may_rows;
    clerk.send_file(&id, "may.csv", &april_and_may).await;

    let review = clerk.page(&format!("/share/files/review?lang=en&dataset={id}")).await;
    assert_contains(&review, "rows for the same period in april.csv");
}

#[tokio::test]
async fn a_redaction_rule_for_one_month_can_be_extended_to_the_others() {
    // Every row has "Pool" in the column Place, which the rule drops from April.
    let node = empty_node();
    let clerk = clerk_of_set_up_agency(&node).await;
    let id = publish_new_dataset(&clerk, "april.csv", &daily_visits(APRIL)).await;
    publish_further_part(&clerk, "may.csv", &daily_visits(MAY)).await;
    let rule = json!({ "action": "drop-columns", "columns": ["Place"] });
    let april_rules = format!("/api/v1/datasets/{id}/redaction?name=april.csv");
    let added = send_json(&node, "PATCH", &april_rules, &json!({ "rules": [rule] })).await;
    assert_status(&added, StatusCode::OK);

    let files_page = format!("/share/files?lang=en&dataset={id}");
    assert_contains(&clerk.page(&files_page).await, "applies to only some of the files");
    let offer = clerk.page(&format!("/share/files/rules?lang=en&dataset={id}&name=may.csv")).await;
    assert_contains_all(&offer, &["Does not apply to: may.csv", "Apply to all files"]);

    let rule = rule.to_string();
    let extend = [("dataset", id.as_str()), ("name", "may.csv"), ("do", "extend"), ("rule", &rule)];
    clerk.post("/share/files/rules", &extend).await;

    let may = download_file(&node, &id, "may.csv").await.text();
    assert_contains(&may, "2025-05-01");
    assert_lacks(&may, "Pool");
    assert_lacks(&clerk.page(&files_page).await, "only some of the files");
    assert_lacks(&get_page(&node, &format!("/api/v1/datasets/{id}/files")).await, "Pool");
}
