//! A response cache for large responses, each built once per version and shared by all clients.
//!
//! Invariant: a whole catalogue is in memory only once, however many clients download it and
//! however slowly. Its memory counts against the client that requested it first.

use core::time::Duration;
use std::sync::Arc;

use axum::body::Bytes;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use crate::error::ApiResult;
use crate::limits::{Permit, RequestContext, busy, kibibytes};

/// How long an unused response stays cached. Harvesters on the same schedule arrive within a minute
/// of each other.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The maximum number of cached responses: the catalogue in the formats that portals request.
const RESPONSES_MAX: usize = 4;

/// The cached responses. Clones share the same cache.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResponseCache {
    cached: Arc<Mutex<Vec<CachedResponse>>>,
}

#[derive(Debug)]
struct CachedResponse {
    tag: String,
    used_at: Instant,
    bytes: Bytes,
}

/// A response body with the memory permit that it holds.
struct CountedBytes {
    bytes: Vec<u8>,
    _permit: Option<Permit>,
}

impl AsRef<[u8]> for CountedBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl ResponseCache {
    /// Returns the cached body with this entity tag. On a miss, builds it and counts its memory
    /// against the client in `context`.
    pub(crate) fn get_or_build(
        &self,
        tag: &str,
        context: Option<&RequestContext>,
        build: impl FnOnce() -> ApiResult<Vec<u8>>,
    ) -> ApiResult<Bytes> {
        if let Some(cached) = self.lock_unexpired().iter_mut().find(|cached| cached.tag == tag) {
            cached.used_at = Instant::now();
            return Ok(cached.bytes.clone());
        }

        let bytes = build()?;
        let permit = match context {
            Some(context) => {
                let permit =
                    context.limits.response_memory.take(context.client, kibibytes(bytes.len()));
                let no_room = || busy("too many large responses are still being downloaded");
                Some(permit.ok_or_else(no_room)?)
            }
            None => None,
        };
        let bytes = Bytes::from_owner(CountedBytes { bytes, _permit: permit });

        self.insert(tag, bytes.clone());
        self.schedule_eviction();
        Ok(bytes)
    }

    /// Adds a response. At the limit, it evicts the least recently used one.
    fn insert(&self, tag: &str, bytes: Bytes) {
        let mut responses = self.lock_unexpired();
        if responses.len() >= RESPONSES_MAX {
            responses.sort_by_key(|response| response.used_at);
            responses.remove(0);
        }
        responses.push(CachedResponse { tag: tag.to_owned(), used_at: Instant::now(), bytes });
    }

    /// Locks the cache, and evicts the expired responses.
    fn lock_unexpired(&self) -> MutexGuard<'_, Vec<CachedResponse>> {
        let mut cached = self.cached.lock();
        cached.retain(|cached| cached.used_at.elapsed() < IDLE_TIMEOUT);
        cached
    }

    /// Spawns a task that evicts expired responses, so that their memory is freed even if no more
    /// requests arrive.
    fn schedule_eviction(&self) {
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        let cache = self.clone();
        runtime.spawn(async move {
            while !cache.lock_unexpired().is_empty() {
                tokio::time::sleep(IDLE_TIMEOUT).await;
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::{Client, Limits};

    fn context(limits: &Arc<Limits>, address: &str) -> RequestContext {
        let client = Client::at(address.parse().unwrap());
        RequestContext { client, limits: Arc::clone(limits) }
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_is_built_once_and_its_memory_is_released() {
        let cache = ResponseCache::default();
        let limits = Arc::new(Limits::default());
        let builder = context(&limits, "192.0.2.1");
        let reader = context(&limits, "192.0.2.2");
        let build_large = || Ok(vec![1; 50 * 1024 * 1024]);
        let never_build = || -> ApiResult<Vec<u8>> { unreachable!("it is cached") };

        let built = cache.get_or_build("a", Some(&builder), build_large).unwrap();
        let cached = cache.get_or_build("a", Some(&reader), never_build).unwrap();
        assert_eq!(built.as_ptr(), cached.as_ptr());

        // Only the client that built the body is charged for its memory.
        let over_limit = cache.get_or_build("b", Some(&builder), build_large).unwrap_err();
        assert_eq!(over_limit.problem.status, 503);
        let within_limit = cache.get_or_build("c", Some(&reader), || Ok(vec![1; 1024])).unwrap();

        drop((built, cached, within_limit));
        tokio::time::sleep(3 * IDLE_TIMEOUT).await;
        assert!(cache.cached.lock().is_empty());
        assert!(cache.get_or_build("b", Some(&builder), build_large).is_ok());
    }
}
