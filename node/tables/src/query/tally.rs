//! Counts the rows that a query used, could not judge or met twice, for each file of a table.
//!
//! Requests and SQL share it: each describes its [`Condition`]s, and gets a [`Tally`]. The node
//! derives the basis of the result and its warnings from that.

mod conditions;

use core::ops::Range;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use self::conditions::{Condition, Needs, RowTest, Scope};
pub(crate) use self::conditions::{is_count, masked, without_value};
use super::group::measure::Measure;
use super::{Cursor, GroupBy, Request, RowSet};
use crate::model::aggregate::{Aggregate, Function};
use crate::model::reserved_columns::{DUPLICATE, PUBLISHER};
use crate::store::bits::Bits;
use crate::store::scan::Scan;
use crate::store::{QueryError, TableFile};

/// Some rows, and their sum in the column that the query adds up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Portion {
    /// The number of rows.
    pub rows: u64,
    /// Their sum, or zero if it is not known.
    pub sum: f64,
}

impl core::iter::Sum for Portion {
    fn sum<I: Iterator<Item = Self>>(portions: I) -> Self {
        portions.fold(Self::default(), |all, portion| Self {
            rows: all.rows.saturating_add(portion.rows),
            sum: all.sum + portion.sum,
        })
    }
}

/// The way in which a selected row repeats an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Repeat {
    /// It has the same key. Such a row is not counted again below.
    Key,
    /// It equals a selected row of its own file.
    InFile,
    /// It equals a selected row in another file of its publisher.
    AtPublisher,
    /// It equals a selected row of another publisher.
    Elsewhere,
}

/// The counts for one file.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct FileTally {
    /// The rows that pass the conditions.
    pub selected: u64,
    /// The selected rows that lack a value to aggregate.
    pub unread: u64,
    /// The rows that lack a value for some condition or group, and pass all other conditions.
    pub unjudged: Portion,
    /// The selected rows that repeat another.
    pub repeats: BTreeMap<Repeat, Portion>,
    /// Whether a selected row of another publisher repeats one of its rows.
    pub is_copied: bool,
    /// Whether its publisher has no selected row, and only the days rule out some of its own.
    pub has_other_days: bool,
    /// Whether its last row, which may be a total, is selected together with another of its rows.
    #[doc(hidden)]
    #[serde(default)]
    pub has_last_row_and_more: bool,
    /// Whether a condition on the name or the period of files rules out the whole file.
    #[doc(hidden)]
    #[serde(default)]
    pub is_ruled_out: bool,
}

/// The counts for one query of one table.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Tally {
    /// One for each file that has rows.
    pub files: Vec<FileTally>,
    /// The days and the publishers that the query asks for.
    pub scope: Scope,
    /// Its groups.
    pub groups: Vec<GroupBy>,
    /// The column of the sums in [`Portion`].
    pub summed: Option<String>,
    /// The columns that it tests, groups by, aggregates or returns.
    pub columns: BTreeSet<String>,
    /// The columns in which unjudged rows lack a value.
    pub unjudged_columns: BTreeSet<String>,
    /// Those of them in which some unjudged row is masked.
    #[serde(default)]
    pub masked_columns: BTreeSet<String>,
    /// Whether it has a sum or a count, which grows with the period.
    pub has_totals: bool,
    /// Whether it has a mean or a median.
    pub has_averages: bool,
    /// Whether it groups by the month or the quarter without the year.
    pub pools_years: bool,
}

#[doc(hidden)]
impl TableFile {
    /// Like [`Self::run`], with the tally of the result.
    pub fn run_tallied(&self, request: &Request) -> Result<(Cursor, Tally), QueryError> {
        let (rows, tally) = self.tally(request)?;
        let scan = self.scan();
        let cursor = Cursor::select(self, &scan, request, rows.0);
        Ok((scan.finish(cursor)?, tally))
    }

    /// Returns the rows that a request selects, and their tally.
    pub fn tally(&self, request: &Request) -> Result<(RowSet, Tally), QueryError> {
        let scan = self.scan();
        let result = self.select_and_tally(&scan, request);
        // A read fault is reported first, because it may be the cause of an error in `result`.
        scan.finish(Ok(result))?
    }

    fn select_and_tally(
        &self,
        scan: &Scan<'_>,
        request: &Request,
    ) -> Result<(RowSet, Tally), QueryError> {
        let rows = RowSet(scan.selected(request)?);
        let (conditions, scope) = conditions::of_request(scan, request)?;
        let mut tally = self.tally_rows(request, &rows, conditions, scope)?;
        tally.columns.extend(self.listed_columns(request));
        Ok((rows, tally))
    }

