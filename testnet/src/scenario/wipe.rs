//! The `wipe` scenario: an agency loses its data folder but keeps its keys. It must recover its
//! catalogue from two peers and resume publishing in a new epoch.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use dela_protocol::api::NodeState;
use dela_protocol::id::AgencyId;

use super::ledger::Ledger;
use super::publishing;
use super::{Options, Outcome, Report};
use crate::cluster::{Cluster, KEY_FILES};
use crate::{sample, up};

/// The default number of records.
const RECORDS: u32 = 50_000;

/// The extra timeout for each record of the catalogue. An unoptimised build on a busy machine
/// replicates a few hundred records a second.
const TIMEOUT_PER_RECORD: Duration = Duration::from_millis(12);

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let records = options.records.unwrap_or(RECORDS);
    let patience = crate::cluster::PATIENCE + TIMEOUT_PER_RECORD * records;
    let folder = options.folder("wipe");
    let mut cluster = Cluster::start(&options.program, sample::agencies(3), folder.as_deref())?;
    let owner = cluster.member(0)?.client.clone();
    let catalogue = catalogue(records);
    report.say(format_args!(
        "3 nodes are running; one is importing {records} datasets ({} bytes of Turtle)",
        catalogue.len()
    ));
    let importing = Instant::now();
    let imported = up::import(&owner, &catalogue)?;
    report.measure_time("import", importing.elapsed());
    ensure!(imported.created == u64::from(records), "only {} were imported", imported.created);
    let statuses = cluster.agree_within(patience, u64::from(records))?;
    report.measure_time("replicated", importing.elapsed());
    let owner_agency = statuses.first().context("the cluster has too few nodes")?.agency;

    report.say("all three nodes have the catalogue; listing the publisher's records");
    let mut ledger = Ledger::default();
    let holdings_before = ledger.survey(&owner)?;
    let digest = owner.agency(&owner_agency.to_string())?.value.digest;
    let epoch_before =
        ledger.last(&owner_agency).context("the agency has published nothing")?.epoch;

    cluster.member(0)?.kill()?;
    cluster.member(0)?.wipe_all_but(&KEY_FILES)?;
    report.say(format_args!("deleted its data folder, except for {}", KEY_FILES.join(", ")));
    let begun = Instant::now();
    cluster.launch(0)?;
    let recovered = cluster.wait_longer_for(0, patience, "the catalogue's recovery", |status| {
        status.state == NodeState::Ready
            && status.behind == 0
            && status.search_behind == 0
            && status.datasets >= u64::from(records)
    })?;
    report.measure_time("whole", begun.elapsed());
    ensure!(recovered.agency == owner_agency, "the node restarted as a different agency");
    ensure!(
        owner.agency(&owner_agency.to_string())?.value.digest == digest,
        "the recovered catalogue has a different digest"
    );
    let acknowledged = publishing::publish(&owner, 1, patience)?;
    report.measure_time("published", begun.elapsed());
    let first_after_wipe = acknowledged.first().context("nothing was published")?.position;
    ledger.remember(acknowledged);
    cluster.agree_within(patience, u64::from(records) + 1)?;
    report.measure_time("equal", begun.elapsed());

    report.say("the node has recovered and published again; comparing records with the originals");
    ensure!(
        first_after_wipe.epoch > epoch_before,
        "the new epoch {} is not above {epoch_before}",
        first_after_wipe.epoch
    );
    let holdings_after = ledger.survey(&owner)?;
    let lost =
        holdings_before.iter().filter(|(id, held)| holdings_after.get(id) != Some(held)).count();
    ensure!(lost == 0, "{lost} of {} records are lost or changed", holdings_before.len());
    check_peer(&mut ledger, &cluster, owner_agency, holdings_after.len())?;
    report.measure("records", holdings_before.len());
    report.measure("lost", lost);
    report.measure("epoch_before", epoch_before);
    report.measure("epoch_after", first_after_wipe.epoch);
    report.measure("positions_used_twice", 0);
    Ok(Outcome::Passed)
}

/// Checks that a peer has the same catalogue as the recovered node, including every acknowledged
/// publication.
fn check_peer(
    ledger: &mut Ledger,
    cluster: &Cluster,
    owner_agency: AgencyId,
    datasets: usize,
) -> anyhow::Result<()> {
    let peer = cluster.members.get(1).context("the cluster has too few nodes")?;
    let holdings = ledger.survey(&peer.client)?;
    ledger.check_promises(peer, &holdings)?;
    ensure!(holdings.len() == datasets, "a peer has {} datasets, not {datasets}", holdings.len());
    let owner = cluster.members.first().context("the cluster has too few nodes")?;
    let summary = |client: &dela_cli::Client| client.agency(&owner_agency.to_string());
    let at_owner = summary(&owner.client)?.value;
    let at_peer = summary(&peer.client)?.value;
    ensure!(
        (at_owner.digest, at_owner.head, at_owner.records)
            == (at_peer.digest, at_peer.head, at_peer.records),
        "the agency and its peer hold different catalogues"
    );
    Ok(())
}

/// Returns a Turtle catalogue of this many datasets, each with the usual properties.
pub(super) fn catalogue(datasets: u32) -> String {
    let mut turtle = String::from(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         @prefix dcterms: <http://purl.org/dc/terms/> .\n\
         @prefix : <https://data.prov.example/serie/> .\n",
    );
    for number in 0..datasets {
        write!(
            turtle,
            ":{number} a dcat:Dataset ; dcterms:title \"Vattenstånd vid pegel {number}\"@sv ;\n  \
             dcterms:description \"Vattenstånd i centimeter vid pegel {number}, avläst varje \
             timme sedan pegeln sattes upp, med tid, värde och kvalitetskod.\"@sv ;\n  \
             dcat:keyword \"vattenstånd\"@sv, \"pegel {number}\"@sv ;\n  \
             dcterms:license <http://creativecommons.org/publicdomain/zero/1.0/> ;\n  \
             dcat:distribution <https://data.prov.example/fil/{number}.csv> .\n\
             <https://data.prov.example/fil/{number}.csv> a dcat:Distribution ;\n  \
             dcat:accessURL <https://data.prov.example/fil/{number}.csv> .\n"
        )
        .expect("writing to a string works");
    }
    turtle
}
