//! Reads the cells of a table in pieces, whether it is stored or in memory.
//!
//! Invariant: a read that fails gives empty cells and is remembered, and [`Scan::finish`] then
//! replaces the result with the error. Algorithms therefore need no error paths of their own.

use core::cell::OnceCell;
use core::ops::Range;
use std::borrow::Cow;
use std::io;
use std::sync::LazyLock;

use super::{QueryError, Storage};
use crate::limits::CELL_BYTES_MAX;
use crate::model::column::{Column, Values};
use crate::model::reserved_columns;
use crate::model::table::Table;
use crate::model::value::{Amount, NO_AMOUNT};
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::format::{Damaged, Extent, Layout};
use crate::store::ranking::RankingCache;

/// How many rows or values are read at a time. Their codes stay in the processor's cache.
pub(crate) const BLOCK: usize = 16 * 1024;

/// The most bytes of one read, unless a single value is longer.
const READ_BYTES: u64 = 256 * 1024;

/// Ranges that are closer than this are read together, which costs less than a system call.
const GAP_BYTES: u64 = 2 * 1024;

/// Access to a table for the duration of one operation.
pub(crate) struct Scan<'t> {
    /// The table, or its outline if it is stored.
    pub(crate) table: &'t Table,
    pub(crate) rows: usize,
    layout: Option<&'t Layout>,
    storage: Option<&'t dyn Storage>,
    fault: OnceCell<io::Error>,
    /// The fields of a table in memory, which are derived on first use.
    fields: Vec<OnceCell<Box<Field>>>,
}

/// Access to one column.
#[derive(Clone, Copy)]
pub(crate) struct Cells<'s> {
    /// Its heading, type and counts. It has values and codes only if the table is in memory.
    pub(crate) column: &'s Column,
    /// Its position in the table.
    pub(crate) index: usize,
    pub(super) extent: Option<Extent>,
    scan: &'s Scan<'s>,
}

impl<'t> Scan<'t> {
    pub(crate) fn in_memory(table: &'t Table) -> Self {
        let fields = vec![OnceCell::new(); table.columns.len()];
        Self {
            table,
            rows: table.rows,
            layout: None,
            storage: None,
            fault: OnceCell::new(),
            fields,
        }
    }

    pub(crate) const fn stored(layout: &'t Layout, storage: &'t dyn Storage) -> Self {
        Self {
            table: &layout.outline,
            rows: layout.rows,
            layout: Some(layout),
            storage: Some(storage),
            fault: OnceCell::new(),
            fields: Vec::new(),
        }
    }

    /// Reads a stored table whose head is not in memory. Only [`Self::column_at`] gives its cells.
    pub(crate) fn without_head(rows: usize, storage: &'t dyn Storage) -> Self {
        static EMPTY: LazyLock<Table> = LazyLock::new(Table::empty);
        Self { rows, storage: Some(storage), ..Self::in_memory(&EMPTY) }
    }

    /// Returns the stored cells at `extent`, with the heading and type of `column`.
    pub(crate) const fn column_at<'s>(&'s self, column: &'s Column, extent: Extent) -> Cells<'s> {
        Cells { column, index: 0, extent: Some(extent), scan: self }
    }

