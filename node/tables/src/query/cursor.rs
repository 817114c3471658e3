//! The result of a request, whose rows are read in batches.
//!
//! Invariant: everything that can make a request invalid is checked before the first batch.

use core::ops::Range;
use std::io;

use super::Batch;
use super::relevance::Use;
use super::sort::{Order, SortColumn, WINDOW};
use crate::limits::{BATCH_BYTES, BATCH_CELLS, CELL_BYTES_MAX};
use crate::model::table::Table;
use crate::query::group::{self, Grouped};
use crate::query::tally::masked;
use crate::query::{Query, Request, RowSet};
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::format::Damaged;
use crate::store::scan::Scan;
use crate::store::{QueryError, TableFile, Unanswerable};
use crate::text::warning::{Warning, WarningCode};

/// The rows that a request selects.
#[derive(Debug, Clone)]
pub struct Cursor {
    source: Source,
    selection: Selection,
    fields: Vec<Field>,
    warnings: Vec<Warning>,
    /// How many of the warnings are about the table rather than the result.
    table_warnings: usize,
    notes: Vec<Warning>,
    totals: Vec<(Field, String)>,
    matching_rows: usize,
    left_out: usize,
}

#[derive(Debug, Clone)]
enum Source {
    Stored(TableFile),
    Grouped(Box<Table>),
}

/// The rows of a source that are still to be returned.
#[derive(Debug, Clone)]
pub(crate) struct Selection {
    rows: Bits,
    columns: Vec<usize>,
    order: Option<Order>,
    total: usize,
    /// How many rows come before the next one, and before the end of the page.
    position: usize,
    end: usize,
    /// The next rows, as far as they have been found.
    found: Vec<u32>,
    /// The least key, or without an order the least row, that has not been found yet.
    least: Option<u128>,
    /// How many rows the next batch tries to take.
    batch_rows: usize,
}

impl Source {
    fn scan(&self) -> Scan<'_> {
        match self {
            Self::Stored(file) => file.scan(),
            Self::Grouped(table) => Scan::in_memory(table),
        }
    }
}

impl TableFile {
    /// Parses the parameters of a URL: those of [`Query::parse`](crate::Query::parse), and
    /// `column__groupby`, `column__count`, `column__sum`, `column__avg`, `column__min` and
    /// `column__max`. Other parameters without a value are ignored, as forms submit them.
    pub fn request<'a>(
        &self,
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Request, Unanswerable> {
        Request::parse(self.outline(), parameters)
    }

    /// Filters and groups the rows. The cursor then reads those of the result.
    pub fn run(&self, request: &Request) -> Result<Cursor, QueryError> {
        let scan = self.scan();
        let rows = scan.selected(request);
        let cursor = rows.and_then(|rows| Cursor::select(self, &scan, request, rows));
        scan.finish(cursor)
    }
}

impl Cursor {
    pub(super) fn select(
        file: &TableFile,
        scan: &Scan<'_>,
        request: &Request,
        rows: Bits,
    ) -> Result<Self, Unanswerable> {
        let (row_query, group_query) = request.split_filters(file.outline());
        let matching_rows = rows.count();
        let left_out = scan.count_left_out(&row_query)?;

        let mut warnings = Vec::from_iter(scan.filter_warnings(&row_query, matching_rows)?);
        let mut warnings_about_table = Use::of_request(scan, request, &rows).warnings(scan);

        let mut totals = Vec::new();
        let (source, mut selection, fields);
        if request.is_grouped() {
            let (grouped, total_groups) = match group::run(scan, request, &rows) {
                Ok(grouped) => (grouped, 0),
                // If the groups do not fit in memory together, those of one page still may.
                Err(refusal) => {
                    let select =
                        |groups: &Table| Selection::through_page(groups, request, &group_query);
                    group::partitions::group(scan, request, &rows, select)?.ok_or(refusal)?
                }
            };
            let Grouped { table, fields: group_fields, cautions, totals: grand_totals } = grouped;

            if cautions.iter().any(|warning| warning.is(WarningCode::IncludesTotals)) {
                warnings_about_table.retain(|warning| !warning.is(WarningCode::TotalRow));
            }
            warnings.extend(cautions);
            totals = grand_totals;

            let groups = Scan::in_memory(&table);
            selection = Selection::of_request(&groups, request, groups.matching(&group_query)?)?;
            selection.total = selection.total.max(total_groups);
            warnings.extend(groups.filter_warnings(&group_query, selection.total)?);
            source = Source::Grouped(Box::new(table));
            fields = selection.fields(&group_fields);
        } else {
            selection = Selection::of_request(scan, request, rows)?;
            source = Source::Stored(file.clone());
            fields = selection.fields(file.fields());
        }
        totals.retain(|(total, _)| fields.iter().any(|field: &Field| field.key() == total.key()));

        let table_warnings =
            warnings_about_table.iter().filter(|warning| !warning.is_note()).count();
        let (notes, warnings) =
            warnings_about_table.into_iter().chain(warnings).partition(Warning::is_note);
        Ok(Self {
            source,
            selection,
            fields,
            warnings,
            table_warnings,
            notes,
            totals,
            matching_rows,
            left_out,
        })
    }

