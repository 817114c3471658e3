//! The columns from which a person can make a chart, and the ranking behind a map.

use super::marks::Marks;
use super::plan::Planner;
use super::reshape::Reshaped;
use super::{Chart, with_chart_shape};
use crate::limits::RANKED_MAX;
use crate::model::column::Column;
use crate::model::role::Role;
use crate::query::RowSet;
use crate::schema::{ChartSpec, ColumnRole};
use crate::store::{QueryError, TableFile};

#[doc(hidden)]
impl TableFile {
    /// Returns the columns that a chart can use, with their roles. Those that exist only for charts
    /// take the place of the columns that they are made from.
    pub fn chart_columns(&self) -> Vec<(String, Role)> {
        let shape = Reshaped::new(&self.scan(), self.rows().min(1));
        let role = |column: &Column| {
            let stored = self.field(&column.key).filter(|field| field.key() == column.key);
            match stored {
                Some(field) => field.role(),
                // Reshaping adds only periods and measures.
                None if column.meaning().role == Some(ColumnRole::Time) => Role::Time,
                None => Role::Measure,
            }
        };

        let table = shape.as_ref().map_or(self.outline(), |reshaped| &reshaped.table);
        table.columns.iter().map(|column| (column.key.clone(), role(column))).collect()
    }

    /// Computes a chart with a bar for each of up to 400 values, which is too many to be sound.
    pub fn ranking(&self, rows: &RowSet, spec: &ChartSpec) -> Result<Option<Chart>, QueryError> {
        let scan = self.scan();
        let chart = with_chart_shape(&scan, &rows.0, &spec.columns(), |scan, rows, left_out| {
            let mut planner = Planner::from_spec(scan, rows, spec)?;
            planner.bars_max = Some(RANKED_MAX);
            let marks = planner.plans().find_map(|plan| Marks::from_plan(&planner, plan))?;
            Some(Chart::from_marks(&marks, scan.table, left_out))
        });
        scan.finish(Ok(chart))
    }

    /// Returns, for each of some columns, the values that charts leave out: the stated totals.
    pub fn chart_totals(&self, keys: &[&str]) -> Vec<Vec<String>> {
        let totals =
            |key: &&str| self.field(key).map(|field| field.column.meaning().totals.clone());
        keys.iter().map(|key| totals(key).unwrap_or_default()).collect()
    }
}
