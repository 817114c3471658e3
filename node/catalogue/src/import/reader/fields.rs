//! Maps JSON fields to RDF properties, for all formats that are not RDF.
//!
//! A format is a table of fields, each with its target property and value type ([`Field`]). Fields
//! that are not in the table are kept under their own names.
//!
//! Invariants: no value is dropped silently. A value of the wrong type is converted, and reported
//! with its path and line.

use std::collections::HashMap;

use dela_protocol::dcat::term;
use oxiri::Iri;

use super::json::{Kind, Path, Value};
use crate::calendar::is_possible_date;
use crate::rdf::{Builder, MEDIA_TYPES, Noticed, ParseError, Remark, TermId};
use crate::text::is_digits;

pub(super) const DCTERMS: &str = "http://purl.org/dc/terms/";
pub(super) const WKT: &str = "http://www.opengis.net/ont/geosparql#wktLiteral";
const GEO_JSON: &str = "https://www.iana.org/assignments/media-types/application/vnd.geo+json";
const RDF_JSON: &str = "http://www.w3.org/1999/02/22-rdf-syntax-ns#JSON";

/// The type of RDF value that a field becomes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ValueType {
    /// A literal.
    Text,
    /// An IRI if the text is one, and otherwise a literal.
    Either,
    /// An IRI, repaired if it is invalid.
    Link,
    /// An e-mail address, as `mailto:`.
    Mail,
    /// A date, or a date and time.
    Date,
    /// An IANA media type.
    MediaType,
    /// A whole number of bytes.
    Bytes,
}

/// A field's name, its property and its value type.
pub(super) type Field<'a> = (&'a str, &'a str, ValueType);

/// A graph under construction from JSON.
pub(super) struct Mapping {
    pub(super) builder: Builder,
    /// The content hash of each catalogue entry, by node.
    entries: HashMap<TermId, blake3::Hash>,
}

/// The result of adding triples, which fails if the graph exceeds its limits.
pub(super) type Done = Result<(), ParseError>;

impl Mapping {
    pub(super) fn new(base: Option<&str>) -> Result<Self, ParseError> {
        Ok(Self { builder: Builder::new(base)?, entries: HashMap::new() })
    }

    /// Parses a document with `parse`, and reports the characters that were replaced in it.
    pub(super) fn parse<T>(
        &mut self,
        parse: impl FnOnce(&mut Vec<Remark>) -> Result<T, ParseError>,
    ) -> Result<T, ParseError> {
        let mut remarks = Vec::new();
        let parsed = parse(&mut remarks)?;
        for remark in remarks {
            self.builder.report(remark);
        }
        Ok(parsed)
    }

    /// Reserves a node for a catalogue entry. Warns and returns false if a different entry already
    /// has it, because the two would be merged.
    pub(super) fn claim(&mut self, node: TermId, entry: &Value, path: &Path<'_>) -> bool {
        let content = blake3::hash(entry.to_string().as_bytes());
        let is_own = *self.entries.entry(node).or_insert(content) == content;
        if !is_own {
            self.warn(Noticed::SameIri, entry, path);
        }
        is_own
    }

    /// Returns a named node if `iri` is an absolute IRI, and otherwise a new blank node.
    pub(super) fn node(&mut self, iri: Option<&str>) -> TermId {
        match iri.filter(|iri| is_iri(iri)) {
            Some(iri) => self.builder.iri(iri.to_owned()),
            None => self.builder.fresh_blank(),
        }
    }

    pub(super) fn add(&mut self, subject: TermId, property: &str, object: TermId) -> Done {
        let property = self.builder.iri(property.to_owned());
        self.builder.add([subject, property, object])
    }

    pub(super) fn add_iri(&mut self, subject: TermId, property: &str, object: &str) -> Done {
        let object = self.builder.iri(object.to_owned());
        self.add(subject, property, object)
    }

    pub(super) fn add_text(&mut self, subject: TermId, property: &str, text: &str) -> Done {
        let object = self.builder.plain(text);
        self.add(subject, property, object)
    }

