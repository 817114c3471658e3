//! Completes a [`portal`] catalogue with what DCAT-AP-SE and the rules for high-value datasets need:
//! one publisher, a catalogue licence, and the table API as a data service.
//!
//! Invariants: catalogues, datasets, distributions and contacts keep their IRIs. Another organisation
//! stays the publisher of its datasets. No licence is added that the agency has not granted.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;

use super::{Document, files, portal};
use crate::check::{CC0, is_high_value};
use crate::organisation::Organisation;
use crate::vocabulary;

/// The national portal names an organisation by this prefix and its number.
pub(crate) const ORGANISATION: &str = "http://dataportal.se/organisation/SE";

const SAME_AS: &str = "http://www.w3.org/2002/07/owl#sameAs";
const RESOURCE: &str = "http://www.w3.org/2000/01/rdf-schema#Resource";
const PUBLIC: &str = "http://publications.europa.eu/resource/authority/access-right/PUBLIC";

/// The classes that the shapes for high-value datasets require of each property's values.
const RANGES: [(&str, &str); 12] = [
    (term::DCATAP_APPLICABLE_LEGISLATION, "http://data.europa.eu/eli/ontology#LegalResource"),
    (term::DCATAP_HVD_CATEGORY, "http://www.w3.org/2004/02/skos/core#Concept"),
    (term::DCAT_CONTACT_POINT, term::VCARD_KIND),
    (term::DCTERMS_LICENSE, "http://purl.org/dc/terms/LicenseDocument"),
    (term::DCTERMS_RIGHTS, "http://purl.org/dc/terms/RightsStatement"),
    (term::DCTERMS_CONFORMS_TO, "http://purl.org/dc/terms/Standard"),
    (term::FOAF_PAGE, "http://xmlns.com/foaf/0.1/Document"),
    (term::DCAT_ACCESS_URL, RESOURCE),
    (term::DCAT_ENDPOINT_URL, RESOURCE),
    (term::DCAT_ENDPOINT_DESCRIPTION, RESOURCE),
    (term::VCARD_HAS_EMAIL, RESOURCE),
    (term::VCARD_HAS_URL, RESOURCE),
];

/// The agency and its node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Export {
    pub agency: portal::Agency,
    /// The URL of the node.
    pub site: String,
    /// The ten digits of the organisation number.
    pub number: Option<String>,
    /// The contact for entries that name none.
    pub email: Option<String>,
    /// Whether the agency has released its catalogue under CC0.
    pub is_cc0: bool,
}

fn iri(iri: impl Into<String>) -> Object {
    Object::Iri(iri.into())
}

/// Returns the dataset whose table API an export has described under this IRI.
#[doc(hidden)]
pub fn dataset_of_table_api(iri: &str) -> Option<EntityId> {
    let (_, id) = iri.strip_suffix("/rows#service")?.rsplit_once("/api/v1/datasets/")?;
    id.parse().ok()
}

impl<'a> Document<'a> {
    /// Returns the properties of a resource. The document must be sorted.
    fn properties_of(&self, subject: &str) -> impl Iterator<Item = (&str, &Object)> + use<'_, 'a> {
        let subject = Node::Iri(subject.to_owned());
        let start = self.triples.partition_point(|triple| *triple.0 < subject);
        self.triples
            .iter()
            .skip(start)
            .take_while(move |triple| *triple.0 == subject)
            .map(|triple| (&*triple.1, &*triple.2))
    }

    fn values(&self, subject: &str, predicate: &str) -> Vec<Object> {
        self.properties_of(subject)
            .filter(|pair| pair.0 == predicate)
            .map(|pair| pair.1.clone())
            .collect()
    }

    fn instances(&self, class: &str) -> Vec<&str> {
        let typed = self
            .triples()
            .filter(|triple| triple.1 == term::RDF_TYPE && triple.2.text() == Some(class));
        typed.filter_map(|triple| triple.0.iri()).collect()
    }

    /// Adds triples, and sorts the document.
    fn absorb(&mut self, added: Document<'static>) {
        self.triples.extend(added.triples);
        self.tidy();
    }
}

