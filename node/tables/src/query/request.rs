//! A query together with its groups and aggregates, and their URL parameters.
//!
//! The parameter names are those of data.gouv.fr's api-tabular.
//!
//! Invariant: a parameter that is the name of a column is a filter, whatever it ends with.

use serde::{Deserialize, Serialize};

use super::{Query, RowSet};
use crate::model::aggregate::{Aggregate, Function};
use crate::model::table::Table;
use crate::store::Unanswerable;
use crate::text::sentence::{Refusal, excerpt, sentence};

/// A query of a stored table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// The filters apply before grouping, unless they name an aggregate. The order, the columns
    /// and the page apply to the result.
    pub query: Query,
    /// The columns whose values form the groups.
    pub groups: Vec<GroupBy>,
    /// The aggregates for each group, or for all rows if there are no groups.
    pub aggregates: Vec<Aggregate>,
    /// The columns that order the rows which the query's own order leaves tied, and whether each one
    /// descends.
    pub then_sort: Vec<(String, bool)>,
    /// Limits it to some rows, which were chosen by their cells in the named columns.
    #[doc(hidden)]
    pub within: Option<(Vec<String>, RowSet)>,
}

/// A column that rows are grouped by.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GroupBy {
    /// The key of the column.
    pub column: String,
    /// For dates: the period that forms a group.
    pub period: Option<Period>,
    /// Whether texts that differ only in letter case form one group.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[doc(hidden)]
    pub ignores_case: bool,
}

/// A period of the calendar.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Period {
    /// Written `2025`.
    Year,
    /// Written `2025-Q1`.
    Quarter,
    /// Written `2025-01`.
    Month,
    /// Written `2025-01-31`.
    Day,
}

impl GroupBy {
    /// The value of `column__groupby` that sets [`Self::ignores_case`].
    #[doc(hidden)]
    pub const IGNORE_CASE: &str = "ignore-case";

    /// Groups by the values of a column, or by a period of its dates.
    pub fn new(column: impl Into<String>, period: Option<Period>) -> Self {
        Self { column: column.into(), period, ignores_case: false }
    }
}

impl Period {
    /// All periods, the longest first.
    pub const ALL: [Self; 4] = [Self::Year, Self::Quarter, Self::Month, Self::Day];

    /// Returns its length in months, unless it is shorter than one.
    #[doc(hidden)]
    pub const fn months(self) -> Option<i64> {
        match self {
            Self::Year => Some(12),
            Self::Quarter => Some(3),
            Self::Month => Some(1),
            Self::Day => None,
        }
    }

    /// Returns its name in `column__groupby=month`.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Year => "year",
            Self::Quarter => "quarter",
            Self::Month => "month",
            Self::Day => "day",
        }
    }
}

/// Splits a grouping parameter into its column and its function. `__groupby` has no function.
fn split_grouping(name: &str) -> Option<(&str, Option<Function>)> {
    let (column, word) = name.rsplit_once("__")?;
    let function =
        Function::named(word).or((word == Function::Per.word()).then_some(Function::Per));
    (function.is_some() || word == "groupby").then_some((column, function))
}

/// Returns whether a parameter ends with `__groupby` or with an aggregate function.
pub fn is_grouping_parameter(name: &str) -> bool {
    split_grouping(name).is_some()
}

impl From<Query> for Request {
    fn from(query: Query) -> Self {
        Self { query, ..Self::default() }
    }
}

impl Request {
    /// Returns whether the result has groups instead of the table's rows.
    pub const fn is_grouped(&self) -> bool {
        !self.groups.is_empty() || !self.aggregates.is_empty()
    }

    /// Returns all columns that the result is sorted by, and whether each one descends.
    pub fn sort_columns(&self) -> impl Iterator<Item = &(String, bool)> {
        self.query.sort.iter().chain(&self.then_sort)
    }

    /// Returns the query of the table's rows, and the filters on its aggregates.
    pub(crate) fn split_filters(&self, table: &Table) -> (Query, Query) {
        let mut row_query = self.query.clone();
        let mut group_query = Query::default();
        if self.is_grouped() {
            // A real column may have a name that looks like an aggregate.
            let names_aggregate =
                |name: &str| is_grouping_parameter(name) && table.column(name).is_none();
            (group_query.filters, row_query.filters) =
                row_query.filters.into_iter().partition(|filter| names_aggregate(&filter.column));
        }
        (row_query, group_query)
    }

