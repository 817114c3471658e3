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
    /// How many of the usually filled columns it leaves empty.
    blanks: usize,
}

/// Returns the total rows in order. Totals that the specification itself provides for are values.
pub(super) fn rows(file: &TableFile, scan: &Scan<'_>, sources: &[Source<'_, '_>]) -> Vec<usize> {
    let present = || sources.iter().filter_map(|source| Some((source, source.cells?)));
    if !present().any(|(source, _)| source.is_measure()) {
        return Vec::new();
    }

    let mut signs_by_row: BTreeMap<usize, Signs> = BTreeMap::new();
    for (field, cells) in file.fields().iter().zip(scan.columns()) {
        let source = present()
            .find(|(_, mapped)| mapped.column.key == field.key())
            .map(|(source, _)| source);
        if let Some(row) = field.facts.sum_row
            && source.is_some_and(Source::is_measure)
        {
            signs_by_row.entry(row as usize).or_default().is_sum = true;
        }

        let is_foreign =
            |code: &&u32| !source.is_some_and(|source| provides(source.term, cells, **code));
        let stated: BTreeSet<u32> =
            field.facts.stated_totals.iter().filter(is_foreign).copied().collect();
        let likely = field.facts.likely_totals.iter().filter(is_foreign);
        add_labelled(cells, (&stated, likely.copied()), scan.rows, &mut signs_by_row);
    }

    let labels = present().filter(|(source, _)| !source.is_measure()).map(|(_, cells)| cells);
    let (filled, blanks) = count_blanks(labels, scan.rows);
    // A row is a candidate if it lacks at least two, and at least half, of the usually filled
    // labels.
    let is_sparse = |count: &u16| *count > 1 && 2 * usize::from(*count) >= filled;
    let mut candidates: Vec<bool> = blanks.iter().map(is_sparse).collect();
    for (row, signs) in &signs_by_row {
        if signs.has_label
            && blanks.get(*row) > Some(&0)
            && let Some(is_candidate) = candidates.get_mut(*row)
        {
            *is_candidate = true;
        }
    }

    if candidates.contains(&true) {
        for (_, cells) in present().filter(|(source, _)| source.is_measure()) {
            let amounts =
                by_row(cells, scan.rows, |text| cells.column.parse(text, cells.column.writing));

            for row in subtotals::find(amounts.into_iter().zip(candidates.iter().copied())) {
                signs_by_row.entry(row).or_default().is_sum = true;
            }
        }
    }

    for (row, signs) in &mut signs_by_row {
        signs.blanks = blanks.get(*row).copied().unwrap_or_default().into();
    }
    let is_total = |signs: &Signs| {
        let is_sparse = signs.blanks > 0 && 2 * signs.blanks >= filled;
        signs.is_stated || (signs.is_sum && (signs.has_label || is_sparse))
    };
    signs_by_row.into_iter().filter(|(_, signs)| is_total(signs)).map(|(row, _)| row).collect()
}

/// Returns the number of columns that are usually filled, and how many of them each row lacks.
fn count_blanks<'s>(columns: impl Iterator<Item = Cells<'s>>, rows: usize) -> (usize, Vec<u16>) {
    let mut filled = 0;
    let mut blanks = vec![0_u16; rows];
    let mut codes = Vec::new();
    for cells in columns {
        let first_blank = cells.column.odd_codes().end;
        cells.codes(0..if first_blank < cells.len() { rows } else { 0 }, &mut codes);
        if 2 * codes.iter().filter(|code| **code >= first_blank).count() < rows {
            filled += 1;
            for (count, code) in blanks.iter_mut().zip(&codes) {
                *count = count.saturating_add((*code >= first_blank).into());
            }
        }
    }
    (filled, blanks)
}

/// Returns whether a term has a value among its allowed values or its own totals.
fn provides(term: &Term, cells: Cells<'_>, code: u32) -> bool {
    let text = fold_name(clean(&cells.text(code)));
    term.kind != Kind::Date
        && term.allowed.iter().chain(&term.meaning.totals).any(|value| fold_name(value) == text)
}

/// Adds the rows that have a stated total or the label of a total in a column.
fn add_labelled(
    cells: Cells<'_>,
    (stated, likely): (&BTreeSet<u32>, impl Iterator<Item = u32>),
    rows: usize,
    found: &mut BTreeMap<usize, Signs>,
) {
    let is_label = |code: &u32| {
        let text = cells.text(*code);
        let folded = fold_name(clean(&text));
        likeness(&text).is_some_and(|likeness| likeness != Likeness::Beginning)
            && ["sum", "tot", "s:a"].iter().any(|word| folded.contains(word))
    };
    let labels: BTreeSet<u32> = likely.filter(is_label).collect();
    if labels.is_empty() && stated.is_empty() {
        return;
    }

    let mut codes = Vec::new();
    cells.codes(0..rows, &mut codes);
    for (row, code) in codes.iter().enumerate() {
        if stated.contains(code) || labels.contains(code) {
            let signs = found.entry(row).or_default();
            signs.has_label = true;
            signs.is_stated |= stated.contains(code);
        }
    }
}
