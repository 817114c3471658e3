//! Exports one agency's catalogue in the structure that national portals harvest.
//!
//! The rules are those of dataportal.se. They are applied during export and do not modify signed
//! descriptions.
//!
//! Invariants of the output:
//! - There is one main `dcat:Catalog`. Any others are its direct parts, and none is empty: the
//!   harvester treats an empty one as the URL of another source, and one failed source aborts the
//!   whole harvest.
//! - Every dataset, service and series is listed by a catalogue.
//! - Distributions, publishers and contacts have IRIs. A generated IRI is derived from the
//!   resource's properties, so it is the same in every export and wherever the resource appears.
//! - A publisher and a contact are never the same resource.
//! - There is no `dcat:CatalogRecord`.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap};

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::id::AgencyId;

use super::Document;
use super::merge::{self, BlankTrees, Triple};

const VCARD: &str = "http://www.w3.org/2006/vcard/ns#";

/// The properties that make one catalogue part of another, in either direction.
const PARTS: [&str; 4] =
    [term::DCTERMS_HAS_PART, term::DCAT_CATALOG, term::DCAT_HAS_PART, term::DCTERMS_IS_PART_OF];

/// The agency's details, from which a catalogue is generated if it has published none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Agency {
    /// Its id.
    pub id: AgencyId,
    /// The IRI of its profile.
    pub iri: String,
    /// Its name.
    pub name: Vec<Text>,
    /// Its publisher type, as an IRI.
    pub kind: Option<String>,
    /// The URL at which its catalogue is served.
    pub address: String,
}

/// Builds the catalogue of an agency's published descriptions.
pub fn catalogue<'a>(descriptions: &'a [Description], agency: &Agency) -> Document<'a> {
    let mut document = merge::merge(descriptions, |description, trees| {
        name_blanks(&agency.id, description, trees)
    });
    drop_records(&mut document);
    separate_contacts(&mut document, &agency.id);
    let structure = Structure::of(&document, descriptions);
    structure.restructure(&mut document, agency);
    document
}

/// Derives an IRI for a resource from its `kind` and its identifying `content`.
fn derive_iri(agency: &AgencyId, kind: &str, content: &[u8]) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"dela:portal\0").update(kind.as_bytes()).update(b"\0").update(content);
    let hash = hasher.finalize().to_hex();
    format!("urn:dela:{agency}:{}", hash.get(..32).unwrap_or_default())
}

/// Assigns IRIs to blank distributions, agents and contacts, as the harvester requires.
pub(super) fn name_blanks(
    agency: &AgencyId,
    description: &Description,
    trees: &mut BlankTrees<'_>,
) -> HashMap<u32, String> {
    let mut iris = HashMap::new();
    let mut used_contents = BTreeSet::new();
    for (subject, predicate, object) in description.triples() {
        let Object::Blank(blank) = object else { continue };
        let kind = match predicate {
            term::DCAT_DISTRIBUTION => "distribution",
            term::DCTERMS_PUBLISHER | term::DCTERMS_CREATOR => "agent",
            term::DCAT_CONTACT_POINT => "contact",
            _ => continue,
        };
        if iris.contains_key(blank) {
            continue;
        }

        let content = if kind == "distribution" {
            distribution_identity(description, subject, *blank)
                .filter(|content| !used_contents.contains(content))
        } else {
            trees.content(*blank, 0).map(|hash| hash.to_vec())
        };

        // A duplicate, or a node that is not a tree, is identified by its number instead. The
        // importer derived that number from the node's content.
        let content =
            content.unwrap_or_else(|| format!("{}\n{blank}", description.iri()).into_bytes());
        iris.insert(*blank, derive_iri(agency, kind, &content));
        used_contents.insert(content);
    }
    iris
}

/// Returns the identifying content of a distribution: its dataset's IRI and its URLs.
fn distribution_identity(description: &Description, dataset: &Node, blank: u32) -> Option<Vec<u8>> {
    let node = Node::Blank(blank);
    let mut lines = vec![dataset.iri()?];
    for predicate in [term::DCAT_ACCESS_URL, term::DCAT_DOWNLOAD_URL] {
        lines.extend(description.objects(&node, predicate).iter().filter_map(Object::text));
    }
    (lines.len() > 1).then(|| lines.join("\n").into_bytes())
}

/// Removes catalogue records and all references to them.
fn drop_records(document: &mut Document<'_>) {
    let is_record = |(_, predicate, object): &&Triple<'_>| {
        **predicate == *term::RDF_TYPE && object.text() == Some(term::DCAT_CATALOG_RECORD)
    };
    let records: BTreeSet<Node> = document
        .triples
        .iter()
        .filter(is_record)
        .map(|(subject, ..)| subject.clone().into_owned())
        .collect();
    document.triples.retain(|(subject, predicate, object)| {
        !records.contains(&**subject)
            && **predicate != *term::DCAT_RECORD
            && !object.as_node().is_some_and(|object| records.contains(&object))
    });
}

