//! The table page: its heading, downloads, search field, order, columns and number notation.

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::requests::{
    address_of, assert_contains, assert_contains_all, assert_in_order, assert_lacks, get_page,
    text_between, url_encode,
};

const RATES: &str = "Ort,SNI-kod,År,Tal,Belopp,Version\n\
    Åby,62.010,2022,22.3,\"1,250\",v1.5\n\
    Åby,47.111,2023,1.250,\"12,000.5\",v2.5\n\
    Berga,62.010,2024,<0.5,7,v3.5\n\
    Berga,47.111,2021,21.9,8,\"21,9\"\n";

/// Starts a node whose dataset `prover` has this table as `tal.csv`, and returns it with the path
/// of the dataset's page.
async fn node_with_table(table: &str) -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    upload_file(&node, &id, "tal.csv", "text/csv", table).await;
    (node, format!("/dataset/{id}"))
}

/// Asserts that a page has a table cell with each of these texts.
#[track_caller]
fn assert_has_cells(page: &str, cells: &[&str]) {
    for cell in cells {
        assert_contains(page, &format!(">{cell}</td>"));
    }
}

#[tokio::test]
async fn only_the_numbers_on_swedish_pages_get_decimal_commas() {
    let table = "Ort,SNI-kod,År,Tal,Belopp,Version\n\
                 Åby,62.010,2022,22.3,\"1,250\",v1.5\n\
                 Åby,47.111,2023,1.250,\"12,000.5\",v2.5\n\
                 Berga,62.010,2024,<0.5,7,v3.5\n\
                 Berga,47.111,2021,21.9,8,\"21,9\"\n";
    let (node, dataset) = node_with_table(table).await;

    for path in [dataset.clone(), format!("{dataset}/table")] {
        let swedish = get_page(&node, &format!("{path}?lang=sv")).await;
        assert_has_cells(&swedish, &["22,300", "1,250", "1\u{a0}250,0", "12\u{a0}000,5"]);
        // A code, a year, a version and an irregular value stay as they are.
        assert_has_cells(&swedish, &["62.010", "2022", "v1.5"]);
        assert_contains(&swedish, "&lt;0.5");

        let english = get_page(&node, &format!("{path}?lang=en")).await;
        assert_has_cells(&english, &["22.300", "12,000.5"]);
    }

    assert_eq!(get_page(&node, &format!("{dataset}/file/tal.csv?lang=sv")).await, table);
    let api = dataset.replace("/dataset/", "/api/v1/datasets/");
    let csv = get_page(&node, &format!("{api}/rows?_format=csv")).await;
    assert_contains(&csv, "Åby,62.010,2022,22.3,1250,v1.5");
}

#[tokio::test]
async fn a_swedish_page_accepts_decimal_commas_and_converts_them_in_its_download_links() {
    // The column Tal has 22.3, 1.250, <0.5 and 21.9. One cell in Version is the text "21,9".
    let (node, dataset) = node_with_table(RATES).await;

    for (query, row_count, query_of_download) in [
        ("_search=22%2C3", "1 rad<", "_search=22.3"),
        ("_search=22.3", "1 rad<", "_search=22.3"),
        // A comma that matches the text of a cell stays.
        ("_search=21%2C9", "1 rad<", "_search=21%2C9"),
        ("Tal__greater=1%2C250", "3 rader<", "Tal__greater=1.250"),
    ] {
        let page = get_page(&node, &format!("{dataset}/table?lang=sv&{query}")).await;
        assert_contains(&page, &format!("aria-live=\"polite\">{row_count}"));
        assert_contains(&page, &format!("&amp;{query_of_download}&amp;_complete=true\""));
    }
}

#[tokio::test]
async fn the_search_form_repeats_the_query_except_its_offset() {
    // One of Berga's rows has a number above 2.
    let (node, dataset) = node_with_table(RATES).await;

    let query = "lang=en&_search=berga&Tal__greater=2&_sort=Ort&_after=0";
    let page = get_page(&node, &format!("{dataset}/table?{query}")).await;
    assert_contains(&page, ">1 row</h2>");
    let form = text_between(&page, "role=\"search\"", "</form>");
    for (name, value) in [("_search", "berga"), ("Tal__greater", "2"), ("_sort", "Ort")] {
        let field = format!("name=\"{name}\" value=\"{value}\"");
        assert_eq!(form.matches(&field).count(), 1, "{form}");
    }
    assert_lacks(form, "_after");

    let markup = url_encode("\"<b>");
    let without_hits = get_page(&node, &format!("{dataset}/table?lang=en&_search={markup}")).await;
    assert_contains(&without_hits, "Try fewer or shorter words");
    assert_contains(&without_hits, "name=\"_search\" value=\"&quot;&lt;b&gt;\"");
}

