//! Citations: what they outlast, what ends them, and what they may cost.

use super::building::{is_stored, restart, until, work};
use super::reading::local;
use super::*;
use crate::http::mcp;
use crate::http::requests::{get_page, get_with_headers};

const TAXI: &str = "Leverant%C3%B6r=Taxi+AB&Belopp__sum";

/// A link with the rows that it gave.
struct Cited {
    path: String,
    rows: Value,
}

impl Cited {
    async fn new(dataset: Dataset<'_>, query: &str) -> Self {
        let mut result = dataset.rows(query).await;
        Self { path: local(&result["citation_url"]), rows: result["rows"].take() }
    }

    /// Returns the result.
    async fn assert_lasts(&self, node: &Node) -> Value {
        let result = expect_json(&get(node, &self.path).await);
        assert_eq!(result["rows"], self.rows, "{}", self.path);
        result
    }

    /// Asserts that the link is gone for this cause, and points to the latest version.
    async fn assert_ended(&self, node: &Node, cause: &str) {
        let answer = get(node, &self.path).await;
        assert_eq!(answer.status, StatusCode::GONE, "{}", answer.text());
        assert_contains_all(&answer.text(), &[cause]);

        let link = answer.header("link");
        assert_contains_all(link, &["rel=\"latest-version\""]);
        assert!(!link.contains("_edition"), "{link}");
    }
}

/// Returns a month in which each amount is 0.50 higher.
fn corrected(number: u32) -> String {
    month(number).replace(",25\n", ",75\n")
}

#[tokio::test]
async fn a_citation_outlasts_new_corrected_and_renamed_months() {
    let mut node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let cited = Cited::new(ledger, TAXI).await;
    // Taxi AB is paid 201.25 in January and 202.25 in February.
    assert_eq!(cited.rows, json!([{ "Belopp__sum": 403.5 }]));

    ledger.add("03.csv", month(3).replace("Konto", "Slag")).await;
    ledger.change(json!({ "rename": { "Slag": "Konto" } })).await;
    cited.assert_lasts(&node).await;
    let later = Cited::new(ledger, TAXI).await;

    ledger.put("01.csv", corrected(1)).await;
    ledger.put("feb.csv&replaces=02.csv", corrected(2)).await;
    // Today's sum is 201.75 + 202.75 + 203.25.
    assert_eq!(ledger.rows(TAXI).await["rows"][0]["Belopp__sum"], 607.75);
    later.assert_lasts(&node).await;
    let again = cited.assert_lasts(&node).await;
    assert_eq!(local(&again["citation_url"]), cited.path);
    assert!(!codes(&again).contains(&"files-unconfirmed".to_owned()));

    ledger.remove("03.csv").await;
    restart(&mut node, dela_core::combined::CombinedSettings::default());
    cited.assert_lasts(&node).await;
}

#[tokio::test]
async fn a_citation_of_a_lone_file_outlasts_a_new_name_and_a_second_part() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let cited = Cited::new(ledger, "").await;

    ledger.put("jan.csv&replaces=01.csv", corrected(1)).await;
    cited.assert_lasts(&node).await;
    ledger.put("02.csv&part_of=jan.csv", month(2)).await;
    assert_eq!(ledger.count().await, 6);
    cited.assert_lasts(&node).await;

    ledger.remove("jan.csv").await;
    cited.assert_ended(&node, "has removed").await;
}

#[tokio::test]
async fn a_citation_outlasts_regrouping_and_then_says_that_it_chose_the_files() {
    let changes = [
        (json!({ "add": ["00.csv"] }), "link names"),
        (json!({ "separate": ["01.csv"] }), "link names"),
        (json!({ "dissolve": true }), "has not stated"),
    ];
    for (change, reason) in changes {
        let node = empty_node();
        let ledger = Dataset::new(&node, "ledger").await;
        if change["add"].is_array() {
            ledger.put("00.csv", month(12)).await;
        }
        for number in 1..=3 {
            ledger.add(&format!("{number:02}.csv"), month(number)).await;
        }

        let cited = Cited::new(ledger, "_file=year&Belopp__sum").await;
        ledger.change(change).await;
        assert_warns(&cited.assert_lasts(&node).await, "files-unconfirmed", &[reason]);
    }
}