    pub(super) fn add_class(&mut self, subject: TermId, class: &str) -> Done {
        self.add_iri(subject, term::RDF_TYPE, class)
    }

    /// Adds a node of `class` as a value of the subject's property, and returns it.
    pub(super) fn add_nested(
        &mut self,
        subject: TermId,
        property: &str,
        class: &str,
        iri: Option<&str>,
    ) -> Result<TermId, ParseError> {
        let node = self.node(iri);
        self.add(subject, property, node)?;
        self.add_class(node, class)?;
        Ok(node)
    }

    /// Adds every value of a field.
    pub(super) fn add_field(
        &mut self,
        subject: TermId,
        (_, property, value_type): Field<'_>,
        value: &Value,
        path: &Path<'_>,
    ) -> Done {
        if value.kind == Kind::Null {
            self.warn(Noticed::Null, value, path);
        }

        for (index, item) in value.items().iter().enumerate() {
            let path = if matches!(value.kind, Kind::List(_)) { &path.item(index) } else { path };
            if let Some(text) = self.scalar_text(item, value_type, path) {
                self.add_typed(subject, property, value_type, &text)?;
            } else if value_type == ValueType::Text
                && is_prose(property)
                && !item.translations().is_empty()
            {
                for (tag, text) in item.translations() {
                    let object = self.builder.in_language(text, Some(&tag));
                    self.add(subject, property, object)?;
                }
            } else if matches!(item.kind, Kind::Object(_) | Kind::List(_)) {
                self.warn(Noticed::KeptAsJson, item, path);
                let object = self.builder.typed(item.to_string(), RDF_JSON);
                self.add(subject, property, object)?;
            }
        }
        Ok(())
    }

    /// Returns a scalar as text, with a warning if it has the wrong type. Returns `None` for null,
    /// blank text, lists and objects.
    pub(super) fn scalar_text(
        &mut self,
        value: &Value,
        value_type: ValueType,
        path: &Path<'_>,
    ) -> Option<String> {
        match &value.kind {
            Kind::Text(text) if text.trim().is_empty() => None,
            Kind::Text(text) if value_type == ValueType::Text => Some(text.clone()),
            Kind::Text(text) => Some(text.trim().to_owned()),
            Kind::Number(number) if value_type == ValueType::Bytes => Some(number.clone()),
            Kind::Number(number) => {
                self.warn(Noticed::NumberAsText, value, path);
                Some(number.clone())
            }
            Kind::Bool(flag) => {
                self.warn(Noticed::BoolAsText, value, path);
                Some(flag.to_string())
            }
            Kind::Null => {
                self.warn(Noticed::Null, value, path);
                None
            }
            Kind::List(_) | Kind::Object(_) => None,
        }
    }

    /// Adds text as a value of the given type, or as a plain literal if it is not one.
    pub(super) fn add_typed(
        &mut self,
        subject: TermId,
        property: &str,
        value_type: ValueType,
        text: &str,
    ) -> Done {
        let xsd = |name: &str| format!("{}{name}", term::XSD);
        let object = match (value_type, date_datatype(text)) {
            (ValueType::Link, _) => self.builder.iri(text.to_owned()),
            (ValueType::MediaType, _) if is_media_type(text) => {
                self.builder.iri(format!("{MEDIA_TYPES}{text}"))
            }
            (ValueType::Either | ValueType::Mail | ValueType::MediaType, _) if is_iri(text) => {
                self.builder.iri(text.to_owned())
            }
            (ValueType::Mail, _) if text.contains('@') => {
                self.builder.iri(format!("mailto:{text}"))
            }
            (ValueType::Date, Some(datatype)) => self.builder.typed(text, &xsd(datatype)),
            (ValueType::Bytes, _) if is_digits(text) => {
                self.builder.typed(text, &xsd("nonNegativeInteger"))
            }
            _ => self.builder.plain(text),
        };
        self.add(subject, property, object)
    }

