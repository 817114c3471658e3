//! Chooses the datasets that take part in a specification, and names their publishers.
//!
//! Invariants:
//! - Each dataset takes part once, or else its entries are marked as rivals.
//! - One organisation has one name, and two organisations never have the same.
//! - No agency can rename the publisher of another's own dataset.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::organisation::Organisation;
use dela_protocol::id::FileId;

use super::candidate::Candidate;
use super::{DatasetKey, Participant, Specification};
use crate::query::listings::twins::generated_part;
use crate::query::{Index, IndexError};

/// A participant, with the record that it was read from.
pub(super) struct Entrant {
    pub(super) participant: Participant,
    pub(super) candidate: Arc<Candidate>,
}

/// Gives the entrants of each group, other than departments, the identity of its first one. Returns
/// the groups that then use each name.
fn unify_names(entrants: &mut [Entrant], groups: &[usize]) -> BTreeMap<String, BTreeSet<usize>> {
    let mut leader_by_group: BTreeMap<usize, Participant> = BTreeMap::new();
    let mut names_by_group_and_agency = BTreeMap::new();
    let mut groups_by_name: BTreeMap<String, BTreeSet<usize>> = BTreeMap::new();

    for (Entrant { participant, .. }, group) in entrants.iter_mut().zip(groups) {
        let leader = leader_by_group.entry(*group).or_insert_with(|| participant.clone());
        if !participant.organisation.is_department {
            // No agency can rename the publisher of another's own dataset.
            let name_at_agency = names_by_group_and_agency
                .entry((*group, participant.named.agency))
                .or_insert_with(|| participant.publisher.clone());
            let name: &String =
                if participant.is_listed { &leader.publisher } else { name_at_agency };
            participant.publisher.clone_from(name);
            participant.organisation.clone_from(&leader.organisation);
        }
        groups_by_name.entry(participant.publisher.clone()).or_default().insert(*group);
    }
    groups_by_name
}

/// Adds a qualifier to the names that several groups use. A group's first entrant decides which.
fn qualify_ambiguous_names(
    entrants: Vec<Entrant>,
    groups: Vec<usize>,
    groups_by_name: &BTreeMap<String, BTreeSet<usize>>,
) -> Vec<Participant> {
    let mut qualifier_by_group = BTreeMap::new();
    let mut participants = Vec::new();
    for (Entrant { mut participant, candidate }, group) in entrants.into_iter().zip(groups) {
        let qualifier =
            qualifier_by_group.entry(group).or_insert_with(|| match &candidate.listed {
                _ if participant.is_agency => None,
                Some(listed) => Some(listed.qualifier()),
                None => Some(participant.agency_name.clone()),
            });

        let is_ambiguous =
            groups_by_name.get(&participant.publisher).is_some_and(|groups| groups.len() > 1);
        if is_ambiguous && let Some(qualifier) = qualifier {
            participant.publisher = format!("{} ({qualifier})", participant.publisher);
        }
        participants.push(participant);
    }
    participants
}

impl Index {
    /// Returns the datasets that have joined a specification, with or without files. They are
    /// ordered by publisher, agency id and dataset id.
    pub fn participants(
        &self,
        specification: &Specification,
    ) -> Result<Vec<Participant>, IndexError> {
        let mut by_iri: BTreeMap<String, Vec<Entrant>> = BTreeMap::new();
        for (agency, dataset) in self.conforming(&specification.keys)? {
            // The search index may be behind the store.
            let Some(candidate) = self.candidate(DatasetKey { agency, dataset })? else { continue };
            let is_named = specification.is_among(&candidate.keys);
            let has_joined = is_named || specification.is_among(&candidate.attached);
            if !has_joined || self.has_given_way(&candidate)? {
                continue;
            }

            let participant =
                Participant { is_attached: !is_named, ..candidate.participant.clone() };
            // Two catalogues may give unnamed datasets the same title.
            let key = match generated_part(&candidate.iri, &agency) {
                Some(part) => format!("{part} {}", participant.organisation.key),
                None => candidate.iri.clone(),
            };
            by_iri.entry(key).or_default().push(Entrant { participant, candidate });
        }

        let mut groups: Vec<_> = by_iri.into_values().collect();
        self.join_doubles(&mut groups)?;

        let mut entrants = Vec::new();
        for twins in groups {
            entrants.extend(self.settle_twins(twins)?);
        }
        let mut participants = self.name_publishers(entrants)?;
        participants.sort_by(|a, b| (&a.publisher, a.named).cmp(&(&b.publisher, b.named)));
        Ok(participants)
    }

