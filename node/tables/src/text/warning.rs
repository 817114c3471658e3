//! Warnings: reasons to doubt that a table is read as its publisher means it, or that it is whole.

mod code;

use serde::{Deserialize, Serialize};

pub use self::code::WarningCode;
use crate::text::sentence::Sentence;

/// The code of the warning that a file has only some of its table's rows, as one page of an API.
#[doc(hidden)]
pub const PARTIAL_TABLE: &str = WarningCode::PartialTable.as_str();

/// A reason to doubt a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Warning {
    /// The kind of warning, for programs, such as `ambiguous-number`.
    pub code: String,
    /// The name of the column that it concerns, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub column: Option<String>,
    /// The doubt, for people.
    pub message: Sentence,
    /// Filters that each lead to a result without this doubt.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remedies: Vec<Remedy>,
}

/// A filter that a warning advises. One that selects a value replaces any other on its column.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Remedy {
    /// The query parameter, such as `region__exact`.
    pub parameter: String,
    /// Its value.
    pub value: String,
}

impl Warning {
    /// Makes a warning about a whole table.
    pub fn new(code: &str, message: Sentence) -> Self {
        Self { code: code.to_owned(), column: None, message, remedies: Vec::new() }
    }

    /// Makes a warning of a kind that this release knows.
    #[doc(hidden)]
    pub fn from_code(code: WarningCode, message: Sentence) -> Self {
        Self::new(code.as_str(), message)
    }

    /// Returns whether it is of this kind. The field is a string, because a warning may come from
    /// a node of a later release.
    #[doc(hidden)]
    pub fn is(&self, code: WarningCode) -> bool {
        self.code == code.as_str()
    }

    /// Returns whether it is of one of these kinds.
    #[doc(hidden)]
    pub fn is_any_of(&self, codes: &[WarningCode]) -> bool {
        codes.iter().any(|code| self.is(*code))
    }

    /// Returns whether a result states it only in its basis, because it seldom makes a figure wrong.
    #[doc(hidden)]
    pub fn is_note(&self) -> bool {
        self.is_any_of(&[
            WarningCode::DuplicateNames,
            WarningCode::FileWarnings,
            WarningCode::SumUnconfirmed,
            WarningCode::UnnamedColumns,
        ])
    }

    /// Makes it a warning about one column.
    #[must_use]
    pub fn about(self, column: &str) -> Self {
        Self { column: Some(column.to_owned()), ..self }
    }
}
