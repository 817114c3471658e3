//! Harvest errors and their hints.

use crate::cause::phrase::{CHANGING, EXCEEDS_LIMIT, FEWER_ENTRIES, PAGE_LOOP};
use crate::fetch::FetchError;
use crate::import::ImportError;

use super::{ATTEMPTS_MAX, BYTES_MAX, DOCUMENTS_MAX};

/// Why a harvest failed.
#[derive(Debug, thiserror::Error)]
pub enum HarvestError {
    /// A request failed.
    #[error(transparent)]
    Fetch(#[from] FetchError),
    /// A response is not a valid catalogue.
    #[error("{address}: {error}")]
    Import {
        /// The URL of the document.
        address: String,
        /// The cause.
        error: ImportError,
    },
    /// A response violates the source's API, or the URL cannot be harvested.
    #[error("{address} {what}")]
    Answer {
        /// The URL.
        address: String,
        /// The problem, as a phrase that follows the URL.
        what: String,
        /// Advice on fixing it.
        hint: &'static str,
    },
    /// The source returned fewer entries than it reports.
    #[error("{address} reports {total} {FEWER_ENTRIES} {came}")]
    Half {
        /// The URL.
        address: String,
        /// The number received.
        came: u64,
        /// The number reported.
        total: u64,
    },
    /// The page links form a loop.
    #[error("{PAGE_LOOP}: {address} was already read")]
    Circle {
        /// The URL of the repeated page.
        address: String,
    },
    /// The catalogue changed during every attempt.
    #[error("{address} {CHANGING}, in each of {ATTEMPTS_MAX} attempts")]
    Changing {
        /// The URL.
        address: String,
    },
    /// The harvest exceeded its limit on requests or bytes.
    #[error(
        "{address} {EXCEEDS_LIMIT} of {DOCUMENTS_MAX} documents or {BYTES_MAX} bytes for one \
         harvest"
    )]
    TooManyDocuments {
        /// The URL of the first request beyond the limit.
        address: String,
    },
}

impl HarvestError {
    /// Returns whether the error may be transient, so that a retry is worthwhile.
    pub fn may_pass(&self) -> bool {
        match self {
            Self::Fetch(error) => error.may_pass(),
            Self::TooManyDocuments { .. } => false,
            // Failing servers send error pages and truncated files with a success status.
            Self::Import { .. }
            | Self::Answer { .. }
            | Self::Half { .. }
            | Self::Circle { .. }
            | Self::Changing { .. } => true,
        }
    }

    /// Returns the server's `Retry-After` delay in seconds.
    pub fn retry_after(&self) -> Option<u64> {
        match self {
            Self::Fetch(error) => error.retry_after(),
            _ => None,
        }
    }

    /// Returns advice on fixing the error.
    pub fn hint(&self) -> &str {
        match self {
            Self::Fetch(error) => error.hint(),
            Self::Import { error, .. } => error.hint(),
            Self::Answer { hint, .. } => hint,
            Self::Half { .. } => {
                "nothing was changed; report the missing datasets to the portal's operator, or \
                 use the URL of one file with all datasets"
            }
            Self::Circle { .. } => {
                "report to the portal's operator that a page links back to an earlier one, or use \
                 the URL of one file with all datasets"
            }
            Self::Changing { .. } => "the node will retry later",
            Self::TooManyDocuments { .. } => {
                "increase the portal's page size, or use the URL of one file with all datasets"
            }
        }
    }

    /// Returns the line in the document, where it is known.
    pub fn line(&self) -> Option<u64> {
        match self {
            Self::Import { error, .. } => error.line(),
            _ => None,
        }
    }
}

/// Returns the error for a response that is not a valid catalogue.
pub(super) fn unreadable(address: &str, error: impl Into<ImportError>) -> HarvestError {
    HarvestError::Import { address: address.to_owned(), error: error.into() }
}
