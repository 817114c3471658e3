//! Exact-match fields of the search index, used for filters and facets.

use std::collections::BTreeMap;

use dela_catalogue::language::{Language, Words, words};
use dela_catalogue::quality::Rating;
use dela_catalogue::vocabulary::{self, Concept};
use dela_protocol::api::DatasetKind;
use dela_protocol::note::NoteKind;

use crate::schema;

/// The value of [`Term::Api`] for an entry that has an API.
pub(crate) const YES: &str = "true";

/// The value of [`Term::Api`] that marks a dataset with a shared table. [`Term`] is a released enum
/// and cannot gain a variant, so [`Filter::HasTable`] is indexed in that term's field.
pub(crate) const TABLE: &str = "table";

/// The prefix of the id in the [`Term::Agency`] of an entry that the agency only lists. Counts and
/// filters for an agency therefore cover only its own entries.
pub const LISTED_BY: &str = "listed:";

/// The [`Term::Kind`] of an entry in whose place a search shows another. Only a listing of everything
/// selects it.
#[doc(hidden)]
pub const DUPLICATE: &str = "duplicate";

/// An exact-match field of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Term {
    /// The id of the agency whose catalogue it is in.
    Agency,
    /// Its publisher's name, which differs from the agency's if the agency republishes it.
    Publisher,
    /// Its EU data themes, by their codes: `ENVI`.
    Theme,
    /// Its formats, by their keys: `CSV`.
    Format,
    /// Its licences, by their keys: `CC-BY-4.0`.
    Licence,
    /// Its access rights, by EU code: `PUBLIC`.
    AccessRights,
    /// How often it is updated, by the codes of the EU: `MONTHLY`.
    Frequency,
    /// Its categories of high-value data, by their codes.
    HighValue,
    /// `true` if it is available through an API.
    Api,
    /// The languages of the data, by the codes of the EU: `SWE`.
    Language,
    /// How well a dataset is described: `excellent`, `good`, `sufficient` or
    /// `bad`.
    Quality,
    /// Its kind: `dataset`.
    Kind,
    /// Its CKAN package name.
    Package,
    /// Its keywords, as CKAN's tags.
    Tag,
    /// Its licence, by CKAN's id.
    LicenceId,
    /// The IRIs of its series and of the datasets that it serves.
    Refers,
    /// The specifications it follows, by IRI.
    ConformsTo,
    /// The words in its URLs: `pxweb`, `wfs`.
    Address,
    /// The kind of note: `lesson`.
    Note,
    /// The IRIs of a note's subjects, and of the dataset that it offers as an answer.
    About,
}

impl Term {
    /// All terms, in the order of their declaration, which is that of their fields in the schema.
    pub(crate) const ALL: [Self; 20] = [
        Self::Agency,
        Self::Publisher,
        Self::Theme,
        Self::Format,
        Self::Licence,
        Self::AccessRights,
        Self::Frequency,
        Self::HighValue,
        Self::Api,
        Self::Language,
        Self::Quality,
        Self::Kind,
        Self::Package,
        Self::Tag,
        Self::LicenceId,
        Self::Refers,
        Self::ConformsTo,
        Self::Address,
        Self::Note,
        Self::About,
    ];

    /// The terms that have both a filter and a facet, in display order.
    pub const FACETS: [Self; 12] = [
        Self::Agency,
        Self::Publisher,
        Self::Theme,
        Self::Format,
        Self::Licence,
        Self::Api,
        Self::AccessRights,
        Self::Frequency,
        Self::HighValue,
        Self::Language,
        Self::Quality,
        Self::Kind,
    ];

    /// The terms that have a filter but no facet. Users supply their values instead of choosing
    /// from a list.
    pub const BESIDE: [Self; 4] = [Self::ConformsTo, Self::Address, Self::Note, Self::About];

    /// Returns the name of its field, facet and query parameter.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Agency => "agency",
            Self::Publisher => "publisher",
            Self::Theme => "theme",
            Self::Format => "format",
            Self::Licence => "licence",
            Self::AccessRights => "access_rights",
            Self::Frequency => "frequency",
            Self::HighValue => "high_value",
            Self::Api => "api",
            Self::Language => "language",
            Self::Quality => "quality",
            Self::Kind => "kind",
            Self::Package => "package",
            Self::Tag => "tag",
            Self::LicenceId => "licence_id",
            Self::Refers => "refers",
            Self::ConformsTo => "conforms_to",
            Self::Address => "address",
            Self::Note => "note",
            Self::About => "about",
        }
    }

    /// Returns the display label of one of its values. An agency's label is its id, since the index
    /// has no agency names.
    pub fn label(self, value: &str, language: Language) -> String {
        let named = match self {
            Self::Licence => return vocabulary::licence(value).label,
            Self::Format => return vocabulary::format(value).label,
            Self::Quality => Rating::named(value).map(|rating| rating.words().text(language)),
            Self::Api if value == YES => Some(words("Har API", "Has an API").text(language)),
            Self::Kind => schema::kind_named(value).map(|kind| kind_words(kind, language)),
            Self::Note => note_named(value).map(|kind| note_words(kind).text(language)),
            other => other.concept(value).map(|concept| concept.label(language.tag())),
        };
        named.unwrap_or(value).to_owned()
    }

    /// Looks a value up in the term's controlled vocabulary.
    pub(crate) fn concept(self, value: &str) -> Option<&'static Concept> {
        match self {
            Self::Theme => vocabulary::theme(value),
            Self::AccessRights => vocabulary::access_right(value),
            Self::Frequency => vocabulary::frequency(value),
            Self::HighValue => vocabulary::high_value_category(value),
            Self::Language => vocabulary::language(value),
            _ => None,
        }
    }
}

