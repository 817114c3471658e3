//! Numbers the groups that rows form by the values of some columns. Requests and charts share it.
//!
//! Invariants: groups are numbered in the order of their first rows. Memory is proportional to the
//! number of groups, not of rows.

use core::ops::Range;
use std::collections::HashMap;

use foldhash::fast::RandomState;

use crate::store::bits::Bits;
use crate::store::scan::{BLOCK, Cells};

/// The most entries of a table that is indexed directly, which then takes 2 MB.
pub(super) const DIRECT_MAX: usize = 512 * 1024;

/// Groups are counted in a bitmap if that takes at most this many bits for each row, and 32 MB.
const BITS_PER_ROW_MAX: usize = 64;
const BITS_MAX: usize = 1 << 28;

/// This many consecutive rows are treated as one if they are in the same group, as in a table
/// that is ordered by time.
pub(super) const RUN_ROWS: usize = 64;

/// Returns the number that all items have, if there is one.
pub(super) fn common(items: &[u32]) -> Option<u32> {
    let first = *items.first().filter(|first| items.last() == Some(first))?;
    // Without an early exit, the loop is vectorised.
    (items.iter().fold(0, |bits, item| bits | (item ^ first)) == 0).then_some(first)
}

/// A column that rows are grouped by. Rows are in one group if their values are in one class.
#[derive(Clone, Copy)]
pub(crate) struct Key<'s> {
    pub(crate) cells: Cells<'s>,
    pub(crate) classes: Classes<'s>,
    /// All classes have lower numbers than this.
    pub(crate) width: usize,
}

/// How the code of a value gives its class.
#[derive(Clone, Copy)]
pub(crate) enum Classes<'s> {
    /// The class is the code.
    Codes,
    /// The class of each code.
    Listed(&'s [u32]),
    /// The first code of each class, in ascending order, and the class of every `1 << shift` codes.
    Runs { firsts: &'s [u32], near: &'s [u32], shift: u32 },
}

impl<'s> Key<'s> {
    /// Groups by each distinct value.
    pub(crate) fn new(cells: Cells<'s>) -> Self {
        Self { cells, classes: Classes::Codes, width: cells.len() as usize }
    }

    /// Replaces `classes` with those of the rows at some positions in a block.
    pub(crate) fn read(&self, block: Range<usize>, positions: &[u32], classes: &mut Vec<u32>) {
        if self.width <= 1 {
            classes.clear();
            classes.resize(positions.len(), 0);
            return;
        }

        // The codes are read into `classes`, and then replaced in place.
        self.cells.codes_in(block, positions, classes);
        match self.classes {
            Classes::Codes => {}
            Classes::Listed(class_of_code) => {
                for code in classes {
                    *code = class_of_code.get(*code as usize).copied().unwrap_or_default();
                }
            }
            Classes::Runs { firsts, near, shift } => classify_by_runs(classes, firsts, near, shift),
        }
    }
}

/// Replaces codes with their classes. The other arguments are the fields of [`Classes::Runs`].
fn classify_by_runs(codes: &mut [u32], first_codes: &[u32], nearby_classes: &[u32], shift: u32) {
    let first_code_of = |class: u32| first_codes.get(class as usize).copied();
    // A coarse table gives a class at or before the right one, and the search continues from there.
    let class_of = |code: u32| {
        let coarse_index = code.wrapping_shr(shift) as usize;
        let mut class = nearby_classes.get(coarse_index).copied().unwrap_or_default();
        while first_codes.get(class as usize + 1).is_some_and(|next| *next <= code) {
            class += 1;
        }
        class
    };

    // Neighbouring rows often share a class, so a whole chunk is tested before each code.
    for chunk in codes.chunks_mut(RUN_ROWS) {
        let class = chunk.first().copied().map_or(0, class_of);
        let class_codes =
            first_code_of(class).unwrap_or(0)..first_code_of(class + 1).unwrap_or(u32::MAX);
        // Without an early exit, the fold is vectorised.
        let is_one_class = chunk.last().is_some_and(|last| class_codes.contains(last))
            && chunk.iter().fold(true, |all, code| all & class_codes.contains(code));
        if is_one_class {
            chunk.fill(class);
        } else {
            for code in chunk {
                *code = class_of(*code);
            }
        }
    }
}

