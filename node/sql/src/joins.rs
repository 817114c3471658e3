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
use datafusion::logical_expr::{Expr, Join, LogicalPlan, LogicalPlanBuilder, lit};
use datafusion::physical_plan::collect;
use dela_tables::{Warning, WarningCode};

pub(crate) use self::unmatched::{Lookup, keys, picks_year};
use crate::usage::warning;

/// The name of the number of rows in a group.
const ROWS: &str = "__rows";

/// The two sides of a join, each with an expression that must equal the other's.
pub(crate) type JoinKey = [(Arc<LogicalPlan>, Expr); 2];

/// A side of a join.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Side {
    Left,
    Right,
}

impl Side {
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::Left => Self::Right,
            Self::Right => Self::Left,
        }
    }

    /// Returns this side's member of a pair.
    pub(crate) fn pick<T>(self, [left, right]: [T; 2]) -> T {
        match self {
            Self::Left => left,
            Self::Right => right,
        }
    }

    pub(crate) fn input(self, join: &Join) -> &Arc<LogicalPlan> {
        self.pick([&join.left, &join.right])
    }

    /// Returns this side's expression in each equality of a join.
    fn equality_keys(self, join: &Join) -> Vec<Expr> {
        join.on.iter().map(|(left, right)| self.pick([left, right]).clone()).collect()
    }
}

pub(crate) async fn warnings(
    plan: &LogicalPlan,
    misspelt_keys: &[JoinKey],
    lookups: &[Lookup],
    state: &SessionState,
) -> Result<Vec<Warning>> {
    let mut warnings = Vec::from_iter(repeats::check(plan, state).await?);
    for [left, right] in misspelt_keys {
        let left_rows = rows_by_key(left, state).await?;
        let right_rows = rows_by_key(right, state).await?;
        warnings.extend(spelling_warning(&left_rows, &right_rows));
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
fn count_rows_by_key(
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
    for batch in run(count_rows_by_key(Arc::clone(side).into(), [key.clone()])?, state).await? {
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
fn differently_spelt_codes<'a>(
    own: impl IntoIterator<Item = &'a String>,
    others: impl IntoIterator<Item = &'a String>,
) -> Vec<(&'a String, &'a String)> {
    let mut spellings = HashMap::<_, Vec<_>>::new();
    for (bare, code) in others.into_iter().filter_map(|code| Some((bare_code(code)?, code))) {
        spellings.entry(bare).or_default().push(code);
    }

    let unmatched = own.into_iter().filter_map(|code| {
        let other_spellings = spellings.get(&bare_code(code)?)?;
        if other_spellings.contains(&code) {
            return None;
        }
        Some((code, *other_spellings.first()?))
    });
    unmatched.collect()
}

pub(crate) fn may_be_misspelt(left: &[String], right: &[String]) -> bool {
    !differently_spelt_codes(left, right).is_empty()
        || !differently_spelt_codes(right, left).is_empty()
}

/// Warns about the side of a join that loses most rows to differently written codes. Each map has
/// the number of rows by key.
fn spelling_warning(
    left: &BTreeMap<String, i64>,
    right: &BTreeMap<String, i64>,
) -> Option<Warning> {
    let sides = [(left, right), (right, left)].into_iter().filter_map(|(own, others)| {
        let lost = differently_spelt_codes(own.keys(), others.keys());
        let lost_rows: i64 = lost.iter().map(|(code, _)| own[*code]).sum();
        let example = *lost.first()?;
        Some((lost_rows, example))
    });
    // The warning is about the side that loses most rows.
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
