//! Finds the sums of a line that lack a part because the table has no row for it.
//!
//! Invariant: only a table that repeats its parts for each period can lack one. In a ledger, an
//! absent row means that nothing happened.

use std::collections::BTreeSet;

use super::{Counts, Plan, Planner};
use crate::chart::summary::How;
use crate::query::group::measure::Group;
use crate::query::group::numbering::{Key, Numbering, count_groups};
use crate::schema::Summing;
use crate::store::bits::Bits;

impl Planner<'_, '_> {
    /// Returns the points that lack a part which their line has both earlier and later. `points`
    /// are the groups of `rows` by position and line. Returns `None` if a table of statistics has
    /// too many parts to check.
    pub(crate) fn incomplete_points(
        &self,
        plan: &Plan<'_>,
        rows: &Bits,
        [position, line]: [Key<'_>; 2],
        points: &[Group],
    ) -> Option<BTreeSet<[u32; 2]>> {
        let has_periods = plan.axis.as_ref().is_some_and(|axis| !axis.steps.is_coarser);
        let is_ledger = self.summing == Some(Summing::Always) && !self.is_declared();
        if self.how != How::Sum || !plan.is_time || !has_periods || is_ledger {
            return Some(BTreeSet::new());
        }

        let groups_max = self.measure.groups_max;
        let unchecked = (!self.is_statistics()).then(BTreeSet::new);

        // A part is named by the first columns that tell the rows of a point apart.
        let mut keys = vec![position, line];
        let mut distinct = points.len();
        let row_count = rows.count();
        for dimension in self.dimensions.iter().filter(|one| !one.is_time) {
            // A row number names no part that another period could have.
            if distinct == row_count || Counts::new(dimension.cells, &plan.rows).most < 2 {
                continue;
            }
            keys.push(Key::new(dimension.cells));
            match count_groups(rows, &keys, groups_max) {
                Some(count) if count > distinct => distinct = count,
                Some(_) => keys.truncate(keys.len() - 1),
                None => return unchecked,
            }
        }
        if distinct < row_count {
            return Some(BTreeSet::new());
        }

        keys.remove(0);
        let Some([firsts, lasts]) = ends_of_parts(rows, position, &keys, groups_max) else {
            return unchecked;
        };

        // Unless a schema says that the table is statistics, most parts must be in most periods.
        let periods = points.iter().map(|point| point.classes[0]).collect::<BTreeSet<_>>().len();
        if !self.is_statistics() && firsts.len().saturating_mul(periods) / 3 > row_count / 2 {
            return Some(BTreeSet::new());
        }

        let lacks_part = |point: &&Group| {
            let [place, line] = point.classes;
            let begun = firsts.partition_point(|first| *first <= (line, place));
            let ended = lasts.partition_point(|last| *last < (line, place));
            begun > ended + point.rows as usize
        };
        Some(points.iter().filter(lacks_part).map(|point| point.classes).collect())
    }
}

/// Returns the first points of all parts, and their last points, each as a sorted list of lines
/// and positions. The first of `keys` is the line.
fn ends_of_parts(
    rows: &Bits,
    position: Key<'_>,
    keys: &[Key<'_>],
    groups_max: usize,
) -> Option<[Vec<(u32, u32)>; 2]> {
    let mut ends = Vec::new();
    let mut places = Vec::new();
    let parts = Numbering::new(rows, keys, groups_max, |block, positions, ids, count| {
        ends.resize(count, (u32::MAX, 0));
        position.read(block, positions, &mut places);
        for (id, place) in ids.iter().zip(&places) {
            if let Some((first, last)) = ends.get_mut(*id as usize) {
                *first = *place.min(first);
                *last = *place.max(last);
            }
        }
    })?;

    let lines = parts.into_classes().into_iter().next()?;
    let points =
        lines.into_iter().zip(ends).map(|(line, (first, last))| ((line, first), (line, last)));
    let (mut firsts, mut lasts): (Vec<_>, Vec<_>) = points.unzip();
    firsts.sort_unstable();
    lasts.sort_unstable();
    Some([firsts, lasts])
}