    pub(crate) fn of_rows(file: &TableFile, selection: Selection) -> Self {
        let warnings = file.outline().warnings.clone();
        Self {
            source: Source::Stored(file.clone()),
            fields: selection.fields(file.fields()),
            table_warnings: warnings.len(),
            warnings,
            notes: Vec::new(),
            totals: Vec::new(),
            matching_rows: selection.total,
            left_out: 0,
            selection,
        }
    }

    /// Returns the number of matching rows, or of groups, on all pages.
    pub const fn total(&self) -> usize {
        self.selection.total
    }

    /// Returns how many rows the batches still have.
    pub const fn remaining(&self) -> usize {
        self.selection.end - self.selection.position
    }

    /// Returns how many rows to skip for the next page, if there is one.
    pub const fn next_after(&self) -> Option<usize> {
        if self.selection.end < self.selection.total { Some(self.selection.end) } else { None }
    }

    /// Returns how many rows of the table passed the filters, before any grouping.
    pub const fn matching_rows(&self) -> usize {
        self.matching_rows
    }

    /// Returns the same count as [`Page::left_out`](crate::Page::left_out).
    pub const fn left_out(&self) -> usize {
        self.left_out
    }

    /// Returns the table that the rows are from, unless they are groups.
    pub(crate) const fn table(&self) -> Option<&TableFile> {
        if let Source::Stored(file) = &self.source { Some(file) } else { None }
    }

    /// Returns the columns of the result.
    pub fn fields(&self) -> &[Field] {
        &self.fields
    }

    /// Returns the warnings about the cells that the request used, then those about the query and the
    /// aggregates.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// Returns the table's own warnings that concern the cells which the request used.
    pub fn table_warnings(&self) -> &[Warning] {
        self.warnings.get(..self.table_warnings).unwrap_or_default()
    }

    /// Returns the warnings about the query and the aggregates.
    pub fn result_warnings(&self) -> &[Warning] {
        self.warnings.get(self.table_warnings..).unwrap_or_default()
    }

    /// Returns the doubts that seldom make a figure wrong. A result states them in its basis.
    pub fn notes(&self) -> &[Warning] {
        &self.notes
    }

    /// Keeps the warnings that meet a condition.
    #[doc(hidden)]
    pub fn retain_warnings(&mut self, is_kept: impl Fn(&Warning) -> bool) {
        self.table_warnings =
            self.table_warnings().iter().filter(|warning| is_kept(warning)).count();
        self.warnings.retain(is_kept);
    }

    /// Returns the matching rows on all pages, unless the result is groups.
    #[doc(hidden)]
    pub fn listed_rows(&self) -> Option<RowSet> {
        self.table().map(|_| RowSet(self.selection.rows.clone()))
    }

    /// Returns whether it lists rows, and one of them has a masked cell in a returned column, or in one
    /// that its `request` sorts by.
    #[doc(hidden)]
    pub fn has_masked_cells(&self, request: &Request) -> Result<bool, QueryError> {
        let Some(file) = self.table() else { return Ok(false) };
        let scan = file.scan();
        let Selection { rows, columns, .. } = &self.selection;
        let returned = columns.iter().filter_map(|index| scan.column(*index));
        let sorted = request.sort_columns().filter_map(|(name, _)| scan.named(name).ok());
        let has_any = returned.chain(sorted).any(|cells| !masked(cells, rows).is_empty());
        scan.finish(Ok(has_any))
    }

    /// Returns the sums, ratios and counts of a grouped result for all matching rows together, each
    /// with its cell. A sum is absent if its groups must not be added.
    pub fn totals(&self) -> &[(Field, String)] {
        &self.totals
    }

    /// Reads the next rows: at least one, and otherwise at most [`BATCH_BYTES`] of text.
    pub fn next_batch(&mut self) -> Result<Option<Batch>, QueryError> {
        let mut row_count = self.remaining().min(self.selection.batch_rows);
        if row_count == 0 {
            return Ok(None);
        }

        let scan = self.source.scan();
        let selection = &mut self.selection;
        let batch = loop {
            let bytes_max = if row_count > 1 { BATCH_BYTES } else { CELL_BYTES_MAX };
            match selection.take(&scan, row_count, bytes_max) {
                Ok(batch) => break Some(batch),
                Err(fitting_rows) if row_count > 1 => row_count = fitting_rows.max(1),
                Err(_) => {
                    scan.fail(io::ErrorKind::FileTooLarge);
                    break None;
                }
            }
        };

        // A batch that had to shrink grows back by an eighth at a time.
        selection.batch_rows =
            (row_count + row_count / 8 + 1).min(batch_rows(selection.columns.len()));
        scan.finish(Ok(batch))
    }

