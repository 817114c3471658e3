//! Checks the rows of a table against its layout.
//!
//! Invariant: these checks apply whether the layout was inferred or stated, because a dialect is
//! carried over to later files that nobody has looked at.

use super::doubt::Doubt;
use super::footer::{is_marked, is_total, looks_like_data, may_be_note};
use super::sample::{Look, Profile, Row, Sheet};
use super::{Layout, SheetContext};
use crate::limits::{FOOT_ROWS, LAYOUT_SAMPLE_ROWS};
use crate::model::grid::Marks;

/// Splits the rows of data into real ones and those that repeat a header row.
pub(super) fn data_rows(sheet: &Sheet<'_>, layout: &Layout) -> (Vec<usize>, Vec<usize>) {
    let grid = sheet.grid;
    // The header of a single column may well be one of its values.
    let headers = layout.header.iter().map(|row| (*row, grid.filled(*row).collect::<Vec<_>>()));
    let headers: Vec<_> = headers.filter(|(_, filled)| filled.len() > 1).collect();
    let is_repeated = |row: &usize| {
        headers.iter().any(|(header, filled)| {
            let drafts = filled.iter().chain(&sheet.columns);
            let mut drafts = drafts.filter_map(|column| grid.drafts.get(*column));
            drafts.all(|draft| draft.code(*row) == draft.code(*header))
        })
    };
    let mut rows = Vec::with_capacity(layout.data.len());
    let mut repeated = Vec::new();
    for row in layout.data.clone() {
        if is_repeated(&row) { &mut repeated } else { &mut rows }.push(row);
    }
    (rows, repeated)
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
    let is_lost = |index: &usize| {
        let row = sheet.row(*index);
        looks_like_data(&row, &profile) && !is_total(&row) && !is_dashes(&row)
    };
    let titles = if layout.header.is_empty() { sheet.start..layout.top() } else { 0..0 };
    let above = titles.chain(layout.skipped()).rev().take(LAYOUT_SAMPLE_ROWS).find(is_lost);
    let units = layout.units.filter(|row| sheet.row(*row).has(Look::Number) && is_lost(row));
    let below = (layout.data.end..sheet.grid.rows).take(FOOT_ROWS).find(is_lost);

    // If a note has gone, the stated number of notes takes the last row, which may have empty cells.
    let continues_table = |index: &usize| {
        let row = sheet.row(*index);
        let is_apart = row.is_below_gap || may_be_note(&row, &profile);
        row.count * 2 > profile.count && !(is_apart || is_total(&row) || is_dashes(&row))
    };
    let below = below.or_else(|| (layout.data.end..sheet.grid.rows).next().filter(continues_table));
    let mut doubts: Vec<Doubt> =
        above.or(units).into_iter().chain(below).map(Doubt::Skipped).collect();

    let other = other_table(sheet, layout, repeated).or_else(|| {
        sample
            .iter()
            .find(|row| {
                names_amounts(row, &profile)
                    && repeated.binary_search(&row.index).is_err()
                    && row.index > layout.data.start + 2
            })
            .map(|row| row.index)
    });
    doubts.extend(other.map(Doubt::OtherTable));
    if other.is_none() && !around.lengths.is_empty() {
        doubts.extend(uneven_row(sheet, layout, around));
    }

    let last = layout.data.end - 1;
    let last_block = sheet.gaps().iter().rfind(|row| (layout.data.start + 1..=last).contains(row));
    let is_new_note = |row: &&usize| last - **row < FOOT_ROWS && is_marked(&sheet.row(**row));
    if around.dialect.footer_rows.is_some() && !around.dialect.keeps_places {
        doubts.extend(last_block.filter(is_new_note).copied().map(Doubt::DataMayBeNotes));
    }

    // A series may be called "Summa …" in all its rows.
    if layout.data.len() > 1
        && is_total(&sheet.row(last))
        && sheet.row(last).label() != sheet.row(last - 1).label()
    {
        doubts.push(Doubt::Total(last));
    }
    doubts
}

/// Returns whether a row has several different names, and no number, in the columns of numbers.
fn names_amounts(row: &Row<'_>, profile: &Profile) -> bool {
    let names = row.contrasts(profile).map(|column| row.cell(column).text);
    let names: Vec<_> = names
        .filter(|text| text.len() > 3 && !text.contains(|mark: char| mark.is_ascii_digit()))
        .collect();
    names.len() > 2
        && names.len() * 2 > profile.amounts().count()
        && !row.has(Look::Number)
        && names.iter().any(|name| Some(name) != names.first())
}

