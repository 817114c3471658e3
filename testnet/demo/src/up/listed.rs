//! The sample's listed organisation: a municipality with a web site of its own, and no node.

use std::fs;

use anyhow::{Context as _, ensure};
use serde_json::json;

use super::specifications::agent;
use crate::cluster::Cluster;
use crate::web_server::{Page, WebServer};

const CATALOGUE: &str = include_str!("../../../samples/skarvo-kommun.ttl.in");
const FILE: &[u8] = include_bytes!("../../../samples/files/joined/skarvo-badplatser.csv");
const DATASET: &str = "https://data.skarvo.example/dataset/badplatser";
const CATALOGUE_PATH: &str = "/katalog.ttl";

/// The index of the member that lists it.
const LISTER: usize = 1;

/// Starts the municipality's site, and lets its lister reach it. The nodes must not be running yet.
pub(super) fn start_site(cluster: &mut Cluster) -> anyhow::Result<WebServer> {
    // A data folder that is reused has the site's address among its sources.
    let port_file = cluster.folder().join("listed-site-port");
    let saved_port = fs::read_to_string(&port_file).ok().and_then(|text| text.parse().ok());
    let site = WebServer::start(saved_port.unwrap_or(0)).or_else(|error| {
        crate::say(&format!("warning: the listed sample cannot use its earlier port: {error}"));
        WebServer::start(0)
    })?;
    if saved_port.is_none() {
        fs::write(port_file, site.port().to_string())?;
    }

    let file_url = site.serve("/badplatser.csv", Page::new("text/csv", FILE));
    site.serve(CATALOGUE_PATH, Page::new("text/turtle", CATALOGUE.replace("{file}", &file_url)));
    let settings =
        ["source_networks", "link_networks"].map(|name| format!("{name} = [\"127.0.0.1\"]"));
    cluster.member(LISTER)?.other_settings.extend(settings);
    Ok(site)
}

/// Lists the municipality if its lister is among the members at these indices, and waits until its
/// file has been copied. Returns the number of new datasets.
pub(super) fn list(
    cluster: &mut Cluster,
    site: &WebServer,
    indices: &[usize],
) -> anyhow::Result<u64> {
    let lister = cluster.member(LISTER)?;
    let client = lister.client.clone();
    if !indices.contains(&LISTER) || !client.sources()?.value.sources.is_empty() {
        return Ok(0);
    }

    let token =
        fs::read_to_string(lister.data.join("token")).context("could not read the token")?;
    let mut response = agent()
        .post(format!("{}/api/v1/sources", lister.http))
        .header("authorization", format!("Bearer {}", token.trim()))
        .content_type("application/json")
        .send(json!({ "address": site.url(CATALOGUE_PATH), "listed": true }).to_string())?;
    let text = response.body_mut().read_to_string()?;
    ensure!(response.status().is_success(), "could not list the sample municipality: {text}");

    cluster.wait_for(LISTER, "the listed file", |_| {
        // A dataset gets its columns once its file has been copied.
        let Ok(answer) = client.datasets_with_iri(DATASET) else { return false };
        answer.value.datasets.iter().any(|dataset| !dataset.columns.is_empty())
    })?;
    Ok(1)
}
