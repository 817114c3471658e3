//! Benchmark of importing a file of about a thousand datasets over HTTP. It measures the time from
//! the request to the durable acknowledgement, relative to the time that parsing alone takes.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_catalogue::export;
use dela_catalogue::fetch::NoWeb;
use dela_catalogue::language::Language;
use dela_catalogue::rdf::Format;
use dela_catalogue::reading::{self, Place, Task};
use dela_cli::{ImportOptions, InputFormat, Upload};
use dela_node::storage::SledStore;
use dela_protocol::record::{Position, Statement};
use dela_protocol::store::Store as _;
use dela_protocol::store::conformance::Publisher;
use oxrdfxml::RdfXmlParser;

use super::population::{corpus, federation, fill};
use super::processor::{self, Stopwatch};
use super::table::{Row, Unit, figure};
use super::{Settings, progress, written};
use crate::cluster::Cluster;
use crate::sample;

/// The name of this benchmark.
pub(super) const NAME: &str = "import";

/// The real file, in the corpus, with 1,159 datasets.
const FILE: &str = "SCB-dcat-ap-2.xml";

/// The number of fictional datasets used if that file is missing.
const DATASETS: u64 = 1_159;

/// The timings of one import. The `_busy` fields are CPU time, where the system reports it, which
/// other load on the machine does not affect.
struct ImportTimes {
    parsing: Duration,
    parsing_busy: Option<Duration>,
    reading_busy: Option<Duration>,
    /// The time to sign the entries. With `storing`, it is the minimum cost of making them durable.
    signing: Duration,
    storing: Duration,
    whole: Duration,
    whole_busy: Option<Duration>,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let (bytes, source) = file(settings)?;
    let mut took = Vec::new();
    for _ in 0..settings.repeats {
        took.push(run_once(settings, &bytes)?);
    }

    let by = |value: Duration, parsing: Duration| value.as_secs_f64() / parsing.as_secs_f64();
    let busy = |value: fn(&ImportTimes) -> Option<Duration>| {
        let of = |one| Some(by(value(one)?, one.parsing_busy?));
        took.iter().filter_map(of).collect::<Vec<f64>>()
    };
    let milliseconds = |value: fn(&ImportTimes) -> Duration| {
        took.iter().map(|one| value(one).as_secs_f64() * 1_000.0).collect::<Vec<f64>>()
    };

    let whole = took.iter().map(|one| by(one.whole, one.parsing)).collect();
    let mut rows = vec![
        Row::new(NAME, "import time over HTTP / parsing time", Unit::Ratio, whole)
            .at_most(3.0)
            .note(source),
    ];

    let least =
        took.iter().map(|one| by(one.parsing + one.signing + one.storing, one.parsing)).collect();
    rows.push(Row::new(
        NAME,
        "(parsing + signing + storing time) / parsing time",
        Unit::Ratio,
        least,
    ));

    let of_processor = [
        ("import CPU time over HTTP / parsing CPU time", busy(|one| one.whole_busy)),
        (
            "CPU time to parse and split into records / parsing CPU time",
            busy(|one| one.reading_busy),
        ),
    ];
    let known = of_processor.into_iter().filter(|(_, values)| !values.is_empty());
    rows.extend(known.map(|(what, values)| Row::new(NAME, what, Unit::Ratio, values)));

    rows.push(Row::new(
        NAME,
        "import time over HTTP",
        Unit::Milliseconds,
        milliseconds(|one| one.whole),
    ));
    rows.push(Row::new(NAME, "parsing time", Unit::Milliseconds, milliseconds(|one| one.parsing)));
    rows.push(Row::new(NAME, "signing time", Unit::Milliseconds, milliseconds(|one| one.signing)));
    rows.push(Row::new(NAME, "storing time", Unit::Milliseconds, milliseconds(|one| one.storing)));
    Ok(rows)
}

