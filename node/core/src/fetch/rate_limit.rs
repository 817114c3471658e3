//! Decides how long a harvest pauses when a server limits its requests.
//!
//! Invariant: a harvest pauses only where the pause can end within the limits. Otherwise it fails
//! at once with the server's `Retry-After`, which then schedules the next run.

use core::time::Duration;

use dela_catalogue::fetch::FetchError;

/// The longest pause. Rate limits count per second or minute; a longer wait is maintenance, and
/// would occupy one of the two harvest slots.
const PAUSE_MAX: Duration = Duration::from_secs(5 * 60);

/// The number of retries of one page. Without `Retry-After`, the pauses double from 2 to 64
/// seconds, which outlasts a limit per minute.
const RETRIES_MAX: u32 = 6;

/// Returns the pause before the same request is sent again, or `None` to give up. `left` is the
/// time that remains of the run.
pub(super) fn pause(error: &FetchError, retries: u32, time_left: Duration) -> Option<Duration> {
    if retries >= RETRIES_MAX {
        return None;
    }
    let seconds = match error {
        FetchError::Status { status: 429 | 503, retry_after: Some(seconds), .. } => *seconds,
        FetchError::Status { status: 429, .. } => 2 << retries,
        _ => return None,
    };
    // Servers round down to whole seconds, so 0 does not mean at once.
    let pause = Duration::from_secs(seconds.max(1));
    (pause <= PAUSE_MAX && pause < time_left).then_some(pause)
}

#[cfg(test)]
mod tests {
    use super::*;

    const AMPLE_TIME: Duration = Duration::from_secs(999);

    fn response(status: u16, retry_after: Option<u64>) -> FetchError {
        FetchError::Status { address: String::new(), status, retry_after }
    }

    #[test]
    fn a_pause_follows_retry_after_between_one_second_and_five_minutes() {
        let retries = 0;
        for (status, retry_after, pause_seconds) in
            [(429, 10, Some(10)), (429, 0, Some(1)), (503, 300, Some(300)), (429, 301, None)]
        {
            let error = response(status, Some(retry_after));
            let expected = pause_seconds.map(Duration::from_secs);
            assert_eq!(pause(&error, retries, AMPLE_TIME), expected, "{error:?}");
        }
    }

    #[test]
    fn without_retry_after_the_pause_doubles_with_each_retry() {
        let pause_after = |retries| pause(&response(429, None), retries, AMPLE_TIME);
        assert_eq!(pause_after(0), Some(Duration::from_secs(2)));
        assert_eq!(pause_after(5), Some(Duration::from_secs(64)));
    }

    #[test]
    fn a_request_is_given_up_after_six_retries() {
        assert_eq!(pause(&response(429, Some(1)), 6, AMPLE_TIME), None);
    }

    #[test]
    fn a_pause_must_end_before_the_deadline() {
        let time_left = Duration::from_secs(10);
        assert_eq!(pause(&response(429, Some(10)), 0, time_left), None);
    }

    #[test]
    fn a_server_error_is_not_taken_for_a_rate_limit() {
        assert_eq!(pause(&response(503, None), 0, AMPLE_TIME), None);
        assert_eq!(pause(&response(500, Some(1)), 0, AMPLE_TIME), None);
    }
}
