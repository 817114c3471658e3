//! Metadata quality scores for a dataset, an agency or the federation.

use dela_catalogue::language::Language;
use dela_catalogue::quality::{
    self, Dimension, INDICATORS, Indicator, Marks, Of, POINTS_MAX, Rating,
};
use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary;
use dela_protocol::api::{
    DatasetIndicator, DatasetQuality, DatasetView, DimensionScore, HighValueCategory,
    HighValueReport, HistoryPoint, IndicatorOutcome, IndicatorShare, QualityReport, Ratings,
};
use dela_protocol::dcat::{Distribution, Resource};
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind};
use dela_search::Tally;

use super::{DatasetName, Described, Index, IndexError};
use crate::links::CheckedCounts;

impl Index {
    /// Returns the quality report for one agency, or for all.
    pub fn quality(
        &self,
        agency: Option<&AgencyId>,
        language: Language,
    ) -> Result<QualityReport, IndexError> {
        self.demand_searchable()?;
        let agency_name = agency.map(|id| self.agency_name(id)).transpose()?;
        let tally = self.tally(agency)?;
        let mut indicators = indicator_shares(&tally, language);
        if agency == Some(&self.own()) {
            apply_link_totals(&mut indicators, self.parts.links.tested());
        }

        let dimensions = dimensions(&indicators);
        let (points, points_unchecked) = confirmed_and_possible_points(&indicators);
        let [excellent, good, sufficient, bad] = tally.ratings;
        Ok(QualityReport {
            agency: agency.copied(),
            agency_name,
            datasets: tally.datasets,
            distributions: tally.distributions,
            points,
            points_unchecked,
            points_max: POINTS_MAX,
            rating: rating(points).name().to_owned(),
            ratings: Ratings { excellent, good, sufficient, bad },
            dimensions,
            indicators,
            high_value: high_value(&tally, language),
            trend: self.parts.history.of(agency),
        })
    }

    /// Returns this agency's datasets that miss an indicator, the latest changed first.
    pub(crate) fn own_missing(&self, indicator: &str) -> Result<Vec<EntityId>, IndexError> {
        let Some(bit) = Indicator::bit(indicator) else { return Ok(Vec::new()) };
        let own = self.own();
        let mut missing = Vec::new();
        let visited = self.parts.search.visit_facts(&mut |entry| {
            let meets_indicator = (entry.marks >> bit) & 1 == 1;
            if entry.agency == own && entry.note.is_none() && !meets_indicator {
                missing.push((entry.signed_at, entry.id));
            }
        });
        visited.map_err(IndexError::Search)?;
        missing.sort_unstable();
        Ok(missing.into_iter().rev().map(|(_, id)| id).collect())
    }

    /// Returns the score of one dataset. Services, series and catalogues are not scored.
    pub fn dataset_quality(
        &self,
        name: &DatasetName,
        language: Language,
    ) -> Result<DatasetQuality, IndexError> {
        let Described { record, description } = self.described(name)?;
        if record.kind() != RecordKind::Dataset {
            return Err(IndexError::NotScored(record.entity()));
        }
        let files = self.public_files(&record.agency(), &record.entity())?;
        let resource = Resource::of(&description);
        Ok(self.score(&record, &description, &resource, &files, language))
    }

    /// Returns the API's view of an entry, with its score if it is a dataset.
    pub fn dataset_scored(
        &self,
        name: &DatasetName,
        language: Language,
    ) -> Result<(DatasetView, Option<DatasetQuality>), IndexError> {
        let described = self.described(name)?;
        let view = self.view(name, &described)?;
        let Described { record, description } = &described;
        let scored = record.kind() == RecordKind::Dataset;
        let quality =
            scored.then(|| self.score(record, description, &view.resource, &view.files, language));
        Ok((view, quality))
    }

    /// Scores a dataset. For this agency's datasets, the score includes the results of link checks.
    fn score(
        &self,
        record: &Record,
        description: &Description,
        resource: &Resource,
        files: &[DataFile],
        language: Language,
    ) -> DatasetQuality {
        let mut quality = score(record, &Marks::with_files(description, resource, files), language);
        if record.agency() == self.own() {
            let answers = |address: &str| self.parts.links.answers(&record.entity(), address);
            apply_link_checks(&mut quality, &with_files(resource, files), &answers);
        }
        quality
    }

