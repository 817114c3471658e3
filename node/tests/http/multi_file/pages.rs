//! The public pages of a table, and the forms for staff.

use super::*;
use crate::http::share::{Browser, hidden_field};

async fn page(dataset: Dataset<'_>, rest: &str) -> String {
    let answer = get(dataset.node, &format!("/dataset/{}{rest}&lang=en", dataset.id)).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    answer.text()
}

#[tokio::test]
async fn the_pages_lead_to_the_whole_table_and_say_when_they_show_a_part() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    assert_contains_all(&page(ledger, "?").await, &["_file=year"]);
    assert_contains_all(&page(ledger, "/table?").await, &["_file=year"]);
    ledger.add("02.csv", month(2)).await;

    let unbuilt = page(ledger, "?").await;
    assert_contains_all(
        &unbuilt,
        &["rows of 2 files", "The first rows of 01.csv", "rows.csv?_file=year&amp;_complete=true"],
    );
    assert_contains_all(&page(ledger, "/table?").await, &["6 rows", "2025-02-28", "_file=01.csv"]);
    // The visit to the table's page has built the table, so its size is now known.
    assert_contains_all(&page(ledger, "?").await, &["6 rows"]);

    let part = page(ledger, "/table?_file=02.csv&_search=taxi").await;
    assert_contains_all(&part, &["This shows only 02.csv", "_file=year&amp;_search=taxi"]);
    let figure = "/embed?Datum__groupby&Belopp__sum";
    assert_contains_all(
        &page(ledger, &format!("{figure}&_file=02.csv")).await,
        &["Fakturor 2025 (02.csv)"],
    );

    ledger.change(json!({ "dissolve": true })).await;
    assert_contains_all(
        &page(ledger, "?").await,
        &["not included: 02.csv", "Show the files together"],
    );
    assert_contains_all(&page(ledger, figure).await, &["only from 01.csv"]);
    assert_eq!(page(ledger, "/table?").await.matches("not included: 02.csv").count(), 1);
}

#[tokio::test]
async fn a_map_has_the_places_of_all_parts() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    places
        .add("a.csv", "Namn;Latitud;Longitud\nÅviken;59,3312;18,0611\nUdden;59,4012;18,1022\n")
        .await;
    places
        .add("b.csv", "longitud,namn,latitud\n17.9011,Klippan,59.2034\n17.8123,Sanden,59.1567\n")
        .await;
    let features = expect_json(&places.get("/rows.geojson").await)["features"].take();
    assert_eq!(features[0]["geometry"]["coordinates"], json!([18.0611, 59.3312]));
    assert_eq!(features[3]["geometry"]["coordinates"], json!([17.8123, 59.1567]));
    assert_contains_all(&page(places, "/embed?_view=map").await, &["Åviken", "Sanden"]);
}

#[tokio::test]
async fn staff_answer_one_question_and_can_change_or_undo_the_answer() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 2, "").await;
    ledger.put("03.csv", month(3).replace("Belopp", "Summa")).await;
    let clerk = Browser::sign_in(&node).await;
    let id = ledger.id.to_string();
    let submit = async |fields: &[(&str, &str)]| {
        let fields = [&[("dataset", id.as_str())], fields].concat();
        clerk.follow(&clerk.post("/share/files/tables?lang=en", &fields).await).await.text()
    };

    let asked = clerk.get(&format!("/share/files?dataset={id}&lang=en")).await.text();
    assert_contains_all(
        &asked,
        &["parts of one table, or separate tables?", "01.csv, 02.csv, 03.csv"],
    );
    let [table, file] = ["table", "file"].map(|name| hidden_field(&asked, name));
    let answered = submit(&[("table", &table), ("file", &file), ("do", "parts")]).await;
    assert!(!answered.contains("or separate tables?"));
    assert_eq!(ledger.count().await, 9);

    let table = ("table", "fakturor-2025");
    // The clerk unticks January, which leaves February and March.
    let form =
        submit(&[table, ("was", "01.csv"), ("was", "02.csv"), ("file", "02.csv"), ("do", "files")])
            .await;
    assert_contains_all(&form, &["Belopp</strong> is missing from 03.csv"]);
    submit(&[table, ("old", "Summa"), ("new", "Belopp"), ("do", "rename")]).await;
    // February and March add up to 606.75 + 609.75.
    assert_eq!(ledger.sum().await, 1216.5);
    submit(&[table, ("do", "dissolve")]).await;
    assert_eq!(ledger.rows("").await["file"], "01.csv");
}

#[tokio::test]
async fn a_clerk_adds_a_month_to_the_table_or_keeps_it_apart() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let clerk = Browser::sign_in(&node).await;
    let id = ledger.id.to_string();
    for (number, answer, code) in [(2, "joins:01.csv", None), (3, "separate", Some("other-tables"))]
    {
        let sent = clerk.send_file(&id, &format!("0{number}.csv"), &month(number)).await;
        let question = clerk.follow(&sent).await.text();
        assert_contains_all(&question, &[&format!("value=\"{answer}\"")]);
        let shown = hidden_field(&question, "shown");
        let fields = [("dataset", &*id), ("shown", &shown), ("do", "place"), ("placement", answer)];
        let review = clerk.follow(&clerk.post("/share/files/review", &fields).await).await.text();
        let shown = hidden_field(&review, "shown");
        clerk.post("/share/files/share", &[("dataset", &id), ("shown", &shown)]).await;

        let result = ledger.rows("_strict=true").await;
        // March is kept apart, so the table has the six rows of two months both times.
        assert_eq!(result["total"], 6);
        assert_eq!(codes(&result), Vec::from_iter(code));
    }
}
