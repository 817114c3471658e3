//! The stored form of a table, written once after parsing and then queried in place.
//!
//! A JSON head is followed by four arrays for each column: the end of each distinct value, the text
//! of those values, the code of each row and, for a column with many distinct numbers, the amount in
//! each row. Numbers are little-endian and have a fixed width, so any cell can be found by its row.
//!
//! A large dictionary whose values are scattered over the rows is followed by the text of each row and
//! its ends, so that reading many rows is sequential.
//!
//! A table that is too large for memory is [streamed](stream) in another order: the head comes last,
//! and the text of each column precedes its ends.
//!
//! Invariant: the bytes may come from a process that has parsed malicious files, so the head is
//! validated here, and the arrays as they are read.

pub(crate) mod encoder;
pub(crate) mod stream;

use core::ops::Range;
use std::collections::BTreeSet;
use std::io;

use serde::{Deserialize, Serialize};

use crate::limits::{
    CELLS_MAX, COLUMNS_MAX, COMBINED_PARTS_MAX, EXACT_DIGITS_MAX, PARSED_NUMBERS_MAX,
    STORED_HEAD_BYTES_MAX, UNSORTED_VALUES,
};
use crate::model::column::{Column, Heading, Values};
use crate::model::crs::Crs;
use crate::model::infer::{Clues, Notation};
use crate::model::leftovers::Leftovers;
use crate::model::table::{BrokenRows, HeadRow, Hidden, Table};
use crate::schema::{ChartChoice, Dialect, Meaning, Status, TableSchema};
use crate::store::Storage;
use crate::store::day_index::INDEXED_COLUMNS_MAX;
use crate::store::field::{Facts, Field};
use crate::store::ranking::RankingCache;
use crate::text::kind::Kind;
use crate::text::sentence::Sentence;
use crate::text::warning::Warning;

/// The first bytes. Another format gets another number.
const BEGINNING: &[u8; 13] = b"dela table 3\n";

/// The first bytes of a table with an unsorted column. Releases up to 0.5.0 would take that column
/// for sorted. They do not know these bytes, and so read the original file again.
const BEGINNING_UNSORTED: &[u8; 13] = b"dela table 4\n";

/// The length of the head that stands first in a streamed table. The real one is in the last bytes.
const STREAMED: u64 = 0;

/// Why bytes are no table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Damaged {
    /// They are of another version, or something else altogether.
    #[error("the stored table is not in this version's format: read the original file again")]
    Form,
    /// They contradict themselves or end too early.
    #[error("the stored table is damaged: read the original file again")]
    Content,
}

impl From<Damaged> for io::Error {
    fn from(damage: Damaged) -> Self {
        Self::new(io::ErrorKind::InvalidData, damage)
    }
}

/// Everything but the arrays.
#[derive(Serialize, Deserialize)]
struct Head<T> {
    /// The table without its columns.
    table: T,
    schema: TableSchema,
    columns: Vec<ColumnHead>,
    /// See [`Layout::part_ends`].
    #[serde(default, skip_serializing_if = "is_default")]
    part_ends: Vec<u32>,
    /// The length of the [list of equal rows](super::copies) after the arrays, if there is one.
    #[serde(default, skip_serializing_if = "is_default")]
    copies_bytes: Option<u64>,
}

/// The fields of a table, apart from its columns.
#[derive(Serialize, Deserialize)]
#[serde(remote = "Table")]
struct TableFields {
    title: Option<String>,
    source: String,
    status: Status,
    dialect: Dialect,
    #[serde(skip)]
    columns: Vec<Column>,
    rows: usize,
    is_cut: bool,
    primary_key: Vec<String>,
    chart: ChartChoice,
    #[serde(default, skip_serializing_if = "is_default")]
    chart_title: Option<String>,
    notes: Vec<Sentence>,
    warnings: Vec<Warning>,
    hidden: Vec<Hidden>,
    head: Vec<HeadRow>,
    #[serde(skip)]
    row_numbers: Vec<usize>,
    #[serde(skip)]
    hidden_row_numbers: Vec<usize>,
    #[serde(skip)]
    broken_rows: BrokenRows,
    #[serde(skip)]
    leftovers: Leftovers,
}

