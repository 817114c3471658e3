//! Decides which of the values that are named like totals are totals.
//!
//! A supplier may be called Bygg Total, so a name is seldom enough. Each value is judged by its own
//! amount in the whole table, where no filter can make it look large.

use std::collections::{BTreeMap, BTreeSet};

use super::runs::Run;
use super::{Detector, LABELLED_SHARE, TOLERANCE, rows_with};
use crate::model::number_kind::NumberKind;
use crate::model::role::{Likeness, is_company, likeness, total_word};
use crate::schema::Status;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::sentence::is_listed;

/// A label that may be a name, such as `Total Costs`, must amount to this share of the other rows.
const NAMED_SHARE: f64 = 0.9;

/// The most values that are also weighed in each file of a combined table. Each takes a pass.
const WEIGHED_BY_FILE_MAX: usize = 16;

/// A value that is named like a total.
struct Label {
    code: u32,
    text: String,
    /// The magnitude of the sum of its rows.
    size: f64,
    /// Whether it amounts to about all ordinary rows of the table, or of one file.
    is_whole: bool,
    /// Its rows that are the sum of their neighbours, if most of them are.
    runs: Vec<Run>,
}

impl Detector<'_> {
    /// Returns the totals among the `named_codes` values that some rows have together with one of
    /// their parts.
    pub(super) fn confirm_labels(
        &self,
        cells: Cells<'_>,
        named_codes: &[u32],
        rows: &Bits,
    ) -> Vec<u32> {
        let mut ordinary = Bits::all(self.scan.rows);
        let candidates = rows_with(cells, named_codes, &ordinary);
        ordinary.subtract(&candidates);
        ordinary.subtract(&rows_with(cells, &cells.stated_totals(), &ordinary));

        let ordinary_by_file = self.magnitudes_by_file(&ordinary);
        let ordinary_size: f64 = ordinary_by_file.iter().sum();
        let mut labels = self.weigh_labels(cells, named_codes, &candidates, &ordinary_by_file);
        let families = large_families(&labels, ordinary_size);
        let large_in_selection = self.large_among_selected(cells, &candidates, rows);

        // First, keep the values that appear to be totals.
        labels.retain(|label| {
            let is_in_large_family =
                || families.contains(&label.family()) && !is_supplier(&label.text);
            let is_large_here =
                || large_in_selection.contains(&label.code) && !may_be_name(&label.text);
            label.is_whole
                || !label.runs.is_empty()
                || is_in_large_family()
                || self.is_total_by_name_alone(&label.text)
                || is_large_here()
        });

        // Then keep those whose parts are among the selected rows too.
        self.retain_counted_twice(&mut labels, cells, ordinary_size, rows);
        labels.into_iter().map(|label| label.code).collect()
    }

    /// Keeps the totals that some rows have together with one of their parts.
    fn retain_counted_twice(
        &self,
        labels: &mut Vec<Label>,
        cells: Cells<'_>,
        ordinary_size: f64,
        rows: &Bits,
    ) {
        let codes: Vec<u32> = labels.iter().map(|label| label.code).collect();
        let has_ordinary_row = self.has_ordinary_row(&rows_with(cells, &codes, rows), rows);

        // Without ordinary rows, one total may still be a part of another in the same file.
        let totals_share_file = !has_ordinary_row && self.has_two_values_in_a_file(cells, rows);
        let subtotals_size: f64 =
            labels.iter().filter(|label| !label.is_whole).map(|label| label.size).sum();
        let subtotals_are_nested = subtotals_size > ordinary_size * (1.0 + TOLERANCE);

        labels.retain(|label| {
            if label.is_whole {
                has_ordinary_row || totals_share_file
            } else if label.runs.is_empty() {
                has_ordinary_row || (totals_share_file && subtotals_are_nested)
            } else {
                label.runs.iter().any(|run| run.is_counted_twice(rows))
            }
        });
    }

    /// Measures each named value. `ordinary_by_file` has the size of the other rows in each file.
    fn weigh_labels(
        &self,
        cells: Cells<'_>,
        named_codes: &[u32],
        candidates: &Bits,
        ordinary_by_file: &[f64],
    ) -> Vec<Label> {
        let sums = self.measure.sums(cells, candidates).unwrap_or_default();
        let grand_total_min = ordinary_by_file.iter().sum::<f64>() * NAMED_SHARE;
        let mut runs = self.runs(cells, candidates);
        let mut labels = cells.map(named_codes, |code, text| {
            let size = sums.get(code as usize).map_or(0.0, |sum| sum.abs());
            let runs = runs.remove(&code).unwrap_or_default();
            let is_whole = size > 0.0 && size >= grand_total_min && !is_supplier(text);
            Label { code, text: text.to_owned(), size, is_whole, runs }
        });

        if self.scan.is_combined() {
            self.mark_totals_of_one_file(&mut labels, cells, candidates, ordinary_by_file);
        }
        labels
    }

    /// Marks the largest labels that amount to about the ordinary rows of some file.
    fn mark_totals_of_one_file(
        &self,
        labels: &mut [Label],
        cells: Cells<'_>,
        candidates: &Bits,
        ordinary_by_file: &[f64],
    ) {
        labels.sort_by(|one, other| other.size.total_cmp(&one.size));
        let undecided =
            labels.iter_mut().filter(|label| !label.is_whole && !is_supplier(&label.text));
        for label in undecided.take(WEIGHED_BY_FILE_MAX) {
            // A supplier may well be the largest in one short file.
            let shares = if may_be_name(&label.text) {
                NAMED_SHARE..1.0 / NAMED_SHARE
            } else {
                LABELLED_SHARE..f64::INFINITY
            };
            let label_sizes = self.magnitudes_by_file(&rows_with(cells, &[label.code], candidates));
            let mut by_file = label_sizes.iter().zip(ordinary_by_file);
            label.is_whole = by_file.any(|(size, others)| shares.contains(&(size / others)));
        }
    }

    /// Returns the values that are large among the selected rows. A national average is small beside
    /// all municipalities together, but payments are never averages.
    fn large_among_selected(
        &self,
        cells: Cells<'_>,
        candidates: &Bits,
        rows: &Bits,
    ) -> BTreeSet<u32> {
        if self.has_payments() {
            return BTreeSet::new();
        }
        let mut selected_candidates = rows.clone();
        selected_candidates.intersect(candidates);
        let mut selected_others = rows.clone();
        selected_others.subtract(candidates);

        let size_min = self.magnitude(&selected_others) * LABELLED_SHARE;
        let sums = self.measure.sums(cells, &selected_candidates).unwrap_or_default();
        let large = (0..).zip(sums).filter(|(_, sum)| *sum != 0.0 && sum.abs() >= size_min);
        large.map(|(code, _)| code).collect()
    }

    /// Returns whether a label is a total whatever its amount. Total is also a company.
    fn is_total_by_name_alone(&self, text: &str) -> bool {
        let may_be_supplier = self.has_payments() && text.trim().eq_ignore_ascii_case("total");
        self.scan.table.status != Status::Confirmed && is_bare_label(text) && !may_be_supplier
    }

    fn has_payments(&self) -> bool {
        self.measure.cells.is_some_and(|cells| cells.column.number_kind() == NumberKind::Money)
    }

    /// Returns whether some rows have one that is neither among the `totals` nor the sum of its file.
    fn has_ordinary_row(&self, totals: &Bits, rows: &Bits) -> bool {
        let mut others = rows.clone();
        others.subtract(totals);
        if let Some(field) = self.measure.cells.and_then(|cells| cells.field()) {
            others.subtract(&Bits::of(self.scan.rows, &field.facts.part_sum_rows));
        }
        !others.is_empty()
    }

    /// Returns whether some rows of one file have different values in a column.
    fn has_two_values_in_a_file(&self, cells: Cells<'_>, rows: &Bits) -> bool {
        let files = self.file_ranges();
        let mut row_numbers = rows.iter_from(0);
        let mut previous = None;
        let mut has_two_values = false;
        cells.each_code(rows, |code| {
            let row = row_numbers.next().unwrap_or_default();
            let file = files.partition_point(|file| file.end <= row);
            if let Some((previous_file, previous_code)) = previous {
                has_two_values |= previous_file == file && previous_code != code;
            }
            previous = Some((file, code));
        });
        has_two_values
    }
}

