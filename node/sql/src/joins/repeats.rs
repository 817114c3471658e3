//! Finds the aggregates whose own rows a join repeats.
//!
//! A row can only be repeated if the other side of a join has a key twice. If so, the rows are numbered
//! before the joins, and the check counts the numbers that a group gets more than once.

use std::collections::HashMap;
use std::sync::Arc;

use datafusion::common::tree_node::TreeNodeRecursion;
use datafusion::common::{Column, Result, ScalarValue};
use datafusion::execution::SessionState;
use datafusion::functions_aggregate::expr_fn::{count, sum};
use datafusion::functions_window::expr_fn::row_number;
use datafusion::logical_expr::utils::grouping_set_to_exprlist;
use datafusion::logical_expr::{
    Expr, Join, JoinType, LogicalPlan, LogicalPlanBuilder, Operator, ident, lit,
};
use dela_tables::{Function, Warning, WarningCode};

use super::{ROWS, counted, run};
use crate::usage::{function, value_columns, warning};

/// The most joined rows that are examined, which takes about 100 MB.
const EXAMINED_MAX: u32 = 1_000_000;

/// The ways to choose a side in each of five nested joins.
const PATHS_MAX: usize = 32;

/// The name of a row's number.
const NUMBER: &str = "__number";

/// The other side of a join, and its keys.
type Counterpart = (Arc<LogicalPlan>, Vec<Expr>);

/// An aggregate that repeated rows would change.
#[derive(Clone)]
struct Call {
    input: Arc<LogicalPlan>,
    groups: Vec<Expr>,
    /// The condition for a row to contribute.
    contributes: Expr,
    /// The columns that it adds. A count has none.
    columns: Vec<Column>,
    is_average: bool,
}

impl Call {
    /// Returns one call for each term of a sum, because `sum(a - b)` adds up both columns.
    fn of(call: &Expr, input: &Arc<LogicalPlan>, groups: &[&Expr]) -> Option<Vec<Self>> {
        let call = call.clone().unalias_nested().data;
        // Repeated rows do not change a minimum or a maximum.
        let function =
            function(&call).filter(|kind| !matches!(kind, Function::Min | Function::Max))?;
        let columns = value_columns(&call);

        let (values, filter, groups) = match call {
            Expr::AggregateFunction(call) if !call.params.distinct => {
                (call.params.args, call.params.filter, groups.iter().copied().cloned().collect())
            }
            Expr::WindowFunction(call) => {
                (call.params.args, call.params.filter, call.params.partition_by)
            }
            _ => return None,
        };

        let value = values.into_iter().next()?;
        let mut added = terms(&value);
        added.retain(|term| function == Function::Sum && !term.is_empty());

        // A row for which a summed `CASE` gives 0 adds nothing, however often it is repeated.
        let has_value = if function == Function::Sum && matches!(value, Expr::Case(_)) {
            value.not_eq(lit(0))
        } else {
            value.is_not_null()
        };
        let contributes = match filter {
            Some(filter) => has_value.and(*filter),
            None => has_value,
        };

        let whole = Self {
            input: Arc::clone(input),
            groups,
            contributes,
            columns,
            is_average: function == Function::Avg,
        };
        if added.is_empty() {
            return Some(vec![whole]);
        }
        Some(added.into_iter().map(|columns| Self { columns, ..whole.clone() }).collect())
    }
}

/// Returns the columns in each term of an expression.
fn terms(value: &Expr) -> Vec<Vec<Column>> {
    match value {
        Expr::Cast(cast) => terms(&cast.expr),
        Expr::BinaryExpr(binary) if matches!(binary.op, Operator::Plus | Operator::Minus) => {
            [terms(&binary.left), terms(&binary.right)].concat()
        }
        other => vec![value_columns(other)],
    }
}

