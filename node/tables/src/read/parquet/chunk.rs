//! Reads the pages of one column in one row group.
//!
//! A value inside lists or maps becomes a JSON array with one level for each of them.

use std::sync::Arc;

use bytes::Bytes;
use parquet::basic::{Compression, Encoding};
use parquet::column::page::Page;
use parquet::file::metadata::ColumnChunkMetaData;
use parquet::file::serialized_reader::SerializedPageReader;

use super::encoding::{self, Input};
use super::leaf::Leaf;
use super::{Budget, Failure, spend, thrift};
use crate::model::grid::Draft;

/// Appends the rows of a chunk to a draft, and returns their number. It stops after the first page
/// that goes beyond `rows`.
pub(super) fn read(
    file: &super::Input<'_>,
    column: &ColumnChunkMetaData,
    leaf: &Leaf,
    rows: usize,
    draft: &mut Draft,
    budget: &mut Budget,
) -> Result<usize, Failure> {
    if rows == 0 {
        return Ok(0);
    }
    match column.compression() {
        Compression::BROTLI(_) => return Err(Failure::Unsupported("Brotli".to_owned())),
        Compression::LZO => return Err(Failure::Unsupported("LZO".to_owned())),
        _ => {}
    }

    // Some writers mean "no dictionary" by the offset 0.
    let dictionary_offset =
        column.dictionary_page_offset().filter(|dictionary_offset| *dictionary_offset > 0);
    let start = dictionary_offset.unwrap_or(column.data_page_offset());
    let bytes = bytes_of(file, start, column.compressed_size()).ok_or(Failure::Damaged)?;
    // The crate gets only the bytes of this chunk, so the pages begin at 0.
    let column = column
        .clone()
        .into_builder()
        .set_dictionary_page_offset(dictionary_offset.map(|_| 0))
        .set_data_page_offset(0)
        .build()?;
    let page_bytes = thrift::page_bytes(&bytes);
    spend(&mut budget.page_bytes, page_bytes.ok_or(Failure::Damaged)?)?;

    let rows_before = draft.codes.len();
    let mut chunk = Chunk {
        leaf,
        draft,
        budget,
        items: Draft::default(),
        dictionary: Vec::new(),
        cell: String::new(),
        depth: 0,
    };

    for page in SerializedPageReader::new(Arc::new(Bytes::from(bytes)), &column, rows, None)? {
        chunk.add_page(&page?)?;
        if chunk.draft.codes.len() - rows_before > rows {
            break;
        }
    }
    chunk.end_cell();
    Ok(chunk.draft.codes.len() - rows_before)
}

fn bytes_of(file: &super::Input<'_>, start: i64, length: i64) -> Option<Vec<u8>> {
    let start = usize::try_from(start).ok()?;
    file.part(start..start.checked_add(length.try_into().ok()?)?)
}

struct Chunk<'a> {
    leaf: &'a Leaf,
    draft: &'a mut Draft,
    budget: &'a mut Budget,
    /// The items of lists, as JSON. Other values go directly to `draft`.
    items: Draft,
    /// The number of each dictionary value in `draft` or `items`.
    dictionary: Vec<u32>,
    /// The array of the current row, and how many of its brackets are open.
    cell: String,
    depth: usize,
}

/// The parts of a data page.
struct Sections<'a> {
    repetitions: &'a [u8],
    definitions: &'a [u8],
    values: &'a [u8],
}

impl<'a> Sections<'a> {
    fn of(page: &'a Page, leaf: &Leaf) -> Option<Self> {
        let mut input = Input(page.buffer());

        // Version 1 puts a length before each list of levels, and omits it if its greatest level is
        // 0. Version 2 has the lengths in the page header.
        let (repetitions, definitions) = match *page {
            Page::DataPage { rep_level_encoding, def_level_encoding, .. } => {
                let mut take_levels = |greatest, encoding| match greatest {
                    0 => Some(&[][..]),
                    _ if encoding == Encoding::RLE => input.prefixed(),
                    _ => None,
                };
                let repetitions = take_levels(leaf.lists.len(), rep_level_encoding)?;
                (repetitions, take_levels(leaf.defined as usize, def_level_encoding)?)
            }
            Page::DataPageV2 { rep_levels_byte_len, def_levels_byte_len, .. } => {
                let repetitions = input.take(rep_levels_byte_len as usize)?;
                (repetitions, input.take(def_levels_byte_len as usize)?)
            }
            Page::DictionaryPage { .. } => return None,
        };
        Some(Self { repetitions, definitions, values: input.0 })
    }
}

fn decode_levels(data: &[u8], greatest: u32, count: usize) -> Result<Vec<u32>, Failure> {
    let Some(bits) = greatest.checked_ilog2() else { return Ok(vec![0; count]) };
    let levels =
        u8::try_from(bits + 1).ok().and_then(|width| encoding::decode_runs(data, width, count));
    levels.filter(|levels| levels.iter().all(|level| *level <= greatest)).ok_or(Failure::Damaged)
}

