//! Writes the warnings about totals, with the filters that lead to the right figure.
//!
//! Invariant: where a sum has a grand total, leaving it out is advised only if the other rows add up
//! to it.

use super::labelled::is_bare_label;
use super::{Calculation, ColumnTotals, Detector, Evidence, TOLERANCE, codes_in_rows, rows_with};
use crate::query::BETWEEN;
use crate::query::doubts::quoted_list;
use crate::query::group::numbering::Key;
use crate::store::bits::Bits;
use crate::store::scan::Cells;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use crate::text::warning::{Remedy, Warning, WarningCode};

/// How many totals a warning names.
const NAMED_MAX: usize = 3;

/// The longest list of totals in a filter, which must fit a URL.
const FILTER_BYTES_MAX: usize = 1_500;

/// The ratios between the other rows and the grand total that show one or two more levels of totals,
/// even if some numbers are withheld.
const HIDDEN_LEVELS: core::ops::RangeInclusive<f64> = 1.3..=3.0 + TOLERANCE;

/// How the totals in some rows relate to the other rows.
struct Relation {
    /// The value that is the total of all the others, if one is.
    grand_total: Option<u32>,
    /// The sum of the other rows, divided by that total or else by the sum of all totals.
    ratio: f64,
}

impl Relation {
    /// Returns the grand total, if the other rows add up to far more than it.
    fn grand_total_above_hidden_levels(&self) -> Option<u32> {
        if HIDDEN_LEVELS.contains(&self.ratio) { self.grand_total } else { None }
    }
}

impl<'s> Detector<'s> {
    fn relation(&self, totals: &ColumnTotals<'s>, rows: &Bits) -> Relation {
        let mut ordinary = rows.clone();
        ordinary.subtract(&totals.rows);
        let ordinary_size = self.magnitude(&ordinary);
        let without_grand_total =
            || Relation { grand_total: None, ratio: ordinary_size / self.magnitude(&totals.rows) };

        // Only the largest total can be the grand total.
        let Some((code, largest_size)) = self.largest_total(totals) else {
            return without_grand_total();
        };
        if self.covers_only_some_files(&totals.rows, &ordinary)
            || self.covers_only_some_values(totals, code, &ordinary, rows)
        {
            return without_grand_total();
        }

        // One label on both the subtotals and their total selects each amount several times.
        let ratio = ordinary_size / largest_size;
        if [2.0, 3.0].iter().any(|levels| (ratio * levels - 1.0_f64).abs() < TOLERANCE) {
            return Relation { grand_total: None, ratio: 1.0 };
        }

        if is_grand_total(totals, code, ratio) {
            Relation { grand_total: Some(code), ratio }
        } else {
            without_grand_total()
        }
    }

    /// Returns the code of the total with the largest sum, and the magnitude of that sum.
    fn largest_total(&self, totals: &ColumnTotals<'s>) -> Option<(u32, f64)> {
        let groups = self.measure.group_sums(&totals.rows, &[Key::new(totals.cells)])?;
        let sizes = groups.iter().map(|group| (group.first_class(), group.sum.abs()));
        sizes.max_by(|(_, one), (_, other)| one.total_cmp(other))
    }

    /// Returns whether some ordinary rows are known not to be parts of a total. A county is not the
    /// whole of rows that include other counties.
    fn covers_only_some_values(
        &self,
        totals: &ColumnTotals<'s>,
        code: u32,
        ordinary: &Bits,
        rows: &Bits,
    ) -> bool {
        let Some(parts) = totals.parts.get(&code) else { return false };
        if is_bare_label(&totals.cells.text(code)) {
            return false;
        }

        let part_codes: Vec<u32> = parts.iter().copied().collect();
        let mut uncovered = ordinary.clone();
        uncovered.subtract(&rows_with(totals.cells, &part_codes, rows));
        self.magnitude(&uncovered) > 0.0
    }

    /// Returns whether some files have their own totals and others have none, so that the totals
    /// are not the whole.
    fn covers_only_some_files(&self, totals: &Bits, ordinary: &Bits) -> bool {
        let mut files = self.file_ranges();
        files.retain(|file| ordinary.count_in(file) > 0);
        let with_totals = files.iter().filter(|file| totals.count_in(file) > 0).count();
        (1..files.len()).contains(&with_totals)
    }

    /// Relates the totals of a column in the whole table, if some rows have most of its values.
    fn relation_in_table(&self, cells: Cells<'s>, rows: &Bits) -> Option<Relation> {
        let has_label = !cells.stated_totals().is_empty() || !cells.named_like_totals().is_empty();
        if !has_label || !self.has_comparable_sums(cells) {
            return None;
        }

        let has_most_values = codes_in_rows(cells, rows).count() * 2 > cells.len() as usize;
        if !has_most_values {
            return None;
        }

        let all = Bits::all(self.scan.rows);
        let totals = self.find_totals(cells, &all)?;
        Some(self.relation(&totals, &all))
    }

