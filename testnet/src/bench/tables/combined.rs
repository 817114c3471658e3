//! Benchmark of a combined table: many municipalities' ledgers beside one table of the same rows.
//!
//! Invariants: both tables are at one node and get the same queries, and a difference between their
//! results is an error. No two queries of a table are equal, so no cache can answer one.

pub(super) mod municipalities;

use std::fs::File;
use std::io::{BufWriter, Write};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::node::{Client, Node, Page, rows_path};
use super::visitors::ADDED_MEMORY_MAX;
use super::{amount, describe_difference, ledger};
use crate::bench::table::{MEDIAN, Row, Unit, figure, quantile};
use crate::bench::{Settings, progress};

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "combined";

/// How many times as much a query of the combined table may cost.
pub(super) const COST_MAX: f64 = 1.5;

/// The target for the time until a new edition's rows are served, in seconds.
const VISIBLE_MAX: f64 = 5.0;

/// How long the node may take to serve all rows before the benchmark fails.
const DEADLINE: Duration = Duration::from_secs(3_600);

/// The shortest pause between two requests that wait for rows. It grows to 2% of the time waited.
const POLL_PAUSE: Duration = Duration::from_millis(25);

/// The most rows of the single table, whose file then has nearly 1 GiB.
const SINGLE_ROWS_MAX: u64 = 5_000_000;

pub(super) const IRI: &str = "https://specifikationer.example/reskontra";

/// One query, and the columns of its result that are compared.
pub(super) struct Query {
    pub(super) parameters: String,
    columns: Vec<&'static str>,
}

/// Makes the query with a number, for a table whose municipalities are in this column.
pub(super) type QueryKind = fn(&'static str, u64) -> Query;

/// Returns the hundred largest invoices of one department in all municipalities.
fn sorted_page(municipality: &'static str, number: u64) -> Query {
    let department = number % ledger::DEPARTMENTS;
    let least = amount(1_000_000 + number);
    Query {
        parameters: format!(
            "forvaltning=Förvaltning {department}&belopp__greater={least}&_sort_desc=belopp\
             &_limit=100&_short=true"
        ),
        columns: vec![municipality, "fakturanummer", "leverantor", "belopp", "datum"],
    }
}

/// Returns the sum of every municipality. The filter keeps nearly all rows.
pub(super) fn sum_by_municipality(municipality: &'static str, number: u64) -> Query {
    let least = amount(1 + number);
    Query {
        parameters: format!(
            "{municipality}__groupby&belopp__sum&belopp__greater={least}&_sort_desc=belopp__sum\
             &_limit=1000&_short=true"
        ),
        columns: vec![municipality, "belopp__sum"],
    }
}

pub(super) const QUERIES: [(&str, QueryKind); 2] =
    [("filtered, sorted page", sorted_page), ("sum by municipality", sum_by_municipality)];

/// The mean CPU time and the median response time of a query, in milliseconds.
#[derive(Debug, Clone, Copy)]
pub(super) struct Times {
    pub(super) processor: f64,
    pub(super) response: f64,
}

/// A table, and a client that queries it.
pub(super) struct Queried {
    pub(super) client: Client,
    /// The API path of its rows.
    pub(super) path: String,
    pub(super) rows: u64,
}

/// A node that shares the ledgers one by one, and as one table if they fit a file.
struct Run {
    node: Node,
    combined: Queried,
    single: Option<Queried>,
    /// The dataset of each municipality.
    datasets: Vec<String>,
    rows_each: u64,
}

/// Runs the benchmark. The files are shared once, and the measurements are repeated.
pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let count = settings.municipalities;
    let rows_each = settings.municipality_rows;
    progress(&format!("{NAME}: sharing {count} ledgers of {rows_each} rows ..."));
    let mut run = Run::start(settings)?;
    let (idle, _) = run.node.memory()?;
    let bytes_before_build = run.node.data_bytes()?;

    progress(&format!("{NAME}: building the combined table ..."));
    let first_build_seconds = run.combined.wait_for_rows(Instant::now(), "_limit=1")?;
    let what = format!("first build, {count} files of {rows_each} rows");
    let mut rows = vec![Row::new(NAME, what, Unit::Seconds, vec![first_build_seconds])];
    let disk = vec![figure(run.node.data_bytes()?.saturating_sub(bytes_before_build)) / 1e6];
    rows.push(
        Row::new(NAME, "disk space", Unit::Megabytes, disk).note(format!(
            "beside {} MB of files and their tables",
            bytes_before_build / 1_000_000
        )),
    );

    progress(&format!("{NAME}: querying ..."));
    for (task, kind) in QUERIES {
        rows.extend(run.time_query(task, kind, settings.repeats)?);
    }

    let sql = format!(
        "ledger.specification={IRI}&sql=SELECT source_publisher, sum(belopp) FROM ledger GROUP BY 1"
    );
    let cost =
        run.node.mean_cpu_time(|_| run.combined.client.body("/api/v1/sql", &sql).map(drop))?;
    rows.push(Row::new(
        NAME,
        "sum by municipality in SQL: CPU time",
        Unit::Milliseconds,
        vec![cost.milliseconds],
    ));
    progress(&format!("{NAME}: sharing new editions ..."));
    let visible = (1..).take(settings.repeats).map(|edition| run.update(edition));
    let visible = visible.collect::<anyhow::Result<Vec<f64>>>()?;
    rows.push(Row::new(NAME, "new edition visible", Unit::Seconds, visible).at_most(VISIBLE_MAX));

    let (_, peak) = run.node.memory()?;
    let memory = Row::new(NAME, "peak memory above idle", Unit::Megabytes, vec![peak - idle]);
    rows.push(memory.at_most(ADDED_MEMORY_MAX).note(format!("{idle:.1} MB when idle")));
    Ok(rows)
}

