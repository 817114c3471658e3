//! Finds out which stored columns a query groups and aggregates, so that it gets the warnings of an
//! ordinary request.
//!
//! Invariant: the warnings are about all rows that a scan reads, even if a join or a later condition
//! drops some. They may be needless, but are not missing for that reason.

use core::any::Any;
use datafusion::logical_expr::utils::grouping_set_to_exprlist;
use datafusion::physical_plan::joins::HashJoinExec;
use std::collections::BTreeSet;
use std::sync::Arc;

use datafusion::catalog::Session;
use datafusion::common::tree_node::{TreeNode as _, TreeNodeRecursion};
use datafusion::common::{Column, Result};
use datafusion::datasource::source_as_provider;
use datafusion::logical_expr::{Expr, JoinType, LogicalPlan, Operator, TableScan};
use datafusion::physical_plan::ExecutionPlan;
use datafusion::physical_plan::aggregates::AggregateExec;
use dela_tables::sql::{Report, SqlError, cautions};
use dela_tables::{
    Aggregate, BETWEEN, Function, GroupBy, Kind, Request, RowSet, Sentence, ValueType, Warning,
    WarningCode,
};

use crate::error::external;
use crate::provider::StoredTable;

/// The most pairs of rows in a join without an equality. More would only run into the time limit.
const PAIRS_MAX: usize = 1_000_000_000;

/// The stored columns that a value is computed from, each after the index of its scan.
type Sources = BTreeSet<(usize, String)>;

/// The columns of a step of the plan, and the least number of its rows as far as that is known.
#[derive(Default)]
struct Output {
    columns: Vec<(Column, Sources)>,
    rows: usize,
}

struct Scanned {
    stored: Arc<StoredTable>,
    rows: Arc<RowSet>,
    /// The filters that an ordinary request can state.
    filters: Vec<(String, String)>,
}

struct Walk<'a> {
    state: &'a dyn Session,
    scans: Vec<Scanned>,
    /// The columns that tables are joined by.
    joined: Sources,
    report: Report,
}

/// Examines an optimised plan. Refuses a join of every row with every other, if they are many.
pub(crate) fn report(plan: &LogicalPlan, state: &dyn Session) -> Result<Report> {
    let mut walk =
        Walk { state, scans: Vec::new(), joined: Sources::new(), report: Report::default() };
    walk.step(plan)?;
    Ok(walk.report)
}

impl Output {
    fn of(&self, column: &Column) -> impl Iterator<Item = (usize, String)> {
        let is_it = |it: &Column| {
            it.name == column.name && (column.relation.is_none() || it.relation == column.relation)
        };
        self.columns.iter().filter(move |it| is_it(&it.0)).flat_map(|it| it.1.clone())
    }

    fn used_by<'e>(&self, expressions: impl IntoIterator<Item = &'e Expr>) -> Sources {
        expressions.into_iter().flat_map(Expr::column_refs).flat_map(|it| self.of(it)).collect()
    }

    /// Like [`Self::used_by`], without conditions and divisors, which are not what a sum adds.
    fn value(&self, expression: &Expr) -> Sources {
        let mut sources = Sources::new();
        let visited = expression.apply(|part| {
            match part {
                Expr::Column(column) => sources.extend(self.of(column)),
                Expr::Case(case) => sources.extend(
                    case.when_then_expr
                        .iter()
                        .map(|it| &it.1)
                        .chain(&case.else_expr)
                        .flat_map(|it| self.value(it)),
                ),
                Expr::BinaryExpr(it) if it.op == Operator::Divide => {
                    sources.extend(self.value(&it.left));
                }
                Expr::BinaryExpr(it) if it.op.negate().is_some() => {}
                Expr::AggregateFunction(it) if it.func.name() == "count" => {}
                Expr::AggregateFunction(it) => {
                    sources.extend(it.params.args.iter().flat_map(|it| self.value(it)));
                }
                Expr::WindowFunction(it) => {
                    sources.extend(it.params.args.iter().flat_map(|it| self.value(it)));
                }
                _ => return Ok(TreeNodeRecursion::Continue),
            }
            Ok(TreeNodeRecursion::Jump)
        });
        visited.map(|_| sources).unwrap_or_default()
    }
}

