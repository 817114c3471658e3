//! The `filters` argument of CKAN's datastore, with the operators of CKAN 2.12.
//!
//! The keys of an object must all hold, and a list needs one of its members. Comparisons are those
//! of the native API, so numbers and dates are compared by value.
//!
//! Invariant: a filter is parsed completely, within limits, before any row is examined.

use core::ops::{Range, RangeInclusive};
use std::borrow::Cow;

use dela_core::tables::OpenTable;
use dela_tables::limits::FILTERS_MAX;
use dela_tables::{BETWEEN, Column, Comparison, Filter, Query, QueryError, Request, RowSet, Table};
use serde_json::Value;

use super::field::{self, Field};
use crate::ckan_query::failure::Failure;
use crate::compat::ckan::arguments::{Arguments, as_text};
use crate::request::shown;
use crate::request::table::{EDITION, VERSION};

/// The most comparisons and the deepest nesting, as in CKAN. Each comparison reads one column, and
/// a list of values counts as one.
const COMPARISONS_MAX: usize = 100;
const DEPTH_MAX: usize = 10;

/// How a range treats the [odd](Column::is_odd) cells of its column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OddCells {
    FailRanges,
    PassRanges,
}

/// A condition on rows.
#[derive(Debug)]
pub(super) enum Condition<'t> {
    All(Vec<Self>),
    Any(Vec<Self>),
    Column(&'t Column, Comparison, String),
    Ids(Vec<RangeInclusive<i64>>),
}

impl<'t> Condition<'t> {
    /// Parses `filters`.
    pub(super) fn read(table: &'t Table, arguments: &Arguments) -> Result<Self, Failure> {
        let mut parser = Parser { table, comparisons: 0 };
        match &*parse_filters(arguments)? {
            Value::Array(members) if !members.is_empty() => parser.parse_alternatives(members, 0),
            Value::Null | Value::Array(_) => Ok(Self::All(Vec::new())),
            other => parser.parse_object(other, 0),
        }
    }

    fn is_always_true(&self) -> bool {
        matches!(self, Self::All(all) if all.is_empty())
    }

    /// Adds it to a request. Each comparison that must hold becomes a filter, with the warnings of one.
    /// The API has no alternatives and no `_id`, so those limit the request to their rows.
    pub(super) fn add_to(
        &self,
        request: &mut Request,
        table: &OpenTable,
    ) -> Result<(), QueryError> {
        let has_room_for_filter = request.query.filters.len() < FILTERS_MAX;
        match self {
            Self::All(members) => {
                members.iter().try_for_each(|member| member.add_to(request, table))
            }
            Self::Any(members) if let [only] = members.as_slice() => only.add_to(request, table),
            Self::Column(column, comparison, value) if has_room_for_filter => {
                let column = column.key().to_owned();
                let filter = Filter { column, comparison: *comparison, value: value.clone() };
                request.query.filters.push(filter);
                Ok(())
            }
            // No filter can express the rest, so they limit the request to the rows that they match.
            _ => {
                let unrestricted = || (Vec::new(), table.numbered_rows(Some(0..u32::MAX)));
                let (columns, rows) = request.within.get_or_insert_with(unrestricted);
                self.add_column_names(columns);
                rows.intersect(&self.matching_rows(table, OddCells::FailRanges)?);
                Ok(())
            }
        }
    }

    fn add_column_names(&self, columns: &mut Vec<String>) {
        match self {
            Self::All(members) | Self::Any(members) => {
                for member in members {
                    member.add_column_names(columns);
                }
            }
            Self::Column(column, ..) if !columns.iter().any(|name| name == column.key()) => {
                columns.push(column.key().to_owned());
            }
            Self::Column(..) | Self::Ids(_) => {}
        }
    }

    /// Returns whether it has a range on a column with [odd](Column::is_odd) cells.
    pub(super) fn skips_odd_cells(&self, table: &OpenTable) -> bool {
        match self {
            Self::All(members) | Self::Any(members) => {
                members.iter().any(|member| member.skips_odd_cells(table))
            }
            Self::Column(column, comparison, _) => {
                is_range(*comparison)
                    && table.field(column.key()).is_some_and(|field| field.odd_cells() > 0)
            }
            Self::Ids(_) => false,
        }
    }

    /// Returns the rows that match.
    pub(super) fn matching_rows(
        &self,
        table: &OpenTable,
        odd_cells: OddCells,
    ) -> Result<RowSet, QueryError> {
        Ok(match self {
            Self::All(members) => {
                let mut in_all = table.numbered_rows(Some(0..u32::MAX));
                for member in members {
                    in_all.intersect(&member.matching_rows(table, odd_cells)?);
                }
                in_all
            }
            Self::Any(members) => {
                let mut in_any = table.numbered_rows(None);
                for member in members {
                    in_any.union(&member.matching_rows(table, odd_cells)?);
                }
                in_any
            }
            Self::Ids(ids) => table.numbered_rows(ids.iter().map(row_numbers)),
            Self::Column(column, comparison, value) => {
                let column = column.key();
                let comparison = *comparison;
                let filter = Filter { column: column.to_owned(), comparison, value: value.clone() };
                let mut rows =
                    table.matching_rows(&Query { filters: vec![filter], ..Query::default() })?;
                if odd_cells == OddCells::PassRanges && is_range(comparison) {
                    rows.union(&table.odd_rows(column)?);
                }
                rows
            }
        })
    }
}

