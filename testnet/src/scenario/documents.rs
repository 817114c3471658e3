//! The `documents` scenario: fuzzing with mutated copies of real documents. Whatever is submitted
//! for a check or an import, the same node process must keep responding and must never report an
//! internal error.

use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow, ensure};
use dela_cli::{CheckOptions, Client, ImportOptions, InputFormat, OutputFormat, Profile, Upload};

use super::{Options, Outcome, Report};
use crate::chance::Chance;
use crate::cluster::Cluster;
use crate::{sample, up};

/// The default duration in seconds.
const SECONDS: u32 = 10 * 60;

/// The maximum size of a document to mutate. Larger ones take long to parse and reveal no other
/// failures.
const ORIGINAL_BYTES_MAX: u64 = 512 * 1024;

/// The maximum size of a mutated document.
const MUTATED_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The number of concurrent clients.
const CLIENTS: u64 = 3;

/// Fragments that open a nested construct, or that expand to much more than their size, in one of
/// the RDF syntaxes.
const SNIPPETS: [&str; 20] = [
    "[",
    "(",
    "{",
    "{\"@graph\":[",
    "{\"@context\":{\"a\":{\"@id\":\"b\",\"@context\":",
    "{\"@context\":{\"a\":\"b:a\",\"b\":\"a:b\"}}",
    "\"@context\":[{\"@vocab\":\"x\"},",
    "<a>",
    "<rdf:Description>",
    "<rdf:li rdf:parseType=\"Collection\">",
    "<!--",
    "<![CDATA[",
    "<!DOCTYPE a [<!ENTITY a \"aaaaaaaaaaaaaaaa\"><!ENTITY b \"&a;&a;&a;&a;&a;&a;&a;&a;\">]>",
    "&b;",
    "xmlns:a=\"http://a.example/\" ",
    "<<",
    "\"\"\"",
    "@prefix a: <http://a.example/> .",
    "\u{0}",
    "\u{feff}",
];

/// A document and its declared format.
#[derive(Debug, Clone)]
struct Document {
    name: String,
    format: InputFormat,
    bytes: Vec<u8>,
}

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let duration = Duration::from_secs(u64::from(options.rounds.unwrap_or(SECONDS)));
    let folder = options.folder("documents");
    let mut cluster = Cluster::start(&options.program, sample::agencies(2), folder.as_deref())?;
    let member = cluster.member(0)?;
    let client = member.client.clone();
    let process = member.process_id();
    let catalogue = member.sample.catalogue.context("the first agency has no catalogue")?;
    let datasets = up::import(&client, catalogue)?.datasets;
    let mut originals = export_in_every_format(&client)?;
    if let Some(documents) = &options.documents {
        originals.extend(read_documents(documents)?);
    }
    let originals = Arc::new(originals);
    report.say(format_args!("mutating {} documents", originals.len()));

    let done = Arc::new(AtomicBool::new(false));
    let monitor = {
        let client = client.clone();
        let done = Arc::clone(&done);
        thread::spawn(move || poll_status(&client, &done))
    };
    let deadline = Instant::now() + duration;
    let senders: Vec<_> = (0..CLIENTS)
        .map(|number| {
            let client = client.clone();
            let originals = Arc::clone(&originals);
            let chance = Chance::new(options.seed.wrapping_mul(CLIENTS).wrapping_add(number));
            thread::spawn(move || send_mutations(&client, &originals, chance, deadline))
        })
        .collect();
    let mut totals = ResponseCounts::default();
    for sender in senders {
        let counts = sender.join().map_err(|_| anyhow!("a client thread panicked"))??;
        totals.taken += counts.taken;
        totals.refused += counts.refused;
        totals.busy += counts.busy;
    }
    done.store(true, Ordering::Relaxed);
    let status_times = monitor.join().map_err(|_| anyhow!("the monitoring thread panicked"))??;

    let member = cluster.member(0)?;
    ensure!(member.ended().is_none(), "the node exited: {}", member.last_words());
    ensure!(member.process_id() == process, "the node's process id changed");
    ensure!(client.status()?.value.datasets == datasets, "the number of datasets changed");
    report.measure("documents_taken", totals.taken);
    report.measure("documents_refused", totals.refused);
    report.measure("told_to_wait", totals.busy);
    report.measure_times("status", status_times);
    cluster.wait_for_agreement(0)?;
    Ok(Outcome::Passed)
}

/// Returns the node's own catalogue, exported in each format.
fn export_in_every_format(client: &Client) -> anyhow::Result<Vec<Document>> {
    let agency = client.status()?.value.agency.to_string();
    let forms = [
        (OutputFormat::Turtle, InputFormat::Turtle),
        (OutputFormat::RdfXml, InputFormat::RdfXml),
        (OutputFormat::JsonLd, InputFormat::JsonLd),
        (OutputFormat::NTriples, InputFormat::NTriples),
    ];
    forms
        .into_iter()
        .map(|(output, format)| {
            let mut bytes = Vec::new();
            client
                .catalogue_rdf(&agency, output, Profile::default())?
                .body
                .read_to_end(&mut bytes)?;
            Ok(Document { name: output.name().to_owned(), format, bytes })
        })
        .collect()
}

