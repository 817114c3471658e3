//! Checks coordinates in degrees against the land mask and against the rest of their file.
//!
//! Each pair first gets a [`Verdict`] from the map alone. The verdicts give the file's order and its
//! [`Bulk`], the area where most rows lie. The bulk then decides the rows that the map cannot.

use super::land::{is_around_sweden, is_in_europe, is_in_sweden, is_land, is_near_land, is_valid};
use super::{Flag, Outcome};
use crate::map::Position;

/// The least margin around the middle half of the rows, in degrees: the size of a municipality.
const MARGIN: f64 = 0.25;
/// The longest side of a bulk that counts as one locality, in degrees.
const LOCAL_SIDE_MAX: f64 = 3.0;
/// A row that is this many degrees from the bulk, and further than the bulk is long, is a typing
/// error rather than a distant place.
const STRAY_DISTANCE: f64 = 10.0;
/// The fewest rows that show the true extent of a file.
const BULK_ROWS_MIN: usize = 10;
/// A bulk is a band if it is longer than a continent, in degrees, and this many times its width.
const BAND_LENGTH_MIN: f64 = 70.0;
const BAND_RATIO_MIN: f64 = 20.0;

const IMPLAUSIBLE: Outcome = Outcome::Unplaced(Flag::Implausible);

/// Corrections of common mistakes. They only explain why a file is at sea, and never place a row.
const REPAIRS: [fn(Position) -> Position; 5] = [
    |(x, y)| (-x.abs(), y),
    |(x, y)| (x.abs(), y),
    |(x, y)| (x, -y.abs()),
    |(x, y)| (y, x),
    |(x, y)| (-y.abs(), x),
];

fn turn((x, y): Position) -> Position {
    (y, x)
}

fn is_same(a: f64, b: f64) -> bool {
    (a - b).abs() < 1e-9
}

/// Returns whether a pair has a zero or the same number twice, as unknown positions often do.
fn is_placeholder((x, y): Position) -> bool {
    is_same(x, 0.0) || is_same(y, 0.0) || (x - y).abs() < 1e-4
}

/// The reading of one pair that the map supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Verdict {
    Right,
    Swapped,
    /// Both orders are plausible.
    Ambiguous,
    /// It is in the open sea, or nowhere.
    Offshore,
}

impl Verdict {
    fn of(written: Position) -> Self {
        let turned = turn(written);
        if is_around_sweden(written) {
            Self::Right
        } else if is_in_sweden(turned) {
            // Northern Gotland is in Oman when it is turned.
            if is_land(written) { Self::Ambiguous } else { Self::Swapped }
        } else if is_land(written) {
            // Much of the Americas is in Antarctica when it is turned.
            let (_, latitude) = written;
            if latitude < -60.0 && is_land(turned) { Self::Ambiguous } else { Self::Right }
        } else if is_near_land(turned) && (is_in_europe(turned) || !is_valid(written)) {
            if is_near_land(written) { Self::Ambiguous } else { Self::Swapped }
        } else if is_near_land(written) {
            Self::Right
        } else {
            Self::Offshore
        }
    }
}

/// The area where most rows of a file lie.
#[derive(Debug, Clone, Copy)]
struct Bulk {
    least: Position,
    greatest: Position,
    rows: usize,
}

impl Bulk {
    /// Takes the middle half of the positions, and widens it by three times its size.
    fn of(positions: impl Iterator<Item = Position>) -> Option<Self> {
        let (mut xs, mut ys): (Vec<f64>, Vec<f64>) = positions.unzip();
        let widened_middle_half = |values: &mut [f64]| {
            values.sort_unstable_by(f64::total_cmp);
            let quarter = values.len() / 4;
            let low = values.get(quarter)?;
            let high = values.iter().nth_back(quarter)?;
            let margin = 3.0 * (high - low) + MARGIN;
            Some((low - margin, high + margin))
        };
        let (west, east) = widened_middle_half(&mut xs)?;
        let (south, north) = widened_middle_half(&mut ys)?;
        Some(Self { least: (west, south), greatest: (east, north), rows: xs.len() })
    }

