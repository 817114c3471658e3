//! Limits a sheet to the range of cells that its dialect states.
//!
//! Invariants: cells keep their row numbers and columns. In a later edition, the range ends above
//! the same row as before, or the table is a misfit.

use core::ops::Range;

use super::SheetContext;
use super::footer::{is_total, looks_like_data};
use super::sample::{Look, Profile, Sheet};
use super::shape::Shape;
use crate::limits::LAYOUT_SAMPLE_ROWS;
use crate::model::grid::{Grid, GridBudget};
use crate::text::cell_range::CellRange;
use crate::text::sentence::{excerpt, is_blank};

/// The most lines that are kept above a range, and below it.
const LINES_MAX: usize = 6;

/// The columns of a range, in all rows of a grid.
struct Strip<'a> {
    grid: &'a Grid,
    columns: Range<usize>,
}

impl Strip<'_> {
    fn filled_cells(&self, row: usize) -> impl Iterator<Item = &str> {
        self.columns
            .clone()
            .map(move |column| self.grid.text(row, column))
            .filter(|text| !is_blank(text))
    }

    fn non_blank_rows(&self, rows: Range<usize>) -> impl DoubleEndedIterator<Item = usize> {
        rows.filter(|row| self.filled_cells(*row).next().is_some())
    }

    /// Returns the label of a row, without the figures that change between editions.
    fn label(&self, row: usize) -> String {
        let first = self.filled_cells(row).next().unwrap_or_default();
        let letters: String = first.matches(char::is_alphabetic).collect();
        excerpt(if letters.is_empty() { first } else { &letters })
    }

    /// Finds the end of the rows above the one with a label, if no other block has come between.
    fn end_above(&self, label: &str, stated: Range<usize>) -> Option<usize> {
        let has_label = |row: &usize| self.label(*row) == label;
        let mut labelled = self.non_blank_rows(stated.start + 1..self.grid.rows).filter(has_label);
        let end = match (labelled.next(), labelled.next()) {
            (Some(only), None) => only,
            // A label that recurs counts only directly below the stated rows.
            _ => self.non_blank_rows(stated.end..self.grid.rows).next().filter(has_label)?,
        };
        let added_rows =
            self.non_blank_rows(stated.end - 1..end).map(|row| self.grid.row_number(row));
        let has_no_gap = added_rows.is_sorted_by(|number, next| number + 1 == *next);
        has_no_gap.then_some(end)
    }

    /// Returns the lines above a row, without those that belong to a table further up.
    fn titles_above(&self, start: usize) -> Vec<(usize, String)> {
        let sheet = Sheet::new(self.grid, 0);
        let mut lines = Vec::new();
        let mut extra_cells = 0;
        for row in sheet.rows(start.saturating_sub(LINES_MAX)..start).iter().rev() {
            let mut cells: Vec<&str> = self.filled_cells(row.index).collect();
            if cells.is_empty() || self.columns.len() == 1 {
                cells = row.filled().map(|(_, cell)| cell.text).collect();
            }
            // One line may have a table's number beside its title.
            extra_cells += cells.len().saturating_sub(1);
            if extra_cells > 1 || row.has(Look::Number) {
                break;
            }
            lines.insert(0, (row.index, excerpt(&cells.join(" "))));
        }
        let begins_block = |row: &usize| *row == 0 || sheet.gaps().binary_search(row).is_ok();
        lines.into_iter().skip_while(|(row, _)| !begins_block(row)).collect()
    }

    /// Returns the lines from a row on, unless another table is among them.
    fn notes_from(&self, end: usize) -> Vec<String> {
        let rows = self.non_blank_rows(end..self.grid.rows).take(LINES_MAX);
        let lines = rows.map(|row| {
            if self.filled_cells(row).count() == 1 {
                self.filled_cells(row).next().map(excerpt)
            } else {
                None
            }
        });
        lines.collect::<Option<_>>().unwrap_or_default()
    }

    /// Finds the data that continues beside or below some rows.
    fn continuations(&self, rows: &Range<usize>) -> impl Iterator<Item = Shape> {
        let sampled = rows.start..rows.end.min(rows.start + LAYOUT_SAMPLE_ROWS);
        let column =
            self.continues_beside(&sampled).then_some(Shape::ColumnOutside(self.columns.end));
        let row = self
            .continues_below(sampled, rows.end)
            .then(|| Shape::RowOutside(self.grid.row_number(rows.end)));
        column.into_iter().chain(row)
    }

    /// Returns whether the next column mostly has numbers. Labels there begin another table.
    fn continues_beside(&self, sampled: &Range<usize>) -> bool {
        let mut sheet = Sheet::new(self.grid, 0);
        sheet.columns = vec![self.columns.end];
        let numbers =
            sheet.rows(sampled.clone()).iter().filter(|row| row.has(Look::Number)).count();
        numbers * 2 > sampled.len()
    }

    fn continues_below(&self, sampled: Range<usize>, next_row: usize) -> bool {
        let mut sheet = Sheet::new(self.grid, 0);
        sheet.columns.retain(|column| self.columns.contains(column));
        let next = sheet.row(next_row);
        let adjoins = next.count > 0 && !next.is_below_gap;
        adjoins && !is_total(&next) && looks_like_data(&next, &Profile::new(&sheet.rows(sampled)))
    }

    fn copy(&self, titles: &[(usize, String)], rows: Range<usize>) -> Grid {
        let grid = self.grid;
        // The copy is no larger than the grid, which had room in the file's budget.
        let mut copy = Grid::new(GridBudget::of(usize::MAX));
        for (row, line) in titles {
            copy.skip_to(grid.row_number(*row) - 1);
            copy.add([(self.columns.start, line.as_str())].into_iter());
        }
        for row in rows {
            copy.skip_to(grid.row_number(row) - 1);
            copy.add(self.columns.clone().map(|column| (column, grid.text(row, column))));
        }
        for (copied, draft) in copy.drafts.iter_mut().zip(&grid.drafts) {
            copied.has_numbers_as_text = draft.has_numbers_as_text;
        }
        copy.is_cut |= grid.is_cut;
        copy
    }
}

