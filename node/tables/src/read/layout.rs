//! Makes a table of a sheet: separates titles, header, units and notes from the data.
//!
//! Invariants: no row is lost. Rows outside the table become its title or notes, and the notes count
//! the repeated header rows that were skipped. The table depends only on the [`Layout`], which is
//! recorded as its dialect, so reading by that dialect gives the same table.

mod broken_rows;
mod checks;
mod crop;
mod doubt;
mod evidence;
mod footer;
mod header;
mod names;
mod rectangle;
mod resolve;
mod sample;
mod shape;
mod units;

use core::ops::Range;

use crate::limits::{BROKEN_ROWS_MAX, HEAD_PREVIEW_CELLS, HEAD_PREVIEW_CHARS, HEAD_PREVIEW_ROWS};
use crate::model::grid::{Grid, Marks};
use crate::model::leftovers::Leftovers;
use crate::model::table::{BrokenRows, HeadRow, Table};
use crate::schema::Dialect;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use sample::Sheet;
pub(crate) use shape::range_misfit;

/// The beginnings of the English notes that quote the text around a table.
pub(crate) const ABOVE: &str = "Above the table";
pub(crate) const BELOW: &str = "Below the table";

/// Returns the lines that the reader found in one place around a table.
pub(crate) fn lines_around<'t>(table: &'t Table, place: &str) -> Vec<&'t str> {
    table
        .remarks()
        .filter_map(|note| note.english.strip_prefix(place)?.strip_prefix(": "))
        .collect()
}

/// Information about a sheet besides its cells.
#[derive(Debug, Default)]
pub(crate) struct SheetContext {
    /// The name of the sheet.
    pub(crate) name: Option<String>,
    /// The decimal mark that the format implies.
    pub(crate) marks: Marks,
    /// The layout that a schema states.
    pub(crate) dialect: Dialect,
    /// The text of each of the grid's first rows that are comments.
    pub(crate) above: Vec<String>,
    /// The lines below a stated range.
    pub(crate) below: Vec<String>,
    /// For delimited text: how many cells each row has, including empty ones.
    pub(crate) lengths: Vec<u16>,
    /// For delimited text: the leftovers so far.
    pub(crate) leftovers: Leftovers,
}

/// Where the parts of a table are, as rows of its grid.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
struct Layout {
    header: Vec<usize>,
    units: Option<usize>,
    data: Range<usize>,
}

impl Layout {
    /// Returns the first row that belongs to the table.
    fn top(&self) -> usize {
        self.header.first().copied().or(self.units).unwrap_or(self.data.start)
    }

    /// Returns the rows between the top of the table and its data that are not used.
    fn skipped(&self) -> impl DoubleEndedIterator<Item = usize> {
        (self.top()..self.data.start)
            .filter(|row| !self.header.contains(row) && self.units != Some(*row))
    }

    fn dialect(&self, sheet: &Sheet<'_>) -> Dialect {
        let grid = sheet.grid;
        Dialect {
            header_rows: Some(self.header.iter().map(|row| grid.row_number(*row)).collect()),
            unit_row: self.units.map(|row| grid.row_number(row)),
            first_row: self.data.clone().next().map(|row| grid.row_number(row)),
            footer_rows: Some(grid.rows - self.data.end),
            footer_label: footer::label(sheet, self.data.clone()),
            ..Dialect::default()
        }
    }
}

