//! A typed DCAT view of a record's description.
//!
//! The description is the signed data. This view extracts the properties defined by DCAT 3, DCAT-AP
//! and DCAT-AP-SE. Values are not normalised, and unknown properties remain only in the
//! description.
//!
//! Invariant: reading never fails. A malformed value is read as far as possible, or omitted.

use serde::{Deserialize, Serialize};

use crate::description::{Description, Literal, LiteralKind, Node, Object};

pub mod term;

/// A text with an optional language, as published.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Text {
    /// The text itself.
    pub text: String,
    /// The language tag (BCP 47), if one was given.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub language: Option<String>,
}

/// A `dcat:Resource`: a dataset, data service, dataset series or catalogue.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Resource {
    /// The IRI its agency gave it.
    pub iri: String,
    /// `dcterms:title`.
    pub title: Vec<Text>,
    /// `dcterms:description`.
    pub description: Vec<Text>,
    /// `dcat:keyword`.
    pub keyword: Vec<Text>,
    /// `dcat:theme`: IRIs of the EU vocabulary of data themes, or others.
    pub theme: Vec<String>,
    /// `dcterms:publisher`.
    pub publisher: Vec<Agent>,
    /// `dcat:contactPoint`.
    pub contact_point: Vec<Contact>,
    /// `dcat:landingPage`.
    pub landing_page: Vec<String>,
    /// `foaf:page`: documentation.
    #[serde(default)]
    pub page: Vec<String>,
    /// `dcterms:identifier`.
    pub identifier: Vec<String>,
    /// `dcterms:issued`, as written.
    pub issued: Option<String>,
    /// `dcterms:modified`, as written.
    pub modified: Option<String>,
    /// `dcterms:accessRights`.
    pub access_rights: Vec<String>,
    /// `dcterms:license`, if it is stated on the resource itself.
    pub license: Vec<String>,
    /// `dcterms:accrualPeriodicity`.
    pub accrual_periodicity: Vec<String>,
    /// `dcterms:spatial`: IRIs, or names for places without an IRI.
    pub spatial: Vec<String>,
    /// `dcat:bbox`, `dcat:centroid` and `locn:geometry` of the places in `dcterms:spatial`, as
    /// written: WKT, GeoJSON or GML.
    pub geometry: Vec<String>,
    /// `dcterms:temporal`.
    pub temporal: Vec<Period>,
    /// `dcterms:language`.
    pub language: Vec<String>,
    /// `dcterms:conformsTo`.
    pub conforms_to: Vec<String>,
    /// `dcatap:hvdCategory`: the high-value dataset categories that the resource belongs to.
    pub hvd_category: Vec<String>,
    /// `dcat:inSeries`.
    pub in_series: Vec<String>,
    /// `dcat:servesDataset`, for a data service.
    pub serves_dataset: Vec<String>,
    /// `dcat:endpointURL`, for a data service.
    pub endpoint_url: Vec<String>,
    /// `dcat:endpointDescription`, for a data service.
    pub endpoint_description: Vec<String>,
    /// `dcat:distribution`, for a dataset.
    pub distribution: Vec<Distribution>,
}

/// A `dcat:Distribution`: one representation of a dataset, such as a downloadable file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Distribution {
    /// Its IRI, unless it is a blank node.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub iri: Option<String>,
    /// `dcterms:title`.
    pub title: Vec<Text>,
    /// `dcterms:description`.
    pub description: Vec<Text>,
    /// `dcat:accessURL`.
    pub access_url: Vec<String>,
    /// `dcat:downloadURL`.
    pub download_url: Vec<String>,
    /// `dcterms:format`: an IRI from the EU vocabulary of file types, or free text.
    pub format: Vec<String>,
    /// `dcat:mediaType`: an IANA media type, as an IRI or as text.
    pub media_type: Vec<String>,
    /// `dcterms:license`.
    pub license: Vec<String>,
    /// `dcterms:rights`.
    pub rights: Vec<String>,
    /// `dcat:byteSize`, as written.
    pub byte_size: Option<String>,
    /// `dcterms:issued`, as written.
    pub issued: Option<String>,
    /// `dcterms:modified`, as written.
    pub modified: Option<String>,
    /// `dcat:accessService`.
    pub access_service: Vec<String>,
    /// `foaf:page`: documentation.
    #[serde(default)]
    pub page: Vec<String>,
}

/// A `foaf:Agent`: a publishing organisation.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Agent {
    /// Its IRI, unless it is a blank node.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub iri: Option<String>,
    /// `foaf:name`.
    pub name: Vec<Text>,
    /// `dcterms:type`.
    #[serde(rename = "type")]
    pub agent_type: Vec<String>,
    /// `foaf:homepage`.
    pub homepage: Vec<String>,
}

