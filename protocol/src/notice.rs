//! Notices: a member's message to all others about a day, such as that of the next meeting.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.5.0, so that
//! all nodes keep the same records. Readers ignore a body that cannot be decoded.

use crate::codec;
use crate::limits::{NOTICE_TEXT_CHARS_MAX, NOTICE_TITLE_CHARS_MAX, RECORD_BYTES_MAX};
use crate::record::{LaterKind, Record, RecordKind, Statement};
use crate::specification::is_text;
use crate::time::Timestamp;

/// The body of a record of kind [`NoticeBody::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NoticeBody {
    /// The day that it is about, as in `2027-03-31`. It is shown until that day has ended.
    pub day: String,
    /// The title.
    pub title: String,
    /// The details, or an empty text.
    pub text: String,
}

impl NoticeBody {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::Notice.record_kind();
    /// The beginning of its entity IRI.
    pub const IRI_PREFIX: &str = "urn:dela:notice:";

    /// Creates a notice.
    pub const fn new(day: String, title: String, text: String) -> Self {
        Self { day, title, text }
    }

    /// Returns the notice in a record, if it is valid and belongs to the record's entity.
    pub fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }
        let (day, title, text) = codec::decode(record.body(), RECORD_BYTES_MAX).ok()?;
        let body = Self { day, title, text };
        (body.is_valid() && record.states(&body.statement())).then_some(body)
    }

    /// Returns whether the day is a date, and the texts are single lines within their limits.
    pub fn is_valid(&self) -> bool {
        !self.title.trim().is_empty()
            && is_text(&self.title, NOTICE_TITLE_CHARS_MAX, &[])
            && is_text(&self.text, NOTICE_TEXT_CHARS_MAX, &[])
            && Timestamp::parse_rfc3339(&format!("{}T00:00:00Z", self.day)).is_some()
    }

    /// Returns its entity IRI. A notice replaces the agency's earlier one with the same title.
    pub fn iri(&self) -> String {
        format!("{}{:.32}", Self::IRI_PREFIX, blake3::hash(self.title.as_bytes()).to_hex())
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        let body = codec::encode(&(&self.day, &self.title, &self.text));
        Statement { iri: self.iri(), kind: Self::KIND, body }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_body_keeps_its_bytes() {
        let notice = NoticeBody::new("2027-03-31".to_owned(), String::new(), "Sal 2".to_owned());
        let statement = notice.statement();
        assert_eq!(statement.body, b"\x83\x6a2027-03-31\x60\x65Sal 2");
        assert_eq!(statement.iri, "urn:dela:notice:af1349b9f5f9a1a6a0404dea36dcc949");
    }
}
