//! Reports on replicas: the holders of a file, the copies that this node holds, and removals.
//!
//! Invariant: a report is built from the replica service's current state on every request, and
//! counts only holders that passed an audit.

use std::collections::BTreeMap;

use dela_catalogue::language::Language;
use dela_protocol::api::{
    AgencyReplicas, DatasetReplicas, DatasetView, FileRemoval, FileReplicas, OwnReplicas,
    RemovalList, RemovalParty, ReplicaCandidate, ReplicaCopy, ReplicaCopyList, ReplicaHolder,
    ReplicaOverview, ShortfallList,
};
use dela_protocol::edition::DataFile;
use dela_protocol::file_replicas::{FileKey, FileStatus, HeldCopy, Scope};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::REPLICAS_TARGET;
use dela_protocol::time::Timestamp;

use crate::ops::health::replicas::reason;
use crate::publish::storage::removal::former::FormerHolder;
use crate::query::{Index, IndexError};
use crate::replicas::{OwnFile, Removal, Replicas};

mod figures;
mod names;
mod page;
pub mod rules;

pub use figures::figures;
use figures::{count, shortfall_of};
use names::Names;
pub use page::{Cursor, PageRequest};

/// Which editions of a dataset's files a report covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Coverage {
    /// The newest edition of each file.
    Newest,
    /// Every edition.
    All,
}

impl Coverage {
    const fn editions(self) -> usize {
        match self {
            Self::Newest => 1,
            Self::All => usize::MAX,
        }
    }

    /// Returns the keys of the covered editions of an agency's files.
    pub fn keys(self, agency: AgencyId, files: &[DataFile]) -> Vec<FileKey> {
        let editions = files.iter().flat_map(|file| file.editions.iter().take(self.editions()));
        editions.map(|edition| FileKey { file: edition.file, agency }).collect()
    }
}

/// Builds the reports. Its methods read the store, so they block.
#[derive(Debug)]
pub struct ReplicaReporter<'a> {
    index: &'a Index,
    replicas: &'a Replicas,
    language: Language,
    names: Names<'a>,
}

impl<'a> ReplicaReporter<'a> {
    /// Returns a reporter for one request, with titles and reasons in `language`.
    pub fn new(index: &'a Index, replicas: &'a Replicas, language: Language) -> Self {
        Self { index, replicas, language, names: Names::new(index, language) }
    }

    /// Returns the holders of a dataset's files, as last checked.
    pub fn dataset(
        &mut self,
        view: &DatasetView,
        coverage: Coverage,
    ) -> Result<DatasetReplicas, IndexError> {
        let agency = view.summary.agency;
        let dataset = view.summary.id;
        let title = view.resource.title_in(&self.language.preferred()).unwrap_or_default();
        let mut report = DatasetReplicas::default();
        report.target = count(REPLICAS_TARGET);
        for file in &view.files {
            for (age, edition) in file.editions.iter().take(coverage.editions()).enumerate() {
                let mut listed = FileReplicas::new(dataset, edition.file, edition.bytes);
                title.clone_into(&mut listed.title);
                listed.name.clone_from(&file.name);
                listed.is_newest = age == 0;
                if let Some(status) = self.replicas.status(&FileKey { file: edition.file, agency })
                {
                    self.add_status(&mut listed, &status)?;
                }
                report.files.push(listed);
            }
        }
        Ok(report)
    }

    fn add_status(
        &mut self,
        file: &mut FileReplicas,
        status: &FileStatus,
    ) -> Result<(), IndexError> {
        for (agency, checked_at) in &status.holders {
            file.holders.push(ReplicaHolder::new(*agency, self.names.agency(agency)?, *checked_at));
        }
        for (agency, state) in &status.others {
            let name = self.names.agency(agency)?;
            file.others.push(ReplicaCandidate::new(*agency, name, state.word().to_owned()));
        }

        let shortfall = shortfall_of(status);
        file.replicas = count(status.holders.len());
        file.checked_at = status.checked_at;
        file.is_checking = status.is_checking;
        file.is_exhaustive = status.is_exhaustive;
        file.shortfall = shortfall.map(|shortfall| shortfall.word().to_owned());
        file.reason = shortfall.map(|shortfall| reason(shortfall).text(self.language).to_owned());
        Ok(())
    }

