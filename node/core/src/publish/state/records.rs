//! Makes a dataset's state follow the agency's signed records.

use std::io;
use std::sync::Arc;

use dela_catalogue::vocabulary::{self, is_restricted, is_stated_public};
use dela_dataset::{
    Context, Event, OwnEdition, Records, Removals, SignedFile, Standing, State, Supplier,
};
use dela_os::clock::now;
use dela_os::disk;
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::id::{EntityId, RecordId};
use dela_protocol::limits::CLOCK_SET_BACK;
use dela_protocol::record::{Record, RecordKind};

use super::store::{DatasetState, Journal};
use crate::files::cache::DatasetRef;
use crate::files::tables::file_schemas;
use crate::publish::PublishError;
use crate::publish::storage::own_files::OwnFiles;
use crate::query::IndexError;

/// Changes whenever anything does that [`Event::Records`] depends on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct RecordStamp {
    /// The records of the description and of the list of files.
    pub(super) records: [Option<RecordId>; 2],
    removals: u64,
    is_complete: bool,
    is_listed: bool,
}

impl OwnFiles {
    /// Returns the state of a dataset, as the signed records show it now. Reads the disk.
    pub(crate) fn state(&self, dataset: EntityId) -> Result<DatasetState, PublishError> {
        let (stamp, description) = self.stamp(dataset)?;
        let (stored, is_current) = self.states.read_since(dataset, stamp);
        if is_current {
            return Ok(stored);
        }

        // The records are applied to a copy, since only the holder of the lock may change the state.
        let mut journal = Journal::new(State::clone(&stored));
        let records_event = self.records_event(dataset, description.as_ref(), &stored)?;
        journal.note(records_event, &self.context(dataset))?;
        Ok(DatasetState(Arc::new(journal)))
    }

    /// Returns the state of a dataset as it is stored. Reads the disk.
    pub(crate) fn stored_state(&self, dataset: EntityId) -> DatasetState {
        self.states.read(dataset)
    }

    /// Applies the signed records to the state in memory. The caller holds the publishing lock, and
    /// calls [`Self::finish`] afterwards.
    pub(in crate::publish) fn follow(
        &self,
        dataset: EntityId,
    ) -> Result<DatasetState, PublishError> {
        let (stamp, description) = self.stamp(dataset)?;
        let (mut stored, is_current) = self.states.read_since(dataset, stamp);
        if stored.0.proposal().is_some() {
            self.end_interrupted_proposal(dataset)?;
            stored = self.states.read(dataset);
        } else if is_current {
            return Ok(stored);
        }

        let records_event = self.records_event(dataset, description.as_ref(), &stored)?;
        let context = self.context(dataset);
        self.states
            .change(dataset, Some(stamp), |journal| journal.note(records_event, &context))?;
        Ok(self.states.read(dataset))
    }

    /// Applies and stores an event that signs nothing and stores no bytes. Only one that deletes
    /// something needs the publishing lock.
    pub(crate) fn note(&self, dataset: EntityId, event: Event) -> Result<(), PublishError> {
        self.note_all(dataset, vec![event])
    }

    /// Like [`Self::note`], for several events at once.
    pub(in crate::publish) fn note_all(
        &self,
        dataset: EntityId,
        events: Vec<Event>,
    ) -> Result<(), PublishError> {
        let context = self.context(dataset);
        self.states.write(dataset, |journal| {
            Ok(events.into_iter().try_for_each(|event| journal.note(event, &context))?)
        })
    }

    /// Like [`Self::note`], for an event that must also happen on a full disk. [`Self::finish`] stores it.
    pub(in crate::publish) fn note_in_memory(
        &self,
        dataset: EntityId,
        event: Event,
    ) -> Result<(), PublishError> {
        let context = self.context(dataset);
        Ok(self.states.change(dataset, None, |journal| journal.note(event, &context))?)
    }

    /// Stores a state that knows of a restriction, if need be from the last of the disk's reserve.
    pub(in crate::publish) fn remember_restriction(&self, dataset: EntityId) -> io::Result<()> {
        if self.states.read(dataset).withdrawn_rights.is_none() {
            return Ok(());
        }
        disk::with_reserve(&self.data, || self.states.save(dataset))
    }

