//! Checks the sizes in a footer and in page headers before the `parquet` crate acts on them.
//!
//! Both are written in Thrift's compact protocol.

use super::encoding::Input;
use crate::limits::{NESTING_MAX, PARQUET_FOOTER_BYTES_MAX};

/// The type codes of the compact protocol.
const STOP: u8 = 0;
const TRUE: u8 = 1;
const FALSE: u8 = 2;
const BYTE: u8 = 3;
const SHORT: u8 = 4;
const INTEGER: u8 = 5;
const LONG: u8 = 6;
const DOUBLE: u8 = 7;
const BINARY: u8 = 8;
const LIST: u8 = 9;
const SET: u8 = 10;
const STRUCT: u8 = 12;

/// Checks that a footer is well formed and that its schema is shallow enough for recursion.
pub(super) fn check_footer(footer: &[u8]) -> Option<()> {
    const SCHEMA: i64 = 2;
    read_struct(&mut Input(footer), |input, id, kind| match (id, kind) {
        (SCHEMA, LIST) => check_schema(input),
        (SCHEMA, _) => None,
        _ => skip(input, kind, NESTING_MAX),
    })
}

fn check_schema(input: &mut Input<'_>) -> Option<()> {
    const CHILDREN: i64 = 5;
    // For each open group: how many children it still has, and the size of its path.
    let mut open_groups: Vec<(usize, usize)> = Vec::new();
    // The crate stores the whole path of every field.
    let mut path_bytes_left = PARQUET_FOOTER_BYTES_MAX;

    let (field_count, _) = list_header(input)?;
    for _ in 0..field_count {
        let bytes_before = input.0.len();
        let [children] = read_sizes(input, [CHILDREN])?;
        let field_bytes = bytes_before - input.0.len();
        let mut path_bytes = field_bytes + size_of::<String>();
        if let Some((children_left, parent_bytes)) = open_groups.last_mut() {
            *children_left -= 1;
            path_bytes += *parent_bytes;
        }
        path_bytes_left = path_bytes_left.checked_sub(path_bytes)?;

        open_groups.push((children, path_bytes));
        // A leaf closes at once, and so does each group whose last child it is.
        while open_groups.pop_if(|(children_left, _)| *children_left == 0).is_some() {}
        if open_groups.len() > NESTING_MAX {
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
        read_struct(&mut input, |input, id, kind| {
            match (id, kind) {
                (UNCOMPRESSED, INTEGER) => uncompressed = read_size(input)?,
                (COMPRESSED, INTEGER) => compressed = read_size(input)?,
                (VERSION_2, STRUCT) => levels = read_sizes(input, LEVEL_BYTES)?,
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
fn read_size(input: &mut Input<'_>) -> Option<usize> {
    usize::try_from(i32::try_from(input.zigzag()?).ok()?).ok()
}

/// Reads a struct and returns the sizes in some of its fields. An absent field is 0.
fn read_sizes<const N: usize>(input: &mut Input<'_>, ids: [i64; N]) -> Option<[usize; N]> {
    let mut sizes = [0; N];
    read_struct(input, |input, id, kind| {
        match ids.iter().zip(&mut sizes).find(|(wanted, _)| **wanted == id) {
            Some((_, size)) if kind == INTEGER => *size = read_size(input)?,
            Some(_) => return None,
            None => skip(input, kind, NESTING_MAX)?,
        }
        Some(())
    })?;
    Some(sizes)
}

/// Reads a struct. `read_field` gets the id and type of each field, and must consume its value.
fn read_struct<'a>(
    input: &mut Input<'a>,
    mut read_field: impl FnMut(&mut Input<'a>, i64, u8) -> Option<()>,
) -> Option<()> {
    let mut id = 0_i64;
    loop {
        // A field's first byte has the step from the previous id, or 0 if the whole id follows.
        let byte = input.byte()?;
        let id_step = byte >> 4;
        let kind = byte & 0x0f;
        if kind == STOP {
            return Some(());
        }
        id = if id_step == 0 { input.zigzag()? } else { id + i64::from(id_step) };
        if i16::try_from(id).is_err() {
            return None;
        }
        read_field(input, id, kind)?;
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
        TRUE | FALSE => {}
        BYTE => _ = input.byte()?,
        SHORT | INTEGER | LONG => _ = input.varint()?,
        DOUBLE => _ = input.take(8)?,
        BINARY => _ = input.count().and_then(|length| input.take(length))?,
        LIST | SET => {
            let (length, item_kind) = list_header(input)?;
            // In a list, each Boolean takes a byte.
            let item_kind = if matches!(item_kind, TRUE | FALSE) { BYTE } else { item_kind };
            for _ in 0..length {
                skip(input, item_kind, depth)?;
            }
        }
        STRUCT => read_struct(input, |input, _, kind| skip(input, kind, depth))?,
        _ => return None,
    }
    Some(())
}
