//! The form that groups the rows of a table page, and the links from groups back to rows.
//!
//! A form cannot choose the names of its parameters, as `leverantor__groupby` requires. It has its
//! own, and the page redirects them to those of the API, so that a result has one URL.

use dela_catalogue::language::Words;
use dela_http::request::table::TableRequest;
use dela_tables::schema::Summing;
use dela_tables::{Aggregate, Field, Function, GroupBy, Kind, Period, Request, Role, ValueType};
use maud::{Html, html};

use super::COLUMNS_SHOWN;
use super::listing::{Cell, Listing};
use super::sheet::TableView;
use crate::components::aggregate::{drill, function_name, group_of, period_name};
use crate::components::layout::Frame;
use crate::components::visualisation::options::TOTAL;
use crate::i18n::{general, groups as msg};

/// The form's parameters. A group is written `PERIOD:COLUMN`, with an empty period for plain values.
const GROUPS: [&str; 2] = ["_group", "_then_group"];
const FUNCTION: &str = "_calculate";
const COLUMN: &str = "_of";
const DIVISOR: &str = "_per";
const ANY_CASE: &str = "_any_case";

/// The value of [`FUNCTION`] that only counts rows.
const ROWS_ONLY: &str = "rows";

const OFFERED_FUNCTIONS: [Function; 7] = [
    Function::Sum,
    Function::Avg,
    Function::Median,
    Function::Min,
    Function::Max,
    Function::Count,
    Function::Distinct,
];

/// A measure is offered as a group if it has at most this many values, as grades have.
const MEASURE_GROUPS_MAX: usize = 40;

/// A submitted form.
pub(crate) struct Choice {
    groups: Vec<String>,
    function: Option<Function>,
    column: Option<String>,
    divisor: Option<String>,
    ignores_case: bool,
}

impl Choice {
    /// Removes the form's parameters from a query. Returns `None` if it was not submitted.
    pub(crate) fn take(table_request: &mut TableRequest) -> Option<Self> {
        let word = table_request.take(FUNCTION)?;
        Some(Self {
            groups: GROUPS.iter().filter_map(|name| table_request.take(name)).collect(),
            function: Function::named(&word),
            column: table_request.take(COLUMN).filter(|column| !column.is_empty()),
            divisor: table_request.take(DIVISOR).filter(|column| !column.is_empty()),
            ignores_case: table_request.take(ANY_CASE).is_some(),
        })
    }

    /// Returns the URL of the result. It always counts the rows. Groups by time are in order of
    /// time, and others have the largest first.
    pub(crate) fn location(&self, frame: &Frame, sheet: &TableView) -> String {
        let mut groups: Vec<_> =
            self.groups.iter().filter_map(|group| group.split_once(':')).collect();
        // A result has one column for each name, so the second choice of a column replaces the first.
        groups.reverse();
        groups.dedup_by_key(|(_, column)| *column);
        groups.reverse();

        let is_time = |(_, column): &(&str, &str)| {
            sheet.table.field(column).is_some_and(|field| {
                field.column().kind() == Kind::Date || field.role() == Role::Time
            })
        };

        let mut added: Vec<(String, &str)> = Vec::new();
        for (period, column) in &groups {
            let is_text =
                sheet.table.field(column).is_some_and(|field| field.column().kind() == Kind::Text);
            let grouping = if self.ignores_case && is_text { GroupBy::IGNORE_CASE } else { period };
            added.push((format!("{column}__groupby"), grouping));
        }

        let leading_aggregate = self.add_aggregates(&mut added);
        let row_count = Aggregate::new("", Function::Count).key();
        added.push((row_count.clone(), ""));
        if !groups.is_empty() && !groups.iter().any(is_time) {
            added.push((
                "_sort_desc".to_owned(),
                leading_aggregate.as_deref().unwrap_or(&row_count),
            ));
        }

        let added = added.iter().map(|(name, value)| (name.as_str(), *value));
        format!("{}#result", sheet.link(frame, |name, _| sheet.selects_rows(name), added))
    }

    /// Adds the parameters of the chosen calculation, and returns the key of the first.
    fn add_aggregates<'a>(&'a self, parameters: &mut Vec<(String, &'a str)>) -> Option<String> {
        let column = self.column.as_deref()?;
        if let Some(divisor) = self.divisor.as_deref() {
            // A ratio comes first, so that it is charted, and its two sums follow.
            let ratio = Aggregate::per(column, divisor).key();
            parameters.push((ratio.clone(), divisor));
            parameters.extend(
                [column, divisor].map(|key| (Aggregate::new(key, Function::Sum).key(), "")),
            );
            return Some(ratio);
        }

        let aggregate = Aggregate::new(column, self.function?).key();
        parameters.push((aggregate.clone(), ""));
        Some(aggregate)
    }
}

