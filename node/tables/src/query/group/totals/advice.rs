//! Writes the warnings about totals, with the filters that lead to the right figure.
//!
//! Invariant: where a sum has a grand total, leaving it out is advised only if the other rows add up
//! to it.

use super::labelled::is_bare_label;
use super::{Calculation, Detector, Evidence, Found, TOLERANCE, rows_with, values_in};
use crate::query::BETWEEN;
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
    whole: Option<u32>,
    /// The sum of the other rows, divided by that total or else by the sum of all totals.
    ratio: f64,
}

impl Relation {
    /// Returns the grand total, if the other rows add up to far more than it.
    fn whole_above_hidden_levels(&self) -> Option<u32> {
        if HIDDEN_LEVELS.contains(&self.ratio) { self.whole } else { None }
    }
}

impl<'s> Detector<'s> {
    fn relation(&self, totals: &Found<'s>, rows: &Bits) -> Relation {
        let mut ordinary = rows.clone();
        ordinary.subtract(&totals.rows);
        let ordinary_size = self.size(&ordinary);
        let without_whole =
            || Relation { whole: None, ratio: ordinary_size / self.size(&totals.rows) };
        let groups = self.measure.group(&totals.rows, &[Key::new(totals.cells)], false);
        let sizes = groups.iter().flatten().map(|group| (group.classes[0], group.sum.abs()));
        let Some((code, greatest)) = sizes.max_by(|one, other| one.1.total_cmp(&other.1)) else {
            return without_whole();
        };

        if self.covers_only_some_files(&totals.rows, &ordinary) {
            return without_whole();
        }

        // A county is not the whole of rows that include other counties.
        if let Some(own_parts) = totals.parts.get(&code)
            && !is_bare_label(&totals.cells.text(code))
        {
            let mut outside = ordinary.clone();
            let own_parts: Vec<u32> = own_parts.iter().copied().collect();
            outside.subtract(&rows_with(totals.cells, &own_parts, rows));
            if self.size(&outside) > 0.0 {
                return without_whole();
            }
        }

        let ratio = ordinary_size / greatest;
        // One label on both the subtotals and their total selects each amount several times.
        if [2.0, 3.0].iter().any(|levels| (ratio * levels - 1.0_f64).abs() < TOLERANCE) {
            return Relation { whole: None, ratio: 1.0 };
        }

        let is_alone = totals.codes.len() == 1;
        let is_grand =
            totals.evidence == Evidence::Stated || is_bare_label(&totals.cells.text(code));
        let covers_parts =
            ratio <= 1.0 + TOLERANCE && (is_grand || is_alone || ratio >= 1.0 - TOLERANCE);
        if covers_parts || (is_grand && is_alone && HIDDEN_LEVELS.contains(&ratio)) {
            Relation { whole: Some(code), ratio }
        } else {
            without_whole()
        }
    }

    /// Returns whether some files have their own totals and others have none, so that the totals
    /// are not the whole.
    fn covers_only_some_files(&self, totals: &Bits, ordinary: &Bits) -> bool {
        let mut files = self.files();
        files.retain(|file| ordinary.count_in(file) > 0);
        let with_totals = files.iter().filter(|file| totals.count_in(file) > 0).count();
        (1..files.len()).contains(&with_totals)
    }

    /// Relates the totals of a column in the whole table, if some rows have most of its values.
    fn relation_in_table(&self, cells: Cells<'s>, rows: &Bits) -> Option<Relation> {
        let has_label = !cells.stated_totals().is_empty() || !cells.named_like_totals().is_empty();
        if !has_label || !self.is_compared(cells) {
            return None;
        }

        let has_most_values = values_in(cells, rows).count() * 2 > cells.len() as usize;
        if !has_most_values {
            return None;
        }

        let all = Bits::all(self.scan.rows);
        let totals = self.among(cells, &all)?;
        Some(self.relation(&totals, &all))
    }

    /// Describes the totals that were found among some rows.
    pub(super) fn about(
        &self,
        totals: &Found<'s>,
        rows: &Bits,
        calculation: Calculation,
    ) -> Warning {
        let Found { cells, codes, .. } = totals;
        if totals.evidence == Evidence::Blanks {
            return about_blanks(*cells, calculation);
        }

        let mut sentences = vec![description(totals), consequence(calculation)];
        if calculation != Calculation::Sum {
            sentences.push(leave_out(codes.len()));
            return warning(*cells, &sentences, Vec::from_iter(without(*cells, codes)));
        }

        let relation = self.relation(totals, rows);
        let whole = relation.whole.or_else(|| self.relation_in_table(*cells, rows)?.whole);
        sentences.extend(whole.map(|code| select_only(*cells, code)));
        let mut remedies = Vec::from_iter(whole.map(|code| only(*cells, code)));
        if relation.whole_above_hidden_levels().is_some() {
            sentences.push(say(
                "De övriga raderna blir tillsammans mer än så, och verkar ha fler summor.",
                "The other rows add up to more than that, so they seem to have further totals.",
            ));
        } else if whole.is_some() && relation.ratio < 1.0 - TOLERANCE {
            sentences.push(say(
                "De övriga raderna blir tillsammans mindre än så, och är alltså bara en del.",
                "The other rows add up to less than that, so they are only a part of it.",
            ));
        } else {
            sentences.push(leave_out(codes.len()));
            remedies.extend(without(*cells, codes));
        }
        warning(*cells, &sentences, remedies)
    }

