//! The messages of validation findings, in Swedish and English.
//!
//! A message is assembled from the class, the property and the failed test. Each property is
//! therefore named and explained once, in [`properties`]. The messages for parser warnings are in
//! [`reading`].

use crate::language::{Language, Words, words};
use crate::rdf;

use super::rules::{Class, Test};

mod properties;
pub(super) mod reading;

use properties::PropertyWords;

/// The message, reason and remedy of a finding, in one language.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FindingText {
    pub(super) message: String,
    pub(super) why: String,
    pub(super) remedy: String,
}

/// Builds the text of the finding for a property that fails `test`.
pub(super) fn sentences(
    class: Class,
    property: &str,
    test: Test,
    language: Language,
) -> FindingText {
    let known = properties::of(class, property);
    let curie = rdf::shortened(property);
    let name = known.map_or(&*curie, |known| known.name.text(language));
    let own_why = known.map_or(WHY_DCAT_AP, |known| known.why);
    let text = |words: Words| words.text(language).to_owned();

    let (why, remedy) = match test {
        Test::Present | Test::PresentForHighValue => {
            (own_why, remedy_for_missing(known, &curie, language))
        }
        Test::Languages => (WHY_LANGUAGE, text(MARK_LANGUAGE)),
        Test::HasForm(form) => (form.why().unwrap_or(own_why), text(form.remedy())),
        Test::AtMostOne => (WHY_ONE, format!("{} {curie}", KEEP_ONE.text(language))),
        Test::Named => (WHY_NAMED, text(GIVE_IRI)),
    };
    FindingText { message: message(class, name, test, language), why: text(why), remedy }
}

/// Describes the failed test.
fn message(class: Class, name: &str, test: Test, language: Language) -> String {
    let class = class.words().text(language);
    match (test, language) {
        (Test::Present, Language::Swedish) => format!("{class} saknar {name}"),
        (Test::Present, Language::English) => format!("{class} has no {name}"),
        (Test::PresentForHighValue, Language::Swedish) => {
            format!("{class} är särskilt värdefull enligt lag men saknar {name}")
        }
        (Test::PresentForHighValue, Language::English) => {
            format!("{class} falls under the high-value datasets regulation but has no {name}")
        }
        (Test::Languages, Language::Swedish) => format!("{name} utan språk"),
        (Test::Languages, Language::English) => {
            format!("{} without a language tag", with_article(name))
        }
        (Test::HasForm(form), Language::Swedish) => format!("{name} {}", form.fault().swedish),
        (Test::HasForm(form), Language::English) => {
            format!("{} {}", with_article(name), form.fault().english)
        }
        (Test::AtMostOne, Language::Swedish) => format!("{class} har flera värden för {name}"),
        (Test::AtMostOne, Language::English) => format!("{class} has several values for {name}"),
        (Test::Named, Language::Swedish) => format!("{class} har ingen IRI"),
        (Test::Named, Language::English) => format!("{class} has no IRI"),
    }
}

/// Puts an English article before a name that takes one.
fn with_article(name: &str) -> String {
    let is_curie = name.contains(':');
    if is_curie || ["access rights", "applicable legislation", "documentation"].contains(&name) {
        return name.to_owned();
    }
    let article = if name.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
    format!("{article} {name}")
}

/// Builds the remedy for a missing property.
fn remedy_for_missing(known: Option<&PropertyWords>, curie: &str, language: Language) -> String {
    let how = known.map_or("", |known| known.how.text(language));
    format!("{} {curie}{how}", words("lägg till", "add").text(language))
}

const WHY_DCAT_AP: Words = words(
    "portaler i Europa läser egenskapen så och hoppar annars över den",
    "European portals expect the property in this form and skip it otherwise",
);
const WHY_LANGUAGE: Words = words(
    "utan språk vet ingen vem texten kan visas för, och sökningen böjer orden fel",
    "without a language tag, portals cannot choose which text to show, and search stems its words \
     incorrectly",
);
const MARK_LANGUAGE: Words =
    words("märk texten med dess språk: sv, en", "add a language tag such as sv or en");