#[derive(Serialize)]
struct FieldsOf<'a>(#[serde(with = "TableFields")] &'a Table);

#[derive(Deserialize)]
struct Fields(#[serde(with = "TableFields")] Table);

#[derive(Serialize, Deserialize)]
struct ColumnHead {
    name: String,
    key: String,
    #[serde(default, skip_serializing_if = "is_default")]
    unit: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    description: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    meaning: Meaning,
    #[serde(default, skip_serializing_if = "is_default")]
    declared: Option<Kind>,
    #[serde(default, skip_serializing_if = "is_default")]
    crs: Option<Crs>,
    kind: Kind,
    #[serde(default, skip_serializing_if = "is_default")]
    notation: Notation,
    clues: Clues,
    #[serde(default, skip_serializing_if = "is_default")]
    header: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    file_unit: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    title: Option<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    missing_values: BTreeSet<String>,
    ranked: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    odd: u32,
    #[serde(default, skip_serializing_if = "is_default")]
    is_unsorted: bool,
    facts: Facts,
    extent: Extent,
}

/// Keeps the head of a wide table short.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// The position and the lengths of a column's arrays.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Extent {
    /// Where the first array begins.
    #[serde(skip)]
    start: u64,
    #[serde(skip)]
    is_text_first: bool,
    /// The number of distinct values, and their total length.
    pub(crate) values: u32,
    pub(crate) text_bytes: u32,
    /// How many rows have a code, and the code of all later rows.
    pub(crate) coded_rows: u32,
    pub(crate) rest: u32,
    /// The bytes of each amount: 4, 8 or 16, or 0 if none are stored. The least number of that
    /// width stands for no amount.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) amount_width: u8,
    /// The length of the text in row order, or 0 if none is stored.
    #[serde(default, skip_serializing_if = "is_default")]
    row_text_bytes: u32,
}

impl Extent {
    /// Returns the bytes of each code.
    pub(crate) const fn code_width(&self) -> u8 {
        match self.values {
            0..=0x100 => 1,
            0x101..=0x1_0000 => 2,
            _ => 4,
        }
    }

    pub(crate) fn ends_at(&self) -> u64 {
        self.start + if self.is_text_first { u64::from(self.text_bytes) } else { 0 }
    }

    pub(crate) fn text_at(&self) -> u64 {
        self.start + if self.is_text_first { 0 } else { 4 * u64::from(self.values) }
    }

    pub(crate) fn codes_at(&self) -> u64 {
        self.start + 4 * u64::from(self.values) + u64::from(self.text_bytes)
    }

    pub(crate) fn amounts_at(&self) -> u64 {
        self.codes_at() + u64::from(self.coded_rows) * u64::from(self.code_width())
    }

    fn amounts_end(&self) -> u64 {
        self.amounts_at() + u64::from(self.coded_rows) * u64::from(self.amount_width)
    }

    /// Returns the text in row order, as a dictionary whose codes are the rows.
    pub(crate) fn by_row(&self) -> Option<Self> {
        (self.row_text_bytes > 0).then(|| Self {
            start: self.amounts_end(),
            values: self.coded_rows,
            text_bytes: self.row_text_bytes,
            ..stream::EMPTY
        })
    }

    fn end(&self) -> u64 {
        self.by_row().map_or_else(|| self.amounts_end(), |it| it.codes_at())
    }
}

/// The validated head of a stored table.
#[derive(Debug)]
pub(crate) struct Layout {
    /// The table without its rows.
    pub(crate) outline: Table,
    pub(crate) schema: TableSchema,
    pub(crate) rows: usize,
    pub(crate) fields: Vec<Field>,
    pub(crate) extents: Vec<Extent>,
    pub(crate) head_bytes: usize,
    /// In a combined table, the row after the last of each file. Empty in other tables.
    pub(crate) part_ends: Vec<u32>,
    pub(crate) copies: Range<u64>,
    pub(crate) ranking_cache: RankingCache,
}

