//! Cell values in search: every node derives them, keeps them, and drops them with their file.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;
use std::path::Path;

use dela_cli::{PublishOptions, SearchQuery, Upload};
use dela_protocol::api::NewDataset;
use dela_protocol::dcat::Text;
use dela_testnet::cluster::Cluster;
use dela_testnet::sample;
use serde_json::Value;

use crate::governing::{dela, read};

const PROGRAM: &str = env!("CARGO_BIN_EXE_dela-testnet");

const FILE: &str = "Plats;Halt\nEkebybadet;1\nO'Prov & Söner;2\nEkebybadet;3\n";

/// Starts two nodes in an open federation, and returns the id of a dataset of the first.
/// Node 0 shares `FILE` in that dataset.
fn start() -> (Cluster, String) {
    let cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let text = vec![Text { text: "Provtagning".to_owned(), language: Some("sv".to_owned()) }];
    let new = NewDataset { title: text.clone(), description: text, ..NewDataset::default() };
    let published = cluster.members[0].client.publish(&new, PublishOptions::default()).unwrap();
    let id = published.value.id.to_string();
    put(&cluster, &id, FILE);
    (cluster, id)
}

/// Shares `csv` at node 0 as the newest edition of `prov.csv` in the dataset `id`.
fn put(cluster: &Cluster, id: &str, csv: &str) {
    let mut body = csv.as_bytes();
    let bytes = u64::try_from(csv.len()).unwrap();
    let upload =
        Upload { bytes, body: &mut body, media_type: "text/csv", format: None, base: None };
    cluster.members[0].client.put(id, "prov.csv", false, None, upload).unwrap();
}

/// Waits until a search at a node has a matching value, and returns it.
fn wait_for_value(cluster: &mut Cluster, index: usize, words: &str) -> Value {
    let client = cluster.members[index].client.clone();
    let query = SearchQuery { words: words.to_owned(), ..SearchQuery::default() };
    let first = || {
        let page: Value = serde_json::from_str(&client.search(&query).ok()?.json).unwrap();
        page["values"].get(0).cloned()
    };
    cluster.wait_for(index, words, |_| first().is_some()).unwrap();
    first().unwrap()
}

/// Waits until a node neither finds a value nor has it on its disk.
fn wait_until_gone(cluster: &mut Cluster, index: usize, value: &str) {
    let client = cluster.members[index].client.clone();
    let data = cluster.members[index].data.clone();
    let query = SearchQuery { words: value.to_owned(), ..SearchQuery::default() };
    let is_gone = || {
        let files = fs::read_dir(data.join("values")).into_iter().flatten().flatten();
        let mut texts = files.filter_map(|file| fs::read(file.path()).ok());
        client.search(&query).is_ok_and(|page| page.value.total == 0)
            && !texts.any(|text| String::from_utf8_lossy(&text).contains(value))
    };
    cluster.wait_for(index, "the value to be gone", |_| is_gone()).unwrap();
}

fn get(cluster: &Cluster, index: usize, path: &str) -> String {
    let url = format!("{}{path}", cluster.members[index].http);
    ureq::get(url).call().unwrap().body_mut().read_to_string().unwrap()
}

/// Counts the rows that node 1 returns for a search result's `rows_url`, without the header.
fn rows_at(cluster: &Cluster, path: &Value) -> usize {
    let csv = get(cluster, 1, &format!("{}&_format=csv", path.as_str().unwrap()));
    csv.lines().count() - 1
}

#[test]
fn a_value_leads_to_its_rows_at_a_node_that_does_not_keep_the_file() {
    let (mut cluster, id) = start();
    // Two rows of `FILE` have "Ekebybadet", which is the only word of the query that is a value.
    let found = wait_for_value(&mut cluster, 1, "kan man bada i Ekebybadet");
    assert_eq!((&found["column"], &found["rows"]), (&"Plats".into(), &2.into()));
    // The folder `copies` is the cache of other agencies' files.
    assert_eq!(fs::read_dir(cluster.members[1].data.join("copies")).unwrap().count(), 0);
    assert_eq!(rows_at(&cluster, &found["rows_url"]), 2);

    // The web page links to the rows, and the client prints a filter that is quoted for a shell.
    let link = found["page_url"].as_str().unwrap().replace('&', "&amp;");
    let page = get(&cluster, 1, "/search?lang=en&q=ekebybadet");
    assert!(page.contains(&link) && page.contains("in the column Plats: 2 rows"), "{page}");
    let printed = dela(&cluster, 1, &["search", "O'Prov & Söner"]);
    assert!(printed.contains(r"--file='prov.csv' --where='Plats=O'\''Prov & Söner'"), "{printed}");

    // The CKAN API does not search values.
    let ckan = get(&cluster, 1, "/api/3/action/package_search?q=Ekebybadet");
    assert_eq!(serde_json::from_str::<Value>(&ckan).unwrap()["result"]["count"], 0);

    // A new edition replaces the values at both nodes.
    put(&cluster, &id, "Plats;Halt\nSandudden;1\nGråskär;2\n");
    for index in [0, 1] {
        wait_for_value(&mut cluster, index, "Sandudden");
        wait_until_gone(&mut cluster, index, "Ekebybadet");
    }

    // A node also drops the values when it hides the dataset or removes the file.
    dela(&cluster, 1, &["hide", &id, "--reason", "Prov"]);
    wait_until_gone(&mut cluster, 1, "Sandudden");
    dela(&cluster, 0, &["put", "--dataset", &id, "--remove", "prov.csv", "--yes"]);
    wait_until_gone(&mut cluster, 0, "Sandudden");
}

