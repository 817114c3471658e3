//! Writes warnings that name some publishers, and say how much is in doubt.

use std::collections::BTreeSet;

use dela_tables::basis::{Portion, Tally};
use dela_tables::{Sentence, TableFile, Warning, WarningCode};

/// How many publishers, files or licences a warning names.
const NAMED_MAX: usize = 5;

/// The longest name in a warning. Any member can choose its names.
const NAME_CHARS_MAX: usize = 100;

pub(crate) fn sentence(swedish: impl Into<String>, english: impl Into<String>) -> Sentence {
    Sentence { swedish: swedish.into(), english: english.into() }
}

/// Returns a warning about some names, if there are any. `{}` in the texts stands for them.
pub(crate) fn warning_naming<S: AsRef<str>>(
    code: WarningCode,
    names: impl IntoIterator<Item = S>,
    (swedish, english): (&str, &str),
) -> Option<Warning> {
    let names = list_names(names)?;
    let message =
        sentence(swedish.replace("{}", &names.swedish), english.replace("{}", &names.english));
    Some(Warning::from_code(code, message))
}

/// Lists the first of some names and counts the rest, if there are any.
pub(crate) fn list_names<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> Option<Sentence> {
    let shorten = |name: S| name.as_ref().chars().take(NAME_CHARS_MAX).collect::<String>();
    let names: BTreeSet<String> = names.into_iter().map(shorten).collect();
    let first_names =
        names.iter().take(NAMED_MAX).map(String::as_str).collect::<Vec<_>>().join(", ");
    if names.is_empty() {
        return None;
    }
    match names.len().saturating_sub(NAMED_MAX) {
        0 => Some(sentence(&first_names, &first_names)),
        more => Some(sentence(
            format!("{first_names} och {more} till"),
            format!("{first_names} and {more} more"),
        )),
    }
}

/// A publisher, and its rows that are in doubt.
pub(crate) type Doubted<'a> = (&'a str, Portion);

pub(crate) fn append(message: &mut Sentence, more: &Sentence) {
    message.swedish = format!("{} {}", message.swedish, more.swedish);
    message.english = format!("{} {}", message.english, more.english);
}

/// Returns the sum of some rows with two decimals, unless it is zero or unknown.
pub(super) fn known_sum(portion: Portion) -> Option<f64> {
    Some((portion.sum * 100.0).round() / 100.0).filter(|sum| sum.is_normal())
}

/// Writes a plain number with these marks for thousands and decimals.
fn with_digit_groups(plain: &str, [thousands, decimal]: [char; 2]) -> String {
    let (integer_part, fraction) = plain.split_once('.').unwrap_or((plain, "00"));
    let mut text = String::new();
    for (index, digit) in integer_part.chars().enumerate() {
        let starts_group = (integer_part.len() - index).is_multiple_of(3);
        let follows_digit = text.ends_with(|last: char| last.is_ascii_digit());
        if starts_group && follows_digit {
            text.push(thousands);
        }
        text.push(digit);
    }
    if fraction == "00" { text } else { format!("{text}{decimal}{fraction}") }
}

/// Adds the number of rows in doubt to a warning, and their sum if the query has one.
pub(crate) fn with_row_count(
    mut warning: Warning,
    doubted: &[Doubted<'_>],
    table: &TableFile,
    tally: &Tally,
) -> Warning {
    let total: Portion = doubted.iter().map(|(_, portion)| *portion).sum();
    let unit = tally.summed.as_ref().and_then(|key| table.field(key)?.column().unit());
    let unit = unit.map_or_default(|unit| format!(" {unit:.NAME_CHARS_MAX$}"));
    let size = sentence(SWEDISH_COUNT.describe(total, &unit), ENGLISH_COUNT.describe(total, &unit));
    append(&mut warning.message, &size);
    warning
}

/// The words and the notation of a sentence that counts rows, in one language.
struct CountWording {
    start: &'static str,
    singular: &'static str,
    plural: &'static str,
    before_sum: &'static str,
    /// The marks for thousands and for decimals.
    marks: [char; 2],
}

const SWEDISH_COUNT: CountWording = CountWording {
    start: "Det gäller",
    singular: "rad",
    plural: "rader",
    before_sum: "med summan",
    marks: ['\u{a0}', ','],
};

const ENGLISH_COUNT: CountWording = CountWording {
    start: "This concerns",
    singular: "row",
    plural: "rows",
    before_sum: "with a sum of",
    marks: [',', '.'],
};

impl CountWording {
    fn describe(&self, portion: Portion, unit: &str) -> String {
        let Self { start, singular, plural, before_sum, marks } = *self;
        let rows = with_digit_groups(&portion.rows.to_string(), marks);
        let noun = if portion.rows == 1 { singular } else { plural };
        let sum = known_sum(portion).map(|sum| with_digit_groups(&format!("{sum:.2}"), marks));
        let sum_clause = sum.map_or_default(|sum| format!(", {before_sum} {sum}{unit}"));
        format!("{start} {rows} {noun}{sum_clause}.")
    }
}