    /// Returns the signed removals that concern a dataset.
    pub(crate) fn removals(&self, dataset: EntityId) -> Removals {
        Removals::new(dataset, self.own_removals().as_deref())
    }

    pub(super) fn context(&self, dataset: EntityId) -> Context {
        let now = now();
        let time = self.index.clock().bounds(now);
        // Peers may have later editions than an incomplete catalogue.
        let is_whole = self.index.driver_status().is_whole();
        Context {
            dataset,
            now,
            present: if is_whole { time.earliest } else { time.latest },
            horizon: time.latest.after(CLOCK_SET_BACK),
            is_complete: self.is_complete(),
            removals: self.removals(dataset),
        }
    }

    /// Returns whether the store has all the agency's records.
    pub(crate) fn is_complete(&self) -> bool {
        let live = self.index.driver_status();
        !live.is_recovering() && live.lacks_its_own().is_none()
    }

    /// Also returns the record of the dataset's description.
    pub(super) fn stamp(
        &self,
        dataset: EntityId,
    ) -> Result<(RecordStamp, Option<Record>), IndexError> {
        let own = self.index.own();
        let reader = self.index.reader();
        let is_complete = self.is_complete();
        let removals = reader.removals().revision_of(&own);

        let description = reader.newest_of(&own, &dataset)?;
        let list = reader.newest_of(&own, &EntityId::of(&own, &Editions::iri(&dataset)))?;
        let records = [description.as_ref().map(Record::id), list.as_ref().map(Record::id)];
        let is_listed = self.index.own_marks()?.is_listed(&dataset);
        Ok((RecordStamp { records, removals, is_complete, is_listed }, description))
    }

    /// Returns the event that brings `state` in line with the signed records. It lists the files
    /// only if the state needs them.
    fn records_event(
        &self,
        dataset: EntityId,
        record: Option<&Record>,
        state: &State,
    ) -> Result<Event, IndexError> {
        let dataset_record = record.filter(|record| record.kind() == RecordKind::Dataset);
        let standing = match (record, dataset_record) {
            (None, _) => Standing::Unknown,
            (_, None) => Standing::Withdrawn,
            (_, Some(record)) => standing_of(record),
        };
        let is_listed = self.index.own_marks()?.is_listed(&dataset);
        // A listed dataset never returns from the trash.
        let restorable = if is_listed { None } else { dataset_record };
        let description = restorable.map(|record| data_encoding::BASE64.encode(record.body()));

        let signed = self.signed(&dataset)?;
        let mut records = Records { standing, description, files: None, is_listed };
        let needs_former_names = state.lacks_former_names && !signed.is_empty();
        if !state.agrees_with(&signed) || needs_former_names {
            let files = signed.iter().map(|file| self.signed_file_of(dataset, file));
            records.files = Some(files.collect::<Result<_, _>>()?);
        }
        Ok(Event::Records(Box::new(records)))
    }

    fn signed_file_of(&self, dataset: EntityId, file: &DataFile) -> Result<SignedFile, IndexError> {
        let dataset_ref = DatasetRef { agency: self.index.own(), dataset };
        let schemas = file_schemas(&self.index, dataset_ref, &file.name)?;
        let editions =
            file.editions.iter().map(|edition| OwnEdition::new(edition, Supplier::Unknown));
        Ok(SignedFile {
            name: file.name.clone(),
            former_names: schemas.map_or_default(|schemas| schemas.former_names),
            editions: editions.collect(),
        })
    }
}

fn standing_of(record: &Record) -> Standing {
    let Ok(description) = Description::decode(record.body()) else {
        return Standing::Public { is_stated: false };
    };
    if !is_restricted(&description) {
        return Standing::Public { is_stated: is_stated_public(&description) };
    }

    let stated_rights = Resource::of(&description).access_rights;
    let restricted =
        vocabulary::access_right_iri("restricted").filter(|iri| stated_rights.contains(iri));
    Standing::Restricted {
        rights: restricted.or_else(|| vocabulary::access_right_iri("non-public")),
    }
}