    /// Describes the totals that were found among some rows.
    pub(super) fn totals_warning(
        &self,
        totals: &ColumnTotals<'s>,
        rows: &Bits,
        calculation: Calculation,
    ) -> Warning {
        let ColumnTotals { cells, codes, .. } = totals;
        if totals.evidence == Evidence::Blanks {
            return blank_totals_warning(*cells, calculation);
        }

        let mut sentences = vec![describe_totals(totals), consequence(calculation)];
        if calculation != Calculation::Sum {
            sentences.push(advise_leaving_out(codes.len()));
            let remedies = Vec::from_iter(exclusion_filter(*cells, codes));
            return warning_from_sentences(*cells, &sentences, remedies);
        }

        // If these rows show no grand total, the whole table may.
        let relation = self.relation(totals, rows);
        let grand_total =
            relation.grand_total.or_else(|| self.relation_in_table(*cells, rows)?.grand_total);
        sentences.extend(grand_total.map(|code| advise_selecting_only(*cells, code)));
        let mut remedies = Vec::from_iter(grand_total.map(|code| only_filter(*cells, code)));

        // Leaving the totals out is advised only if the other rows then give the right figure.
        if relation.grand_total_above_hidden_levels().is_some() {
            sentences.push(say(
                "De övriga raderna blir tillsammans mer än så, och verkar ha fler summor.",
                "The other rows add up to more than that, so they seem to have further totals.",
            ));
        } else if grand_total.is_some() && relation.ratio < 1.0 - TOLERANCE {
            sentences.push(say(
                "De övriga raderna blir tillsammans mindre än så, och är alltså bara en del.",
                "The other rows add up to less than that, so they are only a part of it.",
            ));
        } else {
            sentences.push(advise_leaving_out(codes.len()));
            remedies.extend(exclusion_filter(*cells, codes));
        }
        warning_from_sentences(*cells, &sentences, remedies)
    }

    /// Warns if the rows lack a column's grand total, but have most of the other values, and those add
    /// up to far more than it.
    pub(super) fn hidden_level_warning(&self, cells: Cells<'s>, rows: &Bits) -> Option<Warning> {
        let code = self.relation_in_table(cells, rows)?.grand_total_above_hidden_levels()?;
        let name = excerpt(cells.column.key());
        let total = excerpt(&cells.text(code));
        let finding = sentence!(
            "Värdena i kolumnen ”{name}” blir tillsammans mer än ”{total}”, så några verkar vara summor av andra.",
            "The values in the column “{name}” add up to more than “{total}”, so some seem to be totals of others."
        );
        let sentences =
            [finding, consequence(Calculation::Sum), advise_selecting_only(cells, code)];
        Some(warning_from_sentences(cells, &sentences, vec![only_filter(cells, code)]))
    }

    /// Warns of a row whose number is the sum of all others, whatever its label is, if one of those
    /// is selected too.
    pub(super) fn sum_row_warning(&self, rows: &Bits, calculation: Calculation) -> Option<Warning> {
        let cells = self.measure.cells?;
        let row = self.selected_sum_row(cells, rows)?;
        if self.scan.columns().any(|labels| denies_total_in_row(labels, row)) {
            return None;
        }

        let code = *cells.codes_at(&[row]).first()?;
        let name = excerpt(cells.column.key());
        let sum = excerpt(&cells.text(code));
        let (swedish, english) =
            if self.scan.is_combined() { (" i samma fil", " of its file") } else { ("", "") };
        let finding = sentence!(
            "En rad ser ut som en totalsumma: ”{sum}” i kolumnen ”{name}” är summan av alla andra rader{swedish}.",
            "One row looks like a total: “{sum}” in the column “{name}” is the sum of all other rows{english}."
        );

        // In another file, an ordinary row may have the same amount.
        let mut remedies = Vec::new();
        if let Some(remedy) = exclusion_filter(cells, &[code])
            && rows_with(cells, &[code], rows).count() == 1
        {
            remedies.push(remedy);
        }
        let sentences = [finding, consequence(calculation), advise_leaving_out(1)];
        Some(warning_from_sentences(cells, &sentences, remedies))
    }

    /// Returns a row that is the sum of its file, and is selected with another row of that file.
    fn selected_sum_row(&self, amounts: Cells<'_>, rows: &Bits) -> Option<u32> {
        let facts = &amounts.field()?.facts;
        let files = self.file_ranges();
        let is_counted_twice = |row: &u32| {
            let file = files.get(files.partition_point(|file| file.end <= *row));
            rows.contains(*row) && file.is_some_and(|file| rows.count_in(file) > 1)
        };
        facts.sum_row.iter().chain(&facts.part_sum_rows).copied().find(is_counted_twice)
    }
}

