//! The chart of the review: its title, the charts to pick from, and the panel with its settings.

use std::collections::BTreeMap;

use dela_catalogue::language::Words;
use dela_core::tables::is_small;
use dela_tables::limits::CHART_TEXT_BYTES_MAX;
use dela_tables::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, TableSchema};
use dela_tables::{Chart, Kind, Role, TableFile};
use maud::{Html, html};

use super::edits::Effect;
use super::form::Form;
use super::view::Panel;
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::admin::waiting::WaitingFile;
use crate::components::html_source::HtmlSource as _;
use crate::components::map;
use crate::components::text::one_line;
use crate::components::visualisation::{self, thumbnail};
use crate::i18n::{general, review as msg};
use crate::public::table::truncate;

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
fn current_spec(file: &WaitingFile) -> Option<ChartSpec> {
    let chosen = match &file.schemas.first()?.chart {
        ChartChoice::Chosen(spec) => Some(spec),
        _ => None,
    };
    let Some(chart) = &file.chart else { return chosen.cloned() };
    let mut spec = chart.spec();
    spec.only.extend(chart.latest.iter().map(|key| (key.clone(), String::new())));
    // With one row in each group, the chart shows the values as they are. Later editions may have
    // more rows, so the chosen operation stays.
    if let Some(chosen) = chosen {
        spec.operation = chosen.operation;
    }
    Some(spec)
}

/// Shows the chart and the map of the main table, with the fields that change the chart. Reads the
/// disk.
pub(super) fn section(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    let file = form.file;
    let Some(schema) = file.schemas.first() else { return html! {} };
    let loaded = form.main.filter(|table| is_small(table)).and_then(|table| table.load().ok());
    let title = schema.chart_title.as_deref().unwrap_or_default();
    let is_open = form.view.panel == Some(Panel::Chart);
    let candidates = chart_choices(form);

    html! {
        div #chart tabindex="-1" {
            h2 { (form.text(general::CHART)) }
            @if is_open || !candidates.is_empty() || !title.is_empty() {
                (form.fields().input(Input::new("chart_title", msg::CHART_TITLE, title).hint(msg::CHART_TITLE_HINT)))
            }
            @match &file.chart {
                Some(chart) => (visualisation::figure_beside_rows(frame, chart)),
                None if matches!(schema.chart, ChartChoice::Chosen(_)) => p.errors role="alert" { (form.text(msg::NOT_DRAWN)) },
                None => p.quiet { (form.text(msg::NO_CHART)) },
            }
            (candidates)
            @if is_open { (panel(form, schema)) } @else { p.buttons {
                @if !candidates.is_empty() { (form.button("show-chart", msg::SHOW_CHART)) }
                (form.opener(Panel::Chart, msg::OWN_CHART))
            } }
            @if let Some(map) = loaded.and_then(|table| map::glance(frame, &table, None)) { (map) }
        }
    }
}

/// Returns a text that is the same for the same answers in the panel.
fn answers_digest<'a>(answer: impl Fn(&str) -> &'a str, fixed: usize) -> String {
    let names = ["along", "measure", "operation", "by"].map(str::to_owned).into_iter();
    let names = names.chain((0..fixed).map(|number| format!("only-{number}")));
    let values: Vec<String> = names.map(|name| one_line(answer(&name))).collect();
    blake3::hash(values.join("\n").as_bytes()).to_string()
}

/// A column that the lists in the panel can offer.
struct ChartableColumn<'a> {
    name: &'a str,
    role: Option<Role>,
    kind: Option<Kind>,
}

/// Returns the derived columns, which only charts have, and then those of the file's schema.
fn chartable_columns<'a>(
    form: &Form<'_>,
    schema: &'a TableSchema,
    chart_columns: &'a [(String, Role)],
) -> Vec<ChartableColumn<'a>> {
    let mut columns = Vec::new();
    for (name, role) in chart_columns {
        let is_derived = schema.columns.iter().all(|column| column.name != *name);
        if is_derived {
            let kind = (*role == Role::Measure).then_some(Kind::Number);
            columns.push(ChartableColumn { name, role: Some(*role), kind });
        }
    }
    for (place, column) in schema.columns.iter().enumerate() {
        let role = form.main.and_then(|table| Some(table.fields().get(place)?.role()));
        columns.push(ChartableColumn { name: &column.name, role, kind: column.kind });
    }
    columns
}

