//! Table queries: filtering, grouping, sorting and pagination.
//!
//! A query marks the matching rows in a bitmap, one column and one block of rows at a time. Only
//! the cells of the rows that are returned are then read, in batches.
//!
//! Invariants: every result includes the total number of rows and the start of the next page. An
//! invalid query is rejected with a hint about valid ones, and is never run in part.
//!
//! The parameter names follow data.gouv.fr, with those of Datasette where they differ, so that
//! users of either can write queries here.

pub(crate) mod batch;
mod columns;
pub(crate) mod compare;
pub(crate) mod coverage;
mod cursor;
mod dated_rows;
mod doubts;
mod expression;
mod filter;
pub(crate) mod group;
mod list;
mod lookup;
mod relevance;
mod request;
pub mod searchable;
mod sort;
mod subset;
pub(crate) mod tally;

pub use batch::Batch;
pub(crate) use compare::has_amounts_as_text;
pub use cursor::Cursor;
pub use request::{GroupBy, Period, Request, is_grouping_parameter};
pub use sort::SortColumn;
pub use subset::RowSet;

use crate::model::column::Column;
use crate::model::table::Table;
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::scan::{Cells, Scan};
use crate::text::sentence::{Refusal, excerpt, sentence};

/// How a value is compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Comparison {
    /// Equal: numbers by value, texts exactly apart from surrounding spaces. A date is equal to
    /// any day or period that it lies in.
    Exact,
    /// Not equal.
    Differs,
    /// Contains the text, ignoring letter case.
    Contains,
    /// Does not contain the text.
    NotContains,
    /// Begins with the text, ignoring letter case.
    StartsWith,
    /// Ends with the text.
    EndsWith,
    /// Greater or equal, in the order of the column.
    Greater,
    /// Less or equal.
    Less,
    /// Greater.
    StrictlyGreater,
    /// Less.
    StrictlyLess,
    /// One of several, divided by commas or by [`BETWEEN`]. A value may be quoted as in CSV.
    In,
    /// None of them.
    NotIn,
    /// Has no value.
    IsNull,
    /// Has a value.
    IsNotNull,
    /// A regular expression matches a part of the value.
    Matches,
}

impl Comparison {
    pub(crate) const fn is_order(self) -> bool {
        matches!(self, Self::Greater | Self::Less | Self::StrictlyGreater | Self::StrictlyLess)
    }
}

/// The separator between values or column names that may contain commas: ASCII's unit separator.
pub const BETWEEN: char = '\u{1f}';

/// The suffixes that may follow a column's name and two underscores.
const WORDS: [(&str, Comparison); 23] = [
    ("exact", Comparison::Exact),
    ("differs", Comparison::Differs),
    ("contains", Comparison::Contains),
    ("notcontains", Comparison::NotContains),
    ("startswith", Comparison::StartsWith),
    ("endswith", Comparison::EndsWith),
    ("greater", Comparison::Greater),
    ("less", Comparison::Less),
    ("strictly_greater", Comparison::StrictlyGreater),
    ("strictly_less", Comparison::StrictlyLess),
    ("in", Comparison::In),
    ("notin", Comparison::NotIn),
    ("isnull", Comparison::IsNull),
    ("isnotnull", Comparison::IsNotNull),
    ("matches", Comparison::Matches),
    // As Datasette has them.
    ("not", Comparison::Differs),
    ("gte", Comparison::Greater),
    ("lte", Comparison::Less),
    ("gt", Comparison::StrictlyGreater),
    ("lt", Comparison::StrictlyLess),
    ("isblank", Comparison::IsNull),
    ("notblank", Comparison::IsNotNull),
    ("notnull", Comparison::IsNotNull),
];

/// A condition that a row must meet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Filter {
    /// The key of a column.
    pub column: String,
    /// How its values are compared.
    pub comparison: Comparison,
    /// The operand of the comparison.
    pub value: String,
}

