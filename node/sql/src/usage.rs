//! Finds out which stored columns a query filters, groups and aggregates, so that it gets the basis and
//! the warnings of an ordinary request.
//!
//! Invariant: they are about all rows that a scan reads, even if a join or a later condition drops
//! some. A warning may be needless, but is not missing for that reason.

mod lineage;
mod scan;

use std::collections::{BTreeMap, HashSet};

use datafusion::catalog::Session;
use datafusion::common::Result;
use datafusion::common::tree_node::{TreeNode as _, TreeNodeRecursion};
use datafusion::logical_expr::utils::grouping_set_to_exprlist;
use datafusion::logical_expr::{Expr, Join, JoinType, LogicalPlan, logical_plan};
use dela_tables::basis::Needs;
use dela_tables::schema::Summing;
use dela_tables::specification::columns::FILE;
use dela_tables::sql::{Report, SqlError, cautions};
use dela_tables::{
    Aggregate, Field, Function, GroupBy, Kind, Request, Sentence, Warning, WarningCode,
};

pub(crate) use self::lineage::value_columns;
use self::lineage::{Output, Source, Sources};
use self::scan::Scanned;
use crate::error::external;
use crate::joins::{self, JoinKey, Lookup, Side};

/// The most pairs of rows in a join without an equality. More would only run into the time limit.
const PAIRS_MAX: usize = 1_000_000_000;

/// The most values of a column that are searched for other spellings of a code. Codes sort by their
/// value, so the short ones come first.
const CODES_MAX: usize = 10_000;

/// How a query uses its tables.
pub(crate) struct Usage {
    pub(crate) report: Report,
    /// For each column of the result that is a stored one, its name as its own table spells it.
    pub(crate) headings: Vec<Option<String>>,
    /// The keys of joins whose columns write the same codes differently.
    pub(crate) misspelt_keys: Vec<JoinKey>,
    /// The joins that may lack a match for some of the rows that matter.
    pub(crate) lookups: Vec<Lookup>,
}

struct Walk<'a> {
    state: &'a dyn Session,
    scans: Vec<Scanned>,
    /// The pairs of columns that tables are joined by.
    joined: Vec<[Sources; 2]>,
    /// The scans whose numbers a sum needs.
    summed_scans: HashSet<usize>,
    /// The joins that can drop rows, each with the columns of its keys on both sides.
    keyed_joins: Vec<(Join, [Sources; 2])>,
    misspelt_keys: Vec<JoinKey>,
}

/// Examines an optimised plan. Refuses a join of every row with every other, if they are many.
pub(crate) fn examine(plan: &LogicalPlan, state: &dyn Session) -> Result<Usage> {
    let mut walk = Walk {
        state,
        scans: Vec::new(),
        joined: Vec::new(),
        summed_scans: HashSet::new(),
        keyed_joins: Vec::new(),
        misspelt_keys: Vec::new(),
    };
    let output = walk.walk_step(plan)?;

    let mut report = Report::default();
    let narrowed: Vec<_> =
        walk.scans.iter().map(|scan| scan.narrowed(state)).collect::<Result<_>>()?;
    for scanned in walk.scans.iter().chain(narrowed.iter().flatten()) {
        add_scan_to_report(&mut report, scanned, state)?;
    }

    let headings = output.columns.iter().map(|(column, sources)| {
        let source = sources.iter().find(|source| source.name == column.name)?;
        Some(walk.scans[source.scan].stored.column(&source.name)?.reader.column.name.clone())
    });
    Ok(Usage {
        report,
        headings: headings.collect(),
        lookups: walk.lookups()?,
        misspelt_keys: walk.misspelt_keys,
    })
}

