//! Finds the organisation that each entry of a harvested catalogue belongs to.
//!
//! Invariant: every entry gets a publisher, and it is never the agency that happens to harvest it. An
//! entry that names none has that of its catalogue, or else a host name.

use std::collections::BTreeMap;

use dela_protocol::dcat::{Resource, Text, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::limits::LISTING_TEXT_BYTES_MAX;
use dela_protocol::listing::{Origin, Party};
use dela_protocol::record::{RecordKind, Statement};

use crate::import::MEMBERSHIP;
use crate::organisation::{Organisation, main_name};
use crate::text::prefix;
use crate::vocabulary::names::organisation_number;

/// The most names of one publisher that are compared. Real ones have two or three.
const NAMES_MAX: usize = 10;

/// The origins of a catalogue's entries.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Origins {
    /// Each origin, once.
    pub distinct: Vec<Origin>,
    /// For each entry, the index of its origin.
    pub of_entries: Vec<usize>,
    /// For each entry, whether a host name stands in for its publisher.
    pub is_unnamed: Vec<bool>,
}

/// A publisher, and the ways to reach it.
#[derive(Debug, Clone, Default)]
struct StatedPublisher {
    /// Its name may be empty.
    party: Party,
    /// The names of the different municipalities or regions that share its IRI, if several do.
    rivals: Vec<String>,
    email: Option<String>,
    homepage: Option<String>,
}

/// An entry's statements about its origin.
#[derive(Debug, Default)]
struct EntryFacts {
    publisher: Option<StatedPublisher>,
    /// The IRIs of the catalogues that have it.
    catalogues: Vec<String>,
}

/// The catalogues in a harvest, by their IRIs.
struct Catalogues<'a> {
    entry_counts: BTreeMap<&'a str, usize>,
    /// The publisher of each catalogue, if it has a name.
    owners: BTreeMap<&'a str, Option<&'a StatedPublisher>>,
}

impl<'a> Catalogues<'a> {
    fn of(entries: &'a [Statement], facts: &'a [EntryFacts]) -> Self {
        let mut entry_counts: BTreeMap<&str, usize> = BTreeMap::new();
        for iri in facts.iter().flat_map(|entry| &entry.catalogues) {
            *entry_counts.entry(iri).or_default() += 1;
        }

        let mut owners = BTreeMap::new();
        for (entry, facts) in entries.iter().zip(facts) {
            if entry.kind == RecordKind::Catalogue {
                let owner = facts.publisher.as_ref().filter(|stated| !stated.party.name.is_empty());
                owners.insert(entry.iri.as_str(), owner);
            }
        }
        Self { entry_counts, owners }
    }

    /// Returns the publisher of the catalogue that an entry is or belongs to.
    fn owner_of(&self, entry: &Statement, facts: &EntryFacts) -> Option<&'a StatedPublisher> {
        let owner = |iri: &str| self.owners.get(iri).copied().flatten();
        // A portal has every entry, so the smallest catalogue is the publisher's own.
        let with_owner = facts.catalogues.iter().filter(|iri| owner(iri).is_some());
        let smallest = with_owner.min_by_key(|iri| self.entry_counts.get(iri.as_str()));
        owner(&entry.iri).or_else(|| owner(smallest?)).or_else(|| self.sole_owner())
    }

    fn sole_owner(&self) -> Option<&'a StatedPublisher> {
        if self.owners.len() == 1 { *self.owners.values().next()? } else { None }
    }
}

/// Finds the origins of the entries that were harvested from `address`.
pub fn find(entries: &[Statement], address: &str) -> Origins {
    let facts: Vec<EntryFacts> = entries.iter().map(EntryFacts::read).collect();
    let catalogues = Catalogues::of(entries, &facts);

    let mut origins = Origins::default();
    let mut indexes: BTreeMap<(Party, Party), usize> = BTreeMap::new();
    for (entry, facts) in entries.iter().zip(&facts) {
        let owner = catalogues.owner_of(entry, facts);

        let (origin, is_unnamed) = entry_origin(facts.publisher.as_ref(), owner, address);
        let key = (origin.publisher.clone(), origin.owner.clone());
        let index = *indexes.entry(key).or_insert(origins.distinct.len());
        if index == origins.distinct.len() {
            origins.distinct.push(origin);
        }
        origins.of_entries.push(index);
        origins.is_unnamed.push(is_unnamed);
    }
    origins
}

