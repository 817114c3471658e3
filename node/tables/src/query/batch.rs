//! Reads some rows and columns of a table into a small table in memory.
//!
//! Invariant: the size of the cells is known, and checked, before their text is read.

use core::ops::Range;

use crate::model::column::Column;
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
        let order = ReadOrder::of(rows);
        let mut bytes_by_row = vec![0; rows.len()];
        let mut located_columns = Vec::new();
        for cells in columns.iter().filter_map(|index| scan.column(*index)) {
            let located = Located::new(cells, &order);
            located.add_cell_sizes(&mut bytes_by_row);
            located_columns.push(located);
        }

        let fitting_rows = count_fitting(&bytes_by_row, bytes_max);
        if fitting_rows < rows.len() {
            return Err(fitting_rows);
        }

        let columns = located_columns.into_iter().map(Located::read).collect();
        let table = scan.table.with_columns(columns, rows.len());
        Ok(Self { table, places: rows.to_vec() })
    }
}

/// The rows of a batch in stored order, in which they are read.
struct ReadOrder {
    rows: Vec<u32>,
    /// The same rows, each with its position in the result.
    with_positions: Vec<(u32, usize)>,
}

impl ReadOrder {
    fn of(rows: &[u32]) -> Self {
        let mut with_positions: Vec<(u32, usize)> = rows.iter().copied().zip(0..).collect();
        with_positions.sort_unstable();
        Self { rows: with_positions.iter().map(|(row, _)| *row).collect(), with_positions }
    }

    fn positions(&self) -> impl Iterator<Item = usize> {
        self.with_positions.iter().map(|(_, position)| *position)
    }
}

impl<'s> Located<'s> {
    fn new(cells: Cells<'s>, order: &ReadOrder) -> Self {
        let mut codes = vec![0; order.rows.len()];
        for (position, code) in order.positions().zip(cells.codes_at(&order.rows)) {
            if let Some(slot) = codes.get_mut(position) {
                *slot = code;
            }
        }
        let used = renumber(&mut codes, cells.len());

        // If the column has a copy in row order, the text is read from that instead of the
        // dictionary.
        let Some(in_row_order) = cells.by_row(&order.rows) else {
            return Self { cells, spans: cells.spans(&used), used, by_row: None, codes };
        };

        let spans = in_row_order.spans(&order.rows);
        let mut span_of_code = vec![0; used.len()];
        for (position, span_index) in order.positions().zip(0..) {
            if let Some(code) = codes.get(position)
                && let Some(slot) = span_of_code.get_mut(*code as usize)
            {
                *slot = span_index;
            }
        }
        Self { cells: in_row_order, used, spans, by_row: Some(span_of_code), codes }
    }

    /// Adds the length of each row's cell to the size of that row.
    fn add_cell_sizes(&self, bytes_by_row: &mut [u64]) {
        for (bytes, code) in bytes_by_row.iter_mut().zip(&self.codes) {
            let in_row_order = self.by_row.as_ref().and_then(|spans| spans.get(*code as usize));
            let span_index = in_row_order.unwrap_or(code);
            if let Some(span) = self.spans.get(*span_index as usize) {
                *bytes += span.end.saturating_sub(span.start);
            }
        }
    }

    /// Reads the text.
    fn read(self) -> Column {
        let mut values = self.cells.values(&self.spans);
        if let Some(span_of_code) = self.by_row {
            values = values.select(&span_of_code, values.text.len());
        }
        let source = self.cells.column;
        source.with_cells(values, self.codes, source.count_classes(&self.used))
    }
}

/// Counts the first rows that fit a number of bytes together.
fn count_fitting(bytes_by_row: &[u64], bytes_max: usize) -> usize {
    let mut total_bytes = 0;
    let fits = |bytes: &&u64| {
        total_bytes += **bytes;
        total_bytes <= bytes_max as u64
    };
    bytes_by_row.iter().take_while(fits).count()
}

/// Returns the distinct codes in order, and replaces each code with its index among them. All
/// codes are below `bound`.
pub(crate) fn renumber(codes: &mut [u32], bound: u32) -> Vec<u32> {
    let is_dense = bound as usize <= 8 * codes.len();
    if is_dense { renumber_by_lookup(codes, bound) } else { renumber_by_sorting(codes) }
}

fn renumber_by_lookup(codes: &mut [u32], bound: u32) -> Vec<u32> {
    // The codes that occur are marked first, and then numbered in order.
    let mut index_of_code = vec![None; bound as usize];
    for code in &*codes {
        if let Some(index) = index_of_code.get_mut(*code as usize) {
            *index = Some(0_u32);
        }
    }

    let mut used = Vec::new();
    let marked = (0..).zip(&mut index_of_code).filter(|(_, index)| index.is_some());
    for ((code, index), next_index) in marked.zip(0..) {
        *index = Some(next_index);
        used.push(code);
    }

    for code in codes {
        *code = index_of_code.get(*code as usize).copied().flatten().unwrap_or(0);
    }
    used
}

fn renumber_by_sorting(codes: &mut [u32]) -> Vec<u32> {
    // An entry has a code in its upper half, and the code's position in its lower half.
    let code_of = |entry: &u64| (entry >> 32) as u32;
    let position_of = |entry: &u64| (entry & 0xffff_ffff) as usize;
    let mut entries: Vec<u64> =
        codes.iter().zip(0..).map(|(code, position)| u64::from(*code) << 32 | position).collect();
    entries.sort_unstable();

    let mut used = Vec::new();
    let runs = entries.chunk_by(|one, next| code_of(one) == code_of(next));
    for (same_code, index) in runs.zip(0..) {
        used.extend(same_code.first().map(code_of));
        for entry in same_code {
            if let Some(code) = codes.get_mut(position_of(entry)) {
                *code = index;
            }
        }
    }
    used
}
