//! People choose charts, and the table page has the figures that they would compute in a spreadsheet.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::file_distributions::publish_empty_dataset;
use super::fixture::{Node, empty_node};
use super::grouped_page::follow_link;
use super::requests::{assert_contains_all, expect_json, get_page, put_csv, text_between};
use super::{assert_contains, assert_lacks, get};

const SCHOOLS: &str = "Län;Skola;Kostnad;Elever;Andel\nNorr;Aby;1000;10;81,5\nNorr;Beby;5000;30;~100\n\
    Syd;Ceby;900;4;77,2\nSyd;Deby;700;7;90,1\nSyd;Eby;300;12;68,4\n";

/// A node with one dataset, which has one CSV file.
struct SharedCsv {
    node: Node,
    id: String,
}

impl SharedCsv {
    async fn new(content: &str) -> Self {
        let node = empty_node();
        let id = publish_empty_dataset(&node, "prov").await;
        put_csv(&node, &id, "prov.csv", content).await;
        Self { node, id }
    }

    /// Returns a page below the dataset's own page.
    async fn page(&self, subpath: &str) -> String {
        get_page(&self.node, &format!("/dataset/{}{subpath}", self.id)).await
    }

    async fn follow_link(&self, markup: &str, text: &str) -> String {
        follow_link(&self.node, markup, text).await
    }

    async fn query_api(&self, query: &str) -> Value {
        expect_json(&get(&self.node, &format!("/api/v1/datasets/{}/rows?{query}", self.id)).await)
    }
}

fn offered_charts(page: &str) -> &str {
    text_between(page, "class=\"offers\"", "</nav>")
}

fn chart_on(page: &str) -> &str {
    text_between(page, "<figure", "</figure>")
}

#[tokio::test]
async fn a_table_with_several_measures_is_charted_only_once_one_is_picked() {
    // The measures are Kostnad, Elever and Andel. The largest school has 30 pupils (Elever).
    let schools = SharedCsv::new(SCHOOLS).await;

    let table = schools.page("/table?lang=en").await;
    assert_lacks(&table, "<figure");
    assert_lacks(&schools.page("?lang=en").await, "<figure");
    assert_eq!(offered_charts(&table).matches("<svg").count(), 3);

    let picked = schools.follow_link(offered_charts(&table), "Elever by Skola").await;
    assert_contains_all(chart_on(&picked), &["Elever by Skola", ">30<"]);
    assert_lacks(&picked, "Automatic chart");
    assert_lacks(&picked, "class=\"offers\"");

    let headings = text_between(&picked, "<thead>", "</thead>");
    let sorted_by_cost = schools.follow_link(headings, "Kostnad").await;
    assert_contains(chart_on(&sorted_by_cost), "Kostnad by Skola");

    let mean_of_text = schools.page("/table?lang=en&_measure=Skola&_how=mean").await;
    assert_lacks(&mean_of_text, "<figure");
}

#[tokio::test]
async fn an_offer_with_a_selection_leads_to_the_same_selection() {
    let mut csv = "År;Ort;Kön;Andel\n".to_owned();
    for year in 2021..=2024 {
        for place_and_sex in ["Riket;k", "Riket;m", "Aby;k", "Aby;m"] {
            let arbitrary_share = place_and_sex.len() + year % 7;
            writeln!(csv, "{year};{place_and_sex};{arbitrary_share},5").unwrap();
        }
    }
    let shares = SharedCsv::new(&csv).await;
    let table = shares.page("/table?lang=en").await;

    let picked = shares.follow_link(offered_charts(&table), "Ort = Riket").await;

    assert_contains_all(
        &picked,
        &["Andel by År and Kön", "Selection: Ort = Riket.", ">8 rows</h2>"],
    );
}

#[tokio::test]
async fn an_embed_draws_the_first_offer_as_automatic_with_only_its_own_warnings() {
    // The first measure is Kostnad. Another one has the doubtful cell "~100".
    let schools = SharedCsv::new(SCHOOLS).await;

    for view in ["/embed?lang=en", "/chart.svg?lang=en"] {
        let figure = schools.page(view).await;

        assert_contains_all(&figure, &["Kostnad by Skola", "Automatic chart."]);
        assert_lacks(&figure, "~100");
    }
}

#[tokio::test]
async fn weeks_that_look_like_months_keep_their_labels_on_an_axis() {
    let weeks = (1..=10).map(|week| format!("2025-{week:02};{}\n", 17 + 3 * week));
    let counts = SharedCsv::new(&format!("Vecka;Antal\n{}", weeks.collect::<String>())).await;

    let embed = counts.page("/embed?lang=en").await;

    assert_contains_all(&embed, &["Antal by Vecka", "2025-10"]);
    assert_lacks(&embed, "Oct");
}