    pub(super) fn tally(&self, agency: Option<&AgencyId>) -> Result<Tally, IndexError> {
        let tallies = self.parts.search.tallies().map_err(IndexError::Search)?;
        Ok(tallies.of(agency).cloned().unwrap_or_default())
    }
}

/// Converts a dataset's marks to the API's score.
fn score(record: &Record, marks: &Marks, language: Language) -> DatasetQuality {
    let score = marks.score();
    let indicators = score.outcomes().map(|(indicator, outcome)| DatasetIndicator {
        name: indicator.name.to_owned(),
        dimension: indicator.dimension.name().to_owned(),
        label: indicator.label.text(language).to_owned(),
        outcome: match outcome {
            quality::Outcome::Met => IndicatorOutcome::Met,
            quality::Outcome::Missed => IndicatorOutcome::Missed,
            quality::Outcome::Unchecked => IndicatorOutcome::Unchecked,
        },
        points: indicator.points,
        remedy: indicator.remedy.text(language).to_owned(),
    });
    DatasetQuality {
        id: record.entity(),
        issued_at: record.issued_at(),
        points: score.points,
        points_unchecked: score.unchecked,
        points_max: POINTS_MAX,
        rating: score.rating().name().to_owned(),
        indicators: indicators.collect(),
    }
}

/// Selects the URLs of a distribution that a link indicator applies to.
type Addresses = fn(&Distribution) -> &[String];
const LINK_INDICATORS: [(&str, Addresses); 2] = [
    ("access_url_status", |distribution| &distribution.access_url),
    ("download_url_status", |distribution| &distribution.download_url),
];

/// Applies link checks to a dataset's score. An indicator is met if any of its URLs works, missed
/// if all its distributions have failed their checks, and otherwise stays unchecked.
fn apply_link_checks(
    quality: &mut DatasetQuality,
    resource: &Resource,
    url_works: &dyn Fn(&str) -> Option<bool>,
) {
    for (name, addresses) in LINK_INDICATORS {
        let url_lists = resource.distribution.iter().map(addresses).filter(|urls| !urls.is_empty());
        let check_result = |url: &String| url_works(&vocabulary::web_address(url)?);
        // There is one result for each distribution, which is `None` if no URL has been checked.
        let results: Vec<Option<bool>> =
            url_lists.map(|urls| urls.iter().find_map(check_result)).collect();
        let outcome = if results.contains(&Some(true)) {
            IndicatorOutcome::Met
        } else if results.iter().all(|works| *works == Some(false)) {
            IndicatorOutcome::Missed
        } else {
            continue;
        };
        let is_unchecked = |indicator: &&mut DatasetIndicator| {
            indicator.name == name && indicator.outcome == IndicatorOutcome::Unchecked
        };
        if let Some(indicator) = quality.indicators.iter_mut().find(is_unchecked) {
            indicator.outcome = outcome;
            quality.points_unchecked -= indicator.points;
            quality.points += if outcome == IndicatorOutcome::Met { indicator.points } else { 0 };
        }
    }
    Rating::of(quality.points).name().clone_into(&mut quality.rating);
}

/// Applies the totals of link checks to an agency's link indicators.
fn apply_link_totals(indicators: &mut [IndicatorShare], tested: CheckedCounts) {
    for ((name, _), (met, missed)) in
        LINK_INDICATORS.into_iter().zip([tested.access, tested.download])
    {
        let checked =
            indicators.iter_mut().filter(|indicator| indicator.name == name && met + missed > 0);
        for indicator in checked {
            // `met` has so far counted the distributions that have a URL.
            indicator.untested = indicator.met.saturating_sub(met + missed);
            indicator.checked = true;
            indicator.met = met;
            indicator.points =
                rounded(f64::from(indicator.points_max) * ratio(met, indicator.total));
        }
    }
}

/// Returns each indicator with the share of datasets or distributions that meet it.
fn indicator_shares(tally: &Tally, language: Language) -> Vec<IndicatorShare> {
    let share = |(position, indicator): (usize, &Indicator)| {
        let count = |counts: &[u64]| counts.get(position).copied().unwrap_or_default();
        let (unit, met, total) = match indicator.of {
            Of::Dataset | Of::BestDistribution => {
                ("dataset", count(&tally.of_datasets), tally.datasets)
            }
            Of::Distribution => {
                ("distribution", count(&tally.of_distributions), tally.distributions)
            }
        };
        IndicatorShare {
            name: indicator.name.to_owned(),
            dimension: indicator.dimension.name().to_owned(),
            label: indicator.label.text(language).to_owned(),
            of: unit.to_owned(),
            met,
            total,
            checked: indicator.checked,
            untested: 0,
            points: rounded(f64::from(indicator.points) * ratio(met, total)),
            points_max: indicator.points,
            remedy: indicator.remedy.text(language).to_owned(),
        }
    };
    INDICATORS.iter().enumerate().map(share).collect()
}

