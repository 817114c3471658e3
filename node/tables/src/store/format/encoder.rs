//! Writes a table in memory in its stored form, a block at a time.

use std::borrow::Cow;
use std::io::{self, Write};

use super::stream::{EMPTY, append_amounts};
use super::{
    BEGINNING, BEGINNING_UNSORTED, ColumnHead, Extent, FieldsOf, Head, amount_width, append_codes,
};
use crate::limits::PARSED_NUMBERS_MAX;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::store::copies;
use crate::store::field::Facts;
use crate::store::scan::BLOCK;

/// A smaller dictionary is quick to read for every batch of rows. Tests use small tables.
const SCATTERED_BYTES_MIN: usize = if cfg!(test) { 512 } else { 8 * 1024 * 1024 };

/// How many times as long as its dictionary the text in row order may be.
const ROW_TEXT_GROWTH_MAX: usize = 4;

/// A table whose stored length is known before it is written.
#[derive(Debug)]
pub struct Encoder<'t> {
    head: Vec<u8>,
    columns: Vec<Cow<'t, Column>>,
    /// For each column, its extent and the encoded amount of each of its values.
    layouts: Vec<(Extent, Vec<u8>)>,
    copies: Vec<u8>,
}

impl<'t> Encoder<'t> {
    /// Derives the head of a table.
    pub fn new(table: &'t Table) -> Self {
        let copies = copies::find(table);
        let describe = |column: &Column| {
            let (head, amounts) = describe(column);
            ((head.extent, amounts), head)
        };
        let (layouts, heads) = table.columns.iter().map(describe).unzip();
        let head = Head {
            table: FieldsOf(table),
            schema: table.schema(),
            columns: super::with_few_indexes(heads),
            part_ends: Vec::new(),
            copies_bytes: copies.as_ref().map(|list| list.len() as u64),
        };
        let json = serde_json::to_vec(&head).expect("texts and numbers can be written as JSON");

        let has_unsorted = table.columns.iter().any(|column| column.is_unsorted);
        let beginning = if has_unsorted { BEGINNING_UNSORTED } else { BEGINNING };
        Self {
            head: [&beginning[..], &(json.len() as u64).to_le_bytes(), &json].concat(),
            columns: table.columns.iter().map(Cow::Borrowed).collect(),
            layouts,
            copies: copies.unwrap_or_default(),
        }
    }

    /// Like [`Self::new`], but owns the table's columns.
    pub fn owning(table: Table) -> Self {
        let Encoder { head, layouts, copies, .. } = Encoder::new(&table);
        Self { head, columns: table.columns.into_iter().map(Cow::Owned).collect(), layouts, copies }
    }

    /// Returns the length of the output.
    pub fn bytes(&self) -> u64 {
        (self.head.len() + self.copies.len()) as u64
            + self.layouts.iter().map(|(extent, _)| extent.end()).sum::<u64>()
    }

    /// Writes the table.
    pub fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        out.write_all(&self.head)?;
        for (column, (extent, amounts)) in self.columns.iter().zip(&self.layouts) {
            write_column(column, extent, amounts, out)?;
        }
        out.write_all(&self.copies)
    }

    /// Like [`Self::write`], but frees each column that it owns when it has written it. That memory
    /// can then hold the output of the next.
    pub fn write_and_free(self, out: &mut dyn Write) -> io::Result<()> {
        out.write_all(&self.head)?;
        for (column, (extent, amounts)) in self.columns.into_iter().zip(self.layouts) {
            write_column(&column, &extent, &amounts, out)?;
        }
        out.write_all(&self.copies)
    }
}

fn write_column(
    column: &Column,
    extent: &Extent,
    amounts: &[u8],
    out: &mut dyn Write,
) -> io::Result<()> {
    write_ends(&column.values.ends, out)?;
    out.write_all(column.values.text.as_bytes())?;
    write_rows(column, out, |bytes, codes| {
        append_codes(bytes, codes, extent.code_width());
    })?;
    if extent.amount_width > 0 {
        write_rows(column, out, |bytes, codes| {
            append_amounts(bytes, codes, amounts, extent.amount_width);
        })?;
    }
    // Some columns also have a copy of their text in row order.
    if extent.row_text_bytes > 0 {
        let mut ends = Vec::with_capacity(column.codes.len());
        write_rows(column, out, |bytes, codes| {
            let texts = column.values.select(codes, bytes.capacity());
            let bytes_before = ends.last().copied().unwrap_or(0);
            ends.extend(texts.ends.iter().map(|end| bytes_before + end));
            *bytes = texts.text.into_bytes();
        })?;
        write_ends(&ends, out)?;
    }
    Ok(())
}

