//! Exponential backoff.

use std::time::Duration;

/// The pauses between retries. They double with each failure, up to a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Backoff {
    first: Duration,
    max: Duration,
}

impl Backoff {
    /// For work that has a schedule of its own, or is done on request.
    pub const NONE: Self = Self::new(Duration::ZERO, Duration::ZERO);

    /// Returns a backoff whose pauses grow from `first` to `max`.
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self { first, max }
    }

    /// Returns the pause after this many failures in a row. Zero counts as one.
    pub fn pause(self, failures: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(failures.saturating_sub(1))).min(self.max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_limit() {
        let backoff = Backoff::new(Duration::from_secs(5), Duration::from_secs(30));
        let pauses = [0, 1, 2, 3, 4, u32::MAX].map(|failures| backoff.pause(failures).as_secs());
        assert_eq!(pauses, [5, 5, 10, 20, 30, 30]);
    }
}
