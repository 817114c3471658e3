//! The corrections that need a plan: macros, intervals, the day of an instant, and `EXCEPT ALL`.

use std::sync::Arc;

use datafusion::arrow::datatypes::DataType;
use datafusion::common::tree_node::{Transformed, TreeNode as _};
use datafusion::common::{Column, DFSchema, NullEquality, Result};
use datafusion::execution::{FunctionRegistry as _, SessionState};
use datafusion::functions_window::expr_fn::row_number;
use datafusion::logical_expr::expr_rewriter::NamePreserver;
use datafusion::logical_expr::utils::merge_schema;
use datafusion::logical_expr::{
    Between, BinaryExpr, Expr, ExprFunctionExt as _, ExprSchemable as _, Join, JoinType,
    LogicalPlan, LogicalPlanBuilder, Operator, lit,
};
use datafusion::optimizer::AnalyzerRule as _;
use datafusion::optimizer::analyzer::type_coercion::TypeCoercion;

use super::macros::Macro;

pub(super) fn rewrite(plan: LogicalPlan, state: &SessionState) -> Result<LogicalPlan> {
    let plan = plan.transform_up_with_subqueries(number_copies_in_set_operation)?.data;
    // Before this, the type of a `CASE` or a `UNION` is only that of its first branch.
    let plan = TypeCoercion::new().analyze(plan, state.config_options())?;
    let plan = rewrite_expressions(plan, expand_macro)?;
    let plan = compare_intervals(plan, state)?;
    keep_local_time(plan, state)
}

fn expand_macro(expression: Expr, schema: &DFSchema) -> Result<Transformed<Expr>> {
    if let Expr::ScalarFunction(call) = &expression
        && let Some(definition) = call.func.inner().downcast_ref::<Macro>()
    {
        return definition.expand(call.args.clone(), schema).map(Transformed::yes);
    }
    Ok(Transformed::no(expression))
}

fn keep_local_time(plan: LogicalPlan, state: &SessionState) -> Result<LogicalPlan> {
    // The engine would drop a time zone by converting to UTC, which can change the day.
    let to_local_time = state.udf("to_local_time")?;
    rewrite_expressions(plan, |part, schema| {
        let Expr::Cast(mut cast) = part else { return Ok(Transformed::no(part)) };
        let drops_time_zone = matches!(cast.field.data_type(), DataType::Timestamp(_, None))
            && matches!(cast.expr.get_type(schema)?, DataType::Timestamp(_, Some(_)));
        if !drops_time_zone {
            return Ok(Transformed::no(Expr::Cast(cast)));
        }
        *cast.expr = to_local_time.call(vec![core::mem::take(&mut cast.expr)]);
        Ok(Transformed::yes(Expr::Cast(cast)))
    })
}

/// Compares intervals by their length. The engine would put 25 hours before one day.
fn compare_intervals(plan: LogicalPlan, state: &SessionState) -> Result<LogicalPlan> {
    use Operator::{Eq, Gt, GtEq, Lt, LtEq, NotEq};
    let interval_part = state.udf("interval_part")?;
    rewrite_expressions(plan, |mut part, schema| {
        let operands = match &mut part {
            Expr::BinaryExpr(BinaryExpr {
                left,
                op: Eq | NotEq | Lt | LtEq | Gt | GtEq,
                right,
            }) => vec![left, right],
            Expr::Between(Between { expr, low, high, .. }) => vec![expr, low, high],
            _ => return Ok(Transformed::no(part)),
        };
        if !matches!(operands[0].get_type(schema)?, DataType::Interval(_)) {
            return Ok(Transformed::no(part));
        }

        // The engine would put 25 hours before one day, so the lengths in seconds are compared.
        for operand in operands {
            **operand = interval_part.call(vec![lit("epoch"), core::mem::take(&mut **operand)]);
        }
        Ok(Transformed::yes(part))
    })
}

/// Rewrites every part of every expression, from the inside, and keeps the names of the columns.
fn rewrite_expressions(
    plan: LogicalPlan,
    rewrite: impl Fn(Expr, &DFSchema) -> Result<Transformed<Expr>>,
) -> Result<LogicalPlan> {
    let rewritten = plan.transform_up_with_subqueries(|step| {
        let schema = merge_schema(&step.inputs());
        let names = NamePreserver::new(&step);
        let step = step.map_expressions(|expression| {
            let name = names.save(&expression);
            let rewritten = expression.transform_up(|part| rewrite(part, &schema))?;
            Ok(rewritten.update_data(|expression| name.restore(expression)))
        })?;
        step.map_data(LogicalPlan::recompute_schema)
    });
    Ok(rewritten?.data)
}

/// Numbers the copies of each row in `EXCEPT ALL` and `INTERSECT ALL`, so that each matches only once.
/// The engine plans them as joins that ignore how often a row occurs.
fn number_copies_in_set_operation(step: LogicalPlan) -> Result<Transformed<LogicalPlan>> {
    // The engine plans `EXCEPT ALL` and `INTERSECT ALL` as such joins, which ignore how often a row
    // occurs. With the copies of each row numbered, each matches only once.
    let LogicalPlan::Join(Join {
        left,
        right,
        join_type: kind @ (JoinType::LeftSemi | JoinType::LeftAnti),
        null_equality: NullEquality::NullEqualsNull,
        ..
    }) = &step
    else {
        return Ok(Transformed::no(step));
    };

    // Without `ALL`, the left side is distinct, and the engine's plan is right.
    if matches!(**left, LogicalPlan::Distinct(_)) {
        return Ok(Transformed::no(step));
    }

    let columns = |side: &LogicalPlan| {
        side.schema().columns().into_iter().map(Expr::Column).collect::<Vec<_>>()
    };
    let with_copy_number = |side: &Arc<LogicalPlan>, name: &str| {
        let number = row_number().partition_by(columns(side)).build()?.alias(name);
        LogicalPlanBuilder::from(Arc::clone(side)).window([number])
    };

    let numbered_left = with_copy_number(left, "__left_copy")?;
    let numbered_right = with_copy_number(right, "__right_copy")?.build()?;
    let keys: (Vec<Column>, Vec<Column>) =
        (numbered_left.schema().columns(), numbered_right.schema().columns());
    let joined = numbered_left.join_detailed(
        numbered_right,
        *kind,
        keys,
        None,
        NullEquality::NullEqualsNull,
    )?;
    Ok(Transformed::yes(joined.project(columns(left))?.build()?))
}
