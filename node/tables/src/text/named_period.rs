//! Finds the period in the name of a file, such as `fakturor_mars_2025.csv`.

use super::date;
use super::days::DayRange;
use super::period::year;

/// Returns the day, month, quarter, year or school year that a file's name has.
pub fn period_in_name(name: &str) -> Option<DayRange> {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem).to_lowercase();
    let words = split_words(&stem);

    let is_plausible = |days: &DayRange| (1900..2100).contains(&days.last_year());
    let found = (0..words.len()).filter_map(|index| period_at(&words, index)).filter(is_plausible);
    // A correction may have its own date after the period, as in `2025-03 rättad 2025-04-10`.
    found.min_by_key(|days| days.length() > 92)
}

/// Splits a name into runs of letters and runs of digits.
fn split_words(name: &str) -> Vec<String> {
    let letters: Vec<char> = name.chars().collect();
    let is_same_run = |one: &char, next: &char| {
        one.is_ascii_digit() && next.is_ascii_digit() || one.is_alphabetic() && next.is_alphabetic()
    };
    let runs = letters
        .chunk_by(is_same_run)
        .filter(|run| run.iter().all(|letter| letter.is_alphanumeric()));
    runs.map(|run| run.iter().collect()).collect()
}

/// Reads the period around the word at `index`, if that begins with a year.
fn period_at(words: &[String], index: usize) -> Option<DayRange> {
    let word = |offset: isize| {
        index.checked_add_signed(offset).and_then(|at| words.get(at)).map_or("", String::as_str)
    };
    let digits = word(0);
    if !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let year = year(digits.get(..4)?)?;
    // The word is `YYYYMM`, `YYYYMMDD`, or a year whose period the neighbouring words state.
    match digits.len() {
        6 => return month_of(year, number_up_to(&digits[4..], 12)?),
        8 => return day_of(year, &digits[4..6], &digits[6..]),
        4 => {}
        _ => return None,
    }

    let month = || {
        let two_digits = |text: &str| if text.len() == 2 { number_up_to(text, 12) } else { None };
        let after = two_digits(word(1)).or_else(|| date::month(word(1)));
        let after_letter_m = || if word(1) == "m" { number_up_to(word(2), 12) } else { None };
        let before = || date::month(word(-1)).or_else(|| two_digits(word(-1)));
        month_of(year, after.or_else(after_letter_m).or_else(before)?)
    };

    day_of(year, word(1), word(2))
        .or_else(|| quarter_of(year, word(1), word(2)))
        .or_else(|| quarter_of(year, word(-2), word(-1)))
        .or_else(month)
        .or_else(|| Some(whole_year(year, word(1))))
}

fn quarter_of(year: i64, label: &str, digit: &str) -> Option<DayRange> {
    if !["q", "k", "kv", "kvartal", "quarter"].contains(&label) {
        return None;
    }
    let quarter = number_up_to(digit, 4)?;
    Some(DayRange::of_months(year * 12 + quarter * 3 - 3, 3))
}

/// Returns a calendar year. A pair of years, such as 2024/25, runs from July to June.
fn whole_year(year: i64, next_word: &str) -> DayRange {
    let is_pair =
        next_word == format!("{}", year + 1) || next_word == format!("{:02}", (year + 1) % 100);
    let first_month = if is_pair { 6 } else { 0 };
    DayRange::of_months(year * 12 + first_month, 12)
}

fn number_up_to(text: &str, max: i64) -> Option<i64> {
    text.parse().ok().filter(|number| (1..=max).contains(number))
}

fn month_of(year: i64, month: i64) -> Option<DayRange> {
    (1..=12).contains(&month).then(|| DayRange::of_months(year * 12 + month - 1, 1))
}

fn day_of(year: i64, month: &str, day: &str) -> Option<DayRange> {
    if month.len() != 2 || day.len() != 2 {
        return None;
    }
    let day = date::days(year, number_up_to(month, 12)?, number_up_to(day, 31)?)?;
    Some(DayRange::new(day, day))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_are_found_as_people_name_files() {
        for (name, expected) in [
            ("2025-03.csv", "2025-03"),
            ("fakturor_202503.xlsx", "2025-03"),
            ("Fakturor mars 2025.xlsx", "2025-03"),
            ("spend_March2025.csv", "2025-03"),
            ("03-2025.csv", "2025-03"),
            ("2025M03.csv", "2025-03"),
            ("2025-03 rättad 2025-04-10.csv", "2025-03"),
            ("budget 2024 utfall 2025-03.csv", "2025-03"),
            ("export_2025-03-14.csv", "2025-03-14"),
            ("20250314.csv", "2025-03-14"),
            ("kv2 2025.csv", "2025-04 – 2025-06"),
            ("2025-Q2.csv", "2025-04 – 2025-06"),
            ("elever 2024.csv", "2024-01 – 2024-12"),
            ("elever 2024 (2).csv", "2024-01 – 2024-12"),
            ("elever_2023-24.csv", "2023-07 – 2024-06"),
        ] {
            assert_eq!(period_in_name(name).unwrap().to_string(), expected, "{name}");
        }
    }

    #[test]
    fn other_numbers_in_a_name_are_no_period() {
        for name in ["fakturor.csv", "03.csv", "tabell 12345.csv", "kommun 2180.csv"] {
            assert_eq!(period_in_name(name), None, "{name}");
        }
    }
}