fn parse_filters(arguments: &Arguments) -> Result<Cow<'_, Value>, Failure> {
    match arguments.value("filters") {
        Some(Value::String(text)) => {
            serde_json::from_str(text).map_err(|_| invalid("Cannot parse JSON"))
        }
        other => Ok(Cow::Borrowed(other.unwrap_or(&Value::Null))),
    }
}

/// Returns whether a key beside a field's operators names the table's edition or version.
pub(super) fn is_pin(key: &str) -> bool {
    [EDITION, VERSION].contains(&key)
}

/// Returns the edition or the version that a request names: as an argument, or in a `next_page`
/// anywhere in its filters.
pub(super) fn pinned_value(
    arguments: &Arguments,
    name: &'static str,
) -> Result<Option<String>, Failure> {
    let mut pinned = arguments.text(name)?;
    let filters = parse_filters(arguments)?;

    // A `next_page` filter has the pin beside a field's operators: `{"_id": {"gt": 9, "_edition": …}}`.
    // Elsewhere, a key with that name is a column.
    let mut pending = vec![(&*filters, false)];
    while let Some((value, is_field_condition)) = pending.pop() {
        match value {
            Value::Array(members) => {
                pending.extend(members.iter().map(|member| (member, is_field_condition)));
            }
            Value::Object(operators) if is_field_condition => {
                let Some(stated) = operators.get(name).map(as_text) else { continue };
                if pinned.as_ref().is_some_and(|earlier| *earlier != stated) {
                    return Err(invalid(format!(
                        "The request has two different values for {name}"
                    )));
                }
                pinned = Some(stated);
            }
            Value::Object(members) => {
                for (key, member) in members {
                    let is_field = key != "$or" && key != "$and";
                    pending.push((member, is_field));
                }
            }
            _ => {}
        }
    }
    Ok(pinned)
}

/// Returns the indices of the rows with these values of `_id`.
fn row_numbers(ids: &RangeInclusive<i64>) -> Range<u32> {
    let clamped = |number: i64| u32::try_from(number.max(0)).unwrap_or(u32::MAX);
    clamped(ids.start().saturating_sub(1))..clamped(*ids.end())
}

const fn is_range(comparison: Comparison) -> bool {
    !matches!(comparison, Comparison::Exact | Comparison::In)
}

fn invalid(why: impl Into<String>) -> Failure {
    Failure::Validation("filters", why.into())
}

struct Parser<'t> {
    table: &'t Table,
    comparisons: usize,
}

impl<'t> Parser<'t> {
    fn parse_object(&mut self, value: &Value, depth: usize) -> Result<Condition<'t>, Failure> {
        let object = value.as_object();
        let object =
            object.ok_or_else(|| invalid("Filters must be an object or a list of objects"))?;
        if depth > DEPTH_MAX {
            return Err(invalid(format!("Filters are nested more than {DEPTH_MAX} deep")));
        }

        let mut all = Vec::new();
        for (key, value) in object {
            match (key.as_str(), value) {
                ("$or", Value::Array(members)) => {
                    all.push(self.parse_alternatives(members, depth + 1)?);
                }
                ("$and", Value::Array(members)) => {
                    for member in members {
                        all.push(self.parse_object(member, depth + 1)?);
                    }
                }
                ("$or" | "$and", _) => {
                    return Err(invalid(format!("{key} needs a list of objects")));
                }
                (key, _) => {
                    // `$$` escapes the first character of a name such as `$or`.
                    let name = match key.strip_prefix('$') {
                        Some(unescaped) if unescaped.starts_with('$') => unescaped,
                        _ => key,
                    };
                    let field = Field::find(self.table, name)
                        .ok_or_else(|| field::unknown("filters", self.table, name))?;
                    all.push(self.parse_field_condition(field, value)?);
                }
            }
        }

