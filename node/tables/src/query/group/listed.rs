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
        let most = self.held_max;
        if self.held > most {
            return Err(Unanswerable(Refusal::with_hint(
                sentence!(
                    "Beräkningen omfattar fler än {most} värden.",
                    "a median or distinct count covers more than {most} values"
                ),
                say("Filtrera raderna, eller använd SQL.", "filter the rows, or use SQL"),
            )));
        }

        let mut merged = vec![Vec::new(); merging.groups];
        for (mut codes, target) in self.groups.into_iter().zip(&merging.targets) {
            if let Some(all) = merged.get_mut(*target as usize) {
                codes.append(all);
                *all = codes;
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
        let middles: Vec<_> = self.merged(merging)?.into_iter().map(middle).collect();
        let mut codes: Vec<u32> = middles.iter().flatten().flatten().copied().collect();
        let used = renumber(&mut codes, input.cells.len());
        let amounts = input
            .cells
            .map(&used, |_, text| input.field.column.amount(text, input.field.value_type()));

        let mut amounts = codes.iter().map(|code| *amounts.get(*code as usize)?);
        Ok(middles
            .iter()
            .map(|pair| pair.and_then(|_| amounts.next()?.zip(amounts.next()?)))
            .collect())
    }

    /// Counts the values of each group. Spellings of one value are recognised by a 64-bit hash.
    pub(super) fn distinct(
        self,
        input: Input<'_>,
        merging: &Merging,
    ) -> Result<Vec<Option<i128>>, Unanswerable> {
        let groups = self.merged(merging)?;
        let state = RandomState::default();
        let mut used = groups.concat();
        used.sort_unstable();
        used.dedup();
        let hashes = input
            .cells
            .map(&used, |code, text| key::hash(&state, &input.field.column, code, text, false));

        let count = |codes: Vec<u32>| {
            let mut group_hashes: Vec<u64> = codes
                .iter()
                .filter_map(|code| hashes.get(used.binary_search(code).ok()?).copied())
                .collect();
            group_hashes.sort_unstable();
            group_hashes.chunk_by(u64::eq).count().try_into().ok()
        };
        Ok(groups.into_iter().map(count).collect())
    }
}

/// Returns the two codes in the middle, which are equal if their number is odd.
pub(super) fn middle(mut codes: Vec<u32>) -> Option<[u32; 2]> {
    let middles = [codes.len().checked_sub(1)? / 2, codes.len() / 2];
    Some(middles.map(|at| *codes.select_nth_unstable(at).1))
}