/// Gives a contact that is also a publisher or creator its own IRI, and moves the vCard properties
/// there.
fn separate_contacts(document: &mut Document<'_>, agency: &AgencyId) {
    let agents = iri_values(document, &[term::DCTERMS_PUBLISHER, term::DCTERMS_CREATOR]);
    let contacts = iri_values(document, &[term::DCAT_CONTACT_POINT]);
    let contact_iris: BTreeMap<&String, String> = contacts
        .intersection(&agents)
        .map(|iri| (iri, derive_iri(agency, "contact", iri.as_bytes())))
        .collect();
    if contact_iris.is_empty() {
        return;
    }

    let from_agents = move_contact_properties(document, &contact_iris);
    for contact in contact_iris.into_values() {
        complete_contact(document, &contact, &from_agents);
    }
}

/// Returns the IRIs that are values of these properties.
fn iri_values(document: &Document<'_>, properties: &[&str]) -> BTreeSet<String> {
    let iri_value = |(_, predicate, object): &Triple<'_>| match &**object {
        Object::Iri(iri) if properties.contains(&&**predicate) => Some(iri.clone()),
        _ => None,
    };
    document.triples.iter().filter_map(iri_value).collect()
}

/// Moves the contact links and the vCard properties of agents to the IRIs in `contact_iris`.
/// Returns the agents' names and addresses as vCard properties of those contacts.
fn move_contact_properties<'a>(
    document: &mut Document<'a>,
    contact_iris: &BTreeMap<&String, String>,
) -> Vec<Triple<'a>> {
    let mut from_agents = Vec::new();
    for (subject, predicate, object) in &mut document.triples {
        if **predicate == *term::DCAT_CONTACT_POINT
            && let Object::Iri(agent) = &**object
            && let Some(contact) = contact_iris.get(agent)
        {
            *object = Cow::Owned(Object::Iri(contact.clone()));
            continue;
        }

        let Some(contact) = subject.iri().and_then(|iri| contact_iris.get(&iri.to_owned())) else {
            continue;
        };
        let contact = Cow::Owned(Node::Iri(contact.clone()));
        let is_vcard_class = **predicate == *term::RDF_TYPE
            && object.text().is_some_and(|class| class.starts_with(VCARD));
        if predicate.starts_with(VCARD) || is_vcard_class {
            *subject = contact;
        } else if **predicate == *term::FOAF_NAME {
            from_agents.push((contact, Cow::Borrowed(term::VCARD_FN), object.clone()));
        } else if **predicate == *term::FOAF_MBOX {
            from_agents.push((contact, Cow::Borrowed(term::VCARD_HAS_EMAIL), object.clone()));
        }
    }
    from_agents
}

/// Gives a contact the name, address and class that it lacks.
fn complete_contact<'a>(document: &mut Document<'a>, contact: &str, from_agents: &[Triple<'a>]) {
    let has_property = |wanted: &str| {
        document
            .triples()
            .any(|(subject, predicate, _)| subject.iri() == Some(contact) && predicate == wanted)
    };
    let required = [term::VCARD_FN, term::VCARD_HAS_EMAIL, term::RDF_TYPE];
    let missing: Vec<&str> = required.into_iter().filter(|wanted| !has_property(wanted)).collect();

    let fillers = from_agents.iter().filter(|(subject, predicate, _)| {
        subject.iri() == Some(contact) && missing.contains(&&**predicate)
    });
    document.triples.extend(fillers.cloned());
    if missing.contains(&term::RDF_TYPE) {
        document.say(contact, term::RDF_TYPE, Object::Iri(term::VCARD_KIND.to_owned()));
    }
}

/// The catalogues of a document and their members.
#[derive(Debug, Default)]
struct Structure {
    /// The entries other than catalogues, each with whether it is a data service.
    entries: BTreeMap<String, bool>,
    /// The members of each catalogue.
    catalogues: BTreeMap<String, BTreeSet<String>>,
    /// Catalogues that are part of another.
    parts: BTreeSet<String>,
    /// How often each publisher is named.
    publishers: BTreeMap<String, usize>,
}

impl Structure {
    fn of(document: &Document<'_>, descriptions: &[Description]) -> Self {
        let mut structure = Self::default();
        for description in descriptions {
            let types = description.entity_objects(term::RDF_TYPE);
            let has_class = |class: &str| types.iter().any(|stated| stated.text() == Some(class));
            let is_data =
                has_class(term::DCAT_CLASS_DATASET) || has_class(term::DCAT_DATASET_SERIES);
            let is_catalogue = has_class(term::DCAT_CLASS_CATALOG)
                && !is_data
                && !has_class(term::DCAT_DATA_SERVICE);
            if is_catalogue {
                structure.catalogues.insert(description.iri().to_owned(), BTreeSet::new());
            } else {
                let is_service = !is_data;
                structure.entries.insert(description.iri().to_owned(), is_service);
            }
        }

        for (subject, predicate, object) in document.triples() {
            let (Some(subject), Object::Iri(object)) = (subject.iri(), object) else { continue };
            if predicate == term::DCTERMS_PUBLISHER {
                *structure.publishers.entry(object.clone()).or_default() += 1;
            }
            structure.record_link(subject, predicate, object);
        }
        structure
    }