    /// Returns the totals of the copies that this node holds, its rules, and the state of its
    /// agency's files.
    pub fn overview(&mut self, now: Timestamp) -> Result<ReplicaOverview, IndexError> {
        self.index.ensure_recovered()?;
        let rules = self.replicas.rules();
        let usage = self.replicas.usage();
        let figures = figures(self.replicas, &self.index.own(), now);
        let mut own = OwnReplicas::default();
        own.files = figures.own_files;
        own.below_target = figures.below_target();
        own.without_replica = figures.without_replica;
        own.shortfalls = figures
            .shortfalls
            .iter()
            .map(|(shortfall, files)| (shortfall.word().to_owned(), *files))
            .collect();
        own.unconfirmed_removals = figures.unconfirmed_removals;

        let mut overview = ReplicaOverview::default();
        overview.target = count(REPLICAS_TARGET);
        overview.room_bytes = usage.room_bytes;
        overview.used_bytes = usage.used_bytes;
        overview.share_bytes = usage.share_bytes;
        overview.is_for_everyone = rules.is_for_everyone;
        overview.is_disk_full = usage.is_disk_full;
        overview.files = usage.files;
        overview.waiting = usage.waiting;
        overview.leaving = figures.leaving;
        overview.agencies = self.copies_by_agency()?;
        let mut named = |scope: &Scope| self.names.scope(*scope);
        overview.pins = rules.pins.iter().map(&mut named).collect::<Result<_, _>>()?;
        overview.exclusions = rules.exclusions.iter().map(named).collect::<Result<_, _>>()?;
        overview.own = own;
        Ok(overview)
    }

    fn copies_by_agency(&mut self) -> Result<Vec<AgencyReplicas>, IndexError> {
        let mut totals: BTreeMap<AgencyId, (u64, u64)> = BTreeMap::new();
        for copy in self.replicas.copies() {
            let (files, bytes) = totals.entry(copy.key.agency).or_default();
            *files += 1;
            *bytes = bytes.saturating_add(copy.bytes);
        }
        let mut agencies = Vec::new();
        for (agency, (files, bytes)) in totals {
            agencies.push(AgencyReplicas::new(agency, self.names.agency(&agency)?, files, bytes));
        }
        agencies.sort_by_key(|agency| core::cmp::Reverse(agency.bytes));
        Ok(agencies)
    }

    /// Returns a page of the copies that this node holds, for one publisher or for all.
    pub fn copies(
        &mut self,
        agency: Option<AgencyId>,
        request: &PageRequest,
    ) -> Result<ReplicaCopyList, IndexError> {
        let mut copies = self.replicas.copies();
        copies.retain(|copy| agency.is_none_or(|agency| copy.key.agency == agency));
        let page = request.page(copies, |copy| Cursor::new(0, copy.dataset, copy.key));
        let mut list = ReplicaCopyList::default();
        list.total = page.total;
        list.next = page.next;
        list.copies =
            page.items.iter().map(|copy| self.describe_copy(copy)).collect::<Result<_, _>>()?;
        Ok(list)
    }

    fn describe_copy(&mut self, held: &HeldCopy) -> Result<ReplicaCopy, IndexError> {
        let mut copy =
            ReplicaCopy::new(held.key.agency, held.key.file, held.bytes, held.role.word());
        copy.agency_name = self.names.agency(&held.key.agency)?;
        copy.dataset = held.dataset;
        copy.is_leaving = held.is_leaving;
        if let Some(dataset) = held.dataset {
            copy.title = self.names.title(dataset)?;
            (copy.name, _) = self.names.file(dataset, &held.key)?;
        }
        Ok(copy)
    }

    /// Returns a page of the agency's files that are below the target. The order does not depend
    /// on the number of holders, which may change between pages.
    pub fn shortfalls(&mut self, request: &PageRequest) -> Result<ShortfallList, IndexError> {
        self.shortfalls_by(request, |_| 0)
    }

