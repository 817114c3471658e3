//! A cache of the responses that are computed from a table: figures, their pages and grouped rows.
//!
//! Invariant: the caller derives the key from the records that allow the request now. An entry for
//! removed data therefore cannot be found, and nothing has to be invalidated.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::body::Bytes;
use axum::http::header::{ETAG, IF_NONE_MATCH};
use axum::http::response::Parts;
use axum::http::{HeaderMap, StatusCode};
use axum::response::{IntoResponse as _, Response};
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared, WeakShared};
use parking_lot::Mutex;

use super::conditional::{Version, lists_tag, omitted_body};
use super::set_header;
use crate::error::ApiError;

/// The size of all entries: about three hundred pictures, or two thousand embeds.
const BYTES_MAX: usize = 32 << 20;
/// The size of the largest entry, and what an entry costs beyond its body and headers.
const ENTRY_BYTES_MAX: usize = BYTES_MAX / 16;
const OVERHEAD_BYTES: usize = 2_048;
/// An entry that has not been used for this long is dropped when another is added.
const UNUSED_FOR_MAX: Duration = Duration::from_secs(60 * 60);

/// Marks a response that must not be reused, because its data changed or could not be fetched.
#[derive(Debug, Clone, Copy)]
pub struct Unsettled;

#[derive(Debug)]
struct Stored {
    parts: Parts,
    body: Bytes,
    tag: String,
}

type Computation = BoxFuture<'static, Arc<Stored>>;

/// The state of a response in the cache.
enum Lookup {
    Cached(Arc<Stored>),
    Running(Shared<Computation>),
}

#[derive(Debug, Default)]
struct Entries {
    /// Each response, with the time of its last use.
    ready: HashMap<String, (Arc<Stored>, Instant)>,
    /// The computations that some request is waiting for.
    running: HashMap<String, WeakShared<Computation>>,
}

/// The cached responses. Clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResultCache(Arc<Mutex<Entries>>);

impl ResultCache {
    /// Returns the response with this key, or status 304 if the client has it. Concurrent requests
    /// share one computation, which goes on while any of them waits.
    pub(crate) async fn respond(
        &self,
        key: String,
        headers: &HeaderMap,
        compute: BoxFuture<'static, Response>,
    ) -> Response {
        let stored = match self.find_or_start(key, compute) {
            Lookup::Cached(stored) => stored,
            Lookup::Running(computation) => computation.await,
        };
        let mut response = Response::from_parts(stored.parts.clone(), stored.body.clone().into());
        if response.status() == StatusCode::OK {
            // The tag is weak, because the same bytes may be sent with or without compression.
            set_header(&mut response, ETAG, &format!("W/{}", stored.tag));
            if lists_tag(headers, &IF_NONE_MATCH, &stored.tag) {
                *response.status_mut() = StatusCode::NOT_MODIFIED;
                *response.body_mut() = omitted_body();
            }
        }
        response
    }

    /// Returns the cached response, or the computation to await, which concurrent requests share.
    fn find_or_start(&self, key: String, compute: BoxFuture<'static, Response>) -> Lookup {
        let mut entries = self.0.lock();
        if let Some((stored, used_at)) = entries.ready.get_mut(&key) {
            *used_at = Instant::now();
            return Lookup::Cached(Arc::clone(stored));
        }
        if let Some(computation) = entries.running.get(&key).and_then(WeakShared::upgrade) {
            return Lookup::Running(computation);
        }

        let computation = self.clone().compute_and_store(key.clone(), compute).boxed().shared();
        // The references are weak, so a computation that no request awaits is dropped.
        entries.running.retain(|_, other| other.upgrade().is_some());
        if let Some(weak) = computation.downgrade() {
            entries.running.insert(key, weak);
        }
        Lookup::Running(computation)
    }

    async fn compute_and_store(
        self,
        key: String,
        compute: BoxFuture<'static, Response>,
    ) -> Arc<Stored> {
        let (parts, body) = compute.await.into_parts();
        let (parts, body) = match axum::body::to_bytes(body, usize::MAX).await {
            // A copy has no spare capacity.
            Ok(body) => (parts, Bytes::copy_from_slice(&body)),
            Err(error) => (ApiError::internal(&error).into_response().into_parts().0, Bytes::new()),
        };
        let stored =
            Arc::new(Stored { tag: Version::of("result").with(&body).entity_tag(), parts, body });

        let mut entries = self.0.lock();
        entries.running.remove(&key);
        if stored.is_cacheable() {
            entries.ready.insert(key, (Arc::clone(&stored), Instant::now()));
            entries.evict();
        }
        stored
    }
}

