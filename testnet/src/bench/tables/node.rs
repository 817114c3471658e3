//! The node of the table benchmarks, its CPU time, and anonymous clients that query it.
//!
//! Invariant: a node's CPU time includes that of its worker processes.

use std::cell::Cell;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use dela_cli::{PublishOptions, Upload};
use dela_protocol::api::{NewDataset, TableChange};
use dela_protocol::dcat::Text;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use ureq::http::StatusCode;

use crate::bench::population::bytes_in;
use crate::bench::table::figure;
use crate::bench::{Settings, processor};
use crate::cluster::{Cluster, Member};
use crate::sample;

/// How much CPU time one figure is based on. Linux counts it in hundredths of a second, so the
/// error is 1%.
const MEASURED_MIN: Duration = Duration::from_secs(1);

/// The same for a quick run, which only needs a figure above zero.
const MEASURED_MIN_QUICK: Duration = Duration::from_millis(10);

/// The timeout of a request, including a whole download on a busy machine.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(600);

/// The first word of every title.
pub(super) const TITLE: &str = "Leverantörsfakturor";

/// The name of every shared file.
const FILE: &str = "tabell.csv";

/// A node without peers.
#[derive(Debug)]
pub(super) struct Node {
    cluster: Cluster,
    measured_min: Duration,
    /// The number of datasets. It is part of each title, because equal datasets would be merged.
    datasets: Cell<u64>,
}

/// The CPU time of a task that was repeated.
#[derive(Debug, Clone, Copy)]
pub(super) struct Cost {
    pub(super) calls: u64,
    /// The mean of the calls.
    pub(super) milliseconds: f64,
}

impl Node {
    pub(super) fn start(settings: &Settings) -> anyhow::Result<Self> {
        Self::start_program(&settings.program, settings)
    }

    pub(super) fn start_program(program: &Path, settings: &Settings) -> anyhow::Result<Self> {
        ensure!(
            cfg!(target_os = "linux"),
            "this benchmark needs Linux's /proc\nhint: leave it out with --skip"
        );
        let mut cluster = Cluster::prepare_alone(program, sample::agencies(1))?;
        // Reading a new table's searchable values would count as the time of the next query.
        cluster.member(0)?.search_settings = vec!["value_bytes = 0".to_owned()];
        let measured_min = if settings.quick { MEASURED_MIN_QUICK } else { MEASURED_MIN };
        let mut node = Self { cluster, measured_min, datasets: Cell::new(0) };
        node.restart()?;
        Ok(node)
    }

    /// Starts a new process, and waits until all datasets are in its search index.
    pub(super) fn restart(&mut self) -> anyhow::Result<()> {
        let datasets = self.datasets.get();
        self.cluster.member(0)?.stop()?;
        self.cluster.launch(0)?;
        self.cluster.wait_for(0, "the node to be ready", |status| {
            status.datasets >= datasets && status.search_behind == 0
        })?;
        Ok(())
    }

    fn member(&self) -> &Member {
        self.cluster.members.first().expect("the cluster was prepared with one node")
    }

    /// Returns a path for a temporary file, which is deleted with the node.
    pub(super) fn scratch(&self, name: &str) -> PathBuf {
        self.cluster.folder().join(name)
    }

    /// Returns a client. The node trusts `X-Forwarded-For` on loopback, so clients with different
    /// numbers have separate limits.
    pub(super) fn client(&self, number: usize) -> Client {
        let config = ureq::Agent::config_builder()
            .proxy(None)
            .accept_encoding("identity")
            .http_status_as_error(false)
            .timeout_global(Some(REQUEST_TIMEOUT));
        Client {
            agent: config.build().new_agent(),
            base: self.member().http.clone(),
            address: format!("192.0.2.{number}"),
        }
    }

    /// Shares a CSV file in a new dataset, with all checks, and returns the dataset's id.
    pub(super) fn share(&self, path: &Path, rows: u64) -> anyhow::Result<String> {
        let dataset = self.describe(rows)?;
        self.put(&dataset, path)?;
        Ok(dataset)
    }

    /// Sets the redaction rules for the file that [`Self::put`] shares.
    pub(super) fn redact(&self, dataset: &str, rules: &Value) -> anyhow::Result<()> {
        let Client { agent, base, .. } = self.client(0);
        let url = format!("{base}/api/v1/datasets/{dataset}/redaction?name={FILE}&future=true");
        let status =
            agent.patch(url).header("Authorization", self.bearer()?).send_json(rules)?.status();
        ensure!(status.is_success(), "could not set redaction rules: {status}");
        Ok(())
    }

    fn bearer(&self) -> anyhow::Result<String> {
        Ok(format!("Bearer {}", fs::read_to_string(self.member().data.join("token"))?.trim()))
    }

