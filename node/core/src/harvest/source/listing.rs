//! Decides, for each entry of a harvest, whether it is the agency's own, is listed, or is left out.
//!
//! Invariants:
//! - A source that nobody has marked as listed publishes every selected entry as the agency's own.
//! - A listed source never changes one of the agency's own entries that it did not publish.
//! - An entry that is already listed stays, unless it repeats another, or the operator excludes it or
//!   confirms its publisher.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::export::national;
use dela_catalogue::organisation::Organisation;
use dela_catalogue::origins::{self, Origins};
use dela_protocol::api::{ListingCounts, ListingSettings, PublisherCount, SourcePublishers};
use dela_protocol::description::Description;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::LISTING_TEXT_BYTES_MAX;
use dela_protocol::listing::Attachment;
use dela_protocol::record::{RecordKind, Statement};

use super::SourceFault;
use super::choice::{Choice, Meanings};
use super::doubles::Doubles;
use crate::publish::community::specifications::with_conforms_to;
use crate::publish::descriptions::shares::SourceEntities;
use crate::publish::listing::MarkChanges;
use crate::publish::{PublishError, PublishedEntries, Publisher, ShareKind, is_marked};
use crate::query::listings::identity::DatasetKeys;
use crate::query::listings::twins::twin_id;
use crate::query::listings::{ListedPublisher, Marks};
use crate::query::{Index, IndexError};

/// The most selected, and the most excluded, publishers of a source: all of Sweden's.
const SELECTORS_MAX: u32 = 500;

/// How many other publishers a warning or a preview names.
const OTHERS_MAX: usize = 10;

/// Applies a change to a source's settings.
pub(super) fn merged(
    old: &ListingSettings,
    change: &ListingSettings,
) -> Result<ListingSettings, SourceFault> {
    let mut new = old.clone();
    new.listed = change.listed.or(old.listed);
    new.copy_files = change.copy_files.or(old.copy_files);

    for (name, list, given) in [
        ("the number of publishers", &mut new.publishers, &change.publishers),
        (
            "the number of excluded publishers",
            &mut new.excluded_publishers,
            &change.excluded_publishers,
        ),
    ] {
        let Some(given) = given else { continue };
        let names: BTreeSet<String> = given.iter().map(|name| name.trim().to_owned()).collect();
        let invalid_length = names
            .iter()
            .map(String::len)
            .find(|bytes| !(1..=2 * LISTING_TEXT_BYTES_MAX).contains(bytes));

        let number = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        if let Some(bytes) = invalid_length {
            let most = number(2 * LISTING_TEXT_BYTES_MAX);
            return Err(SourceFault::OutOfRange {
                name: "the length of a publisher's name",
                found: number(bytes),
                least: 1,
                most,
            });
        }
        if number(names.len()) > SELECTORS_MAX {
            return Err(SourceFault::OutOfRange {
                name,
                found: number(names.len()),
                least: 0,
                most: SELECTORS_MAX,
            });
        }
        *list = if names.is_empty() { None } else { Some(Vec::from_iter(names)) };
    }
    Ok(new)
}

/// The organisations in a catalogue.
pub(in crate::harvest) struct CataloguePublishers {
    origins: Origins,
    /// One for each distinct origin.
    publishers: Vec<Arc<ListedPublisher>>,
    /// For each of them, whether it is this node's agency or a part of it.
    is_agency: Vec<bool>,
}

impl CataloguePublishers {
    pub(in crate::harvest) fn find(
        index: &Index,
        entries: &[Statement],
        address: &str,
    ) -> Result<Self, IndexError> {
        let mut origins = origins::find(entries, address);
        let publishers = ListedPublisher::resolve(
            core::mem::take(&mut origins.distinct),
            &index.own_marks()?.decisions,
        );
        let agency = index.organisation(&index.own())?;
        let is_agency = publishers.iter().map(|publisher| publisher.top().1.is(&agency)).collect();
        Ok(Self { origins, publishers, is_agency })
    }

    pub(super) fn publishers(&self) -> &[Arc<ListedPublisher>] {
        &self.publishers
    }

    /// Returns the index of an entry's publisher.
    pub(super) fn of(&self, entry: usize) -> usize {
        self.origins.of_entries[entry]
    }

    /// Returns the largest named publishers other than the agency, among the entries with these indexes.
    pub(in crate::harvest) fn others(
        &self,
        entries: &[Statement],
        is_counted: impl Fn(usize) -> bool,
    ) -> Vec<PublisherCount> {
        let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
        for (at, entry) in entries.iter().enumerate() {
            let is_other = !self.is_agency[self.of(at)] && !self.origins.is_unnamed[at];
            if entry.kind == RecordKind::Dataset && is_other && is_counted(at) {
                let (name, _) = self.publishers[self.of(at)].top();
                *counts.entry(name).or_default() += 1;
            }
        }

        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, datasets)| Reverse(*datasets));
        let largest = counts.into_iter().take(OTHERS_MAX).map(|(name, datasets)| {
            let mut count = PublisherCount::default();
            name.clone_into(&mut count.name);
            count.datasets = datasets;
            count
        });
        largest.collect()
    }
}

