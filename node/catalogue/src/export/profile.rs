//! Export profiles, which express the same facts in the vocabularies that a client expects.
//!
//! Swedish catalogues write `dcterms:format "text/csv"`, while the rest of Europe expects a term
//! from the EU vocabulary and an IANA media type. The client selects a profile, and the signed
//! description is not modified.
//!
//! Invariant: no fact is added or lost. A value that has a vocabulary term becomes that term. Any
//! other value becomes the label of a blank node, because DCAT-AP requires a node. Text that is a
//! date or a number gets the matching datatype.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_protocol::dcat::term;
use dela_protocol::description::{Node, Object};
use oxiri::Iri;

use super::merge::Triple;
use crate::text::is_digits;
use crate::triples::xsd_type_of;
use crate::vocabulary;

/// The application profile in which a catalogue is written.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize,
)]
pub enum Profile {
    /// As it was published, which for Swedish agencies is DCAT-AP-SE.
    #[default]
    DcatApSe,
    /// DCAT-AP 3.0.1, as other European portals validate it.
    DcatAp,
}

impl Profile {
    /// The profiles by their names in the API.
    pub const NAMES: [(&'static str, Self); 2] =
        [("dcat-ap-se", Self::DcatApSe), ("dcat-ap", Self::DcatAp)];

    /// Returns the name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::DcatApSe => "dcat-ap-se",
            Self::DcatAp => "dcat-ap",
        }
    }

    /// Translates triples, which must be sorted by subject, to this profile's vocabularies.
    pub(super) fn translate(self, triples: &mut Vec<Triple<'_>>, blanks: &mut u32) {
        match self {
            Self::DcatApSe => {}
            Self::DcatAp => {
                let input = core::mem::take(triples);
                let mut translation =
                    Translation { output: Vec::with_capacity(input.len()), blanks };
                for subject in input.chunk_by(|a, b| a.0 == b.0) {
                    translation.translate_subject(subject);
                }
                *triples = translation.output;
            }
        }
    }
}

const DCAT_COMPRESS_FORMAT: &str = "http://www.w3.org/ns/dcat#compressFormat";
const DCAT_PACKAGE_FORMAT: &str = "http://www.w3.org/ns/dcat#packageFormat";
const DCAT_SPATIAL_RESOLUTION: &str = "http://www.w3.org/ns/dcat#spatialResolutionInMeters";
const DCAT_TEMPORAL_RESOLUTION: &str = "http://www.w3.org/ns/dcat#temporalResolution";
const SKOS_CONCEPT: &str = "http://www.w3.org/2004/02/skos/core#Concept";

/// Properties whose values are URLs. A literal that is a URL becomes an IRI.
const ADDRESSES: [&str; 8] = [
    term::DCAT_ACCESS_URL,
    term::DCAT_DOWNLOAD_URL,
    term::DCAT_ENDPOINT_DESCRIPTION,
    term::DCAT_ENDPOINT_URL,
    term::DCAT_LANDING_PAGE,
    term::FOAF_HOMEPAGE,
    term::FOAF_PAGE,
    "http://purl.org/dc/terms/source",
];

/// Properties whose values must be nodes, each with the class of the node that replaces a literal.
const NODES: [(&str, &str); 12] = [
    ("http://purl.org/dc/terms/accessRights", "http://purl.org/dc/terms/RightsStatement"),
    ("http://purl.org/dc/terms/accrualPeriodicity", "http://purl.org/dc/terms/Frequency"),
    ("http://purl.org/dc/terms/conformsTo", "http://purl.org/dc/terms/Standard"),
    ("http://purl.org/dc/terms/format", "http://purl.org/dc/terms/MediaTypeOrExtent"),
    ("http://purl.org/dc/terms/language", "http://purl.org/dc/terms/LinguisticSystem"),
    ("http://purl.org/dc/terms/license", "http://purl.org/dc/terms/LicenseDocument"),
    ("http://purl.org/dc/terms/provenance", "http://purl.org/dc/terms/ProvenanceStatement"),
    ("http://purl.org/dc/terms/rights", "http://purl.org/dc/terms/RightsStatement"),
    ("http://purl.org/dc/terms/spatial", "http://purl.org/dc/terms/Location"),
    ("http://purl.org/dc/terms/type", SKOS_CONCEPT),
    ("http://www.w3.org/ns/adms#status", SKOS_CONCEPT),
    ("http://www.w3.org/ns/dcat#mediaType", "http://purl.org/dc/terms/MediaType"),
];

