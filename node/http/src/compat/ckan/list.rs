//! Incremental JSON serialisation of a list of CKAN packages.
//!
//! Invariant: a page is either complete or an error. Clients advance their offset by the number of
//! rows they requested, so a truncated page would leave a gap in their copy.

use serde::Serialize;

use crate::ckan_query::failure::Failure;

/// The maximum size of a page: a hundred records of the largest size. A thousand typical packages
/// take 5 MiB.
const PAGE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A JSON array of packages.
pub(super) struct PackageList {
    json: Vec<u8>,
}

impl PackageList {
    /// Creates an empty list.
    pub(super) fn new() -> Self {
        Self { json: vec![b'['] }
    }

    /// Appends a package.
    pub(super) fn push<T: Serialize>(&mut self, package: &T) -> Result<(), Failure> {
        if self.json.len() > 1 {
            self.json.push(b',');
        }
        serde_json::to_writer(&mut self.json, package).map_err(|error| {
            Failure::Server(500, format!("could not serialise a package: {error}"))
        })?;
        if self.json.len() > PAGE_BYTES_MAX {
            let mebibytes = PAGE_BYTES_MAX / (1024 * 1024);
            return Err(Failure::Server(
                409,
                format!("the page is larger than {mebibytes} MiB; request fewer rows"),
            ));
        }
        Ok(())
    }

    /// Closes the array and returns it.
    pub(super) fn finish(mut self) -> Vec<u8> {
        self.json.push(b']');
        self.json
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_a_json_array() {
        assert_eq!(PackageList::new().finish(), b"[]");

        let mut list = PackageList::new();
        list.push(&"a").unwrap();
        list.push(&1).unwrap();
        assert_eq!(list.finish(), b"[\"a\",1]");
    }

    #[test]
    fn a_list_above_the_size_limit_is_an_error() {
        let mut list = PackageList::new();
        let half_a_page = "a".repeat(PAGE_BYTES_MAX / 2);
        list.push(&half_a_page).unwrap();

        let too_much = list.push(&half_a_page);

        assert!(matches!(too_much, Err(Failure::Server(409, _))));
    }
}
