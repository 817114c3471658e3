//! The report on how a table conforms, and the `deviations` column.
//!
//! Invariant: the report and the column count the same marks.

use std::collections::HashMap;

use serde::{Deserialize, Serialize};

use super::Mapping;
use crate::limits::{DEVIATION_EXAMPLES_MAX, ROW_DEVIATIONS_MAX};
use crate::map::coordinates;
use crate::model::column::Values;
use crate::text::sentence::{Sentence, excerpt};
use crate::text::warning::Warning;

/// How a table conforms to a specification.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// The number of rows.
    pub rows: u64,
    /// The number of rows with at least one deviation.
    pub deviating_rows: u64,
    /// The number of rows that equal an earlier one in all of the file's own columns. Only tables of
    /// transactions are searched for them.
    #[serde(default, skip_serializing_if = "crate::store::format::is_default")]
    pub identical_rows: u64,
    /// Which columns match.
    pub mapping: Mapping,
    /// The required terms that the file lacks.
    pub missing_required: Vec<String>,
    /// The deviations, by column and code.
    pub deviations: Vec<Deviation>,
    /// How the rows were located, if the specification has coordinates.
    pub coordinates: Option<coordinates::Summary>,
    /// The first and the last ISO day, if the rows are dated events such as ledger lines.
    pub period: Option<(String, String)>,
    /// Doubts about the whole file or a whole column.
    pub warnings: Vec<Warning>,
}

/// The cells of one column that deviate in one way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Deviation {
    /// The name of the term.
    pub column: String,
    /// The kind of deviation, for programs, such as `not-a-date`.
    pub code: String,
    /// The same for people.
    pub message: Sentence,
    /// The number of cells.
    pub cells: u64,
    /// The first cells with different texts.
    pub examples: Vec<Example>,
}

impl Deviation {
    /// Adds an example, unless one has the same text. Empty cells may repeat.
    fn add_example(&mut self, row: usize, text: String) {
        if text.is_empty() || self.examples.iter().all(|example| example.text != text) {
            self.examples.push(Example { row: row as u64 + 1, text });
        }
    }
}

/// A deviating cell.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Example {
    /// The position of its row in the table, from 1.
    pub row: u64,
    /// The beginning of its text.
    pub text: String,
}

/// The deviations of a row: those of an earlier list, and one more.
#[derive(Clone, Copy)]
struct List {
    earlier: u32,
    deviation: usize,
    length: usize,
}

/// Collects the deviations of all rows. Rows with the same deviations share a list.
pub(super) struct Marks {
    deviations: Vec<Deviation>,
    /// For each row, its list, counted from 1. Rows without deviations have 0.
    rows: Vec<u32>,
    lists: Vec<List>,
    extended_lists: HashMap<(u32, usize), u32>,
    /// The latest lookup in `extended_lists`, which the next row usually repeats.
    latest: Option<((u32, usize), u32)>,
}

impl Marks {
    pub(super) fn new(rows: usize) -> Self {
        let deviations = Vec::new();
        let lists = Vec::new();
        let extended_lists = HashMap::new();
        Self { deviations, rows: vec![0; rows], lists, extended_lists, latest: None }
    }

    /// Begins a deviation, and returns its index for [`Marks::mark`].
    pub(super) fn begin(&mut self, column: &str, code: &str, message: Sentence) -> usize {
        let column = column.to_owned();
        let code = code.to_owned();
        self.deviations.push(Deviation { column, code, message, cells: 0, examples: Vec::new() });
        self.deviations.len() - 1
    }

    /// Marks a cell. `text` is called only while examples are sought.
    pub(super) fn mark(&mut self, index: usize, row: usize, text: impl FnOnce() -> Option<String>) {
        /// Different texts are sought among this many cells.
        const SEARCHED: u64 = 200;
        let Some(deviation) = self.deviations.get_mut(index) else { return };
        let Some(row_list) = self.rows.get_mut(row) else { return };

        deviation.cells += 1;
        let needs_examples =
            deviation.cells <= SEARCHED && deviation.examples.len() < DEVIATION_EXAMPLES_MAX;
        if needs_examples && let Some(text) = text().as_deref().map(excerpt) {
            deviation.add_example(row, text);
        }

        // The row's list is replaced with the shared one that has this deviation too.
        let earlier = *row_list;
        let key = (earlier, index);
        if let Some((latest_key, extended)) = self.latest
            && latest_key == key
        {
            *row_list = extended;
            return;
        }

        let length = list_at(&self.lists, earlier).map_or(0, |list| list.length) + 1;
        // One mark beyond the limit is kept, and written as an ellipsis.
        if length <= ROW_DEVIATIONS_MAX + 1 {
            *row_list = *self.extended_lists.entry(key).or_insert_with(|| {
                self.lists.push(List { earlier, deviation: index, length });
                u32::try_from(self.lists.len()).unwrap_or(u32::MAX)
            });
        }
        self.latest = Some((key, *row_list));
    }

    /// Completes the report, and returns the values and codes of the `deviations` column.
    pub(super) fn finish(mut self, report: &mut Report) -> Option<(Values, Vec<u32>)> {
        report.deviating_rows = self.rows.iter().filter(|list| **list > 0).count() as u64;
        let mut values = Values::default();
        let mut code_by_list = vec![None; self.lists.len() + 1];

        // Each row's list is replaced in place with the code of that list's text.
        let mut rows = core::mem::take(&mut self.rows);
        for row in &mut rows {
            let list = *row;
            let code = code_by_list.get_mut(list as usize)?;
            if code.is_none() {
                *code = values.add(&self.text(list));
            }
            *row = (*code)?;
        }
        report.deviations = self.deviations;
        Some((values, rows))
    }

    fn text(&self, list: u32) -> String {
        let earlier = |list: &List| list_at(&self.lists, list.earlier);
        let latest_first = core::iter::successors(list_at(&self.lists, list), earlier);
        let describe = |list: List| match self.deviations.get(list.deviation) {
            Some(deviation) if list.length <= ROW_DEVIATIONS_MAX => {
                format!("{}: {}", deviation.column, deviation.code)
            }
            _ => "…".to_owned(),
        };
        let mut marks: Vec<String> = latest_first.map(describe).collect();
        marks.reverse();
        marks.join("; ")
    }
}

fn list_at(lists: &[List], number: u32) -> Option<List> {
    lists.get(number.checked_sub(1)? as usize).copied()
}
