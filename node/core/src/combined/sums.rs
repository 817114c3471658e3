//! The warnings about one request's sums and counts: rows that count twice, and missing months.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use dela_tables::specification::columns::{AGENCY, AGENCY_ID, DUPLICATE, PUBLISHER};
use dela_tables::{
    Function, GroupBy, Period, Query, Request, TableFile, Warning, WarningCode,
    is_grouping_parameter,
};

use super::periods::Periods;
use super::table::CombinedTable;
use super::warnings::{naming, sentence};

/// Returns the warnings. It reads the disk only if the table has a doubt and the request a filter.
pub(super) fn warnings(combined: &CombinedTable, request: &Request) -> Vec<Warning> {
    let has = |function| request.aggregates.iter().any(|it| it.function == function);
    let is_total = has(Function::Sum) || has(Function::Count);
    if !is_total && !has(Function::Avg) && !has(Function::Median) {
        return Vec::new();
    }
    let (table, repeats) = (&combined.table, &combined.repeats);
    let selected = LazyCell::new(|| publishers(table, request, None));
    let is_selected = |name: &str| selected.as_ref().is_none_or(|all| all.contains(name));
    let is_twice = repeats.overlapping.union(&repeats.repeating).any(|it| is_selected(it))
        || repeats.sharing.iter().filter(|it| is_selected(it)).count() > 1
        || !repeats.duplicated.is_empty()
            && publishers(table, request, Some((DUPLICATE, "true")))
                .is_none_or(|all| !all.is_empty());
    let message = sentence(
        "Resultatet omfattar rader som kan finnas med två gånger, så summor och antal kan vara \
         för höga. Gruppera efter source_file eller duplicate för att kontrollera det.",
        "The result covers rows that may be included twice, so sums and counts may be too \
         high. Group by source_file or duplicate to check.",
    );
    let mut warnings =
        Vec::from_iter(is_twice.then(|| Warning::from_code(WarningCode::MayCountTwice, message)));

    let mut periods = Periods::of(combined, request);
    let is_by_month =
        request.groups.iter().any(|it| matches!(it.period, Some(Period::Month | Period::Day)));
    let compares =
        !is_by_month && request.groups.iter().any(|it| names_publishers(combined, &it.column));
    if is_total && (compares && periods.differ() || periods.with_gaps().next().is_some()) {
        periods.retain(is_selected);
        warnings.extend(naming(WarningCode::UnequalPeriods, periods.examples().filter(|_| compares && periods.differ()), (
"Utgivarnas rader gäller olika månader, så talen går inte att jämföra rakt av: {}.",
"The publishers' rows cover different months, so the figures are not comparable: {}.")));
        warnings.extend(naming(
            WarningCode::MissingMonths,
            periods.with_gaps(),
            (
                "Vissa månader saknar rader, så summor och antal kan vara för låga: {}.",
                "Some months have no rows, so sums and counts may be too low: {}.",
            ),
        ));
    }
    warnings
}

/// Returns whether grouping by a column compares publishers, as one with the buyer's name does.
fn names_publishers(combined: &CombinedTable, column: &str) -> bool {
    let key = combined.table.field(column).map_or("", |field| field.key());
    let constant =
        combined.sources.iter().filter(|file| file.profile.constants.iter().any(|it| it == key));
    [PUBLISHER, AGENCY, AGENCY_ID].contains(&key) || 2 * constant.count() >= combined.sources.len()
}

/// Returns the publishers of the rows that the request and `filter` select. Returns `None` if the
/// request selects all rows, and also if the query fails.
fn publishers(
    table: &TableFile,
    request: &Request,
    filter: Option<(&str, &str)>,
) -> Option<BTreeSet<String>> {
    let mut filters = request.query.filters.clone();
    filters.retain(|it| !is_grouping_parameter(&it.column) || table.field(&it.column).is_some());
    if filters.is_empty() && request.query.search.is_empty() {
        return None;
    }
    let mut grouped = Request::from(Query::parse(filter).ok()?);
    grouped.query.filters.extend(filters);
    (grouped.query.search, grouped.query.limit) = (request.query.search.clone(), usize::MAX);
    grouped.groups.push(GroupBy::new(PUBLISHER, None));
    let batch = table.run(&grouped).ok()?.into_batch(usize::MAX).ok()??;
    Some(batch.table().column(PUBLISHER)?.different().map(str::to_owned).collect())
}
