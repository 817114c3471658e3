//! Names and identifies the organisation behind an entry, whether it is listed or not.
//!
//! Invariant: a listed entry never gets the name or the contact of the agency that lists it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::organisation::{Organisation, main_name};
use dela_catalogue::origins::host;
use dela_catalogue::vocabulary::names::fold;
use dela_protocol::dcat::{Agent, Contact, Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::{OrganisationDecisions, Origin};

use super::Marks;
use crate::query::{Index, IndexError};

/// The main names that an operator has stated, by the folded forms of the other names.
#[derive(Debug, Default)]
pub(super) struct Aliases(BTreeMap<String, String>);

impl Aliases {
    pub(super) fn new(decisions: &OrganisationDecisions) -> Self {
        Self(decisions.aliases.iter().map(|(name, main)| (fold(name), main.clone())).collect())
    }

    fn main_name<'a>(&self, names: impl IntoIterator<Item = &'a str>) -> Option<&String> {
        if self.0.is_empty() {
            return None;
        }
        names.into_iter().find_map(|name| self.0.get(&fold(name)))
    }
}

/// An organisation whose entries are listed.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ListedPublisher {
    /// Its description in the catalogue.
    pub origin: Origin,
    /// The name to show, which no other organisation at the same lister has.
    pub name: String,
    /// Its identity.
    pub organisation: Organisation,
    /// The municipality or region that it is a department of.
    parent: Option<Organisation>,
    /// The members that the lister has confirmed it to be, or has denied.
    decisions: BTreeMap<AgencyId, bool>,
}

impl ListedPublisher {
    fn new(origin: Origin) -> Self {
        let owner = Organisation::of_party(&origin.owner);
        let organisation = Organisation::of_party(&origin.publisher).within(&owner);
        let parent = organisation.is_part_of(&owner).then_some(owner);
        let name = origin.publisher.name.clone();
        let mut publisher = Self { origin, name, organisation, parent, decisions: BTreeMap::new() };

        // A department's name alone does not tell a reader whose data they are.
        if publisher.parent.is_some() {
            publisher.name = publisher.qualified_name();
        }
        publisher
    }

    /// Identifies the publishers of these origins, and applies the lister's decisions to them.
    pub(crate) fn resolve(
        origins: Vec<Origin>,
        decisions: &OrganisationDecisions,
    ) -> Vec<Arc<Self>> {
        let mut publishers: Vec<Self> = origins.into_iter().map(Self::new).collect();
        for decision in &decisions.members {
            let decided = Self::new(decision.origin.clone()).organisation;
            for publisher in &mut publishers {
                let (_, identity) = publisher.top();
                if identity.is(&decided) {
                    publisher.decisions.insert(decision.member, decision.is_same);
                }
            }
        }
        apply_aliases(&mut publishers, &Aliases::new(decisions));
        unify_names_and_decisions(&mut publishers);
        publishers.into_iter().map(Arc::new).collect()
    }

    /// Returns the words that tell it apart from others with its name.
    pub(crate) fn qualifier(&self) -> String {
        let Origin { publisher, owner, .. } = &self.origin;
        if owner.name != publisher.name {
            return owner.name.clone();
        }
        let host = publisher.iri.as_deref().map(host);
        publisher.number.clone().or(host).unwrap_or_default()
    }

    fn qualified_name(&self) -> String {
        format!("{} ({})", self.origin.publisher.name, self.qualifier())
    }

    /// Returns the name and the identity of the whole organisation, also for a department.
    pub(crate) fn top(&self) -> (&str, &Organisation) {
        match &self.parent {
            Some(parent) => (&self.origin.owner.name, parent),
            None => (&self.name, &self.organisation),
        }
    }

    /// Returns the identity of the whole organisation, also for a department.
    pub(crate) fn top_organisation(&self) -> &Organisation {
        self.parent.as_ref().unwrap_or(&self.organisation)
    }

