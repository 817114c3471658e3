//! An index of the days in a column of many timestamps, so that no query has to parse them all.
//!
//! Invariant: a timestamp belongs to the day that it is written with. If time zones are mixed, one
//! day may have several runs of codes.

use core::ops::Range;

use serde::{Deserialize, Serialize};

use super::bits::Bits;
use super::scan::{BLOCK, Cells};
use crate::model::column::Column;
use crate::text::days::DayRange;
use crate::text::kind::Kind;

/// Fewer dates are quick to parse.
const DATES_MIN: u32 = 4_096;
/// The most runs of a column: over a hundred years.
const RUNS_MAX: usize = 40_000;
/// The most columns of a table that have an index, which bounds its head.
pub(super) const INDEXED_COLUMNS_MAX: usize = 8;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DayIndex {
    /// The first code of each run of timestamps with the same day, and that day.
    runs: Vec<(u32, i64)>,
    /// The least and the greatest code in each block of rows. A combined table lacks these.
    blocks: Vec<(u32, u32)>,
}

/// Parses sorted dates. A timestamp in the same hour as the previous one is not parsed again.
#[derive(Default)]
struct PeriodReader {
    hour: String,
    period: Option<DayRange>,
}

impl PeriodReader {
    fn read(&mut self, column: &Column, text: &str) -> Option<DayRange> {
        if !self.hour.ends_with(':') || !text.starts_with(&self.hour) {
            text.split_inclusive(':').next().unwrap_or_default().clone_into(&mut self.hour);
            self.period = DayRange::parse(text, column.writing.month_first);
        }
        self.period
    }
}

/// Builds an index from consecutive pieces of a dictionary.
#[derive(Default)]
pub(crate) struct DayIndexer {
    runs: Vec<(u32, i64)>,
    dates: u32,
    has_failed: bool,
}

impl DayIndexer {
    pub(crate) fn add(&mut self, piece: &Column) {
        if piece.kind != Kind::Date || self.has_failed {
            return;
        }
        let mut reader = PeriodReader::default();
        for text in piece.different().take(piece.ranked as usize) {
            let single_day = reader.read(piece, text).filter(|period| period.length() == 1);
            let day = match single_day {
                Some(period) if self.runs.len() < RUNS_MAX => period.first,
                _ => {
                    self.has_failed = true;
                    return;
                }
            };

            let begins_run = self.runs.last().is_none_or(|(_, last_day)| *last_day != day);
            if begins_run {
                self.runs.push((self.dates, day));
            }
            self.dates += 1;
        }
    }

    /// Returns the index, if it is worth storing.
    pub(crate) fn finish(self) -> Option<DayIndex> {
        let is_useful = self.dates > DATES_MIN && self.runs.len() * 4 <= self.dates as usize;
        (is_useful && !self.has_failed).then_some(DayIndex { runs: self.runs, blocks: Vec::new() })
    }
}

impl DayIndex {
    pub(super) fn of(column: &Column) -> Option<Self> {
        let mut indexer = DayIndexer::default();
        indexer.add(column);
        let mut index = indexer.finish()?;
        let mut codes = Vec::new();
        for block in 0..column.codes.len() / BLOCK {
            codes.clear();
            column.codes.copy_to(block * BLOCK..(block + 1) * BLOCK, &mut codes);
            index.blocks.push((*codes.iter().min()?, *codes.iter().max()?));
        }
        Some(index)
    }

    /// Validates a stored index of a column with this many dates.
    pub(super) fn is_sound(&self, dates: u32) -> bool {
        let calendar = DayRange::ALL.first..=DayRange::ALL.last;
        matches!(*self.runs, [(0, _), ..])
            && self.runs.is_sorted_by(|one, next| one.0 < next.0)
            && self.runs.iter().all(|(code, day)| *code < dates && calendar.contains(day))
    }
}

impl<'s> Cells<'s> {
    fn day_index(&self) -> Option<&'s DayIndex> {
        self.extent?;
        self.field()?.facts.days.as_deref()
    }

    /// Returns the runs of codes with the same day, if the column has an index.
    pub(crate) fn day_runs(&self) -> Option<impl Iterator<Item = (Range<u32>, i64)> + use<'s>> {
        let runs = &self.day_index()?.runs;
        let ends = runs.iter().skip(1).map(|(code, _)| *code).chain([self.column.ranked]);
        Some(runs.iter().zip(ends).map(|((first, day), end)| (*first..end, *day)))
    }

    /// Calls `visit` with the codes of all ranked values, in runs that have the same period.
    pub(crate) fn each_period(&self, mut visit: impl FnMut(Range<u32>, Option<DayRange>)) {
        if let Some(runs) = self.day_runs() {
            return runs.for_each(|(codes, day)| visit(codes, Some(DayRange::new(day, day))));
        }
        let mut reader = PeriodReader::default();
        self.each(0..self.column.ranked, |code, text| {
            visit(code..code + 1, reader.read(self.column, text));
        });
    }

    /// Returns the numbers of the blocks of rows that are known to have none of some codes.
    pub(super) fn blocks_without(&self, codes: &Bits) -> Bits {
        let Some(DayIndex { blocks, .. }) = self.day_index() else { return Bits::default() };
        let least_code = codes.nth(0).unwrap_or(u32::MAX);
        let greatest_code = codes.nth(codes.count().saturating_sub(1)).unwrap_or(0);
        let mut disjoint_blocks = Bits::none(blocks.len());
        for (block, (least, greatest)) in (0..).zip(blocks) {
            if *greatest < least_code || *least > greatest_code {
                disjoint_blocks.insert(block);
            }
        }
        disjoint_blocks
    }
}