#[tokio::test]
async fn a_query_on_file_names_ends_with_a_new_name_and_does_not_give_other_rows() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let cited = Cited::new(ledger, "source_file=02.csv&Belopp__sum").await;
    ledger.add("03.csv", month(3)).await;
    cited.assert_lasts(&node).await;

    ledger.put("feb.csv&replaces=02.csv", corrected(2)).await;
    cited.assert_ended(&node, "files have changed").await;
}

#[tokio::test]
async fn a_removal_ends_a_citation_and_its_rows_leave_the_disk() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    ledger.add("02.csv", month(2).replace("Taxi", "Hemlig")).await;
    let cited = Cited::new(ledger, "").await;
    let edition = ledger.rows("_file=02.csv").await["edition"].take();

    ledger.put("02.csv", month(2)).await;
    cited.assert_lasts(&node).await;
    assert!(is_stored(&node, "Hemlig"));

    ledger.remove(&format!("02.csv&edition={}", edition.as_str().unwrap())).await;
    cited.assert_ended(&node, "has removed").await;
    until(async || !is_stored(&node, "Hemlig")).await;
}

#[tokio::test]
async fn a_new_mask_ends_a_citation() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let all = [Cited::new(ledger, "").await, Cited::new(ledger, "_file=01.csv").await];

    let rules =
        json!({ "rules": [{ "action": "drop-rows", "filter": { "Leverantör": "Taxi AB" } }] });
    let path = ledger.path("/redaction?name=year");
    expect_json(
        &send_as_operator(&node, "PATCH", &path, "application/json", &rules.to_string()).await,
    );
    for cited in all {
        cited.assert_ended(&node, "has masked").await;
    }
}

#[tokio::test]
async fn a_corrected_type_ends_a_citation_but_a_description_does_not() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let all = [Cited::new(ledger, TAXI).await, Cited::new(ledger, "_file=01.csv").await];
    let set = async |field: &str, value: &str| {
        let mut schema = expect_json(&ledger.get("/schema?_file=01.csv").await);
        schema["fields"][0][field] = json!(value);
        let path = ledger.path("/schema?_file=01.csv");
        expect_json(
            &send_as_operator(&node, "PUT", &path, "application/json", &schema.to_string()).await,
        );
    };

    set("description", "Betalningsdag").await;
    for cited in &all {
        cited.assert_lasts(&node).await;
    }
    set("type", "string").await;
    for cited in &all {
        cited.assert_ended(&node, "has corrected").await;
    }
}

#[tokio::test]
async fn a_link_without_a_time_finds_its_state() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let first = ledger.rows(TAXI).await;
    let [edition, version] = ["edition", "version"].map(|field| first[field].as_str().unwrap());
    let path =
        ledger.path(&format!("/rows?{TAXI}&_file=year&_edition={edition}&_version={version}"));
    let cited = Cited { path, rows: first["rows"].clone() };

    ledger.add("03.csv", month(3)).await;
    ledger.put("01.csv", corrected(1)).await;
    cited.assert_lasts(&node).await;
    ledger.remove("02.csv").await;
    cited.assert_ended(&node, "no longer available").await;
}

#[tokio::test]
async fn earlier_states_reuse_the_parts_and_only_eight_are_kept() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    let mut all = Vec::new();
    for number in 2..=12 {
        ledger.add(&format!("{number:02}.csv"), month(number)).await;
        all.push(Cited::new(ledger, TAXI).await);
    }

    let (parts, merges) = work(&node);
    // The link's hash follows its time. It is replaced wholly, and then in part.
    let hash = all[0].path.split_once("Z-").unwrap().1[..48].to_owned();
    for made_up in [format!("{:048}", 0), format!("{hash:.16}{:032}", 0)] {
        let path = all[0].path.replace(&hash, &made_up);
        assert_eq!(get(&node, &path).await.status, StatusCode::GONE);
    }
    assert_eq!(work(&node), (parts, merges), "a made-up hash builds nothing");

    for cited in &all {
        cited.assert_lasts(&node).await;
        cited.assert_lasts(&node).await;
    }
    // Each of the ten earlier states is merged once. Eight are kept beside the current table.
    assert_eq!(work(&node), (parts, merges + 10));
    assert_eq!(node.app.combiner().figures().tables, 8 + 1);
}

