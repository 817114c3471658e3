//! Finds the rows of a file that are totals of its other rows.
//!
//! Invariant: a row is a total only if its publisher states so, or if its number is the sum of other
//! rows. Any other row that looks like one stays, and sums of it get a warning.

use std::collections::{BTreeMap, BTreeSet};

use super::Term;
use super::conform::{Source, by_row};
use super::spellings::clean;
use crate::model::role::{Likeness, likeness};
use crate::model::subtotals;
use crate::model::table::fold_name;
use crate::store::TableFile;
use crate::store::field::Field;
use crate::store::scan::{Cells, Scan};
use crate::text::kind::Kind;

/// Why a row may be a total.
#[derive(Clone, Copy, Default)]
struct Signs {
    /// The publisher's schema states it.
    is_stated: bool,
    /// A cell names a total, as `Summa` and `Summa januari` do.
    has_label: bool,
    /// Its number is the sum of all the others, or of a run of them.
    is_sum: bool,
}

/// Returns the total rows in order. Totals that the specification itself provides for are values.
pub(super) fn rows(file: &TableFile, scan: &Scan<'_>, sources: &[Source<'_, '_>]) -> Vec<usize> {
    let mapped = || sources.iter().filter_map(|source| Some((source, source.cells?)));
    let measures = || mapped().filter(|(source, _)| source.is_measure()).map(|(_, cells)| cells);
    if measures().next().is_none() {
        return Vec::new();
    }

    let mut signs_by_row: BTreeMap<usize, Signs> = BTreeMap::new();
    for (field, cells) in file.fields().iter().zip(scan.columns()) {
        let mapping = mapped().find(|(_, cells)| cells.column.key == field.key());
        let source = mapping.map(|(source, _)| source);
        add_signs_in_column(field, cells, source, scan.rows, &mut signs_by_row);
    }

    let labels = mapped().filter(|(source, _)| !source.is_measure()).map(|(_, cells)| cells);
    let (filled_columns, blanks_by_row) = count_blanks(labels, scan.rows);
    let candidates = subtotal_candidates(&blanks_by_row, filled_columns, &signs_by_row);
    if candidates.contains(&true) {
        for cells in measures() {
            let column = cells.column;
            let amounts = by_row(cells, scan.rows, |text| column.parse(text, column.writing));
            for row in subtotals::find(amounts.into_iter().zip(candidates.iter().copied())) {
                signs_by_row.entry(row).or_default().is_sum = true;
            }
        }
    }

    signs_by_row.retain(|row, signs| {
        let blanks = usize::from(blanks_by_row.get(*row).copied().unwrap_or_default());
        let is_sparse = blanks > 0 && 2 * blanks >= filled_columns;
        signs.is_stated || (signs.is_sum && (signs.has_label || is_sparse))
    });
    signs_by_row.into_keys().collect()
}

/// Adds what the stored facts about one column say. `source` is its term, if it has one.
fn add_signs_in_column(
    field: &Field,
    cells: Cells<'_>,
    source: Option<&Source<'_, '_>>,
    rows: usize,
    signs_by_row: &mut BTreeMap<usize, Signs>,
) {
    if let Some(row) = field.facts.sum_row
        && source.is_some_and(Source::is_measure)
    {
        signs_by_row.entry(row as usize).or_default().is_sum = true;
    }

    // A total that the specification itself provides for is an ordinary value.
    let is_unforeseen =
        |code: &u32| !source.is_some_and(|source| provides(source.term, cells, *code));
    let stated: BTreeSet<u32> =
        field.facts.stated_totals.iter().copied().filter(is_unforeseen).collect();
    let likely = field.facts.likely_totals.iter().copied().filter(is_unforeseen);
    let labels: BTreeSet<u32> =
        likely.filter(|code| is_label_of_total(&cells.text(*code))).collect();
    if labels.is_empty() && stated.is_empty() {
        return;
    }

    let mut codes = Vec::new();
    cells.codes(0..rows, &mut codes);
    for (row, code) in codes.iter().enumerate() {
        if stated.contains(code) || labels.contains(code) {
            let signs = signs_by_row.entry(row).or_default();
            signs.has_label = true;
            signs.is_stated |= stated.contains(code);
        }
    }
}

/// Returns for each row whether it may be a subtotal: it lacks at least two, and at least half, of
/// the usually filled labels, or it lacks one and is labelled as a total.
fn subtotal_candidates(
    blanks_by_row: &[u16],
    filled_columns: usize,
    signs_by_row: &BTreeMap<usize, Signs>,
) -> Vec<bool> {
    let is_sparse = |blanks: &u16| *blanks > 1 && 2 * usize::from(*blanks) >= filled_columns;
    let mut candidates: Vec<bool> = blanks_by_row.iter().map(is_sparse).collect();
    for (row, signs) in signs_by_row {
        let has_blank = blanks_by_row.get(*row).is_some_and(|blanks| *blanks > 0);
        if signs.has_label
            && has_blank
            && let Some(is_candidate) = candidates.get_mut(*row)
        {
            *is_candidate = true;
        }
    }
    candidates
}

/// Returns the number of columns that are usually filled, and how many of them each row lacks.
fn count_blanks<'s>(columns: impl Iterator<Item = Cells<'s>>, rows: usize) -> (usize, Vec<u16>) {
    let mut filled_columns = 0;
    let mut blanks_by_row = vec![0_u16; rows];
    let mut codes = Vec::new();
    for cells in columns {
        let first_blank = cells.column.odd_codes().end;
        // A column without a blank value need not be read.
        let rows_to_read = if first_blank < cells.len() { rows } else { 0 };
        cells.codes(0..rows_to_read, &mut codes);

        let blank_cells = codes.iter().filter(|code| **code >= first_blank).count();
        if 2 * blank_cells < rows {
            filled_columns += 1;
            for (count, code) in blanks_by_row.iter_mut().zip(&codes) {
                *count = count.saturating_add((*code >= first_blank).into());
            }
        }
    }
    (filled_columns, blanks_by_row)
}

/// Returns whether a term has a value among its allowed values or its own totals.
fn provides(term: &Term, cells: Cells<'_>, code: u32) -> bool {
    let text = fold_name(clean(&cells.text(code)));
    term.kind != Kind::Date
        && term.allowed.iter().chain(&term.meaning.totals).any(|value| fold_name(value) == text)
}

/// Returns whether a text names a total, as `Summa` and `Totalt januari` do.
fn is_label_of_total(text: &str) -> bool {
    let folded = fold_name(clean(text));
    likeness(text).is_some_and(|likeness| likeness != Likeness::Beginning)
        && ["sum", "tot", "s:a"].iter().any(|word| folded.contains(word))
}