impl Table {
    /// Writes the table in its stored form, which [`TableFile`](crate::TableFile) queries.
    pub fn encode(&self) -> Vec<u8> {
        let encoder = encoder::Encoder::new(self);
        let mut bytes = Vec::with_capacity(usize::try_from(encoder.bytes()).unwrap_or_default());
        encoder.write(&mut bytes).expect("writing to memory cannot fail");
        bytes
    }

    /// Reads a table that [`Table::encode`] wrote.
    pub fn decode(bytes: &[u8]) -> Result<Self, Damaged> {
        if !bytes.first_chunk().is_some_and(is_known_beginning) {
            return Err(Damaged::Form);
        }
        let layout = Layout::read(&bytes, 0..bytes.len() as u64);
        layout.and_then(|layout| layout.load(&bytes)).map_err(|_| Damaged::Content)
    }
}

fn is_known_beginning(beginning: &[u8; 13]) -> bool {
    [BEGINNING, BEGINNING_UNSORTED].contains(&beginning)
}

/// Appends the first `WIDTH` bytes that `encode` gives for each number.
fn append<const WIDTH: usize, const ALL: usize>(
    bytes: &mut Vec<u8>,
    numbers: &[u32],
    encode: impl Fn(u32) -> [u8; ALL],
) {
    let start = bytes.len();
    bytes.resize(start + numbers.len() * WIDTH, 0);
    let (slots, _) = bytes.split_at_mut(start).1.as_chunks_mut::<WIDTH>();
    for (slot, number) in slots.iter_mut().zip(numbers) {
        *slot = encode(*number).first_chunk().copied().unwrap_or(*slot);
    }
}

fn append_codes(bytes: &mut Vec<u8>, codes: &[u32], width: u8) {
    match width {
        1 => append::<1, 4>(bytes, codes, u32::to_le_bytes),
        2 => append::<2, 4>(bytes, codes, u32::to_le_bytes),
        _ => append::<4, 4>(bytes, codes, u32::to_le_bytes),
    }
}

/// Returns the bytes that hold every amount up to this size.
pub(crate) fn amount_width(greatest: u128) -> u8 {
    if i32::try_from(greatest).is_ok() {
        4
    } else if i64::try_from(greatest).is_ok() {
        8
    } else {
        16
    }
}

/// Drops the indexes of days that exceed their limit.
fn with_few_indexes(mut columns: Vec<ColumnHead>) -> Vec<ColumnHead> {
    let indexed = columns.iter_mut().filter(|column| column.facts.days.is_some());
    indexed.skip(INDEXED_COLUMNS_MAX).for_each(|column| column.facts.days = None);
    columns
}

impl ColumnHead {
    fn new(column: &Column, facts: Facts, extent: Extent) -> Self {
        Self {
            name: column.heading.name.clone(),
            key: column.key.clone(),
            unit: column.heading.unit.clone(),
            description: column.heading.description.clone(),
            meaning: column.heading.meaning.clone(),
            crs: column.heading.crs,
            declared: column.heading.declared,
            kind: column.kind,
            notation: column.notation,
            clues: column.clues,
            header: column.header.clone(),
            file_unit: column.file_unit.clone(),
            title: column.title.clone(),
            missing_values: column.missing_values.clone(),
            ranked: column.ranked,
            odd: column.odd,
            is_unsorted: column.is_unsorted,
            facts,
            extent,
        }
    }

    fn is_sound(&self, rows: usize) -> bool {
        let Extent { values, coded_rows, rest, amount_width, .. } = self.extent;
        let coded_rows = coded_rows as usize;
        let has_amounts = amount_width > 0;
        let needs_amounts = self.kind == Kind::Number && self.ranked > PARSED_NUMBERS_MAX;
        let classes_fit_dictionary =
            self.ranked.checked_add(self.odd).is_some_and(|count| count <= values);
        let every_row_has_code = coded_rows == rows || (coded_rows < rows && rest < values);
        let may_be_unsorted = !self.kind.has_ranks() && values <= *UNSORTED_VALUES.end();

        classes_fit_dictionary
            && every_row_has_code
            && [0, 4, 8, 16].contains(&amount_width)
            && has_amounts == needs_amounts
            && (!self.is_unsorted || may_be_unsorted)
            && self.facts.distinct == values
            && self.facts.days.as_ref().is_none_or(|days| days.is_sound(self.ranked))
            && self.facts.value_type.scale().is_none_or(|scale| scale <= EXACT_DIGITS_MAX)
    }

