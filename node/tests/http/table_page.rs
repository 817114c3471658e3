//! The table page: its heading, downloads, search field, order, columns and number notation.

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::get;

const RATES: &str = "Ort,SNI-kod,År,Tal,Belopp,Version\n\
    Åby,62.010,2022,22.3,\"1,250\",v1.5\n\
    Åby,47.111,2023,1.250,\"12,000.5\",v2.5\n\
    Berga,62.010,2024,<0.5,7,v3.5\n\
    Berga,47.111,2021,21.9,8,\"21,9\"\n";

/// Starts a node that shares [`RATES`], and returns it with the path of the dataset's page.
async fn node_with_rates() -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prover").await;
    upload_file(&node, &id, "tal.csv", "text/csv", RATES).await;
    (node, format!("/dataset/{id}"))
}

#[tokio::test]
async fn swedish_pages_have_decimal_commas_in_numbers_only() {
    let (node, dataset) = node_with_rates().await;
    for path in [dataset.clone(), format!("{dataset}/table")] {
        let swedish = get(&node, &format!("{path}?lang=sv")).await.text();
        // `Tal` and `Belopp` are numbers, while the codes, years and versions stay as they are.
        for cell in ["22,300", "1,250", "1\u{a0}250,0", "12\u{a0}000,5", "62.010", "2022", "v1.5"] {
            assert!(swedish.contains(&format!(">{cell}</td>")), "{path} lacks {cell}: {swedish}");
        }
        assert!(swedish.contains("&lt;0.5"), "{swedish}");
        let english = get(&node, &format!("{path}?lang=en")).await.text();
        assert!(
            english.contains(">22.300</td>") && english.contains(">12,000.5</td>"),
            "{english}"
        );
    }
    assert_eq!(get(&node, &format!("{dataset}/file/tal.csv?lang=sv")).await.text(), RATES);
    let rows = dataset.replace("/dataset/", "/api/v1/datasets/");
    let csv = get(&node, &format!("{rows}/rows?_format=csv")).await.text();
    assert!(csv.contains("Åby,62.010,2022,22.3,1250,v1.5"), "{csv}");
}

#[tokio::test]
async fn numbers_are_found_as_the_page_shows_them() {
    let (node, dataset) = node_with_rates().await;
    for (query, count, download) in [
        ("_search=22%2C3", "1 rad<", "_search=22.3"),
        ("_search=22.3", "1 rad<", "_search=22.3"),
        // This is the literal text of a cell in `Version`, so the comma stays.
        ("_search=21%2C9", "1 rad<", "_search=21%2C9"),
        ("Tal__greater=1%2C250", "3 rader<", "Tal__greater=1.250"),
    ] {
        let page = get(&node, &format!("{dataset}/table?lang=sv&{query}")).await.text();
        assert!(page.contains(&format!("aria-live=\"polite\">{count}")), "{query}: {page}");
        assert!(page.contains(&format!("&amp;{download}&amp;_complete=true\"")), "{query}: {page}");
    }
}

#[tokio::test]
async fn the_search_field_keeps_the_filters_and_starts_at_the_first_row() {
    let (node, dataset) = node_with_rates().await;
    let query = "lang=en&_search=berga&Tal__greater=2&_sort=Ort&_after=0";
    let page = get(&node, &format!("{dataset}/table?{query}")).await.text();
    assert!(page.contains(">1 row</h2>"), "{page}");
    let (_, form) = page.split_once("role=\"search\"").unwrap();
    let (form, _) = form.split_once("</form>").unwrap();
    for (name, value) in [("_search", "berga"), ("Tal__greater", "2"), ("_sort", "Ort")] {
        let field = format!("name=\"{name}\" value=\"{value}\"");
        assert_eq!(form.matches(&field).count(), 1, "{form}");
    }
    assert!(!form.contains("_after"), "{form}");

    let page = get(&node, &format!("{dataset}/table?lang=en&_search=%22%3Cb%3E")).await.text();
    assert!(page.contains("Try fewer or shorter words"), "{page}");
    assert!(page.contains("name=\"_search\" value=\"&quot;&lt;b&gt;\""), "{page}");
}

