//! A cache of values that are derived from one dataset's records. A value lasts until its agency
//! changes something, so a publication does not invalidate those of other agencies.

use std::collections::BTreeMap;

use dela_protocol::id::EntityId;
use parking_lot::Mutex;

/// The estimated size at which a cache is emptied.
const BYTES_MAX: usize = 8 << 20;

/// The estimated size of an entry, without its value.
const ENTRY_BYTES: usize = 200;

/// A value that can estimate its size.
pub(super) trait Weighed: Clone {
    /// Returns about how many bytes it takes on the heap.
    fn heap_bytes(&self) -> usize;
}

impl Weighed for bool {
    fn heap_bytes(&self) -> usize {
        0
    }
}

#[derive(Debug)]
pub(super) struct DatasetCache<Version, T>(Mutex<Entries<Version, T>>);

#[derive(Debug)]
struct Entries<Version, T> {
    values: BTreeMap<EntityId, (Version, T)>,
    bytes: usize,
}

impl<Version, T> Default for DatasetCache<Version, T> {
    fn default() -> Self {
        Self(Mutex::new(Entries { values: BTreeMap::new(), bytes: 0 }))
    }
}

impl<Version: PartialEq, T: Weighed> DatasetCache<Version, T> {
    /// Returns a dataset's value, and reads it unless it is cached for `version`.
    pub(super) fn get<E>(
        &self,
        version: Version,
        dataset: EntityId,
        read: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        if let Some((known, value)) = self.0.lock().values.get(&dataset)
            && *known == version
        {
            return Ok(value.clone());
        }
        let value = read()?;

        let mut entries = self.0.lock();
        entries.bytes += ENTRY_BYTES + value.heap_bytes();
        if let Some((_, replaced)) = entries.values.insert(dataset, (version, value.clone())) {
            entries.bytes -= ENTRY_BYTES + replaced.heap_bytes();
        }
        if entries.bytes > BYTES_MAX {
            entries.values.clear();
            entries.bytes = 0;
        }
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Weighed for usize {
        fn heap_bytes(&self) -> usize {
            *self
        }
    }

    const FIRST: EntityId = EntityId::from_bytes([1; _]);
    const SECOND: EntityId = EntityId::from_bytes([2; _]);
    const THIRD: EntityId = EntityId::from_bytes([3; _]);

    #[derive(Clone, PartialEq, Eq)]
    struct Version(u8);

    /// Returns the cached value, or else caches and returns `value`, which is also its own size.
    fn cached_or(
        cache: &DatasetCache<Version, usize>,
        dataset: EntityId,
        version: Version,
        value: usize,
    ) -> usize {
        cache.get(version, dataset, || Ok::<_, ()>(value)).unwrap()
    }

    #[test]
    fn a_new_version_of_one_dataset_keeps_the_values_of_others() {
        let cache = DatasetCache::default();
        assert_eq!(cached_or(&cache, FIRST, Version(1), 10), 10);
        assert_eq!(cached_or(&cache, SECOND, Version(1), 20), 20);

        assert_eq!(cached_or(&cache, FIRST, Version(2), 11), 11);
        assert_eq!(cached_or(&cache, SECOND, Version(1), 21), 20);
    }

    #[test]
    fn only_current_values_count_towards_the_limit() {
        let cache = DatasetCache::default();
        // A value is also its own size in bytes.
        let half_the_cache = BYTES_MAX / 2;
        cached_or(&cache, FIRST, Version(1), 10);

        for version in 0..5 {
            cached_or(&cache, SECOND, Version(version), half_the_cache);
        }
        assert_eq!(cached_or(&cache, FIRST, Version(1), 11), 10, "it is still cached");

        assert_eq!(cached_or(&cache, THIRD, Version(1), half_the_cache), half_the_cache);
        assert_eq!(cached_or(&cache, FIRST, Version(1), 12), 12, "the full cache was cleared");
        assert_eq!(cache.0.lock().values.len(), 1);
    }
}
