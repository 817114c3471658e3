//! What the name of a job's file says: its format, and the period of an export.

use std::path::Path;

use dela_os::atomic_file::read_prefix;
use dela_os::clock::now;

use super::{JobError, Reason};
use crate::publish::review::content_kind::ContentKind;
use crate::query::similar_files::{MONTHS, stem};

/// Fails if a file is plainly not in the format that its name promises to readers.
pub(super) fn require_fitting_name(name: &str, path: &Path) -> Result<(), JobError> {
    let extension = name.rsplit('.').next().unwrap_or_default().to_lowercase();
    let first_bytes = read_prefix(path, 256)?;
    let compact_text: String =
        String::from_utf8_lossy(&first_bytes).split(['\u{feff}', ' ', '\t', '\r', '\n']).collect();

    let (format, extensions): (_, &[&str]) = match first_bytes.as_slice() {
        // Each binary format is recognised by its magic number.
        [b'P', b'K', 3, 4, ..] => ("a workbook or a zip archive", &["xlsx", "ods"]),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => ("an xls workbook", &[]),
        [b'P', b'A', b'R', b'1', 0x15, ..] => ("Parquet", &["parquet"]),
        _ if ["{\"", "[{", "[["].iter().any(|json| compact_text.starts_with(json)) => {
            ("JSON", &["json", "geojson"])
        }
        _ => ("text", &["csv", "tsv"]),
    };

    let promises_format =
        ["csv", "tsv", "json", "geojson", "xlsx", "ods", "parquet"].contains(&&*extension);
    let may_be_json = compact_text.starts_with(['{', '[']) && extension.ends_with("json");
    let is_fitting = extensions.contains(&&*extension) || may_be_json;
    // A failed export is reported as that when it is reviewed.
    if !promises_format || is_fitting || ContentKind::from_file(path)?.is_failure() {
        return Ok(());
    }
    Err(Reason::FileName
        .because(format!("the source delivers {format}, which cannot be published as \"{name}\"")))
}

/// The year in a file's name, and the parts that follow it: a month or a week, a day and a time.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct NamedPeriod(Vec<u32>);

impl NamedPeriod {
    /// Reads a name. A year after the next one is a slip, or another kind of number.
    pub(super) fn of(name: &str) -> Option<Self> {
        let year_max = now().to_string().get(..4)?.parse::<u32>().ok()? + 1;
        // A browser numbers the copies of a file in brackets.
        let name = stem(name).split(" (").next()?.to_lowercase();
        let numbers: Vec<&str> = name
            .split(|letter: char| !letter.is_ascii_digit())
            .filter(|digits| !digits.is_empty())
            .collect();

        let leading_year = |digits: &str| {
            digits.get(..4)?.parse().ok().filter(|year| (1990..=year_max).contains(year))
        };
        let year_position = numbers.iter().position(|digits| leading_year(digits).is_some())?;
        let (before_year, from_year) = numbers.split_at(year_position);
        let (year_digits, after_year) = from_year.split_first()?;
        let mut parts = vec![leading_year(year_digits)?];

        // In `mars 2025` and `14-03-2025`, the numbers after the year are no part of the date.
        let named_month = name.split(|letter: char| !letter.is_alphabetic()).find_map(month_number);
        let is_day_first =
            year_digits.len() == 4 && before_year.last().is_some_and(|digits| digits.len() <= 2);
        if named_month.is_some() || is_day_first {
            parts.extend(named_month);
            return Some(Self(parts));
        }

        let later_digits = [year_digits.get(4..)?].into_iter().chain(after_year.iter().copied());
        parts.extend(two_digit_parts(later_digits));

        // A long number that begins like a year is a date only if it goes on with a month.
        let has_valid_month = parts.get(1).is_some_and(|month| (1..=12).contains(month));
        let is_date = year_digits.len() % 2 == 0 && (year_digits.len() < 8 || has_valid_month);
        is_date.then_some(Self(parts))
    }

    /// Returns whether it ends before `other` begins.
    pub(super) fn is_before(&self, other: &Self) -> bool {
        let mut pairs = self.0.iter().zip(&other.0);
        pairs.find(|(own, others)| own != others).is_some_and(|(own, others)| own < others)
    }
}

/// Splits numbers such as `0314` into pairs of digits, until one cannot be split evenly. A single digit
/// is a part too.
fn two_digit_parts<'a>(numbers: impl Iterator<Item = &'a str>) -> impl Iterator<Item = u32> {
    let value_of =
        |pair: &[u8]| pair.iter().fold(0, |number, digit| number * 10 + u32::from(digit - b'0'));
    numbers
        .take_while(|digits| digits.len() == 1 || digits.len() % 2 == 0)
        .flat_map(|digits| digits.as_bytes().chunks(2))
        .map(value_of)
}

fn month_number(word: &str) -> Option<u32> {
    let start = MONTHS.split(' ').find(|month| *month == word)?.get(..3)?;
    let starts = "jan feb mar apr may/maj jun jul aug sep oct/okt nov dec".split(' ');
    (1..).zip(starts).find(|(_, known)| known.contains(start)).map(|(number, _)| number)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_before(one: &str, other: &str) -> bool {
        let periods = NamedPeriod::of(one).zip(NamedPeriod::of(other));
        periods.is_some_and(|(one, other)| one.is_before(&other))
    }

    #[test]
    fn exports_are_ordered_by_the_dates_in_their_names() {
        for (earlier, later) in [
            ("lista_20250301.csv", "lista_20250302.csv"),
            ("0180 lista 2025-9.csv", "0180 lista 2025-10.csv"),
            ("ut_2025-03-01T0600.csv", "ut_2025-03-01T1800.csv"),
            ("2024v52.csv", "2025v1.csv"),
            ("Mars 2025.xlsx", "April 2025.xlsx"),
            ("31-12-2024.csv", "01-01-2025.csv"),
        ] {
            assert!(is_before(earlier, later), "{earlier}");
            assert!(!is_before(later, earlier), "{earlier}");
        }
    }

    #[test]
    fn numbers_that_are_not_clearly_dates_give_no_order() {
        for (one, other) in [
            ("dag_31.csv", "dag_01.csv"),
            ("lista_2025 (2).csv", "lista_2025 (1).csv"),
            ("lista_20250301.csv", "lista_29250301.csv"),
            ("20032025.csv", "20042025.csv"),
            ("01-02-2025_1800.csv", "02-02-2025_0600.csv"),
        ] {
            assert!(!is_before(one, other), "{one}");
            assert!(!is_before(other, one), "{one}");
        }
    }

    #[test]
    fn a_name_must_not_promise_another_format() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let zip_signature = "PK\u{3}\u{4}";

        for (content, fitting_name, wrong_name) in [
            (zip_signature, "a.xlsx", "a.csv"),
            ("[\n {\"a\": 1}]", "a.json", "a.CSV"),
            ("[a],b\n1,2\n", "a.csv", "a.xlsx"),
            ("a,b\n1,2\n", "a.txt", "a.json"),
        ] {
            std::fs::write(&file, content).unwrap();
            assert!(require_fitting_name(fitting_name, file.path()).is_ok(), "{fitting_name}");
            assert!(require_fitting_name(wrong_name, file.path()).is_err(), "{wrong_name}");
        }
    }
}
