//! The binary serialisation of a table, written once after parsing and then loaded for queries.
//!
//! Invariant: decoding returns the table that was encoded, or an error. The bytes may come from a
//! process that has parsed malicious files, so every field is validated.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::column::{Column, Heading, Values};
use crate::kind::Kind;
use crate::kind::infer::{Clues, Notation};
use crate::limits::{CELLS_MAX, COLUMNS_MAX};
use crate::read::zip::place;
use crate::schema::{ChartChoice, Dialect, Meaning, Status};
use crate::sentence::Sentence;
use crate::table::{HeadRow, Hidden, Table};
use crate::warning::Warning;

/// What such bytes begin with. Another form gets another number.
const BEGINNING: &[u8] = b"dela table 2\n";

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

/// All but the values.
#[derive(Serialize, Deserialize)]
struct Head<T> {
    /// The table without its columns.
    table: T,
    columns: Vec<ColumnHead>,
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
    notes: Vec<Sentence>,
    warnings: Vec<Warning>,
    hidden: Vec<Hidden>,
    head: Vec<HeadRow>,
    #[serde(skip)]
    row_numbers: Vec<usize>,
}

#[derive(Serialize)]
struct FieldsOf<'a>(#[serde(with = "TableFields")] &'a Table);

#[derive(Deserialize)]
struct Fields(#[serde(with = "TableFields")] Table);

#[derive(Serialize, Deserialize)]
struct ColumnHead {
    name: String,
    key: String,
    unit: Option<String>,
    description: Option<String>,
    meaning: Meaning,
    declared: Option<Kind>,
    kind: Kind,
    notation: Notation,
    clues: Clues,
    header: Option<String>,
    file_unit: Option<String>,
    title: Option<String>,
    missing_values: BTreeSet<String>,
    /// The numbers of distinct, ranked and odd values, and the total length of the values.
    values: usize,
    ranked: u32,
    odd: u32,
    bytes: usize,
    /// For how many rows there is a number, and that of all others.
    codes: usize,
    rest: u32,
}

/// Returns how many bytes the number of a value takes.
const fn width(values: usize) -> usize {
    match values {
        0..=0x100 => 1,
        0x101..=0x1_0000 => 2,
        _ => 4,
    }
}

impl Table {
    /// Writes the table as bytes, shorter than its file where values repeat.
    pub fn encode(&self) -> Vec<u8> {
        let columns = self.columns.iter().map(|column| ColumnHead {
            name: column.heading.name.clone(),
            key: column.key.clone(),
            unit: column.heading.unit.clone(),
            description: column.heading.description.clone(),
            meaning: column.heading.meaning.clone(),
            declared: column.heading.declared,
            kind: column.kind,
            notation: column.notation,
            clues: column.clues,
            header: column.header.clone(),
            file_unit: column.file_unit.clone(),
            title: column.title.clone(),
            missing_values: column.missing_values.clone(),
            values: column.values.ends.len(),
            ranked: column.ranked,
            odd: column.odd,
            bytes: column.values.text.len(),
            codes: column.codes.len(),
            rest: column.rest,
        });
        let head = Head { table: FieldsOf(self), columns: columns.collect() };
        let head = serde_json::to_vec(&head).expect("texts and numbers can be written as JSON");
        let mut bytes = BEGINNING.to_vec();
        bytes.extend(u64::try_from(head.len()).unwrap_or(u64::MAX).to_le_bytes());
        bytes.extend(head);
        for column in &self.columns {
            let width = width(column.values.ends.len());
            bytes.extend(column.values.ends.iter().flat_map(|end| end.to_le_bytes()));
            bytes.extend(column.values.text.as_bytes());
            for code in &column.codes {
                bytes.extend(code.to_le_bytes().iter().take(width));
            }
        }
        bytes
    }

    /// Reads a table that [`Table::encode`] wrote.
    pub fn decode(bytes: &[u8]) -> Result<Self, Damaged> {
        let mut rest = Rest(bytes.strip_prefix(BEGINNING).ok_or(Damaged::Form)?);
        let length = rest.take(8).and_then(|length| place::<8>(length, 0));
        let head = length.and_then(|length| rest.take(length)).ok_or(Damaged::Content)?;
        let head: Head<Fields> = serde_json::from_slice(head).map_err(|_| Damaged::Content)?;
        let Head { table: Fields(table), columns } = head;
        if columns.len() > COLUMNS_MAX || table.rows > CELLS_MAX {
            return Err(Damaged::Content);
        }
        let columns = columns.into_iter().map(|column| rest.column(column, table.rows));
        let columns = columns.collect::<Option<Vec<Column>>>().ok_or(Damaged::Content)?;
        if !rest.0.is_empty() {
            return Err(Damaged::Content);
        }
        Ok(Self { columns, ..table })
    }
}

/// Bytes that are not read yet.
struct Rest<'a>(&'a [u8]);

impl<'a> Rest<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    fn column(&mut self, head: ColumnHead, rows: usize) -> Option<Column> {
        let ends = self.take(head.values.checked_mul(4)?)?;
        let ends: Vec<u32> = ends.chunks_exact(4).filter_map(little).collect();
        let text = core::str::from_utf8(self.take(head.bytes)?).ok()?.to_owned();
        let width = width(head.values);
        let codes = self.take(head.codes.checked_mul(width)?)?;
        let codes: Vec<u32> = codes.chunks_exact(width).filter_map(little).collect();
        let is_whole = ends.is_sorted()
            && ends.iter().all(|end| text.is_char_boundary(*end as usize))
            && codes.iter().all(|code| (*code as usize) < head.values)
            && head.ranked.checked_add(head.odd)? as usize <= head.values
            && (codes.len() == rows || (codes.len() < rows && (head.rest as usize) < head.values));
        let heading = Heading {
            name: head.name,
            unit: head.unit,
            description: head.description,
            meaning: head.meaning,
            declared: head.declared,
        };
        is_whole.then_some(Column {
            heading,
            key: head.key,
            kind: head.kind,
            writing: head.notation.writing(),
            notation: head.notation,
            clues: head.clues,
            header: head.header,
            file_unit: head.file_unit,
            title: head.title,
            missing_values: head.missing_values,
            values: Values { text, ends },
            codes,
            rest: head.rest,
            ranked: head.ranked,
            odd: head.odd,
        })
    }
}

/// Reads a number of up to four bytes.
fn little(bytes: &[u8]) -> Option<u32> {
    let mut four = [0; 4];
    four.get_mut(..bytes.len())?.copy_from_slice(bytes);
    Some(u32::from_le_bytes(four))
}
