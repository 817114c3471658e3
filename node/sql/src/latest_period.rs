//! Replaces a subquery for the first or the latest period with its value.
//!
//! A filter such as `år = (SELECT max(år) …)` then becomes a part of its scan, so the basis and the
//! warnings concern only that year's rows.

use std::collections::HashMap;
use std::sync::Arc;

use datafusion::common::tree_node::{Transformed, TreeNode as _, TreeNodeRecursion};
use datafusion::common::{Result, ScalarValue};
use datafusion::execution::SessionState;
use datafusion::logical_expr::{Expr, LogicalPlan, Subquery, lit};
use datafusion::optimizer::Optimizer;
use datafusion::optimizer::push_down_filter::PushDownFilter;
use dela_tables::{Field, Function};

use crate::joins::run;
use crate::provider::StoredTable;
use crate::usage::function;

pub(crate) async fn resolve(plan: LogicalPlan, state: &SessionState) -> Result<LogicalPlan> {
    let mut values = HashMap::new();
    for subquery in period_subqueries(&plan)? {
        if let Some(batch) = run(Arc::clone(&subquery.subquery).into(), state).await?.pop() {
            let value = ScalarValue::try_from_array(batch.column(0), 0)?;
            values.insert(Expr::ScalarSubquery(subquery), lit(value));
        }
    }
    if values.is_empty() {
        return Ok(plan);
    }

    let replace = |part: Expr| {
        Ok(match values.get(&part) {
            Some(value) => Transformed::yes(value.clone()),
            None => Transformed::no(part),
        })
    };
    let plan = plan.transform_up(|step| match step {
        LogicalPlan::Filter(_) => step.map_expressions(|filter| filter.transform_up(replace)),
        other => Ok(Transformed::no(other)),
    })?;

    // With the value in place, the filter can be pushed down into its scan.
    Optimizer::with_rules(vec![Arc::new(PushDownFilter::new())]).optimize(
        plan.data,
        state,
        |_, _| {},
    )
}

fn period_subqueries(plan: &LogicalPlan) -> Result<Vec<Subquery>> {
    let mut subqueries = Vec::new();
    plan.apply(|step| {
        let LogicalPlan::Filter(filter) = step else { return Ok(TreeNodeRecursion::Continue) };
        filter.predicate.apply(|part| {
            if let Expr::ScalarSubquery(inner) = part
                && finds_period(inner)?
            {
                subqueries.push(inner.clone());
            }
            Ok(TreeNodeRecursion::Continue)
        })
    })?;
    Ok(subqueries)
}

/// Returns whether a subquery is just the minimum or maximum of a column of periods.
fn finds_period(subquery: &Subquery) -> Result<bool> {
    let has_other_step = subquery.subquery.exists(|step| Ok(!is_step_of_period_lookup(step)?))?;
    let is_uncorrelated = subquery.outer_ref_columns.is_empty();
    Ok(!has_other_step && is_uncorrelated && subquery.subquery.max_rows() == Some(1))
}

/// Returns whether a step only reads columns of periods, takes their extremes, or renames.
fn is_step_of_period_lookup(step: &LogicalPlan) -> Result<bool> {
    let is_extreme = |call: &Expr| {
        matches!(function(&call.clone().unalias()), Some(Function::Min | Function::Max))
    };
    Ok(match step {
        LogicalPlan::Projection(_) | LogicalPlan::SubqueryAlias(_) => true,
        LogicalPlan::Aggregate(step) => {
            step.group_expr.is_empty() && step.aggr_expr.iter().all(is_extreme)
        }
        LogicalPlan::TableScan(scan) => {
            let table = StoredTable::of_scan(scan)?;
            let mut columns = scan.projected_schema.fields().iter();
            columns.all(|column| table.field(column.name()).is_some_and(Field::is_time))
        }
        _ => false,
    })
}