    /// Adds the value of an unmapped field, typed according to its JSON type.
    pub(super) fn add_unmapped(&mut self, subject: TermId, property: &str, value: &Value) -> Done {
        let xsd = |name: &str| format!("{}{name}", term::XSD);
        for item in value.items() {
            let object = match &item.kind {
                Kind::Null => continue,
                Kind::Text(text) if text.is_empty() => continue,
                Kind::Text(text) if is_iri(text) => self.builder.iri(text.clone()),
                Kind::Text(text) => self.builder.plain(text.clone()),
                Kind::Bool(flag) => self.builder.typed(flag.to_string(), &xsd("boolean")),
                Kind::Number(number) => {
                    let is_integer =
                        number.trim_start_matches('-').bytes().all(|b| b.is_ascii_digit());
                    let datatype = if is_integer { "integer" } else { "double" };
                    self.builder.typed(number.clone(), &xsd(datatype))
                }
                Kind::List(_) | Kind::Object(_) => self.builder.typed(item.to_string(), RDF_JSON),
            };
            self.add(subject, property, object)?;
        }
        Ok(())
    }

    /// Adds spatial coverage: an IRI, a name, a bounding box or a geometry.
    pub(super) fn add_place(&mut self, subject: TermId, value: &Value, path: &Path<'_>) -> Done {
        if let Some((geometry, datatype)) = geometry(value) {
            return self.add_geometry(subject, term::LOCN_GEOMETRY, &geometry, datatype);
        }
        let Some(text) = self.scalar_text(value, ValueType::Either, path) else {
            return if matches!(value.kind, Kind::Object(_)) {
                let field = ("spatial", term::DCTERMS_SPATIAL, ValueType::Text);
                self.add_field(subject, field, value, path)
            } else {
                Ok(())
            };
        };
        if is_iri(&text) {
            self.add_iri(subject, term::DCTERMS_SPATIAL, &text)
        } else if let Some(polygon) = bounding_box_polygon(&text) {
            self.add_geometry(subject, term::DCAT_BBOX, &polygon, WKT)
        } else {
            let place =
                self.add_nested(subject, term::DCTERMS_SPATIAL, term::DCTERMS_LOCATION, None)?;
            self.add_text(place, term::SKOS_PREF_LABEL, &text)
        }
    }

    fn add_geometry(
        &mut self,
        subject: TermId,
        property: &str,
        text: &str,
        datatype: &str,
    ) -> Done {
        let place =
            self.add_nested(subject, term::DCTERMS_SPATIAL, term::DCTERMS_LOCATION, None)?;
        let geometry = self.builder.typed(text, datatype);
        self.add(place, property, geometry)
    }

    /// Adds a period; either end may be missing.
    pub(super) fn add_period(
        &mut self,
        subject: TermId,
        start: Option<&str>,
        end: Option<&str>,
    ) -> Done {
        let period =
            self.add_nested(subject, term::DCTERMS_TEMPORAL, term::DCTERMS_PERIOD_OF_TIME, None)?;
        for (property, text) in [(term::DCAT_START_DATE, start), (term::DCAT_END_DATE, end)] {
            if let Some(text) = text {
                self.add_typed(period, property, ValueType::Date, text)?;
            }
        }
        Ok(())
    }

    /// Adds a theme: an IRI, or a concept by its name.
    pub(super) fn add_theme(&mut self, subject: TermId, text: &str) -> Done {
        if is_iri(text) {
            return self.add_iri(subject, term::DCAT_THEME, text);
        }
        let class = "http://www.w3.org/2004/02/skos/core#Concept";
        let theme = self.add_nested(subject, term::DCAT_THEME, class, None)?;
        self.add_text(theme, term::SKOS_PREF_LABEL, text)
    }

    /// Adds a warning about a value, with its path and line.
    pub(super) fn warn(&mut self, what: Noticed, value: &Value, path: &Path<'_>) {
        self.builder.report(Remark::new(what, path.to_string()).at_line(value.line));
    }
}

