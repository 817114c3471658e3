//! A stored table as a source of the engine, with projection and filter pushdown.
//!
//! A condition on one column is evaluated by the engine, once for each distinct value. The rows are then
//! selected by their codes, and only those are read. Other conditions read only their own columns.

use core::any::Any;
use core::fmt;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};

use datafusion::arrow::array::{ArrayRef, RecordBatch, RecordBatchOptions};
use datafusion::arrow::buffer::BooleanBuffer;
use datafusion::arrow::datatypes::{Field, Schema, SchemaRef};
use datafusion::catalog::{Session, TableProvider};
use datafusion::common::cast::as_boolean_array;
use datafusion::common::stats::Precision;
use datafusion::common::tree_node::{TreeNode as _, TreeNodeRecursion};
use datafusion::common::{DFSchema, Result, Statistics};
use datafusion::datasource::source::{DataSource, DataSourceExec};
use datafusion::datasource::source_as_provider;
use datafusion::execution::{SendableRecordBatchStream, TaskContext};
use datafusion::logical_expr::expr_rewriter::{unnormalize_col, unnormalize_cols};
use datafusion::logical_expr::utils::conjunction;
use datafusion::logical_expr::{Expr, TableProviderFilterPushDown, TableScan, TableType};
use datafusion::physical_expr::projection::ProjectionExprs;
use datafusion::physical_expr::{EquivalenceProperties, PhysicalExpr};
use datafusion::physical_plan::stream::RecordBatchStreamAdapter;
use datafusion::physical_plan::{DisplayFormatType, ExecutionPlan, Partitioning};
use dela_tables::sql::{ColumnReader, rows_from};
use dela_tables::{RowSet, TableFile};

use crate::arrays::StoredColumn;
use crate::error::{external, not_a_query};
use crate::parse::Names;

/// The rows of a batch.
const BATCH: u32 = 8 * 1024;

#[derive(Debug)]
pub(crate) struct StoredTable {
    /// Its position among the tables of the query.
    pub(crate) index: usize,
    pub(crate) table: TableFile,
    columns: Vec<Arc<StoredColumn>>,
    schema: SchemaRef,
    /// The rows that pass each list of filters. The warnings need them before the scan does.
    selections: Mutex<HashMap<Vec<Expr>, Arc<RowSet>>>,
}

impl StoredTable {
    pub(crate) fn new(index: usize, table: &TableFile, names: &Names) -> Result<Self> {
        let column = |reader: ColumnReader| {
            StoredColumn::new(names.spelling(&reader.column.name), reader).map(Arc::new)
        };
        let columns =
            ColumnReader::all(table).into_iter().map(column).collect::<Result<Vec<_>>>()?;
        Ok(Self {
            index,
            table: table.clone(),
            schema: schema(&columns),
            columns,
            selections: Mutex::default(),
        })
    }

    pub(crate) fn of_scan(scan: &TableScan) -> Result<Arc<Self>> {
        let provider: Arc<dyn Any + Send + Sync> = source_as_provider(&scan.source)?;
        provider.downcast().map_err(|_| not_a_query())
    }

    pub(crate) fn column(&self, name: &str) -> Option<&Arc<StoredColumn>> {
        self.columns.get(self.schema.index_of(name).ok()?)
    }

    /// Returns the field that a column of the query is read from.
    pub(crate) fn field(&self, name: &str) -> Option<&dela_tables::Field> {
        self.table.fields().get(self.column(name)?.reader.column.index)
    }

    /// Returns the columns that a filter reads, in the order of the table.
    pub(crate) fn columns_of(&self, filter: &Expr) -> Vec<Arc<StoredColumn>> {
        let used = filter.column_refs();
        self.columns
            .iter()
            .filter(|column| used.iter().any(|reference| reference.name == column.name))
            .cloned()
            .collect()
    }

