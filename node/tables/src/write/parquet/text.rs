//! Encodes a column chunk of text from the dictionaries of its batches.
//!
//! The library's writer clones, hashes and compares every cell, which doubles the time of a download.
//! This does so once for each distinct value of a batch, and leaves headers and metadata to the library.

use std::collections::HashMap;
use std::io::Write;

use ::parquet::basic::{Compression, Encoding, ZstdLevel};
use ::parquet::column::page::{CompressedPage, Page, PageWriter as _};
use ::parquet::column::writer::ColumnCloseResult;
use ::parquet::errors::Result;
use ::parquet::file::metadata::ColumnChunkMetaData;
use ::parquet::file::statistics::Statistics;
use ::parquet::file::writer::{SerializedPageWriter, SerializedRowGroupWriter, TrackedWrite};
use ::parquet::schema::types::ColumnDescPtr;
use bytes::Bytes;
use foldhash::fast::RandomState;

use crate::model::column::Column;

/// A chunk with more distinct values than this has no dictionary.
const DICTIONARY_VALUES_MAX: usize = 20_000;

/// The least and the greatest value are left out of the footer if either is longer than this.
const BOUND_BYTES_MAX: usize = 64;

/// The cells of one batch, which become one page.
pub(super) struct TextPage<'a> {
    pub(super) column: &'a Column,
    pub(super) rows: usize,
    /// The value of each code.
    pub(super) values: Vec<Option<&'a str>>,
}

/// The distinct values of a chunk.
struct Dictionary<'a> {
    values: Vec<&'a str>,
    /// For each page, the index of each code's value.
    indices_by_page: Vec<Vec<u32>>,
}

impl<'a> Dictionary<'a> {
    /// Returns `None` if the pages have no values, or too many.
    fn of(pages: &[TextPage<'a>]) -> Option<Self> {
        let mut index_by_value = HashMap::<_, _, RandomState>::default();
        let mut values = Vec::new();
        let mut index_of = |value: Option<&'a str>| {
            // The index of a null is never written.
            let Some(value) = value else { return Some(0) };
            let index = *index_by_value.entry(value).or_insert_with(|| {
                values.push(value);
                values.len() - 1
            });
            if index < DICTIONARY_VALUES_MAX { u32::try_from(index).ok() } else { None }
        };

        let mut indices_by_page = Vec::new();
        for page in pages {
            indices_by_page
                .push(page.values.iter().copied().map(&mut index_of).collect::<Option<_>>()?);
        }
        (!values.is_empty()).then_some(Self { values, indices_by_page })
    }
}

/// Appends texts in the PLAIN encoding.
fn append_plain(values: &[&str], out: &mut Vec<u8>) -> Result<()> {
    out.reserve(values.iter().map(|value| value.len() + 4).sum());
    for value in values {
        out.extend(u32::try_from(value.len())?.to_le_bytes());
        out.extend_from_slice(value.as_bytes());
    }
    Ok(())
}

/// Appends numbers of at most 16 bits as one bit-packed run of the RLE encoding.
fn append_bit_packed(numbers: &[u32], bits: u8, out: &mut Vec<u8>) {
    // The header is a varint of the number of groups of eight, with a low bit for bit-packing.
    let mut header = numbers.len().div_ceil(8) << 1 | 1;
    while header > 0 {
        let continues = u8::from(header > 0x7f) << 7;
        out.push(header.to_le_bytes()[0] & 0x7f | continues);
        header >>= 7;
    }

    // Eight numbers fill `bits` bytes, with the first number in the lowest bits.
    for group in numbers.chunks(8) {
        let packed = group.iter().rfold(0, |packed, number| packed << bits | u128::from(*number));
        out.extend(packed.to_le_bytes().iter().take(bits.into()));
    }
}

impl TextPage<'_> {
    /// Returns the definition levels with their length, and the codes of the cells that are not null.
    fn levels(&self) -> Result<(Vec<u8>, Vec<u32>)> {
        let mut codes: Vec<u32> = (0..self.rows).map(|row| self.column.code(row)).collect();
        let present: Vec<bool> = self.values.iter().map(Option::is_some).collect();
        let is_present = |code: &u32| present.get(*code as usize) == Some(&true);

        // A definition level is one bit: 1 for a value and 0 for null.
        let levels: Vec<u32> = codes.iter().map(|code| is_present(code).into()).collect();
        let mut packed = Vec::new();
        append_bit_packed(&levels, 1, &mut packed);
        let length = u32::try_from(packed.len())?.to_le_bytes();

        codes.retain(is_present);
        Ok(([&length, &*packed].concat(), codes))
    }

    /// Appends the values with these codes, by their indices if the chunk has a dictionary.
    fn append_values(
        &self,
        codes: Vec<u32>,
        dictionary: Option<&Dictionary<'_>>,
        page_number: usize,
        out: &mut Vec<u8>,
    ) -> Result<Encoding> {
        if let Some(dictionary) = dictionary
            && let Some(indices) = dictionary.indices_by_page.get(page_number)
        {
            let index_bits =
                u8::try_from(dictionary.values.len().next_power_of_two().ilog2().max(1))?;
            let index_of = |code: u32| indices.get(code as usize).copied().unwrap_or_default();
            out.push(index_bits);
            append_bit_packed(
                &codes.into_iter().map(index_of).collect::<Vec<_>>(),
                index_bits,
                out,
            );
            return Ok(Encoding::RLE_DICTIONARY);
        }

        let values = codes.iter().filter_map(|code| *self.values.get(*code as usize)?);
        append_plain(&values.collect::<Vec<_>>(), out)?;
        Ok(Encoding::PLAIN)
    }
}

