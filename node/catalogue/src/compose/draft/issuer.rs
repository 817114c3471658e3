//! The publisher of a new dataset. DCAT-AP-SE requires one, with a name and a type.

use dela_protocol::dcat::{Agent, Text, term};
use dela_protocol::description::{Description, Node, Object, Triple};

use crate::vocabulary;

/// The source of a new dataset's publisher.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Issuer {
    /// The publisher is copied from another dataset of the agency.
    Known {
        /// Its display name.
        name: String,
        /// Its IRI.
        iri: String,
        /// The triples about it.
        triples: Vec<Triple>,
    },
    /// The form has fields for the publisher's name, number and type.
    Asked {
        /// The agency's name, as the initial value.
        name: String,
        /// The agency's IRI, used if no organisation number is given.
        iri: String,
    },
}

impl Issuer {
    /// Returns the publisher of a dataset, if it has all properties that DCAT-AP-SE requires.
    pub fn of(description: &Description) -> Option<Self> {
        let entity = Node::Iri(description.iri().to_owned());
        let [Object::Iri(iri)] = description.objects(&entity, term::DCTERMS_PUBLISHER) else {
            return None;
        };
        let node = Node::Iri(iri.clone());
        let types = description.objects(&node, term::DCTERMS_TYPE);
        let known = |code: &str| vocabulary::publisher_type_iri(code).map(Object::Iri);
        let typed = vocabulary::PUBLISHER_TYPES
            .iter()
            .filter_map(|concept| known(concept.code))
            .any(|object| types.contains(&object));
        let triples = description.triples().filter(|(subject, _, object)| {
            **subject == node && !matches!(object, Object::Blank(_))
        });
        let triples: Vec<Triple> = triples
            .map(|(subject, predicate, object)| {
                (subject.clone(), predicate.to_owned(), object.clone())
            })
            .collect();
        let agent = agent(&node, &triples)?;
        let name = Text::in_languages(&agent.name, &["sv", "en"])?.to_owned();
        typed.then(|| Self::Known { name, iri: iri.clone(), triples })
    }
}

/// Parses the triples about `node` as an agent.
fn agent(node: &Node, triples: &[Triple]) -> Option<Agent> {
    let description = Description::new(node.iri()?, triples.iter().cloned()).ok()?;
    Some(Agent::of(&description))
}
