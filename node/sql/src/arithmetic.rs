//! Makes arithmetic give the results that people expect.
//!
//! The engine truncates quotients, means and medians of integers and decimals. Here they are
//! floating-point numbers, and a division by zero is `NULL`.

use datafusion::arrow::datatypes::DataType;
use datafusion::common::{DFSchema, Result};
use datafusion::functions::core::expr_fn::nullif;
use datafusion::logical_expr::planner::{
    ExprPlanner, PlannerResult, RawAggregateExpr, RawBinaryExpr, RawWindowExpr,
};
use datafusion::logical_expr::{Expr, ExprSchemable as _, cast, lit};
use datafusion::sql::sqlparser::ast::BinaryOperator;

#[derive(Debug)]
pub(crate) struct Arithmetic;

fn float(value: Expr) -> Expr {
    cast(value, DataType::Float64)
}

fn widen(function: &str, arguments: &mut [Expr]) {
    if let ("avg" | "median", [argument]) = (function, arguments) {
        *argument = float(core::mem::take(argument));
    }
}

impl ExprPlanner for Arithmetic {
    fn plan_binary_op(
        &self,
        raw: RawBinaryExpr,
        schema: &DFSchema,
    ) -> Result<PlannerResult<RawBinaryExpr>> {
        if raw.op != BinaryOperator::Divide
            || raw.left.get_type(schema).is_ok_and(|it| it.is_temporal())
        {
            return Ok(PlannerResult::Original(raw));
        }
        Ok(PlannerResult::Planned(float(raw.left) / nullif(float(raw.right), lit(0.0))))
    }

    fn plan_aggregate(&self, mut raw: RawAggregateExpr) -> Result<PlannerResult<RawAggregateExpr>> {
        widen(raw.func.name(), &mut raw.args);
        Ok(PlannerResult::Original(raw))
    }

    fn plan_window(&self, mut raw: RawWindowExpr) -> Result<PlannerResult<RawWindowExpr>> {
        widen(raw.func_def.name(), &mut raw.args);
        Ok(PlannerResult::Original(raw))
    }
}
