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
pub(super) fn pause(error: &FetchError, retries: u32, left: Duration) -> Option<Duration> {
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
    (pause <= PAUSE_MAX && pause < left).then_some(pause)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_stay_within_their_limits() {
        for (status, retry_after, retries, left, expected) in [
            (429, Some(10), 0, 999, Some(10)),
            (429, Some(0), 0, 999, Some(1)),
            (503, Some(300), 0, 999, Some(300)),
            (429, None, 0, 999, Some(2)),
            (429, None, 5, 999, Some(64)),
            (429, Some(1), 6, 999, None),
            (429, Some(301), 0, 999, None),
            (429, Some(10), 0, 10, None),
            (503, None, 0, 999, None),
            (500, Some(1), 0, 999, None),
        ] {
            let error = FetchError::Status { address: String::new(), status, retry_after };
            let found = pause(&error, retries, Duration::from_secs(left));
            assert_eq!(found, expected.map(Duration::from_secs), "{error:?} {retries}");
        }
    }
}