    /// Returns the origin by which a decision names the whole organisation.
    pub(crate) fn top_origin(&self) -> Origin {
        let mut origin = Origin::default();
        origin.owner = self.origin.owner.clone();
        let party = if self.parent.is_some() { &self.origin.owner } else { &self.origin.publisher };
        origin.publisher = party.clone();
        origin
    }

    /// Returns whether a typed name, number or IRI means it, or the organisation that it is part of.
    pub(crate) fn is_named(&self, typed: &str) -> bool {
        let folded = fold(typed);
        [&self.name, &self.qualified_name()].into_iter().any(|name| fold(name) == folded)
            || self.organisation.is_named(typed)
            || self.top_organisation().is_named(typed)
    }

    /// Returns the lister's answer to whether a member is this organisation.
    pub(crate) fn decision(&self, member: &AgencyId) -> Option<bool> {
        self.decisions.get(member).copied()
    }

    /// Returns the members that the lister has confirmed it to be.
    pub(crate) fn confirmed(&self) -> impl Iterator<Item = &AgencyId> {
        self.decisions.iter().filter(|(_, is_same)| **is_same).map(|(member, _)| member)
    }
}

/// Gives each publisher that has an alias the name and the identity of its main name.
fn apply_aliases(publishers: &mut [ListedPublisher], aliases: &Aliases) {
    if aliases.0.is_empty() {
        return;
    }
    let by_name = publishers.iter().flat_map(|publisher| {
        [&publisher.qualified_name(), &publisher.name].map(|name| (fold(name), publisher.clone()))
    });
    let by_name: BTreeMap<String, ListedPublisher> = by_name.collect();

    for publisher in publishers {
        let party = &publisher.origin.publisher;
        let Some(main) = aliases.main_name([publisher.qualified_name().as_str(), &party.name])
        else {
            continue;
        };
        let identity = match by_name.get(&fold(main)) {
            Some(target) => target.organisation.clone(),
            None => Organisation::identify(main, party.number.as_deref(), party.kind.as_deref()),
        };
        publisher.organisation = identity.with_names([party.name.as_str()]);
        publisher.name.clone_from(main);
        publisher.parent = None;
    }
}

/// Gives each organisation one name and one set of decisions, and different ones different names.
fn unify_names_and_decisions(publishers: &mut [ListedPublisher]) {
    let mut ordered: Vec<&mut ListedPublisher> = publishers.iter_mut().collect();
    // The first publisher of each group names it. The order prefers a whole organisation to a
    // department, then one with an organisation number, and then the shortest name.
    ordered.sort_by_cached_key(|publisher| {
        let identity = &publisher.organisation;
        (
            identity.is_department,
            identity.number.is_none(),
            publisher.name.len(),
            publisher.origin.clone(),
        )
    });
    let identities: Vec<&Organisation> =
        ordered.iter().map(|publisher| &publisher.organisation).collect();
    let groups = Organisation::group(&identities);

    let mut leader_by_group: BTreeMap<usize, ListedPublisher> = BTreeMap::new();
    let mut groups_by_name: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();
    for (publisher, group) in ordered.iter().zip(&groups) {
        let leader = leader_by_group.entry(*group).or_insert_with(|| (**publisher).clone());
        leader.decisions.extend(&publisher.decisions);
        groups_by_name.entry(fold(&leader.name)).or_default().insert(*group);
    }

    for (publisher, group) in ordered.into_iter().zip(&groups) {
        let Some(leader) = leader_by_group.get(group) else { continue };
        publisher.decisions.clone_from(&leader.decisions);
        if publisher.organisation.is_department {
            continue;
        }
        let is_ambiguous =
            groups_by_name.get(&fold(&leader.name)).is_some_and(|groups| groups.len() > 1);
        publisher.name = if is_ambiguous { leader.qualified_name() } else { leader.name.clone() };
        publisher.organisation =
            leader.organisation.clone().with_names([publisher.origin.publisher.name.as_str()]);
    }
}

