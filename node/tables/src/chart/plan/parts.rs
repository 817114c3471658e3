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
        let if_too_many = (!self.is_statistics()).then(BTreeSet::new);
        let row_count = rows.count();

        let mut keys = vec![position, line];
        let Some(groups) = self.add_keys_of_parts(&mut keys, plan, rows, points.len()) else {
            return if_too_many;
        };
        let has_one_row_per_part = groups >= row_count;
        if !has_one_row_per_part {
            return Some(BTreeSet::new());
        }

        // Without the position, the keys name a part in all periods.
        keys.remove(0);
        let Some([first_points, last_points]) = ends_of_parts(rows, position, &keys, groups_max)
        else {
            return if_too_many;
        };

        // Unless a schema says that the table is statistics, most parts must be in most periods.
        let periods = points.iter().map(Group::first_class).collect::<BTreeSet<_>>().len();
        let is_sparse = first_points.len().saturating_mul(periods) / 3 > row_count / 2;
        if !self.is_statistics() && is_sparse {
            return Some(BTreeSet::new());
        }

        let lacks_part = |point: &&Group| {
            let [place, line] = point.classes;
            let parts_begun = first_points.partition_point(|first| *first <= (line, place));
            let parts_ended = last_points.partition_point(|last| *last < (line, place));
            parts_begun > parts_ended + point.rows as usize
        };
        Some(points.iter().filter(lacks_part).map(|point| point.classes).collect())
    }

    /// Adds the first columns that tell the rows of a point apart, which name its parts. Returns
    /// the number of groups that the keys then form, unless those are too many.
    fn add_keys_of_parts<'k>(
        &'k self,
        keys: &mut Vec<Key<'k>>,
        plan: &Plan<'_>,
        rows: &Bits,
        points: usize,
    ) -> Option<usize> {
        let row_count = rows.count();
        let mut groups = points;
        for dimension in self.dimensions.iter().filter(|dimension| !dimension.is_time) {
            // A row number names no part that another period could have.
            if groups == row_count || Counts::new(dimension.cells, &plan.rows).most < 2 {
                continue;
            }

            keys.push(Key::new(dimension.cells));
            let groups_with_key = count_groups(rows, keys, self.measure.groups_max)?;
            if groups_with_key > groups {
                groups = groups_with_key;
            } else {
                keys.pop();
            }
        }
        Some(groups)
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
    let mut extent_by_part = Vec::new();
    let mut places = Vec::new();
    let parts =
        Numbering::new(rows, keys, groups_max, |block, positions, part_ids, part_count| {
            extent_by_part.resize(part_count, (u32::MAX, 0));
            position.read(block, positions, &mut places);
            for (id, place) in part_ids.iter().zip(&places) {
                if let Some((first, last)) = extent_by_part.get_mut(*id as usize) {
                    *first = *place.min(first);
                    *last = *place.max(last);
                }
            }
        })?;

    let lines = parts.into_classes().into_iter().next()?;
    let points = lines
        .into_iter()
        .zip(extent_by_part)
        .map(|(line, (first, last))| ((line, first), (line, last)));
    let (mut firsts, mut lasts): (Vec<_>, Vec<_>) = points.unzip();
    firsts.sort_unstable();
    lasts.sort_unstable();
    Some([firsts, lasts])
}
