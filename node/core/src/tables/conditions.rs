//! The conditions that a client sets for an answer. They mean the same for every kind of table.

use dela_tables::{Warning, WarningCode};

use super::{OpenTable, Origin, TableError};
use crate::basis::Basis;
use crate::combined::{Absence, CombinedTable, MergedFiles};
use crate::query::gaps::GapReason;

/// The warnings that a strict request accepts, because they make no figure wrong.
const HARMLESS: [WarningCode; 5] = [
    WarningCode::CountedOnce,
    WarningCode::FilesUnconfirmed,
    WarningCode::OtherTables,
    WarningCode::SeveralLicences,
    WarningCode::NoLicence,
];

/// The cases in which a client wants an error instead of an answer.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Conditions {
    /// Whether the table must have all rows of its sources.
    pub is_complete: bool,
    /// Whether the answer must also have no warning and no note.
    pub is_strict: bool,
    /// The version that the table must have.
    pub version: Option<String>,
}

impl Conditions {
    /// Returns whether the table must have all rows of its sources.
    pub const fn needs_all_rows(&self) -> bool {
        self.is_complete || self.is_strict
    }

    /// Fails unless a combined table meets the conditions. A version that is still being built may.
    pub fn check(&self, combined: &CombinedTable) -> Result<(), TableError> {
        let version_error = self.version_mismatch(&combined.version);
        let is_outdated = self.needs_all_rows() && combined.as_of.is_some();
        let lacks_rows = self.needs_all_rows() && combined.is_partial();
        if version_error.is_none() && !is_outdated && !lacks_rows {
            return Ok(());
        }

        // A table that is still being built may meet the conditions later.
        let is_catching_up = combined.gaps.iter().any(|gap| gap.reason == GapReason::CatchingUp);
        if is_catching_up || is_outdated || combined.lacks(Absence::Pending) {
            return Err(TableError::Pending);
        }
        if let Some(error) = version_error {
            return Err(error);
        }

        let warning = combined.warnings.iter().find(|warning| warning.is(WarningCode::Partial));
        Err(TableError::Partial {
            specification: combined.specification.id,
            message: warning.map_or_default(|warning| warning.message.english.clone()),
            is_temporary: !combined.gaps.is_empty()
                || combined.missing.iter().any(|missing| missing.reason.is_temporary()),
        })
    }

    /// Fails if it is strict, and the basis of some figures has a doubt.
    pub fn refuse_doubts(&self, basis: &Basis) -> Result<(), TableError> {
        match TableError::of_doubts(&[&*basis.warnings, &basis.notes].concat()) {
            Some(doubts) if self.is_strict => Err(doubts),
            _ => Ok(()),
        }
    }

    fn version_mismatch(&self, current: &str) -> Option<TableError> {
        let requested =
            self.version.clone().filter(|version| !version.eq_ignore_ascii_case(current))?;
        Some(TableError::OtherVersion { current: current.to_owned(), requested })
    }
}

impl OpenTable {
    /// Fails unless the table has the version and the rows that some conditions ask for.
    pub fn require(&self, conditions: &Conditions) -> Result<(), TableError> {
        if let Origin::Combined(combined) = &self.origin {
            return conditions.check(combined);
        }
        if conditions.version.is_some()
            && let Some(error) = conditions.version_mismatch(&self.version())
        {
            return Err(error);
        }

        if !conditions.needs_all_rows() || !self.is_partial() {
            return Ok(());
        }
        match &self.origin {
            Origin::MultiFile(merged) => Err(TableError::of_missing_files(merged)),
            _ => Err(TableError::PartialFile),
        }
    }
}

impl TableError {
    pub(super) fn of_missing_files(merged: &MergedFiles) -> Self {
        if merged.lacks(Absence::Pending) {
            return Self::Pending;
        }
        let partial = merged.warnings.iter().filter(|warning| warning.is(WarningCode::Partial));
        Self::MissingFiles {
            message: partial.map(|warning| &*warning.message.english).collect::<Vec<_>>().join(" "),
            is_temporary: merged.missing.iter().any(|missing| missing.reason.is_temporary()),
        }
    }

    /// Returns the error for a strict request whose result has these warnings, if any is a doubt.
    pub(super) fn of_doubts(warnings: &[Warning]) -> Option<Self> {
        let doubts = warnings.iter().filter(|warning| !warning.is_any_of(&HARMLESS));
        let doubts: Vec<_> = doubts
            .map(|warning| format!("{} ({})", warning.message.english, warning.code))
            .collect();
        (!doubts.is_empty()).then(|| Self::Doubtful(doubts.join(" ")))
    }
}
