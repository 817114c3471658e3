//! Writes a request as SQL, as a start for editing.
//!
//! Invariant: names and values are quoted, so that they stay text.

use crate::model::aggregate::{Aggregate, Function};
use crate::model::column::Column;
use crate::model::reserved_columns;
use crate::model::value::ValueType;
use crate::query::GroupBy;
use crate::query::compare::{has_type_of, period};
use crate::query::{Comparison, Filter, Period, Request};
use crate::store::TableFile;
use crate::store::field::Field;
use crate::text::date::{DAY, Span};
use crate::text::days::day_text;
use crate::text::kind::Kind;
use crate::text::number;
use crate::write::typed::typed_columns;

/// Returns a name in double quotes.
pub fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn string_literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// The order of texts and codes in an ordinary request.
const COLLATION: &str = "COLLATE \"sv-u-kn\"";

/// Precedes a query that looks for text in numbers or dates.
const NOTE_ON_TEXT: &str =
    "-- SQL searches numbers as 1234.5 and dates as 2025-01-31, not as the file writes them.\n";

/// Returns the query that gives the first rows of a request, from a table with this name.
pub fn statement(table: &TableFile, name: &str, request: &Request) -> String {
    let query = &request.query;
    let mut row_conditions = search_conditions(table, &query.search);
    let mut group_conditions = Vec::new();
    for filter in &query.filters {
        match request.aggregates.iter().find(|aggregate| aggregate.key() == filter.column) {
            Some(aggregate) => group_conditions.push(group_condition(table, aggregate, filter)),
            None => row_conditions.push(row_condition(table, filter)),
        }
    }

    let group_labels: Vec<String> =
        grouped_fields(table, request).map(|(field, group)| group_label(field, group)).collect();
    let clauses = [
        ("SELECT", select_list(table, request).join(", ")),
        ("FROM", name.to_owned()),
        ("WHERE", row_conditions.join("\n  AND ")),
        ("GROUP BY", group_labels.join(", ")),
        ("HAVING", group_conditions.join("\n  AND ")),
        ("ORDER BY", order_by(table, request)),
        ("LIMIT", "1000".to_owned()),
    ];
    let used_clauses = clauses.iter().filter(|(_, text)| !text.is_empty());
    let lines: Vec<_> = used_clauses.map(|(keyword, text)| format!("{keyword} {text}")).collect();
    let sql = lines.join("\n");

    let searches_typed_values = query.search.contains(|character: char| character.is_ascii_digit())
        || row_conditions.concat().contains(" AS VARCHAR)");
    if searches_typed_values { format!("{NOTE_ON_TEXT}{sql}") } else { sql }
}

fn grouped_fields<'a>(
    table: &'a TableFile,
    request: &'a Request,
) -> impl Iterator<Item = (&'a Field, &'a GroupBy)> {
    request.groups.iter().filter_map(|group| Some((table.field(&group.column)?, group)))
}

/// Returns the groups and aggregates of a request, or else its columns.
fn select_list(table: &TableFile, request: &Request) -> Vec<String> {
    let mut selected = Vec::new();
    for (field, group) in grouped_fields(table, request) {
        selected.push(with_alias(&group_label(field, group), field.key()));
    }
    for aggregate in &request.aggregates {
        selected.push(with_alias(&aggregate_expression(table, aggregate), &aggregate.key()));
    }

    let columns = &request.query.columns;
    if selected.is_empty() && !columns.is_empty() {
        let indices = table.outline().select_columns(columns).unwrap_or_default();
        let fields = indices.iter().filter_map(|index| table.fields().get(*index));
        selected.extend(fields.map(|field| identifier(field.key())));
    }
    if selected.is_empty() {
        selected.push("*".to_owned());
    }
    selected
}

fn with_alias(expression: &str, name: &str) -> String {
    let alias = identifier(name);
    if expression == alias { alias } else { format!("{expression} AS {alias}") }
}

fn row_condition(table: &TableFile, filter: &Filter) -> String {
    let field = table.field(&filter.column);
    let column = identifier(field.map_or(&filter.column, Field::key));
    let operands = filter.operands(table.scan().named(&filter.column).ok());
    condition(&column, field, filter, &operands)
}

fn group_condition(table: &TableFile, aggregate: &Aggregate, filter: &Filter) -> String {
    // A minimum or a maximum has the type of its column. Other aggregates are numbers.
    let is_extreme = matches!(aggregate.function, Function::Min | Function::Max);
    let field = if is_extreme { table.field(&aggregate.column) } else { None };
    condition(&aggregate_expression(table, aggregate), field, filter, &filter.operands(None))
}

