//! The basis of a result: the rows that it rests on.

use serde::{Deserialize, Serialize};

/// The rows of one publisher that a result rests on, and those that are in doubt.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PublisherBasis {
    /// In SQL, the name of the table. Its rows are counted before any join.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
    /// The publisher, if the table is combined.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publisher: Option<String>,
    /// The rows that are selected, and have the values that are aggregated.
    pub used: u64,
    /// The rows that are selected, but lack such a value.
    pub unread: u64,
    /// The rows that a filter or a group could not judge, because they lack its value.
    pub unjudged: u64,
    /// Their sum in the first column that is summed, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unjudged_sum: Option<f64>,
    /// The selected rows that repeat another. They are included in the result.
    /// It is absent if the table has too few columns to tell a repeat from a coincidence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeated: Option<u64>,
    /// Their sum in the first column that is summed, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub repeated_sum: Option<f64>,
    /// The days that the publisher's files cover within the filters, as ISO 8601 intervals such as
    /// `2025-01-01/2025-03-05`. Both ends are included. It is empty if none is known.
    pub days: Vec<String>,
}

impl PublisherBasis {
    /// Adds up the numbers of rows.
    pub fn total<'a>(all: impl IntoIterator<Item = &'a Self>) -> Self {
        all.into_iter().fold(Self::default(), |total, one| Self {
            used: total.used.saturating_add(one.used),
            unread: total.unread.saturating_add(one.unread),
            unjudged: total.unjudged.saturating_add(one.unjudged),
            repeated: total.repeated.into_iter().chain(one.repeated).reduce(u64::saturating_add),
            ..total
        })
    }

    /// Returns each known number of rows with the name of its field.
    pub fn counts(&self) -> impl Iterator<Item = (&'static str, u64)> + use<> {
        let counts = [("used", self.used), ("unread", self.unread), ("unjudged", self.unjudged)];
        counts.into_iter().chain(self.repeated.map(|rows| ("repeated", rows)))
    }

    /// Returns the number of rows that are in doubt.
    pub fn doubtful(&self) -> u64 {
        self.unread.saturating_add(self.unjudged).saturating_add(self.repeated.unwrap_or(0))
    }
}
