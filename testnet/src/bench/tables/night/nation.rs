//! A node with monthly ledgers from all municipalities, and the costs of their combined table.
//!
//! Invariant: a sum that differs from the generator's, or a partial table, is an error.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::time::Instant;

use anyhow::ensure;

use super::NAME;
use crate::bench::table::{MEDIAN, Row, Unit, figure, quantile};
use crate::bench::tables::amount;
use crate::bench::tables::combined::{
    COST_MAX, IRI, Queried, add_specification, municipalities, sum_by_municipality,
};
use crate::bench::tables::node::{Node, Page, rows_path};
use crate::bench::{Settings, progress};

/// The specification that only a tenth of the municipalities follow.
const TENTH_IRI: &str = "https://specifikationer.example/tiondel";

/// How many times as much ten times the files may cost.
const GROWTH_MAX: f64 = 12.0;

/// The target for the short response with the sums of all municipalities.
const RESPONSE_BYTES_MAX: f64 = 200_000.0;

/// The most rows of the single table, whose file then has nearly 1 GiB.
const SINGLE_ROWS_MAX: u64 = 36_000_000;

/// Waits for a whole table, without the cost of its lists.
pub(super) const WHOLE: &str = "_limit=1&_short=true";

pub(super) struct Nation {
    pub(super) node: Node,
    specification: String,
    pub(super) combined: Queried,
    tenth: Queried,
    /// The municipality and the amount of every row. All 15 columns would not fit one file.
    single: Option<Queried>,
    /// The dataset of each municipality, and the sum of its amounts in hundredths.
    datasets: Vec<(String, u64)>,
    months: u64,
    rows_a_month: u64,
}

impl Nation {
    /// Shares all files, and restarts the node so that its memory has nothing from the uploads.
    pub(super) fn start(settings: &Settings) -> anyhow::Result<Self> {
        let Settings { municipalities: municipality_count, months, .. } = *settings;
        let rows_a_month = settings.municipality_rows.div_ceil(months);
        let rows = municipality_count * months * rows_a_month;
        let tenth_count = municipality_count.div_ceil(10);

        let mut node = Node::start(settings)?;
        let specification = add_specification(&node, IRI)?;
        let tenth = add_specification(&node, TENTH_IRI)?;
        let path = node.scratch("ledger.csv");
        let single_path = node.scratch("single.csv");
        let mut single = BufWriter::new(File::create(&single_path)?);
        writeln!(single, "kopare;belopp")?;

        let mut datasets = Vec::new();
        for number in 0..municipality_count {
            if number % tenth_count == 0 {
                progress(&format!(
                    "{NAME}: {} of {} files ...",
                    number * months,
                    municipality_count * months
                ));
            }
            let iris: &[&str] = if number < tenth_count { &[IRI, TENTH_IRI] } else { &[IRI] };
            let dataset = node.publish_for(&municipalities::name(number), iris)?;
            let mut sum = 0;
            for month in 0..months {
                sum +=
                    municipalities::write_month(&path, number, month, rows_a_month, &mut single)?;
                node.put_as(&dataset, &file_name(month), &path)?;
            }
            datasets.push((dataset, sum));
        }
        single.flush()?;
        let single =
            (rows <= SINGLE_ROWS_MAX).then(|| node.share(&single_path, rows)).transpose()?;
        node.restart()?;

        let table =
            |id: &str, rows| Queried::new(&node, format!("/api/v1/specifications/{id}/rows"), rows);
        Ok(Self {
            combined: table(&specification, rows),
            tenth: table(&tenth, tenth_count * months * rows_a_month),
            single: single.map(|dataset| Queried::new(&node, rows_path(&dataset), rows)),
            node,
            specification,
            datasets,
            months,
            rows_a_month,
        })
    }

