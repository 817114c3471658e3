//! Change events, in the order in which this node received them.
//!
//! Invariant: a change to a dataset's files or schemas is an event of that dataset.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::{Event, EventDetails, EventKind, EventList, Extended};
use dela_protocol::dcat::Resource;
use dela_protocol::edition::Editions;
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Withdrawal};
use dela_protocol::table_details::TableDetails;
use dela_protocol::table_schema::FileSchemas;
use dela_store::Change;

use super::agencies::description;
use super::datasets::dataset_kind;
use super::datasets::is_outside_catalogue;
use super::{Index, IndexError};

/// How many changes are scanned for the latest events. An agency that has been inactive for this
/// many changes by others has no recent events.
const SCANNED_BACK_MAX: u64 = 2_000;

/// The batch size for scanning backwards. Most requests need only one batch.
const CHANGES_PER_STEP: u64 = 100;

/// A batch of events, with the cursor for the next one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Events {
    /// The events, in order.
    pub events: Vec<Event>,
    /// The number of the last change that was read, even if it produced no event. Continue after
    /// it.
    pub through: u64,
    /// Whether more changes may be available already.
    pub more: bool,
}

impl Index {
    /// Returns the number of the newest change.
    pub fn last_change(&self) -> Result<u64, IndexError> {
        Ok(self.parts.reader.last_change()?)
    }

    /// Returns the number of the oldest change in the log.
    pub fn first_change(&self) -> Result<u64, IndexError> {
        Ok(self.parts.reader.first_change()?)
    }

    /// Returns the events for up to `limit` changes after change `after`. Each event describes the
    /// entry's current state.
    pub fn events_after(&self, after: u64, limit: usize) -> Result<Events, IndexError> {
        let oldest = self.parts.reader.first_change()?;
        if after.saturating_add(1) < oldest {
            return Err(IndexError::CursorTooOld { after, oldest });
        }
        let newest = self.last_change()?;
        if after > newest {
            return Err(IndexError::CursorUnknown { after, newest });
        }
        let changes = self.parts.reader.changes_after(after, limit)?;
        let through = changes.last().map_or(after, |change| change.number);
        let more = changes.len() == limit;
        let mut events = Vec::with_capacity(changes.len());
        for (change, created) in self.merge_by_entry(changes)? {
            events.extend(self.event(&change, created)?);
        }
        Ok(Events { events, through, more })
    }

    /// Like [`Self::events_after`], with the event numbers that clients see. After 0 comes the
    /// oldest change in the log. Without `after`, it returns only the current position.
    #[doc(hidden)]
    pub fn numbered_events(&self, after: Option<u64>, limit: usize) -> Result<Events, IndexError> {
        let event_number = |change| self.reader().event_number(change);
        let newest = event_number(self.last_change()?);
        let change = match after {
            None => return Ok(Events { events: Vec::new(), through: newest, more: false }),
            Some(0) => self.first_change()?.saturating_sub(1),
            Some(after) => {
                let change = self.reader().change_of_event(after);
                change.ok_or(IndexError::CursorUnknown { after, newest })?
            }
        };
        let mut batch = self.events_after(change, limit).map_err(|error| match error {
            IndexError::CursorTooOld { after, oldest } => IndexError::CursorTooOld {
                after: event_number(after),
                oldest: event_number(oldest),
            },
            other => other,
        })?;
        self.renumber(&mut batch.events, &mut batch.through);
        Ok(batch)
    }

    /// Like [`Self::latest_events`], with the event numbers that clients see.
    #[doc(hidden)]
    pub fn latest_numbered_events(
        &self,
        agency: Option<&AgencyId>,
        limit: usize,
    ) -> Result<EventList, IndexError> {
        let mut list = self.latest_events(agency, limit)?;
        self.renumber(&mut list.events, &mut list.through);
        Ok(list)
    }

    fn renumber(&self, events: &mut [Event], through: &mut u64) {
        for number in events.iter_mut().map(|event| &mut event.number).chain([through]) {
            *number = self.reader().event_number(*number);
        }
    }

    /// Returns one change for each entry and publication, in order, and whether it created the entry.
    fn merge_by_entry(&self, changes: Vec<Change>) -> Result<Vec<(Change, bool)>, IndexError> {
        let creations = self.creations(&changes)?;
        let mut merged: BTreeMap<_, (Change, bool)> = BTreeMap::new();
        for change in changes {
            let Some(entity) = self.entry_of(&change)? else { continue };
            let entry_and_time = (entity, change.at);
            let creates_entry = entity == change.entity && creations.contains(&change.number);
            let was_created = merged.get(&entry_and_time).is_some_and(|(_, created)| *created);
            let created = creates_entry || was_created;
            merged.insert(entry_and_time, (Change { entity, ..change }, created));
        }
        let mut merged: Vec<_> = merged.into_values().collect();
        merged.sort_by_key(|(change, _)| change.number);
        Ok(merged)
    }

