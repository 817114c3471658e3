//! A job follows its file to a new name.

use serde_json::{Value, json};

use super::super::get;
use super::super::held::{held_editions, sample_table};
use super::Steward;

impl Steward {
    async fn names(&self) -> Vec<String> {
        let dataset: Value =
            get(&self.node, &format!("/api/v1/datasets/{}", self.dataset)).await.json();
        let files = dataset["files"].as_array().into_iter().flatten();
        files.map(|file| file["name"].as_str().unwrap().to_owned()).collect()
    }

    async fn content(&self, name: &str) -> String {
        get(&self.node, &format!("/dataset/{}/file/{name}", self.dataset)).await.text()
    }
}

#[tokio::test]
async fn a_job_goes_on_under_the_new_name_of_its_edition() {
    let steward = Steward::new().await;
    steward.send("POST", "/files?name=dag.csv&replaces=natt.csv", &sample_table(20, 0)).await;
    assert_eq!(steward.jobs.get(&steward.id).unwrap().published_as.unwrap(), "dag.csv");
    assert_eq!(steward.run().await.state, "unchanged");

    // Another file may take the old name.
    steward.send("POST", "/files?name=natt.csv", "Ort;Antal\nAby;1\nBeby;2\n").await;
    assert_eq!(steward.export(&sample_table(21, 0)).await, "published");
    assert_eq!(steward.content("dag.csv").await, sample_table(21, 0));
    assert!(steward.content("natt.csv").await.contains("Beby"));
    assert!(steward.problems().is_empty());
}

#[tokio::test]
async fn a_job_replaces_a_persons_edition_of_another_name_only_after_a_review() {
    let steward = Steward::new().await;
    steward.send("POST", "/files?name=dag.csv&replaces=natt.csv", &sample_table(20, 1)).await;
    assert_eq!(steward.export(&sample_table(21, 0)).await, "held");
    assert_eq!(steward.content("dag.csv").await, sample_table(20, 1));

    steward.accept().await;
    assert_eq!(steward.export(&sample_table(22, 0)).await, "published");
    assert_eq!(steward.names().await, ["dag.csv"]);
    assert_eq!(steward.content("dag.csv").await, sample_table(22, 0));
}

#[tokio::test]
async fn a_job_keeps_its_own_format_under_a_new_name() {
    let steward = Steward::new().await;
    let tabs = sample_table(20, 1).replace(';', "\t");
    steward.send("POST", "/files?name=dag.tsv&replaces=natt.csv", &tabs).await;
    assert_eq!(steward.export(&sample_table(21, 0)).await, "held");
    assert_eq!(held_editions(&steward.node).await[0]["name"], "dag.csv");

    steward.accept().await;
    assert_eq!(steward.export(&sample_table(22, 0)).await, "published");
    assert_eq!(steward.names().await, ["dag.csv"]);
}

#[tokio::test]
async fn a_removal_under_the_new_name_stops_the_job() {
    let steward = Steward::new().await;
    steward.send("POST", "/files?name=dag.csv&replaces=natt.csv", &sample_table(20, 1)).await;
    steward.send("DELETE", "/files?name=dag.csv", "").await;
    assert_eq!(steward.failure().await, "removed");
    assert_eq!(steward.site.asked("/export"), 1);

    steward.change(json!({ "is_paused": false }));
    assert_eq!(steward.run().await.state, "held");
    steward.accept().await;
    assert_eq!(steward.names().await, ["dag.csv"]);
}
