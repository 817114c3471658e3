//! A combined table across real processes: the same bytes at every node, rows from replicas, and a
//! partial result where no holder can be reached.

#![expect(clippy::unwrap_used, reason = "a failure in a helper ends the test")]

use std::fs;

use dela_protocol::api::DatasetReplicas;
use serde_json::{Value, json};

use crate::governing::read;
use crate::replicas::Scene;

const IRI: &str = "https://specifications.example/purchases/1.0";

/// The same columns, as three agencies save them.
const FILES: [&str; 3] = [
    "id,supplier,amount,date\n1,Prov AB,10.50,2025-01-31\n2,Test AB,4,2025-02-28\n",
    "Date;ID;Supplier;Amount\n31/01/2025;1;Prov AB;1 200,25\n28/02/2025;2;Test AB;0,75\n",
    "id,Leverantör,amount,date,note\n1,Prov AB,7,2025-03-31,x\n2,Test AB,see invoice,2025-04-30,y\n",
];

/// A federation in which the first nodes share [`FILES`], and the last one shares nothing.
struct Ledgers {
    scene: Scene,
    specification: String,
    datasets: Vec<String>,
}

impl Ledgers {
    /// Starts four nodes, each with this line in its replica settings.
    fn new(replica_setting: &str) -> Self {
        let scene = Scene::with_replica_setting(FILES.len() + 1, replica_setting);
        let schema = json!({"primaryKey": "id", "fields": [
            {"name": "id", "type": "string"},
            {"name": "supplier", "title": "Leverantör", "type": "string"},
            {"name": "amount", "type": "number"},
            {"name": "date", "type": "date"},
        ]});
        let mut ledgers = Self { scene, specification: String::new(), datasets: Vec::new() };
        let path = ledgers.save("schema.json", &schema.to_string());
        let add = ["spec", "add", &path, "--title", "Purchases", "--iri", IRI];
        let added: Value = read(&ledgers.scene.cluster, 0, &add);
        added["id"].as_str().unwrap().clone_into(&mut ledgers.specification);
        for (index, content) in FILES.iter().enumerate() {
            let path = ledgers.save("purchases.csv", content);
            let put = ["put", &path, "--new", "--description", "Purchases", "--conforms-to", IRI];
            let published: Value = read(&ledgers.scene.cluster, index, &put);
            ledgers.datasets.push(published["id"].as_str().unwrap().to_owned());
        }
        ledgers.scene.cluster.wait_for_agreement(FILES.len() as u64).unwrap();
        ledgers
    }

    fn save(&self, name: &str, content: &str) -> String {
        let path = self.scene.cluster.folder().join(name);
        fs::write(&path, content).unwrap();
        path.to_str().unwrap().to_owned()
    }

    fn url(&self, index: usize, query: &str) -> String {
        let http = &self.scene.cluster.members[index].http;
        format!("{http}/api/v1/specifications/{}/rows?{query}", self.specification)
    }

    /// Waits until a node's result satisfies `wanted`, and returns it.
    fn wait_for(&mut self, index: usize, query: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        let url = self.url(index, query);
        self.scene.wait(index, "the combined table", || json(&url).is_some_and(|it| wanted(&it)));
        json(&url).unwrap()
    }
}

fn bytes(url: &str) -> Option<Vec<u8>> {
    ureq::get(url).call().ok()?.body_mut().read_to_vec().ok()
}

fn json(url: &str) -> Option<Value> {
    serde_json::from_slice(&bytes(url)?).ok()
}

#[test]
fn a_stopped_publishers_rows_come_from_replicas_and_are_the_same_bytes_everywhere() {
    let mut ledgers = Ledgers::new("everyone = true");
    let http = &ledgers.scene.cluster.members[1].http;
    let url = format!("{http}/api/v1/datasets/{}/replicas", ledgers.datasets[1]);
    ledgers.scene.wait(1, "the replicas", || {
        let status = bytes(&url).map(|it| serde_json::from_slice::<DatasetReplicas>(&it).unwrap());
        status.is_some_and(|status| status.files.iter().any(|file| file.holders.len() == 3))
    });
    ledgers.scene.cluster.members[1].kill().unwrap();

    // Each of the three files has two rows.
    let is_whole = |rows: &Value| rows["total"] == 6 && rows["partial"] == false;
    for index in [0, 3] {
        ledgers.wait_for(index, "", is_whole);
    }
    let sum = json(&ledgers.url(3, "supplier=Prov+AB&amount__sum")).unwrap();
    // The supplier's amounts in `FILES` are 10.50, 1,200.25 and 7.
    assert_eq!(sum["rows"][0]["amount__sum"].to_string().trim_matches('"'), "1217.75");
    let formats = ["json", "jsonl", "csv", "csv-semicolon", "parquet", "xlsx"];
    let queries = formats.map(|format| format!("_format={format}"));
    for query in queries.iter().map(String::as_str).chain(["_limit=2&_sort=date"]) {
        let [first, last] = [0, 3].map(|index| bytes(&ledgers.url(index, query)).unwrap());
        assert!(first == last, "{query}");
    }

    ledgers.scene.cluster.members[2].client.withdraw(&ledgers.datasets[2], "Wrong").unwrap();
    ledgers.wait_for(3, "", |rows| rows["total"] == 4 && rows["partial"] == false);
}

#[test]
fn a_file_that_no_node_delivers_makes_the_result_partial_until_its_publisher_returns() {
    let mut ledgers = Ledgers::new("room_bytes = 0");
    ledgers.scene.cluster.members[1].kill().unwrap();

    // Each of the three files has two rows.
    let rows = ledgers.wait_for(3, "", |rows| rows["total"] == 4 && rows["partial"] == true);
    assert_eq!(rows["missing"].as_array().unwrap().len(), 1);
    assert_eq!(rows["missing"][0]["dataset"], ledgers.datasets[1]);
    assert!(bytes(&ledgers.url(3, "_complete=true")).is_none());

    ledgers.scene.cluster.restart(1).unwrap();
    ledgers.wait_for(3, "", |rows| rows["total"] == 6 && rows["partial"] == false);
}
