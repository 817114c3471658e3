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
        let mut run_ends = Vec::new();
        let mut rows_by_run = Vec::new();
        cells.each_period(|codes, period| {
            run_ends.push(codes.end);
            rows_by_run.push((period, 0_u64));
        });

        let mut codes = Vec::new();
        for start in (0..self.rows()).step_by(BLOCK) {
            cells.codes(start..self.rows().min(start + BLOCK), &mut codes);
            for code in &codes {
                let run = run_ends.partition_point(|end| end <= code);
                if let Some((_, rows)) = rows_by_run.get_mut(run) {
                    *rows += 1;
                }
            }
        }
        scan.finish(Ok(sum_by_period(rows_by_run)))
    }
}

/// Sorts the runs that have a period, and adds up the rows of those with the same one.
fn sum_by_period(rows_by_run: Vec<(Option<DayRange>, u64)>) -> Vec<(DayRange, u64)> {
    let mut dated: Vec<_> =
        rows_by_run.into_iter().filter_map(|(period, rows)| Some((period?, rows))).collect();
    dated.sort_unstable();
    dated.dedup_by(|(period, rows), (kept_period, kept_rows)| {
        let is_same_period = period == kept_period;
        if is_same_period {
            *kept_rows += *rows;
        }
        is_same_period
    });
    dated
}
