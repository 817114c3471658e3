//! The texts of a table's chart: title, caption, labels and numbers.
//!
//! Invariant: a caption names the operation, the unit, the fixed values, the filters and everything
//! that is left out, so that the chart can be quoted without its page.

use crate::components::drill::{Drill, any_case_text};
use crate::components::ranking::{Bar, Ranking};
use crate::i18n::quote;
use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::basis::{Basis, period_names};
use dela_tables::basis::DaySet;
use dela_tables::redaction::MASK;
use dela_tables::schema::Operation;
use dela_tables::specification::columns;
use dela_tables::{BETWEEN, Chart, ChartSeries, Comparison, Filter, Query, Step};

use crate::components::chart::{Mark, amount, thinned};
use crate::components::text::shorten_trimmed;
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{general, groups, multi_file, picture as msg};

/// The most characters of a name or value in a caption.
const NAME_CHARS_MAX: usize = 160;

/// The most incomplete sums that a caption names.
const POINTS_NAMED_MAX: usize = 8;

/// The maximum number of decimals. A float has noise beyond them.
const DECIMALS_MAX: usize = 9;

/// The lengths of the year, the month and the day at the start of a label.
const YEAR_LENGTH: usize = 4;
const MONTH_LENGTH: usize = 7;
const DAY_LENGTH: usize = 10;

/// The length of each kind of period, and the rest of a label with which such a period begins.
const PERIODS: [(usize, &[&str]); 3] = [
    (YEAR_LENGTH, &["-01", "M01", "-K1", "K1", "-Q1", "Q1", "-01-01"]),
    (MONTH_LENGTH, &["", "-01"]),
    (DAY_LENGTH, &["", " 00:00"]),
];

/// The days that the rows of a chart cover.
#[derive(Default)]
pub(crate) struct Coverage {
    days: DaySet,
    is_stated: bool,
}

impl Coverage {
    pub(crate) fn of(basis: &Basis) -> Self {
        let stated = basis.stated_days();
        Self {
            is_stated: stated.is_some(),
            days: stated.cloned().unwrap_or_else(|| basis.periods.all()),
        }
    }

    pub(crate) fn into_days(self) -> DaySet {
        self.days
    }
}

/// A sound chart, with the language and the filters that it is shown with.
pub(crate) struct Caption {
    pub(super) language: Language,
    pub(super) chart: Chart,
    query: Option<Query>,
    decimals: usize,
    /// Whether its marks are sums or counts, between which a line must not interpolate.
    pub(super) has_sums: bool,
    /// The number of rows that were grouped, if each mark is a group.
    grouped_rows: Option<usize>,
    /// Whether Dela has joined dates into periods. Otherwise the axis has the file's own heading and values.
    names_periods: bool,
    /// The periods that it covers, if the publisher has stated them.
    stated_periods: Option<String>,
    /// The days that the rows' dates cover.
    observed_periods: Option<String>,
    /// The filters behind each bar.
    drills: Vec<Drill>,
    /// Whether the last line was replaced by that of the site's own municipality.
    has_home_line: bool,
}

impl Caption {
    /// Returns `None` for a chart that is not sound. `query` selected the chart's rows.
    pub(crate) fn new(language: Language, chart: &Chart, query: Option<&Query>) -> Option<Self> {
        chart.is_sound().then(|| Self::of_own(language, chart.clone(), query))
    }

    /// Like [`Self::new`], for a chart that this node computed, which may have any number of bars.
    pub(crate) fn of_own(language: Language, mut chart: Chart, query: Option<&Query>) -> Self {
        for key in [&mut chart.along].into_iter().chain(&mut chart.by) {
            if key == columns::FILE {
                general::FILE.text(language).clone_into(key);
            }
        }
        chart.constants.retain(|(key, _)| key != columns::FILE);
        Self {
            language,
            decimals: decimals_to_show(&chart, chart.operation),
            has_sums: matches!(chart.operation, Operation::Sum | Operation::Count),
            names_periods: chart.joined_dates.is_some(),
            chart,
            query: query.cloned(),
            grouped_rows: None,
            stated_periods: None,
            observed_periods: None,
            drills: Vec::new(),
            has_home_line: false,
        }
    }

