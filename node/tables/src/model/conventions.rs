//! Recognises and applies the [`Convention`]s of hand-made tables.
//!
//! Invariant: a convention is inferred only if no schema describes the table's columns, so a signed
//! schema always gives the same cells.

use std::collections::{BTreeMap, BTreeSet};

use super::column::Column;
use super::grid::Draft;
use super::infer::Stated;
use super::role::{Likeness, likeness};
use super::table::Table;
use crate::limits::{FILLED_COLUMNS_MAX, HANDMADE_ROWS_MAX};
use crate::schema::{ColumnRole, Convention, Status};
use crate::text::kind::{Kind, is_missing};
use crate::text::number;
use crate::text::period::{is_time_of_day, without_footnote};
use crate::text::sentence::{Sentence, excerpt, is_blank, sentence};
use crate::text::warning::WarningCode;

/// The first days of the two date systems of workbooks, and the times that they stand for.
const FIRST_DAYS: [(&str, &str); 4] = [
    ("1899-12-31", "00:00"),
    ("1900-01-01", "24:00"),
    ("1904-01-01", "00:00"),
    ("1904-01-02", "24:00"),
];

/// Returns the time of day in a cell that is dated to a workbook's first days.
fn time_of_day(text: &str) -> Option<&str> {
    FIRST_DAYS.iter().find_map(|(day, midnight)| match text.strip_prefix(day)? {
        "" => Some(*midnight),
        time => time.strip_prefix(' '),
    })
}

/// A column whose labels seem to hold for the empty cells below them.
struct SparseLabels {
    index: usize,
    /// Whether the groups list the same things, or the column has no heading, as in the exports of
    /// statistics databases.
    is_clear: bool,
}

/// Returns whether the groups that begin at some rows list the same items, each of them once.
fn list_same_items(items: &Column, item_rows: &[usize], group_starts: &[usize]) -> bool {
    let group_of = |row: &usize| group_starts.partition_point(|start| start <= row);
    let distinct_in_groups: BTreeSet<_> =
        item_rows.iter().map(|row| (items.code(*row), group_of(row))).collect();
    let are_unique_in_groups = distinct_in_groups.len() == item_rows.len();
    let recur_between_groups = items.ranked as usize * 3 <= item_rows.len() * 2;

    // Empty cells under a single label are no pattern. Their values may just be missing.
    let groups = item_rows.chunk_by(|one, next| group_of(one) == group_of(next));
    are_unique_in_groups && recur_between_groups && groups.filter(|rows| rows.len() > 1).count() > 1
}

/// Returns whether a label is written again, other than for its subtotal. It was then not left out.
fn repeats_label(labels: &Column, labelled_rows: &[usize], items: &Column) -> bool {
    let mut neighbours = labelled_rows.iter().zip(labelled_rows.iter().skip(1));
    neighbours.any(|(row, next)| {
        labels.code(*row) == labels.code(*next) && likeness(items.value(*next)).is_none()
    })
}

impl Table {
    fn may_be_handmade(&self) -> bool {
        !self.head.is_empty() && self.rows <= HANDMADE_ROWS_MAX
    }

    /// Finds and applies the conventions of a table that no schema describes.
    pub(super) fn infer_conventions(&mut self) {
        if !self.may_be_handmade() {
            return;
        }
        let sparse_labels = self.sparse_label_columns();
        let is_workbook = self.dialect.delimiter.is_none();
        let conventions = self.columns.iter().enumerate().map(|(index, column)| {
            if sparse_labels.iter().any(|label| label.index == index && label.is_clear) {
                Some(Convention::FillDown)
            } else if is_workbook && column.has_midnights() {
                Some(Convention::TimeOfDay)
            } else {
                column.has_footnote_marks().then_some(Convention::FootnoteMarks)
            }
        });
        self.apply_conventions(conventions.collect());
    }