#[tokio::test]
async fn the_page_offers_to_show_the_latest_rows_first() {
    // The dataset "prover" has the file tal.csv, with the years 2021 to 2024 in the column År.
    let (node, dataset) = node_with_table(RATES).await;
    let offer = "Visa de senaste raderna först";
    let file = address_of("tal.csv");
    let latest_first =
        format!("{dataset}/table?lang=sv&_file={file}&_sort_desc={}", url_encode("År"));

    let by_place = get_page(&node, &format!("{dataset}/table?lang=sv&_sort=Ort")).await;
    assert_contains(&by_place, ">prover</h1>");
    let escaped_link = latest_first.replace('&', "&amp;");
    assert_contains(&by_place, &format!("{escaped_link}#rows\">{offer}"));

    let by_year = get_page(&node, &latest_first).await;
    assert_in_order(&by_year, [">2024</td>", ">2021</td>"]);
    assert_lacks(&by_year, offer);
}

/// Checks that the tools beside the table read codes as text, and offer a download.
#[track_caller]
fn assert_offers_code_example_and_download(page: &str) {
    assert_contains(page, "dtype={&quot;Kommunkod&quot;: str");
    let (_, toolbar) = page.split_once("class=\"toolbar\"").unwrap();
    assert!(
        toolbar.contains("download=\"tal.csv\"") || toolbar.contains("/rows.xlsx?"),
        "{toolbar}"
    );
}

async fn assert_search_finds_one_row(node: &Node, dataset: &str, language: &str, amount: &str) {
    let path = format!("{dataset}/table?lang={language}&_search={}", url_encode(amount));
    let page = get_page(node, &path).await;
    assert_contains(&page, "aria-live=\"polite\">1 r");
    assert_contains(&page, &format!("name=\"_search\" value=\"{amount}\""));
}

async fn assert_limits_keep_their_meaning_in_links(node: &Node, dataset: &str) {
    let table = format!("{dataset}/table");
    let above_2400 = get_page(node, &format!("{table}?lang=en&Belopp__greater=2%2C400")).await;
    assert_contains_all(&above_2400, &[">1 row</h2>", "Belopp__greater=2400&amp;"]);

    // "1,250" means different numbers in the two languages.
    for (language, other_language, limit) in [("sv", "en", "1.250"), ("en", "sv", "1250")] {
        let page = get_page(node, &format!("{table}?lang={language}&Andel__less=1%2C250")).await;
        let link = format!("href=\"{table}?Andel__less={limit}&amp;lang={other_language}\"");
        assert_contains(&page, &link);
    }
}

async fn assert_two_chosen_columns_are_sorted_by_amount(node: &Node, dataset: &str) {
    // The unit separator, `%1F`, shows that the comma is part of the column's name.
    let query = "lang=en&_col=Belopp&_col=Ort%2C+del%1F&_sort=Belopp&_order=desc";
    let page = get_page(node, &format!("{dataset}/table?{query}")).await;
    assert_in_order(&page, [">Berga</td>", ">Åby</td>"]);
    assert_contains(&page, "Columns shown: 2 of 6.");
    assert_lacks(&page, ">0114</td>");
    assert_contains(&page, "_sort_desc=Belopp&amp;_complete=true\">Excel");
}

#[tokio::test]
async fn amounts_follow_the_language_and_codes_stay_codes() {
    let ledger = "Kommunkod;Postnummer;Byggd;Belopp;Andel;Ort, del\n\
                  0114;19430;1950;-1 234 567,50;1,250;Åby\n\
                  0115;18630;1987;2500,00;22,5;Berga\n\
                  0117;18440;2012;7,25;0,75;Cedal\n";
    let (node, dataset) = node_with_table(ledger).await;
    let codes_and_year = ["0114", "19430", "1950"];

    for (language, amounts) in [
        ("sv", ["−1\u{a0}234\u{a0}567,50", "2\u{a0}500,00", "1,250"]),
        ("en", ["−1,234,567.50", "2,500.00", "1.250"]),
    ] {
        for subpage in ["", "/table"] {
            let page = get_page(&node, &format!("{dataset}{subpage}?lang={language}")).await;
            assert_has_cells(&page, &amounts);
            assert_has_cells(&page, &codes_and_year);
            assert_offers_code_example_and_download(&page);
        }
        for amount in amounts {
            assert_search_finds_one_row(&node, &dataset, language, amount).await;
        }
    }

    assert_limits_keep_their_meaning_in_links(&node, &dataset).await;
    assert_two_chosen_columns_are_sorted_by_amount(&node, &dataset).await;
}