/// Returns the path of the URL that follows `start` in some markup.
fn link_after(markup: &str, start: &str) -> String {
    let rest = markup.split_once(start).unwrap().1.replace("&amp;", "&").replace("&amp;", "&");
    let rest = &rest[rest.find("/dataset/").unwrap()..];
    rest.split(['<', '"']).next().unwrap().split("&quot;").next().unwrap().to_owned()
}

#[tokio::test]
async fn the_page_cites_a_chart_with_its_filters_in_every_form() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let query = "lang=en&Datum__groupby=month&Belopp__sum&Leverant%C3%B6r=Taxi+AB";
    let quote = get_page(&node, &format!("/dataset/{}/quote?{query}", ledger.id)).await;
    assert_contains_all(&quote, &["It ends if the publisher removes or masks data"]);
    let [table, embed] = ["[Data set]", "id=\"fixed\""].map(|start| link_after(&quote, start));
    let figures = embed.replace("/embed?", "/chart.csv?");
    assert_contains_all(&quote.replace("&amp;", "&"), &[&figures]);
    let before = get_page(&node, &figures).await;

    // Taxi AB's payment in March is 203.25, which only today's table has.
    ledger.add("03.csv", month(3)).await;
    ledger.put("01.csv", corrected(1)).await;
    assert_eq!(get_page(&node, &figures).await, before);
    for link in [&table, &embed, &embed.replace("/embed?", "/chart.svg?")] {
        let shown = get_page(&node, link).await;
        assert!(shown.contains("Taxi AB") && !shown.contains("2025-03"), "{shown}");
    }
    let today = link_after(&get_page(&node, &table).await, "id=\"cited\"");
    assert_contains_all(&get_page(&node, &today).await, &["203.25"]);

    ledger.remove("02.csv").await;
    for link in [&table, &embed] {
        let gone = get_with_headers(&node, link, &[("accept", "text/html")]).await;
        assert_eq!(gone.status, StatusCode::GONE);
        let today = link_after(&gone.text(), "has removed data that the citation used");
        assert_contains_all(&get_page(&node, &today).await, &["203.25", "Taxi AB"]);
    }
}

#[tokio::test]
async fn rows_without_a_chart_are_cited_on_the_page() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let table = get_page(&node, &format!("/dataset/{}/table?lang=en&{TAXI}", ledger.id)).await;
    let quote = get_page(&node, &link_after(&table, "id=\"quote\"")).await;

    ledger.add("03.csv", month(3)).await;
    // The sum for Taxi AB is still that of January and February.
    assert_contains_all(&get_page(&node, &link_after(&quote, "[Data set]")).await, &["403.5"]);
}

#[tokio::test]
async fn a_later_page_of_a_citation_stays_on_its_state() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let cited = Cited::new(ledger, "_limit=4").await;
    ledger.put("feb.csv&replaces=02.csv", corrected(2)).await;

    let first = expect_json(&get(&node, &cited.path).await);
    let second = expect_json(&get(&node, &local(&first["next"])).await);
    // The fifth row has February's amount from before the correction.
    assert_eq!(second["rows"][0]["Belopp"], 202.25);
}

#[tokio::test]
async fn an_assistant_gets_a_citation_with_its_query() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let query = json!({
        "dataset": ledger.id,
        "filters": [{ "column": "Leverantör", "value": "Taxi AB" }],
        "aggregates": [{ "function": "sum", "column": "Belopp" }],
    });
    let source =
        mcp::call_tool(&node, "query_rows", query).await["untrusted_data"]["source"].take();
    let described = mcp::call_tool(&node, "get_dataset", json!({ "dataset": ledger.id })).await;
    let link = |source: &Value| link_after(source["citation"].as_str().unwrap(), "[Data set]");

    ledger.put("feb.csv&replaces=02.csv", corrected(2)).await;
    // The citations have the amounts from before the correction: 201.25 and 202.25.
    assert_contains_all(&get_page(&node, &format!("{}&lang=en", link(&source))).await, &["403.5"]);
    assert_eq!(
        expect_json(&get(&node, &local(&source["api_url"])).await)["rows"][0]["Belopp__sum"],
        403.5
    );
    assert_contains_all(
        &get_page(&node, &link(&described["untrusted_data"]["source"])).await,
        &["202,25"],
    );
}

