//! Finds the participants of a specification that are, or may be, one dataset under different IRIs.
//!
//! Invariant: a member's own dataset is never left out for a listing that its lister has not confirmed.

use std::collections::BTreeMap;

use dela_catalogue::organisation::Organisation;
use dela_protocol::edition::DataFile;
use dela_protocol::id::AgencyId;

use super::participants::Entrant;
use super::{DatasetKey, Participant, Specification};
use crate::query::listings::identity::{Likeness, Pair, pairs};
use crate::query::{Index, IndexError};

/// A listing whose rows may also come from another dataset of the same organisation.
#[derive(Debug, Clone)]
pub(crate) struct SuspectedDouble {
    pub(crate) publisher: String,
    pub(crate) listing: DatasetKey,
    pub(crate) other: DatasetKey,
    /// Whether the other is a listing too. Otherwise the organisation has published it as a member.
    pub(crate) is_other_listed: bool,
    /// Whether both have a file with the same bytes.
    pub(crate) shares_file: bool,
}

/// Returns the positions in each group of equal organisations that has several.
fn by_organisation(identities: &[&Organisation]) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    for (position, group) in Organisation::group(identities).into_iter().enumerate() {
        groups.entry(group).or_default().push(position);
    }
    groups.into_values().filter(|positions| positions.len() > 1).collect()
}

impl Index {
    /// Joins the groups of entrants that are one dataset. Each group has the entrants with one IRI.
    pub(super) fn join_doubles(&self, groups: &mut [Vec<Entrant>]) -> Result<(), IndexError> {
        if groups.iter().flatten().all(|entrant| !entrant.participant.is_listed) {
            return Ok(());
        }
        for group in &mut *groups {
            group.sort_by_key(|entrant| !entrant.participant.is_listed);
        }
        // A member's dataset may continue a listing, so the listings come first.
        groups.sort_by_key(|group| !group[0].participant.is_listed);

        let identities = groups.iter().map(|group| self.identity_behind(&group[0]));
        let identities = identities.collect::<Result<Vec<_>, _>>()?;
        for positions in by_organisation(&Vec::from_iter(&identities)) {
            let first_group = &groups[positions[0]];
            let has_listing = first_group[0].participant.is_listed;
            if has_listing {
                self.join_within(groups, &positions)?;
            }
        }
        Ok(())
    }

    /// Returns the organisation of an entrant. That of a listing is the member that it is confirmed to be.
    fn identity_behind(&self, entrant: &Entrant) -> Result<Organisation, IndexError> {
        let Some(listed) = &entrant.candidate.listed else {
            return Ok(entrant.participant.organisation.clone());
        };
        match listed.confirmed().find(|member| self.is_present(member)) {
            Some(member) => self.organisation(member),
            None => Ok(listed.top_organisation().clone()),
        }
    }

    /// Merges those of the groups at `positions` that are one dataset under different IRIs. A
    /// merged group is left empty.
    fn join_within(
        &self,
        groups: &mut [Vec<Entrant>],
        positions: &[usize],
    ) -> Result<(), IndexError> {
        // This has the group that each of the compared ones is a part of by now.
        let mut joined_to: Vec<usize> = positions.to_vec();
        for pair in self.pairs_among(groups, positions)? {
            let first = joined_to[pair.first];
            let second = joined_to[pair.second];
            let (Some(listing), Some(other)) = (groups[first].first(), groups[second].first())
            else {
                continue;
            };
            let Some(listed) = &listing.candidate.listed else { continue };
            let is_member = !other.participant.is_listed;
            let required_likeness = if is_member { Likeness::Continued } else { Likeness::Same };
            if first == second || pair.likeness < required_likeness {
                continue;
            }

            let [listing, other] = [listing.participant.named, other.participant.named];
            let has_given_way = is_member
                && listed.decision(&other.agency) == Some(true)
                && !self.keeps_rows(
                    (&listing.agency, &listing.dataset),
                    (&other.agency, &other.dataset),
                )?;
            if has_given_way {
                groups[first].retain(|entrant| entrant.participant.named != listing);
            }
            let moved = core::mem::take(&mut groups[second]);
            groups[first].extend(moved);
            for group in &mut joined_to {
                if *group == second {
                    *group = first;
                }
            }
        }
        Ok(())
    }