    /// Builds both combined tables, and checks the sums.
    pub(super) fn build(&self) -> anyhow::Result<Vec<Row>> {
        let build = |table: &Queried| {
            let begun = Instant::now();
            let cost = self.node.mean_cpu_time(|_| table.wait_for_rows(begun, WHOLE).map(drop))?;
            anyhow::Ok((cost.milliseconds * figure(cost.calls), begun.elapsed().as_secs_f64()))
        };
        let (tenth, _) = build(&self.tenth)?;
        let (whole_cpu_ms, seconds) = build(&self.combined)?;

        let sums = "source_publisher__groupby&belopp__sum&_limit=1000&_short=true&_complete=true";
        let body = self.combined.client.body(&self.combined.path, sums)?;
        let mut served = Page::parse(&body, None)?.rows;
        served.sort();
        let sums = (0..).zip(&self.datasets);
        let expected =
            sums.map(|(number, (_, sum))| vec![municipalities::name(number), amount(*sum)]);
        ensure!(expected.eq(served), "the sums by municipality are not those of the files");

        let files = self.datasets.len() as u64 * self.months;
        Ok(vec![
            Row::new(NAME, "first build", Unit::Seconds, vec![seconds])
                .note(format!("{files} files with {} rows", self.combined.rows)),
            growth("first build", whole_cpu_ms / tenth),
            Row::new(NAME, "short response of the sums", Unit::Bytes, vec![figure(body.len())])
                .at_most(RESPONSE_BYTES_MAX),
        ])
    }

    /// Times the sum by municipality, beside a tenth of the files and beside the single table.
    pub(super) fn time_sums(&self, repeats: usize) -> anyhow::Result<Vec<Row>> {
        let Self { node, combined, .. } = self;
        let task = "sum by municipality";
        let time = |table: &Queried| table.time(node, "source_publisher", sum_by_municipality, 0);
        let (all_files, _) = time(combined)?;
        let mut rows = vec![
            Row::new(
                NAME,
                format!("{task}: response time"),
                Unit::Milliseconds,
                vec![all_files.response],
            ),
            growth(task, all_files.processor / time(&self.tenth)?.0.processor),
        ];

        let Some(single) = &self.single else { return Ok(rows) };
        let mut ratios = Vec::new();
        for repeat in (1..).take(repeats) {
            let [combined_times, single_times] =
                combined.compare(node, single, sum_by_municipality, repeat * 100_000)?;
            ratios.push(combined_times.processor / single_times.processor);
        }
        let what = format!("{task}: CPU time / one table's");
        rows.push(Row::new(NAME, what, Unit::Ratio, ratios).at_most(COST_MAX));
        Ok(rows)
    }

    /// Times the coverage, in the API and as a page, and the table's own page.
    pub(super) fn time_pages(&self) -> anyhow::Result<Vec<Row>> {
        let id = &self.specification;
        let pages = [
            ("short coverage", format!("/api/v1/specifications/{id}/coverage"), "_short=true"),
            ("page of the coverage", format!("/specification/{id}/coverage"), ""),
            ("page of the table", format!("/specification/{id}"), ""),
        ];
        let mut rows = Vec::new();
        for (what, path, parameters) in pages {
            let mut times = Vec::new();
            let mut bytes = 0;
            for _ in 0..3 {
                let begun = Instant::now();
                bytes = self.combined.client.body(&path, parameters)?.len();
                times.push(begun.elapsed().as_secs_f64() * 1_000.0);
            }
            let median = vec![quantile(&mut times, MEDIAN)];
            rows.push(
                Row::new(NAME, what, Unit::Milliseconds, median).note(format!("{bytes} bytes")),
            );
        }
        Ok(rows)
    }

    /// Shares a longer edition of one municipality's last month, and returns the added rows.
    pub(super) fn extend(&self, number: usize) -> anyhow::Result<u64> {
        let added = self.rows_a_month.div_ceil(10);
        let month = self.months - 1;
        let path = self.node.scratch("ledger.csv");
        let rows = self.rows_a_month + added;
        municipalities::write_month(&path, number as u64, month, rows, &mut std::io::sink())?;
        self.node.put_as(&self.datasets[number].0, &file_name(month), &path)?;
        Ok(added)
    }
}

fn growth(task: &str, ratio: f64) -> Row {
    let what = format!("{task}: CPU time / a tenth of the files'");
    Row::new(NAME, what, Unit::Ratio, vec![ratio]).at_most(GROWTH_MAX)
}

fn file_name(month: u64) -> String {
    format!("reskontra-{}-{:02}.csv", 2023 + month / 12, month % 12 + 1)
}
