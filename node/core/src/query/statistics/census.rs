//! Counts what each member has now, and finds the entries behind a count.
//!
//! Invariant: a count depends only on the records that the node shows, and on the time given.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use dela_search::facts::Facts;

use super::figures::{Figure, Totals};
use crate::query::{Index, IndexError, State, VersionedCache};

/// The most requests of one member whose status is looked up, newest first. They take about a
/// fifth of a second.
pub(crate) const REQUESTS_PER_MEMBER_MAX: usize = 1_000;

/// Whether each request is waiting.
type Requests = BTreeMap<EntityId, bool>;

#[derive(Debug, Default)]
pub(crate) struct Cache {
    census: VersionedCache<(State, Timestamp), (), Arc<Census>>,
    /// Valid for a time and a set of notes.
    requests: VersionedCache<(Timestamp, blake3::Hash), (), Arc<Requests>>,
}

#[derive(Debug)]
pub(crate) struct Census {
    /// Members without datasets and notes are absent.
    pub(crate) totals: BTreeMap<AgencyId, Totals>,
    /// Whether a member has more than [`REQUESTS_PER_MEMBER_MAX`].
    pub(crate) has_uncounted_requests: bool,
    requests: Arc<Requests>,
}

/// Returns a hash that changes whenever a note is added, edited or withdrawn.
fn hash_of_notes(notes: &[Facts]) -> blake3::Hash {
    let mut hasher = blake3::Hasher::new();
    for note in notes {
        hasher.update(note.id.as_bytes()).update(&note.signed_at.as_millis().to_be_bytes());
    }
    hasher.finalize()
}

impl Index {
    /// Counts the current records, with the deadlines that had passed at a time.
    pub(crate) fn census(&self, at: Timestamp) -> Result<Arc<Census>, IndexError> {
        self.demand_ready()?;
        self.caches.census.census.get((self.now()?, at), (), || self.take_census(at).map(Arc::new))
    }

    fn take_census(&self, at: Timestamp) -> Result<Census, IndexError> {
        let mut totals = BTreeMap::new();
        let mut notes = Vec::new();
        let mut count_entry = |entry: &Facts, is_waiting| {
            let agency_totals = totals.entry(entry.agency).or_insert(Totals::ZERO);
            for (count, (figure, _)) in agency_totals.figures.iter_mut().flatten().zip(&Figure::ALL)
            {
                *count += u32::from(figure.counts(entry, is_waiting, at));
            }
        };

        self.visit_facts(&mut |entry| {
            if entry.note.is_some() {
                notes.push(entry);
            } else {
                count_entry(&entry, None);
            }
        })?;

        notes.sort_by_key(|note| (note.agency, note.signed_at, note.id));
        let request_notes: Vec<_> =
            notes.iter().filter(|note| note.note == Some(NoteKind::Request)).collect();
        let by_member = || request_notes.chunk_by(|one, next| one.agency == next.agency);
        let requests = self.caches.census.requests.get((at, hash_of_notes(&notes)), (), || {
            self.look_up_requests(by_member()).map(Arc::new)
        })?;
        for note in &notes {
            count_entry(note, requests.get(&note.id).copied());
        }

        for specification in self.specifications()? {
            for (agency, _) in self.sharing_rows(&specification)? {
                let agency_totals = totals.entry(agency).or_insert(Totals::ZERO);
                let counts = agency_totals.specifications.get_or_insert_default();
                *counts.entry(specification.id).or_default() += 1;
            }
        }

        let has_uncounted_requests =
            by_member().any(|requests| requests.len() > REQUESTS_PER_MEMBER_MAX);
        Ok(Census { totals, has_uncounted_requests, requests })
    }

    /// Finds out which of each member's newest requests are waiting.
    fn look_up_requests<'a>(
        &self,
        by_member: impl Iterator<Item = &'a [&'a Facts]>,
    ) -> Result<Requests, IndexError> {
        let mut requests = Requests::new();
        for oldest_first in by_member {
            for note in oldest_first.iter().rev().take(REQUESTS_PER_MEMBER_MAX) {
                if let Some(is_waiting) = self.is_waiting(&note.id)? {
                    requests.insert(note.id, is_waiting);
                }
            }
        }
        Ok(requests)
    }

    /// Returns the entries that a figure counts, newest first.
    pub(crate) fn counted_by(
        &self,
        figure: Figure,
        agency: Option<&AgencyId>,
        at: Timestamp,
    ) -> Result<Vec<EntityId>, IndexError> {
        let census = self.census(at)?;
        let mut counted = Vec::new();
        self.visit_facts(&mut |entry| {
            if agency.is_some_and(|id| *id != entry.agency) {
                return;
            }
            let is_waiting = census.requests.get(&entry.id).copied();
            if figure.counts(&entry, is_waiting, at) && !self.has_left(&entry.agency) {
                counted.push((entry.signed_at, entry.id));
            }
        })?;
        counted.sort_unstable();
        Ok(counted.into_iter().rev().map(|(_, id)| id).collect())
    }

    fn visit_facts(&self, visit: &mut dyn FnMut(Facts)) -> Result<(), IndexError> {
        self.parts.search.visit_facts(visit).map_err(IndexError::Search)
    }
}
