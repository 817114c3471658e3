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
        let [Object::Iri(iri)] = description.entity_objects(term::DCTERMS_PUBLISHER) else {
            return None;
        };
        let node = Node::Iri(iri.clone());
        let types = description.objects(&node, term::DCTERMS_TYPE);
        let type_object = |code: &str| vocabulary::publisher_type_iri(code).map(Object::Iri);
        let has_known_type = vocabulary::PUBLISHER_TYPES
            .iter()
            .filter_map(|concept| type_object(concept.code))
            .any(|object| types.contains(&object));

        let triples: Vec<Triple> = description
            .triples()
            .filter(|(subject, _, object)| **subject == node && !matches!(object, Object::Blank(_)))
            .map(|(s, p, o)| (s.clone(), p.to_owned(), o.clone()))
            .collect();
        let agent = Agent::of(&Description::new(iri, triples.iter().cloned()).ok()?);
        let name = Text::in_languages(&agent.name, &["sv", "en"])?.to_owned();
        has_known_type.then(|| Self::Known { name, iri: iri.clone(), triples })
    }
}
