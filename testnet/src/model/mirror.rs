//! A client that keeps a copy of one node by following only its events.
//!
//! Invariant: it lists the node's datasets only at its start and after status 410.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use serde_json::{Value, json};

use super::system::{Api, items, text};
use super::violation::Invariant;

/// The copy of a node's datasets. Their editions' hashes stand for their rows.
#[derive(Debug, Default)]
pub struct Mirror {
    position: Option<u64>,
    pub datasets: BTreeMap<String, Value>,
    /// How often it has had to list the datasets.
    pub listings: usize,
}

impl Mirror {
    /// Applies the node's new events. After an error, the next call continues.
    pub fn follow(&mut self, api: &Api) -> anyhow::Result<()> {
        loop {
            let Some(position) = self.position else {
                let start = last_position(&api.get("/api/v1/events/batch")?.json()?)?;
                self.datasets = list_datasets(api)?;
                self.position = Some(start);
                self.listings += 1;
                continue;
            };
            let response = api.get(&format!("/api/v1/events/batch?after={position}"))?;
            if response.status == 410 {
                self.position = None;
                continue;
            }
            let batch = response.json()?;
            let ids: BTreeSet<&str> =
                items(&batch["events"]).iter().map(|event| text(&event["id"])).collect();
            for id in ids {
                match fetch_dataset(api, id)? {
                    Some(dataset) => self.datasets.insert(id.to_owned(), dataset),
                    None => self.datasets.remove(id),
                };
            }
            self.position = Some(last_position(&batch)?);
            if batch["more"] == false {
                return Ok(());
            }
        }
    }

    /// Fails unless the events make the copy equal to the node's datasets.
    pub fn check(&mut self, api: &Api) -> anyhow::Result<()> {
        self.follow(api)?;
        let current = list_datasets(api)?;
        for id in current.keys().chain(self.datasets.keys()) {
            let copied = json!(self.datasets.get(id));
            let served = json!(current.get(id));
            Invariant::ExactCopy.require(copied == served, || {
                format!("no event follows the change of {id}\ncopy: {copied}\nnode: {served}")
            })?;
        }
        Ok(())
    }
}

fn last_position(batch: &Value) -> anyhow::Result<u64> {
    batch["through"].as_u64().context("the events have no position")
}

/// Returns all datasets. A run has fewer than fit on one page.
fn list_datasets(api: &Api) -> anyhow::Result<BTreeMap<String, Value>> {
    let page = api.get("/api/v1/datasets?sort=id&limit=100")?.json()?;
    let mut datasets = BTreeMap::new();
    for id in items(&page["datasets"]).iter().map(|dataset| text(&dataset["id"])) {
        datasets.extend(fetch_dataset(api, id)?.map(|dataset| (id.to_owned(), dataset)));
    }
    Ok(datasets)
}

/// Returns a dataset without the fields that the manual says change without an event.
fn fetch_dataset(api: &Api, id: &str) -> anyhow::Result<Option<Value>> {
    let response = api.get(&format!("/api/v1/datasets/{id}"))?;
    if matches!(response.status, 404 | 410) {
        return Ok(None);
    }
    // A snapshot with memory gives the node another port.
    let mut dataset: Value =
        serde_json::from_str(&response.json()?.to_string().replace(&api.url, ""))?;
    dataset["specifications"] = Value::Null;
    dataset["provenance"]["confirmed_at"] = Value::Null;
    dataset["provenance"]["stale"] = Value::Null;
    Ok(Some(dataset).filter(|dataset| dataset["kind"] == "dataset"))
}
