//! Recognises SWEREF 99 TM, the Swedish national grid, and converts it to degrees.
//!
//! RT 90 and the twelve local zones of SWEREF 99 have the same northings, so the easting tells them
//! apart: about 1,500 km in RT 90, 150 km in a local zone and 500 km in SWEREF 99 TM.

use core::ops::RangeInclusive;

use super::{Flag, Outcome, land};
use crate::map::Position;
use crate::model::crs::utm;

pub(super) const NORTHINGS: RangeInclusive<f64> = 6_050_000.0..=7_700_000.0;
/// Sweden's westernmost islands are at 266 km, and the local zones end near 250 km.
const EASTINGS: RangeInclusive<f64> = 255_000.0..=950_000.0;
const RT90_EASTINGS: RangeInclusive<f64> = 1_200_000.0..=1_900_000.0;

/// Returns whether a pair is in RT 90, in either order.
pub(super) fn is_rt90(first: f64, second: f64) -> bool {
    NORTHINGS.contains(&first.max(second)) && RT90_EASTINGS.contains(&first.min(second))
}

/// A pair within the range of SWEREF 99 TM.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Point {
    position: Position,
    is_swapped: bool,
}

impl Point {
    pub(super) fn of(first: f64, second: f64) -> Option<Self> {
        let north = first.max(second);
        let east = first.min(second);
        (NORTHINGS.contains(&north) && EASTINGS.contains(&east))
            .then(|| Self { position: utm(33).invert(north, east), is_swapped: first < second })
    }

    pub(super) fn is_in_sweden(self) -> bool {
        land::is_in_sweden(self.position)
    }

    /// Returns its position wherever that is, because a shape may cross the border.
    pub(super) fn as_written(self) -> Option<Position> {
        (!self.is_swapped).then_some(self.position)
    }

    /// Places a point in Sweden or in the seas around it. The grid is not used on land abroad.
    pub(super) fn place(self) -> Outcome {
        let is_at_sea = land::is_around_sweden(self.position)
            && self.position.1 < 62.0
            && !land::is_land(self.position);
        if !is_at_sea && !self.is_in_sweden() {
            Outcome::Unplaced(Flag::Implausible)
        } else if self.is_swapped {
            Outcome::Turned(self.position)
        } else {
            Outcome::AsWritten(self.position)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_conversion_matches_the_control_points_of_lantmateriet() {
        let two_millimetres_in_degrees = 2e-8;
        for (latitude, longitude, north, east) in [
            (55.0, 12.75, 6_097_106.672, 356_083.438),
            (57.0, 19.5, 6_326_392.707, 773_251.054),
            (59.0, 11.25, 6_546_096.724, 284_626.066),
            (61.0, 18.75, 6_768_593.345, 702_745.127),
            (63.0, 12.0, 6_989_134.048, 348_083.148),
            (65.0, 21.75, 7_225_449.115, 817_833.405),
            (67.0, 16.5, 7_432_168.174, 565_398.458),
            (69.0, 21.0, 7_666_089.698, 739_639.195),
        ] {
            let (found_longitude, found_latitude) = utm(33).invert(north, east);

            assert!(
                (found_longitude - longitude).abs() < two_millimetres_in_degrees,
                "{found_longitude}"
            );
            assert!(
                (found_latitude - latitude).abs() < two_millimetres_in_degrees,
                "{found_latitude}"
            );
        }
    }
}
