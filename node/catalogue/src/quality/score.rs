//! Converts the indicators that are met into points and a rating.

use super::indicators::{INDICATORS, Indicator};
use crate::language::{Words, words};

/// The maximum score.
pub const POINTS_MAX: u32 = 405;

/// Whether an indicator is met.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// The indicator is met.
    Met,
    /// The indicator is not met.
    Missed,
    /// The indicator may be met, but the node does not check it.
    Unchecked,
}

/// The rating that data.europa.eu gives a score.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rating {
    /// 0 to 120.
    Bad,
    /// 121 to 220.
    Sufficient,
    /// 221 to 350.
    Good,
    /// 351 to 405.
    Excellent,
}

impl Rating {
    /// Every rating, the best first.
    pub const ALL: [Self; 4] = [Self::Excellent, Self::Good, Self::Sufficient, Self::Bad];

    /// Returns the rating of a number of points.
    pub const fn of(points: u32) -> Self {
        match points {
            0..=120 => Self::Bad,
            121..=220 => Self::Sufficient,
            221..=350 => Self::Good,
            _ => Self::Excellent,
        }
    }

    /// Returns the rating with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|rating| rating.name() == name)
    }

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Bad => "bad",
            Self::Sufficient => "sufficient",
            Self::Good => "good",
            Self::Excellent => "excellent",
        }
    }

    /// Returns its display name.
    pub const fn words(self) -> Words {
        match self {
            Self::Bad => words("Svag", "Bad"),
            Self::Sufficient => words("Tillräcklig", "Sufficient"),
            Self::Good => words("Bra", "Good"),
            Self::Excellent => words("Utmärkt", "Excellent"),
        }
    }
}

/// The score of one description.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Score {
    met: u64,
    /// The points of the checked indicators that are met.
    pub points: u32,
    /// The further points that it may have, from unchecked indicators.
    pub unchecked: u32,
}

impl Score {
    /// Sums the points of a bit set of indicators.
    pub(super) fn of(met: u64) -> Self {
        let sum = |checked: bool| {
            let counted = with_each_indicator(met)
                .filter(|(indicator, is_met)| *is_met && indicator.checked == checked);
            counted.map(|(indicator, _)| indicator.points).sum()
        };
        Self { met, points: sum(true), unchecked: sum(false) }
    }

    /// Returns the rating of the checked points.
    pub const fn rating(&self) -> Rating {
        Rating::of(self.points)
    }

    /// Returns each indicator with its outcome, in the order of the method.
    pub fn outcomes(&self) -> impl Iterator<Item = (&'static Indicator, Outcome)> {
        with_each_indicator(self.met).map(|(indicator, is_met)| {
            let outcome = match (is_met, indicator.checked) {
                (false, _) => Outcome::Missed,
                (true, true) => Outcome::Met,
                (true, false) => Outcome::Unchecked,
            };
            (indicator, outcome)
        })
    }
}

/// Returns the points of the checked indicators in a bit set.
pub fn points_of(met: u64) -> u32 {
    Score::of(met).points
}

fn with_each_indicator(met: u64) -> impl Iterator<Item = (&'static Indicator, bool)> {
    INDICATORS
        .iter()
        .zip(0..)
        .map(move |(indicator, bit): (_, u32)| (indicator, met >> bit & 1 == 1))
}