/// Makes a table of a sheet. Returns `None` if the sheet is empty.
pub(crate) fn table(grid: Grid, mut context: SheetContext) -> Option<Table> {
    if grid.rows <= context.above.len() {
        return None;
    }

    let mut doubts = Vec::new();
    let mut shape_doubts = Vec::new();
    let mut head = first_rows(&grid);
    let grid = crop::apply(grid, &mut context, &mut shape_doubts);
    if context.dialect.range.is_some() {
        let last = head.last().map(|row| row.number);
        head.extend(first_rows(&grid).into_iter().filter(|row| Some(row.number) > last));
    }

    let sheet = Sheet::new(&grid, context.above.len());
    let layout = resolve::layout(&sheet, &context.dialect, &mut doubts);
    let rows = checks::data_rows(&sheet, &layout);
    let repeated_headers = &rows.skipped;

    doubts.extend(checks::doubts(&sheet, &layout, &context, repeated_headers));
    let has_other_table = doubts.iter().any(|doubt| matches!(doubt, doubt::Doubt::OtherTable(_)));
    if !context.dialect.keeps_places && !has_other_table {
        shape_doubts.extend(rectangle::doubt(&sheet, &layout, context.dialect.range.is_some()));
    }
    let mut warnings: Vec<_> = doubts.iter().map(|doubt| doubt.warning(&grid)).collect();
    warnings.extend(shape_doubts.iter().map(|shape| shape.warning(&grid)));

    let mut headings = names::headings(&grid, &layout);
    if context.dialect.keeps_places {
        // An empty column is kept only if it has a name.
        for (number, heading) in (1_usize..).zip(&mut headings) {
            heading.name = format!("column_{number}");
        }
    }

    add_leftover_cells(&mut context, &grid, &layout, repeated_headers);
    context.leftovers.is_layout_inferred = context.leftovers.is_layout_inferred
        && headings.iter().all(|heading| heading.corrected_name.is_none())
        && is_inferred(&layout, &sheet, &context.dialect);

    let (title, mut notes) = title_and_notes(&grid, &layout, context.name, &context.above);
    notes.extend(notes_below(&context.below));
    let dialect = Dialect {
        range: context.dialect.range,
        label_below_range: context.dialect.label_below_range,
        ..layout.dialect(&sheet)
    };

    let mut row_numbers = Vec::new();
    if context.dialect.keeps_places {
        row_numbers.extend(rows.runs().flatten().map(|row| grid.row_number(row)));
    }
    let broken = broken_rows::find(&layout, &context.lengths)
        .filter_map(|row| Some((rows.position(row)?, grid.row_number(row))));
    let broken = BrokenRows(broken.take(BROKEN_ROWS_MAX).collect());
    drop(context.lengths);

    let mut table = Table::new(grid, headings, &rows, context.marks);
    table.title = title;
    table.dialect = dialect;
    table.head = head;
    table.row_numbers = row_numbers;
    table.broken_rows = broken;
    table.leftovers = context.leftovers;

    notes.extend(notes_on_shape(&table, repeated_headers.len()));
    for note in notes {
        table.note(note);
    }
    for warning in warnings {
        table.warn(warning);
    }
    Some(table)
}

/// Returns whether a sheet gets the same layout without its dialect.
fn is_inferred(layout: &Layout, sheet: &Sheet<'_>, dialect: &Dialect) -> bool {
    let unstated = Dialect::default();
    *dialect == unstated || *layout == resolve::layout(sheet, &unstated, &mut Vec::new())
}

/// Adds the cells of the rows that are not data to the leftovers, if the grid has all cells as they
/// were written.
fn add_leftover_cells(
    context: &mut SheetContext,
    grid: &Grid,
    layout: &Layout,
    repeated: &[usize],
) {
    let lacks_cells = grid.is_cut || grid.is_narrowed || context.dialect.range.is_some();
    if lacks_cells || grid.drafts.iter().any(|draft| draft.has_normalised_cells) {
        context.leftovers.give_up();
    }

    let above = 0..layout.data.start;
    let below = layout.data.end..grid.rows;
    for row in above.chain(below).chain(repeated.iter().copied()) {
        if !context.leftovers.is_complete {
            return;
        }
        for draft in &grid.drafts {
            context.leftovers.add_cell(draft.text(row));
        }
    }
}

