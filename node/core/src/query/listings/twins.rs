//! Finds the entries that several agencies have signed for one dataset, and the one that counts.
//!
//! Invariant: an equal IRI alone makes no entry give way to a member's own.

use std::borrow::Cow;
use std::collections::BTreeSet;

use dela_catalogue::vocabulary;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::listing::NO_LONGER_LISTED;
use dela_protocol::record::{Record, RecordKind, Withdrawal};
use dela_protocol::time::Timestamp;

use super::Listers;
use crate::query::datasets::public_editions;
use crate::query::{Index, IndexError, VisibleReader, dataset_kind};

/// Returns the part of an IRI that was generated from the entry's content, if `agency` generated it.
pub(crate) fn generated_part<'a>(iri: &'a str, agency: &AgencyId) -> Option<&'a str> {
    let (signer, rest) = iri.strip_prefix("urn:dela:")?.split_once(':')?;
    (signer.parse() == Ok(*agency)).then_some(rest)
}

/// Returns the id that the agency `to` gives the entry that has this IRI at the agency `from`.
pub(crate) fn twin_id(iri: &str, from: &AgencyId, to: &AgencyId) -> EntityId {
    let iri = generated_part(iri, from)
        .map_or(Cow::Borrowed(iri), |rest| format!("urn:dela:{to}:{rest}").into());
    EntityId::of(to, &iri)
}

/// Returns whether a record is the withdrawal of an entry that its agency only listed.
pub(super) fn ends_listing(record: &Record) -> bool {
    record.kind() == RecordKind::Withdrawal
        && Withdrawal::decode(record.body())
            .is_ok_and(|withdrawal| withdrawal.reason == NO_LONGER_LISTED)
}

/// The order of the listings of one dataset. The least counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::query) struct Rank {
    has_left: bool,
    lacks_files: bool,
    listed_at: Timestamp,
    agency: AgencyId,
}

impl VisibleReader {
    /// Returns the rank of an entry, if it is a visible listing.
    pub(in crate::query) fn rank(
        &self,
        agency: &AgencyId,
        entry: &EntityId,
        has_left: bool,
    ) -> Result<Option<Rank>, IndexError> {
        let Some(mark) = self.marks(agency)?.mark(entry) else { return Ok(None) };
        if self.newest(entry)?.is_none_or(|record| dataset_kind(record.kind()).is_none()) {
            return Ok(None);
        }
        let lacks_files = public_editions(self, agency, entry)?.is_none();
        Ok(Some(Rank { has_left, lacks_files, listed_at: mark.listed_at, agency: *agency }))
    }

