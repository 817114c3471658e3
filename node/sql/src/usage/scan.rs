//! Describes the filters of a scan to the table engine, which then tallies its rows.

use std::collections::BTreeMap;
use std::sync::Arc;

use datafusion::arrow::array::{ArrayRef, Date32Array, Int64Array, StringArray};
use datafusion::arrow::compute::cast;
use datafusion::catalog::Session;
use datafusion::common::Result;
use datafusion::common::tree_node::TreeNode as _;
use datafusion::logical_expr::utils::split_binary;
use datafusion::logical_expr::{Expr, Operator, TableScan};
use dela_tables::basis::{Condition, DayRange, DaySet, Needs, Scope, Tally};
use dela_tables::specification::columns::PUBLISHER;
use dela_tables::{Function, QueryError, Request, RowSet, Warning, WarningCode};

use super::warning;
use crate::arrays::StoredColumn;
use crate::error::{explain, external};
use crate::joins::picks_year;
use crate::provider::{Predicate, StoredTable};

/// The most days that a filter is tried on: about 270 years.
const DAYS_TRIED_MAX: i64 = 100_000;

/// One reading of a stored table.
#[derive(Clone)]
pub(super) struct Scanned {
    pub(super) stored: Arc<StoredTable>,
    pub(super) rows: Arc<RowSet>,
    filters: Vec<Expr>,
    /// The columns that later steps get.
    projected: Vec<String>,
    /// The columns that joins and later filters test.
    pub(super) tested: BTreeMap<String, Needs>,
    /// The aggregates of its rows.
    pub(super) requests: Vec<Request>,
    /// The aggregates that have a condition of their own on its dates.
    pub(super) conditional: Vec<(Expr, Request)>,
    /// Whether an aggregate puts the same month or quarter of all years in one group.
    pub(super) pools_years: bool,
}

/// Returns what a filter needs of a column. One that tests the column for `NULL` provides for it.
pub(super) fn needs(filter: &Expr, has_column: impl Fn(&Expr) -> bool) -> Result<Needs> {
    let tests_null = filter.exists(|part| {
        Ok(matches!(part, Expr::IsNull(tested) | Expr::IsNotNull(tested) if has_column(tested)))
    })?;
    Ok(if tests_null { Needs::Column } else { Needs::Value })
}

impl Scanned {
    pub(super) fn new(scan: &TableScan, state: &dyn Session) -> Result<Self> {
        let stored = StoredTable::of_scan(scan)?;
        Ok(Self {
            rows: stored.select(state, &scan.filters)?,
            stored,
            filters: scan.filters.clone(),
            projected: scan
                .projected_schema
                .fields()
                .iter()
                .map(|field| field.name().clone())
                .collect(),
            tested: BTreeMap::new(),
            requests: Vec::new(),
            conditional: Vec::new(),
            pools_years: false,
        })
    }

    /// Returns the keys of the stored columns that the query takes from its rows.
    pub(super) fn projected_keys(&self) -> impl Iterator<Item = String> {
        self.projected.iter().filter_map(|name| Some(self.stored.field(name)?.key().to_owned()))
    }

    pub(super) fn has_one_year(&self) -> bool {
        self.filters.iter().any(|filter| picks_year(&self.stored, filter))
    }

    /// Notes an aggregate of its rows, or of those that pass a condition.
    pub(super) fn add(&mut self, request: Request, condition: Option<&Expr>) {
        if let Some(condition) = condition {
            self.conditional.push((condition.clone(), request));
        } else if let Some(known) =
            self.requests.iter_mut().find(|known| known.groups == request.groups)
        {
            known.aggregates.extend(request.aggregates);
        } else {
            self.requests.push(request);
        }
    }

    /// Returns a reading of its own for each conditional aggregate.
    pub(super) fn narrowed(&self, state: &dyn Session) -> Result<Vec<Self>> {
        let narrow = |(condition, request): &(Expr, Request)| {
            let filters = [&self.filters[..], core::slice::from_ref(condition)].concat();
            let rows = self.stored.select(state, &filters)?;
            Ok(Self { rows, filters, requests: vec![request.clone()], ..self.clone() })
        };
        self.conditional.iter().map(narrow).collect()
    }

    /// Returns whether some request of its rows has an aggregate with this function.
    pub(super) fn has_aggregate(&self, function: Function) -> bool {
        let conditional = self.conditional.iter().map(|(_, request)| request);
        let requests = self.requests.iter().chain(conditional);
        requests
            .flat_map(|request| &request.aggregates)
            .any(|aggregate| aggregate.function == function)
    }

