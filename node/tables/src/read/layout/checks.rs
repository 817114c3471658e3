//! Checks the rows of a table against its layout.
//!
//! Invariant: these checks apply whether the layout was inferred or stated, because a dialect is
//! carried over to later files that nobody has looked at.

use super::doubt::Doubt;
use super::footer::{is_marked_as_note, is_total, looks_like_data, may_be_note};
use super::sample::{Look, Profile, Row, Sheet};
use super::{Layout, SheetContext};
use crate::limits::{FOOT_ROWS, LAYOUT_SAMPLE_ROWS};
use crate::model::grid::{DataRows, Grid, Marks};

/// Returns the rows of data, without those that repeat a header row.
pub(super) fn data_rows(sheet: &Sheet<'_>, layout: &Layout) -> DataRows {
    let grid = sheet.grid;
    // The header of a single column may well be one of its values.
    let headers = layout.header.iter().map(|row| (*row, grid.filled(*row).collect::<Vec<_>>()));
    let headers: Vec<_> = headers.filter(|(_, filled)| filled.len() > 1).collect();
    let repeats_header = |row: usize| {
        headers.iter().any(|(header, filled)| {
            let columns = filled.iter().chain(&sheet.columns);
            let mut drafts = columns.filter_map(|column| grid.drafts.get(*column));
            drafts.all(|draft| draft.code(row) == draft.code(*header))
        })
    };
    DataRows {
        range: layout.data.clone(),
        skipped: layout.data.clone().filter(|row| repeats_header(*row)).collect(),
    }
}

pub(super) fn doubts(
    sheet: &Sheet<'_>,
    layout: &Layout,
    around: &SheetContext,
    repeated: &[usize],
) -> Vec<Doubt> {
    if layout.data.is_empty() {
        return Vec::new();
    }
    let sample = sheet.sample(layout.data.clone());
    let profile = Profile::new(&sample);

    let mut doubts = Vec::new();
    doubts.extend(lost_row_above(sheet, layout, &profile).map(Doubt::Skipped));
    doubts.extend(lost_row_below(sheet, layout, &profile).map(Doubt::Skipped));

    let second_header = header_below_gap(sheet, layout, repeated)
        .or_else(|| header_among_data(&sample, &profile, layout, repeated));
    doubts.extend(second_header.map(Doubt::OtherTable));
    let is_delimited_text = !around.lengths.is_empty();
    if second_header.is_none() && is_delimited_text {
        doubts.extend(uneven_row(sheet, layout, around));
    }

    if around.dialect.footer_rows.is_some() && !around.dialect.keeps_places {
        doubts.extend(note_at_end_of_data(sheet, layout).map(Doubt::DataMayBeNotes));
    }
    doubts.extend(final_total(sheet, layout).map(Doubt::Total));
    doubts
}

/// Returns whether a row outside the table seems to belong in it.
fn is_lost_data(row: &Row<'_>, profile: &Profile) -> bool {
    looks_like_data(row, profile) && !is_total(row) && !is_all_missing(row)
}

/// Finds a row of data that was taken for a title or for the units, or was skipped.
fn lost_row_above(sheet: &Sheet<'_>, layout: &Layout, profile: &Profile) -> Option<usize> {
    let is_lost = |index: &usize| is_lost_data(&sheet.row(*index), profile);
    let titles = if layout.header.is_empty() { sheet.start..layout.top() } else { 0..0 };
    let mut nearest_first = titles.chain(layout.skipped()).rev().take(LAYOUT_SAMPLE_ROWS);
    let lost_units = layout.units.filter(|row| sheet.row(*row).has(Look::Number) && is_lost(row));
    nearest_first.find(is_lost).or(lost_units)
}