    /// Applies a convention to each column that has one, and infers its type again.
    pub(super) fn apply_conventions(&mut self, conventions: Vec<Option<Convention>>) {
        let fills_down = conventions.contains(&Some(Convention::FillDown));
        // The rows at which a label stops holding.
        let mut breaks = vec![false; if fills_down { self.rows } else { 0 }];
        if let Some(last) = breaks.last_mut() {
            *last = self.ends_with_grand_total();
        }

        let mut filled_columns = 0;
        for (column, convention) in self.columns.iter_mut().zip(conventions) {
            match convention {
                Some(Convention::FillDown) if filled_columns < FILLED_COLUMNS_MAX => {
                    column.fill_down(&mut breaks);
                    filled_columns += 1;
                }
                Some(Convention::TimeOfDay) => column.replace_dates_with_times(),
                Some(Convention::FootnoteMarks) => {}
                _ => continue,
            }
            column.heading.meaning.convention = convention;
            let tally = column.tally(column.unit());
            column.set_type(tally.infer(&column.heading, column.clues, Stated::default()));
        }
    }

    /// Returns whether the last row has a total's label that no other row has, and follows several
    /// groups.
    fn ends_with_grand_total(&self) -> bool {
        let last_row = self.rows.saturating_sub(1);
        let has_several_groups = self.columns.first().is_some_and(|column| column.ranked > 1);
        let Some(labels) = self.columns.iter().find(|column| !is_blank(column.value(last_row)))
        else {
            return false;
        };

        has_several_groups
            && likeness(labels.value(last_row)) == Some(Likeness::Label)
            && (0..last_row).all(|row| labels.code(row) != labels.code(last_row))
    }

    /// Finds the first columns whose labels seem to hold for the empty cells below them.
    fn sparse_label_columns(&self) -> Vec<SparseLabels> {
        // Such a column has a label in its first row, and is empty in at least a third of its rows.
        let sparse: Vec<(&Column, Vec<usize>)> = self
            .columns
            .iter()
            .take(FILLED_COLUMNS_MAX)
            .map(|column| (column, self.filled_rows(column)))
            .take_while(|(_, rows)| rows.first() == Some(&0) && rows.len() * 3 <= self.rows * 2)
            .collect();
        let Some((outermost, outermost_rows)) = sparse.first() else { return Vec::new() };
        let Some((_, group_starts)) = sparse.last() else { return Vec::new() };

        // The next column names the items of each group, and some later one has their numbers.
        let Some(items) = self.columns.get(sparse.len()) else { return Vec::new() };
        let item_rows = self.filled_rows(items);
        let is_named = |column: &Column| !is_blank(column.name());
        let mut later_columns = self.columns.iter().skip(sparse.len() + 1);
        let has_numbers =
            later_columns.any(|column| column.kind == Kind::Number && is_named(column));
        let is_measure =
            |column: &Column| is_named(column) && column.proposed_role() == ColumnRole::Measure;
        if !has_numbers
            || item_rows.len() * 2 <= self.rows
            || sparse.iter().any(|(column, _)| is_measure(column))
        {
            return Vec::new();
        }

        let groups_are_alike = list_same_items(items, &item_rows, group_starts);
        if repeats_label(outermost, outermost_rows, items) {
            return Vec::new();
        }

        let candidates = sparse.iter().enumerate().map(|(index, (column, _))| SparseLabels {
            index,
            is_clear: groups_are_alike || !is_named(column),
        });
        candidates.filter(|labels| labels.is_clear || group_starts.len() > 1).collect()
    }

    fn filled_rows(&self, column: &Column) -> Vec<usize> {
        (0..self.rows).filter(|row| !is_blank(column.value(*row))).collect()
    }

    /// Adds the warnings and remarks about conventions.
    pub(super) fn warn_of_conventions(&mut self) {
        let is_confirmed = self.status == Status::Confirmed;
        let unfilled = if is_confirmed || !self.may_be_handmade() {
            Vec::new()
        } else {
            self.sparse_label_columns()
        };

        let mut messages_by_code: BTreeMap<WarningCode, Vec<(String, Sentence)>> = BTreeMap::new();
        for (index, column) in self.columns.iter().enumerate() {
            let seems_unfilled = unfilled.iter().any(|labels| labels.index == index);
            if let Some((code, message)) = column.convention_warning(seems_unfilled) {
                messages_by_code.entry(code).or_default().push((column.key.clone(), message));
            }
        }

        for (code, columns) in messages_by_code {
            if is_confirmed && code == WarningCode::LabelsFilled {
                for (_, message) in columns {
                    self.note(message);
                }
            } else {
                self.warn_of_each(code, columns);
            }
        }
    }
}

