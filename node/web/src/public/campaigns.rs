//! The list of campaigns, and the page with a campaign's progress.

use dela_catalogue::calendar::Day;
use dela_catalogue::municipalities;
use dela_http::App;
use dela_os::clock::now;
use dela_protocol::api::{CampaignParty, CampaignProgress, CampaignSummary};
use maud::{Html, html};

use super::members::contacts_url;
use super::specification::{and_more, coverage};
use super::statistics::{figure, month};
use super::table::{number, pages, truncate};
use crate::components::chart::{self, Chart, Series};
use crate::components::layout::Frame;
use crate::components::map::{self, MapData};
use crate::components::ranking::{Bar, Ranking};
use crate::i18n::{general, listings, network as msg};
use crate::page::{PageRequest, PageResult, PathId};

/// The number of campaigns or participants on a page, and the most missing members that are named.
const LISTED: usize = 30;
const MISSING_MAX: usize = 400;
/// The most months in the chart.
const MONTHS_MAX: usize = 24;

/// Lists the campaigns, if there are any, without the first `after`.
pub(crate) fn list(frame: &Frame, campaigns: &[CampaignSummary], after: usize) -> Html {
    let page_url = |after: usize| {
        frame.url("/specifications", [("campaigns", &*after.to_string())]) + "#campaigns"
    };
    let shown = after.min(campaigns.len())..after.saturating_add(LISTED).min(campaigns.len());
    html! {
        @if !campaigns.is_empty() { section #campaigns {
            h2 { (frame.text(msg::CAMPAIGNS)) }
            p { (frame.text(msg::CAMPAIGNS_TEXT)) }
            ul.specifications { @for campaign in campaigns.iter().skip(after).take(LISTED) {
                li { h3 { (link(frame, campaign)) } (facts(frame, campaign)) }
            } }
            @if campaigns.len() > LISTED { (pages(frame, shown, campaigns.len(), LISTED, page_url)) }
        } }
    }
}

fn paging(frame: &Frame, path: &str, after: usize, total: usize) -> Html {
    let link = |after: usize| frame.url(path, [("after", &*after.to_string())]);
    let shown = after.min(total)..after.saturating_add(LISTED).min(total);
    html! { @if total > LISTED { (pages(frame, shown, total, LISTED, link)) } }
}

pub(crate) fn link(frame: &Frame, campaign: &CampaignSummary) -> Html {
    html! { a href=(frame.path(&format!("/campaign/{}", campaign.id))) { (campaign.title) } }
}

fn facts(frame: &Frame, campaign: &CampaignSummary) -> Html {
    let has_ended = campaign.deadline < Day::of(now()).to_string();
    html! {
        p.by {
            strong { (frame.text(if has_ended { msg::ENDED } else { msg::DEADLINE })) " " (campaign.deadline) } " · "
            (frame.text(if campaign.municipalities { msg::FOR_MUNICIPALITIES } else { msg::FOR_ALL })) " · "
            (frame.text(msg::ANNOUNCED_BY)) " "
            a href=(frame.path(&format!("/agency/{}", campaign.agency))) { (truncate(&campaign.agency_name)) }
        }
    }
}

pub(crate) async fn page(app: App, id: PathId, request: PageRequest) -> PageResult {
    let after = request.parse(|query| query.parsed("after", "a number"))?.unwrap_or_default();
    let campaign = app.campaign(&id?.0).await?;
    Ok(request
        .show(app, move |index, frame| {
            Ok(progress_page(frame, &*index.campaign_progress(campaign)?, after))
        })
        .await)
}

fn progress_page(frame: &Frame, progress: &CampaignProgress, after: usize) -> Html {
    let CampaignProgress { campaign, joined, missing, outside, describing, listed, .. } = progress;
    let count_figure = |label, parties: &[CampaignParty]| {
        figure(frame.text(label), &number(frame, parties.len()), &html! {})
    };
    let absent_municipalities: Vec<_> = outside
        .iter()
        .filter_map(|party| municipalities::of_label(party.municipality.as_ref()?))
        .collect();

    let main = html! {
        div.wide {
            p.by { a href=(frame.path("/specifications#campaigns")) { (frame.text(msg::CAMPAIGNS)) } }
            h1 { (campaign.title) }
            (facts(frame, campaign))
            @for line in campaign.description.lines().filter(|line| !line.trim().is_empty()) { p { (line) } }
            dl.figures {
                (count_figure(msg::JOINED, joined)) (count_figure(msg::MISSING, missing))
                @if !listed.is_empty() { (count_figure(listings::IN_CAMPAIGN, listed)) }
                @if campaign.municipalities { (count_figure(msg::OUTSIDE, outside)) }
            }
            p.options {
                a href=(frame.url("/share/suggestions/start", [("id", &*campaign.specification)])) { (frame.text(msg::JOIN)) }
                a href=(frame.path(&format!("/specification/{}", campaign.specification))) { (frame.text(msg::SEE_TABLE)) }
            }
            @if let Some(data) = stage_map(frame, progress) { (map::figure(frame, &data, None)) }
            (over_time(frame, joined))
            div.halves {
                section #joined {
                    h2 { (frame.text(msg::JOINED)) }
                    p.quiet { (frame.text(msg::JOINED_TEXT)) }
                    ul.entries {
                        @for party in joined.iter().skip(after).take(LISTED) {
                            li { (participant(frame, party)) }
                        }
                    }
                    (paging(frame, &format!("/campaign/{}", campaign.id), after, joined.len()))
                }
                section #missing {
                    @if !describing.is_empty() {
                        h2 { (frame.text(msg::DESCRIBING)) }
                        ul.entries { @for party in describing.iter().take(LISTED) { li { (participant(frame, party)) } } }
                        p { (and_more(frame, describing.len().saturating_sub(LISTED))) }
                    }
                    (missing_members(frame, campaign, missing))
                    (listed_organisations(frame, listed))
                    @if !absent_municipalities.is_empty() { details.remarks { summary { (frame.text(msg::OUTSIDE)) } (coverage::counties(&absent_municipalities)) } }
                }
            }
        }
    };
    frame.in_layout(&campaign.title, &html! {}, &main)
}

