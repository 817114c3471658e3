//! Slows background downloads while visitors wait for files or the catalogue is catching up.

use parking_lot::Mutex;
use tokio::time::{Duration, Instant};

/// The rate of all background downloads together while they yield: 2 Mbit/s. It is not zero, so
/// that a node that is always busy still gets its replicas.
const YIELDING_BYTES_PER_SECOND: u64 = 256 * 1024;

/// Catch-up counts as under way for so long after a record was stored. A node can stay behind
/// permanently, if an agency announces records that nobody delivers.
const CATCH_UP_IDLE_AFTER: Duration = Duration::from_secs(3);

/// The priority of a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Priority {
    Visitor,
    Background,
}

/// How many pieces a download may request now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Allowance {
    Unlimited,
    OnePiece,
    Nothing,
}

/// The state that decides when background downloads yield.
#[derive(Debug, Default)]
pub(super) struct Throttle(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    visits: usize,
    /// The newest change of the store, and when it was first seen.
    last_change: Option<(u64, Instant)>,
    paused_until: Option<Instant>,
}

/// Counts a visitor's download until it is dropped.
#[derive(Debug)]
pub(super) struct Visit<'a>(&'a Throttle);

impl Drop for Visit<'_> {
    fn drop(&mut self) {
        self.0.0.lock().visits -= 1;
    }
}

impl Throttle {
    pub(super) fn visit(&self) -> Visit<'_> {
        self.0.lock().visits += 1;
        Visit(self)
    }

    /// Returns the allowance of a background download, given the driver's status.
    pub(super) fn allowance(&self, is_behind: bool, last_change: u64, now: Instant) -> Allowance {
        let mut state = self.0.lock();
        let changed_at = match state.last_change {
            Some((change, at)) if change == last_change => at,
            _ => now,
        };
        state.last_change = Some((last_change, changed_at));

        let is_catching_up = is_behind && now < changed_at + CATCH_UP_IDLE_AFTER;
        if state.visits == 0 && !is_catching_up {
            Allowance::Unlimited
        } else if state.paused_until.is_some_and(|until| now < until) {
            Allowance::Nothing
        } else {
            Allowance::OnePiece
        }
    }

    /// Accounts for a piece that was requested under [`Allowance::OnePiece`].
    pub(super) fn charge(&self, bytes: u64, now: Instant) {
        let pause = Duration::from_millis(bytes.saturating_mul(1_000) / YIELDING_BYTES_PER_SECOND);
        self.0.lock().paused_until = Some(now + pause);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn background_downloads_trickle_while_a_visitor_waits() {
        let throttle = Throttle::default();
        let (is_behind, last_change) = (false, 1);
        let allowance_at = |time| throttle.allowance(is_behind, last_change, time);
        let now = Instant::now();
        assert_eq!(allowance_at(now), Allowance::Unlimited);

        let visit = throttle.visit();
        assert_eq!(allowance_at(now), Allowance::OnePiece);

        throttle.charge(YIELDING_BYTES_PER_SECOND, now);
        assert_eq!(allowance_at(now), Allowance::Nothing);
        assert_eq!(allowance_at(now + Duration::from_secs(1)), Allowance::OnePiece);

        drop(visit);
        assert_eq!(allowance_at(now), Allowance::Unlimited);
    }

    #[test]
    fn downloads_yield_to_catch_up_only_while_it_makes_progress() {
        let throttle = Throttle::default();
        let now = Instant::now();
        let later = now + CATCH_UP_IDLE_AFTER;

        for (case, is_behind, last_change, time, expected) in [
            ("catching up", true, 1, now, Allowance::OnePiece),
            ("stalled", true, 1, later, Allowance::Unlimited),
            ("moving again", true, 2, later, Allowance::OnePiece),
            ("caught up", false, 3, later, Allowance::Unlimited),
        ] {
            let allowance = throttle.allowance(is_behind, last_change, time);
            assert_eq!(allowance, expected, "{case}");
        }
    }
}