impl Run {
    /// Shares all files, and restarts the node so that its memory has nothing from the uploads.
    fn start(settings: &Settings) -> anyhow::Result<Self> {
        let mut node = Node::start(settings)?;
        let specification = add_specification(&node, IRI)?;
        let path = node.scratch("ledger.csv");
        let single_path = node.scratch("single.csv");
        let rows = settings.municipalities * settings.municipality_rows;
        let mut single: Box<dyn Write> = if rows > SINGLE_ROWS_MAX {
            Box::new(std::io::sink())
        } else {
            Box::new(BufWriter::new(File::create(&single_path)?))
        };
        writeln!(single, "{}", ledger::HEADER)?;
        let rows_each = settings.municipality_rows;
        let mut datasets = Vec::new();
        for number in 0..settings.municipalities {
            municipalities::write(&path, number, rows_each, &mut single)?;
            let dataset = node.publish_for(&municipalities::name(number), &[IRI])?;
            node.put(&dataset, &path)?;
            datasets.push(dataset);
        }
        single.flush()?;
        let single = single_path.exists().then(|| node.share(&single_path, rows)).transpose()?;
        node.restart()?;
        let single = single.map(|dataset| Queried::new(&node, rows_path(&dataset), rows));
        let combined =
            Queried::new(&node, format!("/api/v1/specifications/{specification}/rows"), rows);
        Ok(Self { node, combined, single, datasets, rows_each })
    }

    /// Times one kind of query on the combined table, beside the single table if there is one.
    fn time_query(
        &self,
        task: &str,
        kind: QueryKind,
        repeat_count: usize,
    ) -> anyhow::Result<Vec<Row>> {
        let Some(single) = &self.single else {
            let response = self.combined.time(&self.node, "source_publisher", kind, 0)?.0.response;
            return Ok(vec![Row::new(
                NAME,
                format!("{task}: response time"),
                Unit::Milliseconds,
                vec![response],
            )]);
        };
        let mut repeats = Vec::new();
        for repeat in (0..).take(repeat_count) {
            repeats.push(self.combined.compare(&self.node, single, kind, repeat * 100_000)?);
        }
        let row = |what: &str, unit: Unit, value: fn(&[Times; 2]) -> f64| {
            Row::new(NAME, format!("{task}: {what}"), unit, repeats.iter().map(value).collect())
        };
        Ok(vec![
            row("CPU time / one table's", Unit::Ratio, |[combined, single]| {
                combined.processor / single.processor
            })
            .at_most(COST_MAX),
            row("response time / one table's", Unit::Ratio, |[combined, single]| {
                combined.response / single.response
            })
            .at_most(COST_MAX),
            row("response time", Unit::Milliseconds, |[combined, _]| combined.response),
            row("one table's response time", Unit::Milliseconds, |[_, single]| single.response),
        ])
    }

