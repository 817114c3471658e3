//! An in-memory cache of the configurations of PxWeb servers, so that thousands of tables on one
//! server cost one request a day.
//!
//! Invariant: an entry expires after a day, so there are at most three for each link.

use dela_protocol::time::Timestamp;
use dela_tables::pxweb::ServerLimits;

use super::{EVERY, Links};

/// The cached facts about one version of a server's API.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CachedServer {
    pub(crate) limits: ServerLimits,
    /// Whether there turned out to be no API at this URL.
    pub(crate) is_absent: bool,
    fetched_at: Timestamp,
}

impl CachedServer {
    fn is_fresh(&self, now: Timestamp) -> bool {
        now >= self.fetched_at && now.since(self.fetched_at) < EVERY
    }
}

impl Links {
    /// Returns the server whose configuration is at this URL, if it is cached.
    pub(crate) fn server(&self, config: &str, now: Timestamp) -> Option<CachedServer> {
        self.state().servers.get(config).copied().filter(|server| server.is_fresh(now))
    }

    pub(crate) fn remember_server(&self, config: &str, limits: ServerLimits, now: Timestamp) {
        let mut state = self.state();
        state.servers.retain(|_, server| server.is_fresh(now));
        let server = CachedServer { limits, is_absent: false, fetched_at: now };
        state.servers.insert(config.to_owned(), server);
    }

    pub(crate) fn mark_server_absent(&self, config: &str) {
        if let Some(server) = self.state().servers.get_mut(config) {
            server.is_absent = true;
        }
    }
}