/// Finds a row of data that was taken for a note.
fn lost_row_below(sheet: &Sheet<'_>, layout: &Layout, profile: &Profile) -> Option<usize> {
    let mut notes = layout.data.end..sheet.grid.rows;
    let is_lost = |index: &usize| is_lost_data(&sheet.row(*index), profile);
    if let Some(lost) = notes.clone().take(FOOT_ROWS).find(is_lost) {
        return Some(lost);
    }

    // If a note has gone, the stated number of notes takes the last row, which may have empty
    // cells.
    let first_note = sheet.row(notes.next()?);
    let is_mostly_full = first_note.count * 2 > profile.usual_count;
    let is_apart = first_note.is_below_gap || may_be_note(&first_note, profile);
    let is_data = !is_total(&first_note) && !is_all_missing(&first_note);
    (is_mostly_full && !is_apart && is_data).then_some(first_note.index)
}

/// Finds the header of a second table that no blank row sets apart.
fn header_among_data(
    sample: &[Row<'_>],
    profile: &Profile,
    layout: &Layout,
    repeated: &[usize],
) -> Option<usize> {
    let is_other_header = |row: &&Row<'_>| {
        let repeats_own_header = repeated.binary_search(&row.index).is_ok();
        let is_near_top = row.index <= layout.data.start + 2;
        names_amounts(row, profile) && !repeats_own_header && !is_near_top
    };
    sample.iter().find(is_other_header).map(|row| row.index)
}

/// Finds a note that begins the last block of the data, which must not be empty.
fn note_at_end_of_data(sheet: &Sheet<'_>, layout: &Layout) -> Option<usize> {
    let last = layout.data.end - 1;
    let block_start =
        *sheet.gaps().iter().rfind(|row| (layout.data.start + 1..=last).contains(row))?;
    let is_note = last - block_start < FOOT_ROWS && is_marked_as_note(&sheet.row(block_start));
    is_note.then_some(block_start)
}

/// Returns the last row of the data if it is the sum of the others.
fn final_total(sheet: &Sheet<'_>, layout: &Layout) -> Option<usize> {
    if layout.data.len() < 2 {
        return None;
    }
    let last = sheet.row(layout.data.end - 1);
    // A series may be called "Summa …" in all its rows.
    let has_own_label = || last.label() != sheet.row(last.index - 1).label();
    (is_total(&last) && has_own_label()).then_some(last.index)
}

/// Returns whether a row has several different names, and no number, in the columns of numbers.
fn names_amounts(row: &Row<'_>, profile: &Profile) -> bool {
    let is_name =
        |text: &&str| text.len() > 3 && !text.contains(|mark: char| mark.is_ascii_digit());
    let texts = row.named_amount_columns(profile).map(|column| row.cell(column).text);
    let names: Vec<_> = texts.filter(is_name).collect();
    let names_most_columns = names.len() > 2 && names.len() * 2 > profile.amount_columns().count();
    let names_differ = names.iter().any(|name| Some(name) != names.first());
    names_most_columns && names_differ && !row.has(Look::Number)
}

/// Returns whether a row has nothing but markers for missing values.
fn is_all_missing(row: &Row<'_>) -> bool {
    row.filled().all(|(_, cell)| cell.look == Look::Missing)
}

/// Finds the header of a second table among the rows of data.
fn header_below_gap(sheet: &Sheet<'_>, layout: &Layout, repeated: &[usize]) -> Option<usize> {
    /// How many rows after a blank row are examined: titles, a header and some data.
    const ROWS: usize = 6;
    let width = sheet.row(layout.header.last().copied().unwrap_or(layout.data.start)).extent();
    let later_rows = layout.data.start + 1..layout.data.end;
    let gaps = || sheet.gaps().iter().filter(|row| later_rows.contains(row));
    // In a table of many sections, narrower rows after a blank one are headings.
    let has_sections = gaps().nth(2).is_some();

    let header_after = |gap: &usize| {
        let rows = sheet.rows(*gap..layout.data.end.min(gap + ROWS));
        let title_count = rows.iter().position(|row| row.count > 1)?;
        let (row, below) = rows.get(title_count..)?.split_first()?;
        let repeats_own_header = repeated.binary_search(&row.index).is_ok();
        if repeats_own_header {
            // The same columns under a new title hold something else.
            return (title_count > 0).then_some(row.index);
        }

        let profile = Profile::new(below);
        let has_other_width = row.extent() > width || (row.extent() < width && !has_sections);
        let is_reshaped = has_other_width && heads_rectangle(row, below);
        let has_names = row.named_amount_columns(&profile).count() > 0 || is_reshaped;
        (has_names && row.has_only_names(&profile)).then_some(row.index)
    };
    gaps().take(LAYOUT_SAMPLE_ROWS).find_map(header_after)
}