/// Adds the columns that a scan reads, its warnings, and the tally of each of its requests.
fn add_scan_to_report(report: &mut Report, scanned: &Scanned, state: &dyn Session) -> Result<()> {
    let table = &scanned.stored.table;
    let table_index = scanned.stored.index;
    // A scan without aggregates lists rows, as the default request does.
    let is_listing = scanned.requests.is_empty() && scanned.conditional.is_empty();
    let listing_request = is_listing.then(Request::default);

    for request in scanned.requests.iter().chain(&listing_request) {
        let tally = scanned.tally(request, state)?;
        let read_keys = tally.columns.iter().cloned().chain(scanned.projected_keys());
        report.columns.extend(read_keys.map(|key| (table_index, key)));

        let mut warnings = scanned.odd_cell_warnings(&tally)?;
        warnings.extend(aggregate_warnings(scanned, request)?);
        report.warnings.extend(warnings.into_iter().map(|warning| (Some(table_index), warning)));

        let has_source_files = table.field(FILE).is_some();
        if !is_listing || has_source_files {
            report.tallies.push((table_index, tally));
        }
    }
    Ok(())
}

fn aggregate_warnings(scanned: &Scanned, request: &Request) -> Result<Vec<Warning>> {
    let table = &scanned.stored.table;
    let mut request = request.clone();
    // Only a count of snapshots can mislead.
    if !table.fields().iter().any(Field::names_snapshots) {
        request.aggregates.retain(|aggregate| aggregate.function != Function::Count);
    }
    if request.aggregates.is_empty() {
        return Ok(Vec::new());
    }
    cautions(table, &request, &scanned.rows).map_err(external)
}

/// Returns the sources of each of the `count` columns of a union or an alias.
fn sources_by_position(input: &Output, count: usize) -> Vec<Sources> {
    // The inputs' columns are concatenated, and are matched by position.
    let sources_at = |position| {
        let columns = input.columns.iter().skip(position).step_by(count);
        columns.flat_map(|(_, sources)| sources.clone()).collect()
    };
    (0..count).map(sources_at).collect()
}

/// An aggregate of a query, with the stored columns that it depends on.
struct TracedAggregate<'e> {
    function: Function,
    /// The columns that it aggregates.
    values: Sources,
    /// The columns that keep its rows apart.
    groups: Sources,
    /// Whether it aggregates an amount that is multiplied by something.
    is_scaled: bool,
    /// The column and the condition of a `FILTER` that only tests a stored date.
    date_filter: Option<(Source, &'e Expr)>,
}

fn is_amount(field: &Field) -> bool {
    field.column().meaning().summing == Summing::Always
}

/// Returns whether the ordinary aggregate accepts a field.
fn applies_to(function: Function, field: &Field) -> bool {
    match function {
        Function::Count => true,
        Function::Min | Function::Max => matches!(field.column().kind(), Kind::Number | Kind::Date),
        _ => field.column().kind() == Kind::Number,
    }
}

