//! Searches a GeoPackage: every stored table, and the remains of deleted rows.
//!
//! SQLite does not erase a deleted or changed row. It stays in a free page, or in the unused space
//! of a page, where no query finds it. The values of a row have no delimiters, so rows are
//! recovered from those places before they are searched. The layout is described at
//! <https://sqlite.org/fileformat2.html>.
//!
//! Invariant: the work is proportional to the length of the file.

use std::collections::BTreeSet;

use rusqlite::types::ValueRef;

use super::binary;
use super::tally::{Field, Tally};
use crate::limits::SQLITE_WORK_PER_BYTE_MAX;
use crate::read::geopackage::database::{Database, Failure, HEADER_BYTES, page_bytes};
use crate::read::geopackage::{CONTENTS, is_housekeeping};
use crate::read::scalar;

/// Offsets in the header of the file.
const PAGE_COUNT_OFFSET: usize = 28;
const FIRST_TRUNK_OFFSET: usize = 32;

/// What a search found besides numbers.
#[derive(Default)]
pub(super) struct Outcome {
    /// Whether a table is damaged, or has binary values such as images.
    pub(super) has_unchecked: bool,
    pub(super) is_too_large: bool,
    /// Whether free pages hold rows with text.
    pub(super) has_deleted_rows: bool,
}

/// Adds all values in a GeoPackage. Returns `None` for other databases and unreadable ones.
pub(super) fn search(bytes: &[u8], tally: &mut Tally<'_>) -> Option<Outcome> {
    let database =
        Database::open(bytes).ok().filter(|database| database.is_stored(CONTENTS) == Some(true))?;
    let mut outcome = Outcome::default();
    for (index, table) in database.stored_tables().enumerate() {
        match search_table(&database, table, index, tally) {
            Ok(has_binary) => outcome.has_unchecked |= has_binary,
            Err(Failure::Damaged) => outcome.has_unchecked = true,
            Err(Failure::TooLarge) => outcome.is_too_large = true,
        }
    }
    drop(database);

    // Otherwise this would only join adjacent values, such as two dates, into false numbers.
    if outcome.has_unchecked || outcome.is_too_large {
        binary::search(bytes, technical(0), tally);
    }

    let page_bytes = page_bytes(bytes)?;
    let free = free_pages(bytes, page_bytes);
    let page_count =
        number_at::<4>(bytes, PAGE_COUNT_OFFSET).filter(|count| *count > 0).unwrap_or(usize::MAX);
    let work_left = bytes.len().saturating_mul(SQLITE_WORK_PER_BYTE_MAX);
    let mut remains = Remains { tally, work_left };

    for (number, page) in (1..).zip(bytes.chunks(page_bytes)) {
        if free.contains(&number) {
            outcome.has_deleted_rows |= remains.search(page);
        } else if number > page_count {
            remains.search(page);
        } else {
            // The first page begins with the header of the file.
            let start = if number == 1 { HEADER_BYTES } else { 0 };
            for unused in unused_space(page, start).unwrap_or_default() {
                remains.search(unused);
            }
        }
    }
    Some(outcome)
}

/// Adds each value under the name of its column. Returns whether some are binary.
fn search_table(
    database: &Database,
    table: &str,
    index: usize,
    tally: &mut Tally<'_>,
) -> Result<bool, Failure> {
    let columns = database.columns(table)?;
    let is_technical = is_housekeeping(table);
    let is_spatial_index = table.starts_with("rtree_");

    let mut has_binary = false;
    database.scan(table, &columns, |values| {
        for (value, column) in values.iter().zip(&columns) {
            let field = Field { name: &column.name, index, is_technical };
            match *value {
                // A blob that begins with `GP` is a geometry.
                ValueRef::Null | ValueRef::Blob([b'G', b'P', 0, ..]) => {}
                ValueRef::Integer(number) => tally.add(&number.to_string(), field, 0),
                ValueRef::Real(number) => tally.add(&scalar::float(number), field, 0),
                ValueRef::Text(bytes) => tally.add(&String::from_utf8_lossy(bytes), field, 0),
                ValueRef::Blob(bytes) => match scalar::as_text(bytes) {
                    Some(text) => tally.add(text, field, 0),
                    // Fewer bytes cannot hold the digits of a number.
                    None => has_binary |= bytes.len() >= 9 && !is_spatial_index,
                },
            }
        }
        true
    })?;
    Ok(has_binary)
}

