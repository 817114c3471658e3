//! Writes a request as SQL, as a start for editing.
//!
//! Invariant: names and values are quoted, so that they stay text.

use crate::model::aggregate::{Aggregate, Function};
use crate::model::reserved_columns;
use crate::model::value::ValueType;
use crate::query::GroupBy;
use crate::query::compare::{has_type_of, period};
use crate::query::{Comparison, Filter, Period, Request};
use crate::store::TableFile;
use crate::store::field::Field;
use crate::text::date::DAY;
use crate::text::days::day_text;
use crate::text::kind::Kind;
use crate::text::number;
use crate::write::typed::typed_columns;

/// Returns a name in double quotes.
pub fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn string(text: &str) -> String {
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
    let groups: Vec<_> = request
        .groups
        .iter()
        .filter_map(|group| Some((table.field(&group.column)?, group)))
        .collect();
    let labels: Vec<String> =
        groups.iter().map(|(field, group)| group_label(field, group)).collect();

    let alias =
        |value: &str, name: String| if value == name { name } else { format!("{value} AS {name}") };
    let mut selected: Vec<String> = labels
        .iter()
        .zip(&groups)
        .map(|(value, (field, _))| alias(value, identifier(field.key())))
        .collect();
    selected.extend(
        request
            .aggregates
            .iter()
            .map(|aggregate| alias(&computed(table, aggregate), identifier(&aggregate.key()))),
    );
    if selected.is_empty() && !query.columns.is_empty() {
        let chosen = table.outline().select_columns(&query.columns).unwrap_or_default();
        selected.extend(
            chosen.iter().filter_map(|index| Some(identifier(table.fields().get(*index)?.key()))),
        );
    }
    if selected.is_empty() {
        selected.push("*".to_owned());
    }

    let mut row_conditions = search(table, &query.search);
    let mut group_conditions = Vec::new();
    for filter in &query.filters {
        if let Some(aggregate) =
            request.aggregates.iter().find(|aggregate| aggregate.key() == filter.column)
        {
            let is_extreme = matches!(aggregate.function, Function::Min | Function::Max);
            let source = if is_extreme { table.field(&aggregate.column) } else { None };
            group_conditions.push(condition(
                &computed(table, aggregate),
                source,
                filter,
                &filter.operands(None),
            ));
        } else {
            let field = table.field(&filter.column);
            let column = identifier(field.map_or(&filter.column, Field::key));
            let operands = filter.operands(table.scan().named(&filter.column).ok());
            row_conditions.push(condition(&column, field, filter, &operands));
        }
    }

    let clauses = [
        ("SELECT", selected.join(", ")),
        ("FROM", name.to_owned()),
        ("WHERE", row_conditions.join("\n  AND ")),
        ("GROUP BY", labels.join(", ")),
        ("HAVING", group_conditions.join("\n  AND ")),
        ("ORDER BY", order(table, request)),
        ("LIMIT", "1000".to_owned()),
    ];
    let filled = clauses.iter().filter(|(_, text)| !text.is_empty());
    let lines: Vec<_> = filled.map(|(keyword, text)| format!("{keyword} {text}")).collect();
    let text = lines.join("\n");

    let searches_values = query.search.contains(|found: char| found.is_ascii_digit())
        || row_conditions.concat().contains(" AS VARCHAR)");
    if searches_values { format!("{NOTE_ON_TEXT}{text}") } else { text }
}

/// Returns the order of a request: its own, and then that of its groups.
fn order(table: &TableFile, request: &Request) -> String {
    let key = |name: &str| {
        let Some(field) = table.field(name) else { return identifier(name) };
        let mut periods = request.groups.iter().filter(|group| group.period.is_some());
        let is_period =
            periods.any(|group| table.field(&group.column).map(Field::key) == Some(field.key()));
        let column = identifier(field.key());
        if is_period { column } else { ordered(&column, field) }
    };
    let sort = request
        .sort_columns()
        .map(|(name, descends)| key(name) + if *descends { " DESC" } else { "" });
    sort.chain(request.groups.iter().map(|group| key(&group.column))).collect::<Vec<_>>().join(", ")
}

/// Returns whether a column has months or other periods, which are text in SQL.
fn has_periods(field: &Field) -> bool {
    field.column.kind == Kind::Date && field.value_type() == ValueType::Text
}

/// Returns the column with a field's odd cells, if it has one.
fn companion(field: &Field) -> Option<String> {
    typed_columns(core::slice::from_ref(field)).get(1).map(|column| identifier(&column.name))
}

/// Returns an expression as a date. `function` places a period.
fn dated(of: &str, field: &Field, function: &str) -> String {
    match (has_periods(field), field.column.writing.month_first) {
        (false, _) => of.to_owned(),
        (true, false) => format!("{function}({of})"),
        (true, true) => format!("{function}({of}, true)"),
    }
}

/// Returns an expression in the order of its column.
fn ordered(of: &str, field: &Field) -> String {
    match field.column.kind {
        Kind::Text | Kind::Code => format!("{of} {COLLATION}"),
        _ => dated(of, field, "period_start"),
    }
}

fn group_label(field: &Field, group: &GroupBy) -> String {
    let label = label(field, group.period);
    let is_text = matches!(field.column.kind, Kind::Text | Kind::Code);
    if group.ignores_case && is_text { format!("lower({label})") } else { label }
}

