//! Applies workbook number formats: dates, times, zero-padded codes and plain numbers.
//!
//! Invariant: a number is shown with at most the 15 significant digits that spreadsheets use, and
//! is never rounded further.

use core::fmt::Write as _;

use crate::date;

/// How numbers of a cell are shown, as far as it says what they are.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) enum Format {
    #[default]
    Plain,
    /// As a day, or a day and its time.
    Moment,
    /// As a time of day.
    Time,
    /// As hours, which may be more than a day has.
    Hours,
    /// As digits in places, such as `0000` or `000 00`.
    Places(String),
}

impl Format {
    /// Returns a format that every workbook knows by its number.
    pub(crate) fn built_in(number: usize) -> Self {
        match number {
            46 => Self::Hours,
            18..=21 | 45 | 47 => Self::Time,
            14..=17 | 22 | 27..=36 | 50..=58 => Self::Moment,
            _ => Self::Plain,
        }
    }

    /// Reads a format as written for positive numbers.
    pub(crate) fn parse(code: &str) -> Self {
        let (mut marks, mut shown) = (String::new(), String::new());
        let mut characters = code.chars();
        while let Some(character) = characters.next() {
            match character {
                ';' => break,
                '"' => shown.extend(characters.by_ref().take_while(|end| *end != '"')),
                '\\' => shown.extend(characters.next()),
                '_' | '*' => _ = characters.next(),
                '[' => {
                    let inside: String =
                        characters.by_ref().take_while(|end| *end != ']').collect();
                    // How long something took; all else is a colour, a currency or a language.
                    if ["h", "hh", "m", "mm", "s", "ss"].contains(&&*inside.to_ascii_lowercase()) {
                        return Self::Hours;
                    }
                }
                _ => {
                    marks.push(character.to_ascii_lowercase());
                    shown.push(character);
                }
            }
        }
        let zeros = shown.chars().filter(|mark| *mark == '0').count();
        // Other letters are of a name, such as General or Standard.
        let is_of_time = |mark: char| !mark.is_alphabetic() || "ymdhsapeg".contains(mark);
        if marks.contains(['y', 'd', 'm', 'h', 's']) && marks.chars().all(is_of_time) {
            let has_day = marks.contains(['y', 'd']) || !marks.contains(['h', 's']);
            if has_day { Self::Moment } else { Self::Time }
        } else if zeros > 1 && shown.chars().all(|mark| ['0', ' ', '-', '\u{a0}'].contains(&mark)) {
            Self::Places(shown)
        } else {
            Self::Plain
        }
    }

    /// Returns a number as it is shown. `from_1904` says from when days count.
    pub(crate) fn show(&self, number: &str, from_1904: bool) -> String {
        let value = number.parse::<f64>().ok().filter(|value| value.is_finite());
        match (self, value) {
            // Midnight, not the day before all days.
            (Self::Time, Some(value)) if (0.0..1.0).contains(&value) => {
                let seconds = seconds(value) % 86_400;
                format!("{:02}{}", seconds / 3_600, minutes(seconds))
            }
            (Self::Moment | Self::Time, Some(value)) => {
                moment(value, from_1904).unwrap_or_else(|| plain(value))
            }
            (Self::Hours, Some(value)) if (0.0..LAST_DAY).contains(&value) => {
                let seconds = seconds(value);
                format!("{:02}{}", seconds / 3_600, minutes(seconds))
            }
            (Self::Places(places), Some(value)) if value >= 0.0 && value.fract() == 0.0 => {
                in_places(&plain(value), places)
            }
            // What has 15 digits or less stands in the file as it is shown.
            (_, Some(value)) if number.len() > 15 || number.contains(['E', 'e']) => plain(value),
            _ => number.to_owned(),
        }
    }
}

/// Returns a number with the 15 digits that count.
pub(crate) fn plain(value: f64) -> String {
    let rounded = format!("{value:.14e}").parse::<f64>().unwrap_or(value);
    if rounded.abs() >= 1e21 { format!("{rounded:e}") } else { format!("{rounded}") }
}

/// Puts digits into places, from the last to the first.
fn in_places(digits: &str, places: &str) -> String {
    let mut left = digits.chars().rev();
    let mut shown: Vec<char> = Vec::new();
    for place in places.chars().rev() {
        shown.push(if place == '0' { left.next().unwrap_or('0') } else { place });
    }
    shown.extend(left);
    shown.into_iter().rev().collect()
}

/// 31 December 9999, the last day of workbooks.
const LAST_DAY: f64 = 2_958_466.0;

/// Returns how many seconds a part of a day has, or several days before the last.
fn seconds(days: f64) -> i64 {
    #[expect(clippy::cast_possible_truncation, reason = "it was compared with the last day")]
    let seconds = (days * 86_400.0).round() as i64;
    seconds
}

/// Returns the minutes of a time, and its seconds if it has any.
fn minutes(seconds: i64) -> String {
    let minutes = format!(":{:02}", seconds / 60 % 60);
    if seconds % 60 > 0 { format!("{minutes}:{:02}", seconds % 60) } else { minutes }
}

/// Returns a moment as ISO 8601 has it, with as much of the time as there is.
fn moment(value: f64, from_1904: bool) -> Option<String> {
    if !(0.0..LAST_DAY).contains(&value) {
        return None;
    }
    let seconds = seconds(value);
    let (day, time) = (seconds.div_euclid(86_400), seconds.rem_euclid(86_400));
    let mut text = String::new();
    if day > 0 || time == 0 {
        // Workbooks have a 29 February 1900, which never was.
        let since_1970 = if from_1904 { day - 24_107 } else { day - 25_569 + i64::from(day < 60) };
        let (year, month, day) = date::year_month_day(since_1970);
        write!(text, "{year:04}-{month:02}-{day:02}").ok()?;
    }
    if time > 0 {
        let separator = if text.is_empty() { "" } else { " " };
        write!(text, "{separator}{:02}{}", time / 3_600, minutes(time)).ok()?;
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_what_the_sheet_shows() {
        for (code, number, shown) in [
            ("0000", "164", "0164"),
            ("000\\ 00", "12345", "123 45"),
            ("yyyy\\-mm\\-dd", "45292", "2024-01-01"),
            ("[$-41D]d mmmm yyyy;@", "45292.5", "2024-01-01 12:00"),
            ("hh:mm", "0.75", "18:00"),
            ("hh:mm", "0", "00:00"),
            ("Standard", "45292", "45292"),
            ("[h]:mm:ss", "1.5", "36:00"),
            ("[mm]:ss", "0.0625", "01:30"),
            ("General", "0.30000000000000004", "0.3"),
            ("#,##0.00\\ \"kr\"", "1234.5", "1234.5"),
            ("0.00", "1E-3", "0.001"),
            ("General", "12", "12"),
            ("yyyy", "-1", "-1"),
        ] {
            assert_eq!(Format::parse(code).show(number, false), shown, "{code} {number}");
        }
        assert_eq!(Format::Moment.show("1", false), "1900-01-01");
        assert_eq!(Format::Moment.show("61", false), "1900-03-01");
        assert_eq!(Format::Moment.show("0", true), "1904-01-01");
    }
}
