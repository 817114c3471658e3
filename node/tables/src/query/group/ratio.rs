//! Divides the sum of one column by the sum of another, for each group.
//!
//! Invariant: both sums are of the same rows, so a missing number cannot skew the ratio.

use core::ops::Range;

use super::aggregate::Accumulator;
use super::{Input, Merging};
use crate::model::aggregate::Function;
use crate::store::Unanswerable;

/// The two sums of a ratio while rows are added.
#[derive(Clone)]
pub(super) struct Ratio<'s> {
    inputs: [Input<'s>; 2],
    sums: [Accumulator<'s>; 2],
}

impl<'s> Ratio<'s> {
    pub(super) fn new(dividend: Input<'s>, divisor: Input<'s>) -> Result<Self, Unanswerable> {
        let sum = |input| Accumulator::new(Some(input), Function::Sum);
        Ok(Self { inputs: [dividend, divisor], sums: [sum(dividend)?, sum(divisor)?] })
    }

    /// Adds the rows that have both numbers. The arguments are those of [`Accumulator::add`].
    pub(super) fn add(
        &mut self,
        block: &Range<usize>,
        positions: &[u32],
        group_ids: &[u32],
        group_count: usize,
    ) {
        let mut has_both_numbers = vec![true; positions.len()];
        let mut codes = Vec::new();
        for Input { field, cells } in self.inputs {
            cells.codes_in(block.clone(), positions, &mut codes);
            for (has_both, code) in has_both_numbers.iter_mut().zip(&codes) {
                let is_number = *code < field.column.ranked;
                *has_both &= is_number;
            }
        }

        let keep_complete_rows = |items: &[u32]| -> Vec<u32> {
            items
                .iter()
                .zip(&has_both_numbers)
                .filter(|(_, is_kept)| **is_kept)
                .map(|(item, _)| *item)
                .collect()
        };
        let positions = keep_complete_rows(positions);
        let group_ids = keep_complete_rows(group_ids);
        for sum in &mut self.sums {
            sum.add(block.clone(), &positions, &group_ids, group_count);
        }
    }

    /// Returns how many rows of each group were included.
    pub(super) fn counts(&self) -> &[u32] {
        self.sums[0].counts()
    }

    /// Returns the ratio in each row of the result, or `None` where its divisor is zero.
    pub(super) fn quotients(&self, merging: &Merging) -> Vec<Option<f64>> {
        let [dividends, divisors] = self.sums.each_ref().map(|sum| sum.merged_sums(merging));
        let quotient = |(dividend, divisor): (Option<f64>, Option<f64>)| {
            Some(dividend? / divisor.filter(|divisor| *divisor != 0.0)?)
        };
        dividends.into_iter().zip(divisors).map(quotient).collect()
    }

    /// Returns the unit of the ratio, such as `kr/m2`. The divisor's name stands in for its unit.
    pub(super) fn unit(&self) -> Option<String> {
        let [dividend, divisor] = self.inputs.map(|input| &input.field.column);
        let dividend = dividend.unit().filter(|unit| !unit.is_empty())?;
        let per = divisor.unit().filter(|unit| !unit.is_empty());
        Some(format!("{dividend}/{}", per.unwrap_or(divisor.key())))
    }
}
