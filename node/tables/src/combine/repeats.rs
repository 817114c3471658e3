//! Counts the rows that are equal to another in all of the specification's columns.
//!
//! Rows are compared by a hash of their merged codes. A collision can only cause a needless warning.

use serde::{Deserialize, Serialize};

use super::Part;
use super::digest::mix;
use crate::limits::COMBINED_PARTS_MAX;

/// The bits of a row's hash that give way to the index of its part.
const PART: u64 = COMBINED_PARTS_MAX.next_power_of_two() as u64 - 1;

/// How many rows of a part occur again in each place.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EqualRows {
    /// In the part itself.
    pub in_file: u64,
    /// In another part of its publisher.
    pub at_publisher: u64,
    /// At another publisher.
    pub elsewhere: u64,
}

/// Adds one column's codes to the hashes of their rows.
pub(super) fn add<'h>(hashes: impl Iterator<Item = &'h mut u64>, codes: &[u32]) {
    for (code, hash) in codes.iter().zip(hashes) {
        *hash = mix(*hash ^ u64::from(*code));
    }
}

/// Returns the counts for each part, given the hashes of all rows.
pub(super) fn count(mut hashes: Vec<u64>, parts: &[Part]) -> Vec<EqualRows> {
    let indices =
        (0..).zip(parts).flat_map(|(index, part)| core::iter::repeat_n(index, part.table.rows()));
    for (hash, index) in hashes.iter_mut().zip(indices) {
        *hash = (*hash & !PART) | index;
    }
    hashes.sort_unstable();
    let index = |hash: &u64| usize::try_from(hash & PART).unwrap_or_default();
    let publisher = |hash: &u64| parts.get(index(hash)).map(|it| &it.source.publisher);
    let mut counts = vec![EqualRows::default(); parts.len()];
    for all in hashes.chunk_by_mut(|a, b| a ^ b <= PART).filter(|all| all.len() > 1) {
        all.sort_by_key(publisher);
        for own in all.chunk_by(|a, b| publisher(a) == publisher(b)) {
            for file in own.chunk_by(u64::eq) {
                let Some(count) = file.first().and_then(|it| counts.get_mut(index(it))) else {
                    continue;
                };
                let rows = |holds: bool| if holds { file.len() as u64 } else { 0 };
                count.in_file += rows(file.len() > 1);
                count.at_publisher += rows(own.len() > file.len());
                count.elsewhere += rows(all.len() > own.len());
            }
        }
    }
    counts
}
