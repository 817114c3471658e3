//! A combined table across real processes: the same bytes at every node, rows from replicas, and a
//! partial result where no holder can be reached.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use dela_protocol::api::DatasetReplicas;
use serde_json::{Value, json};

use crate::nodes::{Node, start_chartered_federation};

const IRI: &str = "https://specifications.example/purchases/1.0";

/// The same columns, as three agencies save them.
const FILES: [&str; 3] = [
    "id,supplier,amount,date\n1,Prov AB,10.50,2025-01-31\n2,Test AB,4,2025-02-28\n",
    "Date;ID;Supplier;Amount\n31/01/2025;1;Prov AB;1 200,25\n28/02/2025;2;Test AB;0,75\n",
    "id,Leverantör,amount,date,note\n1,Prov AB,7,2025-03-31,x\n2,Test AB,see invoice,2025-04-30,y\n",
];

/// The combined table of [`FILES`].
struct CombinedTable {
    specification: String,
    datasets: Vec<String>,
}

/// Publishes a specification at the first node, and one of [`FILES`] at each node.
fn publish_two_rows_at_each(publishers: [&Node; 3]) -> CombinedTable {
    let schema = json!({"primaryKey": "id", "fields": [
        {"name": "id", "type": "string"},
        {"name": "supplier", "title": "Leverantör", "type": "string"},
        {"name": "amount", "type": "number"},
        {"name": "date", "type": "date"},
    ]});
    let path = publishers[0].write_work_file("schema.json", schema.to_string());
    let specification =
        publishers[0].dela_create(&["spec", "add", &path, "--title", "Purchases", "--iri", IRI]);

    let mut datasets = Vec::new();
    for (publisher, content) in publishers.iter().zip(FILES) {
        let path = publisher.write_work_file("purchases.csv", content);
        let put = ["put", &path, "--new", "--description", "Purchases", "--conforms-to", IRI];
        datasets.push(publisher.dela_create(&put));
    }
    publishers[0].wait_until_all_agree_on_datasets(FILES.len() as u64);
    CombinedTable { specification, datasets }
}

impl CombinedTable {
    fn path(&self, query: &str) -> String {
        format!("/api/v1/specifications/{}/rows?{query}", self.specification)
    }

    fn wait_for_complete_rows(&self, node: &Node, total: u64) {
        self.wait_for(node, |rows| rows["total"] == total && rows["partial"] == false);
    }

    fn wait_for_partial_rows(&self, node: &Node, total: u64) -> Value {
        self.wait_for(node, |rows| rows["total"] == total && rows["partial"] == true)
    }

    /// Waits until a node's result satisfies `wanted`, and returns it.
    fn wait_for(&self, node: &Node, wanted: impl Fn(&Value) -> bool) -> Value {
        let path = self.path("");
        node.wait_until("the combined table", || {
            node.try_get_json(&path).as_ref().is_some_and(&wanted)
        });
        node.get_json(&path)
    }
}

fn wait_for_holders(publisher: &Node, dataset: &str, count: usize) {
    let path = format!("/api/v1/datasets/{dataset}/replicas");
    publisher.wait_until("the replicas", || {
        let Some(json) = publisher.try_get_json(&path) else { return false };
        let status: DatasetReplicas = serde_json::from_value(json).unwrap();
        status.files.iter().any(|file| file.holders.len() == count)
    });
}

fn assert_same_bytes_in_every_format(table: &CombinedTable, node: &Node, other: &Node) {
    let formats = ["json", "jsonl", "csv", "csv-semicolon", "parquet", "xlsx"];
    let queries = formats.map(|format| format!("_format={format}"));
    for query in queries.iter().map(String::as_str).chain(["_limit=2&_sort=date"]) {
        let path = table.path(query);
        assert!(node.try_get(&path).unwrap() == other.try_get(&path).unwrap(), "{query}");
    }
}

#[test]
fn a_stopped_publishers_rows_come_from_replicas_and_are_the_same_bytes_everywhere() {
    let [first, second, third, reader] = start_chartered_federation("everyone = true");
    let table = publish_two_rows_at_each([&first, &second, &third]);
    wait_for_holders(&second, &table.datasets[1], 3);

    second.kill();

    table.wait_for_complete_rows(&first, 6);
    table.wait_for_complete_rows(&reader, 6);
    assert_same_bytes_in_every_format(&table, &first, &reader);
    // The supplier's amounts in the three files are 10.50, 1,200.25 and 7.
    let result = reader.get_json(&table.path("supplier=Prov+AB&amount__sum"));
    let sum = result["rows"][0]["amount__sum"].to_string();
    assert_eq!(sum.trim_matches('"'), "1217.75");

    third.client.withdraw(&table.datasets[2], "Wrong").unwrap();
    table.wait_for_complete_rows(&reader, 4);
}

#[test]
fn a_file_that_no_node_delivers_makes_the_result_partial_until_its_publisher_returns() {
    let no_replicas = "room_bytes = 0";
    let [first, second, third, reader] = start_chartered_federation(no_replicas);
    let table = publish_two_rows_at_each([&first, &second, &third]);

    second.kill();
    let result = table.wait_for_partial_rows(&reader, 4);
    assert_eq!(result["missing"].as_array().unwrap().len(), 1);
    assert_eq!(result["missing"][0]["dataset"], table.datasets[1]);
    assert!(reader.try_get(&table.path("_complete=true")).is_err());

    second.launch();
    table.wait_for_complete_rows(&reader, 6);
}
