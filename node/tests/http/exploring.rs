//! The answer above filtered rows, the links from bars and cells to rows, and the cross-table.

use axum::http::StatusCode;

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::grouped_page::{cells, follow_link};
use super::requests::{assert_contains_all, get_page, get_with_headers, put_csv, text_between};
use super::{assert_contains, assert_lacks, get};

const LEDGER: &str = "Id;Konto;Kontotext;Projekt;Objekt;Motpart;Ansvar;Enhet;Leverantör;Datum;Belopp\n\
    1;4010;Mat;P1;O1;M1;A1;Skola;Alfa AB;2025-01-10;100,5\n\
    2;4020;Hyra;P2;O2;M2;A2;Vård;ALFA AB;2025-01-20;200\n\
    3;4010;Mat;P3;O3;M3;A3;Skola;Beta AB;2025-02-01;1000,25\n\
    4;4030;El;P4;O4;M4;A4;Vård;Alfa AB;2025-02-15;-50\n\
    5;4010;Mat;P5;O5;M5;A5;Skola;Alfa AB;2025-02-20;10\n";

const BY_UNIT_AND_MONTH: &str = "Enhet__groupby&Datum__groupby=month";

/// Starts a node that shares [`LEDGER`], and returns it with the path of the dataset.
async fn node_with_ledger() -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    upload_file(&node, &id, "reskontra.csv", "text/csv", LEDGER).await;
    (node, format!("/dataset/{id}"))
}

/// Returns the text of some markup, with a bar between its elements.
fn visible_text(markup: &str) -> String {
    let texts = markup.split('<').filter_map(|part| Some(part.split_once('>')?.1));
    texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("|").replace('\u{a0}', " ")
}

/// Returns the sentence with the total, which stands above the rows.
fn total_sentence(page: &str) -> String {
    visible_text(text_between(page, "id=\"total\"", "</p>")).replace('|', "")
}

#[tokio::test]
async fn filtered_rows_open_with_their_total_and_the_columns_that_matter() {
    // Skola has three rows, of 100.50, 1,000.25 and 10.
    let (node, dataset) = node_with_ledger().await;

    let page = get_page(&node, &format!("{dataset}/table?lang=sv&Enhet=Skola")).await;

    assert_total_starts_with(&page, "Belopp: 1 110,75 totalt på 3 rader, 2025-01");
    assert!(page.find("id=\"total\"") < page.find("id=\"rows\""), "the total is above the rows");
    assert_eq!(first_row_on_a_phone(&page), "Alfa AB|2025-01-10|100,50");

    let all_columns = follow_link(&node, &page, "Visa alla kolumner").await;
    assert_eq!(cells(&all_columns)[0], "1|4010|Mat|P1|O1|M1|A1|Skola|Alfa AB|2025-01-10|100,50");
}

fn first_row_on_a_phone(page: &str) -> String {
    let row = text_between(text_between(page, "<tbody>", "</tbody>"), "<tr>", "</tr>");
    // The classes `tablet` and `laptop` mark the cells that need a wider screen.
    let cells =
        row.split("<td").filter(|cell| !cell.contains("tablet") && !cell.contains("laptop"));
    visible_text(&cells.collect::<Vec<_>>().join("<td"))
}

#[track_caller]
fn assert_total_starts_with(page: &str, expected: &str) {
    let total = total_sentence(page);
    assert!(total.starts_with(expected), "{total}");
}

fn bar_chart(page: &str) -> &str {
    text_between(page, "<table class=\"bars", "</table>")
}

fn cross_table_text(page: &str) -> String {
    let figure = text_between(page, "chart cross", "</figure>");
    visible_text(text_between(figure, "<table", "</table>"))
}

#[tokio::test]
async fn an_opened_row_has_all_values_and_filters_by_each() {
    // The third row has Kontotext "Mat". Such rows total 1,110.75, and the two others 150.
    let (node, dataset) = node_with_ledger().await;

    let third_row = get_page(&node, &format!("{dataset}/table?lang=en&_open=2")).await;
    let values = visible_text(text_between(&third_row, "<dl class=\"record\"", "</dl>"));
    assert_contains_all(&values, &["Id|3|", "Projekt|P3|"]);

    let alike = follow_link(&node, &third_row, "Show only<span class=\"hidden\"> Kontotext").await;
    assert_total_starts_with(&alike, "Belopp: 1,110.75 in total for 3 rows");

    let others = follow_link(&node, &third_row, "Leave out<span class=\"hidden\"> Kontotext").await;
    assert_total_starts_with(&others, "Belopp: 150.00 in total for 2 rows");
    assert_lacks(&others, "class=\"record\"");
}

#[tokio::test]
async fn a_bar_leads_to_its_rows_and_can_be_left_out() {
    // Of the five rows, Skola has three that total 1,110.75.
    let (node, dataset) = node_with_ledger().await;

    for sums_by_unit in ["_along=Enhet&_measure=Belopp__sum", "Enhet__groupby&Belopp__sum"] {
        let page = get_page(&node, &format!("{dataset}/table?lang=en&{sums_by_unit}")).await;

        let rows_of_bar = follow_link(&node, bar_chart(&page), "Skola</a>").await;
        assert_total_starts_with(&rows_of_bar, "Belopp: 1,110.75 in total for 3 rows");

        let other_rows = follow_link(&node, bar_chart(&page), "Leave out Skola").await;
        assert_contains_all(&other_rows, &["Enhet ≠ Skola", "2 rows</h2>"]);
    }
}

