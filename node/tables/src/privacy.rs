//! The privacy check: searches a whole file for personal identity numbers.
//!
//! The cells of the file's tables are checked first, so that a finding can name a column and a
//! row. A second pass covers all other text, independently of the table readers and their
//! limits. It is left out for delimited text whose cells [show all of it](single_pass). If a schema may have skipped or renamed cells, the tables are also checked as they are
//! read without it. docs/reference/personal-data.md describes the rules.
//!
//! Invariants: a part of the file that was not searched is always reported, as a finding or as a
//! warning; and no message repeats a number.

mod binary;
mod dbase;
mod findings;
mod identity_number;
mod json;
mod label;
mod legal_ids;
mod lines;
mod markup;
mod pdf;
mod report;
mod sheet;
mod single_pass;
mod sqlite;
pub(crate) mod tally;
mod tar;
mod walk;

use std::collections::BTreeSet;

use crate::model::table::Table;
use crate::privacy::identity_number::candidates;
use crate::read::{Hint, Unreadable, input::Input, read_input};
use crate::schema::{Dialect, Status, TableSchema};
use crate::text::kind::Kind;
use crate::text::sentence::Sentence;
pub(crate) use findings::values_with_identity_numbers;
pub use findings::{Finding, findings};
pub(crate) use legal_ids::{has_birth_date_number, has_organisation_number, lists_legal_ids};

use report::{Log, Place};
use tally::{CellNumbers, Field, Hit, Tally};

/// The result of the privacy check of one file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PrivacyReport {
    /// Reasons to hold the file until a person confirms that it may be shared.
    pub findings: Vec<Finding>,
    /// The parts of the file whose format cannot be checked, and URLs with suspicious digits.
    pub warnings: Vec<Sentence>,
}

impl PrivacyReport {
    /// Returns the report for a file whose check ran out of time or memory.
    pub fn aborted() -> Self {
        Self { findings: vec![report::aborted()], warnings: Vec::new() }
    }
}

/// Checks a file and its name. `tables` is the result of [`read`](fn@crate::read) or
/// [`read_with`](crate::read_with) for the file.
///
/// ```
/// use dela_tables::{Hint, check_privacy, read};
///
/// let file = b"<case><applicant>19121212-1212</applicant></case>";
/// let report = check_privacy(file, "case.xml", &read(file, Hint::default()));
/// assert_eq!(report.findings.len(), 1);
/// ```
pub fn check_privacy(
    bytes: &[u8],
    name: &str,
    tables: &Result<Vec<Table>, Unreadable>,
) -> PrivacyReport {
    PrivacyCheck::start(&bytes.into(), name, None).finish(tables)
}

/// A check that starts before a file's tables are read, so that two readings of them are not in memory
/// together.
pub struct PrivacyCheck<'a> {
    input: &'a Input<'a>,
    name: &'a str,
    has_schemas: bool,
    inferred: Option<InferredFindings>,
}

/// The findings in a file's tables as they are read without a schema.
struct InferredFindings {
    findings: Vec<Finding>,
    identity_numbers: Vec<u64>,
}

impl core::fmt::Debug for PrivacyCheck<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("PrivacyCheck").finish_non_exhaustive()
    }
}

impl<'a> PrivacyCheck<'a> {
    /// Starts the check. `schemas` are those that the file will be read by, if they are known.
    pub fn start(input: &'a Input<'a>, name: &'a str, schemas: Option<&[TableSchema]>) -> Self {
        let may_have_schemas = schemas.is_none_or(|schemas| !schemas.is_empty());
        let check = Self { input, name, has_schemas: may_have_schemas, inferred: None };
        let needs_inference =
            schemas.unwrap_or_default().iter().any(probably_differs_from_inference);
        Self { inferred: needs_inference.then(|| check.infer()), ..check }
    }

    fn infer(&self) -> InferredFindings {
        let hint = Hint { name: Some(self.name), media_type: None };
        let tables = read_input(self.input, hint, &[]).unwrap_or_default();
        let (findings, numbers) = findings::in_tables(&tables);
        InferredFindings { findings, identity_numbers: numbers.reported }
    }

    /// Checks the tables, and the rest of the file.
    pub fn finish(mut self, tables: &Result<Vec<Table>, Unreadable>) -> PrivacyReport {
        let read_tables = tables.as_deref().unwrap_or_default();
        let (mut table_findings, cell_numbers) = findings::in_tables(read_tables);
        let mut log = walk::search(self.input, self.name, read_tables, &cell_numbers);

        let may_differ_from_inference = |table: &Table| {
            let is_stated = table.status == Status::Confirmed || has_unusual_layout(&table.dialect);
            is_stated && !single_pass::is_as_inferred(table)
        };
        if self.has_schemas && read_tables.iter().any(may_differ_from_inference) {
            let inferred = self.inferred.take().unwrap_or_else(|| self.infer());
            add_findings_missed_by_schema(inferred, &cell_numbers, &mut table_findings, &mut log);
        }
        if let Err(Unreadable(refusal)) = tables {
            log.add_refusal(refusal);
        }
        log.into_report(table_findings)
    }
}

