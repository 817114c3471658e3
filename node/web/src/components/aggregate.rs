//! The names and numbers of the columns in a grouped result, for its table and its chart.

use dela_catalogue::language::Words;
use dela_core::tables::OpenTable;
use dela_tables::{
    Aggregate, Field, Filter, Function, GroupBy, Kind, Period, Request, Value, ValueType,
};

use super::drill::Drill;
use crate::i18n::language::Language;
use crate::i18n::{general, groups as msg};
use crate::public::table::truncate;

pub(crate) const fn function_name(function: Function) -> Words {
    match function {
        Function::Sum => general::SUM,
        Function::Avg => msg::AVERAGE,
        Function::Min => msg::MINIMUM,
        Function::Max => msg::MAXIMUM,
        Function::Median => msg::MEDIAN,
        Function::Distinct => msg::DISTINCT,
        _ => msg::COUNT,
    }
}

pub(crate) const fn period_name(period: Period) -> Words {
    match period {
        Period::Year => msg::YEAR,
        Period::Quarter => msg::QUARTER,
        Period::Month => msg::MONTH,
        _ => msg::DAY,
    }
}

/// Returns the name of an aggregate for people, such as "Sum of Amount".
pub(crate) fn name(language: Language, table: &OpenTable, aggregate: &Aggregate) -> String {
    if aggregate.column.is_empty() {
        return general::NUMBER_OF_ROWS.text(language).to_owned();
    }
    let title = |key: &str| {
        truncate(table.field(key).and_then(|field| field.column().title()).unwrap_or(key))
    };
    if let Some(divisor) = &aggregate.divisor {
        return format!("{} per {}", title(&aggregate.column), title(divisor));
    }

    let preposition = match aggregate.function {
        Function::Count | Function::Distinct => msg::IN,
        _ => general::OF,
    };
    let function = function_name(aggregate.function).text(language);
    format!("{function} {} {}", preposition.text(language), title(&aggregate.column))
}

/// Gives a filter on an aggregate that aggregate's name, for display.
pub(crate) fn with_name(
    language: Language,
    table: &OpenTable,
    request: &Request,
    filter: Filter,
) -> Filter {
    match request.aggregates.iter().find(|aggregate| aggregate.key() == filter.column) {
        Some(aggregate) => Filter { column: name(language, table, aggregate), ..filter },
        None => filter,
    }
}

/// Returns the group whose values a column of the result has.
pub(crate) fn group_of<'r>(
    table: &OpenTable,
    request: &'r Request,
    field: &Field,
) -> Option<&'r GroupBy> {
    if field.aggregate().is_some() {
        return None;
    }

    request
        .groups
        .iter()
        .find(|group| table.field(&group.column).is_some_and(|source| source.key() == field.key()))
}

/// Returns the filters for the rows that have a group's value in one of its columns.
pub(crate) fn drill(field: &Field, group: &GroupBy, value: &str) -> Drill {
    if group.ignores_case && matches!(field.column().kind(), Kind::Text | Kind::Code) {
        Drill::of_any_case(field.key(), value)
    } else {
        Drill::of_value(field.key(), value)
    }
}

/// Returns the number in a cell with all its digits, a decimal point and no unit.
pub(crate) fn plain_number(field: &Field, cell: &str) -> Option<String> {
    match (field.value(cell), field.value_type()) {
        (Value::Integer(number), _) => Some(number.to_string()),
        (Value::Float(number), _) => Some(number.to_string()),
        (Value::Decimal(unscaled), ValueType::Decimal { scale, .. }) => {
            let scale = usize::from(scale);
            let mut text = format!("{:0width$}", unscaled.unsigned_abs(), width = scale + 1);
            if scale > 0 {
                text.insert(text.len() - scale, '.');
            }
            Some(if unscaled < 0 { format!("-{text}") } else { text })
        }
        _ => None,
    }
}
