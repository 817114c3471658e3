//! The days that each publisher covers, and the warnings about figures that compare unlike days.

use std::collections::BTreeMap;

use dela_tables::basis::{DayRange, DaySet, Tally};
use dela_tables::{GroupBy, Period, Warning, WarningCode};

use super::messages::warning_naming;

/// The most unbroken periods that a text names.
const RANGES_NAMED_MAX: usize = 8;

/// The days of all of one publisher's rows.
#[derive(Debug, Clone, Default)]
pub(crate) struct Coverage {
    /// The days whose rows appear to be complete.
    pub(crate) days: DaySet,
    /// Those, and the days of stray rows such as late invoices.
    pub(crate) with_rows: DaySet,
    /// Set if the publisher has stated the periods of its files.
    pub(crate) stated: Option<StatedGaps>,
}

/// The days that a calendar lacks.
#[derive(Debug, Clone, Default)]
pub(crate) struct StatedGaps {
    /// The periods that have no file.
    pub(crate) missing: DaySet,
    /// The days that the other periods lack.
    pub(crate) partial: DaySet,
}

/// Writes stated periods for people, such as `2019 – 2021, 2022-02 – 2022-06`.
pub fn period_names(days: &DaySet) -> String {
    let mut names: Vec<String> = days.ranges().map(period_name).collect();
    if names.len() > RANGES_NAMED_MAX {
        // An ellipsis replaces all between the first few and the last.
        names.splice(RANGES_NAMED_MAX - 1..names.len() - 1, ["…".to_owned()]);
    }
    names.join(", ")
}

fn period_name(range: DayRange) -> String {
    let is_whole_years = range == range.widened(12);
    if !is_whole_years {
        return range.to_string();
    }
    // The year is the first four characters of a date.
    let [first, last] = range.ends();
    if range.length() <= 366 { format!("{first:.4}") } else { format!("{first:.4} – {last:.4}") }
}

/// The days that each publisher covers within a query's filters. They are empty if none is known.
#[derive(Debug, Clone, Default)]
pub struct Periods(pub(crate) BTreeMap<String, DaySet>);

impl Periods {
    /// Returns a publisher's days, if any is known.
    pub fn of(&self, publisher: &str) -> Option<&DaySet> {
        self.0.get(publisher).filter(|days| !days.is_empty())
    }

    /// Returns the days that any publisher covers.
    pub fn all(&self) -> DaySet {
        self.0.values().flat_map(DaySet::ranges).collect()
    }

    /// Returns whether a publisher covers all of some days. For any other name, every publisher must.
    pub fn covers(&self, name: Option<&str>, days: DayRange) -> bool {
        let has_all = |own: &DaySet| DaySet::from(days).without(own).is_empty();
        match name.and_then(|name| self.0.get(name)) {
            Some(own) => has_all(own),
            None => !self.0.is_empty() && self.0.values().all(has_all),
        }
    }

    /// Returns whether two publishers cover different days. Unknown days differ from known ones.
    pub fn differ(&self) -> bool {
        let first = self.0.values().next();
        self.0.values().any(|days| Some(days) != first)
    }

    /// Returns the days of all publishers, if they are known and the same.
    pub fn shared(&self) -> Option<&DaySet> {
        if self.differ() {
            return None;
        }
        self.of(self.0.keys().next()?)
    }

    /// Returns the longest unbroken period that every publisher covers.
    pub fn common(&self) -> Option<DayRange> {
        let common = self.0.values().cloned().reduce(|common, own| common.intersection(&own))?;
        common.ranges().max_by_key(|range| range.length())
    }

    /// Returns a warning for sums by the month of the year, unless each month occurs equally often.
    fn uneven_seasons(&self) -> Option<Warning> {
        let uneven = self.0.iter().filter(|(_, days)| days.has_uneven_seasons());
        warning_naming(
            WarningCode::UnequalPeriods,
            uneven.map(|(name, days)| label_with_days(name, days)),
            (
                "Vissa månader har rader från fler år än andra: {}. Gruppera också efter år.",
                "Some months have rows from more years than others: {}. Group by the year too.",
            ),
        )
    }

