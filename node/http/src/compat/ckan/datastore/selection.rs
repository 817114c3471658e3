//! Selects the fields and rows of a datastore query: filters, words, `distinct` and `sort`.
//!
//! Invariant: rows that are equal in every sort key keep the order of the file, so pages neither
//! repeat nor miss a row.

use std::collections::HashSet;

use dela_core::tables::{Answer, OpenTable, TableError};
use dela_tables::{
    Comparison, Cursor, Filter, Query, QueryError, Request, RowSet, SortColumn, Table,
};

use super::field::{self, Field, ID};
use super::filters::{Condition, OddCells};
use crate::ckan_query::failure::Failure;
use crate::compat::ckan::arguments::{Arguments, as_text};
use crate::error::ApiError;
use crate::request::shown;

/// The most sort keys. Each costs a pass over its column.
const SORT_KEYS_MAX: usize = 16;

/// The most cells that `distinct` compares, which takes about a second.
const DISTINCT_CELLS_MAX: usize = 20_000_000;

/// The result of a query, before paging.
#[derive(Debug)]
pub(super) struct RowSelection<'t> {
    pub(super) answer: Answer,
    pub(super) fields: Vec<Field<'t>>,
    keys: Vec<SortKey<'t>>,
    pub(super) rows: RowSet,
    /// The number of rows that fail the filters only because a range meets an odd cell.
    pub(super) left_out: usize,
    /// Whether `_id` descends, if the rows are in its order and a filter on it can page them.
    pub(super) id_descends: Option<bool>,
}

impl<'t> RowSelection<'t> {
    /// Runs the query in the arguments.
    pub(super) fn new(table: &'t OpenTable, arguments: &Arguments) -> Result<Self, Failure> {
        let outline = table.outline();
        let fields = selected_fields(outline, arguments)?;
        let keys = sort_keys(outline, arguments)?;
        let condition = Condition::read(outline, arguments)?;
        // Rows with `_id` are all different.
        let has_id = fields.iter().any(|field| matches!(field, Field::Id));
        let is_distinct = arguments.flag("distinct", false)? && !has_id;
        let words = word_query(arguments)?;

        let answer = run_query(table, arguments, &words, &condition, &fields)?;
        let mut rows = answer.cursor.listed_rows().unwrap_or_else(|| table.numbered_rows(None));
        let left_out = count_left_out(table, &words, &condition, &rows);
        let left_out = left_out.map_err(|error| field::rejected("filters", error))?;
        if is_distinct {
            rows = distinct_rows(&answer, &rows, &fields, &keys)?;
        }

        // A filter on `_id` can page the rows only if they are in the order of their numbers.
        let has_row_numbers = !is_distinct && outline.column(ID).is_none();
        let id_descends = match keys.first() {
            None if has_row_numbers => Some(false),
            Some(SortKey { field: Field::Id, descending, .. }) if has_row_numbers => {
                Some(*descending)
            }
            _ => None,
        };
        Ok(Self { answer, fields, keys, rows, left_out, id_descends })
    }

    /// Prepares to read at most `limit` rows, starting at `offset`. The batches have the fields
    /// other than `_id`, in order.
    pub(super) fn page(&self, offset: usize, limit: usize) -> Result<Cursor, Failure> {
        let columns = self.fields.iter().filter(|field| matches!(field, Field::Column(_)));
        let columns: Vec<&str> = columns.map(|field| field.name()).collect();
        // No two rows have the same `_id`, so later keys make no difference.
        let is_id = |key: &&SortKey<'_>| matches!(key.field, Field::Id);
        let keys_before_id = self.keys.iter().take_while(|key| !is_id(key));
        let sort: Vec<_> = keys_before_id
            .map(|key| SortColumn::new(key.field.name(), key.descending, key.nulls_first))
            .collect();
        let ties_descend = self.keys.iter().find(is_id).is_some_and(|key| key.descending);

        let page = offset..offset.saturating_add(limit);
        let reader =
            self.answer.reader.read_rows(self.rows.clone(), &columns, (&sort, ties_descend), page);
        reader.map_err(|error| field::rejected("sort", error))
    }
}

