//! Scheduling for jobs, harvest sources and link checks: intervals with jitter, and retries with
//! exponential backoff.
//!
//! Invariant: regardless of failures and clock changes, a source that is not paused is harvested
//! again within its interval. If the interval is shorter than a day, the server can extend the wait
//! to at most a day with `Retry-After`.

use core::time::Duration;

use core::ops::RangeInclusive;
use dela_protocol::time::Timestamp;

use crate::tasks::Backoff;

/// The wait after the first transient failure, which is enough for a server to restart. It doubles
/// with each failure.
const RETRY_FIRST: Duration = Duration::from_secs(5 * 60);

/// The longest wait that a server can request with `Retry-After`.
const WAIT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// The outcome of a run, for scheduling the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunResult {
    /// It succeeded.
    Success,
    /// It failed.
    Failure {
        /// The number of consecutive failures.
        failures: u32,
        /// Whether the failure may be transient.
        is_transient: bool,
        /// The server's `Retry-After`.
        retry_after: Option<Duration>,
    },
}

/// Returns the time of the next run. `jitter` is a random number, so that nodes that
/// started together do not all contact one server at once.
pub(crate) fn next(now: Timestamp, every: Duration, ended: RunResult, jitter: u64) -> Timestamp {
    let wait = match ended {
        RunResult::Success | RunResult::Failure { is_transient: false, .. } => {
            random_share(every, 90..=110, jitter)
        }
        RunResult::Failure { failures, retry_after, .. } => {
            let wait = Backoff::new(RETRY_FIRST, every).pause(failures);
            let wait = random_share(wait, 75..=125, jitter).min(every);
            wait.max(retry_after.unwrap_or_default().min(WAIT_MAX))
        }
    };
    now.after(wait)
}

/// Returns a share of a duration that `jitter` chooses from a range of percentages.
fn random_share(time: Duration, percent: RangeInclusive<u64>, jitter: u64) -> Duration {
    let width = percent.end() - percent.start();
    let basis_points = percent.start() * 100 + jitter % (width * 100 + 1);
    let millis = u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    // The remainder is scaled separately, so that the product does not overflow.
    Duration::from_millis(millis / 10_000 * basis_points + millis % 10_000 * basis_points / 10_000)
}

/// Returns whether a run is due. A time further ahead than [`next`] ever returns was set before the
/// clock was put back, so it counts as due.
pub(crate) fn is_due(now: Timestamp, next: Timestamp, every: Duration) -> bool {
    let longest = random_share(every, 110..=110, 0).max(WAIT_MAX);
    next <= now || next > now.after(longest)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_secs(60 * 60);
    const NOW: Timestamp = Timestamp::from_millis(1_000_000_000_000);

    fn wait_after(every: Duration, ended: RunResult, jitter: u64) -> Duration {
        next(NOW, every, ended, jitter).since(NOW)
    }

    fn transient_failures(failures: u32) -> RunResult {
        RunResult::Failure { failures, is_transient: true, retry_after: None }
    }

    #[test]
    fn the_interval_is_kept_within_a_tenth() {
        let interval = 6 * HOUR;
        let allowed = interval * 9 / 10..=interval * 11 / 10;

        for jitter in [0, 1, 999, 2_000, 2_001, u64::MAX] {
            let wait = wait_after(interval, RunResult::Success, jitter);
            assert!(allowed.contains(&wait), "{wait:?}");
        }
    }

    #[test]
    fn jitter_varies_the_interval() {
        let wait_with_jitter = |jitter| wait_after(HOUR, RunResult::Success, jitter);
        assert_ne!(wait_with_jitter(1), wait_with_jitter(1_000));
    }

    #[test]
    fn transient_failures_are_retried_soon_and_then_less_often() {
        let (interval, jitter) = (6 * HOUR, 500);

        let after_one = wait_after(interval, transient_failures(1), jitter);
        let after_three = wait_after(interval, transient_failures(3), jitter);

        assert!(after_one < HOUR / 4);
        assert!(after_three > after_one);
    }

    #[test]
    fn the_backoff_never_exceeds_the_interval() {
        let (interval, jitter) = (6 * HOUR, 5_000);
        for count in [10, 40, u32::MAX] {
            assert!(wait_after(interval, transient_failures(count), jitter) <= interval);
        }
    }

    #[test]
    fn a_permanent_failure_waits_about_the_usual_interval() {
        let (interval, jitter) = (6 * HOUR, 0);
        let permanent = RunResult::Failure { failures: 1, is_transient: false, retry_after: None };
        assert!(wait_after(interval, permanent, jitter) > 5 * HOUR);
    }

    #[test]
    fn retry_after_is_honoured_up_to_a_limit() {
        let asks =
            |time| RunResult::Failure { failures: 1, is_transient: true, retry_after: Some(time) };
        assert_eq!(wait_after(HOUR, asks(3 * HOUR), 0), 3 * HOUR);
        assert_eq!(wait_after(HOUR, asks(1_000 * HOUR), 0), WAIT_MAX);
    }

    #[test]
    fn a_clock_that_was_put_back_does_not_stop_it() {
        assert!(!is_due(NOW, NOW.after(6 * HOUR), 6 * HOUR));
        assert!(is_due(NOW, NOW, 6 * HOUR));
        assert!(is_due(NOW, NOW.after(1_000 * HOUR), 6 * HOUR));
        let month = 24 * 30 * HOUR;
        assert!(!is_due(NOW, NOW.after(month), month));
    }
}
