//! Checks whether a query's joins repeat the rows that it adds up, or lose rows.
//!
//! Each check runs a small query of its own on a part of the plan.

mod repeats;
mod unmatched;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use datafusion::arrow::array::RecordBatch;
use datafusion::common::{Result, ScalarValue};
use datafusion::execution::SessionState;
use datafusion::functions_aggregate::expr_fn::count;
use datafusion::logical_expr::{Expr, LogicalPlan, LogicalPlanBuilder, lit};
use datafusion::physical_plan::collect;
use dela_tables::{Warning, WarningCode};

pub(crate) use self::unmatched::{Lookup, keys, picks_year};
use crate::usage::warning;

/// The name of the number of rows in a group.
const ROWS: &str = "__rows";

/// The two sides of a join, each with an expression that must equal the other's.
pub(crate) type JoinKey = [(Arc<LogicalPlan>, Expr); 2];

pub(crate) async fn warnings(
    plan: &LogicalPlan,
    misspelt: &[JoinKey],
    lookups: &[Lookup],
    state: &SessionState,
) -> Result<Vec<Warning>> {
    let mut warnings = Vec::from_iter(repeats::check(plan, state).await?);
    for [left, right] in misspelt {
        let left_rows = rows_by_key(left, state).await?;
        let right_rows = rows_by_key(right, state).await?;
        warnings.extend(about_spellings(&left_rows, &right_rows));
    }
    for lookup in lookups {
        if !warnings.iter().any(|warning| warning.is(WarningCode::JoinLosesRows)) {
            warnings.extend(unmatched::check(lookup, state).await?);
        }
    }
    Ok(warnings)
}

pub(crate) async fn run(
    plan: LogicalPlanBuilder,
    state: &SessionState,
) -> Result<Vec<RecordBatch>> {
    collect(state.create_physical_plan(&plan.build()?).await?, state.task_ctx()).await
}

/// Counts the rows for each value of some expressions.
fn counted(
    plan: LogicalPlanBuilder,
    keys: impl IntoIterator<Item = Expr>,
) -> Result<LogicalPlanBuilder> {
    let keys = keys
        .into_iter()
        .enumerate()
        .map(|(index, key)| key.unalias().alias(format!("__key{index}")));
    plan.aggregate(keys, [count(lit(1)).alias(ROWS)])
}

async fn rows_by_key(
    (side, key): &(Arc<LogicalPlan>, Expr),
    state: &SessionState,
) -> Result<BTreeMap<String, i64>> {
    let mut counts = BTreeMap::new();
    for batch in run(counted(Arc::clone(side).into(), [key.clone()])?, state).await? {
        for row in 0..batch.num_rows() {
            let cell = |index| ScalarValue::try_from_array(batch.column(index), row);
            counts.insert(cell(0)?.to_string(), cell(1)?.try_into()?);
        }
    }
    Ok(counts)
}

/// Returns the digits of a code without its leading zeros, hyphens and spaces.
fn bare_code(text: &str) -> Option<String> {
    let is_code = text.starts_with(|first: char| first.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_digit() || b"- ".contains(&byte));
    is_code.then(|| text.trim_start_matches('0').replace(['-', ' '], ""))
}

/// Returns the codes of one side that the other has only in another spelling, and that spelling.
fn misspelt<'a>(
    own: impl IntoIterator<Item = &'a String>,
    others: impl IntoIterator<Item = &'a String>,
) -> Vec<(&'a String, &'a String)> {
    let mut spellings = HashMap::<_, Vec<_>>::new();
    for (bare, code) in others.into_iter().filter_map(|code| Some((bare_code(code)?, code))) {
        spellings.entry(bare).or_default().push(code);
    }
    let lost = own.into_iter().filter_map(|code| {
        let others = spellings.get(&bare_code(code)?).filter(|others| !others.contains(&code))?;
        Some((code, *others.first()?))
    });
    lost.collect()
}

pub(crate) fn may_be_misspelt(left: &[String], right: &[String]) -> bool {
    !misspelt(left, right).is_empty() || !misspelt(right, left).is_empty()
}

/// Warns about the side of a join that loses most rows to differently written codes. Each map has
/// the number of rows by key.
fn about_spellings(left: &BTreeMap<String, i64>, right: &BTreeMap<String, i64>) -> Option<Warning> {
    let sides = [(left, right), (right, left)].into_iter().filter_map(|(own, others)| {
        let lost = misspelt(own.keys(), others.keys());
        let lost_rows: i64 = lost.iter().map(|(code, _)| own[*code]).sum();
        let example = *lost.first()?;
        Some((lost_rows, example))
    });
    let (rows, (one, other)) = sides.max()?;
    Some(warning(
        WarningCode::JoinLosesRows,
        format!(
            "En JOIN missar {rows} rader, eftersom koder skrivs olika: {one:.20} och {other:.20}. Jämför ltrim(replace(kod, '-', ''), '0') på båda sidor."
        ),
        format!(
            "A join misses {rows} rows, because codes are written differently: {one:.20} and {other:.20}. Compare ltrim(replace(code, '-', ''), '0') on both sides."
        ),
    ))
}