#[tokio::test]
async fn groups_can_ignore_letter_case() {
    // "Alfa AB" has three rows that total 60.50, and "ALFA AB" has one of 200.
    let (node, dataset) = node_with_ledger().await;
    let form = "_group=%3ALeverant%C3%B6r&_calculate=sum&_of=Belopp&_any_case=on";

    let submitted = get(&node, &format!("{dataset}/table?lang=en&{form}")).await;
    let page = get_page(&node, submitted.header("location")).await;

    let groups: Vec<_> = cells(&page).iter().map(|row| row.to_lowercase()).collect();
    assert_eq!(groups, ["beta ab|1,000.25|1", "alfa ab|260.50|4"]);

    let table = text_between(&page, "id=\"rows\"", "</table>");
    let rows_of_last_group = follow_link(&node, table, "Show the rows:").await;
    assert_total_starts_with(&rows_of_last_group, "Belopp: 260.50 in total for 4 rows");
    assert_contains(&rows_of_last_group, "(any letter case)");
}

#[tokio::test]
async fn two_groupings_give_a_cross_table_with_totals() {
    let (node, dataset) = node_with_ledger().await;
    let query = format!("lang=sv&{BY_UNIT_AND_MONTH}&Belopp__sum");
    let expected = "Enhet|Totalt|2025-01|2025-02|\
                    Skola|1 110,75|100,50|1 010,25|\
                    Vård|150,00|200,00|−50,00|\
                    Totalt|1 260,75|300,50|960,25";

    let page = get_page(&node, &format!("{dataset}/table?{query}")).await;
    let embed = get_page(&node, &format!("{dataset}/embed?{query}&_view=cross")).await;
    assert_eq!(cross_table_text(&page), expected);
    assert_eq!(cross_table_text(&embed), expected);

    assert_eq!(
        follow_link(&node, &page, "Korstabellen (CSV").await,
        "\u{feff}Enhet;Totalt;2025-01;2025-02\r\n\
         Skola;1110,75;100,50;1010,25\r\n\
         Vård;150,00;200,00;-50,00\r\n\
         Totalt;1260,75;300,50;960,25\r\n"
    );

    let picture = get(&node, &format!("{dataset}/chart.png?{query}&_view=cross")).await;
    assert_eq!(picture.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn the_totals_of_averages_are_averages_of_the_rows() {
    let (node, dataset) = node_with_ledger().await;

    let page =
        get_page(&node, &format!("{dataset}/table?lang=en&{BY_UNIT_AND_MONTH}&Belopp__avg")).await;

    let table = cross_table_text(&page);
    assert_contains_all(&table, &["Skola|370.25|100.50|505.1", "All|252.15|150.25|320.08"]);
}

#[tokio::test]
async fn an_embed_has_its_authors_title_only_inside_a_frame() {
    let (node, dataset) = node_with_ledger().await;
    let query = "lang=sv&Enhet__groupby&Belopp__sum&_title=Kostnad+%3Cper+enhet%3E";
    let embed = format!("{dataset}/embed?{query}");

    // The last request shows that the cache keeps the two forms apart.
    for (destination, has_title) in [("iframe", true), ("document", false), ("iframe", true)] {
        let page = get_with_headers(&node, &embed, &[("sec-fetch-dest", destination)]).await.text();
        assert_eq!(page.contains("<h1>Kostnad &lt;per enhet&gt;</h1>"), has_title);
        assert_contains(&page, "Perioder som ingår: 2025-01");
    }

    let quote_page = get_page(&node, &format!("{dataset}/quote?{query}")).await;
    let embed_code = text_between(&quote_page, "id=\"latest\"", "</textarea>");
    assert_contains_all(embed_code, &["_title=Kostnad", "script"]);
}

#[tokio::test]
async fn the_total_leaves_out_the_tax_unless_a_bar_measured_it() {
    let node = empty_node();

    for (gross, tax, net) in [("Gross", "VAT", "Net"), ("Totalt", "Momsbelopp", "Netto")] {
        let ledger = format!(
            "Supplier;Date;{gross};{tax};{net}\n\
             Alfa;2025-01-10;125;25;100\n\
             Alfa;2025-01-11;250;50;200\n\
             Beta;2025-01-12;50;10;40\n"
        );
        let id = publish_empty_dataset(&node, gross).await;
        put_csv(&node, &id, "reskontra.csv", &ledger).await;
        let table = format!("/dataset/{id}/table?lang=en");

        let filtered = get_page(&node, &format!("{table}&Supplier=Alfa")).await;
        assert_contains(&total_sentence(&filtered), &format!("{gross}: 375; {net}: 300 in total"));

        let tax_by_supplier =
            get_page(&node, &format!("{table}&Supplier__groupby&{tax}__sum")).await;
        let rows_of_bar = follow_link(&node, bar_chart(&tax_by_supplier), "Alfa</a>").await;
        assert_contains(&total_sentence(&rows_of_bar), &format!("{tax}: 75 in total"));
    }
}

#[tokio::test]
async fn a_total_mentions_the_same_name_in_other_letter_case() {
    // "Alfa AB" has three rows that total 60.50, and "ALFA AB" has one of 200.
    let (node, dataset) = node_with_ledger().await;

    let exact = get_page(&node, &format!("{dataset}/table?lang=en&Leverant%C3%B6r=Alfa+AB")).await;
    assert_contains(
        &exact,
        "in other letter case, in 1 row. With them, the sum is <strong>260.50<",
    );

    let any_case = follow_link(&node, &exact, "Include them").await;
    assert_total_starts_with(&any_case, "Belopp: 260.50 in total for 4 rows");
    assert_lacks(&any_case, "id=\"spellings\"");
}
