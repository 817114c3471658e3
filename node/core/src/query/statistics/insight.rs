//! Statistics on the size and openness of the catalogues, and their trends.

use core::cmp::Reverse;
use std::collections::BTreeMap;

use dela_catalogue::language::Language;
use dela_catalogue::quality::{Marks, POINTS_MAX};
use dela_catalogue::{calendar, vocabulary};
use dela_os::clock::now;
use dela_protocol::api::{
    AgencyInsight, AgencyInsightList, Breakdown, InsightReport, InsightSort, Ratings, ValueCount,
    YearCount,
};
use dela_protocol::id::AgencyId;
use dela_search::{Tally, Values};

use super::history::Churn;
use crate::query::quality::{confirmed_points, high_value, machine_readable};
use crate::query::{Index, IndexError, page_of_agencies};

/// The number of days for which changes count as recent.
const RECENT_DAYS: i32 = 30;

impl Index {
    /// Returns statistics for one agency, or for all.
    pub fn insight(
        &self,
        agency: Option<&AgencyId>,
        language: Language,
    ) -> Result<InsightReport, IndexError> {
        self.demand_ready()?;
        let agency_name = agency.map(|id| self.agency_name(id)).transpose()?;
        let agencies = match agency {
            Some(_) => 1,
            None => self.catalogues().len() as u64,
        };

        let tally = self.tally(agency)?;
        let [licences, formats, themes] = self.breakdowns(agency, language)?;
        let [excellent, good, sufficient, bad] = tally.ratings;
        Ok(InsightReport {
            agency: agency.copied(),
            agency_name,
            agencies,
            datasets: tally.datasets,
            distributions: tally.distributions,
            data_services: tally.data_services,
            dataset_series: tally.dataset_series,
            open_licence: tally.count(Marks::OPEN_LICENCE),
            without_licence: tally.without_licence,
            machine_readable: machine_readable(&tally),
            without_format: tally.without_format,
            licences,
            formats,
            themes,
            high_value: high_value(&tally, language),
            points: confirmed_points(&tally),
            points_max: POINTS_MAX,
            ratings: Ratings { excellent, good, sufficient, bad },
            changed_in: datasets_by_year(&tally),
            history: self.parts.history.of(agency),
        })
    }

    /// Returns a page of statistics that compare the agencies, starting after `after`.
    pub fn insight_of_agencies(
        &self,
        sort: InsightSort,
        limit: usize,
        after: Option<&AgencyId>,
    ) -> Result<AgencyInsightList, IndexError> {
        self.demand_ready()?;
        let recent_churn = self.lately();
        let tallies = self.parts.search.tallies().map_err(IndexError::Search)?;
        let mut agencies = Vec::new();
        for catalogue in self.catalogues() {
            let id = catalogue.id();
            let tally = tallies.of(Some(&id)).cloned().unwrap_or_default();
            let churn = recent_churn.get(&Some(id)).copied().unwrap_or_default();
            agencies.push(agency_insight(id, self.profile_of(&catalogue)?.name, &tally, churn));
        }

        sort_agencies(&mut agencies, sort);
        let total = agencies.len() as u64;
        let (agencies, next) =
            page_of_agencies(agencies, |agency| agency.id, after.copied(), limit)?;
        Ok(AgencyInsightList { total, agencies, next })
    }

    /// Returns the changes that this node has counted in the last 30 days, for each agency and for
    /// the federation.
    pub fn lately(&self) -> BTreeMap<Option<AgencyId>, Churn> {
        let first = calendar::Day::of(now()).before(RECENT_DAYS);
        self.parts.history.churn_since(&first.to_string())
    }

    /// Returns the first day on which changes of an agency, or of the federation,
    /// were counted.
    pub fn counted_since(&self, agency: Option<&AgencyId>) -> Option<calendar::Day> {
        calendar::Day::parse(&self.parts.history.counted_since(agency)?)
    }

    /// Returns the labelled counts of datasets by licence, format and theme.
    fn breakdowns(
        &self,
        agency: Option<&AgencyId>,
        language: Language,
    ) -> Result<[Breakdown; 3], IndexError> {
        let id = agency.map(ToString::to_string);
        let division = self.parts.search.division(id.as_deref()).map_err(IndexError::Search)?;
        let theme = |code: &str| {
            vocabulary::theme(code).map_or(code, |theme| theme.label(language.tag())).to_owned()
        };
        Ok([
            breakdown(&division.licence, |key| vocabulary::licence_label(key, language)),
            breakdown(&division.format, |key| vocabulary::format_label(key, language)),
            breakdown(&division.theme, theme),
        ])
    }
}

fn breakdown(values: &Values, label: impl Fn(&str) -> String) -> Breakdown {
    let counts = values.most_frequent.iter().map(|(value, datasets)| ValueCount {
        value: value.clone(),
        label: label(value),
        datasets: *datasets,
    });
    Breakdown { distinct: values.distinct, values: counts.collect() }
}

fn agency_insight(id: AgencyId, name: String, tally: &Tally, churn: Churn) -> AgencyInsight {
    AgencyInsight {
        id,
        name,
        datasets: tally.datasets,
        distributions: tally.distributions,
        data_services: tally.data_services,
        open_licence: tally.count(Marks::OPEN_LICENCE),
        without_licence: tally.without_licence,
        machine_readable: machine_readable(tally),
        high_value: tally.count(Marks::HIGH_VALUE),
        points: confirmed_points(tally),
        created: churn.created,
        changed: churn.changed,
        withdrawn: churn.withdrawn,
    }
}

/// Sorts agencies. Ties are ordered by name, then by id.
fn sort_agencies(agencies: &mut [AgencyInsight], sort: InsightSort) {
    let by_name = |agency: &AgencyInsight| (agency.name.to_lowercase(), agency.id);
    agencies.sort_by_cached_key(by_name);
    let changes = |agency: &AgencyInsight| agency.created + agency.changed + agency.withdrawn;
    match sort {
        InsightSort::Name => {}
        InsightSort::Datasets => agencies.sort_by_key(|agency| Reverse(agency.datasets)),
        InsightSort::Points => agencies.sort_by(|a, b| b.points.total_cmp(&a.points)),
        InsightSort::HighValue => agencies.sort_by_key(|agency| Reverse(agency.high_value)),
        InsightSort::Changes => agencies.sort_by_key(|agency| Reverse(changes(agency))),
    }
}

/// Returns the number of datasets for each year up to the current one, without gaps.
fn datasets_by_year(tally: &Tally) -> Vec<YearCount> {
    let this = calendar::Day::of(now()).year();
    let Some(first) = tally.years.keys().next() else { return Vec::new() };
    let count = |year: u32| tally.years.get(&year).copied().unwrap_or_default();
    (*first..=this).map(|year| YearCount { year, datasets: count(year) }).collect()
}
