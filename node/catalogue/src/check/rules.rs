//! The validation rules of DCAT-AP-SE 3.0.1, as data.
//!
//! The properties and their obligations come from that specification, which takes precedence where
//! it is stricter than DCAT-AP (the publisher, the publisher's type and the catalogue's licence). A
//! format may be plain text, as is usual in Sweden. The rules also cover the additional
//! requirements of the high-value datasets regulation and of the national portal's harvester.

use dela_protocol::api::Severity;
use dela_protocol::dcat::term;

use super::forms::Form;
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
        ("catalogue-title", term::DCTERMS_TITLE, Test::Present, Severity::Error),
        ("catalogue-title-language", term::DCTERMS_TITLE, Test::Languages, Severity::Warning),
        ("catalogue-description", term::DCTERMS_DESCRIPTION, Test::Present, Severity::Error),
        (
            "catalogue-description-language",
            term::DCTERMS_DESCRIPTION,
            Test::Languages,
            Severity::Warning,
        ),
        ("catalogue-publisher", term::DCTERMS_PUBLISHER, Test::Present, Severity::Error),
        (
            "catalogue-publisher-iri",
            term::DCTERMS_PUBLISHER,
            Test::Form(Form::Organisation),
            Severity::Warning,
        ),
        ("catalogue-licence", term::DCTERMS_LICENSE, Test::Present, Severity::Error),
        ("catalogue-licence-cc0", term::DCTERMS_LICENSE, Test::Form(Form::Cc0), Severity::Error),
        ("catalogue-issued", term::DCTERMS_ISSUED, Test::Present, Severity::Warning),
        ("catalogue-issued-form", term::DCTERMS_ISSUED, Test::Form(Form::Date), Severity::Warning),
        ("catalogue-language", term::DCTERMS_LANGUAGE, Test::Present, Severity::Warning),
        (
            "catalogue-language-vocabulary",
            term::DCTERMS_LANGUAGE,
            Test::Form(Form::LanguageCode),
            Severity::Warning,
        ),
        ("catalogue-modified", term::DCTERMS_MODIFIED, Test::Present, Severity::Warning),
        (
            "catalogue-modified-form",
            term::DCTERMS_MODIFIED,
            Test::Form(Form::Date),
            Severity::Warning,
        ),
        ("catalogue-homepage", term::FOAF_HOMEPAGE, Test::Present, Severity::Warning),
        ("catalogue-spatial", term::DCTERMS_SPATIAL, Test::Present, Severity::Warning),
        ("catalogue-themes", term::DCAT_THEME_TAXONOMY, Test::Present, Severity::Warning),
    ],
);

const DATASET: Table = Table(
    Class::Dataset,
    &[
        ("dataset-title", term::DCTERMS_TITLE, Test::Present, Severity::Error),
        ("dataset-title-language", term::DCTERMS_TITLE, Test::Languages, Severity::Warning),
        ("dataset-description", term::DCTERMS_DESCRIPTION, Test::Present, Severity::Error),
        (
            "dataset-description-language",
            term::DCTERMS_DESCRIPTION,
            Test::Languages,
            Severity::Warning,
        ),
        ("dataset-publisher", term::DCTERMS_PUBLISHER, Test::Present, Severity::Error),
        (
            "dataset-publisher-iri",
            term::DCTERMS_PUBLISHER,
            Test::Form(Form::Organisation),
            Severity::Warning,
        ),
        (
            "dataset-hvd-category",
            term::DCATAP_HVD_CATEGORY,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "dataset-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            Test::Form(Form::HighValueCategory),
            Severity::Warning,
        ),
        ("dataset-contact", term::DCAT_CONTACT_POINT, Test::Present, Severity::Warning),
        ("dataset-keyword", term::DCAT_KEYWORD, Test::Present, Severity::Warning),
        ("dataset-keyword-language", term::DCAT_KEYWORD, Test::Languages, Severity::Warning),
        ("dataset-theme", term::DCAT_THEME, Test::Present, Severity::Warning),
        ("dataset-theme-vocabulary", term::DCAT_THEME, Test::Form(Form::Theme), Severity::Warning),
        ("dataset-issued", term::DCTERMS_ISSUED, Test::Present, Severity::Warning),
        ("dataset-issued-form", term::DCTERMS_ISSUED, Test::Form(Form::Date), Severity::Warning),
        (
            "dataset-modified-form",
            term::DCTERMS_MODIFIED,
            Test::Form(Form::Date),
            Severity::Warning,
        ),
        ("dataset-conforms-to", term::DCTERMS_CONFORMS_TO, Test::Present, Severity::Warning),
        ("dataset-spatial", term::DCTERMS_SPATIAL, Test::Present, Severity::Warning),
        ("dataset-temporal", term::DCTERMS_TEMPORAL, Test::Present, Severity::Warning),
        ("dataset-access-rights", term::DCTERMS_ACCESS_RIGHTS, Test::Present, Severity::Warning),
        (
            "dataset-access-rights-vocabulary",
            term::DCTERMS_ACCESS_RIGHTS,
            Test::Form(Form::AccessRights),
            Severity::Warning,
        ),
        (
            "dataset-frequency-vocabulary",
            term::DCTERMS_ACCRUAL_PERIODICITY,
            Test::Form(Form::Frequency),
            Severity::Warning,
        ),
        (
            "dataset-language-vocabulary",
            term::DCTERMS_LANGUAGE,
            Test::Form(Form::LanguageCode),
            Severity::Warning,
        ),
        (
            "dataset-landing-page",
            term::DCAT_LANDING_PAGE,
            Test::Form(Form::WebAddress),
            Severity::Warning,
        ),
    ],
);

