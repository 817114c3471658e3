//! A token bucket for rate limits, with a burst size and a refill rate.
//!
//! Invariant: the amount taken since any moment never exceeds the burst plus the refill since then.
//! A debt never lasts longer than one period, so exceeding a limit once does not cause a permanent
//! lockout.

use core::time::Duration;

use crate::time::Timestamp;

/// A bucket that holds `burst` tokens when full and regains `tokens` in each
/// `period`.
///
/// It counts in fractions of a token, one for each millisecond of `period`, so slow rates such as
/// one token an hour lose nothing to rounding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bucket {
    burst: u64,
    tokens: u64,
    period_millis: u64,
    /// The shortfall from a full bucket, in fractions of a token. It exceeds the burst while there
    /// is a debt.
    missing: u64,
    /// When `missing` was computed.
    at: Timestamp,
}

impl Bucket {
    /// Returns a full bucket. The period is rounded down to whole milliseconds, and is at least
    /// one.
    #[expect(clippy::cast_possible_truncation, reason = "584 million years of milliseconds")]
    pub const fn new(burst: u64, tokens: u64, period: Duration) -> Self {
        let millis = period.as_millis() as u64;
        let period_millis = if millis == 0 { 1 } else { millis };
        Self { burst, tokens, period_millis, missing: 0, at: Timestamp::from_millis(0) }
    }

    /// Takes this many tokens if they are available, and returns whether they were.
    pub fn take(&mut self, tokens: u64, now: Timestamp) -> bool {
        let there = self.level(now) >= tokens;
        if there {
            self.charge(tokens, now);
        }
        there
    }

    /// Takes this many tokens even if that causes a debt, for costs that are known only afterwards.
    /// The debt is capped at one period's refill.
    pub fn charge(&mut self, tokens: u64, now: Timestamp) {
        let missing = self.missing_at(now).saturating_add(self.parts(tokens));
        let most = self.parts(self.burst.saturating_add(self.tokens));
        self.missing = missing.min(most);
        self.at = self.at.max(now);
    }

    /// Returns the number of whole tokens available.
    pub fn level(&self, now: Timestamp) -> u64 {
        self.parts(self.burst).saturating_sub(self.missing_at(now)) / self.period_millis
    }

    /// Returns whether the bucket is full.
    pub fn is_full(&self, now: Timestamp) -> bool {
        self.missing_at(now) == 0
    }

    /// Returns when this many tokens will be available if none are taken. For more than the burst,
    /// returns when the bucket will be full.
    pub fn ready_at(&self, tokens: u64, now: Timestamp) -> Timestamp {
        let wanted = self.parts(self.burst.saturating_sub(tokens));
        let parts = self.missing_at(now).saturating_sub(wanted);
        match parts.div_ceil(self.tokens.max(1)) {
            0 => now,
            _ if self.tokens == 0 => Timestamp::from_millis(u64::MAX),
            millis => self.at.max(now).after(Duration::from_millis(millis)),
        }
    }

    fn missing_at(&self, now: Timestamp) -> u64 {
        let millis = u64::try_from(now.since(self.at).as_millis()).unwrap_or(u64::MAX);
        self.missing.saturating_sub(millis.saturating_mul(self.tokens))
    }