/// Returns whether a file will probably have to be read without its schema too. Most confirmed
/// schemas of CSV files only repeat what inference finds, which the reader can tell.
fn probably_differs_from_inference(schema: &TableSchema) -> bool {
    let dialect = &schema.dialect;
    let is_plain_text = schema.source.is_empty()
        && dialect.delimiter.is_some()
        && dialect.encoding.as_deref().is_none_or(|encoding| encoding == "utf-8");
    let changes_columns = schema.columns.iter().any(|column| {
        column.header.is_some()
            || column.meaning.convention.is_some()
            || column.kind == Some(Kind::Geometry)
    });

    has_unusual_layout(dialect)
        || (schema.status == Status::Confirmed && (!is_plain_text || changes_columns))
}

/// Returns whether a table is anything but a header in the first row and data in all the others.
fn has_unusual_layout(dialect: &Dialect) -> bool {
    dialect.header_rows.as_ref().is_some_and(|rows| *rows != [1])
        || dialect.unit_row.is_some()
        || dialect.range.is_some()
        || dialect.first_row.is_some_and(|row| row > 2)
        || dialect.footer_rows.is_some_and(|rows| rows > 0)
}

/// Reports the hidden content and the numbers that only the inferred tables reveal. A column's
/// name can be the only evidence that its values are identity numbers.
fn add_findings_missed_by_schema(
    inferred: InferredFindings,
    cells: &CellNumbers,
    findings: &mut Vec<Finding>,
    log: &mut Log,
) {
    for finding in inferred.findings.into_iter().filter(|finding| finding.column.is_none()) {
        if findings.iter().all(|known| known.message != finding.message) {
            findings.push(Finding { table: 0, ..finding });
        }
    }

    let mut missed = BTreeSet::from_iter(inferred.identity_numbers);
    for number in &cells.reported {
        missed.remove(number);
    }
    missed.retain(|number| !log.has_reported(*number));

    let hits = missed.into_iter().map(|number| Hit { number, position: 0, is_in_url: false });
    log.add_numbers(&Place::default(), hits.collect(), None);
}

/// Returns the identity numbers in a text, except the bare digits in a URL, which mostly name a page.
pub fn identity_numbers(text: &str) -> Vec<u64> {
    if !candidates(text).any(|candidate| candidate.is_valid()) {
        return Vec::new();
    }
    let mut tally = Tally::default();
    tally.add(text, Field::default(), 0);
    tally.finish().into_iter().filter(|hit| !hit.is_in_url).map(|hit| hit.number).collect()
}

/// Returns whether a text, such as a description or a name, has a personal identity number.
///
/// ```
/// assert!(dela_tables::has_identity_number("Beslut för pnr. 121212-1212"));
/// assert!(!dela_tables::has_identity_number("Provby Bygg AB, 556036-0793"));
/// ```
pub fn has_identity_number(text: &str) -> bool {
    if !candidates(text).any(|candidate| candidate.is_valid()) {
        return false;
    }
    let mut tally = Tally::default();
    tally.add(text, Field::default(), 0);
    !tally.finish().is_empty()
}

/// Returns every valid identity number in a text, including those that are valid by chance.
pub(crate) fn valid_numbers(text: &str) -> impl Iterator<Item = u64> {
    candidates(text).filter(identity_number::Candidate::is_valid).map(|candidate| candidate.number)
}

/// Replaces the digits of a name with asterisks if they could be an identity number.
///
/// ```
/// use dela_tables::mask_identity_numbers;
///
/// assert_eq!(mask_identity_numbers("beslut_121212-1212.pdf"), "beslut_******-****.pdf");
/// assert_eq!(mask_identity_numbers("Budget 2023-2024"), "Budget 2023-2024");
/// ```
pub fn mask_identity_numbers(name: &str) -> String {
    // A name that was shortened may end in the middle of a number.
    let is_cut = name.contains('…');
    let has_long_run =
        name.as_bytes().split(|byte| !byte.is_ascii_digit()).any(|run| run.len() > 8);
    if is_cut || has_long_run || candidates(name).any(|candidate| candidate.is_valid()) {
        name.replace(|character: char| character.is_ascii_digit(), "*")
    } else {
        name.to_owned()
    }
}
