//! The description with which a successor publishes another agency's entry.
//!
//! Invariants: the entry and its distributions keep the IRIs that portals know. The former agency is
//! credited, and a third organisation stays the publisher of its own data.

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, DescriptionError, Node, Object, Triple};
use dela_protocol::id::AgencyId;

use super::{merge, portal};
use crate::compose::Publisher;
use crate::organisation::Organisation;

const PROVENANCE: &str = "http://purl.org/dc/terms/provenance";
const PROVENANCE_STATEMENT: &str = "http://purl.org/dc/terms/ProvenanceStatement";

/// Returns the successor's description. `agency`, `number` and `former` identify the former agency.
pub fn taken_over(
    original: &Description,
    agency: &AgencyId,
    number: Option<&str>,
    former: &Publisher,
    successor: &Publisher,
) -> Result<Description, DescriptionError> {
    // The blank nodes get the IRIs under which portals know them from the former agency.
    let named = merge::merge([original], |description, trees| {
        portal::name_blanks(agency, description, trees)
    });
    let mut triples: Vec<Triple> = named
        .triples()
        .map(|(subject, predicate, object)| (subject.clone(), predicate.to_owned(), object.clone()))
        .collect();
    let named = Description::new(original.iri(), triples.clone())?;
    let entry = Node::Iri(original.iri().to_owned());

    let publishers = named.entity_objects(term::DCTERMS_PUBLISHER);
    // The successor replaces the former agency as publisher, but never a third party.
    if publishers.iter().all(|publisher| is_agency(&named, publisher, number, former)) {
        triples.retain(|(subject, predicate, _)| {
            *subject != entry || predicate != term::DCTERMS_PUBLISHER
        });
        triples.retain(|(subject, ..)| subject.iri() != Some(&successor.iri));
        triples.extend(agent_triples(&entry, term::DCTERMS_PUBLISHER, successor));

        // The former agency is credited.
        let has_creator = !named.entity_objects(term::DCTERMS_CREATOR).is_empty();
        let former_role = if has_creator {
            "http://purl.org/dc/terms/contributor"
        } else {
            term::DCTERMS_CREATOR
        };
        match publishers.first() {
            Some(publisher) => {
                triples.push((entry.clone(), former_role.to_owned(), publisher.clone()));
            }
            None => triples.extend(agent_triples(&entry, former_role, former)),
        }
    }

    triples.extend(provenance_triples(entry, agency, former));
    Description::new(original.iri(), triples)
}

/// Returns the triples which state that an entry was previously published by another agency.
fn provenance_triples(entry: Node, agency: &AgencyId, former: &Publisher) -> Vec<Triple> {
    let provenance = format!("urn:dela:{agency}:provenance");
    let statement = Node::Iri(provenance.clone());
    let class = Object::Iri(PROVENANCE_STATEMENT.to_owned());
    let mut triples = vec![(statement.clone(), term::RDF_TYPE.to_owned(), class)];

    for (language, words) in [("sv", "Tidigare publicerad av"), ("en", "Previously published by")] {
        let name = Text::in_languages(&former.name, &[language]).unwrap_or_default();
        let text = Object::in_language(format!("{words} {name}"), language);
        triples.push((statement.clone(), term::DCTERMS_DESCRIPTION.to_owned(), text));
    }
    triples.push((entry, PROVENANCE.to_owned(), Object::Iri(provenance)));
    triples
}

/// Returns whether a publisher has the agency's IRI, or identifies the same organisation.
fn is_agency(
    description: &Description,
    publisher: &Object,
    number: Option<&str>,
    agency: &Publisher,
) -> bool {
    let text = publisher.text().unwrap_or_default();
    let names = match publisher.as_node() {
        Some(node) => {
            description.objects(&node, term::FOAF_NAME).iter().filter_map(Text::of).collect()
        }
        None => Vec::from_iter(Text::of(publisher)),
    };

    let organisation = Organisation::of_agency(&agency.name, number, agency.kind.as_deref());
    text == agency.iri
        || Organisation::of_agency(&names, Some(text), None).is_same_body(&organisation)
}

/// Returns the triples that give an entry an agent in a role.
fn agent_triples(entry: &Node, role: &str, agent: &Publisher) -> Vec<Triple> {
    let names = agent.name.iter().map(|name| (term::FOAF_NAME, name.to_object()));
    let kind = agent.kind.clone().map(|kind| (term::DCTERMS_TYPE, Object::Iri(kind)));
    (names.chain(kind).chain([(term::RDF_TYPE, Object::Iri(term::FOAF_AGENT.to_owned()))]))
        .map(|(predicate, object)| (Node::Iri(agent.iri.clone()), predicate.to_owned(), object))
        .chain([(entry.clone(), role.to_owned(), Object::Iri(agent.iri.clone()))])
        .collect()
}
