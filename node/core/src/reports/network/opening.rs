//! The sentences that open the report.

use std::collections::BTreeSet;

use dela_catalogue::calendar::Day;
use dela_protocol::api::{NetworkReport, ReportFigure};

use super::Comparison;
use crate::ops::health::Localiser;
use crate::ops::problems::quoted;
use crate::query::statistics::finished_months::{KeptCampaign, Revision};
use crate::query::{Index, IndexError};

/// The most members that a sentence names, and the most campaigns that get one.
const NAMES_MAX: usize = 20;
const CAMPAIGNS_MAX: usize = 2;

fn join_names(names: &[String], say: Localiser) -> String {
    let mut items: Vec<_> = names.iter().take(NAMES_MAX).map(|name| quoted(name)).collect();
    if names.len() > NAMES_MAX {
        items.push(format!("{} {}", names.len() - NAMES_MAX, say.of("till", "more")));
    }
    let last = items.pop().unwrap_or_default();
    if items.is_empty() {
        last
    } else {
        format!("{} {} {last}", items.join(", "), say.of("och", "and"))
    }
}

/// States what happened in the period. An unknown figure gets no sentence.
pub(super) fn events_of_period(
    index: &Index,
    comparison: &Comparison<'_>,
    report: &NetworkReport,
) -> Result<Vec<String>, IndexError> {
    let say = Localiser(comparison.language);
    let figure = |name: &str| {
        let mut figures = report.sections.iter().flat_map(|section| &section.figures);
        figures.find(|figure| figure.name == name)
    };
    let value = |name| figure(name)?.value;

    let mut sentences = Vec::new();
    if let Some(ReportFigure { value: Some(datasets), change, .. }) = figure("datasets") {
        let compares_all_members = report.compared == comparison.after.overview.counted;
        let change = if compares_all_members { *change } else { None };
        sentences.push(dataset_count_sentence(*datasets, change, say));
    }

    // An agency that is alone has joined nobody.
    if !index.is_alone() {
        sentences.extend(arrivals_and_departures(report, say));
    }

    if let Some(waiting) = value("requests_waiting").filter(|waiting| *waiting > 0) {
        let wait = if waiting == 1 { "request for data is" } else { "requests for data are" };
        sentences.push(say.of(
            format!("{waiting} önskemål om data väntar på svar."),
            format!("{waiting} {wait} waiting for an answer."),
        ));
    }

    if let Some(organisations) = value("listed_organisations")
        && let Some(datasets) = value("listed_datasets")
    {
        let those = if organisations == 1 {
            "organisation that is not a member"
        } else {
            "organisations that are not members"
        };
        let are = if datasets == 1 { "dataset is" } else { "datasets are" };
        sentences.push(say.of(
            format!("Därtill är {datasets} datamängder listade. Antalet organisationer bakom dem som inte är medlemmar är {organisations}."),
            format!("In addition, {datasets} {are} listed, from {organisations} {those}."),
        ));
    }

    sentences.extend(campaign_progress(index, comparison)?);
    Ok(sentences)
}

fn dataset_count_sentence(datasets: u64, change: Option<i64>, say: Localiser) -> String {
    let Some(change) = change else {
        return say.of(
            format!("Antalet datamängder är {datasets}."),
            format!("The number of datasets is {datasets}."),
        );
    };

    let by = change.unsigned_abs();
    match change {
        0 => say.of(
            format!("Antalet datamängder är oförändrat, {datasets}."),
            format!("The number of datasets stayed at {datasets}."),
        ),
        1.. => say.of(
            format!("Antalet datamängder ökade med {by}, till {datasets}."),
            format!("The number of datasets rose by {by}, to {datasets}."),
        ),
        ..0 => say.of(
            format!("Antalet datamängder minskade med {by}, till {datasets}."),
            format!("The number of datasets fell by {by}, to {datasets}."),
        ),
    }
}

fn arrivals_and_departures(report: &NetworkReport, say: Localiser) -> Vec<String> {
    let mut sentences = Vec::new();
    for (members, swedish, english) in [
        (&report.new_members, "gick med i nätverket", "joined the network"),
        (&report.left_members, "lämnade nätverket", "left the network"),
    ] {
        if !members.is_empty() {
            sentences.push(format!("{} {}.", join_names(members, say), say.of(swedish, english)));
        }
    }
    sentences
}