    pub(crate) fn column(&self, index: usize) -> Option<Cells<'_>> {
        Some(match self.layout {
            Some(layout) => Cells {
                column: &layout.fields.get(index)?.column,
                index,
                extent: Some(*layout.extents.get(index)?),
                scan: self,
            },
            None => {
                Cells { column: self.table.columns.get(index)?, index, extent: None, scan: self }
            }
        })
    }

    pub(crate) const fn is_stored(&self) -> bool {
        self.storage.is_some()
    }

    /// Returns whether the table is combined from several publishers' files.
    pub(crate) fn is_combined(&self) -> bool {
        self.layout.is_some_and(|layout| !layout.part_ends.is_empty())
    }

    /// Returns the row after the last of each file, if the table is combined.
    pub(crate) fn part_ends(&self) -> &'t [u32] {
        self.layout.map_or(&[], |layout| &layout.part_ends)
    }

    /// Returns whether it is a specification's table. A multi-file table has only one publisher.
    pub(crate) fn has_publishers(&self) -> bool {
        self.is_combined()
            && self
                .table
                .columns
                .first()
                .is_some_and(|first| first.key == reserved_columns::PUBLISHER)
    }

    /// Returns the column with the period of each part, if the parts are snapshots.
    pub(crate) fn snapshot_column(&self) -> Option<Cells<'_>> {
        self.column(self.layout?.fields.iter().position(Field::names_snapshots)?)
    }

    /// Returns the column of file names, if nothing else in a multi-file table shows a row's period.
    /// A sum that must stay within one period then stays within one file.
    pub(crate) fn files_as_periods(&self) -> Option<Cells<'_>> {
        let has_time = self.layout?.fields.iter().any(Field::is_time);
        if has_time || !self.is_combined() || self.has_publishers() {
            return None;
        }
        self.named(reserved_columns::FILE).ok()
    }

    /// Returns whether a column was added when files were combined.
    pub(crate) fn is_added(&self, key: &str) -> bool {
        if self.has_publishers() {
            reserved_columns::ALL.contains(&key)
        } else {
            self.is_combined() && key == reserved_columns::FILE
        }
    }

    pub(crate) fn columns(&self) -> impl Iterator<Item = Cells<'_>> {
        (0..).map_while(|index| self.column(index))
    }

    pub(crate) fn named(&self, name: &str) -> Result<Cells<'_>, Unanswerable> {
        let found = self.table.column_index(name).and_then(|index| self.column(index));
        found.ok_or_else(|| self.table.no_column(name))
    }

    pub(crate) fn into_fault(self) -> Option<io::Error> {
        self.fault.into_inner()
    }

    /// Returns the result of the operation, unless a read failed.
    pub(crate) fn finish<T>(self, result: Result<T, Unanswerable>) -> Result<T, QueryError> {
        self.into_fault().map_or_else(|| Ok(result?), |error| Err(error.into()))
    }

    pub(crate) fn fail(&self, error: impl Into<io::Error>) {
        self.fault.get_or_init(|| error.into());
    }

    /// Reads a range into a buffer. Returns no bytes if this or an earlier read failed.
    fn read<'b>(&self, range: Range<u64>, buffer: &'b mut Vec<u8>) -> &'b [u8] {
        let (Some(storage), None) = (self.storage, self.fault.get()) else { return &[] };
        let length = usize::try_from(range.end.saturating_sub(range.start)).unwrap_or(usize::MAX);
        if length > CELL_BYTES_MAX {
            self.fail(io::ErrorKind::FileTooLarge);
            return &[];
        }
        buffer.resize(length, 0);
        match storage.read_at(range.start, buffer) {
            Ok(()) => buffer,
            Err(error) => {
                self.fail(error);
                &[]
            }
        }
    }

    /// Calls `visit` with the bytes of each range, counted from `base`. The ranges are in order.
    fn gather(&self, base: u64, mut ranges: &[Range<u64>], mut visit: impl FnMut(&[u8])) {
        let mut buffer = Vec::new();
        while let Some((first, others)) = ranges.split_first() {
            let start = first.start;
            let mut end = first.end;
            let mut range_count = 1;
            // Ranges that are close together are fetched in one read.
            for range in others {
                if range.start > end + GAP_BYTES || range.end > start + READ_BYTES {
                    break;
                }
                end = end.max(range.end);
                range_count += 1;
            }

            let bytes = self.read(base + start..base + end, &mut buffer);
            let offset_in_buffer = |offset: u64| usize::try_from(offset.checked_sub(start)?).ok();
            let (fetched_ranges, remaining_ranges) = ranges.split_at(range_count);
            for range in fetched_ranges {
                let part = offset_in_buffer(range.start).zip(offset_in_buffer(range.end));
                let part = part.and_then(|(start, end)| bytes.get(start..end));
                if part.is_none() {
                    self.fail(Damaged::Content);
                }
                visit(part.unwrap_or_default());
            }
            ranges = remaining_ranges;
        }
    }

    fn utf8<'b>(&self, bytes: &'b [u8]) -> &'b str {
        core::str::from_utf8(bytes).unwrap_or_else(|_| {
            self.fail(Damaged::Content);
            ""
        })
    }
}

