//! Finds the rows that the conditions of a query cannot judge.
//!
//! A condition cannot judge a row whose cell is masked, or whose number or date is missing or
//! unreadable, nor any row of a file that lacks the column. An empty cell among texts is a value like
//! any other.

use core::fmt;
use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::model::aggregate::{Aggregate, Function};
use crate::model::reserved_columns::{DEVIATIONS, FILE, PUBLISHER};
use crate::query::{Comparison, Filter, Query, Request, RowSet, compare, coverage};
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::scan::{Cells, Scan};
use crate::store::{QueryError, TableFile, Unanswerable};
use crate::text::days::{DayRange, DaySet};
use crate::text::kind::{Kind, MASK};

/// What a condition needs in order to judge a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Needs {
    /// The row's file has the column. That is enough to test for an empty cell.
    Column,
    /// The row's cell is not masked either.
    Unmasked,
    /// The row also has a readable value, if the column has numbers or periods.
    Value,
    /// The row has a value, also in a column of text. In SQL, `<>` cannot judge an empty text.
    Text,
}

/// Returns those of some rows that pass a condition.
pub type RowTest<'a> = Box<dyn Fn(RowSet) -> Result<RowSet, QueryError> + 'a>;

/// One condition of a query.
pub struct Condition<'a> {
    pub(super) columns: Vec<(String, Needs)>,
    test: RowTest<'a>,
}

impl fmt::Debug for Condition<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Condition").field("columns", &self.columns).finish_non_exhaustive()
    }
}

impl<'a> Condition<'a> {
    /// Describes a test of some columns.
    pub fn new(columns: Vec<(String, Needs)>, test: RowTest<'a>) -> Self {
        Self { columns, test }
    }

    /// Describes a use of a column that is not known to reject any row.
    pub fn reading(column: &str, needs: Needs) -> Self {
        Self::new(vec![(column.to_owned(), needs)], Box::new(Ok))
    }

    /// Returns its column and what it needs there, if it tests just one.
    fn only_column(&self) -> Option<(&str, Needs)> {
        let [(column, needs)] = self.columns.as_slice() else { return None };
        Some((column, *needs))
    }

    /// Keeps the rows that pass it.
    fn keep_passing(&self, rows: Bits) -> Result<Bits, QueryError> {
        let RowSet(passing) = (self.test)(RowSet(rows))?;
        Ok(passing)
    }
}

/// The days and the publishers that a query asks for, whether or not the table has their rows.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    days: BTreeMap<String, DaySet>,
    /// Lists of names, and whether a publisher must be in the list or outside it.
    publishers: Vec<(Vec<String>, bool)>,
}

impl Scope {
    /// Returns the days that the conditions on a column select.
    pub fn days(&self, column: &str) -> DaySet {
        self.days.get(column).cloned().unwrap_or_else(|| DayRange::ALL.into())
    }

    /// Adds a condition on a column of periods.
    pub fn limit_days(&mut self, column: &str, days: &DaySet) {
        self.days.insert(column.to_owned(), self.days(column).intersection(days));
    }

    /// Returns whether a publisher's rows can be selected.
    pub fn admits(&self, publisher: &str) -> bool {
        self.publishers
            .iter()
            .all(|(names, are_wanted)| names.iter().any(|name| name == publisher) == *are_wanted)
    }

    /// Adds the condition that the publisher is one of these, or none of them.
    pub fn limit_publishers(&mut self, names: Vec<String>, are_wanted: bool) {
        self.publishers.push((names, are_wanted));
    }
}

