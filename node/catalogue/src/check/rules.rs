//! The validation rules of DCAT-AP-SE 3.0.1, as data.
//!
//! The properties and their obligations come from that specification, which takes precedence where
//! it is stricter than DCAT-AP (the publisher, the publisher's type and the catalogue's licence). A
//! format may be plain text, as is usual in Sweden. The rules also cover the additional
//! requirements of the high-value datasets regulation and of the national portal's harvester.

use dela_protocol::api::Severity::{self, Error, Warning};
use dela_protocol::dcat::term;

use self::Test::{AtMostOne, HasForm, Languages, Named, Present, PresentForHighValue};
use super::forms::Form::{
    self, AccessRights, Cc0, Date, FileAddress, Frequency, HighValueCategory, Iri, LanguageCode,
    Licence, Mailto, Organisation, PublisherType, Theme, WebAddress, WholeNumber,
};
use crate::language::{Words, words};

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
    HasForm(Form),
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
    [CATALOGUE, DATASET, DISTRIBUTION, CHECKSUM, DATA_SERVICE, DATASET_SERIES, PUBLISHER, CONTACT]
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

const CATALOGUE: Table = Table(
    Class::Catalogue,
    &[
        ("catalogue-title", term::DCTERMS_TITLE, Present, Error),
        ("catalogue-title-language", term::DCTERMS_TITLE, Languages, Warning),
        ("catalogue-description", term::DCTERMS_DESCRIPTION, Present, Error),
        ("catalogue-description-language", term::DCTERMS_DESCRIPTION, Languages, Warning),
        ("catalogue-publisher", term::DCTERMS_PUBLISHER, Present, Error),
        ("catalogue-publisher-iri", term::DCTERMS_PUBLISHER, HasForm(Organisation), Warning),
        ("catalogue-licence", term::DCTERMS_LICENSE, Present, Error),
        ("catalogue-licence-cc0", term::DCTERMS_LICENSE, HasForm(Cc0), Error),
        ("catalogue-issued", term::DCTERMS_ISSUED, Present, Warning),
        ("catalogue-issued-form", term::DCTERMS_ISSUED, HasForm(Date), Warning),
        ("catalogue-language", term::DCTERMS_LANGUAGE, Present, Warning),
        ("catalogue-language-vocabulary", term::DCTERMS_LANGUAGE, HasForm(LanguageCode), Warning),
        ("catalogue-modified", term::DCTERMS_MODIFIED, Present, Warning),
        ("catalogue-modified-form", term::DCTERMS_MODIFIED, HasForm(Date), Warning),
        ("catalogue-homepage", term::FOAF_HOMEPAGE, Present, Warning),
        ("catalogue-spatial", term::DCTERMS_SPATIAL, Present, Warning),
        ("catalogue-themes", term::DCAT_THEME_TAXONOMY, Present, Warning),
    ],
);

