//! Checks the sizes in a footer and in page headers before the `parquet` crate acts on them.
//!
//! Both are written in Thrift's compact protocol.

use super::encoding::Input;
use crate::limits::{NESTING_MAX, PARQUET_FOOTER_BYTES_MAX};

/// The type codes of the compact protocol.
const INTEGER: u8 = 5;
const LIST: u8 = 9;
const STRUCT: u8 = 12;

/// Checks that a footer is well formed and that its schema is shallow enough for recursion.
pub(super) fn check_footer(footer: &[u8]) -> Option<()> {
    const SCHEMA: i64 = 2;
    fields(&mut Input(footer), |input, id, kind| match (id, kind) {
        (SCHEMA, LIST) => check_schema(input),
        (SCHEMA, _) => None,
        _ => skip(input, kind, NESTING_MAX),
    })
}

fn check_schema(input: &mut Input<'_>) -> Option<()> {
    const CHILDREN: i64 = 5;
    // For each open group: how many children it still has, and the size of its path.
    let mut open: Vec<(usize, usize)> = Vec::new();
    // The crate stores the whole path of every field.
    let mut path_bytes_left = PARQUET_FOOTER_BYTES_MAX;

    let (length, _) = list_header(input)?;
    for _ in 0..length {
        let before = input.0.len();
        let [children] = integers(input, [CHILDREN])?;
        let mut path_bytes = before - input.0.len() + size_of::<String>();
        if let Some((left, parent_bytes)) = open.last_mut() {
            *left -= 1;
            path_bytes += *parent_bytes;
        }
        path_bytes_left = path_bytes_left.checked_sub(path_bytes)?;

        open.push((children, path_bytes));
        while open.pop_if(|(left, _)| *left == 0).is_some() {}
        if open.len() > NESTING_MAX {
            return None;
        }
    }
    Some(())
}

/// Returns the total size of the pages in a column chunk after decompression.
pub(super) fn page_bytes(chunk: &[u8]) -> Option<usize> {
    // These are Thrift field ids in `PageHeader`. The last two are in its `DataPageHeaderV2`.
    const UNCOMPRESSED: i64 = 2;
    const COMPRESSED: i64 = 3;
    const VERSION_2: i64 = 8;
    const LEVEL_BYTES: [i64; 2] = [5, 6];

    let mut input = Input(chunk);
    let mut total = 0_usize;
    while !input.0.is_empty() {
        let mut uncompressed = 0;
        let mut compressed = 0;
        let mut levels = [0, 0];
        fields(&mut input, |input, id, kind| {
            match (id, kind) {
                (UNCOMPRESSED, INTEGER) => uncompressed = size(input)?,
                (COMPRESSED, INTEGER) => compressed = size(input)?,
                (VERSION_2, STRUCT) => levels = integers(input, LEVEL_BYTES)?,
                (UNCOMPRESSED | COMPRESSED | VERSION_2, _) => return None,
                _ => skip(input, kind, NESTING_MAX)?,
            }
            Some(())
        })?;

        input.take(compressed)?;
        if levels[0] + levels[1] > uncompressed {
            return None;
        }
        total = total.checked_add(uncompressed)?;
    }
    Some(total)
}

/// Reads a 32-bit integer that must not be negative.
fn size(input: &mut Input<'_>) -> Option<usize> {
    usize::try_from(i32::try_from(input.zigzag()?).ok()?).ok()
}

/// Reads a struct and returns the sizes in some of its fields. An absent field is 0.
fn integers<const N: usize>(input: &mut Input<'_>, ids: [i64; N]) -> Option<[usize; N]> {
    let mut found = [0; N];
    fields(input, |input, id, kind| {
        match ids.iter().zip(&mut found).find(|(wanted, _)| **wanted == id) {
            Some((_, place)) if kind == INTEGER => *place = size(input)?,
            Some(_) => return None,
            None => skip(input, kind, NESTING_MAX)?,
        }
        Some(())
    })?;
    Some(found)
}

/// Reads a struct. `field` gets the id and type of each field, and must consume its value.
fn fields<'a>(
    input: &mut Input<'a>,
    mut field: impl FnMut(&mut Input<'a>, i64, u8) -> Option<()>,
) -> Option<()> {
    let mut id = 0_i64;
    loop {
        let byte = input.byte()?;
        let delta = byte >> 4;
        let kind = byte & 0x0f;
        if kind == 0 {
            return Some(());
        }
        id = if delta == 0 { input.zigzag()? } else { id + i64::from(delta) };
        i16::try_from(id).ok()?;
        field(input, id, kind)?;
    }
}

/// Reads the length of a list and the type of its items.
fn list_header(input: &mut Input<'_>) -> Option<(usize, u8)> {
    let byte = input.byte()?;
    let length = if byte >> 4 == 15 { input.count()? } else { usize::from(byte >> 4) };
    Some((length, byte & 0x0f))
}

fn skip(input: &mut Input<'_>, kind: u8, depth: usize) -> Option<()> {
    let depth = depth.checked_sub(1)?;
    match kind {
        // The type of a Boolean field is also its value.
        1 | 2 => {}
        3 => _ = input.byte()?,
        4..=6 => _ = input.varint()?,
        7 => _ = input.take(8)?,
        8 => _ = input.count().and_then(|length| input.take(length))?,
        LIST | 10 => {
            let (length, item) = list_header(input)?;
            for _ in 0..length {
                skip(input, if matches!(item, 1 | 2) { 3 } else { item }, depth)?;
            }
        }
        STRUCT => fields(input, |input, _, kind| skip(input, kind, depth))?,
        _ => return None,
    }
    Some(())
}
