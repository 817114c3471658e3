//! A summary of a part, by which it is compared with others without reading their rows.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::digest::{digest_of, row_hashes, term_columns};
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
        let sample = self.sample.iter().take(MONTH_SAMPLE);
        let shared_hashes = sample.filter(|hash| other.sample.contains(hash)).count();
        let shares_quarter_of_rows = 4 * shared_hashes >= self.sample.len().min(other.sample.len());

        let is_longer_than_month = self.days.length() > 31;
        let has_same_period = self.days == other.days && is_longer_than_month;

        // A summary has fewer rows than its source, but the same sum.
        let has_same_sum = (self.sum - other.sum).abs() < 1e-6 * self.sum.abs();
        let is_summary = self.rows != other.rows && has_same_sum;
        shares_quarter_of_rows || has_same_period || is_summary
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
        let rows = part.rows();
        let hashes = row_hashes(rows, term_columns(&scan));
        let constants = term_columns(&scan).filter(|cells| cells.column.ranked == 1);
        let mut profile = Self {
            digest: digest_of(&hashes),
            constants: constants.map(|cells| cells.column.key().to_owned()).collect(),
            assumed_unit: conformed.assumed_unit.map(str::to_owned),
            ..Self::default()
        };

        if let Some((date_column, amount_column)) = definition.event_columns()
            && let Ok(dates) = scan.named(date_column)
            && let Ok(amounts) = scan.named(amount_column)
        {
            profile.months = monthly_digests(dates, hashes);
            profile.median = median_magnitude(amounts, rows);
            profile.sample = sample_events(dates, amounts, rows);
        }

        let amounts = definition.amount_column().and_then(|name| scan.named(name).ok());
        if let Some(amounts) = amounts {
            let numbers: Vec<f64> = parse_rows(amounts, rows, parse_amount).flatten().collect();
            let negatives = numbers.iter().filter(|number| **number < 0.0).count();
            profile.sum = numbers.iter().sum();
            profile.is_negative = 2 * negatives > numbers.len();
        }
        if let Some(times) = definition.time_column().and_then(|name| scan.named(name).ok()) {
            profile.add_periods(times, amounts.unwrap_or(times), rows);
        }
        scan.finish(Ok(profile))
    }

    fn add_periods(&mut self, times: Cells<'_>, amounts: Cells<'_>, rows: usize) {
        let distinct: Vec<DayRange> = periods(times).into_iter().flatten().collect();
        let by_month = distinct.chunk_by(|one, next| month_of(one.first) == month_of(next.first));
        let lists_months = by_month.count() <= MONTHS_MAX;

        let row_periods = parse_rows(times, rows, |text| {
            DayRange::parse_day_first(text).map(|days| (month_of(days.first), days))
        });
        let hashes = row_hashes(rows, [times, amounts].into_iter());
        let row_amounts = parse_rows(amounts, rows, parse_amount);

        let mut profiles = BTreeMap::new();
        for ((period, amount), hash) in row_periods.zip(row_amounts).zip(hashes) {
            let Some((month, days)) = period else { continue };
            // If the months are too many to list, all rows share one profile.
            let key = lists_months.then_some(month);
            let empty = MonthProfile { days, rows: 0, sum: 0.0, sample: Vec::new() };
            let short_hash = (hash >> 32) as u32;
            profiles.entry(key).or_insert(empty).add(days, amount.unwrap_or_default(), short_hash);
        }
        self.dated = profiles.into_values().collect();
    }

    /// Returns whether another table has exactly the same rows in each of this one's months.
    pub fn is_within(&self, other: &Self) -> bool {
        !self.months.is_empty()
            && self.months.iter().all(|(month, rows)| other.months.get(month) == Some(rows))
    }
}

/// Returns [`Profile::months`], which is empty if the months are too many.
fn monthly_digests(dates: Cells<'_>, row_hashes: Vec<u64>) -> BTreeMap<u32, u64> {
    let mut digests = BTreeMap::<u32, u64>::new();
    for (month, hash) in parse_rows(dates, row_hashes.len(), parse_month).zip(row_hashes) {
        let digest = digests.entry(month.unwrap_or(0)).or_default();
        *digest = digest.wrapping_add(hash);
    }
    if digests.len() > MONTHS_MAX {
        digests.clear();
    }
    digests
}

/// Returns [`Profile::median`].
fn median_magnitude(amounts: Cells<'_>, rows: usize) -> Option<f64> {
    let nonzero_magnitude =
        |text: &str| text.parse().ok().map(f64::abs).filter(|size| size.is_normal());
    let mut magnitudes: Vec<f64> = parse_rows(amounts, rows, nonzero_magnitude).flatten().collect();
    if magnitudes.len() < AMOUNTS_MIN {
        return None;
    }

    let middle = magnitudes.len() / 2;
    let (_, median, _) = magnitudes.select_nth_unstable_by(middle, f64::total_cmp);
    Some(*median)
}

/// Returns [`Profile::sample`].
fn sample_events(dates: Cells<'_>, amounts: Cells<'_>, rows: usize) -> Vec<u64> {
    // Daily counts and fixed fees have few values, and agree by chance.
    let distinct_amounts = amounts.column.ranked as usize;
    if distinct_amounts <= AMOUNTS_MIN.max(rows / 10) {
        return Vec::new();
    }

    let mut sample = row_hashes(rows, [dates, amounts].into_iter());
    sample.sort_unstable();
    sample.dedup();
    sample.truncate(SAMPLE);
    sample
}

fn parse_month(text: &str) -> Option<u32> {
    month_of(DayRange::parse_day_first(text)?.first).try_into().ok()
}

/// Reads a number that is small enough for any sum to be finite.
fn parse_amount(text: &str) -> Option<f64> {
    text.parse().ok().filter(|number: &f64| number.abs() < 1e100)
}

/// Reads each valid value once, and returns the result for each row.
fn parse_rows<T: Copy>(
    cells: Cells<'_>,
    rows: usize,
    parse: fn(&str) -> Option<T>,
) -> impl Iterator<Item = Option<T>> {
    let mut parsed_by_code = Vec::new();
    let mut codes = Vec::new();
    cells.each(0..cells.column.ranked, |_, text| parsed_by_code.push(parse(text)));
    cells.codes(0..rows, &mut codes);
    codes.into_iter().map(move |code| *parsed_by_code.get(code as usize)?)
}
