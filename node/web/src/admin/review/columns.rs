//! The settings of a column: its name, type and unit above it, and in its panel the description, the
//! summing, the totals, the conventions and the periods.
//!
//! Invariant: the fields refer to columns and values by position, so the form stays within the
//! limits of a request however long they are.

use std::collections::BTreeSet;

use dela_catalogue::language::Words;
use dela_tables::schema::{
    ChartChoice, ColumnRole, ColumnSchema, Convention, PeriodPart, Status, Summing, TableSchema,
};
use dela_tables::{Kind, TableFile};
use maud::{Html, html};

use super::edits::Effect;
use super::form::Form;
use super::view::Panel;
use crate::admin::auth::Fields;
use crate::admin::field::Input;
use crate::components::text::one_line;
use crate::i18n::admin::form::NOT_STATED;
use crate::i18n::review as msg;
use crate::public::dataset::files::DESCRIPTION_CHARS_MAX;
use crate::public::table::{kind_name, truncate};

/// The outcome of a correction that would give two columns one name.
pub(super) const NAME_TAKEN: &str = "name-taken";

/// The outcome of a correction that names a total which its column lacks.
pub(super) const UNKNOWN_TOTAL: &str = "unknown-total";

/// How many values of a column can be ticked as totals. Any other can be typed.
const TOTALS_OFFERED: usize = 30;

/// The most characters that the field for a name is wide.
const NAME_WIDTH_MAX: usize = 48;

/// How many values are examined to decide whether two ways to write them must be offered.
const VALUES_EXAMINED: usize = 1_000;

/// The most characters of a name or a unit, which is what an edition's outline has room for.
const TEXT_CHARS_MAX: usize = 120;

const SUMMINGS: [(&str, Option<Summing>, Words, Words); 4] = [
    ("unstated", None, msg::UNSTATED, msg::UNSTATED_HINT),
    ("never", Some(Summing::Never), msg::NEVER, msg::NEVER_HINT),
    ("within", Some(Summing::WithinPeriods), msg::WITHIN_PERIODS, msg::WITHIN_PERIODS_HINT),
    ("always", Some(Summing::Always), msg::ALWAYS, msg::ALWAYS_HINT),
];

