//! The operations of staff and visitors on datasets, files and submissions.

use anyhow::{Context as _, ensure};
use dela_protocol::agency::profile_iri;
use serde_json::{Value, json};

use super::catalogues::{SPECIFICATION, describe, title};
use super::{Outcome, Response, Step, System, text};
use crate::model::operation::{DATASETS, Kind, NODES};
use crate::model::state::{Access, Disk, File, Model};
use crate::model::violation::Invariant;

const ACCESS_RIGHTS: &str = "http://publications.europa.eu/resource/authority/access-right";

impl Step<'_> {
    /// Returns the operation's file in one of the two models.
    fn file<'a>(&self, model: &'a Model) -> &'a File {
        let target = self.operation;
        &model.nodes[target.node].catalogue.datasets[target.dataset].files[target.file]
    }

    fn has_full_disk(&self) -> bool {
        self.before.nodes[self.operation.node].disk == Disk::Full
    }
}

impl System {
    pub(super) fn dataset_path(&self, step: Step<'_>) -> String {
        let id = &self.datasets[&(step.operation.node, step.operation.dataset)];
        format!("/api/v1/datasets/{id}")
    }

    /// Sends a change. On a full disk, it is sent only once, because waiting would not help.
    fn send(
        &self,
        step: Step<'_>,
        method: &str,
        path: &str,
        media_type: &str,
        body: &str,
    ) -> anyhow::Result<Response> {
        let api = &self.apis[step.operation.node];
        if step.has_full_disk() {
            api.send_as_staff(method, path, media_type, body.as_bytes())
        } else {
            api.send_patiently(method, path, media_type, body.as_bytes())
        }
    }

    /// Sends a change that takes data away, which a node must never refuse.
    fn take_away(
        &self,
        step: Step<'_>,
        method: &str,
        path: &str,
        body: &str,
    ) -> anyhow::Result<()> {
        let response = self.send(step, method, path, "text/turtle", body)?;
        Invariant::NothingPrivate
            .require(response.is_success(), || format!("taking data away is refused: {response}"))
    }

    pub(super) fn group_files(&self, step: Step<'_>) -> anyhow::Result<()> {
        let target = step.operation;
        let [first, second] =
            &step.before.nodes[target.node].catalogue.datasets[target.dataset].files;
        let change = match target.kind {
            Kind::Join => json!({"add": ["*"]}),
            Kind::Date => json!({
                "periods": "month",
                "period_of": {&first.name: "2025-01", &second.name: "2025-02"},
            }),
            _ => json!({"dissolve": true}),
        };
        let path = format!("{}/tables", self.dataset_path(step));
        self.send(step, "PATCH", &path, "application/json", &change.to_string())?.json().map(drop)
    }

    pub(super) fn change_dataset(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let index = step.operation.dataset;
        let dataset = &step.after.nodes[node].catalogue.datasets[index];
        let profile = profile_iri(&self.agencies[node].parse()?);
        let name = &self.cluster.members[node].sample.name;
        let publisher = format!("<{profile}> <http://xmlns.com/foaf/0.1/name> \"{name}\" .");
        let turtle_with_access = |access: &str| {
            let further_properties = format!(
                "dct:conformsTo <{SPECIFICATION}> ; dct:accessRights <{ACCESS_RIGHTS}/{access}> ; \
                 dct:publisher <{profile}> ;"
            );
            describe(
                dataset.origin.unwrap_or(node),
                DATASETS[index],
                dataset.title,
                &further_properties,
            ) + &publisher
        };
        match step.operation.kind {
            Kind::Withdraw => self.take_away(step, "DELETE", &self.dataset_path(step), ""),
            Kind::Restrict => {
                self.take_away(step, "POST", "/api/v1/datasets", &turtle_with_access("NON_PUBLIC"))
            }
            kind => {
                let body = turtle_with_access("PUBLIC");
                let report = self.send(step, "POST", "/api/v1/datasets", "text/turtle", &body)?;
                let id = text(&report.json()?["id"]).to_owned();
                self.datasets.insert((node, index), id.clone());

                let newest = dataset.files.iter().filter_map(|file| file.editions.last());
                let hashes: Vec<String> =
                    newest.map(|edition| step.after.editions[*edition].hash()).collect();
                match kind {
                    Kind::Reopen => {
                        hashes.iter().try_for_each(|hash| self.restore_from_trash(node, hash, None))
                    }
                    // The dataset's id stands for all its files.
                    Kind::ReopenWhole if !hashes.is_empty() => {
                        self.restore_from_trash(node, &id, None)
                    }
                    _ => Ok(()),
                }
            }
        }
    }