/// Returns an entry's origin, and whether its publisher has no name.
fn entry_origin(
    stated: Option<&StatedPublisher>,
    owner: Option<&StatedPublisher>,
    address: &str,
) -> (Origin, bool) {
    let publisher = stated.filter(|stated| !means_owner(stated, owner)).or(owner);
    let mut publisher = publisher.cloned().unwrap_or_default();

    let is_unnamed = publisher.party.name.is_empty();
    if is_unnamed {
        let stand_in = stand_in_name(publisher.party.iri.as_deref().unwrap_or(address));
        publisher.party.name = publisher.party.number.clone().unwrap_or(stand_in);
    }

    let mut origin = Origin::default();
    origin.owner =
        owner.map_or_else(|| Party::named(&host(address)), |stated| stated.party.clone());
    origin.email = publisher.email;
    origin.homepage = publisher.homepage;
    origin.publisher = publisher.party;

    // A portal's contact is not that of the organisations in it.
    if let Some(owner) = owner {
        let owning_body = Organisation::of_party(&owner.party);
        let identity = Organisation::of_party(&origin.publisher).within(&owning_body);
        if identity.is(&owning_body) || identity.is_part_of(&owning_body) {
            origin.email = origin.email.or_else(|| owner.email.clone());
            origin.homepage = origin.homepage.or_else(|| owner.homepage.clone());
        }
    }
    (origin, is_unnamed)
}

/// Returns whether an entry's publisher stands for the owner of its catalogue.
fn means_owner(stated: &StatedPublisher, owner: Option<&StatedPublisher>) -> bool {
    let has_owner_iri = owner.is_some_and(|owner| owner.party.iri == stated.party.iri);
    if stated.party.name.is_empty() && (stated.party.iri.is_none() || has_owner_iri) {
        return true;
    }

    // Of the bodies that share an IRI, the one whose catalogue has the entry is meant.
    let owning_body = owner.map(|owner| Organisation::of_party(&owner.party));
    owning_body.is_some_and(|body| stated.rivals.iter().any(|name| body.is_named(name)))
}

/// Returns a name for an unnamed publisher. Many organisations can share a host, so it also has a
/// short hash of the URL, whose other parts may be secret.
fn stand_in_name(address: &str) -> String {
    let hash = blake3::hash(address.as_bytes()).to_hex();
    format!("{} ({:.4})", prefix(&host(address), LISTING_TEXT_BYTES_MAX / 2), hash.as_str())
}

/// Returns the host of a URL, or else the start of the text.
pub fn host(address: &str) -> String {
    let place = address.split_once("://").map_or(address, |(_, place)| place);
    let authority = place.split(['/', '?', '#']).next().unwrap_or_default();
    let host = authority.rsplit('@').next().unwrap_or_default().trim_start_matches("www.");
    prefix(if host.is_empty() { "?" } else { host }, LISTING_TEXT_BYTES_MAX).to_owned()
}

impl EntryFacts {
    fn read(entry: &Statement) -> Self {
        let Ok(description) = Description::decode(&entry.body) else { return Self::default() };
        let memberships = description.triples().filter(|(_, predicate, object)| {
            MEMBERSHIP.contains(predicate) && object.text() == Some(&entry.iri)
        });
        let catalogues = memberships.filter_map(|(subject, ..)| subject.iri().map(str::to_owned));

        let stated = description.entity_objects(term::DCTERMS_PUBLISHER).iter();
        let stated = stated.map(|object| StatedPublisher::read(&description, object));
        // The first publisher that has a name is preferred.
        let mut publisher = stated.min_by_key(|publisher| publisher.party.name.is_empty());
        if entry.kind == RecordKind::Catalogue
            && let Some(publisher) = &mut publisher
            && publisher.email.is_none()
        {
            let contacts = Resource::of(&description).contact_point.into_iter();
            publisher.email =
                contacts.flat_map(|contact| contact.email).find(|email| fits_in_listing(email));
        }
        Self { publisher, catalogues: catalogues.collect() }
    }
}

fn fits_in_listing(text: &str) -> bool {
    !text.is_empty() && text.len() <= LISTING_TEXT_BYTES_MAX
}

