//! A cache for query results, which a change to the index invalidates all at once.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use parking_lot::Mutex;

/// The values that were computed for the latest version. Callers must limit the number of keys.
#[derive(Debug)]
pub(crate) struct VersionedCache<Version, K, V>(Mutex<(Option<Version>, BTreeMap<K, V>)>);

impl<Version, K, V> Default for VersionedCache<Version, K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<Version: PartialEq, K: Ord, V: Clone> VersionedCache<Version, K, V> {
    /// Returns the value for `key`, computing it unless it is cached for `version`. The lock is
    /// held meanwhile, so that concurrent requests share the result. Errors are not cached.
    pub(crate) fn get<E>(
        &self,
        version: Version,
        key: K,
        compute: impl FnOnce() -> Result<V, E>,
    ) -> Result<V, E> {
        let (known, values) = &mut *self.0.lock();
        if known.as_ref() != Some(&version) {
            *known = Some(version);
            *values = BTreeMap::new();
        }
        get_or_try_insert(values, key, compute).cloned()
    }
}

/// Returns the value for a key, computing and inserting it first if it is missing.
pub(crate) fn get_or_try_insert<K: Ord, V, E>(
    map: &mut BTreeMap<K, V>,
    key: K,
    compute: impl FnOnce() -> Result<V, E>,
) -> Result<&V, E> {
    Ok(match map.entry(key) {
        Entry::Occupied(known) => known.into_mut(),
        Entry::Vacant(place) => place.insert(compute()?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_lasts_until_the_version_changes() {
        let cache = VersionedCache::default();
        let cached_or =
            |version, key, value| cache.get(version, key, || Ok::<_, ()>(value)).unwrap();

        assert_eq!(cached_or(1, "a", 10), 10);
        assert_eq!(cached_or(1, "b", 11), 11);
        assert_eq!(cached_or(1, "a", 12), 10);

        assert_eq!(cached_or(2, "a", 13), 13);
        assert_eq!(cached_or(2, "b", 14), 14);
    }

    #[test]
    fn an_error_is_not_cached() {
        let cache = VersionedCache::default();
        assert_eq!(cache.get(1, "a", || Err("failed")), Err("failed"));
        assert_eq!(cache.get(1, "a", || Ok::<_, ()>(10)), Ok(10));
    }
}