    /// Names the days that it covers. Stated ones take the place of the first and the last date in the rows.
    pub(crate) fn covering(self, days: &Coverage) -> Self {
        let names = (!days.days.is_empty()).then(|| period_names(&days.days));
        if days.is_stated {
            Self { stated_periods: names, ..self }
        } else {
            Self { observed_periods: names, ..self }
        }
    }

    pub(crate) fn leading_to(self, drills: Vec<Drill>) -> Self {
        Self { drills, ..self }
    }

    pub(crate) fn with_home_line(self, has_home_line: bool) -> Self {
        Self { has_home_line, ..self }
    }

    /// Returns its bars with their texts.
    pub(crate) fn ranking(&self) -> Ranking {
        let values = self.chart.series.iter().flat_map(|series| series.values.iter().copied());
        let is_incomplete =
            |index| self.chart.series.iter().any(|series| series.incomplete.contains(&index));
        let to_bar = |(index, (label, value)): (usize, (&String, _))| Bar {
            label: self.label(label),
            value,
            text: self.value(value),
            note: if is_incomplete(index) {
                self.text(msg::INCOMPLETE).to_owned()
            } else {
                String::new()
            },
            drill: self.drills.get(index).cloned().unwrap_or_default(),
            is_home: false,
        };
        Ranking {
            title: self.title(),
            details: self.details(),
            headings: [self.chart.along.clone(), self.measured()],
            bars: self.chart.labels.iter().zip(values).enumerate().map(to_bar).collect(),
        }
    }

    /// Makes it the caption of groups of this many rows, whose values come from `operation`.
    pub(super) fn of_groups(self, rows: usize, operation: Operation, names_periods: bool) -> Self {
        Self {
            decimals: decimals_to_show(&self.chart, operation),
            has_sums: operation == Operation::Sum,
            grouped_rows: Some(rows),
            names_periods,
            ..self
        }
    }

