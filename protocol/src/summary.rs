//! Monthly summaries: what an agency's catalogue held at the end of a month.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.2.0, so that
//! all nodes keep the same records. Readers ignore a body that cannot be decoded.

use crate::codec;
use crate::counts::is_month;
use crate::id::EntityId;
use crate::limits::{RECORD_BYTES_MAX, SUMMARY_FIGURES_MAX, SUMMARY_SPECIFICATIONS_MAX};
use crate::record::{LaterKind, Record, RecordKind, Statement};

/// The body of a record of kind [`MonthlySummary::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct MonthlySummary {
    /// The month, as in `2026-12`.
    pub month: String,
    /// The counts, in the order of the protocol reference. Later releases may append more.
    pub figures: Vec<u32>,
    /// The number of datasets that follow each specification, in the order of the ids.
    pub specifications: Vec<(EntityId, u32)>,
}

impl MonthlySummary {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::MonthlySummary.record_kind();

    /// Creates a summary without specifications.
    pub const fn new(month: String, figures: Vec<u32>) -> Self {
        Self { month, figures, specifications: Vec::new() }
    }

    /// Returns the summary in a record, if it is valid and belongs to the record's entity.
    pub fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }

        let (month, figures, specifications) =
            codec::decode(record.body(), RECORD_BYTES_MAX).ok()?;
        let body = Self { month, figures, specifications };
        let is_valid = is_month(&body.month)
            && (1..=SUMMARY_FIGURES_MAX).contains(&body.figures.len())
            && body.specifications.len() <= SUMMARY_SPECIFICATIONS_MAX
            && body.specifications.is_sorted_by(|(id, ..), (next_id, ..)| id < next_id);
        (is_valid && record.states(&body.statement())).then_some(body)
    }

    /// Returns the entity IRI of a month's summary.
    pub fn iri(month: &str) -> String {
        format!("urn:dela:summary:{month}")
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        let body = codec::encode(&(&self.month, &self.figures, &self.specifications));
        Statement { iri: Self::iri(&self.month), kind: Self::KIND, body }
    }
}
