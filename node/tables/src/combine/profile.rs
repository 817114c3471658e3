//! A summary of a part, by which it is compared with others without reading their rows.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::digest::{digest_of, row_hashes, terms};
use crate::query::coverage::periods;
use crate::specification::{Conformed, Definition};
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::days::{DayRange, month_of};

/// The most months that are listed: fifty years.
const MONTHS_MAX: usize = 600;

/// The size of [`Profile::sample`].
const SAMPLE: usize = 64;

/// The size of [`MonthProfile::sample`].
const MONTH_SAMPLE: usize = 8;

/// The fewest amounts whose median says something about their unit.
const AMOUNTS_MIN: usize = 10;

/// The summary. The months, the sample and the median are only for dated amounts.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Profile {
    /// See [`rows_digest`](super::rows_digest).
    pub digest: [u8; 16],
    /// The digest of the rows in each month, counted from year 0. Rows without a date have month 0.
    pub months: BTreeMap<u32, u64>,
    /// The least hashes of the rows' dates and amounts. Similar tables have many in common.
    pub sample: Vec<u64>,
    /// The median size of the amounts other than zero.
    pub median: Option<f64>,
    /// The columns that have one value, such as the name of the buyer.
    pub constants: Vec<String>,
    /// The unit that amounts of money are taken to have, if their column states none.
    pub assumed_unit: Option<String>,
    /// The rows that have a period, by month and in order. Too many months become one entry.
    pub dated: Vec<MonthProfile>,
    /// The sum of the main amount.
    pub sum: f64,
    /// Whether most amounts are negative.
    pub is_negative: bool,
}

/// The rows of one month, or of one longer period.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct MonthProfile {
    /// Their first and last day.
    pub days: DayRange,
    /// Their number.
    pub rows: u64,
    sum: f64,
    /// The least hashes of their dates and amounts, in order.
    sample: Vec<u32>,
}

impl MonthProfile {
    fn add(&mut self, days: DayRange, amount: f64, hash: u32) {
        self.days = self.days.hull(days);
        self.rows += 1;
        self.sum += amount;
        if let Err(place @ ..MONTH_SAMPLE) = self.sample.binary_search(&hash) {
            self.sample.insert(place, hash);
            self.sample.truncate(MONTH_SAMPLE);
        }
    }

    /// Returns whether another table may have a version or a summary of the same rows. The files of
    /// two departments, or a late invoice in the next file, have only the month in common.
    pub fn resembles(&self, other: &Self) -> bool {
        let agreeing = self
            .sample
            .iter()
            .take(MONTH_SAMPLE)
            .filter(|hash| other.sample.contains(hash))
            .count();
        let has_same_rows = 4 * agreeing >= self.sample.len().min(other.sample.len());
        let has_same_period = self.days == other.days && self.days.length() > 31;
        let has_same_sum =
            self.rows != other.rows && (self.sum - other.sum).abs() < 1e-6 * self.sum.abs();
        has_same_rows || has_same_period || has_same_sum
    }
}

impl Profile {
    /// Summarises a conformed table, whose stored form is `part`.
    pub fn of(
        definition: &Definition,
        conformed: &Conformed,
        part: &TableFile,
    ) -> Result<Self, QueryError> {
        let scan = part.scan();
        let count = part.rows();
        let rows = row_hashes(count, terms(&scan));
        let constants = terms(&scan).filter(|cells| cells.column.ranked == 1);
        let mut profile = Self {
            digest: digest_of(&rows),
            constants: constants.map(|cells| cells.column.key().to_owned()).collect(),
            assumed_unit: conformed.assumed_unit.map(str::to_owned),
            ..Self::default()
        };

        let named = |(date, amount)| scan.named(date).ok().zip(scan.named(amount).ok());
        if let Some((dates, amounts)) = definition.event_columns().and_then(named) {
            for (month, row) in by_row(dates, count, month).zip(rows) {
                let digest = profile.months.entry(month.unwrap_or(0)).or_default();
                *digest = digest.wrapping_add(row);
            }
            if profile.months.len() > MONTHS_MAX {
                profile.months.clear();
            }

            let size = |text: &str| text.parse().ok().map(f64::abs).filter(|size| size.is_normal());
            let mut sizes: Vec<f64> = by_row(amounts, count, size).flatten().collect();
            let middle = sizes.len() / 2;
            if sizes.len() >= AMOUNTS_MIN {
                let (_, median, _) = sizes.select_nth_unstable_by(middle, f64::total_cmp);
                profile.median = Some(*median);
            }

            // Daily counts and fixed fees have few values, and agree by chance.
            if amounts.column.ranked as usize > AMOUNTS_MIN.max(count / 10) {
                profile.sample = row_hashes(count, [dates, amounts].into_iter());
                profile.sample.sort_unstable();
                profile.sample.dedup();
                profile.sample.truncate(SAMPLE);
            }
        }

        let amounts = definition.amount_column().and_then(|name| scan.named(name).ok());
        if let Some(amounts) = amounts {
            let numbers: Vec<f64> = by_row(amounts, count, number).flatten().collect();
            profile.sum = numbers.iter().sum();
            profile.is_negative =
                2 * numbers.iter().filter(|number| **number < 0.0).count() > numbers.len();
        }
        if let Some(times) = definition.time_column().and_then(|name| scan.named(name).ok()) {
            profile.add_periods(times, amounts.unwrap_or(times), count);
        }
        scan.finish(Ok(profile))
    }

    fn add_periods(&mut self, times: Cells<'_>, amounts: Cells<'_>, count: usize) {
        let distinct: Vec<DayRange> = periods(times).into_iter().flatten().collect();
        let by_month = distinct.chunk_by(|one, next| month_of(one.first) == month_of(next.first));
        let is_listed = by_month.count() <= MONTHS_MAX;
        let dated = by_row(times, count, |text| {
            DayRange::parse(text, false).map(|days| (month_of(days.first), days))
        });
        let hashes = row_hashes(count, [times, amounts].into_iter());

        let mut months = BTreeMap::new();
        for ((period, amount), hash) in dated.zip(by_row(amounts, count, number)).zip(hashes) {
            let Some((month, days)) = period else { continue };
            let empty = MonthProfile { days, rows: 0, sum: 0.0, sample: Vec::new() };
            // If the months are too many to list, all rows share one profile.
            let month_profile = months.entry(is_listed.then_some(month)).or_insert(empty);
            month_profile.add(days, amount.unwrap_or_default(), (hash >> 32) as u32);
        }
        self.dated = months.into_values().collect();
    }

    /// Returns whether another table has exactly the same rows in each of this one's months.
    pub fn is_within(&self, other: &Self) -> bool {
        !self.months.is_empty()
            && self.months.iter().all(|(month, rows)| other.months.get(month) == Some(rows))
    }
}

fn month(text: &str) -> Option<u32> {
    month_of(DayRange::parse(text, false)?.first).try_into().ok()
}

/// Reads a number that is small enough for any sum to be finite.
fn number(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.abs() < 1e100)
}

/// Reads each valid value once, and returns the result for each row.
fn by_row<T: Copy>(
    cells: Cells<'_>,
    rows: usize,
    read: fn(&str) -> Option<T>,
) -> impl Iterator<Item = Option<T>> {
    let mut values = Vec::new();
    let mut codes = Vec::new();
    cells.each(0..cells.column.ranked, |_, text| values.push(read(text)));
    cells.codes(0..rows, &mut codes);
    codes.into_iter().map(move |code| *values.get(code as usize)?)
}
