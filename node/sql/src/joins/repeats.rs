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

use super::{ROWS, Side, count_rows_by_key, run};
use crate::usage::{function, value_columns, warning};

/// The most joined rows that are examined, which takes about 100 MB.
const EXAMINED_MAX: u32 = 1_000_000;

/// The ways to choose a side in each of five nested joins.
const PATHS_MAX: usize = 32;

/// The name of a row's number.
const ROW_NUMBER: &str = "__number";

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
        let mut summed_terms = columns_by_term(&value);
        summed_terms.retain(|term| function == Function::Sum && !term.is_empty());

        // A row for which a summed `CASE` gives 0 adds nothing, however often it is repeated.
        let uncast = if let Expr::Cast(cast) = &value { &*cast.expr } else { &value };
        let has_value = if function == Function::Sum && matches!(uncast, Expr::Case(_)) {
            value.not_eq(lit(0))
        } else {
            value.is_not_null()
        };
        let contributes = match filter {
            Some(filter) => has_value.and(*filter),
            None => has_value,
        };

        let whole_call = Self {
            input: Arc::clone(input),
            groups,
            contributes,
            columns,
            is_average: function == Function::Avg,
        };
        if summed_terms.is_empty() {
            return Some(vec![whole_call]);
        }
        Some(
            summed_terms
                .into_iter()
                .map(|columns| Self { columns, ..whole_call.clone() })
                .collect(),
        )
    }
}