/// Describes the filters and the search of a request.
pub(super) fn of_request<'a>(
    scan: &'a Scan<'_>,
    request: &'a Request,
) -> Result<(Vec<Condition<'a>>, Scope), Unanswerable> {
    let (row_query, _) = request.split_filters(scan.table);
    let test_of = |query: Query| -> RowTest<'a> {
        Box::new(move |RowSet(rows)| Ok(RowSet(scan.keep_matching(&query, rows)?)))
    };

    let mut conditions = Vec::new();
    let mut scope = Scope::default();
    for filter in row_query.filters {
        let cells = scan.named(&filter.column)?;
        narrow_scope(&mut scope, &filter, cells)?;

        let columns = vec![(cells.column.key().to_owned(), needs_of_filter(&filter, cells))];
        let only_filter = Query { filters: vec![filter], ..Query::default() };
        conditions.push(Condition::new(columns, test_of(only_filter)));
    }

    let searched = searched_columns(scan, &row_query.search)?;
    let only_search = Query { search: row_query.search, ..Query::default() };
    conditions.push(Condition::new(searched, test_of(only_search)));

    if let Some((columns, allowed_rows)) = &request.within {
        conditions.push(of_row_set(columns, allowed_rows));
    }
    Ok((conditions, scope))
}

/// Adds the days or the publishers that a filter asks for, if it is on such a column.
fn narrow_scope(scope: &mut Scope, filter: &Filter, cells: Cells<'_>) -> Result<(), Unanswerable> {
    use Comparison::{Differs, Exact, In, NotIn};

    let key = cells.column.key();
    if cells.field().is_some_and(Field::is_time) {
        scope.limit_days(key, &coverage::selected_days(filter, cells)?);
    }
    if key == PUBLISHER && matches!(filter.comparison, Exact | In | Differs | NotIn) {
        let are_wanted = matches!(filter.comparison, Exact | In);
        scope.limit_publishers(filter.operands(Some(cells)), are_wanted);
    }
    Ok(())
}

/// Describes a limit to some rows, which were chosen by their cells in some columns.
fn of_row_set<'a>(columns: &[String], allowed_rows: &'a RowSet) -> Condition<'a> {
    let keep_allowed = move |mut rows: RowSet| {
        rows.intersect(allowed_rows);
        Ok(rows)
    };
    let columns = columns.iter().map(|column| (column.clone(), Needs::Value));
    Condition::new(columns.collect(), Box::new(keep_allowed))
}

/// Returns the columns in which a search might have found more: those with masked cells, and those of a
/// combined table in which it finds something, because a file may lack them.
fn searched_columns(scan: &Scan<'_>, search: &str) -> Result<Vec<(String, Needs)>, Unanswerable> {
    let Some(longest_word) =
        search.split_whitespace().max_by_key(|longest_word| longest_word.len())
    else {
        return Ok(Vec::new());
    };

    // A masked cell may hide the word.
    let with_masks =
        scan.columns().filter(|cells| mask_codes(*cells).is_some() && longest_word != MASK);
    let mut columns: Vec<_> =
        with_masks.map(|cells| (cells.column.key().to_owned(), Needs::Unmasked)).collect();

    if !scan.is_combined() {
        return Ok(columns);
    }

    // A file that lacks a column might have matched where other files do.
    let is_text_with_gaps =
        |cells: &Cells<'_>| cells.column.kind == Kind::Text && cells.column.ranked < cells.len();
    for cells in scan.columns().filter(is_text_with_gaps) {
        let filter = Filter {
            column: cells.column.key().to_owned(),
            comparison: Comparison::Contains,
            value: longest_word.to_owned(),
        };
        if !filter.matching_codes(cells)?.is_empty() {
            columns.push((filter.column, Needs::Column));
        }
    }
    Ok(columns)
}

