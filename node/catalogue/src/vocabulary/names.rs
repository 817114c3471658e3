//! Compares names as people type them, and finds the names that a misspelt one resembles.
//!
//! Invariant: [`fold`] keeps accents, because Habo and Håbo are two municipalities. A name that
//! differs in more than case, spacing, punctuation or Unicode form is only ever a suggestion.

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// How many names are suggested: they fit in one sentence.
const SUGGESTIONS_MAX: usize = 3;

/// The longest name that is compared letter by letter, which takes quadratic time. The names of
/// organisations are shorter.
const COMPARED_CHARS_MAX: usize = 80;

/// The shortest text that is looked for inside a name; shorter ones occur by chance.
const PART_CHARS_MIN: usize = 3;

/// Returns the letters and digits of a name, in lower case and in one Unicode form.
pub fn fold(name: &str) -> String {
    name.nfkc().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Returns the same as [`fold`], without accents.
#[doc(hidden)]
pub fn unaccented(name: &str) -> String {
    fold(name).nfd().filter(|c| !is_combining_mark(*c)).collect()
}

/// Returns up to three values with a name that resembles `typed`, the closest first. A value may
/// be listed once for each of its names.
pub fn similar<T: PartialEq>(typed: &str, names: impl IntoIterator<Item = (String, T)>) -> Vec<T> {
    let typed = unaccented(typed);
    let mut ranked: Vec<(usize, T)> = names
        .into_iter()
        .filter_map(|(name, value)| Some((difference(&typed, &unaccented(&name))?, value)))
        .collect();
    ranked.sort_by_key(|(difference, _)| *difference);
    let mut values = Vec::new();
    for (_, value) in ranked {
        if values.len() < SUGGESTIONS_MAX && !values.contains(&value) {
            values.push(value);
        }
    }
    values
}

/// Returns how much two folded names differ, or `None` if they are unrelated. Typing errors rank
/// before a name that contains the other.
fn difference(typed: &str, name: &str) -> Option<usize> {
    let [typed_length, name_length] = [typed, name].map(|text| text.chars().count());
    let shorter = typed_length.min(name_length);
    let longer = typed_length.max(name_length);
    if shorter == 0 || longer > COMPARED_CHARS_MAX {
        return None;
    }

    let errors_max = match shorter {
        ..3 => 0,
        3..8 => 1,
        _ => 2,
    };
    if longer - shorter <= errors_max {
        let errors = edit_distance(typed, name);
        if errors <= errors_max {
            return Some(errors);
        }
    }

    let is_part = shorter >= PART_CHARS_MIN && (name.contains(typed) || typed.contains(name));
    // A name that contains the other ranks after any number of typing errors that is accepted.
    is_part.then_some(3 + longer - shorter)
}

/// Counts the insertions, deletions, replacements and swaps of neighbours between two texts.
fn edit_distance(one: &str, other: &str) -> usize {
    // This is the optimal string alignment table, with a row for each prefix of `one` and a column
    // for each prefix of `other`.
    let other: Vec<char> = other.chars().collect();
    let cell = |row: &[usize], column: usize| row.get(column).copied().unwrap_or_default();
    let mut two_rows_above: Vec<usize> = Vec::new();
    let mut row_above: Vec<usize> = (0..=other.len()).collect();
    let mut previous_letter = None;

    for (index, letter) in one.chars().enumerate() {
        let mut row = vec![index + 1];
        for (column, other_letter) in other.iter().enumerate() {
            let by_replacement = cell(&row_above, column) + usize::from(letter != *other_letter);
            let by_deletion = cell(&row_above, column + 1) + 1;
            let by_insertion = cell(&row, column) + 1;
            let mut distance = by_replacement.min(by_deletion).min(by_insertion);

            let is_swapped = column > 0
                && previous_letter == Some(*other_letter)
                && other.get(column - 1) == Some(&letter);
            if is_swapped {
                distance = distance.min(cell(&two_rows_above, column - 1) + 1);
            }
            row.push(distance);
        }
        two_rows_above = core::mem::replace(&mut row_above, row);
        previous_letter = Some(letter);
    }
    cell(&row_above, other.len())
}

/// Splits off the suffix by which DCAT-AP-SE tells apart the bodies that share an organisation number, as
/// in `http://dataportal.se/organisation/SE9999999999-norr`.
pub(crate) fn split_unit(text: &str) -> (&str, Option<&str>) {
    let text = text.trim().trim_end_matches('/');
    let number = text.rsplit_once("/organisation/SE").map(|(_, number)| number);
    match number.and_then(|number| number.split_once('-')) {
        Some((digits, unit)) if digits.len() == 10 && !unit.is_empty() => {
            (&text[..text.len() - unit.len() - 1], Some(unit))
        }
        _ => (text, None),
    }
}

/// Returns the ten digits of a Swedish organisation number, written with or without a hyphen, as
/// a VAT number, or at the end of an IRI. The check digit is not verified.
pub fn organisation_number(text: &str) -> Option<String> {
    let (text, _) = split_unit(text);
    let last = text.rsplit(['/', '#', ':']).next()?;
    let folded = fold(last);
    let number = folded.strip_prefix("se").unwrap_or(&folded);

    let has_country_prefix = number.len() < folded.len();
    // A VAT number adds `01` at the end, and the form with twelve digits adds `16` at the start.
    let digits = match number.len() {
        12 if has_country_prefix => number.strip_suffix("01")?,
        12 => number.strip_prefix("16")?,
        _ => number,
    };
    (digits.len() == 10 && digits.bytes().all(|byte| byte.is_ascii_digit()))
        .then(|| digits.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_spacing_and_unicode_form_do_not_matter_but_accents_do() {
        for name in ["åby kommun", " ÅBY\u{a0} KOMMUN", "A\u{30a}by kommun", "\u{212b}by-kommun"]
        {
            assert_eq!(fold(name), fold("Åby kommun"), "{name}");
        }
        assert_ne!(fold("Habo kommun"), fold("Håbo kommun"));
    }

    #[test]
    fn a_misspelt_name_resembles_the_right_one() {
        let known = ["Åby kommun", "Sjöviks kommun", "CSV", "JSON", "GeoJSON"];
        let suggestions = |typed| similar(typed, known.map(|name| (name.to_owned(), name)));

        assert_eq!(suggestions("aby komun"), ["Åby kommun"]);
        assert_eq!(suggestions("Sjövik"), ["Sjöviks kommun"]);
        assert_eq!(suggestions("cvs"), ["CSV"]);
        assert_eq!(suggestions("jsno"), ["JSON"]);
        assert_eq!(suggestions("json"), ["JSON", "GeoJSON"]);
        for unrelated in ["", "?", "o", "kattskott", &"csv".repeat(COMPARED_CHARS_MAX)] {
            assert!(suggestions(unrelated).is_empty(), "{unrelated}");
        }
    }

    #[test]
    fn an_organisation_number_is_read_in_its_usual_forms() {
        for text in [
            "9999999999",
            "999999-9999",
            "999999 – 9999",
            "16999999-9999",
            "SE999999999901",
            "http://dataportal.se/organisation/SE9999999999",
        ] {
            assert_eq!(organisation_number(text).as_deref(), Some("9999999999"), "{text}");
        }
        for text in ["", "999999-999", "199999999999", "Åby kommun", "https://aby.example/org"] {
            assert_eq!(organisation_number(text), None, "{text}");
        }
    }
}