impl Chunk<'_> {
    fn add_page(&mut self, page: &Page) -> Result<(), Failure> {
        let count = page.num_values() as usize;
        spend(&mut self.budget.values, count)?;
        if count > self.budget.cells_max {
            return Err(Failure::TooLarge);
        }
        if page.is_dictionary_page() {
            self.dictionary = self.decode_values(Encoding::PLAIN, page.buffer(), count)?;
            return Ok(());
        }

        let sections = Sections::of(page, self.leaf).ok_or(Failure::Damaged)?;
        let present_level = self.leaf.defined;
        let definitions = decode_levels(sections.definitions, present_level, count)?;
        // Only an entry at the greatest definition level has a value in the page.
        let present_count = definitions.iter().filter(|level| **level == present_level).count();
        let mut values =
            self.decode_values(page.encoding(), sections.values, present_count)?.into_iter();
        let mut next_value = |level| if level == present_level { values.next() } else { None };

        if self.leaf.lists.is_empty() {
            let null = self.draft.number("");
            let codes = definitions.into_iter().map(|level| next_value(level).unwrap_or(null));
            self.draft.codes.extend_from_slice(&codes.collect::<Vec<_>>());
            return Ok(());
        }

        let lists = u32::try_from(self.leaf.lists.len()).unwrap_or(u32::MAX);
        let repetitions = decode_levels(sections.repetitions, lists, count)?;
        repetitions.into_iter().zip(definitions).try_for_each(|(repetition, definition)| {
            self.add_item(repetition as usize, definition, next_value(definition))
        })
    }

    /// Decodes values, and returns their numbers in `draft` or `items`.
    fn decode_values(
        &mut self,
        method: Encoding,
        data: &[u8],
        count: usize,
    ) -> Result<Vec<u32>, Failure> {
        match method {
            _ if count == 0 => return Ok(Vec::new()),
            Encoding::ALP => return Err(Failure::Unsupported(method.to_string())),
            Encoding::PLAIN_DICTIONARY | Encoding::RLE_DICTIONARY => {
                let (width, data) = data.split_first().ok_or(Failure::Damaged)?;
                let indices = encoding::decode_runs(data, *width, count).ok_or(Failure::Damaged)?;
                let number = |index: u32| self.dictionary.get(index as usize).copied();
                return indices
                    .into_iter()
                    .map(|index| number(index).ok_or(Failure::Damaged))
                    .collect();
            }
            _ => {}
        }

        // The values are not in the dictionary, so each is formatted and given a number.
        let leaf = self.leaf;
        let mut numbers = Vec::new();
        let mut failure = Failure::Damaged;
        let is_item = !leaf.lists.is_empty();
        let draft = if is_item { &mut self.items } else { &mut *self.draft };
        let decoded = encoding::decode_values(method, leaf.width, data, count, |bytes| {
            let text = if is_item { leaf.format.json(bytes)? } else { leaf.format.text(bytes)? };
            if let Err(cause) = spend(&mut self.budget.text_bytes, text.len()) {
                failure = cause;
                return None;
            }
            numbers.push(draft.number(&text));
            Some(())
        });
        decoded.map(|()| numbers).ok_or(failure)
    }

    /// Adds an item to the list at depth `repetition`, or begins a row if that is 0. The definition
    /// level gives the nested lists that are present.
    fn add_item(
        &mut self,
        repetition: usize,
        definition: u32,
        value: Option<u32>,
    ) -> Result<(), Failure> {
        if repetition > self.depth {
            return Err(Failure::Damaged);
        }
        if repetition == 0 {
            self.end_cell();
        }

        let length_before = self.cell.len();
        if repetition > 0 {
            self.close_lists(repetition);
            self.cell.push(',');
        }

        let mut item = value.map_or("null", |number| self.items.values.text(number));
        for level_with_items in self.leaf.lists.iter().skip(repetition) {
            if definition < *level_with_items {
                // One level short means that the list is empty. Any lower level means that it is
                // null.
                item = if definition + 1 == *level_with_items { "[]" } else { "null" };
                break;
            }
            self.cell.push('[');
            self.depth += 1;
        }
        self.cell.push_str(item);
        spend(&mut self.budget.text_bytes, self.cell.len() - length_before)
    }

    fn close_lists(&mut self, depth: usize) {
        self.cell.extend((depth..self.depth).map(|_| ']'));
        self.depth = depth;
    }

    fn end_cell(&mut self) {
        self.close_lists(0);
        if !self.cell.is_empty() {
            let number = self.draft.number(if self.cell == "null" { "" } else { &self.cell });
            self.draft.codes.push(number);
            self.cell.clear();
        }
    }
}