    /// Returns whether a search shows another entry in place of this one: an earlier listing, or the
    /// listing that has followed a member which has left.
    pub(in crate::query) fn is_duplicate(
        &self,
        agency: &AgencyId,
        iri: &str,
    ) -> Result<bool, IndexError> {
        let listings = self.listings();
        let entry = EntityId::of(agency, iri);
        let marks = self.marks(agency)?;
        let listed_publisher = marks.publisher(&entry);
        if listed_publisher.is_none() && !listings.has_departed(agency) {
            return Ok(false);
        }

        for (other, other_marks) in
            listings.listers(self)?.iter().filter(|(other, _)| other != agency)
        {
            let twin = twin_id(iri, agency, other);
            let Some(twin_publisher) = other_marks.publisher(&twin) else { continue };
            let Some(twin_rank) = self.rank(other, &twin, listings.has_departed(other))? else {
                continue;
            };
            let is_shown_instead = if let Some(listed_publisher) = listed_publisher {
                // Two catalogues may give unnamed datasets the same title.
                let is_coincidence = generated_part(iri, agency).is_some()
                    && !listed_publisher.organisation.is(&twin_publisher.organisation);
                !is_coincidence
                    && Some(twin_rank) < self.rank(agency, &entry, listings.has_departed(agency))?
            } else {
                // A member that has left gives way to a lister that has confirmed it.
                !twin_rank.has_left && twin_publisher.decision(agency) == Some(true)
            };
            if is_shown_instead {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the entries that may become duplicates, or stop being so, when a listing changes.
    pub(in crate::query) fn twins_of(listers: &Listers, record: &Record) -> Vec<EntityId> {
        let agency = record.agency();
        let is_entry =
            dataset_kind(record.kind()).is_some() || record.kind() == RecordKind::Withdrawal;
        if !is_entry {
            return Vec::new();
        }
        let Some(iri) = record.iri().ok().flatten() else { return Vec::new() };

        let mut twins = BTreeSet::new();
        for (lister, marks) in listers {
            if *lister == agency {
                let members = marks.decisions.members.iter().filter(|decision| decision.is_same);
                twins.extend(members.map(|decision| twin_id(&iri, &agency, &decision.member)));
            } else {
                let twin = twin_id(&iri, &agency, lister);
                if marks.is_listed(&twin) {
                    twins.insert(twin);
                }
            }
        }
        twins.into_iter().collect()
    }
}

impl Index {
    /// Returns the member's entry that counts in place of a listing that has given way.
    pub(in crate::query) fn in_place_of_listing(
        &self,
        listing: &EntityId,
    ) -> Result<Option<EntityId>, IndexError> {
        if self.hidden().hides(listing) {
            return Ok(None);
        }
        for (lister, marks) in self.listers()? {
            let Some(entry) = marks.successor(listing) else { continue };
            let Some(record) = self.parts.reader.newest(&entry)? else { continue };
            // A lister can redirect only its own id, which its withdrawal or the IRI proves.
            let iri = record.iri().ok().flatten().unwrap_or_default();
            let is_listers_id = self.reader().newest_position(&lister, listing).is_some()
                || twin_id(&iri, &record.agency(), &lister) == *listing;
            if is_listers_id {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }

    /// Leaves out the records of one IRI that a search would not show.
    pub(in crate::query) fn without_duplicates(
        &self,
        records: Vec<Record>,
    ) -> Result<Vec<Record>, IndexError> {
        let mut kept = Vec::new();
        for record in records {
            let iri = record.iri().ok().flatten().unwrap_or_default();
            if !self.parts.reader.is_duplicate(&record.agency(), &iri)? {
                kept.push(record);
            }
        }
        Ok(kept)
    }

    /// Returns the confirmed member's entry that takes a listed dataset's place, even if the member has
    /// withdrawn it.
    pub(crate) fn confirmed_entry(
        &self,
        lister: &AgencyId,
        publisher: &super::ListedPublisher,
        iri: &str,
    ) -> Result<Option<EntityId>, IndexError> {
        for member in publisher.confirmed().filter(|member| self.is_present(member)) {
            let entry = twin_id(iri, lister, member);
            let listing = EntityId::of(lister, iri);
            if self.has_own_record(member, &entry)?
                && !self.keeps_rows((lister, &listing), (member, &entry))?
            {
                return Ok(Some(entry));
            }
        }
        Ok(None)
    }

    /// Returns whether a member publishes an entry as its own, or has withdrawn it.
    pub(crate) fn has_own_record(
        &self,
        member: &AgencyId,
        entry: &EntityId,
    ) -> Result<bool, IndexError> {
        let record = self.reader().newest_of(member, entry)?;
        Ok(record.is_some_and(|record| !ends_listing(&record))
            && !self.marks(member)?.is_listed(entry))
    }

    /// Returns whether a listing stays because its rows would otherwise leave a combined table. It never
    /// stays against its owner's will: if the member has closed the dataset or removed its files.
    pub(crate) fn keeps_rows(
        &self,
        (lister, listing): (&AgencyId, &EntityId),
        (member, entry): (&AgencyId, &EntityId),
    ) -> Result<bool, IndexError> {
        // An attachment outlasts a file that is down, and a listing that is left out for a time.
        let attachment = self.parts.reader.signed_attachment(lister, *listing)?;
        let mut listing_specifications =
            self.specifications_claiming(&attachment.specifications)?;
        if !self.public_files(lister, listing)?.is_empty() {
            listing_specifications.extend(self.specifications_of(lister, listing)?);
        }
        if listing_specifications.is_empty() {
            return Ok(false);
        }

        let description = self.visible_dataset(member, entry)?;
        let is_closed =
            description.is_none_or(|description| vocabulary::is_restricted(&description));
        if is_closed {
            return Ok(false);
        }

        if self.public_files(member, entry)?.is_empty() {
            // A member that has had a list of files has removed them on purpose.
            let file_list = EntityId::of(member, &Editions::iri(entry));
            let has_had_files = self.reader().newest_position(member, &file_list).is_some();
            return Ok(!has_had_files);
        }

        let member_specifications = self.specifications_of(member, entry)?;
        for specification in &listing_specifications {
            if member_specifications.iter().all(|other| other.id != specification.id)
                || self.lacks_mapping((member, entry), &attachment, specification)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether an agency is a member whose records this node shows.
    pub(crate) fn is_present(&self, agency: &AgencyId) -> bool {
        self.shown_catalogue(agency).is_some() && !self.has_left(agency)
    }
}
