//! Plans the operators whose results differ from those that people expect.
//!
//! The engine truncates quotients of integers and decimals. Here they are floating-point numbers, and
//! a division by zero is `NULL`. It also lets integers wrap around, which is an error here.

use datafusion::common::{DFSchema, Result};
use datafusion::logical_expr::planner::{ExprPlanner, PlannerResult, RawBinaryExpr};
use datafusion::logical_expr::{Expr, ExprSchemable as _};
use datafusion::sql::sqlparser::ast::BinaryOperator;

use super::macros::Macros;

#[derive(Debug)]
pub(super) struct Arithmetic(pub(super) Macros);

impl ExprPlanner for Arithmetic {
    fn plan_binary_op(
        &self,
        raw: RawBinaryExpr,
        schema: &DFSchema,
    ) -> Result<PlannerResult<RawBinaryExpr>> {
        let is_temporal =
            |side: &Expr| side.get_type(schema).is_ok_and(|data_type| data_type.is_temporal());
        let has_times = || is_temporal(&raw.right) || is_temporal(&raw.left);
        let is_integer =
            |side: &Expr| side.get_type(schema).is_ok_and(|data_type| data_type.is_integer());
        let has_integers = || is_integer(&raw.right) && is_integer(&raw.left);
        let name = match raw.op {
            BinaryOperator::Divide => "divide",
            BinaryOperator::Plus if has_times() => "add_times",
            BinaryOperator::Minus if has_times() => "subtract_times",
            BinaryOperator::Multiply if has_times() => "multiply_times",
            BinaryOperator::Plus if has_integers() => "add_integers",
            BinaryOperator::Minus if has_integers() => "subtract_integers",
            BinaryOperator::Multiply if has_integers() => "multiply_integers",
            _ => return Ok(PlannerResult::Original(raw)),
        };
        Ok(PlannerResult::Planned(self.0[name].call(vec![raw.left, raw.right])))
    }
}