/// The choices of a list, by their values in the form.
type Choices<T> = [(&'static str, Option<T>, Words)];

const CONVENTIONS: &Choices<Convention> = &[
    ("", None, msg::AS_WRITTEN),
    ("fill-down", Some(Convention::FillDown), msg::FILL_DOWN),
    ("time-of-day", Some(Convention::TimeOfDay), msg::TIMES),
    ("footnote-marks", Some(Convention::FootnoteMarks), msg::FOOTNOTES),
];

const PERIODS: &Choices<PeriodPart> = &[
    ("", None, msg::AUTOMATIC),
    ("year", Some(PeriodPart::Year), msg::YEARS),
    ("quarter", Some(PeriodPart::Quarter), msg::QUARTERS),
    ("month", Some(PeriodPart::Month), msg::MONTHS),
    ("week", Some(PeriodPart::Week), msg::WEEKS),
    ("day", Some(PeriodPart::Day), msg::DAYS),
    ("time", Some(PeriodPart::Time), msg::TIMES),
    ("heading", Some(PeriodPart::Heading), msg::PERIOD_IN_NAME),
    ("none", Some(PeriodPart::None), msg::NO),
];

fn choice_select<T: Copy + PartialEq>(
    form: &Form<'_>,
    (name, label): (&str, Words),
    choices: &Choices<T>,
    stated: Option<T>,
) -> Html {
    let chosen = choices.iter().find(|(_, meaning, _)| *meaning == stated);
    let value = chosen.map_or("", |(value, ..)| *value);
    let options: Vec<_> =
        choices.iter().map(|(value, _, text)| (*value, form.text(*text))).collect();
    form.fields().select(Input::new(name, label, value), &options)
}

/// Returns the choice that was sent, or else `before`.
fn sent_choice<T: Copy>(choices: &Choices<T>, sent: Option<&str>, before: Option<T>) -> Option<T> {
    match choices.iter().find(|(value, ..)| Some(*value) == sent) {
        Some((_, meaning, _)) => *meaning,
        None => before,
    }
}

/// One column, as it is read now.
struct ColumnView<'a> {
    place: usize,
    schema: &'a ColumnSchema,
    table: Option<&'a TableFile>,
    /// Its first distinct values, unless the table cannot be read.
    values: Option<Vec<String>>,
    /// Its values that look like totals. Only its panel needs them.
    totals: Vec<String>,
    is_ambiguous: bool,
}

impl<'a> ColumnView<'a> {
    /// Reads the disk.
    fn new(read: &'a TableSchema, table: Option<&'a TableFile>, place: usize) -> Option<Self> {
        let schema = read.columns.get(place)?;
        Some(Self {
            place,
            schema,
            table,
            values: table.and_then(|table| table.values(&schema.name, VALUES_EXAMINED).ok()),
            totals: Vec::new(),
            is_ambiguous: is_ambiguous(read, schema),
        })
    }

    /// Reads the disk.
    fn with_totals(self) -> Self {
        let totals = self.table.and_then(|table| table.possible_totals(&self.schema.name).ok());
        Self { totals: totals.unwrap_or_default(), ..self }
    }

    fn field(&self, part: &str) -> String {
        format!("c{}-{part}", self.place)
    }

    fn non_empty_values(&self) -> impl Iterator<Item = &str> {
        self.values.iter().flatten().map(String::as_str).filter(|value| !value.trim().is_empty())
    }

    fn may_have_value(&self, is_match: impl Fn(&str) -> bool) -> bool {
        self.values.is_none() || self.non_empty_values().any(is_match)
    }

    /// Returns whether it has more values than can be ticked.
    fn has_many_values(&self) -> bool {
        let field = self.table.and_then(|table| table.field(&self.schema.name));
        let known = self.values.as_ref().map_or(0, Vec::len);
        self.non_empty_values().nth(TOTALS_OFFERED).is_some()
            || field.is_some_and(|field| field.distinct() > known)
    }

    /// Returns whether the decimal mark matters for its values.
    fn has_marks(&self) -> bool {
        if self.schema.kind == Some(Kind::Number) {
            return self.schema.decimal_comma.is_some();
        }
        self.may_have_value(|value| {
            value.contains([',', '.']) && value.contains(|mark: char| mark.is_ascii_digit())
        })
    }

    /// Returns whether some value could be a date that begins with its day or its month.
    fn has_short_dates(&self) -> bool {
        if self.schema.kind == Some(Kind::Date) {
            return self.schema.month_first.is_some();
        }
        self.may_have_value(|value| {
            let mut parts = value.trim().split(['/', '.', '-']);
            let is_short = |part: &str| part.len() <= 2 && part.parse::<u8>().is_ok();
            parts.by_ref().take(2).all(is_short) && parts.next().is_some()
        })
    }

    /// Returns the types to choose from.
    fn kinds(&self) -> Vec<(&'static str, Words)> {
        let mut kinds = Vec::new();
        if self.kind().is_empty() {
            kinds.push(("", NOT_STATED));
        }
        kinds.push(("text", msg::TEXT));
        if self.has_marks() {
            kinds.extend([
                ("number-comma", msg::DECIMAL_COMMA),
                ("number-point", msg::DECIMAL_POINT),
            ]);
        } else {
            kinds.push(("number", msg::NUMBER));
        }
        if self.has_short_dates() {
            kinds.extend([("date-day", msg::DAY_FIRST), ("date-month", msg::MONTH_FIRST)]);
        } else {
            kinds.push(("date", msg::DATE));
        }
        kinds.extend([("code", msg::CODE), ("boolean", msg::BOOLEAN)]);
        // WKT ends with a parenthesis, and GeoJSON with a brace.
        if self.schema.kind == Some(Kind::Geometry)
            || self.may_have_value(|value| value.ends_with([')', '}']))
        {
            kinds.push(("geometry", msg::GEOMETRY));
        }
        kinds
    }

    /// Returns the answer on summing that the form starts with.
    fn summing(&self, read: &TableSchema) -> &'static str {
        let stated = self.schema.meaning.stated_summing(read.status);
        SUMMINGS.iter().find(|(_, summing, ..)| *summing == stated).map_or("", |(value, ..)| value)
    }

    /// Returns the type that is chosen in the form: none if the publisher has to decide.
    fn kind(&self) -> &'static str {
        match (self.schema.kind, self.schema.decimal_comma, self.schema.month_first) {
            (Some(Kind::Number), Some(true), _) => "number-comma",
            (Some(Kind::Number), Some(false), _) => "number-point",
            (Some(Kind::Date), _, Some(true)) => "date-month",
            (Some(Kind::Date), _, Some(false)) => "date-day",
            (kind, ..) => kind.map_or("", kind_name),
        }
    }

    /// Returns the values that can be ticked as totals: the stated ones, the likely ones, and
    /// for a column of categories the others.
    fn possible_totals(&self) -> Vec<&str> {
        let stated = self.schema.meaning.totals.iter().map(String::as_str);
        let likely = self.schema.meaning.not_totals.iter().chain(&self.totals).map(String::as_str);
        let is_small_category = self.is_category() && !self.has_many_values();
        let others = is_small_category.then(|| self.non_empty_values()).into_iter().flatten();

        let mut values = Vec::new();
        for value in stated.chain(likely).chain(others) {
            if values.len() < TOTALS_OFFERED && !values.contains(&value) {
                values.push(value);
            }
        }
        values
    }

    /// Returns whether a value looks like a total, or the publisher has denied that it is one.
    fn is_suspected(&self, value: &str) -> bool {
        let meaning = &self.schema.meaning;
        let mut suspected = self.totals.iter().chain(&meaning.not_totals);
        suspected.any(|other| other == value) && meaning.totals.iter().all(|other| other != value)
    }

    fn is_category(&self) -> bool {
        matches!(self.schema.kind, Some(Kind::Text | Kind::Code))
    }
}

