//! Operations on what the members share: the specification and notices.

use anyhow::ensure;
use serde_json::{Value, json};

use super::catalogues::SPECIFICATION;
use super::{Step, System, items, text};
use crate::model::state::HUB;

/// Later than any clock of a run.
const NOTICE_DAY: &str = "2090-01-31";

impl System {
    /// Publishes the specification at the hub, and returns its id.
    pub(super) fn publish_specification(&self) -> anyhow::Result<String> {
        let fields = json!([
            {"name": "name", "type": "string"},
            {"name": "amount", "type": "integer", "dela:summing": "always"},
        ]);
        let new = json!({"title": "Bidrag", "iris": [SPECIFICATION], "schema": {"fields": fields}});
        let published = self.apis[HUB].change("POST", "/api/v1/specifications", &new)?;
        Ok(text(&published["id"]).to_owned())
    }

    pub(super) fn hand_over_specification(
        &self,
        former: usize,
        successor: usize,
    ) -> anyhow::Result<()> {
        for (action, node, other) in [("take", successor, former), ("give", former, successor)] {
            let request = json!({"agency": self.agencies[other], "datasets": [SPECIFICATION]});
            // Each step is refused until the other agency's records have arrived.
            self.wait(|| {
                let path = format!("/api/v1/handover/{action}");
                let report = self.apis[node].change("POST", &path, &request)?;
                ensure!(report["datasets"][0]["is_changed"] == true, "{action} gives {report}");
                Ok(())
            })?;
        }
        Ok(())
    }

    pub(super) fn change_notice(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        if let Some(serial) = step.after.nodes[node].catalogue.notice {
            let new = json!({"title": "Möte", "day": NOTICE_DAY, "text": serial.to_string()});
            return self.apis[node].change("POST", "/api/v1/notices", &new).map(drop);
        }
        let notice = self.wait(|| {
            self.notice(node, node)?.ok_or_else(|| anyhow::anyhow!("the notice is missing"))
        })?;
        let path = format!("/api/v1/notices/{}", text(&notice["id"]));
        self.apis[node].change("DELETE", &path, &Value::Null).map(drop)
    }

    /// Returns an agency's notice, if a node shows it.
    pub fn notice(&self, node: usize, author: usize) -> anyhow::Result<Option<Value>> {
        let list = self.apis[node].read("/api/v1/notices")?;
        let mut notices = items(&list["notices"]).iter();
        Ok(notices.find(|notice| notice["agency"] == self.agencies[author]).cloned())
    }
}
