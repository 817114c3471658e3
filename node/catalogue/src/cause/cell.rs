//! The faults in the cells of an inventory, and their messages.

use core::fmt::{self, Display};

/// The place for a detail in a template.
pub(super) const DETAIL: &str = "{}";

/// The texts before the row and the column of an error, and before its message.
pub(super) const BEFORE_ROW: &str = "row ";
pub(super) const BEFORE_COLUMN: &str = ", column ";
pub(super) const BEFORE_MESSAGE: &str = ": ";

/// An error in one cell or row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct CellError<'a> {
    /// The number of the row.
    pub row: usize,
    /// The name of the column, unless the error concerns the whole row.
    pub column: Option<&'a str>,
    /// The start of the value, if the message quotes it.
    pub value: Option<&'a str>,
    /// The fault, unless the row as a whole is no valid description.
    pub fault: Option<CellFault>,
}

impl CellError<'_> {
    /// Returns the line that reports an error.
    pub(crate) fn line(row: usize, column: Option<&str>, message: impl Display) -> String {
        let column = column.map_or_default(|name| format!("{BEFORE_COLUMN}{name}"));
        format!("{BEFORE_ROW}{row}{column}{BEFORE_MESSAGE}{message}")
    }
}

/// The way in which a cell is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
#[expect(missing_docs, reason = "`CellFault::template` has the message of each")]
pub enum CellFault {
    Shifted,
    LicenceWithoutVersion,
    UnknownLicence,
    ValueTooLong,
    CellTooLong,
    UnknownTheme,
    UnknownAccessRight,
    UnknownFrequency,
    UnknownLanguage,
    UnknownCategory,
    InvalidUrl,
    InvalidEmail,
    PhoneWithoutPrefix,
    InvalidPhone,
    InvalidIri,
    RepeatedValue,
    RepeatedDataset,
    SeveralMatches,
    NotADataset,
    SeveralValues,
    TooManyValues,
    EndBeforeStart,
    NoTitle,
    NoDescription,
    UnequalUrls,
    UnequalValues,
    RepeatedColumn,
    NoHeader,
    NotYesOrNo,
    Contradiction,
    InvalidDate,
    AmbiguousDate,
}

impl CellFault {
    /// All faults.
    pub const ALL: &[Self] = &[
        Self::Shifted,
        Self::LicenceWithoutVersion,
        Self::UnknownLicence,
        Self::ValueTooLong,
        Self::CellTooLong,
        Self::UnknownTheme,
        Self::UnknownAccessRight,
        Self::UnknownFrequency,
        Self::UnknownLanguage,
        Self::UnknownCategory,
        Self::InvalidUrl,
        Self::InvalidEmail,
        Self::PhoneWithoutPrefix,
        Self::InvalidPhone,
        Self::InvalidIri,
        Self::RepeatedValue,
        Self::RepeatedDataset,
        Self::SeveralMatches,
        Self::NotADataset,
        Self::SeveralValues,
        Self::TooManyValues,
        Self::EndBeforeStart,
        Self::NoTitle,
        Self::NoDescription,
        Self::UnequalUrls,
        Self::UnequalValues,
        Self::RepeatedColumn,
        Self::NoHeader,
        Self::NotYesOrNo,
        Self::Contradiction,
        Self::InvalidDate,
        Self::AmbiguousDate,
    ];

    /// Returns the message, with its details in order.
    pub(crate) fn with(self, details: &[&dyn Display]) -> String {
        let mut texts = self.template().split(DETAIL);
        let mut message = texts.next().unwrap_or_default().to_owned();
        for (detail, text) in details.iter().zip(texts) {
            message.push_str(&detail.to_string());
            message.push_str(text);
        }
        message
    }

    /// Returns the message without its details. Most complete a sentence about the value.
    pub(super) const fn template(self) -> &'static str {
        match self {
            Self::Shifted => {
                "is published with the identifier {}, but this row has {}, so the identifiers \
                 seem to have shifted; give each dataset its old one, or to really rename \
                 datasets, edit an export, which has their IRIs"
            }
            Self::LicenceWithoutVersion => "has no version; add it, as in CC BY 4.0",
            Self::UnknownLicence => {
                "is not a known licence; use a name such as CC0 or CC BY 4.0, or its URL"
            }
            Self::ValueTooLong => "is too long",
            Self::CellTooLong => "is longer than {} characters",
            Self::UnknownTheme => {
                "is not a theme; use one from the template, such as Environment, or an IRI"
            }
            Self::UnknownAccessRight => {
                "is not an access right; use Public, Restricted or Non-public"
            }
            Self::UnknownFrequency => {
                "is not a frequency; use one from the template, such as Monthly or Annual"
            }
            Self::UnknownLanguage => "is not a language, such as Swedish or sv",
            Self::UnknownCategory => "is not a high-value category, such as Statistics",
            Self::InvalidUrl => "is not a URL; the cell must show all of it, from https://",
            Self::InvalidEmail => "is not one email address",
            Self::PhoneWithoutPrefix => {
                "is not a phone number that begins with 0 or +; format the cell as text"
            }
            Self::InvalidPhone => "is not a phone number",
            Self::InvalidIri => "is not an IRI; leave the cell empty for a new dataset",
            Self::RepeatedValue => {
                "is also in row {}; each dataset needs one row, with all its URLs in one cell"
            }
            Self::RepeatedDataset => "is also in row {}; empty the cell if this is a new dataset",
            Self::SeveralMatches => {
                "matches {} published datasets; use the IRI column of an export to choose one"
            }
            Self::NotADataset => "is a catalogue, a service or a series, and not a dataset",
            Self::SeveralValues => "has several values; choose one",
            Self::TooManyValues => "has more than {} values",
            Self::EndBeforeStart => "is before the start of the period",
            Self::NoTitle => "the title is missing",
            Self::NoDescription => {
                "the description is missing; delete the row if it is a heading or a note"
            }
            Self::UnequalUrls => {
                "has {} URLs, but there are {} access URLs; give each distribution one line in \
                 both cells, with {} where it has no URL"
            }
            Self::UnequalValues => {
                "has {} values for {} URLs; give one value for all, or one for each URL"
            }
            Self::RepeatedColumn => "means the same as column {}; merge the two, or rename one",
            Self::NoHeader => {
                "has a value but no header; put quotation marks around values that contain the \
                 delimiter"
            }
            Self::NotYesOrNo => "is neither yes nor no",
            Self::Contradiction => "contradicts column {}",
            Self::InvalidDate => "is not a date; write it as 2025-03-14, 2025-03 or 2025",
            Self::AmbiguousDate => {
                "can be read with the day or the month first; write it as year-month-day"
            }
        }
    }
}

/// Shows a fault that has no details.
impl Display for CellFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.template())
    }
}
