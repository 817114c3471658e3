//! Usage counts and searches without results, summed over the counts that agencies have signed.
//!
//! Each node counts the uses that it serves, regardless of the publisher. The total for a dataset
//! is the sum over all nodes. It is a lower bound, because some nodes may not count.
//!
//! Invariants:
//! - A month is summed after it has ended, and again only when an agency's counts change.
//! - Only datasets known to this node are summed, so counts for non-existent datasets use no
//!   memory.

use core::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_protocol::api::{CountReport, CountedUses, DatasetUses, MonthUses, Sought};
use dela_protocol::counts::{Counts, Uses};
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;
use dela_search::Matching;

use super::months::{Month, months_before};
use crate::query::{DatasetName, Described, Index, IndexError, SearchRequest, get_or_try_insert};

type UsesByPublisher = BTreeMap<AgencyId, Uses>;

/// The number of months that totals cover.
const MONTHS: usize = 12;

/// The maximum number of datasets with totals of their own in a month: twice as many as Sweden has.
const DATASETS_MAX: usize = 50_000;

/// The maximum number of distinct searches in a month's totals. People do not read more.
const SEARCHES_MAX: usize = 5_000;

/// How many failed searches are rerun, to drop those that now have results. Each takes a few
/// milliseconds, once for each change to the index.
const SEARCHES_RERUN_MAX: usize = 100;

/// The batch size for scanning the change log for new counts.
const CHANGES_PER_STEP: usize = 10_000;

/// Usage counts summed over agencies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct UsageTotals {
    /// The number of uses.
    pub uses: Uses,
    /// A lower bound on the number of agencies whose nodes counted them.
    pub counted_by: u64,
}

impl UsageTotals {
    /// Adds the totals of another dataset or month. The same agencies may have counted both, so
    /// `counted_by` is the maximum.
    fn and(mut self, other: Self) -> Self {
        self.uses.add(other.uses);
        self.counted_by = self.counted_by.max(other.counted_by);
        self
    }

    /// Adds the counts of one more agency.
    fn add(&mut self, uses: Uses) {
        self.uses.add(uses);
        self.counted_by += 1;
    }
}

/// The cached monthly totals, and the last change that they reflect.
#[derive(Debug, Default)]
pub(crate) struct CachedTotals {
    through: u64,
    months: BTreeMap<String, Arc<MonthTotals>>,
}

/// A month's counts, summed over agencies.
#[derive(Debug, Default)]
struct MonthTotals {
    /// The totals of each dataset, grouped by its publishing agency.
    datasets: BTreeMap<AgencyId, BTreeMap<EntityId, UsageTotals>>,
    /// The datasets that their agencies only list. Their uses count for no agency.
    listed: BTreeSet<EntityId>,
    /// The number of datasets in `datasets`.
    count: usize,
    /// All uses, including those that were not attributed to a dataset.
    all: UsageTotals,
    /// For each failed search, the number of days on which it occurred and the number of nodes that
    /// counted it.
    searches: BTreeMap<String, (u64, u64)>,
}

impl MonthTotals {
    fn of(&self, agency: Option<&AgencyId>, dataset: Option<&EntityId>) -> UsageTotals {
        let Some(agency) = agency else { return self.all };
        let Some(by_dataset) = self.datasets.get(agency) else { return UsageTotals::default() };
        if let Some(dataset) = dataset {
            return by_dataset.get(dataset).copied().unwrap_or_default();
        }

        let unlisted = by_dataset.iter().filter(|(dataset, _)| !self.listed.contains(dataset));
        unlisted.map(|(_, used)| *used).fold(UsageTotals::default(), UsageTotals::and)
    }
}

impl Index {
    /// Returns the usage of one dataset, or of all datasets of an agency, in the last twelve
    /// complete months.
    pub fn used(
        &self,
        agency: &AgencyId,
        dataset: Option<&EntityId>,
        today: Day,
    ) -> Result<UsageTotals, IndexError> {
        let months = self.monthly_totals(today)?;
        let months = months.iter().map(|(_, month)| month.of(Some(agency), dataset));
        Ok(months.fold(UsageTotals::default(), UsageTotals::and))
    }

