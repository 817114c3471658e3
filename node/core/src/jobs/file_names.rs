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
    let start = read_prefix(path, 256)?;
    let text: String =
        String::from_utf8_lossy(&start).split(['\u{feff}', ' ', '\t', '\r', '\n']).collect();

    let (format, extensions): (_, &[&str]) = match start.as_slice() {
        [b'P', b'K', 3, 4, ..] => ("a workbook or a zip archive", &["xlsx", "ods"]),
        [0xd0, 0xcf, 0x11, 0xe0, ..] => ("an xls workbook", &[]),
        [b'P', b'A', b'R', b'1', 0x15, ..] => ("Parquet", &["parquet"]),
        _ if ["{\"", "[{", "[["].iter().any(|json| text.starts_with(json)) => {
            ("JSON", &["json", "geojson"])
        }
        _ => ("text", &["csv", "tsv"]),
    };

    let is_promise =
        ["csv", "tsv", "json", "geojson", "xlsx", "ods", "parquet"].contains(&&*extension);
    let may_be_json = text.starts_with(['{', '[']) && extension.ends_with("json");
    let is_fitting = extensions.contains(&&*extension) || may_be_json;
    // A failed export is reported as that when it is reviewed.
    if !is_promise || is_fitting || ContentKind::from_file(path)?.is_failure() {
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
        let year_of = |digits: &str| {
            digits.get(..4)?.parse().ok().filter(|year| (1990..=year_max).contains(year))
        };
        let (at, year) =
            numbers.iter().enumerate().find_map(|(at, digits)| Some((at, year_of(digits)?)))?;

        let mut parts = vec![year];
        let (before, from_year) = numbers.split_at(at);
        let (first, later) = from_year.split_first()?;
        let month = name.split(|letter: char| !letter.is_alphabetic()).find_map(month_number);
        let is_day_first =
            first.len() == 4 && before.last().is_some_and(|digits| digits.len() <= 2);
        if month.is_some() || is_day_first {
            parts.extend(month);
            return Some(Self(parts));
        }

        for digits in [first.get(4..)?].into_iter().chain(later.iter().copied()) {
            if digits.len() > 1 && digits.len() % 2 == 1 {
                break;
            }
            let pairs = digits.as_bytes().chunks(2);
            parts.extend(pairs.map(|pair| {
                pair.iter().fold(0, |number, digit| number * 10 + u32::from(digit - b'0'))
            }));
        }
        let is_date = first.len() < 8 || parts.get(1).is_some_and(|month| (1..=12).contains(month));
        (is_date && first.len() % 2 == 0).then_some(Self(parts))
    }

    /// Returns whether it ends before `other` begins.
    pub(super) fn is_before(&self, other: &Self) -> bool {
        let mut pairs = self.0.iter().zip(&other.0);
        pairs.find(|(own, others)| own != others).is_some_and(|(own, others)| own < others)
    }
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