impl Walk<'_> {
    fn step(&mut self, plan: &LogicalPlan) -> Result<Output> {
        plan.apply_subqueries(|inner| match inner {
            LogicalPlan::Subquery(it) => {
                self.step(&it.subquery).map(|_| TreeNodeRecursion::Continue)
            }
            _ => Ok(TreeNodeRecursion::Continue),
        })?;
        let (first, mut input, names) =
            (self.scans.len(), Output { rows: 1, ..Output::default() }, plan.schema().columns());
        for child in plan.inputs() {
            let Output { columns, rows } = self.step(child)?;
            input.columns.extend(columns);
            input.rows = input.rows.saturating_mul(rows);
        }
        let (mut sources, mut rows) =
            (names.iter().map(|it| input.of(it).collect()).collect::<Vec<Sources>>(), 1);
        match plan {
            LogicalPlan::TableScan(scan) => {
                rows = self.scan(scan)?;
                sources = names.iter().map(|it| [(first, it.name.clone())].into()).collect();
            }
            LogicalPlan::Projection(it) => {
                (sources, rows) = (it.expr.iter().map(|it| input.value(it)).collect(), input.rows);
            }
            LogicalPlan::SubqueryAlias(_) | LogicalPlan::Union(_) => {
                let at = |index| {
                    input
                        .columns
                        .iter()
                        .skip(index)
                        .step_by(names.len())
                        .flat_map(|it| it.1.clone())
                        .collect()
                };
                sources = (0..names.len()).map(at).collect();
                rows = if plan.inputs().len() == 1 { input.rows } else { 1 };
            }
            LogicalPlan::Aggregate(it) => {
                self.aggregate(first, &input, &it.group_expr, &it.aggr_expr)?;
                let groups = grouping_set_to_exprlist(&it.group_expr)?
                    .into_iter()
                    .map(|it| input.value(it))
                    .chain(core::iter::repeat(Sources::new()));
                sources = groups
                    .take(names.len() - it.aggr_expr.len())
                    .chain(it.aggr_expr.iter().map(|it| input.value(it)))
                    .collect();
            }
            LogicalPlan::Window(it) => self.aggregate(first, &input, &[], &it.window_expr)?,
            LogicalPlan::Join(it) if it.on.is_empty() && it.join_type == JoinType::Inner => {
                if input.rows > PAIRS_MAX {
                    return Err(external(too_many_pairs()));
                }
                rows = if it.filter.is_none() { input.rows } else { 1 };
            }
            LogicalPlan::Join(it) => self
                .joined
                .extend(input.used_by(it.on.iter().flat_map(|(left, right)| [left, right]))),
            _ => {}
        }
        Ok(Output { columns: names.into_iter().zip(sources).collect(), rows })
    }

    /// Notes a scan, and returns the number of its rows.
    fn scan(&mut self, scan: &TableScan) -> Result<usize> {
        let provider: Arc<dyn Any + Send + Sync> = source_as_provider(&scan.source)?;
        let stored = provider.downcast::<StoredTable>().map_err(|_| crate::error::not_a_query())?;
        let (rows, read) =
            (stored.select(self.state, &scan.filters)?, scan.projected_schema.columns());
        let used = read
            .iter()
            .chain(scan.filters.iter().flat_map(Expr::column_refs))
            .filter_map(|it| stored.table.field(&it.name));
        for field in used.filter(|it| it.odd_cells() > 0 && it.value_type() != ValueType::Text) {
            self.report
                .warnings
                .push((Some(stored.index), odd_cells(field.key(), field.odd_cells())));
        }
        let (count, filters) = (rows.count(), scan.filters.iter().filter_map(parameter).collect());
        self.scans.push(Scanned { stored, rows, filters });
        Ok(count.min(scan.fetch.unwrap_or(usize::MAX)))
    }

    /// Notes the aggregates of a step above the scans from `first` on.
    fn aggregate(
        &mut self,
        first: usize,
        input: &Output,
        groups: &[Expr],
        calls: &[Expr],
    ) -> Result<()> {
        for (index, Scanned { stored, rows, filters }) in self.scans.iter().enumerate().skip(first)
        {
            let own = |sources: Sources| {
                sources
                    .into_iter()
                    .filter(move |it| it.0 == index)
                    .filter_map(|it| stored.table.field(&it.1))
            };
            for call in calls.iter().map(|it| it.clone().unalias_nested().data) {
                let Some(function) = function(&call) else { continue };
                let (values, mut request) = (input.value(&call), Request::default());
                // A condition within the call, or the partition of a window, also keeps rows apart.
                let apart = &(&input.used_by([&call]) - &values) | &input.used_by(groups);
                request.groups = own(apart).map(|it| GroupBy::new(it.key(), None)).collect();
                let numbers = own(values.clone()).filter(|it| it.column().kind() == Kind::Number);
                request.aggregates = numbers.map(|it| Aggregate::new(it.key(), function)).collect();
                if !request.aggregates.is_empty() {
                    let found = cautions(&stored.table, &request, rows).map_err(external)?;
                    self.report
                        .warnings
                        .extend(found.into_iter().map(|it| (Some(stored.index), it)));
                } else if matches!(function, Function::Count | Function::Sum) {
                    request.aggregates.push(Aggregate::new("", Function::Count));
                }
                // A group from another table of a join stands for the columns that they are joined by.
                let mut names: Vec<String> =
                    request.groups.iter().map(|it| format!("{}__groupby", it.column)).collect();
                if input.used_by(groups).iter().any(|it| it.0 != index) {
                    names.extend(
                        own(self.joined.clone()).map(|it| format!("{}__groupby", it.key())),
                    );
                }
                let names = names.into_iter().chain(request.aggregates.iter().map(Aggregate::key));
                self.report.requests.push((
                    stored.index,
                    names.map(|it| (it, String::new())).chain(filters.clone()).collect(),
                ));
            }
        }
        Ok(())
    }
}