pub(super) async fn check(plan: &LogicalPlan, state: &SessionState) -> Result<Option<Warning>> {
    let mut calls = Vec::new();
    plan.apply_with_subqueries(|step| {
        let (expressions, input, groups) = match step {
            LogicalPlan::Aggregate(step) => {
                (&step.aggr_expr, &step.input, grouping_set_to_exprlist(&step.group_expr)?)
            }
            LogicalPlan::Window(step) => (&step.window_expr, &step.input, Vec::new()),
            _ => return Ok(TreeNodeRecursion::Continue),
        };
        calls
            .extend(expressions.iter().filter_map(|call| Call::of(call, input, &groups)).flatten());
        Ok(TreeNodeRecursion::Continue)
    })?;

    let mut checker = Checker { state, has_repeated_keys: HashMap::new() };
    for call in calls {
        if let Some(warning) = checker.check(&call).await? {
            return Ok(Some(warning));
        }
    }
    Ok(None)
}

struct Checker<'a> {
    state: &'a SessionState,
    has_repeated_keys: HashMap<Counterpart, bool>,
}

impl Checker<'_> {
    /// Returns the number of rows, and of their distinct keys.
    async fn count(&self, plan: LogicalPlanBuilder, keys: Vec<Expr>) -> Result<[i64; 2]> {
        let totals = counted(plan, keys)?
            .aggregate(Vec::<Expr>::new(), [sum(ident(ROWS)), count(ident(ROWS))])?;
        let batches = run(totals, self.state).await?;
        let Some(batch) = batches.first() else { return Ok([0, 0]) };

        let cell = |index| match ScalarValue::try_from_array(batch.column(index), 0)? {
            ScalarValue::Int64(Some(count)) => Result::<_>::Ok(count),
            _ => Ok(0),
        };
        Ok([cell(0)?, cell(1)?])
    }

    async fn may_repeat(&mut self, counterpart: Counterpart) -> Result<bool> {
        if let Some(known) = self.has_repeated_keys.get(&counterpart) {
            return Ok(*known);
        }
        let (side, keys) = counterpart.clone();
        let examined = LogicalPlanBuilder::from(side).limit(0, Some(EXAMINED_MAX as usize))?;
        let [rows, distinct] = self.count(examined, keys).await?;
        let may_repeat = rows > distinct || rows == i64::from(EXAMINED_MAX);
        Ok(*self.has_repeated_keys.entry(counterpart).or_insert(may_repeat))
    }

    /// Checks the rows that a call's columns come from. A count, or a product of several
    /// tables, is sound if the rows of one of them are not repeated.
    async fn check(&mut self, call: &Call) -> Result<Option<Warning>> {
        let mut suspects = Vec::new();
        for sides in 0..PATHS_MAX {
            let mut counterparts = Vec::new();
            let numbered = number_rows(&call.input, &call.columns, sides, &mut counterparts)?;
            let mut is_possible = false;
            for counterpart in counterparts {
                is_possible = is_possible || self.may_repeat(counterpart).await?;
            }
            if !is_possible {
                return Ok(None);
            }
            if !suspects.contains(&numbered) {
                suspects.push(numbered);
            }
        }

        let mut found = None;
        for numbered in suspects {
            let Some(own) = self.repeats(call, numbered).await? else { return Ok(None) };
            found.get_or_insert(own);
        }
        Ok(found)
    }

    async fn repeats(&self, call: &Call, numbered: LogicalPlan) -> Result<Option<Warning>> {
        let examined = LogicalPlanBuilder::from(numbered)
            .filter(call.contributes.clone())?
            .limit(0, Some(EXAMINED_MAX as usize))?;
        let examined = examined.filter(ident(NUMBER).is_not_null())?;
        let [rows, distinct] = self
            .count(examined.clone(), call.groups.iter().cloned().chain([ident(NUMBER)]).collect())
            .await?;

        // The average of one repeated value is that value.
        if call.is_average
            && rows < i64::from(EXAMINED_MAX)
            && self.count(examined, call.groups.clone()).await?[1] == distinct
        {
            return Ok(None);
        }

        let (swedish, english) = match (rows > distinct, rows == i64::from(EXAMINED_MAX)) {
            (false, false) => return Ok(None),
            (true, false) => (
                format!("gör {distinct} rader till {rows}"),
                format!("turns {distinct} rows into {rows}"),
            ),
            (true, true) => (
                format!("gör de första {distinct} raderna till {rows}"),
                format!("turns the first {distinct} rows into {rows}"),
            ),
            (false, true) => (
                "kan ge flera träffar för en rad".to_owned(),
                "may find several matches for a row".to_owned(),
            ),
        };

        Ok(Some(warning(
            WarningCode::JoinRepeatsRows,
            format!(
                "En JOIN {swedish}, och då räknas samma värde flera gånger. Saknas ett villkor, som året?"
            ),
            format!(
                "A join {english}, and the same value then counts several times. Is a condition missing, such as the year?"
            ),
        )))
    }
}

