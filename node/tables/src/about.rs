//! Suggests metadata for a file from its content, to prefill the dataset form.
//!
//! Invariant: an uncertain field is left empty, because people are more likely to fill in a blank
//! than to correct a wrong value.

use serde::{Deserialize, Serialize};

use crate::model::column::Column;
use crate::model::table::Table;
use crate::text::date;
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, is_blank, say};

/// The number of distinct values per column that are examined to detect the language.
const VALUES_READ: usize = 200;

/// The most columns or sheets that a description names, so that it fits in a sentence.
const NAMED: usize = 8;

/// The metadata suggested for a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct About {
    /// The title above the file's only table, or else the file name in readable form.
    pub title: String,
    /// The start of a description, which lists the columns or the sheets. Empty if there are none.
    pub description: Sentence,
    /// Whether the text appears to be Swedish. Other languages are not detected.
    pub is_swedish: bool,
    /// The first and the last day, month or year, if exactly one column has dates or years.
    pub period: Option<(String, String)>,
}

/// Suggests metadata from a file's name and tables.
pub fn about(name: &str, tables: &[Table]) -> About {
    let table_title = match tables {
        [table] => table.title().filter(|title| is_descriptive(title)),
        _ => None,
    };
    let title = table_title.map_or_else(|| title_from_file_name(name), excerpt);
    let description = description(tables);
    let period = period(tables);
    About { description, is_swedish: is_swedish(&title, tables), period, title }
}

/// Returns whether a table's title is more informative than a typical file name. A single word is
/// not, and neither is a numbered label such as `Sheet 1` or `Blad1 (2)`.
fn is_descriptive(title: &str) -> bool {
    const LABELS: [&str; 10] = [
        "ark",
        "blad",
        "kalkylblad",
        "page",
        "sheet",
        "sida",
        "tabell",
        "tabelle",
        "table",
        "worksheet",
    ];
    let letters = title.chars().filter(|letter| letter.is_alphabetic());
    let letters: String = letters.flat_map(char::to_lowercase).collect();
    title.trim().contains(' ') && !letters.is_empty() && !LABELS.contains(&letters.as_str())
}

/// Lists the columns of a single table, or the titles of several.
fn description(tables: &[Table]) -> Sentence {
    let (swedish, english, names): (_, _, Vec<&str>) = match tables {
        [table] => ("Tabell med", "Table with", table.columns().iter().map(Column::name).collect()),
        _ => ("Tabeller:", "Tables:", tables.iter().filter_map(Table::title).collect()),
    };
    let names: Vec<_> = names.into_iter().filter(|name| !is_blank(name)).map(excerpt).collect();
    if names.is_empty() {
        return Sentence::default();
    }
    say(
        format!("{swedish} {}.", list_in_words(&names, "och", "till")),
        format!("{english} {}.", list_in_words(&names, "and", "more")),
    )
}

/// Lists names as a sentence does: "a, b and c", or "a, b and 7 more".
fn list_in_words(names: &[String], and: &str, more: &str) -> String {
    let (shown, others) = names.split_at(names.len().min(NAMED));
    match (shown, others.len()) {
        ([only], 0) => only.clone(),
        ([first @ .., last], 0) => format!("{} {and} {last}", first.join(", ")),
        (_, others) => format!("{} {and} {others} {more}", shown.join(", ")),
    }
}

/// Converts a file name to a title: `badvatten_2024.csv` becomes "Badvatten 2024".
fn title_from_file_name(name: &str) -> String {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    // Browsers append a number such as ` (2)` to a duplicate file name.
    let stem = match stem.strip_suffix(')').and_then(|stem| stem.rsplit_once(" (")) {
        Some((original, number)) if number.bytes().all(|byte| byte.is_ascii_digit()) => original,
        _ => stem,
    };

    // A hyphen is kept between digits, and wherever another character separates the words.
    let has_other_separators = stem.contains(['_', ' ', '+']);
    let mut title = String::new();
    let mut letters = stem.chars().peekable();
    while let Some(letter) = letters.next() {
        let joins_digits = title.ends_with(|before: char| before.is_ascii_digit())
            && letters.peek().is_some_and(char::is_ascii_digit);
        match letter {
            '_' | '+' => title.push(' '),
            '-' if !has_other_separators && !joins_digits => title.push(' '),
            _ if title.is_empty() => title.extend(letter.to_uppercase()),
            _ => title.push(letter),
        }
    }
    excerpt(&title)
}

/// Returns whether the title and tables contain å, and none of the Danish, Norwegian or German
/// letters that Swedish lacks.
fn is_swedish(title: &str, tables: &[Table]) -> bool {
    let columns = || tables.iter().flat_map(Table::columns);
    let words = columns().filter(|column| column.kind() == Kind::Text);
    let values = words.flat_map(|column| column.different().take(VALUES_READ));
    let texts = core::iter::once(title).chain(columns().map(Column::name)).chain(values);
    let mut has_swedish_letter = false;
    let mut has_foreign_letter = false;
    for letter in texts.flat_map(str::chars) {
        has_swedish_letter |= matches!(letter, 'å' | 'Å');
        has_foreign_letter |= matches!(letter, 'æ' | 'Æ' | 'ø' | 'Ø' | 'ü' | 'ß');
    }
    has_swedish_letter && !has_foreign_letter
}

