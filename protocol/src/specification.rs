//! Specifications: an agency's signed description of a table that many agencies can publish.
//!
//! The definition of the columns is opaque to this crate. Release 0.1.0 stores and forwards the
//! record as one of an unknown kind.
//!
//! Invariant: a record of this kind is valid whatever its body, as it is in release 0.1.0, so that
//! all nodes keep the same records. Readers ignore a body that cannot be decoded.

use data_encoding::HEXLOWER;
use serde_bytes::{ByteArray, ByteBuf, Bytes};

use crate::codec::{self, CodecError};
use crate::edition::is_bidi_control;
use crate::id::AgencyId;
use crate::limits::{
    RECORD_BYTES_MAX, SPECIFICATION_DEFINITION_BYTES_MAX, SPECIFICATION_DESCRIPTION_CHARS_MAX,
    SPECIFICATION_IRI_BYTES_MAX, SPECIFICATION_IRIS_MAX, SPECIFICATION_TITLE_CHARS_MAX,
    SPECIFICATION_VERSION_CHARS_MAX,
};
use crate::record::{LaterKind, RecordKind, Statement};

/// The beginning of the entity IRI of every specification.
const IRI_PREFIX: &str = "urn:dela:specification:";

/// The body of a record of kind [`SpecificationBody::KIND`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct SpecificationBody {
    /// The key that distinguishes it from the agency's other specifications, and is the same for
    /// all its versions.
    pub key: [u8; 16],
    /// The title.
    pub title: String,
    /// The description, or an empty text.
    pub description: String,
    /// The author's label for this version, or an empty text.
    pub version: String,
    /// The IRIs that it claims besides its entity IRI, the main one first.
    pub iris: Vec<String>,
    /// The encoded definition of its columns.
    pub definition: Vec<u8>,
}

impl SpecificationBody {
    /// The record kind. It is not a separate variant, because programs match on [`RecordKind`].
    pub const KIND: RecordKind = LaterKind::Specification.record_kind();

    /// Returns the key for a name that the author keeps across versions, such as the main IRI.
    pub fn key_of(name: &str) -> [u8; 16] {
        let mut key = [0; 16];
        blake3::Hasher::new().update(name.as_bytes()).finalize_xof().fill(&mut key);
        key
    }

    /// Returns the entity IRI of the record, if `agency` signs it.
    pub fn iri(&self, agency: &AgencyId) -> String {
        Self::iri_with(agency, &self.key)
    }

    /// Returns the entity IRI of an agency's specification with this key.
    #[doc(hidden)]
    pub fn iri_with(agency: &AgencyId, key: &[u8; 16]) -> String {
        format!("{IRI_PREFIX}{agency}:{}", HEXLOWER.encode(key))
    }

    /// Returns the agency in the entity IRI of a specification.
    #[doc(hidden)]
    pub fn author_in(iri: &str) -> Option<AgencyId> {
        let agency = iri.strip_prefix(IRI_PREFIX)?.split_once(':')?.0.parse().ok()?;
        Self::key_in(iri, &agency).map(|_| agency)
    }

    /// Returns whether an IRI is in the namespace of specifications.
    pub fn is_iri(iri: &str) -> bool {
        iri.starts_with(IRI_PREFIX)
    }

    /// Returns the key in the entity IRI of one of an agency's specifications.
    pub fn key_in(iri: &str, agency: &AgencyId) -> Option<[u8; 16]> {
        let digits = iri.strip_prefix(&format!("{IRI_PREFIX}{agency}:"))?;
        HEXLOWER.decode(digits.as_bytes()).ok()?.try_into().ok()
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let Self { key, title, description, version, iris, definition } = self;
        let key = ByteArray::new(*key);
        let definition = Bytes::new(definition);
        codec::encode(&(key, title, description, version, iris, definition))
    }

    /// Decodes a body.
    ///
    /// # Errors
    ///
    /// If the bytes are not the canonical encoding of a body, or a field is invalid.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        type Wire = (ByteArray<16>, String, String, String, Vec<String>, ByteBuf);

        let (key, title, description, version, iris, definition): Wire =
            codec::decode(bytes, RECORD_BYTES_MAX)?;
        let key = key.into_array();
        let definition = definition.into_vec();
        let body = Self { key, title, description, version, iris, definition };
        if body.invalid_field().is_some() {
            return Err(CodecError::Invalid("a specification with an invalid field"));
        }
        if body.encode() == bytes { Ok(body) } else { Err(CodecError::NotDeterministic) }
    }

    /// Returns the first field that breaks its limits.
    pub fn invalid_field(&self) -> Option<Field> {
        let is_iri = |iri: &String| {
            iri.contains(':')
                && iri.len() <= SPECIFICATION_IRI_BYTES_MAX
                && is_text(iri, usize::MAX, &[])
                && !iri.contains(char::is_whitespace)
        };
        let has_title = !self.title.trim().is_empty();
        if !has_title || !is_text(&self.title, SPECIFICATION_TITLE_CHARS_MAX, &[]) {
            Some(Field::Title)
        } else if !is_text(&self.description, SPECIFICATION_DESCRIPTION_CHARS_MAX, &['\n', '\t']) {
            Some(Field::Description)
        } else if !is_text(&self.version, SPECIFICATION_VERSION_CHARS_MAX, &[]) {
            Some(Field::Version)
        } else if self.iris.len() > SPECIFICATION_IRIS_MAX || !self.iris.iter().all(is_iri) {
            Some(Field::Iris)
        } else if self.definition.len() > SPECIFICATION_DEFINITION_BYTES_MAX {
            Some(Field::Definition)
        } else {
            None
        }
    }

    /// Returns the statement with which `agency` publishes it.
    pub fn statement(&self, agency: &AgencyId) -> Statement {
        Statement { iri: self.iri(agency), kind: Self::KIND, body: self.encode() }
    }
}

