//! A summary of a part, by which it is compared with others without reading their rows.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::digest::{digest_of, row_hashes, terms};
use crate::specification::{Conformed, Definition};
use crate::store::scan::Cells;
use crate::store::{QueryError, TableFile};
use crate::text::date;

/// The most months that are listed: fifty years.
const MONTHS_MAX: usize = 600;

/// The size of [`Profile::sample`].
const SAMPLE: usize = 64;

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
}

impl Profile {
    /// Summarises a conformed table, whose stored form is `part`.
    pub fn of(
        definition: &Definition,
        conformed: &Conformed,
        part: &TableFile,
    ) -> Result<Self, QueryError> {
        let (scan, count) = (part.scan(), part.rows());
        let rows = row_hashes(count, terms(&scan));
        let constants = terms(&scan).filter(|it| it.column.ranked == 1);
        let mut profile = Self {
            digest: digest_of(&rows),
            constants: constants.map(|it| it.column.key().to_owned()).collect(),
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
            let size = |text: &str| text.parse().ok().map(f64::abs).filter(|it| it.is_normal());
            let mut sizes: Vec<f64> = by_row(amounts, count, size).flatten().collect();
            let middle = sizes.len() / 2;
            profile.median = (sizes.len() >= AMOUNTS_MIN)
                .then(|| *sizes.select_nth_unstable_by(middle, f64::total_cmp).1);
            // Daily counts and fixed fees have few values, and agree by chance.
            if amounts.column.ranked as usize > AMOUNTS_MIN.max(count / 10) {
                profile.sample = row_hashes(count, [dates, amounts].into_iter());
                profile.sample.sort_unstable();
                profile.sample.dedup();
                profile.sample.truncate(SAMPLE);
            }
        }
        scan.finish(Ok(profile))
    }

    /// Returns whether another table has exactly the same rows in each of this one's months.
    pub fn is_within(&self, other: &Self) -> bool {
        !self.months.is_empty()
            && self.months.iter().all(|(month, rows)| other.months.get(month) == Some(rows))
    }
}

fn month(text: &str) -> Option<u32> {
    let (year, month, _) =
        date::year_month_day(date::span(text, false)?.start.div_euclid(date::DAY));
    u32::try_from(year * 12 + month - 1).ok()
}

/// Reads each valid value once, and returns the result for each row.
fn by_row<T: Copy>(
    cells: Cells<'_>,
    rows: usize,
    read: fn(&str) -> Option<T>,
) -> impl Iterator<Item = Option<T>> {
    let (mut values, mut codes) = (Vec::new(), Vec::new());
    cells.each(0..cells.column.ranked, |_, text| values.push(read(text)));
    cells.codes(0..rows, &mut codes);
    codes.into_iter().map(move |code| *values.get(code as usize)?)
}