/// Returns the display name of a kind of entry.
pub const fn kind_words(kind: DatasetKind, language: Language) -> &'static str {
    let both = match kind {
        DatasetKind::Dataset => words("Datamängd", "Dataset"),
        DatasetKind::DataService => words("Datatjänst", "Data service"),
        DatasetKind::DatasetSeries => words("Datamängdsserie", "Dataset series"),
        DatasetKind::Catalogue => words("Katalog", "Catalogue"),
        DatasetKind::Note => words("Inlägg", "Note"),
    };
    both.text(language)
}

/// Returns the display name of a kind of note.
pub const fn note_words(kind: NoteKind) -> Words {
    match kind {
        NoteKind::Use => words("Användning", "Use"),
        NoteKind::Request => words("Önskemål om data", "Request for data"),
        NoteKind::Question => words("Fråga", "Question"),
        NoteKind::Answer => words("Svar", "Answer"),
        NoteKind::Lesson => words("Lärdom", "Lesson"),
        NoteKind::Tool => words("Verktyg", "Tool"),
    }
}

/// Parses the name of a kind of note.
pub(crate) fn note_named(name: &str) -> Option<NoteKind> {
    NoteKind::ALL.into_iter().find(|kind| kind.name() == name)
}

/// A search filter as users see it: a query parameter and a facet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Filter {
    /// A filter on the values of a term.
    Term(Term),
    /// Datasets that have a table in a shared file. Its only value is `true`.
    HasTable,
}

impl Filter {
    /// Returns the filter that has a facet with this name.
    pub fn of_facet(name: &str) -> Option<Self> {
        let mut all = Term::FACETS.into_iter().map(Self::Term).chain([Self::HasTable]);
        all.find(|filter| filter.name() == name)
    }

    /// Returns the name of its query parameter and facet.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Term(term) => term.name(),
            Self::HasTable => "has_table",
        }
    }

    /// Returns the display label of one of its values.
    pub fn label(self, value: &str, language: Language) -> String {
        match self {
            Self::Term(term) => term.label(value, language),
            Self::HasTable => words("Har tabell", "Has a table").text(language).to_owned(),
        }
    }
}

/// The filters of a search. Values of one filter are combined with OR, and filters with AND.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Filters {
    terms: BTreeMap<Term, Vec<String>>,
    /// [`TABLE`], if only datasets with a table match.
    table: Option<String>,
}

impl Filters {
    /// Returns the values of a term's filter, which are empty if it is not filtered.
    pub fn of(&self, term: Term) -> &[String] {
        self.terms.get(&term).map_or(&[], Vec::as_slice)
    }

    /// Replaces the values of a term.
    #[must_use]
    pub fn with<T: Into<String>>(
        mut self,
        term: Term,
        values: impl IntoIterator<Item = T>,
    ) -> Self {
        let values: Vec<String> = values.into_iter().map(Into::into).collect();
        if values.is_empty() {
            self.terms.remove(&term);
        } else {
            self.terms.insert(term, values);
        }
        self
    }

    /// Removes the filter on a term.
    #[must_use]
    pub fn without(mut self, term: Term) -> Self {
        self.terms.remove(&term);
        self
    }

    /// Sets whether only datasets with a table match.
    #[must_use]
    pub fn with_table(mut self, is_required: bool) -> Self {
        self.table = is_required.then(|| TABLE.to_owned());
        self
    }

    /// Returns the indexed value that the table filter requires, if that filter is set.
    pub(crate) fn table(&self) -> &[String] {
        self.table.as_slice()
    }

    /// Returns the conditions on the index: each is a term that must have one of the values.
    pub fn terms(&self) -> impl Iterator<Item = (Term, &[String])> {
        let table = self.table.is_some().then(|| (Term::Api, self.table()));
        self.terms.iter().map(|(term, values)| (*term, values.as_slice())).chain(table)
    }

    /// Returns each filter with each of its values, as they appear in a URL.
    pub fn selected(&self) -> impl Iterator<Item = (Filter, &str)> {
        let terms = self.terms.iter().flat_map(|(term, values)| {
            values.iter().map(move |value| (Filter::Term(*term), value.as_str()))
        });
        terms.chain(self.table.is_some().then_some((Filter::HasTable, YES)))
    }

    /// Returns each term with each of its values.
    pub fn pairs(&self) -> impl Iterator<Item = (Term, &str)> {
        self.terms().flat_map(|(term, values)| values.iter().map(move |value| (term, &**value)))
    }

    /// Returns whether no filter is set.
    pub fn is_empty(&self) -> bool {
        self.terms.is_empty() && self.table.is_none()
    }
}