/// Returns whether the largest total is that of all rows. `ratio` is their sum divided by it.
fn is_grand_total(totals: &ColumnTotals<'_>, code: u32, ratio: f64) -> bool {
    let is_only_total = totals.codes.len() == 1;
    let is_named_grand =
        totals.evidence == Evidence::Stated || is_bare_label(&totals.cells.text(code));

    if ratio <= 1.0 + TOLERANCE {
        let equals_ordinary_rows = ratio >= 1.0 - TOLERANCE;
        is_named_grand || is_only_total || equals_ordinary_rows
    } else {
        // The other rows may exceed it because they include subtotals without labels.
        is_named_grand && is_only_total && HIDDEN_LEVELS.contains(&ratio)
    }
}

/// Returns whether the publisher states that a row's value in a column is not a total.
fn denies_total_in_row(cells: Cells<'_>, row: u32) -> bool {
    let is_denied = |code: &u32| cells.column.denies_total(&cells.text(*code));
    !cells.column.meaning().not_totals.is_empty() && cells.codes_at(&[row]).iter().any(is_denied)
}

fn blank_totals_warning(cells: Cells<'_>, calculation: Calculation) -> Warning {
    let name = excerpt(cells.column.key());
    let finding = sentence!(
        "Raderna som saknar värde i kolumnen ”{name}” ser ut som summor av de andra.",
        "The rows without a value in the column “{name}” look like totals of the others."
    );
    let remedy = remedy(cells, "isnotnull", "true".to_owned());
    warning_from_sentences(
        cells,
        &[finding, consequence(calculation), advise_leaving_out(2)],
        vec![remedy],
    )
}

fn remedy(cells: Cells<'_>, operator: &str, value: String) -> Remedy {
    Remedy { parameter: format!("{}__{operator}", cells.column.key()), value }
}

fn warning_from_sentences(
    cells: Cells<'_>,
    sentences: &[Sentence],
    remedies: Vec<Remedy>,
) -> Warning {
    let (swedish, english): (Vec<&str>, Vec<&str>) =
        sentences.iter().map(|part| (&*part.swedish, &*part.english)).unzip();
    let message = say(swedish.join(" "), english.join(" "));
    let warning = Warning::from_code(WarningCode::IncludesTotals, message);
    Warning { remedies, ..warning.about(cells.column.key()) }
}

fn describe_totals(totals: &ColumnTotals<'_>) -> Sentence {
    let ColumnTotals { cells, codes, .. } = totals;
    let name = excerpt(cells.column.key());
    let first_values = codes.iter().take(NAMED_MAX).map(|code| excerpt(&cells.text(*code)));
    let Sentence { swedish, english } = quoted_list(first_values, codes.len());

    let stated = cells.stated_totals().iter().filter(|code| codes.contains(code)).count();
    let are_all_stated = stated == codes.len();
    let is_plural = codes.len() > 1;
    let (swedish_claim, english_claim) = match (are_all_stated, is_plural) {
        (true, false) => ("är en totalsumma", "is a total"),
        (true, true) => ("är totalsummor", "are totals"),
        (false, false) => ("ser ut som en totalsumma", "looks like a total"),
        (false, true) => ("ser ut som totalsummor", "look like totals"),
    };
    sentence!(
        "Raderna omfattar {swedish} i kolumnen ”{name}”, som {swedish_claim}.",
        "The rows include {english} in the column “{name}”, which {english_claim}."
    )
}

fn consequence(calculation: Calculation) -> Sentence {
    match calculation {
        Calculation::Sum | Calculation::Average => say(
            "Läggs en summa ihop med sina delar räknas värden två gånger.",
            "Adding a total to its parts counts values twice.",
        ),
        Calculation::Maximum => {
            say("Det största värdet kan vara en summa.", "The maximum may be a total.")
        }
    }
}

fn advise_leaving_out(count: usize) -> Sentence {
    let (swedish, english) = if count == 1 { ("den", "it") } else { ("dem alla", "all of them") };
    sentence!(
        "Uteslut {swedish} för att räkna på de övriga raderna.",
        "To calculate with the other rows, leave {english} out."
    )
}

fn advise_selecting_only(cells: Cells<'_>, code: u32) -> Sentence {
    let total = excerpt(&cells.text(code));
    sentence!("Välj bara ”{total}” för att få helheten.", "For the whole, select only “{total}”.")
}

fn only_filter(cells: Cells<'_>, code: u32) -> Remedy {
    remedy(cells, "exact", cells.text(code).into_owned())
}

/// Returns the filter that leaves out some values, unless they are too many.
fn exclusion_filter(cells: Cells<'_>, codes: &[u32]) -> Option<Remedy> {
    let values: Vec<_> =
        codes.iter().take(FILTER_BYTES_MAX).map(|code| cells.text(*code)).collect();
    let has_commas = values.iter().any(|value| value.contains(','));
    let separator = if has_commas { BETWEEN } else { ',' };
    let list = values.join(&separator.to_string());
    let operator = if codes.len() == 1 { "differs" } else { "notin" };
    (list.len() < FILTER_BYTES_MAX).then(|| remedy(cells, operator, list))
}