#[tokio::test]
async fn the_page_is_headed_by_the_dataset_and_offers_the_latest_rows_first() {
    let (node, dataset) = node_with_rates().await;
    let page = get(&node, &format!("{dataset}/table?lang=sv&_sort=Ort")).await.text();
    assert!(page.contains(">prover</h1>"), "{page}");
    let address = crate::http::requests::address_of("tal.csv");
    let sorted = format!("{dataset}/table?lang=sv&_file={address}&_sort_desc=%C3%85r");
    let link = format!("{}#rows\">Visa de senaste raderna först", sorted.replace('&', "&amp;"));
    assert!(page.contains(&link), "{page}");

    let page = get(&node, &sorted).await.text();
    assert!(page.find(">2024</td>").unwrap() < page.find(">2021</td>").unwrap(), "{page}");
    assert!(!page.contains("Visa de senaste raderna först"), "{page}");
}

const LEDGER: &str = "Kommunkod;Postnummer;Byggd;Belopp;Andel;Ort, del\n\
    0114;19430;1950;-1 234 567,50;1,250;Åby\n\
    0115;18630;1987;2500,00;22,5;Berga\n\
    0117;18440;2012;7,25;0,75;Cedal\n";

#[tokio::test]
async fn amounts_follow_the_language_and_codes_stay_codes() {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "reskontra").await;
    upload_file(&node, &id, "belopp.csv", "text/csv", LEDGER).await;
    let dataset = format!("/dataset/{id}");
    let table = format!("/dataset/{id}/table");
    for (language, amounts) in [
        ("sv", ["−1\u{a0}234\u{a0}567,50", "2\u{a0}500,00", "1,250"]),
        ("en", ["−1,234,567.50", "2,500.00", "1.250"]),
    ] {
        for path in [&dataset, &table] {
            let page = get(&node, &format!("{path}?lang={language}")).await.text();
            for cell in amounts.into_iter().chain(["0114", "19430", "1950"]) {
                assert!(page.contains(&format!(">{cell}</td>")), "{path} lacks {cell}: {page}");
            }
            assert!(page.contains("dtype={&quot;Kommunkod&quot;: str"), "{page}");
            let (_, top) = page.split_once("class=\"toolbar\"").unwrap();
            assert!(
                top.contains("download=\"belopp.csv\"") || top.contains("/rows.xlsx?"),
                "{top}"
            );
        }
        for amount in amounts {
            let typed: String = form_urlencoded::byte_serialize(amount.as_bytes()).collect();
            let page = get(&node, &format!("{table}?lang={language}&_search={typed}")).await.text();
            assert!(page.contains("aria-live=\"polite\">1 r"), "{amount}: {page}");
            assert!(page.contains(&format!("name=\"_search\" value=\"{amount}\"")), "{page}");
        }
    }
    let page = get(&node, &format!("{table}?lang=en&Belopp__greater=2%2C400")).await.text();
    assert!(page.contains(">1 row</h2>") && page.contains("Belopp__greater=2400&amp;"), "{page}");

    // The link to the other language keeps the meaning of a limit.
    for (from, to, limit) in [("sv", "en", "1.250"), ("en", "sv", "1250")] {
        let page = get(&node, &format!("{table}?lang={from}&Andel__less=1%2C250")).await.text();
        let link = format!("href=\"{table}?Andel__less={limit}&amp;lang={to}\"");
        assert!(page.contains(&link), "{link}: {page}");
    }

    // The unit separator, `%1F`, shows that the comma is part of the column's name.
    let query = "lang=en&_col=Belopp&_col=Ort%2C+del%1F&_sort=Belopp&_order=desc";
    let page = get(&node, &format!("{table}?{query}")).await.text();
    assert!(page.find(">Berga</td>").unwrap() < page.find(">Åby</td>").unwrap(), "{page}");
    assert!(page.contains("Columns shown: 2 of 6.") && !page.contains(">0114</td>"), "{page}");
    assert!(page.contains("_sort_desc=Belopp&amp;_complete=true\">Excel"), "{page}");
}
