//! Counts the rows of each day or longer period in a column of dates.

use crate::store::scan::BLOCK;
use crate::store::{QueryError, TableFile};
use crate::text::days::DayRange;

#[doc(hidden)]
impl TableFile {
    /// Returns each day, month or year that a column has, with its number of rows, in order.
    pub fn dated_rows(&self, column: &str) -> Result<Vec<(DayRange, u64)>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(column)?;

        // The values are sorted, so each period has a run of codes.
        let mut ends = Vec::new();
        let mut periods = Vec::new();
        cells.each_period(|codes, period| {
            ends.push(codes.end);
            periods.push((period, 0_u64));
        });

        let mut codes = Vec::new();
        for start in (0..self.rows()).step_by(BLOCK) {
            cells.codes(start..self.rows().min(start + BLOCK), &mut codes);
            for code in &codes {
                if let Some((_, rows)) = periods.get_mut(ends.partition_point(|end| end <= code)) {
                    *rows += 1;
                }
            }
        }

        let mut dated: Vec<_> =
            periods.into_iter().filter_map(|(period, rows)| Some((period?, rows))).collect();
        dated.sort_unstable();
        dated.dedup_by(|later, earlier| {
            let is_same = later.0 == earlier.0;
            if is_same {
                earlier.1 += later.1;
            }
            is_same
        });
        scan.finish(Ok(dated))
    }
}