    pub(super) fn tally(&self, request: &Request, state: &dyn Session) -> Result<Tally> {
        let mut conditions: Vec<_> =
            self.tested.iter().map(|(key, needs)| Condition::reading(key, *needs)).collect();
        let mut scope = Scope::default();
        for filter in &self.filters {
            let columns = self.stored.columns_of(filter);
            self.narrow_scope(&mut scope, filter, &columns, state)?;

            let keep_passing_rows = move |rows| {
                let kept = self.stored.keep(state, filter, rows);
                kept.map_err(|error| QueryError::Refused(explain(&error, &[]).refusal))
            };
            let needs = self.needs_by_key(filter, &columns, state)?;
            conditions.push(Condition::new(needs, Box::new(keep_passing_rows)));
        }

        let table = &self.stored.table;
        let mut tally =
            table.tally_rows(request, &self.rows, conditions, scope).map_err(external)?;
        tally.pools_years = self.pools_years;
        tally.columns.extend(self.projected_keys());
        Ok(tally)
    }

    /// Limits the days or the publishers of a scope, if a filter tests only that column.
    fn narrow_scope(
        &self,
        scope: &mut Scope,
        filter: &Expr,
        columns: &[Arc<StoredColumn>],
        state: &dyn Session,
    ) -> Result<()> {
        let [column] = columns else { return Ok(()) };
        let Some(field) = self.stored.field(&column.name) else { return Ok(()) };
        if column.reader.column.is_companion {
            return Ok(());
        }

        if field.is_time() {
            scope.limit_days(field.key(), &self.selected_days(filter, column, state)?);
        } else if field.key() == PUBLISHER
            && let Some((names, are_wanted)) = named_values(filter)
        {
            scope.limit_publishers(names, are_wanted);
        }
        Ok(())
    }

    /// Returns what a filter needs of each of its columns, by the column's key.
    fn needs_by_key(
        &self,
        filter: &Expr,
        columns: &[Arc<StoredColumn>],
        state: &dyn Session,
    ) -> Result<Vec<(String, Needs)>> {
        // A companion column, `name__text`, has the text of the cells that have another type.
        let reads_odd_texts = columns.iter().any(|column| column.reader.column.is_companion);

        let mut needs_by_key = Vec::new();
        for field in columns.iter().filter_map(|column| self.stored.field(&column.name)) {
            let key = field.key();
            let mut field_needs = needs(filter, |tested| self.reads_field(tested, key))?;
            if field_needs == Needs::Value && self.drops_empty_text(filter, key, state)? {
                field_needs = Needs::Text;
            } else if reads_odd_texts {
                field_needs = field_needs.min(Needs::Unmasked);
            }
            needs_by_key.push((key.to_owned(), field_needs));
        }
        Ok(needs_by_key)
    }

    /// Returns whether an expression reads the stored field with this key.
    fn reads_field(&self, expression: &Expr, key: &str) -> bool {
        let columns = expression.column_refs();
        columns
            .iter()
            .filter_map(|column| self.stored.field(&column.name))
            .any(|field| field.key() == key)
    }

    /// Returns whether a filter excludes some texts of a column, and loses its empty cells with them.
    fn drops_empty_text(&self, filter: &Expr, key: &str, state: &dyn Session) -> Result<bool> {
        let is_negation = match filter {
            Expr::BinaryExpr(binary) if matches!(binary.op, Operator::And | Operator::Or) => {
                return Ok(self.drops_empty_text(&binary.left, key, state)?
                    || self.drops_empty_text(&binary.right, key, state)?);
            }
            Expr::BinaryExpr(binary) => matches!(
                binary.op,
                Operator::NotEq | Operator::RegexNotMatch | Operator::RegexNotIMatch
            ),
            Expr::InList(list) => list.negated,
            Expr::Like(like) => like.negated,
            other => matches!(other, Expr::Not(_)),
        };

        let columns = self.stored.columns_of(filter);
        let [column] = &*columns else { return Ok(false) };
        if !is_negation || !column.data_type.is_string() || column.reader.column.name != key {
            return Ok(false);
        }

        // An empty cell is `NULL` in SQL, so it is lost if the filter passes `''` but not `NULL`.
        let empty_and_null = cast(&StringArray::from(vec![Some(""), None]), &column.data_type)?;
        // A cast of the empty text may fail. The filter would not have kept it then.
        let passes = Predicate::new(state, filter, &columns)?.passes(vec![empty_and_null]);
        Ok(passes.is_ok_and(|passes| passes.value(0) && !passes.value(1)))
    }

