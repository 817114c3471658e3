//! The stored list of the rows of a table that are equal to each other.
//!
//! It has the row numbers of one set of equal rows after another, each as four bytes in
//! little-endian order. The highest bit marks the first row of a set.

use core::hash::BuildHasher as _;
use std::io::{self, Write};

use foldhash::quality::RandomState;

use super::TableFile;
use super::bits::Bits;
use super::scan::BLOCK;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::text::kind::Kind;

const FIRST: u32 = 1 << 31;

/// The size of a read.
const READ_BYTES: usize = 64 * 1024;

/// Writes a set of equal rows, and returns the number of bytes.
pub(crate) fn write(rows: impl Iterator<Item = u32>, out: &mut dyn Write) -> io::Result<u64> {
    let mut bytes = 0;
    for row in rows {
        out.write_all(&if bytes == 0 { row | FIRST } else { row }.to_le_bytes())?;
        bytes += 4;
    }
    Ok(bytes)
}

/// Returns the list for a table of transactions. In other tables, rows are often equal by chance.
pub(super) fn find(table: &Table) -> Option<Vec<u8>> {
    let mut list = Vec::new();
    let has_unique_column =
        table.columns.iter().any(|column| column.values.len() as usize == table.rows);
    if has_unique_column {
        return Some(list);
    }
    if !has_transactions(table) {
        return None;
    }

    let is_nearly_unique =
        |column: &&Column| column.values.len() as usize > table.rows - table.rows / 16;
    let mut suspects = match table.columns.iter().find(is_nearly_unique) {
        Some(column) => rows_with_repeated_value(table, column),
        None => rows_with_shared_hashes(table),
    };
    suspects.sort_unstable();
    let runs = suspects.chunk_by(|(hash, _), (next_hash, _)| hash == next_hash);
    let mut equal_sets: Vec<_> = runs.filter(|run| run.len() > 1).collect();
    equal_sets.sort_unstable_by_key(|set| set.first().map(|(_, row)| *row));

    for set in equal_sets {
        write(set.iter().map(|(_, row)| *row), &mut list).ok()?;
    }
    Some(list)
}

/// Returns whether a table has several columns, with dates and numbers, and is not mostly empty.
fn has_transactions(table: &Table) -> bool {
    let has = |kind| table.columns.iter().any(|column| column.kind == kind);
    let coded_cells: usize = table.columns.iter().map(|column| column.codes.len()).sum();
    let is_sparse = table.rows * table.columns.len() > 16 * coded_cells;
    table.columns.len() >= 4 && has(Kind::Date) && has(Kind::Number) && !is_sparse
}

/// Returns the few rows that share their value in a nearly unique column, each after its hash.
fn rows_with_repeated_value(table: &Table, column: &Column) -> Vec<(u64, u32)> {
    let mut seen = Bits::none(column.values.ends.len());
    let mut seen_twice = seen.clone();
    for code in (0..table.rows).map(|row| column.code(row)) {
        if seen.contains(code) {
            seen_twice.insert(code);
        }
        seen.insert(code);
    }

    let state = RandomState::default();
    let hash_of = |row: usize| {
        let add_code = |hash: u64, column: &Column| state.hash_one((hash, column.code(row)));
        table.columns.iter().fold(0, add_code)
    };
    let rows = (0..table.rows).zip(0..);
    let repeating = rows.filter(|(row, _)| seen_twice.contains(column.code(*row)));
    repeating.map(|(row, number)| (hash_of(row), number)).collect()
}

/// Returns the rows that may equal another, each after its hash.
fn rows_with_shared_hashes(table: &Table) -> Vec<(u64, u32)> {
    // A first pass rules out most rows with a few bits each.
    let state = RandomState::default();
    let slots = (8 * table.rows).next_power_of_two().min(1 << 28);
    let slot_of = |hash: u64| u32::try_from(hash & (slots as u64 - 1)).unwrap_or_default();
    let mut seen = Bits::none(slots);
    let mut seen_twice = Bits::none(slots);
    each_hash(table, &state, |hash, _| {
        if seen.contains(slot_of(hash)) {
            seen_twice.insert(slot_of(hash));
        }
        seen.insert(slot_of(hash));
    });

    let mut suspects = Vec::new();
    each_hash(table, &state, |hash, row| {
        if seen_twice.contains(slot_of(hash)) {
            suspects.push((hash, row));
        }
    });
    suspects
}

/// Calls `visit` with a hash of each row's codes, and the row.
fn each_hash(table: &Table, state: &RandomState, mut visit: impl FnMut(u64, u32)) {
    let mut rows = 0..;
    let mut codes = Vec::new();
    for start in (0..table.rows).step_by(BLOCK) {
        // A row's codes are summed with a random odd factor for each column, and the sum is hashed.
        let mut sums = vec![0_u64; BLOCK.min(table.rows - start)];
        for (index, column) in table.columns.iter().enumerate() {
            let factor = state.hash_one(index) | 1;
            codes.clear();
            column.codes.copy_to(start..start + BLOCK, &mut codes);
            codes.resize(sums.len(), column.rest);
            for (sum, code) in sums.iter_mut().zip(&codes) {
                *sum = sum.wrapping_add(factor.wrapping_mul(u64::from(*code)));
            }
        }
        sums.into_iter().zip(&mut rows).for_each(|(sum, row)| visit(state.hash_one(sum), row));
    }
}

impl TableFile {
    /// Returns whether the table has been searched for equal rows.
    #[doc(hidden)]
    pub const fn knows_copies(&self) -> bool {
        self.copies.end > 0
    }

    /// Calls `visit` with an earlier row and its copy, for each copy among `rows`.
    pub(crate) fn each_copy(&self, rows: &Bits, mut visit: impl FnMut(u32, u32)) -> io::Result<()> {
        let mut buffer = Vec::new();
        let mut previous_in_set = None;
        for start in self.copies.clone().step_by(READ_BYTES) {
            let bytes_left = usize::try_from(self.copies.end - start).unwrap_or(usize::MAX);
            buffer.resize(bytes_left.min(READ_BYTES), 0);
            self.storage.read_at(start, &mut buffer)?;
            for entry in buffer.as_chunks().0.iter().copied().map(u32::from_le_bytes) {
                let row = entry & !FIRST;
                let begins_set = entry & FIRST != 0;
                if begins_set {
                    previous_in_set = None;
                }
                if rows.contains(row)
                    && let Some(original) = previous_in_set.replace(row)
                {
                    visit(original, row);
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read::{Hint, read};

    fn invoice(number: u32, amount: u32) -> String {
        format!("F-{number};Provby Bygg AB;2025-03-01;{amount},50\n")
    }

    #[test]
    fn equal_rows_are_found_among_nearly_unique_invoice_numbers() {
        let distinct: String = (0..100).map(|number| invoice(number, 200)).collect();
        let copy_of_row_7 = invoice(7, 200);
        let other_amount_for_row_9 = invoice(9, 300);
        let text =
            format!("Faktura;Namn;Datum;Belopp\n{distinct}{copy_of_row_7}{other_amount_for_row_9}");
        let tables = read(text.as_bytes(), Hint::default()).unwrap();

        let list = find(&tables[0]).unwrap();

        assert_eq!(list, [7 | FIRST, 100].map(u32::to_le_bytes).concat());
    }
}
