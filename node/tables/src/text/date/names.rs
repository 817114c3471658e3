//! Parses dates that name their month or quarter in Swedish or English: `3 januari 2024`,
//! `Jan 3, 2024 14:30`, `juni 2024`, `Q2 2024`.
//!
//! Invariant: the year has four digits, so no century is guessed.

use super::{Span, days, number};
use crate::text::bytes::digit_bits;

const MONTHS: [&[&str]; 12] = [
    &["jan", "januari", "january"],
    &["feb", "febr", "februari", "february"],
    &["mar", "mars", "march"],
    &["apr", "april"],
    &["maj", "may"],
    &["jun", "juni", "june"],
    &["jul", "juli", "july"],
    &["aug", "augusti", "august"],
    &["sep", "sept", "september"],
    &["okt", "oct", "oktober", "october"],
    &["nov", "november"],
    &["dec", "december"],
];

const QUARTERS: [&str; 5] = ["q", "k", "kv", "kvartal", "quarter"];

/// Words that may precede a date and add nothing to it.
const LEADING: [&[&str]; 3] = [
    &["måndag", "tisdag", "onsdag", "torsdag", "fredag", "lördag", "söndag", "den"],
    &["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"],
    &["mon", "tue", "wed", "thu", "fri", "sat", "sun"],
];

/// The endings of ordinal numbers, as in `3:e` and `1st`.
const ORDINALS: [&str; 6] = [":a", ":e", "st", "nd", "rd", "th"];

const SEPARATORS: [char; 6] = [' ', '\u{a0}', ',', '.', '-', '/'];

#[derive(Debug, Clone, Copy)]
enum Part {
    Year(i64),
    Month(i64),
    Quarter,
    /// A day of the month, or the number of a quarter.
    Ordinal(i64),
}

/// Whether words such as `måndag` and `den` may precede a part.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Weekdays {
    Skipped,
    Refused,
}

/// Parses a date with the name of a month or quarter.
pub(super) fn span(text: &str) -> Option<Span> {
    use Part::{Month, Ordinal, Quarter, Year};

    // Most texts are rejected cheaply here, because such a date needs a four-digit year and a
    // letter.
    if !may_have_year(text) || !text.bytes().any(|byte| byte.is_ascii_alphabetic()) {
        return None;
    }

    let mut rest = text;
    let first = next_part(&mut rest, Weekdays::Skipped)?;
    let second = next_part(&mut rest, Weekdays::Refused)?;
    if rest.is_empty()
        && let (Month(month), Year(year)) | (Year(year), Month(month)) = (first, second)
    {
        return Span::of_months(year, month, 1);
    }

    let third = next_part(&mut rest, Weekdays::Refused)?;
    match (first, second, third) {
        (Ordinal(day), Month(month), Year(year))
        | (Month(month), Ordinal(day), Year(year))
        | (Year(year), Month(month), Ordinal(day)) => {
            let span = Span::of_days(days(year, month, day)?, 1);
            if rest.is_empty() {
                return Some(span);
            }
            let time = rest.strip_prefix("kl").or_else(|| rest.strip_prefix("at")).unwrap_or(rest);
            span.at(time.trim_start_matches(['.', ' ']))
        }
        (Quarter, Ordinal(quarter), Year(year)) | (Year(year), Quarter, Ordinal(quarter))
            if rest.is_empty() =>
        {
            Span::of_months(year, quarter * 3 - 2, 3)
        }
        _ => None,
    }
}

/// Returns `false` only if a text has no run of exactly four digits.
fn may_have_year(text: &str) -> bool {
    digit_bits(text.as_bytes()).is_none_or(|digits| {
        let runs_of_four = digits & digits >> 1 & digits >> 2 & digits >> 3;
        runs_of_four & !(digits >> 4) & !(digits << 1) != 0
    })
}

/// Returns the number of a month by its name.
pub(crate) fn month(word: &str) -> Option<i64> {
    let is_it = |name: &&str| word.eq_ignore_ascii_case(name);
    (1..).zip(MONTHS).find(|(_, names)| names.iter().any(is_it)).map(|(month, _)| month)
}

/// Takes the next word or number, and the separators after it. The first may follow a weekday.
fn next_part(rest: &mut &str, weekdays: Weekdays) -> Option<Part> {
    loop {
        let is_number = rest.starts_with(|first: char| first.is_ascii_digit());
        let ends_token =
            |next: char| if is_number { !next.is_ascii_digit() } else { !next.is_alphabetic() };
        let (token, after) = rest.split_at(rest.find(ends_token).unwrap_or(rest.len()));
        if is_number {
            let ordinal = ORDINALS.iter().find_map(|ending| after.strip_prefix(ending));
            *rest = ordinal.unwrap_or(after).trim_start_matches(SEPARATORS);
            let year = number(token, 4..=4).map(Part::Year);
            return year.or_else(|| number(token, 1..=2).map(Part::Ordinal));
        }

        *rest = after.trim_start_matches(SEPARATORS);
        let is_in = |words: &[&str]| words.iter().any(|word| token.eq_ignore_ascii_case(word));
        if let Some(month) = month(token) {
            return Some(Part::Month(month));
        }
        if is_in(&QUARTERS) {
            return Some(Part::Quarter);
        }
        if weekdays == Weekdays::Refused || !LEADING.into_iter().any(is_in) {
            return None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_run_of_exactly_four_digits_may_be_a_year() {
        for text in crate::text::bytes::random_texts(&["1", "20", "a", " ", "å"], 32, 5_000) {
            let has_year = text.split(|c: char| !c.is_ascii_digit()).any(|run| run.len() == 4);
            assert_eq!(may_have_year(&text), has_year, "{text}");
        }
    }
}
