//! A federation of hubs and leaves: admission in bulk, and then the loss of publishers and hubs.

use std::time::Instant;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::{Options, Outcome, Report};
use crate::national::{National, Shape, get, share};

pub(super) const NAME: &str = "hubs";
pub(super) const HELP: &str = "Admit many outbound-only nodes, then stop a publisher and hubs";

/// Above the size that every node copies.
const FILE_BYTES: usize = 1_100_000;

/// Runs the scenario.
pub fn play(options: &Options, shape: Shape, report: &mut Report) -> anyhow::Result<Outcome> {
    let begun = Instant::now();
    let mut nodes = National::apply(&options.program, shape, options.folder(NAME).as_deref())?;
    report.say("every seat lists every application");
    nodes.admit()?;
    report.measure_time("first_start_to_one_root", begun.elapsed());
    report.say("all are members");
    let publisher = nodes.leaves().start;
    let files = share_replicated_files(&mut nodes, publisher, options)?;
    report.measure("leaves_per_hub", nodes.settle()?);
    report.measure_time("found_at_all_nodes", nodes.propagate(publisher, "badplatser")?);

    let agency = nodes.client(publisher)?.status()?.value.agency;
    nodes.cluster.member(publisher)?.stop()?;
    // Each round has a file of its own, so that no cache can answer.
    for (hub, (dataset, content)) in files.iter().enumerate() {
        report.say(format_args!("downloading everywhere without the publisher and hub {hub}"));
        nodes.cluster.member(hub)?.kill()?;
        // The hub that has just returned comes first, since it may have no connection yet.
        let returned_hub = hub.checked_sub(1);
        for index in returned_hub.into_iter().chain(nodes.running().into_iter().rev()) {
            let http = nodes.cluster.member(index)?.http.clone();
            let url = format!("{http}/dataset/{dataset}/file/prov.bin");
            let bytes = get(&url).with_context(|| format!("node {index} has no source"))?;
            ensure!(bytes == *content, "{url} has other bytes");
            if index < nodes.hubs {
                let export =
                    String::from_utf8(get(&format!("{http}/catalog.ttl?agency={agency}"))?)?;
                ensure!(export.contains(&url), "the leaf's export lacks {url}");
            }
        }
        nodes.cluster.launch(hub)?;
        nodes.cluster.wait_for(hub, "a hub to return", |status| status.recovery.is_none())?;
    }

    report.say("stopping half of the hubs");
    let half_of_hubs = 0..nodes.hubs / 2;
    half_of_hubs.clone().try_for_each(|hub| nodes.cluster.member(hub)?.kill())?;
    nodes.cluster.launch(publisher)?;
    nodes.cluster.wait_for(publisher, "a leaf to return", |status| status.recovery.is_none())?;
    report.measure("leaves_per_hub_with_half", nodes.settle()?);
    report.measure_time("found_with_half", nodes.propagate(publisher, "lekplatser")?);
    let returned = Instant::now();
    half_of_hubs.clone().try_for_each(|hub| nodes.cluster.launch(hub))?;
    nodes.cluster.wait_for_agreement(0)?;
    let leaves_per_hub = nodes.settle()?;
    report.measure_time("evened_out", returned.elapsed());
    // The choice is random, so allow four standard deviations.
    let mean = 2 * nodes.leaves().len() / nodes.hubs;
    let tolerance = 4 * mean.isqrt() + 2;
    ensure!(
        leaves_per_hub.iter().all(|leaves| leaves.abs_diff(mean) <= tolerance),
        "uneven load: {leaves_per_hub:?}"
    );
    report.measure("leaves_per_hub_afterwards", leaves_per_hub);
    Ok(Outcome::Passed)
}

/// Shares one file for each hub, and waits until each has three holders.
fn share_replicated_files(
    nodes: &mut National,
    publisher: usize,
    options: &Options,
) -> anyhow::Result<Vec<(String, Vec<u8>)>> {
    let client = nodes.client(publisher)?;
    let mut chance = options.chance();
    let mut files = Vec::new();
    for number in 0..nodes.hubs {
        let content = chance.bytes(FILE_BYTES);
        files.push((share(&client, &format!("Mätningar {number}"), &content)?, content));
    }
    for (dataset, _) in &files {
        let url =
            format!("{}/api/v1/datasets/{dataset}/replicas", nodes.cluster.member(publisher)?.http);
        nodes.cluster.wait_for(publisher, "three holders", |_| {
            let Ok(body) = get(&url) else { return false };
            let Ok(status) = serde_json::from_slice::<Value>(&body) else { return false };
            let third_holder = status.pointer("/files/0/holders/2");
            third_holder.is_some()
        })?;
    }
    Ok(files)
}