const DATASET: Table = Table(
    Class::Dataset,
    &[
        ("dataset-title", term::DCTERMS_TITLE, Present, Error),
        ("dataset-title-language", term::DCTERMS_TITLE, Languages, Warning),
        ("dataset-description", term::DCTERMS_DESCRIPTION, Present, Error),
        ("dataset-description-language", term::DCTERMS_DESCRIPTION, Languages, Warning),
        ("dataset-publisher", term::DCTERMS_PUBLISHER, Present, Error),
        ("dataset-publisher-iri", term::DCTERMS_PUBLISHER, HasForm(Organisation), Warning),
        ("dataset-hvd-category", term::DCATAP_HVD_CATEGORY, PresentForHighValue, Error),
        (
            "dataset-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            HasForm(HighValueCategory),
            Warning,
        ),
        ("dataset-contact", term::DCAT_CONTACT_POINT, Present, Warning),
        ("dataset-keyword", term::DCAT_KEYWORD, Present, Warning),
        ("dataset-keyword-language", term::DCAT_KEYWORD, Languages, Warning),
        ("dataset-theme", term::DCAT_THEME, Present, Warning),
        ("dataset-theme-vocabulary", term::DCAT_THEME, HasForm(Theme), Warning),
        ("dataset-issued", term::DCTERMS_ISSUED, Present, Warning),
        ("dataset-issued-form", term::DCTERMS_ISSUED, HasForm(Date), Warning),
        ("dataset-modified-form", term::DCTERMS_MODIFIED, HasForm(Date), Warning),
        ("dataset-conforms-to", term::DCTERMS_CONFORMS_TO, Present, Warning),
        ("dataset-spatial", term::DCTERMS_SPATIAL, Present, Warning),
        ("dataset-temporal", term::DCTERMS_TEMPORAL, Present, Warning),
        ("dataset-access-rights", term::DCTERMS_ACCESS_RIGHTS, Present, Warning),
        (
            "dataset-access-rights-vocabulary",
            term::DCTERMS_ACCESS_RIGHTS,
            HasForm(AccessRights),
            Warning,
        ),
        (
            "dataset-frequency-vocabulary",
            term::DCTERMS_ACCRUAL_PERIODICITY,
            HasForm(Frequency),
            Warning,
        ),
        ("dataset-language-vocabulary", term::DCTERMS_LANGUAGE, HasForm(LanguageCode), Warning),
        ("dataset-landing-page", term::DCAT_LANDING_PAGE, HasForm(WebAddress), Warning),
    ],
);

const DISTRIBUTION: Table = Table(
    Class::Distribution,
    &[
        ("distribution-iri", term::DCAT_ACCESS_URL, Named, Warning),
        ("distribution-access-url", term::DCAT_ACCESS_URL, Present, Error),
        ("distribution-access-url-form", term::DCAT_ACCESS_URL, HasForm(WebAddress), Error),
        ("distribution-access-url-one", term::DCAT_ACCESS_URL, AtMostOne, Warning),
        ("distribution-download-url-form", term::DCAT_DOWNLOAD_URL, HasForm(FileAddress), Warning),
        ("distribution-format", term::DCTERMS_FORMAT, Present, Warning),
        ("distribution-licence", term::DCTERMS_LICENSE, Present, Warning),
        ("distribution-licence-form", term::DCTERMS_LICENSE, HasForm(Licence), Warning),
        ("distribution-description", term::DCTERMS_DESCRIPTION, Present, Warning),
        ("distribution-description-language", term::DCTERMS_DESCRIPTION, Languages, Warning),
        ("distribution-title-language", term::DCTERMS_TITLE, Languages, Warning),
        ("distribution-availability", term::DCATAP_AVAILABILITY, Present, Warning),
        ("distribution-byte-size", term::DCAT_BYTE_SIZE, HasForm(WholeNumber), Warning),
        ("distribution-issued-form", term::DCTERMS_ISSUED, HasForm(Date), Warning),
        ("distribution-modified-form", term::DCTERMS_MODIFIED, HasForm(Date), Warning),
    ],
);

const CHECKSUM: Table = Table(
    Class::Checksum,
    &[
        ("checksum-value", term::SPDX_CHECKSUM_VALUE, Present, Error),
        ("checksum-algorithm", term::SPDX_ALGORITHM, Present, Error),
        ("checksum-algorithm-form", term::SPDX_ALGORITHM, HasForm(Iri), Error),
    ],
);