impl Stored {
    fn is_cacheable(&self) -> bool {
        self.parts.status == StatusCode::OK
            && self.parts.extensions.get::<Unsettled>().is_none()
            && self.bytes() <= ENTRY_BYTES_MAX
    }
    fn bytes(&self) -> usize {
        let headers: usize = self.parts.headers.values().map(|value| value.as_bytes().len()).sum();
        self.body.len() + headers + OVERHEAD_BYTES
    }
}

impl Entries {
    /// Drops the least recently used entries beyond the limit.
    fn evict(&mut self) {
        let now = Instant::now();
        let mut ages_and_sizes: Vec<_> =
            self.ready.values().map(|(stored, used_at)| (now - *used_at, stored.bytes())).collect();
        ages_and_sizes.sort_unstable();

        // The first entry that does not fit, newest first, goes together with all older ones.
        let mut age_max = UNUSED_FOR_MAX;
        let mut total_bytes = 0;
        for (age, bytes) in ages_and_sizes {
            total_bytes += bytes;
            if total_bytes > BYTES_MAX {
                age_max = age.min(UNUSED_FOR_MAX);
                break;
            }
        }
        self.ready.retain(|_, (_, used_at)| now - *used_at < age_max);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the status for a key, given the response that a new computation would have.
    async fn status_if_computed_as(cache: &ResultCache, key: usize, new: Response) -> StatusCode {
        cache.respond(key.to_string(), &HeaderMap::new(), async { new }.boxed()).await.status()
    }

    /// Returns the status of the response that is cached or being computed for a key.
    async fn cached_status(cache: &ResultCache, key: usize) -> Option<u16> {
        // An error is not cached, so this one only shows that there was a miss.
        let miss = StatusCode::IM_A_TEAPOT;
        let status = status_if_computed_as(cache, key, miss.into_response()).await;
        (status != miss).then_some(status.as_u16())
    }

    #[tokio::test]
    async fn equal_requests_share_a_computation_even_if_the_first_leaves() {
        let cache = ResultCache::default();
        let key = 1;
        let headers = HeaderMap::new();
        let (finish, result) = tokio::sync::oneshot::channel();
        let computation = result.map(Result::unwrap).boxed();

        let mut first = Box::pin(cache.respond(key.to_string(), &headers, computation));
        let mut second = Box::pin(cached_status(&cache, key));
        assert!((&mut first).now_or_never().is_none(), "it waits for the computation");
        assert!((&mut second).now_or_never().is_none(), "it waits for the same one");

        drop(first);
        finish.send("figure".into_response()).unwrap();

        assert_eq!(second.await, Some(200));
        assert_eq!(cached_status(&cache, key).await, Some(200));
    }

    #[tokio::test]
    async fn errors_and_unsettled_results_are_not_cached() {
        let cache = ResultCache::default();
        let key = 0;
        let error = StatusCode::SERVICE_UNAVAILABLE.into_response();
        let unsettled = axum::Extension(Unsettled).into_response();

        assert_eq!(status_if_computed_as(&cache, key, error).await, 503);
        assert_eq!(status_if_computed_as(&cache, key, unsettled).await, 200);
        assert_eq!(cached_status(&cache, key).await, None);
    }

    #[tokio::test]
    async fn a_full_cache_evicts_the_least_recently_used() {
        let cache = ResultCache::default();
        let (popular_key, unused_key) = (0, 1);

        for key in 0..40 {
            let one_mebibyte = vec![0_u8; 1 << 20].into_response();
            status_if_computed_as(&cache, key, one_mebibyte).await;
            assert_eq!(cached_status(&cache, popular_key).await, Some(200));
        }

        assert_eq!(cached_status(&cache, unused_key).await, None);
        assert_eq!(cache.0.lock().ready.len(), 31, "with their overhead, these fill 32 MiB");
    }
}
