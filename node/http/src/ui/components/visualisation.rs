//! Visualises a table: as a chart if it has dates or categories, or as a map if it has locations.
//!
//! Invariant: a chart or map is based on all the rows it claims to cover, states how many there
//! are, and comes with its figures as text.

use core::fmt::Write as _;

use dela_catalogue::calendar::Day;
use dela_tables::{Column, How, Role, Series, Step, Summary, Table, Wish};
use maud::{Markup, html};

use super::chart::{Chart, Mark, amount, stretch, thinned};
use super::layout::Frame;
use super::{chart, map};
use crate::api::rows::Question;
use crate::ui::i18n::language::{Language, Localised as _};
use crate::ui::i18n::picture as say;

/// The parameters that say what a chart shows.
const PARAMETERS: [&str; 4] = ["_along", "_measure", "_how", "_by"];

/// Stands for no column.
const NONE: &str = "-";

/// How many numbers of a chart stand beside it: the page stays below 100 kB.
const NUMBERS_MAX: usize = 800;

/// How many columns are offered in each field of the form.
const OFFERED_MAX: usize = 60;

/// What somebody wants to see, as it stands in the address.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChartOptions(Vec<(&'static str, String)>);

impl ChartOptions {
    /// Takes it out of a question, which is about rows.
    pub(crate) fn take(question: &mut Question) -> Self {
        let taken = PARAMETERS.iter().filter_map(|name| Some((*name, question.take(name)?)));
        Self(taken.filter(|(_, value)| !value.is_empty()).collect())
    }

    /// Returns its parameters.
    pub(crate) fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (*name, value.as_str()))
    }

    fn wish(&self) -> Wish<'_> {
        let given = |name| self.pairs().find(|(one, _)| *one == name).map(|(_, value)| value);
        let how = match given("_how") {
            Some("sum") => Some(How::Sum),
            Some("mean") => Some(How::Mean),
            Some("median") => Some(How::Median),
            _ => None,
        };
        Wish { along: given("_along"), measure: given("_measure"), how, by: given("_by") }
    }
}

/// Draws a small picture of a whole table: where its rows are, or what they come to.
pub(crate) fn small(frame: &Frame, table: &Table) -> Option<Markup> {
    let rows = all(table);
    if let Some(places) = table.places(&rows) {
        return Some(map::places(frame, &places, rows.len()));
    }
    Some(drawn(frame, &table.summary(&rows, &Wish::default())?))
}

fn all(table: &Table) -> Vec<u32> {
    (0..u32::try_from(table.rows()).unwrap_or(u32::MAX)).collect()
}

/// Draws the rows of a table that were asked for, with a form to change what is shown. `kept`
/// are the fields that the form has to pass on.
pub(crate) fn of_rows(
    frame: &Frame,
    table: &Table,
    rows: &[u32],
    asked: &ChartOptions,
    action: &str,
    kept: &Markup,
) -> Markup {
    let places = table.places(rows);
    let summary = table.summary(rows, &asked.wish());
    html! {
        @if places.is_some() || summary.is_some() {
            div.pictures #picture {
                @if let Some(places) = places {
                    section aria-label=(frame.text(say::MAP)) { (map::places(frame, &places, rows.len())) }
                }
                @if let Some(summary) = summary {
                    section aria-label=(frame.text(say::CHART)) {
                        (drawn(frame, &summary))
                        (form(frame, table, &summary, asked, action, kept))
                    }
                }
            }
        }
    }
}

/// Draws a summary, and says what it is of.
fn drawn(frame: &Frame, summary: &Summary<'_>) -> Markup {
    let title = title(frame, summary);
    html! {
        @match summary.step {
            Some(step) => (lines(frame, summary, step, &title)),
            None => (bars(frame, summary, &title)),
        }
        p.quiet.rests { (rests_on(frame, summary)) }
    }
}

