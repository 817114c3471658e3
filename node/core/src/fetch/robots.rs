//! Fetches and caches `robots.txt` (RFC 9309) for the link checker. The sandbox evaluates it.
//!
//! Invariant: a URL that the rules disallow, or whose rules the server fails to give, is refused.
//! It is not requested, and so does not count as broken. Only a host that accepts no connection
//! makes its links fail.

use core::fmt;
use core::time::Duration;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use dela_catalogue::cause::FetchCause;
use dela_catalogue::cause::from_message::fetch_cause;
use dela_catalogue::cause::phrase::{ROBOTS, RULES_UNKNOWN};
use dela_catalogue::fetch::FetchError;
use dela_catalogue::robots::evaluated_part;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

use super::url_check::CheckedUrl;

/// The largest file that is downloaded. Only its beginning is evaluated, but a response is never
/// read in part.
pub(super) const FILE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// How long a file is used before it is fetched again (section 2.4).
const FRESH_FOR: Duration = Duration::from_secs(24 * 60 * 60);

/// How long an unanswered request is not repeated. Each attempt can take two minutes, during which
/// no other link is checked.
const FAILURE_KEPT_FOR: Duration = Duration::from_secs(10 * 60);

/// The most cached origins. A national portal's links lead to a few thousand.
const ORIGINS_MAX: usize = 10_000;

/// The size of all cached files. Most are under 2 KiB.
const CACHED_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The cached files and the recent unanswered requests, by URL. Cloning shares them.
#[derive(Debug, Clone, Default)]
pub(crate) struct RobotsCache {
    files: Arc<Mutex<BTreeMap<String, CachedFile>>>,
    failures: Arc<Mutex<BTreeMap<String, (Timestamp, FetchError)>>>,
}

#[derive(Debug, Clone)]
struct CachedFile {
    bytes: Arc<[u8]>,
    /// `None` if the file must be fetched again before its next use.
    fetched_at: Option<Timestamp>,
}

impl CachedFile {
    fn is_fresh(&self, now: Timestamp) -> bool {
        self.fetched_at.is_some_and(|at| at <= now && now.since(at) < FRESH_FOR)
    }
}

impl RobotsCache {
    /// Downloads a file, or returns the error of a recent request for it that got no response.
    fn download(
        &self,
        url: &str,
        now: Timestamp,
        fetch: impl FnOnce(&str) -> Result<Vec<u8>, FetchError>,
    ) -> Result<Vec<u8>, FetchError> {
        let failures = || self.failures.lock();
        failures().retain(|_, (at, _)| *at <= now && now.since(*at) < FAILURE_KEPT_FOR);
        let recent = failures().get(url).cloned();
        if let Some((_, error)) = recent {
            return Err(error);
        }

        let fetched = fetch(url);
        if let Err(error @ FetchError::Unreachable { .. }) = &fetched {
            let mut recent = failures();
            if recent.len() < ORIGINS_MAX {
                recent.insert(url.to_owned(), (now, error.clone()));
            }
        }
        fetched
    }

    /// Caches a file, and evicts the oldest ones to stay within the limits.
    fn insert(&self, url: String, bytes: Arc<[u8]>, now: Timestamp) {
        let mut files = self.files.lock();
        files.remove(&url);

        let mut total_bytes =
            bytes.len() + files.values().map(|file| file.bytes.len()).sum::<usize>();
        while files.len() >= ORIGINS_MAX || total_bytes > CACHED_BYTES_MAX {
            let oldest = files.iter().min_by_key(|(_, file)| file.fetched_at);
            let oldest_url = oldest.map(|(url, _)| url.clone());
            let Some(evicted) = oldest_url.and_then(|url| files.remove(&url)) else { break };
            total_bytes -= evicted.bytes.len();
        }
        files.insert(url, CachedFile { bytes, fetched_at: Some(now) });
    }

    /// Records that a link could not be fetched, and returns whether its whole host is down.
    ///
    /// That is the case if the request for `robots.txt` failed. If only the link did, the host's
    /// next link fetches `robots.txt` again, and so finds out.
    pub(crate) fn note_failure(&self, link: &str) -> bool {
        let Ok(link) = CheckedUrl::read(link) else { return false };
        let mut files = self.files.lock();
        files.get_mut(&link.robots_url()).and_then(|file| file.fetched_at.take()).is_none()
    }
}

/// Returns whether a file allows a path.
type Evaluate = Box<dyn Fn(&[u8], &str) -> io::Result<bool> + Send + Sync>;