/// Returns the campaigns that were running: today, or in a period that has ended.
fn running_campaigns(
    index: &Index,
    comparison: &Comparison<'_>,
) -> Result<Vec<KeptCampaign>, IndexError> {
    let Comparison { sources, period, after, .. } = comparison;
    if after.overview.basis == "current" {
        let today = Day::of(period.today).to_string();
        let campaigns = index.campaigns()?;
        let running = campaigns.iter().filter(|campaign| campaign.deadline >= today);
        return Ok(running.filter_map(KeptCampaign::of).collect());
    }

    let months = sources.finished.range(period.first..=period.last);
    let mut seen = BTreeSet::new();
    let campaigns_of_months = months.flat_map(|(_, month)| &month.campaigns);
    Ok(campaigns_of_months
        .filter(|campaign| !index.hidden().hides(&campaign.id) && seen.insert(campaign.id))
        .cloned()
        .collect())
}

/// States the progress of the first campaigns.
fn campaign_progress(
    index: &Index,
    comparison: &Comparison<'_>,
) -> Result<Vec<String>, IndexError> {
    let Comparison { organisations, specifications, agency, language, .. } = comparison;
    let Some(organisations) = organisations else { return Ok(Vec::new()) };
    // One member's part of the report has no campaigns.
    if agency.is_some() {
        return Ok(Vec::new());
    }
    let say = Localiser(*language);
    let running = running_campaigns(index, comparison)?;
    let with_specifications = running.iter().filter_map(|campaign| {
        let specification = specifications
            .iter()
            .find(|specification| specification.has_id(&campaign.specification))?;
        Some((campaign, specification))
    });

    let mut sentences = Vec::new();
    for (campaign, specification) in with_specifications.take(CAMPAIGNS_MAX) {
        let title = quoted(&campaign.title);
        let (joined, listed) = organisations.with_rows(specification, campaign.is_municipal);
        let participants = if joined == 1 { "participant" } else { "participants" };
        let mut sentence = say.of(
            format!("Kampanjen ”{title}” har {joined} deltagare"),
            format!("The campaign “{title}” has {joined} {participants}"),
        );
        if listed > 0 {
            sentence += &say.of(
                format!(", och listade rader från {listed} till"),
                format!(", and listed rows from {listed} more"),
            );
        }
        sentences.push(sentence + ".");
    }
    Ok(sentences)
}

/// Names the members whose figures are from an earlier month, and those that have none.
pub(super) fn absences(comparison: &Comparison<'_>) -> Vec<String> {
    let Comparison { sources, after, period, language, .. } = comparison;
    let say = Localiser(*language);
    let mut sentences = Vec::new();
    if !after.carried.is_empty() {
        let names = join_names(&after.carried, say);
        sentences.push(say.of(
            format!("Siffror från en tidigare månad används för {names}."),
            format!("Figures from an earlier month are used for {names}."),
        ));
    }

    let members = sources.members.iter().zip(&after.totals);
    let absent =
        members.filter(|(member, totals)| totals.is_none() && member.belonged_in(period.last));
    let absent: Vec<_> = absent.map(|(member, _)| member.name.clone()).collect();
    if !absent.is_empty() {
        let names = join_names(&absent, say);
        sentences.push(say.of(
            format!("Siffror saknas för {names}."),
            format!("There are no figures for {names}."),
        ));
    }
    sentences
}

/// Names the members whose figures for the period have changed since they were first reported.
pub(super) fn revisions(comparison: &Comparison<'_>) -> Vec<String> {
    let Comparison { sources, period, language, .. } = comparison;
    let say = Localiser(*language);
    let mut sentences = Vec::new();
    for (month, finished) in sources.finished.range(period.first..=period.last) {
        let newest_first = finished.revisions.iter().rev();
        let revised: Vec<_> = newest_first
            .map(|revision| format!("{} ({})", revision.member, revision.day))
            .collect();
        if !revised.is_empty() {
            let names = join_names(&revised, say);
            sentences.push(say.of(
                format!("Siffrorna för {month} har reviderats i efterhand för {names}."),
                format!("The figures of {month} have been revised afterwards for {names}."),
            ));
        }
    }
    sentences
}

/// Names the revised months before the period, which the report shows or compares with.
pub(super) fn earlier_revisions(comparison: &Comparison<'_>) -> Option<String> {
    let say = Localiser(comparison.language);
    let earlier = comparison.sources.finished.range(..comparison.period.first);
    let revised: Vec<_> = earlier
        .filter_map(|(month, finished)| {
            let Revision { day, .. } = finished.revisions.last()?;
            Some(say.of(format!("{month} (senast {day})"), format!("{month} (last on {day})")))
        })
        .collect();
    let months = join_names(&revised, say);
    (!revised.is_empty()).then(|| {
        say.of(
            format!("Tidigare månader som har reviderats: {months}."),
            format!("Earlier months that have been revised: {months}."),
        )
    })
}
