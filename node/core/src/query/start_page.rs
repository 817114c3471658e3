//! The data for the start page: totals, a breakdown by subject, and new datasets.
//!
//! Invariant: a dataset is new on the date that its agency gives (`dcterms:modified`, or else
//! `dcterms:issued`), or on the date of its newest edition if that is later. The time when a node
//! received it is ignored, so importing ten thousand old descriptions does not make them new.

use core::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_catalogue::shared_files::{last_change, with_files};
use dela_catalogue::vocabulary;
use dela_protocol::api::{DatasetKind, FacetValue, Sort};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};
use dela_search::{Filters, Query, Term, kind_name};

use super::agencies::description;
use super::datasets::search_error;
use super::{Index, IndexError, SearchRequest};

/// The number of days for which a change counts as news.
const NEWS_DAYS: i32 = 7;

/// How many of the most recently modified datasets are scanned for news. Sweden's agencies change
/// at most about 600 a day. Reading a thousand takes a fraction of a second, once for each change
/// to the index.
const SCANNED_MAX: usize = 1_000;

/// After a week without changes, the scan ends with this many agencies. The start page shows fewer.
const QUIET_AGENCIES: usize = 10;

/// The batch size of the scan.
const PER_STEP: usize = 100;

/// The contents of the start page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartPage {
    /// The total number of datasets.
    pub datasets: u64,
    /// The number of agencies that have datasets.
    pub agencies: u64,
    /// This node's agency.
    pub agency: AgencyId,
    /// The number of its datasets.
    pub own: u64,
    /// The themes that have entries, with the same counts as in a search.
    pub themes: Vec<FacetValue>,
    /// The recent changes.
    pub news: Arc<News>,
}

/// The changes of the last seven days, by the dates that agencies state. If there are none, this
/// has the latest change of each of the agencies that changed last.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct News {
    /// Whether the changes are from the last seven days.
    pub is_fresh: bool,
    /// One row for each agency, the latest first.
    pub agencies: Vec<AgencyNews>,
    /// Whether the last seven days had more changes than were scanned.
    pub is_cut: bool,
}

/// The recent changes of one agency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AgencyNews {
    /// The agency.
    pub agency: AgencyId,
    /// Its name.
    pub name: String,
    /// The number of its datasets that changed in the seven days up to its latest change.
    pub datasets: u64,
    /// The dataset that changed last.
    pub latest: EntityId,
    /// That dataset's titles.
    pub title: Vec<Text>,
    /// The day on which it changed.
    pub on: Day,
}

impl Index {
    /// Returns the contents of the start page for a day.
    pub fn front(&self, today: Day) -> Result<StartPage, IndexError> {
        // A search supplies the counts for themes, so that they match the results behind each link.
        let results = self.search(&SearchRequest { limit: 1, ..SearchRequest::default() })?;
        let themes = results.facets.into_iter().find(|facet| facet.name == Term::Theme.name());
        let themes = themes.map_or_default(|facet| facet.values);

        let tallies = self.parts.search.tallies().map_err(IndexError::Search)?;
        let dataset_count =
            |agency: Option<&AgencyId>| tallies.of(agency).map_or(0, |tally| tally.datasets);
        let catalogues = self.catalogues();
        let members_with_datasets =
            catalogues.iter().filter(|catalogue| dataset_count(Some(&catalogue.id())) > 0);
        let listed = self.listed_publishers()?;
        let only_listed = listed
            .iter()
            .filter(|publisher| publisher.member.is_none_or(|id| dataset_count(Some(&id)) == 0))
            .count();

        let news =
            self.caches.news.get(self.now()?, today, || self.find_news(today).map(Arc::new))?;
        Ok(StartPage {
            datasets: self.dataset_count()?,
            agencies: (members_with_datasets.count() + only_listed) as u64,
            agency: self.parts.own,
            own: dataset_count(Some(&self.parts.own)),
            themes: themes
                .into_iter()
                .filter(|theme| vocabulary::theme(&theme.value).is_some())
                .collect(),
            news,
        })
    }