/// The organisation behind an entry.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Attribution {
    /// Its name. That is the agency's, if an entry that is not listed names no publisher.
    pub name: String,
    /// Its IRI.
    pub iri: Option<String>,
    /// Its identity.
    pub organisation: Organisation,
    /// Whether it is the agency that signed the entry.
    pub is_agency: bool,
    /// Set if the agency only lists the entry.
    pub listed: Option<Arc<ListedPublisher>>,
}

fn names_of(agent: &Agent) -> impl Iterator<Item = &str> {
    agent.name.iter().map(|name| name.text.as_str())
}

impl Marks {
    /// Adds to an entry's properties the name under which its publisher is shown, and a listed
    /// publisher's contact if the entry has none.
    pub(crate) fn complete(&self, entry: &EntityId, resource: &mut Resource) {
        let first_named =
            resource.publisher.iter().position(|agent| main_name(&agent.name).is_some());
        let Some(listed) = self.publisher(entry) else {
            // An entry that is not listed only gets the main name of an alias.
            if let Some(agent) = first_named.and_then(|index| resource.publisher.get_mut(index))
                && let Some(main) = self.aliases.main_name(names_of(agent))
            {
                show_name_first(agent, main);
            }
            return;
        };

        let Origin { publisher, email, homepage, .. } = &listed.origin;
        if first_named.is_none() {
            resource.publisher = vec![Agent {
                iri: publisher.iri.clone(),
                name: Vec::new(),
                agent_type: Vec::from_iter(publisher.kind.clone()),
                homepage: Vec::from_iter(homepage.clone()),
            }];
        }
        if let Some(agent) = resource.publisher.get_mut(first_named.unwrap_or(0)) {
            show_name_first(agent, &listed.name);
        }
        if resource.contact_point.is_empty() && (email.is_some() || homepage.is_some()) {
            resource.contact_point.push(Contact {
                email: Vec::from_iter(email.clone()),
                url: Vec::from_iter(homepage.clone()),
                ..Contact::default()
            });
        }
    }
}

/// Makes a name the one that is shown for an agent. Its other names can still be searched for.
fn show_name_first(agent: &mut Agent, name: &str) {
    if Text::in_languages(&agent.name, &["sv", "en"]).map(str::trim) != Some(name) {
        agent.name.insert(0, Text { text: name.to_owned(), language: Some("sv".to_owned()) });
    }
}

impl Index {
    /// Returns the organisation behind an entry that `agency` has signed.
    #[doc(hidden)]
    pub fn attribution(
        &self,
        agency: &AgencyId,
        resource: &Resource,
    ) -> Result<Attribution, IndexError> {
        let marks = self.marks(agency)?;
        if let Some(listed) = marks.publisher(&EntityId::of(agency, &resource.iri)) {
            return Ok(Attribution {
                name: listed.name.clone(),
                iri: listed.origin.publisher.iri.clone(),
                organisation: listed.organisation.clone(),
                is_agency: false,
                listed: Some(Arc::clone(listed)),
            });
        }

        let signer = self.organisation(agency)?;
        let named_publisher = resource.publisher.iter().find_map(|agent| {
            Some((agent, main_name(&agent.name)?, Organisation::of_agent(agent)?))
        });
        let Some((agent, name, identity)) = named_publisher else {
            let iri = resource.publisher.iter().find_map(|agent| agent.iri.clone());
            let name = self.profile(agency)?.name;
            return Ok(Attribution {
                name,
                iri,
                organisation: signer,
                is_agency: true,
                listed: None,
            });
        };

        let (name, identity) = match marks.aliases.main_name(names_of(agent)) {
            Some(main) => (main.as_str(), Organisation::identify(main, None, None)),
            None => (name, identity),
        };
        Ok(Attribution {
            name: name.to_owned(),
            iri: agent.iri.clone(),
            is_agency: identity.is_same_body(&signer),
            organisation: identity.within(&signer),
            listed: None,
        })
    }
}