/// Asks the table, as the API does for the same filters.
fn run_query(
    table: &OpenTable,
    arguments: &Arguments,
    words: &Query,
    condition: &Condition<'_>,
    fields: &[Field<'_>],
) -> Result<Answer, Failure> {
    let mut request = Request::from(words.clone());
    let columns = fields.iter().filter(|field| matches!(field, Field::Column(_)));
    request.query.columns = columns.map(|field| field.name().to_owned()).collect();
    condition.add_to(&mut request, table).map_err(|error| field::rejected("filters", error))?;

    table.answer(&request, &super::read_conditions(arguments)?).map_err(|error| match error {
        // If the words fail on their own, the fault is in `q`.
        TableError::Query(error) if table.matching_rows(words).is_err() => {
            field::rejected("q", error)
        }
        TableError::Query(error) => field::rejected("filters", error),
        other => ApiError::from(other).into(),
    })
}

/// Counts the rows that fail only because a range meets an odd cell, also inside an alternative.
fn count_left_out(
    table: &OpenTable,
    words: &Query,
    condition: &Condition<'_>,
    matching: &RowSet,
) -> Result<usize, QueryError> {
    if !condition.skips_odd_cells(table) {
        return Ok(0);
    }
    let mut with_odd = condition.matching_rows(table, OddCells::PassRanges)?;
    with_odd.intersect(&table.matching_rows(words)?);
    Ok(with_odd.count().saturating_sub(matching.count()))
}

/// Resolves `fields`, in the given order. The default is `_id` and all columns.
fn selected_fields<'t>(table: &'t Table, arguments: &Arguments) -> Result<Vec<Field<'t>>, Failure> {
    let names = arguments.columns("fields")?;
    let has_row_numbers = table.column(ID).is_none();
    let mut fields = Vec::new();
    if names.is_empty() {
        if has_row_numbers {
            fields.push(Field::Id);
        }
        fields.extend(table.columns().iter().map(Field::Column));
        return Ok(fields);
    }

    // The table does not know `_id`, so it resolves the runs of names before and after it. It needs
    // whole runs, because it joins the parts of a name that contains commas.
    let runs = names.split(|name| has_row_numbers && name == ID);
    for (index, run) in runs.enumerate() {
        let follows_id = index > 0;
        if follows_id {
            fields.push(Field::Id);
        }
        if !run.is_empty() {
            let page = table.page(&Query { columns: run.to_vec(), ..Query::default() }, Vec::new());
            let page = page.map_err(|error| field::rejected("fields", error))?;
            fields.extend(page.columns().map(Field::Column));
        }
    }
    Ok(fields)
}

/// Returns the query for the words in `q` and `full_text`.
fn word_query(arguments: &Arguments) -> Result<Query, Failure> {
    if !arguments.flag("plain", true)? {
        return Err(Failure::Validation("plain", "Only plain-text search is supported".to_owned()));
    }

    // `q` is a text to find in any column, or an object with a text for each column.
    let by_column = arguments.object("q");
    let anywhere = if by_column.is_some() { None } else { arguments.text("q")? };
    let words = [anywhere, arguments.text("full_text")?];
    let search = words.into_iter().flatten().collect::<Vec<_>>().join(" ");

    let mut filters = Vec::new();
    for (column, value) in by_column.into_iter().flatten().filter(|(_, value)| !value.is_null()) {
        if value.is_array() || value.is_object() {
            return Err(Failure::Validation("q", format!("{} needs a string", shown(&column))));
        }
        // One more than the table accepts, so that it rejects the query.
        let room = (dela_tables::limits::FILTERS_MAX + 1).saturating_sub(filters.len());
        for word in as_text(&value).split_whitespace().take(room) {
            let column = column.clone();
            let value = word.to_owned();
            filters.push(Filter { column, comparison: Comparison::Contains, value });
        }
    }
    Ok(Query { filters, search, ..Query::default() })
}