    const fn parts(&self, tokens: u64) -> u64 {
        tokens.saturating_mul(self.period_millis)
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    const START: Timestamp = Timestamp::from_millis(1_790_000_000_000);
    const MILLI: Duration = Duration::from_millis(1);

    fn any_bucket() -> impl Strategy<Value = Bucket> {
        (1_u64..1_000, 1_u64..1_000, 1_u32..100_000)
            .prop_map(|(burst, tokens, period)| Bucket::new(burst, tokens, MILLI * period))
    }

    /// Generates pairs of a delay and a cost.
    fn delays_and_costs() -> impl Strategy<Value = Vec<(u64, u64)>> {
        vec((0_u64..5_000, 0_u64..1_200), 1..100)
    }

    /// Returns how many whole tokens flow into a bucket between the start and `now`.
    fn refill_until(now: Timestamp, bucket: &Bucket) -> u64 {
        let elapsed_millis = u64::try_from(now.since(START).as_millis()).unwrap();
        elapsed_millis * bucket.tokens / bucket.period_millis
    }

    proptest! {
        #[test]
        fn no_more_is_taken_than_the_burst_and_the_refill(
            mut bucket in any_bucket(), steps in delays_and_costs(),
        ) {
            let mut now = START;
            let mut total_taken = 0;
            for (delay_millis, cost) in steps {
                now = now.after(Duration::from_millis(delay_millis));
                let level_before = bucket.level(now);

                let is_taken = bucket.take(cost, now);

                prop_assert_eq!(is_taken, cost <= level_before);
                if is_taken {
                    prop_assert_eq!(bucket.level(now), level_before - cost);
                    total_taken += cost;
                }
                prop_assert!(total_taken <= bucket.burst + refill_until(now, &bucket));
            }
        }

        #[test]
        fn tokens_are_available_exactly_at_the_ready_time(
            mut bucket in any_bucket(), steps in delays_and_costs(), wanted in 1_u64..1_000,
        ) {
            let wanted = wanted.min(bucket.burst);
            let mut now = START;
            for (delay_millis, cost) in steps {
                now = now.after(Duration::from_millis(delay_millis));
                bucket.charge(cost, now);
            }

            let ready_at = bucket.ready_at(wanted, now);

            prop_assert!(bucket.level(ready_at) >= wanted);
            if ready_at > now {
                let just_before = Timestamp::from_millis(ready_at.as_millis() - 1);
                prop_assert!(bucket.level(just_before) < wanted);
            }
        }

        #[test]
        fn no_debt_lasts_longer_than_a_period(
            mut bucket in any_bucket(), costs in vec(any::<u64>(), 1..20),
        ) {
            for cost in costs {
                bucket.charge(cost, START);
            }

            let debt_paid_at = bucket.ready_at(0, START);

            let period = Duration::from_millis(bucket.period_millis);
            prop_assert!(debt_paid_at <= START.after(period));
        }

        #[test]
        fn a_clock_that_is_set_back_gives_nothing_twice(
            mut bucket in any_bucket(), set_back_millis in 0_u64..10_000,
        ) {
            let is_emptied = bucket.take(bucket.burst, START);
            prop_assert!(is_emptied);

            let earlier = Timestamp::from_millis(START.as_millis() - set_back_millis);
            prop_assert_eq!(bucket.level(earlier), 0);

            // Using the bucket at the earlier time must not make it refill up to `START` again.
            bucket.charge(0, earlier);
            prop_assert_eq!(bucket.level(START), 0);
        }
    }

    #[test]
    fn a_slow_rate_loses_nothing_to_rounding() {
        let hour = Duration::from_secs(3_600);
        let burst = 3;
        let tokens_per_hour = 1;
        let mut bucket = Bucket::new(burst, tokens_per_hour, hour);
        let is_emptied = bucket.take(burst, START);
        assert!(is_emptied);

        // Each update adds only a fraction of a token.
        for second in 1..=3_600 {
            bucket.charge(0, START.after(Duration::from_secs(second)));
        }

        assert_eq!(bucket.level(START.after(hour)), 1);
        assert!(!bucket.is_full(START.after(hour * 2)));
        assert!(bucket.is_full(START.after(hour * 3)));
    }

    #[test]
    fn the_largest_numbers_do_not_overflow() {
        let mut bucket = Bucket::new(u64::MAX, u64::MAX, Duration::MAX);
        bucket.charge(u64::MAX, Timestamp::from_millis(u64::MAX));
        assert!(bucket.ready_at(u64::MAX, START) >= START);
        let never = Bucket::new(0, 0, Duration::ZERO);
        assert_eq!(never.level(START), 0);
    }
}