/// Returns a plan with the column [`NUMBER`], which identifies the row that some columns come from. It
/// notes the counterpart in each join after that. Where the columns leave a choice, the bits of
/// `sides` choose a side of each join.
fn number_rows(
    plan: &LogicalPlan,
    columns: &[Column],
    sides: usize,
    counterparts: &mut Vec<Counterpart>,
) -> Result<LogicalPlan> {
    let indices =
        || columns.iter().filter_map(|column| plan.schema().maybe_index_of_column(column));
    let within = |input: &LogicalPlan| -> Vec<Column> {
        columns.iter().filter(|column| input.schema().has_column(column)).cloned().collect()
    };

    let mut inputs: Vec<LogicalPlan> = plan.inputs().into_iter().cloned().collect();
    match plan {
        LogicalPlan::Projection(step) => {
            let inner: Vec<_> =
                indices().flat_map(|index| value_columns(&step.expr[index])).collect();
            if inner.is_empty() == columns.is_empty() {
                let input = number_rows(&step.input, &inner, sides, counterparts)?;
                return LogicalPlanBuilder::from(input)
                    .project(step.expr.iter().cloned().chain([ident(NUMBER)]))?
                    .build();
            }
        }
        LogicalPlan::SubqueryAlias(_)
        | LogicalPlan::Filter(_)
        | LogicalPlan::Sort(_)
        | LogicalPlan::Limit(_)
        | LogicalPlan::Window(_) => {
            let names = inputs[0].schema().columns();
            if let Some(inner) =
                indices().map(|index| names.get(index).cloned()).collect::<Option<Vec<_>>>()
            {
                return plan.with_new_exprs(
                    plan.expressions(),
                    vec![number_rows(&inputs[0], &inner, sides, counterparts)?],
                );
            }
        }
        LogicalPlan::Join(join) => {
            if let Some(side) = kept_sides(join, sides & 1)
                .into_iter()
                .find(|side| columns.is_empty() || !within(&inputs[*side]).is_empty())
            {
                if join.join_type == JoinType::Inner || join.join_type.is_outer() {
                    // The counterpart is the other side of the join, with its keys.
                    let keys = join.on.iter().map(|(left, right)| [right, left][side].clone());
                    counterparts
                        .push((Arc::clone([&join.right, &join.left][side]), keys.collect()));
                }
                inputs[side] =
                    number_rows(&inputs[side], &within(&inputs[side]), sides >> 1, counterparts)?;
                return plan.with_new_exprs(plan.expressions(), inputs);
            }
        }
        _ => {}
    }

    LogicalPlanBuilder::from(plan.clone()).window([row_number().alias(NUMBER)])?.build()
}

/// Returns the sides whose columns a join passes on, the preferred one first.
fn kept_sides(join: &Join, preferred: usize) -> Vec<usize> {
    match join.join_type {
        JoinType::LeftSemi | JoinType::LeftAnti | JoinType::LeftMark => vec![0],
        JoinType::RightSemi | JoinType::RightAnti | JoinType::RightMark => vec![1],
        JoinType::Inner | JoinType::Left | JoinType::Right | JoinType::Full => {
            vec![preferred, 1 - preferred]
        }
    }
}
