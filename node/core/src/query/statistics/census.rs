//! Counts what each member has now, and finds the entries behind a count.
//!
//! Invariant: a count depends only on the records that the node shows, and on the time given.

use std::collections::BTreeMap;
use std::sync::Arc;

use dela_protocol::federation::Progress;
use dela_protocol::federation::Standing;
use dela_protocol::federation::charter::Charter;
use dela_protocol::federation::decision::Decision;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use dela_search::facts::Facts;

use super::figures::{Figure, Totals};
use super::months::Month;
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

#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) id: AgencyId,
    pub(crate) name: String,
    pub(crate) joined: Month,
    /// The month in which it resigned or was removed. Its records may still be shown.
    pub(crate) left: Option<Month>,
}

impl Member {
    /// Returns whether it was a member at the end of a month.
    pub(crate) fn belonged_in(&self, month: Month) -> bool {
        self.joined <= month && self.left.is_none_or(|left| month < left)
    }
}

impl Index {
    /// Returns whether an agency has resigned or been removed. A suspended one is still a member.
    #[doc(hidden)]
    pub fn has_left(&self, agency: &AgencyId) -> bool {
        let council = self.live_federation();
        let standing = council.member(agency).map(|member| &member.standing);
        matches!(standing, Some(Standing::Resigned | Standing::Revoked { .. }))
    }

    /// Returns the visible agencies by name. One joined with the vote that first admitted it, with
    /// the first charter, or in an open federation when its keys were made.
    pub(crate) fn members(&self, now: Timestamp) -> Result<Vec<Member>, IndexError> {
        let council = self.live_federation();
        let mut admitted = BTreeMap::new();
        let mut removed = BTreeMap::new();
        for state in council.motions().iter().filter(|state| state.progress == Progress::Passed) {
            let decision = &state.motion.statement().decision;
            let mut votes: Vec<_> = state.seats_for.iter().map(|(_, cast_at)| *cast_at).collect();
            votes.sort();
            match (decision, votes.get(state.needed.saturating_sub(1))) {
                (Decision::Admit { .. }, Some(at)) => {
                    admitted.entry(decision.agency()).or_insert(*at);
                }
                (Decision::Revoke { .. }, Some(at)) => {
                    removed.insert(decision.agency(), *at);
                }
                _ => {}
            }
        }
        let charter = council.first_charter().map(Charter::statement);
        for seat in charter.iter().flat_map(|charter| &charter.seats) {
            admitted.remove(&Some(seat.agency));
        }
        let mut members = Vec::new();
        for catalogue in self.catalogues() {
            let id = catalogue.id();
            let created = catalogue.agency.history().next().map(|(keys, _)| keys.issued_at);
            let founded = charter.map(|charter| charter.issued_at);
            let joined = admitted.get(&Some(id)).copied().or(founded.max(created));
            let joined = Month::of(joined.unwrap_or(now).min(now));
            // After a resignation, no node takes another head of the agency.
            let last_head = catalogue.head.as_ref().map(|head| head.commitment().issued_at);
            let left_at = removed.get(&Some(id)).copied().or(last_head).unwrap_or(now);
            let left = self.has_left(&id).then(|| Month::of(left_at.min(now)));
            members.push(Member { id, name: self.profile_of(&catalogue)?.name, joined, left });
        }
        members.sort_by_cached_key(|member| (member.name.to_lowercase(), member.id));
        Ok(members)
    }

    /// Counts the current records, with the deadlines that had passed at a time.
    pub(crate) fn census(&self, at: Timestamp) -> Result<Arc<Census>, IndexError> {
        self.demand_ready()?;
        self.caches.census.census.get((self.now()?, at), (), || self.take_census(at).map(Arc::new))
    }

    fn take_census(&self, at: Timestamp) -> Result<Census, IndexError> {
        let mut totals = BTreeMap::new();
        let mut notes = Vec::new();
        let mut add = |entry: &Facts, is_waiting| {
            let own = totals.entry(entry.agency).or_insert(Totals::ZERO);
            for (count, (figure, _)) in own.figures.iter_mut().flatten().zip(&Figure::ALL) {
                *count += u32::from(figure.counts(entry, is_waiting, at));
            }
        };
        self.visit_facts(&mut |entry| {
            if entry.note.is_some() {
                notes.push(entry);
            } else {
                add(&entry, None);
            }
        })?;
        notes.sort_by_key(|note| (note.agency, note.signed_at, note.id));
        let mut version = blake3::Hasher::new();
        for note in &notes {
            version.update(note.id.as_bytes()).update(&note.signed_at.as_millis().to_be_bytes());
        }
        let request_notes: Vec<_> =
            notes.iter().filter(|note| note.note == Some(NoteKind::Request)).collect();
        let by_member = || request_notes.chunk_by(|one, next| one.agency == next.agency);
        let requests = self.caches.census.requests.get((at, version.finalize()), (), || {
            let mut requests = Requests::new();
            for note in
                by_member().flat_map(|requests| requests.iter().rev().take(REQUESTS_PER_MEMBER_MAX))
            {
                requests.extend(self.is_waiting(&note.id)?.map(|is_waiting| (note.id, is_waiting)));
            }
            Ok::<_, IndexError>(Arc::new(requests))
        })?;
        for note in &notes {
            add(note, requests.get(&note.id).copied());
        }
        for specification in self.specifications()? {
            for (agency, _) in self.sharing_rows(&specification)? {
                let own = totals.entry(agency).or_insert(Totals::ZERO);
                let counts = own.specifications.get_or_insert_default();
                *counts.entry(specification.id).or_default() += 1;
            }
        }
        let has_uncounted_requests =
            by_member().any(|requests| requests.len() > REQUESTS_PER_MEMBER_MAX);
        Ok(Census { totals, has_uncounted_requests, requests })
    }

    /// Returns the entries that a figure counts, newest first.
    pub(crate) fn counted_by(
        &self,
        figure: Figure,
        agency: Option<&AgencyId>,
        at: Timestamp,
    ) -> Result<Vec<EntityId>, IndexError> {
        let census = self.census(at)?;
        let mut found = Vec::new();
        self.visit_facts(&mut |entry| {
            if agency.is_none_or(|id| *id == entry.agency)
                && figure.counts(&entry, census.requests.get(&entry.id).copied(), at)
                && !self.has_left(&entry.agency)
            {
                found.push((entry.signed_at, entry.id));
            }
        })?;
        found.sort_unstable();
        Ok(found.into_iter().rev().map(|(_, id)| id).collect())
    }

    fn visit_facts(&self, visit: &mut dyn FnMut(Facts)) -> Result<(), IndexError> {
        self.parts.search.visit_facts(visit).map_err(IndexError::Search)
    }
}
