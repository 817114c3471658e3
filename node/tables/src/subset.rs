//! Sets of a stored table's rows, for query languages that have more than a [`Request`] can state:
//! alternatives, conditions on row numbers, distinct rows, and a choice of where missing values sort.
//!
//! Invariant: spellings of one number, such as `1.5` and `1.50`, are equal in sorting and in
//! distinct rows, in columns of up to [`SPELLINGS_MAX`] values.
//!
//! [`Request`]: crate::Request

use core::ops::Range;
use std::collections::HashMap;
use std::io;

use foldhash::fast::RandomState;

use crate::bits::Bits;
use crate::kind::Kind;
use crate::limits::{BATCH_BYTES, BATCH_CELLS, CELL_BYTES_MAX, DISTINCT_ROWS_MAX, SPELLINGS_MAX};
use crate::packed::Damaged;
use crate::query::{Query, Unanswerable};
use crate::sentence::{Refusal, say};
use crate::stored::scan::{BLOCK, Cells, Scan};
use crate::stored::{Batch, QueryError, TableFile};

/// The most rows that one pass puts in order. Their keys take 8 MB while they are selected.
const WINDOW: usize = 256 * 1024;

/// Some rows of one table. It takes one bit for each of the table's rows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RowSet(Bits);

/// A column that a [`RowReader`] sorts by. Odd cells follow the values in either direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct SortColumn<'a> {
    /// The key of the column.
    pub column: &'a str,
    /// Whether the values descend.
    pub descends: bool,
    /// Whether missing values come before all others, instead of after them.
    pub missing_first: bool,
}

impl<'a> SortColumn<'a> {
    /// Sorts by a column.
    pub const fn new(column: &'a str, descends: bool, missing_first: bool) -> Self {
        Self { column, descends, missing_first }
    }
}

impl RowSet {
    /// Returns the number of rows.
    pub fn count(&self) -> usize {
        self.0.count()
    }

    /// Adds the rows of another set of the same table.
    pub fn union(&mut self, other: &Self) {
        self.0.union(&other.0);
    }

    /// Keeps the rows that another set of the same table has too.
    pub fn intersect(&mut self, other: &Self) {
        self.0.intersect(&other.0);
    }
}

impl TableFile {
    /// Returns the rows with these numbers, counted from zero.
    pub fn numbered_rows(&self, ranges: impl IntoIterator<Item = Range<u32>>) -> RowSet {
        let mut rows = Bits::none(self.rows());
        for range in ranges {
            rows.insert_range(range);
        }
        RowSet(rows)
    }

