//! Citations: what they outlast, what ends them, and what they may cost.

use dela_core::combined::CombinedSettings;

use super::building::{Work, is_stored, restart_combiner, wait_until, work_done};
use super::*;
use crate::http::requests::get_with_headers;

const TAXI_SUM_QUERY: &str = "Leverant%C3%B6r=Taxi+AB&Belopp__sum";

/// Returns what Taxi AB is paid in the [`three_payments`] of these months.
fn paid_to_taxi(months: &[u32]) -> f64 {
    months.iter().map(|month| 200.25 + f64::from(*month)).sum()
}

/// Returns [`three_payments`] in which each amount is 0.50 higher.
fn corrected_payments(month: u32) -> String {
    three_payments(month).replace(",25\n", ",75\n")
}

/// A link with the rows that it gave.
struct Citation {
    path: String,
    rows: Value,
}

impl Dataset<'_> {
    async fn cite(self, query: &str) -> Citation {
        let mut result = self.query(query).await;
        Citation { path: path_of(&result["citation_url"]), rows: result["rows"].take() }
    }

    async fn cite_all_rows(self) -> Citation {
        self.cite("").await
    }

    /// Adds a redaction rule to a file or a table, which drops the rows with this value.
    async fn drop_rows(self, name: &str, column: &str, value: &str) {
        self.add_rule(name, json!({ "action": "drop-rows", "filter": { column: value } })).await;
    }
}

impl Citation {
    /// Returns the result.
    async fn assert_gives_same_rows(&self, node: &Node) -> Value {
        let result = get_json(node, &self.path).await;
        assert_eq!(result["rows"], self.rows, "{}", self.path);
        result
    }

    /// Asserts that the link is gone for this cause, and points to the latest version.
    async fn assert_is_gone_because(&self, node: &Node, cause: &str) {
        let answer = get(node, &self.path).await;
        assert_eq!(answer.status, StatusCode::GONE, "{}", answer.text());
        assert_contains_all(&answer.text(), &[cause]);

        let link = answer.header("link");
        assert_contains_all(link, &["rel=\"latest-version\""]);
        assert!(!link.contains("_edition"), "{link}");
    }
}

#[tokio::test]
async fn a_citation_outlasts_new_corrected_and_renamed_months() {
    let mut node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let of_two_months = ledger.cite(TAXI_SUM_QUERY).await;
    assert_eq!(of_two_months.rows, json!([{ "Belopp__sum": paid_to_taxi(&[JANUARY, FEBRUARY]) }]));

    ledger.upload_part("03.csv", three_payments(MARCH).replace("Konto", "Slag")).await;
    ledger.change_tables(json!({ "rename": { "Slag": "Konto" } })).await;
    of_two_months.assert_gives_same_rows(&node).await;
    let of_three_months = ledger.cite(TAXI_SUM_QUERY).await;

    // Each correction adds 0.50 to today's sum.
    ledger.upload("01.csv", corrected_payments(JANUARY)).await;
    ledger.upload("feb.csv&replaces=02.csv", corrected_payments(FEBRUARY)).await;
    let today = ledger.query(TAXI_SUM_QUERY).await;
    assert_eq!(today["rows"][0]["Belopp__sum"], paid_to_taxi(&[JANUARY, FEBRUARY, MARCH]) + 1.0);
    of_three_months.assert_gives_same_rows(&node).await;
    let cited_result = of_two_months.assert_gives_same_rows(&node).await;
    assert_eq!(path_of(&cited_result["citation_url"]), of_two_months.path);
    assert!(!warning_codes(&cited_result).contains(&"files-unconfirmed".to_owned()));

    ledger.remove_file("03.csv").await;
    restart_combiner(&mut node, CombinedSettings::default());
    of_two_months.assert_gives_same_rows(&node).await;
}

