//! Computes a digest of a part's rows, to recognise the same rows in another file format.
//!
//! Invariant: the digest does not depend on the order of the rows, on the spelling of numbers and
//! dates, or on the version of Dela. It is not cryptographic: only the files of one dataset are
//! compared, so a publisher who forges a collision hides only their own file.

use crate::model::column::Column;
use crate::specification::columns;
use crate::store::scan::{BLOCK, Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::kind::Kind;
use crate::text::sentence::trim;

/// Returns a digest of the cells in the specification's columns. It is equal for a CSV file and a
/// workbook that have the same rows, in any order.
pub fn rows_digest(part: &TableFile) -> Result<[u8; 16], QueryError> {
    let scan = part.scan();
    let rows = row_hashes(part.rows(), term_columns(&scan));
    scan.finish(Ok(digest_of(&rows)))
}

/// Returns the specification's columns in a part.
pub(super) fn term_columns<'s>(scan: &'s Scan<'_>) -> impl Iterator<Item = Cells<'s>> {
    scan.columns().take_while(|cells| cells.column.key() != columns::ROW)
}

/// Hashes each row's cells in some columns.
pub(super) fn row_hashes<'s>(rows: usize, columns: impl Iterator<Item = Cells<'s>>) -> Vec<u64> {
    hash_rows(rows, columns, hash_cell)
}

/// Like [`row_hashes`], with a function that hashes a cell.
pub(super) fn hash_rows<'s>(
    rows: usize,
    columns: impl Iterator<Item = Cells<'s>>,
    hash_cell: impl Fn(&Column, u32, &str) -> u64,
) -> Vec<u64> {
    let mut row_hashes = vec![0_u64; rows];
    let mut codes = Vec::new();
    for cells in columns {
        let mut value_hashes = Vec::new();
        cells.each(0..cells.len(), |code, text| {
            value_hashes.push(hash_cell(cells.column, code, text));
        });

        for (block, first_row) in row_hashes.chunks_mut(BLOCK).zip((0..).step_by(BLOCK)) {
            cells.codes(first_row..first_row + block.len(), &mut codes);
            for (row_hash, code) in block.iter_mut().zip(&codes) {
                let value_hash = value_hashes.get(*code as usize).copied().unwrap_or_default();
                *row_hash = mix(*row_hash ^ value_hash);
            }
        }
    }
    row_hashes
}

pub(super) fn digest_of(rows: &[u64]) -> [u8; 16] {
    let widened = rows.iter().map(|row| (u128::from(mix(*row)) << 64) | u128::from(*row));
    widened.fold(0, u128::wrapping_add).to_le_bytes()
}

fn hash_cell(column: &Column, code: u32, text: &str) -> u64 {
    let is_blank = code >= column.odd_codes().end;
    if is_blank {
        return 0;
    }

    let has_rank = code < column.ranked;
    let rank = if has_rank { column.parse(text, column.writing) } else { None };
    match rank {
        // A workbook keeps 15 digits, and shows 1200.50 as 1200.5.
        Some(number) if column.kind == Kind::Number => {
            hash_bytes(format!("{number:.14e}").as_bytes())
        }
        Some(rank) => mix(rank.to_bits()),
        None => hash_bytes(trim(text).as_bytes()),
    }
}

/// Hashes a text. Carriage returns are left out, because formats differ in their line breaks.
fn hash_bytes(bytes: &[u8]) -> u64 {
    bytes.iter().filter(|byte| **byte != b'\r').fold(1, |hash, byte| mix(hash ^ u64::from(*byte)))
}

/// One step of the generator `SplitMix64`, a permutation in which every bit affects every other.
pub(super) fn mix(number: u64) -> u64 {
    let number = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let number = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let number = (number ^ (number >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    number ^ (number >> 31)
}
