//! Writes a request as SQL, as a start for editing.
//!
//! Invariant: names and values are quoted, so that they stay text.

use crate::model::aggregate::{Aggregate, Function};
use crate::model::reserved_columns;
use crate::model::value::ValueType;
use crate::query::compare::period;
use crate::query::{BETWEEN, Comparison, Filter, GroupBy, Period, Request};
use crate::store::TableFile;
use crate::store::field::Field;
use crate::text::date::{DAY, year_month_day};
use crate::text::kind::Kind;
use crate::text::number;

/// Returns a name in double quotes.
pub fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn string(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

/// Returns the query that gives the first rows of a request, from a table with this name.
pub fn statement(table: &TableFile, name: &str, request: &Request) -> String {
    let (query, column) =
        (&request.query, |name: &str| identifier(table.field(name).map_or(name, Field::key)));
    let groups: Vec<String> =
        request.groups.iter().map(|it| group(table, &column(&it.column), it)).collect();
    let computed = |it: &Aggregate| match it.function {
        _ if it.column.is_empty() => "count(*)".to_owned(),
        Function::Distinct => format!("count(DISTINCT {})", column(&it.column)),
        function => format!("{}({})", function.word(), column(&it.column)),
    };
    let alias =
        |value: &str, name: String| if value == name { name } else { format!("{value} AS {name}") };
    let mut selected: Vec<String> = groups
        .iter()
        .zip(&request.groups)
        .map(|(value, it)| alias(value, column(&it.column)))
        .collect();
    selected
        .extend(request.aggregates.iter().map(|it| alias(&computed(it), identifier(&it.key()))));
    if selected.is_empty() && !query.columns.is_empty() {
        let chosen = table.outline().select_columns(&query.columns).unwrap_or_default();
        selected.extend(
            chosen.iter().filter_map(|index| Some(identifier(table.fields().get(*index)?.key()))),
        );
    }
    selected.extend(selected.is_empty().then(|| "*".to_owned()));
    let (mut before, mut after) = (search(table, &query.search), Vec::new());
    for filter in &query.filters {
        match request.aggregates.iter().find(|it| it.key() == filter.column) {
            Some(it) => {
                let source = table
                    .field(&it.column)
                    .filter(|_| matches!(it.function, Function::Min | Function::Max));
                after.push(condition(&computed(it), source, filter));
            }
            None => {
                before.push(condition(
                    &column(&filter.column),
                    table.field(&filter.column),
                    filter,
                ));
            }
        }
    }
    let order = match &query.sort {
        Some((name, descends)) => {
            format!("{}{}", column(name), if *descends { " DESC" } else { "" })
        }
        None => (1..=groups.len()).map(|number| number.to_string()).collect::<Vec<_>>().join(", "),
    };
    let clauses = [
        ("SELECT", selected.join(", ")),
        ("FROM", name.to_owned()),
        ("WHERE", before.join("\n  AND ")),
        ("GROUP BY", groups.join(", ")),
        ("HAVING", after.join("\n  AND ")),
        ("ORDER BY", order),
        ("LIMIT", "1000".to_owned()),
    ];
    let clauses = clauses.iter().filter(|(_, text)| !text.is_empty());
    clauses.map(|(keyword, text)| format!("{keyword} {text}")).collect::<Vec<_>>().join("\n")
}

fn group(table: &TableFile, column: &str, group: &GroupBy) -> String {
    let is_text = table.field(&group.column).is_some_and(|it| it.value_type() == ValueType::Text);
    match group.period {
        Some(Period::Year) if is_text => format!("left({column}, 4)"),
        Some(Period::Year) => format!("year({column})"),
        Some(Period::Quarter) => format!("concat(year({column}), '-Q', quarter({column}))"),
        Some(Period::Month) if !is_text => format!("to_char({column}, '%Y-%m')"),
        Some(Period::Day) => format!("CAST({column} AS DATE)"),
        _ => column.to_owned(),
    }
}

fn search(table: &TableFile, words: &str) -> Vec<String> {
    let is_searched = |key: &&str| {
        table.part_ends().is_empty()
            || *key == reserved_columns::PUBLISHER
            || !reserved_columns::ALL.contains(key)
    };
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
fn condition(of: &str, field: Option<&Field>, filter: &Filter) -> String {
    let is_text = field.is_some_and(|it| it.value_type() == ValueType::Text);
    let text = if is_text { of.to_owned() } else { format!("CAST({of} AS VARCHAR)") };
    let call = |function: &str| {
        format!("{function}(lower({text}), {})", string(&filter.value.to_lowercase()))
    };
    let with = |operator: &str| compare(of, field, operator, &filter.value);
    let any = || {
        let values = filter.value.split(if filter.value.contains(BETWEEN) { BETWEEN } else { ',' });
        format!(
            "({})",
            values.map(|value| compare(of, field, "=", value)).collect::<Vec<_>>().join(" OR ")
        )
    };
    match filter.comparison {
        Comparison::Exact => with("="),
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
        Comparison::IsNull => format!("{of} IS NULL"),
        Comparison::IsNotNull => format!("{of} IS NOT NULL"),
        Comparison::Matches => format!("regexp_like({text}, {})", string(&filter.value)),
    }
}

fn compare(of: &str, field: Option<&Field>, operator: &str, value: &str) -> String {
    let (value, column) = (value.trim(), field.map(Field::column));
    if let Some(span) = column.and_then(|it| period(it, value)) {
        if field.is_some_and(|it| it.value_type() == ValueType::Text) {
            return format!("left({of}, {}) {operator} {}", value.chars().count(), string(value));
        }
        let [first, end] = [span.start, span.start + span.length].map(|seconds| {
            let (year, month, day) = year_month_day(seconds.div_euclid(DAY));
            format!("DATE '{year:04}-{month:02}-{day:02}'")
        });
        return match operator {
            "=" => format!("{of} >= {first} AND {of} < {end}"),
            ">" => format!("{of} >= {end}"),
            "<=" => format!("{of} < {end}"),
            _ => format!("{of} {operator} {first}"),
        };
    }
    let literal = match column {
        Some(it) if it.kind == Kind::Boolean => {
            it.parse(value, it.writing).map(|rank| (rank > 0.0).to_string())
        }
        Some(it) if it.kind != Kind::Number => None,
        _ => {
            let comma = column.is_some_and(|it| it.writing.decimal_comma) && !value.contains('.');
            let bare = column.map_or(value.into(), |it| it.bare(value));
            number::plain(&bare, comma).or_else(|| number::plain(&bare, !comma))
        }
    };
    format!("{of} {operator} {}", literal.unwrap_or_else(|| string(value)))
}
