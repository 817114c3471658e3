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

/// The timings of one import. The `_cpu` fields are CPU time, where the system reports it, which
/// other load on the machine does not affect.
struct ImportTimes {
    parsing: Duration,
    parsing_cpu: Option<Duration>,
    reading_cpu: Option<Duration>,
    /// The time to sign the entries. With `storing`, it is the minimum cost of making them durable.
    signing: Duration,
    storing: Duration,
    import: Duration,
    import_cpu: Option<Duration>,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let (bytes, source) = catalogue_file(settings)?;
    let mut repeats = Vec::new();
    for _ in 0..settings.repeats {
        repeats.push(time_import(settings, &bytes)?);
    }

    let ratio = |value: Duration, parsing: Duration| value.as_secs_f64() / parsing.as_secs_f64();
    let cpu_ratios = |value: fn(&ImportTimes) -> Option<Duration>| {
        let cpu_ratio = |times: &ImportTimes| Some(ratio(value(times)?, times.parsing_cpu?));
        repeats.iter().filter_map(cpu_ratio).collect::<Vec<f64>>()
    };
    let milliseconds = |value: fn(&ImportTimes) -> Duration| {
        repeats.iter().map(|times| value(times).as_secs_f64() * 1_000.0).collect::<Vec<f64>>()
    };

    let import_ratios = repeats.iter().map(|times| ratio(times.import, times.parsing)).collect();
    let mut rows = vec![
        Row::new(NAME, "import time over HTTP / parsing time", Unit::Ratio, import_ratios)
            .at_most(3.0)
            .note(source),
    ];

    let minimum_ratios = repeats
        .iter()
        .map(|times| ratio(times.parsing + times.signing + times.storing, times.parsing))
        .collect();
    rows.push(Row::new(
        NAME,
        "(parsing + signing + storing time) / parsing time",
        Unit::Ratio,
        minimum_ratios,
    ));

    let cpu_figures = [
        ("import CPU time over HTTP / parsing CPU time", cpu_ratios(|times| times.import_cpu)),
        (
            "CPU time to parse and split into records / parsing CPU time",
            cpu_ratios(|times| times.reading_cpu),
        ),
    ];
    let measured = cpu_figures.into_iter().filter(|(_, values)| !values.is_empty());
    rows.extend(measured.map(|(what, values)| Row::new(NAME, what, Unit::Ratio, values)));

    let time_row = |what: &str, values| Row::new(NAME, what, Unit::Milliseconds, values);
    rows.extend([
        time_row("import time over HTTP", milliseconds(|times| times.import)),
        time_row("parsing time", milliseconds(|times| times.parsing)),
        time_row("signing time", milliseconds(|times| times.signing)),
        time_row("storing time", milliseconds(|times| times.storing)),
    ]);
    Ok(rows)
}

fn catalogue_file(settings: &Settings) -> anyhow::Result<(Vec<u8>, String)> {
    let mut paths = corpus(&settings.corpus, &["swedish"]).into_iter();
    let real_file = paths.find(|path| path.file_name().is_some_and(|name| name == FILE));
    if !settings.quick
        && let Some(path) = real_file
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

fn time_import(settings: &Settings, bytes: &[u8]) -> anyhow::Result<ImportTimes> {
    let (parsing, parsing_cpu) = timed(|| {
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
    let (reading, reading_cpu) = timed(|| {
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
    let cpu_before = process.and_then(processor::of_process);
    let begun = Instant::now();
    let report = client.import(upload, ImportOptions::default())?.value;
    let import = begun.elapsed();
    let cpu_after = process.and_then(processor::of_process);
    let import_cpu = cpu_before.zip(cpu_after).map(|(before, after)| after.saturating_sub(before));
    ensure!(figure(report.created) >= figure(entries.len()), "some entries were not imported");
    progress(&format!(
        "{NAME}: {} datasets in {import:.2?}; reading {reading:.2?}, parsing alone {parsing:.2?}",
        report.datasets
    ));
    Ok(ImportTimes { parsing, parsing_cpu, reading_cpu, signing, storing, import, import_cpu })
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
