//! Keeps what the report needs of each finished month, so that it outlasts the records it came from.
//! Those are deleted when a member leaves, and usage counts expire.
//!
//! Invariant: once a month has been reported, each change to its figures adds a [`Revision`].

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::PathBuf;
use std::sync::Arc;
use std::{fs, io};

use dela_os::state_file::StateFile;
use dela_protocol::api::CampaignSummary;
use dela_protocol::counts::Uses;
use dela_protocol::id::{AgencyId, Digest, EntityId};
use dela_protocol::listing::CountedOrganisation;
use dela_protocol::time::Timestamp;
use dela_store::StoreError;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use self::update::Update;
use super::figures::Totals;
use super::members::Member;
use super::months::Month;
use crate::query::specifications::Specification;
use crate::query::{Index, IndexError, State};

pub(super) mod arrivals;
mod update;

const FOLDER: &str = "finished-months";
const FILE: StateFile<FinishedMonth> = StateFile::declared("finished-months/*");

/// The months that are kept up to date without a request: all that have signed usage counts.
const FOLLOWED_MONTHS: u32 = 24;

/// The most months in memory: the followed ones, and those of one earlier report.
const CACHED_MONTHS_MAX: usize = 40;

/// A finished month, as far as this node has learnt of it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct FinishedMonth {
    /// The members at its end.
    pub(crate) members: BTreeMap<AgencyId, KeptMember>,
    /// The uses that each agency's node counted.
    pub(crate) uses: BTreeMap<AgencyId, KeptUses>,
    /// The reported reuses of each agency's data, until its end.
    pub(crate) reuses: BTreeMap<AgencyId, u64>,
    pub(crate) specifications: Vec<KeptSpecification>,
    /// The campaigns that were running.
    pub(crate) campaigns: Vec<KeptCampaign>,
    /// Whether a report on a finished period has shown it.
    is_reported: bool,
    /// Oldest first.
    pub(crate) revisions: Vec<Revision>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptMember {
    pub(crate) name: String,
    /// The key of its organisation.
    pub(crate) key: String,
    pub(crate) is_municipality: bool,
    /// Its summary of the month, or else its last one before that.
    pub(crate) summary: Option<KeptSummary>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptSummary {
    pub(crate) month: Month,
    figures: Vec<u32>,
    specifications: BTreeMap<EntityId, u32>,
    /// Empty if it had rows only for itself.
    pub(crate) organisations: Vec<CountedOrganisation>,
}

impl KeptSummary {
    pub(crate) fn totals(&self) -> Totals {
        Totals::signed(&self.figures, self.specifications.clone())
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptUses {
    signed_at: Timestamp,
    pub(crate) all: Uses,
    pub(crate) by_publisher: BTreeMap<AgencyId, Uses>,
    /// Whether the node had all catalogues when it looked up the publishers.
    is_settled: bool,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptSpecification {
    pub(crate) id: EntityId,
    /// Its ids before or after a handover, which summaries may use instead.
    pub(crate) other_ids: Vec<EntityId>,
    pub(crate) title: String,
    pub(crate) author: String,
}

impl KeptSpecification {
    pub(crate) fn ids(&self) -> impl Iterator<Item = &EntityId> {
        [&self.id].into_iter().chain(&self.other_ids)
    }

    pub(crate) fn has_id(&self, id: &EntityId) -> bool {
        self.ids().any(|own| own == id)
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct KeptCampaign {
    pub(crate) id: EntityId,
    pub(crate) title: String,
    pub(crate) specification: EntityId,
    pub(crate) is_municipal: bool,
}

impl KeptCampaign {
    pub(crate) fn of(summary: &CampaignSummary) -> Option<Self> {
        Some(Self {
            id: summary.id.parse().ok()?,
            title: summary.title.clone(),
            specification: summary.specification.parse().ok()?,
            is_municipal: summary.municipalities,
        })
    }
}

/// A change to a member's part of a month.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Revision {
    /// The day on which this node learnt of it.
    pub(crate) day: String,
    pub(crate) member: String,
}

/// The months that have been read, each behind the one lock under which it is updated.
#[derive(Debug, Default)]
pub(crate) struct Cache(Mutex<BTreeMap<Month, CachedMonth>>);

#[derive(Debug)]
struct CachedMonth {
    figures: Arc<FinishedMonth>,
    /// The store and the council's acts that it reflects.
    version: Option<(State, Digest)>,
    is_saved: bool,
}

impl Index {
    /// Returns the months from `first` to `last`, which must have ended, with what the store has now.
    /// With `is_reported`, later changes to them count as revisions.
    pub(crate) fn finished_months(
        &self,
        first: Month,
        last: Month,
        members: &[Member],
        is_reported: bool,
    ) -> Result<BTreeMap<Month, Arc<FinishedMonth>>, IndexError> {
        let version = Some((self.now()?, self.live_federation().digest()));
        let mut cache = self.caches.finished_months.0.lock();
        let mut update = None;
        let mut months = BTreeMap::new();

        for month in (first.0..=last.0).map(Month) {
            if members.iter().all(|member| !member.belonged_in(month)) {
                continue;
            }
            let previous = Arc::clone(&self.cached_month(&mut cache, month.before(1))?.figures);
            let cached = self.cached_month(&mut cache, month)?;
            let is_first_report = is_reported && !cached.figures.is_reported;
            if cached.version != version || is_first_report {
                let update = match &update {
                    Some(update) => update,
                    None => update.insert(Update::read(self, members)?),
                };
                let mut figures = update.apply(month, &cached.figures, &previous)?;
                figures.is_reported |= is_reported;
                cached.is_saved &= figures == *cached.figures;
                cached.figures = Arc::new(figures);
                cached.version = version;
            }
            months.insert(month, Arc::clone(&cached.figures));
        }

        // A full disk must not stop a report. The month stays in memory, and the daily task, which
        // tries again, reports the failure.
        drop(self.save_months(&mut cache));
        if cache.len() > CACHED_MONTHS_MAX {
            cache.retain(|month, cached| !cached.is_saved || months.contains_key(month));
        }
        Ok(months)
    }

    /// Returns today's specifications with their earlier ids, each with the time of its signing.
    pub(crate) fn specifications_to_report(
        &self,
    ) -> Result<Vec<(KeptSpecification, Timestamp)>, IndexError> {
        let successors = self.specification_successors()?;
        let to_kept = |specification: Arc<Specification>| {
            let predecessors = successors
                .iter()
                .filter(|(_, succession)| succession.successor.id == specification.id);
            let kept = KeptSpecification {
                id: specification.id,
                other_ids: predecessors.map(|(id, _)| *id).collect(),
                title: specification.title.clone(),
                author: specification.agency_name.clone(),
            };
            (kept, specification.issued_at)
        };
        Ok(self.specifications()?.into_iter().map(to_kept).collect())
    }

    /// Brings the recent months up to date, and saves them.
    pub(super) fn keep_finished_months(&self, now: Timestamp) -> io::Result<()> {
        let last = Month::of(now).before(1);
        let members = self.members(now).map_err(io::Error::other)?;
        self.finished_months(last.before(FOLLOWED_MONTHS), last, &members, false)
            .map_err(io::Error::other)?;
        self.save_months(&mut self.caches.finished_months.0.lock())
    }

    fn cached_month<'a>(
        &self,
        cache: &'a mut BTreeMap<Month, CachedMonth>,
        month: Month,
    ) -> Result<&'a mut CachedMonth, IndexError> {
        Ok(match cache.entry(month) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(place) => {
                let path = self.months_folder().join(month.to_string());
                let stored = FILE.read(&path).map_err(|error| StoreError::io(&path, error))?;
                let figures = stored.present();
                let figures = Arc::new(figures.unwrap_or_default());
                place.insert(CachedMonth { figures, version: None, is_saved: true })
            }
        })
    }

    fn save_months(&self, cache: &mut BTreeMap<Month, CachedMonth>) -> io::Result<()> {
        let folder = self.months_folder();
        for (month, cached) in cache.iter_mut().filter(|(_, cached)| !cached.is_saved) {
            fs::create_dir_all(&folder)?;
            FILE.write(&folder.join(month.to_string()), &cached.figures)?;
            cached.is_saved = true;
        }
        Ok(())
    }

    fn months_folder(&self) -> PathBuf {
        self.reader().removals().data_folder().join(FOLDER)
    }
}
