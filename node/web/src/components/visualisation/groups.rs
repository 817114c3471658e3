//! The chart of a grouped result: lines if it is grouped by time, and bars otherwise.
//!
//! Invariant: each mark is one cell of the result, and the chart is chosen from all of its groups.

use dela_core::basis::Basis;
use dela_core::tables::OpenTable;
use dela_tables::schema::Operation;
use dela_tables::{
    Aggregate, Batch, Chart, ChartSeries, Field, Function, How, Kind, Query, QueryError, Request,
    Role, Wish, bars_shown,
};

use super::caption::{Caption, Coverage};
use crate::components::aggregate::{self, plain_number};
use crate::components::drill::Drill;
use crate::i18n::general;
use crate::i18n::language::Language;
use crate::i18n::reading::EMPTY;
use crate::public::table::listing::KEPT_CHARS_MAX;
use crate::public::table::sheet::TableView;
use crate::public::table::truncate;

/// All groups of an answer.
pub(crate) struct Groups<'a> {
    pub(crate) request: &'a Request,
    pub(crate) batch: &'a Batch,
    pub(crate) fields: &'a [Field],
    /// The number of rows that were grouped.
    pub(crate) matching_rows: usize,
    pub(crate) basis: &'a Basis,
}

impl Groups<'_> {
    /// Returns whether the sum in a row of the batch lacks some of its cells.
    fn is_incomplete(&self, measure: &Field, row: usize) -> bool {
        self.batch.places().get(row).is_some_and(|place| measure.is_incomplete_at(*place))
    }
}

/// A chart of groups, with the facts that its caption states.
pub(crate) struct GroupChart {
    chart: Chart,
    /// The filters and the search, with names for people.
    query: Query,
    /// The operation that decides how values are rounded, and whether a line may cross a gap.
    operation: Operation,
    /// The number of rows that were grouped.
    rows: usize,
    /// Whether dates were grouped into months or other periods.
    is_by_period: bool,
    coverage: Coverage,
    /// The filters behind each bar.
    drills: Vec<Drill>,
}

impl GroupChart {
    /// Charts the aggregate that a result is sorted by, or else its first. It reads the disk.
    pub(crate) fn new(sheet: &TableView, groups: &Groups<'_>) -> Result<Option<Self>, QueryError> {
        let Some((mut group_chart, aggregate)) = Self::of_cells(sheet, groups) else {
            return Ok(None);
        };
        sheet.table.show_every_period(
            &mut group_chart.chart,
            (groups.request, aggregate),
            groups.basis,
        )?;
        Ok(Some(group_chart))
    }

    /// Returns the chart with a mark for each group, and the aggregate that it draws.
    fn of_cells<'a>(sheet: &TableView, groups: &Groups<'a>) -> Option<(Self, &'a Aggregate)> {
        let Groups { request, fields, matching_rows: rows, .. } = *groups;
        let language = sheet.language;
        let table = &sheet.table;

        let is_amount =
            |field: &&Field| field.aggregate().is_some() && field.column().kind() == Kind::Number;
        let sorted_by = request.query.sort.as_ref().map(|(column, _)| column.as_str());
        let amounts = fields.iter().filter(is_amount);
        // The amount that the result is sorted by goes before the first.
        let measure = amounts.min_by_key(|field| Some(field.key()) != sorted_by)?;
        let group_fields: Vec<&Field> =
            fields.iter().filter(|field| field.aggregate().is_none()).collect();
        // Without all group columns, the marks could not be told apart.
        if group_fields.len() < request.groups.len() || !table.outline().is_whole() {
            return None;
        }

        let is_ascending = request
            .query
            .sort
            .as_ref()
            .is_some_and(|(key, descends)| key == measure.key() && !descends);
        let (mut chart, drills) = match line_chart(table, groups, &group_fields, measure) {
            Some(chart) => (chart, Vec::new()),
            None => bar_chart(sheet, groups, &group_fields, measure, is_ascending)?,
        };
        let aggregate = measure.aggregate()?;

        let is_by_period = request.groups.iter().any(|group| group.period.is_some());
        if chart.step.is_some() {
            chart.along = sheet.label(&chart.along);
            chart.by = chart.by.take().map(|key| sheet.label(&key));
            for (key, _) in &mut chart.only {
                *key = sheet.label(key);
            }
        }
        chart.measure = Some(aggregate::name(language, table, aggregate));

        let query = sheet.labelled_query(request);
        let operation = match aggregate.function {
            Function::Avg | Function::Per => Operation::Mean,
            Function::Sum | Function::Count | Function::Distinct => Operation::Sum,
            _ => Operation::Each,
        };
        let coverage = Coverage::of(groups.basis);
        Some((Self { chart, query, operation, rows, is_by_period, coverage, drills }, aggregate))
    }

    /// Returns its caption, or `None` if there is nothing to compare.
    pub(crate) fn caption(&self, language: Language) -> Option<Caption> {
        let caption = Caption::new(language, &self.chart, Some(&self.query))?
            .covering(&self.coverage)
            .leading_to(self.drills.clone());
        Some(caption.of_groups(self.rows, self.operation, self.is_by_period))
    }
}

