//! A concurrency limit that applies to each key separately, such as each agency or each peer.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// One semaphore for each key that is in use.
#[derive(Debug)]
pub struct KeyedLimit<K> {
    permits: usize,
    semaphores: Mutex<BTreeMap<K, Arc<Semaphore>>>,
}

impl<K: Ord> KeyedLimit<K> {
    /// Gives each key this many permits.
    pub const fn new(permits: usize) -> Self {
        Self { permits, semaphores: Mutex::new(BTreeMap::new()) }
    }

    /// Waits for one of a key's permits.
    pub async fn acquire(&self, key: K) -> OwnedSemaphorePermit {
        let semaphore = self.semaphore(key);
        semaphore.acquire_owned().await.expect("the semaphore is never closed")
    }

    fn semaphore(&self, key: K) -> Arc<Semaphore> {
        let mut all = self.semaphores.lock();
        all.retain(|_, semaphore| Arc::strong_count(semaphore) > 1);
        Arc::clone(all.entry(key).or_insert_with(|| Arc::new(Semaphore::new(self.permits))))
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn each_key_has_its_own_permits_and_is_forgotten_when_idle() {
        let limit = KeyedLimit::new(1);
        let held = limit.acquire(1).await;
        assert!(limit.acquire(1).now_or_never().is_none());
        assert!(limit.acquire(2).now_or_never().is_some());
        drop(held);
        assert!(limit.acquire(1).now_or_never().is_some());
        assert_eq!(limit.semaphores.lock().len(), 1);
    }
}
