//! The correction of a table's default chart: its axis, measure, operation and lines, or none.

use crate::admin::AdminUi;
use crate::admin::files::Chosen;
use crate::components::visualisation::thumbnail;
use dela_tables::limits::CHART_TEXT_BYTES_MAX;
use std::collections::BTreeMap;

use dela_catalogue::language::Words;
use dela_tables::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, TableSchema};
use dela_tables::{Chart, Kind, Role, TableFile};
use maud::{Markup, html};

use super::corrections::Forms;
use super::layout::select;
use crate::admin::auth::Fields;
use crate::admin::field::Line;
use crate::admin::waiting::WaitingFile;
use crate::i18n::{general, review as msg};
use crate::public::table::cut;

/// How many columns or values each list offers: more than there are municipalities.
const OFFERED_MAX: usize = 400;

const OPERATIONS: [(&str, Operation, Words); 4] = [
    ("each", Operation::Each, msg::EACH),
    ("sum", Operation::Sum, general::SUM),
    ("mean", Operation::Mean, msg::MEAN),
    ("median", Operation::Median, msg::MEDIAN),
];

/// Returns the chart that is shown, or else the one that was chosen and cannot be drawn. A column
/// that follows the latest period is fixed at an empty value.
fn current(file: &WaitingFile) -> Option<ChartSpec> {
    let shown = |chart: &Chart| {
        let mut spec = chart.spec();
        spec.only.extend(chart.latest.iter().map(|key| (key.clone(), String::new())));
        spec
    };
    file.chart.as_ref().map(shown).or_else(|| match &file.schemas.first()?.chart {
        ChartChoice::Chosen(spec) => Some(spec.clone()),
        _ => None,
    })
}

/// The form for the chart.
pub(super) fn form(forms: &Forms<'_>, read: &TableSchema) -> Markup {
    let spec = current(forms.file).unwrap_or_default();
    let drawn = forms.table.map(TableFile::chart_columns).unwrap_or_default();
    let derived = drawn.iter().filter(|(name, _)| read.columns.iter().all(|it| it.name != *name));
    let derived = derived
        .map(|(name, role)| (name, Some(*role), (*role == Role::Measure).then_some(Kind::Number)));
    let own = read.columns.iter().enumerate().map(|(place, it)| {
        (&it.name, forms.table.and_then(|table| Some(table.fields().get(place)?.role())), it.kind)
    });
    let all: Vec<_> = derived.chain(own).collect();
    let list = |none: Option<Words>, is_offered: &dyn Fn(Option<Role>, Option<Kind>) -> bool| {
        let columns = all.iter().filter(|(_, role, kind)| is_offered(*role, *kind));
        let columns = columns.take(OFFERED_MAX).map(|(name, ..)| ((*name).clone(), cut(name)));
        let none = none.map(|label| (String::new(), forms.text(label).to_owned()));
        none.into_iter().chain(columns).collect::<Vec<_>>()
    };
    let axes = list(None, &|role, _| !matches!(role, Some(Role::Measure | Role::Other)));
    let measures = list(Some(msg::COUNT), &|_, kind| kind == Some(Kind::Number));
    let lines = list(Some(general::NO_BREAKDOWN), &|role, _| {
        role.is_none_or(|role| role == Role::Category)
    });
    let Some((first_axis, _)) = axes.first() else { return html! {} };
    let along = if spec.along.is_empty() { first_axis } else { &spec.along };
    let suggested = drawn.iter().find(|(_, role)| spec.along.is_empty() && *role == Role::Measure);
    let measure = spec.measure.as_deref().or(suggested.map(|it| &*it.0)).unwrap_or_default();
    let operation = OPERATIONS.iter().find(|(_, operation, _)| *operation == spec.operation);
    let operation = operation.map_or("each", |(value, ..)| value);
    let operations = OPERATIONS.map(|(value, _, label)| (value, forms.text(label)));
    let title = read.chart_title.as_deref().unwrap_or_default();
    let fields = html! {
            (select(forms, Line::new("along", msg::ALONG, along).hint(msg::ALONG_HINT), &axes))
            (select(forms, Line::new("measure", msg::MEASURE, measure), &measures))
            (forms.fields().select(Line::new("operation", msg::OPERATION, operation), &operations))
            (select(forms, Line::new("by", general::LINES, spec.by.as_deref().unwrap_or_default()), &lines))
            @for (number, (name, value)) in spec.only.iter().enumerate() { (only(forms, number, name, value)) }
    (forms.fields().line(Line::new("chart_title", msg::CHART_TITLE, title).hint(msg::CHART_TITLE_HINT)))
            p.buttons {
                button.button type="submit" name="do" value="chart" { (forms.text(msg::DRAW)) }
                button.button.second type="submit" name="do" value="suggest-chart" { (forms.text(msg::SUGGEST)) }
                button.button.second type="submit" name="do" value="no-chart" { (forms.text(msg::HIDE_CHART)) }
            }
        };
    forms.section("default-chart", general::CHART, &fields)
}

