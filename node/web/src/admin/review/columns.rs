//! The corrections of columns: name, type, unit, summing, totals, conventions and periods.
//!
//! Invariant: a form covers a limited number of columns and refers to values by position, so it
//! stays within the limits of a request however wide the table is.

use dela_catalogue::language::Words;
use dela_tables::schema::{
    ChartChoice, ColumnRole, ColumnSchema, Convention, PeriodPart, Status, Summing, TableSchema,
};
use dela_tables::{Kind, TableFile};
use maud::{Markup, html};

use super::PATH;
use super::corrections::Forms;
use crate::admin::auth::Fields;
use crate::admin::field::Line;
use crate::components::text::one_line;
use crate::i18n::{general, review as msg};
use crate::public::dataset::{files, reading};
use crate::public::table::{cut, kind_name};

/// The outcome of a correction that would give two columns one name.
pub(super) const NAME_TAKEN: &str = "name-taken";

/// The outcome of a correction that names a total which its column lacks.
pub(super) const UNKNOWN_TOTAL: &str = "unknown-total";

/// How many columns one form has. With all their totals ticked, it has fewer than 1,000 fields.
const COLUMNS_PER_FORM: usize = 20;

/// How many values of a column can be ticked as totals. Any other can be typed.
const TOTALS_OFFERED: usize = 30;

/// How many values of a column are shown as examples.
const EXAMPLES_SHOWN: usize = 3;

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

fn list<T: Copy + PartialEq>(
    forms: &Forms<'_>,
    (name, label): (&str, Words),
    choices: &Choices<T>,
    stated: Option<T>,
) -> Markup {
    let value = choices.iter().find(|it| it.1 == stated).map_or("", |it| it.0);
    forms.fields().select(
        Line::new(name, label, value),
        &choices.iter().map(|it| (it.0, forms.text(it.2))).collect::<Vec<_>>(),
    )
}

/// Returns the choice that was sent, or else `before`.
fn chosen<T: Copy>(choices: &Choices<T>, sent: Option<&str>, before: Option<T>) -> Option<T> {
    choices.iter().find(|it| Some(it.0) == sent).map_or(before, |it| it.1)
}

/// One column, as it is read now.
struct ColumnView<'a> {
    place: usize,
    schema: &'a ColumnSchema,
    table: Option<&'a TableFile>,
    /// Its first distinct values, unless the table cannot be read.
    values: Option<Vec<String>>,
    /// Its values that are stated to be totals, or look like totals.
    totals: Vec<String>,
    is_ambiguous: bool,
}

impl<'a> ColumnView<'a> {
    /// Returns the columns of the form that begins at `from`. Reads the disk.
    fn page(read: &'a TableSchema, table: Option<&'a TableFile>, from: usize) -> Vec<Self> {
        let columns = read.columns.iter().enumerate().skip(from).take(COLUMNS_PER_FORM);
        let shown = columns.map(|(place, schema)| Self {
            place,
            schema,
            table,
            values: table.and_then(|table| table.values(&schema.name, VALUES_EXAMINED).ok()),
            totals: table.and_then(|it| it.possible_totals(&schema.name).ok()).unwrap_or_default(),
            is_ambiguous: is_ambiguous(read, schema),
        });
        shown.collect()
    }

    fn field(&self, part: &str) -> String {
        format!("c{}-{part}", self.place)
    }

    fn different(&self) -> impl Iterator<Item = &str> {
        self.values.iter().flatten().map(String::as_str).filter(|value| !value.trim().is_empty())
    }

    fn any_value(&self, is_it: impl Fn(&str) -> bool) -> bool {
        self.values.is_none() || self.different().any(is_it)
    }

    /// Returns whether it has more values than can be ticked.
    fn has_many_values(&self) -> bool {
        let field = self.table.and_then(|table| table.field(&self.schema.name));
        let known = self.values.as_ref().map_or(0, Vec::len);
        self.different().nth(TOTALS_OFFERED).is_some()
            || field.is_some_and(|field| field.distinct() > known)
    }

    /// Returns whether the decimal mark matters for its values.
    fn has_marks(&self) -> bool {
        if self.schema.kind == Some(Kind::Number) {
            return self.schema.decimal_comma.is_some();
        }
        self.any_value(|value| {
            value.contains([',', '.']) && value.contains(|mark: char| mark.is_ascii_digit())
        })
    }

