//! Benchmark of the network's report and of a campaign, in a generated federation. It fails unless
//! every figure of every month and year equals a count in the generator's model.

use std::cmp::Reverse;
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
    let mut store =
        SledStore::open(&member.data.join("store"), &member.data.join("high-water"), federation())?
            .store;
    for (number, Agency { publisher, statements, .. }) in (0..).zip(&model.agencies) {
        let signer = signer(publisher, number)?;
        let records = (1..).zip(statements).map(|(seq, it)| {
            Record::sign(&signer, &publisher.federation, Position { epoch: 0, seq }, it, model.now)
        });
        fill(&mut store, publisher, records)?;
    }
    store.flush()?;
    drop(store);
    let datasets = model.agencies.iter().map(|it| u64::from(it.count("datasets", NOW))).sum();
    cluster.start_all()?;
    cluster.wait_longer_for(0, Duration::from_secs(600), "the index", |it| {
        it.search_behind == 0 && it.datasets == datasets && it.position.is_some()
    })?;

    let client = &cluster.member(0)?.client;
    let begun = Instant::now();
    client.network_report(&[])?;
    let cold = begun.elapsed().as_secs_f64() * 1_000.0;
    let numbers = (1..=NOW).collect::<Vec<_>>();
    let year = |month: usize| format!("{:.4}", model.months[month]);
    let years = numbers.chunk_by(|one, next| year(*one) == year(*next)).map(|it| (year(it[0]), it));
    for (period, months) in
        numbers.chunks(1).map(|it| (model.months[it[0]].clone(), it)).chain(years)
    {
        let report = client.network_report(&[("period", &period)])?.value;
        check(&model, &report, months[0], months[months.len() - 1]).context(period)?;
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
    rows.push(Row::new(NAME, "first report after a start", Unit::Milliseconds, vec![cold]));
    Ok(rows)
}

fn check(model: &Model, report: &NetworkReport, first: usize, last: usize) -> anyhow::Result<()> {
    let members = |month| model.agencies.iter().filter(move |it| it.joined <= month);
    let counted = || members(last).filter(|it| it.signs || last == NOW);
    let compared = || counted().filter(|it| it.signs || it.joined >= first);
    let gain = |it: &Agency, name, max: u32| {
        it.count(name, last).min(max) - it.count(name, first - 1).min(max)
    };
    let count = |name, max| {
        (
            Some(counted().map(|it| u64::from(it.count(name, last).min(max))).sum()),
            Some(compared().map(|it| i64::from(gain(it, name, max))).sum()),
        )
    };
    let uses = |each: fn(usize) -> usize| {
        (
            (first..NOW.min(last + 1))
                .map(|it| (members(it).count() * each(it)) as u64)
                .reduce(|sum, it| sum + it),
            None,
        )
    };

    // The node's own agency is new, and has no data.
    let own = usize::from(last == NOW);
    let all = members(last).count() + own;
    let new = members(last).filter(|it| it.joined >= first).count() + own;

    let [sections @ .., improved, participants] = &*report.sections else {
        bail!("sections are missing")
    };
    let with_rows = [count("follows", 1).0];
    ensure!(participants.figures.iter().map(|it| it.value).eq(with_rows), "{participants:?}");

    let figures: Vec<_> = sections.iter().flat_map(|it| &it.figures).collect();
    ensure!(figures.len() == 29 && report.new_members.len() == new, "{report:?}");
    for figure in figures {
        let of_members = Some((counted().count() + own) as u64);
        let expected = match &*figure.name {
            "members" => ((Some(all as u64), Some(new.try_into()?)), None),
            "sharing" => (count("datasets", 1), of_members),
            name if name == model.specification.to_string() => (count("follows", 1), of_members),
            "views" => (uses(|month| 10 * month), None),
            "downloads" => (uses(|_| 3), None),
            "queries" => (uses(|_| 1), None),
            "fresh" => (count("fresh", u32::MAX), count("scheduled", u32::MAX).0),
            name => (count(name, u32::MAX), figure.of.and(count("datasets", u32::MAX).0)),
        };
        ensure!(
            ((figure.value, figure.change), figure.of) == expected,
            "{figure:?} is not {expected:?}"
        );
    }

    let end = report.months.last().context("there are no months")?;
    let expected = ["datasets", "open", "machine_readable", "scheduled", "fresh"]
        .map(|it| count(it, u32::MAX).0);
    ensure!(
        [end.datasets, end.open, end.machine_readable, end.scheduled, end.fresh] == expected,
        "{end:?}"
    );

    let mut gains: Vec<_> = compared()
        .map(|it| (Some(i64::from(gain(it, "open_and_machine_readable", u32::MAX))), &it.name))
        .collect();
    gains.sort_by_key(|it| (Reverse(it.0), it.1.to_lowercase()));
    let best = gains.into_iter().filter(|it| it.0 > Some(0)).take(10);
    ensure!(best.eq(improved.figures.iter().map(|it| (it.change, &it.label))), "{improved:?}");
    Ok(())
}

fn check_campaign(model: &Model, progress: &CampaignProgress) -> anyhow::Result<()> {
    for agency in &model.agencies {
        let since =
            (0..=NOW).find(|it| (agency.signs || *it == NOW) && agency.count("follows", *it) > 0);
        let list = if since.is_some() { &progress.joined } else { &progress.missing };
        let found = list.iter().find(|it| it.name == agency.name).context(agency.name.clone())?;
        ensure!(found.since.as_ref() == since.map(|it| &model.months[it]), "{found:?}");
    }
    // The node's own municipality is fictional.
    ensure!(progress.joined.len() + progress.missing.len() + progress.outside.len() == 290 + 1);
    Ok(())
}
