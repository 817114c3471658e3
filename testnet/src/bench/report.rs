//! Benchmark of the network's report and of a campaign, in a generated federation. It fails unless
//! every figure of every month and year equals a count in the generator's model.

use std::cmp::Reverse;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use dela_node::storage::SledStore;
use dela_protocol::api::{CampaignProgress, NetworkReport};
use dela_protocol::record::{Position, Record};
use dela_protocol::store::Store as _;

use super::population::{FEDERATION, federation, fill, signer};
use super::table::{Row, Unit};
use super::{Settings, pages};
use crate::cluster::Cluster;
use crate::sample;

mod model;

use model::{Agency, Model, NOW};

pub(super) const NAME: &str = "report";

pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let model = Model::new(settings.municipalities.try_into()?, settings.records / 4)?;
    let mut cluster = Cluster::prepare(&settings.program, sample::agencies(1), None)?;
    let member = cluster.member(0)?;
    member.federation = Some(FEDERATION.to_owned());
    store_model(&model, &member.data)?;

    let datasets =
        model.agencies.iter().map(|agency| u64::from(agency.count("datasets", NOW))).sum();
    cluster.start_all()?;
    cluster.wait_longer_for(0, Duration::from_secs(600), "the index", |status| {
        status.search_behind == 0 && status.datasets == datasets && status.position.is_some()
    })?;

    let client = &cluster.member(0)?.client;
    let begun = Instant::now();
    client.network_report(&[])?;
    let first_report_ms = begun.elapsed().as_secs_f64() * 1_000.0;

    let year = |month: usize| format!("{:.4}", model.months[month]);
    let all_months = (1..=NOW).collect::<Vec<_>>();
    let monthly_periods =
        all_months.chunks(1).map(|months| (model.months[months[0]].clone(), months));
    let yearly_periods = all_months
        .chunk_by(|month, next| year(*month) == year(*next))
        .map(|months| (year(months[0]), months));
    for (period, months) in monthly_periods.chain(yearly_periods) {
        let report = client.network_report(&[("period", &period)])?.value;
        check_report(&model, &report, months[0], months[months.len() - 1]).context(period)?;
    }

    let campaign = client.campaigns()?.value.campaigns.pop().context("there is no campaign")?.id;
    check_campaign(&model, &client.campaign(&campaign)?.value)?;

    let paths = vec![
        ("this month", "/report".to_owned()),
        ("last year", format!("/report?period={}", year(NOW - 12))),
        ("datasets of a figure", "/report/fresh".to_owned()),
        ("campaign", format!("/campaign/{campaign}")),
    ];
    let mut rows = pages::time_pages(NAME, settings, &mut cluster, paths, datasets)?;
    rows.push(Row::new(
        NAME,
        "first report after a start",
        Unit::Milliseconds,
        vec![first_report_ms],
    ));
    Ok(rows)
}

/// Signs the statements of all agencies, and stores them in the data folder of a stopped node.
fn store_model(model: &Model, data: &Path) -> anyhow::Result<()> {
    let mut store =
        SledStore::open(&data.join("store"), &data.join("high-water"), federation())?.store;
    for (number, Agency { publisher, statements, .. }) in (0..).zip(&model.agencies) {
        let signer = signer(publisher, number)?;
        let records = (1..).zip(statements).map(|(seq, statement)| {
            let position = Position { epoch: 0, seq };
            Record::sign(&signer, &publisher.federation, position, statement, model.now)
        });
        fill(&mut store, publisher, records)?;
    }
    store.flush()?;
    Ok(())
}