/// A query of a table: its filters, order, columns and page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Query {
    /// All of them must hold.
    pub filters: Vec<Filter>,
    /// Words that a row must contain, each in any column and in any letter case.
    pub search: String,
    /// The column to sort by, and whether the order descends. Rows without a value come last
    /// either way.
    pub sort: Option<(String, bool)>,
    /// The columns to return, in order; all, if none is named. A name with commas may be split
    /// over consecutive entries.
    pub columns: Vec<String>,
    /// The most rows to return.
    pub limit: usize,
    /// The number of rows to skip.
    pub after: usize,
}

impl Default for Query {
    fn default() -> Self {
        Self {
            filters: Vec::new(),
            search: String::new(),
            sort: None,
            columns: Vec::new(),
            limit: 100,
            after: 0,
        }
    }
}

impl Query {
    /// Parses the parameters of a URL: `column__greater=5`, `column=x`, `_search=words`,
    /// `_sort=column`, `_sort_desc=column`, `column__sort=desc`, `_columns=a,b`, `_limit=20`
    /// and `_after=40`.
    pub fn parse<'a>(
        parameters: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> Result<Self, Unanswerable> {
        let mut query = Self::default();
        for (name, value) in parameters {
            match name {
                "_search" => value.clone_into(&mut query.search),
                "_sort" => query.sort = Some((value.to_owned(), false)),
                "_sort_desc" => query.sort = Some((value.to_owned(), true)),
                "_limit" | "_size" => query.limit = parse_count(name, value)?,
                "_after" => query.after = parse_count(name, value)?,
                "_columns" | "_col" if value.contains(BETWEEN) => {
                    let names = value.split(BETWEEN).filter(|name| !name.is_empty());
                    query.columns.extend(names.map(str::to_owned));
                }
                "_columns" | "_col" => query.columns.extend(value.split(',').map(str::to_owned)),
                _ => match name.strip_suffix("__sort") {
                    Some(column) => {
                        query.sort = Some((column.to_owned(), value.eq_ignore_ascii_case("desc")));
                    }
                    None => query.filters.push(Filter::parse(name, value)),
                },
            }
        }
        Ok(query)
    }
}

fn parse_count(name: &str, value: &str) -> Result<usize, Unanswerable> {
    value.parse().map_err(|_| {
        let value = excerpt(value);
        Unanswerable(Refusal::with_hint(
            sentence!(
                "{name} är inte ett antal: ”{value}”.",
                "{name} must be a whole number, not “{value}”"
            ),
            sentence!("Skriv så här: {name}=20.", "for example, use {name}=20"),
        ))
    })
}

impl Filter {
    pub(crate) fn parse(name: &str, value: &str) -> Self {
        let parts = name.rsplit_once("__").and_then(|(column, word)| {
            let found = WORDS.iter().find(|(known, _)| *known == word);
            found.map(|(_, comparison)| (column, *comparison))
        });
        let (column, comparison) = parts.unwrap_or((name, Comparison::Exact));

        // The values `false` and `0` invert a test for null.
        let is_false = value.eq_ignore_ascii_case("false") || value == "0";
        let comparison = match (comparison, is_false) {
            (Comparison::IsNull, true) => Comparison::IsNotNull,
            (Comparison::IsNotNull, true) => Comparison::IsNull,
            _ => comparison,
        };
        Self { column: column.to_owned(), comparison, value: value.to_owned() }
    }
}

/// One page of the rows that match a query.
#[derive(Debug, Clone)]
pub struct Page<'t> {
    table: &'t Table,
    columns: Vec<usize>,
    rows: Vec<u32>,
    /// The numbers of the rows in another table, if `table` is a batch of that one.
    places: Option<Vec<u32>>,
    left_out: usize,
    /// The number of matching rows on all pages.
    pub total: usize,
    /// The number of rows to skip for the next page, if there is one.
    pub next: Option<usize>,
}