/// The rules for the requests of one link check.
pub(crate) struct Robots {
    pub(crate) cache: RobotsCache,
    pub(crate) evaluate: Evaluate,
    pub(crate) now: Timestamp,
    /// The pause between the request for `robots.txt` and the next one.
    pub(crate) pause: Duration,
}

impl fmt::Debug for Robots {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Robots").field("now", &self.now).finish_non_exhaustive()
    }
}

impl Robots {
    /// Refuses a URL unless its host's rules allow it. `fetch` downloads a file.
    pub(super) fn check(
        &self,
        url: &CheckedUrl,
        fetch: impl FnOnce(&str) -> Result<Vec<u8>, FetchError>,
    ) -> Result<(), FetchError> {
        let file = self.cached_or_fetched_file(url, fetch)?;
        if file.is_empty() {
            return Ok(());
        }
        let reason = match (self.evaluate)(&file, url.path_and_query()) {
            Ok(true) => return Ok(()),
            Ok(false) => {
                format!("{ROBOTS} disallows it; the site can allow the user agent Dela")
            }
            Err(error) => format!("{ROBOTS} could not be evaluated ({error}), {RULES_UNKNOWN}"),
        };
        Err(FetchError::Refused { address: url.shown(), reason })
    }

    fn cached_or_fetched_file(
        &self,
        url: &CheckedUrl,
        fetch: impl FnOnce(&str) -> Result<Vec<u8>, FetchError>,
    ) -> Result<Arc<[u8]>, FetchError> {
        let robots_url = url.robots_url();
        let cached = self.cache.files.lock().get(&robots_url).cloned();
        if let Some(file) = &cached
            && file.is_fresh(self.now)
        {
            return Ok(Arc::clone(&file.bytes));
        }

        if let Some(file) = self.cache.files.lock().get_mut(&robots_url) {
            file.fetched_at = None;
        }
        let refuse = |reason: String| FetchError::Refused { address: url.shown(), reason };

        let downloaded = self.cache.download(&robots_url, self.now, fetch);
        let cause = downloaded.as_ref().err().and_then(fetch_cause);
        let bytes: Arc<[u8]> = match downloaded {
            Ok(bytes) => evaluated_part(&bytes).into(),
            Err(FetchError::Status { status: status @ 500.., .. }) => {
                let reason = format!("{ROBOTS} returned HTTP {status}, {RULES_UNKNOWN}");
                cached.ok_or_else(|| refuse(reason))?.bytes
            }
            // The host is up, so its links may work. The request is not recorded as a success, so
            // that `note_failure` finds the host down if the link fails too.
            Err(_) if cause == Some(FetchCause::NoResponse) => {
                let reason = format!("{ROBOTS} gave no response, {RULES_UNKNOWN}");
                return cached.map(|file| file.bytes).ok_or_else(|| refuse(reason));
            }
            Err(error) => {
                require_absent_rules(error, url, &robots_url)?;
                Arc::default()
            }
        };

        self.cache.insert(robots_url, Arc::clone(&bytes), self.now);
        Ok(bytes)
    }
}