    /// Publishes a dataset without a file, and returns its id.
    pub(super) fn describe(&self, rows: u64) -> anyhow::Result<String> {
        let text = |text: String| vec![Text { text, language: Some("sv".to_owned()) }];
        self.datasets.set(self.datasets.get() + 1);
        let dataset = NewDataset {
            title: text(format!("{TITLE} {}", self.datasets.get())),
            description: text(format!("En påhittad tabell med {rows} rader.")),
            ..NewDataset::default()
        };
        let client = &self.member().client;
        Ok(client.publish(&dataset, PublishOptions::default())?.value.id.to_string())
    }

    /// Publishes another organisation's dataset that follows some specifications, and returns its id.
    pub(super) fn publish_for(
        &self,
        publisher: &str,
        conforms_to: &[&str],
    ) -> anyhow::Result<String> {
        let text = |text: String| [Text { text, language: Some("sv".to_owned()) }];
        self.datasets.set(self.datasets.get() + 1);
        let dataset = json!({
            "title": text(format!("{TITLE} i {publisher}")),
            "description": text(format!("En påhittad tabell från {publisher}.")),
            "licence": "CC0-1.0",
            "publisher": publisher,
            "conforms_to": conforms_to,
        });
        self.create("datasets", &dataset)
    }

    /// Posts to a collection of the API with the node's token, and returns the new entry's id.
    pub(super) fn create(&self, collection: &str, body: &Value) -> anyhow::Result<String> {
        let Client { agent, base, .. } = self.client(0);
        let request = agent.post(format!("{base}/api/v1/{collection}"));
        let request = request.header("Authorization", self.bearer()?);
        let answer: Value = request.send_json(body)?.body_mut().read_json()?;
        let id = answer["id"].as_str().map(str::to_owned);
        id.with_context(|| format!("could not add to {collection}: {answer}"))
    }

    /// Shares a CSV file in a dataset, or a new edition of it.
    pub(super) fn put(&self, dataset: &str, path: &Path) -> anyhow::Result<()> {
        self.put_as(dataset, FILE, path)
    }

    /// States that all of a dataset's files are parts of one table.
    pub(super) fn join_files(&self, dataset: &str) -> anyhow::Result<()> {
        let mut change = TableChange::default();
        change.add.push("*".to_owned());
        Ok(self.member().client.change_tables(dataset, &change).map(drop)?)
    }

    /// Like [`Self::join_files`], for files that have one month each.
    pub(super) fn join_months(&self, dataset: &str) -> anyhow::Result<()> {
        let mut change = TableChange::default();
        change.add.push("*".to_owned());
        change.periods = Some("month".to_owned());
        Ok(self.member().client.change_tables(dataset, &change).map(drop)?)
    }

    /// Like [`Self::put`], under another name.
    pub(super) fn put_as(&self, dataset: &str, name: &str, path: &Path) -> anyhow::Result<()> {
        let mut file = File::open(path)?;
        let upload = Upload {
            bytes: file.metadata()?.len(),
            body: &mut file,
            media_type: "text/csv",
            format: None,
            base: None,
        };
        self.member().client.put(dataset, name, false, None, upload)?;
        Ok(())
    }

    /// Returns the value of a metric without labels.
    pub(super) fn metric(&self, name: &str) -> anyhow::Result<f64> {
        let Client { agent, base, .. } = self.client(0);
        let request = agent.get(format!("{base}/metrics")).header("Authorization", self.bearer()?);
        let text = request.call()?.body_mut().read_to_string()?;
        let value = text.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok());
        value.with_context(|| format!("the node has no metric {name}"))
    }

    /// Calls a task with 0, 1, 2 and so on, until the node has used enough CPU time to measure.
    pub(super) fn mean_cpu_time(
        &self,
        mut task: impl FnMut(u64) -> anyhow::Result<()>,
    ) -> anyhow::Result<Cost> {
        let process = self.member().process_id().context("the node is not running")?;
        let cpu_time =
            || processor::of_process(process).context("could not read the node's CPU time");
        let before = cpu_time()?;
        let mut calls = 0;
        loop {
            task(calls)?;
            calls += 1;
            let spent = cpu_time()?.saturating_sub(before);
            if spent >= self.measured_min {
                let milliseconds = spent.as_secs_f64() * 1_000.0 / figure(calls);
                return Ok(Cost { calls, milliseconds });
            }
        }
    }

    /// Returns the disk space of the shared files and of everything derived from them.
    pub(super) fn file_bytes(&self) -> anyhow::Result<u64> {
        let folder = self.member().data.join("files");
        if folder.exists() { bytes_in(&folder) } else { Ok(0) }
    }

    /// Runs a task, and returns the peak resident memory of the node and a worker together, in megabytes.
    pub(super) fn with_peak_memory<T>(
        &self,
        task: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<(T, f64)> {
        let node = self.member().process_id().context("the node is not running")?;
        let (keep_watching, stop_signal) = mpsc::channel::<()>();
        let watcher = std::thread::spawn(move || {
            let mut peak = 0;
            while stop_signal.recv_timeout(Duration::from_millis(20))
                == Err(mpsc::RecvTimeoutError::Timeout)
            {
                peak = processor::children(node)
                    .filter_map(crate::cluster::memory)
                    .map(|(_, worker_peak)| worker_peak)
                    .fold(peak, Ord::max);
            }
            peak
        });
        let result = task();
        drop(keep_watching);

        let output = result?;
        let (_, node_peak_mb) = self.memory()?;
        let worker_peak_mb = figure(watcher.join().unwrap_or_default()) / 1e6;
        Ok((output, node_peak_mb + worker_peak_mb))
    }

    /// Returns the disk space of the whole data folder.
    pub(super) fn data_bytes(&self) -> anyhow::Result<u64> {
        bytes_in(&self.member().data)
    }

    /// Returns the current and the peak resident memory, in megabytes.
    pub(super) fn memory(&self) -> anyhow::Result<(f64, f64)> {
        let (now, peak) = self.member().memory().context("could not read the node's memory")?;
        Ok((figure(now) / 1e6, figure(peak) / 1e6))
    }
}