    /// Renames an agency, and waits until none of its datasets has the former name.
    pub(super) fn rename_agency(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        self.wait_until_ready(node)?;
        self.stop(node, step.before)?;
        let new_name = format!("Provverket {}", step.after.serial);
        let former_name = std::mem::replace(&mut self.cluster.members[node].sample.name, new_name);
        self.launch(node, step.after)?;
        let datasets = step.after.nodes[node].catalogue.datasets.iter().enumerate();
        for (index, _) in datasets.filter(|(_, dataset)| dataset.is_listed()) {
            let path = format!("/api/v1/datasets/{}", self.datasets[&(node, index)]);
            self.wait(|| {
                let dataset = self.apis[node].read(&path)?;
                let publisher = &dataset["resource"]["publisher"][0]["name"][0]["text"];
                ensure!(
                    *publisher != former_name,
                    "{} still has the name {former_name}",
                    DATASETS[index]
                );
                Ok(())
            })?;
        }
        Ok(())
    }

    pub(super) fn hand_over(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let former = step.operation.node;
        let successor = step.before.successor(former);
        let id = &self.datasets[&(former, step.operation.dataset)];
        let request_handover = |action: &str, node: usize, other: usize| {
            let request = json!({"agency": self.agencies[other], "datasets": [id]});
            let report =
                self.apis[node].change("POST", &format!("/api/v1/handover/{action}"), &request)?;
            ensure!(report["datasets"][0]["is_changed"] == true, "{action} gives {report}");
            Ok(text(&report["datasets"][0]["id"]).to_owned())
        };
        let new_id = request_handover("take", successor, former)?;
        // It is refused until the copy has arrived.
        self.wait(|| request_handover("give", former, successor))?;
        self.datasets.insert((successor, step.operation.dataset), new_id);
        Ok(())
    }

    pub(super) fn patch(&self, step: Step<'_>) -> anyhow::Result<()> {
        let change = json!({"title": [{"text": title(step.after.serial)}]});
        self.apis[step.operation.node].change("PATCH", &self.dataset_path(step), &change).map(drop)
    }

    /// Runs a script that knows nothing about access rights or specifications.
    pub(super) fn run_script(&self, step: Step<'_>) -> anyhow::Result<Outcome> {
        let target = step.operation;
        let origin = step.before.nodes[target.node].catalogue.datasets[target.dataset].origin;
        let host = NODES[origin.unwrap_or(target.node)];
        let fields = json!({
            "iri": format!("https://{host}.example/{}", DATASETS[target.dataset]),
            "title": [{"text": title(step.after.serial), "language": "sv"}],
            "description": [{"text": "Ett prov.", "language": "sv"}],
        });
        self.apis[target.node].change("POST", "/api/v1/datasets", &fields)?;
        if step.before.nodes[target.node].catalogue.datasets[target.dataset].access
            == Access::Public
        {
            return self.upload(step);
        }
        let edition = step.after.editions.last().context("the model made no edition")?;
        let path = format!("{}/files?name={}", self.dataset_path(step), edition.name);
        let response = self.send(step, "POST", &path, "text/csv", &edition.original())?;
        Invariant::LastWord.require(response.status == 422, || {
            format!("a script shares a file of a restricted dataset: {response}")
        })?;
        Ok(Outcome::Acknowledged)
    }

    /// Restores the file with an edition's hash, or all files of the dataset with an id.
    fn restore_from_trash(&self, node: usize, id: &str, name: Option<&str>) -> anyhow::Result<()> {
        let query = name.map_or_default(|name| format!("?name={name}"));
        let path = format!("/api/v1/trash/{id}/restore{query}");
        let response = self.apis[node].send_patiently("POST", &path, "application/json", b"")?;
        Invariant::NothingLost.require(response.is_success(), || response.to_string())
    }

    pub(super) fn undo_removal(&self, step: Step<'_>) -> anyhow::Result<()> {
        let file = step.file(step.before);
        let newest = file.trashed.last().context("nothing is in the trash")?;
        let new_name = (file.trashed_name != file.name).then_some(file.name.as_str());
        self.restore_from_trash(
            step.operation.node,
            &step.before.editions[*newest].hash(),
            new_name,
        )
    }

    pub(super) fn erase_trashed(&self, step: Step<'_>) -> anyhow::Result<()> {
        let newest = step.file(step.before).trashed.last().context("nothing is in the trash")?;
        let hash = step.before.editions[*newest].hash();
        self.take_away(step, "DELETE", &format!("/api/v1/trash/{hash}?personal_data=true"), "")
    }

