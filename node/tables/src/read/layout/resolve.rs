//! Combines the rows that a dialect states with inference for the others.
//!
//! Invariant: a stated row is used as stated, or there is a `schema-misfit` warning.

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
    // The other rows of a dialect whose header is missing cannot be trusted either.
    let inferred = Dialect::default();
    let dialect =
        if dialect.header_rows.is_some() && stated.is_none() { &inferred } else { dialect };

    let is_inferred = stated.is_none();
    let mut guesses = Vec::new();
    let mut layout = match stated {
        Some(header) => {
            let first = header.last().map_or(sheet.start, |last| last + 1);
            Layout { header, units: None, data: first..grid.rows }
        }
        None => header::infer(sheet, &mut guesses),
    };

    // A stated row overrides an inferred header, but must come after a stated one.
    let mut least = if is_inferred { 0 } else { layout.header.last().map_or(0, |last| last + 1) };
    if let Some(number) = dialect.unit_row {
        if let Some(row) = exact_row(grid, number).filter(|row| *row >= least) {
            layout.header.retain(|header| *header < row);
            layout.units = Some(row);
            layout.data.start = row + 1;
            least = row + 1;
            guesses.retain(|guess| !matches!(guess, Doubt::Units(_)));
        } else {
            doubts.push(Doubt::UnitsMisfit(number));
        }
    }

    if let Some(number) = dialect.first_row {
        if let Some(row) = grid.row_from(number).filter(|row| number > 0 && *row >= least) {
            layout.header.retain(|header| *header < row);
            layout.units = layout.units.filter(|units| *units < row);
            layout.data.start = row;
            guesses.retain(|guess| guess.row().is_some_and(|guessed| guessed < row));
        } else {
            doubts.push(Doubt::FirstRowMisfit(number));
        }
    }

    if is_inferred && layout.header.is_empty() {
        guesses = vec![Doubt::NoHeader(layout.data.start)];
    }
    doubts.append(&mut guesses);

    layout.data.end = match dialect.footer_rows {
        // The end of the file was not read.
        _ if grid.is_cut => grid.rows,
        Some(count @ 1..) if let Some(label) = &dialect.footer_label => {
            footer::find(sheet, layout.data.clone(), label, count).unwrap_or_else(|| {
                doubts.push(Doubt::FooterGone);
                footer::infer(sheet, layout.data.clone(), doubts)
            })
        }
        Some(count) if count == 0 || count < layout.data.len() => grid.rows - count,
        stated => {
            doubts.extend(stated.map(Doubt::FooterMisfit));
            footer::infer(sheet, layout.data.clone(), doubts)
        }
    };
    layout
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