    /// Returns whether an agency's latest change is a new edition of one of the dataset's files.
    pub fn is_new_edition(&self, news: &AgencyNews) -> Result<bool, IndexError> {
        let files = self.public_files(&news.agency, &news.latest)?;
        if files.is_empty() {
            return Ok(false);
        }
        let Some(record) = self.parts.reader.newest(&news.latest)? else { return Ok(false) };
        let Some(description) = description(&record)? else { return Ok(false) };
        let change = last_change(&Resource::of(&description), &files);
        Ok(change.is_some_and(|change| change.is_new_edition && Day::of(change.at) == news.on))
    }

    fn find_news(&self, today: Day) -> Result<News, IndexError> {
        let mut scan = NewsScan::new(today);
        let is_complete = self.scan_changes(&mut scan, today)?;

        let is_fresh = scan.is_fresh;
        let mut agencies = scan.into_agencies();
        for news in &mut agencies {
            news.name = self.profile(&news.agency)?.name;
        }
        Ok(News { is_fresh, agencies, is_cut: !is_complete && is_fresh })
    }

    /// Adds the most recently modified datasets to a scan. Returns `false` if it had to stop at its
    /// limit.
    fn scan_changes(&self, scan: &mut NewsScan, today: Day) -> Result<bool, IndexError> {
        let mut query = Query {
            filters: Filters::default().with(Term::Kind, [kind_name(DatasetKind::Dataset)]),
            sort: Sort::Modified,
            limit: PER_STEP,
            ..Query::default()
        };

        for _ in 0..SCANNED_MAX / PER_STEP {
            let hits = self.parts.search.query(&query).map_err(search_error)?;
            for dataset in hits.ids {
                let Some((agency, resource)) = self.unlisted_resource(&dataset)? else { continue };
                let Some(on) = changed_on(&resource).filter(|on| *on <= today) else { continue };

                // The search sorts by the date of modification, which not every dataset has.
                let is_in_order = resource.modified.is_some();
                if is_in_order && scan.is_past_end(on) {
                    return Ok(true);
                }

                let title = resource.title;
                let change = AgencyNews {
                    agency,
                    name: String::new(),
                    datasets: 1,
                    latest: dataset,
                    title,
                    on,
                };
                scan.add(change, is_in_order);
            }

            query.after = hits.next;
            if query.after.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns a dataset's agency, and its properties with its files, unless it is only listed.
    fn unlisted_resource(
        &self,
        dataset: &EntityId,
    ) -> Result<Option<(AgencyId, Resource)>, IndexError> {
        let Some(record) = self.parts.reader.newest(dataset)? else { return Ok(None) };
        let agency = record.agency();
        if self.marks(&agency)?.is_listed(dataset) {
            return Ok(None);
        }

        let Some(description) = description(&record)? else { return Ok(None) };
        let files = self.public_files(&agency, dataset)?;
        Ok(Some((agency, with_files(&Resource::of(&description), &files).into_owned())))
    }
}

/// Collects changes, which arrive with the latest `dcterms:modified` first.
struct NewsScan {
    /// The last day before the seven days that count as news.
    begin: Day,
    /// The changes of this day and earlier ones are not needed.
    end: Option<Day>,
    is_fresh: bool,
    agencies: BTreeSet<AgencyId>,
    changes: Vec<AgencyNews>,
}

impl NewsScan {
    fn new(today: Day) -> Self {
        let begin = today.before(NEWS_DAYS);
        Self { begin, end: None, is_fresh: false, agencies: BTreeSet::new(), changes: Vec::new() }
    }

    fn is_past_end(&self, on: Day) -> bool {
        self.end.is_some_and(|end| on <= end)
    }

    /// A change that has only a date of issue is not in order, and says nothing about the next ones.
    fn add(&mut self, change: AgencyNews, is_in_order: bool) {
        if change.on > self.begin {
            self.is_fresh = true;
            self.end = Some(self.begin);
        } else if is_in_order && self.end.is_none() {
            // After a quiet week, the scan ends seven days before the last agency that it needs.
            self.agencies.insert(change.agency);
            if self.agencies.len() == QUIET_AGENCIES {
                self.end = Some(change.on.before(NEWS_DAYS));
            }
        }
        self.changes.push(change);
    }

    /// Returns one row for each agency whose seven days were scanned, the latest first.
    fn into_agencies(self) -> Vec<AgencyNews> {
        let Self { begin, end, is_fresh, mut changes, .. } = self;
        changes.retain(|change| !is_fresh || change.on > begin);
        let mut agencies: Vec<AgencyNews> = by_agency(changes).into_values().collect();
        agencies.retain(|news| is_fresh || end.is_none_or(|end| news.on.before(NEWS_DAYS) >= end));
        agencies.sort_by_key(|news| Reverse((news.on, news.datasets)));
        agencies
    }
}

/// Returns the day on which a dataset last changed, according to its description.
fn changed_on(resource: &Resource) -> Option<Day> {
    let date = resource.modified.as_deref().or(resource.issued.as_deref())?;
    vocabulary::moment(date).map(Day::of)
}

/// Groups changes by agency, counting those in the seven days up to each agency's latest change.
fn by_agency(mut changes: Vec<AgencyNews>) -> BTreeMap<AgencyId, AgencyNews> {
    changes.sort_by_key(|changed| Reverse(changed.on));
    let mut agencies = BTreeMap::new();
    for changed in changes {
        let last = agencies.entry(changed.agency).or_insert(AgencyNews { datasets: 0, ..changed });
        last.datasets += u64::from(changed.on > last.on.before(NEWS_DAYS));
    }
    agencies
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Scans one change a day, of 20 agencies in turn with three days each. Returns how many changes
    /// were read, and each row's agency and count.
    fn scan_from(days_ago: i32) -> (usize, Vec<(AgencyId, u64)>) {
        let today = Day::parse("2026-11-30").unwrap();
        let mut scan = NewsScan::new(today);
        for number in 0..60_u8 {
            let on = today.before(days_ago + i32::from(number));
            if scan.is_past_end(on) {
                break;
            }
            let agency = agency(number / 3);
            let latest = EntityId::from_bytes([number; 16]);
            let name = String::new();
            let title = Vec::new();
            scan.add(AgencyNews { agency, name, datasets: 1, latest, title, on }, true);
        }
        let read = scan.changes.len();
        (read, scan.into_agencies().iter().map(|news| (news.agency, news.datasets)).collect())
    }

    fn agency(number: u8) -> AgencyId {
        AgencyId::from_bytes([number; 32])
    }

    #[test]
    fn the_scan_ends_after_the_last_seven_days() {
        assert_eq!(scan_from(0), (7, vec![(agency(0), 3), (agency(1), 3), (agency(2), 1)]));
    }

    #[test]
    fn after_a_quiet_week_the_scan_ends_when_ten_agencies_are_counted() {
        assert_eq!(scan_from(30), (34, (0..10).map(|number| (agency(number), 3)).collect()));
    }

    fn dataset(number: u8) -> EntityId {
        EntityId::from_bytes([number; 16])
    }

    fn change(agency: AgencyId, latest: EntityId, day: &str) -> AgencyNews {
        let on = Day::parse(day).unwrap();
        AgencyNews { agency, name: String::new(), datasets: 1, latest, title: Vec::new(), on }
    }

    #[test]
    fn an_agency_counts_the_changes_in_the_seven_days_up_to_its_latest() {
        let (busy, quiet) = (agency(1), agency(2));

        let news = by_agency(vec![
            change(busy, dataset(1), "2026-11-20"),
            change(quiet, dataset(2), "2026-10-05"),
            change(busy, dataset(3), "2026-11-26"),
            change(busy, dataset(4), "2026-11-19"),
        ]);

        assert_eq!(news[&busy].latest, dataset(3));
        assert_eq!(news[&busy].datasets, 2, "19 November is too long before the 26th");
        assert_eq!(news[&quiet].datasets, 1);
    }
}
