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
use datafusion::logical_expr::{Expr, Join, JoinType, LogicalPlan};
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
use crate::joins::{self, JoinKey, Lookup};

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
    computed: HashSet<usize>,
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
        computed: HashSet::new(),
        keyed_joins: Vec::new(),
        misspelt_keys: Vec::new(),
    };
    let output = walk.step(plan)?;

    let mut report = Report::default();
    let narrowed: Vec<_> =
        walk.scans.iter().map(|scan| scan.narrowed(state)).collect::<Result<_>>()?;
    for scanned in walk.scans.iter().chain(narrowed.iter().flatten()) {
        let table = &scanned.stored.table;
        let listing =
            (scanned.requests.is_empty() && scanned.conditional.is_empty()).then(Request::default);
        for request in scanned.requests.iter().chain(&listing) {
            let tally = scanned.tally(request, state)?;
            let mut warnings = scanned.about_odd_cells(&tally)?;
            let read = tally.columns.iter().cloned().chain(scanned.projected_keys());
            report.columns.extend(read.map(|key| (scanned.stored.index, key)));

            let mut computed = request.clone();
            // Only a count of snapshots can mislead.
            if !table.fields().iter().any(Field::names_snapshots) {
                computed.aggregates.retain(|aggregate| aggregate.function != Function::Count);
            }
            if !computed.aggregates.is_empty() {
                warnings.extend(cautions(table, &computed, &scanned.rows).map_err(external)?);
            }

            for warning in warnings {
                report.warnings.push((Some(scanned.stored.index), warning));
            }
            if listing.is_none() || table.field(FILE).is_some() {
                report.tallies.push((scanned.stored.index, tally));
            }
        }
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

impl Walk<'_> {
    fn field(&self, source: &Source) -> Option<&Field> {
        self.scans[source.scan].stored.field(&source.name)
    }

    /// Notes what a step of the plan and its inputs use, and returns the sources of its columns.
    fn step(&mut self, plan: &LogicalPlan) -> Result<Output> {
        plan.apply_subqueries(|inner| match inner {
            LogicalPlan::Subquery(inner) => {
                self.step(&inner.subquery).map(|_| TreeNodeRecursion::Continue)
            }
            _ => Ok(TreeNodeRecursion::Continue),
        })?;

        // The scans below this step get the indices from `first` on.
        let first = self.scans.len();
        let names = plan.schema().columns();
        let mut input = Output { rows: 1, ..Output::default() };
        for child in plan.inputs() {
            let Output { columns, rows, is_scan } = self.step(child)?;
            input.is_scan = is_scan;
            input.columns.extend(columns);
            input.rows = input.rows.saturating_mul(rows);
        }

        let mut sources: Vec<Sources> = names.iter().map(|name| input.of(name)).collect();
        let mut rows = 1;
        match plan {
            LogicalPlan::TableScan(scan) => {
                let scanned = Scanned::new(scan, self.state)?;
                rows = scanned.rows.count().min(scan.fetch.unwrap_or(usize::MAX));
                sources = names
                    .iter()
                    .map(|column| {
                        let name = column.name.clone();
                        [Source { scan: first, name, period: None, lacks_year: false }].into()
                    })
                    .collect();
                self.scans.push(scanned);
            }
            LogicalPlan::Projection(projection) => {
                self.test_cases(&input, &projection.expr)?;
                sources = projection.expr.iter().map(|value| self.carried(&input, value)).collect();
                rows = input.rows;
            }
            LogicalPlan::SubqueryAlias(_) | LogicalPlan::Union(_) => {
                // The inputs' columns are concatenated, and are matched by position.
                let at = |index| input.columns.iter().skip(index).step_by(names.len());
                sources = (0..names.len())
                    .map(|index| at(index).flat_map(|(_, inner)| inner.clone()).collect())
                    .collect();
                rows = if plan.inputs().len() == 1 { input.rows } else { 1 };
            }
            LogicalPlan::Aggregate(step) => {
                self.aggregate(first, &input, &step.group_expr, &step.aggr_expr);
                let strict = lineage::strict_groups(&step.group_expr)?;
                if strict.len() < step.group_expr.len() {
                    self.aggregate(first, &input, &strict, &step.aggr_expr);
                }
                sources = grouping_set_to_exprlist(&step.group_expr)?
                    .into_iter()
                    .map(|key| self.carried(&input, key))
                    .collect();
                sources.resize(names.len() - step.aggr_expr.len(), Sources::new());
                sources.extend(step.aggr_expr.iter().map(|call| input.value(call)));
            }
            LogicalPlan::Window(step) => self.aggregate(first, &input, &[], &step.window_expr),
            LogicalPlan::Filter(step) => self.test(&input, &step.predicate)?,
            LogicalPlan::Join(join) => rows = self.join(&input, join)?,
            _ => {}
        }

        let is_scan = lineage::is_scan(plan, &input);
        Ok(Output { is_scan, columns: names.into_iter().zip(sources).collect(), rows })
    }

    /// Returns the sources of a value, and the dates that its conditions depend on.
    fn carried(&self, input: &Output, value: &Expr) -> Sources {
        let is_date = |source: &Source| {
            self.field(source).is_some_and(|field| field.column().kind() == Kind::Date)
        };
        input.used_by([value]).into_iter().filter(is_date).chain(input.value(value)).collect()
    }

    /// Notes the columns of a condition that is not a part of a scan.
    fn test(&mut self, input: &Output, condition: &Expr) -> Result<()> {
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
    fn test_cases(&mut self, input: &Output, values: &[Expr]) -> Result<()> {
        for value in values {
            value.apply(|part| {
                if let Expr::Case(case) = part {
                    let whens = case.when_then_expr.iter().map(|(when, _)| when);
                    for condition in whens.chain(&case.expr) {
                        self.test(input, condition)?;
                    }
                }
                Ok(TreeNodeRecursion::Continue)
            })?;
        }
        Ok(())
    }

    /// Notes a join, and returns the least number of its rows.
    fn join(&mut self, input: &Output, join: &Join) -> Result<usize> {
        for condition in join.on.iter().flat_map(|(left, right)| [left, right]).chain(&join.filter)
        {
            self.test(input, condition)?;
        }

        for (left, right) in &join.on {
            let sides = [left, right].map(|key| input.used_by([key]));
            if joins::may_be_misspelt(&self.codes(&sides[0])?, &self.codes(&sides[1])?) {
                self.misspelt_keys
                    .push([(join.left.clone(), left.clone()), (join.right.clone(), right.clone())]);
            }
            self.joined.push(sides);
        }

        if matches!(join.join_type, JoinType::Inner | JoinType::Left | JoinType::Right) {
            let keys = |side| input.used_by(&joins::keys(join, side));
            self.keyed_joins.push((join.clone(), [keys(0), keys(1)]));
        }

        let is_product = join.on.is_empty() && join.join_type == JoinType::Inner;
        if is_product && input.rows > PAIRS_MAX {
            return Err(external(too_many_pairs()));
        }
        Ok(if is_product && join.filter.is_none() { input.rows } else { 1 })
    }

    /// Returns the joins whose keys do not plainly all have a match.
    fn lookups(&self) -> Result<Vec<Lookup>> {
        // The rows that matter are those that are summed, or else the many that are counted, or else
        // those of the first table.
        let weight = |key: &Source| {
            let scan = &self.scans[key.scan];
            let has = |function| {
                let conditional = scan.conditional.iter().map(|(_, request)| request);
                let requests = scan.requests.iter().chain(conditional);
                requests
                    .flat_map(|request| &request.aggregates)
                    .any(|call| call.function == function)
            };
            let is_summed = has(Function::Sum);
            (is_summed || has(Function::Count) || has(Function::Avg))
                .then(|| (is_summed, scan.stored.table.rows()))
        };

        let mut lookups = Vec::new();
        for (join, keys) in &self.keyed_joins {
            let weights = keys.each_ref().map(|keys| keys.iter().filter_map(weight).max());
            let side = usize::from(weights[1] > weights[0]);
            let keeps_all = join.join_type == [JoinType::Left, JoinType::Right][side]
                && keys[1 - side].iter().all(|key| !self.computed.contains(&key.scan));
            if keeps_all || (weights[side].is_none() && !self.is_inner_lookup(join, keys)) {
                continue;
            }

            let known: HashSet<String> = self.codes(&keys[1 - side])?.into_iter().collect();
            let is_narrowed = [&join.right, &join.left][side]
                .exists(|step| Ok(matches!(step, LogicalPlan::Join(_) | LogicalPlan::Filter(_))))?
                || keys[1 - side].iter().any(|key| self.scans[key.scan].has_one_year());
            let is_unmatched = |code: &String| code.is_empty() || !known.contains(code);
            if is_narrowed
                || join.on.len() != 1
                || self.codes(&keys[side])?.iter().any(is_unmatched)
            {
                lookups.push(Lookup { join: join.clone(), side });
            }
        }
        Ok(lookups)
    }

    /// Returns whether an inner join looks up one table's rows in another. A join of a table with itself
    /// is a selection, such as the largest row of each group.
    fn is_inner_lookup(&self, join: &Join, [left, right]: &[Sources; 2]) -> bool {
        let table = |key: &Source| self.scans[key.scan].stored.index;
        let is_in_left = |key: &Source| left.iter().any(|own| table(own) == table(key));
        join.join_type == JoinType::Inner && !left.is_empty() && !right.iter().all(is_in_left)
    }

    fn codes(&self, sources: &Sources) -> Result<Vec<String>> {
        let mut codes = Vec::new();
        for source in sources {
            let Some(field) = self.field(source) else { continue };
            let table = &self.scans[source.scan].stored.table;
            codes.extend(table.values(field.key(), CODES_MAX).map_err(external)?);
        }
        Ok(codes)
    }

    /// Notes the aggregates of a step above the scans from `first` on.
    fn aggregate(&mut self, first: usize, input: &Output, groups: &[Expr], calls: &[Expr]) {
        for call in calls.iter().map(|call| call.clone().unalias_nested().data) {
            let Some(function) = function(&call) else { continue };
            let values = match &call {
                Expr::AggregateFunction(call) => {
                    call.params.args.iter().flat_map(|value| input.value(value)).collect()
                }
                window => input.value(window),
            };

            // A condition within the call, or the partition of a window, also keeps rows apart.
            let mut apart = input.used_by([&call]);
            let is_number = |source: &&Source| {
                self.field(source).is_some_and(|field| field.column().kind() == Kind::Number)
            };
            if function == Function::Sum {
                let needed: Vec<usize> =
                    apart.iter().filter(is_number).map(|source| source.scan).collect();
                self.computed.extend(needed);
            }

            apart.retain(|source| values.iter().all(|value| !self.is_same_field(value, source)));
            let period = self.period_of(input, &call);
            apart.retain(|source| {
                period.as_ref().is_none_or(|(dates, _)| !self.is_same_field(dates, source))
            });
            apart.extend(input.used_by(groups));
            apart.extend(self.joined_to(&apart));

            // An index or a rate that multiplies an amount is not itself added up.
            let is_amount = |field: &Field| field.column().meaning().summing == Summing::Always;
            let is_scaled = lineage::is_product(&call)
                && values.iter().filter_map(|source| self.field(source)).any(is_amount);
            let applied = |field: &Field| {
                if is_scaled && !is_amount(field) { Function::Min } else { function }
            };

            for index in first..self.scans.len() {
                let scanned = values.iter().filter(|source| source.scan == index);
                let fields = scanned.filter_map(|source| self.field(source));
                let applicable = fields.filter(|field| match function {
                    Function::Count => true,
                    Function::Min | Function::Max => {
                        matches!(field.column().kind(), Kind::Number | Kind::Date)
                    }
                    _ => field.column().kind() == Kind::Number,
                });
                let mut aggregates: Vec<_> =
                    applicable.map(|field| Aggregate::new(field.key(), applied(field))).collect();
                if aggregates.is_empty() && matches!(function, Function::Count | Function::Sum) {
                    aggregates.push(Aggregate::new("", Function::Count));
                }

                let mut request = Request::default();
                request.groups = self.groups(index, &apart);
                request.aggregates = aggregates;
                self.scans[index].pools_years |= self.pools_years(index, &apart);
                let condition = period.as_ref().filter(|(dates, _)| dates.scan == index);
                self.scans[index].add(request, condition.map(|(_, condition)| *condition));
            }
        }
    }

    /// Returns the `FILTER` of an aggregate and its column, if it only tests a stored date.
    fn period_of<'e>(&self, input: &Output, call: &'e Expr) -> Option<(Source, &'e Expr)> {
        let Expr::AggregateFunction(call) = call else { return None };
        let condition = call.params.filter.as_deref()?;
        let [column] = Vec::from_iter(condition.column_refs()).try_into().ok()?;
        let [dates]: [Source; 1] = Vec::from_iter(input.of(column)).try_into().ok()?;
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
    fn joined_to(&self, groups: &Sources) -> Sources {
        let is_time = |source: &Source| self.field(source).is_some_and(Field::is_time);
        let stands_for = |group: &Source, key: &Source| {
            group.scan == key.scan && (group.name == key.name || !is_time(group) && !is_time(key))
        };
        let pairs = self.joined.iter().flat_map(|[left, right]| [(left, right), (right, left)]);
        let grouped = pairs.filter(|(keys, _)| {
            keys.iter().any(|key| groups.iter().any(|group| stands_for(group, key)))
        });
        grouped.flat_map(|(_, other)| other.clone()).collect()
    }

    /// Returns the groups of one scan. Of several periods of one column, the shortest counts.
    fn groups(&self, index: usize, sources: &Sources) -> Vec<GroupBy> {
        let stored = &self.scans[index].stored;
        let mut periods = BTreeMap::new();
        for source in sources.iter().filter(|source| source.scan == index) {
            let column =
                stored.column(&source.name).filter(|column| !column.reader.column.is_companion);
            let Some(field) = column.and(self.field(source)) else { continue };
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