/// Says what is shown: the amounts by month.
fn title(frame: &Frame, summary: &Summary<'_>) -> String {
    let measured = measured(frame, summary);
    // Tables with a column for each year say in their title what is in them.
    if summary.measure.is_some_and(is_year) {
        return measured;
    }
    let is_quarter = summary.labels.first().is_some_and(|label| label.contains("-K"));
    let by_column = format!("{} {}", frame.text(say::BY), summary.along.key());
    let along = match summary.step {
        Some(Step::Hour) => frame.text(say::BY_HOUR),
        Some(Step::Day) if summary.is_coarser => frame.text(say::BY_DAY),
        Some(Step::Month) if is_quarter => frame.text(say::BY_QUARTER),
        Some(Step::Month) => frame.text(say::BY_MONTH),
        Some(Step::Year) => frame.text(say::BY_YEAR),
        Some(Step::Number) if summary.along.role() == Role::Time => frame.text(say::BY_YEAR),
        _ => &by_column,
    };
    let by = summary.by.map(|by| format!(" {} {}", frame.text(say::AND), by.key()));
    // Where only one value counts, as that of the whole country, it is part of what is shown.
    let only =
        summary.only.iter().map(|(_, value)| format!(", {}", crate::ui::public::table::cut(value)));
    format!("{measured} {along}{}{}", by.unwrap_or_default(), only.collect::<Vec<_>>().concat())
}

fn is_year(column: &Column) -> bool {
    column.name().trim().parse().is_ok_and(|year: u32| (1900..2200).contains(&year))
}

/// Names what is measured. That amounts are added up goes without saying.
fn measured(frame: &Frame, summary: &Summary<'_>) -> String {
    let Some(column) = summary.measure else { return frame.text(say::NUMBER_OF_ROWS).to_owned() };
    let is_new = |unit: &&str| !["antal", "number"].contains(unit) && !column.key().contains(*unit);
    let unit = column.unit().filter(is_new);
    let unit = unit.map(|unit| format!(" ({unit})")).unwrap_or_default();
    let name = format!("{}{unit}", column.key());
    match summary.how {
        How::Mean => format!("{} {name}", frame.text(say::MEAN_OF)),
        How::Median => format!("{} {name}", frame.text(say::MEDIAN_OF)),
        How::Each | How::Sum | How::Count => name,
    }
}

/// Says on how many rows a chart rests, and what it leaves out.
fn rests_on(frame: &Frame, summary: &Summary<'_>) -> String {
    let language = frame.language;
    let count = |count: usize| language.number(u64::try_from(count).unwrap_or(u64::MAX));
    let rows = crate::ui::public::dataset::files::rows(
        frame,
        u64::try_from(summary.rows).unwrap_or(u64::MAX),
    );
    let mut said = format!("{} {rows}.", frame.text(say::RESTS_ON));
    let shown = match summary.step {
        Some(_) => summary.series.iter().filter(|line| line.name.is_some()).count(),
        None => summary.labels.len(),
    };
    let has_others = shown < summary.series.len();
    if shown < summary.found && !has_others {
        let (shown, found) = (count(shown), count(summary.found));
        let (largest, of) = (frame.text(say::LARGEST), frame.text(say::OF));
        write!(said, " {largest} {shown} {of} {found}.").ok();
    }
    said
}

/// Returns with how many decimals values are written: some three digits, and none for whole
/// numbers.
fn decimals<'a>(series: impl IntoIterator<Item = &'a Series<'a>>) -> usize {
    let values = series.into_iter().flat_map(|one| one.values.iter().copied().flatten());
    let (mut greatest, mut is_whole) = (0.0_f64, true);
    for value in values {
        greatest = greatest.max(value.abs());
        is_whole &= value.fract() == 0.0;
    }
    match greatest {
        _ if is_whole => 0,
        1_000.0.. => 0,
        10.0.. => 1,
        1.0.. => 2,
        _ => 4,
    }
}