/// One page of a result, with its cells as text. Numbers have two decimals.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Page {
    pub(super) total: u64,
    pub(super) rows: Vec<Vec<String>>,
}

impl Page {
    /// Reads a response, which must have rows. `wanted` selects some of its columns.
    pub(super) fn parse(body: &[u8], wanted: Option<&[&str]>) -> anyhow::Result<Self> {
        let PageBody { total, columns, rows } = serde_json::from_slice(body)?;
        ensure!(!rows.is_empty(), "the query found no rows");
        let all: Vec<&str> = columns.iter().map(|column| column.name.as_str()).collect();
        let names = wanted.unwrap_or(&all);
        ensure!(names.iter().all(|name| all.contains(name)), "the result has only {all:?}");
        let cells = |row: &Map<String, Value>| -> Vec<String> {
            names.iter().map(|name| cell_text(row.get(*name))).collect()
        };
        Ok(Self { total, rows: rows.iter().map(cells).collect() })
    }
}

#[derive(Debug, Deserialize)]
struct PageBody {
    total: u64,
    columns: Vec<ColumnBody>,
    rows: Vec<Map<String, Value>>,
}

#[derive(Debug, Deserialize)]
struct ColumnBody {
    name: String,
}

/// An anonymous client of the node.
#[derive(Debug)]
pub(super) struct Client {
    agent: ureq::Agent,
    base: String,
    address: String,
}

impl Client {
    /// Returns the body of a response, or `None` if the node is too busy. The parameters are not
    /// yet percent-encoded.
    pub(super) fn get(
        &self,
        path: &str,
        parameters: &str,
    ) -> anyhow::Result<Option<impl Read + use<>>> {
        let pairs =
            parameters.split_terminator('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
        let request = self.agent.get(format!("{}{path}", self.base)).query_pairs(pairs);
        let mut response = request.header("X-Forwarded-For", self.address.as_str()).call()?;
        match response.status() {
            StatusCode::OK => Ok(Some(response.into_body().into_reader())),
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS => Ok(None),
            status => {
                let body = response.body_mut().read_to_string()?;
                bail!("{path}?{parameters} returned {status}: {body:.500}")
            }
        }
    }

    /// Returns the body of a table query.
    pub(super) fn download(
        &self,
        dataset: &str,
        parameters: &str,
    ) -> anyhow::Result<impl Read + use<>> {
        let body = self.get(&rows_path(dataset), parameters)?;
        body.with_context(|| format!("the node was too busy for the query {parameters}"))
    }

    /// Returns the whole body of a response.
    pub(super) fn body(&self, path: &str, parameters: &str) -> anyhow::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let body = self.get(path, parameters)?;
        body.with_context(|| format!("the node was too busy for the query {parameters}"))?
            .read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    /// Returns the result of a table query, which must have rows.
    pub(super) fn page(&self, dataset: &str, parameters: &str) -> anyhow::Result<Page> {
        let body = self.body(&rows_path(dataset), parameters)?;
        Page::parse(&body, None).with_context(|| parameters.to_owned())
    }
}

/// Returns the API path of a dataset's table.
pub(super) fn rows_path(dataset: &str) -> String {
    format!("/api/v1/datasets/{dataset}/rows")
}

fn cell_text(cell: Option<&Value>) -> String {
    match cell.and_then(Value::as_f64) {
        Some(number) => format!("{number:.2}"),
        None => cell.and_then(Value::as_str).unwrap_or_default().to_owned(),
    }
}