/// Returns whether the values of a column have two readings, and nobody has chosen one.
fn is_ambiguous(read: &TableSchema, column: &ColumnSchema) -> bool {
    column.kind.is_none()
        && read.warnings.iter().any(|one| one.column.as_ref() == Some(&column.name))
}

/// The controls above a column.
pub(super) struct Controls {
    pub(super) name: Html,
    /// Its type, its unit, and the button that opens its panel.
    pub(super) reading: Html,
}

/// Returns the controls of the column at a position in the table in view. Reads the disk.
pub(super) fn controls(form: &Form<'_>, place: usize) -> Option<Controls> {
    let view = ColumnView::new(form.schema()?, form.table, place)?;
    let name = single_line_name(&view.schema.name);
    let field = view.field("name");
    let label = |words| format!("{}: {name}", form.text(words));
    let unit = single_line_name(view.schema.unit.as_deref().unwrap_or_default());
    let more = html! { (form.text(msg::MORE)) span.hidden { " " (name) } };

    Some(Controls {
        name: html! {
            input name=(field) value=(form.typed(&field, &name)) aria-label=(label(msg::NAME))
                size=(name.chars().count().clamp(1, NAME_WIDTH_MAX));
        },
        reading: html! {
            select name=(view.field("kind")) aria-label=(label(msg::KIND)) {
                @for (value, words) in view.kinds() {
                    option value=(value) selected[value == view.kind()] { (form.text(words)) }
                }
            }
            div {
                input name=(view.field("unit")) value=[Some(&unit).filter(|unit| !unit.is_empty())]
                    placeholder=(form.text(msg::UNIT)) aria-label=(label(msg::UNIT));
                (form.link(form.view.with_panel(Some(Panel::Column(place))), &more))
            }
        },
    })
}