/// The translation of a document, subject by subject.
struct Translation<'a, 'b> {
    output: Vec<Triple<'a>>,
    blanks: &'b mut u32,
}

impl<'a> Translation<'a, '_> {
    /// Translates the triples of one subject.
    fn translate_subject(&mut self, input: &[Triple<'a>]) {
        for triple @ (subject, predicate, object) in input {
            let standard_iri: fn(&str) -> Option<String> = match &**predicate {
                term::DCTERMS_FORMAT => vocabulary::file_type,
                term::DCAT_MEDIA_TYPE | DCAT_COMPRESS_FORMAT | DCAT_PACKAGE_FORMAT => {
                    vocabulary::media_type
                }
                term::DCTERMS_LICENSE => licence,
                term::DCTERMS_ACCESS_RIGHTS => vocabulary::published::access_right_iri,
                term::DCTERMS_ACCRUAL_PERIODICITY => vocabulary::published::frequency_iri,
                term::DCAT_THEME => theme,
                _ => |_| None,
            };
            match object.text().and_then(standard_iri) {
                Some(iri) => self.push(subject.clone(), predicate.clone(), Object::Iri(iri)),
                None => self.translate_plain_value(triple),
            }
        }
        self.add_media_type(input);
    }

    /// Adds the media type of a distribution that has exactly one format and no media type.
    fn add_media_type(&mut self, input: &[Triple<'a>]) {
        let values_of = |wanted: &'static str| {
            input.iter().filter(move |(_, predicate, _)| **predicate == *wanted)
        };
        if values_of(term::DCAT_MEDIA_TYPE).next().is_some() || !is_distribution(input) {
            return;
        }
        let media_types: BTreeSet<String> = values_of(term::DCTERMS_FORMAT)
            .filter_map(|(.., object)| object.text())
            .filter_map(vocabulary::media_type)
            .collect();

        if values_of(term::DCTERMS_FORMAT).count() == 1
            && let Some((subject, ..)) = input.first()
            && let Some(media_type) = media_types.into_iter().next()
        {
            self.push(
                subject.clone(),
                Cow::Borrowed(term::DCAT_MEDIA_TYPE),
                Object::Iri(media_type),
            );
        }
    }

    /// Translates a value that has no vocabulary term.
    fn translate_plain_value(&mut self, triple: &Triple<'a>) {
        let (subject, predicate, object) = triple;
        let Object::Literal(literal) = &**object else {
            self.output.push(triple.clone());
            return;
        };

        let node_class =
            NODES.iter().find(|(property, _)| **predicate == **property).map(|(_, class)| *class);
        let expects_node = node_class.is_some() || ADDRESSES.contains(&&**predicate);
        if expects_node && let Some(iri) = url_as_iri(&literal.text) {
            self.push(subject.clone(), predicate.clone(), Object::Iri(iri));
        } else if let Some(class) = node_class {
            self.wrap_in_labelled_node(triple, class);
        } else if let Some(datatype) = expected_datatype(predicate, &literal.text)
            && xsd_type_of(object) != Some(datatype)
        {
            let datatype = format!("{}{datatype}", term::XSD);
            let object = Object::typed(literal.text.trim().to_owned(), datatype);
            self.push(subject.clone(), predicate.clone(), object);
        } else {
            self.output.push(triple.clone());
        }
    }

    /// Replaces the literal of a triple with a blank node of `class` that has it as its label.
    fn wrap_in_labelled_node(&mut self, (subject, predicate, literal): &Triple<'a>, class: &str) {
        let blank = *self.blanks;
        *self.blanks = blank.wrapping_add(1);
        let node: Cow<'a, Node> = Cow::Owned(Node::Blank(blank));
        let label = if class == SKOS_CONCEPT { term::SKOS_PREF_LABEL } else { term::RDFS_LABEL };

        self.push(subject.clone(), predicate.clone(), Object::Blank(blank));
        self.push(node.clone(), Cow::Borrowed(term::RDF_TYPE), Object::Iri(class.to_owned()));
        self.output.push((node, Cow::Borrowed(label), literal.clone()));
    }

    fn push(&mut self, subject: Cow<'a, Node>, predicate: Cow<'a, str>, object: Object) {
        self.output.push((subject, predicate, Cow::Owned(object)));
    }
}

fn theme(raw: &str) -> Option<String> {
    vocabulary::published::theme(raw).and_then(|theme| vocabulary::theme_iri(theme.code))
}