    /// Returns the rows that pass the filters that were pushed down.
    pub(crate) fn select(&self, state: &dyn Session, filters: &[Expr]) -> Result<Arc<RowSet>> {
        let filters = unnormalize_cols(filters.iter().cloned());
        let mut selections = self.selections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(rows) = selections.get(&filters) {
            return Ok(Arc::clone(rows));
        }

        // The filters that are tested on a column's distinct values are grouped by that column. The
        // others must read rows; their key is `None`, so they come last in reverse order.
        let mut by_columns = BTreeMap::<_, Vec<Expr>>::new();
        for filter in &filters {
            let columns = self.columns_of(filter);
            let tested_column = tested_by_value(&columns).map(|column| column.name.clone());
            by_columns.entry(tested_column).or_default().push(filter.clone());
        }
        let mut rows = self.table.numbered_rows(core::iter::once(0..u32::MAX));
        for filter in by_columns.into_values().rev().filter_map(conjunction) {
            rows = self.keep(state, &filter, rows)?;
        }
        Ok(Arc::clone(selections.entry(filters).or_insert(rows.into())))
    }

    /// Returns those of some rows that pass a filter.
    pub(crate) fn keep(
        &self,
        state: &dyn Session,
        filter: &Expr,
        mut rows: RowSet,
    ) -> Result<RowSet> {
        let columns = self.columns_of(filter);
        let predicate = Predicate::new(state, filter, &columns)?;
        // A cast may fail on a value that only other rows have. Testing the rows then decides.
        if let Some(column) = tested_by_value(&columns)
            && let Ok(codes) = predicate.codes(column)
        {
            column.reader.keep(&mut rows, &codes).map_err(external)?;
            return Ok(rows);
        }

        let mut kept = self.table.numbered_rows([]);
        let mut batch = rows_from(&rows, 0, BATCH as usize);
        while let Some(last) = batch.last() {
            let arrays = columns.iter().map(|column| column.read(&batch)).collect::<Result<_>>()?;
            predicate.passes(arrays)?.set_indices().for_each(|index| kept.insert(batch[index]));
            batch = rows_from(&rows, last + 1, BATCH as usize);
        }
        Ok(kept)
    }
}

/// Returns the only column of a filter, if it is best tested on its distinct values.
fn tested_by_value(columns: &[Arc<StoredColumn>]) -> Option<&StoredColumn> {
    let [column] = columns else { return None };
    let has_stored_amounts = column.data_type.is_numeric() && {
        let (_, _, is_in_row_order) = column.reader.dictionary_size();
        is_in_row_order
    };
    // Stored amounts are quicker to compare than distinct values are to parse.
    (!has_stored_amounts).then_some(column)
}

/// A filter that is ready to test arrays of its columns.
pub(crate) struct Predicate {
    schema: SchemaRef,
    filter: Arc<dyn PhysicalExpr>,
}

impl Predicate {
    pub(crate) fn new(
        state: &dyn Session,
        filter: &Expr,
        columns: &[Arc<StoredColumn>],
    ) -> Result<Self> {
        let schema = schema(columns);
        let filter = state.create_physical_expr(
            unnormalize_col(filter.clone()),
            &DFSchema::try_from(Arc::clone(&schema))?,
        )?;
        Ok(Self { schema, filter })
    }

    pub(crate) fn passes(&self, arrays: Vec<ArrayRef>) -> Result<BooleanBuffer> {
        let batch = RecordBatch::try_new(Arc::clone(&self.schema), arrays)?;
        let passes = self.filter.evaluate(&batch)?.into_array(batch.num_rows())?;
        let values = as_boolean_array(&passes)?.values();
        Ok(passes.nulls().map_or_else(|| values.clone(), |nulls| values & nulls.inner()))
    }

    /// Returns the codes of the values that pass.
    pub(crate) fn codes(&self, column: &StoredColumn) -> Result<Vec<u32>> {
        let mut codes = Vec::new();
        for first in (0..column.reader.dictionary_size().0).step_by(BATCH as usize) {
            let passes = self.passes(vec![column.values(first..first + BATCH)?])?;
            codes.extend(passes.set_indices_u32().map(|index| first + index));
        }
        Ok(codes)
    }
}

fn schema(columns: &[Arc<StoredColumn>]) -> SchemaRef {
    let fields =
        columns.iter().map(|column| Field::new(&column.name, column.data_type.clone(), true));
    Arc::new(Schema::new(fields.collect::<Vec<_>>()))
}

#[async_trait::async_trait]
impl TableProvider for StoredTable {
    fn schema(&self) -> SchemaRef {
        Arc::clone(&self.schema)
    }

    fn table_type(&self) -> TableType {
        TableType::Base
    }