/// Returns the field for values whose column is unknown.
const fn technical(index: usize) -> Field<'static> {
    Field { name: "", index, is_technical: true }
}

/// Reads a big-endian number of `N` bytes.
fn number_at<const N: usize>(bytes: &[u8], at: usize) -> Option<usize> {
    let bytes: &[u8; N] = bytes.get(at..)?.first_chunk()?;
    Some(bytes.iter().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

/// Returns the numbers of the free pages. They are listed in a chain of trunk pages.
fn free_pages(bytes: &[u8], page_bytes: usize) -> BTreeSet<usize> {
    let page = |number: usize| bytes.chunks(page_bytes).nth(number.checked_sub(1)?);
    let mut free = BTreeSet::new();
    let mut next_trunk = number_at::<4>(bytes, FIRST_TRUNK_OFFSET);

    // A page that is listed again ends the chain, so a damaged file cannot make it loop.
    while let Some(number) = next_trunk
        && free.insert(number)
        && let Some(trunk) = page(number)
    {
        // A trunk has the number of the next one, a count of leaves, and the leaves' numbers.
        next_trunk = number_at::<4>(trunk, 0);
        let leaf_count = number_at::<4>(trunk, 4).unwrap_or(0);
        let leaves = (0..leaf_count).map_while(|index| number_at::<4>(trunk, 8 + 4 * index));
        free.extend(leaves.filter(|number| page(*number).is_some()));
    }
    free
}

/// Returns the gap before the cells of a page, and the free blocks between them. `start` is the
/// offset of the page's header.
fn unused_space(page: &[u8], start: usize) -> Option<Vec<&[u8]>> {
    let header_bytes = match *page.get(start)? {
        // The leaf pages of an index and of a table, and then their interior pages.
        10 | 13 => 8,
        2 | 5 => 12,
        _ => return None,
    };
    let first_free_block = number_at::<2>(page, start + 1)?;
    let cell_count = number_at::<2>(page, start + 3)?;
    let cells_start =
        number_at::<2>(page, start + 5).filter(|offset| *offset > 0).unwrap_or(page.len());

    // Two bytes for each cell follow the header, and the gap lies between those and the cells.
    let gap_start = start + header_bytes + 2 * cell_count;
    let mut unused = vec![page.get(gap_start..cells_start)?];

    // The free blocks form a chain in ascending order.
    let mut previous_end = cells_start;
    let mut next_block = first_free_block;
    while next_block >= previous_end {
        let Some(block) = page.get(next_block..).and_then(free_block) else { break };
        unused.push(block);
        previous_end = next_block + block.len();
        next_block = number_at::<2>(block, 0)?;
    }
    Some(unused)
}

/// Returns the free block that `bytes` begin with: a link to the next, its length, and old content.
fn free_block(bytes: &[u8]) -> Option<&[u8]> {
    bytes.get(..number_at::<2>(bytes, 2).filter(|length| *length >= 4)?)
}

/// Recovers and searches rows in unused space.
struct Remains<'a, 'b> {
    tally: &'a mut Tally<'b>,
    /// How many more types of values may be parsed.
    work_left: usize,
}

impl Remains<'_, '_> {
    /// Adds the rows, and the strings between them. Returns whether there was a row with text.
    fn search(&mut self, bytes: &[u8]) -> bool {
        let mut rest = bytes;
        let mut other_bytes = Vec::new();
        let mut has_text = false;
        while let Some((first, next)) = rest.split_first() {
            if let Some((values, after)) = self.whole_cell(rest).or_else(|| self.freed_cell(rest)) {
                has_text |= self.add(&values);
                other_bytes.push(0);
                rest = after;
            } else {
                other_bytes.push(*first);
                rest = next;
            }
        }
        binary::search(&other_bytes, technical(0), self.tally);
        has_text
    }

    /// Parses a cell: the length of its record, its row number, and the record. That begins with
    /// the length of its header and the type of the primary key, which is stored as null.
    fn whole_cell<'c>(&mut self, mut bytes: &'c [u8]) -> Option<(Values<'c>, &'c [u8])> {
        let length = varint(&mut bytes)?;
        varint(&mut bytes)?;
        let (mut record, after) = bytes.split_at_checked(length)?;
        let body_bytes = length.checked_sub(varint(&mut record)?)?;
        let (values, _) = self.values(record.strip_prefix(&[0])?, |_, rest| rest.is_empty())?;
        let found: usize = values.iter().map(|(_, bytes)| bytes.len()).sum();
        (found == body_bytes).then_some((values, after))
    }

    /// Parses the first cell of a free block. Its first four bytes were replaced by a link and the
    /// length of the block, so it is only known to end with the block or where another cell begins.
    fn freed_cell<'c>(&mut self, bytes: &'c [u8]) -> Option<(Values<'c>, &'c [u8])> {
        let block = free_block(bytes)?;
        let is_end = |remains: &mut Self, rest: &[u8]| {
            rest.is_empty() || free_block(rest).is_some() || remains.whole_cell(rest).is_some()
        };
        // The type of the primary key was either replaced too, or is among the next bytes.
        let key = block.iter().skip(4).take(4).position(|byte| *byte == 0);
        let starts = [Some(4), key.map(|key| 5 + key)].into_iter().flatten();
        let mut parsed = starts.filter_map(|start| self.values(block.get(start..)?, is_end));
        let (values, rest) = parsed.find(|(values, _)| values.iter().any(is_text))?;
        Some((values, bytes.get(block.len() - rest.len()..)?))
    }

    /// Parses types until `is_end` accepts the bytes after their values. Also returns those bytes.
    fn values<'c>(
        &mut self,
        mut record: &'c [u8],
        is_end: fn(&mut Self, &[u8]) -> bool,
    ) -> Option<(Values<'c>, &'c [u8])> {
        let mut types = Vec::new();
        let mut value_bytes = 0_usize;
        while value_bytes == 0 || !is_end(self, record.get(value_bytes..)?) {
            self.work_left = self.work_left.checked_sub(1)?;
            let serial_type = varint(&mut record)?;
            // The low types are null and numbers of a fixed size. Texts and blobs encode their
            // length.
            let length = match serial_type {
                0..=9 => *[0, 1, 2, 3, 4, 6, 8, 8, 0, 0].get(serial_type)?,
                _ => serial_type.checked_sub(12)? / 2,
            };
            value_bytes = value_bytes.checked_add(length)?;
            types.push((serial_type, length));
        }

        let take = |(serial_type, length)| Some((serial_type, record.split_off(..length)?));
        let values: Values<'_> = types.into_iter().map(take).collect::<Option<_>>()?;
        let is_readable = |value: &(usize, &[u8])| scalar::as_text(value.1).is_some();
        values.iter().filter(|value| is_text(value)).all(is_readable).then_some((values, record))
    }

    /// Adds the texts, long integers and binary values of a row. Returns whether it has text.
    fn add(&mut self, values: &Values<'_>) -> bool {
        for (index, value @ (serial_type, bytes)) in values.iter().enumerate() {
            if is_text(value) {
                self.tally.add(&String::from_utf8_lossy(bytes), technical(index + 1), 0);
            } else if matches!(serial_type, 4 | 5) {
                // Only integers of four or six bytes have the size of an identity number.
                let number = bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte));
                self.tally.add(&number.to_string(), technical(index + 1), 0);
            } else if *serial_type > 13 {
                binary::search(bytes, technical(index + 1), self.tally);
            }
        }
        values.iter().any(is_text)
    }
}

/// The serial type and the bytes of each value in a row.
type Values<'a> = Vec<(usize, &'a [u8])>;

const fn is_text((serial_type, _): &(usize, &[u8])) -> bool {
    *serial_type > 13 && *serial_type % 2 == 1
}

/// Takes a variable-length number of up to four bytes, which is enough for any row in a page.
fn varint(bytes: &mut &[u8]) -> Option<usize> {
    let length = bytes.iter().take(4).position(|byte| *byte < 0x80)? + 1;
    let digits = bytes.split_off(..length)?;
    Some(digits.iter().fold(0, |number, byte| number << 7 | usize::from(byte & 0x7f)))
}
