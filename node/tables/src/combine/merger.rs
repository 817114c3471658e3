//! Writes the columns of a combined table, one at a time.
//!
//! Invariant: a part that cannot be read fails the column that is being written.

use crate::store::spool::Scratch;
use core::ops::Range;
use std::io;

use super::dictionary::{self, Collector};
use super::duplicates::Keys;
use super::part_list::ListedPart;
use super::survey::Survey;
use crate::model::column::Column;
use crate::model::table::Table;
use crate::store::bits::Bits;
use crate::store::field::Facts;
use crate::store::format::Damaged;
use crate::store::format::stream::TableWriter;
use crate::store::scan::{BLOCK, Cells, Scan};

/// A combined table that is being written.
pub(super) struct Merger<'a, 'w> {
    /// The parts that have rows.
    parts: &'a [&'a ListedPart],
    writer: TableWriter<'w>,
    scratch: &'w Scratch,
    /// The key of the column with each part's period, if the parts are snapshots.
    pub(super) snapshot_key: Option<String>,
}

/// Divides rows into blocks.
fn blocks(rows: usize) -> impl Iterator<Item = Range<usize>> {
    (0..rows).step_by(BLOCK).map(move |start| start..rows.min(start + BLOCK))
}

/// Replaces a part's own codes with those of the merged dictionary.
fn translate_codes(codes: &mut [u32], merged_codes: &[u32]) -> io::Result<()> {
    for code in codes {
        *code = *merged_codes.get(*code as usize).ok_or(Damaged::Content)?;
    }
    Ok(())
}