/// Returns the cells in the stated range, below their title. `around` is changed to describe them.
pub(super) fn apply(grid: Grid, around: &mut SheetContext, doubts: &mut Vec<Shape>) -> Grid {
    let Some(stated) = around.dialect.range.take() else { return grid };
    let cropped = CellRange::parse(&stated).and_then(|range| crop(&grid, range, around, doubts));
    cropped.unwrap_or_else(|| {
        doubts.push(Shape::RangeMisfit);
        grid
    })
}

fn crop(
    grid: &Grid,
    mut range: CellRange,
    around: &mut SheetContext,
    doubts: &mut Vec<Shape>,
) -> Option<Grid> {
    let label_below = around.dialect.label_below_range.take();
    let columns = *range.columns.start()..grid.drafts.len().min(range.columns.end() + 1);
    let strip = Strip { grid, columns };
    let stated_start = grid.row_from(range.first_row)?;
    let start = strip.non_blank_rows(stated_start..grid.rows).next()?;
    let mut end = range.last_row.and_then(|last| grid.row_from(last + 1)).unwrap_or(grid.rows);
    // A later edition may have more or fewer rows above the same label.
    if start < end
        && let Some(label_below) = label_below
    {
        match strip.end_above(&label_below, start..end) {
            Some(moved_end) => end = moved_end,
            None => doubts.push(Shape::RangeMisfit),
        }
    }
    let last = strip.non_blank_rows(start..end).next_back()?;
    let rows = start..last + 1;
    doubts.extend(strip.continuations(&rows));

    let row_below = strip.non_blank_rows(end..grid.rows).next();
    // With nothing below it, the range includes the rows that a later edition adds.
    range.last_row = row_below.map(|_| grid.row_number(last));
    around.dialect.range = Some(range.to_string());
    around.dialect.label_below_range = row_below.map(|row| strip.label(row));

    let titles = strip.titles_above(start);
    let has_last_column = strip.columns.end == grid.drafts.len();
    // The lengths of rows say nothing about a range that leaves out their ends.
    around.lengths = if has_last_column {
        let copied_rows =
            titles.iter().map(|(row, _)| *row).chain(strip.non_blank_rows(rows.clone()));
        copied_rows.filter_map(|row| around.lengths.get(row).copied()).collect()
    } else {
        Vec::new()
    };
    around.above = titles.iter().map(|(_, line)| line.clone()).collect();
    around.below = strip.notes_from(end);
    Some(strip.copy(&titles, rows))
}
