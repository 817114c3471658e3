//! A reader's choice of chart and view: its URL parameters, and the form that sets them.

use dela_catalogue::language::Words;
use dela_core::tables::OpenTable;
use dela_http::request::table::TableRequest;
use dela_tables::schema::Operation;
use dela_tables::{Chart, How, Role, Wish};
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::i18n::{general, groups, picture as msg};

/// The parameter with the [`View`].
pub(crate) const VIEW: &str = "_view";

/// The parameter that shows all columns, even if they do not fit the screen.
pub(crate) const WIDE: &str = "_wide";

/// The parameter with the column whose sum opens a list of rows.
pub(crate) const TOTAL: &str = "_total";

const PARAMETERS: [&str; 7] = ["_along", "_measure", "_how", "_by", VIEW, WIDE, TOTAL];

/// The parameter value for no column.
const NONE: &str = "-";

/// The calculations in the list of what to show: the suffix of `_measure`, the value of `_how` that it
/// stands for, and its words.
const CALCULATIONS: [(&str, &str, Words); 3] = [
    ("__sum", "sum", msg::SUM_OF),
    ("__avg", "mean", msg::MEAN_OF),
    ("__median", "median", msg::MEDIAN_OF),
];

/// The most columns that each field of the form offers.
const OFFERED_MAX: usize = 60;

/// One way to show a result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    Chart,
    Map,
    Cross,
    Table,
}

impl View {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Chart => "chart",
            Self::Map => "map",
            Self::Cross => "cross",
            Self::Table => "table",
        }
    }

    pub(crate) const fn name(self, frame: &Frame) -> &'static str {
        frame.text(match self {
            Self::Chart => general::CHART,
            Self::Map => msg::MAP,
            Self::Cross => groups::CROSS_TABLE,
            Self::Table => msg::TABLE,
        })
    }
}

/// A reader's choice of chart, from the parameters of a URL.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChartOptions {
    choices: Vec<(&'static str, String)>,
}

impl ChartOptions {
    /// Removes the chart's parameters from a table request.
    pub(crate) fn take(table_request: &mut TableRequest) -> Self {
        let taken = PARAMETERS.iter().filter_map(|name| Some((*name, table_request.take(name)?)));
        let choices = taken.filter(|(_, value)| !value.is_empty()).collect();
        Self { choices }
    }

    /// Splits a measure such as `Belopp__sum`, which the form sends, into its column and `_how`.
    pub(crate) fn split_measure(&mut self, table: &OpenTable) {
        let Some(measure) = self.wish().measure.filter(|name| table.field(name).is_none()) else {
            return;
        };
        let split = CALCULATIONS.iter().find_map(|(suffix, how, _)| {
            Some((measure.strip_suffix(suffix)?.to_owned(), (*how).to_owned()))
        });

        if let Some((column, how)) = split {
            self.choices.retain(|(name, _)| !matches!(*name, "_measure" | "_how"));
            self.choices.extend([("_measure", column), ("_how", how)]);
        }
    }

    /// Takes one more parameter, and returns its value.
    pub(crate) fn take_also(
        &mut self,
        name: &'static str,
        table_request: &mut TableRequest,
    ) -> Option<String> {
        let value = table_request.take(name).filter(|value| !value.is_empty())?;
        self.choices.push((name, value.clone()));
        Some(value)
    }

    /// Returns the chart's parameters.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.choices.iter().map(|(name, value)| (*name, value.as_str()))
    }

    /// Returns the only view to show, if one is chosen.
    pub(crate) fn view(&self) -> Option<View> {
        [View::Chart, View::Map, View::Cross, View::Table]
            .into_iter()
            .find(|view| self.pairs().any(|pair| pair == (VIEW, view.word())))
    }

    pub(crate) fn totalled(&self) -> Option<&str> {
        self.pairs().find(|(name, _)| *name == TOTAL).map(|(_, column)| column)
    }

    pub(crate) fn is_wide(&self) -> bool {
        self.pairs().any(|(name, _)| name == WIDE)
    }

    pub(crate) fn wish(&self) -> Wish<'_> {
        let value_of = |name| self.pairs().find(|(key, _)| *key == name).map(|(_, value)| value);
        let how = match value_of("_how") {
            _ if value_of("_measure") == Some(NONE) => Some(How::Count),
            Some("each") => Some(How::Each),
            Some("count") => Some(How::Count),
            Some("sum") => Some(How::Sum),
            Some("mean") => Some(How::Mean),
            Some("median") => Some(How::Median),
            _ => None,
        };
        Wish { along: value_of("_along"), measure: value_of("_measure"), how, by: value_of("_by") }
    }
}

