//! Combines the rows that a dialect states with inference for the others.
//!
//! Invariant: a stated row is used as stated, or there is a `schema-misfit` warning.

use core::ops::Range;

use super::doubt::Doubt;
use super::sample::Sheet;
use super::{Layout, footer, header};
use crate::limits::HEADER_ROWS_MAX;
use crate::model::grid::Grid;
use crate::schema::Dialect;

pub(super) fn layout(sheet: &Sheet<'_>, dialect: &Dialect, doubts: &mut Vec<Doubt>) -> Layout {
    let grid = sheet.grid;
    let stated = stated_header(grid, dialect).unwrap_or_else(|misfit| {
        doubts.push(misfit);
        None
    });
    let is_inferred = stated.is_none();
    // The other rows of a dialect whose header is missing cannot be trusted either.
    let is_header_missing = dialect.header_rows.is_some() && is_inferred;
    let dialect = if is_header_missing { &Dialect::default() } else { dialect };

    let mut guesses = Vec::new();
    let mut layout = match stated {
        Some(header) => {
            let first = header.last().map_or(sheet.start, |last| last + 1);
            Layout { header, units: None, data: first..grid.rows }
        }
        None => header::infer(sheet, &mut guesses),
    };

    // A stated row overrides an inferred header, but must come after a stated one.
    let mut first_free_row =
        if is_inferred { 0 } else { layout.header.last().map_or(0, |last| last + 1) };
    if let Some(number) = dialect.unit_row {
        if let Some(row) = exact_row(grid, number).filter(|row| *row >= first_free_row) {
            put_units_at(&mut layout, row);
            first_free_row = row + 1;
            guesses.retain(|guess| !matches!(guess, Doubt::Units(_)));
        } else {
            doubts.push(Doubt::UnitsMisfit(number));
        }
    }

    if let Some(number) = dialect.first_row {
        if let Some(row) = grid.row_from(number).filter(|row| number > 0 && *row >= first_free_row)
        {
            start_data_at(&mut layout, row);
            guesses.retain(|guess| guess.row().is_some_and(|guessed| guessed < row));
        } else {
            doubts.push(Doubt::FirstRowMisfit(number));
        }
    }

    if is_inferred && layout.header.is_empty() {
        guesses = vec![Doubt::NoHeader(layout.data.start)];
    }
    doubts.append(&mut guesses);
    layout.data.end = end_of_data(sheet, dialect, layout.data.clone(), doubts);
    layout
}

fn put_units_at(layout: &mut Layout, row: usize) {
    layout.header.retain(|header| *header < row);
    layout.units = Some(row);
    layout.data.start = row + 1;
}

fn start_data_at(layout: &mut Layout, row: usize) {
    layout.header.retain(|header| *header < row);
    layout.units = layout.units.filter(|units| *units < row);
    layout.data.start = row;
}

/// Returns where the notes begin among the rows below the header.
fn end_of_data(
    sheet: &Sheet<'_>,
    dialect: &Dialect,
    rows: Range<usize>,
    doubts: &mut Vec<Doubt>,
) -> usize {
    if sheet.grid.is_cut {
        // The end of the file was not read.
        return sheet.grid.rows;
    }
    match (dialect.footer_rows, &dialect.footer_label) {
        (Some(count @ 1..), Some(label)) => match footer::find(sheet, rows.clone(), label, count) {
            Some(end) => return end,
            None => doubts.push(Doubt::FooterGone),
        },
        (Some(count), _) if count == 0 || count < rows.len() => return sheet.grid.rows - count,
        (Some(count), _) => doubts.push(Doubt::FooterMisfit(count)),
        (None, _) => {}
    }
    footer::infer(sheet, rows, doubts)
}

/// Returns the row with a number, unless it is blank or beyond the file.
fn exact_row(grid: &Grid, number: usize) -> Option<usize> {
    grid.row_from(number).filter(|row| grid.row_number(*row) == number)
}

/// Returns the header rows that a dialect states, in order.
fn stated_header(grid: &Grid, dialect: &Dialect) -> Result<Option<Vec<usize>>, Doubt> {
    let Some(numbers) = &dialect.header_rows else { return Ok(None) };
    if numbers.len() > HEADER_ROWS_MAX {
        return Err(Doubt::HeaderTooTall);
    }
    let row = |number: &usize| exact_row(grid, *number).ok_or(Doubt::HeaderMisfit(*number));
    let mut rows = numbers.iter().map(row).collect::<Result<Vec<usize>, Doubt>>()?;
    rows.sort_unstable();
    rows.dedup();
    Ok(Some(rows))
}
