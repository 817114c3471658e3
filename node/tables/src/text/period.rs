//! Recognises periods and their parts in headings and cells, and footnote marks after them.

use super::date;
use super::sentence::is_listed;

/// Returns a text without a footnote mark at its end: `500*`, `2023¹`, `12 1)`.
pub(crate) fn without_footnote(text: &str) -> &str {
    const MARKS: &str = "*†‡¹²³⁴⁵⁶⁷⁸⁹⁾";
    let text = text.trim_end();
    // A footnote such as ` 1)` or ` a)` is one character between a space and a bracket.
    let before_bracketed = text.strip_suffix(')').and_then(|rest| {
        rest.strip_suffix(|last: char| last.is_ascii_digit() || last.is_ascii_lowercase())?
            .strip_suffix(' ')
    });
    let bare = before_bracketed
        .unwrap_or_else(|| text.trim_end_matches(|character| MARKS.contains(character)));

    // In `10³`, the superscript is an exponent.
    let is_power = bare == "10" && before_bracketed.is_none() && !text.ends_with('*');
    if bare.is_empty() || is_power { text } else { bare.trim_end() }
}

/// Returns the year with which a text such as `2023/24` begins.
pub(crate) fn leading_year(text: &str) -> Option<i64> {
    text.trim_start().get(..4)?.parse().ok().filter(|year| (1700..=2200).contains(year))
}

/// Returns whether a text is a school year or another span of years: `2023/24`, `2020–2024`.
pub(crate) fn is_year_span(text: &str) -> bool {
    let Some((first, last)) = text.trim().split_once(['/', '-', '–']) else { return false };
    let Some(year) = year(first) else { return false };
    match (last.len(), last.parse::<i64>()) {
        (2, Ok(last)) => last == (year + 1) % 100,
        (4, Ok(last)) => (year + 1..year + 50).contains(&last),
        _ => false,
    }
}

pub(crate) fn year(text: &str) -> Option<i64> {
    let year = leading_year(text)?;
    (without_footnote(text.trim()).len() == 4).then_some(year)
}

/// Reads a number from 1 to `max` that may follow one of some words, as in `v. 12` and `Kvartal 3`.
pub(crate) fn ordinal(text: &str, words: &str, max: i64) -> Option<i64> {
    let text = without_footnote(text.trim());
    let (word, digits) = text.split_at(text.find(|character: char| character.is_ascii_digit())?);
    let word = word.trim_end_matches([' ', '.']).to_lowercase();
    digits
        .parse()
        .ok()
        .filter(|number| (1..=max).contains(number) && (word.is_empty() || is_listed(&word, words)))
}

pub(crate) fn month(text: &str) -> Option<i64> {
    date::month(without_footnote(text.trim()).trim_end_matches('.'))
        .or_else(|| ordinal(text, "m", 12))
}

pub(crate) fn quarter(text: &str) -> Option<i64> {
    ordinal(text, "k q kv kvartal quarter", 4)
}

pub(crate) fn week(text: &str) -> Option<i64> {
    ordinal(text, "v w vecka week", 53)
}

/// Returns whether a text is a time of day, such as `06:30`.
pub(crate) fn is_time_of_day(text: &str) -> bool {
    text.len() <= 8
        && text.contains(':')
        && date::span(&format!("2000-01-01 {text}"), false).is_some()
}

/// The kind of period in a heading. One axis has periods of one kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Form {
    Year,
    Years,
    Quarter,
    Month,
    Days,
    /// A month or a quarter without its year.
    Season,
}

/// A column name with a period at one end, such as `Folkmängd 2023`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Dated<'a> {
    pub(crate) period: &'a str,
    pub(crate) form: Form,
    /// The rest of the name, which may be empty.
    pub(crate) subject: &'a str,
}

impl<'a> Dated<'a> {
    pub(crate) fn parse(name: &'a str) -> Option<Self> {
        const GAPS: [char; 3] = [' ', '_', ','];
        let name = without_footnote(name.trim());
        let cuts = || name.match_indices(GAPS).map(|(position, _)| name.split_at(position));

        // The period may be the last or the first words of the name, up to four, or all of it. Each
        // candidate is a subject and a period, and the longest period wins.
        let period_last = cuts().rev().take(4);
        let period_first = cuts().take(4).map(|(period, subject)| (subject, period));
        let splits =
            period_last.chain(period_first).chain([("", name)]).filter_map(|(subject, period)| {
                let subject = subject.trim_matches(GAPS);
                let period = without_footnote(period.trim_matches(GAPS));
                let subject =
                    if is_listed(&subject.to_lowercase(), "år year") { "" } else { subject };
                Some(Self { period, form: form(period)?, subject })
            });
        splits.max_by_key(|split| split.period.len())
    }
}

fn form(text: &str) -> Option<Form> {
    let days = date::span(text, false)
        .or_else(|| date::span(text, true))
        .map(|span| span.length / date::DAY);
    Some(match days {
        Some(32..) => Form::Quarter,
        Some(28..) => Form::Month,
        Some(_) => Form::Days,
        None if year(text).is_some() => Form::Year,
        None if is_year_span(text) => Form::Years,
        None if text.starts_with(char::is_alphabetic) => {
            date::month(text.trim_end_matches('.')).or(quarter(text)).map(|_| Form::Season)?
        }
        None => return None,
    })
}