/// A `vcard:Kind`: a contact point.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Contact {
    /// `vcard:fn`.
    pub name: Vec<String>,
    /// `vcard:hasEmail`, without `mailto:`.
    pub email: Vec<String>,
    /// `vcard:hasTelephone`, without `tel:`.
    pub telephone: Vec<String>,
    /// `vcard:hasURL`.
    pub url: Vec<String>,
}

/// A `dcterms:PeriodOfTime`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Period {
    /// `dcat:startDate`, as written.
    pub start: Option<String>,
    /// `dcat:endDate`, as written.
    pub end: Option<String>,
}

impl Resource {
    /// Reads the entity of a description.
    pub fn of(description: &Description) -> Self {
        let graph = Graph(description);
        let iri = description.iri().to_owned();
        let entity = Node::Iri(iri.clone());
        let objects_for = graph.objects_of(&entity);
        let values = |predicate| values(objects_for(predicate));
        let texts = |predicate| texts(objects_for(predicate));
        let first = |predicate| first(objects_for(predicate));

        Self {
            title: texts(term::DCTERMS_TITLE),
            description: texts(term::DCTERMS_DESCRIPTION),
            keyword: texts(term::DCAT_KEYWORD),
            theme: values(term::DCAT_THEME),
            publisher: graph.nested(&entity, term::DCTERMS_PUBLISHER, Graph::agent),
            contact_point: graph.nested(&entity, term::DCAT_CONTACT_POINT, Graph::contact),
            landing_page: values(term::DCAT_LANDING_PAGE),
            page: values(term::FOAF_PAGE),
            identifier: values(term::DCTERMS_IDENTIFIER),
            issued: first(term::DCTERMS_ISSUED),
            modified: first(term::DCTERMS_MODIFIED),
            access_rights: values(term::DCTERMS_ACCESS_RIGHTS),
            license: values(term::DCTERMS_LICENSE),
            accrual_periodicity: values(term::DCTERMS_ACCRUAL_PERIODICITY),
            spatial: graph.places(&entity),
            geometry: graph.geometries(&entity),
            temporal: graph.nested(&entity, term::DCTERMS_TEMPORAL, Graph::period),
            language: values(term::DCTERMS_LANGUAGE),
            conforms_to: values(term::DCTERMS_CONFORMS_TO),
            hvd_category: values(term::DCATAP_HVD_CATEGORY),
            in_series: values(term::DCAT_IN_SERIES),
            serves_dataset: values(term::DCAT_SERVES_DATASET),
            endpoint_url: values(term::DCAT_ENDPOINT_URL),
            endpoint_description: values(term::DCAT_ENDPOINT_DESCRIPTION),
            distribution: graph.nested(&entity, term::DCAT_DISTRIBUTION, Graph::distribution),
            iri,
        }
    }

    /// Returns the title in the first of `languages` that has one, or else any title.
    pub fn title_in(&self, languages: &[&str]) -> Option<&str> {
        Text::in_languages(&self.title, languages)
    }
}

impl Agent {
    /// Reads an agency's profile, whose entity is the agent.
    pub fn of(description: &Description) -> Self {
        Graph(description).agent(&Node::Iri(description.iri().to_owned()))
    }
}

impl Text {
    /// Converts a literal. Returns `None` for any other object.
    pub fn of(object: &Object) -> Option<Self> {
        let Object::Literal(Literal { text, kind }) = object else { return None };
        let language = match kind {
            LiteralKind::Language(language) => Some(language.clone()),
            LiteralKind::Plain | LiteralKind::Typed(_) => None,
        };
        Some(Self { text: text.clone(), language })
    }

    /// Converts the text to a literal.
    pub fn to_object(&self) -> Object {
        match &self.language {
            Some(language) => Object::in_language(&self.text, language),
            None => Object::plain(&self.text),
        }
    }

    /// Returns the text in the first of `languages` that has one. Falls back to the first untagged
    /// text, and then to any. `sv` matches `sv-SE`.
    pub fn in_languages<'a>(texts: &'a [Self], languages: &[&str]) -> Option<&'a str> {
        let in_language = |language: &&str| texts.iter().find(|text| text.is_in(language));
        let untagged = || texts.iter().find(|text| text.language.is_none());
        let best = languages.iter().find_map(in_language).or_else(untagged).or(texts.first())?;
        Some(&best.text)
    }

    /// Returns whether its language tag begins with `language`, as `sv-SE` does with `sv`.
    fn is_in(&self, language: &str) -> bool {
        let primary = self.language.as_deref().and_then(|tag| tag.split('-').next());
        primary.is_some_and(|primary| primary.eq_ignore_ascii_case(language))
    }
}