    /// Returns the columns whose cells a request returns as they are.
    fn listed_columns(&self, request: &Request) -> Vec<String> {
        let fields: Vec<_> = match request.query.columns.as_slice() {
            _ if request.is_grouped() => Vec::new(),
            [] => self.fields().iter().collect(),
            chosen => chosen.iter().filter_map(|name| self.field(name)).collect(),
        };
        fields.into_iter().map(|field| field.key().to_owned()).collect()
    }

    /// Tallies the groups and aggregates of a request, for the `rows` that some conditions select.
    pub fn tally_rows(
        &self,
        request: &Request,
        rows: &RowSet,
        mut conditions: Vec<Condition<'_>>,
        scope: Scope,
    ) -> Result<Tally, QueryError> {
        let scan = self.scan();
        let parts = self.part_ranges();
        let RowSet(selected) = rows;
        let first_sum =
            request.aggregates.iter().find(|aggregate| aggregate.function == Function::Sum);
        let summed = first_sum.and_then(|sum| scan.named(&sum.column).ok());
        // It only sums ranges of rows, and forms no groups.
        let measure = Measure::new(summed, 0);

        conditions.extend(conditions::of_groups(self, request));
        let (unjudged, unjudged_columns) = conditions::unjudged(&scan, &parts, &conditions)?;
        let unread = count_unread_by_file(&scan, request, selected, &parts);
        let unjudged_portions = portions_by_file(&measure, &unjudged, &parts);
        let mut files = new_file_tallies(&parts, selected, unjudged_portions, unread);

        for (kind, repeated) in self.find_repeats(&scan, selected, &mut files)? {
            let portions = portions_by_file(&measure, &repeated, &parts);
            for (file, portion) in files.iter_mut().zip(portions) {
                if portion.rows > 0 {
                    file.repeats.insert(kind, portion);
                }
            }
        }

        let other_days = conditions::on_other_days(&scan, &parts, selected, &conditions, &scope)?;
        for (file, part) in files.iter_mut().zip(&parts) {
            file.has_other_days = other_days.count_in(part) > 0;
        }
        mark_ruled_out(&mut files, &scan, &parts, &conditions)?;

        let tally = Tally {
            masked_columns: columns_with_masks(&scan, &unjudged_columns, &unjudged),
            columns: self.used_columns(request, &conditions),
            files,
            scope,
            groups: self.groups_by_key(request),
            summed: summed.map(|cells| cells.column.key().to_owned()),
            unjudged_columns,
            has_totals: uses_any(request, &[Function::Sum, Function::Count, Function::Distinct]),
            has_averages: uses_any(request, &[Function::Avg, Function::Median, Function::Per]),
            pools_years: false,
        };
        drop(measure);
        scan.finish(Ok(tally))
    }

