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

    fn dataset_published_by(iri: &str, name: &str) -> Description {
        let triples = [
            (Node::Iri("urn:d".into()), term::DCTERMS_PUBLISHER.into(), Object::Iri(iri.into())),
            (Node::Iri(iri.into()), term::FOAF_NAME.into(), Object::plain(name)),
        ];
        Description::new("urn:d", triples).unwrap()
    }

    #[test]
    fn a_publisher_is_renamed_if_it_has_the_agencys_iri_or_former_name() {
        let agency_iri = "urn:own";
        let current_name = [Text { text: "Nyby".into(), language: None }];
        let former_names = ["Deby"].into_iter();
        let renaming = Renaming::new(agency_iri.into(), &current_name, former_names);

        for (iri, name_before, name_after) in
            [(agency_iri, "Aby", "Nyby"), ("urn:x", "DEBY", "Nyby"), ("urn:x", "Aby", "Aby")]
        {
            let renamed = renaming.apply(dataset_published_by(iri, name_before));
            assert_eq!(renamed, dataset_published_by(iri, name_after));
        }
    }
}