    /// Shares an edition of the first ledger with one more row than before. Returns the seconds from
    /// the start of the upload until that row is served.
    fn update(&mut self, edition: u64) -> anyhow::Result<f64> {
        let path = self.node.scratch("ledger.csv");
        municipalities::write(&path, 0, self.rows_each + edition, &mut std::io::sink())?;
        self.combined.rows += 1;
        let begun = Instant::now();
        self.node.put(self.datasets.first().context("there are no municipalities")?, &path)?;
        self.combined.wait_for_rows(begun, "_limit=1&_complete=true")
    }
}

/// Publishes the specification of the ledgers, and returns its id.
pub(super) fn add_specification(node: &Node, iri: &str) -> anyhow::Result<String> {
    let specification = json!({
        "title": format!("Leverantörsreskontra {iri}"),
        "iris": [iri],
        "schema": municipalities::schema(),
        "aliases": [municipalities::ALIASES],
    });
    node.create("specifications", &specification)
}

impl Queried {
    pub(super) fn new(node: &Node, path: String, rows: u64) -> Self {
        Self { client: node.client(1), path, rows }
    }

    /// Waits until the table has all rows, and returns the seconds since `begun`.
    pub(super) fn wait_for_rows(&self, begun: Instant, parameters: &str) -> anyhow::Result<f64> {
        loop {
            let mut total = None;
            if let Some(body) = self.client.get(&self.path, parameters)? {
                let body: Value = serde_json::from_reader(std::io::BufReader::new(body))?;
                let missing = body["missing"].as_array().map_or(&[][..], Vec::as_slice);
                let failed = missing.iter().find(|file| file["reason"] != "pending");
                ensure!(failed.is_none(), "a file is not in the combined table: {failed:?}");
                total = body["total"].as_u64();
                let is_complete_and_current = body["partial"] == false && body["as_of"].is_null();
                if total == Some(self.rows) && is_complete_and_current {
                    return Ok(begun.elapsed().as_secs_f64());
                }
            }
            ensure!(
                begun.elapsed() < DEADLINE,
                "the combined table has {total:?} rows instead of {}",
                self.rows
            );
            thread::sleep(POLL_PAUSE.max(begun.elapsed() / 50));
        }
    }

    /// Times the queries from `first` on, on this table and then on a single one.
    pub(super) fn compare(
        &self,
        node: &Node,
        single: &Self,
        kind: QueryKind,
        first: u64,
    ) -> anyhow::Result<[Times; 2]> {
        let (combined, ours) = self.time(node, "source_publisher", kind, first)?;
        let (single, theirs) = single.time(node, "kopare", kind, first)?;
        for (ours, theirs) in ours.iter().zip(&theirs) {
            ensure!(
                ours == theirs,
                "the two tables disagree: {}",
                describe_difference(ours, theirs)
            );
        }
        Ok([combined, single])
    }

    pub(super) fn time(
        &self,
        node: &Node,
        municipality: &'static str,
        make_query: QueryKind,
        first_number: u64,
    ) -> anyhow::Result<(Times, Vec<Page>)> {
        let mut pages = Vec::new();
        let mut response_times = Vec::new();
        let mut query = |number: u64| {
            let Query { parameters, columns } = make_query(municipality, first_number + number);
            let begun = Instant::now();
            let body = self.client.body(&self.path, &parameters)?;
            response_times.push(begun.elapsed().as_secs_f64() * 1_000.0);
            pages.push(Page::parse(&body, Some(&columns)).context(parameters)?);
            anyhow::Ok(())
        };
        // The first query opens the table, and is not timed.
        query(0)?;
        let cost = node.mean_cpu_time(|number| query(number + 1))?;
        let response = quantile(response_times.get_mut(1..).unwrap_or_default(), MEDIAN);
        Ok((Times { processor: cost.milliseconds, response }, pages))
    }
}
