//! Projects the daily cost of one node in a federation of 500 agencies and a million files, from
//! measured unit costs. docs/reference/performance.md explains the formulas.
//!
//! Invariant: where the cost depends on the files or the network, the projection takes the
//! expensive case.

use std::ops::{Add, Mul, Sub};
use std::time::Instant;

use anyhow::Context as _;
use dela_protocol::file_replicas::{Proof, Timing};
use dela_protocol::limits::{REPLICAS_TARGET, SHARED_FILE_BYTES_MAX};
use dela_protocol::pieces::{Leaves, PIECE_BYTES};

use super::idle::NAME;
use crate::bench::table::{Row, Unit, figure};
use crate::chance::Chance;

pub(super) const AGENCIES: usize = 500;
const FILES: usize = 1_000_000;

/// The seconds of a day, which is also the default audit interval.
pub(super) const DAY: f64 = 86_400.0;

/// The agencies beyond the target that a publisher audits for a small file.
const SMALL_COPIES_AUDITED: usize = 5;

/// How long the connection of a probe stays open.
const CONNECTION_SECONDS: f64 = 120.0;

/// The bytes of one hash in a proof's path, with its encoding.
const PATH_STEP_BYTES: f64 = 34.0;

/// Traffic, sent plus received, and CPU time.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Cost {
    pub(super) bytes: f64,
    pub(super) cpu_seconds: f64,
}

impl Cost {
    pub(super) fn rows(self, what: &str) -> [Row; 2] {
        let (unit, time) = if self.cpu_seconds < 10.0 {
            (Unit::Milliseconds, self.cpu_seconds * 1e3)
        } else {
            (Unit::Seconds, self.cpu_seconds)
        };
        [
            Row::new(NAME, format!("{what}, traffic"), Unit::Megabytes, vec![self.bytes / 1e6]),
            Row::new(NAME, format!("{what}, CPU time"), unit, vec![time]),
        ]
    }

    /// Returns the rows of a small cost.
    fn unit_rows(self, what: &str) -> [Row; 2] {
        let what = format!("unit cost, {what}");
        let microseconds = self.cpu_seconds * 1e6;
        [
            Row::new(NAME, format!("{what}, traffic"), Unit::Bytes, vec![self.bytes]),
            Row::new(NAME, format!("{what}, CPU time"), Unit::Microseconds, vec![microseconds]),
        ]
    }
}

impl Add for Cost {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { bytes: self.bytes + other.bytes, cpu_seconds: self.cpu_seconds + other.cpu_seconds }
    }
}

impl Sub for Cost {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self { bytes: self.bytes - other.bytes, cpu_seconds: self.cpu_seconds - other.cpu_seconds }
    }
}

impl Mul<f64> for Cost {
    type Output = Self;

    fn mul(self, factor: f64) -> Self {
        Self { bytes: self.bytes * factor, cpu_seconds: self.cpu_seconds * factor }
    }
}

/// The measured costs that the projection rests on.
#[derive(Debug)]
pub(super) struct UnitCosts {
    /// One second of a holder between audit rounds.
    pub(super) quiet: Cost,
    /// One second of an idle connection at one node, with its share of the node's other idle work.
    pub(super) connection: Cost,
    /// One audit of a small file, at both nodes.
    pub(super) audit: Cost,
    /// One probe over a new connection, at both nodes.
    pub(super) probe: Cost,
}

/// Returns the rows of the unit costs and of the projection.
pub(super) fn rows(units: &UnitCosts) -> anyhow::Result<Vec<Row>> {
    let large_surcharge = large_file_surcharge()?;
    let unit_costs = [
        ("q, a quiet second", units.quiet),
        ("c, a second of an idle connection", units.connection),
        ("a, an audit of a small file", units.audit),
        ("l, what a large file adds to an audit", large_surcharge),
        ("p, a probe over a new connection", units.probe),
    ];
    let parts = parts(units, large_surcharge);
    let total = parts.iter().fold(Cost::default(), |sum, (_, cost)| sum + *cost);
    let projected = parts.into_iter().chain([("total", total)]).flat_map(|(what, cost)| {
        cost.rows(&format!("projected day, {AGENCIES} agencies, {FILES} files, {what}"))
    });
    let unit_rows = unit_costs.into_iter().flat_map(|(what, cost)| cost.unit_rows(what));
    Ok(unit_rows.chain(projected).collect())
}

/// Returns the parts of a node's daily cost. On average a node answers as many questions as it
/// sends, so it bears the cost of both ends once for each that it sends.
fn parts(units: &UnitCosts, large_surcharge: Cost) -> [(&'static str, Cost); 5] {
    let own_files = figure(FILES) / figure(AGENCIES);
    // The publisher audits three holders, and each of these the other two.
    let audits = own_files * figure(REPLICAS_TARGET * REPLICAS_TARGET);
    let probes = figure(AGENCIES - 1) * DAY / Timing::default().probe_every.as_secs_f64();
    [
        ("quiet node", units.quiet * DAY),
        ("audits of replicas", (units.audit + large_surcharge) * audits),
        (
            "audits of small copies",
            (units.audit + large_surcharge) * (own_files * figure(SMALL_COPIES_AUDITED)),
        ),
        ("probes", units.probe * probes),
        ("open connections of probes", units.connection * (2.0 * probes * CONNECTION_SECONDS)),
    ]
}

/// Returns the most that a large file adds to the cost of an audit: its holder verifies a whole
/// piece and hashes it again for the proof, which has a longer path.
fn large_file_surcharge() -> anyhow::Result<Cost> {
    const TRIES: u32 = 16;
    let piece = Chance::new(1).bytes(usize::try_from(PIECE_BYTES)?);
    let begun = Instant::now();
    for chunk in 0..TRIES {
        let mut leaves = Leaves::default();
        leaves.push(&piece);
        let proof = Proof::build(&leaves, PIECE_BYTES, chunk, &piece);
        std::hint::black_box(proof.context("could not build a proof")?);
    }
    let cpu_seconds = (begun.elapsed() / TRIES).as_secs_f64();
    let tree_depth = |bytes| f64::from(Proof::chunks(bytes).ilog2());
    let extra_path_steps =
        tree_depth(SHARED_FILE_BYTES_MAX) - tree_depth(u64::try_from(super::seed::FILE_BYTES)?);
    Ok(Cost { bytes: 2.0 * extra_path_steps * PATH_STEP_BYTES, cpu_seconds })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_have_the_documented_factors() {
        let one = Cost { bytes: 1.0, cpu_seconds: 0.0 };
        let units = UnitCosts { quiet: one, connection: one, audit: one, probe: one };
        let factors = parts(&units, Cost::default()).map(|(_, cost)| cost.bytes.to_string());
        assert_eq!(factors, ["86400", "18000", "10000", "11976", "2874240"]);
    }
}