const DATA_SERVICE: Table = Table(
    Class::DataService,
    &[
        ("data-service-title", term::DCTERMS_TITLE, Present, Error),
        ("data-service-title-language", term::DCTERMS_TITLE, Languages, Warning),
        ("data-service-endpoint", term::DCAT_ENDPOINT_URL, Present, Error),
        ("data-service-endpoint-form", term::DCAT_ENDPOINT_URL, HasForm(WebAddress), Error),
        ("data-service-hvd-category", term::DCATAP_HVD_CATEGORY, PresentForHighValue, Error),
        (
            "data-service-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            HasForm(HighValueCategory),
            Warning,
        ),
        ("data-service-hvd-contact", term::DCAT_CONTACT_POINT, PresentForHighValue, Error),
        ("data-service-hvd-documentation", term::FOAF_PAGE, PresentForHighValue, Error),
        ("data-service-hvd-dataset", term::DCAT_SERVES_DATASET, PresentForHighValue, Error),
        ("data-service-endpoint-description", term::DCAT_ENDPOINT_DESCRIPTION, Present, Warning),
        ("data-service-contact", term::DCAT_CONTACT_POINT, Present, Warning),
        ("data-service-keyword", term::DCAT_KEYWORD, Present, Warning),
        ("data-service-keyword-language", term::DCAT_KEYWORD, Languages, Warning),
        ("data-service-access-rights", term::DCTERMS_ACCESS_RIGHTS, Present, Warning),
        (
            "data-service-access-rights-vocabulary",
            term::DCTERMS_ACCESS_RIGHTS,
            HasForm(AccessRights),
            Warning,
        ),
        ("data-service-publisher-iri", term::DCTERMS_PUBLISHER, HasForm(Organisation), Warning),
        ("data-service-theme-vocabulary", term::DCAT_THEME, HasForm(Theme), Warning),
    ],
);

const DATASET_SERIES: Table = Table(
    Class::DatasetSeries,
    &[
        ("series-title", term::DCTERMS_TITLE, Present, Error),
        ("series-title-language", term::DCTERMS_TITLE, Languages, Warning),
        ("series-description", term::DCTERMS_DESCRIPTION, Present, Error),
        ("series-description-language", term::DCTERMS_DESCRIPTION, Languages, Warning),
        ("series-publisher", term::DCTERMS_PUBLISHER, Present, Error),
        ("series-publisher-iri", term::DCTERMS_PUBLISHER, HasForm(Organisation), Warning),
        ("series-hvd-category", term::DCATAP_HVD_CATEGORY, PresentForHighValue, Error),
        (
            "series-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            HasForm(HighValueCategory),
            Warning,
        ),
        ("series-contact", term::DCAT_CONTACT_POINT, Present, Warning),
        ("series-keyword", term::DCAT_KEYWORD, Present, Warning),
        ("series-keyword-language", term::DCAT_KEYWORD, Languages, Warning),
        ("series-theme", term::DCAT_THEME, Present, Warning),
        ("series-theme-vocabulary", term::DCAT_THEME, HasForm(Theme), Warning),
        ("series-conforms-to", term::DCTERMS_CONFORMS_TO, Present, Warning),
        ("series-issued", term::DCTERMS_ISSUED, Present, Warning),
        ("series-issued-form", term::DCTERMS_ISSUED, HasForm(Date), Warning),
        ("series-spatial", term::DCTERMS_SPATIAL, Present, Warning),
        ("series-temporal", term::DCTERMS_TEMPORAL, Present, Warning),
        (
            "series-frequency-vocabulary",
            term::DCTERMS_ACCRUAL_PERIODICITY,
            HasForm(Frequency),
            Warning,
        ),
    ],
);

const PUBLISHER: Table = Table(
    Class::Agent,
    &[
        ("publisher-iri", term::FOAF_NAME, Named, Warning),
        ("publisher-name", term::FOAF_NAME, Present, Error),
        ("publisher-type", term::DCTERMS_TYPE, Present, Error),
        ("publisher-type-vocabulary", term::DCTERMS_TYPE, HasForm(PublisherType), Error),
        ("publisher-identifier", term::DCTERMS_IDENTIFIER, Present, Warning),
    ],
);

const CONTACT: Table = Table(
    Class::Contact,
    &[
        ("contact-iri", term::VCARD_FN, Named, Warning),
        ("contact-type", term::RDF_TYPE, Present, Error),
        ("contact-name", term::VCARD_FN, Present, Error),
        ("contact-email", term::VCARD_HAS_EMAIL, Present, Error),
        ("contact-email-form", term::VCARD_HAS_EMAIL, HasForm(Mailto), Error),
        ("contact-telephone", term::VCARD_HAS_TELEPHONE, Present, Warning),
    ],
);