    /// Returns a warning if they differ, which names one publisher for each distinct period.
    pub(crate) fn inequality(&self) -> Option<Warning> {
        let distinct: BTreeMap<_, _> = self.0.iter().map(|(name, days)| (days, name)).collect();
        if distinct.len() <= 1 {
            return None;
        }

        let examples = distinct.iter().map(|(days, name)| label_with_days(name, days));
        warning_naming(
            WarningCode::UnequalPeriods,
            examples,
            (
                "Utgivarnas rader gäller olika perioder, så talen omfattar inte samma dagar och utgivare: {}.",
                "The publishers' rows cover different periods, so the figures are not for the same days and publishers: {}.",
            ),
        )
    }
}

/// Returns a warning about publishers whose rows are all from other days than the selected ones.
pub(crate) fn other_periods(publishers: impl Iterator<Item = impl AsRef<str>>) -> Option<Warning> {
    warning_naming(
        WarningCode::UnequalPeriods,
        publishers,
        (
            "Filerna från {} gäller andra perioder än den valda, så resultatet omfattar inte alla utgivare.",
            "The files from {} cover other periods than the selected one, so the result is not for all publishers.",
        ),
    )
}

fn label_with_days(publisher: &str, days: &DaySet) -> String {
    if publisher.is_empty() {
        days.to_string()
    } else if days.is_empty() {
        format!("{publisher:.40} (?)")
    } else {
        format!("{publisher:.40} ({days})")
    }
}

/// How the rows of a query are dated.
#[derive(Debug, Clone)]
pub(crate) struct Dating<'a> {
    /// The days that the query's filters select.
    pub(crate) selected: DaySet,
    /// Its group by time, if it has one.
    pub(crate) by_time: Option<GroupBy>,
    pub(crate) coverage: &'a BTreeMap<String, Coverage>,
    /// Whether the query's groups keep the publishers apart.
    pub(crate) is_by_publisher: bool,
}

impl<'a> Dating<'a> {
    /// Dates the rows of one publisher by some columns, which may be none.
    pub(crate) fn new(
        columns: &[&str],
        tally: &Tally,
        coverage: &'a BTreeMap<String, Coverage>,
    ) -> Self {
        let all = DaySet::from(DayRange::ALL);
        let selected =
            columns.iter().fold(all, |days, column| days.intersection(&tally.scope.days(column)));
        let by_time = tally.groups.iter().find(|group| columns.contains(&&*group.column)).cloned();
        Self { selected, by_time, coverage, is_by_publisher: true }
    }

    /// Returns the number of months in each group, if they are known.
    fn months_per_group(&self) -> Option<i64> {
        self.by_time.as_ref()?.period.and_then(Period::months)
    }

