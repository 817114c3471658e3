//! The validation rules of DCAT-AP-SE 3.0.1, as data.
//!
//! The properties and their obligations come from that specification, which takes precedence where
//! it is stricter than DCAT-AP (the publisher, the publisher's type and the catalogue's licence). A
//! format may be plain text, as is usual in Sweden. The rules also cover the additional
//! requirements of the high-value datasets regulation and of the national portal's harvester.

use dela_protocol::api::Severity;

use super::forms::Form;
use crate::language::{Words, words};

mod agent;
mod catalogue;
mod data_service;
mod dataset;
mod dataset_series;
mod distribution;

/// The class of resource that a rule applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Class {
    Catalogue,
    CatalogueRecord,
    Dataset,
    DataService,
    DatasetSeries,
    Distribution,
    Agent,
    Contact,
    Checksum,
    Identifier,
    Period,
    Place,
    Relationship,
    Concept,
    ConceptScheme,
}

impl Class {
    /// Returns the display name, in the definite form in both languages.
    pub(super) const fn words(self) -> Words {
        match self {
            Self::Catalogue => words("katalogen", "the catalogue"),
            Self::CatalogueRecord => words("katalogposten", "the catalogue record"),
            Self::Dataset => words("datamängden", "the dataset"),
            Self::DataService => words("datatjänsten", "the data service"),
            Self::DatasetSeries => words("datamängdsserien", "the dataset series"),
            Self::Distribution => words("distributionen", "the distribution"),
            Self::Agent => words("utgivaren", "the publisher"),
            Self::Contact => words("kontakten", "the contact"),
            Self::Checksum => words("kontrollsumman", "the checksum"),
            Self::Identifier => words("identifieraren", "the identifier"),
            Self::Period => words("tidsperioden", "the period"),
            Self::Place => words("platsen", "the place"),
            Self::Relationship => words("relationen", "the relationship"),
            Self::Concept => words("begreppet", "the concept"),
            Self::ConceptScheme => words("vokabulären", "the concept scheme"),
        }
    }
}

/// A constraint on the values of a property.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Test {
    /// At least one value is not empty.
    Present,
    /// Like `Present`, but only if the resource cites the high-value datasets regulation.
    PresentForHighValue,
    /// Every literal has a language tag.
    Languages,
    /// Every value has this form.
    Form(Form),
    /// There is at most one value.
    AtMostOne,
    /// The resource itself has an IRI.
    Named,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Rule {
    /// The rule's name in the API.
    pub(super) id: &'static str,
    pub(super) class: Class,
    pub(super) property: &'static str,
    pub(super) test: Test,
    pub(super) severity: Severity,
}

/// The rules for one class.
struct Table(Class, &'static [Row]);

/// Id, property, test and severity.
type Row = (&'static str, &'static str, Test, Severity);

/// Returns all rules, in the order they are applied.
pub(super) fn all() -> impl Iterator<Item = Rule> {
    [
        catalogue::RULES,
        dataset::RULES,
        distribution::RULES,
        distribution::CHECKSUM,
        data_service::RULES,
        dataset_series::RULES,
        agent::PUBLISHER,
        agent::CONTACT,
    ]
    .into_iter()
    .flat_map(|Table(class, rows)| {
        rows.iter().map(move |&(id, property, test, severity)| Rule {
            id,
            class,
            property,
            test,
            severity,
        })
    })
}