/// Reads values out of a description.
struct Graph<'a>(&'a Description);

fn values(objects: &[Object]) -> Vec<String> {
    objects.iter().filter_map(Object::text).map(str::to_owned).collect()
}

fn first(objects: &[Object]) -> Option<String> {
    objects.iter().find_map(Object::text).map(str::to_owned)
}

fn without_scheme(scheme: &str, addresses: &[String]) -> Vec<String> {
    addresses
        .iter()
        .map(|address| address.strip_prefix(scheme).unwrap_or(address).to_owned())
        .collect()
}

fn texts(objects: &[Object]) -> Vec<Text> {
    objects.iter().filter_map(Text::of).collect()
}

impl<'a> Graph<'a> {
    /// Returns a function from a predicate to the subject's objects, so that the subject is looked
    /// up only once.
    fn objects_of(&self, subject: &Node) -> impl Fn(&str) -> &'a [Object] + use<'a> {
        let subject = self.0.subject(subject);
        move |predicate| subject.map_or(&[], |subject| subject.objects(predicate))
    }

    fn values(&self, subject: &Node, predicate: &str) -> Vec<String> {
        values(self.0.objects(subject, predicate))
    }

    fn first(&self, subject: &Node, predicate: &str) -> Option<String> {
        first(self.0.objects(subject, predicate))
    }

    fn nested<T>(&self, subject: &Node, predicate: &str, read: fn(&Self, &Node) -> T) -> Vec<T> {
        let objects = self.0.objects(subject, predicate);
        objects.iter().filter_map(Object::as_node).map(|node| read(self, &node)).collect()
    }

    fn agent(&self, node: &Node) -> Agent {
        let objects_for = self.objects_of(node);
        Agent {
            iri: node.iri().map(str::to_owned),
            name: texts(objects_for(term::FOAF_NAME)),
            agent_type: values(objects_for(term::DCTERMS_TYPE)),
            homepage: values(objects_for(term::FOAF_HOMEPAGE)),
        }
    }

    fn contact(&self, node: &Node) -> Contact {
        let objects_for = self.objects_of(node);
        let mut emails = self.addresses(objects_for(term::VCARD_HAS_EMAIL));
        // Some publishers give a bare email address in place of a contact.
        emails.extend(node.iri().filter(|iri| iri.starts_with("mailto:")).map(str::to_owned));
        let telephones = self.addresses(objects_for(term::VCARD_HAS_TELEPHONE));

        Contact {
            name: values(objects_for(term::VCARD_FN)),
            email: without_scheme("mailto:", &emails),
            telephone: without_scheme("tel:", &telephones),
            url: self.addresses(objects_for(term::VCARD_HAS_URL)),
        }
    }

    /// Returns the phone numbers or addresses among these objects.
    fn addresses(&self, objects: &[Object]) -> Vec<String> {
        let mut addresses = Vec::new();
        for object in objects {
            // Each is either an IRI or a node that contains the value. Such a node's own name is
            // meaningless.
            let contained =
                object.as_node().map_or_default(|node| self.values(&node, term::VCARD_HAS_VALUE));
            if contained.is_empty() {
                addresses.extend(object.text().map(str::to_owned));
            } else {
                addresses.extend(contained);
            }
        }
        addresses
    }

    /// Returns a blank node's value for the first of these predicates that it has.
    fn label_of_blank(&self, number: u32, predicates: [&str; 2]) -> Option<String> {
        let node = Node::Blank(number);
        predicates.into_iter().find_map(|predicate| self.first(&node, predicate))
    }

    /// Returns an entity's places as IRIs or text. A blank node gives its label, if it has one.
    fn places(&self, entity: &Node) -> Vec<String> {
        let name_of = |place: &Object| match place {
            Object::Iri(iri) => Some(iri.clone()),
            Object::Literal(literal) => Some(literal.text.clone()),
            Object::Blank(number) => {
                self.label_of_blank(*number, [term::SKOS_PREF_LABEL, term::RDFS_LABEL])
            }
        };
        self.0.objects(entity, term::DCTERMS_SPATIAL).iter().filter_map(name_of).collect()
    }

    fn geometries(&self, entity: &Node) -> Vec<String> {
        let places = self.0.objects(entity, term::DCTERMS_SPATIAL);
        let places: Vec<Node> = places.iter().filter_map(Object::as_node).collect();
        let ways = [term::DCAT_BBOX, term::DCAT_CENTROID, term::LOCN_GEOMETRY];
        let objects_for = |place: &Node| ways.map(|way| self.values(place, way)).concat();
        places.iter().flat_map(objects_for).collect()
    }

