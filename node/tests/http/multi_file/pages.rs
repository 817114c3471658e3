//! The public pages of a table, and the forms for staff.

use super::*;
use crate::http::share::hidden_field;

#[tokio::test]
async fn the_pages_say_whether_they_show_the_whole_table_or_a_part() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    let chart = "embed?Datum__groupby&Belopp__sum";
    assert_contains_all(&ledger.front_page().await, &["_file=year"]);
    assert_contains_all(&ledger.page("table").await, &["_file=year"]);

    // The number of rows is known only once a visit to the table's page has built the table.
    ledger.upload_part("02.csv", three_payments(FEBRUARY)).await;
    let before_building = ledger.front_page().await;
    assert_contains_all(&before_building, &["rows of 2 files", "The first rows of 01.csv"]);
    assert_contains_all(&before_building, &["rows.csv?_file=year&amp;_complete=true"]);
    assert_contains_all(&ledger.page("table").await, &["6 rows", "2025-02-28", "_file=01.csv"]);
    assert_contains_all(&ledger.front_page().await, &["6 rows"]);

    let rows_of_part = ledger.page("table?_file=02.csv&_search=taxi").await;
    assert_contains_all(&rows_of_part, &["This shows only 02.csv", "_file=year&amp;_search=taxi"]);
    let chart_of_part = ledger.page(&format!("{chart}&_file=02.csv")).await;
    assert_contains_all(&chart_of_part, &["Fakturor 2025 (02.csv)"]);

    ledger.change_tables(json!({ "dissolve": true })).await;
    assert_contains_all(
        &ledger.front_page().await,
        &["not included: 02.csv", "Show the files together"],
    );
    assert_contains_all(&ledger.page(chart).await, &["only from 01.csv"]);
    assert_eq!(ledger.page("table").await.matches("not included: 02.csv").count(), 1);
}

#[tokio::test]
async fn a_map_has_the_places_of_all_parts() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    let first_part = "Namn;Latitud;Longitud\nÅviken;59,3312;18,0611\nUdden;59,4012;18,1022\n";
    let second_part = "longitud,namn,latitud\n17.9011,Klippan,59.2034\n17.8123,Sanden,59.1567\n";

    places.upload_part("a.csv", first_part).await;
    places.upload_part("b.csv", second_part).await;

    let features = places.get_json("/rows.geojson").await["features"].take();
    assert_eq!(features[0]["geometry"]["coordinates"], json!([18.0611, 59.3312]));
    assert_eq!(features[3]["geometry"]["coordinates"], json!([17.8123, 59.1567]));
    assert_contains_all(&places.page("embed?_view=map").await, &["Åviken", "Sanden"]);
}

/// Answers the question on the staff's page, and returns the next page.
async fn answer_that_files_are_parts(
    ledger: Dataset<'_>,
    clerk: &Browser<'_>,
    question: &str,
) -> String {
    let [table, file] = ["table", "file"].map(|name| hidden_field(question, name));
    ledger
        .submit_form(clerk, "tables", &[("table", &table), ("file", &file), ("do", "parts")])
        .await
}

#[tokio::test]
async fn a_clerk_can_change_or_undo_the_decision_that_files_are_one_table() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv", "02.csv"]).await;
    ledger.upload("03.csv", three_payments(MARCH).replace("Belopp", "Summa")).await;
    let clerk = Browser::sign_in(&node).await;
    let table = ("table", "fakturor-2025");

    let question = ledger.staff_page(&clerk).await;
    assert_contains_all(
        &question,
        &["parts of one table, or separate tables?", "01.csv, 02.csv, 03.csv"],
    );
    let answered = answer_that_files_are_parts(ledger, &clerk, &question).await;
    assert!(!answered.contains("or separate tables?"));
    assert_eq!(ledger.row_count().await, 3 * ROWS_PER_MONTH);

    let untick_january =
        [table, ("was", "01.csv"), ("was", "02.csv"), ("file", "02.csv"), ("do", "files")];
    let without_january = ledger.submit_form(&clerk, "tables", &untick_january).await;
    assert_contains_all(&without_january, &["Belopp</strong> is missing from 03.csv"]);

    let join_columns = [table, ("old", "Summa"), ("new", "Belopp"), ("do", "rename")];
    ledger.submit_form(&clerk, "tables", &join_columns).await;
    assert_eq!(ledger.sum_of_amounts().await, sum_of_payments(&[FEBRUARY, MARCH]));

    ledger.submit_form(&clerk, "tables", &[table, ("do", "dissolve")]).await;
    assert_eq!(ledger.all_rows().await["file"], "01.csv");
}

/// Chooses one of the placements that the page offers for an uploaded file, and publishes it.
async fn publish_with_placement(
    ledger: Dataset<'_>,
    clerk: &Browser<'_>,
    question: &str,
    placement: &str,
) {
    assert_contains_all(question, &[&format!("value=\"{placement}\"")]);
    let fields =
        [("shown", &*hidden_field(question, "shown")), ("do", "place"), ("placement", placement)];
    let review = ledger.submit_form(clerk, "review", &fields).await;
    ledger.submit_form(clerk, "share", &[("shown", &hidden_field(&review, "shown"))]).await;
}

#[tokio::test]
async fn a_clerk_adds_a_month_to_the_table_or_keeps_it_apart() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let clerk = Browser::sign_in(&node).await;

    let about_february = ledger.upload_in_web_ui(&clerk, "02.csv", &three_payments(FEBRUARY)).await;
    publish_with_placement(ledger, &clerk, &about_february, "joins:01.csv").await;
    let with_february = ledger.query("_strict=true").await;
    assert_eq!(with_february["total"], 6);
    assert_no_warnings(&with_february);

    let about_march = ledger.upload_in_web_ui(&clerk, "03.csv", &three_payments(MARCH)).await;
    publish_with_placement(ledger, &clerk, &about_march, "separate").await;
    let without_march = ledger.query("_strict=true").await;
    assert_eq!(without_march["total"], 6);
    assert_eq!(warning_codes(&without_march), ["other-tables"]);
}