/// Returns the order of a request: its own, and then that of its groups.
fn order_by(table: &TableFile, request: &Request) -> String {
    let mut keys = Vec::new();
    for (name, descends) in request.sort_columns() {
        let direction = if *descends { " DESC" } else { "" };
        keys.push(sort_key(table, request, name) + direction);
    }
    keys.extend(request.groups.iter().map(|group| sort_key(table, request, &group.column)));
    keys.join(", ")
}

fn sort_key(table: &TableFile, request: &Request, name: &str) -> String {
    let Some(field) = table.field(name) else { return identifier(name) };
    let column = identifier(field.key());

    // The label of a period sorts correctly as it is.
    let is_grouped_by_period = grouped_fields(table, request)
        .any(|(grouped, group)| group.period.is_some() && grouped.key() == field.key());
    if is_grouped_by_period { column } else { as_sort_key(&column, field) }
}

/// Returns whether a column has months or other periods, which are text in SQL.
fn has_periods(field: &Field) -> bool {
    field.column.kind == Kind::Date && field.value_type() == ValueType::Text
}

/// Returns the column with a field's odd cells, if it has one.
fn companion_column(field: &Field) -> Option<String> {
    typed_columns(core::slice::from_ref(field)).get(1).map(|column| identifier(&column.name))
}

/// Returns an expression as a date. `function` places a period.
fn as_date(expression: &str, field: &Field, function: &str) -> String {
    match (has_periods(field), field.column.writing.month_first) {
        (false, _) => expression.to_owned(),
        (true, false) => format!("{function}({expression})"),
        (true, true) => format!("{function}({expression}, true)"),
    }
}

/// Returns an expression in the order of its column.
fn as_sort_key(expression: &str, field: &Field) -> String {
    match field.column.kind {
        Kind::Text | Kind::Code => format!("{expression} {COLLATION}"),
        _ => as_date(expression, field, "period_start"),
    }
}

fn group_label(field: &Field, group: &GroupBy) -> String {
    let label = label_expression(field, group.period);
    let is_text = matches!(field.column.kind, Kind::Text | Kind::Code);
    if group.ignores_case && is_text { format!("lower({label})") } else { label }
}

/// Returns the expression that names a row's group. An odd cell is a group of its own.
fn label_expression(field: &Field, period: Option<Period>) -> String {
    let column = identifier(field.key());
    let day = as_date(&column, field, "period_day");
    let value = match period {
        Some(Period::Year) => format!("year({day})"),
        Some(Period::Quarter) => format!("to_char({day}, 'YYYY-\"Q\"Q')"),
        Some(Period::Month) => format!("to_char({day}, 'YYYY-MM')"),
        Some(Period::Day) => format!("CAST({day} AS DATE)"),
        None => column.clone(),
    };

    // Odd cells are in a companion column, or in the column itself if that is text.
    let odd_cells_in_place = (period.is_some() && field.odd_cells() > 0).then_some(column);
    match companion_column(field).or(odd_cells_in_place) {
        Some(odd) => format!("coalesce(CAST({value} AS TEXT), {odd})"),
        None => value,
    }
}

fn aggregate_expression(table: &TableFile, aggregate: &Aggregate) -> String {
    let field = match table.field(&aggregate.column) {
        Some(field) if !aggregate.column.is_empty() => field,
        _ => return "count(*)".to_owned(),
    };

    let column = identifier(field.key());
    let key = as_sort_key(&column, field);
    match aggregate.function {
        Function::Per => {
            let divisor = aggregate.divisor.as_deref().unwrap_or_default();
            let divisor = identifier(table.field(divisor).map_or(divisor, Field::key));
            format!(
                "CAST(sum({column}) FILTER (WHERE {divisor} IS NOT NULL) AS DOUBLE PRECISION) \
                 / nullif(sum({divisor}) FILTER (WHERE {column} IS NOT NULL), 0)"
            )
        }
        Function::Count => format!("count({})", label_expression(field, None)),
        Function::Distinct => format!("count(DISTINCT {})", label_expression(field, None)),
        Function::Min if has_periods(field) => format!("first_value({column} ORDER BY {key})"),
        Function::Max if has_periods(field) => format!("first_value({column} ORDER BY {key} DESC)"),
        function => format!("{}({key})", function.word()),
    }
}

