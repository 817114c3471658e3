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

    fn get(cache: &DatasetCache<u8, usize>, version: u8, dataset: u8, value: usize) -> usize {
        let dataset = EntityId::from_bytes([dataset; _]);
        cache.get(version, dataset, || Ok::<_, ()>(value)).unwrap()
    }

    #[test]
    fn a_new_version_of_one_dataset_keeps_the_values_of_others() {
        let cache = DatasetCache::default();
        assert_eq!([get(&cache, 1, 1, 10), get(&cache, 1, 2, 20)], [10, 20]);
        assert_eq!([get(&cache, 2, 1, 11), get(&cache, 1, 2, 21)], [11, 20]);
    }

    #[test]
    fn only_current_values_count_towards_the_limit() {
        let cache = DatasetCache::default();
        get(&cache, 1, 1, 10);
        for version in 0..5 {
            get(&cache, version, 2, BYTES_MAX / 2);
        }
        assert_eq!(get(&cache, 1, 1, 11), 10);

        assert_eq!(get(&cache, 1, 3, BYTES_MAX / 2), BYTES_MAX / 2);
        assert_eq!(get(&cache, 1, 1, 12), 12);
        assert_eq!(cache.0.lock().values.len(), 1);
    }
}