    /// Returns the keys of the columns that are tested or aggregated.
    fn used_columns(&self, request: &Request, conditions: &[Condition<'_>]) -> BTreeSet<String> {
        let tested = conditions.iter().flat_map(|condition| &condition.columns);
        let aggregated = request.aggregates.iter().flat_map(Aggregate::columns);
        let names = tested.map(|(name, _)| name.as_str()).chain(aggregated);
        names.filter_map(|name| Some(self.field(name)?.key().to_owned())).collect()
    }

    /// Returns a request's groups, with the exact key of each column.
    fn groups_by_key(&self, request: &Request) -> Vec<GroupBy> {
        let with_key =
            |group: &GroupBy| Some(GroupBy::new(self.field(&group.column)?.key(), group.period));
        request.groups.iter().filter_map(with_key).collect()
    }

    /// Returns the rows that repeat another, and marks the files that other publishers repeat.
    fn find_repeats(
        &self,
        scan: &Scan<'_>,
        rows: &Bits,
        files: &mut [FileTally],
    ) -> Result<BTreeMap<Repeat, Bits>, QueryError> {
        let mut repeats = BTreeMap::new();
        if !scan.is_combined() {
            self.each_copy(rows, |_, copy| {
                repeats.entry(Repeat::InFile).or_insert_with(|| Bits::none(scan.rows)).insert(copy);
            })?;
            repeats.entry(Repeat::InFile).and_modify(|copies| remove_masked(scan, copies));
            return Ok(repeats);
        }

        let mut same_key = Bits::default();
        let mut publisher_by_file = Vec::new();
        if scan.has_publishers() {
            same_key = with_repeated_key(scan, rows);
            let first_rows: Vec<u32> = self.part_ranges().iter().map(|part| part.start).collect();
            publisher_by_file = scan.named(PUBLISHER)?.codes_at(&first_rows);
        }

        let file_of = |row| self.part_ends().partition_point(|end| *end <= row);
        self.each_copy(rows, |original, copy| {
            let original_file = file_of(original);
            let copy_file = file_of(copy);
            let kind = if original_file == copy_file {
                Repeat::InFile
            } else if publisher_by_file.get(original_file) == publisher_by_file.get(copy_file) {
                Repeat::AtPublisher
            } else {
                Repeat::Elsewhere
            };
            if let Some(file) = files.get_mut(original_file) {
                file.is_copied |= kind == Repeat::Elsewhere;
            }
            // A row that repeats a key is counted only under `Repeat::Key`.
            if !same_key.contains(copy) {
                repeats.entry(kind).or_insert_with(|| Bits::none(scan.rows)).insert(copy);
            }
        })?;

        repeats.entry(Repeat::InFile).and_modify(|copies| remove_masked(scan, copies));
        repeats.insert(Repeat::Key, same_key);
        Ok(repeats)
    }
}

fn uses_any(request: &Request, functions: &[Function]) -> bool {
    request.aggregates.iter().any(|aggregate| functions.contains(&aggregate.function))
}

fn new_file_tallies(
    parts: &[Range<u32>],
    selected: &Bits,
    unjudged: Vec<Portion>,
    unread: Vec<u64>,
) -> Vec<FileTally> {
    let tallies = parts.iter().zip(unjudged).zip(unread).map(|((part, unjudged), unread)| {
        let selected_rows = selected.count_in(part);
        FileTally {
            selected: selected_rows,
            unread,
            unjudged,
            has_last_row_and_more: selected_rows > 1 && selected.contains(part.end - 1),
            ..FileTally::default()
        }
    });
    tallies.collect()
}

/// Marks the files of a multi-file table that a condition on whole files rules out.
fn mark_ruled_out(
    files: &mut [FileTally],
    scan: &Scan<'_>,
    parts: &[Range<u32>],
    conditions: &[Condition<'_>],
) -> Result<(), QueryError> {
    let is_multi_file = scan.is_combined() && !scan.has_publishers();
    if is_multi_file {
        let admitted_first_rows = conditions::admitted_files(scan, parts, conditions)?;
        for (file, part) in files.iter_mut().zip(parts) {
            file.is_ruled_out = !admitted_first_rows.contains(part.start);
        }
    }
    Ok(())
}

/// Returns those of some columns in which one of the rows is masked.
fn columns_with_masks(scan: &Scan<'_>, names: &BTreeSet<String>, rows: &Bits) -> BTreeSet<String> {
    let has_mask =
        |name: &&String| scan.named(name).is_ok_and(|cells| !masked(cells, rows).is_empty());
    names.iter().filter(has_mask).cloned().collect()
}

/// Returns those of some rows that a combined table marks as having an earlier row's key.
fn with_repeated_key(scan: &Scan<'_>, rows: &Bits) -> Bits {
    // A column with one value is false in all rows.
    let Some(marks) = scan.named(DUPLICATE).ok().filter(|marks| marks.column.ranked > 1) else {
        return Bits::default();
    };
    let mut marked = rows.clone();
    marks.keep_where(&mut marked, |code| marks.text(code) == "true");
    marked
}

/// Removes the rows with a masked cell. They may differ in what is masked, so they are not known to be copies.
pub(crate) fn remove_masked(scan: &Scan<'_>, copies: &mut Bits) {
    for cells in scan.columns() {
        if !copies.is_empty() {
            copies.subtract(&masked(cells, copies));
        }
    }
}

/// Counts and sums some rows in each file.
fn portions_by_file(measure: &Measure<'_>, rows: &Bits, parts: &[Range<u32>]) -> Vec<Portion> {
    let mut sums =
        if rows.is_empty() { Vec::new() } else { measure.sums_in(rows, parts) }.into_iter();
    let portion = |part| Portion {
        rows: rows.count_in(part),
        sum: sums.next().filter(|sum| sum.is_finite()).unwrap_or_default(),
    };
    parts.iter().map(portion).collect()
}

/// Counts in each file the rows that lack a number or a date in a column that is aggregated.
fn count_unread_by_file(
    scan: &Scan<'_>,
    request: &Request,
    rows: &Bits,
    parts: &[Range<u32>],
) -> Vec<u64> {
    let mut unread = Bits::none(scan.rows);
    let calculations =
        request.aggregates.iter().filter(|aggregate| !conditions::is_count(aggregate));
    let columns: BTreeSet<usize> = calculations
        .flat_map(Aggregate::columns)
        .filter_map(|name| scan.table.column_index(name))
        .collect();

    // For a whole column of one file, the count is stored.
    let is_whole_column = columns.len() == 1 && parts.len() == 1 && rows.count() == scan.rows;
    for cells in columns.into_iter().filter_map(|index| scan.column(index)) {
        if is_whole_column && let Some(gaps) = cells.gaps() {
            return vec![gaps];
        }
        if cells.column.kind.has_ranks() {
            unread.union(&conditions::without_value(cells, rows.clone()));
        }
    }
    parts.iter().map(|part| unread.count_in(part)).collect()
}