fn write_ends(ends: &[u32], out: &mut dyn Write) -> io::Result<()> {
    let mut bytes = Vec::new();
    ends.chunks(BLOCK).try_for_each(|ends| {
        bytes.clear();
        append_codes(&mut bytes, ends, 4);
        out.write_all(&bytes)
    })
}

/// Writes the bytes that `encode` makes of the codes of each block of rows.
fn write_rows(
    column: &Column,
    out: &mut dyn Write,
    mut encode: impl FnMut(&mut Vec<u8>, &[u32]),
) -> io::Result<()> {
    let mut bytes = Vec::new();
    let mut codes = Vec::new();
    (0..column.codes.len()).step_by(BLOCK).try_for_each(|start| {
        bytes.clear();
        codes.clear();
        column.codes.copy_to(start..start + BLOCK, &mut codes);
        encode(&mut bytes, &codes);
        out.write_all(&bytes)
    })
}

/// Returns the head of a column, and the amount of each value if amounts are to be stored.
fn describe(column: &Column) -> (ColumnHead, Vec<u8>) {
    let (value_type, mut amounts) = column.typed_values();
    let facts = Facts::of(column, value_type, &amounts);
    if column.ranked <= PARSED_NUMBERS_MAX {
        amounts = Vec::new();
    }

    let width = amounts.iter().map(|amount| amount.unsigned_abs()).max().map_or(0, amount_width);
    let saturating_u32 = |length: usize| u32::try_from(length).unwrap_or(u32::MAX);
    let extent = Extent {
        is_text_first: false,
        values: column.values.len(),
        text_bytes: saturating_u32(column.values.text.len()),
        coded_rows: saturating_u32(column.codes.len()),
        rest: column.rest,
        amount_width: width,
        row_text_bytes: row_text_bytes(column).unwrap_or(0),
        ..EMPTY
    };

    // Rows look these up in no order, so a smaller table is much faster.
    let mut encoded = Vec::with_capacity(amounts.len() * usize::from(width));
    for amount in amounts {
        encoded.extend(amount.to_le_bytes().iter().take(width.into()));
    }
    (ColumnHead::new(column, facts, extent), encoded)
}

/// Returns the length of the text in row order, if that is worth storing.
fn row_text_bytes(column: &Column) -> Option<u32> {
    let values = &column.values;
    let codes = &column.codes;
    if values.text.len() + 4 * values.ends.len() < SCATTERED_BYTES_MIN {
        return None;
    }
    let jumps = codes
        .iter()
        .zip(codes.iter().skip(1))
        .filter(|(one, next)| one.abs_diff(*next) > values.len() / 64);
    let is_scattered = jumps.count() > codes.len() / 16;
    if !is_scattered {
        return None;
    }

    let bytes: usize = codes.iter().map(|code| values.bytes(code).len()).sum();
    if bytes > ROW_TEXT_GROWTH_MAX * values.text.len() {
        return None;
    }
    bytes.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns 1,000 rows of a number and a mostly distinct text, which the last 100 rows lack.
    fn numbers_and_scattered_texts() -> Table {
        let line = |row: u32| {
            if row < 900 {
                format!("{row};Köp {}\n", row * 7_919 % 701)
            } else {
                format!("{row};\n")
            }
        };
        let file = format!("nr;text\n{}", (0..1_000).map(line).collect::<String>());
        crate::read(file.as_bytes(), crate::Hint::default()).unwrap().remove(0)
    }

    #[test]
    fn only_a_column_of_scattered_texts_is_also_stored_in_row_order() {
        let table = numbers_and_scattered_texts();

        let encoder = Encoder::new(&table);

        let has_row_text = encoder.layouts.iter().map(|(extent, _)| extent.row_text_bytes > 0);
        assert_eq!(has_row_text.collect::<Vec<_>>(), [false, true]);
        assert_eq!(encoder.bytes(), table.encode().len() as u64);
    }

    #[test]
    fn an_owned_table_is_written_like_a_borrowed_one() {
        let table = numbers_and_scattered_texts();
        let expected = table.encode();

        let mut written = Vec::new();
        Encoder::owning(table).write_and_free(&mut written).unwrap();

        assert_eq!(written, expected);
    }

    #[test]
    fn the_text_in_row_order_gives_the_same_rows_as_the_dictionary() {
        let table = numbers_and_scattered_texts();
        let stored = crate::TableFile::of(&table);

        for parameter in
            [("_after", "0"), ("_after", "850"), ("_sort_desc", "text"), ("text__contains", "7")]
        {
            let request = stored.request([parameter]).unwrap();
            let batch = stored.run(&request).unwrap().next_batch().unwrap().unwrap();
            let in_memory = table.query(&request.query).unwrap();

            assert!(batch.page().rows().flatten().eq(in_memory.rows().flatten()), "{parameter:?}");
        }
    }
}
