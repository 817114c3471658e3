//! Shows a table's numbers in the notation of the page's language, and reads them back from forms.
//!
//! Invariant: only the marks of numbers change, and only on the page. Digits are never dropped
//! or rounded, and codes, years and odd cells stay as written. Only an amount gets zeros, so that its
//! column has one number of decimals.

mod notation;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use dela_core::tables::OpenTable;
use dela_protocol::edition::TableOutline;
use dela_tables::limits::SEARCH_WORDS_MAX;
use dela_tables::schema::{ColumnRole, ColumnSchema, TableSchema};
use dela_tables::{Comparison, Field, Filter, Kind, QueryError, Table, ValueType};

pub(crate) use self::notation::localised;
use self::notation::{Number, evident_mark, is_digits};
use crate::i18n::language::Language;

/// The most columns in which a number from a search is looked up. Each costs up to two queries.
const COLUMNS_SEARCHED: usize = 100;

/// A column with more decimals has measurements or the noise of floats, which zeros would make harder to read.
const FILLED_DECIMALS_MAX: u8 = 3;

/// How the numbers of a column are written in the file, and shown.
#[derive(Debug, Clone, Copy)]
struct Style {
    /// The decimal mark in the file, if it is known.
    mark: Option<char>,
    /// Whether thousands are separated even where the file does not separate them.
    is_quantity: bool,
    /// The number of decimals that shorter numbers are filled to.
    decimals: usize,
}

/// The columns of numbers that a page shows in its own notation.
#[derive(Debug)]
pub(crate) struct Decimals {
    language: Language,
    styles: BTreeMap<String, Style>,
}

fn is_label(column: &ColumnSchema) -> bool {
    matches!(
        column.meaning.role,
        Some(ColumnRole::Code | ColumnRole::Identifier | ColumnRole::Time)
    )
}

fn stated_mark(column: &ColumnSchema) -> Option<char> {
    column.decimal_comma.map(|is_comma| if is_comma { ',' } else { '.' })
}

impl Decimals {
    /// Finds these columns in a stored table. It reads the disk.
    pub(crate) fn of_table(language: Language, table: &OpenTable) -> Result<Self, QueryError> {
        let quantities: BTreeSet<&str> = table.quantities()?.into_iter().collect();
        let is_number =
            |column: &&ColumnSchema| column.kind == Some(Kind::Number) && !is_label(column);
        let styles = table.schema().columns.iter().filter(is_number).map(|column| {
            let is_quantity = quantities.contains(column.name.as_str());
            let decimals = match table.field(&column.name).map(Field::value_type) {
                Some(ValueType::Decimal { scale, .. })
                    if is_quantity && scale <= FILLED_DECIMALS_MAX =>
                {
                    scale.into()
                }
                _ => 0,
            };
            (column.name.clone(), Style { mark: stated_mark(column), is_quantity, decimals })
        });
        Ok(Self { language, styles: styles.collect() })
    }

    /// Finds them in the first rows of a table. Release 0.1.0 signed no schema, so the decimal mark
    /// of its files is known only if one of these rows shows it.
    pub(crate) fn of_outline(
        language: Language,
        outline: &TableOutline,
        schema: Option<&TableSchema>,
        table: Option<&Table>,
    ) -> Self {
        let parsed_schema = table.map(Table::schema);
        let schema_columns =
            parsed_schema.as_ref().or(schema).into_iter().flat_map(|schema| &schema.columns);
        let declared_by_name: BTreeMap<&str, &ColumnSchema> =
            schema_columns.map(|declared| (&*declared.name, declared)).collect();
        let quantities = table.filter(|table| table.rows() > 0).map(Table::quantities);

        let mut styles = BTreeMap::new();
        for (place, column) in outline.columns.iter().enumerate() {
            let stated = declared_by_name.get(column.name.as_str()).copied();
            if column.kind != "number" || stated.is_some_and(is_label) {
                continue;
            }

            let values = outline.first_rows.iter().filter_map(|row| row.get(place));
            let mark = stated.and_then(stated_mark).or_else(|| evident_mark(values.clone()));
            let is_measure =
                stated.is_some_and(|declared| declared.meaning.role == Some(ColumnRole::Measure));
            let is_quantity = match &quantities {
                Some(names) => names.contains(&column.name.as_str()),
                None => is_measure || !column.unit.is_empty(),
            };

            // Quantities are padded with zeros to the same number of decimals, unless that is too
            // many.
            let numbers = values.filter_map(|value| Number::parse(value, mark?));
            let decimals_max =
                numbers.map(|number| number.decimal_count()).max().unwrap_or_default();
            let is_filled = is_quantity && decimals_max <= FILLED_DECIMALS_MAX.into();
            let decimals = if is_filled { decimals_max } else { 0 };
            styles.insert(column.name.clone(), Style { mark, is_quantity, decimals });
        }
        Self { language, styles }
    }