impl Walk<'_> {
    fn field(&self, source: &Source) -> Option<&Field> {
        self.scans[source.scan].stored.field(&source.name)
    }

    /// Notes what a step of the plan and its inputs use, and returns the sources of its columns.
    fn walk_step(&mut self, plan: &LogicalPlan) -> Result<Output> {
        self.walk_subqueries(plan)?;
        // The scans below this step get the indices from `first_scan` on.
        let first_scan = self.scans.len();
        let input = self.walk_inputs(plan)?;

        // By default, a column has the sources of the input's column with the same name.
        let names = plan.schema().columns();
        let mut sources: Vec<Sources> = names.iter().map(|name| input.sources_of(name)).collect();
        let mut rows_min = 1;
        match plan {
            LogicalPlan::TableScan(scan) => {
                let scanned = Scanned::new(scan, self.state)?;
                rows_min = scanned.rows.count().min(scan.fetch.unwrap_or(usize::MAX));
                sources = names
                    .iter()
                    .map(|column| [Source::stored(first_scan, column)].into())
                    .collect();
                self.scans.push(scanned);
            }
            LogicalPlan::Projection(projection) => {
                self.note_case_conditions(&input, &projection.expr)?;
                sources = projection
                    .expr
                    .iter()
                    .map(|value| self.carried_sources(&input, value))
                    .collect();
                rows_min = input.rows;
            }
            LogicalPlan::SubqueryAlias(_) | LogicalPlan::Union(_) => {
                sources = sources_by_position(&input, names.len());
                rows_min = if plan.inputs().len() == 1 { input.rows } else { 1 };
            }
            LogicalPlan::Aggregate(step) => {
                sources = self.note_grouping(first_scan, &input, step)?;
            }
            LogicalPlan::Window(step) => {
                self.note_aggregates(first_scan, &input, &[], &step.window_expr);
            }
            LogicalPlan::Filter(step) => self.note_condition(&input, &step.predicate)?,
            LogicalPlan::Join(join) => rows_min = self.note_join(&input, join)?,
            _ => {}
        }

        let is_scan = lineage::is_scan(plan, &input);
        Ok(Output { is_scan, columns: names.into_iter().zip(sources).collect(), rows: rows_min })
    }

    fn walk_subqueries(&mut self, plan: &LogicalPlan) -> Result<()> {
        plan.apply_subqueries(|inner| {
            if let LogicalPlan::Subquery(inner) = inner {
                self.walk_step(&inner.subquery)?;
            }
            Ok(TreeNodeRecursion::Continue)
        })?;
        Ok(())
    }

    /// Walks a step's inputs, and returns their columns together, with the product of their rows.
    fn walk_inputs(&mut self, plan: &LogicalPlan) -> Result<Output> {
        let mut input = Output { rows: 1, ..Output::default() };
        for child in plan.inputs() {
            let Output { columns, rows, is_scan } = self.walk_step(child)?;
            input.is_scan = is_scan;
            input.columns.extend(columns);
            input.rows = input.rows.saturating_mul(rows);
        }
        Ok(input)
    }

    /// Notes the aggregates of a `GROUP BY`, and returns the sources of its columns.
    fn note_grouping(
        &mut self,
        first_scan: usize,
        input: &Output,
        step: &logical_plan::Aggregate,
    ) -> Result<Vec<Sources>> {
        self.note_aggregates(first_scan, input, &step.group_expr, &step.aggr_expr);
        // `ROLLUP` and the like also add up across their groups.
        let strict_groups = lineage::strict_groups(&step.group_expr)?;
        if strict_groups.len() < step.group_expr.len() {
            self.note_aggregates(first_scan, input, &strict_groups, &step.aggr_expr);
        }

        // The keys come first and the aggregates last. The engine may put a column of its own between.
        let keys = grouping_set_to_exprlist(&step.group_expr)?;
        let mut sources: Vec<_> =
            keys.into_iter().map(|key| self.carried_sources(input, key)).collect();
        sources.resize(step.schema.fields().len() - step.aggr_expr.len(), Sources::new());
        sources.extend(step.aggr_expr.iter().map(|call| input.value_sources(call)));
        Ok(sources)
    }

    /// Returns the sources of a value, and the dates that its conditions depend on.
    fn carried_sources(&self, input: &Output, value: &Expr) -> Sources {
        let is_date = |source: &Source| {
            self.field(source).is_some_and(|field| field.column().kind() == Kind::Date)
        };
        input
            .used_by([value])
            .into_iter()
            .filter(is_date)
            .chain(input.value_sources(value))
            .collect()
    }

    /// Notes the columns of a condition that is not a part of a scan.
    fn note_condition(&mut self, input: &Output, condition: &Expr) -> Result<()> {
        for source in input.used_by([condition]) {
            let Some(field) = self.field(&source) else { continue };
            // Elsewhere, an empty key usually means that the row has no counterpart.
            let needs = if field.is_time() {
                scan::needs(condition, |tested| {
                    input.used_by([tested]).iter().any(|other| self.is_same_field(other, &source))
                })?
            } else {
                Needs::Column
            };
            let key = field.key().to_owned();
            self.scans[source.scan].tested.entry(key).or_insert(needs);
        }
        Ok(())
    }

    /// Notes the conditions of each `CASE` in some values.
    fn note_case_conditions(&mut self, input: &Output, values: &[Expr]) -> Result<()> {
        for value in values {
            value.apply(|part| {
                if let Expr::Case(case) = part {
                    let whens = case.when_then_expr.iter().map(|(when, _)| when);
                    for condition in whens.chain(&case.expr) {
                        self.note_condition(input, condition)?;
                    }
                }
                Ok(TreeNodeRecursion::Continue)
            })?;
        }
        Ok(())
    }

    /// Notes a join, and returns the least number of its rows.
    fn note_join(&mut self, input: &Output, join: &Join) -> Result<usize> {
        for condition in join.on.iter().flat_map(|(left, right)| [left, right]).chain(&join.filter)
        {
            self.note_condition(input, condition)?;
        }

        for (left, right) in &join.on {
            let left_sources = input.used_by([left]);
            let right_sources = input.used_by([right]);
            let left_codes = self.distinct_codes(&left_sources)?;
            let right_codes = self.distinct_codes(&right_sources)?;
            if joins::may_be_misspelt(&left_codes, &right_codes) {
                self.misspelt_keys
                    .push([(join.left.clone(), left.clone()), (join.right.clone(), right.clone())]);
            }
            self.joined.push([left_sources, right_sources]);
        }

        if matches!(join.join_type, JoinType::Inner | JoinType::Left | JoinType::Right) {
            let keys = |side| input.used_by(&joins::keys(join, side));
            self.keyed_joins.push((join.clone(), [keys(Side::Left), keys(Side::Right)]));
        }

        // Without an equality, every row is paired with every other.
        let is_product = join.on.is_empty() && join.join_type == JoinType::Inner;
        if is_product && input.rows > PAIRS_MAX {
            return Err(external(too_many_pairs()));
        }
        Ok(if is_product && join.filter.is_none() { input.rows } else { 1 })
    }

    /// Returns the joins whose keys do not plainly all have a match.
    fn lookups(&self) -> Result<Vec<Lookup>> {
        let mut lookups = Vec::new();
        for (join, keys) in &self.keyed_joins {
            if let Some(side) = self.side_that_may_lose_rows(join, keys)
                && self.may_lack_match(join, keys, side)?
            {
                lookups.push(Lookup { join: join.clone(), side });
            }
        }
        Ok(lookups)
    }

    /// Returns the side of a join whose rows matter, unless a row without a match does no harm.
    fn side_that_may_lose_rows(&self, join: &Join, keys: &[Sources; 2]) -> Option<Side> {
        // The rows that matter are those that are summed, or else the many that are counted, or else
        // those of the first table.
        let [left_weight, right_weight] = keys
            .each_ref()
            .map(|keys| keys.iter().filter_map(|key| self.aggregate_weight(key.scan)).max());
        let side = if right_weight > left_weight { Side::Right } else { Side::Left };
        let is_aggregated = left_weight.is_some() || right_weight.is_some();

        // An outer join keeps those rows, but a sum that needs the other table's numbers still loses them.
        let keeps_unmatched = join.join_type == side.pick([JoinType::Left, JoinType::Right]);
        let other_keys = side.other().pick(keys.each_ref());
        let sums_other_side = other_keys.iter().any(|key| self.summed_scans.contains(&key.scan));
        if keeps_unmatched && !sums_other_side {
            return None;
        }
        (is_aggregated || self.is_inner_lookup(join, keys)).then_some(side)
    }

    /// Ranks a scan by whether it is summed, and then by its size. Returns `None` unless its rows are
    /// summed, counted or averaged.
    fn aggregate_weight(&self, scan: usize) -> Option<(bool, usize)> {
        let scan = &self.scans[scan];
        let is_summed = scan.has_aggregate(Function::Sum);
        let is_aggregated =
            is_summed || scan.has_aggregate(Function::Count) || scan.has_aggregate(Function::Avg);
        is_aggregated.then(|| (is_summed, scan.stored.table.rows()))
    }

    /// Returns false only if the stored values show that every key of one side has a match.
    fn may_lack_match(&self, join: &Join, keys: &[Sources; 2], side: Side) -> Result<bool> {
        let own_keys = side.pick(keys.each_ref());
        let other_keys = side.other().pick(keys.each_ref());
        let other_codes: HashSet<String> = self.distinct_codes(other_keys)?.into_iter().collect();

        // The stored values prove nothing if the other side lacks some of its table's rows, or if the key
        // is not a single column.
        let is_narrowing =
            |step: &LogicalPlan| Ok(matches!(step, LogicalPlan::Join(_) | LogicalPlan::Filter(_)));
        let is_other_narrowed = side.other().input(join).exists(is_narrowing)?
            || other_keys.iter().any(|key| self.scans[key.scan].has_one_year());
        if is_other_narrowed || join.on.len() != 1 {
            return Ok(true);
        }

        let is_unmatched = |code: &String| code.is_empty() || !other_codes.contains(code);
        Ok(self.distinct_codes(own_keys)?.iter().any(is_unmatched))
    }

    /// Returns whether an inner join looks up one table's rows in another. A join of a table with itself
    /// is a selection, such as the largest row of each group.
    fn is_inner_lookup(&self, join: &Join, [left, right]: &[Sources; 2]) -> bool {
        let table = |key: &Source| self.scans[key.scan].stored.index;
        let is_in_left = |key: &Source| left.iter().any(|own| table(own) == table(key));
        join.join_type == JoinType::Inner && !left.is_empty() && !right.iter().all(is_in_left)
    }

    fn distinct_codes(&self, sources: &Sources) -> Result<Vec<String>> {
        let mut codes = Vec::new();
        for source in sources {
            let Some(field) = self.field(source) else { continue };
            let table = &self.scans[source.scan].stored.table;
            codes.extend(table.values(field.key(), CODES_MAX).map_err(external)?);
        }
        Ok(codes)
    }

    /// Notes the aggregates of a step above the scans from `first_scan` on.
    fn note_aggregates(
        &mut self,
        first_scan: usize,
        input: &Output,
        groups: &[Expr],
        calls: &[Expr],
    ) {
        for call in calls.iter().map(|call| call.clone().unalias_nested().data) {
            let Some(function) = function(&call) else { continue };
            if function == Function::Sum {
                self.note_summed_scans(input, &call);
            }

            let aggregate = self.trace_aggregate(input, groups, &call, function);
            for scan in first_scan..self.scans.len() {
                self.add_aggregate_to_scan(scan, &aggregate);
            }
        }
    }

    /// Notes the scans whose numbers a sum needs.
    fn note_summed_scans(&mut self, input: &Output, sum: &Expr) {
        for source in input.used_by([sum]) {
            if self.field(&source).is_some_and(|field| field.column().kind() == Kind::Number) {
                self.summed_scans.insert(source.scan);
            }
        }
    }

    fn trace_aggregate<'e>(
        &self,
        input: &Output,
        group_by: &[Expr],
        call: &'e Expr,
        function: Function,
    ) -> TracedAggregate<'e> {
        let values: Sources = match call {
            Expr::AggregateFunction(call) => {
                call.params.args.iter().flat_map(|value| input.value_sources(value)).collect()
            }
            window => input.value_sources(window),
        };
        let date_filter = self.date_filter_of(input, call);

        // A condition within the call, or the partition of a window, also keeps rows apart.
        let mut groups = input.used_by([call]);
        groups.retain(|source| values.iter().all(|value| !self.is_same_field(value, source)));
        if let Some((dates, _)) = &date_filter {
            groups.retain(|source| !self.is_same_field(dates, source));
        }
        groups.extend(input.used_by(group_by));
        groups.extend(self.keys_joined_to(&groups));

        let has_amount = values.iter().filter_map(|source| self.field(source)).any(is_amount);
        let is_scaled = has_amount && lineage::is_product(call);
        TracedAggregate { function, values, groups, is_scaled, date_filter }
    }

    /// Gives a scan the ordinary request that has the same pitfalls as an aggregate.
    fn add_aggregate_to_scan(&mut self, scan: usize, aggregate: &TracedAggregate<'_>) {
        let mut request = Request::default();
        request.groups = self.groups_of_scan(scan, &aggregate.groups);
        request.aggregates = self.ordinary_aggregates(scan, aggregate);
        let condition = match &aggregate.date_filter {
            Some((dates, condition)) if dates.scan == scan => Some(*condition),
            _ => None,
        };

        self.scans[scan].pools_years |= self.pools_years(scan, &aggregate.groups);
        self.scans[scan].add(request, condition);
    }

    /// Returns an ordinary aggregate for each of a scan's columns that an aggregate uses.
    fn ordinary_aggregates(&self, scan: usize, traced: &TracedAggregate<'_>) -> Vec<Aggregate> {
        let values = traced.values.iter().filter(|source| source.scan == scan);
        let fields = values.filter_map(|source| self.field(source));

        let mut aggregates = Vec::new();
        for field in fields.filter(|field| applies_to(traced.function, field)) {
            // An index or a rate that multiplies an amount is not itself added up.
            let is_factor = traced.is_scaled && !is_amount(field);
            let function = if is_factor { Function::Min } else { traced.function };
            aggregates.push(Aggregate::new(field.key(), function));
        }

        // A count or a sum that uses none of the scan's columns still depends on its number of rows.
        if aggregates.is_empty() && matches!(traced.function, Function::Count | Function::Sum) {
            aggregates.push(Aggregate::new("", Function::Count));
        }
        aggregates
    }

    /// Returns the `FILTER` of an aggregate and its column, if it only tests a stored date.
    fn date_filter_of<'e>(&self, input: &Output, call: &'e Expr) -> Option<(Source, &'e Expr)> {
        let Expr::AggregateFunction(call) = call else { return None };
        let condition = call.params.filter.as_deref()?;

        // The condition must test exactly one column, which has exactly one source.
        let [column] = Vec::from_iter(condition.column_refs()).try_into().ok()?;
        let [dates]: [Source; 1] = Vec::from_iter(input.sources_of(column)).try_into().ok()?;
        let is_stored = input.is_scan && dates.name == column.name && self.field(&dates)?.is_time();
        let has_subquery =
            condition.exists(|part| Ok(matches!(part, Expr::ScalarSubquery(_)))).ok()?;
        (is_stored && !has_subquery).then_some((dates, condition))
    }

    /// Returns whether some groups have a scan's months or quarters, but nothing that gives their year.
    fn pools_years(&self, scan: usize, groups: &Sources) -> bool {
        let own = || groups.iter().filter(|source| source.scan == scan);
        let has_year =
            |source: &Source| !source.lacks_year && self.field(source).is_some_and(Field::is_time);
        own().any(|source| source.lacks_year) && !own().any(has_year)
    }

    fn is_same_field(&self, one: &Source, other: &Source) -> bool {
        one.scan == other.scan
            && self.field(one).map(Field::key) == self.field(other).map(Field::key)
    }

    /// Returns the keys that a group from the other table of a join stands for. A period stands only for
    /// the one that it equals.
    fn keys_joined_to(&self, groups: &Sources) -> Sources {
        let is_time = |source: &Source| self.field(source).is_some_and(Field::is_time);
        // A group stands for every key of its scan, but a period only for the one that it equals.
        let stands_for = |group: &Source, key: &Source| {
            let involves_period = || is_time(group) || is_time(key);
            group.scan == key.scan && (group.name == key.name || !involves_period())
        };
        let pairs = self.joined.iter().flat_map(|[left, right]| [(left, right), (right, left)]);
        let grouped = pairs.filter(|(keys, _)| {
            keys.iter().any(|key| groups.iter().any(|group| stands_for(group, key)))
        });
        grouped.flat_map(|(_, other)| other.clone()).collect()
    }

    /// Returns the groups of one scan. Of several periods of one column, the shortest counts.
    fn groups_of_scan(&self, index: usize, sources: &Sources) -> Vec<GroupBy> {
        let stored = &self.scans[index].stored;
        let mut periods = BTreeMap::new();
        for source in sources.iter().filter(|source| source.scan == index) {
            let Some(column) = stored.column(&source.name) else { continue };
            let Some(field) = self.field(source) else { continue };
            if column.reader.column.is_companion {
                continue;
            }

            // Of several periods of one column, the shortest counts, and that is the greatest.
            let period = if field.column().kind() == Kind::Date { source.period } else { None };
            let shortest = periods.entry(field.key()).or_insert(period);
            *shortest = period.max(*shortest);
        }
        periods.into_iter().map(|(key, period)| GroupBy::new(key, period)).collect()
    }
}

/// Returns the ordinary aggregate that has the same pitfalls as a call.
pub(crate) fn function(call: &Expr) -> Option<Function> {
    match call {
        Expr::AggregateFunction(call) => Some(match call.func.name() {
            "median" | "percentile_cont" | "stddev" | "var" => Function::Avg,
            name => Function::named(name).unwrap_or(Function::Min),
        }),
        Expr::WindowFunction(call) => Function::named(call.fun.name()),
        _ => None,
    }
}

pub(crate) fn warning(code: WarningCode, swedish: String, english: String) -> Warning {
    Warning::from_code(code, Sentence { swedish, english })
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
