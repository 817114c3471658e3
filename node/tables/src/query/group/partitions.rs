//! Finds a page of a result whose groups do not fit in memory together.
//!
//! The rows are partitioned by a hash of their group. Each partition is grouped alone, and nominates
//! the groups that would be on its own pages. The rows of all nominees are then grouped once more.
//!
//! Invariants: a group is never split. Beside one partition, memory is four bytes for each row and for
//! each value of one column.

use std::collections::HashSet;

use foldhash::fast::RandomState;

use super::{Grouped, Level, groups_max, key, levels, run};
use crate::model::table::Table;
use crate::query::Request;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::{BLOCK, Cells, Scan};

/// The most partitions, each of which is a pass over the table.
const PARTITIONS_MAX: usize = 100;

/// The most rows of the table, which bounds the memory.
const ROWS_MAX: usize = 16_000_000;

/// Returns the groups among which the page is, and the size of the whole result, or `None` if even
/// those are too many. `select` returns the nominees among some groups, and how many pass the filters.
pub(crate) fn group<'s>(
    scan: &'s Scan<'s>,
    request: &Request,
    rows: &Bits,
    select: impl Fn(&Table) -> Result<(Vec<u32>, usize), Unanswerable>,
) -> Result<Option<(Grouped, usize)>, Unanswerable> {
    let levels = levels(scan, request)?;
    let partitions = count_partitions(&levels, request, rows);
    if !(2..=PARTITIONS_MAX).contains(&partitions) || scan.rows > ROWS_MAX {
        return Ok(None);
    }

    // The warnings must be about all rows.
    let ungrouped = run(scan, &Request { groups: Vec::new(), ..request.clone() }, rows)?;

    let hasher = RandomState::default();
    let row_hashes = hash_groups(&hasher, scan.rows, &levels, |_, level| Some(level.input.cells));
    let group_rows_where = |hash_is_wanted: &dyn Fn(u32) -> bool| {
        run(scan, request, &rows_by_hash(&row_hashes, rows, hash_is_wanted))
    };

    // Each partition is grouped alone, and nominates the groups that would be on its own pages.
    let mut nominees = HashSet::with_hasher(RandomState::default());
    let mut total_groups = 0;
    for partition in 0..partitions as u64 {
        let is_in_partition = |hash| (u64::from(hash) * partitions as u64) >> 32 == partition;
        let result = group_rows_where(&is_in_partition)?.table;
        let (nominated_rows, group_count) = select(&result)?;

        let result_scan = Scan::in_memory(&result);
        let group_hashes =
            hash_groups(&hasher, result.rows, &levels, |index, _| result_scan.column(index));
        let hash_of = |row: u32| group_hashes.get(row as usize).copied();
        nominees.extend(nominated_rows.into_iter().filter_map(hash_of));
        total_groups += group_count;
        if nominees.len() > groups_max(request) {
            return Ok(None);
        }
    }

    let nominated = group_rows_where(&|hash| nominees.contains(&hash))?;
    Ok(Some((with_overall_figures(nominated, ungrouped, levels.len()), total_groups)))
}

/// Returns how many partitions are needed for each to have about half the groups that fit in
/// memory.
fn count_partitions(levels: &[Level<'_>], request: &Request, rows: &Bits) -> usize {
    let combinations = levels.iter().map(|level| level.key().width).fold(1, usize::saturating_mul);
    let groups_per_partition = (groups_max(request) / 2).max(1);
    combinations.min(rows.count()).div_ceil(groups_per_partition)
}

/// Returns those of some rows whose hash passes a test.
fn rows_by_hash(row_hashes: &[u32], rows: &Bits, is_wanted: &dyn Fn(u32) -> bool) -> Bits {
    let mut selected = Bits::none(row_hashes.len());
    for (row, hash) in (0..).zip(row_hashes) {
        if is_wanted(*hash) {
            selected.insert(row);
        }
    }
    selected.intersect(rows);
    selected
}

/// Gives a result of some groups the totals, the counts and the warnings of all rows.
fn with_overall_figures(mut partial: Grouped, overall: Grouped, key_columns: usize) -> Grouped {
    let aggregate_fields = partial.fields.iter_mut().skip(key_columns);
    for (field, overall_field) in aggregate_fields.zip(&overall.fields) {
        field.cells_left_out = overall_field.cells_left_out;
    }

    for (field, total) in &mut partial.totals {
        let mut overall_cells = overall.fields.iter().zip(overall.table.row(0));
        if let Some((overall_field, overall_total)) =
            overall_cells.find(|(overall_field, _)| overall_field.key() == field.key())
        {
            *field = overall_field.clone();
            overall_total.clone_into(total);
        }
    }
    Grouped { cautions: overall.cautions, ..partial }
}

/// Hashes the group of each row. `cells_of` returns the column of a level, given its index. Levels
/// that group by a period are left out.
fn hash_groups<'l, 's>(
    hasher: &RandomState,
    rows: usize,
    levels: &[Level<'l>],
    cells_of: impl Fn(usize, &Level<'l>) -> Option<Cells<'s>>,
) -> Vec<u32> {
    let mut row_hashes = vec![0_u32; rows];
    let mut codes = Vec::new();
    for (index, level) in levels.iter().enumerate().filter(|(_, level)| level.period.is_none()) {
        let Some(cells) = cells_of(index, level) else { continue };
        let mut value_hashes = Vec::with_capacity(cells.len() as usize);
        cells.each(0..cells.len(), |code, text| {
            let hash = key::hash(hasher, cells.column, code, text, level.ignores_case);
            value_hashes.push((hash >> 32) as u32);
        });

        for (block, first_row) in row_hashes.chunks_mut(BLOCK).zip((0..).step_by(BLOCK)) {
            cells.codes(first_row..first_row + block.len(), &mut codes);
            for (hash, code) in block.iter_mut().zip(&codes) {
                *hash = hash.rotate_left(5) ^ value_hashes.get(*code as usize).unwrap_or(&0);
            }
        }
    }
    row_hashes
}
