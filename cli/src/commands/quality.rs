//! `dela quality`: prints metadata quality (MQA) scores.

use clap::Args;
use dela_protocol::api::{
    DatasetQuality, HighValueReport, IndicatorOutcome, IndicatorShare, QualityReport,
};

use crate::args::Global;
use crate::error::Error;
use crate::lookup::{self, DatasetName};
use crate::output::{Cut, Left, Output, Right, Table, count, number};

/// The number of indicators shown without `--all`: those with the most points to gain.
const GAINS_SHOWN_MAX: usize = 5;

/// Show metadata quality scores and the improvements that would gain the most points
///
/// Scores all agencies, one agency or one dataset with the Metadata Quality Assessment (MQA) of the
/// EU's data portal, out of 405 points. This command does not test whether URLs respond; points
/// that could not be checked are reported separately.
#[derive(Debug, Args)]
pub(crate) struct QualityArgs {
    /// Score only this dataset: its id, an id prefix (at least 8 digits), or its IRI
    #[arg(value_name = "DATASET", conflicts_with = "agency")]
    dataset: Option<DatasetName>,
    /// Score only this agency: its name, id or id prefix
    #[arg(long, value_name = "AGENCY")]
    agency: Option<String>,
    /// Show every indicator, not only the five with the most points to gain
    #[arg(long)]
    all: bool,
    /// Print the report in this language instead of the locale's
    #[arg(long, value_parser = ["sv", "en"])]
    language: Option<String>,
}

impl QualityArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let language = self.language.as_deref().unwrap_or_else(|| output.language());
        if let Some(dataset) = &self.dataset {
            let id = dataset.resolve(&client)?;
            return output.json_or(&client.dataset_quality(&id, language)?, show_dataset);
        }
        let agency =
            self.agency.as_ref().map(|name| lookup::resolve_agency(&client, name)).transpose()?;
        let agency = agency.map(|id| id.to_string());
        let answer = client.quality(agency.as_deref(), language)?;
        output.json_or(&answer, |report, output| show_catalogue(report, self.all, output))
    }
}

fn show_catalogue(
    report: &QualityReport,
    all_indicators: bool,
    output: &mut Output,
) -> Result<(), Error> {
    let name = report.agency_name.as_deref().unwrap_or("All agencies");
    output.heading(&crate::output::clean(name))?;
    let points = decimal(report.points);
    output.field("points", &format!("{points} of {}: {}", report.points_max, report.rating))?;
    output.field("not checked", &decimal(report.points_unchecked))?;
    output.field("datasets", &number(report.datasets))?;
    output.field("distributions", &number(report.distributions))?;

    let ratings = &report.ratings;
    output.field(
        "ratings",
        &format!(
            "{} excellent, {} good, {} sufficient, {} bad",
            ratings.excellent, ratings.good, ratings.sufficient, ratings.bad
        ),
    )?;
    show_high_value(&report.high_value, output)?;

    if all_indicators {
        Ok(output.table(&indicator_table(&report.indicators))?)
    } else {
        show_largest_gains(&report.indicators, output)
    }
}

fn show_largest_gains(indicators: &[IndicatorShare], output: &mut Output) -> Result<(), Error> {
    // Points are printed with one decimal.
    const GAIN_MIN: f64 = 0.1;

    let mut largest_gains: Vec<&IndicatorShare> = indicators
        .iter()
        .filter(|indicator| indicator.checked && indicator.gain() >= GAIN_MIN)
        .collect();
    largest_gains.sort_by(|a, b| b.gain().total_cmp(&a.gain()));
    largest_gains.truncate(GAINS_SHOWN_MAX);

    output.heading("Largest possible gains")?;
    output.table(&indicator_table(largest_gains.iter().copied()))?;
    if let Some(best) = largest_gains.first() {
        output.suggest(&best.remedy);
    }
    Ok(())
}

fn indicator_table<'a>(indicators: impl IntoIterator<Item = &'a IndicatorShare>) -> Table<'static> {
    let mut table = Table::new([Cut("INDICATOR"), Right("MET BY"), Right("POINTS"), Right("GAIN")]);
    for indicator in indicators {
        let met = number(indicator.met);
        let total = number(indicator.total);
        let met_by = match indicator.untested {
            _ if !indicator.checked => "not checked".to_owned(),
            0 => format!("{met} of {total}"),
            untested => format!("{met} of {total}, {} not checked", number(untested)),
        };
        let points = format!("{} of {}", decimal(indicator.points), indicator.points_max);
        table.row([indicator.label.clone(), met_by, points, decimal(indicator.gain())]);
    }
    table
}

fn show_high_value(report: &HighValueReport, output: &mut Output) -> Result<(), Error> {
    if report.datasets == 0 {
        return Ok(());
    }
    let datasets = count(report.datasets, "dataset", "datasets");
    let text = format!(
        "{datasets}: {} with a category, {} with a covered distribution, {} under an open licence, \
         {} with a download",
        report.with_category,
        report.with_distribution,
        report.with_open_licence,
        report.with_download
    );
    Ok(output.field("high value", &text)?)
}

fn show_dataset(quality: &DatasetQuality, output: &mut Output) -> Result<(), Error> {
    let points = quality.points;
    let max = quality.points_max;
    output.field("points", &format!("{points} of {max}: {}", quality.rating))?;
    output.field("not checked", &quality.points_unchecked.to_string())?;
    let mut table = Table::new([Cut("INDICATOR"), Left("OUTCOME"), Right("POINTS")]);
    for indicator in &quality.indicators {
        let outcome = match indicator.outcome {
            IndicatorOutcome::Met => "met",
            IndicatorOutcome::Missed => "missed",
            IndicatorOutcome::Unchecked => "not checked",
        };
        table.row([
            indicator.label.clone(),
            output.enum_label(indicator, "outcome", outcome),
            indicator.points.to_string(),
        ]);
    }
    output.table(&table)?;

    let missed =
        quality.indicators.iter().filter(|indicator| indicator.outcome == IndicatorOutcome::Missed);
    if let Some(best) = missed.max_by_key(|indicator| indicator.points) {
        output.suggest(&best.remedy);
    }
    Ok(())
}

/// Formats points with one decimal, omitting `.0`.
fn decimal(points: f64) -> String {
    let text = format!("{points:.1}");
    text.strip_suffix(".0").map_or(text.clone(), str::to_owned)
}
