//! Date patterns: `strptime` patterns for Table Schema, and Unicode patterns for CSVW.

use std::sync::LazyLock;

use regex::Regex;

use crate::text::date;

/// The longest pattern that is read. A timestamp with a zone takes 30 characters.
const PATTERN_BYTES_MAX: usize = 64;

/// The dates and times that `strptime` accepts too: it has no year 0, hour 24 or leap second.
static DATE_TIME: LazyLock<Regex> = LazyLock::new(|| {
    let date =
        r"([0-9]{8}|[0-9]{4}[-/.][0-9]{1,2}[-/.][0-9]{1,2}|[0-9]{1,2}[-/.][0-9]{1,2}[-/.][0-9]{4})";
    let time = r"([T ])(?:[01]?[0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9](\.[0-9]{1,6})?)?";
    let zone = r"(Z|[-+](?:[01][0-9]|2[0-3]):?[0-5][0-9])?";
    Regex::new(&format!("^{date}(?:{time}{zone})?$")).expect("the expression is a valid constant")
});

/// Returns the `strptime` pattern of a valid date, if it is a day or a moment written in digits.
pub(super) fn pattern_of(value: &str, month_first: bool) -> Option<String> {
    let groups = DATE_TIME.captures(value)?;
    let [date, time_separator, seconds, fraction, zone] =
        [1, 2, 3, 4, 5].map(|group| groups.get(group));
    let date = date?.as_str();
    if date.split(['-', '/', '.']).any(|part| part == "0000") {
        return None;
    }

    let mut marks = date.match_indices(['-', '/', '.']);
    let mut pattern = match (marks.next(), marks.next()) {
        (Some((4, first)), Some((_, second))) => format!("%Y{first}%m{second}%d"),
        (Some((_, first)), Some((_, second))) if month_first => format!("%m{first}%d{second}%Y"),
        (Some((_, first)), Some((_, second))) => format!("%d{first}%m{second}%Y"),
        _ => "%Y%m%d".to_owned(),
    };

    if let Some(separator) = time_separator {
        pattern.extend([separator.as_str(), "%H:%M"]);
        pattern.extend(seconds.map(|_| ":%S"));
        pattern.extend(fraction.map(|_| ".%f"));
        pattern.extend(zone.map(|_| "%z"));
    }
    Some(pattern)
}

/// Returns whether a valid date is a month such as `2024-03`.
pub(super) fn is_year_month(value: &str) -> bool {
    matches!(value.as_bytes(), [_, _, _, _, b'-', b'0'..=b'1', b'0'..=b'9'])
}

/// Returns whether a `strptime` pattern has the month before the day. `None` if it begins with the
/// year or names the month, so that the order is never in doubt.
pub(super) fn month_first(pattern: &str) -> Option<bool> {
    let (month, day) = pattern.find("%m").zip(pattern.find("%d"))?;
    let has_year_first = pattern.find("%Y").is_some_and(|year| year < month.min(day));
    (!has_year_first).then_some(month < day)
}

/// Returns whether the dates of a `strptime` pattern are read correctly, by trying one.
pub(super) fn is_supported(pattern: &str) -> bool {
    const SAMPLE: [(&str, &str); 14] = [
        ("%Y", "2024"),
        ("%y", "24"),
        ("%m", "11"),
        ("%b", "Nov"),
        ("%B", "November"),
        ("%d", "23"),
        ("%H", "14"),
        ("%I", "02"),
        ("%p", "PM"),
        ("%M", "35"),
        ("%S", "46"),
        ("%f", "000"),
        ("%z", "+00:00"),
        ("%Z", "UTC"),
    ];

    if pattern.len() > PATTERN_BYTES_MAX {
        return false;
    }

    let sample =
        SAMPLE.iter().fold(pattern.to_owned(), |text, (code, value)| text.replace(code, value));
    let expected = date::days(2024, 11, if pattern.contains("%d") { 23 } else { 1 });
    let seconds = date::value(&sample, month_first(pattern).unwrap_or(false));
    // A day has 86,400 seconds. Only the day is compared, not the time.
    seconds.map(|seconds| seconds.div_euclid(86_400)) == expected
}

/// Converts a pattern such as `dd/MM/yyyy` to a `strptime` pattern.
pub(super) fn from_unicode(pattern: &str) -> String {
    let characters: Vec<char> = pattern.chars().take(PATTERN_BYTES_MAX + 1).collect();
    let mut converted = String::new();
    for run in characters.chunk_by(|one, next| one == next) {
        match (run.first(), run.len()) {
            (Some('y' | 'u'), 2) => converted.push_str("%y"),
            (Some('y' | 'u'), _) => converted.push_str("%Y"),
            (Some('M'), 1 | 2) => converted.push_str("%m"),
            (Some('M'), 3) => converted.push_str("%b"),
            (Some('M'), _) => converted.push_str("%B"),
            (Some('d'), _) => converted.push_str("%d"),
            (Some('H'), _) => converted.push_str("%H"),
            (Some('m'), _) => converted.push_str("%M"),
            (Some('s'), _) => converted.push_str("%S"),
            (Some('S'), _) => converted.push_str("%f"),
            (Some('X' | 'x'), _) => converted.push_str("%z"),
            (Some('\''), _) => {}
            _ => converted.extend(run),
        }
    }
    converted
}