/// Returns whether a text is short enough, and has no invisible characters but those `allowed`.
pub(crate) fn is_text(text: &str, chars_max: usize, allowed: &[char]) -> bool {
    let is_hidden = |c: char| c.is_control() || is_bidi_control(c);
    text.chars().count() <= chars_max
        && !text.contains(|c: char| is_hidden(c) && !allowed.contains(&c))
}

/// A field of a [`SpecificationBody`] that has limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// The title.
    Title,
    /// The description.
    Description,
    /// The version.
    Version,
    /// The IRIs.
    Iris,
    /// The definition.
    Definition,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid_body() -> SpecificationBody {
        SpecificationBody {
            key: [3; 16],
            title: "Bad".to_owned(),
            description: "a\nb".to_owned(),
            version: "1.0".to_owned(),
            iris: vec!["urn:x".to_owned()],
            definition: b"{}".to_vec(),
        }
    }

    #[test]
    fn the_encoding_is_fixed() {
        let body = SpecificationBody {
            key: [3; 16],
            title: "Bad".to_owned(),
            description: "a\nb".to_owned(),
            version: "1.0".to_owned(),
            iris: vec!["urn:x".to_owned()],
            definition: b"{}".to_vec(),
        };
        let cbor =
            [&[0x86, 0x50][..], &[3; 16], b"\x63Bad\x63a\nb\x631.0\x81\x65urn:x\x42{}"].concat();

        assert_eq!(body.encode(), cbor);
        assert_eq!(SpecificationBody::decode(&cbor), Ok(body));
        assert_eq!(SpecificationBody::KIND.number(), 11);
    }

    #[test]
    fn a_key_is_the_first_half_of_a_blake3_hash() {
        let key_of_nothing = HEXLOWER.encode(&SpecificationBody::key_of(""));
        assert_eq!(key_of_nothing, "af1349b9f5f9a1a6a0404dea36dcc949");
    }

    #[test]
    fn the_iri_names_the_author_and_the_key() {
        let author = AgencyId::from_bytes([2; AgencyId::BYTES]);
        let other_agency = AgencyId::from_bytes([1; AgencyId::BYTES]);
        let body = SpecificationBody { key: [3; 16], ..valid_body() };

        let iri = body.iri(&author);

        assert_eq!(iri, format!("urn:dela:specification:{}:{}", "02".repeat(32), "03".repeat(16)));
        assert_eq!(SpecificationBody::key_in(&iri, &author), Some(body.key));
        assert_eq!(SpecificationBody::key_in(&iri, &other_agency), None);
    }

    #[test]
    fn a_body_at_every_limit_fits_a_record() {
        let four_byte_char = "𝔞";
        let longest_iri = format!("urn:{}", "x".repeat(SPECIFICATION_IRI_BYTES_MAX - "urn:".len()));
        let largest = SpecificationBody {
            key: [0; 16],
            title: four_byte_char.repeat(SPECIFICATION_TITLE_CHARS_MAX),
            description: four_byte_char.repeat(SPECIFICATION_DESCRIPTION_CHARS_MAX),
            version: four_byte_char.repeat(SPECIFICATION_VERSION_CHARS_MAX),
            iris: vec![longest_iri; SPECIFICATION_IRIS_MAX],
            definition: vec![0; SPECIFICATION_DEFINITION_BYTES_MAX],
        };

        let encoded = largest.encode();

        assert!(encoded.len() <= crate::limits::DESCRIPTION_BYTES_MAX);
        assert_eq!(SpecificationBody::decode(&encoded), Ok(largest));
    }

    #[test]
    fn a_field_beyond_its_limits_is_refused() {
        type Spoil = fn(&mut SpecificationBody);
        fn longer_than(max: usize) -> String {
            "x".repeat(max + 1)
        }
        let defects: [(Field, Spoil); 8] = [
            (Field::Title, |body| body.title = " ".to_owned()),
            (Field::Title, |body| body.title = "a\u{202e}b".to_owned()),
            (Field::Title, |body| body.title = longer_than(SPECIFICATION_TITLE_CHARS_MAX)),
            (Field::Description, |body| {
                body.description = longer_than(SPECIFICATION_DESCRIPTION_CHARS_MAX);
            }),
            (Field::Version, |body| body.version = longer_than(SPECIFICATION_VERSION_CHARS_MAX)),
            (Field::Iris, |body| body.iris = vec!["urn:a b".to_owned()]),
            (Field::Iris, |body| body.iris = vec!["urn:x".to_owned(); SPECIFICATION_IRIS_MAX + 1]),
            (Field::Definition, |body| {
                body.definition = longer_than(SPECIFICATION_DEFINITION_BYTES_MAX).into_bytes();
            }),
        ];

        for (field, spoil) in defects {
            let mut body = valid_body();
            spoil(&mut body);

            assert_eq!(body.invalid_field(), Some(field));
            assert!(SpecificationBody::decode(&body.encode()).is_err(), "{field:?}");
        }
    }
}