    const fn text(&self, words: Words) -> &'static str {
        words.text(self.language)
    }

    fn format_count(&self, count: usize) -> String {
        self.language.number(u64::try_from(count).unwrap_or(u64::MAX))
    }

    /// Returns the publisher's title, or else the subject.
    pub(super) fn title(&self) -> String {
        self.chart.title.as_deref().map_or_else(|| self.subject(), shorten_name)
    }

    /// Returns what is drawn, such as "Sum of Amount by month".
    fn subject(&self) -> String {
        let chart = &self.chart;
        let has_quarters = chart.labels.iter().any(|label| label.contains("-Q"));
        let step = if self.names_periods { chart.step } else { None };
        let period = match step {
            Some(Step::Hour) => Some(msg::BY_HOUR),
            Some(Step::Day) => Some(msg::BY_DAY),
            Some(Step::Month | Step::Year) if has_quarters => Some(msg::BY_QUARTER),
            Some(Step::Month) => Some(msg::BY_MONTH),
            Some(Step::Year) => Some(msg::BY_YEAR),
            _ => None,
        };

        let by_axis = match period {
            Some(words) => Some(self.text(words).to_owned()),
            None => column_heading(&chart.along)
                .map(|column| format!("{} {column}", self.text(msg::BY))),
        };
        let by = chart
            .by
            .as_deref()
            .and_then(column_heading)
            .map(|by| format!("{} {by}", self.text(general::AND)));
        [Some(self.measured()), by_axis, by].into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// Names the operation, the measure and its unit.
    pub(super) fn measured(&self) -> String {
        let Some(measure) = &self.chart.measure else {
            return self.text(general::NUMBER_OF_ROWS).to_owned();
        };
        let unit = self.chart.unit.as_ref().map(|unit| format!("({})", shorten_name(unit)));
        let unit = unit.filter(|unit| !measure.contains(unit));

        let operation = match self.chart.operation {
            Operation::Sum => Some(self.text(msg::SUM_OF)),
            Operation::Mean => Some(self.text(msg::MEAN_OF)),
            Operation::Median => Some(self.text(msg::MEDIAN_OF)),
            _ => None,
        };

        let measure = shorten_name(if measure == dela_tables::UNNAMED_MEASURE {
            self.text(msg::VALUE)
        } else {
            measure
        });
        let parts = [operation, Some(&measure), unit.as_deref()];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    }

    /// Returns the sentence with the values at which columns are fixed, if any are.
    pub(super) fn fixed_values(&self) -> Option<String> {
        selection(self.language, &self.chart.only, None)
    }

    /// Returns the sentences below the title.
    pub(super) fn details(&self) -> String {
        let chart = &self.chart;
        let mut sentences = Vec::new();
        if chart.is_automatic {
            sentences.push(self.text(msg::AUTOMATIC).to_owned());
        }
        if chart.title.is_some() {
            sentences.push(format!("{}.", self.subject()));
        }
        sentences.extend(self.list_sentence(msg::FILE_LINES, &chart.file_lines));
        if chart.operation == Operation::Each && self.grouped_rows.is_none() {
            sentences.push(self.text(msg::AS_IN_FILE).to_owned());
        }

        let mut fixed = [&*chart.only, &*chart.constants].concat();
        // A column that is masked in every row selects nothing.
        fixed.retain(|pair @ (_, value)| value != MASK || chart.only.contains(pair));
        sentences.extend(selection(self.language, &fixed, self.query.as_ref()));

        if !chart.units.is_empty() {
            let units = chart
                .units
                .iter()
                .map(|(column, unit)| format!("{} ({})", shorten_name(column), shorten_name(unit)));
            let units = units.collect::<Vec<_>>().join("; ");
            sentences.push(format!("{} {units}.", self.text(msg::UNITS_DIFFER)));
        }

        sentences.extend(self.period_sentences());

        let count = self.grouped_rows.unwrap_or(chart.rows);
        let rows = self.text(if count == 1 { general::ROW } else { general::ROWS });
        sentences.push(format!(
            "{} {} {rows}.",
            self.text(msg::RESTS_ON),
            self.format_count(count)
        ));
        sentences.extend(self.omissions());
        sentences.extend(self.incomplete_points());
        sentences.join(" ")
    }

    /// Returns the periods that the chart covers, or else the range of each column of dates.
    fn period_sentences(&self) -> Vec<String> {
        let chart = &self.chart;
        // Bars of sums have no other word about time.
        let is_undated = chart.step.is_none() && chart.mixed_periods.is_none() && self.has_sums;
        let observed = if is_undated { self.observed_periods.as_ref() } else { None };
        if let Some(periods) = self.stated_periods.as_ref().or(observed) {
            return vec![format!("{} {periods}.", self.text(multi_file::PERIODS))];
        }

        let date_range = |column: &str, first: &str, last: &str| {
            let label = self.text(msg::DATES_IN);
            let column = column_name(column);
            format!("{label} {column}: {} – {}.", shorten_name(first), shorten_name(last))
        };
        let mut sentences = Vec::new();
        if let Some((first, last)) = &chart.joined_dates {
            sentences.push(date_range(&chart.along, first, last));
        }
        if let Some((column, first, last)) = &chart.mixed_periods {
            sentences.push(date_range(column, first, last));
        }
        sentences
    }

    /// Returns the sentence that names the points of lines whose sums lack a part. Bars have notes.
    fn incomplete_points(&self) -> Option<String> {
        let chart = &self.chart;
        // Only lines have a step. Bars have notes of their own.
        chart.step?;
        let mut points = Vec::new();
        for line in &chart.series {
            for label in line.incomplete.iter().filter_map(|place| chart.labels.get(*place)) {
                points.push(match &line.name {
                    Some(line_name) => {
                        format!("{} ({})", self.label(label), shorten_name(line_name))
                    }
                    None => self.label(label),
                });
            }
        }

        if points.len() > POINTS_NAMED_MAX {
            let more = format!("+{}", self.format_count(points.len() - POINTS_NAMED_MAX));
            points.splice(POINTS_NAMED_MAX.., [more]);
        }
        self.list_sentence(msg::INCOMPLETE_POINTS, &points)
    }

    /// Returns a sentence that lists some texts, if there are any.
    fn list_sentence(&self, label: Words, texts: &[String]) -> Option<String> {
        let texts: Vec<String> =
            texts.iter().map(|text| shorten_name(text.trim_end_matches('.'))).collect();
        (!texts.is_empty()).then(|| format!("{} {}.", self.text(label), texts.join("; ")))
    }

    /// Returns a sentence for each kind of thing that the chart leaves out.
    fn omissions(&self) -> Vec<String> {
        let chart = &self.chart;
        let mut sentences = Vec::new();

        let (label, shown) = match chart.step {
            // A line without a name has all the other values.
            Some(_) if chart.series.iter().any(|line| line.name.is_none()) => {
                (msg::LINES_SHOWN, chart.found)
            }
            Some(_) if self.has_home_line => (msg::LINES_WITH_HOME, chart.series.len()),
            Some(_) => (msg::LINES_SHOWN, chart.series.len()),
            None if chart.is_ascending => (msg::SMALLEST, chart.labels.len()),
            None => (msg::LARGEST, chart.labels.len()),
        };
        if shown < chart.found {
            let shown = self.format_count(shown);
            let found = self.format_count(chart.found);
            sentences.push(format!(
                "{} {shown} {} {found}.",
                self.text(label),
                self.text(general::OF)
            ));
        }

        sentences.extend(self.list_sentence(msg::COLUMNS_LEFT_OUT, &chart.columns_left_out));
        if chart.totals_left_out > 0 {
            let mut names: Vec<String> =
                chart.total_names.iter().map(|total| shorten_name(total)).collect();
            let more = chart.totals_left_out.saturating_sub(names.len());
            if more > 0 {
                names.push(format!("+{}", self.format_count(more)));
            }
            sentences.push(format!("{} {}.", self.text(msg::TOTALS_LEFT_OUT), names.join("; ")));
        }

        let (without_number, without_label) = match self.grouped_rows {
            Some(_) => (groups::WITHOUT_NUMBER, groups::WITHOUT_LABEL),
            None => (msg::WITHOUT_NUMBER, msg::WITHOUT_LABEL),
        };
        let counts = [
            (msg::EARLIER_STEPS, chart.earlier_steps),
            (msg::FINAL_ZEROS, chart.final_zeros),
            (without_number, chart.rows_without_number),
            (msg::INCOMPLETE_SUMS, chart.incomplete_sums),
            (without_label, chart.rows_without_label),
        ];
        for (label, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
            sentences.push(format!("{} {}.", self.text(label), self.format_count(count)));
        }
        sentences
    }

    /// Formats a value, or a dash for a gap.
    pub(super) fn value(&self, value: Option<f64>) -> String {
        value.map_or_else(|| "–".to_owned(), |value| amount(self.language, value, self.decimals))
    }

    pub(super) fn series_name(&self, series: &ChartSeries) -> String {
        match &series.name {
            Some(name) => shorten_name(name),
            None if self.chart.by.is_some() => self.text(msg::OTHERS).to_owned(),
            None => self.measured(),
        }
    }

    /// Formats the label of a bar or a position.
    pub(super) fn label(&self, label: &str) -> String {
        let language = self.language;
        let formatted = match self.chart.step {
            Some(Step::Month | Step::Year) if !self.names_periods => None,
            Some(Step::Month | Step::Year)
                if let Some((year, quarter)) = label.split_once("-Q") =>
            {
                Some(format!("{}{quarter} {year}", self.text(msg::QUARTER)))
            }
            Some(Step::Month) => Day::parse(&format!("{label}-01")).map(|day| day.month(language)),
            Some(Step::Day | Step::Hour) => Day::parse(label).map(|day| {
                let time = label.get(DAY_LENGTH..).unwrap_or_default();
                format!("{} {}{time}", day.short(language), day.year())
            }),
            Some(Step::Year | Step::Number) | None => None,
        };
        formatted.unwrap_or_else(|| shorten_name(label))
    }

    /// Chooses the labels below a line chart: the beginnings of years, months or days, if the chart
    /// spans several.
    pub(super) fn marks(&self) -> Vec<Mark> {
        let labels = &self.chart.labels;
        let starts_with_year = |label: &String| {
            label.get(..YEAR_LENGTH).is_some_and(|year| year.parse::<u16>().is_ok())
        };
        // With irregular dates, the first date of a year may be far from its beginning.
        let has_regular_dates =
            matches!(self.chart.step, Some(Step::Month | Step::Day | Step::Hour))
                && self.chart.positions.is_empty()
                && labels.iter().all(starts_with_year);
        // The file's own `2025-01` may be a week, and so is not named as a month.
        let marks_only_years = self.chart.step == Some(Step::Month) && !self.names_periods;

        if has_regular_dates {
            for (period_length, opening_suffixes) in PERIODS {
                if marks_only_years && period_length != YEAR_LENGTH {
                    continue;
                }
                let marks = self.period_beginnings(period_length, opening_suffixes);
                if marks.len() > 2 {
                    return thinned(marks);
                }
            }
        }

        let marks = labels.iter().enumerate().map(|(place, label)| (place, self.label(label)));
        thinned(marks.collect())
    }

    /// Returns a mark at each label that begins a period of one of the kinds in [`PERIODS`].
    fn period_beginnings(&self, period_length: usize, opening_suffixes: &[&str]) -> Vec<Mark> {
        let mut marks = Vec::new();
        let mut previous_label: Option<&str> = None;
        for (place, label) in self.chart.labels.iter().enumerate() {
            let begins_period = match previous_label {
                Some(previous) => previous.get(..period_length) != label.get(..period_length),
                None => label
                    .get(period_length..)
                    .is_some_and(|suffix| opening_suffixes.contains(&suffix)),
            };
            if begins_period && let Some(name) = self.period_name(label, period_length) {
                marks.push((place, name));
            }
            previous_label = Some(label);
        }
        marks
    }

    fn period_name(&self, label: &str, period_length: usize) -> Option<String> {
        match period_length {
            YEAR_LENGTH => label.get(..YEAR_LENGTH).map(str::to_owned),
            MONTH_LENGTH => {
                let first_day = Day::parse(&format!("{}-01", label.get(..MONTH_LENGTH)?))?;
                Some(first_day.month(self.language))
            }
            _ => {
                Day::parse(label).map(|day| format!("{} {}", day.short(self.language), day.year()))
            }
        }
    }
}

