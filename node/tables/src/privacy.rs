//! The privacy check: searches a whole file for personal identity numbers.
//!
//! The cells of the file's tables are checked first, so that a finding can name a column and a
//! row. A second pass covers all other text, independently of the table readers and their
//! limits. docs/reference/privacy-check.md describes the rules.
//!
//! Invariants: a part of the file that was not searched is always reported, as a finding or as a
//! warning; and no message repeats a number.

mod binary;
mod json;
mod label;
mod lines;
mod markup;
mod report;
pub(crate) mod tally;
mod tar;
mod walk;

use crate::findings::{self, Finding};
use crate::person::candidates;
use crate::read::Unreadable;
use crate::sentence::Sentence;
use crate::table::Table;

use tally::{Field, Tally};

/// The result of the privacy check of one file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PrivacyReport {
    /// Reasons to hold the file until a person confirms that it may be shared.
    pub findings: Vec<Finding>,
    /// The parts of the file whose format cannot be checked.
    pub warnings: Vec<Sentence>,
}

impl PrivacyReport {
    /// Returns the report for a file whose check ran out of time or memory.
    pub fn aborted() -> Self {
        Self { findings: vec![report::aborted()], warnings: Vec::new() }
    }
}

/// Checks a file and its name. `tables` is the result of [`read`](fn@crate::read) for the file.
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
    let (in_tables, cells) = findings::in_tables(tables.as_deref().unwrap_or_default());
    let mut log = walk::search(bytes, name, &cells);
    if let Err(Unreadable(refusal)) = tables {
        log.add_refusal(refusal);
    }
    log.into_report(in_tables)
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
