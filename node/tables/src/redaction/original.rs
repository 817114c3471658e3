//! Notices the changes in an original that can move private text past the rules, or that its redacted
//! file does not show.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::output;
use super::selection::{RedactedTable, codes_in, header};
use crate::contract::patterns::lasting_words;
use crate::contract::sketch::{Sketch, hash};
use crate::limits::{BROKEN_ROWS_MAX, PROFILED_COLUMNS_MAX};
use crate::model::column::Column;
use crate::model::table::{Hidden, Table, fold_name};
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, say, sentence};

/// How much more a left-out column must resemble a public column's past than that column does.
const SWAP_MARGIN: f32 = 0.2;

/// The facts about the original of the last published edition.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Original {
    is_known: bool,
    /// The hashes of the lines around the tables that are not copied.
    omitted_lines: BTreeSet<u64>,
    has_hidden_rows: bool,
    hidden_columns: usize,
    /// The hashes of the public cells of rows that had the wrong number of cells.
    broken_rows: BTreeSet<u64>,
    /// The public values of each column of text, by the hash of its name.
    values: BTreeMap<u64, Sketch<32>>,
}

impl Original {
    /// Records an original, and returns the doubts about it.
    pub(super) fn update(&mut self, tables: &[RedactedTable<'_>]) -> Vec<Sentence> {
        let mut doubts = Vec::from_iter(self.update_broken_rows(tables));
        doubts.extend(self.update_values(tables));
        let originals = || tables.iter().map(|table| table.original);
        let lines = originals().flat_map(output::omitted_lines);
        let lines: BTreeSet<_> =
            lines.map(|line| lasting_words(line).into_iter().fold(0, hash)).collect();
        if self.is_known && !lines.is_subset(&self.omitted_lines) {
            doubts.push(say(
                "Originalet har ny text utanför tabellen, som inte publiceras. Kontrollera att den inte \
                 är en rad med data eller en ny enhet.",
                "The original has new text outside the table, which is not published. Check that it is \
                 not a row of data or a new unit.",
            ));
        }
        let hidden = || originals().flat_map(Table::hidden);
        let has_hidden_rows = hidden().any(|part| matches!(part, Hidden::Rows(_)));
        let hidden_columns =
            hidden().map(|part| if let Hidden::Columns(count) = part { *count } else { 0 }).sum();
        if (has_hidden_rows && !self.has_hidden_rows) || hidden_columns > self.hidden_columns {
            doubts.push(say(
                "Originalet har dolda rader eller kolumner. De blir synliga om ingen regel utelämnar dem.",
                "The original has hidden rows or columns. They become visible unless a rule leaves them out.",
            ));
        }
        // A corrected copy of the redacted file has no such lines.
        if !lines.is_empty() {
            self.omitted_lines = lines;
        }
        self.has_hidden_rows = has_hidden_rows;
        self.hidden_columns = hidden_columns;
        self.is_known = true;
        doubts
    }

    /// Finds a damaged row that nobody has reviewed.
    fn update_broken_rows(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let reviewed = core::mem::take(&mut self.broken_rows);
        let mut new = Vec::new();
        for table in tables {
            let columns = table.columns();
            let broken = &table.original.broken_rows.0;
            for (row, number) in broken {
                let row = u32::try_from(*row).unwrap_or(u32::MAX);
                let cells = columns.iter().map(|column| column.cell(row)).fold(0, hash);
                self.broken_rows.insert(cells);
                if !reviewed.contains(&cells) || broken.len() == BROKEN_ROWS_MAX {
                    new.push(number.to_string());
                }
            }
        }
        let rows = excerpt(&new.join(", "));
        (!new.is_empty()).then(|| sentence!(
            "Privat text kan ha hamnat i fel kolumn. De här raderna i originalet har fel antal celler: {rows}.",
            "Private text may be in the wrong column. These rows of the original have the wrong number of cells: {rows}."
        ))
    }

    /// Finds that a left-out column has got the values of a public one, which may then have its values.
    fn update_values(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let before = core::mem::take(&mut self.values);
        let mut swapped = None;
        for (index, table) in (0..).zip(tables) {
            let dropped: Vec<_> =
                table.dropped_columns().map(|column| sketch(column, table.rows())).collect();
            for column in table.columns().iter().filter(|_| !dropped.is_empty()) {
                if column.original.kind != Kind::Text || self.values.len() == PROFILED_COLUMNS_MAX {
                    continue;
                }
                let name = header(column.original);
                let key = hash(index, fold_name(name));
                let public =
                    table.rows().filter(|row| !column.mask.is_some_and(|mask| mask.contains(*row)));
                let values = sketch(column.original, public);
                if let Some(past) = before.get(&key) {
                    let bar = past.overlap(&values).similarity() + SWAP_MARGIN;
                    if dropped.iter().any(|other| past.overlap(other).similarity() > bar) {
                        swapped = Some(excerpt(name));
                    }
                }
                self.values.insert(key, values);
            }
        }
        swapped.map(|name| sentence!(
            "Kolumnen ”{name}” verkar ha bytt värden med en kolumn som utelämnas.",
            "The column “{name}” seems to have exchanged its values with a column that is left out."
        ))
    }
}

fn sketch(column: &Column, rows: impl Iterator<Item = u32>) -> Sketch<32> {
    let mut sketch = Sketch::default();
    for code in codes_in(column, rows).iter_from(0).take_while(|code| *code < column.ranked) {
        sketch.insert(hash(0, column.values.text(code)));
    }
    sketch
}
