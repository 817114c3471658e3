//! The catalogue of the last agency, which the others list before that agency publishes it itself.

use anyhow::{Context as _, ensure};
use dela_demo::web_server::Page;
use serde_json::{Value, json};

use super::{AGENCIES, Step, System, items, text};
use crate::model::listing::OWNER;
use crate::model::operation::Kind;
use crate::model::state::HUB;
use crate::model::violation::Invariant;

const SPECIFICATION: &str = "https://specifications.example/listed-grants";
const CATALOGUE_PATH: &str = "/portal.ttl";

/// For each listed dataset, a word that only its file has, and the sum of its amounts.
pub const LISTED_FILES: [(&str, u64); 2] = [("Kvarstaende", 1_000), ("Borttagen", 20)];

/// Returns whether a source is the catalogue that is listed.
pub fn is_portal(source: &Value) -> bool {
    text(&source["address"]).ends_with(CATALOGUE_PATH)
}

/// Returns the IRI of a dataset after a number of changes.
fn listed_iri(dataset: usize, changes: usize) -> String {
    format!("https://owner.example/{changes}/listed-{dataset}")
}

fn listed_csv(dataset: usize) -> String {
    let (word, sum) = LISTED_FILES[dataset];
    format!("recipient,granted\n{word} AB,{}\n{word} HB,1\n", sum - 1)
}

fn file_path(dataset: usize) -> String {
    format!("/listed-{dataset}.csv")
}

impl System {
    pub(super) fn change_listing(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let iri_changes = step.before.listing.iri_changes;
        self.wait_until_ready(node)?;
        match step.operation.kind {
            Kind::List => self.add_portal(node, true, iri_changes),
            Kind::Unlist => {
                self.apis[node].change("DELETE", &self.portal_path(node)?, &Value::Null).map(drop)
            }
            Kind::OwnerJoins => {
                self.apis[node].change("PUT", "/api/v1/links", &json!({"is_on": true}))?;
                self.add_portal(node, false, iri_changes)
            }
            Kind::OwnerUploads => self.upload_listed_file(),
            Kind::ChangeIris => self.change_iris(step),
            Kind::OwnerRemoves => self.remove_listed_file(step),
            Kind::Confirm => {
                self.harvest_portal(node)?;
                let answer =
                    json!({"member": self.agencies[OWNER], "organisation": AGENCIES[OWNER]});
                self.apis[node]
                    .change("POST", "/api/v1/organisations/confirmations", &answer)
                    .map(drop)
            }
            _ => {
                let claim = format!(
                    "<{}> a <http://www.w3.org/ns/dcat#Dataset> ; <http://purl.org/dc/terms/title> \"Anspråk\" ; \
                     <http://purl.org/dc/terms/conformsTo> <{SPECIFICATION}> .",
                    listed_iri(0, iri_changes)
                );
                let api = &self.apis[node];
                api.send_patiently("POST", "/api/v1/datasets", "text/turtle", claim.as_bytes())?
                    .json()
                    .map(drop)
            }
        }
    }

    /// Publishes the specification, and starts to serve the catalogue and its files.
    fn open_portal(&mut self) -> anyhow::Result<()> {
        let fields = json!([
            {"name": "recipient", "type": "string"},
            {"name": "granted", "type": "integer", "dela:summing": "always"},
        ]);
        let specification =
            json!({"title": "Stöd", "iris": [SPECIFICATION], "schema": {"fields": fields}});
        self.wait_until_ready(HUB)?;
        let published = self.apis[HUB].change("POST", "/api/v1/specifications", &specification)?;
        text(&published["id"]).clone_into(&mut self.listed_specification);

        for dataset in 0..LISTED_FILES.len() {
            self.site.serve(&file_path(dataset), Page::new("text/csv", listed_csv(dataset)));
        }
        self.serve_catalogue(0);
        Ok(())
    }

    fn serve_catalogue(&self, iri_changes: usize) {
        let datasets = (0..LISTED_FILES.len()).map(|dataset| {
            let url = self.site.url(&file_path(dataset));
            format!(
                "<{}> a dcat:Dataset ; dct:title \"Stöd {dataset}\"@sv ; dct:conformsTo <{SPECIFICATION}> ;\n\
                 dct:publisher [ <http://xmlns.com/foaf/0.1/name> \"{}\" ] ;\n\
                 dcat:distribution [ dcat:downloadURL <{url}> ;\n\
                 dct:license <http://creativecommons.org/publicdomain/zero/1.0/> ] .\n",
                listed_iri(dataset, iri_changes),
                AGENCIES[OWNER]
            )
        });
        let prefixes = "@prefix dct: <http://purl.org/dc/terms/> .\n\
                        @prefix dcat: <http://www.w3.org/ns/dcat#> .\n";
        let catalogue = prefixes.to_owned() + &datasets.collect::<String>();
        self.site.serve(CATALOGUE_PATH, Page::new("text/turtle", catalogue));
    }

