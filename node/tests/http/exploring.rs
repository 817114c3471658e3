//! The answer above filtered rows, the links from bars and cells to rows, and the cross-table.

use axum::http::StatusCode;

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::get;
use super::grouped_page::{cells, link};
use super::requests::{assert_contains_all, get_page, get_with_headers, text_between};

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
fn text(markup: &str) -> String {
    let texts = markup.split('<').filter_map(|part| Some(part.split_once('>')?.1));
    texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join("|").replace('\u{a0}', " ")
}

/// Returns the sentence with the total, which stands above the rows.
fn answer(page: &str) -> String {
    text(text_between(page, "id=\"total\"", "</p>")).replace('|', "")
}

#[tokio::test]
async fn filtered_rows_open_with_their_total_and_the_columns_that_matter() {
    let (node, dataset) = node_with_ledger().await;
    let shown = get_page(&node, &format!("{dataset}/table?lang=sv&Enhet=Skola")).await;
    assert!(answer(&shown).starts_with("Belopp: 1 110,75 totalt på 3 rader, 2025-01"), "{shown}");
    assert!(shown.find("id=\"total\"") < shown.find("id=\"rows\""));

    let first_row = text_between(text_between(&shown, "<tbody>", "</tbody>"), "<tr>", "</tr>");
    // The classes `tablet` and `laptop` mark the cells that need a wider screen.
    let on_phone =
        first_row.split("<td").filter(|it| !it.contains("tablet") && !it.contains("laptop"));
    assert_eq!(text(&on_phone.collect::<Vec<_>>().join("<td")), "Alfa AB|2025-01-10|100,50");

    let wide = get_page(&node, &link(&shown, "Visa alla kolumner")).await;
    assert_eq!(cells(&wide)[0], "1|4010|Mat|P1|O1|M1|A1|Skola|Alfa AB|2025-01-10|100,50");
}

#[tokio::test]
async fn an_opened_row_has_all_values_and_filters_by_each() {
    let (node, dataset) = node_with_ledger().await;
    // `_open` counts rows from zero.
    let opened = get_page(&node, &format!("{dataset}/table?lang=en&_open=2")).await;
    assert_contains_all(
        &text(text_between(&opened, "<dl class=\"record\"", "</dl>")),
        &["Id|3|", "Projekt|P3|"],
    );

    let only = get_page(&node, &link(&opened, "Show only<span class=\"hidden\"> Kontotext")).await;
    assert!(answer(&only).starts_with("Belopp: 1,110.75 in total for 3 rows"));
    let others =
        get_page(&node, &link(&opened, "Leave out<span class=\"hidden\"> Kontotext")).await;
    assert!(answer(&others).starts_with("Belopp: 150.00 in total for 2 rows"));
    assert!(!others.contains("class=\"record\""));
}

#[tokio::test]
async fn a_bar_leads_to_its_rows_and_can_be_left_out() {
    let (node, dataset) = node_with_ledger().await;
    for chart in ["_along=Enhet&_measure=Belopp__sum", "Enhet__groupby&Belopp__sum"] {
        let shown = get_page(&node, &format!("{dataset}/table?lang=en&{chart}")).await;
        let bars = text_between(&shown, "<table class=\"bars", "</table>");
        let rows = get_page(&node, &link(bars, "Skola</a>")).await;
        assert!(answer(&rows).starts_with("Belopp: 1,110.75 in total for 3 rows"), "{chart}");

        let others = get_page(&node, &link(bars, "Leave out Skola")).await;
        assert_contains_all(&others, &["Enhet ≠ Skola", "2 rows</h2>"]);
    }
}

#[tokio::test]
async fn groups_can_ignore_letter_case() {
    let (node, dataset) = node_with_ledger().await;
    let form = "_group=%3ALeverant%C3%B6r&_calculate=sum&_of=Belopp&_any_case=on";
    let sent = get(&node, &format!("{dataset}/table?lang=en&{form}")).await;
    let shown = get_page(&node, sent.header("location")).await;
    let groups: Vec<_> = cells(&shown).iter().map(|row| row.to_lowercase()).collect();
    assert_eq!(groups, ["beta ab|1,000.25|1", "alfa ab|260.50|4"]);

    let rows =
        get_page(&node, &link(text_between(&shown, "id=\"rows\"", "</table>"), "Show the rows:"))
            .await;
    assert!(answer(&rows).starts_with("Belopp: 260.50 in total for 4 rows"));
    assert_contains_all(&rows, &["(any letter case)"]);
}