/// Keeps the first of the rows that are equal in all fields.
fn distinct_rows(
    answer: &Answer,
    rows: &RowSet,
    fields: &[Field<'_>],
    keys: &[SortKey<'_>],
) -> Result<RowSet, Failure> {
    let mut names = HashSet::new();
    let columns: Vec<&str> =
        fields.iter().map(|field| field.name()).filter(|name| names.insert(*name)).collect();

    let mut sorted_by = keys.iter().map(|key| key.field.name());
    if let Some(name) = sorted_by.find(|name| *name != ID && !names.contains(name)) {
        let why = format!("With distinct, {} must also be in fields", shown(name));
        return Err(Failure::Validation("sort", why));
    }
    if rows.count().saturating_mul(columns.len()) > DISTINCT_CELLS_MAX {
        let why = format!("More than {DISTINCT_CELLS_MAX} cells; use fewer fields, or a filter");
        return Err(Failure::Validation("distinct", why));
    }
    answer.reader.distinct_rows(rows, &columns).map_err(|error| field::rejected("distinct", error))
}

/// One clause of `sort`.
#[derive(Debug, Clone, Copy)]
struct SortKey<'t> {
    field: Field<'t>,
    descending: bool,
    nulls_first: bool,
}

impl<'t> SortKey<'t> {
    /// Parses `NAME [asc|desc] [nulls first|last]`. The name may be in double quotes.
    fn parse(table: &'t Table, clause: &str) -> Option<Self> {
        // The clause is `NAME [asc|desc] [nulls first|last]`, and is read from its end.
        let strip_nulls = |position| strip_last_word(strip_last_word(clause, position)?, "nulls");
        let before_nulls_first = strip_nulls("first");
        let nulls_first = before_nulls_first.is_some();
        let clause = before_nulls_first.or_else(|| strip_nulls("last")).unwrap_or(clause);

        let before_desc = strip_last_word(clause, "desc");
        let descending = before_desc.is_some();
        let name = before_desc.or_else(|| strip_last_word(clause, "asc")).unwrap_or(clause).trim();

        let find_unquoted = || Field::find(table, name.strip_prefix('"')?.strip_suffix('"')?);
        let field = Field::find(table, name).or_else(find_unquoted)?;
        Some(Self { field, descending, nulls_first })
    }
}

/// Removes the last word of a text if it is `word`, in any case.
fn strip_last_word<'a>(text: &'a str, word: &str) -> Option<&'a str> {
    let (rest, last) = text.trim_end().rsplit_once(' ')?;
    last.eq_ignore_ascii_case(word).then_some(rest)
}

/// Splits a text at its commas, except those in a column's name.
fn split_sort_clauses<'a>(table: &Table, text: &'a str) -> impl Iterator<Item = &'a str> {
    // A name may contain commas, with or without quotation marks around it.
    let is_single_clause = SortKey::parse(table, text).is_some();
    let mut is_quoted = false;
    let clauses = text.split(move |c: char| {
        is_quoted ^= c == '"';
        c == ',' && !is_quoted && !is_single_clause
    });
    clauses.filter(|clause| !clause.trim().is_empty())
}

/// Parses `sort`: a list of clauses, or clauses with commas between them.
fn sort_keys<'t>(table: &'t Table, arguments: &Arguments) -> Result<Vec<SortKey<'t>>, Failure> {
    let mut keys: Vec<SortKey<'t>> = Vec::new();
    for text in arguments.texts("sort")? {
        for clause in split_sort_clauses(table, &text) {
            if keys.len() == SORT_KEYS_MAX {
                return Err(Failure::Validation(
                    "sort",
                    format!("More than {SORT_KEYS_MAX} fields"),
                ));
            }
            let key = SortKey::parse(table, clause);
            keys.push(key.ok_or_else(|| field::unknown("sort", table, clause.trim()))?);
        }
    }
    // A repeated field cannot change the order. Without repeats, no cell is sorted twice.
    let mut names = HashSet::new();
    keys.retain(|key| names.insert(key.field.name()));
    Ok(keys)
}