/// The properties that the unified publisher takes from only one source: name, type and number.
const PUBLISHER_PROPERTIES: [&str; 3] =
    [term::FOAF_NAME, term::DCTERMS_TYPE, term::DCTERMS_IDENTIFIER];

/// Replaces the aliases of the publisher with its IRI, and drops their [`PUBLISHER_PROPERTIES`].
fn replace_aliases(document: &mut Document<'_>, aliases: &BTreeSet<String>, publisher: &str) {
    document.triples.retain_mut(|(subject, predicate, object)| {
        // An IRI may also be the agency's home page, which must stay.
        let refers_to_agent = ["/publisher", "/creator", "/rightsHolder", "#agent"]
            .iter()
            .any(|suffix| predicate.ends_with(suffix));
        if refers_to_agent && object.text().is_some_and(|name| aliases.contains(name)) {
            *object = Cow::Owned(iri(publisher));
        }

        let is_about_alias = subject.iri().is_some_and(|name| aliases.contains(name));
        if !is_about_alias {
            return true;
        }
        *subject = Cow::Owned(Node::Iri(publisher.to_owned()));
        !PUBLISHER_PROPERTIES.contains(&&**predicate)
    });
}

impl Export {
    /// Builds the catalogue. `shared_files` has the files of each description, which are added to
    /// it.
    pub fn catalogue<'a>(
        &self,
        descriptions: &'a mut [Description],
        shared_files: &[Vec<DataFile>],
    ) -> Document<'a> {
        for (description, shared_files) in descriptions.iter_mut().zip(shared_files) {
            let id = EntityId::of(&self.agency.id, description.iri());
            files::add(description, shared_files, &self.site, &id);
        }

        let mut document = portal::catalogue(descriptions, &self.agency);
        document.tidy();
        let publisher = self.unify_publisher(&mut document);
        document.absorb(self.missing_defaults(&document, descriptions, &publisher));

        let is_part = |catalogue: &&str| {
            document.triples().any(|(_, predicate, part)| {
                predicate == term::DCTERMS_HAS_PART && part.text() == Some(catalogue)
            })
        };
        let main_catalogue = document
            .instances(term::DCAT_CLASS_CATALOG)
            .into_iter()
            .find(|catalogue| !is_part(catalogue));

        let mut services = Document::default();
        let mut high_value = Vec::new();
        for (description, shared_files) in descriptions.iter().zip(shared_files) {
            let service =
                self.describe_table_api(&document, description.iri(), shared_files, &mut services);
            if let Some(main_catalogue) = main_catalogue
                && let Some(service) = &service
            {
                services.say(main_catalogue, term::DCAT_SERVICE, iri(service));
            }
            if is_high_value(description, &Node::Iri(description.iri().to_owned())) {
                high_value.extend(service.into_iter().chain([description.iri().to_owned()]));
            }
        }

        document.absorb(services);
        document.triples.extend(range_classes(&document, high_value).triples);
        document
    }

    /// Gives all publishers that are the agency one IRI, and returns that.
    fn unify_publisher(&self, document: &mut Document<'_>) -> String {
        let official = self.number.as_ref().map(|number| format!("{ORGANISATION}{number}"));
        let mut aliases = self.iris_of_agency(document, official.as_deref());

        // An IRI at the national portal is best, and a URN is worst.
        let best_alias = aliases.iter().min_by_key(|alias| {
            (
                !alias.starts_with(ORGANISATION),
                alias.starts_with("urn:"),
                **alias != self.agency.iri,
            )
        });
        let publisher = official.or(best_alias.cloned()).unwrap_or_else(|| self.agency.iri.clone());
        aliases.retain(|alias| *alias != publisher && !alias.starts_with(ORGANISATION));

        let mut added = self.describe_publisher(document, &publisher, &aliases);
        replace_aliases(document, &aliases, &publisher);
        for alias in aliases {
            added.say(&publisher, SAME_AS, iri(alias));
        }
        document.absorb(added);
        publisher
    }

    /// Returns the IRIs of the publishers that are the agency. `official` is its IRI at the portal.
    fn iris_of_agency(&self, document: &Document<'_>, official: Option<&str>) -> BTreeSet<String> {
        let agency = Organisation::of_agency(
            &self.agency.name,
            self.number.as_deref(),
            self.agency.kind.as_deref(),
        );

        let mut publishers: BTreeSet<String> = document
            .triples()
            .filter(|(_, predicate, _)| *predicate == term::DCTERMS_PUBLISHER)
            .filter_map(|(.., publisher)| Some(publisher.as_node()?.iri()?.to_owned()))
            .collect();
        publishers.retain(|publisher| {
            // A department can have an IRI of its own at the portal.
            if let Some(official) = official
                && publisher.starts_with(ORGANISATION)
            {
                return publisher == official;
            }
            let names = document.values(publisher, term::FOAF_NAME);
            let names: Vec<Text> = names.iter().filter_map(Text::of).collect();
            Organisation::of_agency(&names, Some(publisher), None).is_same_body(&agency)
        });
        publishers
    }

    /// Describes the unified publisher. Each property comes from the first source that has it: the
    /// publisher itself, the agency's profile, or an alias.
    fn describe_publisher(
        &self,
        document: &Document<'_>,
        publisher: &str,
        aliases: &BTreeSet<String>,
    ) -> Document<'static> {
        let names = self.agency.name.iter().map(Text::to_object).collect();
        let kind = self.agency.kind.iter().map(iri).collect();
        let number = self.number.iter().map(Object::plain).collect();

        let mut added = Document::default();
        added.say(publisher, term::RDF_TYPE, iri(term::FOAF_AGENT));
        for (predicate, from_profile) in PUBLISHER_PROPERTIES.into_iter().zip([names, kind, number])
        {
            let from_aliases = aliases.iter().map(|alias| document.values(alias, predicate));
            let mut sources = [document.values(publisher, predicate), from_profile]
                .into_iter()
                .chain(from_aliases);
            for value in sources.find(|values| !values.is_empty()).unwrap_or_default() {
                added.say(publisher, predicate, value);
            }
        }
        added
    }

    /// Returns the publishers, contacts and catalogue properties that the descriptions lack.
    fn missing_defaults(
        &self,
        document: &Document<'_>,
        descriptions: &[Description],
        publisher: &str,
    ) -> Document<'static> {
        let mut added = Document::default();
        let catalogues = document.instances(term::DCAT_CLASS_CATALOG);
        let contact = format!("urn:dela:{}:contact", self.agency.id);
        let modified_dates = descriptions
            .iter()
            .flat_map(|description| document.values(description.iri(), term::DCTERMS_MODIFIED));
        let modified = modified_dates.max_by_key(|date| date.text().and_then(vocabulary::moment));

        let entries = descriptions.iter().map(Description::iri).chain(catalogues.iter().copied());
        for entry in entries.filter(|entry| document.properties_of(entry).next().is_some()) {
            let is_catalogue = catalogues.contains(&entry);
            let is_published_by_agency = document
                .values(entry, term::DCTERMS_PUBLISHER)
                .iter()
                .all(|value| value.text() == Some(publisher));
            let mut add_if_missing = |predicate, value| {
                if document.values(entry, predicate).is_empty() {
                    added.say(entry, predicate, value);
                }
            };

            add_if_missing(term::DCTERMS_PUBLISHER, iri(publisher));
            if is_catalogue && self.is_cc0 {
                add_if_missing(term::DCTERMS_LICENSE, iri(CC0));
            }
            let is_main_catalogue = entry == self.agency.address;
            if is_main_catalogue && let Some(modified) = &modified {
                add_if_missing(term::DCTERMS_MODIFIED, modified.clone());
            }
            if is_published_by_agency && !is_catalogue && self.email.is_some() {
                add_if_missing(term::DCAT_CONTACT_POINT, iri(&contact));
            }
        }

        if let Some(email) = &self.email
            && added.triples().any(|(_, predicate, _)| predicate == term::DCAT_CONTACT_POINT)
        {
            // The address is percent-encoded for the `mailto:` IRI, apart from its `@`.
            let email = files::segment(email).replace("%40", "@");
            added.say(&contact, term::RDF_TYPE, iri(term::VCARD_ORGANIZATION));
            added.say(&contact, term::VCARD_HAS_EMAIL, iri(format!("mailto:{email}")));
            for name in self.agency.name.iter().take(1) {
                added.say(&contact, term::VCARD_FN, name.to_object());
            }
        }
        added
    }

    /// Describes the API for a dataset's tables, if it has any, and returns its IRI.
    fn describe_table_api(
        &self,
        document: &Document<'_>,
        dataset: &str,
        shared_files: &[DataFile],
        added: &mut Document<'_>,
    ) -> Option<String> {
        let mut files_with_tables = shared_files
            .iter()
            .filter(|file| file.newest().is_some_and(|edition| !edition.tables.is_empty()))
            .peekable();
        files_with_tables.peek()?;

        let site = &self.site;
        let id = EntityId::of(&self.agency.id, dataset);
        let endpoint = format!("{site}/api/v1/datasets/{id}/rows");
        let service = format!("{endpoint}#service");
        for (predicate, value) in [
            (term::RDF_TYPE, iri(term::DCAT_DATA_SERVICE)),
            (term::DCAT_ENDPOINT_URL, iri(endpoint)),
            (term::DCAT_ENDPOINT_DESCRIPTION, iri(format!("{site}/api/v1/openapi.json"))),
            (term::FOAF_PAGE, iri(format!("{site}/dataset/{id}"))),
            (term::DCAT_SERVES_DATASET, iri(dataset)),
            (term::DCTERMS_ACCESS_RIGHTS, iri(PUBLIC)),
        ] {
            added.say(&service, predicate, value);
        }

        // The service inherits these properties from its dataset.
        for predicate in [
            term::DCTERMS_TITLE,
            term::DCTERMS_PUBLISHER,
            term::DCAT_CONTACT_POINT,
            term::DCAT_KEYWORD,
            term::DCATAP_APPLICABLE_LEGISLATION,
            term::DCATAP_HVD_CATEGORY,
        ] {
            for mut value in document.values(dataset, predicate) {
                if let (term::DCTERMS_TITLE, Object::Literal(title)) = (predicate, &mut value) {
                    title.text.push_str(" (API)");
                }
                added.say(&service, predicate, value);
            }
        }

        let file_urls = files_with_tables.map(|file| files::url(site, &id, file));
        for file in file_urls.filter(|url| document.properties_of(url).next().is_some()) {
            added.say(&file, term::DCAT_ACCESS_SERVICE, iri(&service));
            for licence in document.values(&file, term::DCTERMS_LICENSE) {
                added.say(&service, term::DCTERMS_LICENSE, licence);
            }
        }
        Some(service)
    }
}

/// States the [`RANGES`] for these entries, their distributions and their contacts.
fn range_classes(document: &Document<'_>, mut subjects: Vec<String>) -> Document<'static> {
    let mut added = Document::default();
    let mut seen = BTreeSet::new();
    while let Some(subject) = subjects.pop() {
        for (predicate, object) in document.properties_of(&subject) {
            let Object::Iri(value) = object else { continue };
            let leads_to_part =
                [term::DCAT_DISTRIBUTION, term::DCAT_CONTACT_POINT].contains(&predicate);
            if leads_to_part && seen.insert(value) {
                subjects.push(value.clone());
            }
            if predicate == term::DCATAP_HVD_CATEGORY {
                let Some(category) = vocabulary::published::high_value_category(value) else {
                    continue;
                };
                added.say(
                    value,
                    term::SKOS_PREF_LABEL,
                    Object::in_language(category.label("en"), "en"),
                );
            }
            if let Some((_, class)) = RANGES.iter().find(|(name, _)| *name == predicate) {
                added.say(value, term::RDF_TYPE, iri(*class));
            }
        }
    }
    added
}
