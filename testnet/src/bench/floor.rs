//! The baseline for catch-up: the CPU time of `verify_strict`, sled and tantivy on their own, on
//! the same records.
//!
//! Invariant: each component gets the input that Dela gives it, ready in memory; for sled, that is
//! the compressed bundles. Each is timed across all its threads until it has no work left, and no
//! Dela code runs meanwhile.

use std::time::Duration;

use dela_node::hidden::Hidden;
use dela_node::index::{SearchSource, ShownReader};
use dela_node::search::bare::Bare;
use dela_node::search::indexer::Source as _;
use dela_node::search::{Document, Search};
use dela_node::storage::SledStore;
use dela_protocol::key::PublicKey;
use dela_protocol::store::Store as _;

use super::engine::{Entries, records_of, write_to_plain_sled};
use super::population::{federation, fill_with};
use super::processor::of_all_threads;
use super::table::{Row, Unit, figure};

/// The maximum number of records in the baseline, which take a gigabyte of memory. With more, the
/// cost per record would rise, because tantivy starts to merge segments.
const RECORDS_MAX: usize = 100_000;

/// The records, in the form in which each component takes them.
pub(super) struct BaselineInputs {
    signers: Vec<PublicKey>,
    signed: Vec<Vec<u8>>,
    bundles: Entries,
    documents: Vec<Document>,
}

/// Each component's CPU time per record, in microseconds.
#[derive(Debug, Clone, Copy)]
pub(super) struct Baseline {
    signature: f64,
    sled: f64,
    tantivy: f64,
}

impl BaselineInputs {
    /// Prepares the inputs for this many records.
    pub(super) fn of(records: usize) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        let dir = folder.path().join("store");
        let mut store = SledStore::open(&dir, &folder.path().join("mark"), federation())?.store;
        fill_with(&mut store, records.min(RECORDS_MAX))?;
        store.flush()?;
        let reader = store.reader();
        let source = SearchSource::new(ShownReader::new(reader.clone(), Hidden::default()));
        let mut signers = Vec::new();
        let mut signed = Vec::new();
        let mut documents = Vec::new();
        for catalogue in reader.catalogues() {
            for record in reader.records(&catalogue.id()) {
                let record = record?;
                signers.push(catalogue.agency.current().key);
                signed.push(record.bytes().to_vec());
                documents
                    .extend(source.document(&record.entity()).map_err(anyhow::Error::from_boxed)?);
            }
        }
        drop((store, reader, source));
        Ok(Self { signers, signed, bundles: records_of(&dir)?, documents })
    }

    /// Times each component.
    pub(super) fn time_components(&self) -> anyhow::Result<Baseline> {
        let folder = tempfile::tempdir()?;
        let bare = Bare::of(&Search::open(&folder.path().join("tantivy"))?)?;
        let prepared = bare.prepare(&self.documents);
        Ok(Baseline {
            tantivy: self.microseconds_per_record(|| Ok(bare.index(prepared)?))?,
            signature: self.microseconds_per_record(|| {
                for (key, record) in self.signers.iter().zip(&self.signed) {
                    // A record ends with its signature. It covers other bytes than those given
                    // here, but verification fails only in its last step, so the cost is the same.
                    let signature = record.last_chunk();
                    std::hint::black_box(signature.map(|signature| key.verify(record, signature)));
                }
                Ok(())
            })?,
            sled: self.microseconds_per_record(|| {
                write_to_plain_sled(&self.bundles, &folder.path().join("bundles"))
            })?,
        })
    }

    fn microseconds_per_record(
        &self,
        work: impl FnOnce() -> anyhow::Result<()>,
    ) -> anyhow::Result<f64> {
        let before = of_all_threads();
        work()?;
        // Work that is shorter than a clock tick must not count as zero.
        let busy = of_all_threads().saturating_sub(before).max(Duration::from_millis(1));
        Ok(busy.as_secs_f64() * 1e6 / figure(self.signed.len()))
    }
}

/// Returns the result rows, given the CPU time and the baseline of each repeat.
pub(super) fn rows(
    name: &'static str,
    records: usize,
    timings: &[(Duration, Baseline)],
) -> Vec<Row> {
    let row = |what: &str, unit, value_of: fn(f64, &Baseline) -> f64| {
        let values = timings.iter().map(|(cpu_time, baseline)| {
            value_of(cpu_time.as_secs_f64() * 1e6 / figure(records), baseline)
        });
        Row::new(name, format!("{what}, {records} records"), unit, values.collect())
    };
    let ratio_to_baseline = row(
        "CPU time / (`verify_strict` + sled + tantivy)",
        Unit::Ratio,
        |dela_micros, baseline| {
            dela_micros / (baseline.signature + baseline.sled + baseline.tantivy)
        },
    );
    let mut ratio_to_baseline = ratio_to_baseline.at_most(1.3);
    if records > RECORDS_MAX {
        ratio_to_baseline =
            ratio_to_baseline.note(format!("the baseline was measured with {RECORDS_MAX} records"));
    }
    vec![
        ratio_to_baseline,
        row("CPU time per record, stored and searchable", Unit::Microseconds, |dela_micros, _| {
            dela_micros
        }),
        row("`verify_strict` per record", Unit::Microseconds, |_, baseline| baseline.signature),
        row("sled per record", Unit::Microseconds, |_, baseline| baseline.sled),
        row("tantivy per record", Unit::Microseconds, |_, baseline| baseline.tantivy),
    ]
}