        // Every remaining condition contains a comparison, which bounds the size of the tree.
        all.retain(|condition| !condition.is_always_true());
        Ok(Condition::All(all))
    }

    fn parse_alternatives(
        &mut self,
        members: &[Value],
        depth: usize,
    ) -> Result<Condition<'t>, Failure> {
        let any = members.iter().map(|member| self.parse_object(member, depth));
        let any: Vec<_> = any.collect::<Result<_, _>>()?;
        if any.is_empty() || any.iter().any(Condition::is_always_true) {
            return Err(invalid(
                "A list of alternatives must not be empty, or have an empty member",
            ));
        }
        Ok(Condition::Any(any))
    }

    /// Parses the condition on one field: a value, an object of operators, or a list of either.
    fn parse_field_condition(
        &mut self,
        field: Field<'t>,
        value: &Value,
    ) -> Result<Condition<'t>, Failure> {
        match value {
            // A pin is a key that names the table's edition or version, and is not an operator.
            Value::Object(operators) if operators.keys().all(|name| is_pin(name)) => {
                Err(invalid(format!("The filter on {} has no operator", shown(field.name()))))
            }
            Value::Object(operators) => {
                let operators = operators.iter().filter(|(name, _)| !is_pin(name));
                let conditions =
                    operators.map(|(name, value)| self.parse_operator(field, name, value));
                Ok(Condition::All(conditions.collect::<Result<_, _>>()?))
            }
            Value::Array(members) => {
                let (objects, values): (Vec<&Value>, Vec<&Value>) =
                    members.iter().partition(|member| member.is_object());
                let mut alternatives = Vec::new();
                // An empty list counts as a list of values, which no row matches.
                if members.is_empty() || !values.is_empty() {
                    alternatives.push(self.equals_any(field, &values)?);
                }
                for object in objects {
                    alternatives.push(self.parse_field_condition(field, object)?);
                }
                Ok(Condition::Any(alternatives))
            }
            single => self.equals_any(field, &[single]),
        }
    }

    fn parse_operator(
        &mut self,
        field: Field<'t>,
        name: &str,
        value: &Value,
    ) -> Result<Condition<'t>, Failure> {
        let comparison = match (name, value) {
            ("eq", _) => return self.equals_any(field, &[value]),
            ("in", Value::Array(values)) => return self.equals_any(field, &Vec::from_iter(values)),
            ("in", _) => return Err(invalid("The operator in needs a list")),
            ("gt", _) => Comparison::StrictlyGreater,
            ("gte", _) => Comparison::Greater,
            ("lt", _) => Comparison::StrictlyLess,
            ("lte", _) => Comparison::Less,
            _ => {
                let why =
                    format!("Unknown operator {}; use eq, in, gt, gte, lt or lte", shown(name));
                return Err(invalid(why));
            }
        };

        self.count_comparison()?;
        let text = operand(value)?;
        if text.is_empty() {
            return Err(invalid(format!("The operator {name} needs a value")));
        }
        if let Field::Column(column) = field {
            return Ok(Condition::Column(column, comparison, text));
        }

        // The field is `_id`, so the comparison becomes a range of ids.
        let id = parse_id(&text)?;
        Ok(Condition::Ids(vec![match comparison {
            Comparison::StrictlyGreater => id.saturating_add(1)..=i64::MAX,
            Comparison::Greater => id..=i64::MAX,
            Comparison::StrictlyLess => i64::MIN..=id.saturating_sub(1),
            _ => i64::MIN..=id,
        }]))
    }

    fn equals_any(
        &mut self,
        field: Field<'t>,
        values: &[&Value],
    ) -> Result<Condition<'t>, Failure> {
        self.count_comparison()?;
        let texts: Vec<String> = values.iter().copied().map(operand).collect::<Result<_, _>>()?;
        let Field::Column(column) = field else {
            let ids = texts.iter().map(|text| parse_id(text).map(|id| id..=id));
            return Ok(Condition::Ids(ids.collect::<Result<_, _>>()?));
        };
        Ok(match texts.as_slice() {
            [] => Condition::Any(Vec::new()),
            [one] => Condition::Column(column, Comparison::Exact, one.clone()),
            // The values are joined with this character, so one that contains it would be split.
            _ if texts.iter().any(|text| text.contains(BETWEEN)) => {
                return Err(invalid("A value in a list must not contain the character U+001F"));
            }
            _ => Condition::Column(column, Comparison::In, texts.join(&BETWEEN.to_string())),
        })
    }

    fn count_comparison(&mut self) -> Result<(), Failure> {
        self.comparisons += 1;
        if self.comparisons > COMPARISONS_MAX {
            return Err(invalid(format!("More than {COMPARISONS_MAX} comparisons")));
        }
        Ok(())
    }
}

/// Returns a value as the text of a cell. `null` is an empty cell.
fn operand(value: &Value) -> Result<String, Failure> {
    match value {
        Value::Null => Ok(String::new()),
        Value::Array(_) | Value::Object(_) => {
            Err(invalid(format!("Expected a single value, found {}", shown(&value.to_string()))))
        }
        other => Ok(as_text(other)),
    }
}

fn parse_id(text: &str) -> Result<i64, Failure> {
    text.trim().parse().map_err(|_| invalid(format!("_id is a whole number, not {}", shown(text))))
}