    /// Returns the `limit` files of the agency that have the fewest holders, if below the target.
    pub fn worst_shortfalls(&mut self, limit: usize) -> Result<ShortfallList, IndexError> {
        let request = PageRequest { after: None, limit };
        self.shortfalls_by(&request, |file| count(file.status.holders.len()))
    }

    fn shortfalls_by(
        &mut self,
        request: &PageRequest,
        rank: impl Fn(&OwnFile) -> u64,
    ) -> Result<ShortfallList, IndexError> {
        self.index.ensure_recovered()?;
        let mut files = self.replicas.own_files();
        files.retain(|file| shortfall_of(&file.status).is_some());
        let page =
            request.page(files, |file| Cursor::new(rank(file), Some(file.dataset), file.key));

        let mut list = ShortfallList::default();
        list.target = count(REPLICAS_TARGET);
        list.total = page.total;
        list.next = page.next;
        for own_file in page.items {
            let mut file = FileReplicas::new(own_file.dataset, own_file.key.file, own_file.bytes);
            file.title = self.names.title(own_file.dataset)?;
            (file.name, file.is_newest) = self.names.file(own_file.dataset, &own_file.key)?;
            self.add_status(&mut file, &own_file.status)?;
            list.files.push(file);
        }
        Ok(list)
    }

    /// Returns a page of the agency's removals, newest first.
    pub fn removals(
        &mut self,
        filter: RemovalFilter,
        request: &PageRequest,
    ) -> Result<RemovalList, IndexError> {
        let mut removals = self.replicas.removals();
        let agency = self.index.own();
        removals.retain(|removal| {
            let is_of_dataset = filter.dataset.is_none_or(|dataset| removal.dataset == dataset);
            let is_wanted_state = removal.is_unconfirmed() || !filter.is_unconfirmed;
            is_of_dataset && is_wanted_state
        });

        let page = request.page(removals, |removal| {
            let key = FileKey { file: removal.file, agency };
            // Subtracting the time from the maximum puts the newest first.
            Cursor::new(u64::MAX - removal.removed_at.as_millis(), Some(removal.dataset), key)
        });

        let mut list = RemovalList::default();
        list.total = page.total;
        list.next = page.next;
        let removals: Vec<Removal> =
            page.items.iter().filter_map(|item| self.replicas.removal(&item.file)).collect();

        let all_signed = self.index.reader().removals();
        let own_signed = all_signed.of(&agency);
        let former_federations = own_signed
            .as_ref()
            .map_or_default(|own_signed| FormerHolder::all(all_signed.data_folder(), own_signed));
        list.removals = removals
            .iter()
            .map(|removal| self.describe_removal(removal, &former_federations))
            .collect::<Result<_, _>>()?;
        Ok(list)
    }

    fn describe_removal(
        &mut self,
        removal: &Removal,
        former: &[FormerHolder<'_>],
    ) -> Result<FileRemoval, IndexError> {
        let mut described =
            FileRemoval::new(removal.dataset, removal.file, removal.bytes, removal.removed_at);
        described.title = self.names.title(removal.dataset)?;
        described.name.clone_from(&removal.name);
        let removals = self.index.reader().removals();
        described.is_erasure_pending =
            removals.urgency_of(&self.index.own(), &removal.file).is_some();
        let views =
            former.iter().filter_map(|former| former.view(&[removal.dataset], &[removal.file]));
        described.former_federations.extend(views);

        let mut party = |agency: &AgencyId, confirmed_at: Option<Timestamp>| {
            self.names.agency(agency).map(|name| RemovalParty::new(*agency, name, confirmed_at))
        };
        for (agency, confirmed_at) in &removal.confirmed {
            described.confirmed.push(party(agency, Some(*confirmed_at))?);
        }
        for agency in &removal.kept {
            described.kept.push(party(agency, None)?);
        }
        for agency in &removal.waiting {
            described.waiting.push(party(agency, None)?);
        }
        Ok(described)
    }
}

/// The removals that a list includes.
#[derive(Debug, Clone, Copy, Default)]
pub struct RemovalFilter {
    /// Only those of this dataset.
    pub dataset: Option<EntityId>,
    /// Only those that some agency has not confirmed.
    pub is_unconfirmed: bool,
}
