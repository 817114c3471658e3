//! Selects the warnings of a table that concern the cells which a result used.
//!
//! Invariant: a warning that rows may be lost or misread concerns every result.

use std::collections::BTreeSet;

use super::Request;
use super::tally::is_count;
use crate::model::aggregate::Aggregate;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::store::{QueryError, TableFile};
use crate::text::sentence::is_blank;
use crate::text::warning::{Warning, WarningCode};

/// The warnings that name a column, but concern whole rows.
const ABOUT_ROWS: [WarningCode; 2] = [WarningCode::DuplicateKey, WarningCode::SchemaMisfit];

/// The warnings about columns that are read as text, because their cells have no common reading.
const READ_AS_TEXT: [WarningCode; 5] = [
    WarningCode::AmbiguousDate,
    WarningCode::AmbiguousNumber,
    WarningCode::CurrencyInCells,
    WarningCode::MixedDates,
    WarningCode::MixedNumbers,
];

/// The warnings that concern a list of rows, but no figure. A figure counts its own masked rows.
const ABOUT_LISTS: [WarningCode; 3] =
    [WarningCode::CoordinateOrder, WarningCode::CoordinateSystem, WarningCode::Redacted];

/// The cells that a result used. Columns are given by their positions.
pub(super) struct Use<'r> {
    rows: &'r Bits,
    columns: BTreeSet<usize>,
    /// The columns whose odd cells the result counts by itself.
    counted: BTreeSet<usize>,
    /// The columns whose odd cells a comparison has passed over.
    compared: BTreeSet<usize>,
    is_list: bool,
}

fn column_indices<'n>(scan: &Scan<'_>, names: impl Iterator<Item = &'n str>) -> BTreeSet<usize> {
    names.filter_map(|name| scan.table.column_index(name)).collect()
}

/// Returns the columns that a request tests, groups by, aggregates or sorts by.
fn columns_named_by(request: &Request) -> impl Iterator<Item = &str> {
    let filtered = request.query.filters.iter().map(|filter| &*filter.column);
    let tested = request.within.iter().flat_map(|(columns, _)| columns).map(String::as_str);
    let grouped = request.groups.iter().map(|group| &*group.column);
    let aggregated = request.aggregates.iter().flat_map(Aggregate::columns);
    let sorted = request.sort_columns().map(|(name, _)| name.as_str());
    filtered.chain(tested).chain(grouped).chain(aggregated).chain(sorted)
}

impl<'r> Use<'r> {
    pub(super) fn of_request(scan: &Scan<'_>, request: &Request, rows: &'r Bits) -> Self {
        let query = &request.query;
        let is_list = !request.is_grouped();
        let mut columns = column_indices(scan, columns_named_by(request));
        if is_list {
            // The request is refused later if it names an unknown column.
            columns.extend(scan.table.select_columns(&query.columns).unwrap_or_default());
        }

        let order_filters = query.filters.iter().filter(|filter| filter.comparison.is_order());
        let compared = column_indices(scan, order_filters.map(|filter| &*filter.column));

        // Every aggregate but a count reports the odd cells that it leaves out.
        let calculations = request.aggregates.iter().filter(|aggregate| !is_count(aggregate));
        let counted = column_indices(scan, calculations.flat_map(Aggregate::columns));
        Self { rows, columns, counted, compared, is_list }
    }

    /// Returns the table's warnings about these cells.
    pub(super) fn warnings(&self, scan: &Scan<'_>) -> Vec<Warning> {
        scan.table
            .warnings
            .iter()
            .filter(|warning| self.is_concerned_by(scan, warning))
            .cloned()
            .collect()
    }

    fn is_concerned_by(&self, scan: &Scan<'_>, warning: &Warning) -> bool {
        let Some(cells) = warning.column.as_ref().and_then(|name| scan.named(name).ok()) else {
            return self.is_concerned_by_general(scan, warning);
        };

        if warning.is_any_of(&ABOUT_ROWS) {
            true
        } else if !self.columns.contains(&cells.index) {
            false
        } else if warning.is(WarningCode::OddCells) {
            self.has_uncounted_odd_cells(cells)
        } else {
            true
        }
    }

    /// Like [`Self::is_concerned_by`], for a warning that names no column.
    fn is_concerned_by_general(&self, scan: &Scan<'_>, warning: &Warning) -> bool {
        // One warning stands for all columns after the first few with the same fault.
        let has_own_warning = |cells: &Cells<'_>| {
            let mut same_fault =
                scan.table.warnings.iter().filter(|other| other.code == warning.code);
            same_fault.any(|other| other.column.as_deref() == Some(cells.column.key()))
        };
        let used_columns = self.columns.iter().filter_map(|index| scan.column(*index));
        let mut covered_columns = used_columns.filter(|cells| !has_own_warning(cells));

        if warning.is(WarningCode::OddCells) {
            covered_columns.any(|cells| self.has_uncounted_odd_cells(cells))
        } else if warning.is_any_of(&READ_AS_TEXT) {
            covered_columns.any(|cells| cells.column.notation.doubt.is_some())
        } else if warning.is(WarningCode::UnnamedColumns) {
            covered_columns.any(|cells| is_blank(cells.column.name()))
        } else if warning.is(WarningCode::TotalRow) {
            let last_row = u32::try_from(scan.rows.saturating_sub(1));
            last_row.is_ok_and(|row| self.rows.contains(row)) && self.rows.count() > 1
        } else {
            self.is_list || !warning.is_any_of(&ABOUT_LISTS)
        }
    }

    fn has_uncounted_odd_cells(&self, cells: Cells<'_>) -> bool {
        if cells.column.odd == 0 || self.counted.contains(&cells.index) {
            return false;
        }
        // A comparison has dropped the odd rows, so they are not among the selected ones.
        if self.is_list && self.compared.contains(&cells.index) {
            return true;
        }
        !super::filter::with_odd_cell(cells, self.rows.clone()).is_empty()
    }
}

#[doc(hidden)]
impl TableFile {
    /// Returns the table's warnings that concern some columns of all rows. `is_list` tells whether
    /// the result shows the rows themselves. A figure counts the odd cells that it leaves out.
    pub fn warnings_about<'n>(
        &self,
        columns: impl Iterator<Item = &'n str>,
        is_list: bool,
    ) -> Result<Vec<Warning>, QueryError> {
        let scan = self.scan();
        let rows = Bits::all(scan.rows);
        let columns = column_indices(&scan, columns);
        let counted = if is_list { BTreeSet::new() } else { columns.clone() };
        let used = Use { rows: &rows, columns, counted, compared: BTreeSet::new(), is_list };
        let warnings = used.warnings(&scan);
        scan.finish(Ok(warnings))
    }
}