    fn add_portal(&mut self, node: usize, is_listed: bool, changes: usize) -> anyhow::Result<()> {
        if self.listed_specification.is_empty() {
            self.open_portal()?;
        }
        let new = json!({"address": self.site.url(CATALOGUE_PATH), "listed": is_listed});
        self.apis[node].change("POST", "/api/v1/sources", &new)?;
        self.harvest_portal(node)?;
        self.note_listings(node, changes)
    }

    fn note_listings(&mut self, node: usize, iri_changes: usize) -> anyhow::Result<()> {
        (0..LISTED_FILES.len())
            .try_for_each(|dataset| self.note_listing(node, dataset, iri_changes))
    }

    /// Waits until a node has published a dataset of the catalogue, and remembers its id.
    fn note_listing(
        &mut self,
        node: usize,
        dataset: usize,
        iri_changes: usize,
    ) -> anyhow::Result<()> {
        let path = format!("/api/v1/datasets?iri={}", listed_iri(dataset, iri_changes));
        let id = self.wait(|| {
            let page = self.apis[node].read(&path)?;
            let mut listings = items(&page["datasets"]).iter();
            let own_listing = listings.find(|listing| listing["agency"] == self.agencies[node]);
            Ok(text(&own_listing.context("the harvest has not published a dataset")?["id"])
                .to_owned())
        })?;
        self.listings.insert((node, dataset), id);
        Ok(())
    }

    /// Publishes a dataset that nothing but its file ties to the first listed one.
    fn upload_listed_file(&self) -> anyhow::Result<()> {
        let description = format!(
            "<https://owner.example/uploaded> a <http://www.w3.org/ns/dcat#Dataset> ; \
             <http://purl.org/dc/terms/title> \"Våra stöd\" ; \
             <http://purl.org/dc/terms/conformsTo> <{SPECIFICATION}> ."
        );
        let api = &self.apis[OWNER];
        let published =
            api.send_patiently("POST", "/api/v1/datasets", "text/turtle", description.as_bytes())?;
        let path =
            format!("/api/v1/datasets/{}/files?name=stod.csv", text(&published.json()?["id"]));
        api.send_patiently("POST", &path, "text/csv", listed_csv(0).as_bytes())?.json().map(drop)
    }

    fn change_iris(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let iri_changes = step.before.listing.iri_changes + 1;
        self.serve_catalogue(iri_changes);
        self.listings.clear();
        if step.before.owner_publishes() {
            self.harvest_portal(OWNER)?;
            self.note_listings(OWNER, iri_changes)?;
        }
        for lister in &step.before.listing.listers {
            self.harvest_portal(*lister)?;
        }
        let listers = step.before.active_listers();
        listers.into_iter().try_for_each(|lister| self.note_listings(lister, iri_changes))
    }

    /// Harvests the catalogue, also if the source has been restored from a backup.
    fn harvest_portal(&self, node: usize) -> anyhow::Result<()> {
        let api = &self.apis[node];
        let source = self.portal_path(node)?;
        api.change("PATCH", &source, &json!({"paused": false}))?;
        // A request is refused while a scheduled harvest runs.
        self.wait(|| {
            let report = api.change("POST", &format!("{source}/run"), &Value::Null)?;
            ensure!(report["source"]["state"] == "in_step", "the harvest failed: {report}");
            Ok(())
        })
    }

    /// Removes the second file from the owner's server and node, and lets the listers check their links.
    fn remove_listed_file(&mut self, step: Step<'_>) -> anyhow::Result<()> {
        let url = self.site.serve(&file_path(1), Page::failure(404));
        if step.before.owner_publishes() {
            let path = format!("/api/v1/datasets/{}", self.listings[&(OWNER, 1)]);
            let name = text(&self.apis[OWNER].read(&path)?["files"][0]["name"]).to_owned();
            self.apis[OWNER].change(
                "DELETE",
                &format!("{path}/files?name={name}"),
                &Value::Null,
            )?;
        }
        for lister in step.before.active_listers() {
            self.harvest_portal(lister)?;
            let listing = &step.before.listing;
            // The first listing gives way to a confirmed owner's upload of the same file.
            if step.before.owner_has_upload() && listing.confirmed.contains(&lister) {
                self.note_listing(lister, 1, listing.iri_changes)?;
            } else {
                self.note_listings(lister, listing.iri_changes)?;
            }
            let link = json!({"link": url});
            self.wait(|| self.apis[lister].change("POST", "/api/v1/links/fetch", &link))?;

            // After a restart, the link would wait for its daily check.
            let dataset = format!("/api/v1/datasets/{}", self.listings[&(lister, 1)]);
            self.wait(|| {
                let files = self.apis[lister].read(&dataset)?["files"].take();
                Invariant::NothingPrivate.require(items(&files).is_empty(), || {
                    format!("{dataset} keeps a file that its owner has removed")
                })
            })?;
        }
        Ok(())
    }

    fn portal_path(&self, node: usize) -> anyhow::Result<String> {
        let list = self.apis[node].read("/api/v1/sources")?;
        let source = items(&list["sources"]).iter().find(|source| is_portal(source));
        Ok(format!("/api/v1/sources/{}", text(&source.context("the source is gone")?["id"])))
    }
}