    /// Returns how many degrees a position is outside it.
    fn distance(&self, (x, y): Position) -> f64 {
        let beyond = [self.least.0 - x, x - self.greatest.0, self.least.1 - y, y - self.greatest.1];
        beyond.into_iter().fold(0.0, f64::max)
    }

    fn contains(&self, position: Position) -> bool {
        is_valid(position) && self.distance(position) <= 0.0
    }

    /// Returns its longer and its shorter side.
    fn sides(&self) -> (f64, f64) {
        let width = self.greatest.0 - self.least.0;
        let height = self.greatest.1 - self.least.1;
        (width.max(height), width.min(height))
    }

    fn is_local(&self) -> bool {
        self.sides().0 <= LOCAL_SIDE_MAX
    }

    /// Returns whether the rows lie along one parallel or meridian, as they do when one of the
    /// columns has something else than degrees.
    fn is_band(&self) -> bool {
        let (length, width) = self.sides();
        self.rows >= BULK_ROWS_MIN && length > BAND_LENGTH_MIN.max(width * BAND_RATIO_MIN)
    }

    fn is_far_from(&self, position: Position) -> bool {
        // One locality shows its extent in fewer rows, and one wrong digit is far from it.
        let (rows, distance) = if self.is_local() {
            (BULK_ROWS_MIN / 2, STRAY_DISTANCE / 2.0)
        } else {
            (BULK_ROWS_MIN, STRAY_DISTANCE.max(self.sides().0))
        };
        self.rows >= rows && self.distance(position) > distance
    }
}

/// The character of a whole file.
#[derive(Debug, Clone, Copy)]
enum Habit {
    Ordinary,
    Swapped,
    /// Most rows are at sea, and no mistake explains that.
    Marine,
    /// Most rows are at sea, and this correction would put nearly all of them on land.
    Mistaken(fn(Position) -> Position),
}

/// The evidence from all rows of a file that are in degrees.
#[derive(Debug)]
pub(super) struct Survey {
    habit: Habit,
    bulk: Option<Bulk>,
    is_other_grid: bool,
}

impl Survey {
    /// Surveys pairs as written. `is_other_grid` says that most of the file is in an unsupported
    /// grid, whose small values may look like degrees.
    pub(super) fn of(mut pairs: Vec<Position>, is_other_grid: bool) -> Self {
        pairs.retain(|pair| !is_placeholder(*pair));
        let verdicts: Vec<Verdict> = pairs.iter().copied().map(Verdict::of).collect();
        let pairs_judged = |wanted: Verdict| {
            let judged = pairs.iter().zip(&verdicts);
            judged.filter(move |(_, verdict)| **verdict == wanted).map(|(pair, _)| *pair)
        };

        let [right, swapped, offshore] = [Verdict::Right, Verdict::Swapped, Verdict::Offshore]
            .map(|kind| pairs_judged(kind).count());
        let is_in_open_sea = |pair: &&Position| !is_land(**pair) && !is_around_sweden(**pair);
        let is_at_sea =
            offshore > 0 && pairs.iter().filter(is_in_open_sea).count() * 2 > pairs.len();
        // A repair explains the file if it puts at least 80 % of the pairs on land.
        let explains_file = |repair: &fn(Position) -> Position| {
            pairs.iter().filter(|pair| is_land(repair(**pair))).count() * 10 >= pairs.len() * 8
        };

        let (habit, bulk) = if swapped > right && swapped >= offshore {
            (Habit::Swapped, Bulk::of(pairs_judged(Verdict::Swapped).map(turn)))
        } else if is_at_sea && let Some(repair) = REPAIRS.into_iter().find(explains_file) {
            (Habit::Mistaken(repair), Bulk::of(pairs.iter().copied().map(repair)))
        } else if offshore > (right + swapped).max(1) && !is_other_grid {
            (
                Habit::Marine,
                Bulk::of(pairs_judged(Verdict::Offshore).filter(|pair| is_valid(*pair))),
            )
        } else {
            (Habit::Ordinary, Bulk::of(pairs_judged(Verdict::Right)))
        };
        Self { habit, bulk, is_other_grid }
    }