#[test]
fn a_file_that_nobody_asked_for_is_parsed_with_the_small_allowance() {
    let (mut cluster, id) = start();
    // The memory limit of each parser is logged only at the debug level.
    cluster.members[1].stop().unwrap();
    cluster.members[1].wrapper = ["env", "DELA_LOG=info,dela_core=debug"].map(str::to_owned).into();
    cluster.launch(1).unwrap();

    // By its first bytes it may be a Parquet file, and so unpack to 100 times its size.
    put(&cluster, &id, &format!("PAR1;Plats;Text\n1;Sandudden;{}\n", "x".repeat(2_000_000)));
    wait_for_value(&mut cluster, 1, "Sandudden");

    // Node 1 has parsed the file only to index its values. The small allowance is 1,536 MiB, and it
    // covers files that unpack to at most 128 MiB.
    let log = cluster.members[1].log();
    let is_small = || -> Vec<bool> {
        let log = fs::read_to_string(&log).unwrap();
        let parsers = log.lines().filter(|line| line.contains("parsing a data file"));
        parsers.map(|line| line.contains("memory_mib=1536")).collect()
    };
    assert!(!is_small().is_empty() && !is_small().contains(&false));

    get(&cluster, 1, &format!("/api/v1/datasets/{id}/rows?_columns=Plats"));
    assert_eq!(is_small().last(), Some(&false), "a visitor's query gets the full allowance");
}

#[test]
fn values_outlive_their_publisher_and_the_index_but_not_a_block_or_the_setting() {
    let (mut cluster, _) = start();
    let agency = cluster.members[0].client.status().unwrap().value.agency.to_string();
    for index in [0, 1] {
        wait_for_value(&mut cluster, index, "Ekebybadet");
    }

    // Node 1 rebuilds its search index while the publisher is offline.
    for index in [0, 1] {
        cluster.members[index].stop().unwrap();
    }
    cluster.members[1].wipe(&["search"]).unwrap();
    cluster.launch(1).unwrap();
    wait_for_value(&mut cluster, 1, "Ekebybadet");

    dela(&cluster, 1, &["federation", "block", &agency]);
    wait_until_gone(&mut cluster, 1, "Ekebybadet");

    // A budget of 0 turns the search for values off, even for the node's own files.
    cluster.members[0].search_settings = vec!["value_bytes = 0".to_owned()];
    cluster.launch(0).unwrap();
    wait_until_gone(&mut cluster, 0, "Ekebybadet");
}

#[test]
fn a_value_also_leads_to_the_combined_table_under_the_name_of_its_term() {
    let mut cluster = Cluster::start(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
    let write = |name: &str, text: &str| {
        let path = cluster.folder().join(name);
        fs::write(&path, text).unwrap();
        path.to_str().unwrap().to_owned()
    };
    let schema = r#"{"fields": [{"name": "plats"}, {"name": "halt", "type": "number"}]}"#;
    let schema = write("schema.json", schema);
    let file = write("prov.csv", FILE);
    let added: Value = read(&cluster, 0, &["spec", "add", &schema, "--title", "Badvattenprover"]);
    let iri = added["iri"].as_str().unwrap();
    dela(&cluster, 0, &["put", &file, "--new", "--description", "Prov.", "--conforms-to", iri]);

    // The file calls the column "Plats", but the link uses the specification's term "plats".
    let found = wait_for_value(&mut cluster, 1, "Ekebybadet");
    let combined = &found["combined"][0];
    let link = format!("/specification/{}?plats=Ekebybadet", added["id"].as_str().unwrap());
    assert_eq!(combined["page_url"], link);
    assert_eq!(rows_at(&cluster, &combined["rows_url"]), 2);

    // The search page shows the value's link above the section of specifications.
    let page = get(&cluster, 1, "/search?q=Ekebybadet");
    assert!(page.find(&link).unwrap() < page.find("id=\"specifications\"").unwrap());
    assert!(get(&cluster, 1, "/search?q=badvattenprover").contains("id=\"specifications\""));
}

#[test]
fn a_value_is_counted_and_linked_in_its_whole_table() {
    let (mut cluster, id) = start();
    // The next files spell the column otherwise, and the last lacks the value.
    for (name, csv) in [
        ("b.csv", "PLATS;Halt\nEkebybadet;4\nSjövik;5\n"),
        ("c.csv", "PLATS;Halt\nEkebybadet;6\nEkebybadet;7\nEkebybadet;8\n"),
        ("d.csv", "PLATS;Halt\nSjövik;9\nSjövik;10\n"),
    ] {
        let path = cluster.members[0].data.with_file_name(name);
        fs::write(&path, csv).unwrap();
        let path = path.to_str().unwrap();
        dela(&cluster, 0, &["put", path, "--dataset", &id, "--part-of", "prov.csv"]);
    }

    let client = cluster.members[1].client.clone();
    let query = SearchQuery { words: "Ekebybadet".to_owned(), ..SearchQuery::default() };
    let values = || {
        let page = client.search(&query).map_or_default(|page| page.json);
        serde_json::from_str::<Value>(&page).unwrap_or_default()["values"].clone()
    };
    // The value is in 2 rows of `prov.csv`, 1 of `b.csv` and 3 of `c.csv`.
    let is_counted = |it: &Value| it[0]["rows"] == 6 && it[0]["may_have_more_rows"].is_null();
    cluster.wait_for(1, "all files to be counted", |_| is_counted(&values())).unwrap();

    // The table gives one result, with the column spelt as in its first file.
    let found = values();
    assert_eq!(found.as_array().unwrap().len(), 1);
    assert_eq!(found[0]["column"], "Plats");
    assert_eq!(rows_at(&cluster, &found[0]["rows_url"]), 6);
}
