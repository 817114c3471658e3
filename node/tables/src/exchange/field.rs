//! Applies the standard type, format and missing values of a field to a column.
//!
//! Table Schema and CSVW share these rules. The column already has its `dela:` properties, which
//! the standard ones override.

use std::collections::BTreeSet;

use super::dates;
use super::extension::{DATE_ORDER, DECIMAL_CHAR, KIND};
use super::object::{Object, column_key};
use super::report::Report;
use crate::schema::{ColumnRole, ColumnSchema};
use crate::text::kind::{Kind, Writing, is_missing, rank};
use crate::text::sentence::{Refusal, trim};

const READ_AS_TEXT: (&str, &str) = ("kolumnen läses som text", "the column is read as text");

/// The standard types, as far as they differ here.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Type {
    /// Not stated, so the type is inferred.
    Any,
    /// Text, unless `dela:kind` is more precise.
    String,
    /// A number with the role of time.
    Year,
    Supported(Kind),
    /// A type without a counterpart, such as a duration.
    Unsupported,
}

/// A column that is being read.
#[derive(Debug)]
pub(super) struct Field<'a> {
    pub(super) column: ColumnSchema,
    pub(super) report: &'a mut Report,
}

impl Field<'_> {
    /// Sets the name, and the header if that is another.
    pub(super) fn set_name(
        &mut self,
        object: &Object<'_>,
        name: Option<&str>,
    ) -> Result<(), Refusal> {
        let name = name.map(column_key).filter(|name| !name.is_empty());
        let name = name
            .ok_or_else(|| object.expected("name", "kolumnens namn", "the name of the column"))?;
        self.column.header.take_if(|header| *header == name || header.is_empty());
        self.column.name = name;
        Ok(())
    }

    /// Sets the type that the property `key` states.
    pub(super) fn set_type(&mut self, object: &Object<'_>, key: &str, stated: Type) {
        let kind = match stated {
            Type::Any => return,
            Type::String => self.column.kind.unwrap_or(Kind::Text),
            Type::Year => {
                self.column.meaning.role.get_or_insert(ColumnRole::Time);
                Kind::Number
            }
            Type::Supported(kind) => kind,
            Type::Unsupported => {
                self.report.note_unsupported(object, key, READ_AS_TEXT);
                Kind::Text
            }
        };
        if self.column.kind.replace(kind).is_some_and(|before| before != kind) {
            self.report.note_overridden(&object.place, KIND, key);
        }
    }

    /// Returns whether the column has a kind, after giving it that kind if it had none.
    pub(super) fn settle_as(&mut self, kind: Kind) -> bool {
        *self.column.kind.get_or_insert(kind) == kind
    }

    /// Applies `decimalChar` and `groupChar`.
    pub(super) fn set_marks(&mut self, object: &Object<'_>) -> Result<(), Refusal> {
        let inferred = ("tecknet avgörs av filen", "the mark is inferred from the file");
        let decimal = object.text("decimalChar")?;
        let group = object.text("groupChar")?;
        if decimal.is_some() && decimal == group {
            let english = "different marks for decimals and thousands";
            return Err(object.expected(
                "groupChar",
                "olika tecken för decimaler och tusental",
                english,
            ));
        }

        for (key, mark, is_decimal) in [("groupChar", group, false), ("decimalChar", decimal, true)]
        {
            let Some(mark) = mark else { continue };
            if !self.settle_as(Kind::Number) {
                self.report.note_ignored(object, key);
            } else if mark == "," || mark == "." {
                // A point between thousands implies a decimal comma, and the other way round.
                let decimal_comma = (mark == ",") == is_decimal;
                let stated_before = self.column.decimal_comma.replace(decimal_comma);
                if stated_before.is_some_and(|before| before != decimal_comma) {
                    self.report.note_overridden(&object.place, DECIMAL_CHAR, key);
                }
            } else if is_decimal || !["", "'", "’"].contains(&mark.trim()) {
                self.report.note_unsupported(object, key, inferred);
            }
        }
        Ok(())
    }

    /// Applies the `strptime` pattern that the property `format` of a date states.
    pub(super) fn set_date_pattern(&mut self, object: &Object<'_>, pattern: &str) {
        if pattern == "%Y" {
            self.column.kind = None;
            self.set_type(object, "format", Type::Year);
        } else if !dates::is_supported(pattern) {
            self.report.note_unsupported(object, "format", READ_AS_TEXT);
            self.column.kind = Some(Kind::Text);
        } else if let Some(month_first) = dates::month_first(pattern) {
            let stated_before = self.column.month_first.replace(month_first);
            if stated_before.is_some_and(|before| before != month_first) {
                self.report.note_overridden(&object.place, DATE_ORDER, "format");
            }
        }
    }

    /// Checks the words that the property `key` states for true or for false.
    pub(super) fn check_booleans(
        &mut self,
        object: &Object<'_>,
        key: &str,
        words: &[&str],
        value: bool,
    ) {
        let is_known = |word: &&&str| boolean(word) == Some(value);
        let known_words = words.iter().filter(is_known).count();
        if known_words == words.len() || self.column.kind != Some(Kind::Boolean) {
            return;
        }
        if known_words == 0 {
            self.report.note_unsupported(object, key, READ_AS_TEXT);
            self.column.kind = Some(Kind::Text);
        } else {
            let swedish = "bara ord som ja, nej, true och false läses";
            let english = "only words such as yes, no, true and false are read";
            self.report.note_unsupported(object, key, (swedish, english));
        }
    }

    /// Sets the missing values, without those that are missing in this kind of column anyway.
    pub(super) fn set_missing(&mut self, values: &[&str]) {
        let has_usual = self.column.kind.is_some_and(Kind::has_ranks);
        let is_needed = |value: &&str| !(value.is_empty() || has_usual && is_missing(value));
        let values: BTreeSet<&str> = values.iter().copied().map(trim).filter(is_needed).collect();
        self.column.missing_values = values.into_iter().map(str::to_owned).collect();
    }
}

/// Returns the truth value of a word such as `Ja`.
pub(super) fn boolean(word: &str) -> Option<bool> {
    rank(word, Kind::Boolean, Writing::default()).map(|rank| rank > 0.0)
}
