//! Parser warnings about values that were repaired, skipped or generated.
//!
//! A remark holds the kind of warning and its values. The message in each language is in
//! [`check`](crate::check).

use super::shorten;

/// Something noticed, and where.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    /// What happened.
    pub what: Noticed,
    /// What it is about: an IRI, a text, or the place in the file; empty for the
    /// whole file.
    pub subject: String,
    /// The line where that begins, counted from 1, where known.
    pub line: Option<u64>,
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Noticed {
    /// Named graphs became one, without their names.
    NamedGraphs {
        /// How many triples stood in them.
        triples: usize,
    },
    /// An IRI has characters that it may not have.
    IriCharacters {
        /// The IRI it was read as.
        repaired: String,
    },
    /// An IRI has a scheme that runs code where it is opened.
    IriScheme {
        /// The scheme.
        scheme: String,
    },
    /// An IRI is relative, and nobody said to what.
    IriRelative,
    /// An address lacks its beginning, and there is only one that it can have.
    IriWithoutScheme {
        /// The IRI it was read as.
        repaired: String,
    },
    /// RDF/XML has a text where no property has it for its value.
    StrayText,
    /// JSON has half a character, which no text can have.
    HalfCharacter,
    /// A text has a language that is none.
    LanguageTag {
        /// What stood there.
        tag: String,
    },
    /// A feed goes on from an earlier one, or forgets.
    FeedInPart {
        /// By what that is seen: an entity that it never created, or its policy.
        sign: String,
    },
    /// A page was taken for the whole catalogue, as asked.
    OnePage {
        /// Where the next page is; empty if the page has no link to it.
        next: String,
    },
    /// An entry of a JSON catalogue has the IRI of one before it.
    SameIri,
    /// A field of JSON has a list or an object, where a text is expected.
    KeptAsJson,
    /// A field of JSON has a number, where a text is expected.
    NumberAsText,
    /// A field of JSON has a truth value, where a text is expected.
    BoolAsText,
    /// A field of JSON has `null`.
    Null,
    /// An entry of a JSON catalogue has nothing in it, or entries were left out as not public.
    EmptyDataset,
    /// An entry of DCAT-US has no identifier.
    NoIdentifier,
    /// An entry of DCAT-US is said to be part of one that is not there.
    PartOfNothing,
    /// A period of DCAT-US is none.
    NoPeriod,
    /// An entity without an IRI got one.
    Unnamed {
        /// From what: one of the keys of [`import`](crate::import).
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
        let counts = self.subject.strip_prefix(NOT_PUBLIC);
        let counts = counts.filter(|_| self.what == Noticed::EmptyDataset)?.split(", ");
        counts.map(|count| count.parse().ok()).collect::<Option<Vec<u64>>>()?.try_into().ok()
    }

    /// Notices something about a subject. What it quotes of the file is cut to
    /// what a message can hold.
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
            Noticed::NamedGraphs { .. }
            | Noticed::IriRelative
            | Noticed::StrayText
            | Noticed::HalfCharacter
            | Noticed::SameIri
            | Noticed::KeptAsJson
            | Noticed::NumberAsText
            | Noticed::BoolAsText
            | Noticed::Null
            | Noticed::EmptyDataset
            | Noticed::NoIdentifier
            | Noticed::PartOfNothing
            | Noticed::NoPeriod
            | Noticed::Unnamed { title: None, .. } => {}
        }
        Self { what, subject: subject.into(), line: None }
    }

    /// Says in which line it is.
    pub(crate) fn at_line(self, line: u64) -> Self {
        Self { line: Some(line), ..self }
    }

    /// Returns the rule, stable, for programs.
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
