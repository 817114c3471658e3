//! Cell values in search: every node derives them, keeps them, and drops them with their file.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;

use dela_cli::SearchQuery;
use serde_json::Value;

use crate::nodes::{Node, start_open_federation};
use crate::outcome::{assert_contains, assert_contains_all};

const TWO_ROWS_WITH_EKEBYBADET: &str = "Plats;Halt\nEkebybadet;1\nO'Prov & Söner;2\nEkebybadet;3\n";

/// Publishes a dataset with this content as `prov.csv`, and returns its id.
fn publish_prov_csv(publisher: &Node, content: &str) -> String {
    let dataset = publisher.publish("Provtagning");
    publisher.upload_csv(&dataset, "prov.csv", content);
    dataset
}

/// Returns the values that a search finds, or null if it fails.
fn found_values(node: &Node, words: &str) -> Value {
    let query = SearchQuery { words: words.to_owned(), ..SearchQuery::default() };
    let page = node.client.search(&query).map_or_default(|page| page.json);
    serde_json::from_str::<Value>(&page).unwrap_or_default()["values"].clone()
}

/// Waits until a search at a node has a matching value, and returns it.
fn wait_for_value(node: &Node, words: &str) -> Value {
    node.wait_until(words, || found_values(node, words).get(0).is_some());
    found_values(node, words)[0].take()
}

/// Waits until a node neither finds a value nor has it on its disk.
fn wait_until_value_is_gone(node: &Node, value: &str) {
    let query = SearchQuery { words: value.to_owned(), ..SearchQuery::default() };
    node.wait_until("the value to be gone", || {
        let files = fs::read_dir(node.data.join("values")).into_iter().flatten().flatten();
        let mut texts = files.filter_map(|file| fs::read(file.path()).ok());
        node.client.search(&query).is_ok_and(|page| page.value.total == 0)
            && !texts.any(|text| String::from_utf8_lossy(&text).contains(value))
    });
}

/// Counts the rows that a node returns for a search result's `rows_url`, without the header.
fn count_rows_at(node: &Node, path: &Value) -> usize {
    let csv = node.get_text(&format!("{}&_format=csv", path.as_str().unwrap()));
    csv.lines().count() - 1
}

#[test]
fn a_value_leads_to_its_rows_at_a_node_that_does_not_keep_the_file() {
    let [publisher, reader] = start_open_federation();
    let dataset = publish_prov_csv(&publisher, TWO_ROWS_WITH_EKEBYBADET);

    let found = wait_for_value(&reader, "kan man bada i Ekebybadet");
    assert_eq!(found["column"], "Plats");
    assert_eq!(found["rows"], 2);
    assert_eq!(fs::read_dir(reader.data.join("copies")).unwrap().count(), 0, "no file is cached");
    assert_eq!(count_rows_at(&reader, &found["rows_url"]), 2);
    assert_search_page_links_to_two_rows(&reader, &found);
    assert_dela_prints_a_filter_that_is_quoted_for_a_shell(&reader);
    assert_ckan_api_does_not_search_values(&reader);

    publisher.upload_csv(&dataset, "prov.csv", "Plats;Halt\nSandudden;1\nGråskär;2\n");
    for node in [&publisher, &reader] {
        wait_for_value(node, "Sandudden");
        wait_until_value_is_gone(node, "Ekebybadet");
    }

    reader.dela(&["hide", &dataset, "--reason", "Prov"]);
    wait_until_value_is_gone(&reader, "Sandudden");
    publisher.dela(&["put", "--dataset", &dataset, "--remove", "prov.csv", "--yes"]);
    wait_until_value_is_gone(&publisher, "Sandudden");
}

fn assert_search_page_links_to_two_rows(node: &Node, found: &Value) {
    let link = found["page_url"].as_str().unwrap().replace('&', "&amp;");
    let page = node.get_text("/search?lang=en&q=ekebybadet");
    assert_contains_all(&page, &[&link, "in the column Plats: 2 rows"]);
}

fn assert_dela_prints_a_filter_that_is_quoted_for_a_shell(node: &Node) {
    let printed = node.dela(&["search", "O'Prov & Söner"]);
    assert_contains(&printed, r"--file='prov.csv' --where='Plats=O'\''Prov & Söner'");
}

fn assert_ckan_api_does_not_search_values(node: &Node) {
    assert_eq!(node.get_json("/api/3/action/package_search?q=Ekebybadet")["result"]["count"], 0);
}

/// Returns the log line of each parser that a node has started.
fn logged_parsers(node: &Node) -> Vec<String> {
    node.log()
        .lines()
        .filter(|line| line.contains("parsing a data file"))
        .map(str::to_owned)
        .collect()
}