    fn supports_filters_pushdown(
        &self,
        filters: &[&Expr],
    ) -> Result<Vec<TableProviderFilterPushDown>> {
        use TableProviderFilterPushDown::{Exact, Unsupported};
        let is_subquery = |part: &Expr| {
            Ok(matches!(part, Expr::ScalarSubquery(_) | Expr::InSubquery(_) | Expr::Exists(_)))
        };
        let support = |filter: &&Expr| {
            let uses_only_this_table = filter.any_column_refs()
                && !filter.contains_outer()
                && !filter.exists(is_subquery)?;
            Ok(if uses_only_this_table && !filter.is_volatile() { Exact } else { Unsupported })
        };
        filters.iter().map(support).collect()
    }

    async fn scan(
        &self,
        state: &dyn Session,
        projection: Option<&[usize]>,
        filters: &[Expr],
        limit: Option<usize>,
    ) -> Result<Arc<dyn ExecutionPlan>> {
        let chosen = |indices: &[usize]| {
            indices.iter().map(|index| Arc::clone(&self.columns[*index])).collect()
        };
        let columns = projection.map_or_else(|| self.columns.clone(), chosen);
        let rows = self.select(state, filters)?;
        let count = rows.count().min(limit.unwrap_or(usize::MAX));
        Ok(DataSourceExec::from_data_source(Scan {
            schema: schema(&columns),
            columns,
            rows,
            next: 0,
            count,
        }))
    }
}

/// Some columns of `count` rows of a set, from the row `next` on.
#[derive(Debug, Clone)]
struct Scan {
    schema: SchemaRef,
    columns: Vec<Arc<StoredColumn>>,
    rows: Arc<RowSet>,
    next: u32,
    count: usize,
}

impl Iterator for Scan {
    type Item = Result<RecordBatch>;

    fn next(&mut self) -> Option<Self::Item> {
        let rows = rows_from(&self.rows, self.next, self.count.min(BATCH as usize));
        self.next = rows.last()? + 1;
        self.count -= rows.len();
        let options = RecordBatchOptions::new().with_row_count(Some(rows.len()));
        let arrays: Result<_> = self.columns.iter().map(|column| column.read(&rows)).collect();
        Some(arrays.and_then(|arrays| {
            Ok(RecordBatch::try_new_with_options(Arc::clone(&self.schema), arrays, &options)?)
        }))
    }
}

impl DataSource for Scan {
    fn open(&self, _: usize, _: Arc<TaskContext>) -> Result<SendableRecordBatchStream> {
        Ok(Box::pin(RecordBatchStreamAdapter::new(
            Arc::clone(&self.schema),
            futures::stream::iter(self.clone()),
        )))
    }

    fn fmt_as(&self, _: DisplayFormatType, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} stored rows", self.count)
    }

    fn output_partitioning(&self) -> Partitioning {
        Partitioning::UnknownPartitioning(1)
    }

    fn eq_properties(&self) -> EquivalenceProperties {
        EquivalenceProperties::new(Arc::clone(&self.schema))
    }

    /// A join keeps its smaller side in memory.
    fn partition_statistics(&self, _: Option<usize>) -> Result<Arc<Statistics>> {
        let mut statistics =
            Statistics::new_unknown(&self.schema).with_num_rows(Precision::Exact(self.count));
        for (column_statistics, column) in
            statistics.column_statistics.iter_mut().zip(&self.columns)
        {
            column_statistics.distinct_count =
                Precision::Inexact(self.count.min(column.reader.dictionary_size().0 as usize));
        }
        Ok(statistics.into())
    }

    fn with_fetch(&self, _: Option<usize>) -> Option<Arc<dyn DataSource>> {
        None
    }

    fn fetch(&self) -> Option<usize> {
        None
    }

    fn try_swapping_with_projection(
        &self,
        _: &ProjectionExprs,
    ) -> Result<Option<Arc<dyn DataSource>>> {
        Ok(None)
    }

    fn apply_expressions(
        &self,
        _: &mut dyn FnMut(&Arc<dyn PhysicalExpr>) -> Result<TreeNodeRecursion>,
    ) -> Result<TreeNodeRecursion> {
        Ok(TreeNodeRecursion::Continue)
    }
}
