//! Notes: signed annotations in which agencies share knowledge about data.
//!
//! A note reports a use, requests data, asks or answers a question, shares a lesson or describes a
//! tool. Like a dataset's record, its record carries a [`Description`], here in the Web Annotation
//! Vocabulary: the kind of note is the annotation's single motivation, and its subjects are the
//! targets. Notes are therefore exported, compared and withdrawn like any other record, and any
//! client that understands web annotations can read them.
//!
//! Invariant: a note survives a round trip through its description unchanged.

use serde::{Deserialize, Serialize};

use crate::dcat::{Text, term};
use crate::description::{Description, DescriptionError, Node, Object, Triple};
use crate::record::{RecordKind, Statement};

/// A note about data, written by an agency or published on someone else's behalf.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Note {
    /// The IRI its agency gave it.
    pub iri: String,
    /// The kind of note.
    pub kind: NoteKind,
    /// The subjects of the note: IRIs of datasets, agencies, themes or other notes.
    #[serde(default)]
    pub about: Vec<String>,
    /// The title in each language.
    #[serde(default)]
    pub title: Vec<Text>,
    /// The text in each language.
    #[serde(default)]
    pub text: Vec<Text>,
    /// The author, if not the agency itself, such as `Havsviks Tidning`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub creator: Option<String>,
    /// The date on which the note was first written, such as `2026-12-23`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub created: Option<String>,
    /// URLs of further information, or of the thing that the note describes.
    #[serde(default)]
    pub page: Vec<String>,
    /// The benefit that a use of data has brought.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub benefit: Option<Benefit>,
    /// The cost in money or time, as free text.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub cost: Option<String>,
    /// For an answer, the new status of the request.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub state: Option<RequestState>,
    /// The IRIs of the datasets that answer a request.
    #[serde(default)]
    pub dataset: Vec<String>,
    /// The URL of a tool's source code repository.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub code_repository: Option<String>,
    /// The licence of a tool.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub license: Option<String>,
}

/// The kind of a note.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum NoteKind {
    /// A use of data, such as an application, an article or a decision.
    Use,
    /// A request for data.
    Request,
    /// A question.
    Question,
    /// An answer to a request or a question.
    Answer,
    /// A lesson learnt: something that was tried, and its outcome.
    Lesson,
    /// Code that others can use.
    Tool,
}

/// The status of a request for data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum RequestState {
    /// The request is being reviewed.
    Seen,
    /// The data will be published.
    Planned,
    /// The data has been published.
    Published,
    /// The data will not be published. The answer gives the reason.
    Declined,
}

/// The quantified benefit of a use of data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Benefit {
    /// The amount, as written by the agency, such as `1200`.
    pub value: String,
    /// The unit, such as `timmar` (hours).
    pub unit: String,
    /// The period that the amount covers, such as `2026`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub period: Option<String>,
    /// How the benefit was measured.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub measured: Option<String>,
}

impl NoteKind {
    /// All kinds.
    pub const ALL: [Self; 6] =
        [Self::Use, Self::Request, Self::Question, Self::Answer, Self::Lesson, Self::Tool];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Use => "use",
            Self::Request => "request",
            Self::Question => "question",
            Self::Answer => "answer",
            Self::Lesson => "lesson",
            Self::Tool => "tool",
        }
    }

    /// Returns the Web Annotation motivation for this kind. The vocabulary defines two of them, and
    /// allows extensions for the rest.
    const fn motivation(self) -> &'static str {
        match self {
            Self::Use => "urn:dela:motivation:using",
            Self::Request => "urn:dela:motivation:requesting",
            Self::Question => term::OA_QUESTIONING,
            Self::Answer => term::OA_REPLYING,
            Self::Lesson => "urn:dela:motivation:teaching",
            Self::Tool => "urn:dela:motivation:sharing",
        }
    }

    /// Returns the class that other vocabularies use for this kind, if any.
    const fn class(self) -> Option<&'static str> {
        match self {
            Self::Use => Some(term::DUV_USAGE),
            Self::Tool => Some(term::SCHEMA_SOFTWARE_SOURCE_CODE),
            Self::Request | Self::Question | Self::Answer | Self::Lesson => None,
        }
    }
}

impl RequestState {
    /// All states, in the order of a request's life cycle.
    pub const ALL: [Self; 4] = [Self::Seen, Self::Planned, Self::Published, Self::Declined];

