//! Finds the lines before the table of a text file: a `sep=` line and comments.
//!
//! Invariant: a line that begins with `#` is not a comment if it has the same shape as the rows
//! below it.

use crate::read::delimited::{self, Rows, Syntax};
use crate::text::sentence::{excerpt, is_blank};

/// A text file, split where its table begins.
#[derive(Debug)]
pub(super) struct Parts<'a> {
    /// The `sep=` line, the comments and the blank lines among them.
    pub(super) preamble: &'a str,
    pub(super) body: &'a str,
    /// The delimiter that the file names or appears to have.
    pub(super) delimiter: Option<char>,
}

/// Returns the lines of a text, each with its offset. A line ends with LF, CR or CR LF.
pub(super) fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut offset = 0;
    core::iter::from_fn(move || {
        let rest = text.get(offset..).filter(|rest| !rest.is_empty())?;
        let (line, after_line) = rest.split_at(rest.find(['\n', '\r']).unwrap_or(rest.len()));
        let start = offset;
        offset += line.len() + if after_line.starts_with("\r\n") { 2 } else { 1 };
        Some((start, line))
    })
}

/// Returns the delimiter that a `sep=` line names.
fn named_delimiter(line: &str) -> Option<char> {
    let rest = line.strip_prefix('"').unwrap_or(line).strip_prefix("sep=")?;
    rest.chars().next().filter(|mark| !['"', '\0'].contains(mark) && !mark.is_alphanumeric())
}

/// Returns the text of a comment, which is empty for a `sep=` line.
pub(super) fn comment(line: &str) -> String {
    match named_delimiter(line) {
        Some(_) => String::new(),
        None => excerpt(line.trim_start_matches(['/', '#', ' '])),
    }
}

/// Splits a file. `stated` is the delimiter that a schema names.
pub(super) fn split(file: &str, stated: Option<char>) -> Parts<'_> {
    let mut named_mark = None;
    let mut first_comment = None;
    let mut first_other_line = None;
    for (offset, line) in lines(file).filter(|(_, line)| !is_blank(line)) {
        if first_comment.is_none()
            && let Some(mark) = named_delimiter(line)
        {
            named_mark = Some(mark);
        } else if line.starts_with('#') || line.starts_with("//") {
            first_comment.get_or_insert(offset);
        } else {
            first_other_line = Some(offset);
            break;
        }
    }

    // A file of nothing but comments is shown as a table.
    let (preamble, body) = file.split_at(first_other_line.or(first_comment).unwrap_or(0));
    let delimiter = named_mark.or_else(|| delimited::delimiter(body).map(char::from));
    let syntax = Syntax::new(stated.or(delimiter));
    let (preamble, body) = file.split_at(table_start(preamble, body, syntax));
    Parts { preamble, body, delimiter }
}

/// Returns the offset of the first `#` line at the end of the preamble that is a row of the table.
fn table_start(preamble: &str, body: &str, syntax: Syntax) -> usize {
    let first_row = RowShape::of(body, syntax);
    let mut start = None;
    for (offset, line) in lines(preamble).filter(|(_, line)| !is_blank(line)) {
        let shape = RowShape::of(line, syntax);
        let is_like_first_row = shape.cells == first_row.cells || shape.filled == first_row.filled;
        let may_be_row = line.starts_with('#') && shape.filled > 1 && is_like_first_row;
        let text = line.trim_start_matches(['#', ' ']);
        let is_prose =
            line.starts_with("# ") && !text.starts_with(|next| Some(next) == syntax.delimiter);

        if may_be_row && !is_prose {
            start.get_or_insert(offset);
        } else if may_be_row && first_row.has_numbers {
            // `# x,y` is a header above numbers, but a comment above other names.
            start = Some(offset);
        } else {
            start = None;
        }
    }
    start.unwrap_or(preamble.len())
}

struct RowShape {
    cells: usize,
    filled: usize,
    has_numbers: bool,
}

impl RowShape {
    /// Measures the first row of a text.
    fn of(text: &str, syntax: Syntax) -> Self {
        let mut cells = Vec::new();
        Rows::new(text, syntax).read(&mut cells);
        let is_number = |cell: &str| cell.trim().starts_with(|first: char| first.is_ascii_digit());
        Self {
            cells: cells.len(),
            filled: cells.iter().filter(|cell| !is_blank(cell)).count(),
            has_numbers: cells.iter().any(|cell| is_number(cell)),
        }
    }
}