#[test]
fn a_file_that_nobody_asked_for_is_parsed_with_the_small_allowance() {
    let [publisher, reader] = start_open_federation();
    let dataset = publish_prov_csv(&publisher, TWO_ROWS_WITH_EKEBYBADET);
    reader.stop();
    reader.set_environment(&["DELA_LOG=info,dela_core=debug"]);
    reader.launch();
    let small_allowance = "memory_mib=1536";
    // By its first bytes it may be a Parquet file, and so unpack to more than that allowance covers.
    let large = format!("PAR1;Plats;Text\n1;Sandudden;{}\n", "x".repeat(2_000_000));

    publisher.upload_csv(&dataset, "prov.csv", large);
    wait_for_value(&reader, "Sandudden");
    let for_the_index = logged_parsers(&reader);
    assert!(!for_the_index.is_empty());
    assert!(for_the_index.iter().all(|line| line.contains(small_allowance)));

    reader.get_text(&format!("/api/v1/datasets/{dataset}/rows?_columns=Plats"));
    let for_the_visitor = logged_parsers(&reader).pop().unwrap();
    assert!(!for_the_visitor.contains(small_allowance));
}

#[test]
fn values_outlive_their_publisher_and_the_index_but_not_a_block_or_the_setting() {
    let [publisher, reader] = start_open_federation();
    let publisher_id = publisher.agency_id();
    publish_prov_csv(&publisher, TWO_ROWS_WITH_EKEBYBADET);
    wait_for_value(&publisher, "Ekebybadet");
    wait_for_value(&reader, "Ekebybadet");

    publisher.stop();
    reader.stop();
    reader.member().wipe(&["search"]).unwrap();
    reader.launch();
    wait_for_value(&reader, "Ekebybadet");

    reader.dela(&["federation", "block", &publisher_id]);
    wait_until_value_is_gone(&reader, "Ekebybadet");

    // A budget of 0 turns the search for values off, even for the node's own files.
    publisher.member().search_settings = vec!["value_bytes = 0".to_owned()];
    publisher.launch();
    wait_until_value_is_gone(&publisher, "Ekebybadet");
}

#[test]
fn a_value_also_leads_to_the_combined_table_under_the_name_of_its_term() {
    let [publisher, reader] = start_open_federation();
    // The file calls its column "Plats", and the specification calls the term "plats".
    let fields = r#"{"fields": [{"name": "plats"}, {"name": "halt", "type": "number"}]}"#;
    let schema = publisher.write_work_file("schema.json", fields);
    let file = publisher.write_work_file("prov.csv", TWO_ROWS_WITH_EKEBYBADET);
    let added: Value = publisher.dela_json(&["spec", "add", &schema, "--title", "Badvattenprover"]);
    let (id, iri) = (added["id"].as_str().unwrap(), added["iri"].as_str().unwrap());
    publisher.dela(&["put", &file, "--new", "--description", "Prov.", "--conforms-to", iri]);

    let combined = &wait_for_value(&reader, "Ekebybadet")["combined"][0];

    let link = format!("/specification/{id}?plats=Ekebybadet");
    assert_eq!(combined["page_url"], link);
    assert_eq!(count_rows_at(&reader, &combined["rows_url"]), 2);

    let section_of_specifications = "id=\"specifications\"";
    let page = reader.get_text("/search?q=Ekebybadet");
    assert!(page.find(&link).unwrap() < page.find(section_of_specifications).unwrap());
    assert_contains(&reader.get_text("/search?q=badvattenprover"), section_of_specifications);
}

#[test]
fn a_value_is_counted_and_linked_in_its_whole_table() {
    let [publisher, reader] = start_open_federation();
    let dataset = publish_prov_csv(&publisher, TWO_ROWS_WITH_EKEBYBADET);
    for (name, csv) in [
        ("b.csv", "PLATS;Halt\nEkebybadet;4\nSjövik;5\n"),
        ("c.csv", "PLATS;Halt\nEkebybadet;6\nEkebybadet;7\nEkebybadet;8\n"),
        ("d.csv", "PLATS;Halt\nSjövik;9\nSjövik;10\n"),
    ] {
        let path = publisher.write_work_file(name, csv);
        publisher.dela(&["put", &path, "--dataset", &dataset, "--part-of", "prov.csv"]);
    }
    let rows_with_value = 2 + 1 + 3;

    reader.wait_until("all files to be counted", || {
        let first = &found_values(&reader, "Ekebybadet")[0];
        first["rows"] == rows_with_value && first["may_have_more_rows"].is_null()
    });

    let found = found_values(&reader, "Ekebybadet");
    assert_eq!(found.as_array().unwrap().len(), 1);
    assert_eq!(found[0]["column"], "Plats", "as the first file spells it");
    assert_eq!(count_rows_at(&reader, &found[0]["rows_url"]), rows_with_value);
}