fn file(settings: &Settings) -> anyhow::Result<(Vec<u8>, String)> {
    let found = corpus(&settings.corpus, &["swedish"]).into_iter();
    let mut found = found.filter(|path| path.file_name().is_some_and(|name| name == FILE));
    if !settings.quick
        && let Some(path) = found.next()
    {
        let bytes = fs::read(&path)?;
        let note = format!("the real file {FILE}, {} bytes", bytes.len());
        return Ok((bytes, note));
    }
    let count = if settings.quick { 20 } else { DATASETS };
    let datasets: Vec<_> = (0..count).map(written::dataset).collect();
    let bytes = export::catalogue(&datasets, Format::RdfXml);
    Ok((bytes, format!("{count} fictional datasets")))
}

fn run_once(settings: &Settings, bytes: &[u8]) -> anyhow::Result<ImportTimes> {
    let (parsing, parsing_busy) = timed(|| {
        let mut triples: usize = 0;
        for triple in RdfXmlParser::new().lenient().for_slice(bytes) {
            triple.context("the file is not valid RDF/XML")?;
            triples += 1;
        }
        ensure!(triples > 0, "the file has no triples");
        Ok(())
    })?;
    let task = Task {
        agency: Publisher::numbered(0).id(),
        place: Place::File { form: None, base: None, is_whole: false },
        language: Language::English,
        check: None,
        is_wanted: true,
    };
    let mut entries = Vec::new();
    let (reading, reading_busy) = timed(|| {
        entries = reading::read(&task, bytes, &NoWeb)?.unwrap_or_default().statements;
        Ok(())
    })?;
    let (signing, storing) = sign_and_store(&entries)?;

    let cluster = Cluster::start(&settings.program, sample::agencies(2), None)?;
    let client = &cluster.members.first().context("the cluster has too few nodes")?.client;
    let mut body = bytes;
    let upload = Upload {
        bytes: u64::try_from(bytes.len())?,
        body: &mut body,
        media_type: "application/rdf+xml",
        format: Some(InputFormat::RdfXml),
        base: None,
    };
    let process = cluster.members.first().and_then(crate::cluster::Member::process_id);
    let before = process.and_then(processor::of_process);
    let begun = Instant::now();
    let report = client.import(upload, ImportOptions::default())?.value;
    let whole = begun.elapsed();
    let after = process.and_then(processor::of_process);
    let whole_busy = before.zip(after).map(|(before, after)| after.saturating_sub(before));
    ensure!(figure(report.created) >= figure(entries.len()), "some entries were not imported");
    progress(&format!(
        "{NAME}: {} datasets in {whole:.2?}; reading {reading:.2?}, parsing alone {parsing:.2?}",
        report.datasets
    ));
    Ok(ImportTimes { parsing, parsing_busy, reading_busy, signing, storing, whole, whole_busy })
}

/// Returns the times to sign the entries and to store them durably, which every import must do.
fn sign_and_store(entries: &[Statement]) -> anyhow::Result<(Duration, Duration)> {
    let folder = tempfile::tempdir()?;
    let publisher = Publisher::numbered(0);
    let [dir, mark] = ["store", "high-water"].map(|name| folder.path().join(name));
    let mut store = SledStore::open(&dir, &mark, federation())?.store;
    let begun = Instant::now();
    let records = (1..)
        .zip(entries)
        .map(|(seq, statement)| publisher.sign(Position { epoch: 0, seq }, statement));
    let records: Vec<_> = records.collect();
    let signing = begun.elapsed();
    fill(&mut store, &publisher, records.into_iter())?;
    store.flush()?;
    Ok((signing, begun.elapsed().saturating_sub(signing)))
}

/// Returns the wall-clock time of `work`, and its CPU time if it is known.
fn timed(
    work: impl FnOnce() -> anyhow::Result<()>,
) -> anyhow::Result<(Duration, Option<Duration>)> {
    let watch = Stopwatch::start();
    work()?;
    let (took, busy) = watch.stop();
    Ok((took, (busy > Duration::ZERO).then_some(busy)))
}