/// Shows the further settings of a column. Reads the disk.
pub(super) fn panel(form: &Form<'_>, place: usize) -> Html {
    let Some(schema) = form.schema() else { return html! {} };
    let Some(view) = ColumnView::new(schema, form.table, place) else { return html! {} };
    let view = view.with_totals();
    let meaning = &view.schema.meaning;
    let summings = SUMMINGS.map(|(value, _, label, hint)| (value, label, Some(hint)));
    let description = description_line(view.schema.description.as_deref().unwrap_or_default());
    form.panel(&format!("{} {}", form.text(msg::MORE_ABOUT), truncate(&view.schema.name)), "show", &html! {
        (form.fields().textarea(Input::new(&view.field("description"), msg::COLUMN_DESCRIPTION, &description).hint(msg::COLUMN_DESCRIPTION_HINT), 2))
        @if view.schema.kind == Some(Kind::Number) || view.is_ambiguous {
            (form.fields().radios(&view.field("summing"), msg::SUMMING, None, view.summing(schema), &summings))
        }
        (total_checkboxes(form, &view))
        (choice_select(form, (&view.field("convention"), msg::CONVENTION), CONVENTIONS, meaning.convention))
        (choice_select(form, (&view.field("period"), msg::PERIOD), PERIODS, meaning.period))
    })
}

/// Shows the checkboxes that mark a column's values as totals of other rows, or as ordinary values.
fn total_checkboxes(form: &Form<'_>, view: &ColumnView<'_>) -> Html {
    let values = view.possible_totals();
    let is_stated = |value: &str| view.schema.meaning.totals.iter().any(|total| total == value);
    let is_likely =
        |value: &str| !is_stated(value) && view.totals.iter().any(|other| other == value);
    let has_more = view.is_category() && view.has_many_values();

    html! {
        @if !values.is_empty() {
            @let name = view.field("totals");
            fieldset.field aria-describedby=(format!("{name}-hint")) {
                legend { (form.text(msg::TOTALS)) }
                (form.fields().beside(&name, Some(msg::TOTALS_HINT)))
                div.choices { @for (number, value) in values.iter().enumerate() {
                    @let id = format!("{name}-{number}");
                    div.choice {
                        input id=(id) type="checkbox" name=(id) value="yes"
                            checked[is_stated(value)];
                        label for=(id) {
                            (truncate(value))
                            @if is_likely(value) { " " span.quiet { "(" (form.text(msg::LIKELY_TOTAL)) ")" } }
                        }
                    }
                } }
            }
        }
        @if values.iter().any(|value| view.is_suspected(value)) {
            fieldset.field {
                legend { (form.text(msg::NOT_TOTALS)) }
                div.choices { @for (number, value) in values.iter().enumerate().filter(|(_, other)| view.is_suspected(other)) {
                    @let id = view.field(&format!("ordinary-{number}"));
                    div.choice {
                        input id=(id) type="checkbox" name=(id) value="yes"
                            checked[view.schema.meaning.not_totals.iter().any(|other| other == value)];
                        label for=(id) { (truncate(value)) }
                    }
                } }
            }
        }
        @if has_more {
            @let name = view.field("total");
            (form.fields().input(Input::new(&name, msg::OTHER_TOTAL, form.typed(&name, "")).hint(msg::OTHER_TOTAL_HINT)))
        }
    }
}

/// Returns a name or a unit on one line, and no longer than a field allows.
fn single_line_name(text: &str) -> String {
    let words = one_line(text);
    let beginning: String = words.chars().take(TEXT_CHARS_MAX).collect();
    beginning.trim_end().to_owned()
}

/// The positions of the columns that a form has fields for.
#[derive(Default)]
struct SentColumns {
    places: BTreeSet<usize>,
    /// Those whose panel was open.
    with_panel: BTreeSet<usize>,
}

