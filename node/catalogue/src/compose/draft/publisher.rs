//! Reads and edits the name, organisation number and type of a dataset's publisher.
//!
//! Invariant: a field that was not edited is neither changed nor validated, and the publisher's
//! other properties are kept unless it becomes another organisation.

use std::collections::BTreeSet;

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object, Triple};

use super::existing::{canonical_description, reachable};
use super::values::{self, non_empty};
use super::{Draft, EditError, Fault, FieldFault};
use crate::export::national::ORGANISATION;
use crate::triples::{DescriptionExt as _, object_of, tag_of};
use crate::vocabulary;

/// A publisher as the form shows it. A field is empty if the description lacks the value.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PublisherFields {
    /// Its name, in Swedish if it has several.
    pub name: String,
    /// Its organisation number, if both its IRI and its identifier state it.
    pub number: String,
    /// The code of its type.
    pub kind: String,
    node: Option<Node>,
    /// The triples about it, except those that lead to blank nodes.
    triples: Vec<Triple>,
    /// The literal that `name` shows.
    shown_name: Option<Object>,
}

impl PublisherFields {
    /// Reads the publisher of a dataset. Returns `None` if the form cannot edit it, because there
    /// are several or it is only a text.
    pub fn of(description: &Description) -> Option<Self> {
        let entity = description.entity();
        let node = match description.objects(&entity, term::DCTERMS_PUBLISHER) {
            [] => return Some(Self::default()),
            [only] => only.as_node().filter(|node| *node != entity)?,
            _ => return None,
        };

        let names = description
            .objects(&node, term::FOAF_NAME)
            .iter()
            .filter(|name| name.as_node().is_none());
        // A Swedish name is preferred, because `false` sorts first.
        let shown_name = names.min_by_key(|name| !is_swedish(name)).cloned();
        let name = values::cleaned(shown_name.as_ref().and_then(Object::text).unwrap_or_default());

        let number = confirmed_number(description, &node).unwrap_or_default();
        let kind = known_type_code(description, &node);

        let triples = description
            .owned_triples()
            .filter(|(subject, _, object)| *subject == node && !matches!(object, Object::Blank(_)))
            .collect();
        Some(Self {
            name: name.replace('\n', " ").trim().to_owned(),
            number,
            kind: kind.unwrap_or_default().to_owned(),
            node: Some(node),
            triples,
            shown_name,
        })
    }

    /// Returns its IRI and the triples about it, with which another dataset can name it.
    pub fn reusable(&self) -> Option<(&str, &[Triple])> {
        Some((self.node.as_ref()?.iri()?, &self.triples))
    }

    /// Puts its values into the fields of a draft.
    pub fn fill(&self, draft: &mut Draft) {
        draft.publisher_name.clone_from(&self.name);
        draft.publisher_number.clone_from(&self.number);
        draft.publisher_type.clone_from(&self.kind);
    }

    /// Returns the fields of a draft with the number normalised, or the faults of the edited ones.
    fn read_draft(&self, draft: &Draft) -> Result<Self, Vec<FieldFault>> {
        let trimmed = |text: &str| text.trim().to_owned();
        let name = trimmed(&draft.publisher_name);
        let kind = trimmed(&draft.publisher_type);
        let number =
            non_empty(&draft.publisher_number).map(values::organisation_number).transpose();

        let mut faults = Vec::new();
        if name != self.name
            && let Err(fault) = values::name(&name)
        {
            faults.push(FieldFault::new("publisher_name", fault));
        }
        if !kind.is_empty() && vocabulary::publisher_type_iri(&kind).is_none() {
            faults.push(FieldFault::new("publisher_type", Fault::Unknown));
        }
        let number = number.unwrap_or_else(|fault| {
            faults.push(FieldFault::new("publisher_number", fault));
            None
        });

        let typed = Self { name, number: number.unwrap_or_default(), kind, ..self.clone() };
        if typed.name.is_empty() && typed != *self {
            faults.insert(0, FieldFault::new("publisher_name", Fault::Missing));
        }
        if faults.is_empty() { Ok(typed) } else { Err(faults) }
    }