#[tokio::test]
async fn a_citation_of_a_lone_file_lasts_until_that_file_is_removed() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let citation = ledger.cite_all_rows().await;

    ledger.upload("jan.csv&replaces=01.csv", corrected_payments(JANUARY)).await;
    citation.assert_gives_same_rows(&node).await;

    ledger.upload("02.csv&part_of=jan.csv", three_payments(FEBRUARY)).await;
    assert_eq!(ledger.row_count().await, 2 * ROWS_PER_MONTH);
    citation.assert_gives_same_rows(&node).await;

    ledger.remove_file("jan.csv").await;
    citation.assert_is_gone_because(&node, "has removed").await;
}

#[tokio::test]
async fn a_citation_warns_that_it_chose_the_files_once_an_earlier_file_has_joined() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    ledger.upload("00.csv", three_payments(DECEMBER)).await;
    for (name, month) in [("01.csv", JANUARY), ("02.csv", FEBRUARY), ("03.csv", MARCH)] {
        ledger.upload_part(name, three_payments(month)).await;
    }
    let citation = ledger.cite("_file=year&Belopp__sum").await;

    ledger.change_tables(json!({ "add": ["00.csv"] })).await;

    let result = citation.assert_gives_same_rows(&node).await;
    assert_warns(&result, "files-unconfirmed", &["link names"]);
}

#[tokio::test]
async fn a_citation_warns_that_it_chose_the_files_once_they_are_separated() {
    for (change, warning_text) in [
        (json!({ "separate": ["01.csv"] }), "link names"),
        (json!({ "dissolve": true }), "has not stated"),
    ] {
        let node = empty_node();
        let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv", "03.csv"]).await;
        let citation = ledger.cite("_file=year&Belopp__sum").await;

        ledger.change_tables(change).await;

        let result = citation.assert_gives_same_rows(&node).await;
        assert_warns(&result, "files-unconfirmed", &[warning_text]);
    }
}

#[tokio::test]
async fn a_citation_that_filters_on_a_file_name_ends_when_the_file_is_renamed() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let citation = ledger.cite("source_file=02.csv&Belopp__sum").await;

    ledger.upload_part("03.csv", three_payments(MARCH)).await;
    citation.assert_gives_same_rows(&node).await;

    ledger.upload("feb.csv&replaces=02.csv", corrected_payments(FEBRUARY)).await;
    citation.assert_is_gone_because(&node, "files have changed").await;
}

#[tokio::test]
async fn removing_a_cited_edition_ends_the_citation_and_erases_its_rows() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    let secret = "Hemlig";
    let with_secret =
        ledger.upload_part("02.csv", three_payments(FEBRUARY).replace("Taxi", secret)).await;
    let citation = ledger.cite_all_rows().await;

    ledger.upload("02.csv", three_payments(FEBRUARY)).await;
    citation.assert_gives_same_rows(&node).await;
    assert!(is_stored(&node, secret));

    ledger.remove_edition("02.csv", &with_secret["edition"]["file"]).await;
    citation.assert_is_gone_because(&node, "has removed").await;
    wait_until(async || !is_stored(&node, secret)).await;
}

#[tokio::test]
async fn a_new_redaction_rule_ends_a_citation() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let of_table = ledger.cite_all_rows().await;
    let of_part = ledger.cite("_file=01.csv").await;

    ledger.drop_rows("year", "Leverantör", "Taxi AB").await;

    of_table.assert_is_gone_because(&node, "has masked").await;
    of_part.assert_is_gone_because(&node, "has masked").await;
}

#[tokio::test]
async fn a_corrected_type_ends_a_citation_but_a_description_does_not() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let of_table = ledger.cite(TAXI_SUM_QUERY).await;
    let of_part = ledger.cite("_file=01.csv").await;

    let mut described = ledger.schema_of("01.csv").await;
    described["fields"][0]["description"] = json!("Betalningsdag");
    ledger.set_schema_of("01.csv", &described).await;
    of_table.assert_gives_same_rows(&node).await;
    of_part.assert_gives_same_rows(&node).await;

    let mut retyped = ledger.schema_of("01.csv").await;
    retyped["fields"][0]["type"] = json!("string");
    ledger.set_schema_of("01.csv", &retyped).await;
    of_table.assert_is_gone_because(&node, "has corrected").await;
    of_part.assert_is_gone_because(&node, "has corrected").await;
}