    /// Returns the usage report of one agency, or of all, for the last twelve complete months. It
    /// lists the `limit` most used datasets.
    pub fn uses(
        &self,
        agency: Option<&AgencyId>,
        limit: usize,
        today: Day,
    ) -> Result<CountReport, IndexError> {
        if let Some(agency) = agency {
            self.catalogue(agency)?;
        }

        let months = self.monthly_totals(today)?;
        let mut datasets = Vec::new();
        for (dataset, used) in most_used_datasets(&months, agency) {
            if datasets.len() >= limit {
                break;
            }
            datasets.extend(self.named_uses(dataset, used)?);
        }

        let report = monthly_report(&months, agency, None);
        Ok(CountReport { agency: agency.copied(), datasets, ..report })
    }

    /// Returns the usage report of one dataset, with the counts from each agency.
    pub fn uses_of(&self, name: &DatasetName, today: Day) -> Result<CountReport, IndexError> {
        let Described { record, .. } = self.described(name)?;
        let agency = record.agency();
        let dataset = record.entity();
        let months = self.monthly_totals(today)?;

        let mut counted = Vec::new();
        for (month_name, totals) in months.iter().rev() {
            if totals.of(Some(&agency), Some(&dataset)).counted_by == 0 {
                continue;
            }
            for catalogue in self.catalogues() {
                let Some(counts) = self.counts_of(&catalogue.id(), month_name)? else { continue };
                let position =
                    counts.datasets.binary_search_by_key(&dataset, |entry| entry.dataset);
                let Some(entry) = position.ok().and_then(|position| counts.datasets.get(position))
                else {
                    continue;
                };
                counted.push(CountedUses {
                    month: month_name.clone(),
                    agency: catalogue.id(),
                    agency_name: self.profile_of(&catalogue)?.name,
                    uses: entry.uses,
                });
            }
        }

        let report = monthly_report(&months, Some(&agency), Some(&dataset));
        let used = UsageTotals { uses: report.uses, counted_by: report.counted_by };
        let datasets = self.named_uses(dataset, used)?.into_iter().collect();
        Ok(CountReport {
            agency: Some(agency),
            dataset: Some(dataset),
            datasets,
            counted,
            ..report
        })
    }

    /// Returns the searches that found nothing and still do, most frequent first.
    pub fn sought(&self, today: Day) -> Result<Arc<Vec<Sought>>, IndexError> {
        self.caches.failed_searches.get(self.now()?, today, || self.find_failed_searches(today))
    }

    fn find_failed_searches(&self, today: Day) -> Result<Arc<Vec<Sought>>, IndexError> {
        let mut by_words: BTreeMap<String, Sought> = BTreeMap::new();
        for (name, month) in self.monthly_totals(today)? {
            for (words, (days, counted_by)) in &month.searches {
                let entry = by_words.entry(words.clone()).or_insert_with(|| Sought {
                    words: words.clone(),
                    days: 0,
                    counted_by: 0,
                    month: String::new(),
                });
                entry.days += days;
                entry.counted_by = entry.counted_by.max(*counted_by);
                entry.month.clone_from(&name);
            }
        }

        let mut sought: Vec<Sought> = by_words.into_values().collect();
        sought.sort_by_key(|entry| (Reverse((entry.counted_by, entry.days)), entry.words.clone()));
        sought.truncate(SEARCHES_RERUN_MAX);

        // Each search is run again, because a matching dataset may have been published since.
        let mut still_failing = Vec::new();
        for entry in sought {
            let words = entry.words.clone();
            let matching = Matching::Most;
            let request = SearchRequest { words, matching, limit: 1, ..SearchRequest::default() };
            let results = self.search(&request)?;
            if results.total == 0 || results.corrected.is_some() {
                still_failing.push(entry);
            }
        }
        Ok(Arc::new(still_failing))
    }

