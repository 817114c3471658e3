//! Traces the values of a plan to the stored columns that they are computed from.

use std::collections::BTreeSet;

use datafusion::arrow::datatypes::DataType;
use datafusion::common::tree_node::{TreeNode as _, TreeNodeRecursion};
use datafusion::common::{Column, Result};
use datafusion::logical_expr::{BinaryExpr, Expr, LogicalPlan, Operator};
use dela_tables::Period;

/// The functions whose arguments name the period of their result.
const NAMING_PERIODS: [&str; 3] = ["date_part", "date_trunc", "format_time"];

/// A stored column that a value depends on.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Source {
    /// The index of its scan.
    pub(super) scan: usize,
    pub(super) name: String,
    /// If it has dates: the period within which the value no longer tells them apart.
    pub(super) period: Option<Period>,
    /// Whether the value is a month or a quarter without its year.
    pub(super) lacks_year: bool,
}

impl Source {
    /// Returns a column as a scan reads it.
    pub(super) fn stored(scan: usize, column: &Column) -> Self {
        Self { scan, name: column.name.clone(), period: None, lacks_year: false }
    }
}

pub(super) type Sources = BTreeSet<Source>;

/// The columns of a step of the plan, and the least number of its rows as far as that is known.
#[derive(Default)]
pub(super) struct Output {
    pub(super) columns: Vec<(Column, Sources)>,
    pub(super) rows: usize,
    /// Whether each column with a stored name has its stored values.
    pub(super) is_scan: bool,
}

pub(super) fn is_scan(plan: &LogicalPlan, input: &Output) -> bool {
    match plan {
        LogicalPlan::TableScan(_) => true,
        LogicalPlan::SubqueryAlias(_) => input.is_scan,
        // The optimiser computes the common parts of aggregates here, under new names.
        LogicalPlan::Projection(step) => {
            let is_common_part = |value: &Expr| {
                let (_, name) = value.qualified_name();
                name.starts_with("__")
            };
            input.is_scan
                && step
                    .expr
                    .iter()
                    .all(|value| value.try_as_col().is_some() || is_common_part(value))
        }
        _ => false,
    }
}

/// Returns the groups that keep their values apart in every row of a result. `ROLLUP` also adds
/// them up, and a division joins them, as it does the years of a decade.
pub(super) fn strict_groups(groups: &[Expr]) -> Result<Vec<Expr>> {
    let joins_values = |part: &Expr| {
        Ok(matches!(
            part,
            Expr::GroupingSet(_) | Expr::BinaryExpr(BinaryExpr { op: Operator::Divide, .. })
        ))
    };
    let mut strict = Vec::new();
    for group in groups {
        if !group.exists(joins_values)? {
            strict.push(group.clone());
        }
    }
    Ok(strict)
}

/// Returns whether an aggregate or another wrapper has a product as its only value.
pub(super) fn is_product(expression: &Expr) -> bool {
    match (expression, &*value_operands(expression)) {
        (Expr::BinaryExpr(binary), _) if binary.op == Operator::Multiply => true,
        (_, [only]) => is_product(only),
        _ => false,
    }
}

fn operands(expression: &Expr) -> Vec<&Expr> {
    let mut operands = Vec::new();
    let visited = expression.apply_children(|part| {
        operands.push(part);
        Ok(TreeNodeRecursion::Continue)
    });
    visited.map_or(Vec::new(), |_| operands)
}

/// Returns the parts of an expression without conditions and divisors, which a sum does not add.
fn value_operands(expression: &Expr) -> Vec<&Expr> {
    match expression {
        Expr::Case(case) => {
            let results = case.when_then_expr.iter().map(|(_, value)| value);
            results.chain(&case.else_expr).map(Box::as_ref).collect()
        }
        Expr::BinaryExpr(binary) if binary.op == Operator::Divide => vec![&binary.left],
        // Only comparisons have a negation.
        Expr::BinaryExpr(binary) if binary.op.negate().is_some() => Vec::new(),
        Expr::AggregateFunction(call) if call.func.name() == "count" => Vec::new(),
        Expr::AggregateFunction(call) => call.params.args.iter().collect(),
        Expr::WindowFunction(call) => call.params.args.iter().collect(),
        other => operands(other),
    }
}

