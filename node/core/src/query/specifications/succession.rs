//! Finds the specification that has taken another's place.
//!
//! A successor's copy claims all IRIs of the original, including its entity IRI, which names the
//! former author.
//!
//! Invariants:
//! - A copy is not shown beside its original, so an IRI stays unambiguous during a handover.
//! - While an author is a member, only its consent leads from its specification to another. After it
//!   has left, its consent may be gone, and a claim to the same IRI is enough.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::specification::SpecificationBody;
use dela_tables::specification::iri_key;

use super::Specification;
use crate::query::handovers::MOVES_MAX;
use crate::query::statistics::members::is_gone;
use crate::query::{Index, IndexError};

/// Where a specification that is no longer shown has gone.
#[derive(Debug)]
pub(crate) struct Succession {
    pub(crate) former_author: AgencyId,
    pub(crate) successor: Arc<Specification>,
    claim: Claim,
}

/// The grounds on which a specification takes another's place, the strongest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// The former author or the council has named its author.
    Named,
    /// It was made by a handover, whose consent is gone with the former author's records.
    Copied,
    /// It was published anew under the same IRI.
    SameIri,
}

/// Returns the key of a specification with this main IRI.
pub(crate) fn key_of_main_iri(iri: &str) -> [u8; 16] {
    SpecificationBody::key_of(&format!("iri {}", iri_key(iri)))
}

impl Specification {
    /// Returns the entity IRIs of other authors that it claims, each with that author.
    pub(crate) fn inherited_iris(&self) -> impl Iterator<Item = (AgencyId, &str)> {
        let named = self
            .iris
            .iter()
            .filter_map(|iri| Some((SpecificationBody::author_in(iri)?, iri.as_str())));
        named.filter(|(author, _)| *author != self.agency)
    }
}

impl Index {
    /// Removes the copies that wait for a consent, and the originals whose place the council has given
    /// to a copy.
    pub(super) fn without_doubles(
        &self,
        mut specifications: Vec<Arc<Specification>>,
    ) -> Result<Vec<Arc<Specification>>, IndexError> {
        let mut doubles = BTreeSet::new();
        for copy in &specifications {
            for (author, iri) in copy.inherited_iris() {
                let original = EntityId::of(&author, iri);
                if specifications.iter().all(|other| other.id != original) {
                    continue;
                }
                let handover =
                    self.copy_statement(&copy.agency, &EntityId::of(&copy.agency, iri))?;
                let Some(handover) = handover else { continue };

                if self.named_successor(&author) == Some(copy.agency) {
                    doubles.insert(original);
                } else if self.is_unconsented(&copy.agency, &handover)? {
                    doubles.insert(copy.id);
                }
            }
        }
        specifications.retain(|specification| !doubles.contains(&specification.id));
        Ok(specifications)
    }

    /// Returns the successors of all specifications that have one, by their former ids.
    pub(crate) fn specification_successors(
        &self,
    ) -> Result<BTreeMap<EntityId, Succession>, IndexError> {
        let shown = self.specifications()?;
        let shown_ids: BTreeSet<EntityId> =
            shown.iter().map(|specification| specification.id).collect();
        let council = self.live_federation();
        let leavers = council.members().filter(|(_, member)| is_gone(&member.standing));
        let leavers: Vec<AgencyId> = leavers.map(|(id, _)| *id).collect();

        let mut successions: BTreeMap<EntityId, Succession> = BTreeMap::new();
        for successor in &shown {
            // A leaver's specification with the same main IRI had the same key.
            let key = key_of_main_iri(successor.iri());
            let namesakes =
                leavers.iter().map(|leaver| (*leaver, SpecificationBody::iri_with(leaver, &key)));
            let inherited =
                successor.inherited_iris().map(|(author, iri)| (author, iri.to_owned()));

            for (former_author, iri) in inherited.chain(namesakes) {
                let former = EntityId::of(&former_author, &iri);
                if shown_ids.contains(&former) || self.hidden().hides(&former) {
                    continue;
                }
                let has_left = leavers.contains(&former_author);
                let Some(claim) =
                    self.ground_of_succession(successor, &former_author, &iri, has_left)?
                else {
                    continue;
                };
                let is_strongest = successions
                    .get(&former)
                    .is_none_or(|rival| (claim, successor.id) < (rival.claim, rival.successor.id));
                if is_strongest {
                    let successor = Arc::clone(successor);
                    successions.insert(former, Succession { former_author, successor, claim });
                }
            }
        }
        Ok(successions)
    }

    /// Returns the ground on which a specification succeeds the one with `iri`. While the former
    /// author is a member, only a named successor or a consent counts.
    fn ground_of_succession(
        &self,
        successor: &Specification,
        former_author: &AgencyId,
        iri: &str,
        has_left: bool,
    ) -> Result<Option<Claim>, IndexError> {
        let heir = successor.agency;
        if self.named_successor(former_author) == Some(heir)
            || self.consents_lead_to(&heir, former_author, iri)?
        {
            return Ok(Some(Claim::Named));
        }
        if !has_left {
            return Ok(None);
        }
        for (_, inherited) in successor.inherited_iris() {
            if self.copy_statement(&heir, &EntityId::of(&heir, inherited))?.is_some() {
                return Ok(Some(Claim::Copied));
            }
        }
        Ok(Some(Claim::SameIri))
    }

    /// Returns whether a specification was handed to `heir`, directly or through others.
    fn consents_lead_to(
        &self,
        heir: &AgencyId,
        author: &AgencyId,
        iri: &str,
    ) -> Result<bool, IndexError> {
        let Some(key) = SpecificationBody::key_in(iri, author) else { return Ok(false) };
        let mut holder = *author;
        for _ in 0..MOVES_MAX {
            let id = EntityId::of(&holder, &SpecificationBody::iri_with(&holder, &key));
            match self.successor(&holder, &id)? {
                Some(next) if next == *heir => return Ok(true),
                Some(next) => holder = next,
                // A holder in between has left, and its consent with it.
                None => return Ok(holder != *author && self.has_left(&holder)),
            }
        }
        Ok(false)
    }
}
