//! Shows a table's numbers with a decimal comma on Swedish pages, and reads them back from forms.
//!
//! Invariant: only the marks of numbers change, and only on the page. Digits are never added,
//! dropped or rounded, and codes, years and odd cells stay as written.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_tables::limits::SEARCH_WORDS_MAX;
use dela_tables::schema::{ColumnRole, TableSchema};
use dela_tables::{Comparison, Field, Filter, Kind, Query, QueryError, Request, TableFile};

use crate::api::rows::Question;
use crate::ui::i18n::language::Language;

/// The most columns in which a number from a search is looked up. Each costs one query.
const COLUMNS_SEARCHED: usize = 100;

/// The columns whose decimal point a page shows as a comma.
#[derive(Debug)]
pub(crate) struct Decimals(BTreeSet<String>);

impl Decimals {
    /// Finds these columns in a table's schema. Without one, the decimal mark is unknown.
    pub(crate) fn new(language: Language, schema: Option<&TableSchema>) -> Self {
        let schema = schema.filter(|_| language == Language::Swedish);
        let columns = schema.into_iter().flat_map(|schema| &schema.columns).filter(|column| {
            let is_label = matches!(
                column.meaning.role,
                Some(ColumnRole::Code | ColumnRole::Identifier | ColumnRole::Time)
            );
            column.kind == Some(Kind::Number) && column.decimal_comma == Some(false) && !is_label
        });
        Self(columns.map(|column| column.name.clone()).collect())
    }

    /// Returns a cell of the named column as the page shows it.
    pub(crate) fn show<'a>(&self, column: &str, value: &'a str, is_odd: bool) -> Cow<'a, str> {
        let converted = (!is_odd && self.0.contains(column)).then(|| with_comma(value));
        converted.flatten().map_or(Cow::Borrowed(value), Cow::Owned)
    }

    /// Rewrites numbers that were typed as the page shows them to the notation of the file.
    /// Otherwise a search for `22,3` would find nothing, and the limit `1,250` would mean 1250.
    pub(crate) fn rewrite_question(
        &self,
        table: &TableFile,
        question: &mut Question,
    ) -> Result<(), QueryError> {
        for (name, value) in &mut question.rest {
            let column = name.strip_suffix("__greater").or_else(|| name.strip_suffix("__less"));
            if name == "_search" {
                *value = self.search_words(table, value)?;
            } else if column.is_some_and(|column| self.0.contains(column))
                && let Some(number) = with_point(value.trim())
            {
                *value = number;
            }
        }
        Ok(())
    }

    /// Gives each number in a search a decimal point, if the table has it only in that form.
    fn search_words(&self, table: &TableFile, search: &str) -> Result<String, QueryError> {
        let fields = table.fields().iter().take(COLUMNS_SEARCHED);
        let (converted, others): (Vec<&Field>, Vec<&Field>) =
            fields.partition(|field| self.0.contains(field.key()));
        let mut words = Vec::new();
        for word in search.split_whitespace() {
            // A search with more words is rejected, so the table is not scanned for them.
            let number = with_point(word).filter(|_| words.len() < SEARCH_WORDS_MAX);
            words.push(match number {
                Some(number) if has(table, &converted, &number)? && !has(table, &others, word)? => {
                    number
                }
                _ => word.to_owned(),
            });
        }
        Ok(words.join(" "))
    }
}

/// Returns whether a cell in one of the columns contains a word.
fn has(table: &TableFile, fields: &[&Field], word: &str) -> Result<bool, QueryError> {
    for field in fields {
        let (column, value) = (field.key().to_owned(), word.to_owned());
        let columns = vec![column.clone()];
        let filters = vec![Filter { column, comparison: Comparison::Contains, value }];
        let query = Query { filters, columns, limit: 0, ..Query::default() };
        if table.run(&Request::from(query))?.total() > 0 {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Converts `-1,234.5 %` to `-1 234,5 %`. Returns `None` if the text is not one such number.
fn with_comma(value: &str) -> Option<String> {
    let is_numeric = |character: char| character.is_ascii_digit() || ".,".contains(character);
    let (prefix, rest) = value.split_at_checked(value.find(is_numeric)?)?;
    let end = rest.rfind(|character: char| character.is_ascii_digit())? + 1;
    let (number, suffix) = rest.split_at_checked(end)?;
    let (whole, decimals) = number.split_once('.').map_or((number, None), |(a, b)| (a, Some(b)));
    let is_grouped = whole.split(',').skip(1).all(|group| group.len() == 3 && is_digits(group));
    let is_bound = prefix.contains(['<', '>', '≤', '≥']);
    if is_bound || !is_grouped || decimals.is_some_and(|it| it.contains(['.', ','])) {
        return None;
    }
    let decimals = decimals.map(|decimals| format!(",{decimals}")).unwrap_or_default();
    Some(format!("{prefix}{}{decimals}{suffix}", whole.replace(',', "\u{a0}")))
}

/// Converts `-1 234,5` to `-1 234.5`. Returns `None` if the text has no decimal comma.
fn with_point(typed: &str) -> Option<String> {
    let (whole, decimals) = typed.split_once(',')?;
    let is_whole = whole.chars().all(|it| it.is_ascii_digit() || "+-−– \u{a0}".contains(it));
    (is_whole && is_digits(decimals.trim_end_matches(['%', ' '])))
        .then(|| format!("{whole}.{decimals}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_marks_of_a_number_change() {
        for (written, shown) in [
            ("22.30", "22,30"),
            ("-0.7", "-0,7"),
            ("2024", "2024"),
            ("87.5%", "87,5%"),
            ("1.5e-05", "1,5e-05"),
            ("1 234.5 kr.", "1 234,5 kr."),
            ("$1,234,567.5", "$1\u{a0}234\u{a0}567,5"),
            ("1,250", "1\u{a0}250"),
        ] {
            assert_eq!(with_comma(written).as_deref(), Some(shown));
        }
        for other in ["", "..", "<0.5", "1,5", "1.2.2024", "1.234,5", "ca. 1.5"] {
            assert_eq!(with_comma(other), None, "{other}");
        }
    }

    #[test]
    fn only_a_decimal_comma_becomes_a_point() {
        assert_eq!(with_point("-1 234,5").as_deref(), Some("-1 234.5"));
        assert_eq!(with_point("87,5%").as_deref(), Some("87.5%"));
        for other in ["12", "1,", "a,5", "1,234.5", "1,234,567"] {
            assert_eq!(with_point(other), None, "{other}");
        }
    }
}