fn check_report(
    model: &Model,
    report: &NetworkReport,
    first: usize,
    last: usize,
) -> anyhow::Result<()> {
    let members = |month| model.agencies.iter().filter(move |agency| agency.joined <= month);
    let counted = || members(last).filter(|agency| agency.signs || last == NOW);
    let compared = || counted().filter(|agency| agency.signs || agency.joined >= first);
    let gain = |agency: &Agency, name, max: u32| {
        agency.count(name, last).min(max) - agency.count(name, first - 1).min(max)
    };
    let total_and_change = |name, max| {
        (
            Some(counted().map(|agency| u64::from(agency.count(name, last).min(max))).sum()),
            Some(compared().map(|agency| i64::from(gain(agency, name, max))).sum()),
        )
    };
    let uses = |per_member: fn(usize) -> usize| {
        let ended_months = first..NOW.min(last + 1);
        let monthly = ended_months.map(|month| (members(month).count() * per_member(month)) as u64);
        (monthly.reduce(|sum, uses| sum + uses), None)
    };

    // The node's own agency is new, and has no data.
    let own_agencies = usize::from(last == NOW);
    let member_count = members(last).count() + own_agencies;
    let new_member_count =
        members(last).filter(|agency| agency.joined >= first).count() + own_agencies;

    let [sections @ .., improved, participants] = &*report.sections else {
        bail!("sections are missing")
    };
    let with_rows = [total_and_change("follows", 1).0];
    ensure!(
        participants.figures.iter().map(|figure| figure.value).eq(with_rows),
        "{participants:?}"
    );

    let figures: Vec<_> = sections.iter().flat_map(|section| &section.figures).collect();
    ensure!(figures.len() == 29 && report.new_members.len() == new_member_count, "{report:?}");
    for figure in figures {
        let of_members = Some((counted().count() + own_agencies) as u64);
        let expected = match &*figure.name {
            "members" => ((Some(member_count as u64), Some(new_member_count.try_into()?)), None),
            "sharing" => (total_and_change("datasets", 1), of_members),
            name if name == model.specification.to_string() => {
                (total_and_change("follows", 1), of_members)
            }
            "views" => (uses(|month| 10 * month), None),
            "downloads" => (uses(|_| 3), None),
            "queries" => (uses(|_| 1), None),
            "fresh" => {
                (total_and_change("fresh", u32::MAX), total_and_change("scheduled", u32::MAX).0)
            }
            name => (
                total_and_change(name, u32::MAX),
                figure.of.and(total_and_change("datasets", u32::MAX).0),
            ),
        };
        ensure!(
            ((figure.value, figure.change), figure.of) == expected,
            "{figure:?} is not {expected:?}"
        );
    }

    check_last_month(report, |name| total_and_change(name, u32::MAX).0)?;

    let mut gains: Vec<_> = compared()
        .map(|agency| {
            (Some(i64::from(gain(agency, "open_and_machine_readable", u32::MAX))), &agency.name)
        })
        .collect();
    gains.sort_by_key(|(gain, name)| (Reverse(*gain), name.to_lowercase()));
    let most_improved = gains.into_iter().filter(|(gain, _)| *gain > Some(0)).take(10);
    ensure!(
        most_improved.eq(improved.figures.iter().map(|figure| (figure.change, &figure.label))),
        "{improved:?}"
    );
    Ok(())
}

/// Checks the last month of a report's history against the expected total of each figure.
fn check_last_month(
    report: &NetworkReport,
    total_of: impl Fn(&'static str) -> Option<u64>,
) -> anyhow::Result<()> {
    let month = report.months.last().context("there are no months")?;
    let reported =
        [month.datasets, month.open, month.machine_readable, month.scheduled, month.fresh];
    let expected = ["datasets", "open", "machine_readable", "scheduled", "fresh"].map(total_of);
    ensure!(reported == expected, "{month:?}");
    Ok(())
}

fn check_campaign(model: &Model, progress: &CampaignProgress) -> anyhow::Result<()> {
    for agency in &model.agencies {
        let first_month = (0..=NOW).find(|month| {
            let is_reported = agency.signs || *month == NOW;
            is_reported && agency.count("follows", *month) > 0
        });
        let list = if first_month.is_some() { &progress.joined } else { &progress.missing };
        let entry =
            list.iter().find(|entry| entry.name == agency.name).context(agency.name.clone())?;
        ensure!(entry.since.as_ref() == first_month.map(|month| &model.months[month]), "{entry:?}");
    }
    // The node's own municipality is fictional.
    ensure!(progress.joined.len() + progress.missing.len() + progress.outside.len() == 290 + 1);
    Ok(())
}
