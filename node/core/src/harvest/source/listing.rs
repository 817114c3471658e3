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

    if let Some(names) = &change.publishers {
        new.publishers = validated_names(names, "the number of publishers")?;
    }
    if let Some(names) = &change.excluded_publishers {
        new.excluded_publishers = validated_names(names, "the number of excluded publishers")?;
    }
    Ok(new)
}

/// Trims and sorts a list of publishers' names. An empty list unsets its setting. `count_name` names
/// their number in an error.
fn validated_names(
    names: &[String],
    count_name: &'static str,
) -> Result<Option<Vec<String>>, SourceFault> {
    const NAME_BYTES_MAX: usize = 2 * LISTING_TEXT_BYTES_MAX;
    let to_u32 = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
    let names: BTreeSet<String> = names.iter().map(|name| name.trim().to_owned()).collect();

    if let Some(invalid) = names.iter().find(|name| !(1..=NAME_BYTES_MAX).contains(&name.len())) {
        return Err(SourceFault::OutOfRange {
            name: "the length of a publisher's name",
            found: to_u32(invalid.len()),
            least: 1,
            most: to_u32(NAME_BYTES_MAX),
        });
    }
    let found = to_u32(names.len());
    if found > SELECTORS_MAX {
        return Err(SourceFault::OutOfRange {
            name: count_name,
            found,
            least: 0,
            most: SELECTORS_MAX,
        });
    }
    Ok(if names.is_empty() { None } else { Some(Vec::from_iter(names)) })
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
    pub(super) fn index_of(&self, entry: usize) -> usize {
        self.origins.of_entries[entry]
    }

    /// Returns the largest named publishers other than the agency, among the entries with these indexes.
    pub(in crate::harvest) fn others(
        &self,
        entries: &[Statement],
        is_counted: impl Fn(usize) -> bool,
    ) -> Vec<PublisherCount> {
        let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
        for (position, entry) in entries.iter().enumerate() {
            let publisher_index = self.index_of(position);
            let is_other = !self.is_agency[publisher_index] && !self.origins.is_unnamed[position];
            if entry.kind == RecordKind::Dataset && is_other && is_counted(position) {
                let (name, _) = self.publishers[publisher_index].top();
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
    pub(super) catalogue_publishers: &'a CataloguePublishers,
}

impl Harvest<'_> {
    /// Returns the positions of the datasets.
    pub(super) fn datasets(&self) -> impl Iterator<Item = usize> {
        (0..self.entries.len())
            .filter(|position| self.entries[*position].kind == RecordKind::Dataset)
    }

    fn datasets_with_fate(&self, fates: &[Fate], fate: Fate) -> Vec<usize> {
        self.datasets().filter(|position| fates[*position] == fate).collect()
    }

    pub(super) fn publisher(&self, position: usize) -> &Arc<ListedPublisher> {
        &self.catalogue_publishers.publishers[self.catalogue_publishers.index_of(position)]
    }

    /// Returns whether an entry's publisher is this node's agency or a part of it.
    fn is_by_agency(&self, position: usize) -> bool {
        self.catalogue_publishers.is_agency[self.catalogue_publishers.index_of(position)]
    }

    /// Returns whether an entry is no dataset, and has an access mark. That applies to the links of the
    /// datasets below it.
    fn guards_datasets(&self, position: usize) -> bool {
        let entry = &self.entries[position];
        entry.kind != RecordKind::Dataset && is_marked(entry)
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
        let catalogue_publishers = CataloguePublishers::find(index, entries, self.address)?;
        let ids: Vec<EntityId> = entries.iter().map(|entry| entry.entity(&index.own())).collect();
        let harvest = Harvest { entries, ids: &ids, catalogue_publishers: &catalogue_publishers };
        let choice = self.choose(&harvest);
        let (mut fates, superseded) = self.decide_fates(&harvest, &choice, &marks)?;

        let attachments = index.own_attachments()?.into_iter();
        let attachments =
            attachments.map(|(_, attachment)| (attachment.dataset, attachment)).collect();
        let published_fate = if self.is_listed() { Fate::Listed } else { Fate::Own };
        let wanted = harvest.datasets_with_fate(&fates, published_fate);
        let Doubles { repeated, moved } =
            self.find_doubles(&harvest, &wanted, &marks, &attachments)?;
        for position in repeated {
            fates[position] = Fate::Repeated;
        }

        let mut selection = Selection {
            publishers: self.summarise_publishers(&harvest, &fates, choice.unmatched),
            meanings: choice.meanings,
            moved,
            attachments,
            ..self.marks_and_dropped(&marks, &harvest, &fates)
        };
        selection.dropped.extend(superseded);

        let with_fates = entries.iter_mut().zip(&ids).zip(&fates);
        let own_entries =
            with_fates.filter(|(_, fate)| **fate == Fate::Own).map(|(entry, _)| entry);
        add_specifications(own_entries, &selection)?;

        let mut fates = fates.into_iter();
        entries.retain(|_| matches!(fates.next(), Some(Fate::Own | Fate::Listed)));
        Ok(selection)
    }

    pub(super) fn is_listed(&self) -> bool {
        self.settings.listed == Some(true)
    }

    /// Returns the fate of each entry, and the old ids of the listings that members have superseded.
    fn decide_fates(
        &self,
        harvest: &Harvest<'_>,
        choice: &Choice,
        marks: &Marks,
    ) -> Result<(Vec<Fate>, Vec<EntityId>), PublishError> {
        let mut facts =
            if self.is_listed() { Some(self.listing_facts(marks, harvest)?) } else { None };

        let mut fates = Vec::new();
        for position in 0..harvest.entries.len() {
            let is_guard = harvest.guards_datasets(position);
            let is_wanted =
                is_guard || choice.is_selected[harvest.catalogue_publishers.index_of(position)];
            fates.push(match &facts {
                _ if !is_wanted || choice.excluded.contains(&position) => Fate::Excluded,
                Some(facts) => self.fate_in_listed_source(facts, harvest, position, is_guard)?,
                None => Fate::Own,
            });
        }

        let superseded = match &mut facts {
            Some(facts) => self.follow_to_members(facts, harvest, &mut fates)?,
            None => Vec::new(),
        };
        Ok((fates, superseded))
    }

    fn summarise_publishers(
        &self,
        harvest: &Harvest<'_>,
        fates: &[Fate],
        unmatched: Vec<String>,
    ) -> SourcePublishers {
        let mut summary = SourcePublishers::default();
        if self.is_listed() || !unmatched.is_empty() {
            let mut counts = count_fates(harvest, fates);
            counts.unmatched = unmatched;
            summary.listing = Some(counts);
        }
        // Until staff say whose catalogue it is, they are shown the other publishers in it.
        if self.settings.listed.is_none() {
            let is_own = |position: usize| fates[position] == Fate::Own;
            summary.other_publishers = harvest.catalogue_publishers.others(harvest.entries, is_own);
        }
        summary
    }

    /// Decides again about listed datasets that a member has under their new IRIs, as if the IRIs had not
    /// changed. Returns the old ids of those that are no longer listed.
    fn follow_to_members(
        &self,
        facts: &mut ListingFacts<'_>,
        harvest: &Harvest<'_>,
        fates: &mut [Fate],
    ) -> Result<Vec<EntityId>, PublishError> {
        let of_members = harvest.datasets_with_fate(fates, Fate::OfMember);
        let new_id_by_old = self.find_moved(harvest, &of_members, facts.marks)?;
        facts.renamed = new_id_by_old.values().copied().collect();

        let mut still_listed = BTreeSet::new();
        for position in of_members {
            let id = &harvest.ids[position];
            if !facts.renamed.contains(id) {
                continue;
            }
            let is_guard = harvest.guards_datasets(position);
            fates[position] = self.fate_in_listed_source(facts, harvest, position, is_guard)?;
            if fates[position] == Fate::Listed {
                still_listed.insert(*id);
            }
        }
        let superseded = new_id_by_old.into_iter().filter(|(_, new)| !still_listed.contains(new));
        Ok(superseded.map(|(old, _)| old).collect())
    }

    fn listing_facts<'m>(
        &self,
        marks: &'m Marks,
        harvest: &Harvest<'_>,
    ) -> Result<ListingFacts<'m>, PublishError> {
        let index = self.publisher.index();
        let members = index.member_identities()?;
        let publishers = harvest.catalogue_publishers.publishers.iter();
        let member_of =
            publishers.map(|publisher| index.member_behind(publisher, &members)).collect();
        let own_sources = self.publisher.shares().of_kind(|kind| kind == ShareKind::Own);

        let is_published_as_own = |id: &EntityId| {
            self.share.contains(id) && self.held.kind(id).is_some() && !marks.is_listed(id)
        };
        let mut entries = harvest.ids.iter().enumerate();
        let keeps_own =
            entries.any(|(position, id)| harvest.is_by_agency(position) && is_published_as_own(id));
        Ok(ListingFacts {
            marks,
            members,
            member_of,
            own_sources,
            keeps_own,
            renamed: BTreeSet::new(),
        })
    }

    fn fate_in_listed_source(
        &self,
        facts: &ListingFacts<'_>,
        harvest: &Harvest<'_>,
        position: usize,
        is_guard: bool,
    ) -> Result<Fate, PublishError> {
        let index = self.publisher.index();
        let entry = &harvest.entries[position];
        let id = &harvest.ids[position];

        // A listed source never changes an entry that the agency has published in another way.
        let is_published = self.held.kind(id).is_some();
        let is_published_by_hand =
            is_published && !self.share.contains(id) && !facts.marks.is_listed(id);
        if is_published_by_hand || facts.own_sources.contains(id) {
            return Ok(Fate::OfMember);
        }
        if harvest.is_by_agency(position) && facts.keeps_own {
            return Ok(Fate::Own);
        }
        if is_guard {
            return Ok(Fate::Listed);
        }
        if harvest.is_by_agency(position) || is_table_api_of_member(index, entry) {
            return Ok(Fate::OfMember);
        }

        // A listing that has given way stays away after the member's withdrawal has expired.
        let is_listed_now = is_published || facts.renamed.contains(id);
        let publisher = harvest.publisher(position);
        let is_confirmed = publisher.confirmed().any(|member| index.is_present(member));
        let earlier_successor = if is_confirmed { facts.marks.successor(id) } else { None };
        let members_entry = index.confirmed_entry(&index.own(), publisher, &entry.iri)?;
        if let Some(successor) = members_entry.or(earlier_successor) {
            let was_listed = is_listed_now || earlier_successor.is_some();
            return Ok(if was_listed { Fate::Yields(successor) } else { Fate::OfMember });
        }

        if is_listed_now || !self.member_has_entry(facts, harvest, position)? {
            Ok(Fate::Listed)
        } else {
            Ok(Fate::OfMember)
        }
    }

    /// Returns whether another member has exported an entry to the source, or publishes its twin.
    fn member_has_entry(
        &self,
        facts: &ListingFacts<'_>,
        harvest: &Harvest<'_>,
        position: usize,
    ) -> Result<bool, PublishError> {
        let index = self.publisher.index();
        let own_agency = index.own();
        let iri = &harvest.entries[position].iri;

        // A portal has the datasets that members have exported to it.
        let generator =
            iri.strip_prefix("urn:dela:").and_then(|rest| rest.split(':').next()?.parse().ok());
        let is_exported = facts
            .members
            .iter()
            .any(|(member, _)| Some(*member) == generator && *member != own_agency);

        let Some(member) = facts.member_of[harvest.catalogue_publishers.index_of(position)] else {
            return Ok(is_exported);
        };
        let twin = twin_id(iri, &own_agency, &member);
        let twin_replaces_listing = index.has_own_record(&member, &twin)?
            && !index.keeps_rows((&own_agency, &harvest.ids[position]), (&member, &twin))?;
        Ok(is_exported || twin_replaces_listing)
    }

    /// Returns a selection that has only the changes of marks, and the entries that are left out.
    fn marks_and_dropped(&self, marks: &Marks, harvest: &Harvest<'_>, fates: &[Fate]) -> Selection {
        let listed_sources = self.publisher.shares().of_kind(|kind| kind != ShareKind::Own);
        let mut selection = Selection::default();
        for (position, (id, fate)) in harvest.ids.iter().zip(fates).enumerate() {
            let publisher = || Arc::clone(harvest.publisher(position));
            match fate {
                Fate::Listed => {
                    let is_dataset = harvest.entries[position].kind == RecordKind::Dataset;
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

fn count_fates(harvest: &Harvest<'_>, fates: &[Fate]) -> ListingCounts {
    let mut counts = ListingCounts::default();
    let mut organisations = BTreeSet::new();
    for position in harvest.datasets() {
        match fates[position] {
            Fate::Listed => {
                counts.datasets += 1;
                counts.unnamed +=
                    u64::from(harvest.catalogue_publishers.origins.is_unnamed[position]);
                let (_, organisation) = harvest.publisher(position).top();
                organisations.insert(&organisation.key);
            }
            Fate::Excluded => counts.excluded += 1,
            Fate::Repeated => counts.repeated += 1,
            Fate::Own | Fate::OfMember | Fate::Yields(_) => counts.of_members += 1,
        }
    }
    counts.organisations = organisations.len() as u64;
    counts
}
