//! Change events, in the order in which this node received them.

use std::collections::BTreeSet;

use dela_protocol::api::{Event, EventDetails, EventKind, EventList, Extended};
use dela_protocol::dcat::Resource;
use dela_protocol::id::AgencyId;
use dela_protocol::record::{RecordKind, Withdrawal};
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
        let creations = self.creations(&changes)?;
        let mut events = Vec::with_capacity(changes.len());
        for change in &changes {
            events.extend(self.event(change, creations.contains(&change.number))?);
        }
        Ok(Events { events, through, more })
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
        let end = through.saturating_sub(SCANNED_BACK_MAX);
        let (mut before, mut seen, mut events) = (through, BTreeSet::new(), Vec::new());
        while before > end && events.len() < limit {
            let after = before.saturating_sub(CHANGES_PER_STEP).max(end);
            let count = usize::try_from(before - after).unwrap_or(usize::MAX);
            let mut changes = self.parts.reader.changes_after(after, count)?;
            changes.retain(|change| {
                change.number <= before && agency.is_none_or(|agency| *agency == change.agency)
            });
            let creations = self.creations(&changes)?;
            for change in changes.iter().rev() {
                if events.len() < limit && seen.insert(change.entity) {
                    events.extend(self.event(change, creations.contains(&change.number))?);
                }
            }
            before = after;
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
        if self.hidden().of(&change.entity).is_some_and(|it| is_outside_catalogue(&it.iri)) {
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
