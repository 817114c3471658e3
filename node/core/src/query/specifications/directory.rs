//! The cache of all specifications in the store.
//!
//! The first request scans the record labels of the store. Later ones follow the change log, so a
//! request reads nothing from the disk unless the store has changed.
//!
//! Invariant: the selection within the limits depends only on the records. Agencies take turns, so
//! one with many specifications cannot displace the first ones of another.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::catalogue::Catalogue;
use dela_protocol::id::{AgencyId, EntityId, RecordId};
use dela_protocol::limits::{
    SPECIFICATIONS_BYTES_MAX, SPECIFICATIONS_MAX, SPECIFICATIONS_PER_AGENCY_MAX,
};
use dela_protocol::record::Record;
use dela_protocol::specification::SpecificationBody;
use dela_store::Reader;
use dela_tables::specification::{Definition, iri_key};
use parking_lot::Mutex;

use super::Specification;
use crate::query::{Index, IndexError};

/// After more changes than this, a scan of the labels is cheaper than reading each changed record.
const FOLLOWED_MAX: usize = 2_000;

/// The specifications of all agencies.
#[derive(Debug, Default)]
pub(in crate::query) struct Directory(Mutex<Cached>);

#[derive(Debug, Default)]
struct Cached {
    /// The last change that is included, once the store has been scanned.
    through: Option<u64>,
    /// The records of the specification kind, valid or not.
    records: BTreeMap<AgencyId, BTreeMap<EntityId, Label>>,
    /// Each catalogue as of its last scan. The store replaces it with every commit.
    scanned: BTreeMap<AgencyId, Arc<Catalogue>>,
    /// The selected records, decoded. An invalid one is `None`.
    decoded: BTreeMap<RecordId, Option<Arc<Specification>>>,
}

/// The facts about a record that the selection needs.
#[derive(Debug, Clone, Copy)]
struct Label {
    record: RecordId,
    bytes: usize,
}

impl Label {
    fn of(record: &Record) -> Self {
        Self { record: record.id(), bytes: record.body().len() }
    }
}

impl Directory {
    /// Returns the visible specifications, ordered by title.
    pub(super) fn list(&self, index: &Index) -> Result<Vec<Arc<Specification>>, IndexError> {
        let mut cached = self.0.lock();
        cached.update(index.reader())?;
        let mut names = BTreeMap::new();
        for catalogue in cached.records.keys().filter_map(|agency| index.shown_catalogue(agency)) {
            names.insert(catalogue.id(), index.profile_of(&catalogue)?.name);
        }
        let is_visible = |agency: &AgencyId, id: &EntityId| {
            names.contains_key(agency) && !index.hidden().hides(id)
        };
        let selected = select(&cached.records, is_visible);
        let wanted: BTreeSet<RecordId> = selected.iter().map(|(.., label)| label.record).collect();
        cached.decoded.retain(|record, _| wanted.contains(record));
        let mut list = Vec::new();
        for (agency, id, label) in selected {
            let decoded = match cached.decoded.entry(label.record) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(place) => {
                    // If the record was replaced since the update, the next update drops this.
                    let record = index.reader().newest_of(&agency, &id)?;
                    let Some(record) = record.filter(is_specification) else { continue };
                    place.insert(decode(&record))
                }
            };
            let Some(specification) = decoded else { continue };
            if let Some(name) = names.get(&agency).filter(|it| **it != specification.agency_name) {
                Arc::make_mut(specification).agency_name.clone_from(name);
            }
            list.push(Arc::clone(specification));
        }
        list.sort_by_cached_key(|one| (one.title.to_lowercase(), one.id));
        Ok(list)
    }
}

impl Cached {
    /// Brings `records` up to date with the store.
    fn update(&mut self, reader: &Reader) -> Result<(), IndexError> {
        let last = reader.last_change()?;
        let behind = self.through.and_then(|through| last.checked_sub(through));
        if behind == Some(0) {
            return Ok(());
        }
        let behind = behind.and_then(|count| usize::try_from(count).ok());
        let changes = match (self.through, behind) {
            (Some(through), Some(count)) if count <= FOLLOWED_MAX => {
                let changes = reader.changes_after(through, count)?;
                // The log may have dropped the oldest of them.
                let first = changes.first().map(|change| change.number);
                Some(changes).filter(|_| first == Some(through + 1))
            }
            _ => None,
        };
        match changes {
            Some(changes) => {
                for change in changes {
                    let record = reader.newest_of(&change.agency, &change.entity)?;
                    let of_agency = self.records.entry(change.agency).or_default();
                    match record.filter(is_specification) {
                        Some(record) => of_agency.insert(change.entity, Label::of(&record)),
                        None => of_agency.remove(&change.entity),
                    };
                }
            }
            None => self.scan(reader)?,
        }
        self.records.retain(|_, of_agency| !of_agency.is_empty());
        self.through = Some(last);
        Ok(())
    }

