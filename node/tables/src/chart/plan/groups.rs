//! Groups the rows of a chart by their values, to find the columns that tell them apart.
//!
//! Invariant: time and memory are proportional to the number of rows and values. Rows stay in their
//! order where possible, because reading a large column in another order is many times slower.

use crate::model::column::Column;

/// Keys are counted in a bitmap if that takes at most this many bits for each key.
const BITS_PER_KEY_MAX: u64 = 64;

/// Rows, grouped by their values in up to two columns. Rows with a blank there are left out.
pub(super) struct Groups {
    /// The number of each row's group, and the row.
    members: Vec<(u32, u32)>,
    /// All groups have lower numbers than this.
    bound: u32,
}

impl Groups {
    pub(super) fn new(rows: &[u32], columns: [Option<&Column>; 2]) -> Self {
        let mut groups = Self { members: rows.iter().map(|row| (0, *row)).collect(), bound: 1 };
        for column in columns.into_iter().flatten() {
            groups.members.retain(|(_, row)| column.has_label(column.code(*row as usize)));
            groups.split_by(column);
        }
        groups
    }

    /// Gives the rows with each value of a column their own groups.
    fn split_by(&mut self, column: &Column) {
        let (bound, key) = self.keys_with(column);
        let is_small = bound <= self.members.len() as u64 || self.bound == 1;
        if let Some(bound) = u32::try_from(bound).ok().filter(|_| is_small) {
            for member in &mut self.members {
                member.0 = u32::try_from(key(member)).unwrap_or_default();
            }
            self.bound = bound;
            return;
        }
        let mut keyed: Vec<(u64, u32)> = self.members.iter().map(|it| (key(it), it.1)).collect();
        keyed.sort_unstable_by_key(|(key, _)| *key);
        self.members.clear();
        self.bound = 0;
        for group in keyed.chunk_by(|one, next| one.0 == next.0) {
            self.members.extend(group.iter().map(|(_, row)| (self.bound, *row)));
            self.bound += 1;
        }
    }

    /// Returns a bound, and a function that gives each pair of group and value a key below it.
    fn keys_with<'c>(&self, column: &'c Column) -> (u64, impl Fn(&(u32, u32)) -> u64 + use<'c>) {
        // One more key is for rows beyond the table.
        let last = column.values.len();
        let width = u64::from(last) + 1;
        let key = move |(group, row): &(u32, u32)| {
            u64::from(*group) * width + u64::from(column.code(*row as usize).min(last))
        };
        (u64::from(self.bound) * width, key)
    }

    pub(super) fn count(&self) -> usize {
        self.count_keys(self.bound.into(), |(group, _)| u64::from(*group))
    }

    pub(super) const fn rows(&self) -> usize {
        self.members.len()
    }

    /// Returns how many groups there would be if they were also grouped by a column.
    pub(super) fn count_with(&self, column: &Column) -> usize {
        let values = column.values.len();
        if column.rest >= values && values as usize == column.codes.len() {
            // Every row has its own value.
            return self.rows();
        }
        let (bound, key) = self.keys_with(column);
        self.count_keys(bound, key)
    }

    /// Counts the distinct keys of the rows, which are below `bound`.
    fn count_keys(&self, bound: u64, key: impl Fn(&(u32, u32)) -> u64) -> usize {
        if bound / BITS_PER_KEY_MAX > self.members.len() as u64 {
            let mut keys: Vec<u64> = self.members.iter().map(key).collect();
            keys.sort_unstable();
            keys.dedup();
            return keys.len();
        }
        let word_of = |key: u64| usize::try_from(key / 64).unwrap_or_default();
        let mut words = vec![0_u64; word_of(bound) + 1];
        for key in self.members.iter().map(key) {
            words.get_mut(word_of(key)).into_iter().for_each(|word| *word |= 1 << (key % 64));
        }
        words.iter().map(|word| word.count_ones() as usize).sum()
    }

    /// Returns whether the rows of some group differ in a column.
    pub(super) fn differ_in(&self, column: &Column) -> bool {
        let mut firsts = vec![None; self.bound as usize];
        self.members.iter().any(|(group, row)| {
            let code = column.code(*row as usize);
            firsts.get_mut(*group as usize).is_some_and(|first| *first.get_or_insert(code) != code)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::read::{Hint, read};

    #[test]
    fn groups_are_counted_as_sets_of_values_are() {
        let line = |n: u32| {
            let half = if n.is_multiple_of(5) { String::new() } else { format!("h{}", n / 2) };
            format!("a{};b{};c{};{half};u{n}\n", n % 2, n % 6, n * n % 397)
        };
        let file = ["A;B;C;H;U\n".to_owned(), (0..600).map(line).collect()].concat();
        let table = read(file.as_bytes(), Hint::default()).unwrap().remove(0);
        let rows: Vec<u32> = (0..600).rev().filter(|row| row % 7 != 0).collect();
        let columns = || table.columns().iter().map(Some).chain([None]);
        for pair in columns().flat_map(|first| columns().map(move |second| [first, second])) {
            let key = |row: &u32| pair.map(|column| column.map(|it| it.value(*row as usize)));
            let kept = || rows.iter().filter(|row| !key(row).contains(&Some("")));
            let groups = Groups::new(&rows, pair);
            let count = kept().map(key).collect::<BTreeSet<_>>().len();
            assert_eq!((groups.rows(), groups.count()), (kept().count(), count));
            for column in table.columns() {
                let keys = kept().map(|row| (key(row), column.value(*row as usize)));
                let split = keys.collect::<BTreeSet<_>>().len();
                assert_eq!(
                    (groups.count_with(column), groups.differ_in(column)),
                    (split, split > count)
                );
            }
        }
    }
}
