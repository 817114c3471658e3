//! The days that each publisher covers, and the warnings about figures that compare unlike days.

use std::collections::BTreeMap;

use dela_tables::basis::{DayRange, DaySet, Tally};
use dela_tables::{Period, Warning, WarningCode};

use super::messages::naming;

/// The days of all of one publisher's rows.
#[derive(Debug, Clone, Default)]
pub(crate) struct Coverage {
    /// The days whose rows appear to be complete.
    pub(crate) days: DaySet,
    /// Those, and the days of stray rows such as late invoices.
    pub(crate) with_rows: DaySet,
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
        self.of(self.0.keys().next()?).filter(|_| !self.differ())
    }

    /// Returns the longest unbroken period that every publisher covers.
    pub fn common(&self) -> Option<DayRange> {
        let common = self.0.values().cloned().reduce(|common, own| common.intersection(&own))?;
        common.ranges().max_by_key(|range| range.length())
    }

    /// Returns a warning for sums by the month of the year, unless each month occurs equally often.
    fn uneven_seasons(&self) -> Option<Warning> {
        let uneven = self.0.iter().filter(|(_, days)| days.has_uneven_seasons());
        naming(
            WarningCode::UnequalPeriods,
            uneven.map(|(name, days)| labelled(name, days)),
            (
                "Vissa månader har rader från fler år än andra: {}. Gruppera också efter år.",
                "Some months have rows from more years than others: {}. Group by the year too.",
            ),
        )
    }

    /// Returns a warning if they differ, which names one publisher for each distinct period.
    pub(crate) fn inequality(&self) -> Option<Warning> {
        let distinct: BTreeMap<_, _> = self.0.iter().map(|(name, days)| (days, name)).collect();
        let examples =
            distinct.iter().filter(|_| distinct.len() > 1).map(|(days, name)| labelled(name, days));
        naming(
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
    naming(
        WarningCode::UnequalPeriods,
        publishers,
        (
            "Filerna från {} gäller andra perioder än den valda, så resultatet omfattar inte alla utgivare.",
            "The files from {} cover other periods than the selected one, so the result is not for all publishers.",
        ),
    )
}

fn labelled(publisher: &str, days: &DaySet) -> String {
    if publisher.is_empty() {
        days.to_string()
    } else if days.is_empty() {
        format!("{publisher:.40} (?)")
    } else {
        format!("{publisher:.40} ({days})")
    }
}

/// How the rows of a query are dated.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Dating<'a> {
    pub(crate) column: &'a str,
    pub(crate) coverage: &'a BTreeMap<String, Coverage>,
    /// Whether the query's groups keep the publishers apart.
    pub(crate) is_by_publisher: bool,
}

impl Dating<'_> {
    pub(super) fn periods<'p>(
        self,
        tally: &Tally,
        publishers: impl Iterator<Item = &'p str>,
    ) -> Periods {
        let selected = tally.scope.days(self.column);
        let covered = publishers.filter_map(|name| self.coverage.get_key_value(name));
        Periods(
            covered.map(|(name, own)| (name.clone(), own.days.intersection(&selected))).collect(),
        )
    }

    /// Returns a warning if some publishers are left out only because they lack the selected days.
    pub(super) fn absence(self, tally: &Tally, publishers: &[&str]) -> Option<Warning> {
        let selected = tally.scope.days(self.column);
        let lacks_days =
            |own: &Coverage| !own.days.is_empty() && own.days.intersection(&selected).is_empty();
        let files = publishers.iter().zip(&tally.files);
        let absent = files.filter(|(name, file)| {
            file.has_other_days && self.coverage.get(**name).is_some_and(lacks_days)
        });
        other_periods(absent.map(|(name, _)| name))
    }

    /// Returns the warnings about the days of a query's figures.
    pub(super) fn warnings(self, tally: &Tally, periods: &Periods) -> Vec<Warning> {
        let selected = tally.scope.days(self.column);
        let by_time = tally.groups.iter().find(|group| group.column == self.column);
        let is_pooled_trend = by_time.is_some() && !self.is_by_publisher;
        let step = by_time.and_then(|group| group.period).and_then(Period::months);
        // A year's average depends on the seasons that it covers.
        let has_yearly_averages = tally.has_averages && step == Some(12);
        if !tally.has_totals && !has_yearly_averages {
            return Vec::from_iter(
                periods.inequality().filter(|_| tally.has_averages && is_pooled_trend),
            );
        }
        let needs_same_days =
            is_pooled_trend || by_time.is_none() && (self.is_by_publisher || selected.is_bounded());
        let lacking = |days_of: &dyn Fn(&Coverage) -> DaySet| -> Vec<String> {
            let own = periods.0.keys().filter_map(|name| {
                Some((name, days_of(self.coverage.get(name)?).intersection(&selected)))
            });
            own.filter(|(_, days)| !days.is_empty())
                .map(|(name, days)| labelled(name, &days))
                .collect()
        };
        let holes = lacking(&|own| match by_time {
            None => own.days.holes(),
            // A period that lacks all rows has no figure.
            Some(_) => own.days.holes().intersection(&own.days.widened(step.unwrap_or(1))),
        });
        let ends = lacking(&|own| {
            let with_rows = own.with_rows.intersection(&selected);
            // A query for nothing but a ledger's stray rows is as incomplete as their period.
            let is_stray = own.days.intersection(&selected).is_empty();
            let shown = step.or(is_stray.then_some(1)).map(|months| with_rows.widened(months));
            let asked = (by_time.is_none() && selected.is_bounded() && !own.days.is_empty())
                .then(|| selected.clone());
            asked.or(shown).unwrap_or_default().without(&DaySet::from_iter(own.days.extent()))
        });
        if !tally.has_totals {
            let texts = (
                "Raderna täcker bara en del av ett år, så dess tal gäller inte hela året. Saknas: {}.",
                "The rows cover only a part of a year, so its figure is not that of the whole year. Missing: {}.",
            );
            let inequality = periods.inequality().filter(|_| is_pooled_trend);
            return inequality
                .into_iter()
                .chain(naming(WarningCode::PartialPeriod, ends, texts))
                .collect();
        }
        let warnings = [
            periods.inequality().filter(|_| needs_same_days),
            tally.pools_years.then(|| periods.uneven_seasons()).flatten(),
            naming(
                WarningCode::MissingMonths,
                holes,
                (
                    "Vissa perioder saknar rader, så summor och antal kan vara för låga. Saknas: {}.",
                    "Some periods have no rows, so sums and counts may be too low. Missing: {}.",
                ),
            ),
            naming(
                WarningCode::PartialPeriod,
                ends,
                (
                    "Raderna täcker bara en del av en period, så dess tal kan vara för lågt. Saknas: {}.",
                    "The rows cover only a part of a period, so its figure may be too low. Missing: {}.",
                ),
            ),
        ];
        warnings.into_iter().flatten().collect()
    }
}