    /// Returns the days that a filter selects, by trying it on a calendar around the column's own days.
    fn selected_days(
        &self,
        filter: &Expr,
        column: &Arc<StoredColumn>,
        state: &dyn Session,
    ) -> Result<DaySet> {
        let predicate = Predicate::new(state, filter, core::slice::from_ref(column))?;
        let covered =
            self.stored.table.covered_days(&column.reader.column.name).map_err(external)?;
        let Some(covered_years) = covered.map(|days| days.widened(12)) else {
            return Ok(DayRange::ALL.into());
        };

        let reads_periods = filter.exists(|part| {
            Ok(matches!(part, Expr::ScalarFunction(call) if call.name().starts_with("period_")))
        })?;
        let compares_text = column.data_type.is_string() && !reads_periods;
        if covered_years.length() > DAYS_TRIED_MAX || compares_text {
            // The filter cannot be tried on a calendar, so it is tried on the stored values.
            return column.reader.months(&predicate.codes(column)?).map_err(external);
        }

        // The filter is tried on each day of those years, and on one more day at each end.
        let mut days: Vec<_> = (covered_years.first - 1..=covered_years.last + 1)
            .map(|day| DayRange::new(day, day))
            .collect();
        let calendar: ArrayRef = if column.data_type.is_numeric() {
            Arc::new(days.iter().map(|day| day.last_year()).collect::<Int64Array>())
        } else {
            Arc::new(days.iter().map(|day| i32::try_from(day.first).ok()).collect::<Date32Array>())
        };

        let passes = predicate.passes(vec![cast(&calendar, &column.data_type)?])?;
        // The days at the ends stand for all time before and after.
        if let Some(earliest) = days.first_mut() {
            earliest.first = DayRange::ALL.first;
        }
        if let Some(latest) = days.last_mut() {
            latest.last = DayRange::ALL.last;
        }
        Ok(passes.set_indices().map(|index| days[index]).collect())
    }

    /// Warns about the odd cells that the query meets, unless it reads their texts too.
    pub(super) fn odd_cell_warnings(&self, tally: &Tally) -> Result<Vec<Warning>> {
        let filtered = self.filters.iter().flat_map(Expr::column_refs).map(|column| &column.name);
        let used_columns: Vec<&String> = self.projected.iter().chain(filtered).collect();
        let mut warnings = Vec::new();
        for name in &used_columns {
            // Only a column with odd cells has a companion, which has their texts.
            let Some(companion) = self.stored.column(&format!("{name}__text")) else { continue };
            let Some(field) = self.stored.field(name) else { continue };
            if used_columns.contains(&&companion.name) {
                continue;
            }

            let name = field.key();
            let mut odd_rows = self.stored.table.odd_rows(name).map_err(external)?;
            if !tally.unjudged_columns.contains(name) {
                odd_rows.intersect(&self.rows);
            }

            let count = odd_rows.count();
            let swedish = format!(
                "Celler i ”{name}” som har en annan typ är NULL (högst {count}). Texten finns i ”{name}__text”."
            );
            let english = format!(
                "Cells of another type in “{name}” are NULL (up to {count}). “{name}__text” has their text."
            );
            if count > 0 {
                warnings.push(warning(WarningCode::OddCellsNull, swedish, english).about(name));
            }
        }
        Ok(warnings)
    }
}

/// Returns the texts that a column must be one of (true) or none of (false), if a filter is that simple.
fn named_values(filter: &Expr) -> Option<(Vec<String>, bool)> {
    let literal_text = |value: &Expr| Some(value.as_literal()?.try_as_str()??.to_owned());
    match filter {
        Expr::Not(inner) | Expr::IsNotTrue(inner) => {
            named_values(inner).map(|(names, are_wanted)| (names, !are_wanted))
        }
        Expr::InList(list) if list.expr.try_as_col().is_some() => {
            Some((list.list.iter().map(literal_text).collect::<Option<_>>()?, !list.negated))
        }
        Expr::BinaryExpr(binary) if binary.op == Operator::Or => {
            let choices = split_binary(filter, Operator::Or).into_iter().map(named_values);
            let wanted = choices
                .map(|choice| choice.and_then(|(names, are_wanted)| are_wanted.then_some(names)));
            Some((wanted.collect::<Option<Vec<_>>>()?.concat(), true))
        }
        Expr::BinaryExpr(binary)
            if matches!(binary.op, Operator::Eq | Operator::NotEq)
                && binary.left.try_as_col().is_some() =>
        {
            Some((vec![literal_text(&binary.right)?], binary.op == Operator::Eq))
        }
        _ => None,
    }
}
