//! Founds the federation, and changes its members' standing and keys.

use std::time::Duration;

use anyhow::ensure;
use serde_json::{Value, json};

use super::{Step, System, items, require_success, text};
use crate::model::operation::{Kind, NODES};
use crate::model::state::{HUB, Model, Standing, Store};

impl System {
    /// Starts the hub, which publishes the specification, and admits the leaves.
    pub(super) fn found_federation(&mut self) -> anyhow::Result<()> {
        self.launch_at(HUB, Store::Ordinary, Duration::ZERO)?;
        self.specification = self.publish_specification()?;
        let leaves = HUB + 1..self.apis.len();
        for leaf in leaves.clone() {
            let invitation = self.apis[HUB].read("/api/v1/federation/invitation")?;
            let member = &mut self.cluster.members[leaf];
            // A node that accepts no connections is a leaf.
            member.p2p.clear();
            let agency = member.sample.name.clone();
            let join = ["--agency", &agency, "join", text(&invitation["invitation"])];
            require_success(&self.run_delad(leaf, &join)?)?;
            self.launch_at(leaf, Store::Ordinary, Duration::ZERO)?;
        }
        for member in &self.cluster.members {
            self.agencies.push(member.client.status()?.value.agency.to_string());
        }
        for leaf in leaves.clone() {
            self.admit(leaf)?;
        }
        let specification = format!("/api/v1/specifications/{}", self.specification);
        for leaf in leaves {
            self.wait_until_ready(leaf)?;
            self.wait(|| self.apis[leaf].read(&specification))?;
        }
        Ok(())
    }

    pub(super) fn change_standing(&self, step: Step<'_>) -> anyhow::Result<()> {
        let leaf = step.operation.node;
        let agency = &self.agencies[leaf];
        match step.operation.kind {
            Kind::Suspend => {
                self.pass_motion(leaf, &json!({"kind": "suspend", "agency": agency}), "suspended")
            }
            Kind::Readmit => {
                self.pass_motion(leaf, &json!({"kind": "admit", "agency": agency}), "member")
            }
            Kind::Rejoin => {
                self.admit(leaf)?;
                self.wait_until_ready(leaf)?;
                self.wait_for_members(step.after)
            }
            Kind::Resign => {
                if step.before.author == leaf {
                    self.hand_over_specification(leaf, HUB)?;
                }
                self.apis[leaf].change("POST", "/api/v1/federation/resignation", &json!({}))?;
                self.wait_for_standing(leaf, "resigned")?;
                self.wait_for_members(step.after)
            }
            _ => {
                let disposition = step.after.disposition();
                let motion =
                    json!({"kind": "revoke", "agency": agency, "disposition": disposition});
                self.pass_motion(leaf, &motion, "revoked")?;
                if step.before.author != step.after.author {
                    self.publish_specification()?;
                }
                self.wait_for_members(step.after)
            }
        }
    }

    fn admit(&self, leaf: usize) -> anyhow::Result<()> {
        let card = self.apis[leaf].read("/api/v1/federation/card")?;
        self.pass_motion(leaf, &json!({"kind": "admit", "card": card["card"]}), "member")
    }

    /// Waits until the hub's report counts no leaver, whether or not its records are kept.
    fn wait_for_members(&self, model: &Model) -> anyhow::Result<()> {
        let expected = model.nodes.iter().filter(|node| node.standing != Standing::Revoked).count();
        self.wait(|| {
            let report = self.apis[HUB].read("/api/v1/report")?;
            let mut figures =
                items(&report["sections"]).iter().flat_map(|section| items(&section["figures"]));
            let members = figures.find(|figure| figure["name"] == "members");
            ensure!(
                members.is_some_and(|figure| figure["value"] == expected),
                "the report has {members:?}"
            );
            Ok(())
        })
    }

    /// Passes a motion with the hub's vote, and waits until the federation's nodes know the standing.
    fn pass_motion(&self, leaf: usize, motion: &Value, standing: &str) -> anyhow::Result<()> {
        self.apis[HUB].change("POST", "/api/v1/federation/motions", motion)?;
        self.wait_for_standing(leaf, standing)
    }

    fn wait_for_standing(&self, leaf: usize, standing: &str) -> anyhow::Result<()> {
        for (api, name) in self.apis.iter().zip(NODES) {
            self.wait(|| {
                let council = api.read("/api/v1/federation/council")?;
                let mut members = items(&council["members"]).iter();
                let entry = members.find(|member| member["agency"] == self.agencies[leaf]);
                let known_standing = entry.map_or("unknown", |entry| text(&entry["standing"]));
                ensure!(
                    known_standing == standing,
                    "at {name}, {} is still {known_standing}",
                    NODES[leaf]
                );
                Ok(())
            })?;
        }
        Ok(())
    }

    pub(super) fn move_away(&self, node: usize) -> anyhow::Result<()> {
        let federation =
            || anyhow::Ok(self.cluster.members[node].client.status()?.value.federation);
        let former = federation()?.id;
        self.apis[node].change("POST", "/api/v1/federation/found", &json!({"name": "Egen"}))?;
        self.wait(|| {
            let has_moved = federation()?.id != former && !self.data(node).join("carry").exists();
            ensure!(has_moved, "{} has not finished its move", NODES[node]);
            Ok(())
        })?;
        self.wait_until_ready(node)
    }

    pub(super) fn rotate(&self, node: usize) -> anyhow::Result<()> {
        self.wait_until_ready(node)?;
        self.apis[node].change("POST", "/api/v1/federation/key", &json!({}))?;
        self.wait_until_ready(node)
    }
}