    /// Reads the labels of the catalogues that have changed since their last scan.
    fn scan(&mut self, reader: &Reader) -> Result<(), IndexError> {
        for catalogue in reader.catalogues() {
            let agency = catalogue.id();
            if self.scanned.get(&agency).is_some_and(|known| Arc::ptr_eq(known, &catalogue)) {
                continue;
            }
            let mut of_agency = BTreeMap::new();
            for record in reader.records_of_kind(&agency, SpecificationBody::KIND) {
                let record = record?;
                of_agency.insert(record.entity(), Label::of(&record));
            }
            self.records.insert(agency, of_agency);
            self.scanned.insert(agency, catalogue);
        }
        Ok(())
    }
}

fn is_specification(record: &Record) -> bool {
    record.kind() == SpecificationBody::KIND
}

/// Selects the visible records that fit the limits: each agency's first, then each one's second,
/// and so on. Within a round, smaller records come first.
fn select(
    records: &BTreeMap<AgencyId, BTreeMap<EntityId, Label>>,
    is_visible: impl Fn(&AgencyId, &EntityId) -> bool,
) -> Vec<(AgencyId, EntityId, Label)> {
    let mut ranked = Vec::new();
    for (agency, of_agency) in records {
        let visible = of_agency.iter().filter(|(id, _)| is_visible(agency, id));
        let first = visible.take(SPECIFICATIONS_PER_AGENCY_MAX).enumerate();
        ranked.extend(first.map(|(round, (id, label))| (round, (*agency, *id, *label))));
    }
    ranked.sort_by_key(|(round, (.., label))| (*round, label.bytes));
    let mut bytes = 0_usize;
    let ranked = ranked.into_iter().map(|(_, one)| one).take(SPECIFICATIONS_MAX);
    let fitting = ranked.take_while(|(.., label)| {
        bytes += label.bytes;
        bytes <= SPECIFICATIONS_BYTES_MAX
    });
    fitting.collect()
}

/// Decodes a record, or logs why it is left out.
fn decode(record: &Record) -> Option<Arc<Specification>> {
    let (agency, id) = (record.agency(), record.entity());
    let Some(body) = record.specification() else {
        tracing::warn!(%agency, %id, "ignoring a specification whose record is invalid");
        return None;
    };
    let definition = match Definition::decode(&body.definition) {
        Ok(definition) => Arc::new(definition),
        Err(refusal) => {
            let reason = refusal.to_string();
            tracing::warn!(%agency, %id, ?reason, "ignoring a specification that cannot be read");
            return None;
        }
    };
    let iris: Vec<String> = body.iris.iter().cloned().chain([body.iri(&agency)]).collect();
    Some(Arc::new(Specification {
        id,
        agency,
        agency_name: String::new(),
        digest: *blake3::hash(&body.definition).as_bytes(),
        title: body.title,
        description: Some(body.description).filter(|text| !text.is_empty()),
        version: Some(body.version).filter(|text| !text.is_empty()),
        keys: iris.iter().map(|iri| iri_key(iri)).collect(),
        iris,
        issued_at: record.issued_at(),
        definition,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agency(number: u8, count: u8, bytes: usize) -> (AgencyId, BTreeMap<EntityId, Label>) {
        let label = Label { record: RecordId::of(b""), bytes };
        let records = (0..count).map(|id| (EntityId::from_bytes([id; EntityId::BYTES]), label));
        (AgencyId::from_bytes([number; AgencyId::BYTES]), records.collect())
    }

    #[test]
    fn an_agency_with_many_specifications_displaces_only_its_own() {
        let count = |records, number: u8| {
            let selected = select(records, |_, _| true);
            selected.iter().filter(|(of, ..)| *of == agency(number, 0, 0).0).count()
        };
        let many = BTreeMap::from([agency(1, 200, 10), agency(2, 3, 10)]);
        assert_eq!((count(&many, 1), count(&many, 2)), (SPECIFICATIONS_PER_AGENCY_MAX, 3));
        let large =
            BTreeMap::from([agency(1, 100, SPECIFICATIONS_BYTES_MAX / 64), agency(2, 3, 9)]);
        assert_eq!((count(&large, 1), count(&large, 2)), (63, 3));
    }
}