/// The entries of a harvest, with their ids and their publishers.
pub(super) struct Harvest<'a> {
    pub(super) entries: &'a [Statement],
    pub(super) ids: &'a [EntityId],
    pub(super) found: &'a CataloguePublishers,
}

impl Harvest<'_> {
    /// Returns the positions of the datasets.
    pub(super) fn datasets(&self) -> impl Iterator<Item = usize> {
        (0..self.entries.len())
            .filter(|position| self.entries[*position].kind == RecordKind::Dataset)
    }

    pub(super) fn publisher(&self, position: usize) -> &Arc<ListedPublisher> {
        &self.found.publishers[self.found.of(position)]
    }

    pub(super) fn keys(&self, position: usize) -> DatasetKeys {
        let description = Description::decode(&self.entries[position].body);
        description.map_or_default(|description| DatasetKeys::of(&description))
    }
}

/// The decision about one entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Own,
    Listed,
    /// The choice of publishers leaves it out.
    Excluded,
    /// It is left out because the agency lists the same dataset under another IRI.
    Repeated,
    /// It is left out because the agency or another member has it.
    OfMember,
    /// It is left out for this entry of a confirmed member.
    Yields(EntityId),
}

/// A harvest's entries, after the source's settings have been applied.
#[derive(Debug, Default)]
pub(super) struct Selection {
    /// The entries that the source has, but that are left out. They are withdrawn without a grace period.
    pub(super) dropped: BTreeSet<EntityId>,
    pub(super) marks: MarkChanges,
    pub(super) publishers: SourcePublishers,
    pub(super) meanings: Meanings,
    /// The missing datasets that the harvest has under a new IRI, each with its new id.
    pub(super) moved: BTreeMap<EntityId, EntityId>,
    /// The attachments of the agency's datasets.
    pub(super) attachments: BTreeMap<EntityId, Attachment>,
}

impl Selection {
    /// Returns the attachments that follow their datasets to new IRIs.
    pub(super) fn moved_attachments(&self) -> Vec<Attachment> {
        let unattached = self.moved.iter().filter(|(_, new)| !self.attachments.contains_key(new));
        let moved = unattached.filter_map(|(old, new)| {
            let mut attachment = self.attachments.get(old)?.clone();
            attachment.dataset = *new;
            Some((*new, attachment))
        });
        moved.collect::<BTreeMap<_, _>>().into_values().collect()
    }
}

/// A source, and the state of the catalogue that it is harvested into.
pub(super) struct Selector<'a> {
    pub(super) publisher: &'a Publisher,
    pub(super) address: &'a str,
    pub(super) settings: &'a ListingSettings,
    /// The entries that the source had before.
    pub(super) share: &'a BTreeSet<EntityId>,
    /// Those of them that it still names, but does not describe whole.
    pub(super) unread: &'a BTreeSet<EntityId>,
    pub(super) meanings: &'a Meanings,
    pub(super) held: &'a PublishedEntries,
}

/// The facts that decide the fates in a listed source.
struct ListingFacts<'a> {
    marks: &'a Marks,
    members: Vec<(AgencyId, Organisation)>,
    /// For each publisher, the member that it is.
    member_of: Vec<Option<AgencyId>>,
    own_sources: SourceEntities,
    /// Whether the source published the agency's own datasets before it was marked. It then goes on.
    keeps_own: bool,
    /// The entries that are published under an earlier IRI.
    renamed: BTreeSet<EntityId>,
}

