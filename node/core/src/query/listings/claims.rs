//! Finds the listed datasets that a member publishes as its own.
//!
//! Invariant: a claim changes nothing by itself. Any member can publish any IRI.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::api::MemberClaim;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::Origin;
use dela_protocol::record::RecordKind;
use parking_lot::Mutex;

use super::identity::successors;
use super::twins::{ends_listing, generated_part, twin_id};
use super::{ListedPublisher, Marks};
use crate::query::agencies::{CatalogueVersion, version_of};
use crate::query::{Index, IndexError, dataset_kind};

/// The claims of a member on a lister, for a [`Version`]. One of the two is always this node's agency.
pub(crate) type Cache = Mutex<BTreeMap<(AgencyId, AgencyId), (Version, Arc<[Claim]>)>>;

/// The marks and the member's catalogue. If the member is a listed organisation, the lister's files count too.
type Version = (blake3::Hash, CatalogueVersion, Option<CatalogueVersion>);

/// A listed entry of which a member has a record of its own.
#[derive(Debug, Clone)]
pub(crate) struct Claim {
    pub(crate) listing: EntityId,
    pub(crate) entry: EntityId,
    pub(crate) publisher: Arc<ListedPublisher>,
    /// The kind of the member's record, which may be a withdrawal.
    kind: RecordKind,
}

