//! The aggregates that need all values of a group: the median and the count of distinct values.

use foldhash::fast::RandomState;

use super::{Input, Merging, key};
use crate::model::value::Amount;
use crate::query::batch::renumber;
use crate::store::Unanswerable;
use crate::text::sentence::{Refusal, say, sentence};

/// The codes in each group.
#[derive(Clone)]
pub(super) struct Listed {
    groups: Vec<Vec<u32>>,
    /// Whether repeated codes may be dropped.
    is_set: bool,
    held: usize,
    pub(super) held_max: usize,
}

impl Listed {
    pub(super) const fn new(is_set: bool) -> Self {
        Self { groups: Vec::new(), is_set, held: 0, held_max: crate::limits::LISTED_VALUES_MAX }
    }

    /// Adds codes, each after its group, and counts them in `counts`.
    pub(super) fn add(&mut self, counts: &mut [u32], codes: impl Iterator<Item = (u32, u32)>) {
        // Beyond the limit the request fails in `merged`, so nothing more needs to be held.
        if self.held > self.held_max {
            return;
        }
        super::aggregate::fold(counts, &mut self.groups, codes, |group, code, _| {
            // Repeated codes are dropped only when the list would have to grow.
            if self.is_set && group.len() == group.capacity() {
                self.held -= group.len();
                group.sort_unstable();
                group.dedup();
                group.reserve_exact(group.len());
                self.held += group.len();
            }
            group.push(code);
            self.held += 1;
        });
    }

    /// Returns the codes of each row of the result.
    fn merged(self, merging: &Merging) -> Result<Vec<Vec<u32>>, Unanswerable> {
        let values_max = self.held_max;
        if self.held > values_max {
            return Err(Unanswerable(Refusal::with_hint(
                sentence!(
                    "Beräkningen omfattar fler än {values_max} värden.",
                    "a median or distinct count covers more than {values_max} values"
                ),
                say("Filtrera raderna, eller använd SQL.", "filter the rows, or use SQL"),
            )));
        }

        let mut merged = vec![Vec::new(); merging.groups];
        for (mut codes, target) in self.groups.into_iter().zip(&merging.targets) {
            if let Some(target_codes) = merged.get_mut(*target as usize) {
                codes.append(target_codes);
                *target_codes = codes;
            }
        }
        Ok(merged)
    }

    /// Returns the two amounts in the middle of each group, which may be the same one.
    pub(super) fn middles(
        self,
        input: Input<'_>,
        merging: &Merging,
    ) -> Result<Vec<Option<(Amount, Amount)>>, Unanswerable> {
        let middle_codes: Vec<Option<[u32; 2]>> =
            self.merged(merging)?.into_iter().map(middle).collect();

        // Each distinct code is read once, and `indices` points into the results.
        let mut indices: Vec<u32> = middle_codes.iter().flatten().flatten().copied().collect();
        let distinct_codes = renumber(&mut indices, input.cells.len());
        let Input { field, cells } = input;
        let distinct_amounts =
            cells.map(&distinct_codes, |_, text| field.column.amount(text, field.value_type()));

        // Every group that has codes takes the next two amounts.
        let mut amounts = indices.iter().map(|index| *distinct_amounts.get(*index as usize)?);
        let mut next_pair = || {
            let lower = amounts.next()?;
            let upper = amounts.next()?;
            lower.zip(upper)
        };
        Ok(middle_codes
            .iter()
            .map(|codes| if codes.is_some() { next_pair() } else { None })
            .collect())
    }

    /// Counts the values of each group. Spellings of one value are recognised by a 64-bit hash.
    pub(super) fn distinct(
        self,
        input: Input<'_>,
        merging: &Merging,
    ) -> Result<Vec<Option<i128>>, Unanswerable> {
        let codes_by_group = self.merged(merging)?;
        let mut used_codes = codes_by_group.concat();
        used_codes.sort_unstable();
        used_codes.dedup();

        // Several spellings of one value have different codes, but the same hash.
        let hasher = RandomState::default();
        let ignores_case = false;
        let hashes = input.cells.map(&used_codes, |code, text| {
            key::hash(&hasher, &input.field.column, code, text, ignores_case)
        });
        let hash_of = |code: &u32| hashes.get(used_codes.binary_search(code).ok()?).copied();

        let count_distinct = |codes: Vec<u32>| {
            let mut group_hashes: Vec<u64> = codes.iter().filter_map(hash_of).collect();
            group_hashes.sort_unstable();
            group_hashes.chunk_by(u64::eq).count().try_into().ok()
        };
        Ok(codes_by_group.into_iter().map(count_distinct).collect())
    }
}

/// Returns the two codes in the middle, which are equal if their number is odd.
pub(super) fn middle(mut codes: Vec<u32>) -> Option<[u32; 2]> {
    let middles = [codes.len().checked_sub(1)? / 2, codes.len() / 2];
    Some(middles.map(|at| *codes.select_nth_unstable(at).1))
}