impl StatedPublisher {
    fn read(description: &Description, object: &Object) -> Self {
        let Some(node) = object.as_node() else {
            let party = Party::named(&clean_name(object.text().unwrap_or_default()));
            return Self { party, ..Self::default() };
        };
        let texts = |property| description.objects(&node, property).iter().filter_map(Object::text);
        let first_fitting =
            |property| texts(property).find(|text| fits_in_listing(text)).map(str::to_owned);

        let names = description.objects(&node, term::FOAF_NAME).iter().filter_map(Text::of);
        let names: Vec<Text> = names.collect();
        let rivals = different_bodies(&names);
        if rivals.len() > 1 {
            // RDF has merged them, so the IRI, the number and the contact may be either's.
            let party = Party::named(&clean_name(&format!("{} (?)", rivals.join(" / "))));
            return Self { party, rivals, ..Self::default() };
        }

        let mut party = Party::named(&clean_name(main_name(&names).unwrap_or_default()));
        party.iri = Node::iri(&node).filter(|iri| fits_in_listing(iri)).map(str::to_owned);
        party.kind = first_fitting(term::DCTERMS_TYPE);
        party.number = node
            .iri()
            .into_iter()
            .chain(texts(term::DCTERMS_IDENTIFIER))
            .find_map(organisation_number);

        let email = first_fitting(term::FOAF_MBOX)
            .map(|address| address.trim_start_matches("mailto:").to_owned());
        Self { party, rivals: Vec::new(), email, homepage: first_fitting(term::FOAF_HOMEPAGE) }
    }
}

/// Returns one name for each municipality or region among the names of an agent. Other names cannot be
/// told from translations and abbreviations.
fn different_bodies(names: &[Text]) -> Vec<String> {
    if names.len() < 2 {
        return Vec::new();
    }
    let mut bodies: Vec<(&Text, Organisation)> = Vec::new();
    for name in names.iter().take(NAMES_MAX) {
        let identity = Organisation::identify(&name.text, None, None);
        let has_known_area = |organisation: &Organisation| {
            organisation.area.as_ref().is_some_and(|area| area.code.is_some())
        };
        // The name of an unknown area may be spelt differently in another language.
        let is_different_body = |(other_name, other): &(&Text, Organisation)| {
            let is_comparable = other_name.language == name.language
                || has_known_area(other) && has_known_area(&identity);
            is_comparable && !other.is(&identity)
        };
        if identity.area.is_some() && bodies.iter().all(is_different_body) {
            bodies.push((name, identity));
        }
    }
    bodies.into_iter().map(|(name, _)| name.text.trim().to_owned()).collect()
}

