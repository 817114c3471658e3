//! Reads some rows and columns of a table into a small table in memory.
//!
//! Invariant: the size of the cells is known, and checked, before their text is read.

use core::ops::Range;

use crate::model::table::Table;
use crate::query::Page;
use crate::store::scan::{Cells, Scan};

/// Consecutive rows of a result.
#[derive(Debug, Clone)]
pub struct Batch {
    table: Table,
    places: Vec<u32>,
}

/// A column of a batch, before its text is read.
struct Located<'s> {
    cells: Cells<'s>,
    /// The codes that the rows have in the source, in order and each once.
    used: Vec<u32>,
    spans: Vec<Range<u64>>,
    /// If the spans are those of the text in row order, the index of each used code's span.
    by_row: Option<Vec<u32>>,
    /// For each row, the index of its code in `used`.
    codes: Vec<u32>,
}

impl Batch {
    /// Returns the rows and columns, in the order of the result.
    pub const fn table(&self) -> &Table {
        &self.table
    }

    /// Returns the number of each row in the table that was queried, from zero. In a grouped result
    /// it is the number of the group.
    pub fn places(&self) -> &[u32] {
        &self.places
    }

    /// Returns all its rows as a page, whose [places](Page::places) are those of the batch.
    pub fn page(&self) -> Page<'_> {
        Page::whole(&self.table, self.places.clone())
    }

    /// Reads these rows. If their cells take more than `bytes_max` in all, returns instead how many
    /// of the first rows would fit.
    pub(crate) fn read(
        scan: &Scan<'_>,
        columns: &[usize],
        rows: &[u32],
        bytes_max: usize,
    ) -> Result<Self, usize> {
        // The rows are read in stored order, and each keeps its position in the result.
        let mut row_positions: Vec<(u32, usize)> = rows.iter().copied().zip(0..).collect();
        row_positions.sort_unstable();
        let sorted: Vec<u32> = row_positions.iter().map(|(row, _)| *row).collect();

        let mut row_bytes = vec![0; rows.len()];
        let mut located = Vec::new();
        for cells in columns.iter().filter_map(|index| scan.column(*index)) {
            let mut codes = vec![0; rows.len()];
            for ((_, position), code) in row_positions.iter().zip(cells.codes_at(&sorted)) {
                if let Some(slot) = codes.get_mut(*position) {
                    *slot = code;
                }
            }
            let used = renumber(&mut codes, cells.len());

            // If the column has a copy in row order, the text is read from that instead of the
            // dictionary.
            let in_row_order = cells.by_row(&sorted);
            let spans =
                in_row_order.map_or_else(|| cells.spans(&used), |stored| stored.spans(&sorted));
            let by_row = in_row_order.map(|_| {
                let mut indices = vec![0; used.len()];
                for ((_, position), index) in row_positions.iter().zip(0..) {
                    let slot =
                        codes.get(*position).and_then(|code| indices.get_mut(*code as usize));
                    if let Some(slot) = slot {
                        *slot = index;
                    }
                }
                indices
            });

            for (bytes, code) in row_bytes.iter_mut().zip(&codes) {
                let index =
                    by_row.as_ref().and_then(|indices| indices.get(*code as usize)).unwrap_or(code);
                let span = spans.get(*index as usize);
                *bytes += span.map_or(0, |span| span.end.saturating_sub(span.start));
            }
            located.push(Located {
                cells: in_row_order.unwrap_or(cells),
                used,
                spans,
                by_row,
                codes,
            });
        }

        let mut total_bytes = 0;
        let fits = |bytes: &&u64| {
            total_bytes += **bytes;
            total_bytes <= bytes_max as u64
        };
        let fitting_rows = row_bytes.iter().take_while(fits).count();
        if fitting_rows < rows.len() {
            return Err(fitting_rows);
        }

        let columns = located.into_iter().map(|Located { cells, used, spans, by_row, codes }| {
            let mut values = cells.values(&spans);
            if let Some(indices) = by_row {
                values = values.select(&indices, values.text.len());
            }
            cells.column.with_cells(values, codes, cells.column.count_classes(&used))
        });
        let table = scan.table.with_columns(columns.collect(), rows.len());
        Ok(Self { table, places: rows.to_vec() })
    }
}

/// Returns the distinct codes in order, and replaces each code with its index among them. All
/// codes are below `bound`.
pub(crate) fn renumber(codes: &mut [u32], bound: u32) -> Vec<u32> {
    let mut used = Vec::new();
    let is_dense = bound as usize <= 8 * codes.len();
    if is_dense {
        let mut indices = vec![None; bound as usize];
        for code in &*codes {
            if let Some(index) = indices.get_mut(*code as usize) {
                *index = Some(0_u32);
            }
        }

        let present = (0..).zip(&mut indices).filter(|(_, index)| index.is_some());
        for ((code, index), next) in present.zip(0..) {
            *index = Some(next);
            used.push(code);
        }
        for code in codes {
            *code = indices.get(*code as usize).copied().flatten().unwrap_or(0);
        }
    } else {
        // Each slot has a code in its upper half, and the code's position in its lower half.
        let mut slots: Vec<u64> =
            codes.iter().zip(0..).map(|(code, at)| u64::from(*code) << 32 | at).collect();
        slots.sort_unstable();

        for (equal, index) in slots.chunk_by(|one, next| one >> 32 == next >> 32).zip(0..) {
            used.extend(equal.first().map(|slot| (slot >> 32) as u32));
            for slot in equal {
                if let Some(code) = codes.get_mut((slot & 0xffff_ffff) as usize) {
                    *code = index;
                }
            }
        }
    }
    used
}