impl Selector<'_> {
    /// Removes the entries that are left out from a harvest. Reads the disk.
    pub(super) fn select(&self, entries: &mut Vec<Statement>) -> Result<Selection, PublishError> {
        let index = self.publisher.index();
        let marks = index.own_marks()?;
        let found = CataloguePublishers::find(index, entries, self.address)?;
        let ids: Vec<EntityId> = entries.iter().map(|entry| entry.entity(&index.own())).collect();
        let harvest = Harvest { entries, ids: &ids, found: &found };
        let Choice { is_selected, excluded, unmatched, meanings } = self.choose(&harvest);

        let is_listed = self.settings.listed == Some(true);
        let mut facts = if is_listed { Some(self.facts(&marks, &found, &ids)?) } else { None };
        let mut fates = Vec::new();
        for (at, (entry, id)) in entries.iter().zip(&ids).enumerate() {
            // Its access mark applies to the links of the datasets below it.
            let is_guard = entry.kind != RecordKind::Dataset && is_marked(entry);
            let fate = match &facts {
                _ if !is_selected[found.of(at)] && !is_guard => Fate::Excluded,
                _ if excluded.contains(&at) => Fate::Excluded,
                Some(facts) => self.fate(facts, (&found, found.of(at)), (entry, id), is_guard)?,
                None => Fate::Own,
            };
            fates.push(fate);
        }
        let superseded = match &mut facts {
            Some(facts) => self.follow_to_members(facts, &harvest, &mut fates)?,
            None => Vec::new(),
        };

        let attachments = index.own_attachments()?.into_iter();
        let attachments =
            attachments.map(|(_, attachment)| (attachment.dataset, attachment)).collect();
        let usual = if is_listed { Fate::Listed } else { Fate::Own };
        let wanted: Vec<usize> = harvest.datasets().filter(|at| fates[*at] == usual).collect();
        let Doubles { repeated, moved } =
            self.find_doubles(&harvest, &wanted, &marks, &attachments)?;
        for position in repeated {
            fates[position] = Fate::Repeated;
        }

        let selection = self.selection(&marks, &found, (entries, &ids), &fates);
        let mut selection = Selection { meanings, moved, attachments, ..selection };
        selection.dropped.extend(superseded);
        if is_listed || !unmatched.is_empty() {
            let mut counts = counts(&found, entries, &fates);
            counts.unmatched = unmatched;
            selection.publishers.listing = Some(counts);
        }
        if self.settings.listed.is_none() {
            selection.publishers.other_publishers =
                found.others(entries, |at| fates[at] == Fate::Own);
        }

        let own = entries.iter_mut().zip(&ids).zip(&fates).filter(|(_, fate)| **fate == Fate::Own);
        add_specifications(own.map(|(entry, _)| entry), &selection)?;

        let mut fates = fates.into_iter();
        entries.retain(|_| matches!(fates.next(), Some(Fate::Own | Fate::Listed)));
        Ok(selection)
    }

    /// Decides again about listed datasets that a member has under their new IRIs, as if the IRIs had not
    /// changed. Returns the old ids of those that are no longer listed.
    fn follow_to_members(
        &self,
        facts: &mut ListingFacts<'_>,
        harvest: &Harvest<'_>,
        fates: &mut [Fate],
    ) -> Result<Vec<EntityId>, PublishError> {
        let of_members: Vec<usize> =
            harvest.datasets().filter(|at| fates[*at] == Fate::OfMember).collect();
        let moved = self.find_moved(harvest, &of_members, facts.marks)?;
        facts.renamed = moved.values().copied().collect();

        let mut still_listed = BTreeSet::new();
        for at in of_members {
            let id = &harvest.ids[at];
            if !facts.renamed.contains(id) {
                continue;
            }
            let publisher = (harvest.found, harvest.found.of(at));
            fates[at] = self.fate(facts, publisher, (&harvest.entries[at], id), false)?;
            if fates[at] == Fate::Listed {
                still_listed.insert(*id);
            }
        }
        let superseded = moved.into_iter().filter(|(_, new)| !still_listed.contains(new));
        Ok(superseded.map(|(old, _)| old).collect())
    }

    fn facts<'m>(
        &self,
        marks: &'m Marks,
        found: &CataloguePublishers,
        ids: &[EntityId],
    ) -> Result<ListingFacts<'m>, PublishError> {
        let index = self.publisher.index();
        let members = index.member_identities()?;
        let member_of = found
            .publishers
            .iter()
            .map(|publisher| index.member_behind(publisher, &members))
            .collect();
        let own_sources = self.publisher.shares().of_kind(|kind| kind == ShareKind::Own);

        let keeps_own = ids.iter().enumerate().any(|(at, id)| {
            found.is_agency[found.of(at)]
                && self.share.contains(id)
                && self.held.kind(id).is_some()
                && !marks.is_listed(id)
        });
        Ok(ListingFacts {
            marks,
            members,
            member_of,
            own_sources,
            keeps_own,
            renamed: BTreeSet::new(),
        })
    }

    fn fate(
        &self,
        facts: &ListingFacts<'_>,
        (found, publisher_index): (&CataloguePublishers, usize),
        (entry, id): (&Statement, &EntityId),
        is_guard: bool,
    ) -> Result<Fate, PublishError> {
        let index = self.publisher.index();
        let own = index.own();
        let is_published = self.held.kind(id).is_some();
        let is_by_hand = is_published && !self.share.contains(id) && !facts.marks.is_listed(id);
        if is_by_hand || facts.own_sources.contains(id) {
            return Ok(Fate::OfMember);
        }
        if found.is_agency[publisher_index] && facts.keeps_own {
            return Ok(Fate::Own);
        }
        let is_published = is_published || facts.renamed.contains(id);
        if is_guard {
            return Ok(Fate::Listed);
        }
        if found.is_agency[publisher_index] || is_table_api_of_member(index, entry) {
            return Ok(Fate::OfMember);
        }

        // A listing that has given way stays away after the member's withdrawal has expired.
        let publisher = &found.publishers[publisher_index];
        let is_confirmed = publisher.confirmed().any(|member| index.is_present(member));
        let earlier = if is_confirmed { facts.marks.successor(id) } else { None };
        if let Some(successor) = index.confirmed_entry(&own, publisher, &entry.iri)?.or(earlier) {
            let was_listed = is_published || earlier.is_some();
            return Ok(if was_listed { Fate::Yields(successor) } else { Fate::OfMember });
        }
        if is_published {
            return Ok(Fate::Listed);
        }

        // A portal has the datasets that members have exported to it.
        let generator = entry
            .iri
            .strip_prefix("urn:dela:")
            .and_then(|rest| rest.split(':').next()?.parse().ok());
        let is_exported =
            facts.members.iter().any(|(member, _)| Some(*member) == generator && *member != own);
        let member_has_twin = match facts.member_of[publisher_index] {
            Some(member) => {
                let twin = twin_id(&entry.iri, &own, &member);
                index.has_own_record(&member, &twin)?
                    && !index.keeps_rows((&own, id), (&member, &twin))?
            }
            None => false,
        };
        Ok(if is_exported || member_has_twin { Fate::OfMember } else { Fate::Listed })
    }

    fn selection(
        &self,
        marks: &Marks,
        found: &CataloguePublishers,
        (entries, ids): (&[Statement], &[EntityId]),
        fates: &[Fate],
    ) -> Selection {
        let listed_sources = self.publisher.shares().of_kind(|kind| kind != ShareKind::Own);
        let mut selection = Selection::default();
        for (at, (id, fate)) in ids.iter().zip(fates).enumerate() {
            let publisher = || Arc::clone(&found.publishers[found.of(at)]);
            match fate {
                Fate::Listed => {
                    let is_dataset = entries[at].kind == RecordKind::Dataset;
                    selection.marks.listed.insert(*id, (publisher(), is_dataset));
                }
                // A source from an old backup does not know that it was marked, so it clears nothing.
                Fate::Own if self.settings.listed.is_none() && !listed_sources.contains(id) => {}
                Fate::Own => {
                    let has_mark = marks.is_listed(id) || marks.successor(id).is_some();
                    if has_mark {
                        selection.marks.cleared.insert(*id);
                    }
                }
                Fate::Yields(successor) => {
                    selection.marks.yielded.insert(*id, (publisher(), *successor));
                    selection.dropped.insert(*id);
                }
                Fate::Excluded | Fate::Repeated | Fate::OfMember => {
                    selection.dropped.insert(*id);
                }
            }
        }

        selection
    }
}

