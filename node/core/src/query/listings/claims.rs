//! Finds the listed datasets that a member publishes as its own.
//!
//! Invariant: a claim changes nothing by itself. Any member can publish any IRI.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::api::MemberClaim;
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;
use parking_lot::Mutex;

use super::twins::{ends_listing, generated_part, twin_id};
use super::{ListedPublisher, Marks};
use crate::query::agencies::{CatalogueVersion, version_of};
use crate::query::{Index, IndexError, dataset_kind};

/// The length from which an identifier is taken to be unique, as a UUID or a URL is.
const IDENTIFIER_BYTES_MIN: usize = 16;

/// The claims of a member on a lister, for a version of the marks and of the member's catalogue. One of
/// the two is always this node's agency.
pub(crate) type Cache =
    Mutex<BTreeMap<(AgencyId, AgencyId), ((blake3::Hash, CatalogueVersion), Arc<[Claim]>)>>;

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
        let catalogue = self.shown_catalogue(member).filter(|_| marks.has_entries());
        let Some(catalogue) = catalogue.filter(|_| member != lister && !self.has_left(member))
        else {
            return Ok(Arc::default());
        };
        let version = (marks.digest(), version_of(&catalogue));
        if let Some((known, claims)) = self.caches.claims.lock().get(&(*lister, *member))
            && *known == version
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
        let of_member = self.marks(member)?;
        let identity = self.organisation(member)?;

        let mut claims = Vec::new();
        let mut others = Vec::new();
        for record in self.reader().records(member) {
            let record = record?;
            let kind = record.kind();
            let is_entry = dataset_kind(kind).is_some() || kind == RecordKind::Withdrawal;
            if !is_entry || of_member.is_listed(&record.entity()) || ends_listing(&record) {
                continue;
            }
            let Some(iri) = record.iri().ok().flatten() else { continue };
            let listing = twin_id(&iri, member, lister);
            let Some(publisher) = marks.publisher(&listing) else {
                others.extend((kind == RecordKind::Dataset).then(|| record.entity()));
                continue;
            };

            // Two catalogues may give unnamed datasets the same title.
            let is_chance = generated_part(&iri, member).is_some()
                && publisher.decision(member) != Some(true)
                && !publisher.top().1.is(&identity);
            if !is_chance {
                claims.push(Claim {
                    listing,
                    entry: record.entity(),
                    publisher: Arc::clone(publisher),
                    kind,
                });
            }
        }
        let claimed: BTreeSet<EntityId> = claims.iter().map(|claim| claim.listing).collect();
        let is_its = |publisher: &ListedPublisher| {
            publisher.decision(member).unwrap_or_else(|| publisher.top().1.is(&identity))
        };
        let its: BTreeSet<_> =
            marks.publishers.iter().filter(|one| is_its(one)).map(|one| &one.origin).collect();
        let listings = marks.entries().filter(|(mark, publisher)| {
            !its.is_empty()
                && mark.is_dataset
                && its.contains(&publisher.origin)
                && !claimed.contains(&mark.entry)
        });
        let listings: Vec<EntityId> = listings.map(|(mark, _)| mark.entry).collect();
        for (listing, entry) in self.pair_by_keys((lister, &listings), (member, &others))? {
            let publisher = marks.publisher(&listing).cloned();
            claims.extend(publisher.map(|publisher| Claim {
                listing,
                entry,
                publisher,
                kind: RecordKind::Dataset,
            }));
        }
        Ok(claims)
    }

    /// Pairs an organisation's listings with its own datasets that have other IRIs, as after a change of
    /// catalogue system. A pair shares an identifier or a download URL that no other dataset has.
    fn pair_by_keys(
        &self,
        listings: (&AgencyId, &[EntityId]),
        entries: (&AgencyId, &[EntityId]),
    ) -> Result<BTreeMap<EntityId, EntityId>, IndexError> {
        if listings.1.is_empty() || entries.1.is_empty() {
            return Ok(BTreeMap::new());
        }
        let entries = self.by_unique_keys(entries)?;
        let listings = self.by_unique_keys(listings)?.into_iter();
        Ok(listings.filter_map(|(key, listing)| Some((listing?, (*entries.get(&key)?)?))).collect())
    }

    /// Returns the dataset with each identifier and download URL, or `None` if several have it.
    fn by_unique_keys(
        &self,
        (agency, datasets): (&AgencyId, &[EntityId]),
    ) -> Result<BTreeMap<String, Option<EntityId>>, IndexError> {
        let mut found = BTreeMap::new();
        for dataset in datasets {
            let Some(description) = self.visible_dataset(agency, dataset)? else { continue };
            let Resource { identifier, distribution, .. } = Resource::of(&description);
            // A short identifier, such as a serial number, may mean another dataset in another system.
            let identifiers = identifier.into_iter().filter(|it| it.len() >= IDENTIFIER_BYTES_MIN);
            let urls = distribution
                .into_iter()
                .flat_map(|form| form.download_url)
                .filter(|url| url.contains("://"));
            for key in identifiers.chain(urls) {
                let known = found.entry(key).or_insert(Some(*dataset));
                *known = known.filter(|other| other == dataset);
            }
        }
        Ok(found)
    }

    /// Counts the listings that stay although their lister has confirmed the member that publishes them.
    pub(crate) fn waiting_claims(
        &self,
        lister: (&AgencyId, &Marks),
        member: &AgencyId,
    ) -> Result<u64, IndexError> {
        let mut count = 0;
        for claim in self.claims(lister, member)?.iter() {
            let is_confirmed = claim.publisher.decision(member) == Some(true);
            count += u64::from(
                is_confirmed
                    && self.keeps_rows((lister.0, &claim.listing), (member, &claim.entry))?,
            );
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
                let key = claim.publisher.top().1.key.clone();
                counts.entry(key).or_insert((Arc::clone(&claim.publisher), 0)).1 += 1;
            }
        }
        Ok(counts.into_values().collect())
    }

    /// Returns the claims that await this agency's answer.
    #[doc(hidden)]
    pub fn claims_on_own(&self) -> Result<Vec<MemberClaim>, IndexError> {
        let marks = self.own_marks()?;
        let mut found = Vec::new();
        for member in self.agency_ids() {
            for (publisher, datasets) in self.open_claims((&self.own(), &marks), &member)? {
                let (name, identity) = publisher.top();
                let mut claim = MemberClaim::default();
                claim.member = member.to_string();
                claim.member_name = self.profile(&member)?.name;
                name.clone_into(&mut claim.organisation);
                claim.datasets = datasets;
                claim.is_likely = identity.is(&self.organisation(&member)?);
                found.push(claim);
            }
        }
        found.sort_by(|one, other| one.member_name.cmp(&other.member_name));
        Ok(found)
    }
}
