//! The times at which this node audits one holder. All files of the holder share them, and so share
//! a connection.
//!
//! Invariant: a holder cannot predict them. Otherwise it could keep nothing, and fetch each file
//! just before its audit.

use core::fmt;
use core::time::Duration;

use crate::id::AgencyId;
use crate::time::Timestamp;

/// Derives the schedules of all holders from a secret.
#[derive(Clone, Copy)]
pub(super) struct Schedules([u8; 32]);

impl Schedules {
    pub(super) fn new(seed: &[u8; 32]) -> Self {
        Self(blake3::derive_key("dela audit schedule", seed))
    }

    pub(super) const fn of(self, holder: AgencyId) -> Schedule {
        Schedule { secret: self, holder }
    }
}

impl fmt::Debug for Schedules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Schedules").finish_non_exhaustive()
    }
}

/// The schedule of one holder.
#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    secret: Schedules,
    holder: AgencyId,
}

impl Schedule {
    fn random(&self, number: u64) -> u64 {
        let mut bytes = [0; 8];
        let mut hasher = blake3::Hasher::new_keyed(&self.secret.0);
        hasher.update(self.holder.as_bytes()).update(&number.to_be_bytes());
        hasher.finalize_xof().fill(&mut bytes);
        u64::from_be_bytes(bytes)
    }

    /// Returns the next round of audits. Each interval has one, at a random time.
    pub(super) fn round_after(&self, after: Timestamp, every: Duration) -> Timestamp {
        let after = after.as_millis();
        let every = millis(every);
        let round = |it: u64| it.saturating_mul(every).saturating_add(self.random(it) % every);
        let current = Some(round(after / every)).filter(|at| *at > after);
        Timestamp::from_millis(current.unwrap_or_else(|| round((after / every).saturating_add(1))))
    }

    /// Returns the next check of a promised file, at most `wait` later. The times lie on a grid of
    /// powers of two, so that the checks of files with different waits coincide.
    pub(super) fn poll_after(&self, after: Timestamp, wait: Duration) -> Timestamp {
        self.tick_after(after, Duration::from_millis(1 << millis(wait).ilog2()))
    }

    /// Returns the next time on a grid with this step.
    pub(super) fn tick_after(&self, after: Timestamp, step: Duration) -> Timestamp {
        let step = millis(step);
        let into_step = after.as_millis().wrapping_add(self.random(u64::MAX)) % step;
        after.after(Duration::from_millis(step - into_step))
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX).max(1)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::iter::successors;

    use super::super::{DAY, HOUR};
    use super::*;

    const START: Timestamp = Timestamp::from_millis(20_000 * 86_400_000);

    fn schedule_with_seed(seed: u8) -> Schedule {
        Schedules::new(&[seed; 32]).of(AgencyId::from_bytes([1; AgencyId::BYTES]))
    }

    fn hours_of_day(times: impl IntoIterator<Item = Timestamp>) -> BTreeSet<u64> {
        times.into_iter().map(|at| at.since(START).as_secs() / 3_600 % 24).collect()
    }

    #[test]
    fn each_day_has_one_round_at_any_hour() {
        let next_round = |after: &Timestamp| Some(schedule_with_seed(0).round_after(*after, DAY));

        let rounds: Vec<_> = successors(next_round(&START), next_round).take(300).collect();

        let days = rounds.iter().map(|round| round.since(START).as_secs() / DAY.as_secs());
        assert!(days.eq(0..300));
        assert_eq!(hours_of_day(rounds), (0..24).collect());
    }

    #[test]
    fn the_auditors_of_one_holder_come_at_different_hours() {
        let rounds = (0..=255).map(|seed| schedule_with_seed(seed).round_after(START, DAY));
        assert_eq!(hours_of_day(rounds), (0..24).collect());
    }

    /// Returns the times of the polls between `from` and the end of the first day.
    fn polls_every(interval: Duration, from: Timestamp) -> BTreeSet<Timestamp> {
        let next = |at: &Timestamp| Some(schedule_with_seed(0).poll_after(*at, interval));
        successors(next(&from), next).take_while(|at| *at < START.after(DAY)).collect()
    }

    #[test]
    fn polls_coincide_whatever_their_interval_and_start() {
        let frequent = polls_every(HOUR / 7, START);
        let hourly = polls_every(HOUR, START.after(HOUR / 3));

        assert!(hourly.len() >= 23);
        assert!(hourly.is_subset(&frequent));
    }
}
