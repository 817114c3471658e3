//! Runs the query of a table page, and keeps the rows or groups that the page lists.
//!
//! Invariant: its size does not depend on the table. Long cells are shortened as they are read.

use dela_core::basis::Basis;
use dela_core::tables::{Answer, TableError};
use dela_protocol::api::PublisherBasis;
use dela_tables::basis::DaySet;
use dela_tables::{Batch, Field, QueryError, Request, Table, Warning};

use super::COLUMNS_SHOWN;
use super::combined::{self, Origin};
use super::sheet::TableView;
use crate::components::visualisation::caption::Coverage;
use crate::components::visualisation::groups::{GroupChart, Groups};

/// Returns the number of rows on a page. Wide rows are fewer, so that the page stays below 100 kB,
/// and short enough to read as cards.
const fn rows_per_page(columns: usize) -> usize {
    match columns {
        0..=8 => 50,
        9..=16 => 25,
        17..=24 => 15,
        _ => 10,
    }
}

/// Limits a request to the columns and rows of one page, and returns the number of those rows.
fn fit_to_page(sheet: &TableView, request: &mut Request) -> usize {
    if request.query.columns.is_empty() && !request.is_grouped() {
        let shown = sheet.fields().take(COLUMNS_SHOWN);
        request.query.columns = shown.map(|field| field.key().to_owned()).collect();
    }
    request.query.columns.truncate(COLUMNS_SHOWN);
    request.query.limit = rows_per_page(match request.query.columns.len() {
        0 => request.groups.len() + request.aggregates.len(),
        chosen => chosen,
    });
    request.query.limit
}

/// The most characters of a cell that are kept. A link to a group's rows needs its whole value,
/// and fifty longer links would make the page too large.
pub(crate) const KEPT_CHARS_MAX: usize = 300;

/// The most bytes of groups that a chart is drawn from: 250,000 names with their sums.
pub(crate) const GROUPS_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A cell of a listed row.
pub(super) struct Cell {
    pub(super) text: String,
    pub(super) is_odd: bool,
    /// Whether `text` is the whole value.
    pub(super) is_whole: bool,
}

/// One page of a result.
pub(crate) struct Listing {
    pub(crate) request: Request,
    /// The columns that are shown.
    pub(crate) fields: Vec<Field>,
    pub(super) rows: Vec<Vec<Cell>>,
    /// The origin of each row, if they are rows of a combined table.
    pub(super) origins: Vec<Origin>,
    /// The number of rows or groups before this page.
    pub(super) after: usize,
    /// The most rows or groups on a page.
    pub(super) step: usize,
    /// The number of rows or groups in the result.
    pub(crate) total: usize,
    /// The number of the table's rows that pass the filters.
    pub(crate) matching_rows: usize,
    pub(crate) left_out: usize,
    /// The warnings about the aggregates, and about a combined table.
    pub(crate) warnings: Vec<Warning>,
    /// The table's own warnings about the cells that the result used.
    pub(super) table_warnings: Vec<Warning>,
    /// The doubts that belong to the basis.
    pub(super) notes: Vec<Warning>,
    /// The sums, ratios and counts of all groups together.
    pub(super) totals: Vec<(Field, String)>,
    pub(super) basis: Vec<PublisherBasis>,
    /// The days that the result covers.
    pub(crate) days: DaySet,
    /// The chart of all groups.
    pub(crate) chart: Option<GroupChart>,
}

impl Listing {
    /// Runs a sheet's query.
    pub(crate) fn new(sheet: &TableView) -> Result<Self, TableError> {
        Self::of(sheet, sheet.request()?)
    }

