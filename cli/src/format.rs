//! Catalogue formats and DCAT profiles, with their names on the command line and in the API.

use core::fmt;
use std::path::Path;

use clap::ValueEnum;

/// A catalogue format that a node can import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum InputFormat {
    /// Turtle
    Turtle,
    /// RDF/XML
    RdfXml,
    /// JSON-LD
    JsonLd,
    /// N-Triples
    NTriples,
    /// N-Quads
    NQuads,
    /// `TriG`
    #[value(name = "trig", help = "TriG")]
    TriG,
    /// A DCAT-US 1.1 data.json file
    DcatUs,
    /// A response from CKAN's API, or a dump of one
    Ckan,
    /// A DCAT-AP Feed (LDES) in one file
    DcatApFeed,
}

impl InputFormat {
    /// Returns the format's name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Turtle => "turtle",
            Self::RdfXml => "rdf-xml",
            Self::JsonLd => "json-ld",
            Self::NTriples => "n-triples",
            Self::NQuads => "n-quads",
            Self::TriG => "trig",
            Self::DcatUs => "dcat-us",
            Self::Ckan => "ckan",
            Self::DcatApFeed => "dcat-ap-feed",
        }
    }

    /// Returns the format's media type. It is `application/octet-stream` for formats that are
    /// identified only by their content or by name.
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Turtle => "text/turtle",
            Self::RdfXml => "application/rdf+xml",
            Self::JsonLd => "application/ld+json",
            Self::NTriples => "application/n-triples",
            Self::NQuads => "application/n-quads",
            Self::TriG => "application/trig",
            Self::DcatUs | Self::Ckan | Self::DcatApFeed => "application/octet-stream",
        }
    }

    /// Returns whether the format has a media type of its own.
    const fn has_media_type(self) -> bool {
        !matches!(self, Self::DcatUs | Self::Ckan | Self::DcatApFeed)
    }

    /// Guesses the format from a file name's extension.
    pub fn of_file_name(name: &str) -> Option<Self> {
        let extension = Path::new(name).extension()?.to_str()?.to_ascii_lowercase();
        match extension.as_str() {
            "ttl" | "turtle" => Some(Self::Turtle),
            "rdf" | "xml" | "owl" | "rdfs" => Some(Self::RdfXml),
            "jsonld" | "json" => Some(Self::JsonLd),
            "nt" => Some(Self::NTriples),
            "nq" => Some(Self::NQuads),
            "trig" => Some(Self::TriG),
            _ => None,
        }
    }

    /// Returns the format with this media type, ignoring any parameters.
    pub fn of_media_type(media_type: &str) -> Option<Self> {
        let essence = media_type.split(';').next()?.trim().to_ascii_lowercase();
        let all = Self::value_variants();
        let mut rdf = all.iter().copied().filter(|format| format.has_media_type());
        rdf.find(|format| format.media_type() == essence)
    }
}

/// A DCAT profile, which selects the vocabulary of an export or the rules of a validation.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum Profile {
    /// DCAT-AP-SE, the Swedish profile; an export keeps the metadata as it was published
    #[default]
    DcatApSe,
    /// DCAT-AP 3.0.1; an export gives formats as terms from the EU and IANA vocabularies
    DcatAp,
}

impl Profile {
    /// Returns the query parameters that select the profile. The node's default needs none.
    pub const fn query(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::DcatApSe => &[],
            Self::DcatAp => &[("profile", "dcat-ap")],
        }
    }
}

/// An RDF format that a node can export.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// Turtle
    #[default]
    Turtle,
    /// RDF/XML
    RdfXml,
    /// JSON-LD
    JsonLd,
    /// N-Triples
    NTriples,
}

impl OutputFormat {
    /// Returns the format's name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Turtle => "turtle",
            Self::RdfXml => "rdf-xml",
            Self::JsonLd => "json-ld",
            Self::NTriples => "n-triples",
        }
    }

    /// Returns the format's file extension.
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Turtle => "ttl",
            Self::RdfXml => "rdf",
            Self::JsonLd => "jsonld",
            Self::NTriples => "nt",
        }
    }
}

impl fmt::Display for OutputFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn api_names_match_the_command_line_values() {
        for format in InputFormat::value_variants() {
            assert_eq!(format.to_possible_value().unwrap().get_name(), format.name());
        }
        for format in OutputFormat::value_variants() {
            assert_eq!(format.to_possible_value().unwrap().get_name(), format.name());
        }
    }

    #[test]
    fn a_format_is_found_by_its_media_type_if_it_has_its_own() {
        for format in InputFormat::value_variants() {
            let expected = format.has_media_type().then_some(*format);
            assert_eq!(InputFormat::of_media_type(format.media_type()), expected);
        }
    }

    #[test]
    fn formats_are_detected_by_file_name_and_media_type() {
        assert_eq!(InputFormat::of_file_name("a/b.TTL"), Some(InputFormat::Turtle));
        assert_eq!(InputFormat::of_file_name("katalog"), None);
        let media_type = "application/rdf+xml; charset=utf-8";
        assert_eq!(InputFormat::of_media_type(media_type), Some(InputFormat::RdfXml));
        assert_eq!(InputFormat::of_media_type("text/html"), None);
    }
}