const DISTRIBUTION: Table = Table(
    Class::Distribution,
    &[
        ("distribution-iri", term::DCAT_ACCESS_URL, Test::Named, Severity::Warning),
        ("distribution-access-url", term::DCAT_ACCESS_URL, Test::Present, Severity::Error),
        (
            "distribution-access-url-form",
            term::DCAT_ACCESS_URL,
            Test::Form(Form::WebAddress),
            Severity::Error,
        ),
        ("distribution-access-url-one", term::DCAT_ACCESS_URL, Test::AtMostOne, Severity::Warning),
        (
            "distribution-download-url-form",
            term::DCAT_DOWNLOAD_URL,
            Test::Form(Form::FileAddress),
            Severity::Warning,
        ),
        ("distribution-format", term::DCTERMS_FORMAT, Test::Present, Severity::Warning),
        ("distribution-licence", term::DCTERMS_LICENSE, Test::Present, Severity::Warning),
        (
            "distribution-licence-form",
            term::DCTERMS_LICENSE,
            Test::Form(Form::Licence),
            Severity::Warning,
        ),
        ("distribution-description", term::DCTERMS_DESCRIPTION, Test::Present, Severity::Warning),
        (
            "distribution-description-language",
            term::DCTERMS_DESCRIPTION,
            Test::Languages,
            Severity::Warning,
        ),
        ("distribution-title-language", term::DCTERMS_TITLE, Test::Languages, Severity::Warning),
        ("distribution-availability", term::DCATAP_AVAILABILITY, Test::Present, Severity::Warning),
        (
            "distribution-byte-size",
            term::DCAT_BYTE_SIZE,
            Test::Form(Form::WholeNumber),
            Severity::Warning,
        ),
        (
            "distribution-issued-form",
            term::DCTERMS_ISSUED,
            Test::Form(Form::Date),
            Severity::Warning,
        ),
        (
            "distribution-modified-form",
            term::DCTERMS_MODIFIED,
            Test::Form(Form::Date),
            Severity::Warning,
        ),
    ],
);

const CHECKSUM: Table = Table(
    Class::Checksum,
    &[
        ("checksum-value", term::SPDX_CHECKSUM_VALUE, Test::Present, Severity::Error),
        ("checksum-algorithm", term::SPDX_ALGORITHM, Test::Present, Severity::Error),
        ("checksum-algorithm-form", term::SPDX_ALGORITHM, Test::Form(Form::Iri), Severity::Error),
    ],
);

const DATA_SERVICE: Table = Table(
    Class::DataService,
    &[
        ("data-service-title", term::DCTERMS_TITLE, Test::Present, Severity::Error),
        ("data-service-title-language", term::DCTERMS_TITLE, Test::Languages, Severity::Warning),
        ("data-service-endpoint", term::DCAT_ENDPOINT_URL, Test::Present, Severity::Error),
        (
            "data-service-endpoint-form",
            term::DCAT_ENDPOINT_URL,
            Test::Form(Form::WebAddress),
            Severity::Error,
        ),
        (
            "data-service-hvd-category",
            term::DCATAP_HVD_CATEGORY,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "data-service-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            Test::Form(Form::HighValueCategory),
            Severity::Warning,
        ),
        (
            "data-service-hvd-contact",
            term::DCAT_CONTACT_POINT,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "data-service-hvd-documentation",
            term::FOAF_PAGE,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "data-service-hvd-dataset",
            term::DCAT_SERVES_DATASET,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "data-service-endpoint-description",
            term::DCAT_ENDPOINT_DESCRIPTION,
            Test::Present,
            Severity::Warning,
        ),
        ("data-service-contact", term::DCAT_CONTACT_POINT, Test::Present, Severity::Warning),
        ("data-service-keyword", term::DCAT_KEYWORD, Test::Present, Severity::Warning),
        ("data-service-keyword-language", term::DCAT_KEYWORD, Test::Languages, Severity::Warning),
        (
            "data-service-access-rights",
            term::DCTERMS_ACCESS_RIGHTS,
            Test::Present,
            Severity::Warning,
        ),
        (
            "data-service-access-rights-vocabulary",
            term::DCTERMS_ACCESS_RIGHTS,
            Test::Form(Form::AccessRights),
            Severity::Warning,
        ),
        (
            "data-service-publisher-iri",
            term::DCTERMS_PUBLISHER,
            Test::Form(Form::Organisation),
            Severity::Warning,
        ),
        (
            "data-service-theme-vocabulary",
            term::DCAT_THEME,
            Test::Form(Form::Theme),
            Severity::Warning,
        ),
    ],
);