/// The subgroups into which one key splits the groups of the keys before it.
#[derive(Default)]
struct Split {
    /// Each group's number plus one, by its parent and its class. Empty if `hashed` is used.
    direct: Vec<u32>,
    hashed: HashMap<(u32, u32), u32, RandomState>,
    /// The parent and the class of each group.
    groups: Vec<(u32, u32)>,
}

impl Split {
    /// Makes the empty splits of some keys. A split is indexed directly if its table is small.
    fn one_for_each(keys: &[Key<'_>]) -> Vec<Self> {
        let mut combinations = 1_usize;
        let splits = keys.iter().enumerate().map(|(depth, key)| {
            combinations = combinations.saturating_mul(key.width);
            // Later keys get less room, since there can be many.
            let room = if depth < 2 { DIRECT_MAX } else { DIRECT_MAX / 16 };
            let direct_slots = if combinations <= room { combinations } else { 0 };
            Self { direct: vec![0; direct_slots], ..Self::default() }
        });
        splits.collect()
    }

    /// Replaces the group of each row with its subgroup.
    fn refine(&mut self, group_ids: &mut [u32], classes: &[u32], width: usize) {
        for (group_ids, classes) in group_ids.chunks_mut(RUN_ROWS).zip(classes.chunks(RUN_ROWS)) {
            // In a sorted table, a whole chunk often has one group and one class.
            if let Some(class) = common(classes)
                && let Some(id) = common(group_ids)
            {
                group_ids.fill(self.subgroup(id, class, width));
                continue;
            }

            let refined_rows = self.refine_known(group_ids, classes, width);
            for (id, class) in group_ids.iter_mut().zip(classes).skip(refined_rows) {
                *id = self.subgroup(*id, *class, width);
            }
        }
    }

    /// Refines the rows up to the first one whose subgroup is not in `direct`, and counts them.
    fn refine_known(&self, group_ids: &mut [u32], classes: &[u32], width: usize) -> usize {
        let direct = self.direct.as_slice();
        for (row, (id, class)) in group_ids.iter_mut().zip(classes).enumerate() {
            // A product of two 32-bit numbers does not wrap.
            let index = (*id as usize).wrapping_mul(width).wrapping_add(*class as usize);
            // A slot has its subgroup's number plus one, or zero if there is none yet.
            let subgroup = direct.get(index).and_then(|slot| slot.checked_sub(1));
            let Some(subgroup) = subgroup else { return row };
            *id = subgroup;
        }
        group_ids.len()
    }

    /// Returns the number of a group's subgroup, which is added if it is new.
    fn subgroup(&mut self, parent: u32, class: u32, width: usize) -> u32 {
        let slot = match self.direct.get_mut(parent as usize * width + class as usize) {
            Some(slot) => slot,
            None => self.hashed.entry((parent, class)).or_default(),
        };

        // A slot has its subgroup's number plus one, or zero if there is none yet.
        if *slot == 0 {
            self.groups.push((parent, class));
            *slot = u32::try_from(self.groups.len()).unwrap_or(u32::MAX);
        }
        *slot - 1
    }
}

/// The groups of some rows. Without keys, there is one group.
pub(crate) struct Numbering {
    pub(crate) count: usize,
    splits: Vec<Split>,
}

impl Numbering {
    /// Groups the rows in one pass; `None` if there are more than `groups_max` groups. `visit` gets
    /// each block, the positions of the rows in it, their groups, and the number of groups so far.
    pub(crate) fn new(
        rows: &Bits,
        keys: &[Key<'_>],
        groups_max: usize,
        mut visit: impl FnMut(Range<usize>, &[u32], &[u32], usize),
    ) -> Option<Self> {
        let mut splits = Split::one_for_each(keys);

        let mut group_ids = Vec::new();
        let mut classes = Vec::new();
        // Without keys, all rows are one group.
        let mut group_count = usize::from(keys.is_empty());
        rows.each_block(BLOCK, |block, positions| {
            // All rows begin in one group, which each key splits further.
            group_ids.clear();
            group_ids.resize(positions.len(), 0);
            for (key, split) in keys.iter().zip(&mut splits) {
                if group_count <= groups_max {
                    key.read(block.clone(), positions, &mut classes);
                    split.refine(&mut group_ids, &classes, key.width);
                    group_count = group_count.max(split.groups.len());
                }
            }
            if group_count <= groups_max {
                visit(block, positions, &group_ids, group_count);
            }
        });
        (group_count <= groups_max).then_some(Self { count: group_count, splits })
    }

    /// Returns the class of each group, for each key.
    pub(crate) fn into_classes(self) -> Vec<Vec<u32>> {
        // Each group is followed from the last key to the first, through its parents.
        let mut ancestors: Vec<u32> = (0..).take(self.count).collect();
        let mut classes_by_key = Vec::new();
        for split in self.splits.into_iter().rev() {
            let classes = ancestors.iter_mut().map(|ancestor| {
                let (parent, class) =
                    split.groups.get(*ancestor as usize).copied().unwrap_or_default();
                *ancestor = parent;
                class
            });
            classes_by_key.push(classes.collect());
        }
        classes_by_key.reverse();
        classes_by_key
    }
}

/// Counts the groups of some rows. Returns `None` if that needs more than `groups_max` of them in
/// memory.
pub(crate) fn count_groups(rows: &Bits, keys: &[Key<'_>], groups_max: usize) -> Option<usize> {
    // If the possible combinations are few enough, each gets a bit, and no groups are built.
    let combinations = keys.iter().map(|key| key.width).fold(1, usize::saturating_mul);
    let bits_max = BITS_MAX.min(rows.count().saturating_mul(BITS_PER_ROW_MAX));
    if combinations > bits_max {
        let numbering = Numbering::new(rows, keys, groups_max, |_, _, _, _| {})?;
        return Some(numbering.count);
    }

    let mut seen = Bits::none(combinations);
    let mut group_ids = Vec::new();
    let mut classes = Vec::new();
    rows.each_block(BLOCK, |block, positions| {
        // A row's classes are the digits of its group's number, and each key's width is a base.
        group_ids.clear();
        group_ids.resize(positions.len(), 0_u32);
        for key in keys {
            key.read(block.clone(), positions, &mut classes);
            let width = u32::try_from(key.width).unwrap_or_default();
            for (id, class) in group_ids.iter_mut().zip(&classes) {
                *id = id.wrapping_mul(width).wrapping_add(*class);
            }
        }
        for id in &group_ids {
            seen.insert(*id);
        }
    });
    Some(seen.count())
}

/// Finds out whether some group has several values of a column.
pub(crate) struct Spread<'s> {
    cells: Cells<'s>,
    /// The first code in each group.
    firsts: Vec<Option<u32>>,
    pub(crate) is_mixed: bool,
}

impl<'s> Spread<'s> {
    pub(crate) const fn new(cells: Cells<'s>) -> Self {
        Self { cells, firsts: Vec::new(), is_mixed: false }
    }

    pub(crate) fn add(
        &mut self,
        block: Range<usize>,
        positions: &[u32],
        group_ids: &[u32],
        groups: usize,
    ) {
        if !self.is_mixed {
            let mut codes = Vec::new();
            self.cells.codes_in(block, positions, &mut codes);
            self.firsts.resize(groups, None);
            self.is_mixed = has_mixed_group(&mut self.firsts, group_ids.iter().copied().zip(codes));
        }
    }

    /// Returns whether a group is mixed once each is merged into its target, of `groups` in all.
    pub(super) fn is_mixed_after(&self, targets: &[u32], groups: usize) -> bool {
        let merged = targets.iter().zip(&self.firsts);
        let merged = merged.filter_map(|(target, first)| Some((*target, (*first)?)));
        self.is_mixed || has_mixed_group(&mut vec![None; groups], merged)
    }
}

/// Records the first code of each group, and returns whether a group has another code too.
fn has_mixed_group(
    firsts: &mut [Option<u32>],
    mut cells: impl Iterator<Item = (u32, u32)>,
) -> bool {
    cells.any(|(id, code)| {
        firsts.get_mut(id as usize).is_some_and(|first| *first.get_or_insert(code) != code)
    })
}