/// Returns the columns whose values a sum of an expression adds.
pub(crate) fn value_columns(expression: &Expr) -> Vec<Column> {
    match expression {
        Expr::Column(column) => vec![column.clone()],
        other => value_operands(other).into_iter().flat_map(value_columns).collect(),
    }
}

/// Returns the period to which an expression reduces a date. One that is not known counts as a year.
fn period_of(expression: &Expr) -> Option<Period> {
    match expression {
        Expr::Cast(cast) if *cast.field.data_type() == DataType::Date32 => Some(Period::Day),
        Expr::BinaryExpr(binary)
            if matches!(
                binary.op,
                Operator::Gt | Operator::GtEq | Operator::Lt | Operator::LtEq
            ) =>
        {
            Some(Period::Year)
        }
        Expr::ScalarFunction(call)
            if !["period_day", "period_start", "to_local_time"].contains(&call.name()) =>
        {
            Some(guess_period(&call.args))
        }
        _ => None,
    }
}

/// Guesses the period of a function's result from its literal arguments, such as a unit or a pattern.
fn guess_period(arguments: &[Expr]) -> Period {
    let literals: String =
        arguments.iter().filter_map(Expr::as_literal).map(ToString::to_string).collect();
    let literals = literals.to_lowercase();
    let mentions =
        |fragments: &[&str]| fragments.iter().any(|fragment| literals.contains(fragment));

    if mentions(&["day", "dd", "%d", "do", "dy", "w", "hour", "hh", "minute"]) {
        Period::Day
    } else if mentions(&["mon", "mm", "%m", "7"]) {
        // The first 7 characters of a date, as in `left(date, 7)`, are its month.
        Period::Month
    } else if mentions(&["q"]) {
        Period::Quarter
    } else {
        Period::Year
    }
}

/// Returns whether an expression takes the month or the quarter of a date, but not its year.
fn drops_year(expression: &Expr) -> bool {
    let Expr::ScalarFunction(call) = expression else { return false };
    let mut formats = call.args.iter().filter_map(Expr::as_literal).map(ToString::to_string);
    ["date_part", "format_time"].contains(&call.name())
        && matches!(period_of(expression), Some(Period::Month | Period::Quarter))
        && !formats.any(|format| format.contains(['y', 'Y']))
}

impl Output {
    pub(super) fn sources_of(&self, column: &Column) -> Sources {
        let is_same = |other: &Column| {
            other.name == column.name
                && (column.relation.is_none() || other.relation == column.relation)
        };
        self.columns
            .iter()
            .filter(|(other, _)| is_same(other))
            .flat_map(|(_, sources)| sources.clone())
            .collect()
    }

    pub(super) fn used_by<'e>(&self, expressions: impl IntoIterator<Item = &'e Expr>) -> Sources {
        expressions.into_iter().flat_map(|expression| self.trace(expression, operands)).collect()
    }

    /// Like [`Self::used_by`], without conditions and divisors.
    pub(super) fn value_sources(&self, expression: &Expr) -> Sources {
        self.trace(expression, value_operands)
    }

    fn trace(&self, expression: &Expr, operands_of: fn(&Expr) -> Vec<&Expr>) -> Sources {
        if let Expr::Column(column) = expression {
            return self.sources_of(column);
        }

        let reduced_to = period_of(expression);
        let names_period = match expression {
            Expr::ScalarFunction(call) => NAMING_PERIODS.contains(&call.name()),
            _ => false,
        };

        let sources =
            operands_of(expression).into_iter().flat_map(|part| self.trace(part, operands_of));
        let drops_year = drops_year(expression);
        let reduce = |source: Source| {
            let period = match source.period {
                // A date that is still exact gets the period of this expression, if it has one.
                None | Some(Period::Day) => reduced_to.or(source.period),
                // A reduced one changes only in a function that names its period.
                Some(_) if names_period => reduced_to.min(source.period),
                unchanged => unchanged,
            };
            Source { period, lacks_year: source.lacks_year || drops_year, ..source }
        };
        sources.map(reduce).collect()
    }
}