    fn bulk_contains(&self, position: Position) -> bool {
        self.bulk.is_some_and(|bulk| bulk.contains(position))
    }

    /// Decides one row.
    pub(super) fn place(&self, written: Position) -> Outcome {
        let (x, y) = written;
        let is_at_origin = x.hypot(y) < 0.01;
        // In a file of metres, small whole numbers only look like degrees.
        let is_stray_grid_value =
            self.is_other_grid && is_same(x, x.round()) && is_same(y, y.round());
        if is_at_origin || is_stray_grid_value {
            return IMPLAUSIBLE;
        }
        if matches!(self.habit, Habit::Ordinary) && self.bulk.is_some_and(|bulk| bulk.is_band()) {
            return IMPLAUSIBLE;
        }
        if let Habit::Mistaken(repair) = self.habit {
            // Only a row that the file's mistake cannot have affected is trusted.
            let (repaired_x, repaired_y) = repair(written);
            if !is_same(repaired_x, x) || !is_same(repaired_y, y) {
                return IMPLAUSIBLE;
            }
        }

        if is_placeholder(written) {
            self.place_placeholder(written)
        } else if self.bulk_contains(written) {
            self.place_within(written)
        } else {
            self.place_outside(written)
        }
    }

    /// Accepts a zero only among neighbours, as in Greenwich.
    fn place_placeholder(&self, written: Position) -> Outcome {
        let is_trusted = |position: Position| {
            self.bulk.is_some_and(|bulk| bulk.is_local() && bulk.contains(position))
        };
        if is_trusted(written) {
            Outcome::AsWritten(written)
        } else if is_trusted(turn(written)) {
            Outcome::Turned(turn(written))
        } else {
            IMPLAUSIBLE
        }
    }

    /// Decides a row that lies within the bulk as it is written.
    fn place_within(&self, written: Position) -> Outcome {
        let has_lost_sign = || {
            mirrors(written).into_iter().any(|mirror| self.bulk_contains(mirror) && is_land(mirror))
        };
        match (self.habit, Verdict::of(written)) {
            (Habit::Marine, _) | (_, Verdict::Right | Verdict::Ambiguous) => {
                Outcome::AsWritten(written)
            }
            (_, Verdict::Swapped) if self.bulk_contains(turn(written)) => {
                Outcome::Turned(turn(written))
            }
            (_, Verdict::Offshore) if !has_lost_sign() => Outcome::AsWritten(written),
            _ => IMPLAUSIBLE,
        }
    }

    /// Decides a row that lies outside the bulk as it is written.
    fn place_outside(&self, written: Position) -> Outcome {
        let turned = turn(written);
        let verdict = Verdict::of(written);
        let local_bulk = self.bulk.filter(Bulk::is_local);
        let is_swapped_file = matches!(self.habit, Habit::Swapped);
        // A bulk as large as a continent contains many turned positions by chance.
        let turning_is_credible =
            local_bulk.is_some() || is_swapped_file || verdict != Verdict::Right;
        if self.bulk_contains(turned) && turning_is_credible {
            return Outcome::Turned(turned);
        }

        let is_stray = |position: Position| {
            let is_far = self.bulk.is_some_and(|bulk| bulk.is_far_from(position));
            let has_lost_sign = local_bulk
                .is_some_and(|bulk| mirrors(position).iter().any(|mirror| bulk.contains(*mirror)));
            (is_far && !is_in_sweden(position)) || has_lost_sign
        };
        match verdict {
            Verdict::Right if is_in_sweden(written) => Outcome::AsWritten(written),
            Verdict::Right if !is_swapped_file && !is_stray(written) => Outcome::AsWritten(written),
            Verdict::Swapped if (is_swapped_file || is_in_sweden(turned)) && !is_stray(turned) => {
                Outcome::Turned(turned)
            }
            _ => IMPLAUSIBLE,
        }
    }
}

/// Returns the positions that differ by the sign of one coordinate.
fn mirrors((x, y): Position) -> [Position; 2] {
    [(-x, y), (x, -y)]
}
