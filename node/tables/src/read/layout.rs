//! Detects the layout of a sheet: titles above the table, the header row and notes below it.
//!
//! Invariant: no row is lost. Rows outside the table become its title or notes, and the notes also
//! count the repeated header rows that were skipped.

use std::collections::BTreeSet;

use crate::column::Heading;
use crate::grid::{Grid, Marks};
use crate::limits::{COLUMNS_MAX, FOOT_ROWS, HEAD_ROWS};
use crate::schema::Dialect;
use crate::sentence::{excerpt, say};
use crate::table::Table;
use crate::{date, kind, number};

/// How many rows are looked at to see what is usual.
const SAMPLE_ROWS: usize = 200;

/// What is known of a sheet beside its cells.
#[derive(Debug, Default)]
pub(crate) struct Surroundings {
    /// The name of the sheet, or of the file in a packed one.
    pub(crate) name: Option<String>,
    /// What the format says about decimal marks.
    pub(crate) marks: Marks,
    /// What a schema says about the layout.
    pub(crate) dialect: Dialect,
    /// Comments that stood above the table.
    pub(crate) above: Vec<String>,
}

/// Makes a table of a sheet; nothing, if the sheet is empty.
pub(crate) fn table(grid: Grid, around: Surroundings) -> Option<Table> {
    if grid.rows == 0 {
        return None;
    }
    let first = first_row(&grid);
    let is_named = names_columns(&grid, first);
    let mut begin = if is_named { first + 1 } else { first };
    let (mut headings, has_upper) =
        if is_named { headings(&grid, first) } else { Default::default() };
    if is_named && has_units(&grid, begin) {
        for (column, heading) in headings.iter_mut().enumerate() {
            heading.unit = Some(excerpt(grid.text(begin, column))).filter(|unit| !unit.is_empty());
        }
        begin += 1;
    }
    let end = last_row(&grid, begin);
    let titles = 0..first - usize::from(has_upper);
    let above: Vec<String> = titles.map(|row| line(&grid, row)).collect();
    let below: Vec<String> = (end..grid.rows).map(|row| line(&grid, row)).collect();
    let other = is_named.then(|| other_table(&grid, first, begin..end)).flatten();
    let (rows, repeated) = rows_without_repetitions(&grid, begin..end, is_named.then_some(first));
    let total = total(&grid, rows.last().copied());
    let is_single = grid.width == 1;
    let mut table = Table::new(grid, headings, &rows, around.marks);
    table.dialect = around.dialect;
    let mut above = above.iter();
    table.title = around.name.or_else(|| above.next().map(|title| excerpt(title)));
    let above: Vec<&String> = around.above.iter().chain(above).collect();
    note_lines(&mut table, &above, "Ovanför tabellen står", "Above the table");
    let below: Vec<&String> = below.iter().collect();
    note_lines(&mut table, &below, "Under tabellen står", "Below the table");
    if !is_named {
        table.note(say("Ingen rad med kolumnernas namn hittades.", "No header row was found."));
    }
    if is_single {
        table.note(say("Filen har bara en kolumn.", "The file has only one column."));
    }
    if let Some(name) = other {
        table.note(say(
            format!(
                "Under en tom rad verkar en annan tabell börja (”{name}”): dess värden visas \
                 under den första tabellens kolumnnamn."
            ),
            format!(
                "After an empty row, another table seems to begin (“{name}”). Its values are \
                 shown under the first table's column names."
            ),
        ));
    }
    if repeated > 0 {
        table.note(say(
            format!(
                "Raden med kolumnernas namn upprepas {repeated} gånger och räknas inte som data."
            ),
            format!("The header row is repeated {repeated} times and is not counted as data."),
        ));
    }
    if let Some(word) = total {
        table.note(say(
            format!("Sista raden ser ut som en summa (”{word}”): den som summerar räknar dubbelt."),
            format!(
                "The last row looks like a total (“{word}”), so summing the column would count \
                 the values twice."
            ),
        ));
    }
    Some(table)
}

/// Tells the lines that stand around a table, as far as somebody will read them.
fn note_lines(table: &mut Table, lines: &[&String], swedish: &str, english: &str) {
    const LINES: usize = 6;
    for line in lines.iter().take(LINES) {
        let line = excerpt(line);
        table.note(say(format!("{swedish}: {line}"), format!("{english}: {line}")));
    }
    if let Some(more) = lines.len().checked_sub(LINES).filter(|more| *more > 0) {
        table.note(say(
            format!("{swedish} {more} rader till."),
            format!("{english}: {more} more lines."),
        ));
    }
}

/// Returns a row as one line of text.
fn line(grid: &Grid, row: usize) -> String {
    grid.filled(row).map(|column| grid.text(row, column).trim()).collect::<Vec<_>>().join(" ")
}