impl Index {
    /// Returns a member's claims on a lister. Reads the member's records, unless nothing has changed.
    pub(crate) fn claims(
        &self,
        (lister, marks): (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<Arc<[Claim]>, IndexError> {
        let Some(catalogue) = self.shown_catalogue(member) else { return Ok(Arc::default()) };
        if !marks.has_entries() || member == lister || self.has_left(member) {
            return Ok(Arc::default());
        }

        // If the member is a listed organisation, the lister's files decide its claims too.
        let is_listed = !self.origins_of(marks, member)?.is_empty();
        let lister_catalogue = if is_listed { self.shown_catalogue(lister) } else { None };
        let lister_version = lister_catalogue.map(|catalogue| version_of(&catalogue));
        let version = (marks.digest(), version_of(&catalogue), lister_version);
        if let Some((cached_version, claims)) = self.caches.claims.lock().get(&(*lister, *member))
            && *cached_version == version
        {
            return Ok(Arc::clone(claims));
        }

        let claims: Arc<[Claim]> = self.read_claims((lister, marks), member)?.into();
        self.caches.claims.lock().insert((*lister, *member), (version, Arc::clone(&claims)));
        Ok(claims)
    }

    fn read_claims(
        &self,
        (lister, marks): (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<Vec<Claim>, IndexError> {
        let member_marks = self.marks(member)?;
        let identity = self.organisation(member)?;

        let mut claims = Vec::new();
        let mut unmatched = Vec::new();
        for record in self.reader().records(member) {
            let record = record?;
            let kind = record.kind();
            let is_entry = dataset_kind(kind).is_some() || kind == RecordKind::Withdrawal;
            if !is_entry || member_marks.is_listed(&record.entity()) || ends_listing(&record) {
                continue;
            }
            let Some(iri) = record.iri().ok().flatten() else { continue };
            let listing = twin_id(&iri, member, lister);
            let Some(publisher) = marks.publisher(&listing) else {
                if kind == RecordKind::Dataset {
                    unmatched.push(record.entity());
                }
                continue;
            };

            // Two catalogues may give unnamed datasets the same title.
            let is_same_organisation = || {
                publisher.decision(member) == Some(true)
                    || publisher.top_organisation().is(&identity)
            };
            let is_coincidence = generated_part(&iri, member).is_some() && !is_same_organisation();
            if !is_coincidence {
                claims.push(Claim {
                    listing,
                    entry: record.entity(),
                    publisher: Arc::clone(publisher),
                    kind,
                });
            }
        }

        // A new catalogue system, or an upload, gives a dataset another IRI.
        let listings = self.unclaimed_listing_ids(marks, member, &claims)?;
        if listings.is_empty() || unmatched.is_empty() {
            return Ok(claims);
        }
        let listings = self.dataset_keys(lister, listings)?;
        for (listing, entry) in successors(&listings, &self.dataset_keys(member, unmatched)?) {
            if let Some(publisher) = marks.publisher(&listing).cloned() {
                claims.push(Claim { listing, entry, publisher, kind: RecordKind::Dataset });
            }
        }
        Ok(claims)
    }

    /// Returns the listed publishers that a member is, or that are parts of it.
    fn origins_of<'a>(
        &self,
        marks: &'a Marks,
        member: &AgencyId,
    ) -> Result<BTreeMap<&'a Origin, &'a ListedPublisher>, IndexError> {
        let identity = self.organisation(member)?;
        let own = marks.publishers.iter().filter(|publisher| {
            publisher.decision(member).unwrap_or_else(|| publisher.top_organisation().is(&identity))
        });
        Ok(own.map(|publisher| (&publisher.origin, &**publisher)).collect())
    }

    /// Returns the listed datasets of a member's organisation that are in none of these claims.
    fn unclaimed_listing_ids(
        &self,
        marks: &Marks,
        member: &AgencyId,
        claims: &[Claim],
    ) -> Result<Vec<EntityId>, IndexError> {
        let origins = self.origins_of(marks, member)?;
        if origins.is_empty() {
            return Ok(Vec::new());
        }
        let claimed: BTreeSet<EntityId> = claims.iter().map(|claim| claim.listing).collect();
        let listings = marks.entries().filter(|(mark, publisher)| {
            mark.is_dataset
                && origins.contains_key(&publisher.origin)
                && !claimed.contains(&mark.entry)
        });
        Ok(listings.map(|(mark, _)| mark.entry).collect())
    }

    /// Counts the listed datasets of a member's organisation that the member does not publish itself.
    pub(crate) fn unclaimed_listings(
        &self,
        (lister, marks): (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<u64, IndexError> {
        if lister == member {
            return Ok(0);
        }
        let claims = self.claims((lister, marks), member)?;
        Ok(self.unclaimed_listing_ids(marks, member, &claims)?.len() as u64)
    }

    /// Returns the names under which other members list this agency's organisation.
    #[doc(hidden)]
    pub fn own_listed_names(&self) -> Result<Vec<String>, IndexError> {
        let own = self.own();
        let mut names = BTreeSet::new();
        for (lister, marks) in self.listers()? {
            if lister == own || self.has_left(&lister) {
                continue;
            }
            let origins = self.origins_of(&marks, &own)?;
            if !origins.is_empty()
                && marks.entries().any(|(_, listed)| origins.contains_key(&listed.origin))
            {
                names.extend(origins.values().map(|listed| listed.top_origin().publisher.name));
            }
        }
        Ok(Vec::from_iter(names))
    }

    /// Counts the listings that stay although their lister has confirmed the member that publishes them.
    pub(crate) fn waiting_claims(
        &self,
        (lister, marks): (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<u64, IndexError> {
        let mut count = 0;
        for claim in self.claims((lister, marks), member)?.iter() {
            let is_confirmed = claim.publisher.decision(member) == Some(true);
            if is_confirmed && self.keeps_rows((lister, &claim.listing), (member, &claim.entry))? {
                count += 1;
            }
        }
        Ok(count)
    }

    /// Returns the organisations whose listed datasets a member publishes, if the lister has not
    /// answered, each with the number of those datasets.
    pub(crate) fn open_claims(
        &self,
        lister: (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<Vec<(Arc<ListedPublisher>, u64)>, IndexError> {
        let mut counts: BTreeMap<String, (Arc<ListedPublisher>, u64)> = BTreeMap::new();
        for claim in self.claims(lister, member)?.iter() {
            if claim.kind == RecordKind::Dataset && claim.publisher.decision(member).is_none() {
                let key = claim.publisher.top_organisation().key.clone();
                let (_, count) = counts.entry(key).or_insert((Arc::clone(&claim.publisher), 0));
                *count += 1;
            }
        }
        Ok(counts.into_values().collect())
    }

    /// Returns the claims that await this agency's answer.
    #[doc(hidden)]
    pub fn claims_on_own(&self) -> Result<Vec<MemberClaim>, IndexError> {
        let marks = self.own_marks()?;
        let mut claims = Vec::new();
        for member in self.agency_ids() {
            for (publisher, datasets) in self.open_claims((&self.own(), &marks), &member)? {
                let (name, identity) = publisher.top();
                let mut claim = MemberClaim::default();
                claim.member = member.to_string();
                claim.member_name = self.profile(&member)?.name;
                name.clone_into(&mut claim.organisation);
                claim.datasets = datasets;
                claim.is_likely = identity.is(&self.organisation(&member)?);
                claims.push(claim);
            }
        }
        claims.sort_by(|one, other| one.member_name.cmp(&other.member_name));
        Ok(claims)
    }
}