/// Returns the value of an option that groups by a column.
fn group_value(field: &Field, period: Option<Period>) -> String {
    format!("{}:{}", period.map_or("", Period::word), field.key())
}

/// Returns the value and the text of each way to group by a column.
fn ways_to_group(sheet: &TableView, field: &Field) -> Vec<(String, String)> {
    let is_amount = field.role() == Role::Measure && field.distinct() > MEASURE_GROUPS_MAX;
    let periods = match (field.column().kind(), field.value_type()) {
        (Kind::Geometry, _) => Vec::new(),
        (_, ValueType::Day | ValueType::Moment { .. }) => Period::ALL.map(Some).to_vec(),
        // Weeks, months and quarters have no finer periods.
        (Kind::Date, _) => vec![Some(Period::Year), None],
        _ if is_amount => Vec::new(),
        _ => vec![None],
    };
    periods.into_iter().map(|period| group_option(sheet, field, period)).collect()
}

fn group_option(sheet: &TableView, field: &Field, period: Option<Period>) -> (String, String) {
    let text = match period {
        Some(period) => {
            format!("{} ({})", sheet.title(field), period_name(period).text(sheet.language))
        }
        None => sheet.title(field),
    };
    (group_value(field, period), text)
}

/// Returns the columns that can be calculated with, the likeliest first.
pub(crate) fn operands(sheet: &TableView) -> Vec<&Field> {
    let is_operand = |field: &&Field| matches!(field.column().kind(), Kind::Number | Kind::Date);
    let mut fields: Vec<&Field> = sheet.fields().filter(is_operand).collect();
    fields.sort_by_key(|field| {
        let column = field.column();
        let is_summed = column.meaning().summing != Summing::Never;
        // False sorts first, so measures that can be summed and have decimals lead.
        (field.role() != Role::Measure, !is_summed, field.value_type() == ValueType::Integer)
    });
    fields.truncate(COLUMNS_SHOWN);
    fields
}

/// Shows a drop-down list. The chosen option is added if it is missing, because a URL can request
/// more than the form offers.
pub(crate) fn select(
    frame: &Frame,
    (name, label): (&str, Words),
    options: &[(String, String)],
    chosen: Option<&(String, String)>,
) -> Html {
    let unlisted_choice =
        chosen.filter(|(value, _)| options.iter().all(|(other, _)| other != value));
    let id = format!("group{name}");
    html! {
        div {
            label for=(id) { (frame.text(label)) }
            select id=(id) name=(name) {
                @for (value, text) in options.iter().chain(unlisted_choice) {
                    option value=(value) selected[chosen.is_some_and(|(other, _)| other == value)] { (text) }
                }
            }
        }
    }
}

/// Shows the form, filled in with the grouping of the page.
pub(super) fn form(frame: &Frame, sheet: &TableView) -> Html {
    let request = sheet.request().unwrap_or_default();
    let row_filters = sheet.non_empty_pairs().filter(|(name, _)| sheet.selects_rows(name));
    let is_grouped = sheet.non_empty_pairs().any(|(name, _)| sheet.is_grouping(name));
    // A combined table has its comparison instead.
    let needs_groups = !sheet.table.fits_in_memory() && sheet.combined().is_none();
    let ignores_case = request.groups.iter().any(|group| group.ignores_case);
    let [first, second] = GROUPS;

    html! {
        details.change.grouping open[is_grouped || needs_groups] {
            summary { (frame.text(msg::GROUP)) }
            form method="get" action=(sheet.path()) {
                (sheet.hidden_fields(frame, row_filters))
                (group_select(frame, sheet, (first, msg::GROUP_BY), msg::ALL_ROWS, request.groups.first()))
                (group_select(frame, sheet, (second, msg::THEN_BY), msg::NOTHING_MORE, request.groups.get(1)))
                (calculation_fields(frame, sheet, &request))
                label.tick {
                    input type="checkbox" name=(ANY_CASE) checked[ignores_case];
                    (frame.text(msg::IGNORE_CASE))
                }
                button.button type="submit" { (frame.text(msg::SUBMIT)) }
            }
        }
    }
}

/// Shows the list of the ways to group, which begins with an option for no group.
fn group_select(
    frame: &Frame,
    sheet: &TableView,
    name_and_label: (&str, Words),
    no_group_text: Words,
    current: Option<&GroupBy>,
) -> Html {
    let mut options = vec![(String::new(), frame.text(no_group_text).to_owned())];
    options
        .extend(sheet.fields().take(COLUMNS_SHOWN).flat_map(|field| ways_to_group(sheet, field)));
    let chosen = current.and_then(|group| {
        let field = sheet.table.field(&group.column)?;
        Some(group_option(sheet, field, group.period))
    });
    select(frame, name_and_label, &options, chosen.as_ref())
}