    /// Returns a cell of the named column as the page shows it.
    pub(crate) fn show<'a>(&self, column: &str, value: &'a str, is_odd: bool) -> Cow<'a, str> {
        let unchanged = Cow::Borrowed(value);
        if is_odd {
            return unchanged;
        }
        let Some(style) = self.styles.get(column) else { return unchanged };

        let mark = match style.mark {
            Some(mark) => mark,
            None if value.contains(['.', ',']) => return unchanged,
            // A number without a comma or a point has one reading.
            None => '.',
        };
        let Some(number) = Number::parse(value, mark) else { return unchanged };
        Cow::Owned(number.padded_to(style.decimals).show(self.language, style.is_quantity))
    }

    /// Returns the sum of the named column, a plain number, with as many decimals as its cells.
    pub(crate) fn show_sum(&self, column: &str, sum: &str) -> String {
        let decimals = self.styles.get(column).map_or(0, |style| style.decimals);
        let shown =
            Number::parse(sum, '.').map(|it| it.padded_to(decimals).show(self.language, true));
        shown.unwrap_or_else(|| sum.to_owned())
    }

    /// Translates a parameter with numbers in the page's notation to the notation of the file.
    /// Otherwise a search for `22,3` would find nothing, and the limit `1,250` could mean 1250.
    /// Returns `None` if the parameter needs no change. It reads the disk.
    pub(crate) fn translate(
        &self,
        table: &OpenTable,
        (name, value): (&str, &str),
    ) -> Result<Option<String>, QueryError> {
        let translated = if name == "_search" {
            Some(self.translate_search(table, value)?)
        } else {
            let limit = self.range_limit((name, value));
            limit.map(|(style, number)| number.to_query_value(style.mark.unwrap_or('.')))
        };
        Ok(translated.filter(|translated| translated != value))
    }

    /// Parses the limit of a range filter on a column of numbers.
    fn range_limit<'a>(&self, (name, value): (&str, &'a str)) -> Option<(Style, Number<'a>)> {
        let column = name.strip_suffix("__greater").or_else(|| name.strip_suffix("__less"))?;
        Some((*self.styles.get(column)?, Number::typed(value, self.language)?))
    }

    /// Returns the limit of a range filter in a form that pages in both languages read alike.
    pub(crate) fn neutral_limit(&self, parameter: (&str, &str)) -> Option<String> {
        self.range_limit(parameter).map(|(_, number)| number.to_query_value('.'))
    }

    /// Replaces each number in a search by the way that the table writes it.
    fn translate_search(&self, table: &OpenTable, search: &str) -> Result<String, QueryError> {
        let words: Vec<&str> = search.split_whitespace().collect();
        // A search with more words is rejected, so the table is not scanned for them.
        if words.len() > SEARCH_WORDS_MAX {
            return Ok(search.to_owned());
        }
        let mut remaining = words.as_slice();
        let mut translated = Vec::new();
        while let [word, after_word @ ..] = remaining {
            // Several words may be one number with spaces between its thousands.
            let (number_words, after_number) =
                remaining.split_at(words_in_leading_number(remaining));
            if number_words.len() > 1
                && let Some(written) = self.file_notation(table, &number_words.join(" "))?
            {
                translated.push(written);
                remaining = after_number;
            } else {
                translated
                    .push(self.file_notation(table, word)?.unwrap_or_else(|| (*word).to_owned()));
                remaining = after_word;
            }
        }
        Ok(translated.join(" "))
    }

    /// Returns the table's notation of a number that was typed in the page's notation. Returns
    /// `None` if the table lacks it, or if a column that is shown as written has the typed text.
    fn file_notation(&self, table: &OpenTable, typed: &str) -> Result<Option<String>, QueryError> {
        if is_digits(typed) {
            return Ok(None);
        }
        let Some(number) = Number::typed(typed, self.language) else { return Ok(None) };
        let Some(written) = self.find_number(table, &number)?.filter(|written| written != typed)
        else {
            return Ok(None);
        };
        // A column that is shown as written may have the typed text, which must still be found.
        let fields = table.fields().iter().take(COLUMNS_SEARCHED);
        for field in fields.filter(|field| !self.styles.contains_key(field.key())) {
            if first_match(table, field, Comparison::Contains, typed)?.is_some() {
                return Ok(None);
            }
        }
        Ok(Some(written))
    }

    /// Returns the first cell with a number's digits, or else the part of a cell that has them.
    fn find_number(
        &self,
        table: &OpenTable,
        number: &Number<'_>,
    ) -> Result<Option<String>, QueryError> {
        let mut partial_match = None;
        for field in table.fields().iter().take(COLUMNS_SEARCHED) {
            let Some(style) = self.styles.get(field.key()) else { continue };
            let mark = style.mark.unwrap_or('.');
            let plain = number.to_query_value(mark);
            // 7 is equal to 7.0, but a search for it would find every other 7.
            let has_digits = |cell: &String| {
                Number::parse(cell, mark).is_some_and(|parsed| {
                    parsed.padded_to(style.decimals).to_query_value(mark).contains(&plain)
                })
            };
            let equal_cell =
                first_match(table, field, Comparison::Exact, &plain)?.filter(has_digits);
            if equal_cell.is_some() {
                return Ok(equal_cell);
            }
            if partial_match.is_none()
                && first_match(table, field, Comparison::Contains, &plain)?.is_some()
            {
                partial_match = Some(plain);
            }
        }
        Ok(partial_match)
    }
}

