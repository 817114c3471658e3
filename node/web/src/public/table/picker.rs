//! The list from which a reader picks the lines, bars or municipalities to show.
//!
//! The page redirects the form's parameters to an ordinary filter, so that a view has one URL.

use dela_http::request::table::TableRequest;
use dela_tables::schema::Operation;
use dela_tables::{BETWEEN, Chart, Field, Kind, QueryError, Role};
use maud::{Html, html};

use super::filters::equal_to;
use super::sheet::TableView;
use crate::components::layout::Frame;
use crate::i18n::{general, picture as msg};

/// The most values in the list, and their most bytes: all municipalities and counties fit.
pub(super) const VALUES_MAX: usize = 400;
const BYTES_MAX: usize = 6_000;

const COLUMN: &str = "_pick_in";
const VALUE: &str = "_pick";

pub(crate) struct Picker {
    field: Field,
    values: Vec<String>,
    /// The parameters that keep the chart as it is when its rows change.
    chart: Vec<(String, String)>,
    has_lines: bool,
}

impl Picker {
    /// Lists the first of some columns that has a few names. It reads the disk.
    pub(crate) fn new<'a>(
        sheet: &TableView,
        keys: impl Iterator<Item = &'a str>,
        chart: Option<&Chart>,
    ) -> Result<Option<Self>, QueryError> {
        let has_names = |field: &&Field| {
            (field.role() == Role::Category || field.column().kind() == Kind::Text)
                && (2..=VALUES_MAX).contains(&field.distinct())
        };
        let found = keys.filter_map(|key| sheet.table.field(key)).find(has_names);
        let Some(field) = found else { return Ok(None) };
        if sheet.quote_path().is_none() {
            return Ok(None);
        }

        let mut values = sheet.table.values(field.key(), VALUES_MAX)?;
        values.retain(|value| !value.trim().is_empty());
        if values.iter().map(String::len).sum::<usize>() > BYTES_MAX {
            return Ok(None);
        }

        let has_lines = chart.is_some_and(|chart| chart.step.is_some());
        let chart = chart.map_or_default(|chart| chart_parameters(sheet, chart, field));
        Ok(Some(Self { field: field.clone(), values, chart, has_lines }))
    }

    pub(super) fn form(&self, frame: &Frame, sheet: &TableView) -> Html {
        let equal_key = equal_to(&self.field);
        let list_key = format!("{}__in", self.field.key());
        let list = sheet.parameter(&list_key);
        let chosen: Vec<&str> = list
            .split(if list.contains(BETWEEN) { BETWEEN } else { ',' })
            .chain([sheet.parameter(&equal_key)])
            .collect();

        let is_set_by_form = |name: &str| {
            name == equal_key
                || name == list_key
                || self.chart.iter().any(|(option, _)| option == name)
        };
        let hidden = sheet
            .non_empty_pairs()
            .chain(sheet.chart.pairs())
            .filter(|(name, _)| !is_set_by_form(name))
            .chain(self.chart.iter().map(|(name, value)| (name.as_str(), value.as_str())))
            .chain([(COLUMN, self.field.key())]);

        html! {
            details.picker name="actions" {
                summary { (frame.text(msg::SELECT)) " " (sheet.title(&self.field)) }
                form method="get" action=(sheet.path()) {
                    (sheet.hidden_fields(frame, hidden))
                    fieldset data-find=(frame.text(msg::FIND)) {
                        legend { (sheet.title(&self.field)) @if self.has_lines { ". " (frame.text(msg::SIX_LINES)) } }
                        div { @for value in &self.values {
                            label {
                                input type="checkbox" name=(VALUE) value=(value) checked[chosen.contains(&value.as_str())];
                                (sheet.wording(&self.field, value))
                            }
                        } }
                    }
                    button.button type="submit" { (frame.text(general::SHOW)) }
                }
            }
        }
    }
}

/// Returns the parameters that draw a chart again, with a line or bar for each value of a column.
fn chart_parameters(sheet: &TableView, chart: &Chart, picked: &Field) -> Vec<(String, String)> {
    let how = match chart.operation {
        Operation::Sum => Some("sum"),
        Operation::Mean => Some("mean"),
        Operation::Median => Some("median"),
        _ => None,
    };

    let choices = [
        ("_along", Some(&*chart.along)),
        ("_measure", chart.measure.as_deref().or(Some("-"))),
        ("_how", how),
        ("_by", chart.step.map(|_| picked.key())),
    ];
    let choices =
        choices.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?.to_owned())));

    // Totals and latest periods are found again, but the publisher's values are not.
    let dela_tables::schema::ChartChoice::Chosen(spec) = &sheet.table.schema().chart else {
        return choices.collect();
    };

    let fixed_values =
        chart.only.iter().filter(|(key, _)| key != picked.key() && spec.only.contains_key(key));
    let fixed_values = fixed_values
        .filter_map(|(key, value)| Some((equal_to(sheet.table.field(key)?), value.clone())));
    choices.chain(fixed_values).collect()
}

/// A submitted list.
pub(crate) struct Picked {
    column: String,
    values: Vec<String>,
}

impl Picked {
    /// Removes the form's parameters from a query. Returns `None` if it was not submitted.
    pub(crate) fn take(table_request: &mut TableRequest) -> Option<Self> {
        let column = table_request.take(COLUMN)?;
        Some(Self {
            column,
            values: table_request
                .rest
                .extract_if(.., |(name, _)| name == VALUE)
                .map(|(_, value)| value)
                .collect(),
        })
    }

    /// Returns the URL of the result.
    pub(crate) fn location(&self, frame: &Frame, sheet: &TableView) -> String {
        let separator =
            if self.values.iter().any(|value| value.contains(',')) { BETWEEN } else { ',' };
        let filter_name =
            sheet.table.field(&self.column).and_then(|field| match self.values.len() {
                0 => None,
                1 => Some(equal_to(field)),
                _ => Some(format!("{}__in", field.key())),
            });

        let values = self.values.join(&separator.to_string());
        let filter = filter_name.as_deref().map(|filter_name| (filter_name, values.as_str()));
        format!("{}#result", sheet.link_with(frame, filter))
    }
}
