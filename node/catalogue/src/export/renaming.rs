//! Gives an agency its present name in the descriptions that it published under an earlier one.

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object};

use crate::triples::DescriptionExt as _;
use crate::vocabulary::names;

/// An agency's present and former names.
#[derive(Debug)]
pub struct Renaming {
    iri: String,
    present: Vec<Text>,
    former: Vec<String>,
}

impl Renaming {
    /// Returns the renaming of the agency whose profile has this IRI.
    pub fn new<'a>(iri: String, present: &[Text], former: impl Iterator<Item = &'a str>) -> Self {
        Self { iri, present: present.to_vec(), former: former.map(names::fold).collect() }
    }

    fn is_outdated(&self, description: &Description, publisher: &Node) -> bool {
        let listed = description.objects(publisher, term::FOAF_NAME).iter();
        let listed: Vec<String> = listed.filter_map(Object::text).map(names::fold).collect();
        (publisher.iri() == Some(&self.iri) || listed.iter().any(|name| self.former.contains(name)))
            && !self.present.iter().any(|name| listed.contains(&names::fold(&name.text)))
    }

    /// Renames the publisher, if it is the agency. A description that would grow too large stays as it is.
    pub fn apply(&self, description: Description) -> Description {
        if self.present.is_empty() {
            return description;
        }
        let publishers = description.entity_objects(term::DCTERMS_PUBLISHER).iter();
        let outdated = publishers
            .filter_map(Object::as_node)
            .find(|node| self.is_outdated(&description, node));
        let Some(publisher) = outdated else {
            return description;
        };

        let kept = description.owned_triples().filter(|(subject, predicate, _)| {
            *subject != publisher || predicate != term::FOAF_NAME
        });
        let added = self
            .present
            .iter()
            .map(|name| (publisher.clone(), term::FOAF_NAME.to_owned(), name.to_object()));
        Description::new(description.iri(), kept.chain(added)).unwrap_or(description)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_agency_is_known_by_its_iri_or_a_former_name() {
        let published = |iri: &str, name: &str| {
            let triples = [
                (
                    Node::Iri("urn:d".into()),
                    term::DCTERMS_PUBLISHER.into(),
                    Object::Iri(iri.into()),
                ),
                (Node::Iri(iri.into()), term::FOAF_NAME.into(), Object::plain(name)),
            ];
            Description::new("urn:d", triples).unwrap()
        };
        let present = [Text { text: "Nyby".into(), language: None }];
        let renaming = Renaming::new("urn:own".into(), &present, ["Deby"].into_iter());
        for (iri, before, after) in
            [("urn:own", "Aby", "Nyby"), ("urn:x", "DEBY", "Nyby"), ("urn:x", "Aby", "Aby")]
        {
            assert_eq!(renaming.apply(published(iri, before)), published(iri, after));
        }
    }
}