/// Returns the parameters that draw a chart's axis, measure and lines.
pub(crate) fn parameters(chart: &Chart) -> Vec<(String, String)> {
    let how = how_word(chart.operation);
    let measure = chart.measure.as_deref().unwrap_or(NONE);
    let by = chart.by.as_deref().unwrap_or(NONE);
    let all = [("_along", &*chart.along), ("_measure", measure), ("_how", how), ("_by", by)];
    all.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
}

const fn how_word(operation: Operation) -> &'static str {
    match operation {
        Operation::Count => "count",
        Operation::Sum => "sum",
        Operation::Mean => "mean",
        Operation::Median => "median",
        _ => "each",
    }
}

/// Returns the value and the text of each thing that a chart can show. A column alone is drawn in the
/// way that suits it.
fn measure_options(frame: &Frame, columns: &[(String, Role)]) -> Vec<(String, String)> {
    let mut options = vec![(NONE.to_owned(), frame.text(general::NUMBER_OF_ROWS).to_owned())];
    for (column, _) in offered_columns(columns, |role| role == Role::Measure) {
        options.push((column.to_owned(), column.to_owned()));
        for (suffix, _, words) in CALCULATIONS {
            options.push((format!("{column}{suffix}"), format!("{} {column}", frame.text(words))));
        }
    }
    options
}

/// Returns the entry of [`measure_options`] for the chart that is shown, or else for the reader's
/// choice.
fn chosen_measure(chart: Option<&Chart>, options: &ChartOptions) -> Option<String> {
    let asked = options.pairs().find(|(name, _)| *name == "_how").map(|(_, how)| how);
    let (measure, how) = match chart {
        Some(chart) => (chart.measure.as_deref()?, Some(how_word(chart.operation))),
        None => (options.wish().measure?, asked),
    };
    let calculation = CALCULATIONS.iter().find(|(_, word, _)| Some(*word) == how);
    Some(format!("{measure}{}", calculation.map_or("", |(suffix, ..)| suffix)))
}

const fn is_axis(role: Role) -> bool {
    matches!(role, Role::Time | Role::Scale | Role::Category)
}

/// Returns the columns with a wanted role, as the value and text of an option.
fn offered_columns(
    columns: &[(String, Role)],
    is_wanted: fn(Role) -> bool,
) -> impl Iterator<Item = (&str, &str)> {
    let wanted = columns.iter().filter(move |(_, role)| is_wanted(*role));
    wanted.take(OFFERED_MAX).map(|(name, _)| (name.as_str(), name.as_str()))
}

/// Returns the form that chooses a chart. It starts from the chart that is shown, if any.
pub(crate) fn form(
    frame: &Frame,
    columns: &[(String, Role)],
    chart: Option<&Chart>,
    options: &ChartOptions,
    action: &str,
    hidden_fields: &Html,
) -> Html {
    if offered_columns(columns, is_axis).next().is_none() {
        return html! {};
    }

    let wish = options.wish();
    let (along, by) = match chart {
        Some(chart) => (Some(chart.along.as_str()), chart.by.as_deref()),
        None => (wish.along, wish.by),
    };
    let measure = chosen_measure(chart, options);
    let measures = measure_options(frame, columns);
    let measures = measures.iter().map(|(value, text)| (value.as_str(), text.as_str())).collect();
    let line_options = [(NONE, frame.text(general::NO_BREAKDOWN))].into_iter();
    let line_options =
        line_options.chain(offered_columns(columns, |role| role == Role::Category)).collect();

    html! {
        details.change open[chart.is_none() && wish != Wish::default()] {
            summary { (frame.text(if chart.is_some() { msg::CHANGE } else { msg::CREATE })) }
            form method="get" action=(action) {
                (hidden_fields)
                (select_field(frame, "_measure", msg::MEASURE, measure.as_deref(), measures))
                (select_field(frame, "_along", msg::ALONG, along, offered_columns(columns, is_axis).collect()))
                @if chart.is_none_or(|chart| chart.step.is_some()) { (select_field(frame, "_by", general::LINES, by, line_options)) }
                button.button type="submit" { (frame.text(msg::DRAW)) }
            }
        }
    }
}

/// Shows a list of options, each a value and its text. It adds the chosen value if they lack it.
fn select_field(
    frame: &Frame,
    name: &str,
    label: Words,
    chosen: Option<&str>,
    options: Vec<(&str, &str)>,
) -> Html {
    let id = format!("chart{name}");
    let unlisted = chosen.filter(|chosen| options.iter().all(|(value, _)| value != chosen));
    let unlisted_option = unlisted.map(|value| (value, value));
    html! {
        div {
            label for=(id) { (frame.text(label)) }
            select id=(id) name=(name) {
                @for (value, text) in options.into_iter().chain(unlisted_option) {
                    option value=(value) selected[Some(value) == chosen] { (text) }
                }
            }
        }
    }
}