/// Draws the groups along their time column, with one line for each value of another column.
fn line_chart(
    table: &OpenTable,
    groups: &Groups<'_>,
    group_fields: &[&Field],
    measure: &Field,
) -> Option<Chart> {
    let is_axis = |field: &Field| {
        table
            .field(field.key())
            .is_some_and(|source| matches!(source.role(), Role::Time | Role::Scale))
    };
    let (along, by) = match *group_fields {
        // No column has an empty key, so this asks for a single line.
        [along] if is_axis(along) => (along, ""),
        [along, by] if is_axis(along) => (along, by.key()),
        [by, along] if is_axis(along) => (along, by.key()),
        _ => return None,
    };
    let wish = Wish {
        along: Some(along.key()),
        measure: Some(measure.key()),
        how: Some(How::Each),
        by: Some(by),
    };
    let cells = groups.batch.table();
    let rows: Vec<u32> = (0..u32::try_from(cells.rows()).ok()?).collect();
    // A column that is not taken for a measure would be replaced by a count of the groups.
    let draws_each_value =
        |chart: &Chart| chart.step.is_some() && chart.operation == Operation::Each;
    let mut chart = cells.chart(&rows, &wish).filter(draws_each_value)?;

    mark_incomplete_points(&mut chart, groups, measure, along.key(), by);
    Some(chart)
}

/// Marks the points whose sums lack a part. `along` and `by` are the keys of the chart's columns.
fn mark_incomplete_points(
    chart: &mut Chart,
    groups: &Groups<'_>,
    measure: &Field,
    along: &str,
    by: &str,
) {
    let cells = groups.batch.table();
    let cell = |key: &str, row| cells.column(key).map(|column| column.value(row).trim());
    for row in (0..cells.rows()).filter(|row| groups.is_incomplete(measure, *row)) {
        let place = chart.labels.iter().position(|label| Some(&**label) == cell(along, row));
        let line = chart.series.iter_mut().find(|line| line.name.as_deref() == cell(by, row));
        if let (Some(line), Some(place)) = (line, place) {
            line.incomplete.push(place);
        }
    }
    for line in &mut chart.series {
        line.incomplete.sort_unstable();
    }
}

/// Draws one bar for each group in the order of the result, or for the largest if there are many.
/// A result that is sorted in ascending order has the smallest instead.
fn bar_chart(
    sheet: &TableView,
    groups: &Groups<'_>,
    group_fields: &[&Field],
    measure: &Field,
    is_ascending: bool,
) -> Option<(Chart, Vec<Drill>)> {
    let language = sheet.language;
    let cells = groups.batch.table();
    let numbers = cells.column(measure.key())?;
    let number = |row| plain_number(measure, numbers.value(row))?.parse::<f64>().ok();
    let mut bars: Vec<(usize, f64)> =
        (0..cells.rows()).filter_map(|row| Some((row, number(row)?))).collect();
    let found = bars.len();
    if found > bars_shown(found) && !is_ascending {
        bars.sort_by(|(_, one), (_, other)| other.total_cmp(one));
    }
    bars.truncate(bars_shown(found));

    let columns =
        group_fields.iter().filter_map(|field| Some((*field, cells.column(field.key())?)));
    let columns: Vec<_> = columns.collect();
    let label = |row: usize| {
        let parts = columns.iter().map(|(field, column)| match column.value(row).trim() {
            "" => EMPTY.text(language).to_owned(),
            value => truncate(sheet.wording(field, value)),
        });
        truncate(&parts.collect::<Vec<_>>().join(" – "))
    };
    let names = group_fields.iter().map(|field| sheet.title(field));

    let mut series = ChartSeries::default();
    series.values = bars.iter().map(|(_, value)| Some(*value)).collect();
    let incomplete =
        bars.iter().enumerate().filter(|(_, (row, _))| groups.is_incomplete(measure, *row));
    series.incomplete = incomplete.map(|(bar, _)| bar).collect();

    let mut chart = Chart::default();
    chart.along =
        truncate(&names.collect::<Vec<_>>().join(&format!(" {} ", general::AND.text(language))));
    chart.unit = measure.column().unit().map(truncate);
    chart.operation = Operation::Each;
    chart.labels = bars.iter().map(|(row, _)| label(*row)).collect();
    chart.series = vec![series];
    chart.rows = bars.len();
    chart.found = found;
    chart.is_ascending = is_ascending;
    chart.rows_without_number = cells.rows() - found;

    let drill = |row: usize| {
        let mut drills = Vec::new();
        for (field, column) in &columns {
            let value = column.value(row);
            match aggregate::group_of(&sheet.table, groups.request, field) {
                Some(group) if value.chars().count() <= KEPT_CHARS_MAX => {
                    drills.push(aggregate::drill(field, group, value));
                }
                _ => return Drill::default(),
            }
        }
        Drill::of_all(drills)
    };
    Some((chart, bars.iter().map(|(row, _)| drill(*row)).collect()))
}