/// Returns the expression that names a row's group. An odd cell is a group of its own.
fn label(field: &Field, period: Option<Period>) -> String {
    let column = identifier(field.key());
    let day = dated(&column, field, "period_day");
    let value = match period {
        Some(Period::Year) => format!("year({day})"),
        Some(Period::Quarter) => format!("to_char({day}, 'YYYY-\"Q\"Q')"),
        Some(Period::Month) => format!("to_char({day}, 'YYYY-MM')"),
        Some(Period::Day) => format!("CAST({day} AS DATE)"),
        None => column.clone(),
    };
    let in_place = (period.is_some() && field.odd_cells() > 0).then_some(column);
    match companion(field).or(in_place) {
        Some(odd) => format!("coalesce(CAST({value} AS TEXT), {odd})"),
        None => value,
    }
}

fn computed(table: &TableFile, aggregate: &Aggregate) -> String {
    let field = match table.field(&aggregate.column) {
        Some(field) if !aggregate.column.is_empty() => field,
        _ => return "count(*)".to_owned(),
    };

    let column = identifier(field.key());
    let key = ordered(&column, field);
    match aggregate.function {
        Function::Per => {
            let divisor = aggregate.divisor.as_deref().unwrap_or_default();
            let divisor = identifier(table.field(divisor).map_or(divisor, Field::key));
            format!(
                "CAST(sum({column}) FILTER (WHERE {divisor} IS NOT NULL) AS DOUBLE PRECISION) \
                 / nullif(sum({divisor}) FILTER (WHERE {column} IS NOT NULL), 0)"
            )
        }
        Function::Count => format!("count({})", label(field, None)),
        Function::Distinct => format!("count(DISTINCT {})", label(field, None)),
        Function::Min if has_periods(field) => format!("first_value({column} ORDER BY {key})"),
        Function::Max if has_periods(field) => format!("first_value({column} ORDER BY {key} DESC)"),
        function => format!("{}({key})", function.word()),
    }
}

fn search(table: &TableFile, words: &str) -> Vec<String> {
    let scan = table.scan();
    let is_searched = |key: &&str| *key == reserved_columns::PUBLISHER || !scan.is_added(key);
    let columns: Vec<String> =
        table.fields().iter().map(Field::key).filter(is_searched).map(identifier).collect();
    let contains = |word: &str| {
        format!(
            "contains(lower(concat_ws(' ', {})), {})",
            columns.join(", "),
            string(&word.to_lowercase())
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
    let call = |function: &str| {
        format!("{function}(lower({text}), {})", string(&filter.value.to_lowercase()))
    };
    let with = |operator: &str| compare(expression, field, operator, &filter.value);
    let any = || {
        let values = operands.iter();
        format!(
            "({})",
            values
                .map(|value| compare(expression, field, "=", value))
                .collect::<Vec<_>>()
                .join(" OR ")
        )
    };
    let cell = field
        .filter(|field| expression == identifier(field.key()))
        .map_or_else(|| expression.to_owned(), |field| label(field, None));

    match filter.comparison {
        Comparison::Exact => with("="),
        // Unlike `NOT`, `IS NOT TRUE` also keeps the rows whose cell is null.
        Comparison::Differs => format!("({}) IS NOT TRUE", with("=")),
        Comparison::In => any(),
        Comparison::NotIn => format!("{} IS NOT TRUE", any()),
        Comparison::Contains => call("contains"),
        Comparison::NotContains => format!("{} IS NOT TRUE", call("contains")),
        Comparison::StartsWith => call("starts_with"),
        Comparison::EndsWith => call("ends_with"),
        Comparison::Greater => with(">="),
        Comparison::Less => with("<="),
        Comparison::StrictlyGreater => with(">"),
        Comparison::StrictlyLess => with("<"),
        Comparison::IsNull => format!("{cell} IS NULL"),
        Comparison::IsNotNull => format!("{cell} IS NOT NULL"),
        Comparison::Matches => format!("regexp_like({text}, {})", string(&filter.value)),
    }
}

fn compare(expression: &str, field: Option<&Field>, operator: &str, value: &str) -> String {
    let value = value.trim();
    let column = field.map(Field::column);
    if let Some(field) = field
        && let Some(span) = period(&field.column, value)
    {
        let expression = dated(
            expression,
            field,
            if span.length > 7 * DAY { "period_day" } else { "period_start" },
        );
        let [first, end] = [span.start, span.start + span.length]
            .map(|seconds| format!("DATE '{}'", day_text(seconds.div_euclid(DAY))));
        return match operator {
            "=" => format!("{expression} >= {first} AND {expression} < {end}"),
            ">" => format!("{expression} >= {end}"),
            "<=" => format!("{expression} < {end}"),
            _ => format!("{expression} {operator} {first}"),
        };
    }

    if let Some(odd) = field.filter(|field| !has_type_of(&field.column, value)).and_then(companion)
    {
        return format!("{odd} {operator} {}", string(value));
    }

    let expression = match field {
        Some(field) if operator != "=" => ordered(expression, field),
        _ => expression.to_owned(),
    };
    let literal = match column {
        Some(column) if column.kind == Kind::Boolean => {
            column.parse(value, column.writing).map(|rank| (rank > 0.0).to_string())
        }
        Some(column) if column.kind != Kind::Number => None,
        _ => {
            let comma =
                column.is_some_and(|column| column.writing.decimal_comma) && !value.contains('.');
            let bare = column.map_or(value.into(), |column| column.bare(value));
            number::plain(&bare, comma).or_else(|| number::plain(&bare, !comma))
        }
    };
    format!("{expression} {operator} {}", literal.unwrap_or_else(|| string(value)))
}