/// Returns the sentence with the fixed values, and the reader's filters that do not repeat one.
pub(crate) fn selection(
    language: Language,
    fixed_values: &[(String, String)],
    query: Option<&Query>,
) -> Option<String> {
    let fixed = fixed_values.iter().map(|(column, value)| Filter {
        column: column.clone(),
        comparison: Comparison::Exact,
        value: value.clone(),
    });
    let mut conditions = Vec::new();
    for filter in fixed.chain(query.iter().flat_map(|query| query.filters.clone())) {
        let shows_value_alone = column_heading(&filter.column).is_none()
            && matches!(filter.comparison, Comparison::Exact | Comparison::In);
        let text = if shows_value_alone {
            shorten_name(&filter.value.replace(BETWEEN, ", "))
        } else {
            condition(language, &filter)
        };
        if !conditions.contains(&text) {
            conditions.push(text);
        }
    }

    let search = query.map_or("", |query| query.search.trim());
    if !search.is_empty() {
        conditions.push(format!("{} {}", msg::ROW_CONTAINS.text(language), shorten_name(search)));
    }

    if conditions.is_empty() {
        return None;
    }
    Some(format!("{} {}.", msg::SELECTION.text(language), conditions.join("; ")))
}

/// Returns the name of a column, unless it has only a number.
fn column_heading(key: &str) -> Option<String> {
    key.strip_prefix("column_")
        .is_none_or(|rest| rest.parse::<u16>().is_err())
        .then(|| column_name(key))
}