fn panel(form: &Form<'_>, schema: &TableSchema) -> Html {
    let spec = current_spec(form.file).unwrap_or_default();
    let chart_columns = form.main.map_or_default(TableFile::chart_columns);
    let chartable = chartable_columns(form, schema, &chart_columns);

    let options_for = |no_column: Option<Words>,
                       is_offered: &dyn Fn(&ChartableColumn<'_>) -> bool| {
        let columns = chartable.iter().filter(|column| is_offered(column)).take(OFFERED_MAX);
        let options = columns.map(|column| (column.name.to_owned(), truncate(column.name)));
        let no_column = no_column.map(|label| (String::new(), form.text(label).to_owned()));
        no_column.into_iter().chain(options).collect::<Vec<_>>()
    };
    let axes =
        options_for(None, &|column| !matches!(column.role, Some(Role::Measure | Role::Other)));
    let measures = options_for(Some(msg::COUNT), &|column| column.kind == Some(Kind::Number));
    let lines = options_for(Some(general::NO_BREAKDOWN), &|column| {
        matches!(column.role, None | Some(Role::Category))
    });

    let Some((first_axis, _)) = axes.first() else {
        return html! { p #panel { (form.text(msg::NOTHING_TO_DRAW)) } };
    };
    let along = if spec.along.is_empty() { first_axis } else { &spec.along };
    let suggested =
        chart_columns.iter().find(|(_, role)| spec.along.is_empty() && *role == Role::Measure);
    let measure =
        spec.measure.as_deref().or(suggested.map(|(name, _)| &**name)).unwrap_or_default();
    let operation = OPERATIONS.iter().find(|(_, operation, _)| *operation == spec.operation);
    let operation = operation.map_or("each", |(value, ..)| value);
    let operations = OPERATIONS.map(|(value, _, label)| (value, form.text(label)));
    let by = spec.by.as_deref().unwrap_or_default();

    // The form carries the values as shown, so that saving can tell whether the user changed any.
    let shown_answer = |name: &str| match name {
        "along" => along.as_str(),
        "measure" => measure,
        "operation" => operation,
        "by" => by,
        _ => {
            let number = name.strip_prefix("only-").and_then(|number| number.parse().ok());
            number.and_then(|number| spec.only.values().nth(number)).map_or("", String::as_str)
        }
    };

    form.panel(form.text(msg::OWN_CHART), "chart", &html! {
        input type="hidden" name="chart_shown" value=(answers_digest(shown_answer, spec.only.len()));
        (form.select(Input::new("along", msg::ALONG, along).hint(msg::ALONG_HINT), &axes))
        (form.select(Input::new("measure", msg::MEASURE, measure), &measures))
        (form.fields().select(Input::new("operation", msg::OPERATION, operation), &operations))
        (form.select(Input::new("by", general::LINES, by), &lines))
        @for (number, (name, value)) in spec.only.iter().enumerate() { (fixed_value_select(form, number, name, value)) }
        p { (super::button(form.ui, "plain", "suggest-chart", &form.text(msg::SUGGEST))) }
    })
}

/// The list that chooses the value at which a column is fixed.
fn fixed_value_select(form: &Form<'_>, number: usize, name: &str, fixed: &str) -> Html {
    let values = form.main.and_then(|table| table.values(name, OFFERED_MAX).ok());
    let others = values.iter().flatten().map(String::as_str);
    let others = others.filter(|value| *value != fixed && !value.trim().is_empty());
    let id = format!("only-{number}");
    html! {
        div.field {
            label for=(id) { (form.text(msg::ONLY)) " " (truncate(name)) }
            select id=(id) name=(id) {
                @if fixed.is_empty() {
                    option value="" selected { (form.text(msg::LATEST)) }
                } @else {
                    option value=(fixed) selected { (truncate(fixed)) }
                    option value="" { (form.text(msg::ONLY_IF_NEEDED)) }
                }
                @for value in others { option value=(value) { (truncate(value)) } }
            }
        }
    }
}

/// Applies the fields of the chart to the main table's `schema`. Reads the disk.
pub(super) fn apply(
    schema: &mut TableSchema,
    file: &WaitingFile,
    fields: &Fields,
    effect: &mut Effect,
) {
    let before = schema.clone();
    if let Some(title) = fields.sent("chart_title").map(one_line)
        && title != one_line(schema.chart_title.as_deref().unwrap_or_default())
    {
        schema.chart_title = Some(title).filter(|title| !title.is_empty());
    }

    let spec = current_spec(file).unwrap_or_default();
    let picked = fields.value("candidate");
    let has_new_settings = fields
        .sent("chart_shown")
        .is_some_and(|shown| shown != answers_digest(|name| fields.value(name), spec.only.len()));
    if fields.value("do") == "suggest-chart" {
        schema.chart = ChartChoice::Automatic;
    } else if has_new_settings || (fields.value("do") == "chart" && picked.is_empty()) {
        schema.chart = ChartChoice::Chosen(chosen_spec(schema, &spec, fields));
        effect.needs_look = true;
    } else if !picked.is_empty() {
        let offered = offered_charts(file, file.table().as_ref());
        let chosen = picked.parse().ok().and_then(|number: usize| offered.get(number));
        schema.chart = chosen.map_or(ChartChoice::None, |chart| ChartChoice::Chosen(chart.spec()));
    }

    if *schema != before {
        // Arithmetic is drawn only for a confirmed schema, and the result must show it.
        schema.status = Status::Confirmed;
    }
}

/// Returns the chosen chart, and marks its measure as one.
fn chosen_spec(schema: &mut TableSchema, before: &ChartSpec, fields: &Fields) -> ChartSpec {
    // The column may exist only for charts. With an unknown one, the page says that nothing is drawn.
    let column_named_in = |field| {
        Some(fields.value(field).to_owned())
            .filter(|name| (1..=CHART_TEXT_BYTES_MAX).contains(&name.len()))
    };

    let mut spec = ChartSpec::default();
    spec.along = column_named_in("along").unwrap_or_default();
    spec.measure = column_named_in("measure");
    spec.by = column_named_in("by").filter(|by| *by != spec.along);
    let operation = OPERATIONS.iter().find(|(value, ..)| *value == fields.value("operation"));
    spec.operation = match operation {
        _ if spec.measure.is_none() => Operation::Count,
        Some((_, operation, _)) => *operation,
        None => Operation::Each,
    };
    spec.only = fixed_values(&spec, before, fields);

    if let Some(measure) =
        schema.columns.iter_mut().find(|column| Some(&column.name) == spec.measure.as_ref())
    {
        measure.meaning.role = Some(ColumnRole::Measure);
    }
    spec
}

/// Returns the values to fix columns at. One that the previous chart needed, and that the publisher
/// left untouched, does not restrict a different chart.
fn fixed_values(spec: &ChartSpec, before: &ChartSpec, fields: &Fields) -> BTreeMap<String, String> {
    let is_same_chart =
        (&spec.along, &spec.by, spec.operation) == (&before.along, &before.by, before.operation);

    let mut fixed = BTreeMap::new();
    for (number, (name, old_value)) in before.only.iter().enumerate() {
        let value = fields.value(&format!("only-{number}"));
        let is_drawn = *name == spec.along || Some(name) == spec.by.as_ref();
        let applies = !value.is_empty() && !is_drawn && (is_same_chart || value != old_value);
        if applies {
            fixed.insert(name.clone(), value.to_owned());
        }
    }
    fixed
}

/// Computes the charts to pick from, other than the one that is shown. It reads the disk.
fn offered_charts(file: &WaitingFile, main: Option<&TableFile>) -> Vec<Chart> {
    let Some(table) = main.filter(|table| !file.is_misfit() && table.fits_in_memory()) else {
        return Vec::new();
    };
    // A table that cannot be read has its own message on the page.
    let mut offers = table.chart_candidates().unwrap_or_default();
    offers.retain(|offer| file.chart.as_ref().is_none_or(|shown| shown.series != offer.series));
    offers
}

/// Shows those charts as choices. The one in advance changes nothing.
fn chart_choices(form: &Form<'_>) -> Html {
    let charts = offered_charts(form.file, form.main);
    let has_chart = form.file.chart.is_some();
    let choice = |value: &str, label: &Html| {
        html! { label { input type="radio" name="candidate" value=(value) checked[value.is_empty()]; (label) } }
    };
    let text = |words| html! { (form.text(words)) };
    html! {
        @if has_chart || !charts.is_empty() { fieldset.field {
            legend { (form.text(msg::CANDIDATES)) }
            div.offers {
                (choice("", &text(if has_chart { msg::KEEP_CHART } else { msg::HIDE_CHART })))
                @for (number, chart) in charts.iter().enumerate() {
                    (choice(&number.to_string(), &thumbnail::show(form.ui.language(), chart)))
                }
                @if has_chart { (choice("none", &text(msg::HIDE_CHART))) }
            }
        } }
    }
}