impl SentColumns {
    fn of(fields: &Fields) -> Self {
        let mut sent = Self::default();
        for (name, _) in fields.pairs() {
            // The name of a column's field is `c`, its position, a hyphen and the setting.
            let Some((place, setting)) =
                name.strip_prefix('c').and_then(|rest| rest.split_once('-'))
            else {
                continue;
            };
            let Ok(place) = place.parse::<usize>() else { continue };
            sent.places.insert(place);
            let is_panel_field = !matches!(setting, "name" | "kind" | "unit");
            if is_panel_field {
                sent.with_panel.insert(place);
            }
        }
        sent
    }
}

/// Applies the fields of the columns to `schema`. Reads the disk.
pub(super) fn apply(
    schema: &mut TableSchema,
    read: &TableSchema,
    table: Option<&TableFile>,
    fields: &Fields,
    effect: &mut Effect,
) {
    let SentColumns { places, with_panel } = SentColumns::of(fields);

    let before = schema.columns.clone();
    for place in places {
        let Some(view) = ColumnView::new(read, table, place) else { continue };
        let Some(column) = schema.columns.get_mut(place) else { continue };
        let unchanged = column.clone();
        set_kind(column, &view, fields.value(&view.field("kind")));
        let view = if with_panel.contains(&place) { view.with_totals() } else { view };
        set_summing(column, &view, read, fields);
        if with_panel.contains(&place) {
            set_period_and_convention(column, &view, fields);
            set_totals(column, &view, fields, effect);
        }
        effect.needs_look |= *column != unchanged;

        set_description(column, fields.sent(&view.field("description")));
        set_unit(column, fields.sent(&view.field("unit")));

        let name = single_line_name(fields.value(&view.field("name")));
        if name.is_empty() || name == single_line_name(&view.schema.name) {
            continue;
        }
        if schema.columns.iter().any(|other| other.name == name) {
            effect.refuse(NAME_TAKEN, &[&view.field("name")]);
        } else {
            rename(schema, place, &name);
        }
    }
    if schema.columns != before {
        // Summing has an effect only in a confirmed schema, and the result must show it.
        schema.status = Status::Confirmed;
    }
}

/// Returns a description on one line, and no longer than readers see it.
fn description_line(text: &str) -> String {
    one_line(text).chars().take(DESCRIPTION_CHARS_MAX).collect()
}

/// Sets a description that was changed. An empty one overrides that of the file.
fn set_description(column: &mut ColumnSchema, sent: Option<&str>) {
    let shown = description_line(column.description.as_deref().unwrap_or_default());
    if let Some(typed) = sent.map(description_line).filter(|typed| *typed != shown.trim_end()) {
        column.description = Some(typed);
    }
}

fn set_unit(column: &mut ColumnSchema, sent: Option<&str>) {
    let shown = single_line_name(column.unit.as_deref().unwrap_or_default());
    if let Some(typed) = sent.map(single_line_name).filter(|typed| *typed != shown) {
        // An empty unit overrides the one in the file.
        column.unit = Some(typed);
    }
}

/// Sets the convention of the cells, and their part in the time axis.
fn set_period_and_convention(column: &mut ColumnSchema, view: &ColumnView<'_>, fields: &Fields) {
    let meaning = &mut column.meaning;
    meaning.period = sent_choice(PERIODS, fields.sent(&view.field("period")), meaning.period);
    meaning.convention =
        sent_choice(CONVENTIONS, fields.sent(&view.field("convention")), meaning.convention);
    if meaning.convention != view.schema.meaning.convention && column.kind == view.schema.kind {
        // Other cells may have another type.
        column.kind = None;
    }
}