/// Returns whether an entry is the service that a member's export has added for one of its tables.
fn is_table_api_of_member(index: &Index, entry: &Statement) -> bool {
    let dataset = national::dataset_of_table_api(&entry.iri);
    dataset.is_some_and(|dataset| index.reader().agency_of(&dataset).is_some())
}

/// Lets the agency's own datasets name the specifications that staff have attached them to. Every release
/// reads that, while only a listing's attachment is read from its own record.
fn add_specifications<'a>(
    entries: impl Iterator<Item = (&'a mut Statement, &'a EntityId)>,
    selection: &Selection,
) -> Result<(), PublishError> {
    let moved = selection.moved_attachments();
    let mut attachments: BTreeMap<_, _> = selection.attachments.iter().collect();
    attachments.extend(moved.iter().map(|attachment| (&attachment.dataset, attachment)));

    for (entry, id) in entries {
        let Some(attachment) = attachments.get(id) else { continue };
        let Ok(description) = Description::decode(&entry.body) else { continue };
        let joined = with_conforms_to(description, &attachment.specifications)?;
        *entry = Statement::describe(entry.kind, &joined);
    }
    Ok(())
}

fn counts(found: &CataloguePublishers, entries: &[Statement], fates: &[Fate]) -> ListingCounts {
    let mut counts = ListingCounts::default();
    let mut organisations = BTreeSet::new();
    for (at, (entry, fate)) in entries.iter().zip(fates).enumerate() {
        match fate {
            _ if entry.kind != RecordKind::Dataset => {}
            Fate::Listed => {
                counts.datasets += 1;
                counts.unnamed += u64::from(found.origins.is_unnamed[at]);
                organisations.insert(&found.publishers[found.of(at)].top().1.key);
            }
            Fate::Excluded => counts.excluded += 1,
            Fate::Repeated => counts.repeated += 1,
            Fate::Own | Fate::OfMember | Fate::Yields(_) => counts.of_members += 1,
        }
    }
    counts.organisations = organisations.len() as u64;
    counts
}