    fn named_uses(
        &self,
        dataset: EntityId,
        used: UsageTotals,
    ) -> Result<Option<DatasetUses>, IndexError> {
        let Described { record, description } = match self.described(&DatasetName::Id(dataset)) {
            Ok(described) => described,
            // The dataset has been withdrawn or hidden since it was counted.
            Err(
                IndexError::NotFound(_) | IndexError::Withdrawn { .. } | IndexError::Hidden { .. },
            ) => {
                return Ok(None);
            }
            Err(error) => return Err(error),
        };
        let agency = record.agency();
        Ok(Some(DatasetUses {
            dataset,
            title: Resource::of(&description).title,
            agency,
            agency_name: match self.marks(&agency)?.publisher(&dataset) {
                Some(listed) => listed.name.clone(),
                None => self.profile(&agency)?.name,
            },
            counted_by: used.counted_by,
            uses: used.uses,
        }))
    }

    /// Returns the totals of the last twelve complete months, oldest first.
    fn monthly_totals(&self, today: Day) -> Result<Vec<(String, Arc<MonthTotals>)>, IndexError> {
        let mut names: Vec<String> = months_before(today).take(MONTHS).collect();
        names.reverse();
        // The lock is held while summing, so that concurrent requests share the result.
        let mut cached = self.caches.usage_totals.lock();
        let (through, changed) = self.changed_months(cached.through, &names)?;
        cached.through = through;
        cached.months.retain(|name, _| names.contains(name) && !changed.contains(name));
        let mut months = Vec::with_capacity(MONTHS);
        let mut publishers = BTreeMap::new();
        for name in names {
            let sum = || self.sum_month(&name, &mut publishers).map(Arc::new);
            let month = Arc::clone(get_or_try_insert(&mut cached.months, name.clone(), sum)?);
            months.push((name, month));
        }
        Ok(months)
    }

    /// Returns the last change that was scanned, and the months for which any agency's counts
    /// changed after change `after`.
    fn changed_months(
        &self,
        after: u64,
        months: &[String],
    ) -> Result<(u64, BTreeSet<String>), IndexError> {
        let reader = &self.parts.reader;
        // On the first scan, or if the log has been pruned past `after`, any month may have
        // changed.
        if after == 0 || after.saturating_add(1) < reader.first_change()? {
            return Ok((reader.last_change()?, months.iter().cloned().collect()));
        }
        let mut through = after;
        let mut changed = BTreeSet::new();
        let mut counts_records_by_agency: BTreeMap<AgencyId, Vec<EntityId>> = BTreeMap::new();
        loop {
            let changes = reader.changes_after(through, CHANGES_PER_STEP)?;
            let Some(last) = changes.last() else { return Ok((through, changed)) };
            through = last.number;
            for change in changes {
                let entity_of = |month: &String| EntityId::of(&change.agency, &Counts::iri(month));
                let by_month = counts_records_by_agency
                    .entry(change.agency)
                    .or_insert_with(|| months.iter().map(entity_of).collect());
                if let Some(position) = by_month.iter().position(|entity| *entity == change.entity)
                {
                    changed.insert(months[position].clone());
                }
            }
        }
    }

    /// Sums a month's counts. `publishers` caches the agency of each dataset, since most are
    /// counted by many agencies and in every month.
    fn sum_month(
        &self,
        name: &str,
        publishers: &mut BTreeMap<EntityId, AgencyId>,
    ) -> Result<MonthTotals, IndexError> {
        let mut month = MonthTotals::default();
        for catalogue in self.catalogues() {
            if let Some(counts) = self.counts_of(&catalogue.id(), name)? {
                self.add_counts(&mut month, counts, publishers)?;
            }
        }
        Ok(month)
    }

