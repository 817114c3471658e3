//! Benchmark of the web UI on a node with as many datasets as Sweden publishes. It measures each
//! page's size, its response time, and the time of the first request after a change has invalidated
//! the caches.
//!
//! Requests go to a real node's HTTP port. Its store is filled before it starts with the records of
//! a hundred agencies. One of them owns a fifth of the datasets, and its pages are measured because
//! they are the most expensive.

use std::fmt::Write as _;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use anyhow::{Context as _, ensure};
use dela_catalogue::calendar::Day;
use dela_cli::PublishOptions;
use dela_node::storage::SledStore;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{HistoryPoint, NewDataset};
use dela_protocol::dcat::Resource;
use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::record::{Position, RecordKind, Statement};
use dela_protocol::store::Store as _;
use dela_protocol::store::conformance::Publisher;
use dela_protocol::time::Timestamp;

use super::population::{FEDERATION, federation, fill, statement};
use super::table::{Row, Unit, figure};
use super::{Settings, progress, written};
use crate::cluster::{Cluster, Member};
use crate::sample;

/// The name of this benchmark.
pub(super) const NAME: &str = "pages";

/// The targets for a page's response time and size.
const MILLISECONDS_MAX: f64 = 50.0;
const BYTES_MAX: f64 = 100_000.0;

/// The number of agencies, if there are enough datasets.
const AGENCIES: u64 = 100;

/// The length of the history: the longest that is still shown week by week, which gives the largest
/// pages.
const HISTORY_DAYS: i32 = 413;

/// The number of warm requests for each page in a repeat, and the number of requests that follow a
/// change.
const REQUESTS: usize = 10;
const CHANGES: usize = 2;

/// The read timeout of a request.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// The timeout for indexing all datasets.
const INDEXING_TIMEOUT: Duration = Duration::from_secs(600);

/// A page and its measurements.
struct Page {
    name: &'static str,
    path: String,
    bytes: Vec<f64>,
    warm: Vec<f64>,
    changed: Vec<f64>,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let datasets = u64::try_from((settings.records / 4).max(4))?;
    let mut cluster = Cluster::prepare(&settings.program, sample::agencies(1), None)?;
    let member = cluster.member(0)?;
    member.federation = Some(FEDERATION.to_owned());
    progress(&format!("{NAME}: storing {datasets} datasets ..."));
    let largest = fill_store(member, datasets)?;
    write_history(member, &largest.agency)?;
    cluster.start_all()?;
    cluster.wait_longer_for(0, INDEXING_TIMEOUT, "everything to be searchable", |status| {
        status.search_behind == 0 && status.datasets >= datasets
    })?;
    time_pages(NAME, settings, &mut cluster, page_paths(&largest), datasets)
}