/// Returns a geometry as it is written, and its datatype.
pub(super) fn geometry(value: &Value) -> Option<(String, &'static str)> {
    if value.get("type").is_some() && value.get("coordinates").is_some() {
        return Some((value.to_string(), GEO_JSON));
    }
    let text = value.text()?;
    let start_in_upper_case: String =
        text.chars().take(20).collect::<String>().to_ascii_uppercase();
    let shapes = ["POINT", "LINESTRING", "POLYGON", "MULTI", "GEOMETRYCOLLECTION"];
    if text.starts_with('{') && text.contains("\"coordinates\"") {
        Some((text.to_owned(), GEO_JSON))
    } else if shapes.iter().any(|shape| start_in_upper_case.starts_with(shape))
        && text.contains('(')
    {
        Some((text.to_owned(), WKT))
    } else {
        None
    }
}

/// Returns whether text is an absolute IRI with a scheme that catalogues use. Without the list of
/// schemes, many titles with a colon would qualify.
pub(super) fn is_iri(text: &str) -> bool {
    let scheme = text.split(':').next().unwrap_or_default();
    let named = ["http", "https", "urn", "mailto", "ftp", "doi", "tel"];
    named.iter().any(|known| scheme.eq_ignore_ascii_case(known)) && Iri::parse(text).is_ok()
}

/// Returns whether a property's values are written in a language.
fn is_prose(property: &str) -> bool {
    [term::DCTERMS_TITLE, term::DCTERMS_DESCRIPTION, term::DCAT_KEYWORD, term::FOAF_NAME]
        .contains(&property)
}

fn is_media_type(text: &str) -> bool {
    let token = |part: &str| {
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || b".+-_".contains(&byte);
        !part.is_empty() && part.bytes().all(plain)
    };
    text.split_once('/').is_some_and(|(kind, name)| token(kind) && token(name))
}

/// Returns the XML Schema datatype of a valid date or time.
fn date_datatype(text: &str) -> Option<&'static str> {
    // Every digit becomes a zero: `0000-00-00`.
    let shape: String = text.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
    let day = "0000-00-00";
    if !is_possible_date(text) {
        return None;
    }
    match shape.as_str() {
        "0000" => Some("gYear"),
        "0000-00" => Some("gYearMonth"),
        shape if shape == day => Some("date"),
        shape => {
            let time = shape.strip_prefix(day)?.strip_prefix("T00:00:00")?;
            let zone = match time.strip_prefix('.') {
                Some(fraction) => fraction.trim_start_matches('0'),
                None => time,
            };
            ["", "Z", "+00:00", "-00:00"].contains(&zone).then_some("dateTime")
        }
    }
}

/// Returns `west,south,east,north` as a polygon.
fn bounding_box_polygon(text: &str) -> Option<String> {
    let numbers: Vec<&str> = text.split(',').map(str::trim).collect();
    let [west, south, east, north] = numbers.as_slice() else { return None };
    let number = |text: &&str| text.parse::<f64>().is_ok_and(f64::is_finite);
    numbers.iter().all(number).then(|| {
        format!(
            "POLYGON(({west} {south},{east} {south},{east} {north},{west} {north},{west} {south}))"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_typed_as_far_as_they_are_dates() {
        let cases = [
            ("2011", Some("gYear")),
            ("2011-11", Some("gYearMonth")),
            ("2011-11-19", Some("date")),
            ("2011-11-19T12:00:00Z", Some("dateTime")),
            ("2016-11-07T16:38:29.123+02:00", Some("dateTime")),
            ("2019-06-27 12:41:27", None),
            ("R/P1D", None),
            ("2024-02-29", Some("date")),
            ("2026-02-30", None),
            ("2026-13", None),
            ("0000-00-00", None),
            ("2026-01-01T25:00:00Z", None),
        ];
        for (text, datatype) in cases {
            assert_eq!(date_datatype(text), datatype, "{text}");
        }
    }

    #[test]
    fn corners_become_a_polygon() {
        let polygon = "POLYGON((-83.7 42.2,-82.9 42.2,-82.9 42.7,-83.7 42.7,-83.7 42.2))";
        assert_eq!(bounding_box_polygon("-83.7, 42.2,-82.9,42.7").as_deref(), Some(polygon));
        assert_eq!(bounding_box_polygon("Umeå, Luleå, Boden, Kiruna"), None);
    }
}
