//! Parser warnings about values that were repaired, skipped or generated.
//!
//! A remark holds the kind of warning and its values. The message in each language is in
//! [`check`](crate::check).

use super::shorten;

/// A parser or import warning, with its location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    /// The kind of warning and its values.
    pub what: Noticed,
    /// An IRI, a text or a location in the file. It is empty for the whole file.
    pub subject: String,
    /// The line of the subject, counted from 1, if known.
    pub line: Option<u64>,
}

/// The kinds of parser and import warning.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Noticed {
    /// Named graphs were merged and their names dropped.
    NamedGraphs {
        /// The number of triples in them.
        triples: usize,
    },
    /// An IRI contains forbidden characters.
    IriCharacters {
        /// The IRI it was read as.
        repaired: String,
    },
    /// An IRI has a scheme that runs code when it is opened.
    IriScheme {
        /// The scheme.
        scheme: String,
    },
    /// An IRI is relative, and there is no base.
    IriRelative,
    /// A URL or a media type lacks its prefix, which was added because it is unambiguous.
    IriWithoutScheme {
        /// The IRI it was read as.
        repaired: String,
    },
    /// RDF/XML has text that is not the value of a property.
    StrayText,
    /// JSON has an unpaired surrogate.
    HalfCharacter,
    /// A literal has an invalid language tag.
    LanguageTag {
        /// The invalid tag.
        tag: String,
    },
    /// A feed continues an earlier one, or drops old activities.
    FeedInPart {
        /// The evidence: an entity that the feed never created, or its retention policy.
        sign: String,
    },
    /// One page was read as the whole catalogue, as requested.
    OnePage {
        /// The URL of the next page, or empty if the page has no link to it.
        next: String,
    },
    /// An entry of a JSON catalogue has the same IRI as an earlier one.
    SameIri,
    /// A JSON field has an array or an object instead of a string.
    KeptAsJson,
    /// A JSON field has a number instead of a string.
    NumberAsText,
    /// A JSON field has a boolean instead of a string.
    BoolAsText,
    /// A JSON field is `null`.
    Null,
    /// An entry of a JSON catalogue is empty, or entries were left out as not public.
    EmptyDataset,
    /// An entry of DCAT-US has no identifier.
    NoIdentifier,
    /// A DCAT-US entry is part of a dataset that is not in the file.
    PartOfNothing,
    /// A DCAT-US period is invalid.
    NoPeriod,
    /// An IRI was generated for an entity without one.
    Unnamed {
        /// The name of the key from which [`import`](crate::import) derived it.
        from: &'static str,
        /// Its title, if it has one.
        title: Option<String>,
    },
}

/// The start of the subject of [`Remark::not_public`].
const NOT_PUBLIC: &str = "private, draft and deleted packages, and resources that are not public: ";

impl Remark {
    /// Notes how many private, draft and deleted CKAN packages were left out, and how many
    /// resources. [`Noticed`] is a released enum that cannot grow, so the counts are in the subject.
    pub(crate) fn not_public(counts: [u64; 4]) -> Self {
        let counts = counts.map(|count| count.to_string()).join(", ");
        Self::new(Noticed::EmptyDataset, format!("{NOT_PUBLIC}{counts}"))
    }

    /// Returns the counts of a remark made by [`Self::not_public`].
    pub(crate) fn not_public_counts(&self) -> Option<[u64; 4]> {
        if self.what != Noticed::EmptyDataset {
            return None;
        }
        let counts = self.subject.strip_prefix(NOT_PUBLIC)?.split(", ");
        counts.map(|count| count.parse().ok()).collect::<Option<Vec<u64>>>()?.try_into().ok()
    }

    /// Creates a warning, truncating the values that it quotes from the file.
    pub(crate) fn new(mut what: Noticed, subject: impl Into<String>) -> Self {
        match &mut what {
            Noticed::IriCharacters { repaired: text }
            | Noticed::IriScheme { scheme: text }
            | Noticed::IriWithoutScheme { repaired: text }
            | Noticed::FeedInPart { sign: text }
            | Noticed::OnePage { next: text }
            | Noticed::LanguageTag { tag: text }
            | Noticed::Unnamed { title: Some(text), .. } => {
                *text = shorten(core::mem::take(text));
            }
            _ => {}
        }
        Self { what, subject: subject.into(), line: None }
    }

    pub(crate) fn at_line(self, line: u64) -> Self {
        Self { line: Some(line), ..self }
    }

    /// Returns the stable name of the rule, for programs.
    pub const fn rule(&self) -> &'static str {
        match self.what {
            Noticed::NamedGraphs { .. } => "named-graphs",
            Noticed::IriCharacters { .. } => "iri-characters",
            Noticed::IriScheme { .. } => "iri-scheme",
            Noticed::IriRelative | Noticed::IriWithoutScheme { .. } => "iri-relative",
            Noticed::StrayText => "xml-text",
            Noticed::HalfCharacter => "json-escape",
            Noticed::SameIri => "json-same-iri",
            Noticed::FeedInPart { .. } => "feed-in-part",
            Noticed::OnePage { .. } => "one-page",
            Noticed::LanguageTag { .. } => "language-tag",
            Noticed::KeptAsJson | Noticed::NumberAsText | Noticed::BoolAsText => "json-value",
            Noticed::Null => "json-null",
            Noticed::EmptyDataset => "json-dataset",
            Noticed::NoIdentifier => "json-identifier",
            Noticed::PartOfNothing => "json-part-of",
            Noticed::NoPeriod => "json-temporal",
            Noticed::Unnamed { .. } => "entity-iri",
        }
    }
}
