//! Finds the columns that may locate a table's rows, by their names and types.
//!
//! Invariant: in a combined table, no pair of numbers counts but the trusted position.

use crate::model::column::Column;
use crate::model::coordinate_names::{EAST, NORTH, is_named};
use crate::model::reserved_columns::{DEVIATIONS, EDITION, LATITUDE, LONGITUDE, ROW};
use crate::model::table::Table;
use crate::text::kind::Kind;

/// The words for a northing that mean nothing else.
const CERTAIN: [&str; 5] = ["lat", "latitud", "latitude", "northing", "geoy"];

/// The most pairs of columns that are tried. Each costs a pass over a sample of the rows.
const PAIRS_MAX: usize = 12;

/// The columns that locate rows, by their indices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Columns {
    /// The checked position of a combined table, and the deviations that explain its absence.
    Trusted {
        north: usize,
        east: usize,
        deviations: usize,
    },
    Pair {
        north: usize,
        east: usize,
        naming: Naming,
    },
    Geometry(usize),
}

/// How surely the names of two columns mean coordinates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Naming {
    /// `lat` or `northing`.
    Certain,
    /// `north`, which may also be a region.
    Likely,
    /// `x` and `y`, which may be anything.
    Letters,
}

/// Returns the index of the column with exactly this key.
pub(super) fn index_of(table: &Table, key: &str) -> Option<usize> {
    table.columns.iter().position(|column| column.key() == key)
}

/// Returns whether a table has the rows of many datasets.
pub(super) fn is_combined(table: &Table) -> bool {
    [EDITION, ROW, DEVIATIONS].iter().all(|key| index_of(table, key).is_some())
}

/// Returns the columns that may locate the rows, the most likely first.
pub(super) fn candidates(table: &Table) -> Vec<Columns> {
    let geometry = table
        .columns
        .iter()
        .position(|column| column.kind == Kind::Geometry)
        .map(Columns::Geometry);
    if is_combined(table) {
        return Vec::from_iter(trusted_columns(table).or(geometry));
    }
    geometry.map_or_else(|| candidate_pairs(table), |geometry| vec![geometry])
}

fn trusted_columns(table: &Table) -> Option<Columns> {
    Some(Columns::Trusted {
        north: index_of(table, LATITUDE)?,
        east: index_of(table, LONGITUDE)?,
        deviations: index_of(table, DEVIATIONS)?,
    })
}

/// Pairs each column of numbers that is named as a northing with each that is named as an easting.
fn candidate_pairs(table: &Table) -> Vec<Columns> {
    let numbers_named = |names: &[&str]| -> Vec<(usize, &Column)> {
        let numbers =
            table.columns.iter().enumerate().filter(|(_, column)| column.kind == Kind::Number);
        numbers.filter(|(_, column)| is_named(column, names)).take(PAIRS_MAX).collect()
    };

    let easts = numbers_named(&EAST);
    let mut pairs = Vec::new();
    for (north, column) in numbers_named(&NORTH) {
        let naming = if is_named(column, &CERTAIN) {
            Naming::Certain
        } else if is_named(column, &["n", "x", "y"]) {
            Naming::Letters
        } else {
            Naming::Likely
        };
        let others = easts.iter().filter(|(east, _)| *east != north);
        pairs.extend(others.map(|(east, _)| (north, *east, naming)));
    }

    // The two halves of a position usually stand side by side.
    // Only the Swedish grids have `x` as their northing, and their numbers show the order.
    let is_x_in_stated_system = |index: usize| {
        table
            .columns
            .get(index)
            .is_some_and(|column| column.crs().is_some() && is_named(column, &["x"]))
    };
    pairs.sort_by_key(|(north, east, _)| (north.abs_diff(*east), is_x_in_stated_system(*north)));
    let pairs = pairs.into_iter().take(PAIRS_MAX);
    pairs.map(|(north, east, naming)| Columns::Pair { north, east, naming }).collect()
}