/// Finds the period that the data covers. Returns `None` if several columns could define it.
fn period(tables: &[Table]) -> Option<(String, String)> {
    let columns = || tables.iter().flat_map(Table::columns);
    let date_columns: Vec<&Column> =
        columns().filter(|column| column.kind() == Kind::Date).collect();
    if let [dates] = date_columns[..] {
        let (first, last) = first_and_last(dates)?;
        let to_iso = |text| date::plain(text, dates.writing.month_first);
        return Some((to_iso(first)?, to_iso(last)?));
    }
    if !date_columns.is_empty() {
        return None;
    }

    let year_columns: Vec<&Column> = columns().filter(|column| has_years(column)).collect();
    let [years] = year_columns[..] else { return None };
    let (first, last) = first_and_last(years)?;
    Some((first.trim().to_owned(), last.trim().to_owned()))
}

/// Returns the first and the last value in the order of a column.
fn first_and_last(column: &Column) -> Option<(&str, &str)> {
    let last = column.ranked.checked_sub(1)?;
    Some((column.values.text(0), column.values.text(last)))
}

fn has_years(column: &Column) -> bool {
    let is_year = |text: &str| text.trim().parse().is_ok_and(|year| (1800..=2200).contains(&year));
    ["år", "ar", "year", "tid"].contains(&column.name().trim().to_lowercase().as_str())
        && first_and_last(column).is_some_and(|(first, last)| is_year(first) && is_year(last))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::read::{Hint, read};

    fn about_file(name: &str, file: &str) -> About {
        about(name, &read(file.as_bytes(), Hint::default()).unwrap())
    }

    #[test]
    fn the_name_of_a_file_becomes_readable() {
        for (name, title) in [
            ("badvatten_2024.csv", "Badvatten 2024"),
            ("öppna-data-skolor.xlsx", "Öppna data skolor"),
            ("prover 2024-06-21 (2).csv", "Prover 2024-06-21"),
            ("prover-2024-06-21.csv", "Prover 2024-06-21"),
            ("COVID-19_per_län.csv", "COVID-19 per län"),
            ("Skolor (Norr).csv", "Skolor (Norr)"),
            ("README", "README"),
            (".csv", ""),
        ] {
            assert_eq!(title_from_file_name(name), title, "{name}");
        }
    }

    #[test]
    fn metadata_is_suggested_from_the_name_and_the_columns_of_a_file() {
        let found =
            about_file("a.csv", "Badplats;Datum;Halt\nÅviken;21/6/2024;1\nAlsjön;1/7/2023;2\n");

        assert_eq!(found.title, "A");
        assert!(found.is_swedish);
        assert_eq!(found.description.swedish, "Tabell med Badplats, Datum och Halt.");
        let period = ("2023-07-01".to_owned(), "2024-06-21".to_owned());
        assert_eq!(found.period, Some(period));
    }

    #[test]
    fn a_title_line_and_a_column_of_years_give_the_title_and_the_period() {
        let found =
            about_file("a.csv", "Badplatser i Provby\n\nNamn;År\nAlsjön;2024\nAlsjön;2020\n");

        assert_eq!(found.title, "Badplatser i Provby");
        assert_eq!(found.period, Some(("2020".to_owned(), "2024".to_owned())));
    }

    #[test]
    fn a_numbered_label_is_not_a_title() {
        for label in ["Sheet 1", "Blad1 (2)", "Tabell 3.1", "2023 - 2024", "Data"] {
            assert!(!is_descriptive(label), "{label}");
        }
        assert!(is_descriptive("Befolkning 2024"));
        assert!(is_descriptive("Tabell 1. Befolkning"));
    }

    #[test]
    fn the_name_of_the_file_replaces_a_numbered_title() {
        assert_eq!(
            about_file("folk.csv", "Tabell 1\n\nLän;Antal\nSkåne;3\nKalmar;2\n").title,
            "Folk"
        );
    }

    #[test]
    fn two_date_columns_in_another_language_suggest_no_period_and_no_swedish() {
        let found = about_file("a.csv", "Begonnen;Beendet;Ort\n2024-01-01;2024-02-01;Åbo Süd\n");

        assert_eq!(found.period, None);
        assert!(!found.is_swedish);
    }

    #[test]
    fn a_file_without_tables_gets_a_title_but_no_description() {
        let found = about("a_b.pdf", &[]);

        assert_eq!(found.title, "A b");
        assert_eq!(found.description.english, "");
    }

    #[test]
    fn a_description_names_some_columns_and_counts_the_others() {
        let found = about_file("a.csv", "a,b,c,d,e,f,g,h,i,j\n1,2,3,4,5,6,7,8,9,10\n");
        assert_eq!(found.description.english, "Table with a, b, c, d, e, f, g, h and 2 more.");
        assert_eq!(about_file("a.csv", "Namn\nEva\n").description.swedish, "Tabell med Namn.");
    }
}
