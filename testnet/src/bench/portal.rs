//! Benchmark of listing a whole portal with one command and default settings, and of replicating it to
//! a second node.
//!
//! The portal has the size and the shape of Sweden's: a few publishers have most datasets, and many
//! links fail or are slow. Only the loopback network is allowed beyond the defaults.

mod generate;

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_cli::Client;
use dela_protocol::api::{LinkState, Source};

use self::generate::Portal;
use super::memory::resident;
use super::table::{Row, Unit, figure};
use super::{Settings, progress};
use crate::cluster::Cluster;
use crate::sample;

/// The name of this benchmark.
pub(super) const NAME: &str = "portal";

/// The numbers of datasets and publishers, in a full run and in a quick one.
const SIZE: (usize, usize) = (24_000, 360);
const SIZE_QUICK: (usize, usize) = (120, 12);

/// The timeout for each step. An unoptimised build needs most of it.
const PATIENCE: Duration = Duration::from_secs(30 * 60);

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let (datasets, publishers) = if settings.quick { SIZE_QUICK } else { SIZE };
    let portal = Portal::start(datasets, publishers)?;
    let datasets = u64::try_from(datasets)?;
    let mut cluster = Cluster::prepare(&settings.program, sample::agencies(2), None)?;
    let networks =
        ["source_networks", "link_networks"].map(|name| format!("{name} = [\"127.0.0.1\"]"));
    cluster.member(0)?.other_settings.extend(networks);
    cluster.start_connected()?;
    let client = cluster.member(0)?.client.clone();

    progress(&format!(
        "{NAME}: listing {datasets} datasets in {} MB ...",
        portal.bytes / 1_000_000
    ));
    let begun = Instant::now();
    add_source(&mut cluster, &portal.address)?;
    let source = wait_for_harvest(&mut cluster, &client)?;
    let mut searchable_at = |node| {
        cluster.wait_longer_for(node, PATIENCE, "the portal to be searchable", |status| {
            status.datasets >= datasets
        })?;
        anyhow::Ok(begun.elapsed().as_secs_f64())
    };
    let listed_seconds = searchable_at(0)?;
    let replicated_seconds = searchable_at(1)?;
    let row = |what: &str, unit, value| Row::new(NAME, what, unit, vec![value]);
    let mut rows = vec![
        row(
            &format!("time until {datasets} datasets are searchable"),
            Unit::Seconds,
            listed_seconds,
        )
        .at_most(120.0),
        row("time until they are searchable at a second node", Unit::Seconds, replicated_seconds),
    ];
    if cfg!(target_os = "linux") {
        let memory = resident(&cluster, 0)?.total;
        rows.push(row("resident memory of the lister", Unit::Megabytes, memory).at_most(250.0));
    }
    check_publishers(&mut cluster, publishers)?;

    progress(&format!("{NAME}: harvesting it again ..."));
    let run = client.run_source(&source.id, false)?.value.run;
    ensure!(run.error.is_none() && run.unchanged >= datasets, "the second harvest failed: {run:?}");
    let signed_records = figure(run.created + run.changed + run.withdrawn);
    rows.push(
        row("records that a repeated harvest signs", Unit::Count, signed_records).at_most(0.0),
    );

    let count_copied_files = || {
        let links = client.links(false).map_or_default(|list| list.value.links);
        links.iter().filter(|link| link.state == LinkState::Shared).count()
    };
    cluster.wait_longer_for(0, PATIENCE, "a listed file", |_| count_copied_files() > 0)?;
    let what = format!("files copied after {} s", begun.elapsed().as_secs());
    rows.push(row(&what, Unit::Count, figure(count_copied_files())));
    Ok(rows)
}

fn add_source(cluster: &mut Cluster, address: &str) -> anyhow::Result<()> {
    let lister = cluster.member(0)?;
    let output = Command::new(std::env::current_exe()?)
        .args(["client", "--node", &lister.http, "sources", "add", address, "--listed", "--data"])
        .arg(&lister.data)
        .stdin(Stdio::null())
        .output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// Waits until the source has been harvested, and fails unless it succeeded.
fn wait_for_harvest(cluster: &mut Cluster, client: &Client) -> anyhow::Result<Source> {
    let harvested_source = || {
        let mut sources = client.sources().ok()?.value.sources;
        sources.pop().filter(|source| !source.runs.is_empty() && source.running_since.is_none())
    };
    cluster.wait_longer_for(0, PATIENCE, "the harvest", |_| harvested_source().is_some())?;
    let source = harvested_source().context("the source is gone")?;
    ensure!(source.error.is_none(), "the harvest failed: {:?}", source.error);
    Ok(source)
}

/// Checks that the second node knows every publisher, and credits the lister with no dataset.
fn check_publishers(cluster: &mut Cluster, publishers: usize) -> anyhow::Result<()> {
    let lister = cluster.member(0)?.client.status()?.value.agency;
    let second_node = cluster.member(1)?.http.clone();
    let get_json = |path: &str| {
        let body = crate::national::get(&format!("{second_node}{path}"))?;
        anyhow::Ok(serde_json::from_slice::<serde_json::Value>(&body)?)
    };
    let known = get_json("/api/v1/organisations")?["organisations"].as_array().map_or(0, Vec::len);
    ensure!(known == publishers, "the second node has {known} of {publishers} publishers");
    let credited = get_json(&format!("/api/v1/datasets?agency={lister}&limit=1"))?["total"].take();
    ensure!(credited == 0, "the lister is credited with {credited} datasets");
    Ok(())
}