/// Describes a filter, such as "Amount ≥ 100".
pub(crate) fn condition(language: Language, filter: &Filter) -> String {
    // A marker on the map of a combined table selects its row by the hash of its edition.
    if filter.column == columns::EDITION && filter.comparison == Comparison::Exact {
        return format!("{} {:.8}", quote::EDITION.text(language), filter.value);
    }

    let column = column_name(&filter.column);
    let relation = match filter.comparison {
        Comparison::Exact => "=",
        Comparison::Differs => "≠",
        Comparison::Greater => "≥",
        Comparison::Less => "≤",
        Comparison::StrictlyGreater => ">",
        Comparison::StrictlyLess => "<",
        Comparison::Contains => general::CONTAINS.text(language),
        Comparison::NotContains => msg::LACKS.text(language),
        Comparison::StartsWith => msg::STARTS_WITH.text(language),
        Comparison::EndsWith => msg::ENDS_WITH.text(language),
        Comparison::In => {
            let separator = if filter.value.contains(BETWEEN) { BETWEEN } else { ',' };
            let values = filter.value.trim_matches(BETWEEN);
            let listed = match values.rsplit_once(separator) {
                Some((first, last)) => format!(
                    "{} {} {last}",
                    first.replace(separator, ", "),
                    general::AND.text(language)
                ),
                None => values.to_owned(),
            };
            return format!("{column}: {}", shorten_name(&listed));
        }
        Comparison::NotIn => msg::IS_NONE_OF.text(language),
        Comparison::Matches => match any_case_text(&filter.value) {
            Some(text) => {
                return format!(
                    "{column} = {} ({})",
                    shorten_name(&text),
                    groups::ANY_CASE.text(language)
                );
            }
            None => msg::MATCHES.text(language),
        },
        Comparison::IsNull => return format!("{column} {}", msg::IS_EMPTY.text(language)),
        Comparison::IsNotNull => return format!("{column} {}", msg::HAS_VALUE.text(language)),
    };
    format!("{column} {relation} {}", shorten_name(&filter.value.replace(BETWEEN, ", ")))
}

