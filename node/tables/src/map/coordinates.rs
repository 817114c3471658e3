//! Turns the coordinates of a file into positions in WGS 84, and flags those that cannot be trusted.
//!
//! A stated system decides. Without one, degrees and SWEREF 99 TM are recognised, also mixed in one
//! file. Swapped pairs are turned and flagged. Other grids,
//! lost minus signs and impossible values are flagged and not placed.
//!
//! ```
//! use dela_tables::locate::{Flag, locate};
//!
//! let rows = [(63.83, 20.26), (20.31, 63.79), (7_087_000.0, 1_719_000.0)];
//! let located = locate(&rows.map(|(north, east)| (Some(north), Some(east))));
//! assert_eq!(located.positions, [Some((20.26, 63.83)), Some((20.31, 63.79)), None]);
//! assert_eq!(located.flags, [None, Some(Flag::Swapped), Some(Flag::UnsupportedGrid)]);
//! ```
//!
//! Invariants: the result depends only on the coordinates of the one file, and not on their order.
//! A row with two plausible readings is not placed, unless the rest of the file decides.

mod degrees;
mod land;
mod sweref;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use self::degrees::Survey;
use crate::map::Position;
use crate::model::crs::Crs;
use crate::text::sentence::{Sentence, say};

/// The positions of a file's rows.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Located {
    /// The longitude and latitude of each row, if it can be placed.
    pub positions: Vec<Option<Position>>,
    /// The fault of each row, if any. A row without coordinates has no flag.
    pub flags: Vec<Option<Flag>>,
    /// The totals.
    pub summary: Summary,
}

/// Counts of a file's rows. Each row is placed, unsupported, implausible or missing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Summary {
    /// Rows with a position, including the swapped ones.
    pub placed: u64,
    /// Rows that were placed after their coordinates were turned.
    pub swapped: u64,
    /// Rows in an unsupported coordinate system.
    pub unsupported: u64,
    /// Rows with impossible or doubtful coordinates.
    pub implausible: u64,
    /// Rows that lack one coordinate or both.
    pub missing: u64,
    /// The systems of the placed rows, such as `WGS 84, SWEREF 99 TM`. It is empty if no row is placed.
    pub system: String,
}

/// A fault in the coordinates of a row.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Flag {
    /// The two coordinates are in each other's columns. The row is placed.
    Swapped,
    /// The coordinates are in a grid that is not stated or not supported.
    UnsupportedGrid,
    /// The coordinates are impossible, or probably wrong.
    Implausible,
    /// One of the two coordinates is missing.
    Incomplete,
}

impl Flag {
    /// Returns its name for programs.
    pub fn code(self) -> &'static str {
        match self {
            Self::Swapped => "swapped-coordinates",
            Self::UnsupportedGrid => "unsupported-grid",
            Self::Implausible => "implausible-coordinates",
            Self::Incomplete => "incomplete-coordinates",
        }
    }

    /// Returns its explanation for people.
    pub fn message(self) -> Sentence {
        match self {
            Self::Swapped => say(
                "Koordinaterna står i varandras kolumner. Kartan visar dem i rätt ordning.",
                "The coordinates are in each other's columns. The map shows them in the right \
                 order.",
            ),
            Self::UnsupportedGrid => say(
                "Koordinatsystemet är inte angivet eller stöds inte, så raden visas inte på kartan.",
                "The coordinate system is not stated or not supported, so the row is not on the map.",
            ),
            Self::Implausible => say(
                "Koordinaterna verkar vara fel och visas inte på kartan. Leta efter nollor och \
                 saknade minustecken eller decimaltecken.",
                "The coordinates appear to be wrong, and are not on the map. Look for zeros and \
                 for missing minus signs or decimal marks.",
            ),
            Self::Incomplete => say(
                "Den ena koordinaten saknas, så raden visas inte på kartan.",
                "One of the coordinates is missing, so the row is not on the map.",
            ),
        }
    }
}

/// The outcome for a row that has both coordinates.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Outcome {
    AsWritten(Position),
    Turned(Position),
    Unplaced(Flag),
}

/// The kind of coordinates in a row, judged by their size.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Pair {
    Empty,
    Half,
    /// Longitude and latitude as written. The latitude may be out of range, if they are swapped.
    Degrees(Position),
    /// Metres within the range of SWEREF 99 TM.
    Sweref(sweref::Point),
    /// Metres in RT 90, the former Swedish grid.
    Rt90,
    OtherGrid,
    /// One number is too large for degrees, and the other is not.
    Uneven,
    Impossible,
    /// The numbers of a stated system other than WGS 84.
    Stated(Crs, Outcome),
}

/// A latitude or northing and a longitude or easting as written, and their system if it is stated.
pub(crate) type Written = (Option<f64>, Option<f64>, Option<Crs>);

/// Returns whether a pair can be metres in one of the Swedish grids, in either order.
pub(super) fn is_swedish_grid(first: f64, second: f64) -> bool {
    sweref::NORTHINGS.contains(&first.max(second)) && (1e3..2e6).contains(&first.min(second))
}