fn lines(frame: &Frame, summary: &Summary<'_>, step: Step, title: &str) -> Markup {
    let language = frame.language;
    let labels: Vec<String> =
        summary.labels.iter().map(|label| named(language, step, label)).collect();
    let decimals = decimals(&summary.series);
    let name = |line: &Series<'_>| match line.name {
        Some(name) => name.to_owned(),
        None if summary.by.is_some() => frame.text(say::OTHERS).to_owned(),
        None => frame.text(say::ALL).to_owned(),
    };
    let names: Vec<String> = summary.series.iter().map(name).collect();
    let said = summary.series.iter().zip(&names).filter_map(|(line, name)| {
        let known = || {
            labels.iter().zip(&line.values).filter_map(|(label, value)| Some((label, (*value)?)))
        };
        let ((first, from), (last, to)) = (known().next()?, known().next_back()?);
        let said = chart::from_to(
            (first, amount(language, from, decimals)),
            (last, amount(language, to, decimals)),
        );
        Some(format!("{name}. {said}"))
    });
    let series = summary.series.iter().zip(&names);
    let series = series.map(|(line, label)| chart::Series { label, values: line.values.clone() });
    let drawing = Chart {
        id: "picture",
        title,
        said: said.collect::<Vec<_>>().join(" "),
        marks: marks(language, step, &summary.labels),
        language,
        series: series.collect(),
    };
    let first = labels.len().saturating_sub(NUMBERS_MAX / names.len().max(1));
    html! {
        (drawing.near_lines())
        @if drawing.is_flat() { p.quiet.rests { (frame.text(say::NOT_FROM_ZERO)) } }
        details {
            summary { (frame.text(say::AS_TABLE)) }
            div.scroll tabindex="0" role="region" aria-label=(frame.text(say::AS_TABLE)) {
                table.dense {
                    thead {
                        tr {
                            th scope="col" { (summary.along.key()) }
                            @for name in &names {
                                th.number scope="col" { @if names.len() > 1 { (name) } @else { (measured(frame, summary)) } }
                            }
                        }
                    }
                    tbody {
                        @for (place, label) in labels.iter().enumerate().skip(first).rev() {
                            tr {
                                th scope="row" { (label) }
                                @for line in &summary.series {
                                    td.number {
                                        @match line.values.get(place).copied().flatten() {
                                            Some(value) => (amount(language, value, decimals)),
                                            None => "–",
                                        }
                                    }
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Names a place of a line, as people write it.
fn named(language: Language, step: Step, label: &str) -> String {
    let day = |text: &str| Day::parse(text);
    let name = match step {
        Step::Number | Step::Year => None,
        Step::Month => match label.split_once("-K") {
            Some((year, quarter)) => {
                let mark = if language == Language::Swedish { 'K' } else { 'Q' };
                Some(format!("{mark}{quarter} {year}"))
            }
            None => day(&format!("{label}-01")).map(|day| day.month(language)),
        },
        Step::Day => day(label).map(|day| format!("{} {}", day.short(language), day.year())),
        Step::Hour => day(label)
            .map(|day| format!("{} {}", day.short(language), label.get(11..).unwrap_or_default())),
    };
    name.unwrap_or_else(|| label.to_owned())
}

/// How long the year, the month and the day are at the beginning of a label, and what comes
/// after them where one begins.
const PERIODS: [(usize, &[&str]); 3] =
    [(4, &["-01", "-K1", "-01-01"]), (7, &["", "-01"]), (10, &["", " 00:00"])];

/// Chooses the places that have a name below a chart: where years, months or days begin, if
/// there are some.
fn marks(language: Language, step: Step, labels: &[String]) -> Vec<Mark> {
    let places = || labels.iter().enumerate();
    let day = |label: &str| Day::parse(label);
    for (end, rests) in PERIODS {
        let period = |place: usize| labels.get(place).and_then(|label| label.get(..end));
        let begins = |(place, label): &(usize, &String)| match place.checked_sub(1) {
            Some(before) => period(before) != period(*place),
            None => label.get(end..).is_some_and(|rest| rests.contains(&rest)),
        };
        let name = |label: &String| match end {
            4 => label.get(..4).map(str::to_owned),
            7 => day(&format!("{}-01", label.get(..7)?)).map(|day| day.month(language)),
            _ => day(label).map(|day| day.short(language)),
        };
        let is_finer = matches!(step, Step::Month | Step::Day | Step::Hour);
        let marks = places().filter(|_| is_finer).filter(begins);
        let marks: Vec<Mark> =
            marks.filter_map(|(place, label)| Some((place, name(label)?))).collect();
        if marks.len() > 2 {
            return thinned(marks);
        }
    }
    thinned(places().map(|(place, label)| (place, named(language, step, label))).collect())
}

/// Shows categories with a bar each: a table that can be seen.
fn bars(frame: &Frame, summary: &Summary<'_>, title: &str) -> Markup {
    let decimals = decimals(&summary.series);
    let values = summary.series.iter().flat_map(|one| one.values.iter().copied().flatten());
    let values: Vec<f64> = values.collect();
    let least = values.iter().copied().fold(0.0, f64::min);
    let greatest = values.iter().copied().fold(0.0, f64::max);
    let part = |value: f64| (value - least) / (greatest - least).max(f64::MIN_POSITIVE);
    html! {
        figure.chart {
            figcaption #picture-title { (title) }
            table.values.bars aria-labelledby="picture-title" {
                thead.hidden {
                    tr {
                        th scope="col" { (summary.along.key()) }
                        th scope="col" { (measured(frame, summary)) }
                    }
                }
                tbody {
                    @for (label, value) in summary.labels.iter().zip(&values) {
                        tr {
                            th scope="row" { (crate::ui::public::table::cut(label)) }
                            td { (stretch(part(0.0), part(*value))) span { (amount(frame.language, *value, decimals)) } }
                        }
                    }
                }
            }
        }
    }
}

/// The fields that say what is drawn.
fn form(
    frame: &Frame,
    table: &Table,
    summary: &Summary<'_>,
    asked: &ChartOptions,
    action: &str,
    kept: &Markup,
) -> Markup {
    let with = |wanted: fn(Role) -> bool| {
        let columns = table.columns().iter().filter(move |column| wanted(column.role()));
        columns.take(OFFERED_MAX).map(|column| (column.key(), column.key()))
    };
    let key = |column: Option<&Column>| column.map_or(NONE, |column| column.key()).to_owned();
    let field = |name: &str, label, chosen: &str, choices: Vec<(&str, &str)>| {
        let id = format!("chart{name}");
        html! {
            div {
                label for=(id) { (frame.text(label)) }
                select id=(id) name=(name) {
                    @for (value, text) in choices {
                        option value=(value) selected[value == chosen] { (text) }
                    }
                }
            }
        }
    };
    let along = with(|role| matches!(role, Role::Time | Role::Scale | Role::Category)).collect();
    let measures = [(NONE, frame.text(say::NUMBER_OF_ROWS))].into_iter();
    let measures = measures.chain(with(|role| role == Role::Measure)).collect();
    let lines = [(NONE, frame.text(say::NO_LINES))].into_iter();
    let lines = lines.chain(with(|role| role == Role::Category)).collect();
    let how = asked.pairs().find(|(name, _)| *name == "_how").map_or("", |(_, how)| how);
    let ways =
        [("", say::WHAT_FITS), ("sum", say::SUM), ("mean", say::MEAN), ("median", say::MEDIAN)];
    let ways = ways.map(|(value, name)| (value, frame.text(name))).into();
    html! {
        details.change {
            summary { (frame.text(say::CHANGE)) }
            form method="get" action=(action) {
                (kept)
                (field("_measure", say::MEASURE, &key(summary.measure), measures))
                (field("_how", say::HOW, how, ways))
                (field("_along", say::ALONG, summary.along.key(), along))
                @if summary.step.is_some() { (field("_by", say::LINES, &key(summary.by), lines)) }
                button.button type="submit" { (frame.text(say::DRAW)) }
            }
        }
    }
}
