//! The rules of a contract, and their names in the API.

use serde::{Deserialize, Serialize};

use super::Deviation;
use crate::text::sentence::Sentence;

/// A rule, which a person can relax. Deviations are reported in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Rule {
    /// No table or column is missing.
    Columns,
    /// No table or column is new.
    NewColumns,
    /// E-mail addresses and phone numbers stay in the columns that had them.
    Contacts,
    /// The number of rows falls no more than usual.
    Rows,
    /// Rows are repeated no more than usual.
    Repeats,
    /// No two columns exchange their values.
    Swaps,
    /// Types, units and the confirmed schema still fit.
    Types,
    /// The text around the table is the same, apart from dates and figures.
    Wording,
    /// Well-filled columns stay so.
    EmptyCells,
    /// Numbers keep their order of magnitude.
    Magnitudes,
    /// No letters are garbled.
    Encoding,
    /// The file is not cut off or malformed.
    Damage,
    /// The rows are not those of an earlier time.
    Outdated,
    /// A new period does not replace the previous one.
    Period,
}

impl Rule {
    /// Every rule.
    pub const ALL: &[Self] = &[
        Self::Columns,
        Self::NewColumns,
        Self::Contacts,
        Self::Rows,
        Self::Repeats,
        Self::Swaps,
        Self::Types,
        Self::Wording,
        Self::EmptyCells,
        Self::Magnitudes,
        Self::Encoding,
        Self::Damage,
        Self::Outdated,
        Self::Period,
    ];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Columns => "columns",
            Self::NewColumns => "new-columns",
            Self::Contacts => "contacts",
            Self::Rows => "rows",
            Self::Repeats => "repeats",
            Self::Swaps => "swaps",
            Self::Types => "types",
            Self::Wording => "wording",
            Self::EmptyCells => "empty-cells",
            Self::Magnitudes => "magnitudes",
            Self::Encoding => "encoding",
            Self::Damage => "damage",
            Self::Outdated => "outdated",
            Self::Period => "period",
        }
    }

    /// Returns the rule with a name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|rule| rule.name() == name)
    }

    pub(super) const fn broken(self, message: Sentence) -> Deviation {
        Deviation { rule: self, message, columns: Vec::new() }
    }
}
