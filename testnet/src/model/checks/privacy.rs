//! Checks that no route serves a private edition, and that no data folder keeps a removed one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Check;
use super::answers::figure_paths;
use crate::model::edition::{EditionId, REDACTED, SEARCH_WORD, markers_in_folder};
use crate::model::operation::NODES;
use crate::model::state::{Access, Node, Process, Reason, Standing, Store};
use crate::model::system::items;
use crate::model::violation::Invariant;

impl Check<'_> {
    /// Returns the editions that this node must not serve by now.
    pub(super) fn secret_editions(self) -> BTreeMap<EditionId, Reason> {
        let all = self.model.nodes.iter().flat_map(|agency| &agency.catalogue.secrets);
        let reached = all.filter(|(_, secret)| secret.reached.contains(&self.node));
        reached.map(|(edition, secret)| (*edition, secret.reason)).collect()
    }

    pub(super) fn check_routes(self) -> anyhow::Result<()> {
        let mut secrets = self.secret_editions();
        for edition in self.model.editions.iter().filter(|edition| edition.publisher != self.node) {
            if self.model.nodes[edition.publisher].standing == Standing::Revoked {
                secrets.entry(edition.id).or_insert(Reason::Revoked);
            }
        }
        for path in self.paths_to(&secrets) {
            self.system.wait(|| {
                let served = self.editions_in(&self.system.apis[self.node].get(&path)?.body);
                let leak = served.iter().find_map(|edition| secrets.get_key_value(edition));
                let Some((edition, reason)) = leak else { return Ok(()) };
                let invariant = match reason {
                    Reason::Overruled => Invariant::LastWord,
                    _ => Invariant::NothingPrivate,
                };
                let node = NODES[self.node];
                Err(invariant
                    .violated(format!("{path} at {node} has edition {edition} ({reason:?})")))
            })?;
        }
        Ok(())
    }

    /// Checks that no edition of a removed file can still be accepted.
    pub(super) fn check_held_editions(self) -> anyhow::Result<()> {
        let secrets = &self.model.nodes[self.node].catalogue.secrets;
        let removed = secrets.iter().filter(|(_, secret)| secret.reason >= Reason::Removed);
        let removed_hashes: Vec<String> =
            removed.map(|(id, _)| self.model.editions[*id].held_hash()).collect();
        self.system.wait(|| {
            let held_list = self.system.apis[self.node].read("/api/v1/held")?.to_string();
            Invariant::NothingPrivate
                .require(!removed_hashes.iter().any(|hash| held_list.contains(hash)), || {
                    format!("an edition of a removed file waits for review at {}", NODES[self.node])
                })
        })
    }

    /// Checks that the data folder has no redacted cell, except in a held original.
    pub(super) fn check_redacted_cells(self) -> anyhow::Result<()> {
        if !self.model.nodes.iter().any(Node::redacts) {
            return Ok(());
        }
        let data = self.system.data(self.node);
        self.system.wait(|| {
            let mut found = markers_in_folder(data);
            found.retain(|(id, path)| *id == REDACTED && !path.starts_with(data.join("held")));
            Invariant::NothingPrivate
                .require(found.is_empty(), || format!("redacted cells remain: {found:?}"))
        })
    }

    /// Returns the public routes that could show these editions.
    fn paths_to(self, secrets: &BTreeMap<EditionId, Reason>) -> BTreeSet<String> {
        let specification = &self.system.specification;
        let mut paths = BTreeSet::new();
        for edition in secrets.keys().map(|id| &self.model.editions[*id]) {
            let id = &self.system.datasets[&(edition.publisher, edition.dataset)];
            let hash = edition.hash();
            paths.extend(figure_paths(&format!("/specification/{specification}"), ""));
            paths.extend(figure_paths(
                &format!("/dataset/{id}"),
                &format!("&_file={}", edition.name),
            ));
            paths.extend([
                format!("/api/v1/datasets?q={SEARCH_WORD}"),
                format!("/api/v1/specifications/{specification}/rows?_limit=1000"),
                format!("/api/v1/datasets/{id}"),
                format!("/dataset/{id}"),
                format!("/api/v1/datasets/{id}/rows"),
                format!("/api/v1/datasets/{id}/rows?_file=*"),
                format!("/dataset/{id}/embed?name__groupby&amount__sum"),
            ]);

            let files =
                &self.model.nodes[edition.publisher].catalogue.datasets[edition.dataset].files;
            for name in [&edition.name, &files[edition.file].name] {
                paths.extend([
                    format!("/dataset/{id}/file/{name}"),
                    format!("/dataset/{id}/file/{name}?edition={hash}"),
                    format!("/api/v1/datasets/{id}/rows?_file={name}"),
                ]);
            }
        }
        paths
    }

    /// Checks that the data folder has neither personal data nor an edition whose removal this node
    /// has confirmed. If its disk prevents the erasure, a problem is enough until it confirms.
    pub(super) fn check_data_folder(self) -> anyhow::Result<()> {
        let agency = &self.model.nodes[self.node];
        let mut removed = self.secret_editions();
        removed.retain(|edition, reason| *reason >= Reason::Removed && self.must_erase(*edition));

        if removed.is_empty() {
            return Ok(());
        }

        let is_hindered = !self.has_space() || agency.store == Store::Separate;
        self.system.wait(|| {
            // A confirmation is read first, so that it cannot be newer than the folder's content.
            let confirmed = self.confirmed_hashes()?;
            let is_excused = is_hindered && !self.relevant_problems()?.is_empty();
            for (edition, path) in markers_in_folder(self.system.data(self.node)) {
                let Some(reason) = removed.get(&edition) else { continue };
                let is_confirmed = confirmed.contains(&self.model.editions[edition].hash());
                let may_remain = !is_confirmed && (*reason == Reason::Removed || is_excused);
                Invariant::NothingPrivate.require(may_remain, || {
                    let state = if is_confirmed { "confirmed" } else { "no problem says so" };
                    format!("{} still has edition {edition} ({reason:?}; {state})", path.display())
                })?;
            }
            Ok(())
        })
    }

    /// Returns whether this node must erase its copy of an edition that has been removed.
    fn must_erase(self, id: EditionId) -> bool {
        let agency = &self.model.nodes[self.node];
        let edition = &self.model.editions[id];
        if edition.publisher == self.node {
            // The store keeps the agency's own rows until the node can publish the removal.
            return agency.process == Process::Confirmed;
        }

        // A successor has no power over the former publisher's trash.
        let access = agency.catalogue.datasets[edition.dataset].access;
        agency.is_in_federation() && access != Access::HandedOver
    }

    /// Returns the hashes of the editions whose publishers list this node as having confirmed.
    fn confirmed_hashes(self) -> anyhow::Result<BTreeSet<String>> {
        let agency = &self.system.agencies[self.node];
        let mut hashes = BTreeSet::new();
        for node in (0..self.model.nodes.len()).filter(|node| self.model.nodes[*node].is_running())
        {
            for removal in (Self { node, ..self }).removals()? {
                if items(&removal["confirmed"]).iter().any(|party| party["agency"] == *agency) {
                    hashes.extend(removal["edition"].as_str().map(str::to_owned));
                }
            }
        }
        Ok(hashes)
    }

    fn removals(self) -> anyhow::Result<Vec<Value>> {
        let mut removals = Vec::new();
        let mut after = String::new();
        loop {
            let path = format!("/api/v1/replicas/removals?limit=100{after}");
            let page = self.system.apis[self.node].read(&path)?;
            removals.extend_from_slice(items(&page["removals"]));
            let Some(next) = page["next"].as_str() else { return Ok(removals) };
            after = format!("&after={next}");
        }
    }

    /// Checks that a removal of personal data does not wait for a member that is able to confirm.
    pub(super) fn check_confirmations(self) -> anyhow::Result<()> {
        let publisher = &self.model.nodes[self.node];
        let secrets = publisher.catalogue.secrets.iter();
        let erased = secrets.filter(|(_, secret)| secret.reason == Reason::Erased);
        let erased_hashes: Vec<String> =
            erased.map(|(id, _)| self.model.editions[*id].hash()).collect();
        if erased_hashes.is_empty()
            || !self.model.is_calm()
            || publisher.standing != Standing::Member
        {
            return Ok(());
        }
        let is_able_to_confirm = |party: &&Value| {
            self.model.nodes.iter().zip(&self.system.agencies).any(|(node, agency)| {
                party["agency"] == *agency
                    && node.standing == Standing::Member
                    && node.store != Store::Separate
            })
        };
        self.system.wait(|| {
            let mut removals = self.removals()?;
            removals.retain(|removal| erased_hashes.iter().any(|hash| removal["edition"] == *hash));
            let mut waiting = removals.iter().flat_map(|removal| items(&removal["waiting"]));
            let Some(party) = waiting.find(is_able_to_confirm) else { return Ok(()) };
            let node = NODES[self.node];
            let evidence = format!("a removal at {node} waits in vain for {}", party["name"]);
            Err(Invariant::NoFalseGreen.violated(evidence))
        })
    }
}
