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
pub(crate) fn naming<S: AsRef<str>>(
    code: WarningCode,
    names: impl IntoIterator<Item = S>,
    (swedish, english): (&str, &str),
) -> Option<Warning> {
    let names = listed(names)?;
    let message =
        sentence(swedish.replace("{}", &names.swedish), english.replace("{}", &names.english));
    Some(Warning::from_code(code, message))
}

/// Lists the first of some names and counts the rest, if there are any.
pub(crate) fn listed<S: AsRef<str>>(names: impl IntoIterator<Item = S>) -> Option<Sentence> {
    let short = |name: S| name.as_ref().chars().take(NAME_CHARS_MAX).collect::<String>();
    let names: BTreeSet<String> = names.into_iter().map(short).collect();
    let first = names.iter().take(NAMED_MAX).map(String::as_str).collect::<Vec<_>>().join(", ");
    match names.len().saturating_sub(NAMED_MAX) {
        _ if names.is_empty() => None,
        0 => Some(sentence(&first, &first)),
        more => {
            Some(sentence(format!("{first} och {more} till"), format!("{first} and {more} more")))
        }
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
fn written(plain: &str, [thousands, decimal]: [char; 2]) -> String {
    let (whole, fraction) = plain.split_once('.').unwrap_or((plain, "00"));
    let mut text = String::new();
    for (index, digit) in whole.chars().enumerate() {
        if (whole.len() - index).is_multiple_of(3)
            && text.ends_with(|last: char| last.is_ascii_digit())
        {
            text.push(thousands);
        }
        text.push(digit);
    }
    if fraction == "00" { text } else { format!("{text}{decimal}{fraction}") }
}

/// Adds the number of rows in doubt to a warning, and their sum if the query has one.
pub(crate) fn counted(
    mut warning: Warning,
    doubted: &[Doubted<'_>],
    table: &TableFile,
    tally: &Tally,
) -> Warning {
    let total: Portion = doubted.iter().map(|(_, portion)| *portion).sum();
    let unit = tally.summed.as_ref().and_then(|key| table.field(key)?.column().unit());
    let unit = unit.map_or_default(|unit| format!(" {unit:.NAME_CHARS_MAX$}"));
    let write = |[start, singular, plural, with]: [&str; 4], marks| {
        let rows = written(&total.rows.to_string(), marks);
        let noun = if total.rows == 1 { singular } else { plural };
        let sum = known_sum(total)
            .map(|sum| format!(", {with} {}{unit}", written(&format!("{sum:.2}"), marks)));
        format!("{start} {rows} {noun}{}.", sum.unwrap_or_default())
    };
    let size = sentence(
        write(["Det gäller", "rad", "rader", "med summan"], ['\u{a0}', ',']),
        write(["This concerns", "row", "rows", "with a sum of"], [',', '.']),
    );
    append(&mut warning.message, &size);
    warning
}
