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

fn positions<'n>(scan: &Scan<'_>, names: impl Iterator<Item = &'n str>) -> BTreeSet<usize> {
    names.filter_map(|name| scan.table.column_index(name)).collect()
}

impl<'r> Use<'r> {
    pub(super) fn of_request(scan: &Scan<'_>, request: &Request, rows: &'r Bits) -> Self {
        let query = &request.query;
        let is_list = !request.is_grouped();
        let tested = request.within.iter().flat_map(|(columns, _)| columns).map(String::as_str);
        let filtered = query.filters.iter().map(|filter| &*filter.column).chain(tested);
        let grouped = request.groups.iter().map(|group| &*group.column);
        let aggregated = request.aggregates.iter().flat_map(Aggregate::columns);
        let sorted = request.sort_columns().map(|(name, _)| name.as_str());
        let mut columns = positions(scan, filtered.chain(grouped).chain(aggregated).chain(sorted));
        if is_list {
            // The request is refused later if it names an unknown column.
            columns.extend(scan.table.select_columns(&query.columns).unwrap_or_default());
        }

        let computed = request.aggregates.iter().filter(|aggregate| !is_count(aggregate));
        let ordered = query.filters.iter().filter(|filter| filter.comparison.is_order());
        let compared = positions(scan, ordered.map(|filter| &*filter.column));
        let counted = positions(scan, computed.flat_map(Aggregate::columns));
        Self { rows, columns, counted, compared, is_list }
    }

    /// Returns the table's warnings about these cells.
    pub(super) fn warnings(&self, scan: &Scan<'_>) -> Vec<Warning> {
        scan.table.warnings.iter().filter(|warning| self.meets(scan, warning)).cloned().collect()
    }

    fn meets(&self, scan: &Scan<'_>, warning: &Warning) -> bool {
        if let Some(cells) = warning.column.as_ref().and_then(|name| scan.named(name).ok()) {
            if warning.is_any_of(&ABOUT_ROWS) {
                return true;
            }
            let is_used = self.columns.contains(&cells.index);
            return is_used && (!warning.is(WarningCode::OddCells) || self.meets_odd_cells(cells));
        }

        // One warning stands for all columns after the first few with the same fault.
        let has_own_warning = |cells: &Cells<'_>| {
            let mut same = scan.table.warnings.iter().filter(|other| other.code == warning.code);
            same.any(|other| other.column.as_deref() == Some(cells.column.key()))
        };
        let mut others = self
            .columns
            .iter()
            .filter_map(|index| scan.column(*index))
            .filter(|cells| !has_own_warning(cells));

        if warning.is(WarningCode::OddCells) {
            others.any(|cells| self.meets_odd_cells(cells))
        } else if warning.is_any_of(&READ_AS_TEXT) {
            others.any(|cells| cells.column.notation.doubt.is_some())
        } else if warning.is(WarningCode::UnnamedColumns) {
            others.any(|cells| is_blank(cells.column.name()))
        } else if warning.is(WarningCode::TotalRow) {
            u32::try_from(scan.rows.saturating_sub(1)).is_ok_and(|last| self.rows.contains(last))
                && self.rows.count() > 1
        } else {
            self.is_list || !warning.is_any_of(&ABOUT_LISTS)
        }
    }

    fn meets_odd_cells(&self, cells: Cells<'_>) -> bool {
        if cells.column.odd == 0 || self.counted.contains(&cells.index) {
            return false;
        }
        if self.is_list && self.compared.contains(&cells.index) {
            return true;
        }

        let mut odd = Bits::none(cells.len() as usize);
        odd.insert_range(cells.column.odd_codes());
        let mut rows = self.rows.clone();
        cells.keep_rows(&mut rows, &odd);
        !rows.is_empty()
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
        let columns = positions(&scan, columns);
        let counted = if is_list { BTreeSet::new() } else { columns.clone() };
        let used = Use { rows: &rows, columns, counted, compared: BTreeSet::new(), is_list };
        let warnings = used.warnings(&scan);
        scan.finish(Ok(warnings))
    }
}