    /// Runs another request on a sheet's table.
    pub(super) fn of(sheet: &TableView, mut request: Request) -> Result<Self, TableError> {
        let table = &sheet.table;
        let page_size = fit_to_page(sheet, &mut request);
        // The chart needs all groups, and the page is then a part of them.
        let mut needs_all_groups = !request.groups.is_empty();
        let mut widened = request.clone();
        if needs_all_groups {
            widened.query.after = 0;
            widened.query.limit = usize::MAX;
        }
        // Only single rows of a combined table have an origin.
        let origin_source = if request.is_grouped() { None } else { sheet.combined() };
        let origin_columns = match origin_source {
            Some(_) => combined::add_origin(table, &mut widened.query.columns),
            None => 0,
        };
        let answer = |request| table.answer(request, &sheet.conditions);
        let Answer { mut cursor, basis, .. } = match answer(&widened) {
            // One page of groups may be within the limits, without a chart.
            Err(TableError::Query(QueryError::Refused(_))) if needs_all_groups => {
                needs_all_groups = false;
                answer(&request)?
            }
            result => result?,
        };
        let shown_columns = cursor.fields().len().saturating_sub(origin_columns).min(COLUMNS_SHOWN);
        let mut listing = Self {
            fields: cursor.fields().iter().take(shown_columns).cloned().collect(),
            rows: Vec::new(),
            origins: Vec::new(),
            after: request.query.after.min(cursor.total()),
            step: page_size,
            total: cursor.total(),
            matching_rows: cursor.matching_rows(),
            left_out: cursor.left_out(),
            warnings: cursor.result_warnings().to_vec(),
            table_warnings: cursor.table_warnings().to_vec(),
            notes: [&basis.notes, cursor.notes()].concat(),
            totals: cursor.totals().to_vec(),
            basis: basis.publishers.clone(),
            days: Coverage::of(&basis).into_days(),
            chart: None,
            request,
        };

        listing.add_basis_warnings(sheet, basis.warnings.clone());
        if needs_all_groups {
            if let Some(batch) = cursor.into_batch(GROUPS_BYTES_MAX)? {
                listing.add_all_groups(sheet, &batch, &basis)?;
                return Ok(listing);
            }
            cursor = table.answer(&listing.request, &sheet.conditions)?.cursor;
        }
        while let Some(batch) = cursor.next_batch()? {
            listing.add_rows(batch.table(), 0);
            if let Some(source) = origin_source {
                let rows = 0..batch.table().rows().min(page_size);
                listing.origins.extend(rows.map(|row| Origin::read(source, &batch, row)));
            }
        }
        Ok(listing)
    }

    fn add_basis_warnings(&mut self, sheet: &TableView, mut warnings: Vec<Warning>) {
        if sheet.combined().is_some() {
            warnings = combined::page_warnings(warnings, self.request.is_grouped());
        }
        self.warnings.extend(warnings);
    }

    /// Charts a batch with all groups, and lists those on the page.
    fn add_all_groups(
        &mut self,
        sheet: &TableView,
        batch: &Batch,
        basis: &Basis,
    ) -> Result<(), TableError> {
        let groups = Groups {
            request: &self.request,
            batch,
            fields: &self.fields,
            matching_rows: self.matching_rows,
            basis,
        };
        self.chart = GroupChart::new(sheet, &groups)?;
        self.add_rows(batch.table(), self.after);
        Ok(())
    }

    /// Returns all its warnings, in the order of the page.
    pub(crate) fn all_warnings(&self) -> Vec<Warning> {
        [&*self.table_warnings, &*self.warnings].concat()
    }

    /// Returns whether it has a warning with the same cause.
    pub(crate) fn warns_like(&self, warning: &Warning) -> bool {
        let mut own = self.table_warnings.iter().chain(&self.warnings);
        own.any(|own| own.code == warning.code && own.column == warning.column)
    }

    fn add_rows(&mut self, batch: &Table, skipped: usize) {
        for row in (skipped..batch.rows()).take(self.step) {
            let cells = self.fields.iter().zip(batch.row(row)).map(|(field, value)| {
                let text: String = value.chars().take(KEPT_CHARS_MAX).collect();
                let is_whole = text.len() == value.len();
                Cell { text, is_odd: field.column().is_odd(value), is_whole }
            });
            self.rows.push(cells.collect());
        }
    }

    /// Returns whether the order is descending, if the result is sorted by this column.
    pub(super) fn descends(&self, field: &Field) -> Option<bool> {
        let (column, descends) = self.request.query.sort.as_ref()?;
        (column == field.key()).then_some(*descends)
    }
}