/// Returns whether a row has nothing but markers for missing values.
fn is_dashes(row: &Row<'_>) -> bool {
    row.filled().all(|(_, cell)| cell.look == Look::Missing)
}

/// Finds the header of a second table among the rows of data.
fn other_table(sheet: &Sheet<'_>, layout: &Layout, repeated: &[usize]) -> Option<usize> {
    /// How many rows after a blank row are examined: titles, a header and some data.
    const ROWS: usize = 6;
    let width = sheet.row(layout.header.last().copied().unwrap_or(layout.data.start)).extent();
    let rows = layout.data.start + 1..layout.data.end;
    let gaps = || sheet.gaps().iter().filter(|row| rows.contains(row));
    // In a table of many sections, narrower rows after a blank one are headings.
    let has_sections = gaps().nth(2).is_some();

    let begins = |gap: &usize| {
        let rows = sheet.rows(*gap..layout.data.end.min(gap + ROWS));
        let titles = rows.iter().position(|row| row.count > 1)?;
        let (row, below) = rows.get(titles..)?.split_first()?;
        if repeated.binary_search(&row.index).is_ok() {
            // The same columns under a new title hold something else.
            return (titles > 0).then_some(row.index);
        }

        let profile = Profile::new(below);
        let is_reshaped = (row.extent() > width || (row.extent() < width && !has_sections))
            && row.count == row.extent()
            && below.len() > 1
            && below.iter().all(|other| other.extent() == row.extent());
        let has_names = row.contrasts(&profile).count() > 0 || is_reshaped;
        (has_names && row.has_only_names(&profile)).then_some(row.index)
    };
    gaps().take(LAYOUT_SAMPLE_ROWS).find_map(begins)
}

/// Finds a row of delimited text that has more cells than the header, a row that is cut off or split,
/// or a majority of rows that the delimiter does not split.
fn uneven_row(sheet: &Sheet<'_>, layout: &Layout, around: &SheetContext) -> Option<Doubt> {
    let length = |row: usize| around.lengths.get(row).map_or(0, |cells| usize::from(*cells));
    let grid = sheet.grid;
    let data = layout.data.clone();
    let is_comma = around.marks == Marks::PointLikely;

    // A lone name above `1,5` and `2,5` is taken for a title.
    let title = layout.top().checked_sub(1).filter(|row| {
        let is_inferred = around.dialect.header_rows.is_none() && layout.header.is_empty();
        is_comma
            && is_inferred
            && *row >= sheet.start
            && length(*row) == 1
            && length(data.start) == 2
    });
    let names = layout.header.iter().copied().chain(title).map(length).max();
    let expected = names.unwrap_or_else(|| length(data.start));

    let has_extra =
        |row: usize| (expected..length(row)).any(|at| !grid.text(row, at).trim().is_empty());
    // One delimiter too many at the end of every row does no harm.
    let is_regular = data.clone().all(|row| length(row) == length(data.start));
    let longer = data
        .clone()
        .find(|row| has_extra(*row))
        .or_else(|| data.clone().find(|row| !is_regular && length(*row) > expected));
    if let Some(row) = longer {
        let is_split = (1..length(row)).any(|column| {
            let whole = grid.text(row, column - 1);
            let decimals = grid.text(row, column);
            whole.parse::<i64>().is_ok() && decimals.parse::<u64>().is_ok()
        });
        return Some(if is_comma && is_split {
            Doubt::SplitNumbers(row)
        } else {
            Doubt::Long(row)
        });
    }

    let unsplit = || data.clone().filter(|row| expected > 1 && length(*row) == 1);
    if unsplit().count() * 2 > data.len() {
        return unsplit().next().map(Doubt::Short);
    }

    // Many short rows are headings, and not pieces of rows.
    let broken = || super::broken_rows::find(layout, &around.lengths);
    if let Some(row) = broken().next()
        && broken().count() * 20 <= data.len()
    {
        return Some(Doubt::Short(row));
    }

    let last = data.end - 1;
    let are_others_full = (data.start..last).all(|row| length(row) >= expected);
    (data.len() > 2 && are_others_full && length(last) < expected).then_some(Doubt::Short(last))
}
