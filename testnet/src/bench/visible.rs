//! Benchmark of end-to-end latency: the time from sending a publish request to one node until
//! another node's search returns the dataset. Both are real processes on loopback.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use dela_cli::{Client, PublishOptions, SearchQuery};
use dela_node::search::indexer::COMMIT_INTERVAL;
use dela_protocol::api::NewDataset;
use dela_protocol::dcat::Text;

use super::Settings;
use super::table::{MAXIMUM, MEDIAN, Row, Unit, quantile};
use crate::cluster::Cluster;
use crate::sample;

/// The name of this benchmark.
pub(super) const NAME: &str = "visible";

/// The number of datasets published in one repeat. Three repeats fit in an agency's burst of
/// announcements, so none is delayed by the rate limit.
const DATASETS: usize = 10;

/// The interval between searches on the other node.
const POLL: Duration = Duration::from_millis(1);

/// The timeout for one dataset to become searchable.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let cluster = Cluster::start(&settings.program, sample::agencies(2), None)?;
    let [publisher, searcher] = &cluster.members[..] else {
        bail!("the cluster must have two nodes")
    };
    let count = if settings.quick { 2 } else { DATASETS };

    let mut medians = Vec::new();
    let mut slowest = Vec::new();
    let mut acknowledged_medians = Vec::new();
    for repeat in 0..settings.repeats {
        let mut visible = Vec::new();
        let mut acknowledged = Vec::new();
        for number in 0..count {
            // Space the publications out, as real ones are, so that the other node has nothing else
            // to index.
            if !settings.quick {
                sleep(COMMIT_INTERVAL);
            }
            let latencies =
                time_publication(&publisher.client, &searcher.client, repeat * count + number)?;
            acknowledged.push(latencies.acknowledged);
            visible.push(latencies.visible);
        }
        acknowledged_medians.push(quantile(&mut acknowledged, MEDIAN));
        medians.push(quantile(&mut visible, MEDIAN));
        slowest.push(quantile(&mut visible, MAXIMUM));
    }

    Ok(vec![
        Row::new(
            NAME,
            "from publish to another node's search, median",
            Unit::Milliseconds,
            medians,
        )
        .at_most(50.0),
        Row::new(
            NAME,
            "from publish to another node's search, maximum",
            Unit::Milliseconds,
            slowest,
        ),
        Row::new(
            NAME,
            "from publish to durable acknowledgement, median",
            Unit::Milliseconds,
            acknowledged_medians,
        ),
    ])
}

/// The latencies of one publication, in milliseconds.
struct Latencies {
    /// Until the publisher's node acknowledged it as durable.
    acknowledged: f64,
    /// Until the other node's search returned it.
    visible: f64,
}

fn time_publication(
    publisher: &Client,
    searcher: &Client,
    number: usize,
) -> anyhow::Result<Latencies> {
    let word = format!("mätning{number}ord");
    let text = |text: String| vec![Text { text, language: Some("sv".to_owned()) }];
    let dataset = NewDataset {
        title: text(format!("Luftkvalitet {word}")),
        description: text("Hur länge det dröjer tills andra finner det.".to_owned()),
        ..NewDataset::default()
    };
    let query = SearchQuery { words: word, ..SearchQuery::default() };
    let begun = Instant::now();
    let milliseconds = || begun.elapsed().as_secs_f64() * 1_000.0;
    publisher.publish(&dataset, PublishOptions::default()).context("could not publish")?;
    let acknowledged = milliseconds();
    while searcher.search(&query).context("could not search")?.value.total == 0 {
        if begun.elapsed() > TIMEOUT {
            bail!("the published dataset did not reach the other node");
        }
        sleep(POLL);
    }
    Ok(Latencies { acknowledged, visible: milliseconds() })
}
