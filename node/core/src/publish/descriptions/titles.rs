//! Updates the period in a title that came from a file's name.
//!
//! Invariant: a title that loses its period is still true, so a doubtful period is dropped.

use crate::query::similar_files::lasting_words;

/// The parts of a year, other than months, that are followed by a number.
const UNITS: [&str; 14] = [
    "q", "k", "kv", "kvartal", "quarter", "h", "halvår", "t", "tertial", "v", "w", "vecka", "week",
    "period",
];
/// The parts that need none.
const SEASONS: [&str; 10] =
    ["ht", "vt", "våren", "sommaren", "hösten", "vintern", "spring", "summer", "autumn", "winter"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Word {
    /// A part of a year, such as "oct" or "Q1".
    PartOfYear,
    /// One of [`UNITS`], without its number.
    Unit,
    /// A number that begins with a year.
    Year,
    Number,
    Subject,
}

impl Word {
    /// Classifies a word of a title as a piece of a period, or as part of the subject.
    fn of(word: &str) -> Self {
        let has_digit = word.contains(|letter: char| letter.is_ascii_digit());
        let mut numbers = word.split(|letter: char| !letter.is_ascii_digit());
        let has_year = numbers.any(starts_with_year);

        // The lasting words are those that remain without months and numbers.
        match lasting_words(word).as_slice() {
            [] if word.contains(char::is_alphabetic) => Self::PartOfYear,
            [] if has_year => Self::Year,
            [] if has_digit => Self::Number,
            [only] if SEASONS.contains(&only.as_str()) => Self::PartOfYear,
            [only] if UNITS.contains(&only.as_str()) && has_digit => Self::PartOfYear,
            [only] if UNITS.contains(&only.as_str()) => Self::Unit,
            _ => Self::Subject,
        }
    }
}

fn starts_with_year(digits: &str) -> bool {
    digits.len() >= 4 && (digits.starts_with("19") || digits.starts_with("20"))
}

/// Returns a title with the period of the one that the files give, or else without a period that
/// they no longer name. Its other words stay, since the next file may be called "export (3)".
pub(super) fn next_title(title: &str, files_title: &str) -> String {
    let kinds: Vec<Word> = title.split(' ').map(Word::of).collect();
    let files_name_a_year = files_title.split(' ').any(|word| Word::of(word) == Word::Year);

    let mut follows_period = false;
    let mut kept_words = Vec::new();
    for (position, word) in title.split(' ').enumerate() {
        let next_kind = kinds.get(position + 1);
        let is_period = match Word::of(word) {
            Word::PartOfYear => true,
            Word::Unit => next_kind == Some(&Word::Number),
            // In "Agenda 2030 indicators" and "Grade 9", the number is part of the subject.
            Word::Year => {
                let is_inside_subject =
                    position > 0 && !follows_period && next_kind == Some(&Word::Subject);
                files_name_a_year || !is_inside_subject
            }
            Word::Number => {
                let is_month_before_year = word.len() == 2 && next_kind == Some(&Word::Year);
                follows_period || is_month_before_year
            }
            Word::Subject => false,
        };
        let is_in_files_title = || files_title.split(' ').any(|other| other == word);
        if !is_period || is_in_files_title() {
            kept_words.push(word);
        }
        follows_period = is_period;
    }

    let has_same_subject =
        kept_words.is_empty() || lasting_words(title) == lasting_words(files_title);
    if has_same_subject && !files_title.is_empty() {
        files_title.to_owned()
    } else {
        kept_words.join(" ")
    }
}

#[cfg(test)]
mod tests {
    use super::next_title;

    #[test]
    fn a_title_loses_the_period_that_the_file_names_no_longer_give() {
        for (title, title_from_files, expected) in [
            ("Grades in year 9 2025", "Grades 2026", "Grades in year 9"),
            ("Permits spring 2026", "Permits autumn 2026", "Permits 2026"),
            ("Pupils 2025 corrected", "Pupils 2026", "Pupils corrected"),
            ("Trips quarter 1 2026", "Export", "Trips"),
            ("Visits 2025 04", "Export", "Visits"),
        ] {
            assert_eq!(next_title(title, title_from_files), expected);
        }
    }

    #[test]
    fn a_year_that_is_part_of_the_subject_stays() {
        assert_eq!(
            next_title("Agenda 2030 indicators", "New indicators"),
            "Agenda 2030 indicators"
        );
    }
}
