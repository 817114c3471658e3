//! Ranges of cells in the notation of spreadsheets, such as `A4:F34`.

use core::fmt;
use core::ops::RangeInclusive;

/// A rectangle of cells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CellRange {
    /// Counted from 0.
    pub(crate) columns: RangeInclusive<usize>,
    /// Counted from 1.
    pub(crate) first_row: usize,
    /// `None` means the end of the sheet.
    pub(crate) last_row: Option<usize>,
}

impl CellRange {
    /// Reads `A4:F34`, `A4:F` or `A:F`, in either case and with or without dollar signs.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.replace(['$', ' '], "").to_ascii_uppercase();
        let (first, last) = text.split_once([':', '-', '–'])?;
        let (left, top) = corner(first)?;
        let (right, bottom) = corner(last)?;
        let top = top.unwrap_or(1);
        Some(Self {
            columns: left.min(right)..=left.max(right),
            first_row: bottom.map_or(top, |bottom| bottom.min(top)),
            last_row: bottom.map(|bottom| bottom.max(top)),
        })
    }

    /// Returns whether it has the cell with this row number and column index.
    pub fn contains(&self, row: usize, column: usize) -> bool {
        self.columns.contains(&column)
            && (self.first_row..=self.last_row.unwrap_or(row)).contains(&row)
    }
}

impl fmt::Display for CellRange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let left = column_letters(*self.columns.start());
        let right = column_letters(*self.columns.end());
        write!(formatter, "{left}{}:{right}", self.first_row)?;
        self.last_row.map_or(Ok(()), |row| write!(formatter, "{row}"))
    }
}

/// Reads the column index and any row number of a cell's name.
fn corner(text: &str) -> Option<(usize, Option<usize>)> {
    let (letters, digits) = text.split_at(text.bytes().take_while(u8::is_ascii_uppercase).count());
    if !(1..=3).contains(&letters.len()) || digits.len() > 9 {
        return None;
    }

    // The letters are a number in base 26, in which A is 1.
    let column_number =
        letters.bytes().fold(0, |sum, letter| sum * 26 + usize::from(letter - b'A') + 1);
    let row = match digits {
        "" => None,
        _ => Some(digits.parse().ok().filter(|row| *row > 0)?),
    };
    Some((column_number - 1, row))
}

/// Returns a name such as `AB` for a column that is counted from 0.
pub fn column_letters(column: usize) -> String {
    let mut letters = String::new();
    for column in core::iter::successors(Some(column), |column| (column / 26).checked_sub(1)) {
        letters.insert(0, ('A'..='Z').nth(column % 26).unwrap_or('A'));
    }
    letters
}
