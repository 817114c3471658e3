//! Compares a file with the one that its schema was made from.
//!
//! A column for the next period is expected. Another unit or decimal mark is not: such cells still
//! parse, and would be shown a thousand times too large.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::column::Column;
use crate::model::table::{Table, fold_name};
use crate::schema::{ColumnSchema, PeriodPart};
use crate::text::kind::Kind;
use crate::text::period::{Dated, Form};
use crate::text::sentence::{Sentence, excerpt, sentence};

impl Table {
    /// Returns the columns of a schema, with one for each new period of a series that has a column
    /// for each. In a rolling window, as many old periods may be gone.
    pub(super) fn with_new_periods(&self, stated: &[ColumnSchema]) -> Vec<ColumnSchema> {
        let columns_by_series = columns_by_series(stated);
        let stated_names: BTreeSet<_> = stated
            .iter()
            .flat_map(|column| column.header.iter().chain([&column.name]))
            .map(|name| fold_name(name))
            .collect();
        let names_in_file: BTreeSet<_> =
            self.columns.iter().map(|column| fold_name(column.key())).collect();
        let new_keys = self
            .columns
            .iter()
            .map(Column::key)
            .filter(|key| !stated_names.contains(&fold_name(key)));

        let mut columns = stated.to_vec();
        let mut retired = BTreeSet::new();
        for key in new_keys {
            let Some(dated) = Dated::parse(key) else { continue };
            let Some(series) = columns_by_series.get(&(dated.subject, dated.form)) else {
                continue;
            };
            let Some(model) = model_for_next_period(series) else { continue };
            columns.push(ColumnSchema {
                name: key.to_owned(),
                title: None,
                description: None,
                maps_to: None,
                ..model.clone()
            });

            // In a rolling window, each new period may replace an old one that the file lacks.
            let mut names = series.iter().map(|column| &column.name);
            let replaced = names
                .find(|name| !retired.contains(name) && !names_in_file.contains(&fold_name(name)));
            retired.extend(replaced);
        }

        columns.retain(|column| !retired.contains(&column.name));
        columns
    }
}

/// Groups the columns with a period in their headings by their subject and their kind of period.
fn columns_by_series(columns: &[ColumnSchema]) -> BTreeMap<(&str, Form), Vec<&ColumnSchema>> {
    let mut series: BTreeMap<_, Vec<&ColumnSchema>> = BTreeMap::new();
    for column in columns.iter().filter(|column| column.meaning.period != Some(PeriodPart::None)) {
        if let Some(dated) = Dated::parse(column.header.as_ref().unwrap_or(&column.name)) {
            series.entry((dated.subject, dated.form)).or_default().push(column);
        }
    }
    series
}

/// Returns the column that describes a new period of a series, if the series is expected to grow.
fn model_for_next_period<'s>(series: &[&'s ColumnSchema]) -> Option<&'s ColumnSchema> {
    let last = *series.last()?;
    // The new name of a renamed series is unknown.
    let is_renamed = series.iter().any(|column| column.header.is_some());
    let is_series = series.len() > 1 || last.meaning.period == Some(PeriodPart::Heading);
    (is_series && !is_renamed).then_some(last)
}

impl Column {
    /// Returns its unit, or the distinct units of its values.
    pub(super) fn units_text(&self) -> String {
        let of_values = self.heading.meaning.units.values().map(String::as_str);
        let units: BTreeSet<&str> = of_values.chain(self.unit()).collect();
        Vec::from_iter(units).join(", ")
    }

    /// Returns the comma or the point, if its cells have just one of them.
    fn sole_punctuation(&self) -> Option<char> {
        let numbers = || {
            self.different()
                .filter(|text| text.contains(|character: char| character.is_ascii_digit()))
        };
        let marks = [',', '.'].into_iter().filter(|mark| self.values.text.contains(*mark));
        let mut used = marks.filter(|mark| numbers().any(|number| number.contains(*mark)));
        let first = used.next()?;
        used.next().is_none().then_some(first)
    }

    pub(super) fn only_mark(&self) -> Option<char> {
        if self.kind == Kind::Number { self.sole_punctuation() } else { None }
    }

    /// Returns a schema without the statements that this file has outdated, and describes those.
    pub(super) fn without_outdated(&self, schema: &ColumnSchema) -> (ColumnSchema, Vec<Sentence>) {
        let mut schema = schema.clone();
        let mut changes = Vec::new();
        let name = excerpt(self.key());

        let unit = self.units_text();
        // A file that now states the schema's own unit has not changed its meaning.
        let agrees_with_schema = !unit.is_empty() && schema.unit.as_ref() == Some(&unit);
        if let Some(old) = schema.file_unit.clone()
            && old != unit
            && !agrees_with_schema
        {
            schema.unit = None;
            schema.meaning.units.clone_from(&self.heading.meaning.units);
            let [old, unit] =
                [&old, &unit].map(|text| excerpt(if text.is_empty() { "–" } else { text }));
            changes.push(sentence!(
                "Kolumnen ”{name}” har enheten ”{unit}” i filen. Tidigare var den ”{old}”.",
                "The column “{name}” has the unit “{unit}” in the file. It was “{old}”."
            ));
        }

        // If the numbers now have only the grouping mark, their decimals could be read as
        // thousands.
        let grouping_mark = schema.decimal_comma.map(|is_comma| if is_comma { '.' } else { ',' });
        if let Some((old, new)) = schema.file_mark.zip(grouping_mark)
            && old != new
            && self.sole_punctuation() == Some(new)
        {
            schema.kind = None;
            schema.decimal_comma = None;
            changes.push(sentence!(
                "Talen i kolumnen ”{name}” är skrivna med ”{new}”, men decimaltecknet var tidigare \
                 ”{old}”. Kontrollera om ”{new}” avskiljer decimaler eller tusental.",
                "The numbers in the column “{name}” are written with “{new}”, but the decimal mark \
                 was “{old}”. Check whether “{new}” separates decimals or thousands."
            ));
        }
        (schema, changes)
    }
}