#[tokio::test]
async fn a_link_with_only_an_edition_and_a_version_works_as_a_citation() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let result = ledger.query(TAXI_SUM_QUERY).await;
    let edition = result["edition"].as_str().unwrap();
    let version = result["version"].as_str().unwrap();
    let link = format!("/rows?{TAXI_SUM_QUERY}&_file=year&_edition={edition}&_version={version}");
    let citation = Citation { path: ledger.api_path(&link), rows: result["rows"].clone() };

    ledger.upload_part("03.csv", three_payments(MARCH)).await;
    ledger.upload("01.csv", corrected_payments(JANUARY)).await;
    citation.assert_gives_same_rows(&node).await;

    ledger.remove_file("02.csv").await;
    citation.assert_is_gone_because(&node, "no longer available").await;
}

async fn assert_a_made_up_hash_builds_nothing(node: &Node, citation: &Citation) {
    let work_before = work_done(node);

    // The link's hash follows its time. It is replaced wholly, and then in part.
    let hash = &citation.path.split_once("Z-").unwrap().1[..48];
    for made_up in [format!("{:048}", 0), format!("{hash:.16}{:032}", 0)] {
        let answer = get(node, &citation.path.replace(hash, &made_up)).await;
        assert_eq!(answer.status, StatusCode::GONE);
    }

    assert_eq!(work_done(node), work_before);
}

#[tokio::test]
async fn earlier_states_are_merged_once_from_stored_parts_and_only_eight_are_kept() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    let mut citations = Vec::new();
    for month in FEBRUARY..=DECEMBER {
        ledger.upload_part(&format!("{month:02}.csv"), three_payments(month)).await;
        citations.push(ledger.cite(TAXI_SUM_QUERY).await);
    }
    assert_a_made_up_hash_builds_nothing(&node, &citations[0]).await;
    let before = work_done(&node);

    for citation in &citations {
        citation.assert_gives_same_rows(&node).await;
        citation.assert_gives_same_rows(&node).await;
    }

    // Ten of the eleven citations are of earlier states, and one is of the current table.
    assert_eq!(
        work_done(&node),
        Work { files_read: before.files_read, merges: before.merges + 10 }
    );
    assert_eq!(node.app.combiner().figures().tables, 8 + 1);
}

/// Returns the path of the URL that follows `start` in some markup.
fn link_after(markup: &str, start: &str) -> String {
    let rest = markup.split_once(start).unwrap().1.replace("&amp;", "&").replace("&amp;", "&");
    let rest = &rest[rest.find("/dataset/").unwrap()..];
    rest.split(['<', '"']).next().unwrap().split("&quot;").next().unwrap().to_owned()
}

/// Returns the link in the text of a citation.
fn link_in_reference(text: &str) -> String {
    link_after(text, "[Data set]")
}

async fn assert_gone_page_links_to_current_taxi_payments(node: &Node, link: &str) {
    let gone = get_with_headers(node, link, &[("accept", "text/html")]).await;
    assert_eq!(gone.status, StatusCode::GONE);

    let current_link = link_after(&gone.text(), "has removed data that the citation used");
    let current_page = get_page(node, &current_link).await;
    assert_contains_all(&current_page, &[&paid_to_taxi(&[MARCH]).to_string(), "Taxi AB"]);
}