    /// Returns the triples about the publisher after an edit, each without its subject.
    fn properties_after_edit(
        &self,
        typed: &Self,
        description: &Description,
    ) -> Vec<(String, Object)> {
        let is_other_organisation = !self.number.is_empty() && self.number != typed.number;
        let is_renamed = self.name != typed.name;
        let is_stale = |predicate: &str, object: &Object| match predicate {
            term::FOAF_NAME => {
                is_renamed && (is_other_organisation || Some(object) == self.shown_name.as_ref())
            }
            term::DCTERMS_TYPE => self.kind != typed.kind,
            term::DCTERMS_IDENTIFIER => {
                let is_number = |text| values::organisation_number(text).is_ok();
                self.number != typed.number && object.text().is_some_and(is_number)
            }
            term::RDF_TYPE => false,
            // Other facts are dropped only if both the number and the name changed.
            _ => is_other_organisation && is_renamed,
        };

        let mut properties: Vec<_> = description
            .owned_triples()
            .filter(|(subject, ..)| Some(subject) == self.node.as_ref())
            .filter(|(_, predicate, object)| !is_stale(predicate, object))
            .map(|(_, predicate, object)| (predicate, object))
            .collect();
        if properties.iter().all(|(predicate, _)| predicate != term::RDF_TYPE) {
            properties.push((term::RDF_TYPE.to_owned(), Object::Iri(term::FOAF_AGENT.to_owned())));
        }

        if is_renamed {
            let mut name = self.shown_name.clone().unwrap_or_else(|| Object::plain(""));
            if let Object::Literal(literal) = &mut name {
                literal.text.clone_from(&typed.name);
            }
            properties.push((term::FOAF_NAME.to_owned(), name));
        }
        if self.number != typed.number && !typed.number.is_empty() {
            properties.push((term::DCTERMS_IDENTIFIER.to_owned(), Object::plain(&typed.number)));
        }
        if let Some(iri) = vocabulary::publisher_type_iri(&typed.kind) {
            properties.push((term::DCTERMS_TYPE.to_owned(), Object::Iri(iri)));
        }
        properties
    }
}

/// Applies the publisher fields of a draft to a description. A publisher without an organisation
/// number is named by `agency_iri`. Nothing changes if all three fields are empty.
pub fn with_publisher(
    description: Description,
    draft: &Draft,
    agency_iri: &str,
) -> Result<Description, EditError> {
    let fields = [&draft.publisher_name, &draft.publisher_number, &draft.publisher_type];
    if fields.iter().all(|text| non_empty(text).is_none()) {
        return Ok(description);
    }
    let Some(old) = PublisherFields::of(&description) else {
        return Ok(description);
    };

    let typed = old.read_draft(draft).map_err(EditError::Fields)?;
    if typed == old {
        return Ok(description);
    }

    // The publisher keeps its IRI unless the organisation number changes.
    let node = match &old.node {
        Some(node) if typed.number == old.number || is_named_by(node, &typed.number) => {
            node.clone()
        }
        _ if typed.number.is_empty() => Node::Iri(agency_iri.to_owned()),
        _ => Node::Iri(format!("{ORGANISATION}{}", typed.number)),
    };

    let entity = description.entity();
    let is_replaced = |(subject, predicate, _): &Triple| {
        let is_link_to_publisher = *subject == entity && predicate == term::DCTERMS_PUBLISHER;
        let is_about_kept_node = *subject == node && old.node.as_ref() == Some(&node);
        is_link_to_publisher || is_about_kept_node
    };
    let mut triples: BTreeSet<Triple> =
        description.owned_triples().filter(|triple| !is_replaced(triple)).collect();
    let properties = old.properties_after_edit(&typed, &description).into_iter();
    triples.extend(properties.map(|(predicate, object)| (node.clone(), predicate, object)));
    triples.insert((entity.clone(), term::DCTERMS_PUBLISHER.to_owned(), object_of(&node)));

    // The former publisher stays if another property, such as the creator, refers to it.
    let before = reachable(&entity, description.triples().map(|(s, _, o)| (s, o)));
    let after = reachable(&entity, triples.iter().map(|(s, _, o)| (s, o)));
    triples.retain(|(subject, ..)| after.contains(subject) || !before.contains(subject));
    canonical_description(description.iri(), triples)
}