    /// Records a triple if it makes a catalogue or an entry part of a catalogue.
    fn record_link(&mut self, subject: &str, predicate: &str, object: &str) {
        let is_between_catalogues =
            self.catalogues.contains_key(subject) && self.catalogues.contains_key(object);
        if is_between_catalogues && predicate == term::DCTERMS_IS_PART_OF {
            self.parts.insert(subject.to_owned());
        } else if is_between_catalogues && PARTS.contains(&predicate) {
            self.parts.insert(object.to_owned());
        } else if lists_members(predicate)
            && self.entries.contains_key(object)
            && let Some(members) = self.catalogues.get_mut(subject)
        {
            members.insert(object.to_owned());
        }
    }

    /// Returns the main catalogue. It prefers one that is not part of another, then the one with
    /// the most members, then the lowest IRI.
    fn main_catalogue(&self) -> Option<&str> {
        self.catalogues
            .iter()
            .min_by_key(|(iri, members)| {
                (self.parts.contains(*iri), core::cmp::Reverse(members.len()), *iri)
            })
            .map(|(iri, _)| iri.as_str())
    }

    /// Rewrites the document to have one main catalogue, with the other non-empty ones as its parts
    /// and every entry listed.
    fn restructure(&self, document: &mut Document<'_>, agency: &Agency) {
        let main = self.main_catalogue().unwrap_or(&agency.address).to_owned();
        let is_shown = |iri: &str| {
            iri == main || self.catalogues.get(iri).is_some_and(|members| !members.is_empty())
        };
        document.triples.retain(|(subject, predicate, object)| {
            let (Some(subject), Some(object)) = (subject.iri(), object.text()) else {
                return true;
            };
            let refers_to_entry = self.entries.contains_key(object);
            if self.catalogues.contains_key(subject) {
                // The links between catalogues are added again below.
                let links_catalogues = PARTS.contains(&&**predicate) && !refers_to_entry;
                return is_shown(subject) && !links_catalogues;
            }
            // Only catalogues in this document may list its entries.
            let lists_entry =
                refers_to_entry && matches!(&**predicate, term::DCAT_DATASET | term::DCAT_SERVICE);
            !lists_entry
        });

        for part in self.catalogues.keys().filter(|part| **part != main && is_shown(part)) {
            document.say(&main, term::DCTERMS_HAS_PART, Object::Iri(part.clone()));
        }
        let listed: BTreeSet<&String> = self.catalogues.values().flatten().collect();
        for (entry, is_service) in self.entries.iter().filter(|(iri, _)| !listed.contains(iri)) {
            let predicate = if *is_service { term::DCAT_SERVICE } else { term::DCAT_DATASET };
            document.say(&main, predicate, Object::Iri(entry.clone()));
        }
        if self.catalogues.is_empty() {
            self.add_main_catalogue(document, &main, agency);
        }
    }

    /// Generates the main catalogue of an agency that has published none.
    fn add_main_catalogue(&self, document: &mut Document<'_>, main: &str, agency: &Agency) {
        let iri = |iri: &str| Object::Iri(iri.to_owned());
        document.say(main, term::RDF_TYPE, iri(term::DCAT_CLASS_CATALOG));
        for (language, title) in [("sv", "Öppna data från"), ("en", "Open data from")] {
            let name = Text::in_languages(&agency.name, &[language]).unwrap_or_default();
            let text = format!("{title} {name}");
            let text = text.trim();
            document.say(main, term::DCTERMS_TITLE, Object::in_language(text, language));
            document.say(main, term::DCTERMS_DESCRIPTION, Object::in_language(text, language));
        }

        let commonest =
            self.publishers.iter().max_by_key(|(iri, count)| (**count, core::cmp::Reverse(*iri)));
        if let Some((publisher, _)) = commonest {
            document.say(main, term::DCTERMS_PUBLISHER, iri(publisher));
            return;
        }

        document.say(main, term::DCTERMS_PUBLISHER, iri(&agency.iri));
        document.say(&agency.iri, term::RDF_TYPE, iri(term::FOAF_AGENT));
        for name in &agency.name {
            document.say(&agency.iri, term::FOAF_NAME, name.to_object());
        }
        if let Some(kind) = &agency.kind {
            document.say(&agency.iri, term::DCTERMS_TYPE, iri(kind));
        }
    }
}

/// Returns whether a property of a catalogue lists its members.
fn lists_members(predicate: &str) -> bool {
    matches!(predicate, term::DCAT_DATASET | term::DCAT_SERVICE)
        || (PARTS.contains(&predicate) && predicate != term::DCTERMS_IS_PART_OF)
}

#[cfg(test)]
mod tests;
