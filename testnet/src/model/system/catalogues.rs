//! The descriptions of the datasets, and the sources from which the nodes harvest some of them.

use anyhow::{Context as _, ensure};
use dela_demo::web_server::Page;
use serde_json::{Value, json};

use super::{Step, System, is_portal, items, text};
use crate::model::operation::NODES;

pub(super) const SPECIFICATION: &str = "https://specifications.example/grants";

/// A word in every title, by which a search finds all datasets.
pub const TITLE_WORD: &str = "Provdata";

/// Returns the title with a serial number.
pub fn title(serial: usize) -> String {
    format!("{TITLE_WORD} {serial}")
}

/// Returns a dataset as Turtle. `more` has further properties, each followed by a semicolon.
pub(super) fn describe(node: usize, name: &str, serial: usize, more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> .\n\
         <https://{}.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; {more}\n\
         dct:title \"{}\"@sv ; dct:description \"Ett prov.\"@sv .\n",
        NODES[node],
        title(serial)
    )
}

impl System {
    pub(super) fn harvest(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let api = &self.apis[node];
        self.wait_until_ready(node)?;
        let catalogue =
            Page::new("text/turtle", describe(node, "harvested", step.after.serial, ""));
        let url = self.site.serve(&format!("/{}.ttl", NODES[node]), catalogue);
        if step.before.nodes[node].local.source.is_none() {
            api.change("POST", "/api/v1/sources", &json!({"address": url, "every_minutes": 60}))?;
        }
        let source = self.source_path(node)?;
        api.change("PATCH", &source, &json!({"paused": false}))?;
        // A request is refused while a scheduled harvest runs.
        self.wait(|| {
            let report = api.change("POST", &format!("{source}/run"), &Value::Null)?;
            ensure!(report["source"]["state"] == "in_step", "the harvest failed: {report}");
            Ok(())
        })
    }

    pub(super) fn drop_source(&self, node: usize) -> anyhow::Result<()> {
        let api = &self.apis[node];
        self.wait_until_ready(node)?;
        api.change("DELETE", &self.source_path(node)?, &Value::Null)?;
        let dataset = format!("/api/v1/datasets/https%3A%2F%2F{}.example%2Fharvested", NODES[node]);
        api.change("DELETE", &dataset, &Value::Null).map(drop)
    }

    fn source_path(&self, node: usize) -> anyhow::Result<String> {
        let list = self.apis[node].read("/api/v1/sources")?;
        let mut own = items(&list["sources"]).iter().filter(|source| !is_portal(source));
        let source = own.next().context("the source is gone")?;
        Ok(format!("/api/v1/sources/{}", text(&source["id"])))
    }
}