    fn period(&self, node: &Node) -> Period {
        let either = |dcat, schema| self.first(node, dcat).or_else(|| self.first(node, schema));
        Period {
            start: either(term::DCAT_START_DATE, term::SCHEMA_START_DATE),
            end: either(term::DCAT_END_DATE, term::SCHEMA_END_DATE),
        }
    }

    fn distribution(&self, node: &Node) -> Distribution {
        let objects_for = self.objects_of(node);
        let values = |predicate| values(objects_for(predicate));
        Distribution {
            iri: node.iri().map(str::to_owned),
            title: texts(objects_for(term::DCTERMS_TITLE)),
            description: texts(objects_for(term::DCTERMS_DESCRIPTION)),
            access_url: values(term::DCAT_ACCESS_URL),
            download_url: values(term::DCAT_DOWNLOAD_URL),
            format: self.labelled(objects_for(term::DCTERMS_FORMAT)),
            media_type: self.labelled(objects_for(term::DCAT_MEDIA_TYPE)),
            license: values(term::DCTERMS_LICENSE),
            rights: values(term::DCTERMS_RIGHTS),
            byte_size: first(objects_for(term::DCAT_BYTE_SIZE)),
            issued: first(objects_for(term::DCTERMS_ISSUED)),
            modified: first(objects_for(term::DCTERMS_MODIFIED)),
            access_service: values(term::DCAT_ACCESS_SERVICE),
            page: values(term::FOAF_PAGE),
        }
    }

    /// Returns the values, with each blank node replaced by its label or `rdf:value`.
    fn labelled(&self, objects: &[Object]) -> Vec<String> {
        let mut values = values(objects);
        for object in objects {
            if let Object::Blank(number) = object {
                values.extend(self.label_of_blank(*number, [term::RDFS_LABEL, term::RDF_VALUE]));
            }
        }
        values
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads the dataset `DATASET` from these triples.
    fn read_dataset<const N: usize>(triples: [(Node, &str, Object); N]) -> Resource {
        let triples =
            triples.map(|(subject, predicate, object)| (subject, predicate.to_owned(), object));
        Resource::of(&Description::new(DATASET, triples).unwrap())
    }

    const DATASET: &str = "https://example.org/d";

    fn subject(iri: &str) -> Node {
        Node::Iri(iri.to_owned())
    }

    fn link(iri: &str) -> Object {
        Object::Iri(iri.to_owned())
    }

    #[test]
    fn a_title_is_chosen_by_language_with_a_fallback() {
        let dataset = read_dataset([
            (subject(DATASET), term::DCTERMS_TITLE, Object::in_language("Luftkvalitet", "sv")),
            (subject(DATASET), term::DCTERMS_TITLE, Object::in_language("Air quality", "en-GB")),
        ]);

        assert_eq!(dataset.title_in(&["en", "sv"]), Some("Air quality"));
        assert_eq!(dataset.title_in(&["fi"]), Some("Air quality"));
    }

    #[test]
    fn a_contacts_email_is_read_from_a_vcard_or_from_a_direct_link() {
        let dataset = read_dataset([
            (subject(DATASET), term::DCAT_CONTACT_POINT, link("mailto:data@example.org")),
            (subject(DATASET), term::DCAT_CONTACT_POINT, Object::Blank(0)),
            (Node::Blank(0), term::VCARD_FN, Object::plain("Miljöenheten")),
            (Node::Blank(0), term::VCARD_HAS_EMAIL, link("mailto:miljo@example.org")),
        ]);

        let mut emails: Vec<_> =
            dataset.contact_point.iter().flat_map(|contact| &contact.email).collect();
        emails.sort();
        assert_eq!(emails, ["data@example.org", "miljo@example.org"]);
    }

    #[test]
    fn a_contacts_telephone_is_read_through_its_own_node() {
        let telephone = "https://example.org/telephone";
        let dataset = read_dataset([
            (subject(DATASET), term::DCAT_CONTACT_POINT, Object::Blank(0)),
            (Node::Blank(0), term::VCARD_HAS_TELEPHONE, link(telephone)),
            (subject(telephone), term::VCARD_HAS_VALUE, link("tel:+46313900611")),
        ]);

        assert_eq!(dataset.contact_point[0].telephone, ["+46313900611"]);
    }

    #[test]
    fn a_distribution_is_read_with_its_format() {
        let distribution = "https://example.org/d/csv";
        let dataset = read_dataset([
            (subject(DATASET), term::DCAT_DISTRIBUTION, link(distribution)),
            (subject(distribution), term::DCTERMS_FORMAT, Object::plain("text/csv")),
        ]);

        assert_eq!(dataset.distribution[0].format, ["text/csv"]);
    }
}
