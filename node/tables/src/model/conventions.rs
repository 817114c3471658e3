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

impl Table {
    fn may_be_handmade(&self) -> bool {
        !self.head.is_empty() && self.rows <= HANDMADE_ROWS_MAX
    }

    /// Finds and applies the conventions of a table that no schema describes.
    pub(super) fn infer_conventions(&mut self) {
        if !self.may_be_handmade() {
            return;
        }
        let labels = self.labels_written_once();
        let is_workbook = self.dialect.delimiter.is_none();
        let found = self.columns.iter().enumerate().map(|(index, column)| {
            if labels.contains(&(index, true)) {
                Some(Convention::FillDown)
            } else if is_workbook && column.has_midnights() {
                Some(Convention::TimeOfDay)
            } else {
                column.has_footnote_marks().then_some(Convention::FootnoteMarks)
            }
        });
        self.apply_conventions(found.collect());
    }

    /// Applies a convention to each column that has one, and infers its type again.
    pub(super) fn apply_conventions(&mut self, conventions: Vec<Option<Convention>>) {
        let fills = conventions.contains(&Some(Convention::FillDown));
        // The rows at which a label stops holding.
        let mut breaks = vec![false; if fills { self.rows } else { 0 }];
        if let Some(last) = breaks.last_mut() {
            *last = self.ends_with_grand_total();
        }

        let mut filled = 0;
        for (column, convention) in self.columns.iter_mut().zip(conventions) {
            match convention {
                Some(Convention::FillDown) if filled < FILLED_COLUMNS_MAX => {
                    column.fill_down(&mut breaks);
                    filled += 1;
                }
                Some(Convention::TimeOfDay) => column.show_times(),
                Some(Convention::FootnoteMarks) => {}
                _ => continue,
            }
            column.heading.meaning.convention = convention;
            column.set_type(column.tally(column.unit()).infer(
                &column.heading,
                column.clues,
                Stated::default(),
            ));
        }
    }

    /// Returns whether the last row has a total's label that no other row has, and follows several
    /// groups.
    fn ends_with_grand_total(&self) -> bool {
        let last = self.rows.saturating_sub(1);
        let label = self.columns.iter().find(|column| !is_blank(column.value(last)));
        self.columns.first().is_some_and(|column| column.ranked > 1)
            && label.is_some_and(|it| {
                likeness(it.value(last)) == Some(Likeness::Label)
                    && (0..last).all(|row| it.code(row) != it.code(last))
            })
    }

    /// Finds the first columns whose labels seem to hold for the empty cells below them. Each comes
    /// with whether that is clear: the groups list the same things, or the column has no heading, as
    /// in the exports of statistics databases.
    fn labels_written_once(&self) -> Vec<(usize, bool)> {
        let written_rows = |column: &Column| -> Vec<usize> {
            (0..self.rows).filter(|row| !is_blank(column.value(*row))).collect()
        };
        let leading = self
            .columns
            .iter()
            .take(FILLED_COLUMNS_MAX)
            .map(|column| (column, written_rows(column)));
        let sparse: Vec<_> = leading
            .take_while(|(_, rows)| rows.first() == Some(&0) && rows.len() * 3 <= self.rows * 2)
            .collect();
        let (Some(inner), Some((_, starts))) = (self.columns.get(sparse.len()), sparse.last())
        else {
            return Vec::new();
        };

        let items = written_rows(inner);
        let has_numbers = self
            .columns
            .iter()
            .skip(sparse.len() + 1)
            .any(|column| column.kind == Kind::Number && !is_blank(column.name()));
        let is_measure = |column: &Column| {
            !is_blank(column.name()) && column.proposed_role() == ColumnRole::Measure
        };
        if !has_numbers
            || items.len() * 2 <= self.rows
            || sparse.iter().any(|(column, _)| is_measure(column))
        {
            return Vec::new();
        }

        let group = |row: &usize| starts.partition_point(|start| start <= row);
        let pairs: BTreeSet<_> = items.iter().map(|row| (inner.code(*row), group(row))).collect();
        // Empty cells under a single label are no pattern. Their values may just be missing.
        let lists = items.chunk_by(|one, next| group(one) == group(next)).filter(|it| it.len() > 1);
        let are_alike = pairs.len() == items.len()
            && inner.ranked as usize * 3 <= items.len() * 2
            && lists.count() > 1;

        // A label that is written again, other than for its subtotal, is not one that was left out.
        let has_repeats = |(column, rows): &(&Column, Vec<usize>)| {
            !rows.is_sorted_by(|one, next| {
                column.code(*one) != column.code(*next) || likeness(inner.value(*next)).is_some()
            })
        };
        if sparse.first().is_some_and(has_repeats) {
            return Vec::new();
        }

        let candidates =
            sparse.iter().map(|(column, _)| are_alike || is_blank(column.name())).enumerate();
        candidates.filter(|(_, is_clear)| *is_clear || starts.len() > 1).collect()
    }

    /// Adds the warnings and remarks about conventions.
    pub(super) fn warn_of_conventions(&mut self) {
        let is_confirmed = self.status == Status::Confirmed;
        let unfilled = if is_confirmed || !self.may_be_handmade() {
            Vec::new()
        } else {
            self.labels_written_once()
        };

        let mut found: BTreeMap<WarningCode, Vec<(String, Sentence)>> = BTreeMap::new();
        for (index, column) in self.columns.iter().enumerate() {
            if let Some((code, message)) =
                column.convention_warning(unfilled.iter().any(|it| it.0 == index))
            {
                found.entry(code).or_default().push((column.key.clone(), message));
            }
        }

        for (code, columns) in found {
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
        let mut early = self.different().filter(|text| time_of_day(text).is_some()).peekable();
        // Among dates, the first day of 1900 is a date, and only the day before it is a zero.
        early.peek().is_some()
            && (early.all(|text| text == day_zero)
                || self.different().any(is_time_of_day)
                || (self
                    .different()
                    .all(|text| text == day_one || text == day_zero || is_blank(text))
                    && !self.mentions("datum date")))
    }

    fn show_times(&mut self) {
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