    /// Reads all remaining rows, of which there may be none. Returns `None` if their text takes
    /// more than `bytes_max`, or if there are more cells than one for each 16 of those bytes.
    pub fn into_batch(mut self, bytes_max: usize) -> Result<Option<Batch>, QueryError> {
        let count = self.remaining();
        let cells = count.saturating_mul(self.fields.len().max(2));
        let cells_max = (bytes_max / 16).max(BATCH_CELLS);
        if cells > cells_max {
            return Ok(None);
        }
        let scan = self.source.scan();
        let batch = self.selection.take(&scan, count, bytes_max).ok();
        scan.finish(Ok(batch))
    }
}

/// Returns the most rows of a batch with this many columns.
fn batch_rows(columns: usize) -> usize {
    (BATCH_CELLS / columns.max(8)).max(1)
}

impl Selection {
    fn of_request(scan: &Scan<'_>, request: &Request, rows: Bits) -> Result<Self, Unanswerable> {
        let query = &request.query;
        let columns = scan.table.select_columns(&query.columns)?;

        let sort =
            request.sort_columns().map(|(name, descends)| SortColumn::new(name, *descends, false));
        let order = match sort.collect::<Vec<_>>().as_slice() {
            [] => None,
            sort @ [_] => Some(Order::new(scan, &rows, sort, false)?),
            // `1,5` and `1,50` are tied, so that the next column orders their rows.
            sort => Some(Order::new(scan, &rows, sort, false)?.by_value(scan)),
        };
        Ok(Self::new(rows, columns, order, query.after..query.after.saturating_add(query.limit)))
    }

    /// Returns the rows that pass `filters` up to the end of a query's page, and how many pass in all.
    fn through_page(
        table: &Table,
        request: &Request,
        filters: &Query,
    ) -> Result<(Vec<u32>, usize), Unanswerable> {
        let scan = Scan::in_memory(table);
        let mut selection = Self::of_request(&scan, request, scan.matching(filters)?)?;
        selection.position = 0;
        while selection.found.len() < selection.end {
            selection.find_more(&scan, selection.end - selection.found.len());
        }
        Ok((selection.found, selection.total))
    }

    /// Selects some columns of the rows at the positions in `page`.
    pub(crate) fn new(
        rows: Bits,
        columns: Vec<usize>,
        order: Option<Order>,
        page: Range<usize>,
    ) -> Self {
        let total = rows.count();
        let position = page.start.min(total);
        let end = page.end.clamp(position, total);
        let found = Vec::new();
        let least = None;
        let batch_rows = batch_rows(columns.len());
        Self { rows, columns, order, total, position, end, found, least, batch_rows }
    }

    fn fields(&self, all: &[Field]) -> Vec<Field> {
        self.columns.iter().filter_map(|index| all.get(*index)).cloned().collect()
    }

    /// Reads the next `count` rows, or returns how many of them fit `bytes_max`.
    fn take(&mut self, scan: &Scan<'_>, count: usize, bytes_max: usize) -> Result<Batch, usize> {
        while self.found.len() < count {
            let found_before = self.found.len();
            self.find_more(scan, count - found_before);
            if self.found.len() == found_before {
                // The storage has changed or failed since the rows were counted.
                scan.fail(Damaged::Content);
                self.found.resize(count, 0);
            }
        }

        let rows = self.found.get(..count).unwrap_or_default();
        let batch = Batch::read(scan, &self.columns, rows, bytes_max)?;
        self.found.drain(..count);
        self.position += count;
        Ok(batch)
    }

    fn find_more(&mut self, scan: &Scan<'_>, wanted: usize) {
        let Some(order) = &self.order else {
            // Without an order, `least` is a row number. With one, it is a sort key.
            let first_row =
                self.least.map_or_else(|| self.rows.nth(self.position), |row| row.try_into().ok());
            self.found.extend(self.rows.iter_from(first_row.unwrap_or(u32::MAX)).take(wanted));
            self.least = self.found.last().map(|row| u128::from(*row) + 1);
            return;
        };

        let window_rows = (self.end - self.position - self.found.len()).min(WINDOW);
        let (least, rows_to_skip) = match self.least {
            Some(least) => (least, 0),
            None if self.position == 0 || self.end <= WINDOW => (0, self.position),
            None => (order.nth(scan, &self.rows, self.position), 0),
        };

        let keys = order.window(scan, &self.rows, least, rows_to_skip + window_rows);
        self.least = Some(keys.last().map_or(u128::MAX, |key| key.saturating_add(1)));
        self.found.extend(keys.iter().skip(rows_to_skip).map(|key| order.row(*key)));
    }
}