    /// Compares the first entrants of the groups at `positions`, and returns those that share a key.
    fn pairs_among(
        &self,
        groups: &[Vec<Entrant>],
        positions: &[usize],
    ) -> Result<Vec<Pair>, IndexError> {
        let mut keys_by_agency = Vec::new();
        for entrant in positions.iter().map(|position| &groups[*position][0]) {
            let DatasetKey { agency, dataset } = entrant.participant.named;
            let files = self.public_files(&agency, &dataset)?;
            keys_by_agency.push((agency, entrant.candidate.identity.clone().with_files(&files)));
        }
        let borrowed: Vec<_> = keys_by_agency.iter().map(|(agency, keys)| (agency, keys)).collect();
        Ok(pairs(&borrowed))
    }

    /// Returns the listings in a specification's table whose rows may be there twice, if `agency` has
    /// signed one of the two datasets.
    pub(crate) fn suspected_doubles(
        &self,
        specification: &Specification,
        agency: &AgencyId,
    ) -> Result<Vec<SuspectedDouble>, IndexError> {
        let participants = self.participants(specification)?;
        let identities: Vec<_> =
            participants.iter().map(|participant| &participant.organisation).collect();

        let mut doubles = Vec::new();
        for positions in by_organisation(&identities) {
            let group = || positions.iter().map(|position| &participants[*position]);
            let has_listing = group().any(|participant| participant.is_listed);
            let involves_agency = group().any(|participant| participant.named.agency == *agency);
            if !has_listing || !involves_agency {
                continue;
            }
            let mut with_files = Vec::new();
            for participant in group().filter(|participant| participant.rival.is_none()) {
                let files =
                    self.public_files(&participant.named.agency, &participant.named.dataset)?;
                if !files.is_empty() {
                    with_files.push((participant, files));
                }
            }
            for (listing, files) in
                with_files.iter().filter(|(participant, _)| participant.is_listed)
            {
                doubles.extend(self.double_of((listing, files), &with_files, specification)?);
            }
        }
        doubles.retain(|double| [double.listing.agency, double.other.agency].contains(agency));
        Ok(doubles)
    }

    /// Returns whether two datasets have the same file, with a table that follows a specification. A
    /// shared code list is no part of that table.
    fn shares_fitting_file(
        &self,
        listing: DatasetKey,
        files: &[DataFile],
        other_files: &[DataFile],
        specification: &Specification,
    ) -> Result<bool, IndexError> {
        let hash = |file: &DataFile| file.newest().map(|edition| edition.file);
        let definition = &specification.definition;

        let mut has_fitting_file = false;
        for file in files {
            if other_files.iter().any(|other| hash(other) == hash(file)) {
                let table = self.main_table((&listing.agency, &listing.dataset), file)?;
                has_fitting_file |=
                    table.is_some_and(|table| definition.mapping(&table).is_usable(definition));
            }
        }
        Ok(has_fitting_file)
    }

    fn double_of(
        &self,
        (listing, files): (&Participant, &[DataFile]),
        others: &[(&Participant, Vec<DataFile>)],
        specification: &Specification,
    ) -> Result<Option<SuspectedDouble>, IndexError> {
        let listing_key = listing.named;
        let listed_publisher =
            self.marks(&listing_key.agency)?.publisher(&listing_key.dataset).cloned();
        let mut double: Option<SuspectedDouble> = None;
        for (other, other_files) in others.iter().filter(|(other, _)| other.named != listing_key) {
            let shares_file =
                self.shares_fitting_file(listing_key, files, other_files, specification)?;

            // A new export of the same rows has other bytes.
            let decision = listed_publisher
                .as_ref()
                .and_then(|publisher| publisher.decision(&other.named.agency));
            let is_denied = decision == Some(false);
            let is_own_export = !other.is_listed && other.is_agency && !is_denied;
            // A shared file is the stronger sign, so it replaces an earlier suspicion.
            if (shares_file && !is_denied) || (is_own_export && double.is_none()) {
                double = Some(SuspectedDouble {
                    publisher: listing.publisher.clone(),
                    listing: listing_key,
                    other: other.named,
                    is_other_listed: other.is_listed,
                    shares_file,
                });
            }
        }
        Ok(double)
    }
}
