//! Notices that the values of a masked or left-out column have been swapped, moved or copied into a
//! public one.
//!
//! Invariant: only public values are remembered, as hashes. Of private ones, only counts are kept.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::identities::may_be_name;
use super::selection::{RedactedColumn, RedactedTable, codes_in, header};
use crate::contract::sketch::{Sketch, hash};
use crate::limits::PROFILED_COLUMNS_MAX;
use crate::model::column::Column;
use crate::model::table::fold_name;
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, is_blank, sentence};

/// How much more one column must resemble another's past than that column does.
const SWAP_MARGIN: f32 = 0.2;

/// The most rows whose values are compared between editions.
const SKETCHED_ROWS: usize = 200_000;

/// About how many rows are searched for empty and copied cells.
const SAMPLED_ROWS: usize = 1_000;

/// Fewer cells than this can be emptied or repeated by chance.
const CELLS_MIN: usize = 6;

/// The columns of the last published edition's original, by the hashes of their names.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ColumnHistory(BTreeMap<u64, Facts>);

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
struct Facts {
    public_values: Sketch<32>,
    /// How many of the sampled rows have a value.
    filled: usize,
    sampled: usize,
    /// The private columns whose text it is known to repeat.
    repeats: BTreeSet<u64>,
}

/// A column of the new original.
struct Measured<'t> {
    key: u64,
    column: RedactedColumn<'t>,
    is_dropped: bool,
    values: Sketch<32>,
    facts: Facts,
}

impl ColumnHistory {
    /// Records the columns of an original, and returns any doubt about them.
    pub(super) fn update(&mut self, tables: &[RedactedTable<'_>]) -> Option<Sentence> {
        let history = core::mem::take(&mut self.0);
        let mut doubt = None;
        for (table_index, table) in (0..).zip(tables) {
            let rows: Vec<u32> =
                table.rows().step_by(table.original.rows / SKETCHED_ROWS + 1).collect();
            let sample: Vec<u32> =
                rows.iter().copied().step_by(rows.len() / SAMPLED_ROWS + 1).collect();
            let columns: Vec<_> = dropped_and_public_columns(table)
                .take(PROFILED_COLUMNS_MAX - self.0.len())
                .map(|(column, is_dropped)| {
                    Measured::new(table_index, &rows, column, is_dropped, &sample)
                })
                .collect();

            for target in &columns {
                let target_past = history.get(&target.key);
                let mut facts = target.facts.clone();
                facts.repeats = target_past.map_or_default(|past| past.repeats.clone());

                for source in columns.iter().filter(|source| source.may_leak_into(target)) {
                    let is_newly_copied =
                        target.repeats(source, &sample) && facts.repeats.insert(source.key);
                    let Some(source_past) = history.get(&source.key) else { continue };
                    let Some(target_past) = target_past else { continue };

                    // A column that has only now been left out was reviewed with its copies.
                    let was_left_out = source_past.public_values == Sketch::default();
                    if (is_newly_copied && was_left_out)
                        || source.has_moved_to(source_past, target, target_past)
                    {
                        doubt = Some(moved(source, target));
                    }
                }
                self.0.insert(target.key, facts);
            }
        }
        doubt
    }
}

impl<'t> Measured<'t> {
    fn new(
        table_index: u64,
        rows: &[u32],
        column: RedactedColumn<'t>,
        is_dropped: bool,
        sample: &[u32],
    ) -> Self {
        let original = column.original;
        let values = sketch(original, rows.iter().copied());
        let public_values = match column.mask {
            _ if is_dropped => Sketch::default(),
            Some(mask) => sketch(original, rows.iter().copied().filter(|row| !mask.contains(*row))),
            None => values.clone(),
        };
        let filled = sample.iter().filter(|row| !is_blank(original.value(**row as usize))).count();
        let facts =
            Facts { public_values, filled, sampled: sample.len(), repeats: BTreeSet::new() };
        Self {
            key: hash(table_index, fold_name(header(original))),
            column,
            is_dropped,
            values,
            facts,
        }
    }

    fn may_leak_into(&self, target: &Self) -> bool {
        (self.is_dropped || self.column.mask.is_some())
            && !target.is_dropped
            && target.key != self.key
            && target.column.original.kind == Kind::Text
            && target.facts.filled > 0
    }

    /// Returns whether its values seem to have been swapped with another column's, or moved there.
    fn has_moved_to(&self, past: &Facts, target: &Self, target_past: &Facts) -> bool {
        self.has_values_of(target, target_past)
            || target.has_values_of(self, past)
            || (self.is_emptied(past) && target.is_renewed(target_past))
    }

    /// Returns whether it resembles another column's `past` more than that column does.
    fn has_values_of(&self, other: &Self, past: &Facts) -> bool {
        let likeness = |column: &Self| past.public_values.overlap(&column.values).similarity();
        likeness(self) > likeness(other) + SWAP_MARGIN
    }

    fn is_emptied(&self, past: &Facts) -> bool {
        let expected = past.filled * self.facts.sampled / past.sampled.max(1);
        expected >= CELLS_MIN && self.facts.filled * 5 < expected
    }

    fn is_renewed(&self, past: &Facts) -> bool {
        past.public_values.overlap(&self.facts.public_values).similarity() < 0.5
    }

    /// Returns whether its public cells contain most texts of a left-out column, row by row.
    fn repeats(&self, source: &Self, sample: &[u32]) -> bool {
        let is_repeated = |row: &&u32| {
            let text = source.column.original.value(**row as usize);
            may_be_name(text) && self.column.cell(**row).contains(text)
        };
        source.is_dropped
            && sample.iter().filter(is_repeated).count() >= CELLS_MIN.max(source.facts.filled / 2)
    }
}

/// Returns all columns of a table's original, each with whether it is left out.
fn dropped_and_public_columns<'t>(
    table: &'t RedactedTable<'_>,
) -> impl Iterator<Item = (RedactedColumn<'t>, bool)> {
    let dropped =
        table.dropped_columns().map(|original| (RedactedColumn { original, mask: None }, true));
    dropped.chain(table.columns().into_iter().map(|column| (column, false)))
}

/// Returns a sample of the texts that a column has in some rows.
fn sketch(column: &Column, rows: impl Iterator<Item = u32>) -> Sketch<32> {
    let mut sketch = Sketch::default();
    if !column.kind.has_ranks() {
        for code in codes_in(column, rows).iter_from(0).take_while(|code| *code < column.ranked) {
            sketch.insert(hash(0, column.values.text(code)));
        }
    }
    sketch
}

fn moved(source: &Measured<'_>, target: &Measured<'_>) -> Sentence {
    let source = excerpt(header(source.column.original));
    let target = excerpt(header(target.column.original));
    sentence!(
        "Kolumnen ”{target}” verkar ha fått värden från ”{source}”, som ska döljas.",
        "The column “{target}” seems to have got values from “{source}”, which must be hidden."
    )
}