#[tokio::test]
async fn two_groupings_give_a_cross_table_with_totals() {
    let (node, dataset) = node_with_ledger().await;
    let query = format!("lang=sv&{BY_UNIT_AND_MONTH}&Belopp__sum");
    for url in [format!("{dataset}/table?{query}"), format!("{dataset}/embed?{query}&_view=cross")]
    {
        assert_eq!(
            text(text_between(
                text_between(&get_page(&node, &url).await, "chart cross", "</figure>"),
                "<table",
                "</table>"
            )),
            "Enhet|Totalt|2025-01|2025-02|\
             Skola|1 110,75|100,50|1 010,25|Vård|150,00|200,00|−50,00|Totalt|1 260,75|300,50|960,25"
        );
    }

    let shown = get_page(&node, &format!("{dataset}/table?{query}")).await;
    assert_eq!(
        get(&node, &link(&shown, "Korstabellen (CSV")).await.text(),
        "\u{feff}Enhet;Totalt;2025-01;2025-02\r\nSkola;1110,75;100,50;1010,25\r\n\
         Vård;150,00;200,00;-50,00\r\nTotalt;1260,75;300,50;960,25\r\n"
    );
    let picture = get(&node, &format!("{dataset}/chart.png?{query}&_view=cross")).await;
    assert_eq!(picture.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn the_totals_of_averages_are_averages_of_the_rows() {
    let (node, dataset) = node_with_ledger().await;
    let url = format!("{dataset}/table?lang=en&{BY_UNIT_AND_MONTH}&Belopp__avg");
    let table = text(text_between(&get_page(&node, &url).await, "chart cross", "</figure>"));
    assert_contains_all(&table, &["Skola|370.25|100.50|505.1", "All|252.15|150.25|320.08"]);
}

#[tokio::test]
async fn an_embed_has_its_authors_title_only_inside_a_frame() {
    let (node, dataset) = node_with_ledger().await;
    let query = "lang=sv&Enhet__groupby&Belopp__sum&_title=Kostnad+%3Cper+enhet%3E";
    let embed = format!("{dataset}/embed?{query}");
    for (destination, has_title) in [("iframe", true), ("document", false), ("iframe", true)] {
        let shown =
            get_with_headers(&node, &embed, &[("sec-fetch-dest", destination)]).await.text();
        assert_eq!(shown.contains("<h1>Kostnad &lt;per enhet&gt;</h1>"), has_title);
        assert_contains_all(&shown, &["Perioder som ingår: 2025-01"]);
    }

    let codes = get_page(&node, &format!("{dataset}/quote?{query}")).await;
    assert_contains_all(
        text_between(&codes, "id=\"latest\"", "</textarea>"),
        &["_title=Kostnad", "script"],
    );
}

#[tokio::test]
async fn the_answer_is_what_was_paid_unless_a_bar_measured_something_else() {
    let node = empty_node();
    for (name, amounts, expected) in [
        ("brutto", "Gross;VAT;Net", "Gross: 375; Net: 300 in total"),
        ("totalt", "Totalt;Momsbelopp;Netto", "Totalt: 375; Netto: 300 in total"),
    ] {
        let ledger = format!(
            "Supplier;Date;{amounts}\nAlfa;2025-01-10;125;25;100\nAlfa;2025-01-11;250;50;200\n\
             Beta;2025-01-12;50;10;40\n"
        );
        let id = publish_empty_dataset(&node, name).await;
        upload_file(&node, &id, "reskontra.csv", "text/csv", &ledger).await;
        let table = format!("/dataset/{id}/table?lang=en");
        assert_contains_all(
            &answer(&get_page(&node, &format!("{table}&Supplier=Alfa")).await),
            &[expected],
        );

        let tax = amounts.split(';').nth(1).unwrap();
        let bars = get_page(&node, &format!("{table}&Supplier__groupby&{tax}__sum")).await;
        let link = link(text_between(&bars, "<table class=\"bars", "</table>"), "Alfa</a>");
        assert_contains_all(
            &answer(&get_page(&node, &link).await),
            &[&format!("{tax}: 75 in total")],
        );
    }
}

#[tokio::test]
async fn a_total_tells_of_the_same_name_in_other_letter_case() {
    let (node, dataset) = node_with_ledger().await;
    let shown = get_page(&node, &format!("{dataset}/table?lang=en&Leverant%C3%B6r=Alfa+AB")).await;
    // The ledger has one row for "ALFA AB", of 200.
    assert_contains_all(
        &shown,
        &["in other letter case, in 1 row. With them, the sum is <strong>260.50<"],
    );
    let all = get_page(&node, &link(&shown, "Include them")).await;
    assert!(answer(&all).starts_with("Belopp: 260.50 in total for 4 rows"));
    assert!(!all.contains("id=\"spellings\""));
}
