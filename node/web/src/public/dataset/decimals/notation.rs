//! Takes a written number apart, and writes it again with other marks.
//!
//! Invariant: the digits, and any unit around them, stay as they are.

use crate::i18n::language::{Language, Localised as _};

/// The characters that separate thousands, beside a point or a comma.
const GROUP_MARKS: [char; 8] =
    [' ', '\u{a0}', '\u{202f}', '\u{2009}', '\u{2008}', '\u{2007}', '\'', '’'];

const MINUS_SIGNS: [char; 3] = ['-', '−', '–'];

/// A number such as `-1,234.5 %`.
#[derive(Debug)]
pub(super) struct Number<'a> {
    /// The sign and the currency.
    prefix: &'a str,
    /// The digits before the decimal mark.
    integer_digits: String,
    is_grouped: bool,
    decimals: Option<&'a str>,
    /// The number of zeros that are shown after the decimals.
    zeros: usize,
    /// The exponent and the unit.
    suffix: &'a str,
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the decimal mark of a column, if some values can be read with only one of the marks, and
/// none with only the other.
pub(super) fn evident_mark<'a>(values: impl Iterator<Item = &'a String>) -> Option<char> {
    let mut marks =
        values.filter_map(|value| match (Number::parse(value, '.'), Number::parse(value, ',')) {
            (Some(_), None) => Some('.'),
            (None, Some(_)) => Some(','),
            _ => None,
        });
    let first = marks.next()?;
    marks.all(|mark| mark == first).then_some(first)
}

/// Writes a plain number such as `-1234.50` with the marks of a language, and all its digits.
pub(crate) fn localised(language: Language, number: &str, groups_thousands: bool) -> String {
    let parsed = Number::parse(number, '.');
    parsed.map_or_else(|| number.to_owned(), |it| it.show(language, groups_thousands))
}

impl<'a> Number<'a> {
    /// Returns `None` if the text is not one number with this decimal mark.
    pub(super) fn parse(text: &'a str, mark: char) -> Option<Self> {
        let is_numeric = |c: char| c.is_ascii_digit() || c == '.' || c == ',';
        let text = text.trim();
        let (prefix, from_number) = text.split_at_checked(text.find(is_numeric)?)?;
        let numeric_run =
            from_number.split(|c| !is_numeric(c) && !GROUP_MARKS.contains(&c)).next()?;
        let end = numeric_run.rfind(|c: char| c.is_ascii_digit())? + 1;
        let (number, suffix) = from_number.split_at_checked(end)?;

        let (integer_digits, decimals) = match number.split_once(mark) {
            Some((integer_digits, decimals)) => (integer_digits, Some(decimals)),
            None => (number, None),
        };
        let groups: Vec<&str> = integer_digits.split(|c: char| !c.is_ascii_digit()).collect();
        let (first, others) = groups.split_first()?;
        let is_grouped = !others.is_empty();
        let has_thousands = (1..=3).contains(&first.len())
            && !first.starts_with('0')
            && others.iter().all(|group| group.len() == 3);

        // A bound such as `<5` is not a value, and a date or a range has several numbers.
        let is_bound = prefix.contains(['<', '>', '≤', '≥']);
        let has_second_number = suffix.starts_with([':', '/'])
            || suffix.strip_prefix(MINUS_SIGNS).is_some_and(|after| after.starts_with(is_numeric));
        let is_well_formed = (!is_grouped || has_thousands) && decimals.is_none_or(is_digits);
        let is_valid = is_well_formed && !is_bound && !has_second_number;
        is_valid.then(|| Self {
            prefix,
            integer_digits: groups.concat(),
            is_grouped,
            decimals,
            zeros: 0,
            suffix,
        })
    }

    /// Parses a number that is typed as the pages of a language show it, without a unit.
    pub(super) fn typed(text: &'a str, language: Language) -> Option<Self> {
        // Swedish pages never separate thousands with points, so a point is the file's own.
        let has_foreign_mark = language == Language::Swedish && text.contains('.');
        let number = Self::parse(text, language.decimal_mark())?;
        let has_unit = !number.prefix.trim_start_matches(MINUS_SIGNS).is_empty()
            || !matches!(number.suffix.trim(), "" | "%");
        if has_foreign_mark || has_unit { None } else { Some(number) }
    }