/// Returns the notes on a table's range, on a lone column and on repeated header rows.
fn notes_on_shape(table: &Table, repeated_headers: usize) -> Vec<Sentence> {
    let mut notes = Vec::new();
    if let Some(range) = &table.dialect.range {
        notes.push(sentence!(
            "Tabellen är cellerna {range}. Övriga celler finns bara i den nedladdade filen.",
            "The table is the cells {range}. Any other cells are only in the downloaded file."
        ));
    }
    if table.columns().len() == 1 {
        notes.push(say("Filen har bara en kolumn.", "The file has only one column."));
    }
    if repeated_headers > 0 {
        notes.push(sentence!(
            "Raden med kolumnernas namn upprepas {repeated_headers} gånger och räknas inte som data.",
            "The header row is repeated {repeated_headers} times and is not counted as data."
        ));
    }
    notes
}

/// Returns the notes that quote the lines below a table.
fn notes_below(lines: &[String]) -> Vec<Sentence> {
    let line = |index: usize| lines.get(index).cloned().unwrap_or_default();
    lines_as_notes(0..lines.len(), line, "Under tabellen står", BELOW)
}

/// Returns the title of a table, and notes with the other rows around it.
fn title_and_notes(
    grid: &Grid,
    layout: &Layout,
    name: Option<String>,
    comments: &[String],
) -> (Option<String>, Vec<Sentence>) {
    let mut title_rows = comments.len()..layout.top();
    let is_title = || {
        let sheet = Sheet::new(grid, 0);
        let first_row = sheet.row(comments.len());
        let next_row = comments.len() + 1;
        // Names above their values are facts about the table.
        let has_facts = first_row.count > 2
            && next_row < layout.top()
            && sheet.row(next_row).count == first_row.count;
        !has_facts && !header::is_form_row(&first_row)
    };
    let title = if name.is_none() && is_title() {
        title_rows.next().map(|row| row_excerpt(grid, row))
    } else {
        name
    };

    let text = |row: usize| comments.get(row).cloned().unwrap_or_else(|| row_excerpt(grid, row));
    let above = (0..comments.len().min(layout.top())).chain(title_rows).chain(layout.skipped());
    let above = above.filter(|row| comments.get(*row).is_none_or(|comment| !comment.is_empty()));
    let mut notes = lines_as_notes(above, text, "Ovanför tabellen står", ABOVE);
    notes.extend(lines_as_notes(layout.data.end..grid.rows, text, "Under tabellen står", BELOW));
    (title, notes)
}

/// Returns notes that quote the first of some rows and count the others.
fn lines_as_notes(
    mut rows: impl Iterator<Item = usize>,
    text: impl Fn(usize) -> String,
    swedish: &str,
    english: &str,
) -> Vec<Sentence> {
    const LINES: usize = 6;
    // Lines of stars or dashes only decorate.
    let lines = rows.by_ref().take(2 * LINES).map(text);
    let lines = lines.filter(|line| line.contains(char::is_alphanumeric)).take(LINES);
    let mut notes: Vec<Sentence> =
        lines.map(|line| sentence!("{swedish}: {line}", "{english}: {line}")).collect();
    if let more @ 1.. = rows.count() {
        notes.push(sentence!("{swedish} {more} rader till.", "{english}: {more} more lines."));
    }
    notes
}

/// Returns the beginning of a row as one line of text.
fn row_excerpt(grid: &Grid, row: usize) -> String {
    const CELLS_MAX: usize = 48;

    let cells = grid.filled(row).map(|column| excerpt(grid.text(row, column)));
    excerpt(&cells.take(CELLS_MAX).collect::<Vec<_>>().join(" "))
}

/// Returns the first rows, from which a person can choose the header.
fn first_rows(grid: &Grid) -> Vec<HeadRow> {
    let row = |row: usize| {
        let cell = |column| grid.text(row, column).chars().take(HEAD_PREVIEW_CHARS).collect();
        let mut cells: Vec<String> = (0..HEAD_PREVIEW_CELLS).map(cell).collect();
        cells.truncate(cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1));
        HeadRow { number: grid.row_number(row), cells }
    };
    (0..grid.rows.min(HEAD_PREVIEW_ROWS)).map(row).collect()
}