/// Returns the columns in each term of an expression.
fn columns_by_term(value: &Expr) -> Vec<Vec<Column>> {
    match value {
        Expr::Cast(cast) => columns_by_term(&cast.expr),
        Expr::BinaryExpr(binary) if matches!(binary.op, Operator::Plus | Operator::Minus) => {
            [columns_by_term(&binary.left), columns_by_term(&binary.right)].concat()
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

#[derive(Default)]
struct RowCounts {
    rows: i64,
    /// The number of distinct keys among them.
    distinct: i64,
}

struct Checker<'a> {
    state: &'a SessionState,
    has_repeated_keys: HashMap<Counterpart, bool>,
}

impl Checker<'_> {
    /// Returns the number of rows, and of their distinct keys.
    async fn count_rows(&self, plan: LogicalPlanBuilder, keys: Vec<Expr>) -> Result<RowCounts> {
        let totals = count_rows_by_key(plan, keys)?
            .aggregate(Vec::<Expr>::new(), [sum(ident(ROWS)), count(ident(ROWS))])?;
        let batches = run(totals, self.state).await?;
        let Some(batch) = batches.first() else { return Ok(RowCounts::default()) };

        let count_in_column = |index| match ScalarValue::try_from_array(batch.column(index), 0)? {
            ScalarValue::Int64(Some(count)) => Result::<_>::Ok(count),
            _ => Ok(0),
        };
        Ok(RowCounts { rows: count_in_column(0)?, distinct: count_in_column(1)? })
    }

    async fn may_repeat(&mut self, counterpart: Counterpart) -> Result<bool> {
        if let Some(known) = self.has_repeated_keys.get(&counterpart) {
            return Ok(*known);
        }
        let (side, keys) = counterpart.clone();
        let examined = LogicalPlanBuilder::from(side).limit(0, Some(EXAMINED_MAX as usize))?;
        let RowCounts { rows, distinct } = self.count_rows(examined, keys).await?;
        // At the limit, a repeated key may be among the rows that were not examined.
        let may_repeat = rows > distinct || rows == i64::from(EXAMINED_MAX);
        Ok(*self.has_repeated_keys.entry(counterpart).or_insert(may_repeat))
    }

    /// Checks the rows that a call's columns come from. A count, or a product of several
    /// tables, is sound if the rows of one of them are not repeated.
    async fn check(&mut self, call: &Call) -> Result<Option<Warning>> {
        // A count, or a product of several tables, is sound if the rows of any one table are not
        // repeated. So each way to choose a side of each join is tried, first by its keys alone.
        let mut suspect_plans = Vec::new();
        for side_choices in 0..PATHS_MAX {
            let mut counterparts = Vec::new();
            let numbered =
                number_rows(&call.input, &call.columns, side_choices, &mut counterparts)?;
            if !self.any_may_repeat(counterparts).await? {
                return Ok(None);
            }
            if !suspect_plans.contains(&numbered) {
                suspect_plans.push(numbered);
            }
        }

        let mut first_warning = None;
        for numbered in suspect_plans {
            let Some(warning) = self.warn_if_repeated(call, numbered).await? else {
                return Ok(None);
            };
            first_warning.get_or_insert(warning);
        }
        Ok(first_warning)
    }

    async fn any_may_repeat(&mut self, counterparts: Vec<Counterpart>) -> Result<bool> {
        for counterpart in counterparts {
            if self.may_repeat(counterpart).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn warn_if_repeated(
        &self,
        call: &Call,
        numbered: LogicalPlan,
    ) -> Result<Option<Warning>> {
        let examined = LogicalPlanBuilder::from(numbered)
            .filter(call.contributes.clone())?
            .limit(0, Some(EXAMINED_MAX as usize))?;
        let examined = examined.filter(ident(ROW_NUMBER).is_not_null())?;
        let groups_and_number = call.groups.iter().cloned().chain([ident(ROW_NUMBER)]).collect();
        let RowCounts { rows, distinct } =
            self.count_rows(examined.clone(), groups_and_number).await?;
        let has_repeats = rows > distinct;
        let has_reached_limit = rows == i64::from(EXAMINED_MAX);

        // The average of one repeated value is that value.
        if call.is_average && !has_reached_limit {
            let group_count = self.count_rows(examined, call.groups.clone()).await?.distinct;
            if group_count == distinct {
                return Ok(None);
            }
        }

        let (swedish, english) = match (has_repeats, has_reached_limit) {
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

/// Returns a plan with the column [`ROW_NUMBER`], which identifies the row that some columns come from.
/// It notes the counterpart in each join after that. Where the columns leave a choice, the bits of
/// `side_choices` choose a side of each join.
fn number_rows(
    plan: &LogicalPlan,
    columns: &[Column],
    side_choices: usize,
    counterparts: &mut Vec<Counterpart>,
) -> Result<LogicalPlan> {
    let indices =
        || columns.iter().filter_map(|column| plan.schema().maybe_index_of_column(column));

    // The numbering moves down to the step's input, for as long as the columns can be traced there.
    match plan {
        LogicalPlan::Projection(step) => {
            let input_columns: Vec<_> =
                indices().flat_map(|index| value_columns(&step.expr[index])).collect();
            let is_traced = input_columns.is_empty() == columns.is_empty();
            if is_traced {
                let input = number_rows(&step.input, &input_columns, side_choices, counterparts)?;
                let values = step.expr.iter().cloned().chain([ident(ROW_NUMBER)]);
                return LogicalPlanBuilder::from(input).project(values)?.build();
            }
        }
        LogicalPlan::SubqueryAlias(_)
        | LogicalPlan::Filter(_)
        | LogicalPlan::Sort(_)
        | LogicalPlan::Limit(_)
        | LogicalPlan::Window(_) => {
            // These steps keep their input's columns in the same positions.
            let input = plan.inputs()[0];
            let names = input.schema().columns();
            let input_columns: Option<Vec<_>> =
                indices().map(|index| names.get(index).cloned()).collect();
            if let Some(input_columns) = input_columns {
                let input = number_rows(input, &input_columns, side_choices, counterparts)?;
                return plan.with_new_exprs(plan.expressions(), vec![input]);
            }
        }
        LogicalPlan::Join(join) => {
            if let Some(inputs) = number_join_side(join, columns, side_choices, counterparts)? {
                return plan.with_new_exprs(plan.expressions(), inputs);
            }
        }
        _ => {}
    }

    LogicalPlanBuilder::from(plan.clone()).window([row_number().alias(ROW_NUMBER)])?.build()
}

/// Numbers the rows of the side of a join that has some columns, and returns both inputs.
fn number_join_side(
    join: &Join,
    columns: &[Column],
    side_choices: usize,
    counterparts: &mut Vec<Counterpart>,
) -> Result<Option<Vec<LogicalPlan>>> {
    let columns_in = |side: Side| -> Vec<Column> {
        let schema = side.input(join).schema();
        columns.iter().filter(|column| schema.has_column(column)).cloned().collect()
    };

    // The lowest bit is the choice for this join, and the others are for the joins below it.
    let preferred = if side_choices & 1 == 0 { Side::Left } else { Side::Right };
    let mut candidates = kept_sides(join, preferred).into_iter();
    let Some(side) = candidates.find(|side| columns.is_empty() || !columns_in(*side).is_empty())
    else {
        return Ok(None);
    };

    let other = side.other();
    if join.join_type == JoinType::Inner || join.join_type.is_outer() {
        counterparts.push((Arc::clone(other.input(join)), other.equality_keys(join)));
    }

    let numbered =
        number_rows(side.input(join), &columns_in(side), side_choices >> 1, counterparts)?;
    let unchanged = LogicalPlan::clone(other.input(join));
    Ok(Some(match side {
        Side::Left => vec![numbered, unchanged],
        Side::Right => vec![unchanged, numbered],
    }))
}

/// Returns the sides whose columns a join passes on, the preferred one first.
fn kept_sides(join: &Join, preferred: Side) -> Vec<Side> {
    match join.join_type {
        JoinType::LeftSemi | JoinType::LeftAnti | JoinType::LeftMark => vec![Side::Left],
        JoinType::RightSemi | JoinType::RightAnti | JoinType::RightMark => vec![Side::Right],
        JoinType::Inner | JoinType::Left | JoinType::Right | JoinType::Full => {
            vec![preferred, preferred.other()]
        }
    }
}