fn dimensions(indicators: &[IndicatorShare]) -> Vec<DimensionScore> {
    let score = |dimension: Dimension| {
        let in_dimension: Vec<IndicatorShare> = indicators
            .iter()
            .filter(|indicator| indicator.dimension == dimension.name())
            .cloned()
            .collect();
        let (points, points_unchecked) = confirmed_and_possible_points(&in_dimension);
        DimensionScore {
            name: dimension.name().to_owned(),
            points,
            points_unchecked,
            points_max: in_dimension.iter().map(|indicator| indicator.points_max).sum(),
        }
    };
    Dimension::ALL.into_iter().map(score).collect()
}

/// Returns the confirmed points, and the further points that unchecked indicators could add.
fn confirmed_and_possible_points(indicators: &[IndicatorShare]) -> (f64, f64) {
    let confirmed =
        indicators.iter().filter(|indicator| indicator.checked).map(|indicator| indicator.points);
    let possible = indicators.iter().map(|indicator| {
        if indicator.checked { indicator.points_untested() } else { indicator.points }
    });
    (rounded(confirmed.sum()), rounded(possible.sum()))
}

pub(super) fn high_value(tally: &Tally, language: Language) -> HighValueReport {
    let count = |bit: u32| tally.count(bit);
    let mut categories: Vec<HighValueCategory> = tally
        .high_value
        .iter()
        .filter_map(|(code, datasets)| {
            let label = vocabulary::high_value_category(code)?.label(language.tag()).to_owned();
            let iri = vocabulary::high_value_iri(code)?;
            Some(HighValueCategory { iri, label, datasets: *datasets })
        })
        .collect();
    categories.sort_by(|a, b| (b.datasets, &a.label).cmp(&(a.datasets, &b.label)));
    HighValueReport {
        datasets: count(Marks::HIGH_VALUE),
        with_category: count(Marks::HIGH_VALUE_CATEGORY),
        with_distribution: count(Marks::HIGH_VALUE_DISTRIBUTION),
        with_open_licence: count(Marks::HIGH_VALUE_LICENCE),
        with_download: count(Marks::HIGH_VALUE_DOWNLOAD),
        categories,
    }
}

/// Returns the confirmed points.
pub(super) fn confirmed_points(tally: &Tally) -> f64 {
    confirmed_and_possible_points(&indicator_shares(tally, Language::English)).0
}

/// Converts a tally to a day in the history, without counts of changes.
pub(super) fn point(date: &str, tally: &Tally) -> HistoryPoint {
    HistoryPoint {
        date: date.to_owned(),
        datasets: tally.datasets,
        distributions: tally.distributions,
        points: confirmed_points(tally),
        high_value: tally.count(Marks::HIGH_VALUE),
        open_licence: tally.count(Marks::OPEN_LICENCE),
        without_licence: Some(tally.without_licence),
        machine_readable: Some(machine_readable(tally)),
        ..HistoryPoint::default()
    }
}

/// Returns the number of datasets with a machine-readable format.
pub(super) fn machine_readable(tally: &Tally) -> u64 {
    Indicator::bit("machine_readable").map_or(0, |bit| tally.count(bit))
}

/// Returns the rating for a score, rounded to whole points.
fn rating(points: f64) -> Rating {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "between 0 and 405"
    )]
    let whole = points.clamp(0.0, f64::from(POINTS_MAX)).round() as u32;
    Rating::of(whole)
}

#[expect(clippy::cast_precision_loss, reason = "counts of datasets are far below 2^52")]
fn ratio(met: u64, total: u64) -> f64 {
    if total == 0 { 0.0 } else { met as f64 / total as f64 }
}

/// Rounds to a tenth of a point, the precision that is displayed.
fn rounded(points: f64) -> f64 {
    // An empty sum is -0, and adding 0 removes the sign.
    (points * 10.0).round() / 10.0 + 0.0
}