impl Pair {
    fn stated(row: Written) -> Self {
        let (north, east, crs) = row;
        let written = (north, east);
        let (Some(north), Some(east), Some(crs)) = (north, east, crs) else {
            return Self::of(written);
        };
        if crs == Crs::WGS84 {
            let pair = Self::of(written);
            return if matches!(pair, Self::Degrees(_)) { pair } else { Self::Impossible };
        }

        // If the pair cannot be placed as written, its axes may be swapped.
        let outcome = if let Some(position) = crs.to_degrees(north, east) {
            Outcome::AsWritten(position)
        } else if let Some(position) = crs.to_degrees(east, north) {
            Outcome::Turned(position)
        } else if crs.name().is_some() {
            Outcome::Unplaced(Flag::Implausible)
        } else {
            Outcome::Unplaced(Flag::UnsupportedGrid)
        };
        Self::Stated(crs, outcome)
    }

    fn of(row: (Option<f64>, Option<f64>)) -> Self {
        let (north, east) = match row {
            (Some(north), Some(east)) => (north, east),
            (None, None) => return Self::Empty,
            _ => return Self::Half,
        };
        if !north.is_finite() || !east.is_finite() {
            return Self::Impossible;
        }

        let may_be_degrees = |number: f64| number.abs() <= 180.0;
        match (may_be_degrees(north), may_be_degrees(east)) {
            (true, true) => Self::Degrees((east, north)),
            // Placeholders, such as -9999 in both columns.
            (false, false) if north.total_cmp(&east).is_eq() => Self::Impossible,
            (false, false) if sweref::is_rt90(north, east) => Self::Rt90,
            (false, false) => sweref::Point::of(north, east).map_or(Self::OtherGrid, Self::Sweref),
            _ => Self::Uneven,
        }
    }

    /// Returns the system of a pair that has been placed.
    const fn epsg_code(self) -> u32 {
        const SWEREF_99_TM: u32 = 3006;
        match self {
            Self::Stated(crs, _) => crs.0,
            Self::Sweref(_) => SWEREF_99_TM,
            _ => Crs::WGS84.0,
        }
    }
}

/// Locates the rows of one file. Each row is given as written: the latitude or northing, then the
/// longitude or easting.
pub fn locate(rows: &[(Option<f64>, Option<f64>)]) -> Located {
    locate_pairs(rows.iter().copied().map(Pair::of).collect())
}

/// Like [`locate`], for rows that may have a stated system.
pub(crate) fn locate_stated(rows: &[Written]) -> Located {
    locate_pairs(rows.iter().copied().map(Pair::stated).collect())
}

fn locate_pairs(pairs: Vec<Pair>) -> Located {
    let mut degrees = Vec::new();
    let mut in_sweden = 0;
    let mut in_other_grids = 0;
    for pair in &pairs {
        match pair {
            Pair::Degrees(position) => degrees.push(*position),
            Pair::Sweref(point) if point.is_in_sweden() => in_sweden += 1,
            Pair::Sweref(_) | Pair::OtherGrid => in_other_grids += 1,
            _ => {}
        }
    }
    // The edge of a local zone and a mistyped row of another grid both look like SWEREF 99 TM.
    let is_sweref = in_sweden > in_other_grids;
    let is_other_grid = in_other_grids > in_sweden + degrees.len();
    let survey = Survey::of(degrees, is_other_grid);

    let mut located = Located::default();
    let mut systems = BTreeSet::new();
    for pair in pairs {
        let outcome = match pair {
            Pair::Empty => None,
            Pair::Stated(_, outcome) => Some(outcome),
            Pair::Half => Some(Outcome::Unplaced(Flag::Incomplete)),
            Pair::Degrees(position) => Some(survey.place(position)),
            Pair::Sweref(point) if is_sweref => Some(point.place()),
            Pair::Uneven if !is_other_grid => Some(Outcome::Unplaced(Flag::Implausible)),
            Pair::Impossible => Some(Outcome::Unplaced(Flag::Implausible)),
            Pair::Sweref(_) | Pair::Rt90 | Pair::OtherGrid | Pair::Uneven => {
                Some(Outcome::Unplaced(Flag::UnsupportedGrid))
            }
        };
        if let Some(Outcome::AsWritten(_) | Outcome::Turned(_)) = outcome {
            systems.insert(pair.epsg_code());
        }
        located.push(outcome);
    }
    let names: Vec<String> =
        systems.into_iter().rev().filter_map(|code| Crs(code).name()).collect();
    located.summary.system = names.join(", ");
    located
}

/// Converts one pair whose order is certain, such as a corner of a geometry, from degrees or
/// SWEREF 99 TM. Returns `None` if it is in neither.
pub fn convert(north: f64, east: f64) -> Option<Position> {
    match Pair::of((Some(north), Some(east))) {
        Pair::Degrees(position) => {
            (north.abs() <= 90.0 && (north != 0.0 || east != 0.0)).then_some(position)
        }
        Pair::Sweref(point) => point.as_written(),
        _ => None,
    }
}

impl Located {
    fn push(&mut self, outcome: Option<Outcome>) {
        let (position, flag) = match outcome {
            Some(Outcome::AsWritten(position)) => (Some(position), None),
            Some(Outcome::Turned(position)) => (Some(position), Some(Flag::Swapped)),
            Some(Outcome::Unplaced(flag)) => (None, Some(flag)),
            None => (None, None),
        };
        let summary = &mut self.summary;
        summary.swapped += u64::from(flag == Some(Flag::Swapped));
        match (position, flag) {
            (Some(_), _) => summary.placed += 1,
            (None, Some(Flag::UnsupportedGrid)) => summary.unsupported += 1,
            (None, Some(Flag::Implausible)) => summary.implausible += 1,
            (None, _) => summary.missing += 1,
        }
        self.positions.push(position);
        self.flags.push(flag);
    }
}