/// Returns whether a row has no holes, and is as wide as each of several rows below it.
fn heads_rectangle(row: &Row<'_>, below: &[Row<'_>]) -> bool {
    row.count == row.extent()
        && below.len() > 1
        && below.iter().all(|other| other.extent() == row.extent())
}

/// Finds a row of delimited text that has more cells than the header, a row that is cut off or split,
/// or a majority of rows that the delimiter does not split.
fn uneven_row(sheet: &Sheet<'_>, layout: &Layout, around: &SheetContext) -> Option<Doubt> {
    let expected = expected_length(sheet, layout, around);
    let Some(row) = long_row(sheet.grid, layout, around, expected) else {
        return short_row(layout, around, expected).map(Doubt::Short);
    };
    let has_split_number = (1..row_length(around, row)).any(|column| {
        let whole_part = sheet.grid.text(row, column - 1);
        let decimals = sheet.grid.text(row, column);
        whole_part.parse::<i64>().is_ok() && decimals.parse::<u64>().is_ok()
    });
    if is_comma_separated(around) && has_split_number {
        Some(Doubt::SplitNumbers(row))
    } else {
        Some(Doubt::Long(row))
    }
}

/// Counts the cells of a row of delimited text, including empty ones.
fn row_length(around: &SheetContext, row: usize) -> usize {
    around.lengths.get(row).map_or(0, |cells| usize::from(*cells))
}

fn is_comma_separated(around: &SheetContext) -> bool {
    around.marks == Marks::PointLikely
}

/// Returns the length of the header, or else of the first row of data.
fn expected_length(sheet: &Sheet<'_>, layout: &Layout, around: &SheetContext) -> usize {
    let length = |row: usize| row_length(around, row);
    let found_no_header = around.dialect.header_rows.is_none() && layout.header.is_empty();
    let may_have_split_numbers = is_comma_separated(around) && length(layout.data.start) == 2;

    // A lone name above `1,5` and `2,5` has been taken for a title.
    let is_lone_name = |row: &usize| *row >= sheet.start && length(*row) == 1;
    let row_above = layout.top().checked_sub(1);
    let lone_name =
        row_above.filter(|row| found_no_header && may_have_split_numbers && is_lone_name(row));

    let header_length = layout.header.iter().copied().chain(lone_name).map(length).max();
    header_length.unwrap_or_else(|| length(layout.data.start))
}

fn long_row(grid: &Grid, layout: &Layout, around: &SheetContext, expected: usize) -> Option<usize> {
    let length = |row: usize| row_length(around, row);
    let data = || layout.data.clone();
    let has_extra_text = |row: &usize| {
        (expected..length(*row)).any(|column| !grid.text(*row, column).trim().is_empty())
    };
    // One delimiter too many at the end of every row does no harm.
    let is_regular = data().all(|row| length(row) == length(layout.data.start));
    let has_extra_delimiter = |row: &usize| !is_regular && length(*row) > expected;
    data().find(has_extra_text).or_else(|| data().find(has_extra_delimiter))
}

fn short_row(layout: &Layout, around: &SheetContext, expected: usize) -> Option<usize> {
    let length = |row: usize| row_length(around, row);
    let data = &layout.data;
    let unsplit = || data.clone().filter(|row| expected > 1 && length(*row) == 1);
    if unsplit().count() * 2 > data.len() {
        return unsplit().next();
    }

    // Many short rows are headings, and not pieces of rows.
    let broken = || super::broken_rows::find(layout, &around.lengths);
    if let Some(row) = broken().next()
        && broken().count() * 20 <= data.len()
    {
        return Some(row);
    }

    let last = data.end - 1;
    let are_others_full = (data.start..last).all(|row| length(row) >= expected);
    let is_cut_off = data.len() > 2 && are_others_full && length(last) < expected;
    is_cut_off.then_some(last)
}