    /// Returns its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Seen => "seen",
            Self::Planned => "planned",
            Self::Published => "published",
            Self::Declined => "declined",
        }
    }

    const fn iri(self) -> &'static str {
        match self {
            Self::Seen => "urn:dela:request:seen",
            Self::Planned => "urn:dela:request:planned",
            Self::Published => "urn:dela:request:published",
            Self::Declined => "urn:dela:request:declined",
        }
    }
}

/// The triples about one subject, while a description is built.
struct Properties {
    subject: Node,
    triples: Vec<Triple>,
}

impl Properties {
    fn of(subject: Node) -> Self {
        Self { subject, triples: Vec::new() }
    }

    fn add(&mut self, predicate: &str, objects: impl IntoIterator<Item = Object>) {
        for object in objects {
            self.triples.push((self.subject.clone(), predicate.to_owned(), object));
        }
    }

    fn add_iris(&mut self, predicate: &str, iris: impl IntoIterator<Item: AsRef<str>>) {
        self.add(predicate, iris.into_iter().map(|iri| Object::Iri(iri.as_ref().to_owned())));
    }

    fn add_plain<'a>(&mut self, predicate: &str, texts: impl IntoIterator<Item = &'a String>) {
        self.add(predicate, texts.into_iter().map(Object::plain));
    }
}

fn values_of(description: &Description, subject: &Node, predicate: &str) -> Vec<String> {
    let objects = description.objects(subject, predicate).iter();
    objects.filter_map(Object::text).map(str::to_owned).collect()
}

fn read_benefit(description: &Description, node: &Node) -> Benefit {
    let first = |predicate| values_of(description, node, predicate).into_iter().next();
    Benefit {
        value: first(term::SCHEMA_VALUE).unwrap_or_default(),
        unit: first(term::SCHEMA_UNIT_TEXT).unwrap_or_default(),
        period: first(term::SCHEMA_TEMPORAL_COVERAGE),
        measured: first(term::SCHEMA_MEASUREMENT_TECHNIQUE),
    }
}

impl Note {
    /// Creates an empty note.
    pub fn new(iri: impl Into<String>, kind: NoteKind) -> Self {
        Self {
            iri: iri.into(),
            kind,
            about: Vec::new(),
            title: Vec::new(),
            text: Vec::new(),
            creator: None,
            created: None,
            page: Vec::new(),
            benefit: None,
            cost: None,
            state: None,
            dataset: Vec::new(),
            code_repository: None,
            license: None,
        }
    }

    /// Reads the note in a description. Returns `None` if it is not a note, or is of a kind from a
    /// later version.
    pub fn of(description: &Description) -> Option<Self> {
        let entity = Node::Iri(description.iri().to_owned());
        let values = |predicate| values_of(description, &entity, predicate);
        let first = |predicate| values(predicate).into_iter().next();
        let texts = |predicate| {
            description.objects(&entity, predicate).iter().filter_map(Text::of).collect()
        };

        let motivations = values(term::OA_MOTIVATED_BY);
        let kind = NoteKind::ALL
            .into_iter()
            .find(|kind| motivations.iter().any(|iri| iri == kind.motivation()))?;
        let statuses = values(term::ADMS_STATUS);
        let state = RequestState::ALL
            .into_iter()
            .find(|state| statuses.iter().any(|iri| iri == state.iri()));
        let result = description.objects(&entity, term::SCHEMA_RESULT).first();
        let benefit = result.and_then(Object::as_node).map(|node| read_benefit(description, &node));

        Some(Self {
            kind,
            about: values(term::OA_HAS_TARGET),
            title: texts(term::DCTERMS_TITLE),
            text: texts(term::DCTERMS_DESCRIPTION),
            creator: first(term::DC_CREATOR),
            created: first(term::DCTERMS_CREATED),
            page: values(term::FOAF_PAGE),
            benefit,
            cost: first(term::SCHEMA_ESTIMATED_COST),
            state,
            dataset: values(term::OA_HAS_BODY),
            code_repository: first(term::SCHEMA_CODE_REPOSITORY),
            license: first(term::DCTERMS_LICENSE),
            iri: description.iri().to_owned(),
        })
    }

