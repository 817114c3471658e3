//! The other charts of a table: those that a publisher can pick from, and the ranking behind a map.

use super::marks::Marks;
use super::plan::Planner;
use super::reshape::Reshaped;
use super::{Chart, How, Wish, in_shape};
use crate::limits::RANKED_MAX;
use crate::model::column::Column;
use crate::model::role::{Contents as _, Role};
use crate::query::RowSet;
use crate::schema::{ChartSpec, ColumnRole};
use crate::store::bits::Bits;
use crate::store::{QueryError, TableFile};

/// The most charts that a publisher is offered.
const CANDIDATES_MAX: usize = 3;

#[doc(hidden)]
impl TableFile {
    /// Returns the columns that a chart can use, with their roles. Those that exist only for charts
    /// take the place of the columns that they are made from.
    pub fn chart_columns(&self) -> Vec<(String, Role)> {
        let shape = Reshaped::new(&self.scan(), self.rows().min(1));
        let role = |it: &Column| match it.meaning().role {
            _ if let Some(field) = self.field(&it.key).filter(|field| field.key() == it.key) => {
                field.role()
            }
            Some(ColumnRole::Time) => Role::Time,
            _ => Role::Measure,
        };
        shape
            .as_ref()
            .map_or(self.outline(), |it| &it.table)
            .columns
            .iter()
            .map(|it| (it.key.clone(), role(it)))
            .collect()
    }

    /// Returns a few charts that need a guess or arithmetic, and so a person's choice.
    pub fn chart_candidates(&self) -> Result<Vec<Chart>, QueryError> {
        let scan = self.scan();
        let found = in_shape(&scan, &Bits::all(scan.rows), &[], |scan, rows, left_out| {
            let measures = scan
                .columns()
                .filter(|it| it.role() == Role::Measure && !it.column.name().is_empty())
                .take(CANDIDATES_MAX);
            let measures = measures.map(|it| (How::Each, Some(it.column.key())));
            let ways = [(How::Sum, None), (How::Each, None)]
                .into_iter()
                .chain(measures)
                .chain([(How::Count, None)]);
            let mut found: Vec<Chart> = Vec::new();
            for (how, measure) in ways {
                let planner =
                    Planner::new(scan, rows, &Wish { how: Some(how), measure, ..Wish::default() });
                let is_sensible = |it: &Planner<'_, '_>| {
                    how != How::Sum
                        || it.measure.cells.is_some_and(|it| {
                            (it.column.is_named_amount() || it.are_whole())
                                && !it
                                    .column
                                    .mentions("värde verdi value per andel medel index poäng")
                        })
                };
                let Some(planner) =
                    planner.filter(is_sensible).filter(|_| how != How::Count || found.len() < 2)
                else {
                    continue;
                };
                let charts = planner.plans().filter_map(|plan| Marks::from_plan(&planner, plan));
                for chart in charts
                    .map(|it| Chart::from_marks(&it, scan.table, left_out))
                    .filter(Chart::is_sound)
                    .take(2)
                {
                    found.extend(found.iter().all(|it| it.series != chart.series).then_some(chart));
                    if found.len() == CANDIDATES_MAX {
                        return found;
                    }
                }
            }
            found
        });
        scan.finish(Ok(found))
    }

    /// Computes a chart with a bar for each of up to 400 values, which is too many to be sound.
    pub fn ranking(&self, rows: &RowSet, spec: &ChartSpec) -> Result<Option<Chart>, QueryError> {
        let scan = self.scan();
        let chart = in_shape(&scan, &rows.0, &spec.columns(), |scan, rows, left_out| {
            let mut planner = Planner::from_spec(scan, rows, spec)?;
            planner.bars_max = RANKED_MAX;
            let marks = planner.plans().find_map(|plan| Marks::from_plan(&planner, plan))?;
            Some(Chart::from_marks(&marks, scan.table, left_out))
        });
        scan.finish(Ok(chart))
    }

    /// Returns, for each of some columns, the values that charts treat as totals.
    pub fn chart_totals(&self, keys: &[&str]) -> Vec<Vec<String>> {
        in_shape(&self.scan(), &Bits::all(self.rows()), &[], |scan, rows, _| {
            let planner =
                Planner::new(scan, rows, &Wish { how: Some(How::Each), ..Wish::default() });
            keys.iter()
                .map(|key| planner.as_ref().map(|it| it.totals(key)).unwrap_or_default())
                .collect()
        })
    }
}
