//! The cache of all specifications in the store.
//!
//! Invariant: the selection within the limits depends only on the records. Agencies take turns, so
//! one with many specifications cannot displace the first ones of another.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_protocol::id::{AgencyId, EntityId, RecordId};
use dela_protocol::limits::{
    SPECIFICATIONS_BYTES_MAX, SPECIFICATIONS_MAX, SPECIFICATIONS_PER_AGENCY_MAX,
};
use dela_protocol::record::{Record, RecordKind};
use dela_protocol::specification::SpecificationBody;
use dela_tables::specification::{Definition, iri_key};
use parking_lot::Mutex;

use super::Specification;
use crate::query::record_cache::{Extract, RecordCache};
use crate::query::{Index, IndexError};

/// The specifications of all agencies.
#[derive(Debug, Default)]
pub(in crate::query) struct Directory(Mutex<Cached>);

#[derive(Debug, Default)]
struct Cached {
    /// The records of the specification kind, valid or not.
    labels: RecordCache<Label>,
    /// The selected records, decoded. An invalid one is `None`.
    decoded: BTreeMap<RecordId, Option<Arc<Specification>>>,
}

/// The facts about a record that the selection needs.
#[derive(Debug, Clone, Copy)]
struct Label {
    record: RecordId,
    bytes: usize,
}

impl Extract for Label {
    const KIND: RecordKind = SpecificationBody::KIND;

    fn of(record: &Record) -> Option<Self> {
        Some(Self { record: record.id(), bytes: record.body().len() })
    }
}

impl Directory {
    /// Returns the visible specifications, ordered by title.
    pub(super) fn list(&self, index: &Index) -> Result<Vec<Arc<Specification>>, IndexError> {
        let mut cached = self.0.lock();
        cached.labels.update(index.reader())?;

        let mut agency_names = BTreeMap::new();
        for catalogue in
            cached.labels.records.keys().filter_map(|agency| index.shown_catalogue(agency))
        {
            agency_names.insert(catalogue.id(), index.profile_of(&catalogue)?.name);
        }

        let is_visible = |agency: &AgencyId, id: &EntityId| {
            agency_names.contains_key(agency) && !index.hidden().hides(id)
        };
        let selected = select_within_limits(&cached.labels.records, is_visible);
        let selected_records: BTreeSet<RecordId> =
            selected.iter().map(|(.., label)| label.record).collect();
        cached.decoded.retain(|record, _| selected_records.contains(record));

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
            if let Some(name) = agency_names.get(&agency)
                && *name != specification.agency_name
            {
                Arc::make_mut(specification).agency_name.clone_from(name);
            }
            list.push(Arc::clone(specification));
        }
        list.sort_by_cached_key(|specification| {
            (specification.title.to_lowercase(), specification.id)
        });
        Ok(list)
    }
}

fn is_specification(record: &Record) -> bool {
    record.kind() == SpecificationBody::KIND
}

/// Selects the visible records that fit the limits: each agency's first, then each one's second,
/// and so on. Within a round, smaller records come first.
fn select_within_limits(
    records: &BTreeMap<AgencyId, BTreeMap<EntityId, Label>>,
    is_visible: impl Fn(&AgencyId, &EntityId) -> bool,
) -> Vec<(AgencyId, EntityId, Label)> {
    let mut ranked = Vec::new();
    for (agency, labels) in records {
        let visible = labels.iter().filter(|(id, _)| is_visible(agency, id));
        for (round, (id, label)) in visible.take(SPECIFICATIONS_PER_AGENCY_MAX).enumerate() {
            ranked.push((round, *agency, *id, *label));
        }
    }
    // Agencies take turns, so that one with many cannot displace the first ones of another.
    ranked.sort_by_key(|(round, _, _, label)| (*round, label.bytes));

    let mut selected = Vec::new();
    let mut total_bytes = 0;
    for (_, agency, id, label) in ranked.into_iter().take(SPECIFICATIONS_MAX) {
        total_bytes += label.bytes;
        if total_bytes > SPECIFICATIONS_BYTES_MAX {
            break;
        }
        selected.push((agency, id, label));
    }
    selected
}

/// Decodes a record, or logs why it is left out.
fn decode(record: &Record) -> Option<Arc<Specification>> {
    let agency = record.agency();
    let id = record.entity();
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

    const FLOODER: AgencyId = AgencyId::from_bytes([1; AgencyId::BYTES]);
    const MODEST: AgencyId = AgencyId::from_bytes([2; AgencyId::BYTES]);

    fn specifications(count: u8, bytes_each: usize) -> BTreeMap<EntityId, Label> {
        let label = Label { record: RecordId::of(b""), bytes: bytes_each };
        (0..count).map(|id| (EntityId::from_bytes([id; EntityId::BYTES]), label)).collect()
    }

    fn selected_count(
        records: &BTreeMap<AgencyId, BTreeMap<EntityId, Label>>,
        agency: AgencyId,
    ) -> usize {
        select_within_limits(records, |_, _| true)
            .iter()
            .filter(|(owner, ..)| *owner == agency)
            .count()
    }

    #[test]
    fn an_agency_with_many_specifications_displaces_only_its_own() {
        let small = 10;
        let too_many = BTreeMap::from([
            (FLOODER, specifications(200, small)),
            (MODEST, specifications(3, small)),
        ]);
        assert_eq!(selected_count(&too_many, FLOODER), SPECIFICATIONS_PER_AGENCY_MAX);
        assert_eq!(selected_count(&too_many, MODEST), 3);

        let large = SPECIFICATIONS_BYTES_MAX / 64;
        let too_large =
            BTreeMap::from([(FLOODER, specifications(100, large)), (MODEST, specifications(3, 9))]);
        assert_eq!(selected_count(&too_large, FLOODER), 63, "the small ones leave no room for 64");
        assert_eq!(selected_count(&too_large, MODEST), 3);
    }
}
