//! Finds the rows that are equal to another in all of the specification's columns.
//!
//! Rows are compared by a 64-bit hash of their cells. A collision can only cause a needless warning.

use core::hash::BuildHasher as _;
use foldhash::quality::RandomState;
use serde::{Deserialize, Serialize};
use std::io::{self, Write};

use super::digest::{hash_rows, term_columns};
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

fn hash_of([high, low, ..]: &Entry) -> u64 {
    u64::from(*high) << 32 | u64::from(*low)
}

const fn row_of([.., row, _]: &Entry) -> u32 {
    *row
}

fn publisher_of<'p>([_, _, part, ..]: &Entry, parts: &'p [ListedPart]) -> Option<&'p String> {
    parts.get(*part as usize).map(|part| &part.source.publisher)
}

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
    let hasher = RandomState::default();
    let mut row_numbers = 0_u32..;
    let mut bytes_written = 0;

    for (part, part_index) in parts.iter().zip(0..) {
        let hashes = hash_part(part, &hasher)?;
        let hashed_rows = hashes.into_iter().zip(&mut row_numbers).collect();
        bytes_written += add_to_buckets(hashed_rows, part_index, &mut buckets, out)?;
    }

    let mut counts = vec![EqualRows::default(); parts.len()];
    for bucket in buckets {
        bytes_written += compare_bucket(bucket, parts, &mut counts, out)?;
    }
    Ok((counts, bytes_written))
}

/// Returns the hash of each row of a part.
fn hash_part(part: &ListedPart, hasher: &RandomState) -> io::Result<Vec<u64>> {
    let table = part.open()?;
    let scan = table.scan();
    let hashes = hash_rows(part.rows, term_columns(&scan), |column, code, text| {
        // One file may have 900.50 where another has 900.5.
        let is_number = column.kind == Kind::Number && code < column.ranked;
        hasher.hash_one(if is_number { number::shortest(text) } else { text })
    });

    match scan.into_fault() {
        Some(fault) => Err(fault),
        None => Ok(hashes),
    }
}

/// Adds a part's rows to the buckets, and writes its own sets. Returns the number of bytes.
fn add_to_buckets(
    mut hashed_rows: Vec<(u64, u32)>,
    part_index: u32,
    buckets: &mut [Spool<'_>],
    out: &mut dyn Write,
) -> io::Result<u64> {
    let mut bytes_written = 0;
    // Equal rows become one entry, so that no bucket is much larger than the others.
    hashed_rows.sort_unstable();
    for equal_rows in hashed_rows.chunk_by(|(hash, _), (next_hash, _)| hash == next_hash) {
        let (hash, first_row) = equal_rows.first().copied().unwrap_or_default();
        let high = (hash >> 32) as u32;
        let low = (hash & 0xffff_ffff) as u32;
        let count = u32::try_from(equal_rows.len()).unwrap_or(u32::MAX);
        let entry: Entry = [high, low, part_index, first_row, count];

        // This scales the high half to the number of buckets without a division.
        let bucket_index = ((u64::from(high) * buckets.len() as u64) >> 32) as usize;
        if let Some(bucket) = buckets.get_mut(bucket_index) {
            bucket.extend(entry)?;
        }
        if count > 1 {
            bytes_written += copies::write(equal_rows.iter().map(|(_, row)| *row), out)?;
        }
    }
    Ok(bytes_written)
}

/// Counts a bucket's equal rows, and writes the sets that span parts. Returns the number of bytes.
fn compare_bucket(
    bucket: Spool<'_>,
    parts: &[ListedPart],
    counts: &mut [EqualRows],
    out: &mut dyn Write,
) -> io::Result<u64> {
    let mut words = bucket.into_vec()?;
    let (entries, _) = words.as_chunks_mut();
    entries.sort_unstable_by_key(hash_of);

    let mut bytes_written = 0;
    for equal_entries in entries.chunk_by_mut(|a, b| hash_of(a) == hash_of(b)) {
        let is_unique_row = matches!(equal_entries, [[.., copies]] if *copies == 1);
        if is_unique_row {
            continue;
        }

        equal_entries.sort_by_key(|entry| (publisher_of(entry, parts), row_of(entry)));
        if equal_entries.len() > 1 {
            bytes_written += copies::write(equal_entries.iter().map(row_of), out)?;
        }
        count_equal_rows(equal_entries, parts, counts);
    }
    Ok(bytes_written)
}

/// Adds one set of equal entries, sorted by publisher, to the counts of their parts.
fn count_equal_rows(entries: &[Entry], parts: &[ListedPart], counts: &mut [EqualRows]) {
    let have_same_publisher =
        |one: &Entry, other: &Entry| publisher_of(one, parts) == publisher_of(other, parts);

    for publisher_entries in entries.chunk_by(have_same_publisher) {
        for &[_, _, part, _, copies] in publisher_entries {
            let Some(count) = counts.get_mut(part as usize) else { continue };
            let rows = u64::from(copies);
            if rows > 1 {
                count.in_file += rows;
            }
            if publisher_entries.len() > 1 {
                count.at_publisher += rows;
            }
            if entries.len() > publisher_entries.len() {
                count.elsewhere += rows;
            }
        }
    }
}
