//! The history that a contract keeps of each table and column, and how an edition updates it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::patterns::Contact;
use super::periods::{self, Period, Restart};
use super::profile::{ColumnProfile, RowSketch, TableProfile, ValueSketch};
use super::sketch::hash;
use super::{Approval, cells, rows, share, structure};
use crate::limits::{COLUMNS_MAX, REMEMBERED_EDITIONS_MAX};
use crate::model::table::fold_name;
use crate::text::kind::Kind;

/// How many editions decide what is usual for a column.
pub(super) const RECENT: usize = 10;

/// The recurring changes that a person has accepted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Habits {
    pub(super) restart: Option<Restart>,
    pub(super) replaces_periods: bool,
    /// Whether rows return to earlier states, as in a list of closed roads.
    pub(super) may_return: bool,
}

impl Habits {
    pub(super) fn learn(&mut self, known: &TableHistory, table: &TableProfile) {
        if let Some(restart) = periods::restart(known, table) {
            self.restart = Some(restart);
        } else if periods::check_replacement(known, table).is_some() {
            self.replaces_periods = true;
        } else if periods::check_newest(known, table).is_none()
            && rows::check_return(known, table).is_some()
        {
            self.may_return = true;
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TableHistory {
    pub(super) source: String,
    pub(super) columns: Vec<ColumnHistory>,
    pub(super) wording: u64,
    /// Newest first.
    pub(super) editions: Vec<EditionFigures>,
    pub(super) earlier_files: AcceptedTraits,
}

/// The traits of the earlier files of a series, such as last year's months.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct AcceptedTraits {
    /// The hashes of the reader's warnings.
    pub(super) warnings: BTreeSet<u64>,
    /// The highest share of repeated rows.
    pub(super) repeats: f32,
    /// Whether one of them ended without a line break.
    pub(super) has_open_ending: bool,
}

impl AcceptedTraits {
    pub(super) fn add(&mut self, edition: &EditionFigures) {
        self.warnings.extend(&edition.warnings);
        self.repeats = self.repeats.max(edition.repeats);
        self.has_open_ending |= edition.ends_with_newline == Some(false);
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct EditionFigures {
    pub(super) rows: usize,
    pub(super) repeats: f32,
    pub(super) digest: u64,
    pub(super) sketch: RowSketch,
    pub(super) day: i64,
    pub(super) period: Option<Period>,
    pub(super) ends_with_newline: Option<bool>,
    /// The hashes of the reader's warnings.
    pub(super) warnings: BTreeSet<u64>,
    pub(super) is_reviewed: bool,
    /// Whether it began a new month or year.
    pub(super) is_restart: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ColumnHistory {
    pub(super) name: String,
    pub(super) kind: Option<Kind>,
    pub(super) unit: String,
    pub(super) contacts: BTreeSet<Contact>,
    /// The hashes of the paths of the fields in its cells. Releases up to 0.5.0 did not learn them.
    pub(super) nested: Option<BTreeSet<u64>>,
    /// The number of garbled values in the last edition, and whether any edition had one.
    pub(super) garbled: usize,
    pub(super) was_garbled: bool,
    /// The share of rows with a value in recent editions, newest first.
    pub(super) fills: Vec<f32>,
    /// The median sizes of its numbers in recent editions, newest first.
    pub(super) medians: Vec<f64>,
    pub(super) values: ValueSketch,
    pub(super) size: Option<f64>,
    pub(super) amounts: usize,
    pub(super) highs: Option<(f64, f64)>,
    /// The lowest and the highest share of negative numbers in any edition.
    pub(super) negatives: Option<(f32, f32)>,
    /// Whether an edition has had the same value in all its rows.
    pub(super) was_constant: bool,
}

impl TableHistory {
    /// Returns each column of a table that is known, with its history.
    pub(super) fn pair_columns<'a>(
        &'a self,
        table: &'a TableProfile,
    ) -> Vec<(&'a ColumnHistory, &'a ColumnProfile)> {
        let exact: BTreeMap<_, _> = self.columns.iter().map(|old| (&old.name, old)).collect();
        let folded: BTreeMap<_, _> =
            self.columns.iter().map(|old| (fold_name(&old.name), old)).collect();
        let pair = |new: &'a ColumnProfile| {
            let old = exact.get(&new.name).or_else(|| folded.get(&fold_name(&new.name)))?;
            Some((*old, new))
        };
        table.columns.iter().filter_map(pair).collect()
    }

    pub(super) fn learn(&mut self, table: &TableProfile, approval: Approval) {
        if approval == Approval::Reread && !self.editions.is_empty() {
            // The newest edition is first, and the new reading replaces it.
            self.editions.remove(0);
        }

        let is_reviewed = approval != Approval::Automatic;
        let history_by_name: BTreeMap<_, _> =
            self.pair_columns(table).into_iter().map(|(old, new)| (&new.name, old)).collect();
        let mut columns = Vec::new();
        for new in &table.columns {
            let mut column = history_by_name.get(&new.name).copied().cloned().unwrap_or_default();
            column.learn(new, table.rows, is_reviewed);
            columns.push(column);
        }

        if !is_reviewed {
            // An optional column stays known while it is absent, until a person reviews an edition.
            let absent = structure::absent_columns(self, table);
            columns.extend(absent.filter(|old| old.is_optional_in(table)).cloned());
            columns.truncate(COLUMNS_MAX);
        }

        self.columns = columns;
        self.source.clone_from(&table.source);
        self.wording = table.wording;
        self.add(EditionFigures {
            rows: table.rows,
            repeats: table.repeats,
            digest: table.digest,
            sketch: table.sketch.clone(),
            day: table.day,
            period: table.period.clone(),
            ends_with_newline: table.ends_with_newline,
            warnings: table.warnings.iter().map(structure::warning_hash).collect(),
            is_reviewed,
            is_restart: periods::restart(self, table).is_some(),
        });
    }

    /// Records an edition that had no table.
    pub(super) fn learn_absence(&mut self) {
        self.add(EditionFigures::default());
    }

    fn add(&mut self, edition: EditionFigures) {
        self.editions.insert(0, edition);
        self.editions.truncate(REMEMBERED_EDITIONS_MAX);
    }

    /// Returns the number of rows in the last edition.
    pub(super) fn rows(&self) -> usize {
        self.editions.first().map_or(0, |last| last.rows)
    }
}

impl ColumnHistory {
    fn learn(&mut self, new: &ColumnProfile, rows: usize, is_reviewed: bool) {
        self.name.clone_from(&new.name);
        self.contacts.extend(&new.contacts);
        self.learn_nested(new);
        self.garbled = new.garbled;
        self.was_garbled |= new.garbled > 0;

        if new.kind.is_some() {
            self.unit.clone_from(&new.unit);
            // A column that was accepted as text may happen to have only numbers for a while.
            if is_reviewed || self.kind != Some(Kind::Text) {
                self.kind = new.kind;
            }
        }
        if rows == 0 {
            return;
        }

        self.fills.insert(0, share(new.filled, rows));
        self.fills.truncate(if new.is_sampled { RECENT } else { 1 });
        // After an accepted change of scale, the old scale is the wrong one.
        if cells::check_magnitude(self, new).is_some() {
            self.medians.clear();
        }
        if new.amounts > 0
            && let Some(median) = new.size
        {
            self.medians.insert(0, median);
        }
        self.medians.truncate(RECENT);

        self.values = new.values.clone();
        self.size = new.size;
        self.amounts = new.amounts;
        self.highs = new.highs;
        self.was_constant |= cells::is_constant(new);
        if new.amounts > 0 {
            let (lowest, highest) = self.negatives.unwrap_or((1.0, 0.0));
            self.negatives = Some((lowest.min(new.negatives), highest.max(new.negatives)));
        }
    }

    /// Fields are often optional, so one that was accepted stays so.
    pub(super) fn learn_nested(&mut self, new: &ColumnProfile) {
        let known = self.nested.get_or_insert_default();
        if known.len() > COLUMNS_MAX {
            known.clear();
        }
        known.extend(new.nested.iter().map(|path| hash(0, path)));
    }

    /// Returns the paths of a column's nested fields that no accepted edition has had.
    pub(super) fn new_nested<'a>(&self, new: &'a ColumnProfile) -> Vec<&'a String> {
        let is_known = |path: &String| {
            self.nested.as_ref().is_some_and(|hashes| hashes.contains(&hash(0, path)))
        };
        new.nested.iter().filter(|path| !is_known(path)).collect()
    }

    /// Returns the lowest share of rows that had a value in a recent edition.
    pub(super) fn lowest_fill(&self) -> f32 {
        self.fills.iter().copied().reduce(f32::min).unwrap_or_default()
    }

    pub(super) fn is_well_filled(&self) -> bool {
        self.lowest_fill() >= 0.5
    }

    /// Returns whether a table can lack it merely because no row has a value.
    pub(super) fn is_optional_in(&self, table: &TableProfile) -> bool {
        (table.has_optional_columns || is_unnamed(&self.name)) && !self.is_well_filled()
    }
}

/// Returns whether a column has no heading. Stray cells at the end of some rows make such a column.
pub(super) fn is_unnamed(name: &str) -> bool {
    name.strip_prefix("column_").is_some_and(|number| number.parse::<u16>().is_ok())
}