impl<'a, 'w> Merger<'a, 'w> {
    pub(super) fn new(
        parts: &'a [&'a ListedPart],
        writer: TableWriter<'w>,
        scratch: &'w Scratch,
    ) -> Self {
        Self { parts, writer, scratch, snapshot_key: None }
    }

    pub(super) fn rows(&self) -> usize {
        self.parts.iter().map(|part| part.rows).sum()
    }

    /// Returns the row after the last of each part.
    fn part_ends(&self) -> Vec<u32> {
        let mut end = 0;
        let ends = self.parts.iter().map(|part| {
            end += part.rows;
            u32::try_from(end).unwrap_or(u32::MAX)
        });
        ends.collect()
    }

    /// Writes a column of the specification, given its index in each part. Only these columns can
    /// have totals.
    pub(super) fn merge_term(
        &mut self,
        blank: &Column,
        indices: &[usize],
        keys: Option<&mut Keys<'_>>,
    ) -> io::Result<()> {
        self.merge(blank, indices, true, keys)
    }

    /// Writes a column that conforming has added, given its index in each part.
    pub(super) fn merge_added(&mut self, blank: &Column, indices: &[usize]) -> io::Result<()> {
        self.merge(blank, indices, false, None)
    }

    fn merge(
        &mut self,
        blank: &Column,
        indices: &[usize],
        is_term: bool,
        keys: Option<&mut Keys<'_>>,
    ) -> io::Result<()> {
        let parts = self.parts;
        let scans: Vec<Scan<'_>> = parts.iter().map(|part| part.scan()).collect();
        let mut cells_by_part = Vec::new();
        for ((scan, part), index) in scans.iter().zip(parts).zip(indices) {
            let extent = part.extents.get(*index).ok_or(Damaged::Content)?;
            cells_by_part.push(scan.column_at(blank, *extent));
        }

        let written = self.write_cells(blank, &cells_by_part, is_term, keys);
        // A read fault is reported first, because it may be the cause of an error in `written`.
        if let Some(fault) = scans.into_iter().find_map(Scan::into_fault) {
            return Err(fault);
        }

        let (survey, odd_cells) = written?;
        let sum_rows = if is_term { self.sum_rows(indices) } else { Vec::new() };
        let (column, facts) = survey.finish(odd_cells, sum_rows);
        self.end_column(column, facts);
        Ok(())
    }

    /// Writes the arrays of a merged column. Returns its survey and its number of odd cells.
    fn write_cells(
        &mut self,
        blank: &Column,
        cells_by_part: &[Cells<'_>],
        is_term: bool,
        mut keys: Option<&mut Keys<'_>>,
    ) -> io::Result<(Survey, usize)> {
        let mut survey = Survey::new(blank, self.rows(), is_term);
        let translations = dictionary::merge(blank, cells_by_part, self.scratch, |piece| {
            survey.add(piece);
            if let Some(keys) = &mut keys {
                keys.add_values(piece);
            }
            self.writer.add_values(&piece.values)
        })?;
        self.writer.end_values()?;

        let odd_codes = survey.column.odd_codes();
        let mut odd_cells = 0;
        let mut codes = Vec::new();
        let mut ranked_by_part = Vec::new();
        for ((part, cells), translation) in self.parts.iter().zip(cells_by_part).zip(translations) {
            let merged_codes = translation.into_vec()?;
            for block in blocks(part.rows) {
                cells.codes(block, &mut codes);
                translate_codes(&mut codes, &merged_codes)?;

                odd_cells += codes.iter().filter(|code| odd_codes.contains(code)).count();
                let unranked = codes.iter().filter(|code| **code >= odd_codes.start).count();
                *survey.unranked_cells.get_or_insert(0) += unranked as u64;
                if let Some(keys) = &mut keys {
                    keys.add_codes(&part.source, &codes)?;
                }
                self.writer.add_codes(&codes)?;
            }

            // The merge keeps the order, so the part's values that are not odd still come first.
            let ranked = merged_codes.partition_point(|code| *code < odd_codes.start);
            ranked_by_part.push(u32::try_from(ranked).unwrap_or(u32::MAX));
        }

        if let Some(keys) = keys {
            keys.end_column()?;
        }
        if let Some(width) = survey.amount_width() {
            self.write_amounts(&survey, cells_by_part.iter().zip(ranked_by_part), width)?;
        }
        Ok((survey, odd_cells))
    }

    /// Writes the amount in each row. Each part comes with its count of numbers.
    fn write_amounts<'c>(
        &mut self,
        survey: &Survey,
        parts: impl Iterator<Item = (&'c Cells<'c>, u32)>,
        bytes_per_amount: u8,
    ) -> io::Result<()> {
        let value_type = survey.value_type();
        let mut amount_bytes = Vec::new();
        let mut codes = Vec::new();

        for (part, (cells, number_count)) in self.parts.iter().zip(parts) {
            amount_bytes.clear();
            cells.each(0..number_count, |_, text| {
                if let Some(amount) = survey.column.amount(text, value_type) {
                    amount_bytes.extend(amount.to_le_bytes().iter().take(bytes_per_amount.into()));
                }
            });
            if amount_bytes.len() != number_count as usize * usize::from(bytes_per_amount) {
                return Err(Damaged::Content.into());
            }

            for block in blocks(part.rows) {
                cells.codes(block, &mut codes);
                self.writer.add_amounts(&codes, &amount_bytes, bytes_per_amount)?;
            }
        }
        Ok(())
    }

    /// Returns the rows whose number in a column is the sum of the others in their part.
    fn sum_rows(&self, indices: &[usize]) -> Vec<u32> {
        let first_rows = [0].into_iter().chain(self.part_ends());
        let mut sum_rows = Vec::new();
        for ((part, &index), first_row) in self.parts.iter().zip(indices).zip(first_rows) {
            if let Some(&Some(row_in_part)) = part.sum_rows.get(index)
                && (row_in_part as usize) < part.rows
            {
                sum_rows.push(first_row + row_in_part);
            }
        }
        sum_rows
    }

    /// Writes a column that has one text for all rows of each part.
    pub(super) fn write_text_per_part(
        &mut self,
        blank: &Column,
        text: impl Fn(&ListedPart) -> &str,
    ) -> io::Result<()> {
        let parts = self.parts;
        let column = self.write_dictionary(blank, parts.iter().map(|part| text(part)))?;
        for (part, code) in parts.iter().zip(column.codes.iter()) {
            for block in blocks(part.rows) {
                self.writer.add_codes(&vec![code; block.len()])?;
            }
        }
        self.end_text_column(&column);
        Ok(())
    }

    /// Writes a column that is true in the marked rows, and false in the others.
    pub(super) fn write_flags(&mut self, blank: &Column, marked: &Bits) -> io::Result<()> {
        let has_false = marked.count() < self.rows();
        let has_true = !marked.is_empty();
        let texts = [has_false.then_some("false"), has_true.then_some("true")];
        let column = self.write_dictionary(blank, texts.into_iter().flatten())?;

        // `true` has the code 1, unless it is the only value.
        let code_of_row = |row| u32::from(has_false && marked.contains(row));
        let mut rows = 0_u32..;
        for block in blocks(self.rows()) {
            let codes: Vec<u32> = rows.by_ref().take(block.len()).map(code_of_row).collect();
            self.writer.add_codes(&codes)?;
        }
        self.end_text_column(&column);
        Ok(())
    }

    /// Writes the dictionary of a few texts, and returns a column with one row for each of them.
    fn write_dictionary<'t>(
        &mut self,
        blank: &Column,
        mut texts: impl Iterator<Item = &'t str>,
    ) -> io::Result<Column> {
        let mut collector = Collector::default();
        texts.try_for_each(|text| collector.add(text))?;
        let column = collector.take(blank);
        self.writer.add_values(&column.values)?;
        self.writer.end_values()?;
        Ok(column)
    }

    fn end_text_column(&mut self, column: &Column) {
        let mut survey = Survey::new(column, self.rows(), false);
        survey.add(column);
        let (column, facts) = survey.finish(0, Vec::new());
        self.end_column(column, facts);
    }

    fn end_column(&mut self, column: Column, mut facts: Facts) {
        facts.names_snapshots = self.snapshot_key.as_deref() == Some(column.key());
        self.writer.end_column(column, facts);
    }

    pub(super) fn finish(self, outline: &Table) -> io::Result<()> {
        let part_ends = self.part_ends();
        self.writer.finish(outline, part_ends)
    }
}