fn set_kind(column: &mut ColumnSchema, view: &ColumnView<'_>, chosen: &str) {
    let (kind, decimal_comma, month_first) = match chosen {
        _ if chosen == view.kind() => return,
        "text" => (Kind::Text, None, None),
        "number" => (Kind::Number, None, None),
        "number-comma" => (Kind::Number, Some(true), None),
        "number-point" => (Kind::Number, Some(false), None),
        "date" => (Kind::Date, None, None),
        "date-day" => (Kind::Date, None, Some(false)),
        "date-month" => (Kind::Date, None, Some(true)),
        "code" => (Kind::Code, None, None),
        "boolean" => (Kind::Boolean, None, None),
        "geometry" => (Kind::Geometry, None, None),
        _ => return,
    };
    if view.schema.kind != Some(kind) {
        column.meaning.role = None;
    }
    column.kind = Some(kind);
    column.decimal_comma = decimal_comma;
    column.month_first = month_first;
}

/// Sets whether the column may be summed.
fn set_summing(
    column: &mut ColumnSchema,
    view: &ColumnView<'_>,
    read: &TableSchema,
    fields: &Fields,
) {
    let sent = fields.value(&view.field("summing"));
    if column.kind == view.schema.kind && (sent.is_empty() || sent == view.summing(read)) {
        return;
    }
    let chosen =
        SUMMINGS.iter().find(|(value, ..)| *value == sent).and_then(|(_, summing, ..)| *summing);
    let meaning = &mut column.meaning;
    match chosen {
        _ if column.kind != Some(Kind::Number) => {
            meaning.summing = Summing::Never;
            meaning.forbids_sums = None;
        }
        Some(summing @ (Summing::Always | Summing::WithinPeriods)) => {
            meaning.summing = summing;
            meaning.forbids_sums = None;
            meaning.role = Some(ColumnRole::Measure);
        }
        // Only this flag tells the answer "never" from no answer.
        never_or_unstated => {
            meaning.summing = Summing::Never;
            meaning.forbids_sums = Some(never_or_unstated.is_some());
        }
    }
}

fn set_totals(
    column: &mut ColumnSchema,
    view: &ColumnView<'_>,
    fields: &Fields,
    effect: &mut Effect,
) {
    // Only the offered values have checkboxes, so the other stated values are kept.
    let totals = &mut column.meaning.totals;
    let offered = view.possible_totals();
    totals.retain(|total| !offered.contains(&total.as_str()));

    let ticked = |list: &str| -> Vec<String> {
        let is_ticked =
            |number: usize| fields.value(&view.field(&format!("{list}-{number}"))) == "yes";
        let values = offered.iter().enumerate().filter(|(number, _)| is_ticked(*number));
        values.map(|(_, value)| (*value).to_owned()).collect()
    };
    totals.splice(..0, ticked("totals"));

    let not_totals = &mut column.meaning.not_totals;
    not_totals.retain(|value| !offered.contains(&value.as_str()));
    not_totals.extend(ticked("ordinary"));
    not_totals.retain(|other| !totals.contains(other));

    // A total that was typed in must occur in the column.
    let typed = fields.value(&view.field("total")).trim();
    if typed.is_empty() {
        return;
    }
    match view.table.and_then(|table| table.find_value(&view.schema.name, typed).ok()?) {
        Some(value) if totals.contains(&value) => {}
        Some(value) => totals.push(value),
        None => effect.refuse(UNKNOWN_TOTAL, &[&view.field("total")]),
    }
}

/// Renames a column, also in the primary key and the chart.
fn rename(schema: &mut TableSchema, place: usize, name: &str) {
    let Some(column) = schema.columns.get_mut(place) else { return };
    let old_name = core::mem::replace(&mut column.name, name.to_owned());
    let header = column.header.take().unwrap_or_else(|| old_name.clone());
    column.header = Some(header).filter(|header| header != name);
    column.title = None;

    let mut references: Vec<&mut String> = schema.primary_key.iter_mut().collect();
    if let ChartChoice::Chosen(spec) = &mut schema.chart {
        if let Some(value) = spec.only.remove(&old_name) {
            spec.only.insert(name.to_owned(), value);
        }
        references
            .extend([&mut spec.along].into_iter().chain(&mut spec.measure).chain(&mut spec.by));
    }
    for reference in references.into_iter().filter(|reference| **reference == old_name) {
        name.clone_into(reference);
    }
}