    /// Returns the entry that a change concerns: the dataset, for a record about its files.
    fn entry_of(&self, change: &Change) -> Result<Option<EntityId>, IndexError> {
        let record = self.reader().newest(&change.entity)?;
        let Some(record) = record.filter(|record| dataset_kind(record.kind()).is_none()) else {
            return Ok(Some(change.entity));
        };
        let iri = record.iri().ok().flatten().unwrap_or_default();
        let dataset = Editions::dataset_of(&iri)
            .or_else(|| FileSchemas::dataset_of(&iri))
            .or_else(|| FileGrouping::of(&record).map(|grouping| grouping.dataset))
            .or_else(|| TableDetails::of(&record).map(|details| details.dataset))
            .or_else(|| record.file_schemas().map(|schemas| schemas.dataset));
        let Some(dataset) = dataset else { return Ok(Some(change.entity)) };
        // An agency can sign such a record about any id.
        let is_its_own = self.reader().agency_of(&dataset) == Some(change.agency);
        Ok((is_its_own && !self.hidden().hides(&dataset)).then_some(dataset))
    }

    /// Returns the latest event of each entry, newest first, for one agency or for all. Scans at
    /// most `SCANNED_BACK_MAX` changes.
    pub fn latest_events(
        &self,
        agency: Option<&AgencyId>,
        limit: usize,
    ) -> Result<EventList, IndexError> {
        self.demand_ready()?;
        let through = self.last_change()?;
        let scan_floor = through.saturating_sub(SCANNED_BACK_MAX);

        // The log is read backwards, in batches.
        let mut batch_last = through;
        let mut seen = BTreeSet::new();
        let mut events = Vec::new();
        while batch_last > scan_floor && events.len() < limit {
            let batch_floor = batch_last.saturating_sub(CHANGES_PER_STEP).max(scan_floor);
            let count = usize::try_from(batch_last - batch_floor).unwrap_or(usize::MAX);
            let mut changes = self.parts.reader.changes_after(batch_floor, count)?;
            changes.retain(|change| {
                change.number <= batch_last && agency.is_none_or(|agency| *agency == change.agency)
            });
            for (change, created) in self.merge_by_entry(changes)?.iter().rev() {
                if events.len() < limit && seen.insert(change.entity) {
                    events.extend(self.event(change, *created)?);
                }
            }
            batch_last = batch_floor;
        }
        Ok(EventList { events, through })
    }

    /// Adds to events the kind of record that each is about.
    pub fn with_details(
        &self,
        events: Vec<Event>,
    ) -> Result<Vec<Extended<Event, EventDetails>>, IndexError> {
        let detailed = events.into_iter().map(|base| {
            let mut more = EventDetails::default();
            if base.event == EventKind::Published {
                let record = self.parts.reader.newest(&base.id)?;
                more.kind = record.and_then(|record| dataset_kind(record.kind()));
            }
            Ok(Extended { base, more })
        });
        detailed.collect()
    }

    fn event(&self, change: &Change, created: bool) -> Result<Option<Event>, IndexError> {
        let record = self.parts.reader.newest(&change.entity)?;
        if self.hidden().of(&change.entity).is_some_and(|hidden| is_outside_catalogue(&hidden.iri))
        {
            return Ok(None);
        }

        let (event, iri, title) = match &record {
            // The agency started a new epoch without it, or its withdrawal has been pruned.
            None => (EventKind::Withdrawn, String::new(), String::new()),
            Some(record) if record.kind() == RecordKind::Withdrawal => {
                let iri = Withdrawal::decode(record.body()).map(|withdrawal| withdrawal.iri);
                let iri = iri.unwrap_or_default();
                if is_outside_catalogue(&iri) {
                    return Ok(None);
                }
                (EventKind::Withdrawn, iri, String::new())
            }
            Some(record) if dataset_kind(record.kind()).is_some() => {
                let Some(description) = description(record)? else { return Ok(None) };
                let resource = Resource::of(&description);
                let title = resource.title_in(&["sv", "en"]).unwrap_or_default().to_owned();
                (EventKind::Published, resource.iri, title)
            }
            // The record is not a catalogue entry, or is of a kind that this version does not know.
            Some(_) => return Ok(None),
        };

        Ok(Some(Event {
            number: change.number,
            at: change.at,
            event,
            created: created && event == EventKind::Published,
            agency: change.agency,
            agency_name: self.profile(&change.agency)?.name,
            id: change.entity,
            iri,
            title,
        }))
    }
}
