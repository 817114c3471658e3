//! A coarse map of the world: land, coasts, and the regions where Dela's data usually lies.
//!
//! `land.zlib` is made from Natural Earth (public domain) by `scripts/make_land_mask.py`, which
//! describes its format.

use std::io::Read as _;
use std::sync::LazyLock;

use flate2::read::ZlibDecoder;

use crate::map::Position;

const CELLS_PER_DEGREE: f64 = 10.0;
const WIDTH: usize = 3_600;
const HEIGHT: usize = 1_800;

/// One bit for each cell: 810 kB, unpacked on first use.
static MASK: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut mask = Vec::with_capacity(WIDTH * HEIGHT / 8);
    let mut packed = ZlibDecoder::new(include_bytes!("land.zlib").as_slice());
    packed.read_to_end(&mut mask).expect("the mask is part of the program, and a test reads it");
    mask
});

/// An outline around Sweden and its coastal waters, with a margin of some tens of kilometres.
const SWEDEN: [Position; 23] = [
    (12.4, 55.0),
    (14.8, 55.0),
    (17.0, 55.7),
    (19.8, 56.8),
    (20.2, 59.0),
    (19.6, 60.5),
    (20.6, 62.6),
    (22.5, 64.0),
    (24.4, 65.3),
    (24.3, 66.9),
    (23.8, 68.2),
    (20.6, 69.3),
    (17.7, 68.7),
    (15.9, 67.7),
    (14.2, 66.3),
    (13.4, 64.7),
    (11.8, 63.6),
    (11.8, 61.0),
    (11.5, 59.9),
    (10.6, 59.0),
    (10.8, 58.0),
    (11.6, 57.0),
    (12.3, 56.2),
];

/// Returns whether a position exists.
pub(super) fn is_valid((longitude, latitude): Position) -> bool {
    longitude.abs() <= 180.0 && latitude.abs() <= 90.0
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a valid position gives numbers from 0 to 3,600"
)]
fn cell(position: Position) -> Option<(usize, usize)> {
    let index = |degrees: f64| (degrees * CELLS_PER_DEGREE) as usize;
    is_valid(position).then(|| (index(position.0 + 180.0), index(position.1 + 90.0)))
}

fn has_land(column: usize, row: usize) -> bool {
    let bit = row * WIDTH + column % WIDTH;
    MASK.get(bit / 8).is_some_and(|byte| (byte >> (bit % 8)) & 1 == 1)
}

/// Returns whether a position is on land, on a lake, or within a few kilometres of the shore.
pub(super) fn is_land(position: Position) -> bool {
    cell(position).is_some_and(|(column, row)| has_land(column, row))
}

/// Returns whether a position is on land or within 10 to 20 km of it.
pub(super) fn is_near_land(position: Position) -> bool {
    cell(position).is_some_and(|(column, row)| {
        let columns = [column, column + 1, column + WIDTH - 1];
        let rows = [row, row + 1, row.saturating_sub(1)];
        rows.iter().any(|row| columns.iter().any(|column| has_land(*column, *row)))
    })
}

/// Returns whether a position is in Sweden or its coastal waters.
pub(super) fn is_in_sweden((x, y): Position) -> bool {
    let edges = SWEDEN.iter().zip(SWEDEN.iter().cycle().skip(1));
    let crossed = edges.filter(|((x0, y0), (x1, y1))| {
        (*y0 > y) != (*y1 > y) && x < x0 + (x1 - x0) * (y - y0) / (y1 - y0)
    });
    crossed.count() % 2 == 1
}

/// Returns whether a position is in or around the Baltic Sea, the Kattegat or the Skagerrak, where
/// Swedish agencies have stations far from land.
pub(super) fn is_around_sweden((longitude, latitude): Position) -> bool {
    (8.5..31.0).contains(&longitude) && (53.5..70.0).contains(&latitude)
}

/// Returns whether a position is in Europe or its seas. No such position is also in Europe when it
/// is turned.
pub(super) fn is_in_europe((longitude, latitude): Position) -> bool {
    (-25.0..35.0).contains(&longitude) && (35.0..72.0).contains(&latitude)
}
