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

impl Group {
    /// Returns its class in the first key.
    pub(crate) const fn first_class(&self) -> u32 {
        self.classes[0]
    }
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
        let mut sums = self.start_sum()?;
        let mut medians = if wants_medians { self.cells.map(Medians::new) } else { None };
        let mut groups = Vec::new();

        let add_block = |block: Range<usize>, positions: &[u32], group_ids: &[u32], group_count| {
            sums.add(block.clone(), positions, group_ids, group_count);
            groups.resize(group_count, Group::default());
            for id in group_ids {
                if let Some(group) = groups.get_mut(*id as usize) {
                    group.rows += 1;
                }
            }
            if let Some(medians) = &mut medians {
                medians.add(block, positions, group_ids, group_count);
            }
        };
        let numbering = Numbering::new(rows, keys, self.groups_max, add_block)?;
        assign_classes(&mut groups, numbering);

        let mut medians = medians.map_or_default(Medians::finish).into_iter();
        let mut totals = sums.sums().into_iter();
        for (group, numbers) in groups.iter_mut().zip(sums.counts()) {
            group.numbers = *numbers;
            // Without a column of numbers, each row counts as one.
            group.sum = totals.next().unwrap_or_else(|| f64::from(*numbers));
            group.median = medians.next().flatten();
        }
        Some(groups)
    }

    /// Like [`Self::group`], without medians.
    pub(crate) fn group_sums(&self, rows: &Bits, keys: &[Key<'_>]) -> Option<Vec<Group>> {
        self.group(rows, keys, false)
    }

    /// Returns the sum of some rows in each of consecutive ranges.
    pub(crate) fn sums_in(&self, rows: &Bits, ranges: &[Range<u32>]) -> Vec<f64> {
        let Some(mut sums) = self.start_sum() else { return Vec::new() };
        rows.each_block(BLOCK, |block, positions| {
            let range_index_of = |position: &u32| {
                let row = block.start + *position as usize;
                let ranges_before = ranges.partition_point(|range| range.end as usize <= row);
                u32::try_from(ranges_before).unwrap_or(u32::MAX)
            };
            let range_indices: Vec<u32> = positions.iter().map(range_index_of).collect();
            sums.add(block, positions, &range_indices, ranges.len());
        });
        sums.sums()
    }

    /// Returns the sum for each value of a column, or `None` if the rows have too many values.
    pub(crate) fn sums(&self, cells: Cells<'_>, rows: &Bits) -> Option<Vec<f64>> {
        let groups = self.group_sums(rows, &[Key::new(cells)])?;
        let mut sums = vec![0.0; cells.len() as usize];
        for Group { classes: [code, _], sum, .. } in groups {
            *sums.get_mut(code as usize)? = sum;
        }
        Some(sums)
    }
}

/// Gives each group its class in each key.
fn assign_classes(groups: &mut [Group], numbering: Numbering) {
    for (key_index, classes) in numbering.into_classes().into_iter().enumerate() {
        for (group, class) in groups.iter_mut().zip(classes) {
            if let Some(slot) = group.classes.get_mut(key_index) {
                *slot = class;
            }
        }
    }
}

/// The codes of each group's numbers, from which its median is found.
struct Medians<'s> {
    cells: Cells<'s>,
    codes_by_group: Vec<Vec<u32>>,
    /// A buffer for the codes of one block.
    block_codes: Vec<u32>,
}

impl<'s> Medians<'s> {
    const fn new(cells: Cells<'s>) -> Self {
        Self { cells, codes_by_group: Vec::new(), block_codes: Vec::new() }
    }

    fn add(&mut self, block: Range<usize>, positions: &[u32], group_ids: &[u32], groups: usize) {
        let ranked = self.cells.column.ranked;
        self.codes_by_group.resize(groups, Vec::new());
        self.cells.codes_in(block, positions, &mut self.block_codes);

        let codes_by_group = self.codes_by_group.as_mut_slice();
        for (id, code) in group_ids.iter().zip(&self.block_codes) {
            let is_number = *code < ranked;
            if is_number && let Some(group_codes) = codes_by_group.get_mut(*id as usize) {
                group_codes.push(*code);
            }
        }
    }

    /// Returns the median of each group.
    fn finish(self) -> Vec<Option<f64>> {
        let column = self.cells.column;
        let mut numbers = Vec::new();
        self.cells.each(0..column.ranked, |_, text| {
            numbers.push(column.parse(text, column.writing).unwrap_or(f64::NAN));
        });
        self.codes_by_group.into_iter().map(|codes| median(codes, &numbers)).collect()
    }
}

/// Returns the median of ranked cells. `numbers` has the number of each code, in ascending order.
fn median(codes: Vec<u32>, numbers: &[f64]) -> Option<f64> {
    let [lower, upper] = super::listed::middle(codes)?.map(|code| numbers.get(code as usize));
    Some(lower?.midpoint(*upper?))
}
