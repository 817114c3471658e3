//! The record kinds that were added after release 0.1.0.
//!
//! [`RecordKind`] cannot get new variants, because released programs match it exhaustively.

use super::RecordKind;

/// A kind in [`RecordKind::Later`] that this release knows, with its number on the wire.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LaterKind {
    FileSchemas = 9,
    Offer = 10,
    Specification = 11,
    Campaign = 12,
    MonthlySummary = 13,
    Handover = 14,
    FileGrouping = 15,
    MarkBatch = 16,
    OrganisationDecisions = 17,
    Attachment = 18,
    MonthlyOrganisations = 19,
    TableDetails = 20,
    Notice = 21,
}

impl LaterKind {
    const ALL: [Self; 13] = [
        Self::FileSchemas,
        Self::Offer,
        Self::Specification,
        Self::Campaign,
        Self::MonthlySummary,
        Self::Handover,
        Self::FileGrouping,
        Self::MarkBatch,
        Self::OrganisationDecisions,
        Self::Attachment,
        Self::MonthlyOrganisations,
        Self::TableDetails,
        Self::Notice,
    ];

    /// Returns `None` for a kind of a later release.
    pub(super) fn from_number(number: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| *kind as u8 == number)
    }

    pub(crate) const fn record_kind(self) -> RecordKind {
        RecordKind::Later(self as u8)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_known_kinds_are_those_of_the_protocol_reference() {
        let reference = include_str!("../../../docs/reference/protocol.md");
        for number in 0..=u8::MAX {
            let is_documented = reference.contains(&format!("| {number} | `Later({number})` |"));
            let known = LaterKind::from_number(number).map(LaterKind::record_kind);
            assert_eq!(known, is_documented.then(|| RecordKind::from_number(number)));
        }
    }
}