/// Succeeds if a failed request for `robots_url` means that the host has no rules. Otherwise returns
/// the error for `url`.
fn require_absent_rules(
    error: FetchError,
    url: &CheckedUrl,
    robots_url: &str,
) -> Result<(), FetchError> {
    let refuse = |reason: String| Err(FetchError::Refused { address: url.shown(), reason });
    let is_proxy_refusal = fetch_cause(&error) == Some(FetchCause::OutboundSetting);
    match error {
        FetchError::TooLong { .. } => refuse(format!("{ROBOTS} is larger than 8 MiB")),
        FetchError::Unreachable { address, reason } if address != robots_url => {
            refuse(format!("{ROBOTS} redirects to {address}: {reason}, {RULES_UNKNOWN}"))
        }
        FetchError::Unreachable { reason, .. } => {
            Err(FetchError::Unreachable { address: url.shown(), reason })
        }
        FetchError::Status { status: 429, .. } => Err(error),
        // The proxy's refusal reveals nothing about the rules, so it is not cached.
        FetchError::Refused { reason, .. } if is_proxy_refusal => refuse(reason),
        // A client error, or a redirect that cannot be followed, means that there are no rules.
        FetchError::Status { .. } | FetchError::Refused { .. } => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use dela_catalogue::cause::phrase::{CLOSED_EARLY, RESPONSE_TIMED_OUT};

    use super::*;

    const LINK: &str = "https://a.example/closed/a.csv";
    const DISALLOWING_RULES: &[u8] = b"User-agent: *\nDisallow: /closed";

    /// Checks [`LINK`]. If `robots.txt` is requested, the host returns `response`.
    fn check_link_at_hour(
        cache: &RobotsCache,
        hour: u64,
        response: Result<Vec<u8>, FetchError>,
    ) -> Result<(), FetchError> {
        let robots = Robots {
            cache: cache.clone(),
            evaluate: Box::new(|file, path| Ok(dela_catalogue::robots::allows(file, path))),
            now: Timestamp::default().after(Duration::from_secs(hour * 60 * 60)),
            pause: Duration::ZERO,
        };
        robots.check(&CheckedUrl::read(LINK).unwrap(), |url| {
            assert_eq!(url, "https://a.example/robots.txt");
            response
        })
    }

    fn http_error(status: u16) -> FetchError {
        FetchError::Status { address: String::new(), status, retry_after: None }
    }

    #[test]
    fn rules_are_cached_for_a_day_and_outlive_a_server_error() {
        let cache = RobotsCache::default();
        let refusal_at_hour = |hour, robots_response| {
            check_link_at_hour(&cache, hour, robots_response).unwrap_err().to_string()
        };

        let before_any_rules = refusal_at_hour(0, Err(http_error(500)));
        assert!(before_any_rules.contains("rules are unknown"));

        let with_fresh_rules = refusal_at_hour(0, Ok(DISALLOWING_RULES.to_vec()));
        assert!(with_fresh_rules.contains("disallows"));

        let within_a_day = refusal_at_hour(23, Err(http_error(404)));
        assert!(within_a_day.contains("disallows"));

        let during_a_server_error = refusal_at_hour(24, Err(http_error(503)));
        assert!(during_a_server_error.contains("disallows"));

        let while_rate_limited = check_link_at_hour(&cache, 48, Err(http_error(429)));
        assert_eq!(while_rate_limited, Err(http_error(429)));

        let after_the_rules_are_deleted = check_link_at_hour(&cache, 48, Err(http_error(404)));
        assert_eq!(after_the_rules_are_deleted, Ok(()));
    }

    #[test]
    fn a_host_is_down_only_if_its_robots_file_fails() {
        let cache = RobotsCache::default();

        check_link_at_hour(&cache, 0, Err(http_error(404))).unwrap();
        let is_host_down = cache.note_failure(LINK);
        assert!(!is_host_down, "it responded to the request for robots.txt");

        let error = check_link_at_hour(&cache, 0, Err(unanswered(""))).unwrap_err();
        assert!(error.may_pass());
        let is_host_down = cache.note_failure(LINK);
        assert!(is_host_down);
    }

    fn unanswered(reason: &str) -> FetchError {
        let address = "https://a.example/robots.txt".to_owned();
        FetchError::Unreachable { address, reason: reason.to_owned() }
    }

    #[test]
    fn a_silent_robots_file_means_that_the_rules_are_unknown() {
        for reason in [RESPONSE_TIMED_OUT, CLOSED_EARLY] {
            let cache = RobotsCache::default();

            let error = check_link_at_hour(&cache, 0, Err(unanswered(reason))).unwrap_err();

            assert!(matches!(error, FetchError::Refused { .. }), "{error}");
            assert_eq!(fetch_cause(&error), Some(FetchCause::RulesUnknown), "{error}");
        }
    }

    #[test]
    fn a_silent_robots_file_leaves_the_last_known_rules_in_force() {
        for reason in [RESPONSE_TIMED_OUT, CLOSED_EARLY] {
            let cache = RobotsCache::default();
            check_link_at_hour(&cache, 0, Err(unanswered(reason))).unwrap_err();
            // A missing robots.txt allows everything.
            check_link_at_hour(&cache, 1, Err(http_error(404))).unwrap();

            let a_day_later = check_link_at_hour(&cache, 25, Err(unanswered(reason)));

            assert_eq!(a_day_later, Ok(()));
            let is_host_down = cache.note_failure(LINK);
            assert!(is_host_down);
        }
    }

    #[test]
    fn an_unanswered_request_is_not_repeated_at_once() {
        let cache = RobotsCache::default();
        let error =
            check_link_at_hour(&cache, 0, Err(unanswered("the connection failed"))).unwrap_err();
        assert_eq!(check_link_at_hour(&cache, 0, Ok(Vec::new())), Err(error));
        assert_eq!(check_link_at_hour(&cache, 1, Ok(Vec::new())), Ok(()));
    }

    #[test]
    fn the_cache_is_limited() {
        let cache = RobotsCache::default();
        for number in 0..=ORIGINS_MAX {
            cache.insert(number.to_string(), Arc::default(), Timestamp::default());
        }
        assert_eq!(cache.files.lock().len(), ORIGINS_MAX);
    }
}
