//! Finds the rows of a file that are totals of its other rows.
//!
//! Invariant: a name alone never makes a total, because a supplier may be called `Bygg Total`.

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

/// The labels that are nothing but totals.
const LABELS: [&str; 9] = [
    "summa",
    "totalt",
    "total",
    "s:a",
    "delsumma",
    "totalsumma",
    "slutsumma",
    "subtotal",
    "grand total",
];

/// How a cell names a total.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Label {
    /// Among other words, as in `Summa januari`.
    Part,
    Bare,
}

/// Why a row may be a total.
#[derive(Clone, Copy, Default)]
struct Signs {
    /// The publisher's schema states it, or it is the last row and has a bare label.
    is_certain: bool,
    label: Option<Label>,
    /// Its number is the sum of all the others, or of a run of them.
    is_sum: bool,
    /// How many of the usually filled columns it leaves empty.
    blanks: usize,
}

/// Returns the total rows in order. Totals that the specification itself provides for are values.
pub(super) fn rows(file: &TableFile, scan: &Scan<'_>, sources: &[Source<'_, '_>]) -> Vec<usize> {
    let present = || sources.iter().filter_map(|it| Some((it, it.cells?)));
    let mut found: BTreeMap<usize, Signs> = BTreeMap::new();
    if !present().any(|(source, _)| source.is_measure()) {
        return Vec::new();
    }
    for (field, cells) in file.fields().iter().zip(scan.columns()) {
        let source = present().find(|(_, it)| it.column.key == field.key()).map(|(it, _)| it);
        if let Some(row) = field.facts.sum_row.filter(|_| source.is_some_and(Source::is_measure)) {
            found.entry(row as usize).or_default().is_sum = true;
        }
        let is_foreign = |code: &&u32| !source.is_some_and(|it| provides(it.term, cells, **code));
        let stated: BTreeSet<u32> =
            field.facts.stated_totals.iter().filter(is_foreign).copied().collect();
        let likely = field.facts.likely_totals.iter().filter(is_foreign);
        add_labelled(cells, (&stated, likely.copied()), scan.rows, &mut found);
    }
    let labels = present().filter(|(source, _)| !source.is_measure()).map(|(_, cells)| cells);
    let (filled, blanks) = count_blanks(labels, scan.rows);
    let is_sparse = |count: &u16| *count > 1 && 2 * usize::from(*count) >= filled;
    if blanks.iter().any(is_sparse) {
        for (_, cells) in present().filter(|(source, _)| source.is_measure()) {
            let amounts =
                by_row(cells, scan.rows, |text| cells.column.parse(text, cells.column.writing));

            for row in subtotals::find(amounts.into_iter().zip(blanks.iter().map(is_sparse))) {
                found.entry(row).or_default().is_sum = true;
            }
        }
    }
    for (row, signs) in &mut found {
        signs.blanks = blanks.get(*row).copied().unwrap_or_default().into();
    }
    let is_total = |signs: &Signs| {
        let has_half = 2 * signs.blanks + usize::from(signs.label.is_some()) >= filled;
        // One empty cell beside a name such as `Total Måleri` is an oversight.
        let is_plain = signs.blanks > 1 || signs.is_sum || signs.label == Some(Label::Bare);
        let is_sparse = signs.blanks > 0 && has_half && is_plain;
        signs.is_certain || is_sparse || (signs.label.is_some() && signs.is_sum)
    };
    found.into_iter().filter(|(_, signs)| is_total(signs)).map(|(row, _)| row).collect()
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
    let label = |code: u32| {
        let text = cells.text(code);
        let folded = fold_name(clean(&text).trim_end_matches(':'));
        let is_label = likeness(&text).is_some_and(|it| it != Likeness::Beginning)
            && ["sum", "tot", "s:a"].iter().any(|word| folded.contains(word));
        is_label.then(|| (code, LABELS.contains(&folded.as_str())))
    };
    let labels: BTreeMap<u32, bool> = likely.filter_map(label).collect();
    if labels.is_empty() && stated.is_empty() {
        return;
    }
    let mut codes = Vec::new();
    cells.codes(0..rows, &mut codes);
    // A label that many rows have is a category.
    let is_only = |code: u32| codes.iter().filter(|other| **other == code).count() == 1;
    for (row, code) in codes.iter().enumerate() {
        let (is_stated, is_bare) = (stated.contains(code), labels.get(code));
        if is_stated || is_bare.is_some() {
            let signs = found.entry(row).or_default();
            let label = if is_bare == Some(&true) { Label::Bare } else { Label::Part };
            signs.label = signs.label.max(Some(label));
            signs.is_certain |= is_stated
                || (is_bare == Some(&true) && row + 1 == rows && row > 0 && is_only(*code));
        }
    }
}
