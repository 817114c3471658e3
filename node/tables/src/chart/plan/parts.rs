//! Finds the sums of a line that lack a part because the table has no row for it.
//!
//! Invariant: only a table that repeats its parts for each period can lack one. In a ledger, an
//! absent row means that nothing happened.

use std::collections::{BTreeMap, BTreeSet};

use super::{Counts, Plan, Planner};
use crate::chart::summary::How;
use crate::schema::Summing;

/// The position and the line of a point.
pub(crate) type Point = (u32, u8);

impl Planner<'_, '_> {
    /// Returns the points that lack a part which their line has both earlier and later. `rows` has
    /// each row of the chart with its point.
    pub(crate) fn incomplete_points(&self, plan: &Plan<'_>, rows: &[(u32, Point)]) -> Vec<Point> {
        let has_periods = plan.axis.as_ref().is_some_and(|axis| !axis.steps.is_coarser);
        let is_ledger = self.summing == Summing::Always && !self.is_declared;
        if self.how != How::Sum || !plan.is_time || !has_periods || is_ledger {
            return Vec::new();
        }
        let Some(parts) = self.number_parts(plan, rows) else { return Vec::new() };
        let points: BTreeSet<_> = rows.iter().map(|(_, (place, line))| (*line, *place)).collect();
        let points: Vec<(u8, u32)> = points.into_iter().collect();
        let index = |(place, line): Point| points.partition_point(|one| *one < (line, place));
        let mut present: Vec<_> =
            rows.iter().zip(parts).map(|((_, at), part)| ((at.1, part), index(*at))).collect();
        present.sort_unstable();
        let each_part = || present.chunk_by(|one, next| one.0 == next.0);
        // Unless a schema says that the table is statistics, most parts must be in most periods.
        let periods = points.iter().map(|(_, place)| place).collect::<BTreeSet<_>>().len();
        if self.skips_blanks() && each_part().count().saturating_mul(periods) / 3 > rows.len() / 2 {
            return Vec::new();
        }
        let pairs = each_part().flat_map(|part| part.iter().zip(part.iter().skip(1)));
        let mut absences: Vec<_> = pairs.map(|(one, next)| (one.1 + 1, next.1)).collect();
        absences.sort_unstable();
        let (mut incomplete, mut done) = (Vec::new(), 0);
        for (start, end) in absences {
            let lacking = points.get(start.max(done)..end).unwrap_or_default();
            incomplete.extend(lacking.iter().map(|(line, place)| (*place, *line)));
            done = done.max(end);
        }
        incomplete
    }

    /// Numbers the part of each row, by the first columns that tell the rows of a point apart.
    /// Returns `None` if no columns do.
    fn number_parts(&self, plan: &Plan<'_>, rows: &[(u32, Point)]) -> Option<Vec<usize>> {
        let count_distinct = |parts: &[usize]| {
            let mut keys: Vec<_> = rows.iter().map(|(_, point)| point).zip(parts).collect();
            keys.sort_unstable();
            keys.dedup();
            keys.len()
        };
        let mut parts = vec![0; rows.len()];
        let mut distinct = count_distinct(&parts);
        for dimension in self.dimensions.iter().filter(|one| !one.is_time) {
            if distinct == rows.len() {
                break;
            }
            // A row number names no part that another period could have.
            if Counts::new(dimension.column, &plan.rows).most < 2 {
                continue;
            }
            let mut numbers = BTreeMap::new();
            let refined = rows.iter().zip(&parts).map(|((row, _), part)| {
                let next = numbers.len();
                *numbers.entry((*part, dimension.column.code(*row as usize))).or_insert(next)
            });
            let refined: Vec<usize> = refined.collect();
            let count = count_distinct(&refined);
            if count > distinct {
                (parts, distinct) = (refined, count);
            }
        }
        (distinct == rows.len()).then_some(parts)
    }
}