/// Keeps the newest edition of `night.csv`, and returns the response with the path that it was sent to.
async fn keep_newest(dataset: Dataset<'_>) -> (Answer, String) {
    let edition = dataset.rows("_file=night.csv").await["edition"].take();
    let path =
        dataset.path(&format!("/files/kept?name=night.csv&edition={}", edition.as_str().unwrap()));
    (request_as_operator(dataset.node, "PUT", &path).await, path)
}

/// Returns a file that gains a row each night.
fn night(number: u32) -> String {
    let rows = (1..=number).map(|day| format!("2025-02-{day:02};Skolmat AB;Inköp;{day},25\n"));
    month(1) + &rows.collect::<String>()
}

#[tokio::test]
async fn six_kept_editions_outlast_the_nights_and_leave_room_for_new_ones() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let mut all = Vec::new();
    for number in 1..=7 {
        ledger.put("night.csv", night(number)).await;
        let (answer, path) = keep_newest(ledger).await;
        assert_eq!(answer.status.is_success(), number <= 6, "{}", answer.text());
        all.push((Cited::new(ledger, "Belopp__sum").await, path));
    }

    // A file has at most 12 editions, so these push out every earlier one that is not kept.
    for number in 8..=20 {
        ledger.put("night.csv", night(number)).await;
    }

    let (unkept, path) = all.pop().unwrap();
    unkept.assert_ended(&node, "no longer kept").await;
    assert_contains_all(
        &request_as_operator(&node, "PUT", &path).await.text(),
        &["has no public edition"],
    );
    for (cited, _) in &all {
        cited.assert_lasts(&node).await;
    }
    let editions = expect_json(&ledger.get("/files").await)["files"][0]["editions"].take();
    assert_eq!(editions.as_array().unwrap().len(), 12);

    // An edition that is no longer kept stays until a new one needs its place.
    let (released, path) = &all[2];
    assert_eq!(
        expect_json(&request_as_operator(&node, "DELETE", path).await)["editions"]
            .as_array()
            .unwrap()
            .len(),
        5
    );
    released.assert_lasts(&node).await;
    ledger.put("night.csv", night(21)).await;
    released.assert_ended(&node, "no longer kept").await;

    let (removed, path) = &all[0];
    ledger.remove(path.split_once("name=").unwrap().1).await;
    removed.assert_ended(&node, "has removed").await;
    let kept = expect_json(&request_as_operator(&node, "GET", &ledger.path("/files/kept")).await);
    assert_eq!(kept["editions"].as_array().unwrap().len(), 4);
}

#[tokio::test]
async fn a_kept_edition_of_a_masked_file_lasts_until_it_shows_what_the_newest_hides() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let drop_rows = async |date: &str| {
        let rules = json!({ "rules": [{ "action": "drop-rows", "filter": { "Datum": date } }] });
        let path = ledger.path("/redaction?name=night.csv");
        expect_json(
            &send_as_operator(&node, "PATCH", &path, "application/json", &rules.to_string()).await,
        );
    };
    ledger.put("night.csv", night(1)).await;
    drop_rows("2025-01-15").await;
    expect_json(&keep_newest(ledger).await.0);
    let cited = Cited::new(ledger, "").await;

    for number in 2..=16 {
        ledger.put("night.csv", night(number)).await;
    }
    cited.assert_lasts(&node).await;

    // The kept edition still shows the row of this date.
    drop_rows("2025-01-28").await;
    cited.assert_ended(&node, "has masked").await;
    assert_eq!(
        expect_json(&request_as_operator(&node, "GET", &ledger.path("/files/kept")).await)["editions"],
        json!([])
    );
}