    /// Adds one agency's counts to a month, and credits each dataset's uses to its publisher.
    fn add_counts(
        &self,
        month: &mut MonthTotals,
        counts: Counts,
        publishers: &mut BTreeMap<EntityId, AgencyId>,
    ) -> Result<(), IndexError> {
        let mut all_uses = counts.others;
        for entry in counts.datasets {
            all_uses.add(entry.uses);
            let cached_publisher = publishers.get(&entry.dataset).copied();
            let publisher =
                cached_publisher.or_else(|| self.parts.reader.agency_of(&entry.dataset));
            let Some(agency) = publisher else { continue };
            if cached_publisher.is_none() && publishers.len() < DATASETS_MAX {
                publishers.insert(entry.dataset, agency);
            }
            let agency_datasets = month.datasets.entry(agency).or_default();
            match agency_datasets.get_mut(&entry.dataset) {
                Some(used) => used.add(entry.uses),
                None if month.count < DATASETS_MAX => {
                    month.count += 1;
                    if self.marks(&agency)?.is_listed(&entry.dataset) {
                        month.listed.insert(entry.dataset);
                    }
                    agency_datasets
                        .insert(entry.dataset, UsageTotals { uses: entry.uses, counted_by: 1 });
                }
                None => {}
            }
        }
        month.all.add(all_uses);

        for search in counts.searches {
            let is_full = month.searches.len() >= SEARCHES_MAX;
            if is_full && !month.searches.contains_key(&search.words) {
                continue;
            }
            let (days, counted_by) = month.searches.entry(search.words).or_default();
            *days += u64::from(search.days);
            *counted_by += 1;
        }
        Ok(())
    }

    /// Returns all uses that an agency's node counted in a month, and those of each publisher's own
    /// datasets.
    pub(super) fn uses_by_publisher(
        &self,
        counter: &AgencyId,
        month: Month,
    ) -> Result<Option<(Uses, UsesByPublisher)>, IndexError> {
        let Some(counts) = self.counts_of(counter, &month.to_string())? else { return Ok(None) };
        let mut totals = MonthTotals::default();
        self.add_counts(&mut totals, counts, &mut BTreeMap::new())?;

        let publishers = totals.datasets.keys();
        let credited = publishers.map(|agency| (*agency, totals.of(Some(agency), None).uses));
        Ok(Some((totals.all.uses, credited.filter(|(_, uses)| uses.total() > 0).collect())))
    }

    /// Returns the counts that an agency has signed for a month.
    fn counts_of(&self, agency: &AgencyId, month: &str) -> Result<Option<Counts>, IndexError> {
        let entity = EntityId::of(agency, &Counts::iri(month));
        let record = self.parts.reader.newest(&entity)?;
        let record = record.filter(|record| record.kind() == RecordKind::Counts);
        // Counts that are invalid, or for a different month than their IRI names, are ignored.
        let counts = record.and_then(|record| Counts::decode(record.body()).ok());
        Ok(counts.filter(|counts| counts.month == month))
    }
}

/// Sums the uses of each dataset of one agency, or of all, over some months. The most used is first.
fn most_used_datasets(
    months: &[(String, Arc<MonthTotals>)],
    agency: Option<&AgencyId>,
) -> Vec<(EntityId, UsageTotals)> {
    let mut by_dataset: BTreeMap<EntityId, UsageTotals> = BTreeMap::new();
    for (_, month) in months {
        for (publisher, datasets) in &month.datasets {
            if agency.is_some_and(|wanted| wanted != publisher) {
                continue;
            }
            for (dataset, used) in datasets {
                // An agency's own report leaves out the datasets that it only lists for others.
                if agency.is_none() || !month.listed.contains(dataset) {
                    let sum = by_dataset.entry(*dataset).or_default();
                    *sum = sum.and(*used);
                }
            }
        }
    }

    let mut ranked: Vec<_> = by_dataset.into_iter().collect();
    ranked.sort_by_key(|(dataset, used)| (Reverse(used.uses.total()), *dataset));
    ranked
}

/// Returns a report with the monthly totals and no list of datasets.
fn monthly_report(
    months: &[(String, Arc<MonthTotals>)],
    agency: Option<&AgencyId>,
    dataset: Option<&EntityId>,
) -> CountReport {
    let used: Vec<UsageTotals> =
        months.iter().map(|(_, month)| month.of(agency, dataset)).collect();
    let sum = used.iter().copied().fold(UsageTotals::default(), UsageTotals::and);
    let months = months.iter().zip(&used).map(|((name, _), used)| MonthUses {
        month: name.clone(),
        counted_by: used.counted_by,
        uses: used.uses,
    });
    CountReport {
        uses: sum.uses,
        counted_by: sum.counted_by,
        months: months.collect(),
        ..CountReport::default()
    }
}
