//! Benchmark of disk usage per record, excluding the search index. The baseline is the size of the
//! compressed bundles that the store writes.
//!
//! Real catalogues are published by one agency after another, until the store's fixed overhead is
//! negligible.

use std::fs;
use std::path::Path;

use dela_catalogue::import::{self, ImportOptions};
use dela_node::storage::{self, SledStore};
use dela_protocol::record::{Position, Statement};
use dela_protocol::store::Store as _;
use dela_protocol::store::conformance::Publisher;

use super::engine::records_of;
use super::population::{bytes_in, corpus, federation, fill, statement};
use super::table::{Row, Unit, figure};
use super::{Settings, progress};

/// The name of this benchmark.
pub(super) const NAME: &str = "disk";

/// The folders of the corpus that hold real catalogues.
const FOLDERS: [&str; 3] = ["swedish", "norwegian", "european"];

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let (statements, source) = corpus_statements(settings);
    let records_min = (settings.records / 4).max(1);
    let mut on_disk = Vec::new();
    let mut compacted = Vec::new();
    let mut bundled = Vec::new();
    let mut signed = Vec::new();
    let mut record_count = 0;

    for _ in 0..settings.repeats {
        let folder = tempfile::tempdir()?;
        let dir = folder.path().join("store");
        let high_water = folder.path().join("high-water");
        let mut store = SledStore::open(&dir, &high_water, federation())?.store;

        record_count = 0;
        let mut signed_bytes = 0;
        for agency in 0.. {
            if record_count >= records_min {
                break;
            }
            let publisher = Publisher::numbered(agency);
            let records = (1..)
                .zip(&statements)
                .map(|(seq, statement)| publisher.sign(Position { epoch: 0, seq }, statement));
            let records: Vec<_> = records.collect();
            record_count += records.len();
            signed_bytes += records.iter().map(|record| record.bytes().len()).sum::<usize>();
            fill(&mut store, &publisher, records.into_iter())?;
        }
        store.flush()?;
        drop(store);

        on_disk.push(figure(bytes_in(&dir)?) / figure(record_count));
        storage::compact(&dir)?;
        compacted.push(figure(bytes_in(&dir)?) / figure(record_count));
        let entries = records_of(&dir)?;
        let bundle_bytes = entries.iter().map(|(_, value)| value.len()).sum::<usize>();
        bundled.push(figure(bundle_bytes) / figure(record_count));
        signed.push(figure(signed_bytes) / figure(record_count));
    }

    let note = format!("{record_count} records, {source}");
    let ratios = on_disk.iter().zip(&bundled).map(|(store, bundled)| store / bundled).collect();
    Ok(vec![
        Row::new(NAME, "store size / size of its compressed bundles", Unit::Ratio, ratios)
            .at_most(1.3)
            .note(note),
        Row::new(NAME, "store size per record", Unit::Bytes, on_disk),
        Row::new(NAME, "store size per record after `delad compact`", Unit::Bytes, compacted),
        Row::new(NAME, "compressed bundle size per record", Unit::Bytes, bundled),
        Row::new(NAME, "signed size per record, as sent to peers", Unit::Bytes, signed),
    ])
}

/// Formats the number and mean size of a catalogue's entries.
fn describe_entries(file: &Path, described: &[Statement]) -> String {
    let bytes: usize = described.iter().map(|statement| statement.body.len()).sum();
    let mean = bytes / described.len().max(1);
    format!("{NAME}: {} has {} entries averaging {mean} bytes", file.display(), described.len())
}

/// Returns the statements of the real catalogues and a note about their source. Without a corpus,
/// the statements are fictional.
fn corpus_statements(settings: &Settings) -> (Vec<Statement>, String) {
    let agency = Publisher::numbered(0).id();
    let mut statements = Vec::new();
    let mut catalogues = 0;
    for file in corpus(&settings.corpus, &FOLDERS) {
        let Ok(bytes) = fs::read(&file) else { continue };
        match import::read(&bytes, &ImportOptions::default(), &agency) {
            Ok(imported) => {
                catalogues += 1;
                let entries = imported.entries.iter();
                let described =
                    entries.map(|entry| Statement::describe(entry.kind, &entry.description));
                let described: Vec<Statement> = described.collect();
                progress(&describe_entries(&file, &described));
                statements.extend(described);
            }
            Err(error) => progress(&format!("{NAME}: skipping {}: {error}", file.display())),
        }
    }
    if statements.is_empty() {
        let fictional = (0..1_000).map(statement).collect();
        return (fictional, "fictional, because no real catalogues were found".to_owned());
    }
    let source = format!(
        "the {} entries of {catalogues} real catalogues, published by one agency after another",
        statements.len()
    );
    (statements, source)
}