impl Column {
    /// Returns a cell without its footnote mark, if the column has such marks.
    #[inline]
    pub(super) fn unmarked<'t>(&self, text: &'t str) -> &'t str {
        if self.meaning().convention == Some(Convention::FootnoteMarks) {
            without_footnote(text)
        } else {
            text
        }
    }

    fn has_footnote_marks(&self) -> bool {
        let is_number =
            |text: &str| number::value(text, true).or_else(|| number::value(text, false)).is_some();
        let is_marked = |text: &str| !is_number(text) && is_number(without_footnote(text));
        match self.kind {
            Kind::Number => self.odd_codes().any(|code| is_marked(self.values.text(code))),
            Kind::Text => {
                self.different().all(|text| is_missing(text) || is_number(without_footnote(text)))
                    && self.different().any(is_marked)
            }
            _ => false,
        }
    }

    fn has_midnights(&self) -> bool {
        let [(day_zero, _), (day_one, _), ..] = FIRST_DAYS;
        let mut on_first_days =
            self.different().filter(|text| time_of_day(text).is_some()).peekable();
        if on_first_days.peek().is_none() {
            return false;
        }

        // Among dates, the first day of 1900 is a date, and only the day before it is a zero.
        let has_only_midnights =
            || self.different().all(|text| text == day_one || text == day_zero || is_blank(text));
        on_first_days.all(|text| text == day_zero)
            || self.different().any(is_time_of_day)
            || (has_only_midnights() && !self.mentions("datum date"))
    }

    fn replace_dates_with_times(&mut self) {
        let mut draft = Draft::default();
        let codes: Vec<u32> =
            self.different().map(|text| draft.number(time_of_day(text).unwrap_or(text))).collect();
        self.codes.translate(&codes, draft.values.len());
        self.rest = codes.get(self.rest as usize).copied().unwrap_or(self.rest);
        self.values = draft.values;
    }

    /// Repeats each label until the next one or a break. Its own labels become breaks for the
    /// columns to its right.
    fn fill_down(&mut self, breaks: &mut [bool]) {
        let mut label = self.code(0);
        let codes = breaks.iter_mut().enumerate().map(|(row, is_break)| {
            let is_new = !is_blank(self.value(row)) && self.code(row) != label;
            *is_break |= is_new;
            if *is_break {
                label = self.code(row);
            }
            label
        });
        self.codes = codes.collect::<Vec<_>>().into();
        self.rest = u32::MAX;
    }

    fn convention_warning(&self, seems_unfilled: bool) -> Option<(WarningCode, Sentence)> {
        let name = excerpt(&self.key);
        Some(match self.meaning().convention {
            Some(Convention::FillDown) => (
                WarningCode::LabelsFilled,
                sentence!(
                    "Tomma celler i kolumnen ”{name}” har fått värdet ovanför.",
                    "Empty cells in the column “{name}” were given the value above them."
                ),
            ),
            Some(Convention::FootnoteMarks) => {
                let example = excerpt(
                    self.different().find(|text| without_footnote(text) != text.trim_end())?,
                );
                (
                    WarningCode::FootnoteMarks,
                    sentence!(
                        "Tal i kolumnen ”{name}” har en fotnot, som ”{example}”. Se filens anmärkningar.",
                        "Numbers in the column “{name}” have a footnote, as in “{example}”. See the file's notes."
                    ),
                )
            }
            _ if seems_unfilled => (
                WarningCode::LabelsMissing,
                sentence!(
                    "Värdena i kolumnen ”{name}” kan gälla även de tomma cellerna under dem. Ett urval \
                 ger då bara den första av raderna.",
                    "The values in the column “{name}” may also hold for the empty cells below them. A \
                 filter then finds only the first of the rows."
                ),
            ),
            _ => return None,
        })
    }
}