    pub(super) fn empty_trash(&self, node: usize) -> anyhow::Result<()> {
        self.apis[node].change("DELETE", "/api/v1/trash", &Value::Null).map(drop)
    }

    pub(super) fn upload(&self, step: Step<'_>) -> anyhow::Result<Outcome> {
        let mut path =
            format!("{}/files?name={}", self.dataset_path(step), step.file(step.after).name);
        if step.operation.kind == Kind::Rename {
            path = format!("{path}&replaces={}", step.file(step.before).name);
        }
        for edition in &step.after.editions[step.before.editions.len()..] {
            let response = self.send(step, "POST", &path, "text/csv", &edition.original())?;
            if !response.is_success() && step.has_full_disk() {
                return Ok(Outcome::Refused);
            }
            response.json()?;
        }
        Ok(Outcome::Acknowledged)
    }

    pub(super) fn upload_page(&self, step: Step<'_>) -> anyhow::Result<()> {
        let page = step.after.editions.last().context("the model made no edition")?;
        let path = format!("{}/files?name={}", self.dataset_path(step), page.name);
        let response = self.send(step, "POST", &path, "text/csv", &page.original())?;
        Invariant::NoFalseGreen
            .require(response.status == 422, || format!("a login page is not refused: {response}"))
    }

    pub(super) fn redact(&self, step: Step<'_>) -> anyhow::Result<()> {
        let rules = if step.operation.kind == Kind::MaskMore {
            json!([{"action": "mask", "columns": ["name"], "filter": {"name": "Plats 2"}}])
        } else {
            json!([
                {"action": "mask", "columns": ["name"]},
                {"action": "drop-columns", "columns": ["number", "note"]},
            ])
        };
        for file in &step.after.nodes[step.operation.node].catalogue.datasets[0].files {
            let path =
                format!("{}/redaction?name={}&future=true", self.dataset_path(step), file.name);
            self.apis[step.operation.node].change("PATCH", &path, &json!({"rules": rules}))?;
        }
        Ok(())
    }

    pub(super) fn revert(&self, step: Step<'_>) -> anyhow::Result<()> {
        let file = step.file(step.after);
        let newest = file.editions.last().context("the file has no edition")?;
        let hash = step.after.editions[*newest].hash();
        let path =
            format!("{}/files/current?name={}&edition={hash}", self.dataset_path(step), file.name);
        self.apis[step.operation.node].change("POST", &path, &Value::Null).map(drop)
    }

    pub(super) fn change_kept_edition(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let [before, after] =
            [step.before, step.after].map(|model| &model.nodes[node].local.spared);
        let edition = before.symmetric_difference(after).next().context("nothing has changed")?;
        let name = &step.file(step.after).name;
        let hash = step.after.editions[*edition].hash();

        let method = if step.operation.kind == Kind::Keep { "PUT" } else { "DELETE" };
        let path = format!("{}/files/kept?name={name}&edition={hash}", self.dataset_path(step));
        self.apis[node].change(method, &path, &Value::Null).map(drop)
    }

    pub(super) fn remove(&self, step: Step<'_>) -> anyhow::Result<()> {
        let file = step.file(step.before);
        let options = match step.operation.kind {
            Kind::Remove => "&trash=false".to_owned(),
            Kind::Erase => "&personal_data=true".to_owned(),
            Kind::EraseEdition => {
                let newest = file.editions.last().context("the file has no edition")?;
                format!("&personal_data=true&edition={}", step.before.editions[*newest].hash())
            }
            _ => String::new(),
        };
        let path =
            format!("{}/files?name={}{options}", self.dataset_path(step), file.name_to_erase());
        self.take_away(step, "DELETE", &path, "")
    }

    pub(super) fn submit_question(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let api = &self.apis[step.operation.node];
        let page = self.wait(|| {
            let page = api.get("/ask")?;
            ensure!(page.is_success(), "{page}");
            Ok(String::from_utf8(page.body)?)
        })?;
        let form_token =
            page.split("name=\"form\" value=\"").nth(1).context("the page has no form")?;
        let form_token = form_token.split('"').next().unwrap_or_default();
        let serial = step.after.serial;
        let body =
            format!("form={form_token}&kind=question&title=Finns+uppgift+{serial}&text=Tack");
        let headers = [("content-type", "application/x-www-form-urlencoded")];
        let response = api.send("POST", "/ask", &headers, body.as_bytes())?;
        let path = response.location.clone().with_context(|| response.to_string())?;
        self.submissions.insert(serial, path);
        Ok(())
    }
}
