//! Notices the changes in an original that can move private text past the rules, or that its redacted
//! file does not show.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::moves::ColumnHistory;
use super::output;
use super::selection::RedactedTable;
use crate::contract::patterns::lasting_words;
use crate::contract::sketch::hash;
use crate::limits::BROKEN_ROWS_MAX;
use crate::model::table::Hidden;
use crate::text::sentence::{Sentence, excerpt, say, sentence};

/// The facts about the original of the last published edition.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Original {
    is_known: bool,
    /// The hashes of the lines around the tables that are not copied.
    omitted_lines: BTreeSet<u64>,
    /// Whether a person has stated that the next original has one more such line, which is a total.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub(super) expects_total: bool,
    has_hidden_rows: bool,
    hidden_columns: usize,
    /// The hashes of the public cells of rows that had the wrong number of cells.
    broken_rows: BTreeSet<u64>,
    columns: ColumnHistory,
}

impl Original {
    /// Records an original, and returns the doubts about it.
    pub(super) fn update(&mut self, tables: &[RedactedTable<'_>]) -> Vec<Sentence> {
        let mut doubts = Vec::from_iter(self.update_broken_rows(tables));
        doubts.extend(self.columns.update(tables));

        doubts.extend(self.update_omitted_lines(tables));
        doubts.extend(self.update_hidden_parts(tables));
        self.is_known = true;
        doubts
    }

    /// Finds new text around the tables.
    fn update_omitted_lines(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let lines = tables.iter().flat_map(|table| output::omitted_lines(table.original));
        let hashes: BTreeSet<_> =
            lines.map(|line| lasting_words(line).into_iter().fold(0, hash)).collect();
        let expected_new_lines = usize::from(core::mem::take(&mut self.expects_total));
        let has_new_text =
            self.is_known && hashes.difference(&self.omitted_lines).count() > expected_new_lines;

        // A corrected copy of the redacted file has no such lines.
        if !hashes.is_empty() {
            self.omitted_lines = hashes;
        }
        has_new_text.then(|| say(
                "Originalet har ny text utanför tabellen, som inte publiceras. Kontrollera att den inte \
                 är en rad med data eller en ny enhet.",
                "The original has new text outside the table, which is not published. Check that it is \
                 not a row of data or a new unit.",
            ))
    }

    /// Finds hidden rows or columns that the last original did not have.
    fn update_hidden_parts(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let hidden = || tables.iter().flat_map(|table| table.original.hidden());
        let has_hidden_rows = hidden().any(|part| matches!(part, Hidden::Rows(_)));
        let hidden_columns =
            hidden().map(|part| if let Hidden::Columns(count) = part { *count } else { 0 }).sum();
        let hides_more =
            (has_hidden_rows && !self.has_hidden_rows) || hidden_columns > self.hidden_columns;

        self.has_hidden_rows = has_hidden_rows;
        self.hidden_columns = hidden_columns;
        hides_more.then(|| say(
                "Originalet har dolda rader eller kolumner. De blir synliga om ingen regel utelämnar dem.",
                "The original has hidden rows or columns. They become visible unless a rule leaves them out.",
            ))
    }

    /// Finds a damaged row that nobody has reviewed.
    fn update_broken_rows(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let reviewed = core::mem::take(&mut self.broken_rows);
        let mut unreviewed = Vec::new();
        for table in tables {
            let columns = table.columns();
            let broken = &table.original.broken_rows.0;
            for (row, row_number) in broken {
                let row = u32::try_from(*row).unwrap_or(u32::MAX);
                let cells_hash = columns.iter().map(|column| column.cell(row)).fold(0, hash);
                self.broken_rows.insert(cells_hash);
                // At the limit, there may be more such rows than are listed.
                if !reviewed.contains(&cells_hash) || broken.len() == BROKEN_ROWS_MAX {
                    unreviewed.push(row_number.to_string());
                }
            }
        }
        let rows = excerpt(&unreviewed.join(", "));
        (!unreviewed.is_empty()).then(|| sentence!(
            "Privat text kan ha hamnat i fel kolumn. De här raderna i originalet har fel antal celler: {rows}.",
            "Private text may be in the wrong column. These rows of the original have the wrong number of cells: {rows}."
        ))
    }
}