    /// Warns if the rows lack a column's grand total, but have most of the other values, and those add
    /// up to far more than it.
    pub(super) fn about_hidden_level(&self, cells: Cells<'s>, rows: &Bits) -> Option<Warning> {
        let code = self.relation_in_table(cells, rows)?.whole_above_hidden_levels()?;
        let name = excerpt(cells.column.key());
        let total = excerpt(&cells.text(code));
        let finding = sentence!(
            "Värdena i kolumnen ”{name}” blir tillsammans mer än ”{total}”, så några verkar vara summor av andra.",
            "The values in the column “{name}” add up to more than “{total}”, so some seem to be totals of others."
        );
        let sentences = [finding, consequence(Calculation::Sum), select_only(cells, code)];
        Some(warning(cells, &sentences, vec![only(cells, code)]))
    }

    /// Warns of a row whose number is the sum of all others, whatever its label is, if one of those
    /// is selected too.
    pub(super) fn about_sum_row(&self, rows: &Bits, calculation: Calculation) -> Option<Warning> {
        let cells = self.measure.cells?;
        let facts = &cells.field()?.facts;
        let files = self.files();
        let is_counted_twice = |row: &&u32| {
            let file = files.get(files.partition_point(|file| file.end <= **row));
            rows.contains(**row) && file.is_some_and(|file| rows.count_in(file) > 1)
        };
        let row = facts.sum_row.iter().chain(&facts.part_sum_rows).find(is_counted_twice)?;

        let is_denied = |label: Cells<'_>| {
            !label.column.meaning().not_totals.is_empty()
                && label
                    .codes_at(&[*row])
                    .iter()
                    .any(|code| label.column.denies_total(&label.text(*code)))
        };
        if self.scan.columns().any(is_denied) {
            return None;
        }

        let code = *cells.codes_at(&[*row]).first()?;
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
        if let Some(remedy) = without(cells, &[code])
            && rows_with(cells, &[code], rows).count() == 1
        {
            remedies.push(remedy);
        }
        Some(warning(cells, &[finding, consequence(calculation), leave_out(1)], remedies))
    }
}

fn about_blanks(cells: Cells<'_>, calculation: Calculation) -> Warning {
    let name = excerpt(cells.column.key());
    let finding = sentence!(
        "Raderna som saknar värde i kolumnen ”{name}” ser ut som summor av de andra.",
        "The rows without a value in the column “{name}” look like totals of the others."
    );
    let remedy = remedy(cells, "isnotnull", "true".to_owned());
    warning(cells, &[finding, consequence(calculation), leave_out(2)], vec![remedy])
}

fn remedy(cells: Cells<'_>, operator: &str, value: String) -> Remedy {
    Remedy { parameter: format!("{}__{operator}", cells.column.key()), value }
}

fn warning(cells: Cells<'_>, sentences: &[Sentence], remedies: Vec<Remedy>) -> Warning {
    let (swedish, english): (Vec<&str>, Vec<&str>) =
        sentences.iter().map(|part| (&*part.swedish, &*part.english)).unzip();
    let message = say(swedish.join(" "), english.join(" "));
    let warning = Warning::from_code(WarningCode::IncludesTotals, message);
    Warning { remedies, ..warning.about(cells.column.key()) }
}

fn description(totals: &Found<'_>) -> Sentence {
    let name = excerpt(totals.cells.column.key());
    let named: Vec<String> = totals
        .codes
        .iter()
        .take(NAMED_MAX)
        .map(|code| excerpt(&totals.cells.text(*code)))
        .collect();

    let mut swedish = format!("”{}”", named.join("”, ”"));
    let mut english = format!("“{}”", named.join("”, “"));
    if let more @ 1.. = totals.codes.len() - named.len() {
        swedish = format!("{swedish} och {more} till");
        english = format!("{english} and {more} more");
    }

    let is_stated =
        totals.cells.stated_totals().iter().filter(|code| totals.codes.contains(code)).count()
            == totals.codes.len();
    let (swedish_claim, english_claim) = match (is_stated, named.len() > 1) {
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

fn leave_out(count: usize) -> Sentence {
    let (swedish, english) = if count == 1 { ("den", "it") } else { ("dem alla", "all of them") };
    sentence!(
        "Uteslut {swedish} för att räkna på de övriga raderna.",
        "To calculate with the other rows, leave {english} out."
    )
}

fn select_only(cells: Cells<'_>, code: u32) -> Sentence {
    let total = excerpt(&cells.text(code));
    sentence!("Välj bara ”{total}” för att få helheten.", "For the whole, select only “{total}”.")
}

fn only(cells: Cells<'_>, code: u32) -> Remedy {
    remedy(cells, "exact", cells.text(code).into_owned())
}

/// Returns the filter that leaves out some values, unless they are too many.
fn without(cells: Cells<'_>, codes: &[u32]) -> Option<Remedy> {
    let values: Vec<_> =
        codes.iter().take(FILTER_BYTES_MAX).map(|code| cells.text(*code)).collect();
    let has_commas = values.iter().any(|value| value.contains(','));
    let separator = if has_commas { BETWEEN } else { ',' };
    let list = values.join(&separator.to_string());
    let operator = if codes.len() == 1 { "differs" } else { "notin" };
    (list.len() < FILTER_BYTES_MAX).then(|| remedy(cells, operator, list))
}