const DATASET_SERIES: Table = Table(
    Class::DatasetSeries,
    &[
        ("series-title", term::DCTERMS_TITLE, Test::Present, Severity::Error),
        ("series-title-language", term::DCTERMS_TITLE, Test::Languages, Severity::Warning),
        ("series-description", term::DCTERMS_DESCRIPTION, Test::Present, Severity::Error),
        (
            "series-description-language",
            term::DCTERMS_DESCRIPTION,
            Test::Languages,
            Severity::Warning,
        ),
        ("series-publisher", term::DCTERMS_PUBLISHER, Test::Present, Severity::Error),
        (
            "series-publisher-iri",
            term::DCTERMS_PUBLISHER,
            Test::Form(Form::Organisation),
            Severity::Warning,
        ),
        (
            "series-hvd-category",
            term::DCATAP_HVD_CATEGORY,
            Test::PresentForHighValue,
            Severity::Error,
        ),
        (
            "series-hvd-category-vocabulary",
            term::DCATAP_HVD_CATEGORY,
            Test::Form(Form::HighValueCategory),
            Severity::Warning,
        ),
        ("series-contact", term::DCAT_CONTACT_POINT, Test::Present, Severity::Warning),
        ("series-keyword", term::DCAT_KEYWORD, Test::Present, Severity::Warning),
        ("series-keyword-language", term::DCAT_KEYWORD, Test::Languages, Severity::Warning),
        ("series-theme", term::DCAT_THEME, Test::Present, Severity::Warning),
        ("series-theme-vocabulary", term::DCAT_THEME, Test::Form(Form::Theme), Severity::Warning),
        ("series-conforms-to", term::DCTERMS_CONFORMS_TO, Test::Present, Severity::Warning),
        ("series-issued", term::DCTERMS_ISSUED, Test::Present, Severity::Warning),
        ("series-issued-form", term::DCTERMS_ISSUED, Test::Form(Form::Date), Severity::Warning),
        ("series-spatial", term::DCTERMS_SPATIAL, Test::Present, Severity::Warning),
        ("series-temporal", term::DCTERMS_TEMPORAL, Test::Present, Severity::Warning),
        (
            "series-frequency-vocabulary",
            term::DCTERMS_ACCRUAL_PERIODICITY,
            Test::Form(Form::Frequency),
            Severity::Warning,
        ),
    ],
);

const PUBLISHER: Table = Table(
    Class::Agent,
    &[
        ("publisher-iri", term::FOAF_NAME, Test::Named, Severity::Warning),
        ("publisher-name", term::FOAF_NAME, Test::Present, Severity::Error),
        ("publisher-type", term::DCTERMS_TYPE, Test::Present, Severity::Error),
        (
            "publisher-type-vocabulary",
            term::DCTERMS_TYPE,
            Test::Form(Form::PublisherType),
            Severity::Error,
        ),
        ("publisher-identifier", term::DCTERMS_IDENTIFIER, Test::Present, Severity::Warning),
    ],
);

const CONTACT: Table = Table(
    Class::Contact,
    &[
        ("contact-iri", term::VCARD_FN, Test::Named, Severity::Warning),
        ("contact-type", term::RDF_TYPE, Test::Present, Severity::Error),
        ("contact-name", term::VCARD_FN, Test::Present, Severity::Error),
        ("contact-email", term::VCARD_HAS_EMAIL, Test::Present, Severity::Error),
        ("contact-email-form", term::VCARD_HAS_EMAIL, Test::Form(Form::Mailto), Severity::Error),
        ("contact-telephone", term::VCARD_HAS_TELEPHONE, Test::Present, Severity::Warning),
    ],
);