/// Returns the ordinary aggregate that has the same pitfalls as a call.
fn function(call: &Expr) -> Option<Function> {
    let name = match call {
        Expr::AggregateFunction(it) => it.func.name(),
        Expr::WindowFunction(it) => it.fun.name(),
        _ => return None,
    };
    Function::named(if name == "median" { "avg" } else { name })
}

/// Returns a condition as the parameter of an ordinary request, if it is that simple.
fn parameter(filter: &Expr) -> Option<(String, String)> {
    let literal = |it: &Expr| {
        it.as_literal()
            .filter(|it| !it.is_null() && !it.data_type().is_numeric())
            .map(ToString::to_string)
    };
    let (column, word, value) = match filter {
        Expr::Not(column) => (column, "exact", "false".to_owned()),
        Expr::InList(it) if !it.negated => {
            let values = it.list.iter().map(literal).collect::<Option<Vec<_>>>()?;
            (&it.expr, "in", values.join(&BETWEEN.to_string()))
        }
        Expr::BinaryExpr(it) => {
            // Texts have another order in SQL.
            let is_date = it.right.as_literal()?.data_type().is_temporal();
            let word = match it.op {
                Operator::Eq => "exact",
                Operator::NotEq => "differs",
                Operator::Gt | Operator::GtEq if is_date => "gte",
                Operator::LtEq if is_date => "lte",
                Operator::Lt if is_date => "lt",
                _ => return None,
            };
            (&it.left, word, literal(&it.right)?)
        }
        _ => return None,
    };
    Some((format!("{}__{word}", column.try_as_col()?.name), value))
}

/// Returns a warning if a finished plan has summed a join that has more rows than either of its sides.
pub(crate) fn repeating_join(plan: &dyn ExecutionPlan, is_summed: bool) -> Option<Warning> {
    let count = |name| Some(plan.metrics()?.sum_by_name(name)?.as_usize());
    let sides = count("input_rows").zip(count("build_input_rows")).filter(|_| is_summed);
    if let Some((one, other)) = sides
        && plan.metrics()?.output_rows()? > one.max(other) + unmatched(plan, one.min(other))
    {
        return Some(warning(
            WarningCode::JoinRepeatsRows,
            "En JOIN ger fler rader än någon av tabellerna har, så belopp kan räknas flera gånger. Saknas ett villkor, som året?",
            "A join gives more rows than either table has, so amounts may count several times. Is a condition missing, such as the year?",
        ));
    }
    let sums = plan
        .downcast_ref::<AggregateExec>()
        .is_some_and(|it| it.aggr_expr().iter().any(|it| it.fun().name() == "sum"));
    plan.children().into_iter().find_map(|it| repeating_join(&**it, is_summed || sums))
}

/// Returns how many rows of its smaller side an outer join may add without repeating any.
fn unmatched(plan: &dyn ExecutionPlan, smaller: usize) -> usize {
    if plan.downcast_ref::<HashJoinExec>().is_some_and(|it| it.join_type().is_outer()) {
        smaller
    } else {
        0
    }
}

fn warning(code: WarningCode, swedish: &str, english: &str) -> Warning {
    Warning::from_code(code, Sentence { swedish: swedish.to_owned(), english: english.to_owned() })
}

fn odd_cells(name: &str, count: usize) -> Warning {
    warning(WarningCode::OddCellsNull,
        &format!("Celler i ”{name}” som har en annan typ är NULL ({count} i hela tabellen). Texten finns i ”{name}__text”."),
        &format!("Cells of another type in “{name}” are NULL ({count} in the whole table). “{name}__text” has their text.")).about(name)
}

fn too_many_pairs() -> SqlError {
    SqlError::new(
        [
            "Frågan parar varje rad med varje annan, vilket ger över en miljard par.",
            "the query joins every row with every other, which gives over a billion pairs",
        ],
        [
            "Använd JOIN … ON med två kolumner som ska vara lika.",
            "use JOIN … ON with two columns that must be equal",
        ],
    )
}