    fn into_field(self) -> Field {
        let heading = Heading {
            name: self.name,
            unit: self.unit,
            description: self.description,
            meaning: self.meaning,
            crs: self.crs,
            declared: self.declared,
            corrected_name: None,
        };
        let column = Column {
            key: self.key,
            kind: self.kind,
            writing: self.notation.writing(),
            notation: self.notation,
            clues: self.clues,
            header: self.header,
            file_unit: self.file_unit,
            title: self.title,
            missing_values: self.missing_values,
            ranked: self.ranked,
            odd: self.odd,
            is_unsorted: self.is_unsorted,
            ..Column::unsorted(heading, Values::default(), Vec::new(), false)
        };
        Field::new(column, self.facts)
    }
}

impl Layout {
    /// Reads the head of the table that takes this range of the storage.
    pub(crate) fn read(storage: &dyn Storage, range: Range<u64>) -> io::Result<Self> {
        let mut beginning = [0; BEGINNING.len()];
        storage.read_at(range.start, &mut beginning)?;
        if !is_known_beginning(&beginning) {
            return Err(Damaged::Form.into());
        }

        let read_length = |offset: u64| {
            let mut bytes = [0; 8];
            storage.read_at(offset, &mut bytes).map(|()| u64::from_le_bytes(bytes))
        };
        // The head's length takes eight bytes. A streamed table has its head and that length last.
        let body_start = range.start + beginning.len() as u64 + 8;
        let mut head_length = read_length(body_start - 8)?;
        let is_streamed = head_length == STREAMED;
        let body_end = range.end.saturating_sub(if is_streamed { 8 } else { 0 });
        if is_streamed {
            head_length = read_length(body_end)?;
        }
        let head_bytes = usize::try_from(head_length).unwrap_or(usize::MAX);
        if head_bytes > STORED_HEAD_BYTES_MAX || head_length > body_end.saturating_sub(body_start) {
            return Err(Damaged::Content.into());
        }

        let (head_start, arrays) = if is_streamed {
            (body_end - head_length, body_start..body_end - head_length)
        } else {
            (body_start, body_start + head_length..body_end)
        };

        let mut json = vec![0; head_bytes];
        storage.read_at(head_start, &mut json)?;
        let head: Head<Fields> = serde_json::from_slice(&json).map_err(|_| Damaged::Content)?;
        let Head { table: Fields(mut outline), schema, columns, part_ends, copies_bytes } = head;
        let rows = core::mem::take(&mut outline.rows);
        let is_sound = columns.len() <= COLUMNS_MAX
            && rows <= CELLS_MAX
            && part_ends.len() <= COMBINED_PARTS_MAX
            && columns.iter().all(|column| column.is_sound(rows));
        if !is_sound {
            return Err(Damaged::Content.into());
        }

        let mut fields = Vec::new();
        let mut extents = Vec::new();
        let mut offset = arrays.start;
        for (index, column) in columns.into_iter().enumerate() {
            let extent = Extent { start: offset, is_text_first: is_streamed, ..column.extent };
            offset = extent.end();
            let mut field = column.into_field();
            field.column.maps_to =
                schema.columns.get(index).and_then(|stated| stated.maps_to.clone());
            outline.columns.push(field.column.with_cells(Values::default(), Vec::new(), (0, 0)));
            fields.push(field);
            extents.push(extent);
        }

        if offset.checked_add(copies_bytes.unwrap_or(0)) != Some(arrays.end) {
            return Err(Damaged::Content.into());
        }
        let copies = if copies_bytes.is_some() { offset..arrays.end } else { 0..0 };
        let ranking_cache = RankingCache::default();
        Ok(Self {
            outline,
            schema,
            rows,
            fields,
            extents,
            head_bytes,
            part_ends,
            copies,
            ranking_cache,
        })
    }
}