/// Returns the RDF documents in a folder and its subfolders.
fn read_documents(folder: &Path) -> anyhow::Result<Vec<Document>> {
    let mut documents = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| folder.display().to_string())? {
        let entry = entry?;
        let path = entry.path();
        let metadata = entry.metadata()?;
        let name = path.display().to_string();
        if metadata.is_dir() {
            documents.extend(read_documents(&path)?);
        } else if let Some(format) = InputFormat::of_file_name(&name)
            && metadata.len() <= ORIGINAL_BYTES_MAX
        {
            documents.push(Document { name, format, bytes: fs::read(&path)? });
        }
    }
    Ok(documents)
}

/// The numbers of documents by the node's response.
#[derive(Debug, Default)]
struct ResponseCounts {
    taken: u64,
    refused: u64,
    busy: u64,
}

fn send_mutations(
    client: &Client,
    originals: &[Document],
    mut chance: Chance,
    deadline: Instant,
) -> anyhow::Result<ResponseCounts> {
    let mut counts = ResponseCounts::default();
    while Instant::now() < deadline {
        let original =
            originals.get(chance.index(originals.len())).context("there are no documents")?;
        let seed = chance.number();
        let donor =
            originals.get(chance.index(originals.len())).context("there are no documents")?;
        let bytes = mutate(&original.bytes, &donor.bytes, &mut Chance::new(seed));

        let mut body = bytes.as_slice();
        let upload = Upload {
            bytes: u64::try_from(bytes.len())?,
            body: &mut body,
            media_type: original.format.media_type(),
            format: Some(original.format),
            base: None,
        };
        let answer = if chance.below(2) == 0 {
            let options = CheckOptions { profile: Profile::default(), language: "sv" };
            client.check(upload, options).map(drop)
        } else {
            let options = ImportOptions { dry_run: true, ..ImportOptions::default() };
            client.import(upload, options).map(drop)
        };

        match answer.as_ref().map_err(dela_cli::ClientError::status) {
            Ok(()) => counts.taken += 1,
            Err(Some(429 | 503)) => counts.busy += 1,
            Err(Some(400..=499)) => counts.refused += 1,
            Err(_) => {
                let saved_path = std::env::temp_dir().join(format!("dela-document-{seed:016x}"));
                fs::write(&saved_path, &bytes)?;
                answer.with_context(|| {
                    format!(
                        "the node failed on a mutation of {}, saved as {}",
                        original.name,
                        saved_path.display()
                    )
                })?;
            }
        }
    }
    Ok(counts)
}

/// Applies one to four random mutations to a document. `donor` supplies foreign fragments.
fn mutate(original: &[u8], donor: &[u8], chance: &mut Chance) -> Vec<u8> {
    let mut bytes = original.to_vec();
    for _ in 0..=chance.below(4) {
        let from = chance.index(bytes.len());
        let longest = if chance.below(4) == 0 { bytes.len() } else { 200 };
        let to = from + chance.index((bytes.len() - from).min(longest));
        let selection = bytes.get(from..to).unwrap_or_default().to_vec();

        match chance.below(6) {
            0 => drop(bytes.drain(from..to)),
            1 => bytes.truncate(to),
            2 => {
                let noise = chance.bytes(selection.len().min(8));
                drop(bytes.splice(from..from + noise.len(), noise));
            }
            3 => {
                let begin = chance.index(donor.len());
                let end = begin + chance.index(donor.len() - begin);
                let donor_fragment = donor.get(begin..end).unwrap_or_default();
                drop(bytes.splice(from..to, donor_fragment.iter().copied()));
            }
            kind => {
                let snippet = SNIPPETS.get(chance.index(SNIPPETS.len())).copied().unwrap_or("[");
                let unit = if kind == 4 { selection.as_slice() } else { snippet.as_bytes() };
                let repeats_that_fit =
                    MUTATED_BYTES_MAX.saturating_sub(bytes.len()) / unit.len().max(1);
                let repeats = 1 << chance.below(20);
                let repeated = unit.repeat(repeats_that_fit.min(repeats));
                drop(bytes.splice(from..from, repeated));
            }
        }
    }
    bytes.truncate(MUTATED_BYTES_MAX);
    bytes
}

/// Polls the node's status until `done` is set, and returns each response time.
fn poll_status(client: &Client, done: &AtomicBool) -> anyhow::Result<Vec<Duration>> {
    let mut times = Vec::new();
    while !done.load(Ordering::Relaxed) {
        let begun = Instant::now();
        client.status()?;
        times.push(begun.elapsed());
        thread::sleep(Duration::from_millis(50));
    }
    Ok(times)
}