impl<'s> Cells<'s> {
    /// Returns the facts about the whole column. In memory, the first call parses every value.
    pub(crate) fn field(&self) -> Option<&'s Field> {
        if let Some(layout) = self.scan.layout {
            return layout.fields.get(self.index);
        }
        let derive = || {
            Box::new(Field::in_memory(
                self.column,
                self.column.typed_values().0,
                self.column.role(),
            ))
        };
        Some(self.scan.fields.get(self.index)?.get_or_init(derive))
    }

    /// Returns the cache of a stored table.
    pub(super) fn ranking_cache(&self) -> Option<&'s RankingCache> {
        self.scan.layout.map(|layout| &layout.ranking_cache)
    }

    /// Returns whether a read has failed, so that the cells since then were empty.
    pub(super) fn has_failed(&self) -> bool {
        self.scan.fault.get().is_some()
    }

    /// Returns the number of distinct values.
    pub(crate) fn len(&self) -> u32 {
        self.extent.map_or_else(|| self.column.values.len(), |extent| extent.values)
    }

    /// Returns the text in row order, as values whose codes are the rows, if it is stored for all of
    /// these sorted rows.
    pub(crate) fn by_row(&self, rows: &[u32]) -> Option<Self> {
        let extent = self.extent?.by_row()?;
        (*rows.last()? < extent.values).then_some(Self { extent: Some(extent), ..*self })
    }

    /// Returns the number of rows of the table.
    pub(crate) const fn rows(&self) -> usize {
        self.scan.rows
    }

    /// Returns whether every row has its own value.
    pub(crate) fn is_unique(&self) -> bool {
        self.len() as usize == self.scan.rows
    }

    /// Returns the total length of the distinct values.
    pub(crate) fn text_bytes(&self) -> usize {
        self.extent.map_or(self.column.values.text.len(), |extent| extent.text_bytes as usize)
    }

    /// Returns the value with a code; an empty text if there is none.
    pub(crate) fn text(&self, code: u32) -> Cow<'s, str> {
        if self.extent.is_none() || code >= self.len() {
            return self.column.values.text(code).into();
        }
        self.values(&self.spans(&[code])).text.into()
    }

    /// Returns the sort key of a ranked value.
    pub(crate) fn number(&self, code: u32) -> Option<f64> {
        self.column.parse(&self.text(code), self.column.writing)
    }

    /// Calls `visit` with each of these codes and its value.
    pub(crate) fn each(&self, codes: Range<u32>, mut visit: impl FnMut(u32, &str)) {
        if self.extent.is_none() {
            let codes = codes.start..codes.end.min(self.len());
            return codes.for_each(|code| visit(code, self.column.values.text(code)));
        }
        self.each_run(codes, |first, run| {
            for (code, text) in (first..).zip(run.iter()) {
                visit(code, text);
            }
        });
    }

    /// Calls `visit` with consecutive runs of the values of a stored table, each after its first
    /// code.
    pub(crate) fn each_run(&self, codes: Range<u32>, mut visit: impl FnMut(u32, &Values)) {
        const RUN_VALUES: u32 = 4 * 1024;
        const RUN_BYTES: u32 = 256 * 1024;

        let mut first = codes.start;
        loop {
            let run = self.run(first..codes.end.min(first.saturating_add(RUN_VALUES)), RUN_BYTES);
            if run.ends.is_empty() {
                return;
            }
            visit(first, &run);
            first += run.len();
        }
    }

    /// Reads consecutive values: as many of `codes` as fit in `bytes_max`, and at least one unless
    /// the read fails.
    pub(crate) fn run(&self, codes: Range<u32>, bytes_max: u32) -> Values {
        let (start, mut ends) = self.ends(codes);
        let fitting_values = ends.partition_point(|end| end - start <= bytes_max);
        ends.truncate(fitting_values.max(1));
        let (Some(extent), Some(end)) = (self.extent, ends.last()) else {
            return Values::default();
        };
        let mut bytes = Vec::new();
        let file_offset = |offset: u32| extent.text_at() + u64::from(offset);
        let text = self.scan.read(file_offset(start)..file_offset(*end), &mut bytes);
        for end in &mut ends {
            *end -= start;
        }
        self.validate_values(text, ends)
    }

    /// Returns the length of the longest value.
    pub(crate) fn longest(&self) -> u32 {
        let mut longest = 0;
        let mut first = 0;
        loop {
            let (mut start, ends) = self.ends(first..first.saturating_add(1 << 14));
            if ends.is_empty() {
                return longest;
            }
            for end in ends {
                longest = longest.max(end - start);
                start = end;
                first += 1;
            }
        }
    }

    /// Returns where the first of these values of a stored table begins, and where each one ends.
    /// The positions are in order.
    fn ends(&self, codes: Range<u32>) -> (u32, Vec<u32>) {
        let codes = codes.start..codes.end.min(self.len());
        let extent = match self.extent {
            Some(extent) if !codes.is_empty() => extent,
            _ => return (0, Vec::new()),
        };
        let file_offset = |code: u32| extent.ends_at() + 4 * u64::from(code);
        let mut buffer = Vec::new();
        let bytes = self
            .scan
            .read(file_offset(codes.start.saturating_sub(1))..file_offset(codes.end), &mut buffer);
        let mut ends = bytes.as_chunks().0.iter().copied().map(u32::from_le_bytes);
        let start = if codes.start == 0 { 0 } else { ends.next().unwrap_or(0) };
        let ends: Vec<u32> = ends.collect();
        let is_sound = ends.is_sorted()
            && ends.first().is_some_and(|first| *first >= start)
            && ends.last().is_some_and(|last| *last <= extent.text_bytes);
        if !is_sound {
            self.scan.fail(Damaged::Content);
            return (0, Vec::new());
        }
        (start, ends)
    }

    /// Returns a span if it lies within the text of the values.
    fn checked_span(&self, span: Range<u64>) -> Range<u64> {
        if span.start <= span.end && span.end <= self.text_bytes() as u64 {
            return span;
        }
        self.scan.fail(Damaged::Content);
        0..0
    }

    /// Returns where the values with these sorted codes lie in the text of all values.
    pub(crate) fn spans(&self, codes: &[u32]) -> Vec<Range<u64>> {
        let Some(extent) = self.extent else {
            let end_offset =
                |code: u32| self.column.values.ends.get(code as usize).copied().unwrap_or(0);
            let span = |code: &u32| {
                code.checked_sub(1).map_or(0, end_offset).into()..end_offset(*code).into()
            };
            return codes.iter().map(span).collect();
        };

        if let Some(covering) = covering_range_if_dense(codes) {
            let (start, ends) = self.ends(covering.clone());
            let end_offset = |index: u32| ends.get(index as usize).copied().unwrap_or(start);
            let span = |index: u32| {
                index.checked_sub(1).map_or(start, end_offset).into()..end_offset(index).into()
            };
            return codes.iter().map(|code| span(code - covering.start)).collect();
        }

        // Each end takes four bytes, and a value starts where the one before it ends.
        let range = |code: u64| 4 * code.saturating_sub(1)..4 * code + 4;
        let ranges: Vec<_> = codes.iter().map(|code| range(u64::from(*code))).collect();
        let mut spans = Vec::with_capacity(codes.len());
        self.scan.gather(extent.ends_at(), &ranges, |bytes| {
            let (start, end) = bytes.split_at(bytes.len().saturating_sub(4));
            let span: Range<u64> = little_endian_u32(start).into()..little_endian_u32(end).into();
            spans.push(self.checked_span(span));
        });
        spans
    }

    /// Returns the result of `convert` for each of these sorted codes and its value.
    pub(crate) fn map<T>(&self, codes: &[u32], mut convert: impl FnMut(u32, &str) -> T) -> Vec<T> {
        let Some(extent) = self.extent else {
            return codes.iter().map(|code| convert(*code, &self.text(*code))).collect();
        };
        let mut results = Vec::with_capacity(codes.len());
        for block in codes.chunks(BLOCK) {
            let mut codes = block.iter();
            self.scan.gather(extent.text_at(), &self.spans(block), |bytes| {
                results.extend(codes.next().map(|code| convert(*code, self.scan.utf8(bytes))));
            });
        }
        results
    }

    /// Reads the values at these [spans](Cells::spans).
    pub(crate) fn values(&self, spans: &[Range<u64>]) -> Values {
        let length: u64 = spans.iter().map(|span| span.end.saturating_sub(span.start)).sum();
        let mut text = Vec::with_capacity(usize::try_from(length).unwrap_or(0).min(CELL_BYTES_MAX));
        let mut ends = Vec::with_capacity(spans.len());
        let mut add = |bytes: &[u8]| {
            text.extend_from_slice(bytes);
            ends.push(u32::try_from(text.len()).unwrap_or(u32::MAX));
        };
        if let Some(extent) = self.extent {
            self.scan.gather(extent.text_at(), spans, add);
        } else {
            let text = self.column.values.text.as_bytes();
            let to_index = |offset| usize::try_from(offset).ok();
            let bytes_of = |span: &Range<u64>| text.get(to_index(span.start)?..to_index(span.end)?);
            for span in spans {
                add(bytes_of(span).unwrap_or_default());
            }
        }
        self.validate_values(&text, ends)
    }

    fn validate_values(&self, text: &[u8], ends: Vec<u32>) -> Values {
        match simdutf8::basic::from_utf8(text) {
            Ok(text) if ends.iter().all(|end| text.is_char_boundary(*end as usize)) => {
                Values { text: text.to_owned(), ends }
            }
            _ => {
                self.scan.fail(Damaged::Content);
                Values::default()
            }
        }
    }

    /// Replaces `codes` with the codes of these rows.
    pub(crate) fn codes(&self, rows: Range<usize>, codes: &mut Vec<u32>) {
        codes.clear();
        codes.reserve(rows.len());
        let Some(extent) = self.extent else {
            self.column.codes.copy_to(rows.clone(), codes);
            return codes.resize(rows.len(), self.column.rest);
        };

        let end = rows.end.min(extent.coded_rows as usize);
        let width = extent.code_width();
        let file_offset = |row: usize| extent.codes_at() + row as u64 * u64::from(width);
        let mut buffer = Vec::new();
        for start in (rows.start..end).step_by(BLOCK) {
            let bytes = self
                .scan
                .read(file_offset(start)..file_offset(end.min(start + BLOCK)), &mut buffer);
            match width {
                1 => codes.extend(bytes.iter().copied().map(u32::from)),
                2 => codes.extend(
                    bytes.as_chunks().0.iter().map(|pair| u32::from(u16::from_le_bytes(*pair))),
                ),
                _ => codes.extend(bytes.as_chunks().0.iter().copied().map(u32::from_le_bytes)),
            }
        }

        // The fold has no early exit, so that it can be vectorised.
        let has_unknown_code =
            codes.iter().fold(0, |any, code| any | u32::from(*code >= extent.values)) > 0;
        if has_unknown_code {
            self.scan.fail(Damaged::Content);
            codes.clear();
        }
        codes.resize(rows.len(), extent.rest);
    }

    /// Replaces `codes` with the codes at some positions in a block of rows.
    pub(crate) fn codes_in(&self, block: Range<usize>, positions: &[u32], codes: &mut Vec<u32>) {
        self.codes(block, codes);
        keep_positions(codes, positions);
    }

    /// Returns the codes of these sorted rows.
    pub(crate) fn codes_at(&self, rows: &[u32]) -> Vec<u32> {
        let Some(extent) = self.extent else {
            return rows.iter().map(|row| self.column.code(*row as usize)).collect();
        };

        if let Some(covering) = covering_range_if_dense(rows) {
            let mut codes = Vec::new();
            self.codes(covering.start as usize..covering.end as usize, &mut codes);
            if rows.iter().copied().eq(covering.clone()) {
                return codes;
            }
            return rows
                .iter()
                .map(|row| {
                    codes.get((row - covering.start) as usize).copied().unwrap_or(extent.rest)
                })
                .collect();
        }

        let width = u64::from(extent.code_width());
        let stored_rows = rows.iter().take_while(|row| **row < extent.coded_rows);
        let ranges: Vec<_> =
            stored_rows.map(|row| u64::from(*row) * width..u64::from(*row + 1) * width).collect();
        let mut codes = Vec::with_capacity(rows.len());
        self.scan.gather(extent.codes_at(), &ranges, |bytes| codes.push(little_endian_u32(bytes)));
        if codes.iter().any(|code| *code >= extent.values) {
            self.scan.fail(Damaged::Content);
        }
        codes.resize(rows.len(), extent.rest);
        codes
    }

    /// Returns the number of cells without a number, if it is stored.
    pub(crate) fn gaps(&self) -> Option<u64> {
        self.extent.filter(|extent| extent.coded_rows as usize == self.scan.rows)?;
        self.field()?.facts.gaps
    }

    /// Returns whether the amount in each row is stored.
    pub(crate) fn has_amounts(&self) -> bool {
        self.extent.is_some_and(|extent| extent.amount_width > 0)
    }

    /// Replaces `amounts` with the stored amounts at some positions in a block of rows.
    pub(crate) fn amounts_in(
        &self,
        block: Range<usize>,
        positions: &[u32],
        amounts: &mut Vec<Amount>,
    ) {
        amounts.clear();
        let Some(extent) = self.extent else { return };
        let end = block.end.min(extent.coded_rows as usize);
        let width = extent.amount_width;
        let file_offset = |row: usize| extent.amounts_at() + row as u64 * u64::from(width);
        let mut buffer = Vec::new();
        let bytes =
            self.scan.read(file_offset(block.start.min(end))..file_offset(end), &mut buffer);
        match width {
            4 => {
                decode_amounts(bytes, positions, amounts, |chunk| i32::from_le_bytes(chunk).into());
            }
            8 => {
                decode_amounts(bytes, positions, amounts, |chunk| i64::from_le_bytes(chunk).into());
            }
            _ => decode_amounts(bytes, positions, amounts, i128::from_le_bytes),
        }
    }

    /// Returns the stored amounts of these sorted rows.
    pub(crate) fn amounts_at(&self, mut rows: &[u32]) -> Vec<Amount> {
        let mut all_amounts = Vec::new();
        let mut batch_amounts = Vec::new();
        while let Some(&first) = rows.first() {
            let nearby_rows;
            (nearby_rows, rows) =
                rows.split_at(rows.partition_point(|row| ((row - first) as usize) < 4 * BLOCK));
            let positions: Vec<u32> = nearby_rows.iter().map(|row| row - first).collect();
            self.amounts_in(
                first as usize..nearby_rows.last().map_or(0, |last| *last as usize + 1),
                &positions,
                &mut batch_amounts,
            );
            if all_amounts.is_empty() {
                core::mem::swap(&mut all_amounts, &mut batch_amounts);
            } else {
                all_amounts.append(&mut batch_amounts);
            }
        }
        all_amounts
    }

    /// Calls `visit` with the code of each of these rows, in the order of the file.
    pub(crate) fn each_code(&self, rows: &Bits, mut visit: impl FnMut(u32)) {
        let mut codes = Vec::new();
        rows.each_block(BLOCK, |block, positions| {
            self.codes_in(block, positions, &mut codes);
            codes.iter().copied().for_each(&mut visit);
        });
    }

    /// Keeps the rows whose code passes a test, which is called once for each distinct value.
    pub(crate) fn keep_where(&self, rows: &mut Bits, test: impl Fn(u32) -> bool) {
        let mut wanted = Bits::none(self.len() as usize);
        (0..self.len()).filter(|code| test(*code)).for_each(|code| wanted.insert(code));
        self.keep_rows(rows, &wanted);
    }

    /// Keeps the rows whose code is wanted.
    pub(crate) fn keep_rows(&self, rows: &mut Bits, wanted: &Bits) {
        if wanted.count_in(&(0..self.len())) == u64::from(self.len()) {
            return;
        }
        let mut codes = Vec::new();
        let skipped_blocks = self.blocks_without(wanted);
        rows.narrow(BLOCK, |block, words| {
            if u32::try_from(block.start / BLOCK)
                .is_ok_and(|number| skipped_blocks.contains(number))
            {
                return words.fill(0);
            }
            self.codes(block, &mut codes);
            let words_with_rows =
                words.iter_mut().zip(codes.chunks(64)).filter(|(word, _)| **word != 0);
            for (word, codes) in words_with_rows {
                let bits = codes.iter().rev().map(|code| u64::from(wanted.contains(*code)));
                *word &= bits.fold(0, |mask, bit| mask << 1 | bit);
            }
        });
    }
}