fn missing_members(frame: &Frame, campaign: &CampaignSummary, missing: &[CampaignParty]) -> Html {
    let names: Vec<_> =
        missing.iter().take(MISSING_MAX).map(|party| truncate(&party.name)).collect();
    let download = contacts_url(frame, &format!("/api/v1/campaigns/{}/missing.csv", campaign.id));
    html! {
        @if !names.is_empty() {
            h2 { (frame.text(msg::MISSING)) }
            // A long list with addresses would exceed the size of a page.
            @if missing.len() <= LISTED {
                ul.entries { @for (name, party) in names.iter().zip(missing) { li {
                    (name) @if let Some(email) = &party.email { " " span.quiet { (email) } }
                } } }
            } @else {
                p { (names.join(", ")) (and_more(frame, missing.len() - names.len())) }
            }
            p { a.download href=(download) { (frame.text(msg::ADDRESSES)) } }
        }
    }
}

/// Names the organisations whose tables a member lists, and which could be invited.
fn listed_organisations(frame: &Frame, listed: &[CampaignParty]) -> Html {
    html! {
        @if !listed.is_empty() {
            h2 #listed { (frame.text(listings::IN_CAMPAIGN)) }
            p.quiet { (frame.text(listings::IN_CAMPAIGN_TEXT)) }
            p {
                @for (place, party) in listed.iter().take(MISSING_MAX).enumerate() {
                    @if place > 0 { ", " }
                    (truncate(&party.name))
                }
                (and_more(frame, listed.len().saturating_sub(MISSING_MAX)))
            }
        }
    }
}

fn participant(frame: &Frame, party: &CampaignParty) -> Html {
    html! {
        @if let Some(id) = &party.dataset {
            a href=(frame.path(&format!("/dataset/{id}"))) { (truncate(&party.name)) }
        }
        @if let Some(since) = &party.since { ", " (month(frame.language, since)) }
        @if let Some(via) = &party.via { ", " (frame.text(general::PASSED_ON_BY)) " " (truncate(via)) }
    }
}

/// Colours the municipalities by their part, if the campaign concerns any.
fn stage_map(frame: &Frame, progress: &CampaignProgress) -> Option<MapData> {
    let CampaignProgress { joined, missing, outside, listed, .. } = progress;
    // Each number is a stage, which selects a colour on the map.
    let groups = [
        (joined, 2.0, msg::JOINED),
        (missing, 1.0, msg::STATE_MISSING),
        (outside, 0.0, msg::STATE_OUTSIDE),
        (listed, 0.0, listings::IN_CAMPAIGN),
    ];

    let bars = groups.into_iter().flat_map(|(parties, value, text)| {
        let known = parties
            .iter()
            .filter_map(|party| municipalities::of_label(party.municipality.as_ref()?));
        known.map(move |municipality| Bar {
            label: municipality.name.to_owned(),
            value: Some(value),
            text: frame.text(text).to_owned(),
            ..Bar::default()
        })
    });

    let details = match joined.iter().filter(|party| party.municipality.is_none()).count() {
        0 => String::new(),
        count => format!("{} {count}", frame.text(msg::UNMAPPED)),
    };
    let ranking = Ranking {
        title: frame.text(msg::MAP).to_owned(),
        details,
        headings: Default::default(),
        bars: bars.collect(),
    };
    MapData::of_stages(ranking)
}

fn over_time(frame: &Frame, joined: &[CampaignParty]) -> Html {
    let mut day = Day::of(now());
    let mut month_names = Vec::new();
    let mut counts = Vec::new();
    // Go back one month at a time, to the last month in which nobody had joined.
    while month_names.len() < MONTHS_MAX && counts.first() != Some(&0) {
        // The first seven characters of a date are its year and its month.
        let year_month = format!("{:.7}", day.to_string());
        let joined_by_then =
            joined.iter().filter(|party| party.since.as_ref() <= Some(&year_month));
        counts.insert(0, joined_by_then.count() as u64);
        month_names.insert(0, month(frame.language, &year_month));
        day = day.month_begin().before(1);
    }

    let values = counts.iter().map(|count| Some(chart::drawn(*count))).collect();
    let chart = Chart {
        id: "progress",
        title: frame.text(msg::JOINED_CHART),
        description: frame.text(msg::IN_TABLE).to_owned(),
        marks: chart::marks(&month_names),
        language: frame.language,
        series: vec![Series { label: frame.text(msg::JOINED), values }],
    };

    html! {
        @if month_names.len() > 1 {
            (chart.columns())
            details.numbers {
                summary { (frame.text(msg::CHART_VALUES)) }
                ul { @for (year_month, count) in month_names.iter().zip(counts) { li { (year_month) ": " (count) } } }
            }
        }
    }
}