fn statistics(pages: &[TextPage<'_>], nulls: usize) -> Statistics {
    let values = || pages.iter().flat_map(|page| page.values.iter().flatten().copied());
    let bounds = values().min().zip(values().max());
    let bounds = bounds.filter(|(min, max)| min.len().max(max.len()) <= BOUND_BYTES_MAX);
    let (min, max) = bounds.map(|(min, max)| (min.into(), max.into())).unzip();
    Statistics::byte_array(min, max, None, Some(nulls as u64), false)
}

/// Writes the next column of a row group.
pub(super) fn write<W: Write + Send>(
    pages: &[TextPage<'_>],
    column: ColumnDescPtr,
    group: &mut SerializedRowGroupWriter<'_, W>,
) -> Result<()> {
    let mut sink = TrackedWrite::new(Vec::new());
    let mut writer = SerializedPageWriter::new(&mut sink);
    let mut zstd = zstd::bulk::Compressor::new(ZstdLevel::default().compression_level())?;

    let dictionary = Dictionary::of(pages);
    let mut encodings = vec![Encoding::PLAIN, Encoding::RLE];
    let mut data_offset = 0;
    let mut uncompressed_bytes = 0;
    let mut rows = 0;
    let mut nulls = 0;

    if let Some(Dictionary { values, .. }) = &dictionary {
        let mut bytes = Vec::new();
        append_plain(values, &mut bytes)?;
        let buf = zstd.compress(&bytes)?.into();
        let num_values = values.len().try_into()?;
        let page =
            Page::DictionaryPage { buf, num_values, encoding: Encoding::PLAIN, is_sorted: false };
        let written = writer.write_page(CompressedPage::new(page, bytes.len()))?;
        data_offset = written.bytes_written;
        uncompressed_bytes = written.uncompressed_size;
        encodings.push(Encoding::RLE_DICTIONARY);
    }

    for (page_number, page) in pages.iter().enumerate() {
        let (mut bytes, codes) = page.levels()?;
        rows += page.rows;
        nulls = nulls + page.rows - codes.len();
        let encoding = page.append_values(codes, dictionary.as_ref(), page_number, &mut bytes)?;

        let page = Page::DataPage {
            buf: zstd.compress(&bytes)?.into(),
            num_values: page.rows.try_into()?,
            encoding,
            def_level_encoding: Encoding::RLE,
            rep_level_encoding: Encoding::RLE,
            statistics: None,
        };
        uncompressed_bytes +=
            writer.write_page(CompressedPage::new(page, bytes.len()))?.uncompressed_size;
    }

    let chunk = Bytes::from(sink.into_inner()?);
    let metadata = ColumnChunkMetaData::builder(column)
        .set_compression(Compression::ZSTD(ZstdLevel::default()))
        .set_encodings(encodings)
        .set_num_values(rows.try_into()?)
        .set_total_compressed_size(chunk.len().try_into()?)
        .set_total_uncompressed_size(uncompressed_bytes.try_into()?)
        .set_dictionary_page_offset(dictionary.map(|_| 0))
        .set_data_page_offset(data_offset.try_into()?)
        .set_statistics(statistics(pages, nulls))
        .build()?;

    let closed = ColumnCloseResult {
        bytes_written: chunk.len() as u64,
        rows_written: rows as u64,
        metadata,
        bloom_filter: None,
        column_index: None,
        offset_index: None,
    };
    group.append_column(&chunk, closed)
}

#[cfg(test)]
mod tests {
    use crate::{Export, ExportFormat, Hint, Table, TableFile, read};

    fn export_parquet(table: &Table) -> Vec<u8> {
        let file = TableFile::of(table);
        let rows = file.run(&file.request([("_limit", "200000")]).unwrap()).unwrap();
        let mut export = Export::new(rows, ExportFormat::Parquet, &[]).unwrap();
        core::iter::from_fn(|| export.next_chunk().unwrap()).flatten().collect()
    }

    #[test]
    fn text_with_nulls_is_read_back_with_and_without_a_dictionary() {
        // The column with most distinct values gets no dictionary. Every seventh row has nulls.
        let distinct_values_by_column = [2, 257, 17_000, 140_000];
        let line = |row: u32| {
            let cell = |distinct| {
                if row % 7 == 6 { String::new() } else { format!("å {}", row % distinct) }
            };
            format!("rad;{}\n", distinct_values_by_column.map(cell).join(";"))
        };
        let text = "A;B;C;D;E\n".to_owned() + &(0..140_001).map(line).collect::<String>();
        let table = read(text.as_bytes(), Hint::default()).unwrap().remove(0);

        let read_back = read(&export_parquet(&table), Hint::default()).unwrap().remove(0);

        assert_eq!(read_back.rows(), 140_001);
        for row in 0..table.rows() {
            assert!(read_back.row(row).eq(table.row(row)), "row {row}");
        }
    }
}
