//! The correction of a table's default chart: its axis, measure, operation and lines, or none.

use std::collections::BTreeMap;

use dela_catalogue::language::Words;
use dela_tables::schema::{ChartChoice, ChartSpec, ColumnRole, Operation, Status, TableSchema};
use dela_tables::{Chart, Field, Kind, Role, TableFile};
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

/// Returns the chart that is shown, or else the one that was chosen and cannot be drawn.
fn current(file: &WaitingFile) -> Option<ChartSpec> {
    file.chart.as_ref().map(Chart::spec).or_else(|| match &file.schemas.first()?.chart {
        ChartChoice::Chosen(spec) => Some(spec.clone()),
        _ => None,
    })
}

/// The form for the chart.
pub(super) fn form(forms: &Forms<'_>, read: &TableSchema) -> Markup {
    let spec = current(forms.file).unwrap_or_default();
    let role =
        |place: usize| forms.table.and_then(|table| table.fields().get(place)).map(Field::role);
    let list = |none: Option<Words>, is_offered: &dyn Fn(Option<Role>, Option<Kind>) -> bool| {
        let columns = read.columns.iter().enumerate();
        let columns = columns.filter(|(place, column)| is_offered(role(*place), column.kind));
        let columns = columns.take(OFFERED_MAX).map(|(_, one)| (one.name.clone(), cut(&one.name)));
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
    let mut columns = forms.table.into_iter().flat_map(TableFile::fields);
    let suggested = columns.find(|column| spec.along.is_empty() && column.role() == Role::Measure);
    let measure = spec.measure.as_deref().or(suggested.map(Field::key)).unwrap_or_default();
    let operation = OPERATIONS.iter().find(|(_, operation, _)| *operation == spec.operation);
    let operation = operation.map_or("each", |(value, ..)| value);
    let operations = OPERATIONS.map(|(value, _, label)| (value, forms.text(label)));
    let fields = html! {
        (select(forms, Line::new("along", msg::ALONG, along).hint(msg::ALONG_HINT), &axes))
        (select(forms, Line::new("measure", msg::MEASURE, measure), &measures))
        (forms.fields().select(Line::new("operation", msg::OPERATION, operation), &operations))
        (select(forms, Line::new("by", general::LINES, spec.by.as_deref().unwrap_or_default()), &lines))
        @for (number, (name, value)) in spec.only.iter().enumerate() { (only(forms, number, name, value)) }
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
                option value=(fixed) selected { (cut(fixed)) }
                option value="" { (forms.text(msg::ONLY_IF_NEEDED)) }
                @for value in others { option value=(value) { (cut(value)) } }
            }
        }
    }
}

/// Applies the form to `schema`.
pub(super) fn apply(schema: &mut TableSchema, file: &WaitingFile, fields: &Fields) {
    // Arithmetic is drawn only for a confirmed schema, and the result must show it.
    schema.status = Status::Confirmed;
    schema.chart = match fields.one("do") {
        "no-chart" => ChartChoice::None,
        "suggest-chart" => ChartChoice::Automatic,
        _ => ChartChoice::Chosen(choose(schema, &current(file).unwrap_or_default(), fields)),
    };
}

/// Returns the chosen chart, and marks its measure as one.
fn choose(schema: &mut TableSchema, before: &ChartSpec, fields: &Fields) -> ChartSpec {
    let named = |field| {
        let column = schema.columns.iter().find(|column| column.name == fields.one(field));
        column.map(|column| column.name.clone())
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