/// Shows the lists of functions, columns and divisors, if there is a column to calculate with.
fn calculation_fields(frame: &Frame, sheet: &TableView, request: &Request) -> Html {
    let option = |value: &str, text: Words| (value.to_owned(), frame.text(text).to_owned());
    let function_option = |function: Function| option(function.word(), function_name(function));
    let column_option = |field: &Field| (field.key().to_owned(), sheet.title(field));

    let mut functions = vec![option(ROWS_ONLY, general::NUMBER_OF_ROWS)];
    functions.extend(OFFERED_FUNCTIONS.map(function_option));

    // Texts can be counted.
    let texts =
        sheet.fields().filter(|field| matches!(field.column().kind(), Kind::Text | Kind::Code));
    let columns: Vec<_> =
        operands(sheet).into_iter().chain(texts).take(COLUMNS_SHOWN).map(column_option).collect();

    let numbers = operands(sheet).into_iter().filter(|field| field.column().kind() == Kind::Number);
    let mut divisors = vec![option("", msg::NOT_DIVIDED)];
    divisors.extend(numbers.map(column_option));
    let has_several_numbers = divisors.len() > 2;

    let chosen = chosen_calculation(sheet, request);
    let chosen_function = chosen.map(|(function, _)| function_option(function));
    let chosen_column = chosen.map(|(_, field)| column_option(field));
    let chosen_divisor = request
        .aggregates
        .iter()
        .find_map(|aggregate| sheet.table.field(aggregate.divisor.as_ref()?))
        .map(column_option);

    html! {
        @if columns.is_empty() && chosen_column.is_none() {
            input type="hidden" name=(FUNCTION) value=(ROWS_ONLY);
        } @else {
            (select(frame, (FUNCTION, msg::CALCULATE), &functions, chosen_function.as_ref()))
            (select(frame, (COLUMN, msg::OF_COLUMN), &columns, chosen_column.as_ref()))
            @if has_several_numbers {
                (select(frame, (DIVISOR, msg::DIVIDED_BY), &divisors, chosen_divisor.as_ref()))
            }
        }
    }
}

/// Returns the function and the column of the first aggregate that has a column.
fn chosen_calculation<'a>(
    sheet: &'a TableView,
    request: &Request,
) -> Option<(Function, &'a Field)> {
    let mut aggregates = request.aggregates.iter().filter(|aggregate| !aggregate.column.is_empty());
    aggregates.find_map(|aggregate| {
        // The form shows a ratio as a sum with a divisor.
        let function = if aggregate.divisor.is_some() { Function::Sum } else { aggregate.function };
        Some((function, sheet.table.field(&aggregate.column)?))
    })
}

/// Returns whether a link from a figure or a group to its rows keeps a parameter.
pub(crate) fn leads_to_rows(sheet: &TableView, name: &str) -> bool {
    sheet.selects_rows(name) && sheet.chart.pairs().all(|(chart_option, _)| chart_option != name)
}

/// Returns the parameter that makes a group's rows open with the sum that the result leads with.
pub(super) fn total_of(request: &Request) -> Option<(&'static str, &str)> {
    let sorted_by = request.query.sort.as_ref().map(|(key, _)| key);
    let sums = request.aggregates.iter().filter(|aggregate| aggregate.function == Function::Sum);
    let leading = sums.min_by_key(|aggregate| Some(&aggregate.key()) != sorted_by)?;
    Some((TOTAL, &leading.column))
}

/// Links to the same rows without grouping, if they are grouped.
pub(super) fn back_to_rows(frame: &Frame, sheet: &TableView) -> Html {
    html! {
        @if sheet.non_empty_pairs().any(|(name, _)| sheet.is_grouping(name)) {
            @let link = sheet.link(frame, |name, _| leads_to_rows(sheet, name), None);
            p.back { a href=(format!("{link}#result")) { (frame.text(msg::BACK)) } }
        }
    }
}

/// Returns the URL of the rows of one group. Returns `None` if the result is not grouped, or if
/// the page lacks one of the group's values.
pub(super) fn link_to_rows(
    frame: &Frame,
    sheet: &TableView,
    listing: &Listing,
    row: &[Cell],
) -> Option<String> {
    let request = &listing.request;
    let mut added = Vec::new();
    for group in &request.groups {
        let is_group_field = |field: &Field| group_of(&sheet.table, request, field) == Some(group);
        let (field, cell) =
            listing.fields.iter().zip(row).find(|(field, _)| is_group_field(field))?;
        if !cell.is_whole {
            return None;
        }
        added.extend(drill(field, group, &cell.text).selecting);
    }
    if added.is_empty() {
        return None;
    }

    let group_filters = || added.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let is_kept = |name: &str, value: &str| {
        leads_to_rows(sheet, name) && group_filters().all(|filter| filter != (name, value))
    };
    let link = sheet.link(frame, is_kept, group_filters().chain(total_of(request)));
    Some(format!("{link}#result"))
}