/// Returns the organisation number that both a publisher's IRI and its identifier state.
fn confirmed_number(description: &Description, publisher: &Node) -> Option<String> {
    let identifiers =
        description.objects(publisher, term::DCTERMS_IDENTIFIER).iter().filter_map(Object::text);
    let mut numbers = identifiers.filter_map(|text| values::organisation_number(text).ok());
    numbers.find(|number| is_named_by(publisher, number))
}

/// Returns the code of the first type in the vocabulary that a publisher has.
fn known_type_code(description: &Description, publisher: &Node) -> Option<&'static str> {
    let types = description.objects(publisher, term::DCTERMS_TYPE);
    let mut codes = vocabulary::PUBLISHER_TYPES.iter().map(|kind| kind.code);
    codes.find(|code| {
        vocabulary::publisher_type_iri(code).is_some_and(|iri| types.contains(&Object::Iri(iri)))
    })
}

fn is_named_by(node: &Node, number: &str) -> bool {
    let rest = node.iri().and_then(|iri| iri.rsplit_once("/organisation/SE"));
    !number.is_empty() && rest.is_some_and(|(_, rest)| rest.starts_with(number))
}

fn is_swedish(name: &Object) -> bool {
    matches!(name, Object::Literal(_)) && tag_of(name).is_none_or(|tag| tag.starts_with("sv"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGENCY_IRI: &str = "urn:dela:agency";
    const SJOVIK_IRI: &str = "https://sjovik.example/";

    /// Returns a dataset whose publisher has two names and a home page, but no number or type.
    fn sjovik_dataset_with(more: &[(&str, &str, Object)]) -> Description {
        let iri = |text: &str| Object::Iri(text.to_owned());
        let base = [
            ("urn:x:1", term::DCTERMS_PUBLISHER, iri(SJOVIK_IRI)),
            (SJOVIK_IRI, term::FOAF_NAME, Object::in_language("Municipality of Sjövik", "en")),
            (SJOVIK_IRI, term::FOAF_NAME, Object::in_language("Sjöviks kommun", "sv")),
            (SJOVIK_IRI, term::FOAF_HOMEPAGE, iri("https://sjovik.example/start")),
        ];
        let triples = base.iter().chain(more).map(|(subject, predicate, object)| {
            (Node::Iri((*subject).to_owned()), (*predicate).to_owned(), object.clone())
        });
        Description::new("urn:x:1", triples).unwrap()
    }

    fn sjovik_dataset() -> Description {
        sjovik_dataset_with(&[])
    }

    /// The publisher's fields in the dataset form.
    #[derive(Default, Clone, Copy)]
    struct Typed {
        name: &'static str,
        number: &'static str,
        kind: &'static str,
    }

    const SJOVIK_IN_FULL: Typed =
        Typed { name: "Sjöviks kommun", number: "999999-9999", kind: "LocalAuthority" };

    fn edit_publisher(description: &Description, typed: Typed) -> Result<Description, EditError> {
        let draft = Draft::from_fields([
            ("publisher_name", typed.name),
            ("publisher_number", typed.number),
            ("publisher_type", typed.kind),
        ]);
        with_publisher(description.clone(), &draft, AGENCY_IRI)
    }

    fn publisher_iri(description: &Description) -> String {
        PublisherFields::of(description).unwrap().reusable().unwrap().0.to_owned()
    }

    fn describes(description: &Description, iri: &str) -> bool {
        description.subject(&Node::Iri(iri.to_owned())).is_some()
    }

    fn texts(description: &Description) -> Vec<&str> {
        description.triples().filter_map(|(.., object)| object.text()).collect()
    }

    #[test]
    fn unchanged_or_blank_fields_leave_the_publisher_alone() {
        let dataset = sjovik_dataset();
        let same_name = Typed { name: "Sjöviks kommun", ..Typed::default() };

        assert_eq!(edit_publisher(&dataset, same_name).unwrap(), dataset);
        assert_eq!(edit_publisher(&dataset, Typed::default()).unwrap(), dataset);
    }

    #[test]
    fn an_added_organisation_number_gives_the_publisher_a_new_iri() {
        let typed =
            Typed { name: "Sjöviks kommun", number: "999999-9999", kind: "LocalAuthority" };

        let edited = edit_publisher(&sjovik_dataset(), typed).unwrap();

        let publisher = PublisherFields::of(&edited).unwrap();
        assert_eq!(publisher.number, "9999999999");
        assert_eq!(publisher.kind, "LocalAuthority");
        assert_eq!(publisher_iri(&edited), format!("{ORGANISATION}9999999999"));
        assert!(!describes(&edited, SJOVIK_IRI));
    }

    #[test]
    fn an_added_organisation_number_keeps_the_publishers_other_facts() {
        let edited = edit_publisher(&sjovik_dataset(), SJOVIK_IN_FULL).unwrap();

        assert!(texts(&edited).contains(&"Municipality of Sjövik"));
        assert!(texts(&edited).contains(&"https://sjovik.example/start"));
    }

    #[test]
    fn another_spelling_of_the_same_number_changes_nothing() {
        let dataset = edit_publisher(&sjovik_dataset(), SJOVIK_IN_FULL).unwrap();
        let respelt = Typed { number: "999999 9999", ..SJOVIK_IN_FULL };

        assert_eq!(edit_publisher(&dataset, respelt).unwrap(), dataset);
    }

    #[test]
    fn another_organisation_inherits_nothing_from_the_old_publisher() {
        let by_sjovik = edit_publisher(&sjovik_dataset(), SJOVIK_IN_FULL).unwrap();
        let ekby = Typed { name: "Ekby AB", number: "", kind: "Company" };

        let by_ekby = edit_publisher(&by_sjovik, ekby).unwrap();

        assert_eq!(publisher_iri(&by_ekby), AGENCY_IRI);
        let all_text = texts(&by_ekby).join("\n");
        for stale in ["Sjövik", "sjovik", "9999", "LocalAuthority"] {
            assert!(!all_text.contains(stale), "{stale}: {all_text}");
        }
    }

    #[test]
    fn a_creator_that_was_also_the_publisher_is_kept() {
        let creator = ("urn:x:1", term::DCTERMS_CREATOR, Object::Iri(SJOVIK_IRI.to_owned()));
        let dataset = sjovik_dataset_with(&[creator]);
        let with_number = Typed { name: "Sjöviks kommun", number: "9999999999", kind: "" };

        let edited = edit_publisher(&dataset, with_number).unwrap();

        assert!(describes(&edited, SJOVIK_IRI));
    }

    #[test]
    fn faults_name_their_fields() {
        let invalid = Typed { name: "", number: "12", kind: "Kung" };

        let result = edit_publisher(&sjovik_dataset(), invalid);

        let faults = vec![
            FieldFault::new("publisher_name", Fault::Missing),
            FieldFault::new("publisher_type", Fault::Unknown),
            FieldFault::new("publisher_number", Fault::OrganisationNumber),
        ];
        assert_eq!(result, Err(EditError::Fields(faults)));
    }

    #[test]
    fn several_publishers_are_left_alone() {
        let second_publisher = ("urn:x:1", term::DCTERMS_PUBLISHER, Object::plain("Ekby"));
        let dataset = sjovik_dataset_with(&[second_publisher]);
        let new_name = Typed { name: "Någon", ..Typed::default() };

        assert_eq!(PublisherFields::of(&dataset), None);
        assert_eq!(edit_publisher(&dataset, new_name).unwrap(), dataset);
    }
}