#[tokio::test]
async fn the_page_cites_a_chart_with_its_filters_in_every_form() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let quote_page = ledger.page(&format!("quote?Datum__groupby=month&{TAXI_SUM_QUERY}")).await;
    assert_contains_all(&quote_page, &["It ends if the publisher removes or masks data"]);
    let table_link = link_in_reference(&quote_page);
    let embed_link = link_after(&quote_page, "id=\"fixed\"");
    let image_link = embed_link.replace("/embed?", "/chart.svg?");
    let csv_link = embed_link.replace("/embed?", "/chart.csv?");
    assert_contains_all(&quote_page.replace("&amp;", "&"), &[&csv_link]);
    let csv_before = get_page(&node, &csv_link).await;

    ledger.upload_part("03.csv", three_payments(MARCH)).await;
    ledger.upload("01.csv", corrected_payments(JANUARY)).await;
    assert_eq!(get_page(&node, &csv_link).await, csv_before);
    for link in [&table_link, &embed_link, &image_link] {
        let cited_form = get_page(&node, link).await;
        assert_contains_all(&cited_form, &["Taxi AB"]);
        assert!(!cited_form.contains("2025-03"), "{cited_form}");
    }

    // The cited table links to the current one, also after the citation has ended.
    let current_link = link_after(&get_page(&node, &table_link).await, "id=\"cited\"");
    assert_contains_all(
        &get_page(&node, &current_link).await,
        &[&paid_to_taxi(&[MARCH]).to_string()],
    );
    ledger.remove_file("02.csv").await;
    assert_gone_page_links_to_current_taxi_payments(&node, &table_link).await;
    assert_gone_page_links_to_current_taxi_payments(&node, &embed_link).await;
}

#[tokio::test]
async fn a_result_without_a_chart_is_cited_on_the_page() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let table_page = ledger.page(&format!("table?{TAXI_SUM_QUERY}")).await;
    let quote_page = get_page(&node, &link_after(&table_page, "id=\"quote\"")).await;

    ledger.upload_part("03.csv", three_payments(MARCH)).await;

    let cited_page = get_page(&node, &link_in_reference(&quote_page)).await;
    assert_contains_all(&cited_page, &[&paid_to_taxi(&[JANUARY, FEBRUARY]).to_string()]);
}

#[tokio::test]
async fn a_later_page_of_a_citation_stays_on_its_state() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let citation = ledger.cite("_limit=4").await;
    ledger.upload("feb.csv&replaces=02.csv", corrected_payments(FEBRUARY)).await;

    let first_page = get_json(&node, &citation.path).await;
    let second_page = get_json(&node, &path_of(&first_page["next"])).await;

    // The fifth row is February's payment to Taxi AB, from before the correction.
    assert_eq!(second_page["rows"][0]["Belopp"], paid_to_taxi(&[FEBRUARY]));
}

/// Calls an MCP tool, and returns the source that its result names.
async fn source_from_tool(node: &Node, tool: &str, arguments: Value) -> Value {
    mcp::call_tool(node, tool, arguments).await["untrusted_data"]["source"].take()
}

#[tokio::test]
async fn an_assistants_citations_outlast_a_correction() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let taxi_sum = json!({
        "dataset": ledger.id,
        "filters": [{ "column": "Leverantör", "value": "Taxi AB" }],
        "aggregates": [{ "function": "sum", "column": "Belopp" }],
    });
    let of_sum = source_from_tool(&node, "query_rows", taxi_sum).await;
    let of_dataset = source_from_tool(&node, "get_dataset", json!({ "dataset": ledger.id })).await;

    ledger.upload("feb.csv&replaces=02.csv", corrected_payments(FEBRUARY)).await;

    let original_sum = paid_to_taxi(&[JANUARY, FEBRUARY]);
    let sum_link = link_in_reference(of_sum["citation"].as_str().unwrap());
    let sum_page = get_page(&node, &format!("{sum_link}&lang=en")).await;
    assert_contains_all(&sum_page, &[&original_sum.to_string()]);
    let sum_in_api = get_json(&node, &path_of(&of_sum["api_url"])).await;
    assert_eq!(sum_in_api["rows"][0]["Belopp__sum"], original_sum);

    let original_amount_in_february = "202,25";
    let dataset_link = link_in_reference(of_dataset["citation"].as_str().unwrap());
    assert_contains_all(&get_page(&node, &dataset_link).await, &[original_amount_in_february]);
}

/// An edition of `night.csv`, with a citation of its sum.
struct NightlyEdition {
    hash: Value,
    citation: Citation,
}