#[tokio::test]
async fn the_chart_follows_the_sorted_column() {
    // Ceby has the fewest pupils (Elever) and Beby the most. The county Syd has 23, and Norr 40.
    let schools = SharedCsv::new(SCHOOLS).await;
    let by_county = "L%C3%A4n__groupby&Kostnad__sum&Elever__sum&_sort=Elever__sum";

    for (query, first_lines) in [
        ("_sort=Elever", "Skola,Elever\r\nCeby,4\r\n"),
        ("_sort_desc=Elever", "Skola,Elever\r\nBeby,30\r\n"),
        (by_county, "Län,Sum of Elever\r\nSyd,23\r\n"),
    ] {
        let numbers = schools.page(&format!("/chart.csv?lang=en&{query}")).await;
        assert!(numbers.starts_with(first_lines), "{query}: {numbers}");
    }
}

#[tokio::test]
async fn a_total_is_shown_only_for_grouped_or_filtered_rows() {
    // Two schools in Norr cost 6,000 together, and three in Syd cost 1,900.
    let schools = SharedCsv::new(SCHOOLS).await;

    let grouped = schools.page("/table?lang=en&L%C3%A4n__groupby&Kostnad__sum").await;
    let filtered = schools.page("/table?lang=en&L%C3%A4n=Syd").await;
    let plain = schools.page("/table?lang=en").await;

    assert_contains(&grouped, "Total of 5 rows. Sum of Kostnad: <strong>7,900<");
    assert_contains(&filtered, "Kostnad: <strong>1,900</strong></span> in total for 3 rows");
    assert_lacks(&plain, "id=\"total\"");
}

#[tokio::test]
async fn the_form_divides_one_sum_by_another() {
    // Cost per pupil is 6,000 / 40 in Norr, 1,900 / 23 in Syd, and 7,900 / 63 in all.
    let schools = SharedCsv::new(SCHOOLS).await;
    let form = "_group=:L%C3%A4n&_calculate=sum&_of=Kostnad&_per=Elever";

    let submitted =
        get(&schools.node, &format!("/dataset/{}/table?lang=en&{form}", schools.id)).await;
    let result = get_page(&schools.node, submitted.header("location")).await;

    assert_contains(&result, "Kostnad per Elever by Län");
    assert_contains_all(&result, &[">150.00<", ">82.61<", "<strong>125.40<"]);

    let norr_in_api = schools.query_api("L%C3%A4n=Norr&Kostnad__per=Elever").await;
    assert_eq!(norr_in_api["rows"][0]["Kostnad__per"], 150.0);
}

#[tokio::test]
async fn a_second_column_orders_the_rows_that_are_tied() {
    // Syd has Ceby, Deby and Eby with 4, 7 and 12 pupils. Norr has Aby and Beby with 10 and 30.
    let schools = SharedCsv::new(SCHOOLS).await;
    let by_county = "/table?lang=en&_view=table&_sort_desc=L%C3%A4n";
    assert_contains(&schools.page(by_county).await, "name=\"_then_sort\"");

    let page = schools.page(&format!("{by_county}&_then_sort=Elever&_then_order=desc")).await;

    let rows = text_between(&page, "<tbody>", "</tbody>");
    let positions = ["Eby", "Deby", "Ceby", "Beby", "Aby"].map(|name| rows.find(name).unwrap());
    assert!(positions.is_sorted(), "{rows}");
    assert!(!page.contains("class=\"chosen\""), "a sort order is no filter");
}

#[tokio::test]
async fn rows_that_are_alike_only_where_they_are_masked_are_no_repeats() {
    let three_masked = "2025-01-07;***;Skola;500\n".repeat(3);
    let two_identical = "2025-01-09;Alfa AB;Vård;700\n".repeat(2);
    let csv = format!("Datum;Leverantör;Enhet;Belopp\n{three_masked}{two_identical}");
    let ledger = SharedCsv::new(&csv).await;

    let sum = ledger.query_api("Belopp__sum").await;

    // Only the second row of Alfa AB counts. The masked rows may have had different suppliers.
    assert_eq!(sum["basis"][0]["repeated"], 1);
}

#[tokio::test]
async fn a_yearly_average_warns_of_a_year_that_is_not_complete() {
    let mut csv = "Datum;Grader\n".to_owned();
    for (year, months) in [(2024, 1..=12), (2025, 1..=3)] {
        for month in months {
            for day in 1..=28 {
                writeln!(csv, "{year}-{month:02}-{day:02};{day},5").unwrap();
            }
        }
    }
    let temperatures = SharedCsv::new(&csv).await;

    let both_years = temperatures.query_api("Grader__avg&Datum__groupby=year").await;
    let only_2024 = temperatures.query_api("Grader__avg&Datum__groupby=year&Datum=2024").await;

    assert_eq!(both_years["warnings"][0]["code"], "partial-period");
    assert_eq!(only_2024["warnings"], json!([]));
}