    pub(super) fn decimal_count(&self) -> usize {
        self.decimals.map_or(0, str::len)
    }

    /// Fills it with zeros to a number of decimals, unless it has an exponent.
    pub(super) fn padded_to(self, decimals: usize) -> Self {
        let has_exponent = self.suffix.starts_with(['e', 'E']);
        let zeros = if has_exponent { 0 } else { decimals.saturating_sub(self.decimal_count()) };
        Self { zeros, ..self }
    }

    /// Formats it for display. Thousands stay separated if they were.
    pub(super) fn show(&self, language: Language, groups_thousands: bool) -> String {
        let separator = language.thousands_separator();
        let is_grouped =
            (groups_thousands || self.is_grouped) && !self.integer_digits.starts_with('0');
        self.with_marks("−", is_grouped.then_some(separator), language.decimal_mark())
    }

    /// Writes it for a query on a column with this decimal mark.
    pub(super) fn to_query_value(&self, mark: char) -> String {
        self.with_marks("-", None, mark)
    }

    fn with_marks(&self, minus: &str, separator: Option<char>, mark: char) -> String {
        let mut text = self.prefix.replace(MINUS_SIGNS, minus);
        for (index, digit) in self.integer_digits.chars().enumerate() {
            if index > 0 && (self.integer_digits.len() - index).is_multiple_of(3) {
                text.extend(separator);
            }
            text.push(digit);
        }
        if self.decimals.is_some() || self.zeros > 0 {
            text.push(mark);
            text.push_str(self.decimals.unwrap_or_default());
            text.push_str(&"0".repeat(self.zeros));
        }
        text.push_str(self.suffix);
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn localise(text: &str, mark: char, language: Language) -> Option<String> {
        Number::parse(text, mark).map(|number| number.show(language, true).replace('\u{a0}', "_"))
    }

    #[test]
    fn only_the_marks_of_a_number_change() {
        // An underscore stands for a no-break space.
        for (written, decimal_mark, swedish, english) in [
            ("22.30", '.', "22,30", "22.30"),
            ("-0,7", ',', "−0,7", "−0.7"),
            ("1036", '.', "1_036", "1,036"),
            ("87.5%", '.', "87,5%", "87.5%"),
            ("1.5e-05", '.', "1,5e-05", "1.5e-05"),
            ("1 234.5 kr.", '.', "1_234,5 kr.", "1,234.5 kr."),
            ("12,5 m2", ',', "12,5 m2", "12.5 m2"),
            ("$1,234,567.5", '.', "$1_234_567,5", "$1,234,567.5"),
            ("1,250", '.', "1_250", "1,250"),
            ("1,250", ',', "1,250", "1.250"),
            ("1.234,50-", ',', "1_234,50-", "1,234.50-"),
            (",5", ',', ",5", ".5"),
            ("00123", '.', "00123", "00123"),
        ] {
            assert_eq!(
                localise(written, decimal_mark, Language::Swedish).as_deref(),
                Some(swedish)
            );
            assert_eq!(
                localise(written, decimal_mark, Language::English).as_deref(),
                Some(english)
            );
        }
    }

    #[test]
    fn text_that_is_no_number_with_a_decimal_point_is_not_localised() {
        for other in ["", "..", "<0.5", "1,5", "1.2.2024", "1.234,5", "ca. 1.5", "2024-05", "0,123"]
        {
            assert_eq!(localise(other, '.', Language::Swedish), None, "{other}");
        }
    }

    #[test]
    fn a_sum_keeps_all_its_digits() {
        let sum = "-12345678901234567890123.450";
        let english = "−12,345,678,901,234,567,890,123.450";
        assert_eq!(localised(Language::English, sum, true), english);
        assert_eq!(localised(Language::Swedish, "2024", false), "2024");
    }

    #[test]
    fn a_typed_number_is_written_for_the_column() {
        assert_eq!(
            Number::typed("−1 234,5", Language::Swedish).unwrap().to_query_value('.'),
            "-1234.5"
        );
        assert_eq!(
            Number::typed("1,234.5", Language::English).unwrap().to_query_value(','),
            "1234,5"
        );
        for other in ["1.250", "A-061", "5kr"] {
            assert!(Number::typed(other, Language::Swedish).is_none(), "{other}");
        }
    }
}
