//! Runs one SQL query on stored tables, with Apache DataFusion.
//!
//! The caller is a sandboxed worker process, which limits memory and time. This crate uses one thread,
//! and reads nothing but the tables that it is given.

mod arrays;
mod dialect;
mod error;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod joins;
mod latest_period;
mod parse;
mod provider;
#[cfg(test)]
mod tests;
mod usage;

use std::sync::Arc;

use datafusion::arrow::datatypes::DataType;
use datafusion::arrow::util::display::{ArrayFormatter, FormatOptions};
use datafusion::common::{Result, TableReference};
use datafusion::execution::disk_manager::{DiskManagerBuilder, DiskManagerMode};
use datafusion::execution::runtime_env::RuntimeEnvBuilder;
use datafusion::execution::{SendableRecordBatchStream, SessionState, SessionStateBuilder};
use datafusion::logical_expr::LogicalPlan;
use datafusion::optimizer::Optimizer;
use datafusion::physical_plan::execute_stream;
use datafusion::prelude::{SessionConfig, SessionContext};
use dela_tables::sql::{JoinChecks, Report, ResultBuilder, SqlError, joins_not_checked};
use dela_tables::{Kind, Table, TableFile};
use futures::TryStreamExt as _;

use crate::error::external;
use crate::parse::Names;
use crate::provider::StoredTable;

/// Runs a query on named tables.
pub fn run(sql: &str, tables: &[(String, TableFile)]) -> Result<(Table, Report), SqlError> {
    let (table, mut report, checks) = run_staged(sql, tables)?;
    report.warnings.extend(checks().into_iter().map(|warning| (None, warning)));
    Ok((table, report))
}

/// Like [`run`], but returns before the joins are checked.
#[doc(hidden)]
pub fn run_staged(
    sql: &str,
    tables: &[(String, TableFile)],
) -> Result<(Table, Report, JoinChecks), SqlError> {
    let sql = dela_tables::sql::normalised(sql);
    block_on(execute(&sql, tables)).map_err(|error| error::explain(&error, tables))
}

fn block_on<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    tokio::runtime::Builder::new_current_thread().build()?.block_on(work)
}

async fn execute(sql: &str, tables: &[(String, TableFile)]) -> Result<(Table, Report, JoinChecks)> {
    let (names, case_sensitive_names) = Names::readings(tables);
    // If planning fails, it is tried again with names told apart by letter case. If that fails too,
    // the first error is reported.
    let Planned { state, plan, mut headings } =
        match (plan(sql, tables, &names).await, case_sensitive_names) {
            (Err(error), Some(names)) => plan(sql, tables, &names).await.or(Err(error))?,
            (planned, _) => planned?,
        };

    let plan = latest_period::resolve(plan, &state).await?;
    let usage = usage::examine(&plan, &state)?;
    for (heading, stored_heading) in headings.iter_mut().zip(usage.headings) {
        *heading = heading.take().or(stored_heading);
    }

    let physical = state.query_planner().create_physical_plan(&plan, &state).await?;
    let table = collect(execute_stream(physical, state.task_ctx())?, &headings).await?;
    let checks = move || {
        let warnings = joins::warnings(&plan, &usage.misspelt_keys, &usage.lookups, &state);
        block_on(warnings).unwrap_or_else(|_| vec![joins_not_checked()])
    };
    Ok((table, usage.report, Box::new(checks)))
}

/// A query that is ready to run.
struct Planned {
    state: SessionState,
    plan: LogicalPlan,
    headings: Vec<Option<String>>,
}

async fn plan(sql: &str, tables: &[(String, TableFile)], names: &Names) -> Result<Planned> {
    let query = parse::query(sql, names)?;
    let context = context()?;
    for (index, (name, table)) in tables.iter().enumerate() {
        context.register_table(
            TableReference::bare(names.spelling(name)),
            Arc::new(StoredTable::new(index, table, names)?),
        )?;
    }
    let state = context.state();
    let plan = dialect::plan(query.clone(), &state).await?;
    let headings = parse::headings(&query.body, plan.schema().fields().len());
    Ok(Planned { state, plan, headings })
}

fn context() -> Result<SessionContext> {
    let mut config = SessionConfig::new().with_target_partitions(1);
    let options = config.options_mut();
    options.sql_parser.collect_spans = true;
    options.sql_parser.parse_float_as_decimal = true;
    // `parse` has resolved the case of names.
    options.sql_parser.enable_ident_normalization = false;
    "nulls_last".clone_into(&mut options.sql_parser.default_null_ordering);
    options.execution.enable_recursive_ctes = false;

    let no_disk = DiskManagerBuilder::default().with_mode(DiskManagerMode::Disabled);
    let runtime = RuntimeEnvBuilder::new().with_disk_manager_builder(no_disk).build_arc()?;
    let state = SessionStateBuilder::new().with_config(config).with_runtime_env(runtime);

    // This rule turns some joins into selections, whose unmatched rows would not be reported.
    let mut rules = Optimizer::new().rules;
    rules.retain(|rule| rule.name() != "eliminate_join");
    let mut state = state.with_default_features().with_optimizer_rules(rules);
    // These generate any number of rows.
    *state.table_functions() = None;
    Ok(SessionContext::new_with_state(dialect::install(state.build())?))
}

/// Collects a result. `names` replace the engine's names of its first columns.
async fn collect(
    mut batches: SendableRecordBatchStream,
    names: &[Option<String>],
) -> Result<Table> {
    let schema = batches.schema();
    let columns = schema.fields().iter().enumerate().map(|(index, field)| {
        let kind = match field.data_type() {
            DataType::Boolean => Kind::Boolean,
            DataType::Date32 | DataType::Date64 | DataType::Timestamp(..) => Kind::Date,
            other if other.is_numeric() => Kind::Number,
            _ => Kind::Text,
        };
        let heading = names.get(index).and_then(Option::as_ref).unwrap_or(field.name());
        (heading.clone(), kind)
    });

    let mut result = ResultBuilder::new(columns.collect());
    let mut text = String::new();
    let options = FormatOptions::new().with_display_error(false);
    while let Some(batch) = batches.try_next().await? {
        for (index, column) in batch.columns().iter().enumerate() {
            let formatter = ArrayFormatter::try_new(column, &options)?;
            for row in 0..column.len() {
                text.clear();
                formatter.value(row).write(&mut text)?;
                if column.data_type().is_floating() {
                    tidy_float(&mut text);
                }
                result.add(index, &text).map_err(external)?;
            }
        }
    }

    Ok(result.finish())
}

/// Rewrites the engine's text for a floating-point number, so that it is read back as that number.
fn tidy_float(text: &mut String) {
    let has_signed_exponent = text.contains("e-") || text.contains("e+");
    if has_signed_exponent {
        return;
    }
    if text == "-0.0" {
        text.remove(0);
    }
    // An exponent without a sign would be read as a code, such as 1E5.
    *text = text.strip_suffix(".0").unwrap_or(text).replace('e', "e+");
}
