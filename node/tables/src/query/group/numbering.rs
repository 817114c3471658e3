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
            return classes.resize(positions.len(), 0);
        }

        self.cells.codes_in(block, positions, classes);
        match self.classes {
            Classes::Codes => {}
            Classes::Listed(list) => {
                for code in classes {
                    *code = list.get(*code as usize).copied().unwrap_or_default();
                }
            }
            Classes::Runs { firsts, near, shift } => {
                let first_of = |class: u32| firsts.get(class as usize).copied();
                let class_of = |code: u32| {
                    let mut class =
                        near.get(code.wrapping_shr(shift) as usize).copied().unwrap_or_default();
                    while firsts.get(class as usize + 1).is_some_and(|next| *next <= code) {
                        class += 1;
                    }
                    class
                };

                // Neighbouring rows often share a class, so a whole chunk is tested before each
                // code.
                for codes in classes.chunks_mut(RUN_ROWS) {
                    let class = codes.first().copied().map_or(0, class_of);
                    let run = first_of(class).unwrap_or(0)..first_of(class + 1).unwrap_or(u32::MAX);
                    let is_one_class = codes.last().is_some_and(|last| run.contains(last))
                        && codes.iter().fold(true, |all, code| all & run.contains(code));
                    if is_one_class {
                        codes.fill(class);
                    } else {
                        for code in codes {
                            *code = class_of(*code);
                        }
                    }
                }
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
    /// Replaces the group of each row with its subgroup.
    fn refine(&mut self, ids: &mut [u32], classes: &[u32], width: usize) {
        for (ids, classes) in ids.chunks_mut(RUN_ROWS).zip(classes.chunks(RUN_ROWS)) {
            if let Some(class) = common(classes)
                && let Some(id) = common(ids)
            {
                ids.fill(self.subgroup(id, class, width));
                continue;
            }
            let known = self.look_up(ids, classes, width);
            for (id, class) in ids.iter_mut().zip(classes).skip(known) {
                *id = self.subgroup(*id, *class, width);
            }
        }
    }

    /// Refines the rows up to the first one whose subgroup is not in `direct`, and counts them.
    fn look_up(&self, ids: &mut [u32], classes: &[u32], width: usize) -> usize {
        let direct = self.direct.as_slice();
        for (row, (id, class)) in ids.iter_mut().zip(classes).enumerate() {
            // A product of two 32-bit numbers does not wrap.
            let slot = direct.get((*id as usize).wrapping_mul(width).wrapping_add(*class as usize));
            let Some(subgroup) = slot.and_then(|slot| slot.checked_sub(1)) else { return row };
            *id = subgroup;
        }
        ids.len()
    }

    /// Returns the number of a group's subgroup, which is added if it is new.
    fn subgroup(&mut self, id: u32, class: u32, width: usize) -> u32 {
        let slot = match self.direct.get_mut(id as usize * width + class as usize) {
            Some(slot) => slot,
            None => self.hashed.entry((id, class)).or_default(),
        };
        if *slot == 0 {
            self.groups.push((id, class));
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
        let mut bound = 1_usize;
        let splits = keys.iter().enumerate().map(|(depth, key)| {
            bound = bound.saturating_mul(key.width);
            // Later keys get less room, since there can be many.
            let room = if depth < 2 { DIRECT_MAX } else { DIRECT_MAX / 16 };
            Split { direct: vec![0; if bound <= room { bound } else { 0 }], ..Split::default() }
        });
        let mut splits: Vec<Split> = splits.collect();

        let mut ids = Vec::new();
        let mut classes = Vec::new();
        let mut count = usize::from(keys.is_empty());
        rows.each_block(BLOCK, |block, positions| {
            ids.clear();
            ids.resize(positions.len(), 0);
            for (key, split) in keys.iter().zip(&mut splits) {
                if count <= groups_max {
                    key.read(block.clone(), positions, &mut classes);
                    split.refine(&mut ids, &classes, key.width);
                    count = count.max(split.groups.len());
                }
            }
            if count <= groups_max {
                visit(block, positions, &ids, count);
            }
        });
        (count <= groups_max).then_some(Self { count, splits })
    }

    /// Returns the class of each group, for each key.
    pub(crate) fn into_classes(self) -> Vec<Vec<u32>> {
        let mut ids: Vec<u32> = (0..).take(self.count).collect();
        let classes = self.splits.into_iter().rev().map(|split| {
            let step = |id: &mut u32| {
                let class;
                (*id, class) = split.groups.get(*id as usize).copied().unwrap_or_default();
                class
            };
            ids.iter_mut().map(step).collect()
        });
        let mut classes: Vec<Vec<u32>> = classes.collect();
        classes.reverse();
        classes
    }
}

/// Counts the groups of some rows. Returns `None` if that needs more than `groups_max` of them in
/// memory.
pub(crate) fn count_groups(rows: &Bits, keys: &[Key<'_>], groups_max: usize) -> Option<usize> {
    // If the possible combinations are few enough, each gets a bit, and no groups are built.
    let bound = keys.iter().map(|key| key.width).fold(1, usize::saturating_mul);
    if bound > BITS_MAX.min(rows.count().saturating_mul(BITS_PER_ROW_MAX)) {
        return Some(Numbering::new(rows, keys, groups_max, |_, _, _, _| {})?.count);
    }

    let mut seen = Bits::none(bound);
    let mut ids = Vec::new();
    let mut classes = Vec::new();
    rows.each_block(BLOCK, |block, positions| {
        ids.clear();
        ids.resize(positions.len(), 0_u32);
        for key in keys {
            key.read(block.clone(), positions, &mut classes);
            let width = u32::try_from(key.width).unwrap_or_default();
            for (id, class) in ids.iter_mut().zip(&classes) {
                *id = id.wrapping_mul(width).wrapping_add(*class);
            }
        }
        for id in &ids {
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
        ids: &[u32],
        groups: usize,
    ) {
        if !self.is_mixed {
            let mut codes = Vec::new();
            self.cells.codes_in(block, positions, &mut codes);
            self.firsts.resize(groups, None);
            self.is_mixed = differ(&mut self.firsts, ids.iter().copied().zip(codes));
        }
    }

    /// Returns whether a group is mixed once each is merged into its target, of `groups` in all.
    pub(super) fn is_mixed_after(&self, targets: &[u32], groups: usize) -> bool {
        let merged = targets.iter().zip(&self.firsts);
        let merged = merged.filter_map(|(target, first)| Some((*target, (*first)?)));
        self.is_mixed || differ(&mut vec![None; groups], merged)
    }
}

/// Records the first code of each group, and returns whether a group has another code too.
fn differ(firsts: &mut [Option<u32>], mut cells: impl Iterator<Item = (u32, u32)>) -> bool {
    cells.any(|(id, code)| {
        firsts.get_mut(id as usize).is_some_and(|first| *first.get_or_insert(code) != code)
    })
}