/// Finds the first row that is as wide as those below it are; what is above are titles.
fn first_row(grid: &Grid) -> usize {
    let filled: Vec<usize> =
        (0..grid.rows.min(HEAD_ROWS + SAMPLE_ROWS)).map(|row| grid.filled(row).count()).collect();
    let least = if grid.width > 1 { 2 } else { 1 };
    for (row, cells) in filled.iter().enumerate().take(HEAD_ROWS) {
        let mut below: Vec<usize> = filled.iter().skip(row + 1).copied().collect();
        below.sort_unstable();
        let usual = below.get(below.len() / 2).copied().unwrap_or(*cells);
        if *cells >= least && cells * 2 > usual && !is_upper(grid, row) {
            return row;
        }
    }
    0
}

/// Returns whether a row stands above the one that names the columns: that one is fuller, or
/// tells columns apart that have one name here; it has names only, and amounts below it.
fn is_upper(grid: &Grid, row: usize) -> bool {
    let names: Vec<usize> = grid.filled(row + 1).collect();
    let is_fuller = names.len() > grid.filled(row).count() || has_doubled(grid, row);
    let is_name = |column: &usize| {
        let name = grid.text(row + 1, *column);
        look(name) == Look::Words || is_year(name)
    };
    let amounts = names.iter().map(|column| grid.text(row + 2, *column));
    let amounts = amounts.filter(|text| look(text) == Look::Amount && !is_year(text)).count();
    is_fuller && amounts > 1 && !has_gap(grid, row + 1) && names.iter().all(is_name)
}

/// Returns whether an empty row stands above this one.
fn has_gap(grid: &Grid, row: usize) -> bool {
    grid.below_gaps.binary_search(&row).is_ok()
}

/// Returns whether two cells of a row have the same text.
fn has_doubled(grid: &Grid, row: usize) -> bool {
    let mut seen = BTreeSet::new();
    !grid.filled(row).all(|column| seen.insert(grid.text(row, column)))
}

fn is_year(text: &str) -> bool {
    text.trim().len() == 4
        && text.trim().parse().is_ok_and(|year: u32| (1700..2200).contains(&year))
}

/// What a cell looks like at first sight.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Look {
    Missing,
    Amount,
    Words,
}

fn look(text: &str) -> Look {
    if kind::is_missing(text) {
        Look::Missing
    } else if number::value(text, true).or_else(|| number::value(text, false)).is_some()
        || date::value(text, false).or_else(|| date::value(text, true)).is_some()
    {
        Look::Amount
    } else {
        Look::Words
    }
}

/// Returns whether a row names the columns, by comparing it with the rows below it. It does
/// unless more speaks against it.
fn names_columns(grid: &Grid, row: usize) -> bool {
    /// A name is not as long as that.
    const NAME_CHARS_MAX: usize = 250;
    let below: Vec<usize> = (row + 1..grid.rows.min(row + 1 + SAMPLE_ROWS))
        .filter(|other| !repeats(grid, *other, row))
        .collect();
    let (mut names, mut values) = (0_usize, 0_usize);
    let mut numbers = Vec::new();
    for column in grid.filled(row) {
        let name = grid.text(row, column);
        let texts = || below.iter().map(|row| grid.text(*row, column));
        let looks: Vec<Look> = texts().map(look).filter(|look| *look != Look::Missing).collect();
        let amounts = looks.iter().filter(|look| **look == Look::Amount).count();
        if look(name) == Look::Amount {
            numbers.push(name.trim().parse::<i64>().unwrap_or(-1));
        } else if !looks.is_empty() && amounts * 10 >= looks.len() * 9 {
            names += 1;
        } else if name.chars().count() > NAME_CHARS_MAX || texts().any(|text| text == name) {
            values += 1;
        }
    }
    // A column for each year or age is named by it.
    let is_series = numbers.len() > 1
        && (numbers.windows(2).all(|pair| matches!(pair, [a, b] if *b == *a + 1))
            || numbers.iter().all(|number| (1700..2200).contains(number)));
    if !is_series {
        values += numbers.len();
    }
    names >= values
}

/// Returns the names of columns, and whether the row above is a part of them: it is where
/// both together tell more columns apart, as `2023` above `Women` and `Men`, or where one cell
/// goes through both.
fn headings(grid: &Grid, row: usize) -> (Vec<Heading>, bool) {
    let columns = 0..grid.width.min(COLUMNS_MAX);
    let mut names: Vec<String> =
        columns.clone().map(|column| grid.text(row, column).to_owned()).collect();
    let goes_through = |above: usize| {
        grid.filled(above).any(|column| grid.text(above, column) == grid.text(row, column))
    };
    let above = row.checked_sub(1).filter(|above| {
        let is_part = has_doubled(grid, row) || goes_through(*above);
        is_part && !has_gap(grid, row) && grid.filled(*above).count() > 1
    });
    let mut has_upper = false;
    if let Some(above) = above {
        let mut upper = "";
        let joined = columns.zip(&names).map(|(column, name)| {
            let text = grid.text(above, column).trim();
            upper = if text.is_empty() { upper } else { text };
            let is_alone =
                upper.is_empty() || name.trim() == upper || (name.is_empty() && text.is_empty());
            if is_alone { name.clone() } else { format!("{upper} {name}").trim_end().to_owned() }
        });
        let joined: Vec<String> = joined.collect();
        let different = |names: &[String]| names.iter().collect::<BTreeSet<_>>().len();
        has_upper = different(&joined) > different(&names) || goes_through(above);
        if has_upper {
            names = joined;
        }
    }
    let heading = |name| Heading { name, ..Heading::default() };
    (names.into_iter().map(heading).collect(), has_upper)
}