    pub(crate) fn periods<'p>(&self, publishers: impl Iterator<Item = &'p str>) -> Periods {
        let covered = publishers.filter_map(|name| self.coverage.get_key_value(name));
        let own = covered.map(|(name, own)| (name.clone(), own.days.intersection(&self.selected)));
        Periods(own.collect())
    }

    /// Returns a warning if some publishers are left out only because they lack the selected days.
    pub(super) fn absence(&self, tally: &Tally, publishers: &[&str]) -> Option<Warning> {
        let lacks_days = |coverage: &Coverage| {
            !coverage.days.is_empty() && coverage.days.intersection(&self.selected).is_empty()
        };
        let files = publishers.iter().zip(&tally.files);
        let absent = files.filter(|(name, file)| {
            file.has_other_days && self.coverage.get(**name).is_some_and(lacks_days)
        });
        other_periods(absent.map(|(name, _)| name))
    }

    /// Returns the warnings about the days of a query's figures. Stated gaps concern a list too.
    pub(crate) fn warnings(&self, tally: &Tally, periods: &Periods) -> Vec<Warning> {
        let is_pooled_trend = self.by_time.is_some() && !self.is_by_publisher;
        let compares_totals =
            self.by_time.is_none() && (self.is_by_publisher || self.selected.is_bounded());
        let needs_same_days = (is_pooled_trend && (tally.has_totals || tally.has_averages))
            || (compares_totals && tally.has_totals);

        let mut warnings = Vec::new();
        if needs_same_days {
            warnings.extend(periods.inequality());
        }
        if tally.has_totals && tally.pools_years {
            warnings.extend(periods.uneven_seasons());
        }
        warnings.extend(self.missing_periods_warning(tally, periods));
        warnings.extend(self.partial_periods_warning(tally, periods));
        warnings
    }

    fn missing_periods_warning(&self, tally: &Tally, periods: &Periods) -> Option<Warning> {
        let missing_days = self.name_lacking_days(periods, |coverage| match &coverage.stated {
            Some(gaps) => gaps.missing.clone(),
            None if !tally.has_totals => DaySet::default(),
            None if self.by_time.is_none() => coverage.days.holes(),
            // A period that lacks all rows has no figure.
            None => coverage
                .days
                .holes()
                .intersection(&coverage.days.widened(self.months_per_group().unwrap_or(1))),
        });
        let texts = if self.coverage.values().any(|coverage| coverage.stated.is_some()) {
            (
                "Vissa perioder är inte med, så summor och antal kan vara för låga. Saknas: {}.",
                "Some periods are not included, so sums and counts may be too low. Missing: {}.",
            )
        } else {
            (
                "Vissa perioder saknar rader, så summor och antal kan vara för låga. Saknas: {}.",
                "Some periods have no rows, so sums and counts may be too low. Missing: {}.",
            )
        };
        warning_naming(WarningCode::MissingMonths, missing_days, texts)
    }

    fn partial_periods_warning(&self, tally: &Tally, periods: &Periods) -> Option<Warning> {
        // A year's average depends on the seasons that it covers.
        let has_yearly_averages = tally.has_averages && self.months_per_group() == Some(12);
        let uncovered_days = self.name_lacking_days(periods, |coverage| {
            let stated_gaps = coverage.stated.iter().flat_map(|gaps| gaps.partial.ranges());
            if tally.has_totals || has_yearly_averages {
                self.days_beyond_ends(coverage).ranges().chain(stated_gaps).collect()
            } else {
                stated_gaps.collect()
            }
        });
        let texts = if has_yearly_averages && !tally.has_totals {
            (
                "Raderna täcker bara en del av ett år, så dess tal gäller inte hela året. Saknas: {}.",
                "The rows cover only a part of a year, so its figure is not that of the whole year. Missing: {}.",
            )
        } else {
            (
                "Raderna täcker bara en del av en period, så dess tal kan vara för lågt. Saknas: {}.",
                "The rows cover only a part of a period, so its figure may be too low. Missing: {}.",
            )
        };
        warning_naming(WarningCode::PartialPeriod, uncovered_days, texts)
    }

    /// Returns the days of the selected or grouped periods that are before or after a publisher's.
    fn days_beyond_ends(&self, coverage: &Coverage) -> DaySet {
        let is_one_figure = self.by_time.is_none() && self.selected.is_bounded();
        let needed_days = if is_one_figure && !coverage.days.is_empty() {
            self.selected.clone()
        } else {
            self.periods_with_selected_rows(coverage)
        };
        needed_days.without(&DaySet::from_iter(coverage.days.extent()))
    }

    /// Returns all days of the periods that a publisher's selected rows are grouped into.
    fn periods_with_selected_rows(&self, coverage: &Coverage) -> DaySet {
        let has_only_stray_rows = coverage.days.intersection(&self.selected).is_empty();
        let months = match self.months_per_group() {
            Some(months) => months,
            // A query for nothing but a ledger's stray rows is as incomplete as their month.
            None if has_only_stray_rows => 1,
            None => return DaySet::default(),
        };
        coverage.with_rows.intersection(&self.selected).widened(months)
    }

    /// Names the selected days that each publisher lacks, with the publisher.
    fn name_lacking_days(
        &self,
        periods: &Periods,
        days_of: impl Fn(&Coverage) -> DaySet,
    ) -> Vec<String> {
        let named = periods.0.keys().filter_map(|name| {
            let coverage = self.coverage.get(name)?;
            let days = days_of(coverage).intersection(&self.selected);
            if days.is_empty() {
                None
            } else if name.is_empty() && coverage.stated.is_some() {
                Some(period_names(&days))
            } else {
                Some(label_with_days(name, &days))
            }
        });
        named.collect()
    }
}
