//! Counts the rows that a join drops, because the other table lacks their key altogether.
//!
//! A row whose counterpart only fails a filter is dropped on purpose, unless that filter picks
//! the year of a table that has several.

use std::sync::Arc;

use datafusion::common::tree_node::{Transformed, TreeNode as _};
use datafusion::common::{Result, ScalarValue};
use datafusion::execution::SessionState;
use datafusion::functions_aggregate::expr_fn::{min, sum};
use datafusion::logical_expr::{Expr, Join, JoinType, LogicalPlan, ident};
use dela_tables::{Field, Warning, WarningCode};

use super::{ROWS, Side, count_rows_by_key, run};
use crate::provider::StoredTable;
use crate::usage::warning;

/// The most rows of each table in a register that is itself a join.
const JOINED_ROWS_MAX: usize = 20_000;

/// A join that looks up the rows that a query adds or lists.
pub(crate) struct Lookup {
    pub(crate) join: Join,
    /// The side with those rows.
    pub(crate) side: Side,
}

/// Returns whether a filter selects among the periods of a table that repeats its rows for each.
pub(crate) fn picks_year(table: &StoredTable, filter: &Expr) -> bool {
    const PERIODS_MAX: usize = 120;

    let has_periods =
        |field: &Field| field.is_time() && field.distinct() < PERIODS_MAX.min(table.table.rows());
    filter.column_refs().iter().all(|column| table.field(&column.name).is_some_and(has_periods))
}

/// Returns whether a plan is a list to look things up in. A top list is a selection, and a join
/// of large tables would take too long without its filters.
fn is_lookup_table(plan: &LogicalPlan) -> Result<bool> {
    let has_join = plan.exists(|step| Ok(matches!(step, LogicalPlan::Join(_))))?;
    let is_top_list_or_large_join = plan.exists(|step| {
        Ok(match step {
            LogicalPlan::Limit(_) => true,
            LogicalPlan::Sort(sort) => sort.fetch.is_some(),
            LogicalPlan::TableScan(scan) => {
                has_join && StoredTable::of_scan(scan)?.table.rows() > JOINED_ROWS_MAX
            }
            _ => false,
        })
    });
    Ok(!is_top_list_or_large_join?)
}

fn without_filters_except_year(plan: &LogicalPlan) -> Result<LogicalPlan> {
    let plan = plan.clone().transform_up(|step| {
        Ok(match step {
            LogicalPlan::TableScan(mut scan) => {
                let stored = StoredTable::of_scan(&scan)?;
                scan.filters.retain(|filter| picks_year(&stored, filter));
                Transformed::yes(LogicalPlan::TableScan(scan))
            }
            // A subquery usually finds the latest year.
            LogicalPlan::Filter(filter)
                if !filter
                    .predicate
                    .exists(|part| Ok(matches!(part, Expr::ScalarSubquery(_))))? =>
            {
                Transformed::yes(Arc::unwrap_or_clone(filter.input))
            }
            other => Transformed::no(other),
        })
    });
    Ok(plan?.data)
}

/// Returns the values by which the rows of one side find their matches.
pub(crate) fn keys(join: &Join, side: Side) -> Vec<Expr> {
    if !join.on.is_empty() {
        return side.equality_keys(join);
    }
    let used = join.filter.as_ref().map_or_default(Expr::column_refs);
    let columns = side.input(join).schema().columns().into_iter();
    columns.filter(|column| used.contains(column)).map(Expr::Column).collect()
}

/// Returns the conditions of a join, after [`count_rows_by_key`] has grouped one side.
fn conditions_on_grouped_keys(join: &Join, side: Side) -> Result<Vec<Expr>> {
    // Grouping has renamed this side's keys to `__key0`, `__key1` and so on.
    let grouped_key = |index| ident(format!("__key{index}"));

    let filter_without_equality = if join.on.is_empty() { join.filter.clone() } else { None };
    let Some(filter) = filter_without_equality else {
        let other_keys = keys(join, side.other()).into_iter().enumerate();
        return Ok(other_keys.map(|(index, key)| grouped_key(index).eq(key)).collect());
    };

    let side_keys = keys(join, side);
    let filter = filter.transform_up(|part| {
        Ok(match side_keys.iter().position(|key| *key == part) {
            Some(index) => Transformed::yes(grouped_key(index)),
            None => Transformed::no(part),
        })
    })?;
    Ok(vec![filter.data])
}

pub(super) async fn check(
    Lookup { join, side }: &Lookup,
    state: &SessionState,
) -> Result<Option<Warning>> {
    let other = side.other().input(join);
    // A comparison with one value, such as the mean, selects on purpose.
    if other.max_rows() == Some(1) || !is_lookup_table(other)? {
        return Ok(None);
    }

    // This query counts the rows without a match, and picks one of their keys as an example.
    let lost = count_rows_by_key(Arc::clone(side.input(join)).into(), keys(join, *side))?
        .join_on(
            without_filters_except_year(other)?,
            JoinType::LeftAnti,
            conditions_on_grouped_keys(join, *side)?,
        )?
        .aggregate(Vec::<Expr>::new(), [sum(ident(ROWS)), min(ident("__key0"))])?;
    let Some(totals) = run(lost, state).await?.pop() else { return Ok(None) };
    let cell = |index| ScalarValue::try_from_array(totals.column(index), 0);
    let ScalarValue::Int64(Some(rows)) = cell(0)? else { return Ok(None) };
    let example = cell(1)?.to_string();
    Ok(Some(warning(
        WarningCode::JoinLosesRows,
        format!(
            "En JOIN hittar ingen motsvarighet för {rows} av raderna, till exempel ”{example:.40}”. De \
             saknas i tal som behöver den andra tabellen. Gör ett avsiktligt urval med IN (SELECT …)."
        ),
        format!(
            "A join finds no match for {rows} of the rows, such as “{example:.40}”. They are missing from \
             figures that need the other table. To select on purpose, use IN (SELECT …)."
        ),
    )))
}