    /// Returns the rows that pass the filters and the search of a query.
    pub fn matching_rows(&self, query: &Query) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let rows = scan.matching(query);
        scan.finish(rows.map(RowSet))
    }

    /// Returns the rows that have an [odd](crate::Column::is_odd) cell in a column.
    pub fn odd_rows(&self, column: &str) -> Result<RowSet, QueryError> {
        let (scan, mut rows) = (self.scan(), Bits::all(self.rows()));
        let cells = scan.named(column)?;
        let mut wanted = Bits::none(cells.len() as usize);
        wanted.insert_range(cells.column.odd_codes());
        cells.keep_rows(&mut rows, &wanted);
        scan.finish(Ok(RowSet(rows)))
    }

    /// Keeps the first of the rows that are equal in all of some columns. It takes four bytes for
    /// each row of the set.
    pub fn distinct_rows(&self, rows: &RowSet, columns: &[&str]) -> Result<RowSet, QueryError> {
        let scan = self.scan();
        let firsts = distinct(&scan, &rows.0, columns);
        scan.finish(firsts.map(RowSet))
    }

    /// Prepares to read some columns of a set, in the order of `sort`. Ties are in the order of the
    /// file, or in the reverse order with `ties_descend`. `page` has the positions to read.
    pub fn read_rows(
        &self,
        rows: RowSet,
        columns: &[&str],
        (sort, ties_descend): (&[SortColumn<'_>], bool),
        page: Range<usize>,
    ) -> Result<RowReader, QueryError> {
        let scan = self.scan();
        let columns = columns.iter().map(|name| self.outline().demand_column(name));
        let columns = columns.collect::<Result<Vec<usize>, _>>()?;
        let order = Order::new(&scan, sort, ties_descend);
        let (order, end) = (scan.finish(order)?, page.end.min(rows.count()));
        let (skipped, unread) = (page.start.min(end), end.saturating_sub(page.start));
        let (file, found) = (self.clone(), Vec::new());
        let batch_rows = rows_per_batch(columns.len());
        Ok(RowReader { file, rows, columns, order, skipped, unread, found, least: 0, batch_rows })
    }
}

fn rows_per_batch(columns: usize) -> usize {
    (BATCH_CELLS / columns.max(8)).max(1)
}

fn distinct(scan: &Scan<'_>, rows: &Bits, columns: &[&str]) -> Result<Bits, Unanswerable> {
    // A group of equal rows is named by its first row, and each column splits the groups further.
    let mut groups = vec![rows.iter_from(0).next().unwrap_or_default(); rows.count()];
    let mut codes = Vec::new();
    for name in columns {
        let cells = scan.named(name)?;
        let spellings = first_spellings(cells);
        let mut firsts: HashMap<(u32, u32), u32, RandomState> = HashMap::default();
        let mut members = groups.iter_mut().zip(rows.iter_from(0));
        rows.each_block(BLOCK, |block, positions| {
            if firsts.len() <= DISTINCT_ROWS_MAX {
                cells.codes_in(block, positions, &mut codes);
                for (code, (group, row)) in codes.iter().zip(&mut members) {
                    let code = *spellings.get(*code as usize).unwrap_or(code);
                    *group = *firsts.entry((*group, code)).or_insert(row);
                }
            }
        });
        if firsts.len() > DISTINCT_ROWS_MAX {
            return Err(Unanswerable(Refusal::with_hint(
                say(
                    format!("Fler än {DISTINCT_ROWS_MAX} rader är olika."),
                    format!("more than {DISTINCT_ROWS_MAX} rows are distinct"),
                ),
                say("Välj färre kolumner, eller filtrera.", "use fewer columns, or a filter"),
            )));
        }
    }
    let mut firsts = Bits::none(scan.rows);
    for first in groups {
        firsts.insert(first);
    }
    Ok(firsts)
}

/// Returns for each number the code of its first spelling. Other columns need no such table.
fn first_spellings(cells: Cells<'_>) -> Vec<u32> {
    let (mut firsts, mut run) = (Vec::new(), (None, 0));
    if cells.column.kind == Kind::Number && cells.column.ranked <= SPELLINGS_MAX {
        cells.each(0..cells.column.ranked, |code, text| {
            let number = cells.column.exact(text, cells.column.writing);
            if number.is_none() || number != run.0 {
                run = (number, code);
            }
            firsts.push(run.1);
        });
    }
    firsts
}

/// Returns how many bits the numbers below `count` take.
const fn bits(count: usize) -> u32 {
    usize::BITS - count.saturating_sub(1).leading_zeros()
}

/// An order, in which each row has a unique key: its place in each column, then its own number.
#[derive(Debug, Clone)]
struct Order {
    columns: Vec<Placing>,
    row_bits: u32,
    /// The bits that are inverted in a row's number.
    row_mask: u128,
}

/// The places of one column's codes in an order.
#[derive(Debug, Clone)]
struct Placing {
    index: usize,
    descends: bool,
    missing_first: bool,
    spellings: Vec<u32>,
}

impl Placing {
    fn place(&self, cells: Cells<'_>, code: u32) -> u32 {
        let (ranked, present) = (cells.column.ranked, cells.column.odd_codes().end);
        let code = self.spellings.get(code as usize).copied().unwrap_or(code);
        let place = if self.descends && code < ranked { ranked - 1 - code } else { code };
        match place.checked_sub(present) {
            _ if !self.missing_first => place,
            Some(among_missing) => among_missing,
            None => place + cells.len().saturating_sub(present),
        }
    }
}

impl Order {
    fn new(
        scan: &Scan<'_>,
        sort: &[SortColumn<'_>],
        ties_descend: bool,
    ) -> Result<Self, Unanswerable> {
        let (row_bits, mut columns) = (bits(scan.rows), Vec::new());
        let mut key_bits = row_bits;
        for SortColumn { column, descends, missing_first } in sort.iter().copied() {
            let (index, cells) = (scan.table.demand_column(column)?, scan.named(column)?);
            key_bits += bits(cells.len() as usize);
            if key_bits >= u128::BITS {
                let fitting = columns.len();
                return Err(Unanswerable(Refusal::with_hint(
                    say("För många kolumner att sortera efter.", "there are too many sort columns"),
                    say(
                        format!("Sortera efter de {fitting} första."),
                        format!("sort by the first {fitting} only"),
                    ),
                )));
            }
            let spellings = first_spellings(cells);
            columns.push(Placing { index, descends, missing_first, spellings });
        }
        let row_mask = if ties_descend { (1 << row_bits) - 1 } else { 0 };
        Ok(Self { columns, row_bits, row_mask })
    }

    fn row(&self, key: u128) -> u32 {
        u32::try_from((key ^ self.row_mask) & ((1 << self.row_bits) - 1)).unwrap_or_default()
    }

    /// Returns the `count` smallest keys from `least` on, in order.
    fn window(&self, scan: &Scan<'_>, rows: &Bits, least: u128, count: usize) -> Vec<u128> {
        let (mut kept, mut keys, mut codes) = (Vec::new(), Vec::<u128>::new(), Vec::new());
        let mut bound = u128::MAX;
        rows.each_block(BLOCK, |block, positions| {
            keys.clear();
            keys.resize(positions.len(), 0);
            for placing in &self.columns {
                let Some(cells) = scan.column(placing.index) else { continue };
                cells.codes_in(block.clone(), positions, &mut codes);
                let bits = bits(cells.len() as usize);
                for (key, code) in keys.iter_mut().zip(&codes) {
                    *key = *key << bits | u128::from(placing.place(cells, *code));
                }
            }
            let rows = positions.iter().map(|position| (block.start + *position as usize) as u128);
            let keys = keys.iter().zip(rows);
            let keys = keys.map(|(key, row)| key << self.row_bits | (row ^ self.row_mask));
            kept.extend(keys.filter(|key| (least..bound).contains(key)));
            if kept.len() > 2 * count {
                bound = *kept.select_nth_unstable(count).1;
                kept.truncate(count);
            }
        });
        kept.sort_unstable();
        kept.truncate(count);
        kept
    }
}

/// Reads the rows of a [`RowSet`] in order, in batches.
#[derive(Debug, Clone)]
pub struct RowReader {
    file: TableFile,
    rows: RowSet,
    columns: Vec<usize>,
    order: Order,
    /// How many rows are still to be passed over, and to be read after those.
    skipped: usize,
    unread: usize,
    /// The next rows, as far as they have been found.
    found: Vec<u32>,
    /// The least key that has not been found yet.
    least: u128,
    /// How many rows the next batch tries to take.
    batch_rows: usize,
}

impl RowReader {
    /// Returns how many cells the batches still have. A row's number counts as one.
    pub const fn unread_cells(&self) -> u64 {
        (self.unread as u64).saturating_mul(self.columns.len() as u64 + 1)
    }

    /// Reads the next rows, as [`Cursor::next_batch`](crate::Cursor::next_batch) does.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, QueryError> {
        if self.unread == 0 {
            return Ok(None);
        }
        let file = self.file.clone();
        let scan = file.scan();
        self.find(&scan);
        let batch = self.read(&scan);
        scan.finish(Ok(batch))
    }

    /// Finds the next rows, unless some are waiting to be read.
    fn find(&mut self, scan: &Scan<'_>) {
        let rows = &self.rows.0;
        if self.found.is_empty() && self.order.columns.is_empty() && self.order.row_mask == 0 {
            let first = rows.nth(self.skipped).unwrap_or(u32::MAX);
            self.found.extend(rows.iter_from(first).take(self.unread.min(WINDOW)));
            self.skipped += self.found.len();
            return;
        }
        while self.found.is_empty() {
            let count = (self.skipped + self.unread).min(WINDOW);
            let keys = self.order.window(scan, rows, self.least, count);
            let Some(last) = keys.last() else { return };
            self.least = last + 1;
            self.found.extend(keys.iter().skip(self.skipped).map(|key| self.order.row(*key)));
            self.skipped = self.skipped.saturating_sub(keys.len());
        }
    }

    /// Reads as many of the found rows as fit in a batch. If it reads none, the scan has failed.
    fn read(&mut self, scan: &Scan<'_>) -> Option<Batch> {
        let mut count = self.found.len().min(self.batch_rows);
        if count == 0 {
            // The storage has changed since the rows were counted.
            scan.fail(Damaged::Content);
            return None;
        }
        loop {
            let bytes_max = if count > 1 { BATCH_BYTES } else { CELL_BYTES_MAX };
            match Batch::read(scan, &self.columns, self.found.get(..count)?, bytes_max) {
                Ok(batch) => {
                    self.found.drain(..count);
                    self.unread -= count;
                    self.batch_rows =
                        (count + count / 8 + 1).min(rows_per_batch(self.columns.len()));
                    return Some(batch);
                }
                Err(fitting) if count > 1 => count = fitting.max(1),
                Err(_) => {
                    scan.fail(io::ErrorKind::FileTooLarge);
                    return None;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;
    use crate::{Hint, read};

    fn stored(file: &str) -> TableFile {
        TableFile::of(&read(file.as_bytes(), Hint::default()).unwrap()[0])
    }

    fn places(mut reader: RowReader) -> Vec<u32> {
        let mut places = Vec::new();
        while let Some(batch) = reader.next_batch().unwrap() {
            places.extend(batch.places());
        }
        places
    }

    #[test]
    fn spellings_of_one_number_are_equal() {
        let file = stored("Plats;Halt\na;1,50\nb;10\nc;1,5\nd;\ne;100\nf;10,0\n");
        let all = file.matching_rows(&Query::default()).unwrap();
        for (descends, missing_first, ties_descend, expected) in [
            (false, false, false, [0, 2, 1, 5, 4, 3]),
            (true, false, true, [4, 5, 1, 2, 0, 3]),
            (true, true, false, [3, 4, 1, 5, 0, 2]),
        ] {
            let sort = [SortColumn::new("Halt", descends, missing_first)];
            let reader = file.read_rows(all.clone(), &["Plats"], (&sort, ties_descend), 0..9);
            assert_eq!(places(reader.unwrap()), expected);
        }
        let distinct = file.distinct_rows(&all, &["Halt"]).unwrap();
        assert_eq!(distinct, file.numbered_rows([0..2, 3..5]));
    }

    #[test]
    fn pages_beyond_one_window_are_in_order() {
        let count = u32::try_from(WINDOW).unwrap() + 1_000;
        let mut text = "Plats;Halt\n".to_owned();
        for row in 0..count {
            writeln!(text, "a;{}", row % 7).unwrap();
        }
        let file = stored(&text);
        let rows = file.numbered_rows([0..5, 9..u32::MAX]);
        let by_amount = [SortColumn::new("Halt", true, false)];
        for (sort, ties_descend) in [(&by_amount[..], true), (&[], true), (&[], false)] {
            let mut expected: Vec<u32> = (0..5).chain(9..count).collect();
            if ties_descend {
                expected.reverse();
            }
            if !sort.is_empty() {
                expected.sort_by_key(|row| 6 - row % 7);
            }
            for page in [3..usize::MAX, WINDOW + 10..WINDOW + 20] {
                let wanted = &expected[page.start..page.end.min(expected.len())];
                let reader = file.read_rows(rows.clone(), &[], (sort, ties_descend), page);
                assert_eq!(places(reader.unwrap()), wanted);
            }
        }
    }
}
