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
    use Comparison::{Differs, Exact, In, NotIn};
    let (Query { filters, search, .. }, _) = request.split_filters(scan.table);
    let test = |query: Query| -> RowTest<'a> {
        Box::new(move |rows| Ok(RowSet(scan.filter(&query, rows.0, false)?)))
    };

    let mut conditions = Vec::new();
    let mut scope = Scope::default();
    for filter in filters {
        let cells = scan.named(&filter.column)?;
        let key = cells.column.key();
        if cells.field().is_some_and(Field::is_time) {
            scope.limit_days(key, &coverage::selected_days(&filter, cells)?);
        }
        if key == PUBLISHER && matches!(filter.comparison, Exact | In | Differs | NotIn) {
            let names = filter.operands(Some(cells));
            scope.limit_publishers(names, matches!(filter.comparison, Exact | In));
        }

        let columns = vec![(key.to_owned(), needs(&filter, cells))];
        let query = Query { filters: vec![filter], ..Query::default() };
        conditions.push(Condition::new(columns, test(query)));
    }

    let searched = searched_columns(scan, &search)?;
    conditions.push(Condition::new(searched, test(Query { search, ..Query::default() })));
    if let Some((columns, within)) = &request.within {
        let keep = move |mut rows: RowSet| {
            rows.intersect(within);
            Ok(rows)
        };
        let columns = columns.iter().map(|column| (column.clone(), Needs::Value));
        conditions.push(Condition::new(columns.collect(), Box::new(keep)));
    }
    Ok((conditions, scope))
}

/// Returns the columns in which a search might have found more: those with masked cells, and those of a
/// combined table in which it finds something, because a file may lack them.
fn searched_columns(scan: &Scan<'_>, search: &str) -> Result<Vec<(String, Needs)>, Unanswerable> {
    let Some(word) = search.split_whitespace().max_by_key(|word| word.len()) else {
        return Ok(Vec::new());
    };
    let with_masks = scan.columns().filter(|cells| mask_codes(*cells).is_some() && word != MASK);
    let mut found: Vec<_> =
        with_masks.map(|cells| (cells.column.key().to_owned(), Needs::Unmasked)).collect();

    if !scan.is_combined() {
        return Ok(found);
    }
    let is_text_with_gaps =
        |cells: &Cells<'_>| cells.column.kind == Kind::Text && cells.column.ranked < cells.len();
    for cells in scan.columns().filter(is_text_with_gaps) {
        let filter = Filter {
            column: cells.column.key().to_owned(),
            comparison: Comparison::Contains,
            value: word.to_owned(),
        };
        if !filter.wanted(cells, 0)?.is_empty() {
            found.push((filter.column, Needs::Column));
        }
    }
    Ok(found)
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
    let mut rows = Bits::none(scan.rows);
    if scope.days.is_empty() || !scan.has_publishers() {
        return Ok(rows);
    }

    let starts: Vec<u32> = parts.iter().map(|part| part.start).collect();
    let publishers = scan.named(PUBLISHER)?.codes_at(&starts);
    let files = || parts.iter().zip(&publishers);
    let with_selected_rows: BTreeSet<_> = files()
        .filter(|(part, _)| selected.count_in(part) > 0)
        .map(|(_, publisher)| publisher)
        .collect();
    for (part, _) in files().filter(|(_, publisher)| !with_selected_rows.contains(publisher)) {
        rows.insert_range(part.clone());
    }

    for condition in conditions {
        let is_on_days =
            matches!(&*condition.columns, [(column, _)] if scope.days.contains_key(column));
        if !is_on_days && !rows.is_empty() {
            rows = (condition.test)(RowSet(rows))?.0;
        }
    }
    Ok(rows)
}

/// Returns the first row of each file that the conditions on whole files admit. Those test the file's
/// name, or a snapshot's period if it is a text, whose days [`Scope`] does not know.
pub(super) fn admitted_files(
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    conditions: &[Condition<'_>],
) -> Result<Bits, QueryError> {
    let starts: Vec<u32> = parts.iter().map(|part| part.start).collect();
    let mut rows = Bits::of(scan.rows, &starts);
    let labels = scan.snapshot_column().filter(|cells| cells.column.kind == Kind::Text);
    let names_files =
        |key: &str| key == FILE || labels.is_some_and(|cells| cells.column.key() == key);

    for condition in conditions {
        if matches!(&*condition.columns, [(key, needs)] if *needs != Needs::Column && names_files(key))
        {
            rows = (condition.test)(RowSet(rows))?.0;
        }
    }
    Ok(rows)
}

fn needs(filter: &Filter, cells: Cells<'_>) -> Needs {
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

    let counted = request
        .aggregates
        .iter()
        .filter(|aggregate| is_count(aggregate) && !aggregate.column.is_empty());
    let counted = counted.map(|aggregate| {
        let needs =
            if aggregate.function == Function::Distinct { Needs::Unmasked } else { Needs::Column };
        Condition::reading(&aggregate.column, needs)
    });
    grouped.chain(counted).collect()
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
        codes = filter.wanted(cells, 0).ok()?;
    }
    cells.each(cells.column.odd_codes().end..cells.len(), |code, text| {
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
fn lacking(scan: &Scan<'_>, parts: &[Range<u32>], name: &str, needs: Needs) -> Bits {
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

    let starts: Vec<u32> = parts.iter().map(|part| part.start).collect();
    let is_empty = |code: &u32| *code >= cells.column.odd_codes().end;
    let mut rows = Bits::none(scan.rows);
    let mut codes = Vec::new();
    for (part, _) in parts.iter().zip(cells.codes_at(&starts)).filter(|(_, first)| is_empty(first))
    {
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
    let used: BTreeSet<_> = conditions.iter().flat_map(|condition| &condition.columns).collect();
    let gaps = used.into_iter().map(|column| (column, lacking(scan, parts, &column.0, column.1)));
    let gaps: BTreeMap<_, _> = gaps.filter(|(_, rows)| !rows.is_empty()).collect();

    let mut rows = Bits::none(scan.rows);
    for lacking in gaps.values() {
        rows.union(lacking);
    }

    // A row stays if each condition either passes it or cannot judge it.
    for condition in conditions {
        let mut judged = rows.clone();
        for lacking in condition.columns.iter().filter_map(|column| gaps.get(column)) {
            judged.subtract(lacking);
        }
        if !judged.is_empty() {
            rows.subtract(&judged);
            rows.union(&(condition.test)(RowSet(judged))?.0);
        }
    }

    // A total that is recognised has no date, but it belongs in no sum either.
    if scan.has_publishers() && !rows.is_empty() {
        let filters = vec![Filter::parse(&format!("{DEVIATIONS}__notcontains"), ": total-row")];
        rows = scan.filter(&Query { filters, ..Query::default() }, rows, false)?;
    }

    let columns = gaps.into_iter().filter_map(|((name, _), mut lacking)| {
        lacking.intersect(&rows);
        (!lacking.is_empty()).then(|| name.clone())
    });
    let columns = columns.collect();
    Ok((rows, columns))
}