impl Label {
    /// Returns what it has in common with the subtotals of the same level.
    fn family(&self) -> (String, bool) {
        (total_word(&self.text), may_be_name(&self.text))
    }
}

/// Returns the families whose members together are large enough, as `Summa skola` and `Summa vård`
/// are. A total that is known by its own amount lends no weight to a name.
fn large_families(labels: &[Label], ordinary_size: f64) -> BTreeSet<(String, bool)> {
    let mut size_by_family = BTreeMap::<_, f64>::new();
    for label in labels {
        let is_name_with_own_proof = may_be_name(&label.text) && !label.runs.is_empty();
        if !label.is_whole && !is_name_with_own_proof && !is_supplier(&label.text) {
            *size_by_family.entry(label.family()).or_default() += label.size;
        }
    }
    size_by_family.retain(|(_, are_names), size| {
        let share = if *are_names { NAMED_SHARE } else { LABELLED_SHARE };
        *size > 0.0 && *size >= ordinary_size * share
    });
    size_by_family.into_keys().collect()
}

/// Returns the words of a value, except numbers and the first halves of `Grand Total` and `Sub-total`.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|mark: char| mark.is_whitespace() || "-/_".contains(mark));
    words.filter(|word| {
        word.contains(char::is_alphabetic) && !is_listed(&word.to_lowercase(), "grand sub")
    })
}

/// Returns whether a value is nothing but the label of a total, as `Summa` and `00 Riket` are.
pub(super) fn is_bare_label(text: &str) -> bool {
    likeness(text) == Some(Likeness::Label) && words(text).count() < 2
}

/// Returns whether a value is a company such as `Total Hygiene Ltd`. It is a total only if it is the sum
/// of the rows beside it. No company is called `Summa Alm AB`.
fn is_supplier(text: &str) -> bool {
    is_company(text) && total_word(text) != "summa"
}

/// Returns whether a value that looks like a total has the capitals of a name, as `Bygg Total` has.
fn may_be_name(text: &str) -> bool {
    likeness(text) == Some(Likeness::Name)
        || words(text).skip(1).any(|word| word.starts_with(char::is_uppercase))
}