    /// Returns the description that carries the note.
    ///
    /// # Errors
    ///
    /// Fails if the note does not fit in a record.
    pub fn describe(&self) -> Result<Description, DescriptionError> {
        let mut entity = Properties::of(Node::Iri(self.iri.clone()));
        entity.add_iris(term::RDF_TYPE, [term::OA_ANNOTATION]);
        entity.add_iris(term::RDF_TYPE, self.kind.class());
        entity.add_iris(term::OA_MOTIVATED_BY, [self.kind.motivation()]);
        entity.add_iris(term::ADMS_STATUS, self.state.map(RequestState::iri));
        entity.add_iris(term::OA_HAS_TARGET, &self.about);
        entity.add_iris(term::FOAF_PAGE, &self.page);
        entity.add_iris(term::OA_HAS_BODY, &self.dataset);
        entity.add_iris(term::SCHEMA_CODE_REPOSITORY, &self.code_repository);
        entity.add_iris(term::DCTERMS_LICENSE, &self.license);

        entity.add(term::DCTERMS_TITLE, self.title.iter().map(Text::to_object));
        entity.add(term::DCTERMS_DESCRIPTION, self.text.iter().map(Text::to_object));
        entity.add_plain(term::DC_CREATOR, &self.creator);
        entity.add_plain(term::SCHEMA_ESTIMATED_COST, &self.cost);
        let as_date = |day: &String| Object::typed(day, [term::XSD, "date"].concat());
        entity.add(term::DCTERMS_CREATED, self.created.as_ref().map(as_date));

        // The benefit is the only blank node, so its number is the canonical one.
        let mut result = Properties::of(Node::Blank(0));
        if let Some(benefit) = &self.benefit {
            entity.add(term::SCHEMA_RESULT, [Object::Blank(0)]);
            result.add_plain(term::SCHEMA_VALUE, [&benefit.value]);
            result.add_plain(term::SCHEMA_UNIT_TEXT, [&benefit.unit]);
            result.add_plain(term::SCHEMA_TEMPORAL_COVERAGE, &benefit.period);
            result.add_plain(term::SCHEMA_MEASUREMENT_TECHNIQUE, &benefit.measured);
        }

        Description::new(&self.iri, entity.triples.into_iter().chain(result.triples))
    }

    /// Returns the statement that publishes the note.
    ///
    /// # Errors
    ///
    /// As [`Note::describe`].
    pub fn statement(&self) -> Result<Statement, DescriptionError> {
        Ok(Statement::describe(RecordKind::Note, &self.describe()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note_with_every_field(kind: NoteKind) -> Note {
        let text = |text: &str, language: &str| Text {
            text: text.to_owned(),
            language: Some(language.to_owned()),
        };
        Note {
            about: vec!["https://data.example.se/bad".to_owned(), "urn:a".to_owned()],
            title: vec![text("Bad today", "en"), text("Bada i dag", "sv")],
            text: vec![text("En app för badgäster.", "sv")],
            creator: Some("Havsviks Tidning".to_owned()),
            created: Some("2026-12-23".to_owned()),
            page: vec!["https://bad.example/".to_owned()],
            benefit: Some(Benefit {
                value: "1200".to_owned(),
                unit: "timmar".to_owned(),
                period: Some("2026".to_owned()),
                measured: Some("Färre samtal".to_owned()),
            }),
            cost: Some("två veckor".to_owned()),
            state: Some(RequestState::Published),
            dataset: vec!["https://data.example.se/prover".to_owned()],
            code_repository: Some("https://kod.example/bad".to_owned()),
            license: Some("https://spdx.org/licenses/EUPL-1.2".to_owned()),
            ..Note::new("urn:dela:note", kind)
        }
    }

    #[test]
    fn a_note_survives_a_round_trip() {
        for kind in NoteKind::ALL {
            for note in [note_with_every_field(kind), Note::new("urn:dela:note", kind)] {
                let description = note.describe().unwrap();
                assert_eq!(Note::of(&description), Some(note));
                assert_eq!(Description::decode(&description.encode()), Ok(description));
            }
        }
    }

    #[test]
    fn an_annotation_with_an_unknown_motivation_is_not_a_note() {
        let triple = (
            Node::Iri("urn:a".to_owned()),
            term::OA_MOTIVATED_BY.to_owned(),
            Object::Iri("http://www.w3.org/ns/oa#tagging".to_owned()),
        );
        assert_eq!(Note::of(&Description::new("urn:a", [triple]).unwrap()), None);
    }
}
