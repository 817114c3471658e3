//! Benchmark of reconciliation overhead: the bytes, other than the records themselves, needed to
//! find and fetch a few changes among very many records.
//!
//! The cost depends on how many agencies changed, so it is measured twice: with each change in a
//! different agency, and with the changes concentrated in a fifth as many agencies, as happens when
//! publishers change several datasets at once.

use std::collections::BTreeSet;

use anyhow::{Context as _, ensure};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::federation::Federation;
use dela_protocol::id::NodeId;
use dela_protocol::record::Position;
use dela_protocol::replica::{Input, Output, Replica, Verdict};
use dela_protocol::store::conformance::Publisher;
use dela_protocol::store::{MemoryStore, Store as _};
use dela_protocol::time::Timestamp;
use dela_protocol::wire::Announcement;

use super::exchange::{HEADS, Pair, Traffic};
use super::population::{federation, fill, head_after, short};
use super::table::{Row, Unit, figure};
use super::written::Dice;
use super::{Settings, progress};

/// The name of this benchmark.
pub(super) const NAME: &str = "differences";

const NOW: Timestamp = Timestamp::from_millis(10_000_000);

/// How many records change.
const CHANGES: u64 = 100;

/// The size of the data set, and the number of changes.
#[derive(Debug, Clone, Copy)]
struct Scale {
    agencies: u64,
    records_per_agency: u64,
    changes: u64,
}

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let scale = if settings.quick {
        Scale { agencies: 40, records_per_agency: 3, changes: 10 }
    } else {
        let records = u64::try_from(settings.records)?.saturating_mul(10);
        Scale { agencies: 1_000, records_per_agency: (records / 1_000).max(1), changes: CHANGES }
    };
    let Scale { agencies, records_per_agency, changes } = scale;
    let total = agencies * records_per_agency;

    progress(&format!("{NAME}: signing {total} records of {agencies} agencies ..."));
    let mut base = MemoryStore::default();
    for agency in 0..agencies {
        let publisher = Publisher::numbered(agency);
        let records = (1..=records_per_agency)
            .map(|seq| short(&publisher, Position { epoch: 0, seq }, seq, "Luftkvalitet"));
        fill(&mut base, &publisher, records)?;
    }

    let mut rows = Vec::new();
    for changed_agencies in [changes / 5, changes] {
        let mut exchanges = Vec::new();
        for repeat in 0..settings.repeats {
            let mut dice = Dice::numbered(u64::try_from(repeat)? + changed_agencies);
            exchanges.push(reconcile_after_changes(&base, scale, changed_agencies, &mut dice)?);
        }

        let values = exchanges.iter().map(|traffic| figure(traffic.overhead())).collect();
        let what = format!(
            "overhead of {changes} changes in {changed_agencies} of {agencies} agencies, {total} records"
        );
        let row = Row::new(NAME, what, Unit::Bytes, values).at_most(15.0 * 1024.0);
        rows.push(row.note(exchanges.first().map_or(String::new(), describe_traffic)));

        let heads = exchanges.iter().filter_map(|traffic| traffic.overheads.get(HEADS).copied());
        let what = format!("share of that overhead taken by the {changed_agencies} signed heads");
        rows.push(Row::new(NAME, what, Unit::Bytes, heads.map(figure).collect()));
    }
    Ok(rows)
}

/// Formats the traffic of an exchange by category.
fn describe_traffic(traffic: &Traffic) -> String {
    let mut parts: Vec<_> = traffic.overheads.iter().collect();
    parts.sort_by_key(|(_, bytes)| std::cmp::Reverse(**bytes));
    let parts: Vec<String> =
        parts.iter().map(|(what, bytes)| format!("{what} {bytes} B")).collect();
    format!(
        "{} messages, {} B of records; overhead: {}",
        traffic.messages,
        traffic.records,
        parts.join(", ")
    )
}

/// Applies changes from `changed` agencies to one of two equal replicas, and reconciles the two.
fn reconcile_after_changes(
    base: &MemoryStore,
    scale: Scale,
    changed_agencies: u64,
    dice: &mut Dice,
) -> anyhow::Result<Traffic> {
    let mut agencies = BTreeSet::new();
    while u64::try_from(agencies.len())? < changed_agencies {
        agencies.insert(dice.below(scale.agencies));
    }
    let catalogues = base.catalogues()?;
    let mut far = Replica::open(base.clone(), Federation::open(federation()), None, 2, NOW)?;
    for agency in agencies {
        let id = Publisher::numbered(agency).id();
        let catalogue = catalogues.iter().find(|catalogue| catalogue.id() == id);
        let catalogue = catalogue.context("an agency has no catalogue")?;
        let announcement = announce_updates(
            base,
            agency,
            catalogue,
            scale,
            scale.changes / changed_agencies,
            dice,
        )?;
        let from = NodeId::from_bytes([9; 32]);
        let Ok(outputs) =
            far.handle(Input::Announced { from, token: agency, bytes: announcement }, NOW);
        let verdict = Verdict::Accept;
        ensure!(outputs.contains(&Output::Judge { token: agency, verdict }), "{outputs:?}");
    }
    let near = Replica::open(base.clone(), Federation::open(federation()), None, 1, NOW)?;
    let (traffic, ..) = Pair::new(near, far, NOW).reconcile()?;
    Ok(traffic)
}

/// Returns an announcement in which an agency updates `count` of its datasets.
fn announce_updates(
    store: &MemoryStore,
    agency: u64,
    catalogue: &Catalogue,
    scale: Scale,
    count: u64,
    dice: &mut Dice,
) -> anyhow::Result<Vec<u8>> {
    let publisher = Publisher::numbered(agency);
    let mut dataset_numbers = BTreeSet::new();
    while u64::try_from(dataset_numbers.len())? < count.min(scale.records_per_agency) {
        dataset_numbers.insert(1 + dice.below(scale.records_per_agency));
    }

    let mut position = catalogue.cursor;
    let mut remove = Vec::new();
    let mut put = Vec::new();
    for number in dataset_numbers {
        let replaced = store.record(&publisher.id(), Position { epoch: 0, seq: number })?;
        remove.extend(replaced);
        position = position.next();
        put.push(short(&publisher, position, number, "Luftkvalitet, rättad"));
    }

    let updated_catalogue = publisher.batch(catalogue, &remove, &put).catalogue;
    let announcement = Announcement {
        statements: publisher.agency.statements().to_vec(),
        head: head_after(agency, &updated_catalogue, position.next())?.bytes().to_vec(),
        records: put.iter().map(|record| record.bytes().to_vec()).collect(),
    };
    Ok(announcement.encode())
}