/// Counts the words at the beginning that may be one number with spaces, such as `12 000,5`.
fn words_in_leading_number(words: &[&str]) -> usize {
    let is_integer = |word: &str| is_digits(word.trim_start_matches(['-', '−']));
    let starts_with_three_digits =
        |word: &str| word.bytes().take_while(u8::is_ascii_digit).count() == 3;
    let later_groups = words
        .array_windows()
        .take_while(|[before, next]| is_integer(before) && starts_with_three_digits(next))
        .count();
    (later_groups + 1).min(words.len())
}

/// Returns the first cell of a column that passes a filter.
fn first_match(
    table: &OpenTable,
    field: &Field,
    comparison: Comparison,
    value: &str,
) -> Result<Option<String>, QueryError> {
    table.first_cell(Filter { column: field.key().to_owned(), comparison, value: value.to_owned() })
}

#[cfg(test)]
mod tests {
    use dela_protocol::edition::ColumnOutline;

    use super::*;

    fn outline_of_numbers(names: [&str; 3], rows: [[&str; 3]; 2]) -> TableOutline {
        let column = |name: &str| ColumnOutline {
            name: name.to_owned(),
            kind: "number".to_owned(),
            ..ColumnOutline::default()
        };
        TableOutline {
            title: String::new(),
            rows: 2,
            columns: names.map(column).into(),
            first_rows: rows.map(|row| row.map(str::to_owned).into()).into(),
        }
    }

    #[test]
    fn without_a_schema_the_first_rows_must_show_the_decimal_mark() {
        // In "22.3" the point must be a decimal mark, but in "2.500" it may separate thousands.
        let rows = [["1.250", "1.250", "2024"], ["22.3", "2.500", "2025"]];
        let outline = outline_of_numbers(["known", "ambiguous", "year"], rows);

        let decimals = Decimals::of_outline(Language::Swedish, &outline, None, None);

        let is_odd = false;
        assert_eq!(decimals.show("known", "1.250", is_odd), "1,250");
        assert_eq!(decimals.show("ambiguous", "1.250", is_odd), "1.250");
        assert_eq!(decimals.show("year", "2024", is_odd), "2024");
    }

    #[test]
    fn groups_of_three_digits_continue_a_number() {
        assert_eq!(words_in_leading_number(&["−2", "000", "000,25", "100"]), 3);
        assert_eq!(words_in_leading_number(&["12", "2024"]), 1);
        assert_eq!(words_in_leading_number(&["rum", "101"]), 1);
    }
}