/// The list that chooses the value at which a column is fixed.
fn only(forms: &Forms<'_>, number: usize, name: &str, fixed: &str) -> Markup {
    let values = forms.table.and_then(|table| table.values(name, OFFERED_MAX).ok());
    let others = values.iter().flatten().map(String::as_str);
    let others = others.filter(|value| *value != fixed && !value.trim().is_empty());
    let id = format!("only-{number}");
    html! {
        div.field {
            label for=(id) { (forms.text(msg::ONLY)) " " (cut(name)) }
            select id=(id) name=(id) {
                @if fixed.is_empty() {
                    option value="" selected { (forms.text(msg::LATEST)) }
                } @else {
                    option value=(fixed) selected { (cut(fixed)) }
                    option value="" { (forms.text(msg::ONLY_IF_NEEDED)) }
                }
                @for value in others { option value=(value) { (cut(value)) } }
            }
        }
    }
}

/// Applies the form to `schema`.
pub(super) fn apply(schema: &mut TableSchema, file: &WaitingFile, fields: &Fields) {
    // Arithmetic is drawn only for a confirmed schema, and the result must show it.
    schema.status = Status::Confirmed;
    schema.chart_title =
        Some(fields.one("chart_title").to_owned()).filter(|_| fields.one("do") == "chart");
    schema.chart = match fields.one("do") {
        "no-chart" => ChartChoice::None,
        "suggest-chart" => ChartChoice::Automatic,
        _ => ChartChoice::Chosen(choose(schema, &current(file).unwrap_or_default(), fields)),
    };
}

/// Returns the chosen chart, and marks its measure as one.
fn choose(schema: &mut TableSchema, before: &ChartSpec, fields: &Fields) -> ChartSpec {
    // The column may exist only for charts. With an unknown one, the page says that nothing is drawn.
    let named = |field| {
        Some(fields.one(field).to_owned())
            .filter(|it| (1..=CHART_TEXT_BYTES_MAX).contains(&it.len()))
    };
    let mut spec = ChartSpec::default();
    (spec.along, spec.measure) = (named("along").unwrap_or_default(), named("measure"));
    spec.by = named("by").filter(|by| *by != spec.along);
    let operation = OPERATIONS.iter().find(|(value, ..)| *value == fields.one("operation"));
    spec.operation = match operation {
        _ if spec.measure.is_none() => Operation::Count,
        Some((_, operation, _)) => *operation,
        None => Operation::Each,
    };
    spec.only = fixed_values(&spec, before, fields);
    if let Some(measure) =
        schema.columns.iter_mut().find(|it| Some(&it.name) == spec.measure.as_ref())
    {
        measure.meaning.role = Some(ColumnRole::Measure);
    }
    spec
}

/// Returns the values to fix columns at. One that the previous chart needed, and that the publisher
/// left untouched, does not restrict a different chart.
fn fixed_values(spec: &ChartSpec, before: &ChartSpec, fields: &Fields) -> BTreeMap<String, String> {
    let is_same =
        (&spec.along, &spec.by, spec.operation) == (&before.along, &before.by, before.operation);
    let fixed = before.only.iter().enumerate().filter_map(|(number, (name, old))| {
        let value = fields.one(&format!("only-{number}"));
        let is_drawn = *name == spec.along || Some(name) == spec.by.as_ref();
        let applies = !value.is_empty() && !is_drawn && (is_same || value != old);
        applies.then(|| (name.clone(), value.to_owned()))
    });
    fixed.collect()
}

/// Computes the charts to pick from, if none has been chosen or refused. It reads the disk.
pub(in crate::admin) fn offered(file: &WaitingFile) -> Vec<Chart> {
    let is_open = !file.is_misfit()
        && file.schemas.first().is_some_and(|it| it.chart == ChartChoice::Automatic);
    let Some(table) = is_open.then(|| file.table()).flatten().filter(TableFile::fits_in_memory)
    else {
        return Vec::new();
    };
    // A table that cannot be read has its own message on the page.
    let mut offers = table.chart_candidates().unwrap_or_default();
    offers.retain(|offer| file.chart.as_ref().is_none_or(|shown| shown.series != offer.series));
    offers
}

/// Shows those charts, each with a button. None is chosen in advance.
pub(in crate::admin) fn candidates(
    ui: &AdminUi<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
) -> Markup {
    let charts = offered(file);
    html! {
            @if !charts.is_empty() { form.candidates method="post" action=(ui.path(super::PATH)) {
                (super::hidden_fields(ui, target, file))
                input type="hidden" name="do" value="candidate";
                h2 { (ui.text(msg::CANDIDATES)) }
                p.hint { (ui.text(if file.chart.is_some() { msg::OTHER_CANDIDATES_HINT } else { msg::CANDIDATES_HINT })) }
                div.offers { @for (number, chart) in charts.iter().enumerate() {
                    button type="submit" name="candidate" value=(number) {
                        span.hidden { (ui.text(msg::USE_CHART)) " (" (number + 1) "): " }
                        (thumbnail::show(ui.frame.language, chart))
                    }
                } }
    p { button.button.second type="submit" name="candidate" value="none" { (ui.text(msg::HIDE_CHART)) } }
            } }
        }
}

/// States one of those charts, or no chart. It reads the disk.
pub(super) fn with_candidate(
    mut schema: TableSchema,
    file: &WaitingFile,
    number: Option<usize>,
) -> TableSchema {
    let chosen = number.and_then(|number| offered(file).get(number).map(Chart::spec));
    (schema.status, schema.chart) =
        (Status::Confirmed, chosen.map_or(ChartChoice::None, ChartChoice::Chosen));
    schema
}