/// Returns the rows that pass all conditions but those on days, of the publishers that have no
/// selected row.
pub(super) fn on_other_days(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    selected: &Bits,
    conditions: &[Condition<'_>],
    scope: &Scope,
) -> Result<Bits, QueryError> {
    if scope.days.is_empty() || !scan.has_publishers() {
        return Ok(Bits::none(scan.rows));
    }

    let mut rows = rows_of_unselected_publishers(scan, parts, selected)?;
    for condition in conditions {
        let is_on_days =
            condition.only_column().is_some_and(|(column, _)| scope.days.contains_key(column));
        if !is_on_days && !rows.is_empty() {
            rows = condition.keep_passing(rows)?;
        }
    }
    Ok(rows)
}

/// Returns all rows of the publishers that have no selected row.
fn rows_of_unselected_publishers(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    selected: &Bits,
) -> Result<Bits, QueryError> {
    let publishers = scan.named(PUBLISHER)?.codes_at(&first_rows(parts));
    let files = || parts.iter().zip(&publishers);
    let selected_publishers: BTreeSet<_> = files()
        .filter(|(part, _)| selected.count_in(part) > 0)
        .map(|(_, publisher)| publisher)
        .collect();

    let mut rows = Bits::none(scan.rows);
    for (part, publisher) in files() {
        if !selected_publishers.contains(publisher) {
            rows.insert_range(part.clone());
        }
    }
    Ok(rows)
}

fn first_rows(parts: &[Range<u32>]) -> Vec<u32> {
    parts.iter().map(|part| part.start).collect()
}

/// Returns the first row of each file that the conditions on whole files admit. Those test the file's
/// name, or a snapshot's period if it is a text, whose days [`Scope`] does not know.
pub(super) fn admitted_files(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    conditions: &[Condition<'_>],
) -> Result<Bits, QueryError> {
    // The first row of a file stands for all of it.
    let mut rows = Bits::of(scan.rows, &first_rows(parts));
    let snapshot_labels = scan.snapshot_column().filter(|cells| cells.column.kind == Kind::Text);
    let identifies_files =
        |key: &str| key == FILE || snapshot_labels.is_some_and(|cells| cells.column.key() == key);

    for condition in conditions {
        if let Some((key, needs)) = condition.only_column()
            && needs != Needs::Column
            && identifies_files(key)
        {
            rows = condition.keep_passing(rows)?;
        }
    }
    Ok(rows)
}

fn needs_of_filter(filter: &Filter, cells: Cells<'_>) -> Needs {
    use Comparison::{Differs, Exact, In, IsNotNull, IsNull, NotIn};
    let operands = filter.operands(Some(cells));
    let names_odd_cells = || !operands.iter().any(|text| compare::has_type_of(cells.column, text));
    match filter.comparison {
        IsNull | IsNotNull => Needs::Column,
        _ if operands.iter().any(|text| text == MASK) => Needs::Column,
        Exact | Differs | In | NotIn if names_odd_cells() => Needs::Unmasked,
        _ => Needs::Value,
    }
}

pub(crate) const fn is_count(aggregate: &Aggregate) -> bool {
    matches!(aggregate.function, Function::Count | Function::Distinct)
}

/// Describes the columns that a request groups by or counts.
pub(super) fn of_groups<'a>(table: &TableFile, request: &Request) -> Vec<Condition<'a>> {
    let fields = request.groups.iter().filter_map(|group| table.field(&group.column));
    let grouped = fields.map(|field| {
        let needs = if field.is_time() { Needs::Value } else { Needs::Unmasked };
        Condition::reading(field.key(), needs)
    });

    let counts = request
        .aggregates
        .iter()
        .filter(|aggregate| is_count(aggregate) && !aggregate.column.is_empty());
    let counts = counts.map(|aggregate| {
        let needs =
            if aggregate.function == Function::Distinct { Needs::Unmasked } else { Needs::Column };
        Condition::reading(&aggregate.column, needs)
    });
    grouped.chain(counts).collect()
}

/// Keeps the rows whose cell is empty or odd.
pub(crate) fn without_value(cells: Cells<'_>, mut rows: Bits) -> Bits {
    if cells.column.ranked == cells.len() {
        return Bits::default();
    }
    let mut codes = Bits::none(cells.len() as usize);
    codes.insert_range(cells.column.ranked..cells.len());
    cells.keep_rows(&mut rows, &codes);
    rows
}

/// Returns the codes of the masked cells in a column, if it has any.
fn mask_codes(cells: Cells<'_>) -> Option<Bits> {
    let mut codes = Bits::none(cells.len() as usize);
    if cells.column.kind == Kind::Text || cells.column.kind == Kind::Code {
        let filter = Filter::parse(&format!("{}__exact", cells.column.key()), MASK);
        codes = filter.matching_codes(cells).ok()?;
    }

    // In a typed column, a mask counts as a blank cell.
    let blank_codes = cells.column.odd_codes().end..cells.len();
    cells.each(blank_codes, |code, text| {
        if text.trim() == MASK {
            codes.insert(code);
        }
    });
    (!codes.is_empty()).then_some(codes)
}

/// Returns those of some rows whose cell is masked.
pub(crate) fn masked(cells: Cells<'_>, rows: &Bits) -> Bits {
    let Some(codes) = mask_codes(cells) else { return Bits::default() };
    let mut rows = rows.clone();
    cells.keep_rows(&mut rows, &codes);
    rows
}

/// Returns the rows that lack what a condition needs of a column.
fn rows_lacking(scan: &Scan<'_>, parts: &[Range<u32>], name: &str, needs: Needs) -> Bits {
    let Ok(cells) = scan.named(name) else { return Bits::default() };
    let all = Bits::all(scan.rows);
    let is_typed = cells.column.kind == Kind::Number || cells.field().is_some_and(Field::is_time);

    let mut rows = Bits::none(scan.rows);
    if needs != Needs::Column {
        rows.union(&masked(cells, &all));
    }
    if needs == Needs::Text || (needs == Needs::Value && is_typed) {
        rows.union(&without_value(cells, all));
    } else {
        rows.union(&without_column(scan, parts, cells));
    }
    rows
}

/// Returns the rows of the files in which a column is absent or empty.
fn without_column(scan: &Scan<'_>, parts: &[Range<u32>], cells: Cells<'_>) -> Bits {
    if !scan.is_combined() || scan.is_added(cells.column.key()) {
        return Bits::default();
    }

    let is_empty = |code: &u32| *code >= cells.column.odd_codes().end;
    let mut rows = Bits::none(scan.rows);
    let mut codes = Vec::new();
    for (part, first_code) in parts.iter().zip(cells.codes_at(&first_rows(parts))) {
        // A file with a value in its first row need not be read.
        if !is_empty(&first_code) {
            continue;
        }
        cells.codes(part.start as usize..part.end as usize, &mut codes);
        if codes.iter().all(is_empty) {
            rows.insert_range(part.clone());
        }
    }
    rows
}

/// Returns the rows that some condition cannot judge and that none rejects, and the columns that
/// they lack.
pub(super) fn unjudged(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    conditions: &[Condition<'_>],
) -> Result<(Bits, BTreeSet<String>), QueryError> {
    let gaps = find_gaps(scan, parts, conditions);
    let mut unjudged = Bits::none(scan.rows);
    for gap_rows in gaps.values() {
        unjudged.union(gap_rows);
    }

    // A row stays if each condition either passes it or cannot judge it.
    for condition in conditions {
        let mut judged = unjudged.clone();
        for gap_rows in condition.columns.iter().filter_map(|column| gaps.get(column)) {
            judged.subtract(gap_rows);
        }
        if !judged.is_empty() {
            unjudged.subtract(&judged);
            unjudged.union(&condition.keep_passing(judged)?);
        }
    }

    // A total that is recognised has no date, but it belongs in no sum either.
    if scan.has_publishers() && !unjudged.is_empty() {
        let filters = vec![Filter::parse(&format!("{DEVIATIONS}__notcontains"), ": total-row")];
        unjudged = scan.keep_matching(&Query { filters, ..Query::default() }, unjudged)?;
    }

    let mut columns_with_gaps = BTreeSet::new();
    for ((name, _), mut gap_rows) in gaps {
        gap_rows.intersect(&unjudged);
        if !gap_rows.is_empty() {
            columns_with_gaps.insert(name.clone());
        }
    }
    Ok((unjudged, columns_with_gaps))
}

/// Returns, for each need that conditions have of a column, the rows that lack it, if any do.
fn find_gaps<'c>(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    conditions: &'c [Condition<'_>],
) -> BTreeMap<&'c (String, Needs), Bits> {
    let requirements: BTreeSet<_> =
        conditions.iter().flat_map(|condition| &condition.columns).collect();

    let mut gaps = BTreeMap::new();
    for requirement @ (name, needs) in requirements {
        let rows = rows_lacking(scan, parts, name, *needs);
        if !rows.is_empty() {
            gaps.insert(requirement, rows);
        }
    }
    gaps
}