/// Returns the range of some sorted numbers, if reading all of it is quicker than finding each.
fn covering_range_if_dense(sorted: &[u32]) -> Option<Range<u32>> {
    let all = *sorted.first()?..sorted.last()?.checked_add(1)?;
    (all.len() <= (16 * sorted.len()).min(64 * BLOCK)).then_some(all)
}

/// Keeps the items at these ascending positions.
fn keep_positions(items: &mut Vec<u32>, positions: &[u32]) {
    if positions.len() < items.len() {
        for (to, from) in positions.iter().enumerate() {
            items.swap(to, *from as usize);
        }
        items.truncate(positions.len());
    }
}

fn decode_amounts<const WIDTH: usize>(
    bytes: &[u8],
    positions: &[u32],
    amounts: &mut Vec<Amount>,
    decode: impl Fn([u8; WIDTH]) -> Amount,
) {
    let stored = bytes.as_chunks().0;
    // The least value of the stored width marks a row without an amount.
    let missing_marker = Amount::MIN >> (128 - 8 * WIDTH);
    let wants_every_row = positions.len() == stored.len()
        && positions.last().is_some_and(|last| (*last as usize) < stored.len());
    if wants_every_row {
        let decoded = stored.iter().copied().map(decode);
        return amounts.extend(
            decoded.map(|amount| if amount == missing_marker { NO_AMOUNT } else { amount }),
        );
    }
    amounts.extend(positions.iter().map(|position| {
        let amount = stored.get(*position as usize).map(|bytes| decode(*bytes));
        amount.filter(|amount| *amount != missing_marker).unwrap_or(NO_AMOUNT)
    }));
}

/// Reads a little-endian number of up to four bytes.
fn little_endian_u32(bytes: &[u8]) -> u32 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u32::from(*byte))
}
