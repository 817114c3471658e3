//! A stored table as a source of the engine, with projection and filter pushdown.
//!
//! A condition on one column is evaluated by the engine, once for each distinct value. The rows are then
//! selected by their codes, and only those are read.

use core::fmt;
use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use datafusion::arrow::array::{RecordBatch, RecordBatchOptions};
use datafusion::arrow::datatypes::{Field, Schema, SchemaRef};
use datafusion::catalog::{Session, TableProvider};
use datafusion::common::cast::as_boolean_array;
use datafusion::common::stats::Precision;
use datafusion::common::tree_node::{TreeNode as _, TreeNodeRecursion};
use datafusion::common::{DFSchema, Result, Statistics};
use datafusion::datasource::source::{DataSource, DataSourceExec};
use datafusion::execution::{SendableRecordBatchStream, TaskContext};
use datafusion::logical_expr::expr_rewriter::unnormalize_cols;
use datafusion::logical_expr::utils::conjunction;
use datafusion::logical_expr::{Expr, TableProviderFilterPushDown, TableType};
use datafusion::physical_expr::projection::ProjectionExprs;
use datafusion::physical_expr::{EquivalenceProperties, PhysicalExpr};
use datafusion::physical_plan::stream::RecordBatchStreamAdapter;
use datafusion::physical_plan::{DisplayFormatType, ExecutionPlan, Partitioning};
use dela_tables::sql::{ColumnReader, rows_from};
use dela_tables::{RowSet, TableFile};

use crate::arrays::StoredColumn;
use crate::error::external;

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
    pub(crate) fn new(index: usize, table: &TableFile) -> Self {
        let columns: Vec<_> =
            ColumnReader::all(table).into_iter().map(StoredColumn::new).map(Arc::new).collect();
        Self {
            index,
            table: table.clone(),
            schema: schema(&columns),
            columns,
            selections: Mutex::default(),
        }
    }

    /// Returns the only column of a filter, if the filter can be tested on its distinct values.
    fn tested_column(&self, filter: &Expr) -> Option<&Arc<StoredColumn>> {
        let [only] = <[_; 1]>::try_from(Vec::from_iter(filter.column_refs())).ok()?;
        let column = self.columns.get(self.schema.index_of(&only.name).ok()?)?;
        let is_nested = |it: &Expr| {
            Ok(matches!(it, Expr::ScalarSubquery(_) | Expr::InSubquery(_) | Expr::Exists(_)))
        };
        // Stored amounts are quicker to compare than distinct values are to parse.
        let has_amounts = column.data_type.is_numeric() && column.reader.dictionary_size().2;
        (!has_amounts
            && !filter.is_volatile()
            && !filter.contains_outer()
            && !filter.exists(is_nested).ok()?)
        .then_some(column)
    }

    /// Returns the rows that pass the filters that were pushed down.
    pub(crate) fn select(&self, state: &dyn Session, filters: &[Expr]) -> Result<Arc<RowSet>> {
        let filters = unnormalize_cols(filters.iter().cloned());
        let mut selections = self.selections.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(rows) = selections.get(&filters) {
            return Ok(Arc::clone(rows));
        }
        let mut rows = self.table.numbered_rows(core::iter::once(0..u32::MAX));
        for column in &self.columns {
            let own = filters.iter().filter(|it| {
                it.column_refs().iter().any(|it| it.name == column.reader.column.name)
            });
            let Some(filter) = conjunction(own.cloned()) else { continue };
            let (schema, mut codes) = (schema(core::slice::from_ref(column)), Vec::new());
            let filter =
                state.create_physical_expr(filter, &DFSchema::try_from(Arc::clone(&schema))?)?;
            for first in (0..column.reader.dictionary_size().0).step_by(BATCH as usize) {
                let batch = RecordBatch::try_new(
                    Arc::clone(&schema),
                    vec![column.values(first..first + BATCH)?],
                )?;
                let passes = filter.evaluate(&batch)?.into_array(batch.num_rows())?;
                codes.extend(
                    (first..)
                        .zip(as_boolean_array(&passes)?)
                        .filter_map(|(code, it)| it?.then_some(code)),
                );
            }
            column.reader.keep(&mut rows, &codes).map_err(external)?;
        }
        Ok(Arc::clone(selections.entry(filters).or_insert(rows.into())))
    }
}

fn schema(columns: &[Arc<StoredColumn>]) -> SchemaRef {
    let fields =
        columns.iter().map(|it| Field::new(&it.reader.column.name, it.data_type.clone(), true));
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
        Ok(filters
            .iter()
            .map(|filter| self.tested_column(filter).map_or(Unsupported, |_| Exact))
            .collect())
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
        let (columns, rows) =
            (projection.map_or_else(|| self.columns.clone(), chosen), self.select(state, filters)?);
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
        (self.next, self.count) = (rows.last()? + 1, self.count - rows.len());
        let options = RecordBatchOptions::new().with_row_count(Some(rows.len()));
        let arrays: Result<_> = self.columns.iter().map(|column| column.read(&rows)).collect();
        Some(arrays.and_then(|it| {
            Ok(RecordBatch::try_new_with_options(Arc::clone(&self.schema), it, &options)?)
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
        for (facts, column) in statistics.column_statistics.iter_mut().zip(&self.columns) {
            facts.distinct_count =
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
