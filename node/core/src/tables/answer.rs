//! Answers a request on any kind of table. Every interface gets its rows and figures from here.
//!
//! Invariants:
//! - An answer meets its conditions, or is an error.
//! - One cause gives one warning. A doubt that concerns no used cell is only a note.

use dela_tables::{
    Aggregate, Cursor, ExportFormat, Function, QueryError, Request, RowSet, SortColumn, TableFile,
    Warning, WarningCode, check_export_size, check_text_size,
};

use super::{Conditions, OpenTable, Origin, TableError};
use crate::basis::Basis;

/// The result of a request.
#[derive(Debug)]
#[non_exhaustive]
pub struct Answer {
    /// The rows or groups, with their totals and the warnings about the table and the aggregates.
    pub cursor: Cursor,
    /// The rows that it rests on, with the warnings about them and their sources.
    pub basis: Basis,
    /// Reads the same rows again.
    pub reader: AnswerReader,
}

/// Reads the rows of an answer again, without holding them in memory meanwhile.
#[derive(Debug, Clone)]
pub struct AnswerReader {
    file: TableFile,
    request: Request,
    source_bytes: u64,
    /// The warnings of the cursor that the answer has kept.
    warnings: Vec<Warning>,
}

impl OpenTable {
    /// Filters, sorts, groups and aggregates the rows. It reads the disk.
    pub fn answer(&self, request: &Request, conditions: &Conditions) -> Result<Answer, TableError> {
        self.require(conditions)?;
        let (mut cursor, mut basis) = self.run_with_basis(request)?;
        self.place_masking_notice(request, &mut cursor, &mut basis)?;
        drop_repeated_causes(&mut cursor, &mut basis);

        let reader = AnswerReader {
            file: self.file.clone(),
            request: request.clone(),
            source_bytes: self.source_bytes(),
            warnings: cursor.warnings().to_vec(),
        };
        let answer = Answer { cursor, basis, reader };
        if conditions.is_strict {
            self.refuse_doubts(request, &answer)?;
        }
        Ok(answer)
    }

    fn run_with_basis(&self, request: &Request) -> Result<(Cursor, Basis), QueryError> {
        let needs_tally = match &self.origin {
            Origin::Sql(sql) => return Ok((self.file.run(request)?, sql.basis.clone())),
            Origin::Combined(_) => true,
            // The tally shows which of the warnings about its files concern these rows.
            Origin::MultiFile(merged) if !merged.warnings.is_empty() => true,
            // A list that is filtered by a masked column may lack rows.
            _ if self.masking_notice().is_some() && selects_rows(request) => true,
            _ => !request.aggregates.is_empty(),
        };

        if needs_tally {
            let (cursor, tally) = self.file.run_tallied(request)?;
            Ok((cursor, self.basis_of(tally)?))
        } else {
            let basis = Basis { warnings: self.notices.to_vec(), ..Basis::default() };
            Ok((self.file.run(request)?, basis))
        }
    }

    fn masking_notice(&self) -> Option<&Warning> {
        let warnings = match &self.origin {
            Origin::Edition(..) => self.file.outline().warnings(),
            Origin::MultiFile(merged) => &merged.warnings,
            Origin::Combined(_) | Origin::Sql(_) => &[],
        };
        warnings.iter().find(|warning| warning.is(WarningCode::Redacted))
    }

    /// The notice that a file is redacted is a warning only if the answer shows masked cells, and no
    /// other warning has counted them. Otherwise it is a note.
    fn place_masking_notice(
        &self,
        request: &Request,
        cursor: &mut Cursor,
        basis: &mut Basis,
    ) -> Result<(), QueryError> {
        let Some(notice) = self.masking_notice() else { return Ok(()) };
        let stays_warning = !basis.counts_masked_rows && cursor.has_masked_cells(request)?;
        if stays_warning {
            return Ok(());
        }

        // The answer shows no masked cell, or another warning counts them, so a note is enough.

        let is_other_warning = |warning: &Warning| !warning.is(WarningCode::Redacted);
        cursor.retain_warnings(is_other_warning);
        basis.warnings.retain(is_other_warning);
        basis.notes.push(notice.clone());
        Ok(())
    }