const WHY_ONE: Words = words(
    "den som läser väljer ett av värdena, och alla väljer inte samma",
    "each client picks one of the values, and different clients pick different ones",
);
const KEEP_ONE: Words = words("behåll ett värde för", "keep only one value of");
const WHY_NAMED: Words = words(
    "den nationella portalen skördar bara det som har en egen IRI och kan kännas igen nästa gång",
    "the national portal only harvests resources that it can recognise by their IRI from one \
     harvest to the next",
);
const GIVE_IRI: Words =
    words("ge den en egen IRI som inte ändras", "give it a stable IRI of its own");

/// The fixed message, reason and remedy of a finding, in both languages.
#[derive(Debug, Clone, Copy)]
pub(super) struct FixedFinding {
    message: Words,
    why: Words,
    remedy: Words,
}

impl FixedFinding {
    pub(super) fn sentences(self, language: Language) -> FindingText {
        let text = |words: Words| words.text(language).to_owned();
        FindingText { message: text(self.message), why: text(self.why), remedy: text(self.remedy) }
    }
}

pub(super) const EMPTY_CATALOGUE: FixedFinding = FixedFinding {
    message: words("katalogen har inga datamängder", "the catalogue lists no datasets"),
    why: words(
        "den som skördar går från katalogen till datamängderna och hittar annars inga",
        "harvesters follow the links from the catalogue to its datasets, so they will find none",
    ),
    remedy: words("ange varje datamängd med dcat:dataset", "list each dataset with dcat:dataset"),
};

pub(super) const CATALOGUE_RECORD: FixedFinding = FixedFinding {
    message: words(
        "en dcat:CatalogRecord, som DCAT-AP-SE inte tillåter",
        "a dcat:CatalogRecord, which DCAT-AP-SE does not allow",
    ),
    why: words(
        "den nationella portalen för sådana poster själv och tar inte emot andras",
        "the national portal creates its own catalogue records and rejects any others",
    ),
    remedy: words(
        "utelämna posten; det den säger om datamängden kan stå på datamängden",
        "remove the catalogue record and move its properties to the dataset",
    ),
};

pub(super) const SHARED_CONTACT: FixedFinding = FixedFinding {
    message: words(
        "utgivaren och kontakten har samma IRI",
        "the publisher and the contact have the same IRI",
    ),
    why: words(
        "en organisation och en adress är olika saker; portalen tar då bara emot en av dem",
        "a publisher and a contact point are different resources, and the portal keeps only one \
         of them",
    ),
    remedy: words("ge kontakten en egen IRI", "give the contact an IRI of its own"),
};

pub(super) const NO_HIGH_VALUE_DISTRIBUTION: FixedFinding = FixedFinding {
    message: words(
        "datamängden är särskilt värdefull enligt lag, men ingen distribution sägs omfattas",
        "the dataset falls under the high-value datasets regulation, but none of its \
         distributions cites the regulation",
    ),
    why: words(
        "i rapporteringen till EU räknas datamängden först när en distribution omfattas",
        "the dataset is only included in reports to the EU if a distribution cites the regulation",
    ),
    remedy: words(
        "lägg till dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj> på minst en distribution",
        "add dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj> to at least one distribution",
    ),
};

pub(super) const CATEGORY_WITHOUT_LAW: FixedFinding = FixedFinding {
    message: words(
        "kategorin för särskilt värdefulla data är angiven, men inte lagen",
        "the dataset has a high-value dataset category but does not cite the regulation",
    ),
    why: words(
        "det är lagen som gör datamängden särskilt värdefull; utan den räknas kategorin inte",
        "the category is ignored unless the dataset cites the regulation that defines it",
    ),
    remedy: words(
        "lägg till dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj>",
        "add dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj>",
    ),
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_property_is_named_in_both_languages() {
        let title = dela_protocol::dcat::term::DCTERMS_TITLE;

        let swedish = sentences(Class::Dataset, title, Test::Present, Language::Swedish);
        let english = sentences(Class::Dataset, title, Test::Present, Language::English);

        assert_eq!(swedish.message, "datamängden saknar titel");
        assert!(swedish.remedy.starts_with("lägg till dcterms:title"), "{}", swedish.remedy);
        assert_eq!(english.message, "the dataset has no title");
    }

    #[test]
    fn an_unknown_property_is_named_by_its_iri() {
        let english = sentences(Class::Dataset, "urn:x", Test::AtMostOne, Language::English);

        assert_eq!(english.message, "the dataset has several values for urn:x");
    }
}