/// The added column of periods has the same name for people in both languages.
fn column_name(key: &str) -> String {
    shorten_name(if key == columns::PERIOD {
        multi_file::PERIOD.text(Language::English)
    } else {
        key
    })
}

fn shorten_name(text: &str) -> String {
    shorten_trimmed(text, NAME_CHARS_MAX)
}

/// Returns the number of decimals to show: all of a cell or a sum, and about three significant
/// digits of an average.
fn decimals_to_show(chart: &Chart, operation: Operation) -> usize {
    let values = || chart.series.iter().flat_map(|series| series.values.iter().copied().flatten());
    let is_exact = |decimals: &usize| {
        values().all(|value| {
            let rounded: f64 = format!("{value:.decimals$}").parse().unwrap_or_default();
            (rounded - value).abs() <= value.abs() * 1e-13
        })
    };
    let exact_decimals = (0..DECIMALS_MAX).find(is_exact);
    // An average keeps about three significant digits.
    let readable = match values().map(f64::abs).fold(0.0, f64::max) {
        1_000.0.. => 0,
        10.0.. => 1,
        1.0.. => 2,
        _ => 4,
    };
    match operation {
        Operation::Mean | Operation::Median => exact_decimals.unwrap_or(readable).min(readable),
        Operation::Sum => exact_decimals.unwrap_or_else(|| readable.max(2)),
        _ => exact_decimals.unwrap_or(DECIMALS_MAX),
    }
}
