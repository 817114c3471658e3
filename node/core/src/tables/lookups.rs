//! The reads of a table that give no answer: values for a form, sets of rows, and the choice of a figure.
//!
//! Invariant: an interface shows the result of a lookup only beside an [`Answer`](super::Answer), which
//! has the warnings.

use core::ops::Range;

use dela_tables::diff::{self, Difference};
use dela_tables::exchange;
use dela_tables::schema::ChartSpec;
use dela_tables::specification::Definition;
use dela_tables::{
    Chart, Comparison, Field, Filter, Locator, Query, QueryError, Refusal, Request, Role, RowSet,
    Table, TableFile, Wish,
};

use super::OpenTable;

/// The largest stored table that is charted like any query, in some milliseconds.
const SMALL_BYTES_MAX: u64 = 2 * 1024 * 1024;

/// Returns whether a stored table is charted like any query, in some milliseconds.
pub fn is_small(file: &TableFile) -> bool {
    file.fits_in_memory() && file.loaded_bytes() <= SMALL_BYTES_MAX
}

/// Most of these read the disk.
impl OpenTable {
    /// Returns the first distinct values of a column, in its order.
    pub fn values(&self, column: &str, most: usize) -> Result<Vec<String>, QueryError> {
        self.file.values(column, most)
    }

    /// Returns the first cell that passes a filter on its column. A refused filter finds none.
    pub fn first_cell(&self, filter: Filter) -> Result<Option<String>, QueryError> {
        let columns = vec![filter.column.clone()];
        let query = Query { filters: vec![filter], columns, limit: 1, ..Query::default() };
        let batch = match self.file.run(&Request::from(query)) {
            Ok(mut cursor) => cursor.next_batch()?,
            Err(QueryError::Refused(_)) => None,
            Err(other) => return Err(other),
        };
        let Some(batch) = batch.filter(|batch| batch.table().rows() > 0) else { return Ok(None) };
        Ok(batch.table().row(0).next().map(str::to_owned))
    }

    /// Returns the rows that pass the filters and the search of a query.
    pub fn matching_rows(&self, query: &Query) -> Result<RowSet, QueryError> {
        self.file.matching_rows(query)
    }

    /// Returns the rows with these numbers, counted from zero.
    pub fn numbered_rows(&self, ranges: impl IntoIterator<Item = Range<u32>>) -> RowSet {
        self.file.numbered_rows(ranges)
    }

    /// Returns the rows whose cell is not of its column's type.
    pub fn odd_rows(&self, column: &str) -> Result<RowSet, QueryError> {
        self.file.odd_rows(column)
    }

    /// Returns the places of its rows, if it has coordinates.
    pub fn locator(&self) -> Result<Option<Locator<'_>>, QueryError> {
        Locator::of_file(&self.file)
    }

    /// Returns the column with each part's period, if the parts are snapshots.
    pub fn snapshot_column(&self) -> Option<&Field> {
        self.fields().iter().find(|field| field.names_snapshots())
    }

    /// Returns the periods of its snapshots, the latest last. Other tables have none.
    pub fn snapshot_periods(&self) -> Result<Vec<String>, QueryError> {
        let Some(field) = self.snapshot_column() else { return Ok(Vec::new()) };
        let mut periods = self.values(field.key(), field.distinct())?;
        periods.retain(|period| !period.is_empty());
        Ok(periods)
    }

    /// Loads a small table, for the preview on its dataset's page. Of snapshots, it loads the latest.
    pub fn preview(&self) -> Result<Table, QueryError> {
        let Some(field) = self.snapshot_column() else { return self.file.load() };
        let Some(latest) = self.snapshot_periods()?.pop() else { return self.file.load() };
        let column = field.key().to_owned();
        let filters = vec![Filter { column, comparison: Comparison::Exact, value: latest }];
        let request = Request::from(Query { filters, limit: usize::MAX, ..Query::default() });
        let batch = self.file.run(&request)?.into_batch(usize::MAX)?;
        Ok(batch.map_or_else(|| self.outline().clone(), |batch| batch.table().clone()))
    }

    /// Compares it with an earlier edition. Both are loaded into memory.
    pub fn changes_since(&self, earlier: &Self) -> Result<Difference, QueryError> {
        Ok(diff::compare(&earlier.file.load()?, &self.file.load()?))
    }

    /// Returns its schema as a Table Schema.
    pub fn table_schema(&self) -> Result<serde_json::Value, QueryError> {
        exchange::export_stored(&self.file)
    }

    /// Derives a specification from its columns.
    pub fn definition(&self) -> Result<Definition, Refusal> {
        Definition::of_table(&self.file)
    }

    /// Returns whether it is charted like any query, in some milliseconds.
    pub fn is_small(&self) -> bool {
        is_small(&self.file)
    }

    /// Returns whether it could be loaded whole.
    pub fn fits_in_memory(&self) -> bool {
        self.file.fits_in_memory()
    }

    /// Returns the columns whose numbers are quantities, and not years or codes.
    pub fn quantities(&self) -> Result<Vec<&str>, QueryError> {
        self.file.quantities()
    }

    /// Returns the columns that a chart can use, with their roles.
    pub fn chart_columns(&self) -> Vec<(String, Role)> {
        self.file.chart_columns()
    }

    /// Chooses a chart of some rows.
    pub fn chart(&self, rows: &RowSet, wish: &Wish<'_>) -> Result<Option<Chart>, QueryError> {
        self.file.chart(rows, wish)
    }

    /// Like [`Self::chart`], for rows that are sorted by the measure.
    pub fn sorted_chart(
        &self,
        rows: &RowSet,
        wish: &Wish<'_>,
        descends: bool,
    ) -> Result<Option<Chart>, QueryError> {
        self.file.sorted_chart(rows, wish, descends)
    }

    /// Like [`Self::chart`], with a bar for every area of a map.
    pub fn ranking(&self, rows: &RowSet, spec: &ChartSpec) -> Result<Option<Chart>, QueryError> {
        self.file.ranking(rows, spec)
    }

    /// Returns the charts of some rows that a reader is offered.
    pub fn chart_offers(&self, rows: &RowSet) -> Result<Vec<Chart>, QueryError> {
        self.file.chart_offers(rows)
    }

    /// Returns a chart of some rows for an embed that names none, if no chart is offered.
    pub fn any_chart(&self, rows: &RowSet) -> Result<Option<Chart>, QueryError> {
        self.file.any_chart(rows)
    }

    /// Returns the request whose answer a chart of the rows of `query` draws.
    pub fn request_of(&self, chart: &Chart, query: &Query) -> Request {
        chart.request(&self.file, query)
    }
}
