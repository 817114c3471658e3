//! A reader's choice of chart and view: its URL parameters, and the form that sets them.

use dela_http::request::table::TableRequest;
use dela_tables::schema::Operation;
use dela_tables::{Chart, How, Role, Wish};
use maud::{Markup, html};

use crate::components::layout::Frame;
use crate::i18n::{general, picture as msg};

/// The parameter with the [`View`].
pub(crate) const VIEW: &str = "_view";

const PARAMETERS: [&str; 5] = ["_along", "_measure", "_how", "_by", VIEW];

/// The parameter value for no column.
const NONE: &str = "-";

/// The most columns that each field of the form offers.
const OFFERED_MAX: usize = 60;

/// One way to show a result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    Chart,
    Map,
    Table,
}

impl View {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Chart => "chart",
            Self::Map => "map",
            Self::Table => "table",
        }
    }

    pub(crate) const fn name(self, frame: &Frame) -> &'static str {
        frame.text(match self {
            Self::Chart => general::CHART,
            Self::Map => msg::MAP,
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
    pub(crate) fn take(question: &mut TableRequest) -> Self {
        let taken = PARAMETERS.iter().filter_map(|name| Some((*name, question.take(name)?)));
        let choices = taken.filter(|(_, value)| !value.is_empty()).collect();
        Self { choices }
    }

    /// Takes one more parameter, and returns its value.
    pub(crate) fn take_also(
        &mut self,
        name: &'static str,
        question: &mut TableRequest,
    ) -> Option<String> {
        let value = question.take(name).filter(|it| !it.is_empty())?;
        self.choices.push((name, value.clone()));
        Some(value)
    }

    /// Returns the chart's parameters.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.choices.iter().map(|(name, value)| (*name, value.as_str()))
    }

    /// Returns the only view to show, if one is chosen.
    pub(crate) fn view(&self) -> Option<View> {
        [View::Chart, View::Map, View::Table]
            .into_iter()
            .find(|it| self.pairs().any(|pair| pair == (VIEW, it.word())))
    }

    pub(crate) fn wish(&self) -> Wish<'_> {
        let given = |name| self.pairs().find(|(one, _)| *one == name).map(|(_, value)| value);
        let how = match given("_how") {
            _ if given("_measure") == Some(NONE) => Some(How::Count),
            Some("each") => Some(How::Each),
            Some("count") => Some(How::Count),
            Some("sum") => Some(How::Sum),
            Some("mean") => Some(How::Mean),
            Some("median") => Some(How::Median),
            _ => None,
        };
        Wish { along: given("_along"), measure: given("_measure"), how, by: given("_by") }
    }
}

/// Returns the parameters that draw a chart's axis, measure and lines.
pub(crate) fn parameters(chart: &Chart) -> Vec<(String, String)> {
    let how = match chart.operation {
        Operation::Count => "count",
        Operation::Sum => "sum",
        Operation::Mean => "mean",
        Operation::Median => "median",
        _ => "each",
    };
    let measure = chart.measure.as_deref().unwrap_or(NONE);
    let by = chart.by.as_deref().unwrap_or(NONE);
    let all = [("_along", &*chart.along), ("_measure", measure), ("_how", how), ("_by", by)];
    all.map(|(name, value)| (name.to_owned(), value.to_owned())).into()
}

const fn is_axis(role: Role) -> bool {
    matches!(role, Role::Time | Role::Scale | Role::Category)
}

/// Returns the columns with a wanted role, as the value and text of an option.
fn offered(
    columns: &[(String, Role)],
    is_wanted: fn(Role) -> bool,
) -> impl Iterator<Item = (&str, &str)> {
    columns.iter().filter(move |it| is_wanted(it.1)).take(OFFERED_MAX).map(|it| (&*it.0, &*it.0))
}

/// Returns the form that chooses a chart. It starts from the chart that is shown, if any.
pub(crate) fn form(
    frame: &Frame,
    columns: &[(String, Role)],
    chart: Option<&Chart>,
    options: &ChartOptions,
    action: &str,
    kept: &Markup,
) -> Markup {
    if offered(columns, is_axis).next().is_none() {
        return html! {};
    }
    let field = |name: &str, label, chosen: Option<&str>, choices: Vec<(&str, &str)>| {
        let id = format!("chart{name}");
        html! {
            div {
                label for=(id) { (frame.text(label)) }
                select id=(id) name=(name) {
                    @let missing = chosen.filter(|it| choices.iter().all(|(value, _)| value != it));
                    @for (value, text) in choices.into_iter().chain(missing.zip(missing)) {
                        option value=(value) selected[Some(value) == chosen] { (text) }
                    }
                }
            }
        }
    };
    let wish = options.wish();
    let (along, measure, by) = chart.map_or((wish.along, wish.measure, wish.by), |chart| {
        (Some(chart.along.as_str()), chart.measure.as_deref(), chart.by.as_deref())
    });
    let measures = [(NONE, frame.text(general::NUMBER_OF_ROWS))].into_iter();
    let measures = measures.chain(offered(columns, |role| role == Role::Measure)).collect();
    let lines = [(NONE, frame.text(general::NO_BREAKDOWN))].into_iter();
    let lines = lines.chain(offered(columns, |role| role == Role::Category)).collect();
    let how = options.pairs().find(|(name, _)| *name == "_how").map(|(_, how)| how);
    let ways = [
        ("", msg::WHAT_FITS),
        ("each", msg::EACH),
        ("sum", msg::SUM),
        ("mean", msg::MEAN),
        ("median", msg::MEDIAN),
    ];
    let ways = ways.map(|(value, name)| (value, frame.text(name))).into();
    html! {
        details.change open[chart.is_none() && wish != Wish::default()] {
            summary { (frame.text(if chart.is_some() { msg::CHANGE } else { msg::CREATE })) }
            form method="get" action=(action) {
                (kept)
                (field("_measure", msg::MEASURE, measure, measures))
                (field("_how", msg::HOW, how, ways))
                (field("_along", msg::ALONG, along, offered(columns, is_axis).collect()))
                @if chart.is_none_or(|chart| chart.step.is_some()) { (field("_by", general::LINES, by, lines)) }
                button.button type="submit" { (frame.text(msg::DRAW)) }
            }
        }
    }
}