impl<'t> Page<'t> {
    /// Returns all of a batch's table, whose rows have these numbers in their source.
    pub(crate) fn whole(table: &'t Table, places: Vec<u32>) -> Self {
        let columns = (0..table.columns.len()).collect();
        let rows = (0..).take(table.rows).collect();
        Self {
            table,
            columns,
            rows,
            places: Some(places),
            left_out: 0,
            total: table.rows,
            next: None,
        }
    }

    /// Returns the columns that were asked for.
    pub fn columns(&self) -> impl ExactSizeIterator<Item = &'t Column> + '_ {
        self.columns
            .iter()
            .filter_map(|column| self.table.columns.get(*column))
            .collect::<Vec<_>>()
            .into_iter()
    }

    /// Returns the rows: the values of each, in the order of [`Page::columns`].
    pub fn rows(&self) -> impl ExactSizeIterator<Item = impl Iterator<Item = &'t str> + '_> + '_ {
        let table = self.table;
        self.rows.iter().map(move |row| {
            let columns = self.columns.iter().filter_map(|column| table.columns.get(*column));
            columns.map(|column| column.value(*row as usize))
        })
    }

    /// Returns how many rows an order comparison left out because their cell is
    /// [odd](Column::is_odd). These rows meet all other conditions.
    pub const fn left_out(&self) -> usize {
        self.left_out
    }

    /// Returns the number of each row in its table, from zero.
    pub fn places(&self) -> &[u32] {
        self.places.as_ref().unwrap_or(&self.rows)
    }
}

impl Table {
    /// Returns the numbers of all rows that match a query, in the order of the file.
    pub fn matching(&self, query: &Query) -> Result<Vec<u32>, Unanswerable> {
        Ok(Scan::in_memory(self).matching(query)?.iter_from(0).collect())
    }

    /// Runs a query, and returns its page.
    pub fn query(&self, query: &Query) -> Result<Page<'_>, Unanswerable> {
        self.page(query, self.matching(query)?)
    }

    /// Returns a query's page of the `rows` that match it.
    pub fn page(&self, query: &Query, mut rows: Vec<u32>) -> Result<Page<'_>, Unanswerable> {
        let columns = self.select_columns(&query.columns)?;
        let left_out = Scan::in_memory(self).count_left_out(query)?;

        let total = rows.len();
        let begin = query.after.min(total);
        let end = begin.saturating_add(query.limit).min(total);
        if let Some((name, is_descending)) = &query.sort {
            sort(&mut rows, Scan::in_memory(self).named(name)?, *is_descending, end);
        }

        let rows = rows.get(begin..end).unwrap_or_default().to_vec();
        let next = (end < total).then_some(end);
        Ok(Page { table: self, columns, rows, places: None, left_out, total, next })
    }
}

pub(crate) fn too_many(most: usize, swedish: &str, english: &str) -> Unanswerable {
    Unanswerable(Refusal::new(sentence!(
        "Fler än {most} {swedish} på en gång.",
        "the query has more than {most} {english}"
    )))
}

/// Sorts rows by a column, at least up to the position `rows_needed`.
fn sort(rows: &mut Vec<u32>, cells: Cells<'_>, is_descending: bool, rows_needed: usize) {
    let column = cells.column;
    let ranking = cells.ranking(&Bits::of(cells.rows(), rows));
    let sort_key = |row: u32| {
        let place = ranking.place(column.code(row as usize));
        if is_descending && place < column.ranked { column.ranked - 1 - place } else { place }
    };

    let mut keyed_rows: Vec<(u32, u32)> = rows.iter().map(|row| (sort_key(*row), *row)).collect();
    if rows_needed > 0 && rows_needed < keyed_rows.len() {
        keyed_rows.select_nth_unstable(rows_needed);
        keyed_rows.truncate(rows_needed);
    }
    keyed_rows.sort_unstable();
    *rows = keyed_rows.into_iter().map(|(_, row)| row).collect();
}
