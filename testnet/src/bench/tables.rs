//! Benchmark of a typical office CSV file with 300,000 rows. It measures the parsing time relative
//! to a plain scan of the same bytes by the `csv` crate, and the time and memory that a node needs
//! to serve a filtered, sorted page.

use std::time::Instant;

use anyhow::{Context as _, ensure};
use dela_cli::{PublishOptions, Upload};
use dela_protocol::api::NewDataset;
use dela_protocol::dcat::Text;
use dela_tables::{Hint, read};

use super::table::{Row, Unit, figure};
use super::{Settings, memory, pages};
use crate::chance::Chance;
use crate::cluster::Cluster;
use crate::sample;

/// What is measured here.
pub(super) const NAME: &str = "tables";

/// How many rows the table has.
const ROWS: u64 = 300_000;

/// How many there are to see whether it runs.
const ROWS_QUICK: u64 = 300;

/// Measures.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let count = if settings.quick { ROWS_QUICK } else { ROWS };
    let file = file(count);
    let (mut alone, mut ratios) = (Vec::new(), Vec::new());
    for _ in 0..settings.repeats {
        let (records, through) = timed(|| go_through(&file));
        ensure!(records? == count + 1, "the csv crate found a different number of rows");
        let (tables, reading) = timed(|| read(&file, Hint::default()));
        let rows = tables?.first().map_or(0, dela_tables::Table::rows);
        ensure!(u64::try_from(rows)? == count, "{rows} rows were read, not {count}");
        alone.push(through);
        ratios.push(reading / through);
    }
    let mut rows = vec![
        Row::new(NAME, "parsing time / csv crate's scan time", Unit::Ratio, ratios)
            .note(format!("{count} rows, {:.1} MB", figure(file.len()) / 1e6)),
        Row::new(NAME, "csv crate's scan time", Unit::Milliseconds, alone),
    ];
    rows.extend(asked(settings, &file)?);
    Ok(rows)
}

/// Returns what work makes, and in how many milliseconds.
fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let begun = Instant::now();
    let made = work();
    (made, begun.elapsed().as_secs_f64() * 1_000.0)
}

/// Writes a table with semicolons, decimal commas, codes and the letters of Windows.
fn file(rows: u64) -> Vec<u8> {
    const PLACES: [&[u8]; 4] = [b"\xc5viken", b"S\xf6dra bryggan", b"Norrviken", b"Lill\xe5n"];
    let mut chance = Chance::new(1);
    let mut file = b"Kommun;Dag;Plats;Halt;Antal;Anm\xe4rkning\r\n".to_vec();
    for row in 0..rows {
        let day = format!("{}-{:02}-{:02}", 1990 + row % 35, row % 12 + 1, row % 28 + 1);
        file.extend(format!("{:04};{day};", 114 + row % 290).bytes());
        file.extend(PLACES.get(chance.index(PLACES.len())).copied().unwrap_or_default());
        let (halt, count) = (chance.below(10_000), chance.below(2_000_000));
        file.extend(format!(";{},{:02};{count};", halt / 100, halt % 100).bytes());
        file.extend(if row % 50 == 0 { &b"\"grumligt; regn\"\r\n"[..] } else { b"\r\n" });
    }
    file
}

/// Counts the records of a file, as little as anybody can do with it.
fn go_through(file: &[u8]) -> Result<u64, csv::Error> {
    let mut reader = csv::ReaderBuilder::new().has_headers(false).delimiter(b';').from_reader(file);
    let (mut record, mut records) = (csv::ByteRecord::new(), 0);
    while reader.read_byte_record(&mut record)? {
        records += 1;
    }
    Ok(records)
}

/// Asks a node that shares the file.
fn asked(settings: &Settings, file: &[u8]) -> anyhow::Result<Vec<Row>> {
    let cluster = Cluster::start(&settings.program, sample::agencies(2), None)?;
    let member = cluster.members.first().context("the cluster has too few nodes")?;
    let text = |text: &str| vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }];
    let dataset = NewDataset {
        title: text("Badvattenprover"),
        description: text("Vad proverna visade, bad för bad."),
        ..NewDataset::default()
    };
    let dataset = member.client.publish(&dataset, PublishOptions::default())?.value.id.to_string();
    let before = memory::resident(&cluster, 0).map(|resident| resident.total);
    let mut body = file;
    let upload = Upload {
        bytes: u64::try_from(file.len())?,
        body: &mut body,
        media_type: "text/csv",
        format: None,
        base: None,
    };
    let (put, sharing) = timed(|| member.client.put(&dataset, "prover.csv", true, None, upload));
    put?;
    let ask = |least: usize| {
        let question =
            format!("Halt__greater={least}%2C5&Plats=Norrviken&_sort_desc=Antal&_limit=100");
        pages::timed(member, &format!("/api/v1/datasets/{dataset}/rows?{question}"))
    };
    let (first, _) = ask(0)?;
    let later: Vec<f64> = (1..=9).map(|least| Ok(ask(least)?.0)).collect::<anyhow::Result<_>>()?;
    let mut rows = vec![
        Row::new(NAME, "sharing the file", Unit::Milliseconds, vec![sharing]),
        Row::new(NAME, "first page, filtered and sorted", Unit::Milliseconds, vec![first]),
        Row::new(NAME, "later pages, filtered and sorted", Unit::Milliseconds, later)
            .at_most(100.0),
    ];
    if let (Ok(before), Ok(after)) = (before, memory::resident(&cluster, 0)) {
        let more = vec![after.total - before];
        rows.push(
            Row::new(NAME, "increase in resident memory", Unit::Megabytes, more).at_most(50.0),
        );
    }
    Ok(rows)
}