fn search_conditions(table: &TableFile, words: &str) -> Vec<String> {
    let scan = table.scan();
    let is_searched = |key: &&str| *key == reserved_columns::PUBLISHER || !scan.is_added(key);
    let columns: Vec<String> =
        table.fields().iter().map(Field::key).filter(is_searched).map(identifier).collect();
    let contains = |word: &str| {
        format!(
            "contains(lower(concat_ws(' ', {})), {})",
            columns.join(", "),
            string_literal(&word.to_lowercase())
        )
    };
    words.split_whitespace().map(contains).collect()
}

/// Returns a filter's condition on an expression. Without a field, that is a number.
fn condition(
    expression: &str,
    field: Option<&Field>,
    filter: &Filter,
    operands: &[String],
) -> String {
    let is_text = field.is_some_and(|field| field.value_type() == ValueType::Text);
    let text =
        if is_text { expression.to_owned() } else { format!("CAST({expression} AS VARCHAR)") };
    let text_test = |function: &str| {
        format!("{function}(lower({text}), {})", string_literal(&filter.value.to_lowercase()))
    };
    let compare = |operator: &str| comparison(expression, field, operator, &filter.value);
    let equals_any = || {
        let tests: Vec<String> =
            operands.iter().map(|value| comparison(expression, field, "=", value)).collect();
        format!("({})", tests.join(" OR "))
    };

    // An odd cell is null in its own column, but it is not a missing value.
    let cell = match field {
        Some(field) if expression == identifier(field.key()) => label_expression(field, None),
        _ => expression.to_owned(),
    };

    match filter.comparison {
        Comparison::Exact => compare("="),
        // Unlike `NOT`, `IS NOT TRUE` also keeps the rows whose cell is null.
        Comparison::Differs => format!("({}) IS NOT TRUE", compare("=")),
        Comparison::In => equals_any(),
        Comparison::NotIn => format!("{} IS NOT TRUE", equals_any()),
        Comparison::Contains => text_test("contains"),
        Comparison::NotContains => format!("{} IS NOT TRUE", text_test("contains")),
        Comparison::StartsWith => text_test("starts_with"),
        Comparison::EndsWith => text_test("ends_with"),
        Comparison::Greater => compare(">="),
        Comparison::Less => compare("<="),
        Comparison::StrictlyGreater => compare(">"),
        Comparison::StrictlyLess => compare("<"),
        Comparison::IsNull => format!("{cell} IS NULL"),
        Comparison::IsNotNull => format!("{cell} IS NOT NULL"),
        Comparison::Matches => format!("regexp_like({text}, {})", string_literal(&filter.value)),
    }
}

fn comparison(expression: &str, field: Option<&Field>, operator: &str, value: &str) -> String {
    let value = value.trim();
    let Some(field) = field else {
        let number = number_literal(value, false).unwrap_or_else(|| string_literal(value));
        return format!("{expression} {operator} {number}");
    };

    if let Some(span) = period(&field.column, value) {
        return comparison_with_period(expression, field, operator, span);
    }
    // A value of another type can only be among the odd cells.
    if !has_type_of(&field.column, value)
        && let Some(odd_cells) = companion_column(field)
    {
        return format!("{odd_cells} {operator} {}", string_literal(value));
    }

    let expression =
        if operator == "=" { expression.to_owned() } else { as_sort_key(expression, field) };
    let literal = typed_literal(field.column(), value).unwrap_or_else(|| string_literal(value));
    format!("{expression} {operator} {literal}")
}

/// Compares dates with a whole day, month or year.
fn comparison_with_period(expression: &str, field: &Field, operator: &str, period: Span) -> String {
    let placement = if period.length > 7 * DAY { "period_day" } else { "period_start" };
    let date = as_date(expression, field, placement);
    let date_literal = |seconds: i64| format!("DATE '{}'", day_text(seconds.div_euclid(DAY)));
    let first_day = date_literal(period.start);
    let day_after = date_literal(period.start + period.length);

    match operator {
        "=" => format!("{date} >= {first_day} AND {date} < {day_after}"),
        ">" => format!("{date} >= {day_after}"),
        "<=" => format!("{date} < {day_after}"),
        _ => format!("{date} {operator} {first_day}"),
    }
}

/// Returns a value as a boolean or a number, if it is one and the column has that type.
fn typed_literal(column: &Column, value: &str) -> Option<String> {
    match column.kind {
        Kind::Boolean => column.parse(value, column.writing).map(|rank| (rank > 0.0).to_string()),
        Kind::Number => {
            let prefers_comma = column.writing.decimal_comma && !value.contains('.');
            number_literal(&column.bare(value), prefers_comma)
        }
        _ => None,
    }
}

fn number_literal(text: &str, prefers_comma: bool) -> Option<String> {
    number::plain(text, prefers_comma).or_else(|| number::plain(text, !prefers_comma))
}
