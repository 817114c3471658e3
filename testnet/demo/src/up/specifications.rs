//! Publishes the sample specifications and the datasets that follow them.

use std::fs;

use anyhow::{Context as _, ensure};
use dela_cli::{InputFormat, PublishOptions, Upload};
use dela_protocol::api::{NewCampaign, SpecificationList, SpecificationView, TableChange};
use serde::Serialize;
use serde_json::json;

use super::share;
use crate::cluster::{Cluster, Member};
use crate::sample::SampleFile;
use crate::sample::joined::{
    BATHING_PLACES, HAVSVIK_BATHING_PLACES, LEDGER, MASKED_LEDGER, MASKING_RULES, NeighbourDataset,
    POPULATION, SampleSpecification, neighbour_datasets,
};

/// The page of a sample specification's combined table.
#[derive(Debug, Serialize)]
pub(super) struct CombinedPage {
    pub(super) title: &'static str,
    pub(super) url: String,
}

/// Publishes the sample specifications and their datasets that the federation lacks, through the
/// members at these indices. The nodes must have converged, and the first member must have its
/// sample catalogue if it is among them. Returns the number of new datasets.
pub fn publish_specifications(cluster: &Cluster, indices: &[usize]) -> anyhow::Result<u64> {
    let selected_member =
        |index: usize| if indices.contains(&index) { cluster.members.get(index) } else { None };
    let Some(author) = indices.first().and_then(|index| selected_member(*index)) else {
        return Ok(0);
    };

    for specification in [BATHING_PLACES, LEDGER] {
        if find_specification_id(author, &specification)?.is_none() {
            add_specification(author, &specification)?;
        }
    }

    if author.client.campaigns()?.value.campaigns.is_empty() {
        announce_ledger_campaign(author)?;
    }

    if let Some(havsvik) = selected_member(0) {
        share(&havsvik.client, &HAVSVIK_BATHING_PLACES)?;
        share(&havsvik.client, &POPULATION)?;
    }

    let mut new_datasets = 0;
    for dataset in neighbour_datasets() {
        let last = cluster.members.len().saturating_sub(1);
        let Some(host) = selected_member(dataset.host.min(last)) else { continue };
        // An earlier run with fewer nodes may have published it at another one.
        if host.client.datasets_with_iri(dataset.iri)?.value.total > 0 {
            continue;
        }

        publish_neighbour_dataset(host, &dataset)?;
        new_datasets += 1;
    }
    Ok(new_datasets)
}

/// Announces a campaign for the supplier ledger, with a deadline in March of next year.
fn announce_ledger_campaign(author: &Member) -> anyhow::Result<()> {
    let started_at = author.client.status()?.value.started_at.to_string();
    let this_year: u32 = format!("{started_at:.4}").parse()?;

    let mut campaign = NewCampaign::default();
    LEDGER.iri.clone_into(&mut campaign.specification);
    "Alla kommuner delar sin leverantörsreskontra".clone_into(&mut campaign.title);
    campaign.deadline = format!("{}-03", this_year + 1);
    campaign.municipalities = true;
    author.client.announce_campaign(&campaign)?;
    Ok(())
}

fn publish_neighbour_dataset(host: &Member, dataset: &NeighbourDataset) -> anyhow::Result<()> {
    let mut body = dataset.turtle.as_bytes();
    let upload = Upload {
        bytes: u64::try_from(body.len())?,
        body: &mut body,
        media_type: "text/turtle",
        format: Some(InputFormat::Turtle),
        base: None,
    };
    host.client.publish_rdf(upload, PublishOptions::default())?;

    for file in &dataset.files {
        if dataset.iri == MASKED_LEDGER {
            share_redacted(host, file, MASKING_RULES)?;
        } else {
            share(&host.client, file)?;
        }
    }

    // Only a monthly ledger has several files, and they form one table.
    if dataset.files.len() > 1 {
        let mut change = TableChange::default();
        change.table = Some("fakturor-2025".to_owned());
        change.add.push("fakturor-2025-*".to_owned());
        host.client.change_tables(dataset.iri, &change)?;
    }
    Ok(())
}

/// Shares a file through redaction rules, which are given as JSON.
fn share_redacted(host: &Member, file: &SampleFile, rules: &str) -> anyhow::Result<()> {
    let found = host.client.datasets_with_iri(file.dataset)?.value.datasets;
    let id = found.first().context("a sample dataset is missing")?.id;
    let token = fs::read_to_string(host.data.join("token"))?;
    let mut response = agent()
        .post(format!("{}/api/v1/datasets/{id}/files", host.http))
        .query("name", file.name)
        .query("redact", rules)
        .header("authorization", format!("Bearer {}", token.trim()))
        .content_type("application/octet-stream")
        .send(file.bytes)?;
    let text = response.body_mut().read_to_string()?;
    ensure!(response.status().is_success(), "could not share {}: {text}", file.name);
    Ok(())
}

pub(super) fn agent() -> ureq::Agent {
    ureq::Agent::config_builder().proxy(None).http_status_as_error(false).build().new_agent()
}

/// Publishes a sample specification at a node, and returns its id.
pub fn add_specification(
    author: &Member,
    specification: &SampleSpecification,
) -> anyhow::Result<String> {
    let SampleSpecification { iri, title, description, schema, aliases, .. } = specification;
    let body = json!({
        "title": title,
        "description": description,
        "version": "1.0",
        "iris": [iri],
        "schema": schema,
        "aliases": aliases,
    });
    let token = fs::read_to_string(author.data.join("token"))?;
    let mut response = agent()
        .post(format!("{}/api/v1/specifications", author.http))
        .header("authorization", format!("Bearer {}", token.trim()))
        .content_type("application/json")
        .send(body.to_string())?;
    let text = response.body_mut().read_to_string()?;
    ensure!(response.status().is_success(), "could not publish the specification {title}: {text}");
    Ok(serde_json::from_str::<SpecificationView>(&text)?.id.to_string())
}

/// Returns the id of a sample specification, if a node has it.
fn find_specification_id(
    member: &Member,
    specification: &SampleSpecification,
) -> anyhow::Result<Option<String>> {
    let request = agent().get(format!("{}/api/v1/specifications", member.http));
    let text = request.query("q", specification.iri).call()?.body_mut().read_to_string()?;
    let list: SpecificationList = serde_json::from_str(&text)
        .with_context(|| format!("could not list the specifications: {text}"))?;
    let found = list.specifications.iter().find(|listed| listed.iri == specification.iri);
    Ok(found.map(|listed| listed.id.to_string()))
}

/// Returns the combined tables' pages on the last node. Data folders from an earlier version may
/// have none.
pub(super) fn combined_pages(cluster: &Cluster) -> anyhow::Result<Vec<CombinedPage>> {
    let last = cluster.members.last().context("the federation has no nodes")?;
    let mut pages = Vec::new();
    for specification in [BATHING_PLACES, LEDGER] {
        if let Some(id) = find_specification_id(last, &specification)? {
            // A start page shows a combined table once it has been built.
            for member in cluster.members.iter().take(3) {
                agent()
                    .get(format!("{}/api/v1/specifications/{id}/coverage", member.http))
                    .call()?;
            }
            let url = format!("{}/specification/{id}", last.http);
            pages.push(CombinedPage { title: specification.title, url });
        }
    }
    Ok(pages)
}
