//! The specific causes of errors, which an error page explains in the visitor's language.
//!
//! Invariant: a cause never changes the JSON body of an error.

use dela_catalogue::compose::ComposeError;
use dela_core::query::IndexError;
use dela_core::tables::CitationEnd;
use dela_protocol::time::Timestamp;
use dela_tables::Refusal;

/// The reason for an error, in more detail than its problem type.
#[derive(Debug, Clone)]
#[expect(missing_docs, reason = "each variant describes its fields")]
pub enum Cause {
    /// Its agency withdrew the entry.
    Withdrawn { iri: String, at: Timestamp, reason: String },
    /// This node's operator hid the entry.
    Hidden { at: Timestamp, reason: String },
    /// A query parameter is invalid.
    Parameter { name: String, fault: ParameterFault },
    /// A field of a form is empty or invalid.
    Field { name: &'static str, is_missing: bool },
    /// The request body is longer than this many bytes.
    BodyLimit(u64),
    /// A table query was rejected, with a message in both languages.
    Table(Refusal),
    /// The state that a citation names can no longer be shown.
    CitationEnded(CitationEnd),
    /// A situation that needs no further data.
    Known(Situation),
}

/// The way in which a query parameter is invalid.
#[derive(Debug, Clone)]
pub enum ParameterFault {
    /// Its value cannot be parsed.
    Invalid,
    /// It occurs more than once.
    Repeated,
    /// The path has no such parameter.
    Unknown,
    /// Its value is none of these.
    NotOneOf(Vec<String>),
    /// Its value is not a number from 1 to this.
    OutOfRange(usize),
}

/// A cause that a fixed text explains.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the error page has the text of each")]
pub enum Situation {
    NoDataset,
    NoAgency,
    NoNote,
    NoFile,
    NoTable,
    NoChart,
    NoEarlierEdition,
    BadId,
    LongSearch,
    Interrupted,
    Rebuilding,
    DiskFull,
    WrongClock,
    FilePending,
    FileUnreachable,
    FileRemoved,
    EditionRemoved,
    OutsideStaffNetworks,
}

impl From<Situation> for Cause {
    fn from(situation: Situation) -> Self {
        Self::Known(situation)
    }
}

impl Cause {
    /// Returns whether the request was for a state of a table that is gone, while the table may remain.
    pub const fn is_ended_state(&self) -> bool {
        matches!(self, Self::CitationEnded(_) | Self::Known(Situation::EditionRemoved))
    }

    /// Returns the cause of an invalid form, if one field is at fault.
    pub(super) fn from_form_error(error: &ComposeError) -> Option<Self> {
        let is_missing = matches!(error, ComposeError::Missing { .. });
        Some(Self::Field { name: error.field()?, is_missing })
    }

    /// Returns the cause of a failed query, if the problem type alone does not explain it.
    pub(super) fn from_index_error(error: IndexError) -> Option<Self> {
        Some(match error {
            IndexError::Withdrawn { iri, at, reason } => Self::Withdrawn { iri, at, reason },
            IndexError::Hidden { at, reason, .. } => Self::Hidden { at, reason },
            IndexError::Rebuilding { .. } => Situation::Rebuilding.into(),
            IndexError::NotFound(_) => Situation::NoDataset.into(),
            IndexError::NoNote(_) => Situation::NoNote.into(),
            IndexError::NoAgency(_) => Situation::NoAgency.into(),
            IndexError::BadName(_) => Situation::BadId.into(),
            IndexError::BadSearch(_) => Situation::LongSearch.into(),
            _ => return None,
        })
    }
}
