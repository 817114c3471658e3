//! Benchmark of the bytes that move when one agency of a hundred leaves or joins, with a real
//! planner for each agency.
//!
//! Invariant: every fetch counts, also that of a copy that is released again. The ideal is a
//! hundredth of the bytes of all replicas.

use std::f64::consts::TAU;
use std::time::Duration;

use dela_protocol::file_replicas::FileKey;
use dela_protocol::limits::{REPLICAS_TARGET, SHARED_FILE_BYTES_MAX};

use super::planners::{Federation, PROBE_EVERY};
use crate::bench::table::{MAXIMUM, Row, Unit, figure, quantile};
use crate::bench::{Settings, progress};
use crate::chance::Chance;

/// The name of this benchmark.
pub(in crate::bench) const NAME: &str = "movement";

const AGENCIES: usize = 100;
const AGENCIES_QUICK: usize = 8;

/// The target for the bytes that move, relative to the ideal share.
const RATIO_MAX: f64 = 2.0;

/// The median of the log-normal file sizes.
const MEDIAN_BYTES: f64 = 100_000.0;

/// The standard deviation of their logarithm. The largest 1% of the files then have over a third of
/// the bytes.
const SIGMA: f64 = 2.0;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// The effect of one agency that leaves or joins.
#[derive(Debug, Clone, Copy)]
struct Movement {
    /// The fetched bytes, relative to the ideal share.
    bytes: f64,
    /// The number of fetches, relative to the ideal share.
    files: f64,
    /// The fetched bytes, relative to those of the new replicas in the placement order.
    overhead: f64,
    /// The replicas that are missing or surplus afterwards.
    misplaced: f64,
}

pub(in crate::bench) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let agencies = if settings.quick { AGENCIES_QUICK } else { AGENCIES };
    let sizes = log_normal_sizes(settings.files);
    progress(&format!("{NAME}: placing {} files at {agencies} agencies ...", sizes.len()));
    let mut federation = Federation::new(agencies, &sizes)?;
    let first_fetches = federation.settle()?.fetched;
    let first_placement =
        total_bytes(&federation, first_fetches.iter()) / replica_bytes(&federation);
    let steady_day = federation.run_for(DAY);

    let mut leaving = Vec::new();
    let mut joining = Vec::new();
    // At least half of the agencies keep their files.
    let changes = settings.repeats.min(agencies / 2);
    for number in 0..changes {
        progress(&format!("{NAME}: repeat {} of {changes} ...", number + 1));
        let leave = |federation: &mut Federation| federation.leave(number);
        let join = |federation: &mut Federation| federation.join(agencies + number);
        leaving.push(measure_change(&mut federation, agencies, leave)?);
        joining.push(measure_change(&mut federation, agencies, join)?);
    }

    let of_all_changes = |value_of: fn(&Movement) -> f64| {
        leaving.iter().chain(&joining).map(value_of).collect::<Vec<_>>()
    };
    let moved =
        |changes: &[Movement]| changes.iter().map(|movement| movement.bytes).collect::<Vec<_>>();
    let mut ratios = of_all_changes(|movement| movement.bytes);
    let mean = ratios.iter().sum::<f64>() / figure(ratios.len());
    let ratio = |what: &str, values| Row::new(NAME, what, Unit::Ratio, values);
    let probes = figure(agencies * (agencies - 1)) * DAY.div_duration_f64(PROBE_EVERY);
    Ok(vec![
        ratio("bytes moved / ideal share, mean", vec![mean]).at_most(RATIO_MAX).note(format!(
            "{} changes among {agencies} agencies, with {} files of {:.0} MB in all",
            ratios.len(),
            sizes.len(),
            figure(sizes.iter().sum::<u64>()) / 1e6
        )),
        ratio("bytes moved / ideal share, worst", vec![quantile(&mut ratios, MAXIMUM)])
            .at_most(RATIO_MAX),
        ratio("bytes moved / ideal share, an agency leaves", moved(&leaving)),
        ratio("bytes moved / ideal share, an agency joins", moved(&joining)),
        ratio("files moved / ideal share", of_all_changes(|movement| movement.files)),
        ratio(
            "bytes moved / bytes that the placement order moves",
            of_all_changes(|movement| movement.overhead),
        ),
        Row::new(
            NAME,
            "missing or surplus replicas afterwards",
            Unit::Count,
            of_all_changes(|movement| movement.misplaced),
        ),
        ratio("first placement, bytes fetched / bytes of all replicas", vec![first_placement]),
        ratio("steady day, audits per file", vec![figure(steady_day.audits) / figure(sizes.len())]),
        ratio(
            "steady day, questions per pair and probe interval",
            vec![figure(steady_day.questions) / probes],
        ),
    ])
}

/// Makes a change, and runs the federation until it is steady again.
fn measure_change(
    federation: &mut Federation,
    agencies: usize,
    apply_change: impl FnOnce(&mut Federation),
) -> anyhow::Result<Movement> {
    let before = federation.placement();
    apply_change(federation);
    let fetched = federation.settle()?.fetched;
    let after = federation.placement();
    let moved = total_bytes(federation, fetched.iter());
    let needed = total_bytes(federation, after.difference(&before).map(|(_, key)| key));
    Ok(Movement {
        bytes: moved / (replica_bytes(federation) / figure(agencies)),
        files: figure(fetched.len()) / (figure(after.len()) / figure(agencies)),
        overhead: moved.max(1.0) / needed.max(1.0),
        misplaced: figure(after.symmetric_difference(&federation.replicas()).count()),
    })
}

fn total_bytes<'a>(federation: &Federation, files: impl Iterator<Item = &'a FileKey>) -> f64 {
    figure(files.map(|key| federation.nominal_bytes(key)).sum::<u64>())
}

/// Returns the bytes of all replicas when every file has its target.
fn replica_bytes(federation: &Federation) -> f64 {
    total_bytes(federation, federation.files()) * figure(REPLICAS_TARGET)
}

/// Draws log-normal file sizes, with the Box-Muller transform.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a size is positive, and its fraction does not matter"
)]
fn log_normal_sizes(files: usize) -> Vec<u64> {
    const STEPS: u64 = 1 << 53;
    let mut chance = Chance::new(1);
    let mut uniform = || figure(chance.below(STEPS) + 1) / figure(STEPS);
    let size = |_| {
        let normal = (-2.0 * uniform().ln()).sqrt() * (TAU * uniform()).cos();
        ((MEDIAN_BYTES * (SIGMA * normal).exp()) as u64).clamp(1, SHARED_FILE_BYTES_MAX)
    };
    (0..files).map(size).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sizes_have_the_documented_median_and_skew() {
        let mut sizes = log_normal_sizes(10_000);
        sizes.sort_unstable();
        assert!((90_000..110_000).contains(&sizes[5_000]), "{}", sizes[5_000]);
        assert!(sizes[9_900..].iter().sum::<u64>() > sizes.iter().sum::<u64>() / 3);
    }
}