    /// Returns whether some value could be a date that begins with its day or its month.
    fn has_short_dates(&self) -> bool {
        if self.schema.kind == Some(Kind::Date) {
            return self.schema.month_first.is_some();
        }
        self.any_value(|value| {
            let mut parts = value.trim().split(['/', '.', '-']);
            let is_short = |part: &str| part.len() <= 2 && part.parse::<u8>().is_ok();
            parts.by_ref().take(2).all(is_short) && parts.next().is_some()
        })
    }

    /// Returns the types to choose from.
    fn kinds(&self) -> Vec<(&'static str, Words, Option<Words>)> {
        let mut kinds = vec![("text", msg::TEXT, None)];
        if self.has_marks() {
            kinds.push(("number-comma", msg::DECIMAL_COMMA, Some(msg::DECIMAL_COMMA_HINT)));
            kinds.push(("number-point", msg::DECIMAL_POINT, Some(msg::DECIMAL_POINT_HINT)));
        } else {
            kinds.push(("number", msg::NUMBER, None));
        }
        if self.has_short_dates() {
            kinds.push(("date-day", msg::DAY_FIRST, Some(msg::DAY_FIRST_HINT)));
            kinds.push(("date-month", msg::MONTH_FIRST, Some(msg::MONTH_FIRST_HINT)));
        } else {
            kinds.push(("date", msg::DATE, None));
        }
        kinds.extend([("code", msg::CODE, Some(msg::CODE_HINT)), ("boolean", msg::BOOLEAN, None)]);
        if self.schema.kind == Some(Kind::Geometry)
            || self.any_value(|value| value.ends_with([')', '}']))
        {
            kinds.push(("geometry", msg::GEOMETRY, None));
        }
        kinds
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
        let is_short = self.is_category() && !self.has_many_values();
        let mut values = Vec::new();
        for value in stated.chain(likely).chain(self.different().take_while(|_| is_short)) {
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
        suspected.any(|it| it == value) && meaning.totals.iter().all(|it| it != value)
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

/// The form for the columns from position `from`.
pub(super) fn form(forms: &Forms<'_>, read: &TableSchema, from: usize) -> Markup {
    let count = read.columns.len();
    let from = from.min(count.saturating_sub(1)) / COLUMNS_PER_FORM * COLUMNS_PER_FORM;
    let address = |start: usize| {
        let start = start.to_string();
        format!("{}#columns", forms.ui.path_with(PATH, [forms.target.pair(), ("from", &start)]))
    };
    let fields = html! {
        input type="hidden" name="from" value=(from);
        @if count > COLUMNS_PER_FORM {
            nav.options aria-label=(forms.text(msg::MORE_COLUMNS)) {
                @for (number, part) in read.columns.chunks(COLUMNS_PER_FORM).enumerate() {
                    @let start = number * COLUMNS_PER_FORM;
                    a href=(address(start)) aria-current=[(start == from).then_some("true")] {
                        (start + 1) "–" (start + part.len())
                        @if part.iter().any(|column| is_ambiguous(read, column)) { " ⚠" }
                    }
                }
            }
        }
        @for shown in ColumnView::page(read, forms.table, from) { (column(forms, read, &shown)) }
    };
    forms.section("columns", general::COLUMNS, &fields)
}

fn column(forms: &Forms<'_>, read: &TableSchema, shown: &ColumnView<'_>) -> Markup {
    let (fields, schema) = (forms.fields(), shown.schema);
    let warnings = read.warnings.iter().filter(|one| one.column.as_ref() == Some(&schema.name));
    let warnings: Vec<_> = warnings.cloned().collect();
    let examples: Vec<String> = shown.different().take(EXAMPLES_SHOWN).map(cut).collect();
    let is_number = schema.kind == Some(Kind::Number) || shown.is_ambiguous;
    let summing = SUMMINGS
        .iter()
        .find(|(_, summing, ..)| *summing == schema.meaning.stated_summing(read.status));
    let summing = summing.map_or("", |(value, ..)| value);
    let summings = SUMMINGS.map(|(value, _, label, hint)| (value, label, Some(hint)));
    let unit = schema.unit.as_deref().unwrap_or_default();
    html! {
        details.column open[shown.is_ambiguous] {
            summary {
                @if !warnings.is_empty() { "⚠ " }
                strong { (cut(&schema.name)) } " "
                span.quiet {
                    (forms.text(files::kind(schema.kind.map_or("", kind_name))))
                    @if !unit.is_empty() { ", " (unit) }
                }
            }
            fieldset {
                legend.hidden { (cut(&schema.name)) }
                (reading::warnings(forms.ui.frame, &warnings))
                @if !examples.is_empty() { p.hint { (forms.text(msg::EXAMPLES)) " " (examples.join(" · ")) } }
                (fields.line(Line::new(&shown.field("name"), msg::NAME, &shortened(&schema.name))))
                (fields.radios(&shown.field("kind"), msg::KIND, None, shown.kind(), &shown.kinds()))
                @if is_number || !unit.is_empty() {
                    (fields.line(Line::new(&shown.field("unit"), msg::UNIT, &shortened(unit)).hint(msg::UNIT_HINT)))
                }
                @if is_number {
                    (fields.radios(&shown.field("summing"), msg::SUMMING, None, summing, &summings))
                }
                (totals(forms, shown))
                (list(forms, (&shown.field("convention"), msg::CONVENTION), CONVENTIONS, schema.meaning.convention))
                (list(forms, (&shown.field("period"), msg::PERIOD), PERIODS, schema.meaning.period))
                (forms.button("columns"))
            }
        }
    }
}

fn totals(forms: &Forms<'_>, shown: &ColumnView<'_>) -> Markup {
    let values = shown.possible_totals();
    let is_stated = |value: &str| shown.schema.meaning.totals.iter().any(|total| total == value);
    let is_likely = |value: &str| !is_stated(value) && shown.totals.iter().any(|it| it == value);
    let has_more = shown.is_category() && shown.has_many_values();
    html! {
        @if !values.is_empty() {
            @let name = shown.field("totals");
            fieldset.field aria-describedby=(format!("{name}-hint")) {
                legend { (forms.text(msg::TOTALS)) }
                (forms.fields().beside(&name, Some(msg::TOTALS_HINT)))
                div.choices { @for (number, value) in values.iter().enumerate() {
                    @let id = format!("{name}-{number}");
                    div.choice {
                        input id=(id) type="checkbox" name=(id) value="yes"
                            checked[is_stated(value)];
                        label for=(id) {
                            (cut(value))
                            @if is_likely(value) { " " span.quiet { "(" (forms.text(msg::LIKELY_TOTAL)) ")" } }
                        }
                    }
                } }
            }
        }
        @if values.iter().any(|value| shown.is_suspected(value)) {
            fieldset.field {
                legend { (forms.text(msg::NOT_TOTALS)) }
                div.choices { @for (number, value) in values.iter().enumerate().filter(|(_, it)| shown.is_suspected(it)) {
                    @let id = shown.field(&format!("ordinary-{number}"));
                    div.choice {
                        input id=(id) type="checkbox" name=(id) value="yes"
                            checked[shown.schema.meaning.not_totals.iter().any(|it| it == value)];
                        label for=(id) { (cut(value)) }
                    }
                } }
            }
        }
        @if has_more {
            (forms.fields().line(Line::new(&shown.field("total"), msg::OTHER_TOTAL, "").hint(msg::OTHER_TOTAL_HINT)))
        }
    }
}

/// Returns a name or a unit on one line, and no longer than a field allows.
fn shortened(text: &str) -> String {
    let words = one_line(text);
    let beginning: String = words.chars().take(TEXT_CHARS_MAX).collect();
    beginning.trim_end().to_owned()
}

/// Applies the form to `schema`. Returns why one of its answers was not applied, if so.
pub(super) fn apply(
    schema: &mut TableSchema,
    read: &TableSchema,
    table: Option<&TableFile>,
    fields: &Fields,
) -> Option<&'static str> {
    let mut fault = None;
    // Summing has an effect only in a confirmed schema, and the result must show it.
    schema.status = Status::Confirmed;
    for shown in ColumnView::page(read, table, fields.one("from").parse().unwrap_or_default()) {
        let name = fields.sent(&shown.field("name"));
        let Some((name, column)) = name.zip(schema.columns.get_mut(shown.place)) else { continue };
        set_kind(column, &shown, fields.one(&shown.field("kind")));
        set_arithmetic(column, &shown, fields);
        let meaning = &mut column.meaning;
        meaning.period = chosen(PERIODS, fields.sent(&shown.field("period")), meaning.period);
        meaning.convention =
            chosen(CONVENTIONS, fields.sent(&shown.field("convention")), meaning.convention);
        if meaning.convention != shown.schema.meaning.convention && column.kind == shown.schema.kind
        {
            // Other cells may have another type.
            column.kind = None;
        }
        fault = set_totals(column, &shown, fields).or(fault);
        let name = shortened(name);
        if name.is_empty() || name == shortened(&shown.schema.name) {
            continue;
        }
        if schema.columns.iter().any(|other| other.name == name) {
            fault = Some(NAME_TAKEN);
        } else {
            rename(schema, shown.place, &name);
        }
    }
    fault
}

fn set_kind(column: &mut ColumnSchema, shown: &ColumnView<'_>, chosen: &str) {
    let (kind, decimal_comma, month_first) = match chosen {
        _ if chosen == shown.kind() => return,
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
    if shown.schema.kind != Some(kind) {
        column.meaning.role = None;
    }
    (column.kind, column.decimal_comma, column.month_first) =
        (Some(kind), decimal_comma, month_first);
}

/// Sets the unit, and whether the column may be summed.
fn set_arithmetic(column: &mut ColumnSchema, shown: &ColumnView<'_>, fields: &Fields) {
    let before = shortened(column.unit.as_deref().unwrap_or_default());
    let unit = fields.sent(&shown.field("unit")).map(shortened);
    if let Some(unit) = unit.filter(|unit| *unit != before) {
        // An empty unit overrides the one in the file.
        column.unit = Some(unit);
    }
    let chosen = SUMMINGS.iter().find(|(value, ..)| *value == fields.one(&shown.field("summing")));
    let meaning = &mut column.meaning;
    if column.kind != Some(Kind::Number) {
        (meaning.summing, meaning.forbids_sums) = (Summing::Never, None);
    } else if let Some((_, Some(summing @ (Summing::Always | Summing::WithinPeriods)), ..)) = chosen
    {
        (meaning.summing, meaning.forbids_sums) = (*summing, None);
        meaning.role = Some(ColumnRole::Measure);
    } else if chosen.is_some() || shown.schema.kind != column.kind {
        meaning.summing = Summing::Never;
        meaning.forbids_sums = Some(chosen.is_some_and(|(_, summing, ..)| summing.is_some()));
    }
}

fn set_totals(
    column: &mut ColumnSchema,
    shown: &ColumnView<'_>,
    fields: &Fields,
) -> Option<&'static str> {
    let (totals, offered) = (&mut column.meaning.totals, shown.possible_totals());
    totals.retain(|total| !offered.contains(&total.as_str()));
    let ticked = |list: &str| -> Vec<String> {
        let is_ticked =
            |number: usize| fields.one(&shown.field(&format!("{list}-{number}"))) == "yes";
        let values = offered.iter().enumerate().filter(|(number, _)| is_ticked(*number));
        values.map(|(_, value)| (*value).to_owned()).collect()
    };
    totals.splice(..0, ticked("totals"));
    let denied = &mut column.meaning.not_totals;
    denied.retain(|value| !offered.contains(&value.as_str()));
    denied.extend(ticked("ordinary"));
    denied.retain(|it| !totals.contains(it));
    let typed = fields.one(&shown.field("total")).trim();
    if typed.is_empty() {
        return None;
    }
    let found = shown.table.and_then(|table| table.find_value(&shown.schema.name, typed).ok()?);
    let Some(value) = found else { return Some(UNKNOWN_TOTAL) };
    if !totals.contains(&value) {
        totals.push(value);
    }
    None
}

/// Renames a column, also in the primary key and the chart.
fn rename(schema: &mut TableSchema, place: usize, name: &str) {
    let Some(column) = schema.columns.get_mut(place) else { return };
    let old = core::mem::replace(&mut column.name, name.to_owned());
    let header = column.header.take().unwrap_or_else(|| old.clone());
    (column.header, column.title) = (Some(header).filter(|header| header != name), None);
    let mut uses: Vec<&mut String> = schema.primary_key.iter_mut().collect();
    if let ChartChoice::Chosen(spec) = &mut schema.chart {
        if let Some(value) = spec.only.remove(&old) {
            spec.only.insert(name.to_owned(), value);
        }
        uses.extend([&mut spec.along].into_iter().chain(&mut spec.measure).chain(&mut spec.by));
    }
    for used in uses.into_iter().filter(|used| **used == old) {
        name.clone_into(used);
    }
}
