//! The operations on a node's named token. All its tokens have one name, as when staff replace one.

use serde_json::{Value, json};

use super::{Step, System, text};
use crate::model::operation::Kind;
use crate::model::state::Access;

impl System {
    pub(super) fn change_token(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let api = &self.apis[node];
        match step.operation.kind {
            Kind::AddToken => {
                let mut new_token = json!({"name": "script", "role": "publish"});
                let dataset_index = step.operation.dataset;
                let is_public = step.before.nodes[node].catalogue.datasets[dataset_index].access
                    == Access::Public;
                // Every second token is limited to one dataset.
                if is_public && step.after.serial.is_multiple_of(2) {
                    new_token["dataset"] = json!(self.datasets[&(node, dataset_index)]);
                }

                let created = api.change("POST", "/api/v1/tokens", &new_token)?;
                self.tokens.insert((node, step.after.serial), text(&created["token"]).to_owned());
                Ok(())
            }
            Kind::EnableToken => {
                api.change("POST", "/api/v1/tokens/script/enable", &Value::Null).map(drop)
            }
            _ => api.change("DELETE", "/api/v1/tokens/script", &Value::Null).map(drop),
        }
    }

    /// Returns whether a node accepts a token.
    pub fn accepts_token(&self, node: usize, secret: &str) -> anyhow::Result<bool> {
        let bearer = format!("Bearer {secret}");
        let response =
            self.apis[node].send("GET", "/api/v1/token", &[("authorization", &bearer)], b"")?;
        if response.status == 403 { Ok(false) } else { response.json().map(|_| true) }
    }
}