    /// Returns whether another entry has taken a dataset's place, by a handover or because its lister
    /// has confirmed the member that publishes it.
    fn has_given_way(&self, candidate: &Candidate) -> Result<bool, IndexError> {
        let agency = &candidate.participant.named.agency;
        match &candidate.listed {
            Some(listed) => Ok(self.confirmed_entry(agency, listed, &candidate.iri)?.is_some()),
            None => self.is_secondary(agency, &candidate.iri),
        }
    }

    /// Keeps one listing among the entries of a dataset, and marks any member's entry as its rival.
    fn settle_twins(&self, twins: Vec<Entrant>) -> Result<Vec<Entrant>, IndexError> {
        if twins.len() < 2 {
            return Ok(twins);
        }
        let (listings, mut member_entries): (Vec<_>, Vec<_>) =
            twins.into_iter().partition(|entrant| entrant.participant.is_listed);
        let mut listings = self.sorted_by_rank(listings)?.into_iter();
        let Some(mut main_listing) = listings.next() else { return Ok(member_entries) };
        let files = self.newest_editions(main_listing.participant.named)?;
        for later in listings.filter(|entrant| !self.has_left(&entrant.participant.named.agency)) {
            let later_files = self.newest_editions(later.participant.named)?;
            main_listing.participant.has_other_copy |= !later_files.is_subset(&files);
        }

        let listers_decision = |entrant: &Entrant| {
            main_listing.candidate.listed.as_ref()?.decision(&entrant.participant.named.agency)
        };
        // The listing has returned after that member left.
        member_entries.retain(|entrant| listers_decision(entrant) != Some(true));
        let mut rivals = member_entries
            .iter_mut()
            .filter(|entrant| listers_decision(entrant).is_none())
            .peekable();
        let rival = rivals.peek().map(|entrant| entrant.participant.named.dataset);
        for entrant in rivals {
            entrant.participant.rival = Some(main_listing.participant.named.dataset);
        }
        main_listing.participant.rival = rival;

        member_entries.push(main_listing);
        Ok(member_entries)
    }

    /// Returns the visible listings, with the one that counts first.
    fn sorted_by_rank(&self, listings: Vec<Entrant>) -> Result<Vec<Entrant>, IndexError> {
        let mut ranked = Vec::new();
        for listing in listings {
            let DatasetKey { agency, dataset } = listing.participant.named;
            if let Some(rank) = self.parts.reader.rank(&agency, &dataset, self.has_left(&agency))? {
                ranked.push((rank, listing));
            }
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        Ok(ranked.into_iter().map(|(_, listing)| listing).collect())
    }

    fn newest_editions(&self, named: DatasetKey) -> Result<BTreeSet<FileId>, IndexError> {
        let files = self.public_files(&named.agency, &named.dataset)?;
        Ok(files.iter().filter_map(|file| Some(file.newest()?.file)).collect())
    }

    /// Gives each organisation one name and one identity. A department keeps its name.
    fn name_publishers(&self, mut entrants: Vec<Entrant>) -> Result<Vec<Participant>, IndexError> {
        for entrant in &mut entrants {
            self.name_after_confirmed_member(entrant)?;
        }

        // The first of a group gives it its identity.
        entrants.sort_by_cached_key(|Entrant { participant, .. }| {
            (
                participant.organisation.is_department,
                participant.is_listed,
                participant.publisher != participant.agency_name,
                participant.publisher.clone(),
                participant.named,
            )
        });
        let identities: Vec<&Organisation> =
            entrants.iter().map(|entrant| &entrant.participant.organisation).collect();
        let groups = Organisation::group(&identities);

        let groups_by_name = unify_names(&mut entrants, &groups);
        Ok(qualify_ambiguous_names(entrants, groups, &groups_by_name))
    }

    /// Gives a listed organisation the name and the identity of the member that it is confirmed to be.
    fn name_after_confirmed_member(&self, entrant: &mut Entrant) -> Result<(), IndexError> {
        let Entrant { participant, candidate } = entrant;
        let Some(listed) = &candidate.listed else { return Ok(()) };
        let Some(member) = listed.confirmed().find(|member| self.is_present(member)) else {
            return Ok(());
        };

        let (top_name, _) = listed.top();
        let is_whole_organisation =
            top_name == listed.name && !participant.organisation.is_department;
        if is_whole_organisation {
            participant.publisher = self.profile(member)?.name;
            participant.organisation = self.organisation(member)?;
        }
        Ok(())
    }
}
