//! Finds the rows that are equal to another in all of the specification's columns.
//!
//! Rows are compared by a 64-bit hash of their cells. A collision can only cause a needless warning.

use core::hash::BuildHasher as _;
use foldhash::quality::RandomState;
use serde::{Deserialize, Serialize};
use std::io::{self, Write};

use super::digest::{hash_rows, terms};
use super::part_list::ListedPart;
use crate::store::copies;
use crate::store::spool::{Scratch, Spool};
use crate::text::kind::Kind;
use crate::text::number;

/// About this many rows are compared in memory at a time.
const BUCKET_ROWS: usize = if cfg!(test) { 64 } else { 256 * 1024 };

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

/// The halves of a row's hash, its part, its number, and how often its part has it.
type Entry = [u32; 5];

/// Writes the sets of equal rows. Returns the counts for each part, and the number of bytes.
///
/// The equal rows within a part are one set, and their first row stands for them among the parts.
pub(super) fn find(
    parts: &[ListedPart],
    scratch: &Scratch,
    out: &mut dyn Write,
) -> io::Result<(Vec<EqualRows>, u64)> {
    let rows: usize = parts.iter().map(|part| part.rows).sum();
    let mut buckets: Vec<_> = (0..=rows / BUCKET_ROWS).map(|_| Spool::new(scratch)).collect();
    let state = RandomState::default();
    let mut numbers = 0_u32..;
    let mut bytes = 0;

    for (part, index) in parts.iter().zip(0..) {
        let table = part.open()?;
        let scan = table.scan();
        let hashes = hash_rows(part.rows, terms(&scan), |column, code, text| {
            // One file may have 900.50 where another has 900.5.
            let is_number = column.kind == Kind::Number && code < column.ranked;
            state.hash_one(if is_number { number::shortest(text) } else { text })
        });
        if let Some(fault) = scan.into_fault() {
            return Err(fault);
        }

        // Equal rows become one entry, so that no bucket is much larger than the others.
        let mut hashed: Vec<(u64, u32)> = hashes.into_iter().zip(&mut numbers).collect();
        hashed.sort_unstable();
        for equal in hashed.chunk_by(|(hash, _), (next_hash, _)| hash == next_hash) {
            let (hash, row) = equal.first().copied().unwrap_or_default();
            let bucket = (((hash >> 32) * buckets.len() as u64) >> 32) as usize;
            let count = u32::try_from(equal.len()).unwrap_or(u32::MAX);
            let entry: Entry =
                [(hash >> 32) as u32, (hash & 0xffff_ffff) as u32, index, row, count];
            if let Some(spool) = buckets.get_mut(bucket) {
                spool.extend(entry)?;
            }
            if count > 1 {
                bytes += copies::write(equal.iter().map(|(_, row)| *row), out)?;
            }
        }
    }

    let hash = |[high, low, ..]: &Entry| u64::from(*high) << 32 | u64::from(*low);
    let publisher =
        |[_, _, part, ..]: &Entry| parts.get(*part as usize).map(|part| &part.source.publisher);
    let row = |[.., row, _]: &Entry| *row;

    let mut counts = vec![EqualRows::default(); parts.len()];
    for bucket in buckets {
        let mut entries = bucket.into_vec()?;
        let (entries, _) = entries.as_chunks_mut();
        entries.sort_unstable_by_key(hash);
        for equal in entries
            .chunk_by_mut(|a, b| hash(a) == hash(b))
            .filter(|equal| !matches!(equal, [[.., 1]]))
        {
            equal.sort_by_key(|entry| (publisher(entry), row(entry)));
            if equal.len() > 1 {
                bytes += copies::write(equal.iter().map(row), out)?;
            }

            for of_publisher in equal.chunk_by(|a, b| publisher(a) == publisher(b)) {
                for [_, _, part, _, copies] in of_publisher {
                    let Some(count) = counts.get_mut(*part as usize) else { continue };
                    let rows = |holds: bool| if holds { u64::from(*copies) } else { 0 };
                    count.in_file += rows(*copies > 1);
                    count.at_publisher += rows(of_publisher.len() > 1);
                    count.elsewhere += rows(equal.len() > of_publisher.len());
                }
            }
        }
    }
    Ok((counts, bytes))
}
