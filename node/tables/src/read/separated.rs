//! Reads a delimited text file as a table: its comments, its delimiter and its rows.

use super::layout::{self, Surroundings};
use super::{as_other, delimited};
use crate::grid::{Grid, Left, Marks};
use crate::kind::Kind;
use crate::schema::Dialect;
use crate::sentence::{Refusal, is_blank, say};
use crate::table::Table;

/// Reads rows of cells with marks between them.
pub(super) fn read(file: &str, dialect: Dialect) -> Result<Table, Refusal> {
    let (comments, named, body) = preamble(file);
    let delimiter = named.or_else(|| delimited::delimiter(body));
    if delimiter.is_none()
        && body.starts_with('"')
        && let Some(lines) = delimited::unwrapped(body)
    {
        return read(&lines, dialect);
    }
    let mut grid = Grid::new(Left::of(body.len()));
    let mut rows = delimited::Rows::new(body, delimiter.unwrap_or(b'\0'));
    let mut cells = Vec::new();
    while rows.read(&mut cells) {
        if !grid.add(cells.iter().map(|cell| &**cell).enumerate()) {
            break;
        }
    }
    let is_prose = delimiter.is_none() && body.len() > 300 * grid.rows.max(1);
    if grid.rows == 0 || is_prose {
        let message = say("Filen är text utan kolumner.", "the file is text without columns");
        return Err(Refusal::with_hint(message, as_other()));
    }
    let marks = if delimiter == Some(b',') { Marks::PointLikely } else { Marks::CommaLikely };
    let around = Surroundings { name: None, marks, dialect, above: comments };
    let mut table = layout::table(grid, around)
        .ok_or_else(|| Refusal::new(say("Filen är tom.", "the file is empty")))?;
    if delimiter == Some(b',') && has_divided_numbers(&table) {
        table.note(say(
            "Raderna har fler värden än det finns namn på kolumner: tal med decimalkomma har nog \
             delats. Sätt semikolon mellan kolumnerna, eller citattecken runt talen.",
            "The rows have more values than there are column names: numbers with a decimal comma \
             were probably split. Separate the columns with semicolons, or put the numbers in \
             quotation marks.",
        ));
    }
    if rows.has_open_quote {
        table.note(say(
            "Ett citattecken öppnas men stängs aldrig; det lästes som ett vanligt tecken.",
            "A quotation mark is opened and never closed; it was read as an ordinary character.",
        ));
    }
    Ok(table)
}

/// Returns whether commas may have divided numbers, not columns: the last ones have numbers and
/// no names, though others have, or something stands above them.
fn has_divided_numbers(table: &Table) -> bool {
    let columns = table.columns();
    let nameless = columns.iter().rev().take_while(|column| is_blank(column.name())).count();
    let has_names = nameless < columns.len() || table.title().is_some();
    let mut last = columns.iter().rev().take(nameless);
    nameless > 0 && has_names && last.all(|column| column.kind() == Kind::Number)
}

/// Divides a file into comments above its table, the delimiter if it names one, and the rest.
fn preamble(file: &str) -> (Vec<String>, Option<u8>, &str) {
    let mut rest = file;
    let (mut comments, mut named) = (Vec::new(), None);
    loop {
        let end = rest.find(['\n', '\r']).unwrap_or(rest.len());
        let line = rest.get(..end).unwrap_or_default();
        let next = rest.get(end..).unwrap_or_default().trim_start_matches(['\n', '\r']);
        let says = line.trim_matches('"').strip_prefix("sep=").filter(|_| comments.is_empty());
        if let Some(mark) = says {
            named = mark.bytes().next().filter(u8::is_ascii);
        } else if line.starts_with("//") || is_comment(line, next) {
            comments.push(line.trim_start_matches(['/', '#', ' ']).to_owned());
        } else {
            return (comments, named, rest);
        }
        if next.is_empty() {
            return (Vec::new(), named, file); // All of it are comments: show them.
        }
        rest = next;
    }
}

/// Returns whether a line that begins with `#` is a comment, not the names of columns: those
/// have the marks that the next line has.
fn is_comment(line: &str, next: &str) -> bool {
    let next = next.lines().next().unwrap_or_default();
    let count = |text: &str| {
        [b'\t', b';', b'|', b','].map(|mark| text.bytes().filter(|byte| *byte == mark).count())
    };
    line.starts_with('#') && (next.starts_with('#') || count(line) != count(next))
}
