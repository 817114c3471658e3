//! Finds a page of a result whose groups do not fit in memory together.
//!
//! The rows are partitioned by a hash of their group. Each partition is grouped alone, and nominates
//! the groups that would be on its own pages. The rows of all nominees are then grouped once more.
//!
//! Invariants: a group is never split. Beside one partition, memory is four bytes for each row and for
//! each value of one column.

use std::collections::HashSet;

use foldhash::fast::RandomState;

use super::{Grouped, groups_max, key, levels, run};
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
    let state = RandomState::default();
    let bound = levels
        .iter()
        .map(|level| level.key().width)
        .fold(1, usize::saturating_mul)
        .min(rows.count());
    let partitions = bound.div_ceil((groups_max(request) / 2).max(1));
    if !(2..=PARTITIONS_MAX).contains(&partitions) || scan.rows > ROWS_MAX {
        return Ok(None);
    }

    // The warnings must be about all rows.
    let whole = run(scan, &Request { groups: Vec::new(), ..request.clone() }, rows)?;

    let keys = || levels.iter().enumerate().filter(|(_, level)| level.period.is_none());
    let row_hashes =
        hashes(&state, scan.rows, keys().map(|(_, level)| (level.input.cells, level.ignores_case)));
    let group_where = |test: &dyn Fn(u32) -> bool| {
        let mut selected = Bits::none(scan.rows);
        (0..)
            .zip(&row_hashes)
            .filter(|(_, hash)| test(**hash))
            .for_each(|(row, _)| selected.insert(row));
        selected.intersect(rows);
        run(scan, request, &selected)
    };

    let mut nominees = HashSet::with_hasher(RandomState::default());
    let mut total = 0;
    for partition in 0..partitions as u64 {
        let table =
            group_where(&|hash| (u64::from(hash) * partitions as u64) >> 32 == partition)?.table;
        let (chosen, count) = select(&table)?;
        let groups = Scan::in_memory(&table);
        let group_hashes = hashes(
            &state,
            table.rows,
            keys().filter_map(|(at, level)| Some((groups.column(at)?, level.ignores_case))),
        );
        nominees
            .extend(chosen.into_iter().filter_map(|row| group_hashes.get(row as usize).copied()));
        total += count;
        if nominees.len() > groups_max(request) {
            return Ok(None);
        }
    }

    let mut grouped = group_where(&|hash| nominees.contains(&hash))?;
    for (field, overall) in grouped.fields.iter_mut().skip(levels.len()).zip(&whole.fields) {
        field.cells_left_out = overall.cells_left_out;
    }
    for (field, cell) in &mut grouped.totals {
        let overall = whole
            .fields
            .iter()
            .zip(whole.table.row(0))
            .find(|(whole_field, _)| whole_field.key() == field.key());
        if let Some((whole_field, sum)) = overall {
            *field = whole_field.clone();
            sum.clone_into(cell);
        }
    }
    Ok(Some((Grouped { cautions: whole.cautions, ..grouped }, total)))
}

/// Hashes the group of each row. Each key has a flag for whether its letter case is ignored.
fn hashes<'s>(
    state: &RandomState,
    rows: usize,
    keys: impl Iterator<Item = (Cells<'s>, bool)>,
) -> Vec<u32> {
    let mut hashes = vec![0_u32; rows];
    let mut codes = Vec::new();
    for (cells, ignores_case) in keys {
        let mut values = Vec::with_capacity(cells.len() as usize);
        cells.each(0..cells.len(), |code, text| {
            values.push((key::hash(state, cells.column, code, text, ignores_case) >> 32) as u32);
        });

        for (block, start) in hashes.chunks_mut(BLOCK).zip((0..).step_by(BLOCK)) {
            cells.codes(start..start + block.len(), &mut codes);
            for (hash, code) in block.iter_mut().zip(&codes) {
                *hash = hash.rotate_left(5) ^ values.get(*code as usize).unwrap_or(&0);
            }
        }
    }
    hashes
}