impl Dataset<'_> {
    /// Uploads the edition of `night.csv` for each of these nights. The file has January's
    /// [`three_payments`], and gains a row each night.
    async fn upload_nights(self, nights: std::ops::RangeInclusive<u32>) {
        for night in nights {
            let rows =
                (1..=night).map(|day| format!("2025-02-{day:02};Skolmat AB;Inköp;{day},25\n"));
            self.upload("night.csv", three_payments(JANUARY) + &rows.collect::<String>()).await;
        }
    }

    async fn upload_night(self, night: u32) {
        self.upload_nights(night..=night).await;
    }

    async fn newest_edition(self) -> Value {
        self.query("_file=night.csv").await["edition"].take()
    }

    async fn upload_and_cite_night(self, night: u32) -> NightlyEdition {
        self.upload_night(night).await;
        NightlyEdition {
            hash: self.newest_edition().await,
            citation: self.cite("Belopp__sum").await,
        }
    }

    fn kept_path(self, edition: &Value) -> String {
        self.api_path(&format!("/files/kept?name=night.csv&edition={}", edition.as_str().unwrap()))
    }

    async fn try_keep(self, edition: &Value) -> Answer {
        request_as_operator(self.node, "PUT", &self.kept_path(edition)).await
    }

    /// Stops keeping an edition, and returns the number of those that are still kept.
    async fn stop_keeping(self, edition: &Value) -> usize {
        let kept =
            expect_json(&request_as_operator(self.node, "DELETE", &self.kept_path(edition)).await);
        kept["editions"].as_array().unwrap().len()
    }

    async fn kept_edition_count(self) -> usize {
        let kept = expect_json(
            &request_as_operator(self.node, "GET", &self.api_path("/files/kept")).await,
        );
        kept["editions"].as_array().unwrap().len()
    }

    async fn edition_count(self) -> usize {
        self.get_json("/files").await["files"][0]["editions"].as_array().unwrap().len()
    }
}

#[tokio::test]
async fn up_to_six_kept_editions_outlast_later_ones() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let mut kept = Vec::new();
    for night in 1..=6 {
        let edition = ledger.upload_and_cite_night(night).await;
        expect_json(&ledger.try_keep(&edition.hash).await);
        kept.push(edition);
    }
    let seventh = ledger.upload_and_cite_night(7).await;
    let over_the_limit = ledger.try_keep(&seventh.hash).await;
    assert!(!over_the_limit.status.is_success());

    // A file has at most 12 editions, so these push out every earlier one that is not kept.
    ledger.upload_nights(8..=20).await;
    assert_eq!(ledger.edition_count().await, 12);
    for edition in &kept {
        edition.citation.assert_gives_same_rows(&node).await;
    }
    seventh.citation.assert_is_gone_because(&node, "no longer kept").await;
    let too_late = ledger.try_keep(&seventh.hash).await;
    assert_contains_all(&too_late.text(), &["has no public edition"]);

    // An edition that is no longer kept stays until a new one needs its place.
    let still_kept = ledger.stop_keeping(&kept[2].hash).await;
    assert_eq!(still_kept, 5);
    kept[2].citation.assert_gives_same_rows(&node).await;
    ledger.upload_night(21).await;
    kept[2].citation.assert_is_gone_because(&node, "no longer kept").await;

    ledger.remove_edition("night.csv", &kept[0].hash).await;
    kept[0].citation.assert_is_gone_because(&node, "has removed").await;
    assert_eq!(ledger.kept_edition_count().await, 4);
}

#[tokio::test]
async fn a_kept_edition_of_a_masked_file_lasts_until_it_shows_what_the_newest_hides() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    ledger.upload_night(1).await;
    ledger.drop_rows("night.csv", "Datum", "2025-01-15").await;
    expect_json(&ledger.try_keep(&ledger.newest_edition().await).await);
    let citation = ledger.cite_all_rows().await;

    ledger.upload_nights(2..=16).await;
    citation.assert_gives_same_rows(&node).await;

    let date_in_kept_edition = "2025-01-28";
    ledger.drop_rows("night.csv", "Datum", date_in_kept_edition).await;
    citation.assert_is_gone_because(&node, "has masked").await;
    assert_eq!(ledger.kept_edition_count().await, 0);
}