/// Returns the canonical IRI of a licence, or `None` to keep a term of the EU vocabulary.
fn licence(raw: &str) -> Option<String> {
    if raw.starts_with("http://publications.europa.eu/resource/authority/licence/") {
        return None;
    }
    vocabulary::licence_iri(raw)
}

fn is_distribution(input: &[Triple<'_>]) -> bool {
    input.iter().any(|(_, predicate, object)| {
        **predicate == *term::RDF_TYPE && object.text() == Some(term::DCAT_CLASS_DISTRIBUTION)
    })
}

/// Returns text as an IRI if it is an HTTP, HTTPS or FTP URL.
fn url_as_iri(text: &str) -> Option<String> {
    let text = text.trim();
    let is_address =
        ["http://", "https://", "ftp://"].iter().any(|scheme| text.starts_with(scheme));
    (is_address && Iri::parse(text).is_ok()).then(|| text.to_owned())
}

/// Returns the datatype that DCAT-AP expects for a property, if the text is valid for it.
fn expected_datatype(predicate: &str, text: &str) -> Option<&'static str> {
    let text = text.trim();
    match predicate {
        term::DCTERMS_ISSUED
        | term::DCTERMS_MODIFIED
        | term::DCAT_START_DATE
        | term::DCAT_END_DATE => date_datatype(text),
        term::DCAT_BYTE_SIZE => is_digits(text).then_some("nonNegativeInteger"),
        DCAT_SPATIAL_RESOLUTION => {
            let (integer, fraction) = text.split_once('.').unwrap_or((text, "0"));
            (is_digits(integer) && is_digits(fraction)).then_some("decimal")
        }
        DCAT_TEMPORAL_RESOLUTION => {
            let is_duration = text.len() > 2
                && text.starts_with('P')
                && text.bytes().all(|b| b.is_ascii_digit() || b"PYMDTHS.".contains(&b));
            is_duration.then_some("duration")
        }
        term::SPDX_CHECKSUM_VALUE => {
            let is_hex = !text.is_empty()
                && text.len().is_multiple_of(2)
                && text.bytes().all(|byte| byte.is_ascii_hexdigit());
            is_hex.then_some("hexBinary")
        }
        _ => None,
    }
}

/// Returns the XML Schema date type that text looks like.
fn date_datatype(text: &str) -> Option<&'static str> {
    // Every digit becomes a zero: `0000-00-00`.
    let shape: String = text.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();

    // The date must exist. Timestamps begin in 1970, but the calendar repeats every 400 years.
    let month_and_day = text.get(4..text.len().min(10))?;
    let year: u32 = text.get(..4)?.parse().ok()?;
    let equivalent_year = 2000 + year % 400;
    crate::vocabulary::moment(&format!("{equivalent_year}{month_and_day}"))?;

    match shape.as_str() {
        "0000" => Some("gYear"),
        "0000-00" => Some("gYearMonth"),
        "0000-00-00" => Some("date"),
        _ => {
            let time = shape.strip_prefix("0000-00-00T00:00:00")?;
            let zone = time.trim_start_matches('.').trim_start_matches('0');
            matches!(zone, "" | "Z" | "+00:00" | "-00:00").then_some("dateTime")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_has_the_datatype_of_its_precision() {
        for (text, expected) in [
            ("2024", Some("gYear")),
            ("2024-05", Some("gYearMonth")),
            ("2024-05-06", Some("date")),
            ("2024-05-06T07:08:09", Some("dateTime")),
            ("2024-05-06T07:08:09.123Z", Some("dateTime")),
            ("2024-05-06T07:08:09+02:00", Some("dateTime")),
            ("1904-02-29", Some("date")),
            ("2026-13-45", None),
            ("2025-02-29", None),
            ("i maj", None),
            ("2024-5-6", None),
        ] {
            assert_eq!(date_datatype(text), expected, "{text}");
        }
    }

    #[test]
    fn a_value_has_the_datatype_of_its_property_if_it_fits() {
        assert_eq!(expected_datatype(term::DCAT_BYTE_SIZE, "1 kB"), None);
        assert_eq!(expected_datatype(DCAT_SPATIAL_RESOLUTION, "10.5"), Some("decimal"));
        assert_eq!(expected_datatype(term::SPDX_CHECKSUM_VALUE, "00fF"), Some("hexBinary"));
        assert_eq!(expected_datatype(DCAT_TEMPORAL_RESOLUTION, "P1D"), Some("duration"));
    }
}
