//! Makes a query mean what it means in PostgreSQL.
//!
//! `clauses` and `expressions` rewrite or refuse the syntax that the engine ignores or reads
//! differently. Where that depends on types, they call the `macros` in `macros.txt`, which `plans`
//! expands once the types are known. `functions` has what SQL cannot express.
//!
//! `testnet/interop/jobs/test_dialect.py` compares the results with those of PostgreSQL.

mod arithmetic;
pub(crate) mod clauses;
mod expressions;
mod formats;
mod functions;
mod macros;
mod plans;

use std::sync::Arc;

use datafusion::common::Result;
use datafusion::execution::{FunctionRegistry as _, SessionState, SessionStateBuilder};
use datafusion::logical_expr::LogicalPlan;
use datafusion::prelude::SQLOptions;
use datafusion::sql::parser::Statement;
use datafusion::sql::sqlparser::ast;

use self::arithmetic::Arithmetic;
use crate::error::not_a_query;

/// Adds the dialect's functions and operators to the engine.
pub(crate) fn install(mut engine: SessionState) -> Result<SessionState> {
    for function in functions::all() {
        engine.register_udf(function)?;
    }
    let macros = macros::all(&Arc::new(engine.clone()));
    let mut builder = SessionStateBuilder::new_from_existing(engine);
    builder.expr_planners().get_or_insert_default().insert(0, Arc::new(Arithmetic(macros.clone())));
    let mut state = builder.build();
    for function in macros.into_values() {
        state.register_udf(function)?;
    }
    Ok(state)
}

/// Returns the optimised plan of a query.
pub(crate) async fn plan(mut query: Box<ast::Query>, state: &SessionState) -> Result<LogicalPlan> {
    clauses::rewrite(&mut query)?;
    let statement = Statement::Statement(Box::new(ast::Statement::Query(query)));
    let plan = state.statement_to_plan(statement).await?;
    let only_queries =
        SQLOptions::new().with_allow_ddl(false).with_allow_dml(false).with_allow_statements(false);
    only_queries.verify_plan(&plan).map_err(|_| not_a_query())?;
    state.optimize(&plans::rewrite(plan, state)?)
}
