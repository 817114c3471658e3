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

/// The distinct values of a chunk, and for each page the index of each code's value among them.
fn dictionary<'a>(pages: &[TextPage<'a>]) -> Option<(Vec<&'a str>, Vec<Vec<u32>>)> {
    let mut known = HashMap::<_, _, RandomState>::default();
    let mut values = Vec::new();
    let mut index = |value: Option<&'a str>| {
        let Some(value) = value else { return Some(0) };
        let index = *known.entry(value).or_insert_with(|| {
            values.push(value);
            values.len() - 1
        });
        if index < DICTIONARY_VALUES_MAX { u32::try_from(index).ok() } else { None }
    };
    let indices = pages
        .iter()
        .map(|page| page.values.iter().copied().map(&mut index).collect())
        .collect::<Option<_>>()?;
    (!values.is_empty()).then_some((values, indices))
}

/// Appends texts in the PLAIN encoding.
fn plain(values: &[&str], out: &mut Vec<u8>) -> Result<()> {
    out.reserve(values.iter().map(|value| value.len() + 4).sum());
    for value in values {
        out.extend(u32::try_from(value.len())?.to_le_bytes());
        out.extend_from_slice(value.as_bytes());
    }
    Ok(())
}

/// Appends numbers of at most 16 bits as one bit-packed run of the RLE encoding.
fn packed(numbers: &[u32], bits: u8, out: &mut Vec<u8>) {
    let mut header = numbers.len().div_ceil(8) << 1 | 1;
    while header > 0 {
        out.push(header.to_le_bytes()[0] & 0x7f | u8::from(header > 0x7f) << 7);
        header >>= 7;
    }
    for group in numbers.chunks(8) {
        let all = group.iter().rfold(0, |all, number| all << bits | u128::from(*number));
        out.extend(all.to_le_bytes().iter().take(bits.into()));
    }
}

impl TextPage<'_> {
    /// Returns the definition levels with their length, and the codes of the cells that are not null.
    fn levels(&self) -> Result<(Vec<u8>, Vec<u32>)> {
        let mut codes: Vec<u32> = (0..self.rows).map(|row| self.column.code(row)).collect();
        let present: Vec<bool> = self.values.iter().map(Option::is_some).collect();
        let is_present = |code: &u32| present.get(*code as usize) == Some(&true);
        let mut levels = Vec::new();
        packed(
            &codes.iter().map(|code| is_present(code).into()).collect::<Vec<_>>(),
            1,
            &mut levels,
        );
        codes.retain(is_present);
        Ok(([&u32::try_from(levels.len())?.to_le_bytes(), &*levels].concat(), codes))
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

    let dictionary = dictionary(pages);
    let mut encodings = vec![Encoding::PLAIN, Encoding::RLE];
    let mut data_offset = 0;
    let mut unpacked = 0;
    let mut rows = 0;
    let mut nulls = 0;

    if let Some((values, _)) = &dictionary {
        let mut bytes = Vec::new();
        plain(values, &mut bytes)?;
        let buf = zstd.compress(&bytes)?.into();
        let num_values = values.len().try_into()?;
        let page =
            Page::DictionaryPage { buf, num_values, encoding: Encoding::PLAIN, is_sorted: false };
        let written = writer.write_page(CompressedPage::new(page, bytes.len()))?;
        data_offset = written.bytes_written;
        unpacked = written.uncompressed_size;
        encodings.push(Encoding::RLE_DICTIONARY);
    }

    for (number, page) in pages.iter().enumerate() {
        let (mut bytes, codes) = page.levels()?;
        rows += page.rows;
        nulls = nulls + page.rows - codes.len();
        let indexed =
            dictionary.as_ref().and_then(|(values, all)| Some((values, all.get(number)?)));
        let encoding = if let Some((values, indices)) = indexed {
            let bits = u8::try_from(values.len().next_power_of_two().ilog2().max(1))?;
            let index = |code: u32| indices.get(code as usize).copied().unwrap_or_default();
            bytes.push(bits);
            packed(&codes.into_iter().map(index).collect::<Vec<_>>(), bits, &mut bytes);
            Encoding::RLE_DICTIONARY
        } else {
            let values = codes.iter().filter_map(|code| *page.values.get(*code as usize)?);
            plain(&values.collect::<Vec<_>>(), &mut bytes)?;
            Encoding::PLAIN
        };

        let page = Page::DataPage {
            buf: zstd.compress(&bytes)?.into(),
            num_values: page.rows.try_into()?,
            encoding,
            def_level_encoding: Encoding::RLE,
            rep_level_encoding: Encoding::RLE,
            statistics: None,
        };
        unpacked += writer.write_page(CompressedPage::new(page, bytes.len()))?.uncompressed_size;
    }

    let chunk = Bytes::from(sink.into_inner()?);
    let metadata = ColumnChunkMetaData::builder(column)
        .set_compression(Compression::ZSTD(ZstdLevel::default()))
        .set_encodings(encodings)
        .set_num_values(rows.try_into()?)
        .set_total_compressed_size(chunk.len().try_into()?)
        .set_total_uncompressed_size(unpacked.try_into()?)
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
