//! Lines of CSV and TSV, for the CKAN and RowStore APIs.
//!
//! Invariant: every line can be read back as the same cells, including a single empty one.

use std::borrow::Cow;
use std::io::{self, Write};

/// Writes one line, passing each cell through `quote`.
pub(super) fn write_line(
    cells: impl Iterator<Item = impl AsRef<str>>,
    delimiter: char,
    quote: fn(&str, char) -> Cow<'_, str>,
    out: &mut impl Write,
) -> io::Result<()> {
    let mut is_single_empty_cell = true;
    for (index, cell) in cells.enumerate() {
        if index > 0 {
            write!(out, "{delimiter}")?;
        }
        is_single_empty_cell &= index == 0 && cell.as_ref().is_empty();
        out.write_all(quote(cell.as_ref(), delimiter).as_bytes())?;
    }
    // Readers skip blank lines.
    out.write_all(if is_single_empty_cell { "\"\"\r\n" } else { "\r\n" }.as_bytes())
}