    pub(crate) fn parse<'a>(
        table: &Table,
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, Unanswerable> {
        let mut request = Self::default();
        let mut query_parameters = Vec::new();
        for (name, value) in parameters {
            // The name of a column is a filter, whatever it ends with.
            if let Some((column, function)) = split_grouping(name)
                && table.column(name).is_none()
            {
                match function {
                    Some(function) => {
                        request.aggregates.push(parse_aggregate(name, column, function, value)?);
                    }
                    None => request.groups.push(parse_group_by(name, column, value)?),
                }
                continue;
            }

            if value.is_empty() && is_unknown_function(table, name) {
                return Err(no_function(name));
            }
            // Forms submit their empty fields. Only the tests for missing values need no value.
            let tests_for_missing = name.ends_with("null") || name.ends_with("blank");
            if value.is_empty() && !tests_for_missing {
                continue;
            }

            if matches!(name, "_then_sort" | "_then_sort_desc") {
                let descends = name.ends_with("_desc");
                request.then_sort.push((value.to_owned(), descends));
            } else {
                query_parameters.push((name, value));
            }
        }

        request.query = Query::parse(query_parameters)?;
        Ok(request)
    }
}

/// Returns whether a parameter's value only switches it on.
fn is_flag(value: &str) -> bool {
    ["", "true", "1", "on"].contains(&value)
}

/// Reads a parameter such as `amount__sum`, or `amount__per` with the divisor as its value.
fn parse_aggregate(
    name: &str,
    column: &str,
    function: Function,
    value: &str,
) -> Result<Aggregate, Unanswerable> {
    if function == Function::Per && !value.is_empty() {
        Ok(Aggregate::per(column, value))
    } else if is_flag(value) {
        Ok(Aggregate::new(column, function))
    } else {
        Err(takes_no_value(name, value))
    }
}

/// Reads a parameter that ends with `__groupby`.
fn parse_group_by(name: &str, column: &str, value: &str) -> Result<GroupBy, Unanswerable> {
    let period = Period::ALL.into_iter().find(|period| period.word() == value);
    let ignores_case = value == GroupBy::IGNORE_CASE;
    let is_valid = period.is_some() || ignores_case || is_flag(value);
    if !is_valid {
        return Err(no_period(name, value));
    }
    Ok(GroupBy { ignores_case, ..GroupBy::new(column, period) })
}

fn is_unknown_function(table: &Table, name: &str) -> bool {
    let is_known = |word| word == "sort" || super::WORDS.iter().any(|(known, _)| *known == word);
    table.column(name).is_none() && name.rsplit_once("__").is_some_and(|(_, word)| !is_known(word))
}

fn no_function(name: &str) -> Unanswerable {
    let name = excerpt(name);
    let all = Function::words().join(", ");
    Unanswerable(Refusal::with_hint(
        sentence!("{name} är inte en känd beräkning.", "{name} is not a known aggregate"),
        sentence!("Välj bland {all}.", "the functions are {all}"),
    ))
}

fn takes_no_value(name: &str, value: &str) -> Unanswerable {
    let name = excerpt(name);
    let value = excerpt(value);
    Unanswerable(Refusal::with_hint(
        sentence!("{name} ska inte ha något värde.", "{name} takes no value"),
        sentence!(
            "Skriv bara {name}. Lägg till {name}__gte={value} för att filtrera på det.",
            "use {name} alone; to filter on it, add {name}__gte={value}"
        ),
    ))
}

fn no_period(name: &str, value: &str) -> Unanswerable {
    let name = excerpt(name);
    let value = excerpt(value);
    Unanswerable(Refusal::with_hint(
        sentence!("”{value}” är inte en period.", "“{value}” is not a period"),
        sentence!(
            "Skriv bara {name}, för text {name}=ignore-case, eller för datum {name}=year, quarter, month eller day.",
            "use {name} alone, for text {name}=ignore-case, or for dates {name}=year, quarter, month or day"
        ),
    ))
}
