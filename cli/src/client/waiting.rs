//! Waits for a node that is still fetching or reading a shared file, instead of failing.

use std::io::{self, IsTerminal as _, Write as _};
use std::thread;
use std::time::{Duration, Instant};

use ureq::Body;
use ureq::http::{Request, Response, StatusCode, header};

use super::{Client, ClientError};

/// The longest wait. A node gives up on the largest file after two hours.
const WAIT_MAX: Duration = Duration::from_secs(150 * 60);

/// How a client reacts to a file that is not ready.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Waiting {
    /// It returns the node's error.
    Never,
    /// It repeats the request until the file is ready.
    Silently,
    /// It also prints the reason on stderr.
    WithMessage,
}

impl Client {
    /// Sets the reaction to a file that is not ready.
    pub(crate) fn with_waiting(mut self, waiting: Waiting) -> Self {
        self.waiting = waiting;
        self
    }

    /// Repeats a GET request while the node reports that its file is pending, for at most
    /// [`WAIT_MAX`].
    pub(super) fn wait_for_file(
        &self,
        request: &Request<()>,
        mut response: Response<Body>,
    ) -> Result<Response<Body>, ClientError> {
        let is_pending = retry_delay(&response).is_some();
        if is_pending && self.waiting == Waiting::WithMessage {
            // A spinner may be on the line.
            let erase_line = if io::stderr().is_terminal() { "\r\x1b[2K" } else { "" };
            let message = "waiting: the node is still fetching or reading the file";
            drop(writeln!(io::stderr(), "{erase_line}{message}"));
        }

        let started_at = Instant::now();
        while let Some(delay) = retry_delay(&response)
            && started_at.elapsed() < WAIT_MAX
        {
            thread::sleep(delay);
            response = self.send_once(request.clone())?;
        }
        Ok(response)
    }
}

/// Returns the delay before the next attempt, or `None` unless the response reports a pending file.
fn retry_delay(response: &Response<Body>) -> Option<Duration> {
    let headers = response.headers();
    let is_pending = response.status() == StatusCode::SERVICE_UNAVAILABLE
        && headers.contains_key("x-file-pending");
    let seconds =
        headers.get(header::RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    is_pending.then(|| Duration::from_secs(seconds.unwrap_or(5_u64).clamp(1, 60)))
}