    fn refuse_doubts(&self, request: &Request, answer: &Answer) -> Result<(), TableError> {
        let mut notes = answer.notes();
        notes.retain(|note| !note.is(WarningCode::Redacted));
        let mut doubts = [answer.warnings(), notes].concat();

        // The rows of several publishers are listed in order to be added up.
        if request.aggregates.is_empty() && matches!(self.origin, Origin::Combined(_)) {
            let basis = self.basis_of_count(request)?;
            for doubt in basis.warnings.into_iter().chain(basis.notes) {
                if !doubts.contains(&doubt) {
                    doubts.push(doubt);
                }
            }
        }
        match TableError::of_doubts(&doubts) {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    /// Returns the basis that a count of a request's rows would have.
    fn basis_of_count(&self, request: &Request) -> Result<Basis, QueryError> {
        let mut count_request = request.clone();
        count_request.aggregates.push(Aggregate::new("", Function::Count));
        let (_, tally) = self.file.tally(&count_request)?;
        self.basis_of(tally)
    }
}

impl Answer {
    /// Returns all its warnings.
    pub fn warnings(&self) -> Vec<Warning> {
        [&self.basis.warnings, self.cursor.warnings()].concat()
    }

    /// Returns the doubts that it states only in its basis.
    pub fn notes(&self) -> Vec<Warning> {
        [&self.basis.notes, self.cursor.notes()].concat()
    }
}

impl AnswerReader {
    /// Returns the rows again. It reads the disk.
    pub fn rows(&self) -> Result<Cursor, QueryError> {
        let mut cursor = self.file.run(&self.request)?;
        cursor.retain_warnings(|warning| self.warnings.contains(warning));
        Ok(cursor)
    }

    /// Reads some of a list's rows in an order that a request cannot state. See
    /// [`TableFile::read_rows`].
    pub fn read_rows(
        &self,
        rows: RowSet,
        columns: &[&str],
        order: (&[SortColumn<'_>], bool),
        page: core::ops::Range<usize>,
    ) -> Result<Cursor, QueryError> {
        self.file.read_rows(rows, columns, order, page)
    }

    /// Keeps the first of some rows that are equal in all of some columns. It reads the disk.
    pub fn distinct_rows(&self, rows: &RowSet, columns: &[&str]) -> Result<RowSet, QueryError> {
        self.file.distinct_rows(rows, columns)
    }

    /// Fails if a download would be far larger than the table's files. Without a format, it is a workbook.
    pub fn check_export_size(&self, format: Option<ExportFormat>) -> Result<(), QueryError> {
        check_export_size(&self.file, &self.request, format, self.source_bytes)
    }

    /// The same for some of its rows as text, each of which repeats `name_bytes` of column names.
    pub fn check_text_size(&self, rows: Cursor, name_bytes: usize) -> Result<(), QueryError> {
        check_text_size(rows, Some(&self.file), name_bytes, self.source_bytes)
    }
}

fn selects_rows(request: &Request) -> bool {
    !request.query.filters.is_empty()
        || !request.query.search.is_empty()
        || !request.groups.is_empty()
        || request.within.is_some()
}

/// Drops the warnings of a table or its files whose cause a warning about this result states better.
fn drop_repeated_causes(cursor: &mut Cursor, basis: &mut Basis) {
    let result_warning =
        |code| cursor.result_warnings().iter().find(|warning| warning.is(code)).cloned();
    let result_warns_of_totals = result_warning(WarningCode::IncludesTotals).is_some();
    let partial_result_warning = result_warning(WarningCode::PartialTable);

    // A warning about this result states its cause better than one about the whole table.
    let is_superseded = |warning: &Warning| {
        if warning.is(WarningCode::TotalRow) {
            result_warns_of_totals
        } else if warning.is(WarningCode::PartialTable) {
            partial_result_warning.as_ref().is_some_and(|better| better != warning)
        } else {
            false
        }
    };
    cursor.retain_warnings(|warning| !is_superseded(warning));
    basis.warnings.retain(|warning| !is_superseded(warning));
}