/// Returns a name on one line, and short enough for a mark.
fn clean_name(name: &str) -> String {
    let words = name.split(|c: char| c.is_whitespace() || c.is_control());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    prefix(&words.join(" "), LISTING_TEXT_BYTES_MAX).to_owned()
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::AgencyId;

    use super::*;
    use crate::import::{self, ImportOptions};

    #[derive(Debug)]
    struct Attribution {
        publisher: String,
        owner: String,
        email: Option<String>,
    }

    /// Returns the origin of each dataset. The catalogue's URL has the host `www.portal.example`, a
    /// password and a key.
    fn origins_of(turtle: &str) -> Vec<Attribution> {
        let text = format!(
            "@prefix dcat: <http://www.w3.org/ns/dcat#>. @prefix dct: <http://purl.org/dc/terms/>.
             @prefix foaf: <http://xmlns.com/foaf/0.1/>. @prefix : <https://data.example/>. {turtle}"
        );
        let agency = AgencyId::from_bytes([0; 32]);
        let read = import::read(text.as_bytes(), &ImportOptions::default(), &agency).unwrap();
        let entries = read.entries.iter().map(|it| Statement::describe(it.kind, &it.description));
        let entries: Vec<Statement> = entries.collect();

        let origins = find(&entries, "https://user:secret@www.portal.example/all.ttl?key=1");
        let all = entries.iter().zip(&origins.of_entries);
        all.filter(|(entry, _)| entry.kind == RecordKind::Dataset)
            .map(|(_, index)| {
                let Origin { publisher, owner, email, .. } = &origins.distinct[*index];
                Attribution {
                    publisher: publisher.name.clone(),
                    owner: owner.name.clone(),
                    email: email.clone(),
                }
            })
            .collect()
    }

    const ABY_INSIDE_A_PORTAL: &str = r#"
        :portal a dcat:Catalog; dct:publisher :host; dcat:dataset :d1, :d2, :d3, :d4.
        :host foaf:name "Portalverket"; foaf:mbox <mailto:portal@portal.example>.
        :part a dcat:Catalog; dct:publisher :aby; dcat:dataset :d1, :d2.
        :aby foaf:name "Aby kommun"; foaf:mbox <mailto:data@aby.example>.
        :d1 a dcat:Dataset.
        :d2 a dcat:Dataset; dct:publisher [ foaf:name "Miljökontoret" ].
        :d3 a dcat:Dataset; dct:publisher "Skogsverket".
        :d4 a dcat:Dataset; dct:publisher <https://okand.example/org>."#;

    #[test]
    fn an_entry_without_a_publisher_has_that_of_its_smallest_catalogue() {
        let origin = &origins_of(ABY_INSIDE_A_PORTAL)[0];

        assert_eq!(origin.publisher, "Aby kommun");
        assert_eq!(origin.owner, "Aby kommun");
        assert_eq!(origin.email.as_deref(), Some("data@aby.example"));
    }

    #[test]
    fn a_department_has_the_email_address_of_its_municipality() {
        let origin = &origins_of(ABY_INSIDE_A_PORTAL)[1];

        assert_eq!(origin.publisher, "Miljökontoret");
        assert_eq!(origin.owner, "Aby kommun");
        assert_eq!(origin.email.as_deref(), Some("data@aby.example"));
    }

    #[test]
    fn another_organisation_does_not_have_the_email_address_of_the_portal() {
        let origin = &origins_of(ABY_INSIDE_A_PORTAL)[2];

        assert_eq!(origin.publisher, "Skogsverket");
        assert_eq!(origin.owner, "Portalverket");
        assert_eq!(origin.email, None);
    }

    #[test]
    fn a_publisher_without_a_name_is_named_after_its_iri() {
        let [.., origin]: [_; 4] = origins_of(ABY_INSIDE_A_PORTAL).try_into().unwrap();

        assert_eq!(origin.publisher, stand_in_name("https://okand.example/org"));
        assert_eq!(origin.owner, "Portalverket");
        assert_eq!(origin.email, None);
    }

    #[test]
    fn an_iri_of_two_municipalities_is_ambiguous_unless_the_catalogue_decides() {
        let origins = origins_of(
            r#":shared foaf:name "Aby kommun"@sv, "Beby kommun"@sv.
               :d1 a dcat:Dataset; dct:publisher :shared.
               :d2 a dcat:Dataset; dct:publisher :shared.
               :beby a dcat:Catalog; dct:publisher [ foaf:name "Beby kommun" ]; dcat:dataset :d2.
               :other a dcat:Catalog."#,
        );

        assert_eq!(origins.len(), 2);
        assert_eq!(origins[0].publisher, "Aby kommun / Beby kommun (?)");
        assert_eq!(origins[1].publisher, "Beby kommun");
    }

    #[test]
    fn several_names_of_one_municipality_are_not_ambiguous() {
        let origins = origins_of(
            r#":one foaf:name "Ceby kommun"@sv, "Ceby Municipality"@en, "Kommunstyrelsen"@sv.
               :d3 a dcat:Dataset; dct:publisher :one."#,
        );

        assert_eq!(origins[0].publisher, "Ceby kommun");
    }

    fn organisation(name: &str, number_and_suffix: &str) -> Organisation {
        let mut party = Party::named(name);
        party.iri = Some(format!("http://dataportal.se/organisation/SE{number_and_suffix}"));
        party.number = party.iri.as_deref().and_then(organisation_number);
        Organisation::of_party(&party)
    }

    #[test]
    fn a_suffix_after_the_number_names_another_body() {
        let parent = organisation("Provverket", "2999999999");
        let council = organisation("Provrådet", "2999999999-01");
        let board = organisation("Provnämnden i norr", "2999999999-norr");

        for unit in [council, board] {
            assert_eq!(unit.number, parent.number);
            assert_ne!(unit.key, parent.key);
            assert!(!unit.is(&parent), "{unit:?}");
        }
    }

    #[test]
    fn the_same_suffix_names_the_same_body() {
        let council = organisation("Provrådet", "2999999999-01");

        assert!(council.is(&organisation("Rådet för prov", "2999999999-01")));
    }

    #[test]
    fn the_host_without_credentials_stands_in_if_nobody_is_named() {
        let origin = &origins_of(":d1 a dcat:Dataset.")[0];

        assert!(origin.publisher.starts_with("portal.example ("), "{origin:?}");
        assert_eq!(origin.publisher.len(), "portal.example (1234)".len());
        assert_eq!(origin.owner, "portal.example");
        assert_eq!(origin.email, None);
    }

    #[test]
    fn different_urls_on_one_host_have_different_stand_ins() {
        assert_ne!(
            stand_in_name("https://portal.example/aby"),
            stand_in_name("https://portal.example/beby")
        );
    }
}
