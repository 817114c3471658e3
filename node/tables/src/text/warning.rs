//! Warnings: reasons to doubt that a table is read as its publisher means it, or that it is whole.

use serde::{Deserialize, Serialize};

use crate::text::sentence::Sentence;

/// The code of the warning that a file has only some of its table's rows, as one page of an API.
#[doc(hidden)]
pub const PARTIAL_TABLE: &str = "partial-table";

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
}

impl Warning {
    /// Makes a warning about a whole table.
    pub fn new(code: &str, message: Sentence) -> Self {
        Self { code: code.to_owned(), column: None, message }
    }

    /// Makes it a warning about one column.
    #[must_use]
    pub fn about(self, column: &str) -> Self {
        Self { column: Some(column.to_owned()), ..self }
    }
}
