//! Files with so many distinct texts that their column is stored unsorted, alone and as one table.

use std::fmt::Write as _;

use serde_json::json;

use super::Dataset;
use crate::http::fixture::node_with_catalogues;
use crate::http::requests::field_of_each;

/// A prime number, and more than a column needs to stay unsorted.
const ROWS: u32 = 33_013;

/// Returns a file whose texts are `PREFIX 0` to `PREFIX 33012` in no order. Each number is also its
/// row's amount.
fn shuffled_file(prefix: &str) -> String {
    let mut file = String::from("Text;Belopp\n");
    for row in 1..=ROWS {
        let number = row * 7_919 % ROWS;
        writeln!(file, "{prefix} {number};{number}").unwrap();
    }
    file
}

async fn first_texts(dataset: Dataset<'_>, query: &str) -> Vec<String> {
    field_of_each(&dataset.query(&format!("{query}&_limit=3")).await["rows"], "Text")
}

#[tokio::test]
async fn a_file_is_sorted_and_filtered_by_its_unsorted_column() {
    let node = node_with_catalogues();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload("a.csv", shuffled_file("Order")).await;

    assert_eq!(first_texts(dataset, "_sort=Text").await, ["Order 0", "Order 1", "Order 2"]);
    assert_eq!(first_texts(dataset, "Text=Order+20000").await, ["Order 20000"]);

    let greatest = first_texts(dataset, "Text__gt=Order+33010&_sort_desc=Text").await;
    assert_eq!(greatest, ["Order 33012", "Order 33011"]);
}

#[tokio::test]
async fn a_table_orders_the_unsorted_texts_of_all_its_files_together() {
    let node = node_with_catalogues();
    let dataset = Dataset::new(&node, "ledger").await;
    dataset.upload_part("a.csv", shuffled_file("Ärende")).await;
    dataset.upload_part("b.csv", shuffled_file("Order")).await;

    let extremes = dataset.query("Text__min&Text__max").await;

    assert_eq!(extremes["rows"], json!([{"Text__min": "Order 0", "Text__max": "Ärende 33012"}]));
    assert_eq!(first_texts(dataset, "_sort=Text").await, ["Order 0", "Order 1", "Order 2"]);
    assert_eq!(first_texts(dataset, "Text=%C3%84rende+17").await, ["Ärende 17"]);
}
