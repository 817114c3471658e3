//! Grouped requests for charts: the count, the exact sum and the median of one column.
//!
//! They are computed like any grouped [`Request`](crate::Request). Their keys may also be classes
//! that a URL cannot state, such as the steps of an axis, and their results are numbers, not text.

use core::cell::OnceCell;
use core::ops::Range;

use super::Input;
use super::aggregate::Accumulator;
use super::numbering::{Key, Numbering};
use crate::model::aggregate::Function;
use crate::store::bits::Bits;
use crate::store::scan::{BLOCK, Cells};

/// A column of numbers, prepared for several requests. Without a column, each row counts as one.
pub(crate) struct Measure<'s> {
    pub(crate) cells: Option<Cells<'s>>,
    /// The most groups of a result.
    pub(crate) groups_max: usize,
    /// The state before any row is added. It parses the column, so it is made on first use.
    empty: OnceCell<Option<Accumulator<'s>>>,
}

/// The aggregates of one group.
#[derive(Clone, Copy, Default)]
pub(crate) struct Group {
    /// Its class in each key.
    pub(crate) classes: [u32; 2],
    pub(crate) rows: u32,
    /// How many of the rows have a number.
    pub(crate) numbers: u32,
    pub(crate) sum: f64,
    /// `None` unless it was requested.
    pub(crate) median: Option<f64>,
}

impl<'s> Measure<'s> {
    pub(crate) const fn new(cells: Option<Cells<'s>>, groups_max: usize) -> Self {
        Self { cells, groups_max, empty: OnceCell::new() }
    }

    /// Returns a sum without rows, or `None` if the column is not read as numbers.
    fn start_sum(&self) -> Option<Accumulator<'s>> {
        let prepare = || {
            let input = self.cells.and_then(|cells| Some(Input { field: cells.field()?, cells }));
            Accumulator::new(input, Function::Sum).ok()
        };
        self.empty.get_or_init(prepare).clone()
    }

    /// Groups rows by up to two keys. Returns the groups in the order of their first rows, or
    /// `None` if there are too many. Medians take four bytes for each row.
    pub(crate) fn group(
        &self,
        rows: &Bits,
        keys: &[Key<'_>],
        wants_medians: bool,
    ) -> Option<Vec<Group>> {
        let ranked = self.cells.map_or(0, |cells| cells.column.ranked);
        let median_cells = if wants_medians { self.cells } else { None };
        let mut sums = self.start_sum()?;

        let mut groups = Vec::new();
        let mut codes = Vec::new();
        let mut codes_by_group = Vec::new();
        let numbering =
            Numbering::new(rows, keys, self.groups_max, |block, positions, ids, count| {
                sums.add(block.clone(), positions, ids, count);
                groups.resize(count, Group::default());
                codes_by_group.resize(if wants_medians { count } else { 0 }, Vec::new());
                for id in ids {
                    if let Some(group) = groups.get_mut(*id as usize) {
                        group.rows += 1;
                    }
                }

                let Some(cells) = median_cells else { return };
                cells.codes_in(block, positions, &mut codes);
                for (id, code) in ids.iter().map(|id| *id as usize).zip(&codes) {
                    if *code < ranked
                        && let Some(group_codes) = codes_by_group.get_mut(id)
                    {
                        group_codes.push(*code);
                    }
                }
            })?;

        for (key, classes) in numbering.into_classes().into_iter().enumerate() {
            for (group, class) in groups.iter_mut().zip(classes) {
                if let Some(slot) = group.classes.get_mut(key) {
                    *slot = class;
                }
            }
        }

        let mut by_code = Vec::new();
        if let Some(cells) = median_cells {
            let number =
                |text: &str| cells.column.parse(text, cells.column.writing).unwrap_or(f64::NAN);
            cells.each(0..ranked, |_, text| by_code.push(number(text)));
        }

        let mut totals = sums.sums().into_iter();
        let mut medians = codes_by_group.into_iter().map(|codes| median(codes, &by_code));
        for (group, numbers) in groups.iter_mut().zip(sums.counts()) {
            group.numbers = *numbers;
            group.sum = totals.next().unwrap_or_else(|| f64::from(*numbers));
            group.median = medians.next().flatten();
        }
        Some(groups)
    }

    /// Returns the sum of some rows in each of consecutive ranges.
    pub(crate) fn sums_in(&self, rows: &Bits, ranges: &[Range<u32>]) -> Vec<f64> {
        let Some(mut sums) = self.start_sum() else { return Vec::new() };
        rows.each_block(BLOCK, |block, positions| {
            let range_of = |position: &u32| {
                let row = block.start + *position as usize;
                let before = ranges.partition_point(|range| range.end as usize <= row);
                u32::try_from(before).unwrap_or(u32::MAX)
            };
            let ids: Vec<u32> = positions.iter().map(range_of).collect();
            sums.add(block, positions, &ids, ranges.len());
        });
        sums.sums()
    }

    /// Returns the sum for each value of a column, or `None` if the rows have too many values.
    pub(crate) fn sums(&self, cells: Cells<'_>, rows: &Bits) -> Option<Vec<f64>> {
        let groups = self.group(rows, &[Key::new(cells)], false)?;
        let mut sums = vec![0.0; cells.len() as usize];
        for Group { classes: [code, _], sum, .. } in groups {
            *sums.get_mut(code as usize)? = sum;
        }
        Some(sums)
    }
}

/// Returns the median of ranked cells. `numbers` has the number of each code, in ascending order.
fn median(codes: Vec<u32>, numbers: &[f64]) -> Option<f64> {
    let [lower, upper] = super::listed::middle(codes)?.map(|code| numbers.get(code as usize));
    Some(lower?.midpoint(*upper?))
}