/// Returns whether a row has units, such as `°C` and `m/s`: words where all rows below it have
/// amounts.
fn has_units(grid: &Grid, row: usize) -> bool {
    const UNIT_CHARS_MAX: usize = 20;
    let is_unit = |column: &usize| {
        let unit = grid.text(row, *column);
        let below =
            (row + 1..grid.rows.min(row + 1 + SAMPLE_ROWS)).map(|row| grid.text(row, *column));
        let mut below = below.map(look).filter(|look| *look != Look::Missing).peekable();
        look(unit) == Look::Words
            && unit.chars().count() <= UNIT_CHARS_MAX
            && below.peek().is_some()
            && below.all(|look| look == Look::Amount)
    };
    let filled: Vec<usize> = grid.filled(row).collect();
    filled.len() > 1 && filled.iter().all(is_unit)
}

/// Returns with what another table begins that stands below the first: with names under an empty
/// row, where amounts follow.
fn other_table(grid: &Grid, names: usize, rows: core::ops::Range<usize>) -> Option<String> {
    let begins = |row: &usize| {
        let filled: Vec<usize> = grid.filled(*row).collect();
        let is_name = |column: &usize| look(grid.text(*row, *column)) == Look::Words;
        filled.len() > 1
            && filled.iter().all(is_name)
            && filled.iter().any(|column| look(grid.text(row + 1, *column)) == Look::Amount)
            && !repeats(grid, *row, names)
    };
    let below = grid.below_gaps.iter().filter(|row| rows.contains(row) && **row > rows.start);
    let row = below.take(SAMPLE_ROWS).copied().find(begins)?;
    grid.filled(row).map(|column| excerpt(grid.text(row, column))).next()
}

/// Words that notes below a table begin with.
const NOTES: [&str; 14] = [
    "källa",
    "source",
    "not",
    "note",
    "notes",
    "anm",
    "anmärkning",
    "fotnot",
    "kommentar",
    "*",
    "senast",
    "uppdaterad",
    "last",
    "©",
];

/// Finds where notes below the table begin: rows with one cell, after an empty row or with a
/// word that says so.
fn last_row(grid: &Grid, begin: usize) -> usize {
    let sample = (begin..grid.rows.min(begin + SAMPLE_ROWS)).map(|row| grid.filled(row).count());
    let mut usual: Vec<usize> = sample.collect();
    usual.sort_unstable();
    if usual.get(usual.len() / 2).is_none_or(|usual| *usual < 2) {
        return grid.rows;
    }
    let mut end = grid.rows;
    for row in (begin + 1..grid.rows).rev().take(FOOT_ROWS) {
        if grid.filled(row).count() != 1 {
            break;
        }
        let text = line(grid, row).to_lowercase();
        let word = text.split([' ', ':', '.']).next().unwrap_or_default();
        if has_gap(grid, row) || NOTES.contains(&word) || text.starts_with('*') {
            end = row;
        }
    }
    end
}

fn repeats(grid: &Grid, row: usize, names: usize) -> bool {
    // One column may well have one value.
    grid.drafts.len() > 1 && grid.drafts.iter().all(|draft| draft.code(row) == draft.code(names))
}

/// Returns the rows of the table, and how many repeat the names of its columns.
fn rows_without_repetitions(
    grid: &Grid,
    rows: core::ops::Range<usize>,
    names: Option<usize>,
) -> (Vec<usize>, usize) {
    let Some(names) = names else { return (rows.collect(), 0) };
    let all = rows.len();
    let kept: Vec<usize> = rows.filter(|row| !repeats(grid, *row, names)).collect();
    let repeated = all - kept.len();
    (kept, repeated)
}

/// Returns the word that says that the last row is a sum of the others.
fn total(grid: &Grid, last: Option<usize>) -> Option<String> {
    const WORDS: [&str; 7] =
        ["summa", "totalt", "total", "sum", "samtliga", "totalsumma", "grand total"];
    let last = last.filter(|last| *last > 1)?;
    let text = grid.filled(last).map(|column| grid.text(last, column).trim()).next()?;
    WORDS.contains(&text.trim_end_matches(':').to_lowercase().as_str()).then(|| excerpt(text))
}