/// Times named paths at the first node.
pub(super) fn time_pages(
    benchmark: &'static str,
    settings: &Settings,
    cluster: &mut Cluster,
    paths: Vec<(&'static str, String)>,
    datasets: u64,
) -> anyhow::Result<Vec<Row>> {
    progress(&format!("{benchmark}: requesting pages ..."));
    let page = |(name, path)| Page {
        name,
        path,
        bytes: Vec::new(),
        warm: Vec::new(),
        changed: Vec::new(),
    };
    let mut pages: Vec<_> = paths.into_iter().map(page).collect();

    let requests = if settings.quick { 1 } else { REQUESTS };
    let changes = if settings.quick { 1 } else { CHANGES };
    let mut published = 0;
    for _ in 0..settings.repeats {
        for page in &mut pages {
            for _ in 0..changes {
                publish_change(cluster, published)?;
                published += 1;
                let (milliseconds, _) = time_request(cluster.member(0)?, &page.path)?;
                page.changed.push(milliseconds);
            }
            for _ in 0..requests {
                let (milliseconds, bytes) = time_request(cluster.member(0)?, &page.path)?;
                page.warm.push(milliseconds);
                page.bytes.push(figure(bytes));
            }
        }
    }
    Ok(pages.into_iter().flat_map(|page| page_rows(benchmark, page, datasets)).collect())
}

fn page_rows(benchmark: &'static str, page: Page, datasets: u64) -> [Row; 3] {
    let Page { name, bytes, warm, changed, .. } = page;
    [
        Row::new(benchmark, format!("{name}, {datasets} datasets"), Unit::Milliseconds, warm)
            .at_most(MILLISECONDS_MAX),
        Row::new(
            benchmark,
            format!("{name}, first request after a change"),
            Unit::Milliseconds,
            changed,
        )
        .at_most(MILLISECONDS_MAX),
        Row::new(benchmark, format!("{name}, uncompressed size"), Unit::Bytes, bytes)
            .at_most(BYTES_MAX),
    ]
}

/// An agency and one of its datasets, by their ids.
pub(super) struct ExampleIds {
    agency: String,
    dataset: String,
}

/// Fills the store of a node that is not running yet, and returns its largest agency.
pub(super) fn fill_store(member: &Member, datasets: u64) -> anyhow::Result<ExampleIds> {
    let dir = member.data.join("store");
    let high_water = member.data.join("high-water");
    let mut store = SledStore::open(&dir, &high_water, federation())?.store;

    let largest_agency_datasets = (datasets / 5).max(1);
    let other_agencies = (AGENCIES - 1).min(datasets - largest_agency_datasets).max(1);
    let mut first_dataset = 0;
    for agency in 0..=other_agencies {
        let count = match agency {
            0 => largest_agency_datasets,
            // The remaining datasets are divided among the remaining agencies.
            _ => (datasets - first_dataset) / (other_agencies - agency + 1),
        };

        let publisher = Publisher::numbered(agency);
        let statements = core::iter::once(profile(
            &publisher,
            &format!("Provmyndigheten för mätningar {agency}"),
        )?)
        .chain((first_dataset..first_dataset + count).map(statement));
        let records = (1..)
            .zip(statements)
            .map(|(seq, statement)| publisher.sign(Position { epoch: 0, seq }, &statement));
        fill(&mut store, &publisher, records)?;
        first_dataset += count;
    }
    store.flush()?;

    let publisher = Publisher::numbered(0);
    let resource = Resource::of(&written::dataset(0));
    Ok(ExampleIds {
        agency: publisher.id().to_string(),
        dataset: publisher.entity(&resource.iri).to_string(),
    })
}

/// Writes the daily history of the federation and of one agency, which their pages and the
/// statistics pages chart.
fn write_history(member: &Member, agency: &str) -> anyhow::Result<()> {
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?;
    let today = Day::of(Timestamp::from_millis(u64::try_from(now.as_millis())?));

    let mut lines = String::new();
    for (day_index, days_ago) in (0..HISTORY_DAYS).rev().enumerate() {
        let day_index = u64::try_from(day_index)?;
        let point = HistoryPoint {
            date: today.before(days_ago).to_string(),
            datasets: 20_000 + day_index * 3,
            distributions: 50_000 + day_index * 7,
            points: 180.0 + figure(day_index) / 50.0,
            high_value: 900 + day_index,
            open_licence: 15_000 + day_index * 4,
            without_licence: Some(2_000 + day_index % 30),
            machine_readable: Some(12_000 + day_index * 2),
            agencies: Some(AGENCIES),
            records: Some(20_100 + day_index * 3),
            created: Some(day_index % 40),
            changed: Some(day_index * 7 % 400),
            withdrawn: Some(day_index % 9),
        };

        for agency in [None, Some(agency)] {
            let mut line = serde_json::to_value(&point)?;
            if let Some(agency) = agency {
                line["agency"] = agency.into();
            }
            writeln!(lines, "{line}")?;
        }
    }

    std::fs::write(member.data.join(dela_node::folder::HISTORY), lines)?;
    Ok(())
}

/// Returns an agency's profile.
pub(super) fn profile(publisher: &Publisher, name: &str) -> anyhow::Result<Statement> {
    let iri = profile_iri(&publisher.id());
    let subject = Node::Iri(iri.clone());
    let triples = [
        (subject.clone(), term::RDF_TYPE.to_owned(), Object::Iri(term::FOAF_AGENT.to_owned())),
        (subject, term::FOAF_NAME.to_owned(), Object::plain(name)),
    ];
    let description =
        Description::new(&iri, triples).context("could not build the agency's profile")?;
    Ok(Statement::describe(RecordKind::Profile, &description))
}

fn page_paths(example: &ExampleIds) -> Vec<(&'static str, String)> {
    let ExampleIds { agency, dataset } = example;
    vec![
        ("start page", "/".to_owned()),
        ("empty search", "/search".to_owned()),
        ("search for one word", "/search?q=luftkvalitet".to_owned()),
        ("search for three words", "/search?q=statistik+kommun+vatten".to_owned()),
        ("search for a misspelt word", "/search?q=luftkvallitet".to_owned()),
        ("search with two filters", "/search?theme=ENVI&format=CSV".to_owned()),
        ("dataset page", format!("/dataset/{dataset}")),
        ("agency list", "/agencies".to_owned()),
        ("agency page", format!("/agency/{agency}")),
        ("federation page", "/federation".to_owned()),
        ("statistics", "/insight".to_owned()),
        ("statistics of an agency", format!("/insight?agency={agency}")),
        ("agency comparison", "/agencies?sort=points".to_owned()),
        ("quality", "/quality".to_owned()),
        ("quality of an agency", format!("/quality?agency={agency}")),
        ("source list", "/sources".to_owned()),
        ("sign-in page", "/share".to_owned()),
    ]
}

/// Publishes one more dataset, and waits until it is searchable.
fn publish_change(cluster: &mut Cluster, number: usize) -> anyhow::Result<()> {
    let text = |text: String| vec![Text { text, language: Some("sv".to_owned()) }];
    let dataset = NewDataset {
        title: text(format!("Mätning {number}")),
        description: text("Ändrar något, så att inget som sparats gäller.".to_owned()),
        ..NewDataset::default()
    };
    cluster
        .member(0)?
        .client
        .publish(&dataset, PublishOptions::default())
        .context("could not publish")?;
    cluster.wait_for(0, "the change to be searchable", |status| status.search_behind == 0)?;
    Ok(())
}

/// Requests a page without compression, and returns the milliseconds until the response was
/// complete and the size of its body.
fn time_request(member: &Member, path: &str) -> anyhow::Result<(f64, usize)> {
    let host = member.http.trim_start_matches("http://");
    let begun = Instant::now();
    let mut stream = TcpStream::connect(host)?;
    stream.set_read_timeout(Some(READ_TIMEOUT))?;
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: {host}\r\nAccept: text/html\r\nAccept-Language: sv\r\n\
         Connection: close\r\n\r\n"
    );
    stream.write_all(request.as_bytes())?;
    let mut response = Vec::new();
    stream.read_to_end(&mut response)?;
    let milliseconds = begun.elapsed().as_secs_f64() * 1_000.0;
    let text = String::from_utf8_lossy(&response);
    let (head, body) = text.split_once("\r\n\r\n").context("the response has no header section")?;
    ensure!(head.starts_with("HTTP/1.1 200 "), "the request for {path} returned {head}");
    Ok((milliseconds, body.len()))
}
